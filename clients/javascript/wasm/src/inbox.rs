//! Signs and verifies the messages about drafts in the inbox. `inbox.ts` sends and fetches them.

use cairn_json::write;
use cairn_ledger::data::admission;
use cairn_ledger::data::inbox::{self, Content, Credential};
use cairn_ledger::engine::inbox_access::Denied;
use cairn_ledger::engine::outdated::{DraftSummary, Outdated};
use cairn_proto::v1::{self, DraftAction, SignaturePurpose};
use serde_json::json;
use wasm_bindgen::prelude::*;

use crate::ledger::Known;
use crate::offline::{add_signature, check_draft, draft, read};
use crate::{Answer, error_of, id, key};

/// A query that only the node of this member accepts, as JSON.
#[wasm_bindgen(js_name = inboxQuery)]
pub fn inbox_query(
    known: &Known,
    secret: &[u8],
    now_ms: f64,
    member: f64,
) -> Result<String, JsError> {
    let credential = Credential::own(Box::new(key(secret)?));
    let query = credential.query_at_member(&known.pinned.chain().id, now_ms as u64, member as u64);
    Ok(write::typed(&query?).to_string())
}

/// The request of `SendMessage` that shares a draft, as JSON.
#[wasm_bindgen(js_name = shareRequest)]
pub fn share_request(
    known: &Known,
    secret: &[u8],
    now_ms: f64,
    file: &str,
) -> Result<String, JsError> {
    let chain_id = &known.pinned.chain().id;
    let entry = read(file)?;
    check_draft(chain_id, &entry)?;
    let content = Content::Draft(v1::DraftMessage {
        entry: Some(entry),
        action: DraftAction::Share.into(),
        reason: String::new(),
    });
    let credential = Credential::own(Box::new(key(secret)?));
    let signed = credential.message(chain_id, now_ms as u64, content)?;
    inbox::open(chain_id, &signed).map_err(|error| {
        let reason = Denied::from(error.clone()).reason();
        let message = format!("not sent: {error}; send it as a file instead ({reason})");
        error_of("Refused", reason, message)
    })?;
    // Nodes limit the number of values in JSON, and the hex digits are one value.
    let message = hex::encode(&signed.message);
    let signature = write::typed(&signed.signature.unwrap_or_default());
    Ok(json!({ "message": { "message": message, "signature": signature } }).to_string())
}

/// The draft in a response of `GetMessage`, as JSON. Returns nothing for a message about something else. Fails if the
/// message is absent, invalid, or not the one with this id.
#[wasm_bindgen(js_name = openDraftMessage)]
pub fn open_draft_message(
    known: &Known,
    message_id: &str,
    response: &str,
) -> Result<Option<String>, JsError> {
    let chain = known.pinned.chain();
    let response = Answer::<v1::GetMessageResponse>::read(response)?.message;
    let message = inbox::open(&chain.id, &response.message.unwrap_or_default())?;
    if message.id != id("the message's id", message_id)? {
        return Err(JsError::new("the node sent another message"));
    }
    let Content::Draft(content) = message.content else {
        return Ok(None);
    };
    let action = content.action();
    let entry = content.entry.unwrap_or_default();
    check_draft(&chain.id, &entry)?;
    let admitted = admission::admit(chain, entry.clone())?;
    if action == DraftAction::Withdraw && admitted.author_key() != message.sender_key {
        return Err(JsError::new("only a draft's author can withdraw it"));
    }
    let approvers = approvals(&entry).map(|approval| hex::encode(&approval.public_key));
    let shown = json!({
        "senderKey": hex::encode(&message.sender_key),
        "sentMs": message.sent_ms,
        "isShared": action == DraftAction::Share,
        "isWithdrawal": action == DraftAction::Withdraw,
        "entryId": admitted.id.to_string(),
        "authorKey": hex::encode(&admitted.envelope.author),
        "notAfterMs": admitted.envelope.not_after_ms,
        "approverKeys": Vec::from_iter(approvers),
        "file": draft(&entry),
    });
    Ok(Some(shown.to_string()))
}

/// The reason and the message of the refusal, if a withdrawal by the author with this id stops the draft. Otherwise
/// nothing.
#[wasm_bindgen(js_name = refusalOfWithdrawn)]
pub fn refusal_of_withdrawn(file: &str, author: &str) -> Result<Vec<String>, JsError> {
    let author = id("the author's id", author)?;
    let withdrawn = Outdated::Withdrawn;
    let summary = DraftSummary::of(&read(file)?);
    if summary.is_some_and(|summary| !summary.is_stopped_by(withdrawn, &author.0)) {
        return Ok(Vec::new());
    }
    let reason = withdrawn.reason();
    Ok(vec![reason.to_owned(), format!("{withdrawn} ({reason})")])
}

/// The draft file as its author signed it.
#[wasm_bindgen(js_name = withoutApprovals)]
pub fn without_approvals(file: &str) -> Result<String, JsError> {
    let mut entry = read(file)?;
    let is_author = |signature: &v1::Signature| signature.purpose() == SignaturePurpose::Author;
    entry.signatures.retain(is_author);
    Ok(draft(&entry))
}

/// The draft file with the approval by this key from another `copy` of the draft.
#[wasm_bindgen(js_name = withApproval)]
pub fn with_approval(file: &str, copy: &str, approver_key: &str) -> Result<String, JsError> {
    let mut entry = read(file)?;
    let copy = read(copy)?;
    let approver_key = id("the approver's key", approver_key)?;
    for approval in approvals(&copy).filter(|approval| approval.public_key == approver_key.0[..]) {
        add_signature(&mut entry, approval.clone());
    }
    Ok(draft(&entry))
}

fn approvals(entry: &v1::SignedEntry) -> impl Iterator<Item = &v1::Signature> {
    let signatures = entry.signatures.iter();
    signatures.filter(|signature| signature.purpose() == SignaturePurpose::Approval)
}
