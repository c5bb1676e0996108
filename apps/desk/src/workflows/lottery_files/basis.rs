//! The state of the ledger from which a file or a banner was made.
//!
//! The desk offers what it derives from a lottery only while this part of the state stays the same. For a file, it is
//! the first of its [`Inputs`].

use bytes::Bytes;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use cairn_proto::v1;

use crate::store::inputs::Inputs;

/// The part of a lottery's state that something is made from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Basis {
    /// Who is on the list. It changes with each registration and each correction.
    Roster,
    /// Everything. It also changes with each ruling, choice, promotion and void.
    State,
    /// The step that a job waits for. It changes with a correction, a void, the draw and the certificate.
    Awaited,
}

impl Basis {
    /// The digest of this part of a state.
    pub fn of(self, state: &v1::LotteryState) -> String {
        hash::plain(&self.part(state)).to_string()
    }

    /// The inputs of a file that is made from this part of a state.
    pub fn inputs(self, state: &v1::LotteryState) -> Inputs {
        Inputs::default().and(self.part(state))
    }

    fn part(self, state: &v1::LotteryState) -> Bytes {
        match self {
            Basis::State => canonical::encode(state),
            Basis::Roster => canonical::encode(&v1::LotteryState {
                rows: state.rows,
                roster_root: state.roster_root.clone(),
                corrections: state.corrections.clone(),
                ..v1::LotteryState::default()
            }),
            Basis::Awaited => canonical::encode(&v1::LotteryState {
                corrections: state.corrections.clone(),
                voids: state.voids.clone(),
                seed: state.seed.clone(),
                certified_at_ms: state.certified_at_ms,
                ..v1::LotteryState::default()
            }),
        }
    }
}
