//! The flag `--output` of commands that report something.

use std::fmt::Display;

use cairn_ledger::encoding::visible;
use serde_json::Value;

use crate::log;

/// Whether a report is for people or for programs.
#[derive(Debug, Clone, Copy, clap::Args)]
pub struct Output {
    /// The format of the output
    #[arg(long, short, value_enum, default_value_t = Format::Table, value_name = "FORMAT")]
    output: Format,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    Table,
    Json,
}

impl Output {
    /// Prints a line of the report for people, if that is wanted.
    pub fn line(self, line: impl Display) {
        if self.output == Format::Table {
            log::print(line);
        }
    }

    /// Whether the report is for programs.
    pub fn is_json(self) -> bool {
        self.output == Format::Json
    }

    /// Prints the whole report for programs, if that is wanted.
    pub fn json(self, report: &Value) {
        if self.is_json() {
            log::print(visible::escape_json(report.to_string()));
        }
    }
}

/// The line of a status that names the ledger.
pub fn ledger_line(name: &str, chain_id: &[u8]) -> String {
    /// The number of bytes of a chain id that are shown to people.
    const SHORT_ID: usize = 6;
    let short = hex::encode(chain_id.get(..SHORT_ID).unwrap_or(chain_id));
    format!("ledger     {name} ({short}…)")
}
