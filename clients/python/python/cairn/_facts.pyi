# tools/generate writes this file from the Rust types in ledger/json. Do not edit it.

from __future__ import annotations

from typing import Any, Literal, TypedDict

from typing_extensions import NotRequired


class ActFacts(TypedDict):
    """One act."""

    index: int
    """The position in the authority's log, from 0."""
    kind: str
    """What happened, such as `ordered`."""
    leaf_index: int
    """The leaf of the entry that caused the act."""
    timestamp_ms: int
    """The ledger time of that entry."""
    region: str
    """The region's name."""
    order_id: str
    """The id of the order, or empty."""
    reason: str
    """The reason of the order, or empty."""
    codes: int
    """The number of health codes that the act concerns."""


class ActsPeriod(TypedDict):
    """A period of ledger time, in milliseconds since 1970."""

    from_ms: int
    """The start, or 0 for the beginning of the ledger."""
    to_ms: int | None
    """The end (exclusive). Null if the period ends with the certificate."""


class AuthorEntryFacts(TypedDict):
    """An entry that the author has signed or approved."""

    leaf_index: int
    """The entry's index in the log."""
    timestamp_ms: int
    """The timestamp of the entry's block, in milliseconds since 1970."""
    entry_id: str
    """The entry's id."""
    entry_kind: str
    """The kind of the entry, such as "transaction"."""
    is_approval: bool
    """Whether the author has only approved another author's entry."""
    signed_by: str
    """The key of the entry's own author."""
    subject: str
    """The subject in the entry's envelope, or empty."""
    body_hash: str
    """The hash of the entry's body."""


class CodeFacts(TypedDict):
    """The status of a health code."""

    code: str
    """The health code."""
    effective_status: Literal["green", "yellow", "red", "expired", "not-valid-yet", "never-issued", "unknown"]
    """The status of the health code at `at_ms`, taking lapse and expiry into account. The status "unknown" means that only a later release can read the stored state."""
    recorded_status: str | None
    """The stored status, which may have lapsed or expired."""
    at_ms: int | None
    """The time for which `effective_status` holds."""
    effective_until_ms: int | None
    """When `effective_status` changes without another entry."""
    region: str | None
    """The code's region."""
    set_by: Literal["issue", "order", "lapse", "check-ins"] | None
    """What set the code's status."""
    set_by_order: str | None
    """The order that set the status, unless that order is no longer in effect."""
    ended_order: str | None
    """The order that lapsed, or from which check-ins released the code."""
    released_at_leaf: int | None
    """The check-in that released the code."""


class CosignerFacts(TypedDict):
    """One member's cosignature."""

    institution: str
    """The member."""
    role: str
    """The member's role."""
    cosigned_at_ms: int
    """When the member cosigned, by the member's own clock."""


CreatedPass = TypedDict(
    "CreatedPass",
    {
        "pass": str,
        "bytes": int,
        "code": str,
        "status": str,
        "effective_status": str,
        "region": str,
        "valid_until_ms": int,
        "height": int,
        "latest_as_of_ms": int,
    },
)


class GateVerdict(TypedDict):
    """A gate's verdict."""

    verdict: Literal["accepted", "rejected"]
    """The gate's decision."""
    age_ms: NotRequired[int]
    """The time since the pass was the latest, by the gate's clock."""
    chain_id: NotRequired[str]
    """The ledger of the code."""
    code: NotRequired[str]
    """The health code."""
    detect_only: NotRequired[bool]
    """Whether the ledger's policy only detects conflicting histories, or an earlier one did."""
    effective_status: NotRequired[str]
    """The present status, in the words of a code's proof."""
    height: NotRequired[int]
    """The certified block."""
    latest_as_of_ms: NotRequired[int]
    """Until when nothing newer was certified."""
    message: NotRequired[str]
    """Why the pass was rejected, for people."""
    paper: NotRequired[bool]
    """Whether the pass is marked as paper."""
    reason: NotRequired[str]
    """Why the pass was rejected, as a stable name."""
    region: NotRequired[str]
    """The region that issued the code."""
    rejected_by: NotRequired[list[str]]
    """Regions that do not recognise the order which set the status."""
    status: NotRequired[str]
    """The present status. Empty before and after the validity of the code."""
    valid_until_ms: NotRequired[int]
    """The end of the code's validity."""


class LoggedWrite(TypedDict):
    """One write of an entry of the log."""

    name_hash: str
    """The hash of the author's id and the name."""
    position: int | None
    """The position of the write in the transaction, from 0. Null if the entry is a "named-value"."""
    is_public: bool
    """Whether everybody may read the name and the value."""
    is_deletion: bool
    """Whether the write deletes the name. A deletion has no value."""
    name: str | None
    """The name. Null if it is withheld or erased, and in the receipt of a transaction."""
    version: int | None
    """The version number. Null for a "named-value" whose body is missing."""
    value: str | None
    """The value in hex, if the name is shown."""
    text: str | None
    """The value as text, if it is valid UTF-8."""
    reason: str | None
    """The reason for a deletion, if the author gave one and the name is shown."""
    state: Literal["present", "withheld", "erased", "deleted", "not-requested"]
    """Like the entry's `body_state`, for this value. A deletion has no value, and its state is "deleted"."""


class NamedValueFacts(TypedDict):
    """The value in a "named-value", and whether it still holds."""

    standing: Literal["may-be-replaced", "rejected"]
    """An entry does not show whether a value is still current: read the name for that. The value of a rejected entry never took effect."""
    remark: str
    """A sentence that explains the standing. Show it before the value."""
    latest_version: int | None
    """Null, because an entry does not prove the latest version."""
    name: str | None
    """The name. Null without the body."""
    version: int | None
    """The number of this version. Null without the body."""
    text: str | None
    """The value, if the body is shown and the value is valid UTF-8."""


class NamedVersion(TypedDict):
    """A name and its latest version."""

    name: str
    """The name."""
    version: int
    """The number of the latest version, or 0 if the name was never written."""
    state: Literal["present", "withheld", "erased", "deleted", "absent", "no-author"]
    """The state "withheld" means that the value is restricted, and that the node did not return it. The state "no-author" means that no author has this id."""
    value: str | None
    """The value in hex. Null unless the state is "present"."""
    text: str | None
    """The value as text, if it is valid UTF-8."""
    reason: str | None
    """Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown."""
    is_public: bool | None
    """Whether everybody may read the value."""
    commitment: str | None
    """The hash of the name, the version and the value."""
    entry_id: str | None
    """The entry that wrote the version."""
    leaf_index: int | None
    """The entry's index in the log."""
    timestamp_ms: int | None
    """The timestamp of the entry's block, in milliseconds since 1970."""
    position: int | None
    """The position of the write in the transaction, from 0. Null if the entry is a "named-value"."""
    approved_by: str | None
    """The key with which the author's approver co-signed the entry."""
    signed_by: str | None
    """The key with which the author signed the entry."""
    erased_at_leaf: int | None
    """The leaf of the erasure, if the value is erased."""


class NotShown(TypedDict):
    """A limit of a proof."""

    key: str
    """A stable name."""
    text: str
    """A sentence for people."""


class OtherLottery(TypedDict):
    """Another lottery of the organiser."""

    lottery_id: str
    """The lottery's id."""
    title: str
    """The lottery's title."""
    is_drawn: bool | None
    """Whether the lottery is drawn. Null if that is unknown."""


class PartyFacts(TypedDict):
    """Somebody who has a part in the seed."""

    party: str
    """The kind of party, such as "institution" or "notary"."""
    name: str | None
    """The party's name, if it is known."""


class PeriodFacts(TypedDict):
    """The time during which a version certainly held, by the members' clocks. Both ends are included."""

    version: int
    """The version number, or 0 for the time before the name was written."""
    state: Literal["present", "withheld", "erased", "deleted", "absent"]
    """The state of that version."""
    from_ms: int
    """The start, in milliseconds since 1970. If it is after the end, the proof shows no time at which the version certainly held."""
    until_ms: int | None
    """The end. Null if a later version has replaced this one, and the proof does not show when."""


ReplacementFacts = TypedDict(
    "ReplacementFacts",
    {
        "from": str,
        "to": str,
        "after_others": bool,
        "after_hearing": bool,
        "hearing_ms": int | None,
        "at_ms": int | None,
        "leaf_index": int | None,
        "document_hash": str | None,
    },
)


class SignerFacts(TypedDict):
    """A key that has signed an entry."""

    public_key: str
    """The key."""
    purpose: Literal["author", "approval"]
    """Why the key has signed."""


class SourceFacts(TypedDict):
    """The entry that recorded something, as far as the proof shows it."""

    at_ms: int | None
    """The timestamp of the entry's block."""
    leaf_index: int | None
    """The entry's index in the log."""
    document_hash: str | None
    """The hash of the document that the entry refers to."""


class TransactionFacts(TypedDict):
    """Whether the values of an entry still hold."""

    standing: Literal["may-be-replaced", "rejected"]
    """An entry does not show whether a value is still current: read the name for that. The value of a rejected entry never took effect."""
    remark: str
    """A sentence that explains the standing. Show it before the value."""
    latest_version: int | None
    """Null, because an entry does not prove the latest version."""


class VersionFacts(TypedDict):
    """One proven version of a name."""

    version: int
    """The version number, starting at 1."""
    state: Literal["present", "withheld", "erased", "deleted"]
    """The state "withheld" means that the value is restricted, and that the node did not return it."""
    value: str | None
    """The value. Null unless the state is "present"."""
    text: str | None
    """The value as text, if it is valid UTF-8."""
    reason: str | None
    """Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown."""
    is_public: bool
    """Whether everybody may read the value."""
    commitment: str
    """The hash of the name, the version and the value."""
    entry_id: str
    """The entry that wrote the version."""
    leaf_index: int
    """The entry's index in the log."""
    timestamp_ms: int
    """The timestamp of the entry's block, in milliseconds since 1970."""
    position: int | None
    """The position of the write in the transaction, from 0. Null if the entry is a "named-value"."""
    approved_by: str | None
    """The key with which the author's approver co-signed the entry. Null if the author has no approver."""
    signed_by: str
    """The key with which the author signed the entry."""
    erased_at_leaf: int | None
    """The leaf of the erasure, if the value is erased."""


class VoidedAttempt(TypedDict):
    """An attempt that the members have voided."""

    attempt: int
    """The attempt, from 1."""
    reason: str | None
    """The reason, if the proof shows it."""
    was_drawn: bool | None
    """Whether the attempt had a result, if the proof shows that."""


class WriteFacts(TypedDict):
    """One write of an entry."""

    name_hash: str
    """The hash of the author's id and the name."""
    position: int | None
    """The position of the write in the transaction, from 0. Null if the entry is a "named-value"."""
    is_public: bool
    """Whether everybody may read the name and the value."""
    is_deletion: bool
    """Whether the write deletes the name. A deletion has no value."""
    name: str | None
    """The name. Null if it is withheld or erased, and in the receipt of a transaction."""
    version: int | None
    """The version number. Null for a "named-value" whose body is missing."""
    value: str | None
    """The value in hex, if the name is shown."""
    text: str | None
    """The value as text, if it is valid UTF-8."""
    reason: str | None
    """The reason for a deletion, if the author gave one and the name is shown."""


class Acts(TypedDict):
    """The acts in a verified file."""

    total: int
    """The number of acts in the authority's log."""
    is_complete: bool
    """Whether `listed` has all of them."""
    period: ActsPeriod | None
    """The period whose acts are all in `listed`. Null if the file proves no period."""
    listed: list[ActFacts]
    """Consecutive acts. The first and the last one may be outside the period."""


class ApplicantResult(TypedDict):
    """An applicant's result."""

    verdict: Literal[
        "not-drawn-yet",
        "won",
        "promoted",
        "waiting",
        "not-won",
        "struck",
        "vacated",
        "renounced",
        "removed",
        "annulled",
        "voided",
    ]
    """What became of the row."""
    number: int
    """The row's number on the office's list."""
    tier: int
    """The tier of the rank, from 0."""
    tier_name: str
    """The tier's name."""
    round: int | None
    """The round, from 1, if the tiers are rounds."""
    position: int | None
    """The position in the order of choice, from 1."""
    contested: bool
    """Whether an objection against the row waits for a ruling."""
    contested_until_ms: int | None
    """The prize cannot be struck before this time."""
    prize: Literal["uncertified", "off-ledger", "redeemable", "lapsed", "redeemed", "unknown"] | None
    """The state of the prize. Null if the row has none."""
    redeem_until_ms: int | None
    """The last moment to redeem the prize."""
    redeemed_at_ms: int | None
    """When the prize was redeemed."""
    attempt: int
    """The attempt, from 1."""
    voided_attempts: list[VoidedAttempt]
    """The earlier attempts."""
    test_draw: bool
    """Whether this is a test draw, which gives nobody a prize."""
    unit: str | None
    """The unit that the row has now."""
    first_unit: str | None
    """The unit that the row chose first."""
    chose_as: int | None
    """The row's position among those who chose: 1 if the row chose before all others."""
    replacements: list[ReplacementFacts]
    """Each replacement of the row's unit."""
    replacements_known: bool
    """False if the lottery's edition does not record replacements."""
    absence: SourceFacts | None
    """The entry that recorded the winner as absent."""
    renunciation: SourceFacts | None
    """The entry that recorded that the winner gave up the prize."""
    batch: NotRequired[int]
    """The batch that publishes a winner, from 0."""
    choice_rank: NotRequired[int]
    """The rank in the order of choice, from 0."""
    is_last_attempt: NotRequired[bool]
    """Whether an annulled draw is the last."""
    place_on_waiting_list: NotRequired[int]
    """The place on the waiting list, from 1."""
    published: NotRequired[bool]
    """Whether that batch is published."""
    rank: NotRequired[int]
    """The rank in the tier, from 0."""
    removed_at_ms: NotRequired[int]
    """When a correction removed the row."""


class CertificateFacts(TypedDict):
    """The members' cosignatures of a state of the ledger. Times are in milliseconds since 1970."""

    height: int
    """The height of the certified block."""
    tree_size: int
    """The number of entries in the log."""
    epoch: int
    """The epoch of the members that certified the block."""
    header_hash: str
    """The hash of the certified header."""
    certified_by_ms: int
    """The time by which the block existed, according to the cosigners' clocks."""
    latest_as_of_ms: int
    """The time up to which nothing newer was certified. If that time is long ago, the node is behind."""
    detect_only: bool
    """Whether the ledger's quorum policy only detects forks, now or in an earlier epoch."""
    cosigners: list[CosignerFacts]
    """The members that cosigned."""


class LoggedEntry(TypedDict):
    """An entry of the log. The entry is proven, but `height` and `timestamp_ms` come from the node and are not proven."""

    kind: Literal["entry"]
    """The kind of the proof."""
    entry_id: str
    """The entry's id."""
    leaf_index: int
    """The entry's index in the log."""
    entry_kind: str
    """The kind of the entry, such as "status-order"."""
    envelope: dict[str, Any]
    """The entry's `Envelope`."""
    signers: list[SignerFacts]
    """The author and the approvers."""
    body: dict[str, Any] | None
    """The body. Null if it is restricted or erased."""
    certificate: CertificateFacts
    """The certificate of the proof."""
    author_id: str | None
    """The author's proven id, which stays the same when the author's key is rotated."""
    body_state: Literal["present", "withheld", "erased", "not-requested"]
    """The state "erased" is proven. However, a node could report an erased body as "withheld"."""
    height: int
    """The height of the entry's block."""
    timestamp_ms: int
    """The timestamp of the entry's block, in milliseconds since 1970."""
    named_value: NotRequired[NamedValueFacts]
    """Present only for a "named-value"."""
    transaction: NotRequired[TransactionFacts]
    """Present only for a transaction."""
    writes: NotRequired[list[LoggedWrite] | None]
    """The writes to the author's register. Present only for a "named-value" or a transaction. Null if the transaction's body is missing."""


class OtherLotteries(TypedDict):
    """The organiser's other lotteries."""

    count: int | None
    """How many there are. Null if that is unknown."""
    lotteries: list[OtherLottery]
    """The lotteries. Before edition 6, only those whose draws are not certified."""
    concurrent: NotRequired[list[OtherLottery]]
    """Before edition 6, the further lotteries that ran at the same time. Absent if none is known."""


class ProvenApplicantFacts(TypedDict):
    """The facts that a proof establishes, and the ledger that they belong to."""

    chain_id: str
    """The ledger's chain id."""
    ledger: str
    """The ledger's name."""
    kind: Literal["applicant"]
    """The kind of the proof."""
    lottery_id: str
    """The lottery."""
    serial: int
    """The row."""
    result: ApplicantResult
    """The row's result."""
    tiers: list[int]
    """The tiers that the row entered, in order."""
    place: dict[str, Any]
    """The row's stored `PlaceState`."""
    lottery: dict[str, Any]
    """The stored `LotteryState`, in brief."""
    attempt: int
    """The attempt, from 1."""
    voided_attempts: list[VoidedAttempt]
    """The earlier attempts."""
    test_draw: bool
    """Whether this is a test draw, which gives nobody a prize."""
    seed_source: str
    """Where the seed comes from: "public-beacon", "private-beacon" or "closed"."""
    could_know: list[PartyFacts]
    """Who together could know the result in advance."""
    could_choose: list[PartyFacts]
    """Who together could have chosen the result."""
    one_institution_could_choose: bool | None
    """Whether one institution could have chosen the result. Null if the proof does not show that."""
    influence: str
    """A sentence that states who could know or choose the result."""
    other_lotteries: OtherLotteries
    """The organiser's other real lotteries that ran at the same time, or are not certified."""
    listed_units: int | None
    """The number of units on the committed list."""
    postponements: int
    """How often a period was extended because its first block was backdated."""
    certificate: CertificateFacts
    """The certificate of the proof."""
    not_shown: list[NotShown]
    """What the proof does not show."""
    acts: NotRequired[Acts]
    """The acts of an authority, if the file proves the authority's log."""
    unproven_fields: NotRequired[list[str]]
    """If the file has saved responses, the fields that their proof does not cover."""


class ProvenAuthorEntriesFacts(TypedDict):
    """The facts that a proof establishes, and the ledger that they belong to."""

    chain_id: str
    """The ledger's chain id."""
    ledger: str
    """The ledger's name."""
    kind: Literal["author-entries"]
    """The kind of the proof."""
    author: str
    """The author's id."""
    author_name: str
    """The author's name."""
    author_revoked: bool
    """Whether the author's key is revoked now."""
    from_ms: int
    """The start of the covered period, in milliseconds since 1970."""
    to_ms: int | None
    """The end of the covered period (exclusive). Null if the list ends with the certificate."""
    proven_from_leaf: int | None
    """The first leaf of edition 11, if the requested period began earlier. The list does not cover earlier entries."""
    entries: list[AuthorEntryFacts]
    """The entries, in log order."""
    certificate: CertificateFacts
    """The certificate of the proof."""
    not_shown: list[NotShown]
    """What the proof does not show."""
    acts: NotRequired[Acts]
    """The acts of an authority, if the file proves the authority's log."""
    unproven_fields: NotRequired[list[str]]
    """If the file has saved responses, the fields that their proof does not cover."""


class ProvenCheckpointFacts(TypedDict):
    """The facts that a proof establishes, and the ledger that they belong to."""

    chain_id: str
    """The ledger's chain id."""
    ledger: str
    """The ledger's name."""
    kind: Literal["checkpoint"]
    """The kind of the proof."""
    certificate: CertificateFacts
    """The certificate of the proof."""
    not_shown: list[NotShown]
    """What the proof does not show."""
    acts: NotRequired[Acts]
    """The acts of an authority, if the file proves the authority's log."""
    unproven_fields: NotRequired[list[str]]
    """If the file has saved responses, the fields that their proof does not cover."""


class ProvenConsistencyFacts(TypedDict):
    """The facts that a proof establishes, and the ledger that they belong to."""

    chain_id: str
    """The ledger's chain id."""
    ledger: str
    """The ledger's name."""
    kind: Literal["consistency"]
    """The kind of the proof."""
    extends: bool
    """Whether the log extends the log at the held checkpoint. If false, the proof shows a fork, a rollback, or a disaster recovery that dropped the held block, and the other facts are absent."""
    acts: NotRequired[Acts]
    """The acts of an authority, if the file proves the authority's log."""
    certificate: NotRequired[CertificateFacts]
    """The certificate of the proof."""
    held: NotRequired[CertificateFacts]
    """The certificate of the held checkpoint."""
    not_shown: NotRequired[list[NotShown]]
    """What the proof does not show."""
    unproven_fields: NotRequired[list[str]]
    """If the file has saved responses, the fields that their proof does not cover."""


class ProvenEntryFacts(TypedDict):
    """The facts that a proof establishes, and the ledger that they belong to."""

    chain_id: str
    """The ledger's chain id."""
    ledger: str
    """The ledger's name."""
    kind: Literal["entry"]
    """The kind of the proof."""
    entry_id: str
    """The entry's id."""
    leaf_index: int
    """The entry's index in the log."""
    entry_kind: str
    """The kind of the entry, such as "status-order"."""
    envelope: dict[str, Any]
    """The entry's `Envelope`."""
    signers: list[SignerFacts]
    """The author and the approvers."""
    body: dict[str, Any] | None
    """The body. Null if it is restricted or erased."""
    certificate: CertificateFacts
    """The certificate of the proof."""
    not_shown: list[NotShown]
    """What the proof does not show."""
    acts: NotRequired[Acts]
    """The acts of an authority, if the file proves the authority's log."""
    named_value: NotRequired[NamedValueFacts]
    """Present only for a "named-value"."""
    transaction: NotRequired[TransactionFacts]
    """Present only for a transaction."""
    unproven_fields: NotRequired[list[str]]
    """If the file has saved responses, the fields that their proof does not cover."""
    writes: NotRequired[list[WriteFacts] | None]
    """The writes to the author's register. Present only for a "named-value" or a transaction. Null if the transaction's body is missing."""


class ProvenMapFacts(TypedDict):
    """The facts that a proof establishes, and the ledger that they belong to."""

    chain_id: str
    """The ledger's chain id."""
    ledger: str
    """The ledger's name."""
    kind: Literal["map"]
    """The kind of the proof."""
    namespace: str
    """The namespace of the key."""
    key: str
    """The key, in hex."""
    value: dict[str, Any] | str | None
    """The proven value: the stored message, or hex digits if the value is no message. Null if the key has no value. For a health code, read `effective_status`."""
    certificate: CertificateFacts
    """The certificate of the proof."""
    not_shown: list[NotShown]
    """What the proof does not show."""
    acts: NotRequired[Acts]
    """The acts of an authority, if the file proves the authority's log."""
    at_ms: NotRequired[int | None]
    """The time for which `effective_status` holds."""
    attempt: NotRequired[int]
    """The attempt, from 1."""
    code: NotRequired[str]
    """The health code."""
    could_choose: NotRequired[list[PartyFacts]]
    """Who together could have chosen the result."""
    could_know: NotRequired[list[PartyFacts]]
    """Who together could know the result in advance."""
    effective_status: NotRequired[
        Literal["green", "yellow", "red", "expired", "not-valid-yet", "never-issued", "unknown"]
    ]
    """The status of the health code at `at_ms`, taking lapse and expiry into account. The status "unknown" means that only a later release can read the stored state."""
    effective_until_ms: NotRequired[int | None]
    """When `effective_status` changes without another entry."""
    ended_order: NotRequired[str | None]
    """The order that lapsed, or from which check-ins released the code."""
    influence: NotRequired[str]
    """A sentence that states who could know or choose the result."""
    listed_units: NotRequired[int | None]
    """The number of units on the committed list."""
    one_institution_could_choose: NotRequired[bool | None]
    """Whether one institution could have chosen the result. Null if the proof does not show that."""
    other_lotteries: NotRequired[OtherLotteries]
    """The organiser's other real lotteries that ran at the same time, or are not certified."""
    postponements: NotRequired[int]
    """How often a period was extended because its first block was backdated."""
    recorded_status: NotRequired[str | None]
    """The stored status, which may have lapsed or expired."""
    region: NotRequired[str | None]
    """The code's region."""
    released_at_leaf: NotRequired[int | None]
    """The check-in that released the code."""
    seed_source: NotRequired[str]
    """Where the seed comes from: "public-beacon", "private-beacon" or "closed"."""
    set_by: NotRequired[Literal["issue", "order", "lapse", "check-ins"] | None]
    """What set the code's status."""
    set_by_order: NotRequired[str | None]
    """The order that set the status, unless that order is no longer in effect."""
    states: NotRequired[list[dict[str, Any]]]
    """All states of a health code, if the proof has its history."""
    test_draw: NotRequired[bool]
    """Whether this is a test draw, which gives nobody a prize."""
    unproven_fields: NotRequired[list[str]]
    """If the file has saved responses, the fields that their proof does not cover."""
    voided_attempts: NotRequired[list[VoidedAttempt]]
    """The earlier attempts."""


class ProvenNameFacts(TypedDict):
    """The facts that a proof establishes, and the ledger that they belong to."""

    chain_id: str
    """The ledger's chain id."""
    ledger: str
    """The ledger's name."""
    kind: Literal["kv"]
    """The kind of the proof."""
    author: str
    """The author's id."""
    author_name: str | None
    """The author's name. Null if no author has this id."""
    author_revoked: bool
    """Whether the author's key is revoked. If the key was stolen, the thief may have written the value."""
    approver: str | None
    """The id of the approver, who is required to co-sign every version and has done so. Null if there is no approver."""
    approver_name: str | None
    """The approver's name."""
    name: str
    """The name."""
    version: int
    """The number of the latest version, or 0 if the name was never written."""
    state: Literal["present", "withheld", "erased", "deleted", "absent", "no-author"]
    """The state "withheld" means that the value is restricted, and that the node did not return it. The state "no-author" means that no author has this id."""
    value: str | None
    """The value in hex. Null unless the state is "present"."""
    text: str | None
    """The value as text, if it is valid UTF-8."""
    reason: str | None
    """Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown."""
    is_public: bool | None
    """Whether everybody may read the value."""
    commitment: str | None
    """The hash of the name, the version and the value."""
    entry_id: str | None
    """The entry that wrote the version."""
    leaf_index: int | None
    """The entry's index in the log."""
    timestamp_ms: int | None
    """The timestamp of the entry's block, in milliseconds since 1970."""
    position: int | None
    """The position of the write in the transaction, from 0. Null if the entry is a "named-value"."""
    approved_by: str | None
    """The key with which the author's approver co-signed the entry."""
    signed_by: str | None
    """The key with which the author signed the entry."""
    erased_at_leaf: int | None
    """The leaf of the erasure, if the value is erased."""
    versions: list[VersionFacts]
    """The proven versions, from the oldest to the latest."""
    has_all_versions: bool
    """Whether the proven versions start at version 1."""
    certificate: CertificateFacts
    """The certificate of the proof."""
    not_shown: list[NotShown]
    """What the proof does not show."""
    acts: NotRequired[Acts]
    """The acts of an authority, if the file proves the authority's log."""
    unproven_fields: NotRequired[list[str]]
    """If the file has saved responses, the fields that their proof does not cover."""


class ProvenPastFacts(TypedDict):
    """The facts that a proof establishes, and the ledger that they belong to."""

    chain_id: str
    """The ledger's chain id."""
    ledger: str
    """The ledger's name."""
    kind: Literal["kv-past"]
    """The kind of the proof."""
    author: str
    """The author's id."""
    author_name: str | None
    """The author's name. Null if no author has this id."""
    author_revoked: bool
    """Whether the author's key is revoked now. If the key was stolen, the thief may have written the value."""
    approver: str | None
    """The id of the approver, who is required to co-sign every version and has done so. Null if there is no approver."""
    approver_name: str | None
    """The approver's name."""
    name: str
    """The name."""
    at_ms: int | None
    """The time that the reader asked about, in milliseconds since 1970."""
    requested_version: int | None
    """The number of the version that the reader asked for."""
    version: int
    """The number of the version that answers the question, or 0 if there is none."""
    state: Literal[
        "present",
        "withheld",
        "erased",
        "deleted",
        "absent",
        "uncertain",
        "no-version",
        "not-covered",
        "no-question",
        "no-author",
    ]
    """The state of the version that answers the question. "uncertain" means that the time is between the bounds of a change, or after the certificate. "no-version" means that the name has no version with the requested number, and "not-covered" that the proof is about other versions."""
    value: str | None
    """The value in hex. Null unless the state is "present"."""
    text: str | None
    """The value as text, if it is valid UTF-8."""
    reason: str | None
    """Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown."""
    is_public: bool | None
    """Whether everybody may read the value."""
    commitment: str | None
    """The hash of the name, the version and the value."""
    entry_id: str | None
    """The entry that wrote the version."""
    leaf_index: int | None
    """The entry's index in the log."""
    timestamp_ms: int | None
    """The timestamp of the entry's block, in milliseconds since 1970."""
    position: int | None
    """The position of the write in the transaction, from 0. Null if the entry is a "named-value"."""
    approved_by: str | None
    """The key with which the author's approver co-signed the entry."""
    signed_by: str | None
    """The key with which the author signed the entry."""
    erased_at_leaf: int | None
    """The leaf of the erasure, if the value is erased."""
    versions: list[VersionFacts]
    """The version that answers the question, or the candidates of an uncertain answer, oldest first. Without a question, all versions in the proof."""
    may_be_absent: bool
    """Whether the answer is uncertain, and the name may not have been written yet."""
    may_be_later: bool
    """Whether the answer is uncertain, and a later version than the candidates may have held."""
    periods: list[PeriodFacts]
    """When each version in the proof certainly held, oldest first."""
    certificate: CertificateFacts
    """The certificate of the proof."""
    not_shown: list[NotShown]
    """What the proof does not show."""
    acts: NotRequired[Acts]
    """The acts of an authority, if the file proves the authority's log."""
    unproven_fields: NotRequired[list[str]]
    """If the file has saved responses, the fields that their proof does not cover."""


class ValuesFacts(TypedDict):
    """The latest versions of several names of one author, as they were under one certificate."""

    author: str
    """The author's id."""
    author_name: str
    """The author's name."""
    author_revoked: bool
    """Whether the author's key is revoked. If the key was stolen, the thief may have written a value."""
    approver: str | None
    """The id of the approver, who is required to co-sign every version. Null if there is no approver."""
    approver_name: str | None
    """The approver's name."""
    values: list[NamedVersion]
    """One item for each name, in the order of the request."""
    certificate: CertificateFacts
    """The certificate."""
