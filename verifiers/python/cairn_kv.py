"""What a proof of the values under a name shows: the latest version and those before it, or that there is none.

It follows "Values under names" in section 12 of the page "Formats".
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import NamedTuple

import cairn_facts
from cairn_crypto import domain, domain_parts
from cairn_facts import Facts
from cairn_ledger import Certified, Trace, certify, check_signed, read_map, warnings
from cairn_messages import HIDDEN, InvalidProof, Message, decode, format_time, require, visible

NAMED_VALUE = 21  # a value of EntryKind
PUBLIC = 1  # a value of Visibility
MAY_BE_REPLACED = "this value may no longer hold: a later version, such as a revocation, may have replaced it"


class Version(NamedTuple):
    state: Message
    envelope: Message
    content: str  # present, withheld or erased
    value: bytes | None = None
    erased_at_leaf: int | None = None


class Named(NamedTuple):
    """What a valid proof shows."""

    author_name: str | None  # None: the ledger has no such author
    versions: list[Version]  # the newest first
    certified: Certified  # of the first page
    author_revoked: bool = False

    @property
    def has_all_versions(self) -> bool:
        return not self.versions or self.versions[-1].state.version == 1


def hash_name(author: bytes, name: str) -> bytes:
    return domain_parts("cairn v1 kv name", author, name.encode())


def check(file: Message, chain_id: bytes, trace: Trace) -> Named:
    """Steps 1 to 3, and 7."""
    proof = file.kv
    require(proof.pages, "12", "the proof has no page")
    require(len(proof.author) == 32, "12", "the author does not have 32 bytes")
    is_plain = proof.name == proof.name.strip() and not re.search(f"[{HIDDEN}]", proof.name)
    require(is_plain and 1 <= len(proof.name.encode()) <= 200, "12", "the name is not valid")
    certificates = [certify(file.genesis, p.epoch_changes, p.checkpoint, chain_id, trace) for p in proof.pages]
    root, name_hash = certificates[0].header.map_root, hash_name(proof.author, proof.name)
    trace("name hash", name_hash)
    author = read_map(root, "author", proof.author, proof.author_proof, "12", trace)
    latest = read_map(root, "kv", name_hash, proof.latest, "12", trace)
    if latest:
        require(all(page.versions for page in proof.pages), "12", "a page has no version")
    else:
        require(len(proof.pages) == 1 and not proof.pages[0].versions, "12", "a name without a value has versions")
    versions: list[Version] = []
    for page, certified in zip(proof.pages, certificates):
        lacks_body = any(not version.entry.body for version in page.versions)
        require(bool(page.erased_kinds) == lacks_body, "12", "a page has erased_kinds exactly if it lacks a body")
        for version in page.versions:
            state = version.state
            if versions:
                after = versions[-1].state
                is_next = domain("cairn v1 kv state", state.raw) == after.previous
                is_next = is_next and state.version == after.version - 1
                require(is_next, "12", f"version {after.version} replaced another state")
            else:
                require(state.raw == latest, "12", "the first version is not the latest one")
            require(state.version > 0, "12", "there is no version 0")
            require((state.version == 1) != bool(state.previous), "12", "exactly version 1 has no previous")
            versions.append(check_version(version, page, certified.header, name_hash, trace))
    # What is to be said about the members of any page is said about the whole proof.
    first = certificates[0]._replace(
        detect_only=any(c.detect_only for c in certificates), restarted=any(c.restarted for c in certificates)
    )
    if not author:
        return Named(None, versions, first)
    registered = decode("Author", author)
    return Named(registered.name, versions, first, author_revoked=not registered.public_key)


def check_version(version: Message, page: Message, header: Message, name_hash: bytes, trace: Trace) -> Version:
    """Steps 4 to 6."""
    state, entry = version.state, version.entry
    which, envelope = f"version {state.version}", decode("Envelope", entry.envelope)
    entry_id = check_signed(entry, entry.body, header.chain_id, trace)
    is_same = (entry_id, envelope.body_hash) == (state.entry_id, state.commitment)
    require(is_same, "12", f"{which} has another entry")
    require(state.leaf_index < header.tree_size, "12", f"{which} is newer than the checkpoint of its page")
    require((envelope.kind, envelope.subject) == (NAMED_VALUE, name_hash), "12", f"{which} is no value of this name")
    require(len(entry.signatures) == 1, "12", f"{which} has an approval")
    require(bool(version.erased) != bool(entry.body), "12", f"{which} needs either a body or a proof about its erasure")
    if entry.body:
        body = decode("NamedValue", entry.body)
        require(body.version == state.version, "12", f"{which} has the body of another version")
        return Version(state, envelope, "present", body.value)
    require(envelope.visibility != PUBLIC, "12", f"{which} is public, but its body is missing")
    by_id = read_map(header.map_root, "erased", entry_id, version.erased, "12", trace)
    by_kind = read_map(header.map_root, "erased kinds", b"", page.erased_kinds, "12", trace)
    erasures = [decode("ErasedState", by_id)] if by_id else []
    kinds = decode("ErasedKinds", by_kind or b"").kinds
    erasures += [erased for erased in kinds if erased.kind == NAMED_VALUE and erased.tree_size > state.leaf_index]
    if erasures:
        return Version(state, envelope, "erased", erased_at_leaf=erasures[0].leaf_index)
    return Version(state, envelope, "withheld")


# --- In words ----------------------------------------------------------------


def explain(file: Message, chain_id: bytes, trace: Trace) -> Iterator[str]:
    """Verify the file, and say what it shows."""
    return tell(file.kv, check(file, chain_id, trace))


def tell(proof: Message, named: Named) -> Iterator[str]:
    if named.author_name is None:
        yield f"No author has the id {proof.author.hex()}, so this proof says nothing about any register."
    else:
        yield f"The author {proof.author.hex()} is {quoted(named.author_name)}."
    if named.author_revoked:
        yield "Its key is revoked, so nobody keeps its values up to date. A thief of the key may have put some of them."
    has = f"the latest version is {named.versions[0].state.version}" if named.versions else "there is no value"
    yield f"Under its name {quoted(proof.name)}, {has}."
    for version in named.versions:
        yield from tell_version(version)
    if not named.has_all_versions:
        yield f"The history is not complete: the proof has no version before {named.versions[-1].state.version}."
    elif named.versions:
        yield "The history is complete."
    certified = named.certified
    institutions = ", ".join(map(visible, certified.institutions))
    yield f"This was the latest state at {format_time(certified.latest_ms)}, certified by: {institutions}."
    yield f"Enough members had certified it by {format_time(certified.by_ms)}."
    yield from warnings(certified)
    yield "The proof does not show what was recorded later."


def tell_version(version: Version) -> Iterator[str]:
    state, text = version.state, as_text(version.value)
    recorded = f"leaf {state.leaf_index} of the ledger's log, from {format_time(state.timestamp_ms)}"
    yield f"Version {state.version} is {recorded}, signed by the key {version.envelope.author.hex()}."
    if version.value is not None:
        shown = f"the bytes {version.value.hex()}" if text is None else f"the text {quoted(text)}"
        yield f"  Its {'public' if version.envelope.visibility == PUBLIC else 'restricted'} value is {shown}."
    elif version.content == "erased":
        yield f"  Its value was erased by leaf {version.erased_at_leaf}."
    else:
        yield "  Its value is withheld."
    yield f"  Its commitment is {state.commitment.hex()}."


def quoted(text: str) -> str:
    """Text of others, which cannot end its own quotation."""
    return json.dumps(visible(text), ensure_ascii=False)


def as_text(value: bytes | None) -> str | None:
    try:
        return None if value is None else value.decode()
    except UnicodeDecodeError:
        return None


# --- As facts ----------------------------------------------------------------


def find_facts(file: Message, chain_id: bytes, trace: Trace) -> Facts:
    """The same with the keys of `cairn proof verify -o json`: the oldest version first, and the latest again on top."""
    named = check(file, chain_id, trace)
    versions = [version_facts(version) for version in reversed(named.versions)]
    names = "value text is_public commitment entry_id leaf_index timestamp_ms signed_by erased_at_leaf"
    # Under an id that is nobody's, every name would be absent.
    absent = {
        "version": 0,
        "state": "no-author" if named.author_name is None else "absent",
        **dict.fromkeys(names.split()),
    }
    lacks_value = any(version.value is None for version in named.versions)
    limits = cairn_facts.limits({"value": lacks_value, "earlier-versions": not named.has_all_versions})
    return {
        "kind": "kv",
        "author": file.kv.author.hex(),
        "author_name": named.author_name,
        "author_revoked": named.author_revoked,
        "name": file.kv.name,
        "versions": versions,
        "has_all_versions": named.has_all_versions,
        **(versions[-1] if versions else absent),
        **cairn_facts.of_any(named.certified, limits),
    }


def version_facts(version: Version) -> Facts:
    state = version.state
    return {
        "version": state.version,
        "state": version.content,
        "value": None if version.value is None else version.value.hex(),
        "text": as_text(version.value),
        "is_public": version.envelope.visibility == PUBLIC,
        "commitment": state.commitment.hex(),
        "entry_id": state.entry_id.hex(),
        "leaf_index": state.leaf_index,
        "timestamp_ms": state.timestamp_ms,
        "signed_by": version.envelope.author.hex(),
        "erased_at_leaf": version.erased_at_leaf,
    }


def entry_facts(body: bytes) -> Facts:
    """What the receipt of a value shows. `body` is empty if the file lacks it."""
    try:
        put = decode("NamedValue", body) if body else None
    except InvalidProof:
        # The receipt is valid whatever its body says.
        put = None
    return {
        "standing": "may-be-replaced",
        "remark": MAY_BE_REPLACED,
        "latest_version": None,
        "name": put and put.name,
        "version": put and put.version,
        "text": put and as_text(put.value),
    }
