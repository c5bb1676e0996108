//! `cairn lottery report`: writes a report on a lottery as one HTML file, in Chinese and English,
//! which can be attached to a notarial certificate.

use std::path::PathBuf;

use cairn_client::file;
use cairn_ledger::hash;
use cairn_office::lottery::history::History;
use cairn_office::lottery::report::html;
use cairn_office::lottery::state::stage_label;
use clap::Args;

use super::facts::Facts;
use super::recompute::Source;
use crate::exit::Failure;
use crate::global::Global;

/// Arguments of `cairn lottery report`.
#[derive(Debug, Args)]
pub struct Report {
    #[command(flatten)]
    source: Source,
    /// File for the report
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// URL of a node that serves the page for browsers; the first page gets a QR code that links
    /// there
    #[arg(long, value_name = "URL")]
    page: Option<String>,
}

/// Writes the report. If the record is not consistent, no report is written.
pub async fn run(global: &Global, args: Report) -> Result<(), Failure> {
    let (chain, record, _) = args.source.read(global).await?;
    let history = History::of(&chain, &record)?;
    let text = html(&chain, &record, &history, args.page.as_deref())?;
    file::write(&args.out, text.as_bytes())?;
    let header = record.lottery.checkpoint.header();
    Facts::default()
        .with("lottery_id", record.lottery.id.to_string())
        .with("stage", stage_label(record.lottery.state.stage()))
        .with("attempts", history.attempts.len())
        .with("height", header.height)
        .with("file", args.out.display().to_string())
        .with("bytes", text.len())
        .with("file_hash", hash::plain(text.as_bytes()).to_string())
        .print(global);
    Ok(())
}
