"""Proofs, which anybody can verify offline with the ledger's chain id."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, fields
from typing import TYPE_CHECKING, Any, Generic, Literal, TypeVar

from . import _cairn
from ._given import File, content_of, time_ms
from ._objects import Version
from .errors import NotFound, Refused, Usage

if TYPE_CHECKING:
    # Base classes below use two of these.
    from ._facts import CertificateFacts, NamedVersion, ProvenNameFacts, ProvenPastFacts, ValuesFacts  # noqa: F401

Facts = TypeVar("Facts", bound=Mapping[str, Any])

#: The states in which the proof of a past value shows neither a version nor an absence.
_UNCERTAIN = {
    "uncertain": "the proof does not show which version held at that time: read `state` first",
    "not-covered": "the proof does not cover that time: read `state` first",
    "no-question": "the file proves past versions: pass a time to `verify` as now_ms, or iterate over the versions",
}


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


class _Content:
    """Gives the value of a name only if it is proven, and is neither deleted nor missing from the proof."""

    facts: Any

    @property
    def value(self) -> bytes | None:
        """The value, or None if the name is proven to have no version.

        Raises `Refused` if the value is deleted, withheld, erased or uncertain.
        """
        self._expect_certain()
        state = self.facts["state"]
        if state == "no-author":
            raise NotFound(f"{self.facts['author']} is no author's id")
        if state == "deleted":
            raise Refused(f"the name was deleted in version {self.version}: read `state` first", "VALUE_DELETED")
        if state in ("withheld", "erased"):
            message = f"version {self.version} exists, but its value is {state}: read `state` first"
            raise Refused(message, f"VALUE_{state.upper()}")
        digits = self.facts["value"]
        return None if digits is None else bytes.fromhex(digits)

    @property
    def text(self) -> str | None:
        """Like `value`, but decoded as UTF-8. Raises `Usage` if the value is not valid UTF-8."""
        text: str | None = self.facts["text"]
        if self.value is not None and text is None:
            raise Usage(f"version {self.version} is no text: read `value`")
        return text

    @property
    def version(self) -> int:
        """The number of the version, or 0 if the name has none. Raises `Refused` if the version is uncertain."""
        self._expect_certain()
        version: int = self.facts["version"]
        return version

    @property
    def reason(self) -> str | None:
        """Why the name was deleted. None if it was not, or if the reason is empty, withheld or erased."""
        reason: str | None = self.facts["reason"]
        return reason

    def _expect_certain(self) -> None:
        why = _UNCERTAIN.get(self.facts["state"])
        if why is not None:
            raise Refused(why, "VALUE_UNCERTAIN")


class _NameProof(_Content, Proof[Facts]):
    """What the proofs of a latest and of a past version have in common."""

    facts: Facts

    @property
    def author_revoked(self) -> bool:
        """Whether the author's key is revoked. If the key was stolen, the thief may have written the value."""
        return bool(self["author_revoked"])

    @property
    def approver(self) -> str | None:
        """The id of the approver, who is required to co-sign every version and has done so. None if there is no approver.
        """
        approver: str | None = self["approver"]
        return approver

    @property
    def approver_name(self) -> str | None:
        """The approver's name."""
        name: str | None = self["approver_name"]
        return name

    def __iter__(self) -> Iterator[Version]:
        return map(version_of, self["versions"])


class NamedValue(_NameProof["ProvenNameFacts"]):
    """The proof of the latest version of a name, or the proof that the name has no value.

    Iterating over the object yields the versions in the proof, oldest first.
    """

    @property
    def state(self) -> Literal["present", "deleted", "withheld", "erased", "absent", "no-author"]:
        """The state of the latest value. The proof contains the value only if the state is "present"."""
        return self.facts["state"]


class PastValue(_NameProof["ProvenPastFacts"]):
    """The proof of the version that a name had at a past time, or of a version with a given number.

    Iterating over the object yields that version. If the state is "uncertain", it yields all versions that may have held.
    `facts["periods"]` says from when until when each version certainly held.
    """

    @property
    def state(self) -> str:
        """Like the state of a `NamedValue`, or "uncertain" if the proof does not show which version held at the time.

        After `verify`, the state is "no-question" without `now_ms`, and "not-covered" if the file is about another time.
        """
        return self.facts["state"]


@dataclass(frozen=True)
class Value(_Content):
    """The latest version of one name in the result of `Ledger.get_many`."""

    #: The name, and the keys of its latest version.
    facts: NamedVersion

    @property
    def state(self) -> Literal["present", "deleted", "withheld", "erased", "absent", "no-author"]:
        """The state of the latest value. There is a value only if the state is "present"."""
        return self.facts["state"]


@dataclass(frozen=True)
class Values:
    """The latest versions of several names, which are all proven under one certificate."""

    #: The author's id and name, and whether the author's key is revoked.
    author: str
    author_name: str
    author_revoked: bool
    #: The id and the name of the approver, or None if the author has no approver.
    approver: str | None
    approver_name: str | None
    #: By name. Every requested name is present, even if it has no value.
    values: dict[str, Value]
    certificate: CertificateFacts


def decoded(proven: tuple[bytes, str]) -> tuple[bytes, Any]:
    """The file and the facts of a proof from the native module."""
    file, facts = proven
    return file, json.loads(facts)


def values_of(facts: ValuesFacts) -> Values:
    """The values with these facts."""
    known: dict[str, Any] = {**facts, "values": {value["name"]: Value(value) for value in facts["values"]}}
    return Values(**{field.name: known[field.name] for field in fields(Values)})


def version_of(facts: Mapping[str, Any]) -> Version:
    """The version with these facts."""
    known = {field.name: facts[field.name] for field in fields(Version)}
    # The versions of one transaction share these, which saves memory in a long listing.
    known.update({key: sys.intern(facts[key]) for key in ("entry_id", "signed_by")})
    return Version(**{**known, "value": facts["value"] and bytes.fromhex(facts["value"])})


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

    For the proof of a name in a register, the result is a `NamedValue`. For the proof of a past value, it is a `PastValue`.
    Such a file does not contain the time that was requested, so pass the time as `now_ms`.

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
    classes: dict[str, type[Proof[Any]]] = {"kv": NamedValue, "kv-past": PastValue}
    return classes.get(facts["kind"], Proof)(content, facts)


def hash_document(document: bytes | File) -> str:
    """Returns the hash under which a document is recorded. `document` is the content or the path of the document."""
    if isinstance(document, bytes):
        return _cairn.hash_bytes(document)
    return _cairn.hash_file(document)
