//! What spreadsheet programs do to the values of a list, and how texts are protected from them.

use cairn_client::language::Bilingual;

/// Error for a long number that a spreadsheet program converted to a floating-point number.
pub const ROUNDED: Bilingual<&str> = Bilingual {
    zh: "号码被表格软件四舍五入，后几位已丢失；请从原系统重新导出，并先把这一列设为“文本”，再打开或填写",
    en: "a spreadsheet program has rounded this number, and its last digits are lost; export the list \
         again from its source, and format the column as text before you open or fill in the file",
};

const ERROR: Bilingual<&str> = Bilingual {
    zh: "这是表格软件的错误提示，不是内容；请对照原件填写",
    en: "this is an error message of a spreadsheet program, not a value",
};

/// Up to this number of digits, spreadsheet programs show and save a number without an exponent.
const SHOWN_DIGITS: usize = 11;
/// Significant digits that spreadsheet programs keep; they replace the others by zeros.
pub const KEPT_DIGITS: usize = 15;

/// Whether a number has trailing zeros like a rounded one. Some valid numbers do, too.
pub fn looks_rounded(number: &str) -> bool {
    let lost = number.get(KEPT_DIGITS..).unwrap_or_default();
    !lost.is_empty() && lost.bytes().all(|digit| digit == b'0')
}

/// Describes what a spreadsheet program did to a value that it misinterpreted. None if the value is
/// intact.
pub fn corruption(value: &str) -> Option<Bilingual<&'static str>> {
    if exponent(value).is_some() {
        return Some(ROUNDED);
    }
    if value.contains(['\u{fffd}', '?', '？']) {
        return Some(Bilingual {
            zh: "名单用其他编码保存时丢失了字符；请从原系统重新导出，格式选“CSV UTF-8”",
            en: "characters were lost when the list was saved in another encoding; export it again \
                 from its source, as \"CSV UTF-8\"",
        });
    }
    match value.chars().next() {
        _ if is_error(value) => Some(ERROR),
        Some('=') => Some(Bilingual {
            zh: "这是表格公式；请先把这一列设为“文本”，再导出它的值",
            en: "this is a spreadsheet formula; export its value, with the column formatted as text",
        }),
        Some('\'' | '‘' | '’') => Some(Bilingual {
            zh: "开头多了表格软件标记文本用的撇号；请删掉撇号",
            en: "this begins with the apostrophe that marks text in a spreadsheet program; remove it",
        }),
        _ => None,
    }
}

/// Like [`corruption`], for free text, which can have question marks, and measurements such as 1.2E+5.
pub fn corruption_of_text(text: &str) -> Option<Bilingual<&'static str>> {
    let is_large = |digits: &str| digits.parse().is_ok_and(|size: usize| size >= SHOWN_DIGITS);
    if exponent(text).is_some_and(is_large) {
        return Some(ROUNDED);
    }
    // LibreOffice numbers the errors that have no name.
    let number = text.strip_prefix("Err:").or(text.strip_prefix("错误:"));
    let is_numbered =
        number.is_some_and(|number| number.len() == 3 && number.parse::<u16>().is_ok());
    (is_error(text) || is_numbered).then_some(ERROR)
}

/// The exponent of a number such as 4.2E+17.
fn exponent(value: &str) -> Option<&str> {
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let (number, exponent) = value.split_once(['E', 'e'])?;
    let exponent = exponent.trim_start_matches('+');
    let is_number = digits(exponent) && digits(&number.replacen('.', "", 1));
    (is_number && value.contains(['.', '+'])).then_some(exponent)
}

/// #N/A and #DIV/0! in any language, but not the order number #1001.
fn is_error(value: &str) -> bool {
    value.starts_with('#')
        && (value.trim_end().ends_with('!')
            || !value.contains(|c: char| c.is_numeric() || c.is_lowercase()))
}

/// Whether a spreadsheet program may take the text for a number, a date, a time or a truth value, and save it in
/// another form. Each language has its own forms, so this errs towards yes.
pub fn may_be_converted(text: &str) -> bool {
    const MONTHS: &str =
        "january february march april may june july august september october november december";
    const IN_DATES: &str = "〇零一二三四五六七八九十年月日时分秒上下午: ";
    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.len() > SHOWN_DIGITS || is_fragile_number(text);
    }
    let text = text.to_lowercase();
    let word = text.split(|c: char| !c.is_alphabetic()).next();
    let word = word.unwrap_or_default();
    let is_month = word.len() >= 3 && MONTHS.split(' ').any(|month| month.starts_with(word));
    let may_be_number = is_month || word.is_empty() && !text.starts_with(['{', '[']);
    may_be_number && text.contains(char::is_numeric)
        || matches!(&*text, "true" | "false")
        || text.chars().all(|c| c.is_numeric() || IN_DATES.contains(c))
}

/// Characters with which spreadsheet programs recognise a formula, some also in full width.
const FORMULAS: [&str; 11] = ["=", "+", "-", "@", "\t", "\r", "\n", "＝", "＋", "－", "＠"];
/// The mark that makes spreadsheet programs treat a value as text.
pub const MARK: &str = "'";

/// Whether a value gets a mark in the file. One that begins with a mark gets a second one, so that
/// reading restores it exactly.
pub(super) fn is_marked(text: &str) -> bool {
    // Most values are numbers, and a file may have millions.
    if text.starts_with(|c: char| c.is_ascii_alphanumeric()) {
        return false;
    }
    // Some programs remove blanks first.
    let begins = |with: &str| text.starts_with(with) || text.trim_start().starts_with(with);
    text.starts_with(MARK) || FORMULAS.into_iter().any(begins)
}

/// Whether this is a number of which a spreadsheet program would lose digits, at its end or its beginning.
pub(super) fn is_fragile_number(text: &str) -> bool {
    let loses = text.len() > KEPT_DIGITS || text.len() > 1 && text.starts_with('0');
    loses && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Removes the mark from a number that needs one.
pub(super) fn unmarked_number(field: &str) -> &str {
    let number = field.strip_prefix(MARK);
    number.filter(|it| is_fragile_number(it)).unwrap_or(field)
}

/// Removes the mark from a value.
pub fn unmarked(field: &str) -> &str {
    let unmarked = field.strip_prefix(MARK);
    unmarked.filter(|text| is_marked(text)).unwrap_or(field)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn what_a_spreadsheet_left_in_a_value_is_named() {
        for (value, what) in [
            ("4.2E+17", "rounded"),
            ("1.10105E+17", "rounded"),
            ("4E+17", "rounded"),
            ("=\"110\"", "a spreadsheet formula"),
            ("'110", "apostrophe"),
            ("王?", "characters were lost"),
            ("#N/A", "error message"),
            ("#DIV/0!", "error message"),
            ("#NV", "error message"),
            ("####", "error message"),
        ] {
            assert!(corruption(value).unwrap().en.contains(what), "{value}");
        }
        for value in [
            "", "110", "12E45", "E12", "O'Hara", "1.2", "a=b", "#1001", "#A7",
        ] {
            assert_eq!(corruption(value), None, "{value}");
        }
    }
}
