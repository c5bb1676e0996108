//! `cairn kv watch` and `kv::watch`: transactions, cursors, key changes, erasures, and nodes that hide something.

use cairn_client::kv::{self, Event, WatchOptions};
use cairn_client::session;
use cairn_client::settings::Settings;
use cairn_ledger::apps::kv::{Writer, name_hash, transaction};
use cairn_ledger::data::records::erased::ValueId;
use cairn_ledger::entry::Draft;
use cairn_ledger::hash::{self, Hash};

use super::*;
use crate::fake::genesis::OFFICES;
use crate::search::indexes::hiding;

/// The key that replaces the first key of `HEALTH`.
const NEW_KEY: u8 = 161;
/// An author whose approver is `HEALTH`.
pub const LABORATORY: u8 = 162;

pub fn id(author: u8) -> Hash {
    Hash::from_slice(&public(author)).unwrap()
}

/// A transaction of `author` with these names and versions. Each value is `v` and its version, and is restricted if its
/// name has a `!`.
pub fn signed(
    ledger: &mut Ledger,
    author: u8,
    signers: &[u8],
    writes: &[(&str, u64)],
) -> v1::SignedEntry {
    let key = key(signers[0]);
    let writer = Writer::new(ledger.chain.id, id(author), &key);
    let prepare = |(name, version): &(&str, u64)| {
        let put = Put {
            name: (*name).to_owned(),
            value: format!("v{version}").into(),
            is_public: !name.contains('!'),
            if_version: None,
        };
        writer.prepare(&put, *version).unwrap()
    };
    let dated = ledger.draft(EntryKind::Transaction, &[], &());
    let draft = Draft {
        nonce: dated.nonce,
        not_after_ms: dated.not_after_ms,
        ..transaction(writes.iter().map(prepare).collect())
    };
    ledger.sign(draft, signers)
}

/// Records a transaction of `HEALTH`.
pub fn write(ledger: &mut Ledger, writes: &[(&str, u64)]) -> v1::SignedEntry {
    let entry = signed(ledger, HEALTH, &[HEALTH], writes);
    ledger.record(entry.clone());
    entry
}

/// Registers `LABORATORY`, and records its first result.
pub fn record_approved_result(ledger: &mut Ledger) {
    let author = v1::Author {
        public_key: public(LABORATORY),
        name: "Laboratory".to_owned(),
        role: v1::Role::Health.into(),
        approver: public(HEALTH),
        ..Default::default()
    };
    ledger.submit(
        EntryKind::AuthorRegister,
        &OFFICES,
        &author.public_key,
        &author,
    );
    let entry = signed(
        ledger,
        LABORATORY,
        &[LABORATORY, HEALTH],
        &[("batch", 1), ("batch!", 1)],
    );
    ledger.record(entry);
}

/// Erases the value of one name in a transaction of `HEALTH`.
fn erase(ledger: &mut Ledger, entry: &v1::SignedEntry, name: &str) {
    let writes = cairn_ledger::data::transaction::writes(&entry.body).unwrap();
    let name_hash = name_hash(&public(HEALTH), name).to_bytes();
    let position = writes.iter().position(|write| write.name_hash == name_hash);
    let value = ValueId {
        entry_id: hash::plain(&entry.envelope),
        position: position.unwrap().try_into().unwrap(),
    };
    let erasure = v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        values: value.to_bytes().to_vec().into(),
        ..Default::default()
    };
    ledger.submit(EntryKind::BodyErasure, &GRANTERS, &[], &erasure);
}

pub fn watch_line(author: u8, flags: &str) -> String {
    let line = format!("kv watch --author {} --once -o json {flags}", id(author));
    line.trim_end().to_owned()
}

pub fn changes(node: &Node, author: u8, flags: &str) -> Vec<Value> {
    let done = cairn(&node.args(&words(&watch_line(author, flags))))
        .assert()
        .success();
    let printed = stdout_of(&done);
    printed
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect()
}

/// Each event with its sorted versions. A version without a name is shown by the name that has its hash.
pub fn summary(changes: &[Value]) -> Vec<String> {
    let version = |version: &Value| {
        let has_hash =
            |name: &&str| version["name_hash"] == name_hash(&public(HEALTH), name).to_string();
        let hidden = ["x!", "y!", "z!"].into_iter().find(has_hash);
        let name = version["name"].as_str().or(hidden).unwrap_or("?");
        format!(
            " {name}={}",
            version["text"]
                .as_str()
                .or(version["state"].as_str())
                .unwrap()
        )
    };
    let change = |change: &Value| {
        let mut versions =
            Vec::from_iter(change["versions"].as_array().unwrap().iter().map(version));
        versions.sort();
        format!("{}{}", change["event"].as_str().unwrap(), versions.concat())
    };
    changes.iter().map(change).collect()
}

pub fn after(change: &Value) -> String {
    format!("--cursor {}", change["cursor"].as_str().unwrap())
}

#[test]
fn a_watch_delivers_whole_transactions_across_a_key_change_and_resumes_after_each_change() {
    watch_across_a_key_change(Ledger::current(), "log", Node::start);
}

#[test]
fn a_watch_before_edition_11_does_the_same_with_an_index_or_with_the_log() {
    watch_across_a_key_change(edition_10(), "one-index", |ledger| {
        Node::start(ledger).without_index()
    });
}

/// `rests_on` is the result with one trusted index. The node of `start_untrusted` has to prove the result.
fn watch_across_a_key_change(
    mut ledger: Ledger,
    rests_on: &str,
    start_untrusted: fn(&Ledger) -> Node,
) {
    record_under(&mut ledger, HEALTH, "a/0", "old", 1);
    write(
        &mut ledger,
        &[("a/1", 1), ("a/2", 1), ("b/1", 1), ("x!", 1)],
    );
    write(&mut ledger, &[("b/1", 2)]);
    record_approved_result(&mut ledger);
    let rekey = v1::AuthorRekey {
        author: public(HEALTH),
        public_key: public(NEW_KEY),
    };
    ledger.submit(EntryKind::AuthorRekey, &OFFICES, &rekey.author, &rekey);
    let entry = signed(&mut ledger, HEALTH, &[NEW_KEY], &[("a/1", 2)]);
    ledger.record(entry);
    let expected = [
        "write a/0=old",
        "write a/1=v1 a/2=v1 x!=withheld",
        "key-change",
        "write a/1=v2",
        "current",
    ];

    let node = Node::start(&ledger);
    // The author's id in an entry is only a claim.
    node.hook(|backend, request: v1::BatchGetEntriesRequest| {
        let mut response = backend.batch_get_entries(request)?;
        for entry in &mut response.entries {
            entry.author_id = public(LABORATORY);
        }
        Ok(response)
    });
    let all = changes(&node, HEALTH, "--prefix a/ --trust-one-index");
    assert_eq!(summary(&all), expected);
    assert_eq!(all[4]["rests_on"], rests_on);
    for (number, change) in all[..4].iter().enumerate() {
        let rest = changes(
            &node,
            HEALTH,
            &format!("--prefix a/ --trust-one-index {}", after(change)),
        );
        assert_eq!(summary(&rest), expected[number + 1..]);
    }
    let from_log = changes(&start_untrusted(&ledger), NEW_KEY, "--prefix a/");
    assert_eq!(summary(&from_log), expected);
    assert_eq!(from_log[4]["rests_on"], "log");

    let approved = changes(&node, LABORATORY, "");
    assert_eq!(summary(&approved), ["write ?=withheld batch=v1", "current"]);
    assert_eq!(approved[0]["approved_by"], id(HEALTH).to_string());
    for (author, prefix) in [(HEALTH, "b/"), (LABORATORY, "a/")] {
        let line = watch_line(author, &format!("--prefix {prefix} {}", after(&all[0])));
        assert!(fails(&node.args(&words(&line)), 2).contains("another ledger, author or prefix"));
    }
}

#[test]
fn a_resumed_watch_delivers_each_erasure_even_if_its_body_is_withheld() {
    for restricted in [None, Some(EntryKind::BodyErasure)] {
        let live = Live::start();
        let node = &live.node;
        let own = format!("--read-own --key {}", live.key("health"));
        let first = node.change(|ledger| write(ledger, &[("a", 1), ("x!", 1), ("y!", 1)]));
        let mut seen = changes(node, HEALTH, &own);
        assert_eq!(summary(&seen), ["write a=v1 x!=v1 y!=v1", "current"]);
        let mut resumed = |change: &dyn Fn(&mut Ledger)| {
            node.change(|ledger| {
                ledger.restricted = restricted;
                change(ledger);
            });
            seen = changes(node, HEALTH, &after(seen.last().unwrap()));
            summary(&seen)
        };
        assert_eq!(
            resumed(&|ledger| erase(ledger, &first, "x!")),
            ["erasure x!=erased", "current"]
        );
        // A resumed watch does not ask the map again what an earlier, withheld erasure has named.
        let of_kind = match restricted {
            None => "erasure y!=erased",
            Some(_) => "erasure x!=erased y!=erased",
        };
        assert_eq!(resumed(&erase_all), [of_kind, "current"]);
        assert_eq!(
            resumed(&|ledger| drop(write(ledger, &[("z!", 1)]))),
            ["write z!=withheld", "current"]
        );
        assert_eq!(resumed(&erase_all), ["erasure z!=erased", "current"]);

        for flags in [
            "--prefix other",
            &format!("--prefix other --no-index {own}"),
        ] {
            // A withheld erasure may be of the kind, so it delivers all that the map shows as erased by kind.
            let erasures: &[&str] = match restricted {
                None => &["erasure x!=erased", "erasure y!=erased"],
                Some(_) => &["erasure x!=erased y!=erased"],
            };
            let later = ["write z!=erased", "erasure z!=erased", "current"];
            let expected = [&["write x!=erased y!=erased"], erasures, &later].concat();
            assert_eq!(summary(&changes(node, HEALTH, flags)), expected);
        }
    }
}

#[test]
fn a_watch_of_an_earlier_edition_follows_an_erasure_by_entry_id() {
    let live = Live::of(Ledger::of(chain("earlier", 8, now_ms())));
    put(&live, "x! secret --restricted");
    let seen = changes(
        &live.node,
        HEALTH,
        &format!("--read-own --key {}", live.key("health")),
    );
    assert_eq!(summary(&seen), ["write x!=secret", "current"]);
    let erasure = v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        entry_ids: hex::decode(seen[0]["entry_id"].as_str().unwrap())
            .unwrap()
            .into(),
        ..Default::default()
    };
    live.node
        .change(|ledger| ledger.submit(EntryKind::BodyErasure, &GRANTERS, &[], &erasure));
    let rest = changes(&live.node, HEALTH, &after(&seen[1]));
    assert_eq!(summary(&rest), ["erasure x!=erased", "current"]);
    for request in live.node.requests::<v1::ListLeavesRequest>() {
        assert!(!request.kinds.contains(&EntryKind::Transaction.into()));
    }
}

#[test]
fn a_cursor_of_another_history_fails_whatever_the_length_of_the_log() {
    let mut recovered = Ledger::current();
    write(&mut recovered, &[("a", 1)]);
    let mut abandoned = recovered.clone();
    write(&mut abandoned, &[("a", 2)]);
    write(&mut abandoned, &[("a", 3)]);
    let seen = changes(&Node::start(&abandoned), HEALTH, "");
    let line = watch_line(HEALTH, &format!("{} --timeout 1", after(&seen[3])));

    let behind = fails(&Node::start(&recovered).args(&words(&line)), 1);
    assert!(behind.contains("NODE_BEHIND"), "{behind}");
    recovered.advance_to(abandoned.now + 100);
    for (version, code) in [(1, 12), (2, 12), (3, 10)] {
        write(&mut recovered, &[("b", version)]);
        let error = fails(&Node::start(&recovered).args(&words(&line)), code);
        assert!(error.contains("HISTORY_CHANGED"), "{error}");
    }
}

#[test]
fn one_node_hides_no_change_and_a_stale_node_is_no_idle_register() {
    let mut ledger = Ledger::of(chain("register", 10, now_ms() - HOUR));
    write(&mut ledger, &[("a", 1), ("x!", 1)]);
    write(&mut ledger, &[("a", 2)]);
    let expected = ["write a=v1 x!=withheld", "write a=v2", "current"];
    let honest = Node::start(&ledger).of_member(2);
    let without_bodies = Node::start(&ledger);
    without_bodies.hook(|backend, request: v1::BatchGetEntriesRequest| {
        backend.batch_get_entries(v1::BatchGetEntriesRequest {
            without_bodies: true,
            ..request
        })
    });
    let alone = watch_line(HEALTH, "--trust-one-index");
    fails(&without_bodies.args(&words(&alone)), 10);
    for liar in [hiding(Node::start(&ledger)), without_bodies] {
        let all = changes(
            &liar,
            HEALTH,
            &format!("--node {},{}", liar.url, honest.url),
        );
        assert_eq!(summary(&all), expected);
        assert_eq!(all[2]["rests_on"], "two-indexes");
    }
    let stale = fails(&honest.args(&words(&watch_line(HEALTH, "--max-age 30"))), 1);
    assert!(stale.contains("OLD_ANSWER"), "{stale}");

    let live = Live::of(ledger);
    live.node
        .hook(|backend, request: v1::BatchGetOwnBodiesRequest| {
            let mut response = backend.batch_get_own_bodies(request)?;
            response.bodies.fill(Default::default());
            Ok(response)
        });
    let own = watch_line(
        HEALTH,
        &format!("--read-own --key {} --timeout 1", live.key("health")),
    );
    assert!(fails(&live.args(&words(&own)), 1).contains("nor proves that it is erased"));
}

#[test]
fn a_running_watch_delivers_new_changes_and_stops_after_a_revocation() {
    let ledger = Ledger::current();
    let node = Node::start(&ledger);
    let mut settings = Settings::new(ledger.chain.id, [node.url.clone()]);
    settings.max_age = None;
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let session = session::connect(&settings).await.unwrap();
        let mut watch = kv::watch(&session, &id(HEALTH), WatchOptions::default())
            .await
            .unwrap();
        assert_eq!(watch.next().await.unwrap().event.key(), "current");
        node.change(|ledger| {
            write(ledger, &[("a", 1), ("b", 1)]);
            readers::revoke(ledger, HEALTH);
        });
        assert_eq!(watch.next().await.unwrap().event.versions().len(), 2);
        assert_eq!(watch.next().await.unwrap().event, Event::Revocation);
        assert_eq!(
            watch.next().await.unwrap_err().cause_key(),
            "AUTHOR_REVOKED"
        );
    });
    assert!(fails(&node.args(&words(&watch_line(HEALTH, ""))), 1).contains("--allow-revoked"));
    let all = changes(&node, HEALTH, "--allow-revoked");
    assert_eq!(summary(&all), ["write a=v1 b=v1", "revocation", "current"]);
}
