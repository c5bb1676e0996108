"""The repository as it is checked out on other systems."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path


class CheckoutTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def test_autocrlf_changes_no_file(self):
        for setting in ("true", "false"):
            prefix = f"--prefix={self.folder}/{setting}/"
            subprocess.check_call(["git", "-c", f"core.autocrlf={setting}", "checkout-index", "--all", prefix])
        differences = subprocess.run(["diff", "-rq", "true", "false"], cwd=self.folder, capture_output=True, check=False)
        self.assertEqual(differences.returncode, 0, differences.stdout[:500])
        self.assertIn(b"Prepares a machine", subprocess.check_output([self.folder / "true/tools/setup", "--help"]))

    def test_a_fixture_with_crlf_is_committed_as_it_is(self):
        def stored(*options):
            return subprocess.check_output(["git", "hash-object", "--stdin", *options], input=b"a\r\nb\n")

        for folder in ("ledger/vectors", "testnet/fuzz/corpus/inbound", "apps/lists/libreoffice/saved"):
            self.assertEqual(stored(f"--path={folder}/new.csv"), stored("--no-filters"), folder)
        self.assertNotEqual(stored("--path=tools/new"), stored("--no-filters"))

    def test_other_systems_are_sent_to_the_container_before_anything_is_installed_or_built(self):
        for program in ("uname", "cargo", "python3", "apt-get"):
            body = "echo $SYSTEM" if program == "uname" else f"touch {self.folder}/called; false"
            (self.folder / program).write_text(f"#!/bin/sh\n{body}\n")
            (self.folder / program).chmod(0o755)
        for system in ("Darwin", "MINGW64_NT-10.0"):
            environment = {**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}", "SYSTEM": system}
            for script in ("testnet/demo", "tools/test", "testnet/bench"):
                done = subprocess.run(script, env=environment, capture_output=True, text=True, check=False)
                self.assertRegex(done.stderr, f"need Linux, and this is {system}.\n.*docker compose up")
                self.assertEqual((done.returncode, (self.folder / "called").exists()), (1, False))
