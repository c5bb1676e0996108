//! Walks through all diagnoses: causes each fault, runs the commands that `doctor` prints, and gets a receipt.
//!
//! The policy is 4 of 4, so a receipt shows that the node takes part again. `operator` types the commands,
//! `files` damages each kind of file, and `empty_member` has a member without data.

mod empty_member;
mod files;
mod operator;

use std::fs::{self, Permissions};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use cairn_keys::Purpose;
use cairn_ledger::encoding::canonical;
use cairn_node::Cause;
use cairn_testnet::write_key;
use ed25519_dalek::SigningKey;

use self::operator::{Operator, overwrite};

/// The member that has the faults.
const NODE: u8 = 4;
/// It makes a snapshot after so many blocks.
const SNAPSHOT_BLOCKS: u32 = 5;

/// These need a cluster that is not formed yet, or leave one with other members.
const FIRST: [Cause; 2] = [Cause::OtherGenesis, Cause::NotFormed];
const LAST: [Cause; 2] = [Cause::Removed, Cause::CanResume];

mod extended {
    use super::*;

    /// Guarded by `doctor_leads_to_recover_if_the_raft_log_is_beyond_repair`.
    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn the_commands_that_doctor_prints_remove_each_cause() {
        let mut operator = Operator::new();
        operator.cluster.set(NODE, "auto_repair = false");
        let snapshots = format!("snapshots = {{ every_blocks = {SNAPSHOT_BLOCKS}, log_mib = 64 }}");
        operator.cluster.set(NODE, &snapshots);
        operator.cluster.serve_replicas();
        let all = Cause::all().iter().copied();
        let between = all.filter(|cause| !FIRST.contains(cause) && !LAST.contains(cause));
        for cause in FIRST.into_iter().chain(between).chain(LAST) {
            eprintln!("--- {cause:?}");
            if walk(&mut operator, cause).await && cause != Cause::OtherGenesis {
                operator.get_receipt().await;
                files::assert_all_are_listed(&operator.cluster.data(NODE));
            }
        }
    }
}

/// Causes the fault, and follows the advice. Returns false for a cause that cannot be walked here.
async fn walk(it: &mut Operator, cause: Cause) -> bool {
    let (folder, data) = (it.cluster.folder(NODE), it.cluster.data(NODE));
    let (settings, key) = (folder.join("node.toml"), folder.join("cosign.key"));
    let edited = |from: &str, to: &str| {
        let text = fs::read_to_string(&settings).unwrap();
        assert!(text.contains(from), "{text}");
        text.replacen(from, to, 1)
    };
    let damage_state = || {
        let version = fs::read_to_string(data.join("ledger/current")).unwrap();
        fs::write(
            data.join("ledger").join(version.trim()).join("CURRENT"),
            "?",
        )
        .unwrap();
    };
    let next_key = folder.join("next/cosign.key");
    match cause {
        // They need the offices of other institutions, or a dishonest member.
        Cause::TwoHistories
        | Cause::ReplicaStopped
        | Cause::WrongRaftId
        | Cause::RecoveryRefused
        | Cause::Joining => return false,
        // They need a disk, a user, a clock or a network of their own, or a bug. `operators::platform` and
        // `operators::owners` of the testnet have the first three.
        Cause::DiskNotMounted
        | Cause::ForeignFiles
        | Cause::WrongUser
        | Cause::DiskFull
        | Cause::StorageFailed
        | Cause::Hangs
        | Cause::Panic
        | Cause::Clock
        | Cause::SlowLink
        | Cause::LowSpace
        | Cause::SlowDisk
        | Cause::Memory
        | Cause::OpenFiles => return false,
        // It needs a card from `cairn member init`. `operators::cards` of the testnet has it.
        Cause::CardDiffers => return false,
        // It needs members that do not run. `empty_member` has it.
        Cause::DataUnknown => return false,
        // It needs a witness. `tlog` has it.
        Cause::WitnessSilent => return false,
        // They have no command, and pass by themselves.
        Cause::Leaving
        | Cause::Recovering
        | Cause::SourceFails
        | Cause::CatchingUp
        | Cause::ErasureSlow => return false,

        Cause::OtherGenesis => {
            let mut genesis = it.cluster.chain().genesis.clone();
            genesis.created_at_ms += 1;
            fs::write(folder.join("own.bin"), canonical::encode(&genesis)).unwrap();
            let undo = overwrite(&settings, edited("../../genesis.bin", "own.bin"));
            it.cluster.start_all().await;
            let (code, text) = it.cluster.run("init", NODE, &[]).await;
            assert!(code == Some(1) && text.contains("genesis"), "{text}");
            it.diagnose(1, cause).await;
            let next = it.diagnose(NODE, cause).await;
            it.type_in(NODE, &next).await;
            it.cluster.stop(NODE).await;
            undo();
            fs::remove_dir_all(&data).unwrap();
            it.cluster.start(NODE).await;
        }
        Cause::NotFormed => it.follow(1, cause).await,
        Cause::NotRunning => {
            it.cluster.kill(NODE);
            it.follow(NODE, cause).await;
        }
        Cause::MembersAbsent => {
            it.cluster.stop(NODE).await;
            it.diagnose(1, cause).await;
            it.follow(NODE, Cause::NotRunning).await;
        }

        Cause::OtherFolder => {
            it.cluster.stop(3).await;
            let other = format!("data = {:?}", it.cluster.data(3));
            it.cluster.stop(NODE).await;
            let undo = overwrite(&settings, edited("data = \"data\"", &other));
            let next = it.diagnose_refusal(cause).await;
            undo();
            it.cluster.start(3).await;
            it.type_in(NODE, &next).await;
        }
        Cause::Settings => {
            // A health check must not end a node that could not start again.
            let intact = fs::read(&settings).unwrap();
            fs::write(&settings, edited("metrics", "metric\"")).unwrap();
            it.cluster.run_ok("status", NODE, &["--alive"]).await;
            fs::write(&settings, intact).unwrap();
            it.refused(cause, &settings, edited("metrics", "metric"))
                .await
        }
        Cause::Genesis => {
            it.refused(cause, &settings, edited("../../genesis.bin", "node.toml"))
                .await
        }
        Cause::FileDamaged => {
            for name in ["format", "identity"] {
                it.cluster.stop(NODE).await;
                fs::write(data.join(name), "?").unwrap();
                let next = it.diagnose_refusal(cause).await;
                it.type_in(NODE, &next).await;
            }
        }
        Cause::FolderUnusable => {
            it.cluster.stop(NODE).await;
            fs::remove_file(data.join("format")).unwrap();
            fs::create_dir(data.join("format")).unwrap();
            let next = it.diagnose_refusal(cause).await;
            fs::remove_dir(data.join("format")).unwrap();
            it.type_in(NODE, &next).await;
        }
        Cause::UpgradeNeeded => it.refused(cause, &data.join("format"), "99").await,
        Cause::KeyFile => it.refused(cause, &key, "no key").await,
        Cause::KeysReplaced => {
            let (secret, mut members) = ([44; 32], it.cluster.next_members());
            let public = SigningKey::from_bytes(&secret).verifying_key();
            members.members[3].cosign_key = public.to_bytes().to_vec().into();
            let change = it.cluster.change(&members, &[1, 2, 3, 4]);
            it.cluster.certified_at(1, change).await;
            it.cluster.follow(1, 1).await;
            let next = it.diagnose(NODE, cause).await;
            fs::create_dir(folder.join("next")).unwrap();
            write_key(&next_key, Purpose::Cosign, secret).unwrap();
            it.type_in(NODE, &next).await;
        }
        Cause::WrongKeys => {
            let other = fs::read(it.cluster.folder(3).join("network.key")).unwrap();
            it.refused(cause, &folder.join("network.key"), other).await;
        }
        Cause::TlsFiles => {
            it.refused(cause, &settings, edited("replicas-tls.pem", "none.pem"))
                .await
        }
        Cause::AddressMissing => {
            // This address is reserved for documentation.
            let text = edited("metrics = \"127.0.0.1", "metrics = \"192.0.2.77");
            it.cluster.stop(NODE).await;
            let undo = overwrite(&settings, text);
            let next = it.diagnose(NODE, cause).await;
            undo();
            it.type_in(NODE, &next).await;
        }
        Cause::KeyAccess => {
            it.cluster.stop(NODE).await;
            fs::set_permissions(&key, Permissions::from_mode(0o644)).unwrap();
            let next = it.diagnose_refusal(cause).await;
            it.type_in(NODE, &next).await;
        }
        Cause::PortUnusable => {
            it.cluster.stop(NODE).await;
            let other = TcpListener::bind(it.cluster.ports(NODE).metrics).unwrap();
            let next = it.diagnose_refusal(cause).await;
            drop(other);
            it.type_in(NODE, &next).await;
        }
        // Only a second start meets it.
        Cause::FolderInUse => {
            let (_, text) = it.cluster.run("run", NODE, &[]).await;
            assert!(text.contains("cairn-node status --config"), "{text}");
        }
        Cause::Failed => {
            it.cluster.stop(NODE).await;
            let inbox = data.join("inbox");
            fs::remove_dir_all(&inbox).unwrap();
            fs::write(&inbox, "").unwrap();
            let next = it.diagnose_failed_start(NODE, cause).await;
            fs::remove_file(&inbox).unwrap();
            it.type_in(NODE, &next).await;
        }

        Cause::DataLost => {
            it.cluster.stop(NODE).await;
            for database in ["raft", "ledger"] {
                fs::remove_dir_all(data.join(database)).unwrap();
            }
            it.diagnose_refusal(cause).await;
            fs::remove_dir_all(&data).unwrap();
            let node = it
                .start_until_systemd_hears("STATUS=this node has stopped taking part")
                .await;
            it.diagnose(NODE, cause).await;
            drop(node);
            // Opening the databases does not make the node forget.
            it.cluster.run("fsck", NODE, &[]).await;
            let next = it.diagnose(NODE, cause).await;
            it.type_in(NODE, &next).await;
        }
        Cause::LogDamaged => {
            let entries = (1_000..1_400).map(|n| it.cluster.evidence(n)).collect();
            it.cluster.stream(1, entries).await;
            // A snapshot then covers those entries, and the next start writes them into a table.
            for _ in 0..2 * SNAPSHOT_BLOCKS {
                it.get_receipt().await;
            }
            it.cluster.stop(NODE).await;
            it.cluster.start(NODE).await;
            damage_largest_table(&data.join("raft"));
            it.follow(NODE, cause).await;
        }
        Cause::StateMissing => {
            it.cluster.run_ok("compact", NODE, &[]).await;
            it.cluster
                .run_ok("backup", NODE, &["--to", it.backups()])
                .await;
            it.cluster.stop(NODE).await;
            fs::remove_dir_all(data.join("ledger")).unwrap();
            let next = it.diagnose_failed_start(NODE, cause).await;
            it.type_in(NODE, &next).await;
        }
        Cause::StateDamaged => {
            it.cluster
                .run_ok("backup", 3, &["--to", it.backups()])
                .await;
            it.cluster.stop(NODE).await;
            damage_state();
            let next = it.diagnose_failed_start(NODE, cause).await;
            it.type_in(NODE, &next).await;
        }
        Cause::Repairing => {
            // Without the others, the repair takes long enough to be seen.
            for id in 1..=NODE {
                it.cluster.stop(id).await;
            }
            fs::write(&settings, edited("auto_repair = false", "")).unwrap();
            damage_state();
            let node = it.start_until_systemd_hears("READY=1").await;
            assert!(it.diagnose(NODE, cause).await.is_empty());
            it.cluster.run_ok("status", NODE, &["--alive"]).await;
            drop(node);
            for id in 1..NODE {
                it.cluster.start(id).await;
            }
            it.follow(NODE, cause).await;
        }
        Cause::CopyDamaged => {
            let replica = it.cluster.replica(&[1]).await;
            it.cluster.copied(replica, 1).await;
            it.cluster.stop(replica).await;
            fs::write(it.cluster.data(replica).join("map/current"), "?").unwrap();
            let next = it.diagnose_failed_start(replica, cause).await;
            it.type_in(replica, &next).await;
            it.cluster.copied(replica, 1).await;
            it.cluster.stop(replica).await;
        }

        Cause::Certificate => {
            let mut params = rcgen::CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
            params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
            let path = folder.join("../../keys/replicas-tls.key");
            let key = rcgen::KeyPair::from_pem(&fs::read_to_string(&path).unwrap()).unwrap();
            let undo = overwrite(
                &path.with_extension("pem"),
                params.self_signed(&key).unwrap().pem(),
            );
            it.diagnose(NODE, cause).await;
            undo();
            it.type_in(NODE, &[]).await;
        }
        // Its command only reads the kernel's log.
        Cause::Repaired => assert_eq!(it.diagnose(NODE, cause).await.len(), 1),
        Cause::OldKeys => it.follow(NODE, cause).await,
        Cause::NextKeyFile => {
            fs::write(folder.join("next/network.key"), "no key").unwrap();
            let next = it.diagnose(NODE, cause).await;
            fs::remove_file(folder.join("next/network.key")).unwrap();
            it.type_in(NODE, &next).await;
        }
        Cause::FolderReadable => {
            fs::set_permissions(&data, Permissions::from_mode(0o755)).unwrap();
            it.follow(NODE, cause).await;
        }
        Cause::TlsKeyReadable => {
            let path = folder.join("../../keys/replicas-tls.key");
            fs::set_permissions(path, Permissions::from_mode(0o644)).unwrap();
            it.follow(NODE, cause).await;
        }

        Cause::BackupFailed => {
            it.cluster
                .run("backup", NODE, &["--to", settings.to_str().unwrap()])
                .await;
            it.follow(NODE, cause).await;
        }
        Cause::VerificationFailed => {
            let place = settings.to_str().unwrap();
            it.cluster
                .run("backups", NODE, &["--verify", "--from", place])
                .await;
            it.follow(NODE, cause).await;
        }
        Cause::BackupOld => {
            fs::write(data.join("backup"), "1000 1").unwrap();
            it.follow(NODE, cause).await;
        }
        Cause::BackupMissing => {
            fs::remove_file(data.join("backup")).unwrap();
            let _ = fs::remove_file(data.join("backup-failure"));
            it.follow(NODE, cause).await;
        }
        Cause::BackupUnverified => {
            fs::write(data.join("verification"), "1000 1").unwrap();
            it.follow(NODE, cause).await;
        }

        Cause::Removed => {
            let mut next = it.cluster.next_members();
            next.members.pop();
            let policy = next.policy.as_mut().unwrap();
            (policy.threshold, policy.detect_only) = (2, true);
            let change = it.cluster.change(&next, &[1, 2, 3, 4]);
            it.cluster.certified_at(1, change).await;
            it.cluster.follow(1, 2).await;
            let next = it.diagnose(NODE, cause).await;
            it.run(NODE, &next).await;
        }
        Cause::CanResume => {
            it.cluster.stop(3).await;
            it.cluster.stop(2).await;
            it.cluster.start(2).await;
            it.follow(2, cause).await;
        }
    }
    true
}

/// Flips a byte. Returns the table, and its intact content.
pub fn damage_largest_table(database: &Path) -> (PathBuf, Vec<u8>) {
    let files = fs::read_dir(database).unwrap().map(|it| it.unwrap().path());
    let tables = files.filter(|path| path.extension().is_some_and(|it| it == "sst"));
    let largest = tables
        .max_by_key(|it| it.metadata().unwrap().len())
        .unwrap();
    let intact = fs::read(&largest).unwrap();
    let mut bytes = intact.clone();
    bytes[intact.len() / 2] ^= 0xff;
    drop(overwrite(&largest, bytes));
    (largest, intact)
}
