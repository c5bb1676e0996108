//! Number formats as the third release of 0.1.0 applied them, mistakes included, and numbers as they are stored.
//!
//! Do not correct this file. The releases of 0.1.0 registered rosters from workbooks with these results, so an audit of
//! such a roster must read its workbook in the same way.

use ssfmt::ast::FormatPart;
use ssfmt::{DateSystem, FormatOptions, NumberFormat};

use super::{Calendar, LAST_DAY, MAX_CODE, Marks, Numbers, ROUNDED_FROM, general};

/// The library takes any text before `]General` for a colour in brackets, and panics if it is none.
fn has_stray_bracket_before_general(code: &str) -> bool {
    let after = code.split_once(']').map(|(_, after)| after.trim());
    !code.starts_with('[') && after.is_some_and(|after| after.eq_ignore_ascii_case("General"))
}

/// A number format.
#[derive(Debug)]
pub(super) struct Format {
    kind: Kind,
    is_date: bool,
    /// Whether the sections for positive numbers, negative ones, zero and text show nothing.
    is_blank: [bool; 4],
    calendar: Calendar,
}

#[derive(Debug)]
enum Kind {
    General,
    Known(NumberFormat),
    Unknown,
}

impl Format {
    /// The format with this code. None: a format that the file names, but does not define.
    pub(crate) fn new(code: Option<&str>, calendar: Calendar) -> Format {
        let mut format = Format {
            kind: Kind::Unknown,
            is_date: false,
            is_blank: [false; 4],
            calendar,
        };
        let Some(code) = code.filter(|code| code.chars().count() <= MAX_CODE) else {
            return format;
        };
        let code = code.replace("G/通用格式", "General");
        let outline = Outline::of(&code);
        format.is_date = outline.is_date;
        if calendar.mode.numbers == Numbers::Stored
            || ["", "general", "@"].contains(&&*code.to_lowercase())
        {
            format.kind = Kind::General;
            return format;
        }
        let blank = |at: usize| outline.is_blank.get(at).copied();
        let positive = blank(0).unwrap_or(false);
        format.is_blank = [
            positive,
            blank(1).unwrap_or(positive),
            blank(2).unwrap_or(positive),
            blank(3).unwrap_or(false),
        ];
        // Conditions choose other sections than signs do.
        let is_unclear = outline.has_condition && outline.is_blank.contains(&true);
        if is_unclear {
            format.is_blank[..3].fill(false);
        } else if outline.is_known && !has_stray_bracket_before_general(&code) {
            format.kind = NumberFormat::parse(&code).map_or(Kind::Unknown, Kind::Known);
        }
        format
    }

    /// What a cell with this number shows.
    pub(crate) fn number(&self, number: f64) -> (String, Marks) {
        let date = Marks::DATE.when(self.is_date);
        let section = usize::from(number < 0.0) + 2 * usize::from(number == 0.0);
        if self.is_blank[section] {
            // Many formats leave out zeros, which formulas show for empty cells.
            return match number == 0.0 {
                true => (String::new(), Marks::NONE),
                false => (general(number), date | Marks::UNSEEN),
            };
        }
        let is_day = self.is_date && (0.0..=LAST_DAY).contains(&number);
        if !number.is_finite() || number.abs() >= ROUNDED_FROM {
            return (general(number), date);
        }
        let options = FormatOptions {
            date_system: match self.calendar.is_from_1904 {
                true => DateSystem::Date1904,
                false => DateSystem::Date1900,
            },
            ..FormatOptions::default()
        };
        let shown = match &self.kind {
            Kind::Known(format) if is_day || !self.is_date => {
                format.try_format(number, &options).ok()
            }
            _ => None,
        };
        if let Some(shown) = shown {
            // Formats add blanks to align numbers.
            return (shown.trim().to_owned(), date);
        }
        let iso = match number.fract() == 0.0 {
            true => "yyyy-mm-dd",
            false => "yyyy-mm-dd hh:mm:ss",
        };
        let day = is_day.then(|| ssfmt::format(number, iso, &options).ok());
        let is_general = matches!(self.kind, Kind::General);
        let stored = day.flatten().unwrap_or_else(|| general(number));
        (stored, date | Marks::UNFORMATTED.when(!is_general))
    }

    /// What a cell with this text shows, if that is another text.
    pub(crate) fn text(&self, text: &str) -> (Option<String>, Marks) {
        if self.is_blank[3] {
            return (None, Marks::UNSEEN);
        }
        let Kind::Known(format) = &self.kind else {
            return (None, Marks::NONE);
        };
        let sections = format.sections();
        let last = sections.last().filter(|last| last.has_text_placeholder());
        // A section without parts is "General".
        let section = sections.get(3).or(last).filter(|it| !it.parts.is_empty());
        let Some(section) = section.filter(|_| !text.is_empty()) else {
            return (None, Marks::NONE);
        };
        let parts = section.parts.iter().map(|part| match part {
            FormatPart::TextPlaceholder | FormatPart::GeneralNumber => Some(text),
            FormatPart::Literal(literal) | FormatPart::EscapedLiteral(literal) => Some(&**literal),
            FormatPart::Skip(_) | FormatPart::Fill(_) => Some(""),
            _ => None,
        });
        match parts.collect::<Option<String>>() {
            Some(shown) => (Some(shown).filter(|shown| shown != text), Marks::NONE),
            None => (None, Marks::UNFORMATTED),
        }
    }
}

/// What the code of a format consists of.
struct Outline {
    /// For each section, whether it shows nothing.
    is_blank: Vec<bool>,
    is_date: bool,
    has_condition: bool,
    /// Whether it is free of other numerals, calendars and names of days than the English ones.
    is_known: bool,
}

impl Outline {
    fn of(code: &str) -> Outline {
        let code = code.to_lowercase().replace("general", "0");
        let code = code.replace("am/pm", "h").replace("a/p", "h");
        let mut outline = Outline {
            is_blank: vec![true],
            is_date: false,
            has_condition: false,
            is_known: !code.contains("上午/下午"),
        };
        let mut characters = code.chars().peekable();
        while let Some(character) = characters.next() {
            let mut until =
                |end: char| -> String { characters.by_ref().take_while(|c| *c != end).collect() };
            let shows = match character {
                ';' => {
                    outline.is_blank.push(true);
                    false
                }
                '"' => !until('"').trim().is_empty(),
                '[' => outline.bracket(&until(']')),
                '\\' => characters.next().is_some_and(|next| next != ' '),
                '_' => characters.next().is_none(),
                '*' => {
                    // It is repeated as often as the column has room for.
                    outline.is_known &= characters.next() == Some(' ');
                    false
                }
                'e' if characters.next_if(|next| "+-".contains(*next)).is_some() => true,
                'y' | 'm' | 'd' | 'h' | 's' => {
                    outline.is_date = true;
                    true
                }
                'a' | 'b' | 'e' | 'g' => {
                    (outline.is_date, outline.is_known) = (true, false);
                    true
                }
                other => other != ' ',
            };
            if let Some(is_blank) = outline.is_blank.last_mut() {
                *is_blank &= !shows;
            }
        }
        outline
    }

    /// Takes in what stands between [ and ], and returns whether it shows something.
    fn bracket(&mut self, content: &str) -> bool {
        self.has_condition |= content.starts_with(['<', '>', '=']);
        self.is_known &= !content.starts_with("dbnum") && !content.starts_with("natnum");
        if let Some(locale) = content.strip_prefix('$') {
            let (currency, id) = locale.split_once('-').unwrap_or((locale, ""));
            // The higher bytes choose a calendar and numerals.
            self.is_known &= !u32::from_str_radix(id, 16).is_ok_and(|id| id > 0xffff);
            return !currency.is_empty();
        }
        let is_elapsed = !content.is_empty() && content.chars().all(|c| "hms".contains(c));
        self.is_date |= is_elapsed;
        is_elapsed
    }
}
