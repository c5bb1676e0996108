//! Measures how soon entries are certified again after the leader was killed.
//!
//! A sample is the time from the kill until an entry that was submitted afterwards at another node
//! is certified.

use std::time::Duration;

use super::times::median_and_worst;
use crate::harness::cluster::Cluster;
use crate::workload::client::Client;
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// Twice the longest election timeout that nodes have by default.
const TWICE_ELECTION_MAX: Duration = Duration::from_millis(3_000);
const TIMEOUT: Duration = Duration::from_secs(60);

/// Takes so many samples and prints them.
pub async fn measure(
    cluster: &mut Cluster,
    client: &Client,
    oracle: &Oracle,
    rng: &Rng,
    samples: u32,
) -> anyhow::Result<()> {
    let all = cluster.ids();
    let mut times = Vec::new();
    for _ in 0..samples {
        client.certified(&all, rng, oracle, TIMEOUT).await?;
        tokio::time::sleep(Duration::from_millis(200) + rng.millis(300)).await;
        let leader = cluster.leader().await?;
        let others: Vec<u64> = all.iter().copied().filter(|id| *id != leader).collect();
        cluster.kill(leader)?;
        times.push(client.certified(&others, rng, oracle, TIMEOUT).await?);
        cluster.start(leader).await?;
        cluster.caught_up(oracle.height()).await?;
    }
    let (median, worst) = median_and_worst(&times);
    println!(
        "leader killed to next certified write, {samples} samples: median {:.2} s, worst {:.2} s; \
         twice election_max is {:.1} s",
        median.as_secs_f64(),
        worst.as_secs_f64(),
        TWICE_ELECTION_MAX.as_secs_f64(),
    );
    Ok(())
}
