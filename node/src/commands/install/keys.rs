//! Plans the installation of the network key and the cosigning key.
//!
//! A key goes where the settings say if that file is missing or damaged, and otherwise into `next`. Only a new member
//! replaces intact keys, and those are kept in `old`.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use cairn_keys::{Purpose, Secret, Unfit};
use zeroize::Zeroizing;

use super::change::{Access, Change};
use super::identity::{self, NewKey, Request};
use super::source::{Source, name_in_source};
use crate::config::keys::{self, KeyError};
use crate::config::setup::Setup;
use crate::config::{Config, next_keys};
use crate::disk::data_folder;

/// The directory beside the keys for those that were replaced.
const OLD: &str = "old";

/// What the installed keys are for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Installed,
    Staged,
    NewMember,
}

pub(super) struct KeyPlan {
    pub changes: Vec<Change>,
    pub outcome: Outcome,
    /// Whether the data directory has to be emptied first, which needs a stopped node.
    pub has_old_data: bool,
}

/// The state of an installed key file.
#[derive(PartialEq, Eq)]
enum Installed {
    Missing,
    Damaged,
    Key(Secret),
}

/// The two files in which the node looks for the key of one purpose.
struct Slot {
    purpose: Purpose,
    path: PathBuf,
    present: Installed,
    next_path: PathBuf,
    next: Installed,
}

fn places(config: &Config) -> anyhow::Result<[(Purpose, &Path); 2]> {
    let member = config.member()?;
    Ok([
        (Purpose::Network, &member.network_key),
        (Purpose::Cosign, &member.cosign_key),
    ])
}

/// Reads the source's keys. A rotation may have only one.
pub(super) fn read_new(
    source: &mut Source,
    config: &Config,
    settings: &Path,
) -> anyhow::Result<Vec<NewKey>> {
    let mut keys = Vec::new();
    for (purpose, installed) in places(config)? {
        let named = name_in_source(installed, settings).filter(|name| source.path(name).exists());
        let name = named.map_or_else(|| format!("keys/{purpose}.key").into(), Path::to_owned);
        let Some(content) = source.read(&name)? else {
            continue;
        };
        let path = source.path(name);
        // The procedures destroy the source's keys once this command has succeeded.
        ensure!(
            path.canonicalize().ok() != installed.canonicalize().ok(),
            "{} is the node's own key and not a copy, so there is nothing to install. Do not destroy that file",
            path.display()
        );
        let (found, secret) = cairn_keys::parse(&content)
            .with_context(|| format!("{} {}", path.display(), Unfit::Format))?;
        if found != purpose {
            bail!(KeyError::Purpose {
                purpose,
                found,
                path
            });
        }
        keys.push(NewKey {
            purpose,
            path,
            secret,
        });
    }
    ensure!(
        !keys.is_empty(),
        "{} has neither network.key nor cosign.key. If the keys were destroyed after an installation, there is \
         nothing to do. A new office key or seed key changes nothing on the node",
        source.path("keys").display()
    );
    Ok(keys)
}

pub(super) fn plan(request: &Request) -> anyhow::Result<KeyPlan> {
    let [network, cosign] =
        places(request.config)?.map(|(purpose, path)| Slot::read(purpose, path));
    let mut slots = [network?, cosign?];
    let mut changes = Vec::new();
    if !request.is_new_member {
        let in_use = next_files_in_use(request.config);
        for slot in slots
            .iter_mut()
            .filter(|slot| in_use.contains(&slot.next_path))
        {
            changes.push(slot.finish_rotation());
        }
    }
    let present = slots.iter().filter_map(|slot| match &slot.present {
        Installed::Key(secret) => Some((slot.purpose, secret)),
        Installed::Missing | Installed::Damaged => None,
    });
    let has_old_data = identity::check(request, &Vec::from_iter(present))?;

    let mut outcome = if request.is_new_member {
        Outcome::NewMember
    } else {
        Outcome::Installed
    };
    for slot in &slots {
        let Some(key) = request
            .new_keys
            .iter()
            .find(|key| key.purpose == slot.purpose)
        else {
            ensure!(
                matches!(slot.present, Installed::Key(_)),
                "the node has no usable {}, and the directory has no {}.key: add that file from your spare copy",
                slot.path.display(),
                slot.purpose
            );
            continue;
        };
        let is_other = matches!(&slot.present, Installed::Key(secret) if *secret != key.secret);
        if is_other && !has_old_data {
            // Without its data, a node would take such a key for its newest one.
            let founders = &request.chain.members.members;
            ensure!(
                !founders.iter().any(|member| key.is_of(member)),
                "{} is a key of the genesis, so it cannot follow the installed {}. Install the newest keys, or remove \
                 the installed ones if they are wrong",
                key.path.display(),
                slot.path.display()
            );
            changes.push(slot.stage(key)?);
            outcome = Outcome::Staged;
        } else {
            changes.extend(slot.install(key, has_old_data));
        }
    }
    Ok(KeyPlan {
        changes,
        outcome,
        has_old_data,
    })
}

/// Plans the end of a rotation. Fails while the node may still need its present keys.
pub(super) fn plan_finish(config: &Config) -> anyhow::Result<Vec<Change>> {
    let in_use = next_files_in_use(config);
    let mut changes = Vec::new();
    let mut staged = None;
    for (purpose, path) in places(config)? {
        let mut slot = Slot::read(purpose, path)?;
        if in_use.contains(&slot.next_path) {
            changes.push(slot.finish_rotation());
        } else if slot.next != Installed::Missing {
            staged = Some(slot.next_path);
        }
    }
    if let Some(staged) = staged.filter(|_| changes.is_empty()) {
        bail!(
            "the node has not switched to {} yet, so nothing was changed. The node switches when the rotation is \
             certified",
            staged.display()
        );
    }
    Ok(changes)
}

/// The files in `next` that the node has switched to. Without its data, that is unknown.
fn next_files_in_use(config: &Config) -> Vec<PathBuf> {
    let read = || {
        data_folder::key_switch(&config.data)?;
        Setup::read(&config.reload().ok()?).ok()
    };
    let Some(setup) = read() else {
        return Vec::new();
    };
    Vec::from_iter(setup.next_files_in_use().map(|(next, _)| next.clone()))
}

impl Slot {
    fn read(purpose: Purpose, path: &Path) -> anyhow::Result<Slot> {
        let read = |path: &Path| match keys::read(purpose, path) {
            Ok(secret) => Ok(Installed::Key(secret)),
            Err(KeyError::Read { error, .. }) if error.kind() == ErrorKind::NotFound => {
                Ok(Installed::Missing)
            }
            Err(KeyError::Unfit {
                unfit: Unfit::Format,
                ..
            }) => Ok(Installed::Damaged),
            Err(error) => Err(error),
        };
        let next_path = next_keys::file(path);
        Ok(Slot {
            purpose,
            path: path.to_owned(),
            present: read(path)?,
            next: read(&next_path)?,
            next_path,
        })
    }

    fn finish_rotation(&mut self) -> Change {
        self.present = std::mem::replace(&mut self.next, Installed::Missing);
        Change::FinishRotation {
            next: self.next_path.clone(),
            path: self.path.clone(),
        }
    }

    fn stage(&self, key: &NewKey) -> anyhow::Result<Change> {
        match &self.next {
            Installed::Missing | Installed::Damaged => Ok(write(&self.next_path, key)),
            Installed::Key(secret) if *secret == key.secret => {
                Ok(Change::Keep(self.next_path.clone()))
            }
            // The members may have certified that key while this node was stopped.
            Installed::Key(_) => bail!(
                "{} has the key of another rotation, so nothing was changed. If that rotation was abandoned, delete \
                 the keys in that directory. Otherwise let the node switch to those keys first",
                self.next_path.display()
            ),
        }
    }

    /// Makes `key` the present key. For a new member, no other key stays in `next`.
    fn install(&self, key: &NewKey, is_new_member: bool) -> Vec<Change> {
        let new = Installed::Key(key.secret.clone());
        let retire = |path: &Path| Change::Retire {
            path: path.to_owned(),
            folder: self.path.with_file_name(OLD),
        };
        let mut changes = Vec::new();
        if self.present == new {
            changes.push(Change::Keep(self.path.clone()));
        } else {
            changes.extend((self.present != Installed::Missing).then(|| retire(&self.path)));
            changes.push(write(&self.path, key));
        }
        if self.next == new {
            changes.push(Change::Remove(self.next_path.clone()));
        } else if is_new_member && self.next != Installed::Missing {
            changes.push(retire(&self.next_path));
        }
        changes
    }
}

fn write(path: &Path, key: &NewKey) -> Change {
    let text = cairn_keys::render(key.purpose, &key.secret);
    Change::Write {
        path: path.to_owned(),
        content: Zeroizing::new(text.as_bytes().to_vec()),
        access: Access::Node,
    }
}
