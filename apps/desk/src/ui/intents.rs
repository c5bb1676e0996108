//! The controls with which a clerk overrides a refusal.

use cairn_client::cause::Intent;

use super::messages::{Messages, messages};

messages! {
    if_intended_tick(label) "如果确实要这样做，请勾选“{label}”。" "If that is intended, tick \"{label}\".";
}

/// Says how a clerk states an intent. `None`: no form has a control for it.
pub fn advice(msg: Messages, intent: Intent) -> Option<String> {
    let label = match intent {
        Intent::TooFewContributors => msg.void_with_too_few(),
        // The desk asks about these before it takes the step.
        Intent::ShortPeriods
        | Intent::WithoutUnits
        | Intent::SimilarUnits
        | Intent::FewerUnits
        | Intent::WithoutContact
        | Intent::SecondCodes
        | Intent::WithHolderKeys => return None,
        // The desk does not offer these.
        Intent::Confusable
        | Intent::Guessable
        | Intent::Unerasable
        | Intent::RevokedAuthor
        | Intent::EraseInUse
        | Intent::AbsentName
        | Intent::Overwrite
        | Intent::Resend
        | Intent::LeaveCertificates
        | Intent::LeaveNewer
        | Intent::DisplaceAppeals
        | Intent::ExceedMandate
        | Intent::ReplaceLedgers
        | Intent::UnmaskedNumbers => return None,
    };
    Some(msg.if_intended_tick(label))
}
