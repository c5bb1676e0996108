//! What the user expects of a proof besides its validity: a limit for its age, a name, and an author.

use cairn_audit::filter::is_same_name;
use cairn_client::age::Age;
use cairn_client::author_search::AuthorKey;
use cairn_client::kv;
use cairn_ledger::encoding::visible;
use clap::Args;

use crate::exit::Failure;
use crate::global::Global;

const OTHER_KIND: &str =
    "--name and --author need a proof from cairn kv get, and this proof is of another kind";

/// The flags of `cairn proof verify` for a value in a register.
#[derive(Debug, Args)]
pub struct Expected {
    /// For a register: fail unless the proof is about this name. If the name is deleted, exit with 3
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// For a register or an author's entries: fail unless the proof is about this author. Several authors
    /// can have one name, so prefer the id
    #[arg(long, value_name = "ID|NAME")]
    author: Option<AuthorKey>,
    /// For a register: accept the value of an author whose key is revoked
    #[arg(long)]
    allow_revoked: bool,
}

/// Whose name a verified proof is about.
#[derive(Debug)]
pub struct Subject<'a> {
    /// The author's id.
    pub author: &'a [u8],
    /// The author's name. `None`: no author has this id.
    pub author_name: Option<&'a str>,
    /// Whether the author's key is revoked.
    pub author_revoked: bool,
    /// The name in the register.
    pub name: &'a str,
}

impl Expected {
    /// Whether the user expects a name or an author.
    pub fn is_specified(&self) -> bool {
        self.name.is_some() || self.author.is_some()
    }

    /// Checks a proof that is about neither a name nor an author.
    pub fn check_other_kind(&self) -> Result<(), Failure> {
        if self.is_specified() {
            return Err(Failure::usage(OTHER_KIND));
        }
        Ok(())
    }

    /// Checks the proof of a name.
    pub fn check_register(&self, proven: &Subject<'_>) -> Result<(), Failure> {
        if let Some(name) = self.name.as_ref().filter(|name| *name != proven.name) {
            return Err(Failure::invalid_proof(format!(
                "the proof is about the name \"{}\", and not about \"{}\"",
                visible::escape(proven.name),
                visible::escape(name)
            )));
        }
        self.check_author(proven.author, proven.author_name)?;
        kv::check_author(proven.author_revoked, self.allow_revoked)
    }

    /// Checks the proof of an author's entries.
    pub fn check_list(&self, author: &[u8], author_name: &str) -> Result<(), Failure> {
        if self.name.is_some() {
            return Err(Failure::usage(OTHER_KIND));
        }
        self.check_author(author, Some(author_name))
    }

    fn check_author(&self, id: &[u8], name: Option<&str>) -> Result<(), Failure> {
        let is_expected = match &self.author {
            None => true,
            Some(AuthorKey::Id(expected)) => *id == expected.0,
            Some(AuthorKey::Name(expected)) => {
                name.is_some_and(|name| is_same_name(name, expected))
            }
        };
        if is_expected {
            return Ok(());
        }
        let id = hex::encode(id);
        let author = name.map_or_else(|| id.clone(), |name| format!("{name} ({id})"));
        Err(Failure::invalid_proof(format!(
            "the proof is about another author: {author}"
        )))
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
