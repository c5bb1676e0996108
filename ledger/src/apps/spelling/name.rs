//! Normalises people's names, with or without a date of birth, as lists and forms spell them.
//!
//! Marks between the parts of a name differ between keyboards, registers and copies from a PDF, or
//! are missing. So only letters and digits count, and every separator is written in one way, as in
//! the machine-readable zone of travel documents (ICAO Doc 9303-3, 4.6). A normalised name stays as
//! it is when it is normalised again.

use icu_normalizer::ComposingNormalizerBorrowed;
use icu_normalizer::properties::CanonicalCombiningClassMapBorrowed;

use super::{is_unseen, narrow};

/// The unified characters of U+2E80 to U+2EF3, radicals that PDF files yield instead of them
/// (EquivalentUnifiedIdeograph.txt). NFKC maps all other radicals.
const RADICALS: &str = "\
    ⺀厂乛乚乙亻冂𠘨刀刂卜㔾小小兀尣尢𡯂巳幺彑彐忄心扌攵⺚旡日月歺母民氵氺灬爫爫丬牛犭王𤴔目示礻𥫗糹纟罓罒㓁冗𦉫羊𦍌𦍋耂\
    肀聿肉𦥑艹艹艹虎衤覀西见角𧢲讠贝𧾷车辶辶辶邑钅長镸长门𨸏阝雨青韦页风飞食𩙿飠饣𩠐马骨鬼鱼鸟卤麦黄黾斉齐歯齿竜龙龜亀龟";
/// The first character that [`RADICALS`] replaces.
const FIRST_RADICAL: u32 = 0x2e80;

/// Kinds of characters. What separates two words depends on their kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// Chinese, Japanese and Korean characters, which are written without blanks.
    Unspaced,
    /// Other letters.
    Letter,
    /// Digits, as in a date of birth.
    Digit,
}

/// The normalised form of a name. Empty if `text` has no letters or digits.
pub fn name(text: &str) -> String {
    let mut name = once(text);
    // Mapping a few rare characters to capital letters makes others that NFKC maps.
    for _ in 0..3 {
        let again = once(&name);
        if again == name {
            break;
        }
        name = again;
    }
    name
}

fn once(text: &str) -> String {
    // Tabs and line feeds are hidden characters, but separate words.
    let is_seen = |c: &char| c.is_whitespace() || !is_unseen(*c) && !is_apostrophe(*c);
    let seen = text.chars().filter(is_seen);
    let unified: String = seen.map(|c| unified(narrow(c))).collect();
    let nfkc = ComposingNormalizerBorrowed::new_nfkc();
    let capitals = nfkc.normalize(&unified).to_uppercase();
    let words = separated(&nfkc.normalize(&capitals));
    let words: Vec<String> = words.split(' ').map(date).collect();
    words.join(" ")
}

/// Letters and digits, with one blank between words and one hyphen between numbers.
fn separated(text: &str) -> String {
    let marks = CanonicalCombiningClassMapBorrowed::new();
    let mut out = String::with_capacity(text.len());
    let (mut last, mut apart) = (None, false);
    for c in text.chars() {
        if marks.get_u8(c) != 0 {
            out.push(c);
            continue;
        }
        // As in 1991年5月6日.
        let of_date = last == Some(Kind::Digit) && matches!(c, '年' | '月' | '日');
        let Some(kind) = kind(c).filter(|_| !of_date) else {
            apart = true;
            continue;
        };
        match last {
            Some(before) if before != kind => out.push(' '),
            Some(Kind::Letter) if apart => out.push(' '),
            Some(Kind::Digit) if apart => out.push('-'),
            _ => {}
        }
        out.push(c);
        (last, apart) = (Some(kind), false);
    }
    out
}

/// The kind of a character. None: it separates words.
fn kind(c: char) -> Option<Kind> {
    match c {
        '\u{3005}'..='\u{3007}'
        | '\u{3041}'..='\u{30fa}'
        | '\u{30fc}'..='\u{312f}'
        | '\u{3400}'..='\u{4dbf}'
        | '\u{4e00}'..='\u{9fff}'
        | '\u{ac00}'..='\u{d7a3}'
        | '\u{f900}'..='\u{faff}'
        | '\u{20000}'..='\u{3ffff}' => Some(Kind::Unspaced),
        _ if c.is_numeric() => Some(Kind::Digit),
        _ if c.is_alphabetic() => Some(Kind::Letter),
        _ => None,
    }
}

/// Travel documents omit them.
fn is_apostrophe(c: char) -> bool {
    matches!(
        c,
        '\'' | '`' | '´' | '\u{2b9}'..='\u{2bf}' | '\u{2c8}' | '\u{2018}'..='\u{201b}'
            | '\u{2032}' | '\u{2035}' | '\u{a78b}'..='\u{a78c}' | '\u{ff07}' | '\u{ff40}'
    )
}

fn unified(c: char) -> char {
    let place = u32::from(c).checked_sub(FIRST_RADICAL);
    let place = place.and_then(|place| usize::try_from(place).ok());
    // The most frequent characters are far behind the radicals.
    let place = place.filter(|place| *place < 0x74);
    place.and_then(|at| RADICALS.chars().nth(at)).unwrap_or(c)
}

/// Writes a date with year, month and day as YYYY-MM-DD, and leaves other words as they are.
fn date(word: &str) -> String {
    let digits = word.bytes().all(|byte| byte.is_ascii_digit());
    let parts: Vec<&str> = match digits && word.len() == 8 {
        true => vec![&word[..4], &word[4..6], &word[6..]],
        false => word.split('-').collect(),
    };
    let number = |text: &str| text.parse::<u32>().unwrap_or(0);
    match parts[..] {
        [year, month, day]
            if year.len() == 4
                && [month, day].iter().all(|part| part.len() <= 2)
                && (1900..2100).contains(&number(year))
                && (1..=12).contains(&number(month))
                && (1..=31).contains(&number(day)) =>
        {
            format!("{year}-{:02}-{:02}", number(month), number(day))
        }
        _ => word.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn one_person_has_one_name_however_it_is_typed() {
        for (normalised, written) in [
            (
                "古丽买买提 1991-05-06",
                &[
                    "古丽·买买提 1991-05-06",
                    "古丽•买买提 1991-05-06",
                    "古丽・买买提 1991/5/6",
                    "古丽‧买买提 1991.05.06",
                    "古丽.买买提 19910506",
                    "古丽。买买提 1991年5月6日",
                    "古丽 买买提\u{3000}1991–05–06",
                    "古丽･买买提1991-05-06",
                ][..],
            ),
            ("白石 1983-11-20", &["白石 1983-11-20", "⽩⽯ 1983-11-20"]),
            ("马长青", &["马长青", "⻢⻓⻘", "⻢ ⻓ ⻘"]),
            (
                "欧阳木",
                &["欧阳木", "欧阳 木", "欧阳\u{a0}木", "欧\u{200b}阳木"],
            ),
            (
                "MARY OSAMPLE",
                &[
                    "Mary O'Sample",
                    "Mary O’Sample",
                    "MARY  O´SAMPLE",
                    "mary\u{a0}oʼsample",
                ],
            ),
            (
                "JEAN PAUL SAMPLE",
                &[
                    "Jean-Paul Sample",
                    "Jean‐Paul Sample",
                    "Jean—Paul\tSample",
                    "Jean Paul Sample.",
                ],
            ),
            ("SOFIA", &["Sofia", "So\u{fb01}a"]),
            ("JOS\u{c9}", &["José", "Jose\u{301}"]),
        ] {
            for written in written {
                assert_eq!(name(written), normalised, "{written:?}");
            }
        }
    }

    #[test]
    fn two_people_keep_two_names() {
        for (one, other) in [
            ("张三 1980-01-11", "张三 1980-11-01"),
            ("张三 1980-1-11", "张三 1980-11-1"),
            ("张三", "张山"),
            ("Ann Sample", "Anna Sample"),
            ("甲 1", "甲 11"),
        ] {
            assert_ne!(name(one), name(other), "{one}");
        }
        assert_eq!(name(" ·'\u{200b}"), "");
    }

    proptest! {
        #[test]
        fn a_normalised_name_stays_as_it_is(text: String) {
            let once = name(&text);
            prop_assert_eq!(name(&once), once);
        }
    }
}
