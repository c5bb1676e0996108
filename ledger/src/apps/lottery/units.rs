//! The list of units, such as flats, to which a lottery can commit before the draw.
//!
//! The list is in the entry that opens the lottery, where everybody can read it. The lottery's state
//! has only its length, because nodes write that state again with every entry.

use cairn_proto::v1;

use super::unit::{is_blank, plain_name};
use crate::encoding::visible;

/// Longest name of a unit, in bytes.
pub(crate) const MAX_NAME: usize = 100;

/// Whether a unit can have this name.
pub(crate) fn is_name(unit: &str) -> bool {
    (1..=MAX_NAME).contains(&unit.len())
        && !unit.starts_with(is_blank)
        && !unit.ends_with(is_blank)
        && !unit.contains(visible::is_hidden)
        && !plain_name(unit).is_empty()
}

/// Whether the rules take `unit` for one of `list`.
pub fn is_listed(list: &[String], unit: &str) -> bool {
    let wanted = plain_name(unit);
    list.iter().any(|listed| plain_name(listed) == wanted)
}

/// The rules as the lottery's state has them.
pub fn without_list(rules: &v1::LotteryOpen) -> v1::LotteryOpen {
    v1::LotteryOpen {
        units: Vec::new(),
        ..rules.clone()
    }
}
