//! `cairn code status`: shows a health code's status, who set it, and the proof.
//!
//! The proof does not show who holds the code, nor changes after the stated time.

use std::path::PathBuf;

use cairn_audit::code::states;
use cairn_client::health_code;
use cairn_client::json::map::MapFacts;
use cairn_client::json::proof::Facts;
use cairn_client::{session, system};
use cairn_ledger::apps::health_codes::code::NAMESPACE;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_ledger::verify::facts::{CodeFacts, NotShown, SetBy};
use clap::Args;

use crate::certificate::Certificate;
use crate::commands::proof;
use crate::commands::status_label::{effective_label, label};
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, ledger_time, line, timestamp};

/// Arguments of `cairn code status`.
#[derive(Debug, Args)]
pub struct Status {
    /// The health code (64 hex digits), or the holder's pass
    #[arg(value_parser = health_code::parse)]
    code: Hash,
    /// Write the proof to this file. If the health code was never issued, the file proves that
    #[arg(long, value_name = "PROOF")]
    out: Option<PathBuf>,
    /// Show the status that the health code will have at this later time (milliseconds since 1970) if nothing
    /// else is recorded
    #[arg(long, value_name = "MS")]
    now_ms: Option<u64>,
}

/// Shows a code's status.
pub async fn run(global: &Global, args: Status) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let (receipt, value) = session.map_receipt(NAMESPACE, args.code.as_bytes()).await?;
    if let Some(path) = &args.out {
        proof::write(path, verify::map_file(&session.chain, receipt))?;
    }
    let now_ms = args.now_ms.unwrap_or_else(system::now_ms);
    let facts = CodeFacts::of(&value, now_ms)
        .map_err(|error| Failure::invalid_proof(format!("code {}: {error}", args.code)))?
        .ok_or_else(|| states::never_issued(&args.code, &value.checkpoint))?;
    let json = Facts::Map(MapFacts::of(&session.chain, &value, now_ms)).on_ledger(&session.chain);
    let certificate = Certificate::of(&value.checkpoint);
    output::print(global, &json, |_| table(&args.code, &facts, &certificate));
    Ok(())
}

fn table(code: &Hash, facts: &CodeFacts, certificate: &Certificate) -> Vec<(String, String)> {
    let state = &facts.state;
    let order_id = hex::encode(&state.order_id);
    let mut lines = vec![
        line("code", code),
        line("status", effective_label(facts.status)),
        line("region", &state.region),
        line("changes", state.sequence.saturating_sub(1)),
        line("valid from", ledger_time(state.valid_from_ms)),
        line("valid until", timestamp(state.valid_until_ms)),
    ];
    if state.lapses_at_ms > facts.at_ms {
        let lapses = timestamp(state.lapses_at_ms);
        lines.push(line(
            "lapses",
            format!("{lapses}, then {}", label(state.on_lapse())),
        ));
    }
    match facts.set_by {
        SetBy::Issue => {}
        SetBy::Order(_) => lines.push(line("set by order", &order_id)),
        SetBy::Lapse { at_ms, .. } => {
            let (at, recorded) = (timestamp(at_ms), label(facts.recorded));
            lines.extend([
                line("lapsed", format!("{at}; until then it was {recorded}")),
                line("from order", &order_id),
            ]);
        }
        SetBy::CheckIns { leaf_index, .. } => lines.extend([
            line(
                "released by",
                format!("check-ins, the last at leaf {leaf_index}"),
            ),
            line("from order", &order_id),
        ]),
    }
    let height = count(certificate.height);
    lines.push(line(
        "proven",
        format!("under the certified map of block {height}"),
    ));
    let not_proven = format!("{}; {}", NotShown::Holder, NotShown::LaterChanges);
    lines.push(line("not proven", not_proven));
    lines.extend(certificate.summary());
    lines
}
