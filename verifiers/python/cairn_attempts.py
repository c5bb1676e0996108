"""The rules that keep anybody from choosing among draws (Formats, section 13): who contributes to the seed, when an
attempt can be voided, and whose rows were in a draw that somebody could know.

The checks derive these facts from the entries and from the parts of the seed, and do not rely on the conclusions in the
certified state.
"""

from __future__ import annotations

from collections.abc import Collection

from cairn_lottery import find_beacon
from cairn_messages import Message, require, visible
from cairn_record import Entry, Record
from cairn_seed import round_time

#: For this long, a void has to wait for a round of the beacon that may be public.
ROUND_PENDING_MS = 7 * 86_400_000
MIN_PERIOD_MS = 1_000


def check_offices(record: Record) -> None:
    """The state names the offices of the rules, and the rules leave time to contribute."""
    state = record.state
    rules = state.rules
    opening = record.entries[0]
    names = record.names
    if state.institutions:
        stated = (state.institutions.organiser, state.institutions.notary, state.institutions.registrar)
        offices = (state.organiser, rules.notary, rules.registrar)
        is_same = all(names.get(office, name) == name for office, name in zip(offices, stated))
        require(is_same, "13", "the state has other names for the offices than the ledger has")
    opening.require(rules.contribution_window_ms >= MIN_PERIOD_MS, "leaves no time to contribute")
    has_margin = rules.seed_profile or rules.beacon_margin_ms >= MIN_PERIOD_MS
    opening.require(has_margin, "leaves no time between the close and the beacon's round")
    members = {member.seed_key: member.institution for member in record.members_at(opening.leaf_index).members}
    for contributor in rules.contributors:
        name = contributor.institution
        is_own = members.get(contributor.seed_key, name) == name
        opening.require(is_own, f'gives "{visible(name)}" the seed key of another member')


def check_contributors(record: Record, entry: Entry, dropped: Collection[bytes]) -> None:
    """The part "Contributions", for the attempt that this opening or void begins."""
    state = record.state
    rules = state.rules
    left = {one.seed_key: one.institution for one in rules.contributors if one.seed_key not in dropped}
    signers = (record.names.get(state.organiser), record.names.get(rules.notary))
    has_outside_member = any(
        left.get(member.seed_key) == member.institution and member.institution not in signers
        for member in record.members_at(entry.leaf_index).members
    )
    entry.require(has_outside_member, "leaves no contributing member besides the organiser and the notary")
    if rules.seed_profile and state.rules_version >= 5:
        require(state.institutions, "13", "the state lacks the names of the offices")
        names = set(left.values())
        others = names - {state.institutions.organiser, state.institutions.registrar}
        reason = "leaves the seed of a closed lottery to one institution, or to the organiser and the registrar"
        entry.require(len(names) >= 2 and others, reason)


def missing_contributors(state: Message) -> list[Message]:
    done = {*state.dropped, *(contribution.seed_key for contribution in state.contributions)}
    return [contributor for contributor in state.rules.contributors if contributor.seed_key not in done]


def void_time(record: Record, state: Message, void: Entry) -> int:
    """When this attempt was voided, if the next attempt shows that, and otherwise the latest possible time."""
    if state.attempt == len(record.attempts):
        return void.not_after_ms
    following = record.attempts[state.attempt]
    # The roster of the next attempt counts as frozen since the void, until a correction opens it.
    corrections = following.corrections[len(state.corrections) :]
    frozen_at_ms: int = corrections[0].frozen_at_ms if corrections else following.frozen_at_ms
    return frozen_at_ms or void.not_after_ms


def check_void(record: Record, state: Message, void: Entry) -> None:
    """The part "Attempts"."""
    at_ms = void_time(record, state, void)
    is_closed = 0 < state.contributions_close_ms < at_ms
    beacon = find_beacon(state, record.certified.genesis)
    if beacon is not None and is_closed and state.close_certified and not state.seed:
        is_overdue = at_ms >= round_time(beacon, state.beacon_round) + ROUND_PENDING_MS
        void.require(is_overdue, "hides a draw: the beacon's round was due, and is not recorded")
    absentees = void.decode().absentees
    absent = {contributor.seed_key for contributor in missing_contributors(state) if state.rules.seed_profile}
    void.require(absent.issuperset(absentees), "drops a contributor that was not absent from a closed lottery")
    void.require(is_closed or not absentees, "drops a contributor that still had time to contribute")


def was_seen(record: Record, state: Message, void: Entry) -> bool:
    """Whether somebody could know the draw of this voided attempt. These are the conditions for `seen_rows`."""
    if state.seed or 0 < state.contributions_close_ms < void_time(record, state, void):
        return True
    if not state.rules.seed_profile:
        return False
    missing = missing_contributors(state)
    if state.rules_version >= 5:
        return bool(state.contributions_close_ms) and len({contributor.institution for contributor in missing}) <= 1
    return bool(state.contributions) and len(missing) <= 1
