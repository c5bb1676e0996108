//! Proves authors from the map, for blocks that are not replayed. The entry that registers an author, or
//! replaces its key, may be restricted, but its result is public.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers::{KEY_NAMESPACE, NAMESPACE};
use cairn_proto::v1::{self, EntryKind};

use super::{Replay, Verified, lookup};

/// What the map says, after the blocks of a batch or later.
#[derive(Default)]
pub(crate) struct Authors {
    /// The id of the author of each key that has signed, and is not its id.
    pub ids: BTreeMap<Bytes, Bytes>,
    /// The authors that withheld entries register or change, by their ids.
    pub withheld: BTreeMap<Bytes, v1::Author>,
}

/// Proves the authors of `blocks`. Keys in `proven` are skipped, and the others are added to it.
pub(super) async fn prove(
    session: &Session,
    blocks: &[Verified],
    proven: &mut BTreeSet<Bytes>,
) -> Result<Authors, Failure> {
    let (mut keys, mut withheld) = (Vec::new(), BTreeSet::new());
    let unreplayed = blocks
        .iter()
        .filter(|it| !matches!(it.replay, Replay::Yes(_)));
    for entry in unreplayed.flat_map(|block| &block.entries) {
        for v1::Signature { public_key, .. } in &entry.signed.signatures {
            // A copy, because the key would keep its block in memory.
            if !proven.contains(public_key) && proven.insert(Bytes::copy_from_slice(public_key)) {
                keys.extend(Hash::from_slice(public_key));
            }
        }
        let is_about_author = [EntryKind::AuthorRegister, EntryKind::AuthorRekey];
        if is_about_author.contains(&entry.envelope.kind())
            && entry.outcome.rejected == 0
            && entry.signed.body.is_empty()
        {
            withheld.extend(Hash::from_slice(&entry.envelope.subject));
        }
    }
    let (mut authors, height) = (Authors::default(), lookup::last_height(blocks));
    for (key, owner) in lookup::all::<v1::AuthorKey>(session, height, KEY_NAMESPACE, keys).await? {
        let id = owner.map(|it| it.author).filter(|id| id[..] != key.0);
        authors.ids.extend(id.map(|id| (key.to_bytes(), id)));
    }
    for (id, author) in lookup::all(session, height, NAMESPACE, withheld).await? {
        let lacking = || Failure::unknown(format!("the node's map lacks the author {id}"));
        let author = author.ok_or_else(lacking)?;
        authors.withheld.insert(id.to_bytes(), author);
    }
    Ok(authors)
}
