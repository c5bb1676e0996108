//! The keys of a gate's policy, in `gate.toml` and in the client packages.
//!
//! Missing values have the defaults of [`GatePolicy::default`].

use std::fmt::Display;
use std::marker::PhantomData;

use cairn_ledger::hash::Hash;
use cairn_ledger::verify::health_codes::pass::gate::{GatePolicy, PaperRule, Recognised};
use cairn_proto::v1::CodeStatus;
use serde::Deserialize;
use serde::de::{self, Deserializer};

use crate::duration::{Moment, parse_moment};

/// Maximum age of a pass in seconds: a year, the maximum lifetime of a trust file.
const MAX_AGE_S: u64 = 366 * 86_400;
/// Maximum tolerance for clocks in seconds: a day.
const MAX_TOLERANCE_S: u64 = 86_400;

/// A policy as it is written. `Time` is the format's type for a point in time.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, bound = "Time: Deserialize<'de> + Display")]
pub struct PolicyFile<Time> {
    max_age_s: Option<Age>,
    clock_tolerance_s: Option<Tolerance>,
    accept: Option<Statuses>,
    #[serde(default)]
    regions: Vec<String>,
    #[serde(default)]
    id_card: bool,
    region: Option<String>,
    #[serde(default)]
    rejections_of: Vec<String>,
    #[serde(default)]
    recognitions_of: Vec<String>,
    paper: Option<PaperTable>,
    #[serde(default = "Vec::new")]
    recognised: Vec<RecognisedTable<Time>>,
}

impl<Time> From<PolicyFile<Time>> for GatePolicy {
    fn from(file: PolicyFile<Time>) -> GatePolicy {
        let usual = GatePolicy::default();
        let ms = |age: Option<Age>, usual: u64| age.map_or(usual, |age| age.0 * 1_000);
        GatePolicy {
            max_age_ms: ms(file.max_age_s, usual.max_age_ms),
            clock_tolerance_ms: file
                .clock_tolerance_s
                .map_or(usual.clock_tolerance_ms, |tolerance| tolerance.0 * 1_000),
            accept: file.accept.map_or(usual.accept, |accept| accept.0),
            regions: file.regions,
            recognised: file.recognised.into_iter().map(Recognised::from).collect(),
            id_card: file.id_card,
            paper: file.paper.map(|paper| PaperRule {
                max_age_ms: paper.max_age_s.0 * 1_000,
                id_card: paper.id_card,
            }),
            region: file.region,
            rejections_of: file.rejections_of,
            recognitions_of: file.recognitions_of,
        }
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct PaperTable {
    max_age_s: Age,
    #[serde(default = "yes")]
    id_card: bool,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, bound = "Time: Deserialize<'de> + Display")]
struct RecognisedTable<Time> {
    chain_id: ChainId,
    #[serde(default)]
    regions: Vec<String>,
    until: Until<Time>,
}

fn yes() -> bool {
    true
}

impl<Time> From<RecognisedTable<Time>> for Recognised {
    fn from(table: RecognisedTable<Time>) -> Recognised {
        Recognised {
            chain_id: table.chain_id.0,
            regions: table.regions,
            until_ms: table.until.0,
        }
    }
}

fn seconds<'de, D: Deserializer<'de>>(deserializer: D, most: u64) -> Result<u64, D::Error> {
    let seconds = u64::deserialize(deserializer)?;
    match (1..=most).contains(&seconds) {
        true => Ok(seconds),
        false => Err(de::Error::custom(format_args!(
            "must be from 1 to {most} seconds"
        ))),
    }
}

#[derive(Debug)]
struct Age(u64);

impl<'de> Deserialize<'de> for Age {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        seconds(deserializer, MAX_AGE_S).map(Age)
    }
}

#[derive(Debug)]
struct Tolerance(u64);

impl<'de> Deserialize<'de> for Tolerance {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        seconds(deserializer, MAX_TOLERANCE_S).map(Tolerance)
    }
}

/// A list with at least one status.
#[derive(Debug)]
struct Statuses(Vec<CodeStatus>);

impl<'de> Deserialize<'de> for Statuses {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let names = Vec::<String>::deserialize(deserializer)?;
        let statuses = names.iter().map(|name| match name.as_str() {
            "green" => Ok(CodeStatus::Green),
            "yellow" => Ok(CodeStatus::Yellow),
            "red" => Ok(CodeStatus::Red),
            _ => Err(de::Error::unknown_variant(
                name,
                &["green", "yellow", "red"],
            )),
        });
        let statuses: Vec<CodeStatus> = statuses.collect::<Result<_, _>>()?;
        match statuses.is_empty() {
            true => Err(de::Error::custom("must have at least one status")),
            false => Ok(Statuses(statuses)),
        }
    }
}

#[derive(Debug)]
struct ChainId(Hash);

impl<'de> Deserialize<'de> for ChainId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let bytes = hex::decode(text.trim()).unwrap_or_default();
        let id = Hash::from_slice(&bytes).map(ChainId);
        id.ok_or_else(|| de::Error::custom("must be 64 hex digits"))
    }
}

/// A time with its offset, converted to milliseconds since 1970.
#[derive(Debug)]
struct Until<Time>(u64, PhantomData<Time>);

impl<'de, Time: Deserialize<'de> + Display> Deserialize<'de> for Until<Time> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match parse_moment(&Time::deserialize(deserializer)?.to_string()) {
            Ok(Moment::Time(time_ms)) => Ok(Until(time_ms, PhantomData)),
            _ => Err(de::Error::custom(
                "must be a time after 1970 with its offset, like 2027-01-31T00:00:00Z",
            )),
        }
    }
}
