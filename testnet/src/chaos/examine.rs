//! Checks the answers of a node with damaged files: they must be correct, or errors with a reason.

use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::verify;
use cairn_proto::v1;
use tokio::time::sleep;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use crate::harness::admin::at_any_age;
use crate::workload::client::Ledger;
use crate::workload::oracle::{self, Ack};

/// A node whose newest block has its certificate serves at once.
const VIEW_TIMEOUT: Duration = Duration::from_millis(400);
/// A node that starts alone reports no absence for five seconds.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// How often a node may move on while it is asked: nobody writes meanwhile.
const MAX_RETRIES: u32 = 5;
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The correct answers.
#[derive(Debug)]
pub struct Expected {
    pub chain: Chain,
    pub acks: Vec<Ack>,
    pub headers: Vec<Hash>,
}

/// The result of starting and asking a damaged node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outcome {
    /// It reported the damage and exited before it served.
    Rejected,
    /// It ended with an error, or stopped taking part in consensus.
    Stopped,
    /// It serves, but has no certified state to answer from.
    NoView,
    /// Some answers were errors, all others correct.
    Errors,
    /// All answers were correct, but from an earlier block than before the damage.
    Earlier,
    /// All answers were correct.
    Works,
    /// A false answer, a false absence, a panic or a hang.
    Violation,
}

impl Outcome {
    pub const ALL: [(Outcome, &'static str); 7] = [
        (Outcome::Rejected, "rejected"),
        (Outcome::Stopped, "stopped"),
        (Outcome::NoView, "no view"),
        (Outcome::Errors, "errors"),
        (Outcome::Earlier, "earlier"),
        (Outcome::Works, "works"),
        (Outcome::Violation, "WRONG"),
    ];
}

/// Asks a node everything. `Err`: an answer was wrong.
pub async fn examine(ledger: &mut Ledger, expected: &Expected) -> anyhow::Result<Outcome> {
    let mut at = newest(ledger).await;
    for _ in 0..MAX_RETRIES {
        let result = examine_once(ledger, expected).await;
        // Answers from before and after a new certificate do not fit together; that is no lie.
        let now = newest(ledger).await;
        if result.is_ok() || now == at {
            return result;
        }
        at = now;
    }
    examine_once(ledger, expected).await
}

/// The newest certified header, where the node shows one.
async fn newest(ledger: &mut Ledger) -> Option<Vec<u8>> {
    let request = v1::GetCheckpointRequest::default();
    let answer = ledger.get_checkpoint(request).await.ok()?;
    Some(answer.into_inner().checkpoint?.header.to_vec())
}

async fn examine_once(ledger: &mut Ledger, expected: &Expected) -> anyhow::Result<Outcome> {
    let began = Instant::now();
    let newest = loop {
        let request = v1::GetCheckpointRequest::default();
        match ledger.get_checkpoint(request).await {
            Ok(answer) => break answer.into_inner().checkpoint.context("no checkpoint")?,
            Err(status) if status.code() == Code::Unavailable => {
                if began.elapsed() > VIEW_TIMEOUT {
                    return Ok(Outcome::NoView);
                }
                sleep(POLL_INTERVAL).await;
            }
            Err(status) => return check_error(&status).map(|()| Outcome::Errors),
        }
    };
    let chain = &expected.chain;
    let newest = checkpoint::certify(&chain.id, &chain.members, &newest)?;
    let at = newest.header().height;
    let header = usize::try_from(at)
        .ok()
        .and_then(|at| expected.headers.get(at));
    ensure!(
        header == Some(&newest.header_hash()),
        "another block {at} is certified"
    );

    let mut errors = false;
    let covered = expected.acks.iter().filter(|ack| ack.height <= at);
    for ack in covered {
        errors |= !receipt(ledger, expected, ack).await?;
        errors |= !state(ledger, expected, ack).await?;
        errors |= !status(ledger, ack).await?;
    }
    errors |= !absence(ledger, expected).await?;
    match oracle::headers(ledger, chain).await {
        Ok(headers) => ensure!(
            headers.len() > usize::try_from(at)? && expected.headers.starts_with(&headers),
            "{} blocks are shown, not those that there are",
            headers.len()
        ),
        Err(error) => match error.downcast_ref::<Status>() {
            Some(status) => {
                check_error(status).context("blocks")?;
                errors = true;
            }
            None => return Err(error),
        },
    }
    let size = usize::try_from(newest.header().tree_size)?;
    match oracle::list(ledger).await {
        Ok(listed) => ensure!(
            listed.len() == size && oracle::is_the_log(&listed, newest.log_root()),
            "the listed entries are not the log"
        ),
        Err(error) => {
            let status = error.downcast_ref::<Status>();
            check_error(status.context("listing")?).context("listing")?;
            errors = true;
        }
    }
    Ok(if errors {
        Outcome::Errors
    } else if usize::try_from(at)? + 1 < expected.headers.len() {
        Outcome::Earlier
    } else {
        Outcome::Works
    })
}

/// An error that a damaged node may answer: anything but "there is no such thing".
fn check_error(status: &Status) -> anyhow::Result<()> {
    match status.code() {
        Code::NotFound => bail!("an existing item was not found: {}", status.message()),
        Code::Internal | Code::Unavailable | Code::DataLoss => Ok(()),
        code => bail!("{code:?}: {}", status.message()),
    }
}

async fn receipt(ledger: &mut Ledger, expected: &Expected, ack: &Ack) -> anyhow::Result<bool> {
    let key = v1::get_receipt_request::Key::EntryId(ack.id.to_bytes());
    let request = v1::GetReceiptRequest { key: Some(key) };
    let answer = match ledger.get_receipt(request).await {
        Ok(answer) => answer.into_inner().receipt.context("no receipt")?,
        Err(status) => return check_error(&status).context("receipt").map(|()| false),
    };
    let found = verify::receipt(&expected.chain, &answer, None).context("receipt")?;
    ensure!(
        found.id == ack.id && found.leaf_index == ack.leaf_index,
        "the receipt is of another entry than {ack:?}"
    );
    Ok(true)
}

async fn state(ledger: &mut Ledger, expected: &Expected, ack: &Ack) -> anyhow::Result<bool> {
    let request = v1::GetMapProofRequest {
        namespace: "evidence".to_owned(),
        key: ack.document.to_bytes(),
        min_tree_size: 0,
        local: true,
    };
    let answer = match ledger.get_map_proof(request).await {
        Ok(answer) => answer.into_inner().receipt.context("no map receipt")?,
        Err(status) => return check_error(&status).context("map proof").map(|()| false),
    };
    let found = verify::map_receipt(&expected.chain, &answer).context("map proof")?;
    let value = found
        .value
        .with_context(|| format!("proven absent: {ack:?}"))?;
    let value: v1::EvidenceState = canonical::decode(&value)?;
    ensure!(
        value.leaf_index == ack.leaf_index,
        "the map has another state of {ack:?}"
    );
    Ok(true)
}

async fn status(ledger: &mut Ledger, ack: &Ack) -> anyhow::Result<bool> {
    let entry_id = ack.id.to_bytes();
    let request = v1::GetEntryStatusRequest { entry_id };
    let status = match ledger.get_entry_status(request).await {
        Ok(answer) => answer.into_inner().status.unwrap_or_default(),
        Err(status) => return check_error(&status).context("status").map(|()| false),
    };
    ensure!(
        status.state() == v1::EntryState::Certified
            && (status.height, status.leaf_index) == (ack.height, ack.leaf_index),
        "{ack:?} has the status {status:?}"
    );
    Ok(true)
}

fn is_starting(status: &Status) -> bool {
    let info = status.get_details_error_info();
    info.is_some_and(|info| info.reason == "NODE_BEHIND")
}

async fn absence(ledger: &mut Ledger, expected: &Expected) -> anyhow::Result<bool> {
    let request = v1::GetMapProofRequest {
        namespace: "evidence".to_owned(),
        key: hash::plain(b"never recorded").to_bytes(),
        min_tree_size: 0,
        local: true,
    };
    let deadline = Instant::now() + START_TIMEOUT;
    let answer = loop {
        match ledger.get_map_proof(at_any_age(request.clone())).await {
            Ok(answer) => break answer.into_inner().receipt.context("no map receipt")?,
            Err(status) if is_starting(&status) && Instant::now() < deadline => {}
            Err(status) => return check_error(&status).context("absence").map(|()| false),
        }
    };
    let found = verify::map_receipt(&expected.chain, &answer).context("absence")?;
    ensure!(found.value.is_none(), "what was never recorded has a state");
    Ok(true)
}
