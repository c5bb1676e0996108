//! Finds personal data in a name. The hash of a name is public and survives every erasure, so anybody can test whether
//! a register has ever had a value for a given person.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, Visibility};

use crate::apps::spelling::{plain, resident_id};
use crate::encoding::{canonical, visible};

/// The cause with which a client refuses such a name.
pub const NAME_GUESSABLE: &str = "NAME_GUESSABLE";
/// A word of at least this many hex digits is a hash or a part of a UUID, whose digits may look like anything.
const MIN_HEX_DIGITS: usize = 12;

/// Checks the name of a new restricted value. An error is the message for the caller.
pub fn check(name: &str) -> Result<(), String> {
    let Some(what) = personal_data(&plain(name)) else {
        return Ok(());
    };
    Err(format!(
        "nothing was put: the new name \"{}\" contains {what}. Anybody can test a guess of a name, even after an \
         erasure, so use a case number as the name, and put the personal data into the value",
        visible::escape(name)
    ))
}

/// Like [`check`], for an entry that was written as a form.
pub fn check_body(kind: EntryKind, visibility: Visibility, body: &Bytes) -> Result<(), String> {
    if kind != EntryKind::NamedValue || visibility == Visibility::Public {
        return Ok(());
    }
    match canonical::decode::<v1::NamedValue>(body) {
        Ok(value) if value.version == 1 => check(&value.name),
        _ => Ok(()),
    }
}

fn personal_data(name: &str) -> Option<&'static str> {
    if has_email_address(name) {
        return Some("an email address");
    }
    numbers(name).iter().find_map(|number| {
        if resident_id::check(number).is_ok() {
            Some("an identity number")
        } else {
            is_mobile(number).then_some("a mobile number")
        }
    })
}

fn has_email_address(name: &str) -> bool {
    name.match_indices('@').any(|(at, _)| {
        let mut rest =
            name[at + 1..].split(|c: char| !c.is_ascii_alphanumeric() && c != '.' && c != '-');
        let domain = rest.next().unwrap_or_default().trim_end_matches('.');
        let is_top_level =
            |label: &str| label.bytes().take_while(u8::is_ascii_alphabetic).count() >= 2;
        name[..at].ends_with(|c: char| c.is_alphanumeric() || c == '_')
            && domain.split('.').skip(1).any(is_top_level)
    })
}

/// Each run of digits in the name, and the runs that are grouped as people write an identity or a mobile number.
fn numbers(name: &str) -> Vec<String> {
    let mut groups = Vec::new();
    for word in name.split(|c: char| !c.is_ascii_alphanumeric() && c != '+') {
        let is_hash = word.len() >= MIN_HEX_DIGITS
            && word.bytes().all(|byte| byte.is_ascii_hexdigit())
            && word.bytes().any(|byte| byte.is_ascii_alphabetic());
        if !is_hash {
            groups.extend(digit_groups(word));
        }
    }
    let is_grouped = |three: &&[String]| {
        let lengths = [three[0].len(), three[1].len(), three[2].len()];
        let is_adjacent = [" ", "-"]
            .iter()
            .any(|separator| name.to_ascii_uppercase().contains(&three.join(separator)));
        [[3, 4, 4], [6, 8, 4]].contains(&lengths) && is_adjacent
    };
    let joined = Vec::from_iter(groups.windows(3).filter(is_grouped).map(<[String]>::concat));
    groups.extend(joined);
    groups
}

/// The runs of digits in a word, each with a plus sign before it, or with the check character X after it.
fn digit_groups(word: &str) -> Vec<String> {
    let word = word.to_ascii_uppercase().replace('+', " +");
    let pieces = word.split_inclusive(|c: char| !c.is_ascii_digit() && c != '+');
    let groups = pieces.map(|piece| {
        let digits = piece.trim_end_matches(|c: char| !c.is_ascii_digit());
        let has_check = piece.ends_with('X') && [3, 17].contains(&digits.len());
        if has_check { piece } else { digits }.to_owned()
    });
    groups.filter(|group| !group.is_empty()).collect()
}

/// A mainland number, with or without the country code, or any number in the international form.
fn is_mobile(number: &str) -> bool {
    if let Some(digits) = number.strip_prefix('+') {
        return (10..=15).contains(&digits.len());
    }
    let national = ["0086", "86"]
        .iter()
        .find_map(|code| number.strip_prefix(code));
    matches!(
        national.unwrap_or(number).as_bytes(),
        [b'1', b'3'..=b'9', rest @ ..] if rest.len() == 9 && rest.iter().all(u8::is_ascii_digit)
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn personal_data_is_found_however_it_is_written() {
        for (name, what) in [
            ("11010519491231002X", "identity"),
            ("case/id11010519491231002x/2027", "identity"),
            ("110105 19491231 002X", "identity"),
            ("病历１１０１０５１９４９１２３１００２Ｘ", "identity"),
            ("13800138000", "mobile"),
            ("tel:138-0013-8000", "mobile"),
            ("王芳+86 13800138000", "mobile"),
            ("008613800138000", "mobile"),
            ("contact/+4915112345678", "mobile"),
            ("user/wang.fang@example.com.cn/1", "email"),
        ] {
            assert!(
                check(name).is_err_and(|message| message.contains(what)),
                "{name}"
            );
        }
    }

    #[test]
    fn ordinary_names_pass() {
        for name in [
            "case/2027-000123",
            "110105194912310021",
            "91320594MA1MXXXX3B",
            "order/20270109001",
            "reading/1798761600000",
            "reading/1798761600",
            "lot/138/0013/8000",
            "2027-01-09T08:30:00+08:00",
            "package@1.2.3",
            "苏园食许字第13号",
        ] {
            assert_eq!(check(name), Ok(()), "{name}");
        }
    }

    proptest! {
        #[test]
        fn a_hash_passes_and_no_text_panics(digits in "1[3-9][0-9]{9}", rest in "[a-f][0-9a-f]{20}", text: String) {
            let hash = format!("file/{digits}{rest}");
            prop_assert_eq!(check(&hash), Ok(()));
            let name = format!("{text}/{digits}");
            prop_assert!(check(&name).is_err());
        }
    }
}
