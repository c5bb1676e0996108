"""Makes a ProofFile of a node's responses, as grpcurl or curl saved them: JSON objects, one after the other.

It follows "Saved responses" in section 17 of the page "Formats". The proof is not verified here: the result is checked
like any other proof file.
"""

from __future__ import annotations

import functools
from typing import Any, NamedTuple

import cairn_acts
import cairn_author_entries
import cairn_claims
from cairn_claims import agree
from cairn_crypto import domain
from cairn_facts import Facts
from cairn_json import MESSAGES, encode, need, quoted, read_objects, to_field
from cairn_ledger import MAX_GENESIS_BYTES, hash_leaf, is_in_tree, sha256
from cairn_messages import PROOFS, IncompleteProof, Message, decode, open_file

CALLS_WITH_PROOFS = (
    "GetReceipt for an entry, GetValue, GetPastValue or ListVersions for a name, ListAuthorEntries for an author, "
    "GetStatus for a health code, GetLottery or GetApplicantProof for a lottery, GetMapProof for another value, or "
    "GetConsistencyReceipt for an earlier checkpoint"
)
#: The fields that hold a proof. Over HTTP, they hold the text of a proof file.
PROOF_FIELDS = ("receipt", "proof", "log")
#: For responses without a complete proof: a field that tells them apart, and the call that proves their content.
MISSING_CALLS = {
    **dict.fromkeys(
        ("status", "entries", "leaf_indexes", "block", "proofs.0.parent_hash"), "GetReceipt for each entry"
    ),
    **dict.fromkeys(("name_hashes", "names", "bodies", "page"), "GetValue for each name"),
    "codes": "GetStatus for each health code",
    "proofs": "GetStatus for each health code, or GetValue for each name",
    "lotteries": "GetLottery for each lottery",
    "serials": "GetApplicantProof for each row",
    "proof": "GetConsistencyReceipt with the earlier checkpoint",
    "equivocations": "cairn audit evidence, which writes equivocations to a file that can be verified",
    **dict.fromkeys(("records", "pairs"), "GetMapProof for each value"),
    "leaf_hashes": "GetReceipt for each entry",
    "record": "GetLotteryRecord for each part, and pass a file, not a pipe, that begins with these responses",
}
#: Where grpcurl prints Base64, HTTP has the fields of the message.
DECODED = (
    "genesis", "checkpoint.header", "entry.entry.envelope", "epoch_changes.0.checkpoint.header",
    "page.checkpoint.header", "pages.0.entries.0.envelope",
)  # fmt: skip
MAX_ADDED_BYTES = 16 << 20  # of changes of members, of which each page of a name gets its own copy


class Saved(NamedTuple):
    """The proof in saved responses, and what they state beside it."""

    #: The response of GetCheckpoint is a consistency receipt without a held checkpoint.
    file: Message
    #: The facts that HTTP adds, and the proof that they are about.
    claims: Facts
    claimed: Message
    unproven: set[str]


class Response:
    """One JSON object. Each field is removed when it is read."""

    def __init__(self, fields: dict[str, Any]) -> None:
        self.fields = fields
        has_file = any(isinstance(fields.get(name), str) for name in PROOF_FIELDS)
        self.is_http = has_file or any(isinstance(self.at(path), dict) for path in DECODED)

    def at(self, path: str) -> Any:
        value: Any = self.fields
        for key in path.split("."):
            if isinstance(value, list) and key == "0":
                value = value[0] if value else None
            else:
                value = value.get(key) if isinstance(value, dict) else None
        return value

    def has(self, path: str) -> bool:
        return self.at(path) is not None

    def take(self, call: str, name: str) -> Any:
        """A field of this call's response as it is encoded, or None."""
        value = self.fields.pop(name, None)
        return None if value is None else to_field(MESSAGES[f"{call}Response"][name], value, name, self.is_http)

    def take_message(self, call: str, name: str) -> Any:
        data = self.take(call, name)
        return None if data is None else decode(MESSAGES[f"{call}Response"][name].type, data)

    def take_file(self) -> Message | None:
        names = [name for name in PROOF_FIELDS if self.has(name)]
        need(len(names) <= 1, "the response has a second proof")
        if not names or not isinstance(self.fields[names[0]], str):
            return None
        return open_file(self.fields.pop(names[0]).encode(errors="replace"))


class Reader:
    """Collects the responses of a file by their calls."""

    def __init__(self) -> None:
        self.geneses: list[bytes] = []
        self.changes: list[Message] = []
        self.entries: list[tuple[Message, Facts]] = []
        self.paths: list[tuple[Message, Message | None]] = []
        self.checkpoints: list[tuple[Message, Message | None]] = []
        self.later_pages: list[Message] = []
        #: The pages and the next_before_page in each response of ListAuthorEntries but the first.
        self.later_entries: list[tuple[list[Message], int]] = []
        self.next_before_page = 0  # in the first one
        #: Each has fields of a ProofFile.
        self.proofs: list[dict[str, Any]] = []
        self.claims: Facts = {}
        self.unproven: set[str] = set()

    def add(self, response: Response) -> None:
        proof = self.read_proof(response)
        if proof:
            self.proofs.append(proof)
            self.claims = response.fields
        else:
            self.read_part(response)
            cairn_claims.compare("", response.fields, {}, self.unproven)
        for name in response.fields:
            need(response.is_http, f"the response has an unknown field {quoted(name)}")

    def read_proof(self, response: Response) -> dict[str, Any] | None:
        """The proof, if this is the response of a call that returns one."""
        is_of_orders = response.has("log")
        file = response.take_file()
        proof = {name: value for name, value in vars(file).items() if value} if file else {}
        if file:
            self.geneses.append(file.genesis)

        def complete(kind: str, call: str, name: str) -> Any:
            proof[kind] = proof.get(kind) or response.take_message(call, name)
            need(proof[kind], f"the response has no {name}")
            return proof[kind]

        if "consistency" in proof or response.has("receipt.held"):
            call = "GetConsistencyReceipt"
            receipt = complete("consistency", call, "receipt")
            agree("checkpoint", response.take(call, "checkpoint") in (None, receipt.checkpoint.raw))
            self.geneses += filter(None, [response.take(call, "genesis")])
        elif "map_receipt" in proof or response.has("receipt.proof") or response.has("log.proof"):
            call, name = ("ListOrders", "log") if is_of_orders else ("GetMapProof", "receipt")
            receipt = complete("map_receipt", call, name)
            check_repeated_value(response, receipt)
            if is_of_orders:
                read_acts(response, receipt, proof)
            self.read_history(response, receipt, proof)
        elif "receipt" in proof or response.has("receipt.envelope"):
            complete("receipt", "GetReceipt", "receipt")
        elif "applicant" in proof or response.has("proof.lottery_id"):
            complete("applicant", "GetApplicantProof", "proof")
        elif "past" in proof or response.has("proof.versions"):
            complete("past", "GetPastValue", "proof")
        elif "author_entries" in proof or response.has("proof.newest"):
            complete("author_entries", "ListAuthorEntries", "proof")
            agree("pages", not response.take("ListAuthorEntries", "pages"))
            self.next_before_page = response.take("ListAuthorEntries", "next_before_page") or 0
        elif "kv" in proof or response.has("proof.pages"):
            pages = complete("kv", "ListVersions", "proof").pages
            need(pages, "the proof has no page")
            agree("page", response.take("ListVersions", "page") is None)
            agree(
                "next_from_version", response.take("ListVersions", "next_from_version") in (None, find_next(pages[-1]))
            )
        return proof

    def read_history(self, response: Response, receipt: Message, proof: dict[str, Any]) -> None:
        """A proof has all earlier states of a code or none, so those of one page among several are unproven."""
        earlier = [decode("ReplacedState", state) for state in response.take("GetHistory", "earlier") or []]
        has_more = response.take("GetHistory", "next_from_sequence")
        if has_more:
            self.unproven.add("next_from_sequence")
        if not earlier:
            return
        agree("earlier", receipt.namespace == "code")
        before = decode("CodeState", receipt.proof.value).sequence - 1
        if not has_more and decode("CodeState", earlier[0].state).sequence == before:
            proof["earlier_states"] = earlier
        else:
            self.unproven.add("earlier")

    def read_part(self, response: Response) -> None:
        """Reads a response that is at most a part of a proof."""
        if response.fields.keys() <= {"epoch_changes", "waiting_epoch"}:
            self.changes += [decode("EpochChange", c) for c in response.take("GetEpochChanges", "epoch_changes") or []]
            if response.take("GetEpochChanges", "waiting_epoch"):
                self.unproven.add("waiting_epoch")
        elif response.has("genesis"):
            genesis, chain_id = response.take("GetGenesis", "genesis"), response.take("GetGenesis", "chain_id")
            # BLAKE3 in Python is slow, so a file cannot make the program hash many.
            need(len(genesis) <= MAX_GENESIS_BYTES, "the genesis is larger than that of any ledger")
            agree("genesis", all(genesis == known for known in self.geneses[:1]))
            agree("chain_id", not chain_id or chain_id == hash_genesis(genesis))
            self.geneses.append(genesis)
        elif response.has("entry.entry"):
            fields = response.fields["entry"]
            names = [name for name in fields if response.is_http and name not in MESSAGES["Entry"]]
            claims = {name: fields.pop(name) for name in names}
            self.entries.append((response.take_message("GetEntry", "entry"), claims))
        elif response.has("proof.parent_hash"):
            call = "GetInclusionProof"
            self.paths.append((response.take_message(call, "proof"), response.take_message(call, "checkpoint")))
        elif response.has("page") and not response.has("proofs"):
            page = response.take_message("ListVersions", "page")
            agree("next_from_version", (response.take("ListVersions", "next_from_version") or 0) == find_next(page))
            self.later_pages.append(page)
        elif response.has("pages.0"):
            call = "ListAuthorEntries"
            agree("proof", response.fields.pop("proof", None) is None)
            pages = [decode("AuthorEntriesPage", page) for page in response.take(call, "pages")]
            self.later_entries.append((pages, response.take(call, "next_before_page") or 0))
        elif response.has("checkpoint") and response.fields.keys() <= {"checkpoint", "consistency"}:
            call = "GetCheckpoint"
            self.checkpoints.append(
                (response.take_message(call, "checkpoint"), response.take_message(call, "consistency"))
            )
        elif isinstance(response.at("reason"), str) and response.has("code"):
            raise IncompleteProof(f"the node responded with the error {quoted(response.at('reason'))}, and no proof")
        else:
            missing = next((call for path, call in MISSING_CALLS.items() if response.has(path)), CALLS_WITH_PROOFS)
            raise IncompleteProof(f"this response has no complete proof: call {missing}")

    def join(self) -> dict[str, Any]:
        """The fields of the ProofFile, without the genesis and later pages."""
        other = self.checkpoints.pop() if self.paths and self.checkpoints else None
        is_one = len(self.proofs) + len(self.paths) + len(self.checkpoints) <= 1 and len(self.entries) <= 1
        need(is_one, "the file has a second proof or entry: save each in a file of its own")
        proof: dict[str, Any]
        if self.paths:
            proof = {"receipt": self.make_receipt(other)}
        elif self.checkpoints:
            [(checkpoint, consistency)] = self.checkpoints
            path = consistency.path if consistency else []
            proof = {"consistency": Message(checkpoint=checkpoint, path=path, epoch_changes=[])}
        elif self.proofs:
            [proof] = self.proofs
        elif self.entries:
            raise IncompleteProof("an entry alone has no proof: append the response of GetReceipt")
        elif self.later_pages:
            raise IncompleteProof(
                "a later page alone has no proof: append the response of ListVersions without from_version"
            )
        elif self.later_entries:
            raise IncompleteProof(
                "later pages alone have no proof: append the response of ListAuthorEntries without before_page"
            )
        else:
            raise IncompleteProof(
                f"the file has only the genesis or changes of members, and no complete proof: call {CALLS_WITH_PROOFS}"
            )
        for entry, claims in self.entries:
            need("receipt" in proof, "the response of GetEntry belongs with that of GetReceipt or GetInclusionProof")
            cairn_claims.check_entry(entry, claims, proof["receipt"], self.unproven)
            agree("entry.entry.body", entry.entry.body in (b"", proof.setdefault("body", entry.entry.body)))
        agree("page", "kv" in proof or not self.later_pages)
        agree("pages", "author_entries" in proof or not self.later_entries)
        if "author_entries" in proof:
            self.append_entries(proof["author_entries"])
        return proof

    def append_entries(self, proof: Message) -> None:
        """Appends the pages in the later responses of ListAuthorEntries to the proof in the first response."""
        next_page = 0
        for pages, stated in [([], self.next_before_page), *self.later_entries]:
            proof.pages += pages
            is_complete = not proof.pages or cairn_author_entries.reaches_back(proof.pages[-1], proof.from_ms)
            next_page = 0 if is_complete else cairn_author_entries.page_number(proof.pages[-1].page)
            agree("next_before_page", stated == next_page)
        if next_page:
            advice = f'append the response of ListAuthorEntries with {{"before_page": {next_page}}}'
            raise IncompleteProof(f"the list is not complete: {advice}")

    def make_receipt(self, other: tuple[Message, Message | None] | None) -> Message:
        """A Receipt of GetInclusionProof's response, under the checkpoint that its path leads to."""
        if not self.entries:
            raise IncompleteProof(
                "a path alone proves nothing: call GetReceipt, or append the response of GetEntry for the same entry"
            )
        [(path, newest)], [(entry, _)] = self.paths, self.entries
        agree("entry.leaf_index", entry.leaf_index == path.leaf_index)
        if other and other[1]:
            self.unproven.add("consistency")
        checkpoints = [checkpoint for checkpoint in (other[0] if other else None, newest) if checkpoint]
        leaf = hash_leaf(path.parent_hash, entry.entry)
        for checkpoint in checkpoints:
            header = decode("Header", checkpoint.header)
            if is_in_tree(leaf, path.leaf_index, header.tree_size, path.path, header.log_root, sha256):
                if any(unused != checkpoint for unused in checkpoints):
                    self.unproven.add("checkpoint")
                return Message(**vars(entry.entry), inclusion=path, checkpoint=checkpoint, epoch_changes=[])
        # A wrong path looks the same as one for another size.
        raise IncompleteProof(
            "the path leads from the entry to no checkpoint in the file, so nothing is proven: call GetReceipt. "
            "For a path to an earlier tree_size, append the response of GetCheckpoint that has this size"
        )

    def add_changes(self, parts: list[Message]) -> None:
        """Appends to each part of the proof those changes of members that its checkpoint needs and it lacks."""
        by_epoch = {change.next_members.epoch: change for change in self.changes}
        added_bytes = 0
        for part in parts:
            for known in range(len(part.epoch_changes), decode("Header", part.checkpoint.header).epoch):
                if known + 1 not in by_epoch:
                    advice = f'append the response of GetEpochChanges for {{"known_epoch": {known}}} to the file'
                    raise IncompleteProof(f"this response can only be verified with the changes of members: {advice}")
                part.epoch_changes.append(by_epoch[known + 1])
                added_bytes += len(by_epoch[known + 1].raw)
                need(added_bytes <= MAX_ADDED_BYTES, "the proof needs more than 16 MiB of changes of members")
        proven = dict(enumerate(max((part.epoch_changes for part in parts), key=len), 1))
        for change in self.changes:
            own = proven.get(change.next_members.epoch)
            agree("epoch_changes", own is None or own.next_members == change.next_members)
            # Another node can have other cosignatures of the same change.
            if own != change:
                self.unproven.add("epoch_changes")


@functools.lru_cache(maxsize=1)
def hash_genesis(genesis: bytes) -> bytes:
    return domain("cairn v1 genesis", genesis)


def find_next(page: Message) -> int:
    """from_version of the page after this one."""
    return max(int(page.versions[-1].state.version) - 1, 0) if page.versions else 0


def read_acts(response: Response, receipt: Message, proof: dict[str, Any]) -> None:
    """Adds the range in the response of ListOrders to the proof. Only the range of an empty log may be missing."""
    log = receipt.proof.value
    acts = decode("ActRange", response.take("ListOrders", "range") or b"")
    need(acts.raw or not log, "the list is not complete: the response of ListOrders lacks its range of acts")
    agree("range", receipt.namespace == cairn_acts.NAMESPACE and cairn_acts.is_in_log(log, acts))
    agree("range", proof.setdefault("acts", acts) == acts)
    agree("is_authority", not log or response.at("is_authority") is not False)


def check_repeated_value(response: Response, receipt: Message) -> None:
    """Most responses with a map receipt repeat the proven value, or add to it."""
    value = receipt.proof.value
    for call, name, namespace in (("GetStatus", "state", "code"), ("GetLottery", "lottery", "lottery")):
        if name in response.fields:
            agree(name, (receipt.namespace, value or None) == (namespace, response.take(call, name)))


def read(text: bytes) -> Reader:
    reader = Reader()
    objects = read_objects(text)
    for number, fields in enumerate(objects, 1):
        try:
            reader.add(Response(fields))
        except IncompleteProof as error:
            place = f"response {number} of {len(objects)}: " if len(objects) > 1 else ""
            raise IncompleteProof(f"{place}{error}") from None
    return reader


def parts_of(proof: dict[str, Any]) -> list[Message]:
    """The parts of a ProofFile that have a checkpoint: the proof, or the pages of a name."""
    versions = proof["past"].versions if proof.get("past") else proof.get("kv")
    return list(versions.pages) if versions else [proof[kind] for kind in PROOFS if proof.get(kind)]


def open_responses(text: bytes) -> Saved:
    """The proof that the responses in a file make. They can be in any order, except for later pages."""
    reader = read(text)
    proof = reader.join()
    if not reader.geneses:
        raise IncompleteProof("this response can only be verified with the genesis: append the response of GetGenesis")
    agree("genesis", len(set(reader.geneses)) == 1)
    parts = parts_of(proof)
    need(parts, "the proof has no page")
    reader.add_changes(parts + reader.later_pages)

    def encode_versions(versions: Message, later_pages: list[Message]) -> bytes:
        pages = [encode("KvPage", vars(page)) for page in versions.pages + later_pages]
        return encode("KvProof", vars(versions) | {"pages": pages})

    def make_file(later_pages: list[Message]) -> Message:
        fields = proof | {"genesis": reader.geneses[0]}
        for kind in ("receipt", "map_receipt", "applicant", "consistency", "author_entries"):
            if kind in proof:
                fields[kind] = encode(MESSAGES["ProofFile"][kind].type, vars(proof[kind]))
        if "kv" in proof:
            fields["kv"] = encode_versions(proof["kv"], later_pages)
        if "past" in proof:
            versions = encode_versions(proof["past"].versions, [])
            fields["past"] = encode("PastProof", vars(proof["past"]) | {"versions": versions})
        return decode("ProofFile", encode("ProofFile", fields))

    file = make_file(reader.later_pages)
    return Saved(file, reader.claims, make_file([]) if reader.later_pages else file, reader.unproven)
