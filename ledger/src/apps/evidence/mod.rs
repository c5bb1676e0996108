//! Evidence: records the hash of a document or recording, so that its existence and content can be
//! proven later.
//!
//! A record does not show who created the document, or whether the content is true.

use cairn_proto::v1::{self, RejectReason};

use crate::data::map;
use crate::edition;
use crate::encoding::{canonical, visible};
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::{Decided, RuleError, require, require_field};
use crate::runtime::rule::{AuthenticatedEntry, Kind, decoded, kind, no_approvals};

/// The map's namespace of evidence; the key is the document's hash.
pub const NAMESPACE: &str = "evidence";
/// Longest media type, title and custodian, in bytes.
const MAX_TEXT: usize = 200;

pub(crate) static KINDS: [Kind; 1] = [kind!(Evidence: Evidence, Public, about hash => record)
    .checking(|body| check_fields(&decoded(body)?))
    .not_run_at_admission()
    .erasable()
    .reading(|hash, _| vec![map::map_key(NAMESPACE, hash)])];

fn texts(evidence: &v1::Evidence) -> [&String; 3] {
    [&evidence.media_type, &evidence.title, &evidence.custodian]
}

fn check_fields(evidence: &v1::Evidence) -> Decided {
    require_field(evidence.hash.len() == 32, "hash: 32 bytes")?;
    require_field(
        texts(evidence).iter().all(|text| text.len() <= MAX_TEXT),
        format_args!("media_type, title, custodian: at most {MAX_TEXT} bytes"),
    )
}

fn record(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    evidence: v1::Evidence,
) -> Result<(), RuleError> {
    check_fields(&evidence)?;
    if edition::VISIBLE_EVIDENCE_TEXTS.is_in(ctx.edition) {
        require_field(
            !texts(&evidence)
                .iter()
                .any(|text| text.contains(visible::is_hidden)),
            "media_type, title, custodian: no control characters, line feeds, marks of direction or others \
             that are not seen",
        )?;
    }
    no_approvals(entry)?;
    require(
        ctx.map_get(NAMESPACE, &evidence.hash)?.is_none(),
        RejectReason::EvidenceExists,
    )?;

    let state = v1::EvidenceState {
        leaf_index: ctx.leaf_index,
        timestamp_ms: ctx.timestamp_ms,
        author: entry.author.clone(),
    };
    ctx.map_put(NAMESPACE, &evidence.hash, canonical::encode(&state));
    Ok(())
}

#[cfg(test)]
mod tests;
