//! The keyspace of the state: the first byte of a key names the kind of record.
//!
//! Integers in keys are big-endian, so that keys sort like numbers. `map_root` covers [`MAP_VALUE`]
//! and [`MAP_PAGE`], and `log_root` covers [`TILE`] of the main log. [`HISTORY`] can be verified
//! with the codes in the map; all others are indexes that can be rebuilt from the log.

/// Map values: namespace hash key (32) → value.
pub const MAP_VALUE: u8 = b'v';
/// Pages of the map's trie: see `map::page`.
pub const MAP_PAGE: u8 = b'p';
/// Tiles of Merkle logs: tree id (33) ‖ level (1) ‖ index (8) → up to 16 hashes.
pub const TILE: u8 = b't';
/// Entries: height (8) ‖ position (4) → SignedEntry without its body.
pub const ENTRY: u8 = b'e';
/// Bodies of entries: height (8) ‖ position (4) → body. They are stored separately because they are
/// long and often not needed. An empty body has no record, an erased one an empty record, though
/// after an erasure of its kind not at once. The values of a transaction follow its body: height (8) ‖ position (4) ‖
/// position of the write (2) → value, or an empty record once it is erased.
pub const BODY: u8 = b'b';
/// Paths of an accepted transaction with several writes: leaf index (8) ‖ segment (1) → see `records::values`.
pub const WRITE_PATHS: u8 = b'w';
/// Leaves of the log: leaf index (8) → height (8) ‖ position (4) ‖ the hash of the header before
/// that block (32).
pub const LEAF: u8 = b'l';
/// Outcomes: entry id (32) → height (8) ‖ outcome code (4) ‖ leaf index (8).
pub const OUTCOME: u8 = b'o';
/// Blocks: height (8) → Block without its entries.
pub const BLOCK: u8 = b'h';
/// The tip, a single record: height (8) and time (8) of the newest checkpoint ‖ the newest header.
pub const TIP: u8 = b'n';
/// Tags of a roster: leaf of the LotteryOpen (8) ‖ segment (4) → see `tags`.
pub const ROSTER_TAGS: u8 = b'g';
/// Chunks of a roster: lottery id (32) ‖ first serial (8) → leaf index (8) ‖ row count (4), then
/// tier (1) ‖ weight (1) per row, unless all rows have tier 0 and weight 1.
pub const ROSTER_CHUNK: u8 = b'r';
/// Rankings: lottery id (32) ‖ attempt (4) ‖ tier (4) ‖ segment (4) → serials, 4 bytes each.
pub const RANKING: u8 = b'k';
/// Ranks: lottery id (32) ‖ attempt (4) ‖ segment (4) → rank by serial, 4 bytes each.
pub const RANK_OF: u8 = b'q';
/// Lotteries in order of opening: leaf index (8) → lottery id.
pub const LOTTERY_INDEX: u8 = b'y';
/// Acts of authorities: the authority's id (32) ‖ index in the authority's log (8) → AuthorityAct.
pub(crate) const ACT: u8 = b'a';
/// Earlier states of health codes: the code's key in the map (32) ‖ sequence (8) → ReplacedState.
pub const HISTORY: u8 = b's';
/// Membership changes: the new epoch (8) → EpochChange, once the chain contains its certificate.
pub const EPOCH: u8 = b'm';

/// Builds a key from the kind of record and `parts`.
pub fn key(record: u8, parts: &[&[u8]]) -> Vec<u8> {
    let mut key = Vec::with_capacity(1 + parts.iter().map(|p| p.len()).sum::<usize>());
    key.push(record);
    for part in parts {
        key.extend_from_slice(part);
    }
    key
}
