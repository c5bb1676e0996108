"""What a program writes to a register, and the changes that it gets from one."""

from __future__ import annotations

from dataclasses import dataclass, fields
from typing import Any, Literal


@dataclass(frozen=True)
class Write:
    """One write of a transaction."""

    name: str
    value: str | bytes
    #: The version that the value replaces, or 0 for a new name. None: whichever is the latest.
    if_version: int | None = None
    #: Whether everybody can read name and value, for ever. None: the call's `public` decides.
    public: bool | None = None


@dataclass(frozen=True)
class Written:
    """A certified version under a name."""

    #: From 1.
    version: int
    entry_id: str
    leaf_index: int
    #: Whether this call recorded it. False: another call had put the same value.
    is_new: bool
    #: Always false, because a put whose version has been replaced fails with "VERSION_CONFLICT".
    is_replaced: bool = False
    #: Whether it is erased, so that nothing was put. Only `if_version` puts the value again.
    is_erased: bool = False
    #: Of its write in the transaction, from 0. None: the entry is a "named-value".
    position: int | None = None


@dataclass(frozen=True)
class ChangedVersion:
    """A version that was written or erased. Its name hash and its leaf identify it."""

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
    #: Of its write in the transaction, from 0. None: the entry is a "named-value".
    position: int | None
    erased_at_leaf: int | None


@dataclass(frozen=True)
class Change:
    """One verified change of a register. Apply it as a whole, and store its cursor with it."""

    #: "current": every change up to `latest_as_of_ms` is delivered.
    event: Literal["write", "erasure", "key-change", "revocation", "current"]
    #: The author's id.
    author: str
    #: The versions that one entry has written or erased. An erased version need not be the latest one of its name.
    versions: list[ChangedVersion]
    #: The entry that made the change. None for "current".
    leaf_index: int | None
    entry_id: str | None
    #: For a write: the author's key, and that of its approver if it has one.
    signed_by: str | None
    approved_by: str | None
    latest_as_of_ms: int | None
    #: Resumes the watch after this change.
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
