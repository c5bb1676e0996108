//! Safe defaults of proof files, and gates in an outage. The tests of a gate's region are in `gates/statements.rs`.

use cairn_client::json::proof;
use cairn_client::system::now_ms;
use cairn_client::text::timestamp;
use cairn_ledger::apps::health_codes::code::NAMESPACE;
use cairn_proto::v1::CodeStatus;

use crate::command::{cairn, json, stderr_of, stdout_of};
use crate::fake::Ledger;
use crate::fake::genesis::{MEMBERS, REGION};
use crate::scene::Scene;
use crate::scene::codes::{DAY, HOUR, Order, code, issue};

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

#[test]
fn passes_and_gates_work_in_an_outage_and_show_the_age() {
    let mut ledger = Ledger::new();
    issue(&mut ledger, REGION, 1..=1, now_ms() + DAY);
    let stopped_ms = now_ms() - HOUR / 2;
    let scene = Scene::of(ledger.cosigned(&MEMBERS, stopped_ms));
    let node = scene.node();
    let run = |args: &[&str]| cairn(args).env_remove("CAIRN_MAX_AGE").assert().success();

    let trust = scene.path("gate.trust");
    run(&node.args(&["trust", "export", "--out", &trust]));
    let shown = run(&node.args(&["pass", "show", &code(1).to_string()]));
    let noted = stderr_of(&shown);
    assert!(noted.contains(&timestamp(stopped_ms)), "{noted}");

    let printed = stdout_of(&shown);
    let pass = printed
        .lines()
        .find(|line| line.starts_with("CAIRN1:"))
        .unwrap();
    let judged = json(&["pass", "verify", pass, "--trust", &trust]);
    assert_eq!(judged["verdict"], "accepted");
    assert!(judged["age_ms"].as_u64().unwrap() >= HOUR / 2, "{judged}");
}
