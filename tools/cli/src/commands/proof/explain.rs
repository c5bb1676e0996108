//! Explains a verified proof: what is proven, as of when, who certified it, and what it does not
//! prove.
//!
//! Nothing is explained before `cairn_ledger::verify` has accepted the proof.

use std::path::Path;

use bytes::Bytes;
use cairn_client::authors::Names;
use cairn_client::session::rejected;
use cairn_ledger::chain::Chain;
use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery;
use cairn_ledger::lottery::check::{self, Checked, Verdict};
use cairn_ledger::lottery::journey::is_test_draw;
use cairn_ledger::lottery::rows::RowName;
use cairn_ledger::verify::{self, Step, VerifiedValue};
use cairn_ledger::{canonical, code, evidence, signers};
use cairn_office::beacon::Beacon;
use cairn_office::evidence::document_hash;
use cairn_office::lottery::applicant::find;
use cairn_proto::schema::Described;
use cairn_proto::v1;
use serde::Serialize;

use crate::certificate::{Certificate, NOT_PROVEN, list, role_label};
use crate::commands::entry::EntryView;
use crate::commands::status_label::label;
use crate::exit::Failure;
use crate::output::{count, entries, ledger_time, line, timestamp};

/// The explanation of a verified proof.
#[derive(Debug, Serialize)]
pub struct Explanation {
    ok: bool,
    kind: &'static str,
    chain_id: String,
    ledger: String,
    proven: Vec<String>,
    not_proven: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    entry: Option<EntryView>,
    certificate: Certificate,
    /// The steps of a verifier, if requested.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<Step>,
}

impl Explanation {
    fn new(
        kind: &'static str,
        chain: &Chain,
        checkpoint: &CertifiedCheckpoint,
        proven: Vec<String>,
    ) -> Explanation {
        Explanation {
            ok: true,
            kind,
            chain_id: chain.id.to_string(),
            ledger: chain.genesis.name.clone(),
            proven,
            not_proven: NOT_PROVEN.map(str::to_owned).to_vec(),
            entry: None,
            certificate: Certificate::of(checkpoint),
            steps: Vec::new(),
        }
    }

    fn without(mut self, what: impl Into<String>) -> Explanation {
        self.not_proven.push(what.into());
        self
    }

    /// Checks that the proof, which was verified, is of recorded evidence of this document.
    pub fn match_document(&mut self, file: &v1::ProofFile, document: &Path) -> Result<(), Failure> {
        let recorded = recorded_hash(file).ok_or_else(|| {
            let message =
                "--file is only for proofs that a document was recorded as evidence; omit it";
            Failure::Usage(message.to_owned())
        })?;
        let (found, name) = (document_hash(document)?, document.display());
        if recorded != found.0[..] {
            let recorded = hex::encode(recorded);
            return Err(Failure::InvalidProof(format!(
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
        let mut lines = vec![
            line("proof", "valid"),
            line("ledger", format!("{} ({})", self.ledger, self.chain_id)),
            line("it proves", list(&self.proven)),
        ];
        lines.extend(self.entry.iter().flat_map(EntryView::table));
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
fn recorded_hash(file: &v1::ProofFile) -> Option<Bytes> {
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
    let mut explanation = Explanation::new("entry", chain, &verified.checkpoint, proven);
    explanation.entry = Some(EntryView::of(&Names::of(chain, &[])?, &verified));
    Ok(match included_body {
        Some(_) => explanation,
        None => explanation.without("the content of the body, which is not in this file"),
    })
}

/// Explains a map receipt.
pub fn map(chain: &Chain, receipt: &v1::MapReceipt) -> Result<Explanation, Failure> {
    let verified = verify::map_receipt(chain, receipt).map_err(rejected)?;
    let proven = match &verified.value {
        None => vec![absence(&verified)],
        Some(value) => presence(chain, &verified, value)?,
    };
    Ok(Explanation::new("map", chain, &verified.checkpoint, proven))
}

fn absence(verified: &VerifiedValue) -> String {
    let key = hex::encode(&verified.key);
    match verified.namespace.as_str() {
        code::NAMESPACE => format!("code {key} was never issued"),
        evidence::NAMESPACE => format!("no document with the hash {key} was recorded"),
        lottery::NAMESPACE => format!("there is no lottery {key}"),
        signers::NAMESPACE => format!("{key} is no author's id"),
        signers::KEY_NAMESPACE => format!("no author ever signed with {key}"),
        code::ERASED_NAMESPACE => format!("the body of entry {key} was not erased"),
        namespace => format!("the map holds nothing under ({namespace}, {key})"),
    }
}

fn presence(
    chain: &Chain,
    verified: &VerifiedValue,
    value: &Bytes,
) -> Result<Vec<String>, Failure> {
    let key = hex::encode(&verified.key);
    Ok(match verified.namespace.as_str() {
        code::NAMESPACE => {
            let as_of = verified.checkpoint.latest_as_of_ms();
            code_label(&key, &decode(value)?, as_of)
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
            vec![format!("{key} is the author {name}, as {role}; {signs}")]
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
            vec![format!(
                "the body of entry {key} was erased, by leaf {leaf}"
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
    decoded.map_err(|error| Failure::InvalidProof(format!("the map's value: {error}")))
}

fn code_label(code: &str, state: &v1::CodeState, as_of_ms: u64) -> Vec<String> {
    let as_of = timestamp(as_of_ms);
    let effective = code::effective_status(state, as_of_ms);
    let status = effective.map_or("not valid", label);
    let (region, until) = (&state.region, timestamp(state.valid_until_ms));
    let sequence = state.sequence;
    let mut facts = vec![
        format!("code {code} of {region} was {status} at {as_of} (state number {sequence})"),
        format!("it is valid until {until}"),
    ];
    match code::Cause::of(state) {
        code::Cause::Issue => {}
        code::Cause::Order(order) => {
            let order = hex::encode(order);
            facts.push(format!("the status was set by order {order}"));
        }
        code::Cause::CheckIn {
            leaf_index,
            order_id,
        } => {
            let order = hex::encode(order_id);
            facts.push(format!(
                "check-ins released it from order {order}, the last at leaf {leaf_index}"
            ));
        }
    }
    facts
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
    let stage = state.stage().as_str_name();
    let stage = stage.strip_prefix("LOTTERY_STAGE_").unwrap_or(stage);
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
        None => "its seed is made by all contributors together, without a beacon".to_owned(),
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
) -> Result<Explanation, Failure> {
    let borrowed = opening.map(Opening::borrowed);
    let verified = verify::applicant(chain, proof, borrowed.as_ref());
    let (checked, checkpoint) = verified.map_err(rejected)?;
    let mut proven = standing(proof, &checked);
    proven.push(drawn_by(chain, &checked.lottery)?);
    proven.extend(opening.map(|_| "the row is that of the identity that you gave".to_owned()));
    let explanation = Explanation::new("applicant", chain, &checkpoint, proven)
        .without("that the roster contains the right people");
    Ok(match opening {
        Some(_) => explanation,
        None => explanation.without(
            "whose row it is: to open the row, add --receipts CSV, or --salt HEX --identity TEXT, \
             and --holder-key HEX if it has one",
        ),
    })
}

fn standing(proof: &v1::ApplicantProof, checked: &Checked) -> Vec<String> {
    let lottery = hex::encode(&proof.lottery_id);
    let row = RowName::of(&checked.lottery, proof.serial);
    let is_test = is_test_draw(&checked.lottery);
    let roster = match checked.lottery.stage() {
        v1::LotteryStage::Open => "roster so far",
        _ => "frozen roster",
    };
    let row = format!("{row} is in the {roster} of lottery {lottery}");
    let test = is_test.then(|| "it is a test draw, which gives nobody a prize".to_owned());
    let verdict = match &checked.verdict {
        Verdict::NotDrawnYet { .. } => "the lottery is not drawn yet".to_owned(),
        Verdict::Won {
            rank,
            batch,
            published,
        } => {
            let published = if *published {
                "published"
            } else {
                "not yet published"
            };
            let (rank, batch) = (count(rank + 1), batch + 1);
            let won = if is_test { "it was drawn" } else { "it won" };
            format!("{won}: rank {rank} of the draw, batch {batch}, {published}")
        }
        Verdict::Annulled { .. } => {
            "this draw does not count: an objection against it was upheld, and members void it"
                .to_owned()
        }
        Verdict::Voided => "the lottery was voided: nobody won".to_owned(),
        Verdict::Promoted { rank } => {
            let rank = count(rank + 1);
            let got = if is_test { "moved up" } else { "got a prize" };
            format!("it {got} from the waiting list: rank {rank} of the draw")
        }
        Verdict::Waiting { rank, place } => {
            let (rank, place) = (count(rank + 1), count(*place));
            format!("it did not win: rank {rank} of the draw, number {place} on the waiting list")
        }
        Verdict::NotWon { rank } => {
            let rank = count(rank + 1);
            format!("it did not win: rank {rank} of the draw, behind the waiting list")
        }
        Verdict::Struck { rank } => {
            let rank = count(rank + 1);
            format!("it was struck, because an objection was upheld: rank {rank} of the draw")
        }
        Verdict::Vacated { rank } => {
            let rank = count(rank + 1);
            format!(
                "its prize was struck, renounced or not redeemed in time: rank {rank} of the draw"
            )
        }
        Verdict::Renounced { rank } => {
            let rank = count(rank + 1);
            format!("its winner gave up the prize in writing: rank {rank} of the draw")
        }
        Verdict::Removed { at_ms } => {
            let at = ledger_time(*at_ms);
            format!("a correction removed it from the roster at {at}, so it is not drawn")
        }
    };
    let contested = checked.is_contested().then(|| {
        let since = ledger_time(checked.place.contested_since_ms);
        let until = match checked.contested_until() {
            Some(until) => ledger_time(until),
            None => "all results are published and the time to respond is over".to_owned(),
        };
        format!(
            "it is contested since {since}: an objection waits for a ruling, and the prize cannot \
             be struck before {until}"
        )
    });
    let redeemed = (checked.place.status() == v1::PlaceStatus::Redeemed).then(|| {
        let (since, shop) = (
            ledger_time(checked.place.since_ms),
            hex::encode(&checked.place.shop),
        );
        format!("the prize was redeemed at {since}, at the point of sale {shop}")
    });
    let more = contested.into_iter().chain(redeemed);
    let first = [row].into_iter().chain(test);
    first.chain([verdict]).chain(more).collect()
}
