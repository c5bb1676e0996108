//! Collects the invalid lines of a user's file, so that one run reports all of them.
//!
//! The first ones are shown in order, the others only counted, which limits memory use.

use std::fmt::Display;
use std::path::Path;

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::text::many;

use crate::files::reading::ListSource;
use crate::text::language::Both;

/// Maximum number of lines that are shown.
pub const MAX_SHOWN: usize = 20;

/// The invalid lines of one file.
#[derive(Debug, Default)]
pub struct Problems {
    /// The first invalid lines, in ascending order.
    shown: Vec<(u64, Both)>,
    /// The maximum number of those. 0: [`MAX_SHOWN`].
    most: usize,
    count: usize,
    causes: Vec<Cause>,
}

impl Problems {
    /// Keeps up to `most` invalid lines, for callers that show more than a command can.
    pub fn up_to(most: usize) -> Problems {
        Problems {
            most,
            ..Problems::default()
        }
    }

    /// Adds a problem with `line`, which is told in English only. Lines can be added in any order.
    pub fn add(&mut self, line: u64, what: impl Display) {
        let what = what.to_string();
        self.tell(line, || Both::of(what.clone(), what));
    }

    /// Adds a problem with `line`: what is wrong, and behind a semicolon what to do.
    #[doc(alias = "add_bilingual")]
    pub fn tell(&mut self, line: u64, what: impl FnOnce() -> Both) {
        let most = if self.most == 0 { MAX_SHOWN } else { self.most };
        self.count += 1;
        let place = self.shown.partition_point(|(known, _)| *known <= line);
        if place < most {
            self.shown.insert(place, (line, what()));
            self.shown.truncate(most);
        }
    }

    /// Adds a cause for which the caller may know a remedy.
    pub fn because(&mut self, cause: Cause) {
        // One remedy confirms all lines.
        let known = self.causes.iter_mut().find_map(|known| match known {
            Cause::Doubtful(lines) => Some(lines),
            _ => None,
        });
        match (known, cause) {
            (Some(known), Cause::Doubtful(lines)) => {
                known.extend(lines);
                known.sort_unstable();
                known.truncate(MAX_SHOWN);
            }
            (_, cause) => self.causes.push(cause),
        }
    }

    /// The causes that were added.
    pub fn causes(&self) -> &[Cause] {
        &self.causes
    }

    /// Whether there are no invalid lines.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// The first invalid lines, in ascending order, in English.
    pub fn shown(&self) -> Vec<(u64, String)> {
        let shown = self.shown.iter();
        shown.map(|(line, what)| (*line, what.en.clone())).collect()
    }

    /// The first invalid lines, in ascending order, in both languages.
    #[doc(alias = "messages")]
    pub fn told(&self) -> &[(u64, Both)] {
        &self.shown
    }

    /// Number of invalid lines.
    pub fn count(&self) -> usize {
        self.count
    }

    /// The failure that lists the invalid lines of `file` and says that nothing was submitted.
    pub fn into_failure(self, file: &Path) -> Failure {
        let file = ListSource::named(file).path;
        let failure = self.listed().into_failure(Failure::Failed);
        let failure = failure.during(&file.display().to_string());
        self.causes.into_iter().fold(failure, Failure::because)
    }

    /// The invalid lines, below a sentence that says that nothing was submitted.
    pub(super) fn listed(&self) -> Both {
        let mut text = format!(
            "{}, nothing was submitted; correct the file, then try again",
            many(self.count as u64, "bad line")
        );
        let mut zh = format!(
            "文件中有 {} 行有问题，没有提交任何内容；请更正后重试",
            self.count
        );
        for (line, what) in &self.shown {
            text.push_str(&format!("\n  line {line}: {}", what.en));
            zh.push_str(&format!("\n  第 {line} 行：{}", what.zh));
        }
        if self.count > self.shown.len() {
            let more = self.count - self.shown.len();
            text.push_str(&format!("\n  and {more} more"));
            zh.push_str(&format!("\n  另有 {more} 行"));
        }
        Both::of(zh, text)
    }
}

/// The problem with a row whose number of fields differs from the header.
pub fn wrong_width(fields: usize, header: usize) -> Both {
    let zh = format!("这一行有 {fields} 列，标题行有 {header} 列；请对齐");
    let fields = many(fields as u64, "field");
    Both::of(zh, format!("{fields}, the header has {header}"))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_first_twenty_lines_are_shown_in_order_and_the_rest_is_counted() {
        let mut problems = Problems::default();
        assert!(problems.is_empty());
        for line in (2..52).rev() {
            problems.add(line, format_args!("bad {line}"));
        }
        let text = problems.into_failure(Path::new("a.csv")).to_string();
        assert!(text.contains("a.csv: 50 bad lines"), "{text}");
        let shown: Vec<&str> = text.lines().skip(1).collect();
        assert_eq!(shown.len(), MAX_SHOWN + 1);
        assert_eq!(shown[0], "  line 2: bad 2");
        assert_eq!(shown[19], "  line 21: bad 21");
        assert_eq!(shown[20], "  and 30 more");
    }
}
