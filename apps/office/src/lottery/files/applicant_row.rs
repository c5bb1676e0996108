//! Reads one row of the list of applicants: identity, tier, tickets and holder key.

use std::borrow::Cow;
use std::collections::BTreeMap;

use cairn_client::language::Bilingual;
use cairn_ledger::apps::lottery::identity::IdentityRule;
use cairn_ledger::apps::lottery::roster::MAX_WEIGHT;
use cairn_ledger::apps::spelling::plain;
use cairn_ledger::crypto::ed25519;
use cairn_lists::entered::{self, Cell, Instead};
use cairn_lists::table::{Rows, Table, TableError};
use csv::StringRecord;

/// The relevant columns of the file. Others are ignored.
#[derive(Debug, Clone, Default)]
pub struct ColumnNames {
    /// Column with the identity, which is hashed.
    pub identity: String,
    /// Column with the tier's name or number. None: everybody is in tier 0, the only one.
    pub tier: Option<String>,
    /// What values of the tier column mean: the name of a tier for each. Other values are names.
    pub tier_values: BTreeMap<String, String>,
    /// Column with the number of tickets. None: everybody has one.
    pub weight: Option<String>,
    /// Column with the applicant's own Ed25519 public key in hex. None: nobody has one.
    pub holder_key: Option<String>,
}

/// The lottery's rules for a row.
#[derive(Debug, Clone)]
pub struct RowRules {
    /// How identities are normalised.
    pub identity: IdentityRule,
    /// Names of the tiers, by number.
    pub tiers: Vec<String>,
}

impl ColumnNames {
    /// The names of all columns that the file must have.
    pub fn wanted(&self) -> Vec<&str> {
        let others = [&self.tier, &self.weight, &self.holder_key];
        let others = others.into_iter().flatten().map(String::as_str);
        [&*self.identity].into_iter().chain(others).collect()
    }
}

/// Indexes of the columns.
pub(super) struct Columns {
    pub identity: usize,
    tier: Option<usize>,
    weight: Option<usize>,
    pub holder_key: Option<usize>,
    tier_values: BTreeMap<String, String>,
}

/// A valid row.
pub(super) struct Row<'a> {
    pub identity: Cow<'a, str>,
    /// What the identity is instead of one. Only a recorded or confirmed row may have this.
    pub instead: Option<Instead>,
    /// Tier and weight.
    pub cell: (u32, u32),
    /// The tier, if the file gives its number instead of its name.
    pub position: Option<u32>,
    pub holder_key: Option<[u8; 32]>,
}

/// Why a row is invalid.
pub(super) struct RowError {
    pub what: Bilingual,
    /// Whether the tier is a number that names none.
    pub is_number: bool,
}

impl From<Bilingual> for RowError {
    fn from(what: Bilingual) -> RowError {
        RowError {
            what,
            is_number: false,
        }
    }
}

impl Columns {
    pub(crate) fn find(table: &Table, names: &ColumnNames) -> Result<Columns, TableError> {
        let place = |wanted: &String| table.column(wanted);
        Ok(Columns {
            tier: names.tier.as_ref().map(place).transpose()?,
            weight: names.weight.as_ref().map(place).transpose()?,
            holder_key: names.holder_key.as_ref().map(place).transpose()?,
            identity: table.column(&names.identity)?,
            tier_values: names.tier_values.clone(),
        })
    }

    /// Reads the `record` that `rows` returned last.
    pub(crate) fn row<'a>(
        &self,
        rows: &Rows<'_>,
        record: &'a StringRecord,
        rules: &RowRules,
    ) -> Result<Row<'a>, RowError> {
        let cell = rows.cell(record, self.identity);
        self.fields(cell, record, rules)
            .map_err(|error| match Instead::of(cell) {
                // Such a row has no tier either.
                Some(instead @ (Instead::Header | Instead::Title)) => instead.describe().into(),
                _ => error,
            })
    }

    fn fields<'a>(
        &self,
        cell: Cell<'a>,
        record: &StringRecord,
        rules: &RowRules,
    ) -> Result<Row<'a>, RowError> {
        let field = |at: usize| record.get(at).unwrap_or_default();
        let (identity, instead) = entered::spelled(cell, rules.identity)?;
        let tier = self.tier.map(|at| self.tier_of(field(at), &rules.tiers));
        let (tier, position) = match tier.transpose()? {
            None => (0, None),
            Some(Tier::Named(tier)) => (tier, None),
            Some(Tier::Numbered(tier)) => (tier, Some(tier)),
        };
        let weight = self.weight.map_or(Ok(1), |at| weight_of(field(at)))?;
        let holder_key = self.holder_key.map(|at| holder_key_of(field(at)));
        Ok(Row {
            identity,
            instead,
            cell: (tier, weight),
            position,
            holder_key: holder_key.transpose()?.flatten(),
        })
    }

    fn tier_of(&self, field: &str, tiers: &[String]) -> Result<Tier, RowError> {
        let field = field.trim();
        let name = self.tier_values.get(field).map_or(field, String::as_str);
        let found = |fits: &dyn Fn(&str) -> bool| {
            let at = tiers.iter().position(|tier| fits(tier));
            at.and_then(|at| u32::try_from(at).ok())
        };
        let alike = |tier: &str| plain(tier).to_lowercase() == plain(name).to_lowercase();
        if let Some(tier) = found(&|tier| tier == name).or_else(|| found(&alike)) {
            return Ok(Tier::Named(tier));
        }
        let tier = number(name).filter(|tier| !name.is_empty() && *tier < tiers.len());
        let tier = tier.and_then(|tier| u32::try_from(tier).ok());
        tier.map(Tier::Numbered).ok_or_else(|| no_tier(name, tiers))
    }
}

/// How the file gives a tier.
enum Tier {
    Named(u32),
    /// Its number, counted from 0.
    Numbered(u32),
}

fn no_tier(field: &str, tiers: &[String]) -> RowError {
    let known = tiers.join(", ");
    let zh = format!("没有“{field}”这一组别；规则中有：{}", tiers.join("、"));
    let en = format!("no tier \"{field}\"; the rules have: {known}");
    match is_number(field) && !field.is_empty() {
        true => RowError {
            what: Bilingual::new(
                format!("{zh}。请说明这个数字的含义"),
                format!("{en}; say what the number means"),
            ),
            is_number: true,
        },
        false => Bilingual::new(zh, en).into(),
    }
}

fn weight_of(field: &str) -> Result<u32, Bilingual> {
    let weight = number(&plain(field)).and_then(|w| u32::try_from(w).ok());
    let allowed = weight.filter(|w| (1..=MAX_WEIGHT).contains(w));
    allowed.ok_or_else(|| {
        Bilingual::new(
            format!("签数“{field}”应为 1 到 {MAX_WEIGHT} 的数字；请更正"),
            format!("the weight \"{field}\" is not a number from 1 to {MAX_WEIGHT}"),
        )
    })
}

/// Parses a holder key. An empty field means that the applicant has none.
fn holder_key_of(field: &str) -> Result<Option<[u8; 32]>, Bilingual> {
    let field = field.trim();
    if field.is_empty() {
        return Ok(None);
    }
    let invalid = |en: &str| Bilingual::new("持有人公钥不对；请申请人重新提供", en);
    let mut key = [0; 32];
    let read = hex::decode_to_slice(field, &mut key);
    read.map_err(|_| invalid("the holder key is not 64 hex digits"))?;
    match ed25519::public_key(&key) {
        Some(_) => Ok(Some(key)),
        None => Err(invalid("the holder key is not a valid Ed25519 public key")),
    }
}

/// Parses a whole number without sign, also as programs export it: 2.0.
pub(super) fn number(field: &str) -> Option<usize> {
    let whole = match field.split_once('.') {
        Some((whole, zeros)) if ["0", "00"].contains(&zeros) => whole,
        _ => field,
    };
    // `parse` would also accept a plus sign.
    is_number(whole).then(|| whole.parse().ok()).flatten()
}

/// Whether the text has no other characters than digits.
pub(super) fn is_number(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}
