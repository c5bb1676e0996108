//! Appeals: any office files one by scanning the holder's pass, and the office that the region's rule
//! names decides it.
//!
//! People refer to an appeal by the number of its entry, which the holder's phone shows, too. A pass
//! comes only in the body of a form, and never gets into an address.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_audit::code::mandate::region_rule;
use cairn_audit::code::states;
use cairn_client::authors::{self, AuthorNames};
use cairn_client::failure::FailureKind;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::{entries, health_code, terms};
use cairn_keys::Purpose;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds::default_visibility;
use cairn_ledger::hash::Hash;
use cairn_office::code::appeal::{self, Filed, NewAppeal};
use cairn_office::code::order::effect;
use cairn_proto::v1::{self, EntryKind, Role};
use maud::{Markup, html};

use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::pages::refusal;
use crate::pages::review::{Proposal, confirmed};
use crate::store::documents;
use crate::store::keys::{self, Author};
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Need, Tab, fact, facts, field, file, time, untrusted};
use crate::workflows::codes::appellants;

/// The key of the job that records an appeal or a decision.
const JOB: &str = "codes/appeals";
/// The name of the [`pass_field`].
pub const PASS: &str = "pass";

/// Forgets how the last appeal or decision ended, which would otherwise stand above the next form's refusal.
pub fn forget_outcome(desk: &Desk) {
    desk.jobs.clear_outcome(JOB);
}

/// How the last appeal or decision of this office ended.
pub fn outcome(desk: &Desk) -> Markup {
    widgets::job(desk.messages(), "appeals", desk.jobs.get(JOB).as_deref())
}

/// The appeals that this office has to decide.
pub async fn due(
    desk: &Desk,
    session: &Session,
    own: &[Author],
    filed: &[Filed],
) -> Result<Markup, DeskError> {
    let msg = desk.messages();
    Ok(html! {
        @for (appeal, _) in to_decide(session, own, filed).await? {
            section.next {
                h2 { (heading(msg, appeal)) }
                (described(desk, session, appeal).await?)
                (decision_form(msg, appeal))
            }
        }
    })
}

/// The forms that take a pass.
pub fn forms(msg: Messages) -> Markup {
    html! {
        details {
            summary { (msg.file_appeal()) }
            (widgets::form("/codes/appeal", &html! {
                (pass_field(msg))
                (file(msg, "document", &msg.holder_statement(), &msg.only_hash(), Need::Required))
                button { (msg.go_on()) }
            }))
        }
        details {
            summary { (msg.find_appeal()) }
            (widgets::form("/codes/find", &html! { (pass_field(msg)) button.second { (msg.find_it()) } }))
        }
    }
}

/// One appeal, with the form for its decision if that is this office's.
pub async fn show(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let reply = async {
        let (msg, session) = (desk.messages(), desk.session().await?);
        let appeal = [find(&session, &id).await?];
        let own = keys::authors(&session, &desk.keys()).await?;
        let title = heading(msg, &appeal[0]);
        let body = html! {
            div.page {
                h1 { (title) }
                (described(&desk, &session, &appeal[0]).await?)
                @for (appeal, _) in to_decide(&session, &own, &appeal).await? {
                    (decision_form(msg, appeal))
                }
            }
        };
        Ok(Reply::Page(title, body))
    };
    desk.show(Tab::Codes, reply).await
}

/// The appeal with this id in hex.
pub async fn find(session: &Session, id: &str) -> Result<Filed, DeskError> {
    let found = appeal::find(session, &parse_id(id)?).await?;
    found.ok_or_else(|| DeskError::message("没有这项申诉。", "There is no such appeal."))
}

/// The open appeals that one of these authors decides, each with that author.
pub async fn to_decide<'a>(
    session: &Session,
    own: &'a [Author],
    filed: &'a [Filed],
) -> Result<Vec<(&'a Filed, &'a Author)>, DeskError> {
    let mut roles = BTreeMap::<String, Role>::new();
    let mut found = Vec::new();
    for appeal in filed.iter().filter(|it| it.state.decision.is_none()) {
        let region = appeal.order.order.clone().unwrap_or_default().region;
        let role = match roles.get(&region) {
            Some(role) => *role,
            None => {
                let rule = region_rule(session, &region).await?;
                rule.unwrap_or_default().appeals_role()
            }
        };
        roles.insert(region, role);
        let decider = own.iter().find(|author| author.role == role);
        found.extend(decider.map(|decider| (appeal, decider)));
    }
    Ok(found)
}

fn heading(msg: Messages, appeal: &Filed) -> String {
    let order = appeal.order.order.clone().unwrap_or_default();
    msg.appeal_about(widgets::untrusted_str(&order.reason))
}

/// Who filed an appeal and when, the order that it contests, and its decision.
pub async fn described(
    desk: &Desk,
    session: &Session,
    appeal: &Filed,
) -> Result<Markup, DeskError> {
    let msg = desk.messages();
    let number = appeal.state.leaf_index;
    let order = appeal.order.order.clone().unwrap_or_default();
    let filer = &appeal.envelope.author;
    let receipts = authors::receipts(session, [filer.clone()]).await?;
    let names = AuthorNames::of(&session.chain, &receipts)?;
    let filed_ms = entries::fetch(session, number).await?.timestamp_ms;
    let authority = authors::name(session, &appeal.order.authority).await?;
    let status = terms::code_status(order.status()).in_language(msg.0);
    let decision = match &appeal.state.decision {
        None => fact("decision", "open", &html! { (msg.appeal_is_open()) }),
        Some(it) if it.granted => fact("decision", "granted", &html! { (msg.appeal_is_granted()) }),
        Some(_) => fact(
            "decision",
            "rejected",
            &html! { (msg.appeal_is_rejected()) },
        ),
    };
    let rows = [
        (
            msg.appeal_number(),
            fact("appeal", number, &html! { (number) }),
        ),
        (
            msg.filed_by(),
            html! { (untrusted(names.get(filer))) " · " (time(filed_ms)) },
        ),
        (
            msg.ordered_by(),
            html! {
                (untrusted(&authority)) " · " (status)
                @if let Some(effect) = &appeal.order.effect { " · " (time(effect.timestamp_ms)) }
            },
        ),
        (msg.region(), untrusted(&order.region)),
        (msg.legal_basis(), untrusted(&order.legal_basis)),
        (msg.decision(), decision),
    ];
    Ok(facts(&rows))
}

fn decision_form(msg: Messages, appeal: &Filed) -> Markup {
    let fields = html! {
        input type="hidden" name="appeal" value=(appeal.id);
        (field(&msg.decision(), &msg.decision_hint(), &html! {
            select name="granted" required {
                option value="" { (msg.choose()) }
                option value="yes" { (msg.grant_appeal()) }
                option value="no" { (msg.reject_appeal()) }
            }
        }))
        (file(msg, "document", &msg.reasons(), &msg.only_hash(), Need::Required))
        button { (msg.go_on()) }
    };
    widgets::form("/codes/decide", &fields)
}

/// The field into which a scanner types a pass.
pub fn pass_field(msg: Messages) -> Markup {
    let input = html! { input name=(PASS) autocomplete="off" spellcheck="false" required; };
    field(&msg.holder_pass(), &msg.holder_pass_hint(), &input)
}

/// The code in a form's [`pass_field`].
pub fn scanned_code(form: &Form) -> Result<Hash, DeskError> {
    health_code::parse(form.text(PASS)).map_err(|_| refusal::at(PASS, Messages::not_a_pass))
}

/// The order against which the holder of a scanned code can appeal.
async fn contested_order(session: &Session, code: &Hash) -> Result<Hash, DeskError> {
    if states::proven(session, &[code.0], 0).await? == [None] {
        return Err(refusal::at(PASS, Messages::code_was_never_issued));
    }
    let order = appeal::contested_order(session, code).await;
    order.map_err(|failure| match failure.kind() {
        FailureKind::NotFound => refusal::at(PASS, Messages::nothing_to_appeal),
        _ => failure.into(),
    })
}

/// Leads to the appeal of the holder whose pass was scanned.
pub async fn find_by_pass(desk: &Desk, form: &Form) -> Result<Reply, DeskError> {
    let code = scanned_code(form)?;
    let session = desk.current_session().await?;
    contested_order(&session, &code).await?;
    let id = appeal::of_code(&session, &code).await?;
    let id = id.ok_or_else(|| refusal::at(PASS, Messages::holder_has_not_appealed))?;
    Ok(Reply::Redirect(format!("/codes/appeal/{id}")))
}

/// Records an appeal against the order that last changed the scanned code.
pub async fn file_by_pass(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let (code, session) = (scanned_code(form)?, desk.current_session().await?);
    let order = contested_order(&session, &code).await?;
    let contested = states::order(&session, &order)
        .await?
        .0
        .and_then(|it| it.order);
    if let Some(why) = effect::without_appeal(&session, &contested.unwrap_or_default()).await? {
        return Err(DeskError::Message(why));
    }
    let statement = documents::save(&desk.folder, form.file("document")?)?.hash;
    let own = keys::authors(&session, &desk.keys()).await?;
    let author = own.into_iter().next();
    let author = author.ok_or_else(|| keys::no_key(Purpose::Author))?;
    // The review leaves the code out: whoever reads it on the screen could make the holder's pass.
    let shown = v1::Appeal {
        order_id: order.to_bytes(),
        statement_commitment: statement.to_bytes(),
        ..Default::default()
    };
    let proposal = Proposal::new(EntryKind::Appeal, canonical::encode(&shown), &author);
    let passphrases = confirmed(desk, &session, form, proposal).await?;
    let ours = desk.clone();
    let title = Bilingual::new("正在记录申诉", "Recording the appeal");
    let job = desk.jobs.start(JOB, title, async move |_| {
        let session = ours.connect().await?;
        let body = v1::Appeal {
            code: code.to_bytes(),
            ..shown
        };
        let signer = author.key.signer(&passphrases)?;
        let new = NewAppeal {
            body,
            visibility: default_visibility(EntryKind::Appeal),
            displace_appeals: false,
        };
        let status = appeal::appeal(&session, &signer, &new).await?;
        // Only an authority needs the code again, to correct it.
        let id = Hash::from_slice(&status.entry_id).filter(|_| author.role == Role::Authority);
        if let Some(id) = id {
            appellants::keep(&ours.folder, &id, &code)?;
        }
        Ok(Bilingual::new(
            Messages::CHINESE.appeal_is_filed(status.leaf_index),
            Messages::ENGLISH.appeal_is_filed(status.leaf_index),
        ))
    })?;
    job.wait_briefly().await;
    Ok(())
}

/// Records a decision.
pub async fn decide(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let granted = match form.text("granted") {
        "yes" => true,
        "no" => false,
        _ => return Err(refusal::at("granted", Messages::choose_decision)),
    };
    let session = desk.session().await?;
    let filed = [find(&session, form.text("appeal")).await?];
    let own = keys::authors(&session, &desk.keys()).await?;
    // If it is not this office's to decide, or decided already, the rules say so.
    let decider = to_decide(&session, &own, &filed).await?.pop();
    let decider = decider.map(|(_, decider)| decider).or(own.first()).cloned();
    let decider = decider.ok_or_else(|| keys::no_key(Purpose::Author))?;
    let decision = v1::Decision {
        appeal_id: filed[0].id.to_bytes(),
        granted,
        reasons_commitment: documents::save(&desk.folder, form.file("document")?)?
            .hash
            .to_bytes(),
        ..Default::default()
    };
    let msg = desk.messages();
    let outcome = if granted {
        msg.grant_appeal()
    } else {
        msg.reject_appeal()
    };
    let proposal = Proposal {
        facts: vec![(msg.decision(), html! { strong { (outcome) } })],
        ..Proposal::new(EntryKind::Decision, canonical::encode(&decision), &decider)
    };
    let passphrases = confirmed(desk, &session, form, proposal).await?;
    let ours = desk.clone();
    let title = Bilingual::new("正在记录处理结果", "Recording the decision");
    let job = desk.jobs.start(JOB, title, async move |_| {
        let session = ours.connect().await?;
        let signer = decider.key.signer(&passphrases)?;
        appeal::decide(&session, &signer, &decision).await?;
        Ok(Bilingual::new(
            "处理结果已记入账本。",
            "The decision is recorded.",
        ))
    })?;
    job.wait_briefly().await;
    Ok(())
}
