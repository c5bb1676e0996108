//! The redemptions that this desk has sent, until their goods are handed over.
//!
//! Two tills can have one shop's key, so the shop on the ledger does not say which of them owes the goods. Only the
//! one whose own entry was certified does. Its entries are in the outbox, and stay there until the page reports that
//! it has shown "hand over" in time, or the clerk says what was done.

use bytes::Bytes;
use cairn_client::drafts;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::redeem::{Fate, fate};
use cairn_proto::v1::{self, EntryKind};

use crate::desk::Desk;
use crate::error::DeskError;

/// A redemption that this desk has sent.
#[derive(Debug)]
pub struct Scan {
    /// The id of its entry.
    pub id: Hash,
    /// The winner's row.
    pub serial: u64,
    /// The holder's signature in the code that was scanned.
    pub signature: Bytes,
    /// When it was sent.
    pub sent_ms: u64,
    /// How far it is.
    pub stage: Stage,
}

/// How far a redemption is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// It may still be recorded.
    Open,
    /// It is certified, and no page has said so.
    Owed,
    /// It is certified, and a page may have said so.
    InDoubt,
}

/// This desk's scans for a lottery, the oldest first. Deletes those that are settled.
pub async fn of(desk: &Desk, session: &Session, lottery: &Hash) -> Result<Vec<Scan>, DeskError> {
    let mut scans = Vec::new();
    for kept in desk.outbox.redemptions() {
        let body: v1::Redemption = drafts::body_of(&kept.entry, EntryKind::Redemption)?;
        if body.lottery_id != lottery.0[..] {
            continue;
        }
        let fate = fate(session, &kept.entry).await?;
        let is_offered = desk.counter().offered.contains_key(&kept.id);
        let stage = match fate {
            Fate::Certified if is_offered || kept.is_from_earlier_run => Stage::InDoubt,
            Fate::Certified => Stage::Owed,
            Fate::Open => Stage::Open,
            Fate::Lost => {
                desk.outbox.forget(&kept.id);
                continue;
            }
        };
        scans.push(Scan {
            id: kept.id,
            serial: body.serial,
            signature: body.holder_signature,
            sent_ms: kept.sent_ms(),
            stage,
        });
    }
    // One may have been handed over while the nodes were asked.
    let kept = desk.outbox.redemptions();
    scans.retain(|scan| kept.iter().any(|it| it.id == scan.id));
    Ok(scans)
}

/// Whether the counter of this lottery has a scan whose goods may be due.
pub fn has_unsettled(desk: &Desk, lottery: &Hash) -> bool {
    let all = desk.outbox.redemptions();
    all.iter()
        .any(|kept| kept.envelope.subject == lottery.0[..])
}
