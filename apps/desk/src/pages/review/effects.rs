//! For every kind of entry: what it does, and whether that can be undone.

use cairn_ledger::engine::kinds;
use cairn_proto::v1::{self, EntryKind};
use maud::{Markup, html};

use crate::pages::content::fields::help;
use crate::ui::messages::Messages;
use crate::ui::widgets::fact;

/// The field which shows that a form had its review above its button.
pub const SEEN: &str = "seen";

/// The review of a step that is one click, for the place above its button. Its panel says whom it concerns.
pub fn on_page(msg: Messages, kind: EntryKind) -> Markup {
    above_button(&effect(msg, kind), &undo(msg, kind))
}

/// The same for the lock of a list, which depends on the lottery's rules.
pub fn lock_on_page(msg: Messages, rules: &v1::LotteryOpen) -> Markup {
    let (effects, undo) = of_lock(msg, rules);
    above_button(&effects.join(" "), &undo)
}

/// What the lock of a list does, and whether that can be undone.
pub fn of_lock(msg: Messages, rules: &v1::LotteryOpen) -> (Vec<String>, String) {
    let mut effects = vec![msg.list_is_locked()];
    if rules.notice_ms > 0 {
        effects.push(msg.list_is_public(msg.duration(rules.notice_ms)));
        return (effects, msg.undone_by_correction());
    }
    if !rules.with_dice {
        effects.push(msg.contributions_begin(msg.duration(rules.contribution_window_ms)));
    }
    (effects, msg.no_corrections())
}

fn above_button(effect: &str, undo: &str) -> Markup {
    html! {
        input type="hidden" name=(SEEN) value="yes";
        p.inset {
            (fact("effect", "", &html! { (effect) })) " "
            (fact("undo", "", &html! { strong { (undo) } }))
        }
    }
}

/// What an entry of this kind does, whatever its content.
pub fn effect(msg: Messages, kind: EntryKind) -> String {
    use EntryKind as Kind;
    match kind {
        Kind::RosterChunk => msg.effect_of_registration(),
        Kind::RosterFreeze => msg.list_is_locked(),
        Kind::DiceRoll => msg.effect_of_digits(),
        Kind::SeedContribution => msg.effect_of_contribution(),
        Kind::BeaconRound => msg.effect_of_round(),
        Kind::BatchResult => msg.effect_of_results(),
        Kind::LotteryCertify => msg.effect_of_certificate(),
        Kind::Promotion => msg.effect_of_promotion(),
        Kind::UnitChoices => msg.effect_of_choice(),
        Kind::Redemption => msg.effect_of_redemption(),
        Kind::StatusChunk => msg.effect_of_going_on(),
        _ => kinds::of(kind).map_or_else(String::new, |kind| help(msg, (kind.body)())),
    }
}

/// Whether an entry of this kind can be undone, and how. The entry itself always stays on the ledger.
pub fn undo(msg: Messages, kind: EntryKind) -> String {
    use EntryKind as Kind;
    match kind {
        Kind::LotteryOpen => msg.rules_are_final(),
        Kind::RosterChunk | Kind::RosterFreeze => msg.undone_by_correction(),
        Kind::RosterCorrection => msg.removal_is_final(),
        Kind::DiceRoll | Kind::SeedContribution | Kind::BeaconRound | Kind::BatchResult => {
            msg.undone_by_void()
        }
        Kind::Objection => msg.undone_by_ruling(),
        Kind::UnitChoices => msg.undone_by_replacement(),
        Kind::StatusOrder | Kind::StatusChunk | Kind::CodeIssue | Kind::CheckIn => {
            msg.undone_by_order()
        }
        Kind::MandateGrant
        | Kind::MandateRevoke
        | Kind::RegionRule
        | Kind::Recognition
        | Kind::RecognitionRevoke
        | Kind::AuthorRegister
        | Kind::NamedValue
        | Kind::Transaction
        | Kind::MembershipChange
        | Kind::MembershipPreparation => msg.undone_by_entry(),
        Kind::Unspecified
        | Kind::LotteryCertify
        | Kind::LotteryVoid
        | Kind::Ruling
        | Kind::Promotion
        | Kind::Redemption
        | Kind::Evidence
        | Kind::Appeal
        | Kind::Decision
        | Kind::BodyErasure
        | Kind::AuthorRekey
        | Kind::AuthorRevoke
        | Kind::MembershipRestart
        | Kind::RulesChange => msg.cannot_be_undone(),
        Kind::OrderRejection => msg.rejection_can_be_ended(),
    }
}
