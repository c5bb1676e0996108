//! The texts for chat robots, and what is sent after a robot has refused one.
//!
//! The audited offices write parts of a message, and can choose an entry's id by trying. So after a refusal, the
//! text has less and less of theirs, until it has nothing.

use cairn_ledger::encoding::visible;

use crate::event::Event;

/// With these two, one event fits into WeCom's 2,048 bytes, which is the least of the robots.
const MAX_MESSAGE_BYTES: usize = 1_500;
const MAX_ID_BYTES: usize = 400;
/// So many waiting events get a text each, which takes the slowest robot 13 s. More are joined.
const MAX_UNJOINED: usize = 5;
/// How often refused texts are halved until the queue is empty. That finds one or two events among a full text's,
/// so that the others keep their words. Without a bound, an office could make each event cost several requests.
const MAX_SPLITS: u32 = 10;

/// How much a text says about an event, besides its severity and its type.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Wording {
    #[default]
    Full,
    Id,
    /// Its number in the copy.
    Number,
}

/// Chooses the next text for one queue of events.
#[derive(Debug, Default)]
pub(crate) struct Composer {
    /// So many events at the head of the queue were in a refused text.
    suspects: usize,
    wording: Wording,
    splits: u32,
}

impl Composer {
    /// Returns a text for the first of the `waiting` events, and for how many.
    pub(crate) fn compose(&self, waiting: &[(u64, Event)], max_bytes: usize) -> (String, usize) {
        let most = match (self.wording, self.suspects) {
            (Wording::Full, 0) if waiting.len() <= MAX_UNJOINED => 1,
            (Wording::Full, 0) => waiting.len(),
            (Wording::Full, suspects) => suspects.div_ceil(2),
            (_, suspects) => suspects,
        };
        let (mut text, mut count) = (String::new(), 0);
        for (number, event) in waiting.iter().take(most) {
            let separator = if count == 0 { "" } else { "\n\n" };
            let part = format!("{separator}{}", paragraph(*number, event, self.wording));
            if count > 0 && text.len() + part.len() > max_bytes {
                break;
            }
            text += &part;
            count += 1;
        }
        (text, count)
    }

    /// Notes that the robot took a text with `count` events.
    pub(crate) fn taken(&mut self, count: usize) {
        self.suspects = self.suspects.saturating_sub(count);
        if self.suspects == 0 {
            self.wording = Wording::Full;
        }
    }

    /// Notes that the robot refused a text with `count` events. Returns whether another text is left to try.
    /// If none is, the words were not the cause, and the next text has them again.
    pub(crate) fn refused(&mut self, count: usize) -> bool {
        self.suspects = count;
        match self.wording {
            Wording::Full if count > 1 && self.splits < MAX_SPLITS => self.splits += 1,
            Wording::Full => self.wording = Wording::Id,
            Wording::Id => self.wording = Wording::Number,
            Wording::Number => *self = Composer::default(),
        }
        self.suspects > 0
    }
}

fn paragraph(number: u64, event: &Event, wording: Wording) -> String {
    let (severity, name) = (event.severity.name(), event.event_type.name());
    let without_words =
        || format!("{name}, whose text was refused; see event {number} in the copy");
    let id = harmless(&event.id, MAX_ID_BYTES);
    // A robot can require a keyword, for which the first word serves.
    match wording {
        Wording::Full => {
            let message = harmless(&event.message, MAX_MESSAGE_BYTES);
            format!("Cairn {severity}: {message}\n{id}")
        }
        Wording::Id => format!("Cairn {severity}: {}\n{id}", without_words()),
        Wording::Number => format!("Cairn {severity}: {}", without_words()),
    }
}

/// The beginning of a text, on one line, without links, markup or mentions.
///
/// Chat programs also make links of bare hosts and addresses, so dots inside words are broken, too.
fn harmless(text: &str, max_bytes: usize) -> String {
    let text = visible::escape(text);
    let mut shown = String::new();
    for (at, character) in text.char_indices() {
        let rest = &text[at + character.len_utf8()..];
        let is_in_word = rest.starts_with(|it: char| !it.is_whitespace() && !",;)".contains(it));
        let is_in_time = matches!(
            rest.as_bytes(),
            [b'0'..=b'9', b'0'..=b'9', b'0'..=b'9', b'Z', ..]
        );
        let mut bytes = [0; 4];
        let next: &str = match character {
            '<' => "‹",
            '>' => "›",
            '@' => "[at]",
            ':' if rest.starts_with(['/', '\\']) => "[:]",
            '.' if is_in_word && !is_in_time => "[.]",
            // Browsers read these as dots. Chinese has no space after them.
            '。' | '．' | '｡' if rest.starts_with(|it: char| it.is_ascii_alphabetic()) => "[.]",
            _ => character.encode_utf8(&mut bytes),
        };
        if shown.len() + next.len() > max_bytes {
            break;
        }
        shown += next;
    }
    shown
}

#[cfg(test)]
mod tests {
    use cairn_ledger::hash::Hash;

    use super::*;
    use crate::event::EventType;

    #[test]
    fn links_markup_and_mentions_are_broken_and_sentences_stay() {
        for (text, shown) in [
            ("http://a.example/b", "http[:]//a[.]example/b"),
            ("[a](app://b)", "[a](app[:]//b)"),
            ("www.163.com 192.0.2.1", "www[.]163[.]com 192[.]0[.]2[.]1"),
            ("例子.中国 a。example", "例子[.]中国 a[.]example"),
            ("a.250Z.example", "a.250Z[.]example"),
            ("<!channel> @all", "‹!channel› [at]all"),
            (
                "a\n\nCairn critical: b",
                "a[U+000A][U+000A]Cairn critical: b",
            ),
        ] {
            assert_eq!(harmless(text, 100), shown);
        }
        let plain = "No. 12 from 2026-06-13T08:30:00.250Z; 第一条。第二条. End.";
        assert_eq!(harmless(plain, 100), plain);
    }

    #[test]
    fn the_longest_event_fits_into_the_shortest_text() {
        let long = "红.".repeat(2_000);
        let event = Event::new(&Hash::ZERO, EventType::Fork, &long, long.clone(), 1.into());
        let (text, count) = Composer::default().compose(&vec![(1, event); 9], 2_048);
        assert!(text.len() <= 2_048 && count == 1, "{}", text.len());
    }
}
