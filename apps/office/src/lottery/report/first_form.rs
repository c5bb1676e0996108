//! The words of the first form of the report, which notaries have sealed. Never change them.
//! The reports of the second release of 0.1.0 have this form.
//!
//! A sealed report must come out of its record again, byte for byte. The sections are written once, in
//! today's terms, and this module turns their Chinese back. What the first form lacks, the sections
//! leave out themselves.

use cairn_client::language::Bilingual;
use cairn_proto::v1::{LotteryStage, Role, RulingDecision};

/// The newest edition of the rules that the first form knows.
pub(crate) const LAST_EDITION: u32 = 4;

/// Today's words, and those of the first form. The first row that matches counts, so phrases come before
/// the words in them. A row with equal sides keeps a phrase that the first form had, too.
const WORDS: [(&str, &str); 25] = [
    ("同一摇号 ID 及", "同一抽签编号及"),
    ("摇号 ID", "抽签编号"),
    ("摇号", "抽签"),
    ("候补名单", "候补名单"),
    ("的名单。", "的名单。"),
    ("名单见后页", "名单见后页"),
    ("名单", "名册"),
    ("选房顺序", "选择顺序"),
    ("锁定", "冻结"),
    ("移除", "删除"),
    ("加密指纹", "加盐承诺"),
    ("指纹", "哈希"),
    ("登记单位", "登记方"),
    ("公布单位", "公布方"),
    ("向公证处和", "向公证处和"),
    ("公证处", "公证机构"),
    ("是否已领取", "是否已领取"),
    ("领取期限", "兑付期"),
    ("领取", "兑付"),
    ("认证", "会签"),
    ("异议及其处理", "异议与裁定"),
    ("未处理", "未裁定"),
    ("不得决定", "不得裁定"),
    ("异议处理决定", "裁定"),
    ("提交随机数", "提交种子"),
];

/// A Chinese text of this program, as the first form has it. Never pass text from a ledger.
pub(crate) fn chinese(mut text: &str) -> String {
    let mut first = String::with_capacity(text.len());
    while let Some(next) = text.chars().next() {
        let same = &text[..next.len_utf8()];
        let found = WORDS.iter().find(|(today, _)| text.starts_with(today));
        let (today, then) = found.copied().unwrap_or((same, same));
        first.push_str(then);
        text = &text[today.len()..];
    }
    first
}

/// The stage of a lottery.
pub(crate) fn stage(stage: LotteryStage) -> Bilingual {
    match stage {
        LotteryStage::Unspecified => Bilingual::new("未知", "unknown"),
        LotteryStage::Open => Bilingual::new("登记中", "open: rows are registered"),
        LotteryStage::Frozen => Bilingual::new("名册已冻结", "frozen: no rows can be added"),
        LotteryStage::Contributing => Bilingual::new("提交种子中", "contributing to the seed"),
        LotteryStage::Drawing => Bilingual::new("已抽签，公布中", "drawn, being published"),
        LotteryStage::Complete => Bilingual::new("已全部公布", "complete: all is published"),
        LotteryStage::Certified => Bilingual::new("已公证", "certified by the notary"),
        LotteryStage::Voided => Bilingual::new("已作废", "voided"),
    }
}

/// The role of an institution.
pub(crate) fn role(role: Role) -> Bilingual {
    match role {
        Role::Unspecified => Bilingual::new("无", "no role"),
        Role::Notary => Bilingual::new("公证机构", "notary"),
        Role::Government => Bilingual::new("政府部门", "government"),
        Role::Institute => Bilingual::new("研究机构", "institute"),
        Role::Organiser => Bilingual::new("主办方", "organiser"),
        Role::Registrar => Bilingual::new("登记方", "registrar"),
        Role::Authority => Bilingual::new("主管机关", "authority"),
        Role::Health => Bilingual::new("卫生部门", "health"),
        Role::PointOfSale => Bilingual::new("销售点", "point of sale"),
    }
}

/// The decision about an objection.
pub(crate) fn decision(decision: RulingDecision) -> Bilingual {
    match decision {
        RulingDecision::Unspecified => Bilingual::new("待裁定", "waits for a ruling"),
        RulingDecision::Dismissed => Bilingual::new("驳回", "dismissed"),
        RulingDecision::Upheld => Bilingual::new("成立", "upheld"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_row_is_hidden_by_an_earlier_one() {
        for (today, then) in WORDS {
            assert_eq!(chinese(today), then);
        }
        assert_eq!(chinese("名单已锁定，候补名单"), "名册已冻结，候补名单");
    }
}
