//! `cairn kv get` and `cairn kv history`: prove the values under a name.

use std::path::{Path, PathBuf};

use cairn_client::kv::{self, Proven, ReadOptions, VerifiedName, Version};
use cairn_client::result_kind::expect_replaceable;
use cairn_client::session::{self, Session};
use cairn_client::system;
use cairn_ledger::entry::Signer;
use clap::Args;

use super::whose::{Whose, never_absent};
use crate::certificate::Certificate;
use crate::commands::proof;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, ledger_time, line};
use crate::result_file;
use crate::versions::{absence, approver, author, revocation, row, value};

/// A name of an author.
#[derive(Debug, Args)]
pub struct Name {
    /// The name in the register
    name: String,
    #[command(flatten)]
    whose: Whose,
    /// Write the proof to this file, which you can verify offline with cairn proof verify
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

/// `cairn kv get`
#[derive(Debug, Args)]
pub struct Get {
    #[command(flatten)]
    name: Name,
    /// Write the value to this file, byte for byte. Pass - to print only the value. Fails if the value is
    /// withheld or erased
    #[arg(long, value_name = "FILE")]
    value_out: Option<PathBuf>,
}

/// What a command prints.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Shown {
    Latest,
    History,
    /// Only warnings, because the value itself follows.
    Warnings,
}

impl Get {
    /// Prints the latest version.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let is_printed = self.value_out.as_deref() == Some(Path::new("-"));
        let shown = if is_printed {
            Shown::Warnings
        } else {
            Shown::Latest
        };
        let name = self.name.show(global, shown).await?;
        let (Some(path), Some(latest)) = (&self.value_out, name.latest()) else {
            return Ok(());
        };
        let bytes = latest.content.value().ok_or_else(|| {
            let (file, why) = (path.display(), value(&latest.content));
            Failure::failed(format!(
                "{file} was not written, because the value is {why}"
            ))
        })?;
        if is_printed {
            output::bytes(bytes);
            return Ok(());
        }
        self.expect_earlier_version(global, path, bytes).await?;
        result_file::write(path, bytes, !latest.is_public)
    }

    /// Fails if the file has content that this name never had. A value can be any bytes, so only the ledger can tell.
    async fn expect_earlier_version(
        &self,
        global: &Global,
        path: &Path,
        latest: &[u8],
    ) -> Result<(), Failure> {
        let Some(old) = result_file::replaced_content(path)?.filter(|old| old != latest) else {
            return Ok(());
        };
        let (_, history) = self.name.prove(global, true).await?;
        let mut values = history
            .name
            .versions
            .iter()
            .filter_map(|version| version.content.value());
        if values.any(|value| *value == old) {
            return Ok(());
        }
        expect_replaceable(path, &[])
    }
}

impl Name {
    /// Prints all versions.
    pub async fn history(self, global: &Global) -> Result<(), Failure> {
        self.show(global, Shown::History).await.map(drop)
    }

    /// Fails after it has printed the proven absence.
    async fn show(&self, global: &Global, shown: Shown) -> Result<VerifiedName, Failure> {
        let proved = self.prove(global, shown == Shown::History).await;
        let (session, proven) = proved.map_err(never_absent)?;
        let (mut facts, name) = (proven.facts(&session), proven.name);
        let as_of_ms = name.checkpoint.latest_as_of_ms();
        let age = system::now_ms().saturating_sub(as_of_ms) as f64 / 1000.0;
        facts["age_seconds"] = age.into();
        if let Some(out) = &self.out {
            proof::write(out, proven.file)?;
            facts["file"] = out.display().to_string().into();
        }
        if shown == Shown::Warnings {
            revocation(&name)
                .inspect(|(_, warning)| output::note(format_args!("warning: {warning}")));
        } else {
            output::print(global, &facts, |_| self.table(&name, shown, age));
        }
        match name.latest() {
            Some(_) => Ok(name),
            None => Err(Failure::not_found(absence(&name))),
        }
    }

    fn table(&self, name: &VerifiedName, shown: Shown, age: f64) -> Vec<(String, String)> {
        // Whatever puts the value in doubt comes before it.
        let mut lines = Vec::from_iter(revocation(name));
        lines.extend([line("name", &name.name), line("author", author(name))]);
        lines.extend(name.approver.as_ref().map(approver));
        match name.latest() {
            None => lines.push(line(
                "value",
                "none: its absence is proven, for this exact spelling",
            )),
            Some(latest) if shown == Shown::History => {
                lines.push(line("latest value", value(&latest.content)));
                lines.extend(name.versions.iter().map(row));
                let complete = "yes: each version refers to the previous version";
                lines.push(line("complete", complete));
            }
            Some(latest) => lines.extend(table(latest)),
        }
        lines.push(line("age", format!("{age:.1} s")));
        lines.extend(Certificate::of(&name.checkpoint).summary());
        lines.extend(self.out.as_ref().map(|out| line("proof", out.display())));
        lines
    }

    async fn prove(&self, global: &Global, is_history: bool) -> Result<(Session, Proven), Failure> {
        let key = self.whose.own_key()?;
        let session = session::connect(&global.settings()?).await?;
        let mut options = ReadOptions::default();
        options.with_history = is_history;
        options.allow_revoked = self.whose.allow_revoked;
        options.own_key = key.as_ref().map(|key| key as &dyn Signer);
        let author = self.whose.author(global, &session, options.own_key).await?;
        let proven = kv::read(&session, &author, &self.name, options).await?;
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
            } else if state.approved_by.is_empty() {
                "its author, auditors and operators"
            } else {
                "its author and its approver, auditors and operators"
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
