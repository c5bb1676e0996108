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
use cairn_client::key_file::{self, Purpose};
use cairn_client::session::Session;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::address::Address;
use cairn_ledger::governance::members;
use cairn_proto::v1::{self, Role};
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

/// A ledger that runs already, and the number that its next new member gets.
#[derive(Debug, Clone)]
pub struct Joining {
    /// The number. It is wrong if another member is added first. 0: the node finds its number when it starts.
    pub raft_id: u64,
    genesis: bytes::Bytes,
}

impl Joining {
    /// Asks the ledger.
    pub async fn of(session: &Session) -> Result<Joining, Failure> {
        let state = session.map_message(members::NAMESPACE, &[]).await?;
        let state: v1::MembershipState = state.unwrap_or_default();
        Ok(Joining {
            raft_id: state.next_raft_id,
            genesis: session.chain.bytes.clone(),
        })
    }

    /// For a node that starts only after the members have prepared or made its change.
    pub fn without_number(chain: &Chain) -> Joining {
        Joining {
            raft_id: 0,
            genesis: chain.bytes.clone(),
        }
    }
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
/// the `roles`.
pub fn init(
    member: NewMember,
    roles: &[Role],
    joining: Option<&Joining>,
    out: &Path,
) -> Result<(Card, Vec<AuthorKeys>), Failure> {
    card::check_address(&member.address)?;
    let settings = settings(&member, joining);
    let keys = create_folder(out)?;
    for purpose in [
        Purpose::Network,
        Purpose::Cosign,
        Purpose::Seed,
        Purpose::Author,
    ] {
        key_file::create(purpose, key_path(&keys, purpose)?)?;
    }
    create_file(&out.join(NODE).join("node.toml"), settings.as_bytes())?;
    if let Some(joining) = joining {
        create_file(&out.join(NODE).join("genesis.bin"), &joining.genesis)?;
    }
    let roles = BTreeSet::from_iter(roles).into_iter();
    let authors = roles.map(|role| create_author(*role, out));
    let authors = authors.collect::<Result<Vec<_>, _>>()?;
    let card = card::of_keys(member.institution, member.role, member.address, &keys)?;
    let table = |author: &AuthorKeys| {
        let fields = [
            ("name", &card.institution),
            ("role", &author.role),
            ("public_key", &author.public_key),
        ];
        toml::Table::from_iter(fields.map(|(key, value)| (key.to_owned(), value.clone().into())))
    };
    let tables = Vec::from_iter(authors.iter().map(table));
    card::write(&card, &tables, &out.join(CARD))?;
    card::write(&card, &tables, &out.join(NODE).join(INITIAL_CARD))?;
    Ok((card, authors))
}

fn create_author(role: Role, out: &Path) -> Result<AuthorKeys, Failure> {
    let create =
        |purpose, path: &PathBuf| PublicPart::of(purpose, key_file::create(purpose, path)?, path);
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
pub fn rekey(old: &Path, purposes: &[Purpose], out: &Path) -> Result<Card, Failure> {
    let (mut card, authors) = card::read_text(old)?;
    let keys = create_folder(out)?;
    for purpose in Purpose::ALL
        .into_iter()
        .filter(|purpose| purposes.contains(purpose))
    {
        let path = key_path(&keys, purpose)?;
        key_file::create(purpose, path)?;
        let part = card::public_part(purpose, path)?;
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
    card::write(&card, &authors, &out.join(CARD))?;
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

/// Creates the folders, and returns where the keys belong.
fn create_folder(out: &Path) -> Result<KeyFiles, Failure> {
    let name = out.display();
    if cairn_files::volume::contents(out).is_ok_and(|files| !files.is_empty()) {
        return Err(Failure::failed(format!(
            "{name} is not empty, and keys are never overwritten; choose a new folder"
        )));
    }
    let node_keys = out.join(NODE).join("keys");
    cairn_files::create_private_folder(&node_keys)
        .map_err(|error| Failure::failed(format!("cannot create {name}: {error}")))?;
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
fn settings(member: &NewMember, joining: Option<&Joining>) -> String {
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
    let joining = joining.filter(|joining| joining.raft_id != 0);
    let joining = joining.map_or_else(String::new, |joining| {
        let raft_id = joining.raft_id;
        format!("raft_id = {raft_id}\n# Has no effect once the node has joined.\njoining = true\n")
    });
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
         {metrics_comment}metrics = \"127.0.0.1:7701\"\n\
         {joining}",
        member.grpc
    )
}
