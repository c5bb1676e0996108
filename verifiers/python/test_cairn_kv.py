"""Tests of cairn_kv, with the published files."""

from __future__ import annotations

import random
import unittest
from typing import Any

import cairn_kv
import cairn_verify
from cairn_messages import InvalidProof, open_file
from test_support import changed, unwrap, vectors, wrap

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
