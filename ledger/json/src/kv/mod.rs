//! The results of registers.
//!
//! - `name`: the verified versions of a name.
//! - `values`: the latest versions of several names.
//! - `listing`, `change`: an author's present values, and their changes.
//! - `past`: the versions that held in the past.
//! - `writes`: what an entry has written.
//! - `written`: the result of a put.

mod change;
mod listing;
mod name;
mod past;
mod values;
mod writes;
mod written;

pub use change::{Change, ChangedVersion};
pub use listing::{ListedValue, ListingSummary};
pub use name::{LatestVersion, NameFacts, VersionFacts};
pub use past::{PastFacts, PeriodFacts};
pub use values::{NamedVersion, ValuesFacts};
pub use writes::{
    KEY, NEVER_HELD, NamedValueFacts, RegisterFacts, TRANSACTION_KEY, TransactionFacts, WRITES_KEY,
    WriteFacts,
};
pub use written::Written;
