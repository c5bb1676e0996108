//! Rows of a roster: how people name them, and which of them take part.
//!
//! Entries, files and programs use serials, which begin with 0. If the rules of a lottery have a
//! `first_number`, people know rows by their numbers on the office's list, and see only these.

use std::fmt::{self, Display};

use cairn_proto::v1;

/// The number that people see for a row: its serial, or that on the office's list.
pub fn number_of(lottery: &v1::LotteryState, serial: u64) -> u64 {
    let rules = lottery.rules.as_ref();
    let first = rules.map_or(0, |rules| rules.first_number);
    serial.saturating_add(first.into())
}

/// The serial of the row that people know by `number`, which may be outside of the roster.
pub fn serial_of(lottery: &v1::LotteryState, number: u64) -> Option<u64> {
    number.checked_sub(number_of(lottery, 0))
}

/// A row, as a person names it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowName {
    /// By its serial.
    Serial(u64),
    /// By its number on the office's list.
    Number(u64),
}

impl RowName {
    /// How people name the row with this serial.
    pub fn of(lottery: &v1::LotteryState, serial: u64) -> RowName {
        match number_of(lottery, serial) {
            number if number == serial => RowName::Serial(serial),
            number => RowName::Number(number),
        }
    }

    /// What the name consists of, in words.
    pub fn noun(self) -> &'static str {
        match self {
            RowName::Serial(_) => "serial",
            RowName::Number(_) => "number",
        }
    }

    /// The serial or the number.
    pub fn value(self) -> u64 {
        match self {
            RowName::Serial(value) | RowName::Number(value) => value,
        }
    }

    /// The number. `None` if people see serials.
    pub fn number(self) -> Option<u64> {
        match self {
            RowName::Serial(_) => None,
            RowName::Number(number) => Some(number),
        }
    }
}

impl Display for RowName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.noun(), self.value())
    }
}

/// Whether the row takes part: no correction removed it. A state in brief does not
/// say which rows were removed.
pub fn takes_part(lottery: &v1::LotteryState, serial: u64) -> bool {
    lottery.removed.binary_search(&serial).is_err()
}

/// How many rows take part.
pub fn taking_part(lottery: &v1::LotteryState) -> u64 {
    let removed = lottery.corrections.iter().map(|c| u64::from(c.removed));
    lottery.rows.saturating_sub(removed.sum())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn people_see_numbers_only_if_the_rules_have_a_first_one() {
        let lottery = |first_number| v1::LotteryState {
            rules: Some(v1::LotteryOpen {
                first_number,
                ..Default::default()
            }),
            ..Default::default()
        };
        for (first_number, name, expected) in [
            (0, RowName::Serial(17), "serial 17"),
            (1, RowName::Number(18), "number 18"),
        ] {
            let lottery = lottery(first_number);
            assert_eq!(RowName::of(&lottery, 17), name);
            assert_eq!(name.to_string(), expected);
            assert_eq!(serial_of(&lottery, name.value()), Some(17));
        }
        assert_eq!(serial_of(&lottery(1), 0), None);
    }

    #[test]
    fn removed_rows_stay_in_the_roster_and_take_no_part() {
        let corrected = |removed| v1::RosterCorrected {
            removed,
            ..Default::default()
        };
        let lottery = v1::LotteryState {
            rows: 10,
            removed: vec![3, 7, 8],
            corrections: [2, 1].map(corrected).into(),
            ..Default::default()
        };
        assert_eq!(taking_part(&lottery), 7);
        assert!(takes_part(&lottery, 4) && !takes_part(&lottery, 7));
    }
}
