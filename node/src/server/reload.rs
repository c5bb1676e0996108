//! Applies changed settings to the running node, as far as that is possible without a restart: log
//! levels, witnesses, proxies, auditors, replicas, peers and a replica's sources. The log names what needs a
//! restart.
//!
//! The file is polled every few seconds, like certificates (`tls`). An invalid file is ignored. So is one
//! that changes between two reads: it is being written, and the partial content may be valid by chance.

use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use tokio::sync::watch;

use crate::api::Proxies;
use crate::config::{Config, FollowConfig, RestartSettings, Role, Witness};
use crate::log;
use crate::peers::Peers;
use crate::tls::ClientCertificates;

/// The interval at which the file is polled.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// A change is applied if the file is still the same after this time.
const SETTLE_TIME: Duration = Duration::from_secs(1);

/// The parts of the running node that follow the settings file.
pub struct Reloader {
    /// Addresses of proxies.
    pub proxies: Proxies,
    /// The witnesses that are asked to sign the log.
    pub witnesses: watch::Sender<Vec<Witness>>,
    /// The auditors and the replicas, if they are served, by their keys in the file.
    pub clients: BTreeMap<&'static str, Arc<ClientCertificates>>,
    /// A member's connections to the others.
    pub peers: Option<Arc<Peers>>,
    /// A replica's sources.
    pub sources: Option<watch::Sender<FollowConfig>>,
}

impl Reloader {
    /// Follows the settings file that `config` was read from, for ever.
    pub async fn follow(self, mut config: Config) {
        let started = config.restart_settings();
        self.clients
            .values()
            .for_each(|clients| warn_of_faults(clients));
        let mut last_error = String::new();
        let mut seen = format!("{config:?}");
        let mut pause = POLL_INTERVAL;
        loop {
            tokio::time::sleep(pause).await;
            let found = config.reload();
            let now = match &found {
                Ok(new) => format!("{new:?}"),
                Err(error) => error.to_string(),
            };
            if now != seen {
                seen = now;
                pause = SETTLE_TIME;
                continue;
            }
            pause = POLL_INTERVAL;
            let error = match found {
                Ok(new) => {
                    self.apply(&config, &new, &started);
                    config = new;
                    let read = self.read_certificates(&config);
                    read.err().map(|error| format!("{error:#}"))
                }
                Err(_) => Some(now),
            };
            match error {
                None => last_error.clear(),
                Some(error) if error == last_error => {}
                Some(error) => {
                    let line = one_line(&error);
                    tracing::warn!("{line}; keeping the previous settings");
                    last_error = error;
                }
            }
        }
    }

    /// Reads the clients' certificates again: their files may have changed, too.
    fn read_certificates(&self, config: &Config) -> anyhow::Result<()> {
        for (key, listener) in config.restricted_listeners() {
            if let Some(clients) = self.clients.get(key)
                && clients.reload(&listener.certificates)?
            {
                tracing::info!("{key} reloaded");
                warn_of_faults(clients);
            }
        }
        Ok(())
    }

    /// Applies what differs between two states of the file. The node `started` with these restart-only settings.
    fn apply(&self, old: &Config, new: &Config, started: &RestartSettings) {
        if new.log != old.log {
            match log::set_levels(&new.log) {
                Ok(_) => tracing::info!(levels = new.log, "log levels reloaded"),
                Err(error) => tracing::warn!("log: {error}; keeping the previous levels"),
            }
        }
        if new.proxies != old.proxies {
            let mut proxies = self.proxies.write().unwrap_or_else(PoisonError::into_inner);
            proxies.clone_from(&new.proxies);
            tracing::info!(?proxies, "proxies reloaded");
        }
        if new.witnesses != old.witnesses {
            self.witnesses.send_replace(new.witnesses.clone());
            tracing::info!(witnesses = new.witnesses.len(), "witnesses reloaded");
        }
        match (&old.role, &new.role, &self.peers, &self.sources) {
            (Role::Member(old), Role::Member(new), Some(peers), _) if new.peers != old.peers => {
                peers.set_addresses(new.peers.clone());
                tracing::info!(peers = new.peers.len(), "peers reloaded");
            }
            (Role::Replica(old), Role::Replica(new), _, Some(sources)) if new != old => {
                sources.send_replace(new.clone());
            }
            _ => {}
        }
        match needs_restart(&old.restart_settings(), &new.restart_settings(), started).as_deref() {
            None => {}
            Some([]) => tracing::info!("no changed setting needs a restart any more"),
            Some(keys) => tracing::warn!(
                "settings were changed that apply after a restart of this node: {}",
                keys.join(", ")
            ),
        }
    }
}

fn warn_of_faults(clients: &ClientCertificates) {
    for fault in clients.faults() {
        tracing::warn!("{fault}");
    }
}

/// The changed settings that need a restart, compared with those with which the node `started`. `None`: no
/// restart-only setting changed.
fn needs_restart(
    old: &RestartSettings,
    new: &RestartSettings,
    started: &RestartSettings,
) -> Option<Vec<&'static str>> {
    let changed = new
        .iter()
        .filter(|(key, value)| started.get(*key) != Some(*value));
    (new != old).then(|| changed.map(|(key, _)| *key).collect())
}

/// An error in the file as a line of the log.
fn one_line(error: &str) -> String {
    let lines = error.lines().map(str::trim).filter(|line| !line.is_empty());
    lines.collect::<Vec<_>>().join(": ")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::config::testing;

    #[test]
    fn proxies_and_witnesses_change_while_the_node_runs() {
        let reloader = Reloader {
            proxies: Proxies::default(),
            witnesses: watch::Sender::new(Vec::new()),
            clients: BTreeMap::new(),
            peers: None,
            sources: None,
        };
        let old = testing::config("");
        let new = testing::config(
            "proxies = [\"10.0.0.0/8\"]\nwitnesses = [{ url = \"https://w1\", key = \"\
             example.com/witness+480190f3+BFhmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZm\" }]",
        );
        reloader.apply(&old, &new, &old.restart_settings());
        assert_eq!(*reloader.proxies.read().unwrap(), new.proxies);
        assert_eq!(*reloader.witnesses.borrow(), new.witnesses);
        assert_eq!(
            new.restart_settings(),
            old.restart_settings(),
            "both apply at once"
        );
        let port = testing::config("metrics = \"127.0.0.1:7009\"");
        assert_ne!(port.restart_settings(), old.restart_settings());
    }

    #[test]
    fn a_setting_that_is_taken_back_needs_no_restart() {
        let old = testing::config("").restart_settings();
        let new = testing::config("metrics = \"127.0.0.1:7009\"").restart_settings();
        assert_eq!(needs_restart(&old, &old, &old), None);
        assert_eq!(needs_restart(&old, &new, &old), Some(vec!["metrics"]));
        assert_eq!(needs_restart(&new, &old, &old), Some(Vec::new()));
        assert_eq!(needs_restart(&new, &new, &old), None, "it was said before");
    }
}
