//! Addresses, and rejected entries.
