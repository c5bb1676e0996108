//! Apply: computes the next block from a state and a proposal, with the same result on every node.
//!
//! Every entry of the proposal gets one outcome, or leaves no trace because it is malformed, lacks
//! a valid signature or an approval, is from an unknown author, or was recorded before. An entry
//! that violates a rule is rejected, which is an outcome and not an error. Errors are fatal: the
//! node stops before its state can diverge. Everything that is read is covered by `map_root` or was
//! rebuilt from the log. Times come with the proposal; disks and the choice of proposals belong
//! elsewhere.

mod proposal;
mod restart;

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_proto::schema::Described as _;
use cairn_proto::v1::{self, EntryKind, RejectReason};

use crate::apps::health_codes::code;
use crate::apps::lottery;
use crate::chain::{self, Chain, NEWEST_RULES};
use crate::data::admission::Admitted;
use crate::data::checkpoint::{self, CertifiedCheckpoint};
use crate::data::log::{self, TreeHash, TreeId};
use crate::data::records::{self, Tip, header_at, tip};
use crate::data::state::{MemoryState, Overlay, StateError, StateRead, Writes};
use crate::data::{header, keyspace, map};
use crate::encoding::canonical::{self, Problem};
use crate::engine::kinds;
use crate::governance::{members, upgrade};
use crate::hash::Hash;
use crate::runtime::ctx::{Ctx, EmptyCaches};
use crate::runtime::rejection::Decided;
use crate::runtime::rule::{self, AuthenticatedEntry};
use crate::runtime::{allowance, author_log, idempotency, signers};

pub use crate::runtime::ctx::RuleCaches;
pub use crate::runtime::ctx::{Awaited, Caches};
pub use crate::runtime::rejection::Rejection;
pub use proposal::{FindAdmitted, Proposal};
pub use restart::{NoRestart, restart};

/// Why a block could not be applied. Fatal: the node stops.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ApplyError {
    /// The state could not be read, or is damaged.
    #[error(transparent)]
    State(#[from] StateError),
    /// There is no genesis block yet.
    #[error("the state has no genesis block")]
    NoGenesis,
    /// The members have agreed on rules that this program does not know. Upgrade the program.
    #[error(
        "from block {height} on, the ledger uses rules version {version}, and this binary supports versions up to \
         {NEWEST_RULES}: install a newer binary and start the node again; nothing is lost"
    )]
    RulesVersion {
        /// The first block with these rules.
        height: u64,
        /// The version of these rules.
        version: u32,
    },
    /// A restart that does not verify.
    #[error("the disaster recovery is invalid: {0}")]
    Restart(String),
    /// Members certified another block than the one that this node computed.
    #[error(
        "members certified {certified} at height {height}, this node computed {computed}: stop, keep the data, and compare the nodes by replaying the ledger"
    )]
    CertifiedOtherwise {
        /// The height of the block.
        height: u64,
        /// The hash of the certified header.
        certified: Hash,
        /// The hash of the header that this node computed.
        computed: Hash,
    },
}

/// A block and the changes of the state that it makes.
#[derive(Debug, Clone, PartialEq)]
pub struct Applied {
    /// The header.
    pub header: v1::Header,
    /// Its canonical bytes.
    pub header_bytes: Bytes,
    /// Their hash.
    pub header_hash: Hash,
    /// The outcomes of the recorded entries, in order.
    pub outcomes: Vec<v1::Outcome>,
    /// For each outcome the details of its rejection. They are for the author, and not recorded. An
    /// accepted entry has details only if a later edition of the rules would reject it.
    pub details: Vec<String>,
    /// Entries that were left out. Their authors may submit them again, later or with other
    /// approvals.
    pub dropped: Vec<DroppedEntry>,
    /// The changes of the state.
    pub writes: Writes,
}

/// An entry of the proposal that was left out of the block without a trace.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DroppedEntry {
    /// The id of the entry.
    pub entry_id: Hash,
    /// A hash that distinguishes copies of the entry with different approvals.
    pub signed_hash: Hash,
}

/// The genesis block, at height 0. It is a checkpoint, with the authors, mandates and members of
/// the genesis in the map. The members certify it before there is a leader, so a new ledger can
/// answer with proofs before its first entry.
pub fn genesis_block(chain: &Chain) -> Result<Applied, ApplyError> {
    let nothing = MemoryState::default();
    let mut overlay: Overlay<'_> = Overlay::new(&nothing);
    let created_at_ms = chain.genesis.created_at_ms;
    let empty = EmptyCaches::new();
    let caches = empty.caches();
    let mut ctx = Ctx::new(chain, created_at_ms, 0, &mut overlay, Hash::ZERO, caches);
    for author in &chain.genesis.authors {
        signers::register_new(&mut ctx, author);
    }
    for mandate in &chain.genesis.mandates {
        code::put_mandate(&mut ctx, mandate);
    }
    members::init_from_genesis(&mut ctx);
    let changes = ctx.into_map_changes();
    let (map_root, pages) = map::update(&nothing, caches.map, &Hash::ZERO, changes)?;
    let members_hash = chain::members_hash(&chain.members);
    let header = v1::Header {
        chain_id: chain.id.to_bytes(),
        epoch: chain.members.epoch,
        height: 0,
        parent_hash: Hash::ZERO.to_bytes(),
        timestamp_ms: created_at_ms,
        term: 0,
        rules_version: chain.genesis.rules_version,
        tree_size: 0,
        log_root: TreeId::LEDGER.hash().empty_root().to_bytes(),
        map_root: map_root.to_bytes(),
        outcomes_root: TreeHash::Blake3.empty_root().to_bytes(),
        members_hash: members_hash.to_bytes(),
        next_members_hash: members_hash.to_bytes(),
        checkpoint: true,
        raft_index: 0,
    };
    Ok(finish_block(
        (overlay, pages),
        None,
        header,
        None,
        Block::default(),
    ))
}

/// The position of a proposal in the Raft log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Place {
    /// The term of the proposal.
    pub term: u64,
    /// The log index of the proposal.
    pub index: u64,
}

impl Place {
    /// The position of this block's proposal in the Raft log.
    pub fn of(header: &v1::Header) -> Place {
        Place {
            term: header.term,
            index: header.raft_index,
        }
    }
}

/// Like [`apply`], but verifies and reads everything anew, without caches.
pub fn replay(
    chain: &Chain,
    state: &dyn StateRead,
    proposal: &v1::Proposal,
    place: Place,
) -> Result<Applied, ApplyError> {
    let empty = EmptyCaches::new();
    let proposal = Proposal::of(chain, proposal.clone());
    apply(chain, state, empty.caches(), &proposal, place)
}

/// Applies `proposal`, committed at `place` in the Raft log, to `state`.
pub fn apply(
    chain: &Chain,
    state: &dyn StateRead,
    caches: Caches<'_>,
    proposal: &Proposal,
    place: Place,
) -> Result<Applied, ApplyError> {
    let parent = tip(state)?.ok_or(ApplyError::NoGenesis)?;
    if let Some(entry) = &proposal.fields.restart {
        let certificate = proposal.fields.certificate.clone().unwrap_or_default();
        return restart::restart(chain, state, &certificate, entry)
            .map_err(|error| ApplyError::Restart(error.to_string()));
    }
    let height = parent.header.height + 1;
    let mut overlay = Overlay::new(state);
    let map_root = parent.map_root()?;
    let ctx = Ctx::new(
        chain,
        parent.header.timestamp_ms,
        height,
        &mut overlay,
        map_root,
        caches,
    );
    let mut ctx = ctx.with_kinds(kinds::is_erasable);
    let version = upgrade::at(&ctx, height, parent.header.rules_version)?;
    if !(1..=NEWEST_RULES).contains(&version) {
        return Err(ApplyError::RulesVersion { height, version });
    }
    ctx.edition = version.into();
    let empty = Proposal::default();
    let proposal = if proposal.is_readable_in(ctx.edition) {
        proposal
    } else {
        &empty
    };
    let proposed = &proposal.fields;
    let timestamp_ms = parent.header.timestamp_ms.max(proposed.timestamp_ms);
    ctx.timestamp_ms = timestamp_ms;
    author_log::begin(&mut ctx, &parent.header);
    code::rewrite::advance(&mut ctx, &parent.header)?;
    lottery::rules::list_earlier(&mut ctx, &parent.header)?;

    let certificate = known_certificate(chain, state, proposal.certificate())?;
    if let Some(known) = &certificate {
        lottery::rules::confirm_periods(&mut ctx, &parent.header, known)?;
        lottery::rules::note_certificate(
            &mut ctx,
            known.header().timestamp_ms,
            known.certified_by_ms(),
        )?;
        members::note_certificate(&mut ctx, known)?;
    }
    let mut block = Block::after(&parent);
    let admitted = proposal.admitted_in(ctx.edition, chain);
    block.recorded = records::recorded_among(state, admitted.iter().map(|(entry, _)| entry.id))?;
    for (entry, bytes) in admitted {
        if block.is_acceptable(&ctx, entry) {
            block.record(&mut ctx, entry, bytes)?;
        }
        // Entries after a membership change leave no trace and can be submitted again: the change's
        // block is the last of its epoch.
        if members::changed_in_block(&ctx)? {
            break;
        }
    }
    let membership = members::in_force(&ctx)?;
    let changed = members::changed_in_block(&ctx)?;
    let next_members_hash = if changed {
        chain::members_hash(&members::set_of(&ctx, membership.epoch)?)
    } else {
        parent.next_members_hash()?
    };
    // Nothing later is certified before the membership change: until the chain contains its
    // certificate, no block is a checkpoint.
    let wanted = proposed.checkpoint || parent.checkpoint_is_due(chain, height, timestamp_ms);

    let changes = ctx.into_map_changes();
    let log_root = log::append(
        &mut overlay,
        &TreeId::LEDGER,
        parent.header.tree_size,
        &block.leaves,
    )?;
    let (map_root, pages) = map::update(state, caches.map, &map_root, changes)?;
    let header = v1::Header {
        height,
        parent_hash: parent.header_hash.to_bytes(),
        timestamp_ms,
        term: place.term,
        raft_index: place.index,
        tree_size: block.next_leaf,
        log_root: log_root.to_bytes(),
        map_root: map_root.to_bytes(),
        outcomes_root: outcomes_root(&block.outcomes).to_bytes(),
        epoch: membership.epoch - u64::from(changed),
        members_hash: parent.header.next_members_hash.clone(),
        next_members_hash: next_members_hash.to_bytes(),
        rules_version: version,
        checkpoint: changed || (wanted && !membership.pending),
        ..parent.header.clone()
    };
    let recorded = v1::Proposal {
        timestamp_ms: proposed.timestamp_ms,
        checkpoint: proposed.checkpoint,
        certificate: certificate.map(|known| known.to_proto()),
        ..v1::Proposal::default()
    };
    Ok(finish_block(
        (overlay, pages),
        Some(&parent),
        header,
        Some(recorded),
        block,
    ))
}

/// Whether blocks still have values of earlier editions to rewrite, which they do even without entries.
/// `header` is that of the newest block in `state`.
pub(crate) fn wants_blocks(state: &dyn StateRead, header: &v1::Header) -> Result<bool, StateError> {
    code::rewrite::is_unfinished(state, header.rules_version)
}

/// From when on a leader should propose an empty checkpoint, with its newest certificate: 0 for at
/// once, `None` if no rule waits for a block. `header` is that of the newest block in `state`, which
/// must be certified. This includes `wants_blocks`, and the times at which lotteries close.
pub fn block_wanted_at(
    chain: &Chain,
    state: &dyn StateRead,
    header: &v1::Header,
) -> Result<Option<u64>, StateError> {
    match wants_blocks(state, header)? {
        true => Ok(Some(0)),
        false => lottery::rules::block_wanted_at(chain, state, header),
    }
}

/// Writes the block and the tip, in addition to the changes of its entries and of the map.
fn finish_block(
    (mut overlay, pages): (Overlay<'_>, Writes),
    parent: Option<&Tip>,
    header: v1::Header,
    proposal: Option<v1::Proposal>,
    decided: Block,
) -> Applied {
    let header_bytes = canonical::encode(&header);
    let block = v1::Block {
        header: header_bytes.clone(),
        proposal,
        outcomes: decided.outcomes,
    };
    let key = keyspace::key(keyspace::BLOCK, &[&header.height.to_be_bytes()]);
    overlay.put(key, canonical::encode(&block));
    records::put_tip(&mut overlay, parent, &header, &header_bytes);
    let mut writes = overlay.into_writes();
    writes.extend(pages);
    Applied {
        header_hash: checkpoint::header_hash(&header_bytes),
        header,
        header_bytes,
        outcomes: block.outcomes,
        details: decided.details,
        dropped: decided.dropped,
        writes,
    }
}

/// The proposal's certificate, if it is valid and for a block that this node has. A leader may omit
/// it or send an invalid one; neither changes the result.
fn known_certificate(
    chain: &Chain,
    state: &dyn StateRead,
    proposed: Option<&v1::Checkpoint>,
) -> Result<Option<CertifiedCheckpoint>, ApplyError> {
    let Some(proposed) = proposed else {
        return Ok(None);
    };
    let Ok(header) = header::read(&chain.id, &proposed.header) else {
        return Ok(None);
    };
    let Some(members) = members::recorded(state, header.epoch)? else {
        return Ok(None);
    };
    let verify = chain.verify_once();
    let Ok(certified) = checkpoint::certify_with(&verify, &chain.id, &members, proposed) else {
        return Ok(None);
    };
    let height = certified.header().height;
    let Some(ours) = header_at(state, height)? else {
        return Ok(None);
    };
    // After a restart, certificates of the former members belong to the abandoned branch.
    if header::read(&chain.id, &ours).is_ok_and(|ours| ours.epoch != header.epoch) {
        return Ok(None);
    }
    let computed = checkpoint::header_hash(&ours);
    if computed == certified.header_hash() {
        return Ok(Some(certified));
    }
    Err(ApplyError::CertifiedOtherwise {
        height,
        certified: certified.header_hash(),
        computed,
    })
}

/// The result of checking an entry before it is submitted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DryRun {
    /// Why it would be rejected, apart from missing approvals.
    pub rejection: Option<Rejection>,
    /// The approvals that are missing.
    pub awaited: Vec<Awaited>,
}

impl From<DryRun> for v1::CheckEntryResponse {
    fn from(dry_run: DryRun) -> Self {
        let Rejection { reason, detail } = dry_run.rejection.unwrap_or(Rejection {
            reason: RejectReason::Unspecified,
            detail: String::new(),
        });
        let missing = dry_run.awaited.iter().map(|awaited| v1::MissingApproval {
            authors: awaited.authors.concat().into(),
            role: awaited.role.into(),
            count: awaited.count,
        });
        v1::CheckEntryResponse {
            reason: reason.into(),
            detail,
            missing: missing.collect(),
            awaited: dry_run.awaited.into_iter().map(|it| it.whose).collect(),
        }
    }
}

/// Why a block stamped `now_ms` after `state` would leave the entry out without a trace, if it
/// would. Nodes tell the client, who would otherwise wait for an outcome that never comes, and do
/// not forward the entry. An entry that needs a later edition of the rules is held back as well,
/// because it can be submitted again when the ledger has changed to it. So is one that breaks a rule
/// which the ledger's edition lacks. The check changes nothing, and avoids work that an attacker could
/// make expensive.
pub fn drop_reason(
    chain: &Chain,
    state: &dyn StateRead,
    entry: &Admitted,
    now_ms: u64,
) -> Result<Option<RejectReason>, StateError> {
    let mut is_early = false;
    let dry_run = in_next_block(chain, state, entry, now_ms, |ctx, authenticated| {
        let decided = match depends_on_approvals(entry) {
            true => decide(ctx, authenticated),
            false => kinds::check_later_rules(ctx, authenticated),
        };
        is_early = ctx.is_rejected_early();
        decided
    })?;
    if !dry_run.awaited.is_empty() {
        return Ok(Some(RejectReason::ApprovalMissing));
    }
    let reason = dry_run.rejection.map(|rejection| rejection.reason);
    Ok(reason.filter(|reason| is_early || leaves_no_trace(reason)))
}

/// The result that the entry would probably have in a block stamped `now_ms` after `state`, without
/// the work of applying it. The check changes nothing. Of most kinds that are sent in bulk, only the
/// format and what nodes refuse is checked, because their rules do all of their work before they decide.
pub fn dry_run(
    chain: &Chain,
    state: &dyn StateRead,
    entry: &Admitted,
    now_ms: u64,
) -> Result<DryRun, StateError> {
    let bulk = kinds::of(entry.envelope.kind()).filter(|kind| !kind.has_dry_run);
    in_next_block(chain, state, entry, now_ms, |ctx, entry| match bulk {
        Some(kind) => {
            let in_time = rule::check_lifetime(ctx, entry.envelope).map_err(Rejection::from);
            match in_time.and_then(|()| rule::check_format(ctx, entry, kind)) {
                Ok(()) => kinds::check_later_rules(ctx, entry),
                rejected => Ok(rejected),
            }
        }
        None => decide(ctx, entry),
    })
}

/// Whether the entry lacks an approval, whatever its lifetime is. A block checks the lifetime first, and so would
/// record an expired draft as rejected, which publishes a body that nobody has approved.
pub fn lacks_approval(
    chain: &Chain,
    state: &dyn StateRead,
    entry: &Admitted,
    now_ms: u64,
) -> Result<bool, StateError> {
    if !depends_on_approvals(entry) {
        return Ok(false);
    }
    let dry_run = in_next_block(chain, state, entry, now_ms, kinds::apply)?;
    Ok(!dry_run.awaited.is_empty())
}

/// The result of `decide` for the entry in a hypothetical next block.
fn in_next_block(
    chain: &Chain,
    state: &dyn StateRead,
    entry: &Admitted,
    now_ms: u64,
    decide: impl FnOnce(&mut Ctx<'_, '_>, &AuthenticatedEntry<'_>) -> Result<Decided, StateError>,
) -> Result<DryRun, StateError> {
    let Some(tip) = tip(state)? else {
        return Ok(DryRun::default());
    };
    // The newest block of an idle chain may be old.
    let timestamp_ms = tip.header.timestamp_ms.max(now_ms);
    let mut overlay = Overlay::new(state);
    let empty = EmptyCaches::new();
    let height = tip.header.height + 1;
    let map_root = tip.map_root()?;
    let ctx = Ctx::new(
        chain,
        timestamp_ms,
        height,
        &mut overlay,
        map_root,
        empty.caches(),
    );
    let mut ctx = ctx.with_kinds(kinds::is_erasable).into_dry_run();
    ctx.leaf_index = tip.header.tree_size;
    ctx.edition = upgrade::at(&ctx, height, tip.header.rules_version)?.into();
    let decided = match check_known_in(ctx.edition.number(), entry) {
        Err(too_early) => Err(too_early),
        Ok(()) => match authenticated(&ctx, entry)? {
            Ok(entry) => decide(&mut ctx, &entry)?,
            Err(reason) => Err(reason.into()),
        },
    };
    Ok(DryRun {
        rejection: decided.err(),
        awaited: ctx.awaited(),
    })
}

/// Checks that this edition of the rules knows the entry's kind and all of its fields.
fn check_known_in(edition: u32, entry: &Admitted) -> Decided {
    // The newest edition knows all that this program knows.
    if edition >= NEWEST_RULES {
        return Ok(());
    }
    let envelope = (v1::Envelope::schema(), &entry.signed.envelope);
    let body = kinds::of(entry.envelope.kind()).map(|kind| ((kind.body)(), entry.body()));
    for (schema, bytes) in [Some(envelope), body].into_iter().flatten() {
        let checked = canonical::check_in(edition, schema, bytes);
        if let Err(Problem::LaterEdition {
            edition: needed, ..
        }) = checked.map_err(|e| e.problem)
        {
            let detail = format_args!("the ledger uses edition {edition}; this needs {needed}");
            return Err(Rejection::new(RejectReason::EditionTooEarly, detail));
        }
    }
    Ok(())
}

/// Whether only the whole rule shows if the entry has the right approvals.
fn depends_on_approvals(entry: &Admitted) -> bool {
    let kind = kinds::of(entry.envelope.kind());
    kind.is_none_or(|kind| kind.is_run_at_admission) || entry.approvals().next().is_some()
}

/// Whether an entry with this reason leaves no trace. The id covers only the envelope, not the
/// approvals, so somebody could remove or add an approval in transit: recording that copy would use
/// up the id of the complete entry. An author without quota would otherwise exceed it further.
/// Unknown authors leave no trace, either. No rule gives `EditionTooEarly`: it is only said before an
/// entry is queued.
fn leaves_no_trace(reason: &RejectReason) -> bool {
    matches!(
        reason,
        RejectReason::ApprovalMissing
            | RejectReason::ApprovalUnexpected
            | RejectReason::AllowanceSpent
            | RejectReason::SignerUnknown
            | RejectReason::EditionTooEarly
    )
}

/// The outcomes of one block's entries.
#[derive(Debug, Default)]
struct Block {
    parent_hash: Hash,
    next_leaf: u64,
    /// The proposal's entries that have an outcome, in this block or an earlier one.
    recorded: BTreeSet<Hash>,
    leaves: Vec<Hash>,
    outcomes: Vec<v1::Outcome>,
    details: Vec<String>,
    dropped: Vec<DroppedEntry>,
}

impl Block {
    fn after(parent: &Tip) -> Self {
        Self {
            parent_hash: parent.header_hash,
            next_leaf: parent.header.tree_size,
            ..Self::default()
        }
    }

    /// Whether the entry is well-formed in this edition, and was not recorded before.
    fn is_acceptable(&self, ctx: &Ctx<'_, '_>, entry: &Admitted) -> bool {
        // To programs that know only this edition of the rules, an envelope with a later kind is malformed.
        let edition = ctx.edition.number();
        let is_known = |schema, bytes| canonical::check_in(edition, schema, bytes).is_ok();
        // They decode the body of a transaction at admission, so the same holds for a later field in that body.
        let may_have_later_body =
            edition < NEWEST_RULES && entry.envelope.kind() == EntryKind::Transaction;
        is_known(v1::Envelope::schema(), &entry.signed.envelope)
            && (!may_have_later_body || is_known(v1::Transaction::schema(), entry.body()))
            && !self.recorded.contains(&entry.id)
    }

    /// Decides about an entry and stores its `bytes` with its outcome. Rejected entries are stored,
    /// too, because auditors replay them.
    fn record(
        &mut self,
        ctx: &mut Ctx<'_, '_>,
        entry: &Admitted,
        bytes: &Bytes,
    ) -> Result<(), StateError> {
        let dropped = || DroppedEntry {
            entry_id: entry.id,
            signed_hash: entry.signed_hash(),
        };
        ctx.leaf_index = self.next_leaf;
        ctx.position = self.outcomes.len() as u32;
        let Ok(signed) = authenticated(ctx, entry)? else {
            self.dropped.push(dropped());
            return Ok(());
        };
        let (decided, detail) = match (decide(ctx, &signed)?, ctx.take_tolerated()) {
            (Ok(()), tolerated) => (Ok(()), tolerated),
            (Err(rejection), _) => (Err(rejection.reason), rejection.detail),
        };
        let work = ctx.take_work();
        if decided.as_ref().is_err_and(leaves_no_trace) {
            self.dropped.push(dropped());
            return Ok(());
        }
        let weight = bytes.len() as u64 + work;
        allowance::count(ctx, &signed.author, weight, decided.is_err())?;
        let place = records::place(ctx.height, ctx.position);
        records::put_entry(ctx.state, &place, bytes, &entry.signed);
        let outcome = match decided {
            Ok(()) => {
                let leaf_index = self.next_leaf;
                let key = keyspace::key(keyspace::LEAF, &[&leaf_index.to_be_bytes()]);
                let record = [&place[..], self.parent_hash.as_bytes()].concat();
                ctx.state.put(key, record);
                let (envelope, signatures) = (&entry.signed.envelope, &entry.signed.signatures);
                let leaf_hash = log::entry_leaf_hash(&self.parent_hash, envelope, signatures);
                author_log::add_entry(ctx, &signed, &leaf_hash)?;
                self.leaves.push(leaf_hash);
                self.next_leaf += 1;
                v1::Outcome {
                    entry_id: entry.id.to_bytes(),
                    rejected: 0,
                    leaf_index,
                }
            }
            Err(reason) => v1::Outcome {
                entry_id: entry.id.to_bytes(),
                rejected: reason as i32,
                leaf_index: 0,
            },
        };
        records::put_outcome(ctx.state, &entry.id, ctx.height, &outcome);
        self.recorded.insert(entry.id);
        self.outcomes.push(outcome);
        self.details.push(detail);
        Ok(())
    }
}

/// The entry with the authors who signed it, if all are registered and the author has quota left.
fn authenticated<'a>(
    ctx: &Ctx<'_, '_>,
    entry: &'a Admitted,
) -> Result<Result<AuthenticatedEntry<'a>, RejectReason>, StateError> {
    let Some(entry) = signers::authenticate(ctx, entry)? else {
        return Ok(Err(RejectReason::SignerUnknown));
    };
    Ok(match allowance::is_spent(ctx, &entry.author)? {
        true => Err(RejectReason::AllowanceSpent),
        false => Ok(entry),
    })
}

/// Decides about an entry by the rule of its kind.
fn decide(ctx: &mut Ctx<'_, '_>, entry: &AuthenticatedEntry<'_>) -> Result<Decided, StateError> {
    match rule::check_lifetime(ctx, entry.envelope) {
        Ok(()) => idempotency::once(ctx, entry, |ctx| kinds::apply(ctx, entry)),
        Err(reason) => Ok(Err(reason.into())),
    }
}

/// The Merkle root (RFC 9162) of the outcomes: entry id (32) ‖ reason (4, big-endian) ‖ leaf index
/// (8).
pub(crate) fn outcomes_root(outcomes: &[v1::Outcome]) -> Hash {
    let leaf = |outcome: &v1::Outcome| {
        let reason = outcome.rejected.to_be_bytes();
        let index = outcome.leaf_index.to_be_bytes();
        TreeHash::Blake3.leaf(&[&outcome.entry_id[..], &reason, &index].concat())
    };
    let leaves: Vec<Hash> = outcomes.iter().map(leaf).collect();
    TreeHash::Blake3.root_of(&leaves)
}

#[cfg(test)]
mod tests;
