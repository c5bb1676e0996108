//! Members' signatures of the certified log, in formats of other transparency log tools.
//!
//! A member signs only the size and root of the log in a header that is certified and that it
//! computed itself, with the time at which that was the newest. So these signatures say nothing
//! new, and need no sign guard. They are made only when a node that publishes tree heads asks for
//! them, not for each write.

use std::time::Duration;

use cairn_proto::v1;
use futures::future::join_all;
use prost::Message as _;

use crate::cosign::{CosignError, Cosigner, others};
use crate::network::{Lane, Network};
use crate::peers::request_kind::RequestKind;

/// The deadline for an answer. Without it, the member's signature is missing in this tree head.
const DEADLINE: Duration = Duration::from_secs(1);

impl Cosigner {
    /// This member's signatures of the log at `height`, or `None` if it has no certificate of that
    /// block.
    pub(crate) fn sign_tree_head(
        &self,
        height: u64,
    ) -> Result<Option<v1::TreeHeadSignatures>, CosignError> {
        let newest = self.certifier.certified().borrow().clone();
        if let Some(newest) = newest.filter(|newest| newest.header().height == height) {
            return Ok(Some(self.signer.sign_head_of(&newest)));
        }
        let Some(kept) = self.store.checkpoint_at(height)? else {
            return Ok(None);
        };
        let certified = self.epochs.get().certify(&kept).ok();
        Ok(certified.map(|certified| self.signer.sign_head_of(&certified)))
    }
}

/// The signatures of all members that answer, beginning with this one.
pub(crate) async fn ask(
    cosigner: &Cosigner,
    network: &dyn Network,
    height: u64,
) -> Result<Vec<v1::TreeHeadSignatures>, CosignError> {
    let own = cosigner.sign_tree_head(height)?;
    let request = RequestKind::TreeHead.frame(&v1::TreeHeadRequest { height }.encode_to_vec());
    let epochs = cosigner.epochs.get();
    let answers = others(&epochs, cosigner.me).map(|member| {
        let call = network.call(member, Lane::Control, request.clone());
        async {
            let answer = tokio::time::timeout(DEADLINE, call).await.ok()?.ok()?;
            v1::TreeHeadSignatures::decode(answer).ok()
        }
    });
    let others = join_all(answers).await;
    Ok(own
        .into_iter()
        .chain(others.into_iter().flatten())
        .collect())
}
