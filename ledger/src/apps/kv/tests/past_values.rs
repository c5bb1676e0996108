//! The proofs of past values, and `ledger/vectors/past-values.json`.

use std::collections::BTreeMap;

use super::scene::*;
use super::*;
use crate::apps::kv::past::{Certificates, MAX_VERSIONS, Question, prove};
use crate::data::records;
use crate::governance::epochs::Epochs;
use crate::verify::{Answer, VerifiedPast};

const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/vectors/past-values.json");
const DAY: u64 = 86_400_000;
/// How long after its time a block is certified.
const DELAY: u64 = 100;
/// How long before a block the members have last renewed the certificate.
const RENEWAL: u64 = 2_000;

/// A ledger with the certificates that a node has. Times are counted from [`START`].
struct Timeline {
    ledger: Ledger,
    /// The first certificate of each block.
    stored: BTreeMap<u64, v1::Checkpoint>,
    newest: v1::Checkpoint,
}

impl Timeline {
    fn new(edition: u32) -> Timeline {
        let mut timeline = Timeline {
            ledger: in_edition(edition),
            stored: BTreeMap::new(),
            newest: v1::Checkpoint::default(),
        };
        timeline.renew(DELAY);
        timeline
    }

    fn renew(&mut self, time: u64) {
        let height = self.ledger.tip().header.height;
        let header = records::header_at(&self.ledger.state, height).unwrap();
        let signers = MEMBERS[..3].iter().map(|member| (*member, START + time));
        self.newest = certificate(&self.ledger.chain.id, header.unwrap(), signers);
        self.stored.entry(height).or_insert(self.newest.clone());
    }

    /// Records the drafts in one block, after an idle time in which the members have renewed the certificate.
    fn write(&mut self, time: u64, drafts: Vec<Draft>, has_certificate: bool) {
        self.renew(time - RENEWAL);
        self.ledger.now = START + time;
        let sign = |draft| signed(&self.ledger, draft, HEALTH, &[]);
        let proposal = v1::Proposal {
            timestamp_ms: START + time,
            checkpoint: true,
            certificate: has_certificate.then(|| self.newest.clone()),
            entries: drafts.into_iter().map(sign).collect(),
            ..v1::Proposal::default()
        };
        let outcomes = self.ledger.run(&proposal).outcomes;
        assert_eq!(outcomes.len(), proposal.entries.len());
        assert!(outcomes.iter().all(|outcome| outcome.rejected == 0));
        self.renew(time + DELAY);
    }

    fn draft(&self, row: &Row) -> Draft {
        named_value_draft(&self.ledger, HEALTH, row)
    }

    fn prove(&self, name: &str, question: Question) -> v1::PastProof {
        let first_covering = |height: u64| {
            let first = self.stored.range(height..).next();
            Ok(first.map(|(_, certificate)| certificate.clone()))
        };
        let certificates = Certificates {
            epochs: &Epochs::of_genesis(&self.ledger.chain),
            of_block: &|height| Ok(self.stored.get(&height).cloned()),
            first_covering: &first_covering,
        };
        let read = |source: Source<'_>| {
            prove(
                source,
                &certificates,
                public(HEALTH),
                name.to_owned(),
                question,
            )
        };
        source(&self.ledger, &self.newest, Bodies::Public, read).unwrap()
    }

    fn verified(&self, question: Question) -> VerifiedPast {
        verify::past(&self.ledger.chain, &self.prove(LICENCE, question)).unwrap()
    }

    /// The answer from the proof that a node sends for this time.
    fn answer_at(&self, time: u64) -> String {
        let question = Question::Time(START + time);
        describe(self.verified(question).answer(question))
    }
}

/// A licence that is granted, suspended, restored and deleted on four days. The leader omits the certificate from the
/// third block.
fn licence() -> Timeline {
    let mut timeline = Timeline::new(11);
    let granted = timeline.draft(&public_row(LICENCE, 1, "valid"));
    timeline.write(DAY, vec![granted], true);
    let rows = [
        restricted_row(LICENCE, 2, "suspended"),
        public_row("other", 1, "a"),
    ];
    let suspended = transaction_draft(&timeline.ledger, HEALTH, &rows);
    timeline.write(2 * DAY, vec![suspended], true);
    let restored = timeline.draft(&public_row(LICENCE, 3, "valid"));
    timeline.write(3 * DAY, vec![restored], false);
    let key = key(HEALTH);
    let author = Hash::from_slice(&public(HEALTH)).unwrap();
    let writer = Writer::new(timeline.ledger.chain.id, author, &key);
    let deletion = writer.prepare_deletion(LICENCE, "surrendered", true, 4);
    timeline.write(4 * DAY, vec![transaction(vec![deletion.unwrap()])], true);
    timeline.renew(5 * DAY);
    timeline
}

/// The state and the numbers of the versions, as in JSON.
fn summary(answer: Answer<'_>) -> (&'static str, Vec<u64>) {
    match answer {
        Answer::Held(version) => (version.content.key(), vec![version.state.version]),
        Answer::Absent => ("absent", Vec::new()),
        Answer::Uncertain(candidates) => {
            let numbers = candidates
                .versions
                .iter()
                .map(|version| version.state.version);
            ("uncertain", numbers.collect())
        }
        Answer::NoSuchVersion { .. } => ("no-version", Vec::new()),
        Answer::NotCovered => ("not-covered", Vec::new()),
    }
}

fn describe(answer: Answer<'_>) -> String {
    let (state, numbers) = summary(answer);
    let mut text = format!("{state} {numbers:?}");
    if let Answer::Uncertain(candidates) = answer {
        text += if candidates.may_be_absent {
            " or absent"
        } else {
            ""
        };
        text += if candidates.may_be_later {
            " or later"
        } else {
            ""
        };
    }
    text
}

/// The times at both sides of each bound of [`licence`], with their answers.
const ANSWERS: [(u64, &str); 16] = [
    (0, "absent []"),
    (DAY - RENEWAL, "absent []"),
    (DAY - RENEWAL + 1, "uncertain [1] or absent"),
    (DAY + DELAY - 1, "uncertain [1] or absent"),
    (DAY + DELAY, "present [1]"),
    (2 * DAY - RENEWAL, "present [1]"),
    (2 * DAY - RENEWAL + 1, "uncertain [1, 2]"),
    (2 * DAY + DELAY, "withheld [2]"),
    // Without the renewed certificate, the whole idle day is uncertain.
    (2 * DAY + DELAY + 1, "uncertain [2, 3]"),
    (3 * DAY + DELAY - 1, "uncertain [2, 3]"),
    (3 * DAY + DELAY, "present [3]"),
    (4 * DAY - RENEWAL, "present [3]"),
    (4 * DAY, "uncertain [3, 4]"),
    (4 * DAY + DELAY, "deleted [4]"),
    (5 * DAY, "deleted [4]"),
    (5 * DAY + 1, "uncertain [4] or later"),
];

#[test]
fn a_time_is_certain_exactly_outside_the_bounds_of_all_changes() {
    let timeline = licence();
    for (time, expected) in ANSWERS {
        assert_eq!(timeline.answer_at(time), expected, "at {time}");
    }
}

#[test]
fn a_proof_for_another_question_gives_the_same_answer_or_no_certain_one() {
    let timeline = licence();
    for number in 1..=4 {
        let past = timeline.verified(Question::Version(number));
        for (time, expected) in ANSWERS {
            let found = describe(past.answer(Question::Time(START + time)));
            let is_weaker = found == "not-covered []" || found == format!("{expected} or later");
            assert!(
                found == expected || is_weaker,
                "{number} at {time}: {found}"
            );
        }
    }
    let first = timeline.verified(Question::Version(1));
    assert_eq!(
        first.answer(Question::Time(START + 5 * DAY)),
        Answer::NotCovered
    );
    let last = timeline.verified(Question::Version(4));
    assert_eq!(last.answer(Question::Time(START)), Answer::NotCovered);
}

#[test]
fn a_version_comes_with_its_period_or_is_proven_not_to_exist() {
    let timeline = licence();
    let past = timeline.verified(Question::Version(1));
    assert_eq!(describe(past.answer(Question::Version(1))), "present [1]");
    assert_eq!(past.answer(Question::Version(2)), Answer::NotCovered);
    let periods = past.periods();
    let periods = periods
        .iter()
        .map(|period| (period.from_ms, period.until_ms));
    let expected = [
        (0, Some(START + DAY - RENEWAL)),
        (START + DAY + DELAY, Some(START + 2 * DAY - RENEWAL)),
        (START + 2 * DAY + DELAY, None),
    ];
    assert_eq!(Vec::from_iter(periods), expected);
    let beyond = Question::Version(5);
    let past = timeline.verified(beyond);
    assert_eq!(past.answer(beyond), Answer::NoSuchVersion { latest: 4 });
}

#[test]
fn a_name_that_was_never_written_is_absent_only_until_the_certificate() {
    let timeline = Timeline::new(8);
    assert_eq!(timeline.answer_at(DELAY), "absent []");
    assert_eq!(
        timeline.answer_at(DELAY + 1),
        "uncertain [] or absent or later"
    );
}

#[test]
fn all_versions_of_a_busy_moment_are_candidates_up_to_the_limit() {
    let mut timeline = Timeline::new(8);
    let numbers = Vec::from_iter(1..=MAX_VERSIONS as u64 + 1);
    for block in numbers.chunks(MAX_BLOCK_ENTRIES as usize) {
        let draft = |number: &u64| timeline.draft(&public_row(LICENCE, *number, "busy"));
        let drafts = block.iter().map(draft).collect();
        timeline.write(DAY + block[0], drafts, true);
    }
    let expected = format!(
        "uncertain {:?} or absent or later",
        &numbers[..MAX_VERSIONS]
    );
    assert_eq!(timeline.answer_at(DAY), expected);
}

#[test]
fn nothing_is_certain_where_a_clock_that_was_set_back_makes_the_bounds_overlap() {
    let mut timeline = licence();
    let header = timeline.stored[&1].header.clone();
    let signers = MEMBERS[..3].iter().map(|member| (*member, START + DAY / 2));
    let early = certificate(&timeline.ledger.chain.id, header, signers);
    timeline.stored.insert(1, early);
    assert_eq!(timeline.answer_at(DAY / 2 - 1), "absent []");
    assert_eq!(timeline.answer_at(DAY / 2), "uncertain [1] or absent");
    assert_eq!(timeline.answer_at(DAY - RENEWAL), "uncertain [1] or absent");
    assert_eq!(timeline.answer_at(DAY - RENEWAL + 1), "present [1]");
}

#[test]
fn a_past_version_does_not_pass_for_the_latest_one() {
    let timeline = licence();
    let versions = timeline.prove(LICENCE, Question::Version(1)).versions;
    assert!(verify::kv(&timeline.ledger.chain, &versions.unwrap()).is_err());
}

#[test]
fn no_byte_of_the_bounds_can_change() {
    let timeline = licence();
    let good = timeline.prove(LICENCE, Question::Version(4));
    let bytes = good.bounds[0].encode_to_vec();
    for position in 0..bytes.len() {
        let mut flipped = bytes.clone();
        flipped[position] ^= 1 << (position % 8);
        if let Ok(bounds) = canonical::decode(&flipped) {
            let proof = v1::PastProof {
                bounds: vec![bounds],
                ..good.clone()
            };
            assert!(
                verify::past(&timeline.ledger.chain, &proof).is_err(),
                "byte {position}"
            );
        }
    }
}

/// What a dishonest node could make of the proof of the versions 2 and 3.
fn false_proofs(timeline: &Timeline) -> Vec<(&'static str, v1::PastProof)> {
    let good = timeline.prove(LICENCE, Question::Version(2));
    let edited = |edit: &dyn Fn(&mut v1::PastProof)| {
        let mut proof = good.clone();
        edit(&mut proof);
        proof
    };
    let with_versions =
        |edit: &dyn Fn(&mut v1::KvProof)| edited(&|proof| edit(proof.versions.as_mut().unwrap()));
    let stored = |height: u64| Some(timeline.stored[&height].clone());
    let foreign = Timeline::new(10).newest;
    let latest = timeline
        .prove(LICENCE, Question::Version(4))
        .versions
        .unwrap()
        .latest;
    vec![
        (
            "the bounds of two versions are swapped",
            edited(&|proof| proof.bounds.swap(0, 1)),
        ),
        (
            "a version has no bounds",
            edited(&|proof| proof.bounds.truncate(1)),
        ),
        (
            "there are bounds without a version",
            edited(&|proof| proof.bounds.push(good.bounds[1].clone())),
        ),
        (
            "before is missing",
            edited(&|proof| proof.bounds[0].before = None),
        ),
        (
            "after is missing",
            edited(&|proof| proof.bounds[0].after = None),
        ),
        (
            "before covers the version",
            edited(&|proof| proof.bounds[0].before = stored(3)),
        ),
        (
            "after does not cover the version",
            edited(&|proof| proof.bounds[0].after = stored(2)),
        ),
        (
            "before is from another ledger",
            edited(&|proof| proof.bounds[0].before = Some(foreign.clone())),
        ),
        (
            "the time of a cosignature is changed",
            edited(&|proof| {
                proof.bounds[0].before.as_mut().unwrap().cosignatures[0].cosigned_at_ms += DAY;
            }),
        ),
        (
            "the newest version is removed",
            edited(&|proof| {
                proof.bounds.remove(0);
                proof.versions.as_mut().unwrap().pages[0].versions.remove(0);
            }),
        ),
        (
            "the map proof is that of the latest version",
            with_versions(&|versions| versions.latest = latest.clone()),
        ),
        (
            "there are two pages",
            with_versions(&|versions| versions.pages.push(versions.pages[0].clone())),
        ),
        (
            "the proof is for another name",
            with_versions(&|versions| versions.name = "other".to_owned()),
        ),
    ]
}

fn vectors() -> Value {
    let mut timeline = licence();
    let chain = timeline.ledger.chain.clone();
    let text = |proof| {
        let file = verify::write_file(&verify::past_file(&chain, proof));
        String::from_utf8(file.to_vec()).unwrap()
    };
    let valid = [
        ("before the first version", LICENCE, Question::Time(START)),
        ("versions 1 and 2", LICENCE, Question::Version(1)),
        (
            "bounds without the renewed certificate",
            LICENCE,
            Question::Version(2),
        ),
        (
            "a deletion as the latest version",
            LICENCE,
            Question::Version(3),
        ),
        (
            "a name that was never written",
            "licence/18",
            Question::Time(START),
        ),
    ];
    let mut cases = Vec::new();
    for (case, name, question) in valid {
        let proof = timeline.prove(name, question);
        let past = verify::past(&chain, &proof).unwrap();
        let answers = ANSWERS.map(|(time, _)| {
            let (state, versions) = summary(past.answer(Question::Time(START + time)));
            json!({ "at_ms": START + time, "state": state, "versions": versions })
        });
        cases.push(json!({ "name": case, "file": text(proof), "valid": true, "answers": answers }));
    }
    let mut invalid = false_proofs(&timeline);
    let mut beyond = timeline.prove(LICENCE, Question::Version(4));
    timeline.write(6 * DAY, Vec::new(), true);
    beyond.bounds[0].after = Some(timeline.newest.clone());
    invalid.push(("after is higher than the page's checkpoint", beyond));
    for (case, proof) in invalid {
        assert!(verify::past(&chain, &proof).is_err(), "{case}");
        cases.push(json!({ "name": case, "file": text(proof), "valid": false }));
    }
    json!({
        "source": "Explained in docs/spec/formats.md. The keys are public: never use them.",
        "chain_id": chain.id.to_string(),
        "cases": cases,
    })
}

#[test]
fn past_values_give_the_published_proofs_and_answers() {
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
