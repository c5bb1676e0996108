"""Makes proofs for the tests: messages, signatures, trees and maps, by the definitions on the pages."""

from __future__ import annotations

import base64
import hashlib
import json
import re
from pathlib import Path
from typing import Any, Callable, NamedTuple

import cairn_crypto
from cairn_crypto import blake3, domain, domain_parts
from cairn_messages import Message

VECTORS = Path(__file__).parents[2] / "ledger" / "vectors"


def vectors(name: str) -> Any:
    return json.loads((VECTORS / name).read_text(encoding="utf-8"))


# --- The .proto files --------------------------------------------------------


class Declared(NamedTuple):
    """A field of a message in the .proto files."""

    number: int
    type: str
    is_repeated: bool


def declarations(keyword: str) -> list[tuple[str, str]]:
    """Name and body of each message or enum."""
    files = sorted((VECTORS.parents[1] / "proto" / "cairn" / "v1").glob("*.proto"))
    text = re.sub("//.*", "", "\n".join(file.read_text(encoding="utf-8") for file in files))
    return re.findall(rf"(?ms)^{keyword} (\w+) {{(}}|.*?^}})", text)


MESSAGES = {
    name: {
        field: Declared(int(number), kind, bool(repeated))
        for repeated, kind, field, number in re.findall(r"(repeated )?([\w.]+) (\w+) = (\d+)", body)
    }
    for name, body in declarations("message")
}
ENUMS = {
    name: {int(number): value for value, number in re.findall(r"(\w+) = (\d+)", body)}
    for name, body in declarations("enum")
}


# --- Messages ----------------------------------------------------------------


def unwrap(text: bytes) -> bytes:
    """The message in a proof file's text."""
    return base64.b64decode(b"".join(text.split(b"\n")[1:-2]))


def wrap(message: bytes) -> bytes:
    """A proof file's text with this message."""
    return b"-----BEGIN CAIRN PROOF-----\n%s-----END CAIRN PROOF-----\n" % base64.encodebytes(message)


def varint(number: int) -> bytes:
    low, rest = number & 0x7F, number >> 7
    return bytes([low | 0x80]) + varint(rest) if rest else bytes([low])


def encode(fields: dict[int, Any]) -> bytes:
    """A canonical message of numbers, text, bytes, and lists of bytes or numbers."""
    encoded = b""
    for number, value in sorted(fields.items()):
        if isinstance(value, int):
            encoded += varint(number << 3) + varint(value) if value else b""
            continue
        if isinstance(value, list) and value and isinstance(value[0], int):
            value = b"".join(map(varint, value))
        if isinstance(value, str):
            value = value.encode()
        for item in value if isinstance(value, list) else filter(None, [value]):
            encoded += varint(number << 3 | 2) + varint(len(item)) + item
    return encoded


def build(message: str, /, **fields: Any) -> bytes:
    """A canonical message with the numbers of the .proto files, so that no test repeats a wrong one."""
    return encode({MESSAGES[message][name].number: value for name, value in fields.items()})


def changed(message: Message, **fields: Any) -> Message:
    return Message(**{**vars(message), **fields})


# --- Signatures --------------------------------------------------------------


def multiply_base(number: int) -> bytes:
    """The encoding of the Ed25519 point number·B: the public key, where the number is the secret."""
    x, y, z, _ = cairn_crypto._multiply_and_add(number, cairn_crypto._BASE, 0, cairn_crypto._BASE)
    p, inverse = cairn_crypto._P, pow(z, -1, cairn_crypto._P)
    return (y * inverse % p | (x * inverse % p % 2) << 255).to_bytes(32, "little")


def sign(secret: int, message: bytes) -> bytes:
    """An Ed25519 signature, for tests only: the nonce is no secret."""
    nonce, order = 12345, cairn_crypto._ORDER
    r = multiply_base(nonce)
    k = int.from_bytes(hashlib.sha512(r + multiply_base(secret) + message).digest(), "little")
    return r + ((nonce + k * secret) % order).to_bytes(32, "little")


# --- Trees -------------------------------------------------------------------


def tree(leaves: list[bytes], index: int, hash_: Callable[[bytes], bytes]) -> tuple[bytes, list[bytes]]:
    """RFC 9162, 2.1: the root over these hashes of leaves, and the path of leaf `index`, from the leaf up."""
    if len(leaves) == 1:
        return leaves[0], []
    split = 1 << (len(leaves) - 1).bit_length() - 1
    left, left_path = tree(leaves[:split], min(index, split - 1), hash_)
    right, right_path = tree(leaves[split:], max(index - split, 0), hash_)
    root = hash_(b"\1" + left + right)
    return root, [*left_path, right] if index < split else [*right_path, left]


def proof_in_tree(rows: list[bytes], index: int) -> tuple[bytes, Message]:
    """The root of a tree other than the log, and the InclusionProof of a row."""
    root, path = tree([blake3(b"\0" + row) for row in rows], index, blake3)
    return root, Message(leaf_index=index, path=path, parent_hash=b"")


class Map:
    """A map of namespaces and raw keys with their values (Formats, section 8)."""

    def __init__(self, pairs: dict[tuple[str, bytes], bytes]) -> None:
        self.values = {self.key(*raw): value for raw, value in pairs.items()}
        self.root = self.hash(list(self.values), 0)

    def key(self, namespace: str, raw: bytes) -> bytes:
        return domain_parts("cairn v1 map key", namespace.encode(), raw)

    def side(self, key: bytes, depth: int) -> int:
        return key[depth // 8] >> (7 - depth % 8) & 1

    def hash(self, keys: list[bytes], depth: int) -> bytes:
        if not keys:
            return bytes(32)
        if len(keys) == 1:
            leaf = domain("cairn v1 map leaf", keys[0] + domain("cairn v1 map value", self.values[keys[0]]))
            return bytes([leaf[0] | 0x80]) + leaf[1:]
        sides = [[key for key in keys if self.side(key, depth) == side] for side in (0, 1)]
        node = domain("cairn v1 map node", b"".join(self.hash(side, depth + 1) for side in sides))
        return bytes([node[0] & 0x7F]) + node[1:]

    def prove(self, namespace: str, raw: bytes) -> Message:
        key, keys, siblings = self.key(namespace, raw), list(self.values), []
        while len(keys) > 1:
            depth = len(siblings)
            siblings.append(self.hash([k for k in keys if self.side(k, depth) != self.side(key, depth)], depth + 1))
            keys = [k for k in keys if self.side(k, depth) == self.side(key, depth)]
        bits = "".join("1" if any(sibling) else "0" for sibling in siblings)
        size = -(-len(bits) // 8)
        is_there = keys == [key]
        return Message(
            sibling_bitmap=int(bits.ljust(8 * size, "0") or "0", 2).to_bytes(size, "big"),
            depth=len(siblings),
            siblings=[sibling for sibling in siblings if any(sibling)],
            value=self.values[key] if is_there else b"",
            other_key=keys[0] if keys and not is_there else b"",
            other_value_hash=domain("cairn v1 map value", self.values[keys[0]]) if keys and not is_there else b"",
        )
