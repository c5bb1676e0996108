//! A scene with a running node, whose ledger the commands change.

use std::ops::Deref;

use cairn_ledger::apps::lottery::roster::tag_key_commitment;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use serde_json::Value;

use super::Scene;
use super::lottery::TAG_KEYS;
use crate::command::json;
use crate::fake::genesis::{OFFICES, REGISTRAR, public};
use crate::fake::{Ledger, Node};

pub struct Live {
    scene: Scene,
    genesis: String,
    pub node: Node,
}

impl Deref for Live {
    type Target = Scene;

    fn deref(&self) -> &Scene {
        &self.scene
    }
}

impl Live {
    /// Starts with an empty ledger.
    pub fn start() -> Live {
        Live::of(Ledger::current())
    }

    pub fn of(ledger: Ledger) -> Live {
        let scene = Scene::of(ledger);
        Live {
            genesis: scene.path("genesis.bin"),
            node: scene.node(),
            scene,
        }
    }

    /// A command's arguments, followed by the flags that name the node and the genesis file.
    pub fn args<'a>(&'a self, args: &[&'a str]) -> Vec<&'a str> {
        [
            args,
            &["--node", &self.node.url, "--genesis", &self.genesis],
        ]
        .concat()
    }

    /// Runs a command with the node, and returns its result. Only audits and lists may read through the log.
    pub fn run(&self, args: &[&str]) -> Value {
        let scans = || {
            self.node.requests::<v1::StreamBlocksRequest>().len()
                + self.node.requests::<v1::ListEntriesRequest>().len()
        };
        let (before, result) = (scans(), json(&self.args(args)));
        assert!(
            scans() == before || matches!(args, ["audit", ..] | ["entry" | "author", "list", ..]),
            "{args:?} reads the log"
        );
        result
    }

    /// Writes the rules of a closed lottery, in which `government-seed` and a second member contribute.
    pub fn lottery_rules(&self, title: &str) -> String {
        let [notary, registrar, institute] =
            [OFFICES[0], REGISTRAR, OFFICES[3]].map(|n| hex::encode(public(n)));
        let [registrar_tag, notary_tag] = TAG_KEYS.map(|key| tag_key_commitment(&key));
        let contributors = self.ledger.chain.members.members[1..3].iter();
        let contributors = contributors.map(|member| {
            let (institution, seed_key) = (&member.institution, hex::encode(&member.seed_key));
            format!("[[contributor]]\ninstitution = \"{institution}\"\nseed_key = \"{seed_key}\"\n")
        });
        let contributors = contributors.collect::<Vec<_>>().concat();
        let rules = format!(
            r#"title = "{title}"
            closed = true
            identity_rule = "text: membership number"
            rows_per_batch = 10
            max_rows = 100
            contribution_window_ms = 60000
            notice_ms = 0
            objection_window_ms = 86400000
            notary = "{notary}"
            registrar = "{registrar}"
            institute = "{institute}"
            registrar_tag_key_commitment = "{registrar_tag}"
            notary_tag_key_commitment = "{notary_tag}"
            [[tier]]
            name = "everybody"
            quota = 1
            {contributors}"#
        );
        self.write("rules.toml", rules)
    }

    /// The kinds of all entries that the node accepted, in order.
    pub fn kinds(&self) -> Vec<v1::EntryKind> {
        let envelopes = self.node.ledger().envelopes().into_iter();
        let envelopes = envelopes.map(|bytes| canonical::decode::<v1::Envelope>(&bytes).unwrap());
        envelopes.map(|envelope| envelope.kind()).collect()
    }

    /// The number of values in the accepted transactions.
    pub fn value_count(&self) -> usize {
        let ledger = self.node.ledger();
        let blocks = (1..=ledger.header().height).map(|height| {
            records::read_block(&ledger.state, height, Bodies::All)
                .unwrap()
                .unwrap()
        });
        blocks
            .flat_map(|block| {
                block
                    .proposal
                    .unwrap()
                    .entries
                    .into_iter()
                    .zip(block.outcomes)
            })
            .filter(|(_, outcome)| outcome.rejected == 0)
            .map(|(entry, _)| entry.values.len())
            .sum()
    }
}
