//! A change of members as QR codes, for gates without a network.
//!
//! The canonical bytes of an `EpochChange` are cut into parts that are no larger than a pass. Nothing
//! here is believed: the gate verifies the change once it has all parts.
//!
//! | bytes | what |
//! |---|---|
//! | 4 | the first bytes of the chain id |
//! | 8 | the first bytes of the keyed hash of the whole change |
//! | 1, 1 | the number of this part, from 1, and how many there are |
//! | 1 to 900 | its bytes of the change |
//! | 4 | the first bytes of the keyed hash of all before |

use std::collections::VecDeque;

use cairn_proto::v1;

use crate::chain::{ChainTag, chain_tag};
use crate::data::header;
use crate::encoding::{base45, canonical};
use crate::hash::{Domain, Hash};

static CHECK: Domain = Domain::new("cairn v1 scanned change");

/// The prefix of a part's text. Another layout gets another.
pub const PREFIX: &str = "CAIRNM1:";
/// The most bytes of a change in one part: what reads a pass also reads a part.
const MAX_DATA: usize = 900;
/// The most parts that a gate keeps for changes which it cannot verify yet.
const MAX_KEPT: usize = 128;

/// A change of members, as it is shown to a gate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shown {
    /// The epoch that it begins, by which people refer to it.
    pub epoch: u64,
    /// The ledger time of its block.
    pub at_ms: u64,
    /// The text of each QR code.
    pub parts: Vec<String>,
}

/// Those of a ledger's verified `changes` that a gate can learn: all after the last restart.
pub fn shown(chain_id: &Hash, changes: &[v1::EpochChange]) -> Vec<Shown> {
    let mut runs = changes.rsplit(|change| change.restart.is_some());
    let since_restart = runs.next().unwrap_or_default().iter();
    let shown = since_restart.filter_map(|change| {
        let last = header::read(chain_id, &change.checkpoint.as_ref()?.header).ok()?;
        Some(Shown {
            epoch: change.next_members.as_ref()?.epoch,
            at_ms: last.timestamp_ms,
            parts: texts(chain_id, change),
        })
    });
    shown.collect()
}

/// The texts of the parts of a change, which are about equally long.
pub(crate) fn texts(chain_id: &Hash, change: &v1::EpochChange) -> Vec<String> {
    let whole = canonical::encode(change);
    let count = whole.len().div_ceil(MAX_DATA).max(1);
    let chunks = whole.chunks(whole.len().div_ceil(count).max(1));
    let count = u8::try_from(chunks.len()).unwrap_or(u8::MAX);
    let (chain_tag, id) = (chain_tag(chain_id), id_of(&whole));
    let parts = chunks.zip(1..=count).map(|(data, number)| Part {
        chain_tag,
        id,
        number,
        count,
        data: data.to_vec(),
    });
    parts.map(|part| part.to_text()).collect()
}

fn id_of(whole: &[u8]) -> [u8; 8] {
    let [a, b, c, d, e, f, g, h, ..] = CHECK.hash(whole).0;
    [a, b, c, d, e, f, g, h]
}

fn check_of(bytes: &[u8]) -> [u8; 4] {
    let [a, b, c, d, ..] = id_of(bytes);
    [a, b, c, d]
}

/// A part with other bytes, and the checksum for them.
#[cfg(test)]
pub(crate) fn edited(text: &str, edit: fn(&mut Vec<u8>)) -> Option<String> {
    let mut bytes = base45::decode(text.strip_prefix(PREFIX)?)?;
    bytes.truncate(bytes.len() - 4);
    edit(&mut bytes);
    bytes.extend(check_of(&bytes));
    Some(format!("{PREFIX}{}", base45::encode(&bytes)))
}

/// The content of one QR code.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Part {
    pub(super) chain_tag: ChainTag,
    id: [u8; 8],
    number: u8,
    pub(super) count: u8,
    data: Vec<u8>,
}

impl Part {
    pub(super) fn to_text(&self) -> String {
        let place = [self.number, self.count];
        let mut bytes = [&self.chain_tag[..], &self.id, &place, &self.data].concat();
        bytes.extend(check_of(&bytes));
        format!("{PREFIX}{}", base45::encode(&bytes))
    }

    /// None if the text is no part, or was not read as it was made.
    pub(super) fn from_text(text: &str) -> Option<Part> {
        let bytes = base45::decode(text.strip_prefix(PREFIX)?)?;
        let (checked, check) = bytes.split_last_chunk::<4>()?;
        let (chain_tag, rest) = checked.split_first_chunk::<4>()?;
        let (id, rest) = rest.split_first_chunk::<8>()?;
        let (&[number, count], data) = rest.split_first_chunk::<2>()?;
        let is_valid = *check == check_of(checked)
            && (1..=count).contains(&number)
            && (1..=MAX_DATA).contains(&data.len());
        is_valid.then(|| Part {
            chain_tag: *chain_tag,
            id: *id,
            number,
            count,
            data: data.to_vec(),
        })
    }

    fn belongs_with(&self, other: &Part) -> bool {
        (self.id, self.count) == (other.id, other.count)
    }
}

/// Scanned parts of one ledger's changes, the oldest first. Anybody can make parts, so newer ones
/// displace older ones: whoever shows all parts of a change gets it through.
#[derive(Debug, Clone, Default)]
pub(super) struct Parts(VecDeque<Part>);

impl Parts {
    pub(super) fn add(&mut self, part: Part) {
        self.0
            .retain(|kept| !kept.belongs_with(&part) || kept.number != part.number);
        if self.0.len() == MAX_KEPT {
            self.0.pop_front();
        }
        self.0.push_back(part);
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Part> {
        self.0.iter()
    }

    /// The first part of each change.
    pub(super) fn firsts(&self) -> Vec<Part> {
        let firsts = self.iter().filter(|part| part.number == 1);
        firsts.cloned().collect()
    }

    /// The numbers of the parts that the change of `part` still lacks.
    pub(super) fn missing(&self, part: &Part) -> Vec<u8> {
        let numbers = 1..=part.count;
        numbers.filter(|n| self.get(part, *n).is_none()).collect()
    }

    /// The change of `part`. None if parts are missing or do not fit together.
    pub(super) fn change(&self, part: &Part) -> Option<v1::EpochChange> {
        let mut whole = Vec::new();
        for number in 1..=part.count {
            whole.extend_from_slice(&self.get(part, number)?.data);
        }
        let fits = id_of(&whole) == part.id;
        canonical::decode(&whole).ok().filter(|_| fits)
    }

    /// Forgets all parts of the change of `part`.
    pub(super) fn remove(&mut self, part: &Part) {
        self.0.retain(|kept| !kept.belongs_with(part));
    }

    fn get(&self, like: &Part, number: u8) -> Option<&Part> {
        self.iter()
            .find(|kept| kept.belongs_with(like) && kept.number == number)
    }
}
