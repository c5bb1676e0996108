//! Statistics of the calls of simulated clients.

use std::time::Duration;

/// The beginning of a measurement, in which a node has yet to adapt to the load.
pub const ONSET: Duration = Duration::from_secs(10);

/// The results of calls. Each call has exactly one: answered, rejected, timed out or disconnected.
#[derive(Debug, Clone, Default)]
pub struct Tally {
    /// Calls that were due, whatever their result.
    pub due: u64,
    /// Further attempts after a failed call.
    pub retries: u64,
    /// Calls that were sent to the node.
    pub sent: u64,
    /// Answers during the measurement.
    pub within: u64,
    /// Answers during its first [`ONSET`].
    pub at_onset: u64,
    /// Answers without a message, which are rejections.
    pub rejected: u64,
    /// Calls that timed out.
    pub timed_out: u64,
    /// Calls whose connection ended.
    pub disconnected: u64,
    /// Connections that failed or were closed by the node.
    pub lost_connections: u64,
    /// Response times of answered calls, in microseconds.
    times: Vec<u32>,
}

impl Tally {
    /// Counts an answer. `within`: whether it arrived during the measurement.
    pub fn answer(&mut self, after: Duration, within: bool) {
        self.times
            .push(u32::try_from(after.as_micros()).unwrap_or(u32::MAX));
        self.within += u64::from(within);
    }

    /// The number of calls that were answered in time.
    pub fn answered(&self) -> u64 {
        self.times.len() as u64
    }

    /// The share of all calls, further attempts included, that were answered in time.
    pub fn served(&self) -> f64 {
        self.answered() as f64 / (self.due + self.retries).max(1) as f64
    }

    /// The time within which this share of all calls was answered, or `None` if fewer were. It
    /// refers to all calls: otherwise a node that answers one call in a hundred would look fast.
    pub fn percentile(&self, share: f64) -> Option<Duration> {
        let calls = self.due + self.retries;
        let rank = (calls as f64 * share).ceil() as usize;
        let mut times = self.times.clone();
        let index = rank.checked_sub(1).filter(|&index| index < times.len())?;
        let (_, time, _) = times.select_nth_unstable(index);
        Some(Duration::from_micros((*time).into()))
    }

    /// Adds the statistics of other clients.
    pub fn add(&mut self, other: Tally) {
        let Tally {
            due,
            retries,
            sent,
            within,
            at_onset,
            rejected,
            timed_out,
            disconnected,
            lost_connections,
            times,
        } = other;
        self.due += due;
        self.retries += retries;
        self.sent += sent;
        self.within += within;
        self.at_onset += at_onset;
        self.rejected += rejected;
        self.timed_out += timed_out;
        self.disconnected += disconnected;
        self.lost_connections += lost_connections;
        self.times.extend(times);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_and_times_are_of_all_that_were_added() {
        let mut all = Tally::default();
        assert_eq!((all.percentile(0.5), all.served()), (None, 0.0));
        for from in [1, 51] {
            let mut one = Tally {
                due: 100,
                ..Tally::default()
            };
            (from..from + 50).for_each(|ms| one.answer(Duration::from_millis(ms), ms < 100));
            all.add(one);
        }
        assert_eq!((all.answered(), all.within, all.served()), (100, 99, 0.5));
        assert_eq!(all.percentile(0.25), Some(Duration::from_millis(50)));
        assert_eq!(all.percentile(0.5), Some(Duration::from_millis(100)));
        assert_eq!(all.percentile(0.99), None, "half of them got no answer");
    }
}
