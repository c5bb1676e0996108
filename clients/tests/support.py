"""A testnet for the tests of the client packages."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
PROGRAMS = Path(os.environ["CAIRN_PROGRAMS"])
NODE_MODULES = Path(os.environ["CAIRN_NODE_MODULES"])
#: Several times what the slowest test takes.
TIME_LIMIT_S = int(os.environ.get("CAIRN_TEST_SECONDS", "1200"))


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

    @classmethod
    def setUpClass(cls) -> None:
        cls.data = Path(tempfile.mkdtemp(prefix="cairn-clients-"))
        cls.addClassCleanup(shutil.rmtree, cls.data, ignore_errors=True)
        cls.addClassCleanup(cls.cluster, "down")
        cls.cluster("up", *cls.up_flags)
        known = json.loads((cls.data / "local/cluster.json").read_text())
        cls.nodes = [node["grpc"] for node in known["nodes"]]
        cls.chain_id = known["chain_id"]

    @classmethod
    def cluster(cls, *command: str) -> None:
        command_line = [str(PROGRAMS / "cairn-testnet"), "--data", str(cls.data), *command]
        done = subprocess.run(command_line, check=False, capture_output=True, text=True, timeout=120)
        if done.returncode != 0:
            raise RuntimeError(f"{command_line} failed:\n{done.stderr}")

    @classmethod
    def stop_node(cls, address: str, by: signal.Signals = signal.SIGKILL) -> None:
        """Ends a node's process, by default at once. `cluster("up")` starts it again."""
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
        return done.stdout
