//! Finds the accepted entries of some authors in the [authors' logs](cairn_ledger::runtime::author_log).
//!
//! Every page comes with a proof of the map, so one untrusted node is enough, and it cannot omit an entry.

use std::collections::VecDeque;

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::edition::AUTHOR_LOGS;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::author_log::NAMESPACE;
use cairn_ledger::verify::VerifiedValue;
use cairn_ledger::verify::facts::author_log::{self, Behind, LogReader};
use cairn_proto::v1::{self, EntryKind};
use futures::future::try_join_all;

/// The logs of some authors, up to one checkpoint.
pub(crate) struct AuthorLogs {
    /// Local reads are enough, because each proof is compared with the checkpoint.
    session: Session,
    checkpoint: CertifiedCheckpoint,
    start: v1::AuthorLogStart,
    logs: Vec<Log>,
}

/// What is known of one log.
struct Log {
    reader: LogReader,
    /// The wanted leaves that are not passed yet, up to `searched_to`.
    leaves: VecDeque<u64>,
    searched_to: u64,
}

impl AuthorLogs {
    /// Follows no author yet. `None`: the edition of the checkpoint has no such logs.
    pub(crate) async fn new(
        session: &Session,
        checkpoint: &CertifiedCheckpoint,
    ) -> Result<Option<AuthorLogs>, Failure> {
        if !AUTHOR_LOGS.is_in(checkpoint.header().rules_version) {
            return Ok(None);
        }
        let session = session.local();
        let proven = prove(&session, checkpoint, &[]).await?;
        Ok(Some(AuthorLogs {
            start: author_log::start(&proven).map_err(|Behind| behind(&session))?,
            session,
            checkpoint: checkpoint.clone(),
            logs: Vec::new(),
        }))
    }

    /// A search of the logs with these ids, up to the same checkpoint.
    pub(crate) fn of_authors(&self, ids: impl IntoIterator<Item = Hash>) -> AuthorLogs {
        let log = |id| Log {
            reader: LogReader::new(id),
            leaves: VecDeque::new(),
            searched_to: 0,
        };
        AuthorLogs {
            session: self.session.clone(),
            checkpoint: self.checkpoint.clone(),
            start: self.start,
            logs: ids.into_iter().map(log).collect(),
        }
    }

    /// Where the logs begin. They do not have earlier entries.
    pub(crate) fn start(&self) -> &v1::AuthorLogStart {
        &self.start
    }

    /// The first leaf from `first` on that one of the logs has with one of the `kinds`, or with any kind if `kinds` is
    /// empty. Later calls must pass the same kinds, and no smaller leaf.
    pub(crate) async fn next_leaf(
        &mut self,
        first: u64,
        kinds: &[EntryKind],
    ) -> Result<Option<u64>, Failure> {
        for log in &mut self.logs {
            log.advance(&self.session, &self.checkpoint, first, kinds)
                .await?;
        }
        let next = self.logs.iter().filter_map(|log| log.leaves.front());
        Ok(next.min().copied())
    }
}

impl Log {
    /// Reads pages until the next wanted leaf from `first` on is known, or the log ends.
    async fn advance(
        &mut self,
        session: &Session,
        checkpoint: &CertifiedCheckpoint,
        first: u64,
        kinds: &[EntryKind],
    ) -> Result<(), Failure> {
        let end = checkpoint.header().tree_size;
        self.leaves.retain(|leaf| *leaf >= first);
        self.searched_to = self.searched_to.max(first);
        while self.leaves.is_empty() && self.searched_to < end {
            match self.reader.find(self.searched_to..end) {
                Ok(found) => {
                    let entries = found.entries.into_iter();
                    let wanted =
                        entries.filter(|(_, kind)| kinds.is_empty() || kinds.contains(kind));
                    self.leaves = wanted.map(|(leaf, _)| leaf).collect();
                    self.searched_to = found.searched_to;
                }
                Err(keys) => {
                    let proofs =
                        Vec::from_iter(keys.iter().map(|key| prove(session, checkpoint, key)));
                    for proven in try_join_all(proofs).await? {
                        self.reader.add(&proven).map_err(|Behind| behind(session))?;
                    }
                }
            }
        }
        Ok(())
    }
}

/// Proves a key under a certificate that is not older than `checkpoint`. An older page would lack the newest entries.
async fn prove(
    session: &Session,
    checkpoint: &CertifiedCheckpoint,
    key: &[u8],
) -> Result<VerifiedValue, Failure> {
    let height = checkpoint.header().height;
    let is_recent = |proven: &VerifiedValue| proven.checkpoint.header().height >= height;
    let proven = session.first_where(|| session.map_value(NAMESPACE, key), is_recent);
    let proven = proven.await?;
    if is_recent(&proven) {
        Ok(proven)
    } else {
        Err(behind(session))
    }
}

fn behind(session: &Session) -> Failure {
    Failure::unknown(format!(
        "{} has proven an author's log only up to an earlier block; try again, or use another node",
        session.node()
    ))
}
