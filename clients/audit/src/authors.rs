//! Lists all authors that were ever registered.
//!
//! The map cannot list its keys. Authors come from the genesis, from the governance keys of later members,
//! and from registrations, which two indexes, the authors' logs or a scan of all blocks find.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::index::{IndexSearch, RequiredAnswers};
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::members;
use cairn_ledger::runtime::author_log::NOTICES;
use cairn_ledger::runtime::signers::NAMESPACE;
use cairn_proto::v1::{self, EntryKind};
use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::author_logs::AuthorLogs;
use crate::filter::Filter;
use crate::scan::Scan;

/// Number of authors that are asked for at once.
const IN_FLIGHT: usize = 16;

/// All authors, and the checkpoint up to which the list is complete.
#[derive(Debug)]
pub struct Authors {
    /// Those of the genesis first, then those of later members, then those that entries registered.
    pub authors: Vec<Registered>,
    /// The checkpoint.
    pub checkpoint: CertifiedCheckpoint,
    /// The institutions whose indexes were united. Empty: the list is proven.
    pub indexes: Vec<String>,
}

/// An author.
#[derive(Debug)]
pub struct Registered {
    /// Its id, which is its first key.
    pub id: Bytes,
    /// Its present record in the map. The key is empty if it was revoked.
    pub author: v1::Author,
    /// What registered it.
    pub origin: Origin,
}

/// What registered an author.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// The genesis.
    Genesis,
    /// The change of members that began this epoch.
    Epoch(u64),
    /// The entry at this leaf.
    Leaf(u64),
}

/// Lists the authors. With `uses_indexes`, blocks are read only if fewer than two institutions answer. The progress
/// counts blocks.
pub async fn list(
    session: &Session,
    uses_indexes: bool,
    progress: &dyn Progress,
) -> Result<Authors, Failure> {
    let scan = Scan::new(session, registrations(), progress).await?;
    if uses_indexes
        && let Some(all) =
            in_indexes(session, scan.newest(), RequiredAnswers::Two, progress).await?
    {
        return Ok(all);
    }
    in_scan(session, scan).await
}

/// The authors up to a checkpoint, which is that of the `logs`. Registrations from before the logs are found as in [`list`].
pub(super) async fn in_logs(
    session: &Session,
    logs: &AuthorLogs,
    checkpoint: &CertifiedCheckpoint,
    uses_indexes: bool,
    progress: &dyn Progress,
) -> Result<Authors, Failure> {
    let mut scan = Scan::up_to(session, registrations(), checkpoint.clone(), progress);
    scan.use_logs(logs.of_authors([NOTICES]));
    if uses_indexes && scan.proven_from_leaf() != Some(0) {
        scan.use_indexes(registrations_request()).await;
    }
    in_scan(session, scan).await
}

fn registrations() -> Filter {
    Filter {
        kinds: vec![EntryKind::AuthorRegister],
        ..Filter::default()
    }
}

fn registrations_request() -> v1::ListLeavesRequest {
    v1::ListLeavesRequest {
        kinds: vec![EntryKind::AuthorRegister.into()],
        ..Default::default()
    }
}

async fn in_scan(session: &Session, mut scan: Scan<'_>) -> Result<Authors, Failure> {
    let mut registered = Vec::new();
    while let Some(found) = scan.next().await? {
        let id = Bytes::copy_from_slice(&found.envelope.subject);
        registered.extend(found.outcome.map(|leaf| (id, Origin::Leaf(leaf))));
    }
    let all = with_registered(session, scan.newest(), registered).await?;
    Ok(Authors {
        indexes: scan.indexes().to_vec(),
        ..all
    })
}

/// The authors up to a checkpoint, if the indexes of enough institutions answer.
pub(super) async fn in_indexes(
    session: &Session,
    checkpoint: &CertifiedCheckpoint,
    needs: RequiredAnswers,
    progress: &dyn Progress,
) -> Result<Option<Authors>, Failure> {
    let mut search = IndexSearch::new(session, checkpoint, registrations_request(), needs);
    let Some(entries) = search.entries(false, progress).await else {
        return Ok(None);
    };
    let registered = entries.into_iter().map(|found| {
        let envelope: v1::Envelope =
            canonical::decode(&found.entry.unwrap_or_default().envelope).unwrap_or_default();
        (envelope.subject, Origin::Leaf(found.leaf_index))
    });
    let all = with_registered(session, checkpoint, registered.collect()).await?;
    Ok(Some(Authors {
        indexes: search.institutions,
        ..all
    }))
}

async fn with_registered(
    session: &Session,
    checkpoint: &CertifiedCheckpoint,
    registered: Vec<(Bytes, Origin)>,
) -> Result<Authors, Failure> {
    let genesis = session.chain.genesis.authors.iter();
    let genesis = genesis.map(|author| (author.public_key.clone(), Origin::Genesis));
    let of_members = governance_keys(session, checkpoint).await?;
    // A member may take the key of a registered author as its governance key.
    let mut known: BTreeSet<Bytes> = registered.iter().map(|(id, _)| id.clone()).collect();
    let first = genesis.chain(of_members);
    let first = first.filter(|(id, _)| known.insert(id.clone()));
    let ids: Vec<_> = first.chain(registered).collect();
    let fetched = stream::iter(ids).map(|(id, origin)| fetch(session, id, origin));
    Ok(Authors {
        authors: fetched.buffered(IN_FLIGHT).try_collect().await?,
        checkpoint: checkpoint.clone(),
        indexes: Vec::new(),
    })
}

/// The governance keys of all epochs after the genesis.
async fn governance_keys(
    session: &Session,
    newest: &CertifiedCheckpoint,
) -> Result<Vec<(Bytes, Origin)>, Failure> {
    let header = newest.header();
    // A change of members in the newest block has registered its authors already.
    let last = header.epoch + u64::from(header.next_members_hash != header.members_hash);
    let mut keys = Vec::new();
    for epoch in 1..=last {
        let set = match session.members_of(epoch) {
            Some(set) => set,
            None => members_in_map(session, epoch).await?,
        };
        let of_set = set.members.into_iter().map(|member| member.office_key);
        let of_set = of_set.filter(|key| !key.is_empty());
        keys.extend(of_set.map(|key| (key, Origin::Epoch(epoch))));
    }
    Ok(keys)
}

async fn members_in_map(session: &Session, epoch: u64) -> Result<v1::MemberSet, Failure> {
    let key = epoch.to_be_bytes();
    let set = session.map_message(members::NAMESPACE, &key).await?;
    set.ok_or_else(|| behind(session, &format!("the members of epoch {epoch}")))
}

async fn fetch(session: &Session, id: Bytes, origin: Origin) -> Result<Registered, Failure> {
    let author = session.map_message(NAMESPACE, &id).await?;
    let author = author.ok_or_else(|| behind(session, &format!("author {}", hex::encode(&id))))?;
    Ok(Registered { id, author, origin })
}

fn behind(session: &Session, what: &str) -> Failure {
    Failure::unknown(format!("{} does not have {what} yet", session.node()))
}
