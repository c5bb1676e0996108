//! The command line of `cairn-node`, and the subcommands that an operator runs.
//!
//! `run` starts the server (`crate::server`), and `init` bootstraps the cluster. Commands for authors and auditors are
//! in the CLI, `cairn`.
//!
//! - `install`: installs the settings, the genesis and the keys.
//! - `service_user`: the node's user, to which the other commands switch when run as root.
//! - `draft_file`: a draft, which is read before the command switches user.
//! - `check`: runs the startup checks, and compares the node with its card in the genesis.
//! - `admin_client`: calls to the running node, over its socket.
//! - `status`, `doctor`: report problems of the node and of its machine, in a format of `output`.
//! - `diagnosis`: what `status` and `doctor` find out about a node that does not respond.
//! - `one_way`: what they find out about members that cannot be dialled.
//! - `replica_status`: what `status` prints on a replica.
//! - `purge_erased`: finishes pending erasures at once.
//! - `rehearse`: measures the node's capacity.
//! - `backup`: creates, lists and restores backups; also the subcommands repair and uncertified.
//! - `maintenance`: transfers leadership, compacts, and resumes.
//! - `recover`: recovers a member after the loss of its disk.
//! - `fsck`: checks the data of a stopped node.

mod admin_client;
mod backup;
mod check;
mod diagnosis;
mod doctor;
mod draft_file;
mod fsck;
mod install;
mod maintenance;
mod one_way;
mod output;
mod purge_erased;
mod recover;
mod rehearse;
mod replica_status;
mod service_user;
mod status;

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};

use self::admin_client::AdminClient;
use self::draft_file::DraftFile;
use self::output::Output;
use self::service_user::DataUse;
use crate::config::setup::KeyRefusal;
use crate::config::{Config, Flags, VERSION};
use crate::disk::data_folder::{self, DataFolder, NO_NUMBER};
use crate::disk::last_runs::{self, Job};
use crate::disk::mount;
use crate::log;
use crate::monitoring::deployment::Deployment;
use crate::server::process;

/// Run and administer one institution's node of a Cairn ledger.
///
/// The node maintains the ledger together with the other members that the genesis lists. It cosigns the blocks that it
/// computed itself, and serves proofs to clients. If the settings contain a "follow" table, the node is a read replica
/// instead: it copies the state from members, and only serves reads. Settings come from a TOML file. Every flag for a
/// setting has an environment variable, and both override the file.
///
/// When run as root, every command except install permanently switches to the user that owns the data directory.
#[derive(Debug, Parser)]
#[command(name = "cairn-node", version = VERSION, after_help = EXAMPLE)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Install a member's settings, genesis and keys, for a new node or a key rotation
    #[command(after_help = install::HELP)]
    Install(install::InstallArgs),
    /// Run the node until it receives SIGTERM or SIGINT
    #[command(after_help = EXAMPLE)]
    Run(Flags),
    /// Run the startup checks and print what the node would serve, without changing any data
    Check {
        #[command(flatten)]
        flags: Flags,
        /// Fail instead of warning if an address, host name or disk is missing, or the data directory cannot be created
        #[arg(long)]
        strict: bool,
    },
    /// Bootstrap the cluster of the genesis members; run this once, on one node, when all nodes are running
    #[command(after_help = SOCKET_HELP)]
    Init {
        #[command(flatten)]
        flags: Flags,
        /// How long to keep retrying if the node does not respond
        #[arg(long, default_value_t = 0, value_name = "SECONDS")]
        wait: u64,
    },
    /// Show the state of the running node and of its connections to other members
    #[command(after_help = SOCKET_HELP)]
    Status {
        #[command(flatten)]
        flags: Flags,
        /// Fail only if the node does not respond or its consensus hangs; meant for container health checks
        #[arg(long)]
        alive: bool,
        #[command(flatten)]
        output: Output,
    },
    /// Diagnose problems with the node and its machine, and print how to fix them
    #[command(
        after_help = "Changes nothing. If the node is not running, the command performs the other checks, and fails.\n\n  \
                      cairn-node doctor --config node.toml"
    )]
    Doctor {
        #[command(flatten)]
        flags: Flags,
        #[command(flatten)]
        output: Output,
    },
    /// Change the log levels of the running node until it stops
    #[command(
        after_help = "The levels are the same as in the \"log\" setting: error, warn, info, debug or trace, \
                      optionally per module.\n\n  cairn-node log-levels info,cairn_consensus=debug --config node.toml"
    )]
    LogLevels {
        /// Log levels, such as info,openraft=error
        levels: String,
        #[command(flatten)]
        flags: Flags,
    },
    /// Remove erased bodies from the running node's data directory now, and wait until they are gone
    #[command(
        after_help = "The node does this automatically within an hour of an erasure. The node keeps recording entries \
                      during the removal.\n\n  cairn-node purge-erased --config node.toml"
    )]
    PurgeErased {
        #[command(flatten)]
        flags: Flags,
        /// The maximum time to wait
        #[arg(long, default_value_t = 600, value_name = "SECONDS")]
        wait: u64,
    },
    /// Transfer leadership to another member, and wait until it is the leader
    #[command(
        after_help = "Writes pause briefly, and no entry is lost. Without --to, the command does nothing on a \
                      follower. A leader also transfers leadership when it shuts down.\n\n  cairn-node \
                      transfer-leadership --config node.toml"
    )]
    TransferLeadership {
        #[command(flatten)]
        flags: Flags,
        /// The raft_id of the new leader [default: the member that can take over soonest]
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
        to: Option<u64>,
    },
    /// Create a snapshot of the state now, and delete older snapshots and the Raft log up to the new snapshot
    #[command(
        after_help = "The ledger keeps all its entries, and the node keeps recording. The node also compacts its log \
                      automatically. After a compaction, a member that is behind receives the snapshot instead of the \
                      log. Create a backup afterwards, because cairn-node repair needs a backup that is recent enough \
                      for the remaining Raft log to continue from it.\n\n  cairn-node compact --config node.toml"
    )]
    Compact {
        #[command(flatten)]
        flags: Flags,
    },
    /// Measure how many requests per second the running node can serve
    #[command(
        after_help = "Sends requests from this machine to the node that runs with this configuration, for about a \
                      minute. Run it at a quiet time: towards the end, public clients have to wait for a few seconds. \
                      Institutions and gates that use the offices listener are not delayed.\n\n  cairn-node rehearse \
                      --config node.toml"
    )]
    Rehearse {
        #[command(flatten)]
        flags: Flags,
        #[command(flatten)]
        range: rehearse::Range,
    },
    /// Create an incremental backup of the ledger in a directory or in S3, whether or not the node is running
    #[command(after_help = BACKUP_HELP)]
    Backup {
        #[command(flatten)]
        flags: Flags,
        #[command(flatten)]
        destination: backup::Destination,
    },
    /// List backups, or verify one
    #[command(after_help = BACKUP_HELP)]
    Backups {
        #[command(flatten)]
        flags: Flags,
        #[command(flatten)]
        source: backup::Source,
        /// Read the whole backup and verify it; needs twice its size in free disk space
        #[arg(long)]
        verify: bool,
        /// Report whether this location has the backup that the disaster recovery needs, and which certified blocks the
        /// recovery drops. Exits with 1 if the backup is missing or any block is dropped
        #[arg(
            long = "disaster-recovery",
            value_name = "DRAFT",
            conflicts_with = "at"
        )]
        restart: Option<DraftFile>,
    },
    /// Restore the ledger from a backup into the empty data directory of a new member
    #[command(after_help = BACKUP_HELP)]
    Restore {
        #[command(flatten)]
        flags: Flags,
        #[command(flatten)]
        source: backup::Source,
        #[command(flatten)]
        restart: backup::Restart,
    },
    /// Read all data of a stopped node and report damage
    #[command(
        after_help = "Reads the whole ledger, which can take a long time. The node repairs a damaged state at its \
                      next start, unless auto_repair is false.\n\n  cairn-node fsck --config node.toml"
    )]
    Fsck(Flags),
    /// Repair a damaged Raft log, or repair a damaged state from a backup
    #[command(
        after_help = "A repair preserves the member's votes and sign guard. If that is not possible, the command \
                      fails and changes nothing. The Raft log can be repaired if the damage lies before a certified \
                      block that the node has.\n\nA node repairs a damaged state automatically, at most once a day. \
                      This command permits one more repair, even while the node is running.\n\nWith --from, the \
                      command first tries to restore only the damaged tables from this node's own backups. A running \
                      node then restarts itself. If the tables cannot be restored, the command replaces the whole \
                      state, which requires a stopped node. The damaged state is kept in the data directory.\n\n  \
                      cairn-node repair --config node.toml\n  cairn-node repair --config node.toml --from /mnt/backup"
    )]
    Repair {
        #[command(flatten)]
        flags: Flags,
        #[command(flatten)]
        args: backup::RepairArgs,
    },
    /// Recover this member after a lost disk, keeping the same member number and keys
    #[command(
        after_help = "Stop the node first. The command waits for a response from every other member, copies the \
                      ledger, and exits. You can then start the node. If the Raft log is missing, damaged or \
                      outdated, the command first moves the existing data into old/ in the data directory. It refuses \
                      to replace intact data. To continue an interrupted recovery, run the same command again.\n\nThe \
                      quorum policy must allow a recovery: 3 of 3 and 4 of 5 do, but 2 of 3 and 3 of 4 do not.\n\n  \
                      cairn-node recover --old-node-is-off --node two.example:7401 --config node.toml"
    )]
    Recover {
        #[command(flatten)]
        flags: Flags,
        #[command(flatten)]
        args: recover::RecoverArgs,
    },
    /// Let the running node take part even though too few members have responded to its rollback check
    #[command(
        after_help = "Requires responses from a majority of the members, and either a quorum policy with detect_only or a \
                      data directory that was copied, for example to a new disk. The node keeps querying the other members, and stops \
                      taking part if one of them shows that the node's data are an old copy.\n\n  cairn-node resume \
                      --disk-not-restored --config node.toml"
    )]
    Resume {
        #[command(flatten)]
        flags: Flags,
        /// Confirm that the data directory has everything that the node has written, and was not restored from an
        /// older copy or a machine snapshot
        #[arg(long, required = true)]
        disk_not_restored: bool,
    },
    /// Save entries that this node recorded but that no certificate covers, so that you can submit them again
    #[command(
        after_help = "Run this on a stopped node if a disaster recovery continues the ledger from an earlier block. \
                      The cairn CLI can show and submit each file.\n\n  cairn-node uncertified --config node.toml \
                      --out lost"
    )]
    Uncertified {
        #[command(flatten)]
        flags: Flags,
        #[command(flatten)]
        args: backup::UncertifiedArgs,
    },
    /// Print a shell completion script
    #[command(after_help = "Example:\n  source <(cairn-node completion bash)")]
    Completion {
        /// The shell
        shell: clap_complete::Shell,
    },
    /// Write the man pages into a directory, for packaging
    #[command(hide = true)]
    Man {
        /// An existing directory
        folder: PathBuf,
    },
}

impl Command {
    /// The node in whose data folder the command works.
    fn node(&self) -> Option<(&Flags, DataUse)> {
        match self {
            Command::Run(flags)
            | Command::Restore { flags, .. }
            | Command::Recover { flags, .. } => Some((flags, DataUse::MayCreate)),
            Command::Check { flags, .. }
            | Command::Init { flags, .. }
            | Command::Status { flags, .. }
            | Command::Doctor { flags, .. }
            | Command::LogLevels { flags, .. }
            | Command::PurgeErased { flags, .. }
            | Command::TransferLeadership { flags, .. }
            | Command::Compact { flags }
            | Command::Rehearse { flags, .. }
            | Command::Backup { flags, .. }
            | Command::Backups { flags, .. }
            | Command::Fsck(flags)
            | Command::Repair { flags, .. }
            | Command::Resume { flags, .. }
            | Command::Uncertified { flags, .. } => Some((flags, DataUse::Existing)),
            Command::Install(_) | Command::Completion { .. } | Command::Man { .. } => None,
        }
    }
}

const SOCKET_HELP: &str = "\
Connects to the socket of the node that runs with this configuration on this machine. Run it as the
node's user or as root.";

const BACKUP_HELP: &str = "\
Examples:
  cairn-node backup --config node.toml --to /mnt/backup --keep-days 30
  cairn-node backups --config node.toml --from /mnt/backup
  cairn-node backups --config node.toml --from /mnt/backup --verify
  cairn-node restore --config node.toml --from /mnt/backup

S3 and compatible services:
  export AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=… AWS_REGION=eu-central-1
  export AWS_ENDPOINT_URL=https://s3.example.com       # for others than Amazon
  cairn-node backup --config node.toml --to s3://bucket/prefix";

const EXAMPLE: &str = "\
Example, node.toml:
  genesis = \"genesis.bin\"          # paths are relative to this file
  data = \"data\"
  listen = \"0.0.0.0:7601\"          # for the other members
  grpc = \"0.0.0.0:7401\"            # for clients
  network_key = \"keys/network.key\" # created by: cairn member init
  cosign_key = \"keys/cosign.key\"
  # peers = [{ raft_id = 2, address = \"two.example:7601\" }]   # if a member has moved
  # log = \"debug\"  log_json = true  metrics = \"127.0.0.1:7701\"
  # offices = \"10.0.0.7:7451\"       # for offices and gates, isolated from public load
  # proxies = [\"10.0.0.9\"]          # many clients come from these addresses
  # [tls]  certificate = \"node.pem\"  key = \"keys/tls.key\"
  # [timing]  heartbeat_ms, election_min_ms, election_max_ms

  cairn-node install DIR --config node.toml    # from the directory of cairn member init
  cairn-node check --config node.toml
  cairn-node run --config node.toml
  cairn-node init --config node.toml    # once, on one node

Example, node.toml of a read replica:
  genesis = \"genesis.bin\"
  data = \"data\"
  grpc = \"0.0.0.0:7401\"
  [follow]
  sources = [\"https://one.example:7551\", \"https://two.example:7551\"]
  certificate = \"replica.pem\"      # the sources list it under [replicas.certificates]
  key = \"replica.key\"";

/// Runs the subcommand that the process's arguments name.
pub fn main() -> ExitCode {
    let mut command = command().mut_subcommands(without_empty_variables);
    let flags = command.get_subcommands().flat_map(|it| it.get_arguments());
    let variables = flags.filter_map(|flag| std::env::var_os(flag.get_env()?));
    let given = Vec::from_iter(std::env::args_os().chain(variables));
    if let Err(refusal) = cairn_files::text_file::refuse_key_in_arguments(&given) {
        let kind = clap::error::ErrorKind::ValueValidation;
        command.error(kind, refusal).exit();
    }
    let cli = Cli::from_arg_matches(&command.get_matches());
    let code = match execute_as_user(cli.unwrap_or_else(|error| error.exit()).command) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            log::print_error(&error);
            backup::exit_code(&error)
        }
    };
    log::drain();
    code
}

fn execute_as_user(command: Command) -> anyhow::Result<()> {
    let Some((flags, data_use)) = command.node() else {
        return execute(command);
    };
    let Some(user) = service_user::drop_root(flags, data_use)? else {
        return execute(command);
    };
    if service_user::is_denied_settings(flags) {
        return execute(command).map_err(|error| user.explain(error));
    }
    execute(command).map_err(|error| user.explain_denial(error))
}

fn execute(command: Command) -> anyhow::Result<()> {
    match command {
        Command::Install(args) => install::run(&args),
        Command::Run(flags) => run(flags),
        Command::Check { flags, strict } => check::run(flags, strict),
        Command::Init { flags, wait } => init(flags, Duration::from_secs(wait)),
        Command::Status {
            flags,
            alive,
            output,
        } => status::run(flags, alive, output),
        Command::Doctor { flags, output } => doctor::run(flags, output),
        Command::LogLevels { levels, flags } => log_levels(flags, levels),
        Command::PurgeErased { flags, wait } => load_member(flags).and_then(|config| {
            process::runtime()?.block_on(purge_erased::run(&config, Duration::from_secs(wait)))
        }),
        Command::TransferLeadership { flags, to } => load_member(flags).and_then(|config| {
            process::runtime()?.block_on(maintenance::transfer_leadership(&config, to))
        }),
        Command::Compact { flags } => load_member(flags)
            .and_then(|config| process::runtime()?.block_on(maintenance::compact(&config))),
        Command::Rehearse { flags, range } => rehearse(flags, &range),
        Command::Backup { flags, destination } => run_backup(flags, &destination),
        Command::Backups {
            flags,
            source,
            verify,
            restart,
        } => backups(flags, &source, verify, restart.as_ref()),
        Command::Restore {
            flags,
            source,
            restart,
        } => restore(flags, &source, &restart),
        Command::Fsck(flags) => load_for_data(flags).and_then(|config| fsck::run(&config)),
        Command::Repair { flags, args } => {
            load_for_data(flags).and_then(|config| backup::repair(&config, &args))
        }
        Command::Recover { flags, args } => {
            load_for_data(flags).and_then(|config| recover::run(config, &args))
        }
        Command::Resume { flags, .. } => load_member(flags)
            .and_then(|config| process::runtime()?.block_on(maintenance::resume(&config))),
        Command::Uncertified { flags, args } => uncertified(flags, &args),
        Command::Completion { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut self::command(), "cairn-node", &mut script);
            String::from_utf8_lossy(&script)
                .lines()
                .for_each(log::print);
            Ok(())
        }
        Command::Man { folder } => {
            clap_mangen::generate_to(self::command(), folder).map_err(anyhow::Error::from)
        }
    }
}

/// The command line. Every subcommand takes the flags that override settings, but only those that are
/// about the settings list them with `-h`.
fn command() -> clap::Command {
    Cli::command().mut_subcommands(|command| {
        let is_about_settings = ["run", "check"].contains(&command.get_name());
        command.mut_args(
            |arg| match arg.get_env().is_some() && arg.get_id() != "config" {
                true => arg
                    .help_heading("Settings")
                    .hide_short_help(!is_about_settings),
                false => arg,
            },
        )
    })
}

/// Treats empty environment variables as unset, because container configurations often cannot unset one.
fn without_empty_variables(command: clap::Command) -> clap::Command {
    command.mut_args(|arg| {
        let value = arg.get_env().and_then(std::env::var_os);
        match value.is_some_and(|value| value.is_empty()) {
            true => arg.env(None::<&'static str>),
            false => arg,
        }
    })
}

/// The settings, for a command that makes no sense on a replica.
fn load_member(flags: Flags) -> anyhow::Result<Config> {
    let config = Config::load(flags)?;
    config.member()?;
    Ok(config)
}

/// The settings, for a command that works in the data folder. To another user, that would look empty.
fn load_for_data(flags: Flags) -> anyhow::Result<Config> {
    let config = load_member(flags)?;
    let usable = crate::disk::owners::check(&config.data);
    usable.with_context(|| format!("cannot use the data directory {}", config.data.display()))?;
    process::set_limits();
    Ok(config)
}

fn run(flags: Flags) -> anyhow::Result<()> {
    let mut config = Config::load(flags)?;
    log::start(&config)?;
    // The start reports a folder that it cannot use.
    if data_folder::check(&config.data, None).is_ok()
        && let Some(setup) = config.find_number()?
    {
        let raft_id = setup.settings.raft_id;
        setup.record(&DataFolder::open(&config.data, &setup.chain.id, raft_id)?)?;
    }
    process::run(config)
}

fn init(flags: Flags, timeout: Duration) -> anyhow::Result<()> {
    let config = load_member(flags)?;
    let formed = process::runtime()?.block_on(async {
        let mut node = AdminClient::connect(&config.admin, timeout).await?;
        node.initialize().await
    })?;
    log::print(match formed {
        true => "the cluster is bootstrapped",
        false => "the cluster was already bootstrapped; there is nothing to do",
    });
    Ok(())
}

fn log_levels(flags: Flags, levels: String) -> anyhow::Result<()> {
    let config = Config::load(flags)?;
    let before = process::runtime()?.block_on(async {
        let mut node = AdminClient::connect(&config.admin, Duration::ZERO).await?;
        node.set_log_levels(levels).await
    })?;
    log::print(format_args!("previous levels: {before}"));
    Ok(())
}

fn rehearse(flags: Flags, range: &rehearse::Range) -> anyhow::Result<()> {
    let config = Config::load(flags)?;
    // A thousand connections need a thousand file descriptors.
    process::set_limits();
    process::runtime()?.block_on(rehearse::run(&config, range))
}

fn run_backup(flags: Flags, destination: &backup::Destination) -> anyhow::Result<()> {
    let config = load_for_data(flags)?;
    // Backups are stored under the member's number.
    ensure!(
        config.member()?.raft_id != NO_NUMBER,
        "there is nothing to back up, because this node has not run yet, or {}",
        mount::advice(&config.data)
    );
    let made = process::runtime()?.block_on(backup::backup(&config, destination));
    made.inspect_err(|error| last_runs::record_failure(&config.data, Job::Backup, error))
}

fn backups(
    flags: Flags,
    source: &backup::Source,
    verify: bool,
    restart: Option<&DraftFile>,
) -> anyhow::Result<()> {
    let config = if verify {
        load_for_data(flags)?
    } else {
        load_member(flags)?
    };
    let shown = process::runtime()?.block_on(backup::show(&config, source, verify, restart));
    // A mistake in choosing an older backup says nothing about the newest one.
    if let Err(error) = &shown
        && verify
        && restart.is_none()
        && source.at.is_none()
    {
        last_runs::record_failure(&config.data, Job::Verification, error);
    }
    shown
}

fn uncertified(flags: Flags, args: &backup::UncertifiedArgs) -> anyhow::Result<()> {
    let config = load_for_data(flags)?;
    backup::uncertified(&config, args)
}

fn restore(flags: Flags, source: &backup::Source, restart: &backup::Restart) -> anyhow::Result<()> {
    let mut config = load_for_data(flags)?;
    match config.find_number() {
        // A backup may be restored before the change that adds the node. Its start then finds the number.
        Err(error) if matches!(error.downcast_ref(), Some(KeyRefusal::NotListed { .. })) => {}
        found => drop(found?),
    }
    let start = Deployment::find(Some(&config)).start();
    process::runtime()?.block_on(backup::restore(config, source, restart, &start))
}
