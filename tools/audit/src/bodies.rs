//! Provides bodies for a replay that nodes no longer have, from a folder.
//!
//! A body is used only if it matches the signed hash, so its source need not be trusted. A block
//! with a missing body cannot be replayed.

use std::io::ErrorKind;
use std::path::PathBuf;

use bytes::Bytes;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::apps::health_codes::code::erasures::Position;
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
    /// entry get ID --body-out ID`.
    pub fn new(folder: Option<PathBuf>) -> Self {
        Self { folder }
    }

    /// Adds missing bodies to a block. Fails with the reason if one cannot be found.
    pub async fn complete(&self, session: &Session, block: &mut v1::Block) -> Result<(), Failure> {
        let Some(proposal) = &mut block.proposal else {
            return Ok(());
        };
        for (at, entry) in proposal.entries.iter_mut().enumerate() {
            let envelope = canonical::decode::<v1::Envelope>(&entry.envelope)
                .map_err(|error| Failure::invalid_proof(error.to_string()))?;
            if envelope.body_len == 0 || !entry.body.is_empty() {
                continue;
            }
            let id = hash::plain(&entry.envelope);
            match self.saved(&id, &envelope)? {
                Some(body) => entry.body = body,
                None => {
                    let header = canonical::decode::<v1::Header>(&block.header).ok();
                    let recorded = header.zip(block.outcomes.get(at));
                    let recorded = recorded.map(|(header, outcome)| {
                        (Position::Height(header.height), outcome.rejected == 0)
                    });
                    let missing = Missing::find(session, &id, &envelope, recorded).await?;
                    return Err(missing_body(&id, missing));
                }
            }
        }
        Ok(())
    }

    /// Reads an entry's body from the folder, if it is there.
    fn saved(&self, id: &hash::Hash, envelope: &v1::Envelope) -> Result<Option<Bytes>, Failure> {
        let Some(folder) = &self.folder else {
            return Ok(None);
        };
        let path = folder.join(id.to_string());
        let name = path.display();
        let body = match cairn_client::file::own_file::read(&path) {
            Ok(body) => body,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(Failure::failed(format!("cannot read {name}: {error}"))),
        };
        if hash::plain(&body).0[..] != envelope.body_hash[..] {
            let message = format!("{name} is not the signed body of entry {id}");
            return Err(Failure::failed(message));
        }
        Ok(Some(body.into()))
    }
}

fn missing_body(id: &hash::Hash, missing: Missing) -> Failure {
    let what = format!("cannot be replayed without the body of entry {id}");
    let failure = Failure::from(missing).during(&what);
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
        let id = hash::plain(b"an envelope");
        let envelope = v1::Envelope {
            body_hash: hash::plain(b"a body").to_bytes(),
            body_len: 6,
            ..Default::default()
        };
        let bodies = Bodies::new(Some(folder.path().to_owned()));
        assert_eq!(bodies.saved(&id, &envelope).unwrap(), None);
        assert_eq!(Bodies::new(None).saved(&id, &envelope).unwrap(), None);
        let path = folder.path().join(id.to_string());
        std::fs::write(&path, b"a body").unwrap();
        let saved = bodies.saved(&id, &envelope).unwrap().unwrap();
        assert_eq!(saved, Bytes::from_static(b"a body"));
        std::fs::write(&path, b"another").unwrap();
        let rejected = bodies.saved(&id, &envelope).unwrap_err();
        assert!(rejected.to_string().contains("is not the signed body"));
    }

    #[test]
    fn an_erased_body_is_told_from_one_that_is_withheld() {
        let id = hash::plain(b"an envelope");
        let erased = missing_body(&id, Missing::Erased(77));
        assert!(erased.to_string().contains("erased by leaf 77"));
        assert_eq!(erased.cause(), Some(&Cause::Erased));
        let withheld = missing_body(&id, Missing::Withheld);
        assert_eq!(withheld.cause(), Some(&Cause::Withheld));
    }
}
