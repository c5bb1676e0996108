//! Journals for registrations and tests at places without a network.
//!
//! Each record is signed, linked to the previous one, and on disk before it is acknowledged.
//! Submitting a journal ([`sync`](mod@sync)) can be repeated safely. Records that the ledger's rules
//! reject are kept. The format is in [`cairn_ledger::apps::health_codes::intake`].

mod file;
pub mod sync;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::system;
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::apps::health_codes::intake::{Fact, Said};
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, RejectReason};
use ed25519_dalek::SigningKey;

pub use file::JournalFile;

/// A record that is on disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Appended {
    /// The record's number.
    pub record: u64,
    /// The health code in it.
    pub code: Hash,
}

/// Records a new health code for somebody who registers. It is valid for this number of days.
pub fn register(
    file: &mut JournalFile,
    station: &SigningKey,
    valid_days: u64,
) -> Result<Appended, Failure> {
    let code = Hash(system::random());
    let issue = v1::CodeIssue {
        region: file.journal.opened.region.clone(),
        codes: code.to_bytes(),
        valid_until_ms: system::now_ms() + valid_days * DAY_MS,
        ..Default::default()
    };
    let body = canonical::encode(&issue);
    append_fact(file, station, EntryKind::CodeIssue, body, code)
}

/// Records a test or check-in of a holder who is present.
pub fn test(file: &mut JournalFile, station: &SigningKey, code: Hash) -> Result<Appended, Failure> {
    let check_in = v1::CheckIn {
        region: file.journal.opened.region.clone(),
        codes: code.to_bytes(),
        observed_at_ms: system::now_ms(),
    };
    let body = canonical::encode(&check_in);
    append_fact(file, station, EntryKind::CheckIn, body, code)
}

fn append_fact(
    file: &mut JournalFile,
    station: &SigningKey,
    kind: EntryKind,
    body: Bytes,
    code: Hash,
) -> Result<Appended, Failure> {
    let record = file.journal.next;
    let fact = v1::IntakeFact {
        kind: kind.into(),
        body,
    };
    file.add(station, [Said::Fact(fact)])?;
    Ok(Appended { record, code })
}

/// Whether the ledger accepted a record.
pub fn is_accepted(fact: &Fact) -> bool {
    let settled = fact.settled.as_ref();
    settled.is_some_and(|settled| settled.reason() == RejectReason::Unspecified)
}

/// The health code in a record. Empty if the record is of an unknown kind.
pub fn code_of(fact: &v1::IntakeFact) -> Bytes {
    let codes = match fact.kind() {
        EntryKind::CodeIssue => canonical::decode(&fact.body).map(|b: v1::CodeIssue| b.codes),
        EntryKind::CheckIn => canonical::decode(&fact.body).map(|b: v1::CheckIn| b.codes),
        _ => Ok(Bytes::new()),
    };
    codes.unwrap_or_default()
}
