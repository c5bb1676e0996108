//! Which members a single run has compared with the copy. A fork shows only between nodes that were compared.

use std::collections::BTreeSet;

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;

use crate::context::Context;
use crate::peer::{Peer, View};

/// The nodes that answer, and were found to have the copy's history.
pub(crate) fn agreeing<'a>(context: &'a Context<'_>) -> Vec<&'a Peer> {
    let agrees =
        |view: &View<'_>| view.peer.compared.get() == Some((view.checkpoint.header_hash(), true));
    let views = context.peers.iter().filter_map(Peer::view);
    views.filter(agrees).map(|view| view.peer).collect()
}

/// The failure of a run that has not compared a node of every member.
pub(crate) fn shortfall(context: &Context<'_>) -> Option<Failure> {
    let agreeing = agreeing(context);
    let compared = BTreeSet::from_iter(agreeing.iter().filter_map(|peer| peer.member.get()));

    let tip = context.tip.borrow();
    let members = tip.epochs.newest().members.iter();
    let missing = members.filter(|member| !compared.contains(&member.raft_id));
    let names: Vec<&str> = missing.map(|member| &member.institution[..]).collect();
    (!names.is_empty()).then(|| {
        let message = format!(
            "no node of these members was compared, so a fork there would go undetected: {}. Add their nodes to \
             --node, or run again when those nodes respond. To accept a partial comparison, add --some-members",
            names.join(", ")
        );
        Failure::failed(message).because(Cause::Incomplete)
    })
}
