//! An author's card, with which the members register the author or replace its key.
//!
//! The card has a name, a role and a public key, so nobody copies a key by hand. A member's card can stand in for it,
//! because that lists the institution's further authors in the same way.

use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::json::words::role_word;
use cairn_client::key_file::{self, Passphrases, Purpose};
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::sign::check_format;
use cairn_client::text::fingerprint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use cairn_ledger::runtime::signers::KEY_NAMESPACE;
use cairn_proto::v1::{self, EntryKind, Role};

use crate::card;
use crate::members::setup::create_empty;

/// The files of a new author.
#[derive(Debug)]
pub struct Created {
    /// What the card says.
    pub author: v1::Author,
    /// The card.
    pub card: PathBuf,
    /// The secret key.
    pub key: PathBuf,
}

/// Creates the directory `out` with an author's card. Creates a key there, unless the author has an `existing_key`.
pub fn create(
    name: &str,
    role: Role,
    existing_key: Option<&Path>,
    out: &Path,
    passphrases: Option<&Passphrases<'_>>,
) -> Result<Created, Failure> {
    let existing = existing_key.map(key_file::author).transpose()?;
    create_empty(out, out)?;
    let key = existing_key.map_or_else(|| out.join("author.key"), Path::to_owned);
    let signer = match existing {
        Some(signer) => signer,
        None => {
            key_file::create_protected(Purpose::Author, &key, passphrases)?;
            key_file::author(&key)?
        }
    };
    let author = v1::Author {
        public_key: signer.public_key().to_vec().into(),
        name: name.to_owned(),
        role: role.into(),
        ..v1::Author::default()
    };
    check_format(EntryKind::AuthorRegister, &canonical::encode(&author))?;
    let card = out.join("author.card");
    let table = card::author_table(name, &role_word(role), &hex::encode(&author.public_key));
    card::write(None, &[table], &card)?;
    Ok(Created { author, card, key })
}

/// Digits with which two people compare an author's public key by telephone.
pub fn digits(public_key: &[u8]) -> String {
    fingerprint(&hash::plain(public_key))
}

/// The author on a card that is not registered yet. `role` chooses among several.
pub async fn to_register(
    session: &Session,
    path: &Path,
    role: Option<Role>,
) -> Result<v1::Author, Failure> {
    let authors = card::read_any(path)?.1;
    if authors.is_empty() {
        return Err(Failure::failed(format!(
            "{} is the card of a member, and lists no additional authors",
            path.display()
        ))
        .with_remedy(Remedy::AddMember));
    }
    only_new(session, path, authors, role).await
}

/// The author on a card whose key the ledger has never seen. That can also be a member's office.
pub async fn with_new_key(
    session: &Session,
    path: &Path,
    role: Option<Role>,
) -> Result<v1::Author, Failure> {
    let (member, mut authors) = card::read_any(path)?;
    let contents = member.map(|member| card::Contents {
        member,
        authors: authors.clone(),
    });
    authors.extend(contents.and_then(|contents| contents.office()));
    only_new(session, path, authors, role).await
}

/// The authors whose keys the ledger has never seen.
pub async fn unknown(
    session: &Session,
    authors: Vec<v1::Author>,
) -> Result<Vec<v1::Author>, Failure> {
    let mut unknown = Vec::new();
    for author in authors {
        let known = session.map_message::<v1::AuthorKey>(KEY_NAMESPACE, &author.public_key);
        if known.await?.is_none() {
            unknown.push(author);
        }
    }
    Ok(unknown)
}

async fn only_new(
    session: &Session,
    path: &Path,
    mut authors: Vec<v1::Author>,
    role: Option<Role>,
) -> Result<v1::Author, Failure> {
    let name = path.display();
    if let Some(role) = role {
        let on_card = roles(&authors);
        authors.retain(|author| author.role() == role);
        if authors.is_empty() {
            let role = role_word(role);
            return Err(Failure::failed(format!(
                "{name} has no author with the role {role}, only: {on_card}"
            )));
        }
    }
    match &unknown(session, authors).await?[..] {
        [author] => Ok(author.clone()),
        [] => Err(Failure::failed(format!(
            "{name} has no key that is new to the ledger: this change is recorded already, or the card has a \
             former key, which cannot be used again"
        )).with_remedy(Remedy::CreateAuthorKey)),
        several => Err(Failure::usage(format!(
            "{name} has several new keys, and each key needs a separate change; their roles are: {}",
            roles(several)
        )).with_remedy(Remedy::ChooseRole)),
    }
}

fn roles(authors: &[v1::Author]) -> String {
    Vec::from_iter(authors.iter().map(|author| role_word(author.role()))).join(", ")
}
