//! Output of the demo and the scenarios: one line on stdout for each finished step. Only a terminal
//! also gets a spinner for the current one.

use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use serde::Serialize;

/// A step that is done.
#[derive(Debug, Clone, Serialize)]
pub struct Step {
    pub title: String,
    pub detail: String,
    pub seconds: f64,
}

/// The steps so far.
#[derive(Debug)]
pub struct Steps {
    done: Vec<Step>,
    spinner: Option<ProgressBar>,
}

impl Steps {
    pub fn new() -> Steps {
        Steps {
            done: Vec::new(),
            spinner: None,
        }
    }

    /// Shows what is under way. indicatif draws nothing unless stderr is a terminal.
    pub fn start(&mut self, what: &str) {
        let mut spinner = ProgressBar::new_spinner().with_finish(ProgressFinish::AndClear);
        if let Ok(style) = ProgressStyle::with_template("{prefix:>3}  {spinner} {msg} {elapsed}") {
            spinner = spinner.with_style(style);
        }
        self.clear_spinner();
        spinner.set_prefix((self.done.len() + 1).to_string());
        spinner.set_message(what.to_owned());
        spinner.enable_steady_tick(Duration::from_millis(100));
        self.spinner = Some(spinner);
    }

    pub fn clear_spinner(&mut self) {
        if let Some(spinner) = self.spinner.take() {
            spinner.finish_and_clear();
        }
    }

    /// Prints the line of a finished step.
    pub fn done(&mut self, title: &str, detail: impl Into<String>, took: Duration) {
        self.clear_spinner();
        let (detail, seconds) = (detail.into(), rounded(took));
        let number = self.done.len() + 1;
        println!("{number:>3}  {title:<22}{seconds:>5.1} s  {detail}");
        self.done.push(Step {
            title: title.to_owned(),
            detail,
            seconds,
        });
    }

    /// A step that began at `began` is done now.
    pub fn done_since(&mut self, title: &str, detail: impl Into<String>, began: Instant) {
        self.done(title, detail, began.elapsed());
    }

    pub fn all(&self) -> &[Step] {
        &self.done
    }
}

/// Seconds to the millisecond.
pub fn rounded(took: Duration) -> f64 {
    (took.as_secs_f64() * 1_000.0).round() / 1_000.0
}

/// A number with commas between thousands.
pub fn thousands(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// One thing, or several.
pub fn count(number: u64, one: &str, many: &str) -> String {
    let name = if number == 1 { one } else { many };
    format!("{} {name}", thousands(number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_separators_and_the_right_noun() {
        assert_eq!(thousands(0), "0");
        assert_eq!(thousands(999), "999");
        assert_eq!(thousands(543_384), "543,384");
        assert_eq!(thousands(1_000_000), "1,000,000");
        assert_eq!(count(1, "entry", "entries"), "1 entry");
    }
}
