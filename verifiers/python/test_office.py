"""A small ledger of edition 11, with one member and one office, that makes proof files. This file has no tests."""

from __future__ import annotations

import functools
import json
from typing import Any

from cairn_crypto import blake3, domain
from cairn_ledger import sha256
from test_cairn_expected import run
from test_support import Map, build, multiply_base, sign, wrap

AT = 1_800_000_000_000
MEMBER_SECRET, OFFICE_SECRET = 1, 2
MEMBER, OFFICE = multiply_base(MEMBER_SECRET), multiply_base(OFFICE_SECRET)
AUTHOR = build("Author", public_key=OFFICE, name="Licence desk")
MEMBERS = build(
    "MemberSet",
    members=[build("Member", raft_id=1, institution="Notary", cosign_key=MEMBER)],
    policy=build("QuorumPolicy", threshold=1, min_roles=1),
)
GENESIS = build("Genesis", members=MEMBERS, authors=[AUTHOR])
CHAIN_ID = domain("cairn v1 genesis", GENESIS)
ZERO = bytes(32)


@functools.cache
def checkpoint(at_ms: int, **fields: Any) -> bytes:
    """A header with these fields, which the member cosigned at this time."""
    hashes = dict.fromkeys(("parent_hash", "log_root", "map_root", "outcomes_root"), ZERO)
    hashes |= dict.fromkeys(("members_hash", "next_members_hash"), domain("cairn v1 members", MEMBERS))
    header = build("Header", **{"chain_id": CHAIN_ID, "rules_version": 11, "checkpoint": 1, **hashes, **fields})
    signed = b"cairn v1 cosignature" + CHAIN_ID + domain("cairn v1 header", header) + at_ms.to_bytes(8, "big")
    cosignature = build("Cosignature", public_key=MEMBER, cosigned_at_ms=at_ms, signature=sign(MEMBER_SECRET, signed))
    return build("Checkpoint", header=header, cosignatures=[cosignature])


@functools.cache
def signed_entry(kind: int, body: bytes, subject: bytes = b"") -> dict[str, Any]:
    """The fields `envelope` and `signatures` of an entry of the office."""
    envelope = build(
        "Envelope", chain_id=CHAIN_ID, kind=kind, author=OFFICE, nonce=bytes(16), not_after_ms=AT, visibility=1,
        body_hash=blake3(body), body_len=len(body), subject=subject,
    )  # fmt: skip
    signature = sign(OFFICE_SECRET, b"cairn v1 entry signature" + CHAIN_ID + (1).to_bytes(4, "big") + blake3(envelope))
    return {"envelope": envelope, "signatures": [build("Signature", public_key=OFFICE, purpose=1, signature=signature)]}


def leaf_hash(entry: dict[str, Any]) -> bytes:
    return sha256(b"\0" + build("LogLeaf", parent_hash=ZERO, **entry))


def prove(known: Map, namespace: str, key: bytes) -> list[bytes]:
    """A MapProof, as a list so that `build` also writes an empty one."""
    return [build("MapProof", **vars(known.prove(namespace, key)))]


def proof_file(**fields: Any) -> bytes:
    return wrap(build("ProofFile", genesis=GENESIS, **fields))


def verify(content: bytes | str, *options: str) -> tuple[object, str]:
    """The exit code of the verifier, and what it prints."""
    return run(content.encode() if isinstance(content, str) else content, CHAIN_ID.hex(), *options, with_errors=True)


def facts_of(content: bytes | str, *options: str) -> dict[str, Any]:
    return dict(json.loads(verify(content, "--json", *options)[1]))
