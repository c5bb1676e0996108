//! Draws lotteries again where no replay does it.
//!
//! A node proves the lottery's state, and the entries come from the copy, so none can be left out.
//! The check is that of `cairn lottery recompute`. Proofs are small, so all nodes are asked at once, and none can
//! delay it.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_audit::lottery::history::History;
use cairn_audit::lottery::record::Record;
use cairn_audit::lottery::state::Proven;
use cairn_client::authors::{self, AuthorNames};
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::session::Session;
use cairn_ledger::apps::lottery::record::kind_of;
use cairn_ledger::apps::lottery::recorded::Recorded;
use cairn_ledger::apps::lottery::{ATTEMPT_NAMESPACE, attempt_key};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::admission;
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use serde_json::json;

use crate::context::Context;
use crate::copy::read;
use crate::event::EventType;
use crate::peer::{Peer, View, is_invalid};

/// What nodes send here, in messages.
const PROOFS: &str = "proofs";

/// Checks the lotteries that have new entries. `reach` returns when the copy has a block, or false
/// if it will not. Returns why some lottery is left for later, if one is.
pub(crate) async fn check_all(
    context: &Context<'_>,
    reach: impl AsyncFn(u64) -> Result<bool, Failure>,
) -> Result<Option<Failure>, Failure> {
    let mut left = None;
    let views = context.peers.iter().filter_map(Peer::view);
    let mut views: Vec<_> = views.filter(|it| !it.peer.has_diverged()).collect();
    for (id, last_leaf) in context.copy.with(read::unchecked_lotteries).await? {
        let failure = match state(context, &mut views, (&id, last_leaf), &reach).await? {
            Ok(lottery) => check(context, &views, lottery).await?,
            Err(failure) => Some(failure),
        };
        left = left.or(failure.map(|it| it.during(&format!("lottery {id} was not drawn again"))));
    }
    Ok(left)
}

/// The first answer that verifies, with the position of its node. Otherwise the last node's failure.
async fn first_proof<'a, T, F: Future<Output = Result<T, Failure>>>(
    context: &Context<'_>,
    views: &[View<'a>],
    ask: impl Fn(&'a Session) -> F,
) -> Result<Result<(usize, T), Failure>, Failure> {
    let answers = views.iter().enumerate().map(|(at, view)| {
        let answer = ask(view.session);
        async move { (at, answer.await) }
    });
    let mut answers: FuturesUnordered<_> = answers.collect();
    let mut failure = Failure::unknown("no node is up to date");
    while let Some((at, answer)) = answers.next().await {
        let peer = views[at].peer;
        match answer {
            Ok(proven) => {
                context.valid_answer(peer, PROOFS).await?;
                return Ok(Ok((at, proven)));
            }
            Err(why) => {
                if is_invalid(&why) {
                    context.invalid_answer(peer, PROOFS, &why).await?;
                }
                failure = why.during(&peer.address);
            }
        }
    }
    Ok(Err(failure))
}

/// The lottery's state after its entry at `last_leaf`, in a block of the copy. A node whose proof is of another block
/// is removed from `views`.
async fn state(
    context: &Context<'_>,
    views: &mut Vec<View<'_>>,
    (id, last_leaf): (&Hash, u64),
    reach: &impl AsyncFn(u64) -> Result<bool, Failure>,
) -> Result<Result<Proven, Failure>, Failure> {
    loop {
        let ask = |session| async move {
            let lottery = Proven::read(session, id).await?;
            if lottery.checkpoint.header().tree_size <= last_leaf {
                let message =
                    format!("the node proves a state before the entry at leaf {last_leaf}");
                return Err(Failure::unknown(message));
            }
            Ok(lottery)
        };
        let (at, lottery) = match first_proof(context, views, ask).await? {
            Ok(found) => found,
            Err(failure) => return Ok(Err(failure)),
        };
        let height = lottery.checkpoint.header().height;
        if reach(height).await? && context.has_block(&lottery.checkpoint).await? {
            return Ok(Ok(lottery));
        }
        let node = &views.remove(at).peer.address;
        if views.is_empty() {
            let message =
                format!("{node}: the copy does not have the block of its state, {height}");
            return Ok(Err(Failure::unknown(message)));
        }
    }
}

/// Checks one lottery. Returns a node's failure if none provided what is needed.
async fn check(
    context: &Context<'_>,
    views: &[View<'_>],
    lottery: Proven,
) -> Result<Option<Failure>, Failure> {
    let (id, header) = (lottery.id, lottery.checkpoint.header().clone());
    let height = header.height;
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
        let ask = |session| proven_parts(session, &lottery, &entries);
        let (voided, names) = match first_proof(context, views, ask).await? {
            Ok((_, parts)) => parts,
            Err(failure) => return Ok(Some(failure)),
        };
        let (chain, epochs) = (
            context.copy.chain.clone(),
            context.tip.borrow().epochs.clone(),
        );
        let drawing = move || draw(&chain, (lottery, voided), entries, names, epochs);
        let drawn = tokio::task::spawn_blocking(drawing).await;
        match drawn.map_err(|error| Failure::failed(error.to_string()))? {
            Ok(()) => None,
            Err(failure) if failure.kind() == FailureKind::Failed => return Err(failure),
            Err(failure) => {
                let message = format!(
                    "members certified a state of the lottery \"{title}\" that does not follow from its entries: \
                     {failure}"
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
) -> Result<(Vec<v1::LotteryState>, AuthorNames), Failure> {
    let mut voided = Vec::new();
    for void in &lottery.state.voids {
        let key = attempt_key(&lottery.id, void.attempt);
        let state = session.map_message(ATTEMPT_NAMESPACE, &key).await?;
        let lacking = || Failure::unknown(format!("the node lacks attempt {}", void.attempt));
        voided.push(state.ok_or_else(lacking)?);
    }
    let signatures = entries.iter().flat_map(|(_, entry)| &entry.signatures);
    let rules = lottery.state.rules.iter();
    let offices = rules.flat_map(|it| [&it.notary, &it.registrar, &it.institute]);
    let keys = signatures.map(|it| &it.public_key).chain(offices);
    let keys: BTreeSet<Bytes> = keys.chain([&lottery.state.organiser]).cloned().collect();
    let receipts = authors::receipts(session, keys.iter().cloned()).await?;
    let names = AuthorNames::of(&session.chain, &receipts)?;
    // With a proof from before a key was registered, the draw would seem to break the rules.
    if let Some(key) = keys.iter().find(|key| names.get(key).is_empty()) {
        let message = format!("the node lacks the author of the key {}", hex::encode(key));
        return Err(Failure::unknown(message));
    }
    Ok((voided, names))
}

fn draw(
    chain: &Chain,
    (lottery, voided): (Proven, Vec<v1::LotteryState>),
    entries: Vec<(u64, v1::SignedEntry)>,
    names: AuthorNames,
    epochs: Epochs,
) -> Result<(), Failure> {
    let edition = lottery.checkpoint.header().rules_version;
    let mut recorded = Vec::with_capacity(entries.len());
    for (leaf, signed) in entries {
        let invalid =
            |what: String| Failure::invalid_proof(format!("the entry at leaf {leaf}: {what}"));
        let admitted = admission::admit_in(edition, chain, signed);
        let admitted = admitted.map_err(|error| invalid(error.to_string()))?;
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
