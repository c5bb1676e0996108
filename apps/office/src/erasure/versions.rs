//! Prepares the erasure of single versions in a register, and says which versions an erasure lists.

use std::collections::BTreeSet;

use cairn_audit::missing::Missing;
use cairn_audit::search::{Filter, Outcomes, Search};
use cairn_audit::values::{Recorded, Values};
use cairn_client::author_search::AuthorKey;
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::ids::EntryKey;
use cairn_client::kv::{self, ReadOptions};
use cairn_client::language::Bilingual;
use cairn_client::progress::Progress;
use cairn_client::session::{Session, rejected};
use cairn_client::text::{count, many};
use cairn_client::{authors, entries};
use cairn_ledger::apps::kv::{name_hash, value_id};
use cairn_ledger::data::records::erased::ValueId;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1::{self, EntryKind};

/// A review describes so many values one by one.
const MAX_DESCRIBED: usize = 20;

/// The erasure of these versions of an author's name, and of their copies in rejected entries. A retry leaves such a
/// copy. The progress counts blocks.
pub async fn of_versions(
    session: &Session,
    author: &Hash,
    name: &str,
    numbers: &[u64],
    legal_basis: String,
    progress: &dyn Progress,
) -> Result<v1::BodyErasure, Failure> {
    let mut options = ReadOptions::default();
    options.with_history = true;
    options.allow_revoked = true;
    let history = kv::read(session, author, name, options)
        .await?
        .name
        .versions;
    let numbered = |number: u64| {
        history
            .iter()
            .find(|version| version.state.version == number)
    };
    let refusal =
        |number: u64, why: &str| Failure::failed(format!("version {number} of this name {why}"));
    let mut targets = Targets::default();
    let mut erased = None;
    for &number in numbers {
        let version = numbered(number).ok_or_else(|| {
            let versions = many(history.len() as u64, "version");
            refusal(
                number,
                &format!("does not exist: in this spelling, the name has {versions}"),
            )
        })?;
        if version.is_public {
            return Err(refusal(number, "is public, so it can never be erased"));
        }
        if let Some(leaf) = version.content.erased_by() {
            erased = Some(refusal(
                number,
                &format!("is erased already, by leaf {leaf}"),
            ));
            continue;
        }
        let entry_id = Hash::from_slice(&version.state.entry_id).unwrap_or_default();
        targets.add(entry_id, value_id(&version.state).map(|id| id.position));
    }
    // A put tries a version only after it has read the version before.
    let before = numbers.iter().min().and_then(|first| numbered(first - 1));
    let filter = Filter {
        from_leaf: before.map_or(0, |version| version.state.leaf_index),
        authors: vec![AuthorKey::Id(*author)],
        kinds: vec![EntryKind::NamedValue],
        subject: Some(name_hash(&author.0, name)),
        outcomes: Outcomes::Rejected,
        ..Filter::default()
    };
    targets
        .add_rejected(session, &filter, numbers, progress)
        .await?;
    if let Some(refusal) =
        erased.filter(|_| targets.entry_ids.is_empty() && targets.values.is_empty())
    {
        return Err(refusal);
    }
    Ok(v1::BodyErasure {
        entry_ids: targets.entry_ids.iter().flat_map(|id| id.0).collect(),
        values: targets
            .values
            .into_iter()
            .flat_map(ValueId::to_bytes)
            .collect(),
        legal_basis,
        ..Default::default()
    })
}

/// What an erasure lists.
#[derive(Default)]
struct Targets {
    entry_ids: BTreeSet<Hash>,
    values: BTreeSet<ValueId>,
}

impl Targets {
    /// Adds the value at `position` of a transaction, or else the body of the entry.
    fn add(&mut self, entry_id: Hash, position: Option<u16>) {
        match position {
            Some(position) => self.values.insert(ValueId { entry_id, position }),
            None => self.entry_ids.insert(entry_id),
        };
    }

    /// Adds the restricted values that rejected entries have for these versions of the filter's name. No index has
    /// rejected entries, so this reads the blocks.
    async fn add_rejected(
        &mut self,
        session: &Session,
        filter: &Filter,
        numbers: &[u64],
        progress: &dyn Progress,
    ) -> Result<(), Failure> {
        let mut search = Search::new(session, filter, progress).await?;
        while let Some(found) = search.next().await? {
            for write in found.writes() {
                // A restricted `NAMED_VALUE` hides its version. No rejected value ever held, so erasing it is safe.
                let is_copy = !write.is_public
                    && Some(write.name_hash) == filter.subject
                    && write
                        .version
                        .is_none_or(|version| numbers.contains(&version));
                if is_copy
                    && Missing::of_found(session, &found, write.position)
                        .await?
                        .erased_by()
                        .is_none()
                {
                    self.add(found.id, write.position);
                }
            }
        }
        Ok(())
    }
}

/// The erasure of the values at these positions of a transaction. A rejected transaction has made no versions, so
/// this is how its values are erased.
pub fn of_positions(entry_id: Hash, positions: &[u16], legal_basis: String) -> v1::BodyErasure {
    let positions = BTreeSet::from_iter(positions.iter().copied());
    let bytes = |position| ValueId { entry_id, position }.to_bytes();
    v1::BodyErasure {
        values: positions.into_iter().flat_map(bytes).collect(),
        legal_basis,
        ..Default::default()
    }
}

/// What an erasure of values covers by its own words.
pub(super) fn stated(erasure: &v1::BodyErasure) -> Bilingual {
    let values = ValueId::listed_in(erasure).count() as u64;
    Bilingual::new(
        format!(
            "登记事务中的 {} 项内容及其名称从所有节点上永久删去。同一事务的其他内容不受影响。证明仍然有效。",
            count(values)
        ),
        format!(
            "Every node deletes {} of transactions for good, each with its name. The other writes of those \
             transactions stay. Proofs stay valid.",
            many(values, "value")
        ),
    )
}

/// Describes the first values that the erasure lists. Their names and contents are restricted, so they are omitted.
pub(super) async fn covered(
    session: &Session,
    erasure: &v1::BodyErasure,
) -> Result<Vec<Bilingual>, Failure> {
    let ids = Vec::from_iter(ValueId::listed_in(erasure));
    let mut told = Vec::new();
    for id in ids.iter().take(MAX_DESCRIBED) {
        let ValueId { entry_id, position } = id;
        let Bilingual { zh, en } = describe(session, *id).await?;
        told.push(Bilingual::new(
            format!("记录 {entry_id} 的位置 {position}：{zh}。"),
            format!("Position {position} of entry {entry_id}: {en}."),
        ));
    }
    if ids.len() > MAX_DESCRIBED {
        let more = count((ids.len() - MAX_DESCRIBED) as u64);
        told.push(Bilingual::new(
            format!("另有 {more} 项，没有逐一说明。"),
            format!("Further values that are not described here: {more}."),
        ));
    }
    Ok(told)
}

async fn describe(session: &Session, id: ValueId) -> Result<Bilingual, Failure> {
    let (receipt, verified) = match session.receipt(EntryKey::Id(id.entry_id)).await {
        Err(failure) if failure.kind() == FailureKind::NotFound => {
            return Ok(Bilingual::new(
                "据节点所说，账本没有接受这条记录，所以这个内容从未生效",
                "the nodes say that the ledger has not accepted this entry, so the value never held",
            ));
        }
        result => result?,
    };
    let fetched = entries::fetch(session, verified.leaf_index).await?;
    let entry = v1::SignedEntry {
        envelope: receipt.envelope.clone(),
        body: fetched.entry.unwrap_or_default().body,
        ..Default::default()
    };
    if !entry.body.is_empty() {
        verify::receipt(&session.chain, &receipt, Some(&entry.body)).map_err(rejected)?;
    }
    let mut values = Values::new(session);
    let recorded = Recorded::at_leaf(&verified.envelope, &entry, verified.leaf_index);
    let writes = values
        .of_one(&recorded)
        .await?
        .map(|now| now.writes)
        .unwrap_or_default();
    let Some(now) = writes
        .into_iter()
        .find(|now| now.write.position == Some(id.position))
    else {
        return Ok(Bilingual::new(
            "没有这个写入项，账本会拒绝这次清除",
            "there is no such write, so the rules would reject this erasure",
        ));
    };
    let author_id = values.author_id(&verified.envelope.author).await?;
    let author = authors::name(session, &author_id).await?;
    let version = now.write.version.unwrap_or_default();
    let name_hash = now.write.name_hash;
    let Bilingual { zh, en } = now.remark();
    Ok(Bilingual::new(
        format!("{author}登记的第 {version} 版，名称的指纹是 {name_hash}；{zh}"),
        format!("version {version} of the name with the hash {name_hash}, by {author}; {en}"),
    ))
}
