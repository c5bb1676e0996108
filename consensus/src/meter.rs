//! The progress of long work, with the time that is left.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use crate::locked;

/// The time before the first report. The intervals then grow, so that hours of work do not fill a log.
const FIRST_INTERVAL: Duration = Duration::from_secs(3);
const MAX_INTERVAL: Duration = Duration::from_secs(60);

/// Counts the work of one step after another, from any thread.
pub struct Meter {
    report: fn(&str),
    step: Mutex<Option<Step>>,
}

struct Step {
    what: &'static str,
    /// The work that was done before the step began, so far, and in all.
    before: u64,
    done: u64,
    total: u64,
    began: Instant,
    report_after: Duration,
}

impl Meter {
    /// A meter that passes a line to `report` from time to time.
    pub fn new(report: fn(&str)) -> Meter {
        Meter {
            report,
            step: Mutex::default(),
        }
    }

    /// Begins a step, of which a part may be `done` already.
    pub(crate) fn begin(&self, what: &'static str, done: u64, total: u64) {
        let (began, report_after) = (Instant::now(), FIRST_INTERVAL);
        *locked(&self.step) = Some(Step {
            what,
            before: done,
            done,
            total,
            began,
            report_after,
        });
    }

    /// Counts work that was done.
    pub(crate) fn add(&self, work: u64) {
        if let Some(step) = &mut *locked(&self.step) {
            step.done = step.done.saturating_add(work).min(step.total);
            let elapsed = step.began.elapsed();
            if elapsed >= step.report_after {
                step.report_after = elapsed + (elapsed / 4).clamp(FIRST_INTERVAL, MAX_INTERVAL);
                (self.report)(&step.describe(elapsed));
            }
        }
    }

    pub(crate) fn end(&self) {
        *locked(&self.step) = None;
    }

    pub(crate) fn per_mille(&self) -> u16 {
        locked(&self.step).as_ref().map_or(0, Step::per_mille)
    }

    /// The line for the present step.
    pub(crate) fn describe(&self) -> Option<String> {
        locked(&self.step)
            .as_ref()
            .map(|step| step.describe(step.began.elapsed()))
    }
}

impl Step {
    fn per_mille(&self) -> u16 {
        (self.done as f64 / self.total.max(1) as f64 * 1e3) as u16
    }

    fn describe(&self, elapsed: Duration) -> String {
        let left = elapsed.as_secs_f64() * (self.total - self.done) as f64
            / (self.done - self.before) as f64;
        let left = match left {
            ..100.0 => format!(", about {} s left", left.ceil()),
            ..6_000.0 => format!(", about {:.0} min left", left / 60.0),
            ..f64::INFINITY => format!(", about {:.1} h left", left / 3_600.0),
            _ => String::new(),
        };
        format!("{}: {} %{left}", self.what, self.per_mille() / 10)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_left_follows_from_the_work_since_the_step_began() {
        let meter = Meter::new(|_| {});
        meter.begin("copying", 500, 1_000);
        assert_eq!(meter.describe().unwrap(), "copying: 50 %");
        meter.add(100);
        for (seconds, left) in [(10, "40 s"), (60, "4 min"), (3_600, "4.0 h")] {
            let text = locked(&meter.step)
                .as_ref()
                .unwrap()
                .describe(Duration::from_secs(seconds));
            assert_eq!(text, format!("copying: 60 %, about {left} left"));
        }
    }
}
