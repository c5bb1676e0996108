"""The services, messages and kinds of entries, as the sources define them, so that tests cover new ones."""

from __future__ import annotations

import re
from dataclasses import dataclass

from support import ROOT

SOURCE = re.sub(r"//.*", "", "".join(path.read_text() for path in sorted(ROOT.glob("proto/cairn/v1/*.proto"))))


@dataclass(frozen=True)
class Field:
    name: str
    type: str
    tag: int
    repeated: bool
    #: Whether it is one of several of which a message has one.
    alternative: bool


@dataclass(frozen=True)
class Method:
    service: str
    name: str
    request: str
    streams: bool


@dataclass(frozen=True)
class Kind:
    name: str
    body: str
    restricted: bool
    #: The field that the envelope repeats, or "".
    subject: str


def _blocks(keyword: str) -> list[tuple[str, str]]:
    return re.findall(rf"^{keyword} (\w+) \{{(\}}|.*?^\}})", SOURCE, re.MULTILINE | re.DOTALL)


def _fields(text: str) -> list[Field]:
    alternatives = "".join(re.findall(r"oneof \w+ \{.*?\}", text, re.DOTALL))
    found = re.findall(r"(repeated )?(\w+) (\w+) = (\d+)", text)
    return [Field(name, of, int(tag), bool(many), f" {name} =" in alternatives) for many, of, name, tag in found]


def _kinds() -> list[Kind]:
    rules = "".join(path.read_text() for path in sorted(ROOT.glob("ledger/src/**/*.rs")))
    rows = re.findall(r"kind!\(\s*(\w+): (\w+),\s*(\w+)(?:,\s*about (\w+))?", re.sub(r"//.*", "", rules))
    kinds = [
        Kind(re.sub(r"\B([A-Z])", r"-\1", name).lower(), body, visibility == "Restricted", subject)
        for name, body, visibility, subject in rows
    ]
    numbered = re.findall(r"ENTRY_KIND_(\w+) = [1-9]", SOURCE)
    assert sorted(kind.name for kind in kinds) == sorted(name.lower().replace("_", "-") for name in numbered)
    return kinds


MESSAGES = {name: _fields(text) for name, text in _blocks("message")}
METHODS = [
    Method(service, name, request, bool(streams))
    for service, text in _blocks("service")
    for name, request, streams in re.findall(r"rpc (\w+)\((?:stream )?(\w+)\)\s+returns \((stream )?", text)
]
assert len(METHODS) == len(re.findall(r"\brpc ", SOURCE))
KINDS = {kind.name: kind for kind in _kinds()}


def _varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)


def encode(message: str, values: dict[str, int | str | bytes]) -> bytes:
    """A message of numbers, texts and bytes. A repeated field gets one element."""
    encoded = b""
    for field in MESSAGES[message]:
        value = values.get(field.name)
        if isinstance(value, int):
            encoded += _varint(field.tag << 3) + _varint(value)
        elif value is not None:
            content = value.encode() if isinstance(value, str) else value
            encoded += _varint(field.tag << 3 | 2) + _varint(len(content)) + content
    return encoded


def inside(encoded: bytes, message: str, name: str, *deeper: str) -> list[bytes]:
    """The bytes of all values of a field, or of a field within it."""
    (field,) = [field for field in MESSAGES[message] if field.name == name]
    found, at = [], 0

    def number() -> int:
        nonlocal at
        at += 1
        byte = encoded[at - 1]
        return byte if byte < 128 else byte & 127 | number() << 7

    while at < len(encoded):
        key, length = number(), number()
        if key & 7 == 2:
            at += length
            if key >> 3 == field.tag:
                found.append(encoded[at - length : at])
    return [inner for value in found for inner in inside(value, field.type, *deeper)] if deeper else found
