"""Tests the HTTP interface as a program without a client package uses it: with its description, and plain requests."""

from __future__ import annotations

import contextlib
import json
import re
import subprocess
import time
import unittest
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPMessage
from typing import Any

import cairn
from support import PATIENCE_S, LedgerTest, request

JSON_TYPES = {"array": list, "boolean": bool, "integer": int, "null": type(None), "object": dict, "string": str}
#: A code that is issued, and the hash of a document that is recorded.
CODE, DOCUMENT = "5c" * 32, "d0" * 32
#: What nobody has recorded.
UNKNOWN = "ab" * 32


@dataclass
class Answer:
    status: int
    headers: HTTPMessage
    body: bytes

    @property
    def fields(self) -> dict[str, Any]:
        fields: dict[str, Any] = json.loads(self.body)
        return fields


class HttpTest(LedgerTest):
    @classmethod
    def ask(cls, verb: str, address: str, body: bytes | dict[str, Any] | None = None, **headers: str) -> Answer:
        """Sends one request to an address below /api/v1/."""
        connection = HTTPConnection(cls.nodes[0], timeout=PATIENCE_S)
        try:
            return cls.ask_on(connection, verb, address, body, **headers)
        finally:
            connection.close()

    @staticmethod
    def ask_on(
        connection: HTTPConnection,
        verb: str,
        address: str,
        body: bytes | dict[str, Any] | None = None,
        **headers: str,
    ) -> Answer:
        content = json.dumps(body) if isinstance(body, dict) else body
        sent = {name.replace("_", "-"): value for name, value in headers.items()}
        response, received = request(connection, verb, f"/api/v1/{address}", content, sent)
        return Answer(response.status, response.headers, received)


class LargePages(HttpTest):
    up_flags = ("--nodes", "1")

    def test_a_page_of_large_transactions_has_all_writes(self) -> None:
        key = cairn.Key.read(self.key("registrar"))
        # One page has more values than a response in JSON may have.
        written = self.connect(self.nodes[:1]).put_many(dict.fromkeys(map(str, range(32_000)), "x"), key, public=True)
        leaves = sorted({version.leaf_index for version in written.values()})
        names: list[str] = []
        start = leaves[0]
        while start <= leaves[-1]:
            page = self.ask("GET", f"entries?page_size=1000&start_leaf={start}").fields
            names += [write["name"] for entry in page["entries"] for write in entry["writes"]]
            start = page["next_leaf"]
        self.assertCountEqual(names, written)
        batch = self.ask("POST", "leaves/entries", {"leaf_indexes": leaves}).fields["entries"]
        self.assertEqual({len(entry["writes"]) for entry in batch}, {1_000})
        self.assertEqual([entry["leaf_index"] for entry in batch], leaves[: len(batch)])


class Http(HttpTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.ledger = cls.connect(cls.nodes[:1])
        known = cls.ask("GET", "genesis").fields["genesis"]
        authors = {author["role"]: author["public_key"] for author in known["authors"]}

        document = {"hash": DOCUMENT, "title": "Minutes"}
        cls.document = cls.ledger.record("evidence", document, cairn.Key.read(cls.key()))
        expiry = int(time.time() * 1000) + 86_400_000
        codes = {"region": "lakeside", "codes": [CODE], "valid_until_ms": expiry}
        authority = cairn.Key.read(cls.key("authority"))
        cls.restricted = cls.ledger.record("code-issue", codes, authority, public=False)
        cls.authority = authority.public_key
        cls.ledger.put("licence 17", "valid", authority, public=True)
        members = known["members"]["members"]
        rules = {
            "title": "Flats",
            "notary": authors["notary"],
            "registrar": authors["registrar"],
            "institute": authors["institute"],
            "rows_per_batch": 10,
            "max_rows": 100,
            "max_attempts": 1,
            "notice_ms": 0,
            "contribution_window_ms": 60_000,
            "identity_rule": "text",
            "registrar_tag_key_commitment": "01" * 32,
            "notary_tag_key_commitment": "02" * 32,
            "seed_profile": "closed",
            "tiers": [{"name": "all", "quota": 1}],
            "contributors": [{name: member[name] for name in ("institution", "seed_key")} for member in members],
        }
        organiser, notary = (cairn.Key.read(cls.key(name)) for name in ("organiser", "author-1"))
        cls.lottery = cls.ledger.record("lottery-open", rules, organiser, approvers=[notary])

    def assert_error(self, answer: Answer, status: int, reason: str, named: str = "") -> None:
        self.assertEqual((answer.status, answer.fields["reason"]), (status, reason), answer.body)
        self.assertIn(named, answer.fields["message"])

    def test_restricted_values_are_not_sent_to_another_machine_without_tls(self) -> None:
        addresses = subprocess.run(["hostname", "-I"], capture_output=True, text=True, check=True).stdout.split()
        # The calls stay on this machine, and only one comes from a loopback address.
        for source in ["127.0.0.1", *(address for address in addresses if "." in address)]:
            with contextlib.closing(HTTPConnection(self.nodes[0], timeout=PATIENCE_S, source_address=(source, 0))) as connection:
                answer = self.ask_on(connection, "POST", "values/own", {"public_key": UNKNOWN})
            self.assert_error(answer, 403, "SIGNER_UNKNOWN" if source == "127.0.0.1" else "TLS_REQUIRED")

    def test_every_address_answers_as_described(self) -> None:
        entry, lottery = self.document.entry_id, self.lottery.entry_id
        signed = self.ask("GET", f"entries/{entry}").fields["entry"]["entry"]
        asked: dict[str, tuple[str, dict[str, Any] | None]] = {
            "BatchGetEntries": ("leaves/entries", {"leaf_indexes": [0, 2]}),
            "ListLeaves": ("leaves", {"kinds": ["evidence"]}),
            "ListNames": ("names", {"author": self.authority}),
            "BatchGetInclusionProofs": ("inclusions", {"leaf_indexes": [2, 0]}),
            "BatchGetStatus": ("codes", {"codes": [CODE, UNKNOWN]}),
            "BatchGetVersions": ("kv", {"name_hashes": [UNKNOWN]}),
            "BatchGetValues": ("values", {"name_hashes": [UNKNOWN]}),
            "BatchGetOwnBodies": ("values/own", {"public_key": UNKNOWN}),
            "GetValue": (f"kv/{self.authority}?name=licence%2017", None),
            "ListVersions": (f"kv/{self.authority}/versions?name=licence%2017", None),
            "GetPastValue": (f"kv/{self.authority}/past?name=licence%2017&version=1", None),
            "ListPublicNames": ("names/public", {"author": self.authority, "prefix": "licence"}),
            "ListAuthorEntries": (f"authors/{self.authority}/entries", None),
            "GetLotteryRecord": (f"lotteries/{lottery}/record", None),
            "SendMessage": ("inbox", {}),
            "ListMessages": ("inbox/ids", {}),
            "GetMessage": ("inbox/message", {}),
            "CheckEntry": ("entries/check", {"entry": signed}),
            "GetApplicantProof": (f"lotteries/{lottery}/applicants/0", None),
            "GetBlock": (f"blocks/{self.document.height}", None),
            "GetCheckpoint": ("checkpoint?old_size=1", None),
            "GetConsistencyProof": ("consistency?old_size=1&new_size=3", None),
            "GetConsistencyReceipt": ("consistency/receipt", self.ask("GET", "checkpoint").fields),
            "GetEntry": (f"entries/{entry}", None),
            "GetEntryStatus": (f"entries/{entry}/status", None),
            "GetEpochChanges": ("epoch-changes?known_epoch=0", None),
            "GetGenesis": ("genesis", None),
            "GetInclusionProof": (f"entries/{entry}/inclusion?tree_size=3", None),
            "GetLeaderStatus": ("leader-status", None),
            "GetLottery": (f"lotteries/{lottery}", None),
            "GetMapProof": (f"map/evidence/{DOCUMENT}", None),
            "GetReceipt": (f"entries/{entry}/receipt", None),
            "GetStatus": (f"codes/{CODE}", None),
            "ListEntries": ("entries", None),
            "ListEquivocations": ("equivocations", None),
            "ListLotteries": ("lotteries?page_size=1", None),
            "ListOrders": (f"authorities/{self.authority}/orders?from_ms=0", None),
            "ListResults": (f"lotteries/{lottery}/results?tier=0", None),
            "SubmitEntry": ("entries", {"entry": signed, "wait_for": "certified"}),
        }
        # The lottery has no applicants and is not drawn.
        errors = {"GetApplicantProof": "SERIAL_NOT_FOUND", "ListResults": "NOT_DRAWN", "BatchGetOwnBodies": "SIGNER_UNKNOWN"}
        errors |= dict.fromkeys(("SendMessage", "ListMessages", "GetMessage"), "FIELD_INVALID")
        description = self.ask("GET", "openapi.json").fields
        schemas = description["components"]["schemas"]
        described = {
            method["operationId"]: (template, verb.upper(), method["responses"])
            for template, methods in description["paths"].items()
            for verb, method in methods.items()
        }
        self.assertEqual(set(described), set(asked))
        for name, (template, verb, responses) in described.items():
            with self.subTest(name):
                address, body = asked[name]
                pattern = re.sub(r"\{\w+\}", "[^/]+", template)
                self.assertRegex(f"/api/v1/{address.split('?')[0]}", f"^{pattern}$")
                answer = self.ask(verb, address, body)
                reason = None if answer.status == 200 else answer.fields["reason"]
                self.assertEqual(reason, errors.get(name))
                response = responses["200" if answer.status == 200 else "default"]
                schema = response["content"][answer.headers["content-type"]]["schema"]
                self.assertEqual(faults(answer.fields, schema, schemas), [])
                fields = schemas[schema["$ref"].rsplit("/", 1)[1]]["properties"]
                # Which facts a value of the map has depends on its namespace, and only a later answer has a `page`.
                if name != "GetMapProof":
                    absent = {"ListVersions": {"page"}, "GetReceipt": {"named_value", "transaction", "writes"}}.get(name, set())
                    # Only the error of a submitted entry has its id and status.
                    self.assertEqual(set(answer.fields), set(fields) - ({"entry_id", "status"} if reason else absent))

    def test_proofs_can_be_verified_without_the_node(self) -> None:
        document, restricted, lottery = self.document, self.restricted, self.lottery
        for address, field, expected in [
            (f"entries/{document.entry_id}/receipt", "receipt", {"entry_id": document.entry_id}),
            (f"entries/{document.leaf_index}/receipt", "receipt", {"entry_id": document.entry_id}),
            (f"entries/{restricted.entry_id}/receipt", "receipt", {"entry_id": restricted.entry_id, "body": None}),
            (f"lotteries/{lottery.entry_id}", "receipt", {"namespace": "lottery", "key": lottery.entry_id}),
            (f"map/evidence/{DOCUMENT}", "receipt", {"namespace": "evidence", "key": DOCUMENT}),
            (f"codes/{CODE}", "receipt", {"namespace": "code", "key": CODE}),
            (f"codes/{UNKNOWN}", "receipt", {"key": UNKNOWN, "value": None}),
            (f"authorities/{self.authority}/orders", "log", {"key": self.authority}),
            (f"kv/{self.authority}/past?name=licence%2017&version=1", "proof", {"kind": "kv-past", "name": "licence 17"}),
            (f"authors/{self.authority}/entries", "proof", {"kind": "author-entries", "author": self.authority}),
        ]:
            with self.subTest(address):
                answer = self.ask("GET", address, accept="text/plain")
                self.assertEqual(answer.headers["content-type"], "text/plain")
                for file in (answer.body, self.ask("GET", address).fields[field].encode()):
                    proof = cairn.verify(file, self.chain_id)
                    self.assertEqual({name: proof[name] for name in expected}, expected)
        status = cairn.verify(self.ask("GET", f"codes/{CODE}", accept="text/plain").body, self.chain_id)
        self.assertEqual(status["value"]["status"], "green")

    def test_the_log_is_read_in_pages_and_followed(self) -> None:
        paged, token = [], ""
        while not paged or token:
            page = self.ask("GET", f"entries?page_size=1&page_token={token}").fields
            paged += page["entries"]
            token = page["next_page_token"]
        first = self.ask("GET", "entries?page_size=2").fields
        rest = self.ask("GET", f"entries?start_leaf={first['next_leaf']}").fields
        self.assertEqual([entry["leaf_index"] for entry in paged], list(range(len(paged))))
        self.assertEqual(first["entries"] + rest["entries"], paged)

        end = rest["next_leaf"]
        self.assertEqual(self.ask("GET", f"entries?start_leaf={end}").fields["entries"], [])
        new = self.ledger.record("evidence", {"hash": "d1" * 32}, cairn.Key.read(self.key()))
        (found,) = self.ask("GET", f"entries?start_leaf={end}").fields["entries"]
        self.assertEqual(found["leaf_index"], new.leaf_index)

    def test_an_entry_is_recorded_from_a_draft_file_and_from_json(self) -> None:
        draft = self.ledger.sign("evidence", {"hash": "d2" * 32, "title": "Plan"}, cairn.Key.read(self.key()))
        draft.save(self.folder / "plan.draft")
        file = (self.folder / "plan.draft").read_bytes()
        accepted = {"awaited": [], "detail": "", "missing": [], "reason": ""}
        self.assertEqual(self.ask("POST", "entries/check", file).fields, accepted)
        status = self.ask("GET", f"entries/{draft.entry_id}/status").fields["status"]
        self.assertEqual(status["state"], "unknown")

        recorded = self.ask("POST", "entries?wait_for=certified", file).fields["status"]
        self.assertEqual((recorded["entry_id"], recorded["state"]), (draft.entry_id, "certified"))
        entry = self.ask("GET", f"entries/{draft.entry_id}").fields["entry"]["entry"]
        self.assertEqual(self.ask("POST", "entries", {"entry": entry}).fields["status"], recorded)

        entry["body"]["title"] = "Another plan"
        self.assert_error(self.ask("POST", "entries", {"entry": entry}), 400, "BODY_MISMATCH")

    def test_errors_name_the_parameter(self) -> None:
        for address, named in [
            ("entries?pagesize=1", "pagesize"),
            ("entries?page_size=many", "page_size"),
            ("entries?page_size=4294967296", "page_size"),
            ("entries?without_bodies=yes", "without_bodies"),
            (f"entries/{self.document.entry_id[:-2]}", "entry_id"),
            (f"entries/{self.document.entry_id[:-1]}/status", "entry_id"),
            ("blocks/-1", "height"),
            ("codes/unknown", "code"),
            (f"lotteries/{UNKNOWN}/applicants/first", "serial"),
        ]:
            with self.subTest(address):
                self.assert_error(self.ask("GET", address), 400, "FIELD_INVALID", named)
        bodies: list[tuple[str, bytes | dict[str, Any], str]] = [
            ("codes", {"codes": ["5c"]}, "codes"),
            ("inclusions", {"leaf_indexes": [-1]}, "leaf_indexes"),
            ("entries", {"entri": ""}, "entri"),
            ("entries", {"entry": {"envelope": {"kind": "evidence"}, "body": {"titel": ""}}}, "entry.body.titel"),
            ("entries?wait_for=tomorrow", {}, "wait_for"),
            ("entries", b"", "entry"),
            ("entries", b"[]", "body"),
            ("entries", b"{", "body"),
        ]
        for address, body, named in bodies:
            with self.subTest(address, body=body):
                self.assert_error(self.ask("POST", address, body), 400, "FIELD_INVALID", named)

    def test_what_does_not_exist_is_told_from_what_is_not_offered(self) -> None:
        self.assert_error(self.ask("GET", f"entries/{UNKNOWN}"), 404, "ENTRY_NOT_FOUND")
        self.assert_error(self.ask("GET", "blocks/1000000"), 404, "BLOCK_NOT_FOUND")
        self.assert_error(self.ask("GET", "entry/0"), 404, "METHOD_UNKNOWN", "openapi.json")
        wrong = self.ask("DELETE", "entries")
        self.assert_error(wrong, 405, "METHOD_UNKNOWN")
        self.assertEqual(set(wrong.headers["allow"].split(", ")), {"GET", "HEAD", "POST"})
        later = self.ask("GET", "entries?start_leaf=1000000")
        self.assert_error(later, 503, "SIZE_NOT_REACHED")
        self.assertTrue(later.headers["retry-after"])

    def test_the_limits_are_those_of_grpc(self) -> None:
        self.assert_error(self.ask("GET", "entries?page_size=1001"), 400, "FIELD_INVALID", "page_size")
        many = {"leaf_indexes": [0] * 1001}
        self.assert_error(self.ask("POST", "inclusions", many), 400, "FIELD_INVALID", "leaf_indexes")
        limits = self.ask("GET", "genesis").fields["genesis"]["limits"]
        too_large = {"entry": "00" * (limits["max_entry_bytes"] + 100_000)}
        answer = self.ask("POST", "entries", too_large)
        self.assertEqual((answer.status // 100, answer.fields["reason"]), (4, "REQUEST_REJECTED"))

    def test_restricted_data_are_withheld(self) -> None:
        entry = self.ask("GET", f"entries/{self.restricted.entry_id}").fields["entry"]["entry"]
        self.assertEqual((entry["envelope"]["visibility"], entry["body"]), ("restricted", ""))
        (entry,) = self.ask("GET", f"blocks/{self.restricted.height}").fields["block"]["proposal"]["entries"]
        self.assertEqual(entry["body"], "")
        # The history of a code is for auditors.
        self.assert_error(self.ask("GET", f"codes/{CODE}/history"), 404, "METHOD_UNKNOWN")

    def test_only_the_public_listener_answers(self) -> None:
        known = json.loads((self.data / "local/cluster.json").read_text())
        offices = HTTPConnection(known["nodes"][0]["offices"], timeout=PATIENCE_S)
        self.addCleanup(offices.close)
        for verb, address in [("GET", "genesis"), ("GET", "openapi.json"), ("POST", "entries")]:
            answer = self.ask_on(offices, verb, address)
            self.assertEqual((answer.status, answer.body), (404, b""))

    def test_pages_of_other_origins_may_ask(self) -> None:
        origin = "https://portal.example"
        for verb, address in [("GET", "genesis"), ("POST", "codes")]:
            asks = {"access_control_request_method": verb, "access_control_request_headers": "content-type"}
            allowed = self.ask("OPTIONS", address, origin=origin, **asks)
            self.assertEqual(allowed.status, 204)
            self.assertIn(verb, allowed.headers["access-control-allow-methods"])
            self.assertEqual(allowed.headers["access-control-allow-headers"], "content-type")
            for body in (None, b"["):
                answer = self.ask(verb, address, body, origin=origin, content_type="application/json")
                self.assertEqual(answer.headers["access-control-allow-origin"], "*")

    def test_one_connection_serves_many_calls(self) -> None:
        connection = HTTPConnection(self.nodes[0], timeout=PATIENCE_S)
        self.addCleanup(connection.close)
        self.ask_on(connection, "GET", "genesis")
        first = connection.sock
        for verb, address, status in [("GET", "entries/x", 400), ("HEAD", "entries/0", 200), ("GET", "none", 404)] * 5:
            self.assertEqual(self.ask_on(connection, verb, address).status, status)
        self.assertIs(connection.sock, first)


def faults(value: Any, schema: dict[str, Any], schemas: dict[str, Any], path: str = "answer") -> list[str]:
    """Where a value differs from its schema. Knows what the description uses of JSON Schema."""
    if "$ref" in schema:
        schema = schemas[schema["$ref"].rsplit("/", 1)[1]]
    if "anyOf" in schema:
        each = [faults(value, one, schemas, path) for one in schema["anyOf"]]
        return min(each, key=len)
    kinds = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    if type(value) not in [JSON_TYPES[kind] for kind in kinds]:
        return [f"{path} is no {' or '.join(kinds)}: {value!r}"]
    if "enum" in schema and value not in schema["enum"]:
        return [f"{path} is none of {schema['enum']}: {value!r}"]
    if "pattern" in schema and not re.search(schema["pattern"], value):
        return [f"{path} does not match {schema['pattern']}: {value!r}"]
    if isinstance(value, list):
        return [fault for one in value for fault in faults(one, schema["items"], schemas, f"{path}[]")]
    # The fields of an entry's body depend on its kind, and are not described.
    if isinstance(value, dict) and "properties" in schema:
        known = schema["properties"]
        unknown = [f"{path}.{name} is not described" for name in value if name not in known]
        inner = [faults(value[name], known[name], schemas, f"{path}.{name}") for name in value if name in known]
        return unknown + [fault for one in inner for fault in one]
    return []


if __name__ == "__main__":
    unittest.main()
