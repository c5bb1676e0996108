"""Tests the three outcomes of a write in the Python package, and repetitions with an idempotency key."""

from __future__ import annotations

import math
import unittest
from concurrent.futures import ThreadPoolExecutor

import cairn
from servers import Proxy
from support import PATIENCE_S, LedgerTest, attempts


class Outcomes(LedgerTest):
    def setUp(self) -> None:
        super().setUp()
        self.ledger = cairn.connect(self.nodes, self.chain_id)
        self.office = cairn.Key.read(self.key())

    def test_of_several_equal_increments_exactly_one_succeeds(self) -> None:
        with ThreadPoolExecutor(4) as pool:
            calls = [pool.submit(self.ledger.put, "counter", "1", self.office, public=True, if_version=0) for _ in range(4)]
        errors = [error for call in calls if (error := call.exception())]
        self.assertEqual([(error.cause, error.is_outcome_unknown) for error in errors], [("VERSION_CONFLICT", False)] * 3)

    def test_a_close_leaves_a_sent_write_unknown_and_a_repetition_settles_it(self) -> None:
        def sell(ledger: cairn.Ledger, value: str = "four are left") -> cairn.Written:
            return ledger.put("stock", value, self.office, public=True, if_version=0, idempotency_key="order 1")

        # Once the node has the entry, the client gets no more responses.
        proxy = Proxy(self.nodes[0], lambda response: b"" if any(b"four are left" in sent for sent in proxy.received) else response)
        self.addCleanup(proxy.close)
        session = cairn.connect([proxy.address], self.chain_id, timeout=math.inf)
        with ThreadPoolExecutor() as pool, session:
            call = pool.submit(sell, session)
            for _ in attempts("the write"):
                if self.ledger.get(self.office.public_key, "stock").version == 1:
                    break
        unknown = call.exception(PATIENCE_S)
        self.assertEqual((type(unknown), unknown.is_outcome_unknown), (cairn.Unknown, True))

        self.ledger.put("stock", "three are left", self.office, public=True, if_version=1)
        repeated = sell(self.ledger)
        self.assertEqual(((repeated.entry_id,), repeated.version, repeated.is_new), (unknown.entry_ids, 1, False))
        with self.assertRaises(cairn.Refused) as refused:
            sell(self.ledger, "five are left")
        self.assertEqual((refused.exception.cause, refused.exception.is_outcome_unknown), ("IDEMPOTENCY_KEY_USED", False))
        self.assertEqual(self.ledger.get(self.office.public_key, "stock").version, 2)

    def test_a_write_of_a_closed_session_has_failed(self) -> None:
        self.ledger.close()
        with self.assertRaises(cairn.CairnError) as raised:
            self.ledger.put("late", "valid", self.office, public=True)
        self.assertEqual((raised.exception.cause, raised.exception.is_outcome_unknown), ("SESSION_CLOSED", False))


if __name__ == "__main__":
    unittest.main()
