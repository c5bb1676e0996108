//! Keeps every command from writing its result over a file that it reads and that nobody can make again.

use std::path::Path;

use clap::ArgMatches;

use crate::exit::Failure;

/// Flags that name such files, besides those of keys. Drafts, checkpoints and trust files may be updated in place.
const PROTECTED: [&str; 5] = ["csv", "units", "receipts", "holders", "document"];

/// Fails if an output names the same file as a protected flag, however the two paths are spelled.
pub fn check(matches: &ArgMatches) -> Result<(), Failure> {
    if let Some((_, inner)) = matches.subcommand() {
        return check(inner);
    }
    let files = |id: &str| {
        let values = matches.try_get_raw(id).ok().flatten().into_iter().flatten();
        let files = values.filter_map(|value| Path::new(value).canonicalize().ok());
        files.collect::<Vec<_>>()
    };
    let is_protected = |id: &&str| PROTECTED.contains(id) || id.ends_with("key");
    for flag in ["out", "restricted_out", "value_out"] {
        let Some(out) = files(flag).pop() else {
            continue;
        };
        let mut inputs = matches.ids().map(|id| id.as_str()).filter(is_protected);
        if let Some(id) = inputs.find(|id| files(id).contains(&out)) {
            return Err(Failure::Usage(format!(
                "--{} would overwrite {}, which is the input \"{}\"; nothing was written: name another file",
                flag.replace('_', "-"),
                out.display(),
                id.replace('_', "-"),
            )));
        }
    }
    Ok(())
}
