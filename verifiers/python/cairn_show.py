"""Shows a verified message: as the JSON of the CLI and the HTTP interface, or as lines of text."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from cairn_json import BASE58, ENUMS, MESSAGES, Field, need, word
from cairn_messages import InvalidProof, format_time, unpack, visible, walk

MAX_LINES = 100
MAX_WIDTH = 400
#: Larger numbers of milliseconds are times, and smaller ones are durations.
EARLIEST_TIME_MS = 100_000_000_000
WORDS = {enum: {number: word(name) for name, number in values.items()} for enum, values in ENUMS.items()}


# --- As JSON -----------------------------------------------------------------


def to_json(name: str, data: bytes) -> dict[str, Any] | None:
    """The message `name` with all its fields, except for absent messages. None: the bytes are no such message."""
    try:
        return read_message(name, data)
    except (InvalidProof, UnicodeDecodeError):
        return None


def read_message(name: str, data: bytes) -> dict[str, Any]:
    fields = MESSAGES[name]
    keys = {field.number: key for key, field in fields.items()}
    shown = {key: default(field) for key, field in fields.items() if field.is_repeated or field.type not in MESSAGES}
    for number, value in walk(data):
        if number not in keys:
            continue
        key = keys[number]
        items = read_field(key, fields[key], value)
        if fields[key].is_repeated:
            shown[key] += items
        else:
            shown[key] = items[-1]
    return shown


def default(field: Field) -> Any:
    if field.is_repeated:
        return []
    return "" if field.type in ("bytes", "string") else read_number(field.type, 0)


def read_field(key: str, field: Field, value: int | bytes) -> list[Any]:
    """The values in one occurrence of a field. Only a list of numbers has several."""
    if isinstance(value, int):
        need(field.type not in MESSAGES and field.type not in ("bytes", "string"), f"{key} has the wrong wire type")
        return [read_number(field.type, value)]
    if field.type in MESSAGES:
        return [read_message(field.type, value)]
    if field.type == "string":
        return [value.decode()]
    if field.type != "bytes":
        need(field.is_repeated, f"{key} has the wrong wire type")
        return [read_number(field.type, number) for number in unpack(value, key)]
    held = to_json(field.holds, value) if field.holds and value else None
    return [held or (peer_id(value) if key == "peer_id" else value.hex())]


def read_number(kind: str, number: int) -> int | str:
    return bool(number) if kind == "bool" else WORDS.get(kind, {}).get(number, number)


def peer_id(data: bytes) -> str:
    """Base58 for the multihash of a key, and otherwise hex digits."""
    is_multihash = 2 < len(data) <= 44 and data[0] in (0x00, 0x12) and data[1] == len(data) - 2
    if not is_multihash:
        return data.hex()
    number = int.from_bytes(data, "big")
    digits = ""
    while number:
        number, digit = divmod(number, 58)
        digits = BASE58[digit] + digits
    return "1" * (len(data) - len(data.lstrip(b"\0"))) + digits


# --- As text -----------------------------------------------------------------


def quoted(text: str) -> str:
    """Text of others, which cannot end its own quotation."""
    return json.dumps(visible(text), ensure_ascii=False)


def tell_fields(message: dict[str, Any]) -> Iterator[str]:
    """One indented line for each field that is not empty. `message` is the result of `to_json`."""
    return indented(list(flatten("", message)))


def indented(lines: list[str]) -> Iterator[str]:
    """As many of the lines as a person can read."""
    for line in lines[:MAX_LINES]:
        yield f"  {line}" if len(line) <= MAX_WIDTH else f"  {line[:MAX_WIDTH]} ... (--json prints the rest)"
    if len(lines) > MAX_LINES:
        yield f"  ... and {len(lines) - MAX_LINES} more (--json prints them)"


def flatten(path: str, value: Any) -> Iterator[str]:
    if isinstance(value, dict):
        for key, field in value.items():
            yield from flatten(f"{path}.{key}" if path else key, field)
    elif isinstance(value, list) and all(isinstance(item, dict) for item in value):
        for index, item in enumerate(value):
            yield from flatten(f"{path}[{index}]", item)
    elif isinstance(value, list):
        yield f"{path} = [{', '.join(map(scalar, value))}]"
    elif path.endswith("_ms") and isinstance(value, int) and value >= EARLIEST_TIME_MS:
        yield f"{path} = {value} ({format_time(value)})"
    elif value:
        yield f"{path} = {scalar(value)}"


def scalar(value: object) -> str:
    return quoted(value) if isinstance(value, str) else json.dumps(value)
