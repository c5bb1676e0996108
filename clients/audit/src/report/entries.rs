//! The report on the entries of a period, of an office, or about a document.

use bytes::Bytes;
use cairn_client::author_search::AuthorKey;
use cairn_client::submit::reject_reason;
use cairn_client::terms;
use cairn_client::text::{count, entries, timestamp};
use cairn_ledger::chain::Chain;
use cairn_ledger::engine::kinds;
use cairn_ledger::verify::facts::not_shown;
use cairn_proto::v1::EntryKind;

use super::findings::{About, Findings, Listed, Total};
use super::page::{Cell, Line, Page, cell, rounded_up};
use super::{closing, content};
use crate::search::Signer;
use crate::short_ids::ShortIds;

impl Listed {
    fn row(&self, page: &mut Page, short_ids: &ShortIds) -> Vec<Cell> {
        let (found, kind) = (&self.found, self.found.envelope.kind());
        let mut what = vec![Line::Strong(page.term(terms::kind(kind)))];
        let position = match found.outcome {
            Ok(leaf) => Line::Text(count(leaf)),
            Err(reason) => {
                let why = page.term(terms::reject_reason(reason));
                let label = page.pick("被拒绝", "Rejected");
                what.push(Line::Strong(page.labelled(label, &why)));
                what.push(Line::Hash(reject_reason(reason).to_owned()));
                Line::Text("—".to_owned())
            }
        };
        if let Some(values) = &self.values {
            what.extend(content::standing(page, values));
        }
        match (&self.values, &found.body, kinds::of(kind)) {
            (Some(values), ..) if kind == EntryKind::Transaction => {
                what.extend(content::writes(page, values));
            }
            (_, Some(body), Some(kind)) => {
                let lines = content::lines(page, (kind.body)(), body);
                page.is_restricted |= self.is_secret && !lines.is_empty();
                what.extend(lines);
            }
            _ => what.extend(cell(page.pick(
                "节点没有提供内容：它不公开，或已清除。",
                "The node did not show the content: it is restricted, or was erased.",
            ))),
        }
        if !found.envelope.subject.is_empty() {
            let subject = hex::encode(&found.envelope.subject);
            what.push(Line::Hash(
                page.labelled(page.pick("对象", "Subject"), &subject),
            ));
        }
        what.push(Line::Hash(page.labelled("ID", &found.id.to_string())));
        let name = |signer: &Signer| match short_ids.get(signer) {
            Some(id) => format!(
                "{} ({}, {id})",
                signer.name,
                page.term(terms::role(signer.role))
            ),
            None => signer.name.clone(),
        };
        let approved = found.approvers.iter().map(|approver| {
            Line::Name(page.labelled(page.pick("批准", "Approved"), &name(approver)))
        });
        let author = [Line::Name(name(&found.author))];
        let times = [found.timestamp_ms, rounded_up(found.certified_by_ms)];
        let signers = author.into_iter().chain(approved).collect();
        vec![vec![position], times.map(Line::Time).into(), what, signers]
    }
}

impl Findings<'_> {
    /// Writes the report.
    pub(crate) fn write(&self, chain: &Chain, mut page: Page) -> Page {
        let about = self.heading(&mut page);
        closing::overview(&mut page, chain, &self.checkpoint, about);
        let warnings = closing::warnings(&page, &self.checkpoint);
        page.boxed(&[self.summary(&page), warnings].concat());
        if !matches!(self.about, About::Document(_)) {
            self.write_totals(&mut page);
        }
        self.write_entries(&mut page);
        closing::certificate(&mut page, &self.checkpoint);
        closing::limits(&mut page, &not_shown::of_checkpoint(), &self.limits());
        self.write_steps(&mut page, chain);
        page
    }

    /// Writes the title, and returns the first rows of the overview.
    fn heading(&self, page: &mut Page) -> Vec<(&'static str, &'static str, Cell)> {
        let since = match self.period.0 {
            0 => page
                .pick("账本建立", "the beginning of the ledger")
                .to_owned(),
            since_ms => page.time(since_ms),
        };
        let period = match self.period.1.map(|to_ms| page.time(to_ms)) {
            Some(to) => page.pick(
                format!("自 {since} 起，至 {to} 之前"),
                format!("from {since} to before {to}"),
            ),
            None => page.pick(format!("自 {since} 起"), format!("from {since} on")),
        };
        let period = ("期间（账本时间）", "Period, in ledger time", cell(period));
        match self.about {
            About::Period => {
                page.title("账本核对报告：期间", "Audit report on a period");
                vec![period]
            }
            About::Office(named) => {
                page.title("账本核对报告：单位", "Audit report on an office");
                let authors = self.office.iter().flat_map(|(id, name)| {
                    [Line::Strong(name.clone()), Line::Hash(hex::encode(id))]
                });
                let office = match named {
                    AuthorKey::Name(name) if self.office.is_empty() => cell(name),
                    _ => authors.collect(),
                };
                vec![("单位", "Office", office), period]
            }
            About::Document(hash) => {
                page.title("账本核对报告：文件", "Audit report on a document");
                let hash = vec![Line::Hash(hash.to_string())];
                vec![(
                    "文件的指纹（BLAKE3）",
                    "Hash of the document (BLAKE3)",
                    hash,
                )]
            }
        }
    }

    /// The findings, in a few sentences.
    fn summary(&self, page: &Page) -> Vec<String> {
        let Total { accepted, rejected } = self.total();
        let ([zh_accepted, zh_rejected], en) = ([accepted, rejected].map(count), entries(accepted));
        let finding = match self.about {
            About::Period => page.pick(
                format!("在这一期间，账本记入了 {zh_accepted} 条记录，另有 {zh_rejected} 条被账本的规则拒绝。"),
                format!("In this period, the ledger accepted {en}, and its rules rejected {zh_rejected}."),
            ),
            About::Office(_) => page.pick(
                format!("在这一期间，该单位提交或批准的记录中，有 {zh_accepted} 条记入账本，另有 {zh_rejected} 条被账本的规则拒绝。"),
                format!(
                    "In this period, the ledger accepted {en} that the office wrote or approved, and its \
                     rules rejected {zh_rejected}."
                ),
            ),
            About::Document(_) => self.document_finding(page, accepted),
        };
        let complete = page.pick(
            "已逐个核对有关的区块：节点没有遗漏或改动任何一条记入账本的记录。",
            "All blocks in question were verified: the node has not left out or changed any accepted entry.",
        );
        let mut all = vec![finding, complete.to_owned()];
        if (self.period.1).is_some_and(|to_ms| to_ms > self.checkpoint.latest_as_of_ms()) {
            let open = page.pick(
                "核对时这一期间还没有结束，此后可能还有记录。",
                "The period had not ended when it was checked, so further entries may follow.",
            );
            all.push(open.to_owned());
        }
        all
    }

    fn document_finding(&self, page: &Page, accepted: u64) -> String {
        let mut listed = self.listed.iter().map(|listed| &listed.found);
        let Some(record) = listed.find(|found| found.outcome.is_ok()) else {
            let finding = match accepted {
                0 => page.pick(
                    "账本上没有这份文件的存证。文件哪怕只改动一个字节，指纹也会不同。",
                    "The ledger has no record of this document. A copy that differs in one byte has another hash.",
                ),
                _ => page.pick("账本上有这份文件的存证。", "The ledger has a record of this document."),
            };
            return finding.to_owned();
        };
        let (name, by) = (
            &record.author.name,
            page.time(rounded_up(record.certified_by_ms)),
        );
        page.pick(
            format!("{name}把这份文件的指纹记入了账本。按成员机构的时钟，这份文件最迟在 {by} 已经存在，此后没有改动。"),
            format!(
                "{name} recorded this document. By the members' clocks, it existed in exactly this form by {by}."
            ),
        )
    }

    fn write_totals(&self, page: &mut Page) {
        if self.totals.is_empty() {
            return;
        }
        page.section("汇总", "Totals");
        let rows = self.totals.iter().map(|((name, id, kind), total)| {
            vec![
                vec![Line::Text(name.clone()), Line::Hash(hex::encode(id))],
                cell(page.term(terms::kind(*kind))),
                cell(count(total.accepted)),
                cell(count(total.rejected)),
            ]
        });
        let mut rows: Vec<_> = rows.collect();
        // An author is named only in its first row.
        let ids: Vec<&Bytes> = self.totals.keys().map(|(_, id, _)| id).collect();
        for (row, pair) in rows.iter_mut().skip(1).zip(ids.windows(2)) {
            if pair[0] == pair[1] {
                row[0].clear();
            }
        }
        let header = [
            ("提交单位", "Author"),
            ("种类", "Kind"),
            ("记入", "Accepted"),
            ("被拒绝", "Rejected"),
        ];
        page.table(&header, &rows);
    }

    fn write_entries(&self, page: &mut Page) {
        let (found, listed) = self.counts();
        if found == 0 {
            return;
        }
        page.section("记录了什么", "What was recorded");
        page.paragraph(
            "每条记录有两个时间：上面是账本时间，由主持账本的节点设定；下面是成员机构认证的时间，记录最迟在那时已经存在。\
             内容只摘录文字和数字。对象是有关的摇号、赋码决定或单位的 ID，或文件的指纹。",
            "Each entry has two times. The first is the ledger time, which the leading node sets. The second is \
             when members certified it: it existed by then. Of its content, only texts and numbers are shown. Its \
             subject is the id of a lottery, an order or an author, or the hash of a document.",
        );
        if listed < found {
            let [found, listed] = [found, listed].map(count);
            page.boxed(&[page.pick(
                format!(
                    "下表只列出 {found} 条记录中的前 {listed} 条。下面第 2 步的命令可以列出全部。"
                ),
                format!(
                    "Only the first {listed} of {found} entries are listed. Step 2 below lists all."
                ),
            )]);
        }
        let short_ids =
            ShortIds::among(self.listed.iter().flat_map(|listed| listed.found.signers()));
        let rows = Vec::from_iter(
            self.listed
                .iter()
                .map(|listed| listed.row(page, &short_ids)),
        );
        let header = [
            ("位置", "Leaf"),
            ("账本时间、认证时间", "Ledger time, certified by"),
            ("内容", "Content"),
            ("签名单位", "Signed by"),
        ];
        page.table(&header, &rows);
    }

    fn limits(&self) -> Vec<(&'static str, &'static str)> {
        let attempts = (
            "没有其他未成功的提交：例如缺少批准的记录不会留在账本上",
            "that there were no other attempts: an entry that lacks an approval, for example, leaves no trace",
        );
        let approvals = (
            "被拒绝的记录没有其他批准单位：节点可以隐去这种记录上的批准",
            "that nobody else approved a rejected entry: a node can leave out approvals of such entries",
        );
        let document = (
            "文件由谁制作，或它在记入账本之前不存在",
            "who made the document, or that it did not exist earlier",
        );
        let repeated = (
            "此后没有人再次提交这份文件：被拒绝的重复提交不在查找之列",
            "that nobody tried to record it again: rejected repetitions were not searched for",
        );
        match self.about {
            About::Document(_) => vec![document, repeated],
            _ => vec![attempts, approvals],
        }
    }

    fn write_steps(&self, page: &mut Page, chain: &Chain) {
        closing::begin_steps(page, chain);
        // One flag on each line, so that none is broken on paper.
        let mut list = vec!["cairn entry list --rejected".to_owned()];
        let mut verify = "cairn proof verify entry.proof".to_owned();
        match self.about {
            About::Period => {}
            About::Office(AuthorKey::Id(id)) => list.push(format!("--signer {id}")),
            About::Office(AuthorKey::Name(name)) => {
                list.push(format!("--signer={}", closing::shell_word(name)));
            }
            About::Document(hash) => {
                list.push(format!("--kind evidence --subject {hash}"));
                verify += " --file DOCUMENT";
            }
        }
        if self.filter.since_ms > 0 {
            list.push(format!("--since {}", timestamp(self.filter.since_ms)));
        }
        // With this end, the command gives the same list when the ledger has grown.
        let end_ms = self.checkpoint.header().timestamp_ms.saturating_add(1);
        let end_ms = self.filter.to_ms.map_or(end_ms, |to_ms| to_ms.min(end_ms));
        let end_ms = end_ms.max(self.filter.since_ms.saturating_add(1));
        list.push(format!("--to {}", timestamp(end_ms)));
        let (found, list) = (self.counts().0, list.join(" \\\n  "));
        let lines: Vec<String> = list.lines().map(str::to_owned).collect();
        page.step(
            &format!("2. 重新列出这些记录。结果应为 {} 条。", count(found)),
            &format!(
                "2. List the entries again. The result must have {}.",
                entries(found)
            ),
            &lines,
        );
        page.step(
            "3. 把 LEAF 换成一条记录的位置，取得它的证明。这个文件以后不用节点也能验证。",
            "3. Get the proof of an entry, with its leaf in place of LEAF. The file can be verified later, without \
             a node.",
            &["cairn proof get entry LEAF --out entry.proof".to_owned(), verify],
        );
        closing::end_steps(page, &self.checkpoint, 4);
    }
}
