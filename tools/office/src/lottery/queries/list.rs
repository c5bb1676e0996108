//! Lists all lotteries of a ledger.

use cairn_client::failure::Failure;
use cairn_client::session::{Session, lottery_client};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::lottery::state::Proven;

/// Maximum number of lotteries that a node returns at once.
const PAGE: u32 = 100;

/// The proven states of all lotteries that a node lists, oldest first. There is no proof that the
/// list is complete.
pub async fn list(session: &Session) -> Result<Vec<Proven>, Failure> {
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
        let ids = page.lotteries.iter();
        for id in ids.filter_map(|lottery| Hash::from_slice(&lottery.lottery_id)) {
            lotteries.push(Proven::read(session, &id).await?);
        }
        if page.next_page_token.is_empty() {
            return Ok(lotteries);
        }
        page_token = page.next_page_token;
    }
}
