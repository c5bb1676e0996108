//! Writes a report as HTML in one language, for the screen and for A4 paper.
//!
//! The page has no scripts, and loads nothing. All text is escaped, and its control characters are made
//! visible, so text from the ledger cannot change what stands around it.

use cairn_client::language::{Bilingual, Language};
use cairn_client::text::timestamp;
use cairn_ledger::encoding::visible::escape;
use maud::{DOCTYPE, Markup, PreEscaped, html};

const HEAD: &str = r#"<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<style>
@page { size: A4; margin: 16mm 15mm 18mm;
  @bottom-right { content: counter(page) " / " counter(pages); font: 8pt sans-serif; } }
* { box-sizing: border-box; }
body { font: 10pt/1.45 "Helvetica Neue", Arial, "Noto Sans CJK SC", "Source Han Sans SC", "PingFang SC",
  "Microsoft YaHei", sans-serif; color: #111; background: #fff; max-width: 196mm; margin: 0 auto; padding: 8mm;
  overflow-wrap: break-word; }
h1 { font-size: 18pt; margin: 0 0 3mm; }
h2 { font-size: 12.5pt; margin: 7mm 0 2mm; padding-bottom: 1mm; border-bottom: 0.6pt solid #111;
  break-after: avoid; }
p, ul { margin: 1.5mm 0; }
ul { padding-left: 5mm; }
table { width: 100%; border-collapse: collapse; margin: 2mm 0 3mm; }
th, td { border: 0.4pt solid #999; padding: 0.8mm 1.8mm; text-align: left; vertical-align: top; }
th { background: #f1f1ee; font-weight: 600; word-break: keep-all; }
tr, .box, .step, .sign { break-inside: avoid; }
.facts th { width: 27%; }
.list { font-size: 8.8pt; }
td div { overflow-wrap: anywhere; unicode-bidi: isolate; }
td .time, td .name { overflow-wrap: normal; }
.time { white-space: nowrap; font-variant-numeric: tabular-nums; }
.name { min-width: 24mm; }
.strong { font-weight: 700; }
.hash, pre { font: 7.4pt/1.4 "DejaVu Sans Mono", Consolas, Menlo, monospace; }
pre { white-space: pre-wrap; overflow-wrap: anywhere; margin: 1mm 0 3mm; padding: 1.5mm 2mm; background: #f1f1ee; }
.box { border: 0.9pt solid #111; padding: 2mm 3.5mm; margin: 4mm 0; font-size: 11pt; }
.mark { border: 2.4pt double #111; padding: 1mm 2mm; margin-bottom: 4mm; text-align: center; font-weight: 600; }
.sign { display: grid; grid-template-columns: 2fr 2fr 1fr; gap: 6mm; margin-top: 7mm; }
.sign div { height: 16mm; border-bottom: 0.9pt solid #111; }
@media print { body { padding: 0; max-width: none; } }
</style>
"#;

/// One line of a table's cell.
#[derive(Debug, Clone)]
pub(crate) enum Line {
    Text(String),
    Strong(String),
    /// A name, which is broken only between words.
    Name(String),
    /// An id, a key or a hash.
    Hash(String),
    /// In milliseconds since 1970.
    Time(u64),
}

/// A cell of a table.
pub(crate) type Cell = Vec<Line>;

/// A cell with one line of text.
pub(crate) fn cell(text: impl ToString) -> Cell {
    vec![Line::Text(text.to_string())]
}

/// Times are shown to the second, and "by this time" must stay true.
pub(crate) fn rounded_up(time_ms: u64) -> u64 {
    time_ms.saturating_add(999)
}

/// A report that is being written.
#[derive(Debug)]
pub(crate) struct Page {
    pub language: Language,
    /// Whether it shows something that the public cannot read. It is then marked.
    pub is_restricted: bool,
    utc_offset_ms: i64,
    title: String,
    body: String,
}

impl Page {
    pub(crate) fn new(language: Language, utc_offset_ms: i64) -> Page {
        Page {
            language,
            is_restricted: false,
            utc_offset_ms,
            title: String::new(),
            body: String::new(),
        }
    }

    /// The one of the two that is in the page's language.
    pub(crate) fn pick<T>(&self, zh: T, en: T) -> T {
        match self.language {
            Language::Chinese => zh,
            Language::English => en,
        }
    }

    /// A term in the page's language.
    pub(crate) fn term(&self, text: Bilingual<&'static str>) -> String {
        text.in_language(self.language).to_owned()
    }

    /// A name with its value.
    pub(crate) fn labelled(&self, name: &str, value: &str) -> String {
        format!("{name}{}{value}", self.pick("：", ": "))
    }

    /// A time to the second, in the page's time zone.
    pub(crate) fn time(&self, time_ms: u64) -> String {
        let time = timestamp(time_ms.saturating_add_signed(self.utc_offset_ms));
        match time.split_once('.') {
            Some((second, _)) => second.replace('T', " "),
            None => time,
        }
    }

    /// The page's time zone, such as `UTC+08:00`.
    pub(crate) fn zone(&self) -> String {
        let sign = if self.utc_offset_ms < 0 { '-' } else { '+' };
        let minutes = self.utc_offset_ms.abs() / 60_000;
        format!("UTC{sign}{:02}:{:02}", minutes / 60, minutes % 60)
    }

    pub(crate) fn title(&mut self, zh: &str, en: &str) {
        self.title = escape(self.pick(zh, en)).into_owned();
        self.add(html! { h1 { (self.title) } });
    }

    pub(crate) fn section(&mut self, zh: &str, en: &str) {
        self.add(html! { h2 { (escape(self.pick(zh, en))) } });
    }

    pub(crate) fn paragraph(&mut self, zh: &str, en: &str) {
        self.add(html! { p { (escape(self.pick(zh, en))) } });
    }

    /// The findings, in a frame.
    pub(crate) fn boxed(&mut self, sentences: &[String]) {
        self.add(html! {
            div class="box" { "\n"
                @for sentence in sentences { p { (escape(sentence)) } "\n" }
            }
        });
    }

    pub(crate) fn list(&mut self, items: &[String]) {
        self.add(html! {
            ul { "\n"
                @for item in items { li { (escape(item)) } "\n" }
            }
        });
    }

    /// An instruction with its commands.
    pub(crate) fn step(&mut self, zh: &str, en: &str, commands: &[String]) {
        let commands = Vec::from_iter(commands.iter().map(|line| escape(line)));
        self.add(html! {
            div class="step" {
                p { (escape(self.pick(zh, en))) } "\n"
                pre { (commands.join("\n")) }
            }
        });
    }

    /// A table of names, in Chinese and in English, with their values.
    pub(crate) fn facts(&mut self, facts: &[(&str, &str, Cell)]) {
        self.add(html! {
            table class="facts" { "\n"
                @for (zh, en, value) in facts {
                    tr { th scope="row" { (escape(self.pick(zh, en))) } (self.cell(value)) } "\n"
                }
            }
        });
    }

    /// A table whose header is repeated on each page. Nothing if it has no rows.
    pub(crate) fn table(&mut self, header: &[(&str, &str)], rows: &[Vec<Cell>]) {
        if rows.is_empty() {
            return;
        }
        self.add(html! {
            table class="list" { "\n"
                thead {
                    tr { @for (zh, en) in header { th scope="col" { (escape(self.pick(zh, en))) } } }
                } "\n"
                tbody { "\n"
                    @for row in rows { tr { @for cell in row { (self.cell(cell)) } } "\n" }
                } "\n"
            }
        });
    }

    fn cell(&self, lines: &[Line]) -> Markup {
        html! {
            td {
                @for line in lines {
                    @match line {
                        Line::Text(text) => { div { (escape(text)) } }
                        Line::Strong(text) => { div class="strong" { (escape(text)) } }
                        Line::Name(text) => { div class="name" { (escape(text)) } }
                        Line::Hash(text) => { div class="hash" { (escape(text)) } }
                        Line::Time(time_ms) => { div class="time" { (self.time(*time_ms)) } }
                    }
                }
            }
        }
    }

    /// Each block and each row has its own line, so that two reports can be compared with `diff`.
    fn add(&mut self, block: Markup) {
        self.body += &block.into_string();
        self.body.push('\n');
    }

    /// The whole document, which ends with space for the auditor's signature.
    pub(crate) fn finish(self) -> String {
        let mark = self.pick(
            "本报告含有不公开的内容，请勿对外发布",
            "This report contains restricted data. Do not publish it.",
        );
        let sign = self.pick(
            ["核对人", "签名", "日期"],
            ["Checked by", "Signature", "Date"],
        );
        let document = html! {
            (DOCTYPE) "\n"
            html lang=(self.pick("zh-Hans", "en")) { "\n"
                head { "\n" (PreEscaped(HEAD)) title { (self.title) } "\n" } "\n"
                body { "\n"
                    @if self.is_restricted { p class="mark" { (mark) } "\n" }
                    (PreEscaped(&self.body))
                    div class="sign" { "\n" @for label in sign { div { (label) } "\n" } } "\n"
                } "\n"
            } "\n"
        };
        document.into_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_never_markup() {
        let evil = "</td><script>&\u{202e}";
        let text = || evil.to_owned();
        let lines = [Line::Text, Line::Strong, Line::Name, Line::Hash].map(|line| line(text()));
        let mut page = Page::new(Language::English, 0);
        page.title("", evil);
        page.section("", evil);
        page.paragraph("", evil);
        page.boxed(&[text()]);
        page.list(&[text()]);
        page.step("", evil, &[text()]);
        page.facts(&[("", evil, cell(evil))]);
        page.table(&[("", evil)], &[vec![lines.into()]]);
        let html = page.finish();
        assert!(!html.contains("<script"), "{html}");
        assert_eq!(
            html.matches("&lt;/td&gt;&lt;script&gt;&amp;[U+202E]")
                .count(),
            15
        );
    }

    #[test]
    fn times_are_those_of_the_stated_zone() {
        for (minutes, time, zone) in [
            (480, "2020-02-01 07:59:59", "UTC+08:00"),
            (-210, "2020-01-31 20:29:59", "UTC-03:30"),
        ] {
            let page = Page::new(Language::Chinese, minutes * 60_000);
            assert_eq!([page.time(1_580_515_199_999), page.zone()], [time, zone]);
        }
    }
}
