//! Changes of members: whose loss would stop the ledger, and activations that come too late.

use cairn_ledger::entry::write_draft;
use cairn_proto::v1::{self, EntryKind};
use tonic::Code;

use crate::command::{cairn, fails, json, stdout_of};
use crate::fake::genesis::OFFICES;
use crate::fake::{Ledger, error};
use crate::scene::Scene;

/// The members without one of them, so that all three have to sign.
fn without(ledger: &Ledger, raft_id: u64) -> Option<v1::MemberSet> {
    let mut next = ledger.chain.members.clone();
    next.epoch += 1;
    next.members.retain(|member| member.raft_id != raft_id);
    Some(next)
}

fn preparation(ledger: &mut Ledger, leaves: u64, withdraw: bool) -> v1::SignedEntry {
    let next_members = without(ledger, leaves);
    let body = v1::MembershipPreparation {
        next_members,
        withdraw,
    };
    let draft = ledger.draft(EntryKind::MembershipPreparation, &[], &body);
    ledger.sign(draft, &OFFICES)
}

fn change(ledger: &mut Ledger, leaves: u64) -> v1::SignedEntry {
    let next_members = without(ledger, leaves);
    let draft = ledger.draft(
        EntryKind::MembershipChange,
        &[],
        &v1::MembershipChange { next_members },
    );
    ledger.sign(draft, &OFFICES)
}

fn prepared() -> Scene {
    let mut ledger = Ledger::current();
    let entry = preparation(&mut ledger, 3, false);
    ledger.record(entry);
    Scene::of(ledger)
}

fn warns(args: &[&str]) -> bool {
    let printed = stdout_of(&cairn(args).assert().success());
    printed.contains("office key of Institution 1 or Institution 2 or Institution 4 is final")
}

#[test]
fn every_review_says_whose_loss_would_stop_the_ledger() {
    let mut scene = prepared();
    let node = scene.node();
    assert!(warns(&node.args(&["member", "show"])));
    let (key, second) = (scene.key("notary"), scene.key("government"));
    let out = scene.path("new.draft");
    assert!(warns(&node.args(&[
        "member",
        "propose",
        "--remove",
        "3",
        "--threshold",
        "3",
        "--key",
        &key,
        "--out",
        &out
    ])));
    assert!(warns(
        &node.args(&["entry", "sign", &out, "--key", &second, "--yes"])
    ));

    let ledger = &mut scene.ledger;
    let restart = v1::MembershipRestart {
        next_members: without(ledger, 3),
        ..Default::default()
    };
    let restart = ledger.draft(EntryKind::MembershipRestart, &[], &restart);
    for (entry, expected) in [
        (change(ledger, 3), true),
        (preparation(ledger, 3, false), true),
        (preparation(ledger, 3, true), false),
        (ledger.sign(restart, &OFFICES), true),
    ] {
        let draft = scene.write("a.draft", write_draft(&entry));
        for args in [
            node.args(&["member", "diff", &draft]),
            vec!["entry", "show", &draft],
        ] {
            assert_eq!(warns(&args), expected, "{args:?}");
            assert_eq!(json(&args)["losses"].is_array(), expected);
        }
    }
}

#[test]
fn a_late_activation_says_what_came_first() {
    let mut scene = prepared();
    let key = scene.key("notary");
    let ledger = &mut scene.ledger;
    for (mut first, expected) in [
        (Some(change(ledger, 3)), "somebody else has activated"),
        (Some(change(ledger, 2)), "another change of members"),
        (Some(preparation(ledger, 3, true)), "has withdrawn"),
        (Some(preparation(ledger, 2, false)), "has replaced"),
        (None, "no certificate shows"),
    ] {
        let node = scene.node();
        let timeout = if first.is_some() { "60" } else { "5" };
        let (refuse, refused) = std::sync::mpsc::channel();
        node.hook(move |_, _: v1::SubmitEntryRequest| {
            refuse.send(()).unwrap();
            Err(error(
                Code::FailedPrecondition,
                "APPROVAL_MISSING",
                "add it: ",
            ))
        });
        // The certificate comes some reads after the refusal.
        let mut reads = 0;
        node.hook(move |backend, request: v1::GetMapProofRequest| {
            reads += u32::from(reads > 0 || refused.try_recv().is_ok());
            if let Some(entry) = first.take_if(|_| reads > 3) {
                backend.ledger.record(entry);
            }
            backend.get_map_proof(request)
        });
        let args = ["member", "activate", "--key", &key, "--timeout", timeout];
        let told = fails(&node.args(&args), 1);
        assert!(
            told.contains(expected) && !told.contains("APPROVAL"),
            "{told}"
        );
    }
}
