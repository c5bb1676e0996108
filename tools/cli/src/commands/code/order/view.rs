//! Prints the result of an order.

use std::path::PathBuf;
use std::time::Duration;

use cairn_office::code::order::{Ordered, Rejection};
use cairn_proto::v1::CodeStatus;
use serde::Serialize;

use crate::commands::code::values::Colour;
use crate::commands::status_label::label;
use crate::output::{count, line};

/// Maximum number of rejected codes in a table. JSON output and the resume file contain all.
const MAX_SHOWN_REJECTIONS: usize = 20;

/// The result, as it is printed.
#[derive(Debug, Serialize)]
pub struct OrderedView {
    order_id: String,
    leaf_index: u64,
    height: u64,
    status: &'static str,
    count: u64,
    changed: u32,
    rejected: u32,
    rejections: Option<Vec<Rejection>>,
    /// With `--issued`: the lines of the people for whom no code was found.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_found: Option<Vec<u64>>,
    entries: u64,
    receipt: Option<String>,
    /// Seconds from the submission until everything was certified. None if an earlier run submitted
    /// the order.
    certified_after: Option<f64>,
    /// Duration of the whole command, including the proofs of all codes.
    seconds: f64,
}

impl OrderedView {
    /// The result of an order that took this long.
    pub fn of(
        ordered: Ordered,
        status: Colour,
        receipt: Option<PathBuf>,
        took: Duration,
    ) -> OrderedView {
        let certified_after = ordered.certified_after;
        OrderedView {
            order_id: ordered.id.to_string(),
            leaf_index: ordered.outcome.leaf_index,
            height: ordered.outcome.height,
            status: label(CodeStatus::from(status)),
            count: ordered.codes,
            changed: ordered.outcome.changed,
            rejected: ordered.outcome.rejected,
            rejections: ordered.outcome.rejections,
            not_found: None,
            entries: ordered.entries,
            receipt: receipt.map(|path| path.display().to_string()),
            certified_after: certified_after.map(|after| after.as_secs_f64()),
            seconds: took.as_secs_f64(),
        }
    }

    /// The result, as lines of a table.
    pub fn table(&self) -> Vec<(String, String)> {
        let mut lines = vec![
            line("order", &self.order_id),
            line("leaf index", self.leaf_index),
            line("block", count(self.height)),
            line(
                "codes",
                format!("{}, now {}", count(self.changed.into()), self.status),
            ),
        ];
        if self.rejected > 0 {
            lines.push(line("not changed", self.not_changed()));
        }
        lines.push(line("entries", count(self.entries)));
        lines.extend(self.receipt.as_ref().map(|path| line("receipt", path)));
        let after = self.certified_after;
        lines.extend(after.map(|s| line("certified", format!("{s:.2} s after it was submitted"))));
        lines.push(line("time", format!("{:.2} s in all", self.seconds)));
        lines
    }

    /// Lists the codes that were not changed.
    fn not_changed(&self) -> String {
        let number = count(self.rejected.into());
        let Some(rejections) = &self.rejections else {
            return format!("{number}; codes were changed again since, see: cairn audit code");
        };
        let listed = rejections.iter().take(MAX_SHOWN_REJECTIONS);
        let listed = listed.map(|rejection| format!("\n{}  {}", rejection.code, rejection.reason));
        let mut text = format!("{number}:");
        text.extend(listed);
        if rejections.len() > MAX_SHOWN_REJECTIONS {
            text.push_str(&format!(
                "\nand {} more",
                rejections.len() - MAX_SHOWN_REJECTIONS
            ));
        }
        text
    }
}
