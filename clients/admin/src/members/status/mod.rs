//! Which members take part: queries several nodes, and compares the responses.
//!
//! Members renew their cosignatures of the newest checkpoint every few seconds, each with its own
//! time, so one certificate shows who takes part. A cosignature that is missing or old proves
//! nothing: the member may be down, behind, or cut off from the nodes that responded. The member's state is
//! then unknown. Without a quorum, nodes keep their last certificate, and the states of all members
//! are unknown.
//!
//! Members also renew their cosignatures without a leader, so each node is asked whether it knows a leader.
//!
//! Only public calls are used. `cairn-node status` shows a node's own state and connections.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cairn_client::age::is_old;
use cairn_client::failure::Failure;
use cairn_client::nodes::Nodes;
use cairn_client::session::{self, Session};
use cairn_client::settings::Settings;
use cairn_client::system;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use futures::future::join_all;
use tokio::time::{Instant, sleep};

/// Timeout for each call to a node.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);
/// How often a node is asked for its newest certificate, if that may be too new to have all
/// cosignatures, and for the leader, if the node knows none.
const MAX_POLLS: usize = 5;
/// A member that runs renews its cosignature every 3 s, and its clock is at most 2 s off.
const COSIGNED_WITHIN_MS: u64 = 6_000;
/// Pause between two of these questions.
const PAUSE: Duration = Duration::from_millis(500);

/// The state of the ledger, a member or a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Health {
    /// It is up to date.
    Healthy,
    /// Only of a node: another one shows a newer certificate.
    Behind,
    /// Reads are up to date, but no entry can be recorded.
    NoLeader,
    /// What the nodes answered does not show it.
    Unknown,
}

/// What the nodes show together.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Status {
    /// The ledger. None: no node answered.
    pub ledger: Option<LedgerStatus>,
    /// The members that certify the newest checkpoint. Empty: no node answered.
    pub members: Vec<MemberStatus>,
    /// The nodes, in the order of the settings.
    pub nodes: Vec<NodeStatus>,
    /// Two nodes whose certificates of the same height contradict each other.
    pub fork: Option<[String; 2]>,
}

/// The newest certificate of all nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LedgerStatus {
    /// Unknown unless a quorum has cosigned recently.
    pub health: Health,
    /// True if any node knows a leader, and false if all nodes that responded report none.
    pub has_leader: Option<bool>,
    /// Height of the newest certified block.
    pub height: u64,
    /// Number of entries in the log.
    pub tree_size: u64,
    /// Until when this was the newest checkpoint, in milliseconds since 1970.
    pub latest_as_of_ms: u64,
    /// How long ago that was.
    pub age_ms: u64,
    /// The policy by which the members certify.
    pub policy: v1::QuorumPolicy,
}

/// A member, as its cosignatures show it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberStatus {
    /// The member's number.
    pub raft_id: u64,
    /// Name of the institution.
    pub institution: String,
    /// The member's role.
    pub role: v1::Role,
    /// Unknown if no recent cosignature has reached the nodes that answered.
    pub health: Health,
    /// Its newest cosignature, if a node showed one.
    pub cosigned: Option<LastCosigned>,
}

/// The newest cosignature of a member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LastCosigned {
    /// Height of the cosigned block.
    pub height: u64,
    /// Number of later blocks up to the newest certified one.
    pub missing_blocks: u64,
    /// Time by the member's clock, in milliseconds since 1970.
    pub at_ms: u64,
    /// How long ago that was.
    pub age_ms: u64,
}

/// A node that was asked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeStatus {
    /// Its address, as in the settings.
    pub node: String,
    /// What it answered, or why there is no valid answer.
    pub answer: Result<NodeAnswer, String>,
}

/// Whether a node knows a leader, or why the request failed. `None` for a replica.
pub type LeaderReport = Result<Option<bool>, String>;

/// The newest certificate of one node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeAnswer {
    /// Unknown if no node shows a recent certificate, or if the request for the leader failed.
    pub health: Health,
    /// Whether the node knows a leader.
    pub has_leader: LeaderReport,
    /// Height of its newest certified block.
    pub height: u64,
    /// Number of later blocks up to the newest certified one.
    pub missing_blocks: u64,
    /// Until when this was the newest checkpoint, in milliseconds since 1970.
    pub latest_as_of_ms: u64,
    /// How long ago that was.
    pub age_ms: u64,
    /// How long the node took to answer.
    pub took: Duration,
}

/// Asks all nodes in the settings at the same time, except replicas. Fails only if the settings are wrong.
pub async fn status(settings: &Settings) -> Result<Status, Failure> {
    let settings = &settings.without_replicas();
    // A misspelt address is an error of the caller, not a node that does not answer.
    Nodes::new(settings)?;
    let asked = settings.nodes.iter().map(|node| ask(settings, node));
    let answers = join_all(asked).await;
    let answers = answers
        .into_iter()
        .map(|answer| answer.map_err(|failure| failure.to_string()));
    let nodes = settings.nodes.iter().cloned();
    Ok(compare(&nodes.zip(answers).collect::<Vec<_>>()))
}

/// What one node showed.
#[derive(Debug, Clone)]
struct Answer {
    view: View,
    /// The members of the view's epoch.
    members: v1::MemberSet,
    has_leader: LeaderReport,
    /// When it answered, by this machine's clock.
    at_ms: u64,
    took: Duration,
}

/// A node's newest certificate, and the newest cosignature of each member that it showed.
#[derive(Debug, Clone)]
struct View {
    epoch: u64,
    height: u64,
    header_hash: Hash,
    tree_size: u64,
    /// The block's time.
    block_ms: u64,
    latest_as_of_ms: u64,
    /// By raft_id.
    cosigned: BTreeMap<u64, Cosigned>,
}

/// A cosignature. The newest one is the greatest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Cosigned {
    at_ms: u64,
    height: u64,
}

async fn ask(settings: &Settings, node: &str) -> Result<Answer, Failure> {
    let session = session::connect(&settings.alone(node, ANSWER_WITHIN)).await?;
    let answer = poll_until_complete(&session).await?;
    // After a failure, the certificate still counts, because it may show a fork.
    let has_leader = poll_for_leader(&session).await;
    Ok(Answer {
        has_leader: has_leader.map_err(|failure| failure.to_string()),
        ..answer
    })
}

/// Whether the node knows a leader. Waits long enough for an ordinary election.
async fn poll_for_leader(session: &Session) -> Result<Option<bool>, Failure> {
    for _ in 1..MAX_POLLS {
        match has_leader(session).await? {
            Some(false) => sleep(PAUSE).await,
            has_leader => return Ok(has_leader),
        }
    }
    has_leader(session).await
}

async fn has_leader(session: &Session) -> Result<Option<bool>, Failure> {
    let call = async |channel| {
        let mut client = session::ledger_client(channel);
        let response = client
            .get_leader_status(v1::GetLeaderStatusRequest {})
            .await?;
        Ok(response.into_inner().has_leader)
    };
    session.retry("checking for a leader", call).await
}

/// The members that have cosigned lately, as far as the session's node shows.
pub(super) async fn cosigning(session: &Session) -> Result<BTreeSet<u64>, Failure> {
    let Answer { view, at_ms, .. } = poll_until_complete(session).await?;
    // Compared with the other members' times, because this machine's clock may be some seconds off.
    let is_recent = |at: u64| at + COSIGNED_WITHIN_MS > view.latest_as_of_ms && !is_old(at, at_ms);
    let recent = view
        .cosigned
        .iter()
        .filter(|(_, last)| is_recent(last.at_ms));
    Ok(recent.map(|(raft_id, _)| *raft_id).collect())
}

async fn poll_until_complete(session: &Session) -> Result<Answer, Failure> {
    let mut answer = poll_node(session).await?;
    for _ in 1..MAX_POLLS {
        if !may_lack_cosignatures(&answer) {
            break;
        }
        sleep(PAUSE).await;
        let Ok(next) = poll_node(session).await else {
            break;
        };
        answer = next.after(&answer);
    }
    Ok(answer)
}

async fn poll_node(session: &Session) -> Result<Answer, Failure> {
    let begun = Instant::now();
    let checkpoint = session.checkpoint().await?;
    let took = begun.elapsed();
    let view = View::of(&checkpoint);
    Ok(Answer {
        members: session.members_of(view.epoch).unwrap_or_default(),
        view,
        has_leader: Ok(None),
        at_ms: system::now_ms(),
        took,
    })
}

/// Whether a member's cosignature may only be late. While entries are recorded, a certificate
/// appears as soon as a quorum has cosigned, and the next one may follow before the others have.
fn may_lack_cosignatures(answer: &Answer) -> bool {
    let Answer { view, at_ms, .. } = answer;
    let is_recent = |member: &v1::Member| {
        let cosigned = view.cosigned.get(&member.raft_id);
        cosigned.is_some_and(|cosigned| !is_old(cosigned.at_ms, *at_ms))
    };
    !is_old(view.block_ms, *at_ms) && !answer.members.members.iter().all(is_recent)
}

impl Answer {
    /// Adds the cosignatures that the same node showed before.
    fn after(mut self, before: &Answer) -> Answer {
        add(&mut self.view.cosigned, &before.view.cosigned);
        self.took = self.took.min(before.took);
        self
    }
}

impl View {
    fn of(checkpoint: &CertifiedCheckpoint) -> View {
        let header = checkpoint.header();
        let cosignatures = checkpoint.to_proto().cosignatures;
        let pairs = checkpoint.signers().zip(cosignatures);
        let cosigned = pairs.map(|(member, cosignature)| {
            let cosigned = Cosigned {
                at_ms: cosignature.cosigned_at_ms,
                height: header.height,
            };
            (member.raft_id, cosigned)
        });
        View {
            epoch: header.epoch,
            height: header.height,
            header_hash: checkpoint.header_hash(),
            tree_size: header.tree_size,
            block_ms: header.timestamp_ms,
            latest_as_of_ms: checkpoint.latest_as_of_ms(),
            cosigned: cosigned.collect(),
        }
    }

    /// Orders views. After a restart of the ledger, a lower block of a later epoch is newer.
    fn place(&self) -> (u64, u64, u64) {
        (self.epoch, self.height, self.latest_as_of_ms)
    }
}

/// Keeps the newest cosignature of each member.
fn add(all: &mut BTreeMap<u64, Cosigned>, more: &BTreeMap<u64, Cosigned>) {
    for (raft_id, cosigned) in more {
        let known = all.entry(*raft_id).or_insert(*cosigned);
        *known = (*known).max(*cosigned);
    }
}

/// The newest certificate of all nodes, and the time with which ages are computed.
struct Newest<'a> {
    view: &'a View,
    now_ms: u64,
}

impl Newest<'_> {
    fn is_old(&self, at_ms: u64) -> bool {
        is_old(at_ms, self.now_ms)
    }

    fn age_ms(&self, at_ms: u64) -> u64 {
        self.now_ms.saturating_sub(at_ms)
    }

    fn missing_blocks(&self, height: u64) -> u64 {
        self.view.height.saturating_sub(height)
    }

    fn member(&self, member: &v1::Member, cosigned: Option<&Cosigned>) -> MemberStatus {
        let health = match cosigned {
            Some(last) if !self.is_old(last.at_ms) => Health::Healthy,
            _ => Health::Unknown,
        };
        MemberStatus {
            raft_id: member.raft_id,
            institution: member.institution.clone(),
            role: member.role(),
            health,
            cosigned: cosigned.map(|last| LastCosigned {
                height: last.height,
                missing_blocks: self.missing_blocks(last.height),
                at_ms: last.at_ms,
                age_ms: self.age_ms(last.at_ms),
            }),
        }
    }

    fn node(&self, answer: &Answer) -> NodeAnswer {
        let (height, latest_as_of_ms) = (answer.view.height, answer.view.latest_as_of_ms);
        let others_went_on = height < self.view.height || !self.is_old(self.view.latest_as_of_ms);
        let health = match self.is_old(latest_as_of_ms) {
            false => match answer.has_leader {
                Ok(Some(false)) => Health::NoLeader,
                Ok(_) => Health::Healthy,
                Err(_) => Health::Unknown,
            },
            true if others_went_on => Health::Behind,
            true => Health::Unknown,
        };
        NodeAnswer {
            health,
            has_leader: answer.has_leader.clone(),
            height,
            missing_blocks: self.missing_blocks(height),
            latest_as_of_ms,
            age_ms: self.age_ms(latest_as_of_ms),
            took: answer.took,
        }
    }
}

/// Compares what the nodes answered.
fn compare(asked: &[(String, Result<Answer, String>)]) -> Status {
    let answers = || asked.iter().filter_map(|(_, answer)| answer.as_ref().ok());
    let Some(latest) = answers().max_by_key(|answer| answer.view.place()) else {
        let silent = asked.iter().map(|(node, answer)| NodeStatus {
            node: node.clone(),
            answer: Err(answer.as_ref().err().cloned().unwrap_or_default()),
        });
        return Status {
            ledger: None,
            members: Vec::new(),
            nodes: silent.collect(),
            fork: None,
        };
    };
    let view = &latest.view;
    let now_ms = answers().map(|answer| answer.at_ms).max();
    let newest = Newest {
        view,
        // By a clock that is behind, nothing would be old.
        now_ms: now_ms.unwrap_or(0).max(view.latest_as_of_ms),
    };
    let mut cosigned = BTreeMap::new();
    for answer in answers() {
        add(&mut cosigned, &answer.view.cosigned);
    }
    let members = latest.members.members.iter();
    let members = members.map(|member| newest.member(member, cosigned.get(&member.raft_id)));
    let has_leader = if answers().any(|answer| answer.has_leader == Ok(Some(true))) {
        Some(true)
    } else if answers().all(|answer| answer.has_leader == Ok(Some(false))) {
        Some(false)
    } else {
        None
    };
    let health = if newest.is_old(view.latest_as_of_ms) {
        Health::Unknown
    } else if has_leader == Some(false) {
        Health::NoLeader
    } else {
        Health::Healthy
    };
    let ledger = LedgerStatus {
        health,
        has_leader,
        height: view.height,
        tree_size: view.tree_size,
        latest_as_of_ms: view.latest_as_of_ms,
        age_ms: newest.age_ms(view.latest_as_of_ms),
        policy: latest.members.policy.unwrap_or_default(),
    };
    let nodes = asked.iter().map(|(node, answer)| NodeStatus {
        node: node.clone(),
        answer: match answer {
            Ok(answer) => Ok(newest.node(answer)),
            Err(why) => Err(why.clone()),
        },
    });
    Status {
        ledger: Some(ledger),
        members: members.collect(),
        nodes: nodes.collect(),
        fork: fork(asked),
    }
}

/// Two nodes that show different certified blocks of one height.
fn fork(asked: &[(String, Result<Answer, String>)]) -> Option<[String; 2]> {
    let mut known: BTreeMap<(u64, u64), (&String, Hash)> = BTreeMap::new();
    for (node, answer) in asked {
        let Ok(Answer { view, .. }) = answer else {
            continue;
        };
        let place = (view.epoch, view.height);
        let (other, hash) = known.entry(place).or_insert((node, view.header_hash));
        if *hash != view.header_hash {
            return Some([(*other).clone(), node.clone()]);
        }
    }
    None
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
