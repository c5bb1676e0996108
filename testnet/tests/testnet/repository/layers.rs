//! Crates and modules stand on one another and never in a circle, so that each can be read with what lies
//! below it; and what every ledger needs knows nothing of lotteries and codes.
#![allow(clippy::unwrap_used)]

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

const CRATES: [&str; 9] = [
    "ledger",
    "storage",
    "consensus",
    "node",
    "json",
    "client",
    "office",
    "desk",
    "tools",
];
/// Each could be taken out, with its rows in the table of kinds.
const APPS: [&str; 4] = ["authors", "code", "evidence", "lottery"];
/// What knows them: the table, the genesis, and what stands on these.
const ABOVE: [&str; 8] = [
    "apply",
    "equivocation",
    "foreign",
    "genesis",
    "kinds",
    "pass",
    "trust",
    "verify",
];

/// A crate, the crates of this workspace that it may depend on, and those that only its tests may use.
type MayUse = (
    &'static str,
    &'static [&'static str],
    &'static [&'static str],
);

/// All crates, without `cairn-` in front.
const MAY_USE: [MayUse; 22] = [
    ("proto", &[], &[]),
    ("proto-generator", &[], &[]),
    ("ledger", &["proto"], &[]),
    ("platform", &[], &[]),
    ("keys", &["platform"], &[]),
    ("storage", &["ledger", "proto"], &[]),
    ("consensus", &["ledger", "proto", "storage"], &["sim"]),
    (
        "node",
        &[
            "consensus",
            "json",
            "keys",
            "ledger",
            "load",
            "proto",
            "storage",
        ],
        &["sim"],
    ),
    ("json", &["ledger", "proto"], &[]),
    ("client", &["json", "ledger", "platform", "proto"], &[]),
    (
        "office",
        &["client", "keys", "ledger", "platform", "proto"],
        &[],
    ),
    (
        "desk",
        &[
            "client", "json", "keys", "ledger", "office", "platform", "proto",
        ],
        &[],
    ),
    (
        "tools",
        &["client", "desk", "keys", "ledger", "office", "proto"],
        &[],
    ),
    (
        "python",
        &["client", "json", "keys", "ledger", "proto"],
        &[],
    ),
    ("javascript", &["json", "ledger", "proto"], &[]),
    ("web", &["ledger", "proto"], &[]),
    ("web-bindgen", &[], &[]),
    ("sim", &["consensus", "ledger", "proto", "storage"], &[]),
    ("load", &[], &[]),
    ("features", &[], &[]),
    (
        "testnet",
        &["client", "features", "keys", "ledger", "load", "proto"],
        &[],
    ),
    (
        "fuzz",
        &[
            "client",
            "consensus",
            "keys",
            "ledger",
            "office",
            "proto",
            "sim",
            "storage",
        ],
        &[],
    ),
];

type Modules = BTreeMap<String, BTreeSet<String>>;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

/// The modules of a crate's root, each with those that it names.
fn modules(krate: &str) -> Modules {
    let mut found = Modules::new();
    read(&root().join(krate).join("src"), None, &mut found);
    let known: BTreeSet<String> = found.keys().cloned().collect();
    for (name, uses) in &mut found {
        uses.retain(|other| other != name && known.contains(other));
    }
    found
}

fn read(folder: &Path, module: Option<&str>, found: &mut Modules) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_str().unwrap();
        let of = module.unwrap_or(name);
        if ["tests", "testing", "vectors", "suite", "lib", "main"].contains(&name) {
            continue;
        }
        if path.is_dir() {
            read(&path, Some(of), found);
        } else if path.extension().is_some_and(|ending| ending == "rs") {
            let source = fs::read_to_string(&path).unwrap();
            let uses = found.entry(of.to_owned()).or_default();
            uses.extend(named(&without_tests(&source)));
        }
    }
}

/// The source without the items under `#[cfg(test)]`. In formatted code an item ends with the first line that
/// is indented like its attribute and ends as items, fields and variants do.
fn without_tests(source: &str) -> String {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let mut code = String::new();
    let mut lines = source.lines();
    while let Some(line) = lines.next() {
        if line.trim() == "#[cfg(test)]" {
            lines.find(|last| indent(last) == indent(line) && last.ends_with(['}', ';', ',']));
        } else {
            code.extend([line, "\n"]);
        }
    }
    code
}

/// The modules behind each `crate::`, also those in braces.
fn named(source: &str) -> Vec<String> {
    let code: String = source
        .lines()
        .filter(|line| !line.trim_start().starts_with("//"))
        .collect();
    let ident = |text: &str| -> String {
        let is_part = |c: &char| c.is_alphanumeric() || *c == '_';
        text.trim_start().chars().take_while(is_part).collect()
    };
    let mut names = Vec::new();
    for behind in code.split("crate::").skip(1) {
        let Some(list) = behind.strip_prefix('{') else {
            names.push(ident(behind));
            continue;
        };
        names.push(ident(list));
        let mut depth = 1;
        for (at, c) in list.char_indices() {
            match c {
                '{' => depth += 1,
                '}' => depth -= 1,
                ',' if depth == 1 => names.push(ident(&list[at + 1..])),
                _ => {}
            }
            if depth == 0 {
                break;
            }
        }
    }
    names
}

/// The crates of this workspace that a manifest names in its dependencies, and whether only for tests.
fn dependencies(manifest: &str) -> Vec<(&str, bool)> {
    let mut section = "";
    let mut found = Vec::new();
    for line in manifest.lines() {
        let line = line.split('#').next().unwrap();
        if line.starts_with('[') {
            section = line;
        }
        if section.contains("dependencies") {
            let is_part = |c: char| c.is_alphanumeric() || c == '-';
            let named = line.split("cairn-").skip(1);
            let named = named.map(|rest| rest.split(|c| !is_part(c)).next().unwrap());
            found.extend(named.map(|name| (name, section.contains("dev-dependencies"))));
        }
    }
    found
}

#[test]
fn a_crate_depends_only_on_those_below_it() {
    let workspace = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let members = workspace.split_once("members = [").unwrap().1;
    let members = members.split_once(']').unwrap().0.split('"').skip(1);
    for folder in members.step_by(2) {
        let manifest = fs::read_to_string(root().join(folder).join("Cargo.toml")).unwrap();
        let name = manifest.split_once("name = \"cairn-").unwrap().1;
        let name = name.split_once('"').unwrap().0;
        let row = MAY_USE.iter().find(|row| row.0 == name);
        let (_, always, in_tests) =
            row.unwrap_or_else(|| panic!("cairn-{name} is new: say in MAY_USE what it may use"));
        for (other, for_tests) in dependencies(&manifest) {
            assert!(
                always.contains(&other) || for_tests && in_tests.contains(&other),
                "{folder}/Cargo.toml: cairn-{name} must not depend on cairn-{other}, only on {always:?}, and in \
                 tests on {in_tests:?}"
            );
        }
    }
}

#[test]
fn manifests_and_sources_are_read_to_their_end() {
    let manifest = "[package]\nname = \"cairn-a\"\n[dependencies]\ncairn-b.workspace = true\n# cairn-c\n\
                    x = { package = \"cairn-d\" }\n[dev-dependencies]\ncairn-e = { path = \"e\" }\n\
                    [lints]\nworkspace = true\n";
    let expected = [("b", false), ("d", false), ("e", true)];
    assert_eq!(dependencies(manifest), expected);

    let source = "use crate::a;\n\n#[cfg(test)]\n#[allow(x)]\nmod tests {\n    use crate::b;\n}\n\n\
                  impl A {\n    #[cfg(test)]\n    const ALL: u8 = crate::c::ALL;\n\n    \
                  fn d() {\n        crate::d::d();\n    }\n}\n";
    assert_eq!(named(&without_tests(source)), ["a", "d"]);
}

#[test]
fn no_modules_stand_in_a_circle() {
    for krate in CRATES {
        let mut left = modules(krate);
        assert!(left.len() > 5, "{krate}");
        loop {
            let ground = left.iter().find(|(_, uses)| uses.is_empty());
            let Some(ground) = ground.map(|(name, _)| name.clone()) else {
                break;
            };
            left.remove(&ground);
            left.values_mut().for_each(|uses| {
                uses.remove(&ground);
            });
        }
        assert!(
            left.is_empty(),
            "{krate}: in a circle, or above one: {left:#?}"
        );
    }
}

#[test]
fn what_every_ledger_needs_knows_no_app() {
    for (name, uses) in modules("ledger") {
        if APPS.contains(&name.as_str()) || ABOVE.contains(&name.as_str()) {
            continue;
        }
        let apps: Vec<&String> = uses.iter().filter(|n| APPS.contains(&n.as_str())).collect();
        assert!(apps.is_empty(), "{name} knows {apps:?}");
    }
}
