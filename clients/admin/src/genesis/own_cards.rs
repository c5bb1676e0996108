//! Compares a genesis with an institution's own cards.
//!
//! Equal digits of a genesis prove only that all institutions have the same file. Its maker could have put its own
//! keys under their names, and only the owner of a card can notice that.

use std::path::PathBuf;

use cairn_client::failure::Failure;
use cairn_client::json::words::role_word;
use cairn_client::remedy::Remedy;
use cairn_ledger::apps::spelling::name as spelling;
use cairn_ledger::chain::Chain;
use cairn_proto::v1;
use unicode_security::skeleton;

use crate::card::{self, Contents};

/// A card that a genesis has with all its fields.
#[derive(Debug)]
pub struct Match {
    /// The card's file.
    pub path: PathBuf,
    /// The number of its member.
    pub raft_id: u64,
    /// How many authors it has besides the office.
    pub authors: usize,
    /// Those of its authors, including the office, to which the genesis gives an approver. A card cannot specify one.
    pub with_approver: Vec<v1::Author>,
}

/// Fails unless the genesis has each card as it is, and no other key under a name of these cards than the `accepted`
/// ones.
pub fn compare(
    chain: &Chain,
    paths: &[PathBuf],
    accepted: &[Vec<u8>],
) -> Result<Vec<Match>, Failure> {
    let cards = paths.iter().map(|path| card::read(path));
    let cards = cards.collect::<Result<Vec<_>, _>>()?;
    let (mut matches, mut problems) = (Vec::new(), Vec::new());
    for (path, card) in paths.iter().zip(&cards) {
        let (raft_id, differences) = differences(chain, card);
        problems.extend(
            differences
                .iter()
                .map(|it| format!("{}: {it}", path.display())),
        );
        let with_approver = chain
            .genesis
            .authors
            .iter()
            .filter(|author| !author.approver.is_empty() && has_key(card, &author.public_key));
        matches.push(Match {
            with_approver: with_approver.cloned().collect(),
            path: path.clone(),
            raft_id,
            authors: card.authors.len(),
        });
    }
    let mut others = other_keys(chain, &cards, &matches);
    if let Some(unused) = (accepted.iter()).find(|key| others.iter().all(|it| it.0 != &key[..]))
        && problems.is_empty()
    {
        return Err(Failure::usage(format!(
            "the accepted key {} is not an additional key under your name in the genesis; correct the key, or omit it",
            hex::encode(unused)
        )));
    }
    others.retain(|(key, _)| accepted.iter().all(|it| it != key));
    problems.extend(
        others
            .iter()
            .map(|(_, whose)| format!("{whose} is not on your card")),
    );
    let keys = Vec::from_iter(others.iter().map(|(key, _)| hex::encode(key)));
    let remedy = (!keys.is_empty()).then_some(Remedy::AcceptKeys(keys));
    match problems.is_empty() {
        true => Ok(matches),
        false => Err(Failure::invalid_proof(format!(
            "the genesis does not match your card:\n  {}\n\
             Do not start a node with this genesis. Notify the other institutions, and send your card again to the \
             institution that created the genesis",
            problems.join("\n  ")
        )).with_remedy(remedy)),
    }
}

/// The number of the member that is most like the card, or 0, and what the genesis has differently.
fn differences(chain: &Chain, card: &Contents) -> (u64, Vec<String>) {
    let own = &card.member;
    let is_related = |it: &&v1::Member| {
        is_alike(&it.institution, &own.institution)
            || it.cosign_key == own.cosign_key
            || it.peer_id == own.peer_id
    };
    let related = chain.members.members.iter().filter(is_related);
    let Some(member) = related.min_by_key(|it| member_fields(own, it).len()) else {
        let absent = format!("no member is named \"{}\"", own.institution);
        return (0, vec![absent]);
    };
    let (raft_id, mut found) = (member.raft_id, Vec::new());
    for field in member_fields(own, member) {
        found.push(format!("member {raft_id} has a different {field}"));
    }
    for own in card.office().iter().chain(&card.authors) {
        let which = match own.public_key == card.member.office_key {
            true => "your office".to_owned(),
            false => format!("your author with the role {}", role_word(own.role())),
        };
        let mut authors = chain.genesis.authors.iter();
        match authors.find(|it| it.public_key == own.public_key) {
            None => found.push(format!("no author has the public_key of {which}")),
            Some(listed) => {
                let fields = author_fields(own, listed).into_iter();
                found.extend(fields.map(|field| format!("{which} has a different {field}")));
            }
        }
    }
    (raft_id, found)
}

/// The names of the fields in which two messages differ. It does not compile unless it is given all fields.
macro_rules! differing {
    ($message:ident, $own:ident, $listed:ident; $($field:ident),+; $($ignored:ident),*) => {{
        let v1::$message { $($field,)+ $($ignored: _,)* } = $own;
        let fields = [$((*$field != $listed.$field).then_some(stringify!($field))),+];
        fields.into_iter().flatten().collect()
    }};
}

fn member_fields(own: &v1::Member, listed: &v1::Member) -> Vec<&'static str> {
    differing!(Member, own, listed;
        institution, role, address, cosign_key, peer_id, seed_key, seed_key_proof, office_key; raft_id)
}

fn author_fields(own: &v1::Author, listed: &v1::Author) -> Vec<&'static str> {
    differing!(Author, own, listed; name, role, seed_key, seed_key_proof; public_key, approver)
}

/// Each key of the members and authors that have a name of these cards, but are on none, and whose it is.
fn other_keys<'a>(
    chain: &'a Chain,
    cards: &[Contents],
    matches: &[Match],
) -> Vec<(&'a [u8], String)> {
    let is_ours = |name: &str| {
        cards
            .iter()
            .any(|it| is_alike(name, &it.member.institution))
    };
    let mut others: Vec<(&[u8], String)> = Vec::new();
    let mut add = |key: &'a [u8], whose| {
        if !key.is_empty() && others.iter().all(|it| it.0 != key) {
            others.push((key, whose));
        }
    };
    for member in &chain.members.members {
        let (raft_id, name) = (member.raft_id, &member.institution);
        if is_ours(name) && matches.iter().all(|it| it.raft_id != raft_id) {
            let keys = [
                ("cosign_key", &member.cosign_key),
                ("peer_id", &member.peer_id),
                ("seed_key", &member.seed_key),
                ("office_key", &member.office_key),
            ];
            for (field, key) in keys {
                add(key, format!("the {field} of member {raft_id}, \"{name}\","));
            }
        }
    }
    for author in &chain.genesis.authors {
        let (key, name) = (&author.public_key, &author.name);
        if is_ours(name) && !cards.iter().any(|card| has_key(card, key)) {
            let whose = format!("the author \"{name}\" ({})", role_word(author.role()));
            add(key, format!("the key of {whose}"));
            add(&author.seed_key, format!("the seed_key of {whose}"));
        }
    }
    others
}

/// Whether this is the key of the card's office, or of one of its further authors.
fn has_key(card: &Contents, key: &[u8]) -> bool {
    card.member.office_key == key || card.authors.iter().any(|author| author.public_key == key)
}

/// Commands find an author by any such spelling of its name, and people read them as one. They also mistake letters
/// for others of the same shape, which differ between upper and lower case.
fn is_alike(one: &str, other: &str) -> bool {
    let letters = |name: &str| spelling::name(name).replace(|c: char| !c.is_alphanumeric(), "");
    let shapes = |name: &str| String::from_iter(skeleton(name));
    let folded = |name| shapes(&letters(name));
    let shaped = |name| shapes(&letters(&shapes(name)));
    folded(one) == folded(other) || shaped(one) == shaped(other)
}
