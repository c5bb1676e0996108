//! `ledger/vectors/signatures.json`: signatures on which Ed25519 libraries disagree, with the verdict of each equation.

use curve25519_dalek::constants::{ED25519_BASEPOINT_POINT as B, EIGHT_TORSION};
use curve25519_dalek::scalar::Scalar;
use serde_json::{Value, json};

use crate::crypto::ed25519::{Equation, Signed};
use crate::edition::COFACTORED_SIGNATURES;
use crate::entry::tests::{
    challenge, evidence_with_torsion, joined, ledger_in, receipt_of, small_order,
};
use crate::hash;
use crate::verify;

const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/vectors/signatures.json");
const MESSAGE: &[u8] = b"cairn";

/// The case of a signature by `key` with the commitment `r`. `secret` and `nonce` are their discrete logarithms,
/// apart from components of small order.
fn case(why: String, (key, secret): ([u8; 32], u64), (r, nonce): ([u8; 32], u64)) -> Value {
    let s = Scalar::from(nonce) + challenge(&r, &key, MESSAGE) * Scalar::from(secret);
    let signature = joined(&r, s.as_bytes());
    let signed = Signed {
        key: &key,
        message: MESSAGE.to_vec(),
        signature: &signature,
    };
    json!({
        "why": why,
        "key": hex::encode(key),
        "message": hex::encode(MESSAGE),
        "signature": hex::encode(signature),
        "strict": Equation::Strict.verify(&signed),
        "cofactored": Equation::Cofactored.verify(&signed),
    })
}

fn signatures() -> Vec<Value> {
    let mixed = |scalar: u64, torsion: usize| {
        let point = Scalar::from(scalar) * B + EIGHT_TORSION[torsion];
        (point.compress().0, scalar)
    };
    let mut cases = Vec::new();
    for in_key in [0, 1, 4] {
        for in_r in 0..8 {
            let why =
                format!("A has the component {in_key}·T and R has {in_r}·T, where T has order 8");
            cases.push(case(why, mixed(7, in_key), mixed(11, in_r)));
        }
    }
    for point in small_order() {
        cases.push(case(
            "A has small order".to_owned(),
            (point, 0),
            mixed(11, 0),
        ));
        cases.push(case(
            "R has small order".to_owned(),
            mixed(7, 0),
            (point, 0),
        ));
    }
    cases
}

/// The receipt of an entry that only the cofactored equation accepts.
fn receipt(edition: u32) -> Value {
    let ledger = ledger_in(edition, None);
    let receipt = receipt_of(&ledger, &evidence_with_torsion(&ledger));
    let file = cairn_proto::v1::ProofFile {
        genesis: ledger.chain.bytes.clone(),
        receipt: Some(receipt.clone()),
        ..Default::default()
    };
    json!({
        "edition": edition,
        "chain_id": ledger.chain.id.to_string(),
        "entry_id": hash::plain(&receipt.envelope).to_string(),
        "file": String::from_utf8(crate::encoding::file::write("CAIRN PROOF", &file).to_vec()).unwrap(),
        "valid": verify::receipt(&ledger.chain, &receipt, None).is_ok(),
    })
}

fn vectors() -> Value {
    let first = COFACTORED_SIGNATURES.first_edition();
    json!({ "signatures": signatures(), "receipts": [receipt(first - 1), receipt(first)] })
}

#[test]
fn signatures_with_components_of_small_order_get_their_verdicts() {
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
