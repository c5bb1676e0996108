//! The `cairn` CLI, for institutions, applicants, gates and auditors.
//!
//! The CLI verifies every response from a node against the trusted chain before printing it.
//! Results go to stdout, and everything else goes to stderr. The exit code shows how a command
//! failed ([`exit`]), and the message has the flags that help (`remedies`). The rules, formats and verification are in
//! `cairn_ledger`, which other applications can use in the same way.
//!
//! # Modules
//!
//! The logic behind the commands is in `cairn_admin`, `cairn_audit` and `cairn_office`. The
//! connection to nodes is in `cairn_client`.
//!
//! - Commands: `cli` lists the subjects. `commands` has a module for each subject, such as
//!   `commands::lottery`, which defines the flags and formats the result as a table and as JSON.
//! - Input: `global` has the global flags, and `profile` reads default values for flags from a
//!   file. `drafts`, `list` and `period` have flags that several commands share. `passphrase`
//!   prompts for passphrases. `safety_flags` refuses flags that a command could not honour.
//!   `overwrite` decides which files a result may replace. `held`
//!   reads a checkpoint that the user saved earlier. `author` resolves the author that a flag
//!   specifies.
//! - Output: only `output` writes to the terminal, and it escapes untrusted text. `progress`
//!   draws progress bars. `age` reports stale responses. `result_file` writes a result to a file,
//!   which is private if the result is restricted.
//! - Formatting: `certificate` formats certificates, `fields` formats bodies and values, and
//!   `versions` formats the versions in a register. `review` shows a membership change, and
//!   `recovery_review` shows a disaster recovery. `steps` lists what people must do before and
//!   after a membership change. `outcome` reports the result of a signature, and `disclosure`
//!   reports what becomes public.
//! - The past of a name: `past` formats periods and answers.
//! - Failures: `exit` has the exit codes and the advice for each cause. `bad_lines` prints the
//!   bad lines of a list.

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod age;
mod author;
mod bad_lines;
mod certificate;
mod cli;
mod commands;
mod disclosure;
mod drafts;
mod exit;
mod fields;
mod global;
mod held;
mod list;
mod outcome;
mod output;
mod overwrite;
mod passphrase;
mod past;
mod period;
mod profile;
mod progress;
mod recovery_review;
mod remedies;
mod result_file;
mod review;
mod safety_flags;
mod steps;
mod versions;

use std::process::ExitCode;
use std::sync::mpsc;

use cairn_client::failed_nodes::FailedNodes;
use cairn_client::file::text_file::refuse_key_in_arguments;
use cairn_client::key_file;
use clap::parser::ValueSource;
use clap::{ArgMatches, FromArgMatches as _};

use cli::{Cli, Subject};
use exit::Failure;
use global::{Format, Global};

/// Warnings about nodes that wait for the success of a command with JSON output.
fn main() -> ExitCode {
    let mut args = Vec::from_iter(std::env::args_os());
    let mut command = cli::command();
    let defaults = refuse_keys(&command).and_then(|()| profile::complete(&command, &mut args));
    let defaults = defaults.unwrap_or_else(|error| {
        let kind = clap::error::ErrorKind::ValueValidation;
        // A failure shortens a long key that the message repeats.
        command.error(kind, Failure::usage(error)).exit()
    });
    let matches = command.try_get_matches_from_mut(&args);
    // Only help and errors need the slower form of the command.
    let matches = matches.unwrap_or_else(|_| cli::for_help(cli::command()).get_matches_from(&args));
    let cli = Cli::from_arg_matches(&matches);
    let Cli {
        mut global,
        subject,
    } = cli.unwrap_or_else(|error| error.exit());
    global.split_nodes();
    global.set_sources(&matches, defaults);
    let name = command_name(&matches);
    global.accepts_any_age = age::is_exempt(&name) && global.typed_max_age().is_none();
    global.has_nodes = !global.replicas.is_empty()
        || matches.value_source("nodes") != Some(ValueSource::DefaultValue);
    // With JSON, the notes wait for success: scripts parse the stderr of a failure.
    if global.output == Format::Table {
        global.defaults.take_notes().for_each(output::note);
    }
    // A gate may be without a network for weeks, and says so once a day.
    let is_gate = matches!(subject, Subject::Pass(commands::pass::Command::Verify(_)));
    if !global.quiet && global.output == Format::Table && !is_gate {
        global.show_waiting = Some(|text| output::note(format_args!("note: {text}")));
    }
    let warn = |text: &str| output::note(format_args!("warning: {text}"));
    let (defer, deferred_warnings) = mpsc::channel();
    global.failed_nodes = if global.output == Format::Table {
        FailedNodes::new(warn)
    } else {
        FailedNodes::new(move |text| drop(defer.send(text.to_owned())))
    };
    let from = global.passphrase_file.clone();
    key_file::ask_with(move |key| passphrase::of(key, from.as_deref()));
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .thread_stack_size(cairn_desk::STACK_BYTES)
        .enable_all()
        .build()
        .map_err(|error| Failure::failed(format!("cannot start: {error}")));
    let checked = safety_flags::check(&global, &command, &name)
        .and_then(|()| overwrite::check(&name, &matches));
    let runtime = checked.and(runtime);
    match runtime.and_then(|runtime| runtime.block_on(run(subject, &global))) {
        Ok(()) => {
            global.defaults.take_notes().for_each(output::note);
            deferred_warnings.try_iter().for_each(|text| warn(&text));
            ExitCode::SUCCESS
        }
        Err(failure) => {
            let failure = global.sent_entries.explain(failure);
            let failure = passphrase::advise(failure, global.passphrase_file.as_deref());
            output::failure(&global, &failure);
            ExitCode::from(exit::code(&failure))
        }
    }
}

/// Fails if the command line, or a variable that stands for a flag, has a secret key.
fn refuse_keys(command: &clap::Command) -> Result<(), String> {
    let variables = command.get_arguments().filter_map(clap::Arg::get_env);
    let given = std::env::args_os().chain(variables.filter_map(std::env::var_os));
    Ok(refuse_key_in_arguments(&Vec::from_iter(given))?)
}

/// The words that name the command, such as `["member", "show"]`.
fn command_name(matches: &ArgMatches) -> Vec<&str> {
    let levels = std::iter::successors(matches.subcommand(), |(_, inner)| inner.subcommand());
    levels.map(|(name, _)| name).collect()
}

/// Runs a command, and says if the responses that it used were stale.
async fn run(subject: Subject, global: &Global) -> Result<(), Failure> {
    let judges_age = matches!(
        subject,
        Subject::Desk(_) | Subject::Proof(commands::proof::Command::Verify(_))
    );
    let (result, age) = cairn_client::age::observe(Box::pin(subject.run(global))).await;
    match age {
        Some(age) => age::apply(result, age, global),
        None if global.typed_max_age().is_some() && !judges_age => result.and(Err(Failure::usage(
            "--max-age had no effect, because this result rests on no node's certificate; omit the flag",
        ))),
        None => result,
    }
}
