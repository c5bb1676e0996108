//! Texts as a scanner types them, or as a person pastes them.

use cairn_ledger::apps::spelling::narrow;
use cairn_ledger::encoding::visible::is_hidden;
use cairn_ledger::verify::health_codes::pass::{PREFIX, Pass};

/// Extracts the text from a scanned line. Full-width characters come from an active input method;
/// control characters and `]Q1` (ISO/IEC 15424) from the scanner's settings. Blanks stay, because a
/// redemption code may begin with one.
pub fn text_in(typed: &[u8]) -> String {
    let text = String::from_utf8_lossy(typed);
    let text = text.trim_matches(is_hidden);
    let symbology = text.strip_prefix(']').and_then(|rest| rest.get(2..));
    let text = symbology.unwrap_or(text).trim_matches(is_hidden);
    text.chars().map(narrow).collect()
}

/// The pass in a scanned or typed text, which may be a link that contains it. Other text is returned
/// in capital letters.
pub fn pass_in(text: &str) -> String {
    let text = text.trim().to_ascii_uppercase();
    let begins = |text: &str| text.find(PREFIX).map(|at| text[at..].to_owned());
    let pass = begins(&text).filter(|pass| Pass::from_text(pass).is_ok());
    // Programs encode some of a pass's characters in links.
    let pass =
        pass.or_else(|| begins(&decoded(&text)).filter(|pass| Pass::from_text(pass).is_ok()));
    pass.or_else(|| begins(&text)).unwrap_or(text)
}

/// Decodes `%XX`.
fn decoded(text: &str) -> String {
    let mut parts = text.split('%');
    let mut out = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let digits = part.get(..2);
        match digits.and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(byte) => {
                out.push(byte);
                out.extend_from_slice(&part.as_bytes()[2..]);
            }
            None => {
                out.push(b'%');
                out.extend_from_slice(part.as_bytes());
            }
        }
    }
    String::from_utf8_lossy(&out).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_complete_escapes_of_a_link_are_decoded() {
        assert_eq!(decoded("CAIRN1%3AA%20B%ZZ%"), "CAIRN1:A B%ZZ%");
    }
}
