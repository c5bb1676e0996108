//! Checks signers, approvals and mandates of accepted entries whose blocks cannot be replayed.
//!
//! Authors, members, mandates, regions' rules and orders follow from bodies that are never erased. So the rules of
//! these kinds run as in a block, on a small state of their own that begins with the genesis. Of other kinds, only the
//! part of the rule runs that asks who may sign. Nothing here is a second copy of a rule.
//!
//! Nothing else depends on recognitions and rejections of orders, so an authority that restricts such a body only
//! hides the state of that subject. Later entries about it are checked for mandate and approval.
//!
//! Not checked: what an entry does to codes, appeals and prizes; who decides an appeal; quotas; and whether a rejected
//! entry was rightly rejected. [`crate::apps::lottery::replay`] checks the entries of lotteries.

use cairn_proto::v1::{self, EntryKind, RejectReason};

use crate::apps::health_codes::code;
use crate::apps::kv;
use crate::chain::Chain;
use crate::data::admission::Admitted;
use crate::data::keyspace;
use crate::data::state::{Overlay, StateError, StateRead, Writes};
use crate::encoding::canonical;
use crate::engine::kinds;
use crate::entry;
use crate::governance::epochs::Epochs;
use crate::governance::members;
use crate::hash::{self, Hash};
use crate::runtime::ctx::{Ctx, EmptyCaches};
use crate::runtime::rejection::{Rejection, RuleError, split_outcome};
use crate::runtime::{rule, signers};

/// The state has the map's values without its pages. Without a cache, any root but that of the empty map reads them.
const ANY_ROOT: Hash = Hash([1; 32]);

/// A namespace that only this state has, and not the ledger's map. Its keys are the subjects of withheld bodies.
const WITHHELD: &str = "withheld";

/// How much of a kind's rule runs.
#[derive(PartialEq)]
enum Extent {
    /// All of it. Later entries depend on what it writes.
    Whole,
    /// All of it, unless a body with its subject was withheld.
    WholeIfKnown,
    /// Who may make an entry about codes.
    Authorisation,
    /// Whether the author's approver, if it has one, has co-signed a register write.
    Approver,
    /// Only what holds for all entries: that their signers are registered, and that they have not expired.
    Signers,
}

/// There is no default, so that a new kind does not compile without this decision.
fn extent(kind: EntryKind) -> Extent {
    use EntryKind::*;
    match kind {
        AuthorRegister | AuthorRekey | AuthorRevoke | RulesChange => Extent::Whole,
        MembershipPreparation | MembershipChange | MembershipRestart => Extent::Whole,
        MandateGrant | MandateRevoke | RegionRule | StatusOrder => Extent::Whole,
        Recognition | RecognitionRevoke | OrderRejection => Extent::WholeIfKnown,
        CodeIssue | StatusChunk | CheckIn | Appeal | Decision | BodyErasure => {
            Extent::Authorisation
        }
        LotteryOpen | RosterChunk | RosterFreeze | RosterCorrection | DiceRoll => Extent::Signers,
        SeedContribution | BeaconRound | BatchResult | LotteryCertify => Extent::Signers,
        LotteryVoid | Objection | Ruling | Promotion | Redemption | UnitChoices => Extent::Signers,
        NamedValue | Transaction => Extent::Approver,
        Evidence | Unspecified => Extent::Signers,
    }
}

/// Whether no later entry can be checked without the body of an accepted entry of this kind.
pub fn needs_body(kind: EntryKind) -> bool {
    extent(kind) == Extent::Whole
}

/// The result for one entry.
#[derive(Debug)]
pub enum Verdict {
    /// It passes, and changes the state of the check like this. The text says why a later edition would reject it, or
    /// is empty.
    Passes(Writes, String),
    /// The rules reject it, although the ledger has accepted it.
    Violates(Rejection),
    /// The check [needs its body](needs_body).
    LacksBody,
}

/// Checks the accepted entry at `leaf_index`, in the block with `header`. Its signatures must be verified, and its
/// body is the signed one or empty.
///
/// `state` has the writes of the [genesis block](crate::engine::apply::genesis_block), and those of this function for all
/// earlier leaves. `epochs` reach up to the block.
pub fn check(
    (chain, epochs): (&Chain, &Epochs),
    state: &dyn StateRead,
    (header, leaf_index): (&v1::Header, u64),
    signed: v1::SignedEntry,
) -> Result<Verdict, StateError> {
    let envelope: v1::Envelope = match canonical::decode(&signed.envelope) {
        Ok(envelope) => envelope,
        Err(error) => {
            let malformed = Rejection::new(RejectReason::BodyMalformed, error);
            return Ok(Verdict::Violates(malformed));
        }
    };
    if needs_body(envelope.kind()) && envelope.body_len > 0 && signed.body.is_empty() {
        return Ok(Verdict::LacksBody);
    }
    let entry = Admitted {
        id: hash::plain(&signed.envelope),
        equation: entry::equation_in(header.rules_version),
        envelope,
        signed,
        write_tree: Default::default(),
    };
    let (mut overlay, empty) = (Overlay::new(state), EmptyCaches::new());
    let (now_ms, height) = (header.timestamp_ms, header.height);
    let mut ctx = Ctx::new(
        chain,
        now_ms,
        height,
        &mut overlay,
        ANY_ROOT,
        empty.caches(),
    );
    ctx.leaf_index = leaf_index;
    if let Err(rejection) = split_outcome(decide(&mut ctx, epochs, header, &entry))? {
        return Ok(Verdict::Violates(rejection));
    }
    let tolerated = ctx.take_tolerated();
    for (key, value) in ctx.into_map_changes() {
        overlay.put(keyspace::key(keyspace::MAP_VALUE, &[&key.0]), value);
    }
    Ok(Verdict::Passes(overlay.into_writes(), tolerated))
}

fn decide(
    ctx: &mut Ctx<'_, '_>,
    epochs: &Epochs,
    header: &v1::Header,
    entry: &Admitted,
) -> Result<(), RuleError> {
    // A restart is no entry of the log.
    for epoch in members::in_force(ctx)?.epoch..header.epoch {
        let next = epochs.restarted_from(epoch).and(epochs.set(epoch + 1));
        let unrecorded = || {
            let detail = format!("no entry has changed the members of epoch {epoch}");
            Rejection::new(RejectReason::MembershipStaleEpoch, detail)
        };
        members::apply_restart(ctx, next.ok_or_else(unrecorded)?)?;
    }
    ctx.edition = header.rules_version.into();
    let entry = signers::authenticate(ctx, entry)?.ok_or(RejectReason::SignerUnknown)?;
    rule::check_lifetime(ctx, entry.envelope)?;
    match extent(entry.envelope.kind()) {
        Extent::Whole => {
            members::assume_certified(ctx)?;
            Ok(kinds::apply(ctx, &entry)??)
        }
        Extent::WholeIfKnown => {
            let subject = &entry.envelope.subject;
            if entry.body.is_empty() {
                ctx.map_put(WITHHELD, subject, entry.id.to_bytes());
            }
            match ctx.map_get(WITHHELD, subject)? {
                Some(_) => code::rules::authorise(ctx, &entry),
                None => Ok(kinds::apply(ctx, &entry)??),
            }
        }
        Extent::Authorisation => code::rules::authorise(ctx, &entry),
        Extent::Approver => kv::rules::check_approval(ctx, &entry),
        Extent::Signers => Ok(()),
    }
}
