//! What everybody can read of an entry whose body is restricted.
//!
//! The subject of an envelope and the values of the map are public, and they repeat parts of many
//! bodies. Front ends say so before somebody signs, and nodes decide by it what they admit and serve.

use cairn_proto::schema::{Field, Schema};
use cairn_proto::v1::{self, EntryKind, Visibility};

/// The fields of an accepted body that the envelope or the map repeats.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Repeated {
    All,
    Only(&'static [&'static str]),
}

/// There is no default, so that a new kind does not compile without this decision.
fn repeated(kind: EntryKind) -> Repeated {
    use EntryKind::*;
    use Repeated::{All, Only};
    match kind {
        Unspecified | CheckIn => Only(&[]),
        // The authority's log shows the end only of a renewal.
        CodeIssue => Only(&["region", "valid_until_ms", "renew"]),
        StatusChunk => Only(&["order_id", "first_change"]),
        Appeal => Only(&["order_id"]),
        Evidence => Only(&["hash"]),
        NamedValue => Only(&["name_hash", "version"]),
        // Only its values can be restricted, and they are not in the body.
        Transaction => All,
        BodyErasure => Only(&["entry_ids", "kind", "through_height", "values"]),
        // The roster has the row, and so its path.
        Redemption => Only(&[
            "lottery_id",
            "attempt",
            "serial",
            "tag",
            "tier",
            "weight",
            "path",
        ]),
        RosterChunk => Only(&["lottery_id", "first_serial"]),
        DiceRoll => Only(&["lottery_id", "attempt", "digits", "callers"]),
        Objection => Only(&["lottery_id", "attempt", "serials"]),
        Ruling => Only(&["lottery_id", "attempt", "objection", "decision"]),
        UnitChoices => Only(&["lottery_id", "attempt", "choices"]),
        LotteryOpen | RosterFreeze | RosterCorrection | SeedContribution | BeaconRound
        | BatchResult | LotteryCertify | LotteryVoid | Promotion => All,
        StatusOrder | MandateGrant | MandateRevoke | RegionRule | Decision | Recognition
        | RecognitionRevoke | OrderRejection => All,
        AuthorRegister
        | AuthorRekey
        | AuthorRevoke
        | MembershipPreparation
        | MembershipChange
        | MembershipRestart
        | RulesChange => All,
    }
}

/// Whether the public record of a lottery needs the bodies of this kind. A restricted
/// one is invalid, because nobody but auditors could then check the lottery.
pub fn is_in_lottery_record(kind: EntryKind) -> bool {
    use EntryKind::*;
    matches!(
        kind,
        LotteryOpen
            | RosterChunk
            | RosterFreeze
            | RosterCorrection
            | DiceRoll
            | SeedContribution
            | BeaconRound
            | BatchResult
            | LotteryCertify
            | LotteryVoid
            | Objection
            | Ruling
            | Promotion
            | UnitChoices
    )
}

/// Whether nodes serve this body to everybody. They also serve a restricted one if a lottery's record
/// needs it, and it has nothing that the map does not show. The map shows nothing of a rejected entry.
/// The body of a transaction is always served, and each of its writes says whether its value is.
pub fn is_served(envelope: &v1::Envelope, is_accepted: bool) -> bool {
    let kind = envelope.kind();
    envelope.visibility() == Visibility::Public
        || kind == EntryKind::Transaction
        || (is_accepted && is_in_lottery_record(kind) && repeated(kind) == Repeated::All)
}

/// Who can read each field of a body once its entry is accepted.
#[derive(Debug, Clone)]
pub struct Disclosure {
    /// Everybody can read these.
    pub public: Vec<&'static Field>,
    /// Only auditors and the nodes' operators can read these.
    pub restricted: Vec<&'static Field>,
    /// Whether the map of a ledger before edition 5 also shows a health code of the body.
    pub shows_code_before_edition_5: bool,
    /// Whether health codes follow in other entries, which stay restricted.
    pub has_restricted_codes: bool,
}

impl Disclosure {
    /// For a body of this kind, whose fields are `body`.
    pub(crate) fn of(kind: EntryKind, body: &'static Schema, visibility: Visibility) -> Disclosure {
        let is_restricted = visibility != Visibility::Public;
        let (public, restricted) = body.fields.iter().partition(|field| match repeated(kind) {
            Repeated::Only(names) if is_restricted => names.contains(&field.name),
            _ => true,
        });
        Disclosure {
            public,
            restricted,
            shows_code_before_edition_5: is_restricted
                && matches!(kind, EntryKind::StatusChunk | EntryKind::Appeal),
            has_restricted_codes: is_restricted && kind == EntryKind::StatusOrder,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rejected_restricted_body_is_not_served_because_the_map_does_not_repeat_it() {
        let envelope = v1::Envelope {
            kind: EntryKind::BeaconRound.into(),
            visibility: Visibility::Restricted.into(),
            ..v1::Envelope::default()
        };
        assert_eq!(
            [true, false].map(|it| is_served(&envelope, it)),
            [true, false]
        );
    }
}
