//! Lists, keys and receipts that the tests of several modules share.
#![allow(clippy::unwrap_used)]

use std::fs::File;
use std::path::Path;

use cairn_ledger::apps::lottery::identity::IdentityRule;
use cairn_ledger::apps::lottery::roster::TagKey;
use cairn_ledger::hash::Hash;
use cairn_lists::table::Table;

use super::files::cohort::RowRules;
use super::files::receipts::{About, Receipt, Writer};

pub(crate) fn table(csv: &str) -> Table {
    Table::from_bytes(csv.as_bytes(), None).unwrap()
}

pub(crate) fn key() -> TagKey {
    TagKey::new(&[1; 32], &Hash([9; 32]))
}

pub(crate) fn rules(identity: IdentityRule) -> RowRules {
    let tiers = ["north", "south"].map(str::to_owned).to_vec();
    RowRules { identity, tiers }
}

/// Writes a list with the receipts of these people, who have no holder keys.
pub(crate) fn write_list(path: &Path, lottery_id: Hash, people: &[&str]) {
    let about = About {
        lottery_id,
        ..About::default()
    };
    let mut file = Writer::new(File::create(path).unwrap(), &about, false).unwrap();
    for (serial, identity) in (0..).zip(people) {
        let receipt = Receipt {
            serial,
            identity: *identity,
            salt: [3; 32],
            holder_key: "",
            holder_secret: None,
        };
        file.line(&receipt).unwrap();
    }
    file.finish().unwrap();
}
