//! Freezes the roster: no rows can be added afterwards, except by a correction in the notice period.

use cairn_audit::lottery::state::{Proven, has_reached};
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, LotteryStage};

use super::step::{Recorded, Step};

/// Freezes the roster that is on the ledger, where registrar and notary are one program.
pub async fn freeze(
    session: &Session,
    lottery_id: &Hash,
    registrar: &dyn Signer,
    notary: &dyn Signer,
) -> Result<Recorded, Failure> {
    let lottery = Proven::read_from(session, lottery_id, LotteryStage::Open).await?;
    let step = Step {
        lottery: &lottery,
        stage: Some(LotteryStage::Open),
        kind: EntryKind::RosterFreeze,
        body: canonical::encode(&freeze_of(&lottery)),
    };
    let status = step.submit(session, registrar, &[notary]).await?;
    let frozen = |state: &v1::LotteryState| has_reached(state, LotteryStage::Frozen);
    let lottery = Proven::wait_until(session, lottery_id, "the freeze", frozen).await?;
    Ok(Recorded { lottery, status })
}

/// The freeze of the roster that is on the ledger, for a draft that registrar and notary sign; and the
/// lottery before it.
pub async fn proposal(
    session: &Session,
    lottery_id: &Hash,
) -> Result<(Proven, v1::RosterFreeze), Failure> {
    let lottery = Proven::read_in(session, lottery_id, LotteryStage::Open).await?;
    let freeze = freeze_of(&lottery);
    Ok((lottery, freeze))
}

fn freeze_of(lottery: &Proven) -> v1::RosterFreeze {
    v1::RosterFreeze {
        lottery_id: lottery.id.to_bytes(),
        roster_root: lottery.state.roster_root.clone(),
        count: lottery.state.rows,
    }
}
