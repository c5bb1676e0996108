//! What the user expects of a proof besides its validity: a limit for its age, a name, and an author.

use cairn_audit::filter::is_same_name;
use cairn_client::age::Age;
use cairn_client::author_search::AuthorKey;
use cairn_client::kv::{self, VerifiedName};
use cairn_ledger::encoding::visible;
use clap::Args;

use crate::exit::Failure;
use crate::global::Global;
use crate::versions;

/// The flags of `cairn proof verify` for a value in a register.
#[derive(Debug, Args)]
pub struct Expected {
    /// For a register: fail unless the proof is about this name
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// For a register: fail unless the proof is about this author. Several authors can have one name, so
    /// prefer the id
    #[arg(long, value_name = "ID|NAME")]
    author: Option<AuthorKey>,
    /// For a register: accept the value of an author whose key is revoked
    #[arg(long)]
    allow_revoked: bool,
}

impl Expected {
    /// Checks the proof of a name. `None`: the proof is of another kind.
    pub fn check_name(&self, proven: Option<&VerifiedName>) -> Result<(), Failure> {
        let Some(proven) = proven else {
            if self.name.is_some() || self.author.is_some() {
                return Err(Failure::usage(
                    "--name and --author need a proof from cairn kv get, and this proof is of another kind",
                ));
            }
            return Ok(());
        };
        if let Some(name) = self.name.as_ref().filter(|name| **name != proven.name) {
            return Err(Failure::invalid_proof(format!(
                "the proof is about the name \"{}\", and not about \"{}\"",
                visible::escape(&proven.name),
                visible::escape(name)
            )));
        }
        let is_expected = match &self.author {
            None => true,
            Some(AuthorKey::Id(id)) => proven.author == id.0[..],
            Some(AuthorKey::Name(name)) => proven
                .author_name
                .as_ref()
                .is_some_and(|own| is_same_name(own, name)),
        };
        if !is_expected {
            let author = versions::author(proven);
            return Err(Failure::invalid_proof(format!(
                "the proof is about another author: {author}"
            )));
        }
        kv::check_author(proven.author_revoked, self.allow_revoked)
    }
}

/// Applies a typed `--max-age` to a proof of the state at `as_of_ms`. `None`: the proof never becomes stale.
pub fn check_age(global: &Global, as_of_ms: Option<u64>) -> Result<(), Failure> {
    let Some(max_age) = global.typed_max_age() else {
        return Ok(());
    };
    let as_of_ms = as_of_ms.ok_or_else(|| {
        Failure::usage("--max-age needs a proof of a state; this proof is about a past event, and never becomes stale")
    })?;
    Age::now(as_of_ms).check_file(max_age)
}
