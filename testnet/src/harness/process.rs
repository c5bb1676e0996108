//! Runs, finds and signals processes, and reads their logs and their use of memory.
//!
//! A pid counts only while its process runs with the configuration of that node.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{Read as _, Seek as _, SeekFrom};
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;
use std::process::{Command, Output};

use anyhow::Context as _;
use rustix::process::{Pid, Signal, kill_process};

/// A command without the `CAIRN_…` settings of the shell, which belong to another ledger and would
/// override a node's file. The testnet's own settings, the page and the memory budget stay.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os() {
        if let Some(setting) = name.to_string_lossy().strip_prefix("CAIRN_")
            && !setting.starts_with("TESTNET_")
            && !["WEB", "MEMORY_MIB"].contains(&setting)
        {
            command.env_remove(&name);
        }
    }
    command
}

/// Signals a process, if it is still there.
pub fn signal(pid: u32, signal: Signal) -> anyhow::Result<()> {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw);
    let pid = pid.context("a pid is a positive number")?;
    match kill_process(pid, signal) {
        // It ended a moment ago.
        Ok(()) | Err(rustix::io::Errno::SRCH) => Ok(()),
        Err(error) => Err(error).context("cannot signal a node"),
    }
}

/// Whether process `pid` is a node that runs with the configuration `config`.
pub fn runs_with(pid: u32, config: &Path) -> bool {
    let Ok(line) = fs::read(format!("/proc/{pid}/cmdline")) else {
        return false;
    };
    let mut args = line.split(|&byte| byte == 0);
    // The node may have been started with another spelling of the path.
    let real = fs::canonicalize(config).ok();
    args.any(|arg| {
        let arg = Path::new(OsStr::from_bytes(arg));
        arg == config || real.is_some() && arg.is_absolute() && fs::canonicalize(arg).ok() == real
    })
}

/// The most memory that a process ever had resident, in bytes.
pub fn peak_memory(pid: u32) -> Option<u64> {
    memory(pid, "VmHWM:")
}

/// The memory that a process has resident now, in bytes.
pub fn resident_memory(pid: u32) -> Option<u64> {
    memory(pid, "VmRSS:")
}

fn memory(pid: u32, field: &str) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix(field))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kib * 1024)
}

/// Runs a command to its end; one that nobody waits for any longer is killed.
pub async fn output(mut command: Command) -> anyhow::Result<Output> {
    let child = command.spawn()?;
    let watch = KillOnDrop(i32::try_from(child.id()).ok().and_then(Pid::from_raw));
    let output = tokio::task::spawn_blocking(move || child.wait_with_output()).await??;
    watch.disarm();
    Ok(output)
}

struct KillOnDrop(Option<Pid>);

impl KillOnDrop {
    /// It has ended.
    fn disarm(mut self) {
        self.0 = None;
    }
}

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        if let Some(pid) = self.0 {
            let _ = kill_process(pid, Signal::KILL);
        }
    }
}

/// A file's text from `offset` on.
pub fn read_from(path: &Path, offset: u64) -> anyhow::Result<String> {
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(offset))?;
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pid_counts_only_with_the_nodes_configuration() {
        let own = std::process::id();
        assert!(!runs_with(own, Path::new("/no/such/node.toml")));
        assert!(!runs_with(u32::MAX, Path::new("")));
    }

    #[test]
    fn a_process_has_a_peak() {
        let peak = peak_memory(std::process::id());
        assert!(peak.is_some_and(|bytes| bytes > 100_000), "{peak:?}");
        assert_eq!(peak_memory(u32::MAX), None);
    }
}
