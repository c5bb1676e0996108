//! The recorded entries of a lottery, decoded.
//!
//! Whether an entry is in the log and correctly signed is checked before ([`crate::verify`]);
//! whether the rules accept it, in [`super::replay`].

use bytes::Bytes;
use cairn_proto::schema::Described;
use cairn_proto::v1::{self, EntryKind};
use prost::Message;

use crate::data::admission::Admitted;
use crate::encoding::canonical::{self, CanonicalError};
use crate::hash::Hash;

/// An entry of a lottery.
#[derive(Debug, Clone)]
pub struct Recorded {
    /// The entry's index in the log.
    pub leaf_index: u64,
    /// The entry's id: BLAKE3 of the envelope.
    pub id: Hash,
    /// Id of the author.
    pub author: Bytes,
    /// Ids of the co-signers.
    pub approvals: Vec<Bytes>,
    /// The envelope.
    pub envelope: v1::Envelope,
    /// The canonical bytes of the entry's content.
    pub body: Bytes,
    /// The entry's content.
    pub act: Act,
}

/// The content of an entry in a lottery's record.
#[derive(Debug, Clone)]
#[allow(missing_docs)]
pub enum Act {
    Open(Box<v1::LotteryOpen>),
    Chunk(v1::RosterChunk),
    Freeze(v1::RosterFreeze),
    Dice(v1::DiceRoll),
    Contribution(v1::SeedContribution),
    Round(v1::BeaconRound),
    Batch(v1::BatchResult),
    Certify(v1::LotteryCertify),
    Void(v1::LotteryVoid),
    Objection(v1::Objection),
    Ruling(v1::Ruling),
    Promotion(v1::Promotion),
    Correction(v1::RosterCorrection),
    Choices(v1::UnitChoices),
}

impl Recorded {
    /// Decodes an entry at this leaf. `id_of` returns the id of the author that signed with a key.
    /// `None` if the entry's kind does not belong into a lottery's record.
    pub fn of(
        leaf_index: u64,
        entry: &Admitted,
        id_of: impl Fn(&[u8]) -> Bytes,
    ) -> Result<Option<Recorded>, CanonicalError> {
        let act = Act::of(entry.envelope.kind(), entry.body())?;
        Ok(act.map(|act| Recorded {
            leaf_index,
            id: entry.id,
            author: id_of(entry.author_key()),
            approvals: entry.approvals().map(id_of).collect(),
            envelope: entry.envelope.clone(),
            body: entry.body().clone(),
            act,
        }))
    }
}

impl Act {
    pub(super) fn of(kind: EntryKind, body: &Bytes) -> Result<Option<Act>, CanonicalError> {
        fn read<M: Message + Default + Described>(body: &Bytes) -> Result<M, CanonicalError> {
            canonical::decode_shared(body)
        }
        Ok(Some(match kind {
            EntryKind::LotteryOpen => Act::Open(Box::new(read(body)?)),
            EntryKind::RosterChunk => Act::Chunk(read(body)?),
            EntryKind::RosterFreeze => Act::Freeze(read(body)?),
            EntryKind::DiceRoll => Act::Dice(read(body)?),
            EntryKind::SeedContribution => Act::Contribution(read(body)?),
            EntryKind::BeaconRound => Act::Round(read(body)?),
            EntryKind::BatchResult => Act::Batch(read(body)?),
            EntryKind::LotteryCertify => Act::Certify(read(body)?),
            EntryKind::LotteryVoid => Act::Void(read(body)?),
            EntryKind::Objection => Act::Objection(read(body)?),
            EntryKind::Ruling => Act::Ruling(read(body)?),
            EntryKind::Promotion => Act::Promotion(read(body)?),
            EntryKind::RosterCorrection => Act::Correction(read(body)?),
            EntryKind::UnitChoices => Act::Choices(read(body)?),
            _ => return Ok(None),
        }))
    }

    /// The document that the entry cites, or an empty hash.
    pub(super) fn document(&self) -> &[u8] {
        match self {
            Act::Dice(roll) => &roll.evidence_hash,
            Act::Certify(certificate) => &certificate.document_hash,
            Act::Void(void) => &void.evidence_hash,
            Act::Objection(objection) => &objection.document_hash,
            Act::Ruling(ruling) => &ruling.document_hash,
            Act::Correction(correction) => &correction.document_hash,
            Act::Choices(choices) => &choices.document_hash,
            _ => &[],
        }
    }
}
