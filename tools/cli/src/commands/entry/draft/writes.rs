//! Shows what a draft writes to a register: each name, version and value or deletion, who can read it, and what it replaces.

use cairn_admin::register_review::{Excerpt, Replaces, Write};
use cairn_client::json::kv as json;
use cairn_client::kv::Content;
use cairn_ledger::encoding::visible;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use crate::output::{count, line, many};

/// The writes of a draft, as they are printed.
#[derive(Debug)]
pub struct WritesView(pub Vec<Write>);

impl Serialize for WritesView {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(to_json))
    }
}

impl WritesView {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// What everybody can read once the entry is recorded.
    pub fn public_part(&self) -> String {
        let public = self
            .0
            .iter()
            .filter(|write| write.recorded.is_public)
            .count();
        let hashes = if self.0.iter().any(|write| write.recorded.is_deletion) {
            "the version and a hash of each name, and which of them are deleted"
        } else {
            "the version and a hash of each name"
        };
        if public == 0 {
            return format!("{hashes}, but no name and no value");
        }
        format!(
            "{} of {}, with name and value, FOR EVER; and {hashes}",
            count(public as u64),
            many(self.0.len() as u64, "write")
        )
    }

    /// What to consider before signing.
    pub fn warning(&self) -> Option<String> {
        let is_conflict = |write: &&Write| {
            matches!(
                write.replaces,
                Replaces::Conflict(_) | Replaces::NothingToDelete
            )
        };
        let conflicts = self.0.iter().filter(is_conflict).count();
        (conflicts > 0).then(|| {
            format!(
                "the latest version is not the expected one for {}, so the rules would reject this draft now",
                many(conflicts as u64, "name")
            )
        })
    }

    pub fn table(&self) -> Vec<(String, String)> {
        self.0.iter().flat_map(lines).collect()
    }
}

fn lines(write: &Write) -> [(String, String); 3] {
    let content = &write.content;
    let visibility = if write.recorded.is_public {
        "PUBLIC for ever"
    } else {
        "restricted"
    };
    let heading = format!("version {}, {visibility}", content.version);
    let change = if !write.recorded.is_deletion {
        line("  value", quoted(&heading, &content.value, Excerpt::whole))
    } else if content.reason.is_empty() {
        line("  DELETION", format!("{heading}, without a reason"))
    } else {
        let heading = format!("{heading}, with a reason");
        line(
            "  DELETION",
            quoted(&heading, content.reason.as_bytes(), Excerpt::whole),
        )
    };
    [
        // The name has a line of its own, so that it cannot imitate the visibility.
        line("name", visible::escape(&content.name)),
        change,
        line("  replaces", replaced(write)),
    ]
}

fn replaced(write: &Write) -> String {
    let version = match &write.replaces {
        Replaces::Unknown => return "unknown: no node has proven the latest version".to_owned(),
        Replaces::Nothing => return "nothing: the name is new".to_owned(),
        Replaces::Recorded => {
            return "this write is recorded already, and is the latest version".to_owned();
        }
        Replaces::Conflict(latest) => {
            let expected = write.content.version.saturating_sub(1);
            return format!(
                "CONFLICT: it expects version {expected}, but the latest version is {latest}"
            );
        }
        Replaces::NothingToDelete => {
            return "CONFLICT: the name has no value to delete".to_owned();
        }
        Replaces::Version(version) => version,
    };
    let visibility = if version.is_public {
        "public"
    } else {
        "restricted"
    };
    let heading = format!("version {}, {visibility}", version.state.version);
    match &version.content {
        Content::Present(value) => quoted(&heading, value, Excerpt::beginning),
        Content::Withheld => {
            format!("{heading}; only the key of the author or the approver can read it")
        }
        Content::Erased(_) => format!("{heading}, erased"),
        Content::Deleted(_) => {
            let heading = format!("{heading}, which DELETED the name");
            match version.content.reason() {
                Some(reason) => {
                    let heading = format!("{heading} with a reason");
                    quoted(&heading, reason.as_bytes(), Excerpt::whole)
                }
                None => heading,
            }
        }
    }
}

/// A heading, and a value below it. Each line of the value begins with a bar, so that none can imitate a heading.
fn quoted(heading: &str, value: &[u8], excerpt: fn(&[u8]) -> Excerpt) -> String {
    let excerpt = excerpt(value);
    let format = if excerpt.is_text { "of text" } else { "in hex" };
    let mut lines = vec![format!(
        "{heading}, {} {format}",
        many(value.len() as u64, "byte")
    )];
    lines.extend(excerpt.lines.iter().map(|line| format!("| {line}")));
    if excerpt.omitted > 0 {
        lines.push(format!(
            "and {}; -o json prints all",
            many(excerpt.omitted as u64, "more byte")
        ));
    }
    lines.join("\n")
}

fn to_json(write: &Write) -> Value {
    let mut fields = json!(json::WriteFacts::of(&write.recorded));
    fields["replaces"] = match &write.replaces {
        Replaces::Unknown => json!({ "state": "unknown" }),
        Replaces::Nothing => json!({ "state": "absent", "version": 0 }),
        Replaces::Recorded => json!({ "state": "recorded" }),
        Replaces::Conflict(latest) => json!({ "state": "conflict", "version": latest }),
        Replaces::NothingToDelete => json!({ "state": "nothing-to-delete" }),
        Replaces::Version(version) => {
            let value = version.content.value();
            json!({
                "state": version.content.key(),
                "version": version.state.version,
                "is_public": version.is_public,
                "value": value.map(hex::encode),
                "text": value.and_then(|value| str::from_utf8(value).ok()),
                "reason": version.content.reason(),
            })
        }
    };
    fields
}
