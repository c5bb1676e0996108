"""The verifier agrees with `cairn lottery recompute`, also on the records that today's binaries export."""

from __future__ import annotations

import base64
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any

from test_records import ROOT, Sample, run_verifier, samples

PROGRAMS = Path(os.environ["CAIRN_PROGRAMS"]).resolve()
#: The shell may have the settings of another ledger.
ENVIRONMENT = {
    "CAIRN_TESTNET_PORTS": "20000",
    **{name: value for name, value in os.environ.items() if not name.startswith("CAIRN_") or name.endswith("_PORTS")},
    "PATH": f"{PROGRAMS}:{Path(sys.executable).parent}:{os.environ['PATH']}",
    "PYTHONDONTWRITEBYTECODE": "1",
}
#: Only what hangs takes so long.
TIMEOUT_S = 300


class ComparingTest(unittest.TestCase):
    def compare(self, sample: Sample) -> dict[str, Any]:
        """Both programs accept the record, and state the same facts. Returns those of the verifier."""
        status, printed = run_verifier(sample, "--json")
        self.assertEqual(status, 0, printed)
        facts = json.loads(printed)
        with tempfile.NamedTemporaryFile() as file:
            file.write(sample.content)
            file.flush()
            command = [
                "cairn",
                "lottery",
                "recompute",
                "--from",
                file.name,
                "--chain-id",
                sample.chain_id.hex(),
                "-o",
                "json",
            ]
            expected = json.loads(subprocess.check_output(command, env=ENVIRONMENT, stderr=subprocess.DEVNULL))
        shared = facts.keys() & expected.keys() - {"certificate", "not_shown"}
        self.assertLessEqual({"seed", "winners", "rows", "stage", "voided_attempts", "could_choose"}, shared)
        self.assertEqual({key: facts[key] for key in shared}, {key: expected[key] for key in shared})
        self.assertEqual(*([caveat["key"] for caveat in known["not_shown"]] for known in (facts, expected)))
        return facts


class StoredRecordTest(ComparingTest):
    def test_both_programs_state_the_same_facts(self) -> None:
        for name, sample in samples().items():
            with self.subTest(name):
                self.compare(sample)


class ExportTest(ComparingTest):
    """On the ledger of a small demo, whose offices were registered after the genesis."""

    @classmethod
    def setUpClass(cls) -> None:
        data = tempfile.TemporaryDirectory()
        cls.addClassCleanup(data.cleanup)
        cls.directory = Path(data.name)
        cls.environment = {**ENVIRONMENT, "CAIRN_TESTNET_DATA": data.name}
        cls.addClassCleanup(cls.shell, "cairn-testnet down demo")
        cls.shell("cairn-testnet demo --applicants 300 --winners 40 --late-offices --busy-machine --keep")
        cls.directory /= "demo"
        cluster = json.loads((cls.directory / "cluster.json").read_text(encoding="utf-8"))
        cls.institutions = [node["institution"] for node in cluster["nodes"]]
        # With one node, each command sees what the one before has recorded.
        cls.environment |= {"CAIRN_NODE": cluster["nodes"][0]["grpc"], "CAIRN_CHAIN_ID": cluster["chain_id"]}
        cls.demo_id = cls.cairn("lottery list")[0]["lottery_id"]
        cls.rules = (cls.directory / "lottery/rules.toml").read_text(encoding="utf-8")
        (cls.directory / "minutes.txt").write_text("The hall lost power.", encoding="utf-8")
        cls.cairn("evidence record --key @author-1 --file minutes.txt")
        cls.signers = 3

    @classmethod
    def shell(cls, script: str) -> str:
        done = subprocess.run(
            ["bash", "-ec", script], cwd=cls.directory, env=cls.environment, capture_output=True, text=True,
            timeout=TIMEOUT_S, check=False,
        )  # fmt: skip
        if done.returncode != 0:
            raise AssertionError(f"{script}\n{done.stdout}\n{done.stderr}")
        return done.stdout

    @classmethod
    def cairn(cls, line: str) -> Any:
        """`@name` stands for the file of a key."""
        return json.loads(cls.shell("cairn " + re.sub(r"@([\w-]+)", r"keys/\1.key", line) + " -o json"))

    def submit(self, line: str, *signers: str) -> None:
        """For a command that writes a draft."""
        self.cairn(f"{line} --out step.draft")
        for signer in signers:
            self.cairn(f"entry sign step.draft --key @{signer} --yes")
        self.cairn("entry submit step.draft")
        (self.directory / "step.draft").unlink()

    def members(self) -> list[str]:
        """The offices that sign after the first one."""
        return [f"author-{number}" for number in range(2, self.signers + 1)]

    def open(self, title: str, rules: str) -> None:
        """With the demo's offices and contributors."""
        offices = re.findall(r"(?m)^(?:notary|registrar|institute)\w* = .*\n", self.rules)
        contributors = self.rules[self.rules.index("[[contributor]]") :]
        terms = (
            'identity_rule = "text"\nrows_per_batch = 2\nmax_rows = 20\ncontribution_window_ms = 1000\nnotice_ms = 0\n'
        )
        text = f'title = "{title}"\n{"".join(offices)}{terms}objection_window_ms = 0\n{rules}\n{contributors}'
        (self.directory / f"{title}.toml").write_text(text, encoding="utf-8")
        self.id = self.cairn(f"lottery open --rules {title}.toml --organiser-key @organiser --notary-key @author-1")[
            "lottery_id"
        ]

    def freeze(self, tiers: str) -> None:
        """One row for each letter, which is the name of its tier."""
        rows = [f"P{serial},{tier},{serial % 3 + 1}\n" for serial, tier in enumerate(tiers)]
        (self.directory / "people.csv").write_text("id,tier,tickets\n" + "".join(rows), encoding="utf-8")
        keys = "--registrar-key @registrar --registrar-tag-key @registrar-tag --notary-tag-key @notary-tag"
        columns = "--identity-column id --tier-column tier --weight-column tickets"
        self.cairn(f"lottery register {self.id} --csv people.csv {columns} {keys} --receipts {self.id}.csv")
        self.cairn(f"lottery freeze {self.id} --registrar-key @registrar --notary-key @author-1")

    def contribute(self, *numbers: int) -> None:
        for number in numbers:
            self.cairn(f"lottery contribute {self.id} --seed-key @seed-{number} --author-key @author-{number}")

    def uphold(self, flags: str) -> None:
        notary = "--notary-key @author-1 --document minutes.txt"
        objection = self.cairn(f"lottery object {self.id} {notary} {flags}")["entry_id"]
        self.submit(f"lottery rule {self.id} --objection {objection} --decision upheld {notary}", "registrar")

    def void(self, *absent: int, flags: str = "") -> None:
        if absent:
            close_ms = self.cairn(f"lottery show {self.id}")["value"]["contributions_close_ms"]
            time.sleep(max(0, close_ms / 1000 + 0.1 - time.time()))
        flags += "".join(f" --absent {shlex.quote(self.institutions[number - 1])}" for number in absent)
        self.submit(
            f"lottery void {self.id} --reason power --document minutes.txt --key @author-1 {flags}", *self.members()
        )

    def export(self) -> Sample:
        self.cairn(f"lottery export {self.id} --out step.record")
        path = self.directory / "step.record"
        content = path.read_bytes()
        path.unlink()
        return Sample(content, bytes.fromhex(self.environment["CAIRN_CHAIN_ID"]))

    def assert_says(self, status: int, text: str) -> None:
        found, printed = run_verifier(self.export())
        self.assertEqual(found, status, printed)
        self.assertIn(text, printed)

    def test_the_steps_of_the_manual_repeat_the_demos_draw(self) -> None:
        page = (ROOT / "docs/applications/lotteries.md").read_text(encoding="utf-8").partition("### Repeat the draw in Python")[2]
        export, _, verify = re.findall(r"(?s)```sh\n(.*?)```", page)[:3]
        (shown,) = re.findall(r"(?s)```text\n(.*?)```", page)
        (self.directory / "verifiers").symlink_to(ROOT / "verifiers")
        printed = self.shell(f"ID={self.demo_id}\n{{ {export} }} >&2\n{verify}")
        self.assertRegex(printed, "(?s)" + ".*".join(re.escape(part.strip()) for part in shown.split("…")))
        self.id = self.demo_id
        self.assertEqual(self.compare(self.export())["winners"], 40)

    def test_the_guide_for_auditors_shows_the_seed_and_a_batch_and_repeats_the_draw(self) -> None:
        page = (ROOT / "docs/audit/proofs.md").read_text(encoding="utf-8")
        functions = "".join(re.findall(r"(?m)^(?:\w+\(\) {.*|call .* > genesis.json)\n", page))
        with_curl, with_grpcurl = (
            "".join(re.findall(r"(?s)```bash\n(.*?)```", part)) for part in page.split("## Verify proofs with grpcurl")
        )
        seed = self.cairn(f"lottery show {self.demo_id}")["value"]["seed"]
        # Other tests open further lotteries, so the demo's need not be the first.
        steps = re.sub(r"(?m)^lottery=.*", f"lottery={self.demo_id}", with_curl)
        if shutil.which("grpcurl"):
            in_base64 = base64.b64encode(bytes.fromhex(self.demo_id)).decode()
            steps += re.sub(r"(?m)^lottery=.*", f"lottery={in_base64}", with_grpcurl)
        else:
            functions = re.sub(r"(?m)^call .*", "", functions)
        printed = self.shell(f"SOURCES={shlex.quote(str(ROOT))} NODE=$CAIRN_NODE\n{functions}{steps}")
        for sentence in (f"Its seed is {seed}.", "It publishes batch 0 of tier 0", "The draw was repeated"):
            self.assertEqual(printed.count(sentence), steps.count("verify record.json"), printed)

    def test_a_beacon_alone_completes_the_seed(self) -> None:
        self.open(
            "alone", 'beacon = "testnet"\nbeacon_margin_ms = 600000\ntest_draw = true\n[[tier]]\nname = "a"\nquota = 2'
        )
        self.freeze("aaaa")
        self.cairn(f"lottery beacon {self.id} --author-key @author-1 --beacon-key @beacon --early")
        self.compare(self.export())
        self.assert_says(0, "THIS IS A TEST DRAW")
        self.assert_says(0, f'"{self.institutions[0]}" did not contribute.')

    def test_a_lottery_that_ends_without_a_draw_has_no_result(self) -> None:
        self.open("abandoned", 'closed = true\n[[tier]]\nname = "a"\nquota = 1')
        self.freeze("aa")
        self.contribute(1)
        self.void(2, 3, 4, flags="--too-few-contributors")
        self.assert_says(3, "NO RESULT. The record is valid, but this attempt was not drawn: its stage is voided.")

    def test_every_stage_of_a_lottery_with_three_attempts(self) -> None:
        # Tier a passes on a prize, and tier b is empty.
        tiers = [("a", 3, 'then = "c"'), ("b", 1, "then = false"), ("c", 2, "waiting_list = 3")]
        rules = "".join(f'[[tier]]\nname = "{name}"\nquota = {quota}\n{more}\n' for name, quota, more in tiers)
        self.open("thrice", f"closed = true\nmax_attempts = 3\nfull_ranking = true\n{rules}")
        self.assert_says(3, "its stage is open")
        self.freeze("acccaccc")
        self.contribute(1, 2, 3, 4)
        facts = self.compare(self.export())
        self.assertEqual([len(result["winning_serials"]) for result in facts["results"]], [2, 0, 3])
        self.assert_says(0, "Further batches were not published")

        self.uphold("--serials 0")
        self.uphold("")
        self.assert_says(0, "THIS RESULT DOES NOT COUNT. An objection against the whole draw was upheld.")
        self.void()
        self.assert_says(3, "The voided attempt 1 passed the same checks. Its seed")

        # Three members signed the first void, and from now on that is too few.
        (self.directory / "policy.toml").write_text("[policy]\nthreshold = 4\n", encoding="utf-8")
        self.submit("member propose --plan policy.toml --key @author-1", *self.members())
        type(self).signers = 4
        self.contribute(1, 2, 3)
        self.void(4)
        self.contribute(1, 2, 3)
        self.cairn(f"lottery publish {self.id} --institute-key @author-4")
        self.cairn(f"lottery promote {self.id} --author-key @author-1 --tier c --vacate 0")
        facts = self.compare(self.export())
        self.assertEqual((facts["upheld_against_serials"], len(facts["promoted_serials"])), ([0], 1))
        self.assert_says(0, "did not contribute, because a void dropped it")

        self.void()
        self.compare(self.export())
        self.assert_says(0, "THIS RESULT DOES NOT COUNT. The last attempt was voided, so nobody won.")
