//! Keeps every command from writing its result over one of its own inputs.
//!
//! Keys, receipts and similar files are also protected by their content, in `cairn_client::irreplaceable`.

use std::path::PathBuf;

use clap::ArgMatches;

use crate::exit::Failure;

/// The flags that name a result, besides `--out` and those that end with `-out`.
const OUTPUTS: [&str; 7] = [
    "for_audit",
    "links",
    "not_renewed",
    "paper",
    "png",
    "receipt",
    "svg",
];
/// The inputs that `--out` may update: an earlier checkpoint, a draft, and the codes of earlier runs.
const UPDATED: [&str; 3] = ["draft", "held", "issued"];

/// Fails if a result names the same file as an input, however the two paths are spelled.
pub fn check(matches: &ArgMatches) -> Result<(), Failure> {
    if let Some((_, inner)) = matches.subcommand() {
        return check(inner);
    }
    let mut files = Vec::new();
    for id in matches.ids().map(|id| id.as_str()) {
        let paths = matches.try_get_many::<PathBuf>(id).ok().flatten();
        let existing = paths.into_iter().flatten().filter(|path| path.is_file());
        files.extend(existing.filter_map(|path| Some((id, path.canonicalize().ok()?))));
    }
    for (output, path) in files.iter().filter(|(id, _)| is_output(id)) {
        let is_input = |id: &str| id != *output && !(*output == "out" && UPDATED.contains(&id));
        if let Some((input, _)) = files
            .iter()
            .find(|(id, other)| other == path && is_input(id))
        {
            return Err(Failure::usage(format!(
                "--{} would overwrite {}, which is also the argument \"{}\"; nothing was written: choose another file",
                output.replace('_', "-"),
                path.display(),
                input.replace('_', "-"),
            )));
        }
    }
    Ok(())
}

fn is_output(id: &str) -> bool {
    id == "out" || id.ends_with("_out") || OUTPUTS.contains(&id)
}
