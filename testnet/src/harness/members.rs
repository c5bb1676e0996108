//! Waits until the running members agree, so that a test can write to one and read from another.

use std::time::Instant;

use anyhow::ensure;
use cairn_proto::v1::GetNodeStatusResponse;
use tokio::time::sleep;

use super::admin::{Admin, POLL_INTERVAL, TIMEOUT};
use super::layout::Layout;
use super::plan::ClusterPlan;

/// The operators' connections to the members of a cluster.
#[derive(Debug, Clone, Default)]
pub struct Members(Vec<Admin>);

impl Members {
    pub fn new(layout: &Layout, plan: &ClusterPlan) -> anyhow::Result<Members> {
        let sockets = plan.nodes.iter().map(|it| layout.node_socket(it.raft_id));
        let admins = sockets.map(|socket| Admin::new(&socket));
        admins.collect::<anyhow::Result<_>>().map(Members)
    }

    /// The nodes that answer, and follow a leader as members.
    async fn running(&self) -> Vec<(&Admin, GetNodeStatusResponse)> {
        let mut running = Vec::new();
        for admin in &self.0 {
            if let Ok(status) = admin.status().await
                && status.standing == "member"
                && status.stopped.is_empty()
                && status.leader != 0
            {
                running.push((admin, status));
            }
        }
        running
    }

    /// Waits until each has the newest certified block that any of them has now.
    pub async fn wait_for_newest(&self) -> anyhow::Result<()> {
        let (began, mut newest) = (Instant::now(), None);
        loop {
            let running = self.running().await;
            let mut statuses = running.iter().map(|(_, status)| status);
            newest = newest.or(statuses.clone().map(|it| it.certified_height).max());
            let height = newest.unwrap_or(0);
            let Some(behind) = statuses.find(|it| it.certified_height < height) else {
                return Ok(());
            };
            ensure!(
                began.elapsed() < TIMEOUT,
                "a node has not certified height {height} after {TIMEOUT:?}: {behind:?}"
            );
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until blocks have confirmed when the running periods began. If the clock jumped before
    /// that, the rules would postpone them.
    pub async fn wait_for_confirmed_periods(&self) -> anyhow::Result<()> {
        let began = Instant::now();
        for (admin, _) in self.running().await {
            while let answer @ (Ok(true) | Err(_)) = admin.has_unconfirmed_periods().await {
                ensure!(
                    began.elapsed() < TIMEOUT,
                    "a period is still unconfirmed after {TIMEOUT:?}: {answer:?}"
                );
                sleep(POLL_INTERVAL).await;
            }
        }
        Ok(())
    }

    /// Waits until each has cosignatures of all of them from `at_ms` or later. Members learn each
    /// other's time with these, and until then keep to the time before a jump of the clock.
    pub async fn wait_for_time(&self, at_ms: u64) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let running = self.running().await;
            let mut counts = Vec::new();
            for (admin, _) in &running {
                let all = admin.checkpoint().await.unwrap_or_default().cosignatures;
                counts.push(all.iter().filter(|it| it.cosigned_at_ms >= at_ms).count());
            }
            if counts.iter().min() >= Some(&running.len()) {
                return Ok(());
            }
            ensure!(
                began.elapsed() < TIMEOUT,
                "after {TIMEOUT:?}, the running members have {counts:?} cosignatures of the new time; \
                 were they started with the clock's variables?"
            );
            sleep(POLL_INTERVAL).await;
        }
    }
}
