//! Describes a beacon to people, in the same words everywhere.
//!
//! For a private beacon, the first words say that it is private and who knows its rounds in
//! advance. `cairn_ledger` decides which beacons are public when it reads a genesis.

use cairn_client::failure::Failure;
use cairn_client::text::{count, timestamp};
use cairn_ledger::apps::lottery::beacon;
use cairn_ledger::apps::lottery::recompute::seed_beacon;
use cairn_ledger::chain::Chain;
use cairn_proto::v1;
use serde::Serialize;

/// A beacon from the genesis, with the round that a lottery pinned.
#[derive(Debug, Clone, Serialize)]
pub struct Beacon {
    id: String,
    /// Whether somebody holds its key, and so knows every round in advance.
    pub private: bool,
    chain_hash: String,
    public_key: String,
    started_at: String,
    period_s: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    round: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    round_time: Option<String>,
}

impl Beacon {
    /// Describes a beacon of a valid genesis. `round` is the round that is or would be pinned; 0
    /// means none.
    pub fn of(chain: &v1::BeaconChain, round: u64) -> Beacon {
        let time = || timestamp(beacon::round_time_ms(chain, round));
        Beacon {
            id: chain.id.clone(),
            private: chain.private,
            chain_hash: hex::encode(beacon::chain_hash(chain)),
            public_key: hex::encode(&chain.public_key),
            started_at: timestamp(beacon::round_time_ms(chain, 1)),
            period_s: chain.period_s,
            round: (round > 0).then_some(round),
            round_time: (round > 0).then(time),
        }
    }

    /// The beacon that completes a lottery's seed, with the round once it is pinned. None in a
    /// closed lottery.
    pub fn of_lottery(
        chain: &Chain,
        lottery: &v1::LotteryState,
    ) -> Result<Option<Beacon>, Failure> {
        let rules = lottery.rules.as_ref();
        let beacon = rules.map(|rules| completing(chain, rules)).transpose()?;
        let shown = |beacon| Beacon::of(beacon, lottery.beacon_round);
        Ok(beacon.flatten().map(shown))
    }

    /// Says whether the beacon is public or private.
    pub fn whose(&self) -> String {
        match self.private {
            true => format!(
                "private beacon {}: whoever holds its key knows all rounds in advance",
                self.id
            ),
            false => format!("public beacon {}", self.id),
        }
    }

    /// Everything that a person should know before signing, one fact per line.
    pub fn label(&self) -> String {
        let (period, start) = (self.period_s, &self.started_at);
        let mut lines = vec![
            self.whose(),
            format!("a round every {period} s since {start}"),
        ];
        lines.extend(self.round_label());
        lines.join("\n")
    }

    /// All facts from [`Beacon::label`], in one sentence.
    pub fn in_a_sentence(&self) -> String {
        self.label().replace('\n', "; ")
    }

    fn round_label(&self) -> Option<String> {
        let (round, time) = (self.round?, self.round_time.as_ref()?);
        Some(format!("round {}, of {time}", count(round)))
    }
}

/// The beacon that completes the seed of a lottery with these rules. None in a closed lottery.
pub fn completing<'a>(
    chain: &'a Chain,
    rules: &v1::LotteryOpen,
) -> Result<Option<&'a v1::BeaconChain>, Failure> {
    seed_beacon(chain, rules).map_err(|_| {
        let beacon = hex::encode(&rules.beacon);
        Failure::invalid_proof(format!(
            "the rules name the beacon {beacon}, which the genesis does not list"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_private_beacon_is_called_one_before_anything_else() {
        let [quicknet] = beacon::public();
        let public = Beacon::of(&quicknet, 1_000).label();
        assert_eq!(
            public,
            "public beacon quicknet\n\
             a round every 3 s since 2023-08-23T15:09:27.000Z\n\
             round 1,000, of 2023-08-23T15:59:24.000Z"
        );
        let private = v1::BeaconChain {
            id: "ours".to_owned(),
            private: true,
            ..quicknet
        };
        let sentence = Beacon::of(&private, 0).in_a_sentence();
        assert!(
            sentence.starts_with("private beacon ours: whoever holds its key"),
            "{sentence}"
        );
    }
}
