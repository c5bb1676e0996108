//! Profiles: TOML files with default values for flags.
//!
//! Flags on the command line and environment variables take precedence. A flag that no command has
//! is an error. A flag that does not apply to the current command, or conflicts with one that was
//! given, is ignored.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use cairn_client::file::text_file;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};
use toml::{Table, Value};

/// Environment variable that names the profile.
const VARIABLE: &str = "CAIRN_PROFILE";
/// Value names of flags that take paths. Relative paths are relative to the profile.
const FILES: [&str; 2] = ["FILE", "DIR"];

/// Adds the flags from the profile, if the arguments or the environment name one.
pub fn complete(command: &Command, args: Vec<OsString>) -> Result<Vec<OsString>, String> {
    let lenient = command.clone().ignore_errors(true);
    let Ok(matches) = lenient.try_get_matches_from(&args) else {
        // Help, version or an error that a profile cannot correct: clap reports it later.
        return Ok(args);
    };
    let Some(path) = matches.get_one::<PathBuf>("profile") else {
        return Ok(args);
    };
    let name = path.display();
    let text = text_file::read_toml(path)
        .map_err(|error| format!("{error}; this profile is named by --profile or {VARIABLE}"))?;
    let table: Table = text.parse().map_err(|error| format!("{name}: {error}"))?;
    let folder = path.parent().unwrap_or(Path::new("."));
    add(command, &matches, args, table, folder).map_err(|what| format!("{name}: {what}"))
}

fn add(
    command: &Command,
    matches: &ArgMatches,
    mut args: Vec<OsString>,
    table: Table,
    folder: &Path,
) -> Result<Vec<OsString>, String> {
    let mut known = BTreeSet::new();
    flags(command, &mut known);
    if let Some(unknown) = table.keys().find(|flag| !known.contains(*flag)) {
        return Err(format!("no command has the flag --{unknown}"));
    }
    let (mut subcommand, mut given) = (command, matches);
    let mut flags: Vec<&Arg> = command.get_arguments().collect();
    while let Some((name, inner)) = given.subcommand() {
        let Some(next) = subcommand.find_subcommand(name) else {
            break;
        };
        (subcommand, given) = (next, inner);
        flags.extend(subcommand.get_arguments());
    }
    for (flag, value) in table {
        let arg = flags.iter().find(|arg| arg.get_long() == Some(&flag));
        let Some(arg) = arg.filter(|arg| is_unset(subcommand, given, arg)) else {
            continue;
        };
        let is_file = arg.get_value_names().is_some_and(|names| {
            let names = names.iter().map(|name| name.as_str());
            names.clone().count() > 0 && names.into_iter().all(|name| FILES.contains(&name))
        });
        let values = match value {
            Value::Array(values) => values,
            value => vec![value],
        };
        for value in values {
            let text = match value {
                Value::Boolean(true) => {
                    args.push(format!("--{flag}").into());
                    continue;
                }
                Value::Boolean(false) => continue,
                Value::String(text) if is_file => folder.join(text).into_os_string(),
                Value::String(text) => text.into(),
                Value::Integer(number) => number.to_string().into(),
                _ => return Err(format!("{flag}: must be text, a number, or a list of them")),
            };
            let mut pair = OsString::from(format!("--{flag}="));
            pair.push(text);
            args.push(pair);
        }
    }
    Ok(args)
}

/// Whether `arg` was not given, and no conflicting flag either.
fn is_unset(command: &Command, given: &ArgMatches, arg: &Arg) -> bool {
    let is_set = |id: &str| {
        let source = given
            .try_contains_id(id)
            .ok()
            .and_then(|_| given.value_source(id));
        matches!(
            source,
            Some(ValueSource::CommandLine | ValueSource::EnvVariable)
        )
    };
    // clap lists a conflict at only one of the two flags.
    let in_conflict = |one: &Arg, other: &Arg| {
        let conflicts = command.get_arg_conflicts_with(one);
        conflicts.iter().any(|arg| arg.get_id() == other.get_id())
    };
    let mut others = command
        .get_arguments()
        .filter(|other| is_set(other.get_id().as_str()));
    !is_set(arg.get_id().as_str())
        && !others.any(|other| in_conflict(arg, other) || in_conflict(other, arg))
}

/// Collects the long flags of a command and of its subcommands.
fn flags(command: &Command, found: &mut BTreeSet<String>) {
    let long = command.get_arguments().filter_map(Arg::get_long);
    found.extend(long.map(str::to_owned));
    for inner in command.get_subcommands() {
        flags(inner, found);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use clap::{CommandFactory as _, Parser as _};

    use super::*;
    use crate::cli::Cli;

    fn completed(profile: &str, typed: &str) -> Result<Vec<String>, String> {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("registrar.toml");
        std::fs::write(&path, profile).unwrap();
        let typed = format!("cairn --profile {} {typed}", path.display());
        let args: Vec<OsString> = typed.split(' ').map(OsString::from).collect();
        let count = args.len();
        let args = complete(&Cli::command(), args)?;
        assert!(Cli::try_parse_from(&args).is_ok(), "{args:?}");
        let here = format!("{}/", folder.path().display());
        let added = args[count..].iter();
        Ok(added
            .map(|arg| arg.to_str().unwrap().replace(&here, ""))
            .collect())
    }

    #[test]
    fn what_is_the_same_every_day_is_typed_once() {
        let profile = "node = [\"a:1\", \"b:2\"]\ngenesis = \"genesis.bin\"\n\
                       registrar-key = \"registrar.key\"\nquiet = true\ntimeout = 5\n";
        let id = "5".repeat(64);
        let freeze = format!("lottery freeze {id} --out freeze.draft");
        let added = completed(profile, &freeze).unwrap();
        assert_eq!(
            added,
            [
                "--genesis=genesis.bin",
                "--node=a:1",
                "--node=b:2",
                "--quiet",
                "--registrar-key=registrar.key",
                "--timeout=5"
            ]
        );
        // Flags on the command line take precedence, and conflicting ones are ignored.
        let typed = format!("{freeze} --timeout 9 --registrar-key other.key");
        let added = completed(&format!("{profile}notary-key = \"n\"\n"), &typed).unwrap();
        assert!(
            !added
                .iter()
                .any(|arg| arg.contains("timeout") || arg.contains("key"))
        );
    }

    #[test]
    fn a_flag_that_no_command_has_is_named() {
        let error = completed("genisis = \"genesis.bin\"\n", "lottery list").unwrap_err();
        assert!(
            error.contains("no command has the flag --genisis"),
            "{error}"
        );
    }
}
