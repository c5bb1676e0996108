//! Finds applicants whom another line names, too: a couple that has applied twice, with their places exchanged.

use std::collections::{BTreeSet, HashMap};

use cairn_ledger::apps::lottery::identity::IdentityRule;
use cairn_lists::table::Table;
use cairn_office::lottery::queries::public_list::Personal;
use csv::StringRecord;

/// Pairs of lines that have the same number in any column of documents. None if the list has only one such column.
pub fn shared(table: &Table, identity: &str, rule: IdentityRule) -> Option<BTreeSet<(u64, u64)>> {
    let own = table.column(identity).ok()?;
    let has_documents = |(at, name): &(usize, &String)| {
        let is_id = name
            .split(|c: char| !c.is_alphanumeric())
            .any(|it| it.eq_ignore_ascii_case("id"));
        *at != own && (is_id || Personal::of_column(name) == Some(Personal::Documents))
    };
    let others = table.header().iter().enumerate().filter(has_documents);
    let others = Vec::from_iter(others.map(|(at, _)| at));
    others.first()?;
    let (mut rows, mut row) = (table.body().ok()?, StringRecord::new());
    let (mut first_lines, mut pairs) = (HashMap::new(), BTreeSet::new());
    while let Some(line) = rows.next_row(&mut row).ok()? {
        let cells = [&own]
            .into_iter()
            .chain(&others)
            .filter_map(|at| row.get(*at));
        // "None" and dashes stand for nobody.
        let numbers = cells.filter(|it| it.chars().filter(|c| c.is_numeric()).count() >= 5);
        for number in numbers.filter_map(|it| rule.spell(it).ok()) {
            let first = *first_lines.entry(number.into_owned()).or_insert(line);
            pairs.extend((first != line).then_some((first, line)));
        }
    }
    Some(pairs)
}
