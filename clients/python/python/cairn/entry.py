"""Signed entries that are not recorded yet, and their way through the inbox."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import _cairn
from ._cairn import Key, Session
from ._given import File


class Entry:
    """A signed entry that is not recorded yet. Others may have to approve it first."""

    def __init__(self, content: bytes) -> None:
        #: The canonical bytes.
        self.content = content
        #: The id under which the entry will be recorded.
        self.entry_id = Session.id_of(content)

    @staticmethod
    def load(path: File) -> Entry:
        """Reads a draft file that `cairn entry draft` or `save` wrote."""
        return Entry(_cairn.read_entry(Path(path).read_bytes()))

    def save(self, path: File) -> None:
        """Writes a draft file, which others can approve. Only the file's owner can read a draft with restricted values."""
        _cairn.save_draft(path, self.content)

    def approve(self, key: Key, chain_id: str) -> Entry:
        """Returns the entry with one more approval. Review `fields` before you sign an entry that somebody else wrote."""
        return Entry(_cairn.approve(self.content, chain_id, key))

    @property
    def fields(self) -> dict[str, Any]:
        """The content of the entry: the envelope, the body and the signatures.

        `public_fields` lists the fields of `body` that everybody can read once the entry is recorded. The body of a
        transaction has only hashes. Its names and values are in `writes`, where `is_public` says who can read each,
        and `is_deletion` marks a deletion. Its conditions are in `body["conditions"]`, each with the `hash_name` of a name.
        """
        fields: dict[str, Any] = json.loads(_cairn.show_entry(self.content))
        return fields

    def __repr__(self) -> str:
        return f"<cairn.Entry {self.entry_id}>"


@dataclass(frozen=True)
class WaitingDraft:
    """A draft in the inbox that can still be recorded."""

    entry_id: str
    #: The id and the registered name of the draft's author.
    sender: str
    sender_name: str
    #: The draft, with all approvals so far. Review its `fields` before you sign it.
    entry: Entry


@dataclass(frozen=True)
class SignedDraft:
    """What became of a draft after an approval."""

    entry_id: str
    #: Whether the entry is certified. Otherwise the approval was sent to the other signers.
    is_recorded: bool
    #: The entry's index in the log, or None if the entry is not recorded.
    leaf_index: int | None
    #: A description of each approval that the draft still needs.
    awaited: list[str]
