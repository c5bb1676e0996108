"""A testnet for the tests of the client packages."""

from __future__ import annotations

import atexit
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable, Iterator, Sequence
from http.client import HTTPConnection, HTTPException, HTTPResponse
from pathlib import Path
from typing import Any

import cairn

ROOT = Path(__file__).parents[2]
PROGRAMS = Path(os.environ["CAIRN_PROGRAMS"])
NODE_MODULES = Path(os.environ["CAIRN_NODE_MODULES"])
#: Several times what the slowest test takes.
TIME_LIMIT_S = int(os.environ.get("CAIRN_TEST_SECONDS", "1200"))
#: Only what hangs takes so long.
PATIENCE_S = 120
KEEP = os.environ.get("CAIRN_TEST_KEEP") == "1"
#: The variables that give a process the clock of this one. Empty in real time.
CLOCK = {name: os.environ[name] for name in ("LD_PRELOAD", "CAIRN_TESTNET_CLOCK") if "CAIRN_TESTNET_CLOCK" in os.environ}


def in_ms(ms: int) -> int:
    return time.time_ns() // 1_000_000 + ms


def attempts(what: str) -> Iterator[None]:
    """For a loop that ends by `break`."""
    deadline, pause = time.monotonic() + PATIENCE_S, 0.005
    while time.monotonic() < deadline:
        yield
        time.sleep(pause)
        pause = min(2 * pause, 0.1)
    raise AssertionError(f"gave up after {PATIENCE_S} s: {what}")


def request(connection: HTTPConnection, verb: str, path: str, body=None, headers=None) -> tuple[HTTPResponse, bytes]:
    """Asks over HTTP or gRPC-Web, and again while the node is OVERLOADED, as on a busy machine."""
    for _ in attempts(f"{verb} {path}"):
        # A node answers a request that is too large without reading all of it.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            connection.request(verb, path, body, headers or {})
        answer = connection.getresponse()
        content = answer.read()
        if answer.status != 429 and answer.getheader("grpc-status") != "8":
            break
    return answer, content


def get(node: str, path: str) -> tuple[HTTPResponse, bytes]:
    with contextlib.closing(HTTPConnection(node, timeout=PATIENCE_S)) as connection:
        return request(connection, "GET", path)


def certified_height(node: str) -> int | None:
    """The height from which a node answers: -1 if it has none yet, and None if it does not run."""
    try:
        answer, content = get(node, "/api/v1/checkpoint")
    except (ConnectionError, HTTPException):
        return None
    return json.loads(content)["checkpoint"]["header"]["height"] if answer.status == 200 else -1


class LimitedTest(unittest.TestCase):
    """A test that fails instead of hanging."""

    def run(self, result: unittest.TestResult | None = None) -> unittest.TestResult | None:
        def expire(_signal: int, _frame: object) -> None:
            self.fail(f"the test did not end within {TIME_LIMIT_S} s")

        signal.signal(signal.SIGALRM, expire)
        signal.alarm(TIME_LIMIT_S)
        try:
            return super().run(result)
        finally:
            signal.alarm(0)


class LedgerTest(LimitedTest):
    """Starts a ledger for the tests of a class, and gives each test a folder."""

    data: Path
    nodes: list[str]
    chain_id: str
    #: For the first start of the testnet.
    up_flags: tuple[str, ...] = ()
    #: Whether it calls `advance_to`. Then run.py starts its module with a clock that can be moved.
    moves_clock = False
    #: The members and replicas for which `settle` waits while they run. A test of lag removes its node.
    awaited: list[str]

    @classmethod
    def setUpClass(cls) -> None:
        cls.data = Path(tempfile.mkdtemp(prefix="cairn-clients-"))
        # unittest does not clean up after an interrupt.
        atexit.register(cls.doClassCleanups)
        if not KEEP:
            cls.addClassCleanup(shutil.rmtree, cls.data, ignore_errors=True)
        cls.addClassCleanup(cls.cluster, "down")
        cls.cluster("up", *cls.up_flags)
        known = json.loads((cls.data / "local/cluster.json").read_text())
        cls.nodes = [node["grpc"] for node in known["nodes"]]
        cls.chain_id = known["chain_id"]
        settings = "\n".join(file.read_text() for file in cls.data.glob("local/nodes/*/node.toml"))
        cls.awaited = re.findall(r'^grpc = "(.+)"', settings, re.MULTILINE)
        assert set(cls.nodes) <= set(cls.awaited)
        cls.settle()

    @classmethod
    def settle(cls) -> None:
        """Waits until every running node has certified what one of them has."""
        heights = {node: certified_height(node) for node in cls.awaited}
        newest = max(0, *(height or 0 for height in heights.values()))
        for node, height in heights.items():
            if height is not None and height < newest:
                for _ in attempts(f"height {newest} at {node}"):
                    if (reached := certified_height(node)) is None or reached >= newest:
                        break

    @classmethod
    def connect(cls, nodes: Sequence[str] = (), **options: Any) -> cairn.Ledger:
        """Connects to all nodes, or to those that are named. Its writes return when all nodes have them."""

        def settled(write: Callable[..., cairn.Status]) -> Callable[..., cairn.Status]:
            def call(*given: Any, **named: Any) -> cairn.Status:
                status = write(*given, **named)
                assert status.state == "certified", status
                cls.settle()
                return status

            return call

        ledger = cairn.connect(nodes or cls.nodes, cls.chain_id, **options)
        ledger.record, ledger.submit = settled(ledger.record), settled(ledger.submit)
        return ledger

    @classmethod
    def advance_to(cls, time_ms: int) -> None:
        """Moves the clock of this process and of all that it has started, until members have certified that time."""
        assert CLOCK, "set moves_clock, and run the suite with clients/test"
        if time_ms > in_ms(0):
            cls.cluster("clock", "advance", "local", "--to-ms", str(time_ms))
            cls.settle()

    @classmethod
    def close_contributions(cls, lottery: str) -> dict[str, Any]:
        """Ends the period for contributions, before the beacon's round. Returns what the command shows then."""

        def show() -> dict[str, Any]:
            flags = ["--node", cls.nodes[0], "--chain-id", cls.chain_id, "-o", "json"]
            return json.loads(subprocess.check_output([PROGRAMS / "cairn", "lottery", "show", lottery, *flags]))

        cls.advance_to(show()["value"]["contributions_close_ms"] + 1)
        for _ in attempts("the certificate of the close"):
            if (shown := show())["value"]["close_certified"]:
                break
        cls.settle()
        return shown

    @classmethod
    def cluster(cls, *command: str) -> None:
        command_line = [str(PROGRAMS / "cairn-testnet"), "--data", str(cls.data), *command]
        done = subprocess.run(command_line, check=False, capture_output=True, text=True, timeout=120)
        if done.returncode != 0:
            raise RuntimeError(f"{command_line} failed:\n{done.stderr}")

    @classmethod
    def start_nodes(cls) -> None:
        cls.cluster("up")
        cls.settle()

    @classmethod
    def stop_node(cls, address: str, by: signal.Signals = signal.SIGKILL) -> None:
        """Ends a node's process, by default at once. `start_nodes` starts it again."""
        number = cls.nodes.index(address) + 1
        process = int((cls.data / f"local/nodes/{number}/pid").read_text())
        # Never a process that got the number of one that ended.
        command_line = Path(f"/proc/{process}/cmdline")
        assert str(cls.data) in command_line.read_text()
        os.kill(process, by)
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            # Ports and locks are free only after the last thread has ended.
            while command_line.read_text() or len(os.listdir(f"/proc/{process}/task")) > 1:
                time.sleep(0.05)

    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="test-", dir=self.data))
        self.settle()

    @classmethod
    def key(cls, name: str = "author-1") -> Path:
        """The file of a key that the ledger knows."""
        return cls.data / "local/keys" / f"{name}.key"

    def run_program(self, *command: object) -> str:
        """Runs a program in the test's folder, with the ledger in its environment. Returns what it prints."""
        environment = {
            **os.environ,
            "PATH": f"{PROGRAMS}:{os.environ['PATH']}",
            "CAIRN_NODE": ",".join(self.nodes),
            "CAIRN_CHAIN_ID": self.chain_id,
        }
        words = [str(word) for word in command]
        done = subprocess.run(
            words, cwd=self.folder, env=environment, capture_output=True, text=True, timeout=120, check=False
        )
        self.assertEqual(done.returncode, 0, f"{words}\n{done.stdout}\n{done.stderr}")
        self.settle()
        return done.stdout
