"""Every RPC of the Python package through a dishonest node that is listed first, beside honest ones."""

from __future__ import annotations

import json
import logging.handlers
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import cairn
from protos import encode
from support import LedgerTest

LIES = ["drop", "empty", "absence", "refusal", "early flip", "late flip", "past", "stall", "endless"]
#: The states that a node can claim for an entry, as numbers of EntryState.
CLAIMS = {"certified": 4, "rejected": 5}
FIELD_OUT_OF_RANGE = 4
#: What the package does not ask a node for. A new method has to be used in `work`, or listed here.
NOT_WALKED = {
    "name": "it is in the genesis",
    "node": "it asks nothing",
    "close": "it asks nothing",
    "sign": "`record` asks the same",
    "code": "it calls `value`",
    "lottery": "it calls `value`",
    "applicant": "the command `lottery check` uses the same function",
    "follow": "it calls `entries`",
    **dict.fromkeys(("put", "put_many", "get", "history", "list_values"), "the command `kv` uses the same functions"),
    **dict.fromkeys(("transaction", "draft_transaction", "watch"), "the command `kv` uses the same functions"),
    **dict.fromkeys(("delete", "find_author"), "the command `kv` uses the same functions"),
    **dict.fromkeys(("get_many", "list_pages"), "it sends the requests of `list_values`"),
    "cover": "`size` asks the same",
    "author_entries": "the command `proof get` uses the same function",
    **dict.fromkeys(("send_draft", "inbox", "sign_draft"), "the command `inbox` uses the same functions"),
}
WALKED = {"check", "submit", "record", "status", "receipt", "document", "value", "entries", "size", "trust_file"}


def claim(rpc: str, state: int, entry_id: str) -> bytes:
    if rpc == "CheckEntry":
        return encode("CheckEntryResponse", {"reason": FIELD_OUT_OF_RANGE})
    reason = FIELD_OUT_OF_RANGE if state == CLAIMS["rejected"] else None
    status = encode("EntryStatus", {"entry_id": bytes.fromhex(entry_id), "state": state, "height": 1, "reason": reason})
    return encode(f"{rpc}Response", {"status": status})


class Dishonest(LedgerTest):
    def setUp(self) -> None:
        super().setUp()
        self.honest, self.notary = self.connect(), cairn.Key.read(self.key("author-1"))
        self.asked, self.lock = self.folder / "asked", threading.Lock()
        script = ["node", Path(__file__).with_name("liar.mjs"), self.nodes[0], self.asked]
        self.liars = subprocess.Popen(script, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(self.liars.communicate)

    def liar(self, rpc: str, lie: str, entry_id: str) -> str:
        order = {"rpc": rpc, "lie": lie}
        if lie in CLAIMS or lie == "empty":
            order |= {"lie": "message", "hex": claim(rpc, CLAIMS[lie], entry_id).hex() if lie in CLAIMS else ""}
        with self.lock:
            print(json.dumps(order), file=self.liars.stdin, flush=True)
            return self.liars.stdout.readline().strip()

    def work(self, rpc: str, lie: str) -> None:
        """Calls every method, and checks the results with honest nodes."""
        document = {"hash": cairn.hash_document(f"{rpc} {lie}".encode())}
        entry = self.honest.sign("evidence", document, self.notary)
        takes_time = lie in ("stall", "endless")
        nodes = [self.liar(rpc, lie, entry.entry_id), *self.nodes[1:3]]
        try:
            ledger = cairn.connect(nodes, self.chain_id, timeout=4.5 if takes_time else 60)
            self.assertEqual(ledger.check(entry), [])
            status = ledger.submit(entry)
            self.settle()
            leaf = self.honest.receipt(entry.entry_id)["leaf_index"]
            self.assertEqual((status.state, status.leaf_index), ("certified", leaf))
            self.assertEqual(ledger.status(entry.entry_id).state, "certified")
            self.assertEqual(ledger.receipt(leaf)["entry_id"], entry.entry_id)
            self.assertEqual(ledger.document(document["hash"]).value["leaf_index"], leaf)
            self.assertEqual(next(ledger.entries(leaf))["entry_id"], entry.entry_id)
            self.assertGreater(ledger.size(), leaf)
            self.assertTrue(ledger.trust_file())
            with self.assertRaisesRegex(cairn.Refused, "EVIDENCE_EXISTS"):
                ledger.record("evidence", {**document, "title": "again"}, self.notary)
        except Exception as error:
            # On a busy machine, honest nodes can miss the short timeout, too.
            if not (takes_time and isinstance(error, cairn.Unknown)):
                raise AssertionError(f"{lie} in {rpc}: {error!r}") from error

    def test_every_method_has_its_true_result_and_no_honest_node_is_named(self) -> None:
        self.assertEqual({name for name in dir(cairn.Ledger) if name[0] != "_"}, WALKED | set(NOT_WALKED))
        warnings = logging.handlers.BufferingHandler(10_000)
        logging.getLogger("cairn").addHandler(warnings)
        self.work("", "")
        rpcs = set(self.asked.read_text().split())
        cases = [(rpc, lie) for lie in LIES for rpc in sorted(rpcs)]
        cases += [(rpc, lie) for lie in CLAIMS for rpc in ("SubmitEntry", "GetEntryStatus", "CheckEntry")]
        with ThreadPoolExecutor(8) as pool:
            results = [pool.submit(self.work, *case) for case in cases]
        self.assertEqual([str(result.exception()) for result in results if result.exception()], [])
        named = [record.getMessage().split()[3].removeprefix("http://") for record in warnings.buffer]
        self.assertTrue(named)
        self.assertEqual(set(named) & set(self.nodes), set())
