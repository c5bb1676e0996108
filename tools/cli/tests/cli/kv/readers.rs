//! What readers are told: namesakes, revoked authors, old answers, an author's own values, and links.

use std::os::unix::fs::PermissionsExt as _;

use cairn_keys::{Purpose, Secret};
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::engine::{index, own_values};

use super::*;
use crate::fake::genesis::OFFICES;
use crate::fake::{Traffic, dead_url};

const NAMESAKE: u8 = 160;

pub fn revoke(ledger: &mut Ledger, author: u8) {
    let author = public(author);
    let body = v1::AuthorRevoke { author };
    ledger.submit(EntryKind::AuthorRevoke, &OFFICES, &body.author, &body);
}

fn output(args: &[&str]) -> String {
    stdout_of(&cairn(args).assert().success())
}

/// A ledger on which a second author has the name of `HEALTH`, and that name.
fn with_namesake() -> (Ledger, String) {
    let mut ledger = Ledger::current();
    let mut authors = ledger.chain.genesis.authors.iter();
    let first = authors.find(|one| one.public_key == public(HEALTH));
    let second = v1::Author {
        public_key: public(NAMESAKE),
        ..first.unwrap().clone()
    };
    ledger.submit(
        EntryKind::AuthorRegister,
        &OFFICES,
        &second.public_key,
        &second,
    );
    (ledger, second.name)
}

#[test]
fn a_name_means_the_namesake_with_values_and_is_ambiguous_if_there_are_two() {
    let (mut ledger, name) = with_namesake();
    let get = ["kv", "get", NAME, "--author", &name, "--allow-revoked"];
    cairn(&Node::start(&ledger).args(&get)).assert().code(3);

    record_by(&mut ledger, NAMESAKE, "revoked", 1);
    revoke(&mut ledger, NAMESAKE);
    let node = Node::start(&ledger);
    // Alone, a node's index could hide the registration.
    node.hook(|backend, request: v1::ListLeavesRequest| {
        let kinds = vec![EntryKind::Appeal.into()];
        backend.list_leaves(v1::ListLeavesRequest { kinds, ..request })
    });
    assert_eq!(json(&node.args(&get))["text"], "revoked");

    record(&mut ledger, "valid", 1);
    let error = fails(&Node::start(&ledger).args(&get), 1);
    for (author, ending) in [
        (HEALTH, "in the genesis as health"),
        (NAMESAKE, "at leaf 0 as health, and revoked"),
    ] {
        let line = format!("{}, registered {ending}", hex::encode(public(author)));
        assert!(error.contains(&line), "{error}");
    }
}

#[test]
fn at_a_single_node_an_author_is_found_by_its_name_without_reading_all_blocks() {
    let received = |blocks| {
        let (mut ledger, traffic) = (Ledger::current(), Traffic::default());
        ledger.grow(blocks);
        record(&mut ledger, "valid", 1);
        let mut authors = ledger.chain.genesis.authors.iter();
        let author = authors.find(|one| one.public_key == public(HEALTH));
        let get = ["kv", "get", NAME, "--author", &author.unwrap().name];
        let node = traffic.beside(&Node::start(&ledger), 1);
        assert_eq!(json(&node.args(&get))["text"], "valid");
        traffic.take()
    };
    let (before, after) = (received(10), received(50));
    assert!(after < before * 3 / 2, "{before} bytes, and then {after}");
}

#[test]
fn a_reader_with_several_nodes_does_not_let_one_institution_choose_the_author() {
    let (mut ledger, name) = with_namesake();
    record_by(&mut ledger, NAMESAKE, "revoked", 1);
    record(&mut ledger, "valid", 1);
    let node = Node::start(&ledger);
    node.hook(|backend, request: v1::ListLeavesRequest| {
        if !request.kinds.contains(&EntryKind::AuthorRegister.into()) {
            return backend.list_leaves(request);
        }
        let ledger = &backend.ledger;
        let root = log::root(&ledger.state, &TreeId::LEDGER, request.tree_size).unwrap();
        let signer = key(backend.member);
        Ok(index::sign(
            &signer,
            &ledger.chain.id,
            &root,
            &request,
            Vec::new(),
        ))
    });
    let dead = dead_url();
    let get = node.args(&["kv", "get", NAME, "--author", &name, "--node", &dead]);
    let error = fails(&get, 1);
    assert!(error.contains("several authors"), "{error}");
}

#[test]
fn a_revoked_author_is_named_before_its_value() {
    let live = live();
    put(&live, &format!("{NAME} valid --public"));
    let file = live.path("name.proof");
    let line = format!("{} --out {file}", read_line("get"));
    assert_eq!(live.run(&words(&line))["author_revoked"], false);
    assert!(!output(&live.args(&words(&line))).contains("revoked"));

    live.node.change(|ledger| revoke(ledger, HEALTH));
    let line = format!("{line} --allow-revoked");
    assert_eq!(live.run(&words(&line))["author_revoked"], true);
    let history = format!("{} --allow-revoked", read_line("history"));
    let id = live.id();
    let verify = vec![
        "proof",
        "verify",
        &file,
        "--chain-id",
        &id,
        "--allow-revoked",
    ];
    for args in [
        live.args(&words(&line)),
        live.args(&words(&history)),
        verify,
    ] {
        let table = output(&args);
        assert!(
            table.find("key is revoked").unwrap() < table.find("\"valid\"").unwrap(),
            "{table}"
        );
    }
    let alone = format!("{} --value-out - --allow-revoked", read_line("get"));
    let done = cairn(&live.args(&words(&alone))).assert().success();
    assert_eq!(stdout_of(&done), "valid");
    assert!(stderr_of(&done).contains("key is revoked"));
}

#[test]
fn max_age_makes_an_old_value_or_absence_unknown_unless_another_node_is_newer() {
    let mut ledger = Ledger::of(chain("register", 8, now_ms() - HOUR));
    record(&mut ledger, "valid", 1);
    // Without the flag, clients would not look for a newer one yet.
    ledger.advance_to(now_ms() - 12_000);
    let old = Node::start(&ledger);
    for line in [
        read_line("get"),
        read_line("history"),
        read_line("get").replace(NAME, "other"),
    ] {
        let line = format!("{line} --max-age 10 -o json");
        let done = cairn(&old.args(&words(&line))).assert().code(1);
        assert!(stdout_of(&done).is_empty() && stderr_of(&done).contains("OLD_ANSWER"));
    }
    let line = format!("{} --max-age 3600", read_line("get"));
    assert_eq!(json(&old.args(&words(&line)))["text"], "valid");

    record(&mut ledger, "revoked", 2);
    ledger.advance_to(now_ms());
    let (new, get, id) = (Node::start(&ledger), read_line("get"), ledger.chain.id);
    let line = format!(
        "{get} --max-age 10 --node {},{} --chain-id {id}",
        old.url, new.url
    );
    assert_eq!(json(&words(&line))["text"], "revoked");
}

#[test]
fn an_author_reads_its_own_values_into_private_files_and_nobody_else_does() {
    let live = live();
    put(&live, &format!("{NAME} negative --restricted"));
    put(&live, &format!("{NAME} positive --restricted"));
    let (proof, value, key) = (
        live.path("own.proof"),
        live.path("value"),
        live.key("health"),
    );
    let line = format!("kv history {NAME} --read-own --key {key} --out {proof}");
    assert_eq!(shown(&live.run(&words(&line))), "negative positive");
    let offline = json(&["proof", "verify", &proof, "--chain-id", &live.id()]);
    assert_eq!(shown(&offline), "negative positive");
    let link = live.path("link");
    std::os::unix::fs::symlink(&value, &link).unwrap();
    let get = format!("kv get {NAME} --read-own --key {key} --value-out");
    // The link's target is missing at first, and then has an earlier version.
    for before in [None, Some("negative")] {
        if let Some(old) = before {
            fs::write(&value, old).unwrap();
        }
        live.run(&words(&format!("{get} {link}")));
        assert_eq!(fs::read_to_string(&value).unwrap(), "positive");
    }
    let to_output = cairn(&live.args(&words(&format!("{get} /proc/self/fd/2")))).assert();
    assert!(stderr_of(&to_output.success()).contains("positive"));
    for file in [proof, value] {
        assert_eq!(
            fs::metadata(file).unwrap().permissions().mode() & 0o777,
            0o600
        );
    }

    let without_flag = format!("{} --key {key}", read_line("get"));
    assert_eq!(shown(&live.run(&words(&without_flag))), "withheld");
    let of_another = format!(
        "{} --read-own --key {}",
        read_line("get"),
        live.key("notary")
    );
    assert!(fails(&live.args(&words(&of_another)), 1).contains("SENDER_NOT_INVOLVED"));

    live.node
        .hook(|backend, request: v1::BatchGetOwnBodiesRequest| {
            let locations = [(0, 0)];
            let (chain_id, member) = (backend.ledger.chain.id, request.member);
            let older =
                own_values::request(&chain_id, &super::key(HEALTH), member, now_ms(), &locations);
            backend.batch_get_own_bodies(older.unwrap())
        });
    fails(
        &live.args(&words(&format!("{without_flag} --read-own"))),
        10,
    );
}

/// A restricted value that an earlier key has signed, and the flag with the present key.
fn rekeyed() -> (Live, String) {
    let live = live();
    put(&live, &format!("{NAME} secret --restricted"));
    let (author, public_key) = (public(HEALTH), public(NAMESAKE));
    let rekey = v1::AuthorRekey { author, public_key };
    (live.node)
        .change(|ledger| ledger.submit(EntryKind::AuthorRekey, &OFFICES, &rekey.author, &rekey));
    let (file, secret) = (live.path("new.key"), Secret::new([NAMESAKE; 32].into()));
    cairn_keys::create(file.as_ref(), Purpose::Author, &secret).unwrap();
    (live, format!("--key {file}"))
}

#[test]
fn a_value_that_is_erased_between_its_proof_and_its_reading_is_erased() {
    for (command, field, expected) in [
        ("put --from LISTING --restricted", "erased", json!(1)),
        ("get licence/17", "state", json!("erased")),
        ("list --trust-one-index", "erased", json!(1)),
    ] {
        let (live, key) = rekeyed();
        let listing = format!("name,restricted_value,listed_version\n{NAME},secret,1\n");
        let command = command.replace("LISTING", &live.write("listing.csv", listing));
        let mut is_first = true;
        live.node
            .hook(move |backend, request: v1::BatchGetOwnBodiesRequest| {
                if std::mem::take(&mut is_first) {
                    erase_all(&mut backend.ledger);
                }
                backend.batch_get_own_bodies(request)
            });
        let shown = live.run(&words(&format!("kv {command} --read-own {key}")));
        assert_eq!(shown[field], expected, "{shown}");
        assert_eq!(live.run(&words(&read_line("get")))["version"], 1);
    }
}

#[test]
fn nothing_is_put_if_a_node_neither_sends_an_own_value_nor_proves_its_erasure() {
    let (live, key) = rekeyed();
    live.node
        .hook(|backend, request: v1::BatchGetOwnBodiesRequest| {
            let mut answer = backend.batch_get_own_bodies(request)?;
            answer.bodies.fill(Default::default());
            Ok(answer)
        });
    let line = format!("kv put {NAME} secret --restricted {key}");
    let reading = format!("{line} --read-own --timeout 2");
    assert!(fails(&live.args(&words(&reading)), 1).contains("unknown"));
    assert_eq!(live.run(&words(&read_line("get")))["version"], 1);

    let planned = cairn(&live.args(&words(&format!("{line} --dry-run")))).assert();
    assert!(stderr_of(&planned.success()).contains("add --read-own"));
}

#[test]
fn a_link_has_the_authors_id_after_the_encoded_name() {
    let live = Live::of(Ledger::current().set_up());
    let (svg, key) = (live.path("link.svg"), hex::encode(public(AUTHORITY)));
    let line = format!("kv link 许可/1#? --author {key} --page https://a.example/ --svg {svg}");
    assert!(fails(&live.args(&words(&line)), 1).contains("add --allow-absent"));
    assert!(!fs::exists(&svg).unwrap());
    let line = format!("{line} --allow-absent");
    let (ledger, id) = (&live.id()[..8], hex::encode(public(FORMER_AUTHORITY)));
    assert_eq!(
        live.run(&words(&line))["link"],
        format!("https://a.example/#/value/{ledger}/%E8%AE%B8%E5%8F%AF%2F1%23%3F/{id}")
    );
    assert!(fs::read_to_string(&svg).unwrap().starts_with("<svg"));

    let line = line.replace("a.example/", "bücher.example/摇/index.html");
    let result = live.run(&words(&line));
    let link = result["link"].as_str().unwrap();
    assert!(link.starts_with("https://xn--bcher-kva.example/%E6%91%87/#/value/"));
    let expected = cairn_office::print::qr::Qr::of(link).unwrap().svg();
    assert_eq!(fs::read_to_string(&svg).unwrap(), expected);
}

#[test]
fn a_file_that_was_saved_in_the_wrong_way_is_not_called_an_invalid_proof() {
    let mut ledger = Ledger::current();
    record(&mut ledger, "valid", 1);
    let node = Node::start(&ledger);
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("saved");
    let file = path.to_str().unwrap();
    let get = read_line("get");
    let printed = json(&node.args(&words(&format!("{get} --out {file}"))));
    let verify = node.args(&["proof", "verify", file]);
    json(&verify);

    let proof = std::fs::read_to_string(&path).unwrap();
    let with_headers = format!("HTTP/1.1 200 OK\r\ncontent-type: text/plain\r\n\r\n{proof}");
    for (content, advice) in [
        (printed.to_string(), "--out"),
        (with_headers, "HTTP headers"),
    ] {
        std::fs::write(&path, content).unwrap();
        let error = fails(&verify, 2);
        assert!(error.contains(advice), "{error}");
    }
}
