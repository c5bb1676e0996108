"""The example in clients/java, built by Maven with Debian's libraries, and Java's own HTTP client."""

from __future__ import annotations

import hashlib
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import cairn
from proxies import self_signed
from support import ROOT, LedgerTest, LimitedTest

sys.path.append(str(ROOT / "verifiers/python"))
from cairn_crypto import blake3, domain
from test_support import build, multiply_base, sign, unwrap, vectors, wrap

DEBIAN = Path("/usr/share/maven-repo")
GUIDE = (ROOT / "docs/develop/clients.md").read_text(encoding="utf-8")
FORMATS = vectors("formats.json")
WORK = tempfile.TemporaryDirectory(prefix="cairn-java-")
EXAMPLE = Path(WORK.name, "cairn/clients/java")
#: The JVM starts faster with these.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
PORTAL = ["-cp", f"{EXAMPLE}/target/classes:{EXAMPLE}/target/dependency/*", "example.Portal"]


def setUpModule() -> None:
    unittest.addModuleCleanup(WORK.cleanup)
    if not (shutil.which("mvn") and (DEBIAN / "io/grpc").exists()):
        raise unittest.SkipTest("Debian's packages for Java are missing: `tools/test --stage extended-packages` installs them")
    shutil.copytree(ROOT / "clients/java", EXAMPLE, ignore=shutil.ignore_patterns("target"))
    Path(WORK.name, "cairn/proto").symlink_to(ROOT / "proto")
    # Maven writes into its repository, so it gets links to Debian's files.
    subprocess.run(["cp", "-rs", DEBIAN, f"{WORK.name}/repository"], check=True)
    line = ["mvn", "-B", "--offline", "-Pdebian", f"-Dmaven.repo.local={WORK.name}/repository", "compile"]
    environment = {**os.environ, "MAVEN_OPTS": " ".join(JAVA[1:])}
    done = subprocess.run(line, cwd=EXAMPLE, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def verdicts(chain_id: str, texts: list[bytes]) -> list[str]:
    """What the example says about each of these files."""
    with tempfile.TemporaryDirectory() as folder:
        names = [str(number) for number in range(len(texts))]
        for name, text in zip(names, texts):
            Path(folder, name).write_bytes(text)
        where = {"cwd": folder, "env": {**os.environ, "CAIRN_CHAIN_ID": chain_id}}
        done = subprocess.run([*JAVA, *PORTAL, "verify", *names], capture_output=True, text=True, check=False, **where)
    said = [line.split(": ", 1)[1] for line in done.stdout.splitlines()]
    assert len(said) == len(texts), done.stderr
    assert done.returncode == any("NOT VERIFIED" in line for line in said)
    return said


def proof_file(receipt: bytes, **more: bytes) -> bytes:
    return build("ProofFile", genesis=bytes.fromhex(FORMATS["genesis"]["bytes"]), receipt=receipt, **more)


class Forgeries:
    """A ledger of four members whose secrets are 1 to 4, and one entry after a change of its policy."""

    def __init__(self) -> None:
        self.genesis = build("Genesis", members=self.members(0, threshold=3))
        self.chain_id = domain("cairn v1 genesis", self.genesis)

    def members(self, epoch: int, **policy: int) -> bytes:
        keys = {n: multiply_base(n) for n in range(1, 5)}
        members = [build("Member", raft_id=n, institution=str(n), role=1 + n // 4, cosign_key=keys[n]) for n in keys]
        return build("MemberSet", epoch=epoch, members=members, policy=build("QuorumPolicy", min_roles=1, **policy))

    def checkpoint(self, members: bytes, following: bytes, signers: tuple[int, ...], **fields: object) -> bytes:
        hashes = dict.fromkeys(("parent_hash", "log_root", "map_root", "outcomes_root"), bytes(32))
        hashes["members_hash"], hashes["next_members_hash"] = (domain("cairn v1 members", it) for it in (members, following))
        header = build("Header", **{"chain_id": self.chain_id, "rules_version": 1, "checkpoint": 1, **hashes, **fields})
        message = b"cairn v1 cosignature" + self.chain_id + domain("cairn v1 header", header) + bytes(8)
        cosignatures = [build("Cosignature", public_key=multiply_base(n), signature=sign(n, message)) for n in signers]
        return build("Checkpoint", header=header, cosignatures=sorted(cosignatures))

    def file(self, author=9, changers=(1, 2, 3), signers=(1, 2, 3), edition=1, threshold=3, detect_only=0) -> bytes:
        first, second = self.members(0, threshold=3), self.members(1, threshold=threshold, detect_only=detect_only)
        fields = {"kind": 20, "nonce": bytes(16), "not_after_ms": 1, "visibility": 1, "body_hash": bytes(32)}
        envelope = build("Envelope", chain_id=self.chain_id, author=multiply_base(author), **fields)
        signed = sign(author, b"cairn v1 entry signature" + self.chain_id + b"\0\0\0\1" + blake3(envelope))
        entry = {"envelope": envelope}
        entry["signatures"] = build("Signature", public_key=multiply_base(author), purpose=1, signature=signed)
        root = hashlib.sha256(b"\0" + build("LogLeaf", parent_hash=bytes(32), **entry)).digest()
        entry["inclusion"] = build("InclusionProof", parent_hash=bytes(32))
        entry["checkpoint"] = self.checkpoint(second, second, signers, epoch=1, tree_size=1, log_root=root, rules_version=edition)
        change = build("EpochChange", checkpoint=self.checkpoint(first, second, changers), next_members=second)
        return wrap(build("ProofFile", genesis=self.genesis, receipt=build("Receipt", epoch_changes=change, **entry)))


class Vectors(LimitedTest):
    chain_id = FORMATS["genesis"]["chain_id"]
    example = (ROOT / "ledger/vectors/receipt.proof").read_bytes()
    after_a_change = proof_file(bytes.fromhex(FORMATS["epoch_change"]["receipt"]))

    def assert_verdicts(self, chain_id: str, cases: list[tuple[bytes, str]]) -> None:
        for (_, expected), said in zip(cases, verdicts(chain_id, [text for text, _ in cases])):
            self.assertRegex(said, expected)

    def test_the_edition_selects_the_equation_of_signatures(self) -> None:
        for case in vectors("signatures.json")["receipts"]:
            expected = "^verified" if case["valid"] else "^NOT VERIFIED: a signature is invalid"
            self.assert_verdicts(case["chain_id"], [(case["file"].encode(), expected)])

    def test_valid_receipts(self) -> None:
        first = f"^verified: entry {FORMATS['receipt']['entry_id']}, .* epoch 0 by 2025-11-22T08:26:45.400Z$"
        in_a_mail = b"\xef\xbb\xbf\r\n" + self.example.replace(b"\n", " \u3000\r\n".encode())
        later = f"^verified: entry {FORMATS['epoch_change']['entry_id']}, .* epoch 1 "
        self.assert_verdicts(self.chain_id, [(self.example, first), (in_a_mail, first), (wrap(self.after_a_change), later)])

    def test_invalid_receipts_and_other_proofs(self) -> None:
        receipt, certificate = bytes.fromhex(FORMATS["receipt"]["bytes"]), FORMATS["certificate"]
        valid = build("Receipt", checkpoint=bytes.fromhex(certificate["checkpoint"]))
        self.assertIn(valid, receipt)
        reasons = {"order": "out of order", "quorum not met": "too few members", "cosignature": "a cosignature is"}
        cases = [
            (proof_file(receipt.replace(valid, build("Receipt", checkpoint=bytes.fromhex(it["checkpoint"])))), reasons[it["reason"]])
            for it in certificate["rejected"]
        ]
        change = build("Receipt", epoch_changes=bytes.fromhex(FORMATS["epoch_change"]["bytes"]))
        cases += [
            (proof_file(bytes.fromhex(FORMATS["epoch_change"]["receipt"]).replace(change, b"")), "of other members"),
            (proof_file(receipt + change), "of other members"),
            (proof_file(bytes.fromhex(FORMATS["restart"]["receipt"])), "disaster recovery, which this application cannot verify"),
            (proof_file(receipt, body=b"another"), "body"),
            (proof_file(receipt) + b"\x78\x01", "not canonical"),
            (proof_file(receipt) + b"\x2a\x00", "not canonical"),
            (unwrap(vectors("files.json")["applicant"][0]["given"]["file"].encode()), "no receipt of an entry"),
        ]
        texts = [(wrap(message), why) for message, why in cases]
        texts += [(b"", "no proof file"), (self.example.replace(b"\n", b"\n!", 1), "Base64")]
        texts += [(self.example + text, "other text or a second proof") for text in (b"Yours", self.example)]
        self.assert_verdicts(self.chain_id, [(text, f"^NOT VERIFIED: .*{why}") for text, why in texts])
        self.assert_verdicts("00" * 32, [(self.example, "^NOT VERIFIED: it is of another ledger")])

    def test_no_byte_can_change(self) -> None:
        chance, texts = random.Random(1), []
        for message in (unwrap(self.example), self.after_a_change):
            # The genesis is checked by one hash, so a few of its bytes are enough.
            genesis = len(proof_file(b""))
            for at in [*range(0, genesis, 50), *range(genesis, len(message))]:
                texts.append(wrap(message[:at] + bytes([message[at] ^ 1 << chance.randrange(8)]) + message[at + 1 :]))
        self.assertEqual([said for said in verdicts(self.chain_id, texts) if not said.startswith("NOT VERIFIED")], [])

    def test_what_members_have_signed_against_the_rules(self) -> None:
        ledger = Forgeries()
        cases = [
            (ledger.file(), "^verified: [^;]*$"),
            (ledger.file(threshold=2, detect_only=1), "^verified: .*WARNING"),
            (ledger.file(threshold=2), "^NOT VERIFIED: the policy"),
            (ledger.file(changers=(1, 2)), "^NOT VERIFIED: too few"),
            (ledger.file(threshold=4), "^NOT VERIFIED: too few"),
            (ledger.file(signers=(1, 2, 5)), "^NOT VERIFIED: .* not a member's"),
            (ledger.file(edition=99), "^NOT VERIFIED: .* edition 99"),
            # The key of the secret 0 has small order, and its signature fits every message.
            (ledger.file(author=0), "^NOT VERIFIED: a signature is invalid"),
        ]
        self.assert_verdicts(ledger.chain_id.hex(), cases)


class Ledger(LedgerTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        # Node 4 speaks TLS, without which Java's HTTP client does not use HTTP/2.
        settings, certificate = cls.data / "local/nodes/4/node.toml", self_signed(cls.data, "node")
        cls.stop_node(cls.nodes[3])
        cls.awaited.remove(cls.nodes[3])
        tls = f'tls = {{ certificate = "{certificate}", key = "{cls.data}/node.key" }}\n'
        settings.write_text(tls + settings.read_text())
        cls.start_nodes()
        store = ["-keystore", f"{cls.data}/trusted", "-storepass", "public"]
        subprocess.run(["keytool", "-importcert", "-noprompt", "-file", certificate, *store], check=True, capture_output=True)
        cls.java = [*JAVA, f"-Djavax.net.ssl.trustStore={store[1]}", "-Djavax.net.ssl.trustStorePassword=public"]

    def record(self, nodes: list[str], proof: str, title: str = "Building permit 17", key: str = "author-1") -> subprocess.CompletedProcess:
        line = [*JAVA, *PORTAL, "record", self.key(key), "permit.txt", title, proof]
        environment = {**os.environ, "CAIRN_NODE": ",".join(nodes), "CAIRN_CHAIN_ID": self.chain_id}
        return subprocess.run(line, cwd=self.folder, env=environment, capture_output=True, text=True, check=False)

    def assert_recorded(self, said: str, proof: str, epoch: int) -> None:
        facts = cairn.verify(self.folder / proof, self.chain_id)
        document = cairn.hash_document(self.folder / "permit.txt")
        self.assertEqual(facts["envelope"]["subject"], document)
        self.assertRegex(said, f"recorded as entry {facts['entry_id']}, .* about {document}, .* epoch {epoch} ")

    def test_recording_across_a_change_of_members(self) -> None:
        (self.folder / "cairn").symlink_to(EXAMPLE.parents[1])
        shutil.copy(self.key(), self.folder / "office.key")
        (self.folder / "permit.txt").write_bytes(random.Random(1).randbytes(3_000_001))
        (printed,) = re.findall(r"^export CLASSPATH=.*?(?=^```)", GUIDE, re.DOTALL | re.MULTILINE)
        self.assert_recorded(self.run_program("sh", "-ec", printed), "permit.proof", epoch=0)

        again = self.record(self.nodes[:2], "again.proof")
        self.assertEqual(again.returncode, 0, again.stderr)
        for proof in ("permit.proof", "again.proof"):
            entry_id = cairn.verify(self.folder / proof, self.chain_id)["entry_id"]
            self.assertIn(f"recorded before as entry {entry_id}, ", again.stdout)
        for change in ({"title": "Permit 18"}, {"key": "author-2"}):
            other = self.record(self.nodes[:2], "other.proof", **change)
            self.assertEqual((other.returncode, other.stdout, other.stderr.count("EVIDENCE_EXISTS")), (1, "", 2), other.stderr)
            self.assertFalse((self.folder / "other.proof").exists())

        cairn_with = ["env", f"CAIRN_NODE={self.nodes[0]}", "cairn"]
        self.run_program(*cairn_with, "member", "propose", "--threshold", 4, "--key", self.key(), "--out", "change")
        for number, flags in [(2, []), (3, ["--submit"])]:
            self.run_program(*cairn_with, "entry", "sign", "change", "--key", self.key(f"author-{number}"), "--yes", *flags)
        (self.folder / "permit.txt").write_text("after the change")
        # The first address fails, because that node speaks only TLS.
        later = self.record([self.nodes[3], self.nodes[0]], "later.proof")
        self.assertEqual(later.returncode, 0, later.stderr)
        self.assert_recorded(later.stdout, "later.proof", epoch=1)

        # Files that Cairn itself has written.
        ledger, files = self.connect(self.nodes[:1]), [self.folder / f"fetched-{epoch}.proof" for epoch in range(2)]
        for name, file in zip(("permit", "later"), files):
            ledger.receipt(cairn.verify(self.folder / f"{name}.proof", self.chain_id)["entry_id"]).save(file)
        for epoch, said in enumerate(verdicts(self.chain_id, [file.read_bytes() for file in files])):
            self.assertRegex(said, f"^verified: .* epoch {epoch} ")

    def test_javas_http_client_makes_a_hundred_calls_at_once(self) -> None:
        self.connect(self.nodes[:1]).record("evidence", {"hash": "17" * 32}, cairn.Key.read(self.key()))
        url = f"https://{self.nodes[3]}/api/v1/entries/0/receipt"
        said = self.run_program(*self.java, ROOT / "clients/tests/ManyCalls.java", url)
        self.assertEqual(said.splitlines(), ["HTTP_2 200"] * 100)
