//! All faults of a running node, including those of its machine: disk, backup and certificates.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, anyhow, bail};
use cairn_files::own_file;
use cairn_proto::v1::{Fault, GetNodeStatusResponse};
use tokio_rustls::rustls::pki_types::CertificateDer;

use super::{backups, failure, faults, memory, watchdog};
use crate::cause::Cause;
use crate::config::{Config, Role, TlsFiles};
use crate::disk;
use crate::disk::scrubber::Scrubber;
use crate::tls::{ClientCertificates, Tls};

/// A certificate that expires within this time should be renewed.
const RENEW_BEFORE: Duration = Duration::from_secs(21 * 86_400);
/// The log names all damaged files.
const MAX_NAMED_FILES: usize = 10;

/// What is wrong with the node that gave this answer, for its operator.
pub fn faults(config: &Config, answer: &GetNodeStatusResponse) -> Vec<Fault> {
    let mut faults = faults::all(answer, disk::free(&config.data).ok());
    faults.extend(backups::making(&config.data));
    faults.extend(certificate_faults(config));
    faults
}

/// What this process has found out about its data and its threads. `self_repair` reports damage of the state.
pub fn data_faults(config: &Config, scrubber: &Scrubber) -> Vec<Fault> {
    let damaged = scrubber.findings().damaged.into_iter().filter_map(|path| {
        let at = path.display();
        let cause = failure::of_damaged_file(&path, &config.data);
        let fault = cause.fault(
            format!("文件 {at} 已损坏。请运维人员运行 cairn-node doctor。"),
            format!("the file {at} is damaged"),
        );
        (cause != Cause::StateDamaged).then_some(fault)
    });
    damaged
        .take(MAX_NAMED_FILES)
        .chain(memory::fault(config.memory))
        .chain(watchdog::stall().map(watchdog::Stall::fault))
        .collect()
}

/// The resident memory of this process, in bytes.
pub(super) fn resident_memory() -> Option<u64> {
    let status = own_file::read_to_string(Path::new("/proc/self/status")).ok()?;
    let line = status
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kib: u64 = line.split_whitespace().next()?.parse().ok()?;
    Some(kib << 10)
}

/// What is wrong with the certificates in the settings.
pub(super) fn certificate_faults(config: &Config) -> impl Iterator<Item = Fault> {
    // The machine's roots only decide about warnings, and reading them costs as much as 500 status proofs.
    let errors = certificates(config, &[])
        .into_iter()
        .filter_map(Result::err);
    errors.map(|error| Fault {
        cause: Cause::Certificate.key(),
        text: format!("the TLS certificate: {error:#}"),
        text_zh: format!("TLS 证书有问题，或快到期。请更换：{error:#}"),
    })
}

/// The listeners that serve other machines' clients without TLS, each with the name of its setting. The listeners for
/// auditors and replicas always have TLS.
pub fn clear_text_listeners(config: &Config) -> Vec<(&'static str, SocketAddr)> {
    if config.tls.is_some() {
        return Vec::new();
    }
    let offices = config.offices.map(|address| ("offices", address));
    let listeners = [("grpc", config.grpc)].into_iter().chain(offices);
    listeners
        .filter(|(_, address)| !address.ip().to_canonical().is_loopback())
        .collect()
}

/// The result of checking a certificate, and a warning if clients may not trust it, which depends on
/// their roots.
type Found = anyhow::Result<(String, Option<String>)>;

/// Checks the certificate of each listener against these roots, and that those of its clients can be read.
pub fn certificates(config: &Config, roots: &[CertificateDer<'_>]) -> Vec<Found> {
    let certificate = |files| certificate(files, roots);
    let none = "none for the public and for offices, so their connections are not encrypted";
    let shared = config.tls.clone();
    let mut found = vec![shared.map_or(Ok((none.to_owned(), None)), certificate)];
    for (key, listener) in config.restricted_listeners() {
        let clients = ClientCertificates::load(key, &listener.certificates);
        match clients {
            Ok(clients) => found.extend(
                clients
                    .faults()
                    .into_iter()
                    .map(|fault| Err(anyhow!(fault))),
            ),
            Err(error) => found.push(Err(error)),
        }
        let own = listener.tls.clone().map(certificate);
        found.extend(own.map(|own| own.with_context(|| format!("{key}.tls"))));
    }
    found
}

/// The files of the node's TLS keys that everybody can read. The start accepts them with any mode.
pub fn readable_tls_keys(config: &Config) -> BTreeSet<&Path> {
    let listeners = config.restricted_listeners();
    let own = listeners.filter_map(|(_, listener)| listener.tls.as_ref());
    let identity = match &config.role {
        Role::Member(_) => None,
        Role::Replica(follow) => Some(&follow.identity),
    };
    let all = config.tls.iter().chain(own).chain(identity);
    all.map(|files| files.key.as_path())
        .filter(|key| {
            key.metadata()
                .is_ok_and(|it| it.permissions().mode() & 0o004 != 0)
        })
        .collect()
}

fn certificate(files: TlsFiles, roots: &[CertificateDer<'_>]) -> Found {
    let at = files.certificate.display().to_string();
    let tls = Tls::load(files)?;
    let expires_at = tls.expires_at_s().context("its expiry date is unknown")?;
    let warning = tls.check_chain(roots).map_err(anyhow::Error::msg)?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?;
    let left = Duration::from_secs(u64::try_from(expires_at).unwrap_or(0)).saturating_sub(now);
    let days = left.as_secs() / 86_400;
    if left < RENEW_BEFORE {
        bail!(
            "{at} expires in {days} days: renew it; the node loads the new one without a restart"
        );
    }
    Ok((format!("{at} expires in {days} days"), warning))
}
