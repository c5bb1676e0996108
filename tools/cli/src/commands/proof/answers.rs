//! Verifies answers of a node that grpcurl has printed.
//!
//! Unlike a proof file, an answer has no genesis, and a checkpoint has no changes of members. They come from
//! further answers in the file, from `--genesis`, or else from a node that the user has named.

use std::path::Path;
use std::sync::Arc;

use cairn_audit::grpc_json::{self, Answers};
use cairn_client::history;
use cairn_client::json::proof;
use cairn_client::session::{self, read_genesis, uncertified};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::verify::facts::not_shown;
use cairn_ledger::verify::pinned::Pinned;
use cairn_proto::v1;
use serde_json::json;

use crate::certificate::{Certificate, list};
use crate::exit::Failure;
use crate::global::{DEFAULT_NODE, Global, pinned_chain_id};
use crate::held::{self, Held, WithHeld};
use crate::output::{self, line};

/// Answers, with the ledger that verifies them.
#[derive(Debug)]
pub struct Answered {
    answers: Answers,
    pinned: Pinned,
}

impl Answered {
    /// Reads the answers, and finds what they lack.
    pub async fn read(global: &Global, text: &str) -> Result<Answered, Failure> {
        let mut answers = grpc_json::read(text).map_err(Failure::invalid_proof)?;
        let has_node = global.nodes != [DEFAULT_NODE];
        let connect = async || session::connect(&global.settings()?).await;
        let chain = match (&answers.file.genesis, &global.genesis) {
            (bytes, _) if !bytes.is_empty() => Arc::new(of_pinned(global, bytes)?),
            (_, Some(path)) => Arc::new(read_genesis(path)?),
            _ if has_node => connect().await?.chain,
            _ => {
                return Err(missing(
                    "the genesis",
                    "GetGenesis",
                    "--genesis FILE or --node",
                ));
            }
        };
        let mut pinned = Pinned::new(chain);
        learn(&mut pinned, std::mem::take(&mut answers.epoch_changes))?;
        let checkpoint = answers.proof_checkpoint().cloned().unwrap_or_default();
        let with = changes_of(&mut answers.file).map(|changes| changes.clone());
        if pinned
            .ask_before(&checkpoint.header, &with.unwrap_or_default())
            .is_some()
        {
            if !has_node {
                return Err(missing(
                    "the changes of members",
                    "GetEpochChanges",
                    "--node",
                ));
            }
            let session = connect().await?;
            session.certify(&checkpoint).await?;
            learn(&mut pinned, session.epoch_changes())?;
        }
        if let Some(changes) = changes_of(&mut answers.file) {
            pinned.complete(changes, Some(&checkpoint));
        }
        Ok(Answered { answers, pinned })
    }

    /// Whether the proof is a checkpoint, with or without a consistency proof.
    pub fn is_checkpoint(&self) -> bool {
        self.answers.checkpoint.is_some()
    }

    /// Any other proof, as a proof file has it.
    pub fn into_file(self) -> (Arc<Chain>, v1::ProofFile) {
        (self.pinned.chain().clone(), self.answers.file)
    }

    /// Verifies the checkpoint, and that its log extends that of the `held` one.
    pub fn verify_checkpoint(self, global: &Global, held: Option<&Path>) -> Result<(), Failure> {
        let answer = self.answers.checkpoint.unwrap_or_default();
        let newer = self.pinned.certify(&answer.checkpoint.unwrap_or_default());
        let newer = newer.map_err(uncertified)?;
        if held.is_none() && answer.consistency.is_some() {
            output::note("note: the consistency proof was not checked; add --held FILE");
        }
        let extended = |path: &Path| {
            let older = self.pinned.certify(&held::read(path)?).map_err(uncertified);
            let older = older.map_err(|failure| failure.during(&path.display().to_string()))?;
            extends(&older, &newer, answer.consistency.as_ref())?;
            let changes = self.pinned.epochs().changes_after(0);
            Ok::<_, Failure>(Held::extended(path, &older, &newer, changes))
        };
        let (chain, not_shown) = (self.pinned.chain(), not_shown::of_checkpoint());
        let certificate = Certificate::of(&newer);
        let facts = json!({
            "kind": "checkpoint",
            "not_shown": proof::not_shown(&not_shown),
            "certificate": certificate.checkpoint_json(),
        });
        let shown = WithHeld {
            held: held.map(extended).transpose()?,
            view: proof::on_ledger(chain, facts),
        };
        output::print(global, &shown, |shown| {
            let ledger = format!("{} ({})", chain.genesis.name, chain.id);
            let mut lines = vec![line("proof", "valid"), line("ledger", ledger)];
            lines.extend(shown.held.iter().flat_map(Held::lines));
            lines.extend(certificate.lines());
            lines.push(line("it does not prove", list(&not_shown)));
            lines
        });
        Ok(())
    }
}

fn of_pinned(global: &Global, genesis: &[u8]) -> Result<Chain, Failure> {
    let (pinned, chain) = (pinned_chain_id(global)?, Chain::from_bytes(genesis));
    let chain = chain.map_err(|error| Failure::invalid_proof(format!("the genesis: {error}")))?;
    match chain.id {
        id if id == pinned => Ok(chain),
        id => Err(Failure::invalid_proof(format!(
            "the proof starts from the ledger {id}; you pinned {pinned}"
        ))),
    }
}

fn missing(what: &str, method: &str, flags: &str) -> Failure {
    Failure::usage(format!(
        "this answer can only be verified with {what}; append the answer of {method} to the file, or add \
         {flags}"
    ))
}

fn learn(pinned: &mut Pinned, epoch_changes: Vec<v1::EpochChange>) -> Result<(), Failure> {
    let learned = pinned.learn(&v1::GetEpochChangesResponse {
        epoch_changes,
        waiting_epoch: 0,
    });
    learned
        .map(drop)
        .map_err(|error| session::rejected(error.into()))
}

fn changes_of(file: &mut v1::ProofFile) -> Option<&mut Vec<v1::EpochChange>> {
    let changes = [
        file.receipt.as_mut().map(|it| &mut it.epoch_changes),
        file.map_receipt.as_mut().map(|it| &mut it.epoch_changes),
        file.applicant.as_mut().map(|it| &mut it.epoch_changes),
        file.kv
            .as_mut()
            .and_then(|it| it.pages.first_mut())
            .map(|it| &mut it.epoch_changes),
    ];
    changes.into_iter().flatten().next()
}

/// Verifies a consistency proof between two certified checkpoints.
fn extends(
    older: &CertifiedCheckpoint,
    newer: &CertifiedCheckpoint,
    proof: Option<&v1::ConsistencyProof>,
) -> Result<(), Failure> {
    held::check_no_rollback(older, newer)?;
    let (old, new) = (older.header(), newer.header());
    if new.height < old.height {
        return Err(Failure::usage(format!(
            "its block {} is older than the held block {}; swap the files, or ask a node that is not behind",
            new.height, old.height
        )));
    }
    if history::exclude_each_other(older, newer) {
        let (one, other) = (older.header_hash(), newer.header_hash());
        return Err(Failure::fork(format!(
            "the certified headers {one} and {other} contradict each other; keep both files, and tell the \
             members"
        )));
    }
    let (old_size, new_size) = (old.tree_size, new.tree_size);
    let hint = format!("GetCheckpoint must be called with {{\"old_size\": {old_size}}}");
    if proof.is_none() && (1..new_size).contains(&old_size) {
        return Err(Failure::usage(format!(
            "it has no consistency proof: {hint}"
        )));
    }
    let path = log::read_path(proof.map_or(&[], |proof| &proof.path));
    let verified = path.and_then(|path| {
        let with = TreeId::LEDGER.hash();
        with.verify_consistency(
            old_size,
            older.log_root(),
            new_size,
            newer.log_root(),
            &path,
        )
    });
    verified.map_err(|error| {
        Failure::invalid_proof(format!(
            "it does not prove that the log of {new_size} entries extends the held one: {error}; {hint}"
        ))
    })
}
