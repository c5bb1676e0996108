//! The section about choosing: the drawn order, which unit each winner chose, who gave up a prize, who
//! did not come, and who moved up.
//!
//! It shows the last thing that the record says about each winner. What came before is in `notes`;
//! objections, rulings and promotions are in the section about the attempt.

use std::collections::{BTreeMap, BTreeSet};

use cairn_audit::lottery::history::{Attempt, Entry, History};
use cairn_client::language::Bilingual;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::choices::ChoiceHistory;
use cairn_ledger::apps::lottery::rounds::order_of_choice;
use cairn_proto::v1::{self, ChoiceResult, LotteryStage, RulingDecision};

use super::form::Form;
use super::html::{Cell, Html};
use super::subject::{Subject, hash, number, place};
use crate::lottery::told;

/// Maximum number of rows in a table, more than a hundred pages. The public record contains all.
const LISTED: usize = 5_000;

/// Writes the section. Nothing if no order of choice is published and nobody gave up a prize.
pub(crate) fn section(page: &mut Html, subject: &Subject<'_>) {
    let Some(attempt) = subject.history.attempts.last() else {
        return;
    };
    let is_void = attempt.state.stage() == LotteryStage::Voided;
    let order = published_order(attempt);
    if is_void || (order.is_none() && attempt.choices.is_empty()) {
        return;
    }
    let last = last_choices(attempt);
    page.section(match order {
        Some(_) => Bilingual::new("选房顺序与选定结果", "Order of choice, and what was chosen"),
        None => Bilingual::new("放弃名额", "Prizes that were given up"),
    });
    page.facts(&changes(subject, attempt, &last));
    if let Some(tier) = order {
        chosen(
            page,
            subject,
            &choosers(subject.history, attempt, tier, &last),
        );
    }
    if subject.form != Form::Third {
        recorded(page, subject);
    }
}

/// Writes where the choices are recorded. The third form has this in its appendix.
pub(crate) fn recorded(page: &mut Html, subject: &Subject<'_>) {
    if let Some(attempt) = subject.history.attempts.last() {
        entries(page, subject, &attempt.choices);
    }
}

/// The index of the order of choice among the results, once some of it is published. The section then has a
/// table of all who could choose.
pub(crate) fn published_order(attempt: &Attempt<'_>) -> Option<u32> {
    let (tier, _) = order_of_choice(attempt.state)?;
    attempt.published(tier).next().map(|_| tier)
}

/// What each winner did last, by serial.
type LastChoices<'a> = BTreeMap<u64, &'a v1::UnitChoice>;

fn last_choices<'a>(attempt: &Attempt<'a>) -> LastChoices<'a> {
    let mut last = LastChoices::new();
    for (_, body) in &attempt.choices {
        for choice in &body.choices {
            last.insert(choice.serial, choice);
        }
    }
    last
}

/// Who gave up a prize, did not come, or moved up.
fn changes(
    subject: &Subject<'_>,
    attempt: &Attempt<'_>,
    last: &LastChoices<'_>,
) -> Vec<(Bilingual, Cell)> {
    let who = |result: ChoiceResult| -> Vec<u64> {
        let all = last.values().filter(|choice| choice.result() == result);
        all.map(|choice| choice.serial).collect()
    };
    let promotions = attempt.promotions.iter();
    let promoted = promotions.flat_map(|(_, body)| body.serials.iter().copied());
    let (zh, en) = match subject.form {
        Form::First => ("书面放弃", "Gave up in writing"),
        _ => ("被记为放弃", "Recorded as having given up"),
    };
    let mut facts = Vec::new();
    for (zh, en, serials) in [
        (zh, en, who(ChoiceResult::Renounced)),
        ("未到场", "Did not come", who(ChoiceResult::Absent)),
        ("递补", "Moved up", promoted.collect()),
    ] {
        if !serials.is_empty() {
            facts.push((Bilingual::new(zh, en), subject.numbers(serials)));
        }
    }
    facts
}

/// Somebody who has, or had, the right to choose.
struct Chooser<'a> {
    /// The rank in the order of choice, from 1. None for those who moved up: they choose afterwards.
    rank: Option<u64>,
    serial: u64,
    last: Option<&'a v1::UnitChoice>,
    /// Whether a ruling took the prize.
    is_struck: bool,
}

/// All published winners in the order of choice, and then those who moved up.
fn choosers<'a>(
    history: &History<'_>,
    attempt: &Attempt<'_>,
    order: u32,
    last: &LastChoices<'a>,
) -> Vec<Chooser<'a>> {
    let struck = struck(history);
    let chooser = |rank, serial| Chooser {
        rank,
        serial,
        last: last.get(&serial).copied(),
        is_struck: struck.contains(&serial),
    };
    let ranked = (1..).zip(attempt.published(order));
    let ranked = ranked.map(|(rank, serial)| chooser(Some(rank), serial));
    let promoted = attempt
        .promotions
        .iter()
        .flat_map(|(_, body)| &body.serials);
    let promoted = promoted.map(|serial| chooser(None, *serial));
    ranked.chain(promoted).collect()
}

/// The rows against which an objection was upheld. Lotteries with an order of choice were opened in
/// edition 4 or later, where this also holds in later attempts.
pub(crate) fn struck(history: &History<'_>) -> BTreeSet<u64> {
    let objections = history.attempts.iter().flat_map(|a| &a.objections);
    let upheld = objections.filter(|o| o.decision() == RulingDecision::Upheld);
    let serials = upheld.flat_map(|o| &o.objection.1.serials);
    serials.copied().collect()
}

/// Writes what each winner chose.
fn chosen(page: &mut Html, subject: &Subject<'_>, choosers: &[Chooser<'_>]) {
    let stage = subject.record.lottery.state.stage();
    let is_remarkable = |history: &ChoiceHistory| !told::choice_remarks(history).is_empty();
    let has_remarks = subject.form != Form::First && subject.choices.values().any(is_remarkable);
    let row = |chooser: &Chooser<'_>| {
        let mut cells = vec![
            match chooser.rank {
                Some(rank) => number(rank),
                None => Cell::Bilingual(Bilingual::new("递补", "moved up")),
            },
            number(subject.number_of(chooser.serial)),
            match chooser.outcome(subject.form) {
                Some(outcome) => outcome,
                None if stage == LotteryStage::Certified => {
                    Cell::Bilingual(Bilingual::new("尚未选择", "has not chosen yet"))
                }
                // Nobody can choose before the notary's certificate, and after a test draw at all.
                None => Cell::Text(String::new()),
            },
        ];
        cells.extend(has_remarks.then(|| remarks(subject.choices.get(&chooser.serial))));
        cells
    };
    let rows: Vec<Vec<Cell>> = choosers.iter().take(LISTED).map(row).collect();
    let mut header = vec![
        Bilingual::new("顺序", "Turn"),
        subject.by_number("序号", "Serial"),
        Bilingual::new("选定", "Chosen"),
    ];
    header.extend(
        has_remarks.then(|| Bilingual::new("备注，详见“须知”", "Remarks; details are above")),
    );
    page.table(&header, &rows);
    note_truncation(page, choosers.len());
}

/// Why the unit beside it is not one that the winner chose at its turn.
fn remarks(history: Option<&ChoiceHistory>) -> Cell {
    let remarks = history.map(told::choice_remarks).unwrap_or_default();
    Cell::Bilingual(told::joined(remarks, "；", "; "))
}

/// Says that a table does not contain everything.
fn note_truncation(page: &mut Html, all: usize) {
    if all > LISTED {
        let [listed, all] = [LISTED, all].map(|rows| count(rows as u64));
        page.paragraph(Bilingual::new(
            format!("此处只列前 {listed} 行，共 {all} 行；其余见账本的公开记录。"),
            format!(
                "These are the first {listed} rows of {all}. The public record has the others."
            ),
        ));
    }
}

impl Chooser<'_> {
    /// What became of the right to choose. None if nothing is recorded.
    fn outcome(&self, form: Form) -> Option<Cell> {
        let result = self.last.map(v1::UnitChoice::result);
        // Nobody can lose a prize that was given up.
        if self.is_struck && result != Some(ChoiceResult::Renounced) {
            let ruled = Bilingual::new("名额经异议处理决定取消", "lost the prize by a ruling");
            return Some(Cell::Bilingual(ruled));
        }
        Some(match (self.last?, result?) {
            (_, ChoiceResult::Unspecified) => return None,
            (choice, ChoiceResult::Chosen) => Cell::Text(choice.unit.clone()),
            (_, ChoiceResult::Renounced) => Cell::Bilingual(match form {
                Form::First => Bilingual::new("书面放弃", "gave up the prize in writing"),
                _ => Bilingual::new("被记为放弃", "recorded as having given up the prize"),
            }),
            (_, ChoiceResult::Absent) => Cell::Bilingual(Bilingual::new("未到场", "did not come")),
        })
    }
}

/// Writes where the choices are recorded, and with which documents.
fn entries(page: &mut Html, subject: &Subject<'_>, entries: &[Entry<'_, v1::UnitChoices>]) {
    if entries.is_empty() {
        return;
    }
    let row = |(entry, body): &Entry<'_, v1::UnitChoices>| {
        vec![
            number(body.choices.len() as u64),
            subject.signers(entry),
            hash(&body.document_hash),
            place(entry),
        ]
    };
    let rows: Vec<Vec<Cell>> = entries.iter().take(LISTED).map(row).collect();
    let header = [
        Bilingual::new(subject.counting("人数"), "People"),
        Bilingual::new("签署", "Signed by"),
        Bilingual::new("笔录或放弃书的指纹", "Hash of the minutes or renunciation"),
        Bilingual::new("记录位置与编号", "Leaf and entry id"),
    ];
    page.heading(Bilingual::new("选定记录", "Where it is recorded"))
        .table(&header, &rows);
    note_truncation(page, entries.len());
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(result: Option<ChoiceResult>, is_struck: bool) -> String {
        let choice = result.map(|result| v1::UnitChoice {
            serial: 4,
            result: result.into(),
            unit: match result {
                ChoiceResult::Chosen => "3-1201".to_owned(),
                _ => String::new(),
            },
        });
        let chooser = Chooser {
            rank: Some(1),
            serial: 4,
            last: choice.as_ref(),
            is_struck,
        };
        match chooser.outcome(Form::Second) {
            Some(Cell::Bilingual(both)) => both.en,
            Some(Cell::Text(text)) => text,
            other => format!("{other:?}"),
        }
    }

    #[test]
    fn a_ruling_takes_a_unit_but_no_prize_that_was_given_up() {
        let (chosen, renounced) = (Some(ChoiceResult::Chosen), Some(ChoiceResult::Renounced));
        assert_eq!(outcome(chosen, false), "3-1201");
        assert_eq!(outcome(chosen, true), "lost the prize by a ruling");
        assert_eq!(outcome(None, true), "lost the prize by a ruling");
        assert_eq!(
            outcome(renounced, true),
            "recorded as having given up the prize"
        );
        assert_eq!(outcome(None, false), "None");
    }
}
