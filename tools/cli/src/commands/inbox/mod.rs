//! `cairn inbox`: sends drafts and tags through the nodes, and signs, refuses and renews drafts.
//!
//! `items` lists the contents of the inbox, and reports what each item is waiting for.

mod items;

use std::path::PathBuf;

use cairn_admin::draft_changes;
use cairn_admin::draft_state::{AuthorKey, Reader};
use cairn_client::inbox::{self, Content, Credential};
use cairn_client::session::{self, Session};
use cairn_client::submit::entry_id;
use cairn_client::{drafts, key_file};
use cairn_ledger::entry::Signer;
use cairn_office::inbox as office;
use cairn_proto::v1::{self, DraftAction};
use clap::{Args, Subcommand};
use serde::Serialize;

use super::entry;
use crate::exit::Failure;
use crate::global::Global;
use crate::outcome::{LISTED_ID, Outcome};
use crate::output::{self, line, timestamp};
use crate::steps::Steps;
use items::{Item, ItemView};

/// `cairn inbox …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Send a draft to the parties who must sign it, or send a tags file to the other office of a lottery
    #[command(after_help = "\
Examples:
  cairn inbox send change.draft --key office.key --genesis genesis.bin
  cairn inbox send inner.tags --key registrar.key --genesis genesis.bin

The ledger's rules determine the recipients. Node operators can also read what you send. The command
refuses any other kind of file, such as a list of people.")]
    Send {
        /// A draft, or a file from cairn lottery tag
        #[arg(value_name = "FILE")]
        file: PathBuf,
        #[command(flatten)]
        key: Key,
    },
    /// List the drafts and tags that you have sent or received
    #[command(after_help = "Example:\n  cairn inbox list --key notary.key --genesis genesis.bin")]
    List(Key),
    /// Show the content and the signers of a draft
    #[command(
        after_help = "Example:\n  cairn inbox show 7be104c2 --key notary.key --genesis genesis.bin"
    )]
    Show(Chosen),
    /// Save a draft with all signatures so far, or a set of tags, to a file
    #[command(
        after_help = "Example:\n  cairn inbox get 7be104c2 --out inner.tags --key notary.key --genesis genesis.bin"
    )]
    Get {
        #[command(flatten)]
        item: Chosen,
        /// The file to write
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Review and sign a draft. If yours is the last required signature, the draft is recorded. Otherwise it
    /// is forwarded to the other signers
    #[command(
        after_help = "Example:\n  cairn inbox sign 7be104c2 --key notary.key --genesis genesis.bin"
    )]
    Sign {
        #[command(flatten)]
        item: Chosen,
        /// Sign without asking for confirmation. Required in scripts. With this flag, pass at least 16 digits
        /// of the id
        #[arg(long)]
        yes: bool,
    },
    /// Notify the other signers that you refuse to sign a draft, and why. You can still sign the draft later
    #[command(
        after_help = "Example:\n  cairn inbox refuse 7be104c2 --reason \"wrong date\" --key notary.key --genesis genesis.bin"
    )]
    Refuse {
        #[command(flatten)]
        item: Chosen,
        /// The reason, at most 2,000 bytes
        #[arg(long, value_name = "TEXT", value_parser = clap::builder::NonEmptyStringValueParser::new())]
        reason: String,
    },
    /// Withdraw your draft. Nodes then refuse to record the draft, also from a file
    #[command(
        after_help = "Example:\n  cairn inbox withdraw 7be104c2 --key office.key --genesis genesis.bin"
    )]
    Withdraw(Chosen),
    /// Replace your expired draft with a new draft that has the same content, and send it. The other signers
    /// must sign again
    #[command(
        after_help = "Example:\n  cairn inbox renew 7be104c2 --key office.key --genesis genesis.bin"
    )]
    Renew(Chosen),
}

/// Whose inbox it is.
#[derive(Debug, Args)]
pub struct Key {
    /// Your author key
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
}

/// One item of the inbox.
#[derive(Debug, Args)]
pub struct Chosen {
    /// The id from cairn inbox list, or at least the first 8 digits of the id
    #[arg(value_name = "ID", value_parser = items::parse_prefix)]
    id: String,
    #[command(flatten)]
    key: Key,
}

/// An author's connection to its inbox.
struct Mailbox {
    session: Session,
    key: Box<dyn Signer>,
    credential: Credential,
}

/// A message that the nodes have accepted.
#[derive(Debug, Serialize)]
struct SentView {
    /// The draft's id, or for tags the lottery's.
    subject: String,
    copies: u32,
    kept_until: String,
    /// For a withdrawal: when the draft expires.
    #[serde(skip_serializing_if = "Option::is_none")]
    signatures_usable_until: Option<String>,
}

/// What a signature has led to.
#[derive(Debug, Serialize)]
struct SignedView {
    entry_id: String,
    #[serde(flatten)]
    outcome: Outcome,
    #[serde(flatten)]
    steps: Steps,
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::Send { file, key } => {
            let mailbox = Mailbox::open(global, &key).await?;
            let content = office::read_file(&mailbox.session.chain.id, &file)?;
            mailbox.refuse_outdated(&content).await?;
            mailbox.send(global, content).await
        }
        Command::List(key) => list(global, &Mailbox::open(global, &key).await?).await,
        Command::Show(item) => {
            let (mailbox, draft) = Mailbox::draft(global, &item).await?;
            let reader = Some((&*mailbox.key, &mailbox.credential));
            entry::show_draft(global, &mailbox.session, &draft.entry, reader).await
        }
        Command::Get { item, out } => get(global, &item, out).await,
        Command::Sign { item, yes } => sign(global, &item, yes).await,
        Command::Refuse { item, reason } => {
            let (mailbox, draft) = Mailbox::draft(global, &item).await?;
            let public = mailbox.key.public_key();
            if draft
                .entry
                .signatures
                .iter()
                .any(|it| it.public_key == public[..])
            {
                let message = "you have signed this draft, and a signature cannot be taken back; its author can \
                               withdraw it with: cairn inbox withdraw";
                return Err(Failure::failed(message.to_owned()));
            }
            let content = inbox::about_draft(&draft.entry, DraftAction::Refuse, &reason);
            mailbox.send(global, content).await
        }
        Command::Withdraw(item) => {
            let (mailbox, draft) = Mailbox::draft(global, &item).await?;
            withdraw(global, &mailbox, &draft.entry).await
        }
        Command::Renew(item) => renew(global, &item).await,
    }
}

impl Mailbox {
    async fn open(global: &Global, key: &Key) -> Result<Mailbox, Failure> {
        let key = key_file::author(&key.key)?;
        let session = session::connect(&global.settings()?).await?;
        Ok(Mailbox {
            credential: inbox::sign_in(&session, &*key)?,
            session,
            key,
        })
    }

    async fn items(&self) -> Result<Vec<Item>, Failure> {
        items::all(&self.session, &self.credential).await
    }

    /// Opens the inbox, and finds a draft in it.
    async fn draft(
        global: &Global,
        item: &Chosen,
    ) -> Result<(Mailbox, office::SharedDraft), Failure> {
        let mailbox = Mailbox::open(global, &item.key).await?;
        let draft = items::find(mailbox.items().await?, &item.id)?.into_draft()?;
        Ok((mailbox, draft))
    }

    /// Sending a draft again would replace its author's withdrawal, and make the old signatures usable.
    async fn refuse_outdated(&self, content: &Content) -> Result<(), Failure> {
        let Content::Draft(v1::DraftMessage {
            entry: Some(entry), ..
        }) = content
        else {
            return Ok(());
        };
        let changes = draft_changes::since(&self.session, Some(&self.credential), entry).await;
        changes.refusal.map_or(Ok(()), Err)
    }

    async fn send(&self, global: &Global, content: Content) -> Result<(), Failure> {
        let subject = content.subject().to_string();
        let withdrawn = match &content {
            Content::Draft(draft) if draft.action() == DraftAction::Withdraw => {
                draft.entry.as_ref()
            }
            _ => None,
        };
        let withdrawn = withdrawn.map(drafts::envelope).transpose()?;
        let sent = inbox::send(&self.session, &self.credential, content).await?;
        if sent.copies < 2 {
            output::note(
                "note: only one node has it so far; the others fetch it once they reach that node",
            );
        }
        let view = SentView {
            subject,
            copies: sent.copies,
            kept_until: timestamp(sent.kept_until_ms),
            signatures_usable_until: withdrawn.map(|envelope| timestamp(envelope.not_after_ms)),
        };
        output::print(global, &view, |view| {
            let mut lines = vec![
                line("sent", &view.subject),
                line("nodes that have it", view.copies),
                line("kept until", &view.kept_until),
            ];
            lines.extend(view.signatures_usable_until.iter().map(|until| {
                let text = format!(
                    "nodes refuse the draft now; a dishonest member could still use its signatures until {until}"
                );
                line("withdrawn", text)
            }));
            lines
        });
        Ok(())
    }
}

async fn list(global: &Global, mailbox: &Mailbox) -> Result<(), Failure> {
    let public = mailbox.key.public_key();
    let own = cairn_client::authors::of_key(&mailbox.session, &public).await?;
    let keys = own.iter().map(|own| AuthorKey {
        public: &public,
        id: &own.id,
        role: own.author.role(),
    });
    let reader = Reader {
        keys: keys.collect(),
        signs_before_document: false,
    };
    let mut views = Vec::new();
    for item in mailbox.items().await? {
        views.push(ItemView::of(&mailbox.session, &reader, &item).await?);
    }
    if views.is_empty() {
        output::note("note: the inbox is empty");
    }
    output::rows(global, &views, &ItemView::HEADER, ItemView::row);
    Ok(())
}

async fn get(global: &Global, item: &Chosen, out: PathBuf) -> Result<(), Failure> {
    let mailbox = Mailbox::open(global, &item.key).await?;
    let found = items::find(mailbox.items().await?, &item.id)?;
    let id = found.id().to_string();
    match found {
        Item::Draft(draft) => {
            // Another draft that others have signed is not overwritten.
            match drafts::read(&out).is_ok_and(|old| old.envelope == draft.entry.envelope) {
                true => drafts::merge(&out, draft.entry).map(drop)?,
                false => drafts::write_new(&out, &draft.entry)?,
            }
        }
        Item::Tags(_, tags) => {
            if out.exists() && cairn_office::lottery::files::tag_files::announced(&out).is_none() {
                let message = format!(
                    "{} exists and is not a tags file; choose another file",
                    out.display()
                );
                return Err(Failure::failed(message));
            }
            office::write_tags(&mailbox.session.chain.id, &tags, &out)?;
        }
    }
    let view = serde_json::json!({ "id": id, "file": out.display().to_string() });
    output::print(global, &view, |_| vec![line("saved", out.display())]);
    Ok(())
}

async fn sign(global: &Global, item: &Chosen, yes: bool) -> Result<(), Failure> {
    // Another author could make a draft whose id begins with the same few digits.
    if yes && item.id.len() < LISTED_ID {
        let message = "--yes needs at least the 16 digits of the id that cairn inbox list prints";
        return Err(Failure::usage(message.to_owned()));
    }
    let (mailbox, draft) = Mailbox::draft(global, item).await?;
    let (session, id) = (&mailbox.session, entry_id(&draft.entry));
    let signer = (&*mailbox.key, &mailbox.credential);
    let steps = entry::confirm_draft(global, session, &draft.entry, signer, yes).await?;
    let signed = office::sign(session, &mailbox.credential, draft.entry, &*mailbox.key).await?;
    let outcome = Outcome::of(&id, signed);
    let view = SignedView {
        entry_id: id.to_string(),
        steps: if outcome.is_recorded() {
            steps.remaining()
        } else {
            Steps::default()
        },
        outcome,
    };
    output::print(global, &view, |view| {
        let mut lines = vec![line("entry", &view.entry_id)];
        lines.extend(view.outcome.table());
        lines.extend(view.steps.table());
        lines
    });
    Ok(())
}

async fn withdraw(
    global: &Global,
    mailbox: &Mailbox,
    entry: &v1::SignedEntry,
) -> Result<(), Failure> {
    let session = &mailbox.session;
    let content = inbox::about_draft(entry, DraftAction::Withdraw, "");
    let own = cairn_client::authors::of_key(session, mailbox.credential.author_key()).await?;
    if own.is_some_and(|own| office::ends_key_of(entry, &own.id)) {
        inbox::send(session, &mailbox.credential, content).await?;
        return Err(Failure::failed(
            "the draft can still be recorded, because it replaces or revokes the key with which you withdraw it, and \
             a thief could do the same. The other offices now see a warning, so ask them not to sign",
        ));
    }
    let id = entry_id(entry);
    if session.entry_status(&id).await?.state() != v1::EntryState::Unknown {
        return Err(Failure::failed(format!(
            "the draft was submitted already, and cannot be withdrawn; see: cairn entry status {id}"
        )));
    }
    mailbox.send(global, content).await
}

async fn renew(global: &Global, item: &Chosen) -> Result<(), Failure> {
    let mailbox = Mailbox::open(global, &item.key).await?;
    let all = mailbox.items().await?;
    let expired = items::find(all.clone(), &item.id)?.into_draft()?;
    if expired.is_withdrawn {
        let message = "this draft was withdrawn; create a new draft";
        return Err(Failure::failed(message.to_owned()));
    }
    let content = |entry: &v1::SignedEntry| {
        let envelope = drafts::envelope(entry).ok()?;
        Some((envelope.author, envelope.kind, envelope.body_hash))
    };
    for other in all.into_iter().filter_map(|item| item.into_draft().ok()) {
        let is_open = !other.is_withdrawn && !inbox::is_expired(&other.entry)?;
        let is_other = other.entry.envelope != expired.entry.envelope;
        if is_open && is_other && content(&other.entry) == content(&expired.entry) {
            let id = entry_id(&other.entry);
            return Err(Failure::failed(format!(
                "this draft was renewed already, as {id}"
            )));
        }
    }
    let entry = office::renew(&mailbox.session, &expired.entry, &*mailbox.key).await?;
    let content = inbox::about_draft(&entry, DraftAction::Share, "");
    mailbox.send(global, content).await?;
    // So that it is not renewed a second time after the new one is recorded and gone.
    let replaced = inbox::about_draft(&expired.entry, DraftAction::Withdraw, "");
    inbox::send(&mailbox.session, &mailbox.credential, replaced).await?;
    Ok(())
}
