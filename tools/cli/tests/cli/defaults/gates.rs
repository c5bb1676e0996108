//! Safe defaults of proof files and audits. The tests of a gate's region are in `gates/statements.rs`.

use cairn_client::json::proof;
use cairn_ledger::code::NAMESPACE;
use cairn_proto::v1::CodeStatus;

use crate::command::json;
use crate::fake::Ledger;
use crate::fake::genesis::REGION;
use crate::scene::Scene;
use crate::scene::codes::{DAY, Order, code, issue};

#[test]
fn a_proof_file_states_the_status_of_its_own_time_unless_another_is_requested() {
    let mut ledger = Ledger::current();
    let end_ms = ledger.now + DAY;
    issue(&mut ledger, REGION, 1..=1, end_ms);
    Order::of(CodeStatus::Yellow, &[(1, 1)]).give(&mut ledger);
    let scene = Scene::of(ledger);
    let bytes = scene.map_proof(NAMESPACE, &code(1).0);
    let file = scene.write("code.proof", &bytes);
    let id = scene.id();
    let verify = ["proof", "verify", &file, "--chain-id", &id];

    let of_library = proof::verify(&scene.ledger.chain.id, &bytes, None).unwrap();
    for facts in [json(&verify), of_library] {
        assert_eq!(facts["at_ms"], facts["certificate"]["latest_as_of_ms"]);
        assert_eq!(facts["effective_status"], "yellow");
    }

    let later = json(&[&verify[..], &["--now-ms", &end_ms.to_string()]].concat());
    assert_eq!(later["at_ms"], end_ms);
    assert_eq!(later["effective_status"], "expired");
}
