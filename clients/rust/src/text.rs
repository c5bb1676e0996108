//! Times and numbers as text for people, and lists and names that people type.

use cairn_ledger::hash::Hash;
use chrono::{DateTime, Datelike as _, Timelike as _};

/// How similar a name is that is suggested, from 0 to 1.
pub(crate) const NEAR: f64 = 0.6;

/// Formats a hash as six groups of five digits (99 bits), so that people can compare it by
/// telephone in any language.
pub fn fingerprint(hash: &Hash) -> String {
    let groups = hash.0.chunks_exact(4).take(6).map(|four| {
        let number = four
            .iter()
            .fold(0, |number, byte| number << 8 | u32::from(*byte));
        format!("{:05}", number % 100_000)
    });
    groups.collect::<Vec<_>>().join(" ")
}

/// Formats milliseconds since 1970 as `2026-11-22T07:03:00.250Z`.
pub fn timestamp(ms: u64) -> String {
    let time = i64::try_from(ms).ok();
    let time = time.and_then(DateTime::from_timestamp_millis);
    let Some(t) = time.filter(|time| time.year() <= 9999) else {
        return format!("{ms} ms since 1970");
    };
    let (year, month, day) = (t.year(), t.month(), t.day());
    let (hour, minute, second) = (t.hour(), t.minute(), t.second());
    let ms = ms % 1000;
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{ms:03}Z")
}

/// Formats the date of milliseconds since 1970, in UTC: `2026-11-22`.
pub fn date(ms: u64) -> String {
    let time = timestamp(ms);
    time.split('T').next().unwrap_or_default().to_owned()
}

/// Formats a block's time, marked as ledger time: the leader sets it, and nobody else confirms it.
pub fn ledger_time(ms: u64) -> String {
    format!("{} (ledger time)", timestamp(ms))
}

/// Formats a number with separators: `543,384`.
pub fn count(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::with_capacity(digits.len() + digits.len() / 3);
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Formats a number of things: `1 code`, `2 codes`, `3 batches`, `4 entries`.
pub fn many(number: u64, noun: &str) -> String {
    let plural = match noun.strip_suffix('y') {
        _ if number == 1 => noun.to_owned(),
        Some(stem) if !stem.ends_with(['a', 'e', 'o']) => format!("{stem}ies"),
        None if noun.ends_with("ch") => format!("{noun}es"),
        _ => format!("{noun}s"),
    };
    format!("{} {plural}", count(number))
}

/// Formats a number of entries: `1 entry`, `2 entries`.
pub fn entries(number: u64) -> String {
    many(number, "entry")
}

/// The name that is most similar to what a person typed. None if no name is similar.
pub fn nearest<'a>(names: impl Iterator<Item = &'a str>, typed: &str) -> Option<&'a str> {
    let similarity = |name: &str| strsim::normalized_damerau_levenshtein(name, typed);
    let near = names.map(|name| (similarity(name), name));
    let near = near.filter(|(similarity, _)| *similarity >= NEAR);
    // The first one of several that are equally similar.
    let nearest = near.min_by(|a, b| b.0.total_cmp(&a.0));
    nearest.map(|(_, name)| name)
}

/// Parses a list that a person typed. Its items are separated by commas, also by those of a Chinese
/// keyboard. Items that contain no blanks, such as numbers, may also be separated by blanks.
pub fn list<T>(text: &str, item: impl Fn(&str) -> Result<T, String>) -> Result<Vec<T>, String> {
    let named = |part: &str| item(part).map_err(|why| format!("\"{part}\" {why}"));
    let mut items = Vec::new();
    for part in text.split([',', '，', '、']).map(str::trim) {
        match named(part) {
            Err(_) if part.contains(char::is_whitespace) => {
                let words: Result<Vec<T>, String> = part.split_whitespace().map(named).collect();
                items.extend(words?);
            }
            read => items.push(read?),
        }
    }
    Ok(items)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_are_read_as_people_type_them() {
        let number = |text: &str| text.parse::<u8>().map_err(|_| "is no number".to_owned());
        for typed in [
            "3,1,4",
            "3, 1, 4",
            "3，1，4",
            " 3、1 ,4 ",
            "3 1 4",
            "3\u{3000}1, 4",
        ] {
            assert_eq!(list(typed, number), Ok(vec![3, 1, 4]), "{typed}");
        }
        for (typed, expected) in [("3,,4", "\"\" is"), ("3 x", "\"x\" is"), ("", "\"\" is")] {
            assert!(
                list(typed, number).is_err_and(|why| why.starts_with(expected)),
                "{typed}"
            );
        }
        let name = |text: &str| Ok(text.to_owned());
        let names = Ok(["nanjing", "new territories"].map(str::to_owned).into());
        assert_eq!(list("nanjing，new territories", name), names);
    }

    #[test]
    fn times_are_rfc_3339_in_utc() {
        assert_eq!(timestamp(0), "1970-01-01T00:00:00.000Z");
        assert_eq!(timestamp(1_580_515_199_999), "2020-01-31T23:59:59.999Z");
        assert_eq!(timestamp(1_582_934_400_007), "2020-02-29T00:00:00.007Z");
        assert!(timestamp(u64::MAX).ends_with("ms since 1970"));
        assert_eq!(date(1_582_934_400_007), "2020-02-29");
    }

    #[test]
    fn numbers_have_commas() {
        let shown = [0, 999, 1_000, 543_384, 1_000_000].map(count);
        assert_eq!(shown, ["0", "999", "1,000", "543,384", "1,000,000"]);
        let shown = [0, 1, 1_000].map(|number| many(number, "code"));
        assert_eq!(shown, ["0 codes", "1 code", "1,000 codes"]);
        assert_eq!(
            ["batch", "day"].map(|noun| many(2, noun)),
            ["2 batches", "2 days"]
        );
        let shown = [0, 1, 1_000].map(entries);
        assert_eq!(shown, ["0 entries", "1 entry", "1,000 entries"]);
    }
}
