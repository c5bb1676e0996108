//! `cairn-node install`: installs a member's settings, genesis and keys.
//!
//! All checks come before the first change. No file is overwritten, except old keys from which the node has switched
//! away. Each change is atomic, so the same command completes an installation that was interrupted.
//!
//! - `source`: the directory that `cairn member init` or `cairn member rekey` wrote.
//! - `settings`: plans the settings, the genesis, and the files that the settings refer to.
//! - `keys`: plans the node's two keys; `identity` checks whose they are.
//! - `change`: applies a planned change, as root or as the node's user.

mod change;
mod identity;
mod keys;
mod settings;
mod source;

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use cairn_files::shell::quoted_path;

use self::change::Installer;
use self::keys::{KeyPlan, Outcome};
use self::source::Source;
use super::output::ledger_line;
use super::service_user::{ServiceUser, is_controlled_by_root};
use crate::config::{Config, Flags};
use crate::disk::data_folder::{DataError, DataFolder};
use crate::disk::{backup_lock, mount, old_data};
use crate::log;

/// The settings of the package's service.
const PACKAGED_SETTINGS: &str = "/etc/cairn/node.toml";

pub(super) const HELP: &str = "\
For a new node, this command installs node.toml, the genesis, the keys, and the TLS certificates that
node.toml refers to. genesis.bin may be in the node subdirectory, or next to it. If the node already has
different keys, the command stages the new keys in keys/next. The node switches to them when the
rotation is certified.

The command never replaces keys that are in use, or an installed file with different content. It does
not install office keys. When run as root, it writes the keys as the owner of the data directory or,
failing that, as the owner of keys/.

Examples:
  cairn-node install node                          # a new node, from cairn member init
  cairn-node install new-node                      # a rotation, from cairn member rekey
  cairn-node install --finish                      # after the node has switched to the new keys
  cairn-node install new --new-member              # a replaced member, or a disaster recovery
  cairn-node install node --config ~/cairn/node.toml  # without root";

/// The arguments of `install`.
#[derive(Debug, clap::Args)]
pub struct InstallArgs {
    /// The directory that cairn member init or cairn member rekey wrote, or its node subdirectory
    #[arg(value_name = "DIR", required_unless_present = "finish")]
    source: Option<PathBuf>,
    /// End a rotation: once the node has switched to the keys in keys/next, move them over the old keys
    #[arg(long, conflicts_with_all = ["source", "new_member"])]
    finish: bool,
    /// Where to install the node's settings; the other files go to the paths that the settings specify
    #[arg(long, short, env = "CAIRN_CONFIG", value_name = "FILE", default_value = PACKAGED_SETTINGS)]
    config: PathBuf,
    /// The data directory, if the node runs with a different directory from the one in the settings
    #[arg(long, env = "CAIRN_DATA", value_name = "DIR")]
    data: Option<PathBuf>,
    /// Prepare the stopped node for a new member number: move its data into old/, and its keys into keys/old
    #[arg(long)]
    new_member: bool,
}

pub(super) fn run(args: &InstallArgs) -> anyhow::Result<()> {
    let settings = std::path::absolute(&args.config)?;
    let flags = Flags::for_settings(settings.clone(), args.data.clone());
    let Some(source) = &args.source else {
        return finish_rotation(&Config::load(flags)?, &settings);
    };
    let mut source = Source::open(source)?;
    // Another installation must not change what this one has checked.
    let folder = settings.parent().filter(|folder| folder.is_dir());
    let _lock = folder.map(cairn_files::lock_folder).transpose()?;
    let files = settings::plan(&mut source, &flags, &settings)?;
    let config = &files.config;
    let new_keys = keys::read_new(&mut source, config, &settings)?;
    settings::check_card(&source, &files.chain, &new_keys)?;
    let card = source.card()?;

    let user = ServiceUser::find(&config.data, Some(&config.member()?.cosign_key))?;
    let installer = Installer {
        user,
        trusts_settings: is_controlled_by_root(&settings),
    };
    let keys = installer.as_user(|| {
        let request = identity::Request {
            config,
            chain: &files.chain,
            new_keys: &new_keys,
            card: card.as_ref(),
            is_new_member: args.new_member,
        };
        keys::plan(&request)
    })?;

    if let Some(user) = &installer.user {
        user.provide_data_folder(&config.data, Some(&settings))?;
    }
    log::print(ledger_line(&files.chain.genesis.name, &files.chain.id.0));
    let _stopped = if keys.has_old_data {
        Some(installer.as_user(|| move_old_data(&config.data))?)
    } else {
        None
    };
    for change in files.changes.iter().chain(&keys.changes) {
        installer.make(change)?;
    }
    source.report_unused();
    log::print(format_args!(
        "copies     destroy the keys in {} when the procedure no longer needs them",
        source.path("keys").display()
    ));
    for (index, line) in next_steps(config, &settings, &keys).iter().enumerate() {
        let label = if index == 0 { "next" } else { "" };
        log::print(format_args!("{label:<11}{line}"));
    }
    Ok(())
}

fn finish_rotation(config: &Config, settings: &Path) -> anyhow::Result<()> {
    let _lock = settings
        .parent()
        .map(cairn_files::lock_folder)
        .transpose()?;
    let installer = Installer {
        user: ServiceUser::find(&config.data, Some(&config.member()?.cosign_key))?,
        trusts_settings: is_controlled_by_root(settings),
    };
    let changes = installer.as_user(|| keys::plan_finish(config))?;
    if changes.is_empty() {
        log::print("unchanged  no keys are staged, so no rotation is left to finish");
    }
    changes.iter().try_for_each(|change| installer.make(change))
}

/// Empties the data directory. No node can start until the returned lock is dropped.
fn move_old_data(data: &Path) -> anyhow::Result<DataFolder> {
    mount::check(data)?;
    let folder = match DataFolder::lock(data) {
        Err(DataError::InUse { .. }) => bail!(
            "the node is running, so its keys are in use, and nothing was changed. Stop the node if it is to become a \
             new member; for a rotation, omit --new-member"
        ),
        locked => locked?,
    };
    let _backups = backup_lock::acquire(data)?;
    let old = old_data::move_all(&folder).context("the keys were not replaced")?;
    if let Some(old) = old {
        log::print(format_args!(
            "moved      the old data into {}. Never start a node from them. The node deletes them once it \
             can prove that it has their blocks",
            old.display()
        ));
    }
    Ok(folder)
}

fn next_steps(config: &Config, settings: &Path, keys: &KeyPlan) -> Vec<String> {
    let flag = format!("--config {}", quoted_path(settings));
    let is_packaged =
        settings == Path::new(PACKAGED_SETTINGS) && Path::new("/run/systemd/system").exists();
    let start = if is_packaged {
        "systemctl enable --now cairn-node cairn-backup.timer".to_owned()
    } else {
        format!("cairn-node run {flag}")
    };
    let check = format!("cairn-node check {flag}");
    match keys.outcome {
        Outcome::Staged => vec![
            "for a rotation: the other offices sign it, and the node then switches to these keys by itself".to_owned(),
            "for a replacement or a disaster recovery: when its procedure says so, repeat this with --new-member".to_owned(),
        ],
        Outcome::NewMember => vec![
            format!("for a replacement, once the offices have signed it: {start}"),
            format!("for a disaster recovery, first: cairn-node restore --from PLACE --disaster-recovery DRAFT {flag}"),
        ],
        Outcome::Installed if mount::is_unused(&config.data) => vec![
            check,
            format!("for a new node: {start}"),
            "for a member that has lost its data: see cairn-node recover --help".to_owned(),
        ],
        Outcome::Installed => vec![check],
    }
}
