//! Prints what a command recorded: the entry, the lottery's stage, and further facts.
//!
//! The entry's leaf index is from its verified receipt; stage and facts are from the proven state.

use std::borrow::Cow;

use cairn_audit::lottery::state::stage_label;
use cairn_client::ids::EntryKey;
use cairn_client::session::Session;
use cairn_ledger::apps::lottery::journey::is_test_draw;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::step::Recorded;
use cairn_proto::v1;
use serde::Serialize;
use serde::ser::{SerializeMap as _, Serializer};
use serde_json::Value;

use super::rows::{RowView, RowsView};
use crate::exit::Failure;
use crate::global::Global;
use crate::output;

/// When contributions close. JSON has it in milliseconds, and people read a time.
const CLOSE_MS: &str = "contributions_close_ms";

/// A list of facts, printed in this order as a table or as one JSON object.
#[derive(Debug, Default)]
pub struct Facts(Vec<(Cow<'static, str>, Value)>);

impl Facts {
    /// Begins the facts about a lottery: a test draw says so first.
    pub fn about_test(test_draw: bool) -> Facts {
        match test_draw {
            true => Facts::default().with("test_draw", true),
            false => Facts::default(),
        }
    }

    /// Adds a fact. Names are JSON keys; tables show them with spaces.
    pub fn with(mut self, name: impl Into<Cow<'static, str>>, value: impl Into<Value>) -> Facts {
        self.0.push((name.into(), value.into()));
        self
    }

    /// Adds a row.
    pub fn with_row(self, row: RowView) -> Facts {
        let facts = self.with("serial", row.serial);
        match row.number {
            Some(number) => facts.with("number", number),
            None => facts,
        }
    }

    /// Adds several rows under this name.
    pub fn with_rows(self, name: &'static str, rows: RowsView) -> Facts {
        let facts = self.with(name, rows.serials);
        match rows.numbers.is_empty() {
            true => facts,
            false => facts.with(format!("{name}_numbers"), rows.numbers),
        }
    }

    /// Adds the place of a certified entry, with the leaf index from its verified receipt.
    pub async fn with_entry(
        self,
        session: &Session,
        status: &v1::EntryStatus,
    ) -> Result<Facts, Failure> {
        let id = Hash::from_slice(&status.entry_id).unwrap_or_default();
        let (_, entry) = session.receipt(EntryKey::Id(id)).await?;
        Ok(self
            .with("entry_id", id.to_string())
            .with("leaf_index", entry.leaf_index)
            .with("height", status.height))
    }

    /// Prints the facts.
    pub fn print(&self, global: &Global) {
        output::print(global, self, Facts::table);
    }

    fn has(&self, wanted: &str) -> bool {
        self.0.iter().any(|(name, _)| name == wanted)
    }

    fn table(&self) -> Vec<(String, String)> {
        // JSON has some times as numbers, and serials beside the numbers that people see.
        let has = |wanted: &str| self.has(wanted);
        let is_repeated = |name: &str| {
            name.strip_suffix("_ms").is_some_and(has)
                || has(&format!("{name}_numbers"))
                || (name == "serial" && has("number"))
        };
        let facts = self.0.iter().filter(|(name, _)| !is_repeated(name));
        facts.map(|(name, value)| table_line(name, value)).collect()
    }
}

/// A fact, as a line of a table.
fn table_line(name: &str, value: &Value) -> (String, String) {
    // 0: dice or digits come first.
    let close_ms = value.as_u64().filter(|ms| name == CLOSE_MS && *ms > 0);
    match close_ms {
        Some(ms) => output::line("contributions close", output::timestamp(ms)),
        None => (name.replace('_', " "), format_value(value)),
    }
}

/// The value, as people read it.
fn format_value(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Bool(true) => "yes".to_owned(),
        Value::Bool(false) => "no".to_owned(),
        Value::Number(number) => match (number.as_u64(), number.as_f64()) {
            (Some(whole), _) => output::count(whole),
            (None, Some(decimal)) if number.is_f64() => format!("{decimal:.2}"),
            _ => number.to_string(),
        },
        other => other.to_string(),
    }
}

impl Serialize for Facts {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for (name, value) in &self.0 {
            // A time that is also there in milliseconds is only for the table.
            if !self.has(&format!("{name}_ms")) {
                map.serialize_entry(name, value)?;
            }
        }
        map.end()
    }
}

/// The facts that all commands print after recording an entry: lottery, stage and entry.
pub async fn recorded(session: &Session, step: &Recorded) -> Result<Facts, Failure> {
    let Recorded { lottery, status } = step;
    let facts = Facts::about_test(is_test_draw(&lottery.state))
        .with("lottery_id", lottery.id.to_string())
        .with("stage", stage_label(lottery.state.stage()));
    facts.with_entry(session, status).await
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::apps::lottery::rows::RowName;

    use super::*;

    #[test]
    fn facts_keep_their_order_in_both_forms() {
        let facts = Facts::default().with("z_last", 1_000u64).with("a", "text");
        let json = serde_json::to_string(&facts).unwrap();
        assert_eq!(json, r#"{"z_last":1000,"a":"text"}"#);
        let table = facts.table();
        assert_eq!(table[0], ("z last".to_owned(), "1,000".to_owned()));
        assert_eq!(table[1].1, "text");
    }

    #[test]
    fn people_see_one_number_and_scripts_get_both() {
        let row = |name| Facts::default().with_row(RowView::new(17, name));
        let seen = |name: &str, value: &str| [(name.to_owned(), value.to_owned())];
        assert_eq!(row(RowName::Number(18)).table(), seen("number", "18"));
        assert_eq!(row(RowName::Serial(17)).table(), seen("serial", "17"));
        let json = serde_json::to_string(&row(RowName::Number(18))).unwrap();
        assert_eq!(json, r#"{"serial":17,"number":18}"#);
        let lottery = v1::LotteryState {
            rules: Some(v1::LotteryOpen {
                first_number: 1,
                ..Default::default()
            }),
            ..Default::default()
        };
        let rows = RowsView::of(&lottery, vec![3, 7]);
        let facts = Facts::default().with_rows("promoted", rows);
        assert_eq!(facts.table(), seen("promoted numbers", "[4,8]"));
        let json = serde_json::to_string(&facts).unwrap();
        assert_eq!(json, r#"{"promoted":[3,7],"promoted_numbers":[4,8]}"#);
    }

    #[test]
    fn people_read_when_contributions_close() {
        let closes = |ms: u64| Facts::default().with(CLOSE_MS, ms);
        let time = output::line("contributions close", "1970-01-01T00:00:09.000Z");
        assert_eq!(closes(9_000).table(), [time]);
        let json = serde_json::to_string(&closes(9_000)).unwrap();
        assert_eq!(json, r#"{"contributions_close_ms":9000}"#);
        let unknown = output::line("contributions close ms", "0");
        assert_eq!(closes(0).table(), [unknown]);
    }

    #[test]
    fn json_has_a_time_only_in_milliseconds() {
        let facts = Facts::default()
            .with("closes_ms", 9_000)
            .with("closes", output::timestamp(9_000));
        let json = serde_json::to_string(&facts).unwrap();
        assert_eq!(json, r#"{"closes_ms":9000}"#);
    }

    #[test]
    fn tables_have_words_and_short_numbers() {
        let facts = Facts::default()
            .with("closes_ms", 1_700_000_000_000u64)
            .with("closes", "2023-11-14")
            .with("wait_ms", 5)
            .with("seconds", 0.212_900_695)
            .with("complete", true);
        let table = facts.table();
        let table: Vec<(&str, &str)> = table
            .iter()
            .map(|(a, b)| (a.as_str(), b.as_str()))
            .collect();
        let expected = [
            ("closes", "2023-11-14"),
            ("wait ms", "5"),
            ("seconds", "0.21"),
            ("complete", "yes"),
        ];
        assert_eq!(table, expected);
    }
}
