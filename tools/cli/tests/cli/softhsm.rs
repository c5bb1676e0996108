//! Keys in a token, with the real module of SoftHSM. These tests fail where it is not installed.

use std::fs;
use std::path::Path;
use std::process::Command;

use assert_cmd::assert::Assert;
use cairn_proto::v1::{self, EntryKind};

use crate::command::{cairn, stderr_of};
use crate::desk::{Desk, folder, wait_until};
use crate::fake::Ledger;
use crate::scene::live::Live;
use crate::scene::lottery::Lottery;

const MODULE: &str = "/usr/lib/softhsm/libsofthsm2.so";
const PIN: &str = "567890";
/// The notary's key of the fake ledger, in PKCS #8.
const NOTARY: &str = "MC4CAQAwBQYDK2VwBCIEIAsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsL";

/// Runs a command in the scene's folder, with its tokens.
fn run(live: &Live, args: &[&str]) -> Assert {
    let mut command = cairn(args);
    command.env("CAIRN_NODE", &live.node.url);
    command.env("CAIRN_GENESIS", live.path("genesis.bin"));
    command.env("SOFTHSM2_CONF", live.path("softhsm2.conf"));
    command.current_dir(live.path("")).assert()
}

/// Puts the notary's key into a token, and returns the path of its key file.
fn token(live: &Live) -> String {
    let missing = "SoftHSM is missing: apt-get install softhsm2";
    assert!(Path::new(MODULE).exists(), "{missing}");
    fs::create_dir(live.path("tokens")).unwrap();
    let line = format!("directories.tokendir = {}\n", live.path("tokens"));
    let settings = live.write("softhsm2.conf", line);
    let pem = format!("-----BEGIN PRIVATE KEY-----\n{NOTARY}\n-----END PRIVATE KEY-----\n");
    let pem = live.write("key.pem", pem);
    for args in [
        &["--init-token", "--free", "--so-pin", "1234"][..],
        &["--import", &pem, "--token", "office", "--id", "01"],
    ] {
        let mut util = Command::new("softhsm2-util");
        util.args(args).args(["--label", "office", "--pin", PIN]);
        let output = util.env("SOFTHSM2_CONF", &settings).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    std::os::unix::fs::symlink(MODULE, live.path("module.so")).unwrap();
    let args = [
        "key",
        "token",
        "--module",
        "module.so",
        "--out",
        "token.key",
    ];
    run(live, &args).success();
    live.path("token.key")
}

mod needs_softhsm {
    use super::*;

    #[test]
    #[ignore = "needs SoftHSM: tools/test --all"]
    fn softhsm_signs_for_a_script_with_a_relative_module_and_a_pin_of_its_own() {
        let live = Live::start();
        let key = token(&live);
        cairn(&["key", "show", &key]).assert().success();
        let mut record = vec!["evidence", "record", "--key", &key, "--file", "key.pem"];
        record.extend(["--passphrase-file", "secrets"]);
        live.write("secrets", "of the tag key\n");
        let stderr = stderr_of(&run(&live, &record).code(1));
        assert!(stderr.contains("add a line KEYFILE=PIN"), "{stderr}");
        live.write("secrets", format!("of the tag key\ntoken.key={PIN}\n"));
        run(&live, &record).success();
        assert_eq!(live.kinds(), [EntryKind::Evidence]);
    }

    #[test]
    #[ignore = "needs SoftHSM: tools/test --all"]
    fn softhsm_at_a_waiting_desk_signs_with_no_other_pin_and_gets_none_after_a_restart() {
        let lottery = Lottery::opened(Ledger::current(), |rules| {
            rules.seed_profile = v1::SeedProfile::Closed.into();
            rules.objection_window_ms = 3_600_000;
        });
        let mut lottery = lottery.contributed();
        lottery.publish_all();
        lottery.ledger.block(Vec::new());
        let (page, live) = (format!("/lottery/{}", lottery.id), Live::of(lottery.ledger));
        folder(&live, &[&token(&live)]);
        let desk = Desk::start(&live, &live.node.url);
        let deed = [("document", "deed.pdf", "a deed")];
        let pin = [("passphrase-author", PIN)];
        desk.post(&format!("{page}/certify"), &pin, &deed).unwrap();
        wait_until("the wait", || desk.get(&page).contains("/stop\""));

        let draft = |pin: &str| {
            let permit = [("body.hash", "permit.pdf", "a permit")];
            desk.post("/entry/evidence", &[("passphrase-author", pin)], &permit)
        };
        assert!(draft("000000").unwrap_err().contains("The PIN is wrong"));
        assert!(draft("").unwrap_err().contains("Enter its PIN"));
        draft(PIN).unwrap();

        drop(desk);
        let shown = Desk::start(&live, &live.node.url).settled(&page);
        assert!(shown.contains("Enter its PIN"), "{shown}");
    }
}
