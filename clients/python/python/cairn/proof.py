"""Proofs, which anybody can verify offline with the ledger's chain id."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from . import _cairn
from ._given import File, content_of, time_ms
from .errors import Usage


class Proof:
    """A verified proof, with its file."""

    def __init__(self, file: bytes, facts: dict[str, Any]) -> None:
        #: The proof file, for anybody who wants to verify it.
        self.file = file
        #: What is proven. docs/clients.md lists the keys.
        self.facts = facts

    def save(self, path: File) -> None:
        """Writes the proof file."""
        Path(path).write_bytes(self.file)

    @property
    def value(self) -> Any | None:
        """The proven value of the ledger's map. None: it is proven that there is none.

        Only proofs of the kind "map" have it. It is the stored record: for a health code, use `effective_status`.
        """
        return self.facts["value"]

    @property
    def effective_status(self) -> str:
        """A health code's status when the proof was verified, after lapse and expiry.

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

    What depends on the time, such as a code's effective status, is stated for now, or for `now_ms`.
    """
    if salt is None and (identity or holder_key):
        raise Usage("without the salt from the applicant's receipt, nobody can verify whose row it is")
    content = content_of(file)
    opening = None if salt is None else (salt, identity, holder_key)
    return Proof(content, json.loads(_cairn.verify(content, chain_id, opening, time_ms(now_ms))))


def hash_document(document: bytes | File) -> str:
    """The hash with which a document is recorded as evidence, of its bytes or of the file with this path."""
    if isinstance(document, bytes):
        return _cairn.hash_bytes(document)
    return _cairn.hash_file(document)
