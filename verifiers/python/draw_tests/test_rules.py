"""A draw that breaks the rules is rejected, even if the members have certified it.

The tests change a record after its proofs were verified, which is what a quorum of dishonest members could certify.
"""

from __future__ import annotations

import contextlib
import copy
import functools
import unittest
from collections.abc import Iterator

import cairn_crypto
import cairn_seed
from cairn_attempts import ROUND_PENDING_MS, check_void, void_time, was_seen
from cairn_choices import Choices
from cairn_draw import repeat
from cairn_draw_crypto import bls_verify
from cairn_facts import CHOSEN
from cairn_ledger import sha256
from cairn_lottery import u64
from cairn_messages import InvalidProof, Message
from cairn_prizes import UPHELD
from cairn_ranking import Roster, Tree, draw, rank
from cairn_record import Record, check_signers
from test_records import change_body, entry_of, replace_entry, samples
from test_support import build, proof_in_tree, vectors

BEACON = "0.1.0-first/masks"  # with dice, an objection and a promotion
HOUSING = "0.1.0-second/housing"  # with a notice period, a correction, two rounds and an order of choice
CLOSED = "housing-7"  # in its second attempt


@functools.cache
def opened(name: str) -> Record:
    return samples()[name].open()


class DishonestMembersTest(unittest.TestCase):
    @contextlib.contextmanager
    def rejected(self, name: str, reason: str) -> Iterator[Record]:
        """The record, which has to be rejected for this reason after the changes in the block."""
        record = copy.deepcopy(opened(name))
        yield record
        with self.subTest(reason), self.assertRaisesRegex(InvalidProof, reason):
            repeat(record)

    def test_rules_other_than_the_signed_ones(self) -> None:
        with self.rejected(BEACON, "does not have the rules of the state") as record:
            record.state.rules.raw = opened(HOUSING).state.rules.raw
        with self.rejected(CLOSED, "attempt 1 has other rules") as record:
            record.attempts[0].rules = opened(HOUSING).state.rules
        with self.rejected(CLOSED, "more attempts than its rules allow") as record:
            record.state.rules.max_attempts = 1
        with self.rejected(CLOSED, "tiers that lead forward") as record:
            record.state.rules.tiers[0].then = 1

    def test_another_roster(self) -> None:
        chunk = entry_of(opened(BEACON), "ROSTER_CHUNK").decode()
        count = len(chunk.tags) // 32
        for fields, reason in (
            ({"commitments": chunk.commitments[::-1]}, "does not freeze the rows"),
            ({"weights": [64] * count}, "does not freeze the rows"),
            ({"weights": [65] * count}, "1 to 64 tickets"),
            ({"tiers": [16] * count}, "lacks a tier"),
            ({"first_serial": chunk.first_serial + 1}, "is not the next one"),
            ({"tags": chunk.tags[:32] + chunk.tags[:10] + chunk.tags[42:]}, "has the tag of an earlier row"),
        ):
            with self.rejected(BEACON, reason) as record:
                change_body(record, "ROSTER_CHUNK", **fields)
        with self.rejected(BEACON, "rows in the record are not") as record:
            record.state.roster_root = bytes(32)
        with self.rejected(BEACON, "exceeds max_rows") as record:
            record.state.rules.max_rows = 1
        with self.rejected(HOUSING, "the corrections in the record are not") as record:
            record.state.removed.append(record.state.rows - 1)

    def test_a_row_that_is_removed_after_it_was_in_a_draw(self) -> None:
        with self.rejected("0.1.0-first/flats", "which was in a draw") as record:
            correction = entry_of(opened(HOUSING), "ROSTER_CORRECTION")
            record.entries.insert(record.entries.index(entry_of(record, "LOTTERY_VOID")) + 1, correction)
            change_body(record, "ROSTER_CORRECTION", lottery_id=record.lottery_id, attempt=2, removed=[0])
            record.state.rules.notice_ms = 1

    def test_a_draw_counts_as_seen_once_somebody_could_compute_it(self) -> None:
        record = copy.deepcopy(opened(CLOSED))
        state = record.attempts[0]
        void = entry_of(record, "LOTTERY_VOID")
        at_ms = void_time(record, state, void)
        first, second = (Message(seed_key=name.encode(), institution=name) for name in ("first", "second"))
        state.rules.contributors = [first, second]
        state.seed = b""
        for close_ms, contributions, is_seen in ((at_ms, [], False), (at_ms - 1, [], True), (at_ms, [first], True)):
            state.contributions_close_ms = close_ms
            state.contributions = contributions
            self.assertEqual(was_seen(record, state, void), is_seen)

    def test_a_void_that_hides_a_round_of_the_beacon(self) -> None:
        record = copy.deepcopy(opened("files-1"))
        state = record.attempts[0]
        void = entry_of(record, "LOTTERY_VOID")
        check_void(record, state, void)
        state.close_certified = True
        with self.assertRaisesRegex(InvalidProof, "hides a draw"):
            check_void(record, state, void)
        check_void(record, state, void._replace(not_after_ms=void.not_after_ms + ROUND_PENDING_MS))

    def test_a_correction_after_the_notice_period_of_a_draw_without_dice(self) -> None:
        with self.rejected(HOUSING, "came after the seed had begun") as record:
            record.state.rules.with_dice = False
            record.state.corrections[0].at_ms += 10 * record.state.rules.notice_ms

    def test_too_few_institutions(self) -> None:
        with self.rejected(CLOSED, "to one institution, or to the organiser and the registrar") as record:
            signers = (record.names[record.state.organiser], record.names[record.state.rules.notary])
            others = [one for one in record.state.rules.contributors if one.institution not in signers]
            record.state.rules.contributors = others[:1]
        with self.rejected(CLOSED, "the seed key of another member") as record:
            record.state.rules.contributors[0].institution = "Somebody else"
        with self.rejected(CLOSED, "other names for the offices") as record:
            record.state.institutions.registrar = "Somebody else"

    def test_a_restricted_entry(self) -> None:
        with self.rejected(CLOSED, "is not public") as record:
            replace_entry(record, "ROSTER_FREEZE", is_public=False)

    def test_a_step_after_the_attempt_was_tainted(self) -> None:
        with self.rejected("0.2.0/bicycles", "continues an attempt against which an objection was upheld") as record:
            change_body(record, "OBJECTION", serials=[])
            change_body(record, "RULING", decision=UPHELD)
            ruling = record.entries.pop(record.entries.index(entry_of(record, "RULING")))
            record.entries.insert(record.entries.index(entry_of(record, "BATCH_RESULT")), ruling)

    def test_a_ruling_before_the_applicants_could_respond(self) -> None:
        with self.rejected(BEACON, "before the applicants could respond") as record:
            replace_entry(record, "RULING", not_after_ms=record.state.completed_at_ms)

    def test_choices_against_the_rules(self) -> None:
        record = opened(CLOSED)
        rankings = repeat(record).rankings
        first, second, third = rankings[-1].serials[:3]

        def choose(*choices: tuple[int, str]) -> None:
            chosen = [build("UnitChoice", serial=serial, result=CHOSEN, unit=unit) for serial, unit in choices]
            entry = record.entries[0]._replace(kind="UNIT_CHOICES", body=build("UnitChoices", choices=chosen))
            Choices(record.state, rankings, ["3-1201A", "B", "C"]).apply(entry, contested=())

        choose((first, "B"), (first, "C"), (second, "3 1201a"), (third, "B"))
        for choices, reason in (
            ([(second, "B")], "out of turn"),
            ([(record.state.rows, "B")], "has no prize"),
            ([(first, "D")], "do not list"),
            ([(first, "3-1201A"), (second, "\uff13\u20131201 a")], "one unit to two rows"),
            ([(first, "B"), (second, "C"), (first, "3-1201A")], "without a hearing"),
        ):
            with self.subTest(reason), self.assertRaisesRegex(InvalidProof, reason):
                choose(*choices)

    def test_dice_after_a_contribution(self) -> None:
        with self.rejected(BEACON, "came after a later step") as record:
            index = record.entries.index(entry_of(record, "DICE_ROLL"))
            record.entries.insert(index + 1, record.entries.pop(index))

    def test_other_dice(self) -> None:
        for digits, reason in ((b"\6\6\6", "the contribution of .* is not valid"), (b"\7", "numbers from 1 to 6")):
            with self.rejected(BEACON, reason) as record:
                record.state.dice = digits
                change_body(record, "DICE_ROLL", digits=digits)
        with self.rejected("files-2", "different rows that take part") as record:
            record.state.callers[0] = record.state.removed[0]
            change_body(record, "DICE_ROLL", callers=record.state.callers)

    def test_a_contribution_that_was_chosen(self) -> None:
        with self.rejected(BEACON, "the contribution of .* is not valid") as record:
            first, *_, last = record.state.contributions
            last.signature = first.signature
            change_body(record, "SEED_CONTRIBUTION", signature=first.signature)

    def test_a_contribution_that_is_not_in_the_seed(self) -> None:
        for name in (BEACON, CLOSED):
            with self.rejected(name, "seed of attempt . does not follow from its parts") as record:
                record.state.contributions.pop()
                record.entries.remove(entry_of(record, "SEED_CONTRIBUTION"))
        with self.rejected(CLOSED, "that no void dropped") as record:
            record.state.dropped.append(record.state.rules.contributors[0].seed_key)
        with self.rejected(CLOSED, "was not absent") as record:
            change_body(record, "LOTTERY_VOID", absentees=[bytes(96)])

    def test_periods_that_were_not_kept(self) -> None:
        with self.rejected(BEACON, "came after the close") as record:
            record.state.contributions[0].timestamp_ms = record.state.contributions_close_ms + 1
        with self.rejected(HOUSING, "came during the notice period") as record:
            record.state.contributions[0].timestamp_ms = record.state.frozen_at_ms
        with self.rejected(HOUSING, "during the period for objections") as record:
            record.state.certified_at_ms = record.state.completed_at_ms + record.state.rules.objection_window_ms
        with self.rejected("0.1.0-third/housing", "did not close at the time") as record:
            record.state.contributions_close_ms += 1
        with self.rejected(BEACON, "was not certified before the beacon's round") as record:
            record.state.close_certified = False

    def test_another_round_of_the_beacon(self) -> None:
        with self.rejected(BEACON, "but the rules give") as record:
            record.state.beacon_round += 1
            change_body(record, "BEACON_ROUND", round=record.state.beacon_round)
        with self.rejected(BEACON, "is not the beacon's") as record:
            record.state.beacon_signature = record.state.contributions[0].signature
            change_body(record, "BEACON_ROUND", signature=record.state.beacon_signature)
        with self.rejected(BEACON, "calls the beacon public") as record:
            for beacon in record.certified.genesis.beacons:
                beacon.private = False

    def test_another_result(self) -> None:
        with self.rejected(BEACON, "does not follow from its parts") as record:
            record.state.seed = bytes(32)
        wrong = {"entrants": 99, "winners": 99, "ranking_root": bytes(32), "cutoff_ticket": b"", "cutoff_serial": 99}
        for field, value in wrong.items():
            for index in range(len(opened(HOUSING).state.results)):
                with self.rejected(HOUSING, f"tier {index} in attempt 1 is not the one that the seed gives") as record:
                    setattr(record.state.results[index], field, value)
        with self.rejected("0.1.0-first/flats", "tier 0 in attempt 1 is not the one") as record:
            record.attempts[0].results[0].ranking_root = bytes(32)

    def test_other_winners_in_a_batch_or_a_promotion(self) -> None:
        with self.rejected(BEACON, "does not have the serials that were drawn") as record:
            change_body(record, "BATCH_RESULT", serials=[99, *entry_of(record, "BATCH_RESULT").decode().serials[1:]])
        with self.rejected(HOUSING, "does not promote the next rows") as record:
            change_body(record, "PROMOTION", serials=[99])
        with self.rejected(HOUSING, "has no free one") as record:
            winners = repeat(record).rankings[-1].serials
            (vacated,) = entry_of(record, "PROMOTION").decode().vacated
            change_body(record, "PROMOTION", vacated=[next(serial for serial in winners if serial != vacated)])

    def test_an_entry_by_another_office(self) -> None:
        for name in (BEACON, HOUSING, CLOSED):
            for kind in {entry.kind for entry in opened(name).entries}:
                record = copy.deepcopy(opened(name))
                entry = entry_of(record, kind)
                edits = [{"approvers": [] if entry.approvers else [entry.author]}]
                if kind not in ("SEED_CONTRIBUTION", "BEACON_ROUND", "PROMOTION"):
                    edits.append({"author": bytes(32), "approvers": entry.approvers})
                for edit in edits:
                    replace_entry(record, kind, **edit)
                    with self.subTest(kind), self.assertRaisesRegex(InvalidProof, "is not signed by"):
                        check_signers(record, entry_of(record, kind))


class ExamplesTest(unittest.TestCase):
    def test_tickets(self) -> None:
        lottery = vectors("lottery.json")
        seed = bytes.fromhex(lottery["seed"]["seed_second_contributor_absent"])
        for row in lottery["tickets"]:
            ranking = rank(seed, row["tier"], [(row["serial"], row["weight"])], 1)
            self.assertEqual(ranking.cutoff_ticket.hex(), row["ticket"])

    def test_rounds_with_weights_and_a_removed_row(self) -> None:
        example = vectors("lottery.json")["rounds"]
        roster = Roster()
        roster.tiers.extend(row["tier"] for row in example["rows"])
        roster.weights.extend(row["weight"] for row in example["rows"])
        rules = Message(tiers=[Message(**tier) for tier in example["tiers"]], order_of_choice=True)
        rankings = draw(bytes.fromhex(example["seed"]), rules, roster, example["removed"])
        self.assertEqual([list(ranking.serials) for ranking in rankings], example["rankings"])
        self.assertEqual([ranking.winners for ranking in rankings], example["winners"])

    def test_a_tree_of_any_size_has_the_root_of_the_definition(self) -> None:
        tree = Tree()
        self.assertEqual(tree.root(), cairn_crypto.blake3(b""))
        for size in range(1, 20):
            tree.extend([b"\0" + u64(size - 1)])
            self.assertEqual(tree.root(), proof_in_tree([u64(row) for row in range(size)], 0)[0])

    def test_rounds_of_the_public_beacon(self) -> None:
        quicknet = vectors("drand-quicknet.json")
        self.assertEqual(cairn_seed.QUICKNET.hex(), quicknet["chain"])
        beacon = Message(genesis_time_s=quicknet["genesis"], period_s=quicknet["period"])
        self.assertEqual(cairn_seed.pinned_round(beacon, 1692803377000, 600_000), 205)
        self.assertEqual(cairn_seed.round_time(beacon, 205), 1692803979000)
        key = bytes.fromhex(quicknet["pk"])
        for published in quicknet["rounds"]:
            signature = bytes.fromhex(published["signature"])
            for number in (published["round"], published["round"] + 1):
                is_valid = bls_verify(key, sha256(u64(number)), signature, cairn_seed.BEACON_DST)
                self.assertEqual(is_valid, number == published["round"])

    def test_the_identity_and_malformed_points_are_no_signatures(self) -> None:
        quicknet = vectors("drand-quicknet.json")
        # Without a check of its own, the identity as key and signature would be valid for every message.
        self.assertFalse(bls_verify(b"\xc0" + bytes(95), b"", b"\xc0" + bytes(47), cairn_seed.BEACON_DST))
        key = bytes.fromhex(quicknet["pk"])
        message = sha256(u64(quicknet["rounds"][0]["round"]))
        valid = bytes.fromhex(quicknet["rounds"][0]["signature"])
        outside_the_subgroup = b"\x80" + bytes(47)
        for signature in (b"", valid[:-1], valid + b"\0", bytes([valid[0] & 0x7F]) + valid[1:], outside_the_subgroup):
            self.assertFalse(bls_verify(key, message, signature, cairn_seed.BEACON_DST))
