//! Fetches and verifies the states of many health codes, and of orders.

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::nodes::Backoff;
use cairn_client::session::{Session, code_client};
use cairn_ledger::apps::health_codes::code::{NAMESPACE, ORDER_NAMESPACE};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::map;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

/// Maximum number of codes that a node accepts in one call.
const PAGE: usize = 1_000;
/// Number of parallel calls. A node creates proofs on several cores, while this side verifies
/// earlier ones.
pub const PARALLEL_CALLS: usize = 4;

/// The proven states of `codes`, in their order, as of block `height` or a later one. None for a code
/// that was not issued. Waits for a node that is behind, and asks no replica.
pub async fn proven(
    session: &Session,
    codes: &[[u8; 32]],
    height: u64,
) -> Result<Vec<Option<v1::CodeState>>, Failure> {
    // In the order of the map, so that the codes of a call share what the node has to read.
    let mut order = Vec::from_iter(0..codes.len());
    order.sort_by_cached_key(|at| map::map_key(NAMESPACE, &codes[*at]));
    let sorted: Vec<[u8; 32]> = order.iter().map(|at| codes[*at]).collect();
    let pages: Vec<&[[u8; 32]]> = sorted.chunks(PAGE).collect();
    let mut shares = pages.chunks(pages.len().div_ceil(PARALLEL_CALLS).max(1));
    let mut next_share = || fetch_pages(session, shares.next().unwrap_or_default(), height);
    let shares: [_; PARALLEL_CALLS] =
        tokio::try_join!(next_share(), next_share(), next_share(), next_share())?.into();
    let mut states = vec![None; codes.len()];
    for (at, state) in order.into_iter().zip(shares.into_iter().flatten()) {
        states[at] = state;
    }
    Ok(states)
}

async fn fetch_pages(
    session: &Session,
    pages: &[&[[u8; 32]]],
    height: u64,
) -> Result<Vec<Option<v1::CodeState>>, Failure> {
    let mut states = Vec::new();
    for page in pages {
        states.extend(since(session, page, height).await?);
    }
    Ok(states)
}

async fn since(
    session: &Session,
    codes: &[[u8; 32]],
    height: u64,
) -> Result<Vec<Option<v1::CodeState>>, Failure> {
    let mut backoff = Backoff::new(session.timeout());
    loop {
        let (found, states) = session
            .with_each_node(|| proven_page(session, codes))
            .await?;
        if found >= height {
            return Ok(states);
        }
        if !backoff.pause().await {
            return Err(Failure::unknown(format!(
                "{} proves the codes only as of block {found}, and the result is in block {height}: the entry is \
                 recorded, but its effect is unknown here; query the codes again later, or query another node",
                session.node()
            )));
        }
    }
}

/// The proven state of an order. None if it was never accepted.
pub async fn order(
    session: &Session,
    id: &Hash,
) -> Result<(Option<v1::OrderState>, CertifiedCheckpoint), Failure> {
    session.proven_message(ORDER_NAMESPACE, id.as_bytes()).await
}

/// The states of some codes, and the height of the block as of which they are proven.
async fn proven_page(
    session: &Session,
    codes: &[[u8; 32]],
) -> Result<(u64, Vec<Option<v1::CodeState>>), Failure> {
    let request = v1::BatchGetStatusRequest {
        codes: codes
            .iter()
            .map(|code| Bytes::copy_from_slice(code))
            .collect(),
    };
    let min = session.min_tree_size().await?;
    let answer = session.retry_at_member("requesting codes", |channel| {
        let request = request.clone();
        async move {
            let response = code_client(channel).batch_get_status(request).await?;
            min.check(response.get_ref().checkpoint.as_ref())?;
            Ok(response)
        }
    });
    let answer = answer.await?.into_inner();
    let checkpoint = session
        .certify(&answer.checkpoint.unwrap_or_default())
        .await?;
    session.check_not_outdated(&checkpoint)?;
    if answer.proofs.len() != codes.len() {
        let (node, asked, found) = (session.node(), codes.len(), answer.proofs.len());
        let message = format!("{node} returned {found} proofs for {asked} codes");
        return Err(Failure::invalid_proof(message));
    }
    let pairs = codes.iter().zip(&answer.proofs);
    let states = pairs.map(|(code, proof)| {
        let value = map::verify(checkpoint.map_root(), &map::map_key(NAMESPACE, code), proof)
            .map_err(|error| rejected(code, &error))?;
        value.map(|value| decode(code, &value)).transpose()
    });
    Ok((
        checkpoint.header().height,
        states.collect::<Result<_, _>>()?,
    ))
}

/// The failure for a code that is proven to be absent.
pub fn never_issued(code: &Hash, checkpoint: &CertifiedCheckpoint) -> Failure {
    let height = checkpoint.header().height;
    Failure::not_found(format!(
        "code {code} was not issued; the certified map of block {height} proves it"
    ))
}

/// Decodes a code's state from a proven value.
pub(crate) fn decode(code: &[u8], value: &[u8]) -> Result<v1::CodeState, Failure> {
    canonical::decode(value).map_err(|error| rejected(code, &error))
}

fn rejected(code: &[u8], error: &dyn std::fmt::Display) -> Failure {
    Failure::invalid_proof(format!("code {}: {error}", hex::encode(code)))
}
