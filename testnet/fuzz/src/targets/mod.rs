//! The fuzzing targets.
//!
//! - `ledger`: entries, proofs, certificates and the genesis.
//! - `registers`: transactions, and what nodes send about registers.
//! - `passes`, `journals`: what gates and field teams read.
//! - `frames`, `inbound`: what other members send.
//! - `programs`: settings, key files and lists.

mod frames;
mod inbound;
mod journals;
mod ledger;
mod passes;
mod programs;
mod registers;

/// A decoder and the properties that must hold for it.
pub trait Target {
    /// The name, also of the corpus folder.
    fn name(&self) -> &'static str;

    /// Valid encodings as a start.
    fn seeds(&self) -> Vec<Vec<u8>>;

    /// Runs one input. `Ok`: the kind of result. `Err`: a bug.
    fn feed(&mut self, input: &[u8]) -> Result<String, String>;

    /// Discards the state that a bug may have left behind.
    fn reset(&mut self) {}
}

/// All targets.
pub fn all() -> anyhow::Result<Vec<Box<dyn Target>>> {
    let mut all = ledger::all()?;
    all.extend(registers::all()?);
    all.extend(passes::all()?);
    all.extend(journals::all()?);
    all.push(Box::new(frames::Frames));
    all.push(Box::new(inbound::Inbound::new()?));
    all.extend(programs::all()?);
    Ok(all)
}

/// A decoder that is a function.
pub struct FnTarget<F> {
    name: &'static str,
    seeds: Vec<Vec<u8>>,
    feed: F,
}

impl<F: FnMut(&[u8]) -> Result<String, String>> Target for FnTarget<F> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn seeds(&self) -> Vec<Vec<u8>> {
        self.seeds.clone()
    }

    fn feed(&mut self, input: &[u8]) -> Result<String, String> {
        (self.feed)(input)
    }
}

/// A target of a function.
pub fn fn_target<F>(name: &'static str, seeds: Vec<Vec<u8>>, feed: F) -> Box<dyn Target>
where
    F: FnMut(&[u8]) -> Result<String, String> + 'static,
{
    Box::new(FnTarget { name, seeds, feed })
}

/// Fails unless `holds`.
pub fn require(holds: bool, what: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(what.to_owned()) }
}
