//! Connections to nodes, with failover.
//!
//! If a node does not answer, the next one is asked, with growing pauses, until the timeout. An
//! error that every node would return, or that no later try can avoid, ends the call. A node named
//! with `https://` is only contacted over TLS. Whether an answer is true is checked in `session`.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity};
use tonic::{Code, Status, Streaming};
use tonic_types::StatusExt as _;

use crate::attempts::{AttemptLog, error_message};
use crate::cause::Cause;
use crate::failure::Failure;
use crate::settings::{Settings, Tls};
use crate::system;

/// Timeout for a connection; after it, the next node is tried.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout for an answer if there are several nodes; after it, the next one is tried.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
/// Idle timeout of a stream. Longer than the 10 s that a node waits for an entry.
const STREAM_IDLE_TIMEOUT: Duration = Duration::from_secs(15);
/// HTTP/2 flow-control window, in bytes.
const WINDOW: u32 = 8 << 20;
/// The first pause before a retry.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
/// The longest pause between retries.
const MAX_PAUSE: Duration = Duration::from_secs(1);
/// People who have waited so long for a call are told what it waits for.
const NOTIFY_AFTER: Duration = Duration::from_secs(5);

/// Shows people what a call waits for.
static ON_WAITING: OnceLock<fn(&str)> = OnceLock::new();

/// From now on, `show` gets a sentence if a call has to be tried again for seconds, once for each session.
/// Only the first call of this function has an effect.
pub fn show_waiting(show: fn(&str)) {
    let _ = ON_WAITING.set(show);
}

/// The nodes that can be asked, and the one in use.
#[derive(Debug)]
pub struct Nodes {
    all: Vec<(String, Channel)>,
    asked: AtomicUsize,
    timeout: Duration,
    /// Whether people were notified that a call takes long.
    notified: AtomicBool,
}

impl Nodes {
    /// Creates channels to the nodes in the settings. They connect when first used.
    pub fn new(settings: &Settings) -> Result<Nodes, Failure> {
        let Tls {
            authority,
            identity,
        } = &settings.tls;
        let authority = authority.as_deref().map(read_authority).transpose()?;
        let identity = identity.as_ref().map(read_identity).transpose()?;
        let all = settings.nodes.iter().map(|named| {
            let url = url_of(named)?;
            let endpoint = Endpoint::from_shared(url.clone()).map_err(|_| no_address(named))?;
            let endpoint = match url.starts_with("https://") {
                true => over_tls(endpoint, named, authority.clone(), identity.clone())?,
                false if authority.is_some() => return Err(tls_required(named)),
                false => endpoint,
            };
            let channel = endpoint
                .connect_timeout(CONNECT_TIMEOUT)
                .initial_stream_window_size(WINDOW)
                .initial_connection_window_size(WINDOW)
                .tcp_nodelay(true)
                .connect_lazy();
            Ok((url, channel))
        });
        let all: Vec<_> = all.collect::<Result<_, Failure>>()?;
        if all.is_empty() {
            let nothing = Failure::Usage("no node is named".to_owned());
            return Err(nothing.because(Cause::NoNode));
        }
        Ok(Nodes {
            all,
            asked: AtomicUsize::new(0),
            timeout: settings.timeout,
            notified: AtomicBool::new(false),
        })
    }

    /// The node in use: its URL and its channel.
    #[doc(alias = "current")]
    pub fn asked(&self) -> &(String, Channel) {
        &self.all[self.in_use()]
    }

    /// The overall timeout of a call.
    pub fn timeout(&self) -> Duration {
        self.timeout
    }

    /// The number of the node in use.
    pub fn in_use(&self) -> usize {
        self.asked.load(Ordering::Relaxed) % self.all.len()
    }

    /// The numbers of all other nodes.
    pub fn others(&self) -> impl Iterator<Item = usize> + use<> {
        let (asked, nodes) = (self.in_use(), self.all.len());
        (1..nodes).map(move |step| (asked + step) % nodes)
    }

    /// Switches to one of these nodes.
    pub fn switch_to(&self, node: usize) {
        self.asked.store(node, Ordering::Relaxed);
    }

    /// Calls a node, and the next ones if it does not answer, until the timeout.
    pub async fn retry<T, F>(
        &self,
        what: &str,
        mut call: impl FnMut(Channel) -> F,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let mut backoff = Patience::new(self.timeout);
        loop {
            let (url, channel) = self.asked();
            let answer = timeout(self.answer_timeout(&backoff), call(channel.clone()));
            let status = match answer.await {
                Ok(Ok(answer)) => return Ok(answer),
                Ok(Err(status)) if !is_retryable(&status) => {
                    return Err(Failure::from(status).during(what));
                }
                Ok(Err(status)) => status,
                Err(_) => Status::deadline_exceeded("no answer in time"),
            };
            self.pass_over(what, url, &status, &mut backoff).await?;
        }
    }

    fn answer_timeout(&self, backoff: &Patience) -> Duration {
        match self.all.len() {
            1 => backoff.left(),
            // Each of them gets a turn.
            nodes => {
                let share = self.timeout / u32::try_from(nodes).unwrap_or(u32::MAX);
                backoff.left().min(ANSWER_TIMEOUT).min(share)
            }
        }
    }

    /// Switches to the next node, after a pause. Fails after the timeout, or at once if no node can be
    /// reached with these settings.
    #[doc(alias = "failover")]
    pub async fn pass_over(
        &self,
        what: &str,
        node: &str,
        status: &Status,
        backoff: &mut Patience,
    ) -> Result<(), Failure> {
        backoff.attempts.note(node, status);
        let waited = backoff.failed.get_or_insert_with(Instant::now).elapsed();
        let attempts = &backoff.attempts;
        if let Some(cause) = attempts.permanent_cause(self.all.len()) {
            return Err(Failure::Failed(format!("{what}: {attempts}")).because(cause));
        }
        if let Some(show) = ON_WAITING.get()
            && let Some(text) = waiting_message(what, waited, backoff.left(), attempts)
            && !self.notified.swap(true, Ordering::Relaxed)
        {
            show(&text);
        }
        self.asked.fetch_add(1, Ordering::Relaxed);
        if backoff.pause().await {
            return Ok(());
        }
        let (attempts, seconds) = (&backoff.attempts, self.timeout.as_secs_f32());
        Err(Failure::Unknown(format!(
            "{what}: no result within {seconds} s; {attempts}"
        )))
    }
}

/// What to tell people who have `waited` for a call that is tried for as long as `left`. `None`: nothing yet.
fn waiting_message(
    what: &str,
    waited: Duration,
    left: Duration,
    attempts: &AttemptLog,
) -> Option<String> {
    let left = left.as_secs();
    let text = || format!("{what}: no result yet, still trying for {left} s; {attempts}");
    (waited >= NOTIFY_AFTER).then(text)
}

/// Reads the CA certificate. Without this check, a file without one would trust nobody.
fn read_authority(pem: &[u8]) -> Result<Certificate, Failure> {
    match has_certificate(pem) {
        true => Ok(Certificate::from_pem(pem)),
        false => Err(not_pem("CA certificate").because(Cause::NoAuthority)),
    }
}

/// Reads the client certificate and its key. Without this check, a file in another format would
/// seem to be a fault of the connection.
fn read_identity((certificate, key): &(Vec<u8>, Vec<u8>)) -> Result<Identity, Failure> {
    if !has_certificate(certificate) {
        return Err(not_pem("client certificate").because(Cause::NoClientCertificate));
    }
    if PrivateKeyDer::from_pem_slice(key).is_err() {
        let message = "the file with the key of the client certificate contains no private key in \
                       PEM format, or it is encrypted";
        return Err(Failure::Failed(message.to_owned()).because(Cause::NoClientKey));
    }
    Ok(Identity::from_pem(certificate, key))
}

fn has_certificate(pem: &[u8]) -> bool {
    matches!(CertificateDer::pem_slice_iter(pem).next(), Some(Ok(_)))
}

fn not_pem(what: &str) -> Failure {
    Failure::Failed(format!(
        "the file with the {what} contains no certificate in PEM format, which begins with \
         -----BEGIN CERTIFICATE-----"
    ))
}

/// Configures TLS: trusts `authority`, or the system's CAs if there is none.
fn over_tls(
    endpoint: Endpoint,
    named: &str,
    authority: Option<Certificate>,
    identity: Option<Identity>,
) -> Result<Endpoint, Failure> {
    let tls = ClientTlsConfig::new();
    let tls = match identity {
        Some(identity) => tls.identity(identity),
        None => tls,
    };
    let tls = match authority {
        Some(authority) => tls.ca_certificate(authority),
        None => tls.with_native_roots(),
    };
    endpoint.tls_config(tls).map_err(|error| {
        let error = error_message(&Status::from_error(error.into()));
        Failure::Failed(format!("{named}: TLS cannot be set up: {error}"))
            .because(Cause::NoAuthority)
    })
}

fn tls_required(named: &str) -> Failure {
    let address = named.rsplit("://").next().unwrap_or(named);
    Failure::Usage(format!(
        "a CA certificate is for TLS, but the address {named} is without TLS; write \
         https://{address}, or name no CA certificate"
    ))
}

/// Converts the address of a node to a URL: `HOST:PORT`, `http://HOST:PORT`, `https://HOST[:PORT]`,
/// or `unix:PATH` for the operator's socket.
fn url_of(named: &str) -> Result<String, Failure> {
    if named
        .strip_prefix("unix:")
        .is_some_and(|path| !path.is_empty())
    {
        if !cairn_platform::HAS_SOCKETS {
            return Err(Failure::Usage(format!(
                "{named} is a socket of Linux, which only programs on the node's own machine can use; \
                 write HOST:PORT, such as notary.example:7401"
            )));
        }
        return Ok(named.to_owned());
    }
    let (scheme, address) = named.split_once("://").unwrap_or(("http", named));
    let scheme = scheme.to_lowercase();
    let url = format!("{scheme}://{}", address.trim_end_matches('/'));
    let uri: tonic::codegen::http::Uri = url.parse().map_err(|_| no_address(named))?;
    match (scheme.as_str(), uri.port(), uri.host()) {
        ("http", Some(_), _) | ("https", _, Some(_)) => Ok(url),
        _ => Err(no_address(named)),
    }
}

fn no_address(named: &str) -> Failure {
    Failure::Usage(format!(
        "{named} is not a valid address of a node; write HOST:PORT, such as 127.0.0.1:7401, or \
         https://HOST:PORT"
    ))
}

/// Limits how long and how often a call is retried.
#[derive(Debug)]
#[doc(alias("Backoff", "RetryPolicy"))]
pub struct Patience {
    /// When retrying ends.
    pub deadline: Instant,
    /// When the first attempt had failed.
    failed: Option<Instant>,
    pause: Duration,
    attempts: AttemptLog,
}

impl Patience {
    /// Starts the timeout now.
    pub fn new(timeout: Duration) -> Patience {
        Patience {
            deadline: Instant::now() + timeout,
            failed: None,
            pause: FIRST_PAUSE,
            attempts: AttemptLog::default(),
        }
    }

    /// Waits before the next attempt, longer each time. The pause is random, so that many clients
    /// do not retry at once. Returns false after the timeout.
    pub async fn pause(&mut self) -> bool {
        if Instant::now() + self.pause >= self.deadline {
            return false;
        }
        let [part] = system::random();
        sleep(self.pause / 2 + self.pause * u32::from(part) / 512).await;
        self.pause = (self.pause * 2).min(MAX_PAUSE);
        true
    }

    /// The time that is left.
    pub fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}

/// Reads the next message of a server stream, with the idle timeout.
pub async fn next_message<T>(stream: &mut Streaming<T>) -> Result<Option<T>, Status> {
    let message = timeout(STREAM_IDLE_TIMEOUT, stream.message()).await;
    message.unwrap_or_else(|_| Err(Status::deadline_exceeded("no answer in time")))
}

/// Whether a retry, at this node or another one, may succeed.
pub fn is_retryable(status: &Status) -> bool {
    match status.code() {
        Code::Unavailable | Code::Cancelled | Code::Aborted | Code::DeadlineExceeded => true,
        Code::ResourceExhausted => status.get_details_retry_info().is_some(),
        // Broken connections are reported with these codes.
        Code::Unknown | Code::Internal => std::error::Error::source(status).is_some(),
        _ => false,
    }
}

/// Whether a retry, at this node or another one, may succeed.
#[deprecated(note = "use `is_retryable`")]
pub fn passes(status: &Status) -> bool {
    is_retryable(status)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn nodes_are_named_as_people_name_hosts() {
        for (named, url) in [
            ("127.0.0.1:7401", "http://127.0.0.1:7401"),
            ("notary.example:7401", "http://notary.example:7401"),
            ("[::1]:7401", "http://[::1]:7401"),
            ("HTTP://a:1/", "http://a:1"),
            ("https://a:1", "https://a:1"),
            ("unix:/run/cairn/admin.sock", "unix:/run/cairn/admin.sock"),
            ("HTTPS://notary.example", "https://notary.example"),
        ] {
            assert_eq!(url_of(named).unwrap(), url);
        }
        for named in [
            "",
            "notary.example",
            "7401",
            "http://",
            "https://",
            "ftp://a:1",
            "unix:",
            "a b:1",
        ] {
            let error = url_of(named).unwrap_err().to_string();
            assert!(error.contains("write HOST:PORT"), "{error}");
        }
    }

    #[test]
    fn a_long_wait_is_explained() {
        let mut attempts = AttemptLog::default();
        attempts.note("http://a:1", &Status::unavailable("too few members"));
        let left = Duration::from_secs(55);
        assert_eq!(
            waiting_message("asking", Duration::ZERO, left, &attempts),
            None
        );
        assert_eq!(
            waiting_message("asking", NOTIFY_AFTER, left, &attempts).unwrap(),
            "asking: no result yet, still trying for 55 s; http://a:1: too few members"
        );
    }

    #[test]
    fn only_what_may_pass_is_tried_again() {
        assert!(is_retryable(&Status::unavailable("down")));
        assert!(!is_retryable(&Status::invalid_argument("bad")));
        assert!(!is_retryable(&Status::resource_exhausted("too large")));
        assert!(!is_retryable(&Status::internal("broken")));
    }
}
