//! `cairn evidence`: records the hash of a document, and looks up when a document was recorded.

use std::path::PathBuf;

use cairn_client::cause::Cause;
use cairn_client::evidence::{self, document_hash};
use cairn_client::ids::{EntryKey, parse_hash};
use cairn_client::json::map::MapFacts;
use cairn_client::json::proof::Facts;
use cairn_client::session::{self, Session};
use cairn_client::{authors, key_file, proofs, system};
use cairn_ledger::apps::evidence::NAMESPACE;
use cairn_ledger::chain::Chain;
use cairn_ledger::encoding::{canonical, visible};
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::verify::{self, VerifiedValue};
use cairn_proto::v1;
use clap::{Args, Subcommand};
use serde::Serialize;
use serde_json::Value;

use crate::certificate::{Certificate, role_label};
use crate::commands::proof;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, line, timestamp};

const UNKNOWN_TYPE: &str = "application/octet-stream";

/// `cairn evidence …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Record a document's hash. The document itself is not sent
    #[command(
        after_help = "Example:\n  cairn evidence record --key notary.key --file minutes.pdf --title \
                      \"Minutes of the draw\" --receipt minutes.proof --genesis genesis.bin"
    )]
    Record(Record),
    /// Show when a document was recorded, or prove that it was not (exit code 3)
    #[command(
        after_help = "Examples:\n  cairn evidence show --file minutes.pdf --genesis genesis.bin\n  \
                      cairn evidence show af13…49 --genesis genesis.bin"
    )]
    Show {
        /// The document's BLAKE3 hash (64 hex digits)
        #[arg(value_name = "HASH", value_parser = parse_hash, required_unless_present = "file")]
        hash: Option<Hash>,
        /// The document. Only the hash is sent
        #[arg(long, value_name = "DOC", conflicts_with = "hash")]
        file: Option<PathBuf>,
    },
}

/// `cairn evidence record`
#[derive(Debug, Args)]
pub struct Record {
    /// Your author key file
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// The document. Only the hash is sent
    #[arg(long, value_name = "DOC")]
    file: PathBuf,
    /// Media type of the document
    #[arg(long, value_name = "TYPE", default_value = UNKNOWN_TYPE)]
    media_type: String,
    /// Title of the document, which is public
    #[arg(long, value_name = "TEXT", default_value = "")]
    title: String,
    /// Who keeps the document. This field is public
    #[arg(long, value_name = "TEXT", default_value = "")]
    custodian: String,
    /// Write the receipt, which proves that the entry is recorded, to this file
    #[arg(long, value_name = "FILE")]
    receipt: Option<PathBuf>,
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::Record(record) => record.run(global).await,
        Command::Show { hash, file } => {
            let is_typed = hash.is_some();
            let hash = match (hash, file) {
                (Some(hash), _) => hash,
                (None, Some(file)) => document_hash(&file)?,
                (None, None) => {
                    return Err(Failure::usage("specify the document: HASH or --file FILE"));
                }
            };
            show(global, &hash, is_typed).await
        }
    }
}

#[derive(Debug, Serialize)]
struct Recorded {
    entry_id: String,
    leaf_index: u64,
    height: u64,
    hash: String,
    receipt: Option<String>,
    /// False if an earlier entry has recorded the document.
    is_new: bool,
}

impl Recorded {
    fn table(&self) -> Vec<(String, String)> {
        let outcome = if self.is_new {
            "recorded"
        } else {
            "recorded before"
        };
        let mut lines = vec![
            line(outcome, &self.hash),
            line("entry", &self.entry_id),
            line("leaf", self.leaf_index),
            line("block", count(self.height)),
        ];
        lines.extend(self.receipt.as_ref().map(|file| line("receipt", file)));
        lines
    }
}

impl Record {
    async fn run(self, global: &Global) -> Result<(), Failure> {
        let key = key_file::author(&self.key)?;
        let hash = document_hash(&self.file)?;
        let session = session::connect(&global.settings()?).await?;
        let evidence = v1::Evidence {
            hash: hash.to_bytes(),
            media_type: self.media_type,
            title: self.title,
            custodian: self.custodian,
        };
        let found = evidence::record(&session, &key, &evidence).await?;
        let (receipt, verified) = session.receipt(found).await?;
        if let Some(path) = &self.receipt {
            let body = proof::body(&session, &receipt, &verified).await?;
            proof::write(path, verify::entry_file(&session.chain, receipt, body))?;
        }
        let recorded = Recorded {
            entry_id: verified.id.to_string(),
            leaf_index: verified.leaf_index,
            height: session.entry_status(&verified.id).await?.height,
            hash: hash.to_string(),
            receipt: self.receipt.map(|path| path.display().to_string()),
            is_new: matches!(found, EntryKey::Id(_)),
        };
        output::print(global, &recorded, Recorded::table);
        let is_same =
            verified.envelope.body_hash == hash::plain(&canonical::encode(&evidence)).to_bytes();
        let is_described = evidence.media_type != UNKNOWN_TYPE
            || !evidence.title.is_empty()
            || !evidence.custodian.is_empty();
        if is_same || !is_described {
            return Ok(());
        }
        let message = format!(
            "a document is recorded only once, and this document was recorded with a different \
             title, media type or custodian; to see the recorded values, run: cairn entry get {}",
            verified.leaf_index
        );
        Err(Failure::failed(message).because(Cause::Incomplete))
    }
}

/// What the map's record of a document does not contain.
struct Description {
    author: v1::Author,
    /// `None`: the node did not show the body of the entry.
    evidence: Option<v1::Evidence>,
}

impl Description {
    async fn fetch(session: &Session, state: &v1::EvidenceState) -> Result<Description, Failure> {
        let entry = proofs::entry(&session.at_any_age(), EntryKey::Leaf(state.leaf_index)).await?;
        let body = entry.file.body;
        Ok(Description {
            author: authors::recorded(session, &state.author).await?,
            evidence: canonical::decode(&body).ok().filter(|_| !body.is_empty()),
        })
    }

    fn table(&self, author_id: &[u8]) -> Vec<(String, String)> {
        let name = &self.author.name;
        let role = role_label(self.author.role());
        let mut lines = vec![
            line("author", format!("{} ({role})", visible::escape(name))),
            line("author id", hex::encode(author_id)),
        ];
        let Some(evidence) = &self.evidence else {
            lines.push(line(
                "title",
                "not shown: the entry is restricted, or was erased",
            ));
            return lines;
        };
        for (label, text) in [
            ("title", &evidence.title),
            ("custodian", &evidence.custodian),
        ] {
            if !text.is_empty() {
                lines.push(line(label, format!("\"{}\"", visible::escape(text))));
            }
        }
        lines
    }
}

/// The facts of the document's value in the map, and the time that its receipt proves.
fn found_json(chain: &Chain, hash: &Hash, found: &evidence::Found) -> Value {
    let record = found.record.as_ref();
    let value = VerifiedValue {
        namespace: NAMESPACE.to_owned(),
        key: hash.to_bytes(),
        value: record.map(|record| canonical::encode(&record.state)),
        checkpoint: found.checkpoint.clone(),
    };
    let mut facts = Facts::Map(MapFacts::of(chain, &value, system::now_ms())).on_ledger(chain);
    facts["recorded_by_ms"] = record.map(|record| record.certified_by_ms).into();
    facts
}

fn found_table(
    hash: &Hash,
    found: &evidence::Found,
    description: Option<&Description>,
) -> Vec<(String, String)> {
    let mut lines = vec![line("document", hash)];
    match found.record.as_ref().zip(description) {
        Some((record, description)) => {
            lines.extend([
                line("recorded by", timestamp(record.certified_by_ms)),
                line("ledger time", timestamp(record.state.timestamp_ms)),
                line("leaf", record.state.leaf_index),
            ]);
            lines.extend(description.table(&record.state.author));
        }
        None => lines.push(line("recorded", "no: its absence is proven")),
    }
    lines.extend(Certificate::of(&found.checkpoint).summary());
    lines
}

async fn show(global: &Global, hash: &Hash, is_typed: bool) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let found = evidence::find(&session, hash).await?;
    let description = match &found.record {
        Some(record) => Some(Description::fetch(&session, &record.state).await?),
        None => None,
    };
    let description = description.as_ref();
    let evidence = description.and_then(|description| description.evidence.as_ref());
    let mut json = found_json(&session.chain, hash, &found);
    json["author_name"] = description
        .map(|description| description.author.name.as_str())
        .into();
    json["title"] = evidence.map(|evidence| evidence.title.as_str()).into();
    output::print(global, &json, |_| found_table(hash, &found, description));
    match found.record {
        Some(_) => Ok(()),
        None => {
            // A SHA-256 hash looks the same.
            let advice = match is_typed {
                true => {
                    " as a BLAKE3 hash; if it may be of another kind, such as SHA-256, check the document itself with --file"
                }
                false => "",
            };
            Err(Failure::not_found(format!(
                "{hash} is not recorded{advice}"
            )))
        }
    }
}
