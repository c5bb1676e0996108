"""Tests of cairn_verify: run `python3 -m unittest` in this directory."""

from __future__ import annotations

import ast
import contextlib
import io
import json
import random
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import cairn_verify
from cairn_messages import InvalidProof, Message, decode, encode_field, open_file, walk
from test_support import VECTORS, encode, unwrap, vectors, wrap

RECEIPT = VECTORS / "receipt.proof"
CHAIN_ID = bytes.fromhex("0545b639a260949ad7ee575e76c138124efd4a451b2b1e9fafa161b665fb181d")
FLIPS = 300


def verify(text: bytes, chain_id: bytes, trace: cairn_verify.Trace = lambda *_: None) -> cairn_verify.Verified:
    return cairn_verify.verify(open_file(text), chain_id, trace)


class ReceiptTest(unittest.TestCase):
    def setUp(self) -> None:
        self.text = RECEIPT.read_bytes()
        self.message = unwrap(self.text)

    def assert_invalid(self, message: bytes, reason: str = "", chain_id: bytes = CHAIN_ID) -> None:
        with self.assertRaisesRegex(InvalidProof, reason):
            verify(wrap(message), chain_id)

    def test_example_gives_the_values_of_the_page(self) -> None:
        steps: dict[str, str] = {}
        verified = verify(self.text, CHAIN_ID, lambda name, value: steps.update({name: value.hex()}))
        self.assertEqual(steps["header hash"], "7069d13305fc1ac135bfba119eda5655d130c8d8221530f3a9d01dacd534c66e")
        self.assertEqual(steps["entry id"], "8418951fed67a36e9d3fa6eb95a16211fa8048daf365b6b2e82ca581cb353cae")
        self.assertEqual(verified.proof.receipt.inclusion.leaf_index, 0)
        self.assertEqual(verified.certified.by_ms, 1763800005400)
        self.assertEqual(verified.certified.institutions, ["Notary office", "Health department", "Institute"])

    def test_receipt_of_a_later_epoch_follows_the_change_of_members(self) -> None:
        published = vectors("formats.json")
        genesis = published["genesis"]
        for change in (published["epoch_change"], published["restart"]):
            fields = {1: bytes.fromhex(genesis["bytes"]), 2: bytes.fromhex(change["receipt"])}
            verified = verify(wrap(encode(fields)), bytes.fromhex(genesis["chain_id"]))
            self.assertEqual(verified.entry_id.hex(), change["entry_id"])
            self.assertEqual(verified.proof.receipt.inclusion.leaf_index, change["leaf_index"])
            self.assertEqual(len(verified.proof.receipt.epoch_changes), 1)
            self.assertEqual(verified.certified.restarted, change is published["restart"])

    def test_no_bit_of_a_restart_can_change(self) -> None:
        published = vectors("formats.json")
        genesis, receipt = published["genesis"], bytes.fromhex(published["restart"]["receipt"])
        chain_id = bytes.fromhex(genesis["chain_id"])
        for bit in random.Random(2).sample(range(8 * len(receipt)), FLIPS):
            flipped = bytearray(receipt)
            flipped[bit // 8] ^= 1 << bit % 8
            message = encode({1: bytes.fromhex(genesis["bytes"]), 2: bytes(flipped)})
            with self.subTest(bit=bit):
                self.assert_invalid(message, chain_id=chain_id)

    def test_only_white_space_and_a_byte_order_mark_may_stand_around_the_proof(self) -> None:
        verify(b"\xef\xbb\xbf\r\n" + self.text.replace(b"\n", b"\r\n") + b" \r\n", CHAIN_ID)
        for text, reason in (
            (b"Dear auditor,\n" + self.text, "text before or after"),
            (self.text + b"-- \nNotary", "text before or after"),
            (self.text + b"\xff", "text before or after"),
            (self.text + self.text, "a second proof"),
        ):
            with self.subTest(reason=reason), self.assertRaisesRegex(InvalidProof, reason):
                verify(text, CHAIN_ID)

    def test_mail_may_change_the_white_space(self) -> None:
        head, *lines, tail, _ = self.text.split(b"\n")
        for between in (b"\n\n", b" \t\r\n", "\u00a0\n".encode()):
            with self.subTest(between=between):
                verify(between.join([head, *lines, tail]), CHAIN_ID)

    def test_an_envelope_is_complete(self) -> None:
        fields = {number: value for number, value in walk(self.envelope())}
        for change, reason in (
            ({2: 16}, "out of range"),
            ({2: 0}, "kind, visibility or not_after_ms"),
            ({6: 0}, "kind, visibility or not_after_ms"),
            ({5: 0}, "kind, visibility or not_after_ms"),
            ({9: b"x"}, "subject"),
            ({4: b"x"}, "nonce"),
        ):
            envelope = encode({**fields, **change})
            proof = Message(receipt=Message(envelope=envelope, signatures=[]), body=b"")
            with self.subTest(change=change), self.assertRaisesRegex(InvalidProof, reason):
                cairn_verify.check_entry(proof, Message(chain_id=CHAIN_ID, rules_version=1), lambda *_: None)

    def envelope(self) -> bytes:
        return decode("ProofFile", self.message).receipt.envelope

    def test_another_chain_id_is_rejected(self) -> None:
        self.assert_invalid(self.message, "section 2", bytes(32))

    def test_an_oversized_genesis_is_rejected_before_it_is_hashed(self) -> None:
        fields = {1: bytes((3 << 20) + 1), 2: open_file(self.text).receipt.raw}
        self.assert_invalid(encode(fields), "larger than that of any ledger")

    def test_any_flipped_bit_is_rejected(self) -> None:
        for bit in random.Random(1).sample(range(8 * len(self.message)), FLIPS):
            flipped = bytearray(self.message)
            flipped[bit // 8] ^= 1 << bit % 8
            with self.subTest(bit=bit):
                self.assert_invalid(bytes(flipped))

    def test_a_body_cannot_pass_as_another_field(self) -> None:
        """One flipped bit makes field 5, the body, to field 4, an applicant's proof."""
        body = decode("ProofFile", self.message).body
        field = encode_field(5, body)
        self.assertTrue(self.message.endswith(field))
        without = self.message[: -len(field)]
        verify(wrap(without), CHAIN_ID)
        self.assert_invalid(without + encode_field(4, body), "section 1")
        self.assert_invalid(without + encode_field(5, body + b"."), "the body is not")

    def test_a_file_has_one_proof(self) -> None:
        applicant = unwrap(vectors("files.json")["applicant"][0]["given"]["file"].encode())
        applicant = encode_field(4, dict(walk(applicant))[4])
        about_map = encode_field(3, bytes.fromhex(vectors("formats.json")["map_receipt"]["present"]["bytes"]))
        without_body = encode({**dict(walk(self.message)), 5: b""})
        genesis = encode({1: b"x"})
        open_file(wrap(genesis + about_map))
        for message in (
            without_body + about_map,
            without_body + applicant,
            genesis + about_map + applicant,
            genesis + about_map + encode_field(5, b"a body"),
            genesis,
        ):
            self.assert_invalid(message, "exactly one proof")


class CommandLineTest(unittest.TestCase):
    def run_main(self, *arguments: str) -> tuple[int, str, str]:
        out, err = io.StringIO(), io.StringIO()
        with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
            try:
                status = cairn_verify.main(list(arguments))
            except SystemExit as exit_:
                status = int(exit_.code or 0)
        return status, out.getvalue(), err.getvalue()

    def test_valid(self) -> None:
        status, out, err = self.run_main(str(RECEIPT), "--chain-id", CHAIN_ID.hex(), "--steps")
        self.assertEqual((status, err), (0, ""))
        self.assertIn("header hash       7069d133", out)
        self.assertIn("2025-11-22 08:26:45.400", out)
        self.assertIn("Its kind is EVIDENCE.", out)
        self.assertIn("the BLAKE3 hash 084185105ade7351", out)

    def test_json(self) -> None:
        status, out, err = self.run_main(str(RECEIPT), "--chain-id", CHAIN_ID.hex(), "--json")
        facts = json.loads(out)
        self.assertEqual((status, err), (0, ""))
        self.assertEqual((facts["kind"], facts["entry_kind"], facts["leaf_index"]), ("entry", "evidence", 0))
        self.assertEqual(facts["certificate"]["certified_by_ms"], 1763800005400)
        self.assertEqual(self.run_main(str(RECEIPT), "--chain-id", "00" * 32, "--json")[:2], (1, ""))

    def test_a_status_is_that_of_the_time_of_the_proof_unless_another_is_requested(self) -> None:
        published = vectors("codes-7.json")
        receipt = bytes.fromhex(published["codes"][0]["map_receipt"])
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "code.proof")
            file.write_bytes(wrap(encode({1: bytes.fromhex(published["genesis"]), 3: receipt})))
            arguments = (str(file), "--chain-id", published["chain_id"], "--json")
            facts = json.loads(self.run_main(*arguments)[1])
            self.assertEqual(facts["at_ms"], facts["certificate"]["latest_as_of_ms"])
            later_ms = facts["at_ms"] + 1
            self.assertEqual(json.loads(self.run_main(*arguments, "--now-ms", str(later_ms))[1])["at_ms"], later_ms)

    def test_a_proof_about_the_map(self) -> None:
        published = vectors("formats.json")
        receipt = bytes.fromhex(published["map_receipt"]["absent_by_other_leaf"]["bytes"])
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder) / "code.proof"
            file.write_bytes(wrap(encode({1: bytes.fromhex(published["genesis"]["bytes"]), 3: receipt})))
            status, out, err = self.run_main(str(file), "--chain-id", CHAIN_ID.hex(), "--steps")
            self.assertEqual((status, err), (0, ""))
            self.assertIn("This health code was never issued.", out)
            map_root = decode("Header", decode("MapReceipt", receipt).checkpoint.header).map_root
            self.assertIn(f"map node          {map_root.hex()}\n", out)
            status, out, err = self.run_main(str(file), "--chain-id", CHAIN_ID.hex(), "--receipt", str(file))
            self.assertEqual((status, out), (2, ""))
            self.assertIn("--receipt is only for the proof of an applicant", err)

    def test_the_files_that_the_page_names_are_enough(self) -> None:
        page = (VECTORS.parents[1] / "docs" / "spec" / "verify-a-receipt.md").read_text(encoding="utf-8")
        names = sorted(set(re.findall(r"cairn_\w+\.py", page)))
        with tempfile.TemporaryDirectory() as folder:
            for name in names:
                shutil.copy(Path(cairn_verify.__file__).with_name(name), folder)
            program = [sys.executable, "-B", Path(folder) / "cairn_verify.py"]
            arguments = [RECEIPT, "--chain-id", CHAIN_ID.hex()]
            run = subprocess.run([*program, *arguments], check=False, capture_output=True, text=True)
            self.assertEqual((run.returncode, run.stderr), (0, ""))
            (Path(folder) / "cairn_lottery.py").unlink()
            run = subprocess.run(program, check=False, capture_output=True, text=True)
            self.assertEqual((run.returncode, run.stdout), (2, ""))
            self.assertIn("needs cairn_lottery.py in the same directory", run.stderr)

    def test_neither_the_encoding_of_the_output_nor_a_bug_makes_a_proof_invalid(self) -> None:
        arguments = ["cairn_verify.py", str(RECEIPT), "--chain-id", CHAIN_ID.hex()]
        for describe, status, printed in ((lambda _: ["有效"], 0, b"\\u6709\\u6548\n"), (None, 2, b"")):
            output = io.BytesIO()
            with (
                mock.patch.multiple(sys, argv=arguments, stdout=io.TextIOWrapper(output, "cp1252"), stderr=io.StringIO()),
                mock.patch("cairn_verify.describe", describe),
            ):
                self.assertEqual(cairn_verify.run(), status)
                sys.stdout.flush()
                self.assertEqual(output.getvalue(), printed)

    def test_old_versions_can_read_it_to_say_which_one_it_needs(self) -> None:
        source = Path(cairn_verify.__file__).read_text(encoding="utf-8")
        ast.parse(source, feature_version=(3, 6))
        self.assertNotIn("from __future__", source)

    def test_not_valid(self) -> None:
        status, out, err = self.run_main(str(RECEIPT), "--chain-id", "00" * 32)
        self.assertEqual((status, out), (1, ""))
        self.assertIn("section 2", err)

    def test_a_huge_file_is_refused_without_being_read(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            applicant, huge = Path(directory, "mine.proof"), Path(directory, "recording.mp4")
            applicant.write_text(vectors("files.json")["applicant"][0]["given"]["file"], encoding="utf-8")
            with huge.open("wb") as file:
                file.truncate(1 << 40)  # sparse, and more than any memory
            for files in ([str(huge)], [str(applicant), "--receipt", str(huge)]):
                status, out, err = self.run_main(*files, "--chain-id", CHAIN_ID.hex())
                self.assertEqual((status, out), (1, ""))
                self.assertIn("recording.mp4 has more than 64 MiB", err)

    def test_wrong_command_line(self) -> None:
        chain_id = CHAIN_ID.hex()
        for arguments in (
            [],
            [str(RECEIPT)],
            [str(RECEIPT), "--chain-id", "05"],
            ["/missing", "--chain-id", chain_id],
        ):
            with self.subTest(arguments=arguments):
                self.assertEqual(self.run_main(*arguments)[0], 2)


if __name__ == "__main__":
    unittest.main()
