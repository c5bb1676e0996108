//! Reads .xlsx and .xlsm files (ECMA-376, 18.2 to 18.4).

use std::borrow::Cow;

use super::book::{Book, ITEM, Marks};
use super::error::{Result, damaged};
use super::look::{Formulas, Looks, Value};
use super::number_format::{Calendar, Mode};
use super::package::{Node, Package, Parts, Tag, append};
use super::xlsx_styles::{self, Overlay, strikes};

/// A row that is lower, in points, shows nothing that can be read.
const MIN_HEIGHT: f64 = 2.0;
/// The same for the width of a column, in characters.
const MIN_WIDTH: f64 = 0.5;

pub(super) fn read(package: &mut Package<'_>, parts: &Parts, mode: Mode) -> Result<Book> {
    let mut book = Book::default();
    let (mut sheets, mut is_from_1904, mut is_uncomputed) = (Vec::new(), false, false);
    package.walk(&parts.workbook, |node| {
        match node {
            Node::Open("workbookPr", tag) => is_from_1904 |= tag.flag("date1904") == Some(true),
            Node::Open("calcPr", tag) => is_uncomputed = tag.flag("fullCalcOnLoad") == Some(true),
            Node::Open("sheet", tag) => {
                let [name, id] = ["name", "id"].map(|it| tag.get(it).unwrap_or_default());
                let is_hidden = tag.get("state").is_some_and(|state| state != "visible");
                book.charge(ITEM + name.len() + id.len())?;
                sheets.push((name.into_owned(), id.into_owned(), is_hidden));
            }
            _ => {}
        }
        Ok(())
    })?;
    if sheets.is_empty() {
        return Err(damaged("it has no sheet"));
    }
    let mut looks = Looks::new(Calendar { mode, is_from_1904 });
    let overlays = match &parts.styles {
        Some(path) => xlsx_styles::read(package, path, &mut book, &mut looks)?,
        None => Vec::new(),
    };
    if let Some(path) = &parts.strings {
        let mut string = RichText::default();
        package.walk(path, |node| match node {
            Node::Open("si", _) => {
                string.clear();
                Ok(())
            }
            Node::Close("si") => looks.add_string(
                &mut book,
                &unescaped(&string.text, mode.is_corrected),
                string.marks,
            ),
            other => string.take(other),
        })?;
    }
    for (name, id, is_hidden) in sheets {
        let Some(path) = parts.sheet(&id)? else {
            continue;
        };
        let mut sheet = SheetReader::default();
        package.walk(path, |node| sheet.take(node, &mut book, &looks, &overlays))?;
        sheet.formulas.end(&mut book, &looks, !is_uncomputed)?;
        book.end_sheet(name, is_hidden)?;
    }
    Ok(book)
}

/// A text whose parts may have different fonts, or the value of a cell.
#[derive(Debug, Default)]
struct RichText {
    text: String,
    marks: Marks,
    is_in_text: bool,
    /// Whether this is the pronunciation, which is not a part of the text.
    is_phonetic: bool,
}

impl RichText {
    fn clear(&mut self) {
        self.text.clear();
        self.marks = Marks::NONE;
    }

    fn take(&mut self, node: Node<'_>) -> Result<()> {
        match node {
            Node::Open("t" | "v", _) => self.is_in_text = !self.is_phonetic,
            Node::Close("t" | "v") => self.is_in_text = false,
            Node::Open("rPh", _) => self.is_phonetic = true,
            Node::Close("rPh") => self.is_phonetic = false,
            Node::Open("strike", tag) => self.marks |= Marks::STRUCK.when(strikes(tag)),
            Node::Text(text) if self.is_in_text => append(&mut self.text, text)?,
            _ => {}
        }
        Ok(())
    }
}

/// Decodes `_xHHHH_`, a unit of UTF-16, which stands for characters that XML cannot contain. Half a
/// character becomes U+FFFD, which no identity may have. Unless `is_corrected`, halves are not decoded.
fn unescaped(text: &str, is_corrected: bool) -> Cow<'_, str> {
    if !text.contains("_x") {
        return Cow::Borrowed(text);
    }
    let (mut units, mut rest) = (Vec::new(), text);
    while let Some((before, after)) = rest.split_once("_x") {
        units.extend(before.encode_utf16());
        let digits = after.get(..4).filter(|_| after[4..].starts_with('_'));
        let digits = digits.filter(|digits| digits.bytes().all(|it| it.is_ascii_hexdigit()));
        let unit = digits.and_then(|digits| u16::from_str_radix(digits, 16).ok());
        match unit.filter(|unit| is_corrected || char::from_u32((*unit).into()).is_some()) {
            Some(unit) => {
                units.push(unit);
                rest = &after[5..];
            }
            None => {
                units.extend("_x".encode_utf16());
                rest = after;
            }
        }
    }
    Cow::Owned(String::from_utf16_lossy(&units) + rest)
}

/// How the value of a cell is written.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
enum Kind {
    #[default]
    Number,
    Shared,
    Text,
    Truth,
    Date,
    Error,
}

#[derive(Debug, Default)]
struct SheetReader {
    formulas: Formulas,
    /// The current row, and the row and column that follow unless their elements say otherwise.
    row: u32,
    next_row: u32,
    next_column: u32,
    at: (u32, u32),
    style: usize,
    kind: Kind,
    has_formula: bool,
    has_value: bool,
    value: RichText,
    /// The range of the current conditional format.
    range: String,
    /// The style of a conditional format in an extension, whether one matters, and whether its range follows.
    overlay: Option<Overlay>,
    extension_matters: bool,
    is_in_range: bool,
}

impl SheetReader {
    fn take(
        &mut self,
        node: Node<'_>,
        book: &mut Book,
        looks: &Looks,
        overlays: &[bool],
    ) -> Result<()> {
        let hides = |tag: Tag<'_>, size: &str, least: f64| {
            tag.flag("hidden") == Some(true) || tag.number(size).is_some_and(|it: f64| it < least)
        };
        match node {
            Node::Open("c", tag) => self.begin_cell(tag, looks.is_corrected())?,
            Node::Close("c") => {
                let text = unescaped(&self.value.text, looks.is_corrected());
                let value = self.value_of(&text)?;
                match self.has_formula {
                    true => self.formulas.put(book, looks, self.at, self.style, value)?,
                    false => looks.put(book, self.at, self.style, value)?,
                }
            }
            Node::Open("f", _) => self.has_formula = true,
            Node::Open("v" | "is", _) => {
                // A cell may have its text in both.
                self.value.clear();
                self.has_value = true;
                self.value.take(node)?;
            }
            Node::Open("row", tag) => {
                let number = tag.number::<u32>("r").and_then(|it| it.checked_sub(1));
                self.row = number.unwrap_or(self.next_row);
                (self.next_row, self.next_column) = (self.row.saturating_add(1), 0);
                if hides(tag, "ht", MIN_HEIGHT) {
                    book.hide_rows(self.row..=self.row)?;
                }
            }
            Node::Open("col", tag) if hides(tag, "width", MIN_WIDTH) => {
                let [first, last] = ["min", "max"].map(|it| tag.number::<u32>(it));
                if let Some(first) = first {
                    let last = last.unwrap_or(first).max(first);
                    book.hide_columns(first.saturating_sub(1)..=last.saturating_sub(1))?;
                }
            }
            Node::Open("mergeCell", tag) => {
                let range = tag.get("ref").unwrap_or_default();
                let corners = range.split_once(':');
                if let Some((Some(from), Some(to))) = corners.map(|(a, b)| (place(a), place(b))) {
                    book.merge(from.0..=to.0, from.1..=to.1)?;
                }
            }
            Node::Open("conditionalFormatting", tag) => {
                self.range = tag.get("sqref").unwrap_or_default().into_owned();
            }
            Node::Open("cfRule", tag) => {
                let overlay = tag.number("dxfId").and_then(|id: usize| overlays.get(id));
                if overlay == Some(&true) && !self.range.is_empty() {
                    book.add_conditional(std::mem::take(&mut self.range))?;
                }
            }
            // Rules that refer to other sheets are in an extension, with their styles, and the range last.
            Node::Open("dxf", _) => self.overlay = Some(Overlay::default()),
            Node::Close("dxf") => {
                self.extension_matters |= self.overlay.take().is_some_and(|it| it.matters());
            }
            Node::Open("sqref", _) => {
                self.is_in_range = std::mem::take(&mut self.extension_matters)
            }
            Node::Text(range) if self.is_in_range => {
                self.is_in_range = false;
                book.add_conditional(range.to_owned())?;
            }
            other => match &mut self.overlay {
                Some(overlay) => overlay.take(other),
                None => self.value.take(other)?,
            },
        }
        Ok(())
    }

    fn begin_cell(&mut self, tag: Tag<'_>, is_corrected: bool) -> Result<()> {
        self.at = match tag.get("r") {
            Some(name) => place(&name).ok_or_else(|| damaged("a cell has no valid name"))?,
            None => (self.row, self.next_column),
        };
        self.next_column = self.at.1.saturating_add(1);
        self.style = tag.number("s").unwrap_or(0);
        self.kind = match tag.get("t").as_deref() {
            None | Some("n") => Kind::Number,
            Some("s") => Kind::Shared,
            Some("b") => Kind::Truth,
            Some("d") => Kind::Date,
            Some("e") if is_corrected => Kind::Error,
            Some(_) => Kind::Text,
        };
        (self.has_formula, self.has_value) = (false, false);
        self.value.clear();
        Ok(())
    }

    fn value_of<'a>(&self, text: &'a str) -> Result<Value<'a>> {
        // The result of a formula can be an empty text.
        let is_missing = text.is_empty() && !(self.has_value && self.kind == Kind::Text);
        if self.has_formula && is_missing {
            return Ok(Value::Uncomputed);
        }
        let as_text = Value::Text(text, self.value.marks);
        Ok(match self.kind {
            _ if text.is_empty() => as_text,
            Kind::Text => as_text,
            Kind::Number => text.trim().parse().map_or(as_text, Value::Number),
            Kind::Shared => Value::Shared(text.trim().parse().map_err(damaged)?),
            Kind::Truth => Value::Truth(matches!(text, "1" | "true")),
            Kind::Date => Value::Date(text),
            Kind::Error => Value::NamedError(text),
        })
    }
}

/// Row and column of a name such as B3, counted from 0.
fn place(name: &str) -> Option<(u32, u32)> {
    let letters = name.bytes().take_while(u8::is_ascii_alphabetic).count();
    let (letters, digits) = name.split_at(letters);
    let column = letters.bytes().try_fold(0_u32, |column, letter| {
        let value = letter.to_ascii_uppercase() - b'A' + 1;
        column.checked_mul(26)?.checked_add(value.into())
    });
    let row: u32 = digits.parse().ok()?;
    Some((row.checked_sub(1)?, column?.checked_sub(1)?))
}

#[cfg(test)]
mod tests {
    use super::super::book::column_name;
    use super::*;

    #[test]
    fn names_of_cells_and_escaped_characters_are_decoded() {
        for (name, column) in [("A", 0), ("Z", 25), ("AA", 26), ("XFD", 16_383)] {
            assert_eq!(place(&format!("{name}7")), Some((6, column.into())));
            assert_eq!(column_name(column), name);
        }
        assert_eq!(place("A0").or(place("7")).or(place("ZZZZZZZZ1")), None);
        assert_eq!(
            unescaped("a_x000D__x005F_x0041_ _x甲乙_x1", true),
            "a\r_x0041_ _x甲乙_x1"
        );
        let halves = "_xD842__xDFB7_ _xD842_";
        assert_eq!(unescaped(halves, true), "𠮷 \u{fffd}");
        assert_eq!(unescaped(halves, false), halves);
    }
}
