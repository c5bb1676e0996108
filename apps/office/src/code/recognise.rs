//! Which other ledgers and orders a region recognises.
//!
//! These are statements of an authority with a mandate for the region. They change neither codes
//! nor orders; a gate's policy decides about their effect. From edition 7 on, they need the
//! approval that the mandate requires for orders.

use bytes::Bytes;
use cairn_admin::entries;
use cairn_audit::code::mandate;
use cairn_client::cause::Intent;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::sign::new_draft;
use cairn_client::{single, system};
use cairn_ledger::apps::health_codes::code::rules::{Ended, end_problem};
use cairn_ledger::apps::health_codes::code::{
    ORDER_REJECTION_NAMESPACE, RECOGNITION_NAMESPACE, order_rejection_key, recognition_key,
};
use cairn_ledger::edition::{ENDS_NEED_MANDATE, RECOGNITION_ACTS};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_proto::v1::{self, EntryKind, Role};

use super::edition;

/// One of these statements, for callers that get it approved.
#[derive(Debug)]
pub struct Statement {
    /// The kind of its entry.
    kind: EntryKind,
    /// The body of its entry.
    body: Bytes,
    /// Whether it may end what the mandate does not cover (`EXCEED_MANDATE`).
    pub exceed_mandate: bool,
    region: String,
    /// Its key in the map.
    key: Vec<u8>,
}

impl Statement {
    /// A recognition. This sorts its lists.
    pub fn recognition(given: &mut v1::Recognition) -> Statement {
        sort(&mut given.regions);
        sort(&mut given.statuses);
        Statement {
            kind: EntryKind::Recognition,
            body: canonical::encode(given),
            exceed_mandate: false,
            region: given.region.clone(),
            key: recognition_key(&given.genesis_hash, &given.region),
        }
    }

    /// The end of a recognition.
    pub fn revocation(given: &v1::RecognitionRevoke) -> Statement {
        Statement {
            kind: EntryKind::RecognitionRevoke,
            body: canonical::encode(given),
            exceed_mandate: false,
            region: given.region.clone(),
            key: recognition_key(&given.genesis_hash, &given.region),
        }
    }

    /// The rejection of an order, or its end.
    pub fn rejection(given: &v1::OrderRejection) -> Statement {
        Statement {
            kind: EntryKind::OrderRejection,
            body: canonical::encode(given),
            exceed_mandate: false,
            region: given.region.clone(),
            key: order_rejection_key(&given.genesis_hash, &given.order_id, &given.region),
        }
    }

    /// The role that has to approve it, if one has.
    pub async fn approver(
        &self,
        session: &Session,
        authority: &dyn Signer,
    ) -> Result<Option<Role>, Failure> {
        if !RECOGNITION_ACTS.is_in(edition(session).await?) {
            return Ok(None);
        }
        let mandate = mandate::in_force(session, authority, &self.region).await?;
        let role = mandate.map(|mandate| mandate.approver_role());
        Ok(role.filter(|role| *role != Role::Unspecified))
    }

    /// Why the authority's mandate does not cover what this ends or replaces, in an edition that accepts it all the same.
    async fn unenforced(
        &self,
        session: &Session,
        authority: &dyn Signer,
    ) -> Result<Option<&'static str>, Failure> {
        if ENDS_NEED_MANDATE.is_in(edition(session).await?) {
            return Ok(None);
        }
        let Some(mandate) = mandate::in_force(session, authority, &self.region).await? else {
            return Ok(None);
        };
        let problem = |ended| end_problem(&mandate, ended, system::now_ms());
        if self.kind == EntryKind::OrderRejection {
            let is_end =
                canonical::decode(&self.body).is_ok_and(|it: v1::OrderRejection| it.revoke);
            return Ok(problem(Ended::Rejection).filter(|_| is_end));
        }
        let state: Option<v1::RecognitionState> = session
            .map_message(RECOGNITION_NAMESPACE, &self.key)
            .await?;
        Ok(state.as_ref().map(Ended::Recognition).and_then(problem))
    }

    /// Fails if the statement exceeds the authority's mandate, and that is not intended.
    async fn check_mandate(
        &self,
        session: &Session,
        authority: &dyn Signer,
    ) -> Result<(), Failure> {
        if self.exceed_mandate {
            return Ok(());
        }
        if self.kind == EntryKind::OrderRejection
            && !RECOGNITION_ACTS.is_in(edition(session).await?)
        {
            return Err(Failure::needs(
                Intent::ExceedMandate,
                format!(
                    "nothing was signed: before edition {} of the rules, the mandate's limits and approval do not apply \
                 to the rejection of an order, and the rejection can never be ended",
                    RECOGNITION_ACTS.first_edition()
                ),
            ));
        }
        let Some(problem) = self.unenforced(session, authority).await? else {
            return Ok(());
        };
        Err(Failure::needs(
            Intent::ExceedMandate,
            format!(
                "nothing was signed, because {problem}, and this authority's mandate does not suffice. From edition {} \
             of the rules on, the ledger rejects this",
                ENDS_NEED_MANDATE.first_edition()
            ),
        ))
    }

    /// Signs it as a draft for an approver on another machine.
    pub async fn propose(
        self,
        session: &Session,
        authority: &dyn Signer,
    ) -> Result<v1::SignedEntry, Failure> {
        self.check_mandate(session, authority).await?;
        entries::propose(session, self.kind, self.body, authority).await
    }

    /// Records it, unless an equal one was submitted a short time ago, and nothing has replaced that.
    pub async fn record(
        &self,
        session: &Session,
        authority: &dyn Signer,
        approvers: &[&dyn Signer],
    ) -> Result<v1::EntryStatus, Failure> {
        self.check_mandate(session, authority).await?;
        let since = self.changed_at(session).await?;
        let draft = new_draft(&session.chain, self.kind, self.body.clone());
        let entry = single::sign(session, draft, authority, approvers, since).await?;
        single::record(session, &entry).await
    }

    /// The leaf of the newest entry about the same ledger or order.
    async fn changed_at(&self, session: &Session) -> Result<u64, Failure> {
        let leaf = if self.kind == EntryKind::OrderRejection {
            let state = session.map_message(ORDER_REJECTION_NAMESPACE, &self.key);
            state
                .await?
                .map(|it: v1::OrderRejectionState| it.leaf_index)
        } else {
            let state = session.map_message(RECOGNITION_NAMESPACE, &self.key);
            state.await?.map(|it: v1::RecognitionState| it.leaf_index)
        };
        Ok(leaf.unwrap_or(0))
    }
}

fn sort<T: Ord>(names: &mut Vec<T>) {
    names.sort_unstable();
    names.dedup();
}
