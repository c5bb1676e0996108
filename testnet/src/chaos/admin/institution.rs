//! An institution of a campaign, with its keys and cards.

use std::path::{Path, PathBuf};

use crate::harness::cairn::{Cairn, Field, args};
use crate::harness::institutions::Role;
use crate::harness::ports::Ports;

/// What a node is started with.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct NodeKeys {
    pub raft_id: u64,
    pub network: PathBuf,
    pub cosign: PathBuf,
}

impl NodeKeys {
    /// Takes the keys that a folder of `cairn member init` or `cairn member rekey` has.
    pub fn take_from(&mut self, folder: &Path) {
        for (name, key) in [("network", &mut self.network), ("cosign", &mut self.cosign)] {
            let path = folder.join(format!("node/keys/{name}.key"));
            if path.exists() {
                *key = path;
            }
        }
    }
}

/// An institution, as the ledger knows it.
#[derive(Debug, Clone)]
pub(super) struct Member {
    pub name: String,
    pub role: Role,
    pub machine: u64,
    pub keys: NodeKeys,
    pub office: PathBuf,
    /// The id of its office as an author, in hex.
    pub office_id: String,
    /// All its cards, the newest last.
    pub cards: Vec<PathBuf>,
}

/// Makes the keys and the card of an institution in `folder`.
pub(super) async fn init(
    cairn: &Cairn,
    folder: &Path,
    role: Role,
    machine: u64,
    ports: &Ports,
) -> anyhow::Result<Member> {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    let mut init = args!["member", "init", "--institution", *name];
    init.extend(args!["--role", role.name()]);
    init.extend(args!["--address", ports.peers.to_string(), "--out", folder]);
    let office_id = Field(&cairn.run(init).await?, "office_key").text()?;
    let mut keys = NodeKeys::default();
    keys.take_from(folder);
    Ok(Member {
        name: name.into_owned(),
        role,
        machine,
        keys,
        office: folder.join("office.key"),
        office_id,
        cards: vec![folder.join("member.card")],
    })
}
