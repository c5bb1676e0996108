//! Reads a gate's policy (`gate.toml`).
//!
//! A key that is unknown, missing or malformed is reported with its line. The keys and their defaults
//! are in `cairn_json::gate_policy`.

use std::path::Path;

use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_client::json::gate_policy::PolicyFile;
use cairn_files::text_file::{Mistake, parse_toml};
use cairn_ledger::verify::health_codes::pass::gate::GatePolicy;
use toml::value::Datetime;

/// Reads the policy in the file `path`.
pub(crate) fn read(path: &Path) -> Result<GatePolicy, Failure> {
    let name = path.display();
    let policy = parse(&file::read_toml(path)?);
    policy.map_err(|mistake| Failure::usage(format!("the policy {name}: {mistake}")))
}

fn parse(text: &str) -> Result<GatePolicy, Mistake> {
    parse_toml::<PolicyFile<Datetime>>(text).map(GatePolicy::from)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::hash::Hash;
    use cairn_ledger::verify::health_codes::pass::gate::{PaperRule, Recognised};
    use cairn_proto::v1::CodeStatus;

    use super::*;

    const WHOLE: &str = r#"
max_age_s = 600
clock_tolerance_s = 30
accept = ["green", "yellow"]
regions = ["suzhou"]
id_card = true
region = "kunshan"
rejections_of = ["suzhou"]
recognitions_of = ["wuxi"]
[paper]
max_age_s = 604800
id_card = false
[[recognised]]
chain_id = "0707070707070707070707070707070707070707070707070707070707070707"
regions = ["nanjing"]
until = 2027-01-31T08:00:00+08:00
"#;

    #[test]
    fn every_key_counts_and_every_one_may_be_left_out() {
        assert_eq!(parse("").unwrap(), GatePolicy::default());
        let policy = GatePolicy {
            max_age_ms: 600_000,
            clock_tolerance_ms: 30_000,
            accept: vec![CodeStatus::Green, CodeStatus::Yellow],
            regions: vec!["suzhou".to_owned()],
            recognised: vec![Recognised {
                chain_id: Hash([7; 32]),
                regions: vec!["nanjing".to_owned()],
                until_ms: 1_801_353_600_000,
            }],
            id_card: true,
            paper: Some(PaperRule {
                max_age_ms: 604_800_000,
                id_card: false,
            }),
            region: Some("kunshan".to_owned()),
            rejections_of: vec!["suzhou".to_owned()],
            recognitions_of: vec!["wuxi".to_owned()],
        };
        assert_eq!(parse(WHOLE).unwrap(), policy);
        // A pass on paper needs the ID card, unless the policy disables that.
        let paper = parse("[paper]\nmax_age_s = 1").unwrap().paper.unwrap();
        assert!(paper.id_card);
    }

    #[test]
    fn a_wrong_key_or_value_is_named_with_its_line() {
        for (from, to, expected) in [
            (
                "max_age_s = 600\n",
                "max_age = 600\n",
                "unknown field `max_age`",
            ),
            (
                "max_age_s = 600\n",
                "max_age_s = 0\n",
                "in `max_age_s`: must be",
            ),
            ("max_age_s = 600\n", "max_age_s = 1e9\n", "in `max_age_s`"),
            ("_s = 30", "_s = 90000", "in `clock_tolerance_s`"),
            (
                "\"green\", \"yellow\"",
                "\"blue\"",
                "unknown variant `blue`",
            ),
            ("\"green\", \"yellow\"", "", "in `accept`"),
            ("\"0707", "\"07", "in `recognised.chain_id`"),
            ("+08:00", "", "in `recognised.until`"),
            (
                "until = 2027-01-31T08:00:00+08:00",
                "",
                "missing field `until`",
            ),
            (
                "2027-01-31T08:00:00+08:00",
                "1960-01-31T08:00:00Z",
                "in `recognised.until`",
            ),
            (
                "[paper]\nmax_age_s = 604800",
                "[paper]",
                "missing field `max_age_s`",
            ),
        ] {
            assert!(WHOLE.contains(from), "{from}");
            let error = parse(&WHOLE.replacen(from, to, 1)).unwrap_err().to_string();
            assert!(error.contains(expected), "{expected}: {error}");
            assert!(error.contains("line "), "{error}");
        }
    }
}
