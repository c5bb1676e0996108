//! The verified latest versions of several names.

use cairn_ledger::verify::Version;
use cairn_ledger::verify::facts::NamedVersions;
use serde::Serialize;

use super::name::{LatestVersion, VersionFacts};
use crate::certificate::CertificateFacts;

/// The latest versions of several names of one author, as they were under one certificate.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ValuesFacts {
    /// The author's id.
    pub author: String,
    /// The author's name.
    pub author_name: String,
    /// Whether the author's key is revoked. If the key was stolen, the thief may have written a value.
    pub author_revoked: bool,
    /// The id of the approver, who is required to co-sign every version. Null if there is no approver.
    pub approver: Option<String>,
    /// The approver's name.
    pub approver_name: Option<String>,
    /// One item for each name, in the order of the request.
    pub values: Vec<NamedVersion>,
    /// The certificate.
    pub certificate: CertificateFacts,
}

/// A name and its latest version.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct NamedVersion {
    /// The name.
    pub name: String,
    /// The latest version.
    #[serde(flatten)]
    pub latest: LatestVersion,
}

impl ValuesFacts {
    /// The facts of verified versions.
    pub fn of(versions: &NamedVersions) -> ValuesFacts {
        let named = |(name, latest): &(String, Option<Version>)| NamedVersion {
            name: name.clone(),
            latest: match latest {
                Some(latest) => VersionFacts::of(latest).into(),
                None => LatestVersion::none("absent"),
            },
        };
        let approver = versions.approver.as_ref();
        ValuesFacts {
            author: hex::encode(&versions.author),
            author_name: versions.author_name.clone(),
            author_revoked: versions.author_revoked,
            approver: approver.map(|approver| hex::encode(&approver.id)),
            approver_name: approver.map(|approver| approver.name.clone()),
            values: versions.values.iter().map(named).collect(),
            certificate: CertificateFacts::of(&versions.checkpoint),
        }
    }
}
