"""What a proof of an author's entries shows: all accepted entries that the author signed or approved in a period.

It follows "All entries of an author" in section 12 of the page "Formats".
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

import cairn_facts
from cairn_crypto import domain
from cairn_facts import Facts
from cairn_ledger import Certified, Trace, certify, check_signed, hash_leaf, is_in_map, read_map, warnings
from cairn_lottery import u64
from cairn_messages import Message, decode, format_time, require, visible
from cairn_show import WORDS, quoted

NAMESPACE = "author log"
FIRST_EDITION = 11
PAGE = 64  # the entries of a full page


class Listed(NamedTuple):
    """What a valid proof shows."""

    proof: Message
    author: Message
    start: Message | None  # the AuthorLogStart, if the period reaches back to the change to edition 11
    entries: list[Facts]  # those in the period, in log order
    certified: Certified

    @property
    def from_ms(self) -> int:
        return int(self.start.timestamp_ms if self.start else self.proof.from_ms)

    @property
    def to_ms(self) -> int | None:
        """None: the list ends with the checkpoint."""
        return int(self.proof.to_ms) if 0 < self.proof.to_ms <= self.certified.header.timestamp_ms else None


def page_number(page: Message) -> int:
    return max(int(page.count) - 1, 0) // PAGE


def reaches_back(page: Message, from_ms: int) -> bool:
    """Step 7: whether no page before this AuthorEntriesPage can have an entry of the period."""
    return not page.page.previous or any(entry.timestamp_ms < from_ms for entry in page.entries[:1])


def check(file: Message, chain_id: bytes, trace: Trace) -> Listed:
    proof = file.author_entries
    require(len(proof.author) == 32, "12", "the author does not have 32 bytes")
    require(not proof.to_ms or proof.to_ms > proof.from_ms, "12", "the period does not end after its start")
    certified = certify(file.genesis, proof.epoch_changes, proof.checkpoint, chain_id, trace)
    header = certified.header
    require(header.rules_version >= FIRST_EDITION, "12", f"authors have no log before edition {FIRST_EDITION}")
    author = read_map(header.map_root, "author", proof.author, proof.author_proof, "12", trace)
    require(author, "12", f"no author has the id {proof.author.hex()}")
    encoded_start = read_map(header.map_root, NAMESPACE, b"", proof.start, "12", trace)
    start = decode("AuthorLogStart", encoded_start) if encoded_start else None
    is_logged = not start or not proof.to_ms or proof.to_ms > start.timestamp_ms
    require(is_logged, "12", "the period ends before the authors' logs begin")
    check_pages(proof, header.map_root, trace)
    entries = [entry for page in reversed(proof.pages) for entry in check_entries(page, header)]
    within = [entry for entry in entries if proof.from_ms <= entry["timestamp_ms"] < (proof.to_ms or 2**64)]
    if start and proof.from_ms > start.timestamp_ms:
        start = None
    return Listed(proof, decode("Author", author or b""), start, within, certified)


def check_pages(proof: Message, root: bytes, trace: Trace) -> None:
    """Steps 4, 5, 7 and 8: the pages are consecutive pages of the author's log, and cover the period."""
    if not proof.pages:
        is_empty = read_map(root, NAMESPACE, proof.author, proof.newest, "12", trace) is None
        require(is_empty, "12", "the list is not complete: the author has a log, and the file has no page of it")
        return
    newest = proof.pages[0]
    is_last = is_in_map(root, NAMESPACE, proof.author, proof.newest)
    key = proof.author if is_last else proof.author + u64(page_number(newest.page))
    proven = read_map(root, NAMESPACE, key, proof.newest, "12", trace)
    require(proven == newest.page.raw, "12", "the newest page is not the one that the map has")
    for later, earlier in zip(proof.pages, proof.pages[1:]):
        is_next = domain("cairn v1 author log page", earlier.page.raw) == later.page.previous
        require(is_next, "12", f"the page before page {page_number(later.page)} is missing or changed")
    require(reaches_back(proof.pages[-1], proof.from_ms), "12", "the list is not complete: earlier pages are missing")
    reaches_end = is_last or any(0 < proof.to_ms <= entry.timestamp_ms for entry in newest.entries[-1:])
    require(reaches_end, "12", "the list is not complete: later pages are missing")


def check_entries(given: Message, header: Message) -> list[Facts]:
    """Step 6. Returns the facts of the page's entries."""
    page, entries = given.page, given.entries
    which = f"page {page_number(page)}"
    has_all = len(entries) == len(page.leaf_indexes) == len(page.kinds)
    require(has_all, "12", f"the list is not complete: {which} does not have each of its entries once")
    running = bytes(32)
    for entry in entries:
        require(len(entry.parent_hash) == 32, "12", f"a parent_hash on {which} does not have 32 bytes")
        added = u64(entry.timestamp_ms) + bytes([entry.is_approval]) + hash_leaf(entry.parent_hash, entry)
        running = domain("cairn v1 author log entry", running + added)
    require(running == page.entries_hash, "12", f"{which} has other entries than the certified map")
    facts = []
    for entry, leaf_index, kind in zip(entries, page.leaf_indexes, page.kinds):
        entry_id = check_signed(entry, b"", header, lambda name, value: None)
        envelope = decode("Envelope", entry.envelope)
        require(envelope.kind == kind, "12", f"leaf {leaf_index} is of another kind than its page says")
        facts.append(
            {
                "leaf_index": leaf_index,
                "timestamp_ms": entry.timestamp_ms,
                "entry_id": entry_id.hex(),
                "entry_kind": WORDS["EntryKind"][kind],
                "is_approval": bool(entry.is_approval),
                "signed_by": envelope.author.hex(),
                "subject": envelope.subject.hex(),
                "body_hash": envelope.body_hash.hex(),
            }
        )
    return facts


def find_facts(listed: Listed) -> Facts:
    """The keys of `cairn proof verify -o json`."""
    return {
        "kind": "author-entries",
        "author": listed.proof.author.hex(),
        "author_name": listed.author.name,
        "author_revoked": not listed.author.public_key,
        "from_ms": listed.from_ms,
        "to_ms": listed.to_ms,
        "proven_from_leaf": listed.start.leaf_index if listed.start else None,
        "entries": listed.entries,
        **cairn_facts.of_any(listed.certified, cairn_facts.limits({"body": True})),
    }


def tell(listed: Listed) -> Iterator[str]:
    certified = listed.certified
    yield f"The author {listed.proof.author.hex()} is {quoted(listed.author.name)}."
    if not listed.author.public_key:
        yield "Its key is revoked. A thief of the key may have signed some of these entries."
    yield f"The file covers the period {cairn_facts.tell_period(listed.from_ms, listed.to_ms, certified)}."
    if listed.start:
        yield f"The authors' logs begin at leaf {listed.start.leaf_index}, so earlier entries are NOT covered."
    total = "1 accepted entry" if len(listed.entries) == 1 else f"{len(listed.entries)} accepted entries"
    yield f"The list is complete for that period: the author signed or approved {total}."
    for entry in listed.entries:
        action = "approved" if entry["is_approval"] else "signed"
        time = format_time(entry["timestamp_ms"])
        yield f"Leaf {entry['leaf_index']}: {action} {entry['entry_kind']} at {time}, entry {entry['entry_id']}."
    institutions = ", ".join(map(visible, certified.institutions))
    yield f"This was the latest state at {format_time(certified.latest_ms)}, certified by: {institutions}."
    yield from warnings(certified)
    yield "Compare the period with the one that you asked for: a file for a shorter period is also valid."
    yield "The proof shows neither rejected entries nor bodies. For a body, request the entry and its receipt."
