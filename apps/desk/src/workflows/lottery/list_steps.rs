//! The steps that choose or discard a list, or change how it is read. None of them changes a registered list.

use std::sync::Arc;

use cairn_audit::lottery::state::Proven;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::tag_files;
use cairn_proto::v1::LotteryStage;

use super::jobs::{self, JobKind, job_key};
use super::lock;
use crate::desk::Desk;
use crate::error::{AtField as _, DeskError};
use crate::job_runner::Job;
use crate::pages::lottery::left_out;
use crate::store::folder::Upload;
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::comparison::DIFFERENCES;
use crate::workflows::lottery_files::files::{Files, OPEN_RECEIPTS};
use crate::workflows::lottery_files::kept_lists::RegisteredList;
use crate::workflows::lottery_files::list::List;

/// A step with a list of applicants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ListStep {
    /// The registrar chooses a list, which becomes the pending one.
    Upload,
    /// The registrar chooses the columns.
    Columns,
    /// The registrar confirms that doubtful lines are people.
    Confirm,
    /// The registrar checks the pending list again, after a further correction.
    Recheck,
    /// The registrar deletes the pending list.
    Discard,
    /// The pending list, which agrees with the locked roster, replaces a registered list that is lost.
    Restore,
    /// The notary chooses the registrar's list and receipts.
    UploadCompared,
    /// The notary chooses the columns, and compares the rows.
    Compare,
}

/// Takes the step. Returns the job that reads the list, if enough is known about the list.
pub async fn take(
    desk: &Arc<Desk>,
    id: &Hash,
    step: ListStep,
    form: &Form,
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
        ListStep::Upload => choose(desk, &session, &lottery, form)
            .await?
            .then_some(JobKind::Check),
        ListStep::Recheck => Some(JobKind::Check),
        ListStep::Confirm => {
            let mut list = pending(&files)?;
            list.confirmed.append(&mut list.doubtful);
            list.save_pending(&files)?;
            Some(JobKind::Check)
        }
        ListStep::Columns | ListStep::Compare => {
            let (files, job) = match step {
                ListStep::Compare => (files.compared(), JobKind::Compare),
                _ => (files, JobKind::Check),
            };
            let mut list = pending(&files)?;
            let is_unclear = list.choose(&files, form, tiers);
            list.save_pending(&files)?;
            (!is_unclear).then_some(job)
        }
        ListStep::Discard => {
            let list = shown_list(&files, form)?;
            if !list.can_be_discarded(&lottery.state) {
                return Err(Messages::error(Messages::registration_is_unfinished));
            }
            list.discard(&files)?;
            None
        }
        ListStep::Restore => {
            let list = shown_list(&files, form)?;
            if !left_out::can_restore(&files, &list, &lottery) {
                return Err(Messages::error(Messages::list_cannot_be_restored));
            }
            list.make_registered(&files, lottery.state.corrections.len())?;
            None
        }
        ListStep::UploadCompared => {
            choose_compared(&files.compared(), &lottery, form)?.then_some(JobKind::Compare)
        }
    };
    next.map(|kind| jobs::start(desk, *id, kind, form.passphrases()))
        .transpose()
}

/// Fails unless the pending list is valid, and the registrar has confirmed the lines that share a person.
pub fn expect_ready_for_notary(files: &Files, form: &Form) -> Result<(), DeskError> {
    let list = pending(files)?;
    if !list.is_valid() {
        return Err(Messages::error(Messages::list_is_not_checked));
    }
    if !list.shared.is_empty() && !form.is_set("shared") {
        return Err(Messages::error(Messages::household_may_be_twice).at("shared"));
    }
    Ok(())
}

/// Makes the chosen file the pending list. Returns whether somebody has chosen its columns before.
async fn choose(
    desk: &Desk,
    session: &Session,
    lottery: &Proven,
    form: &Form,
) -> Result<bool, DeskError> {
    let files = Files::of(desk, &lottery.id)?;
    let tiers = &lottery.rules()?.tiers;
    let upload = chosen_file(form)?;
    let registered = RegisteredList::read(&files).map(|registered| registered.list().clone());
    let pending = List::pending(&files);
    let before = pending.clone().filter(List::was_checked);
    let before = before.or_else(|| registered.clone()).unwrap_or_default();
    let list = List::from_upload(upload, &before, tiers.len()).at(ListField::Applicants.name())?;
    if lottery.state.stage() == LotteryStage::Open {
        // First, so that no crash leaves a pending list beside a lock that others may sign.
        lock::withdraw_drafts(desk, session, &lottery.id).await?;
    } else if !left_out::lacks_registered_list(&files) {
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
fn choose_compared(files: &Files, lottery: &Proven, form: &Form) -> Result<bool, DeskError> {
    let tiers = &lottery.rules()?.tiers;
    let state = &lottery.state;
    let upload = chosen_file(form)?;
    let receipts = form.file("receipts")?;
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

fn chosen_file(form: &Form) -> Result<&Upload, DeskError> {
    let field = ListField::Applicants.name();
    let upload = form.file(field)?;
    if tag_files::announced(&upload.path).is_some() {
        return Err(Messages::error(Messages::tags_are_no_list).at(field));
    }
    Ok(upload)
}

fn pending(files: &Files) -> Result<List, DeskError> {
    List::pending(files).ok_or_else(|| Messages::error(Messages::no_pending_list))
}

/// The pending list, if it is the one that the form's page has shown.
fn shown_list(files: &Files, form: &Form) -> Result<List, DeskError> {
    let list = pending(files)?;
    if list.hash != form.text("hash") {
        return Err(Messages::error(Messages::pending_list_has_changed));
    }
    Ok(list)
}
