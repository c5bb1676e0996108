"""Verifies the acts of an authority in a file, and says which period they cover.

It follows "The acts of an authority in a file" in section 12 of the page "Formats".
"""

from __future__ import annotations

from collections.abc import Iterator

import cairn_facts
from cairn_crypto import blake3
from cairn_facts import Facts
from cairn_ledger import Certified
from cairn_messages import Message, decode, format_time, visible
from cairn_show import WORDS, quoted

NAMESPACE = "acts of"


def find_facts(file: Message) -> Facts:
    """The key `acts` of `cairn proof verify -o json`. The caller has verified the authority's log and the acts."""
    total = decode("AuthorityLog", file.map_receipt.proof.value).size
    numbered = enumerate(file.acts.acts, file.acts.first_index) if file.acts else ()
    listed = [act_facts(index, act) for index, act in numbered]
    period = find_period(file.acts, total) if file.acts else None
    return {"total": total, "is_complete": len(listed) == total, "listed": listed, "period": period}


def find_period(given: Message, total: int) -> Facts | None:
    """The period of which the range has all acts. A neighbour of the range can have the time of the act at its edge."""
    acts = given.acts
    from_ms = acts[0].timestamp_ms + 1 if given.first_index else 0
    to_ms = None if given.first_index + len(acts) == total else acts[-1].timestamp_ms
    return {"from_ms": from_ms, "to_ms": to_ms} if to_ms is None or to_ms > from_ms else None


def act_facts(index: int, act: Message) -> Facts:
    return {
        "index": index,
        "kind": WORDS["ActKind"][act.kind] or "unspecified",
        "leaf_index": act.leaf_index,
        "timestamp_ms": act.timestamp_ms,
        "region": act.region,
        "order_id": act.order_id.hex(),
        "reason": act.reason,
        "codes": act.codes,
    }


def describe(file: Message, certified: Certified) -> Iterator[str]:
    facts = find_facts(file)
    total, listed, period = facts["total"], facts["listed"], facts["period"]
    names = [author.name for author in certified.genesis.authors if author.public_key == file.map_receipt.key]
    yield from (f"The authority is {quoted(name)}." for name in names)
    if facts["is_complete"]:
        yield f"The list is complete: this file has all acts of the authority, which are {total}."
    elif listed:
        first, last = listed[0]["index"] + 1, listed[-1]["index"] + 1
        yield f"The list is NOT complete: this file has only the acts {first} to {last} of {total}."
    else:
        yield f"The list is NOT complete: the authority has {total} acts, and this file has none of them."
    if period:
        yield f"It has all acts of the period {cairn_facts.tell_period(period['from_ms'], period['to_ms'], certified)}."
    elif listed:
        yield "It covers no period: acts with the same time may be missing."
    for act in listed:
        place = f"in {visible(act['region'])} at {format_time(act['timestamp_ms'])}, leaf {act['leaf_index']}"
        codes = f"; health codes: {act['codes']}" if act["codes"] else ""
        order = f"; order {act['order_id']} ({visible(act['reason'])})" if act["order_id"] else ""
        yield f"Act {act['index'] + 1}: {act['kind']} {place}{codes}{order}."


def is_in_log(log: bytes, given: Message) -> bool:
    """Whether the ActRange has consecutive acts of this AuthorityLog, and has an act unless the log is empty."""
    proven, acts, first = decode("AuthorityLog", log), given.acts, given.first_index
    end = first + len(acts)
    is_ordered = all(a.leaf_index < b.leaf_index and a.timestamp_ms <= b.timestamp_ms for a, b in zip(acts, acts[1:]))
    if end > proven.size or (proven.size and not acts) or not is_ordered:
        return False
    heights = [*subtree_heights(0, first), *[0] * len(acts), *subtree_heights(end, proven.size)]
    hashes = [*given.before, *(blake3(b"\0" + act.raw) for act in acts), *given.after]
    has_form = len(given.before) == len(subtree_heights(0, first)) and len(hashes) == len(heights)
    if not has_form or any(len(node) != 32 for node in hashes):
        return False
    edge: list[tuple[int, bytes]] = []
    for height, node in zip(heights, hashes):
        while edge and edge[-1][0] == height:
            height, node = height + 1, blake3(b"\1" + edge.pop()[1] + node)
        edge.append((height, node))
    root = edge.pop()[1] if edge else b""
    while edge:
        root = blake3(b"\1" + edge.pop()[1] + root)
    return bool(root == proven.root)


def subtree_heights(start: int, end: int) -> list[int]:
    """The heights of the largest complete subtrees that cover these leaves, from the left."""
    heights = []
    while start < end:
        height = (end - start).bit_length() - 1
        if start:
            height = min(height, (start & -start).bit_length() - 1)
        heights.append(height)
        start += 1 << height
    return heights
