//! Reads several names of one author, as they were under one certificate.

use cairn_ledger::apps::kv::{check_name, name_hash};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::facts::{Listing, NamedVersions};

use super::latest::{self, BATCH, Reading};
use super::{ReadOptions, find_member, id_of, list};
use crate::failure::Failure;
use crate::session::Session;

/// Returns the latest versions of 1 to 1,000 names. All are from the same state of the ledger, so the result never has
/// a part of a transaction. `author` is an author's id, or any key that the author has signed with.
pub async fn get_many(
    session: &Session,
    author: &Hash,
    names: &[impl AsRef<str>],
    options: ReadOptions<'_>,
) -> Result<NamedVersions, Failure> {
    let names = Vec::from_iter(names.iter().map(|name| name.as_ref().to_owned()));
    if !(1..=BATCH).contains(&names.len()) || options.with_history {
        let message = "a read of several names takes 1 to 1,000 names, and returns no history";
        return Err(Failure::usage(message));
    }
    for name in &names {
        check_name(name).map_err(Failure::usage)?;
    }
    find_member(session).await?;
    let id = id_of(session, author).await?;
    let hashes = Vec::from_iter(names.iter().map(|name| name_hash(&id.0, name)));
    let mut reading = Reading {
        own_key: options.own_key,
        at_tree_size: None,
    };
    let first = latest::batch(session, &hashes, reading, |_| true).await?;
    let mut versions = first.versions;
    // Large values need further responses, which show the state of the first one.
    reading.at_tree_size = Some(first.checkpoint.header().tree_size);
    let session = &session.local();
    while versions.len() < hashes.len() {
        let batch = latest::batch(session, &hashes[versions.len()..], reading, |_| true).await?;
        versions.extend(batch.versions);
    }
    let Listing {
        author,
        author_name,
        author_revoked,
        approver,
        ..
    } = list::without_names(session, &id, "", options.allow_revoked).await?;
    Ok(NamedVersions {
        author,
        author_name,
        author_revoked,
        approver,
        values: names.into_iter().zip(versions).collect(),
        checkpoint: first.checkpoint,
    })
}
