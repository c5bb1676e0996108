//! Flags that every command accepts: which nodes to ask, which ledger to trust, how to print.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use cairn_client::failed_nodes::FailedNodes;
use cairn_client::file::text_file;
use cairn_client::ids::parse_hash;
use cairn_client::session::SentEntries;
use cairn_client::session::read_genesis;
use cairn_client::settings::{MAX_TIMEOUT, Settings, Tls};
use cairn_client::text;
use cairn_ledger::hash::Hash;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, ValueEnum};

use crate::exit::Failure;
use crate::profile::Defaults;

/// Address of the first node of a local testnet.
pub const DEFAULT_NODE: &str = "127.0.0.1:7401";

/// Flags that can stand before or after a subcommand.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Global options")]
pub struct Global {
    /// Address of a node. For failover, repeat the flag or separate addresses with commas. The CLI uses the
    /// first node that responds and is up to date. HOST:PORT uses TLS, except on a loopback address. For a
    /// node without TLS, write http://HOST:PORT
    #[arg(
        long = "node",
        global = true,
        value_name = "HOST:PORT",
        env = "CAIRN_NODE",
        value_delimiter = ',',
        default_value = DEFAULT_NODE
    )]
    pub nodes: Vec<String>,
    /// Whether the user has named a node or a replica, also if it is the default one.
    #[arg(skip)]
    pub has_nodes: bool,
    /// Address of a read replica, which the CLI queries before the nodes. The CLI never sends entry bodies or
    /// inbox requests to a replica. Repeat the flag, or separate addresses with commas
    #[arg(
        long = "replica",
        global = true,
        value_name = "HOST:PORT",
        env = "CAIRN_REPLICA",
        value_delimiter = ','
    )]
    pub replicas: Vec<String>,
    /// CA certificate (PEM) for verifying the TLS certificates of nodes (default: the system's CAs)
    #[arg(long, global = true, value_name = "FILE", env = "CAIRN_CA")]
    pub ca: Option<PathBuf>,
    /// TLS client certificate (PEM), for mutual TLS with a node's auditor listener
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "CAIRN_CLIENT_CERTIFICATE",
        requires = "client_key"
    )]
    pub client_certificate: Option<PathBuf>,
    /// Private key (PEM) of the TLS client certificate
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "CAIRN_CLIENT_KEY",
        requires = "client_certificate"
    )]
    pub client_key: Option<PathBuf>,
    /// Chain id of the ledger that you trust. The chain id is the hash of the genesis (64 hex digits)
    #[arg(long, global = true, value_name = "HEX", env = "CAIRN_CHAIN_ID")]
    pub chain_id: Option<String>,
    /// Genesis file of the ledger that you trust, instead of --chain-id
    #[arg(long, global = true, value_name = "FILE", env = "CAIRN_GENESIS")]
    pub genesis: Option<PathBuf>,
    /// TOML file with default values for flags, such as genesis = "genesis.bin"
    #[arg(long, global = true, value_name = "FILE", env = "CAIRN_PROFILE")]
    pub profile: Option<PathBuf>,
    /// What the command took from the profile.
    #[arg(skip)]
    pub defaults: Defaults,
    /// The global flags that the user typed on the command line, such as `max-age`.
    #[arg(skip)]
    typed: BTreeSet<String>,
    /// Fail if there is no response within this time
    #[arg(
        long,
        global = true,
        value_name = "SECONDS",
        default_value = "60",
        value_parser = timeout
    )]
    pub timeout: Duration,
    /// Fail if a response about the current state is older than this. Pass "any" to accept a response of any
    /// age. The members renew the certificate every 3 seconds
    #[arg(
        long,
        global = true,
        value_name = "SECONDS",
        env = "CAIRN_MAX_AGE",
        default_value = "30",
        value_parser = MaxAge::parse
    )]
    pub max_age: MaxAge,
    /// Read registers and documents from one node's state, without confirming that the state is the newest.
    /// A local read works without a quorum, but can miss recent writes. A --max-age above 30 implies --local
    #[arg(long, global = true)]
    pub local: bool,
    /// Whether the command works with a certificate of any age.
    #[arg(skip)]
    pub accepts_any_age: bool,
    /// Shared by all sessions of the command, so that it warns of each node once.
    #[arg(skip)]
    pub failed_nodes: FailedNodes,
    /// The entries that the command has sent.
    #[arg(skip)]
    pub sent_entries: Arc<SentEntries>,
    /// Tells the user what a slow call waits for.
    #[arg(skip)]
    pub show_waiting: Option<fn(&str)>,
    /// Output format
    #[arg(short, long, global = true, value_enum, default_value_t = Format::Table)]
    pub output: Format,
    /// Read the passphrase or PIN of the keys from the first line of this file, instead of prompting for it.
    /// An additional line of the form KEYFILE=PASSPHRASE applies to that key only. New keys get that
    /// passphrase, except the keys of a node
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "CAIRN_PASSPHRASE_FILE",
        hide_env_values = true
    )]
    pub passphrase_file: Option<PathBuf>,
    /// If a list is refused, print all bad lines instead of only the first few
    #[arg(long, global = true)]
    pub all_bad_lines: bool,
    /// Do not show progress on stderr
    #[arg(short, long, global = true)]
    pub quiet: bool,
}

/// Output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// A human-readable table.
    Table,
    /// JSON, one line per result.
    Json,
}

/// The value of `--max-age`. `None` accepts any age.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MaxAge(pub Option<Duration>);

impl MaxAge {
    /// Parses a number of seconds, or `any`.
    pub fn parse(text: &str) -> Result<MaxAge, String> {
        if text == "any" {
            return Ok(MaxAge(None));
        }
        let max_age = seconds(text).map_err(|error| format!("{error}, or \"any\""))?;
        Ok(MaxAge(Some(max_age)))
    }
}

/// Commands compute deadlines of their own from the timeout, so it needs the same limit as in a session.
fn timeout(text: &str) -> Result<Duration, String> {
    Ok(seconds(text)?.min(MAX_TIMEOUT))
}

pub fn seconds(text: &str) -> Result<Duration, String> {
    match text.parse::<u64>() {
        Ok(seconds) if seconds > 0 => Ok(Duration::from_secs(seconds)),
        _ => Err("must be a whole number of seconds, at least 1".to_owned()),
    }
}

impl Global {
    /// Remembers which flags came from the command line, and not from the profile or the environment.
    pub fn set_sources(&mut self, matches: &ArgMatches, defaults: Defaults) {
        let ids = matches.ids().map(|id| id.as_str());
        let given = ids.filter(|id| matches.value_source(id) == Some(ValueSource::CommandLine));
        let flags = given.map(|id| id.replace('_', "-"));
        self.typed = flags.filter(|flag| !defaults.has(flag)).collect();
        self.defaults = defaults;
    }

    /// Whether the user typed this global flag for this command. A value from the profile or the environment is meant
    /// for all commands, so it may not fit this one.
    pub fn is_typed(&self, flag: &str) -> bool {
        self.typed.contains(flag)
    }

    /// The limit of a typed `--max-age`. It applies even where a stale response is otherwise enough.
    pub fn typed_max_age(&self) -> Option<Duration> {
        self.max_age.0.filter(|_| self.is_typed("max-age"))
    }

    /// Separates nodes that were typed with full-width commas or with blanks after the commas.
    pub fn split_nodes(&mut self) {
        let node = |named: &str| Ok(named.to_owned());
        for addresses in [&mut self.nodes, &mut self.replicas] {
            let lists = addresses.iter().map(|named| text::list(named, node));
            *addresses = lists.flatten().flatten().collect();
            // A comma at the end names no further node. A flag without any address stays an error.
            if addresses.iter().any(|address| !address.is_empty()) {
                addresses.retain(|address| !address.is_empty());
            }
        }
    }

    /// The settings of a session.
    pub fn settings(&self) -> Result<Settings, Failure> {
        let pin = pinned_chain_id(self)?;
        let authority = self.ca.as_deref().map(|path| read("ca", path));
        let identity = match (&self.client_certificate, &self.client_key) {
            (Some(certificate), Some(key)) => Some((
                read("client-certificate", certificate)?,
                read("client-key", key)?,
            )),
            _ => None,
        };
        let tls = Tls {
            authority: authority.transpose()?,
            identity,
        };
        let settings = Settings {
            nodes: self.nodes.clone(),
            tls,
            pin,
            timeout: self.timeout,
            local: self.local,
            max_age: self.max_age.0.filter(|_| !self.accepts_any_age),
            failed_nodes: self.failed_nodes.clone(),
            show_waiting: self.show_waiting,
            outbox: Some(self.sent_entries.clone()),
        };
        Ok(settings.with_replicas(&self.replicas))
    }
}

/// Reads the file that a flag names.
fn read(flag: &str, path: &Path) -> Result<Vec<u8>, Failure> {
    text_file::read_pem(path).map_err(|error| Failure::failed(format!("--{flag}: {error}")))
}

/// The chain id that the user pinned with --chain-id or --genesis.
pub fn pinned_chain_id(global: &Global) -> Result<Hash, Failure> {
    let given = global.chain_id.as_deref().map(|text| {
        let hash = parse_hash(text);
        hash.map_err(|what| Failure::usage(format!("--chain-id {what}")))
    });
    let file = global.genesis.as_deref().map(read_genesis);
    let file = file.map(|chain| {
        let id = chain.map(|chain| chain.id);
        id.map_err(|failure| failure.during("--genesis or CAIRN_GENESIS"))
    });
    match (given.transpose()?, file.transpose()?) {
        (Some(given), Some(file)) if given != file => Err(Failure::usage(format!(
            "--chain-id is {given}, but the genesis file has the chain id {file}; use only one of \
             the two"
        ))),
        (Some(id), _) | (None, Some(id)) => Ok(id),
        (None, None) => Err(Failure::usage(
            "which ledger do you trust? Add --chain-id HEX, the chain id that the institutions \
             published, or --genesis FILE (or set CAIRN_CHAIN_ID or CAIRN_GENESIS)",
        )),
    }
}

/// Connects to the user's nodes, for the ledger of a trust file.
pub async fn connect_to(
    global: &Global,
    chain_id: &Hash,
) -> Result<cairn_client::session::Session, Failure> {
    let pinned = Global {
        chain_id: Some(chain_id.to_string()),
        genesis: None,
        ..global.clone()
    };
    cairn_client::session::connect(&pinned.settings()?).await
}

/// The chain id that the user pinned, if any.
pub fn pinned_chain_id_if_any(global: &Global) -> Result<Option<Hash>, Failure> {
    let is_pinned = global.chain_id.is_some() || global.genesis.is_some();
    is_pinned.then(|| pinned_chain_id(global)).transpose()
}
