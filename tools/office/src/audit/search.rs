//! Searches the ledger by author, approver, kind, subject and time, with a proof that no entry is missing.
//!
//! An empty result is an answer, so a filter that cannot match by mistake is an error: an empty period, or
//! an id or a name that no author has.

use cairn_client::author_search::AuthorKey;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::text::{nearest, timestamp};
use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;

use super::authors;
use super::filter::is_same_name;
pub use super::filter::{Filter, Found, Outcomes, Signer};
use super::scan::Scan;
use super::signers::Signers;

/// A search that is under way.
pub struct Search<'a> {
    session: &'a Session,
    progress: &'a dyn Progress,
    scan: Scan<'a>,
    /// Names in the filter that are not known yet to be an author's.
    unconfirmed: Vec<String>,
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
            return Err(Failure::Usage(format!(
                "the period from {since} to {to} is empty, because its end is not part of it"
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
            scan: Scan::new(session, filter, progress).await?,
            unconfirmed,
        };
        for author in &session.chain.genesis.authors {
            search.confirm(&author.name);
        }
        Ok(search)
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

    /// Fails for a name that no author has. This reads all blocks, so it is left until it is needed.
    async fn check_names(&mut self) -> Result<(), Failure> {
        if self.unconfirmed.is_empty() {
            return Ok(());
        }
        self.progress.begin("blocks, for the list of authors");
        let all = authors::list(self.session, self.progress).await?;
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
        let message = format!("no author is called \"{typed}\"{similar}; {LIST}");
        Err(Failure::NotFound(message).as_of(&all.checkpoint))
    }
}

const LIST: &str = "cairn author list shows all authors";

/// The id of the author that has or had this key.
async fn author_id(session: &Session, key: &Hash) -> Result<Hash, Failure> {
    let signer = Signers::new(session).find(key.as_bytes()).await?;
    let id = signer.and_then(|signer| Hash::from_slice(&signer.id));
    id.ok_or_else(|| Failure::NotFound(format!("{key} is no id or key of an author; {LIST}")))
}
