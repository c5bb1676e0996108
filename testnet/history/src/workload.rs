//! What the clients do. Few names and few values make clients compete, and write equal values.

use crate::call::{Change, Seen, Write};

const COUNTERS: u64 = 2;
const LOCKS: u64 = 2;
const ACCOUNTS: u64 = 3;

/// One step of a client: it reads [`Task::names`], and then submits [`Task::writes`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Task {
    /// Adds 1 to a counter, with a compare-and-swap.
    Increment(u64),
    /// Like `Increment`, on the condition that the lock with the same number has not changed since the read.
    GuardedIncrement(u64),
    /// Creates a lock that is free, or deletes a lock that is held, with a compare-and-swap.
    ToggleLock(u64),
    /// Moves 1 from this account to the next one, in a transaction.
    Transfer(u64),
    /// Puts one of two values without a condition, so that the value is often there already.
    SetFlag(bool),
    /// Deletes the flag without a condition, also if the flag has no value.
    DeleteFlag,
    /// Only reads the accounts and the flag.
    Audit,
}

impl Task {
    /// The task for a random number.
    pub fn new(random: u64) -> Task {
        let choice = random >> 32;
        match random % 10 {
            0 | 1 => Task::Increment(choice % COUNTERS),
            2 => Task::GuardedIncrement(choice % COUNTERS),
            3 | 4 => Task::ToggleLock(choice % LOCKS),
            5 | 6 => Task::Transfer(choice % ACCOUNTS),
            8 if choice % 4 < 2 => Task::DeleteFlag,
            7 | 8 => Task::SetFlag(choice.is_multiple_of(2)),
            _ => Task::Audit,
        }
    }

    /// The names that the client reads first.
    pub fn names(self) -> Vec<String> {
        let account = |number: u64| format!("account/{}", number % ACCOUNTS);
        let lock = |number: u64| format!("lock/{}", number % LOCKS);
        match self {
            Task::Increment(number) => vec![format!("counter/{number}")],
            Task::GuardedIncrement(number) => vec![format!("counter/{number}"), lock(number)],
            Task::ToggleLock(number) => vec![lock(number)],
            Task::Transfer(from) => vec![account(from), account(from + 1)],
            Task::SetFlag(_) | Task::DeleteFlag => Vec::new(),
            Task::Audit => (0..ACCOUNTS).map(account).chain(["flag".into()]).collect(),
        }
    }

    /// What the client writes after it has `seen` the names, in their order.
    pub fn writes(self, seen: &[Seen]) -> Vec<Write> {
        let if_unchanged = |seen: &Seen, change| Write {
            name: seen.name.clone(),
            change,
            if_version: Some(seen.version),
        };
        let add = |seen: &Seen, amount: i64| {
            let number = seen
                .value
                .as_deref()
                .and_then(|text| text.parse::<i64>().ok());
            if_unchanged(
                seen,
                Change::Put((number.unwrap_or(0) + amount).to_string()),
            )
        };
        let flag = |change| Write {
            name: "flag".to_owned(),
            change,
            if_version: None,
        };
        match self {
            Task::Increment(_) => vec![add(&seen[0], 1)],
            Task::GuardedIncrement(_) => {
                vec![add(&seen[0], 1), if_unchanged(&seen[1], Change::Check)]
            }
            Task::ToggleLock(_) if seen[0].value.is_some() => {
                vec![if_unchanged(&seen[0], Change::Delete)]
            }
            Task::ToggleLock(_) => vec![if_unchanged(&seen[0], Change::Put("held".into()))],
            Task::Transfer(_) => vec![add(&seen[0], -1), add(&seen[1], 1)],
            Task::SetFlag(value) => vec![flag(Change::Put(value.to_string()))],
            Task::DeleteFlag => vec![flag(Change::Delete)],
            Task::Audit => Vec::new(),
        }
    }
}
