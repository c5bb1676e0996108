//! Chooses the author that a flag names, for all commands but `cairn kv`.

use cairn_audit::namesakes;
use cairn_client::author_search::AuthorKey;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::Role;

use crate::exit::Failure;

/// The id of the author, which has this role if a name is given. Fails if several such authors have the name.
pub async fn id(session: &Session, author: &AuthorKey, role: Role) -> Result<Hash, Failure> {
    namesakes::choose(session, author, role).await
}
