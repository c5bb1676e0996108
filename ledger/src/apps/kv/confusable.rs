//! Finds new names that look like names in use, such as `AB 17` with a no-break space.
//!
//! The ledger compares names byte for byte. A revocation under a confusable name would therefore create a second
//! name, and leave the licence valid.
//!
//! Nodes know names only by their hashes, so a client cannot search for similar names. A [`Search`] compares the names
//! of one call with each other, and lists likely spellings of each new name for the client to look up. It does not
//! find a recorded name whose spelling is not among these.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::sync::Arc;

use icu_normalizer::DecomposingNormalizerBorrowed;

use super::decide::{Decision, Outcome};
use crate::apps::spelling;

/// The most spellings in one lookup, which is the most names that a node proves at once.
const MAX_BATCH: usize = 1_000;

/// What word processors and input methods write in place of a space.
const SPACES: [&str; 6] = [" ", "\u{a0}", "\u{202f}", "\u{2009}", "\u{3000}", "  "];
/// Typography also puts these into a single place, such as after "No.".
const NO_BREAK_SPACES: [&str; 2] = ["\u{a0}", "\u{202f}"];
/// The number of places in which that is tried. Each costs two lookups.
const MAX_SINGLE_SPACES: usize = 3;
/// What word processors and input methods write in place of a hyphen.
const HYPHENS: [&str; 4] = ["-", "\u{2011}", "\u{2013}", "\u{ff0d}"];
/// Cyrillic and Greek letters, and the Latin letters that have the same shapes.
const FOREIGN_LETTERS: &str = "АВЕКМНОРСТХаеорсухіΑΒΕΖΗΙΚΜΝΟΡΤΥΧο";
const LATIN_LETTERS: &str = "ABEKMHOPCTXaeopcyxiABEZHIKMNOPTYXo";

/// A search for the confusable names of one call.
#[derive(Debug)]
pub struct Search {
    names: Arc<[String]>,
    /// The indexes of the new names whose spellings are not queued yet.
    waiting: VecDeque<usize>,
    /// The spellings to look up, each with the index of its new name.
    queued: VecDeque<(usize, String)>,
    /// For the index of each confusable name, the name that it looks like.
    found: BTreeMap<usize, String>,
}

impl Search {
    /// Begins a search. `new` has the indexes of the names that the call would create.
    pub fn new(names: Vec<String>, new: &BTreeSet<usize>) -> Search {
        let mut first_with_skeleton = HashMap::new();
        let mut waiting = VecDeque::new();
        let mut found = BTreeMap::new();
        // Existing names come first, so that the new name of a pair is the one that is refused.
        let existing = (0..names.len()).filter(|index| !new.contains(index));
        for index in existing.chain(new.range(..names.len()).copied()) {
            let first = *first_with_skeleton
                .entry(skeleton(&names[index]))
                .or_insert(index);
            if !new.contains(&index) {
                continue;
            }
            if first == index {
                waiting.push_back(index);
            } else {
                found.insert(index, names[first].clone());
            }
        }
        Search {
            names: names.into(),
            waiting,
            queued: VecDeque::new(),
            found,
        }
    }

    /// Divides a search that has not begun into at most `parts` searches, which can run at the same time.
    pub fn split(mut self, parts: usize) -> Vec<Search> {
        let share = self.waiting.len().div_ceil(parts).max(MAX_BATCH);
        let mut searches = Vec::new();
        while self.waiting.len() > share {
            searches.push(Search {
                names: self.names.clone(),
                waiting: self.waiting.drain(..share).collect(),
                queued: VecDeque::new(),
                found: BTreeMap::new(),
            });
        }
        searches.push(self);
        searches
    }

    /// The names to look up next. The search is complete if there are none.
    pub fn next_batch(&mut self) -> Vec<String> {
        while self.queued.len() < MAX_BATCH
            && let Some(index) = self.waiting.pop_front()
        {
            let spellings = spellings(&self.names[index]).into_iter();
            self.queued
                .extend(spellings.map(|spelling| (index, spelling)));
        }
        let batch = self.queued.iter().take(MAX_BATCH);
        batch.map(|(_, spelling)| spelling.clone()).collect()
    }

    /// Takes the result of a lookup: whether each of the first names of the batch has a version.
    pub fn advance(&mut self, has_version: impl IntoIterator<Item = bool>) {
        for has_version in has_version {
            if let Some((index, spelling)) = self.queued.pop_front()
                && has_version
            {
                self.found.entry(index).or_insert(spelling);
            }
        }
    }

    /// The index of each confusable name, with the decision that refuses it.
    pub fn refusals(&self) -> impl Iterator<Item = (usize, Decision)> {
        self.found.iter().map(|(index, other)| {
            let name = spelled_out(&self.names[*index]);
            let other = spelled_out(other);
            let decision = Decision {
                outcome: Outcome::Confusable,
                version: 0,
                is_final: true,
                remark: Some(format!("\"{name}\" is new, and looks like \"{other}\"")),
            };
            (*index, decision)
        })
    }
}

/// The spelling that all names of the same appearance have in common.
fn skeleton(name: &str) -> String {
    if name.bytes().all(|byte| byte.is_ascii_graphic()) {
        return name.to_owned();
    }
    let plain: String = spelling::plain(name).chars().map(usual_form).collect();
    with_spaces(&plain, " ")
}

fn usual_form(character: char) -> char {
    match character {
        _ if character.is_ascii() => character,
        _ if is_hyphen(character) => '-',
        '\u{2018}' | '\u{2019}' | '\u{2bc}' => '\'',
        '\u{2044}' | '\u{2215}' => '/',
        _ => {
            let mut pairs = FOREIGN_LETTERS.chars().zip(LATIN_LETTERS.chars());
            let pair = pairs.find(|(foreign, _)| *foreign == character);
            pair.map_or(character, |(_, latin)| latin)
        }
    }
}

fn is_hyphen(character: char) -> bool {
    matches!(
        character,
        '-' | '\u{2010}'..='\u{2015}' | '\u{2212}' | '\u{fe63}' | '\u{ff0d}'
    )
}

/// Other spellings under which the name is likely to be recorded.
fn spellings(name: &str) -> BTreeSet<String> {
    let mut spellings = BTreeSet::new();
    if name.chars().all(has_one_spelling) {
        return spellings;
    }
    for base in BTreeSet::from([name.to_owned(), skeleton(name)]) {
        spellings.extend(SPACES.map(|space| with_spaces(&base, space)));
        for (at, _) in base.match_indices(' ').take(MAX_SINGLE_SPACES) {
            let with_space = |space| [&base[..at], space, &base[at + 1..]].concat();
            spellings.extend(NO_BREAK_SPACES.map(with_space));
        }
        spellings.extend(HYPHENS.map(|hyphen| base.replace(is_hyphen, hyphen)));
        spellings.insert(base.replace('\'', "\u{2019}"));
        spellings.insert(widened(&base, |character| "():,".contains(character)));
        if !base.is_ascii() {
            spellings.insert(spelling::plain(&base).into_owned());
            spellings.insert(widened(&base, char::is_alphanumeric));
            let decomposed = DecomposingNormalizerBorrowed::new_nfd().normalize(&base);
            spellings.insert(decomposed.into_owned());
        }
    }
    // A narrow space can also pass for no space at all.
    spellings.insert(name.replace(['\u{2006}', '\u{2009}', '\u{200a}', '\u{202f}'], ""));
    spellings.retain(|spelling| spelling != name && super::check_name(spelling).is_ok());
    spellings
}

fn has_one_spelling(character: char) -> bool {
    character.is_ascii_alphanumeric() || matches!(character, '/' | '.' | '_')
}

/// The name with `space` in place of each run of white space.
fn with_spaces(name: &str, space: &str) -> String {
    Vec::from_iter(name.split_whitespace()).join(space)
}

/// The name with the full-width forms of the selected ASCII characters.
fn widened(name: &str, is_selected: impl Fn(char) -> bool) -> String {
    let widen = |character: char| {
        if character.is_ascii_graphic() && is_selected(character) {
            char::from_u32(u32::from(character) + 0xfee0).unwrap_or(character)
        } else {
            character
        }
    };
    name.chars().map(widen).collect()
}

/// The name with the code point of each character that could pass for another, such as `AB[U+00A0]17`.
fn spelled_out(name: &str) -> String {
    let spell = |character: char| {
        let text = character.to_string();
        let is_accent = matches!(character, '\u{300}'..='\u{36f}');
        if character.is_ascii() || (skeleton(&text) == text && !is_accent) {
            text
        } else {
            format!("[U+{:04X}]", u32::from(character))
        }
    };
    name.chars().map(spell).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The remarks about a call that creates `names` in a register that has `recorded`.
    fn refused(names: &[&str], recorded: &str) -> Vec<String> {
        let new = (0..names.len()).filter(|index| names[*index] != recorded);
        let owned = names.iter().map(|name| (*name).to_owned());
        let mut search = Search::new(owned.collect(), &new.collect());
        // A node may prove only the first names of a batch.
        while let Some(first) = search.next_batch().first() {
            search.advance([first == recorded]);
        }
        let remarks = search.refusals().map(|(_, decision)| decision.remark);
        remarks.flatten().collect()
    }

    #[test]
    fn common_spellings_are_found_whichever_was_recorded_first() {
        for (one, other) in [
            ("AB 17", "AB\u{202f}17"),
            ("AB 17", "AB  17"),
            ("AB\u{a0}17", "AB\u{3000}17"),
            ("No. 17 bis", "No.\u{a0}17 bis"),
            ("AB-17", "AB\u{2013}17"),
            ("样本(甲)-1", "样本（甲）-1"),
            ("证17", "证１７"),
            ("Jos\u{e9}", "Jose\u{301}"),
            ("Ann's", "Ann\u{2019}s"),
        ] {
            assert_eq!(refused(&[one], other).len(), 1, "{one:?}");
            assert_eq!(refused(&[other], one).len(), 1, "{other:?}");
        }
    }

    #[test]
    fn any_unusual_spelling_of_a_plain_name_is_found() {
        for (new, recorded) in [
            ("AB\u{2003}\u{205f}17", "AB 17"),
            ("AB\u{200a}17", "AB17"),
            ("AB\u{2212}17\u{fe0f}", "AB-17"),
            ("ＡＢ／１７", "AB/17"),
            ("\u{410}\u{392}17", "AB17"),
        ] {
            assert_eq!(refused(&[new], recorded).len(), 1, "{new:?}");
        }
    }

    #[test]
    fn the_names_of_one_call_are_compared_with_each_other() {
        let names = ["葛\u{e0100}", "葛"];
        assert_eq!(
            refused(&names, "葛"),
            ["\"葛[U+E0100]\" is new, and looks like \"葛\""]
        );
        assert_eq!(
            refused(&names, "other"),
            ["\"葛\" is new, and looks like \"葛[U+E0100]\""]
        );
    }

    #[test]
    fn the_parts_of_a_search_find_each_confusable_name_once() {
        let mut names = Vec::from_iter((0..2_500).map(|number| format!("AB-{number}")));
        names.push("AB\u{2011}3".to_owned());
        let recorded = ["AB\u{2013}0", "AB\u{2013}1000", "AB\u{2013}2499"];
        let parts = Search::new(names, &(0..=2_500).collect()).split(8);
        assert_eq!(parts.len(), 3);
        let mut refused = Vec::new();
        for mut search in parts {
            while let batch @ [_, ..] = &search.next_batch()[..] {
                search.advance(batch.iter().map(|name| recorded.contains(&name.as_str())));
            }
            refused.extend(search.refusals().map(|(index, _)| index));
        }
        assert_eq!(refused, [0, 1_000, 2_499, 2_500]);
    }

    #[test]
    fn names_that_differ_visibly_are_not_refused() {
        let names = ["AB 18", "ab 17", "AB-17", "A B17", "样本（甲）"];
        assert!(refused(&names, "AB 17").is_empty());
        assert!(spellings("licence/17").is_empty());
    }
}
