"""What a proof of the values under a name shows: the latest version and those before it, or that there is none.

It follows "Verifying the proof of a name" in section 12 of the page "Formats".
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

import cairn_facts
from cairn_crypto import blake3, domain, domain_parts
from cairn_facts import Facts
from cairn_ledger import Certified, Trace, certify, check_signed, is_in_map, is_in_tree, read_map, warnings
from cairn_messages import HIDDEN, InvalidProof, Message, decode, format_time, require, visible
from cairn_show import quoted

NAMED_VALUE, TRANSACTION = REGISTER_KINDS = 21, 22  # values of EntryKind
PUBLIC = 1  # a value of Visibility
APPROVAL = 2  # a value of SignaturePurpose
MAX_WRITES = 1000
MAY_BE_REPLACED = "this value may no longer hold: a later version, such as a revocation, may have replaced it"


class Version(NamedTuple):
    state: Message
    envelope: Message
    content: str  # present, withheld, erased or deleted
    value: bytes | None = None
    erased_at_leaf: int | None = None
    reason: str | None = None  # of a deletion. None if it is withheld or erased

    @property
    def is_lacking(self) -> bool:
        """Whether the value, or the reason of a deletion, is withheld or erased."""
        return self.value is None and self.reason is None

    @property
    def is_public(self) -> bool:
        return not is_restricted(self.state, self.envelope)


class Approver(NamedTuple):
    id: bytes
    name: str


class Named(NamedTuple):
    """What a valid proof shows."""

    author_name: str | None  # None: the ledger has no such author
    versions: list[Version]  # the newest first
    certified: Certified  # of the first page
    author_revoked: bool = False
    approver: Approver | None = None
    is_latest: bool = True  # whether the newest of the versions is the name's latest

    @property
    def has_all_versions(self) -> bool:
        return not self.versions or self.versions[-1].state.version == 1


def hash_name(author: bytes, name: str) -> bytes:
    return domain_parts("cairn v1 kv name", author, name.encode())


def hash_write(name_hash: bytes, write: Message) -> bytes:
    """The leaf in a transaction's tree, of a Write or of the KvState that it has made."""
    flags = bytes([write.restricted | write.deleted << 1])
    return blake3(b"\0" + name_hash + write.version.to_bytes(8, "big") + write.commitment + flags)


def is_restricted(state: Message, envelope: Message) -> bool:
    return bool(state.restricted if state.count else envelope.visibility != PUBLIC)


def check(file: Message, chain_id: bytes, trace: Trace) -> Named:
    return check_versions(file.genesis, file.kv, chain_id, trace, may_be_earlier=False)


def check_versions(genesis: bytes, proof: Message, chain_id: bytes, trace: Trace, *, may_be_earlier: bool) -> Named:
    """Steps 1, 2, 4 and 9. Only a proof of past values may begin with an earlier version than the latest."""
    require(proof.pages, "12", "the proof has no page")
    require(len(proof.author) == 32, "12", "the author does not have 32 bytes")
    is_plain = proof.name == proof.name.strip() and not re.search(f"[{HIDDEN}]", proof.name)
    require(is_plain and 1 <= len(proof.name.encode()) <= 200, "12", "the name is not valid")
    certificates = [certify(genesis, p.epoch_changes, p.checkpoint, chain_id, trace) for p in proof.pages]
    root, name_hash = certificates[0].header.map_root, hash_name(proof.author, proof.name)
    trace("name hash", name_hash)
    author = read_map(root, "author", proof.author, proof.author_proof, "12", trace)
    registered = decode("Author", author) if author else None
    approver = check_approver(root, registered, proof.approver_proof, trace)
    newest = proof.pages[0].versions[:1]
    is_latest = not (may_be_earlier and newest) or is_in_map(root, "kv", name_hash, proof.latest)
    key = name_hash if is_latest else name_hash + newest[0].state.version.to_bytes(8, "big")
    latest = read_map(root, "kv", key, proof.latest, "12", trace)
    if latest:
        require(all(page.versions for page in proof.pages), "12", "a page has no version")
    else:
        require(len(proof.pages) == 1 and not proof.pages[0].versions, "12", "a name without a value has versions")
    versions: list[Version] = []
    for page, certified in zip(proof.pages, certificates):
        lacks_value = any(not (version.entry.body or version.value) for version in page.versions)
        require(bool(page.erased_kinds) == lacks_value, "12", "a page has erased_kinds exactly if it lacks a value")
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
            is_approved = bool(state.approved_by)
            require(is_approved == bool(approver), "12", "a version is approved exactly if its author has an approver")
            versions.append(check_version(version, page, certified.header, name_hash, trace))
    # What is to be said about the members of any page is said about the whole proof.
    first = certificates[0]._replace(
        detect_only=any(c.detect_only for c in certificates), restarted=any(c.restarted for c in certificates)
    )
    if not registered:
        return Named(None, versions, first, is_latest=is_latest)
    return Named(registered.name, versions, first, not registered.public_key, approver, is_latest)


def check_approver(root: bytes, author: Message | None, proof: Message | None, trace: Trace) -> Approver | None:
    """Step 3."""
    approver_id = author.approver if author else b""
    require(bool(proof) == bool(approver_id), "12", "a proof has an approver exactly if its author has one")
    if not proof:
        return None
    record = read_map(root, "author", approver_id, proof, "12", trace)
    if record is None:
        raise InvalidProof("section 12: the approver is no author")
    return Approver(approver_id, decode("Author", record).name)


def check_entry(version: Message, header: Message, trace: Trace) -> Message:
    """Step 5. Returns the envelope."""
    state, entry = version.state, version.entry
    which = f"version {state.version}"
    entry_id = check_signed(entry, entry.body, header, trace)
    require(entry_id == state.entry_id, "12", f"{which} has another entry")
    require(state.leaf_index < header.tree_size, "12", f"{which} is newer than the checkpoint of its page")
    require(not entry.values, "12", f"the entry of {which} has values")
    co_signers = [signature.public_key for signature in entry.signatures if signature.purpose == APPROVAL]
    expected = [state.approved_by] if state.approved_by else []
    require(co_signers == expected, "12", f"{which} does not have exactly the approval that its state names")
    return decode("Envelope", entry.envelope)


def find_encoded_value(version: Message, envelope: Message, name_hash: bytes, trace: Trace) -> bytes:
    """Step 6. Returns the bytes of the NamedValue, or none if the proof lacks them."""
    state = version.state
    which = f"version {state.version}"
    if not state.count:
        is_about_name = (envelope.kind, envelope.subject) == (NAMED_VALUE, name_hash)
        require(is_about_name, "12", f"{which} is no value of this name")
        require(envelope.body_hash == state.commitment, "12", f"{which} has another entry")
        require(not state.deleted, "12", f"{which} is a deletion, but is in no transaction")
        require(not version.path and not version.value, "12", f"{which} has parts of a transaction")
        return bytes(version.entry.body)
    require(envelope.kind == TRANSACTION and state.count <= MAX_WRITES, "12", f"{which} is in no transaction")
    require(not version.entry.body, "12", f"the transaction of {which} has its body")
    leaf = hash_write(name_hash, state)
    trace("write", leaf)
    is_signed = is_in_tree(leaf, state.position, state.count, version.path, envelope.subject, blake3)
    require(is_signed, "12", f"{which} is not among the writes of its transaction")
    require(not version.value or blake3(version.value) == state.commitment, "12", f"{which} has another value")
    return bytes(version.value)


def check_version(version: Message, page: Message, header: Message, name_hash: bytes, trace: Trace) -> Version:
    """Steps 5 to 8."""
    state = version.state
    which = f"version {state.version}"
    envelope = check_entry(version, header, trace)
    encoded = find_encoded_value(version, envelope, name_hash, trace)
    require(bool(version.erased) != bool(encoded), "12", f"{which} needs either a value or a proof about its erasure")
    if encoded:
        named_value = decode("NamedValue", encoded)
        require(named_value.version == state.version, "12", f"{which} has the value of another version")
        if state.deleted:
            return Version(state, envelope, "deleted", reason=named_value.reason)
        return Version(state, envelope, "present", named_value.value)
    require(is_restricted(state, envelope), "12", f"{which} is public, but its value is missing")
    erasure_key = state.entry_id + (state.position.to_bytes(2, "big") if state.count else b"")
    by_id = read_map(header.map_root, "erased", erasure_key, version.erased, "12", trace)
    by_kind = read_map(header.map_root, "erased kinds", b"", page.erased_kinds, "12", trace)
    erasures = [decode("ErasedState", by_id)] if by_id else []
    kinds = decode("ErasedKinds", by_kind or b"").kinds
    erasures += [erased for erased in kinds if erased.kind == NAMED_VALUE and erased.tree_size > state.leaf_index]
    content = "deleted" if state.deleted else "erased" if erasures else "withheld"
    return Version(state, envelope, content, erased_at_leaf=erasures[0].leaf_index if erasures else None)


# --- In words ----------------------------------------------------------------


def explain(file: Message, chain_id: bytes, trace: Trace) -> Iterator[str]:
    """Verify the file, and say what it shows."""
    return tell(file.kv, check(file, chain_id, trace))


def tell_author(proof: Message, named: Named) -> Iterator[str]:
    if named.author_name is None:
        yield f"No author has the id {proof.author.hex()}, so this proof says nothing about any register."
    else:
        yield f"The author {proof.author.hex()} is {quoted(named.author_name)}."
    if named.author_revoked:
        yield "Its key is revoked, so nobody keeps its values up to date. A thief of the key may have put some of them."
    if named.approver:
        approver = f"{named.approver.id.hex()}, {quoted(named.approver.name)}"
        yield f"Each of its versions needs the approval of the author {approver}."


def tell(proof: Message, named: Named) -> Iterator[str]:
    yield from tell_author(proof, named)
    if not named.versions:
        has = "there is no value"
    elif named.versions[0].content == "deleted":
        has = f"there is no value: version {named.versions[0].state.version} has DELETED the name"
    else:
        has = f"the latest version is {named.versions[0].state.version}"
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
    state = version.state
    recorded = f"leaf {state.leaf_index} of the ledger's log, with the ledger time {format_time(state.timestamp_ms)}"
    yield f"Version {state.version} is {recorded}, signed by the key {version.envelope.author.hex()}."
    if state.count:
        yield f"  It is at position {state.position} of a transaction, whose number of writes is {state.count}."
    if state.approved_by:
        yield f"  The approver co-signed it with the key {state.approved_by.hex()}."
    if version.content == "deleted":
        yield f"  It deletes the name. {tell_reason(version)}"
    elif version.value is not None:
        yield f"  Its {'public' if version.is_public else 'restricted'} value is {tell_value(version.value)}."
    elif version.content == "erased":
        yield f"  Its value was erased by leaf {version.erased_at_leaf}."
    else:
        yield "  Its value is withheld."
    yield f"  Its commitment is {state.commitment.hex()}."


def tell_value(value: bytes) -> str:
    text = as_text(value)
    return f"the bytes {value.hex()}" if text is None else f"the text {quoted(text)}"


def tell_reason(deletion: Version) -> str:
    if deletion.erased_at_leaf is not None:
        return f"Any reason was erased by leaf {deletion.erased_at_leaf}."
    if deletion.reason is None:
        return "Any reason is withheld."
    return f"The reason is {quoted(deletion.reason)}." if deletion.reason else "The author gave no reason."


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
    # Under an id that is nobody's, every name would be absent.
    absent = no_version_facts("no-author" if named.author_name is None else "absent")
    lacks_value = any(version.is_lacking for version in named.versions)
    limits = cairn_facts.limits({"value": lacks_value, "earlier-versions": not named.has_all_versions})
    return {
        "kind": "kv",
        **name_facts(file.kv, named),
        "versions": versions,
        "has_all_versions": named.has_all_versions,
        **(versions[-1] if versions else absent),
        **cairn_facts.of_any(named.certified, limits),
    }


def name_facts(proof: Message, named: Named) -> Facts:
    return {
        "author": proof.author.hex(),
        "author_name": named.author_name,
        "author_revoked": named.author_revoked,
        "approver": named.approver.id.hex() if named.approver else None,
        "approver_name": named.approver.name if named.approver else None,
        "name": proof.name,
    }


def no_version_facts(state: str) -> Facts:
    """The keys of `version_facts` where there is no version."""
    names = "value text is_public commitment entry_id leaf_index position timestamp_ms signed_by approved_by"
    return {"version": 0, "state": state, **dict.fromkeys([*names.split(), "erased_at_leaf", "reason"])}


def version_facts(version: Version) -> Facts:
    state = version.state
    return {
        "version": state.version,
        "state": version.content,
        "value": None if version.value is None else version.value.hex(),
        "text": as_text(version.value),
        "is_public": version.is_public,
        "commitment": state.commitment.hex(),
        "entry_id": state.entry_id.hex(),
        "leaf_index": state.leaf_index,
        "position": state.position if state.count else None,
        "timestamp_ms": state.timestamp_ms,
        "signed_by": version.envelope.author.hex(),
        "approved_by": state.approved_by.hex() or None,
        "erased_at_leaf": version.erased_at_leaf,
        "reason": version.reason or None,
    }


def entry_facts(envelope: Message, body: bytes) -> Facts:
    """What the receipt of a register write shows. `body` is empty if the file lacks it."""
    standing = {"standing": "may-be-replaced", "remark": MAY_BE_REPLACED, "latest_version": None}
    if envelope.kind == TRANSACTION:
        return {"transaction": standing, "writes": transaction_writes(body)}
    put = decode_body("NamedValue", body)
    content = {"name": put and put.name, "version": put and put.version, "text": put and as_text(put.value)}
    write = {
        "name_hash": envelope.subject.hex(),
        "position": None,
        "is_public": envelope.visibility == PUBLIC,
        "value": put and put.value.hex(),
        "is_deletion": False,
        "reason": None,
    }
    return {"named_value": standing | content, "writes": [write | content]}


def transaction_writes(body: bytes) -> list[Facts] | None:
    """None: the writes are unknown. A receipt never has their names and values."""
    transaction = decode_body("Transaction", body)
    if transaction is None or not 1 <= len(transaction.writes) <= MAX_WRITES:
        return None
    return [
        {
            "name_hash": write.name_hash.hex(),
            "position": position,
            "version": write.version,
            "is_public": not write.restricted,
            "is_deletion": bool(write.deleted),
            **dict.fromkeys(("name", "value", "text", "reason")),
        }
        for position, write in enumerate(transaction.writes)
    ]


def content_facts(content: Message, is_deletion: bool) -> Facts:
    """What the NamedValue of a write adds to the facts of the write."""
    if is_deletion:
        return {"name": content.name, "reason": content.reason or None}
    return {"name": content.name, "value": content.value.hex(), "text": as_text(content.value)}


def decode_body(name: str, body: bytes) -> Message | None:
    try:
        return decode(name, body) if body else None
    except InvalidProof:
        # The receipt is valid whatever its body says.
        return None
