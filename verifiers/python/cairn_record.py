"""The exported record of a lottery: are its states certified, its entries in the log, and their signers the right ones?

It follows "The record of a lottery" in section 14 of the page "Formats". Whether the entries are complete, and lead to
the certified result, is left to cairn_draw.py.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from cairn_draw_crypto import blake3
from cairn_ledger import (
    Certified,
    certify,
    check_checkpoint,
    check_signed,
    follow_epochs,
    hash_leaf,
    is_in_tree,
    read_map,
    satisfies,
    sha256,
)
from cairn_lottery import VOIDED, u32
from cairn_messages import KINDS, InvalidProof, Message, decode, encode_field, require, visible, walk

FIRST_LINE = b"cairn-lottery-v1\n"
#: The largest roster, of 4,000,000 rows, takes 261 MB. The rest is for batches.
MAX_RECORD_BYTES = 1 << 30
#: For a map receipt, an entry with its proof, and a page's checkpoint with its changes of members. An entry has at most
#: 3 MiB. Parts are decoded before they are verified, which takes much more memory than their bytes.
MAX_PART_BYTES = 4 << 20

#: The kinds of entries in a record, and the messages of their bodies.
BODIES = {
    kind: kind.title().replace("_", "")
    for kind in (
        "LOTTERY_OPEN", "ROSTER_CHUNK", "ROSTER_FREEZE", "ROSTER_CORRECTION", "DICE_ROLL", "SEED_CONTRIBUTION",
        "BEACON_ROUND", "BATCH_RESULT", "OBJECTION", "RULING", "PROMOTION", "LOTTERY_CERTIFY", "UNIT_CHOICES",
        "LOTTERY_VOID",
    )
}  # fmt: skip
# The fields of a LotteryFile, and of a LotteryPage.
_GENESIS, _LOTTERY, _ATTEMPTS, _PAGES, _AUTHORS, _UNCERTIFIED = range(1, 7)
_CHECKPOINT, _EPOCH_CHANGES, _ENTRIES = range(1, 4)
_PUBLIC = 1  # a value of Visibility


class Entry(NamedTuple):
    """An entry of the lottery that is proven to be in the log."""

    kind: str
    entry_id: bytes
    leaf_index: int
    body: bytes  # decoded on demand, because a decoded roster takes several times the memory
    author: bytes  # the id
    approvers: list[bytes]  # their ids
    is_public: bool
    not_after_ms: int  # the entry was recorded by this time

    def decode(self) -> Message:
        return decode(BODIES[self.kind], self.body)

    def require(self, condition: object, reason: str) -> None:
        if not condition:
            raise InvalidProof(f"section 13: the {self.kind} at leaf {self.leaf_index} {reason}")


class Record(NamedTuple):
    """What a valid record proves."""

    lottery_id: bytes
    state: Message
    attempts: list[Message]  # the state of each attempt, from the first to the present one
    entries: list[Entry]  # in the order of the log
    names: dict[bytes, str]  # of authors, by their ids
    uncertified: Message | None  # the MapProof of the organiser's other draws
    attached: dict[bytes, Message]  # states of the organiser's other lotteries that the exporter added, by their ids
    certified: Certified  # the checkpoint of `state`
    changes: list[Message]  # of members

    def members_at(self, leaf_index: int) -> Message:
        """The members of the epoch in which this leaf was recorded."""
        members: Message = self.certified.genesis.members
        for change in self.changes:
            if decode("Header", change.checkpoint.header).tree_size <= leaf_index:
                members = change.next_members
        return members


class _Ledger:
    """Verifies the proofs of a record. It verifies each checkpoint and each sequence of changes only once."""

    def __init__(self, genesis: Message, chain_id: bytes) -> None:
        self.genesis = genesis
        self.chain_id = chain_id
        self.changes: list[Message] = []  # the longest sequence of changes of members
        self._members: dict[tuple[bytes, ...], Message] = {}
        self._headers: dict[tuple[bytes, bytes], Message] = {}

    def header(self, proof: Message) -> Message:
        """Section 11, steps 2 and 3, for a MapReceipt or a LotteryPage."""
        members = self._follow(proof.epoch_changes)
        key = (members.raw, proof.checkpoint.raw)
        if key not in self._headers:
            self._headers[key] = check_checkpoint(proof.checkpoint, members, self.chain_id, _no_trace)
        return self._headers[key]

    def _follow(self, changes: list[Message]) -> Message:
        key = tuple(change.raw for change in changes)
        if key not in self._members:
            self._members[key] = follow_epochs(changes, self.genesis.members, self.chain_id, _no_trace)[-1]
            for known, change in zip(self.changes, changes):
                is_same = known.checkpoint.header == change.checkpoint.header
                is_same = is_same and known.next_members.raw == change.next_members.raw
                require(is_same, "14", "the proofs of the record have different changes of members")
            self.changes = max(self.changes, changes, key=len)
        return self._members[key]

    def read(self, receipt: Message) -> bytes | None:
        """Section 12."""
        return read_map(self.header(receipt).map_root, receipt.namespace, receipt.key, receipt.proof, "14")

    def read_state(self, receipt: Message, namespace: str, key: bytes) -> Message:
        is_meant = (receipt.namespace, receipt.key) == (namespace, key)
        require(is_meant, "14", f'the record has another proof in place of that of the "{namespace}"')
        value = self.read(receipt)
        require(value, "14", f'the ledger has no such "{namespace}"')
        return decode("LotteryState", value or b"")

    def check_one_history(self) -> None:
        """Section 10, "Disaster recovery": no checkpoint is later than the end of its epoch."""
        ends = [decode("Header", change.checkpoint.header).height for change in self.changes]
        for header in self._headers.values():
            is_kept = header.epoch >= len(ends) or header.height <= ends[header.epoch]
            require(is_kept, "14", f"block {header.height} belongs to a branch that the members abandoned")


def _no_trace(name: str, value: bytes) -> None:
    """A record has too many proofs to print their hashes."""


def open_record(content: bytes, chain_id: bytes) -> Record:
    """Verify the content of a file as a record of the ledger with this chain id."""
    require(content.startswith(FIRST_LINE), "14", "the file does not begin with the line cairn-lottery-v1")
    fields = _split("LotteryFile", memoryview(content)[len(FIRST_LINE) :], _UNCERTIFIED, {_ATTEMPTS, _PAGES, _AUTHORS})
    require(fields[_GENESIS] and fields[_LOTTERY], "14", "the record has no genesis, or no state of a lottery")
    receipt = _receipt(fields[_LOTTERY][0])
    certified = certify(_part(fields[_GENESIS][0]), receipt.epoch_changes, receipt.checkpoint, chain_id, _no_trace)
    ledger = _Ledger(certified.genesis, chain_id)
    lottery_id = receipt.key
    state = ledger.read_state(receipt, "lottery", lottery_id)
    require(state.rules_version <= certified.header.rules_version, "14", "the lottery is newer than its ledger's rules")
    attempts = _read_attempts(ledger, lottery_id, state, fields[_ATTEMPTS])
    uncertified = _read_uncertified(ledger, state, certified, fields[_UNCERTIFIED])
    ids, names, others = _read_authors(ledger, fields[_AUTHORS])

    entries: list[Entry] = []
    for page in fields[_PAGES]:
        for entry in _read_page(ledger, page, lottery_id, ids):
            is_next = not entries or entries[-1].leaf_index < entry.leaf_index
            require(is_next, "14", f"leaf {entry.leaf_index} is out of order")
            is_covered = entry.leaf_index < certified.header.tree_size
            require(is_covered, "14", f"leaf {entry.leaf_index} is newer than the state of the lottery")
            entries.append(entry)
    ledger.check_one_history()

    organiser = names.get(state.organiser)
    attached = {key: other for key, other in others.items() if names.get(other.organiser) == organiser}
    attached.pop(lottery_id, None)
    record = Record(lottery_id, state, attempts, entries, names, uncertified, attached, certified, ledger.changes)
    for entry in entries:
        check_signers(record, entry)
    return record


# --- The parts of the file ---------------------------------------------------


def _split(name: str, data: memoryview, last: int, repeated: set[int]) -> dict[int, list[memoryview]]:
    """Section 2 for a message that is too large to copy. All of its fields, 1 to `last`, have a length."""
    fields: dict[int, list[memoryview]] = {number: [] for number in range(1, last + 1)}
    previous = 0
    view: Any = data
    for number, value in walk(view):
        if number not in fields or not isinstance(value, memoryview):
            raise InvalidProof(f"section 2: {name} has an unknown field {number}")
        is_next = number > previous or (number == previous and number in repeated)
        require(is_next, "2", f"{name} has field {number} out of order")
        # Each real part has hashes and a signature. Millions of tiny parts would fill the memory.
        require(len(value) >= 128, "14", f"field {number} of {name} is too short")
        previous = number
        fields[number].append(value)
    return fields


def _part(*views: memoryview) -> bytes:
    size = sum(map(len, views))
    require(size <= MAX_PART_BYTES, "14", f"a part of the record has more than {MAX_PART_BYTES >> 20} MiB")
    return b"".join(views)


def _receipt(view: memoryview) -> Message:
    return decode("MapReceipt", _part(view))


def _read_attempts(ledger: _Ledger, lottery_id: bytes, state: Message, views: list[memoryview]) -> list[Message]:
    voided = list(range(1, len(views) + 1))
    is_complete = [void.attempt for void in state.voids] == voided
    require(is_complete, "14", "the record does not have the state of each voided attempt")
    attempts = [
        ledger.read_state(_receipt(view), "lottery attempt", lottery_id + u32(number))
        for number, view in zip(voided, views)
    ]
    require(all(attempt.stage == VOIDED for attempt in attempts), "14", "an earlier attempt was not voided")
    if state.stage != VOIDED:
        attempts.append(state)
    is_counted = [attempt.attempt for attempt in attempts] == list(range(1, len(attempts) + 1))
    require(is_counted and len(attempts) == state.attempt > 0, "14", "the attempts are not numbered from 1")
    return attempts


def _read_uncertified(ledger: _Ledger, state: Message, certified: Certified, views: list[memoryview]) -> Message | None:
    if state.institutions is None:
        require(not views, "14", "the record has a list of other draws, which its edition does not have")
        return None
    require(views, "14", "the list of the organiser's other draws is missing")
    receipt = _receipt(views[0])
    is_meant = (receipt.namespace, receipt.key) == ("draws uncertified", state.institutions.organiser.encode())
    require(is_meant, "14", "the list of other draws is not that of the organiser")
    decode("UncertifiedDraws", ledger.read(receipt) or b"")
    is_recent = ledger.header(receipt).height >= certified.header.height
    require(is_recent, "14", "the list of other draws is older than the state of the lottery")
    proof: Message = receipt.proof
    return proof


def _read_authors(
    ledger: _Ledger, views: list[memoryview]
) -> tuple[dict[bytes, bytes], dict[bytes, str], dict[bytes, Message]]:
    """The id of each key whose author is known, the name of each id, and the states of other lotteries."""
    names = {author.public_key: author.name for author in ledger.genesis.authors}
    ids = {key: key for key in names}
    lotteries = {}
    for view in views:
        receipt = _receipt(view)
        is_expected = receipt.namespace in ("author", "author key", "lottery")
        require(is_expected, "14", f'the record has a proof of the namespace "{visible(receipt.namespace)}"')
        value = ledger.read(receipt)
        if value is None:
            continue
        if receipt.namespace == "author":
            names[receipt.key] = decode("Author", value).name
            ids[receipt.key] = receipt.key
        elif receipt.namespace == "author key":
            ids[receipt.key] = decode("AuthorKey", value).author
        else:
            lotteries[receipt.key] = decode("LotteryState", value)
    return {key: author for key, author in ids.items() if author in names}, names, lotteries


def _read_page(ledger: _Ledger, view: memoryview, lottery_id: bytes, ids: dict[bytes, bytes]) -> Iterator[Entry]:
    fields = _split("LotteryPage", view, _ENTRIES, {_EPOCH_CHANGES, _ENTRIES})
    require(fields[_ENTRIES], "14", "a page has no entry")
    _part(*fields[_CHECKPOINT], *fields[_EPOCH_CHANGES])
    head = [encode_field(number, bytes(value)) for number in (_CHECKPOINT, _EPOCH_CHANGES) for value in fields[number]]
    header = ledger.header(decode("LotteryPage", b"".join(head)))
    for recorded in fields[_ENTRIES]:
        yield _read_entry(decode("RecordedEntry", _part(recorded)), header, ledger.genesis, lottery_id, ids)


def _read_entry(
    recorded: Message, header: Message, genesis: Message, lottery_id: bytes, ids: dict[bytes, bytes]
) -> Entry:
    """Section 11, steps 4 and 5, and whether the entry belongs to the lottery."""
    signed = recorded.entry
    inclusion = recorded.inclusion
    index = inclusion.leaf_index
    # The log comes first: it binds the envelope, which the next step hashes with the slow BLAKE3.
    leaf = hash_leaf(inclusion.parent_hash, signed)
    is_there = is_in_tree(leaf, index, header.tree_size, inclusion.path, header.log_root, sha256)
    require(is_there and len(inclusion.parent_hash) == 32, "14", f"an entry is not leaf {index} of the certified log")
    entry_id = check_signed(signed, b"", header, _no_trace)

    envelope = decode("Envelope", signed.envelope)
    require(signed.body, "14", f"the body of leaf {index} is missing")
    is_signed = len(signed.body) == envelope.body_len and blake3(signed.body) == envelope.body_hash
    require(is_signed and not signed.values, "14", f"the body of leaf {index} is not the one that was signed")
    limits = genesis.limits
    require(limits and len(signed.raw) <= limits.max_entry_bytes, "14", f"leaf {index} is larger than an entry can be")

    kind = KINDS[envelope.kind]
    subject = entry_id if kind == "LOTTERY_OPEN" else envelope.subject
    require(kind in BODIES and subject == lottery_id, "14", f"leaf {index} does not belong to the lottery's record")
    is_known = all(signature.public_key in ids for signature in signed.signatures)
    require(is_known, "14", f"nothing shows who signed leaf {index}")
    approvers = [ids[signature.public_key] for signature in signed.signatures if signature.purpose == 2]
    is_public = envelope.visibility == _PUBLIC
    return Entry(kind, entry_id, index, signed.body, ids[envelope.author], approvers, is_public, envelope.not_after_ms)


# --- Who signed --------------------------------------------------------------


def check_signers(record: Record, entry: Entry) -> None:
    """The offices of each kind are in lottery.proto, with the message of its body."""
    if entry.kind == "LOTTERY_VOID":
        members = record.members_at(entry.leaf_index)
        offices = {member.office_key: member for member in members.members}
        signers = [entry.author, *entry.approvers]
        is_quorum = all(signer in offices for signer in signers)
        is_quorum = is_quorum and satisfies(members.policy, [offices[signer] for signer in signers])
        entry.require(is_quorum, "is not signed by enough members")
        return
    rules = record.state.rules
    notary_name = record.names.get(rules.notary)
    alone: list[list[bytes]] = [[]]
    by_notary = [[rules.notary]]
    by_second = [[office] for office in (rules.registrar, rules.institute) if record.names.get(office) != notary_name]
    author, allowed_approvers = {
        "LOTTERY_OPEN": (record.state.organiser, by_notary),
        "ROSTER_CHUNK": (rules.registrar, alone),
        "ROSTER_FREEZE": (rules.registrar, by_notary),
        "ROSTER_CORRECTION": (rules.notary, by_second),
        "DICE_ROLL": (rules.notary, alone),
        "BATCH_RESULT": (rules.institute, alone),
        "OBJECTION": (rules.notary, alone),
        "RULING": (rules.notary, by_second),
        "LOTTERY_CERTIFY": (rules.notary, alone),
        "UNIT_CHOICES": (rules.notary, by_second),
    }.get(entry.kind, (entry.author, alone))
    is_allowed = entry.author == author and entry.approvers in allowed_approvers
    entry.require(is_allowed, "is not signed by the offices that the rules name")
