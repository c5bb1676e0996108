//! Draws lotteries again where no replay does it.
//!
//! A node proves the lottery's state, and the entries come from the copy, so none can be left out.
//! The check is that of `cairn lottery recompute`.

use bytes::Bytes;
use cairn_client::authors::{self, Names};
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::chain::Chain;
use cairn_ledger::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::recorded::Recorded;
use cairn_ledger::lottery::{ATTEMPT_NAMESPACE, attempt_key};
use cairn_ledger::{admission, canonical};
use cairn_office::lottery::history::History;
use cairn_office::lottery::record::{Record, kind_of};
use cairn_office::lottery::state::Proven;
use cairn_proto::v1;
use serde_json::json;

use crate::context::Context;
use crate::copy::read;
use crate::event::EventType;
use crate::peer::{Peer, View};

/// Checks the lotteries that have new entries. `reach` returns when the copy has a block, or false
/// if it will not. Returns why some lottery is left for later, if one is.
pub(crate) async fn check_all(
    context: &Context<'_>,
    reach: impl AsyncFn(u64) -> Result<bool, Failure>,
) -> Result<Option<Failure>, Failure> {
    let mut left = None;
    for id in context.copy.with(read::unchecked_lotteries).await? {
        let mut failure = Some(Failure::Unknown("no node is up to date".to_owned()));
        let is_useful = |view: &View<'_>| !view.peer.has_diverged();
        for view in context
            .peers
            .iter()
            .filter_map(Peer::view)
            .filter(is_useful)
        {
            failure = check(context, view.session, &id, &reach).await?;
            if failure.is_none() {
                break;
            }
        }
        left = left.or(failure.map(|it| it.during(&format!("lottery {id} was not drawn again"))));
    }
    Ok(left)
}

/// Checks one lottery. Returns the node's failure if it did not provide what is needed.
async fn check(
    context: &Context<'_>,
    session: &Session,
    id: &Hash,
    reach: &impl AsyncFn(u64) -> Result<bool, Failure>,
) -> Result<Option<Failure>, Failure> {
    let lottery = match Proven::read(session, id).await {
        Ok(lottery) => lottery,
        Err(failure) => return Ok(Some(failure)),
    };
    let (id, header) = (*id, lottery.checkpoint.header().clone());
    let height = header.height;
    let is_ours = reach(height).await?
        && context
            .copy
            .with(move |db| read::header(db, height))
            .await?
            .0
            == header;
    if !is_ours {
        let message = format!("the copy does not have the block of its state, {height}");
        return Ok(Some(Failure::Unknown(message)));
    }
    let entries = context
        .copy
        .with(move |db| read::lottery_entries(db, &id, header.tree_size));
    let mut entries = entries.await?;
    entries.retain(|(_, entry)| kind_of(entry, &id).is_some());
    let last_leaf = entries.last().map_or(0, |(leaf, _)| *leaf);
    let certificate = hex::encode(canonical::encode(&lottery.checkpoint.to_proto()));
    let title = lottery
        .state
        .rules
        .as_ref()
        .map(|rules| rules.title.clone());
    let title = title.unwrap_or_default();
    let withheld = entries.iter().find(|(_, entry)| entry.body.is_empty());
    let finding = if let Some((leaf, _)) = withheld {
        let message = format!(
            "the lottery \"{title}\" cannot be drawn again: the body of its entry at leaf {leaf} is restricted"
        );
        Some((EventType::DrawUnchecked, message))
    } else {
        let (voided, names) = match proven_parts(session, &lottery, &entries).await {
            Ok(parts) => parts,
            Err(failure) => return Ok(Some(failure)),
        };
        let (chain, epochs) = (
            context.copy.chain.clone(),
            context.tip.borrow().epochs.clone(),
        );
        let drawing = move || draw(&chain, (lottery, voided), entries, names, epochs);
        let drawn = tokio::task::spawn_blocking(drawing).await;
        match drawn.map_err(|error| Failure::Failed(error.to_string()))? {
            Ok(()) => None,
            Err(Failure::Failed(what)) => return Err(Failure::Failed(what)),
            Err(failure) => {
                let message = format!(
                    "members certified a state of the lottery \"{title}\" that its entries do not give: {failure}"
                );
                Some((EventType::RulesViolated, message))
            }
        }
    };
    let matched = finding.is_none();
    if let Some((event_type, message)) = finding {
        let details = json!({ "lottery": id.to_string(), "certificate": certificate });
        let event = context.event(event_type, &id.to_string(), message, details);
        context.report(event.at(height)).await?;
    }
    context
        .copy
        .with(move |db| read::note_draw(db, &id, last_leaf, matched))
        .await?;
    Ok(None)
}

/// The states of the voided attempts, and the authors.
async fn proven_parts(
    session: &Session,
    lottery: &Proven,
    entries: &[(u64, v1::SignedEntry)],
) -> Result<(Vec<v1::LotteryState>, Names), Failure> {
    let mut voided = Vec::new();
    for void in &lottery.state.voids {
        let key = attempt_key(&lottery.id, void.attempt);
        let state = session.map_message(ATTEMPT_NAMESPACE, &key).await?;
        let lacking = || Failure::Unknown(format!("the node lacks attempt {}", void.attempt));
        voided.push(state.ok_or_else(lacking)?);
    }
    let signatures = entries.iter().flat_map(|(_, entry)| &entry.signatures);
    let rules = lottery.state.rules.iter();
    let offices = rules.flat_map(|it| [&it.notary, &it.registrar, &it.institute]);
    let keys = signatures.map(|it| &it.public_key).chain(offices);
    let keys: Vec<Bytes> = keys.chain([&lottery.state.organiser]).cloned().collect();
    let names = Names::of(&session.chain, &authors::receipts(session, keys).await?)?;
    Ok((voided, names))
}

fn draw(
    chain: &Chain,
    (lottery, voided): (Proven, Vec<v1::LotteryState>),
    entries: Vec<(u64, v1::SignedEntry)>,
    names: Names,
    epochs: Epochs,
) -> Result<(), Failure> {
    let mut recorded = Vec::with_capacity(entries.len());
    for (leaf, signed) in entries {
        let invalid =
            |what: String| Failure::InvalidProof(format!("the entry at leaf {leaf}: {what}"));
        let admitted = admission::admit(chain, signed).map_err(|it| invalid(it.to_string()))?;
        let entry = Recorded::of(leaf, &admitted, |key| names.id_of(key));
        recorded.extend(entry.map_err(|error| invalid(error.to_string()))?);
    }
    let record = Record {
        lottery,
        voided,
        entries: recorded,
        names,
        epochs,
    };
    History::of(chain, &record).map(drop)
}
