"""Repeats the draw in a lottery's record, and says what was checked and what was not, in sentences or as JSON.

The checks begin in cairn_record.py and cairn_draw.py. The JSON has the keys of `cairn lottery recompute -o json` where
both have a fact.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from pathlib import Path

import cairn_facts
import cairn_record_responses
from cairn_applicant import clauses, count, listed, name, number, period, tell_influence, tell_lottery, tell_others
from cairn_draw import Attempt, repeat
from cairn_facts import Facts
from cairn_json import is_json
from cairn_ledger import Trace, warnings
from cairn_lottery import CERTIFIED, COMPLETE, VOIDED, find_beacon
from cairn_messages import STAGES, InvalidProof, Message, format_time, visible
from cairn_record import MAX_RECORD_BYTES, Record, open_record
from cairn_seed import round_time

NOT_DRAWN = 3  # the exit status for a valid record without a result
MISSING_PART = "The file may lack a part. It needs every response of GetLotteryRecord, from start_leaf 0 on."
#: What the members checked before they certified the state, and this program does not check again.
NOT_CHECKED = {
    "registrations": "that the offices had their roles and keys at the time, that contributors which are no members "
    "own their seed keys, and that the rules keep all limits of the ledger",
    "documents": "that the documents and recordings which entries cite are on the ledger",
    "close": "the certificate by which contributions closed before the beacon's round was public: the state says that "
    "there was one, but a record does not have it",
    "entry-times": "the exact times of dice, objections, rulings and voids, and that a prize had lapsed before "
    "it went to the waiting list",
    "choices": "that a hearing lasted its full time before a winner lost a unit",
    "attached": "that the record has all of the organiser's other lotteries that the ledger did not count yet: "
    "whoever supplies the record can omit them",
}


def run(path: Path, chain_id: bytes, as_json: bool, trace: Trace) -> int:
    """Print the result, and return the exit status."""
    is_joined = False
    try:
        content = read_record(path)
        if is_json(content[:1024]):
            content = cairn_record_responses.join(content)
            is_joined = True
        record = open_record(content, chain_id)
        attempt = repeat(record, trace)
    except InvalidProof as error:
        print(f"Not a valid record of a draw: {error}", file=sys.stderr)
        if is_joined:
            # A response does not say where it starts, so only the missing entries show a gap.
            print(MISSING_PART, file=sys.stderr)
        return 1
    facts = find_facts(record, attempt)
    print(json.dumps(facts, indent=2) if as_json else "\n".join(tell(record, attempt, facts)))
    return 0 if attempt.rankings else NOT_DRAWN


def read_record(path: Path) -> bytes:
    size = path.stat().st_size
    if size > MAX_RECORD_BYTES:
        raise InvalidProof(f"{visible(str(path))} has more than {MAX_RECORD_BYTES >> 20} MiB")
    with path.open("rb") as file:
        return file.read(size)


# --- Facts -------------------------------------------------------------------


def find_facts(record: Record, attempt: Attempt) -> Facts:
    state = attempt.state
    rules = state.rules
    # The names of offices that were registered after the genesis.
    authors = [Message(public_key=author, name=known) for author, known in record.names.items()]
    genesis = Message(**{**vars(record.certified.genesis), "authors": authors})
    facts = cairn_facts.of_lottery(record.lottery_id, record.state, genesis, record.uncertified)
    results = [
        {
            "name": rules.tiers[index].name if index < len(rules.tiers) else None,
            "entrants": len(ranking.serials),
            "ranking_root": ranking.root.hex(),
            "winning_serials": list(ranking.serials[: ranking.winners]),
        }
        for index, ranking in enumerate(attempt.rankings)
    ]
    attached = [
        {"lottery_id": lottery_id.hex(), "title": other.rules.title, "stage": STAGES.get(other.stage)}
        for lottery_id, other in record.attached.items()
    ]
    return {
        "kind": "draw",
        "lottery_id": record.lottery_id.hex(),
        "title": rules.title,
        "stage": STAGES.get(state.stage),
        "tainted": bool(state.tainted),
        "attempts_drawn": sum(bool(known.seed) for known in record.attempts),
        "attempts_voided": len(record.state.voids),
        "rows": state.rows,
        "roster_root": state.roster_root.hex(),
        "first_number": rules.first_number,
        "removed_serials": state.removed,
        "seed": state.seed.hex() or None,
        "winners": sum(ranking.winners for ranking in attempt.rankings[: len(rules.tiers)]),
        "results": results,
        "upheld_against_serials": sorted(attempt.prizes.struck),
        "renounced_serials": sorted(attempt.prizes.choices.renounced),
        "promoted_serials": attempt.prizes.promoted,
        **facts,
        "attached_lotteries": attached,
        "not_checked": [{"key": key, "text": NOT_CHECKED[key]} for key in not_checked(record)],
        **cairn_facts.of_any(record.certified, not_shown(record, attempt, facts)),
    }


def not_checked(record: Record) -> list[str]:
    state = record.state
    applying = {
        "close": any(attempt.beacon_signature for attempt in record.attempts),
        "choices": any(entry.kind == "UNIT_CHOICES" for entry in record.entries),
        "attached": state.rules_version < 7,
    }
    return [key for key in NOT_CHECKED if applying.get(key, True)]


def not_shown(record: Record, attempt: Attempt, facts: Facts) -> list[str]:
    """The table of caveats in section 14."""
    state = record.state
    prizes = attempt.prizes
    applying = {
        "handed-over": prizes.choices.with_unit - prizes.choices.renounced - prizes.struck,
        "renunciation": prizes.choices.renounced,
        "other-draws": record.attached and not state.rules.test_draw,
        "record-incomplete": state.rules_version < 5 and state.stage in (COMPLETE, CERTIFIED),
        "redemptions": state.rules.redemption_window_ms,
    }
    return cairn_facts.limits(applying, cairn_facts.limits_of_lottery(state, facts))


# --- Sentences ---------------------------------------------------------------


def tell(record: Record, attempt: Attempt, facts: Facts) -> Iterator[str]:
    state = attempt.state
    certified = record.certified
    yield from tell_lottery(record.lottery_id, record.state, facts)
    yield from tell_verdict(state)
    yield "Checked:"
    checked = [tell_proofs(record), *tell_rules(record), *tell_roster(state), *tell_seed(state, certified.genesis)]
    checked += [*tell_rankings(attempt), *tell_afterwards(record, attempt)]
    yield from (f"- {sentence}" for sentence in checked)
    yield from tell_influence(facts)
    yield from tell_others(facts)
    for other in facts["attached_lotteries"]:
        lottery = f"{name(other['title'])}, with the id {other['lottery_id']}"
        yield f"Beware: the record also has the organiser's lottery {lottery}. Its stage was {other['stage']}."
    institutions = ", ".join(map(visible, certified.institutions))
    yield f"This was the latest state at {format_time(certified.latest_ms)}, certified by: {institutions}."
    yield from warnings(certified)
    yield "This program did not check:"
    yield "- that the id, the rules and the winners are those that were announced: compare them yourself;"
    yield "- " + ";\n- ".join(caveat["text"] for caveat in facts["not_checked"]) + "."
    yield "The record does not show:"
    yield from (f"- {clause}" for clause in clauses([caveat["key"] for caveat in facts["not_shown"]]))


def tell_verdict(state: Message) -> Iterator[str]:
    if not state.seed:
        yield f"NO RESULT. The record is valid, but this attempt was not drawn: its stage is {STAGES.get(state.stage)}."
        return
    yield "The draw was repeated, and gives the result that the ledger's members certified."
    if state.stage == VOIDED:
        yield "THIS RESULT DOES NOT COUNT. The last attempt was voided, so nobody won."
    elif state.tainted:
        yield "THIS RESULT DOES NOT COUNT. An objection against the whole draw was upheld."
    elif state.stage != CERTIFIED and not state.rules.test_draw:
        yield "The notary has not certified the result yet, so members can still void it."


def tell_proofs(record: Record) -> str:
    entries = "1 entry is" if len(record.entries) == 1 else f"{len(record.entries)} entries are"
    return f"The record's {entries} in the certified log, signed by the right offices, and agree with the state."


def tell_rules(record: Record) -> Iterator[str]:
    rules = record.state.rules

    def office(author: bytes) -> str:
        return name(record.names[author]) if author in record.names else author.hex()

    yield (
        f"{office(record.state.organiser)} and the notary {office(rules.notary)} signed the rules before the first row "
        f"was entered. The registrar is {office(rules.registrar)}, and {office(rules.institute)} publishes the results."
    )
    for tier in rules.tiers:
        terms = f"The rules give {name(tier.name)} {count(tier.quota, 'prize')}"
        if tier.then:
            terms += f". Its other rows and unused prizes go on to {name(rules.tiers[tier.then - 1].name)}"
        elif tier.waiting_list:
            terms += f" and a waiting list of {tier.waiting_list}"
        yield terms + "."


def tell_roster(state: Message) -> Iterator[str]:
    size = f"{count(state.rows, 'row')} with {count(state.tickets, 'ticket')}"
    yield f"The list's commitments give its certified root: {size}. No two rows that take part have the same tag."
    if state.corrections:
        numbers = [str(number(state, serial)) for serial in state.removed]
        removed = f"the number{'s' if len(numbers) > 1 else ''} {listed(numbers)}" if numbers else "no row"
        yield f"{count(len(state.corrections), 'correction')} before the seed removed {removed}."
    if state.seed:
        yield "The list was frozen before any part of the seed was recorded."
    if state.seed and state.rules.notice_ms:
        yield f"By ledger time, no contribution came during the notice period of {period(state.rules.notice_ms)}."


def tell_seed(state: Message, genesis: Message) -> Iterator[str]:
    if state.dice:
        source = "digits that applicants called" if state.callers else "notary's dice"
        yield f"The {source} are {listed([str(digit) for digit in state.dice])}."
    given = {contribution.seed_key for contribution in state.contributions}
    for contributor in state.rules.contributors:
        if contributor.seed_key in given:
            yield f"The contribution of {name(contributor.institution)} has a valid BLS signature over this list."
        elif contributor.seed_key in state.dropped:
            yield f"{name(contributor.institution)} did not contribute, because a void dropped it."
        else:
            yield f"{name(contributor.institution)} did not contribute."
    beacon = find_beacon(state, genesis)
    if beacon and state.beacon_signature:
        close = format_time(state.contributions_close_ms)
        due = format_time(round_time(beacon, state.beacon_round))
        yield f"By ledger time, no contribution came after the close at {close}."
        yield (
            f"That close gives round {state.beacon_round} of the beacon {name(beacon.id)}, which was due at {due}. "
            "The round has the beacon's valid BLS signature."
        )
    if state.seed:
        yield f"These parts give the certified seed {state.seed.hex()}."


def tell_rankings(attempt: Attempt) -> Iterator[str]:
    state = attempt.state
    for tier, ranking in zip(state.rules.tiers, attempt.rankings):
        won = f"{ranking.winners} of {count(len(ranking.serials), 'row')} won"
        yield f"The seed gives the certified ranking of {name(tier.name)}: {won}."
    if attempt.rankings and state.rules.order_of_choice:
        yield f"The seed gives the certified order of choice of {count(attempt.rankings[-1].winners, 'winner')}."
    if attempt.rankings:
        batches = sum(result.batches_published for result in state.results)
        rest = "" if state.completed_at_ms else " Further batches were not published."
        yield f"Each published batch has the ranks that were drawn ({batches} in all).{rest}"


def tell_afterwards(record: Record, attempt: Attempt) -> Iterator[str]:
    state = attempt.state
    prizes = attempt.prizes
    if prizes.objections:
        rulings = f"{len(prizes.open_objections)} without a ruling"
        yield f"There {'is' if prizes.objections == 1 else 'are'} {count(prizes.objections, 'objection')}, {rulings}."
    if prizes.struck:
        yield f"Objections against {count(len(prizes.struck), 'row')} were upheld."
    if prizes.promoted:
        yield f"Promotions took {count(len(prizes.promoted), 'row')} from the waiting list, in the order of the draw."
    if state.stage == CERTIFIED:
        window_ms = state.rules.objection_window_ms
        waited = f", after the {period(window_ms)} for objections" if window_ms else ""
        yield f"By ledger time, the notary certified the result at {format_time(state.certified_at_ms)}{waited}."
    for earlier in record.attempts[:-1]:
        draw = f"Its seed {earlier.seed.hex()} gives its certified rankings" if earlier.seed else "It was not drawn"
        yield f"The voided attempt {earlier.attempt} passed the same checks. {draw}."
