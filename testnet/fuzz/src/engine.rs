//! The fuzzing loop: chooses an input, mutates it, runs the target and evaluates the result.
//!
//! Inputs whose result, ignoring numbers, was not seen before are kept, because they reached new
//! code. This is coarser than branch coverage, but needs no special compiler.

use std::collections::HashSet;
use std::fs;
use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};

use crate::mutate::{Rng, mutate};
use crate::targets::Target;

/// Inputs that are mutated: enough for every kind of answer.
const MAX_POOL: usize = 600;
/// One input may take so much processor time; a stall is a bug. Real time would depend on the machine's load.
const MAX_INPUT_TIME: Duration = Duration::from_secs(2);
/// An answer's kind shows at its front.
const MAX_ANSWER: usize = 160;
/// After so many bugs a target is left alone.
const MAX_BUGS: usize = 5;

/// When a target has had enough.
#[derive(Debug, Clone, Copy)]
pub enum Limit {
    Runs(u64),
    Time(Duration),
}

/// Panics anywhere in this process, and the last one's message.
static PANICS: AtomicUsize = AtomicUsize::new(0);
static LAST_PANIC: Mutex<String> = Mutex::new(String::new());

/// Runs one target, and returns the number of bugs found.
pub fn run(
    mut target: Box<dyn Target>,
    limit: Limit,
    seed: u64,
    corpus: &Path,
    keep: bool,
) -> anyhow::Result<usize> {
    panic::set_hook(Box::new(|info| {
        PANICS.fetch_add(1, Ordering::SeqCst);
        *LAST_PANIC.lock().unwrap_or_else(PoisonError::into_inner) = info.to_string();
    }));
    let folder = corpus.join(target.name());
    let mut pool = target.seeds();
    pool.extend(read_corpus(&folder)?);
    let mut stats = Stats::default();
    let first = pool.len();
    for input in pool.clone() {
        stats.feed(&mut *target, &input, &folder)?;
    }

    let mut rng = Rng(seed);
    let began = Instant::now();
    while stats.bugs < MAX_BUGS {
        match limit {
            Limit::Runs(runs) if stats.runs >= runs + first as u64 => break,
            Limit::Time(time) if began.elapsed() >= time => break,
            _ => {}
        }
        let mut input = pool[rng.below(pool.len())].clone();
        let other = &pool[rng.below(pool.len())];
        mutate(&mut input, other, &mut rng);
        if stats.feed(&mut *target, &input, &folder)? && pool.len() < MAX_POOL {
            if keep {
                write(&folder, "found", &input)?;
            }
            pool.push(input);
        }
    }
    let seconds = began.elapsed().as_secs_f64();
    println!(
        "{:<14} {:>12} {:>8.1} {:>9.0} {:>8} {:>7.1}ms {:>5}",
        target.name(),
        stats.runs,
        seconds,
        stats.runs as f64 / seconds.max(0.001),
        stats.answers.len(),
        stats.longest.as_secs_f64() * 1e3,
        stats.bugs
    );
    let _ = panic::take_hook();
    Ok(stats.bugs)
}

#[derive(Default)]
struct Stats {
    runs: u64,
    answers: HashSet<String>,
    longest: Duration,
    bugs: usize,
}

impl Stats {
    /// Runs one input, and returns whether its result is new.
    fn feed(
        &mut self,
        target: &mut dyn Target,
        input: &[u8],
        folder: &Path,
    ) -> anyhow::Result<bool> {
        let panics = PANICS.load(Ordering::SeqCst);
        let began = processor_time();
        let answer = panic::catch_unwind(AssertUnwindSafe(|| target.feed(input)));
        let took = processor_time().saturating_sub(began);
        self.runs += 1;
        self.longest = self.longest.max(took);
        let bug = if PANICS.load(Ordering::SeqCst) > panics {
            let message = LAST_PANIC.lock().unwrap_or_else(PoisonError::into_inner);
            Some(message.clone())
        } else if took > MAX_INPUT_TIME {
            Some(format!("took {took:?}"))
        } else {
            match &answer {
                Ok(Err(violation)) => Some(violation.clone()),
                _ => None,
            }
        };
        if let Some(bug) = bug {
            self.bugs += 1;
            let path = write(folder, "bug", input)?;
            eprintln!("{}: {bug}\n  input: {path}", target.name());
            target.reset();
            return Ok(false);
        }
        let Ok(Ok(answer)) = answer else {
            return Ok(false);
        };
        Ok(self.answers.insert(normalize(&answer)))
    }
}

fn processor_time() -> Duration {
    let used = clock_gettime(ClockId::ProcessCPUTime);
    used.try_into().unwrap_or_default()
}

/// Normalises a result: removes quoted parts, numbers and hashes.
fn normalize(answer: &str) -> String {
    let mut letters = String::new();
    let mut quoted = false;
    for c in answer.chars().take(MAX_ANSWER) {
        match c {
            '"' | '`' => quoted = !quoted,
            _ if quoted => {}
            c if c.is_ascii_alphabetic() => letters.push(c),
            c if c.is_ascii_digit() => letters.push('0'),
            _ => letters.push(' '),
        }
    }
    let word = |word: &&str| word.len() < 20 && !word.contains('0');
    letters
        .split_whitespace()
        .filter(word)
        .collect::<Vec<_>>()
        .join(" ")
}

fn read_corpus(folder: &Path) -> anyhow::Result<Vec<Vec<u8>>> {
    let Ok(entries) = fs::read_dir(folder) else {
        return Ok(Vec::new());
    };
    let mut paths = entries
        .map(|entry| Ok(entry?.path()))
        .collect::<std::io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths
        .into_iter()
        .map(fs::read)
        .collect::<std::io::Result<_>>()?)
}

fn write(folder: &Path, what: &str, input: &[u8]) -> anyhow::Result<String> {
    fs::create_dir_all(folder)?;
    let hash = cairn_ledger::hash::plain(input).to_string();
    let path = folder.join(format!("{what}-{}", hash.get(..16).unwrap_or(&hash)));
    fs::write(&path, input)?;
    Ok(path.display().to_string())
}

/// The most memory that this process ever had, in bytes.
pub fn peak_memory() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|l| l.strip_prefix("VmHWM:"))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kib * 1024)
}
