//! The question about a list's encoding: its first rows in each encoding that fits, each with a button.

use cairn_lists::table::{ListSource, Table, TableError};
use encoding_rs::{
    BIG5, EUC_KR, Encoding, GB18030, SHIFT_JIS, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1250,
    WINDOWS_1251, WINDOWS_1252,
};
use maud::{Markup, html};

use crate::ui::messages::{Messages, messages};
use crate::ui::widgets::untrusted;

/// The encodings that the desk offers, in this order.
const OFFERED: [&Encoding; 10] = [
    GB18030,
    BIG5,
    WINDOWS_1252,
    WINDOWS_1250,
    WINDOWS_1251,
    SHIFT_JIS,
    EUC_KR,
    UTF_16LE,
    UTF_16BE,
    UTF_8,
];

messages! {
    choose_encoding() "自己选择 CSV 文件的编码（出现乱码时）" "Let me choose the encoding of a CSV file, because its text looked wrong";
    which_encoding() "这个文件没有写明文字编码。请看下面几行的文字是否正确。" "This file does not state its encoding. Check that the text in these rows is right.";
    read_in_encoding(name) "按 {name} 读取" "Read as {name}";
    text_is_right(name) "文字正确，使用 {name}" "The text is right: use {name}";
    text_is_wrong() "文字不对：看其他编码" "The text is wrong: show other encodings";
    no_encoding_fits() "如果都不对，请用表格软件把名单另存为 .xlsx 或“CSV UTF-8”。" "If none is right, save the list as .xlsx or \"CSV UTF-8\" in a spreadsheet program.";
}

/// The first rows of a list in one encoding.
#[derive(Debug)]
pub struct Preview {
    /// The encoding.
    pub encoding: &'static Encoding,
    rows: Vec<Vec<String>>,
}

/// Whether a person has to choose the encoding of a list that was `read` as UTF-8.
pub fn needs_choice(read: &Result<Table, TableError>, is_requested: bool) -> bool {
    match read {
        Ok(table) => is_requested && table.is_unmarked_text(),
        Err(TableError::Encoding { is_marked, .. }) => !is_marked,
        Err(_) => false,
    }
}

/// The list in each encoding in which it is text, beginning with the one whose name is `remembered`.
pub fn previews(list: &ListSource, remembered: &str) -> Vec<Preview> {
    let mut encodings = OFFERED;
    encodings.sort_by_key(|encoding| encoding.name() != remembered);
    let preview = |encoding: &'static Encoding| {
        let table = Table::read(&list.clone().with_encoding(Some(encoding))).ok()?;
        let rows = table.sample().ok()?;
        // Some encodings accept any bytes. Control characters then show that the file is something else.
        let is_control = |character: char| character.is_control() && !character.is_whitespace();
        let is_text = !rows.iter().flatten().any(|cell| cell.contains(is_control));
        (is_text || encoding == UTF_8).then_some(Preview { encoding, rows })
    };
    encodings.into_iter().filter_map(preview).collect()
}

/// The first preview, with the others folded away. `button` creates the form for an answer's index and label.
pub fn show(msg: Messages, previews: &[Preview], button: impl Fn(usize, &str) -> Markup) -> Markup {
    let one = |index: usize, preview: &Preview| {
        let name = preview.encoding.name().to_uppercase();
        html! {
            div.wide tabindex="0" {
                table {
                    caption { (msg.read_in_encoding(&name)) }
                    tbody { @for row in &preview.rows { tr { @for cell in row { td { (untrusted(cell)) } } } } }
                }
            }
            div.actions { (button(index, &msg.text_is_right(&name))) }
        }
    };
    html! {
        @if let Some(first) = previews.first() { (one(0, first)) }
        @if previews.len() > 1 {
            details {
                summary { (msg.text_is_wrong()) }
                @for (index, preview) in previews.iter().enumerate().skip(1) { (one(index, preview)) }
            }
        }
        p { (msg.no_encoding_fits()) }
    }
}
