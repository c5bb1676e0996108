//! A session reads its own writes, whatever a node that is behind or dishonest responds.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use cairn_client::failure::Failure;
use cairn_client::kv;
use cairn_client::session::{self, Session};
use cairn_client::settings::Settings;
use cairn_ledger::apps::kv::{NAMESPACE, name_hash};
use cairn_proto::v1::{EntryState, WaitFor};
use tokio::runtime::Runtime;

use super::watching::{id, signed};
use super::*;
use crate::fake::node::{Answer, Backend, Rpc};

async fn connect(node: &Node, timeout_s: u64) -> Session {
    let mut settings = Settings::new(node.ledger().chain.id, [node.url.clone()]);
    settings.max_age = None;
    settings.timeout = Duration::from_secs(timeout_s);
    session::connect(&settings).await.unwrap()
}

/// Answers from the ledger `past` while `left` counts down. `change` edits those requests first.
fn lag<R: Rpc>(
    node: &Node,
    past: &Ledger,
    left: &Arc<AtomicUsize>,
    change: impl Fn(&mut R) + Send + 'static,
) {
    let mut past = past.clone();
    let left = Arc::clone(left);
    node.hook(
        move |backend: &mut Backend, mut request: R| -> Answer<R::Response> {
            if left.load(Ordering::Relaxed) == 0 {
                return request.answer(backend);
            }
            left.fetch_sub(1, Ordering::Relaxed);
            change(&mut request);
            std::mem::swap(&mut backend.ledger, &mut past);
            let response = request.answer(backend);
            std::mem::swap(&mut backend.ledger, &mut past);
            response
        },
    );
}

async fn has_name(session: &Session) -> Result<bool, Failure> {
    let key = name_hash(&public(HEALTH), NAME);
    Ok(session.map_value(NAMESPACE, &key.0).await?.value.is_some())
}

#[test]
fn each_read_waits_for_a_node_that_is_behind_even_if_the_node_ignores_the_size() {
    let runtime = Runtime::new().unwrap();
    for (wait, is_streamed, is_ignored) in [
        (WaitFor::Certified, false, false),
        (WaitFor::Certified, true, true),
        (WaitFor::Committed, false, true),
        (WaitFor::Committed, true, false),
    ] {
        let mut past = Ledger::current();
        let entry = signed(&mut past, HEALTH, &[HEALTH], &[(NAME, 1)]);
        let node = Node::start(&past);
        let left = Arc::new(AtomicUsize::new(0));
        let factor = u64::from(!is_ignored);
        lag(
            &node,
            &past,
            &left,
            move |request: &mut v1::GetValueRequest| request.min_tree_size *= factor,
        );
        lag(
            &node,
            &past,
            &left,
            move |request: &mut v1::GetMapProofRequest| request.min_tree_size *= factor,
        );
        lag(&node, &past, &left, |_: &mut v1::GetCheckpointRequest| {});
        runtime.block_on(async {
            let session = connect(&node, 60).await;
            if is_streamed {
                session
                    .submit_all([entry], wait, &mut |_, _| {})
                    .await
                    .unwrap();
            } else {
                session.submit(&entry, wait).await.unwrap();
            }
            left.store(3, Ordering::Relaxed);
            assert!(has_name(&session).await.unwrap());
            left.store(3, Ordering::Relaxed);
            assert!(
                kv::get(&session, &id(HEALTH), NAME)
                    .await
                    .unwrap()
                    .name
                    .latest()
                    .is_some()
            );
            left.store(3, Ordering::Relaxed);
            assert_eq!(session.checkpoint().await.unwrap().header().tree_size, 1);
        });
        assert_eq!(node.requests::<v1::GetValueRequest>()[0].min_tree_size, 1);
        assert_eq!(
            node.requests::<v1::GetMapProofRequest>()[0].min_tree_size,
            1
        );
    }
}

#[test]
fn a_huge_leaf_blocks_no_read_and_a_node_that_stays_behind_gives_no_old_value() {
    let mut past = Ledger::current();
    let entry = signed(&mut past, HEALTH, &[HEALTH], &[(NAME, 1)]);
    let node = Node::start(&past);
    node.hook(|backend, request: v1::SubmitEntryRequest| {
        let mut response = backend.submit_entry(request)?;
        response.status.as_mut().unwrap().leaf_index = u64::MAX;
        Ok(response)
    });
    Runtime::new().unwrap().block_on(async {
        let session = connect(&node, 3).await;
        session.submit(&entry, WaitFor::Committed).await.unwrap();
        assert!(has_name(&session).await.unwrap());

        let for_ever = Arc::new(AtomicUsize::new(usize::MAX));
        lag(
            &node,
            &past,
            &for_ever,
            |request: &mut v1::GetMapProofRequest| request.min_tree_size = 0,
        );
        let failure = has_name(&session).await.unwrap_err();
        assert_eq!(failure.cause_key(), "SIZE_NOT_REACHED");
        assert!(failure.is_retryable());
        assert!(!has_name(&session.at_any_age()).await.unwrap());
    });
}

#[test]
fn a_false_commit_fails_reads_only_until_a_later_certificate_disproves_it() {
    let mut ledger = Ledger::current();
    let entry = signed(&mut ledger, HEALTH, &[HEALTH], &[(NAME, 1)]);
    let node = Node::start(&ledger);
    node.claim_states(&[EntryState::Committed]);
    Runtime::new().unwrap().block_on(async {
        let session = connect(&node, 2).await;
        session.submit(&entry, WaitFor::Committed).await.unwrap();
        assert!(has_name(&session).await.unwrap_err().is_retryable());
        node.change(|ledger| ledger.advance_to(now_ms() + 25_000));
        assert_eq!(
            has_name(&session).await.unwrap_err().cause_key(),
            "WRONG_ANSWER"
        );
        assert!(!has_name(&session).await.unwrap());
    });
}
