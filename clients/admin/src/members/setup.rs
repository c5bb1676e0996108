//! Creates what an institution needs to be a member, in a new folder:
//!
//! ```text
//! member.card            for the other institutions; no secrets
//! office.key, seed.key   stay in the office
//! ROLE.key               a further author's key; with ROLE-tag.key for a notary or a registrar
//! node/                  goes to the node, as /etc/cairn: node.toml, initial.card, keys/network.key, keys/cosign.key
//! ```

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_client::json::words::role_word;
use cairn_client::key_file::public_part::PublicPart;
use cairn_client::key_file::{self, Passphrases, Purpose};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::address::Address;
use cairn_proto::v1::Role;
use serde::Serialize;

use crate::card::{self, Card, KeyFiles};

/// The name of the card in the folder.
pub const CARD: &str = "member.card";
/// The name of the subfolder that goes to the node.
pub const NODE: &str = "node";
/// Where a node listens for clients by default.
pub const DEFAULT_GRPC: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 7401);
/// The copy of the card beside the node's settings. A founder's node compares it with the genesis before its first start.
const INITIAL_CARD: &str = "initial.card";
/// The port for other members of a node that only dials out.
const DEFAULT_PORT: u16 = 7601;

/// An institution that becomes a member.
#[derive(Debug, Clone)]
pub struct NewMember {
    /// Its name.
    pub institution: String,
    /// Its role: notary, government or institute.
    pub role: String,
    /// Where the other members reach its node. Empty: the node only dials out.
    pub address: String,
    /// Where its node listens for clients.
    pub grpc: SocketAddr,
    /// Its node's data folder.
    pub data: PathBuf,
}

/// The key files of a further author.
#[derive(Debug, Serialize)]
pub struct AuthorKeys {
    /// Its role.
    pub role: String,
    /// The file of its author key.
    pub key: PathBuf,
    /// The public part of that key.
    pub public_key: String,
    /// The file of its tag key, if its role needs one in a lottery.
    pub tag_key: Option<PathBuf>,
    /// What a lottery's rules have of that key.
    pub tag_key_commitment: Option<String>,
}

/// Creates four keys, the card and the node's settings in the new directory `out`, and a further author for each of
/// the `roles`. An institution that joins an existing `ledger` also gets its genesis.
pub fn init(
    member: NewMember,
    roles: &[Role],
    ledger: Option<&Chain>,
    out: &Path,
    passphrases: Option<&Passphrases<'_>>,
) -> Result<(Card, Vec<AuthorKeys>), Failure> {
    card::check_address(&member.address)?;
    let settings = settings(&member);
    let keys = create_folder(out)?;
    for purpose in [
        Purpose::Network,
        Purpose::Cosign,
        Purpose::Seed,
        Purpose::Author,
    ] {
        key_file::create_protected(purpose, key_path(&keys, purpose)?, passphrases)?;
    }
    create_file(&out.join(NODE).join("node.toml"), settings.as_bytes())?;
    if let Some(ledger) = ledger {
        create_file(&out.join(NODE).join("genesis.bin"), &ledger.bytes)?;
    }
    let roles = BTreeSet::from_iter(roles).into_iter();
    let authors = roles.map(|role| create_author(*role, out, passphrases));
    let authors = authors.collect::<Result<Vec<_>, _>>()?;
    let card = card::of_keys(member.institution, member.role, member.address, &keys)?;
    let table = |author: &AuthorKeys| {
        card::author_table(&card.institution, &author.role, &author.public_key)
    };
    let tables = Vec::from_iter(authors.iter().map(table));
    card::write(Some(&card), &tables, &out.join(CARD))?;
    card::write(Some(&card), &tables, &out.join(NODE).join(INITIAL_CARD))?;
    Ok((card, authors))
}

fn create_author(
    role: Role,
    out: &Path,
    passphrases: Option<&Passphrases<'_>>,
) -> Result<AuthorKeys, Failure> {
    let create = |purpose, path: &PathBuf| {
        let secret = key_file::create_protected(purpose, path, passphrases)?;
        PublicPart::of(purpose, secret, path)
    };
    let needs_tags = [Role::Notary, Role::Registrar].contains(&role);
    let role = role_word(role);
    let key = out.join(format!("{role}.key"));
    let tag_key = needs_tags.then(|| out.join(format!("{role}-tag.key")));
    let tag = tag_key.as_ref().map(|path| create(Purpose::Tag, path));
    Ok(AuthorKeys {
        public_key: create(Purpose::Author, &key)?
            .public_key
            .unwrap_or_default(),
        tag_key_commitment: tag.transpose()?.and_then(|part| part.commitment),
        role,
        key,
        tag_key,
    })
}

/// Creates new keys for these `purposes` in the new folder `out`, and a card that has them in place of
/// those on the card `old`. It keeps the authors.
pub fn rekey(
    old: &Path,
    purposes: &[Purpose],
    out: &Path,
    passphrases: Option<&Passphrases<'_>>,
) -> Result<Card, Failure> {
    let (mut card, authors) = card::read_text(old)?;
    let keys = create_folder(out)?;
    for purpose in Purpose::ALL
        .into_iter()
        .filter(|purpose| purposes.contains(purpose))
    {
        let path = key_path(&keys, purpose)?;
        let secret = key_file::create_protected(purpose, path, passphrases)?;
        let part = PublicPart::of(purpose, secret, path)?;
        let public_key = part.public_key.unwrap_or_default();
        match purpose {
            Purpose::Network => card.peer_id = part.peer_id.unwrap_or_default(),
            Purpose::Cosign => card.cosign_key = public_key,
            Purpose::Seed => {
                card.seed_key = public_key;
                card.seed_key_proof = part.proof_of_possession.unwrap_or_default();
            }
            Purpose::Author | Purpose::Tag => card.office_key = public_key,
        }
    }
    card::write(Some(&card), &authors, &out.join(CARD))?;
    Ok(card)
}

fn key_path(keys: &KeyFiles, purpose: Purpose) -> Result<&Path, Failure> {
    match purpose {
        Purpose::Network => Ok(&keys.network),
        Purpose::Cosign => Ok(&keys.cosign),
        Purpose::Seed => Ok(&keys.seed),
        Purpose::Author => Ok(&keys.office),
        Purpose::Tag => Err(Failure::usage("a card has no tag key")),
    }
}

/// Creates the private directory `inner`, which is `out` or below it. Fails unless `out` is new or empty.
pub(crate) fn create_empty(out: &Path, inner: &Path) -> Result<(), Failure> {
    let name = out.display();
    if cairn_files::volume::contents(out).is_ok_and(|files| !files.is_empty()) {
        return Err(Failure::failed(format!(
            "{name} is not empty, and keys are never overwritten; choose a new directory"
        )));
    }
    cairn_files::create_private_folder(inner)
        .map_err(|error| Failure::failed(format!("cannot create {name}: {error}")))
}

/// Creates the directories, and returns where the keys belong.
fn create_folder(out: &Path) -> Result<KeyFiles, Failure> {
    let node_keys = out.join(NODE).join("keys");
    create_empty(out, &node_keys)?;
    Ok(KeyFiles {
        network: node_keys.join("network.key"),
        cosign: node_keys.join("cosign.key"),
        seed: out.join("seed.key"),
        office: out.join("office.key"),
    })
}

fn create_file(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    file::create(path, bytes)
        .map_err(|error| Failure::failed(format!("cannot write {}: {error}", path.display())))
}

/// The text of `node.toml`.
fn settings(member: &NewMember) -> String {
    let address = Address::recorded(&member.address);
    let ip = address
        .as_ref()
        .and_then(|at| at.host().parse::<IpAddr>().ok());
    let port = address.as_ref().map_or(DEFAULT_PORT, Address::port);
    // The address on the card may be a router's, which this machine cannot listen on.
    let listen = match (ip, &address) {
        (Some(ip), Some(address)) if ip.is_loopback() => address.to_string(),
        (Some(IpAddr::V6(_)), _) => format!("[::]:{port}"),
        _ => format!("0.0.0.0:{port}"),
    };
    let data = toml::Value::from(member.data.to_string_lossy().into_owned());
    // A node on another port may share its machine with other nodes, which cannot all serve metrics on one port.
    let metrics_comment = if member.grpc == DEFAULT_GRPC {
        ""
    } else {
        "# "
    };
    format!(
        "# Paths are relative to this file. All settings: reference/settings.md in the manual.\n\
         genesis = \"genesis.bin\"\n\
         data = {data}\n\
         network_key = \"keys/network.key\"\n\
         cosign_key = \"keys/cosign.key\"\n\
         # For the other members.\n\
         listen = \"{listen}\"\n\
         # For clients.\n\
         grpc = \"{}\"\n\
         # For Prometheus, whose alerts tell you when the node needs you.\n\
         {metrics_comment}metrics = \"127.0.0.1:7701\"\n",
        member.grpc
    )
}
