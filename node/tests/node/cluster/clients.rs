//! What clients and operators do: connect, make entries, submit them, ask for the status.

use bytes::Bytes;
use cairn_ledger::hash::Hash;
use cairn_ledger::{canonical, code, entry};
use cairn_proto::v1;
use cairn_proto::v1::admin_service_client::AdminServiceClient;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use cairn_testnet::Ports;
use ed25519_dalek::SigningKey;
use futures::StreamExt;
use tonic::Status;
use tonic::transport::{Channel, Endpoint};

use super::{Cluster, REGION, author, eventually};

pub fn now_ms() -> u64 {
    let since = std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .unwrap();
    u64::try_from(since.as_millis()).unwrap()
}

/// An order for codes of [`REGION`] that are in their initial state.
pub fn order_to_yellow(codes: &[[u8; 32]]) -> v1::StatusOrder {
    v1::StatusOrder {
        region: REGION.to_owned(),
        reason: "contact".to_owned(),
        legal_basis: "article 12".to_owned(),
        status: v1::CodeStatus::Yellow.into(),
        evidence_commitment: vec![3; 32].into(),
        appeal_contact: "12345".to_owned(),
        count: u32::try_from(codes.len()).unwrap(),
        changes_root: code::changes_root(codes.iter().map(|code| (*code, 1))).to_bytes(),
        mode: v1::OrderMode::AllOrNothing.into(),
        operator: "desk 7".to_owned(),
        rule_version: "1".to_owned(),
        ..Default::default()
    }
}

async fn submit_entry(
    ledger: &mut LedgerServiceClient<Channel>,
    entry: &v1::SignedEntry,
    wait_for: v1::WaitFor,
) -> Result<v1::EntryStatus, Status> {
    let request = v1::SubmitEntryRequest {
        entry: canonical::encode(entry),
        wait_for: wait_for.into(),
    };
    let answer = ledger.submit_entry(request).await?;
    Ok(answer.into_inner().status.unwrap())
}

impl Cluster {
    /// A connection to the public listener.
    pub async fn channel(&self, id: u8) -> Channel {
        let address = format!("http://{}", self.grpc(id));
        let endpoint = Channel::from_shared(address).unwrap();
        endpoint.connect().await.unwrap()
    }

    /// A connection to the operator's socket, where restricted bodies are shown.
    pub async fn operators_channel(&self, id: u8) -> Channel {
        let endpoint = Endpoint::from_shared(self.nodes.layout().operators_url(id.into())).unwrap();
        endpoint.connect().await.unwrap()
    }

    pub async fn ledger(&self, id: u8) -> LedgerServiceClient<Channel> {
        LedgerServiceClient::new(self.channel(id).await)
    }

    /// The node's status, as its operator gets it.
    pub async fn status(&self, id: u8) -> v1::GetNodeStatusResponse {
        let mut admin = AdminServiceClient::new(self.operators_channel(id).await);
        let status = admin.get_node_status(v1::GetNodeStatusRequest {}).await;
        status.unwrap().into_inner()
    }

    /// Whether a node has this one among its members and is connected to it.
    pub async fn connected(&self, id: u8, to: u64) -> bool {
        let peers = self.status(id).await.peers;
        peers
            .iter()
            .any(|peer| peer.raft_id == to && peer.connected)
    }

    /// What a client knows.
    pub fn client(&self) -> Client {
        Client {
            chain_id: self.chain.id,
            ports: self.ports.clone(),
        }
    }

    /// An entry by the first of the signers, approved by the others.
    pub fn compose(
        &self,
        kind: v1::EntryKind,
        visibility: v1::Visibility,
        subject: &[u8],
        body: &impl prost::Message,
        signers: &[SigningKey],
    ) -> v1::SignedEntry {
        let body = Bytes::from(body.encode_to_vec());
        let mut nonce = [0; 16];
        nonce.copy_from_slice(&cairn_ledger::hash::plain(&body).0[..16]);
        let draft = entry::Draft {
            kind,
            visibility,
            subject: Bytes::copy_from_slice(subject),
            nonce,
            not_after_ms: now_ms() + 600_000,
            body,
        };
        let approvers: Vec<&SigningKey> = signers[1..].iter().collect();
        entry::compose(&self.chain.id, draft, &signers[0], &approvers)
    }

    /// An entry that any registered author may sign.
    pub fn evidence(&self, number: u32) -> v1::SignedEntry {
        self.client().evidence(number)
    }

    pub async fn submit(&self, id: u8, entry: v1::SignedEntry) -> Result<v1::EntryStatus, Status> {
        submit_entry(&mut self.ledger(id).await, &entry, v1::WaitFor::Certified).await
    }

    /// Like `submit`, but retries while the outcome is unknown. On a busy machine, the node's wait
    /// may end, or the leader may change.
    pub async fn decided(&self, id: u8, entry: v1::SignedEntry) -> Result<v1::EntryStatus, Status> {
        eventually(async || match self.submit(id, entry.clone()).await {
            Ok(status) if status.state() == v1::EntryState::Pending => Err(format!("{status:?}")),
            Err(error) if error.code() == tonic::Code::Unavailable => Err(error.to_string()),
            answer => Ok(answer),
        })
        .await
    }

    /// Submits an entry until it is in a block, and returns the block's height.
    pub async fn committed(&self, id: u8, entry: &v1::SignedEntry) -> u64 {
        eventually(async || {
            match submit_entry(&mut self.ledger(id).await, entry, v1::WaitFor::Committed).await {
                Ok(status) if status.height > 0 => Ok(status.height),
                answer => Err(format!("{answer:?}")),
            }
        })
        .await
    }

    /// Submits an entry, and waits until every running member has certified it.
    pub async fn certified(&self, id: u8, entry: v1::SignedEntry) -> v1::EntryStatus {
        let status = self.certified_at(id, entry).await;
        self.nodes.wait_for_newest().await.unwrap();
        status
    }

    /// Submits until this node has certified the entry; an election may be under way. Others may lag.
    pub async fn certified_at(&self, id: u8, entry: v1::SignedEntry) -> v1::EntryStatus {
        use tonic::Code::{ResourceExhausted, Unavailable};
        eventually(async || match self.submit(id, entry.clone()).await {
            Ok(status) if status.state() == v1::EntryState::Certified => Ok(status),
            Err(error) if ![ResourceExhausted, Unavailable].contains(&error.code()) => {
                panic!("node {id} refused the entry: {error}")
            }
            answer => Err(format!("{answer:?}")),
        })
        .await
    }

    /// Many entries on one stream, then a request without an entry: the statuses, and the error.
    pub async fn stream(
        &self,
        id: u8,
        entries: Vec<v1::SignedEntry>,
    ) -> (Vec<v1::EntryStatus>, Status) {
        let requests = entries.into_iter().map(Some).chain([None]);
        let requests = requests.map(|entry| v1::SubmitEntriesRequest {
            entry: entry.as_ref().map(canonical::encode).unwrap_or_default(),
            wait_for: v1::WaitFor::Certified.into(),
        });
        let requests = futures::stream::iter(requests.collect::<Vec<_>>());
        let answers = self.ledger(id).await.submit_entries(requests).await;
        let mut answers = answers.unwrap().into_inner();
        let mut statuses = Vec::new();
        loop {
            match answers.next().await.unwrap() {
                Ok(answer) => statuses.push(answer.status.unwrap()),
                Err(error) => return (statuses, error),
            }
        }
    }
}

/// A client of all nodes.
pub struct Client {
    chain_id: Hash,
    ports: Vec<Ports>,
}

impl Client {
    /// An entry that any registered author may sign.
    pub fn evidence(&self, number: u32) -> v1::SignedEntry {
        self.evidence_with(number, &author(), |_| {})
    }

    /// Evidence by `author`, with the envelope changed before it is signed.
    pub fn evidence_with(
        &self,
        number: u32,
        author: &SigningKey,
        change: impl FnOnce(&mut v1::Envelope),
    ) -> v1::SignedEntry {
        let hash = Bytes::from(number.to_be_bytes().repeat(8));
        let body = canonical::encode(&v1::Evidence {
            hash: hash.clone(),
            media_type: "video/mp4".to_owned(),
            title: format!("recording {number}"),
            custodian: "archive".to_owned(),
        });
        let mut envelope = v1::Envelope {
            chain_id: self.chain_id.to_bytes(),
            kind: v1::EntryKind::Evidence.into(),
            author: author.verifying_key().to_bytes().to_vec().into(),
            nonce: number.to_be_bytes().repeat(4).into(),
            not_after_ms: now_ms() + 600_000,
            visibility: v1::Visibility::Public.into(),
            body_hash: cairn_ledger::hash::plain(&body).to_bytes(),
            body_len: body.len() as u64,
            subject: hash,
        };
        change(&mut envelope);
        self.signed(canonical::encode(&envelope), body, author)
    }

    /// Signs an envelope's bytes unchanged.
    pub fn signed(&self, envelope: Bytes, body: Bytes, author: &SigningKey) -> v1::SignedEntry {
        let purpose = v1::SignaturePurpose::Author;
        let signature = entry::sign(author, &self.chain_id, purpose, &envelope);
        v1::SignedEntry {
            envelope,
            signatures: vec![signature],
            body,
        }
    }

    /// Submits an entry at a node that may be down, and waits until it is certified.
    pub async fn submit(&self, id: u8, entry: v1::SignedEntry) -> Result<v1::EntryStatus, Status> {
        let address = format!("http://{}", self.ports[usize::from(id) - 1].grpc);
        let mut ledger = LedgerServiceClient::connect(address)
            .await
            .map_err(|error| Status::unavailable(error.to_string()))?;
        let status = submit_entry(&mut ledger, &entry, v1::WaitFor::Certified).await?;
        match status.state() {
            v1::EntryState::Certified => Ok(status),
            state => Err(Status::deadline_exceeded(format!("{state:?}"))),
        }
    }
}
