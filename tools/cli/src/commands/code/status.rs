//! `cairn code status`: shows a health code's status, who set it, and the proof.
//!
//! The proof does not show who holds the code, nor changes after the stated time.

use std::path::PathBuf;

use cairn_client::{json, session, system};
use cairn_ledger::code::NAMESPACE;
use cairn_ledger::facts::{CodeFacts, NotShown, SetBy};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{self, VerifiedValue};
use cairn_office::code::states;
use cairn_office::scanner::health_code;
use clap::Args;
use prost::Message as _;
use serde::Serialize;

use crate::certificate::Certificate;
use crate::commands::proof;
use crate::commands::status_label::{effective_label, label};
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, WithFacts, count, ledger_time, line, timestamp};

/// Arguments of `cairn code status`.
#[derive(Debug, Args)]
pub struct Status {
    /// The health code, 64 hex digits, or the holder's pass
    #[arg(value_parser = health_code)]
    code: Hash,
    /// Write the proof to this file, also if the code was never issued
    #[arg(long, value_name = "PROOF")]
    out: Option<PathBuf>,
    /// Show the status at this later time, in milliseconds since 1970, if nothing else is recorded
    #[arg(long, value_name = "MS")]
    now_ms: Option<u64>,
}

/// Shows a code's status.
pub async fn run(global: &Global, args: Status) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let (receipt, value) = session.map_receipt(NAMESPACE, args.code.as_bytes()).await?;
    let file = verify::map_file(&session.chain, receipt);
    let proof_bytes = file.encoded_len();
    if let Some(path) = &args.out {
        proof::write(path, file)?;
    }
    let now_ms = args.now_ms.unwrap_or_else(system::now_ms);
    let facts = CodeFacts::of(&value, now_ms)
        .map_err(|error| Failure::invalid_proof(format!("code {}: {error}", args.code)))?
        .ok_or_else(|| states::never_issued(&args.code, &value.checkpoint))?;
    let view = WithFacts::new(
        StatusView::of(&args.code, &facts, &value, proof_bytes),
        json::proof::map_value_at(&session.chain, &value, now_ms),
    );
    output::print(global, &view, |view| view.table(&facts));
    Ok(())
}

/// A status, as it is printed.
#[derive(Debug, Serialize)]
struct StatusView {
    code: String,
    /// The effective status, with blanks between its words.
    status: String,
    sequence: u64,
    valid_from_ms: u64,
    valid_until_ms: u64,
    lapses_at_ms: u64,
    on_lapse: &'static str,
    /// The last order that changed the code, also if it has ended. `set_by_order` is the one in force.
    order_id: String,
    proof_bytes: usize,
    certificate: Certificate,
}

impl StatusView {
    fn of(code: &Hash, facts: &CodeFacts, value: &VerifiedValue, proof_bytes: usize) -> StatusView {
        let state = &facts.state;
        StatusView {
            code: code.to_string(),
            status: effective_label(facts.status),
            sequence: state.sequence,
            valid_from_ms: state.valid_from_ms,
            valid_until_ms: state.valid_until_ms,
            lapses_at_ms: state.lapses_at_ms,
            on_lapse: label(state.on_lapse()),
            order_id: hex::encode(&state.order_id),
            proof_bytes,
            certificate: Certificate::of(&value.checkpoint),
        }
    }

    fn table(&self, facts: &CodeFacts) -> Vec<(String, String)> {
        let mut lines = vec![
            line("code", &self.code),
            line("status", &self.status),
            line("region", &facts.state.region),
            line("changes", self.sequence.saturating_sub(1)),
            line("valid from", ledger_time(self.valid_from_ms)),
            line("valid until", timestamp(self.valid_until_ms)),
        ];
        if self.lapses_at_ms > facts.at_ms {
            let lapses = timestamp(self.lapses_at_ms);
            lines.push(line("lapses", format!("{lapses}, then {}", self.on_lapse)));
        }
        match facts.set_by {
            SetBy::Issue => {}
            SetBy::Order(_) => lines.push(line("set by order", &self.order_id)),
            SetBy::Lapse { at_ms, .. } => {
                let (at, recorded) = (timestamp(at_ms), label(facts.recorded));
                lines.extend([
                    line("lapsed", format!("{at}; until then it was {recorded}")),
                    line("from order", &self.order_id),
                ]);
            }
            SetBy::CheckIns { leaf_index, .. } => lines.extend([
                line(
                    "released by",
                    format!("check-ins, the last at leaf {leaf_index}"),
                ),
                line("from order", &self.order_id),
            ]),
        }
        let height = count(self.certificate.height);
        lines.push(line(
            "proven",
            format!("under the certified map of block {height}"),
        ));
        let not_proven = format!("{}; {}", NotShown::Holder, NotShown::LaterChanges);
        lines.push(line("not proven", not_proven));
        lines.extend(self.certificate.summary());
        lines
    }
}
