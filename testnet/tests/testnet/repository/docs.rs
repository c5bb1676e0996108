//! The documents against the repository: paths, links, tags, messages, tests, settings, reasons and
//! commands that they name are there, and what they must list is listed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use super::{crates, files, read, root, rust_files};

/// Made on a machine, never committed.
const MADE: [&str; 3] = ["testnet/data", "testnet/data/", "web/dist"];
const ENDINGS: [&str; 5] = [".rs", ".proto", ".md", ".toml", ".json"];

/// Every document, by its path.
fn documents() -> BTreeMap<String, String> {
    let mut paths = files(&root().join("docs"), ".md");
    assert!(paths.len() >= 4, "the documents are in docs/");
    paths.extend(files(&root().join("testnet"), ".md"));
    paths.extend(files(&root().join("packaging"), ".md"));
    paths.push(root().join("ledger/vectors/README.md"));
    paths.extend(["README.md", "CONTRIBUTING.md", "SECURITY.md"].map(|name| root().join(name)));
    let name = |path: &PathBuf| path.strip_prefix(root()).unwrap().display().to_string();
    paths
        .iter()
        .filter_map(|path| Some((name(path), fs::read_to_string(path).ok()?)))
        .collect()
}

/// The text of all sources below the crates' `part`s.
fn sources(part: &str) -> String {
    // The fuzzer makes up names and tags.
    let mut crates = crates();
    crates.retain(|krate| krate != "testnet/fuzz");
    let all = crates.iter().flat_map(|krate| rust_files(krate, part));
    all.map(read).collect()
}

/// The three parts of the formats.
fn formats() -> String {
    ["formats", "lotteries", "health-codes"]
        .map(|part| read(format!("docs/spec/{part}.md")))
        .concat()
}

/// What stands between single backticks, outside of fenced blocks.
fn quoted(document: &str) -> Vec<&str> {
    let prose = document.split("```").step_by(2);
    prose
        .flat_map(|prose| prose.split('`').skip(1).step_by(2))
        .collect()
}

/// What `text` has between `start` and `end`, everywhere.
fn between<'a>(text: &'a str, start: &str, end: &str) -> BTreeSet<&'a str> {
    let pieces = text.split(start).skip(1);
    pieces
        .filter_map(|p| p.split_once(end).map(|x| x.0))
        .collect()
}

/// Whether a quoted token names a file or folder of this repository.
fn names_a_path(token: &str) -> bool {
    let plain = |c: char| c.is_ascii_alphanumeric() || "._-/*".contains(c);
    let Some((first, _)) = token.split_once('/') else {
        return false;
    };
    token.chars().all(plain)
        && !first.is_empty()
        && !MADE.contains(&token)
        && (![".", "..", "target"].contains(&first) && root().join(first).is_dir()
            || ENDINGS.iter().any(|ending| token.ends_with(ending)))
}

/// What a translation must have like the original: levels of headings, numbers of columns in each row of a
/// table, and code without its comments.
fn shape(document: &str) -> Vec<String> {
    let mut shape = Vec::new();
    let mut is_code = false;
    for line in document.lines() {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        if is_code || is_fence {
            let code = line.split(" #").next().unwrap_or_default();
            shape.push(code.trim_end().to_owned());
        } else if line.starts_with('#') {
            shape.extend(line.split(' ').next().map(str::to_owned));
        } else if line.starts_with('|') {
            shape.push("|".repeat(line.matches('|').count()));
        }
    }
    shape
}

#[test]
fn the_manual_for_offices_is_complete_in_chinese() {
    for name in [
        "applications/desk.md",
        "applications/gates.md",
        "applications/health-codes.md",
        "applications/lotteries.md",
        "operate/install.md",
        "reference/desk.md",
        "reference/health-codes.md",
        "reference/lotteries.md",
    ] {
        let (en, zh) = (
            read(format!("docs/{name}")),
            read(format!("docs/zh/{name}")),
        );
        let (en, zh) = (shape(&en), shape(&zh));
        for (at, (en, zh)) in en.iter().zip(&zh).enumerate() {
            assert_eq!(
                zh, en,
                "docs/zh/{name} differs from docs/{name} at its part {at}"
            );
        }
        assert_eq!(
            zh.len(),
            en.len(),
            "docs/zh/{name} lacks parts of docs/{name}"
        );
    }
}

#[test]
fn documents_name_only_paths_that_exist() {
    for (name, document) in documents() {
        let paths = quoted(&document).into_iter().filter(|t| names_a_path(t));
        for path in paths {
            // What a pattern stands for is below the folder before it.
            let certain = path.split('*').next().unwrap_or_default();
            let certain = match path.contains('*') {
                true => certain.rsplit_once('/').map_or("", |(folder, _)| folder),
                false => certain,
            };
            let there = root().join(certain).exists();
            assert!(there, "{name} names {path}, which is not there");
        }
    }
}

/// A heading as its link is written.
fn anchor(heading: &str) -> String {
    let kept = |c: char| match c {
        ' ' => Some('-'),
        c if c.is_alphanumeric() || c == '-' || c == '_' => Some(c.to_ascii_lowercase()),
        _ => None,
    };
    heading.trim().chars().filter_map(kept).collect()
}

fn anchors(document: &str) -> BTreeSet<String> {
    let lines = document.lines().filter(|line| line.starts_with('#'));
    lines
        .map(|line| anchor(line.trim_start_matches('#')))
        .collect()
}

#[test]
fn links_lead_to_files_and_headings_that_exist() {
    let mut documents = documents();
    documents.insert("CHANGELOG.md".to_owned(), read("CHANGELOG.md"));
    for (name, document) in &documents {
        let folder = Path::new(name).parent().unwrap();
        for link in between(document, "](", ")") {
            if link.starts_with("http") {
                continue;
            }
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let target = match file {
                "" => name.clone(),
                file => folder.join(file).display().to_string(),
            };
            let path = root().join(&target).canonicalize();
            let path = path.unwrap_or_else(|_| panic!("{name} links to {link}"));
            if !heading.is_empty() {
                let text = fs::read_to_string(path).unwrap();
                assert!(anchors(&text).contains(heading), "{name} links to {link}");
            }
        }
    }
}

/// String literals of the sources that name a domain or a BLS domain.
fn tags_in(text: &str, quote: char) -> BTreeSet<&str> {
    let literals = text.split(quote);
    let tag = |t: &&str| {
        t.len() < 80
            && !t.contains('\n')
            && (t.starts_with("cairn v1 ") || t.ends_with("_SSWU_RO_") || t.ends_with("_RO_NUL_"))
    };
    literals.filter(tag).collect()
}

#[test]
fn every_tag_in_the_sources_is_in_the_formats_and_the_other_way_round() {
    let (sources, formats) = (sources("src"), formats());
    let used = tags_in(&sources, '"');
    let declared = between(&sources, "Domain::new(\"", "\"");
    assert!(declared.len() >= 12 && declared.is_subset(&used));
    let mut listed = tags_in(&formats, '`');
    listed.remove("BLS12381G1_XMD:SHA-256_SSWU_RO_"); // the suite, not a tag of ours
    assert_eq!(used, listed);
}

/// Every `.proto` file, by its name.
fn protos() -> BTreeMap<String, String> {
    let paths = files(&root().join("proto/cairn/v1"), ".proto");
    assert!(paths.len() >= 10);
    let name = |path: &PathBuf| path.file_name().unwrap().to_string_lossy().into_owned();
    let file = |path| (name(path), fs::read_to_string(path).unwrap());
    paths.iter().map(file).collect()
}

/// What stands in the messages, enums and services of a `.proto` file, one to a line, without comments.
fn definitions(text: &str) -> BTreeMap<&str, Vec<&str>> {
    let mut found = BTreeMap::new();
    for definition in text
        .split("\n}")
        .map(|text| text.split("\n\n").last().unwrap())
    {
        let mut lines = definition.lines().map(str::trim);
        let head = lines.find(|line| line.ends_with('{')).unwrap_or_default();
        if let [_, name, "{"] = head.split_whitespace().collect::<Vec<_>>()[..] {
            let items = lines.filter(|line| !line.is_empty() && !line.starts_with("//"));
            found.insert(name, items.collect());
        }
    }
    found
}

/// Forms and rejections show these comments to people, and the formats refer to them.
#[test]
fn every_field_and_value_in_the_proto_files_has_a_comment() {
    for (name, text) in protos() {
        let mut above = "";
        for line in text.lines().map(str::trim) {
            let defines = line.ends_with(';') && (line.contains(" = ") || line.starts_with("rpc "));
            let is_head = line.starts_with("syntax") || line.starts_with("option");
            let defines = defines && !is_head || line.starts_with("message ");
            assert!(!defines || above.starts_with("//"), "{name}: {line}");
            above = line;
        }
    }
}

#[test]
fn the_formats_lead_to_every_proto_file() {
    let formats = formats();
    for name in protos().keys() {
        let link = format!("(../../proto/cairn/v1/{name})");
        assert!(formats.contains(&link), "docs/spec/formats.md lacks {name}");
    }
}

/// Whoever has no `.proto` file reads them there. "…" stands for fields that are left out.
#[test]
fn messages_that_verifiers_need_are_those_of_the_proto_files() {
    let protos = protos();
    let defined: BTreeMap<&str, Vec<&str>> = protos.values().flat_map(|t| definitions(t)).collect();
    let page = read("docs/spec/verify-a-receipt.md");
    let messages = between(&page, "\nmessage ", " }");
    assert!(messages.len() >= 10);
    for message in messages {
        let (name, fields) = message.split_once('{').unwrap();
        let (fields, left_out) = match fields.split_once(" …") {
            Some((fields, _)) => (fields, true),
            None => (fields, false),
        };
        let fields: Vec<&str> = fields.split_inclusive(';').map(str::trim).collect();
        let all = &defined[name.trim()];
        assert!(fields.iter().all(|field| all.contains(field)), "{name}");
        assert!(left_out || fields.len() == all.len(), "{name}");
    }
}

/// The rows of the table in the formats that begins with `head`, without their marks.
fn rows(head: &str) -> Vec<Vec<String>> {
    let formats = formats();
    let (_, table) = formats.split_once(head).unwrap();
    let rows = table
        .lines()
        .skip(2)
        .take_while(|line| line.starts_with('|'));
    let cells = |row: &str| {
        row.replace('`', "")
            .split('|')
            .map(|c| c.trim().into())
            .collect()
    };
    rows.map(cells).collect()
}

/// `StatusOrder` as `STATUS_ORDER`.
fn upper_snake_case(name: &str) -> String {
    let word = |c: char| match c.is_ascii_uppercase() {
        true => format!("_{c}"),
        false => c.to_ascii_uppercase().to_string(),
    };
    name.chars().map(word).collect::<String>()[1..].to_owned()
}

#[test]
fn every_kind_is_in_the_formats_with_its_subject() {
    let sources = sources("src");
    // kind!(StatusChunk: StatusChunk, about order_id => orders::chunk)
    let kinds = between(&sources, "kind!(", " =>");
    let kinds = kinds.into_iter().filter(|kind| !kind.contains('$'));
    let kinds = kinds.map(|kind| {
        let (name, body) = kind.split_once(": ").unwrap();
        let subject = body
            .split_once(", about ")
            .map_or("absent", |(_, field)| field);
        (upper_snake_case(name), subject.to_owned())
    });
    let stated = rows("| `subject` | kinds |").into_iter().flat_map(|row| {
        let kinds: Vec<String> = row[2].split(", ").map(str::to_owned).collect();
        kinds.into_iter().map(move |kind| (kind, row[1].clone()))
    });
    let (kinds, stated): (BTreeMap<_, _>, BTreeMap<_, _>) = (kinds.collect(), stated.collect());
    assert!(kinds.len() > 30);
    assert_eq!(kinds, stated);
}

#[test]
fn every_namespace_of_the_map_is_in_the_formats() {
    let sources = sources("src");
    let used = between(&sources, "NAMESPACE: &str = \"", "\"");
    let stated = rows("| namespace | raw key | value |");
    let stated: BTreeSet<&str> = stated.iter().map(|row| &row[1][..]).collect();
    assert!(used.len() > 20);
    assert_eq!(used, stated);
}

/// What other libraries and standards call so.
const NAMES_OF_OTHERS: [&str; 2] = ["verify_strict", "derive_key"];

/// Keys of a gate's policy, which is no message.
const POLICY_KEYS: [&str; 2] = ["recognitions_of", "rejections_of"];

#[test]
fn names_and_examples_in_the_formats_are_those_of_messages_and_vectors() {
    let vectors = files(&root().join("ledger/vectors"), ".json");
    let vectors = vectors.iter().map(|path| fs::read_to_string(path).unwrap());
    let vectors: String = vectors.collect();
    let protos: String = protos().into_values().collect();
    let verdicts = read("ledger/src/verify/health_codes/pass/rejection.rs");
    let (mut names, mut values, mut examples) = (0, 0, 0);
    for page in [formats(), read("docs/spec/verify-a-receipt.md")] {
        for token in quoted(&page) {
            let all = |fits: fn(&char) -> bool| token.chars().all(|c| fits(&c));
            if token.len() >= 12 && all(char::is_ascii_hexdigit) {
                examples += 1;
                assert!(vectors.contains(token), "no vector has {token}");
            } else if token.len() > 2 && all(|c| c.is_ascii_uppercase() || *c == '_') {
                values += 1;
                let whole = protos.contains(&format!("  {token} = "));
                let known = whole
                    || protos.contains(&format!("_{token} = "))
                    || verdicts.contains(&format!("\"{token}\""));
                assert!(known, "no enum has the value {token}");
            } else if token.find('_') > Some(0) && all(|c| c.is_ascii_lowercase() || *c == '_') {
                names += 1;
                let known = protos.contains(&format!(" {token} = "))
                    || vectors.contains(&format!("\"{token}\":"))
                    || NAMES_OF_OTHERS.contains(&token)
                    || POLICY_KEYS.contains(&token);
                assert!(known, "no message has the field {token}");
            }
        }
    }
    assert!(names > 100 && values > 50 && examples > 30);
}

/// Developers look for these when a change is not complete.
#[test]
fn tests_that_the_page_on_extending_names_exist() {
    let all = [sources("src"), sources("tests")].concat();
    let known = between(&all, "fn ", "(");
    let page = read("docs/internals/extending.md");
    let sentence = |t: &&str| t.matches('_').count() >= 4 && !t.contains(['/', '.', ' ']);
    let named: Vec<&str> = quoted(&page).into_iter().filter(sentence).collect();
    assert!(named.len() >= 5, "{named:?}");
    for test in named {
        assert!(known.contains(test), "there is no test {test}");
    }
}

/// The words of each command of `cairn` and `cairn-node` that a document shows, from the program's name on.
fn commands(document: &str) -> Vec<Vec<String>> {
    let joined = document.replace("\\\n", " ");
    let blocks = joined.split("```").skip(1).step_by(2);
    let examples = blocks.filter_map(|block| block.strip_prefix("sh\n"));
    let lines = examples.flat_map(str::lines);
    let lines = lines.filter_map(|line| line.split(" #").next());
    let shown = lines.chain(quoted(&joined));
    let command = |text: &str| {
        let words: Vec<String> = text.split_whitespace().map(str::to_owned).collect();
        let program = |word: &String| word == "cairn" || word == "cairn-node";
        let at = words.iter().rposition(program)?;
        Some(words[at..].to_vec())
    };
    shown
        .flat_map(|line| line.split(['|', ';', '&', '(', ')']))
        .filter_map(command)
        .collect()
}

#[test]
fn commands_in_the_documents_and_their_flags_exist() {
    let source = |program: &str| -> String {
        let paths = files(&root().join(program).join("src"), ".rs");
        paths
            .iter()
            .map(|path| fs::read_to_string(path).unwrap())
            .collect()
    };
    let (cairn, node) = (source("tools/cli"), source("node"));
    // `audit-roster` is the variant `AuditRoster` of a list of subcommands.
    let variant = |word: &str| -> String {
        let parts = word.split('-').filter(|part| !part.is_empty());
        parts
            .map(|part| part[..1].to_ascii_uppercase() + &part[1..])
            .collect()
    };
    let noun = |word: &&String| word.chars().all(|c| c.is_ascii_lowercase() || c == '-');
    let mut count = 0;
    for (name, document) in documents() {
        for words in commands(&document) {
            let (source, depth) = match words[0].as_str() {
                "cairn" => (&cairn, 2),
                _ => (&node, 1),
            };
            let nouns = words[1..].iter().take(depth);
            let nouns = nouns.take_while(|word| !word.starts_with('-') && noun(word));
            for word in nouns {
                count += 1;
                let listed = format!("\n    {}", variant(word));
                let mut ends = source.split(&listed).skip(1);
                let listed = ends.any(|rest| !rest.starts_with(char::is_alphanumeric));
                assert!(listed, "{name}: no {word} in {words:?}");
            }
            let flags = words.iter().filter_map(|word| word.strip_prefix("--"));
            for flag in flags.filter_map(|flag| flag.split('=').next()) {
                let field = format!("{}:", flag.replace('-', "_"));
                let known = ["", "help", "version"].contains(&flag)
                    || source.contains(&field)
                    || source.contains(&format!("long = \"{flag}\""));
                assert!(known, "{name}: no flag --{flag} in {words:?}");
            }
        }
    }
    assert!(count > 100, "{count}");
}

/// Fields of a struct of the node's configuration.
fn fields_of(source: &str, name: &str) -> BTreeSet<String> {
    let body = source.split(&format!("struct {name} {{")).nth(1).unwrap();
    let body = body.split('}').next().unwrap();
    let names = body.lines().filter_map(|line| line.trim().split_once(':'));
    names.map(|(name, _)| name.to_owned()).collect()
}

#[test]
fn the_reference_lists_every_setting_metric_and_reason() {
    let operations = read("docs/reference/settings.md") + &read("docs/reference/node.md");
    let listed: BTreeSet<&str> = quoted(&operations).into_iter().collect();
    let must = |what: &str, name: &str| {
        assert!(
            listed.contains(name),
            "docs/reference/ lacks the {what} {name}"
        );
    };
    let config = read("node/src/config/mod.rs");
    for field in fields_of(&config, "FileTiming") {
        must("setting", &field);
    }
    let metrics = read("node/src/monitoring/metrics.rs");
    let names = fields_of(&metrics, "Metrics");
    assert!(names.len() >= 10);
    // Wherever rustfmt breaks the lines.
    let metrics: String = metrics.split_whitespace().collect();
    let gauges = between(&metrics, "gauge(\"", "\"");
    // What has labels is registered by itself; a counter's name then ends with "total".
    let labelled = between(&metrics, "registry.register(\"", "\"");
    assert_eq!(
        gauges.len() + labelled.len(),
        names.len(),
        "{gauges:?} {labelled:?}"
    );
    for gauge in gauges.into_iter().chain(labelled) {
        let name = format!("cairn_{gauge}");
        if !listed.contains(&*format!("{name}_total")) {
            must("metric", &name);
        }
    }
    let (_, logs) = operations.split_once("## Logs").unwrap();
    let (logs, _) = logs.split_once("\n## ").unwrap();
    let (sources, rows) = (sources("src"), between(logs, "\n| `", "` |"));
    assert!(rows.len() >= 5);
    for words in rows {
        assert!(sources.contains(words), "no source logs: {words}");
    }
    let is_reason = |t: &&&str| {
        t.len() > 4 && !t.ends_with('_') && t.chars().all(|c| c.is_ascii_uppercase() || c == '_')
    };
    let places = [
        "node/reads/src/errors.rs",
        "consensus/src/pending/queue.rs",
        "consensus/src/pending/rejected.rs",
        "ledger/src/data/admission/mod.rs",
    ];
    let mut reasons = 0;
    for place in places {
        let source = read(place);
        let source = source.split("#[cfg(test)]").next().unwrap();
        let literals: Vec<&str> = source.split('"').skip(1).step_by(2).collect();
        for reason in literals.iter().filter(is_reason) {
            reasons += 1;
            must("reason", reason);
        }
    }
    assert!(reasons > 20, "{reasons}");
}

/// Sources with their messages in one piece: a backslash at the end of a line joins it to the next one.
fn joined(sources: &str) -> String {
    let mut pieces = sources.split("\\\n");
    let first = pieces.next().unwrap_or_default().to_owned();
    pieces.fold(first, |text, piece| text + piece.trim_start())
}

/// An operator compares them with what the node logs.
#[test]
fn troubleshooting_quotes_messages_that_nodes_log() {
    let page = read("docs/operate/troubleshooting.md");
    let messages = ["log says `", "warning `"].map(|start| between(&page, start, "`"));
    let sources = joined(&sources("src"));
    assert!(messages.iter().all(|found| !found.is_empty()));
    for message in messages.into_iter().flatten() {
        assert!(sources.contains(message), "no program prints: {message}");
    }
}
