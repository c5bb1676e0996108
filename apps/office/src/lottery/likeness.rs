//! Finds names of units that probably mean one flat.

use cairn_ledger::apps::lottery::unit::plain_name;

/// Words for a house, which people also write as a dash.
const HOUSES: [&str; 4] = ["号楼", "栋", "幢", "座"];
/// Words that people add to the number of a flat, or leave out.
const ENDINGS: [char; 3] = ['室', '号', '房'];

/// What remains of a unit's name without the words that people add to it. The rules take two names with
/// the same likeness for two units, although they probably mean one.
pub(super) fn likeness(unit: &str) -> String {
    let name = HOUSES
        .iter()
        .fold(plain_name(unit), |name, house| name.replace(house, "-"));
    name.replace("--", "-").trim_end_matches(ENDINGS).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_for_house_and_flat_make_no_other_unit() {
        for same in ["1-2801室", "１栋2801", "1号楼-2801号房", "1幢 2801室"] {
            assert_eq!(likeness(same), "1-2801", "{same}");
        }
        for other in ["东1-2801", "1-2801A", "12-801", "1单元2801"] {
            assert_ne!(likeness(other), "1-2801", "{other}");
        }
    }
}
