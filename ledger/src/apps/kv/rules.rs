//! The rules of registers. A `NAMED_VALUE` has one write, and a `TRANSACTION` has up to 1,000.
//!
//! Both kinds check each value in the same way, and then call [`advance`], which writes all names or none.

use bytes::Bytes;
use cairn_proto::v1::{self, RejectReason, Role, Visibility};

use super::{
    MAX_NAME, MAX_REASON, MAX_VALUE, NAMESPACE, check, check_deletion, earlier_key, latest_key,
    link_of_encoded, name_hash,
};
use crate::data::records::{self, values};
use crate::data::{map, transaction};
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::ctx::{Awaited, Ctx};
use crate::runtime::rejection::{
    Decided, Rejection, RuleError, require, require_field, require_with,
};
use crate::runtime::rule::{AuthenticatedEntry, Kind, decode_in_block, decoded, kind};
use crate::runtime::{allowance, author_log};

pub(super) const MAX_PADDING: usize = 1_024;
/// The most positions in the details of a conflict, which have to fit into a status.
const MAX_LISTED: usize = 150;

pub(crate) static KINDS: [Kind; 2] = [
    kind!(NamedValue: NamedValue, Restricted, about name_hash => put)
        .checking(|body| check_fields(&decoded(body)?))
        .erasable()
        .reading(|name_hash, _| vec![map::map_key(NAMESPACE, name_hash)]),
    kind!(Transaction: Transaction, Restricted, about root => transact)
        .bulk()
        .with_dry_run()
        .admitted_by(check_approval)
        .reading(|_, body| latest_keys(&transaction::decode(body).unwrap_or_default())),
];

fn latest_keys(body: &v1::Transaction) -> Vec<Hash> {
    let written = body.writes.iter().map(|write| &write.name_hash);
    let required = body.conditions.iter().map(|condition| &condition.name_hash);
    let key = |name_hash: &Bytes| map::map_key(NAMESPACE, name_hash);
    written.chain(required).map(key).collect()
}

fn put(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    value: v1::NamedValue,
) -> Result<(), RuleError> {
    let is_restricted = entry.envelope.visibility() != Visibility::Public;
    check_fields(&value)?;
    check_salt(&value, is_restricted)?;
    check_approval(ctx, entry)?;
    check_name_hash(entry, &value)?;
    let next = v1::KvState {
        version: value.version,
        commitment: entry.envelope.body_hash.clone(),
        ..v1::KvState::default()
    };
    let name_hash = name_hash(&entry.author, &value.name);
    let conflicts = advance(ctx, entry, vec![(name_hash, next)])?;
    Ok(require(
        conflicts.is_empty(),
        RejectReason::VersionConflict,
    )?)
}

/// Admission has checked the format of the writes, and that each value is the one that its write commits to.
fn transact(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    body: v1::Transaction,
) -> Result<(), RuleError> {
    check_approval(ctx, entry)?;
    let count = body.writes.len() as u32;
    ctx.charge_light_work(allowance::WRITE * (u64::from(count) + body.conditions.len() as u64));
    let mut versions = Vec::with_capacity(body.writes.len());
    for (position, (write, value)) in (0..).zip(body.writes.iter().zip(entry.values)) {
        let name_hash = check_write(ctx, entry, write, value)
            .map_err(|rejection| at_write(position, &rejection))?;
        let next = v1::KvState {
            version: write.version,
            commitment: write.commitment.clone(),
            position,
            count,
            restricted: write.restricted,
            deleted: write.deleted,
            ..v1::KvState::default()
        };
        versions.push((name_hash, next));
    }
    let unmet = unmet_conditions(ctx, &body.conditions)?;
    require_none("conditions", "do not hold", &unmet)?;
    let conflicts = advance(ctx, entry, versions)?;
    require_none("writes", "do not have the next version", &conflicts)?;
    let place = records::place(ctx.height, ctx.position);
    ctx.state.extend(values::path_records(
        ctx.leaf_index,
        &place,
        entry.write_tree,
    ));
    Ok(())
}

/// The positions of the conditions whose names have other versions.
fn unmet_conditions(
    ctx: &Ctx<'_, '_>,
    conditions: &[v1::Condition],
) -> Result<Vec<usize>, RuleError> {
    let mut unmet = Vec::new();
    for (position, condition) in conditions.iter().enumerate() {
        let latest: Option<v1::KvState> = ctx.map_message(NAMESPACE, &condition.name_hash)?;
        if latest.unwrap_or_default().version != condition.version {
            unmet.push(position);
        }
    }
    Ok(unmet)
}

/// Checks one value of a transaction, and returns the hash of its name.
fn check_write(
    ctx: &Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    write: &v1::Write,
    value: &Bytes,
) -> Result<Hash, Rejection> {
    let value: v1::NamedValue = decode_in_block(ctx, value)?;
    check_value_of_write(&value, write)?;
    check_name_hash(entry, &value)?;
    Ok(Hash::from_slice(&write.name_hash).unwrap_or_default())
}

/// Checks the values of a transaction as the rule does, as far as that needs no state. Clients do this before they
/// sign or show a transaction, because even a rejected one is stored on every node.
pub fn check_values(body: &Bytes, values: &[Bytes]) -> Result<(), Rejection> {
    let writes = transaction::writes(body)
        .map_err(|error| Rejection::new(RejectReason::BodyMalformed, error))?;
    require_field(values.len() == writes.len(), "values: one for each write")?;
    for (position, (write, value)) in (0..).zip(writes.iter().zip(values)) {
        decoded(value)
            .and_then(|value| check_value_of_write(&value, write))
            .map_err(|rejection| at_write(position, &rejection))?;
    }
    Ok(())
}

fn at_write(position: u32, rejection: &Rejection) -> Rejection {
    Rejection::new(
        rejection.reason,
        format_args!("write {position}: {}", rejection.detail),
    )
}

fn check_value_of_write(value: &v1::NamedValue, write: &v1::Write) -> Decided {
    if write.deleted {
        check_fields_of_deletion(value)?;
    } else {
        check_fields(value)?;
    }
    check_salt(value, write.restricted)?;
    require_with(
        value.name_hash == write.name_hash && value.version == write.version,
        RejectReason::SubjectMismatch,
        "the value must have the name_hash and the version of its write",
    )
}

fn check_fields(value: &v1::NamedValue) -> Decided {
    // The details of a rejection are public, and the lengths in those of `check` would not be.
    require_field(
        check(&value.name, &value.value).is_ok(),
        format_args!(
            "name: 1 to {MAX_NAME} bytes that are seen, without a blank at either end; value: 1 to {MAX_VALUE} bytes"
        ),
    )?;
    require_field(value.reason.is_empty(), "reason: only in a deletion")
}

fn check_fields_of_deletion(value: &v1::NamedValue) -> Decided {
    require_field(
        check_deletion(&value.name, &value.reason).is_ok() && value.value.is_empty(),
        format_args!(
            "a deletion has a valid name, no value, and a reason of at most {MAX_REASON} bytes that are seen"
        ),
    )
}

fn check_salt(value: &v1::NamedValue, is_restricted: bool) -> Decided {
    let has_right_salt = if is_restricted {
        value.salt.len() == 32
            && value.padding.len() <= MAX_PADDING
            && value.padding.iter().all(|byte| *byte == 0)
    } else {
        value.salt.is_empty() && value.padding.is_empty()
    };
    require_field(
        has_right_salt,
        format_args!(
            "salt, padding: 32 bytes and at most {MAX_PADDING} zeros if the body is restricted, or else absent"
        ),
    )
}

fn check_name_hash(entry: &AuthenticatedEntry<'_>, value: &v1::NamedValue) -> Decided {
    require_with(
        value.name_hash == name_hash(&entry.author, &value.name).0[..],
        RejectReason::SubjectMismatch,
        "name_hash must be that of the author's id and the name",
    )
}

/// Checks that the author's approver has co-signed, if the author has one, and that nobody else has.
pub(crate) fn check_approval(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
) -> Result<(), RuleError> {
    let approver = ctx.author(&entry.author)?.unwrap_or_default().approver;
    let is_expected = entry.approvals.iter().all(|id| *id == approver);
    require(is_expected, RejectReason::ApprovalUnexpected)?;
    if !approver.is_empty() && entry.approvals.is_empty() {
        ctx.report_missing_approval(Awaited {
            whose: format!("the author's approver, {}", ctx.name_of(&approver)?),
            authors: vec![approver],
            role: Role::Unspecified,
            count: 1,
        })?;
    }
    Ok(())
}

/// Makes each state the latest one of its name, if every state has the next version. Otherwise writes nothing, and
/// returns the positions of the states that do not. A deletion of a name without a value has no next version. The names
/// must differ.
fn advance(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    mut versions: Vec<(Hash, v1::KvState)>,
) -> Result<Vec<usize>, RuleError> {
    let keys = Vec::from_iter(versions.iter().map(|(name_hash, _)| latest_key(name_hash)));
    let found = ctx.map_get_many(&keys)?;
    let entry_id = entry.id.to_bytes();
    // The entry's id does not cover its approval. Without this key in the state, anybody could put a signature of
    // another key into a proof.
    let approved_by = match entry.approvals.first() {
        Some(approver) => ctx.author(approver)?.unwrap_or_default().public_key,
        None => Bytes::new(),
    };
    let mut changes = Vec::with_capacity(2 * versions.len());
    let mut conflicts = Vec::new();
    for (position, ((name_hash, next), record)) in versions.iter_mut().zip(found).enumerate() {
        let mut latest_version = 0;
        let mut has_value = false;
        if let Some(record) = record {
            let latest: v1::KvState = map::decode(record.clone(), NAMESPACE, &name_hash.0)?;
            latest_version = latest.version;
            has_value = !latest.deleted;
            next.previous = link_of_encoded(&record).to_bytes();
            next.name_number = latest.name_number;
            changes.push((
                map::map_key(NAMESPACE, &earlier_key(name_hash, latest.version)),
                record,
            ));
        }
        if next.version != latest_version + 1 || (next.deleted && !has_value) {
            conflicts.push(position);
        }
        next.entry_id = entry_id.clone();
        next.leaf_index = ctx.leaf_index;
        next.timestamp_ms = ctx.timestamp_ms;
        next.approved_by = approved_by.clone();
    }
    if conflicts.is_empty() {
        let states = versions.iter_mut().map(|(_, state)| state);
        let created = states.filter(|state| state.version == 1).collect();
        author_log::number_names(ctx, &entry.author, created)?;
        let states = versions.iter().map(|(_, state)| canonical::encode(state));
        changes.extend(keys.into_iter().zip(states));
        ctx.map_put_many(changes);
    }
    Ok(conflicts)
}

/// Rejects the transaction as a conflict, if the `items` at any positions have this `fault`.
fn require_none(items: &str, fault: &str, positions: &[usize]) -> Decided {
    if positions.is_empty() {
        return Ok(());
    }
    let listed = Vec::from_iter(positions.iter().take(MAX_LISTED).map(usize::to_string)).join(", ");
    let more = match positions.len().saturating_sub(MAX_LISTED) {
        0 => String::new(),
        more => format!(", and {more} more"),
    };
    let detail = format_args!("the {items} at these positions {fault}: {listed}{more}");
    Err(Rejection::new(RejectReason::VersionConflict, detail))
}
