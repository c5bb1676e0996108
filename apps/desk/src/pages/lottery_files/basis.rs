//! The state of the ledger from which a file or a banner was made.
//!
//! Whatever the desk derives from a lottery is kept with a digest of the part of the state that it depends on.
//! Pages offer it only while the ledger's state has the same digest, so nothing has to be removed when the
//! ledger changes, also not if that happens while the desk is closed.

use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use cairn_proto::v1;

/// The part of a lottery's state that something is made from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Basis {
    /// Who is on the list. It changes with each registration and each correction.
    Roster,
    /// Everything. It also changes with each ruling, choice, promotion and void.
    State,
}

impl Basis {
    /// The digest of this part of a state.
    pub fn of(self, state: &v1::LotteryState) -> String {
        let part = match self {
            Basis::State => canonical::encode(state),
            Basis::Roster => canonical::encode(&v1::LotteryState {
                rows: state.rows,
                roster_root: state.roster_root.clone(),
                corrections: state.corrections.clone(),
                ..v1::LotteryState::default()
            }),
        };
        hash::plain(&part).to_string()
    }
}
