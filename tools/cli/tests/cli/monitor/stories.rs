//! Ledgers for the monitor's tests, also ones that no honest member would certify.

use bytes::Bytes;
use cairn_ledger::data::checkpoint::{cosign, header_hash};
use cairn_ledger::data::keyspace;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply;
use cairn_ledger::governance::members;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, CodeStatus, EntryKind};

use crate::fake::genesis::{AUTHORITY, CREATED_MS, HEALTH, MEMBERS, OFFICES, REGION, key, public};
use crate::fake::{Ledger, Node, stream};
use crate::scene::codes::{DAY, GRANTERS, Order, complete_order, issue};

/// The cosigning keys after a restart.
pub const NEW_KEYS: [u8; 4] = [101, 102, 103, 104];

/// Records a document, and returns its entry.
pub fn document(ledger: &mut Ledger, title: &str, visibility: v1::Visibility) -> v1::SignedEntry {
    let body = v1::Evidence {
        hash: hash::plain(title.as_bytes()).to_bytes(),
        title: title.to_owned(),
        ..Default::default()
    };
    let mut draft = ledger.draft(EntryKind::Evidence, &body.hash, &body);
    draft.visibility = visibility;
    let entry = ledger.sign(draft, &OFFICES[..1]);
    ledger.block(vec![entry.clone()]);
    entry
}

pub fn erase(ledger: &mut Ledger, entry: &v1::SignedEntry) {
    let erasure = v1::BodyErasure {
        entry_ids: hash::plain(&entry.envelope).to_bytes(),
        legal_basis: "article 47".to_owned(),
        ..Default::default()
    };
    ledger.submit(EntryKind::BodyErasure, &GRANTERS, &[], &erasure);
}

/// Block 1 has a document, and block 2 issues the codes 1 to 200.
pub fn city() -> Ledger {
    let mut ledger = Ledger::new();
    document(&mut ledger, "Minutes", v1::Visibility::Public);
    issue(&mut ledger, REGION, 1..=200, CREATED_MS + 30 * DAY);
    ledger
}

/// Block 1 issues the codes 1 to 200, and block 2 erases their list. A new copy cannot replay either.
pub fn with_erasure(mut ledger: Ledger) -> Ledger {
    ledger.restricted = Some(EntryKind::CodeIssue);
    issue(&mut ledger, REGION, 1..=200, u64::MAX);
    let block = records::read_block(&ledger.state, 1, Bodies::All).unwrap();
    erase(&mut ledger, &block.unwrap().proposal.unwrap().entries[0]);
    ledger
}

/// Records a restricted order for codes that no order has changed, in two blocks.
pub fn order(ledger: &mut Ledger, status: CodeStatus, codes: impl IntoIterator<Item = u8>) -> Hash {
    let changes: Vec<(u8, u64)> = codes.into_iter().map(|code| (code, 1)).collect();
    let entry = signed_order(ledger, &Order::of(status, &changes).body);
    let id = hash::plain(&entry.envelope);
    ledger.record(entry);
    complete_order(ledger, &id, &changes);
    id
}

pub fn signed_order(ledger: &mut Ledger, body: &v1::StatusOrder) -> v1::SignedEntry {
    let mut draft = ledger.draft(EntryKind::StatusOrder, &[], body);
    draft.visibility = v1::Visibility::Restricted;
    ledger.sign(draft, &[AUTHORITY, HEALTH])
}

/// Adds a block that rejects an order, because the mandate does not have its reason.
pub fn order_outside_mandate(ledger: &mut Ledger) -> v1::SignedEntry {
    let mut body = Order::of(CodeStatus::Red, &[(200, 1)]).body;
    body.reason = "protest".to_owned();
    let entry = signed_order(ledger, &body);
    let outcomes = ledger.block(vec![entry.clone()]);
    assert_eq!(outcomes[0].rejected(), v1::RejectReason::OutsideMandate);
    entry
}

/// The members in force and a fifth one.
pub fn join(ledger: &mut Ledger) {
    let mut set = members::newest(&ledger.state).unwrap().unwrap();
    set.epoch += 1;
    set.members.push(v1::Member {
        institution: "Institution 5".to_owned(),
        role: v1::Role::Institute.into(),
        cosign_key: public(5),
        peer_id: vec![5; 38].into(),
        office_key: public(15),
        address: "10.0.0.5:7000".to_owned(),
        ..Default::default()
    });
    set.policy.as_mut().unwrap().threshold = 4;
    let next_members = Some(set);
    ledger.submit(
        EntryKind::MembershipChange,
        &OFFICES,
        &[],
        &v1::MembershipChange { next_members },
    );
}

pub fn certificate(ledger: &Ledger, header: Bytes, keys: [u8; 4]) -> v1::Checkpoint {
    let sign = |n| {
        cosign(
            &key(n),
            &ledger.chain.id,
            &header_hash(&header),
            ledger.now + 5,
        )
    };
    let mut cosignatures = keys.map(sign).to_vec();
    cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    v1::Checkpoint {
        header,
        cosignatures,
    }
}

/// The ledger after new members have restarted it from its newest block.
pub fn restarted(base: &Ledger) -> Ledger {
    let mut ledger = base.clone();
    let mut next = members::newest(&ledger.state).unwrap().unwrap();
    next.epoch += 1;
    for (member, n) in next.members.iter_mut().zip(NEW_KEYS) {
        member.raft_id += 4;
        (member.cosign_key, member.peer_id) = (public(n), vec![n; 38].into());
    }
    let body = v1::MembershipRestart {
        base_hash: header_hash(&ledger.checkpoint().header).to_bytes(),
        next_members: Some(next),
        restarted_at_ms: ledger.now + 1,
        base_height: ledger.header().height,
        base_timestamp_ms: ledger.header().timestamp_ms,
    };
    let draft = ledger.draft(EntryKind::MembershipRestart, &[], &body);
    let entry = ledger.sign(draft, &OFFICES);
    let applied =
        apply::restart(&ledger.chain, &ledger.state, &ledger.checkpoint(), &entry).unwrap();
    ledger.last = applied.clone();
    ledger.state.commit(applied.writes);
    ledger
        .checkpoints
        .push(certificate(&ledger, applied.header_bytes, NEW_KEYS));
    ledger
}

/// Changes the newest block, and lets all members certify the result.
pub fn forge(ledger: &mut Ledger, change: impl FnOnce(&mut v1::Header, &mut Vec<v1::Outcome>)) {
    let mut header = ledger.header().clone();
    let block = records::read_block(&ledger.state, header.height, Bodies::None);
    let mut block = block.unwrap().unwrap();
    change(&mut header, &mut block.outcomes);
    block.header = canonical::encode(&header);
    block.proposal.as_mut().unwrap().entries.clear();
    let record = keyspace::key(keyspace::BLOCK, &[&header.height.to_be_bytes()]);
    ledger
        .state
        .commit(vec![(record, canonical::encode(&block))]);
    *ledger.checkpoints.last_mut().unwrap() = certificate(ledger, block.header, MEMBERS);
}

/// A node for auditors that changes each block before it sends it.
pub fn altering(ledger: &Ledger, change: fn(u64, &mut v1::StreamBlocksResponse)) -> Node {
    let node = Node::for_auditors(ledger);
    node.hook(move |backend, request: v1::StreamBlocksRequest| {
        let blocks = (request.first_height..=request.last_height).map(|height| {
            let honest = backend.get_block(v1::GetBlockRequest { height }).unwrap();
            let mut message = v1::StreamBlocksResponse {
                block: honest.block,
                checkpoint: honest.checkpoint,
                more: false,
            };
            change(height, &mut message);
            message
        });
        Ok(stream(blocks.collect()))
    });
    node
}

pub fn proposal(message: &mut v1::StreamBlocksResponse) -> &mut v1::Proposal {
    message.block.as_mut().unwrap().proposal.as_mut().unwrap()
}
