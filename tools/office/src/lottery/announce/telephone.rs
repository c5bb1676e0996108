//! Reads mobile numbers as offices write them, and spells them as SMS services take them.

use cairn_ledger::spelling::plain;
use phonenumber::Type;
use phonenumber::metadata::DATABASE;

/// The first mobile number in a cell: 11 digits for mainland China, and otherwise `00`, the country code and
/// the number. A plus sign would begin a formula. None for landlines, for numbers that their country does not
/// have, and for those that are masked or rounded.
pub fn mobile(cell: &str) -> Option<String> {
    let cell = plain(cell);
    let is_in_number = |c: char| c.is_ascii_digit() || " -+()".contains(c);
    let mut numbers = cell.split(|c| !is_in_number(c));
    // A blank can be within a number, or between two.
    numbers.find_map(|text| spelled(text).or_else(|| text.split(' ').find_map(spelled)))
}

fn spelled(text: &str) -> Option<String> {
    let digits: String = text.chars().filter(char::is_ascii_digit).collect();
    let abroad = match text.trim_start_matches([' ', '(']).starts_with('+') {
        true => Some(&digits[..]),
        false => digits.strip_prefix("00"),
    };
    let mainland = match abroad {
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
    let is_mobile = matches!(
        number.number_type(&DATABASE),
        Type::Mobile | Type::FixedLineOrMobile
    );
    // The library also removes other prefixes, and sometimes digits that belong to the number.
    let is_as_written = ["", "0"]
        .iter()
        .any(|zero| digits == format!("{country}{zero}{national}"));
    (is_mobile && is_as_written).then(|| format!("00{country}{national}"))
}

#[cfg(test)]
mod tests {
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
        ] {
            assert_eq!(mobile(cell), None, "{cell}");
        }
    }
}
