//! What offices need to know before they sign a restart: whose keys count, and which blocks it drops.

use std::path::Path;

use cairn_client::cause::Intent;
use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_client::session::{self, Session};
use cairn_client::settings::Settings;
use cairn_client::submit::reject_reason;
use cairn_client::text::{ledger_time, many};
use cairn_ledger::encoding::file as text_form;
use cairn_ledger::governance::epochs::RestartBase;
use cairn_ledger::runtime::signers;
use cairn_proto::v1;
use futures::future::join_all;

use super::recovery::ANSWERS_WITHIN;
use super::{granter_review, in_force};

/// What one node shows.
#[derive(Debug)]
pub struct AtNode {
    /// The certified blocks that it has and the restart drops. On another history than the base, at least these.
    pub dropped: u64,
    /// Those of them that another restart could keep. A replica has no blocks to continue from.
    pub recoverable: u64,
    /// Who may sign, if the base is its newest block.
    pub base: Option<RestartBase>,
    /// What becomes of the granters, if the base is its newest block and the node has proven them.
    pub granters: Option<granter_review::Review>,
}

/// Asks each node and replica of the settings about the `restart`, which is the body of `entry`.
pub async fn ask_nodes(
    settings: &Settings,
    entry: &v1::SignedEntry,
    restart: &v1::MembershipRestart,
) -> Vec<(String, Result<AtNode, Failure>)> {
    let ask = async |node| {
        let session = session::connect(&settings.alone(node, ANSWERS_WITHIN)).await?;
        let newest = session.checkpoint().await?;
        let (header, next) = (newest.header(), &restart.next_members);
        let follows = session.members_of(next.as_ref().map_or(0, |it| it.epoch)) == *next;
        let is_later = header.timestamp_ms > restart.base_timestamp_ms;
        let dropped = header
            .height
            .saturating_sub(restart.base_height)
            .max(is_later.into());
        let base = prove_base(&session, restart)
            .await?
            .and_then(|proof| RestartBase::verify(restart, proof));
        let granters = match base {
            Some(_) => granter_review::of_draft(&session, entry).await.ok(),
            None => None,
        };
        let dropped = if follows { 0 } else { dropped };
        let is_recoverable = dropped > 0 && !session.has_only_replicas().await;
        Ok(AtNode {
            granters,
            dropped,
            recoverable: if is_recoverable { dropped } else { 0 },
            base,
        })
    };
    let answers = join_all(settings.nodes.iter().map(|node| ask(node))).await;
    settings.nodes.iter().cloned().zip(answers).collect()
}

/// The proof of who may sign. `None`: the node has gone past the base, or has not reached it.
async fn prove_base(
    session: &Session,
    restart: &v1::MembershipRestart,
) -> Result<Option<v1::EpochChange>, Failure> {
    let (members, mut proof) = (in_force(session).await?, v1::EpochChange::default());
    for member in members
        .members
        .iter()
        .filter(|it| !it.office_key.is_empty())
    {
        let author: Option<v1::Author> = session
            .map_message(signers::NAMESPACE, &member.office_key)
            .await?;
        let key = author.map(|it| it.public_key).filter(|key| !key.is_empty());
        let (receipt, value) = session
            .map_receipt(
                signers::KEY_NAMESPACE,
                key.as_ref().unwrap_or(&member.office_key),
            )
            .await?;
        if restart.base_hash != value.checkpoint.header_hash().0[..] {
            return Ok(None);
        }
        proof.offices.extend(receipt.proof);
        proof.checkpoint = receipt.checkpoint;
    }
    proof.next_members = Some(members);
    Ok(Some(proof))
}

/// Adds to a new draft's file who may sign it. Programs that do not know this part ignore it.
pub async fn attach_base(
    session: &Session,
    restart: &v1::MembershipRestart,
    draft: &Path,
) -> Result<(), Failure> {
    let Some(proof) = prove_base(session, restart).await? else {
        return Ok(());
    };
    let locked = file::lock(draft)?;
    file::update(
        &locked,
        &[
            &file::read(draft, file::FileKind::Entry)?[..],
            &text_form::write(RestartBase::LABEL, &proof),
        ]
        .concat(),
    )
}

/// Who may sign, if the draft's file proves it.
pub fn attached_base(restart: &v1::MembershipRestart, draft: &Path) -> Option<RestartBase> {
    RestartBase::verify(
        restart,
        text_form::read(
            RestartBase::LABEL,
            &file::read(draft, file::FileKind::Entry).ok()?,
        )
        .ok()?,
    )
}

/// Fails if the restart drops [recoverable](AtNode::recoverable) blocks of a `node`, unless the signer gives them up.
pub fn check_dropped(node: &str, recoverable: u64, leave_newer: bool) -> Result<(), Failure> {
    if recoverable == 0 || leave_newer {
        return Ok(());
    }
    Err(Failure::needs(
        Intent::LeaveNewer,
        format!(
            "not signed: the disaster recovery would drop {} that {node} has. To keep that history, draft the disaster \
         recovery again with that node",
            many(recoverable, "certified block")
        ),
    ))
}

/// Fails if a signature of this key would make the restart invalid.
pub fn check_key(
    restart: &v1::MembershipRestart,
    base: &RestartBase,
    key: &[u8],
) -> Result<(), Failure> {
    base.office(key).map(drop).ok_or_else(|| {
        let reason = reject_reason(v1::RejectReason::SignerUnknown).to_owned();
        let message = format!(
            "{} was not the key of a member's office at block {}, of {}, from which the disaster recovery \
             continues ({reason}). If the key was replaced since, sign with the key that was valid at that time, \
             and replace the key again after the disaster recovery",
            hex::encode(key),
            restart.base_height,
            ledger_time(restart.base_timestamp_ms)
        );
        Failure::refused(reason, message)
    })
}
