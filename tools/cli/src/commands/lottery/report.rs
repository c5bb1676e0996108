//! `cairn lottery report`: writes a report on a lottery as one HTML file, in Chinese and English,
//! which can be attached to a notarial certificate.

use std::path::PathBuf;

use cairn_client::file;
use cairn_ledger::hash;
use cairn_ledger::lottery::journey::is_test_draw;
use cairn_office::lottery::history::History;
use cairn_office::lottery::report::{Form, html_in};
use cairn_office::lottery::state::stage_label;
use clap::Args;

use super::assurance;
use super::facts::Facts;
use super::recompute::Source;
use crate::exit::Failure;
use crate::global::Global;
use crate::output;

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
    /// Write the report in an earlier form, to compare it with a sealed one; a report states its form in
    /// the appendix, and one that does not has form 1 (default: the newest)
    #[arg(long, value_name = "N", value_parser = parse_form)]
    form: Option<Form>,
}

fn parse_form(text: &str) -> Result<Form, String> {
    let form = text.parse().ok().and_then(Form::numbered);
    form.ok_or_else(|| format!("must be a number from 1 to {}", Form::default().number()))
}

/// Writes the report. If the record is not consistent, no report is written.
pub async fn run(global: &Global, args: Report) -> Result<(), Failure> {
    let (chain, record, _) = args.source.read(global).await?;
    let history = History::of(&chain, &record)?;
    let form = args.form.unwrap_or_default();
    let text = html_in(form, &chain, &record, &history, args.page.as_deref())?;
    file::write(&args.out, text.as_bytes())?;
    assurance::warn(&record.facts(&chain));
    if form == Form::First {
        output::note(format_args!(
            "warning: form 1 leaves out replaced units, earlier absences, other draws, and who could \
             have chosen the result; use it only to compare with a sealed report"
        ));
    }
    let header = record.lottery.checkpoint.header();
    Facts::about_test(is_test_draw(&record.lottery.state))
        .with("lottery_id", record.lottery.id.to_string())
        .with("stage", stage_label(record.lottery.state.stage()))
        .with("attempts", history.attempts.len())
        .with("height", header.height)
        .with("file", args.out.display().to_string())
        .with("form", form.number())
        .with("bytes", text.len())
        .with("file_hash", hash::plain(text.as_bytes()).to_string())
        .print(global);
    Ok(())
}
