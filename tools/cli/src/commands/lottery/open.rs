//! `cairn lottery open`: records the rules of a lottery, which nobody can change afterwards.
//!
//! The organiser writes a draft. The notary reads it, with the beacon that will be used, and signs
//! it on another machine. Rules that would be rejected are reported before anything is submitted.
//! `cairn_ledger` decides which rules are allowed.
//!
//! Equal rules may open several lotteries. So a command that does both steps keeps its opening in a
//! file beside the rules until the result is known, and continues with it after an interruption.

use std::path::{Path, PathBuf};

use cairn_admin::entries;
use cairn_client::cause::Intent;
use cairn_client::session::{self, Session};
use cairn_client::sign::{new_draft, sign_draft};
use cairn_client::{drafts, key_file, system};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_office::lottery::files::choices_file::Offer;
use cairn_office::lottery::open;
use cairn_proto::v1::{self, EntryKind};
use clap::Args;

use super::facts::recorded;
use super::opening::OpeningView;
use super::preparation::TEST_DRAW;
use crate::exit::Failure;
use crate::global::{Format, Global};
use crate::list::Workbook;
use crate::output;

/// Arguments of `cairn lottery open`.
#[derive(Debug, Args)]
pub struct Open {
    /// The lottery's rules, as TOML
    #[arg(long, value_name = "FILE", requires = "organiser_key")]
    rules: Option<PathBuf>,
    #[command(flatten)]
    workbook: Workbook,
    /// The organiser's author key
    #[arg(long, value_name = "FILE", requires = "rules")]
    organiser_key: Option<PathBuf>,
    /// Write a draft for the notary to this file, signed by the organiser
    #[arg(
        long,
        value_name = "FILE",
        requires = "rules",
        conflicts_with = "notary_key"
    )]
    out: Option<PathBuf>,
    /// Show the organiser's draft. With --notary-key, also sign and submit the draft
    #[arg(
        long,
        value_name = "DRAFT",
        conflicts_with = "rules",
        required_unless_present = "rules"
    )]
    draft: Option<PathBuf>,
    /// The author key of the notary that the rules specify
    #[arg(long, value_name = "FILE", required_unless_present_any = ["out", "draft"])]
    notary_key: Option<PathBuf>,
    /// Accept a period of less than a day for the notice, for objections or for redemption
    #[arg(long, requires = "rules")]
    short_periods: bool,
    /// Accept an order of choice without a list of flats
    #[arg(long, requires = "rules")]
    without_units: bool,
    /// Accept flats whose names look like two spellings of the same flat
    #[arg(long, requires = "rules")]
    similar_units: bool,
    /// Accept a list with fewer flats than there are prizes
    #[arg(long, requires = "rules")]
    fewer_units: bool,
    /// Accept prizes that must be redeemed, even though the rules have no contact that tells winners where to
    /// go
    #[arg(long, requires = "rules")]
    without_contact: bool,
    /// For tests: use this nonce instead of a random one, so that the lottery's id is known in
    /// advance
    #[arg(long, value_name = "HEX", value_parser = parse_nonce, requires = "rules")]
    nonce: Option<[u8; 16]>,
    /// For tests: the time at which the entry expires, in milliseconds since 1970
    #[arg(long, value_name = "MS", requires = "rules")]
    not_after_ms: Option<u64>,
}

impl Open {
    /// The hazards that the organiser accepts.
    fn intents(&self) -> Vec<Intent> {
        let flags = [
            (self.short_periods, Intent::ShortPeriods),
            (self.without_units, Intent::WithoutUnits),
            (self.similar_units, Intent::SimilarUnits),
            (self.fewer_units, Intent::FewerUnits),
            (self.without_contact, Intent::WithoutContact),
        ];
        let flags = flags.into_iter();
        flags
            .filter_map(|(is_set, intent)| is_set.then_some(intent))
            .collect()
    }
}

fn parse_nonce(text: &str) -> Result<[u8; 16], String> {
    let bytes = hex::decode(text).ok().and_then(|b| b.try_into().ok());
    bytes.ok_or_else(|| "must be 32 hex digits".to_owned())
}

/// Drafts, shows or opens a lottery.
pub async fn run(global: &Global, args: Open) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let (entry, rules) = match &args.draft {
        Some(path) => read_draft(path)?,
        None => compose(&session, &args).await?,
    };
    let review = open::review(&session, &entry).await?;
    let view = OpeningView::of(&session.chain, &rules, &entry, &review)?;
    let Some(notary) = &args.notary_key else {
        if let Some(out) = &args.out {
            drafts::write_new(out, &entry)?;
        }
        output::print(global, &view, OpeningView::table);
        return Ok(());
    };
    let key = key_file::author(notary)?;
    // Stdout has only the result, also for scripts that read the table.
    if args.draft.is_some() {
        output::note_table(&view.table());
    } else {
        for warning in &view.warnings {
            output::note(format_args!("warning: {warning}"));
        }
    }
    if let Some(beacon) = view.beacon.as_ref().filter(|beacon| beacon.private) {
        output::note(format_args!(
            "note: this lottery is drawn with the {}",
            beacon.whose()
        ));
    }
    if view.test_draw {
        output::note(format_args!("note: {TEST_DRAW}"));
    }
    if args.draft.is_some() {
        confirm(global)?;
    }
    let opened = open::submit(&session, entry, &key).await;
    let is_decided = match &opened {
        Ok(_) => true,
        Err(failure) => failure.refused_for().is_some(),
    };
    if let Some(rules) = args.rules.as_deref().filter(|_| is_decided) {
        // If it stays, the next run with equal rules finds this lottery, until the opening expires.
        let _ = std::fs::remove_file(pending_path(rules));
    }
    let opened = opened?;
    let facts = recorded(&session, &opened).await?;
    facts
        .with("title", rules.title)
        .with("beacon", view.beacon_label())
        .with("influence", view.influence)
        .print(global);
    Ok(())
}

/// Asks the notary whether to sign the rules that were shown. Scripts rely on signing at once, so they
/// are not asked.
fn confirm(global: &Global) -> Result<(), Failure> {
    let is_script = global.output != Format::Table || !output::is_interactive();
    match is_script || output::ask("Nobody can change these rules later. Sign them?") {
        true => Ok(()),
        false => Err(Failure::failed("not signed")),
    }
}

/// Creates the opening and signs it as the organiser.
async fn compose(
    session: &Session,
    args: &Open,
) -> Result<(v1::SignedEntry, v1::LotteryOpen), Failure> {
    // clap requires both if there is no draft.
    let (Some(path), Some(key)) = (&args.rules, &args.organiser_key) else {
        return Err(Failure::usage(
            "use --rules with --organiser-key, or --draft",
        ));
    };
    let organiser = key_file::author(key)?;
    let read_offer = |units: &Path| Offer::read(&args.workbook.warning(units, Offer::headed));
    let rules = open::read_rules(session, path, read_offer).await?;
    open::expect_intended(session, &rules, &args.intents()).await?;
    let (kind, body) = (EntryKind::LotteryOpen, canonical::encode(&rules));
    let chain = &session.chain;
    if args.nonce.is_none() && args.not_after_ms.is_none() {
        let pending = pending_path(path);
        if let Some(entry) = args
            .notary_key
            .as_ref()
            .and_then(|_| resume(&pending, &body, &organiser))
        {
            return Ok((entry, rules));
        }
        let entry = entries::propose(session, kind, body, &organiser).await?;
        if args.notary_key.is_some() {
            // In a folder that is read-only, an interrupted command cannot be continued.
            #[expect(
                clippy::disallowed_methods,
                reason = "overlapping runs open two lotteries, like consecutive ones"
            )]
            let _ = drafts::write(&pending, &entry);
        }
        return Ok((entry, rules));
    }
    let mut draft = new_draft(chain, kind, body);
    draft.nonce = args.nonce.unwrap_or(draft.nonce);
    draft.not_after_ms = args.not_after_ms.unwrap_or(draft.not_after_ms);
    Ok((sign_draft(chain, draft, &organiser, &[])?, rules))
}

/// The file with the opening whose result is not known yet.
fn pending_path(rules: &Path) -> PathBuf {
    let mut name = rules.as_os_str().to_owned();
    name.push(".unfinished");
    name.into()
}

/// The opening that an interrupted run with the same rules and key has left, if it can still be
/// recorded.
fn resume(pending: &Path, rules: &[u8], organiser: &dyn Signer) -> Option<v1::SignedEntry> {
    let entry = drafts::read(pending).ok()?;
    let expires = drafts::envelope(&entry).ok()?.not_after_ms;
    let signer = organiser.public_key();
    let ours = entry.signatures.iter().any(|s| s.public_key == signer[..]);
    (ours && entry.body == rules && expires > system::now_ms()).then_some(entry)
}

fn read_draft(path: &Path) -> Result<(v1::SignedEntry, v1::LotteryOpen), Failure> {
    let entry = drafts::read(path)?;
    let rules = drafts::body_of(&entry, EntryKind::LotteryOpen)?;
    Ok((entry, rules))
}
