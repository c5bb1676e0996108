//! Random histories of orders, lapses, mandates, keys and erasures. What the ledger's state says about them
//! is what the monitor, `entry list` and the report must say, on both listeners.

use std::collections::{BTreeMap, BTreeSet};

use cairn_ledger::apps::health_codes::code;
use cairn_ledger::data::map;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::runtime::signers;
use cairn_proto::v1::{self, CodeStatus, EntryKind, Role, Visibility};
use prost::Message;

use super::auditor::Auditor;
use super::stories::{city, erase};
use crate::command::{cairn, stdout_of};
use crate::fake::genesis::{AUTHORITY, HEALTH, OFFICES, REGION, mandate, public};
use crate::fake::{Ledger, Node};
use crate::scene::codes::{self, GRANTERS, HOUR, Order};

const STATUSES: [CodeStatus; 3] = [CodeStatus::Green, CodeStatus::Yellow, CodeStatus::Red];

struct History {
    ledger: Ledger,
    random: Hash,
    /// The present keys of the authority and of the office that approves its orders.
    keys: [u8; 2],
    next_key: u8,
    erasable: Vec<v1::SignedEntry>,
    /// The orders by which a code is red, or will be.
    red_orders: BTreeSet<String>,
    /// By an author's id, the entries that it has signed or approved.
    signed: BTreeMap<String, BTreeSet<String>>,
}

impl History {
    fn below(&mut self, end: u8) -> u8 {
        self.random = hash::plain(&self.random.0);
        self.random.0[0] % end
    }

    fn code(&self, n: u8) -> v1::CodeState {
        let state = map::message(&self.ledger.state, code::NAMESPACE, &codes::code(n).0);
        state.unwrap().unwrap()
    }

    /// Records an entry, public or restricted, and reads its effects from the state. None if it is rejected.
    fn record(
        &mut self,
        kind: EntryKind,
        subject: &[u8],
        body: &impl Message,
        by: &[u8],
    ) -> Option<v1::SignedEntry> {
        let mut draft = self.ledger.draft(kind, subject, body);
        draft.visibility = [Visibility::Public, Visibility::Restricted][usize::from(self.below(2))];
        let entry = self.ledger.sign(draft, by);
        let author = |it: &v1::Signature| {
            signers::signer(&self.ledger.state, &it.public_key)
                .unwrap()
                .unwrap()
        };
        let authors: Vec<_> = entry.signatures.iter().map(author).collect();
        let outcome = self.ledger.block(vec![entry.clone()]).pop()?;
        for author in authors {
            let signed = self.signed.entry(hex::encode(author)).or_default();
            signed.insert(hex::encode(&outcome.entry_id));
        }
        for state in (1..=8).map(|n| self.code(n)).collect::<Vec<_>>() {
            if [state.status(), state.on_lapse()].contains(&CodeStatus::Red) {
                self.red_orders.insert(hex::encode(&state.order_id));
            }
        }
        (outcome.rejected == 0).then_some(entry)
    }

    fn order(&mut self) -> Option<()> {
        let n = 1 + self.below(8);
        let sequence = self.code(n).sequence;
        let mut order = Order::of(STATUSES[usize::from(self.below(3))], &[(n, sequence)]).body;
        if self.below(2) == 0 {
            order.lapses_at_ms = self.ledger.now + 2 * HOUR;
            order.on_lapse = STATUSES[usize::from(self.below(3))].into();
        }
        let keys = self.keys;
        let id = hash::plain(
            &self
                .record(EntryKind::StatusOrder, &[], &order, &keys)?
                .envelope,
        );
        let chunk = v1::StatusChunk {
            order_id: id.to_bytes(),
            first_change: 0,
            codes: codes::codes([n]),
            expected_sequences: vec![sequence],
            blind: vec![17; 32].into(),
        };
        let entry = self.record(EntryKind::StatusChunk, &id.0, &chunk, &keys[..1])?;
        let envelope: v1::Envelope = canonical::decode(&entry.envelope).unwrap();
        self.erasable
            .extend((envelope.visibility() == Visibility::Restricted).then_some(entry));
        Some(())
    }

    fn step(&mut self) {
        let authority = public(AUTHORITY);
        match self.below(10) {
            0 | 1 => {
                let at = usize::from(self.below(2));
                let (author, public_key) = (public([AUTHORITY, HEALTH][at]), public(self.next_key));
                let rekey = v1::AuthorRekey { author, public_key };
                self.record(EntryKind::AuthorRekey, &rekey.author, &rekey, &OFFICES)
                    .unwrap();
                (self.keys[at], self.next_key) = (self.next_key, self.next_key + 1);
            }
            2 => {
                let revoke = v1::MandateRevoke {
                    authority: authority.clone(),
                    region: REGION.to_owned(),
                };
                self.record(EntryKind::MandateRevoke, &authority, &revoke, &GRANTERS);
                self.order();
                self.record(
                    EntryKind::MandateGrant,
                    &authority,
                    &mandate(REGION, Role::Health),
                    &GRANTERS,
                );
            }
            3 => self
                .erasable
                .pop()
                .iter()
                .for_each(|entry| erase(&mut self.ledger, entry)),
            4 => self.ledger.advance_to(self.ledger.now + HOUR),
            _ => drop(self.order()),
        }
    }
}

#[test]
fn events_tables_lists_and_reports_agree_with_the_state() {
    for seed in 0..4 {
        let mut history = History {
            ledger: city(),
            random: Hash([seed; 32]),
            keys: [AUTHORITY, HEALTH],
            next_key: 130,
            erasable: Vec::new(),
            red_orders: BTreeSet::new(),
            signed: BTreeMap::new(),
        };
        (0..30).for_each(|_| history.step());
        let (ledger, health) = (&history.ledger, hex::encode(public(HEALTH)));
        let approved = &history.signed[&health];
        assert!(!history.red_orders.is_empty(), "seed {seed}");
        for node in [Node::start(ledger), Node::for_auditors(ledger)] {
            let auditor = Auditor::of(ledger);
            auditor.configure(&format!(
                "watch_keys = ['{health}']\norders.statuses = ['red']"
            ));
            let run = auditor.once(&[&node.url], &[], 0);
            let entries = |name| {
                let events = run.all(name).into_iter();
                BTreeSet::from_iter(
                    events.map(|it| it["details"]["entry"].as_str().unwrap().to_owned()),
                )
            };
            let rows = |sql: &str| BTreeSet::from_iter(auditor.query(sql));
            assert_eq!(entries("order"), history.red_orders, "seed {seed}");
            let red = rows("SELECT id FROM orders WHERE 'red' IN (status, on_lapse)");
            assert_eq!(red, history.red_orders, "seed {seed}");
            assert_eq!(&entries("watched-key"), approved, "seed {seed}");
            let approvals =
                rows("SELECT entry FROM approvals WHERE approver_name = 'Health office'");
            assert_eq!(&approvals, approved, "seed {seed}");
            assert!(rows("SELECT id FROM authors WHERE public_key IS NULL").is_empty());

            let list = [
                "entry",
                "list",
                "--signer",
                &health,
                "--rejected",
                "-o",
                "json",
                "--all",
            ];
            let list = stdout_of(&cairn(&node.args(&list)).assert().success());
            let report = auditor.path("report.html").display().to_string();
            let args = ["audit", "report", "--office", &health, "--out", &report];
            cairn(&node.args(&args)).assert().success();
            for text in [list, auditor.read("report.html")] {
                assert!(approved.iter().all(|id| text.contains(id)), "seed {seed}");
            }
        }
    }
}
