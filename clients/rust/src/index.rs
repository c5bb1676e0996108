//! Finds entries in the members' indexes, so that the work does not grow with the ledger.
//!
//! No root covers an index. So all nodes are asked about the same certified log, and the signed answers of the
//! first two institutions are united: one alone cannot hide an entry. Where too few answer, callers read the log.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::engine::index::{self, PAGE};
use cairn_ledger::verify::VerifiedEntry;
use cairn_ledger::verify::facts::indexes::{self, TOO_FEW_INDEXES};
use cairn_proto::v1;
use cairn_proto::v1::index_service_client::IndexServiceClient;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::{Instant, sleep, timeout_at};
use tonic::{Response, Status};
use tonic_types::StatusExt as _;

use crate::cause::Cause;
use crate::failure::Failure;
use crate::inclusion;
use crate::nodes::{Channel, is_silence};
use crate::progress::Progress;
use crate::session::Session;

/// How long answers that are needed may take. Reading the log instead can take hours.
const TIMEOUT: Duration = Duration::from_secs(10);
/// How long a second answer is awaited if one is enough.
const GRACE: Duration = Duration::from_millis(200);
/// A node may get a certificate a moment after another one, or be busy. It is asked again after these pauses.
const PAUSES_MS: [u64; 4] = [20, 80, 300, 1_000];

/// How many institutions have to answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequiredAnswers {
    /// The caller checks the result against the map, does not call it complete, or was told to trust one index.
    One = 1,
    /// Nothing else shows that the result is complete.
    Two = 2,
}

/// What a listing or a watch of a register may rely on to be complete.
#[derive(Debug, Clone, Copy)]
pub(crate) struct IndexPolicy {
    pub without_index: bool,
    pub trust_one_index: bool,
}

impl IndexPolicy {
    /// What a search up to `checkpoint` tries in turn, before it reads the log.
    pub(crate) fn best_first(
        self,
        session: &Session,
        checkpoint: &CertifiedCheckpoint,
    ) -> &'static [RequiredAnswers] {
        if self.without_index {
            return &[];
        }
        let members = session.members_of(checkpoint.header().epoch);
        let required = members.map(|members| indexes::required(&members, self.trust_one_index));
        match (required, session.selector().nodes.count()) {
            (Some(1), 1) => &[RequiredAnswers::One],
            (Some(1), _) => &[RequiredAnswers::Two, RequiredAnswers::One],
            (_, 1) => &[],
            _ => &[RequiredAnswers::Two],
        }
    }

    /// Fails if the search would have to read too many `unread` leaves of the log, and the caller did not ask for that.
    pub(crate) fn check_log_fallback(
        self,
        session: &Session,
        checkpoint: &CertifiedCheckpoint,
        unread: Range<u64>,
    ) -> Result<(), Failure> {
        // A closed session gets no index either, and the request for the log reports the real cause.
        if self.without_index || session.closer().is_closed() {
            return Ok(());
        }
        let Err(error) = indexes::check_unread(unread.start, unread.end) else {
            return Ok(());
        };
        // A retry can help only if the session has enough nodes.
        let failure = if self.best_first(session, checkpoint).is_empty() {
            Failure::failed(error.to_string())
        } else {
            Failure::unknown(error.to_string())
        };
        Err(failure
            .with_key(TOO_FEW_INDEXES)
            .in_chinese("响应的成员机构少于两家，无法确认列表是否完整。请在设置中添加另一家机构的节点，或稍后再试。")
            .because(Cause::TooFewIndexes))
    }
}

/// A search of the log that one checkpoint certifies.
pub struct IndexSearch<'a> {
    session: &'a Session,
    checkpoint: CertifiedCheckpoint,
    /// The request for the next page.
    request: v1::ListLeavesRequest,
    needs: RequiredAnswers,
    /// The answers for the present page, by institution.
    answers: BTreeMap<String, Vec<u64>>,
    /// The institutions whose answers were used, sorted.
    pub institutions: Vec<String>,
}

impl<'a> IndexSearch<'a> {
    /// Searches with the conditions of `request`, from its first leaf on.
    pub fn new(
        session: &'a Session,
        checkpoint: &CertifiedCheckpoint,
        request: v1::ListLeavesRequest,
        needs: RequiredAnswers,
    ) -> Self {
        let tree_size = checkpoint.header().tree_size;
        IndexSearch {
            session,
            checkpoint: checkpoint.clone(),
            request: v1::ListLeavesRequest {
                tree_size,
                ..request
            },
            needs,
            answers: BTreeMap::new(),
            institutions: Vec::new(),
        }
    }

    /// The next leaves from `first` on; empty at the end. A node may have added some that do not meet the
    /// conditions. `None`: too few institutions answer.
    pub async fn leaves_from(&mut self, first: u64) -> Option<Vec<u64>> {
        let mut leaves = self.united(first);
        self.request.start_leaf = self.request.start_leaf.max(first);
        if leaves.is_empty() && self.request.start_leaf < self.request.tree_size {
            self.answers = self.ask_all().await?;
            self.institutions.extend(self.answers.keys().cloned());
            self.institutions.sort_unstable();
            self.institutions.dedup();
            self.request.start_leaf = self.end_of_page();
            leaves = self.united(first);
        }
        Some(leaves)
    }

    /// The leaf before which all answers claim to be complete.
    fn end_of_page(&self) -> u64 {
        let ends = self
            .answers
            .values()
            .filter_map(|leaves| leaves.get(PAGE - 1));
        ends.min().map_or(self.request.tree_size, |last| last + 1)
    }

    fn united(&self, first: u64) -> Vec<u64> {
        let (all, within) = (
            self.answers.values().flatten().copied(),
            first..self.end_of_page(),
        );
        let mut leaves: Vec<u64> = all.filter(|leaf| within.contains(leaf)).collect();
        leaves.sort_unstable();
        leaves.dedup();
        leaves.truncate(PAGE);
        leaves
    }

    /// Names whoever has left out a leaf of the present page that is proven to meet the conditions.
    pub fn note_omission(&self, leaf: u64, progress: &dyn Progress) {
        let has_it = |leaves: &Vec<u64>| leaves.binary_search(&leaf).is_ok();
        if leaf >= self.end_of_page() || !self.answers.values().any(has_it) {
            return;
        }
        for (institution, _) in self.answers.iter().filter(|(_, leaves)| !has_it(leaves)) {
            progress.note(&format!(
                "warning: the index of {institution} omits the entry at leaf {leaf}, which this result includes; \
                 notify the other members"
            ));
        }
    }

    /// All entries of a search by kinds and subject, each verified by its proof. `None`: read the log instead,
    /// which also reports what is wrong with the nodes.
    pub async fn entries(
        &mut self,
        with_bodies: bool,
        progress: &dyn Progress,
    ) -> Option<Vec<v1::Entry>> {
        let (mut found, mut first, session) = (Vec::new(), 0, self.session);
        loop {
            let leaves = self.leaves_from(first).await?;
            if leaves.is_empty() {
                return Some(found);
            }
            let (verified, entries) = proven(session, &leaves, with_bodies).await.ok()?;
            let v1::ListLeavesRequest { kinds, subject, .. } = &self.request;
            for (proven, entry) in verified.into_iter().zip(entries) {
                first = entry.leaf_index + 1;
                let is_about =
                    [&[][..], &proven.id.0, &proven.envelope.subject].contains(&&subject[..]);
                if is_about && kinds.contains(&proven.envelope.kind) {
                    self.note_omission(entry.leaf_index, progress);
                    found.push(entry);
                }
            }
        }
    }

    async fn ask_all(&self) -> Option<BTreeMap<String, Vec<u64>>> {
        let members = self.session.members_of(self.checkpoint.header().epoch)?;
        let call = |channel| async move {
            IndexServiceClient::new(channel)
                .list_leaves(self.request.clone())
                .await
        };
        let verify = |response: v1::ListLeavesResponse| {
            let chain_id = &self.session.chain.id;
            let root = self.checkpoint.log_root();
            let member = index::verify(&members, chain_id, root, &self.request, &response)?;
            Some((member.institution.clone(), response.leaf_indexes))
        };
        ask_institutions(self.session, self.needs, call, verify).await
    }
}

/// One page of an author's names from each institution. `None`: too few respond.
pub(crate) async fn names(
    session: &Session,
    checkpoint: &CertifiedCheckpoint,
    request: &v1::ListNamesRequest,
    needs: RequiredAnswers,
) -> Option<BTreeMap<String, v1::ListNamesResponse>> {
    let members = session.members_of(checkpoint.header().epoch)?;
    let call = |channel| async move {
        IndexServiceClient::new(channel)
            .list_names(request.clone())
            .await
    };
    let verify = |response: v1::ListNamesResponse| {
        let root = checkpoint.log_root();
        let member = index::names::verify(&members, &session.chain.id, root, request, &response)?;
        Some((member.institution.clone(), response))
    };
    ask_institutions(session, needs, call, verify).await
}

/// Asks all nodes, and returns the responses of the first two institutions. `verify` says who has signed one.
async fn ask_institutions<R, T, F>(
    session: &Session,
    needs: RequiredAnswers,
    call: impl Fn(Channel) -> F,
    verify: impl Fn(R) -> Option<(String, T)>,
) -> Option<BTreeMap<String, T>>
where
    F: Future<Output = Result<Response<R>, Status>>,
{
    let nodes = &session.selector().nodes;
    let call = &call;
    let within = TIMEOUT.min(nodes.timeout() / 2);
    let ask_once = move |link| async move {
        // A replica has no index, and need not learn what is searched for.
        call(nodes.member_channel(link).await?.channel).await
    };
    let ask_patiently = move |link| async move {
        let mut pauses = PAUSES_MS.into_iter();
        loop {
            match ask_once(link).await {
                Ok(response) => return Some(response.into_inner()),
                Err(status) if is_silence(&status) || status.get_details_retry_info().is_some() => {
                }
                Err(_) => return None,
            }
            sleep(Duration::from_millis(pauses.next()?)).await;
        }
    };
    // The connections to other nodes are idle for long, and pings would notice a silent one too late.
    let ask = move |link| async move {
        let on_new_connection = async {
            sleep(within / 2).await;
            nodes.disconnect(link);
            ask_patiently(link).await
        };
        tokio::select! {
            response = Box::pin(ask_patiently(link)) => response,
            Some(response) = Box::pin(on_new_connection) => Some(response),
        }
    };
    let links = [vec![nodes.link()], nodes.other_links(nodes.link())].concat();
    let mut calls: FuturesUnordered<_> = links.into_iter().map(ask).collect();
    let mut responses = BTreeMap::new();
    let mut until = Instant::now() + within;
    while responses.len() < RequiredAnswers::Two as usize
        && let Ok(Some(response)) = timeout_at(until, calls.next()).await
    {
        if let Some((institution, response)) = response.and_then(&verify) {
            responses.insert(institution, response);
            if needs == RequiredAnswers::One {
                until = Instant::now() + GRACE;
            }
        }
    }
    (responses.len() >= needs as usize).then_some(responses)
}

/// Like [`fetch`], with what their proofs show.
pub(crate) async fn proven(
    session: &Session,
    leaves: &[u64],
    with_bodies: bool,
) -> Result<(Vec<VerifiedEntry>, Vec<v1::Entry>), Failure> {
    let fetch = || async {
        let entries = fetch(session, leaves, with_bodies).await?;
        Ok((inclusion::verify(session, &entries).await?, entries))
    };
    session.with_each_node(fetch).await
}

/// The entries at the first of these leaves: at least one.
async fn fetch(
    session: &Session,
    leaves: &[u64],
    with_bodies: bool,
) -> Result<Vec<v1::Entry>, Failure> {
    let request = v1::BatchGetEntriesRequest {
        leaf_indexes: leaves.to_vec(),
        without_bodies: !with_bodies,
    };
    let answer = session.retry("requesting entries", async |channel| {
        IndexServiceClient::new(channel)
            .batch_get_entries(request.clone())
            .await
    });
    let entries = answer.await?.into_inner().entries;
    let sent: Vec<u64> = entries.iter().map(|entry| entry.leaf_index).collect();
    if sent.is_empty() || !leaves.starts_with(&sent) {
        return Err(Failure::invalid_proof(format!(
            "{} sent other entries than those requested",
            session.node()
        )));
    }
    Ok(entries)
}
