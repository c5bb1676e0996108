//! Shows progress on stderr: a bar on a terminal, otherwise one line per quarter. `--quiet`
//! disables it.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use cairn_client::progress::Progress;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::global::Global;
use crate::output;

const TEMPLATE: &str = "{msg} {bar:30} {human_pos}/{human_len}  {per_sec}  {eta}";

/// Jobs shorter than this show no progress.
const MIN_REPORTED_DURATION: Duration = Duration::from_secs(1);

/// The progress of a long job.
#[derive(Debug)]
pub struct Bar {
    bar: ProgressBar,
    /// Quarters that were already reported as lines; `None` if no lines are printed.
    quarters: Option<AtomicU64>,
}

/// Shows the progress of `what`, which has `len` steps.
pub fn bar(global: &Global, len: u64, what: &'static str) -> Bar {
    let terminal = output::stderr_is_terminal();
    let target = if terminal && !global.quiet {
        ProgressDrawTarget::stderr()
    } else {
        ProgressDrawTarget::hidden()
    };
    let style = ProgressStyle::with_template(TEMPLATE);
    let bar = ProgressBar::with_draw_target(Some(len), target)
        .with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
        .with_message(what);
    Bar {
        bar,
        quarters: (!terminal && !global.quiet).then(AtomicU64::default),
    }
}

impl Bar {
    /// Sets the number of completed steps.
    pub fn set_position(&self, steps: u64) {
        self.bar.set_position(steps);
        self.report_quarter();
    }

    /// Removes the bar.
    pub fn finish(&self) {
        self.bar.finish_and_clear();
    }

    /// Prints a line for each quarter that was reached.
    fn report_quarter(&self) {
        let Some(reported) = &self.quarters else {
            return;
        };
        if self.bar.elapsed() < MIN_REPORTED_DURATION {
            return;
        }
        let (position, len) = (self.bar.position(), self.bar.length().unwrap_or(0));
        let quarter = quarter(position, len);
        if quarter > reported.fetch_max(quarter, Ordering::Relaxed) {
            let (position, len) = (output::count(position), output::count(len));
            let (what, percent) = (self.bar.message(), quarter * 25);
            output::note(format_args!("{what}: {percent} %, {position} of {len}"));
        }
    }
}

impl Progress for Bar {
    fn begin(&self, what: &'static str) {
        self.bar.set_message(what);
        self.bar.set_position(0);
        self.bar.reset_elapsed();
        if let Some(reported) = &self.quarters {
            reported.store(0, Ordering::Relaxed);
        }
    }

    fn at(&self, done: u64, total: u64) {
        // A job that had to find out its size begins here.
        if self.bar.length() != Some(total) {
            self.bar.set_length(total);
            self.bar.reset_elapsed();
        }
        self.set_position(done);
    }

    fn note(&self, text: &str) {
        output::note(text);
    }
}

/// Prints only what people should know. For jobs without a bar.
#[derive(Debug)]
pub struct Notes;

impl Progress for Notes {
    fn at(&self, _: u64, _: u64) {}

    fn note(&self, text: &str) {
        output::note(text);
    }
}

fn quarter(position: u64, len: u64) -> u64 {
    let quarters = u128::from(position) * 4 / u128::from(len.max(1));
    u64::try_from(quarters).unwrap_or(4).min(4)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quarters_are_whole() {
        let at = [0, 24, 25, 74, 75, 99, 100, 200].map(|position| quarter(position, 100));
        assert_eq!(at, [0, 0, 1, 2, 3, 3, 4, 4]);
        assert_eq!(quarter(0, 0), 0);
        assert_eq!(quarter(u64::MAX, u64::MAX), 4);
    }
}
