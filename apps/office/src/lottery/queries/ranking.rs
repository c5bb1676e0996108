//! Lists a ranking as two nodes have it. Nothing is verified here.

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::session::{Session, lottery_client};
use cairn_proto::v1;
use tonic::Response;

/// Maximum number of serials that a node returns at once.
const PAGE: u32 = 10_000;

/// The serials at the first `ranks` ranks of a tier, as listed by nodes.
pub(crate) async fn ranking(
    session: &Session,
    lottery: &Proven,
    tier: u32,
    ranks: u64,
) -> Result<Vec<u64>, Failure> {
    let mut serials = Vec::new();
    let mut page_token = String::new();
    while (serials.len() as u64) < ranks {
        let request = &v1::ListResultsRequest {
            lottery_id: lottery.id.to_bytes(),
            tier,
            page_size: PAGE,
            page_token,
            attempt: lottery.state.attempt,
        };
        let page = session.ask_several("listing the ranking", |channel| async move {
            let mut client = lottery_client(channel);
            client
                .list_results(request.clone())
                .await
                .map(Response::into_inner)
        });
        let page = page.await?.swap_remove(0);
        let follows = page.first_rank == serials.len() as u64 && !page.serials.is_empty();
        serials.extend(page.serials);
        page_token = page.next_page_token;
        let ended = page_token.is_empty() && (serials.len() as u64) < ranks;
        if ended || !follows {
            let node = session.node();
            let message = format!("{node} returned fewer than {ranks} ranks of tier {tier}");
            return Err(Failure::invalid_proof(message));
        }
    }
    serials.truncate(usize::try_from(ranks).unwrap_or(usize::MAX));
    Ok(serials)
}
