//! Finds the renewals of one health code, and the periods in which it had expired.
//!
//! A renewal leaves no state behind, so only the bodies show it. The authorities' logs prove which entries have to be
//! read, and the rule says what each did to the code.

use cairn_client::entries;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::apps::health_codes::code::rules::Renewal;
use cairn_ledger::edition::RENEWALS;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, ActKind, Role};

use super::history::History;
use crate::authors;
use crate::code::acts;

/// A renewal that gave the code a later end.
#[derive(Debug, Clone)]
pub struct Renewed {
    /// The sequence of the code's state at that time.
    pub sequence: u64,
    /// The act in the authority's log, with leaf, time and the new end.
    pub act: v1::AuthorityAct,
    /// The authority's name.
    pub authority_name: String,
    /// The former end, if that had passed: the code was expired from then until the renewal.
    pub expired_since_ms: Option<u64>,
}

/// All renewals of the code, oldest first. `None`: they are unknown, because a body is erased or withheld. The progress
/// counts entries.
pub async fn of_code(
    session: &Session,
    code: &Hash,
    history: &History,
    progress: &dyn Progress,
) -> Result<Option<Vec<Renewed>>, Failure> {
    let has_renewals = RENEWALS.is_in(history.checkpoint.header().rules_version);
    let (true, [first, ..], [.., last]) = (has_renewals, &history.states[..], &history.states[..])
    else {
        return Ok(Some(Vec::new()));
    };
    let (mut issues, mut renewals) = (Vec::new(), Vec::new());
    for (act, name) in acts_since(session, first).await? {
        match act.kind() {
            ActKind::CodesIssued if act.timestamp_ms == first.valid_from_ms => issues.push(act),
            ActKind::CodesRenewed if act.codes > 0 && act.until_ms <= last.valid_until_ms => {
                renewals.push((act, name))
            }
            _ => {}
        }
    }
    if renewals
        .iter()
        .all(|(act, _)| act.until_ms != last.valid_until_ms)
    {
        return Ok(Some(Vec::new()));
    }
    let mut end_ms = None;
    for act in &issues {
        let body = body_of(session, act)
            .await?
            .filter(|body| lists(body, code));
        end_ms = end_ms.or(body.map(|body| body.valid_until_ms));
    }
    let Some(mut end_ms) = end_ms else {
        return Ok(None);
    };
    let (mut found, all) = (Vec::new(), renewals.len() as u64);
    for (done, (act, authority_name)) in (0..).zip(renewals) {
        progress.at(done, all);
        let state = history
            .states
            .iter()
            .rfind(|it| it.valid_from_ms <= act.timestamp_ms);
        let state = v1::CodeState {
            valid_until_ms: end_ms,
            ..state.unwrap_or(first).clone()
        };
        if Renewal::of(&state, act.until_ms, act.timestamp_ms) != Renewal::Due {
            continue;
        }
        let Some(body) = body_of(session, &act).await? else {
            return Ok(None);
        };
        if lists(&body, code) {
            let expired_since_ms = Some(end_ms).filter(|end_ms| *end_ms < act.timestamp_ms);
            end_ms = act.until_ms;
            found.push(Renewed {
                sequence: state.sequence,
                act,
                authority_name,
                expired_since_ms,
            });
        }
    }
    // They differ if an order and a renewal have the same time, so that their sequence is unknown.
    Ok((end_ms == last.valid_until_ms).then_some(found))
}

/// What all authorities did in the code's region from its issue on, in the order of the log.
async fn acts_since(
    session: &Session,
    issued: &v1::CodeState,
) -> Result<Vec<(v1::AuthorityAct, String)>, Failure> {
    let mut all = Vec::new();
    // Reading all blocks of a city takes hours. Two members can hide an authority from this list only together.
    for registered in authors::list(session, true, &()).await?.authors {
        let authority = Hash::from_slice(&registered.id);
        let Some(authority) = authority.filter(|_| registered.author.role() == Role::Authority)
        else {
            continue;
        };
        let asked = acts::Query {
            authority,
            from_ms: issued.valid_from_ms,
            to_ms: None,
        };
        let acts = acts::all(session, &asked).await?.acts.into_iter();
        let acts = acts.filter(|act| act.region == issued.region);
        all.extend(acts.map(|act| (act, registered.author.name.clone())));
    }
    all.sort_by_key(|(act, _)| act.leaf_index);
    Ok(all)
}

/// The verified body of the act's entry, if the node shows it.
async fn body_of(
    session: &Session,
    act: &v1::AuthorityAct,
) -> Result<Option<v1::CodeIssue>, Failure> {
    let entry = entries::page(session, act.leaf_index, 1, true)
        .await?
        .entries
        .into_iter()
        .next();
    let body = entry.and_then(|it| it.entry).map(|it| it.body);
    Ok(body
        .filter(|it| !it.is_empty())
        .and_then(|it| canonical::decode(&it).ok()))
}

fn lists(body: &v1::CodeIssue, code: &Hash) -> bool {
    body.codes
        .as_chunks::<32>()
        .0
        .binary_search(&code.0)
        .is_ok()
}
