//! `cairn kv put`: puts a value, or a list of values, under the author's names.

use std::path::PathBuf;

use cairn_client::kv::{self, Put, Written};
use cairn_client::{file, session};
use cairn_office::key_file;
use cairn_office::kv::{COLUMNS, read_list};
use clap::ArgGroup;
use serde::Serialize;

use crate::exit::Failure;
use crate::global::Global;
use crate::list::{Encoding, Workbook};
use crate::output::{self, count, line};
use crate::progress;

/// `cairn kv put`
#[derive(Debug, clap::Args)]
// There is no default for the readers, because what is public cannot be erased.
#[command(
    group(ArgGroup::new("source").required(true).args(["value", "file", "from"])),
    group(ArgGroup::new("readers").required(true).args(["public", "restricted"]))
)]
pub struct Args {
    /// The name
    #[arg(required_unless_present = "from", conflicts_with = "from")]
    name: Option<String>,
    /// The value, as text
    #[arg(allow_negative_numbers = true)]
    value: Option<String>,
    /// Take the value from this file, byte for byte
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// A workbook or a CSV file with the columns name and value, and optionally if_version
    #[arg(long, value_name = "LIST")]
    from: Option<PathBuf>,
    /// Everybody can read name and value, for ever
    #[arg(long)]
    public: bool,
    /// Only auditors and the nodes' operators can read the value, and it can be erased
    #[arg(long)]
    restricted: bool,
    /// Put it as the version after this one, or fail; 0 for a new name
    #[arg(long, value_name = "N", conflicts_with = "from")]
    if_version: Option<u64>,
    /// Your author key file
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// Character encoding of the CSV file (default: detected)
    #[arg(long, value_name = "NAME")]
    encoding: Option<Encoding>,
    #[command(flatten)]
    workbook: Workbook,
}

#[derive(Debug, Serialize)]
struct WrittenView<'a> {
    name: &'a str,
    version: u64,
    entry_id: String,
    leaf_index: u64,
    /// False if another call had put the value.
    is_new: bool,
    /// True if a later version had replaced it.
    is_replaced: bool,
}

#[derive(Debug, Serialize)]
struct ListView<'a> {
    recorded: u64,
    unchanged: u64,
    values: Vec<WrittenView<'a>>,
}

impl WrittenView<'_> {
    fn of<'a>((put, written): (&'a Put, &Written)) -> WrittenView<'a> {
        WrittenView {
            name: &put.name,
            version: written.version,
            entry_id: written.entry_id.to_string(),
            leaf_index: written.leaf_index,
            is_new: written.is_new,
            is_replaced: written.is_replaced,
        }
    }

    fn table(&self) -> Vec<(String, String)> {
        let outcome = if self.is_new {
            "recorded"
        } else {
            "recorded before"
        };
        let since = match self.is_replaced {
            true => ", which a later one has replaced",
            false => "",
        };
        vec![
            line(outcome, self.name),
            line("version", format!("{}{since}", self.version)),
            line("entry", &self.entry_id),
            line("leaf", self.leaf_index),
        ]
    }
}

impl Args {
    /// Puts the values.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let key = key_file::author(&self.key)?;
        let puts = self.puts()?;
        let session = session::connect(&global.settings()?).await?;
        if self.from.is_none() {
            let written = kv::put(&session, &puts[0], &key).await?;
            output::print(
                global,
                &WrittenView::of((&puts[0], &written)),
                WrittenView::table,
            );
            return Ok(());
        }
        let bar = progress::bar(global, puts.len() as u64, "values");
        let written = kv::put_all(&session, &puts, &key, &bar).await;
        bar.finish();
        let written = written?;
        let recorded = written.iter().filter(|it| it.is_new).count() as u64;
        let view = ListView {
            recorded,
            unchanged: puts.len() as u64 - recorded,
            values: puts.iter().zip(&written).map(WrittenView::of).collect(),
        };
        output::print(global, &view, |view| {
            vec![
                line("recorded", count(view.recorded)),
                line("unchanged", count(view.unchanged)),
            ]
        });
        Ok(())
    }

    fn puts(&self) -> Result<Vec<Put>, Failure> {
        let value = match (&self.from, &self.file) {
            (Some(list), _) => {
                let list = self.workbook.warning(list, |table| table.headed(&COLUMNS));
                return read_list(&list, self.encoding.map(Into::into), self.public);
            }
            (None, Some(path)) => file::read(path)?,
            (None, None) => self.value.clone().unwrap_or_default().into_bytes(),
        };
        let put = Put {
            name: self.name.clone().unwrap_or_default(),
            value: value.into(),
            is_public: self.public,
            if_version: self.if_version,
        };
        put.check().map_err(Failure::Usage)?;
        Ok(vec![put])
    }
}
