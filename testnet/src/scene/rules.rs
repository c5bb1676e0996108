//! A lottery's rules, as `cairn lottery open` reads them.
//!
//! Parties and contributors are institutions of the cluster. A scenario changes only the rules that
//! it tests.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use serde::Serialize;

use crate::harness::cairn::Cairn;
use crate::harness::clock::period_ms;
use crate::harness::genesis::BEACON;
use crate::harness::institutions::Role;
use crate::harness::keys::{self, PublicKey};
use crate::harness::layout::Layout;
use crate::harness::plan::ClusterPlan;

/// How long institutions may contribute. Their commands take a fraction of a second each.
const CONTRIBUTION_WINDOW_MS: u64 = 4_000;
/// From the close to the beacon's round. Half of it is the time to certify the close in.
pub(super) const BEACON_MARGIN_MS: u64 = 6_000;

/// The rules of a lottery.
#[derive(Debug, Serialize)]
pub struct LotteryRules {
    pub title: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub beacon: Option<&'static str>,
    pub rows_per_batch: u32,
    pub max_rows: u32,
    pub with_dice: bool,
    pub closed: bool,
    pub full_ranking: bool,
    pub contribution_window_ms: u64,
    pub beacon_margin_ms: u64,
    pub objection_window_ms: u64,
    pub redemption_window_ms: u64,
    /// Whom winners ask about their prizes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contact: Option<&'static str>,
    pub order_of_choice: bool,
    pub representatives: u32,
    pub notice_ms: u64,
    pub test_draw: bool,
    /// The name of the list of flats, in the folder of the rules.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub units_file: Option<&'static str>,
    pub identity_rule: String,
    pub notary: String,
    pub registrar: String,
    pub institute: String,
    pub registrar_tag_key_commitment: String,
    pub notary_tag_key_commitment: String,
    pub tier: Vec<TierRules>,
    pub contributor: Vec<ContributorRules>,
}

#[derive(Debug, Serialize)]
pub struct TierRules {
    pub name: String,
    pub quota: u32,
    pub waiting_list: u32,
    /// The name of the later tier that rows enter if they are not drawn, or `false`. The last tier needs neither.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub then: Option<toml::Value>,
}

#[derive(Debug, Serialize)]
pub struct ContributorRules {
    pub institution: String,
    pub seed_key: String,
}

impl LotteryRules {
    /// Dice, all institutions' contributions and the testnet's own beacon; one tier, for `winners` of
    /// `applicants`.
    pub fn of(offices: Offices, title: &str, applicants: u32, winners: u32) -> LotteryRules {
        LotteryRules {
            title: title.to_owned(),
            beacon: Some(BEACON),
            rows_per_batch: 1_000,
            max_rows: applicants,
            with_dice: true,
            closed: false,
            full_ranking: false,
            contribution_window_ms: period_ms(CONTRIBUTION_WINDOW_MS),
            beacon_margin_ms: period_ms(BEACON_MARGIN_MS),
            objection_window_ms: 0,
            redemption_window_ms: 0,
            contact: None,
            order_of_choice: false,
            representatives: 0,
            notice_ms: 0,
            test_draw: false,
            units_file: None,
            identity_rule: "resident-id".to_owned(),
            notary: offices.notary.public_key,
            registrar: offices.registrar.public_key,
            institute: offices.institute.public_key,
            registrar_tag_key_commitment: offices.registrar_tag.commitment,
            notary_tag_key_commitment: offices.notary_tag.commitment,
            tier: vec![TierRules {
                name: "everybody".to_owned(),
                quota: winners,
                waiting_list: 0,
                then: None,
            }],
            contributor: offices.contributors,
        }
    }

    /// All must contribute, and no beacon completes the seed.
    pub fn without_beacon(self) -> LotteryRules {
        LotteryRules {
            closed: true,
            beacon_margin_ms: 0,
            beacon: None,
            ..self
        }
    }

    pub fn write(&self, path: &Path) -> anyhow::Result<()> {
        std::fs::write(path, toml::to_string(self)?)
            .with_context(|| format!("cannot write {}", path.display()))
    }
}

/// The offices and keys that a lottery names.
#[derive(Debug)]
pub struct Offices {
    pub notary: PublicKey,
    pub registrar: PublicKey,
    pub institute: PublicKey,
    pub registrar_tag: PublicKey,
    pub notary_tag: PublicKey,
    pub contributors: Vec<ContributorRules>,
}

impl Offices {
    /// Reads them from their key files.
    pub async fn load(
        layout: &Layout,
        cairn: &Cairn,
        plan: &ClusterPlan,
    ) -> anyhow::Result<Offices> {
        let show = async |path: PathBuf| keys::show(cairn, &path).await;
        let mut contributors = Vec::new();
        for node in &plan.nodes {
            let key = show(layout.seed_key(node.raft_id)).await?;
            contributors.push(ContributorRules {
                institution: node.institution.clone(),
                seed_key: key.public_key,
            });
        }
        let notary = plan.first(Role::Notary)?.raft_id;
        let institute = plan.first(Role::Institute)?.raft_id;
        let offices = Offices {
            notary: show(layout.author_key(notary)).await?,
            registrar: show(layout.key("registrar")).await?,
            institute: show(layout.author_key(institute)).await?,
            registrar_tag: show(layout.key("registrar-tag")).await?,
            notary_tag: show(layout.key("notary-tag")).await?,
            contributors,
        };
        if offices.notary_tag.commitment.is_empty() {
            bail!("cairn key show gave no commitment for a tag key");
        }
        Ok(offices)
    }
}
