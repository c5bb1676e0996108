//! The manifest of a backup: which files it has, and what certifies them.

use anyhow::ensure;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::SnapshotFile;
use prost::Message as _;
use serde::{Deserialize, Serialize};

/// The version of the manifest format that this program writes and reads.
const FORMAT: u32 = 1;

/// One backup.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Manifest {
    /// The version of the manifest's format.
    pub format: u32,
    /// The chain id, in hex.
    pub chain_id: String,
    /// The `raft_id` of the member that made the backup.
    pub member: u64,
    /// The height of the last block.
    pub height: u64,
    /// When it was made, in Unix milliseconds.
    pub made_ms: u64,
    /// The last block's `cairn.v1.Checkpoint`, in hex.
    pub certificate: String,
    /// The database's files.
    pub files: Vec<StoredFile>,
}

/// A file of the database.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StoredFile {
    /// Its file name in the database.
    pub name: String,
    /// Its length.
    pub bytes: u64,
    /// When it was written, in Unix nanoseconds.
    pub modified_ns: u64,
    /// Its BLAKE3 hash in hex, which is its name in the store.
    pub hash: String,
}

impl StoredFile {
    /// Whether it is an SST file, which never changes.
    pub fn is_table(&self) -> bool {
        self.name.ends_with(".sst")
    }
}

impl Manifest {
    /// An empty manifest in the current format.
    pub fn new(chain_id: &Hash, member: u64, height: u64, made_ms: u64) -> Manifest {
        Manifest {
            format: FORMAT,
            chain_id: chain_id.to_string(),
            member,
            height,
            made_ms,
            certificate: String::new(),
            files: Vec::new(),
        }
    }

    /// Decodes the certificate of the backup's last block.
    pub fn certificate(&self) -> anyhow::Result<v1::Checkpoint> {
        Ok(v1::Checkpoint::decode(
            &hex::decode(&self.certificate)?[..],
        )?)
    }

    /// The header in that certificate, which is not verified. It is empty if that is damaged.
    pub fn header(&self) -> v1::Header {
        v1::Header::decode(self.certificate().unwrap_or_default().header).unwrap_or_default()
    }

    /// The size of all its files.
    pub fn bytes(&self) -> u64 {
        self.files.iter().map(|file| file.bytes).sum()
    }

    /// Parses and validates a manifest of `chain_id`. It is untrusted, because others may write to the store.
    pub fn read(bytes: &[u8], chain_id: &Hash) -> anyhow::Result<Manifest> {
        let manifest: Manifest = serde_json::from_slice(bytes)?;
        ensure!(
            manifest.format == FORMAT,
            "format {} is not known to this version of cairn-node",
            manifest.format
        );
        ensure!(
            manifest.chain_id == chain_id.to_string(),
            "it belongs to the ledger {}",
            manifest.chain_id
        );
        for file in &manifest.files {
            let (name, bytes) = (file.name.clone(), file.bytes);
            let plain = SnapshotFile { name, bytes }.is_plain();
            ensure!(
                plain && blake3::Hash::from_hex(&file.hash).is_ok(),
                "it lists an invalid file name: {file:?}"
            );
        }
        Ok(manifest)
    }
}
