//! `cairn entry list`: searches the ledger, and says whether the list is complete.

use cairn_audit::dates;
use cairn_audit::search::{Filter, Found, Outcomes, Search};
use cairn_audit::values::{Recorded, Values, ValuesNow};
use cairn_client::author_search::AuthorKey;
use cairn_client::ids::parse_hash;
use cairn_client::json::duration::{Moment, parse_moment};
use cairn_client::json::words;
use cairn_client::submit::reject_reason;
use cairn_client::{session, text};
use cairn_ledger::apps::kv::recorded::is_register_write;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::EntryKind;
use clap::{Args, ValueEnum};
use serde::Serialize;
use serde_json::{Map, Value};

use super::show::note_unproven;
use super::table::Table;
use crate::certificate::Certificate;
use crate::commands::entry::export::{self, Csv};
use crate::exit::Failure;
use crate::global::{Format, Global};
use crate::output::{self, Lines, count, entries, timestamp};
use crate::period::{self, End};
use crate::progress;

/// The length of a list that has no filter and no format for export.
const DEFAULT_LIMIT: u64 = 20;
/// So many entries or writes wait for one request about the latest versions of their values.
const MAX_WAITING: usize = 500;

/// `cairn entry list`
#[derive(Debug, Args)]
#[command(after_help = "\
An entry must match all filters. If you repeat --author, --approver, --signer or --kind, an entry
has to match only one of that flag's values.

A single node cannot hide an entry from the list. From edition 11 on, the ledger has a log of each
author's entries. With --author, --approver or --signer, one node then proves that the list is
complete, and the command reads only the blocks with those entries.

For other searches, and for entries from before edition 11, the command merges the indexes of two
institutions if --node specifies their nodes. Otherwise the command reads and verifies all blocks
in the period. It always reads all blocks to list rejected entries. Reading all blocks of a large
ledger is slow, so specify a period.

The last line on stderr reports whether the list is complete, and how that is known.

Examples:
  cairn entry list --from 1200 --limit 50 --genesis genesis.bin
  cairn entry list --signer \"Epidemic Control Office\" --since 2026-06-01 --through 2026-06-07 --rejected
  cairn entry list --kind status-order --with-body --format csv > orders.csv")]
pub struct List {
    /// List only entries by this author. Pass the author's name, id or one of the author's public keys (64
    /// hex digits)
    #[arg(long, value_name = "ID|NAME")]
    author: Vec<AuthorKey>,
    /// List only entries that this author approved
    #[arg(long, value_name = "ID|NAME")]
    approver: Vec<AuthorKey>,
    /// List only entries that this author wrote or approved
    #[arg(long, value_name = "ID|NAME")]
    signer: Vec<AuthorKey>,
    /// List only entries of this kind, such as evidence or status-order. The kind named-value includes
    /// transactions
    #[arg(long, value_name = "KIND", value_parser = parse_kinds)]
    kind: Vec<Kinds>,
    /// List only entries about this subject. Pass the id of a lottery, an order, an appeal or an author, or
    /// the hash of a document or of a name
    #[arg(long, value_name = "HEX", value_parser = parse_hash)]
    subject: Option<Hash>,
    #[arg(long, value_name = "TIME", value_parser = parse_moment, help = period::START)]
    since: Option<Moment>,
    #[command(flatten)]
    end: End,
    /// Also list entries that the rules rejected, with the reason
    #[arg(long)]
    rejected: bool,
    /// List only entries that the rules rejected
    #[arg(long, conflicts_with = "rejected")]
    only_rejected: bool,
    /// Start at this leaf index
    #[arg(long, value_name = "LEAF", default_value_t = 0)]
    from: u64,
    /// Maximum number of entries to list (default: 20, or no limit with a filter, --rejected or --format)
    #[arg(long, value_name = "N")]
    limit: Option<u64>,
    /// List all entries
    #[arg(long, conflicts_with = "limit")]
    all: bool,
    /// Stream the entries in this format instead of the --output format. Each entry is printed as soon as it
    /// is verified
    #[arg(long, value_enum)]
    format: Option<Export>,
    /// In JSON and CSV output, include the content of each entry if the node returns it
    #[arg(long)]
    with_body: bool,
    /// With -o json, print one object that contains the entries and states whether the list is proven to be
    /// complete. Implies --no-index
    #[arg(long, conflicts_with = "format")]
    as_object: bool,
    /// Prove that the list is complete, even if that means reading all blocks in the period. By default, a search
    /// that the authors' logs do not cover trusts that at least one of two institutions' indexes is complete
    #[arg(long)]
    no_index: bool,
    /// Use the indexes of two institutions even with --as-object. The field "complete" is then proven only if
    /// "indexes" is empty
    #[arg(long, conflicts_with = "no_index")]
    index: bool,
}

/// A format for other programs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Export {
    /// CSV for spreadsheet applications, written so that they treat all names as text
    Csv,
    /// JSON lines: one object for each entry
    Jsonl,
}

/// Kinds, separated by commas.
#[derive(Debug, Clone)]
struct Kinds(Vec<EntryKind>);

fn parse_kinds(typed: &str) -> Result<Kinds, String> {
    // Tables spell kinds with blanks.
    let kind = |text: &str| match words::parse_kind(&words::word(text).replace(' ', "-")) {
        Ok(kind) => Ok(kind.kind),
        Err(known) => Err(format!("is not a kind of entry; {known}")),
    };
    text::list(typed, kind).map(Kinds)
}

/// An entry, as it is listed.
#[derive(Debug, Serialize)]
struct Listed {
    /// None if the entry was rejected.
    leaf_index: Option<u64>,
    entry_id: String,
    /// The kind as forms, HTTP and the packages spell it.
    entry_kind: String,
    height: u64,
    ledger_time: String,
    certified_by: String,
    outcome: &'static str,
    reason: Option<&'static str>,
    /// The key that signed.
    author: String,
    author_id: String,
    author_name: String,
    approvers: Vec<Approver>,
    subject: String,
    visibility: String,
    body_len: u64,
    /// Only on request. Null if the node did not show it.
    #[serde(skip_serializing_if = "Option::is_none")]
    body: Option<Value>,
    /// Only with the body, for an entry that writes to a register.
    #[serde(flatten)]
    register: Map<String, Value>,
}

#[derive(Debug, Serialize)]
struct Approver {
    id: String,
    name: String,
    public_key: String,
}

/// The entries, and what the list covers.
#[derive(Debug, Serialize)]
struct Whole {
    entries: Vec<Listed>,
    /// Whether no further entry up to the certificate passes the filters.
    complete: bool,
    /// The institutions whose indexes say so. Empty: it is proven.
    indexes: Vec<String>,
    /// From this leaf on, the authors' logs prove it, and `indexes` applies only to earlier entries.
    #[serde(skip_serializing_if = "Option::is_none")]
    proven_from_leaf: Option<u64>,
    /// Whether the limit has cut the list.
    truncated: bool,
    certificate: Certificate,
}

/// What has been listed.
#[derive(Debug, Default)]
struct Tally {
    entries: u64,
    rejected: u64,
    without_body: u64,
    is_truncated: bool,
}

impl List {
    /// Prints the entries, and then what is proven of the list.
    pub async fn run(mut self, global: &Global) -> Result<(), Failure> {
        let is_table = self.format.is_none() && global.output == Format::Table;
        if is_table && global.defaults.has("with-body") {
            self.with_body = false;
        }
        if is_table && self.with_body {
            return Err(Failure::usage(
                "a table has no room for bodies; add --format csv or --format jsonl, or read one \
                 entry with cairn entry get",
            ));
        }
        let session = session::connect(&global.settings()?).await?;
        let (filter, bar) = (self.filter(), progress::bar(global, 0, "blocks"));
        let search = Search::new(&session, &filter, &bar).await;
        let mut search = search.map_err(|failure| self.end.advise(failure))?;
        let mut lines = Lines::new(global);
        let csv = self.csv(&filter);
        let mut values = Values::new(&session);
        let (mut waiting, mut has_values) = (Vec::new(), false);
        let mut table = Table::default();
        let (mut listed, mut tally) = (Vec::new(), Tally::default());
        // A table has no column for the proven date.
        let compares_dates = !is_table && session.has_several_nodes();
        // An error before the first entry leaves the output empty.
        let mut next = search.next().await?;
        if self.format == Some(Export::Csv) {
            lines.text(&csv.header());
        }
        loop {
            tally.is_truncated = next.is_some() && tally.entries == self.limit();
            let found = next.filter(|_| !tally.is_truncated);
            let is_last = found.is_none();
            waiting.extend(found.inspect(|found| tally.add(found)));
            let waits_for_dates = compares_dates && waiting.len() < dates::BLOCKS_AT_ONCE;
            if is_last || !(waits_for_dates || self.can_wait(&waiting)) {
                if compares_dates {
                    dates::take_earliest(&session, &mut waiting).await?;
                }
                let proven = self.prove_values(&mut values, &waiting).await?;
                has_values |= proven.iter().any(Option::is_some);
                for (found, value) in waiting.drain(..).zip(proven) {
                    match self.format {
                        Some(Export::Csv) => {
                            for row in csv.rows(&found, value.as_ref(), self.subject) {
                                lines.text(&row);
                            }
                        }
                        Some(Export::Jsonl) => {
                            lines.json(&Listed::of(&found, self.with_body, value))
                        }
                        None if is_table => table.add(found),
                        None => listed.push(Listed::of(&found, self.with_body, value)),
                    }
                }
            }
            if is_last {
                break;
            }
            next = search.next().await?;
        }
        bar.finish();
        lines.flush();
        if self.as_object && global.output == Format::Json {
            let whole = Whole {
                entries: listed,
                complete: !tally.is_truncated && filter.is_provable(),
                indexes: search.indexes().to_vec(),
                proven_from_leaf: search.proven_from_leaf(),
                truncated: tally.is_truncated,
                certificate: Certificate::of(search.checkpoint()),
            };
            output::print(global, &whole, |_| Vec::new());
        } else if is_table {
            table.has_approvers = self.is_search();
            table.has_reasons = self.rejected || self.only_rejected;
            table.print();
        } else if self.format.is_none() {
            output::print(global, &listed, |_| Vec::new());
        }
        // The statement below stays the last line.
        global.defaults.take_notes().for_each(output::note);
        self.end.note();
        note_unproven(&values);
        if has_values && self.format == Some(Export::Csv) && filter.kinds.is_empty() {
            output::note(
                "note: values in this list may have been replaced; --kind named-value adds columns that say so",
            );
        }
        if self.with_body && tally.without_body > 0 {
            output::note(format_args!(
                "note: the node did not return the body of {}: restricted bodies are available \
                 only on the auditor listener, and erased bodies are gone",
                entries(tally.without_body)
            ));
        }
        output::note(tally.statement(&filter, &search));
        Ok(())
    }

    /// Only a list that asks for values has columns for them, because scripts may count the columns of the others.
    fn csv(&self, filter: &Filter) -> Csv {
        if self.with_body && filter.kinds.iter().copied().any(is_register_write) {
            Csv::with_values()
        } else {
            Csv::new(self.with_body)
        }
    }

    /// Entries are printed at once, unless they stand behind a value whose latest version has to be asked for.
    fn can_wait(&self, waiting: &[Found]) -> bool {
        let first = waiting.first().map(|found| found.envelope.kind());
        let weight = |found: &Found| found.values.len().max(1);
        self.with_body
            && first.is_some_and(is_register_write)
            && waiting.iter().map(weight).sum::<usize>() < MAX_WAITING
    }

    /// For each entry what is proven about its values, if any are shown.
    async fn prove_values(
        &self,
        values: &mut Values<'_>,
        all: &[Found],
    ) -> Result<Vec<Option<ValuesNow>>, Failure> {
        if !self.with_body {
            return Ok(all.iter().map(|_| None).collect());
        }
        let entries = Vec::from_iter(all.iter().map(Recorded::found));
        let mut proven = values.of(&entries).await?;
        // CSV has no column for the reason.
        if self.format != Some(Export::Csv) {
            values.explain_missing(&entries, &mut proven).await?;
        }
        Ok(proven)
    }

    fn filter(&self) -> Filter {
        Filter {
            from_leaf: self.from,
            since_ms: period::start_ms(self.since),
            to_ms: self.end.to_ms(),
            authors: self.author.clone(),
            approvers: self.approver.clone(),
            signers: self.signer.clone(),
            kinds: self.kind.iter().flat_map(|kinds| kinds.0.clone()).collect(),
            subject: self.subject,
            // Scripts take the object's `complete` for proven.
            uses_indexes: self.index || !(self.no_index || self.as_object),
            outcomes: match (self.rejected, self.only_rejected) {
                (_, true) => Outcomes::Rejected,
                (true, false) => Outcomes::All,
                (false, false) => Outcomes::Accepted,
            },
            takes_one_index: false,
        }
    }

    /// Whether the user asks for certain entries.
    fn is_search(&self) -> bool {
        let named = [&self.author, &self.approver, &self.signer];
        named.iter().any(|authors| !authors.is_empty())
            || !self.kind.is_empty()
            || self.subject.is_some()
            || self.since.is_some()
            || self.end.to_ms().is_some()
            || self.rejected
            || self.only_rejected
    }

    /// A search or an export that stopped early without being asked to would be taken for the answer.
    fn limit(&self) -> u64 {
        let wants_all = self.all || self.format.is_some() || self.is_search();
        let default = if wants_all { u64::MAX } else { DEFAULT_LIMIT };
        self.limit.unwrap_or(default)
    }
}

impl Tally {
    fn add(&mut self, found: &Found) {
        self.entries += 1;
        self.rejected += u64::from(found.outcome.is_err());
        self.without_body +=
            u64::from(found.body.is_none() || found.values.iter().any(|value| value.is_empty()));
    }

    /// Says whether the list is complete, and up to where.
    fn statement(&self, filter: &Filter, search: &Search<'_>) -> String {
        let (checkpoint, complete) = (search.checkpoint(), output::completeness(search.indexes()));
        let found = match filter.outcomes {
            Outcomes::Accepted => entries(self.entries),
            _ => format!(
                "{} ({} rejected)",
                entries(self.entries),
                count(self.rejected)
            ),
        };
        if self.is_truncated {
            return format!(
                "{found}: the list is not complete, because more follow; for all of them, use --all"
            );
        }
        let as_of_ms = checkpoint.latest_as_of_ms();
        let since = (filter.since_ms > 0).then(|| format!(" from {}", timestamp(filter.since_ms)));
        // Only a block after the period proves that none within it can follow.
        let newest_ms = checkpoint.header().timestamp_ms;
        let end = match filter.to_ms.filter(|to_ms| *to_ms <= newest_ms) {
            Some(to_ms) => format!("up to {}, which is not included", timestamp(to_ms)),
            None => format!(
                "up to block {}, which was the newest at {}",
                count(checkpoint.header().height),
                timestamp(as_of_ms)
            ),
        };
        let except = match filter.is_provable() {
            true => "",
            false => ", except for approvals of rejected entries, which a node can omit",
        };
        let since = since.unwrap_or_default();
        let from = match filter.from_leaf {
            0 => String::new(),
            leaf if since.is_empty() => format!(" from leaf {leaf}"),
            leaf => format!(" and from leaf {leaf}"),
        };
        let earlier = match search.proven_from_leaf() {
            None | Some(0) => String::new(),
            Some(leaf) if search.indexes().is_empty() => {
                format!(
                    "; the authors' logs begin at leaf {leaf}, so all earlier blocks of the period were read"
                )
            }
            Some(leaf) => {
                format!("; from leaf {leaf} on, the authors' logs prove that without the indexes")
            }
        };
        format!("{found}: {complete}{since}{from} {end}{except}{earlier}")
    }
}

impl Listed {
    fn of(found: &Found, with_body: bool, values: Option<ValuesNow>) -> Listed {
        let envelope = &found.envelope;
        let register = match values.map(|values| values.facts(&Recorded::found(found))) {
            Some(Value::Object(facts)) => facts,
            _ => Map::new(),
        };
        let approvers = found.approvers.iter().map(|approver| Approver {
            id: hex::encode(&approver.id),
            name: approver.name.clone(),
            public_key: hex::encode(&approver.public_key),
        });
        Listed {
            leaf_index: found.outcome.ok(),
            entry_id: found.id.to_string(),
            entry_kind: words::kind_word(envelope.kind()),
            height: found.height,
            ledger_time: timestamp(found.timestamp_ms),
            certified_by: timestamp(found.certified_by_ms),
            outcome: export::outcome(found),
            reason: found.outcome.err().map(reject_reason),
            author: hex::encode(&envelope.author),
            author_id: hex::encode(&found.author.id),
            author_name: found.author.name.clone(),
            approvers: approvers.collect(),
            subject: hex::encode(&envelope.subject),
            visibility: export::visibility(found),
            body_len: envelope.body_len,
            body: with_body.then(|| export::body(found).unwrap_or_default()),
            register,
        }
    }
}
