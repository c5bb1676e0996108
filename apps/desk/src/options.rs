//! What the caller of [`run`](crate::run) chooses.

use std::path::PathBuf;
use std::time::Duration;

use cairn_client::failed_nodes::FailedNodes;

/// Without a request for this time, nobody uses the desk: an open page asks every few seconds, or every
/// minute if it is in the background.
const IDLE_TIMEOUT: Duration = Duration::from_secs(300);

/// How the desk is started.
#[derive(Debug)]
pub struct Options {
    /// The office's folder.
    pub folder: PathBuf,
    /// The ledger to trust, for the first start.
    pub genesis: Option<PathBuf>,
    /// The certificate authority of the nodes, for the first start, or if it has changed.
    pub authority: Option<PathBuf>,
    /// Addresses of nodes, for the first start, or if they have changed.
    pub nodes: Vec<String>,
    /// Addresses of read replicas, if they have changed.
    pub replicas: Vec<String>,
    /// How long it may be unused before it ends.
    pub idle_timeout: Duration,
    /// How long a step waits for the nodes, before its outcome counts as unknown.
    pub timeout: Duration,
    /// How old a certificate may be for steps and verdicts. None accepts any age.
    pub max_age: Option<Duration>,
    /// Where the desk's sessions report nodes whose responses were false. Every page shows these nodes.
    pub failed_nodes: FailedNodes,
    /// Gets a sentence if a call has been retried for some seconds.
    pub show_waiting: Option<fn(&str)>,
}

impl Options {
    /// A desk that works with this folder.
    pub fn new(folder: PathBuf) -> Options {
        Options {
            folder,
            genesis: None,
            authority: None,
            nodes: Vec::new(),
            replicas: Vec::new(),
            idle_timeout: IDLE_TIMEOUT,
            timeout: cairn_client::settings::TIMEOUT,
            max_age: Some(cairn_client::age::MAX_AGE),
            failed_nodes: FailedNodes::default(),
            show_waiting: None,
        }
    }
}
