"""The verifier says what was recorded: tests of cairn_entry and cairn_show."""

from __future__ import annotations

import json
import unittest

from cairn_json import to_message
from cairn_show import MAX_LINES, tell_fields, to_json
from test_cairn_expected import run
from test_office import AT, ZERO, checkpoint, facts_of, leaf_hash, proof_file, signed_entry, verify
from test_support import build, vectors

RESPONSES = vectors("responses.json")


def receipt(kind: int, body: bytes, has_body: bool = True) -> bytes:
    entry = signed_entry(kind, body)
    certified = checkpoint(AT, tree_size=1, log_root=leaf_hash(entry))
    encoded = build("Receipt", **entry, inclusion=build("InclusionProof", parent_hash=ZERO), checkpoint=certified)
    return proof_file(receipt=encoded, body=body if has_body else b"")


class BodyTest(unittest.TestCase):
    def test_a_batch_result_has_its_lottery_its_rows_and_its_author(self) -> None:
        body = build("BatchResult", lottery_id=b"\7" * 32, attempt=1, batch=2, serials=[300, 0, 17])
        told = verify(receipt(7, body))[1]
        for part in (f"batch 2 of tier 0 in attempt 1 of the lottery {'07' * 32}", ": 300, 0, 17.", '"Licence desk"'):
            self.assertIn(part, told)
        facts = facts_of(receipt(7, body))
        self.assertEqual((facts["body"]["serials"], facts["envelope"]["kind"]), ([300, 0, 17], "batch-result"))
        self.assertIsNone(facts_of(receipt(7, body, has_body=False))["body"])
        self.assertIn("append the response of GetEntry", verify(receipt(7, body, has_body=False))[1])

    def test_an_order_has_its_change_of_status(self) -> None:
        body = build("StatusOrder", region="a\x1b[2J", reason="b\n", status=3, lapses_at_ms=AT, on_lapse=1, count=12)
        told = verify(receipt(31, body))[1]
        self.assertIn('12 health codes of "a[U+001B][2J" to red until 2027-01-15 08:00:00.000 UTC, and to green', told)
        self.assertIn('  reason = "b[U+000A]"\n', told)

    def test_a_transaction_has_its_deletions_and_conditions(self) -> None:
        write = build("Write", name_hash=b"\1" * 32, version=2, commitment=ZERO, deleted=1)
        file = receipt(22, build("Transaction", writes=[write], conditions=[build("Condition", name_hash=b"\2" * 32)]))
        self.assertIn(f"It deletes the name with the hash {'01' * 32}, as version 2.", verify(file)[1])
        self.assertIn(f"the hash {'02' * 32} had never been written.", verify(file)[1])
        self.assertTrue(facts_of(file)["writes"][0]["is_deletion"])

    def test_a_receipt_is_valid_whatever_its_body_says(self) -> None:
        self.assertEqual(verify(receipt(7, b"\xff"))[0], 0)
        self.assertEqual(verify(receipt(7, b"\x08\x01"))[0], 0)
        self.assertEqual(verify(receipt(32, b"\x18\x01"))[0], 0)


class ValueTest(unittest.TestCase):
    def test_a_lottery_has_its_seed_and_its_stage(self) -> None:
        response = RESPONSES["responses"]["curl LotteryService/GetLottery"]
        told = run(response["receipt"].encode(), RESPONSES["chain_id"])[1]
        self.assertIn(f"Its seed is {response['lottery']['seed']}.", told)
        self.assertIn("Its stage is certified", told)
        self.assertLess(max(map(len, told.splitlines())), 300)
        facts = json.loads(run(response["receipt"].encode(), RESPONSES["chain_id"], "--json")[1])
        self.assertEqual((facts["value"], facts["certificate"]), (response["lottery"], response["certificate"]))

    def test_a_genesis_is_shown_as_a_node_shows_it(self) -> None:
        shown = RESPONSES["responses"]["curl LedgerService/GetGenesis"]["genesis"]
        self.assertEqual(to_json("Genesis", to_message("Genesis", shown, "genesis", is_http=True)), shown)

    def test_long_messages_are_shortened(self) -> None:
        first, *_, last = tell_fields({"codes": "0" * 10_000, "tiers": [{"quota": 1}] * MAX_LINES})
        self.assertLess(len(first), 500)
        self.assertIn("and 1 more", last)
