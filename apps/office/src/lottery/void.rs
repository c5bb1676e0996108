//! The entry with which members end the current attempt of a lottery, with a public reason.
//!
//! It is a draft that all members sign. The rules decide whether it is accepted.

use std::path::PathBuf;

use bytes::Bytes;
use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Intent;
use cairn_client::evidence::document_hash;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::apps::lottery::influence::check_closed;
use cairn_ledger::apps::lottery::schedule::Wait;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::lottery::queries::list;

/// Why an attempt ends.
#[derive(Debug)]
pub struct Void {
    /// The lottery's id.
    pub lottery_id: Hash,
    /// The reason, at most 500 bytes; public.
    pub reason: String,
    /// The document with the reason, which must be recorded on the ledger. Not needed if the chain
    /// proves that the close was not certified in time.
    pub document: Option<PathBuf>,
    /// Names of contributors who did not take part in a closed lottery. The next attempts go
    /// without them.
    pub absent: Vec<String>,
    /// States the intent `TOO_FEW_CONTRIBUTORS`.
    pub too_few_contributors: bool,
}

/// The void of the current attempt, and the lottery before it. Fails if too few contributors would remain, unless
/// that is intended.
pub async fn proposal(
    session: &Session,
    what: &Void,
) -> Result<(Proven, v1::LotteryVoid), Failure> {
    let lottery = Proven::read(session, &what.lottery_id).await?;
    let document = what.document.as_deref().map(document_hash).transpose()?;
    let void = v1::LotteryVoid {
        lottery_id: what.lottery_id.to_bytes(),
        attempt: lottery.state.attempt,
        reason: what.reason.clone(),
        evidence_hash: document.map(Hash::to_bytes).unwrap_or_default(),
        absentees: absentees(&lottery, &what.absent)?,
    };
    if !what.too_few_contributors
        && let Some(effect) = too_few_contributors(session, &lottery, &void).await?
    {
        let refusal = Failure::needs(Intent::TooFewContributors, effect.en);
        return Err(refusal.in_chinese(effect.zh));
    }
    Ok((lottery, void))
}

/// What follows if too few contributors remain without the absentees of this void. None if enough remain.
pub async fn too_few_contributors(
    session: &Session,
    lottery: &Proven,
    void: &v1::LotteryVoid,
) -> Result<Option<Bilingual>, Failure> {
    if void.absentees.is_empty() {
        return Ok(None);
    }
    let (mut rules, state) = (lottery.rules()?.clone(), &lottery.state);
    let is_dropped = |key: &Bytes| state.dropped.contains(key) || void.absentees.contains(key);
    rules.contributors.retain(|c| !is_dropped(&c.seed_key));
    let names = list::names(session, list::offices(lottery)?).await?;
    let (organiser, registrar) = (names.get(&state.organiser), names.get(&rules.registrar));
    if check_closed(&rules, organiser, registrar).is_ok() {
        return Ok(None);
    }
    let (zh, en) = match state.institutions {
        Some(_) => (
            "这次作废会使整场摇号终止，不再有下一次。",
            "this void ends the lottery, and no attempt follows",
        ),
        None => (
            "下一次摇号的结果可以被挑选。请考虑另开一场摇号。",
            "the result of the next attempt could be chosen",
        ),
    };
    Ok(Some(Bilingual::new(
        format!("除去缺席的单位后，确认开摇的单位太少：{zh}"),
        format!("too few institutions contribute without the absentees, so {en}"),
    )))
}

/// From when a certified block can show that the close of this attempt was missed, if it was and the
/// ledger does not show it yet. Until then, the rules wait for the beacon's round and reject a void.
///
/// A block after this time must be certified, and a later block must contain that certificate. An
/// idle ledger makes neither.
pub fn shown_from_ms(session: &Session, lottery: &Proven) -> Result<Option<u64>, Failure> {
    let wait = lottery.waits_for(&session.chain, system::now_ms())?;
    Ok(match wait {
        Wait::Void { from_ms } if !lottery.state.tainted => Some(from_ms),
        _ => None,
    })
}

/// The seed keys of the contributors with these names, in ascending order.
fn absentees(lottery: &Proven, names: &[String]) -> Result<Vec<Bytes>, Failure> {
    let id = lottery.id;
    let awaited = lottery.awaited()?;
    let mut keys = Vec::new();
    for name in names {
        let found = awaited.iter().find(|c| c.institution == *name);
        let contributor = found.ok_or_else(|| {
            let missing: Vec<&str> = awaited.iter().map(|c| c.institution.as_str()).collect();
            Failure::failed(format!(
                "lottery {id} does not wait for \"{name}\"; it waits for: {}",
                missing.join(", ")
            ))
        })?;
        keys.push(contributor.seed_key.clone());
    }
    keys.sort();
    keys.dedup();
    Ok(keys)
}
