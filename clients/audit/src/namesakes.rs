//! Finds an author by its name, which several authors may have.

use cairn_client::author_search::{AuthorKey, required_indexes};
use cairn_client::failure::Failure;
use cairn_client::index::RequiredAnswers;
use cairn_client::json::words::role_word;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{EntryKind, Role};

use crate::authors::{self, Authors, Registered};
use crate::filter::{Filter, is_same_name};
use crate::search::Search;

/// The cause key of [`find`] if several authors have the name.
pub const AUTHOR_AMBIGUOUS: &str = "AUTHOR_AMBIGUOUS";

/// Returns the id of the author with this registered name. Case, blanks and marks make no difference.
///
/// Fails with [`AUTHOR_AMBIGUOUS`] and a list of ids if several authors have the name. Revoked authors count too.
///
/// A node that hid a namesake would choose the author, so the call needs the indexes of two institutions, and reads all
/// blocks without them. A session with only one node relies on that node's index.
///
/// ```no_run
/// # async fn read(session: &cairn_client::session::Session) -> Result<(), cairn_client::failure::Failure> {
/// let office = cairn_audit::namesakes::find(session, "Licensing Office").await?;
/// let licence = cairn_client::kv::get(session, &office, "licence/17").await?;
/// # Ok(()) }
/// ```
pub async fn find(session: &Session, name: &str) -> Result<Hash, Failure> {
    if name.trim().is_empty() {
        return Err(Failure::usage("the author's name is empty"));
    }
    let all = called(session, name, required_indexes(session), &()).await?;
    match &all.authors[..] {
        [] => unlisted(session, name, &all).await,
        [only] => Ok(id(only)),
        several => Err(ambiguous(name, several).with_key(AUTHOR_AMBIGUOUS)),
    }
}

/// The id of the author with this name. Of namesakes, also revoked ones, it is the only one that has put values.
///
/// A node that hid a namesake would choose the register, so two institutions are asked, or all blocks are read. A
/// user who has given only one node relies on its index.
pub async fn with_register(
    session: &Session,
    name: &str,
    has_several_nodes: bool,
    progress: &dyn Progress,
) -> Result<Hash, Failure> {
    let needs = if has_several_nodes {
        RequiredAnswers::Two
    } else {
        RequiredAnswers::One
    };
    let all = called(session, name, needs, progress).await?;
    match &all.authors[..] {
        [] => unlisted(session, name, &all).await,
        [only] => Ok(id(only)),
        several @ [first, ..] => {
            let writer = writer(session, several, needs, progress).await?;
            Ok(writer.unwrap_or(id(first)))
        }
    }
}

/// The authors with this name, by the indexes of enough institutions, or else by the log.
async fn called(
    session: &Session,
    name: &str,
    needs: RequiredAnswers,
    progress: &dyn Progress,
) -> Result<Authors, Failure> {
    let newest = session.checkpoint().await?;
    let mut all = match authors::in_indexes(session, &newest, needs, progress).await? {
        Some(all) => all,
        None => authors::list(session, false, progress).await?,
    };
    all.authors
        .retain(|one| is_same_name(&one.author.name, name));
    Ok(all)
}

/// Searches again for a name that [`called`] has not found, because the error of that search suggests similar names.
async fn unlisted(session: &Session, name: &str, all: &Authors) -> Result<Hash, Failure> {
    let name = AuthorKey::Name(name.to_owned());
    let found = first_match(session, &name, Role::Unspecified).await;
    found.map_err(|failure| match &all.indexes[..] {
        [only] => {
            failure.map(|message| format!("{message} (according to the index of {only} alone)"))
        }
        _ => failure,
    })
}

fn ambiguous(name: &str, namesakes: &[Registered]) -> Failure {
    let listed = Vec::from_iter(namesakes.iter().map(describe)).join("\n  ");
    Failure::failed(format!(
        "several authors are called \"{name}\"; specify one of them by id:\n  {listed}"
    ))
}

fn id(one: &Registered) -> Hash {
    Hash::from_slice(&one.id).unwrap_or_default()
}

/// The one of these namesakes that is proven to have put values. Fails if several have.
async fn writer(
    session: &Session,
    namesakes: &[Registered],
    needs: RequiredAnswers,
    progress: &dyn Progress,
) -> Result<Option<Hash>, Failure> {
    let mut writers = Vec::new();
    for one in namesakes {
        let filter = Filter {
            authors: vec![AuthorKey::Id(id(one))],
            kinds: vec![EntryKind::NamedValue],
            uses_indexes: true,
            takes_one_index: needs == RequiredAnswers::One,
            ..Filter::default()
        };
        let mut search = Search::new(session, &filter, progress).await?;
        writers.extend(search.next().await?.map(|_| one));
    }
    match &writers[..] {
        [] => Ok(None),
        [only] => Ok(Some(id(only))),
        several @ [first, ..] => {
            let listed = Vec::from_iter(several.iter().copied().map(describe)).join("\n  ");
            let name = &first.author.name;
            Err(Failure::failed(format!(
                "several authors that are called \"{name}\" have put values; specify one of them by id:\n  {listed}"
            )))
        }
    }
}

/// The id of an author with this role. Fails with a list of ids if the name belongs to several such authors.
pub async fn choose(session: &Session, author: &AuthorKey, role: Role) -> Result<Hash, Failure> {
    let name = match author {
        AuthorKey::Id(id) => return Ok(*id),
        AuthorKey::Name(name) => name,
    };
    match &candidates(session, name, role).await?[..] {
        // Its error suggests similar names.
        [] => first_match(session, author, role).await,
        [only] => Ok(id(only)),
        several => Err(ambiguous(name, several)),
    }
}

/// Whether an author with this role has the name.
pub async fn is_taken(session: &Session, name: &str, role: Role) -> Result<bool, Failure> {
    Ok(!candidates(session, name, role).await?.is_empty())
}

/// Whether this name can mean the `author`.
pub async fn is_called(session: &Session, author: &AuthorKey, name: &str) -> Result<bool, Failure> {
    match author {
        AuthorKey::Name(own) => Ok(is_same_name(own, name)),
        AuthorKey::Id(own) => {
            let named = candidates(session, name, Role::Unspecified).await?;
            Ok(named.iter().any(|one| id(one) == *own))
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "the callers look for namesakes")]
async fn first_match(session: &Session, author: &AuthorKey, role: Role) -> Result<Hash, Failure> {
    author.id(session, role).await
}

/// The authors that this name may mean, by one index or else by the log.
///
/// Authors of another role cannot be meant: an institution's authors all have its name. A revoked author can be,
/// because its acts are still audited. A revoked shop cannot, because it redeems no prize.
async fn candidates(session: &Session, name: &str, role: Role) -> Result<Vec<Registered>, Failure> {
    let all = called(session, name, RequiredAnswers::One, &()).await?;
    let is_candidate = |one: &Registered| {
        let has_role = [Role::Unspecified, one.author.role()].contains(&role);
        let is_revoked_shop = role == Role::PointOfSale && one.author.public_key.is_empty();
        has_role && !is_revoked_shop
    };
    Ok(all.authors.into_iter().filter(is_candidate).collect())
}

fn describe(one: &Registered) -> String {
    let origin = match one.origin {
        authors::Origin::Genesis => "in the genesis".to_owned(),
        authors::Origin::Epoch(epoch) => format!("with the members of epoch {epoch}"),
        authors::Origin::Leaf(leaf) => format!("at leaf {leaf}"),
    };
    let revoked = if one.author.public_key.is_empty() {
        ", and revoked"
    } else {
        ""
    };
    let (id, role) = (hex::encode(&one.id), role_word(one.author.role()));
    format!("{id}, registered {origin} as {role}{revoked}")
}
