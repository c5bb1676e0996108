//! The log of reads of restricted data.
//!
//! Before anything restricted is shown, a line with the reader's name is written; if that fails,
//! nothing is shown. The file is opened for each line, so the operator can rotate it at any time.
//! Who may read is defined in `access`.

use std::fmt;
use std::fs::File;
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cairn_ledger::data::records::Bodies;
use cairn_ledger::encoding::visible;
use tonic::{Code, Request, Status};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime as _, SystemTime};

use super::errors::{Failure, reason};
use super::limits::connections::Connection;

/// The file in the data folder.
const FILE: &str = "reads.log";

/// The path of the audit log.
#[derive(Debug)]
pub struct AuditLog(PathBuf);

impl AuditLog {
    /// The audit log of the node whose data folder this is.
    pub fn new(data: &Path) -> AuditLog {
        AuditLog(data.join(FILE))
    }

    /// Like [`AuditLog::append`], with the error for a caller.
    pub fn record(&self, who: &str, what: impl fmt::Display) -> Result<(), Status> {
        self.append(who, what).map_err(|error| {
            tracing::error!(%error, "cannot write the audit log of restricted reads");
            let message =
                "this read cannot be written to the audit log, so nothing is shown; the node's log says why";
            Failure::new(Code::Unavailable, reason::READ_NOT_RECORDED, message).into()
        })
    }

    /// Adds a line: when, who, and what is read.
    pub fn append(&self, who: &str, what: impl fmt::Display) -> io::Result<()> {
        let mut line = String::new();
        let written = SystemTime.format_time(&mut Writer::new(&mut line));
        written.map_err(io::Error::other)?;
        let escaped = visible::escape(&format!(" {who}: {what}")).into_owned();
        line.push_str(&escaped);
        line.push('\n');
        // A single write, because other threads append at the same time.
        #[expect(clippy::disallowed_methods, reason = "the system appends whole lines")]
        let mut options = File::options();
        let options = options.create(true).append(true).mode(0o600);
        let mut file = options.open(&self.0)?;
        file.write_all(line.as_bytes())?;
        file.sync_data()
    }
}

/// Whether restricted bodies and the histories of health codes are shown.
#[derive(Debug, Clone)]
pub enum RestrictedAccess {
    /// They are withheld from the public, institutions and gates.
    Withheld,
    /// They are shown to auditors and the operator, and each read is logged.
    Shown(Arc<AuditLog>),
}

impl RestrictedAccess {
    /// Which bodies of entries the caller may read.
    pub fn bodies(&self) -> Bodies {
        match self {
            RestrictedAccess::Withheld => Bodies::Public,
            RestrictedAccess::Shown(_) => Bodies::All,
        }
    }

    /// Logs a read of restricted data before anything is shown, if that is required.
    pub fn read<T>(&self, request: &Request<T>, what: impl fmt::Display) -> Result<(), Status> {
        let RestrictedAccess::Shown(audit_log) = self else {
            return Ok(());
        };
        audit_log.record(Connection::of(request)?.caller(), what)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn each_read_is_one_line_whatever_its_reader_is_called() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join(FILE);
        let audit_log = AuditLog::new(folder.path());
        audit_log.append("archived", "block 1").unwrap();
        std::fs::remove_file(&path).unwrap();
        for who in ["the court", "a\nforged: line"] {
            audit_log.append(who, "blocks 5 to 900").unwrap();
        }
        let text = std::fs::read_to_string(&path).unwrap();
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines.len(), 2, "{text}");
        assert!(lines[0].ends_with("Z the court: blocks 5 to 900"), "{text}");
        assert!(lines[1].contains("forged"), "{text}");
    }
}
