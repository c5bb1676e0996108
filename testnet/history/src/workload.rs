//! What the clients do. Few names and few values make clients compete, and write equal values.

use crate::call::{Seen, Write};

const COUNTERS: u64 = 2;
const LOCKS: u64 = 2;
const ACCOUNTS: u64 = 3;

/// One step of a client: it reads [`Task::names`], and then submits [`Task::writes`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Task {
    /// Adds 1 to a counter, with a compare-and-swap.
    Increment(u64),
    /// Takes a lock that is free, or frees a lock that is held, with a compare-and-swap.
    ToggleLock(u64),
    /// Moves 1 from this account to the next one, in a transaction.
    Transfer(u64),
    /// Puts one of two values without a condition, so that the value is often there already.
    SetFlag(bool),
    /// Only reads the accounts and the flag.
    Audit,
}

impl Task {
    /// The task for a random number.
    pub fn new(random: u64) -> Task {
        let choice = random >> 32;
        match random % 10 {
            0..=2 => Task::Increment(choice % COUNTERS),
            3 | 4 => Task::ToggleLock(choice % LOCKS),
            5 | 6 => Task::Transfer(choice % ACCOUNTS),
            7 | 8 => Task::SetFlag(choice.is_multiple_of(2)),
            _ => Task::Audit,
        }
    }

    /// The names that the client reads first.
    pub fn names(self) -> Vec<String> {
        let account = |number: u64| format!("account/{}", number % ACCOUNTS);
        match self {
            Task::Increment(number) => vec![format!("counter/{number}")],
            Task::ToggleLock(number) => vec![format!("lock/{number}")],
            Task::Transfer(from) => vec![account(from), account(from + 1)],
            Task::SetFlag(_) => Vec::new(),
            Task::Audit => (0..ACCOUNTS).map(account).chain(["flag".into()]).collect(),
        }
    }

    /// What the client writes after it has `seen` the names, in their order.
    pub fn writes(self, seen: &[Seen]) -> Vec<Write> {
        let replace = |seen: &Seen, value: String| Write {
            name: seen.name.clone(),
            value,
            if_version: Some(seen.version),
        };
        let add = |seen: &Seen, amount: i64| {
            let number: i64 = seen.value.parse().unwrap_or(0);
            replace(seen, (number + amount).to_string())
        };
        match self {
            Task::Increment(_) => vec![add(&seen[0], 1)],
            Task::ToggleLock(_) if seen[0].value == "held" => {
                vec![replace(&seen[0], "free".into())]
            }
            Task::ToggleLock(_) => vec![replace(&seen[0], "held".into())],
            Task::Transfer(_) => vec![add(&seen[0], -1), add(&seen[1], 1)],
            Task::SetFlag(value) => vec![Write {
                name: "flag".to_owned(),
                value: value.to_string(),
                if_version: None,
            }],
            Task::Audit => Vec::new(),
        }
    }
}
