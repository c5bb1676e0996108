//! Results never replace a file that cannot be created again. `saved::slow::secrets` tries every flag.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Output;

use crate::command::cairn;
use crate::fake::Node;
use crate::fake::genesis::{HEALTH, REGION, public};
use crate::scene::Scene;
use crate::scene::codes::code;
use crate::scene::live::Live;
use crate::scene::lottery::office::receipts;

fn run(live: &Live, line: &str) -> Output {
    let mut command = cairn(&live.args(&Vec::from_iter(line.split(' '))));
    command.current_dir(live.path("")).output().unwrap()
}

fn succeeds(live: &Live, line: &str) {
    let output = run(live, line);
    assert!(output.status.success(), "{line}: {output:?}");
}

/// Expects the command to fail, and to leave the file as it is.
fn keeps(live: &Live, line: &str, name: &str) {
    let before = fs::read(live.path(name)).unwrap();
    let output = run(live, line);
    assert!(
        fs::read(live.path(name)).unwrap() == before,
        "{line} replaced {name}"
    );
    assert!(!output.status.success(), "{line}");
    assert!(
        String::from_utf8_lossy(&output.stderr).contains(name),
        "{output:?}"
    );
}

#[test]
fn no_result_replaces_a_key_receipts_issued_codes_or_a_journal() {
    let live = Live::of(Scene::city().ledger);
    live.key("authority");
    live.write("receipts.csv", receipts(&live.id(), &[1, 2], &[]));
    succeeds(
        &live,
        &format!(
            "code issue --key authority.key --region {REGION} --valid-days 9 --count 2 --out codes.csv"
        ),
    );
    succeeds(
        &live,
        &format!("intake begin --key authority.key --region {REGION} --journal station.journal"),
    );
    for command in [
        "proof get entry 0 --out".to_owned(),
        "checkpoint show --out".to_owned(),
        "trust export --out".to_owned(),
        "audit report --out".to_owned(),
        format!("kv list --author {} --out", hex::encode(public(HEALTH))),
        format!("code status {} --out", code(2)),
        format!("pass show {} --png", code(2)),
    ] {
        for name in [
            "authority.key",
            "receipts.csv",
            "codes.csv",
            "station.journal",
        ] {
            keeps(&live, &format!("{command} {name}"), name);
        }
        // An empty file and an earlier result are replaced.
        live.write("result", "");
        for _ in 0..2 {
            succeeds(&live, &format!("{command} result"));
            assert!(fs::metadata(live.path("result")).unwrap().len() > 0);
        }
    }
}

#[test]
fn no_result_replaces_an_input_of_its_command() {
    let live = Live::start();
    live.key("notary");
    live.write("minutes", "minutes");
    let record = "evidence record --key notary.key --file minutes --receipt";
    keeps(&live, &format!("{record} ./minutes"), "minutes");
    assert!(live.node.submitted().is_empty());
    succeeds(&live, &format!("{record} minutes.proof"));
    keeps(
        &live,
        "audit report --file minutes --out minutes",
        "minutes",
    );
    keeps(&live, "proof get entry 0 --out genesis.bin", "genesis.bin");
}

#[test]
fn a_checkpoint_is_replaced_only_by_one_that_extends_it() {
    let live = Live::start();
    let behind = Node::start(&live.ledger);
    let save = "checkpoint show --out kept";
    succeeds(&live, save);
    live.node.change(|ledger| ledger.grow(2));
    succeeds(&live, save);
    let newer = cairn_ledger::encoding::canonical::encode(&live.node.ledger().checkpoint());
    assert_eq!(fs::read(live.path("kept")).unwrap(), newer);

    let mut command = cairn(&behind.args(&["checkpoint", "show", "--out", &live.path("kept")]));
    command.assert().failure();
    assert_eq!(fs::read(live.path("kept")).unwrap(), newer);
    keeps(&live, "proof get entry 0 --out kept", "kept");
}

#[test]
fn only_its_owner_can_read_a_file_with_a_health_code() {
    let scene = Scene::city();
    let node = Node::for_auditors(&scene.ledger);
    let code = code(2);
    for command in [
        "code status",
        "proof get code",
        "audit code",
        "audit report --code",
    ] {
        let out = scene.path(command);
        let line = format!("{command} {code} --out");
        let words = Vec::from_iter(line.split(' ').chain([&*out]));
        cairn(&node.args(&words)).assert().success();
        let mode = fs::metadata(&out).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "{command}");
    }
}
