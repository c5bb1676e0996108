//! The ledger's facts about a lottery, as sentences in Chinese and English.
//!
//! Commands, the report and the desk say the same, because all take their sentences from here. Nothing
//! is derived here: see `cairn_ledger::apps::lottery::facts`. English sentences are clauses without a final
//! stop, as in the tables of a command.

use std::collections::BTreeMap;

use cairn_client::language::Bilingual;
use cairn_client::terms;
use cairn_client::text::{count, ledger_time, many, timestamp};
use cairn_ledger::apps::lottery::caveat::Caveat;
use cairn_ledger::apps::lottery::choices::{ChoiceHistory, Hearing, Replacement, Source};
use cairn_ledger::apps::lottery::facts::{LotteryFacts, Voided};
use cairn_ledger::apps::lottery::influence::{Influence, Party, SeedSource};
use cairn_ledger::apps::lottery::others::{OtherDraw, OtherDraws};
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::apps::lottery::schedule::{self, Opener};
use cairn_ledger::encoding::visible;
use cairn_proto::v1;

use super::likeness::likeness;

/// Beijing's offset from UTC in milliseconds.
pub(super) const BEIJING_MS: u64 = 8 * 3_600_000;

/// What somebody has to know before relying on the result. Nothing if no institution could choose it,
/// and it is the first attempt of the organiser's only draw.
pub fn warnings(facts: &LotteryFacts) -> Vec<Bilingual> {
    let mut warnings = Vec::new();
    if !facts.voided.is_empty() {
        warnings.push(attempt(facts));
    }
    // The result of a test draw is of use to nobody.
    if !facts.is_test_draw {
        if facts.influence.source != SeedSource::PublicBeacon {
            warnings.push(influence(&facts.influence));
        }
        warnings.extend(others(&facts.others));
    }
    warnings
}

/// Which attempt it is, and which ones were voided.
pub fn attempt(facts: &LotteryFacts) -> Bilingual {
    let number = facts.attempt;
    let this = Bilingual::new(
        format!("这是第 {number} 次摇号。"),
        format!("this is attempt {number}"),
    );
    joined(
        std::iter::once(this).chain(facts.voided.iter().map(voided)),
        "",
        "; ",
    )
}

fn voided(voided: &Voided) -> Bilingual {
    let number = voided.attempt;
    let (zh, en) = match voided.was_drawn {
        Some(true) => ("在摇出结果后", " after it was drawn"),
        Some(false) => ("在摇出结果前", " before it was drawn"),
        None => ("", ""),
    };
    let why = voided.reason.as_ref().map_or_else(nothing, |reason| {
        Bilingual::new(format!("，理由：{reason}"), format!(": {reason}"))
    });
    Bilingual::new(
        format!("第 {number} 次已{zh}作废{}。", why.zh),
        format!("attempt {number} was voided{en}{}", why.en),
    )
}

/// Who together could have chosen the result, and who can know it first.
pub fn influence(influence: &Influence) -> Bilingual {
    let parties: Vec<String> = influence.could_choose.iter().map(party).collect();
    let first = match influence.source {
        SeedSource::Closed => "最后提交随机数的单位",
        _ => "持有随机数来源密钥的人",
    };
    let zh = match &parties[..] {
        [] => "种子最后由公共随机数决定，任何单位都不能预知或挑选结果。".to_owned(),
        [only] => format!("{only}一家就能挑选结果；{first}可以最先知道结果。"),
        _ => format!(
            "{}联手就能挑选结果；{first}可以最先知道结果。",
            parties.join("、")
        ),
    };
    Bilingual::new(zh, influence.to_string())
}

/// Like [`influence`], for a lottery that is being opened, and has no result yet.
pub fn future_influence(of: &Influence) -> Bilingual {
    let mut text = influence(of);
    let parties: Vec<String> = of.could_choose.iter().map(Party::to_string).collect();
    let who = match &parties[..] {
        [] => return text,
        [only] => format!("{only} alone"),
        [others @ .., last] => format!("{} and {last} together", others.join(", ")),
    };
    let first = match of.source {
        SeedSource::Closed => "the last contributor",
        _ => "the holder of the beacon's key",
    };
    text.en = format!("{who} could choose the result; {first} can know it first");
    text
}

fn party(party: &Party) -> String {
    let name = party.name().map(str::to_owned);
    name.unwrap_or_else(|| terms::PARTY.name(party.key()).zh)
}

/// The organiser's other draws. None if there is none, or that is unknown.
pub fn others(others: &OtherDraws) -> Option<Bilingual> {
    let (all, Bilingual { zh, en }) = listed_others(others)?;
    let lotteries = match all {
        1 => "1 other real lottery that ran at the same time or is".to_owned(),
        _ => format!(
            "{} other real lotteries that ran at the same time or are",
            count(all)
        ),
    };
    Some(Bilingual::new(
        format!(
            "主办方另有 {} 场正式摇号同时进行，或未经公证处确认：{zh}。如果它们为同一件事而摇，\
             就可能有人在几个结果中作了挑选。",
            count(all)
        ),
        format!(
            "the organiser has {lotteries} not certified; if one is for the same event, somebody may have \
             picked the better result:\n{en}"
        ),
    ))
}

/// Whether other draws deserve a warning, and not only a mention: one has a result that no notary has certified, or
/// is not named.
pub fn are_suspicious(others: &OtherDraws) -> bool {
    let named = others.draws();
    named.iter().any(|it| it.is_uncertified) || others.count() > Some(named.len() as u64)
}

/// The number of the other draws, and their list.
pub(super) fn listed_others(others: &OtherDraws) -> Option<(u64, Bilingual)> {
    let all = others.count().filter(|all| *all > 0)?;
    let unnamed = all.saturating_sub(others.draws().len() as u64);
    let unnamed = (unnamed > 0).then(|| {
        let more = count(unnamed);
        Bilingual::new(format!("另有 {more} 场"), format!("and {more} more"))
    });
    let named = others.draws().iter().map(other_draw);
    Some((all, joined(named.chain(unnamed), "；", "\n")))
}

fn other_draw(draw: &OtherDraw) -> Bilingual {
    let (id, title) = (draw.id, &draw.title);
    let (zh, en) = match draw.is_uncertified && !draw.is_drawn {
        false => ("", ""),
        true => (
            "，只差种子的最后一部分",
            ", which lacks only the last part of its seed",
        ),
    };
    Bilingual::new(
        format!("“{title}”（摇号 ID {id}{zh}）"),
        format!("{id} \"{title}\"{en}"),
    )
}

/// The exact length of a period, in its largest whole unit.
pub(super) fn period(ms: u64) -> Bilingual {
    let units = [
        (86_400_000, "天", "day"),
        (3_600_000, "小时", "hour"),
        (60_000, "分钟", "minute"),
        (1_000, "秒", "second"),
    ];
    let whole = units
        .into_iter()
        .find(|(unit, ..)| ms.is_multiple_of(*unit));
    let (unit, zh, en) = whole.unwrap_or((1, "毫秒", "millisecond"));
    Bilingual::new(format!("{} {zh}", count(ms / unit)), many(ms / unit, en))
}

/// When contributors have to act, for commands. None once that is over.
pub fn window(lottery: &v1::LotteryState, now_ms: u64) -> Option<String> {
    let window = schedule::window(lottery, now_ms)?;
    let (from, until) = (
        weekday_and_time(window.from_ms),
        weekday_and_time(window.until_ms),
    );
    Some(match window.after {
        None => format!("from {from} to {until}"),
        Some(Opener::Freeze) => format!("from {from} to {until}, if the roster is frozen now"),
        Some(Opener::Dice) => format!(
            "for {} after the notary has recorded the digits, which is possible from {from} at the earliest",
            period(window.until_ms - window.from_ms).en
        ),
    })
}

fn weekday_and_time(ms: u64) -> String {
    // 1 January 1970 was a Thursday.
    const DAYS: [&str; 7] = [
        "Thursday",
        "Friday",
        "Saturday",
        "Sunday",
        "Monday",
        "Tuesday",
        "Wednesday",
    ];
    let day = DAYS[usize::try_from(ms / 86_400_000 % 7).unwrap_or_default()];
    format!("{day} {}", timestamp(ms))
}

/// Who has let the window for contributions pass. None if nobody has.
pub fn absentees(lottery: &v1::LotteryState, now_ms: u64) -> Option<Bilingual> {
    let absent = schedule::absentees(lottery, now_ms).into_iter();
    let absent: Vec<&str> = absent.map(|it| it.institution.as_str()).collect();
    let (zh, en) = match lottery.contributions.is_empty() {
        true => ("没有一家单位提交。", "; no institution did"),
        false => ("", ""),
    };
    (!absent.is_empty()).then(|| {
        Bilingual::new(
            format!("没有按时提交随机数的单位：{}。{zh}", absent.join("、")),
            format!(
                "these institutions did not contribute to the seed in time: {}{en}",
                absent.join(", ")
            ),
        )
    })
}

/// Where winners redeem their prizes, or learn that. None if they do not, or if the rules do not say it.
pub(super) fn where_to_redeem(rules: &v1::LotteryOpen) -> Option<Bilingual> {
    let contact = visible::escape(rules.contact.trim_end_matches(['。', '.']));
    (rules.redemption_window_ms > 0 && !contact.is_empty()).then(|| {
        Bilingual::new(
            format!("请带凭证和证件领取，地点及咨询：{contact}。"),
            format!("Bring your receipt and your ID. Where to go, or to ask: {contact}."),
        )
    })
}

/// That periods were moved. None if they were not.
pub fn postponements(facts: &LotteryFacts) -> Option<Bilingual> {
    let times = facts.postponements;
    (times > 0).then(|| {
        Bilingual::new(
            format!("有 {times} 个区块的认证远晚于区块上的时间，由它开始的期限从认证时起算。"),
            format!(
                "periods that began with {} count from the certificate, which came much later than \
                 the block's time",
                many(times, "block")
            ),
        )
    })
}

/// What was recorded for a winner besides one choice at its turn, in the order in which it happened.
pub fn choice(history: &ChoiceHistory) -> Vec<Bilingual> {
    let mut events = Vec::new();
    if let Some(act) = &history.absence {
        let Bilingual { zh, en } = source(act);
        let later = match (history.chose_as, &history.unit) {
            (Some(turn), _) => Bilingual::new(
                format!("，后来补选，是第 {turn} 个选房的"),
                format!(
                    ", and chose later, after {}",
                    many(turn.saturating_sub(1), "other winner")
                ),
            ),
            (None, Some(_)) => Bilingual::new("，后来补选", ", and chose later"),
            (None, None) => nothing(),
        };
        events.push(Bilingual::new(
            format!("轮到时被记为未到场{zh}{}。", later.zh),
            format!("was recorded as absent{en}{}", later.en),
        ));
    }
    events.extend(history.replacements.iter().map(replacement));
    if let Some(act) = &history.renunciation {
        let Bilingual { zh, en } = source(act);
        let had = history.replacements.last().map(|last| &last.to);
        let had = had.or(history.first_unit.as_ref());
        let had = had.map_or_else(nothing, |unit| {
            Bilingual::new(format!("和已选的 {unit}"), format!(" of {unit}"))
        });
        events.push(Bilingual::new(
            format!(
                "两家单位记录：放弃名额{}{zh}。账本不能证明中签者写过放弃书。",
                had.zh
            ),
            format!("two institutions recorded a renunciation{}{en}", had.en),
        ));
    }
    events.extend(
        lost_unit(history).map(|Bilingual { zh, en }| Bilingual::new(format!("{zh}。"), en)),
    );
    events
}

/// In a few words for a table: why a winner's unit is not one that it chose at its turn.
pub(super) fn choice_remarks(history: &ChoiceHistory) -> Vec<Bilingual> {
    let is_late = history.absence.is_some() && history.first_unit.is_some();
    let late = is_late.then(|| Bilingual::new("未到场，后来补选", "absent, and chose later"));
    let first = history.replacements.first().map(|first| {
        let unit = &first.from;
        Bilingual::new(
            format!("原选 {unit}，被两家单位更换"),
            format!("chose {unit}, which two institutions replaced"),
        )
    });
    let lost = lost_unit(history);
    late.into_iter().chain(first).chain(lost).collect()
}

/// The unit that a row lost with its prize, other than by a renunciation. None before edition 5, where
/// the last unit may be unknown.
fn lost_unit(history: &ChoiceHistory) -> Option<Bilingual> {
    if !history.is_complete || history.unit.is_some() || history.renunciation.is_some() {
        return None;
    }
    let (unit, zh, en) = match history.replacements.last() {
        Some(last) => (&last.to, "换得", "replacement"),
        None => (history.first_unit.as_ref()?, "已选", "chosen"),
    };
    Some(Bilingual::new(
        format!("{zh}的 {unit} 随名额一并收回"),
        format!("the {en} unit {unit} was lost with the prize"),
    ))
}

/// Why a prize that went to the waiting list was free, in words that follow "the prize was". None before
/// edition 5, where the state of a prize does not keep a renunciation.
pub fn why_vacated(lottery: &v1::LotteryState, history: &ChoiceHistory) -> Option<&'static str> {
    let rules = lottery.rules.as_ref().filter(|_| history.is_complete)?;
    Some(match (&history.renunciation, rules.redemption_window_ms) {
        (Some(_), _) => "recorded as renounced",
        (None, 0) => "struck, because an objection was upheld",
        (None, _) => "struck or not redeemed in time",
    })
}

fn replacement(replacement: &Replacement) -> Bilingual {
    let (from, to) = (&replacement.from, &replacement.to);
    let how = match (
        replacement.hearing_ms.map(period),
        replacement.after_hearing,
    ) {
        (Some(Bilingual { zh, en }), _) => Bilingual::new(
            format!("经过 {zh}的申辩期后"),
            format!("after a hearing of {en}"),
        ),
        // Only in the forms 2 and 3 of the report.
        (None, true) => Bilingual::new("经过申辩期后", "after a hearing"),
        _ if replacement.after_others => Bilingual::new(
            "在别人选房之后，没有经过申辩期",
            "after others had chosen, without a hearing",
        ),
        _ => Bilingual::new("在下一户选房之前", "before the next winner chose"),
    };
    let (how_zh, how_en) = (how.zh, how.en);
    let Bilingual { zh, en } = source(&replacement.act);
    Bilingual::new(
        format!("两家单位{how_zh}把房号 {from} 换成了 {to}{zh}。"),
        format!("two institutions replaced {from} by {to} {how_en}{en}"),
    )
}

/// When and by which entry something was recorded, in brackets. Nothing if that is unknown.
fn source(source: &Source) -> Bilingual {
    let at = source.at_ms.map(time);
    let entry = source
        .leaf_index
        .map(|leaf| Bilingual::new(format!("记录位置 {leaf}"), format!("entry at leaf {leaf}")));
    let document = source
        .document_hash
        .map(|hash| Bilingual::new(format!("文件指纹 {hash}"), format!("document {hash}")));
    match joined([at, entry, document].into_iter().flatten(), "，", ", ") {
        Bilingual { en, .. } if en.is_empty() => nothing(),
        Bilingual { zh, en } => Bilingual::new(format!("（{zh}）"), format!(" [{en}]")),
    }
}

/// Rows whose units have names that probably mean one flat. A list of units in the rules excludes that.
pub fn alike(lottery: &v1::LotteryState, choices: &BTreeMap<u64, ChoiceHistory>) -> Vec<Bilingual> {
    let mut holders: BTreeMap<String, Vec<Bilingual>> = BTreeMap::new();
    for (serial, history) in choices.iter().filter(|_| lottery.listed_units == 0) {
        let Some(unit) = &history.unit else { continue };
        let Bilingual { zh, en } = row(RowName::of(lottery, *serial));
        let holder = Bilingual::new(format!("{zh}的 {unit}"), format!("{unit} of {en}"));
        holders.entry(likeness(unit)).or_default().push(holder);
    }
    let shared = holders.into_values().filter(|holders| holders.len() > 1);
    let sentence = |holders: Vec<Bilingual>| {
        let Bilingual { zh, en } = joined(holders, " 和 ", " and ");
        Bilingual::new(
            format!("{zh} 可能是同一套房源：规则中没有房源清单。"),
            format!("{en} may be one flat: the rules have no list of units"),
        )
    };
    shared.map(sentence).collect()
}

/// How far the hearing is that a winner gets before its unit is taken. None if it needs none.
pub fn hearing(hearing: Hearing) -> Option<Bilingual> {
    Some(match hearing {
        Hearing::NotNeeded => return None,
        Hearing::Missing => Bilingual::new(
            "之后已有别人选房，更换或收回房号须经过申辩期：请公证处先对这一户记录一项异议。",
            "others have chosen since, so it is taken only after a hearing, which begins with an \
             objection against the row",
        ),
        Hearing::Running { until_ms } => {
            let Bilingual { zh, en } = time(until_ms);
            Bilingual::new(
                format!("申辩期到{zh} 为止，此前不能更换或收回房号。"),
                format!("the hearing lasts until {en}"),
            )
        }
        Hearing::Held => Bilingual::new(
            "申辩期已满，可以更换或收回房号。之后请驳回这项异议。",
            "the hearing is over, so the unit can be changed; dismiss the objection afterwards",
        ),
    })
}

/// Something that is not proven, as a clause that follows "not proven:".
pub(crate) fn caveat(caveat: Caveat) -> Bilingual {
    let zh = terms::CAVEAT.get(caveat.key());
    Bilingual::new(zh.map_or(caveat.text(), |text| text.zh), caveat.text())
}

/// How people name a row.
pub(crate) fn row(name: RowName) -> Bilingual {
    let zh = match name {
        RowName::Number(number) => format!("{number} 号"),
        RowName::Serial(serial) => format!("序号 {serial} "),
    };
    Bilingual::new(zh, name.to_string())
}

/// A ledger time: in Beijing for Chinese readers, and otherwise in UTC.
fn time(ms: u64) -> Bilingual {
    let beijing = timestamp(ms.saturating_add(BEIJING_MS));
    let second = beijing.split('.').next().unwrap_or_default();
    Bilingual::new(
        format!("北京时间 {}", second.replace('T', " ")),
        ledger_time(ms),
    )
}

/// Several texts as one, with a separator for each language.
pub(super) fn joined(parts: impl IntoIterator<Item = Bilingual>, zh: &str, en: &str) -> Bilingual {
    let parts = parts.into_iter().map(|part| (part.zh, part.en));
    let (chinese, english): (Vec<String>, Vec<String>) = parts.unzip();
    Bilingual::new(chinese.join(zh), english.join(en))
}

fn nothing() -> Bilingual {
    Bilingual::new("", "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_vacated_row_reads_which_unit_it_lost_and_why() {
        let recorded = |result: v1::ChoiceResult, unit: &str| v1::RecordedChoice {
            result: result.into(),
            unit: unit.to_owned(),
            ..Default::default()
        };
        let lottery = |rules_version, redemption_window_ms| v1::LotteryState {
            rules_version,
            rules: Some(v1::LotteryOpen {
                redemption_window_ms,
                ..Default::default()
            }),
            ..Default::default()
        };
        let mut place = v1::PlaceState {
            status: v1::PlaceStatus::Vacated.into(),
            choices: vec![recorded(v1::ChoiceResult::Chosen, "1-102")],
            ..Default::default()
        };
        let history = ChoiceHistory::of_place(&lottery(5, 0), &place);
        assert_eq!(
            choice(&history)[0].en,
            "the chosen unit 1-102 was lost with the prize"
        );
        let struck = Some("struck, because an objection was upheld");
        assert_eq!(why_vacated(&lottery(5, 0), &history), struck);
        let either = Some("struck or not redeemed in time");
        assert_eq!(why_vacated(&lottery(5, 1), &history), either);

        let earlier = ChoiceHistory::of_place(&lottery(4, 0), &place);
        assert!(choice(&earlier).is_empty());
        assert_eq!(why_vacated(&lottery(4, 0), &earlier), None);

        place
            .choices
            .push(recorded(v1::ChoiceResult::Renounced, ""));
        let history = ChoiceHistory::of_place(&lottery(5, 0), &place);
        assert_eq!(lost_unit(&history), None);
        let renounced = Some("recorded as renounced");
        assert_eq!(why_vacated(&lottery(5, 0), &history), renounced);
    }

    #[test]
    fn every_caveat_has_its_chinese_in_the_table_of_terms() {
        for one in Caveat::ALL {
            assert!(terms::CAVEAT.get(one.key()).is_some(), "{}", one.key());
        }
    }
}
