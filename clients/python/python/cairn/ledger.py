"""Connects to a ledger, records entries, and reads recorded data with proofs."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import _objects
from ._cairn import Key, PageReader
from ._connection import _Options
from ._given import File, Time, content_of, json_of, milliseconds, not_negative
from ._registers import Registers
from .entry import Entry, SignedDraft, WaitingDraft
from .errors import Usage
from .proof import Proof, decoded
from .watch import Watch

if TYPE_CHECKING:
    from ._facts import LoggedEntry, ProvenApplicantFacts, ProvenAuthorEntriesFacts, ProvenEntryFacts, ProvenMapFacts

#: How many entries are read at once.
PAGE = 500


@dataclass(frozen=True)
class Status(_objects.Status):
    """The status of an entry. Two statuses are equal whichever call has recorded the entry."""

    is_new: bool = field(default=False, compare=False)


def _status(text: str) -> Status:
    return Status(**json.loads(text))


def _proof(proven: tuple[bytes, str]) -> Proof[Any]:
    return Proof(*decoded(proven))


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


class Ledger(Registers):
    """A session with the nodes of one ledger. Call `connect` to create one. A `with` block closes the session at its end.

    If a node does not respond or is behind, the library fails over to the next node, until the timeout expires. A session
    is thread-safe. After a fork, the child process can keep using the session and its watches, which reconnect
    automatically.
    """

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

    def send_draft(self, entry: Entry, key: Key) -> None:
        """Sends a signed entry through the nodes to those who must approve it. `key` is the author's key.

        A retry is safe. Raises `Refused` if the draft is withdrawn or outdated, or if the rules would reject it. Node
        operators can read the draft.
        """
        self._session.send_draft(entry.content, key)

    def inbox(self, key: Key) -> list[WaitingDraft]:
        """Returns the drafts that wait for signatures, and that the author with this key has sent or received.

        The oldest draft comes first. The list omits drafts that are recorded, withdrawn, outdated or expired, and drafts
        that the rules would reject.
        """
        drafts = [(sender, name, Entry(content)) for sender, name, content in self._session.inbox(key)]
        return [WaitingDraft(entry.entry_id, sender, name, entry) for sender, name, entry in drafts]

    def sign_draft(self, entry: Entry, key: Key) -> SignedDraft:
        """Approves a draft. Review the entry's `fields` first, because an approval cannot be taken back.

        If no other approval is missing, the call records the entry, and waits until it is certified. Otherwise it sends the
        approval to the other signers. A retry is safe. Raises `Refused` if the draft is withdrawn or outdated, or if the
        rules do not ask for an approval by this key.
        """
        leaf_index, awaited = self._session.sign_draft(entry.content, key)
        return SignedDraft(entry.entry_id, leaf_index is not None, leaf_index, awaited)

    def status(self, entry_id: str) -> Status:
        """Returns the status of an entry. The state "certified" is verified, and `receipt` returns the proof."""
        return _status(self._session.status(entry_id))

    def receipt(self, entry: str | int) -> Proof[ProvenEntryFacts]:
        """Returns the proof that an entry is recorded. `entry` is an entry id or a leaf index."""
        return _proof(self._session.prove_entry(str(entry)))

    def find_author(self, name: str) -> str:
        """Returns the id of the author with this registered name. Case, blanks and punctuation make no difference.

        Raises `NotFound` if no author has the name. If several authors have it, including revoked ones, the call raises a
        `CairnError` with the cause "AUTHOR_AMBIGUOUS", whose message lists their ids.

        The call reads the list of all authors. An id never changes, so look it up once and store it.
        """
        return self._session.find_author(name)

    def author_entries(
        self, author: str, *, since: Time | None = None, until: Time | None = None
    ) -> Proof[ProvenAuthorEntriesFacts]:
        """Returns the proof of all accepted entries that an author has signed or approved. Requires edition 11.

        `since` and `until` limit the period, which includes `since` and excludes `until`. Pass a `datetime` with a time
        zone, or milliseconds since 1970. The proof's `entries` lists the entries, without their bodies.
        """
        from_ms = 0 if since is None else milliseconds("since", since)
        to_ms = None if until is None else milliseconds("until", until)
        return _proof(self._session.prove_author_entries(author, from_ms, to_ms))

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
