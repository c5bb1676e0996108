"""What happened to the prizes of one attempt: objections, rulings, promotions and choices (Formats, section 13).

These entries do not change a ranking. A record lacks most of their times, so only some of their periods are checked.
"""

from __future__ import annotations

from collections.abc import Sequence

from cairn_choices import Choices
from cairn_messages import Message, require
from cairn_ranking import Ranking
from cairn_record import Entry

UPHELD = 2  # a value of RulingDecision
#: The kinds of entries that a tainted attempt rejects, from edition 3 on.
STOPPED_BY_TAINT = ("ROSTER_CORRECTION", "DICE_ROLL", "SEED_CONTRIBUTION", "BATCH_RESULT", "PROMOTION")


class Prizes:
    """Follows the entries of one attempt."""

    def __init__(self, state: Message, rankings: Sequence[Ranking], units: list[str], earlier: Prizes | None) -> None:
        """`units` are those that the opening lists."""
        self.state = state
        self.rankings = rankings
        # "Objections after a void"
        taken_over = earlier if state.rules_version else None
        #: The serials of each objection without a ruling, by its id.
        self.open_objections: dict[bytes, list[int]] = dict(taken_over.open_objections) if taken_over else {}
        #: The rows against which an objection was upheld. Those that had redeemed their prizes keep them.
        self.struck: set[int] = set(taken_over.struck) if taken_over else set()
        self.objections = len(self.open_objections)
        self.is_tainted = False
        self.is_certified = False
        self.promotion_entries = 0
        self.promoted: list[int] = []
        self.promoted_through = [0] * len(rankings)
        self.choices = Choices(state, rankings, units)
        self.choices.take_prizes(self.struck)
        #: For each list with a promotion, the rows that have its prizes, or whose prizes are free.
        self._holders: dict[int, set[int]] = {}

    def apply(self, entry: Entry) -> None:
        """Entries of other kinds have no effect on prizes."""
        is_stopped = self.is_tainted and self.state.rules_version >= 3 and entry.kind in STOPPED_BY_TAINT
        entry.require(not is_stopped, "continues an attempt against which an objection was upheld")
        if entry.kind == "OBJECTION":
            self.open_objections[entry.entry_id] = entry.decode().serials
            self.objections += 1
        elif entry.kind == "RULING":
            self._rule(entry)
        elif entry.kind == "LOTTERY_CERTIFY":
            entry.require(not self.open_objections, "came while an objection had no ruling")
            entry.require(not self.is_tainted, "certifies an attempt against which an objection was upheld")
            self.is_certified = True
        elif entry.kind == "PROMOTION":
            self._promote(entry)
        elif entry.kind == "UNIT_CHOICES":
            entry.require(self.is_certified, "came before the notary's certificate")
            contested = {serial for serials in self.open_objections.values() for serial in serials}
            self.choices.apply(entry, contested)

    def _rule(self, entry: Entry) -> None:
        ruling = entry.decode()
        entry.require(ruling.objection in self.open_objections, "decides about no open objection of the record")
        serials = self.open_objections.pop(ruling.objection)
        if ruling.decision == UPHELD:
            self._check_time_to_respond(entry, serials)
            self.struck.update(serials)
            self.choices.take_prizes(serials)
            self.is_tainted = self.is_tainted or not serials

    def _check_time_to_respond(self, ruling: Entry, serials: Sequence[int]) -> None:
        window_ms = self.state.rules.objection_window_ms
        completed_ms = self.state.completed_at_ms
        has_waited = not (serials and window_ms) or (completed_ms and ruling.not_after_ms >= completed_ms + window_ms)
        ruling.require(has_waited, "upholds an objection before the applicants could respond")

    def _promote(self, entry: Entry) -> None:
        """The part "Places, promotions and redemption"."""
        promotion = entry.decode()
        rules = self.state.rules
        tier = promotion.tier
        is_list = self.rankings and tier < len(rules.tiers) and not rules.tiers[tier].then
        entry.require(is_list, "names no waiting list of a draw")
        if tier not in self._holders:
            self._holders[tier] = self._winners_of_list(tier)
        holders = self._holders[tier]
        can_lapse = self.is_certified and rules.redemption_window_ms
        for serial in promotion.vacated:
            is_free = serial in holders and (can_lapse or serial in self.struck or serial in self.choices.renounced)
            entry.require(is_free, f"takes a prize from serial {serial}, which has no free one")
            holders.remove(serial)
        self.choices.take_prizes(promotion.vacated)

        ranking = self.rankings[tier]
        list_end = min(ranking.winners + rules.tiers[tier].waiting_list, len(ranking.serials))
        taken: list[int] = []
        for rank in range(max(ranking.winners, self.promoted_through[tier]), list_end):
            if len(taken) == len(promotion.vacated):
                break
            if ranking.serials[rank] not in self.struck:
                taken.append(ranking.serials[rank])
            self.promoted_through[tier] = rank + 1
        entry.require(promotion.serials == taken, "does not promote the next rows of the waiting list")
        holders.update(taken)
        self.promoted += taken
        self.choices.give_prizes(tier, taken)
        self.promotion_entries += 1

    def _winners_of_list(self, last: int) -> set[int]:
        """The winners of this tier, and of all tiers that lead to it."""
        tiers = self.state.rules.tiers
        leading = {last}
        for index in reversed(range(last)):
            if tiers[index].then - 1 in leading:
                leading.add(index)
        rankings = [self.rankings[index] for index in leading]
        return {serial for ranking in rankings for serial in ranking.serials[: ranking.winners]}

    def check_complete(self) -> None:
        """Section 14: the entries that were applied are all that the state of the attempt shows."""
        state = self.state

        def require_all(condition: bool, what: str) -> None:
            require(condition, "14", f"the {what} in the record are not those of the state of attempt {state.attempt}")

        require_all(self.objections == state.objections, "objections")
        require_all(len(self.open_objections) == state.objections_open and self.is_tainted == state.tainted, "rulings")
        require_all(self.promoted_through == [result.promoted_through for result in state.results], "promotions")
        if state.rules_version >= 5:
            require_all(self.promotion_entries == state.promotion_entries, "promotions")
            require_all(self.choices.entries == state.choice_entries, "choices")
        if not state.rules.order_of_choice:
            return
        passed = self.choices.had_turn | self.struck
        for index, (ranking, result) in enumerate(zip(self.rankings, state.results)):
            # In a tier, only promoted rows have turns. The winners have theirs in the order of choice.
            first = ranking.winners if index < len(state.rules.tiers) else 0
            require_all(passed.issuperset(ranking.serials[first : result.chosen_through]), "choices")
