//! The status of a draft: what the ledger says about it, and who still has to sign.

use bytes::Bytes;
use cairn_admin::draft_state::{Approval, AuthorKey, DraftState, Reader};
use cairn_audit::lottery::state::Proven;
use cairn_client::session::Session;
use cairn_client::{authors, drafts, system};
use cairn_keys::Purpose;
use cairn_ledger::data::inbox::LIFETIME_MS;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, LotteryStage, RejectReason, Role};

use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::draft_store::{self, DraftMeta, StoredDraft};
use crate::store::keys::{self, Author, Key};
use crate::ui::messages::Messages;
use crate::ui::widgets::untrusted_str;

/// A draft with its status.
#[derive(Debug)]
pub struct OpenDraft {
    /// The id of the entry.
    pub id: Hash,
    /// Its kind.
    pub kind: EntryKind,
    /// The entry.
    pub entry: v1::SignedEntry,
    /// What the ledger and the other offices say about it.
    pub status: DraftStatus,
    /// What the office knows about it.
    pub meta: DraftMeta,
    /// The key that has drafted it, if that is one of the office's.
    pub own_key: Option<Key>,
}

impl OpenDraft {
    /// Asks the ledger about a draft.
    pub async fn of(
        desk: &Desk,
        session: &Session,
        own: &[Author],
        item: StoredDraft,
    ) -> Result<OpenDraft, DeskError> {
        let envelope = drafts::envelope(&item.entry)?;
        let status = DraftStatus::of(desk, session, own, &item).await?;
        if matches!(status, DraftStatus::Recorded(_)) && !item.meta.is_recorded {
            draft_store::update_meta(&desk.folder, &item.id, |meta| meta.is_recorded = true)?;
        }
        Ok(OpenDraft {
            id: item.id,
            kind: envelope.kind(),
            own_key: desk.keys().with(Purpose::Author, &envelope.author).cloned(),
            entry: item.entry,
            status,
            meta: item.meta,
        })
    }

    /// Whether a button would sign, renew or submit it.
    pub fn can_be_signed(&self) -> bool {
        use DraftStatus::{AwaitsUs, Complete, Expired};
        self.is_open() && matches!(self.status, AwaitsUs(..) | Complete | Expired)
    }

    /// Whether it only lacks signatures, so that its step must not be drafted again.
    pub fn is_pending(&self) -> bool {
        use DraftStatus::{AwaitsOthers, AwaitsUs, Complete};
        matches!(self.status, AwaitsUs(..) | AwaitsOthers(..) | Complete)
    }

    /// Whether it is the office's own, has met an obstacle, and its form can be filled in again.
    pub fn can_be_edited(&self) -> bool {
        let has_form = self.meta.answers.is_some() || self.kind == EntryKind::LotteryOpen;
        let is_stuck = match self.status {
            DraftStatus::Recorded(_) | DraftStatus::TooLate => false,
            _ => !self.is_pending() || !self.meta.refusals.is_empty(),
        };
        self.own_key.is_some() && has_form && is_stuck && self.meta.renewed_as.is_empty()
    }

    /// Whether somebody still has to act. For a week, an expired draft waits for its author to renew it.
    pub fn is_open(&self) -> bool {
        let is_recent = system::now_ms() < self.meta.at_ms.saturating_add(LIFETIME_MS);
        match self.status {
            DraftStatus::Expired => {
                self.own_key.is_some() && self.meta.renewed_as.is_empty() && is_recent
            }
            _ => !self.status.is_final(),
        }
    }
}

/// The open drafts about a lottery, the oldest first.
pub async fn open_drafts(
    desk: &Desk,
    session: &Session,
    lottery: &Hash,
) -> Result<Vec<OpenDraft>, DeskError> {
    let mut items = draft_store::all(&desk.folder);
    items.retain(|item| {
        let subject = drafts::envelope(&item.entry).map(|envelope| envelope.subject);
        !item.meta.is_recorded && subject.is_ok_and(|subject| subject == lottery.0[..])
    });
    let mut open = Vec::new();
    if !items.is_empty() {
        let own = keys::authors(session, &desk.keys()).await?;
        for item in items.into_iter().rev() {
            open.push(OpenDraft::of(desk, session, &own, item).await?);
        }
    }
    open.retain(OpenDraft::is_open);
    Ok(open)
}

/// The number of drafts that wait for the office's signature.
pub async fn count_to_sign(
    desk: &Desk,
    session: &Session,
    own: &[Author],
) -> Result<usize, DeskError> {
    let mut found = 0;
    for item in draft_store::all(&desk.folder) {
        // No node is asked about the others.
        let is_over = item.meta.is_recorded || cairn_client::inbox::is_expired(&item.entry)?;
        if is_over
            || own
                .iter()
                .all(|author| item.is_signed_with(&author.key.public))
        {
            continue;
        }
        let status = DraftStatus::of(desk, session, own, &item).await?;
        found += usize::from(matches!(status, DraftStatus::AwaitsUs(..)));
    }
    Ok(found)
}

/// The status of a draft.
#[derive(Debug)]
pub enum DraftStatus {
    /// It is proven to be at this leaf.
    Recorded(u64),
    /// The ledger rejected it, which is final.
    Rejected(RejectReason, String),
    /// No node takes it, for example because it is outdated, or somebody signed who is not registered.
    Invalid(DeskError),
    /// This office refused it.
    Refused,
    /// So many others have refused it that it cannot be completed. These are their names.
    RefusedBy(Vec<String>),
    /// Its author has withdrawn it.
    Withdrawn,
    /// Nobody can submit it any more.
    Expired,
    /// Its lottery has been certified, or voided for good, without it.
    TooLate,
    /// The rules would reject it now, and perhaps not later.
    Blocked(RejectReason, String),
    /// This office can sign it, and then these still have to.
    AwaitsUs(Author, Vec<Signers>),
    /// These still have to sign it.
    AwaitsOthers(Vec<Signers>),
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
    /// The node's description of them, in English.
    pub description: String,
}

impl DraftStatus {
    /// Asks the ledger about a draft.
    pub async fn of(
        desk: &Desk,
        session: &Session,
        own: &[Author],
        item: &StoredDraft,
    ) -> Result<DraftStatus, DeskError> {
        let keys = own.iter().map(|author| AuthorKey {
            public: &author.key.public,
            id: &author.id,
            role: author.role,
        });
        let reader = Reader {
            keys: keys.collect(),
            signs_before_document: true,
        };
        let is_abandoned = item.meta.is_withdrawn || !item.meta.refused.is_empty();
        let state = DraftState::of(session, &item.entry, is_abandoned, &reader).await?;
        Ok(match state {
            DraftState::Recorded(leaf) => DraftStatus::Recorded(leaf),
            // Submitting a committed draft again waits for its certificate.
            DraftState::Committed | DraftState::Complete => DraftStatus::Complete,
            DraftState::Rejected(reason, detail) => DraftStatus::Rejected(reason, detail),
            DraftState::Abandoned if item.meta.is_withdrawn => DraftStatus::Withdrawn,
            DraftState::Abandoned => DraftStatus::Refused,
            DraftState::Expired => DraftStatus::Expired,
            DraftState::Invalid(failure) | DraftState::Outdated(failure) => {
                DraftStatus::Invalid(failure.into())
            }
            DraftState::Blocked(RejectReason::LotteryWrongStage, _)
                if has_ended(session, &item.entry).await? =>
            {
                DraftStatus::TooLate
            }
            DraftState::Blocked(reason, detail) => DraftStatus::Blocked(reason, detail),
            DraftState::Awaits { own_key, approvals } => {
                let ours = own_key.map(|index| &own[index]);
                DraftStatus::awaiting(desk, session, &item.meta, ours, &approvals).await?
            }
        })
    }

    /// Names those who have to sign after `ours`, or whose refusals prevent that.
    async fn awaiting(
        desk: &Desk,
        session: &Session,
        meta: &DraftMeta,
        ours: Option<&Author>,
        approvals: &[Approval],
    ) -> Result<DraftStatus, DeskError> {
        let refusals = &meta.refusals;
        let has_refused = |id: &Bytes| refusals.iter().any(|it| it.author == hex::encode(id));
        let is_hopeless = |missing: &Approval| {
            missing.authors.iter().filter(|id| !has_refused(id)).count() < missing.count
        };
        if ours.is_none() && !refusals.is_empty() && approvals.iter().any(is_hopeless) {
            let names = refusals.iter().map(|refusal| refusal.name.clone());
            return Ok(DraftStatus::RefusedBy(names.collect()));
        }
        let mut signers = Vec::new();
        for missing in approvals {
            let by_us = ours.filter(|author| missing.can_be_given_by(&author.id, author.role));
            let count = missing.count - usize::from(by_us.is_some());
            if count == 0 {
                continue;
            }
            let mut names = Vec::new();
            for id in &missing.authors {
                let is_other = by_us.is_none_or(|ours| ours.id != *id);
                if is_other && (!has_refused(id) || is_hopeless(missing)) {
                    names.push(authors::name(session, id).await?);
                }
            }
            if missing.role != Role::Unspecified {
                names.push(desk.messages().role_of(missing.role).to_owned());
            }
            signers.push(Signers {
                count,
                names,
                description: missing.description.clone(),
            });
        }
        Ok(match ours {
            Some(author) => DraftStatus::AwaitsUs(author.clone(), signers),
            None => DraftStatus::AwaitsOthers(signers),
        })
    }

    /// Whether nobody can do anything about the draft any more.
    pub fn is_final(&self) -> bool {
        matches!(
            self,
            DraftStatus::Recorded(_)
                | DraftStatus::Rejected(..)
                | DraftStatus::Invalid(_)
                | DraftStatus::Refused
                | DraftStatus::Withdrawn
                | DraftStatus::Expired
                | DraftStatus::TooLate
        )
    }

    /// The status in a few words.
    pub fn label(&self, msg: Messages) -> String {
        match self {
            DraftStatus::Recorded(_) => msg.is_recorded(),
            DraftStatus::Rejected(..) => msg.is_rejected(),
            DraftStatus::Invalid(_) => msg.is_invalid(),
            DraftStatus::Refused => msg.is_refused(),
            DraftStatus::RefusedBy(names) => {
                msg.refused_by(untrusted_str(&names.join(&msg.comma())))
            }
            DraftStatus::Withdrawn => msg.is_withdrawn(),
            DraftStatus::Expired => msg.is_expired(),
            DraftStatus::TooLate => msg.is_too_late(),
            DraftStatus::Blocked(..) => msg.is_not_possible_now(),
            DraftStatus::AwaitsUs(..) => msg.waits_for_you(),
            DraftStatus::AwaitsOthers(signers) => {
                let all: Vec<String> = signers.iter().map(|signers| signers.label(msg)).collect();
                msg.waits_for(all.join(&msg.comma()))
            }
            DraftStatus::Complete => msg.can_be_submitted(),
        }
    }
}

impl Signers {
    /// Who has to sign, in a few words.
    pub fn label(&self, msg: Messages) -> String {
        match &self.names[..] {
            [] => self.description.clone(),
            names if names.len() <= self.count => names.join(&msg.comma()),
            names if self.count == 1 => names.join(&msg.or()),
            names => msg.some_of(self.count, names.join(&msg.comma())),
        }
    }
}

/// Whether the lottery that an entry is about has reached a stage that it never leaves.
async fn has_ended(session: &Session, entry: &v1::SignedEntry) -> Result<bool, DeskError> {
    let Some(id) = Hash::from_slice(&drafts::envelope(entry)?.subject) else {
        return Ok(false);
    };
    let stage = Proven::read(session, &id).await?.state.stage();
    Ok([LotteryStage::Certified, LotteryStage::Voided].contains(&stage))
}
