//! `cairn entry erase`: drafts the erasure of the bodies of one kind up to a date.

use cairn_admin::entries;
use cairn_client::form::{kind_word, parse_kind};
use cairn_client::json::duration::{Moment, parse_moment};
use cairn_client::{key_file, session};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_office::erasure;
use cairn_proto::v1::EntryKind;
use clap::Args;

use super::draft::{Confirmation, confirm_and_write};
use super::in_use::InUse;
use crate::drafts::Proposal;
use crate::exit::Failure;
use crate::global::Global;
use crate::period::DAYS;

/// `cairn entry erase`
#[derive(Debug, Args)]
#[command(after_help = "\
The bodies cannot be brought back. Envelopes, signatures and proofs stay. It needs edition 7 of the rules. To erase
single entries, use the form of: cairn entry new body-erasure

Example. One granter drafts the erasure, and reads what it covers:
  cairn entry erase --kind check-in --before 2026-06-01 --legal-basis \"PIPL article 47\" --key city-office.key \\
    --out erase.draft --genesis genesis.bin
The other granters read and sign it, and the last one submits it:
  cairn entry sign erase.draft --key notary-office.key --submit --genesis genesis.bin")]
pub struct Erase {
    /// Kind of the entries, such as check-in
    #[arg(long, value_name = "KIND", value_parser = parse_erasable)]
    kind: EntryKind,
    /// Erase what was recorded before this day begins in this machine's time zone, 2026-06-01, or before a time,
    /// 2026-06-01T08:30:00+08:00
    #[arg(long, value_name = "TIME", value_parser = parse_moment)]
    before: Moment,
    /// The legal basis, which everybody can read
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
    let kind = parse_kind(text).ok().filter(|kind| kind.erasable);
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
        let before_ms = DAYS.resolve(self.before);
        let body = erasure::before(&session, self.kind, before_ms, self.legal_basis).await?;
        let body = canonical::encode(&body);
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
}
