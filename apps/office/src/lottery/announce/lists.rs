//! Titled lists for the public, in one language: applicants, winners, the waiting list, and choices.
//!
//! Any office can write the lists of results, which then have only numbers. The registrar can add the columns
//! of its [`PublicList`]. Every list says as of when it holds.

use std::path::Path;

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::language::{Bilingual, Language};
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::terms;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::check::Verdict;
use cairn_ledger::apps::lottery::rounds;
use cairn_ledger::apps::lottery::rows::number_of;
use cairn_proto::v1::{self, ChoiceResult, LotteryStage};

use crate::lottery::queries::choices::{self, Turn};
use crate::lottery::queries::list::facts;
use crate::lottery::queries::public_list::PublicList;
use crate::lottery::queries::standings::{self, RankedRow, Reach};
use crate::lottery::{own_list, told};
use crate::print::paper::minute;
use crate::print::titled_list::Value;

pub use crate::print::titled_list::TitledList;

/// A list of results.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Everybody who has a prize now, in the order of choice if there is one.
    Winners,
    /// The waiting lists as they were drawn, with who has moved up.
    WaitingList,
    /// The order of choice, with what each winner did.
    Choices,
}

impl Kind {
    /// What people call it.
    pub fn name(self) -> Bilingual<&'static str> {
        let (zh, en) = match self {
            Kind::Winners => ("中签名单", "Winners"),
            Kind::WaitingList => ("候补名单", "Waiting list"),
            Kind::Choices => ("选房结果表", "Choices"),
        };
        Bilingual { zh, en }
    }

    /// Whether a lottery with these rules has such a list.
    pub fn is_in(self, rules: &v1::LotteryOpen) -> bool {
        match self {
            Kind::Winners => true,
            Kind::WaitingList => rules.tiers.iter().any(|tier| tier.waiting_list > 0),
            Kind::Choices => rules.order_of_choice,
        }
    }
}

/// Makes the lists of one lottery.
#[derive(Debug)]
pub struct Lists<'a> {
    lottery: &'a Proven,
    rules: &'a v1::LotteryOpen,
    language: Language,
    people: Option<&'a PublicList>,
    is_internal: bool,
}

/// A header, and the rows below it.
type Table = (Vec<String>, Vec<Vec<Value>>);

impl<'a> Lists<'a> {
    /// Lists that name people by their numbers only.
    pub fn of(lottery: &'a Proven, language: Language) -> Result<Lists<'a>, Failure> {
        Ok(Lists {
            lottery,
            rules: lottery.rules()?,
            language,
            people: None,
            is_internal: false,
        })
    }

    /// Each number is followed by the columns of this list.
    #[must_use]
    pub fn with_columns_of(mut self, people: &'a PublicList) -> Lists<'a> {
        self.people = Some(people);
        self
    }

    /// Their titles say that they are not for the public.
    #[must_use]
    pub fn internal(mut self) -> Lists<'a> {
        self.is_internal = true;
        self
    }

    /// Everybody who takes part, with the columns of `people`.
    pub fn applicants(&self, people: &PublicList) -> TitledList {
        let kind = Bilingual {
            zh: "公示名单",
            en: "Applicants",
        };
        let rows = people.numbered().map(|(number, values)| {
            let values = values.into_iter().map(Value::Text);
            [Value::Number(number)].into_iter().chain(values).collect()
        });
        let table = (people.header_in(self.language), rows.collect());
        self.titled(kind, table, Vec::new())
    }

    /// Reads a list of results. Fails if the lottery has no such list, or no result that counts. The progress
    /// counts prizes.
    pub async fn results(
        &self,
        session: &Session,
        kind: Kind,
        progress: &dyn Progress,
    ) -> Result<TitledList, Failure> {
        let lottery = self.lottery;
        if !kind.is_in(self.rules) {
            let Bilingual { zh, en } = kind.name();
            let message = format!("the rules of lottery {} have no list \"{en}\"", lottery.id);
            return Err(Failure::not_found(message).in_chinese(format!("这次摇号没有{zh}。")));
        }
        lottery.expect_result()?;
        let read = |reach| standings::read(session, lottery, reach, progress);
        let table = match kind {
            Kind::Winners => self.winners(read(Reach::Prizes).await?),
            Kind::WaitingList => self.waiting(read(Reach::WaitingLists).await?),
            Kind::Choices => self.choices(session, progress).await?,
        };
        let notes = told::warnings(&facts(session, lottery).await?);
        let mut list = self.titled(kind.name(), table, notes);
        if !self.rules.test_draw {
            list.subtitle += match lottery.state.stage() {
                LotteryStage::Certified => self.pick(
                    "摇号结果已由公证处确认。",
                    " The notary has certified the draw.",
                ),
                _ => self.pick(
                    "结果有待公证处确认。",
                    " The notary has not certified the draw yet.",
                ),
            };
        }
        Ok(list)
    }

    fn winners(&self, mut standings: Vec<RankedRow>) -> Table {
        standings.retain(RankedRow::has_prize);
        // Those who moved up have no position, and choose last.
        standings.sort_by_key(|row| row.choice_position.unwrap_or(u64::MAX));
        let in_order = self.rules.order_of_choice;
        let position = in_order.then(|| self.pick("选房顺序号", "Position"));
        let behind = [
            self.tier_word(),
            self.pick("名次", "Rank"),
            self.pick("备注", "Remarks"),
        ];
        let row = |row: &RankedRow| {
            let position = in_order.then(|| self.position(row.choice_position));
            let remark = match row.verdict {
                _ if row.place.objections_open > 0 => {
                    self.pick("有异议待处理", "objection pending")
                }
                Verdict::Promoted { .. } => self.pick("递补中签", "from the waiting list"),
                _ => "",
            };
            let behind = [self.tier(row), Value::Number(row.rank + 1), text(remark)];
            self.row(position, row.serial, behind)
        };
        let rows = standings.iter().map(row).collect();
        (self.header(position, behind), rows)
    }

    fn waiting(&self, standings: Vec<RankedRow>) -> Table {
        let row = |row: &RankedRow| {
            let winners = self.lottery.state.results.get(row.tier)?.winners;
            let position = row.rank.checked_sub(winners)? + 1;
            let status = terms::VERDICT.name(row.verdict.key());
            let behind = [self.tier(row), text(status.in_language(self.language))];
            Some(self.row(Some(Value::Number(position)), row.serial, behind))
        };
        let position = Some(self.pick("候补顺序号", "Position"));
        let header = self.header(position, [self.tier_word(), self.pick("状态", "Status")]);
        (header, standings.iter().filter_map(row).collect())
    }

    async fn choices(&self, session: &Session, progress: &dyn Progress) -> Result<Table, Failure> {
        let choosers = choices::read(session, self.lottery, None, progress).await?;
        let histories = choosers.histories(session, self.lottery, progress).await?;
        let turns = choosers.turns(&self.lottery.state);
        let choice = |result| terms::choice(result).in_language(self.language);
        let mut rows = Vec::new();
        for ((row, turn), history) in choosers.rows.iter().zip(turns).zip(&histories) {
            let position = (Some(row.tier) == choosers.order).then_some(row.rank + 1);
            let result = match turn {
                Turn::Waiting | Turn::Now => self.pick("尚未选房", "Has not chosen yet"),
                Turn::Chosen => choice(ChoiceResult::Chosen),
                Turn::Absent => choice(ChoiceResult::Absent),
                Turn::Lost if history.renunciation.is_none() => {
                    self.pick("名额已失效", "Lost the prize")
                }
                Turn::Renounced | Turn::Lost => choice(ChoiceResult::Renounced),
            };
            let unit = Some(&*row.place.unit).filter(|_| turn == Turn::Chosen);
            let remarks = told::joined(told::choice_remarks(history), "；", "; ");
            let behind = [
                result,
                unit.unwrap_or(""),
                remarks.in_language(self.language),
            ];
            rows.push(self.row(Some(self.position(position)), row.serial, behind.map(text)));
        }
        let behind = [
            self.pick("结果", "Result"),
            self.pick("房号", "Flat"),
            self.pick("备注", "Remarks"),
        ];
        let position = Some(self.pick("选房顺序号", "Position"));
        Ok((self.header(position, behind), rows))
    }

    /// The names of the columns of a [`Lists::row`].
    fn header<const N: usize>(&self, position: Option<&str>, behind: [&str; N]) -> Vec<String> {
        let own = self.people.iter().flat_map(|people| people.columns());
        let names = position.into_iter().chain([self.pick("编号", "Number")]);
        let names = names.chain(own.map(|column| column.name.as_str()));
        names.chain(behind).map(str::to_owned).collect()
    }

    /// A row: its position, the number, the office's columns, and what the list says about it.
    fn row<const N: usize>(
        &self,
        position: Option<Value>,
        serial: u64,
        behind: [Value; N],
    ) -> Vec<Value> {
        let number = Value::Number(number_of(&self.lottery.state, serial));
        let own = self.people.iter().flat_map(|it| it.values_of(serial));
        let values = position.into_iter().chain([number]);
        values.chain(own.map(Value::Text)).chain(behind).collect()
    }

    fn position(&self, position: Option<u64>) -> Value {
        position.map_or_else(|| text(self.pick("递补", "moved up")), Value::Number)
    }

    fn tier(&self, row: &RankedRow) -> Value {
        text(self.rules.tiers.get(row.tier).map_or("", |tier| &tier.name))
    }

    fn tier_word(&self) -> &'static str {
        match rounds::are_consecutive(self.rules) {
            true => self.pick("轮次", "Round"),
            false => self.pick("组别", "Tier"),
        }
    }

    fn titled(
        &self,
        kind: Bilingual<&'static str>,
        (header, rows): Table,
        notes: Vec<Bilingual>,
    ) -> TitledList {
        let kind = kind.in_language(self.language);
        let mut title = format!("{}{}{kind}", self.rules.title, self.pick(" ", ": "));
        if self.rules.test_draw {
            title += self.pick("（测试摇号，结果无效）", " (test draw, without any effect)");
        }
        if self.is_internal {
            title += self.pick("（内部使用，不得公开）", " (internal, do not publish)");
        }
        let lines = count(rows.len() as u64);
        let unit = if self.rules.order_of_choice {
            "户"
        } else {
            "人"
        };
        let as_of = minute(self.lottery.checkpoint.latest_as_of_ms());
        let subtitle = Bilingual::new(
            format!("共 {lines} {unit}。截至{}。", as_of.zh),
            format!("{lines} in all, as of {}.", as_of.en),
        );
        let contact = &self.rules.contact;
        let contact = (!contact.is_empty())
            .then(|| Bilingual::new(format!("咨询：{contact}"), format!("Contact: {contact}")));
        let contact = told::where_to_redeem(self.rules).or(contact);
        // An organiser can have several lotteries with one title.
        let id = self.lottery.id;
        let id = Bilingual::new(format!("摇号 ID：{id}"), format!("Lottery id: {id}"));
        let notes = notes.into_iter().chain(contact).chain([id]);
        TitledList {
            language: self.language,
            kind,
            title,
            subtitle: subtitle.in_language(self.language).to_owned(),
            header,
            rows,
            notes: notes
                .map(|note| note.in_language(self.language).replace('\n', " "))
                .collect(),
        }
    }

    fn pick(&self, zh: &'static str, en: &'static str) -> &'static str {
        Bilingual { zh, en }.in_language(self.language)
    }
}

/// Writes a list as an `.xlsx` workbook, which only its owner can read.
pub fn write_workbook(list: &TitledList, out: &Path) -> Result<(), Failure> {
    let written = list.xlsx().map_err(std::io::Error::other);
    let written = written.and_then(|bytes| own_list::write_bytes(out, &bytes));
    written.map_err(|error| {
        Failure::failed(format!("{}: {error}", out.display()))
            .in_chinese("无法写入名单。请检查磁盘空间。")
    })
}

fn text(text: &str) -> Value {
    Value::Text(text.to_owned())
}
