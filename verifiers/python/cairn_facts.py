"""What a verified lottery and an applicant's result mean, with the keys of `cairn proof verify -o json`.

It follows sections 13 and 14 of the page "Formats". What a proof of an earlier edition does not show is None, never
"no". The checks are in cairn_lottery.py, and the words in cairn_applicant.py.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from cairn_ledger import Certified
from cairn_lottery import (
    CERTIFIED,
    COMPLETE,
    DRAWING,
    FROZEN,
    REDEEMED,
    RENOUNCED,
    VOIDED,
    Standing,
    find_beacon,
    start,
)
from cairn_messages import Message, decode

Facts = dict[str, Any]

CHOSEN, GAVE_UP, ABSENT = 1, 2, 3  # values of ChoiceResult
HAS_PRIZE = ("won", "promoted")


# --- A lottery ---------------------------------------------------------------


def of_lottery(lottery_id: bytes, lottery: Message, genesis: Message, uncertified: Message | None = None) -> Facts:
    """For a state, whole or in brief. `uncertified` is the verified proof of the organiser's list, if there is one."""
    return {
        **attempts(lottery),
        **influence(lottery, genesis),
        "other_lotteries": other_draws(lottery_id, lottery, uncertified),
        "listed_units": lottery.listed_units or None,
        "postponements": len(lottery.postponements),
    }


def attempts(lottery: Message) -> Facts:
    """Every attempt but the present one was voided. A state in brief has the reasons from edition 5 on."""
    known = {void.attempt: {"reason": void.reason, "was_drawn": bool(void.drawn)} for void in lottery.voids}
    # A forged state must not fill the memory.
    numbers = range(1, min(lottery.attempt + (lottery.stage == VOIDED), 1000))
    voided = [{"attempt": n, **known.get(n, {"reason": None, "was_drawn": None})} for n in numbers]
    return {"attempt": lottery.attempt, "voided_attempts": voided, "test_draw": bool(lottery.rules.test_draw)}


def influence(lottery: Message, genesis: Message) -> Facts:
    """Section 13, "Who could have chosen the result"."""
    beacon = find_beacon(lottery, genesis)
    source = "closed" if beacon is None else "private-beacon" if beacon.private else "public-beacon"
    know, choose = [], []
    if source != "public-beacon":
        contributors, chooser = parties(lottery, genesis)
        know = [task("beacon-holder"), *contributors] if beacon else contributors
        choose = know if chooser in know else [*know, chooser]
    names = [party["name"] for party in choose]
    is_one = None if None in names and len(set(names) - {None}) <= 1 else len(names) == 1
    return {"seed_source": source, "could_know": know, "could_choose": choose, "one_institution_could_choose": is_one}


def parties(lottery: Message, genesis: Message) -> tuple[list[Facts], Facts]:
    """The contributors whose parts are in the seed, and who sets its last free input."""
    rules, named = lottery.rules, lottery.institutions
    chooser = "notary" if rules.with_dice else "registrar"
    if named:
        return [institution(name) for name in named.contributors], institution(getattr(named, chooser))
    if rules.contributors:
        given = {contribution.seed_key for contribution in lottery.contributions}
        counted = {c.seed_key for c in rules.contributors} - set(lottery.dropped) if rules.seed_profile else given
        names = dict.fromkeys(c.institution for c in rules.contributors if c.seed_key in counted)
        authors = {author.public_key: institution(author.name) for author in genesis.authors}
        return [institution(name) for name in names], authors.get(getattr(rules, chooser), task(chooser))
    if lottery.dice or lottery.stage == FROZEN:
        return [task("contributors")], task("notary")
    return [task("contributors")], task("registrar" if lottery.contributions_close_ms else "notary-or-registrar")


def institution(name: str) -> Facts:
    return {"party": "institution", "name": name}


def task(key: str) -> Facts:
    """Somebody whose name the proof does not have."""
    return {"party": key, "name": None}


def other_draws(lottery_id: bytes, lottery: Message, uncertified: Message | None) -> Facts:
    """Section 13, "Uncertified draws"."""
    if uncertified is None:
        return {"count": None, "lotteries": []}
    listed = decode("UncertifiedDraws", uncertified.value)
    others = [draw for draw in listed.draws if draw.lottery_id != lottery_id]
    is_uncertified = lottery.seen and not lottery.rules.test_draw and lottery.stage != CERTIFIED
    is_counted = len(others) < len(listed.draws) or (listed.count > len(listed.draws) and is_uncertified)
    named = [{"lottery_id": d.lottery_id.hex(), "title": d.title, "is_drawn": bool(d.drawn)} for d in others]
    return {"count": max(listed.count - bool(is_counted), len(others)), "lotteries": named}


# --- An applicant ------------------------------------------------------------


def result(standing: Standing, proven_ms: int, now_ms: int) -> Facts:
    """The row's result, for a reader at `now_ms`, of a proof that was the latest at `proven_ms`."""
    proof, lottery = standing.proof, standing.lottery
    rules, tier = lottery.rules, standing.tiers[-1] if standing.tiers else proof.tier
    facts = verdict(standing)
    is_in_round = "rank" in facts and any(terms.then for terms in rules.tiers)
    is_contested = is_objected_to(standing)
    return {
        **facts,
        **attempts(lottery),
        "number": proof.serial + rules.first_number,
        "tier": tier,
        "tier_name": rules.tiers[tier].name if tier < len(rules.tiers) else "",
        "round": tier + 1 if is_in_round else None,
        "position": proof.choice_rank + 1 if "rank" in facts and proof.choice_inclusion else None,
        **choice(lottery, standing.place),
        "contested": is_contested,
        "contested_until_ms": heard_until(lottery, standing.place) if is_contested else None,
        **prize(standing, proven_ms, now_ms),
    }


def verdict(standing: Standing) -> Facts:
    """The verdict, with only the keys that it has."""
    proof, lottery = standing.proof, standing.lottery
    facts: Facts = {"verdict": standing.verdict.replace(" ", "-")}
    if proof.choice_inclusion:
        facts["choice_rank"] = proof.choice_rank
    if standing.removed:
        return facts | {"removed_at_ms": standing.removed.at_ms}
    if standing.verdict == "annulled":
        return facts | {"is_last_attempt": lottery.attempt >= lottery.rules.max_attempts}
    if standing.verdict in ("voided", "not drawn yet"):
        return facts
    drawn = lottery.results[standing.tiers[-1]]
    if standing.verdict == "won":
        batch = proof.rank // lottery.rules.rows_per_batch
        facts |= {"batch": batch, "published": batch < drawn.batches_published}
    elif standing.verdict == "waiting":
        facts["place_on_waiting_list"] = proof.rank - max(drawn.winners, drawn.promoted_through) + 1
    return facts | {"rank": proof.rank}


def choice(lottery: Message, place: Message) -> Facts:
    """What two institutions recorded about the row's choice."""
    chosen = [recorded for recorded in place.choices if recorded.result == CHOSEN]
    replacements = [
        {"from": old.unit, "to": new.unit, "after_hearing": bool(new.after_hearing), **entry(new)}
        for old, new in zip(chosen, chosen[1:])
    ]
    entries = {recorded.result: entry(recorded) for recorded in place.choices}
    unknown = dict.fromkeys(("at_ms", "leaf_index", "document_hash"))
    if place.absent_at_ms:
        entries.setdefault(ABSENT, unknown | {"at_ms": place.absent_at_ms})
    if place.status == RENOUNCED:
        entries.setdefault(GAVE_UP, unknown | {"at_ms": place.since_ms, "leaf_index": place.leaf_index})
    return {
        "unit": place.unit or None,
        "first_unit": chosen[0].unit if chosen else None,
        "chose_as": place.chose_as or None,
        "replacements": replacements,
        "replacements_known": lottery.rules_version >= 5,
        "absence": entries.get(ABSENT),
        "renunciation": entries.get(GAVE_UP),
    }


def entry(recorded: Message) -> Facts:
    return {"at_ms": recorded.at_ms, "leaf_index": recorded.leaf_index, "document_hash": recorded.document_hash.hex()}


def is_objected_to(standing: Standing) -> bool:
    """Step 13."""
    lottery = standing.lottery
    return bool(standing.place.objections_open) and not (lottery.tainted and not lottery.rules_version)


def heard_until(lottery: Message, place: Message) -> int | None:
    """Step 13: before when a row loses nothing by an objection. None while results are missing."""
    since_ms, period_ms = max(place.contested_since_ms, lottery.completed_at_ms), lottery.rules.objection_window_ms
    if not period_ms:
        return int(since_ms)
    return int(start(lottery, since_ms) + period_ms) if lottery.completed_at_ms else None


def prize(standing: Standing, proven_ms: int, now_ms: int) -> Facts:
    """What has become of the row's prize. An old proof does not show that it lapsed: it may have been redeemed."""
    lottery, place = standing.lottery, standing.place
    facts: Facts = dict.fromkeys(("prize", "redeem_until_ms", "redeemed_at_ms"))
    if standing.verdict not in HAS_PRIZE or lottery.rules.test_draw:
        return facts
    if place.status == REDEEMED:
        return facts | {"prize": "redeemed", "redeemed_at_ms": place.since_ms}
    if lottery.stage != CERTIFIED:
        return facts | {"prize": "uncertified"}
    if not lottery.rules.redemption_window_ms:
        return facts | {"prize": "off-ledger"}
    since_ms = max(lottery.certified_at_ms, place.since_ms if standing.verdict == "promoted" else 0)
    until_ms = start(lottery, since_ms) + lottery.rules.redemption_window_ms
    state = "lapsed" if until_ms < proven_ms else "unknown" if until_ms < now_ms else "redeemable"
    return facts | {"prize": state, "redeem_until_ms": until_ms}


# --- What a proof does not show ----------------------------------------------

# Section 14 says when each applies. They are told in this order.
LIMITS = {
    "row-owner": "whose row it is: add --receipt with the applicant's receipt",
    "holder": "whose code it is",
    "body": "what the entry says: its body is not in this file",
    "roster": "that the list names the right people, and nobody under two identities, or that removed rows were wrong",
    "private-beacon": "that nobody knew the seed in advance",
    "closed-seed": "that the contributors did not choose the result together with the registrar or the notary",
    "one-institution": "that the only contributing institution did not choose the result",
    "other-ranks": "that all other ranks are right: cairn lottery recompute repeats the whole draw",
    "annulled": "that no objection against the whole draw was upheld",
    "notice-published": "that the office published the names on the list during the notice period",
    "callers": "that the applicants with these numbers called the digits",
    "handed-over": "that the unit was handed over",
    "renunciation": "that the winner wrote a renunciation",
    "replacements": "that no unit of this row was replaced: before edition 5, a proof has only the last one",
    "other-draws-unknown": "that the organiser has no other real draw without the notary's certificate",
    "other-draws": "that this is the only draw for its event",
    "truth": "that what was recorded is true",
    "omissions": "that no submitted entry was left out",
    "ledger-time": "that the times are right: they are those of the ledger's blocks, which can be behind",
    "later-changes": "what happened after the time of this state",
}
NEVER_SHOWN = ("truth", "omissions", "ledger-time", "later-changes")


def limits(applying: dict[str, object], more: Sequence[str] = ()) -> list[str]:
    """The keys of what no proof shows, of those that apply, and `more`."""
    return [key for key in LIMITS if key in NEVER_SHOWN or applying.get(key) or key in more]


def limits_of_lottery(lottery: Message, facts: Facts) -> list[str]:
    others = facts["other_lotteries"]["count"]
    is_public = lottery.rules.notice_ms and lottery.frozen_at_ms
    applying = {
        "roster": True,
        "private-beacon": facts["seed_source"] == "private-beacon",
        "closed-seed": facts["seed_source"] == "closed",
        "one-institution": facts["one_institution_could_choose"],
        "notice-published": is_public or any(correction.frozen_at_ms for correction in lottery.corrections),
        "callers": lottery.callers,
        "other-draws-unknown": others is None and not facts["test_draw"],
        "other-draws": others and not facts["test_draw"],
    }
    return limits(applying)


def limits_of_applicant(standing: Standing, is_opened: bool, of_lottery: Sequence[str]) -> list[str]:
    lottery, place = standing.lottery, standing.place
    has_lost = standing.verdict in ("struck", "renounced", "vacated")
    could_have_chosen = lottery.stage == CERTIFIED and lottery.rules.order_of_choice
    applying = {
        "row-owner": not is_opened,
        "other-ranks": lottery.seed,
        "annulled": lottery.stage in (DRAWING, COMPLETE) and lottery.rules_version < 3 and not lottery.tainted,
        "handed-over": place.unit,
        "renunciation": choice(lottery, place)["renunciation"],
        "replacements": lottery.rules_version < 5 and could_have_chosen and (place.unit or has_lost),
    }
    return limits(applying, of_lottery)


# --- Whole proofs ------------------------------------------------------------


def of_applicant(standing: Standing, certified: Certified, is_opened: bool, now_ms: int) -> Facts:
    proof, lottery = standing.proof, standing.lottery
    facts = of_lottery(proof.lottery_id, lottery, certified.genesis, proof.uncertified)
    row = {"kind": "applicant", "lottery_id": proof.lottery_id.hex(), "serial": proof.serial, "tiers": standing.tiers}
    row["result"] = result(standing, max(certified.latest_ms, certified.header.timestamp_ms), now_ms)
    keys = limits_of_applicant(standing, is_opened, limits_of_lottery(lottery, facts))
    return row | facts | of_any(certified, keys)


def of_any(certified: Certified, not_shown: Sequence[str]) -> Facts:
    """What every proof has: its ledger, its certificate, and what it does not show."""
    header = certified.header
    certificate = {
        "height": header.height,
        "tree_size": header.tree_size,
        "epoch": header.epoch,
        "certified_by_ms": certified.by_ms,
        "latest_as_of_ms": certified.latest_ms,
        "detect_only": certified.detect_only,
    }
    return {
        "chain_id": header.chain_id.hex(),
        "ledger": certified.genesis.name,
        "certificate": certificate,
        "not_shown": [{"key": key, "text": LIMITS[key]} for key in not_shown],
    }
