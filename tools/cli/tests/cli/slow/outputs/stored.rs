//! Stored texts in `tools/cli/tests/outputs`, and how printed ones differ from them.

use std::collections::BTreeSet;
use std::env;
use std::fmt::Write as _;
use std::fs;
use std::path::PathBuf;

/// Set: what is printed is stored.
const STORE: &str = "CAIRN_STORE_OUTPUTS";
/// Lines of one difference that are shown.
const SHOWN: usize = 12;

pub struct Stored {
    folder: PathBuf,
    store: bool,
    compared: BTreeSet<String>,
    differences: Vec<String>,
}

impl Stored {
    pub fn open() -> Stored {
        Stored {
            folder: [env!("CARGO_MANIFEST_DIR"), "tests", "outputs"]
                .iter()
                .collect(),
            store: env::var_os(STORE).is_some_and(|value| value == "1"),
            compared: BTreeSet::new(),
            differences: Vec::new(),
        }
    }

    /// Compares a text with the file of this name; `what` made it.
    pub fn compare(&mut self, name: &str, what: &str, printed: &str) {
        assert!(
            self.compared.insert(name.to_owned()),
            "{name} is there twice"
        );
        let path = self.folder.join(name);
        if self.store {
            fs::create_dir_all(&self.folder).unwrap();
            fs::write(path, printed).unwrap();
            return;
        }
        let stored = fs::read_to_string(path).unwrap_or_default();
        if stored != printed {
            let lines = difference(&stored, printed);
            self.differences.push(format!("{name}\n  {what}\n{lines}"));
        }
    }

    /// Fails where anything differed, and where a file is of no command any more.
    pub fn finish(mut self) {
        for file in fs::read_dir(&self.folder).unwrap() {
            let file = file.unwrap();
            let name = file.file_name().into_string().unwrap();
            if !self.compared.contains(&name) {
                match self.store {
                    true => fs::remove_file(file.path()).unwrap(),
                    false => self
                        .differences
                        .push(format!("{name}\n  nothing prints it\n")),
                }
            }
        }
        let (count, texts) = (self.differences.len(), self.differences.join("\n"));
        assert!(
            self.differences.is_empty(),
            "{count} outputs differ from tools/cli/tests/outputs (-: stored, +: printed). Where that is \
             meant, store them with {STORE}=1.\n\n{texts}"
        );
    }
}

/// The lines that differ, cut short; where lines came or went, all between the first and the last of them.
fn difference(stored: &str, printed: &str) -> String {
    let [stored, printed] = [stored, printed].map(|text| text.lines().collect::<Vec<&str>>());
    let pairs = || stored.iter().zip(&printed);
    let before = pairs().take_while(|(a, b)| a == b).count();
    let mut text = format!("  from line {} on:\n", before + 1);
    let mut show = |sign: char, lines: &[&str]| {
        for line in lines.iter().take(SHOWN) {
            writeln!(text, "  {sign} {line}").unwrap();
        }
        if lines.len() > SHOWN {
            writeln!(text, "  {sign} … {} more", lines.len() - SHOWN).unwrap();
        }
    };
    if stored.len() == printed.len() {
        let differing = pairs().filter(|(a, b)| a != b);
        let (old, new): (Vec<&str>, Vec<&str>) = differing.unzip();
        show('-', &old);
        show('+', &new);
        return text;
    }
    let rest = [&stored[before..], &printed[before..]];
    let pairs = rest[0].iter().rev().zip(rest[1].iter().rev());
    let behind = pairs.take_while(|(a, b)| a == b).count();
    let [old, new] = rest.map(|lines| &lines[..lines.len() - behind]);
    show('-', old);
    show('+', new);
    text
}

#[test]
fn a_difference_shows_the_lines_that_changed() {
    let diff = difference("a\nb\nc\nd\n", "a\nB\nc\nD\n");
    assert_eq!(diff, "  from line 2 on:\n  - b\n  - d\n  + B\n  + D\n");
    let diff = difference("a\nkey\nb\n", "a\nb\n");
    assert_eq!(diff, "  from line 2 on:\n  - key\n");
}
