//! Fetches the file that proves all entries of an author in a period. One untrusted node is enough.

use cairn_ledger::edition::AUTHOR_LOGS;
use cairn_ledger::engine::author_entries::next_before_page;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::{author_log, signers};
use cairn_ledger::verify::{self, VerifiedAuthorEntries};
use cairn_proto::v1::{self, RejectReason};
use prost::Message as _;

use crate::failure::Failure;
use crate::proofs::check_size_of_list;
use crate::remedy::Remedy;
use crate::session::{Session, false_proof, ledger_client};
use crate::text::{ledger_time, timestamp};

const ACTIVITY: &str = "requesting an author's entries";

/// Proves all accepted entries that an author has signed or approved from `from_ms` until before `to_ms`, in ledger
/// time. Without `to_ms`, the period extends to the newest checkpoint.
///
/// `author` is an author's id, or any key that the author has signed with. The list covers only the time from edition
/// 11 on. The call fails with `EDITION_TOO_EARLY` if the whole period is earlier.
pub async fn prove(
    session: &Session,
    author: &Hash,
    from_ms: u64,
    to_ms: Option<u64>,
) -> Result<(v1::ProofFile, VerifiedAuthorEntries), Failure> {
    if let Some(to_ms) = to_ms.filter(|to_ms| *to_ms <= from_ms) {
        return Err(Failure::usage(format!(
            "the period from {} to {} is empty, because the end of a period is exclusive",
            timestamp(from_ms),
            timestamp(to_ms)
        )));
    }
    let session = &session.for_period_ending(to_ms);
    check_edition(session, to_ms).await?;
    let owner: Option<v1::AuthorKey> = session
        .map_message(signers::KEY_NAMESPACE, &author.0)
        .await?;
    let owner = owner.ok_or_else(|| {
        Failure::not_found(format!("{author} is neither the id nor a key of an author"))
            .with_remedy(Remedy::ListAuthors)
    })?;
    let request = v1::ListAuthorEntriesRequest {
        author: owner.author,
        from_ms,
        to_ms: to_ms.unwrap_or(0),
        before_page: 0,
    };
    session
        .with_each_node(|| prove_once(session, &request))
        .await
}

/// Fails if the ledger had no authors' logs during the whole period.
async fn check_edition(session: &Session, to_ms: Option<u64>) -> Result<(), Failure> {
    let needed = AUTHOR_LOGS.first_edition();
    let edition = session.checkpoint().await?.header().rules_version;
    let detail = if AUTHOR_LOGS.is_in(edition) {
        let start: Option<v1::AuthorLogStart> =
            session.map_message(author_log::NAMESPACE, &[]).await?;
        let is_too_late =
            |start: &v1::AuthorLogStart| to_ms.is_some_and(|to_ms| to_ms <= start.timestamp_ms);
        let Some(start) = start.filter(is_too_late) else {
            return Ok(());
        };
        let time = ledger_time(start.timestamp_ms);
        format!("the ledger changed to that edition only at {time}, after the period")
    } else {
        format!("the ledger uses edition {edition}; its members have to upgrade it")
    };
    Err(Failure::refused(
        RejectReason::EditionTooEarly.short_name(),
        format!(
            "the proof of an author's entries needs edition {needed} of the rules, and {detail}"
        ),
    ))
}

async fn prove_once(
    session: &Session,
    request: &v1::ListAuthorEntriesRequest,
) -> Result<(v1::ProofFile, VerifiedAuthorEntries), Failure> {
    let mut proof = first_response(session, request).await?;
    let mut bytes = session.chain.bytes.len() + proof.encoded_len();
    let mut before_page = next_before_page(&proof.pages, request.from_ms);
    while before_page > 0 {
        let request = v1::ListAuthorEntriesRequest {
            before_page,
            ..request.clone()
        };
        let response = session.retry(ACTIVITY, async |channel| {
            ledger_client(channel)
                .list_author_entries(request.clone())
                .await
        });
        let response = response.await?.into_inner();
        bytes += response.encoded_len();
        check_size_of_list(bytes)?;
        proof.pages.extend(response.pages);
        let next = next_before_page(&proof.pages, request.from_ms);
        // The verifier then rejects the proof.
        if next >= before_page {
            break;
        }
        before_page = next;
    }
    let list = verify::author_entries(&session.chain, &proof);
    let list = list.map_err(|error| false_proof(session.node(), error))?;
    Ok((verify::author_entries_file(&session.chain, proof), list))
}

/// The proof with the newest pages. Only its checkpoint is verified.
async fn first_response(
    session: &Session,
    request: &v1::ListAuthorEntriesRequest,
) -> Result<v1::AuthorEntriesProof, Failure> {
    let min = session.min_tree_size().await?;
    let response = session.retry(ACTIVITY, async |channel| {
        let response = ledger_client(channel)
            .list_author_entries(request.clone())
            .await?;
        let proof = response.get_ref().proof.as_ref();
        min.check(proof.and_then(|proof| proof.checkpoint.as_ref()))?;
        Ok(response)
    });
    let mut proof = response.await?.into_inner().proof.unwrap_or_default();
    let is_requested = proof.author == request.author
        && proof.from_ms == request.from_ms
        && proof.to_ms == request.to_ms;
    if !is_requested {
        let node = session.node();
        let message = format!("{node} proved another author or period than the one requested");
        return Err(Failure::invalid_proof(message));
    }
    session
        .complete(&mut proof.epoch_changes, proof.checkpoint.as_ref())
        .await?;
    let checkpoint = verify::certified(
        &session.chain,
        &proof.epoch_changes,
        proof.checkpoint.as_ref(),
    );
    // A long list must not become stale while its other pages arrive.
    session.check_not_outdated(&checkpoint.map_err(|error| false_proof(session.node(), error))?)?;
    Ok(proof)
}
