//! The problems that a node's status shows, each with what to do, in English and Chinese.

use cairn_consensus::Cosigners;
use cairn_proto::v1::{self, Fault};

use super::{space, standing};
use crate::cause::Cause;
use crate::peers::is_other_ledger;

/// A certificate takes one round trip, so a block that waits longer lacks cosigners.
const MAX_UNCERTIFIED_MS: u64 = 10_000;

/// At a skew of two seconds, members reject each other's messages.
const MAX_CLOCK_SKEW_MS: u64 = 1_000;

/// With the default delay, a longer removal of erased bodies ends more than an hour after the erasure.
const MAX_ERASURE_MS: u64 = 1_800_000;

/// A change of members is usually certified within a moment.
const MAX_CHANGE_MS: u64 = 3_000;

/// All faults of a node, of its links, and of its disk with the given free space.
pub fn all(status: &v1::GetNodeStatusResponse, free: Option<u64>) -> Vec<Fault> {
    let mut faults = of_node(status);
    if stop_cause(status) != Some(Cause::DiskFull) {
        faults.extend(free.and_then(space::fault));
    }
    let links = status.peers.iter();
    faults.extend(links.filter_map(|peer| of_peer(peer, status)));
    faults
}

/// The faults in English.
pub fn texts(faults: &[Fault]) -> Vec<&str> {
    faults.iter().map(|fault| fault.text.as_str()).collect()
}

/// What is wrong with a member or the link to it.
pub fn of_peer(peer: &v1::PeerStatus, status: &v1::GetNodeStatusResponse) -> Option<Fault> {
    if standing::has_ended(status) {
        return None;
    }
    absent_peer(peer).or_else(|| slow_link(peer, status))
}

/// Why a member is not connected, or takes no part.
fn absent_peer(peer: &v1::PeerStatus) -> Option<Fault> {
    let (zh, reason) = match (peer.connected, &peer.trouble[..], &peer.takes_no_part[..]) {
        (true, _, "") => return None,
        (true, _, out) => ("连得上，但没有参与", out),
        (false, "", _) => ("还没有连上", "it has not responded yet"),
        (false, trouble, _) => ("连不上", trouble),
    };
    let (id, institution, address) = (peer.raft_id, &peer.institution, &peer.address);
    let cause = if is_other_ledger(reason) {
        Cause::OtherGenesis
    } else {
        Cause::MembersAbsent
    };
    Some(cause.fault(
        format!("成员 {id}（{institution}，{address}）{zh}。请联系它的运维人员。"),
        format!("member {id} ({institution}, {address}): {reason}"),
    ))
}

/// The fault of a link whose round trip is too long for the timing settings.
fn slow_link(peer: &v1::PeerStatus, status: &v1::GetNodeStatusResponse) -> Option<Fault> {
    let longest = status.longest_round_trip_ms;
    let took = peer
        .round_trip_ms
        .filter(|took| longest > 0 && *took > longest)?;
    let (id, institution, address) = (peer.raft_id, &peer.institution, &peer.address);
    Some(Cause::SlowLink.fault(
        format!(
            "成员 {id}（{institution}，{address}）{took} 毫秒后才回应，而设置只允许 {longest} 毫秒，领导者可能不断更换。\
             请换用更快的线路，或在所有成员的节点上调高 election_min_ms 和 election_max_ms。"
        ),
        format!(
            "member {id} ({institution}, {address}) responds in {took} ms, and the timing settings allow {longest} \
             ms, so leaders may change frequently: use a faster link, or raise election_min_ms and election_max_ms on \
             all members"
        ),
    ))
}

/// The message about a lost quorum. Clients get the same one.
pub fn lost_quorum(status: &v1::GetNodeStatusResponse) -> Option<String> {
    let (answering, needed) = (status.answering_members, status.needed_members);
    (answering < needed).then(|| {
        let quorum = cairn_consensus::Quorum {
            answering: answering as usize,
            members: status.voting_members as usize,
            needed: needed as usize,
        };
        quorum.to_string()
    })
}

/// The faults in a node's status, each with advice.
pub fn of_node(status: &v1::GetNodeStatusResponse) -> Vec<Fault> {
    let mut faults = Vec::from_iter(standing::fault(status));
    if standing::has_ended(status) {
        // Everything else follows from this, and other advice would mislead.
        return faults;
    }
    faults.extend_from_slice(&status.data_faults);
    if status.raft_state == standing::UNSTARTED {
        // It knows nothing else.
        return faults;
    }
    let mut add = |cause: Cause, zh: String, en: String| faults.push(cause.fault(zh, en));
    if stop_cause(status) == Some(Cause::DiskFull) {
        add(
Cause::DiskFull,
            "磁盘已满，这个节点已停止参与。请腾出空间，它会自动恢复。".to_owned(),
            "this node has stopped taking part, because its disk is full: free some space, and it resumes automatically"
                .to_owned(),
        );
    } else if let Some(cause) = stop_cause(status) {
        let reason = &status.stopped;
        add(
            cause,
            format!("这个节点已停止参与。原因见它的日志：{reason}"),
            format!("this node has stopped taking part: {reason}; see its log"),
        );
    }
    if status.equivocations > 0 {
        let proofs = status.equivocations;
        add(
            Cause::TwoHistories,
            format!(
                "有成员在同一高度签了两个不同的区块（{proofs} 份证据）。请用 cairn audit evidence 导出证据，\
                 各机构先商量，不要重启节点。"
            ),
            format!(
                "a member signed two headers for one height ({proofs} proofs): export the evidence of equivocation \
                 with cairn audit evidence, and consult the other members before restarting any node"
            ),
        );
    }
    for peer in &status.peers {
        let (Some(height), id, name) = (peer.disagrees_at, peer.raft_id, &peer.institution) else {
            continue;
        };
        add(
            Cause::TwoHistories,
            format!(
                "这个节点和{name}（{id}）的第 {height} 个区块不同，这还不能说明哪一方有错。\
                 请不要删除任何数据，各机构先商量，不要重启节点。"
            ),
            format!(
                "this node and {name} ({id}) disagree about block {height}, and either one may be wrong: delete \
                 nothing, and consult the other members before restarting any node (docs/operate/troubleshooting.md, A member \
                 signed two histories)"
            ),
        );
    }
    if status.waiting_epoch > 0 && status.uncertified_ms > MAX_CHANGE_MS {
        let epoch = status.waiting_epoch;
        add(
            Cause::MembersAbsent,
            format!(
                "第 {epoch} 次成员变更已经记录，正等待现有成员机构认证，不能撤回。请用现有密钥恢复缺席的节点。"
            ),
            format!(
                "change {epoch} of the members is recorded, and waits for the certificate of the current members. It \
                 cannot be withdrawn: start the members that are absent, with their current keys"
            ),
        );
    }
    if status.erasure_running_ms > MAX_ERASURE_MS {
        let (minutes, step) = (status.erasure_running_ms / 60_000, &status.erasure_step);
        add(
            Cause::ErasureSlow,
            format!(
                "已清除的内容还在这个节点的磁盘上，删除已进行 {minutes} 分钟。请联系运维人员。"
            ),
            format!(
                "erased bodies are still on this node's disk after {minutes} minutes of work: it is {step}"
            ),
        );
    }
    if !status.log_fork.is_empty() {
        let fork = &status.log_fork;
        add(
            Cause::TwoHistories,
            format!("领导者给各成员发了不同的日志：{fork}"),
            format!("a leader forked the log: {fork}"),
        );
    }
    if status.next_rules_version > status.newest_known_rules {
        let (from, next) = (status.next_rules_height, status.next_rules_version);
        let known = status.newest_known_rules;
        add(
            Cause::UpgradeNeeded,
            format!(
                "从第 {from} 个区块起，账本使用第 {next} 版规则，而这个节点只支持到第 {known} 版。请在此之前安装新版本，\
                 否则它会停下。"
            ),
            format!(
                "from block {from} on the ledger uses edition {next} of the rules, and this node supports \
                 editions up to {known}: upgrade it before then, or it stops at that block"
            ),
        );
    }
    // A node that has stopped follows no leader and fetches no blocks, whatever others do.
    let takes_part = status.stopped.is_empty();
    if let Some(lost) = lost_quorum(status).filter(|_| status.standing != standing::JOINING) {
        let (answering, needed) = (status.answering_members, status.needed_members);
        add(
            Cause::MembersAbsent,
            format!(
                "只有 {answering} 家成员回应，至少要 {needed} 家，所以现在不能记入新内容，但可以查询。请启动没有回应的节点。"
            ),
            format!("{lost}: start the members that are down; current values are unknown"),
        );
    } else if takes_part
        && status.leader == 0
        && status.standing != standing::JOINING
        && !status.can_resume
        && status.recovery.is_empty()
    {
        let (cause, zh, en) = no_leader(status);
        add(cause, zh.to_owned(), en.to_owned());
    } else if let Some(lost) = status.cosigners.map(Cosigners).filter(Cosigners::is_lost) {
        let v1::Cosigners {
            answering,
            needed,
            answering_roles,
            needed_roles,
        } = lost.0;
        add(
            Cause::MembersAbsent,
            format!(
                "能签名的只有 {answering} 家成员、{answering_roles} 种角色，而认证需要 {needed} 家、{needed_roles} 种，\
                 所以新内容得不到认证，但可以查询。请让没有参与的节点恢复运行。"
            ),
            format!(
                "{lost}: bring back the members that are not taking part; current values are unknown"
            ),
        );
    }
    if let Some((cause, zh, en)) = start_check(status).filter(|_| takes_part) {
        add(cause, zh.to_owned(), en);
    }
    let missing = status.missing_blocks;
    if missing > 0 && !takes_part {
        add(
            Cause::CatchingUp,
            format!("这个节点缺少 {missing} 个区块。恢复参与之前，它给出的都是旧数据。"),
            format!(
                "this node lacks {missing} blocks that other members have: its responses are stale until it takes part again"
            ),
        );
    } else if missing > 0 {
        add(
            Cause::CatchingUp,
            format!("这个节点缺少 {missing} 个区块，正在补齐。在此之前，它给出的是旧数据。"),
            format!(
                "this node lacks {missing} blocks that other members have, and is fetching them: its responses are stale until then"
            ),
        );
    } else if takes_part && status.comparing {
        add(
Cause::CatchingUp,
            "这个节点刚刚启动，还不知道是否缺少区块。请过几秒再看。".to_owned(),
            "this node has just started, and does not know yet whether it lacks blocks: try again in a few seconds"
                .to_owned(),
        );
    }
    if status.uncertified_ms > MAX_UNCERTIFIED_MS {
        let waited = status.uncertified_ms / 1000;
        add(
            Cause::MembersAbsent,
            format!(
                "有一个区块等了 {waited} 秒还没有得到认证，因为有成员没有签名。请各成员的运维人员检查节点。"
            ),
            format!(
                "a block has waited {waited} s for its certificate, because members do not cosign: ask their \
                 operators to check their nodes"
            ),
        );
    }
    let clock = status.clock_ahead_ms;
    if let Some(ms) = clock.filter(|ms| ms.unsigned_abs() > MAX_CLOCK_SKEW_MS) {
        let seconds = ms.unsigned_abs() as f64 / 1e3;
        let (zh, en) = if ms > 0 {
            ("快", "ahead of")
        } else {
            ("慢", "behind")
        };
        add(
            Cause::Clock,
            format!("这台机器的时钟比其他成员{zh} {seconds:.1} 秒。请校准，并用 NTP 保持准确。"),
            format!(
                "this machine's clock is {seconds:.1} s {en} the other members': set it, and keep it synchronised with NTP"
            ),
        );
    }
    faults
}

/// Names members by their numbers.
pub fn members(ids: &[u64]) -> String {
    let names: Vec<String> = ids.iter().map(|id| format!("member {id}")).collect();
    names.join(", ")
}

/// What the node still has to learn from the others about its own votes and signatures.
fn start_check(status: &v1::GetNodeStatusResponse) -> Option<(Cause, &'static str, String)> {
    let (recovery, silent) = (&status.recovery, members(&status.unanswered));
    Some(if !recovery.is_empty() {
        (
            Cause::Recovering,
            "这个节点丢失了磁盘，正在恢复，暂时不投票、不签名。其他成员的节点必须全部运行。",
            format!(
                "this node is recovering from a lost disk, and does not vote or cosign yet: {recovery}"
            ),
        )
    } else if status.can_resume {
        (
            Cause::CanResume,
            "这个节点在等其他成员确认它的数据不是旧副本。如果确定不是，请运行 cairn-node resume --disk-not-restored。",
            format!(
                "this node does not vote or cosign, because its rollback check waits for {silent}: if its data were \
                 not restored from an older copy, run cairn-node resume --disk-not-restored"
            ),
        )
    } else if !silent.is_empty() && status.standing == standing::MEMBER {
        (
            Cause::MembersAbsent,
            "其他成员还没有确认这个节点的数据不是旧副本。请启动没有运行的节点。",
            format!(
                "this node's rollback check still waits for {silent}: start the members that are down"
            ),
        )
    } else {
        return None;
    })
}

/// Why the node has stopped taking part, if it has. A node of another version may not say it.
fn stop_cause(status: &v1::GetNodeStatusResponse) -> Option<Cause> {
    let cause = Cause::from_key(&status.stop_cause).unwrap_or(Cause::Failed);
    (!status.stopped.is_empty()).then_some(cause)
}

/// The advice if there is no leader. It suggests `init` only if the ledger has no blocks.
fn no_leader(status: &v1::GetNodeStatusResponse) -> (Cause, &'static str, &'static str) {
    match status.applied_height {
        0 => (
            Cause::NotFormed,
            "没有领导者，所以不能记入新内容。请启动其他成员的节点；如果集群从未建立，请运行 cairn-node init。",
            "no leader is known, so nothing is recorded: start the other members; bootstrap the cluster if that was \
             never done (cairn-node init)",
        ),
        _ => (
            Cause::MembersAbsent,
            "没有领导者，所以不能记入新内容。只要有足够多的成员在运行，几秒内就会选出。请启动没有运行的节点。",
            "no leader is known, so nothing is recorded: the members elect one within seconds, if enough of them are \
             running; start those that are down",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_is_well_has_no_faults_and_each_fault_has_its_line() {
        let healthy = v1::GetNodeStatusResponse {
            leader: 2,
            clock_ahead_ms: Some(-300),
            uncertified_ms: 40,
            voting_members: 4,
            answering_members: 3,
            needed_members: 3,
            ..v1::GetNodeStatusResponse::default()
        };
        assert!(of_node(&healthy).is_empty());
        let unhealthy = v1::GetNodeStatusResponse {
            leader: 0,
            clock_ahead_ms: Some(-3_000),
            uncertified_ms: 40_000,
            stopped: "the disk is full".to_owned(),
            stop_cause: Cause::DiskFull.key(),
            equivocations: 1,
            log_fork: "member 3 forked".to_owned(),
            missing_blocks: 4_000,
            ..healthy.clone()
        };
        let all = of_node(&unhealthy);
        assert_eq!(all.len(), 6, "{all:?}");
        let clock = all.iter().any(|fault| fault.text.contains("3.0 s behind"));
        assert!(clock, "{all:?}");
        let comparing = v1::GetNodeStatusResponse {
            comparing: true,
            ..healthy
        };
        assert_eq!(of_node(&comparing).len(), 1, "unknown is not well");
    }

    #[test]
    fn only_what_helps_is_advised_without_a_leader() {
        let status = |stopped: &str, applied_height| v1::GetNodeStatusResponse {
            stopped: stopped.to_owned(),
            applied_height,
            missing_blocks: 3,
            ..v1::GetNodeStatusResponse::default()
        };
        let advice = |status| texts(&of_node(&status)).join("\n");
        assert!(advice(status("", 0)).contains("cairn-node init"));
        let formed = advice(status("", 7));
        assert!(
            formed.contains("no leader") && !formed.contains("init"),
            "{formed}"
        );
        let stopped = advice(status("its data are old", 7));
        assert!(!stopped.contains("no leader"), "{stopped}");
        assert!(!stopped.contains("fetching"), "{stopped}");
    }

    #[test]
    fn only_a_link_that_is_too_slow_for_the_settings_is_named() {
        let status = |longest_round_trip_ms| v1::GetNodeStatusResponse {
            longest_round_trip_ms,
            ..v1::GetNodeStatusResponse::default()
        };
        let peer = |round_trip_ms| v1::PeerStatus {
            raft_id: 3,
            round_trip_ms,
            ..v1::PeerStatus::default()
        };
        let named = slow_link(&peer(Some(620)), &status(500))
            .unwrap_or_default()
            .text;
        assert!(
            named.contains("member 3") && named.contains("620 ms"),
            "{named}"
        );
        assert_eq!(slow_link(&peer(Some(500)), &status(500)), None);
        assert_eq!(slow_link(&peer(None), &status(500)), None);
        // An older node does not say what its settings allow.
        assert_eq!(slow_link(&peer(Some(620)), &status(0)), None);
    }
}
