"""The part of a session that writes to registers and reads them."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Literal, Optional, Union, overload

from ._cairn import Key
from ._connection import Connection
from ._given import Time, milliseconds, not_negative, value_of, whole_number
from ._objects import Change, Written
from .entry import Entry
from .errors import Refused, Usage
from .listing import Listing, Pages, listing_of
from .proof import NamedValue, PastValue, Values, decoded, values_of
from .register import Delete, Write, change_of, written_of
from .watch import Watch

#: A name, its value, whether that is public, and the expected version. Or a name, the reason for its deletion, and the
#: expected version.
_Row = Union[tuple[str, bytes, bool, Optional[int]], tuple[str, str, Optional[int]]]


@dataclass(frozen=True)
class _Put:
    """The arguments of a put, a list or a transaction."""

    rows: list[_Row]
    conditions: list[tuple[str, int]]
    mode: Literal["single", "list", "transaction"]
    idempotency_key: str | None
    allow_confusable: bool
    allow_unerasable: bool
    allow_guessable: bool

    def __post_init__(self) -> None:
        _idempotency_key(self.idempotency_key)


@dataclass(frozen=True)
class _Read:
    """Whose register is read, and how."""

    author: str
    own_key: Key | None
    allow_revoked: bool


@dataclass(frozen=True)
class _Search:
    """The arguments of a listing or a watch."""

    author: str
    prefix: str
    own_key: Key | None
    allow_revoked: bool
    without_index: bool
    trust_one_index: bool


class Registers(Connection):
    """The methods of `Ledger` for registers (key-value stores)."""

    def put(
        self,
        name: str,
        value: str | bytes,
        key: Key,
        *,
        public: bool,
        if_version: int | None = None,
        idempotency_key: str | None = None,
        allow_confusable: bool = False,
        allow_unerasable: bool = False,
        allow_guessable: bool = False,
    ) -> Written:
        """Writes a value to a name in the author's register (key-value store), and waits until the write is certified.

        With `public=True`, everybody can read the name and the value, permanently. Otherwise, only the author, the author's
        approver, auditors and node operators can read the value, and the value can be erased. Names can be guessed, so keep
        personal data out of them.

        For compare-and-swap, pass `if_version`: the version that the value replaces, or 0 for a new name. The call then
        succeeds only if it writes the next version itself. Without `if_version`, nothing is recorded if the latest version
        already has this value. Confirming that takes up to 3 s.

        An `idempotency_key` identifies the request, and makes the call safe to repeat after `Unknown`, also from another
        process. If an earlier call with this key has recorded the value, the repetition returns that version. Like a name,
        the key can be guessed.

        Raises `Refused` with one of these reasons:
        - "VERSION_CONFLICT": `if_version` is not the latest version, or another writer took the next version first.
        - "IDEMPOTENCY_KEY_USED": an earlier call has used the idempotency key for another request.
        - "VALUE_RESTRICTED": the value is public, the latest version is restricted, and there is no `if_version`.
        - "NAME_CONFUSABLE": the name is new, and looks like an existing name. `allow_confusable=True` creates it anyway.
        - "NAME_GUESSABLE": the name is new and restricted, and contains an identity number, a mobile number or an email
          address. `allow_guessable=True` creates it anyway.
        - "LEDGER_CANNOT_ERASE": the value is restricted, and the ledger has no granters. `allow_unerasable=True` writes it
          anyway.
        """
        if not isinstance(public, bool):
            raise Usage("public must be True or False")
        rows = _rows([Write(name, value, if_version)], public)
        request = _Put(rows, [], "single", idempotency_key, allow_confusable, allow_unerasable, allow_guessable)
        (written,) = written_of(self._session.put(request, key))
        return written

    def put_many(
        self,
        values: Mapping[str, str | bytes],
        key: Key,
        *,
        public: bool,
        if_versions: Mapping[str, int] | None = None,
        idempotency_key: str | None = None,
        allow_confusable: bool = False,
        allow_unerasable: bool = False,
        allow_guessable: bool = False,
    ) -> dict[str, Written]:
        """Like `put`, but for many names. The call is not atomic.

        If some names conflict, the other values are still recorded, and the error's `names` lists the names that were not
        written. A name that already has its value gets no new version, even if it is in `if_versions`. An outdated version
        is a conflict, even if the value is equal. A deleted name gets a value only if it is in `if_versions`.
        """
        if not isinstance(values, Mapping) or not all(isinstance(name, str) for name in values):
            raise Usage("the values must be a dictionary, and each name a text")
        if not isinstance(public, bool):
            raise Usage("public must be True or False")
        expected = {name: not_negative("if_version", version) for name, version in (if_versions or {}).items()}
        if expected.keys() - values.keys():
            raise Usage("if_versions has a name that is not among the values")
        rows: list[_Row] = [(name, value_of(name, value), public, expected.get(name)) for name, value in values.items()]
        request = _Put(rows, [], "list", idempotency_key, allow_confusable, allow_unerasable, allow_guessable)
        return dict(zip(values, written_of(self._session.put(request, key))))

    def delete(
        self,
        name: str,
        key: Key,
        *,
        reason: str = "",
        if_version: int | None = None,
        idempotency_key: str | None = None,
    ) -> Written:
        """Deletes a name, and waits until the deletion is certified. Requires edition 11.

        The deletion is the name's next version. It erases nothing, so `history` still proves the earlier values. The
        `reason` has at most 1,000 bytes, and is public if the value that the deletion replaces is public.

        `if_version` and `idempotency_key` work as in `put`. Without `if_version`, nothing is recorded if the name is
        deleted already. Raises `Refused` with the reason "NAME_ABSENT" if the name was never written.
        """
        deletion = (*_deletion(Delete(name, reason, if_version)), _idempotency_key(idempotency_key))
        try:
            return Written(**json.loads(self._session.delete(deletion, key)))
        except Refused as refused:
            refused.names = (name,)
            raise

    def transaction(
        self,
        writes: Sequence[Write | Delete],
        key: Key,
        *,
        public: bool | None = None,
        require: Mapping[str, int] | None = None,
        idempotency_key: str | None = None,
        allow_confusable: bool = False,
        allow_unerasable: bool = False,
        allow_guessable: bool = False,
    ) -> dict[str, Written]:
        """Writes up to 1,000 names atomically, in one entry. Requires edition 10.

        `public` applies to the writes that do not set `public` themselves. Pass an `idempotency_key` to make the
        call safe to repeat after `Unknown`, as for `put`.

        `require` maps other names to the versions that they must have. Version 0 means that the name was never written.
        These conditions count towards the 1,000 names. Conditions and deletions require edition 11.

        Raises `Refused` for the same reasons as `put` and `delete`. After "VERSION_CONFLICT", the error's `names` lists all
        conflicting names.
        """
        allowed = (allow_confusable, allow_unerasable, allow_guessable)
        request = _Put(_rows(writes, public), _conditions(require), "transaction", idempotency_key, *allowed)
        results = written_of(self._session.put(request, key))
        return {write.name: written for write, written in zip(writes, results)}

    def draft_transaction(
        self,
        writes: Sequence[Write | Delete],
        key: Key,
        *,
        public: bool | None = None,
        require: Mapping[str, int] | None = None,
        idempotency_key: str | None = None,
        allow_confusable: bool = False,
        allow_unerasable: bool = False,
        allow_guessable: bool = False,
    ) -> Entry | None:
        """Like `transaction`, but returns the signed entry without submitting it. Use this if the author has an approver.

        Pass the entry to `send_draft`, or save it as a file for the approver. Returns None if the transaction needs no
        entry.
        """
        allowed = (allow_confusable, allow_unerasable, allow_guessable)
        request = _Put(_rows(writes, public), _conditions(require), "transaction", idempotency_key, *allowed)
        content = self._session.draft_transaction(request, key)
        return None if content is None else Entry(content)

    @overload
    def get(self, author: str, name: str, *, own_key: Key | None = ..., allow_revoked: bool = ...) -> NamedValue: ...
    @overload
    def get(
        self, author: str, name: str, *, at: Time, own_key: Key | None = ..., allow_revoked: bool = ...
    ) -> PastValue: ...
    @overload
    def get(
        self, author: str, name: str, *, version: int, own_key: Key | None = ..., allow_revoked: bool = ...
    ) -> PastValue: ...
    def get(
        self,
        author: str,
        name: str,
        *,
        at: Time | None = None,
        version: int | None = None,
        own_key: Key | None = None,
        allow_revoked: bool = False,
    ) -> NamedValue | PastValue:
        """Returns the proof of the latest version of a name, or the proof that the name has no value.

        `author` is an author's id, or any of the author's keys.

        With `at`, the call proves what the name had at that time. Pass a `datetime` with a time zone, or milliseconds since
        1970. Close to a change, the `state` of the result is "uncertain". With `version`, the call proves that version, and
        raises `NotFound` with the cause "VERSION_NOT_FOUND" if the name has no such version.

        To read your own restricted values, pass your current key as `own_key`. The node must use TLS, or run on this host.

        If the author's key is revoked, the call raises `Refused` with the reason "AUTHOR_REVOKED", unless `allow_revoked`
        is true.
        """
        read = _Read(author, own_key, allow_revoked)
        if at is not None and version is not None:
            raise Usage("pass either at or version, not both")
        if at is not None:
            return PastValue(*decoded(self._session.prove_time(read, name, milliseconds("at", at))))
        if version is not None:
            return PastValue(*decoded(self._session.prove_version(read, name, whole_number("version", version))))
        return NamedValue(*decoded(self._session.prove_name(read, name, False)))

    def get_many(
        self, author: str, names: Sequence[str], *, own_key: Key | None = None, allow_revoked: bool = False
    ) -> Values:
        """Reads the latest versions of 1 to 1,000 names under one certificate, so all values are from the same moment.

        The options work as in `get`.
        """
        if isinstance(names, str) or not isinstance(names, Sequence) or not all(isinstance(name, str) for name in names):
            raise Usage("the names must be a list, and each name a text")
        return values_of(json.loads(self._session.get_many(_Read(author, own_key, allow_revoked), names)))

    def history(self, author: str, name: str, *, own_key: Key | None = None, allow_revoked: bool = False) -> NamedValue:
        """Like `get`, but also returns all earlier versions, with a proof that no version is missing."""
        return NamedValue(*decoded(self._session.prove_name(_Read(author, own_key, allow_revoked), name, True)))

    def cover(self, leaf_index: int) -> None:
        """Makes all later reads of this session include the write at `leaf_index`, as if the session had written it.

        Pass the `leaf_index` that another process got for its write. Local reads then cannot miss that write. The call
        waits until a node has certified the leaf, and raises `Unknown` if none has by the timeout.
        """
        self._session.cover(whole_number("leaf_index", leaf_index))

    def list_values(
        self,
        author: str,
        prefix: str = "",
        *,
        own_key: Key | None = None,
        allow_revoked: bool = False,
        without_index: bool = False,
        trust_one_index: bool = False,
        allow_incomplete: bool = False,
    ) -> Listing:
        """Lists the latest values of the names that start with `prefix` in an author's register, without deleted names.

        The listing's `rests_on` gives the evidence that no name is missing. One node proves that for the names that were
        created from edition 11 on.

        For older names, a listing needs the indexes of two institutions, and reads the log without them. If much of the log
        is unread, the call raises a `CairnError` with the cause "TOO_FEW_INDEXES" instead. `without_index=True` reads the
        whole log, however long it is. `trust_one_index=True` accepts the index of a single institution, which can then omit
        a name unnoticed.

        A complete listing reads the whole register, whatever the prefix. With a prefix and `allow_incomplete=True`, the
        call reads only the public values under the prefix, and the node can omit a name unnoticed.
        """
        search = _Search(author, prefix, own_key, allow_revoked, without_index, trust_one_index)
        return listing_of(self._session.list_values(search, allow_incomplete))

    def list_pages(
        self,
        author: str,
        prefix: str = "",
        *,
        own_key: Key | None = None,
        allow_revoked: bool = False,
        without_index: bool = False,
        trust_one_index: bool = False,
        allow_incomplete: bool = False,
    ) -> Pages:
        """Like `list_values`, but yields the values in pages, so that a large register need not fit into memory.

        Each value is proven when it is yielded. That no name is missing is known only when the iteration has ended without
        an exception.
        """
        search = _Search(author, prefix, own_key, allow_revoked, without_index, trust_one_index)
        return Pages(self._session.list_pages(search, allow_incomplete))

    def watch(
        self,
        author: str,
        prefix: str = "",
        *,
        cursor: str | None = None,
        own_key: Key | None = None,
        allow_revoked: bool = False,
        without_index: bool = False,
        trust_one_index: bool = False,
    ) -> Watch[Change]:
        """Yields each verified change of an author's register in log order, until it is closed. A transaction is one change.

        The watch starts at the author's first write, or after the change with the specified `cursor`. Withheld and erased
        versions do not reveal a name, so the watch delivers them regardless of `prefix`.

        `without_index` and `trust_one_index` work as in `list_values`.

        Raises `Unknown` if no node has a recent certificate. In that case, read from the watch again, or call `watch` with
        the last cursor that you stored.
        """
        search = _Search(author, prefix, own_key, allow_revoked, without_index, trust_one_index)
        closer = self._closer.child()

        def start(cursor: str | None) -> Iterator[tuple[Change, str]]:
            watch = self._session.watch(search, cursor, closer)
            changes = (change_of(json.loads(change)) for change in iter(watch.next_change, None))
            return ((change, change.cursor) for change in changes)

        return Watch(closer, start, cursor)


def _rows(writes: Sequence[Write | Delete], public: bool | None) -> list[_Row]:
    if not isinstance(writes, Sequence) or not writes or not all(isinstance(write, (Write, Delete)) for write in writes):
        raise Usage("the writes must be a list with at least one cairn.Write or cairn.Delete")
    return [_deletion(write) if isinstance(write, Delete) else _value(write, public) for write in writes]


def _value(write: Write, public: bool | None) -> tuple[str, bytes, bool, int | None]:
    is_public = public if write.public is None else write.public
    if not isinstance(is_public, bool):
        raise Usage(f"specify who may read {write.name!r}: public must be True or False, in the write or in the call")
    return _name(write.name), value_of(write.name, write.value), is_public, _if_version(write.if_version)


def _deletion(deletion: Delete) -> tuple[str, str, int | None]:
    if not isinstance(deletion.reason, str):
        raise Usage(f"the reason for deleting {deletion.name!r} must be a text")
    return _name(deletion.name), deletion.reason, _if_version(deletion.if_version)


def _conditions(require: Mapping[str, int] | None) -> list[tuple[str, int]]:
    if require is None:
        return []
    if not isinstance(require, Mapping):
        raise Usage("require must be a dictionary from names to versions")
    return [(_name(name), whole_number("a required version", version)) for name, version in require.items()]


def _name(name: str) -> str:
    if not isinstance(name, str):
        raise Usage("each name must be a text")
    return name


def _if_version(version: int | None) -> int | None:
    return None if version is None else not_negative("if_version", version)


def _idempotency_key(key: str | None) -> str | None:
    if not isinstance(key, (str, type(None))):
        raise Usage("idempotency_key must be a text, or None")
    return key
