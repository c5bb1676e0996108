//! A lottery's rules as people write them: the keys and defaults of `rules.toml`, which the client packages
//! accept, too.
//!
//! The rules are checked as nodes check them, as far as that is possible without the ledger's state. Rules cannot
//! be changed later, so a key has no default if every default could be unfair.

use std::iter;

use bytes::Bytes;
use cairn_ledger::apps::lottery::beacon::chain_hash;
use cairn_ledger::apps::lottery::rules;
use cairn_ledger::edition::FIRST_NUMBER;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_proto::schema::Described;
use cairn_proto::v1;
use serde::{Deserialize, Deserializer, de};
use serde_json::{Map, Value};

use crate::{duration, read, write};

/// Default for the maximum number of attempts.
const DEFAULT_ATTEMPTS: u32 = 2;

/// Keys that the message `LotteryOpen` does not have. They tell the two spellings apart.
const FILE_KEYS: [&str; 4] = ["tier", "contributor", "closed", "units_file"];

/// Why rules were rejected.
#[derive(Debug, thiserror::Error)]
pub enum RulesError {
    /// The genesis does not list the beacon.
    #[error("the ledger's genesis lists no beacon \"{name}\"; it lists: {listed}")]
    Beacon {
        /// The beacon's name in the rules.
        name: String,
        /// The ids of the listed beacons.
        listed: String,
    },
    /// The ledger's edition of the rules does not know a key.
    #[error(
        "{key}: needs edition {needed} of the rules, and the ledger uses edition {edition}; omit it, or wait until \
         the members have upgraded the ledger"
    )]
    Edition {
        /// The key in the file.
        key: &'static str,
        /// The first edition that knows it.
        needed: u32,
        /// The ledger's edition.
        edition: u32,
    },
    /// A tier's rows enter one that does not exist.
    #[error("tier \"{tier}\": then = \"{then}\" is the name of no tier")]
    Then {
        /// The tier's name.
        tier: String,
        /// What `then` says.
        then: String,
    },
    /// Winners choose in order, and there is no period for objections.
    #[error(
        "objection_window_ms: 0, and with order_of_choice there must be a period for objections, because \
         nobody loses a flat without being heard; for three days, write 259200000"
    )]
    NoObjectionPeriod,
    /// A real draw does not state its notice period.
    #[error(
        "notice_ms is missing: a real draw must state how long its frozen list is public and can be corrected. \
         For three days, write notice_ms = 259200000. With notice_ms = 0, no mistake in the list can be corrected"
    )]
    NoticeNotStated,
    /// A tier other than the last one does not state what happens to applicants who are not drawn.
    #[error(
        "tier \"{tier}\": then is missing. If its applicants who are not drawn also take part in the next tier, \
         write then = {next}. Otherwise write then = {none}; their chance can then be worse than in a later tier"
    )]
    ThenNotStated {
        /// The tier's name.
        tier: String,
        /// The value of `then` that means the next tier.
        next: String,
        /// The value of `then` that means no tier.
        none: &'static str,
    },
    /// The list of units cannot be read.
    #[error("units_file: {0}")]
    UnitsFile(String),
    /// All nodes would reject these rules.
    #[error(transparent)]
    OutOfRange(#[from] rules::RulesError),
}

impl RulesFile {
    /// Replaces the key `units_file` by the units that `read` finds in that file.
    pub fn read_units(
        &mut self,
        read: impl FnOnce(&str) -> Result<Vec<String>, String>,
    ) -> Result<(), RulesError> {
        let Some(path) = self.units_file.take() else {
            return Ok(());
        };
        if !self.units.is_empty() {
            let why = "the rules also have units; keep one of the two";
            return Err(RulesError::UnitsFile(why.to_owned()));
        }
        self.units = read(&path).map_err(RulesError::UnitsFile)?;
        Ok(())
    }

    /// The rules for a ledger with this edition, whose genesis lists `beacons`.
    pub fn into_rules(
        self,
        beacons: &[v1::BeaconChain],
        edition: u32,
    ) -> Result<v1::LotteryOpen, RulesError> {
        if self.units_file.is_some() {
            let why = "only a rules file can refer to another file; pass the list as units";
            return Err(RulesError::UnitsFile(why.to_owned()));
        }
        let beacon = self.beacon.as_ref().map(|name| beacon_of(beacons, name));
        let rules = v1::LotteryOpen {
            title: self.title,
            tiers: tiers(&self.tier)?,
            rows_per_batch: self.rows_per_batch,
            notary: self.notary.0,
            registrar: self.registrar.0,
            institute: self.institute.0,
            contributors: self
                .contributor
                .into_iter()
                .map(v1::Contributor::from)
                .collect(),
            with_dice: self.with_dice,
            contribution_window_ms: self.contribution_window_ms.0,
            beacon_margin_ms: self.beacon_margin_ms.0,
            beacon: beacon.transpose()?.unwrap_or_default(),
            max_attempts: self.max_attempts,
            identity_rule: self.identity_rule,
            registrar_tag_key_commitment: self.registrar_tag_key_commitment.0,
            notary_tag_key_commitment: self.notary_tag_key_commitment.0,
            max_rows: self.max_rows,
            seed_profile: match self.closed {
                true => v1::SeedProfile::Closed.into(),
                false => v1::SeedProfile::Beacon.into(),
            },
            objection_window_ms: self.objection_window_ms.0,
            redemption_window_ms: self.redemption_window_ms.0,
            full_ranking: self.full_ranking,
            contact: self.contact,
            order_of_choice: self.order_of_choice,
            representatives: self.representatives,
            notice_ms: self.notice_ms.as_ref().map_or(0, |notice| notice.0),
            test_draw: self.test_draw,
            first_number: self.first_number.unwrap_or(default_first_number(edition)),
            units: self.units,
        };
        check_edition(edition, &rules)?;
        // The general check only names the numbers that are allowed.
        if rules.order_of_choice && rules.objection_window_ms == 0 {
            return Err(RulesError::NoObjectionPeriod);
        }
        rules::check_rules(&rules)?;
        let stated = Stated {
            spelling: Spelling::File,
            notice: self.notice_ms.is_some(),
            then: self.tier.iter().map(|tier| tier.then.is_some()).collect(),
        };
        stated.check(edition, &rules)?;
        Ok(rules)
    }
}

/// The body of the entry that opens a lottery, from the fields that a program gives. They are the keys of
/// the rules file, or the fields of the message, and have the same defaults in both spellings.
pub fn body(
    kind: &kinds::Kind,
    beacons: &[v1::BeaconChain],
    edition: u32,
    mut fields: Map<String, Value>,
) -> Result<Vec<u8>, String> {
    fields.retain(|_, value| !value.is_null());
    if FILE_KEYS.iter().any(|key| fields.contains_key(*key)) {
        let file: RulesFile = read::settings(fields)?;
        let rules = file.into_rules(beacons, edition);
        return Ok(canonical::encode(&rules.map_err(|error| error.to_string())?).to_vec());
    }
    for (key, default) in [
        ("max_attempts", Value::from(DEFAULT_ATTEMPTS)),
        ("first_number", default_first_number(edition).into()),
        ("seed_profile", "beacon".into()),
    ] {
        fields.entry(key).or_insert(default);
    }
    if let Some(Value::String(name)) = fields.get_mut("beacon")
        && hex::decode(name.trim()).is_err()
    {
        *name = hex::encode(beacon_of(beacons, name).map_err(|error| error.to_string())?);
    }
    let stated = Stated::in_message(&fields);
    let body = read::body(kind, fields)?;
    let rules = canonical::decode(&body).map_err(|error| error.to_string())?;
    stated
        .check(edition, &rules)
        .map_err(|error| error.to_string())?;
    Ok(body)
}

/// Which of the keys without a fair default the author has written.
struct Stated {
    spelling: Spelling,
    notice: bool,
    /// One value for each tier.
    then: Vec<bool>,
}

/// A rules file refers to a tier by its name, and the message by its position from 1.
enum Spelling {
    File,
    Message,
}

impl Stated {
    fn in_message(fields: &Map<String, Value>) -> Stated {
        let tiers = fields.get("tiers").and_then(Value::as_array);
        let tiers = tiers.into_iter().flatten();
        Stated {
            spelling: Spelling::Message,
            notice: fields.contains_key("notice_ms"),
            then: tiers.map(|tier| !tier["then"].is_null()).collect(),
        }
    }

    /// Fails if a key is missing. An edition that does not have the key leaves no choice to state.
    fn check(&self, edition: u32, rules: &v1::LotteryOpen) -> Result<(), RulesError> {
        if !self.notice && !rules.test_draw && has_field::<v1::LotteryOpen>(edition, "notice_ms") {
            return Err(RulesError::NoticeNotStated);
        }
        if !has_field::<v1::Tier>(edition, "then") {
            return Ok(());
        }
        let Some(index) = self.then.iter().position(|is_stated| !is_stated) else {
            return Ok(());
        };
        // The last tier has no successor.
        let Some([tier, next, ..]) = rules.tiers.get(index..) else {
            return Ok(());
        };
        let (next, none) = match self.spelling {
            Spelling::File => (format!("\"{}\"", next.name), "false"),
            Spelling::Message => ((index + 2).to_string(), "0"),
        };
        let tier = tier.name.clone();
        Err(RulesError::ThenNotStated { tier, next, none })
    }
}

/// Whether the message `M` has this field in this edition of the rules.
fn has_field<M: Described>(edition: u32, name: &str) -> bool {
    let mut fields = M::schema().fields.iter();
    fields.any(|field| field.name == name && field.since <= edition)
}

/// Offices count applicants from 1.
fn default_first_number(edition: u32) -> u32 {
    u32::from(FIRST_NUMBER.is_in(edition))
}

/// Checks that this edition of the rules knows all fields that are set. The keys of the file have their
/// names, and the field table says since when they exist.
fn check_edition(edition: u32, rules: &v1::LotteryOpen) -> Result<(), RulesError> {
    let schema = v1::LotteryOpen::schema();
    let rules = write::message(schema, &canonical::encode(rules)).unwrap_or_default();
    let tiers = rules["tiers"].as_array().into_iter().flatten();
    let tiers = tiers.map(|tier| (tier, v1::Tier::schema()));
    for (message, schema) in iter::once((&rules, schema)).chain(tiers) {
        let mut later = schema.fields.iter().filter(|field| field.since > edition);
        if let Some(field) = later.find(|field| !is_default(&message[field.name])) {
            return Err(RulesError::Edition {
                key: field.name,
                needed: field.since,
                edition,
            });
        }
    }
    Ok(())
}

/// Whether the entry leaves this value out.
fn is_default(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(set) => !set,
        Value::Number(number) => number.as_u64() == Some(0),
        Value::String(text) => text.is_empty(),
        Value::Array(values) => values.is_empty(),
        Value::Object(_) => false,
    }
}

/// The chain hash of the beacon with this id or chain hash.
fn beacon_of(beacons: &[v1::BeaconChain], name: &str) -> Result<Bytes, RulesError> {
    let mut hashes = beacons
        .iter()
        .map(|b| (&b.id, Bytes::from(chain_hash(b).to_vec())));
    let found = hashes.find(|(id, hash)| *id == name || hex::encode(hash) == name);
    found
        .map(|(_, hash)| hash)
        .ok_or_else(|| RulesError::Beacon {
            name: name.to_owned(),
            listed: beacons
                .iter()
                .map(|b| &b.id[..])
                .collect::<Vec<_>>()
                .join(", "),
        })
}

/// Exactly `N` bytes, written as hex.
#[derive(Debug, Clone)]
struct Hex<const N: usize>(Bytes);

impl<'de, const N: usize> Deserialize<'de> for Hex<N> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let bytes = hex::decode(&text)
            .map_err(|_| de::Error::custom(format_args!("\"{text}\" is not hex")))?;
        if bytes.len() == N {
            Ok(Hex(bytes.into()))
        } else {
            let (digits, found) = (2 * N, text.len());
            let message = format_args!("expected {digits} hex digits, found {found}");
            Err(de::Error::custom(message))
        }
    }
}

/// A duration: milliseconds, or text such as "3 days".
#[derive(Debug, Default)]
struct Millis(u64);

impl<'de> Deserialize<'de> for Millis {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let ms = match Value::deserialize(deserializer)? {
            Value::String(text) => duration::parse(&text),
            other => other.as_u64(),
        };
        let expected = "must be milliseconds, or a duration such as \"3 days\"";
        ms.map(Millis).ok_or_else(|| de::Error::custom(expected))
    }
}

/// Where a tier's rows go if they are not drawn.
#[derive(Debug)]
enum Then {
    /// To the later tier with this name.
    Tier(String),
    /// Nowhere, which is written as `false`.
    Nowhere,
}

impl<'de> Deserialize<'de> for Then {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Value::deserialize(deserializer)? {
            Value::String(name) => Ok(Then::Tier(name)),
            Value::Bool(false) => Ok(Then::Nowhere),
            _ => Err(de::Error::custom(
                "must be the name of a later tier, or false",
            )),
        }
    }
}

/// The rules as people write them.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RulesFile {
    title: String,
    identity_rule: String,
    rows_per_batch: u32,
    max_rows: u32,
    #[serde(default)]
    with_dice: bool,
    contribution_window_ms: Millis,
    #[serde(default)]
    beacon_margin_ms: Millis,
    /// Whether all contributors must take part and no beacon is used.
    #[serde(default)]
    closed: bool,
    /// 0 disables objections, so there is no default.
    objection_window_ms: Millis,
    #[serde(default)]
    redemption_window_ms: Millis,
    #[serde(default)]
    full_ranking: bool,
    #[serde(default = "default_attempts")]
    max_attempts: u32,
    notary: Hex<32>,
    registrar: Hex<32>,
    institute: Hex<32>,
    registrar_tag_key_commitment: Hex<32>,
    notary_tag_key_commitment: Hex<32>,
    tier: Vec<TierTable>,
    contributor: Vec<ContributorTable>,
    /// The beacon's id or chain hash.
    beacon: Option<String>,
    /// Who answers questions, for people to read.
    #[serde(default)]
    contact: String,
    /// Whether winners choose their prizes in an order that is drawn.
    #[serde(default)]
    order_of_choice: bool,
    /// How many applicants call a digit each, instead of the notary's dice.
    #[serde(default)]
    representatives: u32,
    /// How long the frozen roster is public before the seed can begin. Only a test draw may omit it.
    notice_ms: Option<Millis>,
    #[serde(default)]
    test_draw: bool,
    /// The number of the first applicant.
    first_number: Option<u32>,
    /// What winners can choose, such as the numbers of flats.
    #[serde(default)]
    units: Vec<String>,
    /// The file that lists them.
    units_file: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct TierTable {
    name: String,
    quota: u32,
    #[serde(default)]
    waiting_list: u32,
    /// Only the last tier may omit it.
    then: Option<Then>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ContributorTable {
    institution: String,
    seed_key: Hex<96>,
}

fn default_attempts() -> u32 {
    DEFAULT_ATTEMPTS
}

/// The tiers, with positions instead of the names in `then`.
fn tiers(tables: &[TierTable]) -> Result<Vec<v1::Tier>, RulesError> {
    let tier = |table: &TierTable| {
        let then = match &table.then {
            Some(Then::Tier(name)) => {
                let position = tables.iter().position(|other| other.name == *name);
                let position = position.ok_or_else(|| RulesError::Then {
                    tier: table.name.clone(),
                    then: name.clone(),
                })?;
                position as u32 + 1
            }
            Some(Then::Nowhere) | None => 0,
        };
        Ok(v1::Tier {
            name: table.name.clone(),
            quota: table.quota,
            waiting_list: table.waiting_list,
            then,
        })
    };
    tables.iter().map(tier).collect()
}

impl From<ContributorTable> for v1::Contributor {
    fn from(table: ContributorTable) -> Self {
        v1::Contributor {
            institution: table.institution,
            seed_key: table.seed_key.0,
        }
    }
}
