//! On every node, each header contains the hash of the previous one, heights are consecutive, and
//! neither the number of entries nor the time decreases. (Bugs 10 and 20 in `planted`.)

use cairn_ledger::data::{checkpoint, records};
use cairn_proto::v1;
use prost::Message as _;

use super::Violation;
use crate::world::World;

const NAME: &str = "a_chain_only_grows";

pub fn check(world: &World) -> Result<(), Violation> {
    for id in world.ids() {
        let Some(store) = world.readable_store(id) else {
            continue;
        };
        let mut before: Option<(v1::Header, cairn_ledger::hash::Hash)> = None;
        for height in 0.. {
            let Some(bytes) = records::header_at(&store, height).unwrap_or(None) else {
                break;
            };
            let hash = checkpoint::header_hash(&bytes);
            let header = v1::Header::decode(bytes).unwrap();
            if let Some((last, last_hash)) = &before
                && (header.height != last.height + 1
                    || header.parent_hash[..] != last_hash.as_bytes()[..]
                    || header.tree_size < last.tree_size
                    || header.timestamp_ms < last.timestamp_ms)
            {
                let what = format!("at {id}, {header:?} stands behind {last:?}");
                return Err(Violation::of(NAME, what));
            }
            before = Some((header, hash));
        }
    }
    Ok(())
}
