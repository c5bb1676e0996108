//! The registration of an author whose register writes need an approver.

use bytes::Bytes;
use cairn_client::drafts;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::submit::reject_reason;
use cairn_ledger::edition::TRANSACTIONS;
use cairn_proto::v1::{self, EntryKind, RejectReason};

/// The id of the approver, if the draft registers an author with one.
pub fn of_draft(entry: &v1::SignedEntry) -> Option<Bytes> {
    let author: v1::Author = drafts::body_of(entry, EntryKind::AuthorRegister).ok()?;
    Some(author.approver).filter(|id| !id.is_empty())
}

/// What those who agree to a registration have to know. `approver` is its name, or else its id.
pub fn consequence(approver: &str) -> Bilingual {
    Bilingual::new(
        format!(
            "该单位写入登记簿的每一项内容，都须由{approver}批准；批准单位能看到不公开的内容。批准单位永远不能更换或取消。"
        ),
        format!(
            "{approver} must approve every write to this author's register, and can read its restricted values. The \
             approver can never be changed or removed."
        ),
    )
}

/// Fails if the draft specifies an approver before the ledger has approvers. A node would only call it malformed.
pub(crate) async fn check_edition(
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<(), Failure> {
    if of_draft(entry).is_none() {
        return Ok(());
    }
    let checkpoint = session.at_any_age().checkpoint().await?;
    let edition = checkpoint.header().rules_version;
    if TRANSACTIONS.is_in(edition) {
        return Ok(());
    }
    let needed = TRANSACTIONS.first_edition();
    let message = format!(
        "an approver needs edition {needed} of the rules, and the ledger uses edition {edition}"
    );
    let chinese = format!(
        "指定批准单位需要第 {needed} 版规则，而账本现在使用第 {edition} 版。请先由成员机构更换规则。"
    );
    Err(
        Failure::refused(reject_reason(RejectReason::EditionTooEarly), message)
            .in_chinese(chinese)
            .with_remedy(Remedy::UpgradeEdition),
    )
}
