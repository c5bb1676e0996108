//! `cairn-node doctor`: finds problems of a node and its machine, and says how to solve them.
//!
//! It changes nothing, and works whether the node runs or not. Each line is one check, and those of the start come
//! first. A finding that may be intended is shown as `check`, and is not a failure. The last lines say what to do about
//! the foremost cause only, because the others may follow from it. Failures come before such findings.

use std::net::{TcpStream, ToSocketAddrs as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use cairn_files::shell::quoted_path;
use cairn_proto::v1::Fault;
use serde_json::json;

use super::admin_client::AdminClient;
use super::output::Output;
use super::{diagnosis, one_way};
use crate::cause::{self, Cause};
use crate::config::{Config, Flags, FollowConfig, MemberConfig, Role};
use crate::disk::data_folder::recorded_members;
use crate::disk::{self, mount, old_data};
use crate::monitoring::deployment::Deployment;
use crate::monitoring::remedy::Remedy;
use crate::monitoring::{
    backups, empty_member, failure, faults, machine, next_keys, replica_faults, space, standing,
    witnesses,
};
use crate::replica::codes_warning;
use crate::replica::source::RemoteSource;
use crate::self_repair;
use crate::server::preflight::{self, Depth};
use crate::server::process;

/// A slower sync noticeably delays each append.
const MAX_SYNC_TIME: Duration = Duration::from_millis(20);
/// The timeout for connecting to a member's port.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

const OK: &str = "ok";
const CHECK: &str = "check";
const WRONG: &str = "WRONG";

/// Runs all checks, and fails if one of them fails.
pub fn run(flags: Flags, output: Output) -> anyhow::Result<()> {
    let config = Config::load(flags);
    let deployment = Deployment::find(config.as_ref().ok());
    let mut report = Report {
        output,
        checks: Vec::new(),
    };
    match &config {
        Ok(config) => run_checks(config, &mut report)?,
        Err(error) => {
            let (cause, text) = diagnosis::of_settings(error, &deployment);
            report.add(WRONG, "settings", text, Some(cause));
        }
    }
    let remedy = |cause| Remedy::of(cause, &deployment, config.as_ref().ok());
    let checks = report.checks.iter();
    let can_wait = |check: &Check| check.result == CHECK;
    let causes = checks
        .clone()
        .filter_map(|it| Some((can_wait(it), it.cause?)));
    let next = causes.min().map(|(_, cause)| remedy(cause));
    for line in next.iter().flat_map(Remedy::lines) {
        output.line(line);
    }
    let wrong = checks.clone().filter(|it| it.result == WRONG).count();
    let checks = checks.map(|it| {
        let result = it.result.to_lowercase();
        let mut check = json!({"name": it.name, "result": result, "detail": it.detail});
        Remedy::add_to(it.cause.map(remedy).as_ref(), &mut check);
        check
    });
    let mut json = json!({"healthy": wrong == 0, "checks": Vec::from_iter(checks)});
    Remedy::add_to(next.as_ref(), &mut json);
    output.json(&json);
    ensure!(config.is_ok(), "the remaining checks need valid settings");
    match wrong {
        0 => Ok(()),
        1 => bail!("one check failed"),
        count => bail!("{count} checks failed"),
    }
}

/// The checks so far. Each is printed at once, because some take seconds.
struct Report {
    output: Output,
    checks: Vec<Check>,
}

struct Check {
    result: &'static str,
    name: &'static str,
    detail: String,
    cause: Option<Cause>,
}

impl Report {
    fn add(
        &mut self,
        result: &'static str,
        name: &'static str,
        detail: String,
        cause: Option<Cause>,
    ) {
        self.output
            .line(format_args!("{result:<5}  {name:<12} {detail}"));
        self.checks.push(Check {
            result,
            name,
            detail,
            cause,
        });
    }

    /// Adds a check that fails for `cause`.
    fn result(&mut self, name: &'static str, found: anyhow::Result<String>, cause: Cause) {
        match found {
            Ok(found) => self.add(OK, name, found, None),
            Err(error) => self.add(WRONG, name, format!("{error:#}"), Some(cause)),
        }
    }

    /// Adds a check that fails if there are faults.
    fn faults(&mut self, name: &'static str, faults: &[Fault], otherwise: String) {
        if faults.is_empty() {
            self.add(OK, name, otherwise, None);
        } else {
            let cause = cause::foremost(faults).map(|(cause, _)| cause);
            self.add(WRONG, name, faults::texts(faults).join("; "), cause);
        }
    }

    /// Adds the check of a node that does not answer.
    fn silent_node(&mut self, config: &Config, remark: &str) {
        let (mut cause, mut text) = diagnosis::of_silent_node(config);
        if cause == Cause::DataUnknown {
            // The questions need usable keys, and a missing disk explains the empty directory.
            let mut causes = self.checks.iter().filter_map(|check| check.cause);
            if causes.any(|earlier| earlier <= Cause::WrongRaftId) {
                return self.add(CHECK, "node", text, None);
            }
            let reason;
            (cause, reason) = empty_member::diagnose(config);
            text = format!("{text}; {reason}");
        }
        if cause == Cause::NotRunning {
            text += remark;
        }
        self.add(WRONG, "node", text, Some(cause));
    }
}

fn run_checks(config: &Config, report: &mut Report) -> anyhow::Result<()> {
    let typed = |error: anyhow::Error, otherwise| {
        (
            failure::of_error(&error, config).unwrap_or(otherwise),
            error,
        )
    };
    let mut results = Vec::new();
    for check in preflight::checks(config, Depth::Full) {
        let result = check.result.and_then(|found| match check.name {
            preflight::DATA_FOLDER => data_folder(&config.data)
                .map(|()| {
                    // The check of the node says what that means.
                    if diagnosis::is_empty_member(config) {
                        format!("{} can be used", config.data.display())
                    } else {
                        found
                    }
                })
                .map_err(|error| typed(error, Cause::FolderUnusable)),
            _ => Ok(found),
        });
        results.push((check.name, result));
    }
    let disk = disk_of(&config.data);
    let space_warning = (disk.as_ref().ok()).and_then(|(free, _)| space::warning(*free));
    results.push((
        "disk",
        disk.map(|(_, found)| found)
            .map_err(|error| typed(error, Cause::FolderUnusable)),
    ));
    for (name, result) in results {
        match result {
            Ok(found) => report.add(OK, name, found, None),
            Err((cause, error)) => report.result(name, Err(error), cause),
        }
    }
    if let Some(warning) = space_warning {
        report.add(CHECK, "disk", warning, Some(Cause::LowSpace));
    }
    let roots = rustls_native_certs::load_native_certs().certs;
    for certificate in machine::certificates(config, &roots) {
        let warning = certificate.as_ref().ok().and_then(|found| found.1.clone());
        report.result(
            "certificate",
            certificate.map(|(found, _)| found),
            Cause::Certificate,
        );
        if let Some(warning) = warning {
            report.add(CHECK, "certificate", warning, None);
        }
    }
    for (setting, address) in machine::clear_text_listeners(config) {
        let warning = format!(
            "{setting} listens on {address} without TLS, so restricted values and health codes can be read on the \
             network: set tls, or let only a proxy with TLS reach this address (docs/operate/run.md, TLS and proxies)"
        );
        report.add(CHECK, "TLS", warning, None);
    }
    for key in machine::readable_tls_keys(config) {
        let at = key.display();
        let warning = format!(
            "the mode of {at} lets everybody read it: let only the node's user or group do so"
        );
        report.add(CHECK, "TLS key", warning, Some(Cause::TlsKeyReadable));
    }
    let runtime = process::runtime()?;
    match &config.role {
        Role::Member(member) => {
            runtime.block_on(check_member(config, member, report));
            if let Some(warning) = self_repair::warning(&config.data) {
                report.add(CHECK, "repair", warning, Some(Cause::Repaired));
            }
            if let Some((cause, warning)) = next_keys::warning(config) {
                report.add(CHECK, "keys", warning, Some(cause));
            }
            check_set_aside(&config.data, report);
            check_backups(&config.data, report);
            for finding in witnesses::findings(config) {
                match finding {
                    Ok(found) => report.add(OK, "witness", found, None),
                    Err(warning) => {
                        report.add(CHECK, "witness", warning, Some(Cause::WitnessSilent))
                    }
                }
            }
        }
        Role::Replica(follow) => runtime.block_on(check_replica(config, follow, report)),
    }
    Ok(())
}

fn check_set_aside(data: &Path, report: &mut Report) {
    for directory in old_data::find_set_aside(data).unwrap_or_default() {
        let warning = format!(
            "{} has data that a repair or a recovery has set aside, which no erasure reaches. Delete it when you no \
             longer need it",
            quoted_path(&directory)
        );
        report.add(CHECK, "old data", warning, None);
    }
}

/// No finding is a failure: the node works without backups, and its operator may rely on those of others.
fn check_backups(data: &Path, report: &mut Report) {
    let making = backups::making(data).and_then(|it| Some((Cause::from_key(&it.cause)?, it.text)));
    match making.or_else(|| backups::verifying(data)) {
        Some((cause, text)) => report.add(CHECK, "backups", text, Some(cause)),
        None => report.add(
            OK,
            "backups",
            "a backup was created and a backup was verified recently".to_owned(),
            None,
        ),
    }
    for warning in backups::abandoned(data) {
        report.add(CHECK, "backups", warning, None);
    }
}

/// Asks a replica that runs, and tries each source as the replica would.
async fn check_replica(config: &Config, follow: &FollowConfig, report: &mut Report) {
    let running = async {
        let operator = AdminClient::connect(&config.admin, Duration::ZERO).await?;
        operator.replica_status().await
    };
    match running.await {
        Ok(status) => {
            let is_disk_full = (status.faults.iter()).any(|it| it.cause == Cause::DiskFull.key());
            let mut faults = replica_faults::of_replica(&status, is_disk_full);
            // Only the replica knows of these.
            let is_damage = |fault: &&Fault| fault.cause == Cause::CopyDamaged.key();
            faults.extend(status.faults.iter().filter(is_damage).cloned());
            let height = status.certified_height.unwrap_or(0);
            report.faults(
                "node",
                &faults,
                format!("is running; it has the map of block {height}"),
            );
        }
        Err(_) => report.silent_node(config, ""),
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
        report.result(
            "source",
            found.with_context(|| address.clone()),
            Cause::SourceFails,
        );
    }
    if let Some(warning) = warning {
        report.add(CHECK, "rules", warning, None);
    }
}

/// Asks a member that runs about its peers, or else tries their ports.
async fn check_member(config: &Config, member: &MemberConfig, report: &mut Report) {
    let running = async {
        let mut operator = AdminClient::connect(&config.admin, Duration::ZERO).await?;
        operator.status().await
    };
    let Ok(answer) = running.await else {
        report.silent_node(config, "; this command ran the following checks itself");
        return check_ports_of_peers(config, member, report);
    };
    let runs = format!("is running; {} blocks applied", answer.applied_height);
    report.faults("node", &faults::of_node(&answer), runs);
    // A removed node is not expected to reach its peers.
    if standing::has_ended(&answer) {
        return;
    }
    for peer in &answer.peers {
        let connected = format!("{} ({}) is connected", peer.raft_id, peer.institution);
        let found = match peer.round_trip_ms {
            None => connected,
            Some(took) => format!("{connected}; it responds in {took} ms"),
        };
        report.faults("member", faults::of_peer(peer, &answer).as_slice(), found);
    }
    for warning in one_way::warnings(member, &answer.peers).await {
        report.add(CHECK, "member", warning, None);
    }
}

fn check_ports_of_peers(config: &Config, member: &MemberConfig, report: &mut Report) {
    let members = recorded_members(&config.data);
    for (raft_id, address) in &member.peers {
        if members.as_ref().is_some_and(|ids| !ids.contains(raft_id)) {
            let left = format!(
                "{raft_id} was not a member when this node last ran: if it has left, remove its line in peers"
            );
            report.add(OK, "member", left, None);
            continue;
        }
        let name = format!("{raft_id} at {address}");
        let longest = member.timing.longest_round_trip();
        match round_trip(&address.to_string()) {
            Ok(took) if took > longest => {
                let text = format!(
                    "{name}: it responds in {took:.0?}, and the timing settings allow {longest:?}: use a faster link, \
                     or raise election_min_ms and election_max_ms on all members"
                );
                report.add(WRONG, "member", text, Some(Cause::SlowLink));
            }
            reached => {
                let found =
                    reached.map(|took| format!("{name} listens; it responds in {took:.0?}"));
                report.result("member", found.context(name), Cause::MembersAbsent);
            }
        }
    }
}

/// What is wrong with the data folder, although the node would start.
fn data_folder(data: &Path) -> anyhow::Result<()> {
    let at = data.display();
    // The data are an old copy, or from a start without the disk.
    if let Some(mount_point) = mount::missing(data) {
        return Err(Cause::DiskNotMounted.error(format!(
            "the disk of {} is not mounted, and {at} belongs on it: mount it, and do not replace this node",
            mount_point.display()
        )));
    }
    // In a volume, the node keeps its parts private instead.
    if mount::is_unused(data) || cairn_files::is_provided(data) {
        return Ok(());
    }
    let mode = std::fs::metadata(data)?.permissions().mode() & 0o7777;
    if mode & 0o077 != 0 {
        return Err(Cause::FolderReadable.error(format!(
            "{at} has mode {mode:04o}, so others can read restricted data; run: chmod 700 {}",
            quoted_path(data)
        )));
    }
    Ok(())
}

/// The free bytes of a disk that is large and fast enough, and the same in words.
fn disk_of(data: &Path) -> anyhow::Result<(u64, String)> {
    // Before the first start the data folder does not exist, so its parent is checked.
    let data = std::path::absolute(data)?;
    let existing = data.ancestors().find(|path| path.is_dir());
    let folder = existing.context("no parent of the data directory exists")?;
    let free = disk::free(folder)?;
    if let Some(fault) = space::fault(free) {
        let cause = Cause::from_key(&fault.cause).unwrap_or(Cause::LowSpace);
        return Err(cause.error(fault.text));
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
            "cannot write to {}; run this command as the node's user",
            folder.display()
        )
    })?;
    let ms = sync.as_secs_f64() * 1e3;
    if sync > MAX_SYNC_TIME {
        return Err(Cause::SlowDisk.error(format!(
            "a small write takes {ms:.1} ms to reach the disk, and each entry waits for two such writes: use an SSD"
        )));
    }
    let gib = free as f64 / f64::from(1 << 30);
    let found = format!("{gib:.0} GiB are left; a small write reaches it in {ms:.1} ms");
    Ok((free, found))
}

/// Measures the round trip to a member's port.
fn round_trip(address: &str) -> anyhow::Result<Duration> {
    let mut found = address.to_socket_addrs().with_context(|| {
        format!(
            "the host name in {address} cannot be resolved: fix the name, or this machine's DNS"
        )
    })?;
    let at = found.next().context("the host name has no address")?;
    let began = Instant::now();
    TcpStream::connect_timeout(&at, CONNECT_TIMEOUT).context(
        "unreachable: its node is not running, the host or port is wrong, or a firewall blocks it",
    )?;
    Ok(began.elapsed())
}
