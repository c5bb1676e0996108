//! How the command uses nodes: it verifies answers, switches to another node if one is down, waits
//! for entries, and ends with the right exit code.

use std::time::Duration;

use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use cairn_proto::v1::{self, EntryState};
use futures::StreamExt as _;
use tonic::transport::Identity;
use tonic::{Code, Status};

use crate::command::{cairn, fails, json, stderr_of, stdout_of};
use crate::fake::genesis::MEMBERS;
use crate::fake::{Ledger, Node, dead_url, error, stream};
use crate::scene::Scene;

#[test]
fn a_certified_checkpoint_is_shown_and_a_node_that_is_down_is_skipped() {
    let scene = Scene::with_document();
    let node = scene.node();
    let id = scene.id();
    let nodes = format!("{},{}", dead_url(), node.url);
    let shown = json(&["checkpoint", "show", "--chain-id", &id, "--node", &nodes]);
    assert_eq!(shown["height"], 1);
    assert_eq!(shown["tree_size"], 1);
    assert_eq!(shown["cosigners"].as_array().unwrap().len(), 4);
}

/// The chain as a node streams it, with each entry of block 1 in a part of its own.
fn in_parts(ledger: &Ledger) -> Vec<v1::StreamBlocksResponse> {
    let read = |height| records::read_block(&ledger.state, height, Bodies::Public).unwrap();
    let [genesis, mut first] = [0, 1].map(|height| read(height).unwrap());
    let mut second = first.clone();
    second.outcomes = first.outcomes.split_off(1);
    second.proposal.as_mut().unwrap().entries =
        first.proposal.as_mut().unwrap().entries.split_off(1);
    let part = |(block, more)| v1::StreamBlocksResponse {
        block: Some(block),
        checkpoint: None,
        more,
    };
    [(genesis, false), (first, true), (second, false)]
        .map(part)
        .into()
}

/// Answers have a maximum size, but blocks may be larger.
#[test]
fn a_replay_puts_blocks_together_that_come_in_parts() {
    let scene = Scene::with_document();
    let node = scene.node();
    let replay = node.args(&["audit", "replay"]);
    node.hook(|backend, _: v1::StreamBlocksRequest| Ok(stream(in_parts(&backend.ledger))));
    let shown = json(&replay);
    assert_eq!(shown["blocks"], 2);
    assert_eq!(shown["entries"], 2);

    node.hook(|backend, _: v1::StreamBlocksRequest| {
        let mut mixed = in_parts(&backend.ledger);
        let second = mixed.last_mut().unwrap().block.as_mut().unwrap();
        second.header = backend.ledger.chain.bytes.clone();
        Ok(stream(mixed))
    });
    let stderr = fails(&replay, 10);
    assert!(stderr.contains("does not continue"), "{stderr}");
}

#[test]
fn a_node_over_tls_is_trusted_by_its_certificate_and_never_asked_in_the_clear() {
    let scene = Scene::with_document();
    let certified = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    let authority = scene.write("ca.pem", certified.cert.pem());
    let identity = Identity::from_pem(certified.cert.pem(), certified.key_pair.serialize_pem());
    let node = Node::over_tls(&scene.ledger, identity);
    let id = scene.id();
    let show = ["checkpoint", "show", "--chain-id", &id];
    let trusting = [&show[..], &["--ca", &authority]].concat();
    let shown = json(&[&trusting[..], &["--node", &node.url]].concat());
    assert_eq!(shown["height"], 1);
    // The system's CAs did not issue this certificate.
    fails(&[&show[..], &["--node", &node.url]].concat(), 1);
    let plain = node.url.replace("https", "http");
    let stderr = fails(&[&trusting[..], &["--node", &plain]].concat(), 2);
    assert!(stderr.contains("write https://localhost"), "{stderr}");
}

#[test]
fn permanent_faults_are_reported_at_once_with_the_fix() {
    let scene = Scene::with_document();
    let certified = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    let identity = Identity::from_pem(certified.cert.pem(), certified.key_pair.serialize_pem());
    let over_tls = Node::over_tls(&scene.ledger, identity);
    let plain = scene.node();
    let id = scene.id();
    let show = ["checkpoint", "show", "--chain-id", &id, "--timeout", "60"];
    let error_with = |args: &[&str]| {
        let stderr = fails(&[&show[..], args].concat(), 1);
        assert!(
            !stderr.contains("within"),
            "it waited for the timeout: {stderr}"
        );
        stderr
    };

    let untrusted = error_with(&["--node", &over_tls.url]);
    assert!(untrusted.contains("CA that is not trusted"), "{untrusted}");
    assert!(untrusted.contains("--ca"), "{untrusted}");
    // As openssl makes one by default.
    let mut params = rcgen::CertificateParams::new(["localhost".to_owned()]).unwrap();
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    let pem = params.self_signed(&certified.key_pair).unwrap().pem();
    let identity = Identity::from_pem(&pem, certified.key_pair.serialize_pem());
    let as_authority = Node::over_tls(&scene.ledger, identity);
    let marked = error_with(&[
        "--node",
        &as_authority.url,
        "--ca",
        &scene.write("own.pem", pem),
    ]);
    assert!(
        marked.contains("CA:FALSE") && !marked.contains("--ca"),
        "{marked}"
    );
    let without = over_tls.url.replace("https", "http");
    let only_tls = error_with(&["--node", &without]);
    assert!(only_tls.contains("write https://localhost"), "{only_tls}");
    let with = plain.url.replace("http", "https");
    let no_tls = error_with(&["--node", &with]);
    assert!(no_tls.contains(&format!("write {}", plain.url)), "{no_tls}");
    let empty = scene.write("no-ca.pem", b"0\x82\x01\x0a");
    let empty = ["--node", &over_tls.url, "--ca", &empty];
    let no_authority = error_with(&empty);
    assert!(
        no_authority.contains("no certificate in PEM format"),
        "{no_authority}"
    );

    // The beginning of a PKCS #12 file.
    let pfx = scene.write("client.pfx", b"0\x82\x04\x4f\x02\x01\x030");
    let pem = scene.write("client.pem", certified.cert.pem());
    let [pfx, pem] = [pfx.as_str(), pem.as_str()];
    for (certificate, key, expected) in [
        (pfx, pfx, "openssl pkcs12 -in FILE -nokeys"),
        (pem, pfx, "openssl pkcs12 -in FILE -nocerts"),
    ] {
        let files = ["--client-certificate", certificate, "--client-key", key];
        let stderr = error_with(&[&files[..], &["--node", &over_tls.url]].concat());
        assert!(stderr.contains(expected), "{stderr}");
    }
}

#[test]
fn the_reason_that_nodes_gave_is_reported_at_the_timeout() {
    let scene = Scene::with_document();
    let node = scene.node();
    node.hook(|_, _: v1::GetCheckpointRequest| {
        Err(error(Code::Unavailable, "NO_LEADER", "no leader is known"))
    });
    let id = scene.id();
    let show = ["checkpoint", "show", "--chain-id", &id, "--timeout", "4"];
    let nodes = format!("{},{}", node.url, dead_url());
    let stderr = fails(&[&show[..], &["--node", &nodes]].concat(), 1);
    let reason = format!("{}: no leader is known (NO_LEADER)", node.url);
    assert!(stderr.contains(&reason), "{stderr}");
    assert!(stderr.contains(&format!("{}: ", dead_url())), "{stderr}");
}

#[test]
fn absence_is_proven_by_the_node_with_the_newest_certificate() {
    let scene = Scene::with_document();
    let absent = [9; 32];
    let an_hour_ago = scene.ledger.now - 3_600_000;
    let behind = Node::start(&scene.ledger.cosigned(&MEMBERS, an_hour_ago));
    let newest = scene.node();
    let (id, hash) = (scene.id(), hex::encode(absent));
    let show = |nodes: &str| {
        let args = [
            "evidence",
            "show",
            &hash,
            "--chain-id",
            &id,
            "--node",
            nodes,
        ];
        stderr_of(&cairn(&args).assert().code(3))
    };
    let old = "what happened since is unknown";
    let alone = show(&behind.url);
    assert!(alone.contains(old), "{alone}");
    let both = show(&format!("{},{}", behind.url, newest.url));
    assert!(!both.contains(old), "{both}");
}

#[test]
fn nothing_is_signed_with_a_clock_that_is_years_behind() {
    let scene = Scene::with_document();
    let in_five_years = scene.ledger.now + 5 * 365 * 86_400_000;
    let node = Node::start(&scene.ledger.cosigned(&MEMBERS, in_five_years));
    let form = scene.write("void.toml", "entry = \"lottery-void\"\nattempt = 1\n");
    let (key, out) = (scene.key("notary"), scene.path("void.draft"));
    let draft = [
        "entry", "draft", &form, "--key", &key, "--out", &out, "--yes",
    ];
    let stderr = fails(&node.args(&draft), 1);
    assert!(stderr.contains("behind the ledger's"), "{stderr}");
    assert!(!std::path::Path::new(&out).exists());
}

/// An idle ledger has no new checkpoints, but its nodes may still be restarted.
#[test]
fn a_watch_reconnects_when_an_idle_stream_ends() {
    let node = Scene::with_document().node();
    let mut is_first = true;
    node.hook(move |backend, _: v1::WatchCheckpointsRequest| {
        if !std::mem::take(&mut is_first) {
            return Err(Status::failed_precondition("asked again"));
        }
        let checkpoint = Some(backend.ledger.checkpoint());
        let newest = stream(vec![v1::WatchCheckpointsResponse { checkpoint }]);
        // Longer than the command's timeout.
        let silence = tokio::time::sleep(Duration::from_millis(3_500));
        let messages = newest.chain(futures::stream::pending());
        Ok(messages.take_until(silence).boxed())
    });
    let watch = node.args(&["checkpoint", "watch", "--timeout", "3"]);
    let ended = cairn(&watch).assert().code(1);
    let stderr = stderr_of(&ended);
    assert!(stderr.contains("asked again"), "{stderr}");
}

#[test]
fn a_checkpoint_without_quorum_is_exit_11_and_another_ledger_exit_10() {
    let scene = Scene::with_document();
    let node = Node::start(&scene.cosigned_by(2));
    let show = |id: &str, code| {
        fails(
            &["checkpoint", "show", "--chain-id", id, "--node", &node.url],
            code,
        )
    };
    let stderr = show(&scene.id(), 11);
    assert!(stderr.contains("2 of 4 members cosigned"), "{stderr}");
    let other = "5c".repeat(32);
    let stderr = show(&other, 10);
    assert!(stderr.contains(&other), "{stderr}");
    assert!(stderr.contains(&scene.id()), "{stderr}");
}

#[test]
fn two_certified_headers_at_one_height_are_exit_12() {
    let scene = Scene::with_document();
    let id = scene.id();
    let (a, b) = (scene.node(), Node::start(&scene.fork()));
    let compare = |a: &Node, b: &Node| {
        let nodes = format!("{},{}", a.url, b.url);
        cairn(&["checkpoint", "compare", "--chain-id", &id, "--node", &nodes]).assert()
    };
    compare(&a, &a).success();
    let output = compare(&a, &b).code(12);
    let stderr = stderr_of(&output);
    assert!(stderr.contains("contradict each other"), "{stderr}");

    let held = canonical::encode(&scene.cosigned_by(3).checkpoint());
    let held = scene.write("held.bin", held);
    let show = |node: &Node| cairn(&node.args(&["checkpoint", "show", "--held", &held])).assert();
    show(&a).success();
    show(&b).code(12);
}

#[test]
fn proven_absence_is_exit_3_and_a_proof_of_something_else_exit_10() {
    let scene = Scene::with_document();
    let absent = [9; 32];
    let node = scene.node();
    node.hook(move |backend, mut request: v1::GetMapProofRequest| {
        request.key = absent.to_vec().into();
        backend.get_map_proof(request)
    });
    let show = |hash: &str| cairn(&node.args(&["evidence", "show", hash])).assert();
    let output = show(&hex::encode(absent)).code(3);
    let shown = stdout_of(&output);
    assert!(shown.contains("its absence is proven"), "{shown}");
    show(&hex::encode([8; 32])).code(10);
}

/// Writes a second entry for the recorded document, and returns its path.
fn duplicate_entry(scene: &mut Scene) -> String {
    let entry = scene.document_entry();
    scene.write("entry.bin", canonical::encode(&entry))
}

#[test]
fn a_submit_waits_until_the_entry_is_certified() {
    let mut scene = Scene::with_document();
    let entry = scene.evidence("another document");
    let (node, file) = (
        scene.node(),
        scene.write("entry.bin", canonical::encode(&entry)),
    );
    let mut earlier = vec![
        EntryState::Committed,
        EntryState::Committed,
        EntryState::Pending,
    ];
    node.hook(move |backend, request: v1::SubmitEntryRequest| {
        let mut answer = backend.submit_entry(request)?;
        let state = earlier.pop().unwrap_or(EntryState::Certified);
        answer.status.as_mut().unwrap().set_state(state);
        Ok(answer)
    });
    let status = json(&node.args(&["entry", "submit", &file]));
    assert_eq!(status["state"], "certified");
    assert_eq!(node.submitted().len(), 4);
}

#[test]
fn a_rejected_entry_is_exit_1_and_one_that_stays_uncommitted_exit_13() {
    let mut scene = Scene::with_document();
    let (node, file) = (scene.node(), duplicate_entry(&mut scene));
    let submit = node.args(&["entry", "submit", &file, "-o", "json"]);
    let rejected = fails(&submit, 1);
    assert!(rejected.contains("EVIDENCE_EXISTS"), "{rejected}");
    node.claim_states(&[EntryState::Pending]);
    let pending = fails(&[&submit[..], &["--timeout", "3"]].concat(), 13);
    assert!(pending.contains("cairn entry status"), "{pending}");
}

#[test]
fn a_broken_stream_resumes_at_the_next_node_from_the_first_unanswered_entry() {
    let mut scene = Scene::of(Ledger::current());
    let [first, second] = [scene.node(), scene.node()];
    first.hook(|backend, request: v1::SubmitEntriesRequest| {
        if backend.ledger.header().tree_size == 2 {
            return Err(Status::unavailable("this node goes down"));
        }
        backend.submit_entries(request)
    });
    let texts = ["a", "b", "c", "d", "e"];
    let entries = texts.map(|text| scene.evidence(text));
    let files = texts.iter().zip(&entries);
    let files = files.map(|(name, entry)| scene.write(name, canonical::encode(entry)));
    let files: Vec<String> = files.collect();
    let (id, nodes) = (scene.id(), format!("{},{}", first.url, second.url));
    let mut args = vec!["entry", "submit", "--chain-id", &id, "--node", &nodes];
    args.extend(files.iter().map(String::as_str));
    let statuses = json(&args);
    let envelopes = entries.map(|entry| entry.envelope);
    let ids = envelopes.each_ref().map(|envelope| hash::plain(envelope));
    let answered = statuses.as_array().unwrap().iter();
    let answered = answered.map(|status| status["entry_id"].as_str().unwrap());
    assert!(answered.eq(ids.map(|id| id.to_string())));
    assert_eq!(first.ledger().envelopes(), envelopes[..2]);
    assert_eq!(second.submitted(), ids[2..]);
    assert_eq!(second.requests::<v1::SubmitEntriesRequest>().len(), 2);
}
