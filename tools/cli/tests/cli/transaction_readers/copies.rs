//! The monitor's copy, and replays.

use std::fs;

use cairn_ledger::data::records::{self, Bodies};
use cairn_proto::v1::{self, EntryKind};

use super::{PUBLIC, RESTRICTED, erase_value, register, transact, transact_by, value_id};
use crate::command::{cairn, stderr_of};
use crate::fake::genesis::{HEALTH, OFFICES, public};
use crate::fake::{Ledger, Node, stream};
use crate::monitor::auditor::{Auditor, Run};
use crate::monitor::stories::erase;
use crate::scene::codes::GRANTERS;
use crate::values::put;

/// As the manual of release 0.1.4 has it.
const RELEASED_QUERY: &str = "
SELECT (SELECT latest_as_of FROM copy) AS as_of, a.name AS author, a.public_key IS NULL AS author_revoked,
    v.name, v.version, e.body_status, e.body ->> 'text' AS text
FROM (SELECT max(leaf) AS leaf, count(*) AS version, max(body ->> 'name') AS name
    FROM entries WHERE kind = 'named-value' GROUP BY subject) v
JOIN entries e USING (leaf) JOIN authors a ON a.id = e.author
ORDER BY a.id, v.name";

/// The name, version, status and text of each latest version.
pub(super) fn latest(auditor: &Auditor) -> Vec<String> {
    let rows = auditor.query(RELEASED_QUERY);
    let last_columns = |row: &String| row.splitn(4, '|').last().unwrap().to_owned();
    rows.iter().map(last_columns).collect()
}

pub(super) fn follow(auditor: &Auditor, ledger: &Ledger, exit_code: i32) -> Run {
    auditor.once(&[&Node::for_auditors(ledger).url], &["--check"], exit_code)
}

pub(super) fn is_in_files(auditor: &Auditor, secret: &str) -> bool {
    let files = fs::read_dir(auditor.path("")).unwrap();
    let files = Vec::from_iter(files.map(|file| fs::read(file.unwrap().path()).unwrap()));
    let content = String::from_utf8_lossy(&files.concat()).into_owned();
    content.contains(secret) || content.contains(&hex::encode(secret))
}

#[test]
fn the_released_query_covers_the_writes_of_transactions() {
    let (ledger, _) = register();
    let public_copy = Auditor::of(&ledger);
    let run = public_copy.once(&[&Node::start(&ledger).url], &[], 0);
    assert!(
        run.one("replay-stopped")["message"]
            .to_string()
            .contains("the value at position")
    );
    assert_eq!(
        latest(&public_copy),
        [
            "|1|withheld|",
            "a|2|present|a-second",
            "b|2|withheld|",
            "d|2|present|d-second"
        ]
    );
    assert_eq!(
        public_copy.query("SELECT leaf FROM entries WHERE leaf > 1.002 ORDER BY leaf"),
        ["Real(1.003)", "2", "Real(2.001)", "3"]
    );
    assert_eq!(
        public_copy.query("SELECT reason, body ->> 'text' FROM rejected_entries ORDER BY 2"),
        ["VERSION_CONFLICT|e-first", "VERSION_CONFLICT|forged"]
    );
    public_copy.once(&[&Node::start(&ledger).url], &["--check"], 0);
}

#[test]
fn a_released_copy_gets_the_writes_and_an_edited_write_is_found() {
    let mut ledger = Ledger::current();
    put(&mut ledger, "a", b"valid", 1, PUBLIC);
    let auditor = Auditor::of(&ledger);
    follow(&auditor, &ledger, 0);
    let change = |sql: &str| auditor.db().execute_batch(sql).unwrap();
    // A released copy has no such table, and its view reads only `records`.
    change(
        "DROP VIEW all_entries; DROP TABLE cairn_writes; CREATE VIEW all_entries AS SELECT * FROM records;
        CREATE VIEW own_view AS SELECT count(*) FROM entries;",
    );
    transact(
        &mut ledger,
        &[("a", 2, "revoked", PUBLIC), ("b", 1, "valid", PUBLIC)],
    );
    follow(&auditor, &ledger, 0);
    assert_eq!(
        latest(&auditor),
        ["a|2|present|revoked", "b|1|present|valid"]
    );
    assert_eq!(auditor.query("SELECT * FROM own_view"), ["3"]);
    assert_eq!(
        auditor.query("SELECT replayed_height = height FROM copy"),
        ["1"]
    );

    change("CREATE TABLE intact AS SELECT * FROM cairn_writes");
    for edit in [
        "UPDATE cairn_writes SET body = json_set(body, '$.text', 'valid')",
        "UPDATE cairn_writes SET leaf = leaf - 1",
        "DELETE FROM cairn_writes WHERE position = 1",
    ] {
        change(edit);
        assert!(
            follow(&auditor, &ledger, 1).stderr.contains("is damaged"),
            "{edit}"
        );
        change("DELETE FROM cairn_writes; INSERT INTO cairn_writes SELECT * FROM intact");
    }
    follow(&auditor, &ledger, 0);
}

#[test]
fn each_kind_of_erasure_removes_its_values_from_all_files() {
    let mut ledger = Ledger::current();
    let long = "secret of one ".repeat(900);
    let single = transact(&mut ledger, &[("one", 1, &long, RESTRICTED)]);
    let names = Vec::from_iter((0..40).map(|number| format!("other/{number}")));
    let mut writes = vec![
        ("two", 1, "secret of two", RESTRICTED),
        ("open", 1, "no secret", PUBLIC),
    ];
    writes.extend(
        names
            .iter()
            .map(|name| (&name[..], 1, "secret of many", RESTRICTED)),
    );
    let several = transact(&mut ledger, &writes);
    let conflicts = [
        ("one", 1, "secret in vain", RESTRICTED),
        ("two", 1, "secret too late", RESTRICTED),
    ];
    let rejected = transact(&mut ledger, &conflicts);
    let of_kind = v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        kind: EntryKind::NamedValue.into(),
        through_height: ledger.header().height,
        before_ms: ledger.now + 1,
        ..Default::default()
    };
    transact(
        &mut ledger,
        &[("later", 1, "secret that stays", RESTRICTED)],
    );
    let auditor = Auditor::of(&ledger);
    follow(&auditor, &ledger, 0);

    let mut check = |erasure: &dyn Fn(&mut Ledger), secrets: &[&str], message: &str| {
        assert!(
            secrets.iter().all(|secret| is_in_files(&auditor, secret)),
            "{secrets:?}"
        );
        erasure(&mut ledger);
        let run = follow(&auditor, &ledger, 0);
        let said = run.one("bodies-erased")["message"].to_string();
        assert!(said.contains(message), "{said}");
        assert!(
            !secrets.iter().any(|secret| is_in_files(&auditor, secret)),
            "{secrets:?}"
        );
    };
    check(
        &|ledger| erase(ledger, &single),
        &["secret of one"],
        "of 1 entry",
    );
    let value = "1 value in a transaction";
    check(
        &|ledger| erase_value(ledger, value_id(&several, "two")),
        &["secret of two"],
        value,
    );
    check(
        &|ledger| erase_value(ledger, value_id(&rejected, "one")),
        &["secret in vain"],
        value,
    );
    check(
        &|ledger| drop(ledger.submit(EntryKind::BodyErasure, &GRANTERS, &[], &of_kind)),
        &["secret of many", "secret too late"],
        "values in transactions",
    );
    follow(&auditor, &ledger, 0);
    assert_eq!(
        auditor.query(
            "SELECT body ->> 'text' FROM cairn_writes WHERE body_status != 'erased' ORDER BY 1"
        ),
        ["no secret", "secret that stays"]
    );
    assert_eq!(
        auditor.query("SELECT replayed_height = height FROM copy"),
        ["1"]
    );
}

#[test]
fn a_replay_resumes_after_an_erased_value_or_takes_it_from_a_folder() {
    let (mut ledger, mixed) = register();
    let auditor = Auditor::of(&ledger);
    follow(&auditor, &ledger, 0).one("replay-resumed");
    transact(&mut ledger, &[("c", 2, "c-second", RESTRICTED)]);
    erase_value(&mut ledger, value_id(&mixed, "c"));
    // This copy has the value that is now erased, in its rows and in the state from the node.
    assert!(is_in_files(&auditor, "c-secret"));
    follow(&auditor, &ledger, 0);
    assert!(!is_in_files(&auditor, "c-secret"));
    assert_eq!(
        auditor.query("SELECT replayed_height = height FROM copy"),
        ["1"]
    );

    let folder = tempfile::tempdir().unwrap();
    let node = Node::for_auditors(&ledger);
    let replay = [
        "audit",
        "replay",
        "--bodies",
        folder.path().to_str().unwrap(),
    ];
    let stopped = stderr_of(&cairn(&node.args(&replay)).assert().code(1));
    assert!(
        stopped.contains("the value at position") && stopped.contains("erased by leaf"),
        "{stopped}"
    );
    for name in ["c", "d"] {
        let id = value_id(&mixed, name);
        let file = folder
            .path()
            .join(format!("{}.{}", id.entry_id, id.position));
        fs::write(file, &mixed.values[usize::from(id.position)]).unwrap();
    }
    cairn(&node.args(&replay)).assert().success();
}

#[test]
fn a_node_that_withholds_a_public_value_or_the_list_of_writes_is_caught() {
    let mut ledger = Ledger::current();
    transact(
        &mut ledger,
        &[("a", 1, "open", PUBLIC), ("b", 1, "secret", RESTRICTED)],
    );
    let omissions: [fn(&mut v1::SignedEntry); 2] = [
        |entry| entry.values.iter_mut().for_each(|value| value.clear()),
        |entry| {
            entry.body.clear();
            entry.values.clear();
        },
    ];
    for omit in omissions {
        let node = Node::start(&ledger);
        node.hook(move |backend, request: v1::StreamBlocksRequest| {
            let message = |height| {
                let mut block =
                    records::read_block(&backend.ledger.state, height, Bodies::Public).unwrap();
                let proposal = block.iter_mut().flat_map(|block| &mut block.proposal);
                proposal
                    .flat_map(|proposal| &mut proposal.entries)
                    .for_each(omit);
                v1::StreamBlocksResponse {
                    block,
                    checkpoint: backend
                        .ledger
                        .checkpoints
                        .get(usize::try_from(height).unwrap())
                        .cloned(),
                    more: false,
                }
            };
            Ok(stream((request.first_height..=1).map(message).collect()))
        });
        for flags in [&[][..], &["--no-replay"]] {
            let auditor = Auditor::of(&ledger);
            auditor.once(&[&node.url], flags, 10).one("invalid-answer");
            assert_eq!(auditor.height(), 0);
        }
        let name_hash = super::name_hash("a").to_string();
        let search = ["entry", "list", "--subject", &name_hash, "--no-index"];
        cairn(&node.args(&search)).assert().code(10);
    }
}

#[test]
fn an_approved_transaction_passes_the_check_without_a_replay_and_its_proof_names_the_approver() {
    const LABORATORY: u8 = 161;
    let mut ledger = Ledger::current();
    let laboratory = v1::Author {
        public_key: public(LABORATORY),
        name: "Laboratory".to_owned(),
        role: v1::Role::Health.into(),
        approver: public(HEALTH),
        ..Default::default()
    };
    ledger.submit(
        EntryKind::AuthorRegister,
        &OFFICES,
        &laboratory.public_key,
        &laboratory,
    );
    transact_by(
        &mut ledger,
        &[LABORATORY, HEALTH],
        &[("batch/1", 1, "passed", RESTRICTED)],
    );
    let node = Node::for_auditors(&ledger);
    let auditor = Auditor::of(&ledger);
    auditor.once(&[&node.url], &["--no-replay"], 0);
    assert_eq!(
        auditor.query("SELECT next_leaf, stopped FROM public_check"),
        ["2|"]
    );
    assert_eq!(
        auditor.query("SELECT approver_names FROM entries WHERE leaf = 1"),
        ["Health office"]
    );

    let path = auditor.path("batch.proof");
    let file = path.to_str().unwrap();
    let get = [
        "kv",
        "get",
        "batch/1",
        "--author",
        "Laboratory",
        "--out",
        file,
    ];
    cairn(&node.args(&get)).assert().success();
    #[cfg(unix)]
    assert_eq!(
        std::os::unix::fs::MetadataExt::mode(&path.metadata().unwrap()) & 0o077,
        0
    );
    let verified = cairn(&node.args(&["proof", "verify", file]))
        .assert()
        .success();
    assert!(crate::command::stdout_of(&verified).contains("approver, Health office"));
}
