//! `cairn lottery receipt`: writes each applicant's receipt to a file, from the registrar's list.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use cairn_audit::lottery::state::Proven;
use cairn_client::ids::parse_hash;
use cairn_client::session;
use cairn_ledger::apps::lottery::rows::{RowName, takes_part};
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::receipts::{self, Lines};
use cairn_office::lottery::issue::{Issued, Issuer, issue, issue_all};
use cairn_office::lottery::queries::applicant;
use cairn_office::lottery::receipt_sheet::{Sheets, Stack, cells};
use cairn_office::lottery::row_name::serial_in;
use cairn_office::print::page_address;
use cairn_proto::v1;
use clap::{ArgGroup, Args};

use super::facts::Facts;
use super::rows::RowView;
use crate::exit::Failure;
use crate::global::{Global, pinned_chain_id};
use crate::output::{self, many};
use crate::progress;

/// Arguments of `cairn lottery receipt`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("whose").required(true))]
#[command(group = ArgGroup::new("row"))]
pub struct Issue {
    /// The lottery's id
    #[arg(value_parser = parse_hash)]
    id: Hash,
    /// The file with the secret receipts of all applicants, written by cairn lottery register
    #[arg(long, value_name = "FILE")]
    receipts: PathBuf,
    /// The applicant's serial, counted from 0
    #[arg(long, value_name = "N", requires = "out", groups = ["whose", "row"])]
    serial: Option<u64>,
    /// The applicant's number on the office's list
    #[arg(long, value_name = "N", requires = "out", groups = ["whose", "row"])]
    number: Option<u64>,
    /// Write the applicant's secret receipt to this file
    #[arg(long, value_name = "FILE", requires = "row")]
    out: Option<PathBuf>,
    /// Write the secret receipts of all applicants, as receipt-N.json, where N is the serial
    #[arg(long, requires = "out_dir", group = "whose")]
    all: bool,
    /// Directory for the secret receipts, which is created if needed
    #[arg(long, value_name = "DIR", requires = "all")]
    out_dir: Option<PathBuf>,
    /// Write one file that omits the holders' secret keys, for the notary who audits the roster
    #[arg(
        long,
        value_name = "FILE",
        group = "whose",
        conflicts_with = "with_proof"
    )]
    for_audit: Option<PathBuf>,
    /// Add a proof of the applicant's current result, so that the secret receipt can be checked offline
    #[arg(long)]
    with_proof: bool,
    /// URL of a node that serves the web UI. The command also writes a printable sheet for each secret
    /// receipt, with a QR code that opens the secret receipt in the web UI
    #[arg(long, value_name = "URL", value_parser = page_address, conflicts_with = "for_audit")]
    page: Option<String>,
    /// Also combine the sheets for bulk printing, 100 per file, as sheets-FIRST-LAST.html
    #[arg(long, requires = "page", conflicts_with_all = ["serial", "number"])]
    together: bool,
}

/// Writes one receipt or all of them.
pub async fn run(global: &Global, args: Issue) -> Result<(), Failure> {
    if let Some(list) = &args.for_audit {
        // The receipts do not say which ledger they are from.
        if global.is_typed("chain-id") || global.is_typed("genesis") {
            Proven::read(&session::connect(&global.settings()?).await?, &args.id).await?;
        }
        let copied = receipts::without_secrets(&args.id, &args.receipts, list);
        let copied = copied.map_err(|error| Failure::failed(error.to_string()))?;
        Facts::default()
            .with("lottery_id", args.id.to_string())
            .with("receipts", copied)
            .with("file", list.display().to_string())
            .print(global);
        return Ok(());
    }
    let about = Lines::open(&args.receipts, &args.id).map(|lines| lines.about);
    let about = about.map_err(|error| Failure::failed(error.to_string()))?;
    let session = match args.with_proof || args.number.is_some() || about.needs_state {
        true => Some(session::connect(&global.settings()?).await?),
        false => None,
    };
    let lottery = match &session {
        Some(session) => Some(Proven::read(session, &args.id).await?),
        None => None,
    };
    let state = lottery.as_ref().map(|lottery| &lottery.state);
    let row = args.number.map(RowName::Number);
    let row = row.or(args.serial.map(RowName::Serial));
    let serial = match (row, &lottery) {
        (Some(row), Some(lottery)) => Some(serial_in(lottery, row)?),
        _ => args.serial,
    };
    let cells = match (&session, state) {
        (Some(session), Some(state)) if args.page.is_some() => {
            let bar = progress::bar(global, 0, "blocks");
            let cells = cells(session, (&args.id, state), &args.receipts, serial, &bar).await?;
            bar.finish();
            cells
        }
        _ => HashMap::new(),
    };
    let stack = args.out_dir.as_deref().filter(|_| args.together);
    let sheets = args.page.as_deref().map(|node| Sheets {
        node,
        about: &about,
        lottery: state,
        cells,
        stack: stack.map(Stack::new),
    });
    let issuer = Issuer {
        chain_id: pinned_chain_id(global)?,
        lottery_id: args.id,
        lottery: state,
        proofs: session.as_ref().filter(|_| args.with_proof),
        written: &|file, path| match &sheets {
            Some(sheets) => sheets.write("", file, path),
            None => Ok(()),
        },
    };
    let facts = match (serial, &args.out, &args.out_dir) {
        (Some(serial), Some(out), _) => {
            let receipt = applicant::find(&args.receipts, &args.id, serial)?;
            issue(&issuer, receipt, out).await?;
            let row = state.map_or(RowName::Serial(serial), |state| RowName::of(state, serial));
            if state.is_some_and(|state| !takes_part(state, serial)) {
                output::note(format_args!(
                    "note: a correction removed {row} from the list, so it is not drawn; the person may \
                     be on the list again under another number"
                ));
            }
            Facts::default()
                .with("lottery_id", args.id.to_string())
                .with_row(RowView::new(serial, row))
                .with("file", out.display().to_string())
        }
        (_, _, Some(folder)) => {
            let bar = progress::bar(global, 0, "receipts");
            let issued = issue_all(&issuer, &args.receipts, folder, &bar).await?;
            if let Some(stack) = sheets.as_ref().and_then(|sheets| sheets.stack.as_ref()) {
                stack.finish().map_err(|error| failed(folder, &error))?;
            }
            bar.finish();
            note_files(&issued, state);
            Facts::default()
                .with("lottery_id", args.id.to_string())
                .with("receipts", issued.receipts)
                .with("folder", folder.display().to_string())
        }
        _ => {
            return Err(Failure::usage("use --serial and --out, or --all"));
        }
    };
    facts.with("with_proof", args.with_proof).print(global);
    Ok(())
}

/// Says what is not obvious about the files of all receipts: who has none, and how they are named.
fn note_files(issued: &Issued, lottery: Option<&v1::LotteryState>) {
    if issued.left_out > 0 {
        let rows = many(issued.left_out, "row");
        output::note(format_args!(
            "note: corrections removed {rows} from the list, which get no secret receipt; files \
             that an earlier run wrote for them are out of date"
        ));
    }
    if let Some(RowName::Number(first)) = lottery.map(|lottery| RowName::of(lottery, 0)) {
        output::note(format_args!(
            "note: files are named by serial, not by number: number {first} is receipt-0.json"
        ));
    }
}

fn failed(path: &Path, why: &dyn std::fmt::Display) -> Failure {
    Failure::failed(format!("{}: {why}", path.display()))
}
