"""Compares what a saved response states beside its proof with that proof.

It follows "Saved responses" in section 17 of the page "Formats". A field agrees with the proof, contradicts it, or is
added to the set of unproven fields.
"""

from __future__ import annotations

from typing import Any

import cairn_kv
from cairn_crypto import blake3
from cairn_facts import Facts
from cairn_json import quoted
from cairn_ledger import MAX_ENTRY_BYTES
from cairn_messages import InvalidProof, Message, decode

PROSE = ("influence", "not_shown", "remark")  # sentences for people, which differ between releases


def agree(field: str, is_same: object) -> None:
    if not is_same:
        raise InvalidProof(f"the field {field} contradicts the proof")


def compare(path: str, claims: Facts, facts: Facts, unproven: set[str]) -> None:
    """Compares the facts that HTTP adds with those of the verified proof."""
    for key, claim in claims.items():
        if key in facts and key not in PROSE:
            compare_value(path + key, claim, facts[key], unproven)
        else:
            unproven.add(path + quoted(key))


def compare_value(name: str, claim: Any, fact: Any, unproven: set[str]) -> None:
    if isinstance(claim, dict) and isinstance(fact, dict):
        compare(f"{name}.", claim, fact, unproven)
    elif isinstance(claim, list) and isinstance(fact, (list, tuple)):
        agree(name, len(claim) == len(fact))
        for claimed_item, item in zip(claim, fact):
            compare_value(name, claimed_item, item, unproven)
    else:
        # In Python, True equals 1.
        agree(name, claim == fact and isinstance(claim, bool) == isinstance(fact, bool))


def check_entry(entry: Message, claims: Facts, receipt: Message, unproven: set[str]) -> None:
    """Compares the response of GetEntry with the receipt. The body is verified later, with the receipt."""
    signed, header = entry.entry, decode("Header", receipt.checkpoint.header)
    agree("entry.entry.envelope", signed.envelope == receipt.envelope)
    agree("entry.entry.signatures", signed.signatures == receipt.signatures)
    agree("entry.leaf_index", entry.leaf_index == receipt.inclusion.leaf_index)
    agree("entry.parent_hash", entry.parent_hash in (b"", receipt.inclusion.parent_hash))
    agree("entry.height", entry.height <= header.height)
    agree("entry.timestamp_ms", entry.timestamp_ms <= header.timestamp_ms)
    for name in ("height", "timestamp_ms", "author_id", "body_erased", "erased_values"):
        if getattr(entry, name):
            unproven.add(f"entry.{name}")
    envelope = decode("Envelope", signed.envelope)
    # Decoding and BLAKE3 are slow in Python, so sizes are checked first.
    agree("entry.entry.body", len(signed.body) in (0, envelope.body_len) and len(signed.body) <= MAX_ENTRY_BYTES)
    has_writes = envelope.kind == cairn_kv.TRANSACTION and signed.body
    writes = decode("Transaction", signed.body).writes if has_writes else []
    agree("entry.entry.values", len(signed.values) == len(writes) and sum(map(len, signed.values)) <= MAX_ENTRY_BYTES)
    facts = cairn_kv.entry_facts(envelope, signed.body) if envelope.kind in cairn_kv.REGISTER_KINDS else {}
    for write, value, shown in zip(writes, signed.values, facts.get("writes") or []):
        agree("entry.entry.values", blake3(value) == write.commitment if value else write.restricted)
        if content := cairn_kv.decode_body("NamedValue", value):
            shown |= cairn_kv.content_facts(content, write.deleted)
    compare("entry.", claims, facts, unproven)
