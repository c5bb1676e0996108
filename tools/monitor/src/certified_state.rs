//! Fetches a node's whole state, and verifies it against its certificate.
//!
//! A replay needs each body once, so an erased one ends it. It can continue from such a state. The blocks
//! in between are not replayed.

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::foreign;
use cairn_ledger::state::StateError;
use cairn_office::audit::replay::Store as _;
use cairn_proto::v1;
use cairn_proto::v1::audit_service_client::AuditServiceClient;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use crate::copy::TemporaryState;

/// What a part has besides the body of the largest entry.
const PART_BYTES: usize = 4 << 20;

/// The state after the node's newest certified block, and that block. It needs an auditor's access.
pub async fn certified_state(
    session: &Session,
) -> Result<(TemporaryState, CertifiedCheckpoint), Failure> {
    const WHAT: &str = "asking for the state";
    let largest = PART_BYTES + session.chain.limits().max_entry_bytes as usize;
    let parts = session.retry(WHAT, |channel| async move {
        let mut client = AuditServiceClient::new(channel).max_decoding_message_size(largest);
        client.stream_state(v1::StreamStateRequest {}).await
    });
    let mut parts = parts.await?.into_inner();
    let (mut state, mut certified) = (TemporaryState::new()?, None);
    let lost = |error| Failure::Failed(format!("a thread failed: {error}"));
    loop {
        let part = timeout(session.timeout(), parts.message()).await;
        let part =
            part.map_err(|_| Failure::Unknown(format!("{WHAT}: the node does not go on")))?;
        let Some(part) = part.map_err(|status| Failure::from(status).during(WHAT))? else {
            break;
        };
        if certified.is_none() {
            certified = Some(
                session
                    .certify(&part.checkpoint.unwrap_or_default())
                    .await?,
            );
        }
        let records = part.records.into_iter();
        let writes = records.map(|it| (it.key.to_vec(), it.value)).collect();
        let stored = spawn_blocking(move || state.store(writes).map(|()| state));
        state =
            (stored.await.map_err(lost)?).map_err(|error| Failure::Failed(error.to_string()))?;
    }
    let empty = || Failure::InvalidProof("the node sent an empty state".to_owned());
    let (chain, certified) = (session.chain.clone(), certified.ok_or_else(empty)?);
    let checked = spawn_blocking(move || {
        match foreign::check(&chain, &state, &certified, &system::random()) {
            Ok(_) => Ok((state, certified)),
            Err(StateError::Io(what)) => Err(Failure::Failed(what)),
            Err(error) => Err(Failure::InvalidProof(format!(
                "the node's state is not the certified one: {error}"
            ))),
        }
    });
    checked.await.map_err(lost)?
}
