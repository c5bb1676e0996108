//! The conditions of a transaction's draft, for the approver who signs it.
//!
//! A draft has only the hash of a condition's name. The name and its latest version are proven by a node.

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::{authors, drafts, kv};
use cairn_ledger::apps::kv::name_hash;
use cairn_ledger::data::transaction;
use cairn_ledger::encoding::visible;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};

/// A version that a draft requires of a name which it does not write.
#[derive(Debug, Clone)]
pub struct Condition {
    /// The hash of the author's id and the name.
    pub name_hash: Hash,
    /// The required version. 0: the name must never have been written.
    pub version: u64,
    /// The name, if its latest version shows it, and it is in the register of the draft's author.
    pub name: Option<String>,
    /// Whether the condition holds now.
    pub status: Status,
}

/// How a condition compares with the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    /// No node has proven the latest version.
    Unknown,
    /// The name has the required version.
    Holds,
    /// The name has the required version, which is a deletion.
    HoldsAsDeleted,
    /// The latest version has this other number. 0: the name has none.
    Fails(u64),
}

impl Condition {
    /// Whether a node has proven that the condition does not hold.
    pub fn fails(&self) -> bool {
        matches!(self.status, Status::Fails(_))
    }

    /// The name in quotes, or else its hash.
    pub fn label(&self) -> String {
        match &self.name {
            Some(name) => format!("\"{}\"", visible::escape(name)),
            None => format!("the name with the hash {}", self.name_hash),
        }
    }
}

/// The conditions of a draft. Only a transaction can have any.
pub fn of_draft(entry: &v1::SignedEntry) -> Result<Vec<Condition>, Failure> {
    if drafts::envelope(entry)?.kind() != EntryKind::Transaction {
        return Ok(Vec::new());
    }
    let conditions = transaction::conditions(&entry.body).map_err(|error| {
        Failure::failed(format!("the draft's conditions cannot be read: {error}"))
            .in_chinese("草稿的前提条件读不出来。")
    })?;
    let unproven = |condition: v1::Condition| Condition {
        name_hash: Hash::from_slice(&condition.name_hash).unwrap_or_default(),
        version: condition.version,
        name: None,
        status: Status::Unknown,
    };
    Ok(conditions.into_iter().map(unproven).collect())
}

/// Like [`of_draft`], with the name and the status of each condition. Those stay unknown if no node proves them.
pub async fn with_status(
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Vec<Condition>, Failure> {
    let mut conditions = of_draft(entry)?;
    if conditions.is_empty() {
        return Ok(conditions);
    }
    let name_hashes = Vec::from_iter(conditions.iter().map(|condition| condition.name_hash));
    let versions = match kv::latest(session, &name_hashes).await {
        Ok((versions, _)) => versions,
        Err(failure) if failure.is_false_response() => return Err(failure),
        Err(_) => return Ok(conditions),
    };
    let author = authors::of_key(session, &drafts::envelope(entry)?.author).await?;
    let author_id = author.map(|author| author.id).unwrap_or_default();
    for (condition, latest) in conditions.iter_mut().zip(versions) {
        let number = latest.as_ref().map_or(0, |latest| latest.state.version);
        condition.status = if number != condition.version {
            Status::Fails(number)
        } else if latest.as_ref().is_some_and(|latest| latest.state.deleted) {
            Status::HoldsAsDeleted
        } else {
            Status::Holds
        };
        // The hash can be that of another author's name, which must not pass for one of this register.
        let name = latest.map(|latest| latest.name);
        condition.name = name.filter(|name| name_hash(&author_id, name) == condition.name_hash);
    }
    Ok(conditions)
}
