//! Which keys of a profile reach which command, and which of them are named to the user.
//!
//! A key reaches every flag of its name. Some commands got such a flag in a later release than other
//! commands, so a profile may have the key for those alone. [`CONDITIONS`] keeps these profiles working.
//! `flags.txt` lists all flags, so that a new one fails a test until somebody has made this decision.
//!
//! Four more keys depend on a command's input or output, so the command asks [`super::Defaults::has`]:
//! `with-body` in `entry list`, `file` and `held` in `proof verify`, and `identity-column` in `code issue`.

use Condition::{Never, NextTo, Requires, Valid};

/// When a key reaches the flag of its name.
#[derive(Debug, Clone, Copy)]
pub enum Condition {
    /// With one of these flags, without which it has no meaning.
    Requires(&'static [&'static str]),
    /// With one of these flags, which are no older than it. Alone, it would change an older command line.
    NextTo(&'static [&'static str]),
    /// If the flag accepts the value. Other commands take another kind of value.
    Valid,
    /// Only the command line sets the flag.
    Never,
}

/// The flags that make `entry list` a search or an export.
const SEARCH: &[&str] = &[
    "author",
    "approver",
    "signer",
    "kind",
    "subject",
    "since",
    "rejected",
    "only-rejected",
    "format",
    "as-object",
];

/// Command, key and condition. Each comment names the command for which older profiles have the key.
const CONDITIONS: &[(&str, &str, Condition)] = &[
    // `trust export` and others. It would be overwritten.
    ("audit authority", "out", Never),
    ("audit code", "out", Never),
    ("kv get", "out", Never),
    ("kv history", "out", Never),
    ("kv list", "out", Never),
    ("kv link", "png", Never),
    ("kv link", "svg", Never),
    // `kv put` and others.
    ("kv get", "key", Requires(&["read-own"])),
    ("kv history", "key", Requires(&["read-own"])),
    ("kv list", "key", Requires(&["read-own"])),
    ("kv watch", "key", Requires(&["read-own"])),
    // None. Restricted values are shown only if the command line asks for them.
    ("kv get", "read-own", Never),
    ("kv history", "read-own", Never),
    ("kv list", "read-own", Never),
    ("kv list", "restricted-out", Never),
    ("kv put", "read-own", Never),
    ("kv watch", "read-own", Never),
    // `audit follow`. The watch would stop, and a stored cursor would skip or repeat changes.
    ("kv watch", "once", Never),
    ("kv watch", "cursor", Never),
    // None. An idempotency key identifies one request.
    ("kv delete", "idempotency-key", Never),
    ("kv put", "idempotency-key", Never),
    // `code order` and others. They would change what is deleted, or publish the reason of another act.
    ("kv delete", "dry-run", Never),
    ("kv delete", "if-version", Never),
    ("kv delete", "reason", Never),
    ("kv delete", "require", Never),
    ("kv put", "delete", Never),
    ("kv put", "reason", Never),
    ("kv put", "require", Never),
    // `entry erase`. A past value would pass for the latest one.
    ("kv get", "at", Never),
    ("kv get", "version", Never),
    ("proof verify", "at", Never),
    // None. The previous list is another one each time.
    ("kv put", "previous", Never),
    ("kv put", "previous-sheet", Never),
    // `code order` and `lottery register`. Values would not be recorded.
    ("kv put", "dry-run", Never),
    ("kv put", "skip-lines", Never),
    // `lottery receipt`.
    ("kv list", "page", Requires(&["out", "restricted-out"])),
    // `evidence record`, `code order` and `entry draft`. They would choose what is recorded, or who reads it.
    ("kv put", "confirm-lines", Never),
    ("kv put", "file", Never),
    ("kv put", "from", Never),
    ("kv put", "public", Never),
    ("kv put", "restricted", Never),
    ("entry sign", "copy", Never),
    ("member diff", "copy", Never),
    ("member disaster-recovery", "copy", Never),
    // `lottery register` and others, where they are lines of another list.
    ("code check-in", "confirm-lines", Never),
    ("code issue", "confirm-lines", Never),
    ("code order", "confirm-lines", Never),
    ("code renew", "confirm-lines", Never),
    ("lottery choose", "confirm-lines", Never),
    ("lottery open", "confirm-lines", Never),
    // `lottery recompute` and others, where it is a file.
    ("audit report", "from", Valid),
    // `kv get` and others.
    ("audit report", "author", Requires(&["name"])),
    // `genesis new`, where it is the name of the ledger.
    ("audit report", "name", Never),
    // `lottery register`.
    ("code issue", "identity-column", Requires(&["holders"])),
    ("code order", "identity-column", Never),
    ("code renew", "identity-column", Never),
    // None. The earlier files are others each time.
    ("code issue", "issued", Never),
    ("code order", "issued", Never),
    ("code renew", "issued", Never),
    // `lottery receipt`.
    ("code issue", "page", Requires(&["links", "sheets"])),
    // `code order`. With it, these commands would record nothing.
    ("code recognise", "draft", Never),
    ("code reject-order", "draft", Never),
    // `pass verify`.
    ("code status", "now-ms", Never),
    // `entry list`, where it only selects what is shown.
    ("entry erase", "kind", Never),
    // `kv get` and others. They would choose what is erased or saved.
    ("entry erase", "author", Never),
    ("entry erase", "entry", Never),
    ("entry erase", "name", Never),
    ("entry erase", "position", Never),
    ("entry erase", "version", Never),
    ("entry get", "position", Never),
    // `lottery receipt`. Searches and exports list all entries anyway.
    ("entry list", "all", NextTo(&["as-object"])),
    // `audit authority` and others, where it is a time or a file.
    ("entry list", "from", Valid),
    // `audit authority`.
    ("entry list", "to", NextTo(SEARCH)),
    // `member propose` and `member disaster-recovery`.
    ("genesis new", "threshold", Never),
    // `genesis new`, where it names the cards of all institutions.
    ("genesis show", "card", Never),
    // None. A person decides about each key.
    ("genesis show", "accept", Never),
    // `entry list` and others, where it is a name or an id.
    ("member init", "author", Never),
    // `lottery register`.
    ("lottery open", "encoding", Requires(&["rules"])),
    // `audit authority`, where it is a time.
    ("lottery sms", "to", Valid),
    // `lottery correct`, where it names rows of a roster.
    ("member propose", "remove", Never),
    // `member disaster-recovery`.
    ("member propose", "threshold", Never),
    // `pass verify`.
    ("proof verify", "now-ms", Never),
    // `kv get` and others. Proofs of other kinds and of other authors would be refused.
    ("proof verify", "author", Never),
    ("proof verify", "name", Never),
];

/// The commands that draft a decision of several offices. A profile gives them only `key`, `yes` and the global flags,
/// because keys such as `out` or `threshold` would change what is decided or keep the draft from being sent.
const DECISIONS: &[&str] = &[
    "author add",
    "author init",
    "author revoke",
    "author rotate",
    "mandate grant",
    "mandate revoke",
    "member add",
    "member move",
    "member remove",
    "member rotate",
];

/// The flags that state an intent or relax a check. A person decides about them each time, so no profile sets them.
const INTENTS: &[&str] = &[
    "allow-absent",
    "allow-confusable",
    "allow-guessable",
    "allow-incomplete",
    "allow-revoked",
    "allow-unerasable",
    "any-result",
    "confirm-names",
    "displace-appeals",
    "ease",
    "erase-in-use",
    "leave-certificates",
    "resend",
    "exceed-mandate",
    "fewer-units",
    "leave-newer",
    "no-prepare",
    "not-founder",
    "overwrite",
    "replace-ledgers",
    "result",
    "second-codes",
    "short-periods",
    "similar-units",
    "some-members",
    "too-few-contributors",
    "unmasked-numbers",
    "without-contact",
    "without-units",
];

/// Keys in stored profiles of 0.1.4 whose flags are gone. Such a profile must still open.
pub const RETIRED: &[&str] = &["join", "office-granters", "omit", "online"];

/// The retired keys without which a command would do something else: the command, the key, and the remedy.
pub const REPLACED: &[(&str, &str, &str)] = &[
    (
        "lottery roster",
        "omit",
        "delete the key, and list the columns to publish with --columns",
    ),
    ("member init", "join", "rename the key to newcomer"),
];

/// The flags with which a command shows less than it would otherwise.
const FILTERS: &[(&str, &[&str])] = &[
    ("audit authority", &["from", "to", "through"]),
    ("audit replay", &["until"]),
    (
        "audit report",
        &[
            "office", "file", "hash", "code", "from", "to", "through", "limit",
        ],
    ),
    ("audit spikes", &["from", "to", "through", "times", "least"]),
    (
        "entry list",
        &[
            "author",
            "approver",
            "signer",
            "kind",
            "subject",
            "since",
            "to",
            "through",
            "only-rejected",
            "from",
            "limit",
        ],
    ),
    ("intake list", &["open"]),
    ("kv list", &["prefix"]),
    ("kv watch", &["prefix"]),
    ("lottery results", &["attempt", "tier", "ranks"]),
    ("lottery sms", &["to"]),
    ("proof get author-entries", &["since", "to", "through"]),
];

/// The condition for a key in a command such as `entry list`, if there is one.
pub fn condition(command: &str, key: &str, is_global: bool) -> Option<Condition> {
    let is_decided = DECISIONS.contains(&command) && !is_global && !["key", "yes"].contains(&key);
    if is_decided || INTENTS.contains(&key) {
        return Some(Never);
    }
    let row = CONDITIONS
        .iter()
        .find(|row| (row.0, row.1) == (command, key));
    row.map(|row| row.2)
}

/// Whether the key filters what the command shows.
pub fn is_filter(command: &str, key: &str) -> bool {
    FILTERS
        .iter()
        .any(|(name, keys)| *name == command && keys.contains(&key))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::collections::BTreeSet;

    use clap::{Arg, Command, CommandFactory as _};

    use super::*;
    use crate::cli::Cli;

    /// The pairs of command and flag, for `command` and its subcommands.
    fn flags(command: &Command, path: &str) -> BTreeSet<(String, String)> {
        let own = command.get_arguments().filter_map(Arg::get_long);
        let own = own.map(|flag| (path.to_owned(), flag.to_owned()));
        let inner = command.get_subcommands();
        own.chain(inner.flat_map(|inner| flags(inner, &format!("{path} {}", inner.get_name()))))
            .collect()
    }

    #[test]
    fn a_new_flag_takes_no_key_of_existing_profiles_unnoticed() {
        let lines = include_str!("flags.txt").lines();
        let mut listed = BTreeSet::new();
        for line in lines.filter(|line| !line.starts_with('#')) {
            let (command, keys) = line.split_once(": ").unwrap();
            listed.extend(
                keys.split(' ')
                    .map(|key| (command.to_owned(), key.to_owned())),
            );
        }
        let actual = flags(&Cli::command(), "cairn");
        let new = actual.difference(&listed).map(|(command, flag)| {
            let others = listed.iter().filter(|(_, key)| key == flag);
            let others: Vec<&String> = others.map(|(command, _)| command).collect();
            format!("{command} --{flag} is new; profiles may have this key for {others:?}")
        });
        let gone = listed.difference(&actual);
        let gone = gone.map(|(command, flag)| format!("{command} --{flag} is gone"));
        let changes: Vec<String> = new.chain(gone).collect();
        assert!(
            changes.is_empty(),
            "follow the head of tools/cli/src/profile/flags.txt:\n{}",
            changes.join("\n")
        );
    }

    #[test]
    fn conditions_and_filters_name_flags_that_exist() {
        let actual = flags(&Cli::command(), "cairn");
        let check = |command: &str, keys: &[&str]| {
            for key in keys {
                let flag = (format!("cairn {command}"), (*key).to_owned());
                assert!(actual.contains(&flag), "{flag:?}");
            }
        };
        for (command, key, condition) in CONDITIONS {
            check(command, &[key]);
            if let Requires(others) | NextTo(others) = condition {
                check(command, others);
            }
        }
        for (command, keys) in FILTERS {
            check(command, keys);
        }
        let exists = |key: &&str| actual.iter().any(|(_, flag)| flag == key);
        assert!(INTENTS.iter().all(exists) && !RETIRED.iter().any(exists));
    }
}
