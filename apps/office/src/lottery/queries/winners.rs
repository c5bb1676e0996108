//! Joins the winners of a lottery with the office's own list, so that the office can reach them.
//!
//! This happens on the office's machine (`own_list`), and the result is written to a file that only its
//! owner can read. Winners whose prize was struck, renounced or passed on are left out.

use std::collections::HashMap;
use std::path::Path;

use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::text::many;
use cairn_ledger::apps::lottery::identity::IdentityRule;
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::hash::Hash;
use cairn_lists::table::{Table, TableError};

use super::standings::{self, RankedRow, Reach};
use crate::files::beside;
use crate::lottery::applicants::Applicants;
use crate::lottery::files::receipts::ReceiptsError;
use crate::lottery::own_list::{self, Joined, Line};

/// Names of the columns in front of those of the list.
const COLUMNS: [&str; 3] = ["tier", "rank", "serial"];
/// Behind them, if people see other numbers than the serials.
const NUMBER: &str = "number";
/// Behind them, if winners choose in an order.
const POSITION: &str = "choice_position";
/// Behind them in a test draw. The mark is a column, because a line above the header would break programs
/// that read the file, and would be lost when somebody copies rows.
const TEST_DRAW: &str = "测试摇号，结果无效 test draw: nobody gets a prize";
/// What each row says in that column.
const TEST_MARK: &str = "测试 test";

/// A winner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Winner {
    /// The tier's name.
    pub tier: String,
    /// The rank in the tier, from 1.
    pub rank: u64,
    /// The row's serial in the roster.
    pub serial: u64,
    /// How people name the row.
    pub name: RowName,
    /// The position in the order of choice, from 1. None if there is no order, or if the row moved
    /// up.
    pub choice_position: Option<u64>,
}

/// What was written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    /// Number of winners in the file.
    pub winners: usize,
    /// Winners whose identity is not in the list, which may have changed since.
    pub missing: Vec<Winner>,
    /// Whether this is a test draw, in which nobody gets a prize.
    pub test_draw: bool,
}

impl Listed {
    /// Fails if a winner is missing from the file.
    pub fn expect_complete(&self) -> Result<(), Failure> {
        if self.missing.is_empty() {
            return Ok(());
        }
        let message = format!(
            "the file was written, but it lacks {} whom the list does not have; use the list that was registered",
            many(self.missing.len() as u64, "winner")
        );
        Err(Failure::failed(message).because(Cause::Incomplete))
    }
}

/// Writes the rows of the list that belong to winners to the CSV file `out`, by tier and rank.
/// Each ends with its line in the list and the masked identity. `receipts` is the file that `register`
/// wrote.
pub async fn winners(
    session: &Session,
    lottery_id: &Hash,
    receipts: &Path,
    list: &Applicants,
    out: &Path,
    progress: &dyn Progress,
) -> Result<Listed, Failure> {
    let lottery = Proven::read(session, lottery_id).await?;
    let rule = lottery.identity_rule()?;
    // Read the files first, because asking about many prizes takes a while.
    let table = list.table(progress)?;
    let drawn = drawn(session, &lottery, progress).await?;
    let people = identities(receipts, lottery_id, drawn);
    let people = people.map_err(ReceiptsError::failure)?;
    let tiers = &lottery.rules()?.tiers;
    let tiers: Vec<&str> = tiers.iter().map(|tier| tier.name.as_str()).collect();
    let found = join(&table, &list.columns.identity, rule, people, &tiers);
    let (rows, missing) = found.map_err(|error| list.read_error(&error))?;
    let test_draw = lottery.rules()?.test_draw;
    let written = write(out, table.header(), &rows, test_draw);
    written.map_err(|error| {
        Failure::failed(format!("{}: {error}", out.display()))
            .in_chinese("无法写入中签者名单。请检查磁盘空间。")
    })?;
    Ok(Listed {
        winners: rows.len(),
        missing,
        test_draw,
    })
}

/// Everybody who has a prize now.
async fn drawn(
    session: &Session,
    lottery: &Proven,
    progress: &dyn Progress,
) -> Result<Vec<Winner>, Failure> {
    let tiers = &lottery.rules()?.tiers;
    let standings = standings::read(session, lottery, Reach::Prizes, progress).await?;
    let holders = standings.into_iter().filter(RankedRow::has_prize);
    let winners = holders.map(|row| Winner {
        tier: tiers[row.tier].name.clone(),
        rank: row.rank + 1,
        serial: row.serial,
        name: RowName::of(&lottery.state, row.serial),
        choice_position: row.choice_position,
    });
    Ok(winners.collect())
}

/// The winners by identity, as the receipts name them.
fn identities(
    receipts: &Path,
    lottery_id: &Hash,
    winners: Vec<Winner>,
) -> Result<HashMap<String, Winner>, ReceiptsError> {
    let winners = winners.into_iter().map(|winner| (winner.serial, winner));
    own_list::by_identity(receipts, lottery_id, winners.collect())
}

type Rows = Vec<(Winner, Line)>;

/// The winners' rows by tier, in the order of `tiers`, and rank; and the winners without a row.
fn join(
    table: &Table,
    identity_column: &str,
    rule: IdentityRule,
    people: HashMap<String, Winner>,
    tiers: &[&str],
) -> Result<(Rows, Vec<Winner>), TableError> {
    let Joined {
        lines: mut found,
        mut missing,
        ..
    } = own_list::join(table, identity_column, rule, people)?;
    let order = |winner: &Winner| {
        let tier = tiers.iter().position(|tier| *tier == winner.tier);
        (tier, winner.rank)
    };
    found.sort_by_key(|(winner, _)| order(winner));
    missing.sort_by_key(order);
    Ok((found, missing))
}

fn write(out: &Path, header: &[String], rows: &Rows, test_draw: bool) -> std::io::Result<()> {
    let any = |holds: fn(&Winner) -> bool| rows.iter().any(|(winner, _)| holds(winner));
    let numbered = any(|winner| winner.name.number().is_some());
    let in_order = any(|winner| winner.choice_position.is_some());
    let names = COLUMNS.into_iter().chain(numbered.then_some(NUMBER));
    let names = names.chain(in_order.then_some(POSITION));
    let names = names.chain(test_draw.then_some(TEST_DRAW));
    let names = names.chain(header.iter().map(String::as_str));
    let names: Vec<&str> = names.chain(beside::COLUMNS).collect();
    own_list::write(out, &names, rows, |record, (winner, line)| {
        record.push(&winner.tier);
        record.push(&winner.rank.to_string());
        record.push(&winner.serial.to_string());
        if numbered {
            record.push(&winner.name.value().to_string());
        }
        if in_order {
            let position = winner.choice_position.map(|position| position.to_string());
            record.push(&position.unwrap_or_default());
        }
        if test_draw {
            record.push(TEST_MARK);
        }
        // A line that is shorter or longer than the header must not move the added columns.
        let field = |column| line.fields.get(column).unwrap_or_default();
        (0..header.len()).for_each(|column| record.push(field(column)));
        record.push(&line.number.to_string());
        record.push(&line.masked);
        let beyond = line.fields.iter().skip(header.len());
        beyond.for_each(|field| record.push(field));
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs;

    use super::*;
    use crate::lottery::testing::write_list;

    const ID: Hash = Hash([9; 32]);

    #[test]
    fn winners_are_found_in_the_list_however_they_are_spelled_there() {
        let folder = tempfile::tempdir().unwrap();
        let [receipts, out] = ["receipts.csv", "winners.csv"].map(|name| folder.path().join(name));
        write_list(&receipts, ID, &["甲一", "古丽买买提", "ANN SAMPLE"]);
        let winner = |tier: &str, rank, serial, choice_position| Winner {
            tier: tier.to_owned(),
            rank,
            serial,
            name: RowName::Number(serial + 1),
            choice_position,
        };
        let missing_winners = [
            winner("homes", 3, 0, Some(1)),
            winner("flats", 1, 7, Some(2)),
        ];
        // The second one moved up.
        let mut drawn = vec![winner("homes", 1, 2, Some(3)), winner("flats", 2, 1, None)];
        drawn.extend(missing_winners.clone());
        let people = identities(&receipts, &ID, drawn).unwrap();
        let list = "报名表\nname,phone\n古丽·买买提,+86 1\nAnn  Sample,\"2,3\"\n乙二,4\n";
        let table = Table::from_bytes(list.as_bytes(), None).unwrap();
        let table = table.headed(&["name"]);
        let tiers = ["homes", "flats"];
        let (rows, missing) = join(&table, "name", IdentityRule::Name, people, &tiers).unwrap();
        assert_eq!(missing, missing_winners);
        write(&out, table.header(), &rows, false).unwrap();
        let expected = "\u{feff}tier,rank,serial,number,choice_position,name,phone,list_line,masked_identity\n\
                        homes,1,2,3,3,Ann  Sample,\"2,3\",4,A****E\n\
                        flats,2,1,2,,古丽·买买提,'+86 1,3,古***提\n";
        assert_eq!(fs::read_to_string(&out).unwrap(), expected);
    }
}
