//! Sections 2 and 19: messages by their fields, and a reader of their canonical bytes.

use super::{Hash, Rejected, reject_unless};

/// What a field holds; `R` for repeated.
#[derive(Clone, Copy)]
pub enum Type {
    Number(u64),
    Enum(&'static [u64]),
    Bytes,
    Text,
    Message(&'static [Type]),
    RBytes,
    RText,
    REnum(&'static [u64]),
    RMessage(&'static [Type]),
    /// No field has this number.
    None,
}
use Type::{Bytes, Enum, Message, Number, RBytes, REnum, RMessage, RText, Text};

const U64: Type = Number(u64::MAX);
const U32: Type = Number(u32::MAX as u64);
const BOOL: Type = Number(1);
const ROLE: Type = Enum(&[0, 1, 2, 3, 4, 5, 6, 7, 8]);
const KIND: Type = Enum(&[
    0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 20, 30, 31, 32, 33, 34, 35, 36, 37, 38,
    39, 40, 41, 42, 43, 44, 45, 46, 50, 51, 52,
]);
const UP_TO_2: &[u64] = &[0, 1, 2];
const UP_TO_3: &[u64] = &[0, 1, 2, 3];

/// Messages by their fields, from number 1 on (section 19).
pub const ENVELOPE: &[Type] = &[
    Bytes,
    KIND,
    Bytes,
    Bytes,
    U64,
    Enum(UP_TO_2),
    Bytes,
    U64,
    Bytes,
];
pub const SIGNATURE: &[Type] = &[Bytes, Enum(UP_TO_2), Bytes];
pub const HEADER: &[Type] = &[
    Bytes, U64, U64, Bytes, U64, U64, U32, U64, Bytes, Bytes, Bytes, Bytes, Bytes, BOOL, U64,
];
/// Those that are hashes.
pub const HEADER_HASHES: [u64; 7] = [1, 4, 9, 10, 11, 12, 13];
pub const COSIGNATURE: &[Type] = &[Bytes, U64, Bytes];
pub const CHECKPOINT: &[Type] = &[Bytes, RMessage(COSIGNATURE)];
pub const INCLUSION: &[Type] = &[U64, RBytes, Bytes];
pub const RECEIPT: &[Type] = &[
    Bytes,
    RMessage(SIGNATURE),
    Message(INCLUSION),
    Message(CHECKPOINT),
    RMessage(EPOCH_CHANGE),
];
pub const EPOCH_CHANGE: &[Type] = &[
    Message(CHECKPOINT),
    Message(MEMBER_SET),
    Message(SIGNED_ENTRY),
    RMessage(MAP_PROOF),
];
pub const SIGNED_ENTRY: &[Type] = &[Bytes, RMessage(SIGNATURE), Bytes];
pub const RESTART: &[Type] = &[Bytes, Message(MEMBER_SET), U64, U64, U64];
pub const AUTHOR_KEY: &[Type] = &[Bytes, BOOL];
pub const RESTART_KIND: u64 = 44;
pub const MAP_PROOF: &[Type] = &[Bytes, U32, RBytes, Bytes, Bytes, Bytes];
pub const MAP_RECEIPT: &[Type] = &[
    Text,
    Bytes,
    Message(MAP_PROOF),
    Message(CHECKPOINT),
    RMessage(EPOCH_CHANGE),
];
pub const MEMBER: &[Type] = &[U64, Text, ROLE, Bytes, Bytes, Bytes, Bytes, Bytes, Text];
pub const POLICY: &[Type] = &[U32, U32, BOOL];
pub const MEMBER_SET: &[Type] = &[U64, RMessage(MEMBER), Message(POLICY)];
const LIMITS: &[Type] = &[U32, U32, U32, U64, U32, U64];
const AUTHOR: &[Type] = &[Bytes, Text, ROLE, Bytes, Bytes];
const BEACON_CHAIN: &[Type] = &[Bytes, U64, U32, Bytes, Text, BOOL];
const MANDATE: &[Type] = &[Bytes, Text, RText, REnum(UP_TO_3), U64, ROLE];
const MANDATE_POLICY: &[Type] = &[RBytes, U32];
pub const GENESIS: &[Type] = &[
    Text,
    U64,
    U32,
    Message(MEMBER_SET),
    Message(LIMITS),
    RMessage(AUTHOR),
    RMessage(MANDATE),
    Message(MANDATE_POLICY),
    RMessage(BEACON_CHAIN),
];

/// The fields of a message that was walked, in their order.
pub struct Fields<'a>(Vec<(u64, u64, &'a [u8])>);

impl<'a> Fields<'a> {
    pub fn number(&self, field: u64) -> u64 {
        self.0.iter().find(|f| f.0 == field).map_or(0, |f| f.1)
    }

    pub fn all(&self, field: u64) -> impl Iterator<Item = &'a [u8]> + '_ {
        self.0.iter().filter(move |f| f.0 == field).map(|f| f.2)
    }

    pub fn bytes(&self, field: u64) -> &'a [u8] {
        self.all(field).next().unwrap_or_default()
    }

    pub fn hash(&self, field: u64) -> Result<Hash, Rejected> {
        self.bytes(field).try_into().map_err(|_| "not 32 bytes")
    }

    pub fn message(&self, field: u64, types: &[Type]) -> Result<Fields<'a>, Rejected> {
        walk(types, self.all(field).next().ok_or("a part is missing")?)
    }
}

fn varint(input: &mut &[u8]) -> Result<u64, Rejected> {
    let mut value: u128 = 0;
    for at in 0..10 {
        let (byte, rest) = input.split_first().ok_or("cut short")?;
        *input = rest;
        value |= u128::from(byte & 0x7f) << (7 * at);
        if byte & 0x80 == 0 {
            reject_unless(*byte != 0 || at == 0, "a varint is not minimal")?;
            return u64::try_from(value).map_err(|_| "a varint above 2^64");
        }
    }
    Err("a varint is too long")
}

/// Reads a message of these fields, and those in it, if its bytes are canonical.
pub fn walk<'a>(types: &[Type], mut input: &'a [u8]) -> Result<Fields<'a>, Rejected> {
    let (mut fields, mut last) = (Vec::new(), 0);
    while !input.is_empty() {
        let key = varint(&mut input)?;
        let (field, wire) = (key >> 3, key & 7);
        let at = usize::try_from(field).unwrap_or(0).checked_sub(1);
        let of = at
            .and_then(|at| types.get(at))
            .copied()
            .unwrap_or(Type::None);
        let repeats = matches!(of, RBytes | RText | RMessage(_));
        reject_unless(
            field > last || (field == last && repeats),
            "fields do not ascend",
        )?;
        last = field;
        let (mut number, mut content) = (0, &input[..0]);
        if matches!(of, Number(_) | Enum(_)) {
            reject_unless(wire == 0, "wire type")?;
            number = varint(&mut input)?;
            reject_unless(number != 0, "an explicit default")?;
        } else {
            reject_unless(wire == 2, "wire type")?;
            let len = usize::try_from(varint(&mut input)?).map_err(|_| "cut short")?;
            (content, input) = input.split_at_checked(len).ok_or("cut short")?;
        }
        match of {
            Number(most) => reject_unless(number <= most, "a number is too large")?,
            Enum(known) => reject_unless(known.contains(&number), "an unknown number")?,
            Bytes | Text => reject_unless(!content.is_empty(), "an explicit default")?,
            REnum(known) => {
                reject_unless(!content.is_empty(), "an explicit default")?;
                let mut packed = content;
                while !packed.is_empty() {
                    let number = varint(&mut packed)?;
                    reject_unless(known.contains(&number), "an unknown number")?;
                }
            }
            Message(types) | RMessage(types) => drop(walk(types, content)?),
            RBytes | RText => {}
            Type::None => return Err("an unknown field"),
        }
        if matches!(of, Text | RText) {
            std::str::from_utf8(content).map_err(|_| "not UTF-8")?;
        }
        fields.push((field, number, content));
    }
    Ok(Fields(fields))
}
