//! Cards: files with an institution's name, role, address and public keys, and with its further authors.
//!
//! A card contains no secrets. A genesis and a change of members are made from the cards of their
//! institutions, so nobody copies keys by hand.

use std::path::{Path, PathBuf};

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_client::key_file::public_part::PublicPart;
use cairn_client::key_file::{self, Purpose};
use cairn_client::remedy::Remedy;
use cairn_client::text::fingerprint;
use cairn_ledger::data::address::Address;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use cairn_proto::v1;
use serde::{Deserialize, Serialize};

use crate::toml_file::{self, hex_bytes, peer_id};

/// What a card says, in its spelling.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Card {
    /// The institution's name.
    pub institution: String,
    /// The member's role: notary, government or institute.
    pub role: String,
    /// Address at which the other members reach its node.
    pub address: String,
    /// Cosigns checkpoints.
    pub cosign_key: String,
    /// Identifies the node.
    pub peer_id: String,
    /// Signs contributions to lotteries.
    pub seed_key: String,
    /// Proves that the institution has the seed key.
    pub seed_key_proof: String,
    /// The governance key, which signs changes of members.
    pub office_key: String,
}

/// An institution's key files, whose public parts a card contains.
#[derive(Debug, Clone)]
pub struct KeyFiles {
    /// The node's network key.
    pub network: PathBuf,
    /// The node's cosigning key.
    pub cosign: PathBuf,
    /// The seed key.
    pub seed: PathBuf,
    /// The governance key, which is an author key.
    pub office: PathBuf,
}

/// Writes the card of an institution to a new file.
pub fn create(
    institution: String,
    role: String,
    address: String,
    keys: &KeyFiles,
    out: &Path,
) -> Result<Card, Failure> {
    let card = of_keys(institution, role, address, keys)?;
    write(Some(&card), &[], out)?;
    Ok(card)
}

/// The card that has the public parts of these keys.
pub(crate) fn of_keys(
    institution: String,
    role: String,
    address: String,
    keys: &KeyFiles,
) -> Result<Card, Failure> {
    check_address(&address)?;
    let [network, cosign, seed, office] = [
        public_part(Purpose::Network, &keys.network)?,
        public_part(Purpose::Cosign, &keys.cosign)?,
        public_part(Purpose::Seed, &keys.seed)?,
        public_part(Purpose::Author, &keys.office)?,
    ];
    Ok(Card {
        institution,
        role,
        address,
        cosign_key: cosign.public_key.unwrap_or_default(),
        peer_id: network.peer_id.unwrap_or_default(),
        seed_key: seed.public_key.unwrap_or_default(),
        seed_key_proof: seed.proof_of_possession.unwrap_or_default(),
        office_key: office.public_key.unwrap_or_default(),
    })
}

/// Fails unless other members can dial the address. A member that only dials out may have none.
pub(crate) fn check_address(address: &str) -> Result<(), Failure> {
    if !address.is_empty() {
        Address::to_dial(address).map_err(|error| Failure::failed(error.to_string()))?;
    }
    Ok(())
}

/// The table `[[author]]` of a card.
pub(crate) fn author_table(name: &str, role: &str, public_key: &str) -> toml::Table {
    let fields = [("name", name), ("role", role), ("public_key", public_key)];
    toml::Table::from_iter(fields.map(|(key, value)| (key.to_owned(), value.into())))
}

/// Writes a card with these tables `[[author]]` to a new file. An author's card has no `member`.
pub(crate) fn write(
    member: Option<&Card>,
    authors: &[toml::Table],
    out: &Path,
) -> Result<(), Failure> {
    let failed = |error: &dyn std::fmt::Display| {
        Failure::failed(format!("cannot write {}: {error}", out.display()))
    };
    let author = authors.to_vec();
    let text = toml::to_string(&CardFile { member, author }).map_err(|error| failed(&error))?;
    file::create(out, text.as_bytes()).map_err(|error| failed(&error))
}

/// Says what a card is, if somebody has given a name or a directory in its place.
fn expect_file(path: &Path) -> Result<(), Failure> {
    let problem = match path.try_exists() {
        Ok(false) => "there is no such file",
        Ok(true) if path.is_dir() => "it is a directory",
        _ => return Ok(()),
    };
    Err(Failure::failed(format!(
        "cannot read {}: {problem}. Specify a card: the file member.card or author.card",
        path.display()
    ))
    .with_remedy(Remedy::CreateCard))
}

/// Reads a card and its authors as they are written.
pub(crate) fn read_text(path: &Path) -> Result<(Card, Vec<toml::Table>), Failure> {
    expect_file(path)?;
    let CardFile { member, author } = toml_file::read(path)?;
    Ok((member, author))
}

pub(crate) fn public_part(purpose: Purpose, path: &Path) -> Result<PublicPart, Failure> {
    PublicPart::of(purpose, key_file::of_purpose(purpose, path)?, path)
}

/// What a card says, in the ledger's messages.
#[derive(Debug, Clone)]
pub struct Contents {
    /// The member, without a number.
    pub member: v1::Member,
    /// Its further authors.
    pub authors: Vec<v1::Author>,
}

/// Reads a member's card.
pub fn read(path: &Path) -> Result<Contents, Failure> {
    let (member, authors) = read_any(path)?;
    let member = member.ok_or_else(|| {
        Failure::failed(format!(
            "{} is the card of an author, not of a member",
            path.display()
        ))
        .with_remedy(Remedy::UseAuthorCard)
        .in_chinese("这不是成员机构的名片。请向该机构的运维人员索取 member.card。")
    })?;
    Ok(Contents { member, authors })
}

/// Reads the card of a member or of an author: the member, if there is one, and the authors.
pub fn read_any(path: &Path) -> Result<(Option<v1::Member>, Vec<v1::Author>), Failure> {
    expect_file(path)?;
    let CardFile::<Option<Member>, Author> { member, author } = toml_file::read(path)?;
    if member.is_none() && author.is_empty() {
        let message = format!(
            "{} is not a card: it has no member and no author",
            path.display()
        );
        return Err(Failure::failed(message).in_chinese("这个文件不是名片。"));
    }
    // Otherwise an institution could bring in a key under another one's name.
    if let Some(member) = &member
        && let Some(other) = author.iter().find(|it| it.name != member.institution)
    {
        return Err(Failure::failed(format!(
            "{}: an author is named \"{}\", but the authors on a card must have the institution's name, \"{}\"; \
             list other authors in the plan",
            path.display(),
            other.name,
            member.institution
        )));
    }
    let member = member.map(|member| v1::Member {
        raft_id: 0,
        ..member.format()
    });
    Ok((member, author.into_iter().map(Author::format).collect()))
}

impl Contents {
    /// The author that the office key becomes, unless the card has no such key or lists it among its authors.
    pub(crate) fn office(&self) -> Option<v1::Author> {
        let key = &self.member.office_key;
        let is_listed = self.authors.iter().any(|it| it.public_key == key);
        (!key.is_empty() && !is_listed).then(|| v1::Author {
            public_key: key.clone(),
            name: self.member.institution.clone(),
            role: self.member.role,
            ..v1::Author::default()
        })
    }
}

/// Digits with which people compare a member's card by telephone. They cover all that a change of members takes from
/// it, and so not its authors.
pub fn digits(member: &v1::Member) -> String {
    let unnumbered = v1::Member {
        raft_id: 0,
        ..member.clone()
    };
    fingerprint(&hash::plain(&canonical::encode(&unnumbered)))
}

/// The file, whose tables have the names of those in a plan.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct CardFile<M, A> {
    member: M,
    // Released programs refuse this key, so a card without authors lacks it.
    #[serde(default = "Vec::new", skip_serializing_if = "Vec::is_empty")]
    author: Vec<A>,
}

/// A member, as in cards and plans.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Member {
    /// 0 in a card: the member has no number yet.
    #[serde(default)]
    raft_id: u64,
    institution: String,
    role: MemberRole,
    #[serde(deserialize_with = "hex_bytes")]
    cosign_key: Bytes,
    #[serde(deserialize_with = "peer_id")]
    peer_id: Bytes,
    #[serde(deserialize_with = "hex_bytes")]
    seed_key: Bytes,
    #[serde(deserialize_with = "hex_bytes")]
    seed_key_proof: Bytes,
    #[serde(default, deserialize_with = "hex_bytes")]
    office_key: Bytes,
    #[serde(default)]
    address: String,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum MemberRole {
    Notary,
    Government,
    Institute,
}

impl Member {
    pub(crate) fn format(self) -> v1::Member {
        let role = match self.role {
            MemberRole::Notary => v1::Role::Notary,
            MemberRole::Government => v1::Role::Government,
            MemberRole::Institute => v1::Role::Institute,
        };
        v1::Member {
            raft_id: self.raft_id,
            institution: self.institution,
            role: role.into(),
            cosign_key: self.cosign_key,
            peer_id: self.peer_id,
            seed_key: self.seed_key,
            seed_key_proof: self.seed_key_proof,
            office_key: self.office_key,
            address: self.address,
        }
    }
}

/// An author, as in cards and plans.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Author {
    #[serde(deserialize_with = "hex_bytes")]
    public_key: Bytes,
    name: String,
    role: AuthorRole,
    #[serde(default, deserialize_with = "hex_bytes")]
    seed_key: Bytes,
    #[serde(default, deserialize_with = "hex_bytes")]
    seed_key_proof: Bytes,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum AuthorRole {
    Notary,
    Government,
    Institute,
    Organiser,
    Registrar,
    Authority,
    Health,
    PointOfSale,
}

impl Author {
    pub(crate) fn format(self) -> v1::Author {
        v1::Author {
            public_key: self.public_key,
            name: self.name,
            role: self.role.format().into(),
            seed_key: self.seed_key,
            seed_key_proof: self.seed_key_proof,
            approver: Default::default(),
        }
    }
}

impl AuthorRole {
    pub(crate) fn format(self) -> v1::Role {
        match self {
            AuthorRole::Notary => v1::Role::Notary,
            AuthorRole::Government => v1::Role::Government,
            AuthorRole::Institute => v1::Role::Institute,
            AuthorRole::Organiser => v1::Role::Organiser,
            AuthorRole::Registrar => v1::Role::Registrar,
            AuthorRole::Authority => v1::Role::Authority,
            AuthorRole::Health => v1::Role::Health,
            AuthorRole::PointOfSale => v1::Role::PointOfSale,
        }
    }
}
