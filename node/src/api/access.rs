//! Access control: which callers may use which methods.
//!
//! A method that is not listed here is denied to everybody. Restricted data are shown only to
//! auditors and the operator, and each such read is logged (`audit_log`). Callers are identified in
//! `listener` and `tls`.

use tonic::{Code, Status};

use super::errors::{Failure, reason};

/// The group of callers that a listener serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Callers {
    /// Anybody.
    Public,
    /// Institutions and gates, on a listener that only they can reach.
    Offices,
    /// Auditors, identified by certificates that the operator lists. They may read everything and
    /// write nothing.
    Auditors,
    /// Replicas, identified like auditors. They may copy the map, and nothing else.
    Replicas,
    /// The operator: whoever may open the node's socket on its machine.
    Operator,
}

use Callers::{Auditors, Offices, Operator, Public, Replicas};

/// Everybody but replicas.
const ALL: &[Callers] = &[Public, Offices, Auditors, Operator];
/// Callers that may submit entries, which authors must have signed.
const WRITERS: &[Callers] = &[Public, Offices, Operator];
/// Callers that may read restricted data.
const INSIDERS: &[Callers] = &[Auditors, Operator];

/// The callers that may use a method, such as `/cairn.v1.LedgerService/GetEntry`; none for an
/// unknown method.
fn callers_of(path: &str) -> &'static [Callers] {
    let Some((service, method)) = path.strip_prefix('/').and_then(|path| path.split_once('/'))
    else {
        return &[];
    };
    match (service, method) {
        ("cairn.v1.LedgerService", "SubmitEntry" | "SubmitEntries" | "CheckEntry") => WRITERS,
        (
            "cairn.v1.LedgerService",
            "GetEntryStatus"
            | "GetGenesis"
            | "GetCheckpoint"
            | "GetEpochChanges"
            | "ListEquivocations"
            | "WatchCheckpoints"
            | "GetEntry"
            | "ListEntries"
            | "GetInclusionProof"
            | "BatchGetInclusionProofs"
            | "GetConsistencyProof"
            | "GetReceipt"
            | "GetBlock"
            | "StreamBlocks"
            | "GetMapProof",
        ) => ALL,
        (
            "cairn.v1.LotteryService",
            "GetLottery" | "ListLotteries" | "GetApplicantProof" | "ListResults",
        ) => ALL,
        ("cairn.v1.CodeStatusService", "GetStatus" | "BatchGetStatus" | "ListOrders") => ALL,
        // Each request is signed by an author, which the method checks.
        ("cairn.v1.InboxService", "SendMessage" | "ListMessages" | "GetMessage") => WRITERS,
        // The history of a person's health code is not public.
        ("cairn.v1.CodeStatusService", "GetHistory") => INSIDERS,
        (
            "cairn.v1.AdminService",
            "GetNodeStatus" | "InitializeCluster" | "SetLogLevels" | "SetSnapshotAside",
        ) => &[Operator],
        ("cairn.v1.ReplicaAdminService", "GetReplicaStatus") => &[Operator],
        ("cairn.v1.ReplicaService", "StreamMap") => &[Replicas, Operator],
        ("grpc.health.v1.Health", _) => ALL,
        (service, _) if service.starts_with("grpc.reflection.") => ALL,
        _ => &[],
    }
}

/// Whether a replica has what the method at `path` needs: the map, the log's hashes and the changes of
/// members. Any other method would answer as if the ledger had no entries.
pub fn replica_answers(path: &str) -> bool {
    let Some(method) = path.strip_prefix("/cairn.v1.") else {
        // Health checks and reflection.
        return true;
    };
    matches!(
        method,
        "LedgerService/GetGenesis"
            | "LedgerService/GetEpochChanges"
            | "LedgerService/GetCheckpoint"
            | "LedgerService/WatchCheckpoints"
            | "LedgerService/GetConsistencyProof"
            | "LedgerService/GetMapProof"
            | "CodeStatusService/GetStatus"
            | "CodeStatusService/BatchGetStatus"
            | "LotteryService/GetLottery"
            | "ReplicaService/StreamMap"
            | "ReplicaAdminService/GetReplicaStatus"
            | "AdminService/GetNodeStatus"
            | "AdminService/SetLogLevels"
    )
}

impl Callers {
    /// The setting that names their listener.
    pub fn name(self) -> &'static str {
        match self {
            Public => "grpc",
            Offices => "offices",
            Auditors => "auditors",
            Replicas => "replicas",
            Operator => "admin",
        }
    }

    /// Whether restricted bodies are shown to these callers.
    pub fn see_restricted(self) -> bool {
        INSIDERS.contains(&self)
    }

    /// Returns an error if these callers may not use the method at `path`.
    pub fn may_call(self, path: &str) -> Result<(), Status> {
        let callers = callers_of(path);
        if callers.contains(&self) {
            return Ok(());
        }
        let method = path.rsplit('/').next().unwrap_or_default();
        let advice = match callers {
            [] => return Err(Status::unimplemented("there is no such method")),
            [Operator] => {
                "the operator alone: ask on the node's machine, as cairn-node status does"
            }
            [Auditors, Operator] => {
                "auditors: ask a member's listener for them with your certificate, or let its operator ask, \
                 who names the node's socket, as in --node unix:/var/lib/cairn/admin.sock"
            }
            [Replicas, Operator] => {
                "replicas: ask a listener for them with a certificate that it lists"
            }
            _ if self == Replicas => "clients: ask the node's public listener",
            _ => "those who hand in entries: ask the node's public listener",
        };
        let message = format!("{method} is for {advice}");
        Err(Failure::new(Code::PermissionDenied, reason::METHOD_RESTRICTED, message).into())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use prost::Message as _;

    use super::*;

    /// Every method that the protos define.
    fn methods() -> Vec<String> {
        let set = prost_types::FileDescriptorSet::decode(cairn_proto::FILE_DESCRIPTOR_SET).unwrap();
        let mut all = Vec::new();
        for service in set.file.iter().flat_map(|file| &file.service) {
            let methods = service.method.iter();
            all.extend(
                methods.map(|method| format!("/cairn.v1.{}/{}", service.name(), method.name())),
            );
        }
        all
    }

    #[test]
    fn every_method_has_callers_and_what_has_none_is_for_nobody() {
        let methods = methods();
        assert!(methods.len() > 25, "{methods:?}");
        for method in &methods {
            assert!(!callers_of(method).is_empty(), "nobody may call {method}");
        }
        for stranger in [
            "",
            "/",
            "/cairn.v1.LedgerService/",
            "/cairn.v1.AdminService/Stop",
            "x/y",
        ] {
            for callers in ALL {
                let rejected = callers.may_call(stranger).unwrap_err();
                assert_eq!(rejected.code(), Code::Unimplemented, "{stranger}");
            }
        }
    }

    #[test]
    fn auditors_change_nothing_and_the_node_is_run_by_its_operator_alone() {
        let changes = |method: &str| {
            let name = method.rsplit('/').next().unwrap();
            !["Get", "List", "BatchGet", "Stream", "Watch"]
                .iter()
                .any(|read| name.starts_with(read))
        };
        for method in methods() {
            let may = |callers: Callers| callers.may_call(&method).is_ok();
            let of_the_node = method.contains("AdminService");
            assert!(may(Operator), "{method}");
            let copies = method.ends_with("/StreamMap");
            assert_eq!(may(Replicas), copies, "{method}");
            assert!(!copies || !may(Public) && !may(Auditors), "{method}");
            assert_eq!(may(Public), may(Offices), "{method}");
            assert!(!of_the_node || !may(Public) && !may(Auditors), "{method}");
            assert!(!changes(&method) || !may(Auditors), "{method}");
        }
        assert!(
            Public
                .may_call("/cairn.v1.CodeStatusService/GetHistory")
                .is_err()
        );
    }
}
