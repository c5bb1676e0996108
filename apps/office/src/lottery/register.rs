//! Registers the applicants in a CSV file.
//!
//! The whole file is checked, and all receipts are on disk, before the first row is submitted. An
//! interrupted run continues after the last certified row, with the same salts. At the end, the
//! root over all rows must be the certified one. After a correction of the roster, `reregister` finds
//! out who keeps a row and who gets a new one.

use std::path::PathBuf;

use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Intent;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::sign::sign_new;
use cairn_client::submit::in_order::{self, Sequence};
use cairn_client::text::{count, date, many};
use cairn_client::{authors, system};
use cairn_keys::Secret;
use cairn_ledger::apps::lottery::roster::TagKey;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, LotteryStage};
use ed25519_dalek::SigningKey;

use super::reregister::{Corrected, match_lines};
use crate::lottery::applicants::Applicants;
use crate::lottery::files::cohort::Cohort;
use crate::lottery::files::openings::{self, Openings, SaltSource};
use crate::lottery::files::receipts::{About, Lines, ReceiptsError};
use crate::lottery::files::roster::Roster;
use crate::lottery::files::tag_files::{self, LotteryRef};
use crate::lottery::files::tag_key::{self, Office};

pub use super::reregister::{Differences, differences};

/// The offset of China's time from UTC.
const BEIJING_MS: u64 = 8 * 3_600_000;

/// What to register.
#[derive(Debug)]
pub struct Registration {
    /// The lottery's id.
    pub lottery_id: Hash,
    /// The list.
    pub applicants: Applicants,
    /// The notary's part of the tags.
    pub tags: Tags,
    /// Whether applicants without an own holder key get one, whose secret is in their receipt.
    pub with_holder_keys: bool,
    /// The file for the applicants' receipts; to continue an interrupted run, or after a correction of
    /// the roster, the file of the run before.
    pub receipts: PathBuf,
    /// For rehearsals with repeatable results: the secret from which salts and holder keys are
    /// derived. None: they are random.
    pub salt_seed: Option<[u8; 32]>,
}

impl Registration {
    /// A registration in which applicants have no holder keys but their own.
    pub fn new(
        lottery_id: Hash,
        applicants: Applicants,
        tags: Tags,
        receipts: impl Into<PathBuf>,
    ) -> Registration {
        Registration {
            lottery_id,
            applicants,
            tags,
            with_holder_keys: false,
            receipts: receipts.into(),
            salt_seed: None,
        }
    }
}

/// Where the rows' tags come from.
#[derive(Debug)]
pub enum Tags {
    /// The file from the notary.
    File(PathBuf),
    /// The notary's tag key, for rehearsals on one machine.
    Key(Secret),
}

/// The registrar's keys.
#[derive(Debug)]
pub struct Registrar<S = SigningKey> {
    /// The author key, which signs the rows.
    pub author: S,
    /// The tag key, which blinds identities.
    pub tag: Secret,
}

/// A list that was registered.
#[derive(Debug)]
pub struct Registered {
    /// The lottery afterwards.
    pub lottery: Proven,
    /// Number of entries that this run submitted.
    pub entries: u64,
    /// Number of rows with a holder key.
    pub holder_keys: usize,
}

/// Registers everybody in the file who has no row yet. The progress counts rows.
///
/// Reading and hashing a long list uses all cores for seconds without a pause, so a program that
/// does other things at the same time gives this step a thread of its own.
pub async fn register<S: Signer>(
    session: &Session,
    registrar: &Registrar<S>,
    what: &Registration,
    progress: &dyn Progress,
) -> Result<Registered, Failure> {
    let id = what.lottery_id;
    let lottery = Proven::read_in(session, &id, LotteryStage::Open).await?;
    let tag_key = tag_key::key_for(&lottery, Office::Registrar, &registrar.tag)?;
    let applicants = &what.applicants;
    let table = applicants.table_of_rows(&lottery.rules()?.tiers, progress)?;
    let list = applicants.read_table(&table, &lottery, &tag_key, progress)?;
    // A large list must not stay in memory twice.
    drop(table);
    let tags = MadeTags::of(&what.tags, session, &lottery, &list)?;
    let about = about(session, &lottery).await?;
    expect_receipts(what, &lottery)?;
    let whole;
    let (cohort, tags) = if lottery.state.corrections.is_empty() {
        (&list, tags)
    } else {
        let corrected = Corrected {
            applicants,
            people: &list,
            tags: &tags.all(&list),
            receipts: &what.receipts,
        };
        let continued = match_lines(session, &id, &corrected, progress).await?;
        whole = continued.cohort;
        (&whole, MadeTags::Read(continued.tags))
    };
    expect_holder_keys(what, &lottery, cohort)?;
    let (holder_keys, roster) = roster(what, &about, cohort, tags, &lottery)?;
    report_tiers(&lottery, &list, progress)?;
    let mut chunks = Chunks {
        session,
        lottery_id: id,
        registrar: &registrar.author,
        roster,
        next: 0,
    };
    chunks.check_registered(&lottery.state)?;
    let entries = in_order::submit(session, &mut chunks, progress).await?;
    let lottery = Proven::read(session, &id).await?;
    chunks.check_registered(&lottery.state)?;
    Ok(Registered {
        lottery,
        entries,
        holder_keys,
    })
}

/// The rows' tags, or the key that makes them.
enum MadeTags {
    Read(Vec<[u8; 32]>),
    Made(TagKey),
}

impl MadeTags {
    fn of(
        tags: &Tags,
        session: &Session,
        lottery: &Proven,
        cohort: &Cohort,
    ) -> Result<MadeTags, Failure> {
        let path = match tags {
            Tags::File(path) => path,
            Tags::Key(notary) => {
                return tag_key::key_for(lottery, Office::Notary, notary).map(MadeTags::Made);
            }
        };
        let of = LotteryRef {
            chain_id: session.chain.id,
            lottery_id: lottery.id,
        };
        let tags = tag_files::read_outer(path, &of, cohort.inner_tags());
        let tags = tags.map_err(|error| error.failure())?;
        Ok(MadeTags::Read(tags))
    }

    fn all(self, cohort: &Cohort) -> Vec<[u8; 32]> {
        match self {
            MadeTags::Read(tags) => tags,
            MadeTags::Made(notary) => tag_files::blind(&notary, cohort.inner_tags()),
        }
    }
}

/// What the receipts say about their lottery.
async fn about(session: &Session, lottery: &Proven) -> Result<About, Failure> {
    let rules = lottery.rules()?;
    Ok(About {
        lottery_id: lottery.id,
        title: rules.title.clone(),
        office: authors::name(session, &rules.registrar).await?,
        date: date(system::now_ms().saturating_add(BEIJING_MS)),
        needs_state: About::is_state_needed(rules),
    })
}

/// Shows how many people are in each tier, because rows cannot be changed later.
fn report_tiers(lottery: &Proven, cohort: &Cohort, progress: &dyn Progress) -> Result<(), Failure> {
    let tiers = &lottery.rules()?.tiers;
    let people = cohort.people_by_tier(tiers.len());
    let of = |(tier, people): (&v1::Tier, u64)| format!("{} in \"{}\"", count(people), tier.name);
    let tiers: Vec<String> = tiers.iter().zip(people).map(of).collect();
    progress.note(&format!("people: {}", tiers.join(", ")));
    Ok(())
}

/// Fails if rows are registered whose receipts are not there. Derived salts can be repeated, but not for
/// rows that were removed: the list no longer says whose they were.
fn expect_receipts(what: &Registration, lottery: &Proven) -> Result<(), Failure> {
    let rows = lottery.state.rows;
    let can_repeat = what.salt_seed.is_some() && lottery.state.corrections.is_empty();
    if rows == 0 || what.receipts.exists() || can_repeat {
        return Ok(());
    }
    let (id, path) = (lottery.id, what.receipts.display());
    Err(Failure::failed(format!(
        "{rows} rows of lottery {id} are registered already, but {path} does not exist; specify the file of secret \
         receipts from that run, which contains the salts of those rows"
    )).in_chinese(format!("已经登记了 {rows} 人，但本机没有那次生成的凭证文件。请从备份恢复它。")))
}

/// The number of rows with a holder key, and the rows. Their receipts are on disk.
fn roster<'a>(
    what: &Registration,
    about: &About,
    cohort: &'a Cohort,
    tags: MadeTags,
    lottery: &Proven,
) -> Result<(usize, Roster<'a>), Failure> {
    // Another secret for each lottery, so that salts and holder keys differ between lotteries.
    let derived = |seed| *blake3::keyed_hash(seed, lottery.id.as_bytes()).as_bytes();
    let source = what.salt_seed.as_ref().map(derived);
    let source = source.map_or(SaltSource::Random, SaltSource::Derived);
    let hash = |openings: &Openings| Roster::new(cohort, tags.all(cohort), openings);
    let office_keys = what.with_holder_keys;
    openings::openings(&what.receipts, about, cohort, &source, office_keys, hash)
        .map(|(openings, roster)| (openings.keys(), roster))
        .map_err(|error| error.failure())
}

/// Fails if winners redeem prizes with a holder key, and a new row would have none. Rows cannot be changed later.
fn expect_holder_keys(
    what: &Registration,
    lottery: &Proven,
    cohort: &Cohort,
) -> Result<(), Failure> {
    if lottery.rules()?.redemption_window_ms == 0 || what.with_holder_keys {
        return Ok(());
    }
    let registered = usize::try_from(lottery.state.rows).unwrap_or(usize::MAX);
    let new_rows = registered..cohort.len();
    let mut keyless = new_rows.filter(|serial| cohort.holder_key(*serial).is_none());
    let Some(first) = keyless.next() else {
        return Ok(());
    };
    if has_created_keys(what)? {
        return Ok(());
    }
    let people = many(1 + keyless.count() as u64, "applicant");
    Err(Failure::needs(Intent::WithHolderKeys, format!(
        "{}: winners redeem their prizes with a holder key, and the list has no key for {people}, first in line {}. \
         Nothing was registered. Specify the column with the applicants' own keys. The registrar can create \
         the missing keys instead, but can then redeem those prizes, too",
        what.applicants.name(),
        cohort.line(first)
    )).with_remedy(Remedy::SpecifyHolderKeyColumn))
}

/// Whether an earlier run has created holder keys. Later runs with its receipts then create them, too.
fn has_created_keys(what: &Registration) -> Result<bool, Failure> {
    if !what.receipts.exists() {
        return Ok(false);
    }
    let receipts = Lines::open(&what.receipts, &what.lottery_id);
    Ok(receipts.map_err(ReceiptsError::failure)?.with_secrets)
}

/// The roster, submitted in chunks.
struct Chunks<'a> {
    session: &'a Session,
    lottery_id: Hash,
    registrar: &'a dyn Signer,
    roster: Roster<'a>,
    /// Index of the first row in the next chunk.
    next: usize,
}

impl Chunks<'_> {
    /// Checks that the registered rows are the first ones of this roster, and at the end all of
    /// them.
    fn check_registered(&self, state: &v1::LotteryState) -> Result<(), Failure> {
        let id = self.lottery_id;
        let have = usize::try_from(state.rows).ok();
        let have = have.filter(|rows| *rows <= self.roster.len());
        match have {
            Some(rows) if self.roster.root(rows).as_bytes().as_slice() == state.roster_root => {
                Ok(())
            }
            _ => Err(Failure::failed(format!(
                "the {} rows registered in lottery {id} are not the first rows of this file with these secret \
                 receipts; use the CSV file and the secret receipts of the first run",
                state.rows
            ))
            .in_chinese(
                "这份名单的开头与已经登记的人不一致。请使用上次登记的名单，把新增的人放在最后。",
            )),
        }
    }
}

impl Sequence for Chunks<'_> {
    fn total(&self) -> u64 {
        self.roster.len() as u64
    }

    async fn resume(&mut self, session: &Session) -> Result<u64, Failure> {
        let lottery = Proven::read(session, &self.lottery_id).await?;
        // Another run may have registered rows with other salts since this one began.
        self.check_registered(&lottery.state)?;
        let rows = lottery.state.rows;
        self.next = usize::try_from(rows).unwrap_or(usize::MAX);
        Ok(rows)
    }

    fn next_entry(&mut self) -> Result<Option<(v1::SignedEntry, u64)>, Failure> {
        if self.next >= self.roster.len() {
            return Ok(None);
        }
        let (body, rows) = self.roster.chunk(&self.lottery_id, self.next);
        self.next += rows;
        let entry = sign_new(
            &self.session.chain,
            EntryKind::RosterChunk,
            body,
            self.registrar,
            &[],
        )?;
        Ok(Some((entry, rows as u64)))
    }
}
