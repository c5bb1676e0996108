//! A ledger of edition 10, and short ways to write to its registers and to read them.

use super::*;

/// An author whose approver is [`NOTARY`].
pub(super) const LAB: u8 = 20;

pub(super) fn author(n: u8, approver: Bytes) -> v1::Author {
    v1::Author {
        public_key: public(n),
        name: format!("author {n}"),
        role: v1::Role::Institute.into(),
        approver,
        ..Default::default()
    }
}

pub(super) fn genesis_with(rules_version: u32, author: v1::Author) -> v1::Genesis {
    let mut genesis = with_offices().genesis;
    genesis.rules_version = rules_version;
    genesis.limits.as_mut().unwrap().max_entry_bytes = 1 << 20;
    genesis.authors.push(author);
    genesis
        .authors
        .sort_by(|a, b| a.public_key.cmp(&b.public_key));
    genesis
}

pub(super) fn edition_10() -> Ledger {
    let genesis = genesis_with(10, author(LAB, public(NOTARY)));
    Ledger::of(Chain::from_bytes(&canonical::encode(&genesis)).unwrap())
}

/// A value, and the version that it is to become.
#[derive(Clone)]
pub(super) struct Row {
    pub put: Put,
    pub version: u64,
}

pub(super) fn public_row(name: &str, version: u64, text: &str) -> Row {
    let put = Put {
        name: name.to_owned(),
        ..value(text, true)
    };
    Row { put, version }
}

pub(super) fn restricted_row(name: &str, version: u64, text: &str) -> Row {
    let mut row = public_row(name, version, text);
    row.put.is_public = false;
    row
}

/// The first versions of so many public names.
pub(super) fn numbered_rows(count: usize) -> Vec<Row> {
    let row = |n| public_row(&format!("name {n}"), 1, &format!("value {n}"));
    (0..count).map(row).collect()
}

pub(super) fn prepared(ledger: &Ledger, author: u8, rows: &[Row]) -> Vec<Prepared> {
    let key = key(author);
    let author_id = Hash::from_slice(&public(author)).unwrap();
    let writer = Writer::new(ledger.chain.id, author_id, &key);
    let prepare = |row: &Row| writer.prepare(&row.put, row.version).unwrap();
    rows.iter().map(prepare).collect()
}

pub(super) fn transaction_draft(ledger: &Ledger, author: u8, rows: &[Row]) -> Draft {
    transaction(prepared(ledger, author, rows))
}

pub(super) fn named_value_draft(ledger: &Ledger, author: u8, row: &Row) -> Draft {
    let draft = row
        .put
        .draft(&ledger.chain.id, &public(author), &key(author), row.version);
    draft.unwrap()
}

/// Gives the draft a nonce and an expiry, and signs it.
pub(super) fn signed(ledger: &Ledger, draft: Draft, by: u8, approvers: &[u8]) -> v1::SignedEntry {
    let fresh = ledger.draft(draft.kind, &[], &());
    let draft = Draft {
        nonce: fresh.nonce,
        not_after_ms: fresh.not_after_ms,
        ..draft
    };
    ledger.compose(draft, by, approvers)
}

/// A transaction of [`HEALTH`].
pub(super) fn transaction_of(ledger: &Ledger, rows: &[Row]) -> v1::SignedEntry {
    signed(ledger, transaction_draft(ledger, HEALTH, rows), HEALTH, &[])
}

/// A `NAMED_VALUE` of [`HEALTH`].
pub(super) fn named_value_of(ledger: &Ledger, row: &Row) -> v1::SignedEntry {
    signed(ledger, named_value_draft(ledger, HEALTH, row), HEALTH, &[])
}

/// Records a transaction of [`HEALTH`], which must be accepted.
#[track_caller]
pub(super) fn record(ledger: &mut Ledger, rows: &[Row]) -> v1::SignedEntry {
    let entry = transaction_of(ledger, rows);
    ledger.submit(entry.clone()).unwrap();
    entry
}

/// The value under a name of [`HEALTH`] in a transaction.
pub(super) fn value_in(entry: &v1::SignedEntry, name: &str) -> ValueId {
    let name_hash = name_hash(&public(HEALTH), name);
    let writes = crate::data::transaction::writes(&entry.body).unwrap();
    let position = writes
        .iter()
        .position(|write| write.name_hash == name_hash.0[..]);
    ValueId {
        entry_id: id(entry),
        position: position.unwrap() as u16,
    }
}

pub(super) fn of_values(ids: &[ValueId]) -> v1::BodyErasure {
    v1::BodyErasure {
        values: ids.iter().flat_map(|id| id.to_bytes()).collect(),
        ..Default::default()
    }
}

pub(super) fn of_entry(entry: &v1::SignedEntry) -> v1::BodyErasure {
    v1::BodyErasure {
        entry_ids: id(entry).to_bytes(),
        ..Default::default()
    }
}

/// Of all entries of this kind so far.
pub(super) fn of_kind(ledger: &Ledger, kind: EntryKind) -> v1::BodyErasure {
    v1::BodyErasure {
        kind: kind.into(),
        through_height: ledger.tip().header.height,
        before_ms: ledger.now + 1,
        ..Default::default()
    }
}

pub(super) fn erase(ledger: &mut Ledger, erasure: v1::BodyErasure) -> Result<u64, RejectReason> {
    let erasure = v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        ..erasure
    };
    let draft = ledger.draft(EntryKind::BodyErasure, &[], &erasure);
    ledger.submit(ledger.compose(draft, NOTARY, &[GOVERNMENT]))
}

pub(super) fn by_members(
    ledger: &Ledger,
    kind: EntryKind,
    subject: &[u8],
    body: &impl prost::Message,
) -> v1::SignedEntry {
    ledger.compose(
        ledger.draft(kind, subject, body),
        OFFICES[0],
        &OFFICES[1..3],
    )
}

pub(super) fn rekey(ledger: &Ledger, author: u8, new_key: u8) -> v1::SignedEntry {
    let body = v1::AuthorRekey {
        author: public(author),
        public_key: public(new_key),
    };
    by_members(ledger, EntryKind::AuthorRekey, &body.author, &body)
}

/// The proof of all versions under a name, under a new checkpoint.
pub(super) fn proof_of(ledger: &mut Ledger, author: u8, name: &str, bodies: Bodies) -> v1::KvProof {
    let checkpoint = ledger.checkpoint(&[0, 1, 2]);
    let read = |source: Source<'_>| source.proof(public(author), name.to_owned(), PAGE_VERSIONS);
    source(ledger, &checkpoint, bodies, read).unwrap()
}

/// The verified values under a name of [`HEALTH`], as an auditor gets them.
pub(super) fn history(ledger: &mut Ledger, name: &str) -> String {
    let proof = proof_of(ledger, HEALTH, name, Bodies::All);
    shown(&verify::kv(&ledger.chain, &proof).unwrap()).join(" ")
}

pub(super) fn contains(bytes: &[u8], part: impl AsRef<[u8]>) -> bool {
    let part = part.as_ref();
    bytes.windows(part.len()).any(|window| window == part)
}

/// Whether any record of the state has this text.
pub(super) fn is_stored(ledger: &Ledger, text: &str) -> bool {
    ledger
        .state
        .pairs()
        .values()
        .any(|record| contains(record, text))
}
