//! The steps about health codes, and the files that they read and write.
//!
//! A step of one entry finds its entry if it is run again soon. A step of many entries continues
//! after the last certified one.

pub mod appeal;
pub mod check_in;
pub mod codes_file;
pub mod days;
pub mod handout;
pub mod issue;
pub mod mandate;
pub mod order;
pub mod recognise;
pub mod states;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::single;
use cairn_client::submit::new_draft;
use cairn_client::system;
use cairn_ledger::entry::Signer;
use cairn_proto::v1::{self, EntryKind};

/// Times in entries are multiples of this, so that a step that is run again soon makes equal ones.
const STEP_MS: u64 = 300_000;

/// The present time, rounded down to a multiple of `step_ms`; before it, the multiple that a slightly
/// earlier run used.
fn recent_times(step_ms: u64) -> [u64; 2] {
    let now_ms = system::now_ms();
    let newest_ms = now_ms - now_ms % step_ms;
    [newest_ms.saturating_sub(step_ms), newest_ms]
}

/// Signs and submits a statement, and waits until it is certified. The same one, submitted a short
/// time ago and not below the leaf `since`, is not recorded again.
async fn record(
    session: &Session,
    kind: EntryKind,
    body: Bytes,
    author: &dyn Signer,
    since: u64,
) -> Result<v1::EntryStatus, Failure> {
    let draft = new_draft(&session.chain, kind, body);
    let entry = single::sign(session, draft, author, &[], since).await?;
    single::record(session, &entry).await
}
