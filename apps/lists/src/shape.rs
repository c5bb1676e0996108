//! The form of a value, apart from its letters and digits, and whether a value is really several.

use cairn_client::language::Bilingual;
use cairn_ledger::apps::spelling::{document, plain};

/// The problem with several values in the place of one.
pub(crate) const SEVERAL: Bilingual<&str> = Bilingual {
    zh: "一个单元格里像是写了几个号码或姓名；请每行只写一个",
    en: "one cell seems to have several numbers or names; write one in each row",
};

/// From this number of digits on, their count tells kinds of numbers apart. Shorter ones may be counted up.
const LONG: usize = 7;
/// What ends a line or a cell in some program, and the comma of enumerations. No identity has these.
const BREAKS: [char; 8] = [
    '\n', '\t', '\u{b}', '\u{c}', '\u{85}', '\u{2028}', '\u{2029}', '、',
];
/// What people write between two values, but also within one.
const MARKS: [char; 7] = [',', ';', '/', '\\', '|', '&', '+'];

/// `A001` and `B17` have the same shape, and so have all resident-ID numbers, and all Chinese names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Shape {
    /// A hash of the runs of digits, letters and other characters.
    runs: u64,
    pub has_digits: bool,
}

impl Shape {
    pub(crate) fn of(value: &str) -> Shape {
        let value = plain(value);
        let bytes: &[u8] = match value.as_bytes() {
            // The check character of a resident ID.
            [digits @ .., b'X' | b'x'] if digits.len() == 17 => &[b'0'; 18],
            bytes => bytes,
        };
        let kind = |byte: u8| match byte {
            b'0'..=b'9' => b'0',
            b'a'..=b'z' | b'A'..=b'Z' => b'a',
            0x80.. => 0x80,
            mark => mark,
        };
        let (mut runs, mut has_digits) = (0_u64, false);
        for run in bytes.chunk_by(|one, next| kind(*one) == kind(*next)) {
            let is_digits = run[0].is_ascii_digit();
            let is_long = is_digits && run.len() >= LONG;
            let code = usize::from(kind(run[0])) + if is_long { run.len() << 8 } else { 0 };
            runs = runs.wrapping_mul(1_000_003).wrapping_add(code as u64);
            has_digits |= is_digits;
        }
        Shape { runs, has_digits }
    }
}

/// Whether a value is probably several. `usual` is the shape of most others in its column.
pub(crate) fn is_several(value: &str, usual: Option<Shape>) -> bool {
    // Most values are numbers, and a list may have millions.
    if value.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return false;
    }
    if value.trim().contains(BREAKS) {
        return true;
    }
    let value = plain(value);
    let is_usual = |text: &str| Some(Shape::of(text)) == usual;
    let has_digits = Shape::of(&value).has_digits;
    // Beside numbers, any word separates, such as 和 or 配偶. The name of a firm may have brackets.
    let separates = |c: char| {
        let is_word = "():".contains(c) || !c.is_ascii() && !is_unit(c);
        MARKS.contains(&c) || c == ' ' || has_digits && is_word
    };
    let words = parts(&value, separates);
    let twice = |holds: &dyn Fn(&str) -> bool| words.iter().filter(|it| holds(it)).count() > 1;
    // A blank is also within a Latin name, and between the characters of a Chinese one.
    let is_name = |word: &str| !word.is_ascii() && (2..=4).contains(&word.chars().count());
    let is_whole = |word: &str| has_digits || is_name(word);
    let is_document = |word: &str| word.len() > LONG && document::number(word).is_ok();
    if twice(&|word| is_usual(word) && is_whole(word))
        || twice(&is_document) && document::number(&value).is_err()
        || words.windows(2).any(|pair| are_twins(pair[0], pair[1]))
    {
        return true;
    }
    // "Doe, Ann" is one name, and 1990/01/02 one date.
    let is_latin = !has_digits && value.is_ascii();
    let marked = parts(&value, |c| MARKS.contains(&c) && !(is_latin && c == ','));
    let are_alike = |pair: &[&str]| {
        // "Doe & Sons" is one firm.
        let is_own = |part: &&str| {
            !is_latin || is_usual(part) && (part.contains(' ') || !value.contains(['&', '+']))
        };
        pair.iter().all(|part| part.len() > 2 && is_own(part))
            && Shape::of(pair[0]) == Shape::of(pair[1])
    };
    marked.len() > 1
        && !is_usual(&value)
        && (value.contains([';', '|']) || marked.windows(2).any(are_alike))
}

/// Whether a character belongs to the number before it, in a date or the name of a flat.
fn is_unit(c: char) -> bool {
    "年月日号栋幢座楼层室单元".contains(c)
}

fn parts(value: &str, separates: impl Fn(char) -> bool) -> Vec<&str> {
    let parts = value.split(separates).map(str::trim);
    parts.filter(|part| !part.is_empty()).collect()
}

/// Whether these are two numbers of one series, and not groups of digits of one number.
fn are_twins(one: &str, other: &str) -> bool {
    let has_letters = one.bytes().any(|byte| byte.is_ascii_alphabetic());
    let least = if has_letters { 4 } else { LONG };
    let shape = Shape::of(one);
    one.is_ascii()
        && shape.has_digits
        && one.len() >= least
        && (one.len(), shape) == (other.len(), Shape::of(other))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn several_values_are_told_from_one_with_separators() {
        let id = "690101196001051000";
        for (value, other) in [
            ("A001/A002", "A001/A002"),
            ("A001 A002", "A003"),
            ("A1，A22", "A3"),
            ("7;8", "9"),
            ("7 8", "9"),
            ("张三、李四", "王五"),
            ("张三　李四", "王五"),
            ("张三/李四", "Ann"),
            ("Ann Doe & Bob Roe", "Cy Poe"),
            ("Ann\nBob", "Cy"),
            ("690101196001051000和690101196302061077", id),
            ("690101196001051000（配偶：E12345678）", id),
        ] {
            assert!(is_several(value, Some(Shape::of(other))), "{value}");
        }
        for (value, other) in [
            ("690101 19600105 1000", id),
            ("0123456701(B)", id),
            ("A123456(7)", id),
            ("2026/0001", "2026/0002"),
            ("6222 0212 3456", "622202123457"),
            ("Doe, Ann", "Bob Roe"),
            ("Ann Doe", "Bob"),
            ("Doe & Sons", "Roe Trading"),
            ("Doe & Sons", "Acme"),
            ("乙（湖滨）科技有限公司", "湖滨甲商贸有限公司"),
            ("湖滨丁（集团）有限公司", "湖滨甲商贸有限公司"),
            ("张　三", "王五"),
            ("古丽·买买提", "王五"),
            ("张三 1990/01/02", "王五 1991-03-04"),
            ("张三;1990-01-02", "王五;1991-03-04"),
            ("3栋1201室", "1202"),
            ("A001\t", "A002"),
        ] {
            assert!(!is_several(value, Some(Shape::of(other))), "{value}");
        }
    }
}
