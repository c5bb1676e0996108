//! Clients that sign entries, submit them over the public gRPC interface, and record the answers.
//!
//! The rest of `cairn-testnet` runs the command `cairn`. These clients need some hundred entries
//! per second with proofs, so they use the ledger's library.

use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, bail};
use cairn_keys::Purpose;
use cairn_ledger::apps::kv::Put;
use cairn_ledger::chain::Chain;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::{self, Draft};
use cairn_ledger::hash::{self, Hash};
use cairn_proto::submission::reported_status;
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use ed25519_dalek::SigningKey;
use tokio::time::sleep;
use tonic::Status;
use tonic::codegen::tokio_stream;
use tonic::transport::{Channel, Endpoint};

use crate::workload::oracle::{Ack, Oracle};
use crate::workload::rng::Rng;

/// A connection to one node's public listener.
pub type Ledger = LedgerServiceClient<Channel>;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// A node that is stopped does not answer; another one may.
const CALL_TIMEOUT: Duration = Duration::from_secs(4);
/// Between two answers on a stream.
const STREAM_TIMEOUT: Duration = Duration::from_secs(20);
/// So long an entry may be submitted again.
const LIFETIME: Duration = Duration::from_secs(3_600);
/// Until a node is tried again that did not take an entry.
const RETRY_DELAY: Duration = Duration::from_millis(10);

/// An author with connections to all nodes.
#[derive(Debug, Clone)]
pub struct Client {
    pub chain: Chain,
    /// How long [`Self::submit`] waits for an answer.
    pub call_timeout: Duration,
    author: SigningKey,
    nodes: Vec<(u64, SocketAddr, Ledger)>,
}

fn connect(at: SocketAddr) -> anyhow::Result<Ledger> {
    let endpoint = Endpoint::from_shared(format!("http://{at}"))?;
    let channel = endpoint.connect_timeout(CONNECT_TIMEOUT).connect_lazy();
    Ok(LedgerServiceClient::new(channel))
}

impl Client {
    pub fn new(genesis: &Path, key: &Path, nodes: &[(u64, SocketAddr)]) -> anyhow::Result<Client> {
        let nodes = nodes.iter().map(|(id, at)| Ok((*id, *at, connect(*at)?)));
        Ok(Client {
            chain: Chain::from_bytes(&std::fs::read(genesis)?)?,
            call_timeout: CALL_TIMEOUT,
            author: read_key(key)?,
            nodes: nodes.collect::<anyhow::Result<_>>()?,
        })
    }

    /// Another author with the same connections.
    pub fn with_author(&self, author: SigningKey) -> Client {
        Client {
            author,
            ..self.clone()
        }
    }

    /// The connection to one node.
    pub fn ledger(&self, raft_id: u64) -> anyhow::Result<Ledger> {
        Ok(self.node(raft_id)?.2.clone())
    }

    /// A new connection to one node.
    pub fn connect(&self, raft_id: u64) -> anyhow::Result<Ledger> {
        connect(self.node(raft_id)?.1)
    }

    fn node(&self, raft_id: u64) -> anyhow::Result<&(u64, SocketAddr, Ledger)> {
        let found = self.nodes.iter().find(|(id, _, _)| *id == raft_id);
        found.with_context(|| format!("no node {raft_id}"))
    }

    /// A new entry, and what will be promised of it: the place is not known yet.
    pub fn entry(&self, rng: &Rng) -> (v1::SignedEntry, Ack) {
        self.entry_with(rng, "chaos")
    }

    /// A new entry with this text in all its fields that take one.
    pub fn entry_with(&self, rng: &Rng, text: &str) -> (v1::SignedEntry, Ack) {
        let mut nonce = [0; 16];
        nonce[..8].copy_from_slice(&rng.next().to_be_bytes());
        nonce[8..].copy_from_slice(&rng.next().to_be_bytes());
        let document = hash::plain(&nonce);
        let body = v1::Evidence {
            hash: document.to_bytes(),
            media_type: "text/plain".to_owned(),
            title: text.to_owned(),
            custodian: text.to_owned(),
        };
        let draft = Draft {
            kind: v1::EntryKind::Evidence,
            visibility: v1::Visibility::Public,
            subject: document.to_bytes(),
            nonce,
            not_after_ms: after(LIFETIME),
            body: canonical::encode(&body),
            values: Vec::new(),
        };
        self.signed(draft, document)
    }

    /// A new entry that puts this public value under a new name.
    pub fn value(&self, rng: &Rng, value: Vec<u8>) -> anyhow::Result<(v1::SignedEntry, Ack)> {
        let put = Put {
            name: rng.next().to_string(),
            value: value.into(),
            is_public: true,
            if_version: None,
        };
        let mut draft = put.draft(
            &self.chain.id,
            self.author.verifying_key().as_bytes(),
            &self.author,
            1,
        )?;
        draft.not_after_ms = after(LIFETIME);
        Ok(self.signed(draft, Hash::ZERO))
    }

    fn signed(&self, draft: Draft, document: Hash) -> (v1::SignedEntry, Ack) {
        let signed = entry::compose(&self.chain.id, draft, &self.author, &[]);
        let ack = Ack {
            id: hash::plain(&signed.envelope),
            signed_hash: entry::signed_hash(&signed.envelope, &signed.signatures),
            document,
            leaf_index: 0,
            height: 0,
        };
        (signed, ack)
    }

    /// Submits one entry at `raft_id`. `Err`: no promise was made, and why.
    pub async fn submit(
        &self,
        raft_id: u64,
        signed: &v1::SignedEntry,
        ack: Ack,
        wait_for: v1::WaitFor,
        oracle: &Oracle,
    ) -> anyhow::Result<Result<Ack, String>> {
        let mut request = tonic::Request::new(v1::SubmitEntryRequest {
            entry: canonical::encode(signed),
            wait_for: wait_for.into(),
        });
        let timeout = self.call_timeout;
        request.set_timeout(timeout);
        let mut ledger = self.ledger(raft_id)?;
        let result = tokio::time::timeout(timeout, ledger.submit_entry(request)).await;
        let status = match result.map(reported_status) {
            Ok(Ok(status)) => status,
            Ok(Err(rejected)) => return Ok(Err(describe(&rejected))),
            Err(_) => return Ok(Err(format!("no answer in {timeout:?}"))),
        };
        let ack = record_ack(raft_id, &status, ack, oracle);
        let enough =
            wait_for != v1::WaitFor::Certified || status.state() == v1::EntryState::Certified;
        Ok(match ack {
            Some(ack) if enough => Ok(ack),
            _ => Err(format!("it is {:?}", status.state())),
        })
    }

    /// Submits many entries over one stream; how many were promised, from the first on, and why
    /// it ended before all were.
    pub async fn stream(
        &self,
        raft_id: u64,
        entries: &[(v1::SignedEntry, Ack)],
        oracle: Option<&Oracle>,
    ) -> anyhow::Result<(usize, Option<String>)> {
        let requests: Vec<_> = entries
            .iter()
            .map(|(signed, _)| v1::SubmitEntriesRequest {
                entry: canonical::encode(signed),
                wait_for: v1::WaitFor::Committed.into(),
            })
            .collect();
        let mut ledger = self.ledger(raft_id)?;
        let mut done = 0;
        let call = ledger.submit_entries(tokio_stream::iter(requests));
        let mut answers = match tokio::time::timeout(STREAM_TIMEOUT, call).await {
            Ok(Ok(answers)) => answers.into_inner(),
            Ok(Err(rejected)) => return Ok((done, Some(describe(&rejected)))),
            Err(_) => return Ok((done, Some(format!("no answer in {STREAM_TIMEOUT:?}")))),
        };
        while done < entries.len() {
            let status = match tokio::time::timeout(STREAM_TIMEOUT, answers.message()).await {
                Ok(Ok(Some(answer))) => answer.status.unwrap_or_default(),
                Ok(Ok(None)) => return Ok((done, Some("the stream ended".to_owned()))),
                Ok(Err(rejected)) => return Ok((done, Some(describe(&rejected)))),
                Err(_) => return Ok((done, Some(format!("no answer in {STREAM_TIMEOUT:?}")))),
            };
            let ack = entries[done].1;
            let kept = match oracle {
                Some(oracle) => record_ack(raft_id, &status, ack, oracle).is_some(),
                None => is_acknowledged(&status),
            };
            if !kept {
                return Ok((done, Some(format!("it is {:?}", status.state()))));
            }
            done += 1;
        }
        Ok((done, None))
    }

    /// Submits entries, one after another, each at one node after another until it is promised.
    /// Ends when dropped.
    pub async fn write(self, rng: Rng, oracle: Oracle, pause: u64) -> anyhow::Result<()> {
        let ids: Vec<u64> = self.nodes.iter().map(|(id, _, _)| *id).collect();
        let mut last: Option<Ack> = None;
        loop {
            let (signed, ack) = self.entry(&rng);
            let wait_for = match rng.below(3) {
                0 => v1::WaitFor::Certified,
                _ => v1::WaitFor::Committed,
            };
            let ack = loop {
                let id = *rng.pick(&ids).context("no nodes")?;
                match self.submit(id, &signed, ack, wait_for, &oracle).await? {
                    // One in eight is asked again elsewhere: one place, one answer.
                    Ok(ack) if rng.below(8) > 0 => break ack,
                    Ok(_) => {}
                    Err(_) => sleep(RETRY_DELAY).await,
                }
            };
            if let Some(before) = last.replace(ack)
                && before.leaf_index >= ack.leaf_index
            {
                oracle.record_violation(format!("{before:?} was promised before {ack:?}"));
            }
            sleep(rng.millis(pause)).await;
        }
    }

    /// Submits one new entry at `ids` in turn until it is certified; how long that took.
    pub async fn certified(
        &self,
        ids: &[u64],
        rng: &Rng,
        oracle: &Oracle,
        timeout: Duration,
    ) -> anyhow::Result<Duration> {
        let began = Instant::now();
        let (signed, ack) = self.entry(rng);
        for id in ids.iter().cycle() {
            let wait_for = v1::WaitFor::Certified;
            match self.submit(*id, &signed, ack, wait_for, oracle).await? {
                Ok(_) => return Ok(began.elapsed()),
                Err(reason) if began.elapsed() > timeout => bail!(
                    "nothing was certified at the nodes {ids:?} in {timeout:?}; \
                     last, node {id}: {reason}"
                ),
                Err(_) => sleep(RETRY_DELAY).await,
            }
        }
        bail!("no node to write at")
    }
}

/// What a client may build on from now on, if the answer says so.
fn record_ack(raft_id: u64, status: &v1::EntryStatus, ack: Ack, oracle: &Oracle) -> Option<Ack> {
    let ack = Ack {
        leaf_index: status.leaf_index,
        height: status.height,
        ..ack
    };
    if status.state() == v1::EntryState::Rejected {
        let reason = status.reason();
        oracle.record_violation(format!("node {raft_id} rejected a valid entry: {reason:?}"));
    }
    is_acknowledged(status).then(|| {
        oracle.record(ack, status.state() == v1::EntryState::Certified);
        ack
    })
}

fn is_acknowledged(status: &v1::EntryStatus) -> bool {
    let state = status.state();
    matches!(state, v1::EntryState::Committed | v1::EntryState::Certified)
}

fn describe(rejected: &Status) -> String {
    format!("{:?}: {}", rejected.code(), rejected.message())
}

/// The wall clock after this time, in milliseconds since 1970.
pub fn after(time: Duration) -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    let then = now.unwrap_or_default() + time;
    u64::try_from(then.as_millis()).unwrap_or(u64::MAX)
}

pub fn read_key(path: &Path) -> anyhow::Result<SigningKey> {
    match cairn_keys::parse(&std::fs::read(path)?) {
        Some((Purpose::Author, secret)) => Ok(SigningKey::from_bytes(&secret)),
        _ => bail!("{} is no author key", path.display()),
    }
}
