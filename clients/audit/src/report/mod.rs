//! A printable report on an office, a period, a document, a name in a register or a health code, in Chinese or in
//! English.
//!
//! A report states what was recorded, by whom and by when, what that does not prove, and how an expert repeats the
//! check. Everything in a report was verified first.
//!
//! `entries` writes the `findings` of a search, `register` the `versions` of a name, `code` the states of a health
//! code, `content` what an entry says, `closing` the sections that all reports end with, and `page` the HTML.

mod closing;
mod code;
mod code_appeals;
mod code_renewals;
mod content;
mod entries;
mod findings;
mod page;
mod register;
mod versions;

use cairn_client::author_search::AuthorKey;
use cairn_client::evidence;
use cairn_client::failure::Failure;
use cairn_client::language::Language;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

pub use self::versions::is_proof_name;

/// What a report is about.
#[derive(Debug, Clone)]
pub enum Subject {
    /// All entries of a period, also rejected ones.
    Period(Period),
    /// Those of them that an author wrote or approved.
    Office(AuthorKey, Period),
    /// The document with this hash.
    Document(Hash),
    /// All versions of a name in a register.
    Name {
        /// The id or a key of the register's author.
        author: Hash,
        /// The name.
        name: String,
    },
    /// All states of a health code. Only the auditors' listener has them.
    Code(Hash),
}

/// A period of ledger time, in milliseconds since 1970.
#[derive(Debug, Clone, Copy, Default)]
pub struct Period {
    /// Its start.
    pub since_ms: u64,
    /// Its end, which is not part of it. None: the newest block.
    pub to_ms: Option<u64>,
}

/// How a report is written.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// Its language.
    pub language: Language,
    /// How far the times in it are ahead of UTC.
    pub utc_offset_ms: i64,
    /// The most entries or versions that it lists one by one. Its totals count all.
    pub max_listed: u64,
}

impl Options {
    /// With times in UTC, and all entries.
    pub fn new(language: Language) -> Options {
        Options {
            language,
            utc_offset_ms: 0,
            max_listed: u64::MAX,
        }
    }
}

/// A finished report.
#[derive(Debug)]
pub struct Report {
    /// The page, which needs no other file.
    pub html: String,
    /// The number of entries, of a name's versions, or of a code's states.
    pub found: u64,
    /// How many of them are listed one by one.
    pub listed: u64,
    /// Whether it shows something that the public cannot read.
    pub is_restricted: bool,
    /// The checkpoint up to which it is complete.
    pub checkpoint: CertifiedCheckpoint,
    /// The proofs that come with the page, under the file names that it gives them.
    pub proofs: Vec<(String, v1::ProofFile)>,
}

/// Writes a report. The progress counts blocks.
pub async fn write(
    session: &Session,
    subject: &Subject,
    options: Options,
    progress: &dyn Progress,
) -> Result<Report, Failure> {
    let page = page::Page::new(options.language, options.utc_offset_ms);
    let (about, period) = match subject {
        Subject::Period(period) => (findings::About::Period, *period),
        Subject::Office(office, period) => (findings::About::Office(office), *period),
        Subject::Document(hash) => (findings::About::Document(*hash), Period::default()),
        Subject::Name { author, name } => {
            let versions =
                versions::fetch(session, author, name, options.max_listed, progress).await?;
            let page = register::write(&session.chain, &versions, page);
            let found = versions.name.versions.len() as u64;
            let listed = versions.listed.len() as u64;
            return Ok(Report {
                proofs: versions.proofs,
                ..Report::of(page, versions.name.checkpoint, found, listed)
            });
        }
        Subject::Code(id) => {
            let (page, checkpoint, states) = code::write(session, id, page).await?;
            return Ok(Report::of(page, checkpoint, states, states));
        }
    };
    let session = &match subject {
        Subject::Document(hash) if evidence::find_undated(session, hash).await?.0.is_some() => {
            session.at_any_age()
        }
        _ => session.for_period_ending(period.to_ms),
    };
    let period = (period.since_ms, period.to_ms);
    let findings = findings::find(session, about, period, options.max_listed, progress).await?;
    let page = findings.write(&session.chain, page);
    let (found, listed) = findings.counts();
    Ok(Report::of(page, findings.checkpoint, found, listed))
}

impl Report {
    fn of(page: page::Page, checkpoint: CertifiedCheckpoint, found: u64, listed: u64) -> Report {
        Report {
            is_restricted: page.is_restricted,
            html: page.finish(),
            found,
            listed,
            checkpoint,
            proofs: Vec::new(),
        }
    }
}
