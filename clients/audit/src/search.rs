//! Searches the ledger by author, approver, kind, subject and time, with a proof that no entry is missing.
//!
//! An empty result is an answer, so a filter that cannot match by mistake is an error: an empty period, or
//! an id or a name that no author has.
//!
//! A search of accepted entries by author follows the authors' logs, which prove from edition 11 on that no entry is
//! missing. Other searches, and the part before the logs, use the indexes of two institutions or read all blocks.

use cairn_client::author_search::AuthorKey;
use cairn_client::failure::Failure;
use cairn_client::index::RequiredAnswers;
use cairn_client::progress::Progress;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::text::{nearest, timestamp};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::engine::index::MAX_SIGNERS;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::author_logs::AuthorLogs;
use crate::authors::{self, Authors};
use crate::filter::is_same_name;
pub use crate::filter::{Filter, Found, Outcomes, Signer};
use crate::scan::Scan;
use crate::signers::Signers;

/// A search that is under way.
pub struct Search<'a> {
    session: &'a Session,
    progress: &'a dyn Progress,
    scan: Scan<'a>,
    /// Names in the filter that are not known yet to be an author's.
    unconfirmed: Vec<String>,
    uses_indexes: bool,
    /// All authors, once the search has needed them.
    authors: Option<Authors>,
    /// The institutions whose indexes have said which authors have a name in the filter.
    author_indexes: Vec<String>,
}

impl<'a> Search<'a> {
    /// Begins a search up to the newest certified block. The progress counts blocks.
    pub async fn new(
        session: &'a Session,
        filter: &Filter,
        progress: &'a dyn Progress,
    ) -> Result<Search<'a>, Failure> {
        if let Some(to_ms) = filter.to_ms.filter(|to_ms| *to_ms <= filter.since_ms) {
            let (since, to) = (timestamp(filter.since_ms), timestamp(to_ms));
            return Err(Failure::usage(format!(
                "the period from {since} to {to} is empty, because the end of a period is exclusive"
            )));
        }
        let (mut filter, mut unconfirmed) = (filter.clone(), Vec::new());
        for named in filter.named() {
            match named {
                AuthorKey::Id(key) => *key = author_id(session, key).await?,
                AuthorKey::Name(name) => unconfirmed.push(name.clone()),
            }
        }
        let mut search = Search {
            session,
            progress,
            scan: Scan::new(session, filter.clone(), progress).await?,
            unconfirmed,
            uses_indexes: filter.uses_indexes,
            authors: None,
            author_indexes: Vec::new(),
        };
        for author in &session.chain.genesis.authors {
            search.confirm(&author.name);
        }
        // Neither logs nor indexes have rejected entries.
        if filter.outcomes == Outcomes::Accepted {
            search.plan_skipping(&filter).await?;
        }
        Ok(search)
    }

    /// Chooses what tells the scan which blocks it can skip.
    async fn plan_skipping(&mut self, filter: &Filter) -> Result<(), Failure> {
        let lists = [&filter.authors, &filter.approvers, &filter.signers];
        let named = lists.into_iter().find(|list| !list.is_empty());
        // A subject has far fewer entries than an author.
        if filter.subject.is_some() || named.is_none() {
            self.use_indexes(filter, &[]).await;
        }
        let Some(named) = named.filter(|_| self.scan.indexes().is_empty()) else {
            return Ok(());
        };
        let logs = AuthorLogs::new(self.session, self.checkpoint()).await?;
        let may_use_indexes = filter.uses_indexes && filter.subject.is_none();
        if logs.is_none() && !may_use_indexes {
            return Ok(());
        }
        let ids = self.ids_of(named, logs.as_ref()).await?;
        if let (Some(logs), Some(ids)) = (logs, &ids) {
            self.scan.use_logs(logs.of_authors(ids.iter().copied()));
        }
        if may_use_indexes && self.scan.proven_from_leaf() != Some(0) {
            let signers = match ids {
                // A mistyped name finds nothing, and is reported at the end.
                Some(ids) if ids.is_empty() => vec![Hash::ZERO],
                Some(ids) if ids.len() <= MAX_SIGNERS => ids,
                _ => Vec::new(),
            };
            self.use_indexes(filter, &signers).await;
        }
        Ok(())
    }

    /// Has the indexes find at least the entries of `filter`, if that is allowed and can save work.
    async fn use_indexes(&mut self, filter: &Filter, signers: &[Hash]) {
        let request = v1::ListLeavesRequest {
            kinds: self.scan.kinds().iter().copied().map(i32::from).collect(),
            subject: filter.subject.map(Hash::to_bytes).unwrap_or_default(),
            signers: signers.iter().map(|id| id.to_bytes()).collect(),
            ..Default::default()
        };
        if filter.uses_indexes && request != Default::default() {
            self.scan.use_indexes(request).await;
        }
    }

    /// The ids of all these authors. `None`: there are no `logs`, and finding the ids would take a scan of all blocks.
    async fn ids_of(
        &mut self,
        named: &[AuthorKey],
        logs: Option<&AuthorLogs>,
    ) -> Result<Option<Vec<Hash>>, Failure> {
        let mut ids = Vec::new();
        let mut names = Vec::new();
        for author in named {
            match author {
                AuthorKey::Id(id) => ids.push(*id),
                AuthorKey::Name(name) => names.push(name),
            }
        }
        if names.is_empty() {
            return Ok(Some(ids));
        }
        let session = self.session;
        let checkpoint = self.checkpoint();
        self.authors = match logs {
            Some(logs) => {
                let all =
                    authors::in_logs(session, logs, checkpoint, self.uses_indexes, self.progress);
                Some(all.await?)
            }
            None => {
                authors::in_indexes(session, checkpoint, RequiredAnswers::Two, self.progress)
                    .await?
            }
        };
        let Some(all) = &self.authors else {
            return Ok(None);
        };
        for one in &all.authors {
            if names
                .iter()
                .any(|name| is_same_name(name, &one.author.name))
            {
                ids.extend(Hash::from_slice(&one.id));
            }
        }
        self.author_indexes.clone_from(&all.indexes);
        Ok(Some(ids))
    }

    /// The institutions whose indexes the result relies on. Empty: the result is proven.
    pub fn indexes(&self) -> &[String] {
        match self.scan.indexes() {
            // Indexes that omit an author would make the search omit that author's entries.
            [] if self.scan.proven_from_leaf().is_some() => &self.author_indexes,
            indexes => indexes,
        }
    }

    /// The leaf from which on the authors' logs prove that no entry is missing, whatever the indexes say. It is 0 if
    /// the logs cover the whole search.
    pub fn proven_from_leaf(&self) -> Option<u64> {
        let start = self.scan.proven_from_leaf();
        start.filter(|_| self.author_indexes.is_empty())
    }

    /// The checkpoint up to which the ledger is searched.
    pub fn checkpoint(&self) -> &CertifiedCheckpoint {
        self.scan.newest()
    }

    /// The next entry, in the order of the blocks. After None, the result is complete as far as
    /// [`Filter::is_provable`] says.
    pub async fn next(&mut self) -> Result<Option<Found>, Failure> {
        let Some(found) = self.scan.next().await? else {
            self.check_names().await?;
            return Ok(None);
        };
        for signer in found.approvers.iter().chain([&found.author]) {
            self.confirm(&signer.name);
        }
        Ok(Some(found))
    }

    fn confirm(&mut self, name: &str) {
        self.unconfirmed.retain(|typed| !is_same_name(typed, name));
    }

    /// Fails for a name that no author has. This may read all blocks, so it is left until it is needed.
    async fn check_names(&mut self) -> Result<(), Failure> {
        if self.unconfirmed.is_empty() {
            return Ok(());
        }
        let all = if let Some(all) = self.authors.take() {
            all
        } else {
            self.progress.begin("blocks, for the list of authors");
            authors::list(self.session, self.uses_indexes, self.progress).await?
        };
        let names = all.authors.iter().map(|one| one.author.name.as_str());
        names.clone().for_each(|name| self.confirm(name));
        let Some(typed) = self.unconfirmed.first() else {
            return Ok(());
        };
        let part = typed.to_lowercase();
        let containing = names
            .clone()
            .find(|name| name.to_lowercase().contains(&part));
        let similar = nearest(names, typed).or(containing);
        let similar = similar.map_or(String::new(), |name| format!(", but one is \"{name}\""));
        let message = format!("no author is called \"{typed}\"{similar}");
        Err(Failure::not_found(message).with_remedy(Remedy::ListAuthors))
    }
}

/// The id of the author that has or had this key.
async fn author_id(session: &Session, key: &Hash) -> Result<Hash, Failure> {
    let signer = Signers::new(session).find(key.as_bytes()).await?;
    let id = signer.and_then(|signer| Hash::from_slice(&signer.id));
    id.ok_or_else(|| {
        Failure::not_found(format!("{key} is not the id or key of an author"))
            .with_remedy(Remedy::ListAuthors)
    })
}
