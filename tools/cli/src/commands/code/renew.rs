//! `cairn code renew`: gives health codes a later end.

use std::path::PathBuf;
use std::time::Instant;

use cairn_audit::code::days::Days;
use cairn_client::{key_file, session, system};
use cairn_lists::problems::Problems;
use cairn_office::code::check_complete;
use cairn_office::code::renew::{self, HeldBack};
use cairn_proto::v1::EntryKind;
use clap::Args;
use serde::Serialize;

use super::people::{Found, Issued};
use super::values::{BodyVisibility, parse_text, visibility};
use crate::exit::Failure;
use crate::global::Global;
use crate::list::Workbook;
use crate::output::{self, count, line};
use crate::{disclosure, progress};

/// The codes that the table names. JSON and the file have all.
const MAX_SHOWN: usize = 20;

/// Arguments of `cairn code renew`.
#[derive(Debug, Args)]
pub struct Renew {
    /// The author key of an authority with a mandate for the region
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// The region of the health codes
    #[arg(long, value_name = "NAME", value_parser = parse_text)]
    region: String,
    /// Workbook or CSV file with the health codes in a column named "code". With --issued, a list of people
    /// instead
    #[arg(long, value_name = "FILE")]
    from: PathBuf,
    #[command(flatten)]
    issued: Issued,
    #[command(flatten)]
    workbook: Workbook,
    /// Make the health codes valid for this many days from today, until the end of that day in the region
    #[arg(long, value_name = "DAYS", value_parser = clap::value_parser!(u64).range(1..=36_500))]
    valid_days: u64,
    /// Write the health codes that were not renewed to this CSV file, which you can pass to --from later
    #[arg(long, value_name = "FILE")]
    not_renewed: Option<PathBuf>,
    /// Who can read the list of health codes on the ledger (default: restricted)
    #[arg(long, value_enum)]
    visibility: Option<BodyVisibility>,
}

/// Renews codes.
pub async fn run(global: &Global, args: Renew) -> Result<(), Failure> {
    let started = Instant::now();
    let authority = key_file::author(&args.key)?;
    let (mut problems, list) = (Problems::default(), (&*args.from, &args.workbook));
    let Found {
        list: codes,
        not_found,
        remainder,
    } = args
        .issued
        .codes(global, list, &args.region, &mut problems)
        .await?;
    if !problems.is_empty() {
        return Err(problems.into_failure(&args.from));
    }
    let session = session::connect(&global.settings()?).await?;
    let days = Days::of_region(&session, &args.region).await?;
    let valid_until_ms = renew::end_after(&days, args.valid_days, system::now_ms());
    let listed = codes.codes.len() as u64;
    let what = renew::Renew {
        region: args.region,
        codes,
        valid_until_ms,
        visibility: visibility(EntryKind::CodeIssue, args.visibility),
    };
    disclosure::note(global, EntryKind::CodeIssue, what.visibility);
    let bar = progress::bar(global, 0, "steps");
    let result = renew::renew(&session, &authority, what, &bar).await;
    bar.finish();
    let result = result?;
    if let Some(out) = &args.not_renewed {
        result.write_held_back(out)?;
    }
    let view = RenewedView {
        codes: listed,
        renewed: result.renewed,
        already_valid: result.already_valid,
        not_renewed: result.held_back.len() as u64,
        not_renewed_codes: result.held_back.iter().map(HeldBackView::of).collect(),
        not_found,
        entries: result.entries,
        valid_until_ms,
        days_of: days.label(valid_until_ms),
        seconds: started.elapsed().as_secs_f64(),
    };
    output::print(global, &view, RenewedView::table);
    check_complete([remainder, result.remainder()])
}

/// The result, as it is printed.
#[derive(Debug, Serialize)]
struct RenewedView {
    codes: u64,
    renewed: u64,
    already_valid: u64,
    not_renewed: u64,
    not_renewed_codes: Vec<HeldBackView>,
    /// With `--issued`: the lines of the people for whom no code was found.
    #[serde(skip_serializing_if = "Option::is_none")]
    not_found: Option<Vec<u64>>,
    entries: u64,
    valid_until_ms: u64,
    days_of: String,
    seconds: f64,
}

#[derive(Debug, Serialize)]
struct HeldBackView {
    code: String,
    line: u64,
    /// The strictest status that the code would show in the added time.
    status: &'static str,
}

impl HeldBackView {
    fn of(held_back: &HeldBack) -> HeldBackView {
        HeldBackView {
            code: hex::encode(held_back.listed.code),
            line: held_back.listed.line,
            status: held_back.status_key(),
        }
    }
}

impl RenewedView {
    fn table(&self) -> Vec<(String, String)> {
        let mut held_back = vec![match self.not_renewed {
            0 => count(0),
            codes => format!("{}: yellow or red in the added time", count(codes)),
        }];
        let shown = self.not_renewed_codes.iter().take(MAX_SHOWN);
        held_back.extend(shown.map(|it| format!("line {}: {}  {}", it.line, it.code, it.status)));
        if self.not_renewed_codes.len() > MAX_SHOWN {
            held_back.push("and more; --not-renewed FILE writes all".to_owned());
        }
        vec![
            line("codes", count(self.codes)),
            line("renewed", count(self.renewed)),
            line("already valid", count(self.already_valid)),
            line("not renewed", held_back.join("\n")),
            line("valid until", output::timestamp(self.valid_until_ms)),
            line("days of", &self.days_of),
            line("entries", count(self.entries)),
            line("time", format!("{:.2} s, certified", self.seconds)),
        ]
    }
}
