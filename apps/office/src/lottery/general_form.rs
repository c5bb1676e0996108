//! Keeps the general form for any entry from bypassing the refusals of a lottery's steps.

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use super::{hazards, void};

/// Fails if a form opens a lottery with rules that can harm applicants, or voids one so that too few contributors
/// remain. Only a lottery's own steps have the options that state such an intent.
pub async fn refuse_hazards(
    session: &Session,
    kind: v1::EntryKind,
    body: &[u8],
) -> Result<(), Failure> {
    let malformed = |error: canonical::CanonicalError| Failure::failed(error.to_string());
    let (effect, remedy) = match kind {
        v1::EntryKind::LotteryOpen => {
            let rules = canonical::decode(body).map_err(malformed)?;
            let edition = session.checkpoint().await?.header().rules_version;
            let hazard = hazards::find(&rules, edition).into_iter().next();
            (hazard.map(|hazard| hazard.effect), Remedy::OpenWithoutForm)
        }
        v1::EntryKind::LotteryVoid => {
            let proposal: v1::LotteryVoid = canonical::decode(body).map_err(malformed)?;
            // The rules reject a malformed id.
            let id = Hash::from_slice(&proposal.lottery_id);
            let Some(id) = id.filter(|_| !proposal.absentees.is_empty()) else {
                return Ok(());
            };
            let lottery = Proven::read(session, &id).await?;
            let effect = void::too_few_contributors(session, &lottery, &proposal).await?;
            (effect, Remedy::VoidWithoutForm)
        }
        _ => return Ok(()),
    };
    let Some(effect) = effect else {
        return Ok(());
    };
    Err(Failure::failed(effect.en)
        .in_chinese(effect.zh)
        .with_remedy(remedy))
}
