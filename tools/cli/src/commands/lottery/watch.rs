//! `cairn lottery watch`: follows a running lottery.
//!
//! On a terminal, the last line shows a countdown; otherwise, only changes are printed. The command
//! ends when the lottery is certified or finally voided. If winners choose in a drawn order, it
//! ends when all of them had their turn.

use std::sync::Arc;

use cairn_audit::lottery::state::{Proven, stage_label};
use cairn_client::ids::parse_hash;
use cairn_client::{session, system};
use cairn_ledger::apps::lottery::places::objections_until;
use cairn_ledger::apps::lottery::rounds::order_of_choice;
use cairn_ledger::apps::lottery::schedule::{Wait, is_correctable, notice_until};
use cairn_ledger::apps::lottery::{close, publication};
use cairn_ledger::chain::Chain;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::queries::watch::{Watcher, watch};
use cairn_proto::v1::LotteryStage;
use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use serde::Serialize;

use super::assurance;
use super::waits::what_comes_next;
use crate::age;
use crate::exit::Failure;
use crate::global::{Format, Global};
use crate::output::{self, count, ledger_time, many};

/// Names of the times that a lottery waits for.
const CLOSE: &str = "contributions close";
const HEARING: &str = "the period for objections ends";
const NOTICE: &str = "the notice period ends";

/// Arguments of `cairn lottery watch`.
#[derive(Debug, Args)]
pub struct Watch {
    /// The lottery's id
    #[arg(value_parser = parse_hash)]
    id: Hash,
}

/// Prints every change until the lottery is over.
pub async fn run(global: &Global, args: Watch) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    assurance::warn_about(&session, &args.id).await?;
    let mut screen = Screen::new(global, session.chain.clone());
    output::while_read(Box::pin(watch(&session, &args.id, &mut screen))).await
}

/// A time that the lottery waits for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct Time {
    /// Milliseconds since 1970.
    until_ms: u64,
    what: &'static str,
}

/// A lottery's state at one checkpoint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct Observation {
    lottery_id: String,
    /// Height of the certified block.
    height: u64,
    /// Time of that block.
    timestamp_ms: u64,
    /// Latest time at which this was still the newest state.
    latest_as_of_ms: u64,
    /// Whether that is long ago, so that what happened since is unknown.
    #[serde(skip)]
    is_old: bool,
    stage: &'static str,
    attempt: u32,
    rows: u64,
    contributions: usize,
    contributors: usize,
    close_certified: bool,
    batches_published: u64,
    batches: u64,
    objections: u32,
    objections_open: u32,
    /// Number of ranks that promotions reached, in all tiers.
    promoted_through: u64,
    /// Number of winners who had their turn to choose, and of all who choose. Left out if there is no
    /// order of choice, or before the draw.
    #[serde(skip_serializing_if = "Option::is_none")]
    chosen_through: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    choosers: Option<u64>,
    voids: usize,
    /// The known times of this stage, in order.
    waits_for: Vec<Time>,
    #[serde(skip)]
    next: &'static str,
}

impl Observation {
    fn of(lottery: &Proven, wait: &Wait<'_>, now_ms: u64) -> Result<Observation, Failure> {
        let (rules, state) = (lottery.rules()?, &lottery.state);
        let results = state.results.iter();
        let order = order_of_choice(state).map(|(_, order)| order);
        let header = lottery.checkpoint.header();
        Ok(Observation {
            lottery_id: lottery.id.to_string(),
            height: header.height,
            timestamp_ms: header.timestamp_ms,
            latest_as_of_ms: lottery.checkpoint.latest_as_of_ms(),
            // What is over does not change any more.
            is_old: *wait != Wait::Nothing && lottery.old_since_ms(now_ms).is_some(),
            stage: stage_label(state.stage()),
            attempt: state.attempt,
            rows: state.rows,
            contributions: state.contributions.len(),
            contributors: close::expected(rules, state).count(),
            close_certified: state.close_certified,
            batches_published: results
                .clone()
                .map(|r| u64::from(r.batches_published))
                .sum(),
            batches: results
                .clone()
                .map(|r| publication::batches(rules, r))
                .sum(),
            objections: state.objections,
            objections_open: state.objections_open,
            promoted_through: results.map(|r| r.promoted_through).sum(),
            chosen_through: order.map(|order| order.chosen_through),
            choosers: order.map(|order| order.winners),
            voids: state.voids.len(),
            waits_for: times(lottery, now_ms)?,
            next: what_comes_next(wait, state),
        })
    }

    /// Compares everything except the checkpoint.
    fn same_state(&self, other: &Observation) -> bool {
        let at = |observed: &Observation| Observation {
            height: 0,
            timestamp_ms: 0,
            latest_as_of_ms: 0,
            ..observed.clone()
        };
        at(self) == at(other)
    }

    /// Describes what changed since `before`.
    fn describe_changes(&self, before: Option<&Observation>) -> String {
        let mut changes = Vec::new();
        let changed =
            |of: fn(&Observation) -> u64| before.is_none_or(|before| of(before) != of(self));
        let new_stage = before.is_none_or(|before| before.stage != self.stage);
        let new_attempt = before.is_some_and(|before| before.attempt != self.attempt);
        if before.is_some_and(|before| before.voids != self.voids) {
            changes.push("an attempt was voided".to_owned());
        }
        if new_attempt {
            changes.push(format!("attempt {} begins", self.attempt));
        }
        let new_next = before.is_some_and(|before| before.next != self.next);
        if new_stage || new_attempt || new_next {
            changes.push(format!("{}: {}", self.stage, self.next));
        }
        match (before.is_some_and(|before| before.is_old), self.is_old) {
            (false, true) => changes.push(age::sentence("this is", self.latest_as_of_ms)),
            (true, false) => changes.push("responses are fresh again".to_owned()),
            _ => {}
        }
        if changed(|observed| observed.rows) && self.rows > 0 {
            changes.push(many(self.rows, "row"));
        }
        if changed(|observed| observed.contributions as u64) && self.contributions > 0 {
            let of = many(self.contributors as u64, "contribution");
            changes.push(format!("{} of {of}", self.contributions));
        }
        if changed(|observed| observed.close_certified.into()) && self.close_certified {
            changes.push("the close is certified in time".to_owned());
        }
        if changed(|observed| observed.batches_published) && self.batches > 0 {
            let of = many(self.batches, "batch");
            changes.push(format!("{} of {of}", count(self.batches_published)));
        }
        let objected = changed(|observed| observed.objections.into());
        if (objected || changed(|observed| observed.objections_open.into())) && self.objections > 0
        {
            let all = many(self.objections.into(), "objection");
            changes.push(format!("{all}, {} without a ruling", self.objections_open));
        }
        if changed(|observed| observed.promoted_through) && self.promoted_through > 0 {
            changes.push("the waiting list moved".to_owned());
        }
        let turns = self.chosen_through.zip(self.choosers);
        if changed(|observed| observed.chosen_through.unwrap_or(0))
            && let Some((through, of)) = turns.filter(|(through, _)| *through > 0)
        {
            let (through, of) = (count(through), many(of, "winner"));
            changes.push(format!("{through} of {of} had a turn to choose"));
        }
        let (height, at) = (count(self.height), ledger_time(self.timestamp_ms));
        let text = match changes.is_empty() {
            true => self.stage.to_owned(),
            false => changes.join("; "),
        };
        format!("{at}  block {height}  {text}")
    }
}

/// What the lottery waits for, in words; where it waits for a time, how long that is from now.
fn countdown(chain: &Chain, lottery: &Proven, now_ms: u64) -> Result<String, Failure> {
    let wait = lottery.waits_for(chain, now_ms)?;
    let next = match (
        lottery.old_since_ms(now_ms),
        left(&wait, is_private(lottery), now_ms),
    ) {
        (Some(since_ms), _) => age::sentence("this is", since_ms),
        (None, Some(left)) => left,
        (None, None) => what_comes_next(&wait, &lottery.state).to_owned(),
    };
    Ok(format!("{}: {next}", stage_label(lottery.state.stage())))
}

fn left(wait: &Wait<'_>, is_private: bool, now_ms: u64) -> Option<String> {
    let what = match wait {
        Wait::Contributions { .. } => CLOSE,
        Wait::Round { .. } => round_label(is_private),
        Wait::Notice { .. } => NOTICE,
        _ => HEARING,
    };
    let left = wait.until_ms()?.checked_sub(now_ms)?;
    Some(format!("{what} in {}", clock(left.div_ceil(1_000))))
}

fn is_private(lottery: &Proven) -> bool {
    lottery.beacon().is_ok_and(|beacon| beacon.private)
}

fn round_label(is_private: bool) -> &'static str {
    match is_private {
        true => "the private beacon's round",
        false => "the public beacon's round",
    }
}

/// The known times of the present stage, in order.
fn times(lottery: &Proven, now_ms: u64) -> Result<Vec<Time>, Failure> {
    let state = &lottery.state;
    let time = |until_ms, what| Time { until_ms, what };
    let notice = notice_until(state).filter(|_| is_correctable(state, now_ms));
    let notice = notice.map(|until| time(until, NOTICE));
    let mut times: Vec<Time> = notice.into_iter().collect();
    match state.stage() {
        LotteryStage::Contributing => {
            times.push(time(state.contributions_close_ms, CLOSE));
            if lottery.with_beacon()? {
                let round = round_label(is_private(lottery));
                times.push(time(lottery.round_time_ms()?, round));
            }
        }
        LotteryStage::Complete => {
            let until = objections_until(state);
            times.extend(until.map(|until| time(until, HEARING)));
        }
        _ => {}
    }
    Ok(times)
}

fn clock(seconds: u64) -> String {
    let (days, hours) = (seconds / 86_400, seconds / 3_600 % 24);
    let (minutes, seconds) = (seconds / 60 % 60, seconds % 60);
    match days {
        0 => format!("{hours:02}:{minutes:02}:{seconds:02}"),
        _ => format!("{days} d {hours:02}:{minutes:02}:{seconds:02}"),
    }
}

/// Prints changes and the countdown.
struct Screen<'a> {
    global: &'a Global,
    chain: Arc<Chain>,
    newest: Option<(Proven, Observation)>,
    /// The last line on a terminal. None elsewhere.
    line: Option<ProgressBar>,
}

impl<'a> Screen<'a> {
    fn new(global: &'a Global, chain: Arc<Chain>) -> Screen<'a> {
        let terminal = output::stdout_is_terminal() && output::stderr_is_terminal();
        let live = terminal && !global.quiet && global.output == Format::Table;
        let line = live.then(|| {
            let style = ProgressStyle::with_template("{spinner} {wide_msg}");
            let style = style.unwrap_or_else(|_| ProgressStyle::default_spinner());
            ProgressBar::new_spinner().with_style(style)
        });
        Screen {
            global,
            chain,
            newest: None,
            line,
        }
    }

    fn show(&self, observed: &Observation) {
        let before = self.newest.as_ref().map(|(_, observed)| observed);
        if before.is_some_and(|before| before.same_state(observed)) {
            return;
        }
        let print = || {
            output::event(self.global, observed, |observed| {
                observed.describe_changes(before)
            })
        };
        match &self.line {
            Some(line) => line.suspend(print),
            None => print(),
        }
    }
}

impl Watcher for Screen<'_> {
    fn see(&mut self, lottery: Proven) -> Result<(), Failure> {
        let now_ms = system::now_ms();
        let wait = lottery.waits_for(&self.chain, now_ms)?;
        let observed = Observation::of(&lottery, &wait, now_ms)?;
        self.show(&observed);
        self.newest = Some((lottery, observed));
        Ok(())
    }

    fn tick(&mut self) {
        let Some((line, (lottery, _))) = self.line.as_ref().zip(self.newest.as_ref()) else {
            return;
        };
        if let Ok(text) = countdown(&self.chain, lottery, system::now_ms()) {
            line.set_message(text);
        }
        line.tick();
    }
}

impl Drop for Screen<'_> {
    fn drop(&mut self) {
        if let Some(line) = &self.line {
            line.finish_and_clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn observed() -> Observation {
        Observation {
            lottery_id: "5c".repeat(32),
            height: 7,
            timestamp_ms: 0,
            latest_as_of_ms: 0,
            is_old: false,
            stage: "contributing",
            attempt: 1,
            rows: 2_000,
            contributions: 1,
            contributors: 4,
            close_certified: false,
            batches_published: 0,
            batches: 0,
            objections: 0,
            objections_open: 0,
            promoted_through: 0,
            chosen_through: None,
            choosers: None,
            voids: 0,
            waits_for: Vec::new(),
            next: "they contribute",
        }
    }

    #[test]
    fn only_what_changed_is_printed() {
        let before = observed();
        let all = before.describe_changes(None);
        assert!(all.contains("2,000 rows; 1 of 4 contributions"), "{all}");
        let later = Observation {
            height: 9,
            ..observed()
        };
        assert!(later.same_state(&before));
        let more = Observation {
            contributions: 2,
            close_certified: true,
            ..later
        };
        let text = more.describe_changes(Some(&before));
        let expected = "block 9  2 of 4 contributions; the close is certified in time";
        assert!(text.ends_with(expected), "{text}");
    }

    #[test]
    fn a_void_and_the_next_attempt_are_printed() {
        let next = Observation {
            attempt: 2,
            voids: 1,
            contributions: 0,
            ..observed()
        };
        let text = next.describe_changes(Some(&observed()));
        let expected = "an attempt was voided; attempt 2 begins; contributing: they contribute";
        assert!(text.ends_with(expected), "{text}");
    }

    #[test]
    fn what_changes_with_time_alone_is_printed_too() {
        let later = Observation {
            next: "nobody contributes any more",
            ..observed()
        };
        assert!(!later.same_state(&observed()));
        let text = later.describe_changes(Some(&observed()));
        assert!(
            text.ends_with("contributing: nobody contributes any more"),
            "{text}"
        );
    }

    #[test]
    fn who_follows_a_housing_draw_reads_how_far_the_choice_is() {
        let choosing = |chosen_through| Observation {
            chosen_through: Some(chosen_through),
            choosers: Some(96),
            ..observed()
        };
        let text = choosing(5).describe_changes(Some(&choosing(4)));
        assert!(
            text.ends_with("5 of 96 winners had a turn to choose"),
            "{text}"
        );
    }

    #[test]
    fn an_old_answer_is_reported_once_with_its_time() {
        let old = |latest_as_of_ms| Observation {
            latest_as_of_ms,
            is_old: true,
            ..observed()
        };
        let text = old(1_000).describe_changes(Some(&observed()));
        assert!(text.contains("this is as of 1970-01-01T00:00:01"), "{text}");
        assert!(old(1_000).same_state(&old(2_000)));
        let text = observed().describe_changes(Some(&old(1_000)));
        assert!(text.ends_with("responses are fresh again"), "{text}");
    }

    #[test]
    fn the_countdown_runs_where_a_time_is_waited_for() {
        let close = Wait::Contributions {
            awaited: Vec::new(),
            until_ms: 90_000,
        };
        let text = left(&close, false, 30_000);
        assert_eq!(text.as_deref(), Some("contributions close in 00:01:00"));
        let round = Wait::Round { at_ms: 100_000 };
        let text = left(&round, true, 91_000);
        let expected = "the private beacon's round in 00:00:09";
        assert_eq!(text.as_deref(), Some(expected));
        let notice = left(&Wait::Notice { until_ms: 9_000 }, false, 4_000);
        assert_eq!(
            notice.as_deref(),
            Some("the notice period ends in 00:00:05")
        );
        assert_eq!(left(&Wait::Draw, false, 100_000), None);
        assert_eq!(clock(90_061), "1 d 01:01:01");
    }
}
