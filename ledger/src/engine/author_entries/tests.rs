//! The proofs of an author's entries, and `ledger/vectors/author-entries.json`.
#![allow(clippy::unwrap_used)]

use cairn_proto::v1::EntryKind;
use serde_json::{Value, json};

use super::*;
use crate::chain::Chain;
use crate::encoding::canonical;
use crate::testing::{HEALTH, Ledger, MAX_BLOCK_ENTRIES, OFFICES, public, with_offices};
use crate::verify::{self, VerifiedAuthorEntries, VerifyError};

const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/vectors/author-entries.json");
/// The author whose entries are listed.
const OFFICE: u8 = OFFICES[3];

/// A ledger, with the leaf and the time of each entry of [`OFFICE`] that a list must have.
struct Scene {
    ledger: Ledger,
    expected: Vec<(u64, u64)>,
    checkpoint: v1::Checkpoint,
}

impl Scene {
    fn new(rules_version: u32) -> Scene {
        let genesis = v1::Genesis {
            rules_version,
            ..with_offices().genesis
        };
        let mut ledger = Ledger::of(Chain::from_bytes(&canonical::encode(&genesis)).unwrap());
        Scene {
            checkpoint: ledger.checkpoint(&[0, 1, 2]),
            ledger,
            expected: Vec::new(),
        }
    }

    /// Records so many documents of the office. Each block begins with a document of another author.
    fn record(&mut self, count: u64) {
        let per_block = u64::from(MAX_BLOCK_ENTRIES) - 1;
        for done in (0..count).step_by(per_block as usize) {
            let ledger = &mut self.ledger;
            let first = ledger.tip().header.tree_size;
            let leaves = first + 1..=first + per_block.min(count - done);
            let mut entries = vec![ledger.evidence(first)];
            let of_office = |leaf| ledger.compose(ledger.evidence_draft(leaf), OFFICE, &[]);
            entries.extend(leaves.clone().map(of_office));
            assert_eq!(ledger.block(entries).header.tree_size, leaves.end() + 1);
            self.expected.extend(leaves.map(|leaf| (leaf, ledger.now)));
        }
        self.checkpoint = self.ledger.checkpoint(&[0, 1, 2]);
    }

    /// Records an entry of another member, which the office approves.
    fn approve(&mut self, kind: EntryKind, subject: &[u8], body: &impl prost::Message) {
        let draft = self.ledger.draft(kind, subject, body);
        let entry = self.ledger.compose(draft, OFFICES[0], &OFFICES[1..]);
        let leaf = self.ledger.submit(entry).unwrap();
        self.expected.push((leaf, self.ledger.now));
        self.checkpoint = self.ledger.checkpoint(&[0, 1, 2]);
    }

    /// The pages of all responses in one proof, and the number of responses.
    fn responses(&self, author: u8, from_ms: u64, to_ms: u64) -> (v1::AuthorEntriesProof, usize) {
        let state = &self.ledger.state;
        let root = Hash::from_slice(&self.ledger.tip().header.map_root).unwrap();
        let mut request = v1::ListAuthorEntriesRequest {
            author: public(author),
            from_ms,
            to_ms,
            before_page: 0,
        };
        let mut proof = prove(state, &|key| map::prove(state, &root, key), &request).unwrap();
        proof.checkpoint = Some(self.checkpoint.clone());
        let mut count = 1;
        loop {
            request.before_page = next_before_page(&proof.pages, from_ms);
            if request.before_page == 0 {
                return (proof, count);
            }
            let pages = earlier_pages(state, &request).unwrap();
            assert!(!pages.is_empty());
            proof.pages.extend(pages);
            count += 1;
        }
    }

    fn proof(&self, from_ms: u64, to_ms: u64) -> v1::AuthorEntriesProof {
        self.responses(OFFICE, from_ms, to_ms).0
    }

    fn verify(&self, proof: &v1::AuthorEntriesProof) -> Result<VerifiedAuthorEntries, VerifyError> {
        verify::author_entries(&self.ledger.chain, proof)
    }

    /// The time of the office's entry with this number.
    fn time_of(&self, number: usize) -> u64 {
        self.expected[number].1
    }
}

fn listed(list: &VerifiedAuthorEntries) -> Vec<(u64, u64)> {
    let entries = list.entries.iter();
    entries
        .map(|entry| (entry.leaf_index, entry.timestamp_ms))
        .collect()
}

#[test]
fn a_list_has_exactly_the_entries_of_its_period_and_costs_what_it_has() {
    let mut scene = Scene::new(11);
    scene.record(1_100);
    let (whole, responses) = scene.responses(OFFICE, 0, 0);
    assert_eq!((whole.pages.len(), responses), (18, 2));
    let list = scene.verify(&whole).unwrap();
    assert_eq!(listed(&list), scene.expected);
    assert_eq!(
        (list.from_ms, list.to_ms, list.proven_from_leaf),
        (0, None, None)
    );
    // The entries 63 and 64 share a block, and so do 127 and 128. The entries 959 and 960 do not.
    for (first, last) in [
        (0, 0),
        (63, 64),
        (64, 128),
        (959, 959),
        (960, 960),
        (1_099, 1_099),
    ] {
        let period = scene.time_of(first)..scene.time_of(last) + 1;
        let proof = scene.proof(period.start, period.end);
        assert!(proof.pages.len() <= 3, "{first}");
        let mut expected = scene.expected.clone();
        expected.retain(|(_, time_ms)| period.contains(time_ms));
        let list = scene.verify(&proof).unwrap();
        assert_eq!(listed(&list), expected, "{first}");
        assert_eq!((list.from_ms, list.to_ms), (period.start, Some(period.end)));
    }
    let list = scene.verify(&scene.proof(0, scene.ledger.now + 1)).unwrap();
    assert_eq!(list.to_ms, None, "a later block may be in the period");
}

#[test]
fn no_entry_can_be_omitted_repeated_or_moved_at_any_position() {
    let mut scene = Scene::new(11);
    scene.record(70);
    let good = scene.proof(0, 0);
    scene.verify(&good).unwrap();
    let edits: [fn(&mut Vec<v1::AuthorEntry>, usize, usize); 4] = [
        |entries, position, _| drop(entries.remove(position)),
        |entries, position, _| entries.insert(position, entries[position].clone()),
        |entries, position, next| entries[next] = entries[position].clone(),
        |entries, position, next| entries.swap(position, next),
    ];
    for (page, given) in good.pages.iter().enumerate() {
        let count = given.entries.len();
        for position in 0..count {
            for edit in edits {
                let mut proof = good.clone();
                edit(
                    &mut proof.pages[page].entries,
                    position,
                    (position + 1) % count,
                );
                assert!(scene.verify(&proof).is_err(), "{page} {position}");
            }
        }
    }
}

/// A ledger that changes to edition 11, and then has two pages of the office. The last entry is an approval. Also
/// returns a proof from before the change.
fn upgraded() -> (Scene, v1::AuthorEntriesProof) {
    let mut scene = Scene::new(10);
    scene.record(2);
    let too_early = scene.proof(0, 0);
    let change = v1::RulesChange {
        rules_version: 11,
        from_height: scene.ledger.tip().header.height + 2,
    };
    scene.approve(EntryKind::RulesChange, &[], &change);
    scene.expected.clear();
    scene.record(65);
    scene.record(2);
    let rekey = v1::AuthorRekey {
        author: public(HEALTH),
        public_key: public(150),
    };
    scene.approve(EntryKind::AuthorRekey, &rekey.author, &rekey);
    (scene, too_early)
}

#[test]
fn in_an_upgraded_ledger_the_list_says_where_it_starts() {
    let (scene, _) = upgraded();
    let list = scene.verify(&scene.proof(0, 0)).unwrap();
    assert_eq!(listed(&list), scene.expected);
    assert_eq!(list.proven_from_leaf, Some(4));
    let approvals = list.entries.iter().map(|entry| entry.is_approval);
    assert!(approvals.eq((0..68).map(|number| number == 67)));
    let later = scene.verify(&scene.proof(list.from_ms + 1, 0)).unwrap();
    assert_eq!(later.proven_from_leaf, None);
    assert!(scene.verify(&scene.proof(0, list.from_ms)).is_err());
}

fn false_proofs(scene: &Scene) -> Vec<(&'static str, v1::AuthorEntriesProof)> {
    let last_page = scene.proof(scene.time_of(65), 0);
    assert_eq!(last_page.pages.len(), 1);
    let edited = |edit: &dyn Fn(&mut v1::AuthorEntriesProof)| {
        let mut proof = last_page.clone();
        edit(&mut proof);
        proof
    };
    let with_entries =
        |edit: fn(&mut Vec<v1::AuthorEntry>)| edited(&|proof| edit(&mut proof.pages[0].entries));
    let first_page = scene.proof(0, scene.time_of(15));
    assert_eq!(first_page.pages.len(), 1);
    let without_newest = v1::AuthorEntriesProof {
        to_ms: 0,
        ..first_page
    };
    vec![
        (
            "the oldest page is missing",
            edited(&|proof| proof.from_ms = 0),
        ),
        (
            "the period starts with the first entry of the oldest page",
            edited(&|proof| proof.from_ms = scene.time_of(64)),
        ),
        ("the newest page is missing", without_newest),
        (
            "all pages are missing",
            edited(&|proof| proof.pages.clear()),
        ),
        (
            "a page is repeated",
            edited(&|proof| proof.pages.push(last_page.pages[0].clone())),
        ),
        (
            "the last entry is missing",
            with_entries(|entries| drop(entries.pop())),
        ),
        (
            "two entries are swapped",
            with_entries(|entries| entries.swap(1, 2)),
        ),
        (
            "an entry is repeated",
            with_entries(|entries| entries[2] = entries[1].clone()),
        ),
        (
            "an entry has another time",
            with_entries(|entries| entries[1].timestamp_ms -= 1),
        ),
        (
            "an approval is called an entry",
            with_entries(|entries| entries[3].is_approval = false),
        ),
        (
            "the list is another author's",
            edited(&|proof| proof.author = public(HEALTH)),
        ),
        ("the id is no author's", scene.responses(150, 0, 0).0),
        (
            "the start of the logs is missing",
            edited(&|proof| proof.start = None),
        ),
        (
            "the period is empty",
            edited(&|proof| proof.to_ms = proof.from_ms),
        ),
    ]
}

fn vectors() -> Value {
    let (scene, too_early) = upgraded();
    let chain = &scene.ledger.chain;
    let text = |proof| {
        let file = verify::write_file(&verify::author_entries_file(chain, proof));
        String::from_utf8(file.to_vec()).unwrap()
    };
    let valid = [
        ("the whole log", scene.proof(0, 0)),
        (
            "a period on the first page",
            scene.proof(scene.time_of(15), scene.time_of(30)),
        ),
        (
            "a period on the last page",
            scene.proof(scene.time_of(65), 0),
        ),
        ("an author without entries", scene.responses(HEALTH, 0, 0).0),
    ];
    let mut cases = Vec::new();
    for (case, proof) in valid {
        let list = scene.verify(&proof).unwrap();
        let leaves = Vec::from_iter(list.entries.iter().map(|entry| entry.leaf_index));
        cases.push(
            json!({ "name": case, "file": text(proof), "valid": true, "leaf_indexes": leaves }),
        );
    }
    let mut invalid = false_proofs(&scene);
    invalid.push(("the checkpoint is of edition 10", too_early));
    for (case, proof) in invalid {
        assert!(scene.verify(&proof).is_err(), "{case}");
        cases.push(json!({ "name": case, "file": text(proof), "valid": false }));
    }
    json!({
        "source": "Explained in docs/spec/formats.md. The keys are public: never use them.",
        "chain_id": chain.id.to_string(),
        "cases": cases,
    })
}

#[test]
fn lists_of_entries_give_the_published_proofs() {
    let committed = std::fs::read_to_string(PATH).unwrap();
    assert_eq!(
        vectors(),
        serde_json::from_str::<Value>(&committed).unwrap()
    );
}

mod by_hand {
    use super::*;

    #[test]
    #[ignore = "writes the vectors; run by hand when a format changes on purpose"]
    fn write_the_vectors() {
        std::fs::write(PATH, format!("{:#}\n", vectors())).unwrap();
    }
}
