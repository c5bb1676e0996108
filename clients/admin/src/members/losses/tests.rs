//! The warnings for usual ledgers, and a comparison with trying all sets of members.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::*;

/// Members without numbers, as in a draft. A name begins with the first letter of its role.
fn set(names: &str, threshold: u32, min_roles: u32, detect_only: bool) -> v1::MemberSet {
    let member = |name: &str| v1::Member {
        institution: name.to_owned(),
        role: MEMBER_ROLES["NGI".find(&name[..1]).unwrap()].into(),
        office_key: vec![1].into(),
        ..v1::Member::default()
    };
    v1::MemberSet {
        epoch: 0,
        members: names.split(' ').map(member).collect(),
        policy: Some(v1::QuorumPolicy {
            threshold,
            min_roles,
            detect_only,
        }),
    }
}

#[track_caller]
fn says(set: &v1::MemberSet, expected: &[&str]) {
    let notes = of(set);
    assert_eq!(notes.len(), expected.len(), "{notes:#?}");
    for (note, expected) in notes.iter().zip(expected) {
        assert!(note.en.contains(expected), "{}", note.en);
    }
}

#[test]
fn three_of_three_need_everybody() {
    says(
        &set("N G I", 3, 2, false),
        &[
            "while N or G or I is down",
            "N or G or I returns with cairn-node recover",
            "office key of N or G or I is final",
            "(role: any), with threshold = 3",
            "set threshold = 2, detect_only = true in",
        ],
    );
}

#[test]
fn detect_only_does_not_help_a_lone_role() {
    says(
        &set("N G1 G2 G3", 3, 2, false),
        &[
            "while N is down",
            "at N, all members have to perform a disaster recovery",
            "office key of N is final",
            "institute), with threshold = 4",
            "set min_roles = 1 in",
        ],
    );
    let advice = advise_policy(&numbered(set("N G1 G2", 3, 2, false))).unwrap();
    assert!(
        advice
            .en
            .contains("threshold = 2, min_roles = 1, detect_only")
    );
}

#[test]
fn no_warning_if_nobody_is_needed_or_the_policy_is_rejected() {
    says(&set("N G I", 2, 2, true), &[]);
    says(&set("N G1 G2 I", 3, 2, false), &[]);
    says(&set("N G1 G2 G3 I", 4, 2, false), &[]);
    says(&set("N G I", u32::MAX, 2, false), &[]);
}

#[test]
fn nodes_need_a_majority_and_offices_need_keys() {
    says(
        &set("N G G I", 2, 2, true),
        &["while G is down", "add another member"],
    );
    let mut set = set("N G1 G2 I", 3, 2, false);
    set.members[1].office_key.clear();
    says(
        &set,
        &["N or G2 or I is final", "add institutions", "detect_only"],
    );
    set.members[2].office_key.clear();
    says(&set, &["too few members have an office key"]);
}

/// The institutions that are in every set of members that can certify, and in every set that can sign a change.
fn by_brute_force(set: &v1::MemberSet) -> [BTreeSet<&str>; 2] {
    let (all, policy) = (&set.members, set.policy.unwrap());
    let [mut nodes, mut offices] = [(); 2].map(|()| names(all));
    for bits in 0..1_u32 << all.len() {
        let chosen = || {
            (0..all.len())
                .filter(|at| (bits >> at) & 1 == 1)
                .map(|at| &all[at])
        };
        let roles: BTreeSet<i32> = chosen().map(|it| it.role).collect();
        if bits.count_ones() < policy.threshold || roles.len() < policy.min_roles as usize {
            continue;
        }
        if 2 * chosen().count() > all.len() {
            nodes = &nodes & &names(chosen());
        }
        if chosen().all(|it| !it.office_key.is_empty()) {
            offices = &offices & &names(chosen());
        }
    }
    [nodes, offices]
}

fn names<'a>(members: impl IntoIterator<Item = &'a v1::Member>) -> BTreeSet<&'a str> {
    members.into_iter().map(|it| &*it.institution).collect()
}

fn is_sound(set: &v1::MemberSet) -> bool {
    policy::check(set).is_ok() && by_brute_force(set).iter().all(BTreeSet::is_empty)
}

fn valid_sets() -> impl Strategy<Value = v1::MemberSet> {
    let member = (0..12_u8, 0..3_usize, prop::bool::weighted(0.9));
    let member = member.prop_map(|(name, role, has_office)| v1::Member {
        institution: name.to_string(),
        role: MEMBER_ROLES[role].into(),
        office_key: vec![1; has_office.into()].into(),
        ..v1::Member::default()
    });
    (
        prop::collection::vec(member, 1..8),
        1..8_u32,
        1..4_u32,
        any::<bool>(),
    )
        .prop_map(|(members, threshold, roles, detect_only)| {
            numbered(v1::MemberSet {
                members,
                ..set("N", threshold, roles, detect_only)
            })
        })
        .prop_filter("a rejected policy", |set| policy::check(set).is_ok())
}

proptest! {
    #[test]
    fn losses_and_advice_agree_with_trying_all_sets(set in valid_sets()) {
        let found = [needed(&set, can_certify), needed(&set, can_govern)].map(names);
        prop_assert_eq!(found, by_brute_force(&set));
        prop_assert_eq!(of(&set).is_empty(), is_sound(&set));

        let with = |policy| v1::MemberSet { policy: Some(policy), ..set.clone() };
        let (now, advised) = (set.policy.unwrap(), other_policy(&set));
        prop_assert!(advised.is_none_or(|policy| is_sound(&with(policy))));
        if !now.detect_only && advised.is_none_or(|policy| policy.detect_only) {
            for threshold in 1..8 {
                for min_roles in 1..=now.min_roles {
                    let safe = with(v1::QuorumPolicy { threshold, min_roles, ..now });
                    prop_assert!(!is_sound(&safe));
                }
            }
        }
        let (threshold, roles) = further_member(&set).unwrap_or_default();
        for role in roles {
            let mut larger = with(v1::QuorumPolicy { threshold, ..now });
            larger.members.push(v1::Member {
                institution: "new".to_owned(),
                role: role.into(),
                office_key: vec![1].into(),
                ..v1::Member::default()
            });
            prop_assert!(is_sound(&larger));
        }
    }
}
