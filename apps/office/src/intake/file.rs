//! The file of a journal. Only one process can open it, and every record is synced before it is
//! acknowledged.

use std::io;
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::file::sync_folder;
use cairn_client::progress::Progress;
use cairn_client::remedy::Remedy;
use cairn_client::{clock, system};
use cairn_files::{Appender, FileKind};
use cairn_ledger::apps::health_codes::intake::{Journal, Said, begun_at_ms};
use cairn_ledger::hash::Hash;
use ed25519_dalek::SigningKey;

/// A journal that is open for writing.
#[derive(Debug)]
pub struct JournalFile {
    /// The content.
    pub journal: Journal,
    path: PathBuf,
    file: Appender,
    begun_at_ms: u64,
}

/// A failure with the file's name and the problem.
fn file_error(path: &Path, what: impl std::fmt::Display) -> Failure {
    Failure::failed(format!("{}: {what}", path.display()))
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
        let begun_at_ms = system::now_ms();
        let (journal, frame) = Journal::open(station, chain_id, region, begun_at_ms);
        let mut created = JournalFile {
            begun_at_ms,
            journal,
            path: path.to_owned(),
            file,
        };
        created.append(&frame)?;
        sync_folder(path).map_err(|error| file_error(path, error))?;
        Ok(created)
    }

    /// Opens a journal. Removes a record that a power loss left incomplete, and notes it.
    pub fn open(path: &Path, progress: &dyn Progress) -> Result<JournalFile, Failure> {
        let (file, bytes) = Appender::open(path).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => file_error(
                path,
                "there is no such journal",
            ).with_remedy(Remedy::BeginJournal),
            io::ErrorKind::WouldBlock => file_error(
                path,
                "another process has this journal open; nothing was recorded; try again when that process has \
                 exited, or use a second journal",
            ),
            _ => file_error(path, error),
        })?;
        let (journal, whole) = Journal::read(&bytes).map_err(|error| file_error(path, error))?;
        let mut opened = JournalFile {
            begun_at_ms: begun_at_ms(&bytes).unwrap_or(0),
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
        Ok(opened)
    }

    /// This machine's time. Fails if it is before the journal's beginning or its newest observation, which are
    /// the only references at a place without a network.
    fn now_ms(&self) -> Result<u64, Failure> {
        let times = self.journal.facts.iter().map(|fact| fact.at_ms);
        let source = format!("the journal {}", self.path.display());
        let now_ms = clock::now_after(times.fold(self.begun_at_ms, u64::max), &source);
        now_ms.map_err(|failure| {
            failure
                .map(|message| format!("{message}; if the clock is right now, begin a new journal"))
        })
    }

    /// The journal's path.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Reads a journal without changing it.
    pub fn read(path: &Path) -> Result<Journal, Failure> {
        let bytes = FileKind::Journal
            .read(path)
            .map_err(|error| file_error(path, error))?;
        let (journal, _) = Journal::read(&bytes).map_err(|error| file_error(path, error))?;
        Ok(journal)
    }

    /// Appends records, and returns when all of them are synced to disk. Fails for an observation if the
    /// clock is behind the journal.
    pub(crate) fn add(
        &mut self,
        station: &SigningKey,
        records: impl IntoIterator<Item = Said>,
    ) -> Result<(), Failure> {
        let records: Vec<Said> = records.into_iter().collect();
        // What became of earlier observations is noted whatever the clock shows.
        if records.iter().any(|record| matches!(record, Said::Fact(_))) {
            self.now_ms()?;
        }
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
    use std::fs;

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
    fn nothing_is_recorded_while_the_clock_is_behind_the_journal() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal");
        let station = SigningKey::from_bytes(&[7; 32]);
        let (now_ms, later_ms) = (system::now_ms(), system::now_ms() + 7_200_000);
        for (begun_ms, fact_ms) in [(later_ms, None), (now_ms, Some(later_ms))] {
            let (mut journal, mut bytes) =
                Journal::open(&station, &Hash([3; 32]), String::new(), begun_ms);
            if let Some(at_ms) = fact_ms {
                bytes.extend(journal.add(&station, at_ms, fact()).unwrap());
            }
            fs::write(&path, &bytes).unwrap();
            let mut file = JournalFile::open(&path, &()).unwrap();
            let failure = file.add(&station, [fact()]).unwrap_err().to_string();
            assert!(
                failure.contains("behind the newest time in the journal"),
                "{failure}"
            );
            assert_eq!(fs::read(&path).unwrap(), bytes);
        }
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
