"""Proofs, which anybody can verify offline with the ledger's chain id."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, fields
from typing import TYPE_CHECKING, Any, Generic, Literal, TypeVar

from . import _cairn
from ._given import File, content_of, time_ms
from ._objects import ListingSummary, Version
from .errors import NotFound, Refused, Usage

if TYPE_CHECKING:
    from ._facts import ProvenNameFacts  # noqa: F401 (a base class below uses it)

Facts = TypeVar("Facts", bound=Mapping[str, Any])


class Proof(Generic[Facts]):
    """A verified proof, and the proof file that contains it."""

    def __init__(self, file: bytes, facts: Facts) -> None:
        #: The content of the proof file, which anybody can verify offline.
        self.file = file
        #: The facts that the proof establishes. docs/reference/clients.md lists the keys.
        self.facts = facts

    def save(self, path: File) -> None:
        """Writes the proof file. Raises `FileExistsError` if that would replace a key or a similar file.

        If the proof contains a health code or restricted content, only the owner of the file can read it.
        """
        _cairn.save_proof(path, self.file, self.facts["chain_id"])

    @property
    def value(self) -> Any | None:
        """The proven value in the ledger's map, or None if the proof shows that the key has no value.

        Only proofs of the kind "map" have this property. The value is the stored record. For the status of a health code,
        use `effective_status` instead.
        """
        return self.facts["value"]

    @property
    def effective_status(self) -> str:
        """The status of a health code at the time `facts["at_ms"]`, taking lapse and expiry into account.

        The status is "green", "yellow", "red", "expired", "not-valid-yet" or "never-issued". Only proofs of health codes
        have this property.
        """
        status: str = self.facts["effective_status"]
        return status

    @property
    def latest_as_of_ms(self) -> int:
        """The time up to which the proven state is known to be the latest, in milliseconds since 1970."""
        certificate: dict[str, int] = self.facts["certificate"]
        return certificate["latest_as_of_ms"]

    def __getitem__(self, name: str) -> Any:
        return self.facts[name]

    def __repr__(self) -> str:
        return f"<cairn.Proof of kind {self.facts['kind']}>"


class NamedValue(Proof["ProvenNameFacts"]):
    """The proof of the latest version of a name, or the proof that the name has no value.

    Iterating over the object yields the versions in the proof, oldest first.
    """

    @property
    def version(self) -> int:
        """The number of the latest version, or 0 if the name has no value."""
        return self.facts["version"]

    @property
    def state(self) -> Literal["present", "withheld", "erased", "absent", "no-author"]:
        """The state of the latest value. The proof contains the value only if the state is "present"."""
        return self.facts["state"]

    @property
    def author_revoked(self) -> bool:
        """Whether the author's key is revoked. If the key was stolen, the thief may have written the value."""
        return self.facts["author_revoked"]

    @property
    def approver(self) -> str | None:
        """The id of the approver, who is required to co-sign every version and has done so. None if there is no approver.
        """
        return self.facts["approver"]

    @property
    def approver_name(self) -> str | None:
        """The approver's name."""
        return self.facts["approver_name"]

    @property
    def value(self) -> bytes | None:
        """The latest value, or None if the name is proven to have no value.

        Raises `Refused` if the value is withheld or erased.
        """
        if self.state == "no-author":
            raise NotFound(f"{self.facts['author']} is no author's id")
        if self.state in ("withheld", "erased"):
            message = f"version {self.version} exists, but its value is {self.state}: read `state` first"
            raise Refused(message, f"VALUE_{self.state.upper()}")
        digits = self.facts["value"]
        return None if digits is None else bytes.fromhex(digits)

    @property
    def text(self) -> str | None:
        """Like `value`, but decoded as UTF-8. Raises `Usage` if the value is not valid UTF-8."""
        text = self.facts["text"]
        if self.value is not None and text is None:
            raise Usage(f"version {self.version} is no text: read `value`")
        return text

    def __iter__(self) -> Iterator[Version]:
        return map(_version, self.facts["versions"])


def _version(facts: Mapping[str, Any]) -> Version:
    known = {field.name: facts[field.name] for field in fields(Version)}
    # The versions of one transaction share these, which saves memory in a long listing.
    known.update({key: sys.intern(facts[key]) for key in ("entry_id", "signed_by")})
    return Version(**{**known, "value": facts["value"] and bytes.fromhex(facts["value"])})


@dataclass(frozen=True)
class Listing(ListingSummary):
    """The current values in an author's register. Each value is proven to be the latest version of its name."""

    #: The latest versions, by name.
    values: dict[str, Version]


def listing_of(listing: _cairn.Listing) -> Listing:
    """Moves the values out of the native listing."""
    summary = json.loads(listing.summary())
    values = {value["name"]: _version(value) for value in map(json.loads, iter(listing.take_value, None))}
    return Listing(**summary, values=values)


def verify(
    file: bytes | File,
    chain_id: str,
    *,
    salt: str | None = None,
    identity: str = "",
    holder_key: str = "",
    now_ms: float | None = None,
) -> Proof[Any]:
    """Verifies a proof file offline. `file` is the content or the path of the file.

    For the proof of a name in a register, the result is a `NamedValue`.

    An applicant's proof is about a numbered row. To verify also that the row belongs to a particular person, pass `salt`
    and `identity` from the applicant's secret receipt, and `holder_key` if the secret receipt has one.

    By default, the effective status of a health code is the status at the proof's `latest_as_of_ms`, because the file
    cannot show later orders. With `now_ms`, the result is the status at that time, assuming that no later entry has changed
    the code.
    """
    if salt is None and (identity or holder_key):
        raise Usage("without the salt from the applicant's secret receipt, nobody can verify whose row it is")
    content = content_of(file)
    opening = None if salt is None else (salt, identity, holder_key)
    requested_ms = None if now_ms is None else time_ms(now_ms)
    facts = json.loads(_cairn.verify(content, chain_id, opening, requested_ms, time_ms(None)))
    return NamedValue(content, facts) if facts["kind"] == "kv" else Proof(content, facts)


def hash_document(document: bytes | File) -> str:
    """Returns the hash under which a document is recorded. `document` is the content or the path of the document."""
    if isinstance(document, bytes):
        return _cairn.hash_bytes(document)
    return _cairn.hash_file(document)
