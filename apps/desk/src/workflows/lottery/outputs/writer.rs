//! Makes the files for people, in a job.
//!
//! Each file is removed first and stamped last, so one whose job was interrupted is never offered.

use std::collections::HashMap;
use std::sync::Arc;

use cairn_audit::lottery::history::History;
use cairn_audit::lottery::record::{self, Record};
use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::language::{Bilingual, Language};
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::announce::links;
use cairn_office::lottery::announce::lists::{Kind, Lists, TitledList, write_workbook};
use cairn_office::lottery::announce::sms::{self, Mailing, Recipients};
use cairn_office::lottery::applicants::Applicants;
use cairn_office::lottery::files::receipts::{Lines, ReceiptsError};
use cairn_office::lottery::issue::{Issuer, issue_all};
use cairn_office::lottery::queries::fetch::fetch;
use cairn_office::lottery::queries::public_list::{self, Columns, PublicList};
use cairn_office::lottery::receipt_sheet::{self, Sheets, Stack};
use cairn_office::lottery::report::{self, Part};
use cairn_office::print::page_address;
use cairn_proto::v1;
use serde::{Deserialize, Serialize};

use super::output::{Output, SMS_SUMMARY, Sources};
use super::public_list::{Choice, Preview};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::job_runner::Job;
use crate::store::folder::{self, file_error};
use crate::workflows::lottery::jobs::export_job_key;
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::files::{Files, RECEIPTS};

/// The most lines of a list that also gets a page to print: 500 sheets of paper.
const MAX_PRINTED: usize = 20_000;

/// What a job makes.
#[derive(Debug)]
pub enum Order {
    /// Everybody's receipt, with the names in this column unless it is empty.
    Receipts(String),
    Links,
    /// The beginning of the list for the public.
    Preview(Choice),
    PublicList(Choice),
    Results,
    /// Messages to the telephone numbers in this column.
    Sms(Recipients, String),
    Report,
}

impl Order {
    fn title(&self) -> Bilingual {
        let (zh, en) = match self {
            Order::Receipts(_) => ("正在生成凭证", "Writing the receipts"),
            Order::Links => ("正在生成链接名单", "Writing the links"),
            Order::Preview(_) => ("正在生成预览", "Making the preview"),
            Order::PublicList(_) => ("正在生成公示名单", "Writing the list for the public"),
            Order::Results => ("正在生成结果名单", "Writing the lists of results"),
            Order::Sms(..) => ("正在生成短信文件", "Writing the messages"),
            Order::Report => ("正在生成报告", "Writing the report"),
        };
        Bilingual::new(zh, en)
    }
}

/// What the page says about the file with the messages.
#[derive(Debug, Serialize, Deserialize)]
pub struct SmsSummary {
    pub messages: usize,
    pub example: String,
    /// The numbers of recipients without a mobile number.
    pub unreachable: Vec<u64>,
}

impl SmsSummary {
    pub fn read(files: &Files) -> Option<SmsSummary> {
        files.read_json(SMS_SUMMARY)
    }
}

/// Starts the job.
pub fn start(desk: &Arc<Desk>, id: Hash, order: Order) -> Result<Arc<Job>, DeskError> {
    let ours = desk.clone();
    desk.jobs
        .start(&export_job_key(&id), order.title(), async move |job| {
            let session = ours.connect().await?;
            let lottery = Proven::read(&session, &id).await?;
            job.stamp(Basis::State.of(&lottery.state));
            let writer = Writer {
                sources: Sources::read(&ours, &id)?,
                language: ours.messages().0,
                session,
                lottery,
                job,
            };
            match order {
                Order::Receipts(names) => writer.receipts(&names).await?,
                Order::Links => writer.links()?,
                Order::Preview(choice) => writer.preview(choice).await?,
                Order::PublicList(choice) => writer.public_list(&choice).await?,
                Order::Results => writer.results().await?,
                Order::Sms(recipients, column) => writer.sms(recipients, &column).await?,
                Order::Report => writer.report().await?,
            }
            // The page shows the files.
            Ok(Bilingual::new("", ""))
        })
}

struct Writer {
    /// As they were at the start, so that a change during the job outdates its files.
    sources: Sources,
    language: Language,
    session: Session,
    lottery: Proven,
    job: Arc<Job>,
}

impl Writer {
    async fn receipts(&self, name_column: &str) -> Result<(), DeskError> {
        let (id, state, job) = (self.lottery.id, &self.lottery.state, &*self.job);
        let receipts = self.sources.files.path(RECEIPTS);
        let folder = self.sources.files.path(Output::Receipts.name());
        let names = match name_column {
            "" => HashMap::new(),
            column => receipt_sheet::names(&self.lottery, &receipts, &self.list()?, column, job)?,
        };
        let about = Lines::open(&receipts, &id).map(|lines| lines.about);
        let cells = receipt_sheet::cells(&self.session, (&id, state), &receipts, None, job);
        let sheets = Sheets {
            node: &page_address(&self.sources.page)?,
            about: &about.map_err(ReceiptsError::failure)?,
            lottery: Some(state),
            cells: cells.await?,
            stack: Some(Stack::new(&folder).apart_by_corrections(state)),
        };
        let issuer = Issuer {
            chain_id: self.session.chain.id,
            lottery_id: id,
            lottery: Some(state),
            proofs: None,
            written: &|file, path| {
                let name = names.get(&file.receipt.serial);
                sheets.write(name.map_or("", String::as_str), file, path)
            },
        };
        self.remove(Output::Receipts)?;
        issue_all(&issuer, &receipts, &folder, job).await?;
        let last = sheets.stack.as_ref().map_or(Ok(()), Stack::finish);
        last.map_err(|error| file_error(&folder, &error))?;
        Ok(self.stamp(Output::Receipts, state)?)
    }

    fn links(&self) -> Result<(), DeskError> {
        let (list, receipts) = (self.list()?, self.sources.files.path(RECEIPTS));
        let (lottery, out) = (
            (&self.session.chain.id, &self.lottery),
            self.sources.files.path(Output::Links.name()),
        );
        self.remove(Output::Links)?;
        links::write(
            lottery,
            (&list, &receipts),
            &self.sources.page,
            &out,
            &*self.job,
        )?;
        Ok(self.stamp(Output::Links, &self.lottery.state)?)
    }

    async fn preview(&self, choice: Choice) -> Result<(), DeskError> {
        Preview::remove(&self.sources.files);
        let people = self.people(&choice.columns()).await?;
        let preview = Preview::of(choice, &people, self.language);
        Ok(preview.write(&self.sources, &self.lottery.state)?)
    }

    async fn public_list(&self, choice: &Choice) -> Result<(), DeskError> {
        let people = self.people(&choice.columns()).await?;
        // They have the columns of the list before, which may no longer be meant for the public.
        for (output, _) in Output::RESULTS {
            self.remove(output)?;
        }
        choice.keep(&self.sources.files)?;
        let list = Lists::of(&self.lottery, self.language)?.applicants(&people);
        self.write_list(Output::PublicList, &list)?;
        Preview::remove(&self.sources.files);
        Ok(())
    }

    async fn results(&self) -> Result<(), DeskError> {
        let (session, job) = (&self.session, &*self.job);
        let lists = || Lists::of(&self.lottery, self.language);
        let people = match Choice::kept(&self.sources.files) {
            Some(choice) => Some(self.people(&choice.columns()).await?),
            None => None,
        };
        let public = people.iter().fold(lists()?, Lists::with_columns_of);
        for (output, kind) in Output::RESULTS {
            if kind.is_in(self.lottery.rules()?) {
                self.write_list(output, &public.results(session, kind, job).await?)?;
            }
        }
        if self.sources.registered.is_some() {
            let people = self.people(&Columns::internal()).await?;
            let internal = lists()?.with_columns_of(&people).internal();
            let contacts = internal.results(session, Kind::Winners, job).await?;
            self.write_list(Output::Contacts, &contacts)?;
        }
        Ok(())
    }

    async fn sms(&self, recipients: Recipients, column: &str) -> Result<(), DeskError> {
        let (list, receipts) = (self.list()?, self.sources.files.path(RECEIPTS));
        let mut mailing = Mailing::new(&list, column, &receipts, &self.sources.page);
        (mailing.recipients, mailing.language) = (recipients, self.language);
        self.remove(Output::Sms)?;
        let out = self.sources.files.path(Output::Sms.name());
        let written = sms::write(&self.session, &self.lottery, &mailing, &out, &*self.job).await?;
        let summary = SmsSummary {
            messages: written.messages,
            example: written.example.unwrap_or_default(),
            unreachable: written.unreachable,
        };
        self.sources.files.write_json(SMS_SUMMARY, &summary)?;
        Ok(self.stamp(Output::Sms, &self.lottery.state)?)
    }

    async fn report(&self) -> Result<(), DeskError> {
        let file = fetch(&self.session, &self.lottery.id, &*self.job).await?;
        let (chain, encoded) = (&self.session.chain, record::encode(&file));
        let record = Record::of(chain, file)?;
        let history = History::of(chain, &record)?;
        let page = Some(self.sources.page.as_str()).filter(|page| !page.is_empty());
        let page = page.map(page_address).transpose()?;
        let page = page.as_deref();
        let mut made = vec![(Output::Record, encoded.to_vec())];
        if self.language == Language::English {
            let text = report::html(report::Form::default(), chain, &record, &history, page)?;
            made.push((Output::Report, text.into_bytes()));
        } else {
            let has_result = record.lottery.expect_result().is_ok();
            let parts = [
                (Output::Report, Part::Main),
                (Output::Appendix, Part::Appendix),
            ];
            let statement = has_result.then_some((Output::Statement, Part::Statement));
            for (output, part) in parts.into_iter().chain(statement) {
                let text =
                    report::part(report::Form::Seventh, part, chain, &record, &history, page)?;
                made.push((output, text.into_bytes()));
            }
        }
        // All belong to one record.
        for output in Output::REPORT {
            self.remove(output)?;
        }
        for (output, content) in made {
            folder::write(&self.sources.files.path(output.name()), &content)?;
            self.stamp(output, &record.lottery.state)?;
        }
        Ok(())
    }

    fn list(&self) -> Result<Applicants, DeskError> {
        let registered = self.sources.registered.as_ref().ok_or_else(|| {
            DeskError::message(
                "名单不是在这个办事台登记的。",
                "The list was not registered at this desk.",
            )
        })?;
        registered.applicants(&self.sources.files)
    }

    /// Everybody's line of the office's list, with these columns.
    async fn people(&self, columns: &Columns) -> Result<PublicList, DeskError> {
        let (list, receipts) = (self.list()?, self.sources.files.path(RECEIPTS));
        let (session, id) = (&self.session, &self.lottery.id);
        Ok(public_list::prepare(session, id, &receipts, &list, columns, &*self.job).await?)
    }

    fn write_list(&self, output: Output, list: &TitledList) -> Result<(), Failure> {
        self.remove(output)?;
        if let Some(printed) = output.printed().filter(|_| list.lines() <= MAX_PRINTED) {
            folder::write(&self.sources.files.path(&printed), list.html().as_bytes())?;
        }
        write_workbook(list, &self.sources.files.path(output.name()))?;
        self.stamp(output, &self.lottery.state)
    }

    fn remove(&self, output: Output) -> Result<(), Failure> {
        let removed = output.remove(&self.sources.files);
        removed.map_err(|error| file_error(&self.sources.files.path(output.name()), &error))
    }

    fn stamp(&self, output: Output, state: &v1::LotteryState) -> Result<(), Failure> {
        self.sources
            .files
            .stamp(output.name(), &self.sources.inputs(output, state))
    }
}
