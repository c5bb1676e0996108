//! Puts values under names.
//!
//! The ledger accepts each version once, and the map shows whether a version has this writer's value. So a call that
//! is repeated after an unknown outcome finds its own version, and a writer that has lost a race learns that.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use cairn_ledger::entry::again::lifetime_ms;
use cairn_ledger::entry::{self, Draft, Signer};
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::kv::{NAMESPACE, Put, earlier_key, latest_key, name_hash};
use cairn_ledger::verify::Content;
use cairn_ledger::{canonical, map, visible};
use cairn_proto::v1::kv_service_client::KvServiceClient;
use cairn_proto::v1::{self, EntryState, RejectReason};
use futures::{FutureExt as _, StreamExt as _, TryStreamExt as _, stream};

use crate::cause_key::OLD_ANSWER;
use crate::failure::Failure;
use crate::progress::Progress;
use crate::session::{Patience, Session};
use crate::submit::{accepted, reject_reason};
use crate::text::count;
use crate::{authors, clock, system};

/// The most names that a node proves at once.
const BATCH: usize = 1_000;
/// Batches under way: while one waits for its certificate, the others fill the blocks.
const IN_FLIGHT: usize = 4;
/// The most conflicts that an error names.
const NAMED_CONFLICTS: usize = 10;

/// A certified version.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Written {
    /// Its number, from 1.
    pub version: u64,
    /// The id of its entry.
    pub entry_id: Hash,
    /// The entry's place in the log.
    pub leaf_index: u64,
    /// Whether this call recorded it. Otherwise another call had put the same value.
    pub is_new: bool,
    /// Whether a later version had replaced it before this call.
    pub is_replaced: bool,
}

/// A version, or what came before it.
type Outcome = Result<Written, String>;

/// Puts a value under a name of the author that signs with `key`, and waits until it is certified.
///
/// If the latest version has this value, nothing is recorded. With `if_version`, the version after that one is compared
/// instead, whatever was put since. Fails with `VERSION_CONFLICT` if another value has taken the version.
pub async fn put(session: &Session, put: &Put, key: &dyn Signer) -> Result<Written, Failure> {
    let mut all = put_all(session, std::slice::from_ref(put), key, &()).await?;
    Ok(all.swap_remove(0))
}

/// Like [`put`] for many different names. Each is decided by itself: after a conflict, the others are recorded.
pub async fn put_all(
    session: &Session,
    puts: &[Put],
    key: &dyn Signer,
    progress: &dyn Progress,
) -> Result<Vec<Written>, Failure> {
    check(puts)?;
    let checkpoint = session.checkpoint().await?;
    Put::check_edition(checkpoint.header().rules_version).map_err(refused)?;
    let author = authors::signer(session, key).await?.ok_or_else(|| {
        let key = hex::encode(key.public_key());
        let message = format!("the key {key} belongs to no author, or was replaced or revoked");
        refused((RejectReason::SignerUnknown, message))
    })?;
    clock::check_now(session).await?;
    let writer = Writer {
        session,
        author: &author.id,
        key,
    };
    let done = AtomicU64::new(0);
    let batches = puts.chunks(BATCH).map(|batch| {
        let (writer, done, size) = (&writer, &done, batch.len() as u64);
        let work = async move {
            let outcomes = writer.batch(batch).await?;
            progress.at(
                done.fetch_add(size, Ordering::Relaxed) + size,
                puts.len() as u64,
            );
            Ok::<_, Failure>(outcomes)
        };
        work.boxed()
    });
    let batches = stream::iter(Vec::from_iter(batches)).buffered(IN_FLIGHT);
    let outcomes: Vec<Outcome> = batches.try_concat().await?;
    let conflicts = Vec::from_iter(outcomes.iter().filter_map(|it| it.as_ref().err().cloned()));
    if conflicts.is_empty() {
        return Ok(outcomes.into_iter().flatten().collect());
    }
    let named = conflicts[..conflicts.len().min(NAMED_CONFLICTS)].join("; ");
    let which = match (conflicts.len() as u64, puts.len() as u64) {
        (_, 1) => "the value was not put".to_owned(),
        (lost, all) => format!(
            "{} of {} values were not put, and the others are recorded",
            count(lost),
            count(all)
        ),
    };
    let message = format!("{which}: {named}; read the latest value, and decide again");
    Err(refused((RejectReason::VersionConflict, message)))
}

/// Of two values under one name, a repeated call could not tell which was put.
fn check(puts: &[Put]) -> Result<(), Failure> {
    let mut names = BTreeSet::new();
    for put in puts {
        let name = visible::escape(&put.name);
        put.check()
            .map_err(|why| Failure::Usage(format!("\"{name}\" was not put; {why}")))?;
        if !names.insert(&put.name) {
            return Err(Failure::Usage(format!(
                "\"{name}\" is in the list twice, so nothing was put; put its values one after the other"
            )));
        }
    }
    Ok(())
}

fn refused((reason, message): (RejectReason, String)) -> Failure {
    let key = reject_reason(reason);
    let reason = key.to_owned();
    Failure::Refused { reason, message }.with_key(key)
}

struct Writer<'a> {
    session: &'a Session,
    /// The id of the author.
    author: &'a [u8],
    key: &'a dyn Signer,
}

impl Writer<'_> {
    async fn batch(&self, puts: &[Put]) -> Result<Vec<Outcome>, Failure> {
        let (session, mut latest) = (self.session, self.latest(puts).await?);
        let (mut versions, mut submitted, mut entries) = (Vec::new(), Vec::new(), Vec::new());
        let not_after_ms = system::now_ms().saturating_add(lifetime_ms(&session.chain));
        for (at, (put, state)) in puts.iter().zip(&latest).enumerate() {
            let version = match put.if_version {
                Some(before) => before.saturating_add(1),
                None if self.has(put, state)? && !self.is_erased(put).await? => state.version,
                None => state.version + 1,
            };
            versions.push(version);
            if version == state.version + 1 {
                let draft = Draft {
                    nonce: system::random(),
                    not_after_ms,
                    ..self.draft(put, version)?
                };
                entries.push(entry::compose_by(&session.chain.id, draft, self.key, &[])?);
                submitted.push(at);
            }
        }

        let mut new = vec![None; puts.len()];
        for (at, status) in submitted
            .into_iter()
            .zip(session.decide_all(entries).await?)
        {
            if status.state() == EntryState::Rejected
                && status.reason() == RejectReason::VersionConflict
            {
                latest[at] = self.winner(&puts[at], versions[at]).await?;
                continue;
            }
            accepted(&status)?;
            new[at] = Some(Written {
                version: versions[at],
                entry_id: Hash::from_slice(&status.entry_id).unwrap_or_default(),
                leaf_index: status.leaf_index,
                is_new: true,
                is_replaced: false,
            });
        }

        let mut outcomes = Vec::new();
        for (at, new) in new.into_iter().enumerate() {
            outcomes.push(match new {
                Some(written) => Ok(written),
                None => self.found(&puts[at], versions[at], &latest[at]).await?,
            });
        }
        Ok(outcomes)
    }

    fn draft(&self, put: &Put, version: u64) -> Result<Draft, Failure> {
        Ok(put.draft(&self.session.chain.id, self.author, self.key, version)?)
    }

    /// Whether the version with this state has the value.
    fn has(&self, put: &Put, state: &v1::KvState) -> Result<bool, Failure> {
        Ok(state.version > 0
            && state.commitment == hash::plain(&self.draft(put, state.version)?.body).0[..])
    }

    /// An erased value has to be put again, although the latest version commits to it.
    async fn is_erased(&self, put: &Put) -> Result<bool, Failure> {
        if put.is_public {
            return Ok(false);
        }
        let author = Hash::from_slice(self.author).unwrap_or_default();
        let proven = super::get(self.session, &author, &put.name).await?.name;
        Ok(proven
            .latest()
            .is_some_and(|it| matches!(it.content, Content::Erased(_))))
    }

    /// The outcome for a `version` that this call has not recorded.
    async fn found(
        &self,
        put: &Put,
        version: u64,
        latest: &v1::KvState,
    ) -> Result<Outcome, Failure> {
        let state = if version < latest.version {
            let key = earlier_key(&name_hash(self.author, &put.name), version);
            let state = self.session.map_message(NAMESPACE, &key).await?;
            state.ok_or_else(|| behind(self.session))?
        } else {
            latest.clone()
        };
        if state.version != version || !self.has(put, &state)? {
            return Ok(Err(put.conflict(version, latest.version)));
        }
        Ok(Ok(Written {
            version,
            entry_id: Hash::from_slice(&state.entry_id).unwrap_or_default(),
            leaf_index: state.leaf_index,
            is_new: false,
            is_replaced: version < latest.version,
        }))
    }

    /// The latest state, once the entry that has taken `version` is certified.
    async fn winner(&self, put: &Put, version: u64) -> Result<v1::KvState, Failure> {
        let mut patience = Patience::new(self.session.timeout());
        loop {
            let state = self.latest(std::slice::from_ref(put)).await?.swap_remove(0);
            if state.version >= version {
                return Ok(state);
            }
            if !patience.pause().await {
                return Err(behind(self.session));
            }
        }
    }

    /// The latest state of each name; that of a new name has version 0. Old ones would not do: a value that was the
    /// latest then would count as put.
    async fn latest(&self, puts: &[Put]) -> Result<Vec<v1::KvState>, Failure> {
        let session = self.session;
        let names = Vec::from_iter(puts.iter().map(|put| name_hash(self.author, &put.name)));
        let (known, mut patience) = (session.known_tree_size(), Patience::new(session.timeout()));
        loop {
            let ask = || session.with_each_node(|| states(session, &names)).boxed();
            // A node that lacks the version which the writer has read may be behind.
            let is_enough = |(size, states): &(u64, Vec<v1::KvState>)| {
                let mut pairs = puts.iter().zip(states);
                *size >= known && pairs.all(|(put, state)| put.if_version <= Some(state.version))
            };
            let (size, states) = session.first_where(ask, is_enough).await?;
            if size >= known && session.old_since_ms().is_none() {
                return Ok(states);
            }
            if !patience.pause().await {
                return Err(behind(session));
            }
        }
    }
}

/// The proven latest states of these names, with the size of the log under their certificate.
async fn states(session: &Session, names: &[Hash]) -> Result<(u64, Vec<v1::KvState>), Failure> {
    let request = &v1::BatchGetVersionsRequest {
        name_hashes: names.iter().map(|name| name.to_bytes()).collect(),
    };
    let answer = session.retry_at_member("asking for the latest versions", |channel| async move {
        KvServiceClient::new(channel)
            .batch_get_versions(request.clone())
            .await
    });
    let answer = answer.await?.into_inner();
    let checkpoint = session
        .certify(&answer.checkpoint.unwrap_or_default())
        .await?;
    session.check_not_outdated(&checkpoint)?;
    let state = |(at, name): (usize, &Hash)| {
        let value = map::verify(
            checkpoint.map_root(),
            &latest_key(name),
            answer.proofs.get(at)?,
        )
        .ok()?;
        canonical::decode(&value.unwrap_or_default()).ok()
    };
    let states: Option<Vec<v1::KvState>> = names.iter().enumerate().map(state).collect();
    let unproven = || {
        Failure::InvalidProof(format!(
            "{} did not prove the latest versions",
            session.node()
        ))
    };
    Ok((checkpoint.header().tree_size, states.ok_or_else(unproven)?))
}

fn behind(session: &Session) -> Failure {
    let node = session.node();
    let message = format!(
        "the latest version is unknown, because {node} and the other nodes have no recent certificate; put the value \
         again later: it is recorded once"
    );
    Failure::Unknown(message).with_key(OLD_ANSWER)
}
