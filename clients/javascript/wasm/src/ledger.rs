//! A ledger as clients know it: its genesis, and the members that follow from it.

use std::sync::Arc;

use cairn_json::{lottery_rules, newer, read, words};
use cairn_ledger::apps::health_codes::code::erasures;
use cairn_ledger::apps::kv::guessable;
use cairn_ledger::chain::{Chain, NEWEST_RULES};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::header;
use cairn_ledger::edition::{LINEARIZABLE_READS, TRANSACTIONS};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds::chosen_visibility;
use cairn_ledger::entry::{self, Draft, again, draft_lifetime, draft_mark};
use cairn_ledger::runtime::idempotency;
use cairn_ledger::verify::pinned::Pinned;
use cairn_ledger::verify::{VerifiedEntry, VerifiedValue};
use cairn_ledger::{hash, verify};
use cairn_proto::v1::{self, EntryKind, RejectReason};
use serde_json::json;
use wasm_bindgen::prelude::*;

use crate::offline::draft;
use crate::{Answer, error_of, id, key, object, unproven};

/// A ledger that is pinned.
#[wasm_bindgen]
pub struct Known {
    pub(crate) pinned: Pinned,
    /// The edition of the rules in the newest checkpoint that was verified.
    edition: Option<u32>,
}

/// An entry that is to be signed.
#[wasm_bindgen]
pub struct Wanted {
    pub(crate) draft: Draft,
    lifetime_ms: u64,
    pub(crate) author: ed25519_dalek::SigningKey,
    approvers: Vec<ed25519_dalek::SigningKey>,
}

#[wasm_bindgen]
impl Known {
    /// From a node's answer with the genesis, which must be that of `chain_id`.
    #[wasm_bindgen(constructor)]
    pub fn new(answer: &str, chain_id: &str) -> Result<Known, JsError> {
        let pinned = id("the chain id", chain_id)?;
        let answer = Answer::<v1::GetGenesisResponse>::read(answer)?;
        let chain = Chain::from_bytes(&answer.message.genesis);
        let chain = chain.map_err(|why| answer.unproven(&why, newer::of_genesis(&why)))?;
        if chain.id != pinned {
            let found = chain.id;
            let message = format!("the node serves the ledger {found}, but you pinned {pinned}");
            return Err(answer.unproven(message, false));
        }
        Ok(Known {
            edition: Some(chain.genesis.rules_version).filter(|first| *first == NEWEST_RULES),
            pinned: Pinned::new(Arc::new(chain)),
        })
    }

    /// The ledger's name.
    #[wasm_bindgen(getter)]
    pub fn name(&self) -> String {
        self.pinned.chain().genesis.name.clone()
    }

    /// The newest epoch of members that is known.
    #[wasm_bindgen(getter)]
    pub fn epoch(&self) -> f64 {
        self.pinned.epochs().newest().epoch as f64
    }

    /// Whether the edition of the rules is known, on which the defaults of a lottery depend.
    #[wasm_bindgen(getter, js_name = hasEdition)]
    pub fn has_edition(&self) -> bool {
        self.edition.is_some()
    }

    /// Whether the ledger is known to have transactions. Then all of its nodes know `min_tree_size`.
    #[wasm_bindgen(getter, js_name = hasTransactions)]
    pub fn has_transactions(&self) -> bool {
        self.edition
            .is_some_and(|edition| TRANSACTIONS.is_in(edition))
    }

    /// Whether the ledger is known to have linearizable reads. Then all of its nodes know the field `local`.
    #[wasm_bindgen(getter, js_name = hasLinearizableReads)]
    pub fn has_linearizable_reads(&self) -> bool {
        self.edition
            .is_some_and(|edition| LINEARIZABLE_READS.is_in(edition))
    }

    /// Notes the edition of a verified response. Returns whether that edition predates linearizable reads, although the
    /// ledger is known to have them. The node has then not confirmed the read.
    #[wasm_bindgen(js_name = noteEdition)]
    pub fn note_edition(&mut self, edition: u32) -> bool {
        self.edition = self.edition.max(Some(edition));
        self.has_linearizable_reads() && !LINEARIZABLE_READS.is_in(edition)
    }

    /// The edition in a verified proof file of a name or of a value of the map.
    #[wasm_bindgen(js_name = editionOf)]
    pub fn edition_of(&self, file: &str) -> Result<u32, JsError> {
        let chain_id = &self.pinned.chain().id;
        let file = verify::open_file(chain_id, file.as_bytes())?;
        let checkpoint = match file.kv.or(file.past.and_then(|past| past.versions)) {
            Some(proof) => proof
                .pages
                .into_iter()
                .next()
                .and_then(|page| page.checkpoint),
            None => file.map_receipt.and_then(|receipt| receipt.checkpoint),
        };
        Ok(header::read(chain_id, &checkpoint.unwrap_or_default().header)?.rules_version)
    }

    /// The leaf of the entry with this id, from the file of its receipt. The body is not read, which would take most of
    /// the time for a large transaction.
    #[wasm_bindgen(js_name = leafOf)]
    pub fn leaf_of(&self, file: &str, entry_id: &str) -> Result<f64, JsError> {
        let entry = self.entry(file)?;
        if entry.id != id("the entry's id", entry_id)? {
            return Err(JsError::new("the node proved something else"));
        }
        Ok(entry.leaf_index as f64)
    }

    /// Verifies and adds the membership changes in a node's answer. Returns whether any was new.
    pub fn learn(&mut self, answer: &str) -> Result<bool, JsError> {
        let answer = Answer::<v1::GetEpochChangesResponse>::read(answer)?;
        let learned = self.pinned.learn(&answer.message);
        learned.map_err(|why| answer.unproven(&why, newer::of_members(&why)))
    }

    /// The number of entries under the certificate in a node's answer, and its time, as JSON.
    pub fn checkpoint(&mut self, answer: &str) -> Result<String, JsError> {
        let checkpoint = self.certified(answer)?;
        let (header, as_of_ms) = (checkpoint.header(), checkpoint.latest_as_of_ms());
        self.edition = self.edition.max(Some(header.rules_version));
        Ok(json!({"treeSize": header.tree_size, "latestAsOfMs": as_of_ms}).to_string())
    }

    /// Prepares an entry of this kind, with its fields as JSON. `approvers` are the secrets of those who
    /// approve it, one after the other. Without `public`, the kind decides who may read the body.
    pub fn want(
        &self,
        kind: &str,
        fields: &str,
        public: Option<bool>,
        now_ms: f64,
        author: &[u8],
        approvers: &[u8],
    ) -> Result<Wanted, JsError> {
        // The message may begin with a name of the caller, which must not be read as the class.
        let usage = |why: String| crate::error_of("Usage", "", why);
        let kind = words::parse_form_kind(kind).map_err(usage)?;
        let fields = object("the fields", fields)?;
        let body = match kind.kind {
            EntryKind::LotteryOpen => {
                let beacons = &self.pinned.chain().genesis.beacons;
                lottery_rules::body(kind, beacons, self.edition()?, fields)
            }
            _ => read::body(kind, fields),
        };
        let body = body.map_err(usage)?;
        let body = bytes::Bytes::from(body);
        kind.check_body(&body).map_err(|rejection| {
            let detail = rejection.detail;
            refused((
                rejection.reason,
                format!("the rules would reject this entry, so it was not signed: {detail}"),
            ))
        })?;
        guessable::check_body(kind.kind, chosen_visibility(kind.kind, public), &body)
            .map_err(|message| error_of("Refused", guessable::NAME_GUESSABLE, message))?;
        let lifetime_ms = again::lifetime_ms(self.pinned.chain());
        let approvers = approvers.chunks(32).map(key);
        Ok(Wanted {
            draft: Draft {
                kind: kind.kind,
                visibility: chosen_visibility(kind.kind, public),
                subject: kind.subject(&body),
                nonce: [0; 16],
                not_after_ms: now_ms as u64 + lifetime_ms,
                body,
                values: Vec::new(),
            },
            lifetime_ms,
            author: key(author)?,
            approvers: approvers.collect::<Result<_, _>>()?,
        })
    }

    /// Whether the entry erases all bodies of a kind whose bodies can still be in use.
    #[wasm_bindgen(js_name = mayEraseInUse)]
    pub fn may_erase_in_use(&self, wanted: &Wanted) -> bool {
        erasures::of_kind_in_use(wanted.draft.kind, &wanted.draft.body).is_some()
    }

    /// Signs the entry with 16 random bytes. Others have time to approve it. Returns a draft file.
    pub fn sign(&self, wanted: &Wanted, random: &[u8]) -> Result<String, JsError> {
        let nonce = random.try_into();
        let nonce = nonce.map_err(|_| JsError::new("16 random bytes are needed"))?;
        let nonce = draft_mark::nonce(wanted.draft.kind, None, nonce);
        let now_ms = wanted.draft.not_after_ms - wanted.lifetime_ms;
        let lifetime_ms = draft_lifetime::of(self.pinned.chain(), wanted.draft.kind);
        Ok(self.compose_entry(wanted, nonce, now_ms + lifetime_ms))
    }

    /// Signs the entry so that it is the same one when this is done again within minutes. `step` is 0 for the one of
    /// the minutes before, and 1 for a new one; `attempt` counts equal entries that were rejected. Returns a draft file.
    #[wasm_bindgen(js_name = signAgain)]
    pub fn sign_again(&self, wanted: &Wanted, step: usize, attempt: u32) -> String {
        let nonce = again::nonce(&wanted.draft, &wanted.author, attempt);
        let ends = again::ends(wanted.draft.not_after_ms, wanted.lifetime_ms);
        self.compose_entry(wanted, nonce, ends[step.min(1)])
    }

    /// Where the map has the entry that used an idempotency key, in hex.
    #[wasm_bindgen(js_name = placeOfKey)]
    pub fn place_of_key(&self, wanted: &Wanted, key: &str) -> Result<String, JsError> {
        if key.is_empty() {
            return Err(JsError::new(idempotency::EMPTY_KEY));
        }
        idempotency::check_edition(self.edition()?).map_err(refused)?;
        let nonce = idempotency::nonce(&self.pinned.chain().id, &wanted.author, key)?;
        let author = wanted.author.verifying_key();
        Ok(hex::encode(idempotency::raw_key(author.as_bytes(), &nonce)))
    }

    /// Signs the entry with an idempotency key. Returns a draft file.
    #[wasm_bindgen(js_name = signWithKey)]
    pub fn sign_with_key(
        &self,
        wanted: &Wanted,
        key: &str,
        random: u32,
    ) -> Result<String, JsError> {
        let nonce = idempotency::nonce(&self.pinned.chain().id, &wanted.author, key)?;
        let keyed = idempotency::keyed(
            &wanted.draft,
            nonce,
            wanted.lifetime_ms,
            random.to_be_bytes(),
        );
        Ok(self.compose_entry(wanted, nonce, keyed.not_after_ms))
    }

    /// Checks that the entry in a verified proof file says what is wanted.
    #[wasm_bindgen(js_name = checkRepeated)]
    pub fn check_repeated(&self, wanted: &Wanted, file: &str) -> Result<(), JsError> {
        let file = verify::open_file(&self.pinned.chain().id, file.as_bytes())?;
        let envelope = file.receipt.unwrap_or_default().envelope;
        let (id, envelope) = (hash::plain(&envelope), canonical::decode(&envelope)?);
        idempotency::check_repeated(&id, &envelope, &wanted.draft).map_err(refused)
    }
}

pub(crate) fn refused((reason, message): (RejectReason, String)) -> JsError {
    error_of("Refused", reason.short_name(), message)
}

impl Known {
    pub(crate) fn certified(&self, answer: &str) -> Result<CertifiedCheckpoint, JsError> {
        let answer = Answer::<v1::GetCheckpointResponse>::read(answer)?;
        let certified = self
            .pinned
            .certify(&answer.message.checkpoint.clone().unwrap_or_default());
        certified.map_err(|why| answer.unproven(&why, newer::of_certificate(&why)))
    }

    /// Decodes a proof file of this ledger. The proof is not verified.
    pub(crate) fn open(&self, file: &str) -> Result<v1::ProofFile, JsError> {
        let file = verify::open_file(&self.pinned.chain().id, file.as_bytes());
        file.map_err(|why| unproven(&why, newer::of_file(&why)))
    }

    /// The entry that a proof file proves, without the body.
    fn entry(&self, file: &str) -> Result<VerifiedEntry, JsError> {
        let receipt = self.open(file)?.receipt.unwrap_or_default();
        let entry = verify::receipt(self.pinned.chain(), &receipt, None);
        entry.map_err(|why| unproven(&why, newer::of_proof(&why)))
    }

    /// The value of the map that a proof file proves.
    pub(crate) fn map_value(&self, file: &str) -> Result<VerifiedValue, JsError> {
        let chain = self.pinned.chain();
        let receipt = verify::open_file(&chain.id, file.as_bytes())?.map_receipt;
        Ok(verify::map_receipt(chain, &receipt.unwrap_or_default())?)
    }

    /// The author's record that a proof file proves.
    pub(crate) fn author_record(&self, file: &str) -> Result<v1::Author, JsError> {
        let record = self.map_value(file)?.value;
        Ok(canonical::decode(&record.unwrap_or_default())?)
    }

    pub(crate) fn edition(&self) -> Result<u32, JsError> {
        let unknown =
            "no node has proven which edition of the rules the ledger uses; call size() first";
        self.edition.ok_or_else(|| error_of("Unknown", "", unknown))
    }

    fn compose_entry(&self, wanted: &Wanted, nonce: [u8; 16], not_after_ms: u64) -> String {
        let changed = Draft {
            nonce,
            not_after_ms,
            ..wanted.draft.clone()
        };
        let approvers: Vec<_> = wanted.approvers.iter().collect();
        let entry = entry::compose(&self.pinned.chain().id, changed, &wanted.author, &approvers);
        draft(&entry)
    }
}
