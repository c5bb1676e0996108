//! The codes that an order leaves out, and the file that lists them for a later order.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::remedy::Remedy;
use cairn_client::text::{count, many, timestamp};
use cairn_client::{file, private_file, terms};
use cairn_files::FileKind;
use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::problems::MAX_SHOWN;
use serde::{Deserialize, Serialize};

use super::effect::Eased;
use super::overlap::{Easing, Term};

/// A code that keeps its status, because the order would ease or shorten its restriction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LeftOut {
    /// The code, in hex.
    pub code: String,
    /// The code's line in the list.
    pub line: u64,
    /// The status that the code keeps.
    pub present: Term,
    /// How the order would have eased the code.
    pub easing: Easing,
    /// Whether the mandate allows that.
    pub is_allowed: bool,
}

impl LeftOut {
    pub(super) fn from_eased(eased: &Eased) -> LeftOut {
        LeftOut {
            code: hex::encode(eased.listed.code),
            line: eased.listed.line,
            present: eased.overlap.present,
            easing: eased.overlap.easing,
            is_allowed: eased.overlap.is_allowed,
        }
    }

    fn status(&self) -> String {
        terms::code_status(self.present.status()).en.to_lowercase()
    }

    /// Why the code is left out.
    pub(super) fn reason(&self) -> String {
        let status = self.status();
        let forbidden = format!(
            "the order would end its {status} status early, which the mandate does not allow"
        );
        match (self.is_allowed, self.easing) {
            (true, Easing::Milder) => "the order would make it milder at once".to_owned(),
            (true, _) => "the order would end earlier".to_owned(),
            (false, Easing::StricterButShorter) => {
                format!("{forbidden}; to make it stricter, give an order that lasts as long")
            }
            (false, _) => forbidden,
        }
    }
}

/// Names the codes that an order leaves out. None if there are none.
pub fn remainder(left_out: &[LeftOut]) -> Option<String> {
    if left_out.is_empty() {
        return None;
    }
    let lines = left_out.iter().map(|code| {
        let present = code.present.label();
        format!("line {}: stays {present}; {}", code.line, code.reason())
    });
    let mut text = format!(
        "the order omits {} whose restriction it would ease or shorten{}",
        many(left_out.len() as u64, "code"),
        first_lines(lines)
    );
    text.push_str("\nif this order still applies when their present status ends, give it for those codes then");
    if left_out.iter().any(|code| code.is_allowed) {
        text.push_str("\nif easing is intended, give a new order for those codes that permits it");
    }
    Some(text)
}

/// The step that would include codes which were left out.
pub fn remedy(left_out: &[LeftOut]) -> Option<Remedy> {
    left_out
        .iter()
        .any(|code| code.is_allowed)
        .then_some(Remedy::PermitEasing)
}

/// The first lines, indented below a sentence, and the number of the others.
pub(super) fn first_lines(lines: impl ExactSizeIterator<Item = String>) -> String {
    let more = lines.len().saturating_sub(MAX_SHOWN);
    let last = (more > 0).then(|| format!("and {} more", count(more as u64)));
    let shown = lines.take(MAX_SHOWN).chain(last);
    shown.flat_map(|line| ["\n  ".to_owned(), line]).collect()
}

/// Writes the codes to a file beside their `list`, and returns its path: `contacts.left-out.csv` for `contacts.xlsx`.
/// If the list is a pipe, the file is `order.left-out.csv` in the current directory.
///
/// No file is replaced. If that name has other content, the new name gets a number.
pub fn write(list: &Path, left_out: &[LeftOut]) -> Result<PathBuf, Failure> {
    let list = if list.is_file() {
        list
    } else {
        Path::new("order")
    };
    let mut path = list.with_extension("left-out.csv");
    let failed = |path: &Path, error: io::Error| {
        Failure::failed(format!("cannot write {}: {error}", path.display()))
    };
    let content = content(left_out).map_err(|error| failed(&path, error))?;
    for number in 2_u64.. {
        let locked = file::lock(&path)?;
        if !path.exists() {
            let written = private_file::update(&locked, |file| file.write_all(&content));
            written.map_err(|error| failed(&path, error))?;
            break;
        }
        if FileKind::List
            .read(&path)
            .is_ok_and(|existing| existing == content)
        {
            break;
        }
        path = list.with_extension(format!("left-out-{number}.csv"));
    }
    Ok(path)
}

fn content(left_out: &[LeftOut]) -> io::Result<Vec<u8>> {
    let mut lines = CsvWriter::for_programs(Vec::new());
    lines.row(["code", "list_line", "status", "until"])?;
    for code in left_out {
        let until = match code.present.lapses_at_ms {
            0 => String::new(),
            end_ms => timestamp(end_ms),
        };
        lines.push(&code.code);
        lines.row([code.line.to_string(), code.status(), until])?;
    }
    lines.finish()
}
