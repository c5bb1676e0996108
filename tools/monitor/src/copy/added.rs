//! Tables that some or all copies from before 0.1.4 lack. A user may have given their names to something else.

use rusqlite::{Connection, OptionalExtension as _};

/// The manual reserves the names that begin like this.
const PREFIX: &str = "cairn_";

/// A table that is filled from the entries when a copy without it is opened.
pub(super) struct AddedTable {
    pub name: &'static str,
    /// Separated by commas. They tell the monitor's own table from a user's.
    pub columns: &'static str,
    /// The query for its first rows.
    pub rows: &'static str,
    pub indexed_column: &'static str,
}

impl AddedTable {
    /// Creates the table if it is missing. It gets the prefix if a user has taken its name.
    pub(crate) fn create(&self, db: &Connection) -> rusqlite::Result<()> {
        if self.name_in(db)? != self.name {
            return Ok(());
        }
        // The columns of a view are not read, because that fails if the view is broken.
        let is_own = "SELECT iif(type = 'table', (SELECT group_concat(name) FROM pragma_table_info(?1)) IS ?2, FALSE)
            FROM sqlite_schema WHERE name = ?1 COLLATE NOCASE AND type != 'trigger'";
        let is_own = db.query_row(is_own, [self.name, self.columns], |row| row.get(0));
        let table = match is_own.optional()? {
            Some(true) => return Ok(()),
            Some(false) => format!("{PREFIX}{}", self.name),
            None => self.name.to_owned(),
        };
        let (name, rows, column) = (self.name, self.rows, self.indexed_column);
        let transaction = db.unchecked_transaction()?;
        db.execute_batch(&format!(
            "CREATE TABLE {table} AS {rows}; CREATE INDEX IF NOT EXISTS {PREFIX}{name}_by_{column} ON {table} ({column});"
        ))?;
        transaction.commit()
    }

    /// The name that the table has in this copy.
    pub(crate) fn name_in(&self, db: &Connection) -> rusqlite::Result<String> {
        let prefixed = format!("{PREFIX}{}", self.name);
        let mut select = db.prepare_cached("SELECT 1 FROM sqlite_schema WHERE name = ?")?;
        Ok(match select.exists([&prefixed])? {
            true => prefixed,
            false => self.name.to_owned(),
        })
    }
}
