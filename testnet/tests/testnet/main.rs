//! Tests of the whole product: with real nodes, and of the repository itself.
#![allow(clippy::unwrap_used)]

mod auditing;
mod bench;
mod chaos;
mod demo;
mod manual;
mod operators;
mod repository;
mod scenarios;

use std::path::Path;
use std::process::{Command, Output};

/// Runs `cairn-testnet` to its end, with its testnets in `data`.
fn testnet(data: &Path, arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_cairn-testnet"));
    command.arg("--data").arg(data).args(arguments);
    command.output().unwrap()
}

/// Both of a program's streams. The error comes first: it is what a shortened log must keep.
fn printed(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stderr[..], &output.stdout].concat()).into_owned()
}
