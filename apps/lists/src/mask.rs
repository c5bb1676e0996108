//! Masks names and numbers for the public, and recognises the columns of a list that have them.
//!
//! People find their own line by what is left: 张*三, 3205****5492, 138****5678.

use cairn_ledger::apps::spelling::plain;

/// So many characters of a number are hidden at least. They get as many stars, however many they are.
const HIDDEN: usize = 4;
/// So many characters are shown at most, at each end of a number.
const END: usize = 4;

/// What a column says about people.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Personal {
    /// Their names.
    Names,
    /// Numbers of their identity documents.
    Documents,
    /// Their telephone numbers.
    Telephones,
}

/// Parts of the names of such columns.
const CHINESE: [(&str, Personal); 9] = [
    ("身份证", Personal::Documents),
    ("身份号", Personal::Documents),
    ("证件号", Personal::Documents),
    ("护照", Personal::Documents),
    ("电话", Personal::Telephones),
    ("手机", Personal::Telephones),
    ("联系方式", Personal::Telephones),
    ("姓名", Personal::Names),
    ("名字", Personal::Names),
];
/// Words in the names of such columns.
const ENGLISH: [(&str, Personal); 8] = [
    ("passport", Personal::Documents),
    ("identity", Personal::Documents),
    ("phone", Personal::Telephones),
    ("telephone", Personal::Telephones),
    ("tel", Personal::Telephones),
    ("mobile", Personal::Telephones),
    ("name", Personal::Names),
    ("surname", Personal::Names),
];
/// Whole names of columns with names. Longer ones, such as 申请人类别, have something else.
const PEOPLE: [&str; 6] = [
    "申请人",
    "主申请人",
    "共同申请人",
    "户主",
    "配偶",
    "applicant",
];

impl Personal {
    /// What a column looks like by its name.
    pub fn of_column(name: &str) -> Option<Personal> {
        by_name(name)
    }

    /// What a column looks like, by any of its values or else by its name.
    pub fn of<'a>(column: &str, mut values: impl Iterator<Item = &'a str>) -> Option<Personal> {
        values.find_map(in_value).or_else(|| by_name(column))
    }
}

fn by_name(column: &str) -> Option<Personal> {
    let name = plain(column).to_lowercase();
    let close: String = name.split_whitespace().collect();
    let has_word = |word: &str| {
        name.split(|c: char| !c.is_ascii_alphabetic())
            .any(|it| it == word)
    };
    let chinese = CHINESE.into_iter().find(|(part, _)| close.contains(*part));
    let found = chinese.or_else(|| ENGLISH.into_iter().find(|(word, _)| has_word(word)));
    let is_person = PEOPLE.contains(&close.as_str());
    found
        .map(|(_, what)| what)
        .or(is_person.then_some(Personal::Names))
}

/// The kind of number that a value is, or that it has among other text.
fn in_value(value: &str) -> Option<Personal> {
    let value = plain(value);
    let parts = value.split(|c: char| !c.is_ascii_alphanumeric() && !is_separator(c));
    let mut numbers = parts.filter_map(compact_number);
    let mut words = value.split(|c: char| !c.is_ascii_alphanumeric());
    let found = numbers.find_map(|number| kind_of(&number));
    found.or_else(|| words.find_map(kind_of))
}

/// What a number without separators looks like.
fn kind_of(number: &str) -> Option<Personal> {
    let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let is_mobile = |text: &str| matches!(text.as_bytes(), [b'1', b'3'..=b'9', ..]);
    let after_letters = number.trim_start_matches(|c: char| c.is_ascii_alphabetic());
    match (number.len() - after_letters.len(), after_letters.len()) {
        // A resident ID, or one of the first generation.
        (0, 18) if is_digits(number.trim_end_matches(['X', 'x'])) => Some(Personal::Documents),
        _ if !is_digits(after_letters) => None,
        // A passport or a travel permit.
        (0, 15) | (1, 8) | (2, 7) => Some(Personal::Documents),
        (0, 11) if is_mobile(number) => Some(Personal::Telephones),
        (0, 13) if number.strip_prefix("86").is_some_and(is_mobile) => Some(Personal::Telephones),
        // With an area code.
        (0, 11 | 12) if number.starts_with('0') => Some(Personal::Telephones),
        _ => None,
    }
}

/// What people put between the digits of a number.
fn is_separator(c: char) -> bool {
    " -+()".contains(c)
}

/// The letters and digits of a number. None if the text has more than a number.
fn compact_number(text: &str) -> Option<String> {
    let number: String = text.chars().filter(|c| !is_separator(*c)).collect();
    let digits = number.bytes().filter(u8::is_ascii_digit).count();
    let is_number = number.bytes().all(|byte| byte.is_ascii_alphanumeric());
    (is_number && digits > 0 && number.len() - digits <= 2).then_some(number)
}

/// Masks a value. A number keeps some characters at its ends, and any other text its first and last one at
/// most.
pub fn mask(value: &str) -> String {
    let value = plain(value);
    if let Some(number) = compact_number(&value) {
        let (start, end) = match number.len() {
            15.. => (END, END),
            11..15 => (END - 1, END),
            short => (
                short.saturating_sub(HIDDEN) / 2,
                short.saturating_sub(HIDDEN) / 2,
            ),
        };
        let (start, end) = (&number[..start], &number[number.len() - end..]);
        return format!("{start}{}{end}", "*".repeat(HIDDEN));
    }
    match value.chars().collect::<Vec<char>>()[..] {
        [] => String::new(),
        [_] => "*".to_owned(),
        [first, _] => format!("{first}*"),
        [first, ref between @ .., last] => {
            format!("{first}{}{last}", "*".repeat(between.len().min(HIDDEN)))
        }
    }
}

/// The end of an identity that is a number, for a sheet that others may see. None for a name, and for a
/// number that has no more than that.
pub fn end_of_number(identity: &str) -> Option<String> {
    let is_number = identity.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && identity.bytes().any(|byte| byte.is_ascii_digit());
    let hidden = identity.len().saturating_sub(END);
    (is_number && hidden > 0).then(|| format!("…{}", &identity[hidden..]))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn looks_like(column: &str, value: &str) -> Option<Personal> {
        Personal::of(column, ["", value].into_iter())
    }

    #[test]
    fn names_and_numbers_are_masked_as_public_lists_have_them() {
        for (value, masked) in [
            ("张小三", "张*三"),
            (" 张三 ", "张*"),
            ("欧阳小三", "欧**三"),
            ("Ann Sample", "A****e"),
            ("320502199001015492", "3205****5492"),
            ("138 1234 5678", "138****5678"),
            ("１３８１２３４５６７８", "138****5678"),
            ("E12345678", "E1****78"),
            ("1007", "****"),
            ("张三 13812345678", "张****8"),
            ("", ""),
        ] {
            assert_eq!(mask(value), masked, "{value}");
        }
    }

    #[test]
    fn a_column_is_recognised_by_its_name_or_by_one_value() {
        use Personal::{Documents, Names, Telephones};
        for (column, value, expected) in [
            ("申请人姓名", "张三", Some(Names)),
            ("姓 名", "张三", Some(Names)),
            ("户主", "张三", Some(Names)),
            ("Family_Name", "Sample", Some(Names)),
            ("联系电话", "65432100", Some(Telephones)),
            ("Tel.", "", Some(Telephones)),
            ("备注", "(0512) 6543-2100", Some(Telephones)),
            ("备注", "晚上打138-1234-5678找他", Some(Telephones)),
            ("note", "call +86 13812345678 first", Some(Telephones)),
            ("note", "E12345678", Some(Documents)),
            ("申请人类别", "无房家庭", None),
            ("证件类型", "护照", None),
            ("hotel", "3-1201", None),
            ("登记时间", "2026-03-12 10:00:00", None),
            ("受理号", "202603120017", None),
        ] {
            assert_eq!(looks_like(column, value), expected, "{column} {value}");
        }
    }

    proptest! {
        #[test]
        fn no_masked_value_shows_more_than_its_ends(value in "\\PC{0,30}|[0-9A-Z +()-]{0,30}") {
            let (whole, masked) = (plain(&value), mask(&value));
            let shown = masked.chars().filter(|c| *c != '*').count();
            prop_assert!(whole.is_empty() || shown < whole.chars().count());
            let most = if compact_number(&whole).is_some() { 8 } else { 2 };
            prop_assert!(shown <= most);
            prop_assert_eq!(in_value(&masked), None);
        }

        #[test]
        fn a_masked_id_says_nothing_about_the_date_of_birth(
            start in "[0-9]{4}", middle in "[0-9]{10}", end in "[0-9]{3}[0-9X]",
        ) {
            prop_assert_eq!(mask(&format!("{start}{middle}{end}")), format!("{start}****{end}"));
        }

        #[test]
        fn a_number_among_other_text_is_found(
            before in "[a-z备注，]{0,5}[ ：注]",
            id in "[1-9][0-9]{16}[0-9X]",
            mobile in "1[3-9][0-9]{9}",
            after in "[ 。注][a-z备注，]{0,5}",
        ) {
            let found = |number: &str| looks_like("x", &format!("{before}{number}{after}"));
            prop_assert_eq!(found(&id), Some(Personal::Documents));
            prop_assert_eq!(found(&mobile), Some(Personal::Telephones));
        }
    }
}
