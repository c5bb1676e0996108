//! `cairn code issue`: issues new health codes, after writing them to a file.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use cairn_client::session::{self, Session};
use cairn_client::{key_file, system};
use cairn_ledger::apps::health_codes::code::effective_status;
use cairn_lists::problems::MAX_SHOWN;
use cairn_lists::table::Table;
use cairn_office::code::codes_file;
use cairn_office::code::handout::Handout;
use cairn_office::code::issue::{self, HolderNames, People};
use cairn_office::code::people::Held;
use cairn_office::code::people_list::PeopleList;
use cairn_office::print::page_address;
use cairn_proto::v1::EntryKind;
use clap::{ArgGroup, Args};
use serde::Serialize;

use super::people::{ResultFlags, note_people, note_uncounted};
use super::values::{BodyVisibility, visibility};
use crate::commands::status_label::label;
use crate::exit::Failure;
use crate::global::Global;
use crate::list::Workbook;
use crate::output::{self, count, line};
use crate::{disclosure, progress};

/// Arguments of `cairn code issue`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("handout").multiple(true).requires("page"))]
pub struct Issue {
    /// The authority's author key
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// The region of the health codes, as spelled in the authority's mandate
    #[arg(long, value_name = "NAME")]
    region: String,
    /// Number of health codes to issue (default: one for each holder)
    #[arg(
        long,
        value_name = "N",
        required_unless_present = "holders",
        value_parser = clap::value_parser!(u64).range(1..=10_000_000)
    )]
    count: Option<u64>,
    /// Workbook or CSV file with a column named "id_card". Each health code is bound to the holder's identity
    /// document. Only salted hashes are submitted, and the salts are written to --out
    #[arg(long, value_name = "FILE")]
    holders: Option<PathBuf>,
    /// The column of --holders that contains the document numbers, if it is not named "id_card"
    #[arg(long, value_name = "NAME", requires = "holders")]
    identity_column: Option<String>,
    /// The --out file of an earlier run. Repeat the flag for every earlier run in the region. A person who
    /// has a health code for the region in these files does not get another, even if that code has expired
    #[arg(long, value_name = "FILE", requires = "holders")]
    issued: Vec<PathBuf>,
    /// Issue codes even if the --issued files lack some of the codes that the authority has issued in the
    /// region. The holder of such a code, even of a red one, then gets a second, green code
    #[arg(long, requires = "holders")]
    second_codes: bool,
    /// Comma-separated line numbers in --holders whose identity number is correct, even though the health
    /// code for that number was issued to a different name
    #[arg(long, value_name = "LINES", value_delimiter = ',', requires = "issued")]
    confirm_names: Vec<u64>,
    #[command(flatten)]
    results: ResultFlags,
    #[command(flatten)]
    workbook: Workbook,
    /// Number of days for which the health codes are valid
    #[arg(long, value_name = "DAYS", value_parser = clap::value_parser!(u64).range(1..=36_500))]
    valid_days: u64,
    /// Write the new health codes to this file. With --holders, each row also has the holder's line in that
    /// list and the masked document number
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Who can read the list of health codes on the ledger (default: restricted)
    #[arg(long, value_enum)]
    visibility: Option<BodyVisibility>,
    /// URL of the web UI in which holders open their health codes. Used by --links and --sheets
    #[arg(long, value_name = "URL", value_parser = page_address, requires = "handout")]
    page: Option<String>,
    /// Also write each holder's link to this CSV file, so that you can send the links out
    #[arg(long, value_name = "FILE", group = "handout")]
    links: Option<PathBuf>,
    /// Also write a printable sheet for each holder to this directory, with 100 sheets per HTML file
    #[arg(long, value_name = "DIR", group = "handout")]
    sheets: Option<PathBuf>,
}

impl Issue {
    fn identity_column(&self) -> &str {
        let column = self.identity_column.as_deref();
        column.unwrap_or(codes_file::ID_CARD)
    }

    /// Whether the list of holders has the default column, and not the one that is named.
    fn has_only_default_column(&self) -> bool {
        // Standard input can be read only once.
        let Some(path) = self.holders.as_ref().filter(|path| path.is_file()) else {
            return false;
        };
        let has = |column: &str| {
            let table = Table::read(&self.workbook.of(path));
            table.is_ok_and(|table| table.headed(&[column]).has(column))
        };
        !has(self.identity_column()) && has(codes_file::ID_CARD)
    }
}

/// Issues codes.
pub async fn run(global: &Global, mut args: Issue) -> Result<(), Failure> {
    let started = Instant::now();
    // A profile may name the column for the lists of lotteries.
    if global.defaults.has("identity-column") && args.has_only_default_column() {
        args.identity_column = None;
    }
    let authority = key_file::author(&args.key)?;
    let (people, names) = people(&args)?;
    let what = issue::Issue {
        people,
        names,
        region: args.region.clone(),
        valid_days: args.valid_days,
        out: args.out.clone(),
        visibility: visibility(EntryKind::CodeIssue, args.visibility),
        issued: args.issued.clone(),
        second_codes: args.second_codes,
    };
    let session = session::connect(&global.settings()?).await?;
    disclosure::note(global, EntryKind::CodeIssue, what.visibility);
    let bar = progress::bar(global, 0, "codes");
    let issued = issue::issue(&session, &authority, what, &bar).await?;
    bar.finish();
    let left_out =
        (!args.issued.is_empty()).then(|| note_left_out(global, &args, &issued.left_out));
    if issued.codes == 0 {
        let result = serde_json::json!({ "codes": 0, "entries": 0, "left_out": left_out });
        output::print(global, &result, |_| {
            vec![line("codes", "0, because every holder already has a code")]
        });
        return Ok(());
    }
    let seconds = started.elapsed().as_secs_f64();
    let sheets = hand_out(global, &session, &args).await.map_err(|failure| {
        let next = "the codes are issued: run the command again with the same --out";
        failure.map(|message| format!("{message}; {next}"))
    })?;
    let issued = Issued {
        codes: issued.codes,
        entries: issued.entries,
        file: args.out.display().to_string(),
        holders: issued.holders,
        valid_until_ms: issued.valid_until_ms,
        seconds,
        links: args.links.map(|path| path.display().to_string()),
        sheets,
        left_out,
    };
    output::print(global, &issued, Issued::table);
    Ok(())
}

/// Names the first holders who have a code already, and returns the lines of all.
fn note_left_out(global: &Global, args: &Issue, held: &[Held]) -> Vec<u64> {
    let status = |it: &Held| {
        let status = effective_status(&it.state, system::now_ms().max(it.state.valid_from_ms));
        status.map_or("expired", label)
    };
    let people = held.chunk_by(|one, next| one.listed.line == next.listed.line);
    let people = people.map(|codes| {
        (
            codes[0].listed.line,
            Vec::from_iter(codes.iter().map(status)).join(", "),
        )
    });
    let people = Vec::from_iter(people);
    let what = "a code already, and no new one; cairn code renew --issued renews expired ones";
    if let Some(holders) = args.holders.as_ref().filter(|_| !global.quiet) {
        note_people(&args.workbook.of(holders), what, &people, MAX_SHOWN);
    }
    people.into_iter().map(|(line, _)| line).collect()
}

/// Writes what holders get, and returns the files of sheets.
async fn hand_out(
    global: &Global,
    session: &Session,
    args: &Issue,
) -> Result<Vec<String>, Failure> {
    let Some(page) = &args.page else {
        return Ok(Vec::new());
    };
    let mut handout = Handout::read(&session.chain.id, &args.out, page)?;
    if let Some(links) = &args.links {
        let mut inputs = [&args.out, &args.key]
            .into_iter()
            .chain(&args.holders)
            .chain(&args.issued);
        if inputs.any(|input| is_same_file(input, links)) {
            let links = links.display();
            let message = format!("--links would overwrite {links}; choose another file");
            return Err(Failure::usage(message));
        }
        handout.write_links(links)?;
    }
    let Some(folder) = &args.sheets else {
        return Ok(Vec::new());
    };
    if let Some(list) = &args.holders {
        handout.add_names(&args.workbook.of(list), args.identity_column())?;
    }
    let bar = progress::bar(global, 0, "sheets");
    let files = handout.write_sheets(session, folder, &bar).await?;
    bar.finish();
    Ok(files
        .iter()
        .map(|path| path.display().to_string())
        .collect())
}

fn is_same_file(one: &Path, other: &Path) -> bool {
    let [one, other] = [one, other].map(|path| fs::canonicalize(path).ok());
    one.is_some() && one == other
}

/// For whom the codes are: --count people, or those in --holders, with their lines. Both must agree.
fn people(args: &Issue) -> Result<(People, HolderNames), Failure> {
    let Some(path) = &args.holders else {
        // clap requires one of the two.
        return Ok((
            People::Unnamed(args.count.unwrap_or(0)),
            HolderNames::default(),
        ));
    };
    let column = args.identity_column();
    let source = args.workbook.warning(path, |table| table.headed(&[column]));
    let decisions = args.results.decisions(&args.confirm_names);
    let list = PeopleList {
        source: &source,
        column,
        decisions: &decisions,
    };
    let listed = list.holders()?;
    note_uncounted(&source, listed.uncounted.len());
    let names = HolderNames {
        file: path.clone(),
        names: listed.names,
        confirmed: decisions.confirmed_names,
    };
    let holders = listed.people.len() as u64;
    match args.count {
        Some(requested) if requested != holders => Err(Failure::usage(format!(
            "--count is {requested}, but --holders has {holders} rows; omit --count"
        ))),
        _ => Ok((People::Holders(listed.people), names)),
    }
}

/// The issued codes, as they are printed.
#[derive(Debug, Serialize)]
struct Issued {
    codes: u64,
    entries: u64,
    file: String,
    /// Number of codes that are bound to a document.
    holders: u64,
    valid_until_ms: u64,
    seconds: f64,
    /// The file with the holders' links.
    #[serde(skip_serializing_if = "Option::is_none")]
    links: Option<String>,
    /// The files with the holders' sheets.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sheets: Vec<String>,
    /// With `--issued`: the lines of those who have a code already.
    #[serde(skip_serializing_if = "Option::is_none")]
    left_out: Option<Vec<u64>>,
}

impl Issued {
    fn table(&self) -> Vec<(String, String)> {
        let mut lines = vec![
            line("codes", format!("{}, issued as green", count(self.codes))),
            line("bound to holders", count(self.holders)),
            line("entries", count(self.entries)),
            line("valid until", output::timestamp(self.valid_until_ms)),
            line("file", &self.file),
            line("time", format!("{:.2} s, certified", self.seconds)),
        ];
        lines.extend(
            self.left_out
                .iter()
                .map(|it| line("omitted", count(it.len() as u64))),
        );
        lines.extend(self.links.iter().map(|file| line("links", file)));
        match &self.sheets[..] {
            [] => {}
            [only] => lines.push(line("sheets", only)),
            [first, .., last] => lines.push(line("sheets", format!("{first} to {last}"))),
        }
        lines
    }
}
