//! Entries with an idempotency key, which the ledger records at most once, however late a call is retried.
//!
//! The rule is in `cairn_ledger::runtime::idempotency`. Without an idempotency key, `single` finds an equal entry for
//! a few minutes.

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::entry::again::lifetime_ms;
use cairn_ledger::entry::{Draft, Signer};
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::idempotency::{self, NAMESPACE};
use cairn_ledger::runtime::signers::KEY_NAMESPACE;
use cairn_proto::v1::{self, EntryState, RejectReason};
use cairn_writes::rotation::{self, Found, Search};

use crate::cause_key::UNDECIDED;
use crate::failure::Failure;
use crate::ids::EntryKey;
use crate::index::{self, IndexSearch, RequiredAnswers};
use crate::nodes::Backoff;
use crate::session::Session;
use crate::sign::sign_draft;
use crate::submit::reject_reason;
use crate::{clock, system};

/// A certified entry.
#[derive(Debug)]
#[non_exhaustive]
pub struct Recorded {
    /// The entry's id and position in the ledger.
    pub status: v1::EntryStatus,
    /// Whether this call recorded the entry. This is true for at most one of all calls with the same idempotency key.
    pub is_new: bool,
}

/// Records an entry, or finds the entry that this author's key recorded with the idempotency `key`. The draft's nonce
/// does not matter. Fails with `IDEMPOTENCY_KEY_USED` if the earlier entry has different content.
///
/// The outcome is unknown if an earlier signing key of the author has recorded the same content with an idempotency
/// key, because only that signing key can recognise its idempotency keys.
pub async fn record(
    session: &Session,
    draft: Draft,
    author: &dyn Signer,
    approvers: &[&dyn Signer],
    key: &str,
) -> Result<Recorded, Failure> {
    if key.is_empty() {
        return Err(Failure::usage(idempotency::EMPTY_KEY.to_owned()));
    }
    let recorded = find_or_record(session, draft, author, approvers, key).await;
    recorded.map_err(Failure::in_repetition)
}

async fn find_or_record(
    session: &Session,
    draft: Draft,
    author: &dyn Signer,
    approvers: &[&dyn Signer],
    key: &str,
) -> Result<Recorded, Failure> {
    let nonce = idempotency::nonce(&session.chain.id, author, key)?;
    let raw = idempotency::raw_key(&author.public_key(), &nonce);
    if let Some(found) = earlier(session, &raw, &draft).await? {
        return Ok(found);
    }
    check_earlier_keys(session, &draft, &author.public_key()).await?;
    clock::check(session, draft.not_after_ms).await?;
    let keyed = idempotency::keyed(&draft, nonce, lifetime_ms(&session.chain), system::random());
    let entry = sign_draft(&session.chain, keyed, author, approvers)?;
    let used = Some(reject_reason(RejectReason::IdempotencyKeyUsed));
    let submitted = async {
        session.check(&entry).await?;
        session.submit(&entry, v1::WaitFor::Certified).await
    };
    match submitted.await {
        Err(failure) if failure.refused_for() == used => {}
        done => {
            return done.map(|status| Recorded {
                status,
                is_new: true,
            });
        }
    }
    // Another call was faster, and its entry may not be certified yet.
    let mut backoff = Backoff::new(session.timeout());
    loop {
        if let Some(found) = earlier(session, &raw, &draft).await? {
            return Ok(found);
        }
        if !backoff.pause().await {
            let message = "the entry with this idempotency key is not certified yet; call again";
            return Err(Failure::unknown(message.to_owned()));
        }
    }
}

/// Fails if another key of the author may have recorded this request.
async fn check_earlier_keys(session: &Session, draft: &Draft, key: &[u8]) -> Result<(), Failure> {
    let mut first_authors = session.chain.genesis.authors.iter();
    if first_authors.any(|author| author.public_key == key) {
        return Ok(());
    }
    let any_age = session.at_any_age();
    let mut found = any_age.proven_message(KEY_NAMESPACE, key).await?;
    if found.0.is_none() {
        // The key may be newer than the response.
        found = session.proven_message(KEY_NAMESPACE, key).await?;
    }
    let (owner, checkpoint): (Option<v1::AuthorKey>, _) = found;
    let Some(author) = owner.and_then(|owner| Hash::from_slice(&owner.author)) else {
        let message = format!("the key {} belongs to no author", hex::encode(key));
        let reason = reject_reason(RejectReason::SignerUnknown);
        return Err(Failure::refused(reason, message).with_key(reason));
    };
    if author.0 == key {
        return Ok(());
    }
    let rotations = search(session, &checkpoint, &Search::for_rotations(&author)).await?;
    let Some(equal) = Search::for_equal_entries(draft, &rotations) else {
        return Ok(());
    };
    let found = search(session, &checkpoint, &equal).await?;
    let keys = rotation::keys(&author, &rotations);
    rotation::check_not_recorded(draft, key, &keys, &found).map_err(|(id, message)| {
        let failure = Failure::unknown(message).with_named_key(UNDECIDED);
        failure.undecided([id])
    })
}

/// The entries that the indexes of up to two institutions list, in the log that `checkpoint` certifies.
pub(crate) async fn search(
    session: &Session,
    checkpoint: &CertifiedCheckpoint,
    search: &Search,
) -> Result<Vec<Found>, Failure> {
    let request = v1::ListLeavesRequest {
        kinds: vec![search.kind.into()],
        subject: search.subject.clone(),
        ..Default::default()
    };
    let mut indexes = IndexSearch::new(session, checkpoint, request, RequiredAnswers::One);
    let mut found = Vec::new();
    let mut first = 0;
    loop {
        let mut leaves = indexes.leaves_from(first).await.ok_or_else(|| {
            Failure::unknown(
                "no node's index responds, so it is unknown whether an earlier key of the author has used this \
                 idempotency key; call again later",
            )
        })?;
        leaves.retain(|leaf| *leaf < search.end_leaf);
        if leaves.is_empty() {
            return Ok(found);
        }
        let (verified, entries) = index::proven(session, &leaves, true).await?;
        for (entry, given) in verified.into_iter().zip(entries) {
            first = entry.leaf_index + 1;
            let body = given.entry.unwrap_or_default().body;
            found.push(Found { entry, body });
        }
    }
}

/// The entry that is proven to have used the key.
async fn earlier(
    session: &Session,
    raw: &[u8],
    draft: &Draft,
) -> Result<Option<Recorded>, Failure> {
    let refused = |(reason, message): (RejectReason, String)| {
        Failure::refused(reject_reason(reason), message)
    };
    // The ledger rejects a second use of the key, so a stale response does no harm.
    let found = session.at_any_age().map_value(NAMESPACE, raw).await?;
    let edition = found.checkpoint.header().rules_version;
    idempotency::check_edition(edition).map_err(refused)?;
    let Some(id) = found.value.and_then(|id| Hash::from_slice(&id)) else {
        return Ok(None);
    };
    let (_, entry) = session.receipt(EntryKey::Id(id)).await?;
    idempotency::check_repeated(&entry.id, &entry.envelope, draft).map_err(refused)?;
    let status = v1::EntryStatus {
        state: EntryState::Certified.into(),
        leaf_index: entry.leaf_index,
        ..session.entry_status(&id).await?
    };
    Ok(Some(Recorded {
        status,
        is_new: false,
    }))
}
