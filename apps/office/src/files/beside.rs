//! The columns that are added to every output that people match with their own list, so that no row can
//! shift unnoticed. A file that has the whole identity in each row, such as the receipts, needs none.

use cairn_lists::mask::mask;

/// Names of the columns: the line in the list, and the [`masked`] identity. They are the last ones, so that
/// programs find the others where they were.
pub(crate) const COLUMNS: [&str; 2] = ["list_line", "masked_identity"];

/// Enough of an identity to recognise its line, but not to use it.
pub(crate) fn masked(identity: &str) -> String {
    mask(identity)
}
