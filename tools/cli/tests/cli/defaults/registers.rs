//! Registers, erasures and drafts.
