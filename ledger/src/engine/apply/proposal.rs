//! Reads a proposal and checks its entries as far as that needs no state.
//!
//! The result depends only on the chain and the payload, so a node may prepare it on another
//! thread. Signatures can be verified there too, for the edition that the block will probably have. If the block
//! needs another equation, `apply` verifies them again.
//!
//! An entry is recorded with the very bytes of the payload, which were found to be
//! canonical. Who is registered, and which entries were recorded before, is checked in `apply`.

use std::mem;

use bytes::Bytes;
use cairn_proto::v1;
use prost::Message as _;

use crate::chain::Chain;
use crate::crypto::ed25519::Equation;
use crate::data::admission::{self, Admitted};
use crate::edition::{Edition, TRANSACTIONS};
use crate::encoding::canonical;
use crate::engine::kinds;
use crate::entry;
use crate::hash::Hash;

/// The field number of `Proposal.certificate`.
const CERTIFICATE: u32 = 3;
/// The field number of `Proposal.entries`.
const ENTRIES: u32 = 4;
/// The field number of `Proposal.built_on`.
const BUILT_ON: u32 = 5;

/// A proposal that was read and checked.
#[derive(Debug, Clone, Default)]
pub struct Proposal {
    /// All fields except the entries.
    pub(super) fields: v1::Proposal,
    /// The entries that fit into a block.
    entries: Vec<ProposedEntry>,
    /// Whether any entry has values, even one that is invalid or does not fit.
    has_values: bool,
}

/// One entry of a proposal, after the checks without state.
#[derive(Debug, Clone)]
struct ProposedEntry {
    /// The canonical bytes of the `SignedEntry`.
    bytes: Bytes,
    /// The entry, if it is well-formed.
    parsed: Option<Admitted>,
    /// Whether its signatures are valid, if they were verified, and by which equation.
    verdict: Option<(Equation, bool)>,
}

/// Finds an entry among those that this node has admitted, so that it is not checked again.
pub type FindAdmitted<'a> = &'a dyn Fn(&v1::SignedEntry) -> Option<Admitted>;

impl Proposal {
    /// Reads the proposal in a committed payload. Bytes that are no canonical `Proposal` count as
    /// an empty one on every node, so a leader cannot stop the ledger with invalid bytes.
    pub fn read(chain: &Chain, payload: &Bytes, known: FindAdmitted<'_>) -> Proposal {
        let mut fields: v1::Proposal = canonical::decode_shared(payload).unwrap_or_default();
        let has_values = has_values(&fields);
        // A running ledger has no restart; only [`super::restart`] makes one.
        fields.restart = None;
        let entries = mem::take(&mut fields.entries).into_iter();
        let entries = entries.zip(canonical::elements(payload, ENTRIES));
        // Copied, because certificates are kept for long and would keep the whole payload in
        // memory.
        let apart = |found: v1::Checkpoint| v1::Checkpoint::decode(canonical::encode(&found)).ok();
        fields.certificate = fields.certificate.and_then(apart);
        let entries = parse(chain, entries, known);
        Proposal {
            fields,
            entries,
            has_values,
        }
    }

    /// Reads the proposal that a recorded block contains.
    pub fn of(chain: &Chain, mut fields: v1::Proposal) -> Proposal {
        let has_values = has_values(&fields);
        let entries = mem::take(&mut fields.entries).into_iter();
        let entries = entries.map(|signed| {
            let bytes = canonical::encode(&signed);
            (signed, bytes)
        });
        let entries = parse(chain, entries, &|_| None);
        Proposal {
            fields,
            entries,
            has_values,
        }
    }

    /// Verifies the signatures ahead of `apply`, for a block of this edition.
    pub fn verified_in(mut self, edition: impl Into<Edition>, chain: &Chain) -> Proposal {
        let equation = entry::equation_in(edition);
        let verdicts = self.verdicts(equation, chain);
        for (entry, is_valid) in self.entries.iter_mut().zip(verdicts) {
            entry.verdict = Some((equation, is_valid));
        }
        self
    }

    /// Takes all signatures as valid in a block of this edition. The caller must have verified them.
    pub fn trusted_in(mut self, edition: impl Into<Edition>) -> Proposal {
        let equation = entry::equation_in(edition);
        for entry in &mut self.entries {
            entry.verdict = Some((equation, true));
        }
        self
    }

    /// The entries that are well-formed and correctly signed in a block of this edition, each with its bytes.
    pub(super) fn admitted_in(&self, edition: Edition, chain: &Chain) -> Vec<(&Admitted, &Bytes)> {
        let verdicts = self.verdicts(entry::equation_in(edition), chain);
        let valid = self
            .entries
            .iter()
            .zip(verdicts)
            .filter(|(_, is_valid)| *is_valid);
        valid
            .filter_map(|(entry, _)| Some((entry.parsed.as_ref()?, &entry.bytes)))
            .collect()
    }

    /// Whether each entry's signatures are valid. Those without a verdict by this equation are verified in one batch.
    fn verdicts(&self, equation: Equation, chain: &Chain) -> Vec<bool> {
        let mut verdicts = vec![false; self.entries.len()];
        let mut positions = Vec::new();
        let mut unverified = Vec::new();
        for (position, entry) in self.entries.iter().enumerate() {
            match (&entry.parsed, entry.verdict) {
                (None, _) => {}
                (_, Some((used, is_valid))) if used == equation => verdicts[position] = is_valid,
                (Some(parsed), _) => {
                    positions.push(position);
                    unverified.push(parsed);
                }
            }
        }
        let computed = admission::verdicts(equation, chain, &unverified);
        for (position, verdict) in positions.into_iter().zip(computed) {
            verdicts[position] = verdict.is_ok();
        }
        verdicts
    }

    /// Programs that know only an edition without transactions cannot decode a proposal with values, and take it for
    /// an empty one. Every program must do the same, or a faulty leader could split the ledger.
    pub(super) fn is_readable_in(&self, edition: Edition) -> bool {
        !self.has_values || TRANSACTIONS.is_in(edition)
    }

    /// The certificate in the canonical bytes of a proposal, if it has one.
    pub fn certificate_in(payload: &Bytes) -> Option<v1::Checkpoint> {
        let found = canonical::elements(payload, CERTIFICATE).next()?;
        v1::Checkpoint::decode(found).ok()
    }

    /// The number of entries in the canonical bytes of a proposal.
    pub fn count_entries(payload: &Bytes) -> usize {
        canonical::elements(payload, ENTRIES).count()
    }

    /// The last proposal in the leader's log when it made this one: its log index and the hash of
    /// its bytes.
    pub fn built_on(payload: &Bytes) -> Option<(u64, Hash)> {
        let named = canonical::elements(payload, BUILT_ON).next()?;
        let named = v1::BuiltOn::decode(named).ok()?;
        Some((named.log_index, Hash::from_slice(&named.hash)?))
    }

    /// Keys of the map that its rules, or those of later blocks, will probably read.
    pub fn keys_to_read(&self) -> Vec<Hash> {
        let keys = |entry: &Admitted| {
            let kind = kinds::of(entry.envelope.kind())?;
            Some((kind.reads)(&entry.envelope.subject, entry.body()))
        };
        let admitted = self.entries.iter().flat_map(|entry| &entry.parsed);
        admitted.filter_map(keys).flatten().collect()
    }

    /// The newest certificate that the leader had.
    pub fn certificate(&self) -> Option<&v1::Checkpoint> {
        self.fields.certificate.as_ref()
    }
}

fn has_values(proposal: &v1::Proposal) -> bool {
    let mut entries = proposal.entries.iter().chain(&proposal.restart);
    entries.any(|entry| !entry.values.is_empty())
}

/// Checks the entries that fit into a block. A leader that proposes more only delays the rest.
fn parse(
    chain: &Chain,
    entries: impl Iterator<Item = (v1::SignedEntry, Bytes)>,
    known: FindAdmitted<'_>,
) -> Vec<ProposedEntry> {
    let limits = chain.limits();
    let mut room = limits.max_block_bytes as usize;
    let parse = |(signed, bytes): (v1::SignedEntry, Bytes)| {
        debug_assert_eq!(signed.encoded_len(), bytes.len());
        room = room.checked_sub(bytes.len())?;
        // A copy with the same id can have other signatures, another body or other values.
        let admitted = known(&signed).filter(|admitted| admitted.signed == signed);
        Some(ProposedEntry {
            bytes,
            verdict: admitted.as_ref().map(|admitted| (admitted.equation, true)),
            parsed: admitted.or_else(|| admission::parse(chain, signed).ok()),
        })
    };
    let entries = entries.take(limits.max_block_entries as usize);
    entries.map_while(parse).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::apps::evidence;
    use crate::apps::health_codes::code;
    use crate::data::map::map_key;
    use crate::testing::{self, Ledger};

    #[test]
    fn documents_and_the_codes_of_every_kind_that_lists_them_are_read_ahead() {
        let ledger = Ledger::new();
        let keys = |entry| Proposal::of(&ledger.chain, ledger.proposal(vec![entry])).keys_to_read();
        let document = map_key(evidence::NAMESPACE, &testing::document(1).0);
        assert_eq!(keys(ledger.evidence(1)), [document]);
        let (codes, mut listing) = ([[1; 32], [2; 32]], 0);
        for kind in kinds::all() {
            let mut fields = (kind.body)().fields.iter();
            let Some(field) = fields.find(|field| field.name == "codes") else {
                continue;
            };
            let mut body = Vec::new();
            prost::encoding::bytes::encode(field.tag, &codes.concat(), &mut body);
            let draft = entry::Draft {
                body: body.into(),
                ..ledger.draft(kind.kind, &[], &())
            };
            let expected = codes.map(|it| map_key(code::NAMESPACE, &it));
            assert_eq!(keys(ledger.compose(draft, testing::NOTARY, &[])), expected);
            listing += 1;
        }
        assert_eq!(listing, 3);
    }

    #[test]
    fn an_entrys_bytes_are_those_of_the_payload_and_what_its_message_encodes_to() {
        let ledger = Ledger::new();
        let mut garbled = ledger.evidence(3);
        garbled.body = Bytes::from_static(b"another body");
        let entries = vec![ledger.evidence(1), garbled, ledger.evidence(2)];
        let mut fields = ledger.proposal(entries.clone());
        let header = crate::data::records::header_at(&ledger.state, 0)
            .unwrap()
            .unwrap();
        fields.certificate = Some(ledger.certificate(header, &[0, 1, 2]));
        fields.checkpoint = true;
        let payload = canonical::encode(&fields);
        assert_eq!(Proposal::count_entries(&payload), 3);
        assert_eq!(Proposal::built_on(&payload), None);
        let built_on = v1::BuiltOn {
            log_index: 7,
            hash: Hash([9; 32]).to_bytes(),
        };
        let built = v1::Proposal {
            built_on: Some(built_on),
            ..fields.clone()
        };
        let built = Proposal::built_on(&canonical::encode(&built));
        assert_eq!(built, Some((7, Hash([9; 32]))));
        let read = Proposal::read(&ledger.chain, &payload, &|_| None);
        let of = Proposal::of(&ledger.chain, fields.clone());
        for (at, entry) in entries.iter().enumerate() {
            let bytes = &read.entries[at].bytes;
            assert_eq!(*bytes, canonical::encode(entry));
            assert_eq!(*bytes, of.entries[at].bytes);
            assert!(payload.as_ptr_range().contains(&bytes.as_ptr()), "a slice");
            assert_eq!(read.entries[at].parsed.is_some(), at != 1);
        }
        assert_eq!(read.certificate(), fields.certificate.as_ref());

        for garbage in [&payload[1..], &payload[..payload.len() - 1], b"garbage"] {
            let garbage = Bytes::copy_from_slice(garbage);
            let read = Proposal::read(&ledger.chain, &garbage, &|_| None);
            assert_eq!(read.fields, v1::Proposal::default());
            assert!(read.entries.is_empty());
        }
    }
}
