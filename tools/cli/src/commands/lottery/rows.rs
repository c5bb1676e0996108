//! Rows in JSON.
//!
//! Every row has its `serial`. If people see other numbers, its `number` stands beside it. Lists have
//! the same pair: `serials` and `numbers`; or, under another name, NAME and NAME_numbers
//! ([`Facts::with_rows`](super::facts::Facts::with_rows)).

use cairn_ledger::apps::lottery::rows::{RowName, taking_part};
use cairn_proto::v1;
use serde::Serialize;

use crate::output::count;

pub use cairn_office::lottery::queries::listed::Listed;

/// A row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct RowView {
    pub(super) serial: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) number: Option<u64>,
}

impl RowView {
    /// The row with this serial, which people know by `name`.
    pub fn new(serial: u64, name: RowName) -> RowView {
        let number = name.number();
        RowView { serial, number }
    }

    /// The row with this serial of a lottery.
    pub fn of(lottery: &v1::LotteryState, serial: u64) -> RowView {
        RowView::new(serial, RowName::of(lottery, serial))
    }

    /// How people name it.
    pub fn name(self) -> RowName {
        let by_number = self.number.map(RowName::Number);
        by_number.unwrap_or(RowName::Serial(self.serial))
    }
}

/// Several rows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RowsView {
    pub(super) serials: Vec<u64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) numbers: Vec<u64>,
}

impl RowsView {
    /// The rows with these serials of a lottery.
    pub fn of(lottery: &v1::LotteryState, serials: Vec<u64>) -> RowsView {
        let numbers = serials
            .iter()
            .filter_map(|serial| RowName::of(lottery, *serial).number());
        RowsView {
            numbers: numbers.collect(),
            serials,
        }
    }

    /// How people name them, in the same order.
    pub fn names(&self) -> impl Iterator<Item = RowName> {
        let rows = self.serials.iter().enumerate();
        rows.map(|(at, serial)| match self.numbers.get(at) {
            Some(number) => RowName::Number(*number),
            None => RowName::Serial(*serial),
        })
    }
}

/// How many rows corrections removed, to be shown behind the number of all. Empty if there are none.
pub fn removed_label(lottery: &v1::LotteryState) -> String {
    match lottery.rows.saturating_sub(taking_part(lottery)) {
        0 => String::new(),
        removed => format!(", of which {} were removed", count(removed)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tier_and_tickets_are_shown_where_people_check_them() {
        let tier = |name: &str| v1::Tier {
            name: name.to_owned(),
            ..Default::default()
        };
        let label = |tiers: &[v1::Tier], notice_ms, cell| {
            let lottery = v1::LotteryState {
                rules: Some(v1::LotteryOpen {
                    tiers: tiers.to_vec(),
                    notice_ms,
                    ..Default::default()
                }),
                ..Default::default()
            };
            Listed::of(&lottery, cell).map(|listed| listed.label())
        };
        let tiers = [tier("no home yet"), tier("others")];
        assert_eq!(label(&tiers[..1], 0, (0, 2)), None);
        let alone = label(&tiers[..1], 1_000, (0, 1));
        assert_eq!(alone.as_deref(), Some("no home yet"));
        let second = label(&tiers, 0, (1, 2));
        assert_eq!(second.as_deref(), Some("others, 2 tickets"));
    }

    #[test]
    fn numbers_accompany_serials_if_people_see_them() {
        for (first_number, one, several) in [
            (0, r#"{"serial":17}"#, r#"{"serials":[4,9]}"#),
            (
                1,
                r#"{"serial":17,"number":18}"#,
                r#"{"serials":[4,9],"numbers":[5,10]}"#,
            ),
        ] {
            let lottery = v1::LotteryState {
                rules: Some(v1::LotteryOpen {
                    first_number,
                    ..Default::default()
                }),
                ..Default::default()
            };
            let row = RowView::of(&lottery, 17);
            assert_eq!(row.name(), RowName::of(&lottery, 17));
            assert_eq!(serde_json::to_string(&row).ok().as_deref(), Some(one));
            let rows = RowsView::of(&lottery, vec![4, 9]);
            assert_eq!(serde_json::to_string(&rows).ok().as_deref(), Some(several));
        }
    }
}
