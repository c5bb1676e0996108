"""Messages in the nodes' inboxes expire after seven days, so the stored ones are signed again with a recent time.

Only times, signatures and the delegated key change. Every other field keeps the bytes that the release wrote.
"""

from __future__ import annotations

import hashlib
import time
from pathlib import Path
from typing import Any

from cairn_crypto import _BASE, _ORDER, _P, _multiply_and_add, blake3

HOUR_MS = 3_600_000
#: The numbers and values of a protobuf message's fields, in their order. A value is an int or bytes.
Fields = list[tuple[int, Any]]


class Key:
    """Signs with Ed25519 (RFC 8032). It does not run in constant time, so it is only for published keys."""

    def __init__(self, key_file: str) -> None:
        expanded = hashlib.sha512(bytes.fromhex(key_file.split()[1])).digest()
        self.scalar = (int.from_bytes(expanded[:32], "little") & (2**254 - 8)) | 2**254
        self.prefix = expanded[32:]
        self.public = multiply_base(self.scalar)

    def sign(self, message: bytes) -> bytes:
        nonce = hash_to_scalar(self.prefix + message)
        commitment = multiply_base(nonce)
        proof = (nonce + hash_to_scalar(commitment + self.public + message) * self.scalar) % _ORDER
        return commitment + proof.to_bytes(32, "little")


def hash_to_scalar(data: bytes) -> int:
    return int.from_bytes(hashlib.sha512(data).digest(), "little") % _ORDER


def multiply_base(scalar: int) -> bytes:
    x, y, z, _ = _multiply_and_add(scalar % _ORDER, _BASE, 0, _BASE)
    inverse = pow(z, -1, _P)
    sign = x * inverse % _P % 2
    return (y * inverse % _P | sign << 255).to_bytes(32, "little")


def renew(directory: Path, chain_id: bytes, stopped_ms: int) -> None:
    """Rewrites each stored message as if the ledger had been stopped an hour ago."""
    shift_ms = time.time_ns() // 1_000_000 - HOUR_MS - stopped_ms
    texts = [file.read_text(encoding="utf-8") for file in (directory / "files/keys").glob("*.key")]
    authors = {key.public: key for key in (Key(text) for text in texts if text.startswith("cairn-author-key-v1 "))}
    delegate = Key((directory / "files/keys/delegate.key").read_text(encoding="utf-8"))
    for file in list(directory.glob("ledger/nodes/*/data/inbox/*")):
        # The file has a hash and a StoredInboxMessage. proto/cairn/v1/inbox_service.proto defines the fields.
        stored = file.read_bytes()[32:]
        signed = get(stored, 1)
        message = get(signed, 1)
        message = replace(message, {1: get(message, 1) + shift_ms})
        signature = get(signed, 2)
        author = signer = authors[get(signature, 1)]
        scope = chain_id + author.public
        if delegation := get(signature, 3):
            signer = delegate
            not_after_ms = get(delegation, 2) + shift_ms
            grant = author.sign(b"cairn v1 inbox delegation" + scope + signer.public + not_after_ms.to_bytes(8, "big"))
            signature = replace(signature, {3: replace(delegation, {1: signer.public, 2: not_after_ms, 3: grant})})
        signature = replace(signature, {2: signer.sign(b"cairn v1 inbox message" + scope + blake3(message))})
        signed = replace(signed, {1: message, 2: signature})
        stored = replace(stored, {1: signed})
        file.unlink()
        file.with_name(blake3(signed).hex()).write_bytes(blake3(stored) + stored)


def get(message: bytes, number: int) -> Any:
    return dict(decode(message)).get(number)


def replace(message: bytes, changes: dict[int, Any]) -> bytes:
    encoded = b""
    for number, old_value in decode(message):
        value: Any = changes.get(number, old_value)
        if isinstance(value, int):
            encoded += encode_varint(number << 3) + encode_varint(value)
        else:
            encoded += encode_varint(number << 3 | 2) + encode_varint(len(value)) + value
    return encoded


def decode(message: bytes) -> Fields:
    """Cairn's messages have only varints and length-delimited fields."""
    fields: Fields = []
    while message:
        tag, message = split_varint(message)
        value, message = split_varint(message)
        if tag & 7 == 0:
            fields.append((tag >> 3, value))
        else:
            fields.append((tag >> 3, message[:value]))
            message = message[value:]
    return fields


def split_varint(data: bytes) -> tuple[int, bytes]:
    length = next(index for index, byte in enumerate(data, 1) if byte < 0x80)
    return sum((byte & 0x7F) << 7 * index for index, byte in enumerate(data[:length])), data[length:]


def encode_varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + encode_varint(value >> 7)
