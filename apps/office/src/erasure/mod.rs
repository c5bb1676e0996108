//! Prepares the erasure of the bodies of one kind, and describes what the erasure covers. `versions` does that for
//! single versions in a register, and `listed` describes entries that an erasure lists by their ids.

mod listed;
mod versions;

use cairn_audit::scan::last_block_before;
use cairn_audit::search::{Filter, Outcomes, Search};
use cairn_client::erasure::{erased_earlier, in_use};
use cairn_client::failure::Failure;
use cairn_client::form::kind_word;
use cairn_client::language::Bilingual;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::text::{count, many, timestamp};
use cairn_client::{drafts, system};
use cairn_ledger::apps::health_codes::code::erasures;
use cairn_ledger::edition::ERASURE_OF_KINDS;
use cairn_proto::v1::{self, EntryKind};

pub use self::versions::{of_positions, of_versions};

/// The bodies are counted if that reads at most so many blocks and entries, which takes seconds.
const MAX_COUNTED: u64 = 20_000;

/// The erasure of all restricted bodies of `kind` that were recorded before `before_ms`.
pub async fn before(
    session: &Session,
    kind: EntryKind,
    before_ms: u64,
    legal_basis: String,
) -> Result<v1::BodyErasure, Failure> {
    let newest = session.checkpoint().await?;
    let (edition, needed) = (newest.header().rules_version, ERASURE_OF_KINDS);
    if !needed.is_in(edition) {
        return Err(Failure::failed(format!(
            "the ledger uses edition {edition} of the rules, and erasing a kind needs edition {}. Until the members \
             have upgraded, list entries by their ids in a form of the kind body-erasure",
            needed.first_edition()
        )).with_remedy(Remedy::UpgradeEdition));
    }
    let time = timestamp(before_ms);
    // A mistyped year would erase everything.
    let now_ms = system::now_ms().max(newest.header().timestamp_ms + 1);
    if before_ms > now_ms {
        return Err(Failure::usage(format!(
            "{time} has not come yet; to erase all bodies up to now, specify {}",
            timestamp(now_ms)
        )));
    }
    let last = last_block_before(session, newest, before_ms).await?;
    let Some(last) = last.filter(|last| last.height > 0) else {
        let message = format!("nothing was recorded before {time}, so there is nothing to erase");
        return Err(Failure::failed(message));
    };
    Ok(v1::BodyErasure {
        legal_basis,
        kind: kind.into(),
        through_height: last.height,
        before_ms,
        ..Default::default()
    })
}

/// The body of a draft that erases something.
pub fn of_draft(entry: &v1::SignedEntry) -> Option<v1::BodyErasure> {
    drafts::body_of(entry, EntryKind::BodyErasure).ok()
}

/// What the erasure covers by its own words, which the rules enforce.
pub fn stated(erasure: &v1::BodyErasure) -> Vec<Bilingual> {
    if erasure.kind == 0 {
        let values = (!erasure.values.is_empty()).then(|| versions::stated(erasure));
        return listed::stated(erasure).into_iter().chain(values).collect();
    }
    let (kind, last) = (kind_word(erasure.kind()), count(erasure.through_height));
    let all = Bilingual::new(
        format!(
            "这种记录的受限内容，截至区块 {last} 的全部从所有节点上永久删去，被拒绝的记录也不例外。\
             在所填时间或此后记入的不受影响。证明仍然有效。"
        ),
        format!(
            "Every node deletes the restricted bodies of the kind {kind} up to block {last} for good, also those of \
             rejected entries. Nothing is erased that was recorded at {} or later. Proofs stay valid.",
            timestamp(erasure.before_ms)
        ),
    );
    let awaited = erasures::can_be_awaited(erasure.kind()).then(|| {
        Bilingual::new(
            "尚未生效的赋码决定的名单不会清除，要等到它生效后的下一次清除。",
            "The lists of an order that has not taken effect stay, until it has and another erasure follows.",
        )
    });
    let in_force = (erasure.kind() == EntryKind::NamedValue).then(|| {
        Bilingual::new(
            "这包括所有单位不公开的登记内容及其名称，登记事务中的和仍是最新版本的也不例外。",
            "This covers the restricted values of all authors, with their names, also in transactions, and even if a value is the latest version.",
        )
    });
    [all].into_iter().chain(awaited).chain(in_force).collect()
}

/// Like [`stated`], with what nodes prove: what is erased already, and how many bodies this adds.
pub async fn covered(
    session: &Session,
    erasure: &v1::BodyErasure,
) -> Result<Vec<Bilingual>, Failure> {
    let mut told = stated(erasure);
    if erasure.kind == 0 {
        told.extend(listed::covered(session, erasure).await?);
        told.extend(versions::covered(session, erasure).await?);
        return Ok(told);
    }
    let earlier = erased_earlier(session, erasure).await?;
    if earlier.through_height > 0 {
        let reached = count(earlier.through_height);
        told.push(Bilingual::new(
            format!("截至区块 {reached} 的已经清除。"),
            format!("Those up to block {reached} are erased already."),
        ));
    }
    if earlier.through_height >= erasure.through_height {
        return Ok(told);
    }
    let newest = session.checkpoint().await?;
    let last = last_block_before(session, newest, erasure.before_ms).await?;
    let mut at_stake = None;
    told.push(match last.filter(|it| it.height >= erasure.through_height) {
        Some(last) => {
            at_stake = in_use(session, erasure).await?;
            added(session, erasure, &earlier, &last).await?
        }
        None => Bilingual::new(
            "这个区块还不存在，或者不早于所填的时间。账本现在会拒绝这次清除。",
            "That block does not exist yet, or is not older than that time, so the rules would reject this now.",
        ),
    });
    told.extend(at_stake.map(|Bilingual { zh, en }| {
        Bilingual::new(format!("注意：{zh}"), format!("Warning: {en}"))
    }));
    Ok(told)
}

/// How many bodies the blocks after the `earlier` erasure have. `last` is the last block before the erasure's time.
async fn added(
    session: &Session,
    erasure: &v1::BodyErasure,
    earlier: &v1::ErasedKind,
    last: &v1::Header,
) -> Result<Bilingual, Failure> {
    let heights = earlier.through_height + 1..=erasure.through_height;
    let [from, to] = [*heights.start(), *heights.end()].map(count);
    let entries = last.tree_size.saturating_sub(earlier.tree_size);
    if entries + (last.height - earlier.through_height) > MAX_COUNTED {
        let (entries, kind) = (count(entries), kind_word(erasure.kind()));
        return Ok(Bilingual::new(
            format!(
                "区块 {from} 至 {to} 中各种记录最多共 {entries} 条（不计被拒绝的），数量太多，没有逐条清点。"
            ),
            format!(
                "Blocks {from} to {to} have up to {entries} accepted entries of all kinds, too many to count \
                 the bodies here. Search for the entries of the kind {kind} up to {}, including rejected ones.",
                timestamp(erasure.before_ms)
            ),
        ));
    }
    let filter = Filter {
        from_leaf: earlier.tree_size,
        to_ms: Some(erasure.before_ms),
        kinds: vec![erasure.kind()],
        outcomes: Outcomes::All,
        ..Filter::default()
    };
    let mut search = Search::new(session, &filter, &()).await?;
    let mut restricted = 0;
    let mut public = 0;
    let mut has_transactions = false;
    while let Some(found) = search.next().await? {
        if !heights.contains(&found.height) {
            continue;
        }
        if found.envelope.kind() == EntryKind::Transaction {
            has_transactions = true;
            for write in found.writes() {
                restricted += u64::from(!write.is_public);
                public += u64::from(write.is_public);
            }
        } else {
            restricted += u64::from(erasures::has_restricted_body(&found.envelope));
            public += u64::from(found.envelope.visibility() == v1::Visibility::Public);
        }
    }
    if has_transactions {
        return Ok(Bilingual::new(
            format!(
                "区块 {from} 至 {to} 中，连同登记事务中的在内，有 {} 项登记内容不公开；另有 {} 项是公开的，不会清除。",
                count(restricted),
                count(public)
            ),
            format!(
                "Blocks {from} to {to} have {}, including those in transactions, and {}, which no erasure covers.",
                many(restricted, "restricted value"),
                many(public, "public value")
            ),
        ));
    }
    Ok(Bilingual::new(
        format!(
            "区块 {from} 至 {to} 中，这种记录有 {} 条的内容受限；另有 {} 条的内容是公开的，不会清除。",
            count(restricted),
            count(public)
        ),
        format!(
            "Blocks {from} to {to} have {} of this kind with a restricted body, and {} with a public one, \
             which is never erased.",
            many(restricted, "entry"),
            count(public)
        ),
    ))
}
