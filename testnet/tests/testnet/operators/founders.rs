//! A ledger outlives its founders. Everybody takes only the steps that the manual prints.

use std::fs;

use cairn_testnet::{Monitor, Operator, until};

use super::{program, says, without_ledger};
use crate::printed;

/// The machine of each founder, that of its successor, and the successor's authors.
const SUCCESSIONS: [(u64, u64, &str); 3] = [
    (3, 4, "--author organiser,registrar"),
    (1, 5, ""),
    (2, 6, ""),
];
/// The machine of an institution that joins when no address of the genesis answers any more.
const LATE: u64 = 7;
const REGION: &str = "lakeside";

mod extended {
    use super::*;

    /// Guarded by `new_members_prove_the_original_dates_after_every_founder_has_left`.
    #[test]
    fn the_founders_leave_and_the_ledger_goes_on() {
        let mut rig = without_ledger();
        rig.admits_replicas = true;
        let founders =
            [(1, ""), (2, ""), (3, "--author authority")].map(|(n, flags)| rig.init(n, flags));
        rig.found(founders.into(), "");
        let mut first_day = FirstDay::of(&mut rig);

        // More blocks would only make each backup slower.
        rig.under_writes(800, |rig| {
            for (founder, successor, authors) in SUCCESSIONS {
                let new = rig.init(successor, &format!("--newcomer {authors}"));
                rig.replace(founder, new);
                first_day.learn_members(rig);
            }
            rig.revoke(&rig.public_key("3/authority.key"), "3/authority.key");
            let late = rig.init(LATE, "--newcomer --author authority");
            rig.join(late, None);
            first_day.learn_members(rig);
            for key in [
                "1/office.key",
                "2/office.key",
                "3/office.key",
                "3/authority.key",
            ] {
                for line in rig.roles_of(key) {
                    rig.is_refused_as("SIGNER_UNKNOWN", &line);
                }
            }

            grant_and_revoke_a_mandate(rig);
            erase(rig, &first_day.restricted_entry);
            hold_a_lottery(rig);
            rig.repair(5);
            rig.serve(5);
            rig.check("a new member has repaired its node");
        });
        first_day.still_holds(&mut rig);
    }
}

/// What was recorded on the first day, and who has followed the ledger since.
struct FirstDay {
    code: String,
    restricted_entry: String,
    replica: u64,
    monitor: Option<Monitor>,
}

impl FirstDay {
    fn of(rig: &mut Operator) -> FirstDay {
        let (replica, monitor) = (rig.start_replica(&[1, 2]), rig.start_monitor(&[1, 2, 3]));
        rig.decide_form(&mandate(rig, "3/authority.key"));
        rig.ok(&issue("3/authority.key", "first.csv"));
        let codes = fs::read_to_string(rig.path("first.csv")).unwrap();
        let code = codes.lines().nth(1).unwrap().split(',').next().unwrap();
        for gate in ["updated", "scanning"] {
            rig.ok(&format!("trust export --out {gate}.trust"));
        }
        rig.ok("kv put licence/17 valid --public --key 1/office.key");
        rig.ok("kv get licence/17 --author Member-1 --allow-revoked --out licence.proof");
        let put = rig.json("kv put patient/3 recovered --restricted --key 2/office.key");
        FirstDay {
            code: code.to_owned(),
            restricted_entry: put["entry_id"].as_str().expect("an entry").to_owned(),
            replica,
            monitor: Some(monitor),
        }
    }

    /// The steps after every change of members.
    fn learn_members(&mut self, rig: &mut Operator) {
        let machines = rig.running();
        let sources = machines
            .iter()
            .map(|it| format!("https://{}", rig.ports(*it).replicas()));
        let sources = Vec::from_iter(sources);
        rig.edit_settings(self.replica, |it| it["follow"]["sources"] = sources.into());
        rig.stop(self.replica);
        rig.serve(self.replica);
        drop(self.monitor.take());
        self.monitor = Some(rig.start_monitor(&machines));
        rig.ok("trust export --out newer.trust");
        says(
            &at_gate(rig, "trust update newer.trust --trust updated.trust"),
            "exit status: 0",
        );
    }

    fn still_holds(self, rig: &mut Operator) {
        for proof in ["first.proof", "licence.proof"] {
            let offline = at_gate(rig, &format!("proof verify {proof} --genesis genesis.bin"));
            says(&offline, "exit status: 0");
        }
        let licence = rig.json("kv get licence/17 --author Member-1 --allow-revoked");
        assert_eq!(licence["text"], "valid", "{licence}");

        // A replica that begins today knows only the genesis, too.
        let (newest, late) = (rig.json("checkpoint show"), rig.start_replica(&[LATE]));
        for replica in [self.replica, late] {
            until("200 OK", || rig.readiness(replica));
            let ask = format!("checkpoint show --node {}", rig.ports(replica).grpc);
            until(&newest["header_hash"].to_string(), || {
                rig.json(&ask).to_string()
            });
        }

        let node = rig.ports(self.replica).grpc;
        let shown = rig.json(&format!("pass show {} --node {node}", self.code));
        let pass = shown["pass"].as_str().unwrap();
        let verify = |gate: &str, scanned: &str| {
            let scanned = rig.new_file(scanned);
            at_gate(
                rig,
                &format!("pass verify --from {scanned} --trust {gate}.trust -o json"),
            )
        };
        says(&verify("updated", pass), "exit status: 0");
        says(&verify("scanning", pass), "UNKNOWN_EPOCH");
        let changes = rig.ok("trust changes");
        let changes = Vec::from_iter(changes.lines().filter(|it| it.starts_with("CAIRN")));
        says(
            &verify("scanning", &changes.join("\n")),
            "CHANGE_OF_MEMBERS",
        );
        says(&verify("scanning", pass), "exit status: 0");

        // Each change was prepared and activated.
        let events = [
            ("members-changed", 8),
            ("mandate-changed", 3),
            ("bodies-erased", 1),
        ];
        rig.wait(self.monitor.unwrap().finish(&events));
        rig.ok("audit follow --once --some-members --copy late.sqlite");
    }
}

/// Runs `cairn` on a computer that knows no node.
fn at_gate(rig: &Operator, line: &str) -> String {
    let mut cairn = program("cairn");
    let output = cairn
        .args(line.split(' '))
        .current_dir(rig.path(""))
        .output()
        .unwrap();
    format!("{}: {}", output.status, printed(&output))
}

fn mandate(rig: &Operator, authority: &str) -> String {
    let id = rig.public_key(authority);
    format!(
        "entry = 'mandate-grant'\nauthority = '{id}'\nregion = '{REGION}'\nreasons = ['exposure']\nstatuses = ['green', 'red']\n\
         max_duration_ms = 'none'\napprover_role = 'none'"
    )
}

fn issue(authority: &str, file: &str) -> String {
    format!("code issue --key {authority} --region {REGION} --count 1 --valid-days 30 --out {file}")
}

/// A change of members does not register the authors on a card.
fn register(rig: &Operator, machine: u64, role: &str) {
    let key = rig.public_key(&format!("{machine}/{role}.key"));
    rig.decide_form(&format!("entry = 'author-register'\npublic_key = '{key}'\nname = 'Member-{machine}'\nrole = '{role}'"));
}

fn grant_and_revoke_a_mandate(rig: &Operator) {
    let authority = "7/authority.key";
    register(rig, LATE, "authority");
    let form = rig.new_file(&mandate(rig, authority));
    rig.ok(&format!(
        "entry draft {form} --key 4/office.key --out grant.draft --yes"
    ));
    rig.ok("entry sign grant.draft --key 5/office.key --yes");
    // Three of the four present members are needed, and a founder cannot be the third.
    fs::copy(rig.path("grant.draft"), rig.path("founder.draft")).unwrap();
    rig.is_refused_as("APPROVAL_MISSING", "entry submit grant.draft");
    rig.is_refused_as(
        "SIGNER_UNKNOWN",
        "entry sign founder.draft --key 1/office.key --yes --submit",
    );
    rig.is_refused_as("OUTSIDE_MANDATE", &issue(authority, "early.csv"));
    rig.ok("entry sign grant.draft --key 7/office.key --yes --submit");
    rig.ok(&issue(authority, "granted.csv"));

    let id = rig.public_key(authority);
    rig.decide_form(&format!(
        "entry = 'mandate-revoke'\nauthority = '{id}'\nregion = '{REGION}'"
    ));
    rig.is_refused_as("OUTSIDE_MANDATE", &issue(authority, "revoked.csv"));
}

fn erase(rig: &Operator, entry: &str) {
    // A node's operator may read restricted bodies.
    let read = format!("entry get {entry} --node unix:4/node/data/admin.sock");
    says(&rig.ok(&read), "recovered");
    rig.decide_form(&format!(
        "entry = 'body-erasure'\nentry_ids = ['{entry}']\nlegal_basis = 'expired'"
    ));
    let shown = until("erased", || rig.ok(&read));
    assert!(!shown.contains("recovered"), "{shown}");
}

/// A closed lottery, which waits for no period.
fn hold_a_lottery(rig: &Operator) {
    register(rig, 4, "organiser");
    register(rig, 4, "registrar");
    rig.ok("key new --purpose tag --out notary-tag.key");
    let commitment = |file: &str| rig.json(&format!("key show {file}"))["commitment"].to_string();
    let mut rules = format!(
        "title = 'Vouchers'\nclosed = true\nidentity_rule = 'name'\nrows_per_batch = 10\nmax_rows = 10\n\
         contribution_window_ms = 3600000\nnotice_ms = 0\nobjection_window_ms = 0\nnotary = '{}'\nregistrar = '{}'\ninstitute = '{}'\n\
         registrar_tag_key_commitment = {}\nnotary_tag_key_commitment = {}\n[[tier]]\nname = 'everybody'\nquota = 1\n",
        rig.public_key("5/office.key"),
        rig.public_key("4/registrar.key"),
        rig.public_key("6/office.key"),
        commitment("4/registrar-tag.key"),
        commitment("notary-tag.key"),
    );
    for n in [5, 6] {
        let key = rig.public_key(&format!("{n}/seed.key"));
        rules += &format!("[[contributor]]\ninstitution = 'Member-{n}'\nseed_key = '{key}'\n");
    }
    let (rules, applicants) = (
        rig.new_file(&rules),
        rig.new_file("name\nFirst\nSecond\nThird\n"),
    );
    let (notary, registrar) = (
        "--notary-key 5/office.key",
        "--registrar-key 4/registrar.key",
    );
    let opened = rig.json(&format!(
        "lottery open --rules {rules} --organiser-key 4/organiser.key {notary}"
    ));
    let id = opened["lottery_id"].as_str().unwrap();
    let list = format!("--csv {applicants} --identity-column name --receipts receipts.csv");
    let tags = "--registrar-tag-key 4/registrar-tag.key --notary-tag-key notary-tag.key";
    for step in [
        format!("register {id} {list} {tags} {registrar}"),
        format!("freeze {id} {registrar} {notary}"),
        format!("contribute {id} --seed-key 5/seed.key --author-key 5/office.key"),
        format!("contribute {id} --seed-key 6/seed.key --author-key 6/office.key"),
        format!("publish {id} --institute-key 6/office.key"),
        format!("certify {id} {notary} --document {rules}"),
        format!("export {id} --out lottery.record"),
    ] {
        rig.ok(&format!("lottery {step}"));
    }
    assert_eq!(
        rig.json("lottery recompute --from lottery.record")["ok"],
        true
    );
    let check = |serial| {
        rig.json(&format!(
            "lottery check {id} --receipts receipts.csv --serial {serial}"
        ))
    };
    let verdicts = [0, 1, 2].map(check);
    assert_eq!(
        verdicts
            .iter()
            .filter(|checked| checked["result"]["verdict"] == "won")
            .count(),
        1,
        "{verdicts:?}"
    );
}
