//! Definitions for rules: the entry that a rule gets, and the row that registers it.
//!
//! Before a rule is called, the entry's body is decoded and compared with the envelope's subject.
//! The table of all rows is in `kinds`.

use bytes::Bytes;
use cairn_proto::schema::{Described, Schema};
use cairn_proto::v1::{self, EntryKind, RejectReason, Visibility};
use prost::Message;

use crate::chain::NEWEST_RULES;
use crate::data::disclosure::{Disclosure, is_in_lottery_record};
use crate::data::state::{StateError, StateRead};
use crate::data::transaction::WriteTree;
use crate::edition::{Feature, PUBLIC_LOTTERY_RECORDS};
use crate::encoding::canonical::{self, CanonicalError};
use crate::hash::Hash;
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::{Decided, Rejection, RuleError, require, require_with};

/// An entry with the ids of the authors that signed it. These ids do not change when a key is
/// replaced.
#[derive(Debug)]
pub(crate) struct AuthenticatedEntry<'a> {
    /// The entry's id.
    pub id: Hash,
    pub envelope: &'a v1::Envelope,
    pub body: &'a Bytes,
    /// The values of a transaction.
    pub values: &'a [Bytes],
    /// The tree of a transaction's writes.
    pub write_tree: &'a WriteTree,
    /// The author's id, 32 bytes.
    pub author: Bytes,
    /// The ids of the co-signers, each once.
    pub approvals: Vec<Bytes>,
}

/// A row of the table of entry kinds.
#[derive(Debug)]
pub struct Kind {
    /// The number of the kind in the envelope.
    pub kind: EntryKind,
    /// The field table of the body.
    pub body: fn() -> &'static Schema,
    /// The field of the body that the envelope's subject repeats. Without one, the subject is
    /// empty.
    pub about: Option<&'static str>,
    /// Who is shown the body unless its author chooses otherwise. Restricted: the body can contain
    /// a health code, a blind, or something else that points to a person.
    pub visibility: Visibility,
    /// Whether a node runs the whole rule before it queues an entry without approvals, to find out if one is missing.
    pub(crate) is_run_at_admission: bool,
    /// Whether a dry run applies the whole rule. For most bulk kinds, that would cost too much.
    pub has_dry_run: bool,
    /// Whether the body may be erased. Nothing reads it again after it was applied: the map
    /// contains everything that follows from it.
    pub erasable: bool,
    /// The change of the rules from which on `erasable` holds.
    pub(crate) erasable_since: Feature,
    pub(crate) rule: Rule,
    /// The checks of the rule that need only the body, and hold in every edition. Clients apply them before they sign.
    pub(crate) field_checks: FieldChecks,
    /// For a bulk kind: the cheap part of the rule that nodes apply at admission, because a block would leave the entry
    /// out, or because earlier editions lack it.
    pub(crate) later_rules: Option<Rule>,
    /// The reasons for which the rule gives no details, and the function that finds them later.
    pub(crate) explainer: Option<(&'static [RejectReason], Explainer)>,
    /// The keys of the map that a node should read ahead of the rule.
    pub(crate) reads: Reads,
}

/// Checks the fields of an encoded body.
pub(crate) type FieldChecks = fn(&Bytes) -> Decided;

/// The keys of the map for an envelope's subject and a body. Neither was checked, and no result depends on it.
pub(crate) type Reads = fn(&[u8], &Bytes) -> Vec<Hash>;

/// Finds the details of a rejection from a state and the entry's body. Returns an empty text if the
/// state shows none. It may read a million records, so blocks never call it.
pub type Explainer = fn(&dyn StateRead, &[u8]) -> Result<String, StateError>;

/// Decides about an entry, and changes the state if it is accepted.
pub(crate) type Rule = fn(&mut Ctx<'_, '_>, &AuthenticatedEntry<'_>) -> Result<(), RuleError>;

impl Kind {
    /// The subject that the envelope must have for this `body`.
    pub fn subject(&self, body: &Bytes) -> Bytes {
        named_field((self.body)(), self.about, body)
    }

    /// Who can read each field of a body with this visibility.
    pub fn disclosure(&self, visibility: Visibility) -> Disclosure {
        Disclosure::of(self.kind, (self.body)(), visibility)
    }

    /// Checks the format of a body, as far as that needs no state. Even a rejected entry is stored on every node, so a
    /// client checks this before it signs: an ID number in place of a health code must not leave the machine.
    pub fn check_body(&self, body: &Bytes) -> Result<(), Rejection> {
        canonical::check_in(NEWEST_RULES, (self.body)(), body).map_err(malformed)?;
        (self.field_checks)(body)
    }

    pub(crate) const fn checking(self, field_checks: FieldChecks) -> Kind {
        Kind {
            field_checks,
            ..self
        }
    }

    /// For entries that are large, and sent by the thousand.
    pub(crate) const fn bulk(self) -> Kind {
        Kind {
            has_dry_run: false,
            ..self.not_run_at_admission()
        }
    }

    pub(crate) const fn not_run_at_admission(self) -> Kind {
        Kind {
            is_run_at_admission: false,
            ..self
        }
    }

    pub(crate) const fn with_dry_run(self) -> Kind {
        Kind {
            has_dry_run: true,
            ..self
        }
    }

    pub(crate) const fn erasable(self) -> Kind {
        self.erasable_since(Feature::ORIGINAL)
    }

    pub(crate) const fn erasable_since(self, feature: Feature) -> Kind {
        Kind {
            erasable: true,
            erasable_since: feature,
            ..self
        }
    }

    pub(crate) const fn admitted_by(self, later_rules: Rule) -> Kind {
        Kind {
            later_rules: Some(later_rules),
            ..self
        }
    }

    pub(crate) const fn reading(self, reads: Reads) -> Kind {
        Kind { reads, ..self }
    }

    pub(crate) const fn explained(self, reasons: &'static [RejectReason], by: Explainer) -> Kind {
        Kind {
            explainer: Some((reasons, by)),
            ..self
        }
    }
}

/// Defines a row: `kind!(MandateGrant: Mandate, Public, about authority => mandates::grant)`. It
/// names the kind, the message of its body, the default visibility, the field that the subject
/// repeats, and the rule, which gets the decoded body. The visibility cannot be left out, so that no
/// kind becomes public by accident.
macro_rules! kind {
    ($kind:ident: $body:ident, $visibility:ident $(, about $about:ident)? => $rule:path) => {
        $crate::runtime::rule::Kind {
            kind: cairn_proto::v1::EntryKind::$kind,
            body: <cairn_proto::v1::$body as cairn_proto::schema::Described>::schema,
            about: $crate::runtime::rule::first_name(&[$(stringify!($about))?]),
            visibility: cairn_proto::v1::Visibility::$visibility,
            is_run_at_admission: true,
            has_dry_run: true,
            erasable: false,
            erasable_since: $crate::edition::Feature::ORIGINAL,
            explainer: None,
            later_rules: None,
            field_checks: |_| Ok(()),
            reads: |_, _| Vec::new(),
            rule: |ctx, entry| {
                let body: cairn_proto::v1::$body = $crate::runtime::rule::decode_body(ctx, entry)?;
                let schema = <cairn_proto::v1::$body as cairn_proto::schema::Described>::schema();
                let about = $crate::runtime::rule::first_name(&[$(stringify!($about))?]);
                $crate::runtime::rule::check_subject(entry, schema, about)?;
                $crate::runtime::rule::check_visibility(ctx, entry)?;
                $rule(ctx, entry, body)
            },
        }
    };
}
pub(crate) use kind;

pub(crate) const fn first_name(names: &[&'static str]) -> Option<&'static str> {
    names.first().copied()
}

/// The bytes of the field with this name in a body, or none.
pub(crate) fn named_field(schema: &Schema, name: Option<&str>, body: &Bytes) -> Bytes {
    let named = schema.fields.iter().find(|field| name == Some(field.name));
    let found = named.and_then(|field| canonical::elements(body, field.tag).next());
    found.unwrap_or_default()
}

/// Checks that the envelope's subject matches the body.
pub(crate) fn check_subject(
    entry: &AuthenticatedEntry<'_>,
    schema: &Schema,
    about: Option<&str>,
) -> Decided {
    let subject = named_field(schema, about, entry.body);
    let wanted = about.unwrap_or("empty");
    require_with(
        entry.envelope.subject == subject,
        RejectReason::SubjectMismatch,
        format_args!("the subject must be {wanted}"),
    )
}

/// Checks that everybody can read an entry that is needed to check a lottery.
pub(crate) fn check_visibility(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
) -> Result<(), RuleError> {
    let is_allowed = entry.envelope.visibility() == Visibility::Public
        || !is_in_lottery_record(entry.envelope.kind());
    let decided = require_with(
        is_allowed,
        RejectReason::FieldOutOfRange,
        "visibility: public, because everybody needs this body to check the lottery",
    );
    ctx.enforce_since(PUBLIC_LOTTERY_RECORDS, decided.map_err(RuleError::from))
}

/// The entry's body. Programs that know only the block's edition of the rules reject a later field as
/// malformed, so every program does.
pub(crate) fn decode_body<M: Message + Default + Described>(
    ctx: &Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
) -> Result<M, Rejection> {
    decode_in_block(ctx, entry.body)
}

/// Like [`decode_body`], for any message that an entry carries.
pub(crate) fn decode_in_block<M: Message + Default + Described>(
    ctx: &Ctx<'_, '_>,
    bytes: &Bytes,
) -> Result<M, Rejection> {
    canonical::decode_in(ctx.edition.number(), bytes).map_err(malformed)
}

/// Decodes a body for [`FieldChecks`].
pub(crate) fn decoded<M: Message + Default + Described>(body: &Bytes) -> Result<M, Rejection> {
    canonical::decode_shared(body).map_err(malformed)
}

fn malformed(error: CanonicalError) -> Rejection {
    Rejection::new(RejectReason::BodyMalformed, error)
}

/// Checks what can be checked of a body without the rule: its format and the envelope's subject.
pub(crate) fn check_format(
    ctx: &Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    kind: &Kind,
) -> Decided {
    let schema = (kind.body)();
    canonical::check_in(ctx.edition.number(), schema, entry.body).map_err(malformed)?;
    check_subject(entry, schema, kind.about)
}

/// Checks that the block's time is within the entry's lifetime.
pub(crate) fn check_lifetime(
    ctx: &Ctx<'_, '_>,
    envelope: &v1::Envelope,
) -> Result<(), RejectReason> {
    let (now, not_after) = (ctx.timestamp_ms, envelope.not_after_ms);
    require(not_after >= now, RejectReason::Expired)?;
    let latest = now.saturating_add(ctx.chain.limits().max_entry_lifetime_ms);
    require(not_after <= latest, RejectReason::NotAfterTooFar)
}

/// Checks that nobody but the author signed.
pub(crate) fn no_approvals(entry: &AuthenticatedEntry<'_>) -> Result<(), RejectReason> {
    require(entry.approvals.is_empty(), RejectReason::ApprovalUnexpected)
}
