//! `cairn kv watch`: prints each verified change of an author's register.

use std::sync::Arc;

use cairn_client::kv::{self, Change, ChangedVersion, Event, WatchOptions};
use cairn_client::session;
use cairn_ledger::encoding::visible;
use cairn_ledger::entry::Signer;
use cairn_ledger::verify::facts::AUTHOR_REVOKED;

use super::whose::{Whose, never_absent};
use crate::exit::Failure;
use crate::global::{Format, Global};
use crate::output::{self, many, timestamp};
use crate::versions;

/// `cairn kv watch`
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    whose: Whose,
    /// Watch only names that start with this prefix. A withheld or erased version is always printed, and is
    /// identified by the hash of the name
    #[arg(long, value_name = "TEXT")]
    prefix: Option<String>,
    /// Resume after the change that has this cursor, instead of starting at the author's first write
    #[arg(long, value_name = "CURSOR")]
    cursor: Option<String>,
    /// Exit after printing all changes up to now
    #[arg(long)]
    once: bool,
    /// For the changes before edition 11, read the whole log instead of the nodes' indexes, which proves that
    /// none is missing
    #[arg(long)]
    no_index: bool,
    /// For the changes before edition 11: if the index of only one institution responds, rely on that index
    /// instead of reading the log. That institution could omit a change unnoticed
    #[arg(long)]
    trust_one_index: bool,
}

impl Args {
    /// Prints changes until it is stopped or fails.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        output::while_read(Box::pin(self.watch(global))).await
    }

    async fn watch(self, global: &Global) -> Result<(), Failure> {
        let mut options = WatchOptions::default();
        options.prefix = self.prefix.unwrap_or_default();
        options.cursor = self.cursor;
        options.without_index = self.no_index;
        options.trust_one_index = self.trust_one_index;
        options.allow_revoked = self.whose.allow_revoked;
        options.own_key = (self.whose.own_key()?).map(|key| Arc::new(key) as Arc<dyn Signer>);
        let session = session::connect(&global.settings()?).await?;
        let author = self
            .whose
            .author(global, &session, options.own_key.as_deref());
        let author = author.await.map_err(never_absent)?;
        let mut watch = kv::watch(&session, &author, options)
            .await
            .map_err(never_absent)?;
        let mut was_current = false;
        loop {
            let change = watch.next().await.map_err(never_absent)?;
            let is_current = matches!(change.event, Event::Current { .. });
            // Only programs need to be told again that nothing has changed.
            if global.output == Format::Json || !(is_current && was_current) {
                let facts = serde_json::json!(cairn_client::json::kv::Change::of(&change));
                output::event(global, &facts, |_| text(&change));
            }
            if is_current && self.once {
                return Ok(());
            }
            was_current = is_current;
        }
    }
}

fn text(change: &Change) -> String {
    let count = many(change.event.versions().len() as u64, "version");
    let summary = match &change.event {
        Event::Write {
            approved_by: None, ..
        } => format!("{count} written"),
        Event::Write { .. } => format!("{count} written, with the approver's signature"),
        Event::Erasure { .. } => format!("{count} erased"),
        Event::KeyChange => "the author's key is replaced".to_owned(),
        Event::Revocation => AUTHOR_REVOKED.to_owned(),
        Event::Current { latest_as_of_ms } => format!(
            "current as of {}; {}\n  to resume: --cursor {}",
            timestamp(*latest_as_of_ms),
            change.completeness(),
            change.cursor
        ),
    };
    let mut lines = vec![match change.entry {
        Some((leaf, _)) => format!("leaf {leaf}: {summary}"),
        None => summary,
    }];
    lines.extend(change.event.versions().iter().map(row));
    lines.join("\n")
}

fn row(version: &ChangedVersion) -> String {
    let name = match &version.name {
        Some(name) => format!("\"{}\"", visible::escape(name)),
        None => format!("name hash {}", version.name_hash),
    };
    let number = match version.version {
        Some(number) => format!("version {number}"),
        None => format!("the version at leaf {}", version.leaf_index),
    };
    format!("  {name}, {number}: {}", versions::value(&version.content))
}
