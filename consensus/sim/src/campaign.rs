//! A campaign: runs many seeds, and reports what was run, which faults were injected and what was
//! found.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use clap::ValueEnum;

use crate::notes::Mark;
use crate::rng::Rng;
use crate::scenarios::{self, Run, Scenario};
use crate::world::Setup;

/// How many members a simulated ledger begins with.
pub const NODES: RangeInclusive<u64> = 3..=7;
/// A campaign with at least this many seeds must hit every mark. Otherwise it did not test what it
/// should.
pub const SEEDS_FOR_ALL_MARKS: u64 = 100;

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
        | Scenario::PowerLoss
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
        Scenario::Storm if rng.per_mille(500) => &Setup::LIKELY,
        // The other policies refuse the return.
        Scenario::LostDisk if rng.per_mille(750) => &[Setup::THREE, Setup::THREE, Setup::FIVE],
        Scenario::Outage | Scenario::LostDisk => &Setup::LIKELY,
        _ => &[],
    };
    let members = nodes_of(seed, what);
    rng.pick(likely).copied().unwrap_or(Setup {
        members,
        ..Setup::FOUR
    })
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

    /// Whether no seed failed, and all marks were hit that should be.
    pub fn is_good(&self) -> bool {
        let few = self.seeds < SEEDS_FOR_ALL_MARKS || self.one_scenario;
        self.failed.is_empty() && (few || self.missed().is_empty())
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
    format!("cargo run -p cairn-sim --bin sim -- --seed {seed}{nodes}{scenario}")
}

/// Runs seeds, beginning with `from`, and shows the progress in one line.
pub fn campaign(from: u64, seeds: u64, what: What) -> Report {
    const PROGRESS_INTERVAL: Duration = Duration::from_millis(500);
    let (begun, cpu) = (Instant::now(), cpu_time());
    let mut report = Report {
        one_scenario: what.scenario.is_some(),
        ..Report::default()
    };
    let mut last_progress = begun;
    for seed in from..from + seeds {
        let run = one(seed, what);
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
    report.took = begun.elapsed();
    report.cpu = cpu_time().saturating_sub(cpu);
    report
}
