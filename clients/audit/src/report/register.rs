//! The report on a name in a register: each version with its value, its signers and its proven time.
//!
//! It states only what the proofs that come with it show.

use cairn_client::kv::{Content, VerifiedName, Version};
use cairn_client::text::{count, many};
use cairn_ledger::chain::Chain;
use cairn_ledger::verify::DeletionReason;
use cairn_ledger::verify::facts::not_shown;

use super::page::{Cell, Line, Page, cell, rounded_up};
use super::versions::{Dated, HISTORY_FILE, Versions, receipt_file};
use super::{closing, content};
use crate::values::revoked_author_remark;

/// A longer value is cut. The proof of the history has all of it.
const MAX_VALUE_CHARS: usize = 2_000;

/// Writes the report.
pub(super) fn write(chain: &Chain, versions: &Versions, mut page: Page) -> Page {
    let name = &versions.name;
    page.is_restricted = versions
        .listed
        .iter()
        .any(|dated| shows_restricted(&dated.version));
    page.title(
        "账本核对报告：登记事项",
        "Audit report on a name in a register",
    );
    let about = overview(&page, name);
    closing::overview(&mut page, chain, &name.checkpoint, about);
    let warnings = closing::warnings(&page, &name.checkpoint);
    page.boxed(&[summary(&page, versions), warnings].concat());
    write_versions(&mut page, versions);
    closing::certificate(&mut page, &name.checkpoint);
    closing::limits(&mut page, &not_shown::of_name(name), &limits(name));
    write_steps(&mut page, chain, versions);
    page
}

fn shows_restricted(version: &Version) -> bool {
    let is_shown = matches!(
        version.content,
        Content::Present(_) | Content::Deleted(DeletionReason::Given(_))
    );
    !version.is_public && is_shown
}

fn author_name(name: &VerifiedName) -> String {
    name.author_name.clone().unwrap_or_default()
}

fn overview(page: &Page, name: &VerifiedName) -> Vec<(&'static str, &'static str, Cell)> {
    let with_id = |name: String, id: &[u8]| vec![Line::Strong(name), Line::Hash(hex::encode(id))];
    let approver = match &name.approver {
        Some(approver) => with_id(approver.name.clone(), &approver.id),
        None => cell(page.pick(
            "无：该单位的登记不需要批准",
            "none: this author writes without an approval",
        )),
    };
    vec![
        ("名称", "Name", vec![Line::Strong(name.name.clone())]),
        (
            "登记单位",
            "Author",
            with_id(author_name(name), &name.author),
        ),
        ("批准单位", "Approver", approver),
    ]
}

/// The findings. A warning about the author comes before any value.
fn summary(page: &Page, versions: &Versions) -> Vec<String> {
    let name = &versions.name;
    let mut sentences = Vec::new();
    if name.author_revoked {
        let remark = revoked_author_remark();
        sentences.push(page.pick(
            format!("注意：{}。", remark.zh),
            format!("Note: {}.", remark.en),
        ));
    }
    let author = author_name(name);
    let as_of = page.time(name.checkpoint.latest_as_of_ms());
    let Some(latest) = versions.listed.last() else {
        sentences.push(page.pick(
            format!("截至 {as_of}，{author}没有在这个名称下登记过任何内容。这只对完全相同的写法成立。"),
            format!("As of {as_of}, {author} has recorded no value under this name, in this exact spelling."),
        ));
        return sentences;
    };
    let content = &latest.version.content;
    if content.is_deleted() {
        sentences.push(page.pick(
            format!("截至 {as_of}，这个名称已被{author}撤销，以前的内容都不再有效。"),
            format!("As of {as_of}, this name is deleted: {author} has deleted it, and none of its earlier values holds."),
        ));
    }
    let number = latest.version.state.version;
    let total = count(number);
    let by = page.time(rounded_up(latest.certified_by_ms));
    let approval = name.approver.as_ref().map(|approver| {
        page.pick(
            format!("，经{}批准", approver.name),
            format!(", and {} approved it", approver.name),
        )
    });
    let approval = approval.unwrap_or_default();
    sentences.extend([
        page.pick(
            format!("截至 {as_of}，这个名称共有 {total} 个版本。每个版本都含有前一个版本的指纹，所以没有遗漏。"),
            format!(
                "As of {as_of}, this name has {}. Each version contains the hash of the one before it, so none is \
                 missing.",
                many(number, "version")
            ),
        ),
        page.pick(
            format!("最新的是第 {number} 版，由{author}签名{approval}。按成员机构的时钟，它最迟在 {by} 已经记入账本。"),
            format!(
                "The latest is version {number}. {author} signed it{approval}. By the members' clocks, it was \
                 recorded by {by}."
            ),
        ),
    ]);
    sentences.push(match content {
        Content::Deleted(why) => page.labelled(
            page.pick("撤销的理由", "The reason for the deletion"),
            &reason(page, why),
        ),
        _ => page.labelled(page.pick("它的内容", "Its value"), &value(page, content)),
    });
    sentences
}

fn value(page: &Page, content: &Content) -> String {
    match content {
        Content::Present(bytes) => {
            let text = str::from_utf8(bytes).unwrap_or_default();
            let Some((end, _)) = text.char_indices().nth(MAX_VALUE_CHARS) else {
                return content::named_value(page, bytes.to_vec());
            };
            let beginning = content::named_value(page, bytes[..end].to_vec());
            page.pick(
                format!("{beginning}……（全文见 {HISTORY_FILE}）"),
                format!("{beginning}… ({HISTORY_FILE} has the whole value)"),
            )
        }
        Content::Withheld => withheld(page),
        Content::Erased(leaf) => erased(page, *leaf),
        Content::Deleted(why) => page.labelled(
            page.pick("名称被撤销。理由", "The name was deleted. Reason"),
            &reason(page, why),
        ),
    }
}

fn reason(page: &Page, why: &DeletionReason) -> String {
    match why {
        DeletionReason::Given(text) => content::reason(page, text),
        DeletionReason::Withheld => withheld(page),
        DeletionReason::Erased(leaf) => erased(page, *leaf),
    }
}

fn withheld(page: &Page) -> String {
    let text = page.pick(
        "不公开，节点没有提供",
        "withheld: it is restricted, and the node did not show it",
    );
    text.to_owned()
}

fn erased(page: &Page, leaf: u64) -> String {
    page.pick(
        format!("已被位置 {leaf} 的记录清除"),
        format!("erased by the entry at leaf {leaf}"),
    )
}

fn write_versions(page: &mut Page, versions: &Versions) {
    if versions.listed.is_empty() {
        return;
    }
    page.section("记录了什么", "What was recorded");
    page.paragraph(
        "每个版本有两个时间：上面是账本时间，由主持账本的节点设定，没有得到证明；下面是成员机构认证的时间，\
         该版本最迟在那时已经记入账本，这个时间向上取整到秒。每个版本都取代它的前一个版本。",
        "Each version has two times. The first is the ledger time, which the leading node sets, and which is not \
         proven. The second is when members certified the version, rounded up to the second: it was recorded by \
         then. Each version replaces the one before it.",
    );
    let all = &versions.name.versions;
    let omitted = all.len() - versions.listed.len();
    if omitted > 0 {
        let [listed, total] = [versions.listed.len(), all.len()].map(|number| count(number as u64));
        page.boxed(&[page.pick(
            format!("下表只列出 {total} 个版本中最新的 {listed} 个。{HISTORY_FILE} 含有全部版本。"),
            format!(
                "Only the newest {listed} of {total} versions are listed. {HISTORY_FILE} has all."
            ),
        )]);
    }
    let mut rows = Vec::new();
    for (index, dated) in (omitted..).zip(&versions.listed) {
        let previous = all[..index].last();
        rows.push(row(page, &versions.name, dated, previous));
    }
    let header = [
        ("版本", "Version"),
        ("账本时间、认证时间", "Ledger time, certified by"),
        ("内容", "Value"),
        ("签名单位", "Signed by"),
    ];
    page.table(&header, &rows);
}

fn row(page: &Page, name: &VerifiedName, dated: &Dated, previous: Option<&Version>) -> Vec<Cell> {
    let version = &dated.version;
    let state = &version.state;
    let mut what = vec![Line::Strong(value(page, &version.content))];
    if shows_restricted(version) {
        what.push(Line::Text(page.pick("不公开", "Restricted").to_owned()));
    }
    if state.count > 1 {
        let writes = count(state.count.into());
        what.push(Line::Text(page.pick(
            format!("属于一项登记事务，其中 {writes} 项内容同时生效"),
            format!("One of {writes} writes of a transaction, which took effect together"),
        )));
    }
    let references = [
        (page.pick("位置", "Leaf"), state.leaf_index.to_string()),
        ("ID", hex::encode(&state.entry_id)),
        (page.pick("证明", "Proof"), receipt_file(state.version)),
    ];
    what.extend(references.map(|(label, text)| Line::Hash(page.labelled(label, &text))));

    let mut signers = vec![Line::Name(author_name(name))];
    signers.extend(key(
        page,
        &version.signed_by,
        previous.map(|previous| &previous.signed_by[..]),
    ));
    if let (Some(approver), Some(approved_by)) = (&name.approver, &version.approved_by) {
        signers.push(Line::Name(
            page.labelled(page.pick("批准", "Approved"), &approver.name),
        ));
        signers.extend(key(
            page,
            approved_by,
            previous.and_then(|previous| previous.approved_by.as_deref()),
        ));
    }
    let times = [state.timestamp_ms, rounded_up(dated.certified_by_ms)];
    vec![
        cell(state.version),
        times.map(Line::Time).into(),
        what,
        signers,
    ]
}

/// The key of a signature, with a remark if the version before was signed with another one.
fn key(page: &Page, key: &[u8], previous: Option<&[u8]>) -> Vec<Line> {
    let mut lines = vec![Line::Hash(
        page.labelled(page.pick("密钥", "Key"), &hex::encode(key)),
    )];
    if previous.is_some_and(|previous| previous != key) {
        let remark = page.pick(
            "密钥与前一个版本的不同",
            "Another key than in the version before",
        );
        lines.push(Line::Strong(remark.to_owned()));
    }
    lines
}

fn limits(name: &VerifiedName) -> Vec<(&'static str, &'static str)> {
    let mut limits = vec![
        (
            "没有被拒绝的登记：这里只列出生效的版本",
            "that no write to this name was rejected: only versions that took effect are listed",
        ),
        (
            "其他单位在同一名称下没有登记：每个单位各有自己的登记簿",
            "what other authors have recorded under the same name: each author has its own register",
        ),
    ];
    if name.latest().is_some() {
        limits.push((
            "某个版本在认证时间之前还没有记入账本：认证时间只是最迟的时间",
            "that a version was not recorded earlier than its certified time, which is only an upper bound",
        ));
    }
    limits
}

fn write_steps(page: &mut Page, chain: &Chain, versions: &Versions) {
    let name = &versions.name;
    closing::begin_steps(page, chain);
    let mut verify = vec![format!("cairn proof verify {HISTORY_FILE}")];
    let latest = name
        .latest()
        .map(|latest| receipt_file(latest.state.version));
    verify.extend(latest.map(|file| format!("cairn proof verify {file}")));
    page.step(
        &format!(
            "2. 验证本报告所附的证明，这一步不用节点。证明在报告旁边的目录里，目录名是报告的文件名加上 .proofs。\
             {HISTORY_FILE} 证明有哪些版本，以及它们的内容、签名单位和位置；其他文件各证明一个位置上的记录的认证时间。"
        ),
        &format!(
            "2. Verify the proofs that come with this report. This needs no node. They are in a directory with the \
             report's file name and the ending .proofs. {HISTORY_FILE} proves which versions exist, with their values, \
             signers and leaves. Each other file proves the certified time of one leaf."
        ),
        &verify,
    );
    let allow_revoked = if name.author_revoked {
        " --allow-revoked"
    } else {
        ""
    };
    page.step(
        "3. 向节点查询此后有没有新的版本。",
        "3. Query a node for versions that were recorded since.",
        &[
            format!("cairn kv history{allow_revoked} \\"),
            format!("  --author {} \\", hex::encode(&name.author)),
            format!("  -- {}", closing::shell_word(&name.name)),
        ],
    );
    closing::end_steps(page, &name.checkpoint, 4);
}
