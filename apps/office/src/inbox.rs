//! Drafts that travel through the nodes: sending files, and renewing expired drafts.
//!
//! Only drafts and files with tags can be sent. [`read_file`] turns these into typed messages and refuses every other
//! file, so a list of people cannot be sent in their place.

use std::path::Path;

use cairn_admin::entries;
use cairn_client::failure::Failure;
use cairn_client::inbox::{self, Content};
use cairn_client::session::Session;
use cairn_client::submit::{entry_id, is_checked, state_label};
use cairn_client::{drafts, file};
use cairn_ledger::entry::{Draft, Signer, read_draft};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, DraftAction, EntryKind, EntryState};

pub use cairn_admin::inbox::{
    SharedDraft, Signed, drafts_in, ends_key_of, sign, waiting_draft, without_approvals,
};

use crate::lottery::files::tag_files::{self, TagFileError};

/// Reads a draft or a file with tags as a message. Fails for any other file.
pub fn read_file(chain_id: &Hash, path: &Path) -> Result<Content, Failure> {
    if let Some(announced) = tag_files::announced(path) {
        let tags = tag_files::read_message(path, chain_id, &announced);
        return Ok(Content::Tags(tags.map_err(TagFileError::failure)?));
    }
    let is_draft =
        file::read(path, file::FileKind::Entry).map(|bytes| read_draft(&bytes).is_ok())?;
    if !is_draft && path.extension().is_none_or(|ending| ending != "draft") {
        return Err(Failure::failed(format!(
            "{} is neither a draft nor a file with tags, and was not sent. Operators of nodes can read the inbox, \
             so send lists of people, secret receipts and documents over another channel",
            path.display()
        ))
        .in_chinese("这不是草稿，也不是登记单位和公证处交换的文件，没有发送。名单、凭证和其他文件请另行交接。"));
    }
    let entry = drafts::read(path)?;
    Ok(inbox::about_draft(&entry, DraftAction::Share, ""))
}

/// Writes received tags as the file that their sender had.
pub fn write_tags(chain_id: &Hash, tags: &v1::TagsMessage, path: &Path) -> Result<(), Failure> {
    tag_files::write_message(path, chain_id, tags).map_err(TagFileError::failure)
}

/// Whether [`renew`] can write a draft of this kind anew. An order for health codes cannot be, because the file with
/// its codes refers to its id.
pub fn is_renewable(kind: EntryKind) -> bool {
    kind != EntryKind::StatusOrder
}

/// A new draft with the content of an expired one, signed by its author. Fails if the rules would reject it, or if
/// both could be recorded.
pub async fn renew(
    session: &Session,
    expired: &v1::SignedEntry,
    author: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    let envelope = drafts::envelope(expired)?;
    let refused = |en: &str, zh: &str| Err(Failure::failed(en.to_owned()).in_chinese(zh));
    if envelope.author != author.public_key()[..] {
        let en = "only the author of a draft can renew it";
        return refused(en, "只有起草单位才能重新起草。");
    }
    if !is_renewable(envelope.kind()) {
        let en =
            "an order cannot be renewed here: give the same order again, which creates a new draft";
        return refused(en, "请在“健康码”页面上点“继续”，重新起草这项赋码决定。");
    }
    let state = session.entry_status(&entry_id(expired)).await?.state();
    let is_waiting = state == EntryState::Pending && !inbox::is_expired(expired)?;
    if is_waiting || matches!(state, EntryState::Committed | EntryState::Certified) {
        let en = format!("this draft is {} already", state_label(state));
        return refused(&en, "这份草稿已经提交，不用重新起草。");
    }
    if !inbox::is_expired(expired)? {
        let en = "this draft has not expired, and can still be signed";
        return refused(en, "这份草稿还没有过期，仍然可以签名。");
    }
    // A renewed draft is later than everything that has outdated this one.
    if let Err(failure) = session.dry_run(expired).await
        && failure.is_draft_outdated()
    {
        return Err(failure);
    }
    let (kind, visibility) = (envelope.kind(), envelope.visibility());
    let draft = Draft {
        values: expired.values.clone(),
        ..drafts::prepare(&session.chain, kind, visibility, expired.body.clone())
    };
    let entry = entries::sign_as_author(session, draft, author).await?;
    if is_checked(&entry) {
        session.check(&entry).await?;
    }
    Ok(entry)
}
