//! An author's own register: values under names, with proofs of the latest one and of all versions.
//!
//! [`get`] and [`history`] trust no node. The rule is in `cairn_ledger::kv`, and writing is in `put`.

mod put;

use cairn_json::proof;
use cairn_ledger::hash::Hash;
use cairn_ledger::kv::check_name;
use cairn_ledger::kv::prove::next_version;
use cairn_ledger::signers::KEY_NAMESPACE;
use cairn_ledger::verify;
use cairn_proto::v1;
use cairn_proto::v1::kv_service_client::KvServiceClient;
use serde_json::Value;
use tonic::{Code, Status};

pub use cairn_ledger::kv::Put;
pub use cairn_ledger::verify::{Content, VerifiedName, Version};
pub use put::{Written, put, put_all};

use crate::cause_key::{OLD_ANSWER, WRONG_ANSWER};
use crate::choice::Dated;
use crate::failure::Failure;
use crate::nodes::{CallError, Link};
use crate::session::{Patience, Session, false_proof};

/// The proof of the values under a name.
#[derive(Debug)]
#[non_exhaustive]
pub struct Proven {
    /// The file, for anybody who wants to verify it.
    pub file: v1::ProofFile,
    /// What it proves. Its checkpoint says until when nothing newer was certified.
    pub name: VerifiedName,
}

impl Proven {
    /// What it proves, as `cairn_json::proof::verify_at` shows it.
    pub fn facts(&self, session: &Session) -> Value {
        proof::on_ledger(&session.chain, proof::name(&self.name))
    }
}

/// Proves the latest version under a name, or that there is none. `author` is an author's id, or any key that it has
/// signed with.
pub async fn get(session: &Session, author: &Hash, name: &str) -> Result<Proven, Failure> {
    of_author(session, author, name, false).await
}

/// Like [`get`], with all earlier versions.
pub async fn history(session: &Session, author: &Hash, name: &str) -> Result<Proven, Failure> {
    of_author(session, author, name, true).await
}

/// Under an id that is nobody's, every name would be proven absent.
async fn of_author(
    session: &Session,
    author: &Hash,
    name: &str,
    is_history: bool,
) -> Result<Proven, Failure> {
    check_name(name).map_err(Failure::Usage)?;
    let proven = newest(session, author, name, is_history).await?;
    if proven.name.author_name.is_some() {
        return Ok(proven);
    }
    let key: Option<v1::AuthorKey> = session.map_message(KEY_NAMESPACE, &author.0).await?;
    match key.and_then(|key| Hash::from_slice(&key.author)) {
        Some(id) => newest(session, &id, name, is_history).await,
        None => Err(session.with_age(Failure::NotFound(format!(
            "{author} is neither the id nor a key of an author; see them with: cairn author list"
        )))),
    }
}

/// A node may get a certificate a moment after another one. So that a writer reads what it has written, the answer
/// has to cover all that this session knows.
async fn newest(
    session: &Session,
    author: &Hash,
    name: &str,
    is_history: bool,
) -> Result<Proven, Failure> {
    let known = session.known_tree_size();
    let ask = move || {
        let of_node = move |link| Box::pin(of_node(session, link, author, name, is_history));
        Box::pin(session.choice().ask_newest("asking for the value", of_node))
    };
    let is_enough = move |it: &Proven| it.name.checkpoint.header().tree_size >= known;
    let mut patience = Patience::new(session.timeout());
    loop {
        let proven = session.first_where(ask, is_enough).await?;
        if is_enough(&proven) {
            return Ok(proven);
        }
        if !patience.pause().await {
            let message = "the latest version is unknown, because the nodes that answer are behind one that has \
                           answered before; ask again later";
            return Err(Failure::Unknown(message.to_owned()).with_key(OLD_ANSWER));
        }
    }
}

async fn of_node(
    session: &Session,
    link: Link,
    author: &Hash,
    name: &str,
    is_history: bool,
) -> Result<Dated<Proven>, CallError> {
    let nodes = &session.choice().nodes;
    let node = nodes.url(link);
    // A replica has no values, and need not learn the name.
    let mut client = KvServiceClient::new(nodes.member_channel(link).await?.channel);
    let failed = |status| without_proof(node, status);
    let versions = |from_version| v1::ListVersionsRequest {
        author: author.to_bytes(),
        name: name.to_owned(),
        from_version,
    };
    let proof = if is_history {
        let answer = client.list_versions(versions(0)).await;
        answer.map_err(failed)?.into_inner().proof
    } else {
        let (author, name) = (author.to_bytes(), name.to_owned());
        let answer = client.get_value(v1::GetValueRequest { author, name }).await;
        answer.map_err(failed)?.into_inner().proof
    };
    let mut proof = proof.unwrap_or_default();
    if proof.author != author.0[..] || proof.name != name {
        let message = format!("{node} proved another name than the one requested");
        return Err(Failure::InvalidProof(message).into());
    }
    let mut verified = verified(session, link, &mut proof).await?;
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
        let message = format!("{node} left out the first versions");
        return Err(Failure::InvalidProof(message).into());
    }
    session.record_checkpoint(&verified.checkpoint);
    Ok(Dated {
        as_of_ms: verified.checkpoint.latest_as_of_ms(),
        value: Proven {
            file: verify::kv_file(&session.chain, proof),
            name: verified,
        },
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
    Ok(verified.map_err(|error| false_proof(session.choice().nodes.url(link), error))?)
}

/// Of a name without a value, an honest node proves that.
fn without_proof(node: &str, status: Status) -> CallError {
    let failure = match status.code() {
        Code::NotFound => Failure::Unknown(format!(
            "{node} says that the name has no value, but does not prove it"
        ))
        .with_key(WRONG_ANSWER),
        Code::Unimplemented => Failure::Failed(format!(
            "{node} has an older version, which knows no values under names; ask another node"
        )),
        _ => return status.into(),
    };
    failure.into()
}
