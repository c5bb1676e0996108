//! Decides whether a text that an office enters can be an identity, or the name of a unit such as a flat.
//!
//! This is no rule of the ledger, and may become stricter. Rows that are recorded, and their receipts,
//! are never judged by it.

use super::plain;

/// What a text is instead of an identity or a unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Flaw {
    /// A part was replaced for privacy.
    #[error("this number is masked; export the full numbers")]
    Masked,
    /// A date or a time.
    #[error(
        "this is a date or a time; if a spreadsheet application has converted what was typed, format the \
         column as text, and enter the value again"
    )]
    Date,
    /// A word or a mark for "nothing".
    #[error("this stands for a missing value; enter the value, or delete the line")]
    Placeholder,
    /// What somebody did, or what was decided about them.
    #[error("this is a result, not a flat or a person; write it into the column for results")]
    Result,
    /// A character of a private use area, which means something else in each system.
    #[error(
        "this contains the private-use character U+{:04X}, which differs between systems; type the \
         character again, so that it is the standard one",
        u32::from(*.0)
    )]
    PrivateUse(char),
}

/// Characters that cover a part of a number or a name. A single dot separates the parts of a name.
const MASKS: [char; 9] = ['*', '∗', '✱', '﹡', '※', '★', '●', '■', '█'];
/// Masks of characters that have other uses, too.
const RUNS: [&str; 8] = ["XXXX", "××", "••", "···", "...", "…", "###", "○○"];
/// Words for "nothing", in capital letters and without blanks or marks.
const PLACEHOLDERS: &str = "无 無 暂无 暫無 没有 空 空白 空缺 缺 缺失 未知 不详 不詳 待定 待补 待补充 待查 \
    待核实 未填 未填写 未提供 同上 略 无证件 以下空白 以下为空 以下无内容 以下無內容 此行空白 \
    NULL NONE NIL NAN UNKNOWN UNDEFINED TBD TBA EMPTY BLANK MISSING TRUE FALSE";
/// Results, spelled in the same way.
const RESULTS: &str = "已选 已选房 选定 未选 未选房 不选 待选 缺席 未到 未到场 未到場 未来 过号 放弃 放棄 \
    弃权 棄權 弃选 书面放弃 作废 取消 退出 撤回 已撤回 已退房 退房 不合格 不通过 未通过 已售 \
    CHOSEN ABSENT RENOUNCED NOSHOW DECLINED WITHDRAWN CANCELLED CANCELED REJECTED";
/// Parts of longer results, such as 自愿放弃选房.
const IN_RESULTS: [&str; 7] = ["放弃", "放棄", "弃权", "弃选", "未到场", "缺席", "取消资格"];
/// The months, of which dates have the first three letters or all.
const MONTHS: [&str; 12] = [
    "JANUARY",
    "FEBRUARY",
    "MARCH",
    "APRIL",
    "MAY",
    "JUNE",
    "JULY",
    "AUGUST",
    "SEPTEMBER",
    "OCTOBER",
    "NOVEMBER",
    "DECEMBER",
];

/// Why `text` can be neither an identity nor a unit. None if it can, or if it is empty.
pub fn flaw(text: &str) -> Option<Flaw> {
    // Most values are numbers, and a list may have millions.
    let digits = text.strip_suffix('X').unwrap_or(text);
    if digits.bytes().all(|byte| byte.is_ascii_digit()) && digits.bytes().any(|byte| byte != b'0') {
        return None;
    }
    if let Some(found) = text.chars().find(|c| is_private_use(*c)) {
        return Some(Flaw::PrivateUse(found));
    }
    let text = plain(text).to_ascii_uppercase();
    if text.is_empty() {
        return None;
    }
    let word: String = text.chars().filter(|c| c.is_alphanumeric()).collect();
    let is_in = |words: &str| words.split(' ').any(|known| known == word);
    let has_digits = word.bytes().any(|byte| byte.is_ascii_digit());
    if text.contains(MASKS) || has_digits && RUNS.iter().any(|run| text.contains(run)) {
        Some(Flaw::Masked)
    } else if is_date(&text) {
        Some(Flaw::Date)
    } else if has_digits {
        // A formula that refers to an empty cell shows 0. A number such as 000 may be the first of a series.
        let is_zero = text == "0" || word.len() >= 15 && word.bytes().all(|byte| byte == b'0');
        let is_zero = is_zero || matches!(&*text, "0.0" | "0.00");
        is_zero.then_some(Flaw::Placeholder)
    } else if word.is_empty() || is_in(PLACEHOLDERS) || is_not_available(&text) {
        Some(Flaw::Placeholder)
    } else if is_in(RESULTS) || IN_RESULTS.iter().any(|part| word.contains(part)) {
        Some(Flaw::Result)
    } else {
        None
    }
}

fn is_private_use(character: char) -> bool {
    matches!(character, '\u{e000}'..='\u{f8ff}' | '\u{f0000}'..)
}

/// "Na" is a name, too, but not in a list that has nothing else of the person.
fn is_not_available(text: &str) -> bool {
    matches!(text, "N/A" | "NA" | "N.A." | "N.A" | "<NA>" | "\\N")
}

/// Whether a text in capital letters is a date or a time, as spreadsheet programs write them.
///
/// Flats have names such as 3-12, 1-2-12 and 3-1-2001, so only those forms count that no flat has.
fn is_date(text: &str) -> bool {
    if !text.bytes().any(|byte| byte.is_ascii_digit()) {
        return false;
    }
    let number = |part: &str| -> Option<u32> {
        let is_digits = part.len() <= 4 && part.bytes().all(|byte| byte.is_ascii_digit());
        part.parse().ok().filter(|_| is_digits)
    };
    let is_up_to =
        |part: &str, most| part.len() <= 2 && number(part).is_some_and(|n| (1..=most).contains(&n));
    let is_year = |part: &str| number(part).is_some_and(|year| (1899..=2099).contains(&year));
    let is_month_name = |part: &str| {
        let mut months = MONTHS.into_iter();
        months.any(|month| part == month || part == &month[..3] || part == "SEPT")
    };
    // A time may follow.
    let date = match text.find(':') {
        None => text,
        Some(colon) => {
            let clock = text[colon..].trim_end_matches(['A', 'P', 'M', 'Z', ' ']);
            let is_clock = clock.split(':').skip(1).all(|part| {
                let whole = part.split_once('.').map_or(part, |(whole, _)| whole);
                whole.len() == 2 && number(whole).is_some_and(|n| n < 60)
            });
            let before = text[..colon].trim_end_matches(|c: char| c.is_ascii_digit());
            if !is_clock || !(1..=2).contains(&(colon - before.len())) {
                return false;
            }
            if before.is_empty() {
                return true;
            }
            before.trim_end_matches([' ', 'T'])
        }
    };
    let parts = date.split(['-', '/', '.', ',', ' ', '年', '月', '日', '号']);
    let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
    let numbers = parts.iter().filter(|part| number(part).is_some()).count();
    if date.contains('月') {
        return numbers == parts.len() && numbers <= 3;
    }
    if parts.iter().any(|part| is_month_name(part)) {
        // "May 1980-01-01" is a name with a date of birth.
        return numbers + 1 == parts.len() && numbers <= 2;
    }
    // Without a time, the marks and the year have to be unusual for a flat.
    let ends_with_year = |year: &str| match year.len() {
        _ if date.len() < text.len() => true,
        2 => date.matches('/').count() == 2 || date.len() == 8 && date.matches('.').count() == 2,
        _ if date.contains(['-', ' ']) => {
            number(year).is_some_and(|year| (2025..=2099).contains(&year))
        }
        _ => is_year(year),
    };
    match parts[..] {
        [year, month, day] if is_year(year) => is_up_to(month, 12) && is_up_to(day, 31),
        [first, second, year] if number(year).is_some() && ends_with_year(year) => {
            let (month, day) = (is_up_to(first, 12), is_up_to(second, 31));
            month && day || is_up_to(first, 31) && is_up_to(second, 12)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn all_are(expected: Option<Flaw>, texts: &str) {
        for text in texts.split('|') {
            assert_eq!(flaw(text), expected, "{text}");
        }
    }

    #[test]
    fn what_names_nobody_is_recognised() {
        all_are(
            Some(Flaw::Masked),
            "6901**********1077|E12＊＊＊＊78|甲*|6901xxxxxxxxxx1077|6901××××1077|6901…1077|****",
        );
        all_are(
            Some(Flaw::Date),
            "3月12日|2001年3月|2026年3月12日|Mar-01|12-Mar|12-Mar-26|March 12, 2026|2026-03-12|\
             2026/3/12|3/12/2026|12.03.2026|2026-03-12 00:00:00|2026-03-12T00:00:00.000Z|\
             3/12/26 0:00|03/12/26|12.03.26|12-03-2026|9:30|9:30:00 AM",
        );
        all_are(
            Some(Flaw::Placeholder),
            "无|-|—|/|--|N/A|n/a|NULL|(null)|None|nan|0|0.00|（以下空白）|待 定|000000000000000000",
        );
        all_are(
            Some(Flaw::Result),
            "放弃|未到场|自愿放弃选房|absent|No show|（弃权）",
        );
        assert_eq!(flaw("刘\u{e863}"), Some(Flaw::PrivateUse('\u{e863}')));
    }

    #[test]
    fn people_and_flats_pass() {
        all_are(
            None,
            "|11010519491231002X|000123|000|E12345678|XX1234567|M-1|3-12|1-2-12|3-1-2001|12.10|1.2.12|3/12|\
             2026-0012|2026-13-01|3号楼1201|明月苑3-12|吴月 1980-01-01|May 1980-01-01|May Sample|\
             古丽·买买提|古丽•买买提 1991年5月6日|刘\u{4dae}|无名|A:1|X",
        );
    }

    proptest! {
        #[test]
        fn no_text_makes_it_panic(text in "[0-9:./ T月年AM-]{0,12}|\\PC{0,8}") {
            flaw(&text);
        }
    }
}
