//! Verifies and explains a consistency receipt, or a saved response of `GetCheckpoint`.

use std::path::Path;

use cairn_client::json::certificate::{CheckpointFacts, ConsistencyFacts};
use cairn_client::json::proof::Facts;
use cairn_client::session::rejected;
use cairn_ledger::chain::Chain;
use cairn_ledger::verify::consistency::{ConsistencyError, Extension};
use cairn_ledger::verify::facts::not_shown;
use cairn_ledger::verify::{self, VerifyError};
use cairn_proto::v1;
use serde_json::{Value, json};

use crate::certificate::{Certificate, list};
use crate::exit::Failure;
use crate::held::{self, Held};
use crate::output::line;

/// What a receipt does not prove without `--held`. A node could start from a checkpoint of another history.
const OTHER_CHECKPOINT: &str =
    "that the earlier checkpoint is the one that you saved: add --held FILE";

/// A result, as JSON and as the lines of a table.
pub type Shown = (Value, Vec<(String, String)>);

/// Verifies the receipt in the file at `path`. `held_path` is the checkpoint from which the receipt must start.
pub fn receipt(
    chain: &Chain,
    path: &Path,
    receipt: &v1::ConsistencyReceipt,
    held_path: Option<&Path>,
) -> Result<Shown, Failure> {
    // A fork or a rollback is proven whichever checkpoint the receipt starts from.
    let mut extension = verify::consistency_receipt(chain, receipt).map_err(rejected)?;
    if let Some(held_path) = held_path {
        let (saved, name) = (held::read(held_path)?, held_path.display());
        if saved.header != extension.held.to_proto().header {
            return Err(Failure::invalid_proof(format!(
                "it starts from a different checkpoint than the checkpoint in {name}"
            )));
        }
        // The user's file may have other cosignatures of that header, and the result quotes their time.
        let from_saved = v1::ConsistencyReceipt {
            held: Some(saved),
            ..receipt.clone()
        };
        extension = verify::consistency_receipt(chain, &from_saved).map_err(rejected)?;
    }
    let held = describe(held_path.unwrap_or(path), &extension, receipt);
    let mut lines = held.lines();
    lines.push(line(
        "earlier header",
        extension.held.header_hash().to_string(),
    ));
    lines.extend(Certificate::of(&extension.checkpoint).lines());
    let caveat = held_path.is_none().then_some(OTHER_CHECKPOINT);
    let facts = Facts::Consistency(ConsistencyFacts::of(Some(&extension)));
    Ok(valid(chain, facts.on_ledger(chain), lines, caveat))
}

/// Verifies the response of `GetCheckpoint`, and that its log extends that of the checkpoint at `held_path`.
pub fn lone(
    chain: &Chain,
    lone: &v1::ConsistencyReceipt,
    held_path: Option<&Path>,
) -> Result<Shown, Failure> {
    let newest = verify::certified(chain, &lone.epoch_changes, lone.checkpoint.as_ref())
        .map_err(rejected)?;
    let certificate = Certificate::of(&newest);
    let mut facts = Facts::Checkpoint(CheckpointFacts::of(&newest)).on_ledger(chain);
    facts["certificate"] = certificate.checkpoint_json();
    let mut lines = Vec::new();
    if let Some(path) = held_path {
        let receipt = v1::ConsistencyReceipt {
            held: Some(held::read(path)?),
            ..lone.clone()
        };
        let extension = verify::consistency_receipt(chain, &receipt).map_err(not_extended)?;
        let held = describe(path, &extension, &receipt);
        lines = held.lines();
        facts["held"] = json!(held);
    }
    lines.extend(certificate.lines());
    Ok(valid(chain, facts, lines, None))
}

/// The response of `GetCheckpoint` does not say for which size its path is, so a wrong path may be the user's mistake.
fn not_extended(error: VerifyError) -> Failure {
    match error {
        VerifyError::Consistency(ConsistencyError::Path(_)) => Failure::usage(
            "it has no path from the held checkpoint, so nothing is proven: call GetConsistencyReceipt with that checkpoint",
        ),
        VerifyError::Consistency(ConsistencyError::Behind { .. }) => Failure::usage(format!(
            "{error}; swap the files, or query a node that is not behind"
        )),
        error => rejected(error),
    }
}

fn describe(path: &Path, extension: &Extension, receipt: &v1::ConsistencyReceipt) -> Held {
    Held::extended(
        path,
        &extension.held,
        &extension.checkpoint,
        &receipt.epoch_changes,
    )
}

fn valid(
    chain: &Chain,
    facts: Value,
    details: Vec<(String, String)>,
    caveat: Option<&str>,
) -> Shown {
    let ledger = format!("{} ({})", chain.genesis.name, chain.id);
    let mut lines = vec![line("proof", "valid"), line("ledger", ledger)];
    lines.extend(details);
    let mut not_proven = Vec::from_iter(caveat.map(str::to_owned));
    not_proven.extend(not_shown::of_checkpoint().iter().map(ToString::to_string));
    lines.push(line("it does not prove", list(&not_proven)));
    (facts, lines)
}
