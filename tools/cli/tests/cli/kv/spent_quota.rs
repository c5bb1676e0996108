//! What a command says if its author's quota is used up.

use std::time::Duration;

use cairn_client::text::timestamp;
use cairn_ledger::encoding::canonical;
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt as _};

use super::lists::has_all;
use super::*;

fn spent(retry_in: Duration) -> Status {
    let mut details = ErrorDetails::with_error_info("ALLOWANCE_SPENT", "cairn", []);
    details.set_retry_info(Some(retry_in));
    Status::with_error_details(Code::ResourceExhausted, "fix what was rejected", details)
}

/// Refuses the first `count` submissions of each method.
fn refuse(node: &Node, count: usize, retry_in: impl Fn() -> Duration + Copy + Send + 'static) {
    let mut singles = 0..count;
    node.hook(
        move |backend, request: v1::SubmitEntryRequest| match singles.next() {
            Some(_) => Err(spent(retry_in())),
            None => backend.submit_entry(request),
        },
    );
    let mut streams = 0..count;
    node.hook(
        move |backend, request: v1::SubmitEntriesRequest| match streams.next() {
            Some(_) => Err(spent(retry_in())),
            None => backend.submit_entries(request),
        },
    );
}

fn record_line(live: &Live, key: &str) -> String {
    format!(
        "evidence record --file {} --key {}",
        live.write("minutes.txt", "minutes"),
        live.key(key)
    )
}

#[test]
fn a_quota_that_is_spent_beyond_the_timeout_is_not_retried() {
    let until_ms = (now_ms() / HOUR + 2) * HOUR;
    let live = live();
    for line in [
        put_line(&live, "a b --public"),
        record_line(&live, "health"),
    ] {
        let before = live.node.submitted().len();
        refuse(&live.node, usize::MAX, move || {
            Duration::from_millis(until_ms - now_ms())
        });
        let error = fails(&live.args(&words(&line)), 1);
        has_all(
            &error,
            &[
                "ALLOWANCE_SPENT",
                "hourly quota of 1 GiB",
                &timestamp(until_ms),
            ],
        );
        for advice in ["--node", "--timeout", "fix what"] {
            assert!(!error.contains(advice), "{error}");
        }
        assert_eq!(live.node.submitted().len(), before + 1);

        refuse(&live.node, 1, || Duration::from_secs(1));
        live.run(&words(&line));
    }
}

#[test]
fn the_failure_names_the_quota_that_the_map_shows_as_spent() {
    let mut ledger = Ledger::current();
    // Each of these rejected erasures counts as 4 MiB.
    let ids = (0..1_024_u64).flat_map(|number| number.to_be_bytes().repeat(4));
    let erasure = v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        entry_ids: Vec::from_iter(ids).into(),
        ..Default::default()
    };
    for _ in 0..16 {
        let draft = ledger.draft(EntryKind::BodyErasure, &[], &erasure);
        ledger.block_at(ledger.now, vec![ledger.sign(draft, &GRANTERS)]);
    }
    let live = Live::of(ledger);
    // The next hour may begin during the test.
    live.node.hook(|backend, request: v1::CheckEntryRequest| {
        Ok(backend.ledger.dry_run(
            canonical::decode(&request.entry).unwrap(),
            backend.ledger.now,
        ))
    });
    refuse(&live.node, usize::MAX, || Duration::from_millis(HOUR));
    let error = fails(&live.args(&words(&record_line(&live, "notary"))), 1);
    has_all(
        &error,
        &["hourly quota of 64 MiB of rejected entries; submit again at"],
    );
}
