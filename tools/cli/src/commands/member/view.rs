//! Describes members and membership changes.
//!
//! Everything is computed from the certified members and the draft itself, so an institution signs
//! what it was shown.

use cairn_admin::members::prepared::Ended;
use cairn_admin::members::{self, granter_review, losses, old_keys, review};
use cairn_client::drafts;
use cairn_client::json::peer_id;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::submit::entry_id;
use cairn_client::text::many;
use cairn_office::gate::gate_needs;
use cairn_proto::v1;
use serde::Serialize;

use crate::certificate::{node_label, role_label};
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, line, timestamp};
use crate::recovery_review::{RestartView, Review};
use crate::review::{Gates, Granters, Losses, OldKeys, ReviewView, expiry_line};
use crate::steps::Steps;

/// A membership change, as it is printed.
#[derive(Debug, Serialize)]
struct ChangeView {
    entry_id: String,
    not_after: String,
    #[serde(flatten)]
    review: ReviewView,
    #[serde(flatten)]
    old_keys: OldKeys,
    #[serde(flatten)]
    granters: Granters,
    #[serde(flatten)]
    losses: Losses,
    #[serde(flatten)]
    gates: Gates,
    next: MembersView,
}

pub(super) async fn print_change(
    global: &Global,
    session: &Session,
    in_force: &v1::MemberSet,
    entry: &v1::SignedEntry,
) -> Result<(), Failure> {
    let view = ChangeView {
        entry_id: entry_id(entry).to_string(),
        not_after: timestamp(drafts::envelope(entry)?.not_after_ms),
        next: MembersView::of(&members::proposed(entry, in_force)?),
        losses: Losses::of(losses::of_draft(entry)),
        gates: Gates::of(gate_needs::on_ledger(session, entry).await),
        review: ReviewView::of(&review::review(session, entry).await?),
        old_keys: OldKeys::of(old_keys::of_draft(session, entry).await?),
        granters: Granters::of(granter_review::of_draft(session, entry).await?),
    };
    output::print(global, &view, |view| {
        let mut lines = view.review.table();
        lines.extend(view.old_keys.table());
        lines.extend(view.granters.table());
        lines.extend(view.losses.line());
        lines.extend(view.gates.line());
        lines.extend(view.next.table());
        lines.push(line("entry", &view.entry_id));
        lines.push(expiry_line(&view.not_after));
        lines
    });
    Ok(())
}

/// The members in force, and a prepared change of them.
#[derive(Debug, Serialize)]
struct ShowView {
    #[serde(flatten)]
    in_force: MembersView,
    #[serde(skip_serializing_if = "Option::is_none")]
    prepared: Option<MembersView>,
    /// The epoch of a change that waits for its certificate, by the node's word.
    #[serde(skip_serializing_if = "Option::is_none")]
    waiting_epoch: Option<u64>,
    #[serde(flatten)]
    old_keys: OldKeys,
}

pub(super) fn print_members(
    global: &Global,
    in_force: &v1::MemberSet,
    prepared: Option<&v1::MemberSet>,
    waiting_epoch: Option<u64>,
    old_keys: Vec<Bilingual>,
) {
    let view = ShowView {
        waiting_epoch,
        in_force: MembersView::of(in_force),
        prepared: prepared.map(MembersView::of),
        old_keys: OldKeys::of(old_keys),
    };
    output::print(global, &view, |view| {
        let mut lines = view.in_force.table();
        lines.extend(view.old_keys.table());
        if let Some(next) = prepared {
            let changes = members::differences(in_force, next).into_iter();
            let mut changes: Vec<String> = changes.map(|change| change.en).collect();
            let new = next.members.iter().filter(|new| {
                in_force
                    .members
                    .iter()
                    .all(|old| old.raft_id != new.raft_id)
            });
            changes
                .extend(new.map(|new| format!("{} has raft_id {}", new.institution, new.raft_id)));
            if waiting_epoch.is_none() {
                let advice = "activate it with cairn member activate, or withdraw it with cairn member \
                     withdraw";
                changes.push(advice.to_owned());
            }
            lines.push(line("prepared", changes.join("\n")));
            let losses = Losses::of(losses::of(next)).line();
            lines.extend(losses.map(|(name, text)| (format!("then, {name}"), text)));
        }
        lines.extend(waiting_epoch.map(|epoch| {
            let text = format!(
                "the node reports that change {epoch} is recorded, and cannot be withdrawn;\n\
                 the current members have to certify it, with their current keys"
            );
            line("waiting", text)
        }));
        lines
    });
}

/// A prepared change that was made or withdrawn.
#[derive(Debug, Serialize)]
struct EndedView {
    entry_id: String,
    height: u64,
    result: &'static str,
    changes: Vec<String>,
    #[serde(flatten)]
    old_keys: OldKeys,
    #[serde(flatten)]
    gates: Gates,
    #[serde(flatten)]
    steps: Steps,
}

pub(super) fn print_ended(
    global: &Global,
    ended: &Ended,
    result: &'static str,
    gates: Gates,
    steps: Steps,
) {
    let view = EndedView {
        entry_id: hex::encode(&ended.status.entry_id),
        height: ended.status.height,
        result,
        changes: ended
            .changes
            .iter()
            .map(|change| change.en.clone())
            .collect(),
        old_keys: OldKeys::of(ended.old_keys.clone()),
        gates,
        steps,
    };
    output::print(global, &view, |view| {
        let mut lines = vec![
            line(view.result, view.changes.join("\n")),
            line("block", count(view.height)),
            line("entry", &view.entry_id),
        ];
        lines.extend(view.old_keys.table());
        lines.extend(view.gates.line());
        lines.extend(view.steps.table());
        lines
    });
}

/// The effect of a restart.
#[derive(Debug, Serialize)]
struct RestartDiff {
    entry_id: String,
    #[serde(flatten)]
    review: RestartView,
    signed_by: usize,
    #[serde(flatten)]
    granters: Granters,
    #[serde(flatten)]
    losses: Losses,
    #[serde(flatten)]
    gates: Gates,
    next: MembersView,
}

pub(super) fn print_restart(global: &Global, entry: &v1::SignedEntry, review: Review) {
    let keys = entry.signatures.iter().map(|it| &it.public_key);
    let view = RestartDiff {
        entry_id: entry_id(entry).to_string(),
        review: review.view(entry),
        granters: review.granters.clone(),
        signed_by: keys.filter(|key| review.check_key(key).is_ok()).count(),
        losses: Losses::of(losses::of_draft(entry)),
        gates: Gates::of(gate_needs::of_draft(entry)),
        next: MembersView::of(&review.restart.next_members.unwrap_or_default()),
    };
    output::print(global, &view, |view| {
        let mut lines = view.review.table();
        lines.extend(view.granters.table());
        lines.extend(view.losses.line());
        lines.extend(view.gates.line());
        lines.extend(view.next.table());
        lines.push(line("entry", &view.entry_id));
        lines
    });
}

#[derive(Debug, Serialize)]
struct Member {
    raft_id: u64,
    institution: String,
    role: &'static str,
    cosign_key: String,
    peer_id: String,
    office_key: String,
    address: String,
}

/// A member set, as it is printed.
#[derive(Debug, Serialize)]
pub(super) struct MembersView {
    epoch: u64,
    threshold: u32,
    min_roles: u32,
    detect_only: bool,
    members: Vec<Member>,
}

impl MembersView {
    pub(super) fn of(set: &v1::MemberSet) -> MembersView {
        let policy = set.policy.unwrap_or_default();
        let member = |member: &v1::Member| Member {
            raft_id: member.raft_id,
            institution: member.institution.clone(),
            role: role_label(member.role()),
            cosign_key: hex::encode(&member.cosign_key),
            peer_id: peer_id::text(&member.peer_id),
            office_key: hex::encode(&member.office_key),
            address: member.address.clone(),
        };
        MembersView {
            epoch: set.epoch,
            threshold: policy.threshold,
            min_roles: policy.min_roles,
            detect_only: policy.detect_only,
            members: set.members.iter().map(member).collect(),
        }
    }

    pub(super) fn table(&self) -> Vec<(String, String)> {
        let members = self.members.iter().map(|member| {
            let number = match member.raft_id {
                0 => "new".to_owned(),
                raft_id => raft_id.to_string(),
            };
            let Member {
                institution, role, ..
            } = member;
            let cosign = &member.cosign_key;
            let node = node_label(&member.peer_id, &member.address);
            format!("{number}  {institution} ({role})\n   cosigns as {cosign}\n{node}")
        });
        let mut certified = format!(
            "{} of {} members, from {}",
            self.threshold,
            self.members.len(),
            many(self.min_roles.into(), "role")
        );
        if self.detect_only {
            certified.push_str("; forks are only detected");
        }
        vec![
            line("epoch", self.epoch),
            line("certified by", certified),
            line("members", members.collect::<Vec<_>>().join("\n")),
        ]
    }
}
