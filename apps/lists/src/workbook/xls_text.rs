//! Reads the records and the texts of an .xls file. A long text continues in further records.

use encoding_rs::Encoding;

use super::binary::{Fields, units};
use super::error::{Result, WorkbookError};

/// The kind of record that continues the one before it.
const CONTINUE: u16 = 0x003c;

/// The encoding of a file before Excel 97.
#[derive(Debug, Clone, Copy)]
pub(super) struct CodePage {
    pub encoding: &'static Encoding,
    /// Whether it is a guess, so that only ASCII can be read.
    pub is_doubted: bool,
}

/// A record.
#[derive(Debug, Clone, Copy)]
pub(super) struct Record<'a> {
    pub kind: u16,
    pub fields: Fields<'a>,
    /// The records behind it.
    rest: Fields<'a>,
}

impl<'a> Record<'a> {
    /// The record with which `stream` begins.
    pub(crate) fn first(mut stream: Fields<'a>) -> Result<Record<'a>> {
        let (kind, len) = (stream.u16()?, stream.u16()?);
        Ok(Record {
            kind,
            fields: Fields(stream.bytes(len.into())?),
            rest: stream,
        })
    }

    pub(crate) fn next(&self) -> Result<Record<'a>> {
        Record::first(self.rest)
    }

    /// If all fields are read, goes on to the record that continues this one. Returns whether it did.
    fn go_on(&mut self) -> bool {
        let next = self.next().ok();
        let next = next.filter(|next| self.fields.0.is_empty() && next.kind == CONTINUE);
        next.map(|next| *self = next).is_some()
    }

    /// Whether fields are left, here or in a record that continues this one.
    pub(crate) fn has_more(&mut self) -> bool {
        while self.go_on() {}
        !self.fields.0.is_empty()
    }

    fn byte(&mut self) -> Result<u8> {
        self.has_more();
        self.fields.u8()
    }

    /// The next two bytes, which may be in a record that continues this one.
    pub(crate) fn word(&mut self) -> Result<u16> {
        Ok(u16::from_le_bytes([self.byte()?, self.byte()?]))
    }

    /// A text of `len` characters, and the fonts of its parts (MS-XLS, 2.5.293). Files before Excel 97
    /// have one `code_page` instead of Unicode.
    pub(crate) fn text(
        &mut self,
        len: u16,
        code_page: Option<CodePage>,
    ) -> Result<(String, Vec<u16>)> {
        let len = usize::from(len);
        if let Some(page) = code_page {
            let bytes = self.fields.bytes(len)?;
            if page.is_doubted && !bytes.is_ascii() {
                return Err(WorkbookError::OtherFormat);
            }
            let (text, _) = page.encoding.decode_without_bom_handling(bytes);
            return Ok((text.into_owned(), Vec::new()));
        }
        // Some programs write an empty text without its flags.
        if len == 0 && !self.has_more() {
            return Ok(Default::default());
        }
        let mut flags = self.byte()?;
        let runs = if flags & 8 == 0 { 0 } else { self.word()? };
        let phonetic = match flags & 4 {
            0 => 0,
            _ => u32::from(self.word()?) | u32::from(self.word()?) << 16,
        };
        let mut text: Vec<u16> = Vec::with_capacity(len);
        while text.len() < len {
            // Each further record says again how wide its characters are.
            if self.go_on() {
                flags = self.fields.u8()?;
                continue;
            }
            let width = 1 + usize::from(flags & 1);
            let count = (self.fields.0.len() / width).clamp(1, len - text.len());
            match self.fields.bytes(count * width)? {
                narrow if width == 1 => text.extend(narrow.iter().map(|byte| u16::from(*byte))),
                wide => text.extend(units(wide)),
            }
        }
        let fonts = (0..runs).map(|_| self.word().and_then(|_| self.word()));
        let fonts = fonts.collect::<Result<_>>()?;
        for _ in 0..phonetic {
            self.byte()?;
        }
        Ok((String::from_utf16_lossy(&text), fonts))
    }
}
