//! Reads the list of applicants for a lottery, by its rules.

use std::fmt::Display;

use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::remedy::Remedy;
use cairn_client::system;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::roster::TagKey;
use cairn_ledger::apps::lottery::rows::taking_part;
use cairn_ledger::apps::lottery::rules::MAX_TICKETS;
use cairn_ledger::apps::spelling::plain;
use cairn_lists::problems::Problems;
use cairn_lists::table::{ListSource, Table, TableError};
use cairn_proto::v1;

use super::files::cohort::{Cohort, ColumnNames, RowRules};

/// Headings that mean the number of tickets without the word "tickets", in lower case and without separators. A plain
/// "ticket" is missing, because that column usually has a serial number.
const TICKET_HEADINGS: [&str; 16] = [
    "ticketcount",
    "lots",
    "entries",
    "weight",
    "weights",
    "chances",
    "签数",
    "籤數",
    "票数",
    "票數",
    "权重",
    "權重",
    "摇号签数",
    "摇号权重",
    "中签倍数",
    "摇号次数",
];

/// Whether a column with this heading has each applicant's number of tickets.
pub fn means_tickets(heading: &str) -> bool {
    let heading = plain(heading).to_lowercase();
    // A remark can follow in brackets, as in "tickets (1 to 64)".
    let subject = heading.split('(').next().unwrap_or_default();
    let subject: String = subject.chars().filter(|c| c.is_alphanumeric()).collect();
    subject.ends_with("tickets") || TICKET_HEADINGS.contains(&subject.as_str())
}

/// A workbook or a CSV file with applicants. A line above them names the columns.
#[derive(Debug, Clone)]
pub struct Applicants {
    /// The file, and what a person has decided about it.
    pub list: ListSource,
    /// The columns to read.
    pub columns: ColumnNames,
    /// Whether a person has seen the list's headings and chosen `columns` in a form. Only such a choice may omit the
    /// column with the tiers or the tickets.
    pub columns_are_confirmed: bool,
}

impl Applicants {
    /// A file in which only the column with the identities matters.
    pub fn new(list: impl Into<ListSource>, identity_column: &str) -> Applicants {
        Applicants {
            list: list.into(),
            columns: ColumnNames {
                identity: identity_column.to_owned(),
                ..Default::default()
            },
            columns_are_confirmed: false,
        }
    }

    /// Reads the file. Fails if a row is invalid, or if the rules allow fewer rows.
    pub(crate) fn read(
        &self,
        lottery: &Proven,
        registrar_tag_key: &TagKey,
        progress: &dyn Progress,
    ) -> Result<Cohort, Failure> {
        self.read_table(&self.table(progress)?, lottery, registrar_tag_key, progress)
    }

    /// Reads the file, and returns its invalid lines instead of failing: all of them, but at most the first
    /// `most`.
    pub fn examine(&self, lottery: &Proven, most: usize) -> Result<(Cohort, Problems), Failure> {
        let table = self.table_of_rows(&lottery.rules()?.tiers, &())?;
        // Any key is sufficient to find duplicates.
        let key = TagKey::new(&system::random(), &lottery.id);
        let mut problems = Problems::up_to(most);
        let cohort = self.read_with_problems(&table, lottery, &key, &mut problems, &())?;
        Ok((cohort, problems))
    }

    /// Like [`Applicants::read`], from a table that [`Applicants::table`] returned.
    pub(crate) fn read_table(
        &self,
        table: &Table,
        lottery: &Proven,
        registrar_tag_key: &TagKey,
        progress: &dyn Progress,
    ) -> Result<Cohort, Failure> {
        let mut problems = Problems::default();
        let cohort =
            self.read_with_problems(table, lottery, registrar_tag_key, &mut problems, progress)?;
        if !problems.is_empty() {
            return Err(problems.into_failure(&self.list.path));
        }
        let (rows, most) = (cohort.len(), lottery.rules()?.max_rows);
        if rows == 0 {
            let none = self.failed(&"the file contains no applicants");
            return Err(none.in_chinese("文件中没有申请人；请检查文件。"));
        }
        if rows as u64 > u64::from(most) {
            let message = format!("{rows} rows, but the rules allow only {most}");
            let zh = format!("名单有 {rows} 行，但规则最多允许 {most} 行；请检查名单。");
            return Err(self.failed(&message).in_chinese(zh));
        }
        let tickets = cohort.tickets();
        if tickets > MAX_TICKETS {
            let message =
                format!("{tickets} tickets, but a lottery can have at most {MAX_TICKETS}");
            let zh =
                format!("名单共有 {tickets} 签，但一次摇号最多 {MAX_TICKETS} 签；请检查签数。");
            return Err(self.failed(&message).in_chinese(zh));
        }
        Ok(cohort)
    }

    /// Like [`Applicants::table`], for a step that registers rows or compares them with the ledger. Fails if the
    /// tiers or the tickets would be ignored, because rows cannot be changed later.
    pub(crate) fn table_of_rows(
        &self,
        tiers: &[v1::Tier],
        progress: &dyn Progress,
    ) -> Result<Table, Failure> {
        let table = self.table(progress)?;
        if !self.columns_are_confirmed {
            self.check_tier_column(tiers)?;
            self.check_ticket_column(&table)?;
        }
        Ok(table)
    }

    fn check_ticket_column(&self, table: &Table) -> Result<(), Failure> {
        if self.columns.weight.is_some() {
            return Ok(());
        }
        let wanted = self.columns.wanted().into_iter();
        let used: Vec<usize> = wanted.filter_map(|name| table.column(name).ok()).collect();
        let mut headings = table.header().iter().enumerate();
        let ignored =
            headings.find(|(index, heading)| !used.contains(index) && means_tickets(heading));
        match ignored {
            Some((_, heading)) => Err(self.failed(&format!(
                "the column \"{heading}\" would be ignored, so everybody would have one ticket; if the column \
                 means something else, rename it"
            )).with_remedy(Remedy::SpecifyTicketColumn)),
            None => Ok(()),
        }
    }

    fn check_tier_column(&self, tiers: &[v1::Tier]) -> Result<(), Failure> {
        if tiers.len() < 2 || self.columns.tier.is_some() {
            return Ok(());
        }
        let names: Vec<&str> = tiers.iter().map(|tier| tier.name.as_str()).collect();
        let message = format!(
            "the lottery has {} tiers ({}), and it is not known who is in which",
            names.len(),
            names.join(", ")
        );
        Err(self.failed(&message).because(Cause::NoTierColumn))
    }

    /// Reads the table, and adds invalid rows to `problems`. Does not check the number of rows.
    fn read_with_problems(
        &self,
        table: &Table,
        lottery: &Proven,
        registrar_tag_key: &TagKey,
        problems: &mut Problems,
        progress: &dyn Progress,
    ) -> Result<Cohort, Failure> {
        let tiers = lottery.rules()?.tiers.iter().map(|tier| tier.name.clone());
        let row_rules = RowRules {
            identity: lottery.identity_rule()?,
            tiers: tiers.collect(),
        };
        let columns = &self.columns;
        let cohort = Cohort::read(table, columns, &row_rules, registrar_tag_key, problems);
        let cohort = cohort.map_err(|error| self.read_error(&error))?;
        let settled = settled(&lottery.state, cohort.len());
        let confirmed = Vec::from_iter(self.list.reading.confirmed().iter().copied());
        cohort.report_suspicious_rows(row_rules.identity, settled, &confirmed, problems);
        let path = self.name();
        if let Some((line, what)) = cohort.first_flawed(settled) {
            let what = what.en;
            progress.note(&format!(
                "warning: {path}, line {line} is registered and stays valid, but {what}"
            ));
        }
        if cohort.empty_rows() > 0 {
            let rows = count(cohort.empty_rows());
            progress.note(&format!("{path}: {rows} empty rows are skipped"));
        }
        Ok(cohort)
    }

    /// The file, with its header. `progress` is told which parts of a workbook are not read.
    pub(crate) fn table(&self, progress: &dyn Progress) -> Result<Table, Failure> {
        let table = Table::read(&self.list);
        let table = table.map_err(|error| self.read_error(&error))?;
        Ok(table
            .headed(&self.columns.wanted())
            .noted(&self.list.path, progress))
    }

    /// The failure for a file that cannot be read.
    pub(crate) fn read_error(&self, error: &TableError) -> Failure {
        error.failure(&self.list.path)
    }

    /// The file, as messages name it.
    pub(crate) fn name(&self) -> String {
        self.list.path.display().to_string()
    }

    fn failed(&self, what: &dyn Display) -> Failure {
        Failure::failed(format!("{}: {what}", self.name()))
    }
}

/// How many of the first lines are registered, so that nobody has to confirm them again. After a
/// correction of the roster, new people can be anywhere in the list, so it is none or all of them.
fn settled(lottery: &v1::LotteryState, people: usize) -> usize {
    let taking_part = usize::try_from(taking_part(lottery)).unwrap_or(usize::MAX);
    match lottery.corrections.is_empty() || taking_part >= people {
        true => taking_part,
        false => 0,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn after_a_correction_new_people_can_be_in_any_line() {
        let mut lottery = v1::LotteryState {
            rows: 4,
            ..Default::default()
        };
        assert_eq!(settled(&lottery, 6), 4);
        lottery.corrections.push(v1::RosterCorrected {
            removed: 1,
            ..Default::default()
        });
        assert_eq!(settled(&lottery, 4), 0);
        assert_eq!(settled(&lottery, 3), 3);
    }

    #[test]
    fn headings_mean_tickets_in_any_spelling() {
        for heading in [
            "Tickets",
            "number_of_tickets",
            "No. of tickets",
            "摇号次数",
            "签数（1 至 64）",
            " 票 数",
        ] {
            assert!(means_tickets(heading), "{heading}");
        }
        for heading in ["ticket", "ticket number", "body weight", "签名", ""] {
            assert!(!means_tickets(heading), "{heading}");
        }
    }

    #[test]
    fn several_tiers_need_a_column() {
        let tier = |name: &str| v1::Tier {
            name: name.to_owned(),
            ..Default::default()
        };
        let (one, two) = ([tier("all")], [tier("homeless"), tier("others")]);
        let mut list = Applicants::new("a.csv", "id");
        assert!(list.check_tier_column(&one).is_ok());
        let failure = list.check_tier_column(&two).unwrap_err();
        assert_eq!(failure.cause(), Some(&Cause::NoTierColumn));
        let text = failure.to_string();
        assert!(text.contains("2 tiers (homeless, others)"), "{text}");
        list.columns.tier = Some("tier".to_owned());
        assert!(list.check_tier_column(&two).is_ok());
    }
}
