//! What clients see of the registers in one view. They use the functions behind the node's API, and verify the results.

use std::collections::BTreeSet;

use cairn_ledger::apps::kv::prove::Source;
use cairn_ledger::apps::kv::{NAMESPACE, latest_key, recorded};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::map;
use cairn_ledger::data::records::erased::ValueId;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::data::state::MemoryState;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::index::Index;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::author_log;
use cairn_ledger::verify::{self, Content, DeletionReason};
use cairn_proto::v1::{self, EntryKind};
use cairn_sim::registers::{APPROVED_AUTHOR, author_id, name_hash};
use cairn_storage::View;
use ed25519_dalek::SigningKey;

use super::model::{Histories, Version};
use super::{AUTHORS, names_of};

fn with_source<T>(view: &View, bodies: Bodies, read: impl FnOnce(Source<'_>) -> T) -> T {
    read(Source {
        state: view,
        prove: &|key| view.prove(key),
        checkpoint: view.checkpoint().to_proto(),
        epoch_changes: Vec::new(),
        bodies,
    })
}

fn assert_same(seen: &[verify::Version], expected: &[Version], bodies: Bodies) {
    assert_eq!(seen.len(), expected.len(), "{seen:?} {expected:?}");
    for (seen, expected) in seen.iter().zip(expected) {
        assert_eq!(seen.state.entry_id, expected.entry_id.0[..]);
        assert_eq!(seen.state.version, expected.number);
        assert_eq!(seen.is_public, expected.is_public);
        assert_eq!(seen.content.is_deleted(), expected.is_deletion);
        let is_shown = expected.is_public || bodies == Bodies::All;
        match &expected.value {
            None => assert!(seen.content.erased_by().is_some(), "{seen:?}"),
            Some(_) if !is_shown => assert!(seen.content.is_withheld(), "{seen:?}"),
            Some(reason) if expected.is_deletion => {
                let reason = String::from_utf8(reason.to_vec()).unwrap();
                assert_eq!(
                    seen.content,
                    Content::Deleted(DeletionReason::Given(reason))
                );
            }
            Some(value) => assert_eq!(seen.content, Content::Present(value.clone())),
        }
    }
}

/// The last `count` versions of a name.
fn newest<'a>(expected: &'a Histories, name_hash: &Hash, count: usize) -> &'a [Version] {
    let history = expected.get(name_hash).map_or(&[][..], Vec::as_slice);
    &history[history.len().saturating_sub(count)..]
}

/// Checks the proof of each name, with up to `count` versions.
pub fn check_proofs(chain: &Chain, view: &View, expected: &Histories, count: usize) {
    for author in AUTHORS {
        for name in names_of(author) {
            let expected = newest(expected, &name_hash(author, &name), count);
            let proof = with_source(view, Bodies::All, |source| {
                source.proof(author_id(author).to_bytes(), name, count)
            });
            let seen = verify::kv(chain, &proof.unwrap()).unwrap();
            assert_same(&seen.versions, expected, Bodies::All);
            if !expected.is_empty() {
                assert_eq!(seen.approver.is_some(), author == APPROVED_AUTHOR);
            }
        }
    }
}

/// Checks one response of `BatchGetValues` with all names, as the public gets it.
pub fn check_batch(chain: &Chain, view: &View, expected: &Histories) {
    let names = Vec::from_iter(AUTHORS.into_iter().flat_map(name_hashes_of));
    let keys = Vec::from_iter(names.iter().map(latest_key));
    let proofs = view.prove_many(&keys).unwrap();
    let response = with_source(view, Bodies::Public, |source| {
        source.values(&names, proofs, None)
    });
    let seen =
        verify::latest_values(chain, view.checkpoint(), &names, None, &response.unwrap()).unwrap();
    assert_eq!(seen.len(), names.len());
    for (name, seen) in names.iter().zip(seen) {
        assert_same(seen.as_slice(), newest(expected, name, 1), Bodies::Public);
    }
}

fn name_hashes_of(author: u64) -> impl Iterator<Item = Hash> {
    names_of(author).map(move |name| name_hash(author, &name))
}

/// The simulator has no index on disk, so this one reads all leaves from the state.
fn with_index<T>(view: &View, search: impl FnOnce(Index<'_>, u64, &SigningKey) -> T) -> T {
    let index = Index {
        records: &MemoryState::default(),
        indexed: 0,
        state: view,
    };
    let size = view.checkpoint().header().tree_size;
    search(index, size, &SigningKey::from_bytes(&[1; 32]))
}

/// Checks that `ListNames` has each of an author's names once, in the order of their numbers, and that the author's
/// log counts them.
pub fn check_names(chain: &Chain, view: &View, expected: &Histories) {
    for author in AUTHORS {
        let request = v1::ListNamesRequest {
            author: author_id(author).to_bytes(),
            ..Default::default()
        };
        let response = with_index(view, |index, size, key| {
            index.list_names(&request, size, &chain.id, key)
        });
        let mut seen = response.unwrap().name_hashes;
        for (number, name) in (1..).zip(&seen) {
            let state: Option<v1::KvState> = map::message(view, NAMESPACE, name).unwrap();
            assert_eq!(state.unwrap().name_number, number);
        }
        let page: Option<v1::AuthorLogPage> =
            map::message(view, author_log::NAMESPACE, &request.author).unwrap();
        assert_eq!(page.unwrap_or_default().names, seen.len() as u64);
        seen.sort();
        let written = name_hashes_of(author).filter(|name| expected.contains_key(name));
        let written = BTreeSet::from_iter(written.map(|name| name.to_bytes()));
        assert_eq!(seen, Vec::from_iter(written));
    }
}

/// A program that keeps a copy of the registers, and reads each entry once.
#[derive(Default)]
pub struct Follower {
    pub histories: Histories,
    next_leaf: u64,
    /// Each restricted write, with the id of its entry and the height of its block.
    restricted: Vec<(recorded::RecordedWrite, Hash, u64)>,
}

impl Follower {
    /// Applies the writes and erasures that are new in `view`.
    pub fn follow(&mut self, chain: &Chain, view: &View) {
        let header = view.checkpoint().header();
        let authors = AUTHORS.map(|author| author_id(author).to_bytes());
        let searches = [
            (recorded::kinds_in(header.rules_version), &authors[..]),
            (&[EntryKind::BodyErasure][..], &[][..]),
        ];
        let mut leaves = Vec::new();
        for (kinds, signers) in searches {
            let request = v1::ListLeavesRequest {
                kinds: kinds.iter().map(|kind| i32::from(*kind)).collect(),
                signers: signers.to_vec(),
                start_leaf: self.next_leaf,
                ..Default::default()
            };
            let response = with_index(view, |index, size, key| {
                index.answer(&request, size, &chain.id, key)
            });
            leaves.extend(response.unwrap().leaf_indexes);
        }
        leaves.sort_unstable();
        let read = |leaf: &u64| records::read_entry(view, *leaf, Bodies::All).unwrap();
        let entries = Vec::from_iter(leaves.iter().filter_map(read));
        let proofs = view.prove_entries(&leaves, header.tree_size).unwrap();
        let verified = verify::page(view.checkpoint(), &entries, &proofs).unwrap();
        for (entry, verified) in entries.into_iter().zip(verified) {
            let signed = entry.entry.unwrap();
            if verified.envelope.kind() == EntryKind::BodyErasure {
                self.erase(&canonical::decode(&signed.body).unwrap());
            }
            for write in recorded::writes(&verified.envelope, &signed.body, &signed.values).unwrap()
            {
                self.write(write, verified.id, entry.height);
            }
        }
        self.next_leaf = header.tree_size;
    }

    fn write(&mut self, write: recorded::RecordedWrite, entry_id: Hash, height: u64) {
        let history = self.histories.entry(write.name_hash).or_default();
        let value = |content: v1::NamedValue| {
            if write.is_deletion {
                content.reason.into()
            } else {
                content.value
            }
        };
        history.push(Version {
            entry_id,
            number: write.version.unwrap_or(history.len() as u64 + 1),
            is_public: write.is_public,
            is_deletion: write.is_deletion,
            value: write.content.clone().map(value),
        });
        if !write.is_public {
            self.restricted.push((write, entry_id, height));
        }
    }

    fn erase(&mut self, erasure: &v1::BodyErasure) {
        for (write, entry_id, height) in &self.restricted {
            let is_this =
                |id: ValueId| id.entry_id == *entry_id && Some(id.position) == write.position;
            let is_erased = erasure.entry_ids.chunks(32).any(|id| id == entry_id.0)
                || ValueId::listed_in(erasure).any(is_this)
                || (erasure.kind() == EntryKind::NamedValue && *height <= erasure.through_height);
            for version in self.histories.get_mut(&write.name_hash).unwrap() {
                if is_erased && version.entry_id == *entry_id {
                    version.value = None;
                }
            }
        }
    }
}
