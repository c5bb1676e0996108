"""Runs the programs of docs/develop/clients.md and docs/develop/registers.md as they are printed."""

import os
import re
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from types import SimpleNamespace
from unittest.mock import patch

import cairn
from support import NODE_MODULES, PATIENCE_S, PROGRAMS, ROOT, LedgerTest, LimitedTest

GUIDE = (ROOT / "docs/develop/clients.md").read_text(encoding="utf-8")
REGISTERS = (ROOT / "docs/develop/registers.md").read_text(encoding="utf-8")
#: The guide promises short programs.
MOST_LINES = 35
#: The manual has only these calls. It prints each listed value, and that of its proof file.
SHOPS = """
import { connect, verify } from "cairn-ledger";
const [ledger, office] = [await connect(), process.argv[2]];
for (const { name, text } of (await ledger.listValues(office, { prefix: "shop/" })).values) {
  console.log(name, text, verify((await ledger.get(office, name)).file, ledger.chainId).facts.text);
}
"""


def printed(language: str, begin: str, page: str = GUIDE) -> str:
    """The program in this language that begins so."""
    blocks = re.findall(rf"^```{language}\n(.*?)^```", page, re.DOTALL | re.MULTILINE)
    (found,) = [block for block in blocks if block.startswith(begin)]
    lines = [line for line in found.splitlines() if line]
    assert len(lines) <= MOST_LINES, f"{language}: {len(lines)} lines"
    return found


class Guide(LedgerTest):
    def setUp(self) -> None:
        super().setUp()
        shutil.copy(self.key(), self.folder / "office.key")
        # Each example records a document of its own.
        (self.folder / "permit.txt").write_text(f"a permit for {self.id()}")

    def check(self, first: str, again: str) -> None:
        """The document is recorded once, and its proof is accepted by a verifier that shares no code with Cairn."""
        (entry,) = re.findall(r"recorded as entry ([0-9a-f]{64})", first)
        self.assertIn(entry, again)
        proof = cairn.verify(self.folder / "permit.proof", self.chain_id)
        self.assertEqual(proof["entry_id"], entry)
        verifier = ROOT / "verifiers/python/cairn_verify.py"
        self.run_program(sys.executable, verifier, "permit.proof", "--chain-id", self.chain_id)

    def test_python(self) -> None:
        (self.folder / "portal.py").write_text(printed("python", "import cairn\n"))
        first, again = [self.run_program(sys.executable, "portal.py") for _ in range(2)]
        self.check(first, again)

    def test_looking_up_a_document(self) -> None:
        (self.folder / "look.py").write_text(printed("python", "from cairn import Unknown"))
        self.assertEqual(self.run_program(sys.executable, "look.py"), "not recorded\n")
        document = cairn.hash_document(self.folder / "permit.txt")
        ledger = self.connect()
        ledger.record("evidence", {"hash": document}, cairn.Key.read(self.key()))
        self.assertIn("recorded by Lakeside Notary Office", self.run_program(sys.executable, "look.py"))

    def test_a_code_at_a_gate(self) -> None:
        (self.folder / "gate.py").write_text(printed("python", "import sys\n"))
        fields = {"region": "lakeside", "codes": "17" * 32, "valid_until_ms": int(time.time() + 86_400) * 1_000}
        self.connect().record("code-issue", fields, cairn.Key.read(self.key("authority")))
        self.assertEqual(self.run_program(sys.executable, "gate.py", fields["codes"]), "green\nenter\n")

    def test_put_get_and_compare_and_swap(self) -> None:
        steps = [printed("sh", f"cairn kv put licence/1 {value}", REGISTERS) for value in ("valid", "revoked")]
        self.assertRegex(self.run_program("sh", "-ec", "\n".join(steps)), '(?s)"valid".*"revoked"')

    def test_a_repetition_records_nothing(self) -> None:
        self.assertIn("recorded before", self.run_program("sh", "-ec", printed("sh", "cairn kv put stock/17", REGISTERS)))
        self.assertEqual(self.connect().get(cairn.Key.read(self.key()).public_key, "stock/17").version, 2)

    def test_competing_programs_count_each_increment_once(self) -> None:
        (self.folder / "counter.py").write_text(printed("python", "import uuid", REGISTERS))
        with ThreadPoolExecutor() as pool:
            outputs = list(pool.map(lambda _: self.run_program(sys.executable, "counter.py"), range(3)))
        self.assertEqual(sorted(map(int, " ".join(outputs).split())), [1, 2, 3, 4, 5, 6])

    @unittest.skipUnless(shutil.which("jq"), "jq is missing")
    def test_a_value_over_http(self) -> None:
        # Another test writes the name of the example.
        self.connect().put("permit/1", "valid", cairn.Key.read(self.key()), public=True)
        self.settle()
        self.run_program("sh", "-ec", printed("sh", "author=", REGISTERS).replace("licence/1", "permit/1"))
        self.assertEqual(cairn.verify(self.folder / "licence.json", self.chain_id)["text"], "valid")

    @unittest.skipUnless(shutil.which("jq"), "jq is missing")
    def test_errors_in_a_shell_script(self) -> None:
        script = printed("sh", "status=0").replace("licence/40", "permit/40")
        for _ in range(2):
            self.assertIn("recorded\n", self.run_program("sh", "-ec", script))
        conflict = self.run_program("sh", "-ec", script.replace("case 40", "case 41"))
        self.assertIn("failed: VERSION_CONFLICT\n", conflict)

    def test_the_rust_example_of_a_register_is_that_of_the_crate(self) -> None:
        source = (ROOT / "clients/rust/src/lib.rs").read_text(encoding="utf-8")
        documentation = re.sub(r"(?m)^//! ?", "", source)
        self.assertIn(printed("rust", "use cairn_client::", REGISTERS), documentation)

    def test_a_register(self) -> None:
        beginnings = ("printf", "cairn kv get licence/17", "cairn kv get --version", "cairn kv list")
        steps = [printed("sh", beginning, REGISTERS) for beginning in beginnings]
        self.assertRegex(self.run_program("sh", "-ec", "\n".join(steps)), 'latest value .*"suspended"')
        office = cairn.Key.read(self.folder / "office.key").public_key
        self.assertEqual(self.connect().get(office, "licence/18").version, 2)
        program = printed("python", "import cairn\n", REGISTERS)
        self.assertLessEqual(len(program.splitlines()), 20)
        (self.folder / "licences.py").write_text(program)
        for _ in range(2):
            told = self.run_program(sys.executable, "licences.py")
            self.assertEqual(told, "1 valid\n2 revoked\n")
        verifier = ROOT / "verifiers/python/cairn_verify.py"
        self.assertIn("is complete", self.run_program(sys.executable, verifier, "licence.proof", "--chain-id", self.chain_id))
        self.settle()
        self.assertEqual(self.connect().list_values(office, "licence/2").values["licence/20"].text, "revoked")

    def test_a_transaction_and_a_watch(self) -> None:
        (self.folder / "transfer.py").write_text(printed("python", "from cairn import Key", REGISTERS))
        (self.folder / "transfer.mjs").write_text(printed("js", "// transfer.mjs", REGISTERS))
        (self.folder / "node_modules").symlink_to(NODE_MODULES)
        for command, names in [((sys.executable, "transfer.py"), "A/1 A/2"), (("node", "transfer.mjs"), "B/1 B/2")]:
            old, new = names.split()
            self.assertCountEqual(self.run_program(*command).splitlines(), [f"{old} valid", f"{old} transferred", f"{new} valid"])

    def test_a_database_follows_a_register_across_restarts(self) -> None:
        key = cairn.Key.read(self.key())
        (self.folder / "mirror.py").write_text(printed("python", "import sqlite3", REGISTERS))
        for text in ("valid", "revoked"):
            self.connect().put("mirrored/1", text, key, public=True)
            self.settle()
            self.run_program(sys.executable, "mirror.py")
            with closing(sqlite3.connect(self.folder / "mirror.sqlite")) as db:
                self.assertEqual(db.execute("SELECT text FROM latest WHERE name = 'mirrored/1'").fetchall(), [(text,)])

    def test_a_register_in_javascript(self) -> None:
        key = cairn.Key.read(self.key())
        self.connect().put_many({"shop/1": "valid", "shop/2": "revoked"}, key, public=True)
        self.settle()
        (self.folder / "shops.mjs").write_text(SHOPS)
        (self.folder / "node_modules").symlink_to(NODE_MODULES)
        self.assertEqual(self.run_program("node", "shops.mjs", key.public_key), "shop/1 valid valid\nshop/2 revoked revoked\n")

    def test_an_approval_through_the_inbox(self) -> None:
        ledger, key = self.connect(), cairn.Key.create(self.folder / "laboratory.key")
        notary, approver, *members = (cairn.Key.read(self.key(name)) for name in ("author-1", "health", "author-2", "author-3"))
        laboratory = {"public_key": key.public_key, "name": "Laboratory", "role": "registrar", "approver": approver.public_key}
        ledger.record("author-register", laboratory, notary, approvers=members)
        known = {"cairn": cairn, "ledger": ledger, "key": key, "approver_key": approver, "laboratory": key.public_key}
        exec(printed("python", "draft = ") + printed("python", "for waiting in"), known)  # noqa: S102
        self.assertEqual(ledger.get(ledger.find_author("Laboratory"), "batch/7").text, "passed")

    def test_a_service_shuts_down_cleanly(self) -> None:
        (self.folder / "service.py").write_text(printed("python", "import signal\n"))
        (self.folder / "tasks.py").write_text(printed("python", "import asyncio\n"))
        (self.folder / "service.mjs").write_text(printed("js", "// service.mjs"))
        (self.folder / "node_modules").symlink_to(NODE_MODULES)
        office = cairn.Key.read(self.key("author-4")).public_key
        environment = {**os.environ, "CAIRN_NODE": ",".join(self.nodes), "CAIRN_CHAIN_ID": self.chain_id}
        services = [(sys.executable, "service.py"), (sys.executable, "tasks.py"), ("node", "service.mjs")]
        for command in ([*service, office] for service in services):
            service = subprocess.Popen(command, cwd=self.folder, env=environment, stdout=subprocess.PIPE, text=True)
            self.addCleanup(service.kill)
            self.assertEqual(service.stdout.readline(), "current\n")
            service.terminate()
            lines = service.communicate(timeout=PATIENCE_S)[0].splitlines()
            self.assertEqual((lines[-1:], service.returncode), (["stopped"], 0))

    def test_javascript(self) -> None:
        (self.folder / "portal.mjs").write_text(printed("js", "import "))
        (self.folder / "node_modules").symlink_to(NODE_MODULES)
        first, again = [self.run_program("node", "portal.mjs") for _ in range(2)]
        self.check(first, again)

    def test_rust(self) -> None:
        example = (ROOT / "clients/rust/examples/record.rs").read_text(encoding="utf-8")
        program = example.split("\n\n", 1)[1]
        self.assertEqual(program, printed("rust", "use std::path::Path;\n"))
        first, again = [self.run_program(PROGRAMS / "examples/record") for _ in range(2)]
        self.check(first, again)

    def test_http(self) -> None:
        """Without a package: signed by the command, sent and read by curl."""
        fields = f'entry = "evidence"\nhash = "{cairn.hash_document(self.folder / "permit.txt")}"\n'
        (self.folder / "permit.toml").write_text(fields)
        (draft,) = re.findall(r"cairn entry draft .*", GUIDE)
        # People confirm it at a terminal.
        self.run_program(*draft.split(), "--yes")
        (submit,) = re.findall(r"curl --data-binary .*", GUIDE)
        node = f"http://{self.nodes[0]}/api/v1"
        self.assertIn('"certified"', self.run_program("sh", "-c", f"node={node}; {submit}"))
        reads = re.findall(r"^curl .*", GUIDE, re.MULTILINE)
        self.assertEqual(len(reads), 3)
        self.run_program("sh", "-c", f"node={node}; {'; '.join(reads)}")
        cairn.verify(self.folder / "entry.proof", self.chain_id)

    @unittest.skipUnless(shutil.which("grpcurl"), "grpcurl is missing")
    def test_grpc_fails_for_a_rejected_entry(self) -> None:
        fields = {"hash": cairn.hash_document(self.folder / "permit.txt")}
        for expected in ('"state": "ENTRY_STATE_CERTIFIED"', "FailedPrecondition.*EVIDENCE_EXISTS.*ENTRY_STATE_REJECTED"):
            self.connect().sign("evidence", fields, cairn.Key.read(self.key())).save(self.folder / "next.draft")
            (self.folder / "next.draft").replace(self.folder / "permit.draft")
            script = printed("sh", "entry=")
            self.assertRegex(self.run_program("sh", "-c", f"exec 2>&1\n{script}\ntrue"), f"(?s){expected}")


class Fixture(LimitedTest):
    def test_the_pytest_fixtures_give_a_test_its_own_ledger(self) -> None:
        """The machine may have no pytest, so this test does what pytest would."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        pytest = SimpleNamespace(fixture=lambda function=None, **_: function or (lambda function: function))
        program: dict = {}
        with patch.dict(sys.modules, pytest=pytest), patch.dict(os.environ, PATH=f"{PROGRAMS}:{os.environ['PATH']}"):
            exec(printed("python", "# conftest.py") + printed("python", "# test_licences.py"), program)  # noqa: S102
            directories = SimpleNamespace(mktemp=lambda _: folder.name)
            with contextmanager(program["testnet"])(directories) as testnet, contextmanager(program["ledger"])(testnet) as ledger:
                program["test_a_licence_is_issued"](ledger, program["key"](testnet))
        self.assertFalse(os.path.exists(testnet["genesis"]))


class Distributions(unittest.TestCase):
    def test_the_proto_files_are_named_because_maturin_leaves_links_out(self) -> None:
        package = ROOT / "clients/python"
        settings = (package / "pyproject.toml").read_text()
        patterns = re.findall(r'path = "(.+?)", format = \["sdist", "wheel"\]', settings)
        included = {file.resolve() for pattern in patterns for file in package.glob(pattern)}
        self.assertEqual(included, {file.resolve() for file in ROOT.glob("proto/cairn/**/*.proto")})


if __name__ == "__main__":
    unittest.main()
