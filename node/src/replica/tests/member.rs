//! A member in memory. Its blocks are random changes of the map, under real certificates.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use cairn_consensus::{Clock as _, MapChanges, SystemClock};
use cairn_ledger::chain;
use cairn_ledger::data::checkpoint;
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::data::map::{self, MapCache};
use cairn_ledger::data::state::Overlay;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::runtime::signers;
use cairn_proto::v1;
use cairn_sim::fixture::Ledger;
use cairn_sim::rng::Rng;
use cairn_storage::{SimDisk, StateStore, View};

use crate::replica::step::{ChangesNotKept, Step};

/// Keys from which blocks choose, so that they both add and replace values.
pub const KEYS: u64 = 1_500;

pub fn key(number: u64) -> Hash {
    hash::plain(&number.to_be_bytes())
}

pub struct Member {
    pub ledger: Ledger,
    pub changes: MapChanges,
    pub epochs: Epochs,
    /// How long ago its certificates are signed.
    pub age_ms: u64,
    pub rng: Rng,
    header: v1::Header,
    store: StateStore,
    view: Option<Arc<View>>,
}

impl Member {
    /// With a first block that takes three parts. Members of one seed have the same blocks.
    pub fn new(seed: u64) -> Member {
        let ledger = Ledger::new(4, None);
        let genesis = apply::genesis_block(&ledger.chain).unwrap();
        let store = StateStore::new_unchecked(Arc::new(SimDisk::new()));
        store.commit_block(&genesis.writes, &[]).unwrap();
        let mut member = Member {
            epochs: Epochs::of_genesis(&ledger.chain),
            ledger,
            changes: MapChanges::default(),
            age_ms: 0,
            rng: Rng::new(seed),
            header: genesis.header,
            store,
            view: None,
        };
        member.changes.keep(1 << 20);
        member.block(900);
        member
    }

    pub fn view(&self) -> Arc<View> {
        self.view.clone().unwrap()
    }

    /// Certifies a block that sets up to this many values, and adds some leaves.
    pub fn block(&mut self, values: usize) {
        let rng = &self.rng;
        let pair = |_| {
            let value = rng
                .next()
                .to_be_bytes()
                .repeat(rng.between(1, 450) as usize);
            (key(rng.between(1, KEYS)), Bytes::from(value))
        };
        let pairs: BTreeMap<Hash, Bytes> = (0..values).map(pair).collect();
        let root = Hash::from_slice(&self.header.map_root).unwrap();
        let (root, mut writes) = map::update(&self.store, &MapCache::new(0), &root, pairs).unwrap();
        let leaves: Vec<Hash> = (0..rng.between(2, 40)).map(|_| key(rng.next())).collect();
        let (mut tiles, size) = (Overlay::new(&self.store), self.header.tree_size);
        let log_root = log::append(&mut tiles, &TreeId::LEDGER, size, &leaves).unwrap();
        writes.extend(tiles.into_writes());
        self.store.commit_block(&writes, &[]).unwrap();
        let height = self.header.height + 1;
        self.changes.record(height - 1..height, &writes);
        let members = self.epochs.newest();
        self.header = v1::Header {
            height,
            epoch: members.epoch,
            members_hash: chain::members_hash(members).to_bytes(),
            next_members_hash: chain::members_hash(members).to_bytes(),
            tree_size: size + leaves.len() as u64,
            log_root: log_root.to_bytes(),
            map_root: root.to_bytes(),
            ..self.header.clone()
        };
        self.certify();
    }

    /// Cosigns the newest block now.
    pub fn certify(&mut self) {
        let header = canonical::encode(&self.header);
        let (id, hash) = (&self.ledger.chain.id, checkpoint::header_hash(&header));
        let at_ms = SystemClock.now_ms() - self.age_ms;
        let members = self.epochs.set(self.header.epoch).unwrap().members.iter();
        let keys = members.map(|member| self.ledger.cosign_key(member.raft_id));
        let mut cosignatures: Vec<_> = keys
            .map(|key| checkpoint::cosign(&key, id, &hash, at_ms))
            .collect();
        cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        let certificate = v1::Checkpoint {
            header,
            cosignatures,
        };
        let certified = Arc::new(self.epochs.certify(&certificate).unwrap());
        let (snapshot, cache) = (self.store.snapshot().unwrap(), MapCache::new(0).into());
        self.view = Some(View::new(snapshot, certified, cache, Arc::default()).into());
    }

    /// Certifies a block that replaces all members.
    pub fn change_members(&mut self) {
        self.block(3);
        let mut next = self.ledger.successors();
        // Other members than those of a restart.
        next.members[0].address = "moved.example:7601".to_owned();
        next.epoch = self.epochs.newest().epoch + 1;
        self.header.next_members_hash = chain::members_hash(&next).to_bytes();
        self.certify();
        let change = v1::EpochChange {
            checkpoint: Some(self.view().checkpoint().to_proto()),
            next_members: Some(next),
            ..Default::default()
        };
        self.epochs.extend(&change).unwrap();
    }

    /// Restarts the ledger from the newest block, with new members, and certifies their first block.
    pub fn restart(&mut self) {
        let (view, next) = (self.view(), self.ledger.successors());
        let base = view.checkpoint().to_proto();
        let restart = self.ledger.restart(&base, &next, &[1, 2, 3], 1);
        let office = |signature: &v1::Signature| {
            let key = map::map_key(signers::KEY_NAMESPACE, &signature.public_key);
            view.prove(&key).unwrap()
        };
        let change = v1::EpochChange {
            checkpoint: Some(base),
            next_members: Some(next),
            offices: restart.signatures.iter().map(office).collect(),
            restart: Some(restart),
        };
        self.epochs.extend(&change).unwrap();
        self.rng = self.rng.fork();
        self.block(5);
    }

    /// All parts of the step that answers `request`.
    pub fn step(
        &self,
        mut request: v1::StreamMapRequest,
    ) -> Result<Vec<v1::StreamMapResponse>, ChangesNotKept> {
        let step = Step::new(self.view(), &self.epochs, &self.changes, &mut request)?;
        Ok(parts_of(step))
    }
}

pub fn parts_of(mut step: Step) -> Vec<v1::StreamMapResponse> {
    let mut parts = vec![step.next_part().unwrap()];
    while parts[parts.len() - 1].more {
        parts.push(step.next_part().unwrap());
    }
    parts
}
