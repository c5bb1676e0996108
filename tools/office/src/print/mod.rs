//! Output for paper and screens: printable sheets ([`paper`]), QR codes ([`qr`]), and masked names and
//! numbers (`mask`).

pub(crate) mod mask;
pub mod paper;
pub mod qr;
