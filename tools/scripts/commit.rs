//! The build script of `cairn` and `cairn-node`: sets `CAIRN_COMMIT` for `--version`.
#![allow(clippy::print_stdout)]

use std::path::Path;
use std::process::Command;

fn git(args: &[&str]) -> Option<String> {
    let output = Command::new("git").args(args).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}

fn main() {
    // Sources from an archive may lie in a foreign repository, whose commit says nothing about them.
    let is_tracked = git(&["ls-files", "--error-unmatch", "Cargo.toml"]).is_some();
    let commit = git(&["rev-parse", "--short=10", "HEAD"]).filter(|_| is_tracked);
    let commit = commit.as_deref().unwrap_or("unknown commit");
    println!("cargo::rustc-env=CAIRN_COMMIT={commit}");
    println!("cargo::rerun-if-changed=Cargo.toml");
    // The log of HEAD grows with each commit and checkout.
    let log = git(&["rev-parse", "--git-path", "logs/HEAD"]);
    if let Some(log) = log.filter(|log| Path::new(log).exists()) {
        println!("cargo::rerun-if-changed={log}");
    }
}
