//! Decides when a member replaces its damaged state without a command, and keeps count. The steps of a repair are in
//! `cairn_consensus::repair`.
//!
//! A disk that damages one file may be failing, and a node that hid this by repairing again and again would lose its Raft
//! log in the end. So one repair of the state a day is automatic, and each raises an alert.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, UNIX_EPOCH};

use cairn_consensus::repair::{Obstacle, Repair, Repaired, Unstarted};
use cairn_consensus::{Clock as _, Core, SystemClock};
use cairn_platform::own_file;
use cairn_proto::v1::Fault;
use cairn_storage::RocksDatabaseVersions;
use tokio::sync::Notify;
use tokio::time::sleep;

use crate::cause::Cause;
use crate::config::Config;
use crate::disk::data_folder::write_durably;
use crate::disk::fsck_finding;
use crate::disk::scrubber::Scrubber;

/// The file in the data folder with the [`History`].
const HISTORY: &str = "repairs";
/// The file with a count of the history, and the time from which the limit runs at that count. It exists beside the
/// history because earlier releases read that.
const LIMIT: &str = "repair-limit";
const MIN_INTERVAL_MS: u64 = 86_400_000;
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The pause after a failed attempt doubles up to this.
const MAX_PAUSE: Duration = Duration::from_secs(60);
/// Members need some seconds to connect, or to finish an erasure. Only after this time is the operator asked to act.
const STUCK_AFTER: Duration = Duration::from_secs(20);

/// The automatic repairs of one data folder.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct History {
    pub count: u64,
    /// The end of the last one, in Unix milliseconds.
    pub last_ms: u64,
    /// The members that sent a false state during the last one.
    pub false_senders: BTreeSet<u64>,
}

impl History {
    pub fn read(data: &Path) -> History {
        let text = own_file::read_to_string(data.join(HISTORY)).unwrap_or_default();
        let mut numbers = text.split_whitespace().map_while(|it| it.parse().ok());
        History {
            count: numbers.next().unwrap_or(0),
            last_ms: numbers.next().unwrap_or(0),
            false_senders: numbers.collect(),
        }
    }

    fn add(data: &Path, false_senders: BTreeSet<u64>) {
        let numbers = [History::read(data).count + 1, SystemClock.now_ms()];
        let numbers = numbers.into_iter().chain(false_senders);
        let line = Vec::from_iter(numbers.map(|it| it.to_string())).join(" ");
        if let Err(error) = write_durably(data, &data.join(HISTORY), &line) {
            tracing::warn!(%error, "cannot record the repair in the data folder");
        }
    }

    /// Like [`History::add`], but the replacement of a snapshot does not use up the day's repair.
    fn add_snapshot(data: &Path) {
        let (count, since_ms) = (History::read(data).count + 1, limited_since_ms(data));
        History::add(data, BTreeSet::new());
        if let Err(error) = write_durably(data, &data.join(LIMIT), &format!("{count} {since_ms}")) {
            tracing::warn!(%error, "cannot record the repair in the data folder");
        }
    }
}

/// The time, if it is within a day. A clock that was wrong blocks repairs for no longer.
fn recent(ms: u64) -> Option<impl std::fmt::Display> {
    let is_recent = SystemClock.now_ms().abs_diff(ms) < MIN_INTERVAL_MS;
    is_recent.then(|| humantime::format_rfc3339_seconds(UNIX_EPOCH + Duration::from_millis(ms)))
}

/// The end of the last repair that counts for the daily limit, or 0.
fn limited_since_ms(data: &Path) -> u64 {
    let history = History::read(data);
    let text = own_file::read_to_string(data.join(LIMIT)).unwrap_or_default();
    let since_ms = text.trim().strip_prefix(&format!("{} ", history.count));
    (since_ms.and_then(|it| it.parse().ok())).unwrap_or(history.last_ms)
}

fn is_automatic(config: &Config) -> bool {
    config.member().is_ok_and(|member| member.auto_repair)
}

/// Whether only the daily limit keeps this node from repairing its state.
pub fn is_limited(config: &Config) -> bool {
    is_automatic(config) && refusal(config).is_some()
}

/// Lifts the daily limit for one repair. A running node notices that by itself.
pub fn permit(data: &Path) -> std::io::Result<()> {
    let line = format!("{} 0", History::read(data).count);
    write_durably(data, &data.join(LIMIT), &line)
}

/// What the operator should know for a day after a repair.
pub fn warning(data: &Path) -> Option<String> {
    let history = History::read(data);
    let (last, count) = (recent(history.last_ms)?, history.count);
    let mut text = format!(
        "this node has repaired its state at {last} (repair number {count}), so its disk may be failing"
    );
    for sender in history.false_senders {
        text +=
            &format!(". Member {sender} has sent it a false state: tell the other institutions");
    }
    Some(text)
}

/// Why this node would not repair its state by itself now.
pub fn refusal(config: &Config) -> Option<String> {
    if !is_automatic(config) {
        return Some("auto_repair is off".to_owned());
    }
    let last = recent(limited_since_ms(&config.data))?;
    Some(format!(
        "it has done so at {last}, and only one repair a day is automatic"
    ))
}

/// The message for a state that stays damaged for this reason.
pub fn not_repaired(reason: &str) -> String {
    format!("the state is damaged, and this node does not repair it by itself ({reason})")
}

/// What a running member knows of damage in `ledger/`.
pub struct Damage {
    /// The first finding, for its operator.
    pub text: String,
    /// False if only a snapshot is affected.
    is_in_state: bool,
}

/// The damage that the node's reads, its scrubber or `fsck` have shown.
pub fn damage(core: &Core, scrubber: &Scrubber, data: &Path) -> Option<Damage> {
    let ledger = data.join("ledger");
    // The scrubber takes a while to notice that a file is gone.
    let files = scrubber.findings().damaged.into_iter();
    let files = files.filter(|file| file.starts_with(&ledger) && file.exists());
    let of_files = files.map(|file| Damage {
        text: format!("the file {} is damaged", file.display()),
        is_in_state: !RocksDatabaseVersions::is_of_snapshot(&ledger, &file),
    });
    let of_read = core.state_damage().or_else(|| fsck_finding::current(data));
    let of_read = of_read.map(|text| Damage {
        text,
        is_in_state: true,
    });
    of_files.chain(of_read).min_by_key(|it| !it.is_in_state)
}

/// A handle to a member's repairs. Its clones share the progress.
#[derive(Clone, Default)]
pub struct SelfRepair {
    repair: Repair,
    /// The last attempt's obstacle, and the time of the first.
    obstacle: Arc<Mutex<Option<(String, Instant)>>>,
    /// Set from the switch until the damaged state is deleted.
    is_repaired: Arc<Mutex<bool>>,
    needs_restart: Arc<Notify>,
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl SelfRepair {
    /// The fault of a node with this `damage` in its state: what it does about that, or why its operator has to act.
    pub fn fault(&self, config: &Config, damage: &str) -> Fault {
        match self.step(config) {
            Ok(step) => Cause::Repairing.fault(
                "账本状态已损坏，这个节点正在自动修复，不需要操作。",
                format!("{damage}. This node is repairing its state by itself: {step}"),
            ),
            Err(reason) => Cause::StateDamaged.fault(
                "账本状态已损坏，这个节点无法自动修复。请运维人员运行 cairn-node doctor。",
                format!("{}: {damage}", not_repaired(&reason)),
            ),
        }
    }

    /// The present step, or why the repair is stuck. The node may keep trying nevertheless.
    fn step(&self, config: &Config) -> Result<String, String> {
        if *locked(&self.is_repaired) {
            return Ok("the new state is in use, and the old one is being deleted".to_owned());
        }
        if let Some(step) = self.repair.progress() {
            return Ok(step);
        }
        match (refusal(config), locked(&self.obstacle).clone()) {
            (Some(refusal), _) => Err(refusal),
            (None, Some((obstacle, since))) if since.elapsed() > STUCK_AFTER => Err(obstacle),
            (None, Some((obstacle, _))) => Ok(format!("so far, {obstacle}")),
            (None, None) => Ok("asking the other members".to_owned()),
        }
    }

    /// Returns when the state of a node that had stopped is repaired.
    pub async fn needs_restart(&self) {
        self.needs_restart.notified().await;
    }

    /// Repairs the state of a running node whenever its reads or its scrubber show damage.
    pub async fn follow(self, core: Core, scrubber: Scrubber, config: Arc<Config>) {
        let (damage, mut refused) = (|| damage(&core, &scrubber, &config.data), None);
        loop {
            sleep(POLL_INTERVAL).await;
            let Some(Damage { is_in_state, .. }) = damage() else {
                continue;
            };
            let is_allowed = !is_in_state && is_automatic(&config);
            if let Some(refusal) = refusal(&config).filter(|_| !is_allowed) {
                if refused.replace(refusal.clone()).as_ref() != Some(&refusal) {
                    tracing::error!("{}; run cairn-node doctor", not_repaired(&refusal));
                }
            } else if is_in_state {
                // The leader's snapshot may replace the state first.
                let attempt = || async {
                    match damage() {
                        Some(it) if it.is_in_state => {
                            core.repair_state(&self.repair).await.map(Some)
                        }
                        _ => Ok(None),
                    }
                };
                if self.run(&config.data, attempt).await {
                    self.finish(&core).await;
                }
            } else {
                match core.replace_snapshots().await {
                    Ok(()) => {
                        tracing::warn!(
                            "a snapshot had a damaged file, and was replaced; the disk may be failing"
                        );
                        scrubber.forget_snapshots(&config.data);
                        History::add_snapshot(&config.data);
                    }
                    Err(error) => sleep(self.note(&error.into(), MAX_PAUSE)).await,
                }
            }
        }
    }

    /// Returns when the state of a node that cannot start is repaired.
    pub async fn before_start(&self, node: &Unstarted, data: &Path) {
        let attempt = || async { self.repair.before_start(node).await.map(Some) };
        self.run(data, attempt).await;
    }

    /// Repeats `attempt` until it has repaired the state, or returns `None` because nothing is left to repair.
    async fn run<F>(&self, data: &Path, attempt: impl Fn() -> F) -> bool
    where
        F: Future<Output = Result<Option<Repaired>, Obstacle>>,
    {
        tracing::warn!("the state is damaged: replacing it by another member's");
        let (began, mut pause) = (Instant::now(), POLL_INTERVAL);
        let repaired = loop {
            match attempt().await {
                Ok(repaired) => break repaired,
                Err(obstacle) => {
                    pause = (pause * 2).min(MAX_PAUSE);
                    sleep(self.note(&obstacle, pause)).await;
                }
            }
        };
        *locked(&self.obstacle) = None;
        let Some(Repaired { sender, height }) = repaired else {
            return false;
        };
        *locked(&self.is_repaired) = true;
        History::add(data, self.repair.false_senders());
        tracing::warn!(
            sender,
            height,
            took = ?began.elapsed(),
            "the state was repaired; the disk may be failing"
        );
        true
    }

    /// Notes why an attempt failed, and returns how long to wait.
    fn note(&self, obstacle: &Obstacle, pause: Duration) -> Duration {
        let (text, known) = (obstacle.to_string(), &mut *locked(&self.obstacle));
        let (before, since) = known.take().unzip();
        if before.as_ref() != Some(&text) {
            tracing::warn!("the state is not repaired yet: {text}");
        }
        *known = Some((text, since.unwrap_or_else(Instant::now)));
        match obstacle {
            // Another attempt would end the same way.
            Obstacle::Diverged { .. } | Obstacle::Stopped => Duration::MAX,
            _ => pause,
        }
    }

    async fn finish(&self, core: &Core) {
        // A read of the old state that was under way can still stop the node.
        let mut stopped = core.stopped();
        let has_stopped = async { drop(stopped.wait_for(Option::is_some).await) };
        tokio::select! {
            biased;
            () = has_stopped => {
                if core.stop_signal().cause().is_some_and(|cause| cause.is_of_storage()) {
                    self.needs_restart.notify_one();
                    std::future::pending::<()>().await;
                }
            }
            removed = core.remove_replaced_state() => if let Err(error) = removed {
                tracing::warn!(%error, "the damaged state could not be deleted; the next start does that");
            }
        }
        *locked(&self.is_repaired) = false;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_repair_is_recent_for_a_day_also_if_its_clock_was_wrong() {
        let folder = tempfile::tempdir().unwrap();
        assert!(recent(History::read(folder.path()).last_ms).is_none());
        History::add(folder.path(), [2].into());
        History::add(folder.path(), [3, 4].into());
        let history = History::read(folder.path());
        assert_eq!((history.count, &history.false_senders), (2, &[3, 4].into()));
        for (hours, is_recent) in [
            (-25, false),
            (-23, true),
            (0, true),
            (23, true),
            (25, false),
        ] {
            let last_ms = history.last_ms.saturating_add_signed(hours * 3_600_000);
            assert_eq!(recent(last_ms).is_some(), is_recent, "{hours}");
        }
    }

    #[test]
    fn only_a_repair_of_the_state_is_limited_and_the_operator_permits_one_more() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path();
        let is_limited = || recent(limited_since_ms(data)).is_some();
        History::add_snapshot(data);
        assert!(!is_limited() && warning(data).is_some());
        for _ in 0..2 {
            History::add(data, BTreeSet::new());
            let since_ms = limited_since_ms(data);
            History::add_snapshot(data);
            assert!(is_limited() && limited_since_ms(data) == since_ms);
            permit(data).unwrap();
            History::add_snapshot(data);
            assert!(!is_limited());
        }
    }
}
