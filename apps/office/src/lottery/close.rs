//! Waits until contributions close, and until the chain proves that they closed in time.
//!
//! A beacon's round counts only if contributions closed before the round could be known. The proof
//! is a certificate, in a later block, of a checkpoint after the close. The leader makes these blocks by
//! itself. Before edition 5 it does not, so this step submits entries if the proof is missing.
//!
//! The close and the round move if the block that began the period was certified late. So both are
//! taken from the newest state.

use std::time::Duration;

use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::sign::sign_new;
use cairn_client::text::timestamp;
use cairn_client::{clock, system, wait};
use cairn_ledger::apps::lottery::close;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, EntryKind, LotteryStage, WaitFor};

/// Pause between two entries after the close.
const NOTE_PAUSE: Duration = Duration::from_millis(100);
/// Minimum number of entries, even if it is late: the first may carry an earlier certificate that
/// is still in time, the second carries the certificate of the first.
const LAST_NOTES: u32 = 2;

/// A close of contributions that the chain proves.
#[derive(Debug)]
pub struct Closed {
    /// The lottery afterwards.
    pub lottery: Proven,
    /// Number of entries that this run submitted for the proof.
    pub notes: u32,
}

/// Waits for the close, and proves it. The author is any registered one. The progress counts
/// seconds.
pub async fn close(
    session: &Session,
    lottery_id: &Hash,
    author: &dyn Signer,
    progress: &dyn Progress,
) -> Result<Closed, Failure> {
    let lottery = Proven::read_in(session, lottery_id, LotteryStage::Contributing).await?;
    expect_beacon(&lottery)?;
    prove(session, &lottery, author, progress).await
}

/// Fails for a closed lottery, which has no beacon, and names the missing contributors.
pub(super) fn expect_beacon(lottery: &Proven) -> Result<(), Failure> {
    if lottery.with_beacon()? {
        return Ok(());
    }
    let id = lottery.id;
    let missing = lottery.awaited()?.into_iter();
    let missing: Vec<&str> = missing.map(|c| c.institution.as_str()).collect();
    Err(Failure::failed(format!(
        "lottery {id} is closed: it has no beacon, and its seed is complete after the last contribution. The \
         contributions of {} are missing. If one will never contribute, members void the attempt and list that \
         contributor as absent",
        missing.join(", ")
    )).with_remedy(Remedy::ContributeOrVoid(id))
    .in_chinese(format!(
        "这是封闭式摇号，各参与单位都确认开摇后就会摇出。还缺：{}。",
        missing.join("、")
    )))
}

/// Waits for the close, and submits entries until the chain contains a certificate that proves it in
/// time.
pub(super) async fn prove(
    session: &Session,
    before: &Proven,
    author: &dyn Signer,
    progress: &dyn Progress,
) -> Result<Closed, Failure> {
    let id = before.id;
    let mut close_ms = before.state.contributions_close_ms;
    let (mut notes, mut height) = (0, 0);
    loop {
        let at_ms = close_ms + wait::CLOCK_MARGIN_MS;
        wait::until(at_ms, "seconds to the close", progress).await;
        let lottery = wait::recent(session, || Proven::read(session, &id)).await?;
        if let Some(what) = why_superseded(&before.state, &lottery.state) {
            return Err(Failure::failed(format!("lottery {id}: {what}"))
                .because(Cause::StateOf(id))
                .in_chinese("等待期间，这一次摇号已作废，或名单已更正。请按页面上的下一步办理。"));
        }
        if lottery.state.close_certified {
            return Ok(Closed { lottery, notes });
        }
        if lottery.state.contributions_close_ms > close_ms {
            close_ms = lottery.state.contributions_close_ms;
            continue;
        }
        let latest = close::show_before_ms(lottery.rules()?, lottery.round_time_ms()?);
        // A node that is behind does not show what the last entry proved.
        let is_newest = lottery.checkpoint.header().height >= height;
        if is_newest && notes >= LAST_NOTES && system::now_ms() > latest {
            return Err(too_late(&lottery, latest));
        }
        // The first block after the close is a checkpoint; the next block carries its certificate.
        clock::check_now(session).await?;
        let note = note(session, &lottery, author)?;
        height = session.submit(&note, WaitFor::Certified).await?.height;
        notes += 1;
        tokio::time::sleep(NOTE_PAUSE * notes.saturating_sub(1).min(10)).await;
    }
}

/// Why the close that was known `before` is none `now`: the attempt was voided or, in a notice period
/// without digits, the roster was corrected.
fn why_superseded(before: &v1::LotteryState, now: &v1::LotteryState) -> Option<String> {
    if now.attempt > before.attempt {
        return Some(format!("attempt {} was voided", before.attempt));
    }
    (now.corrections.len() > before.corrections.len()).then(|| {
        "the roster was corrected, so contributions close later; run the same command again once the \
         roster is frozen"
            .to_owned()
    })
}

/// An evidence entry whose only purpose is to produce a block after the close.
fn note(
    session: &Session,
    lottery: &Proven,
    author: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    let (id, attempt) = (lottery.id, lottery.state.attempt);
    let close = timestamp(lottery.state.contributions_close_ms);
    // A hash can be recorded only once, so each entry needs another one.
    let nonce = hex::encode(system::random::<16>());
    let text =
        format!("contributions to lottery {id}, attempt {attempt}, closed at {close}; {nonce}");
    let hash = hash::plain(text.as_bytes());
    let body = canonical::encode(&v1::Evidence {
        hash: hash.to_bytes(),
        media_type: "text/plain".to_owned(),
        title: "摇号的随机数提交已截止 / Contributions to a lottery are closed".to_owned(),
        custodian: String::new(),
    });
    sign_new(&session.chain, EntryKind::Evidence, body, author, &[])
}

fn too_late(lottery: &Proven, latest: u64) -> Failure {
    let (id, round) = (lottery.id, lottery.state.beacon_round);
    let latest = timestamp(latest);
    Failure::failed(format!(
        "no certificate on the chain proves that contributions to lottery {id} were closed before {latest}, in \
         time before round {round}: this attempt cannot be drawn. After the time of the round, members can void \
         the attempt. Enough nodes have to run when contributions close; on a ledger before edition 5, start the \
         draw before that. A new lottery may need a longer beacon_margin_ms"
    )).with_remedy(Remedy::VoidAttempt(id))
    .in_chinese(
        "账本不能证明确认开摇在公共随机数公布之前已经截止，这一次不能再摇。请成员机构在该期公共随机数\
         公布后作废这一次；下一次截止时，须有足够的服务器在运行。",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_waits_for_a_close_reads_why_it_does_not_come() {
        let before = v1::LotteryState {
            attempt: 1,
            ..Default::default()
        };
        assert_eq!(why_superseded(&before, &before), None);
        let voided = v1::LotteryState {
            attempt: 2,
            ..Default::default()
        };
        let corrected = v1::LotteryState {
            corrections: vec![v1::RosterCorrected::default()],
            ..before.clone()
        };
        for (now, expected) in [(voided, "attempt 1 was voided"), (corrected, "corrected")] {
            let message = why_superseded(&before, &now).unwrap_or_default();
            assert!(message.contains(expected), "{message}");
        }
    }
}
