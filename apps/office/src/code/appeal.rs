//! Appeals against orders, and the decisions about them.
//!
//! Only the hashes of the statement and of the reasons are recorded
//! ([`document_hash`](cairn_client::evidence::document_hash)). A decision does not change a health code:
//! that needs a correcting order.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_audit::code::newest_appeal::newest;
use cairn_audit::code::states::{self, PARALLEL_CALLS};
use cairn_client::cause::Intent;
use cairn_client::failure::Failure;
use cairn_client::ids::EntryKey;
use cairn_client::session::Session;
use cairn_client::sign::new_draft;
use cairn_client::{authors, entries, single};
use cairn_ledger::apps::health_codes::code::rules::Filer;
use cairn_ledger::apps::health_codes::code::{APPEAL_NAMESPACE, NAMESPACE, ORDER_NAMESPACE};
use cairn_ledger::edition::PROTECTED_APPEALS;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::{Draft, Signer};
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers::KEY_NAMESPACE;
use cairn_proto::v1::{self, CodeStatus, EntryKind, SignaturePurpose, Visibility};

use super::edition;

/// An appeal to record.
#[derive(Debug)]
pub struct NewAppeal {
    /// The body of its entry.
    pub body: v1::Appeal,
    /// Who may read the body on the ledger.
    pub visibility: Visibility,
    /// Whether it may block or replace other appeals (`DISPLACE_APPEALS`).
    pub displace_appeals: bool,
}

/// An appeal that the ledger has accepted.
#[derive(Debug, Clone)]
pub struct Filed {
    /// The id of its entry.
    pub id: Hash,
    /// The envelope of its entry.
    pub envelope: v1::Envelope,
    /// Its proven state, with the decision if there is one.
    pub state: v1::AppealState,
    /// The id of the order that it contests.
    pub order_id: Bytes,
    /// The proven state of that order.
    pub order: v1::OrderState,
}

/// The order against which the holder of a code appeals: the last one that changed the code. Fails if
/// there is none, or if it set the code to green.
pub async fn contested_order(session: &Session, code: &Hash) -> Result<Hash, Failure> {
    let (state, checkpoint) = session.proven_message(NAMESPACE, code.as_bytes()).await?;
    let state: v1::CodeState = state.ok_or_else(|| {
        states::never_issued(code, &checkpoint).in_chinese("这个健康码从未发放。请核对。")
    })?;
    let is_cleared = state.status() == CodeStatus::Green && state.released_at_leaf == 0;
    let order = Hash::from_slice(&state.order_id).filter(|_| !is_cleared);
    order.ok_or_else(|| {
        let message = "this code is green and under no order, so there is nothing to appeal; for an earlier order, \
            specify the order's id";
        let none = Failure::not_found(message.to_owned());
        none.in_chinese("这是绿码，没有可以申诉的赋码决定。")
    })
}

/// The id of the newest appeal for a code against the last order that changed it.
pub async fn of_code(session: &Session, code: &Hash) -> Result<Option<Hash>, Failure> {
    let order = contested_order(session, code).await?;
    newest(session, order.as_bytes(), code).await
}

/// The newest appeal against an order for each of these codes that has one: its id, and the code. It
/// takes a call for each code, because nothing public names the code of an appeal.
pub async fn among(
    session: &Session,
    order_id: &[u8],
    codes: &[Hash],
) -> Result<Vec<(Hash, Hash)>, Failure> {
    let mut shares = codes.chunks(codes.len().div_ceil(PARALLEL_CALLS).max(1));
    let mut next = || in_turn(session, order_id, shares.next().unwrap_or_default());
    let found: [_; PARALLEL_CALLS] = tokio::try_join!(next(), next(), next(), next())?.into();
    Ok(found.concat())
}

async fn in_turn(
    session: &Session,
    order_id: &[u8],
    codes: &[Hash],
) -> Result<Vec<(Hash, Hash)>, Failure> {
    let mut found = Vec::new();
    for code in codes {
        found.extend(newest(session, order_id, code).await?.map(|id| (id, *code)));
    }
    Ok(found)
}

/// The appeal with this id.
pub async fn find(session: &Session, id: &Hash) -> Result<Option<Filed>, Failure> {
    let (_, entry) = session.receipt(EntryKey::Id(*id)).await?;
    Ok(with_states(session, vec![(*id, entry.envelope)])
        .await?
        .pop())
}

/// All appeals, the oldest first. `search` is one for appeals, and remembers how far the log was read.
pub async fn all(
    session: &Session,
    search: &mut entries::KindSearch,
) -> Result<Vec<Filed>, Failure> {
    let genesis = &session.chain.genesis;
    // Such a ledger can never have health codes, so its log need not be read.
    if genesis.mandates.is_empty() && genesis.mandate_policy.is_none() {
        return Ok(Vec::new());
    }
    with_states(session, search.update_fully(session).await?.to_vec()).await
}

async fn with_states(
    session: &Session,
    entries: Vec<(Hash, v1::Envelope)>,
) -> Result<Vec<Filed>, Failure> {
    let mut orders = BTreeMap::<Bytes, v1::OrderState>::new();
    let mut found = Vec::new();
    for (id, envelope) in entries {
        let state: Option<v1::AppealState> =
            session.map_message(APPEAL_NAMESPACE, id.as_bytes()).await?;
        let Some(state) = state else { continue };
        let order_id = state.appeal.clone().unwrap_or_default().order_id;
        let order = match orders.get(&order_id) {
            Some(order) => order.clone(),
            None => {
                let order = session.map_message(ORDER_NAMESPACE, &order_id).await?;
                order.unwrap_or_default()
            }
        };
        orders.insert(order_id.clone(), order.clone());
        found.push(Filed {
            id,
            envelope,
            state,
            order_id,
            order,
        });
    }
    Ok(found)
}

/// Records an appeal for the holder of a code. Any registered author may submit it.
pub async fn appeal(
    session: &Session,
    author: &dyn Signer,
    appeal: &NewAppeal,
) -> Result<v1::EntryStatus, Failure> {
    let body = canonical::encode(&appeal.body);
    let draft = Draft {
        visibility: appeal.visibility,
        ..new_draft(&session.chain, EntryKind::Appeal, body)
    };
    let entry = single::sign(session, draft, author, &[], 0).await?;
    // A repeated run would take its own appeal for an earlier one.
    if !entry.known
        && !appeal.displace_appeals
        && let Some(harm) = harm(session, author, &appeal.body).await?
    {
        let refusal = Failure::needs(
            Intent::DisplaceAppeals,
            format!(
                "nothing was submitted, because {harm}; have another office file the appeal. From edition {} of the \
             rules on, no appeal does that",
                PROTECTED_APPEALS.first_edition()
            ),
        );
        return Err(refusal.in_chinese(
            "本单位是这个赋码决定的当事单位。按账本现行的规则，本单位提交的申诉会阻挡或顶替持码人的申诉，\
             所以没有提交。请由其他单位提交。",
        ));
    }
    single::record(session, &entry).await
}

/// What this author's appeal would do to other appeals for the code, which the ledger's edition allows and the newest
/// one does not.
async fn harm(
    session: &Session,
    author: &dyn Signer,
    appeal: &v1::Appeal,
) -> Result<Option<&'static str>, Failure> {
    let order = &appeal.order_id;
    let code = Hash::from_slice(&appeal.code).unwrap_or_default();
    let edition = edition(session).await?;
    if PROTECTED_APPEALS.is_in(edition) {
        return Ok(None);
    }
    // Without these, the rules reject the appeal and say why.
    let state: Option<v1::OrderState> = session.map_message(ORDER_NAMESPACE, order).await?;
    let (Some(state), Some(signer)) = (state, authors::signer(session, author).await?) else {
        return Ok(None);
    };
    let (_, entry) = session.receipt(EntryKey::Leaf(state.leaf_index)).await?;
    let mut has_approved = false;
    for (key, _) in entry
        .signers
        .iter()
        .filter(|(_, it)| *it == SignaturePurpose::Approval)
    {
        let key: Option<v1::AuthorKey> = session.map_message(KEY_NAMESPACE, key).await?;
        has_approved |= key.is_some_and(|key| key.author == signer.id);
    }
    let has_earlier = newest(session, order, &code).await?.is_some();
    Ok(Filer::new(signer.author.role(), has_approved).harm(edition, has_earlier))
}

/// Records the decision about an appeal, by an institution that the region's rules name.
pub async fn decide(
    session: &Session,
    institution: &dyn Signer,
    decision: &v1::Decision,
) -> Result<v1::EntryStatus, Failure> {
    let (kind, body) = (EntryKind::Decision, canonical::encode(decision));
    let draft = new_draft(&session.chain, kind, body);
    let entry = single::sign(session, draft, institution, &[], 0).await?;
    single::record(session, &entry).await
}
