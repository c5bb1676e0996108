"""Tests of deletions and of cairn_past, with the published files and with a licence whose proofs are made here."""

from __future__ import annotations

import json
import unittest
from typing import Any

import cairn_kv
import cairn_past
from cairn_crypto import blake3, domain
from cairn_messages import decode, open_file
from test_cairn_expected import run
from test_cairn_responses import answer, of_genesis
from test_office import (
    AT,
    AUTHOR,
    CHAIN_ID,
    GENESIS,
    OFFICE,
    checkpoint,
    facts_of,
    proof_file,
    prove,
    signed_entry,
    verify,
)
from test_support import Map, build, vectors

NAME_HASH = cairn_kv.hash_name(OFFICE, "licence/1")
#: Version n is leaf n. It takes effect between n * STEP and n * STEP + 10 after AT.
VALUES = [{"value": b"valid"}, {"value": b"suspended"}, {"reason": "closed"}]
STEP = 1_000
NOW = AT + 5 * STEP


def history(signed_flags: int = 2) -> list[tuple[bytes, bytes]]:
    """The KvState and the KvVersion of each version. `signed_flags` is the last byte in the deletion's leaf."""
    versions: list[tuple[bytes, bytes]] = []
    for number, fields in enumerate(VALUES, 1):
        value = build("NamedValue", name_hash=NAME_HASH, name="licence/1", version=number, **fields)
        deleted = int("reason" in fields)
        root = blake3(b"\0" + NAME_HASH + number.to_bytes(8, "big") + blake3(value) + bytes([deleted * signed_flags]))
        entry = signed_entry(cairn_kv.TRANSACTION, b"body", root)
        state = build(
            "KvState", version=number, entry_id=blake3(entry["envelope"]), leaf_index=number, commitment=blake3(value),
            previous=domain("cairn v1 kv state", versions[-1][0]) if versions else b"", count=1, deleted=deleted,
            name_number=1,
        )  # fmt: skip
        versions.append((state, build("KvVersion", state=state, entry=build("SignedEntry", **entry), value=value)))
    return versions


def versions_proof(first: int, last: int, signed_flags: int = 2) -> bytes:
    versions = history(signed_flags)
    keys = [NAME_HASH + (1).to_bytes(8, "big"), NAME_HASH + (2).to_bytes(8, "big"), NAME_HASH]
    known = Map({("author", OFFICE): AUTHOR} | {("kv", key): state for key, (state, _) in zip(keys, versions)})
    shown = [version for _, version in reversed(versions[first - 1 : last])]
    page = build("KvPage", versions=shown, checkpoint=checkpoint(NOW, height=9, tree_size=9, map_root=known.root))
    proofs = {"author_proof": prove(known, "author", OFFICE), "latest": prove(known, "kv", keys[last - 1])}
    return build("KvProof", author=OFFICE, name="licence/1", pages=[page], **proofs)


def bounds(number: int, **replaced: bytes) -> bytes:
    before = checkpoint(AT + number * STEP, height=number, tree_size=number)
    after = checkpoint(AT + number * STEP + 10, height=number + 1, tree_size=number + 1)
    return build("ChangeBounds", **{"before": before, "after": after, **replaced})


def past_proof(first: int = 1, last: int = 3, given: list[bytes] | None = None) -> bytes:
    own = [bounds(number) for number in range(last, first - 1, -1)]
    return build("PastProof", versions=versions_proof(first, last), bounds=own if given is None else given)


def checked(proof: bytes) -> cairn_past.Past:
    return cairn_past.check(open_file(proof_file(past=proof)), CHAIN_ID, lambda *_: None)


def outline(facts: dict[str, Any]) -> tuple[object, ...]:
    candidates = [version["version"] for version in facts["versions"]]
    return facts["state"], facts["text"], [0] * facts["may_be_absent"] + candidates + ["later"] * facts["may_be_later"]


class DeletionTest(unittest.TestCase):
    def test_a_deleted_name_has_no_value(self) -> None:
        file = proof_file(kv=versions_proof(2, 3))
        self.assertEqual([verify(file, *options)[0] for options in ([], ["--name", "licence/1"])], [0, 3])
        facts = facts_of(file)
        shown = [facts[key] for key in ("state", "version", "value", "text", "reason")]
        self.assertEqual(shown, ["deleted", 3, None, None, "closed"])
        self.assertNotIn("value", [limit["key"] for limit in facts["not_shown"]])
        told = verify(file)[1]
        self.assertIn("there is no value: version 3 has DELETED the name", told)
        self.assertIn('It deletes the name. The reason is "closed".', told)

    def test_the_author_has_signed_the_deletion(self) -> None:
        self.assertIn("not among the writes", verify(proof_file(kv=versions_proof(3, 3, signed_flags=0)))[1])

    def test_the_published_files(self) -> None:
        published = vectors("kv-11.json")
        for case in published["cases"]:
            with self.subTest(case["name"]):
                status, printed = run(case["file"].encode(), published["chain_id"], "--json", "--allow-revoked")
                self.assertEqual(status, 0 if case["valid"] else 1)
                for key in ("state", "version", "reason") if case["valid"] else ():
                    self.assertEqual(json.loads(printed)[key], case[key])


class AnswerTest(unittest.TestCase):
    def test_the_answer_at_the_edges_of_each_change(self) -> None:
        whole, first_two, last_two = (checked(past_proof(*ends)) for ends in ((1, 3), (1, 2), (2, 3)))
        for past, offset_ms, expected in (
            (whole, STEP, ("absent", None, [])),
            (whole, STEP + 1, ("uncertain", None, [0, 1])),
            (whole, STEP + 10, ("present", "valid", [1])),
            (whole, 2 * STEP, ("present", "valid", [1])),
            (whole, 2 * STEP + 9, ("uncertain", None, [1, 2])),
            (whole, 5 * STEP, ("deleted", None, [3])),
            (whole, 5 * STEP + 1, ("uncertain", None, [3, "later"])),
            (first_two, 2 * STEP + 9, ("uncertain", None, [1, 2, "later"])),
            (first_two, 2 * STEP + 10, ("not-covered", None, [])),
            (last_two, 2 * STEP + 9, ("not-covered", None, [])),
            (last_two, 3 * STEP, ("present", "suspended", [2])),
        ):
            with self.subTest(offset_ms=offset_ms, expected=expected):
                self.assertEqual(outline(cairn_past.find_facts(past, AT + offset_ms)), expected)
        for past, number, state in ((whole, 3, "deleted"), (whole, 4, "no-version"), (first_two, 2, "not-covered")):
            self.assertEqual(cairn_past.find_facts(past, version=number)["state"], state)

    def test_a_clock_that_was_set_back_widens_the_bounds(self) -> None:
        early = checkpoint(AT + STEP - 50, height=2, tree_size=2)
        [change] = checked(past_proof(1, 1, [bounds(1, after=early)])).changes
        self.assertEqual((change.not_yet_ms, change.by_ms), (AT + STEP - 51, AT + STEP + 1))

    def test_only_a_certain_value_exits_with_0(self) -> None:
        file = proof_file(past=past_proof(2, 3))
        for at_ms, status, sentence in (
            (AT + 3 * STEP, 0, 'the name had version 2, the text "suspended".'),
            (NOW, 3, "the name had no value: version 3 had deleted it."),
            (AT + 3 * STEP + 1, 5, '  version 2, the text "suspended"\n  version 3, which deletes the name\n'),
            (AT, 5, "NO ANSWER."),
        ):
            with self.subTest(sentence):
                found, told = verify(file, "--at", str(at_ms))
                self.assertEqual(found, status)
                self.assertIn(sentence, told)
        self.assertIn("From 2027-01-15 08:00:02.010 UTC until 2027-01-15 08:00:03.000 UTC: version 2", told)

    def test_a_past_value_does_not_pass_for_the_current_one(self) -> None:
        file = proof_file(past=past_proof(1, 1))
        facts = facts_of(file)
        self.assertEqual((facts["kind"], facts["state"], facts["text"]), ("kv-past", "no-question", None))
        self.assertIsNone(facts["periods"][-1]["until_ms"])
        self.assertEqual(verify(file, "--max-age", str(10**9))[0], 2)
        self.assertEqual(verify(file, "--name", "licence/1")[0], 2)
        self.assertEqual(verify(file, "--name", "licence/2", "--at", str(AT))[0], 1)
        self.assertEqual(verify(proof_file(kv=versions_proof(1, 1)))[0], 1)

    def test_wrong_bounds_are_rejected(self) -> None:
        own = decode("ChangeBounds", bounds(2))
        unsigned = build("Checkpoint", header=own.before.header)
        for given, reason in (
            ([], "the bounds of each version"),
            ([bounds(2, before=own.after.raw)], "between its two bounds"),
            ([bounds(2, after=own.before.raw)], "between its two bounds"),
            ([bounds(2, before=unsigned)], "too few members"),
            ([bounds(2, after=checkpoint(NOW, height=10, tree_size=9))], "newer than the checkpoint"),
            ([bounds(2, after=checkpoint(NOW, epoch=1, tree_size=9))], "later epoch"),
        ):
            with self.subTest(reason):
                self.assertIn(reason, verify(proof_file(past=past_proof(2, 2, given)))[1])

    def test_saved_responses(self) -> None:
        proof, at = past_proof(1, 2), ("--at", str(AT + 2 * STEP))
        facts = facts_of(proof_file(past=proof), *at)
        from_grpcurl = of_genesis(GENESIS) + answer("GetPastValue", proof=proof)
        self.assertEqual(facts_of(from_grpcurl, *at), facts | {"unproven_fields": []})
        from_curl = facts | {"proof": proof_file(past=proof).decode()}
        self.assertEqual(facts_of(json.dumps(from_curl), *at), facts | {"unproven_fields": ["at_ms", "not_shown"]})
        for edit in ({"text": "revoked"}, {"at_ms": NOW}):
            self.assertIn("contradicts the proof", verify(json.dumps(from_curl | edit))[1])

    def test_the_published_files(self) -> None:
        published = vectors("past-values.json")
        chain_id = bytes.fromhex(published["chain_id"])
        for case in published["cases"]:
            with self.subTest(case["name"]):
                if not case["valid"]:
                    self.assertEqual(run(case["file"].encode(), published["chain_id"])[0], 1)
                    continue
                past = cairn_past.check(open_file(case["file"].encode()), chain_id, lambda *_: None)
                for stated in case["answers"]:
                    facts = cairn_past.find_facts(past, stated["at_ms"])
                    numbers = [version["version"] for version in facts["versions"]]
                    self.assertEqual((facts["state"], numbers), (stated["state"], stated["versions"]), stated)
