//! Asks the members what they know of this node, without starting it: the changes of members, and its number.
//!
//! The node only dials, so this takes no port from one that starts. The changes are verified. Everything else in
//! an answer is one member's word.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::anyhow;
use cairn_consensus::Network as _;
use cairn_consensus::recovery::enquiry;
use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::sync::mpsc;

use super::{Peers, PeersConfig};

/// Enough for a dial that takes as long as it may, and for the answers.
pub const USUAL_TIME: Duration = Duration::from_secs(6);
const ANSWER_DEADLINE: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// What the members have said.
pub struct Answers {
    /// The members, as far as this node or one of them knows.
    pub epochs: Epochs,
    /// The answers of the newest members.
    pub by_member: BTreeMap<u64, v1::RollbackCheckResponse>,
    /// Why members are not connected, each with its address.
    pub problems: Vec<String>,
    /// At how many of the members' addresses a node with an unknown key has responded.
    pub strangers: usize,
}

impl Answers {
    /// The number under which the members know this node's network key.
    pub fn number(&self) -> Option<u64> {
        let numbers = Vec::from_iter(self.by_member.values().map(|it| it.raft_id));
        enquiry::agreed_number(&numbers, self.epochs.newest().members.len())
    }
}

/// Asks the members of `epochs` and of later ones, until the answers are enough or `limit` has passed.
pub fn ask(
    mut config: PeersConfig,
    epochs: Epochs,
    limit: Duration,
    is_enough: impl Fn(&Answers) -> bool + Sync,
) -> anyhow::Result<Answers> {
    config.listen = SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into();
    let mut answers = Answers {
        epochs,
        by_member: BTreeMap::new(),
        problems: Vec::new(),
        strangers: 0,
    };
    let run = || {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_all().build()?;
        let asked = runtime.block_on(async {
            let peers = Peers::start(config).await?;
            let collected = collect(&peers, &mut answers, &is_enough);
            let collected = tokio::time::timeout(limit, collected).await;
            answers.problems = problems(&peers, &answers);
            let members = answers.epochs.newest().members.iter();
            answers.strangers = members
                .filter(|member| peers.has_met_stranger(member.raft_id))
                .count();
            peers.shutdown().await;
            collected.unwrap_or(Ok(()))
        });
        // A name may still be looked up.
        runtime.shutdown_background();
        asked
    };
    // On a thread of its own, because the caller may be in a runtime.
    let asked = std::thread::scope(|scope| scope.spawn(run).join());
    asked.map_err(|_| anyhow!("the thread that queries the members panicked"))??;
    Ok(answers)
}

async fn collect(
    peers: &Peers,
    answers: &mut Answers,
    is_enough: &impl Fn(&Answers) -> bool,
) -> anyhow::Result<()> {
    let (notify, mut notices) = mpsc::channel(cairn_ledger::data::policy::MAX_MEMBERS);
    peers.receive_notices(move |_, changes| drop(notify.try_send(changes.to_vec())));
    while !is_enough(answers) {
        tokio::time::sleep(POLL_INTERVAL).await;
        let known = answers.epochs.newest().epoch;
        let ask = |member| async move {
            let changes = enquiry::changes_after(peers, member, known, ANSWER_DEADLINE).await;
            let answer = enquiry::about_this_node(peers, member, ANSWER_DEADLINE).await;
            (member, changes, answer)
        };
        let members = answers.epochs.newest().members.iter().map(|it| it.raft_id);
        let open = members.filter(|id| peers.connected(*id) && !answers.by_member.contains_key(id));
        let mut calls: FuturesUnordered<_> = open.map(ask).collect();
        while let Some((member, changes, answer)) = calls.next().await {
            // Invalid changes have no effect, and other members are asked, too.
            let _ = answers.epochs.extend_all(&changes);
            if let Some(answer) = answer.filter(|it| it.epoch <= answers.epochs.newest().epoch) {
                answers.by_member.insert(member, answer);
            }
        }
        while let Ok(changes) = notices.try_recv() {
            let _ = answers.epochs.extend_all(&changes);
        }
        if answers.epochs.newest().epoch > known {
            answers.by_member.retain(|id, _| answers.epochs.has(*id));
            peers.update(answers.epochs.newest()).await?;
        }
    }
    Ok(())
}

fn problems(peers: &Peers, answers: &Answers) -> Vec<String> {
    let members = answers.epochs.newest().members.iter().map(|it| it.raft_id);
    let silent = members.filter(|id| !answers.by_member.contains_key(id));
    silent.filter_map(|id| peers.problem(id)).collect()
}
