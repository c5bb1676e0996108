//! `cairn proof`: saves proofs to files, and verifies proof files offline.
//!
//! The CLI verifies a proof before writing it. A proof file contains the genesis, so a verifier
//! needs only the chain id.
//!
//! `explain` describes what a proof shows. `register` does that for names, `lists` for complete lists, `applicant` for
//! lotteries, and `checkpoints` for consistency proofs. `answers` completes responses that were saved with grpcurl or
//! curl. `expected` compares a valid proof with what the user has asked for.

mod answers;
mod applicant;
mod checkpoints;
mod expected;
mod explain;
mod lists;
mod register;

use std::path::{Path, PathBuf};

use bytes::Bytes;
use cairn_audit::lottery::record;
use cairn_audit::missing::Missing;
use cairn_client::author_search::AuthorKey;
use cairn_client::health_code;
use cairn_client::ids::{EntryKey, parse_hash};
use cairn_client::json::duration::{Moment, parse_moment};
use cairn_client::json::saved::{self, Saved};
use cairn_client::session::{self, Session, rejected};
use cairn_client::{author_entries, entries, history, json, proofs, system};
use cairn_files::shell::quoted;
use cairn_ledger::apps::health_codes::code;
use cairn_ledger::chain::Chain;
use cairn_ledger::governance::epochs;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::facts::ReadingTime;
use cairn_ledger::verify::{self, VerifiedEntry};
use cairn_proto::v1;
use clap::{Args, Subcommand};
use serde::Serialize;

use crate::certificate::list;
use crate::exit::Failure;
use crate::global::{Global, pinned_chain_id};
use crate::output::{self, count, line};
use crate::period::{self, End};
use crate::{held, past};
use checkpoints::Shown;
use expected::Expected;
use explain::{Explanation, Opening};

/// The kind of a proof that is verified with an earlier checkpoint.
const CONSISTENCY: &str = "consistency";

/// `cairn proof …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Fetch a proof and write it to a file
    #[command(
        subcommand,
        after_help = "Example:\n  cairn proof get code 9f03…07 --out code.proof --genesis genesis.bin"
    )]
    Get(Get),
    /// Verify a proof file offline, and explain what it proves
    #[command(after_help = "\
The file can also be an API response that you saved with grpcurl or curl. If the response does not
include the genesis, append the response of GetGenesis to the file, or pass --genesis or --node. The
command exits with 2 if the file does not contain a complete proof.

A proof of a state is valid at any age, and the first line shows that age. To accept only a recent
proof, pass --max-age on the command line.

For a past value, the command prints the period of each version. With --at, it also answers for that
time. It then exits with 3 if the name was deleted or absent, and with 1 if the value is uncertain.

Examples:
  cairn proof verify entry.proof --chain-id 5c0f…e1
  cairn proof verify entry.proof --chain-id 5c0f…e1 --steps
  cairn proof verify licence.proof --name licence/17 --author 3b6a…29 --max-age 3600 --chain-id 5c0f…e1
  cairn proof verify june.proof --at 2026-06-01T14:30:00+08:00 --chain-id 5c0f…e1
  cairn proof verify film.proof --file film.mp4 --chain-id 5c0f…e1
  cairn proof verify mine.proof --receipts receipts.csv --chain-id 5c0f…e1
  cairn proof verify tuesday.proof --held monday.bin --chain-id 5c0f…e1
  cairn proof verify receipt.json --genesis genesis.bin")]
    Verify(Verify),
}

/// `cairn proof get …`
#[derive(Debug, Subcommand)]
pub enum Get {
    /// Prove that an entry is recorded
    #[command(
        after_help = "Example:\n  cairn proof get entry 0 --out entry.proof --genesis genesis.bin"
    )]
    Entry {
        /// The entry's id (64 hex digits) or leaf index
        #[arg(value_name = "ID|LEAF")]
        entry: EntryKey,
        /// The proof file to write
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
        /// Include the entry's body in the file
        #[arg(long)]
        with_body: bool,
    },
    /// Prove all entries that an author has signed or approved in a period
    #[command(after_help = "\
The file lists the accepted entries without their bodies, and proves that none is missing. It needs
edition 11, and covers only the time from that edition on.

Example:
  cairn proof get author-entries \"Licensing Office\" --since 2026-06-01 --through 2026-06-30 \\
    --out office.proof --genesis genesis.bin")]
    AuthorEntries {
        /// The author's id, a public key or the registered name
        #[arg(value_name = "ID|NAME")]
        author: AuthorKey,
        #[arg(long, value_name = "TIME", value_parser = parse_moment, help = period::START)]
        since: Option<Moment>,
        #[command(flatten)]
        end: End,
        /// The proof file to write
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Prove the value of a key in the map (the ledger's current state), or prove that the key has no value
    #[command(
        after_help = "Example:\n  cairn proof get map author 3b6a…29 --out author.proof --genesis \
                      genesis.bin"
    )]
    Map {
        /// The namespace: author, lottery, code, order, "acts of", evidence, mandate, or another namespace
        /// from docs/spec/formats.md
        namespace: String,
        /// The map key, in hex
        #[arg(value_name = "KEY", value_parser = parse_hex)]
        key: Bytes,
        /// The proof file to write
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Prove an applicant's result in a lottery
    #[command(
        after_help = "Example:\n  cairn proof get applicant 41d2…c0 17 --out mine.proof --genesis \
                      genesis.bin"
    )]
    Applicant {
        /// The lottery's id (64 hex digits)
        #[arg(value_name = "LOTTERY", value_parser = parse_hash)]
        lottery: Hash,
        /// The applicant's serial
        serial: u64,
        /// The proof file to write
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Prove that the log extends an earlier checkpoint. Exits with 12 if the file proves a fork or a
    /// rollback instead
    #[command(
        after_help = "Example:\n  cairn proof get consistency --held monday.bin --out tuesday.proof --genesis \
                      genesis.bin"
    )]
    Consistency {
        /// The earlier checkpoint. Pass a file from cairn checkpoint show --out, a proof file or a saved
        /// response
        #[arg(long, value_name = "FILE")]
        held: PathBuf,
        /// The proof file to write
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Prove the status of a health code, or that it was never issued
    #[command(
        after_help = "Example:\n  cairn proof get code 9f03…07 --out code.proof --genesis genesis.bin"
    )]
    Code {
        /// The health code (64 hex digits), or the holder's pass
        #[arg(value_name = "CODE", value_parser = health_code::parse)]
        code: Hash,
        /// The proof file to write
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
}

/// `cairn proof verify`
#[derive(Debug, Args)]
pub struct Verify {
    /// The proof file
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// For a recorded document: the document itself. The command verifies that the document has the recorded
    /// hash
    #[arg(long = "file", value_name = "DOCUMENT")]
    document: Option<PathBuf>,
    /// For a consistency proof: the checkpoint that you saved earlier. The proof must start from this
    /// checkpoint
    #[arg(long, value_name = "FILE")]
    held: Option<PathBuf>,
    /// For an entry: print all hashes and signed messages, which helps you test another verifier
    #[arg(long)]
    steps: bool,
    /// For an applicant: the file of secret receipts from cairn lottery register, which reveals whose row it
    /// is
    #[arg(long, value_name = "CSV", conflicts_with_all = ["salt", "identity"])]
    receipts: Option<PathBuf>,
    /// For an applicant: the salt of the row's commitment (64 hex digits)
    #[arg(long, value_name = "HEX", value_parser = parse_hash, requires = "identity")]
    salt: Option<Hash>,
    /// For an applicant: the identity, in any spelling that the lottery's identity rule accepts
    #[arg(long, value_name = "TEXT", requires = "salt")]
    identity: Option<String>,
    /// For an applicant: the holder key in hex, if the row has one
    #[arg(long, value_name = "HEX", value_parser = parse_hex, requires = "salt")]
    holder_key: Option<Bytes>,
    /// Explain the state of a health code or a prize at this time, in milliseconds since 1970 (default for a
    /// health code: the time of the proof)
    #[arg(long, value_name = "MS")]
    now_ms: Option<u64>,
    #[arg(long, value_name = "TIME", value_parser = parse_moment, conflicts_with = "now_ms")]
    #[arg(help = format!("For a past value: say which version held at this time. {}", past::TIME))]
    at: Option<Moment>,
    #[command(flatten)]
    expected: Expected,
}

fn parse_hex(text: &str) -> Result<Bytes, String> {
    let bytes = hex::decode(text).map(Bytes::from);
    bytes.map_err(|_| "must be hex digits".to_owned())
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::Get(get) => get.run(global).await,
        Command::Verify(verify) => verify.run(global).await,
    }
}

#[derive(Debug, Serialize)]
struct Written {
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
    file: String,
    kind: &'static str,
    bytes: usize,
}

impl Written {
    fn table(&self) -> Vec<(String, String)> {
        let bytes = count(self.bytes as u64);
        let held = if self.kind == CONSISTENCY {
            " --held FILE"
        } else {
            ""
        };
        let verify = format!(
            "cairn proof verify {}{held} --chain-id HEX",
            quoted(&self.file)
        );
        let mut lines = Vec::from_iter(self.warning.iter().map(|text| line("warning", text)));
        lines.extend([
            line("proof", format!("{}, {} bytes", self.kind, bytes)),
            line("file", &self.file),
            line("verify it", verify),
        ]);
        lines
    }
}

impl Get {
    async fn run(self, global: &Global) -> Result<(), Failure> {
        let session = session::connect(&global.settings()?).await?;
        let chain = &session.chain;
        let mut warning = None;
        let (kind, out, file) = match self {
            Get::Entry {
                entry,
                out,
                with_body,
            } => {
                let (receipt, verified) = super::entry::receipt(&session, entry).await?;
                warning = crate::versions::receipt_warning(&verified);
                let body = if with_body {
                    body(&session, &receipt, &verified).await?
                } else {
                    Bytes::new()
                };
                ("entry", out, verify::entry_file(chain, receipt, body))
            }
            Get::AuthorEntries {
                author,
                since,
                end,
                out,
            } => {
                let id = crate::author::id(&session, &author, v1::Role::Unspecified).await?;
                let proven =
                    author_entries::prove(&session, &id, period::start_ms(since), end.to_ms())
                        .await;
                let (file, list) = proven.map_err(|failure| end.advise(failure))?;
                warning = lists::uncovered(&list);
                output::note(format_args!(
                    "{} {}",
                    output::entries(list.entries.len() as u64),
                    lists::period(list.from_ms, list.to_ms)
                ));
                end.note();
                ("author-entries", out, file)
            }
            Get::Map {
                namespace,
                key,
                out,
            } => {
                let (receipt, _) = session.map_receipt(&namespace, &key).await?;
                ("map", out, verify::map_file(chain, receipt))
            }
            Get::Applicant {
                lottery,
                serial,
                out,
            } => {
                let proof = applicant(&session, &lottery, serial).await?;
                ("applicant", out, verify::applicant_file(chain, proof))
            }
            Get::Consistency { held, out } => {
                let receipt = history::consistency_receipt(&session, &held::read(&held)?).await?;
                if let Err(error) = verify::consistency_receipt(chain, &receipt) {
                    write(&out, verify::consistency_file(chain, receipt))?;
                    return Err(rejected(error).during(&format!(
                        "{} proves that the history has changed",
                        out.display()
                    )));
                }
                (CONSISTENCY, out, verify::consistency_file(chain, receipt))
            }
            Get::Code { code, out } => {
                let (receipt, _) = session.map_receipt(code::NAMESPACE, &code.0).await?;
                ("code", out, verify::map_file(chain, receipt))
            }
        };
        let bytes = write(&out, file)?;
        let file = out.display().to_string();
        let written = Written {
            warning,
            file,
            kind,
            bytes,
        };
        output::print(global, &written, Written::table);
        Ok(())
    }
}

/// The entry's body, which must match the hash in the envelope.
pub async fn body(
    session: &Session,
    receipt: &v1::Receipt,
    entry: &VerifiedEntry,
) -> Result<Bytes, Failure> {
    let found = entries::fetch(session, entry.leaf_index).await?;
    let body = found.entry.unwrap_or_default().body;
    if body.is_empty() && entry.envelope.body_len > 0 {
        let missing = Missing::of(session, &entry.id, &entry.envelope).await?;
        let without = "for a proof without the body, omit --with-body";
        return Err(Failure::from(missing).map(|message| format!("{message}; {without}")));
    }
    verify::receipt(&session.chain, receipt, Some(&body)).map_err(rejected)?;
    Ok(body)
}

/// Fetches and verifies an applicant's proof.
pub async fn applicant(
    session: &Session,
    lottery: &Hash,
    serial: u64,
) -> Result<v1::ApplicantProof, Failure> {
    let proof = cairn_office::lottery::queries::applicant::fetch(session, lottery, serial).await?;
    verify::applicant(&session.chain, &proof, None).map_err(rejected)?;
    Ok(proof)
}

/// Writes a proof file. Returns its size.
pub fn write(path: &Path, file: v1::ProofFile) -> Result<usize, Failure> {
    let bytes = verify::write_file(&file);
    crate::result_file::write(path, &bytes, proofs::is_private(&file))?;
    Ok(bytes.len())
}

impl Verify {
    async fn run(self, global: &Global) -> Result<(), Failure> {
        let pinned = pinned_chain_id(global)?;
        let name = self.file.display().to_string();
        let in_file = |failure: Failure| failure.during(&name);
        let bytes = held::read_proof(&self.file)?;
        if bytes.starts_with(record::MAGIC) {
            return Err(Failure::usage(format!(
                "{name} is the record of a lottery; to repeat its draw, run cairn lottery recompute --from FILE"
            )));
        }
        let Some(text) = saved::json_text(&bytes) else {
            let (chain, file) = verify::read_file(&pinned, &bytes).map_err(|error| {
                let newer = if json::newer::of_file(&error) {
                    "; or it is newer than this version of the CLI: try a later version"
                } else {
                    ""
                };
                Failure::invalid_proof(format!("{name}: {error}{newer}"))
            })?;
            let (shown, failure) = self.explain(global, &chain, &file)?;
            print(global, shown, &file);
            return failure.map_or(Ok(()), Err);
        };
        let (chain, saved) = answers::read(global, &pinned, text)
            .await
            .map_err(in_file)?;
        let ((mut facts, mut lines), failure) = self.explain_saved(global, &chain, &saved)?;
        let unproven = json::proof::unproven_fields(&chain, &saved);
        let mut unproven = unproven.map_err(held::unusable).map_err(in_file)?;
        if saved.lone_checkpoint().is_some() && self.held.is_some() {
            unproven.retain(|field| field != saved::PATH_FIELD);
        }
        lines.extend((!unproven.is_empty()).then(|| line("unproven fields", list(&unproven))));
        facts[json::proof::UNPROVEN_KEY] = unproven.into();
        print(global, (facts, lines), &saved.file);
        failure.map_or(Ok(()), Err)
    }

    fn explain_saved(
        &self,
        global: &Global,
        chain: &Chain,
        saved: &Saved,
    ) -> Result<(Shown, Option<Failure>), Failure> {
        let Some(lone) = saved.lone_checkpoint() else {
            return self.explain(global, chain, &saved.file);
        };
        self.check_flags_of_checkpoints(global)?;
        let shown = checkpoints::lone(chain, lone, self.held.as_deref());
        let name = self.file.display().to_string();
        Ok((shown.map_err(|failure| failure.during(&name))?, None))
    }

    fn check_flags_of_checkpoints(&self, global: &Global) -> Result<(), Failure> {
        let has_document = self.document.is_some() && !global.defaults.has("file");
        if has_document || self.steps || self.receipts.is_some() || self.salt.is_some() {
            return Err(Failure::usage(format!(
                "{} is about checkpoints; omit the flags for entries, documents and applicants",
                self.file.display()
            )));
        }
        self.check_no_time()?;
        self.expected.check_other_kind()?;
        expected::check_age(global, None)
    }

    /// Refuses `--at` for a proof of another kind, which would seem to answer for that time.
    fn check_no_time(&self) -> Result<(), Failure> {
        if self.at.is_some() {
            return Err(Failure::usage(
                "--at is only for the proof of a past value; to get one, run cairn kv get --at TIME --out FILE",
            ));
        }
        Ok(())
    }

    /// What to print about a valid proof, and how the command then fails if the proof shows no value.
    fn explain(
        &self,
        global: &Global,
        chain: &Chain,
        file: &v1::ProofFile,
    ) -> Result<(Shown, Option<Failure>), Failure> {
        let name = self.file.display().to_string();
        if let Some(receipt) = &file.consistency {
            self.check_flags_of_checkpoints(global)?;
            let shown = checkpoints::receipt(chain, &self.file, receipt, self.held.as_deref());
            return Ok((shown.map_err(|failure| failure.during(&name))?, None));
        }
        if self.held.is_some() && !global.defaults.has("held") {
            return Err(Failure::usage(
                "--held is only for a consistency proof; to get one, run cairn proof get consistency",
            ));
        }
        let opening = self.opening(file.applicant.as_ref())?;
        if file.past.is_none() {
            self.check_no_time()?;
        }
        let requested_ms = self.at.map(past::time_ms).or(self.now_ms);
        let time = ReadingTime::new(requested_ms, system::now_ms());
        let explanation = explain_file(chain, file, opening.as_ref(), time, &self.expected);
        let mut explanation = explanation.map_err(|failure| failure.during(&name))?;
        if file.kv.is_none() && file.past.is_none() && file.author_entries.is_none() {
            self.expected.check_other_kind()?;
        }
        expected::check_age(global, explanation.as_of_ms)
            .map_err(|failure| failure.during(&name))?;
        // A profile's document is compared only with proofs that are about a document.
        if let Some(document) = &self.document
            && (!global.defaults.has("file") || explain::recorded_hash(file).is_some())
        {
            explanation.match_document(file, document)?;
        }
        if self.steps {
            let receipt = file
                .receipt
                .as_ref()
                .ok_or_else(|| Failure::usage("--steps is only for proofs of entries; omit it"))?;
            let steps = verify::steps(chain, receipt);
            explanation.steps = steps.map_err(|error| Failure::invalid_proof(error.to_string()))?;
        }
        let mut facts = explanation.json();
        let mut lines = explanation.table();
        let acts =
            json::proof::acts_of(chain, file).map_err(|error| rejected(error).during(&name))?;
        if let Some(acts) = acts {
            lines.splice(1..1, lists::act_lines(&acts));
            facts[json::acts::KEY] = serde_json::json!(acts);
        }
        Ok(((facts, lines), explanation.failure))
    }

    /// What opens the row, if the user provided it.
    fn opening(&self, proof: Option<&v1::ApplicantProof>) -> Result<Option<Opening>, Failure> {
        let pair = self.salt.zip(self.identity.as_ref());
        let Some(proof) = proof else {
            if self.receipts.is_some() || pair.is_some() {
                let message = "only an applicant's proof can be opened; omit --receipts, --salt \
                               and --identity";
                return Err(Failure::usage(message.to_owned()));
            }
            return Ok(None);
        };
        if let Some(path) = &self.receipts {
            return Opening::from_receipts(path, proof).map(Some);
        }
        Ok(pair.map(|(salt, identity)| Opening {
            salt: salt.0,
            identity: identity.clone(),
            holder_key: self.holder_key.clone().unwrap_or_default().to_vec(),
        }))
    }
}

fn print(global: &Global, (facts, lines): Shown, file: &v1::ProofFile) {
    output::print(global, &facts, |_| lines.clone());
    note_restarts(file);
}

/// Notes each restart after a loss of the quorum: the proof cannot show blocks that were certified
/// and lost before it.
fn note_restarts(file: &v1::ProofFile) {
    let certificates = saved::certificates(file);
    let restarts = certificates
        .iter()
        .take(1)
        .flat_map(|(_, changes)| *changes);
    for restart in restarts.filter_map(|change| epochs::restart_of(change.restart.as_ref()?).ok()) {
        output::note(format_args!(
            "after block {}, of {}, the ledger continued with other members, in a disaster recovery that \
             their institutions signed",
            output::count(restart.base_height),
            output::ledger_time(restart.base_timestamp_ms)
        ));
    }
}

/// Verifies the only proof in a file, and explains it.
fn explain_file(
    chain: &Chain,
    file: &v1::ProofFile,
    opening: Option<&Opening>,
    time: ReadingTime,
    expected: &Expected,
) -> Result<Explanation, Failure> {
    if let Some(proof) = &file.past {
        return register::past(chain, proof, time, expected);
    }
    if let Some(proof) = &file.author_entries {
        return lists::author_entries(chain, proof, expected);
    }
    match (&file.receipt, &file.map_receipt, &file.applicant, &file.kv) {
        (Some(receipt), None, None, None) => explain::entry(chain, receipt, &file.body),
        (None, Some(receipt), None, None) => match &file.earlier_states[..] {
            [] => explain::map(chain, receipt, time),
            earlier => explain::code_history(chain, receipt, earlier, time),
        },
        (None, None, Some(proof), None) => explain::applicant(chain, proof, opening, time.now_ms()),
        (None, None, None, Some(proof)) => register::latest(chain, proof, expected),
        _ => {
            let message = "does not contain exactly one proof";
            Err(Failure::invalid_proof(message.to_owned()))
        }
    }
}
