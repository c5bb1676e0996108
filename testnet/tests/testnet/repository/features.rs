//! Two builds share a library only if both give it the same features.

use std::collections::BTreeSet;
use std::process::Command;

use super::root;

/// The libraries that cargo compiles for a selection, each with its features.
pub fn libraries(selection: &str) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--frozen", "--prefix=none", "--format={p} [{f}]"])
        .args(selection.split(' '))
        .current_dir(root())
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", crate::printed(&output));
    let tree = String::from_utf8(output.stdout).unwrap();
    let lines = tree.lines().map(|line| line.trim_end_matches(" (*)"));
    lines.map(str::to_owned).collect()
}

/// With two providers, rustls panics in every library that does not name one.
#[test]
fn tls_has_one_provider() {
    let all = libraries("--workspace --edges=normal,build,dev");
    let has = |name: &str| all.iter().any(|library| library.starts_with(name));
    assert!(
        has("ring ") && !has("aws-lc-rs "),
        "see cargo tree --invert aws-lc-rs"
    );
}

#[test]
fn the_demo_and_the_tests_compile_libraries_with_the_same_features() {
    let tests = libraries("--workspace --edges=normal,build,dev");
    let demo = "--edges=normal,build -p cairn-node -p cairn-tools -p cairn-testnet";
    for selection in [demo, &format!("{demo} -p cairn-web-bindgen")] {
        let demo = libraries(selection);
        assert!(demo.len() > 100);
        let compiled_twice: Vec<_> = demo.difference(&tests).collect();
        assert!(
            compiled_twice.is_empty(),
            "tests enable more features of {compiled_twice:#?}; add them to testnet/features/Cargo.toml"
        );
    }
}

#[test]
fn the_page_and_the_javascript_package_compile_libraries_with_the_same_features() {
    let wasm = "--edges=normal,build --target=wasm32-unknown-unknown";
    let package = libraries(&format!("{wasm} -p cairn-javascript"));
    let mut page = libraries(&format!("{wasm} -p cairn-web"));
    page.retain(|library| !library.starts_with("cairn-web "));
    assert!(page.len() > 50);
    let compiled_twice: Vec<_> = page.difference(&package).collect();
    assert!(
        compiled_twice.is_empty(),
        "the package enables more features of {compiled_twice:#?}; add them to web/Cargo.toml"
    );
}
