# tools/generate writes this file from the Rust types in ledger/json. Do not edit it.

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal


@dataclass(frozen=True)
class ChangedVersion:
    """A version that was written or erased. The name hash and the leaf index together identify the version."""

    name_hash: str
    """The hash of the author's id and the name."""
    name: str | None
    """The name. Null if it is withheld or erased."""
    version: int | None
    """The version number. Null for a restricted "named-value" whose body is missing."""
    state: Literal["present", "withheld", "erased", "deleted"]
    """The state "withheld" means that the value is restricted, and that the node did not return it."""
    value: bytes | None
    """The value. Null unless the state is "present"."""
    text: str | None
    """The value as text, if it is valid UTF-8."""
    reason: str | None
    """Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown."""
    is_public: bool
    """Whether everybody may read the name and the value."""
    entry_id: str
    """The entry that wrote the version."""
    leaf_index: int
    """The entry's index in the log."""
    position: int | None
    """The position of the write in the transaction, from 0. Null if the entry is a "named-value"."""
    erased_at_leaf: int | None
    """The leaf of the erasure, if the value is erased."""


@dataclass(frozen=True)
class ListingSummary:
    """The listing of an author's register, without its values."""

    author: str
    """The author's id."""
    author_name: str
    """The author's name."""
    author_revoked: bool
    """Whether the author's key is revoked."""
    prefix: str
    """The prefix of the listed names."""
    withheld: int
    """The number of other names, with any prefix, whose latest versions are restricted and were not returned."""
    erased: int
    """The number of other names, with any prefix, whose latest versions are erased."""
    deleted: int
    """The number of other names, with any prefix, that are deleted."""
    rests_on: Literal["two-indexes", "one-index", "log"]
    """The weakest evidence that no name is missing. "log" is a proof, by the author's log or by the whole log. The other values are the merged indexes of two institutions, and the index of one institution. One index counts only if the caller trusts it, or if the ledger has no other institution."""
    indexes: list[str]
    """The institutions whose indexes were used."""
    proven_from_leaf: int | None
    """The author's log proves that no name is missing that was created from this leaf on. Null before edition 11, and if the caller has chosen the whole log or an incomplete listing."""
    completeness: str
    """A sentence that explains `rests_on`."""
    latest_as_of_ms: int
    """The time up to which the listing is known to be the latest state, in milliseconds since 1970."""
    approver: str | None
    """The id of the approver, who is required to co-sign every value. Null if there is no approver."""
    approver_name: str | None
    """The approver's name."""


@dataclass(frozen=True)
class Status:
    """The status of an entry, as the client libraries return it. They have verified the state "certified"."""

    entry_id: str
    """The entry's id."""
    state: Literal["unknown", "pending", "committed", "certified", "rejected"]
    """A certified entry is recorded permanently. The state "unknown" means that the node knows nothing about the entry."""
    leaf_index: int
    """The entry's index in the log, from 0. Meaningful only if the entry is committed or certified."""
    height: int
    """The height of the entry's block."""
    reason: str
    """Why the entry was rejected, such as "EVIDENCE_EXISTS", or ""."""
    detail: str
    """The details of a rejection."""
    is_new: bool
    """Whether this call of `record` or `submit` recorded the entry. False if an earlier call recorded it."""


@dataclass(frozen=True)
class Written:
    """A certified version of a name."""

    version: int
    """The version number, starting at 1."""
    entry_id: str
    """The id of the entry that wrote the version."""
    leaf_index: int
    """The entry's index in the log."""
    is_new: bool
    """Whether this call recorded the version. False if the name already had the value, or if an earlier call with the same idempotency key recorded the version."""
    is_replaced: bool
    """Whether a later version had already replaced this version. That is possible for a repetition with an idempotency key, and for an unchanged row of an imported file."""
    is_erased: bool
    """Whether the version is erased, in which case the call wrote nothing. To write the value again, specify the version that it replaces."""
    position: int | None
    """The position of the write in the transaction, from 0. Null if the entry is a "named-value"."""


@dataclass(frozen=True)
class Version:
    """One proven version of a name."""

    version: int
    """The version number, starting at 1."""
    state: Literal["present", "withheld", "erased", "deleted"]
    """The state "withheld" means that the value is restricted, and that the node did not return it."""
    value: bytes | None
    """The value. Null unless the state is "present"."""
    text: str | None
    """The value as text, if it is valid UTF-8."""
    reason: str | None
    """Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown."""
    is_public: bool
    """Whether everybody may read the value."""
    commitment: str
    """The hash of the name, the version and the value."""
    entry_id: str
    """The entry that wrote the version."""
    leaf_index: int
    """The entry's index in the log."""
    timestamp_ms: int
    """The timestamp of the entry's block, in milliseconds since 1970."""
    position: int | None
    """The position of the write in the transaction, from 0. Null if the entry is a "named-value"."""
    approved_by: str | None
    """The key with which the author's approver co-signed the entry. Null if the author has no approver."""
    signed_by: str
    """The key with which the author signed the entry."""
    erased_at_leaf: int | None
    """The leaf of the erasure, if the value is erased."""


@dataclass(frozen=True)
class Change:
    """One verified change of a register. Apply the change atomically, and store the cursor together with it."""

    event: Literal["write", "erasure", "key-change", "revocation", "current"]
    """The event "current" means that every change up to `latest_as_of_ms` has been delivered."""
    author: str
    """The author's id."""
    versions: list[ChangedVersion]
    """The versions that one entry wrote or erased. An erased version is not necessarily the latest version of the name."""
    leaf_index: int | None
    """The leaf of the entry that caused the change. Null for "current"."""
    entry_id: str | None
    """The id of that entry."""
    signed_by: str | None
    """For a write, the author's key."""
    approved_by: str | None
    """For a write, the approver's key if the author has an approver."""
    latest_as_of_ms: int | None
    """For "current", the time up to which every change has been delivered."""
    cursor: str
    """Pass this cursor to `watch` to resume after this change."""
    rests_on: Literal["two-indexes", "one-index", "log"]
    """The weakest evidence, since the watch began, that no change is missing."""
    indexes: list[str]
    """The institutions whose indexes were used."""
    proven_from_leaf: int | None
    """The leaf from which the author's log proves that no change is missing. Null before edition 11."""
