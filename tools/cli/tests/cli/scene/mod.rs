//! Ledgers with the entries that tests need, and the files that commands read beside them.
//!
//! - `document`: one recorded document, with proofs and a fork.
//! - `codes`: steps that issue health codes and change their status.
//! - `city`: a hundred health codes, with passes and trust files.
//! - `lottery`: lotteries in each stage.
//! - `live`: an empty ledger on a node, which commands fill.

pub mod city;
pub mod codes;
pub mod document;
pub mod live;
pub mod lottery;

use std::fs;
use std::path::Path;

use cairn_keys::{Purpose, Secret};
use tempfile::TempDir;

use crate::fake::genesis::{AUTHORITY, HEALTH, MEMBERS, OFFICES, ORGANISER, REGISTRAR, seed_key};
use crate::fake::{Ledger, Node};
use lottery::TAG_KEYS;

/// A ledger, and a temporary folder that has its `genesis.bin`.
pub struct Scene {
    pub ledger: Ledger,
    folder: TempDir,
}

impl Scene {
    pub fn of(ledger: Ledger) -> Scene {
        let folder = tempfile::tempdir().unwrap();
        let scene = Scene { ledger, folder };
        scene.write("genesis.bin", &scene.ledger.chain.bytes);
        scene
    }

    /// The chain id.
    pub fn id(&self) -> String {
        self.ledger.chain.id.to_string()
    }

    /// Starts a node with a copy of the ledger as it is now.
    pub fn node(&self) -> Node {
        Node::start(&self.ledger)
    }

    /// A path in the folder.
    pub fn path(&self, name: &str) -> String {
        self.folder.path().join(name).to_str().unwrap().to_owned()
    }

    /// Writes a file into the folder, and returns its path.
    pub fn write(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        fs::write(self.path(name), content).unwrap();
        self.path(name)
    }

    /// The path of the file with this key, which is written on first use.
    pub fn key(&self, name: &str) -> String {
        let author = |n: u8| (Purpose::Author, [n; 32].into());
        let (purpose, secret) = match name {
            "notary" => author(OFFICES[0]),
            "government" => author(OFFICES[1]),
            "organiser" => author(ORGANISER),
            "registrar" => author(REGISTRAR),
            "authority" => author(AUTHORITY),
            "health" => author(HEALTH),
            "government-seed" => (Purpose::Seed, seed_key(MEMBERS[1]).to_bytes()),
            "registrar-tag" => (Purpose::Tag, TAG_KEYS[0].into()),
            "notary-tag" => (Purpose::Tag, TAG_KEYS[1].into()),
            _ => panic!("no key is called {name}"),
        };
        let path = self.path(&format!("{name}.key"));
        if !Path::new(&path).exists() {
            cairn_keys::create(Path::new(&path), purpose, &Secret::new(secret)).unwrap();
        }
        path
    }
}
