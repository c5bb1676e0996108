//! `cairn-node doctor`: finds problems of a node and its machine, and says how to solve them.
//!
//! It changes nothing, and works whether the node runs or not. Each line is one check, and those of the start come
//! first. The state
//! that a running node reports is in `status`. A finding that may be intended is shown as `check`,
//! and is not a failure.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::net::{TcpStream, ToSocketAddrs as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use serde_json::json;

use super::admin_client::AdminClient;
use super::output::Output;
use crate::config::{Config, Flags, FollowConfig, MemberConfig, Role};
use crate::disk::data_folder::recorded_members;
use crate::disk::{self, mount};
use crate::monitoring::{faults, machine, replica_faults, standing};
use crate::replica::codes_warning;
use crate::replica::source::RemoteSource;
use crate::server::{preflight, process};

/// With less free space, the disk lasts weeks at best, and snapshots for other members may not fit.
const MIN_FREE_BYTES: u64 = 10 << 30;
/// A slower sync noticeably delays each append.
const MAX_SYNC_TIME: Duration = Duration::from_millis(20);
/// The timeout for connecting to a member's port.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// Runs all checks, and fails if one of them fails.
pub fn run(flags: Flags, output: Output) -> anyhow::Result<()> {
    let checks = RefCell::new(Vec::new());
    let ran = run_checks(flags, &|result, name, detail| {
        output.line(format_args!("{result:<5}  {name:<12} {detail}"));
        let result = result.to_lowercase();
        checks
            .borrow_mut()
            .push(json!({"name": name, "result": result, "detail": detail}));
    });
    let checks = checks.into_inner();
    let wrong = checks
        .iter()
        .filter(|check| check["result"] == "wrong")
        .count();
    output.json(&json!({"healthy": wrong == 0 && ran.is_ok(), "checks": checks}));
    ran?;
    match wrong {
        0 => Ok(()),
        1 => bail!("one check failed"),
        count => bail!("{count} checks failed"),
    }
}

/// Takes the result, the name and the details of a check.
type Note<'a> = &'a dyn Fn(&str, &str, &str);

/// Returns a function that reports the result of a check.
fn reporter(note: Note<'_>) -> impl Fn(&str, anyhow::Result<String>) {
    move |what, found| match found {
        Ok(found) => note("ok", what, &found),
        Err(error) => note("WRONG", what, &format!("{error:#}")),
    }
}

/// Calls `note` for each check.
fn run_checks(flags: Flags, note: Note<'_>) -> anyhow::Result<()> {
    let report = reporter(note);
    let config = match Config::load(flags) {
        Ok(config) => config,
        Err(error) => {
            report("settings", Err(error.into()));
            bail!("the remaining checks need valid settings");
        }
    };
    for check in preflight::checks(&config) {
        let result = match check.name {
            preflight::DATA_FOLDER => check
                .result
                .and_then(|found| data_folder(&config.data).map(|()| found)),
            _ => check.result,
        };
        report(check.name, result);
    }
    report("disk", disk_of(&config.data));
    for certificate in machine::certificates(&config) {
        let warning = certificate.as_ref().ok().and_then(|found| found.1.clone());
        report("certificate", certificate.map(|(found, _)| found));
        if let Some(warning) = warning {
            note("check", "certificate", &warning);
        }
    }
    for key in tls_keys(&config) {
        if std::fs::metadata(key).is_ok_and(|found| found.permissions().mode() & 0o004 != 0) {
            let at = key.display();
            let warning = format!(
                "the mode of {at} lets everybody read it: let only the node's user or group do so"
            );
            note("check", "TLS key", &warning);
        }
    }
    match &config.role {
        Role::Member(member) => check_member(&config, member, note),
        Role::Replica(follow) => process::runtime()?.block_on(check_replica(&config, follow, note)),
    }
}

/// The files of the node's TLS keys. The start accepts them with any mode.
fn tls_keys(config: &Config) -> BTreeSet<&Path> {
    let listeners = config.restricted_listeners();
    let own = listeners.filter_map(|(_, listener)| listener.tls.as_ref());
    let identity = match &config.role {
        Role::Member(_) => None,
        Role::Replica(follow) => Some(&follow.identity),
    };
    let all = config.tls.iter().chain(own).chain(identity);
    all.map(|files| files.key.as_path()).collect()
}

/// Asks a replica that runs, and tries each source as the replica would.
async fn check_replica(
    config: &Config,
    follow: &FollowConfig,
    note: Note<'_>,
) -> anyhow::Result<()> {
    let report = reporter(note);
    let running = async {
        let operator = AdminClient::connect(&config.admin, Duration::ZERO).await?;
        operator.replica_status().await
    };
    match running.await {
        Ok(status) => {
            let faults = replica_faults::of_replica(&status);
            let height = status.certified_height.unwrap_or(0);
            let found = match faults.is_empty() {
                true => Ok(format!("runs; it has the map of block {height}")),
                false => Err(anyhow::anyhow!(faults::texts(&faults).join("; "))),
            };
            report("node", found);
        }
        Err(_) => report("node", Ok("does not run".to_owned())),
    }
    let mut warning = None;
    // Unusable certificates were already reported by an earlier check.
    for source in RemoteSource::all(follow).unwrap_or_default() {
        let (address, header) = (&source.address, source.newest_header().await);
        let found = header.map(|header| {
            warning = codes_warning(header.rules_version);
            format!(
                "{address} admits this replica, and has block {}",
                header.height
            )
        });
        report("source", found.with_context(|| address.clone()));
    }
    if let Some(warning) = warning {
        note("check", "rules", &warning);
    }
    Ok(())
}

/// Asks a member that runs about its peers, or else tries their ports.
fn check_member(config: &Config, member: &MemberConfig, note: Note<'_>) -> anyhow::Result<()> {
    let report = reporter(note);
    let running = process::runtime()?.block_on(async {
        let mut operator = AdminClient::connect(&config.admin, Duration::ZERO).await?;
        operator.status().await
    });
    match running {
        Ok(answer) => {
            let faults = faults::of_node(&answer);
            let found = match faults.is_empty() {
                true => Ok(format!("runs; {} blocks applied", answer.applied_height)),
                false => Err(anyhow::anyhow!(faults::texts(&faults).join("; "))),
            };
            report("node", found);
            // A removed node is not expected to reach its peers.
            for peer in answer
                .peers
                .iter()
                .filter(|_| !standing::has_ended(&answer))
            {
                let fault = faults::of_peer(peer, &answer);
                let found = match (fault, peer.round_trip_ms) {
                    (Some(fault), _) => Err(anyhow::anyhow!(fault.text)),
                    (None, None) => Ok(format!(
                        "{} ({}) is connected",
                        peer.raft_id, peer.institution
                    )),
                    (None, Some(took)) => Ok(format!(
                        "{} ({}) is connected; it answers after {took} ms",
                        peer.raft_id, peer.institution
                    )),
                };
                report("member", found);
            }
        }
        Err(_) => {
            report(
                "node",
                Ok("does not run; this command made the following checks itself".to_owned()),
            );
            let members = recorded_members(&config.data);
            for (raft_id, address) in &member.peers {
                if members.as_ref().is_some_and(|ids| !ids.contains(raft_id)) {
                    let left = format!(
                        "{raft_id} was not a member when this node last ran: if it has left, remove its line in peers"
                    );
                    report("member", Ok(left));
                    continue;
                }
                let reached = round_trip(&address.to_string(), member.timing.longest_round_trip());
                let name = format!("{raft_id} at {address}");
                report(
                    "member",
                    match reached {
                        Ok(took) => Ok(format!("{name} listens; it answers after {took:.0?}")),
                        Err(error) => Err(error.context(name)),
                    },
                );
            }
        }
    }
    Ok(())
}

/// What is wrong with the data folder, although the node would start.
fn data_folder(data: &Path) -> anyhow::Result<()> {
    let at = data.display();
    // The data are an old copy, or from a start without the disk.
    if let Some(mount_point) = mount::missing(data) {
        bail!(
            "the disk of {} is not mounted, and {at} belongs on it: mount it, and do not replace this node",
            mount_point.display()
        );
    }
    // In a volume, the node keeps its parts private instead.
    if mount::is_unused(data) || cairn_platform::is_provided(data) {
        return Ok(());
    }
    let mode = std::fs::metadata(data)?.permissions().mode() & 0o7777;
    if mode & 0o077 != 0 {
        bail!("{at} has mode {mode:04o}, so others can read restricted data; run: chmod 700 {at}");
    }
    Ok(())
}

fn disk_of(data: &Path) -> anyhow::Result<String> {
    // Before the first start the data folder does not exist, so its parent is checked.
    let data = std::path::absolute(data)?;
    let existing = data.ancestors().find(|path| path.is_dir());
    let folder = existing.context("no parent of the data folder exists")?;
    let free = disk::free(folder)?;
    let gib = free as f64 / f64::from(1 << 30);
    if free < MIN_FREE_BYTES {
        bail!(
            "{gib:.1} GiB are left for {}: make room, or move the folder",
            data.display()
        );
    }
    // Entries wait for the Raft log, which may have a disk of its own.
    let raft = data.join("raft");
    let folder = if mount::has_own_disk(&raft) {
        raft.as_path()
    } else {
        folder
    };
    let sync = disk::sync_time(folder).with_context(|| {
        format!(
            "cannot write in {}; run this command as the node's user",
            folder.display()
        )
    })?;
    let ms = sync.as_secs_f64() * 1e3;
    if sync > MAX_SYNC_TIME {
        bail!(
            "a small write takes {ms:.1} ms to reach the disk, and each entry waits for two: use an SSD"
        );
    }
    Ok(format!(
        "{gib:.0} GiB are left; a small write reaches it in {ms:.1} ms"
    ))
}

/// Measures the round trip to a member's port, which may be at most `longest`.
fn round_trip(address: &str, longest: Duration) -> anyhow::Result<Duration> {
    let mut found = address.to_socket_addrs().with_context(|| {
        format!("the name in {address} is not found: fix it, or this machine's DNS")
    })?;
    let at = found.next().context("the name has no address")?;
    let began = Instant::now();
    TcpStream::connect_timeout(&at, CONNECT_TIMEOUT).context(
        "unreachable: its node is not running, the host or port is wrong, or a firewall blocks it",
    )?;
    let took = began.elapsed();
    if took > longest {
        bail!(
            "it answers after {took:.0?}, and the timing settings allow {longest:?}: use a faster link, or raise \
             election_min_ms and election_max_ms on all members"
        );
    }
    Ok(took)
}
