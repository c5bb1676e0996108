//! Writes a command's result to a file that the user has named.

use std::io::Write as _;
use std::path::Path;

use cairn_client::file::FileKind;
use cairn_client::{file, private_file};

use crate::exit::Failure;
use crate::output;

/// Writes the file. If the content `is_restricted`, only its owner can read it, and a note says so.
#[expect(
    clippy::disallowed_methods,
    reason = "a result, which does not depend on the old content"
)]
pub fn write(path: &Path, bytes: &[u8], is_restricted: bool) -> Result<(), Failure> {
    if !is_restricted {
        return file::write(path, bytes);
    }
    let name = path.display();
    if file::is_stream(path) {
        return file::write(path, bytes);
    }
    // A link stays, and its target is replaced. Only a target that exists can be found.
    if path.is_symlink() && !path.exists() {
        file::write(path, &[])?;
    }
    let target = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    private_file::write(&target, |out| out.write_all(bytes))
        .map_err(|error| Failure::failed(format!("{name}: {error}")))?;
    output::note(format_args!(
        "note: {name} contains restricted data, so only you can read it; an erasure on the ledger \
         does not delete this copy"
    ));
    Ok(())
}

/// The content of the file that raw bytes would replace. `None`: there is no such file, or it is empty.
pub fn replaced_content(path: &Path) -> Result<Option<Vec<u8>>, Failure> {
    if !path.is_file() || file::is_stream(path) {
        return Ok(None);
    }
    Ok(Some(file::read(path, FileKind::Entry)?).filter(|old| !old.is_empty()))
}
