//! Reads of registers with transactions: the change of the edition, the index, log sizes, and restricted values.

use std::collections::BTreeSet;
use std::fs;
use std::time::{Duration, Instant};

use bytes::Bytes;
use cairn_ledger::apps::kv::{self, Put};
use cairn_ledger::data::records::erased::ValueId;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::index::names;
use cairn_ledger::engine::own_values;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::http::ROUTES;
use cairn_proto::v1::audit_service_client::AuditServiceClient;
use cairn_proto::v1::index_service_client::IndexServiceClient;
use cairn_proto::v1::kv_service_client::KvServiceClient;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use cairn_proto::v1::{self, EntryKind, Visibility};
use ed25519_dalek::SigningKey;
use prost::Message as _;
use serde_json::json;
use tonic::transport::Channel;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use super::{get_value, id_of, position_of, public, restricted, sign, transaction, value_request};
use crate::erasure::{by_granters, marker};
use crate::fixture::{Cluster, author, authority, eventually, now_ms, office};
use crate::http::{ask, get};

fn reason(status: &Status) -> String {
    status.get_details_error_info().unwrap().reason
}

fn name_hash(author: &SigningKey, name: &str) -> Bytes {
    kv::name_hash(&id_of(author), name).to_bytes()
}

/// Records a decision of the members.
async fn decide(cluster: &Cluster, kind: EntryKind, subject: &[u8], body: &impl prost::Message) {
    let entry = cluster.compose(
        kind,
        Visibility::Public,
        subject,
        body,
        &[1, 2, 3].map(office),
    );
    cluster.certified(1, entry).await;
}

fn format_of(cluster: &Cluster, id: u8) -> String {
    fs::read_to_string(cluster.data(id).join("format")).unwrap()
}

async fn leaves(
    cluster: &Cluster,
    kinds: &[EntryKind],
    subject: Bytes,
) -> Result<Vec<u64>, Status> {
    let request = v1::ListLeavesRequest {
        kinds: kinds.iter().map(|kind| i32::from(*kind)).collect(),
        subject,
        ..Default::default()
    };
    let mut index = IndexServiceClient::new(cluster.channel(1).await);
    Ok(index.list_leaves(request).await?.into_inner().leaf_indexes)
}

/// The author's names, from a response that member 1 has signed.
async fn listed_names(cluster: &Cluster) -> BTreeSet<Bytes> {
    let header = cluster.verified_checkpoint(1).await;
    let request = v1::ListNamesRequest {
        author: id_of(&author()),
        start_leaf: 0,
        tree_size: header.tree_size,
    };
    let mut index = IndexServiceClient::new(cluster.channel(1).await);
    let response = index
        .list_names(request.clone())
        .await
        .unwrap()
        .into_inner();
    let chain = cluster.chain();
    let root = Hash::from_slice(&header.log_root).unwrap();
    let member = names::verify(&chain.members, &chain.id, &root, &request, &response);
    assert_eq!(member.unwrap().raft_id, 1);
    response.name_hashes.into_iter().collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_transaction_continues_a_history_after_the_change_of_edition_and_no_search_omits_it() {
    let mut cluster = Cluster::in_edition(9);
    cluster.form().await;
    let first = public("licence 1", "valid");
    let draft = first.draft(&cluster.chain().id, &id_of(&author()), &author(), 1);
    let first = sign(&cluster, draft.unwrap(), &[author()]);
    let first = cluster.certified(1, first).await;
    let ended = Put {
        if_version: Some(1),
        ..public("licence 1", "ended")
    };
    let transfer = transaction(
        &cluster,
        &[ended, public("licence 2", "valid")],
        &[author()],
    );
    // In a proposal, its values would make all members take the block for an empty one.
    let too_early = cluster.decided(1, transfer.clone()).await.unwrap_err();
    assert_eq!(too_early.code(), Code::FailedPrecondition, "{too_early}");
    assert_eq!(reason(&too_early), "EDITION_TOO_EARLY");

    let from_height = first.height + 8;
    let change = v1::RulesChange {
        rules_version: 10,
        from_height,
    };
    decide(&cluster, EntryKind::RulesChange, &[], &change).await;
    (1..=4).for_each(|id| assert_eq!(format_of(&cluster, id), "5\n"));
    let mut number = 0;
    while cluster.certified(1, cluster.evidence(number)).await.height < from_height {
        number += 1;
    }
    for id in 1..=4 {
        eventually(async || match format_of(&cluster, id) {
            format if format == "6\n" => Ok(()),
            format => Err(format),
        })
        .await;
    }

    let old_kind = [EntryKind::NamedValue];
    let both_kinds = [EntryKind::NamedValue, EntryKind::Transaction];
    let found = leaves(&cluster, &old_kind, Bytes::new()).await;
    assert_eq!(found.unwrap(), [first.leaf_index]);
    let mut malformed = transfer.clone();
    malformed.values.swap(0, 1);
    let malformed = cluster.submit(1, malformed).await.unwrap_err();
    assert_eq!(reason(&malformed), "TRANSACTION_MALFORMED");
    let second = cluster.certified(1, transfer).await;
    let licences = ["licence 1", "licence 2"].map(|name| name_hash(&author(), name));
    for subject in [Bytes::new(), licences[0].clone()] {
        let refused = leaves(&cluster, &old_kind, subject.clone()).await;
        assert_eq!(refused.unwrap_err().code(), Code::InvalidArgument);
        let found = leaves(&cluster, &both_kinds, subject).await;
        assert_eq!(found.unwrap(), [first.leaf_index, second.leaf_index]);
    }
    let found = leaves(&cluster, &[], licences[1].clone()).await;
    assert_eq!(found.unwrap(), [second.leaf_index]);
    assert_eq!(listed_names(&cluster).await, licences.into());

    // The node accepts its own directory again.
    cluster.stop(4).await;
    cluster.start(4).await;
    assert_eq!(format_of(&cluster, 4), "6\n");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_read_waits_for_the_log_size_that_it_needs_or_fails() {
    let mut cluster = Cluster::in_edition(10);
    cluster.form().await;
    let channel = cluster.channel(2).await;
    let read = |name: &str, min_tree_size| {
        let request = v1::GetValueRequest {
            min_tree_size,
            ..value_request(&author(), name)
        };
        get_value(&cluster, channel.clone(), request)
    };

    // The read is sent before the write. On a slow machine, the node's wait can end first.
    let mut leaf_index = 0;
    eventually(async || {
        let name = format!("licence {leaf_index}");
        let entry = transaction(&cluster, &[public(&name, "valid")], &[author()]);
        leaf_index += 1;
        let (found, _) = tokio::join!(read(&name, leaf_index), cluster.committed(1, &entry));
        let found = found.map_err(|status| status.to_string())?;
        assert_eq!(found.latest().unwrap().state.leaf_index + 1, leaf_index);
        Ok(())
    })
    .await;

    let min_tree_size = leaf_index + 1;
    let began = Instant::now();
    let name_hashes = vec![name_hash(&author(), "licence 0")];
    let mut clients = [(); 3].map(|()| KvServiceClient::new(channel.clone()));
    let [history, versions, values] = &mut clients;
    let mut ledger = LedgerServiceClient::new(channel.clone());
    let failed = tokio::join!(
        read("licence 0", min_tree_size),
        history.list_versions(v1::ListVersionsRequest {
            author: id_of(&author()),
            name: "licence 0".to_owned(),
            from_version: 0,
            min_tree_size,
            local: false,
        }),
        versions.batch_get_versions(v1::BatchGetVersionsRequest {
            name_hashes: name_hashes.clone(),
            min_tree_size,
            local: false,
        }),
        values.batch_get_values(v1::BatchGetValuesRequest {
            name_hashes: name_hashes.clone(),
            min_tree_size,
            at_tree_size: 0,
            local: false,
        }),
        ledger.get_map_proof(v1::GetMapProofRequest {
            namespace: kv::NAMESPACE.to_owned(),
            key: name_hashes[0].clone(),
            min_tree_size,
            local: false,
        }),
    );
    assert!(began.elapsed() >= Duration::from_secs(1));
    for status in [
        failed.0.unwrap_err(),
        failed.1.unwrap_err(),
        failed.2.unwrap_err(),
        failed.3.unwrap_err(),
        failed.4.unwrap_err(),
    ] {
        assert_eq!(status.code(), Code::Unavailable);
        assert_eq!(reason(&status), "SIZE_NOT_REACHED");
        assert!(status.get_details_retry_info().is_some());
    }
}

/// An author whose approver is [`author`].
fn laboratory() -> SigningKey {
    SigningKey::from_bytes(&[0x1a; 32])
}

/// The response of each RPC that returns the laboratory's name `result`, or the entry that has written it.
async fn responses(channel: Channel, status: &v1::EntryStatus) -> Vec<Vec<u8>> {
    let mut ledger = LedgerServiceClient::new(channel.clone());
    let mut index = IndexServiceClient::new(channel.clone());
    let mut kv = KvServiceClient::new(channel);
    let key = Some(v1::get_entry_request::Key::LeafIndex(status.leaf_index));
    let entry = ledger.get_entry(v1::GetEntryRequest { key }).await;
    let entries = ledger.list_entries(v1::ListEntriesRequest::default()).await;
    let height = status.height;
    let block = ledger.get_block(v1::GetBlockRequest { height }).await;
    let request = v1::StreamBlocksRequest {
        first_height: height,
        last_height: height,
    };
    let mut blocks = ledger.stream_blocks(request).await.unwrap().into_inner();
    let request = v1::BatchGetEntriesRequest {
        leaf_indexes: vec![status.leaf_index],
        without_bodies: false,
    };
    let batch = index.batch_get_entries(request).await;
    let value = kv.get_value(value_request(&laboratory(), "result")).await;
    let request = v1::ListVersionsRequest {
        author: id_of(&laboratory()),
        name: "result".to_owned(),
        ..Default::default()
    };
    let versions = kv.list_versions(request).await;
    let request = v1::BatchGetValuesRequest {
        name_hashes: vec![name_hash(&laboratory(), "result")],
        ..Default::default()
    };
    let values = kv.batch_get_values(request).await;
    let request = v1::GetPastValueRequest {
        author: id_of(&laboratory()),
        name: "result".to_owned(),
        version: 1,
        ..Default::default()
    };
    let past = kv.get_past_value(request).await;
    vec![
        past.unwrap().get_ref().encode_to_vec(),
        entry.unwrap().get_ref().encode_to_vec(),
        entries.unwrap().get_ref().encode_to_vec(),
        block.unwrap().get_ref().encode_to_vec(),
        blocks.message().await.unwrap().unwrap().encode_to_vec(),
        batch.unwrap().get_ref().encode_to_vec(),
        value.unwrap().get_ref().encode_to_vec(),
        versions.unwrap().get_ref().encode_to_vec(),
        values.unwrap().get_ref().encode_to_vec(),
    ]
}

/// The responses of all HTTP addresses that are about entries or registers.
async fn http_responses(
    cluster: &Cluster,
    entry: &v1::SignedEntry,
    status: &v1::EntryStatus,
) -> String {
    let unrelated = [
        "codes",
        "authorities",
        "lotteries",
        "genesis",
        "checkpoint",
        "epoch-changes",
        "equivocations",
        "consistency",
        "values/own",
        "inbox",
    ];
    let author = hex::encode(id_of(&laboratory()));
    let name = hex::encode(name_hash(&laboratory(), "result"));
    let mut all = String::new();
    for route in &ROUTES {
        let path = route.path.strip_prefix("/api/v1/").unwrap();
        if unrelated.iter().any(|start| path.starts_with(start)) {
            continue;
        }
        let body = match (route.verb, path) {
            ("GET", _) => json!({}),
            (_, "entries" | "entries/check") => {
                json!({ "entry": hex::encode(canonical::encode(entry)) })
            }
            (_, "inclusions" | "leaves/entries") => json!({ "leaf_indexes": [status.leaf_index] }),
            (_, "kv" | "values") => json!({ "name_hashes": [name] }),
            (_, "leaves") => json!({ "subject": name }),
            (_, "names" | "names/public") => json!({ "author": author }),
            _ => panic!("this test has no request for {path}"),
        };
        let query = match path {
            "kv/{author}/past" => "?name=result&version=1",
            "kv/{author}" | "kv/{author}/versions" => "?name=result",
            _ => "",
        };
        let path = (path.to_owned() + query)
            .replace("{entry_id|leaf_index}", &status.leaf_index.to_string())
            .replace("{entry_id}", &hex::encode(&status.entry_id))
            .replace("{height}", &status.height.to_string())
            .replace("{namespace}/{key}", &format!("kv/{name}"))
            .replace("{author}", &author);
        let response = ask(cluster, route.verb, &path, "*/*", body.to_string()).await;
        let text = String::from_utf8_lossy(response.body());
        assert_eq!(response.status(), 200, "{path}: {text}");
        all.push_str(&text);
    }
    all
}

async fn own_value(
    cluster: &Cluster,
    key: &SigningKey,
    location: own_values::Location,
) -> Result<Bytes, Status> {
    let request = own_values::request(&cluster.chain().id, key, 1, now_ms(), &[location]);
    let mut kv = KvServiceClient::new(cluster.channel(1).await);
    let response = kv.batch_get_own_bodies(request.unwrap()).await?;
    Ok(response.into_inner().bodies.remove(0))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_restricted_value_is_only_for_auditors_its_author_and_its_approver() {
    let mut cluster = Cluster::in_edition(11);
    cluster.form().await;
    let registration = v1::Author {
        public_key: id_of(&laboratory()),
        name: "Laboratory".to_owned(),
        role: v1::Role::Institute.into(),
        approver: id_of(&author()),
        ..Default::default()
    };
    let subject = &registration.public_key;
    decide(&cluster, EntryKind::AuthorRegister, subject, &registration).await;
    let [secret, shown] = [1, 2].map(marker);
    let puts = [restricted("result", &secret), public("batch", &shown)];
    let unapproved = transaction(&cluster, &puts, &[laboratory()]);
    let refused = cluster.decided(1, unapproved).await.unwrap_err();
    assert_eq!(reason(&refused), "APPROVAL_MISSING");
    let entry = transaction(&cluster, &puts, &[laboratory(), author()]);
    let status = cluster.certified(1, entry.clone()).await;

    let has_secret = |response: &Vec<u8>| String::from_utf8_lossy(response).contains(&secret);
    let for_auditors = responses(cluster.operators_channel(1).await, &status).await;
    assert!(for_auditors.iter().all(has_secret));
    let for_anybody = responses(cluster.channel(1).await, &status).await;
    assert!(!for_anybody.iter().any(has_secret));
    let mut audit = AuditServiceClient::new(cluster.channel(1).await);
    let state = audit.stream_state(v1::StreamStateRequest {}).await;
    assert_eq!(state.unwrap_err().code(), Code::PermissionDenied);
    let text = http_responses(&cluster, &entry, &status).await;
    for (value, is_shown) in [(&shown, true), (&secret, false)] {
        assert_eq!(text.contains(value), is_shown);
        assert_eq!(text.contains(&hex::encode(value)), is_shown);
    }

    let request = v1::ListPublicNamesRequest {
        author: subject.clone(),
        ..Default::default()
    };
    let mut index = IndexServiceClient::new(cluster.channel(1).await);
    let listed = index.list_public_names(request).await.unwrap();
    assert_eq!(listed.get_ref().names, ["batch"]);

    let position = position_of(&entry, "result");
    let location = (status.leaf_index, position.into());
    for key in [laboratory(), author()] {
        let value = own_value(&cluster, &key, location).await;
        assert_eq!(value.unwrap(), entry.values[usize::from(position)]);
    }
    let refused = own_value(&cluster, &authority(), location).await;
    assert_eq!(refused.unwrap_err().code(), Code::PermissionDenied);

    // A follower over HTTP learns whose entry this is after a change of keys, and what is erased.
    let rekey = v1::AuthorRekey {
        author: id_of(&laboratory()),
        public_key: id_of(&SigningKey::from_bytes(&[0x1b; 32])),
    };
    decide(&cluster, EntryKind::AuthorRekey, &rekey.author, &rekey).await;
    let signers = [SigningKey::from_bytes(&[0x1b; 32]), author()];
    let draft = restricted("later", "valid").draft(&cluster.chain().id, subject, &signers[0], 1);
    let later = sign(&cluster, draft.unwrap(), &signers);
    let later = cluster.certified(1, later).await;
    let entry_id = hash::plain(&entry.envelope);
    let erasure = v1::BodyErasure {
        entry_ids: later.entry_id,
        values: ValueId { entry_id, position }.to_bytes().to_vec().into(),
        legal_basis: "article 47".to_owned(),
        ..Default::default()
    };
    cluster.certified(1, by_granters(&cluster, &erasure)).await;
    for (leaf_index, body_erased, erased_values) in [
        (status.leaf_index, false, vec![position]),
        (later.leaf_index, true, vec![]),
    ] {
        let shown = &get(&cluster, &format!("entries/{leaf_index}")).await["entry"];
        assert_eq!(shown["author_id"], hex::encode(subject));
        assert_eq!(shown["body_erased"], body_erased);
        assert_eq!(shown["erased_values"], json!(erased_values));
    }
    let for_auditors = responses(cluster.operators_channel(1).await, &status).await;
    assert!(!for_auditors.iter().any(has_secret));
    assert_eq!(own_value(&cluster, &author(), location).await.unwrap(), "");
}
