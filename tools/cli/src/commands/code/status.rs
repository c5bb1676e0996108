//! `cairn code status`: shows a health code's status, who set it, and the proof.
//!
//! The proof does not show who holds the code, nor changes after the stated time.

use std::path::PathBuf;

use cairn_client::{session, system};
use cairn_ledger::code::{Cause, NAMESPACE, effective_status};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{self, VerifiedValue};
use cairn_office::code::states;
use cairn_office::scanner::health_code;
use cairn_proto::v1;
use clap::Args;
use prost::Message as _;
use serde::Serialize;

use crate::age::{OTHER_NODE, as_of};
use crate::certificate::Certificate;
use crate::commands::proof;
use crate::commands::status_label::label;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, ledger_time, line, timestamp};

/// Arguments of `cairn code status`.
#[derive(Debug, Args)]
pub struct Status {
    /// The health code, 64 hex digits, or the holder's pass
    #[arg(value_parser = health_code)]
    code: Hash,
    /// Write the proof to this file, also if the code was never issued
    #[arg(long, value_name = "PROOF")]
    out: Option<PathBuf>,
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
    match &value.value {
        Some(bytes) => {
            let state = states::decode(args.code.as_bytes(), bytes)?;
            let view = StatusView::of(&args.code, &state, &value, proof_bytes);
            output::print(global, &view, |view| view.table(Cause::of(&state)));
            Ok(())
        }
        None => Err(states::never_issued(&args.code, &value.checkpoint)),
    }
}

/// A status, as it is printed.
#[derive(Debug, Serialize)]
struct StatusView {
    code: String,
    /// The present status; "expired" after the end of its validity.
    status: &'static str,
    recorded_status: &'static str,
    sequence: u64,
    region: String,
    valid_from_ms: u64,
    valid_until_ms: u64,
    lapses_at_ms: u64,
    on_lapse: &'static str,
    order_id: String,
    /// Leaf index of the check-in that released the code from the order. None if the order, or the
    /// issue, set the status.
    released_at_leaf: Option<u64>,
    proof_bytes: usize,
    certificate: Certificate,
}

impl StatusView {
    fn of(
        code: &Hash,
        state: &v1::CodeState,
        value: &VerifiedValue,
        proof_bytes: usize,
    ) -> StatusView {
        let now = system::now_ms();
        let effective = effective_status(state, now);
        StatusView {
            code: code.to_string(),
            status: match effective {
                Some(status) => label(status),
                None if now < state.valid_from_ms => "not valid yet",
                None => "expired",
            },
            recorded_status: label(state.status()),
            sequence: state.sequence,
            region: state.region.clone(),
            valid_from_ms: state.valid_from_ms,
            valid_until_ms: state.valid_until_ms,
            lapses_at_ms: state.lapses_at_ms,
            on_lapse: label(state.on_lapse()),
            order_id: hex::encode(&state.order_id),
            released_at_leaf: (state.released_at_leaf > 0).then_some(state.released_at_leaf),
            proof_bytes,
            certificate: Certificate::of(&value.checkpoint),
        }
    }

    fn table(&self, cause: Cause<'_>) -> Vec<(String, String)> {
        let mut lines = vec![
            line("code", &self.code),
            line("status", self.status),
            line("region", &self.region),
            line("changes", self.sequence.saturating_sub(1)),
            line("valid from", ledger_time(self.valid_from_ms)),
            line("valid until", timestamp(self.valid_until_ms)),
        ];
        // Behind the status, which may be another one by now.
        if let Some(age) = as_of(self.certificate.latest_as_of_ms, OTHER_NODE) {
            lines.insert(2, age);
        }
        if self.lapses_at_ms > 0 {
            let lapses = timestamp(self.lapses_at_ms);
            lines.push(line("lapses", format!("{lapses}, then {}", self.on_lapse)));
        }
        match cause {
            Cause::Issue => {}
            Cause::Order(_) => lines.push(line("set by order", &self.order_id)),
            Cause::CheckIn { leaf_index, .. } => lines.extend([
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
        lines.push(line(
            "not proven",
            "whose code it is; that nothing changed after that time",
        ));
        lines.extend(self.certificate.summary());
        lines
    }
}
