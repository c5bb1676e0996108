"""The types for writing to a register (an author's key-value store), and for watching a register."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any

from . import _cairn
from ._objects import Change, ChangedVersion, Written


@dataclass(frozen=True)
class Write:
    """One write of a transaction."""

    name: str
    value: str | bytes
    #: For compare-and-swap: the version that the value replaces, or 0 for a new name. None replaces any version.
    if_version: int | None = None
    #: Whether everybody can read the name and the value, permanently. If None, the call's `public` argument applies.
    public: bool | None = None


@dataclass(frozen=True)
class Delete:
    """The deletion of a name in a transaction."""

    name: str
    #: Why the name is deleted, in at most 1,000 bytes. The reason is public if the value that it replaces is public.
    reason: str = ""
    #: For compare-and-swap: the version that the deletion replaces. None replaces any version.
    if_version: int | None = None


def hash_name(author: str, name: str) -> str:
    """Returns the `name_hash` of a name. `author` must be the author's id, and not a later key.

    A draft has only the hashes of the names in its conditions, so compare them with the hashes of the names that you expect.
    """
    return _cairn.hash_name(author, name)


def change_of(facts: dict[str, Any]) -> Change:
    """The change with these facts."""
    return Change(**{**facts, "versions": [_changed_version(version) for version in facts["versions"]]})


def _changed_version(facts: dict[str, Any]) -> ChangedVersion:
    return ChangedVersion(**{**facts, "value": facts["value"] and bytes.fromhex(facts["value"])})


def written_of(text: str) -> list[Written]:
    """The versions in this JSON array."""
    written: list[Written] = json.loads(text, object_hook=lambda facts: Written(**facts))
    return written
