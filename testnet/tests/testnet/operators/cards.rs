//! A founder's node compares its card with the genesis before its first start.

use std::fs;

use cairn_testnet::Operator;

use super::{says, without_ledger};

/// Gives node 1 a genesis in which `card` stands for its institution.
fn install_genesis(rig: &Operator, card: &str) {
    let card = rig.new_file(card);
    let genesis = rig.new_name("genesis");
    rig.ok(&format!(
        "genesis new --name Trial --card {card} --card 2/member.card --card 3/member.card --threshold 3 --out {genesis}"
    ));
    fs::copy(rig.path(&genesis), rig.path("1/node/genesis.bin")).unwrap();
}

#[test]
fn a_node_does_not_start_from_a_genesis_that_differs_from_its_card() {
    let mut rig = without_ledger();
    rig.init(1, "--author point-of-sale");
    rig.init(2, "");
    rig.init(3, "");
    rig.ok("key new --purpose author --out other.key");
    let card = fs::read_to_string(rig.path("1/member.card")).unwrap();
    for (key, part) in [
        ("1/office.key", "the office key"),
        ("1/point-of-sale.key", "the author"),
    ] {
        install_genesis(
            &rig,
            &card.replace(&rig.public_key(key), &rig.public_key("other.key")),
        );
        for command in ["check", "run"] {
            says(
                &rig.try_node(1, command).unwrap_err(),
                &format!("it lists {part}"),
            );
        }
        assert_eq!(rig.node_json(1, "doctor")["cause"], "card-differs");
        assert!(!rig.path("1/node/data/identity").exists());
    }

    install_genesis(&rig, &card);
    says(&rig.node_ok(1, "check"), "initial.card matches the genesis");

    // Once the node has run, its institution may have a newer card.
    rig.serve(1);
    rig.stop(1);
    fs::copy(rig.path("2/member.card"), rig.path("1/node/initial.card")).unwrap();
    rig.node_ok(1, "check");
}
