"""Reads messages from JSON: that of Protocol Buffers, which grpcurl prints, and that of a node's HTTP interface.

Nothing is verified or trusted here.
"""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

import cairn_fields
from cairn_messages import InvalidProof, Message

MAX_RESPONSES = 1_000
MAX_VALUES = 1_000_000  # a node's response has at most 300,000
BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
BITS = {"uint32": 32, "uint64": 64}
#: The bodies whose messages are not named like their kinds.
BODIES = {"mandate-grant": "Mandate", "author-register": "Author"}


class Field(NamedTuple):
    number: int
    type: str
    is_repeated: bool
    holds: str  # the message whose canonical bytes it has, or nothing


MESSAGES = {
    name: {
        field: Field(int(number), kind, bool(repeated), holds)
        for repeated, kind, holds, field, number in re.findall(r"(repeated )?(\w+):?(\w*) (\w+) = (\d+);", fields)
    }
    for name, fields in re.findall(r"message (\w+) {(.*)}", cairn_fields.TEXT)
}
ENUMS = {
    name: {value: int(number) for value, number in re.findall(r"(\w+) = (\d+);", values)}
    for name, values in re.findall(r"enum (\w+) {(.*)}", cairn_fields.TEXT)
}


def need(condition: object, reason: str) -> None:
    if not condition:
        raise InvalidProof(reason)


def quoted(text: str) -> str:
    """The beginning of a text from the file, in printable ASCII."""
    return ascii(text[:40])[1:-1]


def snake_case(name: str) -> str:
    return re.sub("[A-Z]", lambda upper: "_" + upper[0].lower(), name)


def word(name: str) -> str:
    """The value of an enum, as HTTP has it."""
    return "" if name == "UNSPECIFIED" else name.lower().replace("_", "-")


# --- From text to objects ----------------------------------------------------


def is_json(text: bytes) -> bool:
    return text.decode(encoding_of(text), "replace").lstrip().startswith("{")


def to_utf8(text: bytes) -> bytes:
    return text.decode("utf-16", "replace").encode() if encoding_of(text) == "utf-16" else text


def encoding_of(text: bytes) -> str:
    """Windows PowerShell redirects output as UTF-16, with a byte order mark."""
    return "utf-16" if text[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig"


def check_size(source: str) -> None:
    """Counts the values before they are parsed, because each takes far more memory than its text."""
    unescaped = source.replace("\\\\", "").replace('\\"', "")
    reason = f"the JSON has more than {MAX_VALUES:,} values"
    need(unescaped.count('"') <= 4 * MAX_VALUES, reason)
    outside_strings = "".join(unescaped.split('"')[::2])
    need(sum(map(outside_strings.count, ",[{")) <= MAX_VALUES, reason)


def read_objects(text: bytes) -> list[dict[str, Any]]:
    """The JSON objects in the text, which has nothing else, with their keys in snake_case."""
    source = to_text(text)
    check_size(source)
    return list(split_objects(source, MAX_RESPONSES))


def to_text(text: bytes) -> str:
    try:
        return text.decode(encoding_of(text))
    except ValueError as error:
        raise InvalidProof(f"the JSON is damaged: {error}") from None


def split_objects(source: str, max_count: int, max_length: int | None = None) -> Iterator[dict[str, Any]]:
    """Parses one object at a time. An object of more than `max_length` characters counts as cut off."""

    def with_snake_case(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        need(all(len(key) <= 1_000 for key, _ in pairs), "the name of a field is too long")
        fields = {snake_case(key): value for key, value in pairs}
        need(len(fields) == len(pairs), "a JSON object has a field twice")
        return fields

    # 21 digits are out of every range, and converting many more would take long.
    decoder = json.JSONDecoder(object_pairs_hook=with_snake_case, parse_int=lambda digits: int(digits[:21]))
    position = count = 0
    # Files that were joined can each have a byte order mark.
    while start := re.compile(r"[^\s\ufeff]").search(source, position):
        reason = "the file has text after a response, such as a mail's signature. Nothing proves that text: remove it"
        need(start[0] == "{", reason)
        need(count < max_count, f"the file has more than {max_count:,} responses")
        try:
            if max_length is None:
                value, position = decoder.raw_decode(source, start.start())
            else:
                value, length = decoder.raw_decode(source[start.start() : start.start() + max_length])
                position = start.start() + length
        except ValueError as error:
            raise InvalidProof(f"the JSON is damaged: {error}") from None
        except RecursionError:
            raise InvalidProof("the JSON is nested too deeply") from None
        count += 1
        yield value


# --- From objects to messages ------------------------------------------------


def to_message(name: str, value: Any, where: str, is_http: bool) -> bytes:
    """The canonical bytes of the message `name`. Errors call it `where`."""
    need(isinstance(value, dict), f"{where} is not a JSON object")
    values: dict[str, Any] = {}
    for key, given in value.items():
        need(key in MESSAGES[name], f"{where} has an unknown field {quoted(key)}")
        field = MESSAGES[name][key]
        if (name, key) == ("SignedEntry", "body"):
            field = field._replace(holds=find_body(value.get("envelope")))
        if given is not None:
            values[key] = to_field(field, given, f"{where}.{key}", is_http)
    return encode(name, values)


def find_body(envelope: Any) -> str:
    """The message that is the body of an entry, if HTTP shows its envelope."""
    kind = envelope.get("kind") if isinstance(envelope, dict) else None
    if kind not in [word(name) for name in ENUMS["EntryKind"]]:
        return ""
    return body_of(str(kind))


def body_of(kind: str) -> str:
    """The message that is the body of a kind such as "batch-result"."""
    return BODIES.get(kind, kind.title().replace("-", ""))


def to_field(field: Field, value: Any, where: str, is_http: bool) -> Any:
    """A field as it is encoded: a number or bytes, or a list of them."""
    if field.is_repeated:
        need(isinstance(value, list), f"{where} is not a list")
        item = field._replace(is_repeated=False)
        return [to_field(item, given, where, is_http) for given in value]
    if field.type in MESSAGES:
        return to_message(field.type, value, where, is_http)
    if is_http and field.holds in MESSAGES and isinstance(value, dict):
        return to_message(field.holds, value, where, is_http)
    if field.type in ("bytes", "string"):
        need(isinstance(value, str), f"{where} is not a JSON string")
        return to_bytes(field.type, value, where, is_http)
    return to_number(field.type, value, where, is_http)


def to_number(kind: str, value: Any, where: str, is_http: bool) -> int:
    if kind == "bool":
        need(isinstance(value, bool), f"{where} is neither true nor false")
        return int(value)
    for name, number in ENUMS.get(kind, {}).items():
        if value == (word(name) if is_http else f"{snake_case(kind)[1:].upper()}_{name}"):
            return number
    is_number = isinstance(value, (int, str)) and re.fullmatch("[0-9]{1,20}", str(value))
    need(is_number and int(value) < 2 ** BITS.get(kind, 31), f"{where} is no {kind}")
    return int(value)


def to_bytes(kind: str, text: str, where: str, is_http: bool) -> bytes:
    form = "Unicode" if kind == "string" else "hex digits" if is_http else "Base64"
    try:
        if kind == "string":
            return text.encode()
        if is_http:
            is_peer_id = where.endswith(".peer_id") and not re.fullmatch("([0-9a-f]{2})*", text[:200])
            return from_base58(text[:200]) if is_peer_id else bytes.fromhex(text)
        data = base64.b64decode(text, validate=True)
    except ValueError:
        raise InvalidProof(f"{where} is not {form}") from None
    need(base64.b64encode(data).decode() == text, f"{where} has stray bits in its Base64")
    return data


def from_base58(text: str) -> bytes:
    number = 0
    for digit in text:
        number = 58 * number + BASE58.index(digit)
    return bytes(len(text) - len(text.lstrip("1"))) + number.to_bytes((number.bit_length() + 7) // 8, "big")


def encode(name: str, values: dict[str, Any]) -> bytes:
    """The canonical bytes of a message with these fields. Other keys are ignored."""
    parts = []
    for key, field in sorted(MESSAGES[name].items(), key=lambda item: item[1].number):
        value = values.get(key)
        if value is None or not (value or field.type in MESSAGES):
            continue
        items: list[Any] = value if field.is_repeated else [value]
        if field.is_repeated and items and isinstance(items[0], int):
            items = [b"".join(map(varint, items))]
        for item in items:
            if isinstance(item, int):
                parts += [varint(field.number << 3), varint(item)]
            else:
                data = item.raw if isinstance(item, Message) else item.encode() if isinstance(item, str) else item
                parts += [varint(field.number << 3 | 2), varint(len(data)), data]
    return b"".join(parts)


def varint(number: int) -> bytes:
    return bytes([number & 0x7F | 0x80]) + varint(number >> 7) if number >> 7 else bytes([number])
