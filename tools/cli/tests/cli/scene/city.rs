//! A city with health codes, its passes, and the trust files of its gates.

use cairn_ledger::apps::health_codes::code::NAMESPACE;
use cairn_ledger::verify::health_codes::pass::Pass;
use cairn_ledger::verify::health_codes::trust::Trust;
use cairn_proto::v1::{self, CodeStatus};

use super::Scene;
use super::codes::{DAY, HOUR, Order, code, issue};
use crate::fake::Ledger;
use crate::fake::genesis::{FREE_REGION, REGION};

/// A code of another region.
pub const ELSEWHERE: u8 = 200;
pub const NEVER_ISSUED: u8 = 250;

impl Scene {
    /// The codes 0 to 99: code 1 is red, all others are green.
    pub fn city() -> Scene {
        let mut ledger = Ledger::current();
        let valid_until_ms = ledger.now + 300 * DAY;
        issue(&mut ledger, REGION, 0..=99, valid_until_ms);
        issue(
            &mut ledger,
            FREE_REGION,
            ELSEWHERE..=ELSEWHERE,
            valid_until_ms,
        );
        Order::of(CodeStatus::Red, &[(1, 1)]).give(&mut ledger);
        Scene::of(ledger)
    }

    /// When the scene's newest block was certified.
    pub fn start(&self) -> u64 {
        self.ledger.certified_ms()
    }

    /// The ledger after this many empty blocks, which are certified at this time.
    pub fn later(&self, blocks: u64, at_ms: u64) -> Ledger {
        let mut ledger = self.ledger.clone();
        for _ in 0..blocks {
            ledger.advance_to(at_ms);
        }
        ledger
    }

    /// A pass of the next block, an hour after the start.
    pub fn pass(&self, n: u8) -> Pass {
        pass(&self.later(1, self.start() + HOUR), n)
    }

    /// The path of a trust file of the scene's newest block.
    pub fn trust(&self) -> String {
        self.write("gate.trust", trust_file(&self.ledger))
    }
}

/// The pass of a code, as of the newest block.
pub fn pass(ledger: &Ledger, n: u8) -> Pass {
    let receipt = ledger.map_receipt(NAMESPACE, &code(n).0);
    Pass::of_receipt(&ledger.chain, &receipt).unwrap()
}

/// A trust file of the newest block, valid for 30 days.
pub fn trust_file(ledger: &Ledger) -> Vec<u8> {
    let trust = Trust::of(v1::TrustFile {
        ledgers: vec![v1::TrustedLedger {
            genesis: ledger.chain.bytes.clone(),
            epoch_changes: ledger.epoch_changes(),
            checkpoint: Some(ledger.checkpoint()),
        }],
        not_after_ms: ledger.certified_ms() + 30 * DAY,
        rejections: Vec::new(),
        ..Default::default()
    });
    trust.unwrap().write().to_vec()
}
