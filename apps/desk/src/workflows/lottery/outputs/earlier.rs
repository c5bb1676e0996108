//! The files for people that release 0.1.4 and earlier have made. Their only recorded input is the ledger's state.

use std::io::Read as _;
use std::path::Path;

use cairn_client::failure::Failure;
use cairn_files::own_file;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::receipt_sheet::Stack;

use super::output::{Output, Sources};
use crate::desk::Desk;
use crate::store::inputs::Inputs;

/// A file that has the address of the web UI has it within so many bytes.
const SEARCHED_BYTES: u64 = 1 << 20;

/// Records the present list, keys and address as the further inputs of these files. A file that contains another
/// address stays outdated. So does a list of links, which may have been made from a list that was never registered.
pub fn complete_inputs(desk: &Desk, id: &Hash) -> Result<(), Failure> {
    let sources = Sources::read(desk, id)?;
    let made = |output: Output| sources.files.path(output.name());
    for output in Output::FILES.into_iter().chain([Output::Receipts]) {
        let path = made(output);
        let Some(of_ledger) = Inputs::of_file(&path).filter(|inputs| inputs.count() == 1) else {
            continue;
        };
        let with_address = match output {
            Output::Links => None,
            Output::Receipts => first_sheets(&path),
            _ if Output::REPORT.contains(&output) => Some(made(Output::Report)),
            _ => Some(path.clone()),
        };
        let has_address =
            || with_address.is_some_and(|file| contains(&file, sources.page.trim_end_matches('/')));
        if !output.has_page() || has_address() {
            sources.add_to(of_ledger, output).record(&path)?;
        } else {
            // Without a record, a later start does not take it for current either.
            sources.files.withdraw(output.name());
        }
    }
    Ok(())
}

fn first_sheets(receipts: &Path) -> Option<std::path::PathBuf> {
    let (_, path) = Stack::files(receipts).ok()?.into_iter().next()?;
    Some(path)
}

/// Whether the file has this address, and not only a longer one that begins with it.
fn contains(path: &Path, address: &str) -> bool {
    let mut beginning = Vec::new();
    let read =
        own_file::open(path).and_then(|file| file.take(SEARCHED_BYTES).read_to_end(&mut beginning));
    let text = String::from_utf8_lossy(&beginning);
    let ends_with = |rest: &str| text.contains(&format!("{address}{rest}"));
    read.is_ok() && (address.is_empty() || ["/#", "#", "<", "/<"].into_iter().any(ends_with))
}
