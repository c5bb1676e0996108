"""Tests of cairn_ledger."""

from __future__ import annotations

import unittest

import cairn_ledger
from cairn_crypto import domain
from cairn_ledger import is_in_tree, read_map, sha256
from cairn_messages import InvalidProof, Message, decode
from test_support import changed, encode, multiply_base, sign, tree, vectors

CHAIN_ID = bytes.fromhex("0545b639a260949ad7ee575e76c138124efd4a451b2b1e9fafa161b665fb181d")


class QuorumTest(unittest.TestCase):
    def quorum(self, threshold: int, min_roles: int, times: dict[int, int]) -> tuple[int, list[str]]:
        # Members 1 and 2 have the same role.
        members = [Message(raft_id=i, cosign_key=i, institution=str(i), role=max(i, 2)) for i in (1, 2, 3, 4)]
        policy = Message(threshold=threshold, min_roles=min_roles)
        cosignatures = [Message(public_key=key, cosigned_at_ms=ms) for key, ms in times.items()]
        return cairn_ledger.find_quorum(Message(cosignatures=cosignatures), Message(members=members, policy=policy))

    def test_the_time_is_the_earliest_that_satisfies_the_policy(self) -> None:
        self.assertEqual(self.quorum(2, 1, {1: 30, 2: 10, 3: 20}), (20, ["2", "3"]))
        self.assertEqual(self.quorum(2, 2, {1: 10, 2: 20, 3: 30}), (30, ["1", "2", "3"]))

    def test_members_that_share_a_key_count_once(self) -> None:
        members = [Message(raft_id=i, cosign_key=7, institution=str(i), role=i) for i in (1, 2)]
        checkpoint = Message(cosignatures=[Message(public_key=7, cosigned_at_ms=1)])
        for threshold, min_roles in ((2, 1), (1, 2)):
            policy = Message(threshold=threshold, min_roles=min_roles)
            with self.subTest(threshold=threshold), self.assertRaises(InvalidProof):
                cairn_ledger.find_quorum(checkpoint, Message(members=members, policy=policy))

    def test_too_few_are_rejected(self) -> None:
        for threshold, min_roles, times in ((2, 1, {1: 10}), (2, 2, {1: 10, 2: 20}), (0, 0, {})):
            with self.subTest(times=times), self.assertRaisesRegex(InvalidProof, "section 3.4"):
                self.quorum(threshold, min_roles, times)


class EpochTest(unittest.TestCase):
    """The example has no change of members, so here is one: each epoch has one member."""

    detect_only = True

    def member_set(self, epoch: int, member: int) -> Message:
        """A set of one member, whose number is its secret key too."""
        members = encode({1: member, 4: multiply_base(member)})
        policy = encode({1: 1, 2: 1, 3: 1 if self.detect_only else 0})
        return decode("MemberSet", encode({1: epoch, 2: members, 3: policy}))

    def change(self, members: Message, following: Message, signer: int) -> Message:
        members_hash, next_hash = (domain("cairn v1 members", m.raw) for m in (members, following))
        hashes = {4: bytes(32), 9: bytes(32), 10: bytes(32), 11: bytes(32), 12: members_hash, 13: next_hash}
        fields = {1: CHAIN_ID, 2: members.epoch, 7: 1, 14: 1, **hashes}
        header = encode(dict(sorted(fields.items())))
        header_hash = domain("cairn v1 header", header)
        signature = sign(signer, b"cairn v1 cosignature" + CHAIN_ID + header_hash + (9).to_bytes(8, "big"))
        cosignature = encode({1: multiply_base(signer), 2: 9, 3: signature})
        checkpoint = encode({1: header, 2: cosignature})
        return decode("EpochChange", encode({1: checkpoint, 2: following.raw}))

    def follow(self, *changes: Message) -> Message:
        sets = cairn_ledger.follow_epochs(list(changes), self.member_set(0, 1), CHAIN_ID, lambda *_: None)
        return sets[-1]

    def test_each_set_certifies_the_next(self) -> None:
        sets = [self.member_set(epoch, epoch + 1) for epoch in range(3)]
        first, second = self.change(sets[0], sets[1], 1), self.change(sets[1], sets[2], 2)
        self.assertEqual(self.follow(), sets[0])
        self.assertEqual(self.follow(first, second), sets[2])
        swapped = Message(checkpoint=first.checkpoint, next_members=self.member_set(1, 9), restart=None)
        proven = Message(**{**vars(first), "offices": [b"a proof"]})
        for changes, reason in (
            ([second], "not of epoch 0"),
            ([first, first], "not of epoch 1"),
            ([self.change(sets[0], sets[1], 2)], "no member's key"),
            ([self.change(sets[0], sets[2], 1)], "members of epoch 1 are missing"),
            ([swapped], "not those that were certified"),
            ([proven], "belong to a disaster recovery"),
        ):
            with self.subTest(reason=reason), self.assertRaisesRegex(InvalidProof, reason):
                self.follow(*changes)

    def test_a_policy_that_one_institution_can_break_says_so_or_is_rejected(self) -> None:
        self.detect_only = False
        change = self.change(self.member_set(0, 1), self.member_set(1, 2), 1)
        with self.assertRaisesRegex(InvalidProof, "one institution alone"):
            self.follow(change)


class TreeTest(unittest.TestCase):
    """Every leaf of every small tree, against RFC 9162's own definition of the tree and its paths."""

    def test_small_trees(self) -> None:
        for size in range(1, 12):
            leaves = [bytes([i]) * 32 for i in range(size)]
            for index in range(size):
                root, path = tree(leaves, index, sha256)
                for claimed in range(size + 1):
                    found = is_in_tree(leaves[index], claimed, size, path, root, sha256)
                    self.assertEqual(found, claimed == index, f"{size=} {index=} {claimed=}")
                self.assertFalse(is_in_tree(leaves[index], index, size, [*path, bytes(32)], root, sha256))
                self.assertFalse(is_in_tree(leaves[index], index, size, path, b"another root", sha256))
        self.assertFalse(is_in_tree(bytes(32), 0, 0, [], bytes(32), sha256))


class MapTest(unittest.TestCase):
    """The published proofs: of values, and of their absence."""

    def setUp(self) -> None:
        self.map = vectors("formats.json")["map"]
        self.root = bytes.fromhex(self.map["root"])

    def proofs(self) -> list[tuple[bytes, Message]]:
        def read(proof: dict) -> Message:
            siblings = [bytes.fromhex(sibling) for sibling in proof["siblings"]]
            hashes = {name: bytes.fromhex(value) for name, value in proof.items() if isinstance(value, str)}
            return Message(**{**hashes, "siblings": siblings, "depth": proof["depth"]})

        return [(bytes.fromhex(case["raw"]), read(case["proof"])) for case in self.map["proofs"]]

    def read(self, raw: bytes, proof: Message) -> bytes | None:
        return read_map(self.root, self.map["namespace"], raw, proof, "8")

    def test_each_value_is_found_and_each_absence(self) -> None:
        values = {bytes.fromhex(pair["raw"]): bytes.fromhex(pair["value"]) for pair in self.map["pairs"]}
        found = {raw: self.read(raw, proof) for raw, proof in self.proofs()}
        self.assertEqual(found, {**dict.fromkeys(found), **values})
        self.assertIn(None, found.values())

    def test_a_changed_proof_is_rejected(self) -> None:
        for raw, proof in self.proofs():
            longer = {"depth": proof.depth + 1, "siblings": [*proof.siblings, b"\x80" + bytes(31)]}
            for change in (
                {"value": b"another"},
                {"value": b""} if proof.value else {"other_key": bytes(32), "other_value_hash": bytes(32)},
                {"depth": proof.depth - 1},
                {"depth": 257},
                {"sibling_bitmap": proof.sibling_bitmap + b"\0"},
                {"siblings": proof.siblings[1:]},
                {"siblings": [bytes(32)] * len(proof.siblings)},
                longer,
            ):
                with self.subTest(raw=raw, change=change), self.assertRaisesRegex(InvalidProof, "section 8"):
                    self.read(raw, changed(proof, **change))
            with self.assertRaises(InvalidProof):
                read_map(self.root, "another", raw, proof, "8")


if __name__ == "__main__":
    unittest.main()
