//! Submits the beacon's round, which completes the seed: nodes draw the lottery with it.
//!
//! The round must be the one that was pinned when the roster was frozen. It is submitted only after
//! the chain proves that contributions closed before the round could be known.

use cairn_audit::lottery::state::{Proven, has_passed};
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::{system, wait};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, LotteryStage};

use super::close::{self, Closed};
use super::round::Source;
use super::step::{Recorded, Step};
use crate::lottery::told;

/// A lottery that was drawn.
#[derive(Debug)]
pub struct Drawn {
    /// The entry with the round, and the lottery afterwards.
    pub recorded: Recorded,
    /// The round's number.
    pub round: u64,
    /// When the round is published, in milliseconds since 1970.
    pub round_time_ms: u64,
    /// The beacon's signature.
    pub signature: [u8; 48],
    /// Number of entries that this run submitted to prove the close.
    pub notes: u32,
}

/// Waits for the close and for the pinned round, and submits the round as any registered author.
/// From edition 5 on, nobody has to wait with it: the round can be submitted at any later time.
/// `early` is for tests with a private beacon: the round is submitted before its time. The progress
/// counts seconds.
pub async fn draw(
    session: &Session,
    lottery_id: &Hash,
    author: &dyn Signer,
    source: &Source,
    early: bool,
    progress: &dyn Progress,
) -> Result<Drawn, Failure> {
    let contributing = LotteryStage::Contributing;
    let lottery = Proven::read_from(session, lottery_id, contributing).await?;
    // With a seed, the round is recorded: perhaps by this step, before it was interrupted.
    if lottery.state.seed.is_empty() {
        lottery.expect_stage(contributing)?;
    }
    close::expect_beacon(&lottery)?;
    source.check(&lottery)?;

    let Closed { lottery, notes } = close::prove(session, &lottery, author, progress).await?;
    if let Some(absent) = told::absentees(&lottery.state, system::now_ms()) {
        progress.note(&format!("warning: {}", absent.en));
    }
    // The round may have moved with the close.
    source.check(&lottery)?;
    let round_time_ms = lottery.round_time_ms()?;
    if !early {
        wait::until(round_time_ms, "seconds to the round", progress).await;
    }

    let (attempt, round) = (lottery.state.attempt, lottery.state.beacon_round);
    let signature = source.signature(&lottery, session.timeout()).await?;
    let step = Step {
        lottery: &lottery,
        stage: Some(contributing),
        kind: EntryKind::BeaconRound,
        body: canonical::encode(&v1::BeaconRound {
            lottery_id: lottery_id.to_bytes(),
            attempt,
            round,
            signature: signature.to_vec().into(),
        }),
    };
    let status = step.submit(session, author, &[]).await?;
    let drawn = |s: &v1::LotteryState| has_passed(s, attempt, LotteryStage::Drawing);
    let lottery = Proven::wait_until(session, lottery_id, "the round", drawn).await?;
    Ok(Drawn {
        recorded: Recorded { lottery, status },
        round,
        round_time_ms,
        signature,
        notes,
    })
}
