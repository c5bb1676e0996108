//! Connections to nodes, with failover.
//!
//! If a node does not respond, the client tries the next node, with backoff, until the timeout expires. After a false
//! response, or an error that a retry cannot fix, the client queries each other node once. `selector` checks whether
//! a response is recent, and `session` checks whether it is true.
//!
//! A connection can go silent without closing. HTTP/2 pings end the calls on such a connection, and after any
//! silence, later calls use new connections.
//!
//! | file | content |
//! |---|---|
//! | `selector` | which node gets a call |
//! | `endpoints`, `hosts` | addresses and TLS certificates; the nodes behind a name with several addresses |
//! | `channel`, `not_grpc` | what every request passes through; responses that did not come from a node |
//! | `members_only` | ensures that replicas receive no bodies and no inbox requests |
//! | `attempts`, `faults` | what went wrong at each node; faults that no retry fixes |

mod attempts;
mod channel;
mod endpoints;
mod faults;
mod hosts;
pub(crate) mod members_only;
pub(crate) mod not_grpc;
pub(crate) mod selector;

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use cairn_proto::status::{code_name, is_temporary};
use futures::StreamExt as _;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use tokio::time::{Instant, sleep, timeout};
use tonic::transport::Endpoint;
use tonic::{Code, Status, Streaming};
use tonic_types::StatusExt as _;

use crate::close::{self, Closer};
use crate::failed_nodes::FailedNodes;
use crate::failure::Failure;
use crate::nodes::attempts::AttemptLog;
use crate::nodes::hosts::Host;
use crate::nodes::members_only::{MEMBERS_ONLY, MemberChannel, Role, is_from_replica};
use crate::nodes::not_grpc::NotGrpc;
use crate::settings::{MAX_TIMEOUT, REPLICA, Settings};
use crate::system;

pub(crate) use attempts::is_silence;
pub use cairn_net::address::implies_tls;
pub use channel::Channel;

/// Connections to each address. The second is opened only if the first has an old answer or none of what was
/// asked for: behind a load balancer, it leads to another node.
const CONNECTIONS: usize = 2;
/// Timeout for the addresses of a name. After it, the name counts as one node.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);
/// Timeout for other nodes that are asked whether they know more.
const OTHER_NODE_TIMEOUT: Duration = Duration::from_secs(3);
/// A node that has run into that timeout is not asked for a second opinion for this long.
const SILENT_MS: u64 = 10_000;
/// Timeout for an answer if there are several nodes; after it, the next one is tried.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
/// Idle timeout of a stream. Longer than the 10 s that a node waits for an entry.
const STREAM_IDLE_TIMEOUT: Duration = Duration::from_secs(15);
/// The first pause before a retry.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
/// The longest pause between retries.
const MAX_PAUSE: Duration = Duration::from_secs(1);
/// People who have waited so long for a call are told what it waits for.
const NOTIFY_AFTER: Duration = Duration::from_secs(5);

/// One connection to one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Link(usize);

impl Link {
    /// Its number, which is less than [`Nodes::links`].
    pub(crate) fn index(self) -> usize {
        self.0
    }
}

/// Why a call whose answer is verified has failed.
#[derive(Debug)]
pub(crate) enum CallError {
    /// The node or its connection returned an error.
    Status(Status),
    /// The answer proves nothing.
    Unproven(Failure),
}

impl From<Status> for CallError {
    fn from(status: Status) -> CallError {
        CallError::Status(status)
    }
}

impl From<Failure> for CallError {
    fn from(failure: Failure) -> CallError {
        CallError::Unproven(failure)
    }
}

/// The nodes that can be asked, and the one in use.
#[derive(Debug)]
pub struct Nodes {
    /// By link: the first connection of each node, then the second of each.
    all: Vec<(String, Channel)>,
    /// By link.
    roles: Vec<Role>,
    /// By node: its URL, and its address if the name has several.
    labels: Vec<String>,
    /// By node: when it last ran into the timeout for other nodes, by this machine's clock.
    silent_at_ms: Vec<AtomicU64>,
    /// The link in use.
    asked: AtomicUsize,
    timeout: Duration,
    /// Whether people were notified that a call takes long.
    notified: AtomicBool,
    show_waiting: Option<fn(&str)>,
    failed_nodes: FailedNodes,
    closer: Closer,
}

impl Nodes {
    /// Creates channels to the nodes in the settings. They connect when first used.
    pub fn new(settings: &Settings) -> Result<Nodes, Failure> {
        Ok(Nodes::of(settings, &endpoints::of(settings)?, &[]))
    }

    /// Like [`Nodes::new`], but a name with several addresses gives several nodes.
    pub(crate) async fn resolve(settings: &Settings) -> Result<Nodes, Failure> {
        let endpoints = endpoints::of(settings)?;
        let within = LOOKUP_TIMEOUT.min(settings.timeout / 4);
        let lookups = endpoints.iter().map(|(url, _)| hosts::behind(url, within));
        Ok(Nodes::of(settings, &endpoints, &join_all(lookups).await))
    }

    /// `hosts` has, by name, the nodes of those names that have several.
    fn of(settings: &Settings, endpoints: &[(String, Endpoint)], hosts: &[Vec<Host>]) -> Nodes {
        // The first node of each name comes first, so that no name delays the others.
        let mut nodes: Vec<(usize, Option<&Host>)> = Vec::new();
        for place in 0..hosts::MAX_HOSTS {
            for name in 0..endpoints.len() {
                let host = hosts.get(name).and_then(|hosts| hosts.get(place));
                if place == 0 || host.is_some() {
                    nodes.push((name, host));
                }
            }
        }
        let closer = Closer::default();
        let links = (0..CONNECTIONS).flat_map(|_| &nodes);
        let connect = |&(name, host): &(usize, Option<&Host>)| {
            let (url, endpoint) = &endpoints[name];
            (url.clone(), Channel::new(endpoint, host, &closer))
        };
        let label = |&(name, host): &(usize, Option<&Host>)| match host {
            Some(host) => format!("{} ({host})", endpoints[name].0),
            None => endpoints[name].0.clone(),
        };
        Nodes {
            all: links.clone().map(connect).collect(),
            roles: links
                .map(|(name, _)| Role::new(settings.nodes[*name].starts_with(REPLICA)))
                .collect(),
            labels: nodes.iter().map(label).collect(),
            silent_at_ms: nodes.iter().map(|_| AtomicU64::new(0)).collect(),
            asked: AtomicUsize::new(0),
            timeout: settings.timeout.min(MAX_TIMEOUT),
            notified: AtomicBool::new(false),
            show_waiting: settings.show_waiting,
            failed_nodes: settings.failed_nodes.clone(),
            closer,
        }
    }

    /// Ends all calls, and drops all connections.
    pub(crate) fn close(&self) {
        self.closer.close();
        self.disconnect_all();
    }

    pub(crate) fn closer(&self) -> &Closer {
        &self.closer
    }

    /// Makes later calls at this link use a new connection, which may lead to another node.
    pub(crate) fn disconnect(&self, link: Link) {
        self.role(link).forget();
        self.all[link.0].1.disconnect();
    }

    fn disconnect_all(&self) {
        (0..self.links()).for_each(|link| self.disconnect(Link(link)));
    }

    /// Whether every node is known to be a replica.
    fn are_all_replicas(&self) -> bool {
        self.roles.iter().all(Role::is_replica)
    }

    /// The overall timeout of a call.
    pub(crate) fn timeout(&self) -> Duration {
        self.timeout
    }

    pub(crate) fn count(&self) -> usize {
        self.all.len() / CONNECTIONS
    }

    /// The number of a link's node.
    pub(crate) fn number(&self, link: Link) -> usize {
        link.0 % self.count()
    }

    pub(crate) fn links(&self) -> usize {
        self.all.len()
    }

    /// The link in use.
    pub(crate) fn link(&self) -> Link {
        Link(self.asked.load(Ordering::Relaxed))
    }

    pub(crate) fn use_link(&self, link: Link) {
        self.asked.store(link.0, Ordering::Relaxed);
    }

    /// Goes on to the next node. Of several calls that leave one link, only the first does.
    pub(crate) fn move_on(&self, link: Link) {
        if let Some(next) = self.other_links(link).first() {
            let order = Ordering::Relaxed;
            let _ = self.asked.compare_exchange(link.0, next.0, order, order);
        }
    }

    pub(crate) fn url(&self, link: Link) -> &str {
        &self.all[link.0].0
    }

    /// Reports that the response of this node was false or had no proof.
    pub(crate) fn report_failed(&self, link: Link, why: &dyn std::fmt::Display) {
        self.failed_nodes.report(self.url(link), why);
    }

    /// Whether one node's word confirms that of the other. Whoever has a name can give it more addresses, so
    /// these count as one, unless there is no other name.
    pub(crate) fn confirms(&self, one: Link, other: Link) -> bool {
        let is_only_name = || self.all.iter().all(|(url, _)| url == self.url(one));
        self.number(one) != self.number(other)
            && (self.url(one) != self.url(other) || is_only_name())
    }

    pub(crate) fn channel(&self, link: Link) -> Channel {
        self.all[link.0].1.clone()
    }

    /// The channel for a body or a request of the inbox. Fails for a replica.
    pub(crate) async fn member_channel(&self, link: Link) -> Result<MemberChannel, Status> {
        let timeout = self.answer_timeout(&Backoff::new(self.timeout));
        let confirmed = self.role(link).confirm(self.channel(link), timeout);
        let confirmed = confirmed.await;
        confirmed.inspect_err(|status| self.note_error(link, status))
    }

    /// Keeps bodies from all connections to the address of `link`, if this is the error of a replica.
    pub(crate) fn note_error(&self, link: Link, status: &Status) {
        if is_from_replica(status) {
            let links = (0..self.links()).map(Link);
            let same = links.filter(|other| self.number(*other) == self.number(link));
            same.for_each(|other| self.role(other).note_replica());
        }
    }

    pub(crate) fn role(&self, link: Link) -> &Role {
        &self.roles[link.0]
    }

    /// A link to each other node, beginning with the next one.
    pub(crate) fn other_links(&self, link: Link) -> Vec<Link> {
        let steps = 1..self.count();
        steps
            .map(|step| Link((link.0 + step) % self.count()))
            .collect()
    }

    /// [`Nodes::other_links`], and the other connection to the address of `link`.
    pub(crate) fn alternatives(&self, link: Link) -> Vec<Link> {
        let mut others = self.other_links(link);
        others.push(Link((link.0 + self.count()) % self.links()));
        others
    }

    /// [`Nodes::other_links`], without those of nodes that have just hung: each call would wait for them.
    pub(crate) fn responsive_others(&self, link: Link) -> Vec<Link> {
        let (mut others, now_ms) = (self.other_links(link), system::now_ms());
        others.retain(|other| {
            let silent_at_ms = self.silent_at_ms[self.number(*other)].load(Ordering::Relaxed);
            now_ms.abs_diff(silent_at_ms) >= SILENT_MS
        });
        others
    }

    /// Asks the node in use, and the next ones if it does not answer, until the timeout. If a node refuses, or
    /// proves nothing, each other one is asked once.
    pub(crate) async fn until_answered<T, E, F>(
        &self,
        what: &str,
        mut ask: impl FnMut(Link) -> F,
        backoff: &mut Backoff,
    ) -> Result<(Link, T), Failure>
    where
        F: Future<Output = Result<T, E>>,
        E: From<Status> + Into<CallError>,
    {
        let (link, failure) = loop {
            let link = self.link();
            let status = match self.attempt(backoff, ask(link)).await.map_err(E::into) {
                Ok(answer) => return Ok((link, answer)),
                Err(CallError::Unproven(failure)) => break (link, failure),
                Err(CallError::Status(status)) if is_retryable(&status) => status,
                Err(CallError::Status(status)) => break (link, Failure::from(status).during(what)),
            };
            self.leave(what, link, &status, backoff).await?;
        };
        for other in self.other_links(link) {
            if let Ok(answer) = self.attempt(backoff, ask(other)).await {
                self.report_failed(link, &failure);
                self.use_link(other);
                return Ok((other, answer));
            }
        }
        Err(failure)
    }

    /// Waits for one node's answer, for that node's share of the time.
    pub(crate) async fn attempt<T, E: From<Status>>(
        &self,
        backoff: &Backoff,
        answer: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        let answer = timeout(self.answer_timeout(backoff), answer).await;
        answer.unwrap_or_else(|_| Err(no_answer().into()))
    }

    /// Asks these links at once. Yields None for each that fails or takes long.
    pub(crate) fn ask_each<'a, T, E, F, A>(
        &'a self,
        links: Vec<Link>,
        mut ask: A,
    ) -> FuturesUnordered<impl Future<Output = Option<(Link, T)>> + use<'a, T, E, F, A>>
    where
        A: FnMut(Link) -> F,
        F: Future<Output = Result<T, E>>,
    {
        // Most of the time is left for the call itself.
        let within = OTHER_NODE_TIMEOUT.min(self.timeout / 2);
        let answers = FuturesUnordered::new();
        for link in links {
            let answer = timeout(within, ask(link));
            answers.push(async move {
                let answer = answer.await;
                if answer.is_err() {
                    self.disconnect(link);
                    self.silent_at_ms[self.number(link)].store(system::now_ms(), Ordering::Relaxed);
                }
                Some((link, answer.ok()?.ok()?))
            });
        }
        answers
    }

    /// The first answer of [`Nodes::ask_each`] that is no error.
    pub(crate) async fn first_of<T, E, F>(
        &self,
        links: Vec<Link>,
        ask: impl FnMut(Link) -> F,
    ) -> Option<(Link, T)>
    where
        F: Future<Output = Result<T, E>>,
    {
        let mut answers = self.ask_each(links, ask);
        loop {
            if let Some(answer) = answers.next().await? {
                return Some(answer);
            }
        }
    }

    /// How long a stream may be silent. Of several nodes, each gets a turn.
    pub(crate) fn stream_timeout(&self) -> Duration {
        match u32::try_from(self.count()) {
            Ok(nodes @ 2..) => STREAM_IDLE_TIMEOUT.min(self.timeout / nodes),
            _ => STREAM_IDLE_TIMEOUT,
        }
    }

    /// How long one node may take for an answer. A single node gets all the time, as long as it responds to pings.
    pub(crate) fn answer_timeout(&self, backoff: &Backoff) -> Duration {
        match self.count() {
            1 => backoff.left(),
            // Each of them gets a turn.
            nodes => {
                let share = self.timeout / u32::try_from(nodes).unwrap_or(u32::MAX);
                backoff.left().min(ANSWER_TIMEOUT).min(share)
            }
        }
    }

    /// Leaves a link that failed, after a pause. Fails after the timeout, or at once if the session is closed or no
    /// node can serve the call with these settings.
    pub(crate) async fn leave(
        &self,
        what: &str,
        link: Link,
        status: &Status,
        backoff: &mut Backoff,
    ) -> Result<(), Failure> {
        if self.closer.is_closed() {
            return Err(close::failure().during(what));
        }
        // Whatever has forgotten this connection has probably forgotten the others too.
        if is_silence(status) {
            self.disconnect_all();
        }
        self.role(link).forget();
        self.note_error(link, status);
        let node = &self.labels[self.number(link)];
        let attempts = &mut backoff.attempts;
        match faults::diagnose(self.url(link), status).await {
            Some(faults::Diagnosis::Permanent(fault)) => attempts.note(node, status, Some(fault)),
            Some(faults::Diagnosis::Passing(answer)) => attempts.note(node, &answer.into(), None),
            None => attempts.note(node, status, None),
        }
        let waited = backoff.failed.get_or_insert_with(Instant::now).elapsed();
        let attempts = &backoff.attempts;
        if let Some(fault) = attempts.permanent_fault(self.count()) {
            let failure = Failure::failed(format!("{what}: {}", attempts.describe(None)));
            return Err(match fault.cause.clone() {
                Some(cause) => failure.because(cause),
                None if self.are_all_replicas() => failure
                    .with_key(MEMBERS_ONLY)
                    .in_chinese("只读副本不提供这项服务。请在设置中添加一家成员机构的节点。"),
                None => failure,
            });
        }
        if let Some(show) = self.show_waiting
            && let Some(text) = waiting_message(what, waited, backoff.left(), attempts)
            && !self.notified.swap(true, Ordering::Relaxed)
        {
            show(&text);
        }
        self.move_on(link);
        let pause = self.closer.run(async { Ok(backoff.pause().await) });
        if pause.await.map_err(|failure| failure.during(what))? {
            if self.count() > 1 && is_fault_of_node(status) {
                self.report_failed(link, &Failure::from(status.clone()).during(what));
            }
            return Ok(());
        }
        let outcome = format!("no result within {} s", self.timeout.as_secs_f32());
        let attempts = backoff.attempts.describe(Some(&outcome));
        let failure = Failure::unknown(format!("{what}: {attempts}"));
        Err(match backoff.attempts.reason() {
            Some(reason) => failure.with_named_key(reason),
            None => failure,
        })
    }
}

/// What to tell people who have `waited` for a call that is tried for as long as `left`. `None`: nothing yet.
fn waiting_message(
    what: &str,
    waited: Duration,
    left: Duration,
    attempts: &AttemptLog,
) -> Option<String> {
    let outcome = format!("no result yet, still trying for {} s", left.as_secs());
    let text = || format!("{what}: {}", attempts.describe(Some(&outcome)));
    (waited >= NOTIFY_AFTER).then(text)
}

/// Limits how long and how often a call is retried.
#[derive(Debug)]
pub struct Backoff {
    /// When retrying ends.
    pub deadline: Instant,
    /// When the first attempt had failed.
    failed: Option<Instant>,
    pause: Duration,
    attempts: AttemptLog,
}

impl Backoff {
    /// Starts the timeout now.
    pub fn new(timeout: Duration) -> Backoff {
        Backoff {
            deadline: Instant::now() + timeout.min(MAX_TIMEOUT),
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
        // A busy machine can wake up late. An attempt without time would hide the result of the last one.
        !self.left().is_zero()
    }

    /// The time that is left.
    pub(crate) fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}

/// Reads the next message of a server stream, which may be silent for `limit`.
pub(crate) async fn read_message<T>(
    stream: &mut Streaming<T>,
    limit: Duration,
) -> Result<Option<T>, Status> {
    let message = timeout(limit, stream.message()).await;
    message.unwrap_or_else(|_| Err(no_answer()))
}

fn no_answer() -> Status {
    Status::deadline_exceeded("no response in time")
}

/// Whether a retry, at this node or another one, may succeed.
pub fn is_retryable(status: &Status) -> bool {
    let reason = status.get_details_error_info().map(|info| info.reason);
    let has_retry_delay = status.get_details_retry_info().is_some();
    let code = code_name(status.code() as usize);
    // What is not gRPC comes from no node, so it is no refusal. A member serves what a replica refuses.
    NotGrpc::behind(status).is_some()
        || is_from_replica(status)
        || is_temporary(code, &reason.unwrap_or_default(), has_retry_delay)
}

/// Whether the node is damaged, or has sent what cannot be decoded. Broken connections have the same code.
fn is_fault_of_node(status: &Status) -> bool {
    status.code() == Code::Internal
        && std::error::Error::source(status).is_none()
        && NotGrpc::behind(status).is_none()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_addresses_of_a_name_come_last_and_confirm_each_other_only_if_it_is_alone() {
        let of = |names: &[&str]| {
            let settings = Settings::new(Default::default(), names.iter().copied());
            let found = ["127.0.0.2:1", "127.0.0.3:1"].map(|it| it.parse().unwrap());
            Nodes::of(
                &settings,
                &endpoints::of(&settings).unwrap(),
                &[hosts::of(&found)],
            )
        };
        let nodes = of(&["http://a:1", "http://b:1"]);
        assert_eq!(
            nodes.labels,
            [
                "http://a:1 (127.0.0.2)",
                "http://b:1",
                "http://a:1 (127.0.0.3)"
            ]
        );
        assert!(nodes.confirms(Link(0), Link(1)) && nodes.confirms(Link(1), Link(2)));
        assert!(!nodes.confirms(Link(0), Link(2)));
        let nodes = of(&["http://a:1"]);
        assert!(nodes.confirms(Link(0), Link(1)) && !nodes.confirms(Link(0), Link(2)));
    }

    #[tokio::test]
    async fn only_sessions_with_the_same_settings_share_their_failed_nodes() {
        let (sender, warnings) = std::sync::mpsc::channel();
        let settings = |name: &'static str| {
            let sender = sender.clone();
            Settings::new(Default::default(), ["http://a.invalid:1"])
                .show_failed(move |text| sender.send(format!("{name}: {text}")).unwrap())
        };
        let report = |settings: &Settings| {
            let nodes = Nodes::new(settings).unwrap();
            nodes.report_failed(Link(0), &"no proof");
        };
        let first = settings("first");
        let second = settings("second");

        report(&first);
        report(&first.clone());
        assert_eq!(first.failed_nodes.recent().len(), 1);
        assert_eq!(second.failed_nodes.recent(), []);

        report(&second);
        let warning = "the response of http://a.invalid:1 was not used, and another node was queried: no proof";
        assert_eq!(
            Vec::from_iter(warnings.try_iter()),
            [format!("first: {warning}"), format!("second: {warning}")]
        );
    }

    #[test]
    fn a_long_wait_is_explained() {
        let mut attempts = AttemptLog::default();
        attempts.note("http://a:1", &Status::unavailable("too few members"), None);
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
        assert!(!is_retryable(&Status::out_of_range("too large")));
        assert!(is_retryable(&Status::internal("broken")));
    }
}
