//! The plan of a genesis, as people write it.
//!
//! An unknown key is an error, and keys are checked for their format. Lists are sorted as the format requires, so
//! their order in the plan does not matter.

use bytes::Bytes;
use cairn_client::json::words::role_word;
use cairn_client::system;
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::apps::lottery::beacon;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::data::policy;
use cairn_proto::v1::{self, Role};
use serde::{Deserialize, Serialize};

use super::or_none::OrNone;
use crate::card::{Author, AuthorRole, Contents, Member};
use crate::members::losses;
use crate::toml_file::hex_bytes;

/// A genesis configuration.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Plan {
    name: String,
    created_at_ms: Option<u64>,
    rules_version: Option<u32>,
    #[serde(default)]
    policy: Policy,
    #[serde(default)]
    limits: Limits,
    #[serde(default)]
    member: Vec<Member>,
    #[serde(default)]
    author: Vec<Author>,
    #[serde(default)]
    approval: Vec<Approval>,
    #[serde(default)]
    mandate: Vec<Mandate>,
    mandate_policy: Option<OrNone<MandatePolicy>>,
    beacons: Option<Vec<String>>,
    #[serde(default)]
    private_beacon: Vec<PrivateBeacon>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Policy {
    threshold: Option<u32>,
    min_roles: Option<u32>,
    #[serde(default)]
    detect_only: bool,
}

/// A ledger's limits, in the spelling of plans.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Limits {
    /// The largest entry.
    pub max_entry_bytes: u32,
    /// The most entries in a block.
    pub max_block_entries: u32,
    /// The largest block.
    pub max_block_bytes: u32,
    /// Time in which an entry has to be recorded.
    pub max_entry_lifetime_ms: u64,
    /// The most blocks from one checkpoint to the next.
    pub checkpoint_every_blocks: u32,
    /// The longest time from one checkpoint to the next.
    pub checkpoint_every_ms: u64,
}

impl Default for Limits {
    /// An entry has space for four roster chunks of 4,096 rows, and a block for four such entries.
    /// Certificates follow each other within a second. A draft gets at most half of the lifetime, and four days
    /// outlast a long weekend.
    fn default() -> Limits {
        Limits {
            max_entry_bytes: 1 << 20,
            max_block_entries: 4096,
            max_block_bytes: 4 << 20,
            max_entry_lifetime_ms: 8 * DAY_MS,
            checkpoint_every_blocks: 64,
            checkpoint_every_ms: 1000,
        }
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct PrivateBeacon {
    id: String,
    #[serde(deserialize_with = "hex_bytes")]
    public_key: Bytes,
    genesis_time_s: u64,
    period_s: u32,
    #[serde(default, deserialize_with = "hex_bytes")]
    group_hash: Bytes,
    /// Of a drand network. Neither its key nor its chain hash shows the scheme.
    scheme: Option<String>,
}

/// An author's approver. It is a table of its own, so that it also serves the authors on cards, which cannot choose one.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Approval {
    author: NamedAuthor,
    approver: NamedAuthor,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Mandate {
    authority: NamedAuthor,
    region: String,
    reasons: Vec<String>,
    statuses: Vec<Status>,
    max_duration_days: Option<OrNone<u64>>,
    approver_role: Option<OrNone<AuthorRole>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct MandatePolicy {
    granters: Vec<NamedAuthor>,
    required: u32,
}

/// An author of the plan or of a card.
#[derive(Debug, Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "expected an author's public key, its institution's name, or { institution = \"…\", role = \"…\" } with \
                 a role such as organiser"
)]
enum NamedAuthor {
    KeyOrName(String),
    WithRole {
        institution: String,
        role: AuthorRole,
    },
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Status {
    Green,
    Yellow,
    Red,
}

impl Plan {
    pub(super) fn named(name: String) -> Plan {
        Plan {
            name,
            ..Plan::default()
        }
    }

    /// Converts the plan to a genesis. The institutions of the `cards` get the next free numbers. A `threshold`
    /// overrides that of the plan.
    pub(super) fn genesis(
        self,
        cards: Vec<Contents>,
        threshold: Option<u32>,
    ) -> Result<v1::Genesis, String> {
        let mut members: Vec<_> = self.member.into_iter().map(Member::format).collect();
        members.sort_by_key(|member| member.raft_id);
        let mut authors: Vec<_> = self.author.into_iter().map(Author::format).collect();
        for card in cards {
            let is_new =
                |office: &v1::Author| authors.iter().all(|it| it.public_key != office.public_key);
            authors.extend(card.office().filter(is_new));
            authors.extend(card.authors);
            let raft_id = members.last().map_or(0, |member| member.raft_id) + 1;
            members.push(v1::Member {
                raft_id,
                ..card.member
            });
        }
        authors.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        for approval in &self.approval {
            approval
                .apply(&mut authors)
                .map_err(|problem| format!("approval: {problem}"))?;
        }
        let policy = self.policy.format(&members, threshold)?;
        let mut mandate_policy = match self.mandate_policy {
            None => Some(office_granters(&members, &authors, policy.threshold)?),
            Some(OrNone(Some(listed))) => Some(listed.format(&authors)?),
            Some(OrNone(None)) => None,
        };
        if let Some(listed) = &mut mandate_policy {
            listed.granters.sort();
        }
        let mandates = self.mandate.into_iter().map(|it| it.format(&authors));
        let mut mandates = mandates.collect::<Result<Vec<_>, _>>()?;
        mandates.sort_by(|a, b| (&a.authority, &a.region).cmp(&(&b.authority, &b.region)));
        let mut beacons = public_beacons(self.beacons)?;
        for private in self.private_beacon {
            beacons.push(private.format()?);
        }
        beacons.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        Ok(v1::Genesis {
            name: self.name,
            created_at_ms: self.created_at_ms.unwrap_or_else(system::now_ms),
            rules_version: self.rules_version.unwrap_or(NEWEST_RULES),
            members: Some(v1::MemberSet {
                epoch: 0,
                policy: Some(policy),
                members,
            }),
            limits: Some(self.limits.format()),
            authors,
            mandates,
            mandate_policy,
            beacons,
        })
    }
}

/// The default granters. With these, the granters follow later changes of members.
fn office_granters(
    members: &[v1::Member],
    authors: &[v1::Author],
    required: u32,
) -> Result<v1::MandatePolicy, String> {
    let office = |member: &v1::Member| {
        let is_authority = |author: &v1::Author| {
            author.public_key == member.office_key && author.role() == Role::Authority
        };
        let obstacle = if member.office_key.is_empty() {
            "has no office_key"
        } else if authors.iter().any(is_authority) {
            "has an office_key with the role authority"
        } else {
            return Ok(member.office_key.clone());
        };
        Err(format!(
            "{} {obstacle}, so the members' offices cannot be the granters. Give that member a suitable office_key, or \
             list the granters under [mandate_policy]. For a ledger that can never grant a mandate or erase a body, \
             write mandate_policy = \"none\" at the top of the plan",
            member.institution
        ))
    };
    let granters = members.iter().map(office).collect::<Result<_, _>>()?;
    Ok(v1::MandatePolicy { granters, required })
}

impl Approval {
    fn apply(&self, authors: &mut [v1::Author]) -> Result<(), String> {
        let key = self.author.key(authors, |_| true)?;
        let approver = self.approver.key(authors, |_| true)?;
        let author = authors.iter_mut().find(|author| author.public_key == key);
        let author =
            author.ok_or_else(|| format!("no author has the key {}", hex::encode(&key)))?;
        if !author.approver.is_empty() {
            return Err(format!(
                "\"{}\" is listed twice, and an author has only one approver",
                author.name
            ));
        }
        author.approver = approver;
        Ok(())
    }
}

impl NamedAuthor {
    /// The author's key. A name without a role stands for the only author of that name whose role `fits`.
    fn key(&self, authors: &[v1::Author], fits: fn(Role) -> bool) -> Result<Bytes, String> {
        let (name, role) = match self {
            NamedAuthor::KeyOrName(text) => match hex::decode(text) {
                Ok(key) if key.len() == 32 => return Ok(key.into()),
                _ => (text, None),
            },
            NamedAuthor::WithRole { institution, role } => (institution, Some(role.format())),
        };
        let is_meant = |author: &&v1::Author| {
            author.name == *name && role.map_or(fits(author.role()), |it| it == author.role())
        };
        let meant: Vec<&v1::Author> = authors.iter().filter(is_meant).collect();
        let label = |it: &v1::Author| format!("{} ({})", it.name, role_word(it.role()));
        let possible = authors.iter().filter(|it| fits(it.role()));
        match &meant[..] {
            [only] => Ok(only.public_key.clone()),
            [] => Err(format!(
                "no author \"{name}\" has a suitable role. A member's card can list further authors. \
                 Suitable authors: [{}]",
                Vec::from_iter(possible.map(label)).join(", ")
            )),
            _ => Err(format!(
                "\"{name}\" can mean {}: write {{ institution = \"{name}\", role = \"…\" }}, or the public key",
                Vec::from_iter(meant.into_iter().map(label)).join(" or ")
            )),
        }
    }
}

/// The public beacons with these ids. All known ones if the plan lists none.
fn public_beacons(named: Option<Vec<String>>) -> Result<Vec<v1::BeaconChain>, String> {
    let all = beacon::public();
    let Some(named) = named else {
        return Ok(all.into());
    };
    let find = |id: &String| {
        let found = all.iter().find(|beacon| beacon.id == *id).cloned();
        let known: Vec<&str> = all.iter().map(|beacon| &beacon.id[..]).collect();
        found.ok_or_else(|| {
            format!(
                "beacons: no public beacon \"{id}\" is known, only {}; list other beacons under \
                 [[private_beacon]]",
                known.join(", ")
            )
        })
    };
    named.iter().map(find).collect()
}

impl PrivateBeacon {
    /// Rejects networks whose rounds no lottery could use: a genesis cannot be corrected later.
    fn format(self) -> Result<v1::BeaconChain, String> {
        let scheme = self.scheme.as_deref();
        let is_network = !self.group_hash.is_empty() || scheme.is_some();
        if is_network && scheme != Some(beacon::SCHEME) {
            return Err(format!(
                "private_beacon {}: the network's scheme is {}, and lotteries can use only networks with {}; set \
                 scheme to the schemeID in the network's chain info",
                self.id,
                scheme.unwrap_or("missing"),
                beacon::SCHEME
            ));
        }
        Ok(v1::BeaconChain {
            public_key: self.public_key,
            genesis_time_s: self.genesis_time_s,
            period_s: self.period_s,
            group_hash: self.group_hash,
            id: self.id,
            private: true,
        })
    }
}

impl Policy {
    fn format(
        self,
        members: &[v1::Member],
        threshold: Option<u32>,
    ) -> Result<v1::QuorumPolicy, String> {
        let stated = threshold.or(self.threshold);
        let policy = v1::QuorumPolicy {
            threshold: stated.unwrap_or_else(|| policy::default_threshold(members.len())),
            min_roles: self.min_roles.unwrap_or(2),
            detect_only: self.detect_only,
        };
        if stated.is_none() {
            let set = v1::MemberSet {
                epoch: 0,
                policy: Some(policy),
                members: members.to_vec(),
            };
            losses::check_default_threshold(&set, None).map_err(|error| error.to_string())?;
        }
        Ok(policy)
    }
}

impl Limits {
    /// The limits of a genesis.
    pub fn of(limits: &v1::Limits) -> Limits {
        Limits {
            max_entry_bytes: limits.max_entry_bytes,
            max_block_entries: limits.max_block_entries,
            max_block_bytes: limits.max_block_bytes,
            max_entry_lifetime_ms: limits.max_entry_lifetime_ms,
            checkpoint_every_blocks: limits.checkpoint_every_blocks,
            checkpoint_every_ms: limits.checkpoint_every_ms,
        }
    }

    fn format(self) -> v1::Limits {
        v1::Limits {
            max_entry_bytes: self.max_entry_bytes,
            max_block_entries: self.max_block_entries,
            max_block_bytes: self.max_block_bytes,
            max_entry_lifetime_ms: self.max_entry_lifetime_ms,
            checkpoint_every_blocks: self.checkpoint_every_blocks,
            checkpoint_every_ms: self.checkpoint_every_ms,
        }
    }
}

impl MandatePolicy {
    fn format(self, authors: &[v1::Author]) -> Result<v1::MandatePolicy, String> {
        let key = |it: &NamedAuthor| it.key(authors, |role| role != Role::Authority);
        let granters: Result<_, _> = self.granters.iter().map(key).collect();
        Ok(v1::MandatePolicy {
            granters: granters.map_err(|problem| format!("granters: {problem}"))?,
            required: self.required,
        })
    }
}

impl Status {
    fn format(self) -> v1::CodeStatus {
        match self {
            Status::Green => v1::CodeStatus::Green,
            Status::Yellow => v1::CodeStatus::Yellow,
            Status::Red => v1::CodeStatus::Red,
        }
    }
}

/// Sorts statuses as the format requires.
fn ascending(statuses: Vec<Status>) -> Vec<i32> {
    let numbers = statuses.into_iter().map(|status| status.format().into());
    let mut numbers: Vec<i32> = numbers.collect();
    numbers.sort_unstable();
    numbers
}

impl Mandate {
    fn format(mut self, authors: &[v1::Author]) -> Result<v1::Mandate, String> {
        self.reasons.sort();
        let authority = self.authority.key(authors, |role| role == Role::Authority);
        let at = |problem| format!("mandate for {}: authority: {problem}", self.region);
        let missing = |key: &str, choices: &str| {
            format!(
                "mandate for {}: {key} is missing: write {choices}",
                self.region
            )
        };
        let OrNone(max_days) = self.max_duration_days.ok_or_else(|| {
            missing(
                "max_duration_days",
                "a number, or \"none\" if an order may hold for ever",
            )
        })?;
        let OrNone(approver_role) = self.approver_role.ok_or_else(|| {
            missing(
                "approver_role",
                "a role such as \"health\", or \"none\" if the authority may give orders alone",
            )
        })?;
        Ok(v1::Mandate {
            authority: authority.map_err(at)?,
            region: self.region,
            reasons: self.reasons,
            statuses: ascending(self.statuses),
            max_duration_ms: max_days.map_or(0, |days| days.saturating_mul(DAY_MS)),
            approver_role: approver_role.map_or(0, |role| role.format().into()),
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_files::text_file::parse_toml;

    use super::*;

    fn genesis(plan: &str) -> Result<v1::Genesis, String> {
        parse_toml::<Plan>(plan).unwrap().genesis(Vec::new(), None)
    }

    const PLAN: &str = r#"
        name = "test"
        created_at_ms = 7
        [limits]
        checkpoint_every_blocks = 9
        [[author]]
        public_key = "bb"
        name = "B"
        role = "health"
        [[author]]
        public_key = "aa"
        name = "A"
        role = "authority"
        [[mandate]]
        authority = "A"
        region = "r"
        reasons = ["z", "a"]
        statuses = ["red", "green"]
        max_duration_days = 2
        approver_role = "health"
    "#;

    #[test]
    fn the_offices_are_the_granters_unless_the_plan_lists_others() {
        let plan = |office_keys: [&str; 4], more: &str| {
            let member = |(number, key)| {
                format!(
                    "[[member]]\nraft_id = {number}\ninstitution = 'M{number}'\nrole = 'notary'\ncosign_key = 'aa'\n\
                     peer_id = '12D3KooWGReDV4pXAcGpKu3QUMzA9QtEByfBwQYKCG6fjVgDnyHf'\nseed_key = 'aa'\n\
                     seed_key_proof = 'aa'\noffice_key = '{key}'\n"
                )
            };
            let members: String = (1..).zip(office_keys).map(member).collect();
            let genesis = genesis(&format!("name = 't'\n{members}{more}"))?;
            Ok::<_, String>(genesis.mandate_policy.unwrap())
        };
        let keys = ["03", "01", "04", "02"];
        let granted = plan(keys, "").unwrap();
        assert_eq!(granted.granters, [&[1_u8][..], &[2], &[3], &[4]]);
        assert_eq!(granted.required, 3);
        assert_eq!(plan(keys, "[policy]\nthreshold = 4").unwrap().required, 4);
        let listed = format!(
            "[mandate_policy]\ngranters = ['{}']\nrequired = 1",
            "05".repeat(32)
        );
        assert_eq!(plan(keys, &listed).unwrap().granters, [&[5_u8; 32][..]]);
        let without = plan(["01", "", "03", "04"], "").unwrap_err();
        assert!(without.contains("M2 has no office_key"), "{without}");
        let authority = "[[author]]\npublic_key = '04'\nname = 'M3'\nrole = 'authority'";
        let error = plan(keys, authority).unwrap_err();
        assert!(
            error.contains("M3 has an office_key with the role authority"),
            "{error}"
        );
    }

    #[test]
    fn lists_are_sorted_and_what_is_left_out_has_defaults() {
        let genesis = genesis(PLAN).unwrap();
        let names = genesis.authors.iter().map(|author| author.name.as_str());
        assert_eq!(names.collect::<Vec<_>>(), ["A", "B"]);
        assert_eq!(genesis.mandates[0].reasons, ["a", "z"]);
        assert_eq!(genesis.mandates[0].statuses, [1, 3]);
        assert_eq!(genesis.mandates[0].max_duration_ms, 2 * DAY_MS);
        let limits = genesis.limits.unwrap();
        assert_eq!(limits.checkpoint_every_blocks, 9);
        assert_eq!(limits.checkpoint_every_ms, 1000);
        let policy = genesis.members.unwrap().policy.unwrap();
        assert_eq!((policy.min_roles, policy.detect_only), (2, false));
        assert_eq!(genesis.beacons, beacon::public());
    }

    #[test]
    fn an_author_is_named_by_its_key_its_institution_or_its_role_there() {
        let key = "cc".repeat(32);
        let granters = |named: &str| {
            let plan = format!(
                "{PLAN}[[author]]\npublic_key = '{key}'\nname = 'B'\nrole = 'point-of-sale'\n\
                 [[author]]\npublic_key = 'dd'\nname = 'A'\nrole = 'notary'\n\
                 [mandate_policy]\nrequired = 1\ngranters = [{named}]"
            );
            let genesis = genesis(&plan)?;
            assert_eq!(genesis.mandates[0].authority, [0xaa][..]);
            Ok::<_, String>(hex::encode(&genesis.mandate_policy.unwrap().granters[0]))
        };
        assert_eq!(granters(&format!("'{key}'")).unwrap(), key);
        assert_eq!(granters("'A'").unwrap(), "dd");
        let by_role = granters("{ institution = 'B', role = 'health' }");
        assert_eq!(by_role.unwrap(), "bb");
        let several = granters("'B'").unwrap_err();
        assert!(several.contains("B (health) or B (point-of-sale)"));
        for absent in ["'C'", "{ institution = 'B', role = 'notary' }"] {
            let error = granters(absent).unwrap_err();
            assert!(error.contains("A (notary)]"), "{error}");
        }
    }

    #[test]
    fn a_public_beacon_is_named_and_every_other_one_is_private() {
        let plan = |beacons: &str| {
            let plan = PLAN.replacen("[limits]", &format!("{beacons}\n[limits]"), 1);
            genesis(&plan)
        };
        assert_eq!(plan("beacons = []").unwrap().beacons, []);
        let unknown = plan("beacons = [\"fastnet\"]").unwrap_err();
        assert!(unknown.contains("only quicknet"), "{unknown}");
        let own = "beacons = []\n[[private_beacon]]\nid = \"ours\"\npublic_key = \"aa\"\n\
                   genesis_time_s = 5\nperiod_s = 3";
        let genesis = plan(own).unwrap();
        assert!(genesis.beacons[0].private);
        let network = |scheme: &str| plan(&format!("{own}\ngroup_hash = \"bb\"\n{scheme}"));
        for (scheme, named) in [
            ("", "missing"),
            ("scheme = \"bls-unchained-on-g1\"", "bls-unchained-on-g1"),
        ] {
            let error = network(scheme).unwrap_err();
            assert!(error.contains(named), "{error}");
            assert!(error.contains("only networks with bls-unchained-g1-rfc9380"));
        }
        let known = network("scheme = \"bls-unchained-g1-rfc9380\"").unwrap();
        assert!(known.beacons[0].private);
    }

    #[test]
    fn unknown_keys_and_malformed_values_are_errors() {
        for (from, to) in [
            ("created_at_ms", "created_at"),
            ("checkpoint_every_blocks", "checkpoint_every_block"),
            ("region", "regio"),
            ("\"red\"", "\"purple\""),
            ("\"health\"", "\"doctor\""),
            ("\"aa\"", "\"a\""),
        ] {
            let plan = PLAN.replacen(from, to, 1);
            assert!(parse_toml::<Plan>(&plan).is_err(), "{from} as {to}");
        }
    }
}
