//! Fetches and verifies the proofs of values in the map, and of entries in the log.

use bytes::Bytes;
use cairn_ledger::apps::{evidence, kv};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::verify::{self, VerifiedEntry, VerifiedValue, map_keys};
use cairn_proto::schema::Described;
use cairn_proto::v1;
use prost::Message;
use tonic::Code;

use crate::cause::Cause;
use crate::cause_key::WRONG_ANSWER;
use crate::failure::Failure;
use crate::ids::EntryKey;
use crate::nodes::members_only::MEMBERS_ONLY;
use crate::nodes::{CallError, Link};
use crate::session::{Session, false_proof, invalid_epoch_change, ledger_client};

impl Session {
    /// Returns the verified value of a key in the map, or the proof that the key has no value, as of the node's
    /// newest certificate. If that certificate is stale, uses the response of the node with the newest certificate.
    pub async fn map_value(&self, namespace: &str, key: &[u8]) -> Result<VerifiedValue, Failure> {
        let (_, value) = self.map_receipt(namespace, key).await?;
        Ok(value)
    }

    /// The verified message under a key in the map, if there is one.
    pub async fn map_message<M: Message + Default + Described>(
        &self,
        namespace: &str,
        key: &[u8],
    ) -> Result<Option<M>, Failure> {
        Ok(self.proven_message(namespace, key).await?.0)
    }

    /// Like [`Session::map_message`], with the checkpoint that certifies it.
    pub async fn proven_message<M: Message + Default + Described>(
        &self,
        namespace: &str,
        key: &[u8],
    ) -> Result<(Option<M>, CertifiedCheckpoint), Failure> {
        let value = self.map_value(namespace, key).await?;
        let decoded = value.value.map(|bytes| canonical::decode(&bytes));
        let decoded = decoded.transpose().map_err(|error| {
            let key = hex::encode(key);
            Failure::invalid_proof(format!("the map's {namespace} {key}: {error}"))
        })?;
        Ok((decoded, value.checkpoint))
    }

    /// The verified value of a key in the map, with its proof.
    pub async fn map_receipt(
        &self,
        namespace: &str,
        key: &[u8],
    ) -> Result<(v1::MapReceipt, VerifiedValue), Failure> {
        map_keys::check(namespace, key).map_err(|error| Failure::usage(error.to_string()))?;
        let ask = |link, min_tree_size| self.map_receipt_of(link, namespace, key, min_tree_size);
        let min = self.min_tree_size().await?;
        let read = self.read_current("querying the map", min, ask, |(_, value)| &value.checkpoint);
        let (receipt, value) = read.await.map_err(|failure| match failure.cause_key() {
            // Replicas serve all of the map to local reads.
            MEMBERS_ONLY => failure.because(Cause::NotLinearizable),
            _ => failure,
        })?;
        self.check_age(&value.checkpoint)?;
        Ok((receipt, value))
    }

    /// Like [`Session::map_value`], but never queries a replica: see [`Session::retry_at_member`].
    pub async fn map_value_at_member(
        &self,
        namespace: &str,
        key: &[u8],
    ) -> Result<VerifiedValue, Failure> {
        let ask = |link, min_tree_size| async move {
            self.selector().nodes.member_channel(link).await?;
            self.map_receipt_of(link, namespace, key, min_tree_size)
                .await
        };
        let min = self.min_tree_size().await?;
        let read = self.read_current("querying the map", min, ask, |(_, value)| &value.checkpoint);
        let (_, value) = read.await?;
        self.check_age(&value.checkpoint)?;
        Ok(value)
    }

    async fn map_receipt_of(
        &self,
        link: Link,
        namespace: &str,
        key: &[u8],
        min_tree_size: u64,
    ) -> Result<(v1::MapReceipt, VerifiedValue), CallError> {
        let request = v1::GetMapProofRequest {
            namespace: namespace.to_owned(),
            key: Bytes::copy_from_slice(key),
            min_tree_size,
            local: self.is_local,
        };
        let mut client = ledger_client(self.selector().nodes.channel(link));
        let node = self.selector().nodes.url(link);
        let answer = match client.get_map_proof(request.clone()).await {
            Err(status) if status.code() == Code::NotFound => {
                let failure = Failure::unknown(format!(
                    "{node} reports that the ledger has no such value, but does not prove it"
                ))
                .with_key(WRONG_ANSWER);
                let zh = "服务器说查不到，但给不出证明，结果不明。请改用其他服务器。";
                return Err(failure.in_chinese(zh).into());
            }
            answer => answer?,
        };
        let mut receipt = answer.into_inner().receipt.unwrap_or_default();
        let (changes, checkpoint) = (&mut receipt.epoch_changes, receipt.checkpoint.as_ref());
        if let Some(checkpoint) = checkpoint {
            self.fetch_epochs_of(link, &checkpoint.header, changes)
                .await?;
        }
        self.pinned().complete(changes, checkpoint);
        let value = verify::map_receipt(&self.chain, &receipt);
        let value = value.map_err(|error| false_proof(node, error))?;
        if value.namespace != request.namespace || value.key != request.key {
            let message = format!("{node} proved another key than the one requested");
            return Err(Failure::invalid_proof(message).into());
        }
        // So that `members_of` knows every epoch up to that of the value.
        let known = self.pinned().epochs().newest().epoch;
        if value.checkpoint.header().epoch > known {
            let epoch_changes = receipt.epoch_changes.clone();
            let learned = self.pinned().learn(&v1::GetEpochChangesResponse {
                epoch_changes,
                waiting_epoch: 0,
            });
            learned.map_err(|error| invalid_epoch_change(&error))?;
        }
        let is_absent_document = namespace == evidence::NAMESPACE && value.value.is_none();
        if namespace == kv::NAMESPACE || is_absent_document {
            self.accept_linearizable(&value.checkpoint)?;
        }
        Ok((receipt, value))
    }

    /// Fetches and verifies an entry's receipt, which proves that the entry is in the log. To report the
    /// entry's date, use [`Session::earliest_receipt`].
    pub async fn receipt(&self, key: EntryKey) -> Result<(v1::Receipt, VerifiedEntry), Failure> {
        self.with_each_node(|| self.receipt_once(key)).await
    }

    async fn receipt_once(&self, key: EntryKey) -> Result<(v1::Receipt, VerifiedEntry), Failure> {
        use v1::get_receipt_request::Key;
        let request = v1::GetReceiptRequest {
            key: Some(match key {
                EntryKey::Id(id) => Key::EntryId(id.to_bytes()),
                EntryKey::Leaf(leaf) => Key::LeafIndex(leaf),
            }),
        };
        let answer = self.retry("requesting a receipt", async |channel| {
            ledger_client(channel).get_receipt(request.clone()).await
        });
        let answer = answer.await.map_err(|failure| self.with_age(failure))?;
        let mut receipt = answer.into_inner().receipt.unwrap_or_default();
        self.complete(&mut receipt.epoch_changes, receipt.checkpoint.as_ref())
            .await?;
        let entry = verify::receipt(&self.chain, &receipt, None);
        let entry = entry.map_err(|error| false_proof(self.node(), error))?;
        self.record_checkpoint(&entry.checkpoint);
        let asked = match key {
            EntryKey::Id(id) => entry.id == id,
            EntryKey::Leaf(leaf) => entry.leaf_index == leaf,
        };
        if !asked {
            let node = self.node();
            return Err(Failure::invalid_proof(format!(
                "{node} proved another entry, not {key}"
            )));
        }
        Ok((receipt, entry))
    }
}
