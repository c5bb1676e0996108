"""Unpacks the data of one release into a temporary directory, and runs its checks there."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import subprocess
import sys
import tarfile
import threading
import time
from collections.abc import Callable
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import NamedTuple

from . import inbox, webhook
from .checks import Line, differences, read_checks

RELEASES = Path(__file__).resolve().parent.parent
#: A ledger uses this many ports, from its first one on.
PORTS = 50
#: Added to the first port. The port of a node's metrics also depends on the node's number.
WEBHOOK_PORT = 6
METRICS_PORTS = 30
#: The name in files/ids of the height that a node must serve, if that is not `height`.
HEIGHTS = {"5": "replica_height", "7": "backup_height"}
#: For one command, or for the start or stop of a process. Only a failing check waits this long.
TIMEOUT_S = 300
POLL_S = 0.1


class Options(NamedTuple):
    binaries: Path
    is_verbose: bool
    interrupted: threading.Event


class StepFailed(Exception):
    """The remaining checks of the release cannot run."""


def report(text: str) -> None:
    # One write, so that the lines of different releases do not mix.
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()


class Release:
    def __init__(self, name: str, directory: Path, options: Options) -> None:
        self.name = name
        self.directory = directory
        self.options = options
        self.checks = read_checks(RELEASES / name / "checks.txt")
        self.passed = 0
        self.failures = 0
        #: Nodes by their numbers, and "desk".
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.cleanup = contextlib.ExitStack()
        self.unpack()
        ids = (directory / "files/ids").read_text(encoding="utf-8")
        self.ids = dict(line.split("=", 1) for line in ids.splitlines())
        # The shell may have the settings of another ledger, or a proxy.
        self.clean_environment = {
            variable: value
            for variable, value in os.environ.items()
            if not variable.startswith("CAIRN_") and not variable.lower().endswith("_proxy")
        } | {"PATH": f"{options.binaries}:{os.environ['PATH']}", "TZ": "UTC"}
        first_port = self.checks.first_port
        self.environment = {
            **self.clean_environment,
            **self.ids,
            "CAIRN_NODE": f"127.0.0.1:{first_port + 1},127.0.0.1:{first_port + 3}",
            "CAIRN_GENESIS": "ledger/genesis.bin",
            "K": "files/keys",
            "RELEASE": str(RELEASES / name),
        }

    def unpack(self) -> None:
        for path in sorted((RELEASES / self.name).glob("*.tar.xz")):
            with tarfile.open(path) as archive:
                # Newer versions of Python warn without a filter, and Debian 12's has none.
                archive.extraction_filter = getattr(tarfile, "data_filter", None)
                archive.extractall(self.directory)

    def run(self) -> None:
        steps: dict[str, Callable[..., None]] = {
            "start": self.start_nodes,
            "stop": self.stop_nodes,
            "open-desk": self.open_desk,
            "close-desk": self.close_desk,
            "receive-webhooks": self.receive_webhooks,
            "renew-inbox": self.renew_inbox,
        }
        with self.cleanup:
            for line in self.checks.lines:
                try:
                    self.require_processes()
                    if line.head.isdecimal():
                        self.check_command(line)
                    elif line.head in steps:
                        steps[line.head](*line.text.split())
                    else:
                        raise StepFailed(f"{line.head} is neither an exit code nor a step")
                except StepFailed as error:
                    self.fail(line, [str(error), "The remaining checks of this release did not run."])
                    return

    def place(self, line: Line) -> str:
        return f"testnet/releases/{self.name}/checks.txt:{line.number}"

    def fail(self, line: Line, reasons: list[str]) -> None:
        self.failures += 1
        details = "".join(f"\n    {reason[:500]}" for reason in reasons)
        report(f"FAIL: {self.place(line)}: {line.head} {line.text}{details}")

    def wait_until(self, condition: Callable[[], bool]) -> bool:
        """Returns False after the timeout."""
        deadline = time.monotonic() + TIMEOUT_S
        while not condition():
            if self.options.interrupted.wait(POLL_S):
                raise StepFailed("interrupted")
            if time.monotonic() > deadline:
                return False
        return True

    # Commands

    def check_command(self, line: Line) -> None:
        began = time.monotonic()
        stdout = self.directory / f"line-{line.number}.stdout"
        stderr = self.directory / f"line-{line.number}.stderr"
        with stdout.open("wb") as output, stderr.open("wb") as errors:
            process = subprocess.Popen(
                ["bash", "-c", f'source "$RELEASE/../functions.sh"\n{line.text}'],
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=errors,
                start_new_session=True,
            )
        try:
            if not self.wait_until(lambda: has_exited(process)):
                raise StepFailed(f"the command did not exit within {TIMEOUT_S} s: {last_line(stderr)}")
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        if process.returncode == int(line.head):
            reasons = list(differences(line.expected, stdout.read_text(encoding="utf-8", errors="replace")))
        else:
            reasons = [f"the exit code is {process.returncode}: expected {line.head}", last_line(stderr, stdout)]
        if reasons:
            self.fail(line, reasons)
            return
        self.passed += 1
        if self.options.is_verbose:
            report(f"ok: {self.place(line)}: {time.monotonic() - began:.1f} s: {line.text[:100]}")

    # Processes

    def log(self, name: str) -> Path:
        return self.directory / (f"node-{name}.log" if name.isdecimal() else f"{name}.log")

    def launch(self, name: str, command: list[str], environment: dict[str, str]) -> None:
        with self.log(name).open("wb" if name == "desk" else "ab") as log:
            process = subprocess.Popen(
                command, cwd=self.directory, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        self.processes[name] = process
        self.cleanup.callback(process.wait)
        self.cleanup.callback(process.kill)

    def require_processes(self) -> None:
        """Without one of its processes, each further check would wait for its timeout."""
        if self.options.interrupted.is_set():
            raise StepFailed("interrupted")
        for name, process in self.processes.items():
            if process.poll() is not None:
                log = self.log(name)
                raise StepFailed(f"{log.stem} exited with {process.returncode}: {last_line(log)}")

    def start_nodes(self, *nodes: str) -> None:
        for node in nodes:
            self.launch(node, ["cairn-node", "run", "--config", f"ledger/nodes/{node}/node.toml"], self.environment)
        for node in nodes:
            self.wait_for_node(node)

    def wait_for_node(self, node: str) -> None:
        height = int(self.ids[HEIGHTS.get(node, "height")])

        def serves() -> bool:
            self.require_processes()
            return certified_height(self.checks.first_port + METRICS_PORTS + int(node)) >= height

        if not self.wait_until(serves):
            raise StepFailed(f"node {node} does not serve the height {height}: {last_line(self.log(node))}")

    def stop_nodes(self, *nodes: str) -> None:
        stopping = {node: self.processes.pop(node) for node in nodes or list(self.processes)}
        for process in stopping.values():
            process.terminate()
        self.wait_until(lambda: all(map(has_exited, stopping.values())))
        for node, process in stopping.items():
            if process.returncode != 0:
                raise StepFailed(f"node {node} did not stop with exit code 0: {last_line(self.log(node))}")

    def open_desk(self, directory: str) -> None:
        # The desk's own settings must specify the ledger and its nodes.
        command = ["cairn", "desk", "--folder", directory, "--no-browser", "--unused", "10"]
        self.launch("desk", command, self.clean_environment)
        log = self.log("desk")
        self.wait_until(lambda: b"\n" in log.read_bytes() or has_exited(self.processes["desk"]))
        # The desk first prints the path of the file that logs a browser in.
        login_file = self.directory / log.read_text(encoding="utf-8").partition("\n")[0]
        if not os.path.isfile(login_file):
            raise StepFailed(f"the desk does not open: {last_line(log)}")
        self.environment["DESK_LOGIN"] = str(login_file)

    def close_desk(self) -> None:
        desk = self.processes.pop("desk")
        desk.kill()
        desk.wait()

    def receive_webhooks(self) -> None:
        self.cleanup.enter_context(webhook.receiver(self.checks.first_port + WEBHOOK_PORT, self.directory))

    def renew_inbox(self) -> None:
        inbox.renew(self.directory, bytes.fromhex(self.ids["chain"]), int(self.ids["stopped_ms"]))


def has_exited(process: subprocess.Popen[bytes]) -> bool:
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(POLL_S)
    return process.returncode is not None


def certified_height(metrics_port: int) -> float:
    """Returns -1 while the node does not report a height."""
    try:
        with contextlib.closing(HTTPConnection("127.0.0.1", metrics_port, timeout=TIMEOUT_S)) as connection:
            connection.request("GET", "/metrics")
            metrics = connection.getresponse().read().decode()
    except (OSError, HTTPException):
        return -1
    found = re.search(r"^cairn_certified_height (\S+)", metrics, re.MULTILINE)
    return float(found[1]) if found else -1


def last_line(*files: Path) -> str:
    """The line that best explains a failure: the last error in the files, or else their last line."""
    lines = [line for file in files for line in file.read_text(encoding="utf-8", errors="replace").splitlines() if line]
    errors = [line for line in lines if "error" in line.lower()]
    return (errors or lines or ["no output"])[-1]
