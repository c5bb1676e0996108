//! The files for people: where each is kept, what it is called, and from what it is made.

use cairn_client::failure::Failure;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::announce::lists::Kind;
use cairn_proto::v1;

use crate::desk::Desk;
use crate::store::inputs::Inputs;
use crate::ui::messages::Messages;
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::files::{Files, RECEIPTS};
use crate::workflows::lottery_files::kept_lists::RegisteredList;

/// What the job of the messages found, for the page.
pub const SMS_SUMMARY: &str = "sms.json";

/// A file, or for receipts a folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Output {
    Receipts,
    /// The office's list with the link of each receipt.
    Links,
    PublicList,
    Winners,
    WaitingList,
    Choices,
    /// The winners with all columns of the office's list, unmasked.
    Contacts,
    Sms,
    Report,
    Appendix,
    Statement,
    /// The public record, from which the report can be reproduced.
    Record,
}

impl Output {
    /// The lists of results for the public, with their kinds.
    pub const RESULTS: [(Output, Kind); 3] = [
        (Output::Winners, Kind::Winners),
        (Output::WaitingList, Kind::WaitingList),
        (Output::Choices, Kind::Choices),
    ];

    /// What is made with the report.
    pub const REPORT: [Output; 4] = [
        Output::Report,
        Output::Appendix,
        Output::Statement,
        Output::Record,
    ];

    /// All that are one file.
    pub const FILES: [Output; 11] = [
        Output::Links,
        Output::PublicList,
        Output::Winners,
        Output::WaitingList,
        Output::Choices,
        Output::Contacts,
        Output::Sms,
        Output::Report,
        Output::Appendix,
        Output::Statement,
        Output::Record,
    ];

    /// Its name in the lottery's folder, and in its address.
    pub fn name(self) -> &'static str {
        match self {
            Output::Receipts => "receipts",
            Output::Links => "links.csv",
            Output::PublicList => "public-list.xlsx",
            Output::Winners => "winners.xlsx",
            Output::WaitingList => "waiting-list.xlsx",
            Output::Choices => "choices.xlsx",
            Output::Contacts => "contacts.xlsx",
            Output::Sms => "sms.csv",
            Output::Report => "report.html",
            Output::Appendix => "appendix.html",
            Output::Statement => "statement.html",
            Output::Record => "lottery.record",
        }
    }

    /// The name of the page to print that a workbook has beside it, unless it is very long.
    pub fn printed(self) -> Option<String> {
        let stem = self.name().strip_suffix(".xlsx")?;
        Some(format!("{stem}.html"))
    }

    /// What people call it.
    pub fn label(self, msg: Messages) -> String {
        let of_kind = |kind: Kind| kind.name().in_language(msg.0).to_owned();
        match self {
            Output::Receipts => msg.applicants_receipts(),
            Output::Links => msg.receipt_links(),
            Output::PublicList => msg.list_for_public(),
            Output::Winners => of_kind(Kind::Winners),
            Output::WaitingList => of_kind(Kind::WaitingList),
            Output::Choices => of_kind(Kind::Choices),
            Output::Contacts => msg.winners_contacts(),
            Output::Sms => msg.sms_file(),
            Output::Report => msg.report_to_seal(),
            Output::Appendix => msg.report_appendix(),
            Output::Statement => msg.notarys_statement(),
            Output::Record => msg.report_record(),
        }
    }

    /// The part of the ledger's state that it is made from.
    fn basis(self) -> Basis {
        match self {
            Output::Receipts | Output::Links | Output::PublicList => Basis::Roster,
            _ => Basis::State,
        }
    }

    /// Whether it is made with the address of the web UI. The files of a report are withdrawn together.
    pub fn has_page(self) -> bool {
        matches!(self, Output::Receipts | Output::Links | Output::Sms)
            || Output::REPORT.contains(&self)
    }

    /// Removes it, with what belongs to it.
    pub fn remove(self, files: &Files) -> std::io::Result<()> {
        files.withdraw(self.name());
        let printed = self.printed();
        let summary = (self == Output::Sms).then_some(SMS_SUMMARY);
        for name in [self.name()]
            .into_iter()
            .chain(printed.as_deref())
            .chain(summary)
        {
            match files.path(name) {
                path if path.is_dir() => std::fs::remove_dir_all(path)?,
                path if path.exists() => std::fs::remove_file(path)?,
                _ => {}
            }
        }
        Ok(())
    }
}

/// What the files are made from, besides the ledger.
#[derive(Debug)]
pub struct Sources {
    /// The lottery's files.
    pub files: Files,
    /// The list that this desk has registered.
    pub registered: Option<RegisteredList>,
    /// The address of the web UI. It may be empty.
    pub page: String,
    /// Whether the receipts contain the holder keys.
    pub has_holder_keys: bool,
}

impl Sources {
    /// The present sources.
    pub fn read(desk: &Desk, id: &Hash) -> Result<Sources, Failure> {
        let files = Files::of(desk, id)?;
        Ok(Sources {
            registered: RegisteredList::read(&files).filter(|_| files.has(RECEIPTS)),
            page: desk.settings().page,
            has_holder_keys: files.has_holder_keys(id),
            files,
        })
    }

    /// All inputs of a file that is made from this state.
    pub fn inputs(&self, output: Output, state: &v1::LotteryState) -> Inputs {
        self.add_to(output.basis().inputs(state), output)
    }

    /// Adds the sources of a file to its input from the ledger.
    pub fn add_to(&self, mut inputs: Inputs, output: Output) -> Inputs {
        if !Output::REPORT.contains(&output) {
            let list = self
                .registered
                .as_ref()
                .map(|registered| registered.list().content());
            inputs = inputs.and(list.unwrap_or_default());
        }
        if output.has_page() {
            inputs = inputs.and(&self.page);
        }
        if matches!(output, Output::Receipts | Output::Links) {
            inputs = inputs.and([u8::from(self.has_holder_keys)]);
        }
        inputs
    }

    /// Whether the file exists, and was made from these sources and this state.
    pub fn is_current(&self, output: Output, state: &v1::LotteryState) -> bool {
        self.files
            .is_current(output.name(), &self.inputs(output, state))
    }
}
