//! `cairn code order`: changes the status of many health codes atomically, with one order.

mod dry_run;
mod view;

use std::path::PathBuf;
use std::time::Instant;

use cairn_client::evidence::document_hash;
use cairn_client::ids::parse_hash;
use cairn_client::key_file;
use cairn_client::session::{self, Session};
use cairn_client::text::many;
use cairn_ledger::apps::health_codes::code::rules::MAX_ORDER_CODES;
use cairn_ledger::hash::{self, Hash};
use cairn_lists::problems::Problems;
use cairn_office::code::check_complete;
use cairn_office::code::codes_file::List;
use cairn_office::code::order::{self, Approval, Signers, effect, left_out};
use cairn_proto::v1::{self, CodeStatus, OrderMode};
use clap::Args;

use super::people::{Found, Issued};
use super::values::{BodyVisibility, Colour, parse_text, visibility};
use crate::exit::Failure;
use crate::global::Global;
use crate::list::Workbook;
use crate::{disclosure, output, progress};
use view::ReportView;

/// Arguments of `cairn code order`.
#[derive(Debug, Args)]
pub struct Order {
    /// The authority's author key
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// The author key of the approver, if the mandate requires an approval
    #[arg(long, value_name = "FILE")]
    approver_key: Option<PathBuf>,
    /// Write a draft for an approver on another machine. After the approver has signed the draft, run the
    /// same command again to continue
    #[arg(
        long,
        value_name = "FILE",
        requires = "receipt",
        conflicts_with = "approver_key"
    )]
    draft: Option<PathBuf>,
    /// The region of the health codes
    #[arg(long, value_name = "NAME")]
    region: String,
    /// The reason for the order, which must be one of the reasons in the mandate
    #[arg(long, value_name = "REASON")]
    reason: String,
    /// The legal basis of the order
    #[arg(long, value_name = "TEXT", value_parser = parse_text)]
    basis: String,
    /// The new status
    #[arg(long, value_enum)]
    status: Colour,
    /// Workbook or CSV file with the health codes in a column named "code". With --issued, a list of people
    /// instead
    #[arg(long, value_name = "FILE")]
    from: PathBuf,
    #[command(flatten)]
    issued: Issued,
    #[command(flatten)]
    workbook: Workbook,
    /// Use at most this many health codes from the file
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
    /// Skip this many health codes at the start of the file
    #[arg(long, value_name = "N", default_value = "0")]
    skip: usize,
    /// Number of days after which the status lapses
    #[arg(
        long,
        value_name = "DAYS",
        requires = "on_lapse",
        value_parser = clap::value_parser!(u64).range(1..=36_500)
    )]
    lapses_days: Option<u64>,
    /// The status that applies after the order lapses
    #[arg(long, value_enum, requires = "lapses_days")]
    on_lapse: Option<Colour>,
    /// The document that justifies the order. Only the hash is recorded
    #[arg(long, value_name = "FILE")]
    evidence: Option<PathBuf>,
    /// Where holders can appeal
    #[arg(long, value_name = "TEXT", value_parser = parse_text)]
    contact: String,
    /// The person who gives the order. This field is public, so use a number or a pseudonym instead of a name
    #[arg(long, value_name = "TEXT", value_parser = parse_text)]
    operator: String,
    /// Version of the authority's own rules
    #[arg(long, value_name = "TEXT", value_parser = parse_text)]
    rule_version: String,
    /// The id of an earlier order in the same region that this order corrects
    #[arg(long, value_name = "ORDER", value_parser = parse_hash)]
    corrects: Option<Hash>,
    /// Also include health codes whose current status would become less strict, or whose restriction would
    /// only be shortened. By default, the order omits these codes. --status green and --corrects always
    /// include them
    #[arg(long)]
    ease: bool,
    /// Change every health code that can be changed, instead of all codes or none
    #[arg(long)]
    code_by_code: bool,
    /// File for resuming the order. The command writes the file before it submits the order, and adds the
    /// result at the end. To resume an interrupted order, run the same command with the same file. Without
    /// this file, you can resume only within five minutes
    #[arg(long, value_name = "FILE")]
    receipt: Option<PathBuf>,
    /// Submit nothing, and report which health codes would be omitted or rejected, and why. Exits with 1 if
    /// there are any
    #[arg(long, conflicts_with = "receipt")]
    dry_run: bool,
    /// Who can read the order's body and health codes on the ledger (default: restricted)
    #[arg(long, value_enum)]
    visibility: Option<BodyVisibility>,
}

/// Submits an order with all of its changes, or the missing part of it.
pub async fn run(global: &Global, args: Order) -> Result<(), Failure> {
    let started = Instant::now();
    let signers = args.signers()?;
    if args.dry_run {
        return dry_run::run(global, &args, &signers).await;
    }
    let mut problems = Problems::default();
    let Found {
        list,
        not_found,
        remainder,
    } = args.codes(global, &mut problems).await?;
    if !problems.is_empty() {
        return Err(problems.into_failure(&args.from));
    }
    let what = args.to_order(list)?;
    let session = session::connect(&global.settings()?).await?;
    disclosure::note(global, v1::EntryKind::StatusOrder, what.visibility);
    warn_before_signing(&session, &what).await?;
    let bar = progress::bar(global, 0, "changes");
    let report = order::order(&session, &signers, &what, &bar).await;
    bar.finish();
    let report = report?;
    let mut view = ReportView::new(&report, &args, not_found, started.elapsed());
    let mut file_remark = None;
    if !report.left_out.is_empty() {
        // The order is in effect, so its result is printed even if this file cannot be written.
        file_remark = Some(match left_out::write(&args.from, &report.left_out) {
            Ok(path) => {
                let path = view.left_out_file.insert(path.display().to_string());
                format!("the omitted codes are in {path}")
            }
            Err(failure) => failure.to_string(),
        });
    }
    output::print(global, &view, ReportView::table);
    check_complete([remainder, report.remainder(), file_remark]).map_err(|failure| {
        failure.with_remedy(cairn_office::code::order::left_out::remedy(
            &report.left_out,
        ))
    })
}

async fn warn_before_signing(session: &Session, what: &order::Order) -> Result<(), Failure> {
    let without_appeal = effect::without_appeal(session, &what.order).await?;
    let holds_up = effect::holds_up(what.codes.codes.len() as u64);
    for warning in without_appeal.into_iter().chain(holds_up) {
        output::note(format_args!("warning: {}", warning.en));
    }
    Ok(())
}

impl Order {
    async fn codes(&self, global: &Global, problems: &mut Problems) -> Result<Found, Failure> {
        let list = (&*self.from, &self.workbook);
        self.issued
            .codes(global, list, &self.region, problems)
            .await
    }

    fn signers(&self) -> Result<Signers, Failure> {
        let approval = match (&self.approver_key, &self.draft) {
            (Some(path), _) => Approval::Key(key_file::author(path)?),
            (None, Some(path)) => Approval::Draft(path.clone()),
            (None, None) => Approval::None,
        };
        Ok(Signers {
            authority: key_file::author(&self.key)?,
            approval,
        })
    }

    /// The order that the arguments describe, for some of the listed codes.
    fn to_order(&self, listed: List) -> Result<order::Order, Failure> {
        let evidence = match &self.evidence {
            Some(path) => document_hash(path)?,
            None => hash::plain(&[]),
        };
        let on_lapse = self
            .on_lapse
            .map_or(CodeStatus::Unspecified, CodeStatus::from);
        let order = v1::StatusOrder {
            region: self.region.clone(),
            reason: self.reason.clone(),
            legal_basis: self.basis.clone(),
            status: CodeStatus::from(self.status).into(),
            on_lapse: on_lapse.into(),
            evidence_commitment: evidence.to_bytes(),
            appeal_contact: self.contact.clone(),
            mode: match self.code_by_code {
                true => OrderMode::CodeByCode.into(),
                false => OrderMode::AllOrNothing.into(),
            },
            operator: self.operator.clone(),
            rule_version: self.rule_version.clone(),
            corrects: self.corrects.map(Hash::to_bytes).unwrap_or_default(),
            ..Default::default()
        };
        Ok(order::Order {
            codes: self.select_codes(listed)?,
            order,
            lapses_days: self.lapses_days,
            // One choice covers the order and its chunks, which have the codes.
            visibility: visibility(v1::EntryKind::StatusChunk, self.visibility),
            receipt: self.receipt.clone(),
            ease: self.ease,
            reviewed: None,
        })
    }

    /// Selects the codes for the order from the listed ones.
    fn select_codes(&self, mut listed: List) -> Result<List, Failure> {
        let limit = self.limit.unwrap_or(usize::MAX);
        let (path, found) = (self.from.display(), listed.codes.len());
        let selected = listed.codes.into_iter().skip(self.skip).take(limit);
        listed.codes = selected.collect();
        match listed.codes.len() {
            0 => Err(Failure::failed(format!(
                "{path} has {}, and --skip and --limit leave none",
                many(found as u64, "code")
            ))),
            number if number > MAX_ORDER_CODES as usize => Err(Failure::failed(format!(
                "{path}: {number} codes, but one order can have at most {MAX_ORDER_CODES}; split \
                 the list into several orders with --skip and --limit"
            ))),
            _ => Ok(listed),
        }
    }
}
