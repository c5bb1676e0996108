//! A statement about the present needs a recent certificate. `slow::outputs::behind` tries every reading command.

use std::ops::Range;
use std::path::Path;
use std::process::Output;

use cairn_client::settings::Settings;
use cairn_client::system::now_ms;
use cairn_client::{ids, kv, proofs, session};
use cairn_ledger::apps::health_codes::code::NAMESPACE;
use cairn_ledger::apps::kv::Put;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, EntryKind, Visibility};
use serde_json::Value;

use crate::command::cairn;
use crate::fake::genesis::{CREATED_MS, HEALTH, MEMBERS, REGION, chain, key, public};
use crate::fake::{Ledger, Node};
use crate::monitor::stories::document;
use crate::scene::codes::{DAY, code, issue};
use crate::scene::live::Live;
use crate::scene::lottery::Lottery;

/// A licence, a health code and a document, under a certificate from `offset_ms` after now.
fn ledger(offset_ms: i64) -> Ledger {
    let created_ms = now_ms() - DAY;
    let mut ledger = Ledger::of(chain("test", cairn_ledger::chain::NEWEST_RULES, created_ms));
    let put = Put {
        name: "licence".to_owned(),
        value: "valid".into(),
        is_public: true,
        if_version: None,
    };
    let draft = put
        .draft(&ledger.chain.id, &public(HEALTH), &key(HEALTH), 1)
        .unwrap();
    let body: v1::NamedValue = canonical::decode(&draft.body).unwrap();
    ledger.submit(EntryKind::NamedValue, &[HEALTH], &draft.subject, &body);
    issue(&mut ledger, REGION, 1..=1, created_ms + 30 * DAY);
    document(&mut ledger, "minutes", Visibility::Public);
    ledger.cosigned(&MEMBERS, now_ms().saturating_add_signed(offset_ms))
}

/// Runs a command with the default limit.
fn run(live: &Live, line: &str) -> Output {
    let line = line.replace("AUTHOR", &hex::encode(public(HEALTH)));
    let mut command = cairn(&live.args(&Vec::from_iter(line.split(' '))));
    command
        .env_remove("CAIRN_MAX_AGE")
        .current_dir(live.path(""));
    command.output().unwrap()
}

fn assert_unknown(output: &Output) {
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert!(output.stdout.is_empty(), "{output:?}");
    let error = &serde_json::from_slice::<Value>(&output.stderr).unwrap()["error"];
    assert_eq!(error["cause"], "OLD_ANSWER", "{error}");
    assert_eq!(error["retryable"], true);
    let message = error["message"].as_str().unwrap();
    assert!(
        message.contains("--max-age") && message.contains("clock"),
        "{message}"
    );
}

#[test]
fn a_stale_or_future_certificate_gives_no_value_status_absence_or_file() {
    let absent = hash::plain(b"absent");
    for offset_ms in [-31_000, 600_000] {
        let live = Live::of(ledger(offset_ms));
        for line in [
            "kv get licence --author AUTHOR".to_owned(),
            "kv get other --author AUTHOR".to_owned(),
            "kv list --author AUTHOR --out result".to_owned(),
            format!("code status {} --out result", code(1)),
            format!("evidence show {absent}"),
            "entry get 99".to_owned(),
        ] {
            assert_unknown(&run(&live, &format!("{line} -o json")));
        }
        assert!(!Path::new(&live.path("result")).exists());
    }
}

#[test]
fn a_recent_certificate_needs_no_flag_and_a_stale_one_can_be_accepted() {
    let get = "kv get licence --author AUTHOR --value-out -";
    let recent = Live::of(ledger(0));
    recent.node.renews();
    recent.node.hook(|backend, request: v1::GetValueRequest| {
        backend.ledger.renew();
        backend.get_value(request)
    });
    let output = run(&recent, get);
    assert_eq!(
        (&output.stdout[..], &output.stderr[..]),
        (&b"valid"[..], &b""[..])
    );
    assert_eq!(
        run(&recent, "kv get other --author AUTHOR").status.code(),
        Some(3)
    );

    let stale = Live::of(ledger(-60_000));
    for limit in ["any", "3600"] {
        let output = run(&stale, &format!("{get} --max-age {limit}"));
        assert_eq!(output.stdout, b"valid");
        assert!(String::from_utf8_lossy(&output.stderr).contains("what happened since is unknown"));
    }
}

#[test]
fn what_never_becomes_stale_is_shown_at_any_age() {
    let live = Live::of(ledger(-60_000));
    let yesterday = cairn_client::text::timestamp(now_ms() - DAY / 2);
    for line in [
        format!("evidence show {}", hash::plain(b"minutes")),
        format!(
            "audit report --hash {} --out report.html",
            hash::plain(b"minutes")
        ),
        format!("audit report --to {yesterday} --out report.html"),
        format!("pass show {}", code(1)),
        "entry get 0".to_owned(),
        "member show".to_owned(),
        "trust export --out gate.trust".to_owned(),
    ] {
        let output = run(&live, &line);
        assert!(output.status.success(), "{line}: {output:?}");
    }
    assert_unknown(&run(&live, "audit report --out report.html -o json"));
}

#[test]
fn only_a_put_that_specifies_its_version_is_signed_on_a_stale_response() {
    let live = Live::of(ledger(-60_000));
    let put = format!(
        "kv put licence --public --key {} --timeout 2 -o json",
        live.key("health")
    );
    // The value may have been replaced since, so "unchanged" is unknown.
    for rest in ["revoked", "valid --if-version 0"] {
        let output = run(&live, &format!("{put} {rest}"));
        assert!(
            String::from_utf8_lossy(&output.stderr).contains("OLD_ANSWER"),
            "{output:?}"
        );
    }
    assert!(live.node.submitted().is_empty());
    let output = run(&live, &format!("{put} revoked --if-version 1"));
    assert!(output.status.success(), "{output:?}");
    assert_eq!(
        run(&live, "kv get licence --author AUTHOR --value-out -").stdout,
        b"revoked"
    );
}

#[test]
fn the_rust_library_has_the_same_default() {
    let mut old = Ledger::new();
    issue(&mut old, REGION, 1..=1, CREATED_MS + DAY);
    let nodes = [Node::start(&old), Node::start(&ledger(-60_000))];
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let mut settings = Settings::new(old.chain.id, [&nodes[0].url]);
        let session = session::connect(&settings).await.unwrap();
        let failure = proofs::map(&session, NAMESPACE, &code(1).0)
            .await
            .unwrap_err();
        assert_eq!(failure.cause_key(), "OLD_ANSWER");
        proofs::entry(&session, ids::EntryKey::Leaf(0))
            .await
            .unwrap();

        settings = Settings::new(nodes[1].ledger().chain.id, [&nodes[1].url]);
        let author = Hash::from_slice(&public(HEALTH)).unwrap();
        let session = session::connect(&settings).await.unwrap();
        assert!(
            kv::get(&session, &author, "licence")
                .await
                .unwrap_err()
                .is_retryable()
        );
        settings.max_age = None;
        let session = session::connect(&settings).await.unwrap();
        let proven = kv::get(&session, &author, "licence").await.unwrap();
        assert_eq!(proven.name.versions.len(), 1);
    });
}

/// A node that gives a stale response to these reads of the lottery's state, counted from 0.
fn with_outage(lottery: &Lottery, stale_reads: Range<u32>) -> Live {
    let live = Live::of(lottery.ledger.clone());
    let id = lottery.id.to_bytes();
    let mut reads = 0;
    live.node
        .hook(move |backend, request: v1::GetMapProofRequest| {
            let ledger = &mut backend.ledger;
            if stale_reads.contains(&reads) {
                *ledger = ledger.cosigned(&MEMBERS, ledger.certified_ms());
            } else {
                ledger.renew();
            }
            reads += u32::from(request.key == id);
            backend.get_map_proof(request)
        });
    live
}

#[test]
fn a_step_that_has_waited_for_a_period_outlasts_a_short_outage() {
    let created_ms = now_ms() - 600_000;
    let ledger = Ledger::of(chain("test", cairn_ledger::chain::NEWEST_RULES, created_ms));
    let mut closed = Lottery::with_beacon(ledger.clone()).contributed();
    closed.close();
    closed.ledger.block(Vec::new());
    let mut published = Lottery::open(ledger).contributed();
    published.publish_all();
    published.ledger.now += 2_000;
    published.ledger.block(Vec::new());

    let close = "close --author-key KEY";
    let certify = "certify --wait --document deed --notary-key KEY";
    for (lottery, step, reads_before_wait) in [(&closed, close, 1), (&published, certify, 2)] {
        let take_step = |live: &Live, timeout: u32| {
            live.write("deed", "a deed");
            let step = step.replace("KEY", &live.key("notary"));
            let id = lottery.id;
            run(
                live,
                &format!("lottery {step} {id} --timeout {timeout} -o json"),
            )
        };
        let short = with_outage(lottery, reads_before_wait..reads_before_wait + 3);
        let output = take_step(&short, 60);
        assert!(output.status.success(), "{step}: {output:?}");

        let lasting = with_outage(lottery, reads_before_wait..u32::MAX);
        let output = take_step(&lasting, 2);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(1), "{step}: {stderr}");
        assert!(stderr.contains(r#""cause":"OLD_ANSWER""#), "{stderr}");
        assert!(lasting.node.submitted().is_empty());
    }
}
