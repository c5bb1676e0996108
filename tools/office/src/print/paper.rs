//! Printable HTML sheets with a QR code, facts and instructions, in Chinese and English.
//!
//! The sheet loads nothing: no scripts, fonts or images from elsewhere. Text from a ledger is
//! escaped.

use cairn_client::language::Bilingual;
use cairn_client::text::timestamp;
use cairn_ledger::visible;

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
    pub fn content(&self) -> String {
        let title = both(self.title);
        let facts = self.facts.iter();
        let facts = facts.map(|(name, value)| {
            let (name, value) = (both(*name), escaped(value));
            format!("<tr><th>{name}</th><td>{value}</td></tr>\n")
        });
        let steps = self.steps.iter();
        let steps = steps.map(|step| format!("<li>{}</li>\n", both(*step)));
        let (begin, end) = match self.facts.len() > USUAL_FACTS {
            true => (FULL, "</div>\n"),
            false => ("", ""),
        };
        format!(
            "{begin}<h1>{title}</h1>\n\
             <div class=\"code\">{}<div class=\"beside\">{}{}</div></div>\n\
             <table>\n{}</table>\n<ol>\n{}</ol>\n{end}",
            self.qr.svg(),
            self.shape,
            both(self.beside),
            facts.collect::<String>(),
            steps.collect::<String>(),
        )
    }
}

/// The HTML document with these sheets, as [`Sheet::content`] renders them, each on its own page.
pub fn document(title: Bilingual<&str>, sheets: &[String]) -> String {
    let full = match sheets.iter().any(|sheet| sheet.starts_with(FULL)) {
        true => FULL_STYLE,
        false => "",
    };
    format!(
        "<!DOCTYPE html>\n<html lang=\"zh-Hans\">\n<head>\n<meta charset=\"utf-8\">\n<title>{} {}</title>\n\
         <style>{STYLE}{full}</style>\n</head>\n<body>\n{}</body>\n</html>\n",
        escaped(title.zh),
        escaped(title.en),
        sheets.join(NEXT_PAGE),
    )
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

fn both(Bilingual { zh, en }: Bilingual<&str>) -> String {
    let (zh, en) = (escaped(zh), escaped(en));
    format!("{zh} <span class=\"en\" lang=\"en\">{en}</span>")
}

pub(super) fn escaped(text: &str) -> String {
    let text = visible::escape(text);
    text.replace('&', "&amp;").replace('<', "&lt;")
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
        assert_eq!(page.matches("&lt;script>&amp;[U+202E]").count(), 11);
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
