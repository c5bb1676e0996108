// tools/generate writes this file from the Rust types in ledger/json. Do not edit it.

export type Results =
  | ActFacts
  | Acts
  | ActsPeriod
  | ApplicantResult
  | AuthorEntryFacts
  | CertificateFacts
  | Change
  | ChangedVersion
  | CodeFacts
  | CosignerFacts
  | CreatedPass
  | GateVerdict
  | ListedValue
  | ListingSummary
  | LoggedEntry
  | LoggedWrite
  | NamedValueFacts
  | NamedVersion
  | NotShown
  | OtherLotteries
  | OtherLottery
  | PartyFacts
  | PeriodFacts
  | ProvenApplicantFacts
  | ProvenAuthorEntriesFacts
  | ProvenCheckpointFacts
  | ProvenConsistencyFacts
  | ProvenEntryFacts
  | ProvenMapFacts
  | ProvenNameFacts
  | ProvenPastFacts
  | ReplacementFacts
  | SignerFacts
  | SourceFacts
  | Status
  | TransactionFacts
  | ValuesFacts
  | VersionFacts
  | VoidedAttempt
  | WriteFacts
  | Written;

/**
 * One act.
 */
export interface ActFacts {
  /**
   * The position in the authority's log, from 0.
   */
  index: number;
  /**
   * What happened, such as `ordered`.
   */
  kind: string;
  /**
   * The leaf of the entry that caused the act.
   */
  leaf_index: number;
  /**
   * The ledger time of that entry.
   */
  timestamp_ms: number;
  /**
   * The region's name.
   */
  region: string;
  /**
   * The id of the order, or empty.
   */
  order_id: string;
  /**
   * The reason of the order, or empty.
   */
  reason: string;
  /**
   * The number of health codes that the act concerns.
   */
  codes: number;
}
/**
 * The acts in a verified file.
 */
export interface Acts {
  /**
   * The number of acts in the authority's log.
   */
  total: number;
  /**
   * Whether `listed` has all of them.
   */
  is_complete: boolean;
  /**
   * The period whose acts are all in `listed`. Null if the file proves no period.
   */
  period: ActsPeriod | null;
  /**
   * Consecutive acts. The first and the last one may be outside the period.
   */
  listed: ActFacts[];
}
/**
 * A period of ledger time, in milliseconds since 1970.
 */
export interface ActsPeriod {
  /**
   * The start, or 0 for the beginning of the ledger.
   */
  from_ms: number;
  /**
   * The end (exclusive). Null if the period ends with the certificate.
   */
  to_ms: number | null;
}
/**
 * An applicant's result.
 */
export interface ApplicantResult {
  /**
   * What became of the row.
   */
  verdict:
    | "not-drawn-yet"
    | "won"
    | "promoted"
    | "waiting"
    | "not-won"
    | "struck"
    | "vacated"
    | "renounced"
    | "removed"
    | "annulled"
    | "voided";
  /**
   * The row's number on the office's list.
   */
  number: number;
  /**
   * The tier of the rank, from 0.
   */
  tier: number;
  /**
   * The tier's name.
   */
  tier_name: string;
  /**
   * The round, from 1, if the tiers are rounds.
   */
  round: number | null;
  /**
   * The position in the order of choice, from 1.
   */
  position: number | null;
  /**
   * Whether an objection against the row waits for a ruling.
   */
  contested: boolean;
  /**
   * The prize cannot be struck before this time.
   */
  contested_until_ms: number | null;
  /**
   * The state of the prize. Null if the row has none.
   */
  prize: "uncertified" | "off-ledger" | "redeemable" | "lapsed" | "redeemed" | "unknown" | null;
  /**
   * The last moment to redeem the prize.
   */
  redeem_until_ms: number | null;
  /**
   * When the prize was redeemed.
   */
  redeemed_at_ms: number | null;
  /**
   * The attempt, from 1.
   */
  attempt: number;
  /**
   * The earlier attempts.
   */
  voided_attempts: VoidedAttempt[];
  /**
   * Whether this is a test draw, which gives nobody a prize.
   */
  test_draw: boolean;
  /**
   * The unit that the row has now.
   */
  unit: string | null;
  /**
   * The unit that the row chose first.
   */
  first_unit: string | null;
  /**
   * The row's position among those who chose: 1 if the row chose before all others.
   */
  chose_as: number | null;
  /**
   * Each replacement of the row's unit.
   */
  replacements: ReplacementFacts[];
  /**
   * False if the lottery's edition does not record replacements.
   */
  replacements_known: boolean;
  /**
   * The entry that recorded the winner as absent.
   */
  absence: SourceFacts | null;
  /**
   * The entry that recorded that the winner gave up the prize.
   */
  renunciation: SourceFacts | null;
  /**
   * The batch that publishes a winner, from 0.
   */
  batch?: number;
  /**
   * The rank in the order of choice, from 0.
   */
  choice_rank?: number;
  /**
   * Whether an annulled draw is the last.
   */
  is_last_attempt?: boolean;
  /**
   * The place on the waiting list, from 1.
   */
  place_on_waiting_list?: number;
  /**
   * Whether that batch is published.
   */
  published?: boolean;
  /**
   * The rank in the tier, from 0.
   */
  rank?: number;
  /**
   * When a correction removed the row.
   */
  removed_at_ms?: number;
}
/**
 * An attempt that the members have voided.
 */
export interface VoidedAttempt {
  /**
   * The attempt, from 1.
   */
  attempt: number;
  /**
   * The reason, if the proof shows it.
   */
  reason: string | null;
  /**
   * Whether the attempt had a result, if the proof shows that.
   */
  was_drawn: boolean | null;
}
/**
 * The replacement of a chosen unit.
 */
export interface ReplacementFacts {
  /**
   * The earlier unit.
   */
  from: string;
  /**
   * The new unit.
   */
  to: string;
  /**
   * Whether others had chosen in the meantime.
   */
  after_others: boolean;
  /**
   * Whether a hearing came before the replacement.
   */
  after_hearing: boolean;
  /**
   * The length of that hearing.
   */
  hearing_ms: number | null;
  /**
   * The timestamp of the entry's block.
   */
  at_ms: number | null;
  /**
   * The entry's index in the log.
   */
  leaf_index: number | null;
  /**
   * The hash of the document that the entry refers to.
   */
  document_hash: string | null;
}
/**
 * The entry that recorded something, as far as the proof shows it.
 */
export interface SourceFacts {
  /**
   * The timestamp of the entry's block.
   */
  at_ms: number | null;
  /**
   * The entry's index in the log.
   */
  leaf_index: number | null;
  /**
   * The hash of the document that the entry refers to.
   */
  document_hash: string | null;
}
/**
 * An entry that the author has signed or approved.
 */
export interface AuthorEntryFacts {
  /**
   * The entry's index in the log.
   */
  leaf_index: number;
  /**
   * The timestamp of the entry's block, in milliseconds since 1970.
   */
  timestamp_ms: number;
  /**
   * The entry's id.
   */
  entry_id: string;
  /**
   * The kind of the entry, such as "transaction".
   */
  entry_kind: string;
  /**
   * Whether the author has only approved another author's entry.
   */
  is_approval: boolean;
  /**
   * The key of the entry's own author.
   */
  signed_by: string;
  /**
   * The subject in the entry's envelope, or empty.
   */
  subject: string;
  /**
   * The hash of the entry's body.
   */
  body_hash: string;
}
/**
 * The members' cosignatures of a state of the ledger. Times are in milliseconds since 1970.
 */
export interface CertificateFacts {
  /**
   * The height of the certified block.
   */
  height: number;
  /**
   * The number of entries in the log.
   */
  tree_size: number;
  /**
   * The epoch of the members that certified the block.
   */
  epoch: number;
  /**
   * The hash of the certified header.
   */
  header_hash: string;
  /**
   * The time by which the block existed, according to the cosigners' clocks.
   */
  certified_by_ms: number;
  /**
   * The time up to which nothing newer was certified. If that time is long ago, the node is behind.
   */
  latest_as_of_ms: number;
  /**
   * Whether the ledger's quorum policy only detects forks, now or in an earlier epoch.
   */
  detect_only: boolean;
  /**
   * The members that cosigned.
   */
  cosigners: CosignerFacts[];
}
/**
 * One member's cosignature.
 */
export interface CosignerFacts {
  /**
   * The member.
   */
  institution: string;
  /**
   * The member's role.
   */
  role: string;
  /**
   * When the member cosigned, by the member's own clock.
   */
  cosigned_at_ms: number;
}
/**
 * One verified change of a register. Apply the change atomically, and store the cursor together with it.
 */
export interface Change {
  /**
   * The event "current" means that every change up to `latest_as_of_ms` has been delivered.
   */
  event: "write" | "erasure" | "key-change" | "revocation" | "current";
  /**
   * The author's id.
   */
  author: string;
  /**
   * The versions that one entry wrote or erased. An erased version is not necessarily the latest version of the name.
   */
  versions: ChangedVersion[];
  /**
   * The leaf of the entry that caused the change. Null for "current".
   */
  leaf_index: number | null;
  /**
   * The id of that entry.
   */
  entry_id: string | null;
  /**
   * For a write, the author's key.
   */
  signed_by: string | null;
  /**
   * For a write, the approver's key if the author has an approver.
   */
  approved_by: string | null;
  /**
   * For "current", the time up to which every change has been delivered.
   */
  latest_as_of_ms: number | null;
  /**
   * Pass this cursor to `watch` to resume after this change.
   */
  cursor: string;
  /**
   * The weakest evidence, since the watch began, that no change is missing.
   */
  rests_on: "two-indexes" | "one-index" | "log";
  /**
   * The institutions whose indexes were used.
   */
  indexes: string[];
  /**
   * The leaf from which the author's log proves that no change is missing. Null before edition 11.
   */
  proven_from_leaf: number | null;
}
/**
 * A version that was written or erased. The name hash and the leaf index together identify the version.
 */
export interface ChangedVersion {
  /**
   * The hash of the author's id and the name.
   */
  name_hash: string;
  /**
   * The name. Null if it is withheld or erased.
   */
  name: string | null;
  /**
   * The version number. Null for a restricted "named-value" whose body is missing.
   */
  version: number | null;
  /**
   * The state "withheld" means that the value is restricted, and that the node did not return it.
   */
  state: "present" | "withheld" | "erased" | "deleted";
  /**
   * The value. Null unless the state is "present".
   */
  value: string | null;
  /**
   * The value as text, if it is valid UTF-8.
   */
  text: string | null;
  /**
   * Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown.
   */
  reason: string | null;
  /**
   * Whether everybody may read the name and the value.
   */
  is_public: boolean;
  /**
   * The entry that wrote the version.
   */
  entry_id: string;
  /**
   * The entry's index in the log.
   */
  leaf_index: number;
  /**
   * The position of the write in the transaction, from 0. Null if the entry is a "named-value".
   */
  position: number | null;
  /**
   * The leaf of the erasure, if the value is erased.
   */
  erased_at_leaf: number | null;
}
/**
 * The status of a health code.
 */
export interface CodeFacts {
  /**
   * The health code.
   */
  code: string;
  /**
   * The status of the health code at `at_ms`, taking lapse and expiry into account. The status "unknown" means that only a later release can read the stored state.
   */
  effective_status: "green" | "yellow" | "red" | "expired" | "not-valid-yet" | "never-issued" | "unknown";
  /**
   * The stored status, which may have lapsed or expired.
   */
  recorded_status: string | null;
  /**
   * The time for which `effective_status` holds.
   */
  at_ms: number | null;
  /**
   * When `effective_status` changes without another entry.
   */
  effective_until_ms: number | null;
  /**
   * The code's region.
   */
  region: string | null;
  /**
   * What set the code's status.
   */
  set_by: "issue" | "order" | "lapse" | "check-ins" | null;
  /**
   * The order that set the status, unless that order is no longer in effect.
   */
  set_by_order: string | null;
  /**
   * The order that lapsed, or from which check-ins released the code.
   */
  ended_order: string | null;
  /**
   * The check-in that released the code.
   */
  released_at_leaf: number | null;
}
/**
 * A pass, and what it shows.
 */
export interface CreatedPass {
  /**
   * The text of the QR code.
   */
  pass: string;
  /**
   * The length of the pass before it is written as text.
   */
  bytes: number;
  /**
   * The health code.
   */
  code: string;
  /**
   * The present status, or "not valid now".
   */
  status: string;
  /**
   * The present status, in the words of a code's proof.
   */
  effective_status: string;
  /**
   * The region that issued the code.
   */
  region: string;
  /**
   * The end of the code's validity.
   */
  valid_until_ms: number;
  /**
   * The certified block.
   */
  height: number;
  /**
   * Until when nothing newer was certified.
   */
  latest_as_of_ms: number;
}
/**
 * A gate's verdict.
 */
export interface GateVerdict {
  /**
   * The gate's decision.
   */
  verdict: "accepted" | "rejected";
  /**
   * The time since the pass was the latest, by the gate's clock.
   */
  age_ms?: number;
  /**
   * The ledger of the code.
   */
  chain_id?: string;
  /**
   * The health code.
   */
  code?: string;
  /**
   * Whether the ledger's policy only detects conflicting histories, or an earlier one did.
   */
  detect_only?: boolean;
  /**
   * The present status, in the words of a code's proof.
   */
  effective_status?: string;
  /**
   * The certified block.
   */
  height?: number;
  /**
   * Until when nothing newer was certified.
   */
  latest_as_of_ms?: number;
  /**
   * Why the pass was rejected, for people.
   */
  message?: string;
  /**
   * Whether the pass is marked as paper.
   */
  paper?: boolean;
  /**
   * Why the pass was rejected, as a stable name.
   */
  reason?: string;
  /**
   * The region that issued the code.
   */
  region?: string;
  /**
   * Regions that do not recognise the order which set the status.
   */
  rejected_by?: string[];
  /**
   * The present status. Empty before and after the validity of the code.
   */
  status?: string;
  /**
   * The end of the code's validity.
   */
  valid_until_ms?: number;
}
/**
 * One value of a listing, which is proven to be the latest version of its name.
 */
export interface ListedValue {
  /**
   * The name.
   */
  name: string;
  /**
   * The version number, starting at 1.
   */
  version: number;
  /**
   * The state "withheld" means that the value is restricted, and that the node did not return it.
   */
  state: "present" | "withheld" | "erased" | "deleted";
  /**
   * The value. Null unless the state is "present".
   */
  value: string | null;
  /**
   * The value as text, if it is valid UTF-8.
   */
  text: string | null;
  /**
   * Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown.
   */
  reason: string | null;
  /**
   * Whether everybody may read the value.
   */
  is_public: boolean;
  /**
   * The hash of the name, the version and the value.
   */
  commitment: string;
  /**
   * The entry that wrote the version.
   */
  entry_id: string;
  /**
   * The entry's index in the log.
   */
  leaf_index: number;
  /**
   * The timestamp of the entry's block, in milliseconds since 1970.
   */
  timestamp_ms: number;
  /**
   * The position of the write in the transaction, from 0. Null if the entry is a "named-value".
   */
  position: number | null;
  /**
   * The key with which the author's approver co-signed the entry. Null if the author has no approver.
   */
  approved_by: string | null;
  /**
   * The key with which the author signed the entry.
   */
  signed_by: string;
  /**
   * The leaf of the erasure, if the value is erased.
   */
  erased_at_leaf: number | null;
}
/**
 * The listing of an author's register, without its values.
 */
export interface ListingSummary {
  /**
   * The author's id.
   */
  author: string;
  /**
   * The author's name.
   */
  author_name: string;
  /**
   * Whether the author's key is revoked.
   */
  author_revoked: boolean;
  /**
   * The prefix of the listed names.
   */
  prefix: string;
  /**
   * The number of other names, with any prefix, whose latest versions are restricted and were not returned.
   */
  withheld: number;
  /**
   * The number of other names, with any prefix, whose latest versions are erased.
   */
  erased: number;
  /**
   * The number of other names, with any prefix, that are deleted.
   */
  deleted: number;
  /**
   * The weakest evidence that no name is missing. "log" is a proof, by the author's log or by the whole log. The other values are the merged indexes of two institutions, and the index of one institution. One index counts only if the caller trusts it, or if the ledger has no other institution.
   */
  rests_on: "two-indexes" | "one-index" | "log";
  /**
   * The institutions whose indexes were used.
   */
  indexes: string[];
  /**
   * The author's log proves that no name is missing that was created from this leaf on. Null before edition 11, and if the caller has chosen the whole log or an incomplete listing.
   */
  proven_from_leaf: number | null;
  /**
   * A sentence that explains `rests_on`.
   */
  completeness: string;
  /**
   * The time up to which the listing is known to be the latest state, in milliseconds since 1970.
   */
  latest_as_of_ms: number;
  /**
   * The id of the approver, who is required to co-sign every value. Null if there is no approver.
   */
  approver: string | null;
  /**
   * The approver's name.
   */
  approver_name: string | null;
}
/**
 * An entry of the log. The entry is proven, but `height` and `timestamp_ms` come from the node and are not proven.
 */
export interface LoggedEntry {
  /**
   * The kind of the proof.
   */
  kind: "entry";
  /**
   * The entry's id.
   */
  entry_id: string;
  /**
   * The entry's index in the log.
   */
  leaf_index: number;
  /**
   * The kind of the entry, such as "status-order".
   */
  entry_kind: string;
  /**
   * The entry's `Envelope`.
   */
  envelope: {
    [k: string]: any;
  };
  /**
   * The author and the approvers.
   */
  signers: SignerFacts[];
  /**
   * The body. Null if it is restricted or erased.
   */
  body: {
    [k: string]: any;
  } | null;
  certificate: CertificateFacts;
  /**
   * The author's proven id, which stays the same when the author's key is rotated.
   */
  author_id: string | null;
  /**
   * The state "erased" is proven. However, a node could report an erased body as "withheld".
   */
  body_state: "present" | "withheld" | "erased" | "not-requested";
  /**
   * The height of the entry's block.
   */
  height: number;
  /**
   * The timestamp of the entry's block, in milliseconds since 1970.
   */
  timestamp_ms: number;
  named_value?: NamedValueFacts;
  transaction?: TransactionFacts;
  /**
   * The writes to the author's register. Present only for a "named-value" or a transaction. Null if the transaction's body is missing.
   */
  writes?: LoggedWrite[] | null;
}
/**
 * A key that has signed an entry.
 */
export interface SignerFacts {
  /**
   * The key.
   */
  public_key: string;
  /**
   * Why the key has signed.
   */
  purpose: "author" | "approval";
}
/**
 * The value in a "named-value", and whether it still holds.
 */
export interface NamedValueFacts {
  /**
   * An entry does not show whether a value is still current: read the name for that. The value of a rejected entry never took effect.
   */
  standing: "may-be-replaced" | "rejected";
  /**
   * A sentence that explains the standing. Show it before the value.
   */
  remark: string;
  /**
   * Null, because an entry does not prove the latest version.
   */
  latest_version: number | null;
  /**
   * The name. Null without the body.
   */
  name: string | null;
  /**
   * The number of this version. Null without the body.
   */
  version: number | null;
  /**
   * The value, if the body is shown and the value is valid UTF-8.
   */
  text: string | null;
}
/**
 * Whether the values of an entry still hold.
 */
export interface TransactionFacts {
  /**
   * An entry does not show whether a value is still current: read the name for that. The value of a rejected entry never took effect.
   */
  standing: "may-be-replaced" | "rejected";
  /**
   * A sentence that explains the standing. Show it before the value.
   */
  remark: string;
  /**
   * Null, because an entry does not prove the latest version.
   */
  latest_version: number | null;
}
/**
 * One write of an entry of the log.
 */
export interface LoggedWrite {
  /**
   * The hash of the author's id and the name.
   */
  name_hash: string;
  /**
   * The position of the write in the transaction, from 0. Null if the entry is a "named-value".
   */
  position: number | null;
  /**
   * Whether everybody may read the name and the value.
   */
  is_public: boolean;
  /**
   * Whether the write deletes the name. A deletion has no value.
   */
  is_deletion: boolean;
  /**
   * The name. Null if it is withheld or erased, and in the receipt of a transaction.
   */
  name: string | null;
  /**
   * The version number. Null for a "named-value" whose body is missing.
   */
  version: number | null;
  /**
   * The value in hex, if the name is shown.
   */
  value: string | null;
  /**
   * The value as text, if it is valid UTF-8.
   */
  text: string | null;
  /**
   * The reason for a deletion, if the author gave one and the name is shown.
   */
  reason: string | null;
  /**
   * Like the entry's `body_state`, for this value. A deletion has no value, and its state is "deleted".
   */
  state: "present" | "withheld" | "erased" | "deleted" | "not-requested";
}
/**
 * A name and its latest version.
 */
export interface NamedVersion {
  /**
   * The name.
   */
  name: string;
  /**
   * The number of the latest version, or 0 if the name was never written.
   */
  version: number;
  /**
   * The state "withheld" means that the value is restricted, and that the node did not return it. The state "no-author" means that no author has this id.
   */
  state: "present" | "withheld" | "erased" | "deleted" | "absent" | "no-author";
  /**
   * The value in hex. Null unless the state is "present".
   */
  value: string | null;
  /**
   * The value as text, if it is valid UTF-8.
   */
  text: string | null;
  /**
   * Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown.
   */
  reason: string | null;
  /**
   * Whether everybody may read the value.
   */
  is_public: boolean | null;
  /**
   * The hash of the name, the version and the value.
   */
  commitment: string | null;
  /**
   * The entry that wrote the version.
   */
  entry_id: string | null;
  /**
   * The entry's index in the log.
   */
  leaf_index: number | null;
  /**
   * The timestamp of the entry's block, in milliseconds since 1970.
   */
  timestamp_ms: number | null;
  /**
   * The position of the write in the transaction, from 0. Null if the entry is a "named-value".
   */
  position: number | null;
  /**
   * The key with which the author's approver co-signed the entry.
   */
  approved_by: string | null;
  /**
   * The key with which the author signed the entry.
   */
  signed_by: string | null;
  /**
   * The leaf of the erasure, if the value is erased.
   */
  erased_at_leaf: number | null;
}
/**
 * A limit of a proof.
 */
export interface NotShown {
  /**
   * A stable name.
   */
  key: string;
  /**
   * A sentence for people.
   */
  text: string;
}
/**
 * The organiser's other lotteries.
 */
export interface OtherLotteries {
  /**
   * How many there are. Null if that is unknown.
   */
  count: number | null;
  /**
   * The lotteries. Before edition 6, only those whose draws are not certified.
   */
  lotteries: OtherLottery[];
  /**
   * Before edition 6, the further lotteries that ran at the same time. Absent if none is known.
   */
  concurrent?: OtherLottery[];
}
/**
 * Another lottery of the organiser.
 */
export interface OtherLottery {
  /**
   * The lottery's id.
   */
  lottery_id: string;
  /**
   * The lottery's title.
   */
  title: string;
  /**
   * Whether the lottery is drawn. Null if that is unknown.
   */
  is_drawn: boolean | null;
}
/**
 * Somebody who has a part in the seed.
 */
export interface PartyFacts {
  /**
   * The kind of party, such as "institution" or "notary".
   */
  party: string;
  /**
   * The party's name, if it is known.
   */
  name: string | null;
}
/**
 * The time during which a version certainly held, by the members' clocks. Both ends are included.
 */
export interface PeriodFacts {
  /**
   * The version number, or 0 for the time before the name was written.
   */
  version: number;
  /**
   * The state of that version.
   */
  state: "present" | "withheld" | "erased" | "deleted" | "absent";
  /**
   * The start, in milliseconds since 1970. If it is after the end, the proof shows no time at which the version certainly held.
   */
  from_ms: number;
  /**
   * The end. Null if a later version has replaced this one, and the proof does not show when.
   */
  until_ms: number | null;
}
/**
 * The facts that a proof establishes, and the ledger that they belong to.
 */
export interface ProvenApplicantFacts {
  /**
   * The ledger's chain id.
   */
  chain_id: string;
  /**
   * The ledger's name.
   */
  ledger: string;
  /**
   * The kind of the proof.
   */
  kind: "applicant";
  /**
   * The lottery.
   */
  lottery_id: string;
  /**
   * The row.
   */
  serial: number;
  result: ApplicantResult;
  /**
   * The tiers that the row entered, in order.
   */
  tiers: number[];
  /**
   * The row's stored `PlaceState`.
   */
  place: {
    [k: string]: any;
  };
  /**
   * The stored `LotteryState`, in brief.
   */
  lottery: {
    [k: string]: any;
  };
  /**
   * The attempt, from 1.
   */
  attempt: number;
  /**
   * The earlier attempts.
   */
  voided_attempts: VoidedAttempt[];
  /**
   * Whether this is a test draw, which gives nobody a prize.
   */
  test_draw: boolean;
  /**
   * Where the seed comes from: "public-beacon", "private-beacon" or "closed".
   */
  seed_source: string;
  /**
   * Who together could know the result in advance.
   */
  could_know: PartyFacts[];
  /**
   * Who together could have chosen the result.
   */
  could_choose: PartyFacts[];
  /**
   * Whether one institution could have chosen the result. Null if the proof does not show that.
   */
  one_institution_could_choose: boolean | null;
  /**
   * A sentence that states who could know or choose the result.
   */
  influence: string;
  other_lotteries: OtherLotteries;
  /**
   * The number of units on the committed list.
   */
  listed_units: number | null;
  /**
   * How often a period was extended because its first block was backdated.
   */
  postponements: number;
  certificate: CertificateFacts;
  /**
   * What the proof does not show.
   */
  not_shown: NotShown[];
  acts?: Acts;
  /**
   * If the file has saved responses, the fields that their proof does not cover.
   */
  unproven_fields?: string[];
}
/**
 * The facts that a proof establishes, and the ledger that they belong to.
 */
export interface ProvenAuthorEntriesFacts {
  /**
   * The ledger's chain id.
   */
  chain_id: string;
  /**
   * The ledger's name.
   */
  ledger: string;
  /**
   * The kind of the proof.
   */
  kind: "author-entries";
  /**
   * The author's id.
   */
  author: string;
  /**
   * The author's name.
   */
  author_name: string;
  /**
   * Whether the author's key is revoked now.
   */
  author_revoked: boolean;
  /**
   * The start of the covered period, in milliseconds since 1970.
   */
  from_ms: number;
  /**
   * The end of the covered period (exclusive). Null if the list ends with the certificate.
   */
  to_ms: number | null;
  /**
   * The first leaf of edition 11, if the requested period began earlier. The list does not cover earlier entries.
   */
  proven_from_leaf: number | null;
  /**
   * The entries, in log order.
   */
  entries: AuthorEntryFacts[];
  certificate: CertificateFacts;
  /**
   * What the proof does not show.
   */
  not_shown: NotShown[];
  acts?: Acts;
  /**
   * If the file has saved responses, the fields that their proof does not cover.
   */
  unproven_fields?: string[];
}
/**
 * The facts that a proof establishes, and the ledger that they belong to.
 */
export interface ProvenCheckpointFacts {
  /**
   * The ledger's chain id.
   */
  chain_id: string;
  /**
   * The ledger's name.
   */
  ledger: string;
  /**
   * The kind of the proof.
   */
  kind: "checkpoint";
  certificate: CertificateFacts;
  /**
   * What the proof does not show.
   */
  not_shown: NotShown[];
  acts?: Acts;
  /**
   * If the file has saved responses, the fields that their proof does not cover.
   */
  unproven_fields?: string[];
}
/**
 * The facts that a proof establishes, and the ledger that they belong to.
 */
export interface ProvenConsistencyFacts {
  /**
   * The ledger's chain id.
   */
  chain_id: string;
  /**
   * The ledger's name.
   */
  ledger: string;
  /**
   * The kind of the proof.
   */
  kind: "consistency";
  /**
   * Whether the log extends the log at the held checkpoint. If false, the proof shows a fork, a rollback, or a disaster recovery that dropped the held block, and the other facts are absent.
   */
  extends: boolean;
  acts?: Acts;
  certificate?: CertificateFacts;
  held?: CertificateFacts;
  /**
   * What the proof does not show.
   */
  not_shown?: NotShown[];
  /**
   * If the file has saved responses, the fields that their proof does not cover.
   */
  unproven_fields?: string[];
}
/**
 * The facts that a proof establishes, and the ledger that they belong to.
 */
export interface ProvenEntryFacts {
  /**
   * The ledger's chain id.
   */
  chain_id: string;
  /**
   * The ledger's name.
   */
  ledger: string;
  /**
   * The kind of the proof.
   */
  kind: "entry";
  /**
   * The entry's id.
   */
  entry_id: string;
  /**
   * The entry's index in the log.
   */
  leaf_index: number;
  /**
   * The kind of the entry, such as "status-order".
   */
  entry_kind: string;
  /**
   * The entry's `Envelope`.
   */
  envelope: {
    [k: string]: any;
  };
  /**
   * The author and the approvers.
   */
  signers: SignerFacts[];
  /**
   * The body. Null if it is restricted or erased.
   */
  body: {
    [k: string]: any;
  } | null;
  certificate: CertificateFacts;
  /**
   * What the proof does not show.
   */
  not_shown: NotShown[];
  acts?: Acts;
  named_value?: NamedValueFacts;
  transaction?: TransactionFacts;
  /**
   * If the file has saved responses, the fields that their proof does not cover.
   */
  unproven_fields?: string[];
  /**
   * The writes to the author's register. Present only for a "named-value" or a transaction. Null if the transaction's body is missing.
   */
  writes?: WriteFacts[] | null;
}
/**
 * One write of an entry.
 */
export interface WriteFacts {
  /**
   * The hash of the author's id and the name.
   */
  name_hash: string;
  /**
   * The position of the write in the transaction, from 0. Null if the entry is a "named-value".
   */
  position: number | null;
  /**
   * Whether everybody may read the name and the value.
   */
  is_public: boolean;
  /**
   * Whether the write deletes the name. A deletion has no value.
   */
  is_deletion: boolean;
  /**
   * The name. Null if it is withheld or erased, and in the receipt of a transaction.
   */
  name: string | null;
  /**
   * The version number. Null for a "named-value" whose body is missing.
   */
  version: number | null;
  /**
   * The value in hex, if the name is shown.
   */
  value: string | null;
  /**
   * The value as text, if it is valid UTF-8.
   */
  text: string | null;
  /**
   * The reason for a deletion, if the author gave one and the name is shown.
   */
  reason: string | null;
}
/**
 * The facts that a proof establishes, and the ledger that they belong to.
 */
export interface ProvenMapFacts {
  /**
   * The ledger's chain id.
   */
  chain_id: string;
  /**
   * The ledger's name.
   */
  ledger: string;
  /**
   * The kind of the proof.
   */
  kind: "map";
  /**
   * The namespace of the key.
   */
  namespace: string;
  /**
   * The key, in hex.
   */
  key: string;
  /**
   * The proven value: the stored message, or hex digits if the value is no message. Null if the key has no value. For a health code, read `effective_status`.
   */
  value:
    | {
        [k: string]: any;
      }
    | string
    | null;
  certificate: CertificateFacts;
  /**
   * What the proof does not show.
   */
  not_shown: NotShown[];
  acts?: Acts;
  /**
   * The time for which `effective_status` holds.
   */
  at_ms?: number | null;
  /**
   * The attempt, from 1.
   */
  attempt?: number;
  /**
   * The health code.
   */
  code?: string;
  /**
   * Who together could have chosen the result.
   */
  could_choose?: PartyFacts[];
  /**
   * Who together could know the result in advance.
   */
  could_know?: PartyFacts[];
  /**
   * The status of the health code at `at_ms`, taking lapse and expiry into account. The status "unknown" means that only a later release can read the stored state.
   */
  effective_status?: "green" | "yellow" | "red" | "expired" | "not-valid-yet" | "never-issued" | "unknown";
  /**
   * When `effective_status` changes without another entry.
   */
  effective_until_ms?: number | null;
  /**
   * The order that lapsed, or from which check-ins released the code.
   */
  ended_order?: string | null;
  /**
   * A sentence that states who could know or choose the result.
   */
  influence?: string;
  /**
   * The number of units on the committed list.
   */
  listed_units?: number | null;
  /**
   * Whether one institution could have chosen the result. Null if the proof does not show that.
   */
  one_institution_could_choose?: boolean | null;
  other_lotteries?: OtherLotteries;
  /**
   * How often a period was extended because its first block was backdated.
   */
  postponements?: number;
  /**
   * The stored status, which may have lapsed or expired.
   */
  recorded_status?: string | null;
  /**
   * The code's region.
   */
  region?: string | null;
  /**
   * The check-in that released the code.
   */
  released_at_leaf?: number | null;
  /**
   * Where the seed comes from: "public-beacon", "private-beacon" or "closed".
   */
  seed_source?: string;
  /**
   * What set the code's status.
   */
  set_by?: "issue" | "order" | "lapse" | "check-ins" | null;
  /**
   * The order that set the status, unless that order is no longer in effect.
   */
  set_by_order?: string | null;
  /**
   * All states of a health code, if the proof has its history.
   */
  states?: {
    [k: string]: any;
  }[];
  /**
   * Whether this is a test draw, which gives nobody a prize.
   */
  test_draw?: boolean;
  /**
   * If the file has saved responses, the fields that their proof does not cover.
   */
  unproven_fields?: string[];
  /**
   * The earlier attempts.
   */
  voided_attempts?: VoidedAttempt[];
}
/**
 * The facts that a proof establishes, and the ledger that they belong to.
 */
export interface ProvenNameFacts {
  /**
   * The ledger's chain id.
   */
  chain_id: string;
  /**
   * The ledger's name.
   */
  ledger: string;
  /**
   * The kind of the proof.
   */
  kind: "kv";
  /**
   * The author's id.
   */
  author: string;
  /**
   * The author's name. Null if no author has this id.
   */
  author_name: string | null;
  /**
   * Whether the author's key is revoked. If the key was stolen, the thief may have written the value.
   */
  author_revoked: boolean;
  /**
   * The id of the approver, who is required to co-sign every version and has done so. Null if there is no approver.
   */
  approver: string | null;
  /**
   * The approver's name.
   */
  approver_name: string | null;
  /**
   * The name.
   */
  name: string;
  /**
   * The number of the latest version, or 0 if the name was never written.
   */
  version: number;
  /**
   * The state "withheld" means that the value is restricted, and that the node did not return it. The state "no-author" means that no author has this id.
   */
  state: "present" | "withheld" | "erased" | "deleted" | "absent" | "no-author";
  /**
   * The value in hex. Null unless the state is "present".
   */
  value: string | null;
  /**
   * The value as text, if it is valid UTF-8.
   */
  text: string | null;
  /**
   * Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown.
   */
  reason: string | null;
  /**
   * Whether everybody may read the value.
   */
  is_public: boolean | null;
  /**
   * The hash of the name, the version and the value.
   */
  commitment: string | null;
  /**
   * The entry that wrote the version.
   */
  entry_id: string | null;
  /**
   * The entry's index in the log.
   */
  leaf_index: number | null;
  /**
   * The timestamp of the entry's block, in milliseconds since 1970.
   */
  timestamp_ms: number | null;
  /**
   * The position of the write in the transaction, from 0. Null if the entry is a "named-value".
   */
  position: number | null;
  /**
   * The key with which the author's approver co-signed the entry.
   */
  approved_by: string | null;
  /**
   * The key with which the author signed the entry.
   */
  signed_by: string | null;
  /**
   * The leaf of the erasure, if the value is erased.
   */
  erased_at_leaf: number | null;
  /**
   * The proven versions, from the oldest to the latest.
   */
  versions: VersionFacts[];
  /**
   * Whether the proven versions start at version 1.
   */
  has_all_versions: boolean;
  certificate: CertificateFacts;
  /**
   * What the proof does not show.
   */
  not_shown: NotShown[];
  acts?: Acts;
  /**
   * If the file has saved responses, the fields that their proof does not cover.
   */
  unproven_fields?: string[];
}
/**
 * One proven version of a name.
 */
export interface VersionFacts {
  /**
   * The version number, starting at 1.
   */
  version: number;
  /**
   * The state "withheld" means that the value is restricted, and that the node did not return it.
   */
  state: "present" | "withheld" | "erased" | "deleted";
  /**
   * The value. Null unless the state is "present".
   */
  value: string | null;
  /**
   * The value as text, if it is valid UTF-8.
   */
  text: string | null;
  /**
   * Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown.
   */
  reason: string | null;
  /**
   * Whether everybody may read the value.
   */
  is_public: boolean;
  /**
   * The hash of the name, the version and the value.
   */
  commitment: string;
  /**
   * The entry that wrote the version.
   */
  entry_id: string;
  /**
   * The entry's index in the log.
   */
  leaf_index: number;
  /**
   * The timestamp of the entry's block, in milliseconds since 1970.
   */
  timestamp_ms: number;
  /**
   * The position of the write in the transaction, from 0. Null if the entry is a "named-value".
   */
  position: number | null;
  /**
   * The key with which the author's approver co-signed the entry. Null if the author has no approver.
   */
  approved_by: string | null;
  /**
   * The key with which the author signed the entry.
   */
  signed_by: string;
  /**
   * The leaf of the erasure, if the value is erased.
   */
  erased_at_leaf: number | null;
}
/**
 * The facts that a proof establishes, and the ledger that they belong to.
 */
export interface ProvenPastFacts {
  /**
   * The ledger's chain id.
   */
  chain_id: string;
  /**
   * The ledger's name.
   */
  ledger: string;
  /**
   * The kind of the proof.
   */
  kind: "kv-past";
  /**
   * The author's id.
   */
  author: string;
  /**
   * The author's name. Null if no author has this id.
   */
  author_name: string | null;
  /**
   * Whether the author's key is revoked now. If the key was stolen, the thief may have written the value.
   */
  author_revoked: boolean;
  /**
   * The id of the approver, who is required to co-sign every version and has done so. Null if there is no approver.
   */
  approver: string | null;
  /**
   * The approver's name.
   */
  approver_name: string | null;
  /**
   * The name.
   */
  name: string;
  /**
   * The time that the reader asked about, in milliseconds since 1970.
   */
  at_ms: number | null;
  /**
   * The number of the version that the reader asked for.
   */
  requested_version: number | null;
  /**
   * The number of the version that answers the question, or 0 if there is none.
   */
  version: number;
  /**
   * The state of the version that answers the question. "uncertain" means that the time is between the bounds of a change, or after the certificate. "no-version" means that the name has no version with the requested number, and "not-covered" that the proof is about other versions.
   */
  state:
    | "present"
    | "withheld"
    | "erased"
    | "deleted"
    | "absent"
    | "uncertain"
    | "no-version"
    | "not-covered"
    | "no-question"
    | "no-author";
  /**
   * The value in hex. Null unless the state is "present".
   */
  value: string | null;
  /**
   * The value as text, if it is valid UTF-8.
   */
  text: string | null;
  /**
   * Why the name was deleted. Null unless the state is "deleted", and the author's reason is shown.
   */
  reason: string | null;
  /**
   * Whether everybody may read the value.
   */
  is_public: boolean | null;
  /**
   * The hash of the name, the version and the value.
   */
  commitment: string | null;
  /**
   * The entry that wrote the version.
   */
  entry_id: string | null;
  /**
   * The entry's index in the log.
   */
  leaf_index: number | null;
  /**
   * The timestamp of the entry's block, in milliseconds since 1970.
   */
  timestamp_ms: number | null;
  /**
   * The position of the write in the transaction, from 0. Null if the entry is a "named-value".
   */
  position: number | null;
  /**
   * The key with which the author's approver co-signed the entry.
   */
  approved_by: string | null;
  /**
   * The key with which the author signed the entry.
   */
  signed_by: string | null;
  /**
   * The leaf of the erasure, if the value is erased.
   */
  erased_at_leaf: number | null;
  /**
   * The version that answers the question, or the candidates of an uncertain answer, oldest first. Without a question, all versions in the proof.
   */
  versions: VersionFacts[];
  /**
   * Whether the answer is uncertain, and the name may not have been written yet.
   */
  may_be_absent: boolean;
  /**
   * Whether the answer is uncertain, and a later version than the candidates may have held.
   */
  may_be_later: boolean;
  /**
   * When each version in the proof certainly held, oldest first.
   */
  periods: PeriodFacts[];
  certificate: CertificateFacts;
  /**
   * What the proof does not show.
   */
  not_shown: NotShown[];
  acts?: Acts;
  /**
   * If the file has saved responses, the fields that their proof does not cover.
   */
  unproven_fields?: string[];
}
/**
 * The status of an entry, as the client libraries return it. They have verified the state "certified".
 */
export interface Status {
  /**
   * The entry's id.
   */
  entry_id: string;
  /**
   * A certified entry is recorded permanently. The state "unknown" means that the node knows nothing about the entry.
   */
  state: "unknown" | "pending" | "committed" | "certified" | "rejected";
  /**
   * The entry's index in the log, from 0. Meaningful only if the entry is committed or certified.
   */
  leaf_index: number;
  /**
   * The height of the entry's block.
   */
  height: number;
  /**
   * Why the entry was rejected, such as "EVIDENCE_EXISTS", or "".
   */
  reason: string;
  /**
   * The details of a rejection.
   */
  detail: string;
  /**
   * Whether this call of `record` or `submit` recorded the entry. False if an earlier call recorded it.
   */
  is_new: boolean;
}
/**
 * The latest versions of several names of one author, as they were under one certificate.
 */
export interface ValuesFacts {
  /**
   * The author's id.
   */
  author: string;
  /**
   * The author's name.
   */
  author_name: string;
  /**
   * Whether the author's key is revoked. If the key was stolen, the thief may have written a value.
   */
  author_revoked: boolean;
  /**
   * The id of the approver, who is required to co-sign every version. Null if there is no approver.
   */
  approver: string | null;
  /**
   * The approver's name.
   */
  approver_name: string | null;
  /**
   * One item for each name, in the order of the request.
   */
  values: NamedVersion[];
  certificate: CertificateFacts;
}
/**
 * A certified version of a name.
 */
export interface Written {
  /**
   * The version number, starting at 1.
   */
  version: number;
  /**
   * The id of the entry that wrote the version.
   */
  entry_id: string;
  /**
   * The entry's index in the log.
   */
  leaf_index: number;
  /**
   * Whether this call recorded the version. False if the name already had the value, or if an earlier call with the same idempotency key recorded the version.
   */
  is_new: boolean;
  /**
   * Whether a later version had already replaced this version. That is possible for a repetition with an idempotency key, and for an unchanged row of an imported file.
   */
  is_replaced: boolean;
  /**
   * Whether the version is erased, in which case the call wrote nothing. To write the value again, specify the version that it replaces.
   */
  is_erased: boolean;
  /**
   * The position of the write in the transaction, from 0. Null if the entry is a "named-value".
   */
  position: number | null;
}
