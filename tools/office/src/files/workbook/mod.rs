//! Reads workbooks of spreadsheet programs: each cell with the text that its sheet shows, and what the sheet
//! hides. Which of this belongs to a list is decided in `table`.
//!
//! The file formats are read here, because libraries for them return values without their looks: for most
//! formats they know neither hidden rows nor number formats, and they allocate a sheet's whole rectangle.
//! Containers, XML and number formats are left to libraries.
//!
//! - The result: `book`, with `look` (fonts) and `number_format`; `error`.
//! - Containers: `package` (ZIP and XML), `binary` (fields of records).
//! - File formats: `xlsx` with `xlsx_styles`, `xlsb`, `xls` with `xls_text`, `ods`.

mod binary;
mod book;
mod error;
mod look;
mod number_format;
mod ods;
mod package;
mod xls;
mod xls_text;
mod xlsb;
mod xlsx;
mod xlsx_styles;

pub(crate) use book::{Book, Cell, Marks, Sheet, column_name};
pub use error::WorkbookError;
pub(crate) use number_format::Numbers;

use package::Package;

/// How ZIP files begin, the container of newer workbooks.
const ZIP: &[u8] = b"PK\x03\x04";
/// How compound files begin, the container of .xls and of all workbooks with a password.
const COMPOUND: &[u8] = b"\xd0\xcf\x11\xe0";

/// Whether a file begins like a workbook, whatever it is called.
pub(crate) fn is_workbook(bytes: &[u8]) -> bool {
    bytes.starts_with(ZIP) || bytes.starts_with(COMPOUND)
}

/// Reads all sheets that have content.
pub(crate) fn read(bytes: &[u8], numbers: Numbers) -> Result<Book, WorkbookError> {
    if bytes.starts_with(COMPOUND) {
        return xls::read(bytes, numbers);
    }
    let mut package = Package::open(bytes)?;
    if package.has(ods::CONTENT) {
        return ods::read(&mut package, numbers);
    }
    let parts = package.parts()?;
    match parts.workbook.ends_with(".bin") {
        true => xlsb::read(&mut package, &parts, numbers),
        false => xlsx::read(&mut package, &parts, numbers),
    }
}
