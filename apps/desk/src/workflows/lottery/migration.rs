//! Converts what release 0.1.4 and earlier have stored about a lottery's lists.
//!
//! Those releases kept one list, as the files `list` and `list.json`. A newly chosen list replaced the registered one.
//! Such a list becomes pending, and the page then asks for the registered list.
//!
//! `list.json` is removed last, so a migration that was interrupted is repeated at the next start.

use cairn_client::failure::Failure;
use serde::Deserialize;

use super::jobs;
use super::outputs;
use crate::desk::Desk;
use crate::store::documents;
use crate::store::folder::Upload;
use crate::store::inputs::Inputs;
use crate::workflows::lottery_files::comparison::DIFFERENCES;
use crate::workflows::lottery_files::files::Files;
use crate::workflows::lottery_files::kept_lists::OF_PENDING;
use crate::workflows::lottery_files::list::List;

const LIST: &str = "list";
const ABOUT: &str = "list.json";

/// The content of [`ABOUT`].
#[derive(Deserialize)]
struct EarlierList {
    #[serde(flatten)]
    list: List,
    /// The number of corrections of the roster when a list was last registered.
    registered: Option<usize>,
    /// Whether this list was chosen after that.
    #[serde(default)]
    is_new: bool,
}

/// Converts the files of all lotteries. No job may run yet.
pub fn run(desk: &Desk) -> Result<(), Failure> {
    for id in Files::ids(desk) {
        let files = Files::of(desk, &id)?;
        convert(&files)?;
        convert(&files.compared())?;
        outputs::complete_inputs(desk, &id)?;
    }
    Ok(())
}

fn convert(files: &Files) -> Result<(), Failure> {
    let Some(EarlierList {
        mut list,
        registered,
        is_new,
    }) = files.read_json(ABOUT)
    else {
        return Ok(());
    };
    // Otherwise an interrupted migration has moved it already.
    if files.has(LIST) {
        let file = Upload::new(list.name.clone(), files.path(LIST));
        list.hash = documents::hash_of(&file.path)?.to_string();
        list.is_being_registered = jobs::was_registering(files);
        match registered.filter(|_| !is_new && !list.is_being_registered) {
            Some(corrections) => list.clone().make_registered(files, corrections)?,
            None => keep_pending(files, &list)?,
        }
        list.keep_file(files, &file)?;
    }
    files.remove(&[ABOUT]);
    Ok(())
}

/// Stores the list as pending, and as the input of the files that were made from it.
fn keep_pending(files: &Files, list: &List) -> Result<(), Failure> {
    list.save_pending(files)?;
    for name in OF_PENDING.into_iter().filter(|name| files.has(name)) {
        files.stamp(name, &list.inputs())?;
    }
    match Inputs::of_file(&files.path(DIFFERENCES)) {
        Some(of_ledger) if of_ledger.count() == 1 => {
            files.stamp(DIFFERENCES, &of_ledger.and(list.content()))
        }
        _ => Ok(()),
    }
}
