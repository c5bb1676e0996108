//! The genesis: the configuration that all members agree on before the first block, and its checks.
//!
//! The chain id is the hash of the genesis' canonical bytes. So whoever pins these 32 bytes pins
//! members, quorum policy, limits, authors, mandates and beacons. A [`Chain`] exists only for a
//! genesis that passed every check.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use cairn_proto::v1::{self, Role};

use crate::apps::health_codes::code::rules::mandate_problem;
use crate::apps::lottery::beacon;
use crate::chain::{self, Chain, NEWEST_RULES};
use crate::crypto::bls;
use crate::data::admission::MAX_SIGNATURES;
use crate::data::policy::{self, InvalidField, PolicyError, check_field, is_name, place};
use crate::edition::TRANSACTIONS;
use crate::encoding::canonical::{self, CanonicalError};
use crate::runtime::signers;

/// The largest permitted block size. Nodes keep several blocks in memory.
const MAX_BLOCK_BYTES: u32 = 16 << 20;
/// The largest permitted entry size. An answer with such an entry and its proof stays below gRPC's
/// default limit of 4 MiB.
pub const MAX_ENTRY_BYTES: u32 = 3 << 20;
/// The largest genesis, limited for the same reason. It has space for about seven thousand authors.
pub const MAX_GENESIS_BYTES: usize = 3 << 20;
/// The most beacons of one ledger. Every program that reads the genesis checks each beacon's key.
const MAX_BEACONS: usize = 16;
/// The smallest permitted entry size: envelope, signatures and a small body fit.
const MIN_ENTRY_BYTES: u32 = 4 << 10;

/// Why a genesis is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum GenesisError {
    /// The bytes are no canonical `Genesis`.
    #[error("the genesis is not canonical: {0}; the file is damaged, or is no genesis")]
    NotCanonical(#[from] CanonicalError),
    /// The genesis is too large for an answer of a node.
    #[error("the genesis has {0} bytes, and {MAX_GENESIS_BYTES} are the most: list fewer authors")]
    TooLarge(usize),
    /// The genesis needs a newer version of this program, or names no rules version (0).
    #[error(
        "the genesis requires rules version {0}, but this binary supports 1 to {NEWEST_RULES}: {advice}",
        advice = if *.0 == 0 { "set rules_version to one of these" } else { "upgrade it" }
    )]
    RulesVersion(u32),
    /// A field has an invalid value.
    #[error("the genesis' {place}: {problem}")]
    Field {
        /// The name of the field.
        place: String,
        /// What is wrong with it.
        problem: &'static str,
    },
    /// The policy cannot be satisfied, or is unsafe.
    #[error(transparent)]
    Policy(#[from] PolicyError),
}

impl From<InvalidField> for GenesisError {
    fn from(InvalidField { place, problem }: InvalidField) -> GenesisError {
        GenesisError::Field { place, problem }
    }
}

impl Chain {
    /// Reads and checks a genesis in canonical bytes.
    pub fn from_bytes(bytes: &[u8]) -> Result<Chain, GenesisError> {
        if bytes.len() > MAX_GENESIS_BYTES {
            return Err(GenesisError::TooLarge(bytes.len()));
        }
        let genesis: v1::Genesis = canonical::decode(bytes)?;
        if !(1..=NEWEST_RULES).contains(&genesis.rules_version) {
            return Err(GenesisError::RulesVersion(genesis.rules_version));
        }
        check_field(
            is_name(&genesis.name) && genesis.created_at_ms > 0,
            || "name or created_at_ms".to_owned(),
            "must be set",
        )?;
        let members = check_members(&genesis)?;
        let limits = check_limits(&genesis)?;
        check_authors(&genesis)?;
        check_mandates(&genesis)?;
        check_mandate_policy(&genesis)?;
        check_beacons(&genesis.beacons)?;
        Ok(Chain {
            id: chain::id_of(bytes),
            bytes: Bytes::copy_from_slice(bytes),
            members,
            limits,
            keys: Arc::default(),
            genesis,
        })
    }
}

fn check_members(genesis: &v1::Genesis) -> Result<v1::MemberSet, GenesisError> {
    let set = genesis.members.clone().unwrap_or_default();
    check_field(set.epoch == 0, || "members.epoch".to_owned(), "must be 0")?;
    policy::check_fields(&set)?;
    for member in &set.members {
        // A governance key must belong to a registered author with the name of the member.
        let registered = genesis.authors.iter().any(|author| {
            author.public_key == member.office_key && author.name == member.institution
        });
        check_field(
            member.office_key.is_empty() || registered,
            || place(member, "office_key"),
            "is no registered author's with the name of the institution",
        )?;
    }
    policy::check(&set)?;
    Ok(set)
}

fn check_limits(genesis: &v1::Genesis) -> Result<v1::Limits, GenesisError> {
    let limits = genesis.limits.unwrap_or_default();
    let at = |field: &str| {
        let place = format!("limits.{field}");
        move || place
    };
    check_field(
        (MIN_ENTRY_BYTES..=MAX_ENTRY_BYTES).contains(&limits.max_entry_bytes),
        at("max_entry_bytes"),
        "must be from 4 KiB to 3 MiB",
    )?;
    check_field(
        (limits.max_entry_bytes..=MAX_BLOCK_BYTES).contains(&limits.max_block_bytes),
        at("max_block_bytes"),
        "must be at least max_entry_bytes and at most 16 MiB",
    )?;
    check_field(
        limits.max_block_entries > 0,
        at("max_block_entries"),
        "must be set",
    )?;
    check_field(
        limits.max_entry_lifetime_ms > 0,
        at("max_entry_lifetime_ms"),
        "must be set",
    )?;
    check_field(
        limits.checkpoint_every_blocks > 0 && limits.checkpoint_every_ms > 0,
        at("checkpoint_every_blocks and limits.checkpoint_every_ms"),
        "must be set",
    )?;
    Ok(limits)
}

fn check_authors(genesis: &v1::Genesis) -> Result<(), InvalidField> {
    let authors = &genesis.authors;
    // Contributors of lotteries are identified by name, so each seed key must have exactly one.
    let members = genesis.members.iter().flat_map(|set| &set.members);
    let mut seed_keys: BTreeSet<&Bytes> = members.map(|member| &member.seed_key).collect();
    for author in authors {
        let at = |field: &str| format!("author {}: {field}", author.name);
        if let Some((field, problem)) = signers::problem(author) {
            check_field(false, || at(field), problem)?;
        }
        check_field(
            bls::is_absent_or_proven(&author.seed_key, &author.seed_key_proof),
            || at("seed_key"),
            "is no BLS key with a proof of possession",
        )?;
        check_field(
            author.seed_key.is_empty() || seed_keys.insert(&author.seed_key),
            || at("seed_key"),
            "is a member's or another author's too",
        )?;
        if !author.approver.is_empty() {
            check_field(
                TRANSACTIONS.is_in(genesis.rules_version),
                || at("approver"),
                "needs edition 10 of the rules",
            )?;
            let is_registered = authors
                .binary_search_by_key(&&author.approver, |other| &other.public_key)
                .is_ok();
            check_field(
                is_registered && author.approver != author.public_key,
                || at("approver"),
                "must be the key of another author in the genesis",
            )?;
        }
    }
    check_field(
        authors.is_sorted_by(|a, b| a.public_key < b.public_key),
        || "authors".to_owned(),
        "must ascend by public_key, each once",
    )
}

fn check_mandates(genesis: &v1::Genesis) -> Result<(), InvalidField> {
    let mandates = &genesis.mandates;
    for mandate in mandates {
        let at = |field: &str| format!("mandate for {}: {field}", mandate.region);
        let role_of = |key: &[u8]| {
            let mut authors = genesis.authors.iter();
            authors.find(|a| a.public_key == key).map(|a| a.role())
        };
        check_field(
            role_of(&mandate.authority) == Some(Role::Authority),
            || at("authority"),
            "is no author with the role authority",
        )?;
        if let Some((field, problem)) = mandate_problem(mandate) {
            check_field(false, || at(field), problem)?;
        }
    }
    check_field(
        mandates.is_sorted_by(|a, b| (&a.authority, &a.region) < (&b.authority, &b.region)),
        || "mandates".to_owned(),
        "must ascend by authority and region",
    )
}

fn check_mandate_policy(genesis: &v1::Genesis) -> Result<(), InvalidField> {
    let Some(policy) = &genesis.mandate_policy else {
        return Ok(());
    };
    let granters = &policy.granters;
    let may_grant = |key: &Bytes| {
        let author = genesis.authors.iter().find(|a| a.public_key == key);
        author.is_some_and(|author| author.role() != Role::Authority)
    };
    check_field(
        (1..=MAX_SIGNATURES).contains(&granters.len())
            && granters.is_sorted_by(|a, b| a < b)
            && granters.iter().all(may_grant),
        || "mandate_policy.granters".to_owned(),
        "must ascend and be authors of another role than authority",
    )?;
    check_field(
        (1..=granters.len() as u64).contains(&u64::from(policy.required)),
        || "mandate_policy.required".to_owned(),
        "must be from 1 to the number of granters",
    )
}

fn check_beacons(beacons: &[v1::BeaconChain]) -> Result<(), InvalidField> {
    for beacon in beacons {
        if let Some((field, problem)) = beacon::problem(beacon) {
            check_field(false, || format!("beacon {}: {field}", beacon.id), problem)?;
        }
    }
    let ids: BTreeSet<&str> = beacons.iter().map(|beacon| &beacon.id[..]).collect();
    check_field(
        beacons.len() <= MAX_BEACONS
            && beacons.is_sorted_by(|a, b| a.public_key < b.public_key)
            && ids.len() == beacons.len(),
        || "beacons".to_owned(),
        "must be at most 16 and ascend by public_key, each key and each id once",
    )
}

#[cfg(test)]
mod tests;
