//! The reason of a [`Failure`] in Chinese, for front ends that speak it.
//!
//! Programs construct `Failure` and match on it, so it cannot get a field for a second language. The Chinese text is
//! kept beside it instead, under the English message, for as long as a front end needs to show it.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

use crate::failure::Failure;

/// How many translations are kept. A failure is shown long before this many others have happened.
const KEPT: usize = 256;

/// English messages with their Chinese texts, the newest last.
static TRANSLATIONS: Mutex<VecDeque<(String, String)>> = Mutex::new(VecDeque::new());

impl Failure {
    /// Adds what the message says in Chinese: what is wrong, and what to do. It names no flag and no command.
    pub fn in_chinese(self, zh: impl Into<String>) -> Failure {
        let en = self.to_string();
        let mut kept = TRANSLATIONS.lock().unwrap_or_else(PoisonError::into_inner);
        kept.retain(|(known, _)| *known != en);
        if kept.len() == KEPT {
            kept.pop_front();
        }
        kept.push_back((en, zh.into()));
        self
    }

    /// The text that [`in_chinese`](Failure::in_chinese) added, also if the message was extended since. Ask for it
    /// when the failure arrives: only the texts of recent failures are kept.
    pub fn chinese(&self) -> Option<String> {
        let message = self.to_string();
        let kept = TRANSLATIONS.lock().unwrap_or_else(PoisonError::into_inner);
        let parts = kept
            .iter()
            .filter(|(en, _)| !en.is_empty() && message.contains(en));
        let longest = parts.max_by_key(|(en, _)| en.len());
        longest.map(|(_, zh)| zh.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cause::Cause;

    #[test]
    fn the_chinese_text_stays_when_the_message_is_extended() {
        let taken = |unit: &str| {
            Failure::Usage(format!("flat {unit} is taken")).in_chinese(format!("{unit} 已被选定"))
        };
        let (first, second) = (taken("1-101"), taken("1-102"));
        let first = first.during("line 3").because(Cause::NoLottery);
        assert_eq!(first.to_string(), "line 3: flat 1-101 is taken");
        assert_eq!(first.chinese().as_deref(), Some("1-101 已被选定"));
        assert_eq!(second.chinese().as_deref(), Some("1-102 已被选定"));
        // An outer translation says more than the one that it contains.
        let outer = second
            .during("line 4")
            .in_chinese("第 4 行：1-102 已被选定");
        assert_eq!(outer.chinese().as_deref(), Some("第 4 行：1-102 已被选定"));
        assert_eq!(Failure::Usage("flat 7 is taken".into()).chinese(), None);
    }
}
