//! Finds the author of a register by its name, which several authors may have.

use cairn_client::author_search::AuthorKey;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{EntryKind, Role};

use super::authors::{self, Registered};
use super::filter::{Filter, is_same_name};
use super::search::Search;

/// The id of the author with this name. Of namesakes, also revoked ones, it is the only one that has put values.
///
/// Both searches are those of auditors, because a node that hid a namesake would choose the register.
pub async fn with_register(
    session: &Session,
    name: &str,
    progress: &dyn Progress,
) -> Result<Hash, Failure> {
    let mut named = authors::list_with(session, true, progress).await?.authors;
    named.retain(|one| is_same_name(&one.author.name, name));
    let id = |one: &Registered| Hash::from_slice(&one.id).unwrap_or_default();
    let first = match &named[..] {
        // Its error suggests similar names.
        [] => {
            return AuthorKey::Name(name.to_owned())
                .id(session, Role::Unspecified)
                .await;
        }
        [only] => return Ok(id(only)),
        [first, ..] => id(first),
    };
    let mut writers = Vec::new();
    for one in named {
        let filter = Filter {
            authors: vec![AuthorKey::Id(id(&one))],
            kinds: vec![EntryKind::NamedValue],
            uses_indexes: true,
            ..Filter::default()
        };
        let mut search = Search::new(session, &filter, progress).await?;
        writers.extend(search.next().await?.map(|_| one));
    }
    match &writers[..] {
        // No namesake has a value.
        [] => Ok(first),
        [only] => Ok(id(only)),
        several => {
            let listed = Vec::from_iter(several.iter().map(describe)).join("\n  ");
            Err(Failure::Failed(format!(
                "several authors that are called \"{name}\" have put values; name one of them by its id:\n  {listed}"
            )))
        }
    }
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
    format!("{}, registered {origin}{revoked}", hex::encode(&one.id))
}
