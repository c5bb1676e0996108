//! `cairn entry erase`: drafts the erasure of the bodies of one kind up to a date, or of versions in a register.

use cairn_admin::entries;
use cairn_audit::namesakes;
use cairn_client::author_search::AuthorKey;
use cairn_client::form::{kind_word, parse_kind};
use cairn_client::ids::parse_hash;
use cairn_client::json::duration::{Moment, parse_moment};
use cairn_client::key_file;
use cairn_client::session::{self, Session};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_ledger::hash::Hash;
use cairn_office::erasure;
use cairn_proto::v1::{self, EntryKind};
use clap::Args;

use super::draft::{Confirmation, confirm_and_write};
use super::in_use::InUse;
use crate::drafts::Proposal;
use crate::exit::Failure;
use crate::global::Global;
use crate::period::DAYS;
use crate::progress;

/// `cairn entry erase`
#[derive(Debug, Args)]
#[command(after_help = "\
An erasure cannot be undone. Envelopes, signatures and proofs are not erased.

Select what to erase with --kind, --name or --entry. --kind requires edition 7 or later. To erase
other individual entries, fill in the form from cairn entry new body-erasure.

Example: one granter drafts the erasure, and reviews what it covers.
  cairn entry erase --kind check-in --before 2026-06-01 --legal-basis \"PIPL article 47\" --key city-office.key \\
    --out erase.draft --genesis genesis.bin
Alternatively, the granter drafts the erasure of two versions in a register.
  cairn entry erase --author \"Health office\" --name case/17 --version 1,2 --legal-basis \"PIPL article 47\" \\
    --key city-office.key --out erase.draft --genesis genesis.bin
The other granters review and sign the draft, and the last granter submits it.
  cairn entry sign erase.draft --key notary-office.key --submit --genesis genesis.bin")]
pub struct Erase {
    /// Erase the bodies of entries of this kind, such as check-in. The kind named-value includes the values
    /// in transactions
    #[arg(long, value_name = "KIND", value_parser = parse_erasable, requires = "before",
          required_unless_present_any = ["name", "entry"])]
    kind: Option<EntryKind>,
    /// Erase what was recorded before this time. Pass a time such as 2026-06-01T08:30:00+08:00, or a date
    /// such as 2026-06-01 for the start of that day in this machine's time zone
    #[arg(long, value_name = "TIME", value_parser = parse_moment, conflicts_with_all = ["name", "entry"])]
    before: Option<Moment>,
    /// Erase versions of this name in a register, and their copies in rejected entries
    #[arg(long, value_name = "NAME", requires_all = ["author", "version"], conflicts_with_all = ["kind", "entry"])]
    name: Option<String>,
    /// With --name, the name or id of the author who owns the register
    #[arg(long, value_name = "ID|NAME", conflicts_with_all = ["kind", "entry"])]
    author: Option<AuthorKey>,
    /// With --name, the versions to erase, separated by commas
    #[arg(long, value_name = "N", value_delimiter = ',', conflicts_with_all = ["kind", "entry"])]
    version: Vec<u64>,
    /// Erase values in the transaction with this id, even if the ledger rejected the transaction
    #[arg(long, value_name = "ID", value_parser = parse_hash, requires = "position", conflicts_with = "kind")]
    entry: Option<Hash>,
    /// With --entry, the positions of the writes to erase, counted from 0 and separated by commas
    #[arg(long, value_name = "N", value_delimiter = ',', conflicts_with_all = ["kind", "name"])]
    position: Vec<u16>,
    /// The legal basis of the erasure, which is public
    #[arg(long, value_name = "TEXT")]
    legal_basis: String,
    #[command(flatten)]
    in_use: InUse,
    #[command(flatten)]
    draft: Proposal,
    #[command(flatten)]
    confirmation: Confirmation,
}

fn parse_erasable(text: &str) -> Result<EntryKind, String> {
    let kind = parse_kind(text).ok();
    if kind.is_some_and(|kind| kind.kind == EntryKind::Transaction) {
        return Err(
            "the body of a transaction is public; to erase the restricted values in transactions, pass --kind named-value"
                .to_owned(),
        );
    }
    let kind = kind.filter(|kind| kind.erasable);
    kind.map(|kind| kind.kind).ok_or_else(|| {
        let erasable = kinds::all().filter(|kind| kind.erasable);
        let words: Vec<String> = erasable.map(|kind| kind_word(kind.kind)).collect();
        format!("only these kinds can be erased: {}", words.join(", "))
    })
}

impl Erase {
    /// Shows what the erasure covers, and writes its draft.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let key = key_file::author(&self.draft.key)?;
        let session = session::connect(&global.settings()?).await?;
        let body = canonical::encode(&self.body(global, &session).await?);
        self.in_use
            .check(&session, EntryKind::BodyErasure, &body)
            .await?;
        let entry = entries::propose(&session, EntryKind::BodyErasure, body, &key).await?;
        confirm_and_write(
            global,
            &session,
            &entry,
            &self.confirmation,
            &self.draft.out,
        )
        .await
    }

    async fn body(&self, global: &Global, session: &Session) -> Result<v1::BodyErasure, Failure> {
        let legal_basis = self.legal_basis.clone();
        if let (Some(kind), Some(before)) = (self.kind, self.before) {
            return erasure::before(session, kind, DAYS.resolve(before), legal_basis).await;
        }
        if let Some(entry_id) = self.entry {
            return Ok(erasure::of_positions(entry_id, &self.position, legal_basis));
        }
        let (Some(name), Some(author)) = (&self.name, &self.author) else {
            return Err(Failure::usage(
                "pass --kind with --before, or --name with --author and --version",
            ));
        };
        let author = match author {
            AuthorKey::Id(id) => *id,
            AuthorKey::Name(author) => {
                namesakes::with_register(session, author, global.nodes.len() > 1, &()).await?
            }
        };
        let bar = progress::bar(global, 0, "blocks");
        let erasure =
            erasure::of_versions(session, &author, name, &self.version, legal_basis, &bar).await;
        bar.finish();
        erasure
    }
}
