//! A campaign: runs many seeds, and reports what was run, which faults were injected and what was
//! found.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use cairn_consensus::SnapshotRules;
use cairn_ledger::chain::NEWEST_RULES;
use clap::ValueEnum;

use crate::mechanisms::{Mechanism, Mechanisms, Pair, possible_pairs};
use crate::notes::Mark;
use crate::rng::Rng;
use crate::scenarios::{self, Run, Scenario};
use crate::world::{Setup, locked};

/// How many members a simulated ledger begins with.
pub const NODES: RangeInclusive<u64> = 3..=7;
/// A campaign with at least this many seeds must hit every mark and every possible pair of mechanisms. Otherwise it
/// did not test what it should.
pub const SEEDS_FOR_COVERAGE: u64 = 1_000;

/// The settings that are the same for all seeds. The rest is drawn from each seed.
#[derive(Debug, Clone, Copy, Default)]
pub struct What {
    /// The number of members at the beginning.
    pub nodes: Option<u64>,
    pub scenario: Option<Scenario>,
}

impl What {
    pub fn scenario(self, seed: u64) -> Scenario {
        self.scenario.unwrap_or(Scenario::of(seed))
    }
}

/// The number of members for a seed, unless it is fixed. Some scenarios need at least four.
/// Scenarios with changing members begin with four.
fn nodes_of(seed: u64, what: What) -> u64 {
    let scenario = what.scenario(seed);
    if matches!(scenario, Scenario::Members | Scenario::Newcomer) {
        return 4;
    }
    let drawn = Rng::new(seed ^ 0x6e6f_6465).between(*NODES.start(), *NODES.end());
    if scenario == Scenario::LyingMember {
        // `scenarios::liar` explains why the number must be even.
        return what.nodes.unwrap_or(drawn).clamp(4, 6) & !1;
    }
    what.nodes.unwrap_or(drawn).max(match scenario {
        // The other scenarios need four: one member is down or lies, and the rest must be able to
        // certify.
        Scenario::Storm
        | Scenario::LeaderAhead
        | Scenario::HeldBack
        | Scenario::OmittingLeader
        | Scenario::FalseComplaints
        | Scenario::Outage
        | Scenario::LostDisk => 3,
        _ => 4,
    })
}

/// The members and the policy for a seed.
pub fn setup_of(seed: u64, what: What) -> Setup {
    let rng = Rng::new(seed ^ 0x0070_6f6c_6963);
    let likely: &[Setup] = match what.scenario(seed) {
        _ if what.nodes.is_some() => &[],
        Scenario::Storm if rng.per_mille(800) => &[
            Setup::THREE,
            Setup::THREE,
            Setup::DETECT_ONLY,
            Setup::DETECT_ONLY,
            Setup::FOUR,
            Setup::LONE_NOTARY,
            Setup::FIVE,
        ],
        // The other policies refuse the return.
        Scenario::LostDisk if rng.per_mille(750) => &[Setup::THREE, Setup::THREE, Setup::FIVE],
        Scenario::Outage | Scenario::LostDisk => &Setup::LIKELY,
        _ => &[],
    };
    let members = nodes_of(seed, what);
    let shape = rng.pick(likely).copied().unwrap_or(Setup {
        members,
        ..Setup::FOUR
    });
    match what.scenario(seed) {
        Scenario::Storm => swarm(shape, &rng),
        _ => shape,
    }
}

/// Draws the mechanisms, the edition and the sizes of a storm.
fn swarm(shape: Setup, rng: &Rng) -> Setup {
    // Many faults at once keep a ledger from doing anything.
    let (of_faults, of_others) = (rng.between(150, 600), rng.between(300, 900));
    let share = |it| {
        if it != Mechanism::Kill && Mechanisms::TRANSIENT.has(it) {
            of_faults
        } else {
            of_others
        }
    };
    let mechanisms: Mechanisms = Mechanisms::ALL
        .iter()
        // Few ledgers allow `resume`, so all of those use it.
        .filter(|it| {
            if *it == Mechanism::Resume {
                shape.threshold.is_some()
            } else {
                rng.per_mille(share(*it))
            }
        })
        .collect();
    let any = |values: &[u64]| *rng.pick(values).unwrap();
    let size_for = |mechanism, values| u64::from(mechanisms.has(mechanism)) * any(values);
    let newest = NEWEST_RULES - u32::from(mechanisms.has(Mechanism::EditionChange));
    Setup {
        erasures: Some(newest.min(u32::try_from(rng.between(1, 3 * u64::from(newest))).unwrap())),
        checkpoint_every: *rng.pick(&[2, 5, 100]).unwrap(),
        snapshots: SnapshotRules {
            every_blocks: any(&[10, 25, 100]),
            log_bytes: size_for(Mechanism::LongLog, &[64 << 10, 4 << 30]),
            after_erasure: Duration::from_secs(any(&[0, 5, 1_800, 1_800])),
            ..shape.snapshots
        },
        page_bytes: usize::try_from(size_for(Mechanism::HeldPages, &[8 << 10, 1 << 20])).unwrap(),
        mechanisms,
        ..shape
    }
}

/// Runs one seed like in a campaign.
pub fn one(seed: u64, what: What) -> Run {
    scenarios::run(seed, setup_of(seed, what), what.scenario(seed))
}

/// The results of a campaign.
#[derive(Default)]
pub struct Report {
    pub seeds: u64,
    pub simulated: Duration,
    pub took: Duration,
    /// The processor time of the campaign.
    pub cpu: Duration,
    pub acknowledged: u64,
    pub events: u64,
    pub faults: BTreeMap<&'static str, u64>,
    pub marks: BTreeMap<Mark, u64>,
    /// In how many seeds each pair was active together.
    pub pairs: BTreeMap<Pair, u64>,
    pub longest_calm: Duration,
    pub failed: Vec<(u64, String)>,
    /// Whether all seeds ran the same scenario, which cannot hit every mark.
    one_scenario: bool,
}

impl Report {
    fn add(&mut self, seed: u64, run: Run) {
        self.seeds += 1;
        self.simulated += run.simulated;
        self.events += run.events;
        for (fault, count) in run.notes.faults() {
            *self.faults.entry(fault).or_default() += count;
        }
        for (mark, count) in run.notes.marks() {
            *self.marks.entry(mark).or_default() += count;
        }
        for pair in run.notes.pairs() {
            *self.pairs.entry(pair).or_default() += 1;
        }
        self.longest_calm = self.longest_calm.max(run.notes.longest_calm());
        match run.outcome {
            Ok(acknowledged) => self.acknowledged += acknowledged,
            Err(violation) => self.failed.push((seed, violation.to_string())),
        }
    }

    /// Marks that no seed hit.
    pub fn missed(&self) -> Vec<Mark> {
        let hit = |mark: &Mark| self.marks.contains_key(mark);
        Mark::ALL.into_iter().filter(|mark| !hit(mark)).collect()
    }

    /// Whether no seed failed, and all marks and pairs were hit that should be.
    pub fn is_good(&self) -> bool {
        let few = self.seeds < SEEDS_FOR_COVERAGE || self.one_scenario;
        self.failed.is_empty()
            && (few
                || (self.missed().is_empty()
                    && possible_pairs().all(|it| self.pairs.contains_key(&it))))
    }

    fn print_pairs(&self) {
        const RAREST: usize = 10;
        let seeds = |pair| (self.pairs.get(&pair).copied().unwrap_or(0), pair);
        let mut pairs = Vec::from_iter(possible_pairs().map(seeds));
        pairs.sort_unstable();
        let (all, missed) = (pairs.len(), pairs.partition_point(|(seeds, _)| *seeds == 0));
        println!(
            "pairs               {} of {all} were active together; seeds of the rarest:",
            all - missed
        );
        let shown = if self.seeds < SEEDS_FOR_COVERAGE {
            RAREST
        } else {
            RAREST.max(missed)
        };
        for (seeds, (a, b)) in &pairs[..shown] {
            println!("  {seeds:>8}  {a} and {b}");
        }
    }

    pub fn print(&self, what: What) {
        let faults: u64 = self.faults.values().sum();
        let minutes = self.cpu.as_secs_f64() / 60.0;
        println!("seeds               {}", self.seeds);
        println!(
            "simulated           {:.2} hours",
            self.simulated.as_secs_f64() / 3600.0
        );
        println!(
            "took                {:.1} s, {:.1} s of CPU",
            self.took.as_secs_f64(),
            self.cpu.as_secs_f64()
        );
        println!("events              {}", self.events);
        println!(
            "acknowledged        {} entries, all proven",
            self.acknowledged
        );
        println!("faults              {faults}");
        for (fault, count) in &self.faults {
            println!("  {count:>8}  {fault}");
        }
        #[allow(clippy::cast_precision_loss, reason = "for display")]
        let rate = faults as f64 / minutes;
        println!("faults per minute   {rate:.0} of CPU");
        println!("marks");
        for mark in Mark::ALL {
            let count = self.marks.get(&mark).copied().unwrap_or(0);
            let hit = if count > 0 { "hit" } else { "NOT HIT" };
            println!("  {count:>8}  {hit:<8} {}", mark.name());
        }
        self.print_pairs();
        println!(
            "longest recovery    {:.1?} after the end of the faults",
            self.longest_calm
        );
        println!("violations          {}", self.failed.len());
        for (seed, found) in &self.failed {
            println!("  seed {seed}: {found}\n  replay: {}", replay(*seed, what));
        }
    }
}

/// The processor time of this process so far.
fn cpu_time() -> Duration {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    Duration::try_from(time).unwrap_or_default()
}

/// The command that runs this seed again.
pub fn replay(seed: u64, what: What) -> String {
    let nodes = what.nodes.map(|nodes| format!(" --nodes {nodes}"));
    let scenario = what
        .scenario
        .as_ref()
        .and_then(ValueEnum::to_possible_value);
    let scenario = scenario.map(|scenario| format!(" --scenario {}", scenario.get_name()));
    let (nodes, scenario) = (nodes.unwrap_or_default(), scenario.unwrap_or_default());
    format!("cargo sim --seed {seed}{nodes}{scenario}")
}

/// Runs seeds, beginning with `from`, on all cores, and shows the progress in one line.
pub fn campaign(from: u64, seeds: u64, what: What) -> Report {
    const PROGRESS_INTERVAL: Duration = Duration::from_millis(500);
    let (begun, cpu) = (Instant::now(), cpu_time());
    let mut report = Report {
        one_scenario: what.scenario.is_some(),
        ..Report::default()
    };
    let mut last_progress = begun;
    for (seed, run) in on_all_cores(
        Vec::from_iter(from..from + seeds).into_iter(),
        move |seed| (seed, one(seed, what)),
    ) {
        if let Err(violation) = &run.outcome {
            eprintln!("\rseed {seed}: {violation}\nreplay: {}", replay(seed, what));
        }
        report.add(seed, run);
        if last_progress.elapsed() >= PROGRESS_INTERVAL {
            last_progress = Instant::now();
            let (done, found) = (report.seeds, report.failed.len());
            let missed = report.missed().len();
            eprint!("\r{done} of {seeds} seeds, {found} violations, {missed} marks to hit ");
            let _ = std::io::stderr().flush();
        }
    }
    eprintln!();
    report.failed.sort_unstable();
    report.took = begun.elapsed();
    report.cpu = cpu_time().saturating_sub(cpu);
    report
}

/// The results of `work` for all items, in the order in which they end.
pub fn on_all_cores<I: ExactSizeIterator + Send + 'static, T: Send + 'static>(
    items: I,
    work: impl Fn(I::Item) -> T + Copy + Send + 'static,
) -> impl Iterator<Item = T> {
    let (count, items, (sender, results)) =
        (items.len(), Arc::new(Mutex::new(items)), mpsc::channel());
    for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
        let (items, sender) = (items.clone(), sender.clone());
        thread::spawn(move || {
            std::iter::from_fn(|| locked(&items).next()).all(|it| sender.send(work(it)).is_ok())
        });
    }
    (0..count).map(move |_| {
        results
            .recv()
            .expect("a thread has panicked outside a simulation")
    })
}
