//! Shows the versions that a draft requires of names which it does not write.

use cairn_admin::register_conditions::{Condition, Status};
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use crate::output::{line, many};

/// The conditions of a draft, as they are printed.
#[derive(Debug)]
pub struct ConditionsView(pub Vec<Condition>);

impl Serialize for ConditionsView {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(to_json))
    }
}

impl ConditionsView {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// What to consider before signing.
    pub fn warning(&self) -> Option<String> {
        let failed = self.0.iter().filter(|condition| condition.fails()).count();
        (failed > 0).then(|| {
            format!(
                "the ledger does not meet {}, so the rules would reject this draft now",
                many(failed as u64, "condition")
            )
        })
    }

    pub fn table(&self) -> Vec<(String, String)> {
        self.0.iter().flat_map(lines).collect()
    }
}

fn lines(condition: &Condition) -> [(String, String); 2] {
    let required = match condition.version {
        0 => "that it was never written".to_owned(),
        version => format!("version {version}"),
    };
    let status = match condition.status {
        Status::Unknown => "no node has proven whether that holds".to_owned(),
        Status::Holds => "that holds".to_owned(),
        Status::HoldsAsDeleted => "that holds, and this version deleted the name".to_owned(),
        Status::Fails(0) => "CONFLICT: the name was never written".to_owned(),
        Status::Fails(latest) => format!("CONFLICT: the latest version is {latest}"),
    };
    [
        // The name has a line of its own, so that it cannot imitate the status.
        line("condition on", condition.label()),
        line("  requires", format!("{required}; {status}")),
    ]
}

fn to_json(condition: &Condition) -> Value {
    let (state, latest_version) = match condition.status {
        Status::Unknown => ("unknown", None),
        Status::Holds | Status::HoldsAsDeleted => ("holds", Some(condition.version)),
        Status::Fails(latest) => ("conflict", Some(latest)),
    };
    json!({
        "name_hash": condition.name_hash.to_string(),
        "name": condition.name,
        "version": condition.version,
        "state": state,
        "latest_version": latest_version,
    })
}
