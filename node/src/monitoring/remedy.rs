//! What an operator does about each cause: advice in words, and the commands that follow it.
//!
//! The commands are lines for a shell, to be run in their order until one fails. What cannot be typed on this
//! machine is a comment.

use std::os::unix::fs::MetadataExt as _;

use cairn_consensus::repair::Refusal;
use cairn_files::folder_format;
use cairn_files::shell::quoted_path;
use cairn_ledger::data::policy;
use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;
use indicatif::HumanBytes;
use rustix::process::geteuid;
use serde_json::{Value, json};

use super::deployment::{Deployment, Supervisor};
use super::space;
use crate::cause::Cause;
use crate::config::Config;
use crate::config::keys::{self, KeyError};
use crate::config::setup::{self, Setup};
use crate::disk::{damage, data_folder, mount};
use crate::peers::enquiry;
use crate::self_repair;

/// The place of the backups. A shell runs no command with it while the variable is unset.
const PLACE: &str = "\"${BACKUP_TO:?}\"";
const BACKUP_SETTINGS: &str = "/etc/cairn/backup.env";

/// What to do next. Both parts are empty if the fault's own text says all.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remedy {
    cause: Cause,
    /// What to do or to decide before the commands.
    advice: String,
    commands: Vec<String>,
}

/// One part of a remedy, before it is known how the node is run.
enum Step {
    Stop,
    /// Stops the node only if this step succeeds, also if all lines are pasted at once.
    StopAfter(&'static Step),
    /// Starts the node, unless it still runs.
    Start,
    /// A subcommand of `cairn-node`.
    Node(&'static str),
    /// The same, followed by the place of the backups.
    WithBackups(&'static str),
    /// The package's unit, or else the subcommand that it runs with the place of the backups.
    Unit(&'static str, &'static str),
    Shell(String),
}

use Step::{Node, Shell, Start, Stop, StopAfter, Unit, WithBackups};

/// Stops the node only if it could start again.
const CHECK_AND_STOP: Step = StopAfter(&Node("check"));
const REPAIR_FROM: &str = "repair --from";
const BACKUP: Step = Unit("cairn-backup", "backup --to");
const VERIFY: Step = Unit("cairn-verify-backup", "backups --verify --from");

impl Remedy {
    /// The remedy for a node that is run like this. `config` is `None` if its settings are unusable.
    pub fn of(cause: Cause, deployment: &Deployment, config: Option<&Config>) -> Remedy {
        let (mut advice, mut steps) = plan(cause, deployment, config);
        let fetches_backup = |step: &Step| matches!(step, WithBackups(REPAIR_FROM));
        if steps.iter().any(fetches_backup)
            && let Some(missing) = config.and_then(|config| space::missing_for_repair(&config.data))
        {
            let missing = HumanBytes(missing);
            advice = format!(
                "First free {missing} more on the disk, or enlarge the file system. {advice}"
            );
            steps.insert(0, Shell(format!("df -h {}", deployment.in_data(""))));
        }
        let commands = commands(steps, deployment);
        Remedy {
            cause,
            advice,
            commands,
        }
    }

    /// The lines for people.
    pub fn lines(&self) -> Vec<String> {
        let advice = Some(&self.advice).filter(|advice| !advice.is_empty());
        let lines = advice.into_iter().chain(&self.commands).enumerate();
        let label = |index| if index == 0 { "next" } else { "" };
        lines
            .map(|(index, line)| format!("{:<7}{line}", label(index)))
            .collect()
    }

    /// A message, followed by these lines.
    pub fn after(&self, message: impl std::fmt::Display) -> String {
        [vec![format!("{message:#}")], self.lines()]
            .concat()
            .join("\n")
    }

    /// Adds the keys `cause`, `advice` and `next` to a report for programs.
    pub fn add_to(remedy: Option<&Remedy>, report: &mut Value) {
        report["cause"] = json!(remedy.map(|it| it.cause.key()));
        report["advice"] = json!(remedy.map_or("", |it| &it.advice));
        report["next"] = json!(remedy.map_or(&[][..], |it| &it.commands));
    }
}

#[rustfmt::skip]
fn plan(cause: Cause, deployment: &Deployment, config: Option<&Config>) -> (String, Vec<Step>) {
    let data = deployment.in_data("");
    // A running node may still sign, and the ledger may need that.
    let stop_after = |check| if deployment.is_running { StopAfter(check) } else { Stop };
    let (refusal, folder) = (config.map(self_repair::refusal), config.map(|it| it.data.as_path()));
    let (advice, steps) = match cause {
        Cause::DiskNotMounted => (
            "Mount the disk, or correct the data setting. No data are lost, so do not replace the node. If the disk \
             is permanently lost, mount a new disk, and run doctor again",
            // A node that runs nevertheless has the folder below the mount point open.
            vec![Stop, Shell(mount_command(deployment)), Start],
        ),
        Cause::ForeignFiles => {
            let identity = deployment.data.as_ref().and_then(|data| data.join("identity").metadata().ok());
            let user = identity.map_or(geteuid().as_raw(), |found| found.uid());
            ("As root, make the node's user the owner of the files", vec![Shell(format!("chown -R {user} {data}")), Start])
        }
        Cause::OtherFolder => ("Correct data, raft_id or genesis in the settings", vec![Node("check"), Start]),
        Cause::FileDamaged => {
            let is_format = folder.is_some_and(|it| folder_format::check(it).is_err());
            let file = deployment.in_data(if is_format { folder_format::FILE } else { "identity" });
            ("The node writes this file again, and no data are lost", vec![Shell(format!("rm {file}")), Start])
        }
        Cause::TwoHistories => (
            "Do not restart any node, and do not delete anything. Save the evidence of equivocation, and call the \
             other institutions (docs/operate/troubleshooting.md, A member signed two histories)",
            vec![Shell(deployment.save_log()), on_office_computer("cairn audit evidence --out equivocation.evidence")],
        ),
        Cause::Removed => ("Leave this node stopped", vec![Stop]),
        Cause::DiskFull => (
            "Free space before anything else, or enlarge the file system: a node needs 256 MiB to continue, and \
             reports a fault until 2 GiB are free. In the data directory, only ledger.damaged-* may be deleted. A \
             full disk loses no data, and a running node resumes automatically",
            vec![Shell(format!("df -h {data}")), Start],
        ),
        Cause::DataLost => {
            let learned = config.filter(|_| !deployment.is_running).and_then(Return::by_members);
            let (advice, steps) = learned.unwrap_or_else(|| Return::of(config)).plan();
            let first = "If this node's newest data still exist, mount their disk or correct the data setting, and \
                         just start the node again";
            return (format!("{first}. If they are lost: {advice}"), steps);
        }
        Cause::LogDamaged => {
            let (otherwise, _) = Return::of(config).plan();
            let advice = format!("If dmesg shows disk errors, move the data to another disk first. If repair refuses: {otherwise}");
            return (advice, vec![stop_after(&Node("repair --check")), Node("repair"), Start]);
        }
        Cause::StateMissing => (
            "If ledger/ was only moved, move it back, and just start the node. Otherwise, repair the state from a \
             recent backup of any member",
            vec![Stop, WithBackups(REPAIR_FROM), Start],
        ),
        Cause::StateDamaged | Cause::Repairing if folder.is_some_and(damage::has_staged) => {
            ("The node restores the damaged table when it starts", vec![Start])
        }
        Cause::StateDamaged | Cause::Repairing if folder.is_some_and(damage::should_put_back) => {
            let advice = "This node's own backups have the damaged table. Restoring that table is the fastest repair, \
                          and you do not have to stop the node";
            let otherwise = match refusal {
                Some(Some(Refusal::Limited)) => ". If the backups are not accessible, run cairn-node repair without --from",
                _ => "",
            };
            return (format!("{advice}{otherwise}"), vec![WithBackups(REPAIR_FROM), Start]);
        }
        // What has prevented the repair may have passed. Otherwise the running node says so.
        Cause::StateDamaged if !deployment.is_running && refusal == Some(None) => {
            return plan(Cause::Repairing, deployment, config);
        }
        Cause::StateDamaged if refusal == Some(Some(Refusal::Limited)) => (
            "If dmesg shows disk errors, move the data to another disk first. Then permit one more repair",
            vec![Node("repair"), Start],
        ),
        Cause::StateDamaged => (
            "If dmesg shows disk errors, move the data to another disk first. The repair can use a recent backup of \
             any member",
            vec![stop_after(&WithBackups("repair --check --from")), WithBackups(REPAIR_FROM), Start],
        ),
        Cause::Repairing => (
            "A running node repairs its state automatically. If the repair is not possible, doctor soon reports that",
            vec![Start],
        ),
        Cause::Repaired => (
            "As root, look for disk errors. If there are any, move the data to another disk",
            vec![Shell("dmesg --level=err,crit".to_owned())],
        ),
        Cause::NextKeyFile => ("Correct that file, or remove it", vec![Node("check")]),
        Cause::OldKeys => ("As root, replace the old key files; the node needs no restart", vec![Node("install --finish")]),
        Cause::CopyDamaged => {
            let is_member = config.is_some_and(|config| config.member().is_ok());
            let folder = deployment.in_data(if is_member { "index" } else { "map" });
            // The folder itself may be a mount point or a link.
            let empty = Shell(format!("find {folder}/ -mindepth 1 -delete"));
            ("The node rebuilds this directory", vec![Stop, empty, Start])
        }
        Cause::WrongUser => ("Run this as root or as the node's user. If root gets this advice, make the node's user \
                              the owner of the data directory", vec![Node("doctor")]),
        Cause::Settings => ("Correct the setting (docs/reference/settings.md)", vec![Node("check"), Start]),
        Cause::Genesis => (
            "Copy the genesis file from another member. If the two files are identical, upgrade cairn-node",
            vec![Node("check"), Start],
        ),
        Cause::CardDiffers => (
            "Whoever created the genesis may have replaced your keys. Have the office compare the card that it sent. \
             If that card matches, install it as initial.card. Otherwise notify the other institutions, and do not \
             start a node",
            vec![on_office_computer("cairn genesis show genesis.bin --card member.card"), Node("check")],
        ),
        Cause::FolderUnusable => ("Correct the problem that the message describes; no data are lost", vec![Node("check --strict"), Start]),
        Cause::FolderInUse => ("If that process is this node, the node is already running", vec![Node("status")]),
        Cause::KeyAccess => (
            "Only the node's user may own and read its key files",
            key_cures(config).into_iter().chain([Node("check"), Start]).collect(),
        ),
        Cause::KeyFile => (
            "Install the key file from your spare copy. If you have no copy, have the member replaced \
             (docs/operate/troubleshooting.md, A \
             member is lost)",
            vec![Node("check"), Start],
        ),
        Cause::KeysReplaced => (
            "As root, stage the keys that were created for this change with cairn-node install \
             (docs/operate/keys.md, Replace \
             a node's keys). A running node then switches automatically. If you overwrote the current key files \
             instead, restart the node",
            vec![Start],
        ),
        // A running node may have the only copy of keys that a rotation still needs.
        Cause::WrongKeys => (
            "Install this member's own key files, which cairn member list shows, or correct raft_id. If the files \
             belong to a rotation, keep the node running until the rotation is certified. If the files are correct, \
             and no member responds, see docs/operate/troubleshooting.md, Recover a member",
            vec![CHECK_AND_STOP, Start],
        ),
        Cause::WrongRaftId => (
            "Remove raft_id from the settings, and point the data setting at an empty directory",
            vec![Stop, Node("check"), Start],
        ),
        Cause::TlsFiles => ("Correct the TLS certificate or its key", vec![Node("check"), Start]),
        Cause::AddressMissing | Cause::PortUnusable => (
            "Make the address available, or correct the setting",
            vec![Node("check --strict"), Start],
        ),
        Cause::UpgradeNeeded => ("Install the newer release (docs/operate/upgrade.md)", vec![stop_after(&Node("check")), Start]),
        Cause::RecoveryRefused => match Return::of(config) {
            Return::Recover => ("Follow the advice in the message; this node cannot take part until then", vec![Stop]),
            other => return other.plan(),
        },
        Cause::StorageFailed => (
            "Read dmesg, and move the data to another disk if it shows errors. If fsck finds damage, it prints how to \
             repair it",
            vec![Stop, Node("fsck"), Start],
        ),
        Cause::Panic => (
            "This is a bug: report it with the log (SECURITY.md). If it occurs again, leave the node as it is until a \
             release corrects it",
            vec![Shell(deployment.save_log()), Stop, Start],
        ),
        Cause::Failed => ("Fix the cause that the message or an earlier error in the log describes", vec![stop_after(&Node("check")), Start]),
        Cause::Hangs => (
            "A node that is still starting responds later, and its log says what it is waiting for. Otherwise read \
             dmesg, and restart the node",
            vec![Stop, Start],
        ),
        Cause::DataUnknown => (
            "If this node has run before, do not start it: mount its disk, or correct the data setting. If the disk \
             is lost, doctor chooses the procedure once it reaches another member. Without another member, see \
             docs/operate/disaster-recovery.md. Start the node only if it is new",
            vec![Shell(format!("# only if it has never run: {}", deployment.start().trim_start_matches("# "))), Node("doctor")],
        ),
        Cause::NotRunning => ("", vec![Start]),
        Cause::OtherGenesis => (
            "Compare the chain id with the other operators: all need the same genesis file. An operator with a \
             different genesis stops the node, installs the right file, and starts the node with an empty data \
             directory",
            vec![Node("check")],
        ),
        Cause::CanResume => (
            "Start the missing member. Run this command instead only if nobody has restored the data directory, or \
             reset the machine to a snapshot",
            vec![Node("resume --disk-not-restored")],
        ),
        Cause::MembersAbsent => (
            "Have the operators of the missing members run cairn-node doctor. If all are missing, check this machine's \
             network first. If this node has lost its data, see docs/operate/troubleshooting.md, The disk is lost or damaged",
            vec![],
        ),
        Cause::NotFormed => ("Run this once, on one node, when all members are running", vec![Node("init")]),
        Cause::Clock => ("", vec![Shell("timedatectl set-ntp true".to_owned())]),
        Cause::FolderReadable => ("", vec![Shell(format!("chmod 700 {data}"))]),
        Cause::TlsKeyReadable => {
            let files = config.into_iter().flat_map(super::machine::readable_tls_keys);
            ("", files.map(|path| Shell(format!("chmod o= {}", quoted_path(path)))).collect())
        }
        Cause::LowSpace => ("", vec![Shell(format!("df -h {data}"))]),
        Cause::BackupMissing if deployment.supervisor == Supervisor::Systemd => (
            "Set BACKUP_TO in /etc/cairn/backup.env to a directory on another disk, or to a bucket (docs/operate/backups.md)",
            vec![Shell("systemctl enable --now cairn-backup.timer".to_owned()), BACKUP],
        ),
        Cause::BackupMissing => ("Schedule a daily backup to another disk or a bucket (docs/operate/backups.md)", vec![BACKUP]),
        Cause::BackupOld => ("Schedule a daily backup (docs/operate/backups.md)", vec![BACKUP]),
        Cause::BackupFailed => ("Fix the cause that the message describes", vec![BACKUP]),
        Cause::VerificationFailed => (
            "If the message reports a damaged file, a new backup replaces that file. Otherwise first fix the cause \
             that the message describes",
            vec![BACKUP, VERIFY],
        ),
        Cause::BackupUnverified => ("Schedule a weekly verification (docs/operate/backups.md)", vec![VERIFY]),
        Cause::WitnessSilent => (
            "Check the witness's url and key in the settings, and send the reason to its operator (docs/operate/replicas.md, \
             If a witness stops signing)",
            vec![],
        ),
        // These pass by themselves, or their text says what to change.
        Cause::ReplicaStopped
        | Cause::Leaving
        | Cause::Joining
        | Cause::Recovering
        | Cause::SourceFails
        | Cause::CatchingUp
        | Cause::SlowLink
        | Cause::ErasureSlow
        | Cause::Certificate
        | Cause::SlowDisk
        | Cause::Memory
        | Cause::OpenFiles => ("", vec![]),
    };
    (advice.to_owned(), steps)
}

fn commands(steps: Vec<Step>, deployment: &Deployment) -> Vec<String> {
    let is_packaged = deployment.supervisor == Supervisor::Systemd;
    let (mut lines, mut is_running) = (Vec::new(), deployment.is_running);
    let mut needs_place = false;
    let mut line_of = |step: &Step| match step {
        Node(arguments) => Some(deployment.node(arguments)),
        Unit(unit, _) if is_packaged => Some(format!("systemctl start {unit}")),
        WithBackups(arguments) | Unit(_, arguments) => {
            needs_place = true;
            Some(deployment.node(&format!("{arguments} {PLACE}")))
        }
        Shell(line) => Some(line.clone()),
        Start => Some(deployment.start()),
        Stop | StopAfter(_) => deployment.stop(),
    };
    for step in steps {
        let line = line_of(&step);
        lines.extend(match step {
            Start if is_running => None,
            StopAfter(check) => line_of(check).map(|check| match line {
                None => check,
                Some(comment) if comment.starts_with('#') => {
                    format!("{check} {comment}, if this passes")
                }
                Some(stop) => format!("{check} && {stop}"),
            }),
            _ => line,
        });
        is_running &= !matches!(step, Stop | StopAfter(_));
    }
    // First, so that no node is stopped for a command that cannot follow.
    let place = needs_place.then(|| match is_packaged {
        true => format!("set -a; . {BACKUP_SETTINGS}; set +a"),
        false => "# set BACKUP_TO to the directory or the bucket of the backups".to_owned(),
    });
    place.into_iter().chain(lines).collect()
}

fn on_office_computer(command: &str) -> Step {
    Shell(format!("# on the office computer: {command}"))
}

fn mount_command(deployment: &Deployment) -> String {
    match deployment.data.as_deref().and_then(mount::first_missing) {
        Some(mount_point) => format!("mount {}", quoted_path(&mount_point)),
        None => "mount -a".to_owned(),
    }
}

/// The commands that correct the owner or the mode of the node's key files.
fn key_cures(config: Option<&Config>) -> Vec<Step> {
    let Some(member) = config.and_then(|config| config.member().ok()) else {
        return Vec::new();
    };
    let errors = [
        keys::network(&member.network_key).err(),
        keys::cosign(&member.cosign_key).err(),
    ];
    let cure = |error| match error {
        KeyError::Unfit { path, unfit } => unfit.cure(&path.to_string_lossy()).map(Shell),
        _ => None,
    };
    errors.into_iter().flatten().filter_map(cure).collect()
}

/// How a member returns that has lost its votes and signatures.
#[derive(Debug, PartialEq, Eq)]
enum Return {
    Recover,
    /// With the member's number.
    Replace(u64),
    RestartLedger,
}

impl Return {
    /// Goes by the members that the node knew last. If they are unknown, `recover` learns the policy, and checks it.
    fn of(config: Option<&Config>) -> Return {
        let known = || {
            let config = config?;
            let changes = data_folder::recorded_epochs(&config.data);
            let epochs = Epochs::follow(&setup::chain(config).ok()?, &changes).ok()?;
            Some(Return::under(
                epochs.newest(),
                config.member().ok()?.raft_id,
            ))
        };
        known().unwrap_or(Return::Recover)
    }

    /// Queries the members for a stopped node that has no data, and so knows neither its number nor the current policy.
    fn by_members(config: &Config) -> Option<Return> {
        if mount::holds(&config.data, "raft") {
            return None;
        }
        let mut setup = Setup::read(config).ok()?;
        let answers = setup.ask_members(enquiry::USUAL_TIME, |it| setup.is_known_to(it));
        setup.learn(answers.ok()?.epochs.changes_after(0));
        Some(Return::under(setup.epochs.newest(), setup.settings.raft_id))
    }

    fn under(set: &v1::MemberSet, me: u64) -> Return {
        let others: Vec<_> = set.members.iter().filter(|it| it.raft_id != me).collect();
        if others.len() == set.members.len() || policy::is_safe_without(set, me) {
            Return::Recover
        } else if policy::satisfies(set, &others) {
            Return::Replace(me)
        } else {
            Return::RestartLedger
        }
    }

    fn plan(self) -> (String, Vec<Step>) {
        let (advice, steps) = match self {
            Return::Recover => (
                "make sure that no other node with this member's keys is running or will be started, and that all \
                 other members are running. Then cairn-node recover brings the member back \
                 (docs/operate/troubleshooting.md, Recover a member)",
                vec![Stop, Node("recover --old-node-is-off"), Start],
            ),
            Return::Replace(me) => (
                "the quorum policy does not let this member recover, but the others certify without it. Have them \
                 replace it (docs/operate/troubleshooting.md, A member is lost)",
                vec![
                    Stop,
                    on_office_computer("cairn member rekey member.card --out new"),
                    on_office_computer(&format!(
                        "cairn member add new/member.card --replace {me} --key office.key"
                    )),
                ],
            ),
            Return::RestartLedger => (
                "the quorum policy does not let this member recover, and the others cannot certify without it. All \
                 institutions have to perform a disaster recovery (docs/operate/disaster-recovery.md)",
                vec![Stop],
            ),
        };
        (advice.to_owned(), steps)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_policy_decides_how_a_member_returns() {
        let under = |threshold, count, min_roles| {
            let member = |raft_id| v1::Member {
                raft_id,
                institution: format!("Institution {raft_id}"),
                role: if raft_id == 1 { 1 } else { 2 },
                ..Default::default()
            };
            let set = v1::MemberSet {
                epoch: 0,
                members: (1..=count).map(member).collect(),
                policy: Some(v1::QuorumPolicy {
                    threshold,
                    min_roles,
                    detect_only: false,
                }),
            };
            Return::under(&set, 1)
        };
        assert_eq!(under(3, 3, 1), Return::Recover);
        assert_eq!(under(4, 5, 1), Return::Recover);
        assert_eq!(under(3, 4, 1), Return::Replace(1));
        assert_eq!(under(2, 3, 1), Return::Replace(1));
        assert_eq!(under(3, 4, 2), Return::RestartLedger);
    }

    #[test]
    fn a_node_that_may_still_sign_is_stopped_only_after_a_check_of_the_next_step() {
        let running = Deployment {
            supervisor: Supervisor::Systemd,
            flags: String::new(),
            data: None,
            is_running: true,
            pid: None,
        };
        // For these, a node has stopped taking part, has to stop, or starts again whatever it has found.
        let exempt = [
            Cause::DiskNotMounted,
            Cause::Removed,
            Cause::DataLost,
            Cause::StateMissing,
            Cause::CopyDamaged,
            Cause::WrongRaftId,
            Cause::RecoveryRefused,
            Cause::StorageFailed,
            Cause::Panic,
            Cause::Hangs,
        ];
        for &cause in Cause::all().iter().filter(|it| !exempt.contains(it)) {
            let commands = Remedy::of(cause, &running, None).commands;
            let is_guarded =
                |line: &String| !line.contains("stop") || line.contains(" && systemctl stop");
            assert!(commands.iter().all(is_guarded), "{cause:?}: {commands:?}");
        }
    }

    #[test]
    fn commands_fit_the_way_the_node_is_run() {
        let repair = |supervisor, pid: Option<i32>| {
            let deployment = Deployment {
                supervisor,
                flags: " --config /a.toml".to_owned(),
                data: Some("/the data".into()),
                is_running: pid.is_some(),
                pid,
            };
            Remedy::of(Cause::StateDamaged, &deployment, None).commands
        };
        let command = "cairn-node repair --from \"${BACKUP_TO:?}\" --config /a.toml";
        let check = command.replace("repair", "repair --check");
        assert_eq!(
            repair(Supervisor::Systemd, Some(7)),
            [
                "set -a; . /etc/cairn/backup.env; set +a",
                &format!("{check} && systemctl stop cairn-node"),
                command,
                "systemctl start cairn-node",
            ]
        );
        let run = "cairn-node run --config /a.toml";
        let stop = &format!("{check} && kill 7 && flock '/the data/lock' true");
        assert_eq!(
            repair(Supervisor::Operator, Some(7))[1..],
            [stop, command, run]
        );
        assert_eq!(repair(Supervisor::Operator, None)[1..], [command, run]);
        let mut in_container = repair(Supervisor::Container, Some(1));
        in_container.retain(|line| !line.contains('#'));
        assert_eq!(in_container, [command]);
    }
}
