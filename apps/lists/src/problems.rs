//! Collects the invalid lines of a user's file, so that one run reports all of them.
//!
//! The message shows some lines of each kind of problem, so that many harmless lines cannot hide one in which people
//! are lost. The failure also has all lines, which each front end offers in its own way.

use std::fmt::Display;
use std::path::Path;

use cairn_client::bad_lines::BadLines;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::remedy::Remedy;
use cairn_client::text::many;
use cairn_files::excerpt::excerpt;

/// Maximum number of lines that are shown.
pub const MAX_SHOWN: usize = 20;
/// Maximum size of the message about one line, in bytes. It may quote a cell.
const MAX_MESSAGE: usize = 2_500;

/// The invalid lines of one file.
#[derive(Debug, Default)]
pub struct Problems {
    /// The first invalid lines, in ascending order.
    shown: Vec<(u64, Bilingual)>,
    /// For each of those, the index of its kind.
    shown_kinds: Vec<usize>,
    kinds: Vec<Kind>,
    /// The maximum number of those. 0: [`MAX_SHOWN`].
    most: usize,
    all: BadLines,
    causes: Vec<Cause>,
    /// The last lines, in English only.
    advice: String,
    remedies: Vec<Remedy>,
}

/// Problems that are told in the same words.
#[derive(Debug)]
struct Kind {
    words: String,
    /// Whether rows would be lost in these lines.
    loses_rows: bool,
    count: usize,
    shown: usize,
}

/// A message without the numbers and quoted values that belong to its line.
fn words_of(message: &str) -> String {
    let (start, end) = (message.split('"').next(), message.rsplit_once('"'));
    let parts = [start.unwrap_or_default(), end.map_or("", |(_, end)| end)];
    let words = parts.into_iter().flat_map(str::chars);
    words.filter(|c| !c.is_ascii_digit()).collect()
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
        self.add_bilingual(line, || Bilingual::new(what.clone(), what));
    }

    /// Adds a problem with `line`: what is wrong, and behind a semicolon what to do.
    pub fn add_bilingual(&mut self, line: u64, what: impl FnOnce() -> Bilingual) {
        self.note(line, what(), false);
    }

    /// Like [`Problems::add_bilingual`]. A line that `loses_rows` is shown before the others.
    pub(crate) fn note(&mut self, line: u64, what: Bilingual, loses_rows: bool) {
        let what = Bilingual::new(
            excerpt(&what.zh, MAX_MESSAGE),
            excerpt(&what.en, MAX_MESSAGE),
        );
        self.all.push(Some(line), &what.zh, &what.en);
        let words = words_of(&what.en);
        let known = self.kinds.iter().position(|kind| kind.words == words);
        if known.is_none() && self.kinds.len() == MAX_SHOWN {
            return;
        }
        let kind = known.unwrap_or_else(|| {
            self.kinds.push(Kind {
                words,
                loses_rows,
                count: 0,
                shown: 0,
            });
            self.kinds.len() - 1
        });
        self.kinds[kind].count += 1;
        self.kinds[kind].shown += 1;
        let place = self.shown.partition_point(|(known, _)| *known <= line);
        self.shown.insert(place, (line, what));
        self.shown_kinds.insert(place, kind);
        if self.shown.len() > if self.most == 0 { MAX_SHOWN } else { self.most } {
            self.show_one_less();
        }
    }

    /// Hides the last line of the kind that shows the most. Each kind keeps one, and lost rows go last.
    fn show_one_less(&mut self) {
        let kinds = self.kinds.iter_mut().enumerate();
        let largest = kinds.max_by_key(|(_, it)| (it.shown.min(2), !it.loses_rows, it.shown));
        if let Some((index, kind)) = largest
            && let Some(at) = self.shown_kinds.iter().rposition(|it| *it == index)
        {
            kind.shown -= 1;
            self.shown_kinds.remove(at);
            let (line, _) = self.shown.remove(at);
            for cause in &mut self.causes {
                if let Cause::Doubtful(lines) = cause
                    && let Ok(at) = lines.binary_search(&line)
                {
                    lines.remove(at);
                }
            }
        }
    }

    /// Adds a cause for which the caller may know a remedy.
    pub fn because(&mut self, mut cause: Cause) {
        if let (Cause::Doubtful(lines), false) = (&mut cause, self.shown.is_empty()) {
            // Nobody should confirm a line that no message shows.
            lines.retain(|line| self.shown.binary_search_by_key(line, |it| it.0).is_ok());
        }
        // One remedy confirms all lines.
        let known = self.causes.iter_mut().find_map(|known| match known {
            Cause::Doubtful(lines) => Some(lines),
            _ => None,
        });
        match (known, cause) {
            (Some(known), Cause::Doubtful(lines)) => {
                known.extend(lines);
                known.sort_unstable();
            }
            (_, cause) => self.causes.push(cause),
        }
    }

    /// Adds a remedy below the lines.
    pub fn advise(&mut self, advice: &str) {
        self.advice.push_str(&format!("\n{advice}"));
    }

    /// Adds a remedy for the whole list.
    pub fn offer(&mut self, remedy: Remedy) {
        self.remedies.push(remedy);
    }

    /// The lines that are shown and can be confirmed.
    pub fn doubtful(&self) -> Vec<u64> {
        let lines = self.causes.iter().find_map(|cause| match cause {
            Cause::Doubtful(lines) => Some(lines.clone()),
            _ => None,
        });
        lines.unwrap_or_default()
    }

    /// The causes that were added.
    pub fn causes(&self) -> &[Cause] {
        &self.causes
    }

    /// Whether there are no invalid lines.
    pub fn is_empty(&self) -> bool {
        self.count() == 0
    }

    /// The first invalid lines, in ascending order, in English.
    pub fn shown(&self) -> Vec<(u64, String)> {
        let shown = self.shown.iter();
        shown.map(|(line, what)| (*line, what.en.clone())).collect()
    }

    /// The first invalid lines, in ascending order, in both languages.
    pub fn messages(&self) -> &[(u64, Bilingual)] {
        &self.shown
    }

    /// The lines of [`Problems::messages`], those first in which rows would be lost.
    pub fn gravest_first(&self) -> Vec<&(u64, Bilingual)> {
        let mut all = Vec::from_iter(self.shown.iter().zip(&self.shown_kinds));
        all.sort_by_key(|(_, kind)| !self.kinds[**kind].loses_rows);
        all.into_iter().map(|(told, _)| told).collect()
    }

    /// Number of invalid lines.
    pub fn count(&self) -> usize {
        self.all.count()
    }

    /// All invalid lines.
    pub fn bad_lines(&self) -> BadLines {
        self.all.clone().showing(self.shown.len())
    }

    /// The failure that lists the invalid lines of `file` and says that nothing was submitted.
    pub fn into_failure(self, file: &Path) -> Failure {
        let failure = self.listed().into_failure(Failure::failed);
        let failure = failure.during(&file.display().to_string());
        let failure = failure.with_bad_lines(self.all.showing(self.shown.len()));
        let failure = self
            .remedies
            .into_iter()
            .fold(failure, Failure::with_remedy);
        self.causes.into_iter().fold(failure, Failure::because)
    }

    /// The invalid lines, below a sentence that says that nothing was submitted.
    pub(crate) fn listed(&self) -> Bilingual {
        let lines = self.lines();
        Bilingual::new(
            format!(
                "文件中有 {} 行有问题，没有提交任何内容；请更正后重试{}",
                self.count(),
                lines.zh
            ),
            format!(
                "{}, nothing was submitted; correct the file, then try again{}{}",
                many(self.count() as u64, "bad line"),
                lines.en,
                self.advice
            ),
        )
    }

    /// An indented line for each one that is shown, and the numbers of the others.
    pub fn lines(&self) -> Bilingual {
        let (mut zh, mut en) = (String::new(), String::new());
        for (line, what) in self.gravest_first() {
            en.push_str(&format!("\n  line {line}: {}", what.en));
            zh.push_str(&format!("\n  第 {line} 行：{}", what.zh));
        }
        let mut others = self.count() - self.shown.len();
        for (index, kind) in self.kinds.iter().enumerate() {
            let last = self.shown_kinds.iter().rposition(|it| *it == index);
            if let Some(at) = last.filter(|_| kind.count > kind.shown) {
                let (more, line) = (kind.count - kind.shown, self.shown[at].0);
                en.push_str(&format!("\n  and {more} more like line {line}"));
                zh.push_str(&format!("\n  另有 {more} 行与第 {line} 行的问题相同"));
                others -= more;
            }
        }
        if others > 0 {
            en.push_str(&format!("\n  and {others} more"));
            zh.push_str(&format!("\n  另有 {others} 行"));
        }
        Bilingual::new(zh, en)
    }
}

/// The problem with a row whose number of fields differs from the header.
pub(crate) fn wrong_width(fields: usize, header: usize) -> Bilingual {
    let zh = format!("这一行有 {fields} 列，标题行有 {header} 列；请对齐");
    let fields = many(fields as u64, "field");
    Bilingual::new(zh, format!("{fields}, the header has {header}"))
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
        assert_eq!(shown[20], "  and 30 more like line 21");
    }

    #[test]
    fn each_kind_is_shown_lost_rows_first_and_only_shown_lines_can_be_confirmed() {
        let mut problems = Problems::default();
        for line in 2..40 {
            problems.add(line, format_args!("no tier \"x{line}y\""));
        }
        problems.note(50, Bilingual::new("丢失", "lost"), true);
        problems.because(Cause::Doubtful((2..=50).collect()));
        problems.add(45, "twice");
        let text = problems.listed().en;
        let shown: Vec<&str> = text.lines().skip(1).collect();
        assert_eq!(shown[0], "  line 50: lost");
        assert_eq!(
            shown[19..],
            ["  line 45: twice", "  and 20 more like line 19"]
        );
        assert_eq!(problems.doubtful(), Vec::from_iter((2..20).chain([50])));
    }
}
