//! Shows the past of a name, for `cairn kv get` and `cairn proof verify`.

use cairn_client::cause_key::VALUE_DELETED;
use cairn_client::json::duration::Moment;
use cairn_client::kv::{self, Question, Version};
use cairn_ledger::encoding::visible;
use cairn_ledger::verify::{Answer, Candidates, Period, VerifiedPast};

use crate::exit::Failure;
use crate::output::{self, count, line, timestamp};
use crate::period::DAYS;
use crate::versions::value;

/// The help of a flag for a past time.
pub const TIME: &str = "Pass a time such as 2026-06-01T14:30:00+08:00, or a date such as 2026-06-01 for \
                        the start of that day in this machine's time zone";

/// The time that a flag specifies. A value can change during a day, so a note says what a date stands for.
pub fn time_ms(moment: Moment) -> u64 {
    let at_ms = DAYS.resolve(moment);
    if matches!(moment, Moment::Day(_)) {
        output::note(format_args!(
            "note: a date stands for the start of that day, {}; the periods show how long the value held",
            timestamp(at_ms)
        ));
    }
    at_ms
}

/// The author's name and id.
pub fn author(past: &VerifiedPast) -> String {
    let id = hex::encode(&past.author);
    match &past.author_name {
        Some(name) => format!("{name} ({id})"),
        None => format!("{id}, which is not an author's id,"),
    }
}

/// The answer to the question, as lines of a table.
pub fn answer(past: &VerifiedPast, question: Question) -> Vec<(String, String)> {
    let asked = question.at_ms().map(|at_ms| line("at", timestamp(at_ms)));
    let mut lines = Vec::from_iter(asked);
    match past.answer(question) {
        Answer::Held(version) => lines.extend([
            line("value then", value(&version.content)),
            line("version", version.state.version),
        ]),
        Answer::Absent => lines.push(line("value then", "none: the name was not written yet")),
        Answer::Uncertain(candidates) => lines.extend([
            line(
                "value then",
                "UNCERTAIN: any of the candidates may have held",
            ),
            line("candidates", describe_candidates(&candidates).join("\n")),
        ]),
        Answer::NoSuchVersion { .. } | Answer::NotCovered => {
            lines.push(line("value then", "UNKNOWN: this proof does not show it"));
        }
    }
    lines
}

fn describe_candidates(candidates: &Candidates<'_>) -> Vec<String> {
    let absent = candidates.may_be_absent.then(|| "no value yet".to_owned());
    let later = candidates
        .may_be_later
        .then(|| "a later version".to_owned());
    let versions = candidates.versions.iter().map(describe_version);
    absent.into_iter().chain(versions).chain(later).collect()
}

fn describe_version(version: &Version) -> String {
    let number = count(version.state.version);
    format!("version {number}: {}", value(&version.content))
}

/// One sentence for each period that the proof shows.
pub fn periods(past: &VerifiedPast) -> Vec<String> {
    past.periods().iter().map(describe_period).collect()
}

fn describe_period(period: &Period<'_>) -> String {
    let from = timestamp(period.from_ms);
    let Some(version) = period.version else {
        let until = timestamp(period.until_ms.unwrap_or(0));
        return format!("until {until}, the name had no value");
    };
    let time = match period.until_ms {
        Some(until_ms) if until_ms >= period.from_ms => {
            format!("from {from} until {}", timestamp(until_ms))
        }
        Some(_) => format!("in effect by {from}, for no provable time"),
        None => format!("from {from}, and replaced at a time that this proof does not show"),
    };
    format!("{time}, {}", describe_version(version))
}

/// The version that answers the question. Fails unless the name certainly had a value.
pub fn version_with_value(past: &VerifiedPast, question: Question) -> Result<&Version, Failure> {
    let author = author(past);
    let name = visible::escape(&past.name);
    if past.author_name.is_none() {
        return Err(Failure::failed(format!("{author} has no register")));
    }
    let time = question
        .at_ms()
        .map(|at_ms| format!("at {}, ", timestamp(at_ms)));
    let time = time.unwrap_or_default();
    match kv::certain_version(past, question)? {
        None => Err(Failure::not_found(format!(
            "{time}{author} had no value under \"{name}\", in this exact spelling"
        ))),
        Some(version) if version.content.is_deleted() => {
            let version = describe_version(version);
            let message = format!("{time}{author} had deleted \"{name}\", in {version}");
            Err(Failure::not_found(message).with_key(VALUE_DELETED))
        }
        Some(version) => Ok(version),
    }
}
