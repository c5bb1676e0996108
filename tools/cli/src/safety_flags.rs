//! Refuses a global flag that the user has typed for protection, if the command could not honour it.
//!
//! A value from the profile or the environment is meant for all commands, so it is never refused.

use std::any::TypeId;
use std::path::PathBuf;

use crate::exit::Failure;
use crate::global::Global;

/// The commands that compare every response, or the proof that they verify, with a typed `--max-age`.
const HONOUR_MAX_AGE: &[&str] = &[
    "audit authority",
    "audit code",
    "audit report",
    "audit spikes",
    "author add",
    "author list",
    "author revoke",
    "author rotate",
    "checkpoint show",
    "code",
    "desk",
    "entry check",
    "entry erase",
    "entry get",
    "entry list",
    "evidence",
    "inbox",
    "intake sync",
    "kv",
    "lottery",
    "mandate",
    "member activate",
    "member add",
    "member diff",
    "member list",
    "member move",
    "member propose",
    "member remove",
    "member rotate",
    "member show",
    "member withdraw",
    "pass show",
    "proof",
    "rules",
    "tlog policy",
    "tlog proof",
    "trust changes",
    "trust export",
];
/// The commands whose work has nothing to do with a ledger that exists, or that take the ledger from a journal.
const WITHOUT_LEDGER: &[&str] = &[
    "author init",
    "completion",
    "entry new",
    "genesis new",
    "intake list",
    "intake register",
    "intake test",
    "key",
    "man",
];
/// The commands that open or create keys, although none of their flags specifies a key file.
const WITH_KEYS: &[&str] = &["author init", "desk", "key", "member init", "member rekey"];

/// Whether a command, such as `["member", "show"]`, is one of these commands, or in one of these groups.
pub fn is_listed(list: &[&str], command: &[&str]) -> bool {
    list.iter()
        .any(|listed| command.starts_with(&Vec::from_iter(listed.split(' '))))
}

/// Fails if the user has typed a safety flag that would have no effect on this command.
pub fn check(global: &Global, top: &clap::Command, command: &[&str]) -> Result<(), Failure> {
    let name = command.join(" ");
    if global.typed_max_age().is_some() && !is_listed(HONOUR_MAX_AGE, command) {
        let why = match command {
            ["pass", "verify"] => "takes the limit from max_age_s in the gate policy",
            ["status"] | ["member", "status"] => "has a fixed limit for a recent certificate",
            _ => "does not depend on a recent certificate",
        };
        return Err(refusal("max-age", &name, why));
    }
    if is_listed(WITHOUT_LEDGER, command) {
        refuse_typed_ledger(global, &name)?;
    }
    if global.is_typed("passphrase-file")
        && !is_listed(WITH_KEYS, command)
        && !has_key_flag(top, command)
    {
        return Err(refusal("passphrase-file", &name, "uses no key"));
    }
    Ok(())
}

fn refuse_typed_ledger(global: &Global, command: &str) -> Result<(), Failure> {
    match ["chain-id", "genesis"]
        .into_iter()
        .find(|flag| global.is_typed(flag))
    {
        Some(flag) => Err(refusal(flag, command, "compares nothing with a ledger")),
        None => Ok(()),
    }
}

fn refusal(flag: &str, command: &str, why: &str) -> Failure {
    Failure::usage(format!(
        "--{flag} would have no effect on cairn {command}, which {why}; omit the flag"
    ))
}

fn has_key_flag(top: &clap::Command, command: &[&str]) -> bool {
    let found = command
        .iter()
        .try_fold(top, |parent, word| parent.find_subcommand(word));
    let mut flags = found.into_iter().flat_map(clap::Command::get_arguments);
    flags.any(|flag| {
        let is_path = flag.get_value_parser().type_id() == TypeId::of::<PathBuf>();
        is_path && !flag.is_global_set() && flag.get_long().is_some_and(|name| name.contains("key"))
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use clap::FromArgMatches as _;

    use super::*;

    /// The commands that refuse `flag`.
    fn refusing(flag: &str, value: &str) -> Vec<String> {
        fn walk<'a>(command: &'a clap::Command, path: &[&'a str], found: &mut Vec<Vec<&'a str>>) {
            if !command.has_subcommands() {
                found.push(path.to_vec());
            }
            for below in command.get_subcommands() {
                walk(below, &[path, &[below.get_name()]].concat(), found);
            }
        }
        let top = crate::cli::command();
        let matches = top
            .clone()
            .get_matches_from(["cairn", "status", flag, value]);
        let mut global = Global::from_arg_matches(&matches).unwrap();
        global.set_sources(&matches, Default::default());
        let mut commands = Vec::new();
        walk(&top, &[], &mut commands);
        commands.retain(|command| check(&global, &top, command).is_err());
        commands.iter().map(|command| command.join(" ")).collect()
    }

    #[test]
    fn a_command_that_cannot_honour_a_typed_flag_refuses_it() {
        assert_eq!(refusing("--max-age", "any"), [""; 0]);
        for (flag, refuses, accepts) in [
            ("--max-age", "pass verify", "pass show"),
            ("--max-age", "entry submit", "author list"),
            ("--chain-id", "intake test", "genesis show"),
            ("--passphrase-file", "proof verify", "lottery freeze"),
            ("--passphrase-file", "status", "member rekey"),
            ("--passphrase-file", "author list", "inbox sign"),
        ] {
            let commands = refusing(flag, "5");
            assert!(commands.contains(&refuses.to_owned()), "{flag} {refuses}");
            assert!(!commands.contains(&accepts.to_owned()), "{flag} {accepts}");
        }
    }

    #[test]
    fn every_listed_command_exists() {
        let top = crate::cli::command();
        for listed in [HONOUR_MAX_AGE, WITHOUT_LEDGER, WITH_KEYS].concat() {
            let found = listed
                .split(' ')
                .try_fold(&top, |command, word| command.find_subcommand(word));
            assert!(found.is_some(), "{listed}");
        }
    }
}
