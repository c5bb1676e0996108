//! Output for paper and screens: printable sheets ([`paper`]), and QR codes ([`qr`]).

pub mod paper;
pub mod qr;
