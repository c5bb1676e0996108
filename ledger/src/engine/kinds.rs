//! The table of entry kinds. It is the only list of all kinds.
//!
//! Before a rule is called, the entry's body is decoded and compared with the envelope's subject.
//! Each rule is in the module of its row: `lottery::rules`, `code::rules`, `evidence`, `kv`, `members`,
//! `authors` or `upgrade`.

use cairn_proto::v1::{EntryKind, RejectReason, Visibility};

use crate::apps::health_codes::code;
use crate::apps::{evidence, kv, lottery};
use crate::data::state::StateError;
use crate::edition::Edition;
use crate::governance::{authors, members, upgrade};
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::{Decided, split_outcome};
use crate::runtime::rule::AuthenticatedEntry;
pub use crate::runtime::rule::Explainer;
pub use crate::runtime::rule::Kind;

static APPS: [&[Kind]; 7] = [
    &lottery::rules::KINDS,
    &evidence::KINDS,
    &kv::rules::KINDS,
    &code::rules::KINDS,
    &members::KINDS,
    &authors::KINDS,
    &upgrade::KINDS,
];

/// All kinds.
pub fn all() -> impl Iterator<Item = &'static Kind> {
    APPS.iter().copied().flatten()
}

/// The row of a kind. Only the unspecified kind has none.
pub fn of(kind: EntryKind) -> Option<&'static Kind> {
    all().find(|row| row.kind == kind)
}

/// Who is shown a body of this kind unless its author chooses otherwise. Every program that makes
/// entries takes its default from here. A kind without a row is restricted.
pub fn default_visibility(kind: EntryKind) -> Visibility {
    of(kind).map_or(Visibility::Restricted, |row| row.visibility)
}

/// The visibility of a body whose author chose to publish it (`Some(true)`), chose to restrict it
/// (`Some(false)`), or did not choose.
pub fn chosen_visibility(kind: EntryKind, public: Option<bool>) -> Visibility {
    match public {
        Some(true) => Visibility::Public,
        Some(false) => Visibility::Restricted,
        None => default_visibility(kind),
    }
}

/// The function that finds the details of a rejection for `reason`, if the rule of `kind` leaves
/// them out because they are expensive. The lookup is cheap. Anybody can submit a rejected entry
/// again, so the caller must limit how often the function runs.
pub fn explainer(kind: EntryKind, reason: RejectReason) -> Option<Explainer> {
    let (reasons, explainer) = of(kind)?.explainer?;
    reasons.contains(&reason).then_some(explainer)
}

/// Whether bodies of this kind may be erased in this edition of the rules.
pub(crate) fn is_erasable(kind: EntryKind, edition: Edition) -> bool {
    of(kind).is_some_and(|row| row.erasable && row.erasable_since.is_in(edition))
}

/// Applies an entry by the rule of its kind. The outer error is fatal; the inner result is the
/// outcome.
pub(crate) fn apply(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
) -> Result<Decided, StateError> {
    match of(entry.envelope.kind()) {
        Some(kind) => split_outcome((kind.rule)(ctx, entry)),
        None => Ok(Err(RejectReason::BodyMalformed.into())),
    }
}

/// For an entry whose whole rule nodes do not run at admission: checks only the part that they do apply there.
pub(crate) fn check_later_rules(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
) -> Result<Decided, StateError> {
    let rules = of(entry.envelope.kind()).and_then(|kind| kind.later_rules);
    split_outcome(rules.map_or(Ok(()), |rules| rules(ctx, entry)))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use cairn_proto::schema::{self, Schema};

    use super::*;
    use crate::data::state::MemoryState;

    #[test]
    fn every_kind_has_one_row_and_its_subject_is_a_field() {
        let known = (1..200).filter_map(|number| EntryKind::try_from(number).ok());
        let known: Vec<i32> = known.map(|kind| kind as i32).collect();
        let mut rows: Vec<i32> = all().map(|row| row.kind as i32).collect();
        rows.sort_unstable();
        assert_eq!(rows, known);
        let bodies: BTreeSet<&str> = all().map(|row| (row.body)().name).collect();
        assert_eq!(bodies.len(), known.len(), "two kinds have one body");
        for row in all() {
            let fields = (row.body)().fields.iter();
            let named = fields.filter(|field| row.about == Some(field.name));
            assert_eq!(named.count(), usize::from(row.about.is_some()), "{row:?}");
        }
    }

    /// Whether a field of this message, or of one inside it, points to a person.
    fn is_personal(message: &Schema) -> bool {
        const WORDS: [&str; 7] = [
            "code", "codes", "blind", "salt", "holder", "holders", "identity",
        ];
        message.fields.iter().any(|field| match field.kind {
            schema::Kind::Message(inner) => is_personal(inner),
            schema::Kind::Bytes => field.name.split('_').any(|word| WORDS.contains(&word)),
            _ => false,
        })
    }

    #[test]
    fn bodies_with_codes_blinds_or_identities_are_restricted_by_default() {
        for row in all() {
            let expected = match is_personal((row.body)())
                || [EntryKind::StatusOrder, EntryKind::Transaction].contains(&row.kind)
            {
                true => Visibility::Restricted,
                false => Visibility::Public,
            };
            assert_eq!(default_visibility(row.kind), expected, "{:?}", row.kind);
        }
        let unknown = default_visibility(EntryKind::Unspecified);
        assert_eq!(unknown, Visibility::Restricted);
    }

    #[test]
    fn a_restricted_body_discloses_its_subject_and_nothing_personal() {
        for row in all() {
            let disclosure = row.disclosure(Visibility::Restricted);
            let public: Vec<&str> = disclosure.public.iter().map(|field| field.name).collect();
            assert!(
                row.about.is_none_or(|name| public.contains(&name)),
                "{row:?}"
            );
            let body = (row.body)();
            assert!(
                !is_personal(body) || !disclosure.restricted.is_empty(),
                "{row:?}"
            );
            assert!(row.disclosure(Visibility::Public).restricted.is_empty());
        }
    }

    #[test]
    fn only_mismatched_batches_and_rejected_codes_have_an_explainer() {
        let mut explained = Vec::new();
        for row in all() {
            for reason in (0..1_000).filter_map(|number| RejectReason::try_from(number).ok()) {
                if let Some(explain) = explainer(row.kind, reason) {
                    assert!(!row.has_dry_run, "nodes explain other kinds with a dry run");
                    let state = MemoryState::default();
                    assert_eq!(explain(&state, b""), Ok(String::new()));
                    assert_eq!(explain(&state, b"\xff"), Ok(String::new()));
                    explained.push((row.kind, reason));
                }
            }
        }
        let mut expected = [
            (EntryKind::BatchResult, RejectReason::BatchMismatch),
            (EntryKind::StatusChunk, RejectReason::CodeUnknown),
            (EntryKind::StatusChunk, RejectReason::CodeOtherRegion),
            (EntryKind::StatusChunk, RejectReason::CodeStaleSequence),
        ];
        explained.sort_unstable();
        expected.sort_unstable();
        assert_eq!(explained, expected);
    }
}
