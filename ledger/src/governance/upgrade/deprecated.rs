//! Names that [`crate::upgrade`] had in the release `dda5ebe`.

use super::RulesSchedule;

/// The former name of [`RulesSchedule`].
#[deprecated(note = "use `RulesSchedule`")]
pub type Outlook = RulesSchedule;
