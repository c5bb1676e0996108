"""Chooses the releases, and runs those with different ports at the same time."""

from __future__ import annotations

import argparse
import os
import shutil
import signal
import socket
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .checks import read_checks
from .release import PORTS, RELEASES, Options, Release, report


def reserve_ports(first_port: int, release: str) -> socket.socket:
    """Exits if one of the ports is in use. The result holds the first port, which no node uses, against other runs."""
    listeners = []
    for port in range(first_port, first_port + PORTS):
        try:
            listeners.append(socket.create_server(("127.0.0.1", port)))
        except OSError as error:
            sys.exit(
                f"error: cannot use port {port}: {os.strerror(error.errno or 0)}. The ledger of {release} needs the "
                f"ports from {first_port} to {first_port + PORTS - 1}, because its genesis contains the members' "
                "addresses. Stop the program that uses the port, or wait until another run of this test has ended."
            )
    for listener in listeners[1:]:
        listener.close()
    return listeners[0]


def check_release(name: str, options: Options) -> bool:
    began = time.monotonic()
    directory = Path(tempfile.mkdtemp(prefix=f"{name}-"))
    release = Release(name, directory, options)
    release.run()
    if release.failures:
        report(f"{name}: {release.failures} FAILED, {release.passed} passed. Logs and outputs are in {directory}")
        return False
    shutil.rmtree(directory)
    report(f"{name}: {release.passed} passed in {time.monotonic() - began:.0f} s")
    return True


def main() -> int:
    known = sorted(path.parent.name for path in RELEASES.glob("*/ledger.tar.xz"))
    parser = argparse.ArgumentParser(prog="testnet/releases/test", allow_abbrev=False)
    parser.add_argument("--binaries", type=Path, required=True, metavar="DIR")
    parser.add_argument("--verbose", action="store_true")
    parser.add_argument("releases", nargs="*", metavar="RELEASE")
    arguments = parser.parse_intermixed_args()
    for name in arguments.releases:
        if name not in known:
            parser.error(f"{name} is not one of the releases: {' '.join(known)}")
    for binary in ("cairn", "cairn-node"):
        if not (arguments.binaries / binary).is_file():
            parser.error(f"{arguments.binaries / binary} does not exist. Omit --binaries to build it")
    if not shutil.which("curl"):
        parser.error("curl is missing. Install it with: tools/setup --packages curl")

    by_first_port: dict[int, list[str]] = {}
    for name in arguments.releases or known:
        by_first_port.setdefault(read_checks(RELEASES / name / "checks.txt").first_port, []).append(name)
    reservations = [reserve_ports(first_port, names[0]) for first_port, names in by_first_port.items()]

    # Cairn refuses key files that other users can read.
    os.umask(0o077)
    options = Options(arguments.binaries.resolve(), arguments.verbose, threading.Event())
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: options.interrupted.set())

    def check_in_turn(names: list[str]) -> list[bool]:
        return [check_release(name, options) for name in names]

    with ThreadPoolExecutor(len(by_first_port)) as threads:
        results = list(threads.map(check_in_turn, by_first_port.values()))
    for reservation in reservations:
        reservation.close()
    return 0 if all(map(all, results)) else 1


if __name__ == "__main__":
    sys.exit(main())
