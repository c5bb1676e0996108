//! The members of the ledger, and changes of them, which several members sign.

use std::sync::Arc;

use axum::extract::{Multipart, State};
use axum::response::Response;
use cairn_client::failure::Failure;
use cairn_client::session::connect;
use cairn_keys::Purpose;
use cairn_ledger::canonical;
use cairn_office::entries;
use cairn_office::members::{self, Change};
use cairn_proto::v1::{self, EntryKind, Visibility};
use maud::{Markup, html};
use serde::Serialize;

use crate::desk::{Answer, Desk};
use crate::error::Wrong;
use crate::store::keys::{self, Author};
use crate::store::{draft_store, folder};
use crate::ui::form::Form;
use crate::ui::messages::Words;
use crate::ui::widgets::{self, Tab, field, passphrase, told};

/// The members in a table: names, roles and addresses.
pub fn table(w: Words, set: &v1::MemberSet) -> Markup {
    html! {
        div.wide tabindex="0" {
            table {
                thead { tr { th { (w.institution()) } th { (w.role()) } th { (w.node_address()) } } }
                tbody { @for member in &set.members { tr {
                    td { (told(&member.institution)) }
                    td { (w.role_of(member.role())) }
                    td { (told(&member.address)) }
                } } }
            }
        }
        @let policy = set.policy.unwrap_or_default();
        p { (w.certified_by(policy.threshold, set.members.len(), policy.min_roles)) }
    }
}

/// The author key of this office that is a member's governance key.
fn governance<'a>(own: &'a [Author], set: &v1::MemberSet) -> Option<&'a Author> {
    own.iter().find(|author| {
        set.members
            .iter()
            .any(|member| member.office_key == author.id)
    })
}

/// The members, and the form for a change.
pub async fn show(State(desk): State<Arc<Desk>>) -> Response {
    let shown = async {
        let w = desk.words();
        let session = desk.session().await?;
        let set = members::in_force(&session).await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let policy = set.policy.unwrap_or_default();
        let body = html! {
            div.page {
                h1 { (w.members()) }
                (table(w, &set))
                @if let Some(author) = governance(&own, &set) {
                    section.next {
                        h2 { (w.change_members()) }
                        p { (w.change_members_hint()) }
                        (widgets::form("/members", &html! {
                            label.field.drop {
                                span { (w.member_card()) }
                                input name="card" type="file";
                                small { (w.member_card_hint()) }
                            }
                            (field(&w.leaves(), "", &html! {
                                select name="leaves" {
                                    option value="" { (w.nobody()) }
                                    @for member in &set.members { option value=(member.raft_id) { (told(&member.institution)) } }
                                }
                            }))
                            (field(&w.threshold(), &w.threshold_hint(), &html! {
                                input name="threshold" type="number" min="1" value=(policy.threshold) required;
                            }))
                            (passphrase(w, &[&author.key]))
                            button { (w.draft_entry()) }
                        }))
                    }
                } @else { p.hint { (w.only_members_change()) } }
            }
        };
        Ok(Answer::Page(w.members(), body))
    };
    desk.answer(Tab::Settings, shown).await
}

/// A plan as `cairn member propose` reads it.
#[derive(Debug, Serialize)]
struct Plan {
    remove: Vec<u64>,
    policy: Policy,
}

#[derive(Debug, Serialize)]
struct Policy {
    threshold: u32,
}

/// Drafts a change.
pub async fn draft(State(desk): State<Arc<Desk>>, parts: Multipart) -> Response {
    let drafted = async {
        let form = Form::read(&desk.folder, parts).await?;
        let session = connect(&desk.connection()?).await?;
        let set = members::in_force(&session).await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let author = governance(&own, &set).ok_or_else(|| keys::no_key(Purpose::Author))?;
        let signer = author.key.signer(&form.passphrases())?;
        let path = desk.folder.arriving().join("plan.toml");
        let plan = Plan {
            remove: form.number("leaves").into_iter().collect(),
            policy: Policy {
                threshold: form.number("threshold").unwrap_or_default(),
            },
        };
        let text = toml::to_string(&plan).map_err(|error| folder::failed(&path, &error))?;
        folder::write(&path, text.as_bytes())?;
        let cards = form.files("card").iter().map(|card| card.path.clone());
        let change = Change {
            plan: Some(path),
            cards: cards.collect(),
        };
        let next = members::next(set.clone(), &change)?;
        if members::differences(&set, &next).is_empty() {
            return Err(Wrong::told(
                "没有任何变化。请选择加入或退出的机构。",
                "This changes nothing. Choose who joins or leaves.",
            ));
        }
        let body = canonical::encode(&v1::MembershipChange {
            next_members: Some(next),
        });
        let kind = EntryKind::MembershipChange;
        let entry = entries::compose(&session, kind, Visibility::Public, body, &signer).await?;
        entries::approvals(&session, &entry).await?;
        let draft = draft_store::keep(
            &desk.folder,
            &session.chain.id,
            entry,
            &format!("{}.draft", desk.words().change_members()),
        )?;
        Ok::<_, Wrong>(Answer::Go(format!("/draft/{draft}")))
    };
    desk.answer(Tab::Settings, drafted).await
}

/// The members before and after a change, and what differs.
pub async fn explained(
    w: Words,
    session: &cairn_client::session::Session,
    entry: &v1::SignedEntry,
) -> Result<(Vec<(String, Markup)>, Vec<String>), Failure> {
    let before = members::in_force(session).await?;
    let after = members::proposed(entry, &before)?;
    let changes = members::differences(&before, &after);
    let changes = changes.into_iter().map(|told| told.told(w.0).to_owned());
    let facts = vec![
        (w.before(), table(w, &before)),
        (w.after(), table(w, &after)),
    ];
    Ok((facts, changes.collect()))
}
