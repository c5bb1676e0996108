//! Registers. A register is one author's key-value store, and the keys of a register are called names. Reads return a
//! proof of the latest version of a name, or of all versions.
//!
//! [`get`] and [`history`] trust no node. [`list`] and [`watch`] report the evidence that their results are complete.
//! All reads except watches are linearizable, unless the session is [local](Session::local). The ledger's rule is in
//! `cairn_ledger::apps::kv`.

mod latest;
mod link;
mod list;
mod many;
mod own;
mod past;
mod put;
mod refusals;
mod watch;

use cairn_json::kv::NameFacts;
use cairn_json::proof::Facts;
use cairn_ledger::apps::kv::check_name;
use cairn_ledger::apps::kv::prove::next_version;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers::KEY_NAMESPACE;
use cairn_ledger::verify;
use cairn_proto::v1;
use cairn_proto::v1::kv_service_client::KvServiceClient;
use serde_json::Value;
use tonic::{Code, Status};

pub use cairn_ledger::apps::kv::Put;
pub use cairn_ledger::apps::kv::decide::{Action, Basis, Decision, Outcome, Write, add_conditions};
pub use cairn_ledger::apps::kv::past::Question;
pub use cairn_ledger::verify::facts::watch::{Change, ChangedVersion, Event};
pub use cairn_ledger::verify::facts::{Listed, Listing, NamedVersions, RestsOn};
pub use cairn_ledger::verify::{Content, DeletionReason, VerifiedName, Version};
pub use cairn_writes::{Goal, Mode, Options as CallOptions, Report, Row, Written};
pub use latest::latest;
pub use link::link;
pub use list::{ListOptions, ListPagesOptions, Page, Pages, list, list_pages};
pub use many::get_many;
pub use past::{ProvenPast, certain_version, past};
pub use put::{
    Call, DeleteOptions, PutOptions, delete, draft_transaction, put, put_all, put_with, transaction,
};
pub use refusals::{check_author, check_report, over_quota};
pub use watch::{Watch, WatchOptions, watch};

use crate::cause_key::{OLD_ANSWER, WRONG_ANSWER};
use crate::failure::Failure;
use crate::nodes::{Backoff, CallError, Link};
use crate::remedy::Remedy;
use crate::session::{MinTreeSize, Session, false_proof};

/// The proof of the versions of a name.
#[derive(Debug)]
#[non_exhaustive]
pub struct Proven {
    /// The proof file, which anybody can verify offline.
    pub file: v1::ProofFile,
    /// What the proof establishes. The checkpoint gives the time up to which nothing newer was certified.
    pub name: VerifiedName,
}

impl Proven {
    /// What the proof establishes, in the format of `cairn_json::proof::verify_at`.
    pub fn facts(&self, session: &Session) -> Value {
        Facts::Name(NameFacts::of(&self.name)).on_ledger(&session.chain)
    }
}

/// The options of [`read`].
#[derive(Clone, Copy, Default)]
#[non_exhaustive]
pub struct ReadOptions<'a> {
    /// Whether all earlier versions are proven, too.
    pub with_history: bool,
    /// The author's current key, for reading the author's restricted values. The node must use TLS, or run on this
    /// host.
    pub own_key: Option<&'a dyn Signer>,
    /// Reads the values even if the author's key is revoked. By default, the call fails with `AUTHOR_REVOKED`.
    pub allow_revoked: bool,
}

/// Returns the proof of the latest version of a name, or the proof that the name has no value.
///
/// `author` is an author's id, or any key that the author has signed with. Fails with `AUTHOR_REVOKED` if the
/// author's key is revoked; [`read`] can allow that.
pub async fn get(session: &Session, author: &Hash, name: &str) -> Result<Proven, Failure> {
    read(session, author, name, ReadOptions::default()).await
}

/// Like [`get`], with all earlier versions.
pub async fn history(session: &Session, author: &Hash, name: &str) -> Result<Proven, Failure> {
    let options = ReadOptions {
        with_history: true,
        ..ReadOptions::default()
    };
    read(session, author, name, options).await
}

/// Like [`get`] or [`history`], with options.
pub async fn read(
    session: &Session,
    author: &Hash,
    name: &str,
    options: ReadOptions<'_>,
) -> Result<Proven, Failure> {
    check_name(name).map_err(Failure::usage)?;
    let of_author = |id: Hash| {
        let ask = move |link| Box::pin(of_node(session, link, id, name, options));
        newest(session, options.own_key, ask, |_| true)
    };
    let mut proven = of_author(*author).await?;
    // Under an id that is nobody's, every name would be proven absent.
    if proven.name.author_name.is_none() {
        proven = of_author(id_of(session, author).await?).await?;
    }
    refusals::check_author(proven.name.author_revoked, options.allow_revoked)?;
    Ok(proven)
}

/// Finds a member's node for a job whose first requests a replica would serve. Fails at once if there are only replicas.
async fn find_member(session: &Session) -> Result<(), Failure> {
    session
        .retry_at_member("reading the register", |_| async { Ok(()) })
        .await
}

/// The id of the author that has or had this key. An id is its author's first key.
async fn id_of(session: &Session, key: &Hash) -> Result<Hash, Failure> {
    let owner: Option<v1::AuthorKey> = session.map_message(KEY_NAMESPACE, &key.0).await?;
    let id = owner.and_then(|owner| Hash::from_slice(&owner.author));
    id.ok_or_else(|| {
        Failure::not_found(format!("{key} is neither the id nor a key of an author"))
            .with_remedy(Remedy::ListAuthors)
    })
}

/// An answer that was verified under one certificate.
trait Certified {
    fn checkpoint(&self) -> &CertifiedCheckpoint;
    fn versions(&self) -> impl Iterator<Item = &Version>;
}

impl Certified for Proven {
    fn checkpoint(&self) -> &CertifiedCheckpoint {
        &self.name.checkpoint
    }

    fn versions(&self) -> impl Iterator<Item = &Version> {
        self.name.versions.iter()
    }
}

/// An answer that covers all that this session knows, so that a writer reads what it has written: a node may get a
/// certificate a moment after another one. Each node is asked once for an answer that `is_preferred`.
///
/// With `own_key`, a value that is still withheld was erased after its proof was made, so that proof is too old as well.
async fn newest<T, F>(
    session: &Session,
    own_key: Option<&dyn Signer>,
    of_node: impl Fn(Link) -> F + Copy,
    is_preferred: impl Fn(&T) -> bool,
) -> Result<T, Failure>
where
    T: Certified,
    F: Future<Output = Result<T, CallError>>,
{
    session.min_tree_size().await?;
    let min = MinTreeSize(session.known_tree_size());
    let ask = move || {
        let of_node = move |link, _| of_node(link);
        Box::pin(session.read_current("requesting the value", min, of_node, T::checkpoint))
    };
    let reads_own = own_key.is_some();
    let covers = move |answer: &T| {
        !(reads_own
            && answer
                .versions()
                .any(|version| version.content.is_withheld()))
    };
    let mut backoff = Backoff::new(session.timeout());
    let mut answer = session
        .first_where(ask, |answer| covers(answer) && is_preferred(answer))
        .await?;
    while !covers(&answer) {
        if !backoff.pause().await {
            let message = "the latest version is unknown, because the nodes that respond neither send the author's \
                own value nor prove its erasure; retry later";
            return Err(Failure::unknown(message.to_owned()).with_key(OLD_ANSWER));
        }
        answer = session.first_where(ask, covers).await?;
    }
    session.check_age(answer.checkpoint())?;
    Ok(answer)
}

async fn of_node(
    session: &Session,
    link: Link,
    author: Hash,
    name: &str,
    options: ReadOptions<'_>,
) -> Result<Proven, CallError> {
    let is_history = options.with_history;
    let nodes = &session.selector().nodes;
    let node = nodes.url(link);
    // A replica has no values, and need not learn the name.
    let mut client = KvServiceClient::new(nodes.member_channel(link).await?.channel);
    let failed = |status| without_proof(node, status);
    let versions = |from_version| v1::ListVersionsRequest {
        author: author.to_bytes(),
        name: name.to_owned(),
        from_version,
        min_tree_size: session.known_tree_size(),
        local: session.is_local(),
    };
    let proof = if is_history {
        let answer = client.list_versions(versions(0)).await;
        answer.map_err(failed)?.into_inner().proof
    } else {
        let (author, name) = (author.to_bytes(), name.to_owned());
        let answer = client
            .get_value(v1::GetValueRequest {
                author,
                name,
                min_tree_size: session.known_tree_size(),
                local: session.is_local(),
            })
            .await;
        answer.map_err(failed)?.into_inner().proof
    };
    let mut proof = proof.unwrap_or_default();
    if proof.author != author.0[..] || proof.name != name {
        let message = format!("{node} proved another name than the one requested");
        return Err(Failure::invalid_proof(message).into());
    }
    let mut verified = verified(session, link, &mut proof).await?;
    session.accept_linearizable(&verified.checkpoint)?;
    // The latest version is proven, and each page has to come nearer to the first, so this ends.
    let mut next = verified
        .versions
        .first()
        .map_or(0, |it| it.state.version - 1);
    if is_history && next > 0 {
        while next > 0 {
            let answer = client.list_versions(versions(next)).await.map_err(failed)?;
            let page = answer.into_inner().page.unwrap_or_default();
            next = next_version(&page).min(next - 1);
            proof.pages.push(page);
        }
        verified = self::verified(session, link, &mut proof).await?;
    }
    if is_history && !verified.has_all_versions() {
        let message = format!("{node} omitted the first versions");
        return Err(Failure::invalid_proof(message).into());
    }
    if let Some(key) = options.own_key {
        for page in &mut proof.pages {
            own::add_bodies(session, link, key, page).await?;
        }
        verified = self::verified(session, link, &mut proof).await?;
    }
    Ok(Proven {
        file: verify::kv_file(&session.chain, proof),
        name: verified,
    })
}

async fn verified(
    session: &Session,
    link: Link,
    proof: &mut v1::KvProof,
) -> Result<VerifiedName, CallError> {
    for page in &mut proof.pages {
        let (changes, checkpoint) = (&mut page.epoch_changes, page.checkpoint.as_ref());
        if let Some(checkpoint) = checkpoint {
            session
                .fetch_epochs_of(link, &checkpoint.header, changes)
                .await?;
        }
        session.pinned().complete(changes, checkpoint);
    }
    let verified = verify::kv(&session.chain, proof);
    Ok(verified.map_err(|error| false_proof(session.selector().nodes.url(link), error))?)
}

/// Of a name without a value, an honest node proves that.
fn without_proof(node: &str, status: Status) -> CallError {
    if status.code() != Code::NotFound {
        return status.into();
    }
    let message = format!("{node} reports that the name has no value, but does not prove it");
    Failure::unknown(message).with_key(WRONG_ANSWER).into()
}
