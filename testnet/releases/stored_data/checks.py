"""Reads checks.txt, and compares a command's JSON with the expected values. The README describes the format."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple


class Line(NamedTuple):
    number: int
    #: The expected exit code of a command, or the name of a step.
    head: str
    #: The command, or the step's arguments.
    text: str
    #: Each is PATH=JSON.
    expected: list[str]


class Checks(NamedTuple):
    first_port: int
    lines: list[Line]


def read_checks(file: Path) -> Checks:
    lines: list[Line] = []
    groups: dict[str, list[str]] = {}
    expected: list[str] = []
    for number, text in enumerate(file.read_text(encoding="utf-8").splitlines(), 1):
        if text.startswith("  "):
            expected += expand(text.split(), groups)
        elif text.startswith("@"):
            expected = groups[text[1:]] = []
        elif text and not text.startswith("#"):
            head, _, rest = text.partition(" ")
            expected = []
            lines.append(Line(number, head, rest, expected))
    if not lines or lines[0].head != "ports":
        raise ValueError(f"{file} must begin with the step `ports`")
    return Checks(int(lines[0].text), lines[1:])


def expand(words: list[str], groups: dict[str, list[str]]) -> Iterator[str]:
    for word in words:
        if "=" in word:
            yield word
        else:
            prefix, _, group = word.partition("@")
            yield from (prefix + value for value in groups[group])


def differences(expected: list[str], output: str) -> Iterator[str]:
    """Describes each expected value that the output lacks."""
    found: dict[str, list[str]] = {}
    for path, value in leaves(parse(output)):
        found.setdefault(path, []).append(value)
    for word in expected:
        path, _, value = word.partition("=")
        if path not in found:
            others = [other for other, values in found.items() if set(values) == {value}]
            hint = f", but that value is in {', '.join(others)}" if others else ""
            yield f"{path} is missing: expected {value}{hint}"
        elif set(found[path]) != {value}:
            yield f"{path} is {' and '.join(dict.fromkeys(found[path]))}: expected {value}"


def parse(output: str) -> Any:
    """The JSON value in a command's output. Several lines of JSON give a list."""
    values = []
    for line in output.splitlines():
        if line.startswith(("{", "[")):
            with contextlib.suppress(ValueError):
                values.append(json.loads(line))
    return values[0] if len(values) == 1 else values


def leaves(value: Any, path: str = "") -> Iterator[tuple[str, str]]:
    """Each scalar, and each list of scalars, with its paths. An item of a list is both `[]` and `[INDEX]`."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from leaves(item, f"{path}.{key}" if path else key)
    elif isinstance(value, list) and any(isinstance(item, (dict, list)) for item in value):
        for index, item in enumerate(value):
            yield from leaves(item, f"{path}[]")
            yield from leaves(item, f"{path}[{index}]")
    else:
        yield path, json.dumps(value, separators=(",", ":"), ensure_ascii=False)
