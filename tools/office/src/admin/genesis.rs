//! Creates a genesis from a plan that people write, from cards, or from both.
//!
//! An unknown key of a plan is an error, and keys are checked for their format. Lists are sorted as
//! the format requires, so their order in the plan does not matter. `cairn_ledger::genesis` decides
//! whether the genesis is valid, and only a valid one is written.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::{file, system};
use cairn_ledger::chain::{Chain, NEWEST_RULES};
use cairn_ledger::code::DAY_MS;
use cairn_ledger::lottery::beacon;
use cairn_ledger::{address, canonical, policy};
use cairn_proto::v1;
use serde::{Deserialize, Serialize};

use crate::files::toml_file::{self, hex_bytes, hex_list};
use crate::keys::card::{self, Member, MemberRole};

/// What a genesis is created from.
#[derive(Debug, Clone, Default)]
pub struct Sources {
    /// The plan, as TOML.
    pub plan: Option<PathBuf>,
    /// The ledger's name, if there is no plan.
    pub name: String,
    /// Cards of members. They are numbered in this order, after those in the plan.
    pub cards: Vec<PathBuf>,
}

/// Creates a genesis in a new file. An existing one is never replaced, because data folders and
/// pinned chain ids depend on it.
pub fn create(from: Sources, out: &Path) -> Result<Chain, Failure> {
    create_adjusted(from, out, |_| Ok(()))
}

/// Like [`create`], with the members' offices as the granters. As many of them must sign as the quorum policy
/// requires members.
pub fn create_with_office_granters(from: Sources, out: &Path) -> Result<Chain, Failure> {
    create_adjusted(from, out, Plan::make_offices_granters)
}

fn create_adjusted(
    from: Sources,
    out: &Path,
    adjust: fn(&mut Plan) -> Result<(), String>,
) -> Result<Chain, Failure> {
    let whose = match &from.plan {
        Some(plan) => plan.display().to_string(),
        None => "the cards".to_owned(),
    };
    let failed = |problem: String| Failure::Failed(format!("{whose}: {problem}"));
    let mut plan = match &from.plan {
        Some(path) => toml_file::read(path)?,
        None => Plan {
            name: from.name,
            ..Plan::default()
        },
    };
    for card in &from.cards {
        plan.add_card(card)?;
    }
    adjust(&mut plan).map_err(failed)?;
    let bytes = canonical::encode(&plan.genesis().map_err(failed)?);
    let chain = Chain::from_bytes(&bytes).map_err(|error| failed(error.to_string()))?;
    address::check_members(&chain.members.members, &[])
        .map_err(|error| failed(error.to_string()))?;
    file::create(out, &bytes).map_err(|error| {
        let out = out.display();
        Failure::Failed(match error.kind() {
            ErrorKind::AlreadyExists => {
                format!("{out} exists already; choose another file, or remove it first")
            }
            _ => format!("cannot write {out}: {error}"),
        })
    })?;
    Ok(chain)
}

/// A genesis configuration.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Plan {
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
    mandate: Vec<Mandate>,
    mandate_policy: Option<MandatePolicy>,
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
    /// Certificates follow each other within a second.
    fn default() -> Limits {
        Limits {
            max_entry_bytes: 1 << 20,
            max_block_entries: 4096,
            max_block_bytes: 4 << 20,
            max_entry_lifetime_ms: DAY_MS,
            checkpoint_every_blocks: 64,
            checkpoint_every_ms: 1000,
        }
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Author {
    #[serde(deserialize_with = "hex_bytes")]
    public_key: Bytes,
    name: String,
    role: AuthorRole,
    #[serde(default, deserialize_with = "hex_bytes")]
    seed_key: Bytes,
    #[serde(default, deserialize_with = "hex_bytes")]
    seed_key_proof: Bytes,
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

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Mandate {
    #[serde(deserialize_with = "hex_bytes")]
    authority: Bytes,
    region: String,
    reasons: Vec<String>,
    statuses: Vec<Status>,
    max_duration_days: u64,
    approver_role: Option<AuthorRole>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct MandatePolicy {
    #[serde(deserialize_with = "hex_list")]
    granters: Vec<Bytes>,
    required: u32,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum AuthorRole {
    Notary,
    Government,
    Institute,
    Organiser,
    Registrar,
    Authority,
    Health,
    #[serde(rename = "point-of-sale")]
    PointOfSale,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Status {
    Green,
    Yellow,
    Red,
}

impl Plan {
    /// Adds the institution of a card as a member, with the next free number. Its governance key also
    /// becomes an author.
    fn add_card(&mut self, path: &Path) -> Result<(), Failure> {
        let mut member = card::read(path)?;
        let highest = self.member.iter().map(|member| member.raft_id).max();
        member.raft_id = highest.unwrap_or(0) + 1;
        let office = &member.office_key;
        let is_listed = self
            .author
            .iter()
            .any(|author| author.public_key == *office);
        if !office.is_empty() && !is_listed {
            self.author.push(Author {
                public_key: office.clone(),
                name: member.institution.clone(),
                role: AuthorRole::of(member.role),
                seed_key: Bytes::new(),
                seed_key_proof: Bytes::new(),
            });
        }
        self.member.push(member);
        Ok(())
    }

    fn make_offices_granters(&mut self) -> Result<(), String> {
        if self.mandate_policy.is_some() {
            let conflict =
                "[mandate_policy] names the granters: remove it, or leave out --office-granters";
            return Err(conflict.to_owned());
        }
        let office = |member: &Member| match member.office_key.is_empty() {
            true => Err(format!(
                "{} has no office_key, so its office cannot be a granter: add that key",
                member.institution
            )),
            false => Ok(member.office_key.clone()),
        };
        self.mandate_policy = Some(MandatePolicy {
            granters: self.member.iter().map(office).collect::<Result<_, _>>()?,
            required: self.policy.threshold(self.member.len()),
        });
        Ok(())
    }

    /// Converts the plan to a genesis.
    fn genesis(self) -> Result<v1::Genesis, String> {
        let mut beacons = public_beacons(self.beacons)?;
        for private in self.private_beacon {
            beacons.push(private.format()?);
        }
        beacons.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        let mut authors: Vec<_> = self.author.into_iter().map(Author::format).collect();
        authors.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        let mut mandates: Vec<_> = self.mandate.into_iter().map(Mandate::format).collect();
        mandates.sort_by(|a, b| (&a.authority, &a.region).cmp(&(&b.authority, &b.region)));
        let mut members: Vec<_> = self.member.into_iter().map(Member::format).collect();
        members.sort_by_key(|member| member.raft_id);
        Ok(v1::Genesis {
            name: self.name,
            created_at_ms: self.created_at_ms.unwrap_or_else(system::now_ms),
            rules_version: self.rules_version.unwrap_or(NEWEST_RULES),
            members: Some(v1::MemberSet {
                epoch: 0,
                policy: Some(self.policy.format(members.len())),
                members,
            }),
            limits: Some(self.limits.format()),
            authors,
            mandates,
            mandate_policy: self.mandate_policy.map(MandatePolicy::format),
            beacons,
        })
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
                "private_beacon {}: the network's scheme is {}, and lotteries can use only networks with {}; write \
                 as scheme what the network's chain info has as schemeID",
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
    fn threshold(&self, members: usize) -> u32 {
        self.threshold
            .unwrap_or_else(|| policy::default_threshold(members))
    }

    fn format(self, members: usize) -> v1::QuorumPolicy {
        v1::QuorumPolicy {
            threshold: self.threshold(members),
            min_roles: self.min_roles.unwrap_or(2),
            detect_only: self.detect_only,
        }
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

impl Author {
    fn format(self) -> v1::Author {
        v1::Author {
            public_key: self.public_key,
            name: self.name,
            role: self.role.format().into(),
            seed_key: self.seed_key,
            seed_key_proof: self.seed_key_proof,
        }
    }
}

impl AuthorRole {
    fn of(role: MemberRole) -> AuthorRole {
        match role {
            MemberRole::Notary => AuthorRole::Notary,
            MemberRole::Government => AuthorRole::Government,
            MemberRole::Institute => AuthorRole::Institute,
        }
    }

    fn format(self) -> v1::Role {
        match self {
            AuthorRole::Notary => v1::Role::Notary,
            AuthorRole::Government => v1::Role::Government,
            AuthorRole::Institute => v1::Role::Institute,
            AuthorRole::Organiser => v1::Role::Organiser,
            AuthorRole::Registrar => v1::Role::Registrar,
            AuthorRole::Authority => v1::Role::Authority,
            AuthorRole::Health => v1::Role::Health,
            AuthorRole::PointOfSale => v1::Role::PointOfSale,
        }
    }
}

impl MandatePolicy {
    fn format(mut self) -> v1::MandatePolicy {
        self.granters.sort();
        v1::MandatePolicy {
            granters: self.granters,
            required: self.required,
        }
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
    fn format(mut self) -> v1::Mandate {
        self.reasons.sort();
        v1::Mandate {
            authority: self.authority,
            region: self.region,
            reasons: self.reasons,
            statuses: ascending(self.statuses),
            max_duration_ms: self.max_duration_days.saturating_mul(DAY_MS),
            approver_role: self.approver_role.map_or(0, |role| role.format().into()),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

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
        authority = "aa"
        region = "r"
        reasons = ["z", "a"]
        statuses = ["red", "green"]
        max_duration_days = 2
        approver_role = "health"
    "#;

    #[test]
    fn the_offices_become_granters_only_if_the_plan_names_none_and_each_has_a_key() {
        let plan = |office_keys: [&str; 3], more: &str| {
            let member = |(number, key)| {
                format!(
                    "[[member]]\nraft_id = {number}\ninstitution = 'M{number}'\nrole = 'notary'\ncosign_key = 'aa'\n\
                     peer_id = '12D3KooWGReDV4pXAcGpKu3QUMzA9QtEByfBwQYKCG6fjVgDnyHf'\nseed_key = 'aa'\n\
                     seed_key_proof = 'aa'\noffice_key = '{key}'\n"
                )
            };
            let members: String = (1..).zip(office_keys).map(member).collect();
            let mut plan: Plan = toml::from_str(&format!("name = 't'\n{members}{more}")).unwrap();
            plan.make_offices_granters()?;
            Ok::<_, String>(plan.genesis()?.mandate_policy.unwrap())
        };
        let keys = ["03", "01", "02"];
        let granted = plan(keys, "").unwrap();
        assert_eq!(granted.granters, [&[1_u8][..], &[2], &[3]]);
        assert_eq!(granted.required, 3);
        assert_eq!(plan(keys, "[policy]\nthreshold = 2").unwrap().required, 2);
        let own = plan(keys, "[mandate_policy]\ngranters = ['01']\nrequired = 1");
        assert!(own.unwrap_err().contains("[mandate_policy]"));
        let without = plan(["01", "", "03"], "").unwrap_err();
        assert!(without.contains("M2 has no office_key"), "{without}");
    }

    #[test]
    fn lists_are_sorted_and_what_is_left_out_has_defaults() {
        let genesis = toml::from_str::<Plan>(PLAN).unwrap().genesis().unwrap();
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
    fn a_public_beacon_is_named_and_every_other_one_is_private() {
        let plan = |beacons: &str| {
            let plan = PLAN.replacen("[limits]", &format!("{beacons}\n[limits]"), 1);
            toml::from_str::<Plan>(&plan).unwrap().genesis()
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
            assert!(toml::from_str::<Plan>(&plan).is_err(), "{from} as {to}");
        }
    }
}
