//! Once the faults have ended, and operators do what the manual says, every node has a new certificate within
//! [`WITHIN`]. A follower that needs only log entries without erased bodies gets the next one within [`STALL`].

use std::collections::BTreeMap;
use std::time::Duration;

use cairn_ledger::hash::Hash;
use tokio::time::Instant;

use super::Violation;
use crate::mechanisms::Mechanism;
use crate::world::World;

pub const NAME: &str = "members_catch_up";
/// This has room for a recovery or a replacement, and for a leader that holds erased bodies back for 15 s.
pub const WITHIN: Duration = Duration::from_secs(60);
/// A leader restarts its appends after 5 s without an answer.
pub const STALL: Duration = Duration::from_secs(7);
/// A member that is left alone with its rejection of a deposed leader accepts it again after 10.5 s.
const STALL_AFTER_OMISSION: Duration = Duration::from_secs(13);

/// Since when each follower has been behind, by its number, the term, and the end of its log.
#[derive(Default)]
pub struct Progress(BTreeMap<(u64, u64, Option<u64>), Instant>);

impl Progress {
    pub fn check(
        &mut self,
        world: &World,
        erasures: &[(Mechanism, Hash)],
    ) -> Result<(), Violation> {
        let before = std::mem::take(&mut self.0);
        let Some(leader) = world.leader().and_then(|id| world.core(id)) else {
            return Ok(());
        };
        let heights = erasures
            .iter()
            .filter_map(|(_, id)| Some(leader.entry_status(id).ok()?.height));
        let (erased_at, ahead) = (heights.max().unwrap_or(0), leader.status());
        for (id, core) in world.running() {
            let status = core.status();
            let place = (id, status.term, status.last_log_index);
            if (ahead.raft_state, status.raft_state) == ("leader", "follower")
                && (status.term, status.leader) == (ahead.term, ahead.leader)
                && (leader.kept().1..ahead.last_log_index).contains(&status.last_log_index)
                && status.applied_height >= erased_at
            {
                let since = before.get(&place).copied().unwrap_or_else(Instant::now);
                if since.elapsed()
                    > if status.leader_omissions > 0 {
                        STALL_AFTER_OMISSION
                    } else {
                        STALL
                    }
                {
                    let what = format!(
                        "{id} gets nothing after entry {:?} from {}",
                        place.2, ahead.raft_id
                    );
                    return Err(Violation::of(NAME, what));
                }
                self.0.insert(place, since);
            }
        }
        Ok(())
    }
}
