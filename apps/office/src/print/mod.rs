//! Output for paper and screens: printable sheets ([`paper`]), lists with a title (`titled_list`), and QR codes
//! ([`qr`]).

pub mod paper;
pub mod qr;
pub(crate) mod titled_list;
