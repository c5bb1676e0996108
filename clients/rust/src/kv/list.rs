//! Lists an author's present values.
//!
//! The indexes or the log say which names there are, and the map proves the latest version of each.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers::{KEY_NAMESPACE, NAMESPACE};
use cairn_ledger::verify::VerifiedEntry;
use cairn_ledger::verify::facts::{Listing, RestsOn};
use cairn_proto::v1::{self, EntryKind};

use super::{id_of, latest, refusals};
use crate::entries;
use crate::failure::Failure;
use crate::index::{self, IndexSearch, RequiredAnswers};
use crate::progress::Progress;
use crate::session::Session;

/// What [`list`] asks for.
#[derive(Clone, Copy, Default)]
#[non_exhaustive]
pub struct ListOptions<'a> {
    /// Only names that begin with this. The work is the same, because nodes know names only by their hashes.
    pub prefix: &'a str,
    /// The author's present key, which reads its restricted values. The node needs TLS, or is on this machine.
    pub own_key: Option<&'a dyn Signer>,
    /// Reads the whole log instead of the indexes, which proves that no name is missing.
    pub without_index: bool,
    /// Lists the values even if the author's key is revoked. Otherwise that fails with `AUTHOR_REVOKED`.
    pub allow_revoked: bool,
}

/// Lists the latest values of an author, which is named by its id or by any key that it has signed with.
pub async fn list(
    session: &Session,
    author: &Hash,
    options: ListOptions<'_>,
    progress: &dyn Progress,
) -> Result<Listing, Failure> {
    let id = id_of(session, author).await?.to_bytes();
    let record = session.map_message(NAMESPACE, &id).await?;
    let mut listing = Listing::new(id, record.unwrap_or_default(), options.prefix);
    refusals::check_author(listing.author_revoked, options.allow_revoked)?;
    let checkpoint = session.checkpoint_without_going_back().await?;
    let mut names = Names {
        session,
        checkpoint: &checkpoint,
        progress,
        author: listing.author.clone(),
        keys: BTreeMap::new(),
        found: BTreeSet::new(),
    };
    let indexes = [
        (RequiredAnswers::Two, RestsOn::TwoIndexes),
        (RequiredAnswers::One, RestsOn::OneIndex),
    ];
    progress.begin("entries, searched for names");
    for (needs, rests_on) in indexes.into_iter().filter(|_| !options.without_index) {
        if let Some(institutions) = names.search_indexes(needs).await? {
            (listing.rests_on, listing.indexes) = (rests_on, institutions);
            break;
        }
    }
    if listing.rests_on == RestsOn::Log {
        names.search_log().await?;
    }

    progress.begin("values");
    listing.latest_as_of_ms = checkpoint.latest_as_of_ms();
    let (names, mut done) = (Vec::from_iter(names.found), 0);
    while done < names.len() {
        let batch = latest::batch(session, &names[done..], options.own_key, |_| true).await?;
        listing.latest_as_of_ms = (listing.latest_as_of_ms).min(batch.checkpoint.latest_as_of_ms());
        done += batch.versions.len();
        for version in batch.versions.into_iter().flatten() {
            listing.add(version);
        }
        progress.at(done as u64, names.len() as u64);
    }
    Ok(listing)
}

/// A search for the hashes of an author's names.
struct Names<'a> {
    session: &'a Session,
    /// The search ends with its log.
    checkpoint: &'a CertifiedCheckpoint,
    progress: &'a dyn Progress,
    author: Bytes,
    /// Whether a key is one of the author's.
    keys: BTreeMap<Bytes, bool>,
    found: BTreeSet<Hash>,
}

impl Names<'_> {
    /// Returns the institutions that have answered, or `None` if they are too few.
    async fn search_indexes(
        &mut self,
        needs: RequiredAnswers,
    ) -> Result<Option<Vec<String>>, Failure> {
        let request = v1::ListLeavesRequest {
            kinds: vec![EntryKind::NamedValue.into()],
            signers: vec![self.author.clone()],
            ..Default::default()
        };
        let mut search = IndexSearch::new(self.session, self.checkpoint, request, needs);
        let mut first = 0;
        while let Some(leaves) = search.leaves_from(first).await {
            if leaves.is_empty() {
                return Ok(Some(search.institutions));
            }
            for entry in index::proven(self.session, &leaves, false).await?.0 {
                first = entry.leaf_index + 1;
                if self.take(&entry).await? {
                    search.note_omission(entry.leaf_index, self.progress);
                }
            }
            self.progress.at(first, self.checkpoint.header().tree_size);
        }
        Ok(None)
    }

    async fn search_log(&mut self) -> Result<(), Failure> {
        let (mut first, size) = (0, self.checkpoint.header().tree_size);
        while first < size {
            let page = entries::page(self.session, first, u32::MAX, false).await?;
            if page.verified.is_empty() {
                let node = self.session.node();
                let message = format!("{node} does not send leaf {first}, which is recorded");
                return Err(Failure::unknown(message));
            }
            for entry in &page.verified {
                self.take(entry).await?;
            }
            first = page.next_leaf;
            self.progress.at(first.min(size), size);
        }
        Ok(())
    }

    /// Notes the entry's name, if it is a value of the author. An index may name any leaves.
    async fn take(&mut self, entry: &VerifiedEntry) -> Result<bool, Failure> {
        let envelope = &entry.envelope;
        if envelope.kind() != EntryKind::NamedValue {
            return Ok(false);
        }
        let key = &envelope.author;
        if !self.keys.contains_key(key) {
            let ask = || {
                Box::pin(
                    self.session
                        .map_message::<v1::AuthorKey>(KEY_NAMESPACE, key),
                )
            };
            // Each key of a recorded entry is in the map, unless the node is behind.
            let owner = self.session.first_where(ask, Option::is_some).await?;
            let owner = owner.ok_or_else(|| {
                let (node, leaf) = (self.session.node(), entry.leaf_index);
                Failure::unknown(format!(
                    "{node} does not know the author of leaf {leaf} yet"
                ))
            })?;
            self.keys.insert(key.clone(), owner.author == self.author);
        }
        let is_own = self.keys[key];
        self.found
            .extend(Hash::from_slice(&envelope.subject).filter(|_| is_own));
        Ok(is_own)
    }
}
