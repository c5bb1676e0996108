"""Tests the options that say what the user expects of a proof."""

from __future__ import annotations

import argparse
import contextlib
import io
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import cairn_expected
import cairn_kv
import cairn_verify
import test_cairn_kv
from test_cairn_kv import LATEST, PUBLISHED
from test_support import VECTORS, build


def run(content: bytes, chain_id: str, *options: str, with_errors: bool = False) -> tuple[object, str]:
    """The exit code and the standard output of the verifier."""
    out = io.StringIO()
    with (
        tempfile.TemporaryDirectory() as folder,
        contextlib.redirect_stdout(out),
        contextlib.redirect_stderr(out if with_errors else io.StringIO()),
    ):
        path = Path(folder) / "proof"
        path.write_bytes(content)
        try:
            code: object = cairn_verify.main([str(path), "--chain-id", chain_id, *options])
        except SystemExit as stop:
            code = stop.code
    return code, out.getvalue()


class ExpectedTest(unittest.TestCase):
    def test_an_old_proof_is_valid_and_states_its_age_unless_a_limit_is_typed(self) -> None:
        as_of_ms = test_cairn_kv.facts(LATEST)["certificate"]["latest_as_of_ms"]
        with mock.patch("time.time_ns", return_value=(as_of_ms + 3_700_000) * 1_000_000):
            code, out = run(LATEST, PUBLISHED["chain_id"])
            self.assertEqual(code, 0)
            self.assertRegex(out.splitlines()[0], r"^The proof is valid as of .*\(1 h 1 min ago\)")
            self.assertEqual(run(LATEST, PUBLISHED["chain_id"], "--max-age", "3600"), (1, ""))
            self.assertEqual(run(LATEST, PUBLISHED["chain_id"], "--max-age", "3800")[0], 0)

    def test_the_name_and_the_author_must_match(self) -> None:
        author = PUBLISHED["valid"][2]["concluded"]["author"]
        for options, expected in (
            (["--name", "licence/17", "--author", author], 0),
            (["--author", "Author 7"], 0),
            (["--name", "licence/18"], 1),
            (["--author", "author 8"], 1),
            (["--author", "ab" * 32, "--json"], 1),
        ):
            with self.subTest(options=options):
                self.assertEqual(run(LATEST, PUBLISHED["chain_id"], *options)[0], expected)

    def test_an_option_that_cannot_apply_to_a_receipt_is_a_mistake(self) -> None:
        receipt = (VECTORS / "receipt.proof").read_bytes()
        for options in (["--max-age", "60"], ["--name", "licence/17"], ["--at", "2026-06-01"]):
            self.assertEqual(run(receipt, PUBLISHED["chain_id"], *options)[0], 2)

    def test_a_revoked_author_needs_an_option(self) -> None:
        parser = argparse.ArgumentParser()
        cairn_expected.add_options(parser)
        file, chain_id = test_cairn_kv.certified(build("Author", name="Office"))
        facts = cairn_kv.find_facts(file, chain_id, lambda *_: None)
        with self.assertRaisesRegex(cairn_expected.NotExpected, "revoked"):
            cairn_expected.check_register(facts, parser.parse_args([]))
        cairn_expected.check_register(facts, parser.parse_args(["--allow-revoked"]))

    def test_a_time_has_its_zone(self) -> None:
        for text in ("2026-06-01T08:30:00.25+08:00", "2026-06-01 00:30:00.250 UTC", "1780273800250"):
            self.assertEqual(cairn_expected.parse_time(text), 1_780_273_800_250, text)
        for text in ("2026-06-01T08:30:00", "2026-13-01", "20260601", "1780273800", "1969-12-01T00:00:00Z"):
            with self.subTest(text=text), self.assertRaises(argparse.ArgumentTypeError):
                cairn_expected.parse_time(text)
