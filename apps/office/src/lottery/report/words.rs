//! Terms of the report, in Chinese and English. Names are from the table of [`terms`].

use cairn_client::language::Bilingual;
use cairn_client::terms;
use cairn_proto::v1::{LotteryStage, Role, RulingDecision};

/// The stage of a lottery.
pub(crate) fn stage(stage: LotteryStage) -> Bilingual {
    terms::stage(stage).into()
}

/// The role of an institution.
pub(crate) fn role(role: Role) -> Bilingual {
    terms::role(role).into()
}

/// The decision about an objection.
pub(crate) fn decision(decision: RulingDecision) -> Bilingual {
    terms::decision(decision).into()
}

/// Yes or no.
pub(crate) fn yes(holds: bool) -> Bilingual {
    match holds {
        true => Bilingual::new("是", "yes"),
        false => Bilingual::new("否", "no"),
    }
}

/// A duration in its largest whole unit.
pub(crate) fn duration(ms: u64) -> Bilingual {
    let units = [
        (86_400_000, "天", "days"),
        (3_600_000, "小时", "hours"),
        (60_000, "分钟", "minutes"),
        (1_000, "秒", "seconds"),
    ];
    let whole = units
        .iter()
        .find(|(unit, _, _)| ms >= *unit && ms.is_multiple_of(*unit));
    let (number, zh, en) = whole.map_or((ms, "毫秒", "milliseconds"), |(unit, zh, en)| {
        (ms / unit, *zh, *en)
    });
    Bilingual::new(format!("{number} {zh}"), format!("{number} {en}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_are_told_in_their_largest_whole_unit() {
        let texts: Vec<String> = [7 * 86_400_000, 90_000, 1_500, 0]
            .map(|ms| duration(ms).en)
            .to_vec();
        assert_eq!(
            texts,
            [
                "7 days",
                "90 seconds",
                "1500 milliseconds",
                "0 milliseconds"
            ]
        );
        assert_eq!(duration(600_000).zh, "10 分钟");
    }
}
