//! The sections about how to check a report, and what it does not prove.

use cairn_client::language::Bilingual;
use cairn_ledger::apps::lottery::caveat::Caveat;

use super::form::Form;
use super::html::Html;
use super::sealed_forms;
use super::subject::Subject;
use crate::lottery::told;

/// Writes both sections.
pub(crate) fn section(page: &mut Html, subject: &Subject<'_>) {
    let is_whole = subject.has_full_layout();
    if is_whole {
        // On one page together: otherwise the last page can contain the end of a sentence only.
        page.markup("<div class=\"whole\">\n");
    }
    page.section(Bilingual::new("如何自行核对", "How to check this"));
    page.list(&[
        Bilingual::new(
            "用 cairn lottery export 导出公开记录，再用 cairn lottery recompute --from 离线重算；只需信任账本编号。",
            "Export the public record with cairn lottery export and compute it again offline with \
             cairn lottery recompute --from; only the chain id has to be trusted.",
        ),
        Bilingual::new(
            "文件指纹均为 BLAKE3；除认证时间外，时间均为账本时间，即当时主持账本的机构所设的时间，可能偏慢。",
            "Hashes of documents are BLAKE3. Times are ledger time, which the leader sets and \
             which may be behind, except for the times of cosignatures.",
        ),
    ]);
    unproven(page, subject);
    if is_whole {
        page.markup("</div>\n");
    }
}

/// Writes the second section.
pub(crate) fn unproven(page: &mut Html, subject: &Subject<'_>) {
    page.section(Bilingual::new("本报告不能证明", "What this does not show"));
    page.list(&match subject.form {
        Form::First => of_first_form(subject),
        _ => of_record(subject),
    });
}

/// What the ledger's rules say that this record does not prove.
fn of_record(subject: &Subject<'_>) -> Vec<Bilingual> {
    let words = match subject.may_be_sealed {
        true => sealed_forms::caveat,
        false => told::caveat,
    };
    let caveats = subject
        .facts
        .caveats
        .iter()
        .map(|caveat| with_command(*caveat, words(*caveat)));
    let documents = Bilingual::new(
        "所引文件的内容属实：账本只有其指纹",
        "that the content of the documents is true: the ledger contains only their hashes",
    );
    caveats.chain([documents]).collect()
}

/// Adds the command that shows what a caveat leaves open.
fn with_command(caveat: Caveat, text: Bilingual) -> Bilingual {
    let command = match caveat {
        Caveat::OtherRanks => "cairn lottery recompute shows that",
        Caveat::Annulled => "cairn lottery show says so",
        Caveat::OtherDrawsUnknown => "cairn lottery list shows them",
        _ => return text,
    };
    Bilingual::new(text.zh, format!("{} ({command})", text.en))
}

fn of_first_form(subject: &Subject<'_>) -> Vec<Bilingual> {
    let mut unproven = vec![
        Bilingual::new(
            "名单所列之人确有资格，且无人被漏登；",
            "that the roster contains the right people, and leaves nobody out;",
        ),
        Bilingual::new(
            "所引文件的内容属实：账本只有其指纹；",
            "that the content of the documents is true: the ledger contains only their hashes;",
        ),
        Bilingual::new(
            "中签者是否已领取：领取记录不在本报告之内；",
            "who redeemed a prize: redemptions are not in this report;",
        ),
        Bilingual::new(
            "在候补名单用尽之后，是否还有名额空出。",
            "whether prizes became free after the end of the waiting list.",
        ),
    ];
    if subject.rules.order_of_choice && !subject.rules.test_draw {
        // A record can lack such entries: see `history`.
        unproven.insert(
            0,
            Bilingual::new(
                "是否另有中签者放弃名额，以及未到场者是否已补选：记录若缺少此类条目，本报告无法发现；",
                "whether more winners gave up a prize, or somebody who did not come chose later: this \
                 report cannot detect that such entries are missing;",
            ),
        );
    }
    unproven
}
