//! Reads mobile numbers as offices write them, and spells them as SMS services take them.

use cairn_ledger::spelling::plain;

/// The least and the most digits of a number with its country code (ITU-T E.164 allows 15).
const INTERNATIONAL: std::ops::RangeInclusive<usize> = 8..=15;

/// The first mobile number in a cell: 11 digits for mainland China, and otherwise `00`, the country code and
/// the number. A plus sign would begin a formula. None for landlines, and for numbers that are masked or rounded.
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
        Some(number) if !number.starts_with("86") => {
            let is_number = INTERNATIONAL.contains(&number.len()) && !number.starts_with('0');
            return is_number.then(|| format!("00{number}"));
        }
        Some(number) => &number[2..],
        None => digits.strip_prefix("86").unwrap_or(&digits),
    };
    let is_mobile =
        matches!(mainland.as_bytes(), [b'1', b'3'..=b'9', rest @ ..] if rest.len() == 9);
    is_mobile.then(|| mainland.to_owned())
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
            "8613812345678",
            "0512-66668888 / 13812345678",
            "13812345678 13900000000",
            "13812345678（女儿）",
        ] {
            assert_eq!(mobile(cell).as_deref(), Some("13812345678"), "{cell}");
        }
        assert_eq!(mobile("+852 5123 4567").as_deref(), Some("0085251234567"));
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
        ] {
            assert_eq!(mobile(cell), None, "{cell}");
        }
    }
}
