//! The file with one applicant's receipt: what opens the row, the secret of the holder key if the
//! registrar created it, and optionally a proof of the result.
//!
//! The format is JSON with hex, so other programs can read it. A secret that does not belong to the
//! holder key is rejected. Everything else is verified by `check` against the pinned chain. The file has
//! the serial but not the number that people see, because older programs reject unknown fields. The
//! lottery's state, which each check reads, says the number.

use std::io::Write as _;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use cairn_client::failure::Failure;
use cairn_client::ids::parse_hash;
use cairn_client::irreplaceable::Irreplaceable;
use cairn_client::private_file;
use cairn_files::{FileKind, text_file};
use cairn_ledger::apps::lottery::check::Opening;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};

use super::receipts::Receipt;
use crate::files::json_file;

/// Identifies the file format.
const FORMAT: &str = "cairn-receipt-v1";

/// An applicant's receipt, with its lottery.
#[derive(Debug, Clone, PartialEq)]
pub struct ReceiptFile {
    /// The chain id.
    pub chain_id: Hash,
    /// The lottery's id.
    pub lottery_id: Hash,
    /// What opens the row.
    pub receipt: Receipt,
    /// The applicant's result when the file was written, with its checkpoint.
    pub proof: Option<v1::ApplicantProof>,
}

/// The fields of the JSON file.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Fields {
    format: String,
    chain_id: String,
    lottery_id: String,
    serial: u64,
    identity: String,
    salt: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    holder_key: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    holder_secret: Option<String>,
    /// Canonical bytes of an ApplicantProof, in hex.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    proof: Option<String>,
}

impl ReceiptFile {
    /// Reads an applicant's receipt.
    pub fn read(path: &Path) -> Result<ReceiptFile, Failure> {
        let name = path.display();
        let file_error = |what: String| Failure::failed(format!("{name}: {what}"));
        let text = FileKind::ApplicantReceipt.read(path);
        let text = text.map_err(|error| file_error(error.to_string()))?;
        ReceiptFile::parse(&text).map_err(|what| {
            file_error(format!(
                "this is not an applicant's secret receipt ({what}); use the file that the registrar has handed out"
            ))
        })
    }

    /// The receipt in the link that the QR code of its sheet has. None for any other text.
    pub fn in_link(link: &str) -> Option<ReceiptFile> {
        let read = |link: &str| {
            let (_, receipt) = link.trim().rsplit_once("#/receipt/")?;
            ReceiptFile::parse(&URL_SAFE_NO_PAD.decode(receipt).ok()?).ok()
        };
        // A scanner with Caps Lock swaps small and capital letters.
        let swapped = |c: char| match c.is_ascii_lowercase() {
            true => c.to_ascii_uppercase(),
            false => c.to_ascii_lowercase(),
        };
        read(link).or_else(|| read(&String::from_iter(link.chars().map(swapped))))
    }

    /// The receipt in the content of its file.
    pub fn parse(text: &[u8]) -> Result<ReceiptFile, String> {
        let text = text_file::decode(text, None).map_err(|flaw| flaw.to_string())?;
        let fields: Fields = json_file::parse(text.as_bytes())?;
        if fields.format != FORMAT {
            return Err(format!("its format is {}", fields.format));
        }
        let hash = |name, text: &str| parse_hash(text).map_err(|what| format!("{name} {what}"));
        let secret = fields.holder_secret.as_deref();
        let secret = secret.map(|text| hash("holder_secret", text)).transpose()?;
        let key = fields.holder_key.as_deref();
        let key = key.map(|text| hash("holder_key", text)).transpose()?;
        let made = secret.map(|secret| SigningKey::from_bytes(&secret.0).verifying_key());
        if made.is_some_and(|made| key.map(|key| key.0) != Some(made.to_bytes())) {
            return Err("holder_secret does not match holder_key".to_owned());
        }
        Ok(ReceiptFile {
            chain_id: hash("chain_id", &fields.chain_id)?,
            lottery_id: hash("lottery_id", &fields.lottery_id)?,
            receipt: Receipt {
                serial: fields.serial,
                identity: fields.identity,
                salt: hash("salt", &fields.salt)?.0,
                holder_key: key.map(|key| key.0.to_vec()).unwrap_or_default(),
                holder_secret: secret.map(|secret| secret.0),
            },
            proof: fields.proof.map(|digits| read_proof(&digits)).transpose()?,
        })
    }

    /// Writes the file. Replaces an earlier receipt only if that is the same applicant's, and no holder key is lost.
    #[expect(
        clippy::disallowed_methods,
        reason = "nothing of the old content is kept"
    )]
    pub(crate) fn write(&self, path: &Path) -> std::io::Result<()> {
        if path.is_file() && ReceiptFile::read(path).is_ok_and(|old| !self.supersedes(&old)) {
            return Err(Irreplaceable::Receipt.error());
        }
        let text = serde_json::to_vec_pretty(&self.fields())?;
        private_file::write_lazily(path, |file| {
            file.write_all(&text)?;
            file.write_all(b"\n")
        })
    }

    fn supersedes(&self, old: &ReceiptFile) -> bool {
        let secret = old.receipt.holder_secret;
        self.lottery_id == old.lottery_id
            && self.receipt.identity == old.receipt.identity
            && (secret.is_none() || secret == self.receipt.holder_secret)
    }

    /// The receipt on one line without its proof, which is too long for a QR code.
    pub fn without_proof(&self) -> serde_json::Result<Vec<u8>> {
        serde_json::to_vec(&Fields {
            proof: None,
            ..self.fields()
        })
    }

    fn fields(&self) -> Fields {
        let receipt = &self.receipt;
        let key = &receipt.holder_key;
        let proof = self.proof.as_ref();
        Fields {
            format: FORMAT.to_owned(),
            chain_id: self.chain_id.to_string(),
            lottery_id: self.lottery_id.to_string(),
            serial: receipt.serial,
            identity: receipt.identity.clone(),
            salt: hex::encode(receipt.salt),
            holder_key: (!key.is_empty()).then(|| hex::encode(key)),
            holder_secret: receipt.holder_secret.map(hex::encode),
            proof: proof.map(|proof| hex::encode(canonical::encode(proof))),
        }
    }
}

impl Receipt {
    /// What opens the row, for the verifier.
    pub(crate) fn opening(&self) -> Opening<'_> {
        Opening {
            salt: &self.salt,
            identity: &self.identity,
            holder_key: &self.holder_key,
        }
    }
}

fn read_proof(digits: &str) -> Result<v1::ApplicantProof, String> {
    let bytes = hex::decode(digits).map_err(|error| format!("proof: {error}"))?;
    canonical::decode(&bytes).map_err(|error| format!("proof: {error}"))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn file(identity: &str) -> ReceiptFile {
        let secret = [7; 32];
        let key = SigningKey::from_bytes(&secret).verifying_key();
        ReceiptFile {
            chain_id: Hash([1; 32]),
            lottery_id: Hash([2; 32]),
            receipt: Receipt {
                serial: 17,
                identity: identity.to_owned(),
                salt: [3; 32],
                holder_key: key.as_bytes().to_vec(),
                holder_secret: Some(secret),
            },
            proof: Some(v1::ApplicantProof {
                serial: 17,
                ..Default::default()
            }),
        }
    }

    #[test]
    fn a_receipt_comes_back_as_it_was_written() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipt-17.json");
        for identity in ["plain", "张三", "with \"quotes\""] {
            let mut written = file(identity);
            written.write(&path).unwrap();
            assert_eq!(ReceiptFile::read(&path).unwrap(), written);
            let marked = format!("\u{feff}{}", std::fs::read_to_string(&path).unwrap());
            assert_eq!(ReceiptFile::parse(marked.as_bytes()), Ok(written.clone()));
            written.proof = None;
            written.receipt.holder_secret = None;
            written.receipt.holder_key = Vec::new();
            std::fs::remove_file(&path).unwrap();
            written.write(&path).unwrap();
            assert_eq!(ReceiptFile::read(&path).unwrap(), written);
            std::fs::remove_file(&path).unwrap();
        }
    }

    #[test]
    fn what_is_no_receipt_is_rejected_with_what_to_pass_instead() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("receipt.json");
        file("a").write(&path).unwrap();
        let good = std::fs::read_to_string(&path).unwrap();
        for (text, expected) in [
            (String::new(), "not a JSON object"),
            (good.replace(FORMAT, "other"), "its format is other"),
            (
                good.replace(&"07".repeat(32), &"08".repeat(32)),
                "does not match holder_key",
            ),
            (
                good.replace(&"03".repeat(32), "03"),
                "salt must be 64 hex digits",
            ),
            (good.replace("\"identity\"", "\"name\""), "unknown field"),
            (
                good.replace("\"identity\": \"a\",", ""),
                "missing field `identity`",
            ),
            (good.replace("\"proof\": \"", "\"proof\": \"0"), "proof:"),
        ] {
            std::fs::write(&path, text).unwrap();
            let error = ReceiptFile::read(&path).unwrap_err().to_string();
            assert!(
                error.contains(expected) && error.contains("use the file"),
                "{error}"
            );
        }
    }

    #[test]
    fn a_receipt_replaces_only_one_that_says_no_more() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("receipt-0.json");
        let first = file("A1");
        first.write(&path).unwrap();
        first.write(&path).unwrap();

        let mut without_key = first.clone();
        without_key.receipt.holder_secret = None;
        let mut other_lottery = first.clone();
        other_lottery.lottery_id = Hash([0xee; 32]);
        for other in [file("A2"), without_key, other_lottery] {
            assert!(other.write(&path).is_err());
            assert_eq!(ReceiptFile::read(&path).unwrap(), first);
        }
    }
}
