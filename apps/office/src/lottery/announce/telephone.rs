//! Reads mobile numbers as offices write them, and spells them as SMS services take them.

use cairn_ledger::apps::spelling::plain;
use phonenumber::Type;
use phonenumber::metadata::DATABASE;

/// The first mobile number in a cell: 11 digits for mainland China, and otherwise `00`, the country code and
/// the number. A plus sign would begin a formula. None for landlines, for numbers that their country does not
/// have, and for those that are masked or rounded.
pub(crate) fn mobile(cell: &str) -> Option<String> {
    let cell = cell.replace(['\n', '\t'], "/");
    let cell = plain(&cell);
    let is_in_number = |c: char| c.is_ascii_digit() || " -+().".contains(c);
    let numbers: Vec<&str> = cell.split(|c| !is_in_number(c)).flat_map(numbers).collect();
    // Many countries have numbers that look like mainland ones without their code. So none without a code
    // counts behind another country's code, or beside one that stands alone.
    let is_code =
        |text: &&str| abroad(text).is_some_and(|it| (1..=3).contains(&it.len()) && it != "86");
    let mut is_foreign = numbers.iter().any(is_code);
    for text in numbers {
        let code = abroad(text);
        if code.is_some() || !is_foreign {
            let is_mainland = code.as_ref().is_none_or(|number| number.starts_with("86"));
            let found = spelled(text).or_else(|| among_words(text).filter(|_| is_mainland));
            if found.is_some() {
                return found;
            }
        }
        let digits = digits(text);
        is_foreign |= match code {
            Some(number) => !number.starts_with("86"),
            None => digits.len() > 1 && may_be_code(&digits),
        };
    }
    None
}

/// Splits a text before each `+`, and before each word such as `0049`, unless it is one number.
fn numbers(text: &str) -> Vec<&str> {
    if text.matches('+').count() < 2 && spelled(text).is_some() {
        return vec![text];
    }
    let (mut numbers, mut start) = (Vec::new(), 0);
    for at in 1..text.len() {
        // Only ASCII is left. A few digits before the plus sign are a code themselves.
        let begins = text[at..].starts_with('+') || text[at..].starts_with(" 00");
        if begins && digits(&text[start..at]).len() > 4 {
            numbers.push(&text[start..at]);
            start = at;
        }
    }
    numbers.push(&text[start..]);
    numbers
}

/// The first word that is a mainland number, unless a country code may precede it. A blank can be within a
/// number, or between two.
fn among_words(text: &str) -> Option<String> {
    let words = text.split([' ', '.']).filter(|it| !digits(it).is_empty());
    let mut words = words.take_while(|word| !may_be_code(&digits(word)));
    words.find_map(spelled)
}

fn may_be_code(digits: &str) -> bool {
    (1..=3).contains(&digits.len()) && !digits.starts_with('0') && digits != "86"
}

fn digits(text: &str) -> String {
    text.chars().filter(char::is_ascii_digit).collect()
}

/// The digits behind `+` or `00`, if the text begins so.
fn abroad(text: &str) -> Option<String> {
    let digits = digits(text);
    match text.trim_start_matches([' ', '(', '.']).starts_with('+') {
        true => Some(digits),
        false => digits.strip_prefix("00").map(str::to_owned),
    }
}

fn spelled(text: &str) -> Option<String> {
    let (digits, abroad) = (digits(text), abroad(text));
    let mut groups = text.split(|c: char| !c.is_ascii_digit());
    let mainland = match abroad.as_deref() {
        // As in 1 415 555 0123, which is in North America.
        None if groups.find(|it| !it.is_empty()) == Some("1") => return None,
        Some(number) if !number.starts_with("86") => return foreign(number),
        Some(number) => number[2..].strip_prefix('0').unwrap_or(&number[2..]),
        None => digits.strip_prefix("86").unwrap_or(&digits),
    };
    // The library's ranges are not used here, so that a range that is newer than this program works.
    let is_mobile =
        matches!(mainland.as_bytes(), [b'1', b'3'..=b'9', rest @ ..] if rest.len() == 9);
    is_mobile.then(|| mainland.to_owned())
}

/// Spells the digits of a country code and a number. People often keep the 0 that is dialled within the country.
fn foreign(digits: &str) -> Option<String> {
    let number = phonenumber::parse(None, format!("+{digits}")).ok()?;
    let (country, national) = (number.code().value(), number.national());
    let is_mobile = match national.zeros() {
        0 => matches!(
            number.number_type(&DATABASE),
            Type::Mobile | Type::FixedLineOrMobile
        ),
        // `number_type` drops zeros that belong to the number, as in Côte d'Ivoire.
        _ => {
            let mobile = number.metadata(&DATABASE)?.descriptors().mobile()?;
            let national = national.to_string();
            let len = u16::try_from(national.len()).ok()?;
            mobile.possible_length().contains(&len) && mobile.is_match(&national)
        }
    };
    // The library also removes other prefixes, and sometimes digits that belong to the number.
    let is_as_written = ["", "0"]
        .iter()
        .any(|zero| digits == format!("{country}{zero}{national}"));
    (is_mobile && is_as_written).then(|| format!("00{country}{national}"))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_mobile_number_is_found_however_it_is_written() {
        for cell in [
            "13812345678",
            "138 1234 5678",
            "１３８－１２３４－５６７８",
            "+86 138-1234-5678",
            "(+86)13812345678",
            "008613812345678",
            "+86 (0)138 1234 5678",
            "8613812345678",
            "0512-66668888 / 13812345678",
            "13812345678 13900000000",
            "13812345678（女儿）",
            "13812345678.0",
            "138.1234.5678",
            "13812345678\n13900000000",
            "+86 13812345678 13900000000",
            "86+13812345678",
            "1、13812345678",
            "13812345678 +49 17612345678",
            "+852 2123 4567 +86 13812345678",
        ] {
            assert_eq!(mobile(cell).as_deref(), Some("13812345678"), "{cell}");
        }
        for (cell, spelled) in [
            ("+852 5123 4567", "0085251234567"),
            ("+44 (0)7400 123456", "00447400123456"),
            ("+886 0912 345 678", "00886912345678"),
            ("0081 090-1234-5678", "00819012345678"),
            ("+39 312 345 6789", "00393123456789"),
            ("+1 201-555-0123", "0012015550123"),
            ("+49 17612345678 +49 15112345678", "004917612345678"),
            ("0049 17612345678 0049 15112345678", "004917612345678"),
            ("+33 6.12.34.56.78", "0033612345678"),
            ("+225 01 23 45 67 89", "002250123456789"),
            ("+242 06 123 4567", "00242061234567"),
            ("+7 912 345-67-89", "0079123456789"),
        ] {
            assert_eq!(mobile(cell).as_deref(), Some(spelled), "{cell}");
        }
    }

    #[test]
    fn nothing_is_sent_to_what_may_be_a_strangers_number() {
        for cell in [
            "",
            "无",
            "0512-66668888",
            "+86 512 66668888",
            "1381234567",
            "138123456789",
            "138****5678",
            "1.38123E+10",
            "320502199001015490",
            "00000000000",
            "+852 2123 4567",
            "+852 5123 456",
            "+44 121 234 5678",
            "+999 1234 5678",
            "+52 15512345678",
            "+1 14155550123",
            "1 (415) 555-0123",
            "49 17612345678",
            "49/17612345678",
            "+49/17612345678",
            "17612345678 (+49)",
            "+49 30 123456 / 17612345678",
        ] {
            assert_eq!(mobile(cell), None, "{cell}");
        }
    }

    proptest! {
        #[test]
        fn no_number_behind_another_code_becomes_a_mainland_one(
            cell in "((\\+|00|\\(\\+)([1-79][0-9]{0,2})\\)?[ ./,\n-]{0,2}1[3-9][0-9]{9}[ /;]{1,2}){1,3}",
        ) {
            prop_assert!(mobile(&cell).is_none_or(|number| number.starts_with("00")));
        }
    }
}
