//! The parts that all reports have: the ledger at the top, and at the end the certificate, the limits of the
//! proof, and the steps with which an expert repeats the check.

use cairn_client::text::count;
use cairn_client::{age, system, terms};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::verify::facts::NotShown;

use super::page::{Cell, Line, Page, cell};

/// The table at the top: what the report is `about`, and on which ledger.
pub(crate) fn overview(
    page: &mut Page,
    chain: &Chain,
    checkpoint: &CertifiedCheckpoint,
    about: Vec<(&str, &str, Cell)>,
) {
    let height = count(checkpoint.header().height);
    let as_of = page.time(checkpoint.latest_as_of_ms());
    let until = page.pick(
        format!("第 {height} 个区块；到 {as_of} 为止，它是最新的区块"),
        format!("block {height}, which was the newest one at {as_of}"),
    );
    let ledger = [
        ("账本", "Ledger", cell(&chain.genesis.name)),
        (
            "账本编号",
            "Chain id",
            vec![Line::Hash(chain.id.to_string())],
        ),
        ("核对至", "Checked up to", cell(until)),
        ("时区", "Time zone", cell(page.zone())),
    ];
    page.facts(&[about, ledger.into()].concat());
}

/// What a reader must know with the findings.
pub(crate) fn warnings(page: &Page, checkpoint: &CertifiedCheckpoint) -> Vec<String> {
    let as_of_ms = checkpoint.latest_as_of_ms();
    let (mut all, as_of) = (Vec::new(), page.time(as_of_ms));
    if age::is_old(as_of_ms, system::now_ms()) {
        all.push(page.pick(
            format!("注意：节点没有最新的认证，{as_of} 之后的情况不明。"),
            format!(
                "Note: no node had a recent certificate. What happened after {as_of} is unknown."
            ),
        ));
    }
    if checkpoint.detect_only() || checkpoint.members_detect_only() {
        let warning = page.pick(
            "注意：按这个账本现在或以前的签名规则，一家机构就能使另一份账本得到认证。",
            "Note: under a present or earlier policy of this ledger, one institution alone could get \
             another history certified.",
        );
        all.push(warning.to_owned());
    }
    all
}

/// Who certified the state that the report rests on.
pub(crate) fn certificate(page: &mut Page, checkpoint: &CertifiedCheckpoint) {
    page.section("成员机构的认证", "Certificate of the members");
    let height = count(checkpoint.header().height);
    page.paragraph(
        &format!("下列成员机构为第 {height} 个区块签了名。每个区块都含有前一个区块的指纹，所以这些签名也涵盖此前的全部记录。"),
        &format!(
            "These members signed block {height}. Each block contains the hash of the one before it, so their \
             signatures also cover all earlier entries."
        ),
    );
    let signers = checkpoint.signers().zip(checkpoint.to_proto().cosignatures);
    let rows = signers.map(|(member, cosignature)| {
        vec![
            cell(&member.institution),
            cell(page.term(terms::role(member.role()))),
            vec![Line::Time(cosignature.cosigned_at_ms)],
        ]
    });
    let rows: Vec<_> = rows.collect();
    let header = [
        ("成员机构", "Member"),
        ("角色", "Role"),
        ("签名时间（该机构的时钟）", "Signed at, by its clock"),
    ];
    page.table(&header, &rows);
    let hash = vec![Line::Hash(checkpoint.header_hash().to_string())];
    page.facts(&[("区块的指纹", "Hash of the block", hash)]);
}

/// What no certificate proves, and what this kind of report does not, in Chinese and in English.
pub(crate) fn limits(page: &mut Page, not_shown: &[NotShown], own: &[(&str, &str)]) {
    page.section("本报告不能证明什么", "What this report does not prove");
    let shared = not_shown.iter().map(|one| terms::CAVEAT.name(one.key()));
    let shared = shared.map(|both| both.in_language(page.language).to_owned());
    let of_reports = [
        (
            "是哪个人使用了单位的密钥：签名只能证明用的是这把密钥",
            "which person used an author's key: a signature shows only the key",
        ),
        (
            "成员机构正确执行了账本的规则：这要从头重算账本，见下面最后一步",
            "that the members applied the ledger's rules correctly: a replay shows that, see the last step below",
        ),
    ];
    let own = own.iter().chain(&of_reports);
    let own = own.map(|(zh, en)| page.pick(zh, en).to_string());
    // Without these words, each Chinese clause would read as a claim.
    let begin = page.pick("不能证明", "");
    let items: Vec<String> = shared.chain(own).map(|it| format!("{begin}{it}")).collect();
    page.list(&items);
}

/// The first step of an expert.
pub(crate) fn begin_steps(page: &mut Page, chain: &Chain) {
    page.section("专家如何重新核对", "How an expert repeats the check");
    page.step(
        "1. 向成员机构索取账本编号，核对它与下面的相同，不要只凭本报告。再把 HOST:PORT 换成任何一个节点的地址：节点的回答都会得到验证。",
        "1. Get the chain id from the members, not from this report, and compare it with the one below. Replace \
         HOST:PORT by the address of any node: all its answers are verified.",
        &[
            format!("export CAIRN_CHAIN_ID={}", chain.id),
            "export CAIRN_NODE=HOST:PORT".to_owned(),
        ],
    );
}

/// The last step of an expert, which has this number.
pub(crate) fn end_steps(page: &mut Page, checkpoint: &CertifiedCheckpoint, number: u32) {
    page.step(
        &format!("{number}. 按账本的规则从头重算全部区块。这一步需要节点的审计端口和客户端证书。"),
        &format!(
            "{number}. Compute all blocks again with the ledger's rules. This needs the auditors' listener of a \
             node, and a client certificate."
        ),
        &[format!("cairn audit replay --until {}", checkpoint.header().height)],
    );
}

/// A text as one word of a shell command.
pub(crate) fn shell_word(text: &str) -> String {
    format!("'{}'", text.replace('\'', "'\\''"))
}
