//! Keeps every command from writing its result over a file that it reads and that nobody can make again.

use std::path::Path;

use clap::ArgMatches;

use crate::exit::Failure;

/// Flags that name such files, besides those of keys. Drafts, checkpoints and trust files may be updated in place.
const PROTECTED: [&str; 5] = ["csv", "units", "receipts", "holders", "document"];

/// Fails if `--out` names the same file as a protected flag, however the two paths are spelled.
pub fn check(matches: &ArgMatches) -> Result<(), Failure> {
    if let Some((_, inner)) = matches.subcommand() {
        return check(inner);
    }
    let files = |id: &str| {
        let values = matches.try_get_raw(id).ok().flatten().into_iter().flatten();
        let files = values.filter_map(|value| Path::new(value).canonicalize().ok());
        files.collect::<Vec<_>>()
    };
    let Some(out) = files("out").pop() else {
        return Ok(());
    };
    let mut ids = matches.ids().map(|id| id.as_str());
    let is_protected = |id: &str| PROTECTED.contains(&id) || id.ends_with("key");
    match ids.find(|id| is_protected(id) && files(id).contains(&out)) {
        None => Ok(()),
        Some(id) => Err(Failure::Usage(format!(
            "--out would overwrite {}, which is the input \"{}\"; nothing was written: name another file",
            out.display(),
            id.replace('_', "-"),
        ))),
    }
}
