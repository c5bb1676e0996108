//! Finds what is still in use among the bodies that the erasure of a whole kind covers.
//!
//! The rules permit such an erasure, so whoever signs one has to ask for it. A stale response does no harm here: a
//! body that is no longer in use never comes into use again.

use cairn_ledger::apps::health_codes::code::erasures::{self, ERASED_KINDS_NAMESPACE};
use cairn_ledger::apps::health_codes::code::{APPEAL_NAMESPACE, ORDER_NAMESPACE};
use cairn_ledger::apps::kv::recorded;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, CodeStatus, EntryKind};

use crate::cause::Intent;
use crate::entries::{self, KindSearch};
use crate::failure::Failure;
use crate::kv::{self, Content};
use crate::language::Bilingual;
use crate::session::Session;
use crate::system;
use crate::text::{count, timestamp};

/// So many values, appeals or orders are named.
const MAX_NAMED: usize = 10;
/// The entries that are read at once.
const PAGE: u32 = 1_000;

/// The first leaf whose body a value, an appeal or an order needs, and the id of its entry.
type Use = (u64, Hash);

/// Fails if an entry with this kind and body erases all bodies of a kind, and some of them are still in use.
pub async fn refuse_in_use(session: &Session, kind: EntryKind, body: &[u8]) -> Result<(), Failure> {
    let Some(erasure) = erasures::of_kind_in_use(kind, body) else {
        return Ok(());
    };
    match in_use(session, &erasure).await? {
        Some(Bilingual { zh, en }) => Err(Failure::needs(
            Intent::EraseInUse,
            format!("nothing was signed: {en}"),
        )
        .in_chinese(format!("没有起草。{zh}"))),
        None => Ok(()),
    }
}

/// How far earlier erasures of the same kind have reached.
pub async fn erased_earlier(
    session: &Session,
    erasure: &v1::BodyErasure,
) -> Result<v1::ErasedKind, Failure> {
    let all = session.map_message::<v1::ErasedKinds>(ERASED_KINDS_NAMESPACE, &[]);
    let mut kinds = all.await?.unwrap_or_default().kinds.into_iter();
    Ok(kinds
        .find(|earlier| earlier.kind == erasure.kind)
        .unwrap_or_default())
}

/// Describes the latest values, undecided appeals or orders in force that need a body which the erasure covers.
/// `None`: there are none.
pub async fn in_use(
    session: &Session,
    erasure: &v1::BodyErasure,
) -> Result<Option<Bilingual>, Failure> {
    let start_leaf = erased_earlier(session, erasure).await?.tree_size;
    let (mut uses, zh, en) = match erasure.kind() {
        EntryKind::NamedValue => (
            latest_values(session, start_leaf, erasure.through_height).await?,
            "仍是最新版本的登记内容会被清除",
            "values that are the latest version of their names would be lost",
        ),
        EntryKind::Appeal => (
            open_appeals(session, start_leaf).await?,
            "尚未处理的申诉会失去健康码和申诉书的指纹",
            "appeals that are not decided would lose their code and the hash of their statement",
        ),
        EntryKind::StatusChunk => (
            orders_in_force(session, start_leaf).await?,
            "仍然有效的赋码决定会失去名单",
            "orders that are still in force would lose their lists",
        ),
        _ => return Ok(None),
    };
    uses.sort_unstable();
    uses.truncate(count_through(session, &uses, erasure.through_height).await?);
    let Some((first, _)) = uses.first() else {
        return Ok(None);
    };
    let before = timestamp(entries::fetch(session, *first).await?.timestamp_ms);
    let all = count(uses.len() as u64);
    // A transaction can have several such values.
    uses.dedup();
    let ids = Vec::from_iter(uses.iter().take(MAX_NAMED).map(|(_, id)| id.to_string())).join(", ");
    Ok(Some(Bilingual::new(
        format!("{zh}，共 {all} 项，最早的是 {ids}。只清除 {before} 以前的内容，就不会涉及它们。"),
        format!(
            "{en}. There are {all}, and the oldest are {ids}. An erasure before {before} does not cover them."
        ),
    )))
}

/// How many of these sorted uses are in the blocks up to `height`.
async fn count_through(session: &Session, uses: &[Use], height: u64) -> Result<usize, Failure> {
    let mut low = 0;
    let mut high = uses.len();
    while low < high {
        let middle = low.midpoint(high);
        if entries::fetch(session, uses[middle].0).await?.height <= height {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    Ok(low)
}

/// The restricted values from `start_leaf` on that are the latest versions of their names. Reads the log until it has
/// passed the block `height`.
async fn latest_values(
    session: &Session,
    mut start_leaf: u64,
    height: u64,
) -> Result<Vec<Use>, Failure> {
    let mut uses = Vec::new();
    loop {
        let page = entries::page(session, start_leaf, PAGE, true).await?;
        let mut candidates = Vec::new();
        let mut name_hashes = Vec::new();
        for (entry, verified) in page.entries.iter().zip(&page.verified) {
            let body = entry.entry.clone().unwrap_or_default().body;
            let writes = recorded::writes(&verified.envelope, &body, &[]).ok_or_else(|| {
                let node = session.node();
                Failure::unknown(format!(
                    "{node} did not send the writes of the transaction {}",
                    verified.id
                ))
            })?;
            // A name stays deleted without the name and the reason of its deletion.
            for write in writes
                .iter()
                .filter(|write| !write.is_public && !write.is_deletion)
            {
                candidates.push((verified.leaf_index, verified.id));
                name_hashes.push(write.name_hash);
            }
        }
        let (versions, _) = kv::latest(session, &name_hashes).await?;
        for ((leaf, id), latest) in candidates.into_iter().zip(versions) {
            let latest = latest.filter(|latest| !matches!(latest.content, Content::Erased(_)));
            if latest.is_some_and(|latest| latest.state.leaf_index == leaf) {
                uses.push((leaf, id));
            }
        }
        if page.entries.last().is_none_or(|last| last.height > height) {
            return Ok(uses);
        }
        start_leaf = page.next_leaf;
    }
}

async fn open_appeals(session: &Session, start_leaf: u64) -> Result<Vec<Use>, Failure> {
    let mut uses = Vec::new();
    let mut search = KindSearch::new(EntryKind::Appeal);
    for (id, envelope) in search.update_fully(session).await? {
        let state: Option<v1::AppealState> = session.map_message(APPEAL_NAMESPACE, &id.0).await?;
        let open = state.filter(|state| state.decision.is_none() && state.leaf_index >= start_leaf);
        if let Some(state) = open.filter(|_| erasures::has_restricted_body(envelope)) {
            uses.push((state.leaf_index, *id));
        }
    }
    Ok(uses)
}

async fn orders_in_force(session: &Session, start_leaf: u64) -> Result<Vec<Use>, Failure> {
    let mut uses = Vec::new();
    let mut search = KindSearch::new(EntryKind::StatusOrder);
    for (id, _) in search.update_fully(session).await? {
        let state: Option<v1::OrderState> = session.map_message(ORDER_NAMESPACE, &id.0).await?;
        let state = state.unwrap_or_default();
        let is_in_force = state.applied
            && state
                .order
                .is_some_and(|order| restricts(&order, system::now_ms()));
        let first = state.chunk_leaves.iter().find(|leaf| **leaf >= start_leaf);
        uses.extend(first.filter(|_| is_in_force).map(|leaf| (*leaf, *id)));
    }
    Ok(uses)
}

/// Whether the order restricts its codes at `now_ms` or later, as long as nothing else has changed them.
fn restricts(order: &v1::StatusOrder, now_ms: u64) -> bool {
    let has_lapsed = (1..=now_ms).contains(&order.lapses_at_ms);
    order.on_lapse() > CodeStatus::Green || (order.status() > CodeStatus::Green && !has_lapsed)
}
