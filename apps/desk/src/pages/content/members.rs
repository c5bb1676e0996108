//! The members of the ledger, and a change of them.

use cairn_admin::members;
use cairn_admin::members::review::{self, Review};
use cairn_client::failure::Failure;
use cairn_proto::v1;
use maud::{Markup, html};

use crate::ui::messages::Messages;
use crate::ui::widgets::untrusted;

/// The members in a table: names, roles and addresses.
pub fn table(msg: Messages, set: &v1::MemberSet) -> Markup {
    html! {
        div.wide tabindex="0" {
            table {
                thead { tr { th { (msg.institution()) } th { (msg.role()) } th { (msg.node_address()) } } }
                tbody { @for member in &set.members { tr {
                    td { (untrusted(&member.institution)) }
                    td { (msg.role_of(member.role())) }
                    td { (untrusted(&member.address)) }
                } } }
            }
        }
        @let policy = set.policy.unwrap_or_default();
        p { (msg.certified_by(policy.threshold, set.members.len(), policy.min_roles)) }
    }
}

/// The members before and after a change, and what differs.
pub async fn explain_change(
    msg: Messages,
    session: &cairn_client::session::Session,
    entry: &v1::SignedEntry,
) -> Result<(Vec<(String, Markup)>, Review), Failure> {
    let before = members::in_force(session).await?;
    let after = members::proposed(entry, &before)?;
    let facts = vec![
        (msg.before(), table(msg, &before)),
        (msg.after(), table(msg, &after)),
    ];
    Ok((facts, review::review(session, entry).await?))
}
