//! Why a workbook cannot be read.

use std::fmt::Display;

use crate::text::language::Both;

/// Why a workbook cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum WorkbookError {
    /// The file is damaged, or no workbook.
    #[error(
        "this workbook cannot be read ({0}); open it in a spreadsheet program, and save it again, or \
         save the sheet as \"CSV UTF-8\""
    )]
    Unreadable(String),
    /// The file is encrypted.
    #[error("this workbook has a password; remove it, or save the sheet as \"CSV UTF-8\"")]
    Password,
    /// The file unpacks to more than any list needs.
    #[error(
        "this workbook is too large: it unpacks to more than the largest list, of 4,000,000 rows, needs; \
         delete the sheets and columns that are not needed, or save the sheet as \"CSV UTF-8\""
    )]
    TooLarge,
    /// A person has to say how it is read.
    #[error("{}", .0.en)]
    Undecided(Both),
}

impl WorkbookError {
    /// The message in Chinese.
    pub(crate) fn in_chinese(&self) -> &str {
        match self {
            WorkbookError::Unreadable(_) => {
                "无法读取这个工作簿；请用表格软件打开后重新保存，或另存为“CSV UTF-8”"
            }
            WorkbookError::Password => "这个工作簿设有密码；请取消密码，或另存为“CSV UTF-8”",
            WorkbookError::TooLarge => {
                "这个工作簿太大，超过了最大名单（400 万行）所需；请删掉不需要的工作表和列，或另存为“CSV UTF-8”"
            }
            WorkbookError::Undecided(question) => &question.zh,
        }
    }
}

/// The result of reading a workbook.
pub(super) type Result<T> = std::result::Result<T, WorkbookError>;

/// The error for a damaged file.
pub(super) fn damaged(what: impl Display) -> WorkbookError {
    WorkbookError::Unreadable(what.to_string())
}
