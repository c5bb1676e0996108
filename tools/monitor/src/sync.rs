//! Extends the copy from one node after another, and finds out whose fault a bad block is.
//!
//! A certificate does not cover all that the rules read: not the certificate that a block carries, nor
//! the approvals of rejected entries. So members are blamed for a block that the rules do not compute
//! only after each other node has had its turn.

use std::cmp::Reverse;
use std::time::{Duration, Instant};

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_ledger::encoding::canonical;
use serde_json::json;

use crate::context::Context;
use crate::deadline::Deadline;
use crate::event::EventType;
use crate::feed::{Dispute, Fault, Feed, Needs, Tolerated};
use crate::peer::{Peer, TurnEnd, View, is_invalid};
use crate::{compare, source};

/// After this time, the next node sends blocks.
const TURN: Duration = Duration::from_secs(20);
/// A node that did not answer is not asked for blocks for this time.
const SHORT_REST: Duration = Duration::from_secs(2);
/// The same for one whose blocks were of no use.
const LONG_REST: Duration = Duration::from_secs(60);
/// What nodes send here, in messages.
const BLOCKS: &str = "blocks";

/// Compares all nodes, and fetches blocks from one that has more. Returns false if there is none.
pub(crate) async fn round(context: &Context<'_>, retries: bool) -> Result<bool, Failure> {
    let _appending = context.appending.lock().await;
    let views: Vec<View<'_>> = context.peers.iter().filter_map(Peer::view).collect();
    for view in &views {
        compare::compare(context, view).await?;
    }
    let Some(source) = source::next(context, &views, retries) else {
        settle_disputes(context, retries).await?;
        catch_up(context, &views).await?;
        return Ok(false);
    };
    turn(context, source, retries).await?;
    // On a busy ledger, the next certificates of these nodes are beyond the copy again.
    for view in &views {
        compare::compare(context, view).await?;
    }
    acquit_members(context).await?;
    catch_up(context, &views).await?;
    Ok(true)
}

/// Lets one node send blocks.
async fn turn(context: &Context<'_>, source: &View<'_>, retries: bool) -> Result<(), Failure> {
    let peer = source.peer;
    let takeover = || source::takeover(context, peer, retries);
    let deadline = Deadline::new(context.longest_wait, &takeover);
    context.awaited.replace(Some(peer.address.clone()));
    let fault = match fetch(context, source, &deadline).await? {
        Some(Fault::OtherParent) => other_parent(context, source, &deadline).await?,
        fault => fault,
    };
    context.awaited.replace(None);
    let end = match &fault {
        None => TurnEnd::Delivered,
        Some(Fault::Node(failure)) if deadline.is_overtaken() && failure.is_retryable() => {
            TurnEnd::Overtaken
        }
        Some(_) => TurnEnd::Failed,
    };
    source::end_turn(context, peer, end, &deadline);
    match fault {
        Some(fault) => blame(context, peer, fault).await,
        None => {
            context.trouble.replace(None);
            context.valid_answer(peer, BLOCKS).await
        }
    }
}

/// Finds out why a node's blocks do not follow the copy. The fault stays as it is if the node proves a fork.
async fn other_parent(
    context: &Context<'_>,
    source: &View<'_>,
    deadline: &Deadline<'_>,
) -> Result<Option<Fault>, Failure> {
    let comparing = async { Ok(compare::other_parent(context, source).await) };
    Ok(Some(
        match deadline
            .wait("the blocks of its own history", comparing)
            .await
        {
            Ok(compared) => compared?.map_or(Fault::OtherParent, Fault::Node),
            Err(too_slow) => {
                // The fork may have been noted, but not reported.
                source.peer.compared.set(None);
                Fault::Node(too_slow)
            }
        },
    ))
}

/// Adds the node's blocks for one turn. The next batch is verified while one is written.
async fn fetch(
    context: &Context<'_>,
    source: &View<'_>,
    deadline: &Deadline<'_>,
) -> Result<Option<Fault>, Failure> {
    let tip = context.tip.borrow().clone();
    let mut epochs = tip.epochs;
    if epochs.extend_all(&source.session.epoch_changes()).is_err() {
        // Its members follow from a history that the copy does not have.
        return Ok(Some(Fault::OtherParent));
    }
    let tolerated = Tolerated {
        withheld: context.may_be_public(),
        ..context.tolerated
    };
    let needs = match tip.replay_stopped {
        None => Needs::Replay(&context.bodies, tolerated),
        Some(_) => Needs::without_replay(tolerated.withheld || !context.replays),
    };
    let mut feed = Feed::new(
        (source.session, deadline),
        &context.verifier,
        tip.cursor,
        (&source.checkpoint, epochs),
        needs,
    );
    let (started, mut next) = (Instant::now(), Some(feed.next().await?));
    while let Some(batch) = next.take() {
        let continues = batch.fault.is_none() && !feed.is_done() && started.elapsed() < TURN;
        let appending = context.copy.append(batch, context.config.clone());
        let appending = async {
            let (tip, fault) = appending.await?;
            let size = tip.cursor.header().tree_size;
            if tip.height() > context.height() {
                context.grew_at.set(Instant::now());
            }
            context
                .verified_ms
                .set(context.verified_ms.get().max(tip.latest_as_of_ms));
            context.tip.replace(tip);
            context.recorded.notify_waiters();
            if !context.has_caught_up.get() {
                context
                    .console
                    .at(size, source.checkpoint.header().tree_size);
            }
            Ok::<_, Failure>(fault)
        };
        let reading = async {
            match continues {
                true => feed.next().await.map(Some),
                false => Ok(None),
            }
        };
        let (fault, following) = tokio::try_join!(appending, reading)?;
        if fault.is_some() {
            return Ok(fault);
        }
        next = following;
    }
    Ok(None)
}

async fn blame(context: &Context<'_>, peer: &Peer, fault: Fault) -> Result<(), Failure> {
    peer.rests_until.set(Instant::now() + LONG_REST);
    let failure = match fault {
        Fault::Node(failure) => failure,
        Fault::OtherParent => return Ok(()),
        Fault::Disputed(dispute) => {
            peer.dispute.replace(Some((*dispute, Instant::now())));
            return Ok(());
        }
    };
    if is_invalid(&failure) || failure.cause() == Some(&Cause::WrongAnswer) {
        context.invalid_answer(peer, BLOCKS, &failure).await?;
    } else if failure.is_retryable() {
        peer.rests_until.set(Instant::now() + SHORT_REST);
    }
    let failure = failure.during(&peer.address);
    let is_new =
        context.trouble.borrow().as_ref().map(ToString::to_string) != Some(failure.to_string());
    if is_new {
        context.console.note(&format!("note: {failure}"));
    }
    context.trouble.replace(Some(failure));
    Ok(())
}

fn disputes<'a>(context: &'a Context<'_>) -> Vec<(&'a Peer, Dispute, Instant)> {
    let of = |peer: &'a Peer| peer.dispute.borrow().clone().map(|(it, at)| (peer, it, at));
    context.peers.iter().filter_map(of).collect()
}

/// Blames a node for its disputed block once the same block from another node has passed.
async fn acquit_members(context: &Context<'_>) -> Result<(), Failure> {
    for (peer, dispute, _) in disputes(context) {
        if dispute.height <= context.height() {
            peer.dispute.replace(None);
            let why = Failure::invalid_proof(format!("block {}: {}", dispute.height, dispute.why));
            context.invalid_answer(peer, BLOCKS, &why).await?;
            let about = dispute.header_hash.to_string();
            let message = format!(
                "block {} obeys the rules: a node had altered it",
                dispute.height
            );
            context
                .resolve((EventType::RulesViolated, &about), message)
                .await?;
        }
    }
    Ok(())
}

/// Blames the members for a disputed block, when no node is left that could send it otherwise.
async fn settle_disputes(context: &Context<'_>, waits: bool) -> Result<(), Failure> {
    let disputes = disputes(context);
    // Another node's block may be further, if an earlier one was altered.
    let Some((_, dispute, at)) = disputes
        .iter()
        .max_by_key(|(_, it, at)| (it.height, Reverse(*at)))
    else {
        return Ok(());
    };
    let about = dispute.header_hash.to_string();
    let was_asked = |peer: &Peer| peer.asked_at.get() > Some(*at);
    if waits && !context.peers.iter().all(was_asked) {
        return Ok(());
    }
    let Dispute { height, why, .. } = dispute;
    let cause = format!("block {height} is certified, but the rules do not compute it: {why}");
    context
        .trouble
        .replace(Some(Failure::invalid_proof(cause.clone())));
    if context.is_raised(EventType::RulesViolated, &about) {
        return Ok(());
    }
    // A damaged state gives wrong results, too.
    context.copy.check_state().await?;
    let senders = disputes
        .iter()
        .filter(|(_, it, _)| it.header_hash == dispute.header_hash);
    let nodes: Vec<&str> = senders.map(|(peer, ..)| &peer.address[..]).collect();
    let doubt = match nodes[..] {
        [node] => {
            format!(". Only {node} sent it, which may have altered what no certificate covers")
        }
        _ => String::new(),
    };
    let message = format!("{cause}{doubt}. The copy ends before this block");
    let details = json!({
        "header_hash": about,
        "nodes": nodes,
        "certificate": hex::encode(canonical::encode(&dispute.certificate)),
    });
    context
        .raise(
            (EventType::RulesViolated, &about),
            Some(*height),
            message,
            details,
        )
        .await
}

/// Builds the indexes when the copy has reached the nodes for the first time.
async fn catch_up(context: &Context<'_>, views: &[View<'_>]) -> Result<(), Failure> {
    // A node that shows a certificate, but not its blocks, must not keep the other tasks from beginning.
    let agreeing = views
        .iter()
        .filter(|view| !view.peer.has_diverged())
        .filter(|view| view.height() <= context.height() || !view.peer.has_failed());
    let newest = agreeing.map(View::height).max();
    if !context.has_caught_up.get() && newest.is_some_and(|newest| newest <= context.height()) {
        context.copy.build_indexes().await?;
        context.has_caught_up.set(true);
    }
    Ok(())
}
