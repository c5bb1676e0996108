//! The people for whom more holds than their code shows, as the desk has last found them. `pages::codes::watch` does that.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use cairn_ledger::hash::Hash;
use cairn_office::code::order::holding::Holding;
use cairn_proto::v1;

/// A health code.
pub type Code = [u8; 32];

/// A code with all that holds for its holder.
#[derive(Debug, Clone)]
pub struct Case {
    /// The code.
    pub code: Code,
    /// Its proven state.
    pub state: v1::CodeState,
    /// The orders that hold.
    pub holding: Holding,
    /// The holder's name and masked number. Empty if no list has them.
    pub name: String,
}

/// The result of looking at many codes.
#[derive(Debug, Clone)]
pub struct Found {
    /// The digest of the tasks and appeals that it was found with.
    pub basis: Hash,
    /// Until when the codes are not read again.
    pub until: Instant,
    /// The cases.
    pub cases: Arc<Vec<Case>>,
}

/// The person whom a clerk has looked up last.
#[derive(Debug, Clone)]
pub struct LookedUp {
    /// What the address of the answer has in place of the identity.
    pub id: String,
    /// The name and the masked number.
    pub name: String,
    /// The person's codes.
    pub codes: Vec<Code>,
}

/// What the desk remembers between two pages.
#[derive(Debug, Default)]
pub struct Memory {
    /// The last result, if it took long.
    pub found: Option<Found>,
    /// How often a clerk has dropped a follow-up. A job that began before that would bring it back.
    pub drops: u64,
    /// Names that were sought in the lists.
    pub names: BTreeMap<Code, String>,
    /// Appeals, each with a code that it is not about.
    pub not_about: BTreeSet<([u8; 32], Code)>,
    /// The last look-up.
    pub looked_up: Option<LookedUp>,
}

/// Shares the [`Memory`] with jobs. Its lock also protects the file of seen states.
#[derive(Debug, Clone, Default)]
pub struct Cases(Arc<Mutex<Memory>>);

impl Cases {
    /// Locks the memory.
    pub fn lock(&self) -> MutexGuard<'_, Memory> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
