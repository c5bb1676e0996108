//! Output for paper and screens: printable sheets ([`paper`]), lists with a title (`titled_list`), QR codes
//! ([`qr`]), and the address with which their links begin ([`page_address()`]).

mod page_address;
pub mod paper;
pub mod qr;
pub(crate) mod titled_list;

pub use titled_list::is_own_workbook;

pub use self::page_address::page_address;
