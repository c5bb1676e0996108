"""Tests of cairn_map, with published receipts, and with a small ledger that certifies any map."""

from __future__ import annotations

import random
import re
import unittest
from typing import Any

from cairn_crypto import domain
from cairn_map import NAMESPACES, explain, find_facts
from cairn_messages import InvalidProof, Message, decode, open_file
from test_support import VECTORS, Map, build, changed, encode, multiply_base, sign, vectors, wrap

FLIPS = 60  # of each receipt
AT, DAY = 1_800_000_000_000, 86_400_000
SECRET = 1
DOCUMENT, CODE, UNKNOWN = (bytes([n]) * 32 for n in (6, 7, 8))


def tell(message: bytes, chain_id: bytes) -> list[str]:
    return list(explain(open_file(wrap(message)), chain_id, lambda *_: None))


class PublishedTest(unittest.TestCase):
    def setUp(self) -> None:
        published = vectors("formats.json")
        self.receipts = published["map_receipt"]
        self.genesis = bytes.fromhex(published["genesis"]["bytes"])
        self.chain_id = bytes.fromhex(published["genesis"]["chain_id"])

    def tell(self, receipt: bytes) -> list[str]:
        return tell(encode({1: self.genesis, 3: receipt}), self.chain_id)

    def test_each_receipt_says_what_it_proves(self) -> None:
        members = "Notary office, Health department, Institute"
        certificate = [
            f"This was the latest state at 2025-11-22 08:26:45.100 UTC, certified by: {members}.",
            "Enough members had certified it by 2025-11-22 08:26:45.400 UTC.",
            "The proof does not show what was recorded later.",
        ]
        issued = [
            'This health code of "suzhou" was green at 2025-11-22 08:26:45.100 UTC.',
            "Its status was set at 2025-11-22 08:26:45.000 UTC, and the code expires at 2025-12-22 08:26:40.000 UTC.",
        ]
        never = ["This health code was never issued."]
        meanings = {"present": issued, "absent_by_empty_subtree": never, "absent_by_other_leaf": never}
        self.assertEqual(set(self.receipts), set(meanings))
        for name, receipt in self.receipts.items():
            has = "a value" if receipt["value"] else "no value"
            pair = f'In the namespace "code" of the ledger\'s map, the key {receipt["key"]} has {has}.'
            with self.subTest(name=name):
                told = self.tell(bytes.fromhex(receipt["bytes"]))
                self.assertEqual(told, [pair, *meanings[name], *certificate])

    def test_no_bit_of_proof_and_certificate_can_change(self) -> None:
        """With another key, a receipt can be valid: that key has no value either."""
        for name, published in self.receipts.items():
            receipt = bytes.fromhex(published["bytes"])
            start = len(encode({1: published["namespace"], 2: bytes.fromhex(published["key"])}))
            for bit in random.Random(4).sample(range(8 * start, 8 * len(receipt)), FLIPS):
                flipped = bytearray(receipt)
                flipped[bit // 8] ^= 1 << bit % 8
                with self.subTest(name=name, bit=bit), self.assertRaises(InvalidProof):
                    self.tell(bytes(flipped))

    def test_changes_of_members_are_followed(self) -> None:
        """This certificate is from before the change."""
        changes = decode("Receipt", bytes.fromhex(vectors("formats.json")["epoch_change"]["receipt"])).epoch_changes
        receipt = bytes.fromhex(self.receipts["present"]["bytes"])
        with self.assertRaisesRegex(InvalidProof, "not of epoch 1"):
            self.tell(receipt + encode({5: [change.raw for change in changes]}))


class Ledger:
    """A ledger with one member, who certified this map."""

    def __init__(self, pairs: dict[tuple[str, bytes], bytes], detect_only: bool = False) -> None:
        self.map = Map(pairs)
        member = encode({1: 1, 2: "Notary", 4: multiply_base(SECRET)})
        members = encode({2: member, 3: encode({1: 1, 2: 1, 3: int(detect_only)})})
        self.genesis = encode({4: members})
        self.chain_id = domain("cairn v1 genesis", self.genesis)
        self.members_hash = domain("cairn v1 members", members)

    def certify(self, map_root: bytes, secret: int = SECRET) -> bytes:
        """The Checkpoint of a header with this root."""
        hashes = {**dict.fromkeys((4, 9, 11), bytes(32)), **dict.fromkeys((12, 13), self.members_hash)}
        header = encode({1: self.chain_id, 7: 4, 10: map_root, 14: 1, **hashes})
        signed = b"cairn v1 cosignature" + self.chain_id + domain("cairn v1 header", header) + AT.to_bytes(8, "big")
        return encode({1: header, 2: encode({1: multiply_base(secret), 2: AT, 3: sign(secret, signed)})})

    def file(self, namespace: str, key: bytes, proof: Message | None = None, checkpoint: bytes = b"") -> Message:
        """The ProofFile about this key, with its own proof and certificate or with others."""
        encoded = build("MapProof", **vars(proof or self.map.prove(namespace, key)))
        receipt = encode({1: namespace, 2: key, 3: encoded, 4: checkpoint or self.certify(self.map.root)})
        return open_file(wrap(encode({1: self.genesis, 3: receipt})))

    def tell(self, namespace: str, key: bytes, *others: Any, now_ms: int = 0) -> list[str]:
        return list(explain(self.file(namespace, key, *others), self.chain_id, lambda *_: None, now_ms))

    def facts(self, namespace: str, key: bytes, now_ms: int = 0) -> dict[str, Any]:
        return find_facts(self.file(namespace, key), self.chain_id, lambda *_: None, now_ms)


def ledger(code: dict[int, Any] | None = None) -> Ledger:
    """With a document and a health code. `code` changes fields of its CodeState."""
    state = {1: 3, 2: 2, 3: AT - DAY, 4: AT + DAY, 7: "suzhou", **(code or {})}
    evidence = encode({1: 17, 2: AT - DAY, 3: bytes([9]) * 32})
    return Ledger({("evidence", DOCUMENT): evidence, ("code", CODE): encode(state), ("rules", b""): b"\x08\x04"})


class FaultsTest(unittest.TestCase):
    """Receipts with one fault each, under a valid certificate or with another one."""

    def test_a_proof_is_only_for_its_own_key_and_value(self) -> None:
        known = ledger()
        own, other = known.map.prove("evidence", DOCUMENT), known.map.prove("code", CODE)
        value_hash = domain("cairn v1 map value", own.value)
        hidden = changed(own, value=b"", other_key=known.map.key("evidence", DOCUMENT), other_value_hash=value_hash)
        known.tell("evidence", DOCUMENT, own)
        for fault, namespace, key, proof in (
            ("a recorded document has no value", "evidence", DOCUMENT, changed(own, value=b"")),
            ("its own leaf is that of another key", "evidence", DOCUMENT, hidden),
            ("it has the proof of a key without a value", "evidence", DOCUMENT, known.map.prove("evidence", UNKNOWN)),
            ("another value", "evidence", DOCUMENT, changed(own, value=encode({1: 18}))),
            ("the value of another key", "evidence", DOCUMENT, other),
            ("an unknown document has the value of another one", "evidence", UNKNOWN, own),
            ("another namespace", "code", DOCUMENT, own),
        ):
            with self.subTest(fault=fault), self.assertRaisesRegex(InvalidProof, "section 12:"):
                known.tell(namespace, key, proof)

    def test_only_members_certify_a_map(self) -> None:
        known, forged = ledger(), Ledger({("evidence", UNKNOWN): encode({1: 1})})
        proof = forged.map.prove("evidence", UNKNOWN)
        certified, by_another = known.certify(forged.map.root), known.certify(forged.map.root, SECRET + 1)
        known.tell("evidence", UNKNOWN, proof, certified)
        header = decode("Checkpoint", certified).header
        signature = decode("Checkpoint", known.certify(known.map.root)).cosignatures[0].raw
        for reason, checkpoint in (
            ("no member's key", by_another),
            ("too few members", encode({1: header})),
            ("the cosignature of Notary is wrong", encode({1: header, 2: signature})),
            ("not what the certified map has", known.certify(known.map.root)),
        ):
            with self.subTest(reason=reason), self.assertRaisesRegex(InvalidProof, reason):
                known.tell("evidence", UNKNOWN, proof, checkpoint)

    def test_a_certified_map_has_one_form(self) -> None:
        """Members could certify another one, in which keys are not where they belong."""
        known = ledger()
        keys = {raw: known.map.key("evidence", raw) for raw in (bytes([n]) * 32 for n in range(20))}
        left, right = (next(raw for raw, key in keys.items() if key[0] >> 7 == side) for side in (0, 1))
        value, node = b"\x08\x01", b"\x01" * 32
        value_hash, leaf = domain("cairn v1 map value", value), Map({("evidence", right): value}).root
        empty = {"value": b"", "other_key": b"", "other_value_hash": b""}
        nothing = Message(sibling_bitmap=b"\x80", depth=1, siblings=[leaf], **empty)
        misplaced = changed(nothing, siblings=[node], other_key=keys[right], other_value_hash=value_hash)
        alone = changed(nothing, sibling_bitmap=b"\0", siblings=[], value=value)
        for reason, raw, proof, sides in (
            ("a key from elsewhere", left, misplaced, leaf + node),
            ("longer than it has to be", left, nothing, bytes(32) + leaf),
            ("longer than it has to be", right, alone, bytes(32) + leaf),
        ):
            root = domain("cairn v1 map node", sides)
            checkpoint = known.certify(bytes([root[0] & 0x7F]) + root[1:])
            with self.subTest(reason=reason, raw=raw), self.assertRaisesRegex(InvalidProof, reason):
                known.tell("evidence", raw, proof, checkpoint)

    def test_a_damaged_value_is_rejected_before_anything_is_told(self) -> None:
        damaged = ledger({1: 4})
        with self.assertRaisesRegex(InvalidProof, "CodeState.status is out of range"):
            damaged.tell("code", CODE)

    def test_a_code_state_has_no_unknown_field(self) -> None:
        ledger({9: bytes(32), 10: 2, 11: 20_000}).tell("code", CODE)
        with self.assertRaisesRegex(InvalidProof, "CodeState has an unknown field 14"):
            ledger({14: 1}).tell("code", CODE)

    def test_an_error_cannot_move_the_cursor(self) -> None:
        known = ledger()
        with self.assertRaisesRegex(InvalidProof, r"no namespace .a\\x1b\[2J"):
            known.tell("a\x1b[2J", b"", changed(known.map.prove("rules", b""), value=b"x"))


class WordsTest(unittest.TestCase):
    """What people read."""

    def test_documents(self) -> None:
        known = ledger()
        recorded = "The document with this BLAKE3 hash was recorded as leaf 17 of the ledger's log."
        self.assertEqual(known.tell("evidence", DOCUMENT)[1], recorded)
        self.assertEqual(known.tell("evidence", UNKNOWN)[1], "No document with this BLAKE3 hash was recorded.")

    def test_a_key_that_no_ledger_can_have_does_not_pass_as_absent(self) -> None:
        known = ledger()
        for namespace, key, reason in (
            ("document", DOCUMENT, "no namespace 'document'"),
            ("\u0435vidence", DOCUMENT, r"no namespace '\\u0435vidence'"),
            ("evidence", DOCUMENT[:31], "has 32 bytes"),
            ("code", CODE + b"7", "has 32 bytes"),
        ):
            with self.subTest(namespace=namespace), self.assertRaisesRegex(InvalidProof, reason):
                known.tell(namespace, key)

    def test_the_namespaces_are_those_of_the_formats(self) -> None:
        formats = (VECTORS.parents[1] / "docs" / "spec" / "formats.md").read_text(encoding="utf-8")
        table = formats.split("| namespace | raw key | value |")[1].split("\n\n")[0]
        rows = re.findall(r"^\| `(.+?)` \|.*\| (.*) \|$", table, re.MULTILINE)
        stated = {name: None if "not a message" in value else value.split("`")[1] for name, value in rows}
        self.assertEqual(NAMESPACES, stated)

    def test_a_health_code_has_the_status_of_that_time(self) -> None:
        for state, status in (
            ({}, "red"),
            ({5: AT + 1, 6: 1}, "red"),
            ({5: AT, 6: 1}, "green"),
            ({3: AT}, "red"),
            ({3: AT + 1}, "not valid yet"),
            ({4: AT + 1}, "red"),
            ({4: AT}, "expired"),
        ):
            with self.subTest(state=state):
                told = ledger(state).tell("code", CODE)
                self.assertEqual(told[1], f'This health code of "suzhou" was {status} at 2027-01-15 08:00:00.000 UTC.')

    def test_a_status_that_has_ended_since_the_proof_is_not_told_as_the_present_one(self) -> None:
        order = (b"\3" * 32).hex()
        lapsing = ledger({5: AT + 10, 6: 1, 8: bytes.fromhex(order)})
        released = ledger({1: 1, 8: bytes.fromhex(order), 12: 40})
        names = ("effective_status", "effective_until_ms", "set_by", "set_by_order", "ended_order")
        for known, now_ms, expected in (
            (lapsing, 0, ("red", AT + 10, "order", order, None)),
            (lapsing, AT + 9, ("red", AT + 10, "order", order, None)),
            (lapsing, AT + 10, ("green", AT + DAY, "lapse", None, order)),
            (lapsing, AT + DAY, ("expired", None, "lapse", None, order)),
            (released, AT, ("green", AT + DAY, "check-ins", None, order)),
            (ledger(), AT, ("red", AT + DAY, "issue", None, None)),
        ):
            with self.subTest(now_ms=now_ms, expected=expected):
                facts = known.facts("code", CODE, now_ms)
                self.assertEqual(tuple(facts[name] for name in names), expected)
                self.assertRegex(known.tell("code", CODE, now_ms=now_ms)[1], f'"suzhou" (is|was) {expected[0]} at')
        self.assertEqual(ledger().facts("code", UNKNOWN)["effective_status"], "never-issued")

    def test_the_state_of_an_old_lottery_names_the_contributors_that_count(self) -> None:
        contributors = [build("Contributor", institution=name, seed_key=name.encode()) for name in ("A", "B", "C")]
        rules = build("LotteryOpen", title="Homes", contributors=contributors, seed_profile=1)
        state = build("LotteryState", stage=3, attempt=2, rules=rules, dropped=[b"B"])
        known = Ledger({("lottery", CODE): state, ("lottery", UNKNOWN): b"damaged"})
        told = known.tell("lottery", CODE)
        self.assertIn('Together, "A", "C" and the registrar could have chosen the result.', told)
        self.assertIn("Members voided attempt 1", "".join(told))
        self.assertIsNone(known.facts("lottery", CODE)["other_lotteries"]["count"])
        self.assertNotIn("attempt", known.facts("lottery", UNKNOWN))

    def test_other_namespaces_have_the_fields_of_their_value(self) -> None:
        first, field, certificate, *_ = ledger().tell("rules", b"")
        self.assertIn("the key (empty) has a value with these fields:", first)
        self.assertEqual(field, "  rules_version = 4")
        self.assertIn("This was the latest state", certificate)
        self.assertIn("has the value 0804.", Ledger({("rewrite", b""): b"\x08\x04"}).tell("rewrite", b"")[0])

    def test_erased_kinds_are_told(self) -> None:
        kinds = [build("ErasedKind", kind=kind, through_height=9, tree_size=40, leaf_index=41) for kind in (32, 36)]
        told = Ledger({("erased kinds", b""): build("ErasedKinds", kinds=kinds)}).tell("erased kinds", b"")
        self.assertIn("STATUS_CHUNK up to block 9, which ends before leaf 40, except those of orders", told[1])
        self.assertIn("Leaf 41 erased the restricted bodies of the kind CHECK_IN up to block 9", told[2])

    def test_a_policy_that_one_institution_can_break_is_told(self) -> None:
        pairs = {("rules", b""): b"\x08\x04"}
        for detect_only in (False, True):
            told = "\n".join(Ledger(pairs, detect_only).tell("rules", b""))
            self.assertEqual("Beware: on this ledger, one institution could" in told, detect_only)


if __name__ == "__main__":
    unittest.main()
