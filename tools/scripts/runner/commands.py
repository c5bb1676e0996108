"""Runs a command with a temporary folder of its own, and ends the processes that it leaves behind."""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import CancelledError, Future, ThreadPoolExecutor, wait
from pathlib import Path
from typing import NamedTuple

#: Three blocks of ports. A testnet whose nodes are stopped must not lose its block to the other lane.
LANE_PORTS = 1200


class Finished(NamedTuple):
    code: int
    output: str
    seconds: float
    folder: Path


def new_folder() -> Path:
    return Path(tempfile.mkdtemp(prefix="cairn-"))


def execute(command: Sequence[str], folder: Path, variables: Mapping[str, str], show: Callable[[str], None]) -> Finished:
    """Calls `show` with the new output ten times a second. An exception from it ends the command."""
    environment = {**variables, "TMPDIR": str(folder), "CAIRN_TEST_KEEP": "1", "CAIRN_TESTNET_DATA": str(folder / "data")}
    log, began = folder / "output.log", time.monotonic()
    # A file, because a pipe would stay open for as long as any process that a failed test has left behind.
    with log.open("ab") as writer, log.open(encoding="utf-8", errors="replace") as reader:
        process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=writer, stderr=writer)
        try:
            while process.poll() is None:
                show(reader.read())
                time.sleep(0.1)
        except KeyboardInterrupt:
            # The command got Ctrl-C, too. After a second signal, nextest would kill tests that still clean up.
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(10)
            raise
        finally:
            end_processes(folder)
            process.wait()
            show(reader.read())
        reader.seek(0)
        return Finished(process.returncode, reader.read(), time.monotonic() - began, folder)


class SecondLane:
    """Runs commands of a later stage in turn, beside the present stage, and holds their results."""

    def __init__(self) -> None:
        self._thread = ThreadPoolExecutor(1)
        self._results: dict[tuple[str, ...], tuple[Path, Future[Finished]]] = {}
        self._is_stopped = False

    def add(self, command: Sequence[str]) -> None:
        folder, ports = new_folder(), int(os.environ["CAIRN_TESTNET_PORTS"]) + LANE_PORTS
        variables = {**os.environ, "CAIRN_TESTNET_PORTS": str(ports)}
        self._results[tuple(command)] = folder, self._thread.submit(execute, command, folder, variables, self._poll)

    def take(self, command: Sequence[str]) -> Finished | None:
        """Waits for the result, if the command was added."""
        if tuple(command) not in self._results:
            return None
        finished = self._results[tuple(command)][1].result()
        del self._results[tuple(command)]
        return finished

    def wait(self) -> None:
        wait([result for _, result in self._results.values()])

    def stop(self) -> None:
        self._is_stopped = True
        self._thread.shutdown(cancel_futures=True)
        for folder, _ in self._results.values():
            shutil.rmtree(folder, ignore_errors=True)

    def _poll(self, _output: str) -> None:
        if self._is_stopped:
            raise CancelledError


def end_processes(folder: Path) -> None:
    """Ends what a command has left running. Nodes leave its process group, but inherit its temporary folder."""
    variable = b"\0TMPDIR=" + os.fsencode(folder)
    signalled, deadline = set[Path](), time.monotonic() + 30
    is_running = True
    while is_running:
        is_running = False
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if variable in b"\0" + (process / "environ").read_bytes():
                    is_late = time.monotonic() > deadline
                    if is_late or process not in signalled:
                        os.kill(int(process.name), signal.SIGKILL if is_late else signal.SIGTERM)
                    signalled.add(process)
                    is_running = not is_late
        time.sleep(0.1 if is_running else 0)
