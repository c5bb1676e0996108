//! `cairn-node check`: runs the checks of the start, and shows what the node would start as.

use crate::config::setup::{self, Setup};
use crate::config::{Config, Flags, Role, initial_card};
use crate::disk::mount;
use crate::monitoring::next_keys;
use crate::peers::address::PeerAddress;
use crate::replica::source::RemoteSource;
use crate::server::preflight;
use crate::{log, tls};

pub(super) fn run(flags: Flags, is_strict: bool) -> anyhow::Result<()> {
    let mut config = Config::load(flags)?;
    config.find_number()?;
    let warnings = if is_strict {
        preflight::require(&config)?
    } else {
        preflight::require_settings(&config)?
    };
    let of_keys = Vec::from_iter(next_keys::warning(&config).map(|(_, text)| text));
    for warning in [warnings, config.warnings(), of_keys].concat() {
        log::print_warning(&warning);
    }
    let mut verdict = setup::FITS;
    let (chain, role) = match &config.role {
        Role::Member(_) => {
            let setup = Setup::load(&config)?;
            verdict = setup.verdict();
            (setup.chain.clone(), member_lines(&config, &setup))
        }
        Role::Replica(follow) => {
            let sources = RemoteSource::all(follow)?.into_iter();
            let lines = sources.map(|source| format!("follows    {}", source.address));
            let role = (
                vec!["replica    without a vote".to_owned()],
                lines.collect(),
            );
            (setup::chain(&config)?.into(), role)
        }
    };
    if let Some(files) = config.tls.clone() {
        // Only a warning: clients may trust more roots than this machine.
        match tls::Tls::load(files)?.check_chain(&rustls_native_certs::load_native_certs().certs) {
            Ok(None) => {}
            Ok(Some(warning)) => log::print_warning(&format!("tls: {warning}")),
            Err(error) => log::print_warning(&format!("tls: {error}")),
        }
    }
    let (identity, others) = role;
    log::print(format_args!("chain      {}", chain.id));
    log::print(format_args!("ledger     {}", chain.genesis.name));
    identity.iter().for_each(log::print);
    log::print(format_args!("data       {}", config.data.display()));
    log::print(format_args!("memory     {} MiB", config.memory.mib()));
    others.iter().for_each(log::print);
    log::print(format_args!("grpc       {}", config.grpc));
    if let Some(offices) = config.offices {
        log::print(format_args!("offices    {offices}"));
    }
    log::print(format_args!("admin      {}", config.admin.display()));
    for (key, listener) in config.restricted_listeners() {
        log::print(format_args!("{key}   {}", listener.listen));
    }
    if let Some(metrics) = config.metrics {
        log::print(format_args!("metrics    {metrics}"));
    }
    log::print(verdict);
    Ok(())
}

/// What `check` prints of a member itself, and of its peers.
fn member_lines(config: &Config, setup: &Setup) -> (Vec<String>, Vec<String>) {
    let (raft_id, listen) = (setup.settings.raft_id, &setup.settings.listen);
    let mut peers = vec![format!("peers      {listen} (listens)")];
    for (raft_id, address) in &setup.settings.peers {
        let member = setup.member(*raft_id);
        peers.push(format!("           {address} ({raft_id}, {member})"));
    }
    let mut own = vec![format!("member     {raft_id} ({})", setup.member(raft_id))];
    own.extend(card_lines(config, setup));
    (own, peers)
}

/// What the members list for this node besides its two keys, and whether its card was compared with that.
fn card_lines(config: &Config, setup: &Setup) -> Vec<String> {
    let members = setup.epochs.newest();
    let Some(own) = setup.epochs.member(setup.settings.raft_id) else {
        return Vec::new();
    };
    let listen = &setup.settings.listen;
    let address = PeerAddress::certified(own);
    if let Some(address) = address.as_ref().filter(|it| it.port() != listen.port()) {
        log::print_warning(&format!(
            "listen: the members dial this node at {address}, but it listens on {listen}. Unless a router forwards \
             that port, correct the setting, or the address on the ledger"
        ));
    }
    let role = own.role().as_str_name().trim_start_matches("ROLE_");
    let address = address.map_or("without an address".to_owned(), |it| format!("at {it}"));
    let mut lines = vec![format!("listed as  {}, {address}", role.to_lowercase())];
    if let Some(card) = initial_card::to_compare(config, setup) {
        lines.push(format!("card       {} matches the genesis", card.display()));
    } else if members.epoch == 0 && mount::is_unused(&setup.data) {
        let rest = "card       not compared, so the office has to do that: cairn genesis show genesis.bin --card member.card";
        lines.push(rest.to_owned());
    }
    lines
}
