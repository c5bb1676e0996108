//! Output for paper and screens: printable sheets ([`paper`]), lists with a title (`titled_list`), QR codes
//! ([`qr`]), and masked names and numbers (`mask`).

pub(crate) mod mask;
pub mod paper;
pub mod qr;
pub(crate) mod titled_list;
