"""Tests the Python package with real nodes, and with nodes that misbehave."""

from __future__ import annotations

import contextlib
import csv
import functools
import itertools
import json
import multiprocessing
import os
import signal
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from typing import Any

import cairn
from servers import Proxy, Silent
from support import PATIENCE_S, LedgerTest, attempts

#: An id that nothing has.
NOTHING = "ab" * 32


def evidence(text: str) -> dict[str, str]:
    """The fields of an entry about a document with this text."""
    return {"hash": cairn.hash_document(text.encode()), "title": text}


class Package(LedgerTest):
    ledger: cairn.Ledger
    notary: cairn.Key

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.ledger = cls.connect()
        cls.notary = cairn.Key.read(cls.key("author-1"))

    def assert_recorded_once(self, *documents: dict[str, str]) -> None:
        subjects = [entry["envelope"]["subject"] for entry in self.ledger.entries(bodies=False)]
        self.assertEqual([subjects.count(document["hash"]) for document in documents], [1] * len(documents))

    def test_a_recorded_document_is_proven(self) -> None:
        # Without the harness's wait: a connection reads its own writes.
        ledger = cairn.connect(self.nodes, self.chain_id)
        document = evidence("a permit")
        entry = ledger.record("evidence", document, self.notary)
        self.assertEqual(entry.state, "certified")
        receipt = ledger.receipt(entry.entry_id)
        self.assertEqual(receipt["body"]["title"], "a permit")
        self.assertEqual(ledger.receipt(entry.leaf_index)["entry_id"], entry.entry_id)
        state = ledger.document(document["hash"]).value
        self.assertEqual((state["author"], state["leaf_index"]), (self.notary.public_key, entry.leaf_index))
        self.assertEqual(ledger.status(entry.entry_id), entry)

    def test_absence_is_proven(self) -> None:
        for prove in (self.ledger.document, self.ledger.code, self.ledger.lottery):
            self.assertIsNone(prove(NOTHING).value)
        self.assertEqual(self.ledger.status(NOTHING).state, "unknown")

    def test_a_health_code_is_issued(self) -> None:
        code = os.urandom(32)
        fields = {"region": "lakeside", "codes": [code], "valid_until_ms": int(time.time() + 86_400) * 1_000}
        authority = cairn.Key.read(self.key("authority"))
        entry = self.ledger.record("code-issue", fields, authority, public=False)
        self.assertEqual(self.ledger.code(code.hex()).effective_status, "green")
        self.assertIsNone(self.ledger.receipt(entry.entry_id)["body"], "only auditors can read it")

    def test_a_name_gets_one_version_for_each_change_and_a_loser_is_told(self) -> None:
        ledger, office = cairn.connect(self.nodes, self.chain_id), self.notary.public_key
        absent = ledger.get(office, "许可/17")
        self.assertEqual((absent.version, absent.state, absent.value, list(absent)), (0, "absent", None, []))
        written = [ledger.put("许可/17", value, self.notary, public=True) for value in ("valid", "valid", b"\xff", "valid")]
        self.assertEqual([(it.version, it.is_new) for it in written], [(1, True), (1, False), (2, True), (3, True)])
        with self.assertRaisesRegex(cairn.Refused, "version 2 had the same value.*VERSION_CONFLICT"):
            ledger.put("许可/17", b"\xff", self.notary, public=True, if_version=1)
        with self.assertRaisesRegex(cairn.Refused, "equal.*VERSION_CONFLICT"):
            ledger.put("许可/17", "valid", self.notary, public=True, if_version=0)
        history = cairn.verify(ledger.history(office, "许可/17").file, self.chain_id)
        self.assertEqual([(it.value, it.text) for it in history], [(b"valid", "valid"), (b"\xff", None), (b"valid", "valid")])

        with ThreadPoolExecutor(4) as pool:
            racers = [pool.submit(ledger.put, "许可/17", text, self.notary, public=True, if_version=3) for text in "abcd"]
        reasons = [racer.exception() and racer.exception().reason for racer in racers]
        self.assertCountEqual(reasons, [None, *["VERSION_CONFLICT"] * 3])
        self.assertEqual(ledger.get(office, "许可/17").text, "abcd"[reasons.index(None)])
        with self.assertRaisesRegex(cairn.NotFound, "neither the id nor a key"):
            ledger.get(NOTHING, "许可/17")

    def decide(self, kind: str, fields: dict[str, Any], members: tuple[int, ...] = (2, 3, 4)) -> None:
        approvers = [cairn.Key.read(self.key(f"author-{member}")) for member in members]
        self.ledger.record(kind, fields, self.notary, approvers=approvers)

    def new_author(self, name: str, **more: str) -> cairn.Key:
        key = cairn.Key.create(self.folder / f"{name}.key")
        self.decide("author-register", {"public_key": key.public_key, "name": name, "role": "registrar", **more})
        return key

    def test_a_transaction_writes_all_names_or_none_and_can_be_repeated(self) -> None:
        ledger, key = self.ledger, self.new_author("Licence Office")
        ledger.put("old", "valid", key, public=True)
        end = cairn.Write("old", "transferred", if_version=1)
        transfer = [end, cairn.Write("new", "valid", if_version=0), cairn.Write("holder", "Li", if_version=0, public=False)]
        for is_new in (True, False):
            written = ledger.transaction(transfer, key, public=True, idempotency_key="sale")
            self.assertEqual({(version.entry_id, version.is_new) for version in written.values()}, {(written["old"].entry_id, is_new)})
        self.assertCountEqual([version.position for version in written.values()], range(3))
        self.assertEqual(ledger.get(key.public_key, "holder").state, "withheld")
        with self.assertRaises(cairn.Refused) as refused:
            ledger.transaction([end, cairn.Write("third", "valid", 0), cairn.Write("new", "revoked", 7)], key, public=True)
        self.assertEqual((refused.exception.reason, refused.exception.names), ("VERSION_CONFLICT", ("old", "new")))
        self.assertEqual(ledger.get(key.public_key, "third").version, 0)
        for writes in ([], [end], [("old", "valid")], [cairn.Write("a", "b", public="false")]):
            self.assertRaises(cairn.Usage, ledger.transaction, writes, key)

    def assert_no_value(self, found: cairn.NamedValue | cairn.PastValue | cairn.Value, cause: str) -> None:
        for attribute in ("value", "text"):
            with self.assertRaises(cairn.Refused) as refused:
                getattr(found, attribute)
            self.assertEqual(refused.exception.cause, cause)

    def test_a_deleted_name_has_no_value_and_keeps_its_versions(self) -> None:
        ledger, key = self.ledger, cairn.Key.read(self.key("shop"))
        office = key.public_key
        ledger.put_many({"a": "valid", "b": "valid", "c": "valid"}, key, public=True)
        for is_new in (True, False):
            deleted = ledger.delete("a", key, reason="expired", if_version=1, idempotency_key="case 1")
            self.assertEqual((deleted.version, deleted.is_new), (2, is_new))
        with self.assertRaises(cairn.Refused) as refused:
            ledger.delete("never", key)
        self.assertEqual((refused.exception.reason, refused.exception.names), ("NAME_ABSENT", ("never",)))

        writes = [cairn.Delete("b"), cairn.Write("d", "valid", public=True)]
        with self.assertRaises(cairn.Refused) as refused:
            ledger.transaction(writes, key, require={"a": 0, "c": 1})
        self.assertEqual((refused.exception.reason, refused.exception.names), ("VERSION_CONFLICT", ("a",)))
        written = ledger.transaction(writes, key, require={"never": 0, "c": 1})
        self.assertEqual({name: version.version for name, version in written.items()}, {"b": 2, "d": 1})

        values = ledger.get_many(office, ["a", "c", "never"]).values
        self.assertEqual([(values[name].version, values[name].text) for name in ("c", "never")], [(1, "valid"), (0, None)])
        for found in (values["a"], ledger.get(office, "a"), ledger.get(office, "a", version=2)):
            self.assertEqual((found.state, found.version, found.reason), ("deleted", 2, "expired"))
            self.assert_no_value(found, "VALUE_DELETED")
        listing = ledger.list_values(office)
        self.assertEqual((list(listing.values), listing.deleted), (["c", "d"], 2))

        acts = cairn.verify(ledger.author_entries(office).file, self.chain_id)["entries"]
        self.assertEqual([act["entry_id"] for act in acts[1:]], [deleted.entry_id, written["b"].entry_id])
        earlier = ledger.author_entries(office, until=acts[-1]["timestamp_ms"])["entries"]
        self.assertEqual(earlier, [act for act in acts if act["timestamp_ms"] < acts[-1]["timestamp_ms"]])

    def test_a_past_value_is_returned_only_for_a_time_at_which_it_certainly_held(self) -> None:
        ledger, office = self.ledger, self.notary.public_key
        for value in ("valid", "revoked"):
            ledger.put("past", value, self.notary, public=True)
        file = ledger.get(office, "past", version=1).file
        absent, first, _ = cairn.verify(file, self.chain_id)["periods"]
        self.assertIsNone(ledger.get(office, "past", at=absent["until_ms"]).value)
        self.assertIsNone(cairn.verify(file, self.chain_id, now_ms=absent["until_ms"]).value)
        self.assertEqual(ledger.get(office, "past", version=1).text, "valid")
        self.settle()
        self.assertEqual(ledger.get(office, "past", at=datetime.now(timezone.utc)).text, "revoked")
        changing = ledger.get(office, "past", at=first["from_ms"] - 1)
        self.assertEqual((changing.state, next(iter(changing)).text), ("uncertain", "valid"))
        for unsure in (changing, cairn.verify(file, self.chain_id)):
            self.assert_no_value(unsure, "VALUE_UNCERTAIN")
            self.assertRaises(cairn.Refused, getattr, unsure, "version")
        with self.assertRaises(cairn.NotFound) as raised:
            ledger.get(office, "past", version=3)
        self.assertEqual(raised.exception.cause, "VERSION_NOT_FOUND")

    def test_an_author_is_found_by_its_name_unless_another_has_the_same(self) -> None:
        first = self.new_author("Water Board")
        self.assertEqual(self.ledger.find_author("water board"), first.public_key)
        with self.assertRaisesRegex(cairn.NotFound, "Water Board"):
            self.ledger.find_author("Water Bord")
        second = self.new_author("Water board")
        with self.assertRaisesRegex(cairn.CairnError, f"(?s){first.public_key}.*{second.public_key}") as raised:
            self.ledger.find_author("Water Board")
        self.assertEqual(raised.exception.cause, "AUTHOR_AMBIGUOUS")

    def test_a_draft_goes_from_signer_to_signer_through_the_inbox(self) -> None:
        ledger = self.ledger
        second, third = (cairn.Key.read(self.key(f"author-{member}")) for member in (2, 3))

        def registration(name: str) -> cairn.Entry:
            fields = {"public_key": cairn.Key.create(self.folder / name).public_key, "name": name, "role": "registrar"}
            draft = ledger.sign("author-register", fields, self.notary)
            ledger.send_draft(draft, self.notary)
            return draft

        draft, withdrawn = registration("Harbour Office"), registration("Mistake")
        self.run_program("cairn", "inbox", "withdraw", withdrawn.entry_id, "--key", self.key())
        for call, key in [(ledger.send_draft, self.notary), (ledger.sign_draft, second)]:
            with self.assertRaisesRegex(cairn.Refused, "DRAFT_WITHDRAWN"):
                call(withdrawn, key)
        (waiting,) = ledger.inbox(second)
        sender = (self.notary.public_key, "Lakeside Notary Office")
        self.assertEqual((waiting.entry_id, waiting.sender, waiting.sender_name), (draft.entry_id, *sender))
        shared = ledger.sign_draft(waiting.entry, second)
        self.assertEqual((shared.is_recorded, shared.leaf_index, len(shared.awaited)), (False, None, 1))
        (waiting,) = ledger.inbox(third)
        recorded = ledger.sign_draft(waiting.entry, third)
        self.assertEqual(recorded, cairn.SignedDraft(draft.entry_id, True, ledger.status(draft.entry_id).leaf_index, []))
        self.settle()
        ledger.send_draft(draft, self.notary)
        self.assertEqual((ledger.sign_draft(waiting.entry, third), ledger.inbox(second)), (recorded, []))

    def test_the_writes_of_an_author_with_an_approver_need_a_draft_that_the_approver_signs(self) -> None:
        ledger, approver = self.ledger, self.new_author("Quality Manager")
        key = self.new_author("Laboratory", approver=approver.public_key)
        writes = [cairn.Write("batch/7", "passed", if_version=0, public=False)]
        with self.assertRaises(cairn.Refused) as refused:
            ledger.transaction(writes, key)
        self.assertEqual(refused.exception.reason, "APPROVAL_MISSING")
        file = self.folder / "batch.draft"
        ledger.draft_transaction(writes, key, idempotency_key="batch 7").save(file)
        self.assertEqual(file.stat().st_mode & 0o077, 0)
        draft = cairn.Entry.load(file)
        self.assertEqual([(write["name"], write["text"]) for write in draft.fields["writes"]], [("batch/7", "passed")])
        ledger.submit(draft.approve(approver, self.chain_id))
        proof = ledger.get(key.public_key, "batch/7", own_key=key)
        self.assertEqual((proof.text, proof.approver_name), ("passed", "Quality Manager"))
        self.assertEqual([version.approved_by for version in proof], [approver.public_key])
        self.assertEqual(ledger.list_values(key.public_key).approver, approver.public_key)
        self.assertIsNone(ledger.draft_transaction(writes, key, idempotency_key="batch 7"))

        ledger.send_draft(ledger.draft_transaction([cairn.Delete("batch/7", "recalled")], key, require={"batch/8": 0}), key)
        (waiting,) = ledger.inbox(approver)
        (write,), (condition,) = waiting.entry.fields["writes"], waiting.entry.fields["body"]["conditions"]
        self.assertEqual((write["name"], write["is_deletion"], write["reason"]), ("batch/7", True, "recalled"))
        self.assertEqual(condition, {"name_hash": cairn.hash_name(waiting.sender, "batch/8"), "version": 0})
        self.assertTrue(ledger.sign_draft(waiting.entry, approver).is_recorded)
        self.assertEqual(ledger.get(key.public_key, "batch/7", own_key=key).reason, "recalled")

    def test_a_watch_resumes_and_follows_a_key_change_and_an_erasure_as_the_log_does(self) -> None:
        ledger, key = self.ledger, self.new_author("Watched Office")

        def caught_up(cursor: str | None) -> tuple[list[list[str]], str]:
            changes = []
            for change in ledger.watch(key.public_key, "shop/", cursor=cursor):
                if change.event == "current":
                    break
                changes.append([change.event, *sorted(version.name or version.state for version in change.versions)])
            return changes, change.cursor

        writes = [cairn.Write(name, "valid", public=not name.startswith("case")) for name in ("shop/1", "other", "case/1", "case/2")]
        secret = ledger.transaction(writes, key)["case/1"]
        changes, cursor = caught_up(None)
        self.assertEqual(changes, [["write", "shop/1", "withheld", "withheld"]])
        new_key = cairn.Key.create(self.folder / "next.key")
        self.decide("author-rekey", {"author": key.public_key, "public_key": new_key.public_key})
        self.decide("body-erasure", {"values": f"{secret.entry_id}{secret.position:04x}", "legal_basis": "a request"}, (2,))
        ledger.put("shop/1", "revoked", new_key, public=True)
        self.assertEqual(caught_up(cursor)[0], [["key-change"], ["erasure", "erased"], ["write", "shop/1"]])
        self.assertRaises(cairn.Usage, ledger.watch, key.public_key, cursor=cursor)

        logged = [entry for entry in ledger.entries(secret.leaf_index) if "writes" in entry]
        self.assertEqual([entry["author_id"] for entry in logged], [key.public_key] * 2)
        self.assertCountEqual([write["state"] for write in logged[0]["writes"]], ["present", "present", "withheld", "erased"])

    def test_personal_data_in_a_new_name_and_the_erasure_of_a_latest_value_need_an_option(self) -> None:
        ledger, key = self.ledger, self.new_author("Clinic")
        with self.assertRaises(cairn.Refused) as raised:
            ledger.put("patient/13800138000", "positive", key, public=False)
        self.assertEqual(raised.exception.reason, "NAME_GUESSABLE")
        written = ledger.put("patient/13800138000", "positive", key, public=False, allow_guessable=True)

        height = next(iter(ledger.entries(written.leaf_index)))["height"]
        erasure = {"kind": "named-value", "through_height": height, "before_ms": 1, "legal_basis": "retention"}
        for call in (ledger.sign, ledger.record):
            with self.assertRaisesRegex(cairn.CairnError, "latest version.*erase_in_use"):
                call("body-erasure", erasure, self.notary)
        ledger.sign("body-erasure", erasure, self.notary, erase_in_use=True)
        # Orders' lists are a kind of which nothing is in use.
        ledger.sign("body-erasure", erasure | {"kind": "status-chunk"}, self.notary)

    def test_a_restricted_value_is_never_taken_for_absent(self) -> None:
        values = {"batch/1": "passed", "batch/2": "failed"}
        for is_new in (True, False):
            written = self.ledger.put_many(values, self.notary, public=False)
            self.assertEqual({(it.version, it.is_new) for it in written.values()}, {(1, is_new)})
        self.settle()
        withheld = self.ledger.get(self.notary.public_key, "batch/2")
        self.assertEqual((withheld.version, withheld.state), (1, "withheld"))
        with self.assertRaises(cairn.Refused) as refused:
            _ = withheld.value
        self.assertEqual(refused.exception.reason, "VALUE_WITHHELD")
        operator = cairn.connect([f"unix:{next(self.data.glob('local/nodes/1/**/admin.sock'))}"], self.chain_id)
        self.assertEqual(operator.get(self.notary.public_key, "batch/2").text, "failed")
        for name, value, public in [("", "a", True), ("a", "", True), ("a", 17, True), ("a", "b", "false")]:
            self.assertRaises(cairn.Usage, self.ledger.put, name, value, self.notary, public=public)

    def test_an_author_lists_its_values_and_does_not_publish_a_restricted_one(self) -> None:
        ledger, key = cairn.connect(self.nodes, self.chain_id), cairn.Key.read(self.key("registrar"))
        office = key.public_key
        ledger.put_many({"shop/1": "valid", "shop/2": "valid", "other": "x"}, key, public=True)
        ledger.put("shop/1", "revoked", key, public=True)
        ledger.put("shop/3", "suspected", key, public=False)
        with self.assertRaises(cairn.Refused) as refused:
            ledger.put_many({"shop/3": "suspected", "shop/4": "valid"}, key, public=True)
        self.assertEqual((refused.exception.reason, refused.exception.names), ("VALUE_RESTRICTED", ("shop/3",)))

        listing = ledger.list_values(office, "shop/")
        values = {name: (one.version, one.text) for name, one in listing.values.items()}
        self.assertEqual(values, {"shop/1": (2, "revoked"), "shop/2": (1, "valid")})
        self.assertEqual((listing.withheld, listing.rests_on, listing.proven_from_leaf), (1, "log", 0))
        pages = ledger.list_pages(office, "shop/")
        self.assertEqual(next(pages), listing.values)
        with self.assertRaisesRegex(cairn.Usage, "not complete"):
            _ = pages.summary
        self.assertEqual((list(pages), pages.summary.withheld, pages.summary.rests_on), ([], 1, "log"))
        narrow = ledger.list_values(office, "shop/", allow_incomplete=True)
        self.assertEqual((narrow.values, narrow.rests_on), (listing.values, "one-index"))
        self.settle()
        alone = cairn.connect(self.nodes[:1], self.chain_id)
        own = alone.list_values(office, own_key=key)
        self.assertEqual((own.values["shop/3"].text, own.withheld, own.rests_on), ("suspected", 0, "log"))
        self.assertEqual(alone.history(office, "shop/3", own_key=key).text, "suspected")
        self.assertIn(f"the author {office}: its own entries", next(self.data.glob("local/nodes/1/**/reads.log")).read_text())
        with self.assertRaisesRegex(cairn.Refused, "SENDER_NOT_INVOLVED"):
            alone.get(office, "shop/3", own_key=self.notary)
        with self.assertRaisesRegex(cairn.Refused, "VALUE_RESTRICTED"):
            ledger.put("shop/3", "suspected.", key, public=True)
        self.assertEqual(ledger.put("shop/3", "valid", key, public=True, if_version=1).version, 2)

    def test_a_new_name_that_looks_like_an_existing_one_has_to_be_confirmed(self) -> None:
        ledger = cairn.connect(self.nodes, self.chain_id)
        look_alike = "AB\u202f17"
        ledger.put("AB 17", "valid", self.notary, public=True)
        with self.assertRaisesRegex(cairn.Refused, "allow_confusable=True") as refused:
            ledger.put_many({"AB 18": "valid", look_alike: "revoked"}, self.notary, public=True)
        self.assertEqual((refused.exception.reason, refused.exception.names), ("NAME_CONFUSABLE", (look_alike,)))
        self.assertEqual([ledger.get(self.notary.public_key, name).version for name in ("AB 18", look_alike)], [0, 0])
        self.assertTrue(ledger.put(look_alike, "valid", self.notary, public=True, allow_confusable=True).is_new)

    def rules(self) -> dict[str, Any]:
        """The rules of a small lottery."""
        members = self.ledger.value("members", bytes(8)).value["members"]
        return {
            "title": "Places at the nursery",
            "tiers": [{"name": "all", "quota": 1}],
            "max_rows": 10,
            "rows_per_batch": 10,
            "max_attempts": 1,
            "identity_rule": "text",
            "notary": self.notary.public_key,
            "registrar": cairn.Key.read(self.key("registrar")).public_key,
            "institute": cairn.Key.read(self.key("author-4")).public_key,
            "registrar_tag_key_commitment": NOTHING,
            "notary_tag_key_commitment": NOTHING,
            "seed_profile": "closed",
            "notice_ms": 0,
            "contribution_window_ms": 60_000,
            "contributors": [{name: member[name] for name in ("institution", "seed_key")} for member in members],
        }

    def test_a_lottery_opens_when_the_notary_has_approved_its_draft(self) -> None:
        draft = self.folder / "open.draft"
        self.ledger.sign("lottery-open", self.rules(), cairn.Key.read(self.key("organiser"))).save(draft)

        opening = cairn.Entry.load(draft)
        self.assertEqual(opening.fields["body"]["title"], "Places at the nursery")
        (awaited,) = self.ledger.check(opening)
        self.assertIn(self.notary.public_key, awaited)
        with self.assertRaisesRegex(cairn.CairnError, "APPROVAL_MISSING"):
            self.ledger.submit(opening)

        approved = opening.approve(self.notary, self.chain_id)
        self.assertEqual(self.ledger.check(approved), [])
        self.assertEqual(self.ledger.submit(approved).entry_id, opening.entry_id)
        self.assertEqual(self.ledger.lottery(opening.entry_id).value["stage"], "open")
        with self.assertRaisesRegex(cairn.NotFound, "has no serial 0"):
            self.ledger.applicant(opening.entry_id, 0)
        with self.assertRaisesRegex(cairn.NotFound, "there is no lottery"):
            self.ledger.applicant(NOTHING, 0)

    def test_an_idempotency_key_opens_one_lottery(self) -> None:
        organiser, rules = cairn.Key.read(self.key("organiser")), {**self.rules(), "title": "Opened once"}

        def record(name: str, fields: dict[str, Any] = rules) -> cairn.Status:
            return self.ledger.record("lottery-open", fields, organiser, approvers=[self.notary], idempotency_key=name)

        with ThreadPoolExecutor(4) as pool:
            first, *others = sorted(pool.map(record, ["case 17"] * 4), key=lambda status: not status.is_new)
        others.append(record("case 17"))
        self.assertEqual([status.is_new for status in (first, *others)], [True] + [False] * 4)
        self.assertEqual(others, [first] * 4)
        with self.assertRaisesRegex(cairn.Refused, first.entry_id) as refused:
            record("case 17", {**rules, "max_rows": 11})
        self.assertEqual((refused.exception.cause, refused.exception.retryable), ("IDEMPOTENCY_KEY_USED", False))
        second = record("case 18")
        opened = [entry for entry in self.ledger.entries() if (entry["body"] or {}).get("title") == "Opened once"]
        self.assertEqual([entry["entry_id"] for entry in opened], [first.entry_id, second.entry_id])
        with self.assertRaisesRegex(cairn.Usage, "key is empty"):
            record("")

    def test_a_result_says_whether_the_entry_is_new(self) -> None:
        recorded = [self.ledger.record("evidence", evidence("twice"), self.notary) for _ in range(2)]
        entry = self.ledger.sign("evidence", evidence("signed once"), self.notary)
        submitted = [self.ledger.submit(entry) for _ in range(2)]
        self.assertEqual([status.is_new for status in recorded + submitted], [True, False] * 2)

    def test_a_pass_is_made_and_verified_as_by_the_command(self) -> None:
        identity = "11010519491231002X"
        (self.folder / "people.csv").write_text(f"id_card\n{identity}\n")
        issue = "cairn code issue --region lakeside --valid-days 30 --holders people.csv --out codes.csv --key"
        self.run_program(*issue.split(), self.key("authority"), "--second-codes")
        lines = (self.folder / "codes.csv").read_text(encoding="utf-8-sig").splitlines()
        (holder,) = csv.DictReader(line for line in lines if not line.startswith("#"))
        shown = cairn.make_pass(self.ledger.code(holder["code"]), salt=holder["salt"], paper=True)
        trust = self.folder / "gate.trust"
        trust.write_bytes(self.ledger.trust_file(days=1))

        gate, now_ms = cairn.Gate(trust, self.chain_id), shown.facts["latest_as_of_ms"] + 1_000
        verdict = gate.verify(f"https://gate.example/#{shown.text.lower()}", id_card=identity, now_ms=now_ms)
        printed = self.run_program(
            "cairn", "pass", "verify", shown.text, "--trust", trust, "--now-ms", now_ms, "-o", "json"
        )
        self.assertEqual(verdict.facts, json.loads(printed))
        self.assertTrue(verdict and verdict.facts["paper"])
        strict = cairn.Gate(trust, self.chain_id, {"accept": ["yellow"]})
        rejected = [
            gate.verify(shown.text, id_card="440524188001010014"),
            gate.verify(shown.text, now_ms=now_ms + 7_200_000),
            gate.verify(shown.text[:-9]),
            strict.verify(shown.text),
        ]
        self.assertEqual([bool(verdict) for verdict in rejected], [False] * 4)
        self.assertEqual(len({verdict.reason for verdict in rejected}), 4)
        for error, message, call in [
            (cairn.NotFound, "never issued", lambda: cairn.make_pass(self.ledger.code(NOTHING))),
            (cairn.Usage, "proof of a health code", lambda: cairn.make_pass(self.ledger.document(NOTHING))),
            (cairn.Usage, "max_age_s: must be from 1", lambda: cairn.Gate(trust, self.chain_id, {"max_age_s": 0})),
            (cairn.Usage, "ID card's number", lambda: gate.verify(shown.text, id_card="110105********002X")),
            (cairn.Usage, "from 1 to 366", lambda: self.ledger.trust_file(0)),
            (cairn.InvalidProof, "you pinned", lambda: cairn.Gate(trust, NOTHING)),
        ]:
            with self.subTest(message), self.assertRaisesRegex(error, message):
                call()

    def test_a_trust_file_has_the_rejections_in_force_and_the_next_says_which_have_ended(self) -> None:
        key, health = (cairn.Key.read(self.key(name)) for name in ("authority", "health"))
        rejection = {"region": "lakeside", "genesis_hash": "ab" * 32, "order_id": "cd" * 32, "reason": "none"}
        self.ledger.record("order-rejection", rejection, key, approvers=[health])
        with self.assertNoLogs("cairn"):
            previous = self.ledger.trust_file(previous=self.ledger.trust_file())
        self.ledger.record("order-rejection", {**rejection, "revoke": True}, key, approvers=[health])
        with self.assertLogs("cairn") as logs:
            self.ledger.trust_file(previous=previous)
        self.assertRegex(logs.output[0], "rejection .* by lakeside has ended")

    def test_a_file_is_verified_without_a_node(self) -> None:
        entry = self.ledger.record("evidence", evidence("a deed"), self.notary)
        file = self.folder / "deed.proof"
        self.ledger.receipt(entry.entry_id).save(file)
        self.assertEqual(cairn.verify(file, self.chain_id)["entry_id"], entry.entry_id)
        ordinary, private = self.folder / "ordinary", self.folder / "code.proof"
        ordinary.touch()
        self.ledger.code(NOTHING).save(private)
        self.assertEqual([file.stat().st_mode, private.stat().st_mode & 0o777], [ordinary.stat().st_mode, 0o600])
        with self.assertRaisesRegex(cairn.InvalidProof, "ledger"):
            cairn.verify(file, NOTHING)
        content = file.read_bytes()
        middle = len(content) // 2
        altered = content[:middle] + (b"A" if content[middle : middle + 1] != b"A" else b"B") + content[middle + 1 :]
        with self.assertRaises(cairn.InvalidProof):
            cairn.verify(altered, self.chain_id)

    def test_a_refusal_names_its_reason(self) -> None:
        self.ledger.record("evidence", evidence("minutes"), self.notary)
        with self.assertRaises(cairn.Refused) as refused:
            self.ledger.record("evidence", {**evidence("minutes"), "title": "the same"}, self.notary)
        self.assertEqual(refused.exception.reason, "EVIDENCE_EXISTS")
        stranger = cairn.Key.create(self.folder / "new.key")
        with self.assertRaises(cairn.Refused) as refused:
            self.ledger.record("evidence", evidence("by a stranger"), stranger)
        self.assertEqual(refused.exception.reason, "SIGNER_UNKNOWN")

    def test_what_is_not_recorded_is_not_found(self) -> None:
        for entry in (NOTHING, 1_000_000):
            with self.assertRaises(cairn.NotFound):
                self.ledger.receipt(entry)

    def test_a_node_of_another_ledger_is_not_trusted(self) -> None:
        with self.assertRaisesRegex(cairn.InvalidProof, "but you pinned"):
            cairn.connect(self.nodes, NOTHING)

    def test_invalid_arguments_are_explained(self) -> None:
        ledger, key = self.ledger, self.notary
        for message, call in {
            "CAIRN_CHAIN_ID": lambda: cairn.connect(self.nodes),
            "write HOST:PORT": lambda: cairn.connect("localhost", self.chain_id),
            "kinds of entries are": lambda: ledger.record("evidnce", {}, key),
            "the fields are hash": lambda: ledger.record("evidence", {"hsh": NOTHING}, key),
            "cannot be a datetime": lambda: ledger.record("evidence", {"hash": datetime.now()}, key),
            "must be 64 hex digits, not 62": lambda: ledger.code(NOTHING[2:]),
            "must be hex digits": lambda: ledger.value("evidence", "a permit"),
            "must be 0 or more": lambda: ledger.applicant(NOTHING, -1),
            "needs a time zone": lambda: ledger.get(NOTHING, "a", at=datetime.now()),
            "in milliseconds since 1970": lambda: ledger.get(NOTHING, "a", at=time.time()),
            "looks like seconds": lambda: ledger.get(NOTHING, "a", at=int(time.time())),
            "either at or version": lambda: ledger.get(NOTHING, "a", at=1, version=1),
            "must be a list": lambda: ledger.get_many(NOTHING, "licence/1"),
            "this is no signed entry": lambda: cairn.Entry(b"{}"),
            "without the salt": lambda: cairn.verify(b"", self.chain_id, identity="somebody"),
        }.items():
            with self.subTest(message), self.assertRaisesRegex(cairn.Usage, message):
                call()

    def test_entries_are_followed(self) -> None:
        first = self.ledger.record("evidence", evidence("the first"), self.notary)
        follower = self.ledger.follow(first.leaf_index, pause=0.01)
        self.assertEqual(next(follower)["entry_id"], first.entry_id)
        with ThreadPoolExecutor() as pool:
            found = pool.submit(next, follower)
            second = self.ledger.record("evidence", evidence("the second"), self.notary)
            self.assertEqual(found.result()["body"]["title"], "the second")
        leaves = [entry["leaf_index"] for entry in self.ledger.entries()]
        self.assertEqual(leaves, list(range(second.leaf_index + 1)))

    def test_threads_share_a_connection(self) -> None:
        documents = [evidence(f"by thread {number}") for number in range(16)]
        with ThreadPoolExecutor(8) as pool:
            entries = list(pool.map(lambda fields: self.ledger.record("evidence", fields, self.notary), documents))
        for document, entry in zip(documents, entries):
            self.assertEqual(self.ledger.receipt(entry.entry_id)["body"]["hash"], document["hash"])

    def test_a_forked_process_goes_on(self) -> None:
        document = evidence("by a fork")

        def record() -> None:
            self.ledger.record("evidence", document, self.notary)

        process = multiprocessing.get_context("fork").Process(target=record)
        process.start()
        process.join(PATIENCE_S)
        self.assertEqual(process.exitcode, 0)
        self.assertIsNotNone(self.ledger.document(document["hash"]).value)

    def silent(self) -> Silent:
        server = Silent()
        self.addCleanup(server.close)
        return server

    def test_the_timeout_is_kept(self) -> None:
        began = time.monotonic()
        with self.assertRaisesRegex(cairn.Unknown, "no result within 1 s"):
            cairn.connect([self.silent().address], self.chain_id, timeout=1)
        self.assertLess(time.monotonic() - began, 30)

    def test_ctrl_c_ends_a_call_that_waits(self) -> None:
        self.addCleanup(signal.signal, signal.SIGINT, signal.getsignal(signal.SIGINT))
        signal.signal(signal.SIGINT, signal.default_int_handler)
        server = self.silent()
        interrupt = functools.partial(os.kill, os.getpid(), signal.SIGINT)
        threading.Thread(target=server.when_asked, args=(interrupt,), daemon=True).start()
        began = time.monotonic()
        with self.assertRaises(KeyboardInterrupt):
            cairn.connect([server.address], self.chain_id, timeout=60)
        self.assertLess(time.monotonic() - began, 30)

    def test_the_next_node_is_asked_if_one_hangs(self) -> None:
        ledger = cairn.connect([self.silent().address, *self.nodes], self.chain_id)
        self.assertIn(ledger.node.removeprefix("http://"), self.nodes)

    def test_entries_are_recorded_once_although_a_node_stops(self) -> None:
        ledger = cairn.connect(self.nodes, self.chain_id)
        documents = [evidence(f"while a node stops {number}") for number in range(64)]
        with ThreadPoolExecutor(8) as pool:
            recording = [pool.submit(ledger.record, "evidence", document, self.notary) for document in documents]
            recording[0].result()
            self.addCleanup(self.start_nodes)
            self.stop_node(ledger.node.removeprefix("http://"))
            states = {entry.result().state for entry in recording}
        self.settle()
        self.assertEqual(states, {"certified"})
        self.assert_recorded_once(*documents)

    def test_an_entry_is_recorded_once_although_the_answer_is_lost(self) -> None:
        document = evidence("a lost answer")
        node = cairn.connect(self.nodes[:1], self.chain_id)
        lost = []

        def lose(answer: bytes) -> bytes | None:
            """Loses the first answer after the document was recorded."""
            if lost or node.document(document["hash"]).value is None:
                return answer
            lost.append(answer)
            return None

        proxy = Proxy(self.nodes[0], lose)
        self.addCleanup(proxy.close)
        ledger = self.connect([proxy.address])
        entry = ledger.record("evidence", document, self.notary)
        self.assertTrue(lost)
        self.assertEqual(self.ledger.record("evidence", document, self.notary), entry)
        self.assert_recorded_once(document)

    def test_an_altered_answer_is_never_taken_for_a_value(self) -> None:
        document = evidence("an altered answer")
        self.ledger.record("evidence", document, self.notary)
        value = self.ledger.document(document["hash"]).value
        places = itertools.count(50, 37)

        def alter(answer: bytes) -> bytes:
            """Changes one byte of each proof of the document, each time another one."""
            if bytes.fromhex(document["hash"]) not in answer:
                return answer
            place = next(places) % len(answer)
            return answer[:place] + bytes([answer[place] ^ 1]) + answer[place + 1 :]

        proxy = Proxy(self.nodes[0], alter)
        self.addCleanup(proxy.close)
        # The short timeout is for answers that never end. A busy machine may need longer to connect.
        for _ in attempts("a connection"):
            with contextlib.suppress(cairn.Unknown):
                ledger = cairn.connect([proxy.address], self.chain_id, timeout=2)
                break
        rejected = 0
        for _ in range(30):
            try:
                self.assertEqual(ledger.document(document["hash"]).value, value)
            except cairn.InvalidProof:
                rejected += 1
            except cairn.CairnError:
                # Not even a message was left.
                pass
        self.assertGreater(rejected, 0)


class Edition4(LedgerTest):
    up_flags = ("--rules", "4")

    def test_an_idempotency_key_that_the_rules_would_ignore_is_refused(self) -> None:
        ledger = cairn.connect(self.nodes, self.chain_id)
        with self.assertRaisesRegex(cairn.Refused, "need edition 5") as refused:
            ledger.record("evidence", evidence("too early"), cairn.Key.read(self.key()), idempotency_key="case 17")
        self.assertEqual((refused.exception.reason, ledger.size()), ("EDITION_TOO_EARLY", 0))


if __name__ == "__main__":
    unittest.main()
