//! Printable HTML sheets with a QR code, facts and instructions, in Chinese and English.
//!
//! The sheet loads nothing: no scripts, fonts or images from elsewhere. Text from a ledger is
//! escaped.

use cairn_client::language::Bilingual;
use cairn_client::text::timestamp;
use cairn_ledger::encoding::visible::escape;
use maud::{DOCTYPE, Markup, PreEscaped, html};

use crate::print::qr::Qr;

/// Beijing's offset from UTC in milliseconds.
const BEIJING_MS: u64 = 8 * 3_600_000;

/// Stylesheet for A4. The code is in the upper half, so the sheet can be folded once.
const STYLE: &str = "\
@page { size: A4; margin: 14mm }
body { font: 13pt/1.5 \"Noto Sans CJK SC\", \"Source Han Sans SC\", \"Microsoft YaHei\", sans-serif; color: #111; \
max-width: 180mm; margin: 0 auto }
h1 { font-size: 20pt; margin: 0 0 4mm }
.en { color: #444; font-size: 0.85em }
.code { display: flex; gap: 8mm; align-items: center; border: 1.2pt solid #111; padding: 5mm }
.code > svg { flex: 0 0 95mm }
.beside { text-align: center; flex: 1; font-size: 30pt; font-weight: 700; line-height: 1.2 }
.beside .en { display: block }
.beside svg { width: 28mm; display: block; margin: 0 auto 3mm }
table { border-collapse: collapse; margin: 5mm 0; width: 100% }
th, td { text-align: left; padding: 1.5mm 2mm; border-bottom: 0.4pt solid #999; vertical-align: top }
th { white-space: nowrap; font-weight: 600 }
td { overflow-wrap: anywhere }
li { margin: 1mm 0 }
";

/// So many facts fit on a page in the usual size.
const USUAL_FACTS: usize = 7;
/// What a sheet with more facts begins with.
const FULL: &str = "<div class=\"full\">\n";
/// Stylesheet for such sheets, which fit on a page, too.
const FULL_STYLE: &str = "\
.full { font-size: 10.5pt; line-height: 1.3 }
.full table { margin: 3mm 0 }
.full th, .full td { padding: 0.5mm 2mm }
.full li { margin: 0.5mm 0 }
";

/// Begins a new page between two sheets.
const NEXT_PAGE: &str = "<div style=\"break-after: page\"></div>\n";

/// The content of a sheet.
#[derive(Debug)]
pub struct Sheet<'a> {
    /// The heading.
    pub title: Bilingual<&'a str>,
    /// The code.
    pub qr: &'a Qr,
    /// An SVG from this program's source, or an empty string.
    pub shape: &'static str,
    /// Large text beside the code.
    pub beside: Bilingual<&'a str>,
    /// Names and values for the table.
    pub facts: Vec<(Bilingual<&'a str>, String)>,
    /// The instructions, in order.
    pub steps: &'a [Bilingual<&'a str>],
}

impl Sheet<'_> {
    /// Renders the sheet as an HTML document.
    pub fn html(&self) -> String {
        document(self.title, &[self.content()])
    }

    /// Renders the sheet without the document around it.
    pub(crate) fn content(&self) -> String {
        let content = html! {
            h1 { (both(self.title)) } "\n"
            div class="code" {
                (PreEscaped(self.qr.svg()))
                div class="beside" { (PreEscaped(self.shape)) (both(self.beside)) }
            } "\n"
            table { "\n"
                @for (name, value) in &self.facts { tr { th { (both(*name)) } td { (escape(value)) } } "\n" }
            } "\n"
            ol { "\n"
                @for step in self.steps { li { (both(*step)) } "\n" }
            } "\n"
        };
        if self.facts.len() > USUAL_FACTS {
            html! { div class="full" { "\n" (content) } "\n" }.into_string()
        } else {
            content.into_string()
        }
    }
}

/// The HTML document with these sheets, as [`Sheet::content`] renders them, each on its own page.
pub(crate) fn document(title: Bilingual<&str>, sheets: &[String]) -> String {
    let has_full_sheet = sheets.iter().any(|sheet| sheet.starts_with(FULL));
    let document = html! {
        (DOCTYPE) "\n"
        html lang="zh-Hans" { "\n"
            head { "\n"
                meta charset="utf-8"; "\n"
                title { (escape(title.zh)) " " (escape(title.en)) } "\n"
                style { (PreEscaped(STYLE)) @if has_full_sheet { (PreEscaped(FULL_STYLE)) } } "\n"
            } "\n"
            body { "\n" (PreEscaped(sheets.join(NEXT_PAGE))) } "\n"
        } "\n"
    };
    document.into_string()
}

/// Formats a time in Beijing and in UTC, to the minute.
pub fn time(ms: u64) -> String {
    let Bilingual { zh, en } = minute(ms);
    format!("{zh} ({en})")
}

/// A time to the minute: in Beijing for Chinese readers, and otherwise in UTC.
pub(crate) fn minute(ms: u64) -> Bilingual {
    let minute = |ms: u64| {
        let whole = timestamp(ms).replace('T', " ");
        whole.chars().take(16).collect::<String>()
    };
    let beijing = minute(ms.saturating_add(BEIJING_MS));
    Bilingual::new(format!("北京时间 {beijing}"), format!("{} UTC", minute(ms)))
}

fn both(Bilingual { zh, en }: Bilingual<&str>) -> Markup {
    html! { (escape(zh)) " " span class="en" lang="en" { (escape(en)) } }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn names_from_the_ledger_cannot_write_the_page() {
        let qr = Qr::of("A").unwrap();
        let evil = "<script>&\u{202e}";
        let sheet = Sheet {
            title: Bilingual::borrowed(evil, evil),
            qr: &qr,
            shape: "",
            beside: Bilingual::borrowed(evil, evil),
            facts: vec![(Bilingual::borrowed(evil, evil), evil.to_owned())],
            steps: &[Bilingual::borrowed(evil, evil)],
        };
        let page = sheet.html();
        assert!(!page.contains("<script"), "{page}");
        assert_eq!(page.matches("&lt;script&gt;&amp;[U+202E]").count(), 11);
        assert!(page.contains(&qr.svg()));
    }

    #[test]
    fn only_a_sheet_with_many_facts_is_set_in_a_smaller_size() {
        let qr = Qr::of("A").unwrap();
        let page = |facts| {
            let sheet = Sheet {
                title: Bilingual::borrowed("", ""),
                qr: &qr,
                shape: "",
                beside: Bilingual::borrowed("", ""),
                facts: vec![(Bilingual::borrowed("", ""), String::new()); facts],
                steps: &[],
            };
            sheet.html()
        };
        assert!(!page(USUAL_FACTS).contains("full"));
        let full = page(USUAL_FACTS + 1);
        assert!(full.contains(FULL) && full.contains(FULL_STYLE), "{full}");
        assert_eq!(full.matches("<div").count(), full.matches("</div>").count());
    }

    #[test]
    fn times_are_told_to_the_minute() {
        assert_eq!(
            time(59_999),
            "北京时间 1970-01-01 08:00 (1970-01-01 00:00 UTC)"
        );
    }
}
