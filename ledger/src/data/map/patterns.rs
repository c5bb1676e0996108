//! Packs values for the cache, so that what many of them share is held once.
//!
//! Values are protobuf messages. Those of one kind differ in their hashes and long numbers, such as times. The rest
//! is the value's *pattern*: tags, statuses and regions. A packed value has the number of its pattern, and the bytes
//! for the pattern's holes. So its size does not depend on how many codes were issued together. A health code with a
//! holder takes 45 bytes, whatever its region's name.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{PoisonError, RwLock};

use prost::encoding::{WireType, decode_key, decode_varint, encode_varint};

use super::HAS_CACHE;
use crate::hash::Hash;

/// Longer patterns have texts in them, and are rarely shared.
const MAX_BYTES: usize = 128;
/// Their numbers take at most two bytes. Once the table is full, values with other patterns take more memory.
const MAX_PATTERNS: usize = (1 << 14) - 1;
/// A pattern gets a number if it comes twice among so many unknown ones.
const MAX_CANDIDATES: usize = 1_024;
/// The number in front of a value that is not packed.
const PLAIN: u64 = 0;

/// A table that only grows, so a packed value never changes its meaning. The default packs nothing.
#[derive(Debug, Default)]
pub(super) struct Patterns(Option<RwLock<Table>>);

/// A pattern is a sequence of: length of the shared bytes (1) ‖ these bytes ‖ length of the hole behind them (1).
#[derive(Debug, Default)]
struct Table {
    patterns: Vec<Vec<u8>>,
    numbers: BTreeMap<Vec<u8>, u64>,
    candidates: BTreeSet<Vec<u8>>,
}

impl Patterns {
    pub(super) fn new() -> Patterns {
        Patterns(Some(RwLock::default()))
    }

    fn table(&self) -> Option<&RwLock<Table>> {
        self.0.as_ref().filter(|_| HAS_CACHE)
    }

    /// Appends the packed form of `value` to `out`. It is at most one byte longer.
    pub(super) fn pack(&self, value: &[u8], out: &mut Vec<u8>) {
        let mut buffer = [0; MAX_BYTES];
        let known = self.table().and_then(|table| {
            let pattern = pattern_of(value, &mut buffer)?;
            Some((number_of(table, pattern)?, pattern))
        });
        let Some((number, pattern)) = known else {
            encode_varint(PLAIN, out);
            return out.extend_from_slice(value);
        };
        encode_varint(number, out);
        let mut rest = value;
        for (shared, hole) in parts(pattern) {
            let own;
            (own, rest) = rest[shared.len()..].split_at(hole);
            out.extend_from_slice(own);
        }
    }

    /// The value that was packed like this.
    pub(super) fn unpack(&self, mut packed: &[u8]) -> Option<Vec<u8>> {
        let number = decode_varint(&mut packed).ok()?;
        if number == PLAIN {
            return Some(packed.to_vec());
        }
        let table = self.table()?.read().unwrap_or_else(PoisonError::into_inner);
        let pattern = table.patterns.get(number as usize - 1)?;
        // Exact, so that it becomes `Bytes` without another allocation.
        let len = parts(pattern).map(|(shared, hole)| shared.len() + hole);
        let mut value = Vec::with_capacity(len.sum());
        for (shared, hole) in parts(pattern) {
            value.extend_from_slice(shared);
            value.extend_from_slice(packed.split_off(..hole)?);
        }
        Some(value)
    }
}

fn number_of(table: &RwLock<Table>, pattern: &[u8]) -> Option<u64> {
    let known = table.read().unwrap_or_else(PoisonError::into_inner);
    let number = known.numbers.get(pattern).copied();
    if number.is_some() || known.patterns.len() >= MAX_PATTERNS {
        return number;
    }
    drop(known);
    let mut table = table.write().unwrap_or_else(PoisonError::into_inner);
    if table.candidates.len() >= MAX_CANDIDATES {
        table.candidates.clear();
    }
    if !table.candidates.remove(pattern) {
        table.candidates.insert(pattern.to_vec());
        return None;
    }
    table.patterns.push(pattern.to_vec());
    let number = table.patterns.len() as u64;
    table.numbers.insert(pattern.to_vec(), number);
    Some(number)
}

/// The shared bytes of a pattern, each with the length of the hole behind them.
fn parts(mut pattern: &[u8]) -> impl Iterator<Item = (&[u8], usize)> {
    std::iter::from_fn(move || {
        let len = usize::from(*pattern.split_off_first()?);
        let shared = pattern.split_off(..len)?;
        Some((shared, usize::from(*pattern.split_off_first()?)))
    })
}

/// `None` if `value` is no message, or its pattern is too long.
fn pattern_of<'b>(value: &[u8], buffer: &'b mut [u8; MAX_BYTES]) -> Option<&'b [u8]> {
    let (mut rest, mut unwritten, mut len) = (value, value, 0);
    while !rest.is_empty() {
        let (_, kind) = decode_key(&mut rest).ok()?;
        let before = rest.len();
        let number = usize::try_from(decode_varint(&mut rest).ok()?).ok()?;
        let hole = match kind {
            WireType::Varint if number < 0x80 => 0,
            WireType::Varint => before - rest.len(),
            WireType::LengthDelimited if rest.split_off(..number)?.len() == Hash::LEN => Hash::LEN,
            WireType::LengthDelimited => 0,
            _ => return None,
        };
        if hole > 0 || rest.is_empty() {
            let shared = &unwritten[..unwritten.len() - rest.len() - hole];
            let part = buffer.get_mut(len..len + shared.len() + 2)?;
            (part[0], part[shared.len() + 1]) = (shared.len() as u8, hole as u8);
            part[1..=shared.len()].copy_from_slice(shared);
            (unwritten, len) = (rest, len + part.len());
        }
    }
    Some(&buffer[..len])
}

#[cfg(test)]
mod tests {
    use cairn_proto::v1;
    use proptest::prelude::*;

    use super::*;
    use crate::encoding::canonical;

    fn packed(patterns: &Patterns, value: &[u8]) -> Vec<u8> {
        let mut packed = Vec::new();
        patterns.pack(value, &mut packed);
        assert_eq!(patterns.unpack(&packed).as_deref(), Some(value));
        assert!(packed.len() <= value.len() + 1);
        packed
    }

    fn code(number: u64, region: &str) -> Vec<u8> {
        let issued_ms = 1_800_000_000_000 + number * 7_654_321;
        let state = v1::CodeState {
            status: v1::CodeStatus::Green.into(),
            sequence: 1,
            valid_from_ms: issued_ms,
            valid_until_ms: issued_ms + 31_536_000_000,
            region: region.to_owned(),
            holder: vec![number as u8; 32].into(),
            ..Default::default()
        };
        canonical::encode(&state).into()
    }

    proptest! {
        #[test]
        fn any_value_comes_back(values in prop::collection::vec(prop::collection::vec(
            prop_oneof![
                any::<u8>().prop_map(|it| vec![it]),
                (any::<u64>(), 0..64).prop_map(|(number, shift)| {
                    let mut field = vec![8];
                    encode_varint(number >> shift, &mut field);
                    field
                }),
                (prop::sample::select(vec![0_u8, 5, 32, 33, 120]), any::<u8>())
                    .prop_map(|(len, byte)| [vec![0x12, len], vec![byte; len.into()]].concat()),
            ], 1..6), 1..20)
        ) {
            let patterns = Patterns::new();
            for value in values.iter().chain(&values) {
                packed(&patterns, &value.concat());
                packed(&Patterns::default(), &value.concat());
            }
        }
    }

    #[test]
    fn codes_that_were_issued_one_by_one_take_45_bytes() {
        let (patterns, region) = (Patterns::new(), "苏州高新区");
        packed(&patterns, &code(0, region));
        for number in 1..5_000 {
            assert_eq!(packed(&patterns, &code(number, region)).len(), 45);
        }
    }

    #[test]
    fn values_that_come_once_do_not_fill_the_table_and_a_full_one_still_works() {
        let patterns = Patterns::new();
        let region = |number: usize| format!("region {number}");
        for number in 0..2 * MAX_PATTERNS {
            packed(&patterns, &code(0, &region(number)));
        }
        let twice = |region: &str| [1, 2].map(|number| packed(&patterns, &code(number, region)));
        assert_eq!(twice("city")[1].len(), 45);
        for number in 0..2 * MAX_PATTERNS {
            twice(&region(number));
        }
        assert_eq!(twice("city")[1].len(), 45);
        assert_eq!(twice("town")[1].len(), code(2, "town").len() + 1);
    }
}
