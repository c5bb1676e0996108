//! Finds the authors behind the keys of signatures, each once.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::runtime::signers::{KEY_NAMESPACE, NAMESPACE};
use cairn_proto::v1;

use crate::filter::Signer;

/// The signers that are known so far, by their keys. A key belongs to one author for ever.
#[derive(Debug)]
pub(crate) struct Signers<'a> {
    session: &'a Session,
    known: BTreeMap<Bytes, Signer>,
}

impl<'a> Signers<'a> {
    /// Knows the authors of the genesis.
    pub(crate) fn new(session: &'a Session) -> Signers<'a> {
        let signer = |author: &v1::Author| Signer {
            id: author.public_key.clone(),
            public_key: author.public_key.clone(),
            name: author.name.clone(),
            role: author.role(),
        };
        let genesis = session.chain.genesis.authors.iter().map(signer);
        let known = genesis.map(|signer| (signer.public_key.clone(), signer));
        Signers {
            session,
            known: known.collect(),
        }
    }

    /// The author that has or had this key. None if the map proves that there is none.
    pub(crate) async fn find(&mut self, key: &[u8]) -> Result<Option<Signer>, Failure> {
        if let Some(known) = self.known.get(key) {
            return Ok(Some(known.clone()));
        }
        let owner: Option<v1::AuthorKey> = self.session.map_message(KEY_NAMESPACE, key).await?;
        let Some(v1::AuthorKey { author: id, .. }) = owner else {
            return Ok(None);
        };
        let author: Option<v1::Author> = self.session.map_message(NAMESPACE, &id).await?;
        let Some(author) = author else {
            return Ok(None);
        };
        let signer = Signer {
            id,
            // A copy, so that the block with the key is not kept in memory.
            public_key: Bytes::copy_from_slice(key),
            role: author.role(),
            name: author.name,
        };
        self.known.insert(signer.public_key.clone(), signer.clone());
        Ok(Some(signer))
    }

    /// The author of a key that signed a recorded entry. Blocks have only entries of registered keys.
    pub(crate) async fn of_entry(&mut self, key: &[u8]) -> Result<Signer, Failure> {
        self.find(key).await?.ok_or_else(|| {
            let (node, key) = (self.session.node(), hex::encode(key));
            Failure::unknown(format!(
                "{node} knows no author with the key {key}, which signed an entry"
            ))
        })
    }
}
