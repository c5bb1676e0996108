//! Finds an author by its name, so that nobody has to type a key.

use std::collections::BTreeSet;
use std::str::FromStr;

use bytes::Bytes;
use cairn_ledger::apps::spelling::name as spelling;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers::NAMESPACE;
use cairn_proto::v1::{self, EntryKind, Role};

use crate::authors::Signer;
use crate::entries;
use crate::failure::Failure;
use crate::ids::parse_hash;
use crate::index::RequiredAnswers;
use crate::session::Session;
use crate::text::NEAR;

/// Number of names that are suggested.
const MAX_SUGGESTED: usize = 5;
/// A text with this number of hex digits and no other letters is an id with a mistake, not a name.
const ID_DIGITS: usize = 32;

/// How people name an author.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AuthorKey {
    /// By its id, 64 hex digits.
    Id(Hash),
    /// By its registered name.
    Name(String),
}

impl FromStr for AuthorKey {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut letters = text.chars().filter(|c| c.is_alphanumeric());
        let is_id = letters.clone().count() >= ID_DIGITS && letters.all(|c| c.is_ascii_hexdigit());
        match parse_hash(text) {
            Ok(id) => Ok(AuthorKey::Id(id)),
            Err(why) if is_id => Err(why),
            Err(_) if text.trim().is_empty() => Err("must be 64 hex digits, or a name".to_owned()),
            Err(_) => Ok(AuthorKey::Name(text.trim().to_owned())),
        }
    }
}

impl AuthorKey {
    /// The author's id. A name is looked up among the authors with this role (`named`).
    pub async fn id(&self, session: &Session, role: Role) -> Result<Hash, Failure> {
        let name = match self {
            AuthorKey::Id(id) => return Ok(*id),
            AuthorKey::Name(name) => name,
        };
        let id = named(session, name, role).await?.id;
        Hash::from_slice(&id).ok_or_else(|| {
            Failure::invalid_proof(format!("the id of \"{name}\" does not have 32 bytes"))
        })
    }
}

/// How many indexes have to list the authors before a name counts as unique. A user who has passed only one node relies
/// on that node.
pub fn required_indexes(session: &Session) -> RequiredAnswers {
    if session.selector().nodes.count() > 1 {
        RequiredAnswers::Two
    } else {
        RequiredAnswers::One
    }
}

/// The author with this name and role, such as a shop; `Role::Unspecified` stands for any. Case, blanks and marks in the name make no
/// difference. Fails with similar names if there is none, and with the ids if there are several.
///
/// The authors of the genesis come first. Only if none of them has the name, all registrations
/// are read, because the map has no index of names.
pub(crate) async fn named(session: &Session, name: &str, role: Role) -> Result<Signer, Failure> {
    let genesis = session.chain.genesis.authors.iter();
    let mut authors = Vec::new();
    for id in genesis
        .filter(|author| has_role(author, role))
        .map(|author| &author.public_key)
    {
        authors.extend(current(session, id, role).await?);
    }
    if !authors
        .iter()
        .any(|signer| is_similar(&signer.author.name, name))
    {
        for id in registered(session).await? {
            authors.extend(current(session, &id, role).await?);
        }
    }
    choose(authors, name)
}

fn has_role(author: &v1::Author, role: Role) -> bool {
    role == Role::Unspecified || author.role() == role
}

/// The author with this id, if it has the role and can sign.
async fn current(session: &Session, id: &Bytes, role: Role) -> Result<Option<Signer>, Failure> {
    let author: Option<v1::Author> = session.map_message(NAMESPACE, id).await?;
    let author = author.filter(|author| has_role(author, role) && !author.public_key.is_empty());
    let id = id.clone();
    Ok(author.map(|author| Signer { id, author }))
}

/// The ids of the authors that were registered after the genesis.
async fn registered(session: &Session) -> Result<BTreeSet<Bytes>, Failure> {
    let entries = entries::of_kind(session, EntryKind::AuthorRegister).await?;
    let subjects = entries.into_iter().map(|(_, envelope)| envelope.subject);
    Ok(subjects.filter(|subject| !subject.is_empty()).collect())
}

fn is_similar(one: &str, other: &str) -> bool {
    spelling::name(one) == spelling::name(other)
}

fn choose(authors: Vec<Signer>, name: &str) -> Result<Signer, Failure> {
    let names: Vec<String> = authors
        .iter()
        .map(|signer| signer.author.name.clone())
        .collect();
    let mut found: Vec<Signer> = authors
        .into_iter()
        .filter(|signer| is_similar(&signer.author.name, name))
        .collect();
    match (found.pop(), found.is_empty()) {
        (Some(signer), true) => Ok(signer),
        (Some(signer), false) => {
            let ids = found
                .iter()
                .chain([&signer])
                .map(|signer| hex::encode(&signer.id));
            let ids = ids.collect::<Vec<_>>().join(", ");
            Err(Failure::failed(format!(
                "several authors are called \"{name}\"; use the id of one of them: {ids}"
            )))
        }
        (None, _) => Err(Failure::not_found(match suggestions(&names, name)[..] {
            [] => format!("no suitable author is called \"{name}\", or similar"),
            ref suggestions => format!(
                "no suitable author is called \"{name}\"; there is: {}",
                suggestions.join(", ")
            ),
        })),
    }
}

/// The names that are most similar to `name`.
fn suggestions<'a>(names: &'a [String], name: &str) -> Vec<&'a str> {
    let wanted = spelling::name(name);
    let similarity = |other: &str| {
        let other = spelling::name(other);
        match !wanted.is_empty() && (other.contains(&wanted) || wanted.contains(&other)) {
            true => 1.0,
            false => strsim::normalized_damerau_levenshtein(&other, &wanted),
        }
    };
    let suggestions = names.iter().map(|name| (similarity(name), name.as_str()));
    let mut suggestions: Vec<(f64, &str)> = suggestions
        .filter(|(similarity, _)| *similarity >= NEAR)
        .collect();
    suggestions.sort_by(|a, b| b.0.total_cmp(&a.0));
    suggestions.truncate(MAX_SUGGESTED);
    suggestions.into_iter().map(|(_, name)| name).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn an_author_is_named_by_id_or_by_name() {
        let id = "5c".repeat(32);
        let key = |text: &str| text.parse::<AuthorKey>();
        assert_eq!(key(&format!(" {id} ")), Ok(AuthorKey::Id(Hash([0x5c; 32]))));
        for name in ["湖滨药店", "Cafe 24", "ABC"] {
            assert_eq!(
                key(&format!("{name} ")),
                Ok(AuthorKey::Name(name.to_owned()))
            );
        }
        // An id that was not copied completely, or not alone.
        for invalid in [&id[1..], &format!("{id}\u{200b}"), " "] {
            assert!(key(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn an_author_is_chosen_by_its_name_or_similar_ones_are_listed() {
        let shops = |names: &[&str]| -> Vec<Signer> {
            let shop = |(id, name): (u8, &&str)| Signer {
                id: vec![id; 32].into(),
                author: v1::Author {
                    name: (*name).to_owned(),
                    ..Default::default()
                },
            };
            (1..).zip(names).map(shop).collect()
        };
        let names = [
            "Lakeside Pharmacy",
            "湖滨药店",
            "North Store",
            "North Store",
        ];
        for written in ["lakeside  pharmacy", "Lakeside-Pharmacy"] {
            assert_eq!(choose(shops(&names), written).unwrap().id[0], 1);
        }
        let failure = |name: &str| choose(shops(&names), name).unwrap_err().to_string();
        assert!(failure("Lakeside Farmacy").ends_with("there is: Lakeside Pharmacy"));
        assert!(failure("湖滨").ends_with("there is: 湖滨药店"));
        assert!(failure("Harbour").ends_with("or similar"));
        assert!(failure("north store").contains("several authors"));
    }
}
