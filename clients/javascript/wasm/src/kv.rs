//! Values under names: the entry for one version, and the pages of a history.

use cairn_ledger::entry::{self, Draft, again};
use cairn_ledger::kv::{self, Put};
use cairn_ledger::{hash, verify};
use cairn_proto::v1;
use wasm_bindgen::prelude::*;

use crate::ledger::{Known, refused};
use crate::offline::draft;
use crate::{Answer, id, key};

/// A value that an author wants to put.
#[wasm_bindgen]
pub struct WantedValue {
    put: Put,
    key: ed25519_dalek::SigningKey,
}

#[wasm_bindgen]
impl WantedValue {
    /// Checks name and value.
    #[wasm_bindgen(constructor)]
    pub fn new(
        name: String,
        value: Vec<u8>,
        is_public: bool,
        secret: &[u8],
    ) -> Result<WantedValue, JsError> {
        let put = Put {
            name,
            value: value.into(),
            is_public,
            if_version: None,
        };
        put.check().map_err(|why| JsError::new(&why))?;
        let key = key(secret)?;
        Ok(WantedValue { put, key })
    }

    /// The commitment of this value as the given version. `author` is the author's id.
    pub fn commitment(&self, known: &Known, author: &str, version: f64) -> Result<String, JsError> {
        Ok(hash::plain(&self.draft(known, author, version)?.body).to_string())
    }

    /// Signs it as the given version, with 16 random bytes. Returns a draft file.
    pub fn sign(
        &self,
        known: &Known,
        author: &str,
        version: f64,
        random: &[u8],
        now_ms: f64,
    ) -> Result<String, JsError> {
        Put::check_edition(known.edition()?).map_err(refused)?;
        let chain = known.pinned.chain();
        let unsigned = Draft {
            nonce: random.try_into()?,
            not_after_ms: now_ms as u64 + again::lifetime_ms(chain),
            ..self.draft(known, author, version)?
        };
        Ok(draft(&entry::compose(&chain.id, unsigned, &self.key, &[])))
    }

    /// The key in the map of a version that is not the latest one, in hex.
    #[wasm_bindgen(js_name = earlierKey)]
    pub fn earlier_key(&self, author: &str, version: f64) -> Result<String, JsError> {
        let name = kv::name_hash(&id("the author's id", author)?.0, &self.put.name);
        Ok(hex::encode(kv::earlier_key(&name, version as u64)))
    }

    /// Says that this could not become `version`.
    pub fn conflict(&self, version: f64, latest: f64) -> String {
        self.put.conflict(version as u64, latest as u64)
    }

    fn draft(&self, known: &Known, author: &str, version: f64) -> Result<Draft, JsError> {
        let (chain_id, author) = (known.pinned.chain().id, id("the author's id", author)?);
        Ok(self
            .put
            .draft(&chain_id, &author.0, &self.key, version as u64)?)
    }
}

/// Checks that a text can be a name.
#[wasm_bindgen(js_name = checkName)]
pub fn check_name(name: &str) -> Result<(), JsError> {
    kv::check_name(name).map_err(|why| JsError::new(&why))
}

/// The proof file with the pages in these answers of `ListVersions`. Nothing is verified here.
#[wasm_bindgen(js_name = withPages)]
pub fn with_pages(file: &str, chain_id: &str, answers: Vec<String>) -> Result<String, JsError> {
    let mut file = verify::open_file(&id("the chain id", chain_id)?, file.as_bytes())?;
    let pages = &mut file.kv.get_or_insert_default().pages;
    for answer in answers {
        pages.extend(
            Answer::<v1::ListVersionsResponse>::read(&answer)?
                .message
                .page,
        );
    }
    Ok(String::from_utf8_lossy(&verify::write_file(&file)).into_owned())
}
