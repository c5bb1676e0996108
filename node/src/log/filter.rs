//! Log filters, as in the setting `log` and in `cairn-node log-levels`.
//!
//! A log target is the path of a module, and operators write such paths into their settings. So a
//! directive for a module that has moved since a release also applies to its new path.

use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::LevelFilter;

/// Modules that log and have moved: the crate, the path in a release, and the path now. A module that
/// was split has a row for each part.
#[rustfmt::skip]
const MOVED: &[(&str, &str, &str)] = &[
    ("cairn_consensus", "applier", "apply::applier"),
    ("cairn_consensus", "claims", "peers::message_checks"),
    ("cairn_consensus", "cosign::collect", "cosign::verify"),
    ("cairn_consensus", "gossip", "cosign::gossip"),
    ("cairn_consensus", "hand_over", "leadership::leadership_transfer"),
    ("cairn_consensus", "inbound", "core::inbound"),
    ("cairn_consensus", "installer", "apply::installer"),
    ("cairn_consensus", "installer", "snapshot::verify"),
    ("cairn_consensus", "links", "peers::links"),
    ("cairn_consensus", "log", "raft::log"),
    ("cairn_consensus", "log_hashes", "raft::log_hashes"),
    ("cairn_consensus", "lost_leader", "leadership::lost_leader"),
    ("cairn_consensus", "membership", "raft::membership"),
    ("cairn_consensus", "message_checks", "peers::message_checks"),
    ("cairn_consensus", "purge", "raft::purge"),
    ("cairn_consensus", "quorum_monitor", "core::quorum_monitor"),
    ("cairn_consensus", "raft", "raft::handle"),
    ("cairn_consensus", "raft_network::send", "raft::snapshot_transfer::send"),
    ("cairn_consensus", "receiver", "raft::snapshot_transfer::receive"),
    ("cairn_consensus", "relay", "leadership::relay"),
    ("cairn_consensus", "rollback", "recovery::rollback"),
    ("cairn_consensus", "sequencer", "ordering::sequencer"),
    ("cairn_consensus", "submit", "ordering::submit"),
    ("cairn_consensus", "unfit_leader", "leadership::step_down"),
    ("cairn_node", "backup", "commands::backup"),
    ("cairn_node", "backup", "disk::backup_lock"),
    ("cairn_node", "data", "disk::data_folder"),
    ("cairn_node", "full_disk", "disk::full_disk"),
    ("cairn_node", "grpc", "api"),
    ("cairn_node", "grpc::admin", "api::services::admin"),
    ("cairn_node", "grpc::errors", "api::errors"),
    ("cairn_node", "grpc::ledger", "api::audit_log"),
    ("cairn_node", "grpc::listener", "api::listener"),
    ("cairn_node", "grpc::tiles", "api::http::tiles"),
    ("cairn_node", "metrics", "monitoring::metrics"),
    ("cairn_node", "process", "server::process"),
    ("cairn_node", "publisher", "transparency::publisher"),
    ("cairn_node", "reload", "server::reload"),
    ("cairn_node", "supervisor", "server::systemd"),
    ("cairn_node", "witness", "transparency::witness"),
    ("cairn_storage", "database_versions", "rocks::database_versions"),
    ("cairn_storage", "generations", "rocks::database_versions"),
    ("cairn_storage", "latch", "rocks::latch"),
    ("cairn_storage", "log_gaps", "rocks::wal_gaps"),
    ("cairn_storage", "tail_marker", "rocks::tail_marker"),
];

/// Parses a filter. Rejects typing errors that the library would accept.
pub fn parse(text: &str) -> Result<EnvFilter, String> {
    // The library treats a word that is not a level as a module name, and then logs nothing else.
    let is_level =
        |directive: &str| !directive.is_empty() && directive.parse::<LevelFilter>().is_ok();
    let mut directives = text.split(',').map(str::trim);
    if let Some(directive) =
        directives.find(|directive| !directive.contains('=') && !is_level(directive))
    {
        return Err(format!(
            "\"{directive}\" is not a log level: use error, warn, info, debug, trace or off, or MODULE=LEVEL"
        ));
    }
    // It also accepts impossible module names, such as everything before the first "=" if the comma is
    // full-width.
    let is_invalid = |c: char| !c.is_ascii_graphic() || ";.".contains(c);
    let mut modules = text
        .split(',')
        .filter_map(|directive| directive.trim().split(['=', '[']).next());
    if let Some(module) = modules.find(|module| module.contains(is_invalid)) {
        return Err(format!(
            "\"{module}\" is not a module name: separate levels by \",\", such as info,openraft=error"
        ));
    }
    // The library does not accept spaces after commas.
    let directives: Vec<&str> = text.split(',').map(str::trim).collect();
    let levels = EnvFilter::try_new(with_moved_modules(&directives).join(","));
    levels.map_err(|error| {
        format!("\"{text}\" is not a list of levels, such as info,openraft=error: {error}")
    })
}

/// The directives, and copies of them for the new paths of the modules that they matched in a release.
fn with_moved_modules(directives: &[&str]) -> Vec<String> {
    let mut targeted: Vec<(&str, &str)> = directives
        .iter()
        .filter_map(|directive| Some(directive.split_at(directive.find(['=', '['])?)))
        .collect();
    // Of two directives for one target the later one wins. That must be the more specific one, and
    // what the operator wrote rather than a copy.
    targeted.sort_by_key(|(target, _)| target.len());
    let mut all = Vec::new();
    for (target, rest) in targeted {
        for (krate, old, new) in MOVED {
            let (old, new) = (format!("{krate}::{old}"), format!("{krate}::{new}"));
            // Like the library, which matches any prefix.
            if old.starts_with(target) && !new.starts_with(target) {
                all.push(format!("{new}{rest}"));
            }
        }
    }
    all.extend(directives.iter().map(|directive| (*directive).to_owned()));
    all
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::log::testing::CapturedLog;

    /// The messages that pass a filter.
    fn logged(filter: &str) -> Vec<String> {
        let log = CapturedLog::default();
        let subscriber = tracing_subscriber::fmt()
            .with_writer(log.clone())
            .with_ansi(false)
            .with_env_filter(parse(filter).unwrap())
            .finish();
        tracing::subscriber::with_default(subscriber, || {
            tracing::debug!(target: "cairn_node::api::listener", "listener");
            tracing::debug!(target: "cairn_node::api::services::admin", "admin");
            tracing::debug!(target: "cairn_node::peers", "peers");
            tracing::debug!(target: "cairn_consensus::leadership::leadership_transfer", "transfer");
            tracing::debug!(target: "cairn_consensus::leadership::step_down", "step_down");
            tracing::debug!(target: "cairn_consensus::raft::snapshot_transfer::send", "send");
        });
        let message = |line: &str| line.rsplit(' ').next().unwrap().to_owned();
        log.text().lines().map(message).collect()
    }

    #[test]
    fn a_filter_for_a_release_selects_the_same_lines() {
        for (filter, expected) in [
            ("info", ""),
            ("info,cairn_node=debug", "listener admin peers"),
            ("info,cairn_node::peers=debug", "peers"),
            ("info,cairn_node::grpc=debug", "listener admin"),
            ("info,cairn_node::grpc::admin=debug", "admin"),
            ("cairn_node=debug,cairn_node::grpc=off", "peers"),
            (
                "cairn_node::grpc::admin=off,cairn_node::grpc=debug",
                "listener",
            ),
            (
                "cairn_node::api::listener=off,cairn_node::grpc=debug",
                "admin",
            ),
            ("info,cairn_consensus::hand_over=debug", "transfer"),
            ("info,cairn_consensus::raft_network=debug", "send"),
        ] {
            assert_eq!(logged(filter).join(" "), expected, "{filter}");
        }
    }

    #[test]
    fn a_filter_without_moved_modules_is_unchanged() {
        let directives = ["info", "openraft=error", "cairn_node=debug", "[call]=debug"];
        assert_eq!(with_moved_modules(&directives), directives);
    }

    #[test]
    fn the_new_path_of_each_moved_module_exists() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
        for (krate, _, new) in MOVED {
            let folder = root.join(krate.strip_prefix("cairn_").unwrap());
            let module = folder.join("src").join(new.replace("::", "/"));
            assert!(
                module.with_extension("rs").is_file() || module.join("mod.rs").is_file(),
                "{krate}::{new} does not exist: correct its row in MOVED"
            );
        }
    }

    #[test]
    fn a_typing_error_silences_nothing() {
        for good in [
            "info",
            "info,openraft=error",
            "warn, cairn_node::peers=debug",
            "info,[call{id=7}]=debug",
            "off",
        ] {
            assert!(parse(good).is_ok(), "{good}");
        }
        for bad in [
            "inf",
            "info,openraft",
            "",
            "info,openraft=loud",
            "info，openraft=error",
            "info;openraft=error",
            "info openraft=error",
        ] {
            assert!(parse(bad).is_err(), "{bad}");
        }
    }
}
