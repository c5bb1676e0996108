//! `cairn kv list`: an author's present names, values and versions, also as a file that `put` takes back.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use cairn_client::json::kv::{ListedValue, ListingSummary};
use cairn_client::kv::{self, ListOptions, Listed, Listing, RestsOn};
use cairn_client::session::{self, Session};
use cairn_ledger::entry::Signer;
use cairn_ledger::verify::facts::AUTHOR_REVOKED;
use cairn_office::kv::{ListingFile, Unlisted, check_complete, why_unlisted};
use cairn_office::print::page_address;
use serde_json::json;

use super::whose::{Whose, never_absent};
use crate::exit::Failure;
use crate::global::{Format, Global};
use crate::output::{self, count, line, many};
use crate::{progress, result_file, versions};

/// A table shows so many values.
const MAX_ROWS: usize = 1_000;

/// `cairn kv list`
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    whose: Whose,
    /// List only names that start with this prefix
    #[arg(long, value_name = "TEXT")]
    prefix: Option<String>,
    /// Take the names with the prefix from one node's index, which is quick in a large register. The list then
    /// has only public values, and the node could omit a name unnoticed
    #[arg(long, requires = "prefix", conflicts_with_all = ["no_index", "read_own", "restricted_out"])]
    allow_incomplete: bool,
    /// Read the whole log instead of the nodes' indexes. That proves that no name is missing, also from before
    /// edition 11
    #[arg(long)]
    no_index: bool,
    /// For the names from before edition 11: if the index of only one institution responds, rely on that index
    /// instead of reading the log. That institution could omit a name unnoticed
    #[arg(long)]
    trust_one_index: bool,
    /// Write the public values to this CSV file. Pass - to write to standard output
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Write the restricted values to this CSV file, which only you can read. Requires --read-own or an
    /// auditor listener
    #[arg(long, value_name = "FILE")]
    restricted_out: Option<PathBuf>,
    /// Add a link to each value in the web UI at this URL, such as https://notary.example:7401
    #[arg(long, value_name = "URL")]
    #[allow(rustdoc::bare_urls, reason = "the comment is the text of --help")]
    page: Option<String>,
}

type Values = BTreeMap<String, Listed>;
/// The link to a name's value, if links are asked for.
type Link<'a> = Option<&'a dyn Fn(&str) -> String>;

impl Args {
    /// Prints the values, or writes them to files.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let page = self.page.as_deref().map(page_address).transpose()?;
        let is_out = |path: &Path| self.out.as_deref().map(resolved) == Some(resolved(path));
        if (self.restricted_out.as_ref()).is_some_and(|path| is_stdout(path) || is_out(path)) {
            let message = "restricted values need a separate file; specify a different file with \
                 --restricted-out";
            return Err(Failure::usage(message.to_owned()));
        }
        let session = session::connect(&global.settings()?).await?;
        let mut listing = self.list(global, &session).await.map_err(never_absent)?;
        // From here on, the listing has nothing that must not be printed.
        let all = std::mem::take(&mut listing.values).into_iter();
        let (public, restricted): (Values, Values) = all.partition(|(_, latest)| latest.is_public);
        listing.values = public;
        let link = page.map(|page| {
            let author = listing.author.clone();
            let chain_id = session.chain.id;
            move |name: &str| kv::link(&page, &chain_id, &author, name)
        });
        let link: Link<'_> = link.as_ref().map(|link| link as _);

        let mut lines = self.summary(&listing, restricted.len() as u64);
        let mut left_out = Vec::new();
        if let Some(path) = &self.restricted_out {
            if listing.withheld > 0 {
                return Err(Failure::failed(format!(
                    "no file was written, because the node withholds {}; add --read-own and --key, \
                     or connect to an auditor listener",
                    many(listing.withheld, "restricted value")
                )));
            }
            result_file::write(path, &csv(&restricted, false, link, &mut left_out)?, true)?;
            lines.push(line("restricted file", path.display()));
        }
        if let Some(path) = &self.out {
            let content = csv(&listing.values, true, link, &mut left_out)?;
            if is_stdout(path) {
                output::note_table(&lines);
                output::bytes(&content);
                return check_complete(&left_out);
            }
            result_file::write(path, &content, false)?;
            lines.push(line("file", path.display()));
        }

        if global.output == Format::Json {
            print_json(&listing, restricted.len(), &left_out, link);
        } else {
            output::print(global, &(), |()| lines);
            if self.out.is_none() && !listing.values.is_empty() {
                print_values(global, &listing.values, link);
            }
        }
        check_complete(&left_out)
    }

    async fn list(&self, global: &Global, session: &Session) -> Result<Listing, Failure> {
        let key = self.whose.own_key()?;
        let mut options = ListOptions::default();
        options.prefix = self.prefix.as_deref().unwrap_or_default();
        options.allow_incomplete = self.allow_incomplete;
        options.without_index = self.no_index;
        options.trust_one_index = self.trust_one_index;
        options.allow_revoked = self.whose.allow_revoked;
        options.own_key = key.as_ref().map(|key| key as &dyn Signer);
        let author = self.whose.author(global, session, options.own_key).await?;
        let bar = progress::bar(global, 0, "entries");
        let listing = kv::list(session, &author, options, &bar).await;
        bar.finish();
        listing
    }

    /// Whatever puts the values in doubt comes first.
    fn summary(&self, listing: &Listing, restricted: u64) -> Vec<(String, String)> {
        let mut lines = Vec::from_iter(
            listing
                .author_revoked
                .then(|| line("warning", AUTHOR_REVOKED)),
        );
        let id = hex::encode(&listing.author);
        lines.push(line("author", format!("{} ({id})", listing.author_name)));
        lines.extend(listing.approver.as_ref().map(versions::approver));
        lines.extend(self.prefix.as_ref().map(|prefix| line("prefix", prefix)));
        lines.push(line("public values", count(listing.values.len() as u64)));
        let any_prefix = self.prefix.as_ref().map_or("", |_| " with any prefix");
        for (what, names, remark) in [
            (
                "restricted",
                restricted,
                ": only --restricted-out writes their values".to_owned(),
            ),
            (
                "withheld",
                listing.withheld,
                format!("{any_prefix}: their author can use --read-own and --restricted-out"),
            ),
            ("erased", listing.erased, any_prefix.to_owned()),
            ("deleted", listing.deleted, any_prefix.to_owned()),
        ] {
            lines.extend((names > 0).then(|| line(what, many(names, "name") + &remark)));
        }
        let remedy = match listing.rests_on {
            RestsOn::OneIndex if listing.is_public_only => "",
            RestsOn::OneIndex => "; add a node of another institution to --node, or add --no-index",
            _ => "",
        };
        lines.push(line("complete", listing.completeness() + remedy));
        lines
    }
}

/// One spelling of a file that need not exist.
fn resolved(path: &Path) -> PathBuf {
    let folder = cairn_client::file::folder_of(path).canonicalize();
    let in_folder = || folder.map(|folder| folder.join(path.file_name().unwrap_or_default()));
    let found = path.canonicalize().or_else(|_| in_folder());
    found.unwrap_or_else(|_| path.to_owned())
}

fn is_stdout(path: &Path) -> bool {
    path == Path::new("-")
}

/// The content of a file. Values that would not come back from it are added to `left_out`.
fn csv(
    values: &Values,
    is_public: bool,
    link: Link<'_>,
    left_out: &mut Vec<Unlisted>,
) -> Result<Vec<u8>, Failure> {
    let failed = |error: io::Error| Failure::failed(format!("the list was not written: {error}"));
    let mut file = ListingFile::new(is_public, link.is_some()).map_err(failed)?;
    for (name, latest) in values {
        let value = &latest.value;
        if let Some(why) = why_unlisted(value) {
            let name = name.clone();
            left_out.push(Unlisted { name, why });
            continue;
        }
        let link = link.map(|link| link(name));
        let text = String::from_utf8_lossy(value);
        let added = file.add(name, &text, latest.version, link.as_deref());
        added.map_err(failed)?;
    }
    file.finish().map_err(failed)
}

fn print_json(listing: &Listing, restricted: usize, left_out: &[Unlisted], link: Link<'_>) {
    let mut summary = json!(ListingSummary::of(listing));
    summary["values"] = json!([]);
    summary["restricted"] = restricted.into();
    summary["left_out"] = left_out
        .iter()
        .map(|value| json!({ "name": value.name, "why": value.why }))
        .collect();
    let values = listing.values.iter().map(|(name, latest)| {
        let mut value = json!(ListedValue::of(name.clone(), latest));
        if let Some(link) = link {
            value["link"] = link(name).into();
        }
        value
    });
    output::json_with_list(&summary, "values", values);
}

fn print_values(global: &Global, values: &Values, link: Link<'_>) {
    let row = |(name, latest): (&String, &Listed)| {
        let mut cells = vec![name.clone(), latest.version.to_string()];
        cells.extend(link.map(|link| link(name)));
        // It comes last, because one long value would widen its whole column.
        cells.push(versions::present_value(&latest.value));
        cells
    };
    let rows = Vec::from_iter(values.iter().take(MAX_ROWS).map(row));
    let header = [
        Some("name"),
        Some("version"),
        link.map(|_| "link"),
        Some("value"),
    ];
    output::text("");
    output::rows(
        global,
        &rows,
        &Vec::from_iter(header.into_iter().flatten()),
        Vec::clone,
    );
    if values.len() > MAX_ROWS {
        let more = count((values.len() - MAX_ROWS) as u64);
        output::text(&format!("and {more} more; --out FILE and -o json have all"));
    }
}
