//! Prints one line of JSON for each file that is named: its sheets and cells, or why it is refused.
//! `apps/lists/libreoffice` runs it.
#![allow(clippy::print_stdout)]

use cairn_lists::table::{Reading, cells_as_json};
use serde_json::json;

fn main() -> std::io::Result<()> {
    for file in std::env::args_os().skip(1) {
        match cells_as_json(&std::fs::read(file)?, Reading::default()) {
            Ok(sheets) => println!("{}", json!({ "sheets": sheets })),
            Err(error) => println!("{}", json!({ "refusal": error.to_string() })),
        }
    }
    Ok(())
}
