//! Stores the files of tags that the registrar and the notary send each other.

use cairn_client::session::read_genesis;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::tag_files::{self, Announced, LotteryRef};

use super::jobs::job_key;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::exchange;
use crate::store::folder::Upload;
use crate::ui::messages::Messages;
use crate::workflows::lottery_files::files::{Files, INNER, OUTER, RECEIVED, RETURNED};
use crate::workflows::lottery_files::list::List;

/// Files the tags that have come through the nodes. While a job reads the old ones, they wait.
pub fn adopt_tags(desk: &Desk, id: &Hash) -> Result<(), DeskError> {
    if let Some((tags, file)) = exchange::arrived_tags(desk, id)
        && desk.jobs.ensure_idle(&job_key(id)).is_ok()
        && !file_tags(desk, &tags, &file)?
    {
        // The registrar has replaced or discarded that list meanwhile.
        let _ = std::fs::remove_file(&file.path);
    }
    Ok(())
}

/// Files the tags that another office has sent as a file.
pub fn receive_tags(desk: &Desk, tags: &Announced, file: &Upload) -> Result<(), DeskError> {
    desk.jobs.ensure_idle(&job_key(&tags.lottery_id))?;
    if file_tags(desk, tags, file)? {
        return Ok(());
    }
    Err(Messages::error(Messages::tags_are_of_other_list))
}

/// Returns false, and changes nothing, if the notary has made these tags for another list than the pending one.
fn file_tags(desk: &Desk, tags: &Announced, file: &Upload) -> Result<bool, DeskError> {
    let files = Files::of(desk, &tags.lottery_id)?;
    if tags.is_inner {
        files.remove(&[OUTER]);
        files.move_in(file, RECEIVED)?;
    } else {
        let inputs = List::pending(&files).map(|list| list.inputs());
        let Some(inputs) = inputs.filter(|inputs| files.is_current(INNER, inputs)) else {
            return Ok(false);
        };
        let lottery = LotteryRef {
            chain_id: read_genesis(&desk.folder.genesis())?.id,
            lottery_id: tags.lottery_id,
        };
        if !tag_files::is_response_to(&file.path, &files.path(INNER), &lottery)? {
            return Ok(false);
        }
        files.move_in(file, RETURNED)?;
        files.stamp(RETURNED, &inputs)?;
    }
    desk.jobs.clear_outcome(&job_key(&tags.lottery_id));
    Ok(true)
}
