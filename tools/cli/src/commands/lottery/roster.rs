//! `cairn lottery roster`: writes the office's own list with everybody's number, to publish it.

use std::path::PathBuf;

use cairn_client::session::{self, parse_hash};
use cairn_ledger::hash::Hash;
use cairn_office::lottery::cohort::ColumnNames;
use cairn_office::lottery::public_list;
use clap::Args;

use super::facts::Facts;
use super::register::Applicants;
use crate::exit::Failure;
use crate::global::Global;
use crate::list::{self, List};
use crate::{output, progress};

/// Arguments of `cairn lottery roster`.
#[derive(Debug, Args)]
pub struct Roster {
    /// The lottery's id
    #[arg(value_parser = parse_hash)]
    id: Hash,
    #[command(flatten)]
    list: Applicants,
    /// Column with the name or number of the tier, which is compared with the ledger; needed if the
    /// lottery has several tiers
    #[arg(long, value_name = "NAME")]
    tier_column: Option<String>,
    /// Column with the number of tickets, which is compared with the ledger
    #[arg(long, value_name = "NAME")]
    weight_column: Option<String>,
    /// The receipts of all applicants, written by cairn lottery register
    #[arg(long, value_name = "FILE")]
    receipts: PathBuf,
    /// Columns that are not for the public, such as identity numbers, separated by commas
    #[arg(long, value_name = "COLUMNS", value_parser = columns)]
    omit: Vec<List<String>>,
    /// CSV file for the list: the number, the other columns of the office's list and, if the roster was
    /// corrected, which correction added a line
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

fn columns(typed: &str) -> Result<List<String>, String> {
    list::names(typed, |name| Ok(name.to_owned()))
}

/// Writes the file.
pub async fn run(global: &Global, args: Roster) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let list = args.list.with(ColumnNames {
        tier: args.tier_column,
        weight: args.weight_column,
        ..Default::default()
    });
    let (id, receipts, out) = (&args.id, &args.receipts, &args.out);
    let omitted = list::all(args.omit);
    let bar = progress::bar(global, 0, "blocks");
    let written = public_list::write(&session, id, receipts, &list, &omitted, out, &bar).await?;
    bar.finish();
    if let Some(column) = written.identities {
        output::note(format_args!(
            "warning: the file contains the identities of all applicants; to publish it, add --omit \
             \"{column}\""
        ));
    }
    output::note_age("this list is", session.ledger_time_ms().await);
    let facts = Facts::default()
        .with("lottery_id", id.to_string())
        .with("people", written.people)
        .with("left_out", written.left_out);
    let facts = match written.left_out {
        0 => facts,
        _ => facts.with("who_was_left_out", written.who_was_left_out),
    };
    facts.with("file", out.display().to_string()).print(global);
    Ok(())
}
