"""Runs the tests of one module for clients/test: run.py MODULE FOLDER. The folder is for its clock."""

import json
import os
import signal
import subprocess
import sys
import time
import unittest
from importlib import import_module

from support import CLOCK, PROGRAMS


class Result(unittest.TextTestResult):
    """Prints passed and skipped tests as node:test does."""

    def startTest(self, test):
        super().startTest(test)
        self.began = time.monotonic()

    def addSuccess(self, test):
        print(f"ok - {test.id()} ({time.monotonic() - self.began:.1f} s)", flush=True)

    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        print(f"ok - {test.id()} # SKIP {reason}", flush=True)


def main(name: str, folder: str) -> None:
    module = import_module(name)
    if not CLOCK and any(getattr(value, "moves_clock", False) for value in vars(module).values()):
        # A process gets the clock only when it starts.
        os.makedirs(folder, exist_ok=True)
        clock = json.loads(subprocess.check_output([PROGRAMS / "cairn-testnet", "--data", folder, "clock", "new"]))
        os.execve(sys.executable, [sys.executable, *sys.argv], {**os.environ, **clock})
    # So that the nodes are stopped.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    runner = unittest.TextTestRunner(sys.stdout, verbosity=0, resultclass=Result)
    unittest.main(module, argv=[name], testRunner=runner)


if __name__ == "__main__":
    main(*sys.argv[1:])
