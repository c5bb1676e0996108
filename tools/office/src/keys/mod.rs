//! An institution's keys.
//!
//! - Secret: in a [`key_file`], or in a USB [`token`].
//! - Public: the [`public_part`] of one key, and the [`card`] with all keys of an institution.

pub mod card;
pub mod key_file;
pub mod public_part;
pub mod token;
