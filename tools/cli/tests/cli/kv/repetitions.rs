//! Strict compare-and-swap, unknown outcomes, and calls that are repeated with an idempotency key.

use std::time::Duration;

use cairn_client::failure::Failure;
use cairn_client::kv::{self, PutOptions, Written};
use cairn_client::session::{self, Session};
use cairn_client::settings::Settings;
use cairn_client::{keyed, sign};
use cairn_ledger::apps::kv::{NAMESPACE, name_hash};
use cairn_ledger::data::map;
use cairn_ledger::encoding::canonical;
use tonic::{Code, Status};

use super::*;
use crate::fake::genesis::OFFICES;
use crate::fake::node::{Rpc, dead_url, error, id_of};

fn public_put(name: &str, value: &str, if_version: Option<u64>) -> Put {
    Put {
        name: name.to_owned(),
        value: value.to_owned().into(),
        is_public: true,
        if_version,
    }
}

fn with_key(idempotency_key: &str) -> PutOptions<'_> {
    let mut options = PutOptions::default();
    options.idempotency_key = Some(idempotency_key);
    options
}

/// Makes one call from a new session, as another process would.
fn call<T>(
    node: &Node,
    work: impl AsyncFnOnce(&Session) -> Result<T, Failure>,
) -> Result<T, Failure> {
    let mut settings = Settings::new(node.ledger().chain.id, [&node.url]);
    settings.timeout = Duration::from_secs(20);
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().build().unwrap();
    runtime.block_on(async { work(&session::connect(&settings).await?).await })
}

fn put_once(node: &Node, signer: u8, put: &Put, id: &str) -> Result<Written, Failure> {
    call(node, async |session| {
        kv::put_with(session, put, &key(signer), with_key(id)).await
    })
}

fn put_list(node: &Node, puts: &[Put], id: &str) -> Result<Vec<Written>, Failure> {
    call(node, async |session| {
        kv::put_all(session, puts, &key(HEALTH), with_key(id), &()).await
    })
}

fn version(node: &Node, name: &str) -> u64 {
    let name_hash = name_hash(&public(HEALTH), name);
    let state: Option<v1::KvState> =
        map::message(&node.ledger().state, NAMESPACE, &name_hash.0).unwrap();
    state.map_or(0, |state| state.version)
}

fn rotate(node: &Node, new_key: u8) {
    let rekey = v1::AuthorRekey {
        author: public(HEALTH),
        public_key: public(new_key),
    };
    node.change(|ledger| ledger.submit(EntryKind::AuthorRekey, &OFFICES, &rekey.author, &rekey));
}

/// The error object of a command that exits with this code.
fn error_json(live: &Live, line: &str, code: i32) -> Value {
    let line = format!("{line} -o json");
    let stderr = stderr_of(&cairn(&live.args(&words(&line))).assert().code(code));
    let last: Value = serde_json::from_str(stderr.lines().last().unwrap()).unwrap();
    last["error"].clone()
}

fn write_list(live: &Live, rows: &str) -> String {
    let path = live.path("list.csv");
    fs::write(&path, format!("name,value,if_version\n{rows}")).unwrap();
    path
}

#[test]
fn of_two_equal_increments_only_the_first_succeeds() {
    let live = live();
    put(&live, "counter 1 --public");
    let increment = put_line(&live, "counter 2 --if-version 1 --public");
    assert_eq!(live.run(&words(&increment))["is_new"], true);

    let error = error_json(&live, &increment, 1);
    assert_eq!(error["cause"], "VERSION_CONFLICT");
    let message = error["message"].as_str().unwrap();
    assert!(message.contains("the value is equal"), "{message}");
    assert_eq!(version(&live.node, "counter"), 2);

    // A lock that is renewed with its own value needs a version of its own, too.
    let renewed = put(&live, "counter 2 --if-version 2 --public");
    assert_eq!(renewed, json!([3, true]));
}

#[test]
fn an_equal_value_that_wins_the_race_is_a_conflict() {
    let live = live();
    let mut is_first = true;
    live.node
        .hook(move |backend, request: v1::SubmitEntryRequest| {
            if std::mem::take(&mut is_first) {
                record(&mut backend.ledger, "locked", 1);
            }
            request.answer(backend)
        });
    let line = put_line(&live, &format!("{NAME} locked --if-version 0 --public"));
    assert_eq!(error_json(&live, &line, 1)["cause"], "VERSION_CONFLICT");
    assert_eq!(version(&live.node, NAME), 1);
}

#[test]
fn a_row_with_its_value_is_unchanged_in_a_list_and_rewritten_in_a_transaction() {
    let live = live();
    let run = |rows: &str, flags: &str| {
        let list = write_list(&live, rows);
        put_line(&live, &format!("--from {list} --public{flags}"))
    };
    live.run(&words(&run("a,valid,0\nb,valid,0\n", "")));

    let list = live.run(&words(&run("a,valid,1\nb,revoked,1\n", "")));
    assert_eq!((&list["equal"], &list["changed"]), (&json!(1), &json!(1)));
    assert_eq!(["a", "b"].map(|name| version(&live.node, name)), [1, 2]);

    let outdated = error_json(&live, &run("a,valid,1\nb,revoked,1\n", ""), 1);
    assert_eq!(outdated["cause"], "VERSION_CONFLICT");

    let atomic = live.run(&words(&run("a,valid,1\nb,valid,2\n", " --atomic")));
    assert_eq!(
        (&atomic["rewritten"], &atomic["changed"]),
        (&json!(1), &json!(1))
    );
    assert_eq!(["a", "b"].map(|name| version(&live.node, name)), [2, 3]);
}

#[test]
fn an_unknown_outcome_has_its_own_exit_code_and_a_repetition_settles_it() {
    let live = live();
    // The node records the entry, but no response arrives.
    live.node.hook(|backend, request: v1::SubmitEntryRequest| {
        request.answer(backend)?;
        Err(Status::unavailable("the connection broke"))
    });
    let line = put_line(
        &live,
        &format!("{NAME} valid --if-version 0 --public --idempotency-key order-1 --timeout 3"),
    );
    let error = error_json(&live, &line, 13);
    let id = live.node.submitted()[0].to_string();
    assert_eq!(
        (&error["reason"], &error["entry_ids"]),
        (&json!("UNKNOWN"), &json!([id]))
    );
    assert!(!error["message"].as_str().unwrap().contains("entry number"));

    live.node.change(|ledger| record(ledger, "revoked", 2));
    let repeated = live.run(&words(&line));
    assert_eq!(
        ["outcome", "entry_id", "version", "is_new", "is_replaced"].map(|key| &repeated[key]),
        [
            &json!("repeated"),
            &json!(id),
            &json!(1),
            &json!(false),
            &json!(true)
        ]
    );
    assert_eq!(version(&live.node, NAME), 2);
}

#[test]
fn a_refusal_is_a_failure_only_if_no_earlier_attempt_may_be_recorded() {
    for (first_reason, code) in [("OVERLOADED", 1), ("NO_QUORUM", 13)] {
        let live = live();
        let mut is_first = true;
        live.node.hook(move |_, _: v1::SubmitEntryRequest| {
            Err(if std::mem::take(&mut is_first) {
                error(Code::Unavailable, first_reason, "not now")
            } else {
                error(Code::PermissionDenied, "SIGNER_UNKNOWN", "no author")
            })
        });
        let line = put_line(&live, &format!("{NAME} valid --public"));
        let error = error_json(&live, &line, code);
        let cause = if code == 1 {
            "SIGNER_UNKNOWN"
        } else {
            "UNDECIDED"
        };
        assert_eq!(error["cause"], cause, "{error}");
        assert_eq!(error["entry_ids"].is_array(), code == 13);
    }
}

#[test]
fn a_put_that_reaches_no_node_has_failed_unless_it_may_be_a_repetition() {
    let live = live();
    let dead = dead_url();
    let chain_id = live.id();
    for (flags, code) in [("", 1), (" --idempotency-key order-1", 13)] {
        let rest = format!("{NAME} valid --public --timeout 1{flags}");
        let line = format!(
            "{} --node {dead} --chain-id {chain_id}",
            put_line(&live, &rest)
        );
        cairn(&words(&line)).assert().code(code);
    }
}

#[test]
fn a_lasting_error_fails_a_put_with_an_idempotency_key() {
    let live = live();
    live.node.hook(|_, _: v1::BatchGetValuesRequest| {
        Err(error(Code::FailedPrecondition, "MEMBERS_ONLY", "a replica"))
    });
    let line = put_line(
        &live,
        &format!("{NAME} valid --public --idempotency-key order-1"),
    );
    let error = error_json(&live, &line, 1);
    assert_eq!(
        (&error["cause"], &error["retryable"]),
        (&json!("MEMBERS_ONLY"), &json!(false))
    );
}

#[test]
fn without_a_quorum_a_conditional_put_with_an_idempotency_key_is_sent() {
    let live = live();
    live.node
        .hook(|backend, request: v1::BatchGetValuesRequest| {
            if !request.local {
                return Err(error(Code::Unavailable, "READ_NOT_CONFIRMED", "no quorum"));
            }
            request.answer(backend)
        });
    live.node.hook(|_, _: v1::SubmitEntryRequest| {
        Err(error(Code::Unavailable, "NO_QUORUM", "no quorum"))
    });
    let rest =
        format!("{NAME} valid --if-version 0 --public --idempotency-key order-1 --timeout 3");
    let error = error_json(&live, &put_line(&live, &rest), 13);
    let sent = live
        .node
        .requests::<v1::SubmitEntryRequest>()
        .remove(0)
        .entry;
    assert_eq!(error["entry_ids"], json!([id_of(&sent).to_string()]));
}

#[test]
fn a_repetition_at_a_stale_node_reports_the_first_entry_even_if_its_own_is_refused() {
    for is_refused in [false, true] {
        let live = live();
        let stale = Node::start(&live.node.ledger());
        let put = public_put(NAME, "valid", Some(0));
        let first = put_once(&live.node, HEALTH, &put, "order").unwrap();
        live.node.change(|ledger| record(ledger, "revoked", 2));

        // The node catches up when it gets the entry.
        let mut newest = Some(live.node.ledger());
        stale.hook(move |backend, request: v1::SubmitEntryRequest| {
            if let Some(newest) = newest.take() {
                backend.ledger = newest;
            }
            if is_refused {
                return Err(error(Code::PermissionDenied, "SIGNER_UNKNOWN", "no author"));
            }
            request.answer(backend)
        });
        let repeated = put_once(&stale, HEALTH, &put, "order").unwrap();
        assert_eq!(
            (repeated.entry_id, repeated.is_new, repeated.is_replaced),
            (first.entry_id, false, true)
        );
        assert_eq!(version(&stale, NAME), 2);
    }
}

#[test]
fn the_same_key_with_another_request_is_an_error() {
    let live = live();
    let node = &live.node;
    let first = [public_put("a", "1", Some(0)), public_put("b", "1", None)];
    let transact = |puts: &[Put]| {
        call(node, async |session| {
            kv::transaction(session, puts, &key(HEALTH), with_key("order")).await
        })
    };
    transact(&first).unwrap();
    let mut restricted = first.clone();
    restricted[1].is_public = false;
    let others = [
        vec![first[0].clone(), public_put("b", "2", None)],
        vec![public_put("a", "1", Some(1)), first[1].clone()],
        vec![first[0].clone()],
        [&first[..], &[public_put("c", "1", None)]].concat(),
        vec![public_put("c", "1", None)],
        restricted.to_vec(),
    ];
    for other in others {
        for failure in [transact(&other), put_list(node, &other, "order")].map(Result::unwrap_err) {
            assert_eq!(
                failure.refused_for(),
                Some("IDEMPOTENCY_KEY_USED"),
                "{other:?}: {failure}"
            );
        }
    }
    assert!(transact(&first).unwrap().iter().all(|row| !row.is_new));
    assert_eq!(["a", "b", "c"].map(|name| version(node, name)), [1, 1, 0]);
}

#[test]
fn a_call_that_recorded_nothing_does_not_use_up_its_key() {
    let live = live();
    let node = &live.node;
    let failure = put_once(node, HEALTH, &public_put(NAME, "valid", Some(1)), "order").unwrap_err();
    assert_eq!(failure.refused_for(), Some("VERSION_CONFLICT"));
    let written = put_once(node, HEALTH, &public_put(NAME, "valid", Some(0)), "order").unwrap();
    assert!(written.is_new);
}

#[test]
fn a_repetition_finds_the_first_entry_if_that_arrives_only_just_before_its_own() {
    let live = live();
    let node = &live.node;
    let put = public_put(NAME, "valid", None);
    node.hook(|_, _: v1::SubmitEntryRequest| Err(error(Code::FailedPrecondition, "HELD", "held")));
    put_once(node, HEALTH, &put, "order").unwrap_err();
    let held = node.requests::<v1::SubmitEntryRequest>().remove(0).entry;
    let first_id = id_of(&held);

    let mut held = Some(canonical::decode(&held).unwrap());
    node.hook(move |backend, request: v1::SubmitEntryRequest| {
        backend
            .ledger
            .block_at(now_ms(), Vec::from_iter(held.take()));
        request.answer(backend)
    });
    let written = put_once(node, HEALTH, &put, "order").unwrap();
    assert_eq!((written.entry_id, written.is_new), (first_id, false));
    assert_eq!(version(node, NAME), 1);
}

#[test]
fn a_repetition_finds_the_entry_of_any_earlier_signing_key() {
    let live = live();
    let node = &live.node;
    let put = public_put(NAME, "valid", None);
    let mut secret = public_put("case/1", "positive", None);
    secret.is_public = false;
    rotate(node, 201);
    let first = put_once(node, 201, &put, "order").unwrap();
    let first_secret = put_once(node, 201, &secret, "case").unwrap();
    put_once(node, 201, &public_put(NAME, "revoked", None), "later").unwrap();
    rotate(node, 202);

    for signer in [202, 201, HEALTH] {
        let repeated = put_once(node, signer, &put, "order").unwrap();
        assert_eq!(
            (repeated.entry_id, repeated.is_new),
            (first.entry_id, false)
        );
    }
    let uncompared = put_once(node, 202, &secret, "case").unwrap_err();
    assert_eq!(uncompared.entry_ids(), [first_secret.entry_id]);
    assert_eq!([NAME, "case/1"].map(|name| version(node, name)), [2, 1]);

    let ended = put_once(node, 201, &put, "another order").unwrap_err();
    assert_eq!(ended.refused_for(), Some("SIGNER_UNKNOWN"));
    assert!(put_once(node, 202, &put, "another order").unwrap().is_new);

    node.hook(|_, _: v1::ListLeavesRequest| Err(Status::unimplemented("")));
    let unknown = put_once(node, 202, &put, "order").unwrap_err();
    assert!(unknown.is_outcome_unknown(), "{unknown}");
    assert_eq!(version(node, NAME), 3);
}

#[test]
fn a_new_signing_key_does_not_record_an_entry_with_an_idempotency_key_again() {
    let live = live();
    let node = &live.node;
    let record = |signer: u8, document: u8| {
        call(node, async |session| {
            let evidence = v1::Evidence {
                hash: vec![document; 32].into(),
                title: "a permit".to_owned(),
                ..Default::default()
            };
            let body = canonical::encode(&evidence);
            let draft = sign::new_draft(&session.chain, EntryKind::Evidence, body);
            keyed::record(
                session,
                draft,
                &key(signer),
                &[],
                &format!("case {document}"),
            )
            .await
        })
    };
    let first = record(HEALTH, 1).unwrap().status.entry_id;
    rotate(node, 201);
    let unknown = record(201, 1).unwrap_err();
    assert_eq!(unknown.entry_ids()[0].to_bytes(), first);
    assert_eq!(record(HEALTH, 1).unwrap().status.entry_id, first);
    assert!(record(201, 2).unwrap().is_new);
}

mod slow {
    use super::*;

    #[test]
    fn an_interrupted_list_is_completed_and_no_row_is_written_twice() {
        // Edition 9 has an entry for each row. Large values fill several transactions for one group of rows.
        for (edition, rows, size) in [(9, 12, 10), (11, 2_100, 10), (11, 40, 60_000)] {
            let node = Node::start(&Ledger::of(chain("a list", edition, now_ms())));
            node.renews();
            let row = |number| public_put(&format!("n{number}"), &"v".repeat(size), Some(0));
            let puts = Vec::from_iter((0..rows).map(row));
            let mut accepted = 0;
            node.hook(move |backend, request: v1::SubmitEntryRequest| {
                accepted += 1;
                if accepted == 2 {
                    return Err(error(Code::PermissionDenied, "REFUSED", "not this one"));
                }
                request.answer(backend)
            });
            let interrupted = put_list(&node, &puts, "import").unwrap_err();
            assert!(interrupted.is_outcome_unknown(), "{interrupted}");
            let recorded = puts.iter().filter(|put| version(&node, &put.name) == 1);
            let recorded = Vec::from_iter(recorded.map(|put| put.name.clone()));
            assert!((1..rows).contains(&recorded.len()), "{}", recorded.len());
            node.change(|ledger| record_under(ledger, HEALTH, &recorded[0], "revoked", 2));

            let written = put_list(&node, &puts, "import").unwrap();
            assert!(written.iter().all(|written| written.version == 1));
            let new = written.iter().filter(|written| written.is_new).count();
            assert_eq!((written.len(), new), (rows, rows - recorded.len()));
            let versions = puts.iter().map(|put| version(&node, &put.name));
            assert_eq!(versions.sum::<u64>(), rows as u64 + 1);
        }
    }
}
