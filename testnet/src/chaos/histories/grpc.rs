//! A client without a library. It signs its own transactions, and believes the status codes of the nodes.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, bail};
use cairn_history::{Change, LogEntry, Outcome, Seen};
use cairn_ledger::apps::kv::{self, Put, Writer, recorded};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash;
use cairn_ledger::verify::{self, Content};
use cairn_proto::submission::attached_status;
use cairn_proto::v1::kv_service_client::KvServiceClient;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use cairn_proto::v1::{self, RejectReason};
use tokio::time::timeout;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Status};

use super::register::{Endpoints, Register, Request};
use crate::workload::client::{after, read_key};
use crate::workload::oracle::{self, retry_overloaded};

/// How often one write submits its entry.
const ATTEMPTS: usize = 3;
/// Far longer than any fault.
const ENTRY_LIFETIME: Duration = Duration::from_secs(600);

pub(super) struct PlainClient {
    /// The client uses the first one, and moves it to the end after an error.
    channels: Vec<Channel>,
    timeout: Duration,
    epochs: Epochs,
}

fn connect(node: &SocketAddr) -> anyhow::Result<Channel> {
    Ok(Endpoint::from_shared(format!("http://{node}"))?.connect_lazy())
}

impl PlainClient {
    pub(super) fn new(register: &Register, endpoints: &Endpoints) -> anyhow::Result<Self> {
        let channels = endpoints.nodes.iter().map(connect);
        Ok(PlainClient {
            channels: channels.collect::<anyhow::Result<_>>()?,
            timeout: endpoints.timeout,
            epochs: Epochs::of_genesis(&register.chain),
        })
    }

    /// Reads all names from one state. `None`: the read has failed.
    pub(super) async fn read(
        &mut self,
        register: &Register,
        names: &[String],
    ) -> anyhow::Result<Option<Vec<Seen>>> {
        // Each read goes to another node than the last write, which the node may not have applied yet.
        self.channels.rotate_left(1);
        self.read_at_same_node(register, names).await
    }

    async fn read_at_same_node(
        &mut self,
        register: &Register,
        names: &[String],
    ) -> anyhow::Result<Option<Vec<Seen>>> {
        let name_hash = |name: &String| kv::name_hash(&register.author.0, name);
        let hashes = Vec::from_iter(names.iter().map(name_hash));
        let request = v1::BatchGetValuesRequest {
            name_hashes: hashes.iter().map(|hash| hash.to_bytes()).collect(),
            ..Default::default()
        };
        let mut service = KvServiceClient::new(self.channels[0].clone());
        let Ok(Ok(response)) = timeout(self.timeout, service.batch_get_values(request)).await
        else {
            return Ok(None);
        };
        let response = response.into_inner();
        let checkpoint = (response.page.as_ref()).and_then(|page| page.checkpoint.as_ref());
        let checkpoint = checkpoint.context("a response has no checkpoint")?;
        let header: v1::Header = canonical::decode(&checkpoint.header)?;
        if header.epoch > self.epochs.newest().epoch {
            let mut ledger = LedgerServiceClient::new(self.channels[0].clone());
            match timeout(self.timeout, oracle::epochs(&mut ledger, &register.chain)).await {
                Ok(Ok(epochs)) if epochs.newest().epoch >= header.epoch => self.epochs = epochs,
                _ => return Ok(None),
            }
        }
        let certified = self.epochs.certify(checkpoint)?;
        let versions =
            verify::latest_values(&register.chain, &certified, &hashes, None, &response)?;
        let mut seen = Vec::new();
        for (name, latest) in names.iter().zip(versions) {
            let (version, value) = match latest.map(|latest| (latest.state.version, latest.content))
            {
                None => (0, None),
                Some((version, Content::Deleted(_))) => (version, None),
                Some((version, Content::Present(value))) => {
                    (version, Some(String::from_utf8(value.to_vec())?))
                }
                Some((_, content)) => bail!("the public value of {name} is {content:?}"),
            };
            seen.push(Seen {
                name: name.clone(),
                version,
                value,
            });
        }
        Ok(Some(seen))
    }

    pub(super) async fn write(
        &mut self,
        register: &Register,
        request: &Request,
        key: &Path,
    ) -> anyhow::Result<Outcome> {
        let names = Vec::from_iter(request.writes.iter().map(|write| write.name.clone()));
        let mut versions = Vec::from_iter(request.writes.iter().filter_map(|row| row.if_version));
        // The ledger has only conditional writes, so the client has to read the version.
        if versions.is_empty() {
            let Some(seen) = self.read(register, &names).await? else {
                return Ok(Outcome::Failed("a failed read".to_owned()));
            };
            if request.writes[0].change == Change::Delete && seen[0].value.is_none() {
                return Ok(Outcome::Unchanged);
            }
            versions.extend(seen.iter().map(|seen| seen.version));
        }
        let entry = sign(register, request, &versions, key)?;
        self.decide(register, &entry, &names).await
    }

    /// Submits the entry until a node gives a final response.
    async fn decide(
        &mut self,
        register: &Register,
        entry: &v1::SignedEntry,
        names: &[String],
    ) -> anyhow::Result<Outcome> {
        let id = hash::plain(&entry.envelope).to_string();
        for attempt in 0..ATTEMPTS {
            let mut response = self.submit(entry).await;
            let code = response.as_ref().err().map(Status::code);
            if attempt > 0 && code == Some(Code::PermissionDenied) {
                // A node that is behind may not know the key yet. After a linearizable read, the node refuses the key
                // only if the key was replaced, and no earlier attempt was recorded.
                if self.read_at_same_node(register, names).await?.is_none() {
                    break;
                }
                response = self.submit(entry).await;
            }
            let Err(error) = response else {
                return Ok(Outcome::Succeeded(id));
            };
            let reason = attached_status(&error).map(|status| status.reason());
            match (error.code(), reason) {
                (Code::FailedPrecondition, Some(RejectReason::VersionConflict)) => {
                    return Ok(Outcome::Conflict);
                }
                (Code::PermissionDenied, _) => {
                    return Ok(Outcome::Failed("SIGNER_UNKNOWN".to_owned()));
                }
                (Code::FailedPrecondition | Code::InvalidArgument, _) => {
                    bail!("a node refuses a valid transaction: {error}")
                }
                _ => self.channels.rotate_left(1),
            }
        }
        Ok(Outcome::Unknown(vec![id]))
    }

    async fn submit(&self, entry: &v1::SignedEntry) -> Result<(), Status> {
        let mut request = tonic::Request::new(v1::SubmitEntryRequest {
            entry: canonical::encode(entry),
            ..Default::default()
        });
        request.set_timeout(self.timeout);
        let mut ledger = LedgerServiceClient::new(self.channels[0].clone());
        let response = timeout(self.timeout, ledger.submit_entry(request)).await;
        response.map_err(|_| Status::deadline_exceeded("no response"))??;
        Ok(())
    }
}

/// A transaction that replaces or requires these `versions`.
fn sign(
    register: &Register,
    request: &Request,
    versions: &[u64],
    key: &Path,
) -> anyhow::Result<v1::SignedEntry> {
    let key = read_key(key)?;
    let writer = Writer::new(register.chain.id, register.author, &key);
    let mut prepared = Vec::new();
    let mut conditions = Vec::new();
    for (write, &version) in request.writes.iter().zip(versions) {
        let name = &write.name;
        match &write.change {
            Change::Put(value) => {
                let put = Put {
                    name: name.clone(),
                    value: value.clone().into(),
                    is_public: true,
                    if_version: Some(version),
                };
                prepared.push(writer.prepare(&put, version + 1)?);
            }
            Change::Delete => {
                prepared.push(writer.prepare_deletion(name, "", true, version + 1)?)
            }
            Change::Check => conditions.push(v1::Condition {
                name_hash: kv::name_hash(&register.author.0, name).to_bytes(),
                version,
            }),
        }
    }
    let mut draft = kv::transaction_with(prepared, conditions);
    draft.nonce = u128::from(request.number).to_be_bytes();
    draft.not_after_ms = after(ENTRY_LIFETIME);
    Ok(entry::compose(&register.chain.id, draft, &key, &[]))
}

/// All accepted writes to registers, from the first founder's node. Only the clients of this run write to one.
pub(super) async fn read_log(register: &Register) -> anyhow::Result<Vec<LogEntry>> {
    let mut ledger = LedgerServiceClient::new(connect(&register.nodes[0])?);
    let mut log = Vec::new();
    let mut request = v1::ListEntriesRequest::default();
    loop {
        let page = retry_overloaded(async || ledger.list_entries(request.clone()).await).await?;
        for signed in page.entries.into_iter().filter_map(|listed| listed.entry) {
            let id = hash::plain(&signed.envelope).to_string();
            let envelope = canonical::decode(&signed.envelope)?;
            let writes = recorded::writes(&envelope, &signed.body, &signed.values);
            let mut values = Vec::new();
            for write in writes.with_context(|| format!("entry {id} has no body"))? {
                let content = write.content;
                let content = content.with_context(|| format!("entry {id} lacks a value"))?;
                let value = String::from_utf8(content.value.to_vec())?;
                values.push((content.name, (!write.is_deletion).then_some(value)));
            }
            if !values.is_empty() {
                log.push(LogEntry { id, values });
            }
        }
        if page.next_page_token.is_empty() {
            return Ok(log);
        }
        request.page_token = page.next_page_token;
    }
}
