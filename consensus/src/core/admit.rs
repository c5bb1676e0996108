//! Admits the entries of clients: checks everything that does not depend on their order.
//!
//! An entry that is in a block passes even if its keys no longer sign, so that the client can learn the outcome.
//! Signers are looked up before signatures are verified, so an entry with an unknown key costs only two reads.

use std::slice;

use bytes::Bytes;
use cairn_ledger::data::admission::{self, Admitted, Unverified};
use cairn_ledger::data::disclosure::is_in_lottery_record;
use cairn_ledger::data::records;
use cairn_ledger::data::state::StateError;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use tokio::sync::oneshot;

use super::Core;
use crate::ordering::admission::{AdmissionRequest, NotAdmitted};

impl Core {
    /// Admits one entry by itself.
    pub fn admit(&self, entry: &Bytes) -> Result<Admitted, NotAdmitted> {
        self.admit_all(slice::from_ref(entry)).remove(0)
    }

    /// Like [`Core::admit`] for each entry, in one batch with the entries of all calls that arrive at the same time.
    /// An invalid signature makes the whole batch slower, so a stranger's entries do not belong here.
    pub async fn admit_in_group(&self, entries: Vec<Bytes>) -> Vec<Result<Admitted, NotAdmitted>> {
        let (reply, results) = oneshot::channel();
        let count = entries.len();
        let request = AdmissionRequest { entries, reply };
        let group = self.shared.admissions.join(request, count).await;
        if !group.is_empty() {
            let entries = Vec::from_iter(group.iter().flat_map(|request| request.entries.clone()));
            let mut admitted = self.admit_all(&entries).into_iter();
            for AdmissionRequest { entries, reply } in group {
                // An error only says that the call has ended.
                let _ = reply.send(admitted.by_ref().take(entries.len()).collect());
            }
        }
        results
            .await
            .expect("the call that takes a group answers all of it")
    }

    fn admit_all(&self, entries: &[Bytes]) -> Vec<Result<Admitted, NotAdmitted>> {
        let read = entries.iter().map(|entry| self.read_entry(entry)).collect();
        let edition = self.shared.submitter.edition();
        let verified = admission::verify_all(edition, &self.shared.chain, read);
        let check = |entry: Result<Admitted, _>| self.check_visibility(entry?);
        verified.into_iter().map(check).collect()
    }

    fn read_entry(&self, entry: &Bytes) -> Result<Unverified, NotAdmitted> {
        let entry = admission::read(&self.shared.chain, admission::decode(entry)?)?;
        // In this order: a block that is applied between the two reads may record the entry and replace its key.
        if let Some(key) = self.unknown_signer(entry.signers())?
            && !self.is_recorded(entry.id())?
        {
            return Err(NotAdmitted::SignerUnknown(key.to_vec()));
        }
        Ok(entry)
    }

    fn check_visibility(&self, entry: Admitted) -> Result<Admitted, NotAdmitted> {
        let is_restricted = entry.envelope.visibility() != v1::Visibility::Public;
        if is_restricted
            && is_in_lottery_record(entry.envelope.kind())
            && !self.is_recorded(&entry.id)?
        {
            return Err(NotAdmitted::MustBePublic);
        }
        Ok(entry)
    }

    /// The first of `keys` that is not the current key of any author.
    pub fn unknown_signer<'a>(
        &self,
        keys: impl Iterator<Item = &'a [u8]>,
    ) -> Result<Option<&'a [u8]>, StateError> {
        for key in keys {
            if !self.is_signer(key)? {
                return Ok(Some(key));
            }
        }
        Ok(None)
    }

    /// Whether a block that this node has applied accepts or rejects the entry.
    pub fn is_recorded(&self, id: &Hash) -> Result<bool, StateError> {
        Ok(records::entry_outcome(&*self.shared.store, id)?.is_some())
    }
}
