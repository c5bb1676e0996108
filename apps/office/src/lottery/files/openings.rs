//! The salts and holder keys of all rows, which are created once and stored in the applicants'
//! receipts.
//!
//! The receipts are complete and on disk, readable only by their owner, before the first row is
//! submitted. A lost salt cannot be recovered, and without it nobody can prove which row is theirs.
//! An interrupted registration continues with the salts and keys from the receipts, and people who
//! were added to the list get receipts below them. Receipts of another lottery are rejected, because
//! equal salts would show who takes part in both.

use std::fs::File;
use std::io::Write;
use std::panic::resume_unwind;
use std::path::Path;
use std::thread;

use cairn_client::file::Locked;
use cairn_client::{private_file, system};
use cairn_ledger::hash::Hash;
use rayon::prelude::*;
use zeroize::Zeroizing;

use super::cohort::Cohort;
use super::holder_keys;
use super::receipts::{About, Lines, Receipt, ReceiptsError, Writer, io};

/// The source of new salts. The salt of serial n is bytes 32n to 32n + 31 of BLAKE3's extended
/// output for an empty input, keyed with a secret. Without the secret, known salts tell nothing
/// about the others. Asking the operating system for each salt was much slower for large rosters.
#[derive(Debug, Clone)]
pub(crate) enum SaltSource {
    /// A random secret, which is not stored.
    Random,
    /// A fixed secret for one lottery, so that a rehearsal can be repeated with the same result.
    Derived([u8; 32]),
}

/// Number of salts that a core computes at once.
const SALTS_AT_ONCE: usize = 1 << 14;

/// The salts and holder keys of all rows, by serial.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Openings {
    /// One salt per row.
    pub salts: Vec<[u8; 32]>,
    /// One entry per row, or empty if nobody has a key.
    pub holder_keys: Vec<Option<[u8; 32]>>,
}

impl Openings {
    /// The holder key of `serial`. Empty if it has none.
    pub(crate) fn holder_key(&self, serial: usize) -> &[u8] {
        let key = self.holder_keys.get(serial).and_then(Option::as_ref);
        key.map_or(&[], |key| &key[..])
    }

    /// Number of rows with a holder key.
    pub(crate) fn keys(&self) -> usize {
        self.holder_keys.iter().flatten().count()
    }
}

/// The salts and holder keys of all applicants, and the file with the receipts. If it exists, its
/// receipts stay, and those that are missing are added. With `office_keys`, applicants without an own
/// key get one. `meanwhile` runs in parallel to writing the file, which uses one core and waits for
/// the disk; it must not fail or have side effects.
pub(crate) fn openings<T>(
    path: &Path,
    about: &About,
    cohort: &Cohort,
    source: &SaltSource,
    office_keys: bool,
    meanwhile: impl FnOnce(&Openings) -> T,
) -> Result<(Openings, T), ReceiptsError> {
    // Two runs at once would otherwise create two sets of salts, and one replaces the other.
    let locked = Locked::wait(path).map_err(|cause| io(path, cause))?;
    let mut kept = Kept::default();
    if path.exists() {
        kept = read_openings(path, &about.lottery_id, cohort, office_keys)?;
        if kept.openings.salts.len() == cohort.len() {
            let done = meanwhile(&kept.openings);
            return Ok((kept.openings, done));
        }
    }
    let before = kept.openings.salts.len();
    let mut salts = make_salts(cohort.len(), source);
    salts[..before].copy_from_slice(&kept.openings.salts);
    let office_keys = office_keys || kept.with_secrets;
    let mut holder_keys = kept.openings.holder_keys;
    if office_keys || cohort.has_holder_keys() || !holder_keys.is_empty() {
        holder_keys.resize(before, None);
        holder_keys.extend((before..cohort.len()).map(|at| cohort.holder_key(at)));
    }
    let made = if office_keys {
        make_keys(&mut holder_keys, source)
    } else {
        Vec::new()
    };
    if holder_keys.iter().all(Option::is_none) {
        holder_keys = Vec::new();
    }
    let openings = Openings { salts, holder_keys };
    let (written, done) = thread::scope(|scope| {
        let writing = scope.spawn(|| {
            let old = match before {
                0 => None,
                _ => Some(Lines::open(path, &about.lottery_id)?),
            };
            let write = |file: &mut _| {
                // Closed when the new file is complete: Windows does not replace an open one.
                let mut old = old;
                let mut lines = Writer::new(file, about, !made.is_empty())?;
                while let Some(receipt) = next_of(&mut old)? {
                    lines.line(&receipt)?;
                }
                write(lines, before, cohort, &openings, &made)
            };
            private_file::update(&locked, write).map_err(|cause| io(path, cause))
        });
        let done = meanwhile(&openings);
        (writing.join(), done)
    });
    written.unwrap_or_else(|panic| resume_unwind(panic))?;
    Ok((openings, done))
}

fn next_of(old: &mut Option<Lines<File>>) -> std::io::Result<Option<Receipt>> {
    let next = old.as_mut().map(Lines::next_receipt).transpose();
    next.map(Option::flatten).map_err(std::io::Error::other)
}

/// Creates the missing keys, and returns the secrets, one entry per row.
fn make_keys(keys: &mut [Option<[u8; 32]>], source: &SaltSource) -> Vec<Option<[u8; 32]>> {
    let missing = |(serial, key): (u64, &Option<_>)| key.is_none().then_some(serial);
    let serials: Vec<u64> = (0..).zip(keys.iter()).filter_map(missing).collect();
    let seed = match source {
        SaltSource::Random => None,
        SaltSource::Derived(seed) => Some(seed),
    };
    let mut made = holder_keys::make(&serials, seed).into_iter();
    let fill = |key: &mut Option<[u8; 32]>| match key {
        Some(_) => None,
        None => made.next().map(|made| {
            *key = Some(made.public);
            made.secret
        }),
    };
    keys.iter_mut().map(fill).collect()
}

fn make_salts(rows: usize, source: &SaltSource) -> Vec<[u8; 32]> {
    let secret = Zeroizing::new(match source {
        SaltSource::Random => system::random(),
        SaltSource::Derived(secret) => *secret,
    });
    let output = blake3::Hasher::new_keyed(&secret).finalize_xof();
    let mut salts = vec![[0; 32]; rows];
    let batches = salts.par_chunks_mut(SALTS_AT_ONCE).enumerate();
    batches.for_each(|(batch, salts)| {
        let mut output = output.clone();
        output.set_position((32 * batch * SALTS_AT_ONCE) as u64);
        output.fill(salts.as_flattened_mut());
    });
    salts
}

/// Writes the receipts from serial `first` on.
fn write(
    mut lines: Writer<impl Write>,
    first: usize,
    cohort: &Cohort,
    openings: &Openings,
    secrets: &[Option<[u8; 32]>],
) -> std::io::Result<()> {
    for (serial, salt) in openings.salts.iter().enumerate().skip(first) {
        lines.line(&Receipt {
            serial: serial as u64,
            identity: cohort.identity(serial),
            salt: *salt,
            holder_key: openings.holder_key(serial),
            holder_secret: secrets.get(serial).copied().flatten(),
        })?;
    }
    lines.finish()
}

/// What an earlier run wrote, perhaps for fewer people.
#[derive(Default)]
struct Kept {
    openings: Openings,
    with_secrets: bool,
}

fn read_openings(
    path: &Path,
    lottery_id: &Hash,
    cohort: &Cohort,
    office_keys: bool,
) -> Result<Kept, ReceiptsError> {
    let mut lines = Lines::open(path, lottery_id)?;
    let mut salts = Vec::with_capacity(cohort.len());
    let mut holder_keys = Vec::new();
    while let Some(receipt) = lines.next_receipt()? {
        let serial = salts.len();
        if serial >= cohort.len() {
            return Err(ReceiptsError::ShorterList {
                path: path.display().to_string(),
                people: cohort.len(),
            });
        }
        let same = receipt.serial == serial as u64 && receipt.identity == cohort.identity(serial);
        let key = <[u8; 32]>::try_from(receipt.holder_key.as_slice()).ok();
        let own = same.then(|| cohort.holder_key(serial)).flatten();
        // A key that is not the applicant's own was created by an earlier run.
        let key_fits = key == own || own.is_none() && receipt.holder_secret.is_some();
        if !same || !key_fits {
            return Err(ReceiptsError::OtherList {
                path: path.display().to_string(),
                serial: serial as u64,
                line: cohort.line(serial),
            });
        }
        if key.is_none() && office_keys {
            let path = path.display().to_string();
            return Err(ReceiptsError::WithoutKeys { path });
        }
        if key.is_some() {
            holder_keys.resize(serial, None);
            holder_keys.push(key);
        }
        salts.push(receipt.salt);
    }
    if !holder_keys.is_empty() {
        holder_keys.resize(salts.len(), None);
    }
    Ok(Kept {
        openings: Openings { salts, holder_keys },
        with_secrets: lines.with_secrets,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::collections::BTreeSet;
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;

    use cairn_ledger::apps::lottery::identity::IdentityRule;
    use cairn_lists::problems::Problems;
    use ed25519_dalek::SigningKey;

    use super::*;
    use crate::lottery::files::cohort::ColumnNames;
    use crate::lottery::files::receipts::find;
    use crate::lottery::testing::{key, rules, table};

    const ID: Hash = Hash([9; 32]);

    fn about(lottery_id: Hash) -> About {
        About {
            lottery_id,
            title: "Homes".to_owned(),
            ..About::default()
        }
    }

    fn cohort(csv: &str) -> Cohort {
        let names = ColumnNames {
            identity: "id".to_owned(),
            holder_key: csv.contains("key").then(|| "key".to_owned()),
            ..Default::default()
        };
        let mut problems = Problems::default();
        let rules = rules(IdentityRule::Text);
        let cohort = Cohort::read(&table(csv), &names, &rules, &key(), &mut problems).unwrap();
        assert!(problems.is_empty());
        cohort
    }

    fn kept(
        path: &Path,
        people: &Cohort,
        source: &SaltSource,
        office_keys: bool,
    ) -> Result<Openings, ReceiptsError> {
        let found = openings(
            path,
            &about(ID),
            people,
            source,
            office_keys,
            Openings::clone,
        );
        found.map(|(found, meanwhile)| {
            assert_eq!(found, meanwhile);
            found
        })
    }

    fn keyless(path: &Path, people: &Cohort) -> Result<Openings, ReceiptsError> {
        kept(path, people, &SaltSource::Random, false)
    }

    #[test]
    fn receipts_come_back_as_they_were_written() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipts.csv");
        let people = cohort("id\nplain\n\"with, comma\"\n\"with \"\"quotes\"\"\"\nO'Neill\n");
        let made = keyless(&path, &people).unwrap();
        assert_eq!((made.salts.len(), made.holder_keys.len()), (4, 0));
        let mode = fs::metadata(&path).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        assert_eq!(keyless(&path, &people).unwrap(), made);
        let receipt = find(&path, &ID, 3).unwrap().unwrap();
        assert_eq!(receipt.identity, "O'Neill");
        assert_eq!((receipt.serial, receipt.salt), (3, made.salts[3]));
        assert_eq!(find(&path, &ID, 4).unwrap(), None);
    }

    #[test]
    fn no_salt_is_made_twice() {
        let folder = tempfile::tempdir().unwrap();
        let people = cohort("id\na\nb\nc\n");
        let run = |name: &str| keyless(&folder.path().join(name), &people).unwrap().salts;
        let salts: BTreeSet<_> = [run("first"), run("second")].concat().into_iter().collect();
        assert_eq!(salts.len(), 6);
    }

    #[test]
    fn a_derived_salt_is_its_serials_part_of_the_keyed_output() {
        let rows = 2 * SALTS_AT_ONCE + 3;
        let mut output = vec![0; 32 * rows];
        let keyed = blake3::Hasher::new_keyed(&[5; 32]).finalize_xof();
        { keyed }.fill(&mut output);
        let salts = make_salts(rows, &SaltSource::Derived([5; 32]));
        assert_eq!(salts.as_flattened(), output);
    }

    #[test]
    fn the_office_makes_keys_for_whoever_brought_none() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipts.csv");
        let own = SigningKey::from_bytes(&[7; 32]).verifying_key().to_bytes();
        let people = cohort(&format!("id,key\na,{}\nb,\n", hex::encode(own)));
        let source = SaltSource::Derived([5; 32]);
        let made = kept(&path, &people, &source, true).unwrap();
        assert_eq!((made.holder_key(0), made.keys()), (&own[..], 2));
        let [first, second] = [0, 1].map(|serial| find(&path, &ID, serial).unwrap().unwrap());
        assert_eq!(first.holder_secret, None);
        let secret = SigningKey::from_bytes(&second.holder_secret.unwrap());
        assert_eq!(secret.verifying_key().as_bytes(), made.holder_key(1));

        // A later run uses the existing keys, whether or not new ones are asked for.
        for office_keys in [true, false] {
            let again = kept(&path, &people, &SaltSource::Random, office_keys);
            assert_eq!(again.unwrap(), made);
        }
        let others = cohort(&format!("id,key\na,\nb,{}\n", hex::encode(own)));
        let error = kept(&path, &others, &source, true).unwrap_err();
        assert!(matches!(error, ReceiptsError::OtherList { serial: 0, .. }));
    }

    #[test]
    fn receipts_without_keys_are_not_taken_for_some_with() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipts.csv");
        let people = cohort("id\na\nb\n");
        keyless(&path, &people).unwrap();
        let error = kept(&path, &people, &SaltSource::Random, true).unwrap_err();
        assert!(
            matches!(error, ReceiptsError::WithoutKeys { .. }),
            "{error}"
        );
    }

    #[test]
    fn receipts_of_another_list_are_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipts.csv");
        keyless(&path, &cohort("id\na\nb\n")).unwrap();
        let error = keyless(&path, &cohort("id\na\nc\n")).unwrap_err();
        assert!(matches!(
            error,
            ReceiptsError::OtherList {
                serial: 1,
                line: 3,
                ..
            }
        ));
        let error = keyless(&path, &cohort("id\na\n")).unwrap_err();
        assert!(matches!(
            error,
            ReceiptsError::ShorterList { people: 1, .. }
        ));
    }

    #[test]
    fn people_can_be_added_below_the_list() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipts.csv");
        for office_keys in [false, true] {
            let run = |csv: &str| kept(&path, &cohort(csv), &SaltSource::Random, office_keys);
            let first = run("id\na\nb\n").unwrap();
            let second = [0, 1].map(|serial| find(&path, &ID, serial).unwrap());
            let both = run("id\na\nb\nc\n").unwrap();
            assert_eq!(both.salts[..2], first.salts);
            assert_eq!(both.keys(), if office_keys { 3 } else { 0 });
            assert_eq!(
                second,
                [0, 1].map(|serial| find(&path, &ID, serial).unwrap())
            );
            let added = find(&path, &ID, 2).unwrap().unwrap();
            assert_eq!((&*added.identity, added.salt), ("c", both.salts[2]));
            assert_eq!(added.holder_secret.is_some(), office_keys);
            assert_eq!(run("id\na\nb\nc\n").unwrap(), both);
            fs::remove_file(&path).unwrap();
        }
    }

    #[test]
    fn no_salt_and_no_key_goes_from_one_lottery_into_the_next() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipts.csv");
        let people = cohort("id\na\nb\n");
        keyless(&path, &people).unwrap();
        let next = about(Hash([8; 32]));
        let source = SaltSource::Random;
        let error = openings(&path, &next, &people, &source, false, |_| ()).unwrap_err();
        assert!(
            matches!(error, ReceiptsError::OtherLottery { wanted, .. } if wanted == next.lottery_id)
        );
    }
}
