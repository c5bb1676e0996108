//! Members that behave as nodes do cause no alarm, and members that go back do.
#![allow(clippy::unwrap_used)]

use proptest::prelude::*;

use super::*;
use crate::data::{checkpoint, policy};
use crate::encoding::canonical;
use crate::testing::{self, MEMBERS, certificate, public};
use crate::verify::health_codes::pass::testing::{City, HOUR, NOW};

/// The most members in these tests.
const MOST: usize = 7;

/// What one member does. Times are real ones, after `NOW`.
#[derive(Debug, Clone)]
struct Member {
    /// How far its clock is ahead.
    ahead_ms: u64,
    /// When it gets the higher block. `None`: it is cut off.
    switches_ms: Option<u64>,
    /// How long before that it made its cosignature in the lower certificate.
    before_ms: u64,
    /// How long after that it made its cosignature in the higher certificate.
    after_ms: u64,
    /// Its place in the order in which each certificate takes cosignatures.
    places: [u8; 2],
}

fn member() -> impl Strategy<Value = Member> {
    let time = || prop_oneof![Just(0), 0..3 * TOLERANCE_MS, 0..HOUR];
    let switches = prop::option::weighted(0.8, time());
    (time(), switches, time(), time(), any::<[u8; 2]>()).prop_map(
        |(ahead_ms, switches_ms, before_ms, after_ms, places)| Member {
            ahead_ms,
            switches_ms,
            before_ms,
            after_ms,
            places,
        },
    )
}

/// Any number of members with any threshold. A policy that is not safe has `detect_only`.
fn set_of(count: usize, threshold: usize) -> v1::MemberSet {
    let member = |n: u8| v1::Member {
        raft_id: n.into(),
        institution: format!("institution {n}"),
        role: v1::Role::Government.into(),
        cosign_key: public(n),
        ..Default::default()
    };
    let mut set = v1::MemberSet {
        epoch: 0,
        members: (1..).take(count).map(member).collect(),
        policy: Some(v1::QuorumPolicy {
            threshold: (1 + threshold % count).try_into().unwrap(),
            min_roles: 1,
            detect_only: false,
        }),
    };
    let detect_only = policy::check(&set).is_err();
    set.policy.as_mut().unwrap().detect_only = detect_only;
    set
}

/// The certificate of the block at `height`, with a quorum and up to `extra` more of the
/// cosignatures. Each has its place and its time; `None`, if there are too few.
fn certified(
    set: &v1::MemberSet,
    height: u64,
    cosigned: impl Iterator<Item = Option<(u8, u64)>>,
    extra: usize,
) -> Option<CertifiedCheckpoint> {
    let cosigned = (1..).zip(cosigned);
    let mut cosigned: Vec<_> = cosigned.filter_map(|(n, it)| Some((it?, n))).collect();
    cosigned.sort_unstable();
    cosigned.truncate(set.policy.unwrap().threshold as usize + extra);
    let (id, members_hash) = (Hash([1; 32]), chain::members_hash(set).to_bytes());
    let header = v1::Header {
        chain_id: id.to_bytes(),
        epoch: set.epoch,
        height,
        parent_hash: id.to_bytes(),
        rules_version: 1,
        log_root: id.to_bytes(),
        map_root: id.to_bytes(),
        outcomes_root: id.to_bytes(),
        next_members_hash: members_hash.clone(),
        members_hash,
        checkpoint: true,
        ..Default::default()
    };
    let signers = cosigned.into_iter().map(|((_, at_ms), n)| (n, at_ms));
    let proto = certificate(&id, canonical::encode(&header), signers);
    match checkpoint::certify(&id, set, &proto) {
        Err(CertifyError::QuorumNotMet { .. }) => None,
        certified => Some(certified.unwrap()),
    }
}

impl Member {
    fn higher(&self) -> Option<(u8, u64)> {
        let at_ms = NOW + self.ahead_ms + self.switches_ms? + self.after_ms;
        Some((self.places[1], at_ms))
    }

    /// Its last renewal may be late by the whole tolerance. If it is cut off, it renews for ever.
    fn lower(&self) -> Option<(u8, u64)> {
        let last_ms = self.switches_ms.map_or(10 * HOUR, |ms| ms + TOLERANCE_MS);
        let at_ms = NOW + self.ahead_ms + last_ms - self.before_ms;
        Some((self.places[0], at_ms))
    }
}

proptest! {
    #[test]
    fn slow_members_any_clocks_and_one_liar_cause_no_alarm(
        members in prop::collection::vec(member(), 1..=MOST),
        threshold in 0..MOST,
        extra in [0..3usize, 0..3usize],
        lies in any::<bool>(),
    ) {
        let set = set_of(members.len(), threshold);
        let mut lower: Vec<_> = members.iter().map(Member::lower).collect();
        let mut higher: Vec<_> = members.iter().map(Member::higher).collect();
        if lies && !checkpoint::detects_only(&set) {
            (lower[0], higher[0]) = (Some((0, u64::MAX)), Some((0, 0)));
        }
        let lower = certified(&set, 5, lower.into_iter(), extra[0]).unwrap();
        if let Some(higher) = certified(&set, 8, higher.into_iter(), extra[1]) {
            prop_assert!(between(&lower, &higher).is_none());
            prop_assert!(between(&higher, &lower).is_none());
        }
    }

    #[test]
    fn members_that_go_back_are_named_once_their_clocks_have_passed_the_tolerance(
        members in prop::collection::vec(member(), 1..=MOST),
        threshold in 0..MOST,
        extra in [0..3usize, 0..3usize],
    ) {
        let set = set_of(members.len(), threshold);
        let Some(higher) = certified(&set, 8, members.iter().map(Member::higher), extra[1]) else {
            return Ok(());
        };
        let back_ms = higher.cosigned().map(|(_, ms)| ms).max().unwrap() + TOLERANCE_MS + 1;
        let again = |member: &Member| Some((member.places[0], back_ms + member.ahead_ms));
        let lower = certified(&set, 5, members.iter().map(again), extra[0]).unwrap();
        let both = lower.signers().filter(|it| higher.signers().any(|other| other == *it));
        let both: Vec<&str> = both.map(|member| member.institution.as_str()).collect();
        prop_assert!(both.len() > 1 || checkpoint::detects_only(&set));
        for found in [between(&lower, &higher), between(&higher, &lower)] {
            prop_assert_eq!(found.is_some(), !both.is_empty());
            if let Some(found) = found {
                prop_assert_eq!((found.lower(), found.higher()), (&lower, &higher));
                prop_assert_eq!(&found.institutions(), &both);
            }
        }
    }
}

#[test]
fn only_a_lower_block_of_the_same_members_beyond_the_tolerance_counts() {
    let set = set_of(4, 2);
    let at = |set: &v1::MemberSet, height, ms| {
        certified(set, height, (0..4).map(|_| Some((0, ms))), 1).unwrap()
    };
    let (higher, late_ms) = (at(&set, 8, NOW), NOW + TOLERANCE_MS + 1);
    assert!(between(&at(&set, 7, late_ms), &higher).is_some());
    assert!(between(&at(&set, 7, late_ms - 1), &higher).is_none());
    assert!(between(&at(&set, 8, late_ms), &higher).is_none());
    assert!(between(&higher, &at(&set, 8, late_ms)).is_none());
    // The members after a restart, with the next number of an epoch or with the same one.
    let (mut next, mut other) = (set.clone(), set.clone());
    next.epoch = 1;
    other.members[0].address = "moved.example:7601".to_owned();
    for restarted in [next, other] {
        assert!(between(&at(&restarted, 7, late_ms), &higher).is_none());
    }
}

#[test]
fn a_quorum_that_is_cut_off_under_detect_only_causes_no_alarm() {
    let set = set_of(4, 1);
    let (early, late) = (Some((0, NOW)), Some((0, NOW + HOUR)));
    let higher = certified(&set, 8, [early, early, None, None].into_iter(), 2).unwrap();
    let lower = certified(&set, 5, [early, early, late, late].into_iter(), 2).unwrap();
    assert_eq!(lower.latest_as_of_ms(), NOW + HOUR);
    assert!(between(&lower, &higher).is_none());
}

#[test]
fn evidence_is_verified_from_the_chain_id_alone() {
    let mut city = City::new("a");
    city.rotate(0, 120, NOW - 2 * HOUR);
    let (header, higher) = (city.header(NOW - HOUR), city.checkpoint(NOW - HOUR));
    let signers: Vec<_> = city.keys.iter().map(|key| (*key, NOW)).collect();
    let lower = city.certify(&header, &signers);
    city.rotate(1, 121, NOW);
    let epochs = Epochs::follow(&city.chain, &city.changes).unwrap();
    let [lower, higher] = [lower, higher].map(|it| epochs.certify(&it).unwrap());
    let found = between(&lower, &higher).unwrap();
    let (id, bytes) = (city.chain.id, found.write_file(&city.chain, &city.changes));

    let read = read_file(&id, &bytes).unwrap().unwrap();
    assert_eq!((&read.lower, &read.higher), (&lower, &higher));
    assert!(read_file(&testing::chain().id, &bytes).is_err());
    assert!(read_file(&id, &bytes[..bytes.len() - 9]).is_err());
    assert!(read_file(&id, b"another file").unwrap().is_none());
    let exchanged = Rollback {
        lower: &higher,
        higher: &lower,
    };
    let error = read_file(&id, &exchanged.write_file(&city.chain, &city.changes)).unwrap_err();
    assert_eq!(error, FileError::Text.into());
    // The first of two parts with one label counts.
    let too_few = city.certify(&header, &[(MEMBERS[3], NOW)]);
    let edited = [file::write(LOWER_LABEL, &too_few), bytes].concat();
    let error = read_file(&id, &edited).unwrap_err();
    assert!(matches!(error, EvidenceError::Certificate(_)), "{error}");
}
