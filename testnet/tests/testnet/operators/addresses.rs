//! Nodes that move or can only dial out, and addresses that cannot work.

use std::fs;

use super::site::{Site, until};

#[test]
fn three_members_go_on_whichever_of_them_moves_or_cannot_be_dialled() {
    let mut site = Site::with_members(3);
    let elsewhere = site.ports(9).peers;
    // One of them has the highest peer id. Nobody is told the new address.
    for n in 1..=3 {
        site.kill(n);
        site.start_with(n, &format!("--listen {elsewhere}"));
        site.record();
        site.kill(n);
        site.start(n);
    }
    // Two move at once, and only one operator knows where the other node is.
    let second = site.ports(8).peers;
    site.kill(2);
    site.kill(3);
    site.start_with(2, &format!("--listen {elsewhere}"));
    site.start_with(3, &format!("--listen {second} --peer 2={elsewhere}"));
    site.record();
    // Member 2 lists member 3 last.
    until("true", || {
        site.node_json(2, "status")["peers"][1]["connected"].to_string()
    });

    for (address, cause) in [
        ("127.0.0.1", "no port"),
        (&site.ports(1).peers.to_string(), "same address"),
    ] {
        let refused = site.refused(&format!(
            "member propose --move 2={address} --key 1/office.key --out x"
        ));
        assert!(refused.contains(cause), "{refused}");
    }
    let read = site.propose(&format!("--move 2={elsewhere} --move 3={second}"));
    assert!(
        read.contains(&format!("gets another address: \"{elsewhere}\"")),
        "{read}"
    );
    site.ok_after_restart("entry sign change.draft --key 3/office.key --yes --submit");
    site.record();
}

#[test]
fn an_address_that_cannot_be_dialled_enters_no_card_and_no_genesis() {
    let site = Site::new();
    (1..=3).for_each(|n| site.init(n, ""));
    let card = fs::read_to_string(site.path("3/member.card")).unwrap();
    let genesis = "genesis new --name Trial --card 1/member.card --card 2/member.card --card edited.card --out g";
    let edit = |address: &str| {
        let edited = card.replace(&site.ports(3).peers.to_string(), address);
        fs::write(site.path("edited.card"), edited).unwrap();
    };
    for address in [
        "127.0.0.1",
        "http://127.0.0.1:17601",
        "127.0.0.1：17601",
        "::1:17601",
        "127.0.0.300:17601",
        "127.0.0.1:0",
    ] {
        edit(address);
        let member = format!("--institution A --role notary --address {address} --out new");
        let keys = "--network 1/node/keys/network.key --cosign 1/node/keys/cosign.key --seed 1/seed.key --office 1/office.key";
        for line in [
            &format!("member init {member}"),
            &format!("key card {member} {keys}"),
            genesis,
        ] {
            let refused = site.refused(line);
            assert!(refused.contains("is not an address"), "{line}: {refused}");
        }
    }
    edit(&site.ports(1).peers.to_string());
    assert!(site.refused(genesis).contains("same address"));
    assert!(!site.path("new").exists() && !site.path("g").exists());
}
