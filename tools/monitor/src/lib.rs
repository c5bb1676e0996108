//! An auditor's verified copy of a ledger.
