//! Reads .xlsb files (MS-XLSB): the parts of an .xlsx file, as binary records.

use std::io::{BufRead as _, Read};

use super::binary::{Fields, units};
use super::book::{Book, ITEM, Marks, range_name};
use super::error::{Result, WorkbookError};
use super::look::{Looks, Value};
use super::number_format::{Calendar, Mode};
use super::package::{MAX_PIECE, Package, Parts, unreadable};

const ROW: usize = 0;
const BLANK: usize = 1;
const SHORT_NUMBER: usize = 2;
const ERROR: usize = 3;
const TRUTH: usize = 4;
const NUMBER: usize = 5;
const TEXT: usize = 6;
const SHARED: usize = 7;
const FORMULA_TEXT: usize = 8;
const FORMULA_NUMBER: usize = 9;
const FORMULA_TRUTH: usize = 10;
const FORMULA_ERROR: usize = 11;
/// The kinds from [`BLANK`] to [`SHARED`] again, for a cell in the next column.
const NEXT_BLANK: usize = 12;
const NEXT_SHARED: usize = 18;
const STRING: usize = 19;
const FONT: usize = 43;
const FORMAT: usize = 44;
const STYLE: usize = 47;
const COLUMNS: usize = 60;
const RICH_TEXT: usize = 62;
const PROPERTIES: usize = 153;
const SHEET: usize = 156;
const MERGED: usize = 176;
const CONDITIONAL: usize = 461;
const BEGIN_STYLES: usize = 617;
const END_STYLES: usize = 618;

/// A row that is lower, in twentieths of a point, shows nothing that can be read.
const MIN_HEIGHT: u16 = 40;
/// The same for the width of a column, in 256ths of a character.
const MIN_WIDTH: u32 = 128;

pub(super) fn read(package: &mut Package<'_>, parts: &Parts, mode: Mode) -> Result<Book> {
    let mut book = Book::default();
    let (mut sheets, mut is_from_1904) = (Vec::new(), false);
    walk(package, &parts.workbook, |kind, mut fields| {
        match kind {
            PROPERTIES => is_from_1904 = fields.u8()? & 1 != 0,
            // A sheet without a part has the length -1 in the place of its id.
            SHEET if fields.after(8)?.u32()? != u32::MAX => {
                book.charge(ITEM + fields.0.len())?;
                let (state, _) = (fields.u32()?, fields.u32()?);
                sheets.push((text(&mut fields)?, text(&mut fields)?, state != 0));
            }
            _ => {}
        }
        Ok(())
    })?;
    let mut looks = Looks::new(Calendar { mode, is_from_1904 });
    let mut fonts: Vec<Marks> = Vec::new();
    if let Some(path) = &parts.styles {
        let mut is_in_styles = false;
        walk(package, path, |kind, mut fields| {
            match kind {
                BEGIN_STYLES | END_STYLES => is_in_styles = kind == BEGIN_STYLES,
                FORMAT => looks.add_format(&mut book, fields.u16()?.into(), &text(&mut fields)?)?,
                FONT => {
                    book.charge(ITEM)?;
                    let is_struck = fields.after(2)?.u8()? & 8 != 0;
                    let colour = fields.after(12)?.bytes(7)?;
                    let is_white = colour[0] & 1 != 0 && colour[2..] == [0, 0, 0xff, 0xff, 0xff];
                    fonts.push(Marks::STRUCK.when(is_struck) | Marks::UNSEEN.when(is_white));
                }
                STYLE if is_in_styles => {
                    let mut fields = fields.after(2)?;
                    let (format, font, fill) = (fields.u16()?, fields.u16()?, fields.u16()?);
                    let font = fonts.get(usize::from(font)).copied().unwrap_or_default();
                    let on_colour = Marks::STRUCK.when(font.has(Marks::STRUCK));
                    let marks = if fill == 0 { font } else { on_colour };
                    looks.add_style(&mut book, format.into(), marks)?;
                }
                _ => {}
            }
            Ok(())
        })?;
    }
    if let Some(path) = &parts.strings {
        walk(package, path, |kind, fields| match kind {
            STRING => {
                let (text, marks) = rich_text(fields, &fonts)?;
                looks.add_string(&mut book, &text, marks)
            }
            _ => Ok(()),
        })?;
    }
    for (id, name, is_hidden) in sheets {
        if let Some(path) = parts.sheet(&id)? {
            read_sheet(package, path, &mut book, &looks, &fonts)?;
            book.end_sheet(name, is_hidden)?;
        }
    }
    Ok(book)
}

fn read_sheet(
    package: &mut Package<'_>,
    path: &str,
    book: &mut Book,
    looks: &Looks,
    fonts: &[Marks],
) -> Result<()> {
    let (mut row, mut next_column) = (0, 0_u32);
    walk(package, path, |kind, mut fields| {
        let (kind, column) = match kind {
            ROW => {
                (row, next_column) = (fields.u32()?, 0);
                let (height, flags) = (fields.after(4)?.u16()?, fields.after(7)?.u8()?);
                return match flags & 0x10 != 0 || flags & 0x20 != 0 && height < MIN_HEIGHT {
                    true => book.hide_rows(row..=row),
                    false => Ok(()),
                };
            }
            COLUMNS => {
                let (first, last, width) = (fields.u32()?, fields.u32()?, fields.u32()?);
                return match fields.after(4)?.u8()? & 1 != 0 || width < MIN_WIDTH {
                    true => book.hide_columns(first..=last.max(first)),
                    false => Ok(()),
                };
            }
            MERGED => {
                return book.merge(fields.u32()?..=fields.u32()?, fields.u32()?..=fields.u32()?);
            }
            // What its rules change is not read, so each is named.
            CONDITIONAL if looks.is_corrected() => {
                let mut first = fields.after(12)?;
                let (rows, columns) = (first.u32()?..=first.u32()?, first.u32()?..=first.u32()?);
                return book.add_conditional(range_name(&rows, &columns));
            }
            BLANK..=FORMULA_ERROR | RICH_TEXT => (kind, fields.u32()?),
            NEXT_BLANK..=NEXT_SHARED => (kind - NEXT_BLANK + BLANK, next_column),
            _ => return Ok(()),
        };
        next_column = column.saturating_add(1);
        let style = (fields.u32()? & 0xff_ffff) as usize;
        let string;
        let value = match kind {
            SHORT_NUMBER => Value::Number(fields.short_number()?),
            NUMBER | FORMULA_NUMBER => Value::Number(fields.f64()?),
            ERROR | FORMULA_ERROR => Value::Error(fields.u8()?),
            TRUTH | FORMULA_TRUTH => Value::Truth(fields.u8()? != 0),
            SHARED => Value::Shared(fields.u32()? as usize),
            TEXT | FORMULA_TEXT | RICH_TEXT => {
                string = match kind {
                    RICH_TEXT => rich_text(fields, fonts)?,
                    _ => (text(&mut fields)?, Marks::NONE),
                };
                Value::Text(&string.0, string.1)
            }
            _ => return Ok(()),
        };
        looks.put(book, (row, column), style, value)
    })
}

fn text(fields: &mut Fields<'_>) -> Result<String> {
    let len = fields.u32()? as usize;
    let units: Vec<u16> = units(fields.bytes(len.saturating_mul(2))?).collect();
    Ok(String::from_utf16_lossy(&units))
}

/// A text whose parts may have different fonts.
fn rich_text(mut fields: Fields<'_>, fonts: &[Marks]) -> Result<(String, Marks)> {
    let has_parts = fields.u8()? & 1 != 0;
    let text = text(&mut fields)?;
    let mut is_struck = false;
    for _ in 0..if has_parts { fields.u32()? } else { 0 } {
        let (_, font) = (fields.u16()?, fields.u16()?);
        is_struck |= fonts
            .get(usize::from(font))
            .is_some_and(|it| it.has(Marks::STRUCK));
    }
    Ok((text, Marks::STRUCK.when(is_struck)))
}

/// Shows the kind and the fields of each record of a part to `visit`.
fn walk(
    package: &mut Package<'_>,
    path: &str,
    mut visit: impl FnMut(usize, Fields<'_>) -> Result<()>,
) -> Result<()> {
    let mut part = package.part(path)?;
    let mut record = Vec::new();
    while !part
        .fill_buf()
        .map_err(|error| unreadable(&error))?
        .is_empty()
    {
        let (kind, len) = (number(&mut part, 2)?, number(&mut part, 4)?);
        if len > MAX_PIECE {
            return Err(WorkbookError::TooLarge);
        }
        record.resize(len, 0);
        part.read_exact(&mut record)
            .map_err(|error| unreadable(&error))?;
        part.get_mut().next_piece();
        visit(kind, Fields(&record))?;
    }
    Ok(())
}

/// A number with seven bits in each of up to `most` bytes. The eighth bit says that another byte follows.
fn number(part: &mut impl Read, most: usize) -> Result<usize> {
    let (mut number, mut byte) = (0, [0]);
    for at in 0..most {
        part.read_exact(&mut byte)
            .map_err(|error| unreadable(&error))?;
        number |= usize::from(byte[0] & 0x7f) << (7 * at);
        if byte[0] & 0x80 == 0 {
            break;
        }
    }
    Ok(number)
}
