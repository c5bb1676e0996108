//! Shows one recorded entry, which is proven to be in the log.

use std::path::Path;

use bytes::Bytes;
use cairn_audit::missing::Missing;
use cairn_audit::values::{Recorded, Values, ValuesNow};
use cairn_client::authors::{self, AuthorNames};
use cairn_client::failure::FailureKind;
use cairn_client::ids::EntryKey;
use cairn_client::json::entry::EntryFacts;
use cairn_client::json::proof::Facts;
use cairn_client::session::{Session, rejected};
use cairn_client::submit::reject_reason;
use cairn_client::{entries, json};
use cairn_ledger::apps::kv::recorded;
use cairn_ledger::data::records::erased::has_restricted_values;
use cairn_ledger::data::transaction;
use cairn_ledger::verify::facts::NotShown;
use cairn_ledger::verify::{self, VerifiedEntry};
use cairn_proto::v1;
use serde_json::Value;

use super::writes;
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
    pub fn of(names: &AuthorNames, entry: &VerifiedEntry, body: &Bytes) -> EntryView {
        let envelope = &entry.envelope;
        let says = match envelope.kind() {
            v1::EntryKind::Transaction => recorded::writes(envelope, body, &[])
                .as_deref()
                .map(writes::of_receipt),
            _ => fields::of_body(envelope, body),
        };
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
                _ if has_restricted_values(envelope) => "public, with restricted values",
                _ => "restricted",
            },
            body_len: envelope.body_len,
            body_hash: hex::encode(&envelope.body_hash),
            signers: entry.signers.iter().map(signer).collect(),
            says,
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
    values: Option<ValuesNow>,
    author_id: Bytes,
    height: u64,
    timestamp_ms: u64,
    certificate: Certificate,
}

impl RecordedEntryView {
    /// Adds to the facts of the receipt what the receipt does not contain.
    fn json(&self, mut facts: Value) -> Value {
        self.entry.add_signer_names(&mut facts);
        facts["author_id"] = hex::encode(&self.author_id).into();
        facts["height"] = self.height.into();
        facts["timestamp_ms"] = self.timestamp_ms.into();
        if let Some(leaf_index) = self.missing.and_then(Missing::erased_by) {
            facts["erased_by_leaf"] = leaf_index.into();
        }
        facts
    }

    fn table(&self) -> Vec<(String, String)> {
        let mut lines = Vec::from_iter(self.values.iter().flat_map(versions::standing));
        lines.extend(self.entry.table());
        let missing = self.missing.map(Failure::from);
        lines.extend(missing.map(|missing| line("", exit::message(&missing))));
        let height = count(self.height);
        let time = timestamp(self.timestamp_ms);
        lines.push(line(
            "block",
            format!("{height} of {time} (ledger time), as reported by the node"),
        ));
        lines.extend(self.certificate.summary());
        lines
    }
}

/// Fetches and verifies the receipt with the earliest date. If there is none because the entry was rejected, the
/// failure says so.
pub async fn receipt(
    session: &Session,
    key: EntryKey,
) -> Result<(v1::Receipt, VerifiedEntry), Failure> {
    let (failure, id) = match (session.earliest_receipt(key).await, key) {
        (Err(failure), EntryKey::Id(id)) if failure.kind() == FailureKind::NotFound => {
            (failure, id)
        }
        (result, _) => return result,
    };
    Err(match session.entry_status(&id).await {
        Ok(status) if status.state() == v1::EntryState::Rejected => failure.map(|message| {
            let reason = reject_reason(status.reason());
            format!(
                "{message}; the node reports that the rules rejected it ({reason}), so it has no \
                 receipt. To prove that: cairn entry list --rejected --subject {id}"
            )
        }),
        _ => failure,
    })
}

/// Shows an entry. If requested, writes its body to a file, or the value at `position` of a transaction.
pub async fn get(
    global: &Global,
    session: &Session,
    key: EntryKey,
    body_out: Option<&Path>,
    position: Option<u16>,
) -> Result<(), Failure> {
    let (receipt, verified) = receipt(session, key).await?;
    let envelope = &verified.envelope;
    let found = entries::fetch(session, verified.leaf_index).await?;
    let signed = v1::SignedEntry {
        envelope: receipt.envelope.clone(),
        ..found.entry.unwrap_or_default()
    };
    let body_shown = envelope.body_len == 0 || !signed.body.is_empty();
    let missing = if body_shown {
        verify::receipt(&session.chain, &receipt, Some(&signed.body)).map_err(rejected)?;
        None
    } else {
        Some(Missing::of(session, &verified.id, envelope).await?)
    };
    transaction::check_served(envelope, &signed.body, &signed.values)
        .map_err(|error| Failure::invalid_proof(format!("entry {}: {error}", verified.id)))?;
    let recorded = [Recorded::at_leaf(envelope, &signed, verified.leaf_index)];
    let mut prover = Values::new(session);
    let mut values = prover.of(&recorded).await?;
    prover.explain_missing(&recorded, &mut values).await?;
    let values = values.pop().flatten();
    if let Some(path) = body_out {
        if let Some(missing) = missing {
            return Err(missing.into());
        }
        let content = match position {
            Some(position) => value_at(&signed, values.as_ref(), position)?,
            None => &signed.body,
        };
        let written_kind = position.map_or(envelope.kind(), |_| v1::EntryKind::NamedValue);
        let is_body = |old: &Vec<u8>| {
            old == content
                || cairn_client::sign::check_format(written_kind, &old.clone().into()).is_ok()
        };
        if result_file::replaced_content(path)?.is_some_and(|old| !is_body(&old)) {
            cairn_client::result_kind::expect_replaceable(path, &[])?;
        }
        result_file::write(
            path,
            content,
            envelope.visibility() != v1::Visibility::Public,
        )?;
    }
    let keys = verified.signers.iter().map(|(key, _)| key.clone());
    let names = AuthorNames::of(&session.chain, &authors::receipts(session, keys).await?)?;
    let mut entry = EntryView::of(&names, &verified, &signed.body);
    let mut facts = Facts::Entry(EntryFacts::of(&verified, &signed.body)).on_ledger(&session.chain);
    if let Some(values) = &values {
        add_values(&mut facts, &recorded[0], values);
        if envelope.kind() == v1::EntryKind::Transaction {
            entry.says = Some(writes::with_standings(values));
        }
    }
    note_unproven(&prover);
    let view = RecordedEntryView {
        entry,
        missing,
        values,
        author_id: prover.author_id(&envelope.author).await?,
        height: found.height,
        timestamp_ms: found.timestamp_ms,
        certificate: Certificate::of(&verified.checkpoint),
    };
    let json = view.json(facts);
    output::print(global, &json, |_| view.table());
    Ok(())
}

/// The signed bytes of one value of a transaction.
fn value_at<'a>(
    entry: &'a v1::SignedEntry,
    values: Option<&ValuesNow>,
    position: u16,
) -> Result<&'a Bytes, Failure> {
    let index = usize::from(position);
    let write = values.and_then(|values| values.writes.get(index));
    let Some((value, write)) = entry.values.get(index).zip(write) else {
        return Err(Failure::usage(format!(
            "the entry is not a transaction with a write at position {position}"
        )));
    };
    write
        .missing
        .map_or(Ok(value), |missing| Err(missing.into()))
}

/// Adds to the facts of a receipt what is proven besides about its values.
fn add_values(facts: &mut Value, entry: &Recorded<'_>, values: &ValuesNow) {
    if let (Some(facts), Value::Object(more)) = (facts.as_object_mut(), values.facts(entry)) {
        facts.extend(more);
    }
    let is_shown = |key: &Value| {
        key == NotShown::TransactionValues.key()
            || (key == NotShown::LaterVersions.key() && values.as_of_ms.is_some())
    };
    if let Some(not_shown) = facts["not_shown"].as_array_mut() {
        not_shown.retain(|one| !is_shown(&one["key"]));
    }
}

/// Says why it is unknown whether values still hold.
pub fn note_unproven(values: &Values<'_>) {
    if let Some(failure) = values.unproven() {
        output::note(format_args!(
            "note: no node proved the latest versions, so values may have been replaced: {failure}"
        ));
    }
}
