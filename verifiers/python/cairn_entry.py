"""What a verified entry says and who signed it, in sentences and with the keys of `cairn proof verify -o json`.

The receipt is verified in cairn_verify.py.
"""

from __future__ import annotations

from collections.abc import Iterator

import cairn_facts
import cairn_kv
from cairn_applicant import count
from cairn_facts import Facts
from cairn_json import body_of
from cairn_ledger import Certified, warnings
from cairn_messages import KINDS, Message, decode, format_time, visible
from cairn_show import WORDS, indented, quoted, tell_fields, to_json


def find_facts(file: Message, entry_id: bytes, certified: Certified) -> Facts:
    receipt = file.receipt
    envelope = decode("Envelope", receipt.envelope)
    kind = WORDS["EntryKind"][envelope.kind]
    has_body = len(file.body) == envelope.body_len
    is_register_write = envelope.kind in cairn_kv.REGISTER_KINDS
    # Only the authors of the genesis are named in a receipt.
    names = {author.public_key: author.name for author in certified.genesis.authors}
    signers = [signer | {"name": names.get(bytes.fromhex(signer["public_key"]), "")} for signer in signers_of(receipt)]
    applying = {
        "later-versions": is_register_write,
        "body": not has_body,
        "transaction-values": envelope.kind == cairn_kv.TRANSACTION,
    }
    return {
        **(cairn_kv.entry_facts(envelope, file.body) if is_register_write else {}),
        "kind": "entry",
        "entry_id": entry_id.hex(),
        "leaf_index": receipt.inclusion.leaf_index,
        "entry_kind": kind,
        "envelope": to_json("Envelope", receipt.envelope),
        "signers": signers,
        "body": to_json(body_of(kind), file.body) if has_body else None,
        **cairn_facts.of_any(certified, cairn_facts.limits(applying)),
    }


def signers_of(entry: Message) -> list[Facts]:
    return [
        {"public_key": s.public_key.hex(), "purpose": "approval" if s.purpose == cairn_kv.APPROVAL else "author"}
        for s in entry.signatures
    ]


# --- In words ----------------------------------------------------------------


def tell(file: Message, entry_id: bytes, certified: Certified) -> Iterator[str]:
    """Section 6 of the page "Verify a receipt"."""
    facts = find_facts(file, entry_id, certified)
    envelope = decode("Envelope", file.receipt.envelope)
    if envelope.kind in cairn_kv.REGISTER_KINDS:
        yield f"Warning: {cairn_kv.MAY_BE_REPLACED}. Only a proof of its name shows what holds now: cairn kv get."
    yield f"Entry {facts['entry_id']} is leaf {facts['leaf_index']} of the ledger's log."
    yield f"Its kind is {KINDS[envelope.kind]}."
    if facts["entry_kind"] == "evidence":
        yield f"It records the document with the BLAKE3 hash {envelope.subject.hex()}."
    if facts["body"] is not None:
        yield "The body in the file is the one that was signed."
        yield from tell_body(facts)
    elif not file.body:
        advice = ": append the response of GetEntry" if envelope.visibility == cairn_kv.PUBLIC else ""
        yield f"The file lacks the body, which says what was recorded{advice}."
    for signer in facts["signers"]:
        owner = f" of {quoted(signer['name'])}" if signer["name"] else ""
        role = "author" if signer["purpose"] == "author" else "co-signer"
        yield f"The key {signer['public_key']}{owner} signed it as {role}."
    institutions = ", ".join(map(visible, certified.institutions))
    yield f"It was recorded by {format_time(certified.by_ms)}, as certified by: {institutions}."
    yield from warnings(certified)
    if envelope.kind == cairn_kv.TRANSACTION:
        yield f"The receipt does not show {cairn_facts.LIMITS['transaction-values']}."


def tell_body(facts: Facts) -> Iterator[str]:
    kind, body = facts["entry_kind"], facts["body"]
    if kind == "batch-result":
        yield from tell_batch(body)
    elif kind == "status-order":
        yield from tell_order(body)
    elif kind == "status-chunk":
        codes = [body["codes"][start : start + 64] for start in range(0, len(body["codes"]), 64)]
        yield f"It lists {count(len(codes), 'health code')} for the order {body['order_id']}, which has the new status:"
        yield from indented(codes)
    elif kind == "transaction":
        yield "These are its writes and conditions:"
        yield from indented([*map(tell_write, body["writes"]), *map(tell_condition, body["conditions"])])
    elif kind == "named-value" and facts["named_value"]["text"] is not None:
        yield from tell_fields({key: facts["named_value"][key] for key in ("name", "version", "text")})
    else:
        yield from tell_fields(body)


def tell_batch(batch: Facts) -> Iterator[str]:
    place = f"batch {batch['batch']} of tier {batch['tier']}"
    yield f"It publishes {place} in attempt {batch['attempt']} of the lottery {batch['lottery_id']}."
    yield f"These rows were drawn, by their serials and in this order: {', '.join(map(str, batch['serials']))}."
    yield "Batches, tiers and serials count from 0. The rows are winners, unless the lottery publishes all ranks."
    yield "The proof of the lottery shows which it does, and whether the attempt was voided later."
    yield "A serial need not be the applicant's number. That proof also shows what to add to the serial."


def tell_order(order: Facts) -> Iterator[str]:
    change = f"{count(order['count'], 'health code')} of {quoted(order['region'])} to {order['status']}"
    lapse = f" until {format_time(order['lapses_at_ms'])}, and to {order['on_lapse']} from then on"
    yield f"It orders a change of {change}{lapse if order['lapses_at_ms'] else ''}:"
    yield from tell_fields(order)
    yield "The proof of a health code shows whether the order has changed that code."


def tell_write(write: Facts) -> str:
    action = "deletes" if write["deleted"] else "writes"
    return f"It {action} the name with the hash {write['name_hash']}, as version {write['version']}."


def tell_condition(condition: Facts) -> str:
    state = f"had version {condition['version']}" if condition["version"] else "had never been written"
    return f"It required that the name with the hash {condition['name_hash']} {state}."
