//! The section on the appeals for a health code, with their outcomes.
//!
//! Only its body names the code of an appeal. The map has the newest one against each order, also after an erasure.

use cairn_client::failure::Failure;
use cairn_client::ids::EntryKey;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_ledger::apps::health_codes::code::APPEAL_NAMESPACE;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};

use super::page::{Cell, Line, Page, cell, rounded_up};
use crate::code::history::History;
use crate::code::newest_appeal;
use crate::search::{Filter, Found, Search};
use crate::signers::Signers;

pub(super) async fn write(
    session: &Session,
    code: &Hash,
    history: &History,
    page: &mut Page,
) -> Result<(), Failure> {
    let (mut appeals, mut unknown) = (Vec::new(), 0);
    for order in history.orders.keys() {
        let Some(newest) = newest_appeal::newest(session, order, code).await? else {
            continue;
        };
        let filter = Filter {
            kinds: vec![EntryKind::Appeal],
            subject: Hash::from_slice(order),
            uses_indexes: true,
            ..Filter::default()
        };
        let mut search = Search::new(session, &filter, &()).await?;
        loop {
            let found = search.next().await?.ok_or_else(|| {
                Failure::unknown(format!(
                    "the map has the appeal {newest}, but no search has found it; try again"
                ))
            })?;
            let body = found
                .body
                .as_ref()
                .and_then(|body| canonical::decode::<v1::Appeal>(body).ok());
            let is_newest = found.id == newest;
            unknown += u64::from(body.is_none() && !is_newest);
            if is_newest || body.is_some_and(|body| body.code == code.0[..]) {
                appeals.push(found);
            }
            if is_newest {
                break;
            }
        }
    }
    appeals.sort_by_key(|found| found.outcome.ok());
    let (mut rows, mut signers) = (Vec::new(), Signers::new(session));
    for found in &appeals {
        rows.push(vec![
            vec![
                Line::Time(found.timestamp_ms),
                Line::Name(found.author.name.clone()),
            ],
            vec![
                Line::Hash(page.labelled("ID", &found.id.to_string())),
                Line::Hash(page.labelled(
                    page.pick("赋码决定", "Order"),
                    &hex::encode(&found.envelope.subject),
                )),
            ],
            outcome(session, &mut signers, page, found).await?,
        ]);
    }
    page.section("申诉", "Appeals");
    if rows.is_empty() {
        page.paragraph(
            "没有为这个码提出过针对上述赋码决定的申诉。",
            "No appeal was filed for this code against an order above.",
        );
    } else {
        let header = [
            ("账本时间、提交单位", "Ledger time, filed by"),
            ("申诉", "Appeal"),
            (
                "结果、处理单位、认证时间",
                "Outcome, decided by, certified by",
            ),
        ];
        page.table(&header, &rows);
    }
    if unknown > 0 {
        let unknown = count(unknown);
        page.paragraph(
            &format!("另有 {unknown} 项较早的申诉针对这些赋码决定，其内容已经清除或没有提供，所以不知道是否属于这个码。"),
            &format!(
                "Earlier appeals against these orders may be for this code, too: the bodies of {unknown} are erased or withheld."
            ),
        );
    }
    Ok(())
}

async fn outcome(
    session: &Session,
    signers: &mut Signers<'_>,
    page: &Page,
    appeal: &Found,
) -> Result<Cell, Failure> {
    let state: Option<v1::AppealState> =
        session.map_message(APPEAL_NAMESPACE, &appeal.id.0).await?;
    let unknown = || {
        Failure::unknown(format!(
            "the map has no appeal {} yet; try again",
            appeal.id
        ))
    };
    let state = state.ok_or_else(unknown)?;
    let Some(decision) = state.decision else {
        return Ok(cell(page.pick("尚未处理", "not decided")));
    };
    let (_, entry) = session
        .earliest_receipt(EntryKey::Leaf(state.decision_leaf_index))
        .await?;
    let outcome = match decision.granted {
        true => page.pick("成立", "Granted"),
        false => page.pick("驳回", "Rejected"),
    };
    Ok(vec![
        Line::Strong(outcome.to_owned()),
        Line::Name(signers.of_entry(&entry.envelope.author).await?.name),
        Line::Time(rounded_up(entry.checkpoint.certified_by_ms())),
    ])
}
