//! Registers: the verified versions under a name, and the latest versions of names that are known by their hashes.

use cairn_ledger::apps::kv::{self, Put};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::facts::{ValueStatus, not_shown};
use cairn_ledger::verify::{self, Content, DeletionReason, VerifiedName, Version};
use cairn_proto::v1;
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::error::Rejected;
use crate::ledger::Ledger;
use crate::text::{escape, hash};

/// The latest version under a name and some before it, or the proven absence of any.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Named(VerifiedName, v1::KvProof);

#[wasm_bindgen]
impl Named {
    /// The name.
    pub fn name(&self) -> String {
        escape(&self.0.name)
    }

    /// The name for links and requests.
    #[wasm_bindgen(js_name = exactName)]
    pub fn exact_name(&self) -> String {
        self.0.name.clone()
    }

    /// The author's id.
    #[wasm_bindgen(js_name = authorId)]
    pub fn author_id(&self) -> String {
        hex::encode(&self.0.author)
    }

    /// Whether the author's key is revoked.
    #[wasm_bindgen(js_name = authorRevoked)]
    pub fn author_revoked(&self) -> bool {
        self.0.author_revoked
    }

    /// Whether the ledger's edition of the rules has values under names.
    #[wasm_bindgen(js_name = hasRegisters)]
    pub fn has_registers(&self) -> bool {
        Put::check_edition(self.0.checkpoint.header().rules_version).is_ok()
    }

    /// The author's name, or none if no author has the id.
    pub fn author(&self) -> Option<String> {
        self.0.author_name.as_deref().map(escape)
    }

    /// The name of the author that has co-signed every version, if the author has an approver.
    pub fn approver(&self) -> Option<String> {
        Some(escape(&self.0.approver.as_ref()?.name))
    }

    /// That approver's id.
    #[wasm_bindgen(js_name = approverId)]
    pub fn approver_id(&self) -> Option<String> {
        Some(hex::encode(&self.0.approver.as_ref()?.id))
    }

    /// For each version, oldest first: its number, its leaf and its time.
    pub fn numbers(&self) -> Vec<f64> {
        numbers(&self.0.versions)
    }

    /// Whether the value at this place is "present", "withheld", "erased" or "deleted".
    pub fn state(&self, at: usize) -> Option<String> {
        Some(self.0.versions.get(at)?.content.key().to_owned())
    }

    /// The value at this place, if it is present.
    pub fn value(&self, at: usize) -> Option<Vec<u8>> {
        Some(self.0.versions.get(at)?.content.value()?.to_vec())
    }

    /// The reason for the deletion at this place, which may be empty. None if it is withheld or erased.
    pub fn reason(&self, at: usize) -> Option<String> {
        reason(&self.0.versions, at)
    }

    /// The keys of what the proof does not show.
    #[wasm_bindgen(js_name = notShown)]
    pub fn not_shown(&self) -> Vec<String> {
        let limits = not_shown::of_name(&self.0).into_iter();
        limits.map(|limit| limit.key().to_owned()).collect()
    }

    /// As of when.
    pub fn certificate(&self) -> Certificate {
        Certificate::of(&self.0.checkpoint)
    }
}

/// The latest versions of the first names that were asked for.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Latest {
    found: Vec<u8>,
    /// Of the names that have any.
    versions: Vec<Version>,
    certificate: Certificate,
}

#[wasm_bindgen]
impl Latest {
    /// For each name that the answer covers: 1 if it has a version, or else 0.
    pub fn found(&self) -> Vec<u8> {
        self.found.clone()
    }

    /// As `Named.numbers`, for the names that have a version.
    pub fn numbers(&self) -> Vec<f64> {
        numbers(&self.versions)
    }

    /// As `Named.state`.
    pub fn state(&self, at: usize) -> Option<String> {
        Some(self.versions.get(at)?.content.key().to_owned())
    }

    /// As `Named.value`.
    pub fn value(&self, at: usize) -> Option<Vec<u8>> {
        Some(self.versions.get(at)?.content.value()?.to_vec())
    }

    /// As `Named.reason`.
    pub fn reason(&self, at: usize) -> Option<String> {
        reason(&self.versions, at)
    }

    /// The key of the standing of the value that the entry at `leaf` has put under the name at this place.
    pub fn standing(&self, at: usize, leaf: f64) -> Option<String> {
        let before = self.found.iter().take(at).filter(|found| **found == 1);
        let latest = self.versions.get(before.count());
        let latest = latest.filter(|_| self.found.get(at) == Some(&1));
        let latest = latest.map(|latest| &latest.state);
        let standing = ValueStatus::of(v1::EntryKind::NamedValue, leaf as u64, latest)?;
        Some(standing.key().to_owned())
    }

    /// As of when.
    #[wasm_bindgen(getter)]
    pub fn certificate(&self) -> Certificate {
        self.certificate.clone()
    }
}

fn reason(versions: &[Version], at: usize) -> Option<String> {
    match &versions.get(at)?.content {
        Content::Deleted(DeletionReason::Given(reason)) => Some(reason.clone()),
        _ => None,
    }
}

fn numbers(versions: &[Version]) -> Vec<f64> {
    let states = versions.iter().map(|version| &version.state);
    let numbers = states.flat_map(|state| [state.version, state.leaf_index, state.timestamp_ms]);
    numbers.map(|number| number as f64).collect()
}

/// Whether a text can be a name.
#[wasm_bindgen(js_name = isName)]
pub fn is_name(text: &str) -> bool {
    kv::check_name(text).is_ok()
}

/// The hash of a name of the author with this id.
#[wasm_bindgen(js_name = nameHash)]
pub fn name_hash(author: &str, name: &str) -> Result<String, JsError> {
    Ok(kv::name_hash(&hash("the office's id", author)?.0, name).to_string())
}

/// The request of `GetValue`. The page reads locally, so that it works without a quorum.
#[wasm_bindgen(js_name = askName)]
pub fn name_request(author: &str, name: String) -> Result<Vec<u8>, JsError> {
    let request = v1::GetValueRequest {
        author: hash("the office's id", author)?.to_bytes(),
        name,
        min_tree_size: 0,
        local: true,
    };
    Ok(request.encode_to_vec())
}

/// The request of `ListVersions`.
#[wasm_bindgen(js_name = askVersions)]
pub fn versions_request(author: &str, name: String, from_version: f64) -> Result<Vec<u8>, JsError> {
    let request = v1::ListVersionsRequest {
        author: hash("the office's id", author)?.to_bytes(),
        name,
        from_version: from_version as u64,
        min_tree_size: 0,
        local: true,
    };
    Ok(request.encode_to_vec())
}

/// The request of `BatchGetValues`.
#[wasm_bindgen(js_name = askLatest)]
pub fn latest_request(name_hashes: Vec<String>) -> Result<Vec<u8>, JsError> {
    let name_hashes = hashes(name_hashes)?;
    let name_hashes = name_hashes.iter().map(|name| name.to_bytes()).collect();
    Ok(v1::BatchGetValuesRequest {
        name_hashes,
        local: true,
        ..Default::default()
    }
    .encode_to_vec())
}

fn hashes(texts: Vec<String>) -> Result<Vec<Hash>, Rejected> {
    let hashes = texts.into_iter().map(|text| hash("a name's hash", &text));
    hashes.collect()
}

#[wasm_bindgen]
impl Ledger {
    /// The latest version in a node's answer to `askName`.
    pub fn named(&self, author: &str, name: &str, response: &[u8]) -> Result<Named, JsError> {
        let response = v1::GetValueResponse::decode(response).map_err(Rejected::new)?;
        let proof = response.proof.unwrap_or_default();
        if hex::encode(&proof.author) != author || proof.name != name {
            return Err(Rejected::new("the node proved another name").into());
        }
        Ok(self.verify_name(proof)?)
    }

    /// `named` with the earlier versions in a node's answer to `askVersions`.
    #[wasm_bindgen(js_name = withEarlier)]
    pub fn with_earlier(&self, named: &Named, response: &[u8]) -> Result<Named, JsError> {
        let response = v1::ListVersionsResponse::decode(response).map_err(Rejected::new)?;
        let mut proof = named.1.clone();
        proof.pages.push(response.page.unwrap_or_default());
        Ok(self.verify_name(proof)?)
    }

    /// The versions in a node's answer to `askLatest`.
    pub fn latest(&self, name_hashes: Vec<String>, response: &[u8]) -> Result<Latest, JsError> {
        let answer = v1::BatchGetValuesResponse::decode(response).map_err(Rejected::new)?;
        let page = answer.page.as_ref();
        let checkpoint = page.and_then(|page| page.checkpoint.clone());
        let checkpoint = self.pinned.certify(&checkpoint.unwrap_or_default())?;
        let all = verify::latest_values(
            &self.chain,
            &checkpoint,
            &hashes(name_hashes)?,
            None,
            &answer,
        );
        let all = all.map_err(Rejected::new)?;
        Ok(Latest {
            found: all.iter().map(|latest| latest.is_some().into()).collect(),
            versions: all.into_iter().flatten().collect(),
            certificate: Certificate::of(&checkpoint),
        })
    }
}

impl Ledger {
    pub(crate) fn verify_name(&self, mut proof: v1::KvProof) -> Result<Named, Rejected> {
        for page in &mut proof.pages {
            let checkpoint = page.checkpoint.as_ref();
            self.pinned.complete(&mut page.epoch_changes, checkpoint);
        }
        let name = verify::kv(&self.chain, &proof).map_err(Rejected::new)?;
        Ok(Named(name, proof))
    }
}
