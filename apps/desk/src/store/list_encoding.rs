//! The encoding of a list that the desk has stored.
//!
//! Desks up to release 0.1.4 guessed the encoding whenever they read a list, and stored none. Their lists must still
//! read as the same people, so that guess is repeated here. It is never applied to a new list.

use std::path::Path;

use cairn_files::own_file;
use encoding_rs::{Encoding, GB18030, UTF_8, UTF_16BE, UTF_16LE};
use serde::{Deserialize, Serialize};

/// The byte order mark of GB18030, which `encoding_rs` does not look for.
const GB18030_MARK: &[u8] = b"\x84\x31\x95\x33";

/// The name of a list's encoding. It is empty if an earlier release has stored the list.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct StoredEncoding(String);

impl StoredEncoding {
    /// The encoding that a person has chosen, or else UTF-8.
    pub fn new(chosen: Option<&'static Encoding>) -> StoredEncoding {
        StoredEncoding(chosen.unwrap_or(UTF_8).name().to_owned())
    }

    /// The encoding of the list in this file. It has no effect on a workbook, or on a text with a byte order mark.
    pub fn for_file(&self, path: &Path) -> Option<&'static Encoding> {
        if self.0.is_empty() {
            // Whoever reads the list reports why the file cannot be read.
            return own_file::read(path).ok().map(|bytes| as_guessed(&bytes));
        }
        Encoding::for_label(self.0.as_bytes())
    }
}

/// The encoding in which release 0.1.4 read these bytes.
fn as_guessed(bytes: &[u8]) -> &'static Encoding {
    if bytes.starts_with(GB18030_MARK) {
        return GB18030;
    }
    let is_utf_8 = std::str::from_utf8(bytes).is_ok();
    let Some(first_zero) = bytes.iter().position(|byte| *byte == 0) else {
        return if is_utf_8 { UTF_8 } else { GB18030 };
    };
    let zeros = bytes.iter().filter(|byte| **byte == 0).count();
    if is_utf_8 && zeros < bytes.len() / 8 {
        UTF_8
    } else if first_zero.is_multiple_of(2) {
        UTF_16BE
    } else {
        UTF_16LE
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_files::text_file::decode;

    use super::*;

    fn read(stored: &StoredEncoding, bytes: &[u8]) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, bytes).unwrap();
        decode(bytes, stored.for_file(file.path())).unwrap()
    }

    #[test]
    fn a_list_of_an_earlier_release_reads_as_it_did() {
        let text = "姓名,id\n张甲,A1\n";
        let earlier = StoredEncoding::default();
        for saved in [text.to_owned(), format!("\u{feff}{text}")] {
            for bytes in [
                GB18030.encode(&saved).0.into_owned(),
                saved.encode_utf16().flat_map(u16::to_le_bytes).collect(),
                saved.encode_utf16().flat_map(u16::to_be_bytes).collect(),
                saved.into_bytes(),
            ] {
                assert_eq!(read(&earlier, &bytes), text, "{bytes:x?}");
            }
        }
        let padded = "姓名,id\n张甲\0,A1\n";
        assert_eq!(read(&earlier, padded.as_bytes()), padded);
    }

    #[test]
    fn a_chosen_encoding_is_not_guessed_again() {
        let western = StoredEncoding::new(Some(encoding_rs::WINDOWS_1252));
        assert_eq!(read(&western, b"Ren\xe9e"), "Renée");
        // These bytes are also valid UTF-8.
        let bytes = GB18030.encode("营业").0;
        assert_eq!(read(&StoredEncoding::new(Some(GB18030)), &bytes), "营业");
    }
}
