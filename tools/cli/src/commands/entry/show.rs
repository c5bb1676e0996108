//! Shows one recorded entry, which is proven to be in the log.

use std::path::Path;

use bytes::Bytes;
use cairn_audit::missing::Missing;
use cairn_audit::values::{ValueNow, Values};
use cairn_client::authors::{self, AuthorNames};
use cairn_client::failure::FailureKind;
use cairn_client::ids::EntryKey;
use cairn_client::session::{Session, rejected};
use cairn_client::submit::reject_reason;
use cairn_client::{entries, json};
use cairn_ledger::verify::facts::NotShown;
use cairn_ledger::verify::{self, VerifiedEntry};
use cairn_proto::v1;
use serde_json::Value;

use crate::certificate::Certificate;
use crate::exit::{self, Failure};
use crate::global::Global;
use crate::output::{self, count, line, timestamp};
use crate::{fields, result_file, versions};

/// A verified entry, as a table shows it.
#[derive(Debug)]
pub struct EntryView {
    entry_id: String,
    leaf_index: u64,
    kind: String,
    /// The subject in hex, or an empty string.
    subject: String,
    visibility: &'static str,
    body_len: u64,
    body_hash: String,
    /// The author and the co-signers.
    signers: Vec<Signer>,
    /// The fields of the body.
    says: Option<String>,
}

/// A verified signature.
#[derive(Debug)]
struct Signer {
    /// "author" or "approval".
    purpose: &'static str,
    /// The signer's registered name, or an empty string.
    name: String,
    public_key: String,
}

impl EntryView {
    /// Converts a verified entry. `body` is its verified body, or empty.
    pub fn of(names: &AuthorNames, entry: &VerifiedEntry, body: &[u8]) -> EntryView {
        let envelope = &entry.envelope;
        let signer = |(key, purpose): &(Bytes, v1::SignaturePurpose)| Signer {
            purpose: match purpose {
                v1::SignaturePurpose::Approval => "approval",
                _ => "author",
            },
            name: names.get(key).to_owned(),
            public_key: hex::encode(key),
        };
        EntryView {
            entry_id: entry.id.to_string(),
            leaf_index: entry.leaf_index,
            kind: kind_label(envelope.kind()),
            subject: hex::encode(&envelope.subject),
            visibility: match envelope.visibility() {
                v1::Visibility::Public => "public",
                _ => "restricted",
            },
            body_len: envelope.body_len,
            body_hash: hex::encode(&envelope.body_hash),
            signers: entry.signers.iter().map(signer).collect(),
            says: fields::of_body(envelope, body),
        }
    }

    /// Adds `name` to each of the `signers` in the facts of this entry.
    pub fn add_signer_names(&self, facts: &mut Value) {
        for (index, signer) in self.signers.iter().enumerate() {
            facts["signers"][index]["name"] = signer.name.as_str().into();
        }
    }

    /// The entry, as lines of a table.
    pub fn table(&self) -> Vec<(String, String)> {
        let mut lines = vec![
            line("entry", &self.entry_id),
            line("leaf", self.leaf_index),
            line("kind", &self.kind),
        ];
        if !self.subject.is_empty() {
            lines.push(line("about", &self.subject));
        }
        lines.extend(self.says.as_ref().map(|says| line("says", says)));
        let (len, visibility) = (count(self.body_len), self.visibility);
        let body = format!("{len} bytes, {visibility}, BLAKE3 {}", self.body_hash);
        lines.push(line("body", body));
        let signer = |s: &Signer| format!("{} {} ({})", s.name, s.public_key, s.purpose);
        let signers: Vec<_> = self.signers.iter().map(signer).collect();
        lines.push(line("signed by", signers.join("\n")));
        lines
    }
}

/// Formats a kind such as `ENTRY_KIND_ROSTER_CHUNK` as `roster chunk`.
pub fn kind_label(kind: v1::EntryKind) -> String {
    json::words::kind_word(kind).replace('-', " ")
}

#[derive(Debug)]
struct RecordedEntryView {
    entry: EntryView,
    missing: Option<Missing>,
    value: Option<ValueNow>,
    height: u64,
    timestamp_ms: u64,
    certificate: Certificate,
}

impl RecordedEntryView {
    /// Adds to the facts of the receipt what the receipt does not contain.
    fn json(&self, mut facts: Value) -> Value {
        self.entry.add_signer_names(&mut facts);
        facts["height"] = self.height.into();
        facts["timestamp_ms"] = self.timestamp_ms.into();
        if let Some(leaf_index) = self.missing.and_then(Missing::erased_by) {
            facts["erased_by_leaf"] = leaf_index.into();
        }
        facts
    }

    fn table(&self) -> Vec<(String, String)> {
        let mut lines = Vec::from_iter(self.value.iter().flat_map(versions::standing));
        lines.extend(self.entry.table());
        let missing = self.missing.map(Failure::from);
        lines.extend(missing.map(|missing| line("", exit::message(&missing))));
        let height = count(self.height);
        let time = timestamp(self.timestamp_ms);
        lines.push(line(
            "block",
            format!("{height} of {time} (ledger time), as the node says"),
        ));
        lines.extend(self.certificate.summary());
        lines
    }
}

/// Fetches and verifies a receipt. If there is none because the entry was rejected, the failure says so.
pub async fn receipt(
    session: &Session,
    key: EntryKey,
) -> Result<(v1::Receipt, VerifiedEntry), Failure> {
    let (failure, id) = match (session.receipt(key).await, key) {
        (Err(failure), EntryKey::Id(id)) if failure.kind() == FailureKind::NotFound => {
            (failure, id)
        }
        (result, _) => return result,
    };
    Err(match session.entry_status(&id).await {
        Ok(status) if status.state() == v1::EntryState::Rejected => failure.map(|message| {
            let reason = reject_reason(status.reason());
            format!(
                "{message}; the node says that the rules rejected it ({reason}), so it has no \
                 receipt. To prove that: cairn entry list --rejected --subject {id}"
            )
        }),
        _ => failure,
    })
}

/// Shows an entry, and writes its body to a file if requested.
pub async fn get(
    global: &Global,
    session: &Session,
    key: EntryKey,
    body_out: Option<&Path>,
) -> Result<(), Failure> {
    let (receipt, verified) = receipt(session, key).await?;
    let found = entries::fetch(session, verified.leaf_index).await?;
    let signed = found.entry.unwrap_or_default();
    let body_shown = verified.envelope.body_len == 0 || !signed.body.is_empty();
    let missing = if body_shown {
        verify::receipt(&session.chain, &receipt, Some(&signed.body)).map_err(rejected)?;
        None
    } else {
        Some(Missing::of(session, &verified.id, &verified.envelope).await?)
    };
    if let Some(path) = body_out {
        if let Some(missing) = missing {
            return Err(missing.into());
        }
        let is_public = verified.envelope.visibility() == v1::Visibility::Public;
        result_file::write(path, &signed.body, !is_public)?;
    }
    let keys = verified.signers.iter().map(|(key, _)| key.clone());
    let names = AuthorNames::of(&session.chain, &authors::receipts(session, keys).await?)?;
    let mut values = Values::new(session);
    let value = values
        .of_one(&verified.envelope, verified.leaf_index)
        .await?;
    note_unproven(&values);
    let view = RecordedEntryView {
        entry: EntryView::of(&names, &verified, &signed.body),
        missing,
        value,
        height: found.height,
        timestamp_ms: found.timestamp_ms,
        certificate: Certificate::of(&verified.checkpoint),
    };
    let facts = facts(&verified, &signed.body, view.value.as_ref());
    let json = view.json(json::proof::on_ledger(&session.chain, facts));
    output::print(global, &json, |_| view.table());
    Ok(())
}

/// The facts of the receipt, with what is proven besides about its value.
fn facts(entry: &VerifiedEntry, body: &Bytes, value: Option<&ValueNow>) -> Value {
    let mut facts = json::proof::entry(entry, body);
    if let Some(value) = value {
        facts[json::kv::KEY] = value.facts(body);
        if let (Some(_), Some(not_shown)) = (&value.latest, facts["not_shown"].as_array_mut()) {
            not_shown.retain(|one| one["key"] != NotShown::LaterVersions.key());
        }
    }
    facts
}

/// Says why it is unknown whether values still hold.
pub fn note_unproven(values: &Values<'_>) {
    if let Some(failure) = values.unproven() {
        output::note(format_args!(
            "note: no node proved the latest versions, so values may have been replaced: {failure}"
        ));
    }
}
