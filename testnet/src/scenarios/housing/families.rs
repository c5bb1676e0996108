//! The list of families, and the two mistakes that are found while it is public.

use std::fs;
use std::path::Path;

use anyhow::Context as _;

/// Everybody who applied.
pub const FAMILIES: u32 = 312;
/// The category of those who take part in the first round.
pub const NO_HOME: &str = "no home yet";
/// The category of all others.
pub const EVERYBODY: &str = "all families";

/// The families without a home.
const WITHOUT_HOME: u32 = 41;
/// The position of the family that is missing from the first list, from 1.
const FORGOTTEN: usize = 201;

/// The category and the ticket of each family. Those without a home are spread evenly over the list.
pub fn categories() -> Vec<(&'static str, u32)> {
    let before = |family: u32| family * WITHOUT_HOME / FAMILIES;
    let category = |family: u32| match before(family + 1) > before(family) {
        true => NO_HOME,
        false => EVERYBODY,
    };
    (0..FAMILIES).map(|family| (category(family), 1)).collect()
}

/// The list before and after its correction.
#[derive(Debug)]
pub struct Lists {
    /// Lacks one family, and has another one in the wrong category.
    pub first: String,
    /// Names everybody as they applied.
    pub corrected: String,
    /// The number of the family that is in the wrong category of the first list.
    pub misplaced: u64,
}

impl Lists {
    /// Reads the correct list, and puts both mistakes into the first one.
    pub fn read(csv: &Path) -> anyhow::Result<Lists> {
        let corrected = fs::read_to_string(csv)?;
        // The first line is the header, so positions of lines are the families' numbers.
        let mut lines: Vec<String> = corrected.lines().map(str::to_owned).collect();
        let misplaced = lines.iter().position(|line| line.contains(NO_HOME));
        let misplaced = misplaced.context("every family has a home")?;
        lines[misplaced] = lines[misplaced].replace(NO_HOME, EVERYBODY);
        lines.remove(FORGOTTEN);
        Ok(Lists {
            first: lines.join("\n") + "\n",
            corrected,
            misplaced: misplaced as u64,
        })
    }

    /// The category of a family on the first list. None for numbers that came with the correction.
    pub fn first_category(&self, number: u64) -> Option<&'static str> {
        let line = self.first.lines().nth(usize::try_from(number).ok()?)?;
        Some(match line.contains(NO_HOME) {
            true => NO_HOME,
            false => EVERYBODY,
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::scene::applicants;

    #[test]
    fn the_first_list_has_one_family_less_and_one_in_the_wrong_category() {
        let folder = tempfile::tempdir().unwrap();
        let csv = folder.path().join("applicants.csv");
        applicants::write_csv(&csv, FAMILIES.into(), [7; 32], &categories()).unwrap();
        let lists = Lists::read(&csv).unwrap();
        let people = |list: &str| list.lines().count() - 1;
        assert_eq!(
            [&lists.first, &lists.corrected].map(|list| people(list)),
            [311, 312]
        );
        let without_home = |list: &str| list.matches(NO_HOME).count();
        assert_eq!(without_home(&lists.corrected), 41);
        assert_eq!(without_home(&lists.first), 40);
        assert_eq!(lists.first_category(lists.misplaced), Some(EVERYBODY));
        assert_eq!(lists.first_category(311), Some(NO_HOME));
        assert_eq!(lists.first_category(312), None);
    }
}
