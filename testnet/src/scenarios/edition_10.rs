//! A part of the upgrade: an office adds names to its register under each program. After the change to edition 10, a
//! transaction continues the oldest history, and every index has all names.

use std::collections::BTreeSet;
use std::time::Instant;

use anyhow::ensure;
use cairn_ledger::apps::kv;
use cairn_ledger::engine::index::GROUP;
use cairn_proto::v1;
use cairn_proto::v1::index_service_client::IndexServiceClient;

use crate::harness::cairn::{Field, args};
use crate::scene::Scene;

pub const EDITION: u32 = 10;
/// The key file of the office that keeps the register.
const OFFICE: &str = "organiser";

/// The names that the office has put.
#[derive(Default)]
pub struct Register {
    names: Vec<String>,
}

impl Register {
    /// Adds so many names that each node's index stores some of them, and does not only read them from the log.
    pub async fn add_names(&mut self, scene: &Scene) -> anyhow::Result<()> {
        let numbers = (self.names.len()..).take(2 * GROUP as usize);
        let names = Vec::from_iter(numbers.map(|number| format!("licence/{number}")));
        let rows = String::from_iter(names.iter().map(|name| format!("{name},valid,0\n")));
        put(scene, &rows).await?;
        self.names.extend(names);
        Ok(())
    }

    /// Transfers the first licence in a transaction, and checks its history and the lists of names.
    pub async fn check_transaction(&mut self, scene: &mut Scene) -> anyhow::Result<()> {
        let began = Instant::now();
        let show = args!["key", "show", scene.layout.key(OFFICE)];
        let author = Field(&scene.cairn.run(show).await?, "public_key").text()?;
        put(scene, "licence/0,ended,1\nlicence/new,valid,0\n").await?;
        self.names.push("licence/new".to_owned());
        let history = args!["kv", "history", "licence/0", "--author", author];
        let history = scene.cairn.run(history).await?;
        let versions = &history["versions"];
        Field(&versions[0], "text").is("valid")?;
        Field(&versions[1], "text").is("ended")?;
        let new = args!["kv", "get", "licence/new", "--author", author];
        let new = scene.cairn.run(new).await?;
        ensure!(
            versions[0]["position"].is_null() && versions[1]["entry_id"] == new["entry_id"],
            "one transaction must follow a single value: {history} {new}"
        );

        let listing = scene
            .cairn
            .run(args!["kv", "list", "--author", author])
            .await?;
        let values = listing["values"].as_array().into_iter().flatten();
        let listed = BTreeSet::from_iter(values.filter_map(|value| value["name"].as_str()));
        let expected = BTreeSet::from_iter(self.names.iter().map(String::as_str));
        ensure!(listed == expected, "the listing has {listed:?}");
        self.check_indexes(scene, &hex::decode(author)?).await?;
        let what = format!(
            "a transaction continues a history, and every index has all {} names",
            self.names.len()
        );
        scene.steps.done_since("register", what, began);
        Ok(())
    }

    /// A listing unites two indexes, so it would hide an index that lacks names.
    async fn check_indexes(&self, scene: &Scene, author: &[u8]) -> anyhow::Result<()> {
        let hashes = self.names.iter().map(|name| kv::name_hash(author, name));
        let expected = BTreeSet::from_iter(hashes.map(|hash| hash.to_bytes()));
        for url in scene.plan.urls() {
            let request = v1::ListNamesRequest {
                author: author.to_vec().into(),
                ..Default::default()
            };
            let mut index = IndexServiceClient::connect(url.clone()).await?;
            let listed = index.list_names(request).await?.into_inner().name_hashes;
            let count = listed.len();
            ensure!(
                BTreeSet::from_iter(listed) == expected,
                "the index of {url} has {count} names, and not these {}",
                expected.len()
            );
        }
        Ok(())
    }
}

async fn put(scene: &Scene, rows: &str) -> anyhow::Result<()> {
    let list = scene.document("licences.csv", &format!("name,value,if_version\n{rows}"))?;
    let key = scene.layout.key(OFFICE);
    let put = args!["kv", "put", "--from", list, "--public", "--key", key];
    Field(&scene.cairn.run(put).await?, "recorded").is(rows.lines().count())
}
