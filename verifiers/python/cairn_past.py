"""What a proof of past values shows: when each version of a name held, and which version held at a given time.

It follows "Past values" in section 12 of the page "Formats". The versions themselves are verified in cairn_kv.py.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

import cairn_facts
import cairn_kv
from cairn_facts import Facts
from cairn_kv import Named, Version
from cairn_ledger import Trace, check_checkpoint, find_latest, find_quorum, warnings
from cairn_messages import Message, decode, format_time, require, visible
from cairn_show import quoted


class Change(NamedTuple):
    """A version, and two certified times between which it took effect."""

    version: Version
    not_yet_ms: int
    by_ms: int

    @property
    def number(self) -> int:
        return int(self.version.state.version)


class Past(NamedTuple):
    """What a valid proof shows."""

    proof: Message  # the KvProof
    named: Named
    changes: list[Change]  # the oldest first


class Answer(NamedTuple):
    state: str
    versions: tuple[Version, ...] = ()  # the version that held, or the candidates
    held: Version | None = None
    may_be_absent: bool = False
    may_be_later: bool = False


def check(file: Message, chain_id: bytes, trace: Trace) -> Past:
    """Steps 1 to 4."""
    proof, bounds = file.past.versions, file.past.bounds
    require(len(proof.pages) == 1, "12", "a proof of past values does not have exactly one page")
    named = cairn_kv.check_versions(file.genesis, proof, chain_id, trace, may_be_earlier=True)
    require(len(bounds) == len(named.versions), "12", "the proof does not have the bounds of each version")
    changes = []
    for version, bound in zip(named.versions, bounds):
        before, before_members = check_bound(bound.before, proof.pages[0], named, trace)
        after, after_members = check_bound(bound.after, proof.pages[0], named, trace)
        is_enclosed = before.tree_size <= version.state.leaf_index < after.tree_size
        require(is_enclosed, "12", f"version {version.state.version} was not recorded between its two bounds")
        latest_ms = find_latest(bound.before, before_members)
        certified_ms, _ = find_quorum(bound.after, after_members)
        # The two times are in the wrong order only if a member's clock was set back.
        changes.append(Change(version, min(latest_ms, max(certified_ms - 1, 0)), max(certified_ms, latest_ms + 1)))
    return Past(proof, named, changes[::-1])


def check_bound(checkpoint: Message, page: Message, named: Named, trace: Trace) -> tuple[Message, Message]:
    """Step 3, with the verified changes of members on the page. Returns the header, and the members of its epoch."""
    newest, changes = named.certified.header, page.epoch_changes
    epoch = decode("Header", checkpoint.header).epoch
    require(epoch <= len(changes), "12", "a bound is of a later epoch than the page")
    members = changes[epoch - 1].next_members if epoch else named.certified.genesis.members
    header = check_checkpoint(checkpoint, members, newest.chain_id, trace)
    require(header.height <= newest.height, "12", "a bound is newer than the checkpoint of the page")
    if epoch < len(changes) and changes[epoch].restart:
        is_kept = header.height <= decode("Header", changes[epoch].checkpoint.header).height
        require(is_kept, "12", f"block {header.height} belongs to a branch that the members abandoned")
    return header, members


# --- Periods and answers -----------------------------------------------------


def find_periods(past: Past) -> list[Facts]:
    """The periods in which each version certainly held, with both ends. Version 0 stands for an absent name."""
    last_ms = past.named.certified.latest_ms if past.named.is_latest else None
    ends = [*(change.not_yet_ms for change in past.changes), last_ms]
    periods = [
        {"version": change.number, "state": change.version.content, "from_ms": change.by_ms, "until_ms": until_ms}
        for change, until_ms in zip(past.changes, ends[1:])
    ]
    if past.named.has_all_versions:
        periods.insert(0, {"version": 0, "state": "absent", "from_ms": 0, "until_ms": ends[0]})
    return periods


def answer_time(past: Past, at_ms: int) -> Answer:
    named, changes = past.named, past.changes
    first = max((change.number for change in changes if change.by_ms <= at_ms), default=0)
    if not first and not named.has_all_versions:
        return Answer("not-covered")
    pending = [change.number for change in changes if change.number > first and change.not_yet_ms >= at_ms]
    if pending:
        last = pending[0] - 1
        is_open = False
    else:
        last = changes[-1].number if changes else 0
        if first == last and not named.is_latest:
            return Answer("not-covered")
        is_open = not named.is_latest or at_ms > named.certified.latest_ms
    candidates = tuple(change.version for change in changes if first <= change.number <= last)
    if first != last or is_open:
        return Answer("uncertain", candidates, may_be_absent=not first, may_be_later=is_open)
    return Answer(candidates[0].content, candidates, candidates[0]) if first else Answer("absent")


def answer_version(past: Past, number: int) -> Answer:
    newest = past.changes[-1].number if past.changes else 0
    if past.named.is_latest and number > newest:
        return Answer("no-version")
    for change in past.changes:
        if change.number == number and (number < newest or past.named.is_latest):
            return Answer(change.version.content, (change.version,), change.version)
    return Answer("not-covered")


def find_answer(past: Past, at_ms: int | None, version: int | None = None) -> Answer:
    if past.named.author_name is None:
        # Under an id that is nobody's, every name would be absent.
        return Answer("no-author")
    if at_ms is not None:
        return answer_time(past, at_ms)
    if version is not None:
        return answer_version(past, version)
    return Answer("no-question", tuple(change.version for change in past.changes))


def find_facts(past: Past, at_ms: int | None = None, version: int | None = None) -> Facts:
    """The answer for a time or for a version, with the keys of `cairn proof verify -o json`."""
    answer = find_answer(past, at_ms, version)
    lacks_value = any(change.version.is_lacking for change in past.changes)
    limits = [*cairn_facts.limits({"value": lacks_value}), "later-versions"]
    return {
        "kind": "kv-past",
        **cairn_kv.name_facts(past.proof, past.named),
        "at_ms": at_ms,
        "requested_version": version,
        **(cairn_kv.version_facts(answer.held) if answer.held else cairn_kv.no_version_facts(answer.state)),
        "versions": [cairn_kv.version_facts(candidate) for candidate in answer.versions],
        "may_be_absent": answer.may_be_absent,
        "may_be_later": answer.may_be_later,
        "periods": find_periods(past),
        **cairn_facts.of_any(past.named.certified, limits),
    }


# --- In words ----------------------------------------------------------------


def tell(past: Past, at_ms: int | None) -> Iterator[str]:
    named = past.named
    yield f"The proof is valid. It is about the past of the name {quoted(past.proof.name)}, and not its current value."
    yield from cairn_kv.tell_author(past.proof, named)
    if named.author_name is not None:
        if at_ms is not None:
            yield from tell_answer(answer_time(past, at_ms), at_ms)
        yield "By the clocks of the members, these periods are proven:"
        yield from (f"  {tell_period(period, past)}" for period in find_periods(past))
    for change in past.changes:
        yield from cairn_kv.tell_version(change.version)
        yield f"  It took effect after {format_time(change.not_yet_ms)}, and by {format_time(change.by_ms)}."
    institutions = ", ".join(map(visible, named.certified.institutions))
    yield f"The proof rests on the state at {format_time(named.certified.latest_ms)}, certified by: {institutions}."
    yield from warnings(named.certified)
    yield "The proof does not show which value the name had outside these periods, or has now."


def tell_answer(answer: Answer, at_ms: int) -> Iterator[str]:
    time = format_time(at_ms)
    if answer.state == "not-covered":
        yield f"NO ANSWER. This proof does not cover {time}: request a proof for that time."
    elif answer.state == "uncertain":
        yield f"UNCERTAIN. At {time}, one of these held, and the proof does not show which:"
        if answer.may_be_absent:
            yield "  no value"
        yield from (f"  {summary(version)}" for version in answer.versions)
        if answer.may_be_later:
            yield "  a later version, which is not in this proof"
    elif answer.held is None:
        yield f"At {time}, the name had no value: it had never been written."
    elif answer.held.content == "deleted":
        yield f"At {time}, the name had no value: version {answer.held.state.version} had deleted it."
    else:
        yield f"At {time}, the name had {summary(answer.held)}."


def tell_period(period: Facts, past: Past) -> str:
    since, until_ms = format_time(period["from_ms"]), period["until_ms"]
    if not period["version"]:
        return f"Until {format_time(until_ms)}: no value."
    [version] = [change.version for change in past.changes if change.number == period["version"]]
    if until_ms is None:
        return f"From {since}: {summary(version)}. It was replaced later, and this proof does not show when."
    if until_ms < period["from_ms"]:
        return f"At no proven time, because its bounds overlap: {summary(version)}."
    return f"From {since} until {format_time(until_ms)}: {summary(version)}."


def summary(version: Version) -> str:
    which = f"version {version.state.version}"
    if version.content == "deleted":
        return f"{which}, which deletes the name"
    if version.value is None:
        return f"{which}, whose value is {version.content}"
    return f"{which}, {cairn_kv.tell_value(version.value)}"
