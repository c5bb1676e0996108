//! Splits the code of a number format into sections, and these into pieces.

use std::cmp::Ordering;

/// What Chinese programs call `General`, and its usual name.
const GENERAL: [&str; 2] = ["G/通用格式", "General"];
/// White is missing, and so is `Color2`, because such text may be invisible.
const COLOURS: [&str; 7] = ["black", "blue", "cyan", "green", "magenta", "red", "yellow"];

/// The part of a format for some values.
#[derive(Debug, Default)]
pub(super) struct Section {
    pub pieces: Vec<Piece>,
    pub condition: Option<Condition>,
    pub locale: Locale,
    pub has_currency: bool,
    is_filled: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Piece {
    Literal(String),
    General,
    /// `@`.
    Text,
    /// `0`, `#` or `?`.
    Digit(char),
    /// `.`, `,`, `%` or `/`, whose meaning depends on the other pieces.
    Sign(char),
    /// Such as `yyyy`, `[h]` or `am/pm`, in lower case.
    Date(String),
    Unknown,
}

/// Whose names of months and days a section has.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Locale {
    #[default]
    English,
    Other,
    /// The section stands for the system's own format of dates.
    SystemDate,
    /// The same for times.
    SystemTime,
}

/// Such as `[<=100]`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Condition(fn(Ordering) -> bool, f64);

impl Condition {
    fn new(text: &str) -> Option<Condition> {
        let limit = text.trim_start_matches(['<', '=', '>']);
        let test = match &text[..text.len() - limit.len()] {
            "<" => Ordering::is_lt,
            "<=" => Ordering::is_le,
            "=" => Ordering::is_eq,
            "<>" => Ordering::is_ne,
            ">=" => Ordering::is_ge,
            ">" => Ordering::is_gt,
            _ => return None,
        };
        Some(Condition(test, limit.parse().ok()?))
    }

    pub(crate) fn holds(self, number: f64) -> bool {
        number.partial_cmp(&self.1).is_some_and(self.0)
    }
}

pub(super) fn sections(code: &str) -> Vec<Section> {
    let (mut all, mut section, mut rest) = (Vec::new(), Section::default(), code);
    while let Some(first) = rest.chars().next() {
        if first == ';' {
            all.push(std::mem::take(&mut section));
            rest = &rest[1..];
        } else {
            let piece;
            (piece, rest) = section
                .next_piece(first, rest)
                .unwrap_or((Piece::Unknown, ""));
            section.pieces.push(piece);
        }
    }
    all.push(section);
    for section in &mut all {
        section.pieces.retain(|piece| *piece != literal(""));
    }
    all
}

fn literal(text: impl Into<String>) -> Piece {
    Piece::Literal(text.into())
}

/// What follows `word` at the beginning of `text`, in any case.
fn after<'a>(text: &'a str, word: &str) -> Option<&'a str> {
    let (start, rest) = text.split_at_checked(word.len())?;
    start.eq_ignore_ascii_case(word).then_some(rest)
}

impl Section {
    /// The piece with which `code` begins, and the rest. None if it is cut off.
    fn next_piece<'a>(&mut self, first: char, code: &'a str) -> Option<(Piece, &'a str)> {
        if let Some(rest) = GENERAL.iter().find_map(|name| after(code, name)) {
            return Some((Piece::General, rest));
        }
        if let Some(rest) = after(code, "am/pm") {
            return Some((Piece::Date("am/pm".to_owned()), rest));
        }
        if let Some(rest) = after(code, "上午/下午") {
            return Some((Piece::Unknown, rest));
        }
        let mut rest = code[first.len_utf8()..].chars();
        let piece = match first {
            '"' => {
                return rest
                    .as_str()
                    .split_once('"')
                    .map(|(text, rest)| (literal(text), rest));
            }
            '[' => {
                let (content, rest) = rest.as_str().split_once(']')?;
                return Some((self.bracket(content).unwrap_or(Piece::Unknown), rest));
            }
            '\\' => literal(rest.next()?),
            // A gap as wide as the next character.
            '_' => rest.next().map(|_| literal(" "))?,
            // The next character is repeated as often as the column has room for.
            '*' => match rest.next()? {
                ' ' if !std::mem::replace(&mut self.is_filled, true) => literal(""),
                _ => Piece::Unknown,
            },
            '$' => {
                self.has_currency = true;
                literal(first)
            }
            '@' => Piece::Text,
            '0' | '#' | '?' => Piece::Digit(first),
            '.' | ',' | '%' | '/' => Piece::Sign(first),
            _ if "ymdhs".contains(first.to_ascii_lowercase()) => {
                let rest = code.trim_start_matches(|c: char| c.eq_ignore_ascii_case(&first));
                let run = &code[..code.len() - rest.len()];
                return Some((Piece::Date(run.to_ascii_lowercase()), rest));
            }
            // An exclamation mark is missing, because Chinese programs take it for a backslash.
            _ if " -+():^&'~{}<>=".contains(first) || !first.is_ascii() => literal(first),
            _ => Piece::Unknown,
        };
        Some((piece, rest.as_str()))
    }

    /// Takes in what stands between [ and ], and returns what it shows.
    fn bracket(&mut self, content: &str) -> Option<Piece> {
        let lower = content.to_ascii_lowercase();
        if content.starts_with(['<', '=', '>']) {
            // Without its condition, the section would be chosen for other numbers.
            let known = Condition::new(content).filter(|_| self.condition.is_none());
            self.condition = Some(known.unwrap_or(Condition(|_| true, 0.0)));
            return known.map(|_| literal(""));
        }
        if let Some(locale) = content.strip_prefix('$') {
            let (currency, id) = locale.split_once('-').unwrap_or((locale, "409"));
            self.locale = Locale::new(&id.to_ascii_lowercase())?;
            self.has_currency |= !currency.is_empty();
            return Some(literal(currency));
        }
        if matches!(&*lower, "h" | "hh" | "m" | "mm" | "s" | "ss") {
            return Some(Piece::Date(format!("[{lower}]")));
        }
        let index = lower
            .strip_prefix("color")
            .map(|it| it.trim().parse::<u8>());
        let is_colour = COLOURS.contains(&&*lower) || matches!(index, Some(Ok(1 | 3..=56)));
        is_colour.then(|| literal(""))
    }
}

impl Locale {
    /// None if it chooses another calendar or other numerals.
    fn new(id: &str) -> Option<Locale> {
        Some(match (id, u32::from_str_radix(id, 16)) {
            ("x-sysdate", _) | (_, Ok(0xf800)) => Locale::SystemDate,
            ("x-systime", _) | (_, Ok(0xf400)) => Locale::SystemTime,
            ("en-us", _) => Locale::English,
            ("zh-cn", _) => Locale::Other,
            // The third byte chooses the calendar, and the fourth the numerals. 1 is the usual one of each.
            (_, Ok(id)) if id & !0x0101_ffff != 0 => return None,
            (_, Ok(id)) if id & 0xffff == 0x409 => Locale::English,
            (_, Ok(_)) => Locale::Other,
            (_, Err(_)) => return None,
        })
    }
}
