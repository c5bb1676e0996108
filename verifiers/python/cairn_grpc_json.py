"""Makes a ProofFile of a node's answers as grpcurl prints them: objects in protobuf's JSON, one after the other.

Nothing is verified or trusted here. The result is checked like any other proof file.
"""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Iterator
from typing import Any

from cairn_ledger import hash_leaf, is_in_tree, sha256
from cairn_messages import _NUMBERS, _SCHEMAS, InvalidProof, Message, decode

# The names of the values, by their numbers. The other enums occur only inside of bytes.
ENUMS = {
    "SignaturePurpose": [f"SIGNATURE_PURPOSE_{name}" for name in ("UNSPECIFIED", "AUTHOR", "APPROVAL")],
    "Role": [
        f"ROLE_{name}" for name in (
            "UNSPECIFIED", "NOTARY", "GOVERNMENT", "INSTITUTE", "ORGANISER", "REGISTRAR", "AUTHORITY", "HEALTH",
            "POINT_OF_SALE",
        )
    ],
}  # fmt: skip
PROOFS = "GetReceipt, GetInclusionProof, GetMapProof, GetApplicantProof, GetValue or ListVersions"


def need(condition: object, reason: str) -> None:
    if not condition:
        raise InvalidProof(reason)


# --- From JSON to messages ---------------------------------------------------


def is_json(text: bytes) -> bool:
    return text.decode(encoding_of(text), "replace").lstrip().startswith("{")


def encoding_of(text: bytes) -> str:
    """Windows PowerShell redirects output as UTF-16, with a byte order mark."""
    return "utf-16" if text[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig"


def read_objects(text: bytes) -> Iterator[Any]:
    """The JSON values in the text, with their keys in snake_case."""

    def with_snake_case(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        fields = {re.sub("[A-Z]", lambda upper: "_" + upper[0].lower(), key): value for key, value in pairs}
        need(len(fields) == len(pairs), "a JSON object has a field twice")
        return fields

    # 21 digits are out of every range, and converting many more would take long.
    decoder = json.JSONDecoder(object_pairs_hook=with_snake_case, parse_int=lambda digits: int(digits[:21]))
    try:
        source, position = text.decode(encoding_of(text)), 0
        while start := re.compile(r"\S").search(source, position):
            value, position = decoder.raw_decode(source, start.start())
            yield value
    except ValueError as error:
        raise InvalidProof(f"the JSON is damaged: {error}") from None
    except RecursionError:
        raise InvalidProof("the JSON is nested too deeply") from None


def from_json(kind: str, value: Any, where: str) -> int | bytes:
    """A value of this type as it is encoded: a number, or canonical bytes."""
    if kind in _SCHEMAS:
        need(isinstance(value, dict), f"{where} is not a JSON object")
        fields = {field.name: field for field in _SCHEMAS[kind].values()}
        values: dict[str, Any] = {}
        for name, given in value.items():
            need(name in fields, f"{where} has an unknown field {name[:40]!a}")
            field, inner = fields[name], f"{where}.{name}"
            if given is not None and field.label == "repeated":
                need(isinstance(given, list), f"{inner} is not a list")
                values[name] = [from_json(field.type, item, inner) for item in given]
            elif given is not None:
                values[name] = from_json(field.type, given, inner)
        return encode(kind, values)
    if kind == "bool":
        need(isinstance(value, bool), f"{where} is neither true nor false")
        return int(value)
    if kind in _NUMBERS:
        if value in ENUMS.get(kind, ()):
            return ENUMS[kind].index(value)
        is_number = isinstance(value, (int, str)) and re.fullmatch("[0-9]{1,20}", str(value))
        need(is_number and int(value) in _NUMBERS[kind], f"{where} is no {kind}")
        return int(value)
    need(isinstance(value, str), f"{where} is not a JSON string")
    try:
        data: bytes = value.encode() if kind == "string" else base64.b64decode(value, validate=True)
    except ValueError:
        raise InvalidProof(f"{where} is not {'Unicode' if kind == 'string' else 'Base64'}") from None
    need(kind == "string" or base64.b64encode(data).decode() == value, f"{where} has stray bits in its Base64")
    return data


def encode(name: str, values: dict[str, Any]) -> bytes:
    """The canonical bytes of a message with these fields."""
    parts = []
    for number, field in sorted(_SCHEMAS[name].items()):
        value = values.get(field.name)
        if value is None or not (value or field.type in _SCHEMAS):
            continue
        items: list[Any] = value if field.label == "repeated" else [value]
        if field.label == "repeated" and field.type in _NUMBERS:
            items = [b"".join(map(varint, items))]
        for item in items:
            if isinstance(item, int):
                parts += [varint(number << 3), varint(item)]
            else:
                data = item.raw if isinstance(item, Message) else item.encode() if isinstance(item, str) else item
                parts += [varint(number << 3 | 2), varint(len(data)), data]
    return b"".join(parts)


def varint(number: int) -> bytes:
    return bytes([number & 0x7F | 0x80]) + varint(number >> 7) if number >> 7 else bytes([number])


def find_method(answer: Any) -> str | None:
    """Whose answer it is, by its fields. That of GetValue has the form of ListVersions'."""
    if not isinstance(answer, dict):
        return None

    def has(outer: str, inner: str) -> bool:
        return isinstance(answer.get(outer), dict) and inner in answer[outer]

    signs = {
        "GetGenesis": "genesis" in answer,
        "GetEpochChanges": answer.keys() <= {"epoch_changes", "waiting_epoch"},
        "GetEntry": "entry" in answer,
        "GetMapProof": has("receipt", "proof"),
        "GetReceipt": "receipt" in answer,
        "GetApplicantProof": has("proof", "lottery_id"),
        "ListVersions": has("proof", "pages") or "page" in answer,
        "GetInclusionProof": "proof" in answer,
        "GetCheckpoint": "checkpoint" in answer,
    }
    return next((method for method, applies in signs.items() if applies), None)


# --- From answers to a proof -------------------------------------------------


def open_answers(text: bytes) -> Message:
    """The ProofFile that the answers in a file make, in any order."""
    answers: dict[str, list[Message]] = {}
    for number, answer in enumerate(read_objects(text), 1):
        method = find_method(answer)
        if method is None:
            others = "GetGenesis, GetEpochChanges, GetEntry, GetCheckpoint"
            raise InvalidProof(f"JSON value {number} is no answer of {others}, {PROOFS}")
        data = from_json(f"{method}Response", answer, f"answer {number}")
        answers.setdefault(method, []).append(decode(f"{method}Response", bytes(data)))

    changes = {c.next_members.epoch: c for found in answers.pop("GetEpochChanges", []) for c in found.epoch_changes}
    for method, found in answers.items():
        need(len(found) == 1, f"the file has several answers of {method}: keep one")
    given = {method: found for method, [found] in answers.items()}
    need("GetGenesis" in given, "the file has no genesis: append the answer of GetGenesis")
    genesis, entry, saved = given.pop("GetGenesis"), given.pop("GetEntry", None), given.pop("GetCheckpoint", None)
    need(given, f"the file has no proof: append the answer of {PROOFS}")
    need(len(given) == 1, f"the file has the answers of {' and '.join(given)}: keep one")
    [(method, answer)] = given.items()
    need(not saved or method == "GetInclusionProof", "the answer of GetCheckpoint belongs with GetInclusionProof")
    is_of_entry = method in ("GetReceipt", "GetInclusionProof")
    need(not entry or is_of_entry, "the answer of GetEntry belongs with GetReceipt or GetInclusionProof")

    file: dict[str, Any] = {"genesis": genesis.genesis, "body": entry and entry.entry.entry.body}
    if is_of_entry:
        receipt = answer.receipt if method == "GetReceipt" else make_receipt(answer, entry, saved)
        is_same = not entry or entry.entry.entry.envelope == receipt.envelope
        need(is_same, "the answers of GetEntry and GetReceipt are about different entries")
        file["receipt"] = with_changes("Receipt", receipt, changes)
    elif method == "GetMapProof":
        file["map_receipt"] = with_changes("MapReceipt", answer.receipt, changes)
    elif method == "GetApplicantProof":
        file["applicant"] = with_changes("ApplicantProof", answer.proof, changes)
    else:
        need(answer.proof and not answer.page, "this is a later page of ListVersions: ask without from_version")
        pages = [with_changes("KvPage", page, changes) for page in answer.proof.pages]
        file["kv"] = encode("KvProof", {**vars(answer.proof), "pages": pages})
    return decode("ProofFile", encode("ProofFile", file))


def make_receipt(answer: Message, entry: Message | None, saved: Message | None) -> Message:
    """A Receipt of GetInclusionProof's answer, under the checkpoint that its path leads to."""
    if entry is None:
        raise InvalidProof("the path is without its entry: append the answer of GetEntry")
    signed, proof = entry.entry.entry, answer.proof
    is_same = entry.entry.leaf_index == proof.leaf_index
    need(is_same, "the answers of GetEntry and GetInclusionProof are about different entries")
    leaf = hash_leaf(proof.parent_hash, signed)
    for checkpoint in [found.checkpoint for found in (answer, saved) if found]:
        header = decode("Header", checkpoint.header)
        if is_in_tree(leaf, proof.leaf_index, header.tree_size, proof.path, header.log_root, sha256):
            return Message(**vars(signed), inclusion=proof, checkpoint=checkpoint, epoch_changes=[])
    raise InvalidProof(
        "the path leads from the entry to no checkpoint in the file. If it was asked for an earlier tree_size, "
        "append the answer of GetCheckpoint that has this size"
    )


def with_changes(name: str, proof: Message, changes: dict[int, Message]) -> bytes:
    """The message, with those changes of members appended that its checkpoint needs and it lacks."""
    needed = list(proof.epoch_changes)
    for known in range(len(needed), decode("Header", proof.checkpoint.header).epoch):
        advice = f'append the answer of GetEpochChanges for {{"known_epoch": {known}}}'
        need(known + 1 in changes, f"the members of epoch {known + 1} are missing: {advice}")
        needed.append(changes[known + 1])
    return encode(name, {**vars(proof), "epoch_changes": needed})
