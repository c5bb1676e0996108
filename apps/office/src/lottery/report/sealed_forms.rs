//! What the forms 2 and 3 say otherwise about lotteries from before edition 6, whose reports may be sealed.
//!
//! They name only the organiser's uncertified draws, and do not say how long a hearing lasted. The third release
//! of 0.1.0 wrote these forms, and a report that was sealed then must come out of its record again, byte for byte.

use std::collections::BTreeMap;

use cairn_audit::lottery::record::Record;
use cairn_client::language::Bilingual;
use cairn_client::text::{count, many};
use cairn_ledger::apps::lottery::caveat::Caveat;
use cairn_ledger::apps::lottery::choices::ChoiceHistory;
use cairn_ledger::apps::lottery::facts::LotteryFacts;
use cairn_ledger::apps::lottery::others::{self, OtherDraws};
use cairn_ledger::chain::Chain;

use crate::lottery::told;

pub(crate) fn facts(chain: &Chain, record: &Record) -> LotteryFacts {
    let mut others = record.facts(chain).others;
    if let OtherDraws::Known { draws, .. } = &mut others {
        draws.retain(|draw| draw.is_uncertified);
    }
    if others.draws().is_empty() && others::key(&record.lottery.state).is_none() {
        others = OtherDraws::Unknown;
    }
    let mut facts = record.facts_with(chain, others);
    facts.caveats.retain(|it| *it != Caveat::ConcurrentDraws);
    facts
}

pub(crate) fn forget_hearings(choices: &mut BTreeMap<u64, ChoiceHistory>) {
    for replacement in choices.values_mut().flat_map(|it| &mut it.replacements) {
        replacement.hearing_ms = None;
    }
}

pub(crate) fn others(others: &OtherDraws) -> Option<Bilingual> {
    let (all, Bilingual { zh, en }) = told::listed_others(others)?;
    Some(Bilingual::new(
        format!(
            "主办方另有 {} 场正式摇号已经摇出，但公证处没有确认：{zh}。如果它们为同一件事而摇，\
             就可能有人在几个结果中作了挑选。",
            count(all)
        ),
        format!(
            "the organiser has {} that the notary has not certified; if one is for the same event, \
             somebody may have picked the better result:\n{en}",
            many(all, "other real draw")
        ),
    ))
}

pub(crate) fn caveat(caveat: Caveat) -> Bilingual {
    match caveat {
        Caveat::OtherDraws => Bilingual::new(
            "同一件事只摇了这一场：主办方还有其他已摇出而未确认的摇号",
            "that this is the only draw for its event: the organiser has others that are not certified",
        ),
        caveat => told::caveat(caveat),
    }
}
