//! The flag `--erase-in-use`, which `cairn entry erase` and `cairn entry draft` share.

use cairn_client::erasure;
use cairn_client::session::Session;
use cairn_proto::v1::EntryKind;
use clap::Args;

use crate::exit::Failure;

/// The flag of the commands that can draft the erasure of a kind.
#[derive(Debug, Args)]
pub(super) struct InUse {
    /// When erasing all bodies of a kind, also erase those that are still in use: the latest values of names, undecided
    /// appeals, and the lists of orders in force
    #[arg(long)]
    erase_in_use: bool,
}

impl InUse {
    /// Fails if the body erases something that is in use, unless the flag asks for that.
    pub async fn check(
        &self,
        session: &Session,
        kind: EntryKind,
        body: &[u8],
    ) -> Result<(), Failure> {
        if self.erase_in_use {
            return Ok(());
        }
        erasure::refuse_in_use(session, kind, body).await
    }
}
