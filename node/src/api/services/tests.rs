//! Computes the largest possible answers from the message formats: each must fit into what gRPC
//! clients accept by default.
//!
//! The test covers every method of every service. Every field that may be long needs a limit in
//! [`BOUNDS`]; otherwise the test fails and names it.

use std::collections::HashMap;

use cairn_ledger::apps::kv::past;
use cairn_ledger::apps::kv::prove::{PAGE_BYTES, PAGE_VERSIONS};
use cairn_ledger::apps::kv::{MAX_NAME, MAX_VALUE};
use cairn_ledger::apps::lottery::periods::MAX_POSTPONEMENTS;
use cairn_ledger::apps::lottery::rules::{
    MAX_CONTRIBUTORS, MAX_CORRECTIONS, MAX_DICE, MAX_REMOVED, MAX_TIERS,
};
use cairn_ledger::data::log::MAX_PATH;
use cairn_ledger::data::policy::MAX_MEMBERS;
use cairn_ledger::data::transaction::MAX_WRITES;
use cairn_ledger::engine::author_entries;
use cairn_ledger::engine::genesis::{MAX_ENTRY_BYTES, MAX_GENESIS_BYTES};
use cairn_reads::request::{MAX_CHANGES_BYTES, MAX_LIST_BYTES};
use cairn_reads::{code, kv, log, lottery, map};
use prost::Message as _;
use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{DescriptorProto, FieldDescriptorProto, FileDescriptorSet};

use super::equivocations;
use crate::api::limits::MAX_REQUEST;
use crate::replica::source::MAX_PART_BYTES;
use crate::replica::step::PART_BYTES;

/// The default limit of gRPC clients for a message.
const CLIENT_LIMIT: usize = 4 << 20;
/// Tag and length, or a tag and the longest number.
const HEAD: usize = 12;
/// The longest key, hash or signature.
const KEY: usize = 96;
/// A header: seven hashes and as many numbers.
const HEADER: usize = 512;
const ENTRY: usize = MAX_ENTRY_BYTES as usize;
/// A code's state, with a region of 200 bytes and three hashes.
const CODE_STATE: usize = 500;
/// A version's state: three hashes and as many numbers.
const KV_STATE: usize = 200;
/// A list that is limited in bytes. A single entry of the largest size also fits.
const LIST: usize = if MAX_LIST_BYTES > ENTRY {
    MAX_LIST_BYTES
} else {
    ENTRY
} + 256;
/// A serial in a list: below 4 million.
const SERIAL: usize = 4;
/// A hash of 32 bytes in a list.
const HASH: usize = 34;
const PATH: usize = MAX_PATH * HASH;
/// The non-empty siblings of a key in the map. Each further one needs twice as many keys, or twice the
/// work of an attacker who searches for such keys, so eighty is out of reach.
const SIBLINGS: usize = 80 * HASH;
/// A checkpoint, and the value of a code or of an authority's log.
const SHORT: usize = 4 << 10;

/// What bounds a field.
#[derive(Clone, Copy)]
enum Bound {
    /// The whole field has at most this many bytes.
    Bytes(usize),
    /// The field is repeated at most this many times.
    Times(usize),
}
use Bound::{Bytes, Times};

/// By message and field; `docs/spec/formats.md` has the limits.
const BOUNDS: &[(&str, Bound)] = &[
    ("EntryStatus.detail", Bytes(1_000)),
    (
        "GetEntryStatusResponse.awaited_cosigners",
        Bytes(MAX_MEMBERS * 250),
    ),
    (
        "GetLeaderStatusResponse.uncompared_members",
        Bytes(MAX_MEMBERS * 20),
    ),
    ("CheckEntryResponse.detail", Bytes(1_000)),
    ("CheckEntryResponse.awaited", Bytes(4_000)),
    // One for each rule about approvals, with the members' or granters' ids.
    ("CheckEntryResponse.missing", Bytes(4_000)),
    ("GetGenesisResponse.genesis", Bytes(MAX_GENESIS_BYTES)),
    ("Checkpoint.header", Bytes(HEADER)),
    ("Checkpoint.cosignatures", Times(MAX_MEMBERS)),
    ("ConsistencyProof.path", Bytes(PATH)),
    ("MemberSet.members", Times(MAX_MEMBERS)),
    ("Member.institution", Bytes(200)),
    ("Member.address", Bytes(260)),
    (
        "GetEpochChangesResponse.epoch_changes",
        Bytes(MAX_CHANGES_BYTES),
    ),
    (
        "ListEquivocationsResponse.equivocations",
        Times(equivocations::MAX_PAGE as usize),
    ),
    ("ListEquivocationsResponse.next_page_token", Bytes(KEY)),
    ("Equivocation.header_a", Bytes(HEADER)),
    ("Equivocation.header_b", Bytes(HEADER)),
    ("Entry.entry", Bytes(ENTRY)),
    ("Entry.erased_values", Times(MAX_WRITES)),
    ("ListEntriesResponse.entries", Bytes(LIST)),
    ("ListEntriesResponse.next_page_token", Bytes(KEY)),
    ("AuthorEntriesProof.author_proof", Bytes(SIBLINGS + SHORT)),
    ("AuthorEntriesProof.start", Bytes(SIBLINGS + SHORT)),
    ("AuthorEntriesProof.newest", Bytes(SIBLINGS + SHORT)),
    // The last page may exceed the limit. An entry without its body has at most 4 kB.
    (
        "AuthorEntriesProof.pages",
        Bytes(author_entries::MAX_BYTES + 64 * SHORT),
    ),
    ("AuthorEntriesProof.epoch_changes", Bytes(MAX_CHANGES_BYTES)),
    // A response has these pages instead of a proof.
    ("ListAuthorEntriesResponse.pages", Bytes(0)),
    ("InclusionProof.path", Bytes(PATH)),
    (
        "BatchGetInclusionProofsResponse.proofs",
        Times(log::MAX_PROOFS),
    ),
    ("Receipt.envelope", Bytes(ENTRY)),
    // Of the same entry.
    ("Receipt.signatures", Bytes(0)),
    ("Receipt.epoch_changes", Bytes(MAX_CHANGES_BYTES)),
    ("Proposal.entries", Bytes(LIST)),
    // Sixteen members, as many signatures.
    ("Proposal.restart", Bytes(32 << 10)),
    // They share the size limit of the entries.
    ("Block.outcomes", Bytes(0)),
    ("Block.header", Bytes(HEADER)),
    ("ConsistencyReceipt.path", Bytes(PATH)),
    ("ConsistencyReceipt.epoch_changes", Bytes(MAX_CHANGES_BYTES)),
    (
        "GetConsistencyReceiptResponse.genesis",
        Bytes(MAX_GENESIS_BYTES),
    ),
    // The longest one is "lotteries contributing".
    ("MapReceipt.namespace", Bytes(32)),
    ("MapReceipt.key", Bytes(map::MAX_KEY)),
    ("MapReceipt.epoch_changes", Bytes(MAX_CHANGES_BYTES)),
    ("MapProof.siblings", Bytes(SIBLINGS)),
    // Each is made of one entry, or of the genesis.
    ("MapProof.value", Bytes(ENTRY)),
    ("LotteryOpen.title", Bytes(200)),
    ("LotteryOpen.tiers", Times(MAX_TIERS)),
    ("LotteryOpen.contributors", Times(MAX_CONTRIBUTORS)),
    ("LotteryOpen.identity_rule", Bytes(100)),
    ("LotteryOpen.contact", Bytes(400)),
    // A lottery's state has only their number.
    ("LotteryOpen.units", Bytes(0)),
    ("LotteryInstitutions.organiser", Bytes(200)),
    ("LotteryInstitutions.notary", Bytes(200)),
    ("LotteryInstitutions.registrar", Bytes(200)),
    (
        "LotteryInstitutions.contributors",
        Bytes(MAX_CONTRIBUTORS * (HEAD + 200)),
    ),
    ("ConcurrentDraws.draws", Times(8)),
    ("UncertifiedDraw.title", Bytes(200)),
    ("LotteryState.postponements", Times(MAX_POSTPONEMENTS)),
    ("Tier.name", Bytes(100)),
    ("Contributor.institution", Bytes(200)),
    ("LotteryState.contributions", Times(MAX_CONTRIBUTORS)),
    // The order of choice is one more.
    ("LotteryState.results", Times(MAX_TIERS + 1)),
    ("LotteryState.removed", Bytes(SERIAL * MAX_REMOVED)),
    ("LotteryState.corrections", Times(MAX_CORRECTIONS)),
    ("LotteryState.callers", Bytes(SERIAL * MAX_DICE)),
    ("LotteryState.voids", Times(16)),
    ("LotteryState.dropped", Times(MAX_CONTRIBUTORS)),
    ("AttemptVoid.reason", Bytes(500)),
    ("ListLotteriesResponse.lotteries", Bytes(LIST)),
    ("ListLotteriesResponse.next_page_token", Bytes(KEY)),
    // Lotteries and places are far smaller than the largest values.
    ("ApplicantProof.lottery", Bytes(64 << 10)),
    ("ApplicantProof.place", Bytes(64 << 10)),
    ("ApplicantProof.removed", Bytes(64 << 10)),
    ("ApplicantProof.uncertified", Bytes(64 << 10)),
    ("ApplicantProof.whole_lottery", Bytes(64 << 10)),
    ("ApplicantProof.epoch_changes", Bytes(MAX_CHANGES_BYTES)),
    (
        "ListResultsResponse.serials",
        Times(lottery::MAX_SERIALS as usize),
    ),
    // One entry or the genesis, and proofs of authors and states. docs/reference/limits.md has the exception.
    (
        "GetLotteryRecordResponse.record",
        Bytes(LIST + MAX_CHANGES_BYTES),
    ),
    ("ListResultsResponse.next_page_token", Bytes(KEY)),
    ("CodeState.region", Bytes(200)),
    // Each proves a CodeState.
    (
        "BatchGetStatusResponse.proofs",
        Bytes(code::MAX_CODES * (SIBLINGS + CODE_STATE)),
    ),
    (
        "GetHistoryResponse.receipt",
        Bytes(SIBLINGS + MAX_CHANGES_BYTES + SHORT),
    ),
    (
        "GetHistoryResponse.earlier",
        Times(code::MAX_STATES as usize),
    ),
    ("ReplacedState.state", Bytes(CODE_STATE)),
    // It proves an AuthorityLog.
    (
        "ListOrdersResponse.log",
        Bytes(SIBLINGS + MAX_CHANGES_BYTES + SHORT),
    ),
    ("KvProof.name", Bytes(MAX_NAME)),
    ("KvProof.author_proof", Bytes(SIBLINGS + SHORT)),
    ("KvProof.approver_proof", Bytes(SIBLINGS + SHORT)),
    ("KvProof.latest", Bytes(SIBLINGS + KV_STATE)),
    ("KvProof.pages", Times(1)),
    (
        "KvPage.versions",
        Bytes(PAGE_BYTES + MAX_VALUE + SHORT + PAGE_VERSIONS * HEAD),
    ),
    ("PastProof.bounds", Times(past::MAX_VERSIONS)),
    ("KvPage.erased_kinds", Bytes(SIBLINGS + SHORT)),
    ("KvPage.epoch_changes", Bytes(MAX_CHANGES_BYTES)),
    (
        "BatchGetVersionsResponse.proofs",
        Bytes(kv::MAX_NAMES * (SIBLINGS + KV_STATE)),
    ),
    (
        "BatchGetValuesResponse.proofs",
        Bytes(2 * PAGE_BYTES + SIBLINGS + KV_STATE + kv::MAX_NAMES * HEAD),
    ),
    (
        "BatchGetOwnBodiesResponse.bodies",
        Bytes(PAGE_BYTES + MAX_VALUE + SHORT + kv::MAX_NAMES * HEAD),
    ),
    ("ActRange.acts", Times(code::MAX_ACTS as usize)),
    ("ActRange.before", Bytes(PATH)),
    ("ActRange.after", Bytes(PATH)),
    ("AuthorityAct.region", Bytes(200)),
    ("AuthorityAct.reason", Bytes(200)),
    ("AuthorityAct.genesis_hash", Bytes(HASH)),
    ("AuthorityAct.rejected_order_id", Bytes(HASH)),
    ("GetNodeStatusResponse.institution", Bytes(200)),
    ("GetNodeStatusResponse.version", Bytes(KEY)),
    ("GetNodeStatusResponse.raft_state", Bytes(KEY)),
    ("GetNodeStatusResponse.standing", Bytes(KEY)),
    ("GetNodeStatusResponse.peers", Times(2 * MAX_MEMBERS)),
    ("GetNodeStatusResponse.log_fork", Bytes(1_000)),
    ("GetNodeStatusResponse.stopped", Bytes(1_000)),
    ("GetNodeStatusResponse.erasure_step", Bytes(1_000)),
    ("GetNodeStatusResponse.recovery", Bytes(200 * MAX_MEMBERS)),
    ("GetNodeStatusResponse.unanswered", Times(MAX_MEMBERS)),
    ("ResumeResponse.unanswered", Times(MAX_MEMBERS)),
    ("GetNodeStatusResponse.wrong_setting", Bytes(KEY)),
    ("GetNodeStatusResponse.prepared_nodes", Times(MAX_MEMBERS)),
    ("GetNodeStatusResponse.transfer", Bytes(200)),
    (
        "ListLeavesResponse.leaf_indexes",
        Times(cairn_ledger::engine::index::PAGE),
    ),
    (
        "ListNamesResponse.name_hashes",
        Times(cairn_ledger::engine::index::names::MAX_NAMES),
    ),
    (
        "ListPublicNamesResponse.names",
        Bytes(cairn_ledger::engine::index::public_names::MAX_NAMES * (HEAD + MAX_NAME)),
    ),
    ("BatchGetEntriesResponse.entries", Bytes(LIST)),
    ("PreparedNode.institution", Bytes(200)),
    // Keys and values of 256 KiB, as much again for their lengths, and one entry.
    ("StreamStateResponse.records", Bytes((512 << 10) + ENTRY)),
    ("TransferLeadershipResponse.institution", Bytes(200)),
    ("GetNodeStatusResponse.ledger", Bytes(200)),
    // One for each link, and some about the node itself.
    ("GetNodeStatusResponse.faults", Times(2 * MAX_MEMBERS + 30)),
    ("GetNodeStatusResponse.data_faults", Times(12)),
    ("GetNodeStatusResponse.stop_cause", Bytes(KEY)),
    ("Fault.cause", Bytes(KEY)),
    ("Fault.text", Bytes(1_600)),
    ("Fault.text_zh", Bytes(1_600)),
    ("PeerStatus.institution", Bytes(200)),
    ("PeerStatus.address", Bytes(300)),
    ("PeerStatus.trouble", Bytes(1_000)),
    ("PeerStatus.takes_no_part", Bytes(1_000)),
    // All messages that a node keeps.
    ("ListMessagesResponse.ids", Bytes(50_000 * HASH)),
    (
        "SignedInboxMessage.message",
        Bytes(cairn_ledger::data::inbox::MAX_MESSAGE_BYTES),
    ),
    // Some thousand.
    (
        "StreamMapResponse.epoch_changes",
        Bytes(12 * MAX_CHANGES_BYTES),
    ),
    ("StreamMapResponse.pairs", Bytes(2 * PART_BYTES + ENTRY)),
    ("StreamMapResponse.leaf_hashes", Bytes(PART_BYTES)),
    ("GetReplicaStatusResponse.ledger", Bytes(200)),
    ("GetReplicaStatusResponse.version", Bytes(KEY)),
    ("GetReplicaStatusResponse.not_ready", Bytes(1_000)),
    ("GetReplicaStatusResponse.stopped", Bytes(1_000)),
    ("GetReplicaStatusResponse.sources", Times(100)),
    ("GetReplicaStatusResponse.faults", Times(120)),
    ("SourceStatus.address", Bytes(300)),
    ("SourceStatus.trouble", Bytes(1_000)),
    ("SetLogLevelsResponse.before", Bytes(MAX_REQUEST)),
];

/// Messages by their full names.
struct Formats {
    messages: HashMap<String, DescriptorProto>,
    bounds: HashMap<&'static str, Bound>,
}

impl Formats {
    fn of(files: &FileDescriptorSet) -> Formats {
        let messages = files.file.iter().flat_map(|file| {
            let named = |message: &DescriptorProto| {
                let name = format!(".{}.{}", file.package(), message.name());
                (name, message.clone())
            };
            file.message_type.iter().map(named)
        });
        Formats {
            messages: messages.collect(),
            bounds: BOUNDS.iter().copied().collect(),
        }
    }

    /// The most bytes that a message has.
    fn message(&self, name: &str) -> usize {
        let message = &self.messages[name];
        let fields = message.field.iter();
        fields.map(|field| self.field(message.name(), field)).sum()
    }

    /// The maximum size of a field, with all its repetitions.
    fn field(&self, message: &str, field: &FieldDescriptorProto) -> usize {
        let name = format!("{message}.{}", field.name());
        let bound = self.bounds.get(&name[..]).copied();
        if let Some(Bytes(bytes)) = bound {
            return HEAD + bytes;
        }
        let one = HEAD
            + match field.r#type() {
                Type::Message => self.message(field.type_name()),
                Type::Bytes => KEY,
                Type::String => panic!("{name} has no bound"),
                _ => 0,
            };
        match bound {
            Some(Times(times)) => times * one,
            _ if field.label() == Label::Repeated => panic!("{name} has no bound"),
            _ => one,
        }
    }
}

#[test]
fn every_answer_fits_into_what_clients_take_whatever_the_ledger_allows() {
    let files = FileDescriptorSet::decode(cairn_proto::FILE_DESCRIPTOR_SET).unwrap();
    let formats = Formats::of(&files);
    let services = files.file.iter().flat_map(|file| &file.service);
    let methods: Vec<_> = services.flat_map(|service| &service.method).collect();
    assert!(methods.len() >= 25);
    for method in methods {
        let max = formats.message(method.output_type());
        let limit = match method.name() {
            "StreamMap" => MAX_PART_BYTES,
            _ => CLIENT_LIMIT,
        };
        assert!(max < limit, "{}: {max} bytes", method.name());
    }
}
