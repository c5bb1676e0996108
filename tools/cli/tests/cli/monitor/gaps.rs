//! The state from which a replay is resumed, and what is checked in the blocks before it.

use bytes::Bytes;
use cairn_ledger::apps::health_codes::code;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::data::keyspace;
use cairn_ledger::data::log::TreeId;
use cairn_ledger::data::map::{self, MapCache};
use cairn_ledger::data::state::StateRead as _;
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::members;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::runtime::signers;
use cairn_proto::v1::{self, ChoiceResult, CodeStatus, EntryKind, Role, Visibility};

use super::auditor::Auditor;
use super::stories::{
    NEW_KEYS, altering, certificate, document, forge, join, order, proposal, restarted,
    signed_order, with_erasure,
};
use crate::fake::genesis::{AUTHORITY, MEMBERS, OFFICES, REGION, SHOP, mandate, public};
use crate::fake::{Ledger, Node, stream};
use crate::scene::codes::{DAY, GRANTERS, Order, complete_order, issue};
use crate::scene::lottery::Lottery;
use crate::scene::lottery::housing::ORDER;

/// Expects that a copy replays up to the end of `ledger`, without another gap.
#[track_caller]
fn replays_on(auditor: &Auditor, ledger: &Ledger) {
    let gaps = auditor.query("SELECT * FROM replay_gaps");
    auditor.once(&[&Node::for_auditors(ledger).url], &[], 0);
    let replayed = auditor.query("SELECT replayed_height FROM copy");
    assert_eq!(replayed, [ledger.header().height.to_string()]);
    assert_eq!(auditor.query("SELECT * FROM replay_gaps"), gaps);
}

/// Adds a block in which all members certify a value of the map that no entry has written.
fn tamper(ledger: &mut Ledger, (namespace, key): (&str, &[u8]), value: Bytes) {
    ledger.block(Vec::new());
    let change = [(map::map_key(namespace, key), value)].into();
    let root = Hash::from_slice(&ledger.header().map_root).unwrap();
    let (root, writes) = map::update(&ledger.state, &MapCache::new(0), &root, change).unwrap();
    ledger.state.commit(writes);
    forge(ledger, |header, _| header.map_root = root.to_bytes());
    let tip = ledger.state.get(&[keyspace::TIP]).unwrap().unwrap();
    let tip = [&tip[..16], &ledger.checkpoint().header].concat();
    ledger.state.commit(vec![(vec![keyspace::TIP], tip.into())]);
}

fn tamper_with_mandate(ledger: &mut Ledger, mandate: v1::Mandate) {
    let key = code::mandate_key(&mandate.authority, &mandate.region);
    let state = v1::MandateState {
        mandate: Some(mandate),
        ..Default::default()
    };
    let place = (code::MANDATE_NAMESPACE, &key[..]);
    tamper(ledger, place, canonical::encode(&state));
}

#[test]
fn the_number_of_replayed_blocks_is_said() {
    let mut ledger = with_erasure(Ledger::new());
    let auditor = Auditor::of(&ledger);
    let run = auditor.once(&[&Node::for_auditors(&ledger).url], &[], 0);
    assert!(run.stderr.contains("0 of 2 blocks are"), "{}", run.stderr);
    assert_eq!(run.one("replay-resumed")["details"]["replayed_blocks"], 0);
    document(&mut ledger, "Later", Visibility::Public);
    let run = auditor.once(&[&Node::for_auditors(&ledger).url], &[], 0);
    assert!(run.stderr.contains("1 of 3 blocks are"), "{}", run.stderr);
}

#[test]
fn a_quorum_cannot_hide_an_entry_without_mandate_approval_or_author_in_a_gap() {
    type Story = fn(&mut Ledger);
    let cases: [(&str, Story); 5] = [
        ("OUTSIDE_MANDATE", |ledger| {
            let mut wider = mandate(REGION, Role::Health);
            wider.reasons.push("protest".to_owned());
            tamper_with_mandate(ledger, wider);
            let mut order = Order::of(CodeStatus::Red, &[(1, 1)]).body;
            order.reason = "protest".to_owned();
            let entry = signed_order(ledger, &order);
            ledger.record(entry);
        }),
        ("APPROVAL_MISSING", |ledger| {
            tamper_with_mandate(ledger, mandate(REGION, Role::Unspecified));
            let order = Order::of(CodeStatus::Red, &[(1, 1)]).body;
            ledger.submit(EntryKind::StatusOrder, &[AUTHORITY], &[], &order);
        }),
        // An order is completed after its mandate was revoked.
        ("OUTSIDE_MANDATE", |ledger| {
            let entry = signed_order(ledger, &Order::of(CodeStatus::Red, &[(1, 1)]).body);
            let id = hash::plain(&entry.envelope);
            ledger.record(entry);
            let (authority, region) = (public(AUTHORITY), REGION.to_owned());
            let revoke = v1::MandateRevoke { authority, region };
            ledger.submit(
                EntryKind::MandateRevoke,
                &GRANTERS,
                &revoke.authority,
                &revoke,
            );
            tamper_with_mandate(ledger, mandate(REGION, Role::Health));
            complete_order(ledger, &id, &[(1, 1)]);
        }),
        ("OUTSIDE_MANDATE", |ledger| {
            tamper_with_mandate(ledger, mandate("wuxi", Role::Health));
            ledger.restricted = None;
            issue(ledger, "wuxi", 201..=202, u64::MAX);
        }),
        ("SIGNER_UNKNOWN", |ledger| {
            let (author, ended) = (public(SHOP), false);
            let owner = canonical::encode(&v1::AuthorKey { author, ended });
            tamper(ledger, (signers::KEY_NAMESPACE, &public(99)), owner);
            let evidence = v1::Evidence {
                hash: hash::plain(b"by a stranger").to_bytes(),
                ..Default::default()
            };
            ledger.submit(EntryKind::Evidence, &[99], &evidence.hash, &evidence);
        }),
    ];
    for (reason, story) in cases {
        let mut ledger = with_erasure(Ledger::in_edition(NEWEST_RULES));
        story(&mut ledger);
        for node in [Node::for_auditors(&ledger), Node::start(&ledger)] {
            let run = Auditor::of(&ledger).once(&[&node.url], &[], 10);
            let details = &run.one("rules-violated")["details"];
            assert_eq!(details["rejected"], reason);
            assert_eq!(details["leaf"], ledger.header().tree_size - 1);
        }
    }
}

#[test]
fn lawful_changes_in_a_gap_pass_although_a_node_withholds_one() {
    let mut ledger = with_erasure(Ledger::in_edition(NEWEST_RULES));
    let granted = mandate("wuxi", Role::Health);
    ledger.restricted = Some(EntryKind::MandateGrant);
    ledger.submit(
        EntryKind::MandateGrant,
        &GRANTERS,
        &granted.authority,
        &granted,
    );
    issue(&mut ledger, "wuxi", 201..=202, u64::MAX);
    order(&mut ledger, CodeStatus::Red, [1]);
    let mut four = members::newest(&ledger.state).unwrap().unwrap();
    join(&mut ledger);
    four.epoch = 2;
    let next_members = Some(four);
    let change = v1::MembershipChange { next_members };
    ledger.submit(EntryKind::MembershipChange, &OFFICES, &[], &change);
    document(&mut ledger, "Minutes", Visibility::Public);

    // The fake nodes need no client certificate, so only the copy can show that this is no public listener.
    let auditor = Auditor::of(&ledger);
    auditor.once(
        &[&Node::start(&Ledger::in_edition(NEWEST_RULES)).url],
        &[],
        0,
    );
    auditor
        .db()
        .execute_batch("UPDATE copy SET has_restricted = TRUE")
        .unwrap();
    let liar = altering(&ledger, |height, message| {
        if height == 3 {
            proposal(message).entries[0].body.clear();
        }
    });
    let run = auditor.once(&[&liar.url, &Node::for_auditors(&ledger).url], &[], 0);
    assert!(run.stderr.contains(&liar.url), "{}", run.stderr);
    let size = ledger.header().tree_size;
    let progress = auditor.query("SELECT * FROM public_check");
    assert_eq!(progress, [format!("{size}|")]);

    let run = Auditor::of(&ledger).once(&[&Node::start(&ledger).url], &[], 0);
    assert!(run.stderr.contains("leaf 2 is withheld"), "{}", run.stderr);
}

#[test]
fn the_members_of_a_restart_in_a_gap_are_known_to_the_check() {
    let mut ledger = restarted(&with_erasure(Ledger::new()));
    let mut next = members::newest(&ledger.state).unwrap().unwrap();
    next.epoch += 1;
    next.policy.as_mut().unwrap().threshold = 4;
    let next_members = Some(next);
    let change = v1::MembershipChange { next_members };
    ledger.submit(EntryKind::MembershipChange, &OFFICES, &[], &change);
    let certified = certificate(&ledger, ledger.checkpoint().header, NEW_KEYS);
    *ledger.checkpoints.last_mut().unwrap() = certified;
    let auditor = Auditor::of(&ledger);
    auditor.once(&[&Node::for_auditors(&ledger).url], &[], 0);
    assert_eq!(auditor.query("SELECT * FROM public_check"), ["3|"]);
}

#[test]
fn a_replay_goes_on_from_a_state_of_any_stage_of_a_lottery() {
    let mut lottery = Lottery::opened(with_erasure(Ledger::new()), |rules| {
        rules.seed_profile = v1::SeedProfile::Closed.into();
        rules.redemption_window_ms = DAY;
    });
    let steps: [fn(&mut Lottery); 4] = [
        Lottery::fill,
        |it| {
            it.freeze();
            it.contribute(&MEMBERS);
        },
        Lottery::void,
        |it| {
            it.contribute(&MEMBERS);
            it.publish(2);
        },
    ];
    let resumed = |ledger: &Ledger| {
        let auditor = Auditor::of(ledger);
        let run = auditor.once(&[&Node::for_auditors(ledger).url], &[], 0);
        run.one("replay-resumed");
        auditor
    };
    let auditors = steps.map(|step| {
        step(&mut lottery);
        resumed(&lottery.ledger)
    });
    let objection = lottery.object();
    lottery.rule(&objection);
    lottery.certify();
    lottery.promote();
    lottery.redeem();
    order(&mut lottery.ledger, CodeStatus::Red, [1]);
    for auditor in &auditors {
        replays_on(auditor, &lottery.ledger);
    }

    let mut housing = Lottery::corrected(with_erasure(Ledger::in_edition(NEWEST_RULES)));
    let corrected = resumed(&housing.ledger);
    housing.ledger.now += 3 * DAY;
    housing.roll(&[7, 0], &[0, 9]);
    housing.contribute(&MEMBERS);
    let drawn = resumed(&housing.ledger);
    housing.publish_all();
    housing.ledger.now += 2_000;
    housing.certify();
    housing.choose(&[(housing.ranks(ORDER)[0], ChoiceResult::Chosen, "3-1201")]);
    for auditor in [&corrected, &drawn] {
        replays_on(auditor, &housing.ledger);
    }
}

#[test]
fn a_node_whose_indexes_are_false_is_named_and_its_state_is_not_taken() {
    use keyspace::{LOTTERY_INDEX, RANK_OF, RANKING, ROSTER_CHUNK, ROSTER_TAGS, TILE};
    let mut lottery = Lottery::open(with_erasure(Ledger::new())).contributed();
    let ledger = lottery.ledger.clone();
    lottery.publish_all();
    order(&mut lottery.ledger, CodeStatus::Red, [1]);
    let acts = TreeId::acts_of(public(AUTHORITY)[..].try_into().unwrap());
    let trees = [TreeId::roster(&lottery.id), acts].map(|it| keyspace::key(TILE, &[it.as_bytes()]));
    let kinds = [ROSTER_CHUNK, ROSTER_TAGS, RANKING, RANK_OF, LOTTERY_INDEX].map(|it| vec![it]);
    for prefix in kinds.into_iter().chain(trees) {
        let [liar, honest] = [&ledger; 2].map(Node::for_auditors);
        liar.hook(move |backend, _: v1::StreamStateRequest| {
            let mut state = backend.state();
            let mut records = state.records.iter_mut();
            let record = records.find(|it| it.key.starts_with(&prefix)).unwrap();
            let mut value = record.value.to_vec();
            *value.last_mut().unwrap() ^= 1;
            record.value = value.into();
            Ok(stream(vec![state]))
        });
        let auditor = Auditor::of(&ledger);
        let run = auditor.once(&[&liar.url, &honest.url], &[], 10);
        assert_eq!(run.one("invalid-answer")["details"]["node"], liar.url);
        assert_eq!(run.one("replay-resumed")["details"]["node"], honest.url);
        replays_on(&auditor, &lottery.ledger);
    }
}

#[test]
fn false_indexes_that_an_earlier_release_has_taken_are_replaced() {
    let mut lottery = Lottery::open(with_erasure(Ledger::new()));
    lottery.fill();
    let [liar, honest] = [&lottery.ledger; 2].map(Node::for_auditors);
    let auditor = Auditor::of(&lottery.ledger);
    auditor.once(&[&liar.url], &[], 0);
    let earlier = "DROP TABLE checked_indexes; DROP TABLE public_check; DROP TABLE public_state;
        UPDATE state SET value = x'01' WHERE key >= x'72' AND key < x'73'";
    auditor.db().execute_batch(earlier).unwrap();
    let run = auditor.once(&[&honest.url], &[], 10);
    assert_eq!(run.one("invalid-answer")["details"]["node"], liar.url);
    lottery.freeze();
    lottery.contribute(&MEMBERS);
    replays_on(&auditor, &lottery.ledger);
}
