//! A ledger with one block after the genesis, which records a document.

use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::verify;
use cairn_proto::v1::{self, EntryKind};

use super::Scene;
use crate::fake::Ledger;
use crate::fake::genesis::{MEMBERS, OFFICES};

const TEXT: &str = "a document";
/// How far the leader's clock is behind the clocks of the cosigning members. Less than an entry can be
/// recorded after it was signed, so that commands sign with this machine's clock.
const LEADER_BEHIND_MS: u64 = 3 * 60_000;

/// The hash of the recorded document.
pub fn document() -> Hash {
    hash::plain(TEXT.as_bytes())
}

fn body(text: &str) -> v1::Evidence {
    v1::Evidence {
        hash: hash::plain(text.as_bytes()).to_bytes(),
        title: "A document".to_owned(),
        ..Default::default()
    }
}

impl Scene {
    /// The block has the document twice: the second entry is rejected.
    pub fn with_document() -> Scene {
        let mut scene = Scene::of(Ledger::current());
        let entries = vec![scene.document_entry(), scene.document_entry()];
        scene.ledger.block(entries);
        assert_eq!(scene.ledger.header().tree_size, 1, "the entry was accepted");
        scene.ledger = scene.cosigned_by(MEMBERS.len());
        scene
    }

    /// A new entry for the recorded document.
    pub fn document_entry(&mut self) -> v1::SignedEntry {
        self.evidence(TEXT)
    }

    /// A new entry of the notary for a document with this text.
    pub fn evidence(&mut self, text: &str) -> v1::SignedEntry {
        let body = body(text);
        let draft = self.ledger.draft(EntryKind::Evidence, &body.hash, &body);
        self.ledger.sign(draft, &OFFICES[..1])
    }

    /// The ledger, with a certificate of this many members.
    pub fn cosigned_by(&self, members: usize) -> Ledger {
        let at_ms = self.ledger.now + LEADER_BEHIND_MS;
        self.ledger.cosigned(&MEMBERS[..members], at_ms)
    }

    /// The ledger with another block at the same height: all members equivocated.
    pub fn fork(&self) -> Ledger {
        let mut fork = Ledger::of(self.ledger.chain.clone());
        fork.block(Vec::new());
        fork
    }

    /// A proof file for the document's entry, with its body.
    pub fn entry_proof(&self, cosigners: usize) -> Vec<u8> {
        self.proof_file(v1::ProofFile {
            receipt: Some(self.cosigned_by(cosigners).receipt(0)),
            body: canonical::encode(&body(TEXT)),
            ..Default::default()
        })
    }

    /// A proof file for a value of the map.
    pub fn map_proof(&self, namespace: &str, key: &[u8]) -> Vec<u8> {
        self.proof_file(v1::ProofFile {
            map_receipt: Some(self.ledger.map_receipt(namespace, key)),
            ..Default::default()
        })
    }

    fn proof_file(&self, proof: v1::ProofFile) -> Vec<u8> {
        let genesis = self.ledger.chain.bytes.clone();
        verify::write_file(&v1::ProofFile { genesis, ..proof }).to_vec()
    }
}
