//! Reads a lottery's rules from a TOML file (`rules.toml`).
//!
//! A key that is unknown, missing or malformed is reported with its position. The rules are checked
//! as nodes check them, as far as that is possible without the ledger's state.

use std::iter;

use bytes::Bytes;
use cairn_ledger::lottery::beacon::chain_hash;
use cairn_ledger::lottery::rules;
use cairn_proto::schema::Described as _;
use cairn_proto::v1;
use serde::{Deserialize, Deserializer, de};
use toml::{Table, Value};

/// Default for the maximum number of attempts.
const DEFAULT_ATTEMPTS: u32 = 2;
/// From this edition of the rules on, a lottery can say which number its first applicant has.
const NUMBERED_SINCE: u32 = 4;

/// Why a rules file was rejected.
#[derive(Debug, thiserror::Error)]
pub enum RulesError {
    /// The file is not valid TOML, or a key is unknown, missing or malformed.
    #[error("{0}")]
    Toml(#[from] toml::de::Error),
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
        "{key}: needs edition {needed} of the rules, and the ledger uses edition {edition}; leave it \
         out, or wait until the members have switched: cairn rules show"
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
    /// All nodes would reject these rules.
    #[error(transparent)]
    OutOfRange(#[from] rules::RulesError),
}

/// Parses the rules in `text`, for a ledger with this edition of the rules whose genesis lists
/// `beacons`.
pub fn parse(
    beacons: &[v1::BeaconChain],
    edition: u32,
    text: &str,
) -> Result<v1::LotteryOpen, RulesError> {
    let file: RulesFile = toml::from_str(text)?;
    check_edition(edition, &toml::from_str(text)?)?;
    let tiers = tiers(&file.tier)?;
    let beacon = file.beacon.as_ref().map(|name| beacon_of(beacons, name));
    // Offices count applicants from 1.
    let first_number = file.first_number;
    let first_number = first_number.unwrap_or(u32::from(edition >= NUMBERED_SINCE));
    let rules = v1::LotteryOpen {
        beacon: beacon.transpose()?.unwrap_or_default(),
        tiers,
        first_number,
        ..file.into()
    };
    // The general check only names the numbers that are allowed.
    if rules.order_of_choice && rules.objection_window_ms == 0 {
        return Err(RulesError::NoObjectionPeriod);
    }
    rules::check_rules(&rules)?;
    Ok(rules)
}

/// Checks that this edition of the rules knows all keys that are set. They have the names of the
/// fields in the entry, whose comments say since when they exist.
fn check_edition(edition: u32, file: &Table) -> Result<(), RulesError> {
    let tiers = file.get("tier").and_then(Value::as_array);
    let tiers = tiers.into_iter().flatten().filter_map(Value::as_table);
    let tiers = tiers.map(|tier| (tier, v1::Tier::schema()));
    for (table, schema) in iter::once((file, v1::LotteryOpen::schema())).chain(tiers) {
        let is_set = |key: &str| table.get(key).is_some_and(|value| !is_default(value));
        let mut later = schema.fields.iter().filter(|field| field.since > edition);
        if let Some(field) = later.find(|field| is_set(field.name)) {
            return Err(RulesError::Edition {
                key: field.name,
                needed: field.since,
                edition,
            });
        }
    }
    Ok(())
}

/// Whether the rules are the same without this value, because the entry leaves it out.
fn is_default(value: &Value) -> bool {
    match value {
        Value::Boolean(set) => !set,
        Value::Integer(number) => *number == 0,
        Value::String(text) => text.is_empty(),
        _ => false,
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

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct RulesFile {
    title: String,
    identity_rule: String,
    rows_per_batch: u32,
    max_rows: u32,
    #[serde(default)]
    with_dice: bool,
    contribution_window_ms: u64,
    #[serde(default)]
    beacon_margin_ms: u64,
    /// Whether all contributors must take part and no beacon is used.
    #[serde(default)]
    closed: bool,
    /// 0 disables objections, so there is no default.
    objection_window_ms: u64,
    #[serde(default)]
    redemption_window_ms: u64,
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
    /// How long the frozen roster is public before the seed can begin.
    #[serde(default)]
    notice_ms: u64,
    #[serde(default)]
    test_draw: bool,
    /// The number of the first applicant.
    first_number: Option<u32>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct TierTable {
    name: String,
    quota: u32,
    #[serde(default)]
    waiting_list: u32,
    /// The name of the later tier that rows enter if they are not drawn.
    then: Option<String>,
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

impl From<RulesFile> for v1::LotteryOpen {
    fn from(file: RulesFile) -> Self {
        v1::LotteryOpen {
            title: file.title,
            tiers: Vec::new(),
            rows_per_batch: file.rows_per_batch,
            notary: file.notary.0,
            registrar: file.registrar.0,
            institute: file.institute.0,
            contributors: file
                .contributor
                .into_iter()
                .map(v1::Contributor::from)
                .collect(),
            with_dice: file.with_dice,
            contribution_window_ms: file.contribution_window_ms,
            beacon_margin_ms: file.beacon_margin_ms,
            beacon: Bytes::new(),
            max_attempts: file.max_attempts,
            identity_rule: file.identity_rule,
            registrar_tag_key_commitment: file.registrar_tag_key_commitment.0,
            notary_tag_key_commitment: file.notary_tag_key_commitment.0,
            max_rows: file.max_rows,
            seed_profile: match file.closed {
                true => v1::SeedProfile::Closed.into(),
                false => v1::SeedProfile::Beacon.into(),
            },
            objection_window_ms: file.objection_window_ms,
            redemption_window_ms: file.redemption_window_ms,
            full_ranking: file.full_ranking,
            contact: file.contact,
            order_of_choice: file.order_of_choice,
            representatives: file.representatives,
            notice_ms: file.notice_ms,
            test_draw: file.test_draw,
            first_number: 0,
        }
    }
}

/// The tiers, with positions instead of the names in `then`.
fn tiers(tables: &[TierTable]) -> Result<Vec<v1::Tier>, RulesError> {
    let tier = |table: &TierTable| {
        let then = table.then.as_ref().map(|name| {
            let position = tables.iter().position(|other| other.name == *name);
            position.ok_or_else(|| RulesError::Then {
                tier: table.name.clone(),
                then: name.clone(),
            })
        });
        Ok(v1::Tier {
            name: table.name.clone(),
            quota: table.quota,
            waiting_list: table.waiting_list,
            then: then.transpose()?.map_or(0, |position| position as u32 + 1),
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

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::bls::SeedSecret;
    use cairn_ledger::chain::NEWEST_RULES;
    use cairn_ledger::lottery::{beacon, rounds};

    use super::*;

    fn parse(text: &str) -> Result<v1::LotteryOpen, RulesError> {
        parse_in(NEWEST_RULES, text)
    }

    fn parse_in(edition: u32, text: &str) -> Result<v1::LotteryOpen, RulesError> {
        super::parse(&beacon::public(), edition, text)
    }

    fn rules() -> String {
        let secret = SeedSecret::from_key_material(&[1; 32]).unwrap();
        let seed_key = hex::encode(secret.public_key());
        let key = |n: u8| hex::encode([n; 32]);
        format!(
            r#"
            title = "Masks"
            beacon = "quicknet"
            identity_rule = "resident-id"
            rows_per_batch = 1000
            objection_window_ms = 86400000
            max_rows = 600000
            contribution_window_ms = 2000
            beacon_margin_ms = 2000
            notary = "{}"
            registrar = "{}"
            institute = "{}"
            registrar_tag_key_commitment = "{}"
            notary_tag_key_commitment = "{}"
            [[tier]]
            name = "all"
            quota = 100000
            [[contributor]]
            institution = "Institute"
            seed_key = "{seed_key}"
            "#,
            key(1),
            key(2),
            key(3),
            key(4),
            key(5),
        )
    }

    #[test]
    fn a_complete_file_gives_the_rules() {
        let rules = parse(&rules()).unwrap();
        assert_eq!(rules.title, "Masks");
        assert_eq!((rules.tiers[0].quota, rules.max_attempts), (100_000, 2));
        assert!(!rules.with_dice);
        let [quicknet] = beacon::public();
        assert_eq!(rules.beacon, chain_hash(&quicknet).to_vec());
    }

    #[test]
    fn a_contact_is_text_that_people_can_read() {
        assert_eq!(parse(&rules()).unwrap().contact, "");
        let with = |contact: &str| parse(&format!("contact = \"{contact}\"\n{}", rules()));
        let address = "公证处 010-1234 5678";
        assert_eq!(with(address).unwrap().contact, address);
        let long = "x".repeat(401);
        for (invalid, why) in [
            ("a\\u202eb", "contact: no control"),
            (&long[..], "bytes of contact: 401"),
        ] {
            let error = with(invalid).unwrap_err().to_string();
            assert!(error.starts_with(why), "{error}");
        }
    }

    /// Two rounds that follow each other, digits that applicants call, and an order of choice.
    fn housing_rules() -> String {
        let first = "[[tier]]\nname = \"no home yet\"\nquota = 30\nthen = \"all\"\n";
        let rules = rules().replacen("[[tier]]", &format!("{first}[[tier]]"), 1);
        let rules = rules.replace("quota = 100000", "quota = 66");
        format!(
            "notice_ms = 259200000\nwith_dice = true\nrepresentatives = 6\norder_of_choice = true\n\
             {rules}"
        )
    }

    #[test]
    fn rounds_follow_each_other_by_name() {
        let rules = parse(&housing_rules()).unwrap();
        assert_eq!(rounds::tiers_from(&rules, 0).collect::<Vec<_>>(), [0, 1]);
        assert_eq!(rounds::next_tier(&rules, 1), None);
        assert_eq!((rules.notice_ms, rules.representatives), (259_200_000, 6));
        assert!(rules.order_of_choice && !rules.test_draw);
        let error = parse(&housing_rules().replace("then = \"all\"", "then = \"everybody\""));
        let error = error.unwrap_err().to_string();
        let expected = "tier \"no home yet\": then = \"everybody\" is the name of no tier";
        assert_eq!(error, expected);
    }

    #[test]
    fn an_order_of_choice_needs_a_period_for_objections() {
        let window = "objection_window_ms = 86400000";
        let without = |rules: String| parse(&rules.replace(window, "objection_window_ms = 0"));
        let error = without(housing_rules()).unwrap_err().to_string();
        assert!(
            error.contains("nobody loses a flat without being heard"),
            "{error}"
        );
        without(rules()).unwrap();
    }

    #[test]
    fn applicants_are_counted_from_1_unless_the_file_or_an_earlier_edition_says_otherwise() {
        assert_eq!(parse_in(4, &rules()).unwrap().first_number, 1);
        assert_eq!(parse_in(3, &rules()).unwrap().first_number, 0);
        for number in [0, 1_001] {
            let rules = format!("first_number = {number}\n{}", rules());
            assert_eq!(parse_in(4, &rules).unwrap().first_number, number);
        }
    }

    #[test]
    fn a_key_that_the_ledgers_edition_does_not_know_is_named_with_the_edition_that_it_needs() {
        for (edition, key, value, needed) in [
            (2, "contact", "\"notary\"", 3),
            (3, "notice_ms", "1000", 4),
            (3, "representatives", "6", 4),
            (3, "order_of_choice", "true", 4),
            (3, "test_draw", "true", 4),
            (3, "first_number", "1", 4),
        ] {
            let rules = format!("{key} = {value}\n{}", rules());
            let error = parse_in(edition, &rules).unwrap_err().to_string();
            let expected = format!(
                "{key}: needs edition {needed} of the rules, and the ledger uses edition {edition}; "
            );
            assert!(error.starts_with(&expected), "{error}");
            if key != "representatives" {
                parse_in(needed, &rules).unwrap();
            }
        }
        let then = rules().replacen("quota", "then = \"later\"\nquota", 1);
        let error = parse_in(3, &then).unwrap_err().to_string();
        assert!(error.starts_with("then: needs edition 4"), "{error}");
        // The entry leaves default values out, so every ledger takes them.
        let defaults = "notice_ms = 0\ntest_draw = false\nfirst_number = 0\ncontact = \"\"\n";
        parse_in(1, &format!("{defaults}{}", rules())).unwrap();
    }

    #[test]
    fn an_unknown_key_is_named_wherever_it_stands() {
        for (place, with) in [
            ("title =", "tilte = 1\ntitle ="),
            ("quota =", "qouta = 1\nquota ="),
            ("seed_key =", "key = \"\"\nseed_key ="),
        ] {
            let text = parse(&rules().replace(place, with))
                .unwrap_err()
                .to_string();
            let unknown = with.split(' ').next().unwrap();
            assert!(
                text.contains(&format!("unknown field `{unknown}`")),
                "{text}"
            );
        }
        let text = parse(&rules().replace("title = \"Masks\"", "")).unwrap_err();
        assert!(text.to_string().contains("missing field `title`"), "{text}");
    }

    #[test]
    fn keys_must_be_hex_of_their_length() {
        let short = parse(&rules().replace(&hex::encode([2; 32]), "0202")).unwrap_err();
        assert!(
            short
                .to_string()
                .contains("expected 64 hex digits, found 4")
        );
        let other = parse(&rules().replace(&hex::encode([2; 32]), "notary")).unwrap_err();
        assert!(other.to_string().contains("\"notary\" is not hex"));
    }

    #[test]
    fn what_every_node_would_reject_is_rejected_here() {
        let error = parse(&rules().replace("quota = 100000", "quota = 0")).unwrap_err();
        let text = error.to_string();
        assert_eq!(text, "quota: 0, and 1 to 4294967295 are allowed");
        let error = parse(&rules().replace("resident-id", "18 digits")).unwrap_err();
        assert!(error.to_string().starts_with("identity_rule: "), "{error}");
        let error = parse(&rules().replace("\"quicknet\"", "\"fastnet\"")).unwrap_err();
        assert!(error.to_string().contains("it lists: quicknet"), "{error}");
    }
}
