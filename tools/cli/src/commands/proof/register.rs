//! Explains the proofs of a name in a register: its latest versions, and its past.

use cairn_client::json::kv::{NameFacts, PastFacts};
use cairn_client::json::proof::Facts;
use cairn_client::kv::Question;
use cairn_client::session::rejected;
use cairn_ledger::chain::Chain;
use cairn_ledger::encoding::visible;
use cairn_ledger::verify::facts::{AUTHOR_REVOKED, ReadingTime, not_shown};
use cairn_ledger::verify::{self, Approver};
use cairn_proto::v1;

use super::expected::{Expected, Subject};
use super::explain::Explanation;
use crate::exit::Failure;
use crate::output::{line, timestamp};
use crate::versions;

/// Explains the proof of the values under a name.
pub fn latest(
    chain: &Chain,
    given: &v1::KvProof,
    expected: &Expected,
) -> Result<Explanation, Failure> {
    let name = verify::kv(chain, given).map_err(rejected)?;
    expected.check_register(&Subject {
        author: &name.author,
        author_name: name.author_name.as_deref(),
        author_revoked: name.author_revoked,
        name: &name.name,
    })?;
    let deletion = name.latest().filter(|latest| latest.content.is_deleted());
    let said = match (deletion, name.latest()) {
        (Some(deletion), _) => versions::deletion(&name, deletion),
        (None, Some(latest)) => versions::presence(&name, latest),
        (None, None) => versions::absence(&name),
    };
    let as_of = timestamp(name.checkpoint.latest_as_of_ms());
    let mut proven = Vec::from_iter(versions::revocation(&name).map(|(_, warning)| warning));
    proven.push(format!("as of {as_of}, {said}"));
    let rows = name.versions.iter().map(versions::row);
    proven.extend(rows.map(|(version, said)| format!("{version}: {said}")));
    if name.latest().is_some() {
        proven.extend(name.approver.as_ref().map(approval));
        proven.extend(
            name.has_all_versions()
                .then(|| "there was no other version".to_owned()),
        );
    }
    let not_shown = not_shown::of_name(&name);
    let facts = Facts::Name(NameFacts::of(&name));
    Ok(Explanation {
        answer: Vec::from_iter(deletion.map(|_| line("deleted", &said))),
        warning: Some(versions::file_warning()),
        // A script that checks the name or the author goes on to rely on the value.
        failure: deletion
            .filter(|_| expected.is_specified())
            .map(|deletion| versions::deleted(&name, deletion)),
        ..Explanation::new(chain, &name.checkpoint, proven, &not_shown, facts)
    })
}

/// Explains the proof of a name's past, and answers for a requested time.
pub fn past(
    chain: &Chain,
    given: &v1::PastProof,
    time: ReadingTime,
    expected: &Expected,
) -> Result<Explanation, Failure> {
    let past = verify::past(chain, given).map_err(rejected)?;
    let question = match time {
        ReadingTime::Requested(at_ms) => Some(Question::Time(at_ms)),
        ReadingTime::Clock(_) => None,
    };
    // Otherwise a script that expects the proof of the latest value would accept this one.
    if question.is_none() && expected.is_specified() {
        return Err(Failure::usage(
            "this proof is about past values, and not about the latest one: with --name or --author, also pass --at",
        ));
    }
    expected.check_register(&Subject {
        author: &past.author,
        author_name: past.author_name.as_deref(),
        author_revoked: past.author_revoked,
        name: &past.name,
    })?;
    let mut proven = Vec::from_iter(past.author_revoked.then(|| AUTHOR_REVOKED.to_owned()));
    proven.push(format!(
        "{} had these values under \"{}\", according to the cosigners' clocks",
        crate::past::author(&past),
        visible::escape(&past.name)
    ));
    proven.extend(crate::past::periods(&past));
    let approver = past.approver.as_ref();
    proven.extend(
        approver
            .filter(|_| !past.versions().is_empty())
            .map(approval),
    );
    let facts = Facts::Past(PastFacts::of(&past, question));
    let answer = question.map(|question| crate::past::answer(&past, question));
    Ok(Explanation {
        answer: answer.unwrap_or_default(),
        warning: Some(
            "this proof is about the past; cairn kv get proves the current value".to_owned(),
        ),
        as_of_ms: None,
        failure: question
            .and_then(|question| crate::past::version_with_value(&past, question).err()),
        ..Explanation::new(chain, &past.checkpoint, proven, &past.not_shown(), facts)
    })
}

fn approval(approver: &Approver) -> String {
    let id = hex::encode(&approver.id);
    format!(
        "the author's approver, {} ({id}), co-signed each of these versions",
        approver.name
    )
}
