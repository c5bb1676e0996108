//! One run of a new cluster of Cairn.

use std::time::Duration;

use anyhow::Context as _;
use bytes::Bytes;
use cairn_proto::v1;
use prost::Message as _;

use super::entries::{self, Authors};
use super::system::{MESSAGES_PER_SECOND, Messages, Run, System};
use super::{NODES, Options};
use crate::harness::layout::Layout;
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;

pub(super) async fn run(
    layout: &Layout,
    programs: &Programs,
    options: &Options,
    time: Duration,
) -> anyhow::Result<Run> {
    layout.delete()?;
    layout.create_root()?;
    let ports = PortBlock::reserve(NODES)?;
    let authors = Authors::new(options.authors);
    let mut cluster = authors.create_cluster(layout, programs, ports).await?;
    let measured = async {
        cluster.start_all().await?;
        cluster.form().await?;
        let leader = cluster.leader().await?;
        let nodes = cluster.plan.nodes.clone();
        let node = nodes.iter().find(|node| node.raft_id == leader);
        let other = nodes.iter().find(|node| node.raft_id != leader);
        let other = other.context("there is no other member")?.ports.offices;
        let count = MESSAGES_PER_SECOND * usize::try_from(time.as_secs())?;
        let at = node.context("the leader is no member")?.ports.offices;
        let entries = authors.sign(layout, count + count / 2)?;
        let (single, streamed) = entries.split_at(count);
        let system = System {
            at,
            path: "/cairn.v1.LedgerService/SubmitEntry",
            pids: nodes
                .iter()
                .filter_map(|node| cluster.pid(node.raft_id))
                .collect(),
            leader: cluster.pid(leader).context("the leader ended")?,
            apart: options.leader_apart,
            messages: Messages::new(single.iter().map(request).collect()),
        };
        let batched = entries::stream(at, streamed, 1);
        system
            .measure(time, batched, || cluster.kill(leader), other)
            .await
    };
    let measured = measured.await;
    cluster.stop_all().await?;
    measured
}

fn request(entry: &Bytes) -> Bytes {
    let request = v1::SubmitEntryRequest {
        entry: entry.clone(),
        wait_for: v1::WaitFor::Committed.into(),
    };
    request.encode_to_vec().into()
}
