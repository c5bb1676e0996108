//! An office with its files, and a node that shows a lottery.

use std::fmt::Write as _;
use std::fs;
use std::sync::Arc;

use cairn_keys::{Purpose, Secret};
use cairn_ledger::apply::Bodies;
use serde_json::Value;
use tempfile::TempDir;

use super::{Lottery, holder, identity, salt};
use crate::fake::Node;
use crate::fake::ledger::{OFFICES, public};
use crate::ledger::{cairn, fails, json};

/// Columns of receipts whose lottery has numbers for people.
const FACTS: [&str; 2] = ["lottery: Homes", "lottery: its state says which rows count"];

/// The office. Its folder has the genesis, `notary.key` and `receipts.csv`.
pub struct Office {
    folder: TempDir,
    genesis: String,
    node: Node,
    id: String,
}

impl Office {
    pub fn of(lottery: &Lottery) -> Office {
        let folder = tempfile::tempdir().unwrap();
        let genesis = folder.path().join("genesis.bin");
        fs::write(&genesis, &lottery.ledger.chain.bytes).unwrap();
        let notary = Secret::new([OFFICES[0]; 32].into());
        cairn_keys::create(&folder.path().join("notary.key"), Purpose::Author, &notary).unwrap();
        let office = Office {
            genesis: genesis.to_str().unwrap().to_owned(),
            folder,
            node: Node::of(&Arc::new(lottery.ledger.clone()), Bodies::Public),
            id: lottery.id.to_string(),
        };
        office.write(
            "receipts.csv",
            &receipts(&office.id, &lottery.people, &FACTS),
        );
        office
    }

    pub fn path(&self, name: &str) -> String {
        self.folder.path().join(name).to_str().unwrap().to_owned()
    }

    /// Writes a file, and returns its path.
    pub fn write(&self, name: &str, text: &str) -> String {
        fs::write(self.path(name), text).unwrap();
        self.path(name)
    }

    /// The arguments of a command about the lottery.
    fn arguments<'a>(&'a self, command: &'a str, more: &[&'a str]) -> Vec<&'a str> {
        let online = ["--node", &self.node.url, "--genesis", &self.genesis];
        [&["lottery", command, &self.id][..], more, &online].concat()
    }

    /// What a command prints for programs.
    pub fn run(&self, command: &str, more: &[&str]) -> Value {
        json(&self.arguments(command, more))
    }

    /// What a command prints for people, and its notes.
    pub fn text(&self, command: &str, more: &[&str]) -> [String; 2] {
        let done = cairn(&self.arguments(command, more)).assert().success();
        let output = done.get_output();
        [&output.stdout, &output.stderr].map(|text| String::from_utf8(text.clone()).unwrap())
    }

    /// Why a command fails, with this exit code.
    pub fn fails(&self, command: &str, more: &[&str], code: i32) -> String {
        fails(&self.arguments(command, more), code)
    }
}

/// The registrar's receipts of these people, in the order of their rows, without check letters. `facts` are
/// the names of more columns, which have no values.
pub fn receipts(lottery: &str, people: &[u8], facts: &[&str]) -> String {
    let header = ["identity", "salt", "holder_key", "holder_secret"];
    let mut text = format!(
        "serial in {lottery},{}\n",
        [&header[..], facts].concat().join(",")
    );
    let empty = ",".repeat(facts.len());
    for (serial, person) in people.iter().enumerate() {
        let (identity, salt, holder) = (identity(*person), salt(*person), holder(*person));
        let (salt, key) = (hex::encode(salt), hex::encode(public(holder)));
        let secret = hex::encode([holder; 32]);
        writeln!(text, "{serial},{identity},{salt},{key},{secret}{empty}").unwrap();
    }
    text
}
