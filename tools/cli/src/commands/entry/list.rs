//! Lists entries in the order of the log, and proves that each is there.

use cairn_client::authors::{self, Names};
use cairn_client::entries;
use cairn_client::session::Session;
use cairn_ledger::verify::VerifiedEntry;
use cairn_proto::v1;
use serde::Serialize;

use super::show::kind_label;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, timestamp};

/// Number of entries in one request.
const PAGE: u32 = 500;

/// An entry, as it is listed.
#[derive(Debug, Serialize)]
struct Listed {
    leaf_index: u64,
    entry_id: String,
    kind: String,
    /// The kind as forms, HTTP and the packages spell it.
    entry_kind: String,
    height: u64,
    ledger_time: String,
    author: String,
    author_name: String,
}

/// Lists entries from the leaf `from` on.
pub async fn list(
    global: &Global,
    session: &Session,
    from: u64,
    limit: u64,
) -> Result<(), Failure> {
    let mut listed: Vec<Listed> = Vec::new();
    let mut next = from;
    loop {
        let left = limit.saturating_sub(listed.len() as u64);
        let size = u32::try_from(left).unwrap_or(PAGE).min(PAGE);
        if size == 0 {
            break;
        }
        let page = entries::page(session, next, size, false).await?;
        if page.entries.is_empty() {
            break;
        }
        next = page.next_leaf;
        let signers = page.verified.iter().flat_map(|entry| &entry.signers);
        let names = authors::receipts(session, signers.map(|(key, _)| key.clone())).await?;
        let names = Names::of(&session.chain, &names)?;
        let rows = page.entries.iter().zip(&page.verified);
        listed.extend(rows.map(|(entry, verified)| Listed::of(&names, entry, verified)));
    }
    let header = ["leaf", "block", "ledger time", "kind", "author", "entry"];
    output::rows(global, &listed, &header, Listed::row);
    Ok(())
}

impl Listed {
    fn of(names: &Names, entry: &v1::Entry, verified: &VerifiedEntry) -> Listed {
        let envelope = &verified.envelope;
        Listed {
            leaf_index: entry.leaf_index,
            entry_id: verified.id.to_string(),
            kind: kind_label(envelope.kind()),
            entry_kind: cairn_client::json::words::kind_word(envelope.kind()),
            height: entry.height,
            ledger_time: timestamp(entry.timestamp_ms),
            author: hex::encode(&envelope.author),
            author_name: names.get(&envelope.author).to_owned(),
        }
    }

    fn row(&self) -> Vec<String> {
        vec![
            self.leaf_index.to_string(),
            self.height.to_string(),
            self.ledger_time.clone(),
            self.kind.clone(),
            self.author_name.clone(),
            self.entry_id.clone(),
        ]
    }
}
