//! A lottery as one office sees it: the ledger's state, the office's part, its files and its open drafts.
//!
//! Pages and the list of tasks are all made from this, so that they agree.

use std::sync::Arc;

use cairn_audit::lottery::state::Proven;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_client::{authors, system};
use cairn_ledger::apps::lottery::pending::Pending;
use cairn_ledger::apps::lottery::rows::number_of;
use cairn_ledger::apps::lottery::schedule::Moment;
use cairn_office::lottery::queries::pending;
use cairn_proto::v1::{self, EntryKind};
use maud::{Markup, Render, html};

use crate::desk::Desk;
use crate::error::DeskError;
use crate::exchange::{self, OpenDraft};
use crate::pages::review;
use crate::prizes::Prizes;
use crate::store::folder::Settings;
use crate::store::keys::{Author, Key};
use crate::ui::messages::Messages;
use crate::ui::widgets::{contact, form, passphrase};
use crate::workflows::lottery::roles::Roles;
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::files::Files;

/// A lottery, and the office that looks at it.
pub struct View<'a> {
    /// The office's desk.
    pub desk: &'a Desk,
    /// The texts.
    pub msg: Messages,
    /// The office's files.
    pub files: Files,
    /// The settings.
    pub settings: Settings,
    /// Who the office is.
    pub roles: Roles,
    /// The connection, for names.
    pub session: &'a Session,
    /// The lottery.
    pub lottery: &'a Proven,
    /// Its rules.
    pub rules: &'a v1::LotteryOpen,
    /// Its prizes.
    pub prizes: Arc<Prizes>,
    /// What it waits for.
    pub pending: Pending<'a>,
    /// The office's drafts about it that are not recorded.
    pub drafts: Vec<OpenDraft>,
    /// The time that the next block would have.
    pub now_ms: u64,
}

/// A part of a lottery's page about what happens now.
pub struct Panel {
    /// Its heading, which also names the task.
    pub title: String,
    /// Whether the lottery waits for this office to use it.
    pub is_task: bool,
    body: Markup,
}

impl Panel {
    /// A step that the office has to take.
    pub fn task(title: String, body: Markup) -> Panel {
        Panel {
            title,
            is_task: true,
            body,
        }
    }

    /// What the office waits for, or can do without having to.
    pub fn status(title: String, body: Markup) -> Panel {
        Panel {
            is_task: false,
            ..Panel::task(title, body)
        }
    }

    /// The same panel, with more above and below its body.
    pub fn between(self, above: &Markup, below: &Markup) -> Panel {
        Panel {
            body: html! { (above) (self.body) (below) },
            ..self
        }
    }
}

impl Render for Panel {
    fn render(&self) -> Markup {
        html! { section.next data-task[self.is_task] { h2 { (self.title) } (self.body) } }
    }
}

impl<'a> View<'a> {
    /// Reads all that the office knows about a lottery.
    pub async fn of(
        desk: &'a Desk,
        session: &'a Session,
        lottery: &'a Proven,
    ) -> Result<View<'a>, DeskError> {
        let prizes = desk
            .prizes
            .read(session, lottery, Basis::State.of(&lottery.state))
            .await?;
        let (rows, now_ms) = (prizes.rows.as_deref(), system::now_ms());
        let pending = pending::of(&session.chain, lottery, rows.unwrap_or_default(), now_ms)?;
        let now_ms = lottery.old_since_ms(now_ms).unwrap_or(now_ms);
        Ok(View {
            desk,
            msg: desk.messages(),
            files: Files::of(desk, &lottery.id)?,
            settings: desk.settings(),
            roles: Roles::read(desk, session).await?,
            session,
            lottery,
            rules: lottery.rules()?,
            prizes,
            pending,
            drafts: exchange::open_drafts(desk, session, &lottery.id).await?,
            now_ms: Moment::of(&lottery.checkpoint, now_ms).next_block_ms(),
        })
    }

    /// The office's key, if it is the lottery's notary.
    pub fn notary(&self) -> Option<&Author> {
        self.roles.is(&self.rules.notary)
    }

    /// The drafts of this kind that only lack signatures. While there is one, the step is not offered again.
    pub fn drafted(&self, kind: EntryKind) -> impl Iterator<Item = &OpenDraft> {
        let drafts = self.drafts.iter();
        drafts.filter(move |draft| draft.kind == kind && draft.is_pending())
    }

    /// Whether there is such a draft.
    pub fn is_drafted(&self, kind: EntryKind) -> bool {
        self.drafted(kind).next().is_some()
    }

    /// Says that the author with this id has to act.
    pub async fn awaited(&self, title: String, id: &[u8]) -> Result<Panel, DeskError> {
        let (msg, name) = (self.msg, authors::name(self.session, id).await?);
        let body =
            html! { p { (msg.now_it_is_up_to()) " " (contact(msg, &self.settings, &name)) } };
        Ok(Panel::status(title, body))
    }

    /// The form of a step that is one button.
    pub fn button(&self, action: &str, label: &str, keys: &[&Key]) -> Markup {
        let fields = html! { (passphrase(self.msg, keys)) button { (label) } };
        form(&self.address(action), &fields)
    }

    /// The form of a step that is one button, and signs an entry of this kind.
    pub fn signing_button(
        &self,
        action: &str,
        kind: EntryKind,
        label: &str,
        keys: &[&Key],
    ) -> Markup {
        let fields = html! { (review::on_page(self.msg, kind)) (passphrase(self.msg, keys)) button { (label) } };
        form(&self.address(action), &fields)
    }

    /// So many applicants, as people or as families.
    pub fn counted(&self, applicants: u64) -> String {
        self.msg.counted(count(applicants), self.rules)
    }

    /// The numbers by which people know these rows.
    pub fn numbers(&self, serials: &[u64]) -> String {
        let number = |serial: &u64| number_of(&self.lottery.state, *serial).to_string();
        let numbers: Vec<String> = serials.iter().map(number).collect();
        numbers.join(&self.msg.comma())
    }

    /// The address of the lottery's page.
    pub fn page(&self) -> String {
        format!("/lottery/{}", self.lottery.id)
    }

    /// The address of a step or a page of the lottery.
    pub fn address(&self, action: &str) -> String {
        format!("{}/{action}", self.page())
    }
}
