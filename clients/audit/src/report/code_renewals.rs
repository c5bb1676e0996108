//! The section on a health code's renewals, and on the periods in which it had expired.

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_ledger::hash::Hash;

use super::page::{Line, Page, cell};
use crate::code::history::History;
use crate::code::renewals::{self, Renewed};

pub(super) async fn write(
    session: &Session,
    code: &Hash,
    history: &History,
    page: &mut Page,
) -> Result<(), Failure> {
    page.section("续期", "Renewals");
    match renewals::of_code(session, code, history, &()).await?.as_deref() {
        None => page.paragraph(
            "无法列出续期：发放或续期记录的内容已经清除，或者没有提供。这个码可能曾经过期，后来才续期。",
            "The renewals cannot be listed, because the body of an issue or a renewal is erased or withheld. The code \
             may have expired, and have been renewed later.",
        ),
        Some([]) => page.paragraph("这个码从未续期。", "The code was never renewed."),
        Some(all) => {
            let row = |it: &Renewed| {
                let expired = it.expired_since_ms.map(|since_ms| vec![Line::Time(since_ms)]);
                vec![
                    vec![Line::Time(it.act.timestamp_ms)],
                    expired.unwrap_or_else(|| cell(page.pick("没有过期", "not expired"))),
                    vec![Line::Time(it.act.until_ms)],
                    vec![
                        Line::Name(it.authority_name.clone()),
                        Line::Text(page.labelled(page.pick("记录", "Entry"), &count(it.act.leaf_index))),
                    ],
                ]
            };
            let rows = Vec::from_iter(all.iter().map(row));
            let header = [
                ("账本时间", "Ledger time"),
                ("此前自何时过期", "Expired since"),
                ("有效至", "Valid until"),
                ("签名单位", "Signed by"),
            ];
            page.table(&header, &rows);
        }
    }
    let end_ms = history.states.last().map_or(0, |it| it.valid_until_ms);
    if end_ms <= history.checkpoint.latest_as_of_ms() {
        let end = page.time(end_ms);
        page.paragraph(
            &format!("它自 {end} 起过期。"),
            &format!("It has been expired since {end}."),
        );
    }
    Ok(())
}
