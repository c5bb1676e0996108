//! `cairn intake sync`: submits the records of a journal.

use std::path::PathBuf;

use cairn_client::remedy::Remedy;
use cairn_client::submit::reject_reason;
use cairn_client::{key_file, session};
use cairn_office::code::check_complete;
use cairn_office::intake::JournalFile;
use cairn_office::intake::sync::{self, ConflictReason, Signers};
use clap::Args;
use serde::Serialize;

use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, ledger_time, line};
use crate::progress;

/// `cairn intake sync`
#[derive(Debug, Args)]
pub struct Sync {
    /// The journal file
    #[arg(long, value_name = "FILE")]
    journal: PathBuf,
    /// The station's author key
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// The author key of the authority that issues the registered health codes. Without this key, the command
    /// skips the registrations and the tests of the newly registered codes, and exits with 1
    #[arg(long, value_name = "FILE")]
    authority_key: Option<PathBuf>,
}

/// A record that did not have the intended effect.
#[derive(Debug, Serialize)]
struct Conflict {
    record: u64,
    code: String,
    why: String,
}

impl Conflict {
    fn of(conflict: &sync::Conflict) -> Conflict {
        Conflict {
            record: conflict.record,
            code: conflict.code.to_string(),
            why: match conflict.why {
                ConflictReason::Rejected(reason) => format!("rejected: {}", reject_reason(reason)),
                ConflictReason::Newer { since_ms } => format!(
                    "not counted: the code's status is newer, of {}",
                    ledger_time(since_ms)
                ),
            },
        }
    }
}

#[derive(Debug, Serialize)]
struct Synced {
    recorded: u64,
    earlier: u64,
    left: u64,
    conflicts: Vec<Conflict>,
}

impl Sync {
    /// Submits all records, in their order.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let authority = self.authority_key.as_deref().map(key_file::signing_key);
        let signers = Signers {
            station: key_file::signing_key(&self.key)?,
            authority: authority.transpose()?,
        };
        let bar = progress::bar(global, 0, "records");
        let mut file = JournalFile::open(&self.journal, &bar)?;
        let session = session::connect(&global.settings()?).await?;
        let synced = sync::sync(&session, &signers, &mut file, &bar).await?;
        bar.finish();
        let remainder = synced.remainder();
        let synced = Synced {
            recorded: synced.recorded,
            earlier: synced.earlier,
            left: synced.left,
            conflicts: synced.conflicts.iter().map(Conflict::of).collect(),
        };
        output::print(global, &synced, Synced::table);
        check_complete([remainder]).map_err(|failure| {
            let failure = failure
                .with_remedy((!synced.conflicts.is_empty()).then_some(Remedy::ListOpenRecords));
            failure.with_remedy((synced.left > 0).then_some(Remedy::AddAuthorityKey))
        })
    }
}

impl Synced {
    fn table(&self) -> Vec<(String, String)> {
        let mut lines = vec![
            line("recorded now", count(self.recorded)),
            line("settled before", count(self.earlier)),
        ];
        if self.left > 0 {
            lines.push(line("left", count(self.left)));
        }
        let conflicts = self.conflicts.iter();
        lines.extend(conflicts.map(|conflict| {
            let (record, code) = (count(conflict.record), &conflict.code);
            line(
                "conflict",
                format!("record {record}, {code}: {}", conflict.why),
            )
        }));
        lines
    }
}
