//! The winners and waiting lists of a lottery, with what became of their prizes.
//!
//! Each row takes a proof, and an open page asks every second. So the rows are read again only when the
//! lottery's state has changed, or after a while where prizes can change without it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::apps::lottery::pending::Ranked;
use cairn_ledger::edition;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::queries::choices::{Choosers, order_of_choice};
use cairn_office::lottery::queries::pending::{self, MAX_ROWS_UNASKED};
use cairn_office::lottery::queries::units;

/// How long rows are kept that can change without the lottery's state: by a redemption or, before edition 5, by
/// a late choice.
const UNVERSIONED_LIFETIME: Duration = Duration::from_secs(3);
/// Many rows are kept for so many times as long as reading them took, or an open page would do nothing else.
const PAUSE: u32 = 20;
/// A read may have been slow only because a node stalled.
const MAX_LIFETIME: Duration = Duration::from_secs(60);

/// The rows that were read last for each lottery.
#[derive(Debug, Default)]
pub struct PrizeCache(Mutex<BTreeMap<Hash, Arc<Prizes>>>);

/// What the ledger says about the prizes of a lottery.
#[derive(Debug)]
pub struct Prizes {
    /// The winners and the waiting list of each tier. None if there are too many to read.
    pub rows: Option<Vec<Ranked>>,
    /// The winners in their order of choice, if they choose.
    pub choosers: Option<Choosers>,
    /// The flats in the rules, once winners are known.
    pub units: Vec<String>,
    basis: String,
    fresh_until: Instant,
}

impl PrizeCache {
    /// The prizes in this state of a lottery, which `basis` identifies.
    pub async fn read(
        &self,
        session: &Session,
        lottery: &Proven,
        basis: String,
    ) -> Result<Arc<Prizes>, Failure> {
        let rules = lottery.rules()?;
        let is_versioned =
            edition::COUNTED_ENTRIES.applies_to(&lottery.state) && rules.redemption_window_ms == 0;
        let last = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let known = last().get(&lottery.id).cloned().filter(|known| {
            known.basis == basis && (is_versioned || Instant::now() < known.fresh_until)
        });
        if let Some(known) = known {
            return Ok(known);
        }
        let (began, count) = (Instant::now(), pending::row_count(lottery));
        let rows = match count <= MAX_ROWS_UNASKED {
            true => Some(pending::rows(session, lottery, &()).await?),
            false => None,
        };
        let (mut choosers, mut listed) = (None, Vec::new());
        if count > 0 && rules.order_of_choice {
            choosers = Some(order_of_choice(session, &lottery.id, &()).await?.1);
            listed = units::listed(session, lottery).await?;
        }
        let prizes = Arc::new(Prizes {
            rows,
            choosers,
            units: listed,
            basis,
            fresh_until: Instant::now()
                + (began.elapsed() * PAUSE).clamp(UNVERSIONED_LIFETIME, MAX_LIFETIME),
        });
        last().insert(lottery.id, prizes.clone());
        Ok(prizes)
    }
}

impl Prizes {
    /// The flats that nobody has. None if the lottery has no list.
    pub fn free_units(&self) -> Option<Vec<&str>> {
        let choosers = self.choosers.as_ref().filter(|_| !self.units.is_empty())?;
        Some(choosers.free(&self.units))
    }
}
