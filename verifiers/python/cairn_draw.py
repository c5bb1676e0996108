"""Repeats every attempt of a lottery from its record, and compares the results with the certified ones.

It follows "Recomputing a whole draw" in section 13 of the page "Formats", and the table of a complete record in section
14. cairn_record.py has verified the proofs and signatures, and cairn_draw_report.py has the words.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from cairn_attempts import check_contributors, check_offices, check_void, was_seen
from cairn_facts import OPEN
from cairn_ledger import Trace
from cairn_lottery import CERTIFIED, VOIDED, start
from cairn_messages import Message, require, walk
from cairn_prizes import Prizes
from cairn_ranking import Ranking, Roster, check_tags, draw
from cairn_record import Entry, Record
from cairn_seed import compute_seed

# Formats, section 18.
MAX_TIERS = MAX_CONTRIBUTORS = MAX_ATTEMPTS = 16
MAX_ROWS = 4_000_000
MAX_TICKETS = 8_000_000
_UNITS = 27  # the field of a LotteryOpen that the state omits
#: The steps of an attempt, in their order. Entries of other kinds can come in between.
STEPS = {
    "ROSTER_CHUNK": 0, "ROSTER_FREEZE": 0, "ROSTER_CORRECTION": 0, "DICE_ROLL": 1, "SEED_CONTRIBUTION": 2,
    "BEACON_ROUND": 3, "BATCH_RESULT": 4, "LOTTERY_CERTIFY": 5,
}  # fmt: skip


class Attempt(NamedTuple):
    """An attempt whose certified state follows from its entries."""

    state: Message
    rankings: list[Ranking]  # none if the attempt was not drawn
    prizes: Prizes


def repeat(record: Record, trace: Trace = lambda name, value: None) -> Attempt:
    """Verify all attempts. Returns the last one."""
    check_opening(record)
    check_offices(record)
    check_contributors(record, record.entries[0], ())
    history = RosterHistory(record.state.rules)
    # This check needs the most memory, so it ends before the rankings begin.
    check_tags((entry.decode() for entry in record.entries if entry.kind == "ROSTER_CHUNK"), set(record.state.removed))
    dropped: set[bytes] = set()
    units = record.entries[0].decode().units
    prizes = None
    for state, entries in zip(record.attempts, split_attempts(record)):
        require(state.rules.raw == record.state.rules.raw, "13", f"attempt {state.attempt} has other rules")
        require(
            set(state.dropped) == dropped, "13", f"attempt {state.attempt} lacks a contributor that no void dropped"
        )
        for entry in entries:
            history.apply(entry)
        history.compare(state)
        trace("roster root", state.roster_root)
        compare_seed_entries(state, entries)
        rankings = draw_attempt(record, state, history, trace)
        compare_batches(state, entries, rankings)
        compare_certificate(state, entries)
        prizes = Prizes(state, rankings, units, prizes)
        for entry in entries:
            prizes.apply(entry)
        prizes.check_complete()
        if state.stage == VOIDED:
            void = entries[-1]
            compare_void(state, void, record.state.voids[state.attempt - 1])
            check_void(record, state, void)
            dropped.update(void.decode().absentees)
            if dropped and state.attempt < len(record.attempts):
                check_contributors(record, void, dropped)
            if was_seen(record, state, void):
                history.seen_rows = state.rows
        attempt = Attempt(state, rankings, prizes)
    return attempt


def check_opening(record: Record) -> None:
    """The rules in the state are those that were signed, and within the limits that a draw relies on."""
    state = record.state
    rules = state.rules
    require(record.entries and record.entries[0].kind == "LOTTERY_OPEN", "14", "the record lacks the LOTTERY_OPEN")
    opening = record.entries[0]
    signed = [field for field in walk(opening.body) if field[0] != _UNITS]
    is_same = signed == list(walk(rules.raw)) and len(opening.decode().units) == state.listed_units
    opening.require(is_same and opening.leaf_index == state.open_leaf_index, "does not have the rules of the state")
    count = len(rules.tiers)
    is_forward = all(not tier.then or index + 1 < tier.then <= count for index, tier in enumerate(rules.tiers))
    opening.require(1 <= count <= MAX_TIERS and is_forward, f"does not have 1 to {MAX_TIERS} tiers that lead forward")
    keys = {contributor.seed_key for contributor in rules.contributors}
    is_sound = 1 <= len(keys) == len(rules.contributors) <= MAX_CONTRIBUTORS
    opening.require(is_sound, f"does not have 1 to {MAX_CONTRIBUTORS} different contributors")
    is_sound = rules.rows_per_batch and rules.max_rows <= MAX_ROWS and rules.max_attempts <= MAX_ATTEMPTS
    opening.require(is_sound, "has rows_per_batch, max_rows or max_attempts out of range")
    require(state.attempt <= rules.max_attempts, "13", "the lottery has more attempts than its rules allow")


def split_attempts(record: Record) -> list[list[Entry]]:
    """The entries after the opening, for each attempt. They follow the order of its steps."""
    attempts: list[list[Entry]] = [[]]
    step = 0
    for entry in record.entries:
        entry.require(entry.is_public or record.state.rules_version < 6, "is not public")
    for entry in record.entries[1:]:
        entry.require(entry.kind != "LOTTERY_OPEN" and len(attempts) <= record.state.attempt, "belongs to no attempt")
        body = entry.decode()
        entry.require(body.lottery_id == record.lottery_id, "is about another lottery")
        is_current = getattr(body, "attempt", len(attempts)) == len(attempts)
        entry.require(is_current, f"is not of attempt {len(attempts)}, and the record has no void before it")
        entry.require(STEPS.get(entry.kind, step) >= step, "came after a later step of the draw")
        step = STEPS.get(entry.kind, step)
        attempts[-1].append(entry)
        if entry.kind == "LOTTERY_VOID":
            attempts.append([])
            step = 0
    require(len(attempts) - 1 == len(record.state.voids), "14", "the record does not have each LOTTERY_VOID")
    return attempts


def bodies(entries: list[Entry], kind: str) -> Iterator[Message]:
    return (entry.decode() for entry in entries if entry.kind == kind)


# --- The roster --------------------------------------------------------------


class RosterHistory:
    """Follows the chunks, freezes and corrections of all attempts."""

    def __init__(self, rules: Message) -> None:
        self.rules = rules
        self.roster = Roster()
        self.removed: set[int] = set()
        self.is_frozen = False
        #: No correction can remove these rows, because they were in a draw that somebody could know.
        self.seen_rows = 0
        self.corrections: list[tuple[int, bool, int, int, bytes]] = []

    def apply(self, entry: Entry) -> None:
        roster = self.roster
        if entry.kind == "ROSTER_CHUNK":
            entry.require(not self.is_frozen, "adds rows to a frozen roster")
            roster.add(entry.decode(), len(self.rules.tiers))
            entry.require(len(roster) - len(self.removed) <= self.rules.max_rows, "exceeds max_rows of the rules")
        elif entry.kind == "ROSTER_FREEZE":
            freeze = entry.decode()
            is_same = (freeze.count, freeze.roster_root) == (len(roster), roster.tree.root())
            entry.require(is_same and not self.is_frozen, "does not freeze the rows that the record has before it")
            self.is_frozen = True
        elif entry.kind == "ROSTER_CORRECTION":
            self._correct(entry)
        else:
            entry.require(self.is_frozen, "has no ROSTER_FREEZE before it")

    def _correct(self, entry: Entry) -> None:
        correction = entry.decode()
        entry.require(self.rules.notice_ms, "corrects a roster that has no notice period")
        for serial in correction.removed:
            is_removable = self.seen_rows <= serial < len(self.roster) and serial not in self.removed
            entry.require(is_removable, f"removes serial {serial}, which was in a draw or is not on the roster")
            self.removed.add(serial)
        count = len(correction.removed)
        self.corrections.append((entry.leaf_index, self.is_frozen, len(self.roster), count, correction.document_hash))
        self.is_frozen = False

    def compare(self, state: Message) -> None:
        """At the end of an attempt."""
        roster = self.roster
        where = f"the state of attempt {state.attempt}"
        found = (len(roster), sum(roster.weights), roster.tree.root())
        is_same = found == (state.rows, state.tickets, state.roster_root)
        require(is_same, "14", f"the {len(roster)} rows in the record are not the {state.rows} of {where}")
        require(state.tickets <= MAX_TICKETS, "18", f"the roster has more than {MAX_TICKETS} tickets")
        corrections = [
            (known.leaf_index, bool(known.frozen_at_ms), known.rows, known.removed, known.document_hash)
            for known in state.corrections
        ]
        is_same = corrections == self.corrections and state.removed == sorted(self.removed)
        require(is_same, "14", f"the corrections in the record are not those of {where}")
        require(self.is_frozen == (state.stage != OPEN), "14", f"the freezes in the record do not lead to {where}")
        for correction in state.corrections:
            # Without dice, the end of the notice period begins the seed.
            notice_end_ms = start(state, correction.frozen_at_ms) + self.rules.notice_ms
            is_in_time = self.rules.with_dice or not correction.frozen_at_ms or correction.at_ms < notice_end_ms
            require(is_in_time, "13", f"the correction at leaf {correction.leaf_index} came after the seed had begun")


# --- The draw ----------------------------------------------------------------


def compare_seed_entries(state: Message, entries: list[Entry]) -> None:
    """Each part of the seed in the state has its entry."""

    def compare(kind: str, fields: tuple[str, str], expected: list[tuple[object, object]]) -> None:
        found = [tuple(getattr(body, field) for field in fields) for body in bodies(entries, kind)]
        require(
            found == expected, "14", f"the record does not have each {kind} of attempt {state.attempt}, and no other"
        )

    compare("DICE_ROLL", ("digits", "callers"), [(state.dice, state.callers)] if state.dice else [])
    contributions = [(contribution.seed_key, contribution.signature) for contribution in state.contributions]
    compare("SEED_CONTRIBUTION", ("seed_key", "signature"), contributions)
    rounds = [(state.beacon_round, state.beacon_signature)] if state.beacon_signature else []
    compare("BEACON_ROUND", ("round", "signature"), rounds)


def draw_attempt(record: Record, state: Message, history: RosterHistory, trace: Trace) -> list[Ranking]:
    """Compute the seed and the rankings, and compare them with the state."""
    certified = record.certified
    seed = compute_seed(state, certified.genesis, certified.header.chain_id, record.lottery_id)
    require(seed == state.seed, "13", f"the certified seed of attempt {state.attempt} does not follow from its parts")
    rankings = []
    if seed:
        trace("seed", seed)
        rankings = draw(seed, state.rules, history.roster, history.removed)
    require(len(rankings) == len(state.results), "13", f"attempt {state.attempt} does not have a result for each tier")
    for index, (ranking, result) in enumerate(zip(rankings, state.results)):
        trace("ranking root", ranking.root)
        found = (len(ranking.serials), ranking.winners, ranking.root, ranking.cutoff_ticket, ranking.cutoff_serial)
        expected = (result.entrants, result.winners, result.ranking_root, result.cutoff_ticket, result.cutoff_serial)
        where = f"tier {index} in attempt {state.attempt}"
        require(found == expected, "13", f"the certified result of {where} is not the one that the seed gives")
    return rankings


def compare_batches(state: Message, entries: list[Entry], rankings: list[Ranking]) -> None:
    """The part "Tickets and ranking": the institute published the ranks as they were drawn."""
    size = state.rules.rows_per_batch
    ends = [len(ranking.serials) if state.rules.full_ranking else ranking.winners for ranking in rankings]
    published = [0] * len(rankings)
    for entry in entries:
        if entry.kind != "BATCH_RESULT":
            continue
        batch = entry.decode()
        tier = batch.tier
        entry.require(tier < len(rankings) and batch.batch == published[tier], "is not the next batch of its tier")
        drawn = rankings[tier].serials[batch.batch * size : min((batch.batch + 1) * size, ends[tier])]
        entry.require(drawn and batch.serials == list(drawn), "does not have the serials that were drawn")
        published[tier] += 1
    is_same = published == [result.batches_published for result in state.results]
    require(is_same, "14", f"the record does not have each BATCH_RESULT of attempt {state.attempt}")
    is_complete = bool(rankings) and all(count * size >= end for count, end in zip(published, ends))
    is_same = is_complete == bool(state.completed_at_ms)
    require(is_same, "14", f"completed_at_ms of attempt {state.attempt} contradicts its batches")


def compare_certificate(state: Message, entries: list[Entry]) -> None:
    """The part "The notary's certificate". cairn_prizes.py checks that no objection was in its way."""
    documents = [body.document_hash for body in bodies(entries, "LOTTERY_CERTIFY")]
    expected = [state.document_hash] if state.stage == CERTIFIED else []
    require(documents == expected, "14", f"the record does not have the LOTTERY_CERTIFY of attempt {state.attempt}")
    if not documents:
        return
    require(not state.rules.test_draw, "13", "a test draw is certified")
    require(state.completed_at_ms, "13", "the notary certified before all results were published")
    window_ms = state.rules.objection_window_ms
    has_waited = not window_ms or state.certified_at_ms > start(state, state.completed_at_ms) + window_ms
    require(has_waited, "13", "the notary certified during the period for objections")


def compare_void(state: Message, entry: Entry, noted: Message) -> None:
    void = entry.decode()
    found = (entry.leaf_index, void.reason, void.evidence_hash, bool(state.seed))
    is_same = found == (noted.leaf_index, noted.reason, noted.evidence_hash, bool(noted.drawn))
    entry.require(is_same, "is not the void that the state has")
