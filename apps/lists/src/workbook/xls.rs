//! Reads .xls files of Excel 5 to 2003 (MS-XLS), and files of WPS that have the same format.

use std::io::{Cursor, Read as _};

use encoding_rs::WINDOWS_1252;

use super::binary::Fields;
use super::book::{Book, ITEM, Marks, range_name};
use super::error::{Result, WorkbookError, damaged};
use super::look::{Formulas, Looks, Value};
use super::number_format::{Calendar, Mode};
use super::xls_text::{CodePage, Record};

const FORMULA: u16 = 0x0006;
const END: u16 = 0x000a;
const DATE_1904: u16 = 0x0022;
const PASSWORD: u16 = 0x002f;
const FONT: u16 = 0x0031;
const CODE_PAGE: u16 = 0x0042;
const COLUMNS: u16 = 0x007d;
const SHEET: u16 = 0x0085;
const SHORT_NUMBERS: u16 = 0x00bd;
const RICH_LABEL: u16 = 0x00d6;
const STYLE: u16 = 0x00e0;
const MERGED: u16 = 0x00e5;
const STRINGS: u16 = 0x00fc;
const SHARED_LABEL: u16 = 0x00fd;
const CONDITIONAL: u16 = 0x01b0;
const CONDITION: u16 = 0x01b1;
const COMPUTED_BY: u16 = 0x01c1;
const NUMBER: u16 = 0x0203;
const LABEL: u16 = 0x0204;
const TRUTH_OR_ERROR: u16 = 0x0205;
const FORMULA_TEXT: u16 = 0x0207;
const ROW: u16 = 0x0208;
const SHORT_NUMBER: u16 = 0x027e;
const FORMAT: u16 = 0x041e;
const BEGIN: u16 = 0x0809;
/// Cells of Excel 4 and earlier, which some programs write into later files.
const OLD_CELLS: [u16; 6] = [0x0002, 0x0003, 0x0004, 0x0005, 0x0206, 0x0406];
/// What the first record of a workbook says, unlike that of a single sheet.
const WORKBOOK: u16 = 0x0005;

/// The version of Excel 97 and later, which have Unicode.
const UNICODE_VERSION: u16 = 0x0600;
/// A row that is lower, in twentieths of a point, shows nothing that can be read.
const MIN_HEIGHT: u16 = 40;
/// The same for the width of a column, in 256ths of a character.
const MIN_WIDTH: u16 = 128;

pub(super) fn read(bytes: &[u8], mode: Mode) -> Result<Book> {
    let mut file = cfb::CompoundFile::open(Cursor::new(bytes)).map_err(damaged)?;
    if file.exists("/EncryptedPackage") {
        return Err(WorkbookError::Password);
    }
    let name = if file.exists("/Workbook") {
        "/Workbook"
    } else {
        "/Book"
    };
    if !file.exists(name) {
        return Err(WorkbookError::OtherFormat);
    }
    let mut stream = Vec::new();
    let opened = file.open_stream(name).map_err(damaged)?;
    let read = opened.take(bytes.len() as u64).read_to_end(&mut stream);
    read.map_err(damaged)?;
    let mut book = Book::default();
    let globals = Globals::read(Fields(&stream), &mut book, mode)?;
    // Sheets do not overlap, so together they have no more records than fit into the file.
    let mut records = stream.len() / 4;
    for (start, name, is_hidden) in &globals.sheets {
        let first = Record::first(Fields(&stream).after(*start)?)?;
        if first.kind != BEGIN && mode.is_corrected {
            return Err(damaged(format_args!(
                "the sheet \"{name}\" is not where the file says"
            )));
        }
        globals.read_sheet(first, &mut book, &mut records)?;
        book.end_sheet(name.clone(), *is_hidden)?;
    }
    Ok(book)
}

/// What precedes the sheets.
struct Globals {
    looks: Looks,
    /// The encoding of texts, unless they are Unicode.
    code_page: Option<CodePage>,
    /// Where each sheet begins, its name, and whether it is hidden.
    sheets: Vec<(usize, String, bool)>,
    /// Whether the file says that a program has computed its formulas.
    is_computed: bool,
}

/// Whether a font is struck out, and the index of its colour.
type Font = (bool, u16);

/// The font with this index. Index 4 is left out (MS-XLS, 2.5.129).
fn font(fonts: &[Font], index: u16) -> Font {
    let at = usize::from(index) - usize::from(index > 4);
    fonts.get(at).copied().unwrap_or((false, u16::MAX))
}

/// Whether the rule of a conditional format strikes out, hides or changes a text (MS-XLS: CF, DXFN, DXFFntD).
fn changes_text(rule: Fields<'_>) -> Result<bool> {
    let parts = rule.after(6)?.u32()?;
    let has = |bit: u32| parts >> bit & 1 != 0;
    let (has_number_format, has_font, has_fill) = (has(25), has(26), has(29));
    if has_number_format || !has_font {
        return Ok(has_number_format);
    }
    let font = rule.after(12)?;
    let is_struck = font.after(68)?.u8()? & !font.after(88)?.u8()? & 0x80 != 0;
    let is_white = matches!(font.after(80)?.u32()?, 1 | 9);
    Ok(is_struck || is_white && !has_fill)
}

impl Globals {
    fn read(stream: Fields<'_>, book: &mut Book, mode: Mode) -> Result<Globals> {
        let mut record = Record::first(stream)?;
        match record.kind {
            BEGIN if record.fields.after(2)?.u16()? == WORKBOOK || !mode.is_corrected => {}
            BEGIN | 0x0009 | 0x0209 | 0x0409 => return Err(WorkbookError::OtherFormat),
            _ => return Err(damaged("it has an unknown format")),
        }
        let is_old = record.fields.u16()? < UNICODE_VERSION;
        let mut code_page = is_old.then_some(CodePage {
            encoding: WINDOWS_1252,
            is_doubted: mode.is_corrected,
        });
        let (mut fonts, mut formats, mut styles) = (Vec::new(), Vec::new(), Vec::new());
        let (mut sheets, mut strings) = (Vec::new(), None);
        let (mut is_from_1904, mut is_computed) = (false, false);
        while record.kind != END {
            record = record.next()?;
            let mut fields = record.fields;
            if [FONT, FORMAT, STYLE, SHEET].contains(&record.kind) {
                book.charge(ITEM + fields.0.len())?;
            }
            match record.kind {
                PASSWORD => return Err(WorkbookError::Password),
                DATE_1904 => is_from_1904 = fields.u16()? == 1,
                COMPUTED_BY => is_computed = true,
                CODE_PAGE if is_old => {
                    let stated = codepage::to_encoding(fields.u16()?).map(|encoding| CodePage {
                        encoding,
                        is_doubted: false,
                    });
                    code_page = stated.or(code_page);
                }
                FONT => {
                    let mut fields = fields.after(2)?;
                    fonts.push((fields.u16()? & 8 != 0, fields.u16()?));
                    // The character set of a font, such as a Chinese one, overrides a western code page.
                    let is_eastern = matches!(fields.0.get(6), Some(128..=238));
                    if let Some(page) = code_page.as_mut().filter(|it| it.encoding == WINDOWS_1252)
                    {
                        page.is_doubted |= is_eastern && mode.is_corrected;
                    }
                }
                FORMAT => {
                    let id = record.fields.u16()?;
                    let len = match is_old {
                        true => record.fields.u8()?.into(),
                        false => record.fields.u16()?,
                    };
                    // Cells with a format that cannot be read are named later.
                    formats.extend(record.text(len, code_page).map(|(code, _)| (id, code)));
                }
                STYLE => {
                    let is_filled = match is_old {
                        true => fields.after(10)?.u8()? & 0x3f != 0,
                        false => fields.after(17)?.u8()? >> 2 != 0,
                    };
                    styles.push((fields.u16()?, fields.u16()?, is_filled));
                }
                SHEET => {
                    let (start, state, kind) = (fields.u32()?, fields.u8()?, fields.u8()?);
                    let len = fields.u8()?.into();
                    record.fields = fields;
                    let (name, _) = record.text(len, code_page)?;
                    // Other kinds are charts and programs.
                    sheets.extend((kind == 0).then_some((start as usize, name, state & 3 != 0)));
                }
                STRINGS => strings = Some(record),
                _ => {}
            }
        }
        let mut looks = Looks::new(Calendar { mode, is_from_1904 });
        for (id, code) in formats {
            looks.add_format(book, id.into(), &code)?;
        }
        for (index, format, is_filled) in styles {
            let (is_struck, colour) = font(&fonts, index);
            let is_white = matches!(colour, 1 | 9) && !is_filled;
            let marks = Marks::STRUCK.when(is_struck) | Marks::UNSEEN.when(is_white);
            looks.add_style(book, format.into(), marks)?;
        }
        if let Some(mut strings) = strings {
            // Not all programs state the right number of strings.
            strings.fields.bytes(8)?;
            while strings.has_more() {
                let len = strings.word()?;
                let (text, parts) = strings.text(len, None)?;
                let is_struck = parts.into_iter().any(|index| font(&fonts, index).0);
                looks.add_string(book, &text, Marks::STRUCK.when(is_struck))?;
            }
        }
        Ok(Globals {
            looks,
            code_page,
            sheets,
            is_computed,
        })
    }

    fn read_sheet(
        &self,
        mut record: Record<'_>,
        book: &mut Book,
        records: &mut usize,
    ) -> Result<()> {
        let mut formulas = Formulas::default();
        // Place and style of the formula whose text is in the next record.
        let mut awaited = None;
        // Charts in a sheet begin and end like sheets.
        let mut depth = 1;
        // The range of the conditional format whose rules follow.
        let mut range = None;
        let is_corrected = self.looks.is_corrected();
        while depth > 0 {
            record = record.next()?;
            *records = records.checked_sub(1).ok_or(WorkbookError::TooLarge)?;
            let mut fields = record.fields;
            match record.kind {
                BEGIN => depth += 1,
                END => depth -= 1,
                _ if depth > 1 => {}
                ROW => {
                    let row = u32::from(fields.u16()?);
                    let (height, flags) = (fields.after(4)?.u16()?, fields.after(10)?.u8()?);
                    let is_low = flags & 0x40 != 0 && height < MIN_HEIGHT;
                    if flags & 0x20 != 0 || is_low {
                        book.hide_rows(row..=row)?;
                    }
                }
                COLUMNS => {
                    let (first, last, width) = (fields.u16()?, fields.u16()?, fields.u16()?);
                    if fields.after(2)?.u8()? & 1 != 0 || width < MIN_WIDTH {
                        book.hide_columns(first.into()..=last.max(first).into())?;
                    }
                }
                MERGED => {
                    for _ in 0..fields.u16()? {
                        let mut next = || fields.u16().map(u32::from);
                        book.merge(next()?..=next()?, next()?..=next()?)?;
                    }
                }
                CONDITIONAL if is_corrected => {
                    let mut fields = fields.after(4)?;
                    let mut next = || fields.u16().map(u32::from);
                    range = Some(range_name(&(next()?..=next()?), &(next()?..=next()?)));
                }
                CONDITION if changes_text(fields).unwrap_or(true) => {
                    range
                        .take()
                        .map_or(Ok(()), |range| book.add_conditional(range))?;
                }
                kind if is_corrected && OLD_CELLS.contains(&kind) => {
                    return Err(WorkbookError::OtherFormat);
                }
                FORMULA_TEXT => {
                    let len = record.fields.u16()?;
                    let (text, _) = record.text(len, self.code_page)?;
                    if let Some((at, style)) = awaited.take() {
                        let result = Value::Text(&text, Marks::NONE);
                        formulas.put(book, &self.looks, at, style, result)?;
                    }
                }
                FORMULA | NUMBER | SHORT_NUMBER | SHORT_NUMBERS | LABEL | RICH_LABEL
                | SHARED_LABEL | TRUTH_OR_ERROR => {
                    self.read_cell(record, book, &mut formulas, &mut awaited)?
                }
                _ => {}
            }
        }
        self.give_up(&mut awaited, book)?;
        formulas.end(book, &self.looks, self.is_computed)
    }

    /// Adds a formula whose text has not followed it.
    fn give_up(&self, awaited: &mut Option<((u32, u32), usize)>, book: &mut Book) -> Result<()> {
        match awaited.take_if(|_| self.looks.is_corrected()) {
            Some((at, style)) => self.looks.put(book, at, style, Value::Uncomputed),
            None => Ok(()),
        }
    }

    fn read_cell(
        &self,
        mut record: Record<'_>,
        book: &mut Book,
        formulas: &mut Formulas,
        awaited: &mut Option<((u32, u32), usize)>,
    ) -> Result<()> {
        self.give_up(awaited, book)?;
        let fields = &mut record.fields;
        let mut at = (u32::from(fields.u16()?), u32::from(fields.u16()?));
        let mut style = usize::from(fields.u16()?);
        let text;
        let value = match record.kind {
            NUMBER => Value::Number(fields.f64()?),
            SHORT_NUMBER => Value::Number(fields.short_number()?),
            SHORT_NUMBERS => loop {
                let value = Value::Number(fields.short_number()?);
                // The record ends with the last column.
                if fields.0.len() <= 2 {
                    break value;
                }
                self.looks.put(book, at, style, value)?;
                (at.1, style) = (at.1 + 1, fields.u16()?.into());
            },
            SHARED_LABEL => Value::Shared(fields.u32()? as usize),
            TRUTH_OR_ERROR => match (fields.u8()?, fields.u8()?) {
                (truth, 0) => Value::Truth(truth != 0),
                (error, _) => Value::Error(error),
            },
            FORMULA => {
                let result = match *fields.bytes(8)? {
                    [0, .., 0xff, 0xff] => {
                        *awaited = Some((at, style));
                        return Ok(());
                    }
                    [1, _, truth, .., 0xff, 0xff] => Value::Truth(truth != 0),
                    [2, _, error, .., 0xff, 0xff] => Value::Error(error),
                    [.., 0xff, 0xff] => Value::Text("", Marks::NONE),
                    ref number => Value::Number(Fields(number).f64()?),
                };
                return formulas.put(book, &self.looks, at, style, result);
            }
            _ => {
                let len = fields.u16()?;
                text = record.text(len, self.code_page)?.0;
                Value::Text(&text, Marks::NONE)
            }
        };
        self.looks.put(book, at, style, value)
    }
}
