"""Tests of cairn_lottery and cairn_applicant, with the draw that ledger/vectors/lottery.json publishes."""

from __future__ import annotations

import json
import random
import unittest
from typing import Any

from cairn_applicant import explain, tell
from cairn_crypto import domain_parts
from cairn_ledger import Certified
from cairn_lottery import (
    Standing,
    chain_hash,
    check_applicant,
    check_receipt,
    find_ticket,
    spellings,
    u32,
    u64,
)
from cairn_messages import InvalidProof, Message, decode, open_file, walk
from test_support import Map, build, changed, proof_in_tree, unwrap, vectors

LOTTERY_ID, CHAIN_ID, SALT, HOLDER_KEY = (bytes([n]) * 32 for n in (6, 5, 1, 2))
FROZEN, BEGAN, DRAWN, DAY = 1_800_000_000_000, 1_800_259_200_000, 1_800_260_000_000, 86_400_000
HELD = {"promoted": 1, "struck": 2, "vacated": 3, "redeemed": 4, "renounced": 5}
PUBLIC, PRIVATE = (build("BeaconChain", period_s=3, id=str(private), private=private) for private in (0, 1))
PUBLIC_HASH, PRIVATE_HASH = (chain_hash(decode("BeaconChain", beacon)) for beacon in (PUBLIC, PRIVATE))
GENESIS = Message(name="Test", authors=[], beacons=[decode("BeaconChain", beacon) for beacon in (PUBLIC, PRIVATE)])
HEADER = Message(raw=b"", chain_id=CHAIN_ID, height=9, tree_size=30, epoch=0, timestamp_ms=DRAWN)
CERTIFIED = Certified(GENESIS, HEADER, DRAWN, DRAWN + 2 * DAY, ["Notary", "Institute"], False, False)


def identity(serial: int) -> str:
    return f"family {serial}"


def row(serial: int, tier: int, weight: int) -> bytes:
    identity_hash = domain_parts("cairn v1 identity", SALT, identity(serial).encode())
    tag = bytes([serial]) * 32
    return domain_parts("cairn v1 commitment", identity_hash, HOLDER_KEY) + tag + u32(tier) + u32(weight)


class Housing:
    """A certified lottery with the published rounds. `state` and `rules` change fields of its state in brief,
    `places` has the PlaceState of serials, `results` changes the result of a tier, and `others` has the fields of the
    organiser's UncertifiedDraws."""

    def __init__(
        self,
        state: dict[str, Any] | None = None,
        rules: dict[str, Any] | None = None,
        places: dict[int, dict[str, Any]] | None = None,
        results: dict[int, dict[str, Any]] | None = None,
        others: dict[str, Any] | None = None,
    ) -> None:
        self.draw = vectors("lottery.json")["rounds"]
        self.rows = [row(serial, r["tier"], r["weight"]) for serial, r in enumerate(self.draw["rows"])]
        tiers = [
            build("Tier", name=name, waiting_list=0 if tier["then"] else 2, quota=tier["quota"], then=tier["then"])
            for name, tier in zip(("no home", "all"), self.draw["tiers"])
        ]
        terms = {
            "title": "Homes", "tiers": tiers, "rows_per_batch": 10, "contribution_window_ms": 60_000,
            "max_attempts": 2, "identity_rule": "text: family", "order_of_choice": 1, "first_number": 1,
            "beacon": PUBLIC_HASH, **(rules or {}),
        }  # fmt: skip
        correction = build(
            "RosterCorrected", leaf_index=4, at_ms=FROZEN - DAY, frozen_at_ms=FROZEN - 2 * DAY, rows=9,
            removed=len(self.draw["removed"]), document_hash=SALT,
        )  # fmt: skip
        drawn = [build("TierResult", **{**self.result(tier), **(results or {}).get(tier, {})}) for tier in range(3)]
        fields = {
            "stage": 7, "attempt": 1, "rows": len(self.rows), "roster_root": proof_in_tree(self.rows, 0)[0],
            "dice": bytes([0, 9]), "contributions_close_ms": BEGAN + 60_000, "seed": bytes.fromhex(self.draw["seed"]),
            "results": drawn, "document_hash": SALT, "rules": build("LotteryOpen", **terms), "completed_at_ms": DRAWN,
            "certified_at_ms": DRAWN + DAY, "rules_version": 4, "frozen_at_ms": FROZEN, "corrections": [correction],
            "callers": [2, 0], **(state or {}),
        }  # fmt: skip
        self.is_corrected = fields["corrections"] != []
        self.attempt = fields["attempt"]
        self.has_names = "institutions" in fields
        removed = build("RemovedRow", leaf_index=4, at_ms=FROZEN - DAY)
        self.map = Map(
            {
                ("lottery in brief", LOTTERY_ID): build("LotteryState", **fields),
                ("another", b""): b"value",
                **({("draws uncertified", b"Housing"): build("UncertifiedDraws", **others)} if others else {}),
                **{("removed row", LOTTERY_ID + u64(serial)): removed for serial in self.draw["removed"]},
                **{
                    ("place", self.place_key(serial)): build("PlaceState", **place)
                    for serial, place in (places or {}).items()
                },
            }
        )

    def place_key(self, serial: int) -> bytes:
        return LOTTERY_ID + u32(self.attempt) + u64(serial)

    def result(self, tier: int) -> dict[str, Any]:
        """The TierResult, whose cut-off is the last winner's."""
        serials, winners = self.draw["rankings"][tier], self.draw["winners"][tier]
        last = serials[winners - 1]
        weight = 1 if tier == 2 else self.draw["rows"][last]["weight"]
        ticket = find_ticket(bytes.fromhex(self.draw["seed"]), tier, last, weight)
        root, _ = proof_in_tree([u64(serial) for serial in serials], 0)
        cut_off = {"cutoff_ticket": ticket, "cutoff_serial": last}
        return {"entrants": len(serials), "ranking_root": root, "batches_published": 1, "winners": winners, **cut_off}

    def rank(self, tier: int, serial: int) -> tuple[int, Message | None]:
        serials = self.draw["rankings"][tier]
        if serial not in serials:
            return 0, None
        rank = serials.index(serial)
        return rank, proof_in_tree([u64(s) for s in serials], rank)[1]

    def prove(self, serial: int, /, **changes: Any) -> Message:
        """The row's ApplicantProof."""
        leaf, is_drawn = self.rows[serial], serial not in self.draw["removed"]
        rank, ranking_inclusion = self.rank(1, serial)
        if ranking_inclusion is None:
            rank, ranking_inclusion = self.rank(0, serial)
        choice_rank, choice_inclusion = self.rank(2, serial)
        proof = Message(
            lottery_id=LOTTERY_ID,
            serial=serial,
            commitment=leaf[:32],
            tag=leaf[32:64],
            tier=int.from_bytes(leaf[64:68], "big"),
            weight=int.from_bytes(leaf[68:], "big"),
            roster_inclusion=proof_in_tree(self.rows, serial)[1],
            lottery=self.map.prove("lottery in brief", LOTTERY_ID),
            rank=rank,
            ranking_inclusion=ranking_inclusion,
            place=self.map.prove("place", self.place_key(serial)) if is_drawn else None,
            whole_lottery=None,
            removed=self.map.prove("removed row", LOTTERY_ID + u64(serial)) if self.is_corrected else None,
            choice_rank=choice_rank,
            choice_inclusion=choice_inclusion,
            uncertified=self.map.prove("draws uncertified", b"Housing") if self.has_names else None,
        )
        return changed(proof, **changes)

    def check(self, serial: int, /, **changes: Any) -> Standing:
        return check_applicant(self.prove(serial, **changes), self.map.root, lambda *_: None)

    def tell(self, serial: int, is_opened: bool = False) -> list[str]:
        return list(tell(self.check(serial), CERTIFIED, is_opened))


class WayTest(unittest.TestCase):
    """Each row of the published draw, of which tier 0 leads to tier 1."""

    def test_every_row_has_its_way_and_its_verdict(self) -> None:
        first, second, order = vectors("lottery.json")["rounds"]["rankings"]
        housing = Housing()
        verdicts = {}
        for serial in range(len(housing.rows)):
            standing = housing.check(serial)
            tiers = [tier for tier, serials in enumerate((first, second)) if serial in serials]
            self.assertEqual(standing.tiers, tiers, serial)
            self.assertEqual(standing.verdict == "won", serial in order, serial)
            verdicts[serial] = standing.verdict
        self.assertEqual([serial for serial, verdict in verdicts.items() if verdict == "removed"], [4])
        self.assertEqual([verdicts[serial] for serial in second], ["won"] * 3 + ["waiting"] * 2 + ["not won"] * 2)

    def test_changed_parts_are_rejected(self) -> None:
        housing = Housing(places={6: {"status": HELD["renounced"]}})
        winner, waiting, removed = 8, 1, 4
        other = housing.prove(9)
        other_place = housing.map.prove("place", LOTTERY_ID + u32(1) + u64(6))
        nothing = housing.map.prove("place", LOTTERY_ID + u32(1) + u64(winner))
        for serial, change, step in (
            (winner, {"lottery_id": b"short"}, "14.2"),
            (winner, {"lottery_id": bytes(32)}, "14.3"),
            (winner, {"lottery": changed(other.lottery, value=b"")}, "14.3"),
            (winner, {"lottery": housing.map.prove("lottery in brief", bytes(32))}, "14.3"),
            (winner, {"serial": 9}, "14.4"),
            (winner, {"commitment": other.commitment}, "14.4"),
            (winner, {"tag": other.tag}, "14.4"),
            (winner, {"tier": 0}, "14.4"),
            (winner, {"weight": 2}, "14.4"),
            (winner, {"roster_inclusion": other.roster_inclusion}, "14.4"),
            (winner, {"removed": None}, "14.6"),
            (removed, {"removed": nothing}, "14.6"),
            (removed, {"removed": other.removed}, "14.6"),
            (removed, {"rank": 1}, "14.7"),
            (removed, {"place": nothing}, "14.7"),
            (removed, {"choice_inclusion": other.choice_inclusion}, "14.7"),
            (winner, {"rank": 0}, "14.9"),
            (winner, {"ranking_inclusion": None}, "14.9"),
            (winner, {"rank": other.rank, "ranking_inclusion": other.ranking_inclusion}, "14.9"),
            (winner, {"place": None}, "14.10"),
            (winner, {"place": other_place}, "14.10"),
            (winner, {"choice_rank": 1}, "14.11"),
            (winner, {"choice_inclusion": None}, "14.11"),
            (waiting, {"choice_rank": 1}, "14.11"),
            (waiting, {"choice_inclusion": other.choice_inclusion}, "14.11"),
        ):
            housing.check(serial)
            with self.subTest(serial=serial, change=change), self.assertRaisesRegex(InvalidProof, f"section {step}:"):
                housing.check(serial, **change)

    def test_a_state_that_contradicts_the_tickets_is_rejected(self) -> None:
        """Members could certify it, but nobody could be shown that a winner lost."""
        seed = bytes.fromhex(vectors("lottery.json")["rounds"]["seed"])
        last_winner, first_loser = 9, 8
        self.assertEqual(Housing().check(first_loser).verdict, "won")
        earlier = {1: {"cutoff_ticket": find_ticket(seed, 1, last_winner, 2), "cutoff_serial": last_winner}}
        with self.assertRaisesRegex(InvalidProof, "section 14.9: ticket and rank"):
            Housing(results=earlier).check(first_loser)
        loop = build("Tier", name="a", quota=2, then=1)
        for rules, reason in (({"tiers": [loop] * 2}, "leads back"), ({"tiers": []}, "no result")):
            with self.subTest(reason=reason), self.assertRaisesRegex(InvalidProof, f"14.8: .*{reason}"):
                Housing(rules=rules).check(2)

    def test_a_cut_off_has_32_bytes(self) -> None:
        whole = Housing().result(1)["cutoff_ticket"]
        for ticket in (whole[:31], whole + b"\0", b""):
            with self.subTest(ticket=ticket), self.assertRaisesRegex(InvalidProof, "14.8: the cutoff_ticket"):
                Housing(results={1: {"cutoff_ticket": ticket}}).check(6)

    def test_the_state_of_a_prize_has_to_fit_the_rank(self) -> None:
        """Rank 3 of tier 1 is the first one on the waiting list, and was promoted or not."""
        for rank, status, promoted_through, verdict in (
            (0, "redeemed", 0, "won"),
            (0, "struck", 0, "struck"),
            (0, "vacated", 0, "vacated"),
            (0, "renounced", 0, "renounced"),
            (0, "promoted", 4, None),
            (3, "promoted", 4, "promoted"),
            (3, "redeemed", 4, "promoted"),
            (3, "promoted", 0, None),
            (3, "redeemed", 0, None),
            (3, "vacated", 0, None),
            (3, "renounced", 0, None),
            (3, "struck", 0, "struck"),
            (3, None, 4, None),
            (4, None, 4, "waiting"),
        ):
            serial = vectors("lottery.json")["rounds"]["rankings"][1][rank]
            places = {serial: {"status": HELD[status], "since_ms": DRAWN}} if status else {}
            housing = Housing(places=places, results={1: {"promoted_through": promoted_through}})
            with self.subTest(rank=rank, status=status, promoted_through=promoted_through):
                if verdict:
                    self.assertEqual(housing.check(serial).verdict, verdict)
                else:
                    with self.assertRaisesRegex(InvalidProof, "14.10: the rank and the state"):
                        housing.check(serial)

    def test_a_draw_that_does_not_count_gives_nothing_to_anybody(self) -> None:
        for state, verdict in (
            ({"stage": 8}, "voided"),
            ({"tainted": 1}, "annulled"),
            ({"stage": 8, "tainted": 1}, "voided"),
        ):
            housing = Housing(state=state)
            self.assertEqual(housing.check(6).verdict, verdict)
            self.assertEqual(housing.check(4).verdict, "removed")

    def test_before_the_draw_nobody_has_a_rank(self) -> None:
        housing = Housing(state={"stage": 3, "seed": b"", "results": []})
        nothing = {"rank": 0, "ranking_inclusion": None, "place": None, "choice_rank": 0, "choice_inclusion": None}
        self.assertEqual(housing.check(6, **nothing).verdict, "not drawn yet")
        with self.assertRaisesRegex(InvalidProof, "section 14.7"):
            housing.check(6)


class ReceiptOfAnApplicantTest(unittest.TestCase):
    def receipt(self, **changes: Any) -> bytes:
        hashes = {"chain_id": CHAIN_ID, "lottery_id": LOTTERY_ID, "salt": SALT, "holder_key": HOLDER_KEY}
        fields = {"format": "cairn-receipt-v1", "serial": 6, "identity": identity(6)}
        return json.dumps({**fields, **{name: value.hex() for name, value in hashes.items()}, **changes}).encode()

    def test_only_the_rows_own_receipt_opens_it(self) -> None:
        standing = Housing().check(6)
        check_receipt(b"\xef\xbb\xbf" + self.receipt(), standing, CHAIN_ID)
        check_receipt(self.receipt(identity="\ufeff ｆamily\u30006 "), standing, CHAIN_ID)
        for receipt, reason in (
            (self.receipt(serial=7), "another ledger, lottery or row"),
            (self.receipt(chain_id="00" * 32), "another ledger, lottery or row"),
            (self.receipt(identity=identity(7)), "does not open this row"),
            (self.receipt(salt="00" * 32), "does not open this row"),
            (self.receipt(holder_key=""), "does not open this row"),
            (self.receipt(salt="x"), "damaged"),
            (self.receipt(identity=7), "damaged"),
            (self.receipt(identity="\ud800"), "damaged"),
            (self.receipt(more=1), "no applicant's receipt"),
            (self.receipt(format="cairn-receipt-v2"), "no applicant's receipt"),
            (b"{}", "damaged"),
            (b"[]", "damaged"),
            (b"\xff", "damaged"),
        ):
            with self.subTest(receipt=receipt), self.assertRaisesRegex(InvalidProof, f"section 14.5: .*{reason}"):
                check_receipt(receipt, standing, CHAIN_ID)

    def test_an_id_number_may_be_written_in_any_way(self) -> None:
        for written in ("11010519491231002x", " 110105 19491231-002X", "１１０１０５１９４９１２３１００２Ｘ"):
            self.assertIn(b"11010519491231002X", list(spellings(written)))


class WordsTest(unittest.TestCase):
    """What people read."""

    maxDiff = None

    def test_the_whole_way_of_a_family(self) -> None:
        """Number 10 of the list: not drawn in the first round, and drawn in the second one."""
        places = {9: {"leaf_index": 20, "unit": "3-1201"}}
        housing = Housing(places=places, results={2: {"chosen_through": 4}})
        expected = f"""
The lottery is "Homes", with the id {LOTTERY_ID.hex()}. This is attempt 1.
This is number 10 of the list, entered in "no home" with 2 tickets.
The applicant's receipt opens this row.
The list was public from 2027-01-13 08:00:00.000 UTC to 2027-01-14 08:00:00.000 UTC.
A correction at 2027-01-14 08:00:00.000 UTC removed 1 row, and opened the list again. The document with the BLAKE3 hash {SALT.hex()} says why.
The list has 10 rows, of which 9 take part.
It was public from 2027-01-15 08:00:00.000 UTC until the draw began at 2027-01-18 08:00:00.000 UTC.
Applicants called the digits 0 and 9: those with the numbers 3 and 1, in this order.
A public beacon completes the seed, so no institution can choose the result.
Round 1, "no home": 2 of 5 rows won. This row did not win, and entered a later round.
Round 2, "all": 3 of 7 rows won. This row got rank 2, and won.
The institute has published this rank, in batch 1.
In the order of choice, it is number 4 of 5.
The unit that was recorded last for it is "3-1201".
The notary certified the result at 2027-01-19 08:13:20.000 UTC. The deed has the BLAKE3 hash {SALT.hex()}.
This was the latest state at 2027-01-20 08:13:20.000 UTC, certified by: Notary, Institute.
This proof does not show:
- that what was recorded is true;
- that the times are right: they are those of the ledger's blocks, which can be behind;
- that no submitted entry was left out;
- what happened after the time of this state;
- that the list names the right people, and nobody under two identities, or that removed rows were wrong;
- that all other ranks are right: cairn lottery recompute repeats the whole draw;
- that the office published the names on the list during the notice period;
- that the applicants with these numbers called the digits;
- that the unit was handed over;
- that no unit of this row was replaced: before edition 5, a proof has only the last one;
- that the organiser has no other real draw without the notary's certificate;
- that the organiser ran no other lottery at the same time: older proofs omit these.
"""
        self.assertEqual(housing.tell(9, is_opened=True), expected.strip().split("\n"))

    def test_a_test_draw_says_so_first(self) -> None:
        for serial in (4, 6):
            self.assertIn("TEST DRAW", Housing(rules={"test_draw": 1}).tell(serial)[0])
            self.assertNotIn("TEST DRAW", "".join(Housing().tell(serial)))

    def test_each_result_is_told(self) -> None:
        second = vectors("lottery.json")["rounds"]["rankings"][1]
        contested = {"objections_open": 1, "contested_since_ms": DRAWN}
        for housing, serial, words in (
            (Housing(), 4, "removed this row at 2027-01-14"),
            (Housing(state={"corrections": []}), 6, "The list has 10 rows.\nIt was public from 2027-01-15"),
            (Housing(state={"frozen_at_ms": 0}), 6, "The list has 10 rows, of which 9 take part.\nApplicants called"),
            (
                Housing(state={"contributions_close_ms": 0}, rules={"notice_ms": DAY}),
                6,
                "since 2027-01-15 08:00:00.000 UTC. The draw begins at 2027-01-16",
            ),
            (
                Housing(state={"contributions_close_ms": DRAWN + DAY}, rules={"notice_ms": DAY}),
                6,
                "The draw begins at 2027-01-16",
            ),
            (Housing(), second[3], "It is number 1 on the waiting list."),
            (Housing(), second[6], "It is not on the waiting list."),
            (Housing(), second[0], "It has not chosen yet. 0 of 5 have had their turn."),
            (
                Housing(places={6: {"absent_at_ms": DRAWN}}),
                6,
                "that it did not come to choose at its turn.\nIt keeps its prize",
            ),
            (Housing(places={6: {"status": 5, "since_ms": DRAWN}}), 6, "UTC (leaf 0) that it gave up its prize."),
            (Housing(places={6: {"status": 2, "since_ms": DRAWN}}), 6, "It was struck"),
            (Housing(places={6: {"status": 3, "since_ms": DRAWN}}), 6, "its prize went to the waiting list"),
            (
                Housing(places={6: {"status": 4, "since_ms": DRAWN, "shop": SALT}}),
                6,
                f"by the point of sale {SALT.hex()}",
            ),
            (
                Housing(places={2: {"status": 1, "since_ms": DRAWN}}, results={1: {"promoted_through": 5}}),
                2,
                "It chooses after all who won",
            ),
            (Housing(places={6: contested}, rules={"objection_window_ms": DAY}), 6, "loses nothing before 2027-01-19"),
            (
                Housing(
                    places={6: contested}, rules={"objection_window_ms": DAY}, state={"stage": 5, "completed_at_ms": 0}
                ),
                6,
                "before all results are",
            ),
            (Housing(rules={"redemption_window_ms": DAY}), 6, "has to be redeemed by 2027-01-20"),
            (Housing(state={"stage": 8}), 6, "The last attempt was voided"),
            (Housing(state={"tainted": 1}), 6, "Another attempt follows."),
            (Housing(state={"tainted": 1}, rules={"max_attempts": 1}), 6, "There is no further attempt."),
            (Housing(state={"stage": 6, "certified_at_ms": 0}), 6, "The notary has not certified the result yet."),
            (Housing(state={"callers": []}), 6, "The notary threw the dice 0 and 9."),
            (Housing(rules={"seed_profile": 1}), 6, "contributed last knew the result first"),
            (Housing(rules={"title": "\x1b[2J"}), 6, '"[U+001B][2J"'),
        ):
            with self.subTest(words=words):
                self.assertIn(words, "\n".join(housing.tell(serial)))


class VectorsTest(unittest.TestCase):
    """The proofs in ledger/vectors/files.json, which the ledger's own code made."""

    def test_they_show_what_is_stated(self) -> None:
        found = set()
        for case in vectors("files.json")["applicant"]:
            given, stated = case["given"], case["concluded"]
            names = ("chain_id", "salt", "identity", "holder_key")
            receipt = {name: given[name] for name in names if given[name]}
            receipt |= {"format": "cairn-receipt-v1", "lottery_id": stated["lottery_id"], "serial": stated["serial"]}
            file, chain_id = open_file(given["file"].encode()), bytes.fromhex(given["chain_id"])
            told = "\n".join(explain(file, chain_id, json.dumps(receipt).encode(), lambda *_: None))
            with self.subTest(serial=stated["serial"]):
                self.assertIn("The applicant's receipt opens this row.", told)
                for words in self.words(stated["standing"]):
                    self.assertIn(words, told)
            found.add(stated["standing"]["verdict"])
            with self.assertRaisesRegex(InvalidProof, "section 2"):
                explain(file, bytes(32), None, lambda *_: None)
        self.assertEqual(found, {"won", "waiting", "removed"})

    def test_no_bit_can_change(self) -> None:
        longest = max((case["given"]["file"] for case in vectors("files.json")["applicant"]), key=len)
        message = unwrap(longest.encode())
        applicant = dict(walk(message))[4]
        proof = decode("ApplicantProof", applicant)
        map_root = decode("Header", proof.checkpoint.header).map_root
        # Signatures are tested with receipts.
        start = applicant.index(proof.checkpoint.raw)
        places = [at for at in range(len(applicant)) if not 0 <= at - start < len(proof.checkpoint.raw)]
        for at in random.Random(3).sample(places, 200):
            flipped = bytearray(applicant)
            flipped[at] ^= 1 << at % 8
            with self.subTest(at=at), self.assertRaises(InvalidProof):
                check_applicant(decode("ApplicantProof", bytes(flipped)), map_root, lambda *_: None)

    def words(self, standing: dict[str, Any]) -> list[str]:
        if standing["verdict"] == "removed":
            return ["A correction removed this row"]
        rank = f"This row got rank {standing['rank'] + 1}, and"
        if standing["verdict"] == "waiting":
            return [f"{rank} did not win.", f"It is number {standing['place']} on the waiting list."]
        rounds = [f"Round {tier + 1}, " for tier in standing["tiers"]] if len(standing["tiers"]) > 1 else []
        unit = [f'recorded last for it is "{standing["unit"]}".'] if standing["unit"] else []
        return [f"{rank} won.", f"in batch {standing['batch'] + 1}.", *rounds, *unit]


if __name__ == "__main__":
    unittest.main()
