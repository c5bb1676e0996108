//! Corrects a frozen roster during its notice period: the notary removes rows and opens the roster
//! again, and a second institution signs the draft.
//!
//! The registrar then registers the corrected list (`register`), and freezes the roster again. The
//! rules decide whether a correction is accepted.

use std::path::{Path, PathBuf};

use cairn_admin::entries;
use cairn_audit::lottery::state::Proven;
use cairn_client::drafts;
use cairn_client::evidence::{self, document_hash};
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::apps::lottery::rows::{RowName, takes_part};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};

use crate::lottery::row_name::serials_in;

/// A correction to draft.
#[derive(Debug)]
pub struct Correction {
    /// The lottery's id.
    pub lottery_id: Hash,
    /// The people who no longer take part.
    pub rows: Vec<RowName>,
    /// The document with the reasons; only its hash is recorded.
    pub document: PathBuf,
}

/// A correction that was drafted.
#[derive(Debug)]
pub struct Drafted {
    /// The lottery before the correction.
    pub lottery: Proven,
    /// Serials of the rows that it removes, ascending.
    pub removed: Vec<u64>,
    /// BLAKE3 hash of the document.
    pub document_hash: Hash,
}

/// Writes the draft of a correction, signed by the notary, to the file `out`.
pub async fn propose(
    session: &Session,
    notary: &dyn Signer,
    what: &Correction,
    out: &Path,
) -> Result<Drafted, Failure> {
    let lottery = Proven::read(session, &what.lottery_id).await?;
    let document_hash = document_hash(&what.document)?;
    let correction = proposal(&lottery, &what.rows, document_hash)?;
    let body = canonical::encode(&correction);
    let draft = entries::propose(session, EntryKind::RosterCorrection, body, notary).await?;
    evidence::before_hash(session, &draft, &document_hash, notary).await?;
    drafts::write_new(out, &draft)?;
    Ok(Drafted {
        lottery,
        removed: correction.removed,
        document_hash,
    })
}

/// What [`propose`] would sign.
pub fn proposal(
    lottery: &Proven,
    rows: &[RowName],
    document_hash: Hash,
) -> Result<v1::RosterCorrection, Failure> {
    Ok(v1::RosterCorrection {
        lottery_id: lottery.id.to_bytes(),
        attempt: lottery.state.attempt,
        removed: distinct(&lottery.state, serials_in(lottery, rows)?)?,
        document_hash: document_hash.to_bytes(),
    })
}

/// These rows, ascending. Fails if one of them takes no part any more.
fn distinct(lottery: &v1::LotteryState, mut serials: Vec<u64>) -> Result<Vec<u64>, Failure> {
    serials.sort_unstable();
    serials.dedup();
    let mut rows = serials.iter().copied();
    match rows.find(|serial| !takes_part(lottery, *serial)) {
        None => Ok(serials),
        Some(serial) => {
            let row = RowName::of(lottery, serial);
            Err(Failure::failed(format!("{row} was removed before"))
                .in_chinese(format!("编号 {} 此前已经移除。", row.value())))
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn everybody_is_removed_once() {
        let lottery = v1::LotteryState {
            rows: 20,
            removed: vec![4],
            rules: Some(v1::LotteryOpen {
                first_number: 1,
                ..Default::default()
            }),
            ..Default::default()
        };
        let rows = distinct(&lottery, vec![17, 0, 17, 19]).unwrap();
        assert_eq!(rows, [0, 17, 19]);
        let error = distinct(&lottery, vec![1, 4]).unwrap_err().to_string();
        assert_eq!(error, "number 5 was removed before");
    }
}
