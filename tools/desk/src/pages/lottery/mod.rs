//! Lotteries, one step at a time: what the office has to do next, and whom it waits for.
//!
//! The files of a lottery are in a folder of their own. A job reads only these files, so the desk can
//! continue it after a restart.
//!
//! - `rules`: the form that opens a lottery.
//! - `overview`, `panels`: the pages, and the forms that they offer at each stage.
//! - `about`: who could have chosen the result, attempts, and other draws.
//! - `choices`: the page of the choice of flats, and of hearings.
//! - `steps`, `drafts`, `jobs`: what a submitted form does, at once or in the background. `typed` reads its fields.
//! - `files`, `list`, `roles`: the office's files of a lottery, its list of applicants, and its keys.
//! - `public_list`: the columns that the public reads, and their preview.

pub mod about;
pub mod choices;
mod drafts;
pub mod files;
pub mod jobs;
mod list;
pub mod overview;
mod panels;
mod public_list;
mod roles;
pub mod rules;
pub mod steps;
mod typed;

use cairn_office::lottery::tag_files::Announced;

use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::folder::Upload;
use files::{Files, OUTER, RECEIVED, RETURNED};

/// Files the tags that another office made.
pub fn receive_tags(desk: &Desk, tags: &Announced, file: &Upload) -> Result<(), DeskError> {
    desk.jobs.ensure_idle(&jobs::job_key(&tags.lottery_id))?;
    let files = Files::of(desk, &tags.lottery_id)?;
    let name = if tags.is_inner { RECEIVED } else { RETURNED };
    files.remove(if tags.is_inner { &[OUTER] } else { &[] });
    Ok(files.move_in(file, name)?)
}
