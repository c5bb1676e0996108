//! Gives optimised programs an optimised RocksDB.
//!
//! `tools/setup` compiles a RocksDB that is mostly unoptimised, so that the first build is quick. It names that library
//! in cargo's `[env]`, which is the same for all profiles.

use std::env;
use std::error::Error;
use std::path::PathBuf;
use std::process::Command;

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-env-changed=ROCKSDB_LIB_DIR");
    let is_optimised = env::var("PROFILE")? == "release" && env::var("OPT_LEVEL")? != "0";
    let folder = env::var_os("ROCKSDB_LIB_DIR").map(PathBuf::from);
    // Without this file, the library is the user's own.
    let folder = folder.filter(|folder| is_optimised && folder.join("rocksdb-compiler").exists());
    let Some(folder) = folder else {
        return Ok(());
    };
    let mut script = Command::new("../tools/scripts/native");
    if !script.arg("--optimised").arg(&folder).status()?.success() {
        return Err(
            "tools/scripts/native could not compile RocksDB; its messages are above".into(),
        );
    }
    println!("cargo::rustc-link-search=native={}", folder.display());
    // The linker reads this crate before librocksdb-sys, whose library then has no symbol that is still missing.
    println!("cargo::rustc-link-lib=static:+whole-archive=rocksdb_optimised");
    Ok(())
}
