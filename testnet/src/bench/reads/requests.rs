//! Makes random requests for any read, from the names of its fields.

use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Context as _;
use bytes::Bytes;
use cairn_ledger::apps::health_codes::code;
use cairn_ledger::apps::kv;
use cairn_ledger::apps::kv::recorded::is_register_write;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::own_values;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::http::Route;
use cairn_proto::schema::Described as _;
use cairn_proto::v1;
use ed25519_dalek::SigningKey;
use prost::Message as _;
use serde_json::{Map, Value};

use super::AUTHOR;
use crate::bench::load::Load;
use crate::scene::{Scene, code_files};
use crate::workload::client::read_key;
use crate::workload::rng::Rng;

/// The items of a request that takes many.
const BATCH: usize = 64;

/// What the ledger has.
pub struct Requests {
    chain_id: Hash,
    member: u64,
    /// The ids of all entries.
    entries: Vec<Hash>,
    /// The leaves of the entries that write to the register.
    register_leaves: Vec<u64>,
    height: u64,
    /// A time after the last write.
    at_ms: u64,
    /// A certified checkpoint, as an auditor has saved it.
    checkpoint: Value,
    lottery: String,
    applicants: u64,
    /// The register has as many names.
    codes: Vec<String>,
    authority: String,
    /// The register's author, whose id is its first key.
    key: SigningKey,
}

/// A name of the register.
pub fn name(number: u64) -> String {
    format!("licence/{number}")
}

/// A prefix that selects one of the first `count` names.
pub fn narrow_prefix(rng: &Rng, count: u64) -> String {
    // A small number is the beginning of many larger ones.
    name(count / 2 + rng.below(count.div_ceil(2)))
}

pub fn now_ms() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    now.unwrap_or_default().as_millis() as u64
}

impl Requests {
    pub async fn new(
        scene: &Scene,
        load: &Load,
        codes: &Path,
        lottery: String,
        applicants: u32,
    ) -> anyhow::Result<Requests> {
        let mut node = load.author.connect(load.node.raft_id)?;
        let (mut entries, mut height) = (Vec::new(), 0);
        let mut register_leaves = Vec::new();
        let mut request = v1::ListEntriesRequest {
            page_size: 1_000,
            without_bodies: true,
            ..Default::default()
        };
        loop {
            let page = node.list_entries(request.clone()).await?.into_inner();
            for entry in page.entries {
                height = entry.height;
                let envelope = entry.entry.context("no entry")?.envelope;
                if is_register_write(canonical::decode::<v1::Envelope>(&envelope)?.kind()) {
                    register_leaves.push(entries.len() as u64);
                }
                entries.push(hash::plain(&envelope));
            }
            request.page_token = page.next_page_token;
            if request.page_token.is_empty() {
                break;
            }
        }
        let newest = node.get_checkpoint(v1::GetCheckpointRequest::default());
        let newest = newest.await?.into_inner().checkpoint;
        let newest = newest.context("no checkpoint")?.encode_to_vec();
        let checkpoint = cairn_json::write::message(v1::Checkpoint::schema(), &newest);
        Ok(Requests {
            chain_id: load.author.chain.id,
            member: load.node.raft_id,
            entries,
            register_leaves,
            height,
            at_ms: now_ms(),
            checkpoint: checkpoint.context("an unreadable checkpoint")?,
            lottery,
            applicants: applicants.into(),
            codes: code_files::read(codes)?,
            authority: scene.public("authority").await?,
            key: read_key(&scene.layout.key(AUTHOR))?,
        })
    }

    /// The message of the call with this number.
    pub fn grpc(&self, route: &Route, number: u64) -> Bytes {
        // A node rejects the same fields over HTTP, and says why.
        let message = cairn_json::read::message(route.request, self.fields(route, number));
        message.unwrap_or_default().into()
    }

    /// The fields of the call with this number, as JSON. Those without a sample keep their defaults.
    pub fn fields(&self, route: &Route, number: u64) -> Map<String, Value> {
        let rng = Rng::new(number);
        let all = route.request.fields.iter();
        if all.clone().any(|field| field.name == "signature") {
            return self.signed(&rng);
        }
        let sample = |name: &str| Some((name.to_owned(), self.sample(name, &rng)?));
        let mut fields = Map::from_iter(all.filter_map(|field| sample(field.name)));
        // Most leaves are after the lottery, where its record has only the states.
        if fields.contains_key("lottery_id") {
            fields.remove("start_leaf");
        }
        fields
    }

    fn sample(&self, field: &str, rng: &Rng) -> Option<Value> {
        let author = self.key.verifying_key().to_bytes();
        let any_name = || name(rng.below(self.codes.len() as u64));
        let batch = |field| (0..BATCH).map(|_| self.sample(field, rng)).collect();
        Some(match field {
            "entry_id" => rng.pick(&self.entries)?.to_string().into(),
            "start_leaf" | "old_size" => rng.below(self.entries.len() as u64).into(),
            "leaf_indexes" => return batch("start_leaf"),
            "height" => (1 + rng.below(self.height)).into(),
            "checkpoint" => self.checkpoint.clone(),
            "lottery_id" => self.lottery.clone().into(),
            "serial" => rng.below(self.applicants).into(),
            "namespace" => code::NAMESPACE.into(),
            "code" | "key" => rng.pick(&self.codes)?.clone().into(),
            "codes" => return batch("code"),
            "authority" => self.authority.clone().into(),
            "author" => hex::encode(author).into(),
            "name" => any_name().into(),
            "at_ms" => self.at_ms.into(),
            "prefix" => narrow_prefix(rng, self.codes.len() as u64).into(),
            "subject" => kv::name_hash(&author, &any_name()).to_string().into(),
            "name_hashes" => return batch("subject"),
            _ => return None,
        })
    }

    /// The request of an author for its own values: the first one of each of some entries.
    fn signed(&self, rng: &Rng) -> Map<String, Value> {
        let own = |_| rng.pick(&self.register_leaves).copied();
        let leaves = Vec::from_iter((0..BATCH).filter_map(own));
        let locations = Vec::from_iter(leaves.iter().map(|leaf| (*leaf, 0)));
        let at_ms = now_ms();
        let signed = own_values::request(&self.chain_id, &self.key, self.member, at_ms, &locations);
        let signed = signed.unwrap_or_default();
        let fields = [
            ("leaf_indexes", Value::from(leaves)),
            ("member", self.member.into()),
            ("at_ms", at_ms.into()),
            ("public_key", hex::encode(signed.public_key).into()),
            ("signature", hex::encode(signed.signature).into()),
        ];
        Map::from_iter(fields.map(|(name, value)| (name.to_owned(), value)))
    }
}
