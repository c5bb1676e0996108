"""What programs that import cairn_verify rely on: names, parameters and results of each release."""

from __future__ import annotations

import inspect
import unittest
import warnings

import cairn_verify
from cairn_messages import Message, decode
from test_support import VECTORS, Map, changed, encode, vectors, wrap

TEXT = (VECTORS / "receipt.proof").read_bytes()
CHAIN_ID = bytes.fromhex("0545b639a260949ad7ee575e76c138124efd4a451b2b1e9fafa161b665fb181d")
ENTRY_ID = bytes.fromhex("8418951fed67a36e9d3fa6eb95a16211fa8048daf365b6b2e82ca581cb353cae")
BY_MS = 1763800005400
INSTITUTIONS = ["Notary office", "Health department", "Institute"]

# A function has its parameters in brackets; "=" marks those with a default.
# The first parameter of `verify` was `text` in dda5ebe, which FirstReleaseTest covers.
BOTH = """
    Message Trace Verified blake3(data,key=) check_entry(proof,chain_id,trace) check_inclusion(receipt,header,trace)
    check_signatures(envelope,signatures,entry_id) decode(name,data) describe(verified) encode_field(number,value)
    format_time(ms) main(arguments=) open_file(text) parse_chain_id(text) require(condition,section,reason)
"""
RELEASES = {
    "dda5ebe": """
        Field InvalidReceipt Point RULES_VERSIONS Words check_checkpoint(checkpoint,members,chain_id,trace)
        check_genesis(genesis,chain_id,trace) check_header(data,members,chain_id,trace)
        check_restart(change,sets,chain_id) domain(tag,data) ed25519_verify(public_key,message,signature)
        find_author(public_key,proof,base) find_quorum(checkpoint,members) follow_epochs(changes,members,chain_id,trace)
        is_safe(members) map_root(key,proof) satisfies(policy,members) verify
    """,
    "428b0821": """
        Certified InvalidProof KINDS cairn_applicant cairn_map certify(genesis,changes,checkpoint,chain_id,trace)
        is_in_tree(leaf,index,size,path,root,hash_) sha256(data) verify(proof,chain_id,trace=) visible(text)
        warnings(certified)
    """,
}


def no_trace(name: str, value: bytes) -> None:
    pass


class NamesTest(unittest.TestCase):
    def test_every_name_and_parameter_is_still_there(self) -> None:
        for release, items in RELEASES.items():
            for item in (BOTH + items).split():
                name, _, listed = item.rstrip(")").partition("(")
                with self.subTest(release=release, name=name):
                    value = getattr(cairn_verify, name)
                    if listed:
                        self.assert_accepts(inspect.signature(value), listed.split(","))

    def assert_accepts(self, signature: inspect.Signature, parameters: list[str]) -> None:
        names = [parameter.rstrip("=") for parameter in parameters]
        self.assertEqual(list(signature.parameters)[: len(names)], names)
        signature.bind(*names)
        signature.bind(**{parameter: None for parameter in parameters if not parameter.endswith("=")})

    def test_tuples_keep_their_fields(self) -> None:
        self.assertEqual(cairn_verify.Field._fields, ("name", "type", "repeated"))
        self.assertEqual(cairn_verify.Verified._fields, ("proof", "entry_id", "certified"))
        self.assertEqual(
            cairn_verify.Certified._fields,
            ("genesis", "header", "by_ms", "latest_ms", "institutions", "detect_only", "restarted"),
        )


class SecondReleaseTest(unittest.TestCase):
    """428b0821."""

    def test_verify_takes_an_opened_file_without_a_warning(self) -> None:
        file = cairn_verify.open_file(TEXT)
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            verified = cairn_verify.verify(proof=file, chain_id=CHAIN_ID)
        self.assertIsInstance(verified, cairn_verify.Verified)
        proof, entry_id, certified = verified
        self.assertEqual((proof, entry_id), (file, ENTRY_ID))
        self.assertEqual((certified.by_ms, certified.institutions), (BY_MS, INSTITUTIONS))

    def test_verify_needs_one_proof_and_a_chain_id(self) -> None:
        file = cairn_verify.open_file(TEXT)
        for arguments in ({"proof": file}, {"chain_id": CHAIN_ID}, {"proof": file, "text": TEXT, "chain_id": CHAIN_ID}):
            with self.subTest(arguments=list(arguments)), self.assertRaises(TypeError):
                cairn_verify.verify(**arguments)


class FirstReleaseTest(unittest.TestCase):
    """dda5ebe."""

    def setUp(self) -> None:
        catcher = warnings.catch_warnings()
        catcher.__enter__()
        self.addCleanup(catcher.__exit__)
        warnings.simplefilter("ignore", DeprecationWarning)
        self.formats = vectors("formats.json")
        self.genesis = bytes.fromhex(self.formats["genesis"]["bytes"])
        self.members = cairn_verify.check_genesis(self.genesis, CHAIN_ID, no_trace).members

    def change(self, name: str) -> Message:
        return decode("Receipt", bytes.fromhex(self.formats[name]["receipt"])).epoch_changes[0]

    def test_verify_takes_bytes_and_returns_five_values(self) -> None:
        steps: dict[str, bytes] = {}
        verified = cairn_verify.verify(TEXT, CHAIN_ID, steps.__setitem__)
        file = cairn_verify.open_file(TEXT)
        self.assertEqual(verified, (file, ENTRY_ID, BY_MS, INSTITUTIONS, False))
        self.assertEqual(verified._fields, ("proof", "entry_id", "by_ms", "institutions", "detect_only"))
        self.assertEqual(steps["entry id"], ENTRY_ID)
        self.assertEqual(cairn_verify.verify(text=bytearray(TEXT), chain_id=CHAIN_ID), verified)
        expected = cairn_verify.describe(cairn_verify.verify(file, CHAIN_ID))
        self.assertEqual(list(cairn_verify.describe(verified)), list(expected))

    def test_the_warning_names_the_caller_and_the_replacement(self) -> None:
        with self.assertWarnsRegex(DeprecationWarning, "open_file") as warning:
            cairn_verify.verify(TEXT, CHAIN_ID)
        self.assertEqual(warning.filename, __file__)

    def test_every_failure_is_an_invalid_receipt(self) -> None:
        map_receipt = bytes.fromhex(self.formats["map_receipt"]["present"]["bytes"])
        for text, chain_id, reason in (
            (TEXT, bytes(32), "section 2"),
            (b"", CHAIN_ID, "section 1"),
            (wrap(encode({1: self.genesis, 3: map_receipt})), CHAIN_ID, "section 1"),
        ):
            with self.subTest(text=text[:40]), self.assertRaisesRegex(cairn_verify.InvalidReceipt, reason):
                cairn_verify.verify(text, chain_id)

    def test_hashes_and_signatures(self) -> None:
        self.assertEqual(cairn_verify.domain("cairn v1 genesis", self.genesis), CHAIN_ID)
        (signature, *_) = cairn_verify.open_file(TEXT).receipt.signatures
        signed = b"cairn v1 entry signature" + CHAIN_ID + signature.purpose.to_bytes(4, "big") + ENTRY_ID
        self.assertTrue(cairn_verify.ed25519_verify(signature.public_key, signed, signature.signature))
        self.assertFalse(cairn_verify.ed25519_verify(signature.public_key, b"", signature.signature))

    def test_follow_epochs_returns_the_last_members(self) -> None:
        self.assertEqual(cairn_verify.follow_epochs([], self.members, CHAIN_ID, no_trace), self.members)
        change, restart = self.change("epoch_change"), self.change("restart")
        for given in (change, restart, changed(change, restart=b""), changed(restart, restart=restart.restart.raw)):
            last = cairn_verify.follow_epochs([given], self.members, CHAIN_ID, no_trace)
            self.assertEqual(last, given.next_members)

    def test_check_restart_checks_the_signers_and_the_next_policy(self) -> None:
        restart = self.change("restart")
        cairn_verify.check_restart(restart, [self.members], CHAIN_ID)
        weak = changed(restart.next_members, policy=Message(threshold=1, min_roles=1, detect_only=False))
        for change, reason in (
            (self.change("epoch_change"), "no disaster recovery"),
            (changed(restart, offices=[]), "whose key signed"),
            (changed(restart, next_members=weak), "one institution alone"),
        ):
            with self.subTest(reason=reason), self.assertRaisesRegex(cairn_verify.InvalidReceipt, reason):
                cairn_verify.check_restart(change, [self.members], CHAIN_ID)

    def test_policies_count_members_without_ids(self) -> None:
        everyone = [Message(cosign_key=i, institution=str(i), role=i) for i in (1, 2, 3)]
        policy = Message(threshold=2, min_roles=2, detect_only=False)
        members = Message(members=everyone, policy=policy)
        self.assertTrue(cairn_verify.satisfies(policy, everyone[:2]))
        self.assertFalse(cairn_verify.satisfies(policy, everyone[:1]))
        self.assertFalse(cairn_verify.is_safe(members))
        self.assertTrue(cairn_verify.is_safe(changed(members, policy=changed(policy, threshold=3))))
        cosignatures = [Message(public_key=i, cosigned_at_ms=40 - 10 * i) for i in (1, 2, 3)]
        self.assertEqual(cairn_verify.find_quorum(Message(cosignatures=cosignatures), members), (20, ["2", "3"]))

    def test_map_root_follows_the_proof_of_a_value(self) -> None:
        known = Map({("a", bytes([i])): b"value" for i in range(5)})
        key, proof = known.key("a", b"\1"), known.prove("a", b"\1")
        self.assertEqual(cairn_verify.map_root(key, proof), known.root)
        self.assertNotEqual(cairn_verify.map_root(key, changed(proof, value=b"other")), known.root)
        with self.assertRaises(cairn_verify.InvalidReceipt):
            cairn_verify.map_root(known.key("a", b"\x09"), known.prove("a", b"\x09"))


if __name__ == "__main__":
    unittest.main()
