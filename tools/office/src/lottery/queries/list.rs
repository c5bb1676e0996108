//! Lists the lotteries of a ledger, and finds the facts about one that depend on the others.

use bytes::Bytes;
use cairn_client::authors::{self, Names};
use cairn_client::failure::Failure;
use cairn_client::session::{Session, lottery_client};
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::UNCERTIFIED_NAMESPACE;
use cairn_ledger::lottery::facts::LotteryFacts;
use cairn_ledger::lottery::others::{self, OtherDraws, is_uncertified_draw};
use cairn_proto::v1;

use crate::lottery::state::{Proven, found_draws, name_in};

/// Maximum number of lotteries that a node returns at once.
const PAGE: u32 = 100;

/// The proven states of all lotteries that a node lists, oldest first. There is no proof that the
/// list is complete.
pub async fn list(session: &Session) -> Result<Vec<Proven>, Failure> {
    select(session, |_| true).await
}

/// What people have to know about a lottery besides its result: voided attempts, who could have chosen
/// the result, and the organiser's other draws.
pub async fn facts(session: &Session, lottery: &Proven) -> Result<LotteryFacts, Failure> {
    let names = names(session, offices(lottery)?).await?;
    let others = match others::key(&lottery.state) {
        Some(key) => {
            let (_, value) = session.map_receipt(UNCERTIFIED_NAMESPACE, key).await?;
            OtherDraws::from_map(&lottery.id, &lottery.state, value.value.as_deref())
        }
        None => {
            let organiser = names.get(&lottery.state.organiser);
            found_draws(
                &lottery.id,
                &uncertified(session, organiser, &lottery.id).await?,
            )
        }
    };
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
    let (rules, organiser) = (lottery.rules()?, &lottery.state.organiser);
    Ok([&rules.notary, &rules.registrar, &rules.institute, organiser].map(Bytes::clone))
}

/// The proven names of these authors.
pub(crate) async fn names(
    session: &Session,
    keys: impl IntoIterator<Item = Bytes>,
) -> Result<Names, Failure> {
    Names::of(&session.chain, &authors::receipts(session, keys).await?)
}

/// The real lotteries of the institution with this name that were drawn and are not certified, except
/// `own`. They are compared by name, because an institution can have several keys.
pub(crate) async fn uncertified(
    session: &Session,
    organiser: &str,
    own: &Hash,
) -> Result<Vec<Proven>, Failure> {
    let mut found = select(session, is_uncertified_draw).await?;
    found.retain(|other| other.id != *own && is_uncertified_draw(&other.state));
    let keys: Vec<Bytes> = found.iter().map(|l| l.state.organiser.clone()).collect();
    let names = names(session, keys).await?;
    found.retain(|other| names.get(&other.state.organiser) == organiser);
    Ok(found)
}

/// The proven states of the lotteries that are `wanted` by what the node says about them.
async fn select(
    session: &Session,
    wanted: fn(&v1::LotteryState) -> bool,
) -> Result<Vec<Proven>, Failure> {
    let mut lotteries = Vec::new();
    let mut page_token = String::new();
    loop {
        let request = v1::ListLotteriesRequest {
            page_size: PAGE,
            page_token,
        };
        let page = session.retry("listing the lotteries", async |channel| {
            let mut client = lottery_client(channel);
            client.list_lotteries(request.clone()).await
        });
        let page = page.await?.into_inner();
        for listed in &page.lotteries {
            let id = Hash::from_slice(&listed.lottery_id);
            if let Some(id) = id.filter(|_| listed.lottery.as_ref().is_none_or(wanted)) {
                lotteries.push(Proven::read(session, &id).await?);
            }
        }
        if page.next_page_token.is_empty() {
            return Ok(lotteries);
        }
        page_token = page.next_page_token;
    }
}
