//! `cairn kv get` and `cairn kv history`: prove the values under a name.

use std::path::{Path, PathBuf};

use cairn_client::author_search::AuthorKey;
use cairn_client::kv::{self, Content, Proven, VerifiedName, Version};
use cairn_client::session::{self, Session};
use cairn_client::{file, system};
use cairn_proto::v1::Role;
use clap::Args;

use crate::age::{OTHER_NODE, as_of};
use crate::certificate::Certificate;
use crate::commands::proof;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, ledger_time, line};
use crate::versions::{absence, author, row, value};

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
        // Exit code 3 is for the proven absence alone, and not for a mistyped author or a node's word.
        let proved = self.prove(global, is_history).await;
        let (session, proven) = proved.map_err(|failure| match failure.kind() {
            Failure::NotFound(_) => Failure::Failed(format!("{failure}; so the value is unknown")),
            _ => failure,
        })?;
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

    async fn prove(&self, global: &Global, is_history: bool) -> Result<(Session, Proven), Failure> {
        let session = session::connect(&global.settings()?).await?;
        let author = self.author.id(&session, Role::Unspecified).await?;
        let proven = match is_history {
            true => kv::history(&session, &author, &self.name).await?,
            false => kv::get(&session, &author, &self.name).await?,
        };
        Ok((session, proven))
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
