"""Verifies the acts of an authority in a saved response, and says how much of the authority's log they are.

It follows "The acts of an authority" in section 15 of the page "Formats".
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from cairn_crypto import blake3
from cairn_facts import Facts
from cairn_json import ENUMS, word
from cairn_ledger import MAX_ENTRY_BYTES
from cairn_messages import Message, decode, format_time, visible, walk

KINDS = {number: word(name) for name, number in ENUMS["ActKind"].items()}


def find_facts(file: Message, acts: bytes | None) -> Facts | None:
    """None: the file does not prove an authority's log. The caller has verified the file and the acts."""
    receipt = file.map_receipt
    if not receipt or receipt.namespace != "acts of":
        return None
    fields = list(walk(acts or b""))
    first = sum(value for number, value in fields if number == 1 and isinstance(value, int))
    encoded = [value for number, value in fields if number == 2 and isinstance(value, bytes)]
    listed = [act_facts(index, act) for index, act in enumerate(encoded, first)]
    total = decode("AuthorityLog", receipt.proof.value).size
    return {"total": total, "is_complete": len(listed) == total, "listed": listed}


def act_facts(index: int, act: bytes) -> Facts:
    fields: dict[int, Any] = dict(walk(act))
    return {
        "index": index,
        "kind": KINDS.get(fields.get(1, 0), "unspecified"),
        "leaf_index": fields.get(2, 0),
        "timestamp_ms": fields.get(4, 0),
        "region": fields.get(5, b"").decode(),
        "order_id": fields.get(6, b"").hex(),
        "reason": fields.get(7, b"").decode(),
        "codes": fields.get(8, 0),
    }


def describe(facts: Facts) -> Iterator[str]:
    total, listed = facts["total"], facts["listed"]
    if facts["is_complete"]:
        yield f"The list is complete: this file has all acts of the authority, which are {total}."
    elif listed:
        first, last = listed[0]["index"] + 1, listed[-1]["index"] + 1
        yield f"The list is NOT complete: this file has only the acts {first} to {last} of {total}."
    else:
        yield f"The list is NOT complete: the authority has {total} acts, and this file has none of them."
    for act in listed:
        place = f"in {visible(act['region'])} at {format_time(act['timestamp_ms'])}, leaf {act['leaf_index']}"
        codes = f"; health codes: {act['codes']}" if act["codes"] else ""
        order = f"; order {act['order_id']} ({visible(act['reason'])})" if act["order_id"] else ""
        yield f"Act {act['index'] + 1}: {act['kind']} {place}{codes}{order}."


def is_in_acts(log: bytes, acts: bytes) -> bool:
    """Are these consecutive acts of the log?"""
    fields: dict[int, list[Any]] = {1: [], 2: [], 3: [], 4: []}
    for number, value in walk(acts):
        fields[number].append(value)
    first, leaves, before, after = sum(fields[1]), fields[2], fields[3], fields[4]
    end, proven = first + len(leaves), decode("AuthorityLog", log)
    if end > proven.size or len(leaves) > 4096 or sum(map(len, leaves)) > MAX_ENTRY_BYTES:
        return False
    heights = [*subtree_heights(0, first), *[0] * len(leaves), *subtree_heights(end, proven.size)]
    hashes = [*before, *(blake3(b"\0" + leaf) for leaf in leaves), *after]
    has_form = len(before) == len(subtree_heights(0, first)) and len(hashes) == len(heights)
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
