//! What the task of an order keeps: its form, and what its review has settled.

use std::collections::{BTreeMap, BTreeSet};

use cairn_client::ids::parse_hash;
use cairn_client::system;
use cairn_ledger::engine::kinds::default_visibility;
use cairn_ledger::hash::{self, Hash};
use cairn_office::code::appeal::Filed;
use cairn_office::code::codes_file::List;
use cairn_office::code::order::Order;
use cairn_office::code::order::overlap::{RestOf, Term};
use cairn_proto::v1::{self, CodeStatus, EntryKind, OrderMode};
use serde::{Deserialize, Serialize};

/// The codes of an order, as its review has shown them.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Reviewed {
    /// The codes of its list that it leaves out, in hex.
    pub left_out: BTreeSet<String>,
    /// The root of the changes of the others, in hex. Empty in a task from before 0.1.2.
    pub root: String,
    /// The first lines that it leaves out, with the names in them.
    pub left_out_names: BTreeMap<u64, String>,
    /// Those for whom an order holds that their codes do not show.
    pub follow_ups: Vec<FollowUp>,
}

/// Some people of a task's list, and an order that holds for them without being on their codes.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FollowUp {
    /// Which order that is.
    pub origin: Origin,
    /// Its status and end.
    pub term: Term,
    /// The people's lines, and their codes in hex.
    pub people: Vec<(u64, String)>,
    /// The ledger's time of the newest of their states in the review. None in a task of 0.1.3.
    pub since_ms: Option<u64>,
}

/// The order of a [`FollowUp`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Origin {
    /// The id of the follow-up.
    pub id: String,
    /// Whose days it has.
    pub of: RestOf,
    /// In a task of 0.1.3: the id of the displaced order in hex, if the days are that one's.
    earlier: String,
}

impl Origin {
    /// That of a new follow-up.
    pub fn new(of: RestOf) -> Origin {
        Origin {
            id: hex::encode(system::random::<8>()),
            of,
            earlier: String::new(),
        }
    }

    /// The order's id. One that has left all of its people out is not on the ledger, and gets another.
    pub fn order(&self) -> Hash {
        parse_hash(&self.earlier).unwrap_or_else(|_| hash::plain(self.id.as_bytes()))
    }
}

/// What an order has set.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct InEffect {
    /// The ledger's time at which it took effect.
    pub at_ms: u64,
    /// Its status and end.
    pub term: Term,
}

/// What the form of an order says.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct NewStatus {
    /// The status.
    pub status: i32,
    /// The reason.
    pub reason: String,
    pub legal_basis: String,
    pub lapses_days: Option<u64>,
    /// The hash of the document that justifies it, in hex.
    pub evidence: String,
    pub contact: String,
    pub operator: String,
    pub rule_version: String,
    /// The id of the order that it corrects, in hex, or empty.
    pub corrects: String,
    /// The id of the granted appeal that it follows, in hex, or empty.
    pub appeal: String,
    /// The number of that appeal. None in a task of 0.1.4 or earlier.
    pub appeal_number: Option<u64>,
    /// For the days of an order that holds: the status with its end, which is fixed.
    pub term: Option<Term>,
    /// For a follow-up that 0.1.3 has stored: the lines of the list that it is for.
    pub lines: Option<BTreeSet<u64>>,
}

impl NewStatus {
    /// Makes it the correction after this appeal. The appeal is its evidence, which tells the approver which of several
    /// appeals it follows.
    pub fn follow(&mut self, appeal: &Filed) {
        self.corrects = hex::encode(&appeal.order_id);
        self.appeal = appeal.id.to_string();
        self.appeal_number = Some(appeal.state.leaf_index);
        self.evidence = appeal.id.to_string();
    }

    /// Whether it is the order of a follow-up.
    pub fn is_restoring(&self) -> bool {
        self.term.is_some() && self.corrects.is_empty()
    }

    /// The order, without what follows from its codes and its time.
    pub fn body(&self, region: &str) -> v1::StatusOrder {
        let order = v1::StatusOrder {
            region: region.to_owned(),
            reason: self.reason.clone(),
            legal_basis: self.legal_basis.clone(),
            status: self.status,
            on_lapse: self.lapses_days.map_or(0, |_| CodeStatus::Green.into()),
            evidence_commitment: parse_hash(&self.evidence).unwrap_or_default().to_bytes(),
            appeal_contact: self.contact.clone(),
            mode: OrderMode::AllOrNothing.into(),
            operator: self.operator.clone(),
            rule_version: self.rule_version.clone(),
            corrects: hex::decode(&self.corrects).unwrap_or_default().into(),
            ..Default::default()
        };
        match self.term {
            Some(term) => term.applied_to(order),
            None => order,
        }
    }

    /// The order for the codes of this list, without a resume file.
    pub fn for_codes(&self, region: &str, mut codes: List) -> Order {
        if let Some(lines) = &self.lines {
            codes.codes.retain(|it| lines.contains(&it.line));
        }
        Order {
            codes,
            order: self.body(region),
            lapses_days: self.lapses_days,
            // An order has the visibility of the entries with its codes.
            visibility: default_visibility(EntryKind::StatusChunk),
            receipt: None,
            ease: false,
            reviewed: None,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::{LIST, Task};
    use super::*;
    use crate::store::folder::{self, Folder};

    #[test]
    fn a_follow_up_that_0_1_3_has_drafted_orders_only_its_own_lines() {
        let stored = r#"{"id":"00000000000000a1","region":"lakeside","at_ms":1798913346864,"has_list":true,
            "reading":"","issue":null,"renew_until_ms":null,
            "order":{"status":2,"reason":"contact","legal_basis":"Act 7","lapses_days":null,
                "evidence":"af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262",
                "contact":"12345","operator":"7","rule_version":"1","corrects":"","appeal":"",
                "term":{"status":2,"lapses_at_ms":4733510400000,"on_lapse":1},
                "origin":{"id":"00000000000000b2","of":"new","earlier":""},"lines":[3]},
            "reviewed":{"left_out":[],"root":"","left_out_names":{},"follow_ups":[]},
            "changed_lines":[],"dropped":[],"draft":"","order_id":"","done":["",""],"answers":null}"#;
        let directory = tempfile::tempdir().unwrap();
        let desk = Folder::open(&directory.path().join("desk")).unwrap();
        let task = desk.codes().join("00000000000000a1");
        folder::create(&task).unwrap();
        folder::write(&task.join("task.json"), stored.as_bytes()).unwrap();
        // The task has the whole list of the order that it follows.
        let [first, second, third] = [1, 2, 3].map(|byte| Hash([byte; 32]));
        let list = format!("code\n{first}\n{second}\n{third}\n");
        folder::write(&task.join(LIST), list.as_bytes()).unwrap();

        let task = Task::read(&desk, "00000000000000a1").unwrap();
        let order = task.to_order(&desk).unwrap().unwrap();
        let codes = order.codes.codes.iter().map(|listed| listed.code);
        assert_eq!(Vec::from_iter(codes), [second.0]);
        assert_eq!(order.order.status(), CodeStatus::Yellow);
        assert_eq!(order.order.lapses_at_ms, 4_733_510_400_000);
    }

    #[test]
    fn a_follow_up_of_0_1_3_continues_the_order_that_was_displaced() {
        let displaced = Hash([7; 32]);
        let stored =
            format!(r#"{{"id":"00000000000000b2","of":"earlier","earlier":"{displaced}"}}"#);
        let origin: Origin = serde_json::from_str(&stored).unwrap();
        assert_eq!(origin.order(), displaced);
    }
}
