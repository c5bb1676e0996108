//! Reads the value that a name had at a past time, or a version by its number.

use cairn_json::kv::PastFacts;
use cairn_json::proof::Facts;
use cairn_ledger::apps::kv::check_name;
use cairn_ledger::apps::kv::past::Question;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{self, Answer, VerifiedPast, Version};
use cairn_proto::v1;
use cairn_proto::v1::kv_service_client::KvServiceClient;
use serde_json::Value;

use super::{Certified, ReadOptions, id_of, newest, own, refusals, without_proof};
use crate::age::is_old;
use crate::cause_key::{VALUE_UNCERTAIN, VERSION_NOT_FOUND};
use crate::failure::Failure;
use crate::nodes::{Backoff, CallError, Link};
use crate::session::{Session, false_proof};
use crate::system;
use crate::text::timestamp;

/// The proof of a name's past.
#[derive(Debug)]
#[non_exhaustive]
pub struct ProvenPast {
    /// The proof file, which anybody can verify offline.
    pub file: v1::ProofFile,
    /// The periods that the proof establishes.
    pub past: VerifiedPast,
    /// What the caller has asked.
    pub question: Question,
}

impl ProvenPast {
    /// The version that answers the question: see [`certain_version`].
    pub fn version(&self) -> Result<Option<&Version>, Failure> {
        certain_version(&self.past, self.question)
    }

    /// What the proof establishes, in the format of `cairn_json::proof::verify_at`.
    pub fn facts(&self, session: &Session) -> Value {
        Facts::Past(PastFacts::of(&self.past, Some(self.question))).on_ledger(&session.chain)
    }

    fn is_uncertain(&self) -> bool {
        matches!(self.past.answer(self.question), Answer::Uncertain(_))
    }

    /// Whether the time is after the certificate, which the members are about to renew.
    fn awaits_renewal(&self) -> bool {
        let as_of_ms = self.past.checkpoint.latest_as_of_ms();
        let is_later = self.question.at_ms().is_some_and(|at_ms| at_ms > as_of_ms);
        is_later && self.past.reaches_checkpoint() && !is_old(as_of_ms, system::now_ms())
    }
}

impl Certified for ProvenPast {
    fn checkpoint(&self) -> &CertifiedCheckpoint {
        &self.past.checkpoint
    }

    fn versions(&self) -> impl Iterator<Item = &Version> {
        self.past.versions().iter()
    }
}

/// Returns the proof of the version that a name had at a past time, or of a version by its number.
///
/// A change takes effect between two certified times, which are usually a few seconds apart. For a time between them,
/// the call succeeds, and [`ProvenPast::version`] fails with `VALUE_UNCERTAIN`. For a time within the last seconds, the
/// call waits until the members have renewed the certificate.
///
/// Fails with `VERSION_NOT_FOUND` if the name has no version with the number. `author` and `options` are as in
/// [`read`](super::read), except that `with_history` must not be set.
pub async fn past(
    session: &Session,
    author: &Hash,
    name: &str,
    question: Question,
    options: ReadOptions<'_>,
) -> Result<ProvenPast, Failure> {
    check_name(name).map_err(Failure::usage)?;
    check_question(question, options)?;
    let of_author = |id: Hash| {
        let ask = move |link| Box::pin(of_node(session, link, id, name, question, options));
        // A dishonest node could send wider bounds than it has.
        newest(session, options.own_key, ask, |proven: &ProvenPast| {
            !proven.is_uncertain()
        })
    };
    let mut id = *author;
    let mut proven = of_author(id).await?;
    // Under an id that is nobody's, every name would be proven absent.
    if proven.past.author_name.is_none() {
        id = id_of(session, author).await?;
        proven = of_author(id).await?;
    }
    let mut backoff = Backoff::new(session.timeout());
    while proven.awaits_renewal() && backoff.pause().await {
        proven = of_author(id).await?;
    }
    refusals::check_author(proven.past.author_revoked, options.allow_revoked)?;
    if question.version().is_some() {
        proven.version()?;
    }
    Ok(proven)
}

/// The version that answers the question, which may be a deletion. `None`: the name was not written yet at the time.
///
/// Fails with `VALUE_UNCERTAIN` unless the proof shows which version held, and with `VERSION_NOT_FOUND` if the name has
/// no version with the number.
pub fn certain_version(
    past: &VerifiedPast,
    question: Question,
) -> Result<Option<&Version>, Failure> {
    let asked = match question {
        Question::Time(at_ms) => format!("the value at {}", timestamp(at_ms)),
        Question::Version(number) => format!("version {number}"),
    };
    let (key, message) = match past.answer(question) {
        Answer::Held(version) => return Ok(Some(version)),
        Answer::Absent => return Ok(None),
        Answer::Uncertain(candidates) if candidates.may_be_later && past.reaches_checkpoint() => (
            VALUE_UNCERTAIN,
            format!(
                "{asked} is uncertain, because the proof shows nothing after {}",
                timestamp(past.checkpoint.latest_as_of_ms())
            ),
        ),
        Answer::Uncertain(_) => (
            VALUE_UNCERTAIN,
            format!("{asked} is uncertain, because the name was changed at about that time"),
        ),
        Answer::NotCovered => (
            VALUE_UNCERTAIN,
            format!("{asked} is unknown, because the proof is about other versions"),
        ),
        Answer::NoSuchVersion { latest: 0 } => (
            VERSION_NOT_FOUND,
            format!("there is no {asked}, because the name was never written"),
        ),
        Answer::NoSuchVersion { latest } => (
            VERSION_NOT_FOUND,
            format!("there is no {asked}: the latest version of the name is {latest}"),
        ),
    };
    Err(Failure::failed(message).with_key(key))
}

fn check_question(question: Question, options: ReadOptions<'_>) -> Result<(), Failure> {
    let message = match question {
        _ if options.with_history => {
            "a history has all versions, so it takes no time and no version".to_owned()
        }
        Question::Version(0) => "versions are counted from 1".to_owned(),
        Question::Time(0) => "the time must be after the start of 1970".to_owned(),
        Question::Time(at_ms) if at_ms > system::now_ms() => {
            format!(
                "{} is in the future, by this machine's clock",
                timestamp(at_ms)
            )
        }
        _ => return Ok(()),
    };
    Err(Failure::usage(message))
}

async fn of_node(
    session: &Session,
    link: Link,
    author: Hash,
    name: &str,
    question: Question,
    options: ReadOptions<'_>,
) -> Result<ProvenPast, CallError> {
    let nodes = &session.selector().nodes;
    let node = nodes.url(link);
    // A replica has no values, and need not learn the name.
    let mut client = KvServiceClient::new(nodes.member_channel(link).await?.channel);
    let response = client.get_past_value(v1::GetPastValueRequest {
        author: author.to_bytes(),
        name: name.to_owned(),
        at_ms: question.at_ms().unwrap_or(0),
        version: question.version().unwrap_or(0),
        min_tree_size: session.known_tree_size(),
        local: session.is_local(),
    });
    let response = response
        .await
        .map_err(|status| without_proof(node, status))?;
    let mut proof = response.into_inner().proof.unwrap_or_default();
    let versions = proof.versions.get_or_insert_default();
    if versions.author != author.0[..] || versions.name != name {
        let message = format!("{node} proved another name than the one requested");
        return Err(Failure::invalid_proof(message).into());
    }
    if let Some(page) = versions.pages.first_mut() {
        let checkpoint = page.checkpoint.as_ref();
        if let Some(checkpoint) = checkpoint {
            session
                .fetch_epochs_of(link, &checkpoint.header, &page.epoch_changes)
                .await?;
        }
        session
            .pinned()
            .complete(&mut page.epoch_changes, checkpoint);
    }
    let verified = |proof: &v1::PastProof| {
        verify::past(&session.chain, proof).map_err(|error| false_proof(node, error))
    };
    let mut past = verified(&proof)?;
    session.accept_linearizable(&past.checkpoint)?;
    if past.answer(question) == Answer::NotCovered {
        let message = format!("{node} proved other versions than those requested");
        return Err(Failure::invalid_proof(message).into());
    }
    if let Some(key) = options.own_key {
        for page in &mut proof.versions.get_or_insert_default().pages {
            own::add_bodies(session, link, key, page).await?;
        }
        past = verified(&proof)?;
    }
    Ok(ProvenPast {
        file: verify::past_file(&session.chain, proof),
        past,
        question,
    })
}
