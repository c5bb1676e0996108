//! The report on a health code: each of its states, with the order that set it, and its renewals and appeals.

use cairn_client::failure::Failure;
use cairn_client::ids::EntryKey;
use cairn_client::session::Session;
use cairn_client::terms;
use cairn_client::text::{count, many};
use cairn_ledger::apps::health_codes::code::Cause;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::VerifiedEntry;
use cairn_ledger::verify::facts::{CodeFacts, NotShown, not_shown};
use cairn_proto::schema::Described as _;
use cairn_proto::v1::{self, SignaturePurpose};

use super::page::{Cell, Line, Page, cell, rounded_up};
use super::{closing, code_appeals, code_renewals, content};
use crate::code::history::{self, History};
use crate::signers::Signers;

/// Writes the report. Returns it with its checkpoint and the number of states.
pub(crate) async fn write(
    session: &Session,
    code: &Hash,
    mut page: Page,
) -> Result<(Page, CertifiedCheckpoint, u64), Failure> {
    let history = history::history(session, code).await?;
    let (mut rows, mut signers) = (Vec::new(), Signers::new(session));
    for state in &history.states {
        rows.push(row(session, &mut signers, &page, &history, state).await?);
    }
    let (chain, checkpoint) = (&session.chain, &history.checkpoint);
    page.is_restricted = true;
    page.title("账本核对报告：健康码", "Audit report on a health code");
    let about = vec![("健康码", "Health code", vec![Line::Hash(code.to_string())])];
    closing::overview(&mut page, chain, checkpoint, about);
    page.boxed(
        &[
            summary(&page, &history),
            closing::warnings(&page, checkpoint),
        ]
        .concat(),
    );

    page.section("记录了什么", "What was recorded");
    page.paragraph(
        "上面的时间是账本时间，由主持账本的节点设定。下面的是成员机构认证的时间，这次改变最迟在那时已经发生。\
         状态到期不需要新的记录，所以不单独列出。",
        "The first time is the ledger time, which the leading node sets. The second is when members certified the \
         change: it had happened by then. A status lapses without an entry, so that has no row of its own.",
    );
    let header = [
        ("状态", "Status"),
        ("账本时间、认证时间", "Ledger time, certified by"),
        ("原因", "Cause"),
        ("签名单位", "Signed by"),
    ];
    page.table(&header, &rows);
    code_renewals::write(session, code, &history, &mut page).await?;
    code_appeals::write(session, code, &history, &mut page).await?;
    closing::certificate(&mut page, checkpoint);
    let not_shown = [not_shown::of_checkpoint(), vec![NotShown::Holder]].concat();
    let own = (
        "没有针对这个码而被拒绝的赋码决定：这里只列出生效的改变",
        "that there was no rejected order for this code: only changes that took effect are listed",
    );
    closing::limits(&mut page, &not_shown, &[own]);
    write_steps(&mut page, session, code, &history);
    Ok((page, history.checkpoint, rows.len() as u64))
}

fn summary(page: &Page, history: &History) -> Vec<String> {
    let Some(newest) = history.states.last() else {
        return Vec::new();
    };
    // A block's time may be slightly ahead of the clocks of those who cosigned it.
    let at_ms = history
        .checkpoint
        .latest_as_of_ms()
        .max(newest.valid_from_ms);
    let status = terms::STATUS.name(CodeFacts::at(newest, at_ms).status.key());
    let (status, at) = (status.in_language(page.language), page.time(at_ms));
    let changes = history.states.len() as u64 - 1;
    vec![
        page.pick(
            format!(
                "这个健康码发放后，状态改变过 {} 次。它在 {at} 的状态：{status}。",
                count(changes)
            ),
            format!(
                "This health code has had {} of its status since it was issued. Its status at {at}: {status}.",
                many(changes, "change")
            ),
        ),
        page.pick(
            "每个状态都含有前一个状态的指纹，所以下表没有遗漏。",
            "Each state contains the hash of the one before it, so none is missing below.",
        )
        .to_owned(),
    ]
}

async fn row(
    session: &Session,
    signers: &mut Signers<'_>,
    page: &Page,
    history: &History,
    state: &v1::CodeState,
) -> Result<Vec<Cell>, Failure> {
    let receipt =
        async |leaf| Ok::<_, Failure>(session.earliest_receipt(EntryKey::Leaf(leaf)).await?.1);
    let heading = |zh: &str, en: &str| Line::Strong(page.pick(zh, en).to_owned());
    // The entry that was signed for the change, and the one with which it took effect.
    let (mut cause, signed, effective) =
        match (Cause::of(state), history.orders.get(&state.order_id)) {
            (Cause::CheckIn { leaf_index, .. }, _) => {
                let entry = receipt(leaf_index).await?;
                let cause = vec![heading("签到期满，解除", "Released by check-ins")];
                (cause, Some(entry.clone()), Some(entry))
            }
            (Cause::Order(_), Some(order)) => {
                let order = &order.state;
                let text = canonical::encode(&order.order.clone().unwrap_or_default());
                let mut cause = vec![heading("赋码决定", "Order")];
                cause.extend(content::lines(page, v1::StatusOrder::schema(), &text));
                let last = order.chunk_leaves.last().unwrap_or(&order.leaf_index);
                let entries = tokio::try_join!(receipt(order.leaf_index), receipt(*last))?;
                (cause, Some(entries.0), Some(entries.1))
            }
            _ => {
                let region = page.labelled(page.pick("地区", "Region"), &state.region);
                (
                    vec![heading("发放", "Issued"), Line::Text(region)],
                    None,
                    None,
                )
            }
        };
    cause.extend(
        signed
            .as_ref()
            .map(|entry| Line::Hash(page.labelled("ID", &entry.id.to_string()))),
    );
    let names = match &signed {
        Some(entry) => names(signers, page, entry).await?,
        None => cell(page.pick("状态中没有写明", "not named in the state")),
    };
    let certified = effective.map(|entry| rounded_up(entry.checkpoint.certified_by_ms()));
    let times = [state.valid_from_ms].into_iter().chain(certified);
    let status = Line::Name(page.term(terms::code_status(state.status())));
    Ok(vec![
        vec![status],
        times.map(Line::Time).collect(),
        cause,
        names,
    ])
}

/// The author of an entry, and those who approved it.
async fn names(
    signers: &mut Signers<'_>,
    page: &Page,
    entry: &VerifiedEntry,
) -> Result<Cell, Failure> {
    let mut lines = vec![Line::Name(
        signers.of_entry(&entry.envelope.author).await?.name,
    )];
    for (key, purpose) in &entry.signers {
        if *purpose == SignaturePurpose::Approval {
            let name = signers.of_entry(key).await?.name;
            lines.push(Line::Name(
                page.labelled(page.pick("批准", "Approved"), &name),
            ));
        }
    }
    Ok(lines)
}

fn write_steps(page: &mut Page, session: &Session, code: &Hash, history: &History) {
    closing::begin_steps(page, &session.chain);
    let states = history.states.len() as u64;
    page.step(
        &format!("2. 重新列出这个码的状态。前 {} 个应与本报告相同。这一步需要节点的审计端口和客户端证书。", count(states)),
        &format!(
            "2. List the code's states again. They must begin with the {} in this report. This needs the auditors' \
             listener of a node, and a client certificate.",
            many(states, "state")
        ),
        &[format!("cairn audit code {code} --out history.proof")],
    );
    page.step(
        "3. 把 ID 换成一项赋码决定的 ID，取得它的证明。这个文件以后不用节点也能验证。",
        "3. Get the proof of an order, with its id in place of ID. The file can be verified later, without a node.",
        &[
            "cairn proof get map order ID --out order.proof".to_owned(),
            "cairn proof verify order.proof".to_owned(),
        ],
    );
    closing::end_steps(page, &history.checkpoint, 4);
}
