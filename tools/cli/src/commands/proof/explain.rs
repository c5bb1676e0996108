//! Explains a verified proof: what is proven, as of when, who certified it, and what it does not
//! prove.
//!
//! Nothing is explained before `cairn_ledger::verify` has accepted the proof. What it means comes from
//! `cairn_ledger::verify::facts`; only the sentences are made here.

use std::path::Path;

use bytes::Bytes;
use cairn_audit::lottery::beacon::Beacon;
use cairn_client::age::Age;
use cairn_client::authors::AuthorNames;
use cairn_client::evidence::document_hash;
use cairn_client::json::entry::EntryFacts;
use cairn_client::json::map::MapFacts;
use cairn_client::json::proof::Facts;
use cairn_client::session::rejected;
use cairn_ledger::apps::evidence;
use cairn_ledger::apps::health_codes::code;
use cairn_ledger::apps::lottery::facts::ApplicantFacts;
use cairn_ledger::apps::lottery::{self, check};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::records::erased::ValueId;
use cairn_ledger::edition::TRANSACTIONS;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::{author_log, signers};
use cairn_ledger::verify::facts::{
    self, CodeFacts, NotShown, PrizeFacts, ReadingTime, SetBy, not_shown,
};
use cairn_ledger::verify::{self, Step, VerifiedValue};
use cairn_office::lottery::queries::applicant::find;
use cairn_proto::schema::Described;
use cairn_proto::v1;
use serde_json::{Value, json};

use super::applicant as sentences;
use crate::certificate::{Certificate, list, role_label};
use crate::commands::entry::EntryView;
use crate::commands::status_label::{effective_label, label};
use crate::exit::Failure;
use crate::output::{count, entries, ledger_time, line, timestamp};
use crate::remedies;
use crate::{fields, versions};

/// How the command verifies whose row it is.
const HOW_TO_OPEN: &str = "to open the row, add --receipts CSV, or --salt HEX --identity TEXT, and \
                           --holder-key HEX if it has one";

/// The explanation of a verified proof.
#[derive(Debug)]
pub struct Explanation {
    /// The lines that answer the reader's question, above all others.
    pub answer: Vec<(String, String)>,
    /// What a reader must know before relying on the proof.
    pub warning: Option<String>,
    /// How the command fails after printing the explanation, because the valid proof shows no value.
    pub failure: Option<Failure>,
    /// When the proven state was the latest. `None`: the proof is about a past event.
    pub as_of_ms: Option<u64>,
    /// The ledger's name and chain id.
    pub(super) ledger: String,
    pub(super) proven: Vec<String>,
    pub(super) not_proven: Vec<String>,
    pub(super) entry: Option<EntryView>,
    pub(super) certificate: Certificate,
    /// The steps of a verifier, if requested.
    pub steps: Vec<Step>,
    /// The facts, as every front end has them.
    pub(super) facts: Value,
}

impl Explanation {
    pub(super) fn new(
        chain: &Chain,
        checkpoint: &CertifiedCheckpoint,
        proven: Vec<String>,
        not_shown: &[NotShown],
        facts: Facts,
    ) -> Explanation {
        let sentence = |one: &NotShown| match one {
            NotShown::RowOwner => format!("{one}: {HOW_TO_OPEN}"),
            one => remedies::not_proven(one),
        };
        Explanation {
            answer: Vec::new(),
            warning: None,
            failure: None,
            as_of_ms: Some(checkpoint.latest_as_of_ms()),
            ledger: format!("{} ({})", chain.genesis.name, chain.id),
            proven,
            not_proven: not_shown.iter().map(sentence).collect(),
            entry: None,
            certificate: Certificate::of(checkpoint),
            steps: Vec::new(),
            facts: facts.on_ledger(chain),
        }
    }

    /// The facts as JSON, with the signers' names and the steps if there are any.
    pub fn json(&self) -> Value {
        let mut json = self.facts.clone();
        if let Some(entry) = &self.entry {
            entry.add_signer_names(&mut json);
        }
        if !self.steps.is_empty() {
            json["steps"] = json!(self.steps);
        }
        json
    }

    /// Checks that the proof, which was verified, is of recorded evidence of this document.
    pub fn match_document(&mut self, file: &v1::ProofFile, document: &Path) -> Result<(), Failure> {
        let recorded = recorded_hash(file).ok_or_else(|| {
            let message = "--file is only for proofs that a document was recorded; omit it";
            Failure::usage(message.to_owned())
        })?;
        let (found, name) = (document_hash(document)?, document.display());
        if recorded != found.0[..] {
            let recorded = hex::encode(recorded);
            return Err(Failure::invalid_proof(format!(
                "{name} is not the recorded document: its hash is {found}, and the proof is for \
                 {recorded}"
            )));
        }
        let proven =
            format!("{name} is the document that was recorded: its BLAKE3 hash is {found}");
        self.proven.push(proven);
        Ok(())
    }

    /// The explanation, as lines of a table.
    pub fn table(&self) -> Vec<(String, String)> {
        let mut lines = Vec::from_iter(self.warning.iter().map(|text| line("warning", text)));
        let validity = match self.as_of_ms {
            Some(as_of_ms) => format!("valid {}", Age::now(as_of_ms)),
            None => "valid".to_owned(),
        };
        // The age of a state comes first. A receipt has no age, so its warning does.
        let position = if self.as_of_ms.is_some() {
            0
        } else {
            lines.len()
        };
        lines.insert(position, line("proof", validity));
        lines.splice(0..0, self.answer.iter().cloned());
        lines.extend([
            line("ledger", &self.ledger),
            line("it proves", list(&self.proven)),
        ]);
        lines.extend(self.entry.iter().flat_map(EntryView::table));
        let value = Some(&self.facts["value"]).filter(|value| value.is_object());
        lines.extend(value.map(|value| line("stored value", fields::of_value(value))));
        let (height, size) = (self.certificate.height, self.certificate.tree_size);
        let state = format!("block {} with {}", count(height), entries(size));
        lines.push(line("under", state));
        lines.extend(self.certificate.summary());
        lines.push(line("it does not prove", list(&self.not_proven)));
        lines.extend(self.steps.iter().cloned());
        lines
    }
}

/// The hash of the document in a verified proof that it was recorded as evidence.
pub fn recorded_hash(file: &v1::ProofFile) -> Option<Bytes> {
    if let Some(receipt) = &file.receipt {
        let envelope: v1::Envelope = canonical::decode(&receipt.envelope).ok()?;
        return (envelope.kind() == v1::EntryKind::Evidence).then_some(envelope.subject);
    }
    let receipt = file.map_receipt.as_ref()?;
    let proof = receipt.proof.as_ref()?;
    let recorded = receipt.namespace == evidence::NAMESPACE && !proof.value.is_empty();
    recorded.then(|| receipt.key.clone())
}

/// Explains an entry's receipt.
pub fn entry(chain: &Chain, receipt: &v1::Receipt, body: &Bytes) -> Result<Explanation, Failure> {
    let included_body = (!body.is_empty()).then_some(&body[..]);
    let verified = verify::receipt(chain, receipt, included_body).map_err(rejected)?;
    let (leaf, by) = (
        verified.leaf_index,
        timestamp(verified.checkpoint.certified_by_ms()),
    );
    let mut proven = vec![
        format!(
            "this entry is leaf {leaf} of the log and was recorded by {by}, according to the \
             cosigners' clocks"
        ),
        "the signers below signed it, and it was not changed since".to_owned(),
    ];
    proven.extend(included_body.map(|_| "the body in this file was signed".to_owned()));
    if verified.envelope.kind() == v1::EntryKind::Transaction {
        proven.push("all writes of this transaction took effect together".to_owned());
    }
    let has_body = body.len() as u64 == verified.envelope.body_len;
    let not_shown = not_shown::of_receipt(verified.envelope.kind(), has_body);
    let facts = Facts::Entry(EntryFacts::of(&verified, body));
    Ok(Explanation {
        warning: versions::receipt_warning(&verified),
        as_of_ms: None,
        entry: Some(EntryView::of(
            &AuthorNames::of(chain, &[])?,
            &verified,
            body,
        )),
        ..Explanation::new(chain, &verified.checkpoint, proven, &not_shown, facts)
    })
}

/// Explains a map receipt to a reader at `time`.
pub fn map(
    chain: &Chain,
    receipt: &v1::MapReceipt,
    time: ReadingTime,
) -> Result<Explanation, Failure> {
    let verified = verify::map_receipt(chain, receipt).map_err(rejected)?;
    let at_ms = time.status_ms(verified.checkpoint.latest_as_of_ms());
    let facts = MapFacts::of(chain, &verified, at_ms);
    let shown = facts.stored.value.clone().unwrap_or_default();
    let facts = Facts::Map(facts);
    let mut proven = match &verified.value {
        None => vec![absence(&verified)],
        Some(value) => presence(chain, &verified, value, &shown, time.now_ms())?,
    };
    let not_shown = match facts::lottery(chain, &verified) {
        Some(lottery) => {
            proven.extend(sentences::lottery(&verified.key, &lottery));
            not_shown::of_lottery(&lottery)
        }
        None => not_shown::of_value(&verified),
    };
    Ok(Explanation::new(
        chain,
        &verified.checkpoint,
        proven,
        &not_shown,
        facts,
    ))
}

/// Explains the receipt of a health code with its earlier states.
pub fn code_history(
    chain: &Chain,
    receipt: &v1::MapReceipt,
    earlier: &[v1::ReplacedState],
    time: ReadingTime,
) -> Result<Explanation, Failure> {
    let verified = verify::map_receipt(chain, receipt).map_err(rejected)?;
    let states = verify::code_history(&verified, earlier).map_err(rejected)?;
    let mut proven = map(chain, receipt, time)?.proven;
    proven.push(format!(
        "it has had these {} states, and no other",
        states.len()
    ));
    proven.extend(states.iter().map(|state| {
        let (since, order) = (
            ledger_time(state.valid_from_ms),
            hex::encode(&state.order_id),
        );
        let cause = match code::Cause::of(state) {
            code::Cause::Issue => "as issued".to_owned(),
            code::Cause::Order(_) => format!("by order {order}"),
            code::Cause::CheckIn { leaf_index, .. } => {
                format!("by the check-in at leaf {leaf_index}")
            }
        };
        let lapse = match state.lapses_at_ms {
            0 => String::new(),
            at_ms => format!(
                ", lapsing to {} at {}",
                label(state.on_lapse()),
                timestamp(at_ms)
            ),
        };
        let (number, status, end) = (
            state.sequence,
            label(state.status()),
            timestamp(state.valid_until_ms),
        );
        format!("state {number}: {status} from {since}, {cause}{lapse}; valid until {end}")
    }));
    let at_ms = time.status_ms(verified.checkpoint.latest_as_of_ms());
    let facts = Facts::Map(MapFacts::of(chain, &verified, at_ms).with_history(&states));
    let not_shown = not_shown::of_code_history();
    Ok(Explanation::new(
        chain,
        &verified.checkpoint,
        proven,
        &not_shown,
        facts,
    ))
}

fn absence(verified: &VerifiedValue) -> String {
    let key = hex::encode(&verified.key);
    match verified.namespace.as_str() {
        code::NAMESPACE => format!("code {key} was never issued"),
        evidence::NAMESPACE => format!("no document with the hash {key} was recorded"),
        lottery::NAMESPACE => format!("there is no lottery {key}"),
        signers::NAMESPACE => format!("{key} is not an author's id"),
        signers::KEY_NAMESPACE => format!("no author ever signed with {key}"),
        code::ERASED_NAMESPACE => not_erased(verified),
        author_log::NAMESPACE if verified.key.len() == Hash::LEN => {
            format!("the authors' logs have no entry of {key}")
        }
        namespace => format!("the map holds nothing under ({namespace}, {key})"),
    }
}

fn not_erased(verified: &VerifiedValue) -> String {
    let key = hex::encode(&verified.key);
    if let Some(value) = value_in_transaction(&verified.key) {
        return format!(
            "no erasure lists {value}; cairn entry get also shows whether an erasure of the kind \
             named-value covers it"
        );
    }
    if TRANSACTIONS.is_in(verified.checkpoint.header().rules_version) {
        return format!(
            "no erasure lists the body of entry {key}; cairn entry get also shows whether an \
             erasure of the whole kind covers it, and which values of a transaction are erased"
        );
    }
    format!(
        "no erasure lists entry {key}; cairn entry get also shows whether an erasure of the whole \
         kind covers it"
    )
}

/// Describes a key in the namespace of erasures, if it is that of a value in a transaction.
fn value_in_transaction(key: &[u8]) -> Option<String> {
    let ValueId { entry_id, position } = ValueId::from_bytes(key.try_into().ok()?);
    Some(format!(
        "the value at position {position} of transaction {entry_id}"
    ))
}

fn presence(
    chain: &Chain,
    verified: &VerifiedValue,
    value: &Bytes,
    decoded: &Value,
    now_ms: u64,
) -> Result<Vec<String>, Failure> {
    let key = hex::encode(&verified.key);
    Ok(match verified.namespace.as_str() {
        code::NAMESPACE => {
            let as_of = verified.checkpoint.latest_as_of_ms();
            code_label(&key, &decode(value)?, as_of, now_ms)
        }
        evidence::NAMESPACE => {
            let state: v1::EvidenceState = decode(value)?;
            let (time, leaf) = (ledger_time(state.timestamp_ms), state.leaf_index);
            let by = timestamp(verified.checkpoint.certified_by_ms());
            let author = hex::encode(&state.author);
            vec![
                format!("{author} recorded a document with the hash {key}, leaf {leaf}, at {time}"),
                format!(
                    "it was recorded by {by}, according to the cosigners' clocks; the receipt of \
                     leaf {leaf} may prove an earlier time"
                ),
            ]
        }
        lottery::NAMESPACE => lottery_label(chain, &key, &decode(value)?)?,
        signers::NAMESPACE => {
            let author: v1::Author = decode(value)?;
            let (name, role) = (&author.name, role_label(author.role()));
            let signs = match author.public_key.is_empty() {
                true => "its key was revoked".to_owned(),
                false => format!("it signs with {}", hex::encode(&author.public_key)),
            };
            let mut proven = vec![format!("{key} is the author {name}, as {role}; {signs}")];
            if !author.approver.is_empty() {
                let approver = hex::encode(&author.approver);
                proven.push(format!(
                    "the author {approver} must co-sign its register writes"
                ));
            }
            proven
        }
        signers::KEY_NAMESPACE => {
            let owner: v1::AuthorKey = decode(value)?;
            let signs = if owner.ended { "signed" } else { "signs" };
            let author = hex::encode(&owner.author);
            vec![format!("the author {author} {signs} with {key}")]
        }
        code::ERASED_NAMESPACE => {
            let state: v1::ErasedState = decode(value)?;
            let leaf = state.leaf_index;
            let erased = value_in_transaction(&verified.key);
            let erased = erased.unwrap_or_else(|| format!("the body of entry {key}"));
            vec![format!("{erased} was erased, by leaf {leaf}")]
        }
        author_log::NAMESPACE if verified.key.is_empty() => {
            let start: v1::AuthorLogStart = decode(value)?;
            let time = ledger_time(start.timestamp_ms);
            vec![format!(
                "the authors' logs begin with leaf {}, at {time}",
                start.leaf_index
            )]
        }
        author_log::NAMESPACE => {
            let page: v1::AuthorLogPage = decode(value)?;
            let id = hex::encode(verified.key.get(..Hash::LEN).unwrap_or_default());
            let is_last = verified.key.len() == Hash::LEN;
            vec![format!(
                "the value below is page {} of the log of {id}, {}",
                author_log::page_number(&page),
                if is_last {
                    "and its last page"
                } else {
                    "which has later pages"
                }
            )]
        }
        namespace if decoded.is_object() => {
            vec![format!(
                "the map holds the value below under ({namespace}, {key})"
            )]
        }
        namespace => {
            let value = hex::encode(value);
            vec![format!("the map holds under ({namespace}, {key}): {value}")]
        }
    })
}

fn decode<M: prost::Message + Default + Described>(value: &Bytes) -> Result<M, Failure> {
    let decoded = canonical::decode(value);
    decoded.map_err(|error| Failure::invalid_proof(format!("the map's value: {error}")))
}

/// The status when the proof was the latest, and at `now_ms` if the time has changed it since.
fn code_label(code: &str, state: &v1::CodeState, as_of_ms: u64, now_ms: u64) -> Vec<String> {
    let (then, now) = (
        CodeFacts::at(state, as_of_ms),
        CodeFacts::at(state, now_ms.max(as_of_ms)),
    );
    let (as_of, status) = (timestamp(as_of_ms), effective_label(then.status));
    let (region, sequence) = (&state.region, state.sequence);
    let mut said = vec![format!(
        "code {code} of {region} was {status} at {as_of} (state number {sequence})"
    )];
    if now.status != then.status {
        let status = effective_label(now.status);
        said.push(format!("it is {status} now, unless it was changed since"));
    }
    said.push(format!(
        "it is valid until {}",
        timestamp(state.valid_until_ms)
    ));
    let order = hex::encode(&state.order_id);
    said.extend(match now.set_by {
        SetBy::Issue => None,
        SetBy::Order(_) => Some(format!("the status was set by order {order}")),
        SetBy::Lapse { at_ms, .. } if state.released_at_leaf > 0 => Some(format!(
            "check-ins made it {}, and order {order} lapsed at {}",
            label(now.recorded),
            timestamp(at_ms)
        )),
        SetBy::Lapse { at_ms, .. } => Some(format!(
            "order {order} made it {}, and lapsed at {}",
            label(now.recorded),
            timestamp(at_ms)
        )),
        SetBy::CheckIns { leaf_index, .. } => Some(format!(
            "check-ins released it from order {order}, the last at leaf {leaf_index}"
        )),
    });
    said
}

fn lottery_label(
    chain: &Chain,
    id: &str,
    state: &v1::LotteryState,
) -> Result<Vec<String>, Failure> {
    let title = state
        .rules
        .as_ref()
        .map_or("", |rules| rules.title.as_str());
    let stage = state.stage().short_name();
    let (stage, rows) = (stage.to_lowercase(), count(state.rows));
    let mut facts = vec![format!(
        "lottery {id}, {title}, is {stage} with {rows} rows"
    )];
    if !state.seed.is_empty() {
        facts.push(format!("its seed is {}", hex::encode(&state.seed)));
    }
    facts.push(drawn_by(chain, state)?);
    Ok(facts)
}

fn drawn_by(chain: &Chain, state: &v1::LotteryState) -> Result<String, Failure> {
    Ok(match Beacon::of_lottery(chain, state)? {
        Some(beacon) => format!("its seed is completed by the {}", beacon.in_a_sentence()),
        None => "its seed is generated by all contributors together, without a beacon".to_owned(),
    })
}

/// What opens an applicant's row.
#[derive(Debug)]
pub struct Opening {
    /// The salt from the applicant's receipt.
    pub salt: [u8; 32],
    /// The identity, in any spelling.
    pub identity: String,
    /// The holder key, or empty.
    pub holder_key: Vec<u8>,
}

impl Opening {
    /// Reads the opening of the proof's row from the file that `cairn lottery register` wrote.
    pub fn from_receipts(path: &Path, proof: &v1::ApplicantProof) -> Result<Opening, Failure> {
        let lottery_id = Hash::from_slice(&proof.lottery_id).unwrap_or_default();
        let receipt = find(path, &lottery_id, proof.serial)?;
        Ok(Opening {
            salt: receipt.salt,
            identity: receipt.identity,
            holder_key: receipt.holder_key,
        })
    }

    fn borrowed(&self) -> check::Opening<'_> {
        check::Opening {
            salt: &self.salt,
            identity: &self.identity,
            holder_key: &self.holder_key,
        }
    }
}

/// Explains an applicant's proof. With an opening, also whose row it is.
pub fn applicant(
    chain: &Chain,
    proof: &v1::ApplicantProof,
    opening: Option<&Opening>,
    now_ms: u64,
) -> Result<Explanation, Failure> {
    let borrowed = opening.map(Opening::borrowed);
    let verified = verify::applicant(chain, proof, borrowed.as_ref());
    let (checked, checkpoint) = verified.map_err(rejected)?;
    let facts = ApplicantFacts::of(chain, proof, &checked);
    let prize = PrizeFacts::of(&checked, &checkpoint, now_ms);
    let mut proven = sentences::row(proof, &checked, &facts, prize);
    proven.push(drawn_by(chain, &checked.lottery)?);
    proven.extend(sentences::lottery(&proof.lottery_id, &facts.lottery));
    proven.extend(opening.map(|_| "the row is that of the identity that you gave".to_owned()));
    let is_opened = opening.is_some();
    let not_shown = not_shown::of_applicant(&facts, is_opened);
    let facts = Facts::Applicant(cairn_client::json::lottery::ApplicantFacts::of(
        chain,
        proof,
        &checked,
        &checkpoint,
        is_opened,
        now_ms,
    ));
    Ok(Explanation::new(
        chain,
        &checkpoint,
        proven,
        &not_shown,
        facts,
    ))
}
