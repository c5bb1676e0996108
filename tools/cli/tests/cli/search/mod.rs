//! Auditors' queries: `lists` of entries and authors, `reports`, and proofs as `grpcurl` prints them. `lies`
//! has nodes that hide something, and `indexes` the searches that skip blocks. `author_logs` has
//! the searches by author that one node proves. `saved_responses` has real responses of
//! every call, and `consistency` the proof that a log extends an earlier one.

mod author_logs;
mod consistency;
pub mod grpcurl;
pub mod indexes;
mod lies;
mod lists;
mod reports;
mod saved_responses;

use cairn_client::system::now_ms;
use cairn_ledger::governance::members;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, CodeStatus, EntryKind, RejectReason, Role};
use serde_json::Value;

use crate::command::json;
use crate::fake::genesis::{AUTHORITY, CREATED_MS, MEMBERS, OFFICES, REGION, SHOP, public};
use crate::fake::{Ledger, Node};
use crate::scene::codes::{DAY, Order, issue};

/// An author that is registered later, with its first and its second key.
const LATE: [u8; 2] = [30, 31];
/// Its name, which a spreadsheet program or a browser would run.
const LATE_NAME: &str = "=HYPERLINK(\"x\")<script>";
/// The governance key of a member that joins later.
const JOINED: u8 = 15;

/// A ledger of three days.
struct Story {
    ledger: Ledger,
    order: Hash,
    /// An order outside of the mandate.
    rejected: Hash,
}

impl Story {
    fn new() -> Story {
        let mut ledger = Ledger::new();
        issue(&mut ledger, REGION, 1..=3, CREATED_MS + 30 * DAY);
        let order = Order::of(CodeStatus::Red, &[(1, 1)]).give(&mut ledger);
        let mut outside = Order::of(CodeStatus::Red, &[(2, 1)]).body;
        outside.region = "elsewhere".to_owned();
        let outside = ledger.draft(EntryKind::StatusOrder, &[], &outside);
        let outside = ledger.sign(outside, &[AUTHORITY]);
        let rejected = hash::plain(&outside.envelope);
        assert_eq!(
            ledger.block(vec![outside])[0].rejected(),
            RejectReason::OutsideMandate
        );

        ledger.advance_to(CREATED_MS + DAY);
        change_authors(&mut ledger);

        ledger.advance_to(CREATED_MS + 2 * DAY);
        // The second one is rejected.
        let documents =
            ["deed", "deed", "film"].map(|text| document(&mut ledger, text, OFFICES[0]));
        ledger.block(documents.into());
        join(&mut ledger);
        ledger.block(Vec::new());
        Story {
            ledger,
            order,
            rejected,
        }
    }

    /// A node whose certificate is ahead of this machine's time, so that it stays recent.
    fn node(&self) -> Node {
        Node::start(&self.recent())
    }

    fn recent(&self) -> Ledger {
        self.ledger.cosigned(&MEMBERS, now_ms() + DAY)
    }
}

fn document(ledger: &mut Ledger, text: &str, author: u8) -> v1::SignedEntry {
    let body = v1::Evidence {
        hash: hash::plain(text.as_bytes()).to_bytes(),
        title: format!("The {text}"),
        ..Default::default()
    };
    let draft = ledger.draft(EntryKind::Evidence, &body.hash, &body);
    ledger.sign(draft, &[author])
}

/// A new author records a document with each of its keys, and the shop is revoked.
fn change_authors(ledger: &mut Ledger) {
    let author = v1::Author {
        public_key: public(LATE[0]),
        name: LATE_NAME.to_owned(),
        role: Role::Notary.into(),
        ..Default::default()
    };
    let id = public(LATE[0]);
    ledger.submit(EntryKind::AuthorRegister, &OFFICES, &id, &author);
    let first = document(ledger, "letter", LATE[0]);
    ledger.record(first);
    let rekey = v1::AuthorRekey {
        author: id.clone(),
        public_key: public(LATE[1]),
    };
    ledger.submit(EntryKind::AuthorRekey, &OFFICES, &id, &rekey);
    let second = document(ledger, "reply", LATE[1]);
    ledger.record(second);
    let author = public(SHOP);
    let revoke = v1::AuthorRevoke { author };
    ledger.submit(EntryKind::AuthorRevoke, &OFFICES, &revoke.author, &revoke);
}

fn join(ledger: &mut Ledger) {
    let mut set = members::newest(&ledger.state).unwrap().unwrap();
    set.epoch += 1;
    set.members.push(v1::Member {
        institution: "Institution 5".to_owned(),
        role: Role::Institute.into(),
        cosign_key: public(5),
        peer_id: vec![5; 38].into(),
        office_key: public(JOINED),
        ..Default::default()
    });
    set.policy.as_mut().unwrap().threshold = 4;
    let next_members = Some(set);
    let change = v1::MembershipChange { next_members };
    ledger.submit(EntryKind::MembershipChange, &OFFICES, &[], &change);
}

fn id(n: u8) -> String {
    hex::encode(public(n))
}

/// The result of `cairn entry list` with these flags.
fn list(node: &Node, flags: &[&str]) -> Vec<Value> {
    let listed = json(&node.args(&[&["entry", "list"], flags].concat()));
    listed.as_array().unwrap().clone()
}

/// The values of one key, with blanks between them.
fn column(entries: &[Value], key: &str) -> String {
    let values = entries
        .iter()
        .map(|entry| entry[key].to_string().replace('"', ""));
    values.collect::<Vec<_>>().join(" ")
}
