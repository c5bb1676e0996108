//! Why a list cannot be read.

use std::path::Path;

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_files::text_file::Flaw;

use crate::workbook::{FORMATS, WorkbookError};

/// Why a file cannot be read. Invalid rows are reported separately.
#[derive(Debug, thiserror::Error)]
pub enum TableError {
    /// The file does not exist or cannot be read.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// The file is not text in its encoding.
    #[error("{flaw} ({})", FORMATS.en)]
    Encoding {
        /// What is wrong, and in which line.
        flaw: Flaw,
        /// Whether the file has a byte order mark, so that specifying an encoding has no effect.
        is_marked: bool,
    },
    /// The file is a workbook whose list cannot be read, or a person has to decide something.
    #[error(transparent)]
    Workbook(#[from] WorkbookError),
    /// The file has no header.
    #[error("the file is empty; a line above the list must name the columns")]
    Empty,
    /// The header lacks a required column.
    #[error("there is no column \"{wanted}\"; the file has: {present}")]
    ColumnMissing {
        /// The name of the required column.
        wanted: String,
        /// The column names in the header.
        present: String,
    },
    /// The header contains a column twice.
    #[error("the column \"{0}\" appears twice; rename one of them")]
    ColumnTwice(String),
    /// A quoted field is not closed, so the following lines cannot be separated.
    #[error("the quotation mark in line {0} is not closed")]
    NotClosed(u64),
    /// The CSV parser reported an error.
    #[error(transparent)]
    Csv(#[from] csv::Error),
}

/// The number of a line that is too long.
#[derive(Debug, thiserror::Error)]
#[error("line {0} is longer than 4 MiB; check that the file is a list, with one line for each row")]
struct LongLine(usize);

/// A message in both languages. The released enum cannot get further variants.
#[derive(Debug, thiserror::Error)]
#[error("{}", .0.en)]
struct WrongFile(Bilingual);

impl TableError {
    /// The error for a flaw that only another file can correct, such as a secret key.
    pub(super) fn flawed(flaw: Flaw) -> TableError {
        std::io::Error::other(WrongFile(Bilingual::new(
            flaw.in_chinese(),
            flaw.to_string(),
        )))
        .into()
    }

    /// The error for a text that lacks a column, and whose lines must not be shown.
    pub(super) fn no_list() -> TableError {
        let told = Bilingual::new(
            "这不是名单，或者缺少所需的列；名单应有一行写明各列的名称，下面每行一条记录",
            "this is not a list with the column that is needed; a list has a line that names the columns, \
             and rows below it",
        );
        std::io::Error::other(WrongFile(told)).into()
    }

    /// The error for a line with too many bytes.
    pub(super) fn too_long(line: usize) -> TableError {
        std::io::Error::new(std::io::ErrorKind::FileTooLarge, LongLine(line)).into()
    }

    /// The error for a list with too many rows or bytes.
    pub(super) fn too_large() -> TableError {
        let message = "this list is too large: a list has 4,000,000 rows and 768 MiB at most, and half as \
                       many bytes unless it is UTF-8; split it, or delete columns that are not needed";
        std::io::Error::new(std::io::ErrorKind::FileTooLarge, message).into()
    }

    /// The message in both languages.
    pub(crate) fn describe(&self) -> Bilingual {
        let zh = match self {
            TableError::Io(error) if error.kind() == std::io::ErrorKind::FileTooLarge => {
                match error.get_ref().and_then(|inner| inner.downcast_ref()) {
                    Some(LongLine(line)) => {
                        format!("第 {line} 行超过 4 MiB；请确认这个文件是名单，并且每人各占一行")
                    }
                    None => {
                        "名单太大：最多 400 万行、768 MiB；请拆分名单，或删掉不需要的列".to_owned()
                    }
                }
            }
            TableError::Io(error) => match error.get_ref().and_then(|inner| inner.downcast_ref()) {
                Some(WrongFile(told)) => told.zh.clone(),
                None => format!("无法读取这个文件（{error}）"),
            },
            TableError::Encoding { flaw, .. } => format!("{}（{}）", flaw.in_chinese(), FORMATS.zh),
            TableError::Workbook(error) => error.in_chinese(),
            TableError::Empty => "文件是空的；名单上方应有一行写明各列的名称".to_owned(),
            // Flats may be in a column of either name.
            TableError::ColumnMissing { wanted, present } if wanted == "unit" => {
                format!("没有“房号”这一列；文件中有：{present}")
            }
            TableError::ColumnMissing { wanted, present } => {
                format!("没有“{wanted}”这一列；文件中有：{present}")
            }
            TableError::ColumnTwice(name) => format!("“{name}”这一列出现了两次；请给其中一列改名"),
            TableError::NotClosed(line) => format!("第 {line} 行的引号没有闭合；请更正"),
            TableError::Csv(error) => format!("无法读取这个 CSV 文件（{error}）"),
        };
        Bilingual::new(zh, self.to_string())
    }

    /// The failure for the list with this path, which it names.
    pub fn failure(&self, path: &Path) -> Failure {
        let failure = self.describe().into_failure(Failure::failed);
        let failure = failure.during(&path.display().to_string());
        match self {
            TableError::Encoding {
                is_marked: false, ..
            } => failure.because(Cause::Encoding),
            TableError::Workbook(WorkbookError::Doubtful(_, lines)) => {
                failure.because(Cause::Doubtful(lines.clone()))
            }
            TableError::Workbook(WorkbookError::Undecided(_, tags)) => {
                failure.because(Cause::Questions(tags.clone()))
            }
            _ => failure,
        }
    }
}
