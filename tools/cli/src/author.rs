//! Chooses the author that a flag names, for all commands but `cairn kv`.

use cairn_client::author_search::AuthorKey;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_office::audit::namesakes;
use cairn_proto::v1::Role;

use crate::exit::Failure;
use crate::output;

/// The id of the author, which has this role if a name is given. Warns if the name has namesakes.
pub async fn id(session: &Session, author: &AuthorKey, role: Role) -> Result<Hash, Failure> {
    let (id, warning) = namesakes::choose(session, author, role).await?;
    if let Some(warning) = warning {
        output::note(format_args!("warning: {warning}"));
    }
    Ok(id)
}
