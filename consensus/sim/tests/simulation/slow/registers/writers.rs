//! What clients write. They build on the state that they know, so their writes conflict if that state is stale.

use cairn_ledger::apps::kv::Put;
use cairn_ledger::apps::kv::decide::Write;
use cairn_proto::v1::EntryKind;
use cairn_sim::registers::{APPROVED_AUTHOR, PLAIN_AUTHOR, RegisterWrite, name_hash};
use cairn_sim::rng::Rng;

use super::model::Model;
use super::names_of;

/// A random author, and the author's names in random order.
fn any_names(rng: &Rng) -> Option<(u64, Vec<String>)> {
    let author = *rng.pick(&[PLAIN_AUTHOR, PLAIN_AUTHOR, APPROVED_AUTHOR])?;
    let mut names = Vec::from_iter(names_of(author));
    names.sort_by_cached_key(|_| rng.next());
    Some((author, names))
}

fn put(rng: &Rng, name: String, version: u64, is_public: bool) -> Write {
    Write::from(Put {
        name,
        value: rng.next().to_string().into(),
        is_public,
        if_version: Some(version),
    })
}

fn deletion(rng: &Rng, name: String, version: u64, is_public: bool) -> Write {
    let reason = if rng.per_mille(500) {
        format!("reason {}", rng.next())
    } else {
        String::new()
    };
    let mut deletion = Write::deletion(name, reason, Some(version));
    deletion.put.is_public = is_public;
    deletion
}

fn transaction(author: u64, writes: Vec<Write>) -> RegisterWrite {
    let kind = EntryKind::Transaction;
    RegisterWrite {
        kind,
        author,
        writes,
    }
}

/// A single value, or a transaction of puts, deletions and conditions, which the `known` state accepts.
pub fn valid_write(known: &Model, rng: &Rng) -> Option<RegisterWrite> {
    let (author, mut names) = any_names(rng)?;
    names.truncate(*rng.pick(&[1, 1, 2, 3, 6, usize::MAX])?);
    names.sort_by_key(|name| name_hash(author, name));
    let kind = if names.len() == 1 && rng.per_mille(600) {
        EntryKind::NamedValue
    } else {
        EntryKind::Transaction
    };
    let public_share = *rng.pick(&[0, 0, 500, 1_000])?;
    // Without conditions, a transaction of all names has more than one segment.
    let condition_share = *rng.pick(&[0, 500])?;
    let mut writes = Vec::new();
    for name in names {
        let hash = name_hash(author, &name);
        let version = known.latest_version(&hash);
        let write = match known.current(&hash) {
            _ if !writes.is_empty() && rng.per_mille(condition_share) => {
                Write::condition(name, version)
            }
            Some(current) if kind == EntryKind::Transaction && rng.per_mille(300) => {
                deletion(rng, name, version, current.is_public)
            }
            _ => put(rng, name, version, rng.per_mille(public_share)),
        };
        writes.push(write);
    }
    Some(RegisterWrite {
        kind,
        author,
        writes,
    })
}

/// A put that requires the previous or the next version of another name, or that the name was never written.
pub fn false_condition(known: &Model, rng: &Rng) -> Option<RegisterWrite> {
    let (author, mut names) = any_names(rng)?;
    let written = names.pop()?;
    let checked = names.pop()?;
    let version = known.latest_version(&name_hash(author, &written));
    let required = match known.latest_version(&name_hash(author, &checked)) {
        0 => 1,
        latest => *rng.pick(&[0, latest - 1, latest + 1])?,
    };
    let writes = vec![
        put(rng, written, version, false),
        Write::condition(checked, required),
    ];
    Some(transaction(author, writes))
}

/// The deletion of a name that is deleted, or was never written.
pub fn deletion_without_value(known: &Model, rng: &Rng) -> Option<RegisterWrite> {
    let (author, names) = any_names(rng)?;
    let has_no_value = |name: &String| known.current(&name_hash(author, name)).is_none();
    let name = names.into_iter().find(has_no_value)?;
    let version = known.latest_version(&name_hash(author, &name));
    Some(transaction(
        author,
        vec![deletion(rng, name, version, false)],
    ))
}
