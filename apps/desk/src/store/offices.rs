//! Other offices: the cards that they send about themselves, and all that the desk can name.

use std::collections::BTreeMap;
use std::fs;

use bytes::Bytes;
use cairn_client::authors;
use cairn_client::entries::KindSearch;
use cairn_client::session::Session;
use cairn_files::text_file;
use cairn_keys::Purpose;
use cairn_proto::v1::{self, EntryKind, Role};
use serde::{Deserialize, Serialize};

use crate::error::DeskError;
use crate::store::folder::{self, Folder, Upload};
use crate::store::keys::{Author, Keys};

/// The longest card, in bytes.
const MAX_CARD: u64 = 4_096;

/// What an office tells the organiser of a lottery about itself. It contains no secrets.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Card {
    /// The registered name.
    pub name: String,
    /// The author's id, in hex.
    pub author: String,
    /// The commitment of the tag key, in hex. Empty: it has none, because only notaries and registrars
    /// need one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub tag_key_commitment: String,
}

/// The file of a card.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CardFile {
    /// The card.
    pub lottery_office: Card,
}

/// Keeps the card in a file, if it is one.
pub fn receive_card(folder: &Folder, file: &Upload) -> Result<bool, DeskError> {
    let is_small = fs::metadata(&file.path).is_ok_and(|meta| meta.len() <= MAX_CARD);
    let text = match is_small {
        true => text_file::read_toml(&file.path).unwrap_or_default(),
        false => String::new(),
    };
    let Some(CardFile {
        lottery_office: card,
    }) = text_file::parse_toml::<CardFile>(&text).ok()
    else {
        return Ok(false);
    };
    let id = hex::decode(&card.author).unwrap_or_default();
    if id.len() != 32 {
        return Ok(false);
    }
    let path = folder.offices().join(format!("{}.toml", hex::encode(id)));
    folder::write(&path, text.as_bytes())?;
    let _ = fs::remove_file(&file.path);
    Ok(true)
}

/// The cards of other offices.
pub fn cards(folder: &Folder) -> Vec<Card> {
    let files = fs::read_dir(folder.offices())
        .into_iter()
        .flatten()
        .flatten();
    let cards = files.filter_map(|file| {
        let text = text_file::read_toml(&file.path()).ok()?;
        Some(
            text_file::parse_toml::<CardFile>(&text)
                .ok()?
                .lottery_office,
        )
    });
    let mut cards: Vec<Card> = cards.collect();
    cards.sort_by(|a, b| a.name.cmp(&b.name));
    cards
}

/// The card of this office. None if the ledger does not know its key.
pub fn own_card(keys: &Keys, authors: &[Author]) -> Option<Card> {
    // An office can have several keys, and cards are for these two parts.
    let has_part = |author: &&Author| matches!(author.role, Role::Notary | Role::Registrar);
    let author = authors.iter().find(has_part).or(authors.first())?;
    let tag = keys.of(Purpose::Tag).next();
    Some(Card {
        name: author.name.clone(),
        author: hex::encode(&author.id),
        tag_key_commitment: tag.map_or_else(String::new, |tag| hex::encode(&tag.public)),
    })
}

/// An author that entries can name.
#[derive(Debug)]
pub struct Office {
    /// The id, in hex.
    pub id: String,
    /// The registered name.
    pub name: String,
    /// The registered role.
    pub role: Role,
    /// The commitment of its tag key, if its card is here.
    pub tag: Option<String>,
}

/// The authors that were registered after the genesis. Their ids, names and roles never change.
#[derive(Debug)]
pub struct Registered {
    search: KindSearch,
    /// Each with its id as its key.
    authors: Vec<v1::Author>,
}

impl Default for Registered {
    fn default() -> Registered {
        Registered {
            search: KindSearch::new(EntryKind::AuthorRegister),
            authors: Vec::new(),
        }
    }
}

impl Registered {
    async fn update(&mut self, session: &Session) -> Result<&[v1::Author], DeskError> {
        let mut known: BTreeMap<Bytes, v1::Author> = self
            .authors
            .iter()
            .map(|it| (it.public_key.clone(), it.clone()))
            .collect();
        let mut all = Vec::new();
        for (_, envelope) in self.search.update(session).await? {
            let author = match known.remove(&envelope.subject) {
                Some(author) => Some(author),
                None => authors::of_id(session, &envelope.subject).await?,
            };
            let public_key = envelope.subject.clone();
            all.extend(author.map(|author| v1::Author {
                public_key,
                ..author
            }));
        }
        self.authors = all;
        Ok(&self.authors)
    }
}

impl Office {
    /// All authors. An index can lack one, so those whose cards are here are looked up, too.
    pub async fn all(
        session: &Session,
        later: &mut Registered,
        cards: &[Card],
    ) -> Result<Vec<Office>, DeskError> {
        let genesis = session.chain.genesis.authors.iter();
        let mut offices: Vec<Office> = genesis
            .chain(later.update(session).await?)
            .map(|author| Office {
                id: hex::encode(&author.public_key),
                name: author.name.clone(),
                role: author.role(),
                tag: None,
            })
            .collect();
        for card in cards {
            let tag = Some(card.tag_key_commitment.clone()).filter(|tag| !tag.is_empty());
            if let Some(known) = offices.iter_mut().find(|office| office.id == card.author) {
                known.tag = tag;
                continue;
            }
            let id = hex::decode(&card.author).unwrap_or_default();
            let author = authors::of_id(session, &id).await?;
            offices.extend(author.map(|author| Office {
                id: card.author.clone(),
                role: author.role(),
                name: author.name,
                tag,
            }));
        }
        Ok(offices)
    }
}
