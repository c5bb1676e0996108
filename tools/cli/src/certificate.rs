//! Shows a certificate: what was certified, by whom, as of when, and what it does not prove.

use cairn_client::json::certificate::CertificateFacts;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_proto::v1;
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::output::{count, line, timestamp};

/// The meaning of [`CertifiedCheckpoint::detect_only`].
const DETECT_ONLY: &str = "this ledger's policy only detects forks: a single institution could get \
                           another checkpoint certified at this height";

/// The meaning of [`CertifiedCheckpoint::members_detect_only`].
const MEMBERS_DETECT_ONLY: &str = "an earlier policy of this ledger only detected forks: a single \
                                   institution could have chosen all later members";

/// A certificate, as it is printed. Its JSON is the same as in HTTP and the client libraries.
#[derive(Debug)]
pub struct Certificate {
    /// Height of the certified block.
    pub height: u64,
    /// Number of entries in the log.
    pub tree_size: u64,
    /// The block's time, set by its leader.
    timestamp_ms: u64,
    /// Hash of the certified header.
    pub header_hash: String,
    /// Root of the log.
    log_root: String,
    /// Root of the map.
    map_root: String,
    /// Time by which this block and all before it existed, according to the cosigners' clocks.
    pub certified_by: String,
    /// Latest time at which this was still the newest checkpoint.
    pub latest_as_of: String,
    /// Whether the policy only detects forks, and does not prevent them.
    detect_only: bool,
    /// Whether that was so in an earlier epoch, so that one institution could have chosen the
    /// members.
    members_detect_only: bool,
    /// The members that cosigned.
    pub cosigners: Vec<Cosigner>,
    json: Value,
}

impl Serialize for Certificate {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.json.serialize(serializer)
    }
}

/// One member's cosignature.
#[derive(Debug)]
pub struct Cosigner {
    /// Name of the institution.
    pub institution: String,
    /// The member's role.
    pub role: &'static str,
    /// Time of the cosignature, by the member's clock.
    pub cosigned_at: String,
}

impl Certificate {
    /// Converts a verified checkpoint.
    pub fn of(checkpoint: &CertifiedCheckpoint) -> Certificate {
        let header = checkpoint.header();
        Certificate {
            height: header.height,
            tree_size: header.tree_size,
            timestamp_ms: header.timestamp_ms,
            header_hash: checkpoint.header_hash().to_string(),
            log_root: checkpoint.log_root().to_string(),
            map_root: checkpoint.map_root().to_string(),
            certified_by: timestamp(checkpoint.certified_by_ms()),
            latest_as_of: timestamp(checkpoint.latest_as_of_ms()),
            detect_only: checkpoint.detect_only(),
            members_detect_only: checkpoint.members_detect_only(),
            cosigners: cosigners(checkpoint),
            json: serde_json::json!(CertificateFacts::of(checkpoint)),
        }
    }

    /// The JSON for commands whose result is the checkpoint itself. It also has the header's time
    /// and roots.
    pub fn checkpoint_json(&self) -> Value {
        let mut json = self.json.clone();
        json["timestamp_ms"] = self.timestamp_ms.into();
        json["log_root"] = self.log_root.as_str().into();
        json["map_root"] = self.map_root.as_str().into();
        if self.members_detect_only {
            json["members_detect_only"] = true.into();
        }
        json
    }

    /// The whole certificate, as lines of a table.
    pub fn lines(&self) -> Vec<(String, String)> {
        let mut lines = vec![
            line("height", count(self.height)),
            line("entries", count(self.tree_size)),
            line("ledger time", timestamp(self.timestamp_ms)),
            line("header hash", &self.header_hash),
            line("log root", &self.log_root),
            line("map root", &self.map_root),
        ];
        lines.extend(self.summary());
        lines
    }

    /// Who certified it and as of when, as lines of a table.
    pub fn summary(&self) -> Vec<(String, String)> {
        let mut lines = vec![
            line("cosigned by", self.cosigners_label()),
            line("certified by", &self.certified_by),
            line("latest as of", &self.latest_as_of),
        ];
        if self.detect_only {
            lines.push(line("detect only", DETECT_ONLY));
        }
        if self.members_detect_only {
            lines.push(line("members", MEMBERS_DETECT_ONLY));
        }
        lines
    }

    fn cosigners_label(&self) -> String {
        let labels = self.cosigners.iter().map(|cosigner| {
            let Cosigner {
                institution,
                role,
                cosigned_at,
            } = cosigner;
            format!("{institution} ({role}) at {cosigned_at}")
        });
        labels.collect::<Vec<_>>().join("\n")
    }
}

/// The cosigners, in the order of the cosignatures.
fn cosigners(checkpoint: &CertifiedCheckpoint) -> Vec<Cosigner> {
    let cosignatures = checkpoint.to_proto().cosignatures;
    let pairs = checkpoint.signers().zip(cosignatures);
    let cosigners = pairs.map(|(member, cosignature)| Cosigner {
        institution: member.institution.clone(),
        role: role_label(member.role()),
        cosigned_at: timestamp(cosignature.cosigned_at_ms),
    });
    cosigners.collect()
}

/// The name of a role.
pub fn role_label(role: v1::Role) -> &'static str {
    match role {
        v1::Role::Unspecified => "no role",
        v1::Role::Notary => "notary",
        v1::Role::Government => "government",
        v1::Role::Institute => "institute",
        v1::Role::Organiser => "organiser",
        v1::Role::Registrar => "registrar",
        v1::Role::Authority => "authority",
        v1::Role::Health => "health",
        v1::Role::PointOfSale => "point of sale",
    }
}

/// A member's node, as institutions approve it: its peer id and address.
pub fn node_label(peer_id: &str, address: &str) -> String {
    match address {
        "" => format!("   peer id {peer_id}"),
        address => format!("   peer id {peer_id} at {address}"),
    }
}

/// Formats sentences as a list, one per line.
pub fn list(sentences: &[impl std::fmt::Display]) -> String {
    let lines = sentences.iter().map(|line| format!("- {line}"));
    lines.collect::<Vec<_>>().join("\n")
}
