//! What institutions and winners do in a lottery, in the order in which it happens.
//!
//! 1. Rules: [`open`], which stops at [`hazards`].
//! 2. Roster: [`tag`], [`register`], [`freeze`]; in the notice period [`correct`] and `reregister`.
//!    Applicants get their receipts from [`issue`] and [`receipt_sheet`].
//! 3. Seed: [`dice`], [`contribute`], [`close`], and [`draw`] with the beacon's [`round`]. The seed
//!    itself is computed in `cairn_ledger::apps::lottery`.
//! 4. Result: [`publish`], [`objections`], [`ruling`], [`certify`]; or [`void`].
//! 5. Prizes: [`choose`], [`promote`], [`present`], [`redeem`].
//!
//! [`step`] has what the steps of one entry share. [`rehearsal`] opens a lottery with all keys in one
//! program. `general_form` applies the steps' refusals to the form for any entry.

pub mod certify;
pub mod choose;
pub mod close;
pub mod contribute;
pub mod correct;
pub mod dice;
pub mod draw;
pub mod freeze;
#[doc(hidden)]
pub mod general_form;
pub mod hazards;
pub mod issue;
pub mod objections;
pub mod open;
pub mod present;
pub mod promote;
pub mod publish;
pub mod receipt_sheet;
pub mod redeem;
pub mod register;
pub mod rehearsal;
mod reregister;
pub mod round;
pub mod ruling;
pub mod step;
pub mod tag;
pub mod void;
