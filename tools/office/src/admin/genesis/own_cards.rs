//! Compares a genesis with an institution's own cards.
//!
//! Equal digits of a genesis prove only that all institutions have the same file. Its maker could have put its own
//! keys under their names, and only the owner of a card can notice that.

use std::path::PathBuf;

use cairn_client::failure::Failure;
use cairn_ledger::chain::Chain;
use cairn_ledger::hash::Hash;
use cairn_ledger::spelling::name as spelling;
use cairn_proto::v1;

use crate::keys::card::{self, Contents, role_word};

/// A card that a genesis has with all its fields.
#[derive(Debug)]
pub struct Match {
    /// The card's file.
    pub path: PathBuf,
    /// The number of its member.
    pub raft_id: u64,
    /// How many authors it has besides the office.
    pub authors: usize,
}

/// Fails unless the genesis has each card as it is, and no other key under a name of these cards than the `accepted`
/// ones: an author's public key, or a member's cosigning key.
pub fn compare(chain: &Chain, paths: &[PathBuf], accepted: &[Hash]) -> Result<Vec<Match>, Failure> {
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
        matches.push(Match {
            path: path.clone(),
            raft_id,
            authors: card.authors.len(),
        });
    }
    let mut others = other_keys(chain, &cards, &matches);
    if let Some(unused) = (accepted.iter()).find(|key| others.iter().all(|it| it.0 != key.0))
        && problems.is_empty()
    {
        return Err(Failure::Usage(format!(
            "--accept {unused}: the genesis has no such further key under your name; correct it, or leave it out"
        )));
    }
    others.retain(|(key, _)| accepted.iter().all(|it| it.0 != *key));
    problems.extend(others.iter().map(|(key, whose)| {
        let key = hex::encode(key);
        format!("{whose} is not on your card. Only if you hold its key, add --accept {key}")
    }));
    match problems.is_empty() {
        true => Ok(matches),
        false => Err(Failure::InvalidProof(format!(
            "the genesis does not match your card:\n  {}\nStart no node with it. Tell the other institutions, and \
             send your card to its maker again",
            problems.join("\n  ")
        ))),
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
        found.push(format!("member {raft_id} has another {field}"));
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
                found.extend(fields.map(|field| format!("{which} has another {field}")));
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
    differing!(Author, own, listed; name, role, seed_key, seed_key_proof; public_key)
}

/// The members and authors that have a name of these cards, but are on none: the key of each, and who it is.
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
    let mut others = Vec::new();
    for member in &chain.members.members {
        let (raft_id, name) = (member.raft_id, &member.institution);
        if is_ours(name) && matches.iter().all(|it| it.raft_id != raft_id) {
            others.push((
                &member.cosign_key[..],
                format!("member {raft_id}, \"{name}\","),
            ));
        }
    }
    for author in &chain.genesis.authors {
        let (key, name) = (&author.public_key, &author.name);
        let has_it = |card: &Contents| {
            card.member.office_key == key || card.authors.iter().any(|it| it.public_key == key)
        };
        if is_ours(name) && !cards.iter().any(has_it) {
            let role = role_word(author.role());
            others.push((&key[..], format!("the author \"{name}\" ({role})")));
        }
    }
    others
}

/// Commands find an author by any such spelling of its name, and people read them as one.
fn is_alike(one: &str, other: &str) -> bool {
    let letters = |name| spelling::name(name).replace(|c: char| !c.is_alphanumeric(), "");
    letters(one) == letters(other)
}
