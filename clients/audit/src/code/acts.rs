//! Fetches an authority's acts in a period, in parts. Each part is proven to be complete.

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::proofs::check_size_of_list;
use cairn_client::remedy::Remedy;
use cairn_client::session::{Session, code_client, rejected};
use cairn_client::text::{ledger_time, timestamp};
use cairn_client::{age, system};
use cairn_ledger::apps::health_codes::code::ACTS_OF_NAMESPACE;
use cairn_ledger::apps::health_codes::code::acts::{self, WindowError};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers;
use cairn_ledger::verify;
use cairn_proto::v1;
use prost::Message as _;

/// An authority and a period, in milliseconds since 1970.
#[derive(Debug, Clone, Copy)]
pub struct Query {
    /// The authority's id.
    pub authority: Hash,
    /// Start of the period.
    pub from_ms: u64,
    /// End of the period, which is not part of it. None: the newest checkpoint.
    pub to_ms: Option<u64>,
}

/// All acts of a period, and the checkpoint that proves them.
#[derive(Debug)]
pub struct Acts {
    /// The acts, oldest first.
    pub acts: Vec<v1::AuthorityAct>,
    /// End of the covered period (excluded), in milliseconds since 1970. It is earlier than the one
    /// that was asked for if the newest block is.
    pub to_ms: u64,
    /// Height of the newest checkpoint that was used.
    pub height: u64,
    /// Time of that checkpoint.
    pub as_of_ms: u64,
}

/// The acts of a period, with their proof.
#[derive(Debug)]
pub struct Proven {
    /// The acts.
    pub acts: Acts,
    /// The checkpoint that proves the end of the list.
    pub checkpoint: CertifiedCheckpoint,
    /// The proof of the authority's log under that checkpoint.
    log: v1::MapReceipt,
    /// The acts, with the one before and the one after the period.
    range: v1::ActRange,
}

impl Proven {
    /// The file that proves the list offline.
    pub fn file(&self, chain: &Chain) -> Result<v1::ProofFile, Failure> {
        let log = verify::map_receipt(chain, &self.log).map_err(rejected)?;
        verify::acts(&log, &self.range).map_err(rejected)?;
        let file = verify::acts_file(chain, self.log.clone(), self.range.clone());
        check_size_of_list(file.encoded_len())?;
        Ok(file)
    }

    /// Joins this part with the next one, which repeats its last acts.
    ///
    /// The hashes before a range do not depend on the size of the log, so the parts may have different checkpoints.
    fn followed_by(mut self, mut next: Proven) -> Proven {
        self.acts.acts.append(&mut next.acts.acts);
        next.acts.acts = self.acts.acts;
        if let Some(kept) = next.range.first_index.checked_sub(self.range.first_index) {
            self.range
                .acts
                .truncate(usize::try_from(kept).unwrap_or(usize::MAX));
            self.range.acts.append(&mut next.range.acts);
            next.range = v1::ActRange {
                after: next.range.after,
                ..self.range
            };
        }
        next
    }
}

/// Fetches all acts of the period, up to the newest block. Fails if the period is empty, or the id is no
/// authority's: an empty list would then be taken for the answer.
pub async fn all(session: &Session, asked: &Query) -> Result<Acts, Failure> {
    Ok(proven(session, asked).await?.acts)
}

/// Like [`all`], with the proof.
pub async fn proven(session: &Session, asked: &Query) -> Result<Proven, Failure> {
    check_period(asked)?;
    let part_from = |from_ms| session.with_each_node(move || part(session, asked, from_ms));
    let (mut found, mut is_last) = part_from(asked.from_ms).await?;
    while !is_last {
        let next;
        (next, is_last) = part_from(found.acts.to_ms).await?;
        found = found.followed_by(next);
    }
    if found.acts.acts.is_empty() {
        check_authority(session, &asked.authority).await?;
    }
    Ok(found)
}

fn check_period(asked: &Query) -> Result<(), Failure> {
    match asked.to_ms.filter(|to_ms| *to_ms <= asked.from_ms) {
        None => Ok(()),
        Some(to_ms) => Err(Failure::usage(format!(
            "the period from {} to {} is empty, because the end of a period is exclusive",
            timestamp(asked.from_ms),
            timestamp(to_ms)
        ))),
    }
}

/// Checks that the id is an authority's. One whose key was revoked still is.
async fn check_authority(session: &Session, id: &Hash) -> Result<(), Failure> {
    let author = session.map_message::<v1::Author>(signers::NAMESPACE, id.as_bytes());
    let author = author.await?;
    let (english, chinese) = match author {
        Some(author) if author.role() == v1::Role::Authority => return Ok(()),
        Some(v1::Author { name, .. }) => (
            format!(
                "{id} is {name}, which is not an authority that issues health codes, and so has no list of acts"
            ),
            format!("{name}不是发码部门，没有发码和赋码的记录。"),
        ),
        None => {
            let key = session.map_message::<v1::AuthorKey>(signers::KEY_NAMESPACE, id.as_bytes());
            let english = match key.await? {
                Some(key) => format!(
                    "{id} is a later key of the author {}; specify the author by that id",
                    hex::encode(key.author)
                ),
                None => {
                    format!(
                        "{id} is not the id of an author; check the id, or pass the authority's name"
                    )
                }
            };
            (english, format!("{id} 不是任何发码部门的 ID，请核对。"))
        }
    };
    Err(Failure::not_found(english)
        .in_chinese(chinese)
        .with_remedy(Remedy::ListEntries))
}

/// Fetches the part that begins at `from_ms`, and says whether it is the last.
async fn part(session: &Session, asked: &Query, from_ms: u64) -> Result<(Proven, bool), Failure> {
    let request = v1::ListOrdersRequest {
        authority: asked.authority.to_bytes(),
        from_ms,
        to_ms: asked.to_ms.unwrap_or(0),
    };
    let min = session.min_tree_size().await?;
    let answer = session.retry("requesting an authority's acts", async |channel| {
        let response = code_client(channel).list_orders(request.clone()).await?;
        let receipt = response.get_ref().log.as_ref();
        min.check(receipt.and_then(|receipt| receipt.checkpoint.as_ref()))?;
        Ok(response)
    });
    let answer = answer.await?.into_inner();
    let mut receipt = answer.log.unwrap_or_default();
    session
        .complete(&mut receipt.epoch_changes, receipt.checkpoint.as_ref())
        .await?;
    let value = verify::map_receipt(&session.chain, &receipt).map_err(rejected)?;
    if value.namespace != ACTS_OF_NAMESPACE || value.key != asked.authority.0[..] {
        let node = session.node();
        let message = format!("{node} proved the acts of another authority");
        return Err(Failure::invalid_proof(message));
    }
    session.check_not_outdated(&value.checkpoint)?;
    let log = match value.value {
        Some(bytes) => canonical::decode(&bytes)
            .map_err(|error| Failure::invalid_proof(format!("an authority's log: {error}")))?,
        None => acts::nothing(),
    };
    let header = value.checkpoint.header();
    let (height, as_of_ms) = (header.height, header.timestamp_ms);
    // The checkpoint covers everything up to and including its own block.
    let whole_ms = header.timestamp_ms.saturating_add(1);
    let end_ms = asked.to_ms.unwrap_or(whole_ms);
    // A quiet ledger makes no blocks, but its members renew the certificate of the newest one.
    let latest_ms = value.checkpoint.latest_as_of_ms();
    if end_ms > whole_ms.max(latest_ms) && age::is_old(latest_ms, system::now_ms()) {
        return Err(Failure::not_found(format!(
            "the newest certified block of {} is of {}: that node cannot prove yet what happened until {}; specify \
             an earlier end, or query another node",
            session.node(),
            ledger_time(header.timestamp_ms),
            timestamp(end_ms)
        )));
    }
    let end_ms = end_ms.min(whole_ms);
    let range = answer.range.unwrap_or_default();
    let to_ms = acts::shown_until(&log, end_ms, &range);
    if to_ms <= from_ms && from_ms < end_ms {
        let message = format!("{} sends only the first acts of one block", session.node());
        return Err(Failure::failed(message).because(Cause::WrongAnswer));
    }
    let whole = acts::verify_window(&log, as_of_ms, from_ms, to_ms, &range);
    let whole = whole.map_err(|error: WindowError| Failure::invalid_proof(error.to_string()))?;
    let acts = Acts {
        acts: whole.to_vec(),
        to_ms,
        height,
        as_of_ms,
    };
    let proven = Proven {
        acts,
        checkpoint: value.checkpoint,
        log: receipt,
        range,
    };
    Ok((proven, to_ms >= end_ms))
}
