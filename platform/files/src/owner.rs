//! Keeps a command from leaving files that their user can no longer use.
//!
//! A program that works in a folder or a database calls [`check`] before it opens anything there. One that
//! replaces a single file calls [`keep`]. On Windows, files inherit their folder's rights, so both do nothing.

use std::fs::File;
use std::io::{Error, ErrorKind, Result};
use std::path::Path;

use crate::system;

/// Fails if another user could not use what this process creates at, in or beside `path`.
pub fn check(path: &Path) -> Result<()> {
    let Some((at, owner)) = system::other_owner(path) else {
        return Ok(());
    };
    let at = at.display();
    let message = format!(
        "{at} belongs to user {owner}, who could not use the files that this command leaves there. Nothing was \
         changed; run it as that user: runuser -u \"$(id -nu {owner})\" -- COMMAND"
    );
    Err(Error::new(ErrorKind::PermissionDenied, message))
}

/// Whether this process runs as root.
pub fn is_root() -> bool {
    #[cfg(unix)]
    return rustix::process::geteuid().is_root();
    #[cfg(not(unix))]
    false
}

/// Gives `new`, which has its final mode, the owner and the group of `old`, if that exists. Fails with
/// `PermissionDenied` if this process may not, and somebody would lose access.
pub fn keep(new: &File, old: &Path) -> Result<()> {
    system::keep_owner(new, old)
}
