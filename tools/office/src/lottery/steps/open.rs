//! Opens a lottery: records its rules, which nobody can change afterwards.

use std::path::Path;

use cairn_client::drafts;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::single;
use cairn_client::submit::{entry_id, new_draft};
use cairn_ledger::canonical;
use cairn_ledger::entry::Signer;
use cairn_proto::v1::{self, EntryKind};

use super::step::Recorded;
use crate::lottery::files::rules_file;
use crate::lottery::state::Proven;

/// Reads rules from a TOML file, and checks them as nodes do, as far as that needs no other state than
/// the edition of the ledger's rules.
pub async fn read_rules(session: &Session, path: &Path) -> Result<v1::LotteryOpen, Failure> {
    let name = path.display();
    let text = std::fs::read_to_string(path)
        .map_err(|error| Failure::Failed(format!("{name}: {error}")))?;
    let edition = session.checkpoint().await?.header().rules_version;
    rules_file::parse(&session.chain.genesis.beacons, edition, &text)
        .map_err(|error| Failure::Failed(format!("{name}: {error}")))
}

/// Opens a lottery where organiser and notary are one program, as in a rehearsal. With the same
/// rules within five minutes, this is the same lottery.
pub async fn open(
    session: &Session,
    rules: &v1::LotteryOpen,
    organiser: &dyn Signer,
    notary: &dyn Signer,
) -> Result<Recorded, Failure> {
    submit(session, sign(session, rules, organiser).await?, notary).await
}

/// Signs the opening as the organiser.
pub async fn sign(
    session: &Session,
    rules: &v1::LotteryOpen,
    organiser: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    let (kind, body) = (EntryKind::LotteryOpen, canonical::encode(rules));
    let draft = new_draft(&session.chain, kind, body);
    let entry = single::sign(session, draft, organiser, &[], 0).await?;
    Ok(entry.entry)
}

/// Signs an opening as the notary that its rules name, and submits it.
pub async fn submit(
    session: &Session,
    mut entry: v1::SignedEntry,
    notary: &dyn Signer,
) -> Result<Recorded, Failure> {
    let rules: v1::LotteryOpen = drafts::body_of(&entry, EntryKind::LotteryOpen)?;
    drafts::sign(&session.chain.id, &mut entry, notary)?;
    let id = entry_id(&entry);
    let entry = single::of(session, entry).await?;
    let status = single::record(session, &entry).await?;
    let as_opened = |state: &v1::LotteryState| state.rules.as_ref() == Some(&rules);
    let lottery = Proven::wait_until(session, &id, "the opening", as_opened).await?;
    Ok(Recorded { lottery, status })
}
