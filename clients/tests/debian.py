"""Servers from Debian's packages. They are unpacked into the cache, because installing them would start services."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import socket
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

CACHE = Path(os.environ.get("CAIRN_CACHE") or Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "cairn"))


def command(name: str) -> list[str]:
    """The command that runs the program of the package `name`."""
    root = CACHE / "servers" / name
    if installed := shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin"):
        return [installed]
    if not root.exists():
        unpack(name, root)
    libraries = ":".join(str(folder) for folder in [root / "usr/lib", *root.glob("usr/lib/*-linux-*")])
    return ["env", f"LD_LIBRARY_PATH={libraries}", str(next(root.glob(f"usr/*bin/{name}")))]


def unpack(name: str, root: Path) -> None:
    """Unpacks a package, and those that it needs and this machine lacks."""
    if not shutil.which("apt-get"):
        raise unittest.SkipTest(f"{name} is missing")
    if os.geteuid() == 0:
        subprocess.run(["apt-get", "update", "-qq"], check=False, capture_output=True)
    plan = subprocess.check_output(["apt-get", "install", "--simulate", "--no-install-recommends", name], text=True)
    root.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=root.parent) as folder:
        packages = re.findall(r"^Inst (\S+)", plan, re.MULTILINE)
        subprocess.run(["apt-get", "download", *packages], cwd=folder, check=True, capture_output=True)
        for archive in Path(folder).glob("*.deb"):
            subprocess.run(["dpkg-deb", "--extract", archive, f"{folder}/root"], check=True)
        Path(folder, "root").rename(root)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def serve(test: unittest.TestCase, port: int, name: str, *arguments: object) -> None:
    """Runs a server until the end of the test, and waits until it listens on `port`."""
    process = subprocess.Popen([*command(name), *map(str, arguments)])
    test.addCleanup(process.wait)
    test.addCleanup(process.terminate)
    while process.poll() is None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)):
            return
        time.sleep(0.05)
    test.fail(f"{name} did not start")
