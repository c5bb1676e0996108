//! Chooses the node that sends the next blocks.
//!
//! Nodes take turns, whoever has most: a node could otherwise keep its turn by showing certificates a moment early.
//! One that is slow loses its turn to another that has the blocks. How long that other one waits depends on how long it
//! needed itself, so on a slow link the limit grows until nodes meet it, and no node can raise its own limit.

use std::cmp::Reverse;
use std::time::{Duration, Instant};

use crate::context::Context;
use crate::deadline::Deadline;
use crate::peer::{MIN_TAKEOVER, Peer, TurnEnd, View};

/// A node whose turn has ended badly comes after the others for this time.
const DEMOTED_FOR: Duration = Duration::from_secs(120);

/// The node whose turn it is. Without `retries`, one that has failed gets no other turn.
pub(crate) fn next<'a>(
    context: &Context<'_>,
    views: &'a [View<'a>],
    retries: bool,
) -> Option<&'a View<'a>> {
    candidates(context, views, retries).min_by_key(|view| {
        let last_turn = view.peer.last_turn.get();
        let is_demoted = last_turn
            .is_some_and(|(end, at)| end != TurnEnd::Delivered && at.elapsed() < DEMOTED_FOR);
        let newest = (view.checkpoint.header().epoch, view.height());
        (is_demoted, last_turn.map(|(_, at)| at), Reverse(newest))
    })
}

/// After how long another node takes over from `current`, if one has more than the copy now.
pub(crate) fn takeover(context: &Context<'_>, current: &Peer, retries: bool) -> Option<Duration> {
    let views: Vec<_> = context.peers.iter().filter_map(Peer::view).collect();
    let others =
        candidates(context, &views, retries).filter(|it| it.peer.address != current.address);
    others.map(|view| view.peer.takeover.get()).min()
}

/// Notes how a node's turn has ended.
pub(crate) fn end_turn(context: &Context<'_>, peer: &Peer, end: TurnEnd, deadline: &Deadline<'_>) {
    // A node that fails at once must not cut the turns of the others short again and again.
    let needed = match end {
        TurnEnd::Failed => deadline.longest().max(peer.takeover.get()),
        TurnEnd::Delivered | TurnEnd::Overtaken => deadline.longest(),
    };
    let takeover = (2 * needed).max(MIN_TAKEOVER).min(context.longest_wait);
    peer.takeover.set(takeover);
    peer.last_turn.set(Some((end, Instant::now())));
}

/// The nodes that have more than the copy, and may be asked for it.
fn candidates<'a, 'v>(
    context: &Context<'_>,
    views: &'v [View<'a>],
    retries: bool,
) -> impl Iterator<Item = &'v View<'a>> + use<'a, 'v> {
    // A node that does not know the latest restart may be left over, and would lead the copy into blocks that were
    // dropped. Of restarts that drop each other, the later one counts, although its epoch may have a lower number.
    let restarted_at = |view: &View<'_>| view.session.last_restart().map(|it| it.restarted_at_ms);
    let followable = views.iter().filter(|view| !view.peer.has_diverged());
    let latest_restart = followable.filter_map(restarted_at).max();
    let height = context.height();
    views.iter().filter(move |view| {
        let peer = view.peer;
        view.height() > height
            && restarted_at(view) >= latest_restart
            && peer.compared.get() != Some((view.checkpoint.header_hash(), false))
            && (!peer.has_failed() || (retries && peer.rests_until.get() <= Instant::now()))
    })
}
