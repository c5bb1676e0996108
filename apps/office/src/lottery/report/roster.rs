//! The section about the roster: how many rows it has, how long it was public, and its corrections.

use cairn_audit::lottery::history::Entry;
use cairn_client::language::Bilingual;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::journey::{self, Correction, Notice, NoticeEnd};
use cairn_proto::v1::{self, LotteryStage};

use super::html::{self, Cell, Html};
use super::subject::{Subject, fact, hash, number, place};

/// Writes the section.
pub(crate) fn section(page: &mut Html, subject: &Subject<'_>) {
    let state = &subject.record.lottery.state;
    let corrections = journey::corrections(state);
    // A correction opens the roster again.
    let freeze = subject.history.freezes.last();
    let freeze = freeze.filter(|_| state.stage() != LotteryStage::Open);
    page.section(Bilingual::new("名单", "Roster"));
    page.paragraph(Bilingual::new(
        "账本上没有身份信息，只有加密指纹与去重标签。",
        "The ledger contains no identities, only salted commitments, and tags that reveal \
         duplicates.",
    ));
    if freeze.is_some() {
        page.paragraph(match corrections.is_empty() {
            true => Bilingual::new(
                "锁定之后没有增删。",
                "After the freeze, no row was added or removed.",
            ),
            false => Bilingual::new(
                "最后一次锁定之后没有增删。此前的更正见下。",
                "After the last freeze, no row was added or removed. The corrections before it are \
                 listed below.",
            ),
        });
    }
    let chunks = subject.record.chunks().count() as u64;
    let mut facts = vec![fact("行数", "Rows", number(state.rows))];
    if !state.removed.is_empty() {
        let removed = number(state.removed.len() as u64);
        facts.push(fact("其中已移除", "Of these, removed", removed));
    }
    facts.extend([
        match state.removed.is_empty() {
            true => fact(
                "签数（按权重）",
                "Tickets, by weight",
                number(state.tickets),
            ),
            false => fact(
                "签数（按权重，含已移除的行）",
                "Tickets, by weight, with those of removed rows",
                number(state.tickets),
            ),
        },
        fact("名单根", "Roster root", hash(&state.roster_root)),
        fact("登记记录数", "Entries that registered it", number(chunks)),
    ]);
    match freeze {
        Some(freeze) => facts.extend([
            fact("锁定记录", "Leaf and entry id of the freeze", place(freeze)),
            fact("锁定签署", "Frozen by", subject.signers(freeze)),
        ]),
        None => facts.push(fact(
            "锁定",
            "Freeze",
            Cell::Bilingual(Bilingual::new("尚未锁定", "not frozen yet")),
        )),
    }
    page.facts(&facts);
    public_times(page, subject);
    let entries = subject.history.corrections.iter().zip(&corrections);
    for (at, (entry, correction)) in (1..).zip(entries) {
        corrected(page, subject, at, entry, correction);
    }
}

fn public_times(page: &mut Html, subject: &Subject<'_>) {
    let now_ms = subject.now_ms();
    let notices = journey::notices(&subject.record.lottery.state, now_ms);
    if notices.is_empty() {
        return;
    }
    let row = |notice: &Notice| {
        let period = html::period(notice.from_ms, notice.until_ms);
        vec![
            Cell::Bilingual(period),
            Cell::Bilingual(end(notice, now_ms)),
        ]
    };
    let rows: Vec<Vec<Cell>> = notices.iter().map(row).collect();
    let header = [
        Bilingual::new("公示时间", "Public from – to"),
        Bilingual::new("终止原因", "What ended it"),
    ];
    page.heading(Bilingual::new("名单公示", "Notice periods"))
        .table(&header, &rows);
}

fn end(notice: &Notice, now_ms: u64) -> Bilingual {
    match notice.end {
        Some(NoticeEnd::Correction) => Bilingual::new("名单更正", "the roster was corrected"),
        Some(NoticeEnd::Seed) => Bilingual::new("开始产生种子", "the seed began"),
        None if notice.until_ms <= now_ms => Bilingual::new("公示期满", "the notice period ended"),
        None => Bilingual::new("公示期将满", "the notice period will end"),
    }
}

fn corrected(
    page: &mut Html,
    subject: &Subject<'_>,
    at: u32,
    (entry, body): &Entry<'_, v1::RosterCorrection>,
    correction: &Correction<'_>,
) {
    page.heading(Bilingual::new(
        format!("第 {at} 次更正"),
        format!("Correction {at}"),
    ));
    page.facts(&[
        fact(
            "更正时间",
            "Corrected at",
            Cell::Time(correction.state.at_ms),
        ),
        fact(
            &subject.counting("移除人数"),
            "People removed",
            number(correction.state.removed),
        ),
        fact(
            &subject.counting("增加人数"),
            "People added",
            number(correction.added),
        ),
        (
            subject.by_number("增加的序号", "Serials added"),
            added(subject, correction),
        ),
        fact(
            "依据文件的指纹",
            "Hash of the document",
            hash(&body.document_hash),
        ),
        fact("签署", "Signed by", subject.signers(entry)),
        fact("记录位置与编号", "Leaf and entry id", place(entry)),
    ]);
    if !body.removed.is_empty() {
        let removed = body.removed.iter().map(|serial| subject.number_of(*serial));
        page.markup("<p>")
            .bilingual(subject.by_number("移除的序号", "Serials removed"))
            .markup("</p>\n")
            .numbers(removed);
    }
}

/// The numbers of the rows that came with a correction. They follow each other.
fn added(subject: &Subject<'_>, correction: &Correction<'_>) -> Cell {
    let first = correction.state.rows;
    match correction.added {
        0 => Cell::Bilingual(Bilingual::new("无", "none")),
        1 => number(subject.number_of(first)),
        added => {
            let [first, last] =
                [first, first + added - 1].map(|serial| count(subject.number_of(serial)));
            Cell::Text(format!("{first}–{last}"))
        }
    }
}
