//! Provides bodies and values for a replay that nodes no longer have, from a folder.
//!
//! A file is used only if it matches the signed hash, so its source need not be trusted. A block
//! with a missing body or value cannot be replayed.

use std::io::ErrorKind;
use std::path::PathBuf;

use bytes::Bytes;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::apps::health_codes::code::erasures::{Position, ValueId};
use cairn_ledger::data::transaction;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use cairn_proto::v1;

use crate::missing::Missing;

/// The folder with bodies that nodes do not return.
#[derive(Debug)]
pub struct Bodies {
    folder: Option<PathBuf>,
}

impl Bodies {
    /// Uses a folder with one file per body. A file's name is the entry's id, as written by `cairn
    /// entry get ID --body-out ID`. A value of a transaction has the name `ID.POSITION`.
    pub fn new(folder: Option<PathBuf>) -> Self {
        Self { folder }
    }

    /// Adds missing bodies and values to a block. Fails with the reason if one cannot be found.
    pub async fn complete(&self, session: &Session, block: &mut v1::Block) -> Result<(), Failure> {
        let Some(proposal) = &mut block.proposal else {
            return Ok(());
        };
        let invalid = |error: canonical::CanonicalError| Failure::invalid_proof(error.to_string());
        let position = || {
            let header = canonical::decode::<v1::Header>(&block.header);
            header.map(|header| Position::Height(header.height))
        };
        for (at, entry) in proposal.entries.iter_mut().enumerate() {
            let envelope = canonical::decode::<v1::Envelope>(&entry.envelope).map_err(invalid)?;
            if envelope.body_len > 0 && entry.body.is_empty() {
                let id = hash::plain(&entry.envelope);
                let Some(body) = self.saved(&id.to_string(), &envelope.body_hash)? else {
                    let is_accepted = block.outcomes.get(at).map(|outcome| outcome.rejected == 0);
                    let recorded = position().ok().zip(is_accepted);
                    let missing = Missing::find(session, &id, &envelope, recorded).await?;
                    return Err(unavailable(&format!("the body of entry {id}"), missing));
                };
                entry.body = body;
            }
            if envelope.kind() == v1::EntryKind::Transaction {
                let position = position().map_err(invalid)?;
                self.complete_values(session, &envelope, entry, position)
                    .await?;
            }
        }
        Ok(())
    }

    async fn complete_values(
        &self,
        session: &Session,
        envelope: &v1::Envelope,
        entry: &mut v1::SignedEntry,
        recorded_at: Position,
    ) -> Result<(), Failure> {
        let entry_id = hash::plain(&entry.envelope);
        let invalid =
            |why: String| Failure::invalid_proof(format!("transaction {entry_id}: {why}"));
        // Only the signed body says which values a node may withhold.
        if hash::plain(&entry.body).0[..] != envelope.body_hash {
            return Err(invalid("the node sent another body".to_owned()));
        }
        let writes = transaction::check_served(envelope, &entry.body, &entry.values)
            .and_then(|()| transaction::writes(&entry.body))
            .map_err(|error| invalid(error.to_string()))?;
        for (position, (write, value)) in (0..).zip(writes.iter().zip(&mut entry.values)) {
            if !value.is_empty() {
                continue;
            }
            let Some(saved) = self.saved(&format!("{entry_id}.{position}"), &write.commitment)?
            else {
                let id = ValueId { entry_id, position };
                let missing = Missing::of_value(session, id, recorded_at).await?;
                let what = format!("the value at position {position} of transaction {entry_id}");
                return Err(unavailable(&what, missing));
            };
            *value = saved;
        }
        Ok(())
    }

    /// Reads a body or a value from the folder, if it is there.
    fn saved(&self, file_name: &str, signed_hash: &[u8]) -> Result<Option<Bytes>, Failure> {
        let Some(folder) = &self.folder else {
            return Ok(None);
        };
        let path = folder.join(file_name);
        let name = path.display();
        let body = match cairn_files::FileKind::Entry.read(&path) {
            Ok(body) => body,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(Failure::failed(format!("cannot read {name}: {error}"))),
        };
        if hash::plain(&body).0[..] != *signed_hash {
            let message = format!("{name} is not the signed body of entry {file_name}");
            return Err(Failure::failed(message));
        }
        Ok(Some(body.into()))
    }
}

fn unavailable(what: &str, missing: Missing) -> Failure {
    let failure = Failure::from(missing).during(&format!("cannot be replayed without {what}"));
    match missing {
        Missing::Withheld | Missing::NotSent => failure,
        Missing::Erased(_) => failure.because(Cause::Erased),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_kept_body_is_taken_only_if_it_is_the_one_that_was_signed() {
        let folder = tempfile::tempdir().unwrap();
        let id = hash::plain(b"an envelope").to_string();
        let signed_hash = hash::plain(b"a body").0;
        let bodies = Bodies::new(Some(folder.path().to_owned()));
        assert_eq!(bodies.saved(&id, &signed_hash).unwrap(), None);
        assert_eq!(Bodies::new(None).saved(&id, &signed_hash).unwrap(), None);
        let path = folder.path().join(&id);
        std::fs::write(&path, b"a body").unwrap();
        let saved = bodies.saved(&id, &signed_hash).unwrap().unwrap();
        assert_eq!(saved, Bytes::from_static(b"a body"));
        std::fs::write(&path, b"another").unwrap();
        let rejected = bodies.saved(&id, &signed_hash).unwrap_err();
        assert!(rejected.to_string().contains("is not the signed body"));
    }

    #[test]
    fn an_erased_body_is_told_from_one_that_is_withheld() {
        let erased = unavailable("a body", Missing::Erased(77));
        assert!(erased.to_string().contains("erased by leaf 77"));
        assert_eq!(erased.cause(), Some(&Cause::Erased));
        let withheld = unavailable("a body", Missing::Withheld);
        assert_eq!(withheld.cause(), Some(&Cause::Withheld));
    }
}
