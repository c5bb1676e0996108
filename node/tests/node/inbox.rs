//! The inbox on real nodes: who may use it, and that neither a restart nor a lost node loses a draft.

use std::fs;

use bytes::Bytes;
use cairn_ledger::apps::kv::{self, Put, Writer};
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::data::inbox::{self, Content, Credential, MAX_DELEGATION_MS};
use cairn_ledger::entry::{self, Draft, Signer as _};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::inbox_service_client::InboxServiceClient;
use cairn_proto::v1::{self, DraftAction};
use ed25519_dalek::SigningKey;
use tonic::Status;
use tonic_types::StatusExt as _;

use crate::fixture::{Cluster, authority, eventually, now_ms, office};

fn own(key: SigningKey) -> Credential {
    Credential::own(Box::new(key))
}

/// A change of members that the first office has drafted.
fn draft(cluster: &Cluster) -> v1::SignedEntry {
    let mut next = cluster.next_members();
    next.policy.as_mut().unwrap().threshold = 4;
    cluster.change(&next, &[1])
}

fn share(
    cluster: &Cluster,
    by: &Credential,
    entry: &v1::SignedEntry,
    at_ms: u64,
) -> v1::SignedInboxMessage {
    let content = Content::Draft(v1::DraftMessage {
        entry: Some(entry.clone()),
        action: DraftAction::Share.into(),
        reason: String::new(),
    });
    by.message(&cluster.chain().id, at_ms, content).unwrap()
}

/// The number of copies.
async fn send(
    cluster: &Cluster,
    node: u8,
    message: &v1::SignedInboxMessage,
) -> Result<u32, String> {
    let mut client = InboxServiceClient::new(cluster.channel(node).await);
    let message = Some(message.clone());
    let answer = client
        .send_message(v1::SendMessageRequest { message })
        .await;
    Ok(answer.map_err(reason)?.into_inner().copies)
}

async fn list(cluster: &Cluster, node: u8, query: v1::InboxQuery) -> Result<Vec<Bytes>, String> {
    let mut client = InboxServiceClient::new(cluster.channel(node).await);
    let answer = client
        .list_messages(v1::ListMessagesRequest { query: Some(query) })
        .await;
    Ok(answer.map_err(reason)?.into_inner().ids)
}

async fn get(
    cluster: &Cluster,
    node: u8,
    by: SigningKey,
    id: Hash,
) -> Result<v1::SignedInboxMessage, String> {
    let mut client = InboxServiceClient::new(cluster.channel(node).await);
    let query = own(by).query(&cluster.chain().id, now_ms()).ok();
    let answer = client
        .get_message(v1::GetMessageRequest {
            query,
            id: id.to_bytes(),
        })
        .await;
    let message = answer.map_err(reason)?.into_inner().message;
    message.ok_or_else(|| "absent".to_owned())
}

fn reason(status: Status) -> String {
    status
        .get_details_error_info()
        .map_or_else(|| status.to_string(), |info| info.reason)
}

fn files(cluster: &Cluster, node: u8) -> usize {
    fs::read_dir(cluster.data(node).join("inbox"))
        .unwrap()
        .count()
}

#[tokio::test(flavor = "multi_thread")]
async fn no_node_takes_a_draft_that_is_withdrawn_outdated_or_expired_without_approval() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    let chain = cluster.chain().id;
    let author = Bytes::copy_from_slice(&authority().public_key());
    let rotation = |next: u8, tree_size: u64, not_after_ms: u64, signers: &[&SigningKey]| {
        let kind = v1::EntryKind::AuthorRekey;
        let body = v1::AuthorRekey {
            author: author.clone(),
            public_key: SigningKey::from_bytes(&[next; 32])
                .public_key()
                .to_vec()
                .into(),
        };
        let draft = Draft {
            kind,
            visibility: v1::Visibility::Public,
            subject: author.clone(),
            nonce: entry::draft_mark::nonce(kind, Some(tree_size), [0; 16]),
            not_after_ms,
            body: cairn_ledger::encoding::canonical::encode(&body),
            values: Vec::new(),
        };
        entry::compose(&chain, draft, &office(1), signers)
    };
    let refusal = async |node, entry: &v1::SignedEntry| {
        reason(cluster.submit(node, entry.clone()).await.unwrap_err())
    };
    let others = [&office(2), &office(3)];
    let end_ms = now_ms() + 600_000;
    let first = rotation(91, 0, end_ms, &others);
    let size = cluster.certified(1, first.clone()).await.leaf_index + 1;
    assert_eq!(
        refusal(1, &rotation(92, 0, end_ms, &others)).await,
        "DRAFT_OUTDATED"
    );
    assert_eq!(
        refusal(1, &rotation(92, size, now_ms() - 1_000, &[])).await,
        "EXPIRED"
    );

    let withdrawn = rotation(92, size, end_ms, &others);
    let withdrawal = Content::Draft(v1::DraftMessage {
        entry: Some(withdrawn.clone()),
        action: DraftAction::Withdraw.into(),
        reason: String::new(),
    });
    send(
        &cluster,
        1,
        &own(office(1))
            .message(&chain, now_ms(), withdrawal)
            .unwrap(),
    )
    .await
    .unwrap();
    eventually(async || {
        (files(&cluster, 2) == 1)
            .then_some(())
            .ok_or("not copied".to_owned())
    })
    .await;
    assert_eq!(refusal(1, &withdrawn).await, "DRAFT_WITHDRAWN");
    assert_eq!(refusal(2, &withdrawn).await, "DRAFT_WITHDRAWN");

    let next = cluster
        .certified(2, rotation(93, size, end_ms + 1, &others))
        .await;
    assert_eq!(next.leaf_index, size);
    assert_eq!(cluster.certified(2, first).await.leaf_index, size - 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_author_and_signers_read_a_draft_and_a_stranger_stores_nothing() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    cluster.caught_up(1, 0).await;
    let (chain, entry) = (cluster.chain().id, draft(&cluster));
    let (author, stranger) = (own(office(1)), SigningKey::from_bytes(&[99; 32]));
    let delegated = |by: &SigningKey, until_ms| {
        let delegation = inbox::delegate(&chain, by, &stranger.public_key(), until_ms).unwrap();
        let author_key = office(2).public_key().to_vec().into();
        Credential::delegated(Box::new(stranger.clone()), author_key, delegation)
    };
    let now = now_ms();
    let mut forged = share(&cluster, &own(stranger.clone()), &entry, now);
    forged.signature.as_mut().unwrap().public_key = author.author_key().clone();
    for (message, expected) in [
        (
            share(&cluster, &own(stranger.clone()), &entry, now),
            "SIGNER_UNKNOWN",
        ),
        (forged, "MESSAGE_INVALID"),
        (
            share(&cluster, &own(authority()), &entry, now),
            "SENDER_NOT_INVOLVED",
        ),
        (
            share(&cluster, &author, &entry, now - 3_600_000),
            "MESSAGE_TIME_WRONG",
        ),
    ] {
        assert_eq!(send(&cluster, 1, &message).await.unwrap_err(), expected);
    }
    assert_eq!((1..=4).map(|node| files(&cluster, node)).sum::<usize>(), 0);

    let message = share(&cluster, &author, &entry, now_ms());
    let id = inbox::id(&message);
    send(&cluster, 1, &message).await.unwrap();
    assert_eq!(get(&cluster, 1, office(2), id).await, Ok(message.clone()));
    assert_eq!(
        get(&cluster, 1, authority(), id).await.unwrap_err(),
        "absent"
    );
    let query = |by: Credential| by.query(&chain, now_ms()).unwrap();
    let invalid = || Err("MESSAGE_INVALID".to_owned());
    let reused = v1::InboxQuery {
        at_ms: now_ms(),
        signature: message.signature.clone(),
    };
    for (query, expected) in [
        (query(own(authority())), Ok(Vec::new())),
        (
            query(own(stranger.clone())),
            Err("SIGNER_UNKNOWN".to_owned()),
        ),
        (
            query(delegated(&office(2), now + 3_600_000)),
            Ok(vec![id.to_bytes()]),
        ),
        (query(delegated(&office(2), now - 1)), invalid()),
        (
            query(delegated(&office(2), now + 2 * MAX_DELEGATION_MS)),
            invalid(),
        ),
        (query(delegated(&stranger, now + 3_600_000)), invalid()),
        (
            own(office(2)).query(&Hash([1; 32]), now_ms()).unwrap(),
            invalid(),
        ),
        (
            own(office(2)).query(&chain, now - 3_600_000).unwrap(),
            Err("MESSAGE_TIME_WRONG".to_owned()),
        ),
        (reused, invalid()),
    ] {
        assert_eq!(list(&cluster, 1, query).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_draft_survives_its_node_and_a_restart_of_all_and_is_deleted_once_recorded() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    cluster.kill(4);
    let entry = draft(&cluster);
    let message = share(&cluster, &own(office(1)), &entry, now_ms());
    let id = inbox::id(&message);
    eventually(async || match send(&cluster, 1, &message).await? {
        3 => Ok(()),
        copies => Err(format!("{copies} copies")),
    })
    .await;
    (1..=3).for_each(|node| cluster.kill(node));

    // The node that has accepted it stays down, and the one that was down fetches it.
    for node in 2..=4 {
        cluster.start(node).await;
    }
    for node in 2..=4 {
        let found = eventually(async || get(&cluster, node, office(4), id).await).await;
        assert_eq!(found, message);
    }

    let mut signed = entry;
    let purpose = v1::SignaturePurpose::Approval;
    let approve =
        |n| cairn_ledger::entry::sign(&office(n), &cluster.chain().id, purpose, &signed.envelope);
    let approvals = [2, 4].map(approve);
    signed.signatures.extend(approvals);
    signed
        .signatures
        .sort_by(|a, b| a.public_key.cmp(&b.public_key));
    cluster.start(1).await;
    let status =
        eventually(async || cluster.decided(2, signed.clone()).await.map_err(reason)).await;
    assert_eq!(status.reason(), v1::RejectReason::Unspecified);
    // A node sweeps when it starts, and does not fetch the draft again from those that have not yet.
    cluster.caught_up(3, status.height).await;
    cluster.stop(3).await;
    cluster.start(3).await;
    eventually(async || match files(&cluster, 3) {
        0 => Ok(()),
        files => Err(format!("{files} files")),
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restricted_value_leaves_the_inbox_when_another_draft_records_its_version() {
    let mut cluster = Cluster::in_edition(NEWEST_RULES);
    cluster.form().await;
    cluster.caught_up(1, 0).await;
    let chain = cluster.chain().id;
    let key = office(1);
    let author = own(office(1));
    let draft = |name: &str, nonce| {
        let put = Put {
            name: name.to_owned(),
            value: "positive".into(),
            is_public: false,
            if_version: None,
        };
        let write = Writer::new(chain, Hash(key.public_key()), &key).prepare(&put, 1);
        let draft = Draft {
            nonce: [nonce; 16],
            not_after_ms: now_ms() + 600_000,
            ..kv::transaction(vec![write.unwrap()])
        };
        entry::compose(&chain, draft, &key, &[])
    };
    let first = draft("patient/1", 1);
    let [superseded, open] =
        [&first, &draft("patient/2", 1)].map(|entry| share(&cluster, &author, entry, now_ms()));
    for message in [&superseded, &open] {
        send(&cluster, 1, message).await.unwrap();
        assert!(
            get(&cluster, 1, office(1), inbox::id(message))
                .await
                .is_ok()
        );
    }

    cluster.certified(1, draft("patient/1", 2)).await;
    let served = get(&cluster, 1, office(1), inbox::id(&superseded)).await;
    assert_eq!(served.unwrap_err(), "absent");
    cluster.run_ok("purge-erased", 1, &[]).await;
    let withdrawal = Content::Draft(v1::DraftMessage {
        entry: Some(first),
        action: DraftAction::Withdraw.into(),
        reason: String::new(),
    });
    let withdrawal = author.message(&chain, now_ms(), withdrawal).unwrap();
    assert_eq!(
        send(&cluster, 1, &withdrawal).await.unwrap_err(),
        "MESSAGE_REPLACED"
    );
    assert_eq!(files(&cluster, 1), 1);
    assert!(get(&cluster, 1, office(1), inbox::id(&open)).await.is_ok());
}
