//! A member builds its index by itself, whatever it finds in the folder.

use std::fs;
use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::apps::kv::Put;
use cairn_ledger::entry;
use cairn_proto::v1;
use cairn_proto::v1::index_service_client::IndexServiceClient;
use cairn_storage::{Memory, Purpose, RocksDisk, StateStore};
use tonic_types::StatusExt as _;

use crate::fixture::{Cluster, author, eventually, now_ms};

async fn finds_everything(cluster: &Cluster, id: u8) {
    let request = v1::ListLeavesRequest {
        kinds: vec![v1::EntryKind::Evidence.into()],
        tree_size: 201,
        ..Default::default()
    };
    let mut index = IndexServiceClient::new(cluster.channel(id).await);
    let answer = eventually(async || {
        index
            .list_leaves(request.clone())
            .await
            .map_err(|it| it.to_string())
    })
    .await;
    assert_eq!(answer.into_inner().leaf_indexes, Vec::from_iter(0..201));
    let request = v1::BatchGetEntriesRequest {
        leaf_indexes: vec![200, 3],
        without_bodies: false,
    };
    let entries = index
        .batch_get_entries(request)
        .await
        .unwrap()
        .into_inner()
        .entries;
    assert_eq!(
        Vec::from_iter(entries.iter().map(|entry| entry.leaf_index)),
        [200, 3]
    );
}

/// Replaces the index of a stopped node by an empty one with this position.
fn replace_index(cluster: &Cluster, id: u8, position: &[u8]) {
    let folder = cluster.data(id).join("index");
    fs::remove_dir_all(&folder).unwrap();
    let disk = RocksDisk::open(&folder, Purpose::Ledger, &Memory::new()).unwrap();
    StateStore::open(Arc::new(disk), &cluster.chain().id)
        .unwrap()
        .commit_block(&Vec::new(), position)
        .unwrap();
}

/// The register has one entry more than a request reads, so its names have to come from the stored index.
async fn indexes_public_names_on_request(cluster: &Cluster) {
    let key = author();
    let id = Bytes::copy_from_slice(key.verifying_key().as_bytes());
    let chain_id = cluster.chain().id;
    let name = |number: u32| format!("licence/{number:04}");
    let write = |number: u32| {
        let put = Put {
            name: name(number),
            value: "valid".into(),
            is_public: true,
            if_version: Some(0),
        };
        let mut draft = put.draft(&chain_id, &id, &key, 1).unwrap();
        draft.not_after_ms = now_ms() + 600_000;
        entry::compose(&chain_id, draft, &key, &[])
    };
    cluster.stream(1, (0..1_000).map(write).collect()).await;
    let last = cluster.certified(1, write(1_000)).await;
    let list = async |prefix: &str, after: String| {
        let request = v1::ListPublicNamesRequest {
            author: id.clone(),
            prefix: prefix.to_owned(),
            after,
            tree_size: last.leaf_index + 1,
        };
        let mut index = IndexServiceClient::new(cluster.channel(1).await);
        let response = index.list_public_names(request).await;
        response.map(|response| response.into_inner().names)
    };
    let refused = list("", String::new()).await.unwrap_err();
    assert_eq!(
        refused.get_details_error_info().unwrap().reason,
        "INDEX_NOT_READY"
    );
    let first_page = eventually(async || {
        let names = list("", String::new()).await;
        names.map_err(|status| status.to_string())
    });
    assert_eq!(first_page.await, Vec::from_iter((0..1_000).map(name)));
    assert_eq!(list("", name(999)).await.unwrap(), [name(1_000)]);
    let narrow = list("licence/002", String::new()).await;
    assert_eq!(narrow.unwrap(), Vec::from_iter((20..30).map(name)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn an_index_that_is_missing_damaged_outdated_or_of_another_history_is_built_again() {
    let mut cluster = Cluster::in_edition(10);
    cluster.form().await;
    cluster
        .stream(1, (0..200).map(|number| cluster.evidence(number)).collect())
        .await;
    cluster.certified(1, cluster.evidence(200)).await;
    for id in 1..=4 {
        finds_everything(&cluster, id).await;
        cluster.stop(id).await;
        let folder = cluster.data(id).join("index");
        match id {
            1 => {}
            2 => fs::remove_dir_all(&folder).unwrap(),
            3 => fs::write(folder.join("CURRENT"), "damaged").unwrap(),
            _ => {
                let position = [&128u64.to_be_bytes()[..], &[0; 40], b"names"].concat();
                replace_index(&cluster, id, &position);
            }
        }
        cluster.start(id).await;
        finds_everything(&cluster, id).await;
        assert_eq!(cluster.log(id).contains("is being rebuilt"), id > 2);
    }

    // Release 0.1.4 stores a valid position without a mark, and keeps no table of names.
    let header = cluster.verified_checkpoint(1).await;
    cluster.stop(1).await;
    let position = [
        &header.tree_size.to_be_bytes()[..],
        &[0; 8],
        &header.log_root,
    ]
    .concat();
    replace_index(&cluster, 1, &position);
    cluster.start(1).await;
    finds_everything(&cluster, 1).await;
    assert!(cluster.log(1).contains("an earlier release has written it"));

    indexes_public_names_on_request(&cluster).await;
}
