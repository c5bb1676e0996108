//! Which code an appeal is about, as far as an authority's desk has found out.
//!
//! Nothing public names the code, but whoever knows a code can ask the map for its appeal. The desk
//! learns it when it files the appeal, by asking for each code of its own order, or from a scanned pass.
//! What it has learned is kept in `codes/appeals/`, in a file for each appeal.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::progress::Progress as _;
use cairn_files::own_file;
use cairn_ledger::hash::Hash;
use cairn_office::code::appeal::{self, Filed};

use super::tasks::Task;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::job_runner::Job;
use crate::store::folder::{self, Folder};

/// Codes that a search asks for before it reports its progress, and looks whether it is done.
const STEP: usize = 256;

/// The code of an appeal, if it is known.
pub fn known(folder: &Folder, appeal: &Hash) -> Option<Hash> {
    Hash::from_slice(&own_file::read(path(folder, appeal)).ok()?)
}

/// Notes the code of an appeal.
pub fn keep(folder: &Folder, appeal: &Hash, code: &Hash) -> Result<(), Failure> {
    folder::create(&folder.codes().join("appeals"))?;
    folder::write(&path(folder, appeal), code.as_bytes())
}

/// The last search among the codes of an appeal's order.
pub fn job(desk: &Desk, appeal: &Filed) -> Option<Arc<Job>> {
    desk.jobs.get(&job_key(&appeal.order_id))
}

/// Searches the codes of this desk's order for these appeals against it, unless that was tried. It is a
/// job, because a large order takes minutes.
pub async fn search(desk: &Desk, order_id: &[u8], appeals: &[&Filed]) -> Result<(), DeskError> {
    let mut wanted: BTreeSet<Hash> = appeals.iter().map(|appeal| appeal.id).collect();
    let (key, basis) = (job_key(order_id), format!("{wanted:?}"));
    if desk.jobs.current(&key, &basis).is_some() {
        return Ok(());
    }
    let mut tasks = Task::all(&desk.folder).into_iter();
    let Some(list) = tasks.find_map(|task| task.codes_of_order(&desk.folder, order_id)) else {
        return Ok(());
    };
    let codes: Vec<Hash> = list.codes.iter().map(|it| Hash(it.code)).collect();
    let (connector, folder, order_id) = (desk.connector()?, desk.folder.clone(), order_id.to_vec());
    let title = Bilingual::new("正在查找申诉人的健康码", "Looking for the appellant's code");
    let started = desk.jobs.start(&key, title, async move |job| {
        job.stamp(basis);
        let session = connector.connect().await?;
        for (at, some) in codes.chunks(STEP).enumerate() {
            job.at((at * STEP) as u64, codes.len() as u64);
            for (appeal, code) in appeal::among(&session, &order_id, some).await? {
                keep(&folder, &appeal, &code)?;
                wanted.remove(&appeal);
            }
            if wanted.is_empty() {
                break;
            }
        }
        Ok(Bilingual::new("", ""))
    });
    // Otherwise another request has just started it.
    if let Ok(job) = started {
        job.wait_briefly().await;
    }
    Ok(())
}

fn job_key(order_id: &[u8]) -> String {
    format!("codes/search/{}", hex::encode(order_id))
}

fn path(folder: &Folder, appeal: &Hash) -> PathBuf {
    folder.codes().join("appeals").join(appeal.to_string())
}
