//! Verifies proof files, and shows what they prove as JSON.
//!
//! The client libraries, the HTTP API and the CLI all show these objects. `cairn_ledger::verify::facts` works out what
//! is in them.

use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use cairn_ledger::apps::health_codes::code::ACTS_OF_NAMESPACE;
use cairn_ledger::apps::kv::past::Question;
use cairn_ledger::apps::lottery::check::Opening;
use cairn_ledger::chain::Chain;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::facts::ReadingTime;
use cairn_ledger::verify::{self, ProofFileError, VerifyError};
use cairn_proto::v1;
use serde::Serialize;
use serde_json::{Value, json};

use crate::acts::Acts;
use crate::author_entries::AuthorEntriesFacts;
use crate::certificate::{CheckpointFacts, ConsistencyFacts};
use crate::entry::EntryFacts;
use crate::kv::{NameFacts, PastFacts};
use crate::lottery::ApplicantFacts;
use crate::map::MapFacts;
use crate::newer;
use crate::saved::{self, Saved, SavedError};

/// The key of [`OnLedger::unproven_fields`].
pub const UNPROVEN_KEY: &str = "unproven_fields";
/// How many chains are kept.
const MAX_CACHED_CHAINS: usize = 8;

/// The facts that a proof establishes, and the ledger that they belong to.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Proven{T}"))]
pub struct OnLedger<T> {
    /// The ledger's chain id.
    pub chain_id: String,
    /// The ledger's name.
    pub ledger: String,
    /// The facts.
    #[serde(flatten)]
    pub facts: T,
    /// The acts of an authority, if the file proves the authority's log.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Acts"))]
    pub acts: Option<Acts>,
    /// If the file has saved responses, the fields that their proof does not cover.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub unproven_fields: Option<Vec<String>>,
}

impl<T> OnLedger<T> {
    fn new(chain: &Chain, facts: T) -> OnLedger<T> {
        OnLedger {
            chain_id: chain.id.to_string(),
            ledger: chain.genesis.name.clone(),
            facts,
            acts: None,
            unproven_fields: None,
        }
    }
}

/// The facts of any kind of proof.
#[derive(Debug, Serialize)]
#[serde(untagged)]
#[expect(
    clippy::large_enum_variant,
    reason = "it is serialised at once, and never stored"
)]
pub enum Facts {
    /// An entry.
    Entry(EntryFacts),
    /// A value of the map.
    Map(MapFacts),
    /// A name in a register.
    Name(NameFacts),
    /// The past of a name.
    Past(PastFacts),
    /// All entries of an author.
    AuthorEntries(AuthorEntriesFacts),
    /// A row of a lottery.
    Applicant(ApplicantFacts),
    /// A checkpoint alone.
    Checkpoint(CheckpointFacts),
    /// Two checkpoints of one log.
    Consistency(ConsistencyFacts),
}

impl Facts {
    /// The facts as JSON, with the ledger that they belong to.
    pub fn on_ledger(self, chain: &Chain) -> Value {
        json!(OnLedger::new(chain, self))
    }
}

/// Why a proof file proves nothing.
#[derive(Debug)]
pub enum Unproven {
    /// It is no proof file, or one of another ledger.
    File(ProofFileError),
    /// The proof is invalid.
    Proof(VerifyError),
    /// The saved responses have no complete proof, or contradict their proof.
    Saved(SavedError),
    /// Only an applicant's proof has a row that can be opened.
    NoRow,
}

impl Unproven {
    /// Whether the proof may be valid for a later version, which knows what this one does not.
    pub fn is_newer(&self) -> bool {
        match self {
            Unproven::File(error) => newer::of_file(error),
            Unproven::Proof(error) => newer::of_proof(error),
            Unproven::Saved(_) | Unproven::NoRow => false,
        }
    }
}

impl std::fmt::Display for Unproven {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.is_newer() {
            f.write_str(
                "the proof is newer than this client library: upgrade the library. If there is no later version, the \
                 proof is damaged: ",
            )?;
        }
        match self {
            Unproven::File(error) => error.fmt(f),
            Unproven::Proof(error) => error.fmt(f),
            Unproven::Saved(error) => error.fmt(f),
            Unproven::NoRow => {
                f.write_str("only an applicant's proof has a row that can be opened")
            }
        }
    }
}

impl std::error::Error for Unproven {}

/// Verifies a proof file of the ledger `pinned`, offline. With an `opening`, also whose row an
/// applicant's proof is about. The facts are those of the time as of which the proof is the latest.
///
/// The file can also have [saved responses](saved) in UTF-8. The facts then list their `unproven_fields`.
pub fn verify(
    pinned: &Hash,
    file: &[u8],
    opening: Option<&Opening<'_>>,
) -> Result<Value, Unproven> {
    verify_at(pinned, file, opening, ReadingTime::Clock(0))
}

/// Like [`verify()`], for a reader at `time`. A requested time gives the status that a health code has then, unless an
/// entry has changed the status since the proof was created. For the past of a name, it gives the version that held then.
pub fn verify_at(
    pinned: &Hash,
    file: &[u8],
    opening: Option<&Opening<'_>>,
    time: ReadingTime,
) -> Result<Value, Unproven> {
    let Some(text) = saved::json_text(file) else {
        let file = verify::open_file(pinned, file).map_err(Unproven::File)?;
        let chain = chain_of(&file.genesis)?;
        let facts = facts_of(&chain, &file, opening, time)?;
        return Ok(json!(OnLedger {
            acts: acts_of(&chain, &file).map_err(Unproven::Proof)?,
            ..OnLedger::new(&chain, facts)
        }));
    };
    let saved = saved::read(text).map_err(Unproven::Saved)?;
    saved.check_complete().map_err(Unproven::Saved)?;
    verify::check_genesis(pinned, &saved.file.genesis).map_err(Unproven::File)?;
    let chain = chain_of(&saved.file.genesis)?;
    let facts = match saved.lone_checkpoint() {
        Some(_) if opening.is_some() => return Err(Unproven::NoRow),
        Some(lone) => {
            let certified =
                verify::certified(&chain, &lone.epoch_changes, lone.checkpoint.as_ref());
            Facts::Checkpoint(CheckpointFacts::of(&certified.map_err(Unproven::Proof)?))
        }
        None => facts_of(&chain, &saved.file, opening, time)?,
    };
    Ok(json!(OnLedger {
        acts: acts_of(&chain, &saved.file).map_err(Unproven::Proof)?,
        unproven_fields: Some(unproven_fields(&chain, &saved).map_err(Unproven::Saved)?),
        ..OnLedger::new(&chain, facts)
    }))
}

/// Verifies the acts in a file. `None`: the file is not about an authority's log.
pub fn acts_of(chain: &Chain, file: &v1::ProofFile) -> Result<Option<Acts>, VerifyError> {
    match &file.map_receipt {
        Some(receipt) if receipt.namespace == ACTS_OF_NAMESPACE || file.acts.is_some() => {
            Acts::verify(&verify::map_receipt(chain, receipt)?, file.acts.as_ref())
        }
        _ => Ok(None),
    }
}

/// Compares the fields of saved responses with their proof, which the caller has verified. Returns the names of the
/// fields that the proof does not cover.
pub fn unproven_fields(chain: &Chain, saved: &Saved) -> Result<Vec<String>, SavedError> {
    if let Some(proof) = &saved.file.past {
        return saved.check_facts(|_| {
            let past = verify::past(chain, proof);
            let facts = past.map(|past| PastFacts::of(&past, saved.stated_question()));
            facts.map_or(Value::Null, |facts| Facts::Past(facts).on_ledger(chain))
        });
    }
    let facts_at = |now_ms| {
        facts_of(
            chain,
            &saved.first_response(),
            None,
            ReadingTime::Requested(now_ms),
        )
    };
    saved.check_facts(|now_ms| facts_at(now_ms).map_or(Value::Null, |facts| facts.on_ledger(chain)))
}

/// Verifies the proof in a file of `chain`.
fn facts_of(
    chain: &Chain,
    file: &v1::ProofFile,
    opening: Option<&Opening<'_>>,
    time: ReadingTime,
) -> Result<Facts, Unproven> {
    Ok(if let Some(proof) = &file.applicant {
        let (checked, checkpoint) =
            verify::applicant(chain, proof, opening).map_err(Unproven::Proof)?;
        let is_opened = opening.is_some();
        Facts::Applicant(ApplicantFacts::of(
            chain,
            proof,
            &checked,
            &checkpoint,
            is_opened,
            time.now_ms(),
        ))
    } else if opening.is_some() {
        return Err(Unproven::NoRow);
    } else if let Some(receipt) = &file.map_receipt {
        let value = verify::map_receipt(chain, receipt).map_err(Unproven::Proof)?;
        let at_ms = time.status_ms(value.checkpoint.latest_as_of_ms());
        let facts = MapFacts::of(chain, &value, at_ms);
        Facts::Map(match &file.earlier_states[..] {
            [] => facts,
            earlier => {
                facts.with_history(&verify::code_history(&value, earlier).map_err(Unproven::Proof)?)
            }
        })
    } else if let Some(proof) = &file.kv {
        Facts::Name(NameFacts::of(
            &verify::kv(chain, proof).map_err(Unproven::Proof)?,
        ))
    } else if let Some(proof) = &file.past {
        let past = verify::past(chain, proof).map_err(Unproven::Proof)?;
        let question = match time {
            ReadingTime::Requested(at_ms) => Some(Question::Time(at_ms)),
            ReadingTime::Clock(_) => None,
        };
        Facts::Past(PastFacts::of(&past, question))
    } else if let Some(proof) = &file.author_entries {
        let list = verify::author_entries(chain, proof).map_err(Unproven::Proof)?;
        Facts::AuthorEntries(AuthorEntriesFacts::of(&list))
    } else if let Some(receipt) = &file.consistency {
        let extension = verify::consistency_receipt(chain, receipt).map_err(Unproven::Proof)?;
        Facts::Consistency(ConsistencyFacts::of(Some(&extension)))
    } else {
        let receipt = file.receipt.clone().unwrap_or_default();
        let shown = (!file.body.is_empty()).then_some(&file.body[..]);
        let verified = verify::receipt(chain, &receipt, shown).map_err(Unproven::Proof)?;
        Facts::Entry(EntryFacts::of(&verified, &file.body))
    })
}

/// The chain of a genesis. Those of the last files are kept, because checking a genesis takes longer than
/// verifying a proof.
fn chain_of(genesis: &Bytes) -> Result<Arc<Chain>, Unproven> {
    static CACHE: Mutex<Vec<Arc<Chain>>> = Mutex::new(Vec::new());
    let known = || CACHE.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(chain) = known().iter().find(|chain| chain.bytes == *genesis) {
        return Ok(chain.clone());
    }
    let chain = Chain::from_bytes(genesis).map_err(|error| Unproven::File(error.into()))?;
    let chain = Arc::new(chain);
    let mut known = known();
    known.insert(0, chain.clone());
    known.truncate(MAX_CACHED_CHAINS);
    Ok(chain)
}
