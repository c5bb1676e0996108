//! How long a trust file lasts, and when a gate warns of its end.

use super::Trust;
use crate::apps::health_codes::code::DAY_MS;

/// A week has a working day on which somebody can bring a new file.
const WARNING_MS: u64 = 7 * DAY_MS;

impl Trust {
    /// For how long after its newest checkpoint the file lasts. Renewals and updates keep this.
    pub fn lifetime_ms(&self) -> u64 {
        match self.supplement.lifetime_ms {
            0 => self.not_after_ms().saturating_sub(self.own().as_of_ms()),
            stated => stated,
        }
    }

    /// Whether the file has ended, or is in its last week. A short one warns in the last half of its life.
    pub fn ends_soon(&self, now_ms: u64) -> bool {
        let life_ms = self.not_after_ms().saturating_sub(self.own().as_of_ms());
        self.not_after_ms().saturating_sub(now_ms) <= WARNING_MS.min(life_ms / 2)
    }
}
