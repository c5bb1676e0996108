//! Reads a lottery's rules from a TOML file (`rules.toml`).
//!
//! A key that is unknown, missing or malformed is reported with its position. The keys, their defaults
//! and their checks are in `cairn_json::lottery_rules`.

use cairn_client::json::lottery_rules::{self, RulesFile};
use cairn_files::text_file::{Mistake, parse_toml};
use cairn_ledger::apps::lottery::rules::RulesError::{Other, Range};
use cairn_proto::schema::{Described as _, Field};
use cairn_proto::v1;

/// Why a rules file was rejected.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RulesError {
    /// The file is not valid TOML, or a key is unknown, missing or malformed.
    #[error("{0}")]
    Toml(#[from] Mistake),
    /// The ledger would not accept the rules.
    #[error(transparent)]
    Rules(#[from] lottery_rules::RulesError),
}

impl RulesError {
    /// The field of the rules that is at fault, if the error has one.
    pub(crate) fn field(&self) -> Option<&'static Field> {
        use lottery_rules::RulesError::{Edition, NoObjectionPeriod, OutOfRange};
        let name = match self {
            RulesError::Rules(Edition { key, .. }) => *key,
            RulesError::Rules(NoObjectionPeriod) => "objection_window_ms",
            // A length is named as in "bytes of title".
            RulesError::Rules(OutOfRange(Range { field, .. } | Other { field, .. })) => {
                field.rsplit(' ').next()?
            }
            _ => return None,
        };
        v1::LotteryOpen::schema()
            .fields
            .iter()
            .find(|field| field.name == name)
    }
}

/// Parses the rules in `text`, for a ledger with this edition of the rules whose genesis lists
/// `beacons`. `read_units` reads the file that the key `units_file` names.
pub(crate) fn parse_with(
    beacons: &[v1::BeaconChain],
    edition: u32,
    text: &str,
    read_units: &mut dyn FnMut(&str) -> Result<Vec<String>, String>,
) -> Result<v1::LotteryOpen, RulesError> {
    let mut file: RulesFile = parse_toml(text)?;
    file.read_units(read_units)?;
    Ok(file.into_rules(beacons, edition)?)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_client::json::words;
    use cairn_ledger::apps::lottery::beacon::{self, chain_hash};
    use cairn_ledger::apps::lottery::rounds;
    use cairn_ledger::chain::NEWEST_RULES;
    use cairn_ledger::crypto::bls::SeedSecret;
    use cairn_ledger::encoding::canonical;
    use serde_json::{Map, Value, json};

    use super::*;

    fn parse(text: &str) -> Result<v1::LotteryOpen, RulesError> {
        parse_in(NEWEST_RULES, text)
    }

    fn parse_in(edition: u32, text: &str) -> Result<v1::LotteryOpen, RulesError> {
        let mut read_units = |path: &str| match path {
            "flats.csv" => Ok(vec!["1-101".to_owned(), "1-102".to_owned()]),
            _ => Err(format!("{path} does not exist")),
        };
        parse_with(&beacon::public(), edition, text, &mut read_units)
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
            notice_ms = 0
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
        let rules = rules.replace("notice_ms = 0", "notice_ms = 259200000");
        format!("with_dice = true\nrepresentatives = 6\norder_of_choice = true\n{rules}")
    }

    fn without_notice() -> String {
        rules().replace("notice_ms = 0", "")
    }

    #[test]
    fn a_real_draw_states_its_notice_period_if_the_edition_has_one() {
        let error = parse(&without_notice()).unwrap_err().to_string();
        assert!(error.starts_with("notice_ms is missing"), "{error}");
        parse(&format!("test_draw = true\n{}", without_notice())).unwrap();
        parse_in(3, &without_notice()).unwrap();
    }

    #[test]
    fn each_tier_but_the_last_states_whether_a_round_follows() {
        let with = |then: &str| {
            let first = format!("[[tier]]\nname = \"priority\"\nquota = 2\n{then}\n[[tier]]");
            rules().replacen("[[tier]]", &first, 1)
        };
        let error = parse(&with("")).unwrap_err().to_string();
        for part in [
            "\"priority\": then is missing",
            "then = \"all\"",
            "then = false",
        ] {
            assert!(error.contains(part), "{error}");
        }
        assert_eq!(parse(&with("then = false")).unwrap().tiers[0].then, 0);
        let error = parse(&with("then = true")).unwrap_err().to_string();
        assert!(error.contains("a later tier, or false"), "{error}");
        parse_in(3, &with("")).unwrap();
    }

    #[test]
    fn the_fields_of_the_message_state_the_same_choices() {
        let kind = words::parse_kind("lottery-open").unwrap();
        let body = |text: &str, first_tier: Value| {
            let mut fields: Map<String, Value> = toml::from_str(text).unwrap();
            let contributors = fields.remove("contributor").unwrap();
            let last_tier = fields.remove("tier").unwrap()[0].clone();
            fields.insert("contributors".to_owned(), contributors);
            fields.insert("tiers".to_owned(), json!([first_tier, last_tier]));
            lottery_rules::body(kind, &beacon::public(), NEWEST_RULES, fields)
        };
        let stated = json!({"name": "priority", "quota": 2, "then": 0});
        body(&rules(), stated.clone()).unwrap();
        let error = body(&without_notice(), stated).unwrap_err();
        assert!(error.starts_with("notice_ms is missing"), "{error}");
        let error = body(&rules(), json!({"name": "priority", "quota": 2})).unwrap_err();
        assert!(error.contains("write then = 2."), "{error}");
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
    fn units_are_listed_in_the_rules_or_in_a_file_but_not_in_both() {
        let (listed, file) = (
            "units = [\"1-101\", \"1-102\"]\n",
            "units_file = \"flats.csv\"\n",
        );
        let rest = housing_rules()
            .replace("quota = 30", "quota = 1")
            .replace("quota = 66", "quota = 1");
        let with = |edition, keys: &str| parse_in(edition, &format!("{keys}{rest}"));
        for keys in [listed, file] {
            assert_eq!(with(5, keys).unwrap().units, ["1-101", "1-102"]);
        }
        for (edition, keys, expected) in [
            (5, &format!("{listed}{file}")[..], "keep one of the two"),
            (5, "units_file = \"x\"\n", "units_file: x does not exist"),
            (4, file, "units: needs edition 5"),
        ] {
            let error = with(edition, keys).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn a_program_gets_the_same_rules_with_the_keys_of_the_file_and_with_those_of_the_message() {
        let kind = words::parse_kind("lottery-open").unwrap();
        let text = rules().replace("86400000", "\"24 hours\"");
        let file: Map<String, Value> = toml::from_str(&text).unwrap();
        let mut message = file.clone();
        for (key, field) in [("tier", "tiers"), ("contributor", "contributors")] {
            let value = message.remove(key).unwrap();
            message.insert(field.to_owned(), value);
        }
        let body = |edition, fields| lottery_rules::body(kind, &beacon::public(), edition, fields);
        for edition in 1..=NEWEST_RULES {
            let expected = canonical::encode(&parse_in(edition, &text).unwrap());
            for fields in [file.clone(), message.clone()] {
                assert_eq!(body(edition, fields).unwrap(), expected);
            }
        }
        for (key, value, expected) in [
            ("max_rows", json!("ten"), "max_rows: invalid type"),
            (
                "notice_ms",
                json!("soon"),
                "notice_ms: must be milliseconds",
            ),
            (
                "tier",
                json!([{"name": "all", "quota": -1}]),
                "quota: invalid value",
            ),
            ("tiers", json!([]), "unknown field `tiers`"),
            (
                "units_file",
                json!("flats.csv"),
                "units_file: only a rules file",
            ),
        ] {
            let mut fields = file.clone();
            fields.insert(key.to_owned(), value);
            let error = body(NEWEST_RULES, fields).unwrap_err();
            assert!(error.starts_with(expected), "{error}");
        }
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
            let rest = match key {
                "notice_ms" => without_notice(),
                _ => rules(),
            };
            let rules = format!("{key} = {value}\n{rest}");
            let error = parse_in(edition, &rules).unwrap_err().to_string();
            let expected = format!(
                "{key}: needs edition {needed} of the rules, and the ledger uses edition {edition}; "
            );
            assert!(error.starts_with(&expected), "{error}");
            if key != "representatives" {
                parse_in(needed, &rules).unwrap();
            }
        }
        let then = rules().replacen("quota", "then = \"all\"\nquota", 1);
        let error = parse_in(3, &then).unwrap_err().to_string();
        assert!(error.starts_with("then: needs edition 4"), "{error}");
        // The entry leaves default values out, so every ledger takes them.
        let defaults = "test_draw = false\nfirst_number = 0\ncontact = \"\"\n";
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

    #[test]
    fn an_error_has_its_field_and_a_name_in_it_is_none() {
        let field =
            |error: lottery_rules::RulesError| RulesError::Rules(error).field().map(|it| it.name);
        let untitled = cairn_ledger::apps::lottery::rules::check_rules(&v1::LotteryOpen::default());
        assert_eq!(field(untitled.unwrap_err().into()), Some("title"));
        let (tier, then) = ("title".to_owned(), "notary".to_owned());
        assert_eq!(field(lottery_rules::RulesError::Then { tier, then }), None);
    }
}
