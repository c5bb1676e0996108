//! `cairn member status`: whether the ledger, its members and some nodes are up to date.
//!
//! What is compared, and what remains unknown, is decided in `cairn_admin::members::status`.

use cairn_admin::members::status::{self, Health, LedgerStatus, MemberStatus, NodeStatus, Status};
use cairn_client::cause::Cause;
use cairn_ledger::encoding::duration;
use serde::Serialize;

use crate::certificate::role_label;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, line, many, timestamp};

/// The example in `cairn member status --help`.
pub const EXAMPLE: &str = "\
Example:
  cairn status --node 127.0.0.1:7401,127.0.0.1:7402 --genesis genesis.bin

This command queries every node, instead of only the first node that responds. The command exits
with 1 if a member or a node is not healthy, for example because a node knows no leader.

A member without a recent cosignature is shown as unknown. That member's node may be down, behind,
or cut off from the nodes that you queried. Pass more nodes to --node for a more complete picture.
The member's operator can see the cause with cairn-node status.";

/// Prints the status. Fails if anything is not healthy.
pub(super) async fn status(global: &Global) -> Result<(), Failure> {
    let status = status::status(&global.settings()?).await?;
    let view = StatusView::of(&status);
    output::print(global, &view, StatusView::table);
    if let Some([one, other]) = &status.fork {
        let message = format!("{one} and {other} show different certified blocks of one height");
        return Err(Failure::fork(message).because(Cause::TwoLogs));
    }
    if view.ledger.as_ref().is_some_and(|l| l.state == NO_LEADER) {
        let message = "the nodes know no leader, so they cannot record entries";
        return Err(Failure::failed(message).with_key("NO_LEADER"));
    }
    match view.healthy {
        true => Ok(()),
        false => Err(Failure::failed(format!(
            "not healthy, or unknown: {}",
            view.unhealthy().join("; ")
        ))),
    }
}

/// The status, as it is printed.
#[derive(Debug, Serialize)]
struct StatusView {
    /// Whether the ledger, all members and all nodes are healthy.
    healthy: bool,
    /// Null if no node answered.
    ledger: Option<LedgerView>,
    members: Vec<MemberView>,
    nodes: Vec<NodeView>,
}

#[derive(Debug, Serialize)]
struct LedgerView {
    state: &'static str,
    /// Null if the nodes do not show it.
    has_leader: Option<bool>,
    height: u64,
    tree_size: u64,
    latest_as_of: String,
    seconds_ago: f64,
    /// Number of members that must cosign.
    threshold: u32,
    /// Number of different roles that they must have.
    min_roles: u32,
}

/// The fields about the newest cosignature are null if no node showed one.
#[derive(Debug, Serialize)]
struct MemberView {
    raft_id: u64,
    institution: String,
    role: &'static str,
    state: &'static str,
    cosigned_height: Option<u64>,
    missing_blocks: Option<u64>,
    cosigned_at: Option<String>,
    seconds_ago: Option<f64>,
}

/// Without a valid certificate, all fields about the response are null.
#[derive(Debug, Serialize)]
struct NodeView {
    node: String,
    state: &'static str,
    /// Also null if the node does not report it.
    has_leader: Option<bool>,
    height: Option<u64>,
    missing_blocks: Option<u64>,
    latest_as_of: Option<String>,
    seconds_ago: Option<f64>,
    answer_seconds: Option<f64>,
    error: Option<String>,
}

const HEALTHY: &str = "healthy";
const BEHIND: &str = "behind";
const NO_LEADER: &str = "no leader";
const UNKNOWN: &str = "unknown";
const NO_ANSWER: &str = "no answer";

fn state(health: Health) -> &'static str {
    match health {
        Health::Healthy => HEALTHY,
        Health::Behind => BEHIND,
        Health::NoLeader => NO_LEADER,
        Health::Unknown => UNKNOWN,
    }
}

fn seconds(ms: u64) -> f64 {
    ms as f64 / 1e3
}

/// An age in seconds, as text for people.
fn ago(seconds: f64) -> String {
    format!("{} ago", duration::label((seconds * 1e3) as u64))
}

/// How many blocks are missing, behind a height. Nothing if there are none.
fn lag(missing_blocks: u64) -> String {
    match missing_blocks {
        0 => String::new(),
        missing => format!(" ({} behind)", many(missing, "block")),
    }
}

impl StatusView {
    fn of(status: &Status) -> StatusView {
        let ledger = status.ledger.as_ref().map(LedgerView::of);
        let members: Vec<MemberView> = status.members.iter().map(MemberView::of).collect();
        let nodes: Vec<NodeView> = status.nodes.iter().map(NodeView::of).collect();
        let mut states = members.iter().map(|member| member.state);
        let mut answers = nodes.iter().map(|node| node.state);
        StatusView {
            healthy: ledger.as_ref().is_some_and(|l| l.state == HEALTHY)
                && states.all(|state| state == HEALTHY)
                && answers.all(|state| state == HEALTHY)
                && status.fork.is_none(),
            ledger,
            members,
            nodes,
        }
    }

    /// What is not healthy, by name.
    fn unhealthy(&self) -> Vec<String> {
        let mut unhealthy = Vec::new();
        if self.ledger.as_ref().is_none_or(|l| l.state != HEALTHY) {
            unhealthy.push("the ledger".to_owned());
        }
        let members = self.members.iter().filter(|member| member.state != HEALTHY);
        unhealthy.extend(members.map(|m| format!("member {} ({})", m.raft_id, m.institution)));
        let nodes = self.nodes.iter().filter(|node| node.state != HEALTHY);
        unhealthy.extend(nodes.map(|node| node.node.clone()));
        unhealthy
    }

    fn table(&self) -> Vec<(String, String)> {
        let ledger = match &self.ledger {
            Some(ledger) => ledger.text(&self.members),
            None => format!("{UNKNOWN}: no node gave a valid response"),
        };
        let certified = self.ledger.as_ref().is_some_and(LedgerView::is_recent);
        let members = self.members.iter().map(|member| member.text(certified));
        let nodes = self.nodes.iter().map(NodeView::text);
        let mut lines = vec![line("ledger", ledger)];
        if !self.members.is_empty() {
            lines.push(line("members", members.collect::<Vec<_>>().join("\n")));
        }
        lines.push(line("nodes", nodes.collect::<Vec<_>>().join("\n")));
        lines
    }
}

impl LedgerView {
    fn of(ledger: &LedgerStatus) -> LedgerView {
        LedgerView {
            state: state(ledger.health),
            has_leader: ledger.has_leader,
            height: ledger.height,
            tree_size: ledger.tree_size,
            latest_as_of: timestamp(ledger.latest_as_of_ms),
            seconds_ago: seconds(ledger.age_ms),
            threshold: ledger.policy.threshold,
            min_roles: ledger.policy.min_roles,
        }
    }

    fn is_recent(&self) -> bool {
        self.state != UNKNOWN
    }

    fn text(&self, members: &[MemberView]) -> String {
        let (height, time) = (count(self.height), &self.latest_as_of);
        let ago = ago(self.seconds_ago);
        let needed = format!(
            "{} needed, from {}",
            self.threshold,
            many(self.min_roles.into(), "role")
        );
        let all = members.len();
        if self.state == NO_LEADER {
            return format!(
                "{NO_LEADER}: block {height} certified, latest as of {time}, {ago}\n\
                 these nodes cannot record entries; cairn-node status shows the cause on a node's machine"
            );
        }
        if self.state == HEALTHY {
            let leader = match self.has_leader {
                Some(_) => "",
                None => "\nthese nodes do not show whether a leader accepts entries",
            };
            let healthy = members.iter().filter(|member| member.state == HEALTHY);
            let healthy = healthy.count();
            return format!(
                "{HEALTHY}: block {height} certified, latest as of {time}, {ago}\n\
                 {healthy} of {all} members cosign; {needed}{leader}"
            );
        }
        format!(
            "{}: block {height} certified, latest as of {time}, {ago}\n\
             too few members cosign ({needed}, of {all}), or these nodes are cut off from them, or \
             this machine's clock is wrong",
            self.state
        )
    }
}

impl MemberView {
    fn of(member: &MemberStatus) -> MemberView {
        let last = member.cosigned.as_ref();
        MemberView {
            raft_id: member.raft_id,
            institution: member.institution.clone(),
            role: role_label(member.role),
            state: state(member.health),
            cosigned_height: last.map(|last| last.height),
            missing_blocks: last.map(|last| last.missing_blocks),
            cosigned_at: last.map(|last| timestamp(last.at_ms)),
            seconds_ago: last.map(|last| seconds(last.age_ms)),
        }
    }

    /// With the reason why its state is unknown, which differs while nothing is `certified`.
    fn text(&self, certified: bool) -> String {
        let (id, institution, role) = (self.raft_id, &self.institution, self.role);
        let last = match (self.cosigned_height, self.missing_blocks, self.seconds_ago) {
            (Some(height), Some(missing), Some(seconds)) => {
                let (height, lag, ago) = (count(height), lag(missing), ago(seconds));
                format!("cosigned block {height}{lag}, {ago}")
            }
            _ => "these nodes show no cosignature from this member".to_owned(),
        };
        let why = match (self.state, certified) {
            (HEALTHY, _) => "",
            (_, true) => "; away, behind, or cut off from these nodes",
            (_, false) => "; without a quorum, nodes do not show who cosigns",
        };
        format!("{id}  {institution} ({role}): {}; {last}{why}", self.state)
    }
}

impl NodeView {
    fn of(status: &NodeStatus) -> NodeView {
        let answer = status.answer.as_ref().ok();
        let has_leader = answer.map(|answer| &answer.has_leader);
        let leader_error = has_leader.and_then(|report| report.as_ref().err());
        NodeView {
            node: status.node.clone(),
            state: answer.map_or(NO_ANSWER, |answer| state(answer.health)),
            has_leader: has_leader.and_then(|report| *report.as_ref().ok()?),
            height: answer.map(|answer| answer.height),
            missing_blocks: answer.map(|answer| answer.missing_blocks),
            latest_as_of: answer.map(|answer| timestamp(answer.latest_as_of_ms)),
            seconds_ago: answer.map(|answer| seconds(answer.age_ms)),
            answer_seconds: answer.map(|answer| answer.took.as_secs_f64()),
            error: status.answer.as_ref().err().or(leader_error).cloned(),
        }
    }

    fn text(&self) -> String {
        let (node, state) = (&self.node, self.state);
        let (Some(height), Some(missing), Some(age), Some(took)) = (
            self.height,
            self.missing_blocks,
            self.seconds_ago,
            self.answer_seconds,
        ) else {
            let error = self.error.as_deref().unwrap_or_default();
            return format!("{node}: {state}: {error}");
        };
        let (height, lag, ago) = (count(height), lag(missing), ago(age));
        let took = (took * 1e3).round();
        let error = self.error.as_ref().map(|error| format!("; {error}"));
        let error = error.unwrap_or_default();
        format!(
            "{node}: {state}; block {height}{lag}, latest as of {ago}; responded within {took} ms{error}"
        )
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use cairn_admin::members::status::{LastCosigned, NodeAnswer};
    use cairn_proto::v1;

    use super::*;

    fn healthy() -> Status {
        let member = |raft_id| MemberStatus {
            raft_id,
            institution: format!("Institution {raft_id}"),
            role: v1::Role::Notary,
            health: Health::Healthy,
            cosigned: Some(LastCosigned {
                height: 1_200,
                missing_blocks: 0,
                at_ms: 0,
                age_ms: 2_000,
            }),
        };
        Status {
            ledger: Some(LedgerStatus {
                health: Health::Healthy,
                has_leader: Some(true),
                height: 1_200,
                tree_size: 9,
                latest_as_of_ms: 0,
                age_ms: 2_000,
                policy: v1::QuorumPolicy {
                    threshold: 3,
                    min_roles: 2,
                    detect_only: false,
                },
            }),
            members: (1..=4).map(member).collect(),
            nodes: vec![NodeStatus {
                node: "a:1".to_owned(),
                answer: Ok(NodeAnswer {
                    health: Health::Healthy,
                    has_leader: Ok(Some(true)),
                    height: 1_200,
                    missing_blocks: 0,
                    latest_as_of_ms: 0,
                    age_ms: 2_000,
                    took: Duration::from_millis(12),
                }),
            }],
            fork: None,
        }
    }

    fn text(status: &Status) -> String {
        let lines = StatusView::of(status).table();
        let lines = lines.iter().map(|(name, value)| format!("{name} {value}"));
        lines.collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn only_what_is_healthy_everywhere_is_healthy() {
        let status = healthy();
        let view = StatusView::of(&status);
        assert!(view.healthy && view.unhealthy().is_empty());
        let printed = text(&status);
        assert!(
            printed.contains("4 of 4 members cosign; 3 needed"),
            "{printed}"
        );
        let node = "a:1: healthy; block 1,200, latest as of 2 s ago; responded within 12 ms";
        assert!(printed.contains(node), "{printed}");

        let mut silent = healthy();
        silent.nodes[0].answer = Err("refused".to_owned());
        let view = StatusView::of(&silent);
        assert!(!view.healthy);
        assert_eq!(view.unhealthy(), ["a:1"]);
        assert!(text(&silent).contains("a:1: no answer: refused"));
    }

    #[test]
    fn a_missing_cosignature_is_unknown_and_never_called_away_alone() {
        let mut status = healthy();
        status.members[3].health = Health::Unknown;
        status.members[3].cosigned = None;
        assert_eq!(
            StatusView::of(&status).unhealthy(),
            ["member 4 (Institution 4)"]
        );
        let printed = text(&status);
        assert!(printed.contains("3 of 4 members cosign"), "{printed}");
        assert!(printed.contains("away, behind, or cut off"), "{printed}");
    }
}
