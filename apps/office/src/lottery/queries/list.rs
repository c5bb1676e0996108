//! Lists the lotteries of a ledger, and finds the facts about one that depend on the others.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use bytes::Bytes;
use cairn_audit::lottery::state::{Proven, found_draws, name_in};
use cairn_client::authors::{self, AuthorNames};
use cairn_client::entries;
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::nodes::Channel;
use cairn_client::session::{Session, lottery_client};
use cairn_ledger::apps::lottery::UNCERTIFIED_NAMESPACE;
use cairn_ledger::apps::lottery::facts::LotteryFacts;
use cairn_ledger::apps::lottery::others::{self, OtherDraws, is_running};
use cairn_ledger::apps::lottery::record;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use tonic::Status;

/// Maximum number of lotteries that a node returns at once.
const PAGE: u32 = 100;

/// The proven states of all lotteries that nodes list, oldest first. There is no proof that the
/// list is complete, so the lists of two nodes are united.
pub async fn list(session: &Session) -> Result<Vec<Proven>, Failure> {
    // An empty list has no certificate of its own that would show its age.
    session.checkpoint().await?;
    select(session, |_| true).await
}

/// What people have to know about a lottery besides its result: voided attempts, who could have chosen
/// the result, and the organiser's other draws.
pub async fn facts(session: &Session, lottery: &Proven) -> Result<LotteryFacts, Failure> {
    let names = names(session, offices(lottery)?).await?;
    let listed = match others::key(&lottery.state) {
        Some(key) => {
            let (_, value) = session.map_receipt(UNCERTIFIED_NAMESPACE, key).await?;
            Some(OtherDraws::from_map(
                &lottery.id,
                &lottery.state,
                value.value.as_deref(),
            ))
        }
        None => None,
    };
    let found = unproven_others(session, lottery).await?;
    let others = found_draws(&lottery.id, listed, &found);
    let name_of = |key: &[u8]| name_in(&names, key);
    Ok(LotteryFacts::of(
        &session.chain,
        &lottery.state,
        &name_of,
        others,
    ))
}

/// The ids of notary, registrar, institute and organiser.
pub(crate) fn offices(lottery: &Proven) -> Result<[Bytes; 4], Failure> {
    Ok(record::offices(&lottery.state, lottery.rules()?))
}

/// The proven names of these authors.
pub(crate) async fn names(
    session: &Session,
    keys: impl IntoIterator<Item = Bytes>,
) -> Result<AuthorNames, Failure> {
    AuthorNames::of(&session.chain, &authors::receipts(session, keys).await?)
}

/// The organiser's other lotteries that the proofs of an earlier edition leave out, as far as a node lists them.
pub(crate) async fn unproven_others(
    session: &Session,
    lottery: &Proven,
) -> Result<Vec<Proven>, Failure> {
    let mut found = unproven_beside(session, lottery).await?;
    let mut earlier = exposed_before(session, lottery).await?;
    earlier.retain(|it| found.iter().all(|known| known.id != it.id));
    found.extend(earlier);
    Ok(found)
}

/// Those that were voided before this one, after their result could be computed.
pub async fn exposed_before(session: &Session, lottery: &Proven) -> Result<Vec<Proven>, Failure> {
    let state = &lottery.state;
    if !others::may_omit_exposed(state) || session.has_only_replicas().await {
        return Ok(Vec::new());
    }
    let organiser = authors::name(session, &state.organiser).await?;
    let is_omitted = |other: &v1::LotteryState, ms| others::omits_exposed(state, other, ms);
    by_time_of_void(session, &organiser, &lottery.id, is_omitted).await
}

/// Like [`of_organiser`], where `wanted` also gets the time of the last void. It must hold for any later time, too.
async fn by_time_of_void(
    session: &Session,
    organiser: &str,
    own: &Hash,
    wanted: impl Fn(&v1::LotteryState, u64) -> bool,
) -> Result<Vec<Proven>, Failure> {
    let mut found = Vec::new();
    for other in of_organiser(session, organiser, own, |it| wanted(it, u64::MAX)).await? {
        let voided_ms = match other.state.voids.last() {
            Some(void) => entries::fetch(session, void.leaf_index).await?.timestamp_ms,
            None => 0,
        };
        if wanted(&other.state, voided_ms) {
            found.push(other);
        }
    }
    Ok(found)
}

/// Those that ran beside this one and, if the map has no list for it, the uncertified draws.
async fn unproven_beside(session: &Session, lottery: &Proven) -> Result<Vec<Proven>, Failure> {
    let state = &lottery.state;
    let has_list = others::key(state).is_some();
    // The caveats say what the map's list omits.
    if !others::may_omit_beside(state) || has_list && session.has_only_replicas().await {
        return Ok(Vec::new());
    }
    let opened_ms = async |lottery: &v1::LotteryState| {
        let opening = entries::fetch(session, lottery.open_leaf_index).await;
        opening.map(|entry| entry.timestamp_ms)
    };
    let own = (state, opened_ms(state).await?);
    let is_wanted =
        |other: &v1::LotteryState, opened_ms| others::omits_beside(own, (other, opened_ms));
    let organiser = authors::name(session, &state.organiser).await?;
    let mut found = Vec::new();
    for other in of_organiser(session, &organiser, &lottery.id, |it| is_wanted(it, 0)).await? {
        if is_wanted(&other.state, opened_ms(&other.state).await?) {
            found.push(other);
        }
    }
    Ok(found)
}

/// The lotteries that a new one of this organiser would name.
pub(crate) async fn running(
    session: &Session,
    organiser: &str,
    own: &Hash,
) -> Result<Vec<Proven>, Failure> {
    let is_named = |it: &v1::LotteryState, ms| is_running(it) || others::is_exposed(it, ms);
    by_time_of_void(session, organiser, own, is_named).await
}

/// The `wanted` lotteries of the institution with this name, except `own`. They are compared by name, because
/// an institution can have several keys.
async fn of_organiser(
    session: &Session,
    organiser: &str,
    own: &Hash,
    wanted: impl Fn(&v1::LotteryState) -> bool,
) -> Result<Vec<Proven>, Failure> {
    let mut found = select(session, &wanted).await?;
    found.retain(|other| other.id != *own && wanted(&other.state));
    let keys: Vec<Bytes> = found.iter().map(|l| l.state.organiser.clone()).collect();
    let names = names(session, keys).await?;
    found.retain(|other| names.get(&other.state.organiser) == organiser);
    Ok(found)
}

/// The proven states of the lotteries that are `wanted` by what a node says about them.
async fn select(
    session: &Session,
    wanted: impl Fn(&v1::LotteryState) -> bool,
) -> Result<Vec<Proven>, Failure> {
    let lists = session.ask_several("listing the lotteries", |channel| listed(channel, &wanted));
    let mut lotteries = BTreeMap::new();
    for ids in lists.await? {
        for id in ids {
            if let Entry::Vacant(place) = lotteries.entry(id) {
                match Proven::read(session, &id).await {
                    // The rest of this list is invented, or newer than the map.
                    Err(failure) if failure.kind() == FailureKind::NotFound => break,
                    lottery => place.insert(lottery?),
                };
            }
        }
    }
    let mut lotteries: Vec<Proven> = lotteries.into_values().collect();
    lotteries.sort_by_key(|lottery| lottery.state.open_leaf_index);
    Ok(lotteries)
}

/// The ids of the `wanted` lotteries of one node. All pages are one call, so that they end with its timeout.
async fn listed(
    channel: Channel,
    wanted: &impl Fn(&v1::LotteryState) -> bool,
) -> Result<Vec<Hash>, Status> {
    let (mut client, mut ids, mut page_token) =
        (lottery_client(channel), Vec::new(), String::new());
    loop {
        let request = v1::ListLotteriesRequest {
            page_size: PAGE,
            page_token,
        };
        let page = client.list_lotteries(request).await?.into_inner();
        for listed in &page.lotteries {
            let id = Hash::from_slice(&listed.lottery_id);
            ids.extend(id.filter(|_| listed.lottery.as_ref().is_none_or(wanted)));
        }
        if page.next_page_token.is_empty() {
            return Ok(ids);
        }
        page_token = page.next_page_token;
    }
}
