//! Which columns of the office's list the public reads, and which of them are masked.

use cairn_client::cause::Intent;
use cairn_client::failure::Failure;
use cairn_lists::mask::Personal;
use cairn_lists::table::{Table, TableError};
use csv::StringRecord;

/// A choice of columns, by their names.
#[derive(Debug, Clone)]
pub struct Columns {
    /// None: all that have a name.
    chosen: Option<Vec<String>>,
    masked: Vec<String>,
    masks_personal: bool,
    allows_unmasked_numbers: bool,
}

impl Columns {
    /// Only these columns.
    pub fn only(chosen: &[String]) -> Columns {
        Columns {
            chosen: Some(chosen.to_vec()),
            masked: Vec::new(),
            masks_personal: false,
            allows_unmasked_numbers: false,
        }
    }

    /// All columns, unmasked, for a list that stays in the office.
    pub fn internal() -> Columns {
        Columns {
            chosen: None,
            ..Columns::only(&[]).with_unmasked_numbers()
        }
    }

    /// States the intent `UNMASKED_NUMBERS`.
    #[must_use]
    pub fn with_unmasked_numbers(mut self) -> Columns {
        self.allows_unmasked_numbers = true;
        self
    }

    /// Also these columns, masked.
    #[must_use]
    pub fn and_masked(mut self, masked: &[String]) -> Columns {
        self.masked.extend_from_slice(masked);
        self
    }

    /// Also masks the identities, and every column that looks [`Personal`].
    #[must_use]
    pub fn masking_personal(mut self) -> Columns {
        self.masks_personal = true;
        self
    }

    /// The columns of a table that are published, in its order. Fails if a name is misspelled.
    pub(super) fn find(&self, table: &Table) -> Result<Vec<Column>, TableError> {
        let places = |names: &[String]| -> Result<Vec<usize>, TableError> {
            names.iter().map(|name| table.column(name)).collect()
        };
        let masked = places(&self.masked)?;
        let chosen = self.chosen.as_deref().map(places).transpose()?;
        let is_published = |at: &usize| {
            let is_chosen = chosen.as_ref().is_none_or(|chosen| chosen.contains(at));
            is_chosen || masked.contains(at)
        };
        let named = table.header().iter().enumerate();
        let named = named.filter(|(at, name)| !name.is_empty() && is_published(at));
        let columns = named.map(|(at, name)| Column {
            name: name.clone(),
            is_masked: masked.contains(&at),
            looks_like: None,
            at,
        });
        Ok(columns.collect())
    }

    /// Finds out what the columns look like in these lines, and masks them if that was asked for.
    pub(super) fn examine<'a>(
        &self,
        columns: &mut [Column],
        identity: Option<usize>,
        lines: impl Iterator<Item = &'a StringRecord> + Clone,
    ) {
        for column in columns {
            let at = column.at;
            let values = lines.clone().filter_map(|line| line.get(at));
            column.looks_like = Personal::of(&column.name, values);
            let is_personal = column.looks_like.is_some() || identity == Some(at);
            column.is_masked |= self.masks_personal && is_personal;
        }
    }

    /// Fails if an unmasked column has personal numbers that its heading does not suggest. Whoever chooses the
    /// column `phone` means to publish telephone numbers, but whoever chooses `remarks` does not.
    pub(super) fn check_unmasked(
        &self,
        columns: &[Column],
        identity: Option<usize>,
    ) -> Result<(), Failure> {
        if self.allows_unmasked_numbers {
            return Ok(());
        }
        for column in columns {
            let heading = &column.name;
            let is_expected =
                identity == Some(column.at) || column.looks_like == Personal::of_column(heading);
            let numbers = match column.looks_like {
                _ if column.is_masked || is_expected => continue,
                Some(Personal::Documents) => "numbers of identity documents",
                Some(Personal::Telephones) => "telephone numbers",
                Some(Personal::Names) | None => continue,
            };
            return Err(Failure::needs(
                Intent::UnmaskedNumbers,
                format!(
                    "the column \"{heading}\" seems to contain {numbers}, which the list would publish unmasked"
                ),
            ));
        }
        Ok(())
    }
}

/// A column that is published.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Column {
    /// Its name in the office's list.
    pub name: String,
    /// Whether its values are masked.
    pub is_masked: bool,
    /// What it seems to say about people.
    pub looks_like: Option<Personal>,
    /// Its place in the office's list.
    pub(super) at: usize,
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// The published columns, with a star for the masked ones.
    fn published(choice: &Columns) -> String {
        let table = Table::from_bytes(b"member,name,tier,note,\nM-1,Ann,a,,\n", None).unwrap();
        let lines = [["M-1", "Ann", "a", ""], ["M-2", "Ben", "a", "13812345678"]];
        let lines = lines.map(|line| StringRecord::from(line.to_vec()));
        let mut columns = choice.find(&table).unwrap();
        choice.examine(&mut columns, Some(0), lines.iter());
        let star = |column: &Column| if column.is_masked { "*" } else { "" };
        let names = columns.iter().map(|it| format!("{}{}", it.name, star(it)));
        names.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn only_what_was_chosen_is_published() {
        let all = ["note", "tier", "name", "member"].map(str::to_owned);
        for (choice, expected) in [
            (Columns::only(&[]), ""),
            (
                Columns::only(&all[1..2]).and_masked(&all[2..3]),
                "name* tier",
            ),
            (
                Columns::only(&all).masking_personal(),
                "member* name* tier note*",
            ),
            (Columns::internal(), "member name tier note"),
        ] {
            assert_eq!(published(&choice), expected, "{choice:?}");
        }
    }

    #[test]
    fn a_misspelled_column_is_an_error() {
        let table = Table::from_bytes(b"id,phone\n1,2\n", None).unwrap();
        let wrong = ["fone".to_owned()];
        let masked = Columns::only(&[]).and_masked(&wrong);
        for choice in [Columns::only(&wrong), masked] {
            let error = choice.find(&table).unwrap_err().to_string();
            assert!(error.contains("no column \"fone\""), "{error}");
        }
    }
}
