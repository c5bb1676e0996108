//! What `pages::codes` remembers between two pages. Above all, those are the people for whom more holds than their code
//! shows, as `workflows::codes::watch` has last found them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use cairn_ledger::hash::Hash;
use cairn_office::code::list_checks::Question;
use cairn_office::code::order::holding::Holding;
use cairn_proto::v1;

use crate::ui::form::Form;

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

/// The codes of one region that expire soon.
#[derive(Debug, Clone, Default)]
pub struct Expiring {
    /// The region.
    pub region: String,
    /// The codes, in ascending order.
    pub codes: Vec<Code>,
    /// When the first one expires.
    pub first_ms: u64,
    /// The names of the holders whom a page shows.
    pub names: BTreeMap<Code, String>,
}

/// A form that waits for a decision about what its list says.
#[derive(Debug, Clone)]
pub struct Undecided {
    /// The form.
    pub form: Form,
    /// The name of the list's file.
    pub file: String,
    /// What has to be decided.
    pub question: Question,
    /// When it began to wait.
    pub since: Instant,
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
    /// The codes that expire soon, if finding them took long, with the digest of what they were found with.
    pub expiring: Option<(Hash, Arc<Vec<Expiring>>)>,
    /// The forms that wait, by the ids of their questions.
    pub undecided: BTreeMap<String, Undecided>,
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
