//! Lists the current values in an author's register.
//!
//! The indexes or the log show which names exist, and the map proves the latest version of each name. Names are
//! proven page by page in log order, so that the versions in one response share few transactions. All pages are read
//! at the size that the log had when the listing started, so only the first request has to be linearizable.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cairn_ledger::apps::kv::recorded;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::edition::TRANSACTIONS;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers::{KEY_NAMESPACE, NAMESPACE};
use cairn_ledger::verify::Version;
use cairn_ledger::verify::facts::{Listing, RestsOn};
use cairn_proto::schema::Described;
use cairn_proto::v1;
use prost::Message;

use super::latest::Reading;
use super::{find_member, id_of, latest, refusals};
use crate::cause_key::NODE_BEHIND;
use crate::entries;
use crate::failure::Failure;
use crate::index::{self, IndexPolicy, RequiredAnswers};
use crate::progress::Progress;
use crate::session::{Session, rejected};

/// The options of [`list`].
#[derive(Clone, Copy, Default)]
#[non_exhaustive]
pub struct ListOptions<'a> {
    /// Lists only the names that start with this prefix. A prefix saves no work, because nodes index names by hash.
    pub prefix: &'a str,
    /// The author's current key, for reading the author's restricted values. The node must use TLS, or run on this
    /// host.
    pub own_key: Option<&'a dyn Signer>,
    /// Reads the whole log instead of the indexes, which proves that no name is missing.
    pub without_index: bool,
    /// Relies on the index of one institution if no second index responds. That institution could then omit a name
    /// unnoticed. By default, the call reads the log instead, or fails with `TOO_FEW_INDEXES` if that would take long.
    pub trust_one_index: bool,
    /// Lists the values even if the author's key is revoked. By default, the call fails with `AUTHOR_REVOKED`.
    pub allow_revoked: bool,
}

/// Lists the latest values in an author's register. `author` is an author's id, or any key that the author has signed
/// with.
pub async fn list(
    session: &Session,
    author: &Hash,
    options: ListOptions<'_>,
    progress: &dyn Progress,
) -> Result<Listing, Failure> {
    find_member(session).await?;
    let checkpoint = latest::checkpoint(session).await?;
    let session = &session.local();
    let id = id_of(session, author).await?.to_bytes();
    let record = proven(session, NAMESPACE, &id).await?;
    let mut listing = Listing::new(id, record, options.prefix);
    refusals::check_author(listing.author_revoked, options.allow_revoked)?;
    if let Some(approver) = &mut listing.approver {
        approver.name = proven::<v1::Author>(session, NAMESPACE, &approver.id)
            .await?
            .name;
    }
    listing.latest_as_of_ms = checkpoint.latest_as_of_ms();
    let size = checkpoint.header().tree_size;
    let mut search = Search {
        session,
        reading: Reading {
            own_key: options.own_key,
            at_tree_size: Listing::snapshot_size(&checkpoint),
        },
        checkpoint,
        progress,
        listing,
        owners: BTreeMap::new(),
        listed: BTreeSet::new(),
    };
    progress.begin("entries, searched for names");
    let policy = IndexPolicy {
        without_index: options.without_index,
        trust_one_index: options.trust_one_index,
    };
    let mut indexes = policy.best_first(session, &search.checkpoint);
    let mut start_leaf = 0;
    while start_leaf < size {
        match indexes.split_first() {
            Some((needs, fewer)) => match search.add_from_indexes(start_leaf, *needs).await? {
                Some(next_leaf) => start_leaf = next_leaf,
                None => indexes = fewer,
            },
            None => {
                policy.check_log_fallback(session, &search.checkpoint, start_leaf)?;
                start_leaf = search.add_from_log(start_leaf).await?;
            }
        }
        progress.at(start_leaf.min(size), size);
    }
    Ok(search.listing)
}

/// A listing that is being made.
struct Search<'a> {
    session: &'a Session,
    /// The search ends with its log.
    checkpoint: CertifiedCheckpoint,
    reading: Reading<'a>,
    progress: &'a dyn Progress,
    listing: Listing,
    /// The proven author of each key.
    owners: BTreeMap<Bytes, Bytes>,
    /// The hashes of the author's names so far.
    listed: BTreeSet<Hash>,
}

impl Search<'_> {
    /// Adds the names of one page of the indexes, and returns the next leaf. `None`: too few institutions respond.
    async fn add_from_indexes(
        &mut self,
        start_leaf: u64,
        needs: RequiredAnswers,
    ) -> Result<Option<u64>, Failure> {
        let tree_size = self.checkpoint.header().tree_size;
        let request = v1::ListNamesRequest {
            author: self.listing.author.clone(),
            start_leaf,
            tree_size,
        };
        let Some(responses) = index::names(self.session, &self.checkpoint, &request, needs).await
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
            if self.add(names).await? > 0 && number > 0 {
                self.progress.note(&format!(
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

    /// Adds the names of one page of the log, and returns the next leaf.
    async fn add_from_log(&mut self, start_leaf: u64) -> Result<u64, Failure> {
        let session = self.session;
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
        let mut names = Vec::new();
        for (key, writes) in written {
            self.prove_owner(&key).await?;
            if self.owners[&key] == self.listing.author {
                names.extend(writes.iter().map(|write| write.name_hash));
            }
        }
        self.add(&names).await?;
        Ok(next_leaf)
    }

    /// Proves and adds those of these names that are the author's and not listed yet. Returns how many they are.
    async fn add(&mut self, names: &[Hash]) -> Result<usize, Failure> {
        let mut unique = BTreeSet::new();
        let is_new = |name: &Hash| !self.listed.contains(name) && unique.insert(*name);
        let names = Vec::from_iter(names.iter().copied().filter(is_new));
        let listed_before = self.listed.len();
        let mut done = 0;
        while done < names.len() {
            let batch = latest::batch(self.session, &names[done..], self.reading, |_| true).await;
            let batch = match batch {
                // A node refuses to read restricted values of another author, whose names an index may have added.
                Err(failure)
                    if self.reading.own_key.is_some() && failure.refused_for().is_some() =>
                {
                    let own = self.only_own(&names[done..]).await?;
                    if own.len() == names.len() - done {
                        return Err(failure);
                    }
                    Box::pin(self.add(&own)).await?;
                    break;
                }
                batch => batch?,
            };
            let as_of_ms = batch.checkpoint.latest_as_of_ms();
            self.listing.latest_as_of_ms = self.listing.latest_as_of_ms.min(as_of_ms);
            for latest in batch.versions {
                if let Some(latest) = latest
                    && self.is_own(&latest).await?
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
        for (name, latest) in names.iter().zip(latest(self.session, names).await?.0) {
            if let Some(latest) = latest
                && self.is_own(&latest).await?
            {
                own.push(*name);
            }
        }
        Ok(own)
    }

    async fn is_own(&mut self, latest: &Version) -> Result<bool, Failure> {
        self.prove_owner(&latest.signed_by).await?;
        if let Some(key) = &latest.approved_by {
            self.prove_owner(key).await?;
        }
        self.listing.is_own(latest, &self.owners).map_err(rejected)
    }

    async fn prove_owner(&mut self, key: &Bytes) -> Result<(), Failure> {
        if !self.owners.contains_key(key) {
            let owner: v1::AuthorKey = proven(self.session, KEY_NAMESPACE, key).await?;
            self.owners
                .insert(Bytes::copy_from_slice(key), owner.author);
        }
        Ok(())
    }
}

/// The record of an author or a key that a verified entry or record names. Only a node that is behind lacks it.
async fn proven<M: Message + Default + Described>(
    session: &Session,
    namespace: &str,
    key: &[u8],
) -> Result<M, Failure> {
    let ask = || Box::pin(session.map_message::<M>(namespace, key));
    let record = session.first_where(ask, Option::is_some).await?;
    record.ok_or_else(|| {
        let message = format!(
            "{} does not know the {namespace} {} yet",
            session.node(),
            hex::encode(key)
        );
        Failure::unknown(message).with_key(NODE_BEHIND)
    })
}
