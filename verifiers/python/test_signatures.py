"""Tests that signatures with components of small order get the verdicts of the shared vectors."""

from __future__ import annotations

import unittest

import cairn_verify
from cairn_crypto import ed25519_verify
from cairn_messages import InvalidProof, open_file
from test_support import vectors

VECTORS = vectors("signatures.json")


class SignaturesTest(unittest.TestCase):
    def test_each_equation(self):
        for case in VECTORS["signatures"]:
            signed = [bytes.fromhex(case[part]) for part in ("key", "message", "signature")]
            with self.subTest(why=case["why"]):
                self.assertEqual(ed25519_verify(*signed), case["strict"])
                self.assertEqual(ed25519_verify(*signed, cofactored=True), case["cofactored"])

    def test_the_edition_of_the_checkpoint_selects_the_equation(self):
        for case in VECTORS["receipts"]:
            proof = open_file(case["file"].encode())
            chain_id = bytes.fromhex(case["chain_id"])
            with self.subTest(edition=case["edition"]):
                if case["valid"]:
                    self.assertEqual(cairn_verify.verify(proof, chain_id).entry_id.hex(), case["entry_id"])
                else:
                    self.assertRaisesRegex(InvalidProof, "signature", cairn_verify.verify, proof, chain_id)
