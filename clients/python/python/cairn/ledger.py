"""Connects to a ledger, records entries, and reads recorded data with proofs."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from . import _cairn, _objects
from ._cairn import Closer, Key, PageReader, Session
from ._given import File, content_of, json_of, not_negative, value_of
from ._objects import Change, Written
from .errors import Usage
from .proof import Listing, NamedValue, Proof, listing_of
from .register import Write, change_of, written_of
from .watch import Watch

if TYPE_CHECKING:
    from typing_extensions import Self

    from ._facts import LoggedEntry, ProvenApplicantFacts, ProvenEntryFacts, ProvenMapFacts

#: How many entries are read at once.
PAGE = 500


@dataclass(frozen=True)
class Status(_objects.Status):
    """The status of an entry. Two statuses are equal whichever call has recorded the entry."""

    is_new: bool = field(default=False, compare=False)


def _status(text: str) -> Status:
    return Status(**json.loads(text))


def _proof(proven: tuple[bytes, str]) -> Proof[Any]:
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
            raise Usage(f"specify who may read {write.name!r}: public must be True or False, in the write or in the call")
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
        transaction has only hashes. Its names and values are in `writes`, where `is_public` says who can read each.
        """
        fields: dict[str, Any] = json.loads(_cairn.show_entry(self.content))
        return fields

    def __repr__(self) -> str:
        return f"<cairn.Entry {self.entry_id}>"


@dataclass(frozen=True)
class _Options:
    """The arguments of `connect`, with which a forked process connects again."""

    nodes: list[str]
    replicas: list[str]
    chain_id: str
    timeout: float
    max_age: float | None
    local: bool
    authority: bytes | None
    identity: tuple[bytes, bytes] | None = field(repr=False)


@dataclass(frozen=True)
class _Put:
    """The arguments of a put, a list or a transaction."""

    values: list[tuple[str, bytes, bool, int | None]]
    mode: Literal["single", "list", "transaction"]
    idempotency_key: str | None
    allow_confusable: bool
    allow_unerasable: bool
    allow_guessable: bool

    def __post_init__(self) -> None:
        if not isinstance(self.idempotency_key, (str, type(None))):
            raise Usage("idempotency_key must be a text, or None")


@dataclass(frozen=True)
class _Search:
    """The arguments of a listing or a watch."""

    author: str
    prefix: str
    own_key: Key | None
    allow_revoked: bool
    without_index: bool
    trust_one_index: bool


class Ledger:
    """A session with the nodes of one ledger. Call `connect` to create one. A `with` block closes the session at its end.

    If a node does not respond or is behind, the library fails over to the next node, until the timeout expires. A session
    is thread-safe. After a fork, the child process can keep using the session and its watches, which reconnect
    automatically.
    """

    def __init__(self, options: _Options) -> None:
        self.chain_id = options.chain_id
        self._options = options
        self._closer = Closer()
        #: By process id, because connections do not survive a fork.
        self._sessions = {os.getpid(): Session.connect(options, self._closer)}

    @property
    def _session(self) -> Session:
        session = self._sessions.get(os.getpid())
        if session is None:
            session = self._sessions.setdefault(os.getpid(), Session.connect(self._options, self._closer))
        if self._closer.is_closed:
            # `close` may have run while this process was connecting.
            session.close()
        return session

    def close(self) -> None:
        """Closes the session. Any thread or signal handler can call this.

        The session's watches end, and its other calls raise a `CairnError` with the cause "SESSION_CLOSED". If a write has
        sent its entry, its outcome is unknown. After a fork, the parent and the child each close only their own session.
        """
        self._closer.close()
        session = self._sessions.get(os.getpid())
        if session is not None:
            session.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_exception: object) -> None:
        self.close()

    @property
    def name(self) -> str:
        """The ledger's name."""
        return self._session.name

    @property
    def node(self) -> str:
        """The node that currently receives the requests."""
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
        erase_in_use: bool = False,
    ) -> Status:
        """Signs an entry, submits it, and waits until it is certified.

        `kind` and `fields` are the same as in `cairn entry new`. For "lottery-open", the fields may also be the keys of a
        rules file. `approvers` are the keys of the other authors who approve the entry.

        By default, bodies that identify people, such as health codes, are restricted: only auditors and node operators can
        read them. All other bodies are public. `public=True` publishes a body of any kind, and `public=False` restricts it.

        An `idempotency_key`, such as a case number, makes the call safe to retry at any time. Every later call with the
        same idempotency key and the same signing `key` returns the first entry, with `is_new` false. If the fields differ,
        the later call raises `Refused`. Without an idempotency key, the library detects only identical calls within five
        minutes.

        A "body-erasure" of a whole kind fails with the cause "BODIES_IN_USE" if it covers the latest value of a name, an
        undecided appeal, or the list of an order in force. `erase_in_use=True` erases those too.
        """
        entry = (kind, json_of("the fields", fields), public, erase_in_use)
        return _status(self._session.record(entry, key, list(approvers), idempotency_key))

    def sign(
        self, kind: str, fields: Mapping[str, Any], key: Key, *, public: bool | None = None, erase_in_use: bool = False
    ) -> Entry:
        """Signs an entry as the author, without submitting it. Each call creates a different entry.

        The entry can be recorded until the time in `fields["envelope"]["not_after_ms"]`. The options work as in `record`.
        """
        return Entry(self._session.sign((kind, json_of("the fields", fields), public, erase_in_use), key))

    def check(self, entry: Entry) -> list[str]:
        """Performs a dry run, and returns a description of each approval that the entry still needs.

        Raises `Refused` if the rules would reject the entry for another reason.
        """
        return self._session.check(entry.content)

    def submit(self, entry: Entry) -> Status:
        """Submits a signed entry, and waits until it is certified. A retry is safe, because an entry is recorded only once.
        """
        return _status(self._session.submit(entry.content))

    def status(self, entry_id: str) -> Status:
        """Returns the status of an entry. The state "certified" is verified, and `receipt` returns the proof."""
        return _status(self._session.status(entry_id))

    def receipt(self, entry: str | int) -> Proof[ProvenEntryFacts]:
        """Returns the proof that an entry is recorded. `entry` is an entry id or a leaf index."""
        return _proof(self._session.prove_entry(str(entry)))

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
        values = _values([Write(name, value, if_version)], public)
        request = _Put(values, "single", idempotency_key, allow_confusable, allow_unerasable, allow_guessable)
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
        is a conflict, even if the value is equal.
        """
        if not isinstance(values, Mapping) or not all(isinstance(name, str) for name in values):
            raise Usage("the values must be a dictionary, and each name a text")
        if not isinstance(public, bool):
            raise Usage("public must be True or False")
        expected = {name: not_negative("if_version", version) for name, version in (if_versions or {}).items()}
        if expected.keys() - values.keys():
            raise Usage("if_versions has a name that is not among the values")
        puts = [(name, value_of(name, value), public, expected.get(name)) for name, value in values.items()]
        request = _Put(puts, "list", idempotency_key, allow_confusable, allow_unerasable, allow_guessable)
        return dict(zip(values, written_of(self._session.put(request, key))))

    def transaction(
        self,
        writes: Sequence[Write],
        key: Key,
        *,
        public: bool | None = None,
        idempotency_key: str | None = None,
        allow_confusable: bool = False,
        allow_unerasable: bool = False,
        allow_guessable: bool = False,
    ) -> dict[str, Written]:
        """Writes up to 1,000 names atomically, in one entry. Requires edition 10.

        `public` applies to the writes that do not set `public` themselves. Pass an `idempotency_key` to make the
        call safe to repeat after `Unknown`, as for `put`.

        Raises `Refused` for the same reasons as `put`. After "VERSION_CONFLICT", the error's `names` lists all conflicting
        names.
        """
        values = _values(writes, public)
        request = _Put(values, "transaction", idempotency_key, allow_confusable, allow_unerasable, allow_guessable)
        results = written_of(self._session.put(request, key))
        return {write.name: written for write, written in zip(writes, results)}

    def draft_transaction(
        self,
        writes: Sequence[Write],
        key: Key,
        *,
        public: bool | None = None,
        idempotency_key: str | None = None,
        allow_confusable: bool = False,
        allow_unerasable: bool = False,
        allow_guessable: bool = False,
    ) -> Entry | None:
        """Like `transaction`, but returns the signed entry without submitting it. Use this if the author has an approver.

        The approver calls `approve`, and then anybody can `submit` the entry. Returns None if the transaction needs no
        entry.
        """
        values = _values(writes, public)
        request = _Put(values, "transaction", idempotency_key, allow_confusable, allow_unerasable, allow_guessable)
        content = self._session.draft_transaction(request, key)
        return None if content is None else Entry(content)

    def get(self, author: str, name: str, *, own_key: Key | None = None, allow_revoked: bool = False) -> NamedValue:
        """Returns the proof of the latest version of a name, or the proof that the name has no value.

        `author` is an author's id, or any of the author's keys.

        To read your own restricted values, pass your current key as `own_key`. The node must use TLS, or run on this host.

        If the author's key is revoked, the call raises `Refused` with the reason "AUTHOR_REVOKED", unless `allow_revoked`
        is true.
        """
        return self._named(author, name, False, own_key, allow_revoked)

    def history(self, author: str, name: str, *, own_key: Key | None = None, allow_revoked: bool = False) -> NamedValue:
        """Like `get`, but also returns all earlier versions, with a proof that no version is missing."""
        return self._named(author, name, True, own_key, allow_revoked)

    def list_values(
        self,
        author: str,
        prefix: str = "",
        *,
        own_key: Key | None = None,
        allow_revoked: bool = False,
        without_index: bool = False,
        trust_one_index: bool = False,
    ) -> Listing:
        """Lists the latest values of the names that start with `prefix` in an author's register.

        The listing's `rests_on` gives the evidence that no name is missing. By default, a listing needs the indexes of two
        institutions, and reads the log without them. If much of the log is unread, the call raises a `CairnError` with the
        cause "TOO_FEW_INDEXES" instead. `without_index=True` reads the whole log, however long it is.
        `trust_one_index=True` accepts the index of a single institution, which can then omit a name unnoticed.
        """
        search = _Search(author, prefix, own_key, allow_revoked, without_index, trust_one_index)
        return listing_of(self._session.list_values(search))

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

    def _named(self, author: str, name: str, is_history: bool, own_key: Key | None, allow_revoked: bool) -> NamedValue:
        proof = _proof(self._session.prove_name(author, name, is_history, own_key, allow_revoked))
        return NamedValue(proof.file, proof.facts)

    def code(self, code: str) -> Proof[ProvenMapFacts]:
        """Returns the proof of a health code's `effective_status`.

        The proof's `value` is the stored record, or None if the code was never issued.
        """
        return self.value("code", _id("a health code", code))

    def lottery(self, lottery_id: str) -> Proof[ProvenMapFacts]:
        """Returns the proof of a lottery's state, or the proof that there is no such lottery."""
        return self.value("lottery", _id("the lottery's id", lottery_id))

    def document(self, document_hash: str) -> Proof[ProvenMapFacts]:
        """Returns the proof that a document is recorded, or that it is not. `hash_document` computes the hash."""
        return self.value("evidence", _id("the document's hash", document_hash))

    def applicant(self, lottery_id: str, serial: int) -> Proof[ProvenApplicantFacts]:
        """Returns the proof of the result of one row in a lottery. Serials start at 0."""
        return _proof(self._session.prove_applicant(lottery_id, not_negative("the serial", serial)))

    def value(self, namespace: str, key: str | bytes) -> Proof[ProvenMapFacts]:
        """Returns the proof of a value in the ledger's map, or the proof that the key has no value.

        Pass the key as bytes or as hex digits. docs/spec/formats.md lists the namespaces and the keys of each.
        """
        content = _bytes(key) if isinstance(key, str) else key
        return _proof(self._session.prove_value(namespace, content))

    def trust_file(self, days: int = 30, *, previous: bytes | File | None = None) -> bytes:
        """Returns a trust file, with which a `Gate` verifies passes for the specified number of days.

        The file contains the ledger's members, rejections and recognitions.

        `previous` is the content or the path of the gate's current trust file. The library logs a warning about anything
        that the previous file contains and the new file lacks. If the members have rolled back the history in the previous
        file, the call raises `InvalidProof` with the reason "FORK". In that case, keep the previous file as evidence, and
        call again without it.
        """
        present = None if previous is None else content_of(previous)
        return self._session.trust_file(not_negative("days", days), present)

    def size(self) -> int:
        """Returns the number of recorded entries. To follow only new entries, pass this number as `start_leaf`."""
        return self._session.size()

    def entries(self, start_leaf: int = 0, *, bodies: bool = True) -> Iterator[LoggedEntry]:
        """Yields verified entries, from `start_leaf` to the newest entry.

        Each entry is a dictionary with the keys of a receipt, plus the `height` and `timestamp_ms` of the entry's block.
        These two values come from the node, and are not proven. `author_id` is proven. The state "erased" is also proven,
        both in `body_state` and in the `state` of each item of `writes`.

        With `bodies=False`, the node transfers less data, and the `writes` of a transaction are None.

        If no node has a recent certificate, newer entries may exist, so the iterator raises `Unknown` after the last entry.
        """
        return self._entries(PageReader(self._closer), start_leaf, bodies)

    def _entries(self, reader: PageReader, start_leaf: int, bodies: bool) -> Iterator[LoggedEntry]:
        start_leaf = not_negative("the leaf", start_leaf)
        while True:
            page, next_leaf = self._session.entries(reader, start_leaf, PAGE, bodies)
            yield from map(json.loads, page)
            if next_leaf == start_leaf:
                return
            start_leaf = next_leaf

    def follow(self, start_leaf: int = 0, *, bodies: bool = True, pause: float = 1.0) -> Watch[LoggedEntry]:
        """Like `entries`, but then waits for new entries until it is closed, polling every `pause` seconds.

        To resume later, store the `leaf_index` of the last entry, and start at the next leaf.
        """
        # As `watch` does, this fails if the session is closed already.
        self._closer.sleep(0)
        closer = self._closer.child()

        def start(next_leaf: int) -> Iterator[tuple[LoggedEntry, int]]:
            reader = PageReader(closer)
            while True:
                for entry in self._entries(reader, next_leaf, bodies):
                    next_leaf = entry["leaf_index"] + 1
                    yield entry, next_leaf
                closer.sleep(pause)

        return Watch(closer, start, start_leaf)


def _setting(name: str, given: str | None, variable: str) -> str:
    value = given or os.environ.get(variable, "")
    if not value:
        raise Usage(f"{name} is missing: pass it to connect(), or set the environment variable {variable}")
    return value


def connect(
    nodes: str | Sequence[str] | None = None,
    chain_id: str | None = None,
    *,
    timeout: float = 60,
    max_age: float | None = 30,
    local: bool = False,
    ca: File | None = None,
    certificate: tuple[File, File] | None = None,
    replicas: str | Sequence[str] | None = None,
) -> Ledger:
    """Connects to a ledger.

    `nodes` is a list of endpoints, or one string of comma-separated endpoints. Examples are "notary.example:7401",
    "https://notary.example" and "unix:/var/lib/cairn/admin.sock". An address without a scheme uses TLS unless it is a
    loopback address, so write "http://" for a node without TLS. `chain_id` is the ledger's id, which must come from a
    source that you trust. As in the CLI, the defaults are the environment variables CAIRN_NODE and CAIRN_CHAIN_ID.

    `replicas` lists the endpoints of read replicas, and defaults to CAIRN_REPLICA. The library queries replicas first, and
    never sends them the bodies of entries.

    `timeout` is the number of seconds that a call may take, including all retries. `math.inf` means no limit.

    `max_age` limits stale responses about data that can change: a health code's status, any other value in the ledger's
    map, and the end of the log. Such a read raises `Unknown` if the newest certificate is older than `max_age` seconds.
    None accepts any age.

    From edition 11, a read of a register or a document sees every write that was certified before the read began.
    `local=True` reads from a node's own state instead. A local read works without a quorum, but can miss the latest writes
    of other sessions. A `max_age` above 30 seconds, or None, implies local reads.

    `ca` is the path of a CA certificate, which you need if the system does not trust a node's TLS certificate. The default
    is CAIRN_CA. For mutual TLS, `certificate` holds the paths of the client's TLS certificate and private key.
    """
    if nodes is None or isinstance(nodes, str):
        nodes = _setting("the address of a node", nodes, "CAIRN_NODE").split(",")
    pinned = _setting("the chain id", chain_id, "CAIRN_CHAIN_ID")
    if ca is None:
        ca = os.environ.get("CAIRN_CA") or None
    authority = None if ca is None else Path(ca).read_bytes()
    identity = None
    if certificate is not None:
        identity = (Path(certificate[0]).read_bytes(), Path(certificate[1]).read_bytes())
    if replicas is None:
        replicas = os.environ.get("CAIRN_REPLICA", "")
    named = replicas.split(",") if isinstance(replicas, str) else replicas
    replicas = [replica.strip() for replica in named if replica.strip()]
    nodes = [node.strip() for node in nodes]
    return Ledger(_Options(nodes, replicas, pinned.strip(), timeout, max_age, local, authority, identity))
