//! Looks further for keys that the recorded members do not list: in the node's state, and then by asking the members.
//!
//! Such a node is new, was restored, was stopped during the rotation of its keys, has lost its data, or has wrong
//! keys. A certified change proves its number. That of a prepared change rests on the word of most members,
//! which is enough, because the change is activated only after the node has proved both keys and that number.

use std::fmt::Write as _;
use std::io::ErrorKind;
use std::os::unix::net::UnixStream;

use anyhow::bail;
use cairn_ledger::data::{checkpoint, header};
use cairn_ledger::governance::epochs::MembershipStatus;
use cairn_ledger::governance::members;
use cairn_proto::v1;
use cairn_storage::{DatabaseVersions as _, Memory, RocksDatabaseVersions, StateStore};

use super::setup::{KeyRefusal, Setup};
use super::{Config, Role, next_keys};
use crate::cause::Cause;
use crate::disk::data_folder::{self, DataError, DataFolder, NO_NUMBER};
use crate::disk::mount;
use crate::peers::enquiry::{self, Answers};

impl Config {
    /// Gives a member without a number the one that its state or the members have for its keys, and returns the
    /// setup that has it. `None`: nothing had to be found, or the data disk is missing, which has the answer.
    pub fn find_number(&mut self) -> anyhow::Result<Option<Setup>> {
        let mut strict = self.clone();
        let (Role::Member(member), Role::Member(asking)) = (&mut self.role, &mut strict.role)
        else {
            return Ok(None);
        };
        if member.raft_id != NO_NUMBER || mount::check(&self.data).is_err() {
            return Ok(None);
        }
        asking.joining = false;
        let setup = Setup::load(&strict)?;
        member.raft_id = setup.settings.raft_id;
        member.peers.remove(&member.raft_id);
        Ok(Some(setup))
    }
}

impl Setup {
    /// Like [`Setup::load`], but does not lock the data folder, which could make a node fail that is just starting.
    /// So keys that only the state could list pass, unless the recorded members have other keys for this number.
    pub fn check_unlocked(config: &Config) -> anyhow::Result<()> {
        let mut setup = Setup::read(config)?;
        let is_unlisted =
            !setup.settings.joining && setup.membership_status() == MembershipStatus::NotListed;
        if !is_unlisted || !mount::holds(&setup.data, "ledger") {
            return Setup::load(config).map(drop);
        }
        setup.check()?;
        if setup.settings.raft_id == NO_NUMBER {
            return Ok(());
        }
        setup.check_beside_running_node().or_else(|refusal| {
            match UnixStream::connect(&config.admin).map_err(|error| error.kind()) {
                // The keys may have been rotated while this node was stopped.
                Err(ErrorKind::NotFound | ErrorKind::ConnectionRefused) => {
                    setup.learn_from_members()
                }
                _ => Err(refusal),
            }
        })
    }

    /// Fails unless the members list this node, or a recorded or prepared change does.
    pub(super) fn look_further(&mut self) -> anyhow::Result<()> {
        mount::check(&self.data).map_err(|error| Cause::DiskNotMounted.error(error))?;
        if mount::holds(&self.data, "ledger") {
            let owner = data_folder::owner(&self.data).unwrap_or(NO_NUMBER);
            match DataFolder::open(&self.data, &self.chain.id, owner) {
                Err(DataError::InUse { .. }) => return self.check_beside_running_node(),
                // The start reports a folder or a state that it cannot use.
                Ok(folder) if self.learn_from_state(&folder).unwrap_or(false) => {
                    return Ok(self.check()?);
                }
                _ => {}
            }
        }
        self.learn_from_members()
    }

    /// Fails unless the members' answers list this node, or a change that they have prepared does.
    fn learn_from_members(&mut self) -> anyhow::Result<()> {
        let answers = self.ask_members(enquiry::USUAL_TIME, |answers| {
            self.is_known_to(answers) || self.prepared_number(answers).is_some()
        })?;
        self.learn(answers.epochs.changes_after(0));
        self.check()?;
        if self.membership_status() == MembershipStatus::NotListed {
            let Some(raft_id) = self.prepared_number(&answers) else {
                // One stranger may be a wrong address.
                if answers.by_member.is_empty()
                    && answers.strangers > 1
                    && mount::is_unused(&self.data)
                {
                    return Err(Cause::DataLost.error(format!(
                        "this node has no data, so it knows only the keys in the genesis, and the members have rotated \
                         those keys since. A new member starts with cairn-node restore. Otherwise, {}",
                        mount::advice(&self.data)
                    )));
                }
                bail!(self.not_listed(Some(&answers)));
            };
            self.settings.raft_id = raft_id;
        }
        // The rollback check would stop this node, too, but only after it has filled the folder below a mount.
        if !mount::holds(&self.data, "raft") && self.has_cosigned(&answers) {
            return Err(Cause::DataLost.error(format!(
                "member {} has cosigned before, and this node has no record of that. {}",
                self.settings.raft_id,
                mount::advice(&self.data)
            )));
        }
        Ok(())
    }

    /// Asks the members, until their answers are enough or `limit` has passed.
    pub fn ask_members(
        &self,
        limit: std::time::Duration,
        is_enough: impl Fn(&Answers) -> bool + Sync,
    ) -> anyhow::Result<Answers> {
        enquiry::ask(self.peers(), self.epochs.clone(), limit, is_enough)
    }

    /// Whether a member that lists the keys in use has answered, or the members have ended them.
    pub fn is_known_to(&self, answers: &Answers) -> bool {
        let (epochs, mut node) = (&answers.epochs, self.node_keys());
        node.raft_id = self.installed.number_or_listed(node.raft_id, epochs);
        match epochs.membership_status(&node) {
            MembershipStatus::Member => !answers.by_member.is_empty(),
            standing => standing.has_ended(),
        }
    }

    /// Adds what the state knows. Returns whether that settles this node's standing.
    pub fn learn_from_state(&mut self, folder: &DataFolder) -> anyhow::Result<bool> {
        let versions = RocksDatabaseVersions::open(&folder.path().join("ledger"), &Memory::new())?;
        let state = StateStore::open(versions.current()?, &self.chain.id)?;
        self.learn(cairn_consensus::stored_epochs(&self.chain, &state)?.changes_after(0));
        if self.membership_status() != MembershipStatus::NotListed {
            return Ok(true);
        }
        // The number in a backup's prepared change may be outdated, so only a node that has one goes by that.
        let coming = [members::newest(&state)?, members::last_prepared(&state)?];
        let (next, node) = (self.epochs.newest().epoch + 1, self.node_keys());
        let mut coming = coming.iter().flatten();
        Ok(coming.any(|set| set.epoch == next && node.is_in(set)))
    }

    /// A running node has the state, and would be disconnected by questions under its own key. It keeps the recorded
    /// members up to date, unless it is of a release that records none.
    fn check_beside_running_node(&self) -> anyhow::Result<()> {
        let raft_id = self.settings.raft_id;
        let is_recorded = self.data.join(data_folder::EPOCHS).exists();
        if raft_id == NO_NUMBER || (is_recorded && self.epochs.has(raft_id)) {
            bail!(self.not_listed(None));
        }
        Ok(())
    }

    /// The number that a prepared change gives this node, unless it has another one.
    fn prepared_number(&self, answers: &Answers) -> Option<u64> {
        let new = answers.number().filter(|it| !answers.epochs.had(*it));
        new.filter(|it| [NO_NUMBER, *it].contains(&self.settings.raft_id))
    }

    /// Whether a member shows a valid cosignature of this one.
    pub fn has_cosigned(&self, answers: &Answers) -> bool {
        let signer = |notice: &v1::CosignatureNotice| {
            let epoch = header::read(&self.chain.id, &notice.header).ok()?.epoch;
            let (set, hash) = (
                self.epochs.set(epoch)?,
                checkpoint::header_hash(&notice.header),
            );
            let cosignature = notice.cosignature.as_ref()?;
            let signer = checkpoint::verify_cosignature(set, &self.chain.id, &hash, cosignature);
            Some(signer.ok()?.raft_id)
        };
        let mut shown = answers.by_member.values().flat_map(|it| &it.cosigned);
        shown.any(|notice| signer(notice) == Some(self.settings.raft_id))
    }

    /// Says which key is not listed, what the members have answered, and what to do.
    pub fn not_listed(&self, answers: Option<&Answers>) -> KeyRefusal {
        let (settings, node) = (&self.settings, self.node_keys());
        let mut detail = String::new();
        let own = self.epochs.member(node.raft_id);
        let (purpose, path) = if own.is_some_and(|it| it.cosign_key[..] == node.cosign_key) {
            ("network", settings.network_key.display())
        } else {
            ("cosign", settings.cosign_key.display())
        };
        let told = answers.and_then(Answers::number);
        let _ = match (own, told.filter(|it| !self.epochs.had(*it))) {
            (_, Some(told)) => write!(
                detail,
                "the members know this node as member {told}, not {}: remove raft_id from its settings, and give it \
                 an empty data directory",
                node.raft_id
            ),
            (Some(own), None) => write!(
                detail,
                "{path} is not the {purpose} key that the ledger lists for member {}, {}, as far as this node knows: \
                 point {purpose}_key at the key that cairn member list shows. Until their rotation is certified, new \
                 keys belong in {}",
                own.raft_id,
                own.institution,
                next_keys::folder(&self.installed.present.cosign.0).display()
            ),
            (None, None) => write!(
                detail,
                "the ledger lists no member with the key {path}, as far as this node knows: compare both key files \
                 with cairn member list. For a founding member, the genesis may contain a different card: check that \
                 with cairn genesis show --card. A new member starts once its change is certified or prepared. If the \
                 keys or addresses of all members have changed since the genesis, a new member starts with cairn-node \
                 restore"
            ),
        };
        if let Some(answers) = answers.filter(|it| it.by_member.is_empty()) {
            detail.push_str(
                ". No member has responded: the members do not know this node's network key, or cannot be reached",
            );
            for problem in &answers.problems {
                let _ = write!(detail, "; {problem}");
            }
        }
        // Last, because members that run would have listed a node that has only lost its data.
        if mount::is_unused(&self.data) {
            let _ = write!(detail, ". Also, {}", mount::advice(&self.data));
        }
        KeyRefusal::NotListed { detail }
    }
}
