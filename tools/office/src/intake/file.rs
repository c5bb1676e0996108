//! The file of a journal. Only one process can open it, and every record is synced before it is
//! acknowledged.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::file::sync_folder;
use cairn_client::progress::Progress;
use cairn_client::system;
use cairn_ledger::duration;
use cairn_ledger::hash::Hash;
use cairn_ledger::intake::{Journal, Said};
use cairn_platform::Appender;
use ed25519_dalek::SigningKey;

/// A clock that is set back by less than this was corrected.
const CLOCK_TOLERANCE_MS: u64 = 120_000;

/// A journal that is open for writing.
#[derive(Debug)]
pub struct JournalFile {
    /// The content.
    pub journal: Journal,
    path: PathBuf,
    file: Appender,
}

/// A failure with the file's name and the problem.
fn file_error(path: &Path, what: impl std::fmt::Display) -> Failure {
    Failure::Failed(format!("{}: {what}", path.display()))
}

/// The warning if this machine's clock shows an earlier time than the journal, which is the only
/// reference at a place without a network.
fn clock_warning(journal: &Journal, now_ms: u64) -> Option<String> {
    let newest = journal.facts.iter().max_by_key(|fact| fact.at_ms)?;
    let behind = newest.at_ms.saturating_sub(now_ms);
    (behind > CLOCK_TOLERANCE_MS).then(|| {
        format!(
            "warning: by this machine's clock, record {} of the journal was made {} in the future; \
             set the clock, because tests count for the day on which they were recorded",
            newest.sequence,
            duration::label(behind)
        )
    })
}

/// The failure for a record that may not be on disk.
fn write_error(path: &Path, error: &io::Error) -> Failure {
    file_error(
        path,
        format_args!(
            "{error}; the record was not saved; free some disk space, and record it again"
        ),
    )
}

impl JournalFile {
    /// Creates a journal in a new file that only its owner can read.
    pub fn create(
        path: &Path,
        station: &SigningKey,
        chain_id: &Hash,
        region: String,
    ) -> Result<JournalFile, Failure> {
        let file = Appender::create(path).map_err(|error| match error.kind() {
            io::ErrorKind::AlreadyExists => file_error(
                path,
                "the file exists already; continue with it, or choose another file",
            ),
            _ => file_error(path, error),
        })?;
        let (journal, frame) = Journal::open(station, chain_id, region, system::now_ms());
        let mut created = JournalFile {
            journal,
            path: path.to_owned(),
            file,
        };
        created.append(&frame)?;
        sync_folder(path).map_err(|error| file_error(path, error))?;
        Ok(created)
    }

    /// Opens a journal. Removes a record that a power loss left incomplete, and notes it. Notes a
    /// clock that seems to be behind, too.
    pub fn open(path: &Path, progress: &dyn Progress) -> Result<JournalFile, Failure> {
        let (file, bytes) = Appender::open(path).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => file_error(
                path,
                "there is no such journal; create one with: cairn intake begin",
            ),
            io::ErrorKind::WouldBlock => file_error(
                path,
                "another process has this journal open; nothing was recorded; try again when it \
                 has ended, or use a second journal",
            ),
            _ => file_error(path, error),
        })?;
        let (journal, whole) = Journal::read(&bytes).map_err(|error| file_error(path, error))?;
        let mut opened = JournalFile {
            journal,
            path: path.to_owned(),
            file,
        };
        if whole < bytes.len() {
            let cut = opened.file.truncate(whole as u64);
            cut.map_err(|error| file_error(path, error))?;
            progress.note(&format!(
                "{}: the last record is incomplete ({} bytes). It was not acknowledged, and is \
                 removed; record it again if it is missing",
                path.display(),
                bytes.len() - whole
            ));
        }
        if let Some(warning) = clock_warning(&opened.journal, system::now_ms()) {
            progress.note(&warning);
        }
        Ok(opened)
    }

    /// The journal's path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Reads a journal without changing it.
    pub fn read(path: &Path) -> Result<Journal, Failure> {
        let bytes = fs::read(path).map_err(|error| file_error(path, error))?;
        let (journal, _) = Journal::read(&bytes).map_err(|error| file_error(path, error))?;
        Ok(journal)
    }

    /// Appends records, and returns when all of them are synced to disk.
    pub fn add(
        &mut self,
        station: &SigningKey,
        records: impl IntoIterator<Item = Said>,
    ) -> Result<(), Failure> {
        let mut frames = Vec::new();
        for record in records {
            let frame = self.journal.add(station, system::now_ms(), record);
            frames.extend(frame.map_err(|error| file_error(&self.path, error))?);
        }
        self.append(&frames)
    }

    fn append(&mut self, frames: &[u8]) -> Result<(), Failure> {
        let synced = self.file.append(frames);
        synced.map_err(|error| write_error(&self.path, &error))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use bytes::Bytes;
    use cairn_proto::v1;

    use super::*;

    fn fact() -> Said {
        Said::Fact(v1::IntakeFact {
            kind: v1::EntryKind::CheckIn.into(),
            body: Bytes::from_static(b"a body"),
        })
    }

    #[test]
    fn a_record_that_was_torn_is_cut_off_and_the_journal_goes_on() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal");
        let station = SigningKey::from_bytes(&[7; 32]);
        let region = "lakeside".to_owned();
        let mut file =
            JournalFile::create(&path, &station, &Hash([3; 32]), region.clone()).unwrap();
        file.add(&station, [fact()]).unwrap();
        let whole = fs::read(&path).unwrap();
        file.add(&station, [fact()]).unwrap();
        drop(file);
        let torn = fs::read(&path).unwrap();
        for cut in [whole.len() + 1, torn.len() - 1] {
            fs::write(&path, &torn[..cut]).unwrap();
            let mut file = JournalFile::open(&path, &()).unwrap();
            assert_eq!(file.journal.facts.len(), 1);
            assert_eq!(fs::read(&path).unwrap(), whole);
            file.add(&station, [fact()]).unwrap();
            assert_eq!(JournalFile::read(&path).unwrap().facts.len(), 2);
        }
        let again = JournalFile::create(&path, &station, &Hash([3; 32]), region);
        assert!(again.is_err(), "nothing is written over");
    }

    #[test]
    fn a_clock_that_is_behind_the_journal_is_noticed() {
        let station = SigningKey::from_bytes(&[7; 32]);
        let now_ms = 1_800_000_000_000;
        let (mut journal, _) = Journal::open(&station, &Hash([3; 32]), String::new(), now_ms);
        assert_eq!(clock_warning(&journal, 0), None);
        journal.add(&station, now_ms, fact()).unwrap();
        for plausible_ms in [now_ms - CLOCK_TOLERANCE_MS, now_ms, now_ms + 1] {
            assert_eq!(clock_warning(&journal, plausible_ms), None);
        }
        let warning = clock_warning(&journal, now_ms - 7_200_000).unwrap();
        assert!(
            warning.contains("record 1") && warning.contains("2 h"),
            "{warning}"
        );
    }

    #[test]
    fn a_journal_has_one_writer() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal");
        let station = SigningKey::from_bytes(&[7; 32]);
        let file = JournalFile::create(&path, &station, &Hash([3; 32]), String::new()).unwrap();
        assert!(JournalFile::open(&path, &()).is_err());
        drop(file);
        assert!(JournalFile::open(&path, &()).is_ok());
    }
}
