//! Drafts that travel through the nodes.

use cairn_admin::inbox::{self, Signed};
use cairn_client::session::Session;
use cairn_ledger::encoding::canonical;
use pyo3::prelude::*;

use crate::key::Key;
use crate::offline::decoded;
use crate::runtime::{UNLIMITED, Warnings, WriteCall, raised, wait};

/// The id and the name of a draft's author, and the canonical bytes of the draft.
pub type Waiting = (String, String, Vec<u8>);
/// The leaf of an entry that is recorded, and otherwise the approvals that the draft lacks.
pub type Outcome = (Option<u64>, Vec<String>);

pub fn send(py: Python<'_>, session: &Session, entry: &[u8], key: &Key) -> PyResult<()> {
    let entry = decoded(py, entry)?;
    let call = WriteCall::with_draft(session, &entry).map_err(|failure| raised(py, &failure))?;
    let work = inbox::send_draft(&call.session, &entry, &key.0);
    call.wait(py, session.timeout(), work)
}

pub fn waiting(py: Python<'_>, session: &Session, key: &Key) -> PyResult<Vec<Waiting>> {
    let drafts = wait(py, UNLIMITED, inbox::waiting(session, &key.0))?;
    let row = |draft: inbox::WaitingDraft| {
        let entry = canonical::encode(&draft.entry).to_vec();
        (hex::encode(&draft.sender), draft.sender_name, entry)
    };
    Ok(drafts.into_iter().map(row).collect())
}

pub fn sign(py: Python<'_>, session: &Session, entry: &[u8], key: &Key) -> PyResult<Outcome> {
    let entry = decoded(py, entry)?;
    let call = WriteCall::with_draft(session, &entry).map_err(|failure| raised(py, &failure))?;
    let work = inbox::sign_draft(&call.session, entry, &key.0, &Warnings);
    Ok(match call.wait(py, session.timeout(), work)? {
        Signed::Recorded(status) => (Some(status.leaf_index), Vec::new()),
        Signed::Awaits(awaited) => (None, awaited),
    })
}
