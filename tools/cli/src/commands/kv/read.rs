//! `cairn kv get` and `cairn kv history`: prove the values under a name.

use std::path::{Path, PathBuf};

use cairn_client::json::duration::{Moment, parse_moment};
use cairn_client::kv::{self, Proven, ProvenPast, Question, ReadOptions, VerifiedName, Version};
use cairn_client::result_kind::expect_replaceable;
use cairn_client::session::{self, Session};
use cairn_client::system;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::VerifiedPast;
use cairn_ledger::verify::facts::AUTHOR_REVOKED;
use cairn_proto::v1;
use clap::Args;
use serde_json::Value;

use super::whose::{Whose, never_absent};
use crate::certificate::Certificate;
use crate::commands::proof;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, ledger_time, line};
use crate::versions::{absence, approver, author, deleted, deletion, revocation, row, value};
use crate::{past, result_file};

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
    #[arg(long, value_name = "TIME", value_parser = parse_moment)]
    #[arg(help = format!(
        "Prove the value that held at this time. {}. If the name was changed within seconds of the time, the \
         command shows the candidates, and fails with VALUE_UNCERTAIN",
        past::TIME
    ))]
    at: Option<Moment>,
    /// Prove the version with this number, and the period in which it held
    #[arg(long, value_name = "N", conflicts_with = "at")]
    version: Option<u64>,
    /// Write the value to this file, byte for byte. Pass - to print only the value. Fails if the value is
    /// withheld, erased, deleted or uncertain
    #[arg(long, value_name = "FILE")]
    value_out: Option<PathBuf>,
}

/// What a command prints.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Shown {
    Value,
    History,
    /// Only warnings, because the value itself follows.
    Warnings,
}

impl Get {
    /// Prints the latest version, or a past one.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let is_printed = self.value_out.as_deref() == Some(Path::new("-"));
        let shown = if is_printed {
            Shown::Warnings
        } else {
            Shown::Value
        };
        let time = self.at.map(past::time_ms).map(Question::Time);
        let version = match time.or(self.version.map(Question::Version)) {
            Some(question) => self.name.show_past(global, question, shown).await?,
            None => self.name.show(global, shown).await?,
        };
        let Some(path) = &self.value_out else {
            return Ok(());
        };
        let bytes = version.content.value().ok_or_else(|| {
            let (file, why) = (path.display(), value(&version.content));
            Failure::failed(format!(
                "{file} was not written, because the value is {why}"
            ))
        })?;
        if is_printed {
            output::bytes(bytes);
            return Ok(());
        }
        self.expect_earlier_version(global, path, bytes).await?;
        result_file::write(path, bytes, !version.is_public)
    }

    /// Fails if the file has content that this name never had. A value can be any bytes, so only the ledger can tell.
    async fn expect_earlier_version(
        &self,
        global: &Global,
        path: &Path,
        new: &[u8],
    ) -> Result<(), Failure> {
        let Some(old) = result_file::replaced_content(path)?.filter(|old| old != new) else {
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

    /// Returns the latest version. Fails after it has printed a proven absence or deletion.
    async fn show(&self, global: &Global, shown: Shown) -> Result<Version, Failure> {
        let proved = self.prove(global, shown == Shown::History).await;
        let (session, proven) = proved.map_err(never_absent)?;
        let (mut facts, name) = (proven.facts(&session), proven.name);
        let as_of_ms = name.checkpoint.latest_as_of_ms();
        let age = system::now_ms().saturating_sub(as_of_ms) as f64 / 1000.0;
        facts["age_seconds"] = age.into();
        self.write_proof(proven.file, &mut facts)?;
        if shown == Shown::Warnings {
            revocation(&name)
                .inspect(|(_, warning)| output::note(format_args!("warning: {warning}")));
        } else {
            output::print(global, &facts, |_| self.table(&name, shown, age));
        }
        match name.latest() {
            Some(latest) if latest.content.is_deleted() => Err(deleted(&name, latest)),
            Some(latest) => Ok(latest.clone()),
            None => Err(Failure::not_found(absence(&name))),
        }
    }

    /// Returns the version that answers the question. Fails after it has printed the proof, unless the name certainly
    /// had a value.
    async fn show_past(
        &self,
        global: &Global,
        question: Question,
        shown: Shown,
    ) -> Result<Version, Failure> {
        let proved = self.prove_past(global, question).await;
        let (session, proven) = proved.map_err(never_absent)?;
        let mut facts = proven.facts(&session);
        self.write_proof(proven.file, &mut facts)?;
        if shown != Shown::Warnings {
            output::print(global, &facts, |_| self.past_table(&proven.past, question));
        } else if proven.past.author_revoked {
            output::note(format_args!("warning: {AUTHOR_REVOKED}"));
        }
        past::version_with_value(&proven.past, question).cloned()
    }

    fn write_proof(&self, file: v1::ProofFile, facts: &mut Value) -> Result<(), Failure> {
        if let Some(out) = &self.out {
            proof::write(out, file)?;
            facts["file"] = out.display().to_string().into();
        }
        Ok(())
    }

    fn past_table(&self, proven: &VerifiedPast, question: Question) -> Vec<(String, String)> {
        let mut lines = Vec::from_iter(
            proven
                .author_revoked
                .then(|| line("warning", AUTHOR_REVOKED)),
        );
        lines.extend([
            line("name", &proven.name),
            line("author", past::author(proven)),
        ]);
        lines.extend(proven.approver.as_ref().map(approver));
        lines.extend(past::answer(proven, question));
        lines.push(line("periods", past::periods(proven).join("\n")));
        lines.extend(Certificate::of(&proven.checkpoint).summary());
        lines.extend(self.out.as_ref().map(|out| line("proof", out.display())));
        lines
    }

    fn table(&self, name: &VerifiedName, shown: Shown, age: f64) -> Vec<(String, String)> {
        // Whatever puts the value in doubt comes before it.
        let tombstone = name.latest().filter(|latest| latest.content.is_deleted());
        let mut lines =
            Vec::from_iter(tombstone.map(|version| line("deleted", deletion(name, version))));
        lines.extend(revocation(name));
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
        let mut options = self.options(key.as_ref());
        options.with_history = is_history;
        let (session, author) = self.connect(global, options).await?;
        let proven = kv::read(&session, &author, &self.name, options).await?;
        Ok((session, proven))
    }

    async fn prove_past(
        &self,
        global: &Global,
        question: Question,
    ) -> Result<(Session, ProvenPast), Failure> {
        let key = self.whose.own_key()?;
        let options = self.options(key.as_ref());
        let (session, author) = self.connect(global, options).await?;
        let proven = kv::past(&session, &author, &self.name, question, options).await?;
        Ok((session, proven))
    }

    fn options<'a>(&self, own_key: Option<&'a impl Signer>) -> ReadOptions<'a> {
        let mut options = ReadOptions::default();
        options.allow_revoked = self.whose.allow_revoked;
        options.own_key = own_key.map(|key| key as &dyn Signer);
        options
    }

    /// Returns the session, and the author's id or key.
    async fn connect(
        &self,
        global: &Global,
        options: ReadOptions<'_>,
    ) -> Result<(Session, Hash), Failure> {
        let session = session::connect(&global.settings()?).await?;
        let author = self.whose.author(global, &session, options.own_key).await?;
        Ok((session, author))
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
