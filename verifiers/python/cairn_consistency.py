"""What a consistency receipt proves: that a log extends an earlier one, or else a fork or a rollback.

It follows "Verifying a consistency receipt" in section 11 of the page "Formats".
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

import cairn_facts
from cairn_crypto import domain, ed25519_verify
from cairn_facts import Facts
from cairn_ledger import Certified, Trace, by_key, certify, read_header, sha256, warnings
from cairn_messages import IncompleteProof, InvalidProof, Message, decode, format_time, require, visible

TOLERANCE_MS = 10_000  # Formats, section 16
MAX_MEMBERS = 16


class HistoryChanged(InvalidProof):
    """The receipt is valid, and proves that the log does not extend the held one."""

    def __init__(self, verdict: str, reason: str) -> None:
        super().__init__(reason)
        #: fork, rollback or dropped
        self.verdict = verdict


class Extension(NamedTuple):
    """What a valid receipt shows. The response of GetCheckpoint alone has no held checkpoint."""

    held: Certified | None
    certified: Certified


def check(file: Message, chain_id: bytes, trace: Trace, saved: Message | None = None) -> Extension:
    """Verify the file. `saved` is the reader's own checkpoint, from which the receipt must start."""
    receipt = file.consistency
    newest = certify(file.genesis, receipt.epoch_changes, receipt.checkpoint, chain_id, trace)
    checkpoint = receipt.held or saved
    if checkpoint is None:
        return Extension(None, newest)
    held = check_held(file, checkpoint, newest, trace)
    check_no_rollback(file, (checkpoint, held), (receipt.checkpoint, newest))
    old, new = held.header, newest.header
    for other in (receipt.checkpoint, *(change.checkpoint for change in receipt.epoch_changes)):
        if exclude_each_other(old, decode("Header", other.header)):
            raise fork(file, checkpoint, other)
    if new.height < old.height:
        raise behind(old, new)
    if is_fork(receipt, old, new):
        raise fork(file, checkpoint, receipt.checkpoint)
    require(
        not saved or saved.header == checkpoint.header, "11", "the proof starts from another checkpoint than --held"
    )
    if saved and saved.raw != checkpoint.raw:
        # The reader's file has other cosignatures of that header, and the result quotes their time.
        held = check_held(file, saved, newest, trace)
        check_no_rollback(file, (saved, held), (receipt.checkpoint, newest))
    return Extension(held, newest)


def members_of(file: Message, changes: Sequence[Message], epoch: int) -> Message:
    """The members of an epoch, up to which the changes are verified."""
    members: Message = changes[epoch - 1].next_members if epoch else decode("Genesis", file.genesis).members
    return members


def cosigned(file: Message, checkpoint: Message) -> dict[int, tuple[Message, int]]:
    """The cosigners of a verified checkpoint by their numbers, each with the time of its cosignature."""
    epoch = decode("Header", checkpoint.header).epoch
    members = by_key(members_of(file, file.consistency.epoch_changes, epoch), "cosign_key")
    return {members[c.public_key].raft_id: (members[c.public_key], c.cosigned_at_ms) for c in checkpoint.cosignatures}


def names(members: Sequence[Message]) -> str:
    return ", ".join(visible(member.institution) for member in members) or "no member"


def fork(file: Message, held: Message, other: Message) -> HistoryChanged:
    earlier = cosigned(file, held)
    both = names([member for raft_id, (member, _) in cosigned(file, other).items() if raft_id in earlier])
    heights = [decode("Header", checkpoint.header).height for checkpoint in (held, other)]
    blocks = f"the certified blocks {heights[0]} and {heights[1]}"
    return HistoryChanged("fork", f"a fork: {blocks} contradict each other; {both} cosigned both")


def behind(held: Message, newest: Message) -> IncompleteProof:
    return IncompleteProof(
        f"block {newest.height} is older than the held block {held.height}, which proves nothing about later blocks: "
        "call GetConsistencyReceipt at a node that is not behind"
    )


def rollback(later: Message, earlier: Message, members: Sequence[Message]) -> HistoryChanged:
    order = f"block {later.height} was cosigned as the latest after block {earlier.height}"
    return HistoryChanged("rollback", f"a rollback, or wrong clocks: {order}; {names(members)} cosigned both")


def check_held(file: Message, checkpoint: Message, newest: Certified, trace: Trace) -> Certified:
    """Step 2: did members of this history certify the held checkpoint?"""
    changes, chain_id = file.consistency.epoch_changes, newest.header.chain_id
    is_own = decode("Header", checkpoint.header).chain_id == chain_id
    require(is_own, "11", "the held checkpoint is of another ledger")
    header = read_header(checkpoint.header, chain_id)
    require(len(checkpoint.cosignatures) <= MAX_MEMBERS, "11", "the held checkpoint has too many cosignatures")
    is_later = header.epoch > len(changes)
    if is_later or header.members_hash != domain("cairn v1 members", members_of(file, changes, header.epoch).raw):
        both = cosigned_before(file, checkpoint, chain_id)
        if len(both) >= 2:
            raise rollback(newest.header, header, both)
        if is_later and newest.header.height < header.height:
            raise behind(header, newest.header)
        raise InvalidProof("section 11: the held checkpoint is of members that this history does not have")
    held = certify(file.genesis, changes[: header.epoch], checkpoint, chain_id, trace)
    if header.epoch < len(changes) and changes[header.epoch].restart:
        base = decode("Header", changes[header.epoch].checkpoint.header).height
        if base < header.height:
            reason = f"a disaster recovery went back to block {base}, and dropped the held block {header.height}"
            raise HistoryChanged("dropped", reason)
    return held


def cosigned_before(file: Message, held: Message, chain_id: bytes) -> list[Message]:
    """The cosigners of the newest checkpoint that had cosigned `held` before, and after the last disaster recovery."""
    restarts = [change.restart for change in file.consistency.epoch_changes if change.restart]
    since_ms = decode("MembershipRestart", restarts[-1].body).restarted_at_ms if restarts else 0
    signed = b"cairn v1 cosignature" + chain_id + domain("cairn v1 header", held.header)
    return [
        member
        for member, newest_ms in cosigned(file, file.consistency.checkpoint).values()
        if any(
            c.public_key == member.cosign_key
            and since_ms <= c.cosigned_at_ms < newest_ms - TOLERANCE_MS
            and ed25519_verify(c.public_key, signed + c.cosigned_at_ms.to_bytes(8, "big"), c.signature)
            for c in held.cosignatures
        )
    ]


def check_no_rollback(file: Message, *both: tuple[Message, Certified]) -> None:
    """Step 3, by section 16."""
    (low, lower), (high, higher) = sorted(both, key=lambda pair: pair[1].header.height)
    is_comparable = (
        lower.header.height < higher.header.height and lower.header.members_hash == higher.header.members_hash
    )
    if not is_comparable or lower.latest_ms - higher.by_ms <= TOLERANCE_MS:
        return
    before = cosigned(file, high)
    members = [
        member
        for raft_id, (member, at_ms) in cosigned(file, low).items()
        if raft_id in before and at_ms - before[raft_id][1] > TOLERANCE_MS
    ]
    if members:
        raise rollback(lower.header, higher.header, members)


def exclude_each_other(*headers: Message) -> bool:
    """Step 4, for two headers in any order."""
    old, new = sorted(headers, key=lambda header: header.height)
    if old.height == new.height:
        return bool(old.raw != new.raw)
    return bool(new.tree_size < old.tree_size or (new.tree_size == old.tree_size and new.log_root != old.log_root))


def is_fork(receipt: Message, old: Message, new: Message) -> bool:
    """Step 6: is the path valid for another root than the held one?  Fails if it is valid for no root."""
    path, size = list(receipt.path), old.tree_size
    has_path = 0 < size < new.tree_size
    omits_root = has_path and size & (size - 1) == 0
    is_other = omits_root and len(receipt.other_root) == 32 and receipt.other_root != old.log_root
    require(not receipt.other_root or is_other, "11", "the proof has an other_root that proves no fork")
    if not has_path:
        # The empty path is valid for the root of no leaves, or for the new root if the sizes are equal.
        old_root = new.log_root if size else sha256(b"")
        roots = None if path else (old_root, new.log_root if new.tree_size else old_root)
    else:
        roots = compute_roots(size, new.tree_size, [receipt.other_root or old.log_root, *path] if omits_root else path)
    if roots and roots[1] == new.log_root:
        return bool(roots[0] != old.log_root)
    if not receipt.held:
        # The response of GetCheckpoint does not say for which size its path is.
        raise IncompleteProof(
            "it has no path from the held checkpoint: call GetConsistencyReceipt with that checkpoint"
        )
    raise InvalidProof("section 11: the path does not prove that the log extends the held one")


def compute_roots(old_size: int, new_size: int, path: Sequence[bytes]) -> tuple[bytes, bytes] | None:
    """RFC 9162, section 2.1.4.2: the old and the new root that a path leads to. None: it has the wrong form."""
    if not path or any(len(node) != 32 for node in path):
        return None
    fn, sn = old_size - 1, new_size - 1
    while fn % 2 == 1:
        fn, sn = fn // 2, sn // 2
    old_root = new_root = path[0]
    for node in path[1:]:
        if sn == 0:
            return None
        if fn % 2 == 1 or fn == sn:
            old_root = sha256(b"\1" + node + old_root)
            new_root = sha256(b"\1" + node + new_root)
            while fn % 2 == 0 and fn != 0:
                fn, sn = fn // 2, sn // 2
        else:
            new_root = sha256(b"\1" + new_root + node)
        fn, sn = fn // 2, sn // 2
    return (old_root, new_root) if sn == 0 else None


def find_facts(file: Message, chain_id: bytes, trace: Trace, saved: Message | None = None) -> Facts:
    """Verify the file. Returns what it shows, with the keys of `cairn proof verify -o json`."""
    held, certified = check(file, chain_id, trace, saved)
    facts: Facts = {"kind": "checkpoint", **cairn_facts.of_any(certified, cairn_facts.NEVER_SHOWN)}
    if held is None:
        header = certified.header
        facts["certificate"] |= {name: getattr(header, name).hex() for name in ("log_root", "map_root")}
        facts["certificate"]["timestamp_ms"] = header.timestamp_ms
        return facts
    return facts | {"kind": "consistency", "extends": True, "held": cairn_facts.of_any(held, ())["certificate"]}


def explain(file: Message, chain_id: bytes, trace: Trace, saved: Message | None = None) -> Iterator[str]:
    """Verify the file, and say what it shows."""
    return tell(check(file, chain_id, trace, saved), is_own=saved is not None)


def count_entries(header: Message) -> str:
    return "1 entry" if header.tree_size == 1 else f"{header.tree_size} entries"


def tell(extension: Extension, is_own: bool) -> Iterator[str]:
    held, certified = extension
    new = certified.header
    institutions = ", ".join(map(visible, certified.institutions))
    yield f"Block {new.height} has a log of {count_entries(new)}."
    yield f"It was the latest at {format_time(certified.latest_ms)}, certified by: {institutions}."
    if held:
        old = held.header
        yield f"That log extends the log of block {old.height}, and leaves its {count_entries(old)} unchanged."
        header_hash = domain("cairn v1 header", old.raw).hex()
        yield f"The earlier block was the latest at {format_time(held.latest_ms)}. Its header hash is {header_hash}."
        if not is_own:
            yield "The proof does not show that the earlier checkpoint is the one that you saved: add --held FILE."
    yield from warnings(certified)
    yield "The proof does not show what was recorded later."
