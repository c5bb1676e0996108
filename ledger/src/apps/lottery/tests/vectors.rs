//! The formats of a lottery, pinned by `ledger/vectors/lottery.json`, which is readable from any
//! language. A value that changes here changes every draw: that needs another `rules_version`.
#![allow(clippy::unwrap_used)]

use cairn_proto::v1;
use serde_json::Value;

use crate::apps::lottery::holder::Presented;
use crate::apps::lottery::index::Entrants;
use crate::apps::lottery::roster::{self, Row, TagKey};
use crate::apps::lottery::seed::{self, Beacon, Frozen};
use crate::apps::lottery::{draw, rounds, unit_key};
use crate::crypto::bls::{self, SeedSecret};
use crate::hash::Hash;

fn hash(v: &Value) -> Hash {
    Hash::from_slice(&bytes(v)).unwrap()
}

fn bytes(v: &Value) -> Vec<u8> {
    hex::decode(v.as_str().unwrap()).unwrap()
}

fn number(v: &Value) -> u32 {
    v.as_u64().unwrap().try_into().unwrap()
}

fn list(v: &Value) -> &[Value] {
    v.as_array().unwrap()
}

fn published() -> Value {
    serde_json::from_str(include_str!("../../../../vectors/lottery.json")).unwrap()
}

#[test]
fn formats_are_the_published_ones() {
    let json = published();

    let v = &json["row"];
    let salt = hash(&v["salt"]).0;
    let commitment = roster::commitment(&salt, &bytes(&v["identity"]), &bytes(&v["holder_key"]));
    let identity = roster::identity_hash(&salt, &bytes(&v["identity"]));
    assert_eq!(identity, hash(&v["identity_hash"]));
    assert_eq!(commitment, hash(&v["commitment"]));
    let key = |office: &str| TagKey::new(&hash(&v[office]).0, &hash(&v["lottery_id"]));
    let inner = key("registrar_key").inner_tag(&bytes(&v["identity"]));
    assert_eq!(Hash(inner), hash(&v["inner_tag"]));
    let tag = key("notary_key").tag(&inner);
    assert_eq!(Hash(tag), hash(&v["tag"]));
    let tag_key = roster::tag_key_commitment(&hash(&v["notary_key"]).0);
    assert_eq!(tag_key, hash(&v["notary_tag_key_commitment"]));
    let row = Row {
        commitment: commitment.0,
        tag,
        tier: number(&v["tier"]),
        weight: number(&v["weight"]),
    };
    assert_eq!(row.leaf_data().to_vec(), bytes(&v["leaf_data"]));
    assert_eq!(row.leaf_hash(), hash(&v["leaf_hash"]));

    let v = &json["seed"];
    let (chain_id, lottery_id) = (hash(&v["chain_id"]), hash(&v["lottery_id"]));
    let (roster_root, dice) = (hash(&v["roster_root"]), bytes(&v["dice"]));
    let frozen = Frozen {
        chain_id: &chain_id,
        lottery_id: &lottery_id,
        attempt: number(&v["attempt"]),
        roster_root: &roster_root,
        count: v["count"].as_u64().unwrap(),
        dice: &dice,
    };
    let message = seed::contribution_message(&frozen);
    assert_eq!(message, hash(&v["contribution_message"]));
    let removal = &json["removed_rows"];
    let removed = list(&removal["removed"])
        .iter()
        .map(|v| v.as_u64().unwrap());
    let drawn_root = roster::drawn_root(&roster_root, &removed.collect::<Vec<u64>>());
    assert_eq!(drawn_root, hash(&removal["drawn_root"]));
    let corrected = seed::contribution_message(&Frozen {
        roster_root: &drawn_root,
        ..frozen
    });
    assert_eq!(corrected, hash(&removal["contribution_message"]));
    let secret = SeedSecret::from_bytes(&bytes(&v["secret"])).unwrap();
    let public = secret.public_key();
    assert_eq!(public.to_vec(), bytes(&v["seed_key"]));
    let proof = bls::prove_possession(&secret);
    assert_eq!(proof.to_vec(), bytes(&v["seed_key_proof"]));
    let contribution = seed::sign_contribution(&secret, &message);
    assert_eq!(contribution.to_vec(), bytes(&v["contribution"]));
    let beacon = Beacon {
        chain_hash: &bytes(&v["beacon_chain_hash"]),
        round: v["beacon_round"].as_u64().unwrap(),
        randomness: &hash(&v["beacon_randomness"]).0,
    };
    let seed = seed::seed(&frozen, &[&contribution, &[]], Some(&beacon));
    assert_eq!(seed, hash(&v["seed_second_contributor_absent"]));

    let without_beacon = seed::seed(&frozen, &[&contribution, &[]], None);
    assert_eq!(
        without_beacon,
        hash(&v["seed_closed_second_contributor_dropped"])
    );

    let v = &json["redemption"];
    let holder = ed25519_dalek::SigningKey::from_bytes(&hash(&v["holder_secret"]).0);
    let shop = bytes(&v["shop"]);
    let presented = Presented {
        chain_id: &chain_id,
        lottery_id: &lottery_id,
        attempt: number(&v["attempt"]),
        serial: v["serial"].as_u64().unwrap(),
        shop: &shop,
        signed_at_ms: v["signed_at_ms"].as_u64().unwrap(),
    };
    let (holder_key, signature) = (bytes(&v["holder_key"]), bytes(&v["signature"]));
    assert_eq!(presented.message(), bytes(&v["message"]));
    assert_eq!(presented.sign(&holder).to_vec(), signature);
    assert!(presented.is_signed_by(&holder_key, &signature));

    for v in list(&json["tickets"]) {
        let (tier, serial, weight) = (&v["tier"], &v["serial"], &v["weight"]);
        let ticket = draw::least_ticket(&seed, number(tier), number(serial), number(weight));
        assert_eq!(Hash(ticket), hash(&v["ticket"]), "{v}");
    }
}

/// Computed by the verifier in Python.
#[test]
fn rounds_are_drawn_as_published() {
    let v = &published()["rounds"];
    let tier = |v: &Value| v1::Tier {
        quota: number(&v["quota"]),
        then: number(&v["then"]),
        ..Default::default()
    };
    let rules = v1::LotteryOpen {
        tiers: list(&v["tiers"]).iter().map(tier).collect(),
        order_of_choice: true,
        ..Default::default()
    };
    let mut entrants = Entrants::default();
    for row in list(&v["rows"]) {
        entrants.push(number(&row["tier"]), number(&row["weight"]));
    }
    entrants.remove(list(&v["removed"]).iter().map(|v| v.as_u64().unwrap()));
    let drawn = rounds::draw(&hash(&v["seed"]), &rules, &entrants);
    assert_eq!(drawn.len(), list(&v["rankings"]).len());
    let stated = list(&v["rankings"]).iter().zip(list(&v["winners"]));
    for (round, (ranking, winners)) in drawn.iter().zip(stated) {
        let serials: Vec<u32> = list(ranking).iter().map(number).collect();
        assert_eq!(round.ranking.serials().collect::<Vec<_>>(), serials);
        assert_eq!(round.winners as u64, winners.as_u64().unwrap());
    }
}

#[test]
fn a_unit_has_the_published_key_in_every_spelling() {
    let v = &published()["unit"];
    for spelling in list(&v["spellings"]) {
        let unit = spelling.as_str().unwrap();
        let key = unit_key(&hash(&v["lottery_id"]), number(&v["attempt"]), unit);
        assert_eq!(key, bytes(&v["key"]), "{unit:?}");
    }
}
