//! What the public record of a lottery contains. Nodes and clients assemble the same record with these functions.
//!
//! [`others`](super::others) says which states of other lotteries the record of an earlier edition has.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};

use super::attempt_key;
use crate::data::disclosure::is_in_lottery_record;
use crate::encoding::canonical;
use crate::hash::{self, Hash};

/// The kind of an entry, if the entry belongs to the record. This is a fast check before verification. An entry that
/// is wrongly skipped is reported as missing later.
pub fn kind_of(signed: &v1::SignedEntry, lottery_id: &Hash) -> Option<EntryKind> {
    let envelope: v1::Envelope = canonical::decode(&signed.envelope).ok()?;
    let kind = envelope.kind();
    let belongs = match kind {
        EntryKind::LotteryOpen => hash::plain(&signed.envelope) == *lottery_id,
        _ => is_in_lottery_record(kind) && envelope.subject == lottery_id.as_bytes().as_slice(),
    };
    belongs.then_some(kind)
}

/// The kind of an entry whose body a node has withheld. Nodes of earlier releases admitted restricted entries of a
/// lottery, and the draw cannot be repeated without them.
pub fn withheld_kind(signed: &v1::SignedEntry) -> Option<EntryKind> {
    let envelope: v1::Envelope = canonical::decode(&signed.envelope).unwrap_or_default();
    let is_withheld = envelope.visibility() != v1::Visibility::Public && signed.body.is_empty();
    is_withheld.then(|| envelope.kind())
}

/// The keys of the voided attempts in [`ATTEMPT_NAMESPACE`](super::ATTEMPT_NAMESPACE), oldest first.
pub fn attempt_keys(lottery_id: &Hash, lottery: &v1::LotteryState) -> Vec<Bytes> {
    let key = |void: &v1::AttemptVoid| attempt_key(lottery_id, void.attempt).into();
    lottery.voids.iter().map(key).collect()
}

/// The ids of the notary, the registrar, the institute and the organiser. The record proves their names, also if they
/// have not signed an entry yet.
pub fn offices(lottery: &v1::LotteryState, rules: &v1::LotteryOpen) -> [Bytes; 4] {
    [
        &rules.notary,
        &rules.registrar,
        &rules.institute,
        &lottery.organiser,
    ]
    .map(Bytes::clone)
}
