"""The part "Choices" of Formats, section 13: who may choose a unit, whose turn it is, and which units are free."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Collection, Iterable, Sequence

from cairn_facts import ABSENT, CHOSEN, GAVE_UP
from cairn_lottery import without_unseen
from cairn_messages import Message
from cairn_ranking import Ranking
from cairn_record import Entry

_BLANKS = "[ \u00a0\u1680\u2000-\u200a\u202f\u205f]+"
_PLAIN = {
    **{letter: letter - 32 for letter in range(ord("a"), ord("z") + 1)},
    **dict.fromkeys((*range(0x2010, 0x2016), 0x2212), ord("-")),
}


def normalise(unit: str) -> str:
    """Two names are the same unit if this function gives the same result."""
    plain = without_unseen(unit).translate(_PLAIN)
    return re.sub(_BLANKS, "", re.sub(f"(?<=[0-9]){_BLANKS}(?=[0-9])", "-", plain))


class Choices:
    """Follows the choices of one attempt."""

    def __init__(self, state: Message, rankings: Sequence[Ranking], listed: Iterable[str]) -> None:
        self.state = state
        self.entries = 0
        self.had_turn: set[int] = set()
        self.with_unit: set[int] = set()
        self.renounced: set[int] = set()
        self._listed = set(map(normalise, listed))
        tiers = rankings[: len(state.rules.tiers)]
        self._with_prize = {serial for ranking in tiers for serial in ranking.serials[: ranking.winners]}
        self._absent: set[int] = set()
        self._units: dict[int, str] = {}  # by the serials of their rows
        self._last_chooser: int | None = None
        # The order of choice comes first, and then the promoted rows of each tier.
        order = rankings[-1].serials if rankings and state.rules.order_of_choice else ()
        self._queues = [deque(order), *(deque[int]() for _ in tiers)]

    def take_prizes(self, serials: Iterable[int]) -> None:
        for serial in serials:
            self._with_prize.discard(serial)
            self._units.pop(serial, None)

    def give_prizes(self, tier: int, serials: Sequence[int]) -> None:
        self._with_prize.update(serials)
        if self.state.rules.order_of_choice:
            self._queues[1 + tier].extend(serials)

    def apply(self, entry: Entry, contested: Collection[int]) -> None:
        """`contested` has the rows against which an objection is open."""
        for choice in entry.decode().choices:
            self._choose(entry, choice, choice.serial in contested)
        entry.require(len(set(self._units.values())) == len(self._units), "gives one unit to two rows")
        self.entries += 1

    def _end_turn(self, serial: int) -> bool:
        """Ends the turn, if it is that of this row."""
        for queue in self._queues:
            while queue and queue[0] not in self._with_prize:
                queue.popleft()
            if queue:
                is_own = queue[0] == serial
                if is_own:
                    queue.popleft()
                return is_own
        return False

    def _choose(self, entry: Entry, choice: Message, is_contested: bool) -> None:
        serial = choice.serial
        had_unit = self._units.get(serial)
        unit = normalise(choice.unit)
        entry.require(serial in self._with_prize, f"has a choice of serial {serial}, which has no prize")
        entry.require(choice.result != ABSENT or not had_unit, f"calls serial {serial} absent, which has a unit")
        may_choose_again = choice.result == CHOSEN and (had_unit or serial in self._absent)
        is_allowed = choice.result == GAVE_UP or self._end_turn(serial) or may_choose_again
        entry.require(is_allowed, f"has a choice of serial {serial} out of turn")
        if self.state.rules_version >= 5 and had_unit not in (None, unit) and serial != self._last_chooser:
            entry.require(is_contested, f"takes the unit from serial {serial} without a hearing")
        self.had_turn.add(serial)
        if choice.result == CHOSEN:
            is_listed = not self._listed or unit in self._listed
            entry.require(is_listed, f"gives serial {serial} a unit that the rules do not list")
            if serial not in self.with_unit:
                self._last_chooser = serial
            self._units[serial] = unit
            self.with_unit.add(serial)
        elif choice.result == GAVE_UP:
            self.renounced.add(serial)
            self.take_prizes([serial])
        else:
            self._absent.add(serial)
