//! Applies number formats (ECMA-376, 18.8.30 and 18.8.31), which decide what a cell shows of its value.
//!
//! `ssfmt` formats. It skips what it does not know, so such formats are recognised here first.

use ssfmt::ast::FormatPart;
use ssfmt::{DateSystem, FormatOptions, NumberFormat};

use super::book::Marks;

/// Numbers from here on have more digits than spreadsheet programs keep.
const ROUNDED_FROM: f64 = 1e15;
/// Spreadsheet programs allow no longer format.
const MAX_CODE: usize = 255;
/// The last day that is a date: 31 December 9999.
const LAST_DAY: f64 = 2_958_465.0;

/// How numbers are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Numbers {
    /// As the sheet shows them.
    Shown,
    /// As they are stored, and dates as in ISO 8601.
    Stored,
}

/// What a workbook says about all of its numbers.
#[derive(Debug, Clone, Copy)]
pub(super) struct Calendar {
    pub numbers: Numbers,
    /// Whether days are counted from 1904 instead of 1900.
    pub is_from_1904: bool,
}

/// The code of a format that files name by its number only. Where it depends on the system's language,
/// it is the Chinese one, or ISO 8601.
pub(super) fn built_in(id: u32) -> Option<&'static str> {
    match id {
        14 => Some("yyyy-mm-dd"),
        22 => Some("yyyy-mm-dd h:mm"),
        27 | 36 | 50 | 52 | 57 => Some("yyyy\"年\"m\"月\""),
        28 | 29 | 51 | 53 | 54 | 58 => Some("m\"月\"d\"日\""),
        30 => Some("m-d-yy"),
        31 => Some("yyyy\"年\"m\"月\"d\"日\""),
        32 => Some("h\"时\"mm\"分\""),
        33 => Some("h\"时\"mm\"分\"ss\"秒\""),
        34 | 35 | 55 | 56 => Some("上午/下午h\"时\"mm\"分\""),
        47 => Some("mm:ss.0"),
        _ => ssfmt::format_code_from_id(id),
    }
}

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
    pub fn new(code: Option<&str>, calendar: Calendar) -> Format {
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
        if calendar.numbers == Numbers::Stored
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
    pub fn number(&self, number: f64) -> (String, Marks) {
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
    pub fn text(&self, text: &str) -> (Option<String>, Marks) {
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

/// A number without a format, with all digits that spreadsheet programs keep, because a sheet shows as many
/// as the column has room for. One with more digits gets an exponent, which reveals that it was rounded.
pub(super) fn general(number: f64) -> String {
    if number.fract() == 0.0 && number.abs() < ROUNDED_FROM {
        return (number as i64).to_string();
    }
    let kept = format!("{number:.14E}");
    match number.abs() < ROUNDED_FROM {
        true => kept.parse().unwrap_or(number).to_string(),
        false => kept.replace('E', "E+"),
    }
}

/// Whether a number has lost digits, so that no format may show it as if it were complete.
pub(super) fn is_rounded(number: f64) -> bool {
    number.abs() >= ROUNDED_FROM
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

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn format(code: &str) -> Format {
        let calendar = Calendar {
            numbers: Numbers::Shown,
            is_from_1904: false,
        };
        Format::new(Some(code), calendar)
    }

    #[test]
    fn numbers_are_read_as_they_are_shown() {
        let (none, date) = (Marks::NONE, Marks::DATE);
        for (code, number, shown, marks) in [
            ("General", 0.1 + 0.2, "0.3", none),
            ("General", 123_456_789_012_345.0, "123456789012345", none),
            ("0", 123_456_789_012_345.0, "123456789012345", none),
            ("0", 110_105_194_912_310_000.0, "1.10105194912310E+17", none),
            ("@", 12.0, "12", none),
            ("000000", 123.0, "000123", none),
            ("0_);[Red]\\(0\\)", 7.0, "7", none),
            ("0.00", 12.1, "12.10", none),
            ("0%", 0.5, "50%", none),
            ("#,##0", -1234.0, "-1,234", none),
            ("000\\-0000", 1_234_567.0, "123-4567", none),
            ("0\"-\"0000", 31_201.0, "3-1201", none),
            ("\"M\"000", 7.0, "M007", none),
            ("General\"室\"", 301.0, "301室", none),
            ("0;-0;;@", 0.0, "", none),
            (";;;", 5.0, "5", Marks::UNSEEN),
            ("h:mm", 9.5 / 24.0, "9:30", date),
            ("m-d", 46_093.0, "3-12", date),
            ("m\"月\"d\"日\";@", 46_093.0, "3月12日", date),
            ("[$-409]d\\-mmm;@", 46_093.0, "12-Mar", date),
            ("yyyy-mm-dd", -1.0, "-1", date | Marks::UNFORMATTED),
            ("aaaa", 46_093.0, "2026-03-12", date | Marks::UNFORMATTED),
            ("[DBNum1][$-804]General", 12.0, "12", Marks::UNFORMATTED),
            ("[=1]\"yes\";;", 2.0, "2", Marks::UNFORMATTED),
            ("*00", 2.0, "2", Marks::UNFORMATTED),
        ] {
            let found = format(code).number(number);
            assert_eq!(found, (shown.to_owned(), marks), "{code}");
        }
    }

    #[test]
    fn a_format_may_change_a_text() {
        let shown = |code: &str| format(code).text("301");
        assert_eq!(shown("\"A-\"@"), (Some("A-301".to_owned()), Marks::NONE));
        assert_eq!(shown(";;;"), (None, Marks::UNSEEN));
        for code in ["@", "0000", "m-d;@", "_(0_);_(0_);_(0_);_(@_)"] {
            assert_eq!(shown(code), (None, Marks::NONE), "{code}");
        }
    }

    #[test]
    fn a_stray_bracket_makes_a_format_unknown() {
        for code in ["]General", "年]General"] {
            assert!(matches!(format(code).kind, Kind::Unknown), "{code}");
        }
    }

    proptest! {
        #[test]
        fn no_format_makes_it_panic(
            code in r#"([0#?.,%/;@_*"\\ymdhs:Ee+<=1年-]|\[|\]|AM/PM|General|\[h\]|\[\$-804\]){0,12}"#,
            number in prop_oneof![-1e6..1e6, any::<f64>()],
        ) {
            format(&code).number(number);
            format(&code).text("a");
        }
    }
}
