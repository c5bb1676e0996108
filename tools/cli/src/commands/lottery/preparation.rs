//! What came before a draw, in JSON and in words: when the roster was public, how it was corrected, and
//! who called the digits. And whether the draw is only a test.
//!
//! What a lottery does not have is neither in JSON nor in the table.

use cairn_ledger::apps::lottery::journey::{self, Correction, Notice, is_test_draw};
use cairn_ledger::apps::lottery::schedule::is_correctable;
use cairn_office::lottery::row_name::names;
use cairn_proto::v1;
use serde::Serialize;

use super::rows::RowView;
use crate::output::{count, ledger_time, line, many};

/// What people have to know first about a test draw.
pub const TEST_DRAW: &str =
    "this is only a test: its result does not count, and is never certified";

/// The preparation, as it is printed.
#[derive(Debug, Serialize)]
pub struct PreparationView {
    /// JSON has this among the lottery's facts.
    #[serde(skip)]
    pub test_draw: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notices: Vec<NoticeView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    corrections: Vec<CorrectionView>,
    /// Who called the digits, in their order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    callers: Vec<CallerView>,
    /// The preparation as lines of a table. Only the test draw is missing, which has to be said first.
    #[serde(skip)]
    pub lines: Vec<(String, String)>,
}

/// A time in which the frozen roster was public.
#[derive(Debug, Serialize)]
pub struct NoticeView {
    from_ms: u64,
    /// If it has not ended: the earliest time at which it can.
    until_ms: u64,
    has_ended: bool,
}

#[derive(Debug, Serialize)]
struct CorrectionView {
    leaf_index: u64,
    at_ms: u64,
    /// How many rows it removed.
    removed: u32,
    /// How many rows were added after it, and before the next one.
    added: u64,
    document_hash: String,
}

#[derive(Debug, Serialize)]
struct CallerView {
    digit: u8,
    #[serde(flatten)]
    row: RowView,
}

impl PreparationView {
    /// Converts what a lottery's state says at `now_ms`.
    pub fn of(lottery: &v1::LotteryState, now_ms: u64) -> PreparationView {
        let notices = journey::notices(lottery, now_ms);
        let corrections = journey::corrections(lottery);
        let callers = journey::digits(lottery).into_iter();
        // Members may have voided the last attempt, or have to void this one.
        let can_correct = is_correctable(lottery, now_ms) && !lottery.tainted;
        PreparationView {
            test_draw: is_test_draw(lottery),
            lines: lines(lottery, &notices, &corrections, can_correct),
            notices: notices.iter().map(NoticeView::from).collect(),
            corrections: corrections.iter().map(CorrectionView::from).collect(),
            callers: callers
                .map(|called| CallerView {
                    digit: called.digit,
                    row: RowView::of(lottery, called.caller),
                })
                .collect(),
        }
    }

    /// Whether applicants called the digits of the seed. Otherwise, they are the notary's dice.
    pub fn is_called(&self) -> bool {
        !self.callers.is_empty()
    }
}

impl From<&Notice> for NoticeView {
    fn from(notice: &Notice) -> NoticeView {
        NoticeView {
            from_ms: notice.from_ms,
            until_ms: notice.until_ms,
            has_ended: notice.end.is_some(),
        }
    }
}

impl From<&Correction<'_>> for CorrectionView {
    fn from(correction: &Correction<'_>) -> CorrectionView {
        let state = correction.state;
        CorrectionView {
            leaf_index: state.leaf_index,
            at_ms: state.at_ms,
            removed: state.removed,
            added: correction.added,
            document_hash: hex::encode(&state.document_hash),
        }
    }
}

fn lines(
    lottery: &v1::LotteryState,
    notices: &[Notice],
    corrections: &[Correction<'_>],
    can_correct: bool,
) -> Vec<(String, String)> {
    let mut lines = Vec::new();
    let notices = notices
        .iter()
        .map(|notice| notice_label(notice, can_correct));
    let corrections = corrections.iter().map(correction_label);
    let list: Vec<String> = notices.chain(corrections).collect();
    if !list.is_empty() {
        lines.push(line("list", list.join("\n")));
    }
    if !lottery.callers.is_empty() {
        let digits: Vec<String> = lottery.dice.iter().map(u8::to_string).collect();
        let (digits, callers) = (digits.join(" "), names(lottery, &lottery.callers));
        lines.push(line("digits", format!("{digits}, called by {callers}")));
    }
    lines
}

fn notice_label(notice: &Notice, can_correct: bool) -> String {
    let [from, until] = [notice.from_ms, notice.until_ms].map(ledger_time);
    match notice.end {
        Some(_) => format!("public from {from} to {until}"),
        None if !can_correct => format!("public since {from}"),
        None => format!(
            "public since {from}; until {until} at least, it can be corrected: report errors to the \
             office"
        ),
    }
}

fn correction_label(correction: &Correction<'_>) -> String {
    let state = correction.state;
    let (at, removed) = (ledger_time(state.at_ms), many(state.removed.into(), "row"));
    let (added, document) = (count(correction.added), hex::encode(&state.document_hash));
    format!("corrected at {at}: {removed} removed, {added} added; see the document {document}")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_proto::v1::LotteryStage;

    use super::*;

    /// Frozen at 1 s, corrected at 2 s, and frozen again at 3 s. The seed begins at 6 s.
    fn prepared() -> v1::LotteryState {
        v1::LotteryState {
            rows: 313,
            rules: Some(v1::LotteryOpen {
                notice_ms: 2_000,
                contribution_window_ms: 1_000,
                first_number: 1,
                ..Default::default()
            }),
            frozen_at_ms: 3_000,
            contributions_close_ms: 7_000,
            corrections: vec![v1::RosterCorrected {
                at_ms: 2_000,
                frozen_at_ms: 1_000,
                rows: 312,
                removed: 2,
                document_hash: vec![0xab; 32].into(),
                ..Default::default()
            }],
            dice: vec![3, 1, 4].into(),
            callers: vec![7, 2, 300],
            ..Default::default()
        }
    }

    #[test]
    fn people_read_when_the_list_was_public_and_who_called_the_digits() {
        let view = PreparationView::of(&prepared(), 9_000);
        let at = |second| format!("1970-01-01T00:00:0{second}.000Z (ledger time)");
        let list = format!(
            "public from {} to {}\npublic from {} to {}\ncorrected at {}: 2 rows removed, 1 added; see \
             the document {}",
            at(1),
            at(2),
            at(3),
            at(6),
            at(2),
            "ab".repeat(32)
        );
        let digits = "3 1 4, called by numbers 8, 3, 301";
        assert_eq!(view.lines, [line("list", list), line("digits", digits)]);
        let json = serde_json::to_value(&view).unwrap();
        assert_eq!(json["callers"][0]["serial"], 7);
        assert_eq!(json["callers"][0]["number"], 8);
        assert_eq!(json["corrections"][0]["added"], 1);

        let mut lottery = prepared();
        for (stage, can_correct) in [(LotteryStage::Frozen, true), (LotteryStage::Voided, false)] {
            lottery.set_stage(stage);
            let early = PreparationView::of(&lottery, 5_000);
            let offers_correction = early.lines[0].1.contains("it can be corrected");
            assert_eq!(offers_correction, can_correct);
        }
    }

    #[test]
    fn a_lottery_without_any_of_this_has_neither_lines_nor_keys() {
        let view = PreparationView::of(&v1::LotteryState::default(), 0);
        assert!(view.lines.is_empty());
        assert_eq!(serde_json::to_string(&view).unwrap(), "{}");
    }
}
