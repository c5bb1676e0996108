//! State and functions that the parts of the demo share.

use serde_json::Value;

use super::Options;
use crate::harness::cairn::Field;
use crate::harness::keys::Seed;
use crate::scene::Scene;

/// Something that the ledger acknowledged, and must never lose.
#[derive(Debug, Clone)]
pub struct Acknowledged {
    pub what: String,
    pub entry_id: String,
    pub leaf_index: u64,
}

/// The demo under way.
#[derive(Debug)]
pub struct Demo {
    pub scene: Scene,
    pub options: Options,
    pub seed: Option<Seed>,
    pub acknowledged: Vec<Acknowledged>,
}

impl Demo {
    pub fn new(scene: Scene, options: Options) -> Demo {
        Demo {
            scene,
            seed: options.seed.as_deref().map(Seed::new),
            options,
            acknowledged: Vec::new(),
        }
    }

    /// Remembers what a command says was recorded.
    pub fn remember(&mut self, what: &str, answer: &Value) -> anyhow::Result<()> {
        self.acknowledged.push(Acknowledged {
            what: what.to_owned(),
            entry_id: Field(answer, "entry_id").text()?,
            leaf_index: Field(answer, "leaf_index").number()?,
        });
        Ok(())
    }

    /// 32 bytes that nobody else has, or the rehearsal's.
    pub fn random(&self, label: &str) -> anyhow::Result<[u8; 32]> {
        if let Some(seed) = &self.seed {
            return Ok(seed.derive(label));
        }
        let mut bytes = [0; 32];
        getrandom::fill(&mut bytes).map_err(|error| anyhow::anyhow!("no randomness: {error}"))?;
        Ok(bytes)
    }
}
