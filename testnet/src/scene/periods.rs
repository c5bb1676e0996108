//! Lets periods pass: in real time, or at once with the clock of a test.

use std::time::{Duration, Instant};

use anyhow::ensure;

use super::Scene;
use super::rules::BEACON_MARGIN_MS;
use crate::harness::cairn::{Field, args};
use crate::harness::clock::{self, now_ms, period_ms};

/// The nodes certify a close within a second or two.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

impl Scene {
    /// Returns at `at_ms`, in milliseconds since 1970.
    pub async fn advance_to(&self, at_ms: u64) -> anyhow::Result<()> {
        clock::advance_to(&self.members, at_ms).await
    }

    /// Returns after so many milliseconds.
    pub async fn advance_by(&self, ms: u64) -> anyhow::Result<()> {
        self.advance_to(now_ms()? + ms).await
    }

    /// Returns at the end of the margin before the beacon's round, and only reads meanwhile. The
    /// clock stays at the close until the nodes have certified it, or the attempt could not be drawn.
    pub async fn advance_to_round(&self, id: &str) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let lottery = self.cairn.run(args!["lottery", "show", id]).await?;
            let close_ms = Field(&lottery["value"], "contributions_close_ms").number()?;
            if lottery["value"]["close_certified"] == true {
                return self
                    .advance_to(close_ms + period_ms(BEACON_MARGIN_MS))
                    .await;
            }
            ensure!(
                began.elapsed() < CLOSE_TIMEOUT,
                "the nodes have not certified the close of lottery {id} after {CLOSE_TIMEOUT:?}"
            );
            self.advance_to(close_ms).await?;
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
