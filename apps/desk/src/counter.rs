//! What a shop's counter remembers between requests. None of it is stored.

use std::collections::BTreeMap;

use cairn_client::system;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::receipt_file::ReceiptFile;
use ed25519_dalek::SigningKey;
use maud::{Markup, html};

use crate::ui::widgets::{fact, notice};

/// An answer that takes longer is late: somebody else may be at the counter by then.
pub const PROMPT_MS: u64 = 5_000;
/// How long the counter waits for the ID that belongs to a paper receipt.
const PAPER_MS: u64 = 180_000;
/// How long it remembers a turn.
const TURN_MS: u64 = 600_000;

/// The state of the counter.
#[derive(Debug, Default)]
pub struct Counter {
    /// The shop's key, once it has been used.
    pub key: Option<SigningKey>,
    /// The redemptions for which a page was sent "hand over", each with the time of that turn, until the page says
    /// whether it has shown that.
    pub offered: BTreeMap<Hash, u64>,
    /// The last turns, the oldest first.
    turns: Vec<Turn>,
}

/// A scan, or a click for a winner who has come back.
#[derive(Debug, Clone)]
pub struct Turn {
    lottery: Hash,
    /// When it began. No two turns have the same time.
    pub at_ms: u64,
    /// The row that it is about, if the scanned text names one.
    pub serial: Option<u64>,
    /// None while the ledger has not answered.
    pub answer: Option<Answer>,
    /// Whether the answer came too late for the person who was at the counter.
    pub is_late: bool,
    /// Whether the page has shown its "hand over" in time, or the clerk has confirmed it.
    pub is_handed_over: bool,
}

impl Counter {
    /// The recent turns for a lottery, the oldest first.
    pub fn turns(&mut self, lottery: &Hash) -> Vec<Turn> {
        let now_ms = system::now_ms();
        self.turns.retain(|it| now_ms < it.at_ms + TURN_MS);
        // A paper receipt has a secret, which the desk needs no longer.
        let old = self
            .turns
            .iter_mut()
            .filter(|it| now_ms >= it.at_ms + PAPER_MS);
        for answer in old.filter_map(|it| it.answer.as_mut()) {
            answer.paper = None;
        }
        let own = self.turns.iter().filter(|it| it.lottery == *lottery);
        own.cloned().collect()
    }

    /// Takes the paper receipt whose holder's identity the counter waits for.
    pub fn take_paper(&mut self, lottery: &Hash) -> Option<ReceiptFile> {
        let last = self.turns(lottery).pop()?;
        self.turn(last.at_ms)?.answer.as_mut()?.paper.take()
    }

    /// Begins a turn, and returns its time. Answers that are still missing will be late.
    pub fn begin(&mut self, lottery: Hash, serial: Option<u64>) -> u64 {
        for turn in &mut self.turns {
            turn.is_late |= turn.answer.is_none();
        }
        let at_ms = system::now_ms().max(self.turns.last().map_or(0, |it| it.at_ms + 1));
        self.turns.push(Turn {
            lottery,
            at_ms,
            serial,
            answer: None,
            is_late: false,
            is_handed_over: false,
        });
        at_ms
    }

    /// Gives a turn its answer.
    pub fn end(&mut self, at_ms: u64, answer: Answer) {
        if let Some(turn) = self.turn(at_ms) {
            turn.is_late |= system::now_ms() >= at_ms + PROMPT_MS;
            turn.answer = Some(answer);
        }
    }

    /// Forgets a turn whose form was refused.
    pub fn forget(&mut self, at_ms: u64) {
        self.turns.retain(|it| it.at_ms != at_ms);
    }

    /// The turn that began at this time.
    pub fn turn(&mut self, at_ms: u64) -> Option<&mut Turn> {
        self.turns.iter_mut().find(|it| it.at_ms == at_ms)
    }
}

/// The answer to a scan.
#[derive(Debug, Clone, Default)]
pub struct Answer {
    /// What the clerk reads.
    pub words: Markup,
    /// The id of the redemption, if they say "hand over".
    pub hands_over: Option<Hash>,
    /// Whether they say that the result of the scan is unknown.
    pub is_unknown: bool,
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
