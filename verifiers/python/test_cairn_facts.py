"""Tests of cairn_facts, and of what a family reads about attempts, influence, other draws and its choice."""

from __future__ import annotations

import json
import unittest
from typing import Any

import cairn_facts
from cairn_applicant import tell
from cairn_lottery import check_file
from cairn_messages import InvalidProof, format_time, open_file
from test_cairn_lottery import CERTIFIED, DAY, DRAWN, FROZEN, LOTTERY_ID, PRIVATE_HASH, SALT, Housing
from test_cairn_map import Ledger
from test_support import build, changed, encode, vectors, wrap

WINNER, OTHER_ID = 6, bytes([9]) * 32
CLOSED = {"seed_profile": 1, "beacon": b""}


def fifth(contributors: tuple[str, ...] = ("Institute", "Commerce"), **more: Any) -> Housing:
    """A lottery of edition 5."""
    offices = {"organiser": "Housing", "notary": "Notary", "registrar": "Civil Affairs"}
    names = build("LotteryInstitutions", contributors=[name.encode() for name in contributors], **offices)
    state = {"rules_version": 5, "institutions": names, "seen": 1, **more.pop("state", {})}
    return Housing(state=state, **more)


def facts(housing: Housing, now_ms: int = 0) -> dict[str, Any]:
    return cairn_facts.of_applicant(housing.check(WINNER), CERTIFIED, False, now_ms)


def told(housing: Housing) -> str:
    return "\n".join(housing.tell(WINNER))


def recorded(result: int, leaf_index: int, **more: Any) -> bytes:
    return build("RecordedChoice", result=result, at_ms=DRAWN, leaf_index=leaf_index, document_hash=SALT, **more)


def draw(lottery_id: bytes) -> bytes:
    return build("UncertifiedDraw", lottery_id=lottery_id, title="Homes", drawn=1)


class AttemptsTest(unittest.TestCase):
    def test_earlier_attempts_are_told_in_every_edition(self) -> None:
        self.assertNotIn("voided", told(Housing()))
        self.assertIn("This is attempt 2.\nMembers voided attempt 1, so no", told(Housing(state={"attempt": 2})))
        void = build("AttemptVoid", attempt=1, reason="A row was missing", drawn=1)
        words = 'attempt 1 after its draw, so no result of it counts. The reason is "A row was missing".'
        self.assertIn(words, told(fifth(state={"attempt": 2, "voids": [void]})))

    def test_the_last_attempt_can_be_among_the_voided_ones(self) -> None:
        voided = facts(Housing(state={"attempt": 2, "stage": 8}))["voided_attempts"]
        self.assertEqual([void["attempt"] for void in voided], [1, 2])


class InfluenceTest(unittest.TestCase):
    def test_who_could_have_chosen_the_result(self) -> None:
        private, no_digits = {"beacon": PRIVATE_HASH}, {"dice": b"", "callers": []}
        for housing, parties, is_one in (
            (fifth(), [], False),
            (fifth(rules=CLOSED), ["Institute", "Commerce", "Civil Affairs"], False),
            (fifth(rules={**CLOSED, "with_dice": 1}), ["Institute", "Commerce", "Notary"], False),
            (fifth(("Civil Affairs",), rules=CLOSED), ["Civil Affairs"], True),
            (fifth((), rules=private), ["beacon-holder", "Civil Affairs"], None),
            (Housing(rules=private), ["beacon-holder", "contributors", "notary"], None),
            (Housing(rules=CLOSED, state=no_digits), ["contributors", "registrar"], None),
            (
                Housing(rules=CLOSED, state={**no_digits, "contributions_close_ms": 0}),
                ["contributors", "notary-or-registrar"],
                None,
            ),
        ):
            with self.subTest(parties=parties):
                found = facts(housing)
                self.assertEqual([party["name"] or party["party"] for party in found["could_choose"]], parties)
                self.assertIs(found["one_institution_could_choose"], is_one)
                self.assertEqual("could have chosen the result" in told(housing), bool(parties))
                self.assertEqual("They may be one institution." in told(housing), is_one is None)

    def test_a_beacon_that_the_genesis_lacks_is_rejected(self) -> None:
        """The ledger's only member certifies the same proof with and without a beacon."""
        for rules, is_valid in ((CLOSED, True), ({}, False)):
            housing, known = Housing(rules=rules), Ledger({})
            fields = {name: value for name, value in vars(housing.prove(WINNER)).items() if value is not None}
            for name, value in fields.items():
                if not isinstance(value, (int, bytes)):
                    fields[name] = build("InclusionProof" if name.endswith("inclusion") else "MapProof", **vars(value))
            proof = build("ApplicantProof", checkpoint=known.certify(housing.map.root), **fields)
            arguments = (open_file(wrap(encode({1: known.genesis, 4: proof}))), known.chain_id, None, lambda *_: None)
            if is_valid:
                check_file(*arguments)
            else:
                self.assertRaisesRegex(InvalidProof, "14.3: the rules name a beacon", check_file, *arguments)


class OtherDrawsTest(unittest.TestCase):
    def test_the_lottery_itself_is_not_counted(self) -> None:
        complete = {"stage": 6}
        for state, count, ids, expected in (
            ({}, 0, [], 0),
            ({}, 1, [OTHER_ID], 1),
            (complete, 1, [LOTTERY_ID], 0),
            (complete, 2, [LOTTERY_ID, OTHER_ID], 1),
            ({}, 12, [OTHER_ID], 12),
            (complete, 12, [OTHER_ID], 11),
        ):
            housing = fifth(state=state, others={"revision": 1, "count": count, "draws": [draw(one) for one in ids]})
            with self.subTest(state=state, count=count, ids=ids):
                self.assertEqual(facts(housing)["other_lotteries"]["count"], expected)
                self.assertEqual(f"with the id {OTHER_ID.hex()}, was drawn" in told(housing), expected > 0)

    def test_an_old_proof_does_not_say_that_there_are_none(self) -> None:
        unknown = "- that the organiser has no other real draw"
        self.assertIsNone(facts(Housing())["other_lotteries"]["count"])
        self.assertIn(unknown, told(Housing()))
        self.assertNotIn(unknown, told(fifth()))

    def test_the_list_cannot_be_left_out_or_replaced(self) -> None:
        housing = fifth(others={"revision": 1, "count": 1, "draws": [draw(OTHER_ID)]})
        own = housing.prove(WINNER).uncertified
        for lottery, proof in (
            (housing, None),
            (housing, changed(own, value=b"")),
            (housing, changed(own, value=build("UncertifiedDraws", revision=1))),
            (housing, housing.map.prove("draws uncertified", b"Another organiser")),
            (Housing(), own),
        ):
            with self.subTest(proof=proof), self.assertRaisesRegex(InvalidProof, "section 14.3"):
                lottery.check(WINNER, uncertified=proof)


class ChoiceTest(unittest.TestCase):
    def test_an_absence_and_a_replacement_stay(self) -> None:
        choices = [recorded(3, 20), recorded(1, 21, unit="1-2801"), recorded(1, 25, unit="1-0103", after_hearing=1)]
        place = {"unit": "1-0103", "absent_at_ms": DRAWN, "choices": choices, "chose_as": 5}
        at = f"at 2027-01-18 08:13:20.000 UTC (leaf {{}}, citing the document {SALT.hex()})"
        words = (
            f"Two institutions recorded {at.format(20)} that it did not come to choose at its turn.\n"
            'It chose "1-2801", as number 5 of those who chose.\n'
            f'Two institutions replaced "1-2801" by "1-0103" {at.format(25)}, after a hearing of 0 days.\n'
        )
        self.assertIn(words, told(fifth(places={WINNER: place})))
        struck = {"status": 2, "since_ms": DRAWN, "choices": choices, "chose_as": 5}
        self.assertIn(words, told(fifth(places={WINNER: struck})))

    def test_an_old_proof_has_the_absence_and_does_not_say_who_chose_the_unit(self) -> None:
        words = told(Housing(places={WINNER: {"unit": "1-0102", "absent_at_ms": DRAWN}}))
        self.assertIn("that it did not come to choose at its turn.", words)
        self.assertIn("- that no unit of this row was replaced", words)
        self.assertNotIn("It chose", words)

    def test_a_renunciation_is_what_two_institutions_recorded(self) -> None:
        place = {"status": 5, "since_ms": DRAWN, "leaf_index": 30, "choices": [recorded(2, 30)]}
        words = told(fifth(places={WINNER: place}))
        self.assertIn(f"(leaf 30, citing the document {SALT.hex()}) that it gave up its prize.", words)
        self.assertIn("- that the winner wrote a renunciation;", words)


class PeriodsTest(unittest.TestCase):
    def test_a_period_counts_from_its_postponement(self) -> None:
        later = build("Postponement", from_ms=FROZEN, until_ms=DRAWN + 3 * DAY)
        rules = {"redemption_window_ms": DAY, "objection_window_ms": DAY}
        places = {WINNER: {"objections_open": 1, "contested_since_ms": DRAWN}}
        result = facts(fifth(state={"postponements": [later]}, rules=rules, places=places))["result"]
        self.assertEqual((result["redeem_until_ms"], result["contested_until_ms"]), (DRAWN + 4 * DAY,) * 2)

    def test_an_old_proof_does_not_show_that_a_prize_lapsed_since(self) -> None:
        """The notary certified a day after the draw, and the proof is of the day after."""
        for window_ms, now_ms, prize in (
            (2 * DAY, DRAWN + 3 * DAY, "redeemable"),
            (2 * DAY, DRAWN + 3 * DAY + 1, "unknown"),
            (DAY // 2, 0, "lapsed"),
        ):
            housing = Housing(rules={"redemption_window_ms": window_ms})
            self.assertEqual(facts(housing, now_ms)["result"]["prize"], prize)


class VectorsTest(unittest.TestCase):
    """The proofs in ledger/vectors/housing-5.json to housing-7.json, which the ledger's own code made."""

    maxDiff = None

    def test_they_show_what_is_stated(self) -> None:
        cases = [case for edition in (5, 6, 7) for case in vectors(f"housing-{edition}.json")["applicant"]]
        self.assertEqual({case["concluded"]["verdict"] for case in cases}, {"won", "renounced", "not-won"})
        for case in cases:
            given, stated = case["given"], case["concluded"]
            file = open_file(given["file"].encode())
            receipt = {name: given[name] for name in ("chain_id", "salt", "identity", "holder_key")}
            receipt |= {"format": "cairn-receipt-v1", "lottery_id": file.applicant.lottery_id.hex()}
            receipt["serial"] = stated["serial"]
            chain_id = bytes.fromhex(given["chain_id"])
            standing, certified = check_file(file, chain_id, json.dumps(receipt).encode(), lambda *_: None)
            found = self.as_stated(cairn_facts.of_applicant(standing, certified, True, 0))
            since_ms = stated.pop("notice_until_ms") - standing.lottery.rules.notice_ms
            with self.subTest(serial=stated["serial"]):
                self.assertEqual({name: found[name] for name in stated}, stated)
                self.assertIn(f"It was public from {format_time(since_ms)}", "".join(tell(standing, certified, True)))

    def as_stated(self, facts: dict[str, Any]) -> dict[str, Any]:
        """In the form that the vectors have."""
        result = facts["result"]
        for one in result["replacements"]:
            self.assertEqual(one.pop("after_others"), one["after_hearing"])
            one["act"] = {name: one.pop(name) for name in ("at_ms", "leaf_index", "document_hash")}
        others = facts["other_lotteries"]["lotteries"]
        return {
            **facts,
            **result,
            **{name: [party["name"] for party in facts[name]] for name in ("could_know", "could_choose")},
            "voided": facts["voided_attempts"],
            "other_draws": [{"id": other.pop("lottery_id"), **other} for other in others],
            "not_shown": [one["key"] for one in facts["not_shown"]],
            "caveats": [one["key"] for one in facts["not_shown"] if one["key"] not in cairn_facts.NEVER_SHOWN],
        }
