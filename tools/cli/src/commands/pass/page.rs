//! A pass on paper.
//!
//! The text on the page repeats what the pass proved when it was made. A gate reads only the QR
//! code.

use cairn_client::language::Bilingual;
use cairn_office::print::paper::{Sheet, time};
use cairn_office::print::qr::Qr;

const STEPS: [Bilingual<&str>; 3] = [
    Bilingual::borrowed("请带上身份证。", "Bring your ID card."),
    Bilingual::borrowed(
        "在查验处出示此码，不要折到它。",
        "Show the code at the gate. Do not fold it.",
    ),
    Bilingual::borrowed(
        "状态变化后请重新打印。能用多久由查验处决定。",
        "Print it anew when your status changes. Gates decide how old it may be.",
    ),
];

/// The content of the page.
#[derive(Debug)]
pub struct Page<'a> {
    pub code: &'a str,
    pub status: &'a str,
    pub region: &'a str,
    pub latest_as_of_ms: u64,
    pub valid_until_ms: u64,
    pub qr: &'a Qr,
}

/// Renders the page as HTML.
pub fn html(page: &Page<'_>) -> String {
    let (beside, shape) = status(page.status);
    let sheet = Sheet {
        title: Bilingual::borrowed("纸质通行凭证", "Pass on paper"),
        qr: page.qr,
        shape,
        beside,
        facts: vec![
            (
                Bilingual::borrowed("地区", "Region"),
                page.region.to_owned(),
            ),
            (
                Bilingual::borrowed("更新于", "Latest as of"),
                time(page.latest_as_of_ms),
            ),
            (
                Bilingual::borrowed("有效至", "Valid until"),
                time(page.valid_until_ms),
            ),
            (Bilingual::borrowed("代码", "Code"), page.code.to_owned()),
        ],
        steps: &STEPS,
    };
    sheet.html()
}

/// The status in both languages, and as a shape, which does not depend on colours.
fn status(status: &str) -> (Bilingual<&str>, &'static str) {
    match status {
        "green" => (
            Bilingual::borrowed("绿码", "Green"),
            "<svg viewBox=\"0 0 24 24\"><circle cx=\"12\" cy=\"12\" r=\"11\" fill=\"#14663a\"/>\
             <path d=\"M7 12.5l3.4 3.5L17 8.5\" fill=\"none\" stroke=\"#fff\" stroke-width=\"2.6\"/></svg>",
        ),
        "yellow" => (
            Bilingual::borrowed("黄码", "Yellow"),
            "<svg viewBox=\"0 0 24 24\"><path d=\"M12 2L23 21H1z\" fill=\"#8a4b00\"/>\
             <path d=\"M12 9v5M12 16.5v2\" fill=\"none\" stroke=\"#fff\" stroke-width=\"2.6\"/></svg>",
        ),
        "red" => (
            Bilingual::borrowed("红码", "Red"),
            "<svg viewBox=\"0 0 24 24\"><path d=\"M8 1h8l7 7v8l-7 7H8l-7-7V8z\" fill=\"#a3171c\"/>\
             <path d=\"M8 8l8 8M16 8l-8 8\" fill=\"none\" stroke=\"#fff\" stroke-width=\"2.6\"/></svg>",
        ),
        other => (Bilingual::borrowed("目前无效", other), ""),
    }
}
