"""Tests of cairn_responses, with real responses, and with some that are made of the published proofs."""

from __future__ import annotations

import base64
import contextlib
import functools
import io
import json
import re
import tempfile
import unittest
from pathlib import Path
from typing import Any

import cairn_verify
from cairn_crypto import domain
from cairn_messages import IncompleteProof, InvalidProof, Message, decode, open_file, unpack, walk
from test_support import ENUMS, MESSAGES, VECTORS, build, vectors

FORMATS = vectors("formats.json")
GENESIS = bytes.fromhex(FORMATS["genesis"]["bytes"])
RECEIPT, CHANGED, RESTARTED = (
    decode("Receipt", bytes.fromhex(FORMATS[topic][key]))
    for topic, key in (("receipt", "bytes"), ("epoch_change", "receipt"), ("restart", "receipt"))
)
BODY = bytes.fromhex(FORMATS["receipt"]["body"])


def to_json(kind: str, value: Any) -> Any:
    """What grpcurl prints, by the .proto files."""
    if kind in MESSAGES:
        names, printed = {field.number: name for name, field in MESSAGES[kind].items()}, {}
        for number, item in walk(value):
            field, key = MESSAGES[kind][names[number]], re.sub("_(.)", lambda m: m[1].upper(), names[number])
            is_packed = field.is_repeated and field.type not in (*MESSAGES, "bytes", "string")
            items = [to_json(field.type, one) for one in (unpack(item, key) if is_packed else [item])]
            printed[key] = [*printed.get(key, []), *items] if field.is_repeated else items[0]
        return printed
    if kind in ENUMS:
        return ENUMS[kind][value]
    forms = {"bytes": lambda data: base64.b64encode(data).decode(), "string": bytes.decode, "uint64": str}
    return {**forms, "uint32": int, "bool": bool}[kind](value)


def answer(method: str, **fields: Any) -> str:
    return json.dumps(to_json(f"{method}Response", build(f"{method}Response", **fields)), indent=2) + "\n"


def of_genesis(genesis: bytes = GENESIS) -> str:
    return answer("GetGenesis", genesis=genesis, chain_id=domain("cairn v1 genesis", genesis))


def of_entry(receipt: Message, body: bytes = b"") -> str:
    signed = build("SignedEntry", envelope=receipt.envelope, signatures=[s.raw for s in receipt.signatures], body=body)
    return answer("GetEntry", entry=build("Entry", entry=signed, leaf_index=receipt.inclusion.leaf_index, height=1))


def of_path(receipt: Message, newest: Message | None = None) -> str:
    return answer("GetInclusionProof", proof=receipt.inclusion.raw, checkpoint=(newest or receipt).checkpoint.raw)


def of_changes(receipt: Message) -> str:
    return answer("GetEpochChanges", epoch_changes=[change.raw for change in receipt.epoch_changes])


def opened(*answers: str) -> Message:
    return cairn_verify.open_any("".join(answers).encode())[0]


def verify(*answers: str) -> None:
    cairn_verify.find_facts(opened(*answers), domain("cairn v1 genesis", GENESIS), None, lambda *_: None, 0)


WITH_RECEIPT = of_genesis() + answer("GetReceipt", receipt=RECEIPT.raw)


class AnswersTest(unittest.TestCase):
    def test_a_receipt_with_its_body_in_both_spellings(self) -> None:
        text = WITH_RECEIPT + "{}" + of_entry(RECEIPT, BODY)
        snake = re.sub(r'"\w+":', lambda key: re.sub("[A-Z]", lambda m: "_" + m[0].lower(), key[0]), text)
        defaults = text.replace('"envelope"', '"epochChanges": null, "envelope"', 1)
        for form in (text, snake, defaults):
            self.assertEqual(opened(form).raw, build("ProofFile", genesis=GENESIS, receipt=RECEIPT.raw, body=BODY))

    def test_utf_16_is_read(self) -> None:
        verify("\ufeff" + of_genesis(), "\ufeff" + answer("GetReceipt", receipt=RECEIPT.raw))
        for encoding in ("utf-16-le", "utf-16-be"):
            file, _ = cairn_verify.open_any(f"\ufeff{WITH_RECEIPT}".encode(encoding))
            self.assertEqual(file.receipt.raw, RECEIPT.raw)

    def test_the_published_answers_get_their_verdicts(self) -> None:
        published = vectors("grpc-json.json")

        def kind(case: dict[str, Any]) -> Any:
            file = opened(*(json.dumps(published["answers"][name]) for name in case["answers"]))
            return cairn_verify.find_facts(file, bytes.fromhex(published["chain_id"]), None, lambda *_: None, 0)["kind"]

        for case in published["valid"]:
            with self.subTest(why=case["why"]):
                self.assertEqual(kind(case), case["kind"])
        for case in published["invalid"]:
            with self.subTest(why=case["why"]):
                with self.assertRaises(InvalidProof) as raised:
                    kind(case)
                self.assertNotIsInstance(raised.exception, IncompleteProof)
        for case in published["incomplete"]:
            with self.subTest(why=case["why"]), self.assertRaisesRegex(IncompleteProof, case["missing"]):
                kind(case)

    def test_a_path_gets_only_the_changes_that_it_needs(self) -> None:
        for receipt, source in ((RECEIPT, CHANGED), (CHANGED, CHANGED), (RESTARTED, RESTARTED)):
            file = opened(of_path(receipt), of_entry(receipt), of_changes(source), of_genesis())
            self.assertEqual(file.receipt.raw, receipt.raw)

    def test_a_path_leads_to_either_checkpoint(self) -> None:
        for path, saved in ((of_path(RECEIPT, CHANGED), RECEIPT), (of_path(RECEIPT), CHANGED)):
            checkpoint = answer("GetCheckpoint", checkpoint=saved.checkpoint.raw)
            self.assertEqual(opened(of_genesis(), checkpoint, path, of_entry(RECEIPT)).receipt.raw, RECEIPT.raw)

    def test_the_other_proofs_become_their_files(self) -> None:
        applicant = open_file(vectors("housing-7.json")["applicant"][0]["given"]["file"].encode())
        text = answer("GetApplicantProof", proof=applicant.applicant.raw)
        self.assertEqual(opened(of_genesis(applicant.genesis), text).raw, applicant.raw)
        for receipt in (bytes.fromhex(case["bytes"]) for case in FORMATS["map_receipt"].values()):
            self.assertEqual(opened(of_genesis(), answer("GetMapProof", receipt=receipt)).map_receipt.raw, receipt)
        for file in (open_file(case["file"].encode()) for case in vectors("kv-8.json")["valid"]):
            self.assertEqual(opened(of_genesis(file.genesis), answer("GetValue", proof=file.kv.raw)).raw, file.raw)

    def test_the_command_line(self) -> None:
        published = vectors("kv-8.json")
        file = open_file(published["valid"][2]["file"].encode())
        with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()) as out:
            path = Path(folder) / "value.json"
            path.write_text(of_genesis(file.genesis) + answer("GetValue", proof=file.kv.raw))
            self.assertEqual(cairn_verify.main([str(path), "--chain-id", published["chain_id"]]), 0)
        self.assertIn('the text "revoked"', out.getvalue())


class RealResponsesTest(unittest.TestCase):
    published = vectors("responses.json")

    def cases(self) -> list[dict[str, Any]]:
        """Also those of the later ledger, which have their own `published`."""
        later = vectors("responses-11.json")
        return [*self.published["cases"], *(case | {"published": later} for case in later["cases"])]

    def judge(self, case: dict[str, Any], response: Any = None) -> dict[str, Any]:
        published = case.get("published", self.published)
        responses, chain_id = published["responses"], bytes.fromhex(published["chain_id"])
        parts = [*(responses[name] for name in case["with"]), response or responses[case["response"]]]
        file, saved = cairn_verify.open_any("".join(map(json.dumps, parts)).encode())
        facts = cairn_verify.find_facts(file, chain_id, None, lambda *_: None, 0)
        return facts | {"unproven_fields": cairn_verify.find_unproven(saved, chain_id)}

    def test_every_response_verifies_or_names_the_missing_call(self) -> None:
        for case in self.cases():
            with self.subTest(response=case["response"]):
                if "missing" in case:
                    with self.assertRaisesRegex(IncompleteProof, case["missing"]):
                        self.judge(case)
                else:
                    facts = self.judge(case)
                    self.assertEqual((facts["kind"], facts["unproven_fields"]), (case["kind"], case["unproven_fields"]))

    def test_no_call_is_forgotten(self) -> None:
        """A call needs a case for each client that can make it, unless it is the operator's or has no checkpoint.

        The inbox has only drafts, which nothing proves.
        """

        def has_checkpoint(message: str) -> bool:
            return message == "Checkpoint" or any(has_checkpoint(f.type) for f in MESSAGES.get(message, {}).values())

        judged = {case["response"] for case in self.cases()}
        calls = 0
        for file in (VECTORS.parents[1] / "proto" / "cairn" / "v1").glob("*.proto"):
            for service, body in re.findall(r"(?ms)^service (\w+) {(.*?)^}", file.read_text(encoding="utf-8")):
                for route, call, response in re.findall(r"(HTTP: .*\n)? *rpc (\w+).*\((?:stream )?(\w+)\);", body):
                    calls += 1
                    if service == "InboxService":
                        continue
                    if route:
                        self.assertIn(f"curl {service}/{call}", judged)
                    if route or (has_checkpoint(response) and service != "AdminService"):
                        self.assertIn(f"grpcurl {service}/{call}", judged)
        self.assertGreater(calls, 45)

    def test_an_edited_field_is_rejected(self) -> None:
        for name, path, value in (
            ("curl KvService/GetValue", "text", "valid"),
            ("curl KvService/GetValue", "certificate.certified_by_ms", 1),
            ("curl KvService/GetValue", "certificate.cosigners", []),
            ("curl KvService/GetValue", "author_revoked", 0),
            ("curl KvService/ListVersions", "next_from_version", 9),
            ("curl LedgerService/GetMapProof", "value.timestamp_ms", 1),
            ("curl LedgerService/GetMapProof", "value", None),
            ("curl LedgerService/GetConsistencyReceipt", "held.tree_size", 99),
            ("curl LedgerService/GetConsistencyReceipt", "checkpoint.header.height", 1),
            ("curl CodeStatusService/GetStatus", "effective_status", "expired"),
            ("curl LotteryService/GetApplicantProof", "result.rank", 999),
            ("curl LotteryService/GetApplicantProof", "lottery.rows", 1),
            ("grpcurl LotteryService/GetLottery", "lottery.rules.title", "Another"),
            ("grpcurl CodeStatusService/GetStatus", "state.region", "elsewhere"),
            ("grpcurl CodeStatusService/ListOrders", "range.firstIndex", "1"),
        ):
            [case] = [case for case in self.published["cases"] if case["response"] == name and "kind" in case]
            response = json.loads(json.dumps(self.published["responses"][name]))
            *outer, last = path.split(".")
            functools.reduce(dict.get, outer, response)[last] = value
            with self.subTest(name=name, path=path), self.assertRaisesRegex(InvalidProof, "contradicts the proof"):
                self.judge(case, response)


class FaultsTest(unittest.TestCase):
    def test_errors_say_what_to_do(self) -> None:
        genesis, entry = of_genesis(), of_entry(RECEIPT)
        for text, reason in (
            (of_path(RECEIPT) + entry, "append the response of GetGenesis"),
            (genesis + entry, "append the response of GetReceipt"),
            (genesis + of_path(RECEIPT), "append the response of GetEntry"),
            (genesis + of_path(RECEIPT, CHANGED) + entry, "append the response of GetCheckpoint"),
            (genesis + of_path(CHANGED) + of_entry(CHANGED) + "{}", 'GetEpochChanges for {"known_epoch": 0}'),
            (genesis + of_path(CHANGED) + entry, "contradicts the proof"),
            (WITH_RECEIPT + of_entry(CHANGED), "contradicts the proof"),
            (WITH_RECEIPT + of_path(RECEIPT), "a second proof"),
            (WITH_RECEIPT + of_genesis(b"another"), "genesis contradicts"),
            (WITH_RECEIPT + "-- \nThe notary", "text after a response"),
            ("{}" * 1_001, "more than 1,000 responses"),
            ('{"a": [' + "0," * 1_000_000 + "0]}", "more than 1,000,000 values"),
            (genesis + answer("ListVersions", page=build("KvPage", checkpoint=RECEIPT.checkpoint.raw)), "later page"),
        ):
            with self.subTest(reason=reason), self.assertRaisesRegex(InvalidProof, re.escape(reason)):
                verify(text)

    def test_no_bytes_of_a_proof_can_change(self) -> None:
        text = answer("GetGenesis", genesis=GENESIS) + of_path(RECEIPT) + of_entry(RECEIPT, BODY)
        verify(text)
        for found in re.finditer(r'"([A-Za-z0-9+/]{40,}=*)"', text):
            data = bytearray(base64.b64decode(found[1]))
            data[len(data) // 2] ^= 1
            with self.subTest(at=found.start()), self.assertRaises(InvalidProof):
                verify(text[: found.start(1)], base64.b64encode(data).decode(), text[found.end(1) :])

    def test_hostile_input_is_rejected(self) -> None:
        texts = ['{"a":' * 100_000, "{}[]", "{} x", '{"\\u001b": 1}', '{"genesis": "", "genesis": ""}']
        texts += ['{"genesis": "", "\\u001b": 1}', '{"receipt": {"proof": {}, "namespace": "\\ud800"}}']
        for value in ("9" * 100_000, str(2**64), "-1", "1e999", "NaN", "true", "[[]]", '{"a": 1}', '"é"', '"QR=="'):
            for key in ("genesis", "cosignedAtMs", "purpose", "path", "checkpoint"):
                decoder, start = json.JSONDecoder(), WITH_RECEIPT.index(f'"{key}": ') + len(key) + 4
                texts.append(WITH_RECEIPT[:start] + value + WITH_RECEIPT[decoder.raw_decode(WITH_RECEIPT, start)[1] :])
        for number, text in enumerate(texts):
            with self.subTest(number=number):
                with self.assertRaises(InvalidProof) as raised:
                    opened(text)
                self.assertTrue(str(raised.exception).isprintable())
        with self.assertRaisesRegex(InvalidProof, "damaged"):
            cairn_verify.open_any(b'{"\xff": 1}')
