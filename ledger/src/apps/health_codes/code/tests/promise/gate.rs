//! A gate in [`REGION`] that follows the region's statements, with the passes of one moment.
//!
//! It runs throughout, and gets a new trust file after each entry. Whoever brings that file also brings the last
//! proofs of rejections that have ended since.

use std::sync::LazyLock;

use super::*;
use crate::verify::health_codes::pass::Pass;
use crate::verify::health_codes::pass::gate::{Gate, GatePolicy, Recognised, Verdict};
use crate::verify::health_codes::pass::testing::{City, code_of, file};
use crate::verify::health_codes::trust::{Trust, UpdateError};

/// How long its trust files last.
pub(super) const LIFE_MS: u64 = 360 * DAY_MS;

/// Another ledger: its chain id, its part of a trust file, and a green pass.
static OTHER: LazyLock<(Hash, v1::TrustedLedger, String)> = LazyLock::new(|| {
    let mut city = City::new("other");
    let checkpoint = city.checkpoint(START);
    let pass = city.pass(&code_of(0), &checkpoint).to_text();
    (city.chain.id, city.trusted(&checkpoint), pass)
});

pub(super) fn other_ledger() -> Hash {
    OTHER.0
}

/// What the gate decides about a pass.
#[derive(Debug, Clone, Copy)]
pub(super) struct Decision {
    /// `None`: the code is not valid.
    pub shown: Option<CodeStatus>,
    pub is_admitted: bool,
}

pub(super) struct Sight {
    trust: Trust,
    gate: Gate,
    /// By the numbers of their codes.
    passes: BTreeMap<u8, String>,
    brought: BTreeMap<Bytes, v1::MapReceipt>,
}

impl Sight {
    pub(crate) fn of(world: &World, before: Option<&Sight>) -> Sight {
        let (ledger, chain) = (&world.ledger, &world.ledger.chain);
        // Without a block of its own, which would change the pinned hashes.
        let mut header = ledger.tip().header;
        header.checkpoint = true;
        let checkpoint = ledger.certificate(canonical::encode(&header), &[0, 1, 2]);
        let prove =
            |namespace: &str, key: &[u8]| ledger.map_receipt(namespace, key, checkpoint.clone());
        let own = v1::TrustedLedger {
            genesis: chain.bytes.clone(),
            epoch_changes: Vec::new(),
            checkpoint: Some(checkpoint.clone()),
        };
        let mut newer = file([own], ledger.now + LIFE_MS);
        let mut brought = before.map(|it| it.brought.clone()).unwrap_or_default();
        for (id, _) in world.rejections.iter().filter(|(_, it)| !it.is_ended) {
            let key = order_rejection_key(chain.id.as_bytes(), id, REGION);
            brought.insert(id.clone(), prove(ORDER_REJECTION_NAMESPACE, &key));
        }
        newer.rejections = brought.values().cloned().collect();
        if world.recognition.is_some() {
            let key = recognition_key(OTHER.0.as_bytes(), REGION);
            newer.recognitions.push(prove(RECOGNITION_NAMESPACE, &key));
            newer.ledgers.push(OTHER.1.clone());
        }
        let newer = Trust::of(newer).unwrap();
        let trust = match before.map(|it| it.trust.updated(&newer)) {
            None | Some(Err(UpdateError::NothingNew)) => newer,
            Some(updated) => updated.unwrap(),
        };
        let pass = |n: u8| Pass::of_receipt(chain, &prove(NAMESPACE, &code(n))).unwrap();
        Sight {
            gate: Gate::new(trust.clone(), policy()),
            passes: CODES.map(|n| (n, pass(n).to_text())).into(),
            trust,
            brought,
        }
    }

    pub(crate) fn decide(&mut self, n: u8, at_ms: u64) -> Decision {
        let (proven, is_admitted) = match self.gate.judge(&self.passes[&n], at_ms, None) {
            Verdict::Accepted(proven) => (proven, true),
            Verdict::Rejected { why, proven } => (proven.ok_or(why).unwrap(), false),
        };
        let shown = proven.effective;
        Decision { shown, is_admitted }
    }

    /// Whether it admits the green pass of the other ledger.
    pub(crate) fn admits_guest(&mut self, at_ms: u64) -> bool {
        matches!(self.gate.judge(&OTHER.2, at_ms, None), Verdict::Accepted(_))
    }
}

/// Passes never get too old, so that one pass shows all later decisions.
fn policy() -> GatePolicy {
    let other = Recognised {
        chain_id: OTHER.0,
        regions: Vec::new(),
        until_ms: u64::MAX,
    };
    GatePolicy {
        max_age_ms: u64::MAX,
        clock_tolerance_ms: 0,
        recognised: vec![other],
        rejections_of: vec![REGION.to_owned()],
        ..GatePolicy::default()
    }
}
