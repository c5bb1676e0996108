//! What a shop's counter remembers between requests. None of it is stored.

use cairn_ledger::hash::Hash;
use cairn_office::lottery::receipt_file::ReceiptFile;
use ed25519_dalek::SigningKey;
use maud::{Markup, html};

use crate::ui::widgets::{fact, notice};

/// The state of the counter.
#[derive(Debug, Default)]
pub struct Counter {
    /// The shop's key, once it has been used.
    pub key: Option<SigningKey>,
    /// The lottery of the last scan, its time, and its answer.
    pub last: Option<(Hash, u64, Answer)>,
    /// The last scan for which a page has said "hand over", and when it first did. Its goods count as handed over
    /// once that answer has had its time, or another such answer follows.
    pub told: Option<(Hash, u64)>,
}

/// The answer to a scan.
#[derive(Debug, Clone, Default)]
pub struct Answer {
    /// What the clerk reads.
    pub words: Markup,
    /// The id of the redemption, if they say "hand over".
    pub hands_over: Option<Hash>,
    /// The row, if they say that the result of its scan is unknown.
    pub unknown_for: Option<u64>,
    /// The paper receipt whose holder's identity the counter waits for.
    pub paper: Option<ReceiptFile>,
}

impl Answer {
    /// An answer that is a notice of this kind.
    pub fn of(kind: &str, heading: &str, why: &Markup) -> Answer {
        let words = html! { h2 { (fact("hand_over", kind, &html! { (heading) })) } (why) };
        Answer {
            words: notice(kind, &words),
            ..Answer::default()
        }
    }
}
