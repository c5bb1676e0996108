//! Changes of authors: members register them, replace their keys and revoke them.
//!
//! A change applies from the next entry on. Members cannot revoke the last governance keys that
//! they need for any decision. Which key belongs to whom is in `signers`.

use bytes::Bytes;
use cairn_proto::v1::{self, RejectReason};

use crate::crypto::{bls, ed25519};
use crate::data::policy;
use crate::data::state::StateError;
use crate::edition::NO_FORMER_KEYS;
use crate::encoding::canonical;
use crate::governance::members;
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::{Rejection, RuleError, require, require_field, require_with};
use crate::runtime::rule::{AuthenticatedEntry, Kind, kind};
use crate::runtime::{allowance, signers};

pub(crate) static KINDS: [Kind; 3] = [
    kind!(AuthorRegister: Author, Public, about public_key => register),
    kind!(AuthorRekey: AuthorRekey, Public, about author => rekey),
    kind!(AuthorRevoke: AuthorRevoke, Public, about author => revoke),
];

fn register(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    author: v1::Author,
) -> Result<(), RuleError> {
    members::signed_by_members(ctx, entry)?;
    if let Some((name, problem)) = signers::problem(&author) {
        require_field(false, format_args!("{name}: {problem}"))?;
    }
    let free = signers::is_free(ctx, &author.public_key)?;
    require(free, RejectReason::AuthorKeyTaken)?;
    if !author.approver.is_empty() {
        // The new author is not registered yet, so it cannot be its own approver.
        let approver = ctx.author(&author.approver)?;
        let approver = approver.ok_or_else(|| {
            Rejection::new(
                RejectReason::AuthorUnknown,
                "approver: the id of another author, who is registered already",
            )
        })?;
        require_with(
            !approver.public_key.is_empty(),
            RejectReason::AuthorRevoked,
            "approver: its key is revoked",
        )?;
    }
    if !author.seed_key.is_empty() {
        let known = signers::contributor(ctx, &author.seed_key)?.is_some();
        let members = members::current_set(ctx)?.members;
        let mut holders = members.iter().filter(|m| m.seed_key == author.seed_key);
        let one_name = holders.all(|member| member.institution == author.name);
        require(!known && one_name, RejectReason::AuthorKeyTaken)?;
        ctx.enforce_since(
            NO_FORMER_KEYS,
            members::former_keys::check_seed_key(ctx, &author.seed_key),
        )?;
        ctx.charge_work(allowance::PAIRING)?;
    }
    let proven = bls::is_absent_or_proven(&author.seed_key, &author.seed_key_proof);
    require_field(proven, "seed_key: a BLS key with a proof of possession")?;

    signers::register_new(ctx, &author);
    Ok(())
}

fn rekey(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::AuthorRekey,
) -> Result<(), RuleError> {
    members::signed_by_members(ctx, entry)?;
    let author = ctx.author(&given.author)?;
    let author = author.ok_or(RejectReason::AuthorUnknown)?;
    let valid = ed25519::public_key(&given.public_key).is_some();
    require_field(valid, "public_key: a sound Ed25519 key")?;
    let free = signers::is_free(ctx, &given.public_key)?;
    require(free, RejectReason::AuthorKeyTaken)?;

    signers::put_key(ctx, &given.public_key, &given.author, false);
    replace(ctx, &given.author, author, given.public_key);
    Ok(())
}

fn revoke(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::AuthorRevoke,
) -> Result<(), RuleError> {
    members::signed_by_members(ctx, entry)?;
    let author = ctx.author(&given.author)?;
    let author = author.ok_or(RejectReason::AuthorUnknown)?;
    require(!author.public_key.is_empty(), RejectReason::AuthorRevoked)?;
    let others_suffice = offices_without(ctx, &given.author)?;
    require(others_suffice, RejectReason::AuthorNeeded)?;

    replace(ctx, &given.author, author, Bytes::new());
    Ok(())
}

/// Replaces the author's key by `key`. An empty one means that the author cannot sign any more.
fn replace(ctx: &mut Ctx<'_, '_>, id: &Bytes, before: v1::Author, key: Bytes) {
    if !before.public_key.is_empty() {
        signers::put_key(ctx, &before.public_key, id, true);
    }
    let after = v1::Author {
        public_key: key,
        ..before
    };
    ctx.map_put(signers::NAMESPACE, id, canonical::encode(&after));
}

/// Whether the members could still satisfy the policy if the author `id` could not sign. If they
/// could not, nobody could ever register a new key.
fn offices_without(ctx: &Ctx<'_, '_>, id: &[u8]) -> Result<bool, StateError> {
    let set = members::current_set(ctx)?;
    let mut left = Vec::new();
    for member in &set.members {
        let office = ctx.author(&member.office_key)?;
        let signs = office.is_some_and(|office| !office.public_key.is_empty());
        if signs && member.office_key != id {
            left.push(member);
        }
    }
    Ok(policy::satisfies(&set, &left))
}

#[cfg(test)]
mod tests;
