//! Records objections, and lists them.
//!
//! Objections and rulings are as in the certified map, and the length of the list is compared with
//! the certified number. Of documents, only the hash is recorded.

use std::path::Path;

use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Cause;
use cairn_client::evidence::document_hash;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::{entries, wait};
use cairn_ledger::apps::lottery::OBJECTION_NAMESPACE;
use cairn_ledger::apps::lottery::objections::{Relevance, relevance};
use cairn_ledger::apps::lottery::places::response_deadline;
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};

use super::step::{Cited, Recorded, Step};
use crate::lottery::row_name::serials_in;

/// An objection in the certified map.
#[derive(Debug)]
pub struct Objection {
    /// Its id, which is the id of its entry.
    pub id: Hash,
    /// What it is about, and the ruling.
    pub state: v1::ObjectionState,
}

/// An objection that was recorded.
#[derive(Debug)]
pub struct Objected {
    /// The entry, the lottery afterwards, and the document.
    pub cited: Cited,
    /// The objection.
    pub objection: Objection,
    /// Until when those concerned can respond: no prize is struck before.
    pub respond_until_ms: u64,
}

/// All objections of a lottery.
#[derive(Debug)]
pub struct Listed {
    /// The lottery.
    pub lottery: Proven,
    /// The objections, oldest first.
    pub objections: Vec<Objection>,
}

/// Records an objection against these rows, or against the whole attempt if there are none.
pub async fn object(
    session: &Session,
    lottery_id: &Hash,
    notary: &dyn Signer,
    rows: &[RowName],
    document: &Path,
) -> Result<Objected, Failure> {
    let lottery = Proven::read(session, lottery_id).await?;
    let mut serials = serials_in(&lottery, rows)?;
    serials.sort_unstable();
    serials.dedup();
    let document_hash = document_hash(document)?;
    let step = Step {
        lottery: &lottery,
        stage: None,
        kind: EntryKind::Objection,
        body: canonical::encode(&v1::Objection {
            lottery_id: lottery_id.to_bytes(),
            attempt: lottery.state.attempt,
            serials,
            document_hash: document_hash.to_bytes(),
        }),
    };
    let status = step.submit_citing(session, notary, &document_hash).await?;
    let id = Hash::from_slice(&status.entry_id).unwrap_or_default();
    let state = wait_for(session, &id, "the objection", |_| true).await?;
    let lottery = Proven::read(session, lottery_id).await?;
    Ok(Objected {
        respond_until_ms: response_deadline(&lottery.state, state.since_ms),
        objection: Objection { id, state },
        cited: Cited {
            recorded: Recorded { lottery, status },
            document_hash,
        },
    })
}

/// Lists all objections of a lottery.
pub async fn list(session: &Session, lottery_id: &Hash) -> Result<Listed, Failure> {
    let lottery = Proven::read(session, lottery_id).await?;
    let mut search = entries::KindSearch::about(EntryKind::Objection, lottery_id);
    let mut found = Vec::new();
    for &(id, _) in search.update(session).await? {
        let state = read(session, &id).await?;
        found.extend(state.map(|state| Objection { id, state }));
    }
    let (attempt, certified) = (lottery.state.attempt, lottery.state.objections as usize);
    let counts = |one: &&Objection| relevance(&lottery.state, &one.state) == Relevance::Counts;
    let listed = found.iter().filter(counts).count();
    if listed < certified {
        let node = session.node();
        let lists = Failure::invalid_proof(format!(
            "{node} lists {listed} objections in attempt {attempt}, but {certified} are certified"
        ));
        return Err(lists.because(Cause::WrongAnswer));
    }
    Ok(Listed {
        lottery,
        objections: found,
    })
}

/// Reads an objection from the certified map.
pub(super) async fn read(
    session: &Session,
    id: &Hash,
) -> Result<Option<v1::ObjectionState>, Failure> {
    session
        .map_message(OBJECTION_NAMESPACE, id.as_bytes())
        .await
}

/// Reads an objection until `holds` returns true. `what` was recorded, and has this effect.
pub(super) async fn wait_for(
    session: &Session,
    id: &Hash,
    what: &str,
    holds: impl Fn(&v1::ObjectionState) -> bool,
) -> Result<v1::ObjectionState, Failure> {
    let read = || async { Ok::<_, Failure>(read(session, id).await?.filter(|state| holds(state))) };
    wait::certified(session, what, read).await
}
