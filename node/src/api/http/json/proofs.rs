//! Presents responses with a proof: the proof as a file, and what it means with the keys that the client libraries and
//! `cairn proof verify` have.

use std::sync::Arc;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use cairn_json::certificate::{CertificateFacts, ConsistencyFacts};
use cairn_json::kv::{NameFacts, PastFacts, RegisterFacts};
use cairn_json::lottery::ApplicantFacts;
use cairn_json::map::{MapFacts, code_facts};
use cairn_json::responses::{
    AuthorityFacts, BatchStatusFacts, LotteryStateFacts, NameAtNode, StatusFacts, WithFacts,
};
use cairn_json::write;
use cairn_ledger::apps::health_codes::code;
use cairn_ledger::apps::kv::past::Question;
use cairn_ledger::apps::lottery::check::check_applicant;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::map;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::encoding::canonical;
use cairn_ledger::runtime::signers;
use cairn_ledger::verify::facts::ValueStatus;
use cairn_ledger::verify::{self, VerifiedValue, consistency};
use cairn_proto::schema::Described;
use cairn_proto::v1;
use cairn_reads::lottery_record;
use prost::Message;
use serde::Serialize;
use serde_json::Value;
use tonic::Status;

use super::content::{Content, MAX_VALUES, fields};
use crate::api::errors::{self, invalid, unreadable};
use crate::backend::{Backend, Views as _};

/// Presents this node's own responses, at the node's current time.
pub struct Presenter {
    pub(super) backend: Backend,
    pub(super) chain: Arc<Chain>,
    /// Whether the client wants only the proof file.
    pub(super) wants_file: bool,
}

/// A message's fields, and the facts beside them.
#[derive(Serialize)]
struct Body<Facts> {
    #[serde(flatten)]
    fields: Value,
    #[serde(flatten)]
    facts: Option<Facts>,
}

impl Presenter {
    pub(super) fn value(&self, mut response: v1::GetValueResponse) -> Result<Content, Status> {
        let proof = response.proof.take().unwrap_or_default();
        let facts = self.name(&proof)?;
        self.with_proof(&response, "proof", &self.kv_file(proof), Some(facts))
    }

    pub(super) fn versions(
        &self,
        mut response: v1::ListVersionsResponse,
    ) -> Result<Content, Status> {
        // A later page comes without a proof, and has no facts.
        let Some(proof) = response.proof.take() else {
            return fields(&response, MAX_VALUES).map(Content::from);
        };
        let facts = self.name(&proof)?;
        self.with_proof(&response, "proof", &self.kv_file(proof), Some(facts))
    }

    pub(super) fn past_value(
        &self,
        request: &v1::GetPastValueRequest,
        mut response: v1::GetPastValueResponse,
    ) -> Result<Content, Status> {
        let mut proof = response.proof.take().unwrap_or_default();
        for page in proof.versions.iter_mut().flat_map(|name| &mut name.pages) {
            self.complete(&mut page.epoch_changes, page.checkpoint.as_ref());
        }
        let past = verify::past(&self.chain, &proof).map_err(|error| unreadable(&error))?;
        let facts = PastFacts::of(&past, Question::of(request));
        let file = verify::past_file(&self.chain, proof);
        self.with_proof(&response, "proof", &file, Some(facts))
    }

    /// The response has no facts, because the proof may need the pages of later responses.
    pub(super) fn author_entries(
        &self,
        mut response: v1::ListAuthorEntriesResponse,
    ) -> Result<Content, Status> {
        let Some(mut proof) = response.proof.take() else {
            return fields(&response, MAX_VALUES).map(Content::from);
        };
        self.complete(&mut proof.epoch_changes, proof.checkpoint.as_ref());
        let text = file_text(&verify::author_entries_file(&self.chain, proof))?;
        if !self.wants_file {
            let mut fields = fields(&response, MAX_VALUES)?;
            fields["proof"] = text.into();
            return Ok(fields.into());
        }
        if response.next_before_page > 0 {
            let problem =
                "this list needs several responses; request JSON, and follow next_before_page";
            return Err(invalid("Accept", problem));
        }
        Ok(Content::ProofFile(text))
    }

    /// The record is Base64 text, because the rows of a roster would be too many values.
    pub(super) fn lottery_record(
        &self,
        mut response: v1::GetLotteryRecordResponse,
    ) -> Result<Content, Status> {
        let mut record = response.record.take().unwrap_or_default();
        lottery_record::for_each_proof(&mut record, |changes, checkpoint| {
            self.complete(changes, checkpoint);
        });
        let mut fields = fields(&response, MAX_VALUES)?;
        fields["record"] = BASE64_STANDARD.encode(canonical::encode(&record)).into();
        Ok(fields.into())
    }

    pub(super) fn map_value(
        &self,
        mut response: v1::GetMapProofResponse,
    ) -> Result<Content, Status> {
        let (value, file) = self.proven(response.receipt.take())?;
        let facts = MapFacts::of(&self.chain, &value, self.backend.now_ms());
        self.with_proof(&response, "receipt", &file, Some(facts))
    }

    pub(super) fn status(&self, mut response: v1::GetStatusResponse) -> Result<Content, Status> {
        let (value, file) = self.proven(response.receipt.take())?;
        let facts = StatusFacts::of(&value, self.backend.now_ms());
        self.with_proof(&response, "receipt", &file, Some(facts))
    }

    pub(super) fn statuses(
        &self,
        codes: &[Bytes],
        response: v1::BatchGetStatusResponse,
    ) -> Result<Content, Status> {
        let now_ms = self.backend.now_ms();
        let mut value = VerifiedValue {
            namespace: code::NAMESPACE.to_owned(),
            key: Bytes::new(),
            value: None,
            checkpoint: self.certified(response.checkpoint.as_ref())?,
        };
        let statuses = codes.iter().zip(&response.proofs).map(|(code, proof)| {
            value.key = code.clone();
            value.value = found(proof);
            code_facts(&value, now_ms)
        });
        let facts = BatchStatusFacts {
            codes: statuses.collect(),
            certificate: CertificateFacts::of(&value.checkpoint),
        };
        Ok(json::<v1::BatchGetStatusResponse>(
            fields(&response, MAX_VALUES)?,
            Some(facts),
        ))
    }

    pub(super) fn orders(&self, mut response: v1::ListOrdersResponse) -> Result<Content, Status> {
        let (log, file) = self.proven(response.log.take())?;
        let author: Option<v1::Author> = self.read(signers::NAMESPACE, &log.key)?;
        let has_role = author.is_some_and(|author| author.role() == v1::Role::Authority);
        let facts = AuthorityFacts {
            is_authority: has_role || log.value.is_some(),
            certificate: CertificateFacts::of(&log.checkpoint),
        };
        self.with_proof(&response, "log", &file, Some(facts))
    }

    pub(super) fn lottery(&self, mut response: v1::GetLotteryResponse) -> Result<Content, Status> {
        let (value, file) = self.proven(response.receipt.take())?;
        let facts = LotteryStateFacts::of(&self.chain, &value);
        self.with_proof(&response, "receipt", &file, Some(facts))
    }

    pub(super) fn applicant(
        &self,
        mut response: v1::GetApplicantProofResponse,
    ) -> Result<Content, Status> {
        let mut proof = response.proof.take().unwrap_or_default();
        let checkpoint = self.certified(proof.checkpoint.as_ref())?;
        let checked = check_applicant(checkpoint.map_root(), &proof, None)
            .map_err(|error| unreadable(&error))?;
        let facts = ApplicantFacts::of(
            &self.chain,
            &proof,
            &checked,
            &checkpoint,
            false,
            self.backend.now_ms(),
        );
        self.complete(&mut proof.epoch_changes, proof.checkpoint.as_ref());
        self.with_proof(
            &response,
            "proof",
            &verify::applicant_file(&self.chain, proof),
            Some(facts),
        )
    }

    pub(super) fn receipt(&self, mut response: v1::GetReceiptResponse) -> Result<Content, Status> {
        let mut receipt = response.receipt.take().unwrap_or_default();
        let envelope = v1::Envelope::decode(receipt.envelope.clone()).unwrap_or_default();
        let body = self.public_body(&receipt).unwrap_or_default();
        let facts = RegisterFacts::of(Some(ValueStatus::MayBeReplaced), &envelope, &body, &[]);
        self.complete(&mut receipt.epoch_changes, receipt.checkpoint.as_ref());
        self.with_proof(
            &response,
            "receipt",
            &verify::entry_file(&self.chain, receipt, body),
            facts,
        )
    }

    pub(super) fn consistency(
        &self,
        mut response: v1::GetConsistencyReceiptResponse,
    ) -> Result<Content, Status> {
        let mut receipt = response.receipt.take().unwrap_or_default();
        let newest = self.certified(receipt.checkpoint.as_ref())?;
        let extension =
            consistency::compare(&self.chain, &self.backend.known_epochs(), newest, &receipt);
        let facts = ConsistencyFacts::of(extension.as_ref().ok());
        self.complete(&mut receipt.epoch_changes, receipt.checkpoint.as_ref());
        self.with_proof(
            &response,
            "receipt",
            &verify::consistency_file(&self.chain, receipt),
            Some(facts),
        )
    }

    /// The `response` whose proof was taken out of this `field`, with the proof's `file` in its place.
    fn with_proof<M: Message + Described + WithFacts>(
        &self,
        response: &M,
        field: &str,
        file: &v1::ProofFile,
        facts: Option<M::Facts>,
    ) -> Result<Content, Status> {
        let text = file_text(file)?;
        if self.wants_file {
            return Ok(Content::ProofFile(text));
        }
        let mut fields = fields(response, MAX_VALUES)?;
        fields[field] = text.into();
        Ok(json::<M>(fields, facts))
    }

    fn name(&self, proof: &v1::KvProof) -> Result<NameAtNode, Status> {
        let page = proof.pages.first();
        let checkpoint = self.certified(page.and_then(|page| page.checkpoint.as_ref()))?;
        let name =
            verify::own_kv(&self.chain, checkpoint, proof).map_err(|error| unreadable(&error))?;
        let owner: Option<v1::AuthorKey> = match name.author_name {
            None => self.read(signers::KEY_NAMESPACE, &proof.author)?,
            Some(_) => None,
        };
        Ok(NameAtNode {
            name: NameFacts::of(&name),
            author_of_key: owner.map(|owner| hex::encode(owner.author)),
        })
    }

    fn kv_file(&self, mut proof: v1::KvProof) -> v1::ProofFile {
        if let Some(page) = proof.pages.first_mut() {
            self.complete(&mut page.epoch_changes, page.checkpoint.as_ref());
        }
        verify::kv_file(&self.chain, proof)
    }

    /// The value in a receipt, and the receipt as a file.
    fn proven(
        &self,
        receipt: Option<v1::MapReceipt>,
    ) -> Result<(VerifiedValue, v1::ProofFile), Status> {
        let mut receipt = receipt.unwrap_or_default();
        let value = VerifiedValue {
            checkpoint: self.certified(receipt.checkpoint.as_ref())?,
            namespace: receipt.namespace.clone(),
            key: receipt.key.clone(),
            value: receipt.proof.as_ref().and_then(found),
        };
        self.complete(&mut receipt.epoch_changes, receipt.checkpoint.as_ref());
        Ok((value, verify::map_file(&self.chain, receipt)))
    }

    /// Adds the changes of members that did not fit into a gRPC response.
    fn complete(&self, changes: &mut Vec<v1::EpochChange>, checkpoint: Option<&v1::Checkpoint>) {
        self.backend.known_epochs().complete(changes, checkpoint);
    }

    /// The checkpoint of a response. It is nearly always that of the view, whose signatures were verified.
    fn certified(
        &self,
        checkpoint: Option<&v1::Checkpoint>,
    ) -> Result<CertifiedCheckpoint, Status> {
        let checkpoint =
            checkpoint.ok_or_else(|| unreadable(&"a response without a checkpoint"))?;
        let newest = self.backend.view().map(|view| view.checkpoint().clone());
        if let Some(newest) = newest.filter(|newest| newest.to_proto() == *checkpoint) {
            return Ok(newest);
        }
        let epochs = self.backend.known_epochs();
        epochs
            .certify(checkpoint)
            .map_err(|error| unreadable(&error))
    }

    /// A value of the newest view's map.
    fn read<M: Message + Default + Described>(
        &self,
        namespace: &str,
        key: &[u8],
    ) -> Result<Option<M>, Status> {
        let view = self.backend.view().ok_or_else(errors::no_view)?;
        map::message(&*view, namespace, key).map_err(errors::state)
    }

    /// The body of a proven entry, if anybody may read it.
    fn public_body(&self, receipt: &v1::Receipt) -> Option<Bytes> {
        let leaf = receipt.inclusion.as_ref()?.leaf_index;
        let view = self.backend.view()?;
        let entry = records::read_entry(&*view, leaf, Bodies::Public).ok()??;
        Some(entry.entry?.body)
    }
}

fn file_text(file: &v1::ProofFile) -> Result<String, Status> {
    String::from_utf8(verify::write_file(file).into()).map_err(|error| unreadable(&error))
}

fn json<M: WithFacts>(fields: Value, facts: Option<M::Facts>) -> Content {
    Content::Json(write::text(&Body { fields, facts }))
}

/// The value in a proof. The map has no empty values.
fn found(proof: &v1::MapProof) -> Option<Bytes> {
    Some(proof.value.clone()).filter(|value| !value.is_empty())
}
