//! Searches the ledger by author, approver, kind, subject and time, with a proof that no entry is missing.
//!
//! An empty result is an answer, so a filter that cannot match by mistake is an error: an empty period, or
//! an id or a name that no author has.

use bytes::Bytes;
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

use crate::authors;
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
        };
        for author in &session.chain.genesis.authors {
            search.confirm(&author.name);
        }
        if let Some(request) = search.index_request(&filter).await? {
            search.scan.use_indexes(request).await;
        }
        Ok(search)
    }

    /// A request that finds at least the entries of `filter`, if indexes can save work. They have no rejected entries.
    async fn index_request(
        &self,
        filter: &Filter,
    ) -> Result<Option<v1::ListLeavesRequest>, Failure> {
        if !filter.uses_indexes || filter.outcomes != Outcomes::Accepted {
            return Ok(None);
        }
        let mut request = v1::ListLeavesRequest {
            kinds: self.scan.kinds().iter().copied().map(i32::from).collect(),
            subject: filter.subject.map(Hash::to_bytes).unwrap_or_default(),
            ..Default::default()
        };
        let named = [&filter.authors, &filter.approvers, &filter.signers]
            .into_iter()
            .find(|list| !list.is_empty());
        if let (Some(named), None) = (named, filter.subject) {
            request.signers = self.ids_of(named).await?;
            if request.signers.len() > MAX_SIGNERS {
                request.signers.clear();
            }
        }
        Ok((request != Default::default()).then_some(request))
    }

    /// The ids of all these authors. Empty if finding them would take a scan of all blocks.
    async fn ids_of(&self, named: &[AuthorKey]) -> Result<Vec<Bytes>, Failure> {
        let (mut ids, mut names) = (Vec::new(), Vec::new());
        for author in named {
            match author {
                AuthorKey::Id(id) => ids.push(id.to_bytes()),
                AuthorKey::Name(name) => names.push(name),
            }
        }
        if !names.is_empty() {
            let Some(all) = authors::in_indexes(
                self.session,
                self.checkpoint(),
                RequiredAnswers::Two,
                self.progress,
            )
            .await?
            else {
                return Ok(Vec::new());
            };
            let is_named = |one: &authors::Registered| {
                names
                    .iter()
                    .any(|name| is_same_name(name, &one.author.name))
            };
            ids.extend(all.authors.into_iter().filter(is_named).map(|one| one.id));
            // A mistyped name finds nothing, and is reported at the end.
            ids.extend(ids.is_empty().then(|| Hash::ZERO.to_bytes()));
        }
        Ok(ids)
    }

    /// The institutions whose indexes were united. Empty: all blocks of the period were read.
    pub fn indexes(&self) -> &[String] {
        self.scan.indexes()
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
        self.progress.begin("blocks, for the list of authors");
        let all = authors::list(self.session, self.uses_indexes, self.progress).await?;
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
