//! The table of gRPC methods: who may call each, and how it is run.
//!
//! A row has no defaults, and a method without a row is refused to everybody.

use tonic::Status;

use super::access::{ALL, ANYBODY, COPIERS, Callers, INSIDERS, OPERATOR, WRITERS};
use super::limits::pools::Work::{self, Export, Read, Write};
use super::limits::request_budget::Messages;
use Consistency::{Linearizable, Local};
use Nodes::{Any, Members};

/// The label in metrics of all calls that are not Cairn's own methods.
pub const OTHER: &str = "(other)";

/// A gRPC method.
#[derive(Debug)]
pub struct Method {
    /// The path of its calls, such as `/cairn.v1.LedgerService/GetEntry`.
    pub path: &'static str,
    /// Who may call it.
    pub callers: &'static [Callers],
    /// Selects its thread, and the load at which it is rejected.
    pub work: Work,
    /// Which nodes answer it.
    pub nodes: Nodes,
    /// Whether it runs the read barrier.
    pub consistency: Consistency,
    /// Whether the client streams.
    pub requests: Messages,
    /// Whether the node streams.
    pub responses: Responses,
}

/// The nodes that answer a method.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Nodes {
    /// Members only. A replica would answer as if the ledger had no entries.
    Members,
    /// Replicas, too. They have the map, the log's hashes and the changes of members.
    Any,
}

/// Whether a method sees every write that was certified before the call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Consistency {
    /// It reads the current state of a register or a document. Its handler calls `Reader::linearizable`, which runs the
    /// read barrier unless the request asks for a local read.
    Linearizable,
    /// It responds from what this node has.
    Local,
}

/// What the answer to a call consists of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Responses {
    /// One message.
    One,
    /// A stream. If it can outlast its requests, the handler takes a permit with `Connection::stream`.
    Many,
    /// A stream whose handler is in a library, so the dispatcher takes the permit.
    ManyWithPermit,
}

#[rustfmt::skip]
static METHODS: &[Method] = &[
    row("/cairn.v1.LedgerService/SubmitEntry",             WRITERS,  Write,  Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/CheckEntry",              WRITERS,  Write,  Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/SubmitEntries",           WRITERS,  Write,  Members, Local,        Messages::Many, Responses::Many),
    row("/cairn.v1.LedgerService/GetEntryStatus",          ALL,      Read,   Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/GetGenesis",              ALL,      Read,   Any,     Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/GetCheckpoint",           ALL,      Read,   Any,     Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/GetEpochChanges",         ALL,      Read,   Any,     Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/GetLeaderStatus",         ALL,      Read,   Any,     Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/ListEquivocations",       ALL,      Export, Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/WatchCheckpoints",        ALL,      Read,   Any,     Local,        Messages::One,  Responses::Many),
    row("/cairn.v1.LedgerService/GetEntry",                ALL,      Read,   Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/ListEntries",             ALL,      Export, Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/ListAuthorEntries",       ALL,      Export, Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/GetInclusionProof",       ALL,      Read,   Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/BatchGetInclusionProofs", ALL,      Export, Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/GetConsistencyProof",     ANYBODY,  Read,   Any,     Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/GetConsistencyReceipt",   ALL,      Export, Any,     Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/GetReceipt",              ALL,      Read,   Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/GetBlock",                ALL,      Export, Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LedgerService/StreamBlocks",            ALL,      Export, Members, Local,        Messages::One,  Responses::Many),
    row("/cairn.v1.LedgerService/GetMapProof",             ALL,      Read,   Any,     Linearizable, Messages::One,  Responses::One),

    row("/cairn.v1.IndexService/ListLeaves",               ALL,      Export, Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.IndexService/ListNames",                ALL,      Export, Members, Linearizable, Messages::One,  Responses::One),
    row("/cairn.v1.IndexService/ListPublicNames",          ALL,      Export, Members, Linearizable, Messages::One,  Responses::One),
    row("/cairn.v1.IndexService/BatchGetEntries",          ALL,      Export, Members, Local,        Messages::One,  Responses::One),

    row("/cairn.v1.LotteryService/GetLottery",             ALL,      Read,   Any,     Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LotteryService/ListLotteries",          ALL,      Export, Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LotteryService/GetApplicantProof",      ALL,      Read,   Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LotteryService/GetLotteryRecord",       ALL,      Export, Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.LotteryService/ListResults",            ALL,      Export, Members, Local,        Messages::One,  Responses::One),

    row("/cairn.v1.CodeStatusService/GetStatus",           ALL,      Read,   Any,     Local,        Messages::One,  Responses::One),
    row("/cairn.v1.CodeStatusService/BatchGetStatus",      ALL,      Export, Any,     Local,        Messages::One,  Responses::One),
    // The history of a person's health code is not public.
    row("/cairn.v1.CodeStatusService/GetHistory",          INSIDERS, Export, Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.CodeStatusService/ListOrders",          ALL,      Export, Members, Local,        Messages::One,  Responses::One),

    row("/cairn.v1.KvService/GetValue",                    ALL,      Read,   Members, Linearizable, Messages::One,  Responses::One),
    row("/cairn.v1.KvService/ListVersions",                ALL,      Export, Members, Linearizable, Messages::One,  Responses::One),
    row("/cairn.v1.KvService/GetPastValue",                ALL,      Export, Members, Linearizable, Messages::One,  Responses::One),
    row("/cairn.v1.KvService/BatchGetVersions",            ALL,      Export, Members, Linearizable, Messages::One,  Responses::One),
    row("/cairn.v1.KvService/BatchGetValues",              ALL,      Export, Members, Linearizable, Messages::One,  Responses::One),
    // The request is signed by an author, which the method checks.
    row("/cairn.v1.KvService/BatchGetOwnBodies",           ALL,      Export, Members, Local,        Messages::One,  Responses::One),

    // Each request is signed by an author, which the method checks. Reading is `Write` work, too, so that a
    // crowd of readers cannot block offices' access to their drafts.
    row("/cairn.v1.InboxService/SendMessage",              WRITERS,  Write,  Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.InboxService/ListMessages",             WRITERS,  Write,  Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.InboxService/GetMessage",               WRITERS,  Write,  Members, Local,        Messages::One,  Responses::One),

    row("/cairn.v1.AuditService/StreamState",              INSIDERS, Export, Members, Local,        Messages::One,  Responses::Many),

    row("/cairn.v1.ReplicaService/StreamMap",              COPIERS,  Read,   Any,     Local,        Messages::One,  Responses::Many),

    row("/cairn.v1.AdminService/GetNodeStatus",            OPERATOR, Read,   Any,     Local,        Messages::One,  Responses::One),
    row("/cairn.v1.AdminService/InitializeCluster",        OPERATOR, Read,   Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.AdminService/SetLogLevels",             OPERATOR, Read,   Any,     Local,        Messages::One,  Responses::One),
    row("/cairn.v1.AdminService/SetSnapshotAside",         OPERATOR, Read,   Members, Local,        Messages::One,  Responses::One),

    row("/cairn.v1.MaintenanceService/PurgeErased",        OPERATOR, Read,   Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.MaintenanceService/TransferLeadership", OPERATOR, Read,   Members, Local,        Messages::One,  Responses::One),
    row("/cairn.v1.MaintenanceService/Compact",            OPERATOR, Read,   Members, Local,        Messages::One,  Responses::One),

    row("/cairn.v1.RecoveryService/Resume",                OPERATOR, Read,   Members, Local,        Messages::One,  Responses::One),

    row("/cairn.v1.ReplicaAdminService/GetReplicaStatus",  OPERATOR, Read,   Any,     Local,        Messages::One,  Responses::One),

    row("/grpc.health.v1.Health/Check",                    ALL,      Read,   Any,     Local,        Messages::One,  Responses::One),
    row("/grpc.health.v1.Health/Watch",                    ALL,      Read,   Any,     Local,        Messages::One,  Responses::ManyWithPermit),
    row("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
                                                           ALL,      Read,   Any,     Local,        Messages::Many, Responses::Many),
    row("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
                                                           ALL,      Read,   Any,     Local,        Messages::Many, Responses::Many),
];

const fn row(
    path: &'static str,
    callers: &'static [Callers],
    work: Work,
    nodes: Nodes,
    consistency: Consistency,
    requests: Messages,
    responses: Responses,
) -> Method {
    Method {
        path,
        callers,
        work,
        nodes,
        consistency,
        requests,
        responses,
    }
}

impl Method {
    /// The method with this path, if the table has it.
    pub fn at(path: &str) -> Option<&'static Method> {
        METHODS.iter().find(|method| method.path == path)
    }

    /// Returns an error if these callers may not use it.
    pub fn admit(&self, callers: Callers) -> Result<(), Status> {
        callers.check(self.path, self.callers)
    }

    /// Its label in metrics, such as `LedgerService/GetEntry`.
    pub fn label(&self) -> &'static str {
        self.path.strip_prefix("/cairn.v1.").unwrap_or(OTHER)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use prost::Message as _;
    use prost_types::FileDescriptorSet;

    use super::*;
    use Callers::{Auditors, Offices, Operator, Public, Replicas};

    #[test]
    fn no_short_read_of_the_public_waits_for_the_disk_on_a_serving_thread() {
        let in_memory = ["GetGenesis", "GetEpochChanges", "GetLeaderStatus"];
        let sources = [
            include_str!("services/code.rs"),
            include_str!("services/kv.rs"),
            include_str!("services/ledger.rs"),
            include_str!("services/lottery.rs"),
        ];
        let sources = sources.concat().replace('_', "");
        let short = METHODS
            .iter()
            .filter(|it| it.work == Read && it.responses == Responses::One);
        for method in
            short.filter(|it| it.callers.contains(&Public) && it.path.starts_with("/cairn"))
        {
            let name = method.path.rsplit('/').next().unwrap();
            let handler = sources
                .split(&format!("async fn {}(", name.to_lowercase()))
                .nth(1);
            let body = handler
                .unwrap_or_default()
                .split("\n    }\n")
                .next()
                .unwrap();
            assert!(
                in_memory.contains(&name)
                    || body.contains(" answer(")
                    || body.contains(".answer(")
                    || body.contains("mapreads::read("),
                "make the answer of {name} within disk_reads::answer"
            );
        }
    }

    /// `testnet/bench --reads` measures the routes.
    #[test]
    fn every_public_read_with_one_answer_has_a_route() {
        let is_read = |it: &&Method| it.work != Write && it.responses == Responses::One;
        let is_public = |it: &&Method| it.callers.contains(&Public) && it.label() != OTHER;
        for method in METHODS.iter().filter(is_read).filter(is_public) {
            let mut routes = cairn_proto::http::ROUTES.iter();
            assert!(routes.any(|it| it.method == method.path), "{}", method.path);
        }
    }

    #[test]
    fn the_table_has_the_methods_and_streams_of_the_descriptors() {
        let sets = [
            cairn_proto::FILE_DESCRIPTOR_SET,
            tonic_health::pb::FILE_DESCRIPTOR_SET,
            tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET,
            tonic_reflection::pb::v1alpha::FILE_DESCRIPTOR_SET,
        ];
        let sets = sets.map(|bytes| FileDescriptorSet::decode(bytes).unwrap());
        let mut declared = 0;
        for file in sets.iter().flat_map(|set| &set.file) {
            for service in &file.service {
                for method in &service.method {
                    let path = format!("/{}.{}/{}", file.package(), service.name(), method.name());
                    let row = Method::at(&path).unwrap_or_else(|| panic!("add a row for {path}"));
                    assert_eq!(
                        (
                            row.requests == Messages::Many,
                            row.responses != Responses::One
                        ),
                        (method.client_streaming(), method.server_streaming()),
                        "{path}: whether requests and responses are streams"
                    );
                    let request = method.input_type().rsplit('.').next();
                    let mut messages = file.message_type.iter();
                    let request = messages.find(|message| Some(message.name()) == request);
                    let fields = &request.unwrap().field;
                    // A local read of the names specifies a tree size instead.
                    let offers_local = fields.iter().any(|field| field.name() == "local")
                        || ["ListNames", "ListPublicNames"].contains(&method.name());
                    assert_eq!(
                        row.consistency == Linearizable,
                        offers_local,
                        "{path}: a linearizable method needs the field `local`, and no other method has it"
                    );
                    declared += 1;
                }
            }
        }
        assert_eq!(
            METHODS.len(),
            declared,
            "a row is repeated, or names no method"
        );
    }

    #[test]
    fn auditors_change_nothing_and_the_node_is_run_by_its_operator_alone() {
        let changes = |method: &str| {
            let name = method.rsplit('/').next().unwrap();
            !["Get", "List", "BatchGet", "Stream", "Watch"]
                .iter()
                .any(|read| name.starts_with(read))
        };
        let paths = METHODS.iter().map(|method| method.path);
        for method in paths.filter(|path| path.starts_with("/cairn.")) {
            let may = |callers: Callers| Method::at(method).unwrap().admit(callers).is_ok();
            let of_the_node = method.contains("AdminService") || method.contains("Maintenance");
            assert!(may(Operator), "{method}");
            let copies = method.ends_with("/StreamMap");
            let shows_forks = method.ends_with("/GetConsistencyProof");
            assert_eq!(may(Replicas), copies || shows_forks, "{method}");
            assert!(!copies || !may(Public) && !may(Auditors), "{method}");
            assert_eq!(may(Public), may(Offices), "{method}");
            assert!(!of_the_node || !may(Public) && !may(Auditors), "{method}");
            assert!(!changes(method) || !may(Auditors), "{method}");
        }
        for restricted in ["CodeStatusService/GetHistory", "AuditService/StreamState"] {
            let method = Method::at(&format!("/cairn.v1.{restricted}")).unwrap();
            assert!(method.admit(Public).is_err());
        }
    }

    #[test]
    fn only_our_own_methods_have_names_in_the_metrics() {
        let label = |path| Method::at(path).unwrap().label();
        assert_eq!(
            label("/cairn.v1.LedgerService/GetEntry"),
            "LedgerService/GetEntry"
        );
        assert_eq!(label("/grpc.health.v1.Health/Check"), "(other)");
    }
}
