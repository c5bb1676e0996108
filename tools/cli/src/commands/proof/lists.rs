//! Explains complete lists: the entries of an author, and the acts of an authority.

use cairn_client::json::acts::Acts;
use cairn_client::json::author_entries::AuthorEntriesFacts;
use cairn_client::json::proof::Facts;
use cairn_client::json::words;
use cairn_client::session::rejected;
use cairn_ledger::chain::Chain;
use cairn_ledger::edition::AUTHOR_LOGS;
use cairn_ledger::verify::{self, AuthorEntry, VerifiedAuthorEntries};
use cairn_proto::v1;

use super::expected::Expected;
use super::explain::Explanation;
use crate::exit::Failure;
use crate::output::{entries, line, many, timestamp};

/// Explains the proof of all entries of an author.
pub fn author_entries(
    chain: &Chain,
    given: &v1::AuthorEntriesProof,
    expected: &Expected,
) -> Result<Explanation, Failure> {
    let list = verify::author_entries(chain, given).map_err(rejected)?;
    expected.check_list(&list.author, &list.author_name)?;
    let mut proven = vec![format!(
        "in this period, {} ({}) signed or approved {} that the ledger accepted, and no other",
        list.author_name,
        hex::encode(&list.author),
        entries(list.entries.len() as u64)
    )];
    proven.extend(
        list.author_revoked
            .then(|| "the author's key is revoked now".to_owned()),
    );
    proven.extend(list.entries.iter().map(describe_entry));
    let facts = Facts::AuthorEntries(AuthorEntriesFacts::of(&list));
    let as_of_ms = list.checkpoint.latest_as_of_ms();
    Ok(Explanation {
        answer: vec![line("period", period(list.from_ms, list.to_ms))],
        warning: uncovered(&list),
        as_of_ms: list.to_ms.is_none().then_some(as_of_ms),
        ..Explanation::new(chain, &list.checkpoint, proven, &list.not_shown(), facts)
    })
}

fn describe_entry(entry: &AuthorEntry) -> String {
    let role = if entry.is_approval {
        "approved"
    } else {
        "signed"
    };
    format!(
        "leaf {} at {}: {role} {} {}",
        entry.leaf_index,
        timestamp(entry.timestamp_ms),
        words::kind_word(entry.envelope.kind()),
        entry.id
    )
}

/// The warning about a list that starts later than was requested.
pub fn uncovered(list: &VerifiedAuthorEntries) -> Option<String> {
    let leaf = list.proven_from_leaf?;
    Some(format!(
        "the list starts with edition {}, at leaf {leaf}; earlier entries are not covered, and cairn entry list \
         --signer shows them",
        AUTHOR_LOGS.first_edition()
    ))
}

/// The period that a list covers. Without `to_ms`, the period ends with the checkpoint.
pub fn period(from_ms: u64, to_ms: Option<u64>) -> String {
    let start = match from_ms {
        0 => "the beginning of the ledger".to_owned(),
        from_ms => timestamp(from_ms),
    };
    let end = to_ms.map(|to_ms| format!("before {}", timestamp(to_ms)));
    let end = end.unwrap_or_else(|| "the checkpoint of the proof".to_owned());
    format!("from {start} to {end}, in ledger time")
}

/// Says how much of an authority's log a file contains, and lists those acts.
pub fn act_lines(acts: &Acts) -> Vec<(String, String)> {
    let mut lines = vec![line("acts", acts.coverage())];
    lines.extend(
        (acts.period).map(|covered| line("period", period(covered.from_ms, covered.to_ms))),
    );
    for act in &acts.listed {
        let time = timestamp(act.timestamp_ms);
        let mut parts = vec![format!(
            "{} in {} at {time}, leaf {}",
            act.kind, act.region, act.leaf_index
        )];
        parts.extend((act.codes > 0).then(|| many(act.codes.into(), "health code")));
        parts.extend(
            (!act.order_id.is_empty()).then(|| format!("order {} ({})", act.order_id, act.reason)),
        );
        lines.push(line(&format!("act {}", act.index + 1), parts.join("; ")));
    }
    lines
}
