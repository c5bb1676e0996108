//! Where a draft stands: what the ledger says about it, and who still has to sign.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_client::session::Session;
use cairn_client::submit::is_checked;
use cairn_client::{authors, drafts, system};
use cairn_proto::v1::{self, EntryState, RejectReason, Role};

use crate::desk::Desk;
use crate::error::Wrong;
use crate::store::draft_store::Item;
use crate::store::keys::Author;
use crate::ui::messages::Words;

/// Where a draft stands.
#[derive(Debug)]
pub enum Stand {
    /// The ledger has it, at this leaf.
    Recorded(u64),
    /// The ledger rejected it, which is final.
    Rejected(RejectReason, String),
    /// No node takes it, for example because somebody signed who is not registered.
    Unfit(Wrong),
    /// This office refused it.
    Refused,
    /// Nobody can submit it any more.
    Expired,
    /// The rules would reject it now, and perhaps not later.
    NotNow(RejectReason, String),
    /// This office can sign it, and then these still have to.
    Yours(Author, Vec<Signers>),
    /// These still have to sign it.
    Awaits(Vec<Signers>),
    /// Everybody has signed.
    Complete,
}

/// Signatures that a draft lacks.
#[derive(Debug, Clone)]
pub struct Signers {
    /// How many.
    pub count: usize,
    /// Who can give them, by name. Empty: a node only says it in words.
    pub names: Vec<String>,
    /// In words, in English.
    pub told: String,
}

impl Stand {
    /// Asks the ledger about a draft.
    pub async fn of(
        desk: &Desk,
        session: &Session,
        own: &[Author],
        item: &Item,
    ) -> Result<Stand, Wrong> {
        let status = session.entry_status(&item.id).await?;
        match status.state() {
            EntryState::Committed | EntryState::Certified => {
                return Ok(Stand::Recorded(status.leaf_index));
            }
            EntryState::Rejected => return Ok(Stand::Rejected(status.reason(), status.detail)),
            _ => {}
        }
        if !item.about.refused.is_empty() {
            return Ok(Stand::Refused);
        }
        if drafts::envelope(&item.entry)?.not_after_ms <= system::now_ms() {
            return Ok(Stand::Expired);
        }
        if !is_checked(&item.entry) {
            return Ok(Stand::Complete);
        }
        let answer = match session.dry_run(&item.entry).await {
            Err(failure) if failure.refused_for().is_some() => {
                return Ok(Stand::Unfit(failure.into()));
            }
            answer => answer?,
        };
        match answer.reason() {
            // The author's office submits the document together with the entry.
            RejectReason::Unspecified | RejectReason::DocumentNotRecorded => {}
            reason => return Ok(Stand::NotNow(reason, answer.detail)),
        }
        if answer.awaited.is_empty() {
            return Ok(Stand::Complete);
        }
        let signed = item.entry.signatures.iter();
        let signed: BTreeSet<&[u8]> = signed.map(|signature| &signature.public_key[..]).collect();
        let able = own
            .iter()
            .filter(|author| !signed.contains(&author.key.public[..]));
        // Nodes of an earlier version say only in words who is awaited.
        let mut missing = answer.missing;
        missing.resize(answer.awaited.len(), v1::MissingApproval::default());
        let able = able.filter(|author| missing.iter().any(|one| can_give(one, author)));
        let ours = able.clone().next().cloned();
        let mut signers = Vec::new();
        for (missing, told) in missing.iter().zip(answer.awaited) {
            let by_us = ours.as_ref().filter(|author| can_give(missing, author));
            let count =
                (missing.count.max(1) as usize).saturating_sub(usize::from(by_us.is_some()));
            if count == 0 {
                continue;
            }
            let mut names = Vec::new();
            for id in ids(missing).filter(|id| by_us.is_none_or(|ours| ours.id != *id)) {
                names.push(authors::name(session, &id).await?);
            }
            if missing.role() != Role::Unspecified {
                names.push(desk.words().role_of(missing.role()).to_owned());
            }
            signers.push(Signers { count, names, told });
        }
        Ok(match ours {
            Some(author) => Stand::Yours(author, signers),
            None => Stand::Awaits(signers),
        })
    }

    /// Whether nobody can do anything about the draft any more.
    pub fn is_over(&self) -> bool {
        matches!(
            self,
            Stand::Recorded(_)
                | Stand::Rejected(..)
                | Stand::Unfit(_)
                | Stand::Refused
                | Stand::Expired
        )
    }

    /// The same in a few words.
    pub fn label(&self, w: Words) -> String {
        match self {
            Stand::Recorded(_) => w.is_recorded(),
            Stand::Rejected(..) => w.is_rejected(),
            Stand::Unfit(_) => w.is_unfit(),
            Stand::Refused => w.is_refused(),
            Stand::Expired => w.is_expired(),
            Stand::NotNow(..) => w.is_not_possible_now(),
            Stand::Yours(..) => w.waits_for_you(),
            Stand::Awaits(signers) => {
                let all: Vec<String> = signers.iter().map(|signers| signers.told(w)).collect();
                w.waits_for(all.join(&w.comma()))
            }
            Stand::Complete => w.can_be_submitted(),
        }
    }
}

impl Signers {
    /// Who has to sign, in a few words.
    pub fn told(&self, w: Words) -> String {
        match &self.names[..] {
            [] => self.told.clone(),
            names if names.len() <= self.count => names.join(&w.comma()),
            names if self.count == 1 => names.join(&w.or()),
            names => w.some_of(self.count, names.join(&w.comma())),
        }
    }
}

fn ids(missing: &v1::MissingApproval) -> impl Iterator<Item = Bytes> {
    let ids = missing.authors.chunks(32);
    ids.map(Bytes::copy_from_slice)
}

/// Whether this author's signature is one of the missing ones. Where a node does not say it, any can be
/// meant: a node checks the signature before the draft keeps it.
fn can_give(missing: &v1::MissingApproval, author: &Author) -> bool {
    match (missing.authors.is_empty(), missing.role()) {
        (false, _) => ids(missing).any(|id| id == author.id),
        (true, Role::Unspecified) => true,
        (true, role) => author.role == role,
    }
}
