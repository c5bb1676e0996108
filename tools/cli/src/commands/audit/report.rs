//! `cairn audit report`: writes a printable report on an office, a period, a document or a health code.

use std::path::PathBuf;

use cairn_audit::report::{self, Options, Period, Subject};
use cairn_client::author_search::AuthorKey;
use cairn_client::evidence::document_hash;
use cairn_client::ids::parse_hash;
use cairn_client::json::duration::{Moment, parse_moment};
use cairn_client::language::Language;
use cairn_client::{session, system};
use cairn_ledger::hash::{self, Hash};
use cairn_lists::scanner::health_code;
use clap::{ArgGroup, Args, ValueEnum};
use serde::Serialize;

use crate::certificate::Certificate;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, line};
use crate::period::{self, End};
use crate::{progress, result_file};

/// The flags of a period. A document and a health code are reported for all time.
const PERIOD: [&str; 3] = ["from", "to", "through"];

/// `cairn audit report`
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("subject").args(["office", "document", "hash", "code"]))]
#[command(after_help = "\
The report is one HTML file: open it in a browser, and print it or save it as PDF. Its times are in this machine's
time zone. Without --office, --file, --hash or --code, it is about all entries of the period.

Examples:
  cairn audit report --office \"Epidemic Control Office\" --from 2026-06-01 --out office.html
  cairn audit report --from 2026-06-01 --through 2026-06-30 --language en --out june.html
  cairn audit report --file minutes.txt --out minutes.html
  cairn audit report --code \"$CODE\" --out code.html")]
pub struct Report {
    /// Report what this author wrote or approved: its name, or its id in 64 hex digits
    #[arg(long, value_name = "ID|NAME")]
    office: Option<AuthorKey>,
    /// Report whether and when this document was recorded; it does not leave this machine
    #[arg(long = "file", value_name = "DOCUMENT", conflicts_with_all = PERIOD)]
    document: Option<PathBuf>,
    /// The same for a document's BLAKE3 hash, 64 hex digits
    #[arg(long, value_name = "HEX", value_parser = parse_hash, conflicts_with_all = PERIOD)]
    hash: Option<Hash>,
    /// Report every change of this health code, 64 hex digits or the holder's pass; needs a node's auditor
    /// listener
    #[arg(long, value_name = "CODE", value_parser = health_code, conflicts_with_all = PERIOD)]
    code: Option<Hash>,
    #[arg(long, visible_alias = "since", value_name = "TIME", value_parser = parse_moment, help = period::START)]
    from: Option<Moment>,
    #[command(flatten)]
    end: End,
    /// Language of the report
    #[arg(long, value_enum, default_value_t = ReportLanguage::Zh)]
    language: ReportLanguage,
    /// Maximum number of entries that are listed one by one; the totals count all
    #[arg(long, value_name = "N", default_value_t = 1_000)]
    limit: u64,
    /// File for the report
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum ReportLanguage {
    /// Chinese
    Zh,
    /// English
    En,
}

/// A report that was written.
#[derive(Debug, Serialize)]
struct Written {
    file: String,
    /// BLAKE3 of the file.
    file_hash: String,
    /// The number of entries, or of a code's states.
    found: u64,
    listed: u64,
    restricted: bool,
    certificate: Certificate,
}

impl Report {
    /// Writes the report. If something cannot be verified, no report is written.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let ending = self.out.extension().and_then(|ending| ending.to_str());
        if ending.is_some_and(|ending| ending.eq_ignore_ascii_case("pdf")) {
            return Err(Failure::usage(
                "--out: the report is HTML; name a file that ends with .html, and print it to PDF in a browser",
            ));
        }
        let (settings, subject) = (global.settings()?, self.subject()?);
        let session = session::connect(&settings).await?;
        let mut options = Options::new(match self.language {
            ReportLanguage::Zh => Language::Chinese,
            ReportLanguage::En => Language::English,
        });
        options.utc_offset_ms = system::utc_offset_ms(system::now_ms());
        options.max_listed = self.limit;
        let bar = progress::bar(global, 0, "blocks");
        let report = report::write(&session, &subject, options, &bar).await;
        bar.finish();
        let report = report.map_err(|failure| self.end.advise(failure))?;
        let is_private = report.is_restricted || self.code.is_some();
        result_file::write(&self.out, report.html.as_bytes(), is_private)?;
        let written = Written {
            file: self.out.display().to_string(),
            file_hash: hash::plain(report.html.as_bytes()).to_string(),
            found: report.found,
            listed: report.listed,
            restricted: report.is_restricted,
            certificate: Certificate::of(&report.checkpoint),
        };
        let noun = self.code.map_or("entry", |_| "state");
        output::print(global, &written, |written| written.table(noun));
        self.end.note();
        Ok(())
    }

    fn subject(&self) -> Result<Subject, Failure> {
        let period = Period {
            since_ms: period::start_ms(self.from),
            to_ms: self.end.to_ms(),
        };
        let document = self.document.as_deref().map(document_hash).transpose()?;
        Ok(match (&self.office, document.or(self.hash), self.code) {
            (Some(office), _, _) => Subject::Office(office.clone(), period),
            (_, Some(hash), _) => Subject::Document(hash),
            (_, _, Some(code)) => Subject::Code(code),
            _ => Subject::Period(period),
        })
    }
}

impl Written {
    fn table(&self, noun: &str) -> Vec<(String, String)> {
        let mut found = output::many(self.found, noun);
        if self.listed < self.found {
            let listed = count(self.listed);
            found += &format!(", of which the first {listed} are listed; for more, raise --limit");
        }
        let (height, as_of) = (
            count(self.certificate.height),
            &self.certificate.latest_as_of,
        );
        let mut lines = vec![
            line("report", &self.file),
            line("file hash", &self.file_hash),
            line("found", found),
            line(
                "up to",
                format!("block {height}, which was the newest at {as_of}"),
            ),
        ];
        if self.restricted {
            lines.push(line("restricted", "it shows data that are not public"));
        }
        lines
    }
}
