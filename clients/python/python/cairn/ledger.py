"""Records entries, and reads what is recorded."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

from . import _cairn
from ._cairn import Key, PageReader, Session
from ._given import File, content_of, json_of, not_negative, value_of
from .errors import Usage
from .proof import Listing, NamedValue, Proof, listing_of
from .register import Change, Write, Written, change_of

#: How many entries are read at once.
PAGE = 500


@dataclass(frozen=True)
class Status:
    """The state of an entry. "certified" is proven."""

    entry_id: str
    #: A certified entry is recorded for ever. Of an unknown one, the node knows nothing.
    state: Literal["unknown", "pending", "committed", "certified", "rejected"]
    #: The entry's place in the log, from 0. It has a meaning only if the entry is committed or certified.
    leaf_index: int
    #: Of the entry's block.
    height: int
    #: Why it was rejected, such as "EVIDENCE_EXISTS", or "".
    reason: str
    detail: str
    #: Whether this call of `record` or `submit` recorded the entry. False: an earlier one did.
    is_new: bool = field(default=False, compare=False)


def _status(text: str) -> Status:
    # The JSON of a rejected entry has no leaf index.
    return Status(**{"leaf_index": 0, **json.loads(text)})


def _proof(proven: tuple[bytes, str]) -> Proof:
    file, facts = proven
    return Proof(file, json.loads(facts))


def _bytes(digits: str) -> bytes:
    try:
        return bytes.fromhex(digits)
    except ValueError:
        raise Usage(f"{digits!r} must be hex digits, two for each byte") from None


def _id(what: str, digits: str) -> bytes:
    """The bytes of an id. If it is not complete, the ledger would prove that nothing has it."""
    content = _bytes(digits)
    if len(content) != 32:
        raise Usage(f"{what} must be 64 hex digits, not {2 * len(content)}")
    return content


def _values(writes: Sequence[Write], public: bool | None) -> list[tuple[str, bytes, bool, int | None]]:
    if not isinstance(writes, Sequence) or not writes or not all(isinstance(write, Write) for write in writes):
        raise Usage("the writes must be a list with at least one cairn.Write")
    values = []
    for write in writes:
        is_public = public if write.public is None else write.public
        if not isinstance(is_public, bool):
            raise Usage(f"say who may read {write.name!r}: public must be True or False, in the write or in the call")
        if not isinstance(write.name, str):
            raise Usage("each name must be a text")
        expected = None if write.if_version is None else not_negative("if_version", write.if_version)
        values.append((write.name, value_of(write.name, write.value), is_public, expected))
    return values


class Entry:
    """A signed entry that is not recorded yet. Others may have to approve it first."""

    def __init__(self, content: bytes) -> None:
        #: The canonical bytes.
        self.content = content
        #: The id, under which the entry will be recorded.
        self.entry_id = Session.id_of(content)

    @staticmethod
    def load(path: File) -> Entry:
        """Reads a draft file, as `cairn entry draft` and `save` write it."""
        return Entry(_cairn.read_entry(Path(path).read_bytes()))

    def save(self, path: File) -> None:
        """Writes a draft file, which others can approve. If it has restricted values, only its owner can read it."""
        _cairn.save_draft(path, self.content)

    def approve(self, key: Key, chain_id: str) -> Entry:
        """The entry with one more approval. Read `fields` before you sign what somebody else wrote."""
        return Entry(_cairn.approve(self.content, chain_id, key))

    @property
    def fields(self) -> dict[str, Any]:
        """What the entry says: its envelope, its body and its signatures.

        `public_fields` names the fields of the body that everybody can read once the entry is recorded.
        `writes` has the names and values of a transaction.
        """
        fields: dict[str, Any] = json.loads(_cairn.show_entry(self.content))
        return fields

    def __repr__(self) -> str:
        return f"<cairn.Entry {self.entry_id}>"


class Ledger:
    """A connection to the nodes of one ledger, from `connect`.

    If a node does not answer or is behind, the next one is asked, until the timeout. Threads may share a connection. A
    process that was forked may go on using it, and opens its own by itself.
    """

    def __init__(
        self,
        nodes: Sequence[str],
        chain_id: str,
        timeout: float,
        authority: bytes | None,
        identity: tuple[bytes, bytes] | None,
        max_age: float | None,
        replicas: Sequence[str] = (),
    ) -> None:
        self.chain_id = chain_id.strip()
        self._settings = (list(nodes), self.chain_id, (timeout, max_age), authority, identity, list(replicas))
        self._opened = (os.getpid(), Session.connect(*self._settings))

    @property
    def _session(self) -> Session:
        process, session = self._opened
        if process != os.getpid():
            session = Session.connect(*self._settings)
            self._opened = (os.getpid(), session)
        return session

    @property
    def name(self) -> str:
        """The ledger's name."""
        return self._session.name

    @property
    def node(self) -> str:
        """The node that is asked at present."""
        return self._session.node

    def __repr__(self) -> str:
        return f"<cairn.Ledger {self.chain_id}>"

    def record(
        self,
        kind: str,
        fields: Mapping[str, Any],
        key: Key,
        *,
        approvers: Sequence[Key] = (),
        public: bool | None = None,
        idempotency_key: str | None = None,
    ) -> Status:
        """Signs an entry, submits it, and waits until it is certified.

        `kind` and `fields` are those of `cairn entry new`; for "lottery-open", the fields may also be the keys of a rules
        file. `approvers` are the keys of others who approve the entry.

        Bodies that name people, such as health codes, are restricted: only auditors and the nodes' operators can read
        them. Others are public. `public=True` publishes a body of any kind, and `public=False` restricts it.

        An `idempotency_key` names the request, for example by a case number. All later calls with it and the same `key`
        return the first entry, with `is_new` false, or raise `Refused` if their fields differ. Without one, that holds
        only for equal calls within five minutes.
        """
        entry = (kind, json_of("the fields", fields), public)
        return _status(self._session.record(entry, key, list(approvers), idempotency_key))

    def sign(self, kind: str, fields: Mapping[str, Any], key: Key, *, public: bool | None = None) -> Entry:
        """Signs an entry as its author, without submitting it. Each call makes another entry.

        It can be recorded until the time in `fields["envelope"]["not_after_ms"]`. `public` is as for `record`.
        """
        return Entry(self._session.sign(kind, json_of("the fields", fields), public, key))

    def check(self, entry: Entry) -> list[str]:
        """Whose approvals an entry lacks, in words. Raises `Refused` if the rules would reject it for another reason."""
        return self._session.check(entry.content)

    def submit(self, entry: Entry) -> Status:
        """Submits a signed entry, and waits until it is certified. It is recorded once, however often it is submitted."""
        return _status(self._session.submit(entry.content))

    def status(self, entry_id: str) -> Status:
        """The state of an entry. "certified" is proven, and `receipt` returns that proof."""
        return _status(self._session.status(entry_id))

    def receipt(self, entry: str | int) -> Proof:
        """Proves that an entry is recorded, by its id or its leaf index."""
        return _proof(self._session.prove_entry(str(entry)))

    def put(
        self,
        name: str,
        value: str | bytes,
        key: Key,
        *,
        public: bool,
        if_version: int | None = None,
        allow_confusable: bool = False,
        allow_unerasable: bool = False,
    ) -> Written:
        """Puts a value under one of the author's own names, and waits until it is certified.

        With `public=True`, everybody can read name and value for ever. Otherwise only auditors and the nodes' operators can
        read the value, and it can be erased. Names can be guessed, so keep personal data out of them.

        If the latest version has this value, nothing is recorded. Without `if_version`, it takes up to 3 s to be sure of that.
        `if_version` is the version that the value replaces, or 0 for a new name.

        Raises `Refused` with one of these reasons:
        - "VERSION_CONFLICT": `if_version` is not the latest version, or another value took the next version first.
        - "VALUE_RESTRICTED": the value is public, the latest version is restricted, and there is no `if_version`.
        - "NAME_CONFUSABLE": the name is new, and looks like an existing one. `allow_confusable=True` creates it anyway.
        - "LEDGER_CANNOT_ERASE": the value is restricted, and the ledger has no granters. `allow_unerasable=True` puts it anyway.
        """
        if_versions = {} if if_version is None else {name: if_version}
        written = self.put_many(
            {name: value},
            key,
            public=public,
            if_versions=if_versions,
            allow_confusable=allow_confusable,
            allow_unerasable=allow_unerasable,
        )
        return written[name]

    def put_many(
        self,
        values: Mapping[str, str | bytes],
        key: Key,
        *,
        public: bool,
        if_versions: Mapping[str, int] | None = None,
        allow_confusable: bool = False,
        allow_unerasable: bool = False,
    ) -> dict[str, Written]:
        """Like `put` for many names. After a conflict, the others are recorded, and the error has the `names` that were not."""
        if not isinstance(values, Mapping) or not all(isinstance(name, str) for name in values):
            raise Usage("the values must be a dictionary, and each name a text")
        if not isinstance(public, bool):
            raise Usage("public must be True or False")
        expected = {name: not_negative("if_version", version) for name, version in (if_versions or {}).items()}
        if expected.keys() - values.keys():
            raise Usage("if_versions has a name that is not among the values")
        puts = [(name, value_of(name, value), public, expected.get(name)) for name, value in values.items()]
        results = self._session.put(puts, False, (allow_confusable, allow_unerasable), key)
        return {name: Written(*written) for name, written in zip(values, results)}

    def transaction(
        self,
        writes: Sequence[Write],
        key: Key,
        *,
        public: bool | None = None,
        allow_confusable: bool = False,
        allow_unerasable: bool = False,
    ) -> dict[str, Written]:
        """Writes up to 1,000 names in one entry, or none of them. The ledger needs edition 10.

        `public` applies to the writes that do not have their own. If this transaction is recorded already, nothing is
        recorded again, so it is safe to repeat a call after `Unknown`.

        Raises `Refused` like `put`. After "VERSION_CONFLICT", the error has all `names` that caused the conflict.
        """
        results = self._session.put(_values(writes, public), True, (allow_confusable, allow_unerasable), key)
        return {write.name: Written(*written) for write, written in zip(writes, results)}

    def draft_transaction(
        self,
        writes: Sequence[Write],
        key: Key,
        *,
        public: bool | None = None,
        allow_confusable: bool = False,
        allow_unerasable: bool = False,
    ) -> Entry | None:
        """Signs the entry of `transaction` without submitting it, for an author that has an approver.

        The approver calls `approve`, and then anybody can `submit` the entry. None: the register has all values already.
        """
        content = self._session.draft_transaction(_values(writes, public), (allow_confusable, allow_unerasable), key)
        return None if content is None else Entry(content)

    def get(self, author: str, name: str, *, own_key: Key | None = None, allow_revoked: bool = False) -> NamedValue:
        """Proves the latest version under a name, or that there is none. `author` is an author's id, or one of its keys.

        With its present key as `own_key`, an author reads its restricted values. The node needs TLS, or is on this machine.
        If the author's key is revoked, raises `Refused` with the reason "AUTHOR_REVOKED", unless `allow_revoked` is true.
        """
        return self._named(author, name, False, own_key, allow_revoked)

    def history(self, author: str, name: str, *, own_key: Key | None = None, allow_revoked: bool = False) -> NamedValue:
        """Like `get`, with all earlier versions and the proof that none is missing."""
        return self._named(author, name, True, own_key, allow_revoked)

    def list_values(self, author: str, prefix: str = "", *, own_key: Key | None = None, allow_revoked: bool = False) -> Listing:
        """Lists the latest values of an author whose names begin with `prefix`. `rests_on` says why no name is missing."""
        return listing_of(self._session.list_values(author, prefix, own_key, allow_revoked))

    def watch(
        self,
        author: str,
        prefix: str = "",
        *,
        cursor: str | None = None,
        own_key: Key | None = None,
        allow_revoked: bool = False,
    ) -> Iterator[Change]:
        """Each verified change of an author's register, in the order of the log, for ever. A transaction is one change.

        It begins with the author's first write, or after the change with this `cursor`. Withheld and erased versions
        show no name, so they are delivered whatever the `prefix`.

        Raises `Unknown` if no node has a recent certificate. Then watch again with the last cursor that you stored.
        """
        watch = self._session.watch(author, (prefix, cursor), own_key, allow_revoked)
        return (change_of(json.loads(change)) for change in iter(watch.next_change, None))

    def _named(self, author: str, name: str, is_history: bool, own_key: Key | None, allow_revoked: bool) -> NamedValue:
        proof = _proof(self._session.prove_name(author, name, is_history, own_key, allow_revoked))
        return NamedValue(proof.file, proof.facts)

    def code(self, code: str) -> Proof:
        """Proves a health code's `effective_status`. `value` is the stored record, or None if it was never issued."""
        return self.value("code", _id("a health code", code))

    def lottery(self, lottery_id: str) -> Proof:
        """Proves the state of a lottery, or that there is none."""
        return self.value("lottery", _id("the lottery's id", lottery_id))

    def document(self, document_hash: str) -> Proof:
        """Proves that a document is recorded as evidence, or that it is not. See `hash_document`."""
        return self.value("evidence", _id("the document's hash", document_hash))

    def applicant(self, lottery_id: str, serial: int) -> Proof:
        """Proves the result of one row of a lottery. Serials count from 0."""
        return _proof(self._session.prove_applicant(lottery_id, not_negative("the serial", serial)))

    def value(self, namespace: str, key: str | bytes) -> Proof:
        """Proves a value of the ledger's map, or that a key has none.

        The key is given as bytes or as hex digits. docs/formats.md lists the namespaces with their keys. If one is
        misspelt, the proof is that there is no value.
        """
        content = _bytes(key) if isinstance(key, str) else key
        return _proof(self._session.prove_value(namespace, content))

    def trust_file(self, days: int = 30, *, previous: bytes | File | None = None) -> bytes:
        """The ledger's members, rejections and recognitions, with which a `Gate` verifies passes for so many days.

        `previous` is the gate's present file, as its bytes or its path. What that knew and the new one lacks is logged as a
        warning. If the members have rolled it back, `InvalidProof` is raised with the reason "FORK": keep it as evidence, and
        call again without it.
        """
        present = None if previous is None else content_of(previous)
        return self._session.trust_file(not_negative("days", days), present)

    def size(self) -> int:
        """How many entries are recorded. Whoever only wants new ones follows the log from there."""
        return self._session.size()

    def entries(self, start_leaf: int = 0, *, bodies: bool = True) -> Iterator[dict[str, Any]]:
        """All verified entries from a leaf on, up to the newest.

        Their keys are those of a receipt. `height` and `timestamp_ms`, the number and the time of the entry's block, are
        added as the node says them, without proof. `author_id` is proven. So is "erased" in `body_state`, and in the
        `state` of each of the `writes` to a register.

        Without `bodies`, less is transferred, and the `writes` of a transaction are None.

        If no node has a recent certificate, there may be more: then `Unknown` is raised after the last entry.
        """
        return self._entries(PageReader(), start_leaf, bodies)

    def _entries(self, reader: PageReader, start_leaf: int, bodies: bool) -> Iterator[dict[str, Any]]:
        start_leaf = not_negative("the leaf", start_leaf)
        while True:
            page, next_leaf = self._session.entries(reader, start_leaf, PAGE, bodies)
            yield from map(json.loads, page)
            if next_leaf == start_leaf:
                return
            start_leaf = next_leaf

    def follow(self, start_leaf: int = 0, *, bodies: bool = True, pause: float = 1.0) -> Iterator[dict[str, Any]]:
        """Like `entries`, but waits for new ones, for ever, and looks for them after each `pause` in seconds.

        To continue later, store `leaf_index` of the last entry, and begin with the leaf after it.
        """
        reader = PageReader()
        while True:
            for entry in self._entries(reader, start_leaf, bodies):
                start_leaf = entry["leaf_index"] + 1
                yield entry
            time.sleep(pause)


def _setting(name: str, given: str | None, variable: str) -> str:
    value = given or os.environ.get(variable, "")
    if not value:
        raise Usage(f"{name} is missing: give it to connect(), or set the environment variable {variable}")
    return value


def connect(
    nodes: str | Sequence[str] | None = None,
    chain_id: str | None = None,
    *,
    timeout: float = 60,
    max_age: float | None = 30,
    ca: File | None = None,
    certificate: tuple[File, File] | None = None,
    replicas: str | Sequence[str] | None = None,
) -> Ledger:
    """Connects to a ledger.

    `nodes` are addresses such as "notary.example:7401", "https://notary.example" or "unix:/var/lib/cairn/admin.sock", as
    a list or with commas between them. An address without a scheme means TLS unless it is loopback, so write "http://"
    for a node without TLS. `chain_id` is the ledger's id, from a source that you trust. The defaults are the
    environment variables CAIRN_NODE and CAIRN_CHAIN_ID, as for the CLI. `replicas`, or else
    CAIRN_REPLICA, are addresses of read replicas. They are asked first, and get no bodies of entries.

    `timeout` is how many seconds a call may take, with all its retries. A code's status, any other value of the ledger's
    map and the end of the log may change, so `Unknown` is raised if the newest certificate is older than `max_age`
    seconds; None accepts any age. `ca` is the file of a CA certificate, if a node's certificate is not known to the
    system, and `certificate` the files of a client certificate and its key.
    """
    if nodes is None or isinstance(nodes, str):
        nodes = _setting("the address of a node", nodes, "CAIRN_NODE").split(",")
    pinned = _setting("the chain id", chain_id, "CAIRN_CHAIN_ID")
    authority = None if ca is None else Path(ca).read_bytes()
    identity = None
    if certificate is not None:
        identity = (Path(certificate[0]).read_bytes(), Path(certificate[1]).read_bytes())
    if replicas is None:
        replicas = os.environ.get("CAIRN_REPLICA", "")
    named = replicas.split(",") if isinstance(replicas, str) else replicas
    replicas = [replica.strip() for replica in named if replica.strip()]
    return Ledger([node.strip() for node in nodes], pinned, timeout, authority, identity, max_age, replicas)
