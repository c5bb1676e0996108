//! Resumes a replay that a missing body has ended, from a node's certified state.

use cairn_client::failure::Failure;
use serde_json::json;

use crate::certified_state::certified_state;
use crate::context::Context;
use crate::copy::{gaps, outbox};
use crate::event::EventType;
use crate::peer::{Peer, View, is_invalid};
use crate::sync;

/// What nodes send here, in messages.
const RECORDS: &str = "records of the state";

/// Whether the replay has ended at a missing body, and not because none was wanted.
pub(crate) async fn is_needed(context: &Context<'_>) -> Result<bool, Failure> {
    if !context.replays || context.tip.borrow().replay_stopped.is_none() {
        return Ok(false);
    }
    let stop = context
        .copy
        .with(|db| outbox::first(db, EventType::ReplayStopped));
    Ok(stop.await?.is_some())
}

/// Tries one node after another. Returns why the last one did not help, if none did.
pub(crate) async fn resume(context: &Context<'_>) -> Result<Option<Failure>, Failure> {
    let mut failure = Failure::Unknown("no node is up to date".to_owned());
    let views = context.peers.iter().filter_map(Peer::view);
    for view in views.filter(|view| !view.peer.has_diverged()) {
        match resume_from(context, &view).await? {
            None => return Ok(None),
            Some(why) => failure = why.during(&view.peer.address),
        }
    }
    Ok(Some(failure))
}

async fn resume_from(context: &Context<'_>, view: &View<'_>) -> Result<Option<Failure>, Failure> {
    let (peer, session) = (view.peer, view.session);
    let (state, checkpoint) = match certified_state(session).await {
        Ok(found) => found,
        Err(failure) => {
            if is_invalid(&failure) {
                context
                    .invalid_answer(peer, RECORDS, &failure.to_string())
                    .await?;
            }
            return Ok(Some(failure));
        }
    };
    context.valid_answer(peer, RECORDS).await?;
    // The copy must end with the very block whose state this is.
    let target = View {
        peer,
        session,
        checkpoint,
    };
    while context.height() < target.height() && sync::fetch(context, &target).await?.is_none() {}
    if context.tip.borrow().cursor.header_hash() != target.checkpoint.header_hash() {
        let message = format!(
            "the copy does not end with the block of its state, {}",
            target.height()
        );
        return Ok(Some(Failure::Unknown(message)));
    }
    let (tip, node) = (context.tip.borrow().clone(), peer.address.clone());
    let gap = gaps::up_to_tip(&context.copy, &tip).await?;
    let message = format!(
        "the replay continues from the certified state of {node}. It is not checked that these obey the rules: {gap}"
    );
    let mut details = json!(gap);
    details["node"] = node.clone().into();
    let event = context.event(
        EventType::ReplayResumed,
        &gap.last_height.to_string(),
        message,
        details,
    );
    let event = event.at(gap.last_height);
    context
        .copy
        .with(move |db| gaps::resume(db, &state, gap, &node, &event))
        .await?;
    context.tip.replace(context.copy.tip().await?);
    context.gaps.borrow_mut().push(gap);
    context.recorded.notify_waiters();
    Ok(None)
}
