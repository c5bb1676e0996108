//! The command line: one subcommand for each subject, such as `cairn lottery`.
//!
//! A flag has the same meaning in every command, and every `--help` ends with an example. The
//! commands themselves are in `commands`.

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use clap::{CommandFactory as _, Parser, Subcommand};

use crate::commands::{
    audit, author, checkpoint, code, desk, entry, evidence, genesis, inbox, intake, key, kv,
    lottery, mandate, member, pass, proof, rules, tlog, trust,
};
use crate::exit::Failure;
use crate::global::Global;
use crate::output;

/// The version, and the commit that this program was built from.
const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), " (", env!("CAIRN_COMMIT"), ")");

const AFTER_HELP: &str = "\
Exit codes:
   0  success; everything that the command checked is valid
   1  failed, or the ledger's rules rejected the entry
   2  invalid command line
   3  not found, or not yet committed
   4  the gate rejected a pass
  10  invalid proof
  11  a certificate has too few cosignatures, or an entry has too few approvals
  12  a fork or a rollback: two certificates that contradict each other
  13  the outcome of a write is unknown: the write may be recorded, now or later

With -o json, an error also has the fields \"cause\", such as NO_QUORUM, and \"retryable\", which is
true if a retry can succeed. With exit code 13, \"entry_ids\" lists the entries that were sent.

Examples:
  cairn status --genesis genesis.bin
  cairn checkpoint show --chain-id 5c0f…e1
  cairn evidence show --file minutes.pdf --genesis genesis.bin -o json";

/// The CLI for Cairn, an append-only ledger that several institutions run and anyone can verify.
#[derive(Debug, Parser)]
#[command(name = "cairn", version = VERSION, after_help = AFTER_HELP)]
pub struct Cli {
    /// Flags that every command accepts.
    #[command(flatten)]
    pub global: Global,
    /// The subject of the command.
    #[command(subcommand)]
    pub subject: Subject,
}

/// Looks up a variable of the environment.
type Variable<'a> = &'a dyn Fn(&OsStr) -> Option<OsString>;

/// The command line, for clap. An empty variable of the environment is one that is not set: files
/// of containers can only empty it.
pub fn command() -> clap::Command {
    fn variable(name: &OsStr) -> Option<OsString> {
        std::env::var_os(name)
    }
    without_empty_variables(Cli::command(), &variable)
}

fn without_empty_variables(command: clap::Command, variable: Variable<'_>) -> clap::Command {
    let command = command.mut_args(|arg| {
        let value = arg.get_env().and_then(variable);
        match value.is_some_and(|value| value.is_empty()) {
            true => arg.env(None::<&'static str>),
            false => arg,
        }
    });
    command.mut_subcommands(|inner| without_empty_variables(inner, variable))
}

/// The command line as its help shows it: only the top lists the global flags.
pub fn for_help(mut command: clap::Command) -> clap::Command {
    fn without_global_flags(command: clap::Command) -> clap::Command {
        let after = command
            .get_after_help()
            .map(ToString::to_string)
            .unwrap_or_default();
        command
            .mut_args(|arg| {
                if arg.is_global_set() {
                    arg.hide(true)
                } else {
                    arg
                }
            })
            .after_help(format!("Global options:\n  See cairn --help\n\n{after}"))
            .mut_subcommands(without_global_flags)
    }
    // This copies the global flags to the subcommands.
    command.build();
    command.mut_subcommands(without_global_flags)
}

/// The subjects that have commands.
#[derive(Debug, Subcommand)]
pub enum Subject {
    /// Show the health of the ledger and the members (alias of cairn member status)
    #[command(after_help = member::STATUS_EXAMPLE)]
    Status,
    /// Open the desk, a browser application in which office staff review, sign and forward drafts
    #[command(after_help = "\
Examples:
  cairn desk
  cairn desk --folder ~/Cairn --genesis genesis.bin --node notary.example:7401

The desk is reachable only from this machine, and exits when it has been idle for a while. The desk
keeps the office's keys, lists and drafts in one directory. Specify the genesis and the nodes on the
first run, either with flags or in the browser.")]
    Desk(desk::Args),
    /// Create and show key files. To replace a key on the ledger, see cairn member rotate and cairn author rotate
    #[command(
        subcommand,
        after_help = "Example:\n  cairn key new --purpose author --out notary.key"
    )]
    Key(key::Command),
    /// Create, show and check a genesis, the file that defines a new ledger
    #[command(
        subcommand,
        after_help = "Example:\n  cairn genesis new --plan plan.toml --out genesis.bin"
    )]
    Genesis(genesis::Command),
    /// Draft, sign and submit entries, and read recorded entries
    #[command(
        subcommand,
        after_help = "Example:\n  cairn entry get 0 --genesis genesis.bin"
    )]
    Entry(entry::Command),
    /// Send drafts to other signers through the nodes, and sign or refuse the drafts that you receive
    #[command(
        subcommand,
        after_help = "Example:\n  cairn inbox list --key notary.key --genesis genesis.bin"
    )]
    Inbox(inbox::Command),
    /// Open, run and verify lotteries
    #[command(
        subcommand,
        after_help = "Example:\n  cairn lottery list --genesis genesis.bin"
    )]
    Lottery(Box<lottery::Command>),
    /// Issue health codes, and change or query the status of a health code
    #[command(
        subcommand,
        after_help = "Example:\n  cairn code status 9f…07 --genesis genesis.bin"
    )]
    Code(code::Command),
    /// Record registrations and tests in an offline journal, and submit the journal later
    #[command(
        subcommand,
        after_help = "Example:\n  cairn intake test 9f03…07 --journal station.journal --key station.key"
    )]
    Intake(intake::Command),
    /// Show a health code's pass as a QR code, and verify passes offline at a gate
    #[command(
        subcommand,
        after_help = "Example:\n  cairn pass verify CAIRN1:… --trust gate.trust --policy gate.toml"
    )]
    Pass(pass::Command),
    /// Create, show and update the trust files that gates use to verify passes offline
    #[command(
        subcommand,
        after_help = "Example:\n  cairn trust export --out gate.trust --genesis genesis.bin"
    )]
    Trust(trust::Command),
    /// Record the hash of a document, and look up when a document was recorded
    #[command(
        subcommand,
        after_help = "Example:\n  cairn evidence show --file minutes.pdf --genesis genesis.bin"
    )]
    Evidence(evidence::Command),
    /// Write, read and watch values in a register, which is an author's key-value store
    #[command(
        subcommand,
        after_help = "Example:\n  cairn kv put licence/17 valid --public --key office.key --genesis genesis.bin"
    )]
    Kv(kv::Command),
    /// Save proofs to files, and verify proof files offline
    #[command(
        subcommand,
        after_help = "Example:\n  cairn proof verify entry.proof --chain-id 5c0f…e1"
    )]
    Proof(proof::Command),
    /// Show, follow and compare certified checkpoints
    #[command(
        subcommand,
        after_help = "Example:\n  cairn checkpoint show --genesis genesis.bin"
    )]
    Checkpoint(checkpoint::Command),
    /// Mirror the log and print its proofs in C2SP formats, for other transparency-log tools
    #[command(
        subcommand,
        after_help = "Example:\n  cairn tlog mirror /srv/cairn --genesis genesis.bin"
    )]
    Tlog(tlog::Command),
    /// List, add and remove members (the institutions that run the nodes), and rotate member keys
    #[command(
        subcommand,
        after_help = "Example:\n  cairn member list --genesis genesis.bin"
    )]
    Member(member::Command),
    /// Show the ledger's edition (protocol version), and propose an upgrade to the next edition
    #[command(
        subcommand,
        after_help = "Example:\n  cairn rules show --genesis genesis.bin"
    )]
    Rules(rules::Command),
    /// List, add and revoke authors (the registered writers), and rotate author keys
    #[command(
        subcommand,
        after_help = "Example:\n  cairn author list --genesis genesis.bin"
    )]
    Author(author::Command),
    /// Grant and revoke mandates, which allow an authority to issue and change health codes
    #[command(
        subcommand,
        after_help = "Example:\n  cairn mandate revoke \"Health authority\" suzhou --key office.key --genesis genesis.bin"
    )]
    Mandate(mandate::Command),
    /// Monitor or replay the ledger, write reports, and show the history of an authority or a health code
    #[command(subcommand, after_help = audit::AFTER_HELP)]
    Audit(audit::Command),
    /// Print a shell completion script
    #[command(after_help = "Example:\n  source <(cairn completion bash)")]
    Completion {
        /// The shell to generate the script for
        shell: clap_complete::Shell,
    },
    /// Write the man pages to a directory, for packaging
    #[command(hide = true, after_help = "Example:\n  cairn man man1")]
    Man {
        /// An existing directory
        folder: PathBuf,
    },
}

impl Subject {
    /// Runs the command.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        match self {
            Subject::Status => member::run(global, member::Command::Status).await,
            Subject::Desk(args) => desk::run(global, args).await,
            Subject::Key(command) => key::run(global, command).await,
            Subject::Genesis(command) => genesis::run(global, command).await,
            Subject::Entry(command) => entry::run(global, command).await,
            Subject::Inbox(command) => inbox::run(global, command).await,
            Subject::Lottery(command) => lottery::run(global, *command).await,
            Subject::Code(command) => code::run(global, command).await,
            Subject::Intake(command) => intake::run(global, command).await,
            Subject::Pass(command) => pass::run(global, command).await,
            Subject::Trust(command) => trust::run(global, command).await,
            Subject::Evidence(command) => evidence::run(global, command).await,
            Subject::Kv(command) => kv::run(global, command).await,
            Subject::Proof(command) => proof::run(global, command).await,
            Subject::Checkpoint(command) => checkpoint::run(global, command).await,
            Subject::Tlog(command) => tlog::run(global, command).await,
            Subject::Member(command) => member::run(global, command).await,
            Subject::Rules(command) => rules::run(global, command).await,
            Subject::Author(command) => author::run(global, command).await,
            Subject::Mandate(command) => mandate::run(global, command).await,
            Subject::Audit(command) => audit::run(global, command).await,
            Subject::Completion { shell } => {
                let mut script = Vec::new();
                clap_complete::generate(shell, &mut Cli::command(), "cairn", &mut script);
                output::text(&String::from_utf8_lossy(&script));
                Ok(())
            }
            Subject::Man { folder } => clap_mangen::generate_to(for_help(Cli::command()), &folder)
                .map_err(|error| {
                    Failure::failed(format!("cannot write in {}: {error}", folder.display()))
                }),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::global::Format;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }

    #[test]
    fn every_help_ends_with_an_example() {
        fn check(command: &clap::Command, path: &str) {
            let path = format!("{path} {}", command.get_name());
            let after = command.get_after_help().map(ToString::to_string);
            let after = after.unwrap_or_default();
            assert!(after.contains("Example"), "{path} has no example");
            assert!(after.contains("cairn "), "{path} has no example");
            for below in command.get_subcommands() {
                check(below, &path);
            }
        }
        check(&Cli::command(), "");
    }

    #[test]
    fn an_empty_variable_is_not_set() {
        fn names(variable: Variable<'_>) -> Vec<String> {
            let command = without_empty_variables(Cli::command(), variable);
            let verify = command.find_subcommand("pass").unwrap();
            let verify = verify.find_subcommand("verify").unwrap();
            let args = command.get_arguments().chain(verify.get_arguments());
            let names = args.filter_map(|arg| arg.get_env()?.to_str());
            names.map(str::to_owned).collect()
        }
        let all = names(&|_| Some("x".into()));
        assert!(all.contains(&"CAIRN_CA".to_owned()) && all.contains(&"CAIRN_TRUST".to_owned()));
        assert_eq!(names(&|_| None), all);
        assert!(names(&|_| Some(OsString::new())).is_empty());
    }

    #[test]
    fn global_flags_are_accepted_before_or_after_the_subcommand() {
        let before = ["cairn", "-o", "json", "--node", "http://a:1,http://b:2"];
        let cli = Cli::try_parse_from(before.iter().chain(&["checkpoint", "show"])).unwrap();
        assert_eq!(cli.global.output, Format::Json);
        assert_eq!(cli.global.nodes, ["http://a:1", "http://b:2"]);
        let behind = ["cairn", "checkpoint", "show", "--timeout", "5", "-q"];
        let cli = Cli::try_parse_from(behind).unwrap();
        assert_eq!(cli.global.timeout, Duration::from_secs(5));
        assert!(cli.global.quiet);
        let zero = ["cairn", "checkpoint", "show", "--timeout", "0"];
        assert!(Cli::try_parse_from(zero).is_err());
    }
}
