//! Which institutions together could have known or chosen a lottery's result.
//!
//! Contributions are signatures, whose values nobody can choose. But whoever holds all of their keys
//! can compute them for any roster and any digits, and so the seed, unless a public beacon completes
//! it. To choose the result, they also need the institution that sets the last free input: the notary,
//! who records the digits, or without digits the registrar, who chooses the salts of the rows.

use std::fmt::{self, Display};

use cairn_proto::v1::{self, LotteryStage, SeedProfile};

use super::{beacon, close};
use crate::chain::Chain;

pub use super::rules::check_closed;

/// Returns the name of the author with an id. Authors of the genesis are known without it.
pub type NameOf<'a> = &'a dyn Fn(&[u8]) -> Option<String>;

/// What completes the seed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SeedSource {
    /// A round of a beacon that no institution of the ledger can predict.
    PublicBeacon,
    /// A round of a beacon whose key somebody holds.
    PrivateBeacon,
    /// The last contribution.
    Closed,
}

impl SeedSource {
    /// A stable name for programs.
    pub fn key(self) -> &'static str {
        match self {
            SeedSource::PublicBeacon => "public-beacon",
            SeedSource::PrivateBeacon => "private-beacon",
            SeedSource::Closed => "closed",
        }
    }
}

/// Somebody who has a part in the seed. Proofs of lotteries opened before edition 5 contain no names, so
/// they give only the tasks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Party {
    /// The institution with this name.
    Institution(String),
    /// Whoever holds the key of the private beacon. The ledger does not know who that is.
    BeaconHolder,
    /// All contributors, who may be one institution.
    Contributors,
    /// The registrar's institution.
    Registrar,
    /// The notary's institution.
    Notary,
    /// The notary's institution if the lottery has dice, and otherwise the registrar's.
    NotaryOrRegistrar,
}

impl Party {
    /// A stable name for programs.
    pub fn key(&self) -> &'static str {
        match self {
            Party::Institution(_) => "institution",
            Party::BeaconHolder => "beacon-holder",
            Party::Contributors => "contributors",
            Party::Registrar => "registrar",
            Party::Notary => "notary",
            Party::NotaryOrRegistrar => "notary-or-registrar",
        }
    }

    /// The institution's name, if it is known.
    pub fn name(&self) -> Option<&str> {
        match self {
            Party::Institution(name) => Some(name),
            _ => None,
        }
    }
}

impl Display for Party {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Party::Institution(name) => name,
            Party::BeaconHolder => "the holder of the beacon's key",
            Party::Contributors => "the contributors",
            Party::Registrar => "the registrar",
            Party::Notary => "the notary",
            Party::NotaryOrRegistrar => "the notary or the registrar",
        })
    }
}

/// Who together could have known or chosen the result of the present attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Influence {
    /// What completes the seed.
    pub source: SeedSource,
    /// Together, these can compute the result for any roster and any digits, before the freeze. Nobody
    /// can with a public beacon. With a private one, institutions that contribute later are added.
    pub could_know: Vec<Party>,
    /// Together, these can try rosters or digits until they like the result.
    pub could_choose: Vec<Party>,
}

impl Influence {
    /// For a lottery's state, whole or [in brief](super::in_brief), of any edition.
    pub(crate) fn of(chain: &Chain, lottery: &v1::LotteryState, name_of: NameOf<'_>) -> Influence {
        let no_rules = v1::LotteryOpen::default();
        let rules = lottery.rules.as_ref().unwrap_or(&no_rules);
        let source = match rules.seed_profile() {
            SeedProfile::Closed => SeedSource::Closed,
            SeedProfile::Beacon => match beacon::named(chain, &rules.beacon) {
                Some(beacon) if !beacon.private => SeedSource::PublicBeacon,
                _ => SeedSource::PrivateBeacon,
            },
        };
        let (mut could_know, chooser) = match &lottery.institutions {
            Some(names) => {
                let chooser = match rules.with_dice {
                    true => &names.notary,
                    false => &names.registrar,
                };
                let contributors = names.contributors.iter().cloned();
                let contributors = contributors.map(Party::Institution).collect();
                (contributors, Party::Institution(chooser.clone()))
            }
            None if rules.contributors.is_empty() => {
                (vec![Party::Contributors], unnamed_chooser(lottery))
            }
            None => {
                let (id, unnamed) = match rules.with_dice {
                    true => (&rules.notary, Party::Notary),
                    false => (&rules.registrar, Party::Registrar),
                };
                let mut authors = chain.genesis.authors.iter();
                let first = authors.find(|author| author.public_key == id);
                let name = name_of(id).or_else(|| first.map(|author| author.name.clone()));
                let contributors = close::in_seed(rules, lottery).into_iter();
                let contributors = contributors.map(Party::Institution).collect();
                (contributors, name.map_or(unnamed, Party::Institution))
            }
        };
        match source {
            SeedSource::PublicBeacon => could_know.clear(),
            SeedSource::PrivateBeacon => could_know.insert(0, Party::BeaconHolder),
            SeedSource::Closed => {}
        }
        let mut could_choose = could_know.clone();
        if source != SeedSource::PublicBeacon && !could_choose.contains(&chooser) {
            could_choose.push(chooser);
        }
        Influence {
            source,
            could_know,
            could_choose,
        }
    }

    /// For rules that are not on the ledger yet.
    pub fn of_rules(chain: &Chain, rules: &v1::LotteryOpen, name_of: NameOf<'_>) -> Influence {
        let lottery = v1::LotteryState {
            rules: Some(rules.clone()),
            ..Default::default()
        };
        Influence::of(chain, &lottery, name_of)
    }

    /// Whether one institution alone could have chosen the result. `None` if that depends on who the
    /// parties without a name are.
    pub fn is_one_institution(&self) -> Option<bool> {
        let all = &self.could_choose;
        let named = all.iter().filter_map(Party::name).count();
        (named > 1 || named == all.len()).then_some(named == 1)
    }
}

/// Who sets the last free input, by a state in brief from before edition 5. That of edition 4 has the
/// digits once the seed has begun.
fn unnamed_chooser(lottery: &v1::LotteryState) -> Party {
    let has_begun = lottery.contributions_close_ms > 0;
    if !lottery.dice.is_empty() || lottery.stage() == LotteryStage::Frozen {
        Party::Notary
    } else if has_begun {
        Party::Registrar
    } else {
        Party::NotaryOrRegistrar
    }
}

impl Display for Influence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some((last, others)) = self.could_choose.split_last() else {
            return f.write_str(
                "no institution could know or choose the result: a public beacon completes the seed",
            );
        };
        let others: Vec<String> = others.iter().map(Party::to_string).collect();
        match others.is_empty() {
            true => write!(f, "{last} alone")?,
            false => write!(f, "{} and {last} together", others.join(", "))?,
        }
        f.write_str(" could have chosen the result; ")?;
        f.write_str(match self.source {
            SeedSource::Closed => "the last contributor can know it first",
            _ => "the holder of the beacon's key can know it first",
        })
    }
}
