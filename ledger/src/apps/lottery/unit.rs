//! Names of the units that winners choose, such as flats.

use crate::apps::spelling::{is_unseen, narrow};

/// Whether a character is white space that is not hidden. Rules depend on it, so the set is fixed.
pub(crate) fn is_blank(character: char) -> bool {
    matches!(
        character,
        ' ' | '\u{a0}' | '\u{1680}' | '\u{202f}' | '\u{205f}' | '\u{3000}'
    ) || ('\u{2000}'..='\u{200a}').contains(&character)
}

/// The name by which a node finds out that two choices mean the same unit: without differences in
/// width, capitals of the Latin alphabet, blanks and kinds of dashes. Only a blank between two digits
/// matters: "1 12" is not "11 2".
///
/// It is part of keys in the map, so it must not depend on Unicode's tables, which change.
pub fn plain_name(unit: &str) -> String {
    let mut name = String::new();
    let mut is_after_blank = false;
    let seen = unit.chars().filter(|c| !is_unseen(*c)).map(narrow);
    for character in seen {
        let plain = match character {
            blank if is_blank(blank) => {
                is_after_blank = true;
                continue;
            }
            '\u{2010}'..='\u{2015}' | '\u{2212}' => '-',
            other => other.to_ascii_uppercase(),
        };
        let splits = plain.is_ascii_digit() && name.ends_with(|last: char| last.is_ascii_digit());
        if is_after_blank && splits {
            name.push('-');
        }
        is_after_blank = false;
        name.push(plain);
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_unit_has_one_name() {
        for same in [
            "3-1201A",
            "3\u{2013}1201a",
            "３－１２０１Ａ",
            " 3 - 1201 a",
            "3 1201a",
            "3\u{202f}1201a",
        ] {
            assert_eq!(plain_name(same), "3-1201A", "{same}");
        }
        assert_ne!(plain_name("1 12"), plain_name("11 2"));
        assert_eq!(plain_name("3号楼 1201 室"), "3号楼1201室");
        assert_eq!(plain_name("\u{200b} "), "");
    }
}
