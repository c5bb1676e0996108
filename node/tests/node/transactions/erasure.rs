//! An erased value of a transaction is on no node and in no new backup, and its neighbours stay provable.

use std::fs;

use cairn_ledger::data::records::erased::ValueId;
use cairn_ledger::hash;
use cairn_ledger::verify::Content;
use cairn_proto::v1::{self, EntryKind};

use super::{get_value, position_of, public, restricted, transaction, value_request};
use crate::erasure::{Secret, backup, by_granters, marker, streamed_state, wait_until_pending};
use crate::fixture::{Cluster, INSTALLED, author, eventually};

/// A transaction with two segments: the restricted name `secret N`, and neighbours of both visibilities.
struct Neighbours {
    number: u8,
    secret: Secret,
    restricted: Secret,
    public: Secret,
}

impl Neighbours {
    fn new(cluster: &Cluster, number: u8) -> Neighbours {
        let markers = [0, 1, 2].map(|offset| marker(10 * number + offset));
        let mut puts = vec![
            restricted(&format!("secret {number}"), &markers[0]),
            restricted(&format!("restricted {number}"), &markers[1]),
            public(&format!("public {number}"), &markers[2]),
        ];
        puts.extend((0..17).map(|other| public(&format!("other {number} {other}"), "valid")));
        let entry = transaction(cluster, &puts, &[author()]);
        let [secret, restricted, public] = markers.map(|marker| Secret {
            entry: entry.clone(),
            marker,
        });
        Neighbours {
            number,
            secret,
            restricted,
            public,
        }
    }

    /// Checks the proofs that an auditor gets: only the first so many of the three values are erased.
    async fn assert_proven(&self, cluster: &Cluster, id: u8, erased: usize) {
        let values = [
            ("secret", &self.secret),
            ("restricted", &self.restricted),
            ("public", &self.public),
        ];
        for (index, (name, value)) in values.into_iter().enumerate() {
            let request = value_request(&author(), &format!("{name} {}", self.number));
            // A node that is not a member yet hears from nobody, so its start takes some seconds.
            let proven = eventually(async || {
                let channel = cluster.operators_channel(id).await;
                let proven = get_value(cluster, channel, request.clone()).await;
                proven.map_err(|status| status.to_string())
            })
            .await;
            let content = proven.latest().unwrap().content.clone();
            if index < erased {
                assert!(matches!(content, Content::Erased(_)), "{content:?}");
            } else {
                assert_eq!(content, Content::Present(value.marker.clone().into()));
            }
        }
    }
}

/// Checks that `gone` is in no backup, no exported state and no file of the member `away`, which has missed the
/// transaction and its pending erasure. Returns the backup.
async fn assert_not_passed_on(
    cluster: &mut Cluster,
    away: u8,
    gone: &Secret,
    kept: &Secret,
) -> tempfile::TempDir {
    let leader = cluster.leader().await;
    let follower = (1..=4).find(|id| ![leader, away].contains(id)).unwrap();
    wait_until_pending(cluster, leader, 1).await;
    gone.assert_in(&cluster.data(leader).join("raft"));
    let state =
        String::from_utf8_lossy(&streamed_state(cluster, leader).await.concat()).into_owned();
    assert!(state.contains(&kept.marker) && !state.contains(&gone.marker));
    let place = backup(cluster, follower).await;
    gone.assert_gone_from(place.path());
    kept.assert_in(place.path());

    let height = cluster.verified_checkpoint(leader).await.height;
    cluster.start(away).await;
    cluster.caught_up(away, height).await;
    // The node has not begun a removal of its own, so it has never received the value.
    gone.assert_gone_from(&cluster.data(away));
    kept.assert_in(&cluster.data(away));
    cluster.wait_for_log(away, INSTALLED).await;
    place
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_value_that_is_erased_by_its_position_reaches_no_late_member_backup_or_repair() {
    let mut cluster = Cluster::in_edition(10);
    cluster.form().await;
    let leader = cluster.leader().await;
    let away = leader % 4 + 1;
    cluster.stop(away).await;
    let values = Neighbours::new(&cluster, 1);
    let entry = &values.secret.entry;
    cluster.certified(leader, entry.clone()).await;
    let id = ValueId {
        entry_id: hash::plain(&entry.envelope),
        position: position_of(entry, "secret 1"),
    };
    let erasure = v1::BodyErasure {
        values: id.to_bytes().to_vec().into(),
        legal_basis: "article 47".to_owned(),
        ..Default::default()
    };
    let erasure = by_granters(&cluster, &erasure);
    let height = cluster.certified(leader, erasure).await.height;

    let place = assert_not_passed_on(&mut cluster, away, &values.secret, &values.restricted).await;
    for id in 1..=4 {
        cluster.run_ok("purge-erased", id, &[]).await;
        values.secret.assert_gone_from(&cluster.data(id));
        values.assert_proven(&cluster, id, 1).await;
    }

    // A node that cannot open its state copies that of another member.
    cluster.stop(away).await;
    cluster.run_ok("fsck", away, &[]).await;
    let ledger = cluster.data(away).join("ledger");
    let current = ledger.join(fs::read_to_string(ledger.join("current")).unwrap().trim());
    fs::write(current.join("CURRENT"), "?").unwrap();
    cluster.start(away).await;
    cluster.caught_up(away, height).await;
    eventually(async || {
        (!current.exists())
            .then_some(())
            .ok_or_else(|| cluster.log(away))
    })
    .await;
    values.assert_proven(&cluster, away, 1).await;
    values.secret.assert_gone_from(&cluster.data(away));

    cluster.newcomer();
    let from = ["--from", place.path().to_str().unwrap()];
    cluster.run_ok("restore", 5, &from).await;
    cluster.start(5).await;
    cluster.caught_up(5, height).await;
    values.assert_proven(&cluster, 5, 1).await;
    values.secret.assert_gone_from(&cluster.data(5));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn values_that_are_erased_by_their_kind_reach_no_late_member_or_backup() {
    let mut cluster = Cluster::in_edition(10);
    cluster.form().await;
    let leader = cluster.leader().await;
    let away = leader % 4 + 1;
    cluster.stop(away).await;
    let [values, later] = [1, 2].map(|number| Neighbours::new(&cluster, number));
    cluster.certified(leader, values.secret.entry.clone()).await;
    // A rejected transaction is stored, too.
    let conflicting = [restricted("secret 1", &values.secret.marker)];
    let conflicting = transaction(&cluster, &conflicting, &[author()]);
    let through_height = cluster.committed(leader, &conflicting).await;
    cluster.certified(leader, later.secret.entry.clone()).await;
    let erasure = v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        kind: EntryKind::NamedValue.into(),
        through_height,
        before_ms: u64::MAX,
        ..Default::default()
    };
    let erasure = by_granters(&cluster, &erasure);
    cluster.certified(leader, erasure).await;

    // The values are erased for readers before any sweep.
    values.assert_proven(&cluster, leader, 2).await;
    assert_not_passed_on(&mut cluster, away, &values.secret, &values.public).await;
    for id in 1..=4 {
        cluster.run_ok("purge-erased", id, &[]).await;
        values.secret.assert_gone_from(&cluster.data(id));
        values.restricted.assert_gone_from(&cluster.data(id));
        values.assert_proven(&cluster, id, 2).await;
        later.assert_proven(&cluster, id, 0).await;
    }
    cluster.stop(leader).await;
    cluster.run_ok("fsck", leader, &[]).await;
}
