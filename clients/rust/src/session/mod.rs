//! A session: the nodes to query, and the one chain that the caller trusts.
//!
//! The caller pins the chain id, which never comes from a node. A session verifies certificates and proofs before it
//! returns them. `nodes::selector` chooses the node, `epochs` fetches changes of members, `receipts` fetches proofs,
//! and `submit` submits entries. `own_writes` makes reads cover the session's writes, `linearizable` makes them cover
//! everybody's writes, and `dates` finds the receipt with the earliest date. `watches` limits the
//! load of many watches.

mod dates;
mod epochs;
mod linearizable;
mod opinions;
mod own_writes;
mod receipts;
mod sent_entries;
pub(crate) mod watches;

use std::path::Path;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::{CertifiedCheckpoint, CertifyError};
use cairn_ledger::governance::epochs::EpochError;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::VerifyError;
use cairn_ledger::verify::consistency::ConsistencyError;
use cairn_ledger::verify::equivocation::{self, Proven};
use cairn_ledger::verify::pinned::Pinned;
use cairn_proto::v1;
use cairn_proto::v1::code_status_service_client::CodeStatusServiceClient;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use cairn_proto::v1::lottery_service_client::LotteryServiceClient;
use futures::future::BoxFuture;
use http_body_util::{BodyExt as _, Limited};
use tokio::time::{sleep, timeout};
use tonic::body::Body;
use tonic::codegen::http;
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt as _};
use tower::ServiceExt as _;

use crate::age::{Age, is_old};
use crate::cause::Cause;
use crate::cause_key::{HISTORY_CHANGED, NODE_BEHIND, WRONG_ANSWER};
use crate::close::Closer;
use crate::failure::{Failure, FailureKind};
use crate::file;
use crate::nodes::not_grpc::NotGrpc;
use crate::nodes::selector::{Dated, NodeSelector, Probe, UNCERTIFIED, with_sources};
use crate::nodes::{Backoff, CallError, Channel, Link, Nodes, is_retryable};
use crate::outbox::Outbox;
use crate::session::own_writes::OwnWrites;
use crate::session::watches::Watches;
use crate::settings::Settings;
use crate::system;

pub use own_writes::MinTreeSize;
pub use sent_entries::SentEntries;

/// Maximum size of a page: 256 leaves of 65,535 bytes, each with its length.
const MAX_PAGE: usize = 17 << 20;
/// Timeout for the ledger's time, which is only used to check this machine's clock.
const LEDGER_TIME_TIMEOUT: Duration = Duration::from_secs(3);
/// If the first node is silent for this time, a new session also asks the others.
const FIRST_NODE_TIMEOUT: Duration = Duration::from_secs(1);

/// The nodes to query, and what is known about the chain. Clones of a session share both.
///
/// A read of something that can change, such as a value in the map or the newest checkpoint, fails if the response's
/// certificate is older than [`Settings::max_age`]. Such a read also reflects every entry that the session has
/// successfully submitted before (read-your-writes). Receipts and the outcomes of entries never become stale.
///
/// From edition 11, reads of registers and of a document's absence are also linearizable: they see every write that was
/// certified before the read began. [`Settings::local`] and [`Session::local`] give that up, to work without a quorum.
#[derive(Debug, Clone)]
pub struct Session {
    /// The chain that the caller pinned.
    pub chain: Arc<Chain>,
    /// The pinned chain, with the members that this session has verified so far.
    pub(crate) pinned: Arc<Mutex<Pinned>>,
    selector: Arc<NodeSelector>,
    /// The latest time in a verified certificate, in milliseconds since 1970.
    ledger_ms: Arc<AtomicU64>,
    /// The largest log in a verified certificate.
    tree_size: Arc<AtomicU64>,
    /// The latest epoch of a verified certificate.
    epoch: Arc<AtomicU64>,
    /// The latest edition of a verified certificate.
    edition: Arc<AtomicU32>,
    is_local: bool,
    own_writes: Arc<Mutex<OwnWrites>>,
    watches: Arc<Watches>,
    max_age: Option<Duration>,
    /// A certificate from this time or later is accepted at any age, because the caller asks about nothing later.
    period_end_ms: Option<u64>,
    /// Stores entries before they are sent.
    pub(crate) outbox: Option<Arc<dyn Outbox>>,
}

/// Reads the genesis file `path`.
pub fn read_genesis(path: &Path) -> Result<Chain, Failure> {
    let name = path.display();
    Chain::from_bytes(&file::read(path, file::FileKind::Genesis)?)
        .map_err(|error| Failure::failed(format!("{name} is not a valid genesis: {error}")))
}

/// Connects to a node, and checks that the node's genesis matches the chain id that the settings pin.
pub async fn connect(settings: &Settings) -> Result<Session, Failure> {
    let nodes = Nodes::resolve(settings).await?;
    let (link, chain) = first_genesis(&nodes, settings.pin).await?;
    nodes.use_link(link);
    let chain = Arc::new(chain);
    let selector = NodeSelector::new(nodes, chain.genesis.created_at_ms, settings.max_age);
    Ok(Session {
        pinned: Arc::new(Mutex::new(Pinned::new(chain.clone()))),
        selector: Arc::new(selector),
        chain,
        ledger_ms: Arc::default(),
        tree_size: Arc::default(),
        epoch: Arc::default(),
        edition: Arc::default(),
        is_local: settings.reads_locally(),
        own_writes: Arc::default(),
        watches: Arc::default(),
        max_age: settings.max_age,
        period_end_ms: None,
        outbox: settings.outbox.clone(),
    })
}

/// The genesis of the first node that has the `pinned` one. A node that hangs delays this only for a moment.
async fn first_genesis(nodes: &Nodes, pinned: Hash) -> Result<(Link, Chain), Failure> {
    let ask = |link| async move {
        let mut client = ledger_client(nodes.channel(link));
        let answer = client.get_genesis(v1::GetGenesisRequest {}).await;
        let url = nodes.url(link);
        let has_path = url.matches('/').count() > 2;
        let answer = answer.map_err(|status| match status.code() {
            Code::Unimplemented if has_path => {
                Status::unavailable("no node is served below this path").into()
            }
            // Callers would take it for the answer to their own question.
            Code::NotFound => Failure::unknown(format!("{url} reports that it has no genesis"))
                .with_key(WRONG_ANSWER)
                .into(),
            _ => CallError::from(status),
        })?;
        let chain = Chain::from_bytes(&answer.into_inner().genesis).map_err(|error| {
            Failure::invalid_proof(format!("{url} responded with an invalid genesis: {error}"))
        })?;
        if chain.id != pinned {
            let id = chain.id;
            let message = format!("{url} serves the ledger {id}, but you pinned {pinned}");
            let failure = Failure::invalid_proof(message).because(Cause::OtherLedger);
            return Err(CallError::Unproven(failure));
        }
        Ok(chain)
    };
    let first = nodes.link();
    let of_others = async {
        sleep(FIRST_NODE_TIMEOUT).await;
        match nodes.other_links(first).is_empty() {
            true => None,
            false => nodes.first_of(nodes.alternatives(first), ask).await,
        }
    };
    let mut backoff = Backoff::new(nodes.timeout());
    tokio::select! {
        answer = nodes.until_answered("connecting", ask, &mut backoff) => answer,
        Some(answer) = of_others => Ok(answer),
    }
}

impl Probe for Session {
    fn probe(&self, link: Link) -> BoxFuture<'_, Result<Dated<()>, CallError>> {
        let has_no_view = |status: &Status| {
            let info = status.get_details_error_info();
            info.is_some_and(|info| info.reason == "NO_CERTIFIED_VIEW")
        };
        Box::pin(async move {
            let as_of_ms = match self.checkpoint_of(link).await {
                Ok(checkpoint) => checkpoint.as_of_ms,
                Err(CallError::Status(status))
                    if is_retryable(&status) && !has_no_view(&status) =>
                {
                    return Err(status.into());
                }
                // Some calls need no certificate. The others report what is wrong with it.
                Err(_) => UNCERTIFIED,
            };
            Ok(Dated {
                value: (),
                as_of_ms,
            })
        })
    }
}

impl Session {
    /// Returns the same session, but stores each entry in this outbox before sending it.
    #[must_use]
    pub fn with_outbox(mut self, outbox: Arc<dyn Outbox>) -> Session {
        self.outbox = Some(outbox);
        self
    }

    /// The URL of the node in use.
    pub fn node(&self) -> &str {
        self.selector.nodes.url(self.selector.nodes.link())
    }

    /// The overall timeout of a call.
    pub fn timeout(&self) -> Duration {
        self.selector.nodes.timeout()
    }

    /// Ends all calls and watches of this session and its clones, which then fail with the cause key `SESSION_CLOSED`.
    /// A write that is in progress has an unknown outcome. Any thread can call this method.
    pub fn close(&self) {
        self.selector.nodes.close();
    }

    /// The handle that [`Session::close`] closes.
    pub fn closer(&self) -> Closer {
        self.selector.nodes.closer().clone()
    }

    /// If the last response was stale, returns the time as of which that response holds, in milliseconds since 1970.
    /// A response is stale if no node had a recent certificate, so later events are unknown.
    pub fn old_since_ms(&self) -> Option<u64> {
        self.selector.last_age()?.old_since_ms()
    }

    /// Returns the same session, for work that does not depend on the current state. The returned session accepts
    /// certificates of any age, including certificates from before the session's own writes, and reads locally.
    #[must_use]
    pub fn at_any_age(&self) -> Session {
        self.for_period_ending(Some(0))
    }

    /// Returns the same session, for queries about the time before `end_ms`. The returned session accepts a
    /// certificate from that time or later at any age. `None` stands for a period that lasts until now. If the
    /// period has ended, the returned session reads locally.
    #[must_use]
    pub fn for_period_ending(&self, end_ms: Option<u64>) -> Session {
        Session {
            period_end_ms: self.period_end_ms.into_iter().chain(end_ms).min(),
            is_local: self.is_local || end_ms.is_some_and(|end_ms| end_ms <= system::now_ms()),
            ..self.clone()
        }
    }

    /// Fails if a response that has just arrived under this certificate is too old to say what holds now.
    pub(crate) fn check_age(&self, certificate: &CertifiedCheckpoint) -> Result<(), Failure> {
        let as_of_ms = certificate.latest_as_of_ms();
        if self.period_end_ms.is_some_and(|end_ms| end_ms <= as_of_ms) {
            return Ok(());
        }
        Age::now(as_of_ms).check(self.max_age)
    }

    /// Turns a "not found" into "unknown" if the last response was stale.
    pub(crate) fn with_age(&self, failure: Failure) -> Failure {
        match self.selector.last_age() {
            Some(age) => age.check_absence(failure, self.max_age),
            None => failure,
        }
    }

    pub(crate) fn selector(&self) -> &NodeSelector {
        &self.selector
    }

    /// The size of the largest log that this session has verified.
    pub(crate) fn known_tree_size(&self) -> u64 {
        self.tree_size.load(Ordering::Relaxed)
    }

    /// After a restart, the log may be smaller than one that was verified.
    pub(crate) fn forget_tree_size(&self) {
        self.tree_size.store(0, Ordering::Relaxed);
        self.edition.store(0, Ordering::Relaxed);
        self.forget_certified_writes();
    }

    /// The latest time in a certificate that this session has verified, or 0.
    pub(crate) fn known_time_ms(&self) -> u64 {
        self.ledger_ms.load(Ordering::Relaxed)
    }

    /// Fails if a response about data that can change is stale, or if the response's certificate is much older than
    /// one that the same node has returned before. In the second case, [`Session::with_each_node`] queries the next
    /// node.
    pub fn check_not_outdated(&self, answer: &CertifiedCheckpoint) -> Result<(), Failure> {
        let shown_ms = self.selector.as_of(self.selector.nodes.link());
        if answer.header().tree_size >= self.known_tree_size()
            || !is_old(answer.latest_as_of_ms(), shown_ms)
        {
            return self.check_age(answer);
        }
        let (node, height) = (self.node(), answer.header().height);
        let failure = Failure::unknown(format!(
            "{node} responded as of block {height}, although it has shown a newer one"
        ))
        .with_key(NODE_BEHIND);
        Err(failure.because(Cause::WrongAnswer))
    }

    /// Performs a call with failover, until the timeout expires.
    ///
    /// The session prefers a node with a recent certificate, and otherwise uses the node with the newest certificate.
    /// If that node does not respond, the session tries the next nodes. If the node refuses the call or does not find
    /// the object, the session queries all other nodes. Afterwards, [`Session::old_since_ms`] reports whether the
    /// response is stale.
    pub async fn retry<T, F>(
        &self,
        what: &str,
        call: impl FnMut(Channel) -> F,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Status>>,
    {
        Ok(self.ask(what, call).await?.1)
    }

    /// Like [`Session::retry`], with the link that answered.
    pub(crate) async fn ask<T, F>(
        &self,
        what: &str,
        mut call: impl FnMut(Channel) -> F,
    ) -> Result<(Link, T), Failure>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let call = |link| call(self.selector.nodes.channel(link));
        self.selector.ask(what, self, call).await
    }

    /// Like [`Session::retry`], but never queries a replica. A request that identifies an office's list of health
    /// codes reveals as much as the restricted body that contains the codes.
    pub async fn retry_at_member<T, F>(
        &self,
        what: &str,
        call: impl Fn(Channel) -> F,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let (nodes, call) = (&self.selector.nodes, &call);
        let call = |link| async move { call(nodes.member_channel(link).await?.channel).await };
        Ok(self.selector.ask(what, self, call).await?.1)
    }

    /// Whether all nodes are replicas, which serve only the map.
    pub async fn has_only_replicas(&self) -> bool {
        let nodes = &self.selector.nodes;
        for link in [nodes.link()]
            .into_iter()
            .chain(nodes.other_links(nodes.link()))
        {
            let answer = nodes.member_channel(link).await;
            if !answer.is_err_and(|status| crate::nodes::members_only::is_from_replica(&status)) {
                return false;
            }
        }
        true
    }

    /// Runs `work`, which verifies the responses that it receives. If a response fails verification, runs `work`
    /// again with the next node, once for each node. If every node fails, returns the first failure.
    pub async fn with_each_node<T, F>(&self, work: impl Fn() -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let (first, sources) = match with_sources(Box::pin(work())).await {
            (Err(failure), sources) if is_unproven(&failure) => (failure, sources),
            (done, _) => return done,
        };
        let nodes = &self.selector.nodes;
        let suspect = sources.last().copied().unwrap_or(nodes.link());
        for link in nodes.other_links(suspect) {
            nodes.use_link(link);
            match Box::pin(work()).await {
                Err(failure) if is_unproven(&failure) => {}
                done => {
                    // Of several nodes that answered, any may be the one that failed.
                    if sources.len() == 1 && done.is_ok() {
                        nodes.report_failed(suspect, &first);
                    }
                    return done;
                }
            }
        }
        Err(first)
    }

    /// Returns the first response that satisfies `is_enough`, for a caller that has newer data than some nodes. The
    /// node that sent the response stays in use. If no response is enough, returns the response of the node in use.
    pub async fn first_where<T, F>(
        &self,
        ask: impl Fn() -> F,
        is_enough: impl Fn(&T) -> bool,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let first = ask().await?;
        if is_enough(&first) {
            return Ok(first);
        }
        let nodes = &self.selector.nodes;
        let asked = nodes.link();
        for link in nodes.alternatives(asked) {
            nodes.use_link(link);
            match ask().await {
                Ok(answer) if is_enough(&answer) => return Ok(answer),
                Err(failure) if failure.kind() == FailureKind::Fork => return Err(failure),
                _ => {}
            }
        }
        nodes.use_link(asked);
        Ok(first)
    }

    /// Fetches a resource that a node serves over plain HTTP instead of gRPC.
    pub async fn page(&self, path: &str) -> Result<Bytes, Failure> {
        let what = format!("getting {path}");
        self.retry(&what, async |channel| {
            let request = http::Request::get(path).body(Body::empty());
            let request = request.map_err(|error| Status::invalid_argument(error.to_string()))?;
            let answer = channel.oneshot(request).await.map_err(Status::from_error)?;
            if let Some(error) = Status::from_header_map(answer.headers()) {
                return Err(error);
            }
            let status = answer.status();
            // A node says in plain text why it has no page, and a proxy in HTML.
            let kind = answer.headers().get(http::header::CONTENT_TYPE);
            let is_html = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/html"));
            let body = Limited::new(answer.into_body(), MAX_PAGE).collect().await;
            let body = body.map_err(|error| {
                if error.is::<http_body_util::LengthLimitError>() {
                    Status::out_of_range(format!("{path}: {error}"))
                } else {
                    Status::data_loss(format!("{path}: {error}"))
                }
            })?;
            let body = body.to_bytes();
            let why = || String::from_utf8_lossy(&body).trim().to_owned();
            match status.as_u16() {
                200 => Ok(body),
                404 if !is_html => {
                    let details = ErrorDetails::with_error_info("PAGE_NOT_FOUND", "cairn", []);
                    Err(Status::with_error_details(Code::NotFound, why(), details))
                }
                503 if !is_html => Err(Status::unavailable(why())),
                _ => Err(NotGrpc(Some(status)).into()),
            }
        })
        .await
    }

    /// The members of an epoch, if this session knows them.
    pub fn members_of(&self, epoch: u64) -> Option<v1::MemberSet> {
        self.pinned().epochs().set(epoch).cloned()
    }

    /// Fetches and verifies the newest certified checkpoint. If that checkpoint is stale, returns the newest
    /// checkpoint among all nodes.
    pub async fn checkpoint(&self) -> Result<CertifiedCheckpoint, Failure> {
        let ask = move |link, _| async move { Ok(self.checkpoint_of(link).await?.value) };
        let what = "requesting the newest checkpoint";
        let min = self.min_tree_size().await?;
        let checkpoint = self
            .read_current(what, min, ask, |checkpoint| checkpoint)
            .await?;
        self.check_age(&checkpoint)?;
        Ok(checkpoint)
    }

    /// Like [`Session::checkpoint`], but queries the other nodes if the checkpoint's log is shorter than a log that
    /// this session has verified. Accepting the shorter log would hide a rollback from a caller that is looking for
    /// one.
    pub async fn checkpoint_without_going_back(&self) -> Result<CertifiedCheckpoint, Failure> {
        let known = self.known_tree_size();
        let ask = move || Box::pin(self.checkpoint());
        let is_enough = move |found: &CertifiedCheckpoint| found.header().tree_size >= known;
        self.first_where(ask, is_enough).await
    }

    pub(crate) async fn checkpoint_of(
        &self,
        link: Link,
    ) -> Result<Dated<CertifiedCheckpoint>, CallError> {
        let mut client = ledger_client(self.selector.nodes.channel(link));
        let answer = client.get_checkpoint(v1::GetCheckpointRequest { old_size: 0 });
        let checkpoint = answer.await?.into_inner().checkpoint.unwrap_or_default();
        let value = self.certify_at(link, &checkpoint).await?;
        let as_of_ms = value.latest_as_of_ms();
        Ok(Dated { value, as_of_ms })
    }

    /// Like [`Session::certify`], for the checkpoint of this link.
    pub(crate) async fn certify_at(
        &self,
        link: Link,
        checkpoint: &v1::Checkpoint,
    ) -> Result<CertifiedCheckpoint, CallError> {
        self.fetch_epochs_of(link, &checkpoint.header, &[]).await?;
        Ok(self.certify_from(self.selector.nodes.url(link), checkpoint)?)
    }

    /// Verifies a checkpoint from a node. If the checkpoint belongs to an epoch that this session does not know,
    /// fetches the membership changes first.
    pub async fn certify(
        &self,
        checkpoint: &v1::Checkpoint,
    ) -> Result<CertifiedCheckpoint, Failure> {
        self.fetch_epochs_for(&checkpoint.header, &[]).await?;
        self.certify_from(self.node(), checkpoint)
    }

    fn certify_from(
        &self,
        node: &str,
        checkpoint: &v1::Checkpoint,
    ) -> Result<CertifiedCheckpoint, Failure> {
        let certified = self.pinned().certify(checkpoint);
        let certified = certified.map_err(|e| uncertified(e).during(node))?;
        self.record_checkpoint(&certified);
        Ok(certified)
    }

    pub(crate) fn record_checkpoint(&self, checkpoint: &CertifiedCheckpoint) {
        let time = checkpoint.latest_as_of_ms();
        self.ledger_ms.fetch_max(time, Ordering::Relaxed);
        let size = checkpoint.header().tree_size;
        let epoch = checkpoint.header().epoch;
        // Only after a disaster recovery does a later epoch have a shorter log.
        if self.epoch.fetch_max(epoch, Ordering::Relaxed) < epoch && size < self.known_tree_size() {
            self.forget_tree_size();
        }
        self.tree_size.fetch_max(size, Ordering::Relaxed);
        self.edition
            .fetch_max(checkpoint.header().rules_version, Ordering::Relaxed);
    }

    /// The latest time in a certificate that this session has verified. Requests a certificate if the session has
    /// none yet. Returns 0 if the node has none either.
    pub async fn ledger_time_ms(&self) -> u64 {
        if self.ledger_ms.load(Ordering::Relaxed) == 0 {
            // Whoever needs the certificate itself asks again, and learns what is wrong.
            let _ = timeout(LEDGER_TIME_TIMEOUT, self.at_any_age().checkpoint()).await;
        }
        self.ledger_ms.load(Ordering::Relaxed)
    }

    /// Verifies a proof of equivocation from a node.
    pub async fn equivocation(&self, evidence: &v1::Equivocation) -> Result<Proven, Failure> {
        for header in [&evidence.header_a, &evidence.header_b] {
            self.fetch_epochs_for(header, &[]).await?;
        }
        let proven = equivocation::verify(&self.chain.id, self.pinned().epochs(), evidence);
        proven.map_err(|e| Failure::invalid_proof(e.to_string()).during(self.node()))
    }

    /// The membership changes that this session has verified, starting from the genesis.
    pub fn epoch_changes(&self) -> Vec<v1::EpochChange> {
        self.pinned().epochs().changes_after(0).to_vec()
    }

    /// Completes a proof with the membership changes that did not fit into the node's response.
    pub async fn complete(
        &self,
        changes: &mut Vec<v1::EpochChange>,
        checkpoint: Option<&v1::Checkpoint>,
    ) -> Result<(), Failure> {
        if let Some(checkpoint) = checkpoint {
            self.fetch_epochs_for(&checkpoint.header, changes).await?;
        }
        self.pinned().complete(changes, checkpoint);
        Ok(())
    }

    /// The newest disaster recovery that this session has verified.
    pub fn last_restart(&self) -> Option<v1::MembershipRestart> {
        self.pinned().epochs().last_restart()
    }
}

/// Whether a node did not prove its answer.
pub(crate) fn is_unproven(failure: &Failure) -> bool {
    matches!(
        failure.kind(),
        FailureKind::InvalidProof | FailureKind::QuorumNotMet
    ) || failure.cause() == Some(&Cause::WrongAnswer)
}

/// The failure for an invalid proof from a node. The error alone may name an honest member, whose signature
/// the node has changed.
pub(crate) fn false_proof(node: &str, error: VerifyError) -> Failure {
    rejected(error).during(&format!("the proof from {node}"))
}

/// A client of the ledger service.
pub fn ledger_client(channel: Channel) -> LedgerServiceClient<Channel> {
    LedgerServiceClient::new(channel)
}

/// A client of the lottery service.
pub fn lottery_client(channel: Channel) -> LotteryServiceClient<Channel> {
    LotteryServiceClient::new(channel)
}

/// A client of the health-code service.
pub fn code_client(channel: Channel) -> CodeStatusServiceClient<Channel> {
    CodeStatusServiceClient::new(channel)
}

/// The failure for an invalid certificate.
pub fn uncertified(error: CertifyError) -> Failure {
    match error {
        CertifyError::QuorumNotMet { .. } => Failure::quorum_not_met(error.to_string()),
        CertifyError::Abandoned { .. } => {
            Failure::invalid_proof(error.to_string()).with_key(HISTORY_CHANGED)
        }
        _ => Failure::invalid_proof(error.to_string()),
    }
}

/// The failure for a membership change that does not verify.
pub(crate) fn invalid_epoch_change(error: &EpochError) -> Failure {
    if error.is_quorum_not_met() {
        Failure::quorum_not_met(error.to_string())
    } else {
        Failure::invalid_proof(error.to_string())
    }
}

/// The failure for an invalid proof.
pub fn rejected(error: VerifyError) -> Failure {
    match error {
        VerifyError::Certificate(error) => uncertified(error),
        VerifyError::Members(error) => invalid_epoch_change(&error),
        VerifyError::Consistency(error) => inconsistent(error),
        error => Failure::invalid_proof(error.to_string()),
    }
}

fn inconsistent(error: ConsistencyError) -> Failure {
    let message = error.to_string();
    match error {
        ConsistencyError::Fork { .. } | ConsistencyError::Rollback { .. } => {
            Failure::fork(format!("{message}. Keep all files, and notify the members"))
        }
        ConsistencyError::Dropped { .. } => {
            Failure::invalid_proof(message).with_key(HISTORY_CHANGED)
        }
        ConsistencyError::Behind { .. } => Failure::not_found(message).with_key(NODE_BEHIND),
        ConsistencyError::Held(error) => uncertified(error).during("the held checkpoint"),
        ConsistencyError::Path(_) | ConsistencyError::OtherRoot => Failure::invalid_proof(message),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::EntryKey;

    #[test]
    fn a_block_that_a_restart_dropped_has_the_cause_of_a_fork() {
        let dropped = uncertified(CertifyError::Abandoned { height: 9, from: 7 });
        assert_eq!(dropped.reason(), "INVALID_PROOF");
        assert_eq!(
            dropped.cause_key(),
            Failure::fork(String::new()).cause_key()
        );
    }

    /// Programs with many users run them as tasks.
    #[test]
    fn calls_can_move_between_threads() {
        fn is_send<T: Send>(_: T) {}
        let _ = |session: &'static Session| {
            is_send(session.map_receipt("", b""));
            is_send(session.earliest_receipt(EntryKey::Leaf(0)));
            is_send(session.submit_all([], v1::WaitFor::Certified, &mut |_, _| {}));
        };
    }
}
