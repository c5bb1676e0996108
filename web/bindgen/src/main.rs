//! `cairn-web-bindgen PROGRAM.wasm FOLDER`: writes the JavaScript and the types through which a page calls the program.
//!
//! It is the part of the command `wasm-bindgen` that `web/build` needs, in the version that `Cargo.lock` names, and
//! compiles in a third of that command's time.

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

use anyhow::{Context as _, bail};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [program, folder] = arguments.as_slice() else {
        bail!("usage: cairn-web-bindgen PROGRAM.wasm FOLDER");
    };
    Bindgen::new()
        .input_path(program)
        .out_name("cairn")
        .web(true)?
        .typescript(true)
        .generate(folder)
        .with_context(|| format!("{program} cannot be bound into {folder}"))
}
