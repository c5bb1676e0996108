//! Lists the current values in an author's register, page by page.
//!
//! A node says which names exist, and the map proves the latest version of each name. Names are proven in log order, so
//! that the versions in one response share few transactions. All pages are read at the size that the log had when the
//! listing started, so only the first request has to be linearizable.
//!
//! | file | names | what shows that none is missing |
//! |---|---|---|
//! | `unnumbered` | those from before edition 11, or all without an index | two indexes, or the whole log |
//! | `numbered` | all later names | their numbers |
//! | `public` | the public names with a prefix, on request | nothing |

mod numbered;
mod public;
mod unnumbered;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::edition::AUTHOR_LOGS;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::author_log;
use cairn_ledger::runtime::signers::{KEY_NAMESPACE, NAMESPACE};
use cairn_ledger::verify::facts::{Listed, Listing};
use cairn_ledger::verify::{VerifiedValue, Version};
use cairn_proto::schema::Described;
use cairn_proto::v1;
use prost::Message;

use super::latest::{self, Batch, Reading};
use super::{find_member, id_of, refusals};
use crate::cause_key::NODE_BEHIND;
use crate::failure::Failure;
use crate::index::{IndexPolicy, RequiredAnswers};
use crate::progress::Progress;
use crate::session::Session;

/// The options of [`list`].
#[derive(Clone, Copy, Default)]
#[non_exhaustive]
pub struct ListOptions<'a> {
    /// Lists only the names that start with this prefix. A prefix saves work only with `allow_incomplete`.
    pub prefix: &'a str,
    /// The author's current key, for reading the author's restricted values. The node must use TLS, or run on this
    /// host.
    pub own_key: Option<&'a dyn Signer>,
    /// Reads the whole log instead of the indexes. That proves that no name is missing, also from before edition 11.
    pub without_index: bool,
    /// For the names from before edition 11, relies on the index of one institution if no second index responds. That
    /// institution could then omit a name unnoticed. By default, the call reads the log instead, or fails with
    /// `TOO_FEW_INDEXES` if that would take long.
    pub trust_one_index: bool,
    /// Lists the values even if the author's key is revoked. By default, the call fails with `AUTHOR_REVOKED`.
    pub allow_revoked: bool,
    /// Takes the names with the prefix from one node's index, which could omit a name unnoticed. The call then costs
    /// what it returns, and lists only public values.
    pub allow_incomplete: bool,
}

/// The options of [`list_pages`]. The fields are those of [`ListOptions`].
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct ListPagesOptions {
    /// See [`ListOptions::prefix`].
    pub prefix: String,
    /// See [`ListOptions::own_key`].
    pub own_key: Option<Arc<dyn Signer>>,
    /// See [`ListOptions::without_index`].
    pub without_index: bool,
    /// See [`ListOptions::trust_one_index`].
    pub trust_one_index: bool,
    /// See [`ListOptions::allow_revoked`].
    pub allow_revoked: bool,
    /// See [`ListOptions::allow_incomplete`].
    pub allow_incomplete: bool,
}

/// Lists the latest values in an author's register. `author` is an author's id, or any key that the author has signed
/// with.
pub async fn list(
    session: &Session,
    author: &Hash,
    options: ListOptions<'_>,
    progress: &dyn Progress,
) -> Result<Listing, Failure> {
    let mut search = Search::begin(session, author, options).await?;
    let size = search.tree_size();
    progress.begin("entries, searched for names");
    while search.advance(options.own_key, progress).await? {
        progress.at(search.start_leaf.min(size), size);
    }
    Ok(search.listing)
}

/// Like [`list`], but returns the values in pages, and keeps none of them.
pub async fn list_pages(
    session: &Session,
    author: &Hash,
    options: ListPagesOptions,
) -> Result<Pages, Failure> {
    let borrowed = ListOptions {
        prefix: &options.prefix,
        own_key: options.own_key.as_deref(),
        without_index: options.without_index,
        trust_one_index: options.trust_one_index,
        allow_revoked: options.allow_revoked,
        allow_incomplete: options.allow_incomplete,
    };
    Ok(Pages {
        search: Search::begin(session, author, borrowed).await?,
        own_key: options.own_key,
    })
}

/// A listing that is read page by page.
pub struct Pages {
    search: Search,
    own_key: Option<Arc<dyn Signer>>,
}

/// A part of a listing.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "a listing has only one end")]
pub enum Page {
    /// Further values, by name. The pages are in no order, and each name is on one page.
    Values(BTreeMap<String, Listed>),
    /// The listing without its values. Only this page shows that no name is missing.
    End(Listing),
}

impl Pages {
    /// Returns the next page. After a failure, the next call continues at the same place.
    pub async fn next(&mut self) -> Result<Page, Failure> {
        let search = &mut self.search;
        while search.listing.values.is_empty() {
            if !search.advance(self.own_key.as_deref(), &()).await? {
                return Ok(Page::End(search.listing.clone()));
            }
        }
        Ok(Page::Values(std::mem::take(&mut search.listing.values)))
    }
}

/// A listing that is being made.
struct Search {
    session: Session,
    /// The search ends with its log.
    checkpoint: CertifiedCheckpoint,
    policy: IndexPolicy,
    listing: Listing,
    /// The proven author of each key.
    owners: BTreeMap<Bytes, Bytes>,
    /// The leaf from which the next names are requested.
    start_leaf: u64,
    /// What the search for unnumbered names may still try, before it reads the log.
    indexes: &'static [RequiredAnswers],
    /// The hashes of the unnumbered names so far.
    listed: BTreeSet<Hash>,
    numbered: numbered::Position,
    public: public::Position,
}

impl Search {
    async fn begin(
        session: &Session,
        author: &Hash,
        options: ListOptions<'_>,
    ) -> Result<Search, Failure> {
        if options.allow_incomplete && (options.own_key.is_some() || options.without_index) {
            let message = "a listing that may be incomplete uses one node's index of public names, so it can read \
                           neither restricted values nor the whole log";
            return Err(Failure::usage(message));
        }
        find_member(session).await?;
        let mut checkpoint = latest::checkpoint(session).await?;
        let session = session.local();
        let id = id_of(&session, author).await?;
        let listing = without_names(&session, &id, options.prefix, options.allow_revoked);
        let mut listing = listing.await?;
        if options.allow_incomplete {
            listing.use_public_index();
        } else if AUTHOR_LOGS.is_in(checkpoint.header().rules_version) && !options.without_index {
            let (start, last_page) = tokio::try_join!(
                log_value(&session, &[], &checkpoint),
                log_value(&session, &id.0, &checkpoint)
            )?;
            let counted = listing.count_names(&start, &last_page);
            counted.map_err(|behind| Failure::unknown(behind.to_string()).with_key(NODE_BEHIND))?;
            checkpoint = last_page.checkpoint;
        }
        listing.latest_as_of_ms = checkpoint.latest_as_of_ms();
        let policy = IndexPolicy {
            without_index: options.without_index,
            trust_one_index: options.trust_one_index,
        };
        Ok(Search {
            indexes: policy.best_first(&session, &checkpoint),
            session,
            checkpoint,
            policy,
            listing,
            owners: BTreeMap::new(),
            start_leaf: 0,
            listed: BTreeSet::new(),
            numbered: numbered::Position::default(),
            public: public::Position::default(),
        })
    }

    /// Adds further names to the listing. Returns false if there are none left.
    async fn advance(
        &mut self,
        own_key: Option<&dyn Signer>,
        progress: &dyn Progress,
    ) -> Result<bool, Failure> {
        if self.listing.is_public_only {
            return Box::pin(self.add_public()).await;
        }
        if self.start_leaf < self.unnumbered_end() {
            Box::pin(self.add_unnumbered(own_key, progress)).await?;
        } else if self.listing.missing_names() > 0 {
            Box::pin(self.add_numbered(own_key)).await?;
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    fn tree_size(&self) -> u64 {
        self.checkpoint.header().tree_size
    }

    /// The leaf from which on new names have numbers.
    fn unnumbered_end(&self) -> u64 {
        let size = self.tree_size();
        self.listing.proven_from_leaf.unwrap_or(size).min(size)
    }

    /// Proves the first of these names, as they were at the listing's checkpoint.
    async fn read(
        &mut self,
        names: &[Hash],
        own_key: Option<&dyn Signer>,
    ) -> Result<Vec<Option<Version>>, Failure> {
        let reading = Reading {
            own_key,
            at_tree_size: Listing::snapshot_size(&self.checkpoint),
        };
        let Batch {
            versions,
            checkpoint,
        } = latest::batch(&self.session, names, reading, |_| true).await?;
        let listing = &mut self.listing;
        listing.latest_as_of_ms = listing.latest_as_of_ms.min(checkpoint.latest_as_of_ms());
        for latest in versions.iter().flatten() {
            for key in latest.approved_by.iter().chain([&latest.signed_by]) {
                self.prove_owner(key).await?;
            }
        }
        Ok(versions)
    }

    async fn prove_owner(&mut self, key: &Bytes) -> Result<(), Failure> {
        if !self.owners.contains_key(key) {
            let owner: v1::AuthorKey = proven(&self.session, KEY_NAMESPACE, key).await?;
            self.owners
                .insert(Bytes::copy_from_slice(key), owner.author);
        }
        Ok(())
    }
}

/// A listing with what the map proves about the author. Fails if the author's key is revoked, unless that is allowed.
pub(super) async fn without_names(
    session: &Session,
    id: &Hash,
    prefix: &str,
    allow_revoked: bool,
) -> Result<Listing, Failure> {
    let record = proven(session, NAMESPACE, &id.0).await?;
    let mut listing = Listing::new(id.to_bytes(), record, prefix);
    refusals::check_author(listing.author_revoked, allow_revoked)?;
    if let Some(approver) = &mut listing.approver {
        let record: v1::Author = proven(session, NAMESPACE, &approver.id).await?;
        approver.name = record.name;
    }
    Ok(listing)
}

/// Proves a value of the authors' logs, under a certificate that covers `checkpoint`.
async fn log_value(
    session: &Session,
    key: &[u8],
    checkpoint: &CertifiedCheckpoint,
) -> Result<VerifiedValue, Failure> {
    let ask = || Box::pin(session.map_value_at_member(author_log::NAMESPACE, key));
    let covers = |value: &VerifiedValue| {
        value.checkpoint.header().tree_size >= checkpoint.header().tree_size
    };
    let value = session.first_where(ask, covers).await?;
    if !covers(&value) {
        let message = format!("{} is behind the start of this listing", session.node());
        return Err(Failure::unknown(message).with_key(NODE_BEHIND));
    }
    Ok(value)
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
