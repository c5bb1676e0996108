"""Proofs, which anybody can verify offline with the ledger's chain id."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from dataclasses import dataclass, fields
from typing import Any, Literal

from . import _cairn
from ._given import File, content_of, time_ms
from .errors import NotFound, Refused, Usage


class Proof:
    """A verified proof, with its file."""

    def __init__(self, file: bytes, facts: dict[str, Any]) -> None:
        #: The proof file, for anybody who wants to verify it.
        self.file = file
        #: What is proven. docs/clients.md lists the keys.
        self.facts = facts

    def save(self, path: File) -> None:
        """Writes the proof file. Raises `FileExistsError` if that would replace a key or a similar file."""
        _cairn.write_file(path, self.file)

    @property
    def value(self) -> Any | None:
        """The proven value of the ledger's map. None: it is proven that there is none.

        Only proofs of the kind "map" have it. It is the stored record: for a health code, use `effective_status`.
        """
        return self.facts["value"]

    @property
    def effective_status(self) -> str:
        """A health code's status at the time `facts["at_ms"]`, after lapse and expiry.

        It is "green", "yellow", "red", "expired", "not-valid-yet" or "never-issued". Only proofs of codes have it.
        """
        status: str = self.facts["effective_status"]
        return status

    @property
    def latest_as_of_ms(self) -> int:
        """Nothing newer is proven after this time, in milliseconds since 1970."""
        certificate: dict[str, int] = self.facts["certificate"]
        return certificate["latest_as_of_ms"]

    def __getitem__(self, name: str) -> Any:
        return self.facts[name]

    def __repr__(self) -> str:
        return f"<cairn.Proof of kind {self.facts['kind']}>"


@dataclass(frozen=True)
class Version:
    """One proven version under a name."""

    #: From 1.
    version: int
    #: "withheld": it is restricted, and the node has not shown it.
    state: Literal["present", "withheld", "erased"]
    #: None unless the state is "present".
    value: bytes | None
    #: The value, if it is UTF-8.
    text: str | None
    is_public: bool
    #: The hash of the name, the version and the value.
    commitment: str
    entry_id: str
    leaf_index: int
    #: Of the entry's block, in milliseconds since 1970.
    timestamp_ms: int
    #: Of its write in the transaction, from 0. None: the entry is a "named-value".
    position: int | None = None
    #: The key with which the author's approver co-signed it. None: the author has no approver.
    approved_by: str | None = None


class NamedValue(Proof):
    """The proof of the latest version under a name, or that there is none. Iterate over it for its versions, oldest first."""

    @property
    def version(self) -> int:
        """The number of the latest version. 0: the name has none."""
        version: int = self.facts["version"]
        return version

    @property
    def state(self) -> Literal["present", "withheld", "erased", "absent", "no-author"]:
        """Whether the proof shows the latest value."""
        state: Literal["present", "withheld", "erased", "absent", "no-author"] = self.facts["state"]
        return state

    @property
    def author_revoked(self) -> bool:
        """Whether the author's key is revoked. If it was stolen, the thief may have put the value."""
        revoked: bool = self.facts["author_revoked"]
        return revoked

    @property
    def approver(self) -> str | None:
        """The id of the author that had to co-sign every version, and has. None: the author has no approver."""
        approver: str | None = self.facts["approver"]
        return approver

    @property
    def approver_name(self) -> str | None:
        """That approver's name."""
        name: str | None = self.facts["approver_name"]
        return name

    @property
    def value(self) -> bytes | None:
        """The latest value. None: it is proven that there is none. Raises `Refused` if it is withheld or erased."""
        if self.state == "no-author":
            raise NotFound(f"{self.facts['author']} is no author's id")
        if self.state in ("withheld", "erased"):
            message = f"version {self.version} exists, but its value is {self.state}: read `state` first"
            raise Refused(message, f"VALUE_{self.state.upper()}")
        return None if self.state == "absent" else bytes.fromhex(self.facts["value"])

    @property
    def text(self) -> str | None:
        """Like `value`, decoded as UTF-8. Raises `Usage` if it is no text."""
        text: str | None = self.facts["text"]
        if self.value is not None and text is None:
            raise Usage(f"version {self.version} is no text: read `value`")
        return text

    def __iter__(self) -> Iterator[Version]:
        return map(_version, self.facts["versions"])


def _version(facts: dict[str, Any]) -> Version:
    known = {field.name: facts[field.name] for field in fields(Version)}
    # The versions of one transaction share its id, which saves memory in a long listing.
    known["entry_id"] = sys.intern(facts["entry_id"])
    return Version(**{**known, "value": facts["value"] and bytes.fromhex(facts["value"])})


@dataclass(frozen=True)
class Listing:
    """The present values of an author. Each is proven to be the latest one of its name."""

    #: The author's id.
    author: str
    author_name: str
    #: Whether the author's key is revoked.
    author_revoked: bool
    prefix: str
    #: The latest versions, by name.
    values: dict[str, Version]
    #: The number of further names, with any prefix, whose latest versions are restricted and were not shown.
    withheld: int
    #: The same for erased ones.
    erased: int
    #: Why no name is missing: two institutions' indexes were united, only one answered, or the whole log was read.
    rests_on: Literal["two-indexes", "one-index", "log"]
    #: These institutions.
    indexes: list[str]
    #: The same in a sentence.
    completeness: str
    #: Until when all of this was the latest state, in milliseconds since 1970.
    latest_as_of_ms: int
    #: The id and the name of the author that had to co-sign every value. None: the author has no approver.
    approver: str | None = None
    approver_name: str | None = None


def listing_of(listing: _cairn.Listing) -> Listing:
    """Moves the values out of the native listing."""
    facts = json.loads(listing.summary())
    facts["values"] = {value["name"]: _version(value) for value in map(json.loads, iter(listing.take_value, None))}
    return Listing(**{field.name: facts[field.name] for field in fields(Listing)})


def verify(
    file: bytes | File,
    chain_id: str,
    *,
    salt: str | None = None,
    identity: str = "",
    holder_key: str = "",
    now_ms: float | None = None,
) -> Proof:
    """Verifies a proof file, given as its bytes or its path. Needs no node.

    An applicant's proof is about a numbered row. With `salt`, `identity` and, if there is one, `holder_key` from the
    applicant's receipt, it is also verified that the row is that of this person.

    A code's effective status is stated for the proof's `latest_as_of_ms`, because the file cannot show later orders.
    With `now_ms`, it is the status that the code has then, unless an entry has changed it since.
    """
    if salt is None and (identity or holder_key):
        raise Usage("without the salt from the applicant's receipt, nobody can verify whose row it is")
    content = content_of(file)
    opening = None if salt is None else (salt, identity, holder_key)
    requested_ms = None if now_ms is None else time_ms(now_ms)
    facts = json.loads(_cairn.verify(content, chain_id, opening, requested_ms, time_ms(None)))
    return (NamedValue if facts["kind"] == "kv" else Proof)(content, facts)


def hash_document(document: bytes | File) -> str:
    """The hash with which a document is recorded as evidence, of its bytes or of the file with this path."""
    if isinstance(document, bytes):
        return _cairn.hash_bytes(document)
    return _cairn.hash_file(document)
