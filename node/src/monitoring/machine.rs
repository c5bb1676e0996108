//! All that is wrong with a node that runs, also with its machine: disk, backup and certificate.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, bail};
use cairn_proto::v1::{Fault, GetNodeStatusResponse};

use super::faults;
use crate::config::Config;
use crate::disk::{self, last_runs};
use crate::tls::{ClientCertificates, Tls};

/// A certificate that ends so soon is to be renewed now.
const RENEW_BEFORE: Duration = Duration::from_secs(21 * 86_400);
/// A backup is made every day.
const OLD_BACKUP_DAYS: u64 = 2;

/// What is wrong with the node that gave this answer, for its operator.
pub fn faults(config: &Config, answer: &GetNodeStatusResponse) -> Vec<Fault> {
    let mut faults = faults::all(answer, disk::free(&config.data).ok());
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    let last = last_runs::backup_ms(&config.data).map(Duration::from_millis);
    let age = last.map(|last| now.saturating_sub(last));
    match age.map(|age| age.as_secs() / 86_400) {
        None => faults.push(Fault {
            text: "this node has made no backup yet: set one up, see cairn-node backup --help"
                .to_owned(),
            text_zh: "这个节点还没有做过备份。请设置备份，见 cairn-node backup --help。".to_owned(),
        }),
        Some(days) if days >= OLD_BACKUP_DAYS => faults.push(Fault {
            text: format!(
                "the last backup is {days} days old: look at the log of cairn-node backup"
            ),
            text_zh: format!("上次备份是 {days} 天前。请查看 cairn-node backup 的日志。"),
        }),
        Some(_) => {}
    }
    faults.extend(certificate_fault(config));
    faults
}

/// What is wrong with the certificates in the settings.
pub(super) fn certificate_fault(config: &Config) -> Option<Fault> {
    certificate(config).err().map(|error| Fault {
        text: format!("the certificate: {error:#}"),
        text_zh: format!("TLS 证书有问题，或快到期。请更换：{error:#}"),
    })
}

/// Until when the certificate is valid, and what may keep clients from trusting it: that depends on
/// the roots that they know.
pub fn certificate(config: &Config) -> anyhow::Result<(String, Option<String>)> {
    for (key, listener) in config.restricted_listeners() {
        ClientCertificates::load(key, &listener.certificates)?;
    }
    let Some(files) = config.tls.clone() else {
        let found = "none: connections of clients are not encrypted";
        return Ok((found.to_owned(), None));
    };
    let at = files.certificate.display().to_string();
    let tls = Tls::load(files)?;
    let expires_at = tls.expires_at_s().context("it does not say when it ends")?;
    let warning = tls.check_chain().map_err(anyhow::Error::msg)?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?;
    let left = Duration::from_secs(u64::try_from(expires_at).unwrap_or(0)).saturating_sub(now);
    let days = left.as_secs() / 86_400;
    if left < RENEW_BEFORE {
        bail!("{at} ends in {days} days: renew it; the node takes the new one without a restart");
    }
    Ok((format!("{at} ends in {days} days"), warning))
}
