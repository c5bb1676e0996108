"""Makes the record of a lottery of the responses of GetLotteryRecord, as grpcurl or curl saved them in one file.

Nothing is verified here: the result is checked like an exported record.
"""

from __future__ import annotations

from typing import Any

from cairn_claims import agree
from cairn_json import MESSAGES, encode, need, quoted, split_objects, to_bytes, to_field, to_text
from cairn_messages import IncompleteProof, InvalidProof, Message, decode, encode_field, walk
from cairn_record import FIRST_LINE, MAX_RECORD_BYTES
from cairn_responses import Reader, Response

MAX_RESPONSES = 10_000
#: A part has at most 4 MiB. Parsing takes far more memory than the text, so each response is parsed by itself.
MAX_RESPONSE_CHARACTERS = 16 << 20
RESPONSE = MESSAGES["GetLotteryRecordResponse"]
TYPES = {field.number: field.type for field in MESSAGES["LotteryFile"].values()}
GENESIS = MESSAGES["LotteryFile"]["genesis"].number


def join(text: bytes) -> bytes:
    """The content of an exported record. The file may also have responses of GetGenesis and GetEpochChanges."""
    others = Reader()
    parts: list[tuple[bytes, int]] = []
    for fields in split_objects(to_text(text), MAX_RESPONSES, MAX_RESPONSE_CHARACTERS):
        if "record" in fields:
            parts.append(read_part(fields))
        else:
            others.add(Response(fields))
    has_proof = others.proofs or others.entries or others.paths or others.checkpoints
    need(not (has_proof or others.later_pages or others.later_entries), "the file has a second proof")
    check_order([next_leaf for _, next_leaf in parts])

    merged: dict[int, list[bytes]] = {number: [] for number in sorted(TYPES)}
    size = 0
    for index, (part, next_leaf) in enumerate(parts):
        leaves = []
        for number, value in walk(part):
            if number not in TYPES or not isinstance(value, bytes):
                raise InvalidProof(f"a part of the record has an unknown field {number}")
            if number == GENESIS:
                agree("genesis", all(genesis == value for genesis in others.geneses))
            else:
                proof = decode(TYPES[number], value)
                leaves += [entry.inclusion.leaf_index for entry in getattr(proof, "entries", [])]
                value = with_changes(TYPES[number], proof, others)
            size += len(value)
            need(size <= MAX_RECORD_BYTES, f"the record has more than {MAX_RECORD_BYTES >> 20} MiB")
            merged[number].append(encode_field(number, value))
        start_leaf = parts[index - 1][1] if index else 0
        agree("next_leaf", all(start_leaf <= leaf < (next_leaf or 2**64) for leaf in leaves))
    return b"".join([FIRST_LINE, *(field for fields in merged.values() for field in fields)])


def read_part(fields: dict[str, Any]) -> tuple[bytes, int]:
    """The encoded LotteryFile in a response, and its next_leaf."""
    for key in fields:
        need(key in RESPONSE, f"the response has an unknown field {quoted(key)}")
    next_leaf = to_field(RESPONSE["next_leaf"], fields.get("next_leaf") or 0, "next_leaf", is_http=False)
    # HTTP has the encoded part in Base64, which is how grpcurl prints bytes.
    if isinstance(fields["record"], str):
        return to_bytes("bytes", fields["record"], "record", is_http=False), next_leaf
    return to_field(RESPONSE["record"], fields["record"], "record", is_http=False), next_leaf


def check_order(next_leaves: list[int]) -> None:
    need(next_leaves, "the file has no response of GetLotteryRecord")
    *earlier, last = next_leaves
    is_ordered = all(earlier) and earlier == sorted(set(earlier))
    need(is_ordered, "the responses of GetLotteryRecord are repeated, or not in the order of the calls")
    if last:
        advice = f'append the response of GetLotteryRecord for {{"start_leaf": {last}}}'
        raise IncompleteProof(f"the file lacks the last part of the record: {advice}")


def with_changes(kind: str, proof: Message, others: Reader) -> bytes:
    """The bytes of a receipt or a page, with the changes of members that gRPC has cut off."""
    known = len(proof.epoch_changes)
    others.add_changes([proof])
    return bytes(proof.raw) if len(proof.epoch_changes) == known else encode(kind, vars(proof))
