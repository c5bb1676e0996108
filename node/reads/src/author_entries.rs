//! All entries of an author in a period, with the proof that none is missing.

use cairn_ledger::data::map;
use cairn_ledger::edition::AUTHOR_LOGS;
use cairn_ledger::engine::author_entries::{earlier_pages, next_before_page, prove};
use cairn_ledger::runtime::{author_log, signers};
use cairn_proto::v1::{self, RejectReason};
use tonic::Code;

use crate::errors::{Failure, ReadError, invalid, not_reached};
use crate::request::hash;
use crate::view::CertifiedView;

/// The proof with the newest pages of the period, or the pages before `before_page`.
pub fn list_author_entries(
    view: &dyn CertifiedView,
    request: &v1::ListAuthorEntriesRequest,
) -> Result<v1::ListAuthorEntriesResponse, ReadError> {
    hash("author", &request.author)?;
    if (1..=request.from_ms).contains(&request.to_ms) {
        return Err(invalid("to_ms", "must be after from_ms").into());
    }
    if request.before_page > 0 {
        return later_response(view, request);
    }
    check_edition(view, request.to_ms)?;
    if signers::author(view.state(), &request.author)?.is_none() {
        return Err(invalid("author", "is not the id of an author").into());
    }
    let proof = v1::AuthorEntriesProof {
        checkpoint: Some(view.checkpoint()),
        epoch_changes: view.epoch_changes(view.header().epoch)?,
        ..prove(view.state(), &|key| view.prove_key(key), request)?
    };
    Ok(v1::ListAuthorEntriesResponse {
        next_before_page: next_before_page(&proof.pages, request.from_ms),
        proof: Some(proof),
        pages: Vec::new(),
    })
}

fn later_response(
    view: &dyn CertifiedView,
    request: &v1::ListAuthorEntriesRequest,
) -> Result<v1::ListAuthorEntriesResponse, ReadError> {
    let pages = earlier_pages(view.state(), request)?;
    if pages.is_empty() {
        // Either the number is from a node that is ahead of this one, or it is invalid.
        let page = request.before_page;
        let message = format!("in this node's certified view, the author's log has no page {page}");
        return Err(not_reached(message).into());
    }
    Ok(v1::ListAuthorEntriesResponse {
        next_before_page: next_before_page(&pages, request.from_ms),
        proof: None,
        pages,
    })
}

/// Fails if the ledger had no authors' logs during the whole period.
fn check_edition(view: &dyn CertifiedView, to_ms: u64) -> Result<(), ReadError> {
    let edition = view.header().rules_version;
    let start: Option<v1::AuthorLogStart> = map::message(view.state(), author_log::NAMESPACE, &[])?;
    let detail = match start {
        _ if !AUTHOR_LOGS.is_in(edition) => format!("the ledger uses edition {edition}"),
        Some(start) if (1..=start.timestamp_ms).contains(&to_ms) => {
            let time_ms = start.timestamp_ms;
            format!("the ledger changed to it at {time_ms}, which is not before to_ms")
        }
        _ => return Ok(()),
    };
    let needed = AUTHOR_LOGS.first_edition();
    let message = format!("the list of an author's entries needs edition {needed}, and {detail}");
    let reason = RejectReason::EditionTooEarly.short_name();
    Err(Failure::new(Code::FailedPrecondition, reason, message).into())
}
