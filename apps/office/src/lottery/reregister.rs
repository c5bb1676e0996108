//! Continues a registration after a correction of the roster.
//!
//! The list can have changed anywhere, but rows keep their serials and receipts. So lines are matched
//! with rows by identity, and people without a row are registered behind all others. If the list
//! contradicts a row that takes part, nothing is registered: only the notary and a second institution
//! can remove rows.

use std::collections::HashMap;
use std::path::Path;

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::progress::Progress;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::text::{count, many};
use cairn_ledger::apps::lottery::roster::Row;
use cairn_ledger::apps::lottery::rows::{RowName, number_of, takes_part};
use cairn_ledger::hash::Hash;
use cairn_lists::problems::{MAX_SHOWN, Problems};
use cairn_proto::v1;

use crate::lottery::applicants::Applicants;
use crate::lottery::files::cohort::Cohort;
use crate::lottery::files::receipts::{Lines, Receipt, ReceiptsError};
use crate::lottery::queries::compare_roster::{Finding, Findings, OnLedger, differs};
use crate::lottery::queries::ledger_rows::LedgerRows;

/// The corrected list.
pub(crate) struct Corrected<'a> {
    /// Its file.
    pub applicants: &'a Applicants,
    /// The people in it.
    pub people: &'a Cohort,
    /// Their tags.
    pub tags: &'a [[u8; 32]],
    /// The file with everybody's receipts.
    pub receipts: &'a Path,
}

/// The whole roster by serial: registered rows, also removed ones, and the new ones behind them.
#[derive(Debug)]
pub(crate) struct Continued {
    /// Whose rows they are.
    pub cohort: Cohort,
    /// The rows' tags.
    pub tags: Vec<[u8; 32]>,
}

/// Matches the corrected list with the rows that are registered in the lottery.
pub(crate) async fn match_lines(
    session: &Session,
    lottery_id: &Hash,
    list: &Corrected<'_>,
    progress: &dyn Progress,
) -> Result<Continued, Failure> {
    let ledger = LedgerRows::fetch(session, lottery_id, progress).await?;
    let roster = ledger.roster();
    let receipts = read_receipts(list.receipts, lottery_id, roster.rows.len())?;
    let earlier = Earlier {
        lottery_id,
        roster,
        receipts: &receipts,
    };
    let matched = Matched::of(list, &earlier)?;
    let new = receipts.len() + matched.new.len() - roster.rows.len();
    let [kept, new] = [list.people.len() - new, new].map(|people| count(people as u64));
    progress.note(&format!(
        "people: {kept} keep their rows, {new} get new ones"
    ));
    Ok(matched.arranged(list, &earlier))
}

/// How a list differs from the registered rows.
#[derive(Debug)]
pub struct Differences {
    /// Rows that take part and that the list contradicts: the line, if it has one, the serial, and what differs.
    pub contradicted: Vec<(Option<u64>, u64, Bilingual)>,
    /// Lines of removed people, which have to be deleted or confirmed, and the first line that is out of order.
    pub problems: Problems,
    /// The people who have no row that takes part: each line with its identity.
    pub added: Vec<(u64, String)>,
}

/// Compares a list with the registered rows as the registration will. That needs neither a key nor the notary's tags.
pub async fn differences(
    session: &Session,
    lottery_id: &Hash,
    applicants: &Applicants,
    people: &Cohort,
    receipts: &Path,
) -> Result<Differences, Failure> {
    let list = Corrected {
        applicants,
        people,
        tags: &[],
        receipts,
    };
    let ledger = LedgerRows::fetch(session, lottery_id, &()).await?;
    let roster = ledger.roster();
    let earlier = Earlier {
        lottery_id,
        roster,
        receipts: &read_receipts(receipts, lottery_id, roster.rows.len())?,
    };
    let matched = Matched::by_identity(&list, &earlier);
    let contradicted = matched.contradictions(&list, &earlier);
    let mut problems = matched.unchanged(&list, &earlier);
    if let Some(person) = matched.first_misplaced(&earlier) {
        problems.add_bilingual(people.line(person), || {
            Bilingual::new(
                "这一行与登记时的顺序不同；请保持已登记的人的顺序，把新增的人放在最后",
                "another person was registered at this position; keep the registered people in their order, and \
                 add new people below them",
            )
        });
    }
    // An interrupted run leaves receipts whose rows are not on the ledger.
    let without_rows = matched.people[roster.rows.len()..].iter().flatten();
    let added = without_rows.chain(&matched.new);
    let added = added.map(|person| (people.line(*person), people.identity(*person).to_owned()));
    Ok(Differences {
        contradicted,
        problems,
        added: added.collect(),
    })
}

/// Reads the receipts, by serial. There must be one for each of the registered `rows`.
fn read_receipts(path: &Path, lottery_id: &Hash, rows: usize) -> Result<Vec<Receipt>, Failure> {
    let failed = ReceiptsError::failure;
    let mut lines = Lines::open(path, lottery_id).map_err(failed)?;
    let mut receipts = Vec::with_capacity(rows);
    let mut is_complete = true;
    while let Some(receipt) = lines.next_receipt().map_err(failed)? {
        is_complete &= receipt.serial == receipts.len() as u64;
        receipts.push(receipt);
    }
    match is_complete && receipts.len() >= rows {
        true => Ok(receipts),
        false => Err(Failure::failed(format!(
            "{}: secret receipts of registered rows are missing; use the complete file from the last \
             registration",
            path.display()
        )).in_chinese("凭证文件里缺少一些已登记的人。请从备份恢复完整的文件。")),
    }
}

/// Everybody's serial, by identity, as the receipts name it. Somebody who was removed and registered again
/// has several receipts: the last one counts whose row takes part. People whose only rows were removed
/// have no serial.
fn serials<'a>(lottery: &v1::LotteryState, receipts: &'a [Receipt]) -> HashMap<&'a str, u64> {
    let counting = receipts
        .iter()
        .filter(|receipt| takes_part(lottery, receipt.serial));
    // A later receipt replaces an earlier one.
    counting
        .map(|receipt| (&*receipt.identity, receipt.serial))
        .collect()
}

/// What earlier runs have left.
struct Earlier<'a> {
    lottery_id: &'a Hash,
    roster: OnLedger<'a>,
    /// By serial. An interrupted run leaves receipts behind the last row.
    receipts: &'a [Receipt],
}

/// Whose receipts and rows the people in the list have.
struct Matched {
    /// By serial: the person in the list. None if the row was removed.
    people: Vec<Option<usize>>,
    /// Those without a receipt, in the order of the list.
    new: Vec<usize>,
}

impl Matched {
    /// Fails if the list contradicts what is registered.
    fn of(list: &Corrected<'_>, earlier: &Earlier<'_>) -> Result<Matched, Failure> {
        let matched = Matched::by_identity(list, earlier);
        let mut findings = Findings::of(earlier.roster.lottery);
        for (line, serial, what) in matched.contradictions(list, earlier) {
            findings.add_bilingual(line, Some(serial), what);
        }
        if findings.count > 0 {
            return Err(contradicted(list, earlier, &findings));
        }
        matched.expect_no_stray_receipts(list, earlier)?;
        let unchanged = matched.unchanged(list, earlier);
        match unchanged.is_empty() {
            true => Ok(matched),
            false => Err(unchanged.into_failure(&list.applicants.list.path)),
        }
    }

    fn by_identity(list: &Corrected<'_>, earlier: &Earlier<'_>) -> Matched {
        let known = serials(earlier.roster.lottery, earlier.receipts);
        let mut matched = Matched {
            people: vec![None; earlier.receipts.len()],
            new: Vec::new(),
        };
        for person in 0..list.people.len() {
            match known.get(list.people.identity(person)) {
                Some(serial) => matched.people[*serial as usize] = Some(person),
                None => matched.new.push(person),
            }
        }
        matched
    }

    /// The rows that take part, and are not in the list as they were registered.
    fn contradictions(
        &self,
        list: &Corrected<'_>,
        earlier: &Earlier<'_>,
    ) -> Vec<(Option<u64>, u64, Bilingual)> {
        let (roster, people) = (earlier.roster, list.people);
        let tiers = roster.tiers();
        let mut found = Vec::new();
        for (serial, row) in roster.taking_part() {
            let Some(person) = self.people[serial] else {
                let what = Bilingual::new(
                    "此人仍在参加，但名单里没有",
                    "this person takes part, but is not in the list",
                );
                found.push((None, serial as u64, what));
                continue;
            };
            let receipt = &earlier.receipts[serial];
            let other_key = people
                .holder_key(person)
                .is_some_and(|key| receipt.holder_key != key);
            let what = match differs(people, person, Some(receipt), row, &tiers) {
                None if other_key => Some(Bilingual::new(
                    "名单里是另一个领取密钥",
                    "changed: the list has another holder key",
                )),
                what => what,
            };
            found.extend(what.map(|what| (Some(people.line(person)), serial as u64, what)));
        }
        found
    }

    /// The first person who stands at another person's position. Until a correction, rows have the order of the list.
    fn first_misplaced(&self, earlier: &Earlier<'_>) -> Option<usize> {
        let registered = &self.people[..earlier.roster.rows.len()];
        if !earlier.roster.lottery.corrections.is_empty() || registered.contains(&None) {
            return None;
        }
        (0..registered.len()).find(|serial| registered[*serial] != Some(*serial))
    }

    /// Checks that the receipts behind the last row are of people in the list.
    fn expect_no_stray_receipts(
        &self,
        list: &Corrected<'_>,
        earlier: &Earlier<'_>,
    ) -> Result<(), Failure> {
        let rows = earlier.roster.rows.len();
        let Some(first) = self.people[rows..].iter().position(Option::is_none) else {
            return Ok(());
        };
        // Its rows may still be recorded, and then nobody could do without these receipts.
        let (path, serial) = (list.receipts.display(), rows + first);
        Err(Failure::failed(format!(
            "{path}: an interrupted run wrote the secret receipt of serial {serial} for somebody who is no longer \
             in the list, and who has no row yet. Use the list of that run. Or, ten minutes after that run ended, \
             delete all lines from this serial on in a text editor, and run the same command again"
        )).in_chinese("上次登记中途停止，其中有人不在这份名单上。请先用上次的名单完成登记。"))
    }

    /// The lines that still say the same about people whose rows were removed: perhaps nobody has
    /// deleted their lines, and they would take part again.
    fn unchanged(&self, list: &Corrected<'_>, earlier: &Earlier<'_>) -> Problems {
        let (roster, receipts) = (earlier.roster, earlier.receipts);
        let removed = roster.removed();
        let removed: HashMap<&str, (usize, &Row)> = removed
            .map(|(serial, row)| (&*receipts[serial].identity, (serial, row)))
            .collect();
        let (mut problems, mut unchanged) = (Problems::default(), Vec::new());
        for person in &self.new {
            let line = list.people.line(*person);
            let before = removed.get(list.people.identity(*person));
            let before = before.filter(|(_, row)| {
                (row.tier, row.weight) == list.people.cell(*person)
                    && !list.applicants.list.reading.confirmed().contains(&line)
            });
            if let Some((serial, _)) = before {
                let row = RowName::of(roster.lottery, *serial as u64);
                problems.add_bilingual(line, || {
                    let number = row.value();
                    Bilingual::new(
                        format!(
                            "此人已作为 {number} 号从名单中移除，这一行却没有变；请删掉这一行，如果此人重新参加，请确认"
                        ),
                        format!(
                            "this person was removed from the roster as {row}, and the line still says \
                             the same: delete it or, if the person takes part again, confirm it"
                        ),
                    )
                });
                unchanged.push(line);
            }
        }
        if !unchanged.is_empty() {
            problems.because(Cause::Doubtful(unchanged));
        }
        problems
    }

    /// Everybody by serial.
    fn arranged(self, list: &Corrected<'_>, earlier: &Earlier<'_>) -> Continued {
        let (roster, people) = (earlier.roster, list.people);
        let mut cohort = Cohort::default();
        let mut tags = Vec::with_capacity(self.people.len() + self.new.len());
        for (serial, (receipt, person)) in earlier.receipts.iter().zip(&self.people).enumerate() {
            let (cell, tag, line) = match person {
                Some(person) => (
                    people.cell(*person),
                    list.tags[*person],
                    people.line(*person),
                ),
                // The row was removed: only the ledger says what it contains.
                None => {
                    let row = &roster.rows[serial];
                    ((row.tier, row.weight), row.tag, 0)
                }
            };
            let holder_key = <[u8; 32]>::try_from(receipt.holder_key.as_slice()).ok();
            cohort.add(&receipt.identity, cell, holder_key, line);
            tags.push(tag);
        }
        for person in self.new {
            let (identity, line) = (people.identity(person), people.line(person));
            cohort.add(
                identity,
                people.cell(person),
                people.holder_key(person),
                line,
            );
            tags.push(list.tags[person]);
        }
        Continued { cohort, tags }
    }
}

/// The failure that names all rows that the list contradicts, and the remedy that removes them.
fn contradicted(list: &Corrected<'_>, earlier: &Earlier<'_>, findings: &Findings<'_>) -> Failure {
    let number = |found: &Finding| Some(number_of(earlier.roster.lottery, found.serial?));
    let numbers =
        (findings.count <= MAX_SHOWN).then(|| findings.listed.iter().filter_map(number).collect());
    Failure::failed(format!(
        "{}: the list contradicts {} of lottery {id}, and nothing was submitted:\n{}\n\
         Correct the list; or, if the list is right, have the notary remove these rows first",
        list.applicants.name(),
        many(findings.count as u64, "row"),
        findings.describe(),
        id = earlier.lottery_id,
    )).with_remedy(Remedy::RemoveRows { lottery: *earlier.lottery_id, numbers }).in_chinese(format!("这份名单与已登记的内容有 {} 处不一致，没有提交任何内容。请更正名单；如果名单没有错，请公证处先移除这些编号。\n{}", findings.count, findings.in_chinese()))
    .with_bad_lines(findings.all.clone().showing(MAX_SHOWN))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::apps::lottery::identity::IdentityRule;
    use cairn_ledger::apps::lottery::roster::{self, TagKey};

    use super::*;
    use crate::lottery::files::cohort::ColumnNames;
    use crate::lottery::files::tag_files;
    use crate::lottery::testing::{key, rules, table};

    const ID: Hash = Hash([9; 32]);

    fn notary() -> TagKey {
        TagKey::new(&[2; 32], &ID)
    }

    fn receipt(serial: usize, identity: &str) -> Receipt {
        Receipt {
            serial: serial as u64,
            identity: identity.to_owned(),
            salt: [serial as u8; 32],
            holder_key: Vec::new(),
            holder_secret: None,
        }
    }

    /// A roster that was corrected: people with their tiers, by serial, and which of them were removed.
    struct Roster {
        state: v1::LotteryState,
        rows: Vec<Row>,
        receipts: Vec<Receipt>,
    }

    impl Roster {
        fn of(people: &[(&str, u32)], removed: &[u64]) -> Roster {
            let mut receipts = Vec::new();
            let mut rows = Vec::new();
            for (serial, (identity, tier)) in people.iter().enumerate() {
                let receipt = receipt(serial, identity);
                rows.push(Row {
                    commitment: roster::commitment(&receipt.salt, identity.as_bytes(), &[]).0,
                    tag: notary().tag(&key().inner_tag(identity.as_bytes())),
                    tier: *tier,
                    weight: 1,
                });
                receipts.push(receipt);
            }
            let tier = |name: &str| v1::Tier {
                name: name.to_owned(),
                ..Default::default()
            };
            let state = v1::LotteryState {
                rows: rows.len() as u64,
                removed: removed.to_vec(),
                corrections: vec![v1::RosterCorrected::default()],
                rules: Some(v1::LotteryOpen {
                    tiers: vec![tier("north"), tier("south")],
                    first_number: 1,
                    ..Default::default()
                }),
                ..Default::default()
            };
            Roster {
                state,
                rows,
                receipts,
            }
        }

        /// The identities by serial after the list was registered, or why it cannot be.
        fn continued(&self, csv: &str, confirmed: &[u64]) -> Result<Vec<String>, String> {
            let columns = ColumnNames {
                identity: "id".to_owned(),
                tier: Some("tier".to_owned()),
                ..Default::default()
            };
            let (rules, mut problems) = (rules(IdentityRule::Text), Problems::default());
            let people =
                Cohort::read(&table(csv), &columns, &rules, &key(), &mut problems).unwrap();
            assert!(problems.is_empty());
            let mut applicants = Applicants::new("a.csv", "id");
            applicants.list.reading = applicants.list.reading.confirming(confirmed.to_vec());
            let list = Corrected {
                applicants: &applicants,
                tags: &tag_files::blind(&notary(), people.inner_tags()),
                people: &people,
                receipts: Path::new("receipts.csv"),
            };
            let earlier = Earlier {
                lottery_id: &ID,
                roster: OnLedger {
                    lottery: &self.state,
                    rows: &self.rows,
                },
                receipts: &self.receipts,
            };
            let matched = Matched::of(&list, &earlier)
                .map_err(|failure| format!("{failure}\n{:?}", failure.remedies()))?;
            let Continued { cohort, tags } = matched.arranged(&list, &earlier);
            // Registered rows are as they were, and each tag is of the person at its place.
            for (serial, row) in self.rows.iter().enumerate() {
                assert_eq!(cohort.cell(serial), (row.tier, row.weight), "{serial}");
            }
            let identities = (0..cohort.len()).map(|serial| cohort.identity(serial).to_owned());
            let identities: Vec<String> = identities.collect();
            let tag = |identity: &String| notary().tag(&key().inner_tag(identity.as_bytes()));
            assert_eq!(tags, identities.iter().map(tag).collect::<Vec<_>>());
            Ok(identities)
        }
    }

    #[test]
    fn everybody_keeps_the_row_and_who_has_none_gets_one_behind_the_others() {
        let people = [("a", 0), ("b", 0), ("c", 1), ("d", 0)];
        let roster = Roster::of(&people, &[1, 2]);
        // "b" is in another tier now, "c" was deleted, "e" and "f" are new.
        let list = "id,tier\ne,north\na,north\nb,south\nd,north\nf,south\n";
        let all = roster.continued(list, &[]).unwrap();
        assert_eq!(all, ["a", "b", "c", "d", "e", "b", "f"]);
    }

    #[test]
    fn a_list_that_contradicts_a_row_is_rejected_with_the_rows_to_remove() {
        let roster = Roster::of(&[("a", 0), ("b", 0), ("c", 1)], &[0]);
        let error = roster.continued("id,tier\nb,south\nd,north\n", &[]);
        let error = error.unwrap_err();
        for expected in [
            "a.csv: the list contradicts 2 rows of lottery 0909",
            "\n  line 2, number 2: changed: the row is in tier \"north\", the list says \"south\"\n",
            "\n  number 3: this person takes part, but is not in the list\n",
            "numbers: Some([2, 3])",
        ] {
            assert!(error.contains(expected), "{expected}: {error}");
        }
    }

    #[test]
    fn somebody_who_was_removed_takes_part_again_only_if_that_is_meant() {
        let roster = Roster::of(&[("a", 0), ("b", 0)], &[1]);
        let list = "id,tier\na,north\nb,north\n";
        let error = roster.continued(list, &[]).unwrap_err();
        let expected = "line 3: this person was removed from the roster as number 2";
        assert!(error.contains(expected), "{error}");
        assert_eq!(roster.continued(list, &[3]).unwrap(), ["a", "b", "b"]);
    }

    #[test]
    fn receipts_of_an_interrupted_run_are_used_in_their_order() {
        let mut roster = Roster::of(&[("a", 0), ("b", 0)], &[1]);
        roster.receipts.extend([receipt(2, "d"), receipt(3, "c")]);
        let list = "id,tier\na,north\ne,south\nc,north\nd,north\n";
        let all = roster.continued(list, &[]).unwrap();
        assert_eq!(all, ["a", "b", "d", "c", "e"]);
        let error = roster.continued("id,tier\na,north\nd,north\n", &[]);
        let error = error.unwrap_err();
        assert!(error.contains("the secret receipt of serial 3"), "{error}");
    }

    #[test]
    fn the_last_receipt_counts_whose_row_takes_part() {
        let receipts = ["a", "b", "c", "b"].into_iter().enumerate();
        let receipts: Vec<Receipt> = receipts
            .map(|(serial, identity)| receipt(serial, identity))
            .collect();
        let after = |removed: &[u64]| {
            let lottery = v1::LotteryState {
                removed: removed.to_vec(),
                ..Default::default()
            };
            let found = serials(&lottery, &receipts);
            ["a", "b", "c"].map(|identity| found.get(identity).copied())
        };
        assert_eq!(after(&[1]), [Some(0), Some(3), Some(2)]);
        assert_eq!(after(&[0, 1, 3]), [None, None, Some(2)]);
    }
}
