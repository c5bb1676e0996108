//! Appeals that wait for a decision, the oldest first.

use std::sync::Arc;

use cairn_client::entries;
use cairn_client::session::{Session, connect};
use cairn_keys::Purpose;
use cairn_ledger::code::APPEAL_NAMESPACE;
use cairn_ledger::hash::Hash;
use cairn_office::code::{appeal, states};
use cairn_office::language::Both;
use cairn_proto::v1::{self, EntryKind, Role};
use maud::{Markup, html};

use crate::desk::{Desk, parse_id};
use crate::error::DeskError;
use crate::store::documents;
use crate::store::keys::{self, Author};
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Need, facts, field, file, passphrase, untrusted};

/// Where decisions are recorded.
const PLACE: &str = "codes/appeals";

/// The appeals without a decision, with a form for each.
pub async fn open(
    desk: &Desk,
    msg: Messages,
    session: &Session,
    author: &Author,
) -> Result<Markup, DeskError> {
    let mut waiting = Vec::new();
    for (id, _) in entries::of_kind(session, EntryKind::Appeal).await? {
        let state: Option<v1::AppealState> =
            session.map_message(APPEAL_NAMESPACE, id.as_bytes()).await?;
        // An appeal that was rejected has no state.
        let Some(state) = state.filter(|state| state.decision.is_none()) else {
            continue;
        };
        let order = state.appeal.unwrap_or_default().order_id;
        let order = Hash::from_slice(&order).unwrap_or_default();
        let order = states::order(session, &order).await?.0.unwrap_or_default();
        waiting.push((id, order.order.unwrap_or_default()));
    }
    let job = desk.jobs.get(PLACE);
    Ok(html! {
        section {
            h2 { (msg.appeals()) }
            (widgets::job(msg, "appeals", job.as_deref()))
            @if waiting.is_empty() { p.hint { (msg.no_appeals()) } }
            @for (id, order) in &waiting {
                section.next {
                    h3 { (msg.appeal_about(widgets::untrusted_str(&order.reason))) }
                    (facts(&[
                        (msg.region(), untrusted(&order.region)),
                        (msg.legal_basis(), untrusted(&order.legal_basis)),
                    ]))
                    (widgets::form("/codes/decide", &html! {
                        input type="hidden" name="appeal" value=(id);
                        (field(&msg.decision(), &msg.decision_hint(), &html! {
                            select name="granted" required {
                                option value="" { (msg.choose()) }
                                option value="yes" { (msg.grant_appeal()) }
                                option value="no" { (msg.reject_appeal()) }
                            }
                        }))
                        (file(msg, "document", &msg.reasons(), &msg.only_hash(), Need::Required))
                        (passphrase(msg, &[&author.key]))
                        button { (msg.decide()) }
                    }))
                }
            }
        }
    })
}

/// Records a decision.
pub async fn decide(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let appeal = parse_id(form.text("appeal"))?;
    let granted = match form.text("granted") {
        "yes" => true,
        "no" => false,
        _ => {
            return Err(DeskError::message(
                "请先选择处理结果。",
                "Choose the decision first.",
            ));
        }
    };
    let reasons = documents::save(&desk.folder, form.file("document")?)?.hash;
    let (connection, passphrases) = (desk.connection()?, form.passphrases());
    let own_keys = desk.keys();
    let title = Both::of("正在记录处理结果", "Recording the decision");
    let job = desk.jobs.start(PLACE, title, async move |_| {
        let session = connect(&connection).await?;
        let own = keys::authors(&session, &own_keys).await?;
        let author = own.iter().find(|author| author.role != Role::Authority);
        let author = author.ok_or_else(|| keys::no_key(Purpose::Author))?;
        let decision = v1::Decision {
            appeal_id: appeal.to_bytes(),
            granted,
            reasons_commitment: reasons.to_bytes(),
            ..Default::default()
        };
        let signer = author.key.signer(&passphrases)?;
        appeal::decide(&session, &signer, &decision).await?;
        Ok(Both::of(
            "处理结果已记入账本。",
            "The decision is recorded.",
        ))
    })?;
    job.wait_briefly().await;
    Ok(())
}
