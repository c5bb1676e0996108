//! The options with which a caller overrides a refusal.

use cairn_writes::Intent;

/// The end of a refusal's message, which says how to state the intent.
pub fn advice(intent: Intent) -> String {
    option(intent).map_or_else(String::new, |option| {
        format!("; if that is intended, pass {{ {option}: true }}")
    })
}

fn option(intent: Intent) -> Option<&'static str> {
    match intent {
        Intent::Confusable => Some("allowConfusable"),
        Intent::Guessable => Some("allowGuessable"),
        Intent::Unerasable => Some("allowUnerasable"),
        Intent::RevokedAuthor => Some("allowRevoked"),
        Intent::EraseInUse => Some("eraseInUse"),
        // The library has no call that needs one of these.
        Intent::AbsentName
        | Intent::Overwrite
        | Intent::Resend
        | Intent::LeaveCertificates
        | Intent::LeaveNewer
        | Intent::DisplaceAppeals
        | Intent::SecondCodes
        | Intent::ExceedMandate
        | Intent::ReplaceLedgers
        | Intent::ShortPeriods
        | Intent::WithoutUnits
        | Intent::SimilarUnits
        | Intent::FewerUnits
        | Intent::WithoutContact
        | Intent::UnmaskedNumbers
        | Intent::WithHolderKeys
        | Intent::TooFewContributors => None,
    }
}
