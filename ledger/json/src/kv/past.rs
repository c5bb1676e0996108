//! The verified past of a name.

use cairn_ledger::apps::kv::past::Question;
use cairn_ledger::verify::{Answer, Period, VerifiedPast};
use serde::Serialize;

use super::{LatestVersion, VersionFacts};
use crate::certificate::{CertificateFacts, NotShown};

/// The periods in which versions of a name held, and what they mean for a time or a version.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(transform = describe_answer))]
pub struct PastFacts {
    /// The kind of the proof.
    #[cfg_attr(test, schemars(extend("enum" = ["kv-past"])))]
    pub kind: &'static str,
    /// The author's id.
    pub author: String,
    /// The author's name. Null if no author has this id.
    pub author_name: Option<String>,
    /// Whether the author's key is revoked now. If the key was stolen, the thief may have written the value.
    pub author_revoked: bool,
    /// The id of the approver, who is required to co-sign every version and has done so. Null if there is no approver.
    pub approver: Option<String>,
    /// The approver's name.
    pub approver_name: Option<String>,
    /// The name.
    pub name: String,
    /// The time that the reader asked about, in milliseconds since 1970.
    pub at_ms: Option<u64>,
    /// The number of the version that the reader asked for.
    pub requested_version: Option<u64>,
    /// The version that answers the question.
    #[serde(flatten)]
    pub answer: LatestVersion,
    /// The version that answers the question, or the candidates of an uncertain answer, oldest first. Without a
    /// question, all versions in the proof.
    pub versions: Vec<VersionFacts>,
    /// Whether the answer is uncertain, and the name may not have been written yet.
    pub may_be_absent: bool,
    /// Whether the answer is uncertain, and a later version than the candidates may have held.
    pub may_be_later: bool,
    /// When each version in the proof certainly held, oldest first.
    pub periods: Vec<PeriodFacts>,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
    /// What the proof does not show.
    pub not_shown: Vec<NotShown>,
}

/// The time during which a version certainly held, by the members' clocks. Both ends are included.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PeriodFacts {
    /// The version number, or 0 for the time before the name was written.
    pub version: u64,
    /// The state of that version.
    #[cfg_attr(test, schemars(extend("enum" = ["present", "withheld", "erased", "deleted", "absent"])))]
    pub state: &'static str,
    /// The start, in milliseconds since 1970. If it is after the end, the proof shows no time at which the version
    /// certainly held.
    pub from_ms: u64,
    /// The end. Null if a later version has replaced this one, and the proof does not show when.
    pub until_ms: Option<u64>,
}

impl PastFacts {
    /// The facts of a verified proof, with the answer to the question if there is one.
    pub fn of(past: &VerifiedPast, question: Option<Question>) -> PastFacts {
        let answer = question.map(|question| past.answer(question));
        let (state, versions) = match answer {
            // Under an id that is nobody's, every name would be absent.
            _ if past.author_name.is_none() => ("no-author", &[][..]),
            None => ("no-question", past.versions()),
            Some(Answer::Held(version)) => (version.content.key(), std::slice::from_ref(version)),
            Some(Answer::Absent) => ("absent", &[][..]),
            Some(Answer::Uncertain(candidates)) => ("uncertain", candidates.versions),
            Some(Answer::NoSuchVersion { .. }) => ("no-version", &[][..]),
            Some(Answer::NotCovered) => ("not-covered", &[][..]),
        };
        let candidates = match answer {
            Some(Answer::Uncertain(candidates)) => Some(candidates),
            _ => None,
        };
        let approver = past.approver.as_ref();
        PastFacts {
            kind: "kv-past",
            author: hex::encode(&past.author),
            author_name: past.author_name.clone(),
            author_revoked: past.author_revoked,
            approver: approver.map(|approver| hex::encode(&approver.id)),
            approver_name: approver.map(|approver| approver.name.clone()),
            name: past.name.clone(),
            at_ms: question.and_then(Question::at_ms),
            requested_version: question.and_then(Question::version),
            answer: match answer {
                Some(Answer::Held(version)) => VersionFacts::of(version).into(),
                _ => LatestVersion::none(state),
            },
            versions: versions.iter().map(VersionFacts::of).collect(),
            may_be_absent: candidates.is_some_and(|candidates| candidates.may_be_absent),
            may_be_later: candidates.is_some_and(|candidates| candidates.may_be_later),
            periods: past.periods().iter().map(PeriodFacts::of).collect(),
            certificate: CertificateFacts::of(&past.checkpoint),
            not_shown: NotShown::all(&past.not_shown()),
        }
    }
}

impl PeriodFacts {
    fn of(period: &Period<'_>) -> PeriodFacts {
        let version = period.version;
        PeriodFacts {
            version: version.map_or(0, |version| version.state.version),
            state: version.map_or("absent", |version| version.content.key()),
            from_ms: period.from_ms,
            until_ms: period.until_ms,
        }
    }
}

/// The answer has the keys of the latest version, but another meaning and further states.
#[cfg(test)]
fn describe_answer(schema: &mut schemars::Schema) {
    let Some(properties) = schema.get_mut("properties") else {
        return;
    };
    properties["version"]["description"] =
        "The number of the version that answers the question, or 0 if there is none.".into();
    properties["state"] = serde_json::json!({
        "description": "The state of the version that answers the question. \"uncertain\" means that the time is \
            between the bounds of a change, or after the certificate. \"no-version\" means that the name has no \
            version with the requested number, and \"not-covered\" that the proof is about other versions.",
        "type": "string",
        "enum": [
            "present", "withheld", "erased", "deleted", "absent", "uncertain", "no-version", "not-covered",
            "no-question", "no-author",
        ],
    });
}
