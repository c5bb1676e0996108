//! Helpers without a subject of their own: parallel work ([`cores`]), and waiting (`wait`).

pub mod cores;
pub(super) mod wait;
