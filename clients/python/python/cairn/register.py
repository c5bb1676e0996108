"""The types for writing to a register (an author's key-value store), and for watching a register."""

from __future__ import annotations

from dataclasses import dataclass, fields
from typing import Any, Literal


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
class Written:
    """A certified version of a name."""

    #: The version number, starting at 1.
    version: int
    entry_id: str
    leaf_index: int
    #: Whether this call recorded the version. False if the name already had the value, or if an earlier call with the same
    #: idempotency key recorded the version.
    is_new: bool
    #: Whether a later version had already replaced this version. Only a repetition with an idempotency key reports that.
    is_replaced: bool = False
    #: Whether the version is erased, in which case the call wrote nothing. Pass `if_version` to write the value again.
    is_erased: bool = False
    #: The position of the write in the transaction, from 0. None if the entry is a "named-value".
    position: int | None = None


@dataclass(frozen=True)
class ChangedVersion:
    """A version that was written or erased. The name hash and the leaf index together identify the version."""

    name_hash: str
    #: None unless the state is "present".
    name: str | None
    #: None for a restricted "named-value" whose body is missing.
    version: int | None
    state: Literal["present", "withheld", "erased"]
    value: bytes | None
    #: The value, if it is UTF-8.
    text: str | None
    is_public: bool
    #: The entry that wrote the version.
    entry_id: str
    leaf_index: int
    #: The position of the write in the transaction, from 0. None if the entry is a "named-value".
    position: int | None
    erased_at_leaf: int | None


@dataclass(frozen=True)
class Change:
    """One verified change of a register. Apply the change atomically, and store the cursor together with it."""

    #: The event "current" means that every change up to `latest_as_of_ms` has been delivered.
    event: Literal["write", "erasure", "key-change", "revocation", "current"]
    #: The author's id.
    author: str
    #: The versions that one entry wrote or erased. An erased version is not necessarily the latest version of the name.
    versions: list[ChangedVersion]
    #: The entry that caused the change. None for "current".
    leaf_index: int | None
    entry_id: str | None
    #: For a write: the author's key, and the approver's key if the author has an approver.
    signed_by: str | None
    approved_by: str | None
    latest_as_of_ms: int | None
    #: Pass this cursor to `watch` to resume after this change.
    cursor: str
    #: The weakest evidence, since the watch began, that no change is missing.
    rests_on: Literal["two-indexes", "one-index", "log"]
    #: The institutions whose indexes were used.
    indexes: list[str]


def change_of(facts: dict[str, Any]) -> Change:
    """The change with these facts."""
    known = {field.name: facts[field.name] for field in fields(Change)}
    return Change(**{**known, "versions": [_changed_version(version) for version in facts["versions"]]})


def _changed_version(facts: dict[str, Any]) -> ChangedVersion:
    known = {field.name: facts[field.name] for field in fields(ChangedVersion)}
    return ChangedVersion(**{**known, "value": facts["value"] and bytes.fromhex(facts["value"])})
