//! `cairn-fuzz`: runs every decoder of untrusted data with mutated inputs.
//!
//! No input may make a target panic, take long, or accept data that were never signed. Inputs are
//! mutations of valid encodings (made at the start from the ledger's vectors and a cluster in this
//! process) and of `testnet/fuzz/corpus/`; a seed repeats them. Inputs with a new kind of result are
//! mutated further. It is an ordinary program in stable Rust and needs only cargo.
//!
//! # Modules
//!
//! - `engine`: the fuzzing loop, which keeps inputs and reports bugs.
//! - `mutate`: the mutations, and their random numbers.
//! - `targets`: the decoders, each with its valid inputs and the properties that must hold.

// These do not panic on a closed pipe.
#[macro_use(eprintln, println)]
extern crate anstream;

mod engine;
mod mutate;
mod targets;

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Parser;

/// Runs every decoder of untrusted data with mutated inputs
#[derive(Debug, Parser)]
#[command(name = "cairn-fuzz", version)]
struct Cli {
    /// Only targets whose name contains this
    #[arg(value_name = "TARGET")]
    only: Option<String>,
    /// How long each target runs
    #[arg(long, default_value_t = 30, value_name = "N")]
    seconds: u64,
    /// How many inputs each target gets, instead of a time
    #[arg(long, value_name = "N")]
    runs: Option<u64>,
    /// Repeats the mutations of another run
    #[arg(long, default_value_t = 1, value_name = "N")]
    seed: u64,
    /// Inputs that are kept, a folder a target
    #[arg(long, default_value = "testnet/fuzz/corpus", value_name = "DIR")]
    corpus: PathBuf,
    /// Write inputs that found something new into the corpus
    #[arg(long)]
    keep: bool,
}

fn main() -> ExitCode {
    let cli = Cli::parse();
    let limit = match cli.runs {
        Some(runs) => engine::Limit::Runs(runs),
        None => engine::Limit::Time(Duration::from_secs(cli.seconds)),
    };
    match run(&cli, limit) {
        Ok(0) => ExitCode::SUCCESS,
        Ok(failed) => {
            eprintln!("{failed} inputs are bugs; run again to replay what was kept of them");
            ExitCode::FAILURE
        }
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(cli: &Cli, limit: engine::Limit) -> anyhow::Result<usize> {
    let (mut targets, only) = (targets::all()?, cli.only.as_deref().unwrap_or_default());
    let names = targets
        .iter()
        .map(|it| it.name())
        .collect::<Vec<_>>()
        .join(", ");
    targets.retain(|target| target.name().contains(only));
    anyhow::ensure!(
        !targets.is_empty(),
        "no target's name contains \"{only}\"; choose one of {names}"
    );
    let mut failed = 0;
    println!(
        "{:<14} {:>12} {:>8} {:>9} {:>8} {:>9} {:>5}",
        "target", "executions", "seconds", "per s", "answers", "longest", "bugs"
    );
    for target in targets {
        failed += engine::run(target, limit, cli.seed, &cli.corpus, cli.keep)?;
    }
    if let Some(peak) = engine::peak_memory() {
        println!("peak memory of the whole run: {} MiB", peak >> 20);
    }
    Ok(failed)
}
