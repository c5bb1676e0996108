"""Tests of cairn_kv, with the published files."""

from __future__ import annotations

import random
import unittest
from typing import Any
from unittest import mock

import cairn_kv
import cairn_verify
import test_cairn_map
from cairn_crypto import blake3
from cairn_messages import InvalidProof, Message, decode, open_file
from test_support import build, changed, multiply_base, sign, unwrap, vectors, wrap

FLIPS = 20
PUBLISHED = vectors("kv-8.json")
CHAIN_ID = bytes.fromhex(PUBLISHED["chain_id"])
FILES = [case["file"].encode() for case in PUBLISHED["valid"]]
WITHHELD, _, LATEST, ABSENT = FILES


def facts(text: bytes) -> dict[str, Any]:
    return cairn_verify.find_facts(open_file(text), CHAIN_ID, None, lambda *_: None, 0)


def told(text: bytes) -> str:
    return "\n".join(cairn_kv.explain(open_file(text), CHAIN_ID, lambda *_: None))


class PublishedTest(unittest.TestCase):
    def test_the_name_hash(self) -> None:
        proof = open_file(LATEST).kv
        self.assertEqual(cairn_kv.hash_name(proof.author, proof.name).hex(), PUBLISHED["name_hash"])

    def test_valid_files_show_what_is_stated(self) -> None:
        for number, case in enumerate(PUBLISHED["valid"]):
            found, stated = facts(FILES[number]), case["concluded"]
            found["versions"] = [{key: v[key] for key in ("version", "state", "value", "commitment")}
                                 for v in found["versions"]]  # fmt: skip
            with self.subTest(number=number):
                self.assertEqual({key: found[key] for key in stated}, stated)
                self.assertEqual(found["version"], stated["versions"][-1]["version"] if stated["versions"] else 0)

    def test_a_name_that_only_looks_like_another_is_rejected(self) -> None:
        file = open_file(ABSENT)
        for name in ("licence/17\u200b", "licence/17 ", "", "a" * 201):
            with self.subTest(name=name), self.assertRaisesRegex(InvalidProof, "the name is not valid"):
                cairn_kv.check(changed(file, kv=changed(file.kv, name=name)), CHAIN_ID, lambda *_: None)

    def test_invalid_files_are_rejected(self) -> None:
        for case in PUBLISHED["invalid"]:
            with self.subTest(why=case["why"]), self.assertRaises(InvalidProof):
                facts(case["file"].encode())

    def test_no_bit_can_change(self) -> None:
        whole = unwrap(WITHHELD)
        for bit in random.Random(8).sample(range(8 * len(open_file(WITHHELD).genesis), 8 * len(whole)), FLIPS):
            flipped = bytearray(whole)
            flipped[bit // 8] ^= 1 << bit % 8
            with self.subTest(bit=bit), self.assertRaises(InvalidProof):
                facts(wrap(bytes(flipped)))


AUTHOR = multiply_base(2)


def certified(author: bytes | None, state: bytes | None = None) -> tuple[Message, bytes]:
    """A proof of the name "a" and its chain id, on a ledger that certifies this Author and this KvState."""
    name_hash = cairn_kv.hash_name(AUTHOR, "a")
    pairs = {("author", AUTHOR): author, ("kv", name_hash): state, ("rules", b""): b"\x08\x08"}
    ledger = test_cairn_map.Ledger({key: value for key, value in pairs.items() if value})
    author_proof, latest = (ledger.map.prove(*key) for key in list(pairs)[:2])
    entry = open_file(LATEST).kv.pages[0].versions[0].entry
    versions = [build("KvVersion", state=state, entry=entry.raw)] if state else []
    page = decode("KvPage", build("KvPage", versions=versions, checkpoint=ledger.certify(ledger.map.root)))
    proof = Message(author=AUTHOR, name="a", author_proof=author_proof, latest=latest, pages=[page], approver_proof=None)
    return Message(genesis=ledger.genesis, kv=proof), ledger.chain_id


class MalformedTest(unittest.TestCase):
    """What only a dishonest quorum certifies."""

    def test_versions_begin_with_1_which_alone_has_no_previous(self) -> None:
        for version, previous, reason in (
            (0, bytes(32), "no version 0"),
            (1, bytes(32), "exactly version 1"),
            (2, b"", "exactly version 1"),
        ):
            file, chain_id = certified(None, build("KvState", version=version, leaf_index=1, previous=previous))
            with self.subTest(version=version), self.assertRaisesRegex(InvalidProof, reason):
                cairn_kv.check(file, chain_id, lambda *_: None)

    def test_a_body_is_canonical(self) -> None:
        published = open_file(LATEST).kv.pages[0].versions[0]
        envelope = vars(decode("Envelope", published.entry.envelope))

        def check(body: bytes) -> cairn_kv.Version:
            fields = {**envelope, "author": AUTHOR, "body_hash": blake3(body), "body_len": len(body)}
            raw = build("Envelope", **{name: value for name, value in fields.items() if name != "raw"})
            message = b"cairn v1 entry signature" + CHAIN_ID + (1).to_bytes(4, "big") + blake3(raw)
            signature = Message(public_key=AUTHOR, purpose=1, signature=sign(2, message))
            entry = Message(envelope=raw, signatures=[signature], body=body, values=[])
            state = changed(published.state, entry_id=blake3(raw), commitment=blake3(body))
            header = Message(rules_version=8, chain_id=CHAIN_ID, tree_size=100)
            version = changed(published, state=state, entry=entry)
            return cairn_kv.check_version(version, Message(), header, envelope["subject"], lambda *_: None)

        self.assertEqual(check(published.entry.body).value, b"revoked")
        with self.assertRaisesRegex(InvalidProof, "NamedValue has field 4 out of order"):
            check(published.entry.body + build("NamedValue", value=b"valid"))


class WordsTest(unittest.TestCase):
    def test_what_a_proof_lacks_is_told(self) -> None:
        for text, sentences, limit in (
            (WITHHELD, ["Its value is withheld.", "Its value was erased by leaf", "history is complete."], "value"),
            (LATEST, ['is the text "revoked".', "the proof has no version before 5."], "earlier-versions"),
            (ABSENT, ['Under its name "licence/18", there is no value.'], "later-changes"),
        ):
            words = told(text)
            for sentence in sentences:
                self.assertIn(sentence, words)
            self.assertEqual(facts(text)["not_shown"][-1]["key"], limit)

    def test_a_revoked_author_and_an_id_of_nobody_are_told_first(self) -> None:
        for author, is_revoked, state, sentence in (
            (build("Author", public_key=AUTHOR, name="Office"), False, "absent", 'is "Office"'),
            (build("Author", name="Office"), True, "absent", "Its key is revoked"),
            (None, False, "no-author", "No author has the id"),
        ):
            file, chain_id = certified(author)
            found = cairn_kv.find_facts(file, chain_id, lambda *_: None)
            self.assertEqual((found["author_revoked"], found["state"]), (is_revoked, state))
            before, _ = "\n".join(cairn_kv.explain(file, chain_id, lambda *_: None)).split("Under its name")
            self.assertIn(sentence, before)
            self.assertEqual("revoked" in before, is_revoked)

    def test_a_receipt_says_first_that_its_value_may_be_replaced(self) -> None:
        file = open_file(LATEST)
        page = file.kv.pages[0]
        entry = page.versions[0].entry
        receipt = changed(entry, inclusion=Message(leaf_index=0), checkpoint=page.checkpoint, epoch_changes=[])
        file = changed(file, kv=None, receipt=receipt, body=entry.body)
        # The published files have no path in the log.
        with mock.patch.object(cairn_verify, "check_inclusion"):
            first, *_ = cairn_verify.describe(cairn_verify.verify(file, CHAIN_ID))
            found = cairn_verify.find_facts(file, CHAIN_ID, None, lambda *_: None, 0)
        self.assertIn("may no longer hold", first)
        self.assertEqual(found["not_shown"][0]["key"], "later-versions")
        self.assertEqual([found["named_value"][key] for key in ("standing", "text")], ["may-be-replaced", "revoked"])

    def test_text_of_others_cannot_pass_for_the_programs(self) -> None:
        file = open_file(LATEST)
        named = cairn_kv.check(file, CHAIN_ID, lambda *_: None)
        for value, shown in (
            (b"withheld", 'the text "withheld"'),
            (b'".\n\x1b[A', 'the text "\\".[U+000A][U+001B][A"'),
            (b"\xff\n", "the bytes ff0a"),
        ):
            forged = named._replace(author_name="a\rb", versions=[named.versions[0]._replace(value=value)])
            lines = list(cairn_kv.tell(changed(file.kv, name="a\u2028b"), forged))
            self.assertTrue(lines[3].endswith(f" value is {shown}."), lines[3])
            self.assertTrue(all(line.isprintable() for line in lines))
