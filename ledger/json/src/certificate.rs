//! The facts of certificates and checkpoints, and what a proof does not show.

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::verify::consistency::Extension;
use cairn_ledger::verify::facts::{self, not_shown};
use serde::Serialize;

use crate::words;

/// The members' cosignatures of a state of the ledger. Times are in milliseconds since 1970.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CertificateFacts {
    /// The height of the certified block.
    pub height: u64,
    /// The number of entries in the log.
    pub tree_size: u64,
    /// The epoch of the members that certified the block.
    pub epoch: u64,
    /// The hash of the certified header.
    pub header_hash: String,
    /// The time by which the block existed, according to the cosigners' clocks.
    pub certified_by_ms: u64,
    /// The time up to which nothing newer was certified. If that time is long ago, the node is behind.
    pub latest_as_of_ms: u64,
    /// Whether the ledger's quorum policy only detects forks, now or in an earlier epoch.
    pub detect_only: bool,
    /// The members that cosigned.
    pub cosigners: Vec<CosignerFacts>,
}

/// One member's cosignature.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CosignerFacts {
    /// The member.
    pub institution: String,
    /// The member's role.
    pub role: String,
    /// When the member cosigned, by the member's own clock.
    pub cosigned_at_ms: u64,
}

impl CertificateFacts {
    /// The facts of a verified certificate.
    pub fn of(checkpoint: &CertifiedCheckpoint) -> CertificateFacts {
        let header = checkpoint.header();
        let cosignatures = checkpoint.to_proto().cosignatures;
        let cosigners = checkpoint
            .signers()
            .zip(cosignatures)
            .map(|(member, cosignature)| CosignerFacts {
                institution: member.institution.clone(),
                role: words::word(member.role().short_name()),
                cosigned_at_ms: cosignature.cosigned_at_ms,
            });
        CertificateFacts {
            height: header.height,
            tree_size: header.tree_size,
            epoch: header.epoch,
            header_hash: checkpoint.header_hash().to_string(),
            certified_by_ms: checkpoint.certified_by_ms(),
            latest_as_of_ms: checkpoint.latest_as_of_ms(),
            detect_only: checkpoint.detect_only() || checkpoint.members_detect_only(),
            cosigners: cosigners.collect(),
        }
    }
}

/// A limit of a proof.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct NotShown {
    /// A stable name.
    pub key: &'static str,
    /// A sentence for people.
    pub text: String,
}

impl NotShown {
    /// Each of the limits, with its key and its text.
    pub fn all(limits: &[facts::NotShown]) -> Vec<NotShown> {
        let shown = |limit: &facts::NotShown| NotShown {
            key: limit.key(),
            text: limit.to_string(),
        };
        limits.iter().map(shown).collect()
    }
}

/// A verified checkpoint.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CheckpointFacts {
    /// The kind of the proof.
    #[cfg_attr(test, schemars(extend("enum" = ["checkpoint"])))]
    pub kind: &'static str,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
    /// What the proof does not show.
    pub not_shown: Vec<NotShown>,
}

impl CheckpointFacts {
    /// The facts of a checkpoint that comes without another proof.
    pub fn of(checkpoint: &CertifiedCheckpoint) -> CheckpointFacts {
        CheckpointFacts {
            kind: "checkpoint",
            certificate: CertificateFacts::of(checkpoint),
            not_shown: NotShown::all(&not_shown::of_checkpoint()),
        }
    }
}

/// Whether a checkpoint extends an earlier one that the reader holds.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ConsistencyFacts {
    /// The kind of the proof.
    #[cfg_attr(test, schemars(extend("enum" = ["consistency"])))]
    pub kind: &'static str,
    /// Whether the log extends the log at the held checkpoint. If false, the proof shows a fork, a rollback, or a
    /// disaster recovery that dropped the held block, and the other facts are absent.
    pub extends: bool,
    /// Both checkpoints, if the log extends the held one.
    #[serde(flatten)]
    pub extension: Option<ExtensionFacts>,
}

/// Two checkpoints of one log.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ExtensionFacts {
    /// The certificate of the held checkpoint.
    pub held: CertificateFacts,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
    /// What the proof does not show.
    pub not_shown: Vec<NotShown>,
}

impl ConsistencyFacts {
    /// `None`: the proof shows that the log does not extend the held one.
    pub fn of(extension: Option<&Extension>) -> ConsistencyFacts {
        ConsistencyFacts {
            kind: "consistency",
            extends: extension.is_some(),
            extension: extension.map(|extension| ExtensionFacts {
                held: CertificateFacts::of(&extension.held),
                certificate: CertificateFacts::of(&extension.checkpoint),
                not_shown: NotShown::all(&not_shown::of_checkpoint()),
            }),
        }
    }
}
