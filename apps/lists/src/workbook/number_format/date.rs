//! Shows a number as a date or a time.
//!
//! `ssfmt` gets only the fields, such as `yyyy` and `mm`, because it changes some of the text between them.

use ssfmt::date_serial::date_to_serial;
use ssfmt::{DateSystem, FormatOptions, NumberFormat};

use super::code::{self, Locale, Piece, Section};
use super::{Calendar, LAST_DAY};

/// Days from the beginning of one calendar to that of the other.
const FROM_1900_TO_1904: f64 = 1462.0;
const SECONDS_OF_A_DAY: f64 = 86_400.0;
const NUMBERS: [&str; 10] = ["yy", "yyyy", "m", "mm", "d", "dd", "h", "hh", "s", "ss"];
const NAMES: [&str; 5] = ["mmm", "mmmm", "ddd", "dddd", "am/pm"];

#[derive(Debug)]
pub(super) struct Date {
    /// Shows the fields, with a colon between them.
    fields: NumberFormat,
    /// The literal text before each field, and behind the last one.
    literals: Vec<String>,
    /// Into how many steps a day is divided.
    steps: f64,
    /// What is added to a number, so that it counts from 1900.
    offset: f64,
}

impl Date {
    pub(crate) fn new(section: Section, calendar: Calendar) -> Option<Date> {
        let pieces = match section.locale {
            Locale::SystemDate => code::sections("yyyy-mm-dd").pop()?.pieces,
            Locale::SystemTime => code::sections("h:mm:ss").pop()?.pieces,
            _ => section.pieces,
        };
        let (mut fields, mut literals) = (Vec::<String>::new(), vec![String::new()]);
        let (mut steps, mut is_elapsed) = (SECONDS_OF_A_DAY, false);
        let mut pieces = pieces.into_iter().peekable();
        while let Some(piece) = pieces.next() {
            match piece {
                Piece::Date(field) => {
                    let is_name = section.locale == Locale::English && NAMES.contains(&&*field);
                    let is_known = match field.starts_with('[') {
                        true => fields.is_empty(),
                        false if is_elapsed => matches!(&*field, "mm" | "ss"),
                        false => is_name || NUMBERS.contains(&&*field),
                    };
                    is_elapsed |= field.starts_with('[');
                    fields.push(is_known.then_some(field)?);
                    literals.push(String::new());
                }
                Piece::Sign('.') if pieces.peek() == Some(&Piece::Digit('0')) => {
                    let is_adjacent = literals.last()?.is_empty();
                    let seconds = fields.last_mut().filter(|it| is_adjacent && *it == "ss")?;
                    seconds.push('.');
                    while seconds.len() < 6 && pieces.next_if_eq(&Piece::Digit('0')).is_some() {
                        seconds.push('0');
                        steps *= 10.0;
                    }
                }
                Piece::Sign(sign @ ('.' | ',' | '/')) => literals.last_mut()?.push(sign),
                Piece::Literal(text) => literals.last_mut()?.push_str(&text),
                _ => return None,
            }
        }
        if has_unclear_minutes(&fields) {
            return None;
        }
        let is_moved = calendar.is_from_1904 && !is_elapsed;
        Some(Date {
            fields: NumberFormat::parse(&fields.join(":")).ok()?,
            literals,
            steps,
            offset: if is_moved { FROM_1900_TO_1904 } else { 0.0 },
        })
    }

    /// None if the number is no date.
    pub(crate) fn show(&self, number: f64) -> Option<String> {
        // Like Excel, round to the second or its last decimal, also into the next day.
        let serial = (number * self.steps).round() / self.steps + self.offset;
        if serial > LAST_DAY {
            return None;
        }
        let fields = self
            .fields
            .try_format(serial, &FormatOptions::default())
            .ok()?;
        let fields = fields.split(':').chain([""]);
        let pairs = self.literals.iter().zip(fields);
        Some(
            pairs
                .flat_map(|(literal, field)| [literal, field])
                .collect(),
        )
    }
}

/// `m` is the minute behind an hour and before a second, and otherwise the month. The library takes every later
/// one for a minute, too.
fn has_unclear_minutes(fields: &[String]) -> bool {
    let is_time = |field: &String| field.contains(['h', 's']);
    let mut later = fields.iter().skip_while(|field| !is_time(field));
    let is_hour = later.next().is_some_and(|field| field.contains('h'));
    let mut others = later.enumerate().filter(|(at, _)| *at > 0 || !is_hour);
    others.any(|(_, field)| field.starts_with('m'))
}

/// The number for a date, a time or both, such as `2026-03-12T09:30:00`.
pub(super) fn serial(text: &str, calendar: Calendar) -> Option<f64> {
    let text = text.trim_end_matches('Z');
    let alone = if text.contains(':') {
        ("", text)
    } else {
        (text, "")
    };
    let (day, time) = text.split_once('T').unwrap_or(alone);
    let three = |text: &str, separator: char| -> Option<[f64; 3]> {
        let numbers = text.split(separator).map(|it| it.parse().ok());
        numbers.collect::<Option<Vec<f64>>>()?.try_into().ok()
    };
    let mut serial = 0.0;
    if !day.is_empty() {
        let [year, month, day] = three(day, '-')?;
        let within = |number: f64, first: f64, last: f64| (first..=last).contains(&number);
        if !within(year, 1900.0, 9999.0) || !within(month, 1.0, 12.0) || !within(day, 1.0, 31.0) {
            return None;
        }
        serial = date_to_serial(year as i32, month as u32, day as u32, DateSystem::Date1900);
        serial -= if calendar.is_from_1904 {
            FROM_1900_TO_1904
        } else {
            0.0
        };
    }
    if !time.is_empty() {
        let [hours, minutes, seconds] = three(time, ':')?;
        serial += (3600.0 * hours + 60.0 * minutes + seconds) / SECONDS_OF_A_DAY;
    }
    Some(serial)
}
