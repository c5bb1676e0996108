//! Modules form layers, without import cycles, so that each can be read with what lies below it. Between crates,
//! the compiler ensures that. The ledger's core knows nothing of lotteries and health codes.

use std::collections::{BTreeMap, BTreeSet};

use super::features::libraries;
use super::{crates, read, root, rust_files};

/// The modules of `ledger/src`. Each uses only those before it.
const LEDGER_LAYERS: [&str; 12] = [
    "hash",
    "crypto",
    "encoding",
    "edition",
    "chain",
    "entry",
    "data",
    "runtime",
    "governance",
    "apps",
    "engine",
    "verify",
];

/// A module's path in its crate.
type Module = Vec<String>;

/// Who imports whom in a crate, without tests: the children of the same parent in which two modules lie.
fn imports(krate: &str) -> BTreeSet<(Module, Module)> {
    let src = root().join(krate).join("src");
    let mut sources = BTreeMap::new();
    for file in rust_files(krate, "src") {
        let path = file.strip_prefix(&src).unwrap().with_extension("");
        let parts = path.iter().map(|part| part.to_str().unwrap().to_owned());
        let module: Module = parts.filter(|part| part != "mod").collect();
        let is_skipped = |part: &String| ["tests", "testing"].contains(&&part[..]);
        if !module.iter().any(is_skipped) {
            sources.insert(module, without_tests(&read(&file)));
        }
    }
    let mut found = BTreeSet::new();
    for (module, source) in &sources {
        for path in used_paths(module, source) {
            let shared = module.iter().zip(&path).take_while(|(a, b)| a == b).count();
            if let (Some(from), Some(to)) = (module.get(..=shared), path.get(..=shared))
                && sources.contains_key(to)
            {
                found.insert((from.to_vec(), to.to_vec()));
            }
        }
    }
    found
}

/// The source without the items under `#[cfg(test)]`. In formatted code an item ends with the first line that
/// is indented like its attribute and ends as items, fields and variants do.
pub fn without_tests(source: &str) -> String {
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

/// The paths behind `crate::` and `super::` in a module's source, from the crate's root, with braces expanded.
fn used_paths(module: &[String], source: &str) -> Vec<Module> {
    let lines = source.lines().map(str::trim);
    let mut code: String = lines.filter(|line| !line.starts_with("//")).collect();
    for mark in [
        "::", "{", "}", ",", ";", "(", ")", "<", ">", "&", "[", "]", "|", "!",
    ] {
        code = code.replace(mark, &format!(" {mark} "));
    }
    let mut tokens = code.split_whitespace().peekable();
    let mut paths = Vec::new();
    while let Some(token) = tokens.next() {
        let mut path = match token {
            "crate" => Vec::new(),
            "super" => module[..module.len() - 1].to_vec(),
            _ => continue,
        };
        // The length of the path before each open brace.
        let mut braces = Vec::new();
        let mut previous = token;
        while let Some(token) =
            tokens.next_if(|t| !braces.is_empty() || [previous, t].contains(&"::"))
        {
            match token {
                "::" => {}
                "{" => braces.push(path.len()),
                "super" => drop(path.pop()),
                "," | "}" => {
                    paths.push(path.clone());
                    path.truncate(*braces.last().unwrap());
                    if token == "}" {
                        braces.pop();
                    }
                }
                name => path.push(name.to_owned()),
            }
            previous = token;
        }
        paths.push(path);
    }
    paths
}

/// The modules that import themselves through others.
fn in_cycles(imports: &BTreeSet<(Module, Module)>) -> BTreeSet<&Module> {
    let reaches_itself = |start: &&Module| {
        let (mut seen, mut next) = (BTreeSet::new(), vec![*start]);
        while let Some(module) = next.pop() {
            let used = imports.iter().filter(|(from, _)| from == module);
            next.extend(used.map(|(_, to)| to).filter(|to| seen.insert(*to)));
        }
        seen.contains(start)
    };
    imports
        .iter()
        .map(|(from, _)| from)
        .filter(reaches_itself)
        .collect()
}

#[test]
fn the_node_and_the_monitor_depend_on_nothing_in_apps() {
    let apps = format!("({}", root().join("apps/").display());
    let uses_apps = |selection: &str| {
        let used = libraries(&format!("--edges=normal,build {selection}"));
        used.iter().any(|library| library.contains(&apps))
    };
    assert!(uses_apps("-p cairn-tools"));
    assert!(!uses_apps("-p cairn-node -p cairn-monitor"));
}

#[test]
fn applications_and_libraries_depend_on_nothing_in_tools() {
    let tools = format!("({}", root().join("tools/").display());
    let uses_tools = |selection: &str| {
        let used = libraries(&format!("--edges=normal,build {selection}"));
        used.iter().any(|library| library.contains(&tools))
    };
    assert!(uses_tools("-p cairn-tools"));
    assert!(!uses_tools(
        "-p cairn-desk -p cairn-python -p cairn-javascript"
    ));
}

#[test]
fn the_desks_workflows_read_no_form_and_render_no_html() {
    let files = rust_files("apps/desk", "src/workflows");
    assert!(files.len() > 20);
    for file in files {
        let source = read(&file);
        for name in ["maud", "axum", "&Form", "crate::pages"] {
            assert!(
                !source.contains(name),
                "{}: {name} belongs in pages/",
                file.display()
            );
        }
    }
}

#[test]
fn sources_are_read_to_their_end() {
    let source = "use crate::a;\n\n#[cfg(test)]\n#[allow(x)]\nmod tests {\n    use crate::b;\n}\n\n\
                  impl A {\n    #[cfg(test)]\n    const ALL: u8 = crate::c::ALL;\n\n    \
                  fn d() {\n        crate::d::d();\n    }\n}\n";
    let paths = |source: &str| -> BTreeSet<String> {
        let paths = used_paths(&["m".to_owned(), "n".to_owned()], source);
        paths.iter().map(|path| path.join("/")).collect()
    };
    assert_eq!(Vec::from_iter(paths(&without_tests(source))), ["a", "d/d"]);
    let nested =
        paths("use crate::{a, b::{c, d::E}};\nuse super::f;\nlet x = super::super::g::h(1);");
    for path in ["a", "b/c", "b/d/E", "m/f", "g/h"] {
        assert!(nested.contains(path), "{path}: {nested:?}");
    }
}

#[test]
fn no_modules_import_each_other_in_a_cycle() {
    // The simulator's invariants read its world, which calls some of them for every message.
    for krate in crates().iter().filter(|krate| *krate != "consensus/sim") {
        let imports = imports(krate);
        let cycles = in_cycles(&imports);
        assert!(cycles.is_empty(), "{krate}: {cycles:?} import each other");
    }
    let module = |name: &str| vec![name.to_owned()];
    let planted = [("a", "b"), ("b", "c"), ("c", "b")].map(|(from, to)| (module(from), module(to)));
    assert_eq!(
        in_cycles(&planted.into()),
        [&module("b"), &module("c")].into()
    );
}

#[test]
fn a_layer_of_the_ledger_uses_only_those_below_it() {
    let layer = |module: &Module| {
        let position = LEDGER_LAYERS.iter().position(|name| *name == module[0]);
        position.unwrap_or_else(|| panic!("{module:?} is in no layer"))
    };
    let imports = imports("ledger");
    assert!(imports.len() > 100);
    for (from, to) in imports.iter().filter(|(from, _)| from != &["lib"]) {
        assert!(layer(from) >= layer(to), "{from:?} uses {to:?}");
    }
}
