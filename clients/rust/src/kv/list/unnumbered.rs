//! Adds the names from before edition 11, which the members' indexes or the whole log supply.

use std::collections::BTreeSet;

use cairn_ledger::apps::kv::recorded::{self, RecordedWrite};
use cairn_ledger::edition::TRANSACTIONS;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::Version;
use cairn_ledger::verify::facts::RestsOn;
use cairn_proto::v1;

use super::Search;
use crate::entries;
use crate::failure::Failure;
use crate::index::{self, RequiredAnswers};
use crate::progress::Progress;
use crate::session::rejected;

impl Search {
    /// Adds the names of one page of the best source that responds.
    pub(super) async fn add_unnumbered(
        &mut self,
        own_key: Option<&dyn Signer>,
        progress: &dyn Progress,
    ) -> Result<(), Failure> {
        while let Some((needs, fewer)) = self.indexes.split_first() {
            if let Some(next_leaf) = self.add_from_indexes(*needs, own_key, progress).await? {
                self.start_leaf = next_leaf;
                return Ok(());
            }
            self.indexes = fewer;
        }
        let unread = self.start_leaf..self.unnumbered_end();
        (self.policy).check_log_fallback(&self.session, &self.checkpoint, unread)?;
        let (writes, next_leaf) = self.writes_in_log(self.start_leaf).await?;
        let names = Vec::from_iter(writes.iter().map(|write| write.name_hash));
        self.add(&names, own_key).await?;
        self.start_leaf = next_leaf;
        Ok(())
    }

    /// Adds the names of one page of the indexes, and returns the next leaf. `None`: too few institutions respond.
    async fn add_from_indexes(
        &mut self,
        needs: RequiredAnswers,
        own_key: Option<&dyn Signer>,
        progress: &dyn Progress,
    ) -> Result<Option<u64>, Failure> {
        let tree_size = self.checkpoint.header().tree_size;
        let request = v1::ListNamesRequest {
            author: self.listing.author.clone(),
            start_leaf: self.start_leaf,
            tree_size,
        };
        let Some(responses) = index::names(&self.session, &self.checkpoint, &request, needs).await
        else {
            return Ok(None);
        };
        let mut pages = Vec::new();
        for (institution, response) in responses {
            let names = response
                .name_hashes
                .iter()
                .filter_map(|name| Hash::from_slice(name));
            let end = if response.next_leaf == 0 {
                tree_size
            } else {
                response.next_leaf
            };
            pages.push((end, institution, Vec::from_iter(names)));
        }
        // The page that reaches furthest comes first. If another page adds a name to it, one of the two is false.
        pages.sort_by_key(|(end, _, names)| (std::cmp::Reverse(*end), names.len()));
        for (number, (_, institution, names)) in pages.iter().enumerate() {
            if self.add(names, own_key).await? > 0 && number > 0 {
                progress.note(&format!(
                    "warning: the index of {} lacks names that the index of {institution} has, and this result \
                     includes them; notify the other members",
                    pages[0].1
                ));
            }
        }
        let listing = &mut self.listing;
        listing.rests_on = listing.rests_on.max(RestsOn::from_indexes(pages.len()));
        listing
            .indexes
            .extend(pages.iter().map(|(_, institution, _)| institution.clone()));
        listing.indexes.sort_unstable();
        listing.indexes.dedup();
        Ok(pages.last().map(|(end, ..)| *end))
    }

    /// The author's writes in one page of the log, and the next leaf.
    async fn writes_in_log(
        &mut self,
        start_leaf: u64,
    ) -> Result<(Vec<RecordedWrite>, u64), Failure> {
        let session = &self.session;
        // The envelope of a `NAMED_VALUE` has its name's hash, but a transaction has them in its body.
        let with_bodies = TRANSACTIONS.is_in(self.checkpoint.header().rules_version);
        let tree_size = self.checkpoint.header().tree_size;
        let read = move || async move {
            let page = entries::page(session, start_leaf, u32::MAX, with_bodies).await?;
            let lacks = |what| {
                Failure::invalid_proof(format!(
                    "{} does not send {what}, which is recorded",
                    session.node()
                ))
            };
            if page.entries.is_empty() {
                return Err(lacks(format!("leaf {start_leaf}")));
            }
            let mut written = Vec::new();
            for (entry, served) in page.verified.into_iter().zip(page.entries) {
                if entry.leaf_index < tree_size
                    && recorded::is_register_write(entry.envelope.kind())
                {
                    let body = served.entry.unwrap_or_default().body;
                    let writes = recorded::writes(&entry.envelope, &body, &[]);
                    let writes = writes
                        .ok_or_else(|| lacks(format!("the body of leaf {}", entry.leaf_index)))?;
                    written.push((entry.envelope.author, writes));
                }
            }
            Ok((written, page.next_leaf))
        };
        let (written, next_leaf) = session.with_each_node(read).await?;
        let mut own = Vec::new();
        for (key, writes) in written {
            self.prove_owner(&key).await?;
            if self.owners[&key] == self.listing.author {
                own.extend(writes);
            }
        }
        Ok((own, next_leaf))
    }

    /// Proves and adds those of these names that are the author's and not listed yet. Returns how many they are.
    async fn add(
        &mut self,
        names: &[Hash],
        own_key: Option<&dyn Signer>,
    ) -> Result<usize, Failure> {
        let mut unique = BTreeSet::new();
        let is_new = |name: &Hash| !self.listed.contains(name) && unique.insert(*name);
        let names = Vec::from_iter(names.iter().copied().filter(is_new));
        let listed_before = self.listed.len();
        let mut done = 0;
        while done < names.len() {
            let versions = match self.read(&names[done..], own_key).await {
                // A node refuses to read restricted values of another author, whose names an index may have added.
                Err(failure) if own_key.is_some() && failure.refused_for().is_some() => {
                    let own = self.only_own(&names[done..]).await?;
                    if own.len() == names.len() - done {
                        return Err(failure);
                    }
                    Box::pin(self.add(&own, own_key)).await?;
                    break;
                }
                versions => versions?,
            };
            for latest in versions {
                if let Some(latest) = latest
                    && self.is_own(&latest)?
                {
                    self.listed.insert(names[done]);
                    self.listing.add(latest);
                }
                done += 1;
            }
        }
        Ok(self.listed.len() - listed_before)
    }

    async fn only_own(&mut self, names: &[Hash]) -> Result<Vec<Hash>, Failure> {
        let mut own = Vec::new();
        let mut done = 0;
        while done < names.len() {
            for latest in self.read(&names[done..], None).await? {
                if let Some(latest) = latest
                    && self.is_own(&latest)?
                {
                    own.push(names[done]);
                }
                done += 1;
            }
        }
        Ok(own)
    }

    fn is_own(&self, latest: &Version) -> Result<bool, Failure> {
        self.listing.is_own(latest, &self.owners).map_err(rejected)
    }
}
