//! The genesis, members and mandates.
