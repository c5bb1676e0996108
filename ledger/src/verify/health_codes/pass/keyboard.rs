//! Recognises a code that a scanner has typed with another keyboard layout than the machine expects.

/// Every code has more characters than this.
const MIN_CODE: usize = 40;

/// Whether a text begins like a pass or a change of members in such a layout.
pub fn has_other_layout(text: &str) -> bool {
    let text = text.trim_start().to_ascii_uppercase();
    // Most Latin layouts move only the colon. A link has it as %3A.
    let lacks_colon = |letters: &str| {
        let mut rest = text.strip_prefix(letters).unwrap_or_default().chars();
        rest.next().is_some_and(|c| !":%".contains(c)) && rest.count() > MIN_CODE
    };
    // French and Russian move the letters, too.
    let has_others = |letters: &str| text.starts_with(letters);
    ["CAIRN1", "CAIRNM1"].into_iter().any(lacks_colon)
        || ["CQIRN", "СФШКТ", "сфшкт"].into_iter().any(has_others)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_keyboard_layout_is_told_from_a_damaged_pass() {
        let rest = "AB1".repeat(20);
        for start in [
            "CAIRN1Ö",
            "cairn1ñ",
            "CAIRN1>",
            "CAIRNM1Ö",
            "CQIRN&M",
            "сфшкт1Ж",
        ] {
            assert!(has_other_layout(&format!("{start}{rest}")), "{start}");
        }
        for start in ["CAIRN1:", "CAIRNM1:", "CAIRN1%3A", "CAIRN2:", "HELLO"] {
            assert!(!has_other_layout(&format!("{start}{rest}")), "{start}");
        }
        assert!(!has_other_layout("cairn1 is a name"));
    }
}
