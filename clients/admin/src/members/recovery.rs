//! Prepares a restart, with which new nodes continue the ledger after the loss of the quorum.
//!
//! The ledger continues after the newest certified block that any of the remaining nodes has.

use std::path::{Path, PathBuf};
use std::time::Duration;

use cairn_client::age::is_old;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session::{self, Session};
use cairn_client::settings::Settings;
use cairn_client::system;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::policy;
use cairn_ledger::governance::members;
use cairn_proto::v1;

use super::proposal::name_offices_by_id;
use super::{check_addresses, in_force, losses};
use crate::card;

/// Timeout for each node. Some are expected to be down.
pub(super) const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

/// Who continues the ledger.
#[derive(Debug, Clone)]
pub struct Recovery {
    /// Cards of the institutions, with their new keys. Members are numbered in this order.
    pub cards: Vec<PathBuf>,
    /// Number of members that a certificate needs. None: as before, or a safe number if the number
    /// of members changes. A change to three members or fewer has no default.
    pub threshold: Option<u32>,
}

/// A restart that the institutions have to sign.
#[derive(Debug)]
pub struct Restart {
    /// A session with the node that has the newest certified block.
    pub session: Session,
    /// The restart.
    pub body: v1::MembershipRestart,
    /// Whether the ledger was certified a moment ago. It then needs no restart.
    pub still_certifies: bool,
}

/// Is told of each node which certified block it has.
pub type Seen<'a> = &'a (dyn Fn(&str, &Result<u64, Failure>) + Sync);

/// Fails if the file for the draft exists: nodes that start from different drafts could never certify
/// anything together.
pub fn check_unused(out: &Path) -> Result<(), Failure> {
    match out.exists() {
        false => Ok(()),
        true => Err(Failure::failed(format!(
            "{} exists already, and all institutions must sign the same disaster recovery. If no node has \
             started with it, remove it first",
            out.display()
        ))),
    }
}

/// Prepares a restart from the newest certified block of the nodes in the settings.
pub async fn prepare(
    settings: &Settings,
    recovery: &Recovery,
    seen: Seen<'_>,
) -> Result<Restart, Failure> {
    let (session, base) = newest(settings, seen).await?;
    let state = session.map_message(members::NAMESPACE, &[]).await?;
    let state: v1::MembershipState = state.unwrap_or_default();
    let before = in_force(&session).await?;
    let mut next = v1::MemberSet {
        epoch: before.epoch + 1,
        policy: before.policy,
        members: Vec::with_capacity(recovery.cards.len()),
    };
    for (card, raft_id) in recovery.cards.iter().zip(state.next_raft_id..) {
        let member = card::read(card)?.member;
        next.members.push(v1::Member { raft_id, ..member });
    }
    name_offices_by_id(&session, &mut next).await?;
    check_addresses(&before, &next)?;
    let count = next.members.len();
    let agreed = before.policy.unwrap_or_default().threshold;
    next.policy.get_or_insert_default().threshold = match recovery.threshold {
        Some(threshold) => threshold,
        None if count == before.members.len() => agreed,
        None => policy::default_threshold(count),
    };
    if recovery.threshold.is_none() {
        losses::check_default_threshold(&next, Some(&before))?;
    }
    Ok(Restart {
        session,
        body: v1::MembershipRestart {
            base_hash: base.header_hash().to_bytes(),
            next_members: Some(next),
            restarted_at_ms: system::now_ms(),
            base_height: base.header().height,
            base_timestamp_ms: base.header().timestamp_ms,
        },
        still_certifies: !is_old(base.latest_as_of_ms(), system::now_ms()),
    })
}

/// The node with the newest certified block, and that block.
async fn newest(
    settings: &Settings,
    seen: Seen<'_>,
) -> Result<(Session, CertifiedCheckpoint), Failure> {
    // A node that missed an earlier restart may have a higher block, and a higher epoch.
    let position = |session: &Session, block: &CertifiedCheckpoint| {
        (
            session.last_restart().map(|it| it.restarted_at_ms),
            block.header().height,
        )
    };
    let mut newest: Option<(Session, CertifiedCheckpoint)> = None;
    let mut failure = None;
    for node in &settings.nodes {
        let asked = async {
            let session = session::connect(&settings.alone(node, ANSWERS_WITHIN)).await?;
            let block = session.checkpoint().await?;
            if session.has_only_replicas().await {
                return Err(Failure::usage(
                    "it is a replica, which has no blocks to continue from",
                ));
            }
            Ok::<_, Failure>((session, block))
        };
        match asked.await {
            Err(error) => {
                let shown = Err(error);
                seen(node, &shown);
                failure = shown.err();
            }
            Ok((session, block)) => {
                seen(node, &Ok(block.header().height));
                let known = newest
                    .as_ref()
                    .map(|(session, known)| position(session, known));
                if known.is_none_or(|known| known < position(&session, &block)) {
                    newest = Some((session, block));
                }
            }
        }
    }
    let none = || Failure::usage("no node is specified").because(Cause::NoNode);
    newest.ok_or_else(|| failure.unwrap_or_else(none))
}
