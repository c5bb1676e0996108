//! How the command uses nodes: it verifies answers, switches to another node if one is down, waits
//! for entries, and ends with the right exit code.

use cairn_ledger::canonical;
use cairn_proto::v1::{self, EntryState};
use tonic::transport::Identity;

use crate::ledger::{Ledger, cairn, fails, json};
use crate::node::{Answers, Node};

fn honest(ledger: &Ledger) -> Answers {
    Answers {
        genesis: ledger.chain.bytes.to_vec(),
        checkpoint: ledger.checkpoint(4),
        ..Answers::default()
    }
}

#[test]
fn a_certified_checkpoint_is_shown_and_a_node_that_is_down_is_passed_over() {
    let ledger = Ledger::new();
    let node = Node::start(honest(&ledger));
    let id = ledger.chain.id.to_string();
    // Nothing listens on port 1.
    let nodes = format!("http://127.0.0.1:1,{}", node.url);
    let shown = json(&["checkpoint", "show", "--chain-id", &id, "--node", &nodes]);
    assert_eq!(shown["height"], 1);
    assert_eq!(shown["tree_size"], 1);
    assert_eq!(shown["cosigners"].as_array().unwrap().len(), 4);
}

/// Answers have a maximum size, but blocks may be larger.
#[test]
fn a_replay_puts_blocks_together_that_come_in_parts() {
    let ledger = Ledger::new();
    let id = ledger.chain.id.to_string();
    let node = |blocks| {
        Node::start(Answers {
            blocks,
            ..honest(&ledger)
        })
    };
    let whole = node(ledger.streamed());
    let replay = |url| ["audit", "replay", "--chain-id", &id, "--node", url];
    let shown = json(&replay(&whole.url));
    assert_eq!(shown["blocks"], 2);
    assert_eq!(shown["entries"], 2);

    let mut mixed = ledger.streamed();
    let second = mixed.last_mut().unwrap().block.as_mut().unwrap();
    second.header = ledger.chain.bytes.clone();
    let said = fails(&replay(&node(mixed).url), 10);
    assert!(said.contains("does not continue"), "{said}");
}

#[test]
fn a_node_over_tls_is_believed_by_its_certificate_and_never_asked_in_the_clear() {
    let ledger = Ledger::new();
    let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let authority = folder.path().join("ca.pem");
    std::fs::write(&authority, made.cert.pem()).unwrap();
    let authority = authority.to_str().unwrap();
    let identity = Identity::from_pem(made.cert.pem(), made.key_pair.serialize_pem());
    let node = Node::over_tls(honest(&ledger), identity);
    let id = ledger.chain.id.to_string();
    let show = ["checkpoint", "show", "--chain-id", &id, "--timeout", "3"];
    let trusting = [&show[..], &["--ca", authority]].concat();
    let shown = json(&[&trusting[..], &["--node", &node.url]].concat());
    assert_eq!(shown["height"], 1);
    // The system's CAs did not issue this certificate.
    fails(&[&show[..], &["--node", &node.url]].concat(), 1);
    let plain = node.url.replace("https", "http");
    let said = fails(&[&trusting[..], &["--node", &plain]].concat(), 2);
    assert!(said.contains("write https://localhost"), "{said}");
}

#[test]
fn faults_that_remain_are_reported_at_once_with_what_to_do() {
    let ledger = Ledger::new();
    let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    let identity = Identity::from_pem(made.cert.pem(), made.key_pair.serialize_pem());
    let over_tls = Node::over_tls(honest(&ledger), identity);
    let plain = Node::start(honest(&ledger));
    let id = ledger.chain.id.to_string();
    let show = ["checkpoint", "show", "--chain-id", &id, "--timeout", "60"];
    let said = |args: &[&str]| {
        let said = fails(&[&show[..], args].concat(), 1);
        assert!(
            !said.contains("within"),
            "it waited for the timeout: {said}"
        );
        said
    };

    let untrusted = said(&["--node", &over_tls.url]);
    assert!(untrusted.contains("CA that is not trusted"), "{untrusted}");
    assert!(untrusted.contains("--ca"), "{untrusted}");
    let without = over_tls.url.replace("https", "http");
    let only_tls = said(&["--node", &without]);
    assert!(only_tls.contains("write https://localhost"), "{only_tls}");
    let with = plain.url.replace("http", "https");
    let no_tls = said(&["--node", &with]);
    assert!(no_tls.contains(&format!("write {}", plain.url)), "{no_tls}");
    let empty = ledger.write("no-ca.pem", b"0\x82\x01\x0a");
    let empty = ["--node", &over_tls.url, "--ca", empty.to_str().unwrap()];
    let no_authority = said(&empty);
    assert!(
        no_authority.contains("no certificate in PEM format"),
        "{no_authority}"
    );

    // The beginning of a PKCS #12 file.
    let pfx = ledger.write("client.pfx", b"0\x82\x04\x4f\x02\x01\x030");
    let pem = ledger.write("client.pem", made.cert.pem().as_bytes());
    let [pfx, pem] = [&pfx, &pem].map(|path| path.to_str().unwrap());
    for (certificate, key, expected) in [
        (pfx, pfx, "openssl pkcs12 -in FILE -nokeys"),
        (pem, pfx, "openssl pkcs12 -in FILE -nocerts"),
    ] {
        let files = ["--client-certificate", certificate, "--client-key", key];
        let said = said(&[&files[..], &["--node", &over_tls.url]].concat());
        assert!(said.contains(expected), "{said}");
    }
}

#[test]
fn the_reason_that_nodes_gave_is_reported_at_the_timeout() {
    let ledger = Ledger::new();
    let node = Node::start(Answers {
        leaderless: true,
        ..honest(&ledger)
    });
    let id = ledger.chain.id.to_string();
    let show = ["checkpoint", "show", "--chain-id", &id, "--timeout", "1"];
    // Nothing listens on port 1.
    let nodes = format!("{},http://127.0.0.1:1", node.url);
    let said = fails(&[&show[..], &["--node", &nodes]].concat(), 1);
    let reason = format!("{}: no leader is known (NO_LEADER)", node.url);
    assert!(said.contains(&reason), "{said}");
    assert!(said.contains("http://127.0.0.1:1: "), "{said}");
}

#[test]
fn absence_is_proven_by_the_node_with_the_newest_certificate() {
    let ledger = Ledger::new();
    let absent = [9; 32];
    let [behind, newest] = [-3_600_000, 180_000].map(|after_ms| {
        let checkpoint = ledger.checkpoint_at(after_ms);
        Node::start(Answers {
            map_receipt: v1::MapReceipt {
                checkpoint: Some(checkpoint.clone()),
                ..ledger.map_receipt("evidence", &absent)
            },
            checkpoint,
            ..honest(&ledger)
        })
    });
    let (id, hash) = (ledger.chain.id.to_string(), hex::encode(absent));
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
        let output = cairn(&args).assert().code(3);
        String::from_utf8_lossy(&output.get_output().stdout).into_owned()
    };
    let old = "what happened since is unknown";
    let alone = show(&behind.url);
    assert!(alone.contains(old), "{alone}");
    let both = show(&format!("{},{}", behind.url, newest.url));
    assert!(!both.contains(old), "{both}");
}

#[test]
fn nothing_is_signed_with_a_clock_that_is_years_behind() {
    let ledger = Ledger::new();
    let node = Node::start(Answers {
        checkpoint: ledger.checkpoint_at(5 * 365 * 86_400_000),
        ..honest(&ledger)
    });
    let form = ledger.write("void.toml", b"entry = \"lottery-void\"\nattempt = 1\n");
    let (id, key, out) = (
        ledger.chain.id.to_string(),
        ledger.path("author.key"),
        ledger.path("void.draft"),
    );
    let form = form.to_str().unwrap();
    let draft = [
        "entry", "draft", form, "--key", &key, "--out", &out, "--yes",
    ];
    let asked = ["--chain-id", &id, "--node", &node.url];
    let said = fails(&[&draft[..], &asked].concat(), 1);
    assert!(said.contains("behind the ledger's"), "{said}");
    assert!(!std::path::Path::new(&out).exists());
}

/// An idle ledger has no new checkpoints, but its nodes may still be restarted.
#[test]
fn whoever_watches_goes_on_where_a_stream_ends_after_a_silence() {
    let ledger = Ledger::new();
    let node = Node::start(honest(&ledger));
    let id = ledger.chain.id.to_string();
    let args = [
        "checkpoint",
        "watch",
        "--chain-id",
        &id,
        "--node",
        &node.url,
    ];
    let watch = [&args[..], &["--timeout", "1"]].concat();
    let ended = cairn(&watch).assert().code(1);
    let said = String::from_utf8_lossy(&ended.get_output().stderr).into_owned();
    assert!(said.contains("asked again"), "{said}");
}

#[test]
fn a_checkpoint_without_quorum_is_exit_11_and_another_ledger_exit_10() {
    let ledger = Ledger::new();
    let node = Node::start(Answers {
        checkpoint: ledger.checkpoint(2),
        ..honest(&ledger)
    });
    let show = |id: &str, code| {
        fails(
            &["checkpoint", "show", "--chain-id", id, "--node", &node.url],
            code,
        )
    };
    let said = show(&ledger.chain.id.to_string(), 11);
    assert!(said.contains("2 of 4 members cosigned"), "{said}");
    let other = "5c".repeat(32);
    let said = show(&other, 10);
    assert!(said.contains(&other), "{said}");
    assert!(said.contains(&ledger.chain.id.to_string()), "{said}");
}

#[test]
fn two_certified_headers_at_one_height_are_exit_12() {
    let ledger = Ledger::new();
    let other = ledger.other_block();
    let id = ledger.chain.id.to_string();
    let [a, b] = [ledger.checkpoint(4), other].map(|checkpoint| {
        Node::start(Answers {
            checkpoint,
            ..honest(&ledger)
        })
    });
    let compare = |a: &Node, b: &Node| {
        let nodes = format!("{},{}", a.url, b.url);
        cairn(&["checkpoint", "compare", "--chain-id", &id, "--node", &nodes]).assert()
    };
    compare(&a, &a).success();
    let output = compare(&a, &b).code(12);
    let said = String::from_utf8_lossy(&output.get_output().stderr).into_owned();
    assert!(said.contains("contradict each other"), "{said}");

    let held = ledger.write("held.bin", &canonical::encode(&ledger.checkpoint(3)));
    let held = held.to_str().unwrap();
    let show = |node: &Node| {
        cairn(&[
            "checkpoint",
            "show",
            "--held",
            held,
            "--chain-id",
            &id,
            "--node",
            &node.url,
        ])
        .assert()
    };
    show(&a).success();
    show(&b).code(12);
}

#[test]
fn proven_absence_is_exit_3_and_a_proof_of_something_else_exit_10() {
    let ledger = Ledger::new();
    let absent = [9; 32];
    let node = Node::start(Answers {
        map_receipt: ledger.map_receipt("evidence", &absent),
        ..honest(&ledger)
    });
    let id = ledger.chain.id.to_string();
    let show = |hash: &str| {
        cairn(&[
            "evidence",
            "show",
            hash,
            "--chain-id",
            &id,
            "--node",
            &node.url,
        ])
        .assert()
    };
    let output = show(&hex::encode(absent)).code(3);
    let shown = String::from_utf8_lossy(&output.get_output().stdout).into_owned();
    assert!(shown.contains("its absence is proven"), "{shown}");
    show(&hex::encode([8; 32])).code(10);
}

/// Submits the ledger's entry to a node that answers with these states.
fn submit(states: &[EntryState]) -> assert_cmd::assert::Assert {
    let ledger = Ledger::new();
    let node = Node::start(Answers {
        states: states.to_vec(),
        ..honest(&ledger)
    });
    let id = ledger.chain.id.to_string();
    let file = ledger.write("entry.bin", &canonical::encode(&ledger.entry));
    let file = file.to_str().unwrap();
    let args = [
        "entry",
        "submit",
        file,
        "--chain-id",
        &id,
        "--node",
        &node.url,
    ];
    cairn(&args).args(["--timeout", "1", "-o", "json"]).assert()
}

#[test]
fn a_submit_waits_until_the_entry_is_certified() {
    use EntryState::{Certified, Committed, Pending};
    let output = submit(&[Pending, Committed, Committed, Certified]).success();
    let printed = String::from_utf8_lossy(&output.get_output().stdout).into_owned();
    assert!(printed.contains(r#""state":"certified""#), "{printed}");
}

#[test]
fn a_rejected_entry_is_exit_1_and_one_that_stays_uncommitted_exit_3() {
    let said = |output: assert_cmd::assert::Assert| {
        String::from_utf8_lossy(&output.get_output().stderr).into_owned()
    };
    let rejected = said(submit(&[EntryState::Rejected]).code(1));
    assert!(rejected.contains("EVIDENCE_EXISTS"), "{rejected}");
    let pending = said(submit(&[EntryState::Pending]).code(3));
    assert!(pending.contains("cairn entry status"), "{pending}");
}

#[test]
fn a_stream_that_breaks_goes_on_at_the_next_node_from_the_first_entry_without_an_answer() {
    let ledger = Ledger::new();
    let [first, second] = [Some(2), None].map(|breaks_after| {
        Node::start(Answers {
            breaks_after,
            ..honest(&ledger)
        })
    });
    let entries: Vec<_> = (0..5).map(|nonce| ledger.evidence(nonce)).collect();
    let files = entries.iter().enumerate().map(|(at, entry)| {
        let file = ledger.write(&format!("{at}.bin"), &canonical::encode(entry));
        file.to_str().unwrap().to_owned()
    });
    let files: Vec<_> = files.collect();
    let (id, nodes) = (
        ledger.chain.id.to_string(),
        format!("{},{}", first.url, second.url),
    );
    let mut args = vec!["entry", "submit", "--chain-id", &id, "--node", &nodes];
    args.extend(files.iter().map(String::as_str));
    let said = json(&args);
    let ids = entries
        .iter()
        .map(|entry| blake3::hash(&entry.envelope).as_bytes().to_vec());
    let ids: Vec<_> = ids.collect();
    let answered = said
        .as_array()
        .unwrap()
        .iter()
        .map(|said| &said["entry_id"]);
    assert!(answered.eq(ids.iter().map(hex::encode).collect::<Vec<_>>().iter()));
    assert_eq!(*first.streamed.lock().unwrap(), ids[..2]);
    assert_eq!(*second.streamed.lock().unwrap(), ids[2..]);
}
