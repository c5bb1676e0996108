//! The job that carries out a task.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use cairn_client::cause::Cause;
use cairn_client::drafts;
use cairn_client::failure::Failure;
use cairn_client::ids::parse_hash;
use cairn_client::language::Bilingual;
use cairn_client::text::count;
use cairn_ledger::engine::kinds::default_visibility;
use cairn_ledger::hash::Hash;
use cairn_office::code::codes_file;
use cairn_office::code::issue::{self, HolderNames, Issue, People};
use cairn_office::code::order::{self, Approval, Order, Signers, changed_since};
use cairn_office::code::renew::Renew;
use cairn_proto::v1::EntryKind;

use super::{ApprovalStage, Task, authority};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::exchange;
use crate::job_runner::Job;
use crate::store::draft_store::{self, StoredDraft};
use crate::store::folder::Folder;
use crate::store::keys::Passphrases;
use crate::workflows::codes::renewal_job;

/// Begins or continues a task.
pub async fn start(
    desk: &Arc<Desk>,
    task: Task,
    passphrases: Passphrases,
) -> Result<(), DeskError> {
    // A running job writes the task, too.
    desk.jobs.ensure_idle(&task.job_key())?;
    task.write(&desk.folder)?;
    let ours = desk.clone();
    let title = match task.order {
        Some(_) => Bilingual::new("正在改变状态", "Changing the status"),
        None if task.renew_until_ms.is_some() => Bilingual::new("正在续期", "Renewing the codes"),
        None => Bilingual::new("正在发放健康码", "Issuing the codes"),
    };
    let job = desk.jobs.start(&task.job_key(), title, async move |job| {
        run(&ours, task, &passphrases, &job).await
    })?;
    job.wait_briefly().await;
    Ok(())
}

async fn run(
    desk: &Desk,
    mut task: Task,
    passphrases: &Passphrases,
    job: &Job,
) -> Result<Bilingual, DeskError> {
    let mut session = desk.connect().await?;
    // An order is urgent, and the ledger checks the states that it has read.
    if task.issue.is_none() && task.renew_until_ms.is_none() {
        session = session.at_any_age();
    }
    let signer = authority(desk, &session).await?.key.signer(passphrases)?;
    let done = if let Some(new) = &task.issue {
        let people = if task.has_list {
            let mut holders = codes_file::holders(&task.list(&desk.folder), &new.column)?;
            let left_out = task.lines_without_code(&desk.folder)?;
            holders.retain(|(line, _)| !left_out.contains(line));
            People::Holders(holders)
        } else {
            People::Unnamed(new.count)
        };
        let what = Issue {
            region: task.region.clone(),
            people,
            // The review has compared them, and the task keeps its list.
            names: HolderNames::default(),
            valid_days: new.days,
            out: task.codes(&desk.folder),
            visibility: default_visibility(EntryKind::CodeIssue),
            // The review has left out those who have a code, unless the clerk ticked them.
            issued: Vec::new(),
            second_codes: true,
        };
        let issued = issue::issue(&session, &signer, what, job).await?;
        let codes = count(issued.codes);
        Bilingual::new(
            format!("已发放 {codes} 个健康码。新码从绿色开始。"),
            format!("{codes} codes are issued. New codes begin as green."),
        )
    } else if let Some(until_ms) = task.renew_until_ms {
        let what = Renew {
            region: task.region.clone(),
            codes: task.listed(&desk.folder)?,
            valid_until_ms: until_ms,
            visibility: default_visibility(EntryKind::CodeIssue),
        };
        let held_back = task.held_back_file(&desk.folder);
        renewal_job::run(
            &session,
            &signer,
            what,
            (task.list(&desk.folder), &held_back),
            job,
        )
        .await?
    } else {
        let Some(what) = task.to_order(&desk.folder)? else {
            return Err(DeskError::message(
                "找不到这项工作。",
                "There is no such task.",
            ));
        };
        let draft = task.own_draft(&desk.folder);
        if task.approval(&desk.folder, &session).await? == Some(ApprovalStage::Expired) {
            // The step signs the order anew, and needs the place for its new draft.
            let _ = fs::remove_file(&draft);
            task.draft.clear();
            task.write(&desk.folder)?;
        }
        task.import_approval(&desk.folder, &draft)?;
        let signers = Signers {
            authority: signer,
            approval: Approval::Draft(draft.clone()),
        };
        match order::order(&session, &signers, &what, job).await {
            Err(failure) if matches!(failure.cause(), Some(Cause::Awaited(_))) => {
                let entry = drafts::read(&draft)?;
                let name = format!("{}.draft", desk.messages().order_status());
                let id = draft_store::save(&desk.folder, &session.chain.id, entry, &name)?;
                draft_store::update_meta(&desk.folder, &id, |meta| {
                    meta.answers = task.answers.clone()
                })?;
                task.draft = id.to_string();
                task.write(&desk.folder)?;
                exchange::send(desk, &session, &*signers.authority).await;
                return Ok(Bilingual::new("", ""));
            }
            Err(failure) if failure.refused_for().is_some() => {
                let changed = changed_since(&session, &task.resume_file(&desk.folder)).await?;
                if changed.is_empty() {
                    return Err(failure.into());
                }
                let changed = BTreeSet::from_iter(changed);
                let listed = what
                    .codes
                    .codes
                    .iter()
                    .filter(|it| changed.contains(&it.code));
                task.changed_lines = listed.map(|it| it.line).collect();
                task.write(&desk.folder)?;
                // The page names them.
                return Ok(Bilingual::new("", ""));
            }
            report => {
                let ordered = report?.ordered.ok_or_else(DeskError::unknown_step)?;
                task.finish_order(&ordered.id, ordered.outcome.changed)
            }
        }
    };
    task.done = (done.zh.clone(), done.en.clone());
    task.write(&desk.folder)?;
    Ok(done)
}

impl Task {
    /// The order, as the office gives it.
    pub fn to_order(&self, folder: &Folder) -> Result<Option<Order>, Failure> {
        let Some(new) = &self.order else {
            return Ok(None);
        };
        let mut list = self.listed(folder)?;
        list.codes
            .retain(|it| !self.reviewed.left_out.contains(&hex::encode(it.code)));
        Ok(Some(Order {
            receipt: Some(self.resume_file(folder)),
            // The list now has only those whom the review has included.
            ease: true,
            reviewed: Some(parse_hash(&self.reviewed.root).unwrap_or_default()),
            ..new.for_codes(&self.region, list)
        }))
    }

    /// Takes the signatures of the draft in the inbox, if it came back with more.
    #[expect(clippy::disallowed_methods, reason = "the desk's folder is locked")]
    fn import_approval(&self, folder: &Folder, draft: &Path) -> Result<(), Failure> {
        let Some(id) = parse_hash(&self.draft)
            .ok()
            .filter(|id: &Hash| id.0 != [0; 32])
        else {
            return Ok(());
        };
        match StoredDraft::read(folder, &id) {
            Ok(item) => drafts::write(draft, &item.entry),
            // Somebody removed it from the inbox: the order's own copy is still here.
            Err(_) => Ok(()),
        }
    }
}
