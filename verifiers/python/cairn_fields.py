"""The messages and enums of the .proto files, for reading JSON. `cargo run -p cairn-proto-generator` writes this file.

`bytes:Header` is a field with the canonical bytes of a Header. Values of enums lack the enum's name as a prefix.
"""

TEXT = """
enum EntryKind { UNSPECIFIED = 0; LOTTERY_OPEN = 1; ROSTER_CHUNK = 2; ROSTER_FREEZE = 3; DICE_ROLL = 4; SEED_CONTRIBUTION = 5; BEACON_ROUND = 6; BATCH_RESULT = 7; LOTTERY_CERTIFY = 8; LOTTERY_VOID = 9; OBJECTION = 10; RULING = 11; PROMOTION = 12; REDEMPTION = 13; ROSTER_CORRECTION = 14; UNIT_CHOICES = 15; EVIDENCE = 20; NAMED_VALUE = 21; TRANSACTION = 22; CODE_ISSUE = 30; STATUS_ORDER = 31; STATUS_CHUNK = 32; MANDATE_GRANT = 33; MANDATE_REVOKE = 34; REGION_RULE = 35; CHECK_IN = 36; APPEAL = 37; DECISION = 38; BODY_ERASURE = 39; MEMBERSHIP_CHANGE = 40; AUTHOR_REGISTER = 41; AUTHOR_REKEY = 42; AUTHOR_REVOKE = 43; MEMBERSHIP_RESTART = 44; RULES_CHANGE = 45; MEMBERSHIP_PREPARATION = 46; RECOGNITION = 50; RECOGNITION_REVOKE = 51; ORDER_REJECTION = 52; }
enum Visibility { UNSPECIFIED = 0; PUBLIC = 1; RESTRICTED = 2; }
enum SignaturePurpose { UNSPECIFIED = 0; AUTHOR = 1; APPROVAL = 2; }
enum Role { UNSPECIFIED = 0; NOTARY = 1; GOVERNMENT = 2; INSTITUTE = 3; ORGANISER = 4; REGISTRAR = 5; AUTHORITY = 6; HEALTH = 7; POINT_OF_SALE = 8; }
enum RejectReason { UNSPECIFIED = 0; EXPIRED = 1; NOT_AFTER_TOO_FAR = 2; BODY_MALFORMED = 3; FIELD_OUT_OF_RANGE = 4; ROLE_NOT_ALLOWED = 5; APPROVAL_MISSING = 6; APPROVAL_UNEXPECTED = 7; SUBJECT_MISMATCH = 8; ALLOWANCE_SPENT = 9; SIGNER_UNKNOWN = 10; EDITION_TOO_EARLY = 11; IDEMPOTENCY_KEY_USED = 12; LOTTERY_EXISTS = 20; LOTTERY_UNKNOWN = 21; LOTTERY_WRONG_STAGE = 22; LOTTERY_WRONG_ATTEMPT = 23; LOTTERY_WRONG_OFFICE = 24; ROSTER_SERIAL_GAP = 25; ROSTER_DUPLICATE_TAG = 26; ROSTER_FULL = 27; ROSTER_MISMATCH = 28; CONTRIBUTOR_UNKNOWN = 29; CONTRIBUTION_TWICE = 30; CONTRIBUTION_INVALID = 31; CONTRIBUTION_LATE = 32; BEACON_WRONG_ROUND = 33; BEACON_INVALID = 34; BEACON_CLOSE_NOT_CERTIFIED = 35; BATCH_OUT_OF_ORDER = 36; BATCH_MISMATCH = 37; DOCUMENT_NOT_RECORDED = 38; VOID_ROUND_PENDING = 39; VOID_NOT_ABSENT = 40; OBJECTION_LATE = 41; OBJECTION_UNKNOWN = 42; OBJECTION_RULED = 43; OBJECTIONS_OPEN = 44; ATTEMPT_TAINTED = 45; PROMOTION_NOT_FREE = 46; PROMOTION_MISMATCH = 47; LOTTERIES_TOO_MANY = 48; RULING_EARLY = 49; CODE_EXISTS = 50; CODE_UNKNOWN = 51; OUTSIDE_MANDATE = 52; ORDER_UNKNOWN = 53; ORDER_COMPLETE = 54; ORDER_CHUNK_OUT_OF_ORDER = 55; ORDER_MISMATCH = 56; CODE_STALE_SEQUENCE = 57; CODE_OTHER_REGION = 58; MANDATE_WRONG_GRANTER = 59; MANDATE_UNKNOWN = 60; CORRECTION_UNKNOWN = 61; REGION_RULE_MISSING = 62; CHECK_IN_WRONG_STATION = 63; CHECK_IN_TIME = 64; APPEAL_OPEN = 65; APPEAL_UNKNOWN = 66; APPEAL_DECIDED = 67; DECISION_WRONG_OFFICE = 68; ORDER_NOT_IN_EFFECT = 69; EVIDENCE_EXISTS = 70; VERSION_CONFLICT = 77; RECOGNITION_UNKNOWN = 71; ORDER_REJECTION_EXISTS = 72; ERASURE_UNKNOWN = 73; ERASURE_NOT_ALLOWED = 74; ERASURE_TOO_EARLY = 75; ERASURE_TWICE = 76; ERASURE_TOO_FAR = 130; MEMBERSHIP_WRONG_OFFICE = 80; MEMBERSHIP_PENDING = 81; MEMBERSHIP_STALE_EPOCH = 82; MEMBERSHIP_UNCHANGED = 83; MEMBERSHIP_RAFT_ID = 84; MEMBERSHIP_UNSOUND = 85; MEMBERSHIP_POLICY = 86; MEMBERSHIP_KEY_TAKEN = 87; MEMBERSHIP_NO_RESTART = 88; RULES_OUT_OF_ORDER = 89; MEMBERSHIP_NOT_PREPARED = 78; MEMBERSHIP_ADDRESS = 79; AUTHOR_UNKNOWN = 90; AUTHOR_KEY_TAKEN = 91; AUTHOR_REVOKED = 92; AUTHOR_NEEDED = 93; REDEMPTION_WRONG_ROW = 100; REDEMPTION_NOT_A_WINNER = 101; REDEMPTION_TWICE = 102; REDEMPTION_WINDOW = 103; REDEMPTION_HOLDER_INVALID = 104; REDEMPTION_CODE_EXPIRED = 105; BEACON_UNKNOWN = 106; OBJECTIONS_TOO_MANY = 107; TEST_DRAW = 108; NOTICE_PERIOD = 109; ROSTER_FINAL = 110; ROSTER_SEEN = 111; UNIT_TAKEN = 112; CHOICE_OUT_OF_TURN = 113; CHOICE_NOT_POSSIBLE = 114; UNIT_UNKNOWN = 115; HEARING_REQUIRED = 116; ORDER_REJECTION_UNKNOWN = 117; APPEAL_BY_PARTY = 118; }
message Envelope { bytes chain_id = 1; EntryKind kind = 2; bytes author = 3; bytes nonce = 4; uint64 not_after_ms = 5; Visibility visibility = 6; bytes body_hash = 7; uint64 body_len = 8; bytes subject = 9; }
message Signature { bytes public_key = 1; SignaturePurpose purpose = 2; bytes signature = 3; }
message SignedEntry { bytes:Envelope envelope = 1; repeated Signature signatures = 2; bytes body = 3; repeated bytes:NamedValue values = 4; }
message LogLeaf { bytes parent_hash = 1; bytes:Envelope envelope = 2; repeated Signature signatures = 3; }
enum CodeStatus { UNSPECIFIED = 0; GREEN = 1; YELLOW = 2; RED = 3; }
enum OrderMode { UNSPECIFIED = 0; ALL_OR_NOTHING = 1; CODE_BY_CODE = 2; }
enum ActKind { UNSPECIFIED = 0; ORDERED = 1; TOOK_EFFECT = 2; CODES_ISSUED = 3; MANDATE_GRANTED = 4; MANDATE_REVOKED = 5; CODES_RENEWED = 6; LEDGER_RECOGNISED = 7; RECOGNITION_REVOKED = 8; ORDER_REJECTED = 9; REJECTION_REVOKED = 10; }
message MandatePolicy { repeated bytes granters = 1; uint32 required = 2; }
message Mandate { bytes authority = 1; string region = 2; repeated string reasons = 3; repeated CodeStatus statuses = 4; uint64 max_duration_ms = 5; Role approver_role = 6; }
message MandateRevoke { bytes authority = 1; string region = 2; }
message MandateState { Mandate mandate = 1; bool revoked = 2; uint64 leaf_index = 3; }
message RegionRule { string region = 1; uint32 check_ins = 2; bool consecutive = 3; uint32 day_offset_minutes = 4; repeated CodeStatus release_from = 5; CodeStatus release_to = 6; repeated bytes stations = 7; uint64 check_in_delay_ms = 8; uint64 paper_validity_ms = 9; Role appeals_role = 10; }
message RegionRuleState { RegionRule rule = 1; uint64 leaf_index = 2; }
message CodeIssue { string region = 1; bytes codes = 2; uint64 valid_until_ms = 3; bytes holders = 4; bool renew = 5; }
message StatusOrder { string region = 1; string reason = 2; string legal_basis = 3; CodeStatus status = 4; uint64 lapses_at_ms = 5; CodeStatus on_lapse = 6; bytes evidence_commitment = 7; string appeal_contact = 8; uint32 count = 9; bytes changes_root = 10; OrderMode mode = 11; string operator = 12; string rule_version = 13; bytes corrects = 14; }
message StatusChunk { bytes order_id = 1; uint32 first_change = 2; bytes codes = 3; repeated uint64 expected_sequences = 4; bytes blind = 5; }
message CheckIn { string region = 1; bytes codes = 2; uint64 observed_at_ms = 3; }
message CodeState { CodeStatus status = 1; uint64 sequence = 2; uint64 valid_from_ms = 3; uint64 valid_until_ms = 4; uint64 lapses_at_ms = 5; CodeStatus on_lapse = 6; string region = 7; bytes order_id = 8; bytes holder = 9; uint32 check_ins = 10; uint64 last_check_in_day = 11; uint64 released_at_leaf = 12; bytes previous = 13; }
message ReplacedState { bytes:CodeState state = 1; bytes blind = 2; }
message OrderState { StatusOrder order = 1; bytes authority = 2; uint32 received = 3; bytes last_code = 4; repeated uint64 chunk_leaves = 5; bool applied = 6; uint64 leaf_index = 7; OrderEffect effect = 8; }
message OrderEffect { uint32 changed = 1; uint32 rejected = 2; bytes rejected_root = 3; uint64 timestamp_ms = 4; }
message AuthorityAct { ActKind kind = 1; uint64 leaf_index = 2; uint64 height = 3; uint64 timestamp_ms = 4; string region = 5; bytes order_id = 6; string reason = 7; uint32 codes = 8; uint32 rejected = 9; bytes rejected_root = 10; uint64 until_ms = 11; bytes genesis_hash = 12; bytes rejected_order_id = 13; }
message AuthorityLog { uint64 size = 1; bytes root = 2; }
message ActRange { uint64 first_index = 1; repeated AuthorityAct acts = 2; repeated bytes before = 3; repeated bytes after = 4; }
message OrderCounter { uint64 orders = 1; uint64 changed = 2; uint64 rejected = 3; }
message Appeal { bytes order_id = 1; bytes code = 2; bytes statement_commitment = 3; }
message Decision { bytes appeal_id = 1; bool granted = 2; bytes reasons_commitment = 3; bytes correcting_order_id = 4; }
message AppealState { Appeal appeal = 1; uint64 leaf_index = 2; Decision decision = 3; uint64 decision_leaf_index = 4; }
message Recognition { string region = 1; bytes genesis_hash = 2; repeated string regions = 3; repeated CodeStatus statuses = 4; uint64 not_after_ms = 5; }
message RecognitionRevoke { string region = 1; bytes genesis_hash = 2; }
message RecognitionState { Recognition recognition = 1; bytes authority = 2; bool revoked = 3; uint64 leaf_index = 4; }
message OrderRejection { string region = 1; bytes genesis_hash = 2; bytes order_id = 3; string reason = 4; bool revoke = 5; }
message OrderRejectionState { OrderRejection rejection = 1; bytes authority = 2; uint64 leaf_index = 3; }
message BodyErasure { bytes entry_ids = 1; string legal_basis = 2; EntryKind kind = 3; uint64 through_height = 4; uint64 before_ms = 5; bytes values = 6; }
message ErasedKinds { repeated ErasedKind kinds = 1; }
message ErasedKind { EntryKind kind = 1; uint64 through_height = 2; uint64 tree_size = 3; uint64 leaf_index = 4; }
message ErasedState { uint64 leaf_index = 1; }
message Evidence { bytes hash = 1; string media_type = 2; string title = 3; string custodian = 4; }
message EvidenceState { uint64 leaf_index = 1; uint64 timestamp_ms = 2; bytes author = 3; }
message NamedValue { bytes name_hash = 1; string name = 2; uint64 version = 3; bytes value = 4; bytes salt = 5; bytes padding = 6; string reason = 7; }
message KvState { uint64 version = 1; bytes entry_id = 2; uint64 leaf_index = 3; uint64 timestamp_ms = 4; bytes commitment = 5; bytes previous = 6; uint32 position = 7; uint32 count = 8; bool restricted = 9; bytes approved_by = 10; bool deleted = 11; uint64 name_number = 12; }
message Transaction { bytes root = 1; repeated Write writes = 2; repeated Condition conditions = 3; }
message Condition { bytes name_hash = 1; uint64 version = 2; }
message Write { bytes name_hash = 1; uint64 version = 2; bytes commitment = 3; bool restricted = 4; bool deleted = 5; }
message Member { uint64 raft_id = 1; string institution = 2; Role role = 3; bytes cosign_key = 4; bytes peer_id = 5; bytes seed_key = 6; bytes seed_key_proof = 7; bytes office_key = 8; string address = 9; }
message QuorumPolicy { uint32 threshold = 1; uint32 min_roles = 2; bool detect_only = 3; }
message MemberSet { uint64 epoch = 1; repeated Member members = 2; QuorumPolicy policy = 3; }
message MembershipChange { MemberSet next_members = 1; }
message MembershipPreparation { MemberSet next_members = 1; bool withdraw = 2; }
message PreparedMembers { MemberSet next_members = 1; repeated uint64 signed_by = 2; }
message MembershipRestart { bytes base_hash = 1; MemberSet next_members = 2; uint64 restarted_at_ms = 3; uint64 base_height = 4; uint64 base_timestamp_ms = 5; }
message MembershipState { uint64 epoch = 1; uint64 next_raft_id = 2; uint64 changed_at_height = 3; bool pending = 4; }
message MapProof { bytes sibling_bitmap = 1; uint32 depth = 2; repeated bytes siblings = 3; bytes value = 4; bytes other_key = 5; bytes other_value_hash = 6; }
message EpochChange { Checkpoint checkpoint = 1; MemberSet next_members = 2; SignedEntry restart = 3; repeated MapProof offices = 4; }
message RulesChange { uint32 rules_version = 1; uint64 from_height = 2; }
message Author { bytes public_key = 1; string name = 2; Role role = 3; bytes seed_key = 4; bytes seed_key_proof = 5; bytes approver = 6; }
message AuthorRekey { bytes author = 1; bytes public_key = 2; }
message AuthorRevoke { bytes author = 1; }
message AuthorKey { bytes author = 1; bool ended = 2; }
message BeaconChain { bytes public_key = 1; uint64 genesis_time_s = 2; uint32 period_s = 3; bytes group_hash = 4; string id = 5; bool private = 6; }
message Limits { uint32 max_entry_bytes = 1; uint32 max_block_entries = 2; uint32 max_block_bytes = 3; uint64 max_entry_lifetime_ms = 4; uint32 checkpoint_every_blocks = 5; uint64 checkpoint_every_ms = 6; }
message Genesis { string name = 1; uint64 created_at_ms = 2; uint32 rules_version = 3; MemberSet members = 4; Limits limits = 5; repeated Author authors = 6; repeated Mandate mandates = 7; MandatePolicy mandate_policy = 8; repeated BeaconChain beacons = 9; }
message Proposal { uint64 timestamp_ms = 1; bool checkpoint = 2; Checkpoint certificate = 3; repeated SignedEntry entries = 4; BuiltOn built_on = 5; SignedEntry restart = 6; }
message BuiltOn { uint64 log_index = 1; bytes hash = 2; }
message Outcome { bytes entry_id = 1; RejectReason rejected = 2; uint64 leaf_index = 3; }
message AuthorHour { uint64 hour = 1; uint64 recorded = 2; uint64 rejected = 3; }
message AuthorLogPage { uint64 count = 1; repeated uint64 leaf_indexes = 2; repeated EntryKind kinds = 3; bytes entries_hash = 4; bytes previous = 5; uint64 names = 6; }
message AuthorLogStart { uint64 leaf_index = 1; uint64 timestamp_ms = 2; }
message Header { bytes chain_id = 1; uint64 epoch = 2; uint64 height = 3; bytes parent_hash = 4; uint64 timestamp_ms = 5; uint64 term = 6; uint32 rules_version = 7; uint64 tree_size = 8; bytes log_root = 9; bytes map_root = 10; bytes outcomes_root = 11; bytes members_hash = 12; bytes next_members_hash = 13; bool checkpoint = 14; uint64 raft_index = 15; }
message Cosignature { bytes public_key = 1; uint64 cosigned_at_ms = 2; bytes signature = 3; }
message Checkpoint { bytes:Header header = 1; repeated Cosignature cosignatures = 2; }
message Block { bytes:Header header = 1; Proposal proposal = 2; repeated Outcome outcomes = 3; }
message CosignatureNotice { uint64 height = 1; bytes header_hash = 2; Cosignature cosignature = 3; bytes header = 4; }
message CosignatureAnswer { CosignatureNotice mine = 1; uint64 clock_ms = 2; KeyProof keys = 3; }
message KeyProof { uint64 raft_id = 1; bytes signature = 2; }
message CosignaturesResponse { repeated Cosignature cosignatures = 1; repeated uint64 reached = 2; }
message EpochsResponse { repeated EpochChange epoch_changes = 1; }
message RollbackCheckResponse { CosignatureNotice cosigned = 1; uint64 term = 2; uint64 epoch = 3; uint64 raft_id = 4; bool recovering = 5; MemberProgress progress = 6; CosignatureNotice cosigned_at_start = 7; }
message MemberProgress { uint64 log_term = 1; uint64 log_index = 2; uint64 signed_height = 3; bytes signed_hash = 4; }
message Observed { repeated WitnessedMember members = 1; Checkpoint certificate = 2; }
message WitnessedMember { uint64 raft_id = 1; CosignatureNotice notice = 2; }
message TreeHeadSignatures { bytes public_key = 1; bytes log_signature = 2; uint64 time_s = 3; bytes cosignature = 4; }
message ForwardResponse { repeated string rejected = 1; }
message Equivocation { bytes:Header header_a = 1; Cosignature cosignature_a = 2; bytes:Header header_b = 3; Cosignature cosignature_b = 4; }
message InclusionProof { uint64 leaf_index = 1; repeated bytes path = 2; bytes parent_hash = 3; }
message ConsistencyProof { repeated bytes path = 1; }
message Receipt { bytes:Envelope envelope = 1; repeated Signature signatures = 2; InclusionProof inclusion = 3; Checkpoint checkpoint = 4; repeated EpochChange epoch_changes = 5; }
message MapReceipt { string namespace = 1; bytes key = 2; MapProof proof = 3; Checkpoint checkpoint = 4; repeated EpochChange epoch_changes = 5; }
message ConsistencyReceipt { Checkpoint held = 1; Checkpoint checkpoint = 2; repeated bytes path = 3; repeated EpochChange epoch_changes = 4; bytes other_root = 5; }
message ApplicantProof { bytes lottery_id = 1; uint64 serial = 2; bytes commitment = 3; bytes tag = 4; uint32 tier = 5; uint32 weight = 6; InclusionProof roster_inclusion = 7; MapProof lottery = 8; uint64 rank = 9; InclusionProof ranking_inclusion = 10; Checkpoint checkpoint = 11; repeated EpochChange epoch_changes = 12; MapProof place = 13; MapProof whole_lottery = 14; MapProof removed = 15; uint64 choice_rank = 16; InclusionProof choice_inclusion = 17; MapProof uncertified = 18; }
message KvProof { bytes author = 1; string name = 2; MapProof author_proof = 3; MapProof latest = 4; repeated KvPage pages = 5; MapProof approver_proof = 6; }
message KvPage { repeated KvVersion versions = 1; MapProof erased_kinds = 2; Checkpoint checkpoint = 3; repeated EpochChange epoch_changes = 4; }
message KvVersion { KvState state = 1; SignedEntry entry = 2; MapProof erased = 3; repeated bytes path = 4; bytes:NamedValue value = 5; }
message PastProof { KvProof versions = 1; repeated ChangeBounds bounds = 2; }
message ChangeBounds { Checkpoint before = 1; Checkpoint after = 2; }
message AuthorEntriesProof { bytes author = 1; uint64 from_ms = 2; uint64 to_ms = 3; MapProof author_proof = 4; MapProof start = 5; MapProof newest = 6; repeated AuthorEntriesPage pages = 7; Checkpoint checkpoint = 8; repeated EpochChange epoch_changes = 9; }
message AuthorEntriesPage { AuthorLogPage page = 1; repeated AuthorEntry entries = 2; }
message AuthorEntry { bytes:Envelope envelope = 1; repeated Signature signatures = 2; bytes parent_hash = 3; uint64 timestamp_ms = 4; bool is_approval = 5; }
message ProofFile { bytes:Genesis genesis = 1; Receipt receipt = 2; MapReceipt map_receipt = 3; ApplicantProof applicant = 4; bytes body = 5; KvProof kv = 6; repeated ReplacedState earlier_states = 7; ConsistencyReceipt consistency = 8; PastProof past = 9; AuthorEntriesProof author_entries = 10; ActRange acts = 11; }
message EquivocationFile { bytes:Genesis genesis = 1; repeated Equivocation equivocations = 2; repeated EpochChange epoch_changes = 3; }
message LotteryFile { bytes:Genesis genesis = 1; MapReceipt lottery = 2; repeated MapReceipt attempts = 3; repeated LotteryPage pages = 4; repeated MapReceipt authors = 5; MapReceipt uncertified = 6; }
message LotteryPage { Checkpoint checkpoint = 1; repeated EpochChange epoch_changes = 2; repeated RecordedEntry entries = 3; }
message RecordedEntry { SignedEntry entry = 1; InclusionProof inclusion = 2; }
message GetStatusResponse { CodeState state = 1; MapReceipt receipt = 2; }
message BatchGetStatusResponse { repeated MapProof proofs = 1; Checkpoint checkpoint = 2; }
message GetHistoryResponse { MapReceipt receipt = 1; repeated ReplacedState earlier = 2; uint64 next_from_sequence = 3; }
message ListOrdersResponse { ActRange range = 1; MapReceipt log = 2; }
enum WaitFor { UNSPECIFIED = 0; COMMITTED = 1; CERTIFIED = 2; }
enum EntryState { UNSPECIFIED = 0; UNKNOWN = 1; PENDING = 2; COMMITTED = 3; CERTIFIED = 4; REJECTED = 5; }
message EntryStatus { bytes entry_id = 1; EntryState state = 2; uint64 height = 3; uint64 leaf_index = 4; RejectReason reason = 5; string detail = 6; }
message SubmitEntryResponse { EntryStatus status = 1; }
message MissingApproval { bytes authors = 1; Role role = 2; uint32 count = 3; }
message CheckEntryResponse { RejectReason reason = 1; string detail = 2; repeated string awaited = 3; repeated MissingApproval missing = 4; }
message SubmitEntriesResponse { EntryStatus status = 1; }
message GetEntryStatusResponse { EntryStatus status = 1; repeated string awaited_cosigners = 2; }
message GetGenesisResponse { bytes:Genesis genesis = 1; bytes chain_id = 2; }
message GetCheckpointResponse { Checkpoint checkpoint = 1; ConsistencyProof consistency = 2; }
message GetEpochChangesResponse { repeated EpochChange epoch_changes = 1; uint64 waiting_epoch = 2; }
message GetLeaderStatusResponse { bool has_leader = 1; repeated uint64 uncompared_members = 2; }
message ListEquivocationsResponse { repeated Equivocation equivocations = 1; string next_page_token = 2; }
message WatchCheckpointsResponse { Checkpoint checkpoint = 1; }
message Entry { SignedEntry entry = 1; uint64 leaf_index = 2; uint64 height = 3; uint64 timestamp_ms = 4; bytes parent_hash = 5; bytes author_id = 6; bool body_erased = 7; repeated uint32 erased_values = 8; }
message GetEntryResponse { Entry entry = 1; }
message ListEntriesResponse { repeated Entry entries = 1; string next_page_token = 2; uint64 next_leaf = 3; }
message ListAuthorEntriesResponse { AuthorEntriesProof proof = 1; repeated AuthorEntriesPage pages = 2; uint64 next_before_page = 3; }
message GetInclusionProofResponse { InclusionProof proof = 1; Checkpoint checkpoint = 2; }
message BatchGetInclusionProofsResponse { repeated InclusionProof proofs = 1; Checkpoint checkpoint = 2; }
message GetConsistencyProofResponse { ConsistencyProof proof = 1; }
message GetConsistencyReceiptResponse { Checkpoint checkpoint = 1; ConsistencyReceipt receipt = 2; bytes genesis = 3; }
message GetReceiptResponse { Receipt receipt = 1; }
message GetBlockResponse { Block block = 1; Checkpoint checkpoint = 2; bool more = 3; }
message StreamBlocksResponse { Block block = 1; Checkpoint checkpoint = 2; bool more = 3; }
message GetMapProofResponse { MapReceipt receipt = 1; }
message GetValueResponse { KvProof proof = 1; }
message ListVersionsResponse { KvProof proof = 1; KvPage page = 2; uint64 next_from_version = 3; }
message GetPastValueResponse { PastProof proof = 1; }
message BatchGetVersionsResponse { repeated MapProof proofs = 1; Checkpoint checkpoint = 2; }
message BatchGetValuesResponse { repeated MapProof proofs = 1; KvPage page = 2; }
message BatchGetOwnBodiesResponse { uint64 member = 1; repeated bytes bodies = 2; }
enum SeedProfile { BEACON = 0; CLOSED = 1; }
enum RulingDecision { UNSPECIFIED = 0; DISMISSED = 1; UPHELD = 2; }
enum ChoiceResult { UNSPECIFIED = 0; CHOSEN = 1; RENOUNCED = 2; ABSENT = 3; }
enum LotteryStage { UNSPECIFIED = 0; OPEN = 1; FROZEN = 2; CONTRIBUTING = 3; DRAWING = 5; COMPLETE = 6; CERTIFIED = 7; VOIDED = 8; }
enum PlaceStatus { UNSPECIFIED = 0; PROMOTED = 1; STRUCK = 2; VACATED = 3; REDEEMED = 4; RENOUNCED = 5; }
message Tier { string name = 1; uint32 quota = 2; uint32 waiting_list = 3; uint32 then = 4; }
message Contributor { string institution = 1; bytes seed_key = 2; }
message LotteryOpen { string title = 1; repeated Tier tiers = 2; uint32 rows_per_batch = 3; bytes notary = 4; bytes registrar = 5; bytes institute = 6; repeated Contributor contributors = 7; bool with_dice = 8; uint64 contribution_window_ms = 9; uint64 beacon_margin_ms = 10; bytes beacon = 11; uint32 max_attempts = 12; string identity_rule = 13; bytes registrar_tag_key_commitment = 14; bytes notary_tag_key_commitment = 15; uint32 max_rows = 16; SeedProfile seed_profile = 17; uint64 objection_window_ms = 18; uint64 redemption_window_ms = 19; bool full_ranking = 20; string contact = 21; bool order_of_choice = 22; uint32 representatives = 23; uint64 notice_ms = 24; bool test_draw = 25; uint32 first_number = 26; repeated string units = 27; }
message RosterChunk { bytes lottery_id = 1; uint64 first_serial = 2; bytes commitments = 3; bytes tags = 4; repeated uint32 tiers = 5; repeated uint32 weights = 6; }
message RosterFreeze { bytes lottery_id = 1; bytes roster_root = 2; uint64 count = 3; }
message RosterCorrection { bytes lottery_id = 1; uint32 attempt = 2; repeated uint64 removed = 3; bytes document_hash = 4; }
message DiceRoll { bytes lottery_id = 1; uint32 attempt = 2; bytes digits = 3; bytes evidence_hash = 4; repeated uint64 callers = 5; }
message SeedContribution { bytes lottery_id = 1; uint32 attempt = 2; bytes seed_key = 3; bytes signature = 4; }
message BeaconRound { bytes lottery_id = 1; uint32 attempt = 2; uint64 round = 3; bytes signature = 4; }
message BatchResult { bytes lottery_id = 1; uint32 attempt = 2; uint32 tier = 3; uint32 batch = 4; repeated uint64 serials = 5; }
message LotteryCertify { bytes lottery_id = 1; uint32 attempt = 2; bytes document_hash = 3; }
message LotteryVoid { bytes lottery_id = 1; uint32 attempt = 2; string reason = 3; bytes evidence_hash = 4; repeated bytes absentees = 5; }
message Objection { bytes lottery_id = 1; uint32 attempt = 2; repeated uint64 serials = 3; bytes document_hash = 4; }
message Ruling { bytes lottery_id = 1; uint32 attempt = 2; bytes objection = 3; RulingDecision decision = 4; bytes document_hash = 5; }
message Promotion { bytes lottery_id = 1; uint32 attempt = 2; uint32 tier = 3; repeated uint64 vacated = 4; repeated uint64 serials = 5; }
message UnitChoice { uint64 serial = 1; ChoiceResult result = 2; string unit = 3; }
message UnitChoices { bytes lottery_id = 1; uint32 attempt = 2; repeated UnitChoice choices = 3; bytes document_hash = 4; }
message Redemption { bytes lottery_id = 1; uint32 attempt = 2; uint64 serial = 3; bytes identity_hash = 4; bytes holder_key = 5; bytes tag = 6; uint32 tier = 7; uint32 weight = 8; repeated bytes path = 9; uint64 signed_at_ms = 10; bytes holder_signature = 11; }
message Contribution { bytes seed_key = 1; bytes signature = 2; uint64 timestamp_ms = 3; }
message TierResult { uint64 entrants = 1; bytes ranking_root = 2; bytes cutoff_ticket = 3; uint64 cutoff_serial = 4; uint32 batches_published = 5; uint64 winners = 6; uint64 promoted_through = 7; uint64 chosen_through = 8; }
message AttemptVoid { uint32 attempt = 1; string reason = 2; bytes evidence_hash = 3; uint64 leaf_index = 4; bool drawn = 5; }
message RosterCorrected { uint64 leaf_index = 1; uint64 at_ms = 2; uint64 frozen_at_ms = 3; uint64 rows = 4; uint32 removed = 5; bytes document_hash = 6; }
message LotteryState { LotteryStage stage = 1; uint32 attempt = 2; uint64 open_leaf_index = 3; uint64 rows = 4; bytes roster_root = 5; uint64 tickets = 6; bytes dice = 7; uint64 contributions_close_ms = 8; uint64 beacon_round = 9; repeated Contribution contributions = 10; bytes beacon_signature = 11; bytes seed = 12; repeated TierResult results = 13; bytes document_hash = 14; LotteryOpen rules = 15; bool close_certified = 16; repeated AttemptVoid voids = 17; repeated bytes dropped = 18; uint64 completed_at_ms = 19; uint64 certified_at_ms = 20; uint32 objections = 21; uint32 objections_open = 22; bool tainted = 23; bytes organiser = 24; uint32 rules_version = 25; uint64 frozen_at_ms = 26; repeated uint64 removed = 27; repeated RosterCorrected corrections = 28; repeated uint64 callers = 29; uint64 seen_rows = 30; LotteryInstitutions institutions = 31; uint32 listed_units = 32; uint64 choosers = 33; uint64 choice_entries = 34; uint64 promotion_entries = 35; uint64 contributing_since_ms = 36; repeated Postponement postponements = 37; bool seen = 38; ConcurrentDraws concurrent = 39; }
message LotteryInstitutions { string organiser = 1; string notary = 2; string registrar = 3; repeated string contributors = 4; }
message Postponement { uint64 from_ms = 1; uint64 until_ms = 2; uint64 tree_size = 3; }
message PeriodBegun { bytes lottery_id = 1; uint64 from_ms = 2; uint64 height = 3; }
message UnconfirmedPeriods { uint64 revision = 1; repeated PeriodBegun periods = 2; }
message UncertifiedDraw { bytes lottery_id = 1; string title = 2; bool drawn = 3; }
message UncertifiedDraws { uint64 revision = 1; uint64 count = 2; repeated UncertifiedDraw draws = 3; uint64 running = 4; repeated UncertifiedDraw running_draws = 5; uint64 frozen = 6; repeated UncertifiedDraw frozen_draws = 7; }
message ConcurrentDraws { uint64 count = 1; repeated UncertifiedDraw draws = 2; uint64 frozen_before = 3; }
message ObjectionState { bytes lottery_id = 1; uint32 attempt = 2; repeated uint64 serials = 3; uint64 leaf_index = 4; RulingDecision decision = 5; uint64 ruling_leaf_index = 6; uint64 since_ms = 7; }
message PlaceState { PlaceStatus status = 1; uint64 since_ms = 2; uint64 leaf_index = 3; bytes shop = 4; uint32 objections_open = 5; uint64 contested_since_ms = 6; string unit = 7; uint64 absent_at_ms = 8; repeated RecordedChoice choices = 9; uint64 chose_as = 10; }
message RecordedChoice { ChoiceResult result = 1; string unit = 2; uint64 at_ms = 3; uint64 leaf_index = 4; bytes document_hash = 5; bool after_hearing = 6; }
message RemovedRow { uint64 leaf_index = 1; uint64 at_ms = 2; }
message UnitState { uint64 serial = 1; uint64 leaf_index = 2; }
message StandingObjections { uint64 revision = 1; repeated bytes objections = 2; uint64 rows = 3; }
message ContributingLotteries { uint64 revision = 1; repeated bytes lottery_ids = 2; }
message GetLotteryResponse { LotteryState lottery = 1; MapReceipt receipt = 2; }
message LotterySummary { bytes lottery_id = 1; LotteryState lottery = 2; }
message ListLotteriesResponse { repeated LotterySummary lotteries = 1; string next_page_token = 2; }
message GetApplicantProofResponse { ApplicantProof proof = 1; }
message GetLotteryRecordResponse { LotteryFile record = 1; uint64 next_leaf = 2; }
message ListResultsResponse { repeated uint64 serials = 1; uint64 first_rank = 2; string next_page_token = 3; }
"""
