"""Tests of complete lists: the entries of an author, and the acts of an authority."""

from __future__ import annotations

import functools
import json
import unittest
from typing import Any
from unittest import mock

from cairn_crypto import blake3, domain
from cairn_show import to_json
from test_cairn_expected import run
from test_cairn_responses import answer, of_genesis
from test_office import (
    AT,
    AUTHOR,
    GENESIS,
    OFFICE,
    ZERO,
    checkpoint,
    facts_of,
    leaf_hash,
    proof_file,
    prove,
    signed_entry,
    verify,
)
from test_support import Map, build, tree, vectors

#: Small pages keep the test fast. Entry n is leaf 10 + n, at n seconds after AT.
PAGE, COUNT = 2, 5
EVIDENCE = 20


@functools.cache
def log() -> list[tuple[bytes, list[dict[str, Any]]]]:
    """Each AuthorLogPage with the fields of its entries, oldest first."""
    pages: list[tuple[bytes, list[dict[str, Any]]]] = []
    for start in range(0, COUNT, PAGE):
        numbers, running, entries = range(start, min(start + PAGE, COUNT)), ZERO, []
        for number in numbers:
            entry, at_ms, is_approval = signed_entry(EVIDENCE, bytes([number])), AT + 1000 * number, int(number == 3)
            added = at_ms.to_bytes(8, "big") + bytes([is_approval]) + leaf_hash(entry)
            running = domain("cairn v1 author log entry", running + added)
            entries.append({**entry, "parent_hash": ZERO, "timestamp_ms": at_ms, "is_approval": is_approval})
        page = build(
            "AuthorLogPage", count=numbers.stop, leaf_indexes=[10 + number for number in numbers],
            kinds=[EVIDENCE] * len(numbers), entries_hash=running,
            previous=domain("cairn v1 author log page", pages[-1][0]) if pages else b"",
        )  # fmt: skip
        pages.append((page, entries))
    return pages


def page(number: int, entries: list[dict[str, Any]] | None = None) -> bytes:
    own, own_entries = log()[number]
    given = own_entries if entries is None else entries
    return build("AuthorEntriesPage", page=own, entries=[build("AuthorEntry", **entry) for entry in given])


def entries_proof(pages: list[bytes], newest: int = 2, start: bytes = b"", edition: int = 11, **period: int) -> bytes:
    keys = [OFFICE + (0).to_bytes(8, "big"), OFFICE + (1).to_bytes(8, "big"), OFFICE]
    pairs = {("author log", key): encoded for key, (encoded, _) in zip(keys, log())}
    known = Map({("author", OFFICE): AUTHOR, **pairs, **({("author log", b""): start} if start else {})})
    return build(
        "AuthorEntriesProof", author=OFFICE, author_proof=prove(known, "author", OFFICE), pages=pages,
        start=prove(known, "author log", b""), newest=prove(known, "author log", keys[newest]), **period,
        checkpoint=checkpoint(AT + 9000, timestamp_ms=AT + 4000, map_root=known.root, rules_version=edition),
    )  # fmt: skip


def entries_file(*arguments: Any, **fields: Any) -> bytes:
    return proof_file(author_entries=entries_proof(*arguments, **fields))


def leaves(facts: dict[str, Any]) -> list[int]:
    return [entry["leaf_index"] for entry in facts["entries"]]


@mock.patch("cairn_author_entries.PAGE", PAGE)
class EntriesTest(unittest.TestCase):
    def test_the_file_says_which_period_it_covers(self) -> None:
        whole = [page(2), page(1), page(0)]
        told = verify(entries_file(whole), "--author", "licence desk")[1]
        self.assertIn("covers the period from the start of the ledger up to block 0", told)
        self.assertIn("Leaf 13: approved evidence at 2027-01-15 08:00:03.000 UTC", told)
        self.assertEqual(verify(entries_file(whole), "--author", "Another desk")[0], 1)

        part = facts_of(entries_file([page(1), page(0)], newest=1, from_ms=AT + 1000, to_ms=AT + 3000))
        self.assertEqual((part["from_ms"], part["to_ms"], leaves(part)), (AT + 1000, AT + 3000, [11, 12]))
        self.assertIsNone(facts_of(entries_file(whole, to_ms=AT + 4001))["to_ms"])

    def test_the_time_before_edition_11_is_not_covered(self) -> None:
        whole, start = [page(2), page(1), page(0)], build("AuthorLogStart", leaf_index=10, timestamp_ms=AT)
        facts = facts_of(entries_file(whole, start=start))
        self.assertEqual((facts["from_ms"], facts["proven_from_leaf"]), (AT, 10))
        self.assertIn("earlier entries are NOT covered", verify(entries_file(whole, start=start))[1])
        self.assertIn("ends before", verify(entries_file(whole, start=start, to_ms=AT))[1])
        self.assertIn("no log before edition 11", verify(entries_file(whole, edition=10))[1])

    def test_a_shortened_or_changed_list_fails(self) -> None:
        first, second = log()[1][1]
        files = [
            (entries_file([]), "the file has no page"),
            (entries_file([page(2), page(1)]), "earlier pages are missing"),
            (entries_file([page(2), page(1)], from_ms=AT + 2000), "earlier pages are missing"),
            (entries_file([page(2), page(0)]), "the page before page 2 is missing"),
            (entries_file([page(1), page(0)]), "not the one that the map has"),
            (entries_file([page(1), page(0)], newest=1), "later pages are missing"),
            (entries_file([page(1), page(0)], newest=1, to_ms=AT + 3001), "later pages are missing"),
        ]
        for entries, reason in (
            ([first], "each of its entries"),
            ([second, first], "other entries"),
            ([first, first], "other entries"),
            ([first, second | {"is_approval": 0}], "other entries"),
            ([first, second | {"timestamp_ms": AT}], "other entries"),
        ):
            files.append((entries_file([page(2), page(1, entries), page(0)]), reason))
        for number, (file, reason) in enumerate(files):
            with self.subTest(number=number, reason=reason):
                status, told = verify(file)
                self.assertEqual(status, 1)
                self.assertIn(reason, told)

    def test_saved_responses_need_all_pages(self) -> None:
        proof, call = entries_proof([page(2)]), "ListAuthorEntries"
        from_grpcurl = [
            of_genesis(GENESIS) + answer(call, proof=proof, next_before_page=2),
            answer(call, pages=[page(1)], next_before_page=1),
            answer(call, pages=[page(0)]),
        ]
        from_curl = [
            json.dumps({"proof": proof_file(author_entries=proof).decode(), "pages": [], "next_before_page": 2})
        ]
        for number in (1, 0):
            pages = [to_json("AuthorEntriesPage", page(number))]
            from_curl.append(json.dumps({"proof": None, "pages": pages, "next_before_page": number}))
        for first, middle, last in (from_grpcurl, from_curl):
            facts = facts_of(first + middle + last)
            self.assertEqual((leaves(facts), facts["unproven_fields"]), ([10, 11, 12, 13, 14], []))
            status, told = verify(first + middle)
            self.assertEqual(status, 2)
            self.assertIn('{"before_page": 1}', told)
            self.assertEqual(verify(first + last)[0], 1)
            self.assertEqual(verify(middle + last)[0], 2)


class PublishedEntriesTest(unittest.TestCase):
    def test_the_published_files(self) -> None:
        published = vectors("author-entries.json")
        for case in published["cases"]:
            with self.subTest(case["name"]):
                status, printed = run(case["file"].encode(), published["chain_id"], "--json")
                self.assertEqual(status, 0 if case["valid"] else 1)
                if case["valid"]:
                    self.assertEqual(leaves(json.loads(printed)), case["leaf_indexes"])


class ActsTest(unittest.TestCase):
    ACTS = tuple(build("AuthorityAct", kind=1, leaf_index=n, timestamp_ms=AT + 1000 * n, region="a") for n in range(4))
    HASHES = tuple(blake3(b"\0" + act) for act in ACTS)

    def file(self, start: int, end: int, **fields: Any) -> bytes:
        known = Map({("acts of", OFFICE): build("AuthorityLog", size=4, root=tree(list(self.HASHES), 0, blake3)[0])})
        certified = checkpoint(AT + 9000, timestamp_ms=AT + 3000, map_root=known.root)
        log = build(
            "MapReceipt", namespace="acts of", key=OFFICE, proof=prove(known, "acts of", OFFICE), checkpoint=certified
        )
        edges = {"before": list(self.HASHES[:start]), "after": list(self.HASHES[end:]), **fields}
        return proof_file(
            map_receipt=log, acts=[build("ActRange", first_index=start, acts=list(self.ACTS[start:end]), **edges)]
        )

    def test_a_range_says_which_period_it_covers(self) -> None:
        for start, end, period in ((0, 4, (0, None)), (1, 4, (AT + 1001, None)), (1, 3, (AT + 1001, AT + 2000))):
            acts = facts_of(self.file(start, end))["acts"]
            self.assertEqual((tuple(acts["period"].values()), acts["is_complete"]), (period, end - start == 4))
        told = verify(self.file(1, 3))[1]
        self.assertIn("NOT complete: this file has only the acts 2 to 3 of 4", told)
        self.assertIn("from 2027-01-15 08:00:01.001 UTC until before 2027-01-15 08:00:02.000 UTC", told)

    def test_a_shortened_range_fails(self) -> None:
        root = tree(list(self.HASHES), 0, blake3)[0]
        for file in (self.file(0, 3, after=[]), self.file(1, 4, before=[]), self.file(0, 0, after=[root])):
            self.assertIn("not a part of the authority's log", verify(file)[1])

    def test_a_response_without_its_acts_fails(self) -> None:
        published = vectors("responses.json")
        for client in ("grpcurl", "curl"):
            genesis = json.dumps(published["responses"][f"{client} LedgerService/GetGenesis"])
            whole = published["responses"][f"{client} CodeStatusService/ListOrders"]
            acts = json.loads(run((genesis + json.dumps(whole)).encode(), published["chain_id"], "--json")[1])["acts"]
            self.assertEqual((acts["is_complete"], acts["total"]), (True, len(whole["range"]["acts"])))
            self.assertEqual(
                run((genesis + json.dumps({"log": whole["log"]})).encode(), published["chain_id"]), (1, "")
            )
