//! The steps that choose or discard a list, or change how it is read. None of them changes a registered list.

use std::sync::Arc;

use cairn_audit::lottery::state::Proven;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, LotteryStage};

use super::jobs::{self, JobKind, job_key};
use super::lock;
use crate::desk::Desk;
use crate::error::{AtField as _, DeskError};
use crate::job_runner::Job;
use crate::store::folder::Upload;
use crate::store::keys::Passphrases;
use crate::ui::form::ListField;
use crate::ui::messages::Messages;
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::comparison::DIFFERENCES;
use crate::workflows::lottery_files::files::{Files, OPEN_RECEIPTS, RECEIPTS};
use crate::workflows::lottery_files::kept_lists::RegisteredList;
use crate::workflows::lottery_files::list::{ColumnChoice, List};

/// A step with a list of applicants.
#[derive(Debug)]
pub enum ListStep<'a> {
    /// The registrar chooses a list, which becomes the pending one.
    Upload(&'a Upload),
    /// The registrar chooses the columns.
    Columns(ColumnChoice),
    /// The registrar confirms that doubtful lines are people.
    Confirm,
    /// The registrar checks the pending list again, after a further correction.
    Recheck,
    /// The registrar deletes the pending list, which has this hash.
    Discard(&'a str),
    /// The pending list with this hash, which agrees with the locked roster, replaces a registered list that is lost.
    Restore(&'a str),
    /// The notary chooses the registrar's list and receipts.
    UploadCompared {
        /// The registrar's list.
        list: &'a Upload,
        /// The receipts without secrets.
        receipts: &'a Upload,
    },
    /// The notary chooses the columns, and compares the rows.
    Compare(ColumnChoice),
}

/// Takes the step. Returns the job that reads the list, if enough is known about the list.
pub async fn take(
    desk: &Arc<Desk>,
    id: &Hash,
    step: ListStep<'_>,
    passphrases: Passphrases,
) -> Result<Option<Arc<Job>>, DeskError> {
    // No lock of the roster may be drafted while a list becomes pending.
    let _drafting = desk.drafting.lock().await;
    // Running jobs read the pending list, too.
    desk.jobs.ensure_idle(&job_key(id))?;
    let session = desk.session().await?;
    let lottery = Proven::read(&session, id).await?;
    let tiers = &lottery.rules()?.tiers;
    let files = Files::of(desk, id)?;
    desk.jobs.clear_outcome(&job_key(id));
    let next = match step {
        ListStep::Upload(upload) => choose(desk, &session, &lottery, upload)
            .await?
            .then_some(JobKind::Check),
        ListStep::Recheck => Some(JobKind::Check),
        ListStep::Confirm => {
            let mut list = pending(&files)?;
            list.confirmed.append(&mut list.doubtful);
            list.save_pending(&files)?;
            Some(JobKind::Check)
        }
        ListStep::Columns(choice) => {
            choose_columns(&files, choice, tiers)?.then_some(JobKind::Check)
        }
        ListStep::Compare(choice) => {
            choose_columns(&files.compared(), choice, tiers)?.then_some(JobKind::Compare)
        }
        ListStep::Discard(hash) => {
            let list = shown_list(&files, hash)?;
            if !list.can_be_discarded(&lottery.state) {
                return Err(Messages::error(Messages::registration_is_unfinished));
            }
            list.discard(&files)?;
            None
        }
        ListStep::Restore(hash) => {
            let list = shown_list(&files, hash)?;
            if !can_restore(&files, &list, &lottery) {
                return Err(Messages::error(Messages::list_cannot_be_restored));
            }
            list.make_registered(&files, lottery.state.corrections.len())?;
            None
        }
        ListStep::UploadCompared { list, receipts } => {
            choose_compared(&files.compared(), &lottery, list, receipts)?
                .then_some(JobKind::Compare)
        }
    };
    next.map(|kind| jobs::start(desk, *id, kind, passphrases))
        .transpose()
}

/// Fails unless the pending list is valid, and the registrar has confirmed the lines that share a person.
pub fn expect_ready_for_notary(files: &Files, confirms_shared: bool) -> Result<(), DeskError> {
    let list = pending(files)?;
    if !list.is_valid() {
        return Err(Messages::error(Messages::list_is_not_checked));
    }
    if !list.shared.is_empty() && !confirms_shared {
        return Err(Messages::error(Messages::household_may_be_twice).at("shared"));
    }
    Ok(())
}

/// Makes the chosen file the pending list. Returns whether somebody has chosen its columns before.
async fn choose(
    desk: &Desk,
    session: &Session,
    lottery: &Proven,
    upload: &Upload,
) -> Result<bool, DeskError> {
    let files = Files::of(desk, &lottery.id)?;
    let tiers = &lottery.rules()?.tiers;
    let registered = RegisteredList::read(&files).map(|registered| registered.list().clone());
    let pending = List::pending(&files);
    let before = pending.clone().filter(List::was_checked);
    let before = before.or_else(|| registered.clone()).unwrap_or_default();
    let list = List::from_upload(upload, &before, tiers.len()).at(ListField::Applicants.name())?;
    if lottery.state.stage() == LotteryStage::Open {
        // First, so that no crash leaves a pending list beside a lock that others may sign.
        lock::withdraw_drafts(desk, session, &lottery.id).await?;
    } else if !lacks_registered_list(&files) {
        if pending.is_none() {
            return Err(Messages::error(Messages::list_is_locked_already));
        }
    } else if registered.is_some_and(|registered| registered.hash == list.hash) {
        // This is the very file that was lost.
        list.keep_file(&files, upload)?;
        pending.map_or(Ok(()), |pending| pending.discard(&files))?;
        return Ok(false);
    }
    let list = list.make_pending(&files, upload)?;
    let columns = |list: &List| [&list.identity, &list.tier, &list.tickets].map(String::clone);
    Ok(
        before.was_checked()
            && columns(&list) == columns(&before)
            && list.unclear(tiers).is_empty(),
    )
}

/// Keeps the files for the notary's comparison. Returns whether the list's columns are clear.
fn choose_compared(
    files: &Files,
    lottery: &Proven,
    upload: &Upload,
    receipts: &Upload,
) -> Result<bool, DeskError> {
    let tiers = &lottery.rules()?.tiers;
    let state = &lottery.state;
    let before = List::pending(files).unwrap_or_default();
    let list = List::from_upload(upload, &before, tiers.len()).at(ListField::Applicants.name())?;
    files.create()?;
    // The result is also about the receipts, which can change without the list.
    files.withdraw(DIFFERENCES);
    let list = list.make_pending(files, upload)?;
    files.move_in(receipts, OPEN_RECEIPTS)?;
    files.stamp(OPEN_RECEIPTS, &Basis::Roster.inputs(state))?;
    // A wrong guess cannot pass unnoticed: the comparison would fail.
    let has_tiers = tiers.len() == 1 || !list.tier.is_empty() && list.unclear(tiers).is_empty();
    let has_tickets = !list.tickets.is_empty() || state.tickets <= state.rows;
    Ok(!list.identity.is_empty() && has_tiers && has_tickets)
}

/// Stores the choice of columns. Returns whether the list can be read with it.
fn choose_columns(
    files: &Files,
    choice: ColumnChoice,
    tiers: &[v1::Tier],
) -> Result<bool, DeskError> {
    let mut list = pending(files)?;
    let is_unclear = list.choose(files, choice, tiers);
    list.save_pending(files)?;
    Ok(!is_unclear)
}

fn pending(files: &Files) -> Result<List, DeskError> {
    List::pending(files).ok_or_else(|| Messages::error(Messages::no_pending_list))
}

/// The pending list, if it is the one that the person has seen.
fn shown_list(files: &Files, hash: &str) -> Result<List, DeskError> {
    let list = pending(files)?;
    if list.hash != hash {
        return Err(Messages::error(Messages::pending_list_has_changed));
    }
    Ok(list)
}

/// Whether this desk has registered people, and no longer has their list.
pub fn lacks_registered_list(files: &Files) -> bool {
    files.has(RECEIPTS) && RegisteredList::usable(files).is_none()
}

/// Whether the pending list can take the place of a registered list that is lost.
pub fn can_restore(files: &Files, list: &List, lottery: &Proven) -> bool {
    lacks_registered_list(files) && agrees(list, lottery)
}

/// Whether the list has exactly the people who take part.
pub fn agrees(list: &List, lottery: &Proven) -> bool {
    list.is_valid()
        && list.checked_after == lottery.state.corrections.len()
        && list.added.as_ref().is_some_and(|added| added.count == 0)
}
