//! An office with its files, and a node that shows a lottery.

use std::fmt::Write as _;
use std::ops::Deref;

use serde_json::Value;

use super::{Lottery, holder, identity, salt};
use crate::command::{cairn, fails, json, stderr_of, stdout_of};
use crate::fake::genesis::public;
use crate::scene::Scene;
use crate::scene::live::Live;

/// Columns of receipts whose lottery has numbers for people.
const FACTS: [&str; 2] = ["lottery: Homes", "lottery: its state says which rows count"];

/// The office. Its folder has `receipts.csv`.
pub struct Office {
    live: Live,
    id: String,
}

impl Deref for Office {
    type Target = Scene;

    fn deref(&self) -> &Scene {
        &self.live
    }
}

impl Office {
    pub fn of(lottery: &Lottery) -> Office {
        let (live, id) = (Live::of(lottery.ledger.clone()), lottery.id.to_string());
        live.write("receipts.csv", receipts(&id, &lottery.people, &FACTS));
        Office { live, id }
    }

    /// The arguments of a command about the lottery.
    fn arguments<'a>(&'a self, command: &'a str, more: &[&'a str]) -> Vec<&'a str> {
        self.live
            .args(&[&["lottery", command, &self.id][..], more].concat())
    }

    /// What a command prints for programs.
    pub fn run(&self, command: &str, more: &[&str]) -> Value {
        json(&self.arguments(command, more))
    }

    /// What a command prints for people, and its notes.
    pub fn text(&self, command: &str, more: &[&str]) -> [String; 2] {
        let done = cairn(&self.arguments(command, more)).assert().success();
        [stdout_of(&done), stderr_of(&done)]
    }

    /// The first result that a command prints for programs although work is left, and its error output.
    pub fn incomplete(&self, command: &str, more: &[&str]) -> (Value, String) {
        let arguments = [more, &["-o", "json"]].concat();
        let done = cairn(&self.arguments(command, &arguments)).assert().code(1);
        let error = stderr_of(&done);
        assert!(error.contains("INCOMPLETE"), "{error}");
        let results = stdout_of(&done);
        let first = results.lines().next().unwrap();
        (serde_json::from_str(first).unwrap(), error)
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
