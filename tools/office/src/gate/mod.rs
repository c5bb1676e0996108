//! What a gate needs to verify passes offline: a [`trust`] file, and a [`gate_policy`].

pub mod gate_policy;
pub mod trust;
