//! `cairn code recognise` and `reject-order`: record which other ledgers and orders a region
//! recognises.

use std::path::PathBuf;

use cairn_client::duration::{Moment, parse_moment};
use cairn_client::session::{self, Session, parse_hash};
use cairn_client::system;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_office::code::days::Days;
use cairn_office::code::recognise;
use cairn_office::key_file;
use cairn_proto::v1::{self, CodeStatus};
use clap::Args;

use super::values::{Colour, parse_text};
use crate::commands::lottery::facts::Facts;
use crate::commands::status_label::label;
use crate::exit::Failure;
use crate::global::Global;
use crate::list::{self, List};
use crate::output::timestamp;

/// Arguments of `cairn code recognise`.
#[derive(Debug, Args)]
pub struct Recognise {
    /// The author key of an authority with a mandate for the region
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// The region that recognises the other ledger
    #[arg(long, value_name = "NAME", value_parser = parse_text)]
    region: String,
    /// Chain id of the other ledger, as published by its institutions
    #[arg(long, value_name = "CHAIN_ID", value_parser = parse_hash)]
    ledger: Hash,
    /// Regions of the other ledger, separated by commas
    #[arg(
        long,
        value_name = "NAMES",
        value_parser = parse_regions,
        required_unless_present = "revoke"
    )]
    regions: Vec<List<String>>,
    /// Recognised statuses, separated by commas: green, yellow, red
    #[arg(
        long,
        value_parser = list::enum_values::<Colour>,
        required_unless_present = "revoke"
    )]
    statuses: Vec<List<Colour>>,
    /// End of the recognition: the beginning of a day in the region, 2027-06-01, or a time,
    /// 2027-06-01T12:00:00+08:00
    #[arg(
        long,
        value_name = "TIME",
        value_parser = parse_moment,
        required_unless_present = "revoke"
    )]
    until: Option<Moment>,
    /// End the recognition now
    #[arg(long, conflicts_with_all = ["regions", "statuses", "until"])]
    revoke: bool,
}

/// Arguments of `cairn code reject-order`.
#[derive(Debug, Args)]
pub struct RejectOrder {
    /// The author key of an authority with a mandate for the region
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// The region that does not recognise the order
    #[arg(long, value_name = "NAME", value_parser = parse_text)]
    region: String,
    /// The order, of another region or another ledger
    #[arg(long, value_name = "ORDER", value_parser = parse_hash)]
    order: Hash,
    /// Chain id of the order's ledger (default: this ledger)
    #[arg(long, value_name = "CHAIN_ID", value_parser = parse_hash)]
    ledger: Option<Hash>,
    /// The reason; public
    #[arg(long, value_name = "TEXT", value_parser = parse_text)]
    reason: String,
}

fn parse_regions(typed: &str) -> Result<List<String>, String> {
    list::names(typed, parse_text)
}

/// Records that a region recognises another ledger, or ends the recognition.
pub async fn recognise(global: &Global, args: Recognise) -> Result<(), Failure> {
    let key = key_file::author(&args.key)?;
    let session = session::connect(&global.settings()?).await?;
    let facts = match args.until.filter(|_| !args.revoke) {
        None => revoke(&session, &args, &key).await?,
        Some(until) => begin(&session, &args, &key, until).await?,
    };
    facts.print(global);
    Ok(())
}

async fn begin(
    session: &Session,
    args: &Recognise,
    key: &dyn Signer,
    until: Moment,
) -> Result<Facts, Failure> {
    let days = Days::of_region(session, &args.region).await?;
    let not_after_ms = days.resolve(until);
    if not_after_ms <= system::now_ms() {
        let until = timestamp(not_after_ms);
        return Err(Failure::Usage(format!("--until {until} is in the past")));
    }
    let statuses = list::all(args.statuses.clone()).into_iter();
    let statuses = statuses.map(CodeStatus::from);
    let mut recognition = v1::Recognition {
        region: args.region.clone(),
        genesis_hash: args.ledger.to_bytes(),
        regions: list::all(args.regions.clone()),
        statuses: statuses.map(i32::from).collect(),
        not_after_ms,
    };
    let status = recognise::recognise(session, key, &mut recognition).await?;
    let statuses: Vec<&str> = recognition.statuses().map(label).collect();
    let recorded = Facts::default().with_entry(session, &status).await?;
    Ok(recorded
        .with("region", recognition.region)
        .with("ledger", args.ledger.to_string())
        .with("regions", recognition.regions)
        .with("statuses", statuses)
        .with("not_after_ms", not_after_ms)
        .with("not_after", timestamp(not_after_ms))
        .with("days_of", days.label(not_after_ms))
        .with("revoked", false))
}

async fn revoke(session: &Session, args: &Recognise, key: &dyn Signer) -> Result<Facts, Failure> {
    let revoke = v1::RecognitionRevoke {
        region: args.region.clone(),
        genesis_hash: args.ledger.to_bytes(),
    };
    let status = recognise::revoke(session, key, &revoke).await?;
    let recorded = Facts::default().with_entry(session, &status).await?;
    Ok(recorded
        .with("region", args.region.clone())
        .with("ledger", args.ledger.to_string())
        .with("revoked", true))
}

/// Records that a region does not recognise an order.
pub async fn reject_order(global: &Global, args: RejectOrder) -> Result<(), Failure> {
    let key = key_file::author(&args.key)?;
    let session = session::connect(&global.settings()?).await?;
    let ledger = args.ledger.unwrap_or(session.chain.id);
    let rejection = v1::OrderRejection {
        region: args.region.clone(),
        genesis_hash: ledger.to_bytes(),
        order_id: args.order.to_bytes(),
        reason: args.reason.clone(),
    };
    let status = recognise::reject_order(&session, &key, &rejection).await?;
    Facts::default()
        .with_entry(&session, &status)
        .await?
        .with("region", args.region)
        .with("ledger", ledger.to_string())
        .with("order_id", args.order.to_string())
        .with("reason", args.reason)
        .print(global);
    Ok(())
}
