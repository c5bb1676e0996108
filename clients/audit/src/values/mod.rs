//! Proves whether the values in entries still hold, why some are missing, and whether their authors are revoked.
//!
//! `entry` has the input, and `now` has the results.

mod entry;
mod now;

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::kv::{self, Version};
use cairn_client::session::Session;
use cairn_ledger::apps::kv::recorded;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers::NAMESPACE;
use cairn_ledger::verify::facts::ValueStatus;
use cairn_proto::v1::{self, EntryKind};
use futures::{StreamExt as _, TryStreamExt as _, stream};

pub use self::entry::Recorded;
pub(crate) use self::now::revoked_author_remark;
pub use self::now::{ValuesNow, WriteNow};
use crate::missing::Missing;
use crate::signers::Signers;

/// The latest versions of so many names are in memory at once.
const NAMES_AT_ONCE: usize = 1_000;
/// The reasons for so many missing values are requested at once.
const IN_FLIGHT: usize = 16;

/// Asks about the values of many entries, and about each author once.
#[derive(Debug)]
pub struct Values<'a> {
    session: &'a Session,
    signers: Signers<'a>,
    /// By the author's id.
    revoked: BTreeMap<Bytes, bool>,
    unproven: Option<Failure>,
}

impl<'a> Values<'a> {
    /// Has asked nothing yet.
    pub fn new(session: &'a Session) -> Values<'a> {
        Values {
            session,
            signers: Signers::new(session),
            revoked: BTreeMap::new(),
            unproven: None,
        }
    }

    /// Why no node proved latest versions, so that values may be replaced.
    pub fn unproven(&self) -> Option<&Failure> {
        self.unproven.as_ref()
    }

    /// One result for each entry. `None`: it writes no value.
    pub async fn of(
        &mut self,
        entries: &[Recorded<'_>],
    ) -> Result<Vec<Option<ValuesNow>>, Failure> {
        let mut all = Vec::new();
        for entry in entries {
            all.push(self.without_standings(entry).await?);
        }
        // The leaf, whether the entry has only this write, and the write.
        let mut accepted = Vec::new();
        for (entry, now) in entries.iter().zip(&mut all) {
            if let (Some(leaf), Some(now)) = (entry.leaf(), now) {
                let is_only = now.writes.len() == 1;
                for write in &mut now.writes {
                    accepted.push((leaf, is_only, write));
                }
            }
        }
        let mut oldest_ms = u64::MAX;
        for batch in accepted.chunks_mut(NAMES_AT_ONCE) {
            let mut name_hashes = Vec::new();
            for (_, _, now) in &*batch {
                name_hashes.push(now.write.name_hash);
            }
            let Some((versions, as_of_ms)) = self.latest(&name_hashes).await? else {
                break;
            };
            oldest_ms = oldest_ms.min(as_of_ms);
            for ((leaf, is_only, write), latest) in batch.iter_mut().zip(versions) {
                compare(write, *leaf, *is_only, latest);
            }
        }
        for now in all.iter_mut().flatten() {
            let is_proven = |write: &WriteNow| {
                write
                    .standing
                    .is_some_and(|standing| standing != ValueStatus::MayBeReplaced)
            };
            now.as_of_ms = now.writes.iter().all(is_proven).then_some(oldest_ms);
        }
        Ok(all)
    }

    /// The same for one entry.
    pub async fn of_one(&mut self, entry: &Recorded<'_>) -> Result<Option<ValuesNow>, Failure> {
        Ok(self.of(std::slice::from_ref(entry)).await?.pop().flatten())
    }

    /// Proves of each missing value whether it is withheld or erased. `all` is the result of [`Values::of`].
    pub async fn explain_missing(
        &self,
        entries: &[Recorded<'_>],
        all: &mut [Option<ValuesNow>],
    ) -> Result<(), Failure> {
        let mut requests = Vec::new();
        for (entry, now) in entries.iter().zip(all) {
            for write in now.iter_mut().flat_map(|now| &mut now.writes) {
                if !entry.lacks(&write.write) {
                    write.missing = None;
                } else if write.missing.is_none() {
                    requests.push(async move {
                        let missing = entry.why_missing(self.session, write.write.position);
                        write.missing = Some(missing.await?);
                        Ok(())
                    });
                }
            }
        }
        stream::iter(requests)
            .buffer_unordered(IN_FLIGHT)
            .try_collect()
            .await
    }

    /// The proven id of the author that has or had this key.
    pub async fn author_id(&mut self, key: &[u8]) -> Result<Bytes, Failure> {
        Ok(self.signers.of_entry(key).await?.id)
    }

    async fn without_standings(
        &mut self,
        entry: &Recorded<'_>,
    ) -> Result<Option<ValuesNow>, Failure> {
        let writes = recorded::writes(entry.envelope, &entry.body, entry.values);
        let writes = writes.ok_or(Missing::NotSent)?;
        if writes.is_empty() {
            return Ok(None);
        }
        let unproven = |write| WriteNow {
            write,
            standing: entry.leaf().map(|_| ValueStatus::MayBeReplaced),
            is_name_deleted: false,
            replaced_by: None,
            missing: None,
        };
        let writes = writes.into_iter().map(unproven).collect();
        Ok(Some(ValuesNow {
            writes,
            as_of_ms: None,
            author_revoked: self.is_revoked(&entry.envelope.author).await?,
        }))
    }

    /// `None` if no node proves them: replicas show entries, but cannot answer this.
    async fn latest(
        &mut self,
        name_hashes: &[Hash],
    ) -> Result<Option<(Vec<Option<Version>>, u64)>, Failure> {
        if self.unproven.is_none() {
            match kv::latest(self.session, name_hashes).await {
                Ok(proven) => return Ok(Some(proven)),
                Err(failure) => match failure.kind() {
                    FailureKind::InvalidProof | FailureKind::Fork => return Err(failure),
                    _ => self.unproven = Some(failure),
                },
            }
        }
        Ok(None)
    }

    async fn is_revoked(&mut self, key: &[u8]) -> Result<bool, Failure> {
        let id = self.author_id(key).await?;
        if let Some(known) = self.revoked.get(&id) {
            return Ok(*known);
        }
        let author: Option<v1::Author> = self.session.map_message(NAMESPACE, &id).await?;
        let is_revoked = author.is_some_and(|author| author.public_key.is_empty());
        self.revoked.insert(id, is_revoked);
        Ok(is_revoked)
    }
}

/// Compares the write at `leaf` with the latest version of its name.
fn compare(now: &mut WriteNow, leaf: u64, is_only_write: bool, latest: Option<Version>) {
    let Some(latest) = latest else {
        return;
    };
    // Both kinds of write have the same standings.
    now.standing = ValueStatus::of(EntryKind::NamedValue, leaf, Some(&latest.state));
    now.is_name_deleted = latest.state.deleted && now.standing != Some(ValueStatus::MayBeReplaced);
    match now.standing {
        // The proof of the latest version says why its value is missing, which saves two requests.
        Some(ValueStatus::Latest) if now.write.content.is_none() => {
            let withheld = latest.content.is_withheld().then_some(Missing::Withheld);
            now.missing = latest.content.erased_by().map(Missing::Erased).or(withheld);
        }
        Some(ValueStatus::Replaced(_)) if is_only_write => now.replaced_by = Some(Box::new(latest)),
        _ => {}
    }
}
