//! Shows the desk's own files under the names that a clerk knows.
//!
//! The steps get the paths of those files from the desk, and quote them in their messages. Only what is shown changes
//! here, and nothing is decided by the result.

use std::path::{MAIN_SEPARATOR, Path};

use cairn_client::language::{Bilingual, Language};

/// The desk's directories in which a file has the name that the clerk gave it.
const WITH_CLERKS_NAMES: [&str; 2] = ["arriving", "documents"];
/// The directories that only the desk uses. Clerks handle the keys and the settings themselves, so those paths stay.
const INTERNAL: [&str; 5] = ["lotteries", "codes", "inbox", "outbox", "offices"];

/// Replaces each path below the desk's `directory` by what the clerk calls that file.
pub fn without_paths(text: &str, directory: &Path, language: Language) -> String {
    let prefix = format!("{}{MAIN_SEPARATOR}", directory.display());
    let mut parts = text.split(&prefix);
    let mut reworded = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (top, below) = part.split_once(MAIN_SEPARATOR).unwrap_or_default();
        if WITH_CLERKS_NAMES.contains(&top) {
            reworded.push_str(after_ids(below));
        } else if INTERNAL.contains(&top) {
            let is_in_path = |c: char| c.is_ascii_alphanumeric() || "-_./\\".contains(c);
            let path = part.split(|c| !is_in_path(c)).next().unwrap_or_default();
            let path = path.trim_end_matches('.');
            reworded.push_str(label(Path::new(path)).in_language(language));
            reworded.push_str(&part[path.len()..]);
        } else {
            reworded.push_str(&prefix);
            reworded.push_str(part);
        }
    }
    reworded
}

/// The rest of a path after the directories whose names are hex digits.
fn after_ids(mut path: &str) -> &str {
    while let Some((directory, rest)) = path.split_once(MAIN_SEPARATOR)
        && directory.bytes().all(|byte| byte.is_ascii_hexdigit())
    {
        path = rest;
    }
    path
}

fn label(path: &Path) -> Bilingual<&'static str> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if path
        .parent()
        .is_some_and(|parent| parent.ends_with("lists"))
    {
        Bilingual::borrowed("名单", "the list")
    } else if name.ends_with("receipts.csv") {
        Bilingual::borrowed("凭证文件", "the file of receipts")
    } else if name.ends_with(".tags") {
        Bilingual::borrowed("登记文件", "the registration file")
    } else if name.ends_with(".draft") {
        Bilingual::borrowed("草稿", "the draft")
    } else {
        Bilingual::borrowed("办事台保存的文件", "a file of the desk")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_called_as_the_clerk_knows_it() {
        let directory = Path::new("/home/Li Lei/Cairn");
        for (path, expected) in [
            (
                "arriving/0a1b/my list.csv, line 3: bad",
                "my list.csv, line 3: bad",
            ),
            ("lotteries/0a1b/lists/77ff: bad", "the list: bad"),
            (
                "lotteries/0a1b/compared/open-receipts.csv.",
                "the file of receipts.",
            ),
            ("codes/0a1b/task.json is bad", "a file of the desk is bad"),
            ("keys/a.key: bad", "/home/Li Lei/Cairn/keys/a.key: bad"),
        ] {
            let text = format!("see {}/{path}", directory.display());
            let shown = without_paths(&text, directory, Language::English);
            assert_eq!(shown, format!("see {expected}"));
        }
    }
}
