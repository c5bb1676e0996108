//! `cairn author`: lists the authors, and drafts changes to authors for the members to approve.
//!
//! `list` prints the authors. An author sends a new public key in a card file, so nobody has to
//! copy a key by hand.

mod list;

use std::path::PathBuf;

use cairn_admin::author_card;
use cairn_audit::namesakes;
use cairn_client::author_search::AuthorKey;
use cairn_client::failure::FailureKind;
use cairn_client::json::words::role_word;
use cairn_client::session::{self, Session};
use cairn_files::shell::quoted_path;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, EntryKind, Role};
use clap::{Args, Subcommand};
use serde::Serialize;

use crate::author::{id, roles};
use crate::commands::entry;
use crate::drafts::Decision;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, line};
use crate::passphrase;

/// `cairn author …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List all authors that were ever registered, and report why the list is known to be complete
    #[command(after_help = "\
An author's id is the author's first public key. The id does not change when the key is rotated.

If --node specifies the nodes of two institutions, the command merges the indexes of those nodes.
Otherwise the command reads and verifies all blocks.

Examples:
  cairn author list --genesis genesis.bin
  cairn entry list --kind author-register,author-rekey,author-revoke --genesis genesis.bin")]
    List {
        /// Read all blocks, which proves that the list is complete. By default, the command trusts that at
        /// least one of two institutions' indexes is complete
        #[arg(long)]
        no_index: bool,
    },
    /// Create an author's key and card in a new directory (works offline)
    #[command(after_help = "\
Keep author.key secret. Send author.card to a member's office, which registers you with cairn author
add.

To replace your key, run this command again with the same name and role. The office then runs
cairn author rotate with the new card.

Examples:
  cairn author init --name \"Licence office\" --role government --out licences
  cairn author init --name Laboratory --role institute --existing-key token.key --out laboratory")]
    Init(Init),
    /// Register a new author, who can then write to the ledger
    #[command(after_help = "\
The author first creates a key and a card with cairn author init. The registration needs signatures
from as many members' offices as a membership change does.

Examples:
  cairn author add licences/author.card --key office.key --genesis genesis.bin
  cairn author add laboratory/author.card --approver \"Centre for Public Health\" --key office.key --genesis genesis.bin
  cairn author add court/member.card --role registrar --key office.key --genesis genesis.bin")]
    Add(Add),
    /// Replace an author's key, for example because the key was stolen or lost
    #[command(after_help = "\
The author first creates a new key and card with cairn author init, using the registered name and
role. The author's id, register and mandates do not change. A revoked author can sign again with the
new key.

To replace the keys of a member or of a member's office, see cairn member rotate.

Example:
  cairn author rotate licences-new/author.card --key office.key --genesis genesis.bin")]
    Rotate(Rotate),
    /// Revoke an author's key, so that the author can no longer write to the ledger
    #[command(after_help = "\
Entries that the author has already recorded stay valid. To let the author sign again, run
cairn author rotate.

Example:
  cairn author revoke \"Licence office\" --key office.key --genesis genesis.bin")]
    Revoke(Revoke),
}

/// `cairn author init`
#[derive(Debug, Args)]
pub struct Init {
    /// Name of the author. The name is public and can never be changed
    #[arg(long, value_name = "NAME")]
    name: String,
    /// Role of the author. Any role can write to a register and record documents. Lotteries and health codes
    /// require specific roles
    #[arg(long, value_parser = roles())]
    role: Role,
    /// Use this existing key instead of generating one, for example a key that has a passphrase or is stored
    /// in a hardware token
    #[arg(long, value_name = "FILE")]
    existing_key: Option<PathBuf>,
    /// The directory to create
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

/// The card that has an author's new key.
#[derive(Debug, Args)]
struct Card {
    /// The card from cairn author init, or a member's card that lists further authors
    #[arg(value_name = "CARD")]
    card: PathBuf,
    /// Role of the author to register, if the card has several new keys
    #[arg(long, value_parser = roles())]
    role: Option<Role>,
}

/// `cairn author add`
#[derive(Debug, Args)]
pub struct Add {
    #[command(flatten)]
    card: Card,
    /// Another author who must co-sign every write to the new author's register. The approver can never be
    /// changed
    #[arg(long, value_name = "NAME|ID")]
    approver: Option<AuthorKey>,
    /// Register the author even if another author has the same name and role
    #[arg(long)]
    namesake: bool,
    #[command(flatten)]
    decision: Decision,
}

/// `cairn author rotate`
#[derive(Debug, Args)]
pub struct Rotate {
    #[command(flatten)]
    card: Card,
    /// The author whose key is replaced, if several authors have the card's name and role
    #[arg(long, value_name = "NAME|ID")]
    author: Option<AuthorKey>,
    #[command(flatten)]
    decision: Decision,
}

/// `cairn author revoke`
#[derive(Debug, Args)]
pub struct Revoke {
    /// The author's name or id, as printed by cairn author list
    #[arg(value_name = "AUTHOR")]
    author: AuthorKey,
    #[command(flatten)]
    decision: Decision,
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    let session = async || session::connect(&global.settings()?).await;
    match command {
        Command::List { no_index } => list::list(global, no_index).await,
        Command::Init(args) => init(global, &args),
        Command::Add(args) => add(global, &session().await?, args).await,
        Command::Rotate(args) => rotate(global, &session().await?, args).await,
        Command::Revoke(args) => revoke(global, &session().await?, args).await,
    }
}

#[derive(Debug, Serialize)]
struct InitView {
    name: String,
    role: String,
    key: String,
    card: String,
    public_key: String,
    /// Digits to compare the key by telephone.
    key_spoken: String,
}

fn init(global: &Global, args: &Init) -> Result<(), Failure> {
    let existing_key = args.existing_key.as_deref();
    let passphrases = passphrase::for_new_keys(global)?;
    let created = author_card::create(
        &args.name,
        args.role,
        existing_key,
        &args.out,
        passphrases.as_deref(),
    )?;
    let view = InitView {
        role: role_word(args.role),
        key: created.key.display().to_string(),
        card: created.card.display().to_string(),
        public_key: hex::encode(&created.author.public_key),
        key_spoken: author_card::digits(&created.author.public_key),
        name: created.author.name,
    };
    let card = quoted_path(&created.card);
    output::print(global, &view, |view| {
        vec![
            line("author", format!("{} ({})", view.name, view.role)),
            line("key", format!("{}; keep it secret", view.key)),
            line("card", format!("{}; it contains no secrets", view.card)),
            line("key fingerprint", &view.key_spoken),
            line(
                "next",
                format!(
                    "send the card to a member's office, which runs: cairn author add {card} --key \
                     office.key\n\
                     or, to replace this author's former key: cairn author rotate {card} --key \
                     office.key\n\
                     before an office signs, it compares the fingerprint with you over another \
                     channel"
                ),
            ),
        ]
    });
    Ok(())
}

async fn add(global: &Global, session: &Session, args: Add) -> Result<(), Failure> {
    let mut author = author_card::to_register(session, &args.card.card, args.card.role).await?;
    // After a theft, a second author would leave the stolen key valid.
    if !args.namesake && namesakes::is_taken(session, &author.name, author.role()).await? {
        return Err(Failure::failed(format!(
            "an author with the role {} is called \"{}\" already. To replace its key, run: cairn author rotate {}. To \
             register a second author with that name, add --namesake",
            role_word(author.role()),
            author.name,
            quoted_path(&args.card.card)
        )));
    }
    if let Some(approver) = &args.approver {
        author.approver = id(session, approver, Role::Unspecified).await?.to_bytes();
    }
    let body = canonical::encode(&author);
    entry::decide(
        global,
        session,
        EntryKind::AuthorRegister,
        body,
        &args.decision,
    )
    .await
}

async fn rotate(global: &Global, session: &Session, args: Rotate) -> Result<(), Failure> {
    let on_card = author_card::with_new_key(session, &args.card.card, args.card.role).await?;
    if let Some(author) = &args.author
        && !namesakes::is_called(session, author, &on_card.name).await?
    {
        return Err(Failure::failed(format!(
            "{} is the card of \"{}\" ({}), but --author specifies an author with another name. An author cannot be \
             renamed. Check that this is the right card, or have the author create a card with the registered name",
            args.card.card.display(),
            on_card.name,
            role_word(on_card.role())
        )));
    }
    let author = (args.author).unwrap_or_else(|| AuthorKey::Name(on_card.name.clone()));
    let found = id(session, &author, on_card.role()).await;
    let author = found.map_err(|failure| match (failure.kind(), &author) {
        (FailureKind::NotFound, AuthorKey::Name(_)) => failure.map(|message| {
            format!(
                "{message}. For a revoked author, pass the id from cairn author list with --author"
            )
        }),
        _ => failure,
    })?;
    let body = canonical::encode(&v1::AuthorRekey {
        author: author.to_bytes(),
        public_key: on_card.public_key,
    });
    entry::decide(
        global,
        session,
        EntryKind::AuthorRekey,
        body,
        &args.decision,
    )
    .await
}

async fn revoke(global: &Global, session: &Session, args: Revoke) -> Result<(), Failure> {
    let author = id(session, &args.author, Role::Unspecified).await?;
    let body = canonical::encode(&v1::AuthorRevoke {
        author: author.to_bytes(),
    });
    entry::decide(
        global,
        session,
        EntryKind::AuthorRevoke,
        body,
        &args.decision,
    )
    .await
}
