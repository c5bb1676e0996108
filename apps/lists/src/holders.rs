//! Reads the numbers of the identity documents to which health codes are bound.

use crate::entered::{self, Cell};

/// The normalised number in a field of a list of holders, or what is wrong with it. The message does
/// not contain the number.
pub fn document(field: &str) -> Result<String, String> {
    entered::holder(Cell::typed(field)).map_err(|what| what.en)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistyped_numbers_and_totals_get_no_code() {
        for (field, what) in [
            ("690202196909171072", "check character is wrong"),
            ("合计", "does not appear in document numbers"),
            ("2", "has 8 digits or more"),
            ("6.9E+17", "rounded"),
            ("110105196001011000", "rounded"),
            (" ", "1 to 100 characters"),
        ] {
            let error = document(field).err().unwrap_or_default();
            assert!(error.contains(what), "{field}: {error}");
        }
        assert_eq!(document("p0000042<").as_deref(), Ok("P0000042"));
        assert_eq!(document("11x").as_deref(), Ok("11X"));
    }
}
