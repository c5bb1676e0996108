//! The redemptions that this desk has sent, until their goods are handed over.
//!
//! Two tills can have one shop's key, so the shop on the ledger does not say which of them owes the goods. Only the
//! one whose own entry was certified does. Its entries are in the outbox, and outlast a restart. What it has told the
//! clerk does not: a desk can end between storing that and showing it, so it asks instead.

use bytes::Bytes;
use cairn_client::session::Session;
use cairn_client::{drafts, system};
use cairn_ledger::hash::Hash;
use cairn_office::lottery::redeem::{Fate, fate};
use cairn_proto::v1::{self, EntryKind};

use crate::desk::Desk;
use crate::error::DeskError;

/// How long the answer to a scan is shown, so that the next customer is not served on it.
pub const ANSWER_MS: u64 = 60_000;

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
    /// It is certified, and a page may have said so before the desk was restarted.
    InDoubt,
    /// A page has just said "hand over".
    Told,
}

/// This desk's scans for a lottery, the oldest first. Deletes those that are settled.
pub async fn of(desk: &Desk, session: &Session, lottery: &Hash) -> Result<Vec<Scan>, DeskError> {
    let has_had_its_time =
        |(_, at_ms): &mut (Hash, u64)| system::now_ms() >= at_ms.saturating_add(ANSWER_MS);
    if let Some((id, _)) = desk.counter().told.take_if(has_had_its_time) {
        desk.outbox.forget(&id);
    }
    let mut scans = Vec::new();
    for kept in desk.outbox.redemptions() {
        let body: v1::Redemption = drafts::body_of(&kept.entry, EntryKind::Redemption)?;
        if body.lottery_id != lottery.0[..] {
            continue;
        }
        let stage = match is_told(desk, &kept.id) {
            true => Stage::Told,
            false => match fate(session, &kept.entry).await? {
                Fate::Certified if kept.is_from_earlier_run => Stage::InDoubt,
                Fate::Certified => Stage::Owed,
                Fate::Open => Stage::Open,
                Fate::Lost => {
                    desk.outbox.forget(&kept.id);
                    continue;
                }
            },
        };
        scans.push(Scan {
            id: kept.id,
            serial: body.serial,
            signature: body.holder_signature,
            sent_ms: kept.sent_ms(),
            stage,
        });
    }
    Ok(scans)
}

/// Whether the counter of this lottery has a scan for which it has not said "hand over".
pub fn has_unsettled(desk: &Desk, lottery: &Hash) -> bool {
    let all = desk.outbox.redemptions();
    all.iter()
        .any(|kept| kept.envelope.subject == lottery.0[..] && !is_told(desk, &kept.id))
}

/// Notes that a page says "hand over" for this scan.
pub fn tell(desk: &Desk, id: &Hash) {
    let mut counter = desk.counter();
    if let Some((earlier, _)) = counter.told.take_if(|(earlier, _)| earlier != id) {
        desk.outbox.forget(&earlier);
    }
    counter.told.get_or_insert((*id, system::now_ms()));
}

fn is_told(desk: &Desk, id: &Hash) -> bool {
    desk.counter().told.is_some_and(|(told, _)| told == *id)
}
