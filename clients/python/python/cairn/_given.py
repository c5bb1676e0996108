"""Validates and converts the arguments that an application passes."""

from __future__ import annotations

import json
import time
from collections.abc import Mapping
from datetime import datetime, timedelta, timezone
from os import PathLike, fspath
from pathlib import Path
from typing import Any, Union

from .errors import Usage

#: The path of a file.
File = Union[str, PathLike[str]]
#: A time with a time zone, or milliseconds since 1970.
Time = Union[datetime, int]


def content_of(file: bytes | File) -> bytes:
    return file if isinstance(file, bytes) else Path(fspath(file)).read_bytes()


def _written(value: object) -> str:
    if isinstance(value, bytes):
        return value.hex()
    raise Usage(f"a field cannot be a {type(value).__name__}: use text, numbers, bytes, lists and dictionaries")


def json_of(what: str, fields: Mapping[str, Any]) -> str:
    if not isinstance(fields, Mapping):
        raise Usage(f"{what} must be a dictionary")
    return json.dumps(dict(fields), default=_written)


def value_of(name: str, value: str | bytes) -> bytes:
    if not isinstance(value, (str, bytes)):
        raise Usage(f"the value of {name!r} must be text or bytes, not {type(value).__name__}")
    return value.encode() if isinstance(value, str) else value


def not_negative(what: str, number: int) -> int:
    if number < 0:
        raise Usage(f"{what} must be 0 or more, not {number}")
    return number


def whole_number(what: str, number: int) -> int:
    if isinstance(number, bool) or not isinstance(number, int) or not 0 <= number < 2**63:
        raise Usage(f"{what} must be a whole number from 0 to 2**63 - 1, not {number!r}")
    return number


def milliseconds(what: str, when: Time) -> int:
    """Refuses floats and small numbers, which are probably seconds, and would select a day in 1970."""
    if isinstance(when, datetime):
        if when.utcoffset() is None:
            raise Usage(f"{what} needs a time zone")
        when = (when - datetime.fromtimestamp(0, timezone.utc)) // timedelta(milliseconds=1)
    elif isinstance(when, int) and 0 < when < 10**11:
        raise Usage(f"{what} must be milliseconds since 1970, and {when} looks like seconds")
    return whole_number(f"{what}, in milliseconds since 1970,", when)


def time_ms(now_ms: float | None) -> int:
    """The given time, or this machine's, in milliseconds since 1970."""
    return time.time_ns() // 1_000_000 if now_ms is None else not_negative("now_ms", int(now_ms))
