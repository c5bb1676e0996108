//! Registrar and notary blind the applicants' identities, each with its own tag key.
//!
//! Each key is compared with the commitment in the rules before it is used, and never leaves its
//! machine. The registrar sends inner tags, and the notary returns the final tags. The files are
//! defined in `tag_files`.

use std::path::Path;

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_keys::Secret;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::LotteryStage;

use crate::lottery::applicants::Applicants;
use crate::lottery::files::tag_files::{self, LotteryRef, TagFileError};
use crate::lottery::files::tag_key::{Office, key_for};

/// As the registrar: writes the inner tags of a list to the file `out`, for the notary. Returns the
/// number of rows.
pub async fn inner(
    session: &Session,
    lottery_id: &Hash,
    applicants: &Applicants,
    registrar_tag_key: &Secret,
    out: &Path,
    progress: &dyn Progress,
) -> Result<usize, Failure> {
    let (of, lottery) = open_lottery(session, lottery_id).await?;
    let key = key_for(&lottery, Office::Registrar, registrar_tag_key)?;
    let cohort = applicants.read(&lottery, &key, progress)?;
    tag_files::write_inner(out, &of, cohort.inner_tags()).map_err(TagFileError::failure)?;
    Ok(cohort.len())
}

/// As the notary: converts the registrar's file `inner` to the tags of the roster, and writes them to
/// the file `out`. Returns the number of rows.
pub async fn outer(
    session: &Session,
    lottery_id: &Hash,
    inner: &Path,
    notary_tag_key: &Secret,
    out: &Path,
) -> Result<usize, Failure> {
    let (of, lottery) = open_lottery(session, lottery_id).await?;
    let key = key_for(&lottery, Office::Notary, notary_tag_key)?;
    let inner_tags = tag_files::read_inner(inner, &of).map_err(TagFileError::failure)?;
    let tags = tag_files::blind(&key, &inner_tags);
    tag_files::write_outer(out, &of, &inner_tags, &tags).map_err(TagFileError::failure)?;
    Ok(tags.len())
}

async fn open_lottery(session: &Session, id: &Hash) -> Result<(LotteryRef, Proven), Failure> {
    let lottery = Proven::read_in(session, id, LotteryStage::Open).await?;
    let of = LotteryRef {
        chain_id: session.chain.id,
        lottery_id: *id,
    };
    Ok((of, lottery))
}
