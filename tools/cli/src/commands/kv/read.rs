//! `cairn kv get` and `cairn kv history`: prove the values under a name.

use std::path::{Path, PathBuf};

use cairn_client::author_search::AuthorKey;
use cairn_client::kv::{self, Content, Proven, VerifiedName, Version};
use cairn_client::session::{self, Session};
use cairn_client::{file, system};
use cairn_ledger::visible;
use cairn_proto::v1::Role;
use clap::Args;

use crate::age::{OTHER_NODE, as_of};
use crate::certificate::Certificate;
use crate::commands::proof;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, ledger_time, line, many};

/// Tables show so many characters of a value.
const MAX_SHOWN: usize = 400;

/// A name of an author.
#[derive(Debug, Args)]
pub struct Name {
    /// The name
    name: String,
    /// Whose name it is: an author's id, key or registered name
    #[arg(long, value_name = "AUTHOR")]
    author: AuthorKey,
    /// Write the proof file, which cairn proof verify checks offline
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

/// `cairn kv get`
#[derive(Debug, Args)]
pub struct Get {
    #[command(flatten)]
    name: Name,
    /// Write the value to this file, byte for byte; fails if it is withheld or erased
    #[arg(long, value_name = "FILE")]
    value_out: Option<PathBuf>,
}

impl Get {
    /// Prints the latest version.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let name = self.name.show(global, false).await?;
        match (&self.value_out, name.latest()) {
            (Some(path), Some(latest)) => write_value(path, &latest.content),
            _ => Ok(()),
        }
    }
}

fn write_value(path: &Path, content: &Content) -> Result<(), Failure> {
    let missing = || {
        Failure::Failed(format!(
            "{} was not written, because the value is {}",
            path.display(),
            value(content)
        ))
    };
    #[expect(
        clippy::disallowed_methods,
        reason = "a result, which does not depend on the old content"
    )]
    file::write(path, content.value().ok_or_else(missing)?)
}

impl Name {
    /// Prints all versions.
    pub async fn history(self, global: &Global) -> Result<(), Failure> {
        self.show(global, true).await.map(drop)
    }

    /// Fails after it has printed the proven absence.
    async fn show(&self, global: &Global, is_history: bool) -> Result<VerifiedName, Failure> {
        let session = session::connect(&global.settings()?).await?;
        let proven = self.prove(&session, is_history).await?;
        let (mut facts, name) = (proven.facts(&session), proven.name);
        let as_of_ms = name.checkpoint.latest_as_of_ms();
        let age = system::now_ms().saturating_sub(as_of_ms) as f64 / 1000.0;
        facts["age_seconds"] = age.into();
        if let Some(out) = &self.out {
            proof::write(out, proven.file)?;
            facts["file"] = out.display().to_string().into();
        }
        output::print(global, &facts, |_| {
            let mut lines = vec![line("name", &name.name), line("author", author(&name))];
            match (name.latest(), is_history) {
                (None, _) => lines.push(line("value", "none: its absence is proven")),
                (Some(latest), false) => lines.extend(table(latest)),
                (Some(_), true) => {
                    lines.extend(name.versions.iter().map(row));
                    lines.push(line(
                        "complete",
                        "yes: each version names the one before it",
                    ));
                }
            }
            lines.push(line("age", format!("{age:.1} s")));
            lines.extend(as_of(as_of_ms, OTHER_NODE));
            lines.extend(Certificate::of(&name.checkpoint).summary());
            lines.extend(self.out.as_ref().map(|out| line("proof", out.display())));
            lines
        });
        match name.latest() {
            Some(_) => Ok(name),
            None => Err(Failure::NotFound(absence(&name)).as_of(&name.checkpoint)),
        }
    }

    async fn prove(&self, session: &Session, is_history: bool) -> Result<Proven, Failure> {
        let author = self.author.id(session, Role::Unspecified).await?;
        match is_history {
            true => kv::history(session, &author, &self.name).await,
            false => kv::get(session, &author, &self.name).await,
        }
    }
}

fn table(version: &Version) -> Vec<(String, String)> {
    let state = &version.state;
    vec![
        line("value", value(&version.content)),
        line("version", state.version),
        line(
            "readers",
            if version.is_public {
                "everybody"
            } else {
                "auditors and operators"
            },
        ),
        line("commitment", hex::encode(&state.commitment)),
        line(
            "recorded",
            format!(
                "{}, leaf {}",
                ledger_time(state.timestamp_ms),
                state.leaf_index
            ),
        ),
    ]
}

/// A version, as one line of a table.
pub fn row(version: &Version) -> (String, String) {
    let (state, value) = (&version.state, value(&version.content));
    let (time, leaf) = (ledger_time(state.timestamp_ms), state.leaf_index);
    line(
        &format!("version {}", state.version),
        format!("{time}, leaf {leaf}: {value}"),
    )
}

/// A text is in quotes, so that no value can pass for a withheld one, or for a further line.
pub fn value(content: &Content) -> String {
    let bytes = match content {
        Content::Present(bytes) => bytes,
        Content::Withheld => {
            return "withheld: it is restricted to auditors and operators".to_owned();
        }
        Content::Erased(leaf) => return format!("erased, by leaf {leaf}"),
    };
    let size = many(bytes.len() as u64, "byte");
    match str::from_utf8(bytes) {
        Ok(text) if text.chars().count() <= MAX_SHOWN => format!("\"{}\"", visible::escape(text)),
        Ok(text) => {
            let beginning: String = text.chars().take(MAX_SHOWN).collect();
            format!(
                "\"{}\"… ({size}; -o json has all)",
                visible::escape(&beginning)
            )
        }
        Err(_) => format!("{size} that are no text; -o json has them"),
    }
}

/// The author's name and id.
pub fn author(name: &VerifiedName) -> String {
    let id = hex::encode(&name.author);
    match &name.author_name {
        Some(called) => format!("{called} ({id})"),
        None => format!("{id}, which is no author's id,"),
    }
}

/// Says that the name has no value.
pub fn absence(name: &VerifiedName) -> String {
    format!(
        "{} has no value under \"{}\"",
        author(name),
        visible::escape(&name.name)
    )
}

/// Says how many versions there are.
pub fn presence(name: &VerifiedName, latest: &Version) -> String {
    format!(
        "the latest version that {} has put under \"{}\" is number {}, whose value is {}",
        author(name),
        visible::escape(&name.name),
        count(latest.state.version),
        value(&latest.content)
    )
}
