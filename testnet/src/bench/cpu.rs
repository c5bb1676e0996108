//! Assigns processes to processors and measures their processor time.
//!
//! The nodes share one processor, and the load generator has another one, so that they do not delay
//! each other, and ten times a node's capacity can be offered.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, bail};
use rustix::process::{Pid, Resource, getrlimit, setrlimit};
use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};

/// Linux reports processor time in hundredths of a second.
const TICK: Duration = Duration::from_millis(10);

/// One processor, by its number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cpu(usize);

impl Cpu {
    /// One for the nodes and one for the generator, of those that this process may use.
    pub fn two() -> anyhow::Result<[Cpu; 2]> {
        let ours = sched_getaffinity(None)?;
        let mut ours = (0..CpuSet::MAX_CPU).filter(|&number| ours.is_set(number));
        match (ours.next(), ours.next()) {
            (Some(first), Some(second)) => Ok([Cpu(first), Cpu(second)]),
            _ => bail!("nodes and generator need a processor each, and there is only one"),
        }
    }

    /// Runs this thread here from now on, and those that it starts.
    pub fn pin_this_thread(self) -> anyhow::Result<()> {
        pin(None, &[self])
    }

    /// Runs all threads of a process here from now on.
    pub fn pin_process(self, pid: u32) -> anyhow::Result<()> {
        pin_process(pid, &[self])
    }
}

/// The processors while the leader has one of its own. The other nodes and the clients share the second one.
pub struct IsolatedLeader<'a> {
    cpus: [Cpu; 2],
    nodes: &'a [u32],
}

impl<'a> IsolatedLeader<'a> {
    /// Separates the process `leader` from the others in `nodes`, and from this thread.
    pub fn begin(leader: u32, nodes: &'a [u32]) -> anyhow::Result<IsolatedLeader<'a>> {
        let cpus = Cpu::two()?;
        for &pid in nodes {
            cpus[usize::from(pid != leader)].pin_process(pid)?;
        }
        cpus[1].pin_this_thread()?;
        Ok(IsolatedLeader { cpus, nodes })
    }

    /// Lets everything run on both processors again, also what this thread starts later.
    pub fn end(self) -> anyhow::Result<()> {
        share(self.cpus, self.nodes)
    }
}

/// Runs these processes and this thread on both processors.
pub fn share(cpus: [Cpu; 2], pids: &[u32]) -> anyhow::Result<()> {
    for &pid in pids {
        pin_process(pid, &cpus)?;
    }
    pin(None, &cpus)
}

/// Runs all threads of a process on these processors from now on.
fn pin_process(pid: u32, on: &[Cpu]) -> anyhow::Result<()> {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).context("the process ended")?;
    for thread in threads {
        let thread = thread?.file_name();
        let thread = thread.to_str().and_then(|name| name.parse().ok());
        pin(thread.and_then(Pid::from_raw), on)?;
    }
    Ok(())
}

fn pin(thread: Option<Pid>, on: &[Cpu]) -> anyhow::Result<()> {
    let mut only = CpuSet::new();
    for cpu in on {
        only.set(cpu.0);
    }
    match sched_setaffinity(thread, &only) {
        // It ended a moment ago.
        Ok(()) | Err(rustix::io::Errno::SRCH) => Ok(()),
        Err(error) => Err(error).context("cannot choose a processor"),
    }
}

/// The processor time that a process took so far; none where it has ended.
pub fn time_of(pid: u32) -> Duration {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    ticks(&stat).map_or(Duration::ZERO, |ticks| TICK * ticks)
}

/// The processor time of several processes.
pub fn total_time(pids: &[u32]) -> Duration {
    pids.iter().map(|pid| time_of(*pid)).sum()
}

/// Waits until the processes are idle, and returns their processor time. What outlasts a step, such as a
/// compaction, then does not slow the next one.
pub async fn time_when_idle(pids: &[u32]) -> Duration {
    /// Processes are idle when they use less than a tenth of a core for this long.
    const IDLE: Duration = Duration::from_millis(300);
    loop {
        let before = total_time(pids);
        tokio::time::sleep(IDLE).await;
        if total_time(pids).saturating_sub(before) < IDLE / 10 {
            return before;
        }
    }
}

/// The most memory that a running process has had, in MiB.
pub fn peak_memory_mib(pid: u32) -> anyhow::Result<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).context("the process ended")?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    let kib = line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
    Ok(kib.context("the system reports no peak of memory")? >> 10)
}

/// The bytes that a process has written to disks; 0 if the system does not count them.
pub fn written_bytes(pid: u32) -> u64 {
    let io = fs::read_to_string(format!("/proc/{pid}/io")).unwrap_or_default();
    let bytes = io
        .lines()
        .find_map(|line| line.strip_prefix("write_bytes: ")?.parse().ok());
    bytes.unwrap_or(0)
}

/// The processor time of this thread.
pub fn time_of_this_thread() -> Duration {
    let stat = fs::read_to_string("/proc/thread-self/stat").unwrap_or_default();
    ticks(&stat).map_or(Duration::ZERO, |ticks| TICK * ticks)
}

/// The processor time of whatever runs on this machine, and of what its host took away.
pub fn time_of_all() -> Duration {
    let stat = fs::read_to_string("/proc/stat").unwrap_or_default();
    busy_ticks(&stat).map_or(Duration::ZERO, |ticks| TICK * ticks)
}

/// The first line is of all processors: the fourth and fifth number are those of idle time.
fn busy_ticks(stat: &str) -> Option<u32> {
    let numbers = stat.lines().next()?.strip_prefix("cpu")?.split_whitespace();
    let numbers: Option<Vec<u32>> = numbers.map(|number| number.parse().ok()).collect();
    let numbers = numbers?;
    Some(numbers.get(..3)?.iter().sum::<u32>() + numbers.get(5..8)?.iter().sum::<u32>())
}

/// Fields 14 and 15, in user code and in the kernel. The second one is a name with any characters.
fn ticks(stat: &str) -> Option<u32> {
    let (_, fields) = stat.rsplit_once(')')?;
    let mut fields = fields.split_whitespace().skip(11);
    let mut next = || fields.next()?.parse::<u32>().ok();
    Some(next()? + next()?)
}

/// Lets this process have as many connections as the system allows it.
pub fn allow_connections() -> anyhow::Result<u64> {
    let mut files = getrlimit(Resource::Nofile);
    files.current = files.maximum;
    setrlimit(Resource::Nofile, files).context("cannot raise the limit of open files")?;
    Ok(files.current.unwrap_or(u64::MAX))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn processor_time_is_read_behind_any_name() {
        let stat = "7 (a) b) S 1 7 7 0 -1 4194560 900 0 0 0 120 30 0 0 20 0 1 0";
        assert_eq!(ticks(stat), Some(150));
        assert_eq!(ticks("7 (a"), None);
        let stat = "cpu  10 20 30 4000 500 1 2 3 9 9\ncpu0 1 1 1 1 1 1 1 1 1 1";
        assert_eq!(busy_ticks(stat), Some(66));
        assert_eq!(busy_ticks("cpu  1 2"), None);
    }

    #[test]
    fn a_thread_stays_where_it_was_put_and_so_do_those_it_starts() {
        let Ok([_, second]) = Cpu::two() else {
            return;
        };
        let seen = std::thread::spawn(move || {
            second.pin_this_thread().unwrap();
            let inner = std::thread::spawn(|| sched_getaffinity(None).unwrap());
            inner.join().unwrap()
        });
        let seen = seen.join().unwrap();
        assert_eq!((seen.count(), seen.is_set(second.0)), (1, true));
    }

    #[test]
    fn a_leader_is_apart_from_the_others_until_this_ends() {
        let Ok(both) = Cpu::two() else {
            return;
        };
        let sleeper = || Command::new("sleep").arg("60").spawn().unwrap();
        let mut nodes = [sleeper(), sleeper()];
        let pids = [nodes[0].id(), nodes[1].id()];
        let on = move |pid: u32| {
            let set = sched_getaffinity(Pid::from_raw(pid.cast_signed())).unwrap();
            both.map(|cpu| set.is_set(cpu.0))
        };
        let seen = std::thread::spawn(move || {
            let apart = IsolatedLeader::begin(pids[1], &pids).unwrap();
            let here = sched_getaffinity(None).unwrap();
            let meanwhile = (on(pids[0]), on(pids[1]), here.is_set(both[0].0));
            apart.end().unwrap();
            let here = sched_getaffinity(None).unwrap();
            (
                meanwhile,
                (on(pids[0]), on(pids[1]), here.is_set(both[0].0)),
            )
        });
        let seen = seen.join().unwrap();
        for node in &mut nodes {
            node.kill().unwrap();
            node.wait().unwrap();
        }
        let apart = ([false, true], [true, false], false);
        assert_eq!(seen, (apart, ([true; 2], [true; 2], true)));
    }
}
