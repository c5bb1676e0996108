//! Finds the rows that people name, and names several rows for people.
//!
//! People name a row by its serial or by its number on the office's list:
//! [`RowName`].

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::text::many;
use cairn_ledger::apps::lottery::rows::{RowName, number_of, serial_of};
use cairn_proto::v1;

/// The serial of a row. Fails if the roster has no such number. The step that uses a serial checks it.
pub fn serial_in(lottery: &Proven, row: RowName) -> Result<u64, Failure> {
    match row {
        RowName::Serial(serial) => Ok(serial),
        RowName::Number(number) => serial_of(&lottery.state, number)
            .filter(|serial| *serial < lottery.state.rows)
            .ok_or_else(|| absent(lottery, row)),
    }
}

/// The serials of several rows, in the same order.
pub fn serials_in(lottery: &Proven, rows: &[RowName]) -> Result<Vec<u64>, Failure> {
    rows.iter().map(|row| serial_in(lottery, *row)).collect()
}

/// The failure for a row that the roster does not have.
pub(super) fn absent(lottery: &Proven, row: RowName) -> Failure {
    let why = no_such_row(&lottery.state, row);
    Failure::not_found(format!("lottery {} has no {row}: {why}", lottery.id))
        .in_chinese(format!("名单上没有编号 {}。请核对编号。", row.value()))
}

/// How people see several rows: `numbers 5, 10`.
pub fn names(lottery: &v1::LotteryState, serials: &[u64]) -> String {
    let names = serials.iter().map(|serial| RowName::of(lottery, *serial));
    let values: Vec<String> = names.map(|name| name.value().to_string()).collect();
    let plural = if serials.len() == 1 { "" } else { "s" };
    let noun = RowName::of(lottery, 0).noun();
    format!("{noun}{plural} {}", values.join(", "))
}

/// Which rows there are instead.
fn no_such_row(lottery: &v1::LotteryState, row: RowName) -> String {
    let rows = many(lottery.rows, "row");
    match (row, lottery.rows.checked_sub(1)) {
        (RowName::Number(_), Some(last)) => {
            let [first, last] = [0, last].map(|serial| number_of(lottery, serial));
            format!("it has {rows}, with the numbers {first} to {last}")
        }
        _ => format!("it has {rows}, numbered from 0"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lottery(first_number: u32, rows: u64) -> v1::LotteryState {
        v1::LotteryState {
            rows,
            rules: Some(v1::LotteryOpen {
                first_number,
                ..Default::default()
            }),
            ..Default::default()
        }
    }

    #[test]
    fn several_rows_have_one_noun() {
        assert_eq!(names(&lottery(1, 31), &[17]), "number 18");
        let [serials, numbers] = [0, 1].map(|first| names(&lottery(first, 31), &[4, 9]));
        assert_eq!((&*serials, &*numbers), ("serials 4, 9", "numbers 5, 10"));
    }

    #[test]
    fn who_names_a_missing_row_reads_which_there_are() {
        let message = |first_number, rows, row| no_such_row(&lottery(first_number, rows), row);
        let number = RowName::Number(0);
        assert_eq!(
            message(1, 31, number),
            "it has 31 rows, with the numbers 1 to 31"
        );
        assert_eq!(
            message(0, 1, number),
            "it has 1 row, with the numbers 0 to 0"
        );
        assert_eq!(message(1, 0, number), "it has 0 rows, numbered from 0");
        let serial = RowName::Serial(40);
        assert_eq!(message(0, 31, serial), "it has 31 rows, numbered from 0");
    }
}
