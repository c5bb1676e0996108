"""The monitor beside real nodes, which say whose they are."""

import json
import subprocess
import unittest

from support import PROGRAMS, LedgerTest


class Monitor(LedgerTest):
    def follow(self, nodes, *flags):
        command = [PROGRAMS / "cairn", "audit", "follow", "--copy", self.folder / "copy.sqlite", "-o", "json"]
        return [*command, "--chain-id", self.chain_id, "--node", ",".join(nodes), *flags]

    def test_members_whose_nodes_are_not_compared_are_named(self):
        last = json.loads((self.data / "local/cluster.json").read_text())["nodes"][-1]
        for nodes, is_named in [(self.nodes, False), (self.nodes[:-1], True)]:
            done = subprocess.run(self.follow(nodes, "--once"), capture_output=True, text=True, check=False, timeout=120)
            self.assertEqual(done.returncode, 1 if is_named else 0, done.stderr)
            self.assertEqual(last["institution"] in done.stderr, is_named, done.stderr)

        with subprocess.Popen(self.follow(self.nodes[:-1]), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as monitor:
            try:
                event = json.loads(monitor.stdout.readline())
            finally:
                monitor.kill()
        self.assertEqual((event["type"], event["details"]["members"]), ("member-not-compared", [last["raft_id"]]))


if __name__ == "__main__":
    unittest.main()
