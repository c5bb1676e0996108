//! `cairn checkpoint`: shows, follows and compares certified checkpoints.
//!
//! Every checkpoint is verified before it is shown, and the log of a later one is proven to extend
//! the log of the earlier one. Two certified headers that contradict each other are a fork (exit
//! code 12). A fork requires that members of at least two institutions cosigned both headers,
//! unless the policy only detects forks. A lower block that was cosigned after a higher one is a
//! rollback, and has the same exit code.

use std::path::{Path, PathBuf};
use std::time::Duration;

use cairn_audit::equivocations;
use cairn_client::cause_key::NODE_BEHIND;
use cairn_client::history::{self, Relation};
use cairn_client::irreplaceable::Irreplaceable;
use cairn_client::session::{self, Session};
use cairn_client::settings::{Settings, TIMEOUT};
use cairn_client::streams::{Checkpoints, Event};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::verify::equivocation;
use clap::Subcommand;
use futures::future::join_all;
use serde::Serialize;

use crate::certificate::{Certificate, list};
use crate::exit::{self, Failure};
use crate::global::Global;
use crate::held::{self, Held, WithHeld};
use crate::output::{self, count, entries, line};
use crate::{age, result_file};

/// A node that has not answered after this time is left out of a comparison. A longer timeout than the
/// default extends it in proportion.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);

/// `cairn checkpoint …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show the latest certified checkpoint, with root hashes, cosigners and times
    #[command(
        after_help = "Examples:\n  cairn checkpoint show --genesis genesis.bin\n  \
                      cairn checkpoint show --held monday.bin --out tuesday.bin --genesis genesis.bin"
    )]
    Show {
        /// Also write the checkpoint's canonical bytes to this file. If the file already contains an earlier
        /// checkpoint, that checkpoint is checked as with --held
        #[arg(long, value_name = "FILE")]
        out: Option<PathBuf>,
        /// An earlier checkpoint that you saved with --out. The command verifies that the latest checkpoint
        /// extends it, and reports what is new
        #[arg(long, value_name = "FILE")]
        held: Option<PathBuf>,
    },
    /// Follow new certified checkpoints, and verify that each checkpoint extends the previous one
    #[command(after_help = "Example:\n  cairn checkpoint watch --count 5 --genesis genesis.bin")]
    Watch {
        /// Stop after this many checkpoints
        #[arg(long, value_name = "N")]
        count: Option<u64>,
    },
    /// Compare the checkpoints of several nodes. Exits with 12 if there is a fork, or otherwise with 1 if a
    /// node does not respond
    #[command(
        after_help = "Example:\n  cairn checkpoint compare --node http://10.0.0.1:7401 \
                      --node http://10.0.0.2:7401 --evidence case.evidence --genesis genesis.bin"
    )]
    Compare {
        /// If there is a fork, write the evidence of equivocation to this file
        #[arg(long, value_name = "FILE")]
        evidence: Option<PathBuf>,
    },
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::Show { out, held } => show(global, out.as_deref(), held.as_deref()).await,
        Command::Watch { count } => watch(global, count).await,
        Command::Compare { evidence } => compare(global, evidence.as_deref()).await,
    }
}

async fn show(global: &Global, out: Option<&Path>, held: Option<&Path>) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    // A checkpoint is replaced only by one that extends it.
    let is_checkpoint =
        |path: &&Path| matches!(Irreplaceable::at(path), Ok(Some(Irreplaceable::Checkpoint)));
    let replaced = out.filter(is_checkpoint);
    let (checkpoint, held) = match held.or(replaced) {
        Some(path) => {
            if let Some(replaced) = replaced.filter(|replaced| *replaced != path) {
                extends_held(&session, replaced).await?;
            }
            let (newest, held) = extends_held(&session, path).await?;
            (newest, Some(held))
        }
        None => (session.checkpoint().await?, None),
    };
    if let Some(path) = out {
        result_file::write(path, &canonical::encode(&checkpoint.to_proto()), false)?;
    }
    let certificate = Certificate::of(&checkpoint);
    let view = certificate.checkpoint_json();
    output::print(global, &WithHeld { view, held }, |shown| {
        let mut lines: Vec<_> = shown.held.iter().flat_map(Held::lines).collect();
        lines.extend(certificate.lines());
        lines.push(line(
            "it does not show",
            list(&cairn_ledger::verify::facts::not_shown::of_checkpoint()),
        ));
        lines
    });
    Ok(())
}

/// The newest checkpoint, if it extends the one in the user's file.
async fn extends_held(
    session: &Session,
    path: &Path,
) -> Result<(CertifiedCheckpoint, Held), Failure> {
    let name = path.display();
    // First, so that a recent node is asked for the members of the held checkpoint.
    let first = session.checkpoint().await?;
    let stated = held::read(path)?;
    let held = session.with_each_node(|| session.certify(&stated)).await;
    let held = held.map_err(|failure| {
        let rollback = held::rollback_across_change(session, &stated, &first);
        let context = format!("verifying the checkpoint in {name}");
        rollback.unwrap_or(failure).during(&context)
    })?;
    let holds = held.header().height;
    let ask = || async {
        let newest = session.checkpoint().await?;
        held::check_no_rollback(&held, &newest).map(|()| newest)
    };
    let newest = session
        .first_where(ask, |newest| newest.header().height >= holds)
        .await?;
    let has = newest.header().height;
    if has < holds {
        let node = session.node();
        return Err(Failure::not_found(format!(
            "{node} is behind: it has certified block {has}, but {name} is at block {holds}"
        ))
        .with_key(NODE_BEHIND)
        .map(|message| format!("{message}; try again later, or query another node with --node")));
    }
    if let Some(theirs) = history::contradicting(session, &held).await? {
        return Err(fork(&held, &theirs));
    }
    extends(session, &held, &newest).await?;
    let held = Held::extended(path, &held, &newest, &session.epoch_changes());
    Ok((newest, held))
}

async fn watch(global: &Global, count: Option<u64>) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let mut checkpoints = Checkpoints::new(&session);
    let mut last = None;
    let mut was_old = false;
    let mut left = count.unwrap_or(u64::MAX);
    while left > 0 {
        match output::while_read(checkpoints.next()).await? {
            Event::New(next) => {
                if is_newer(&session, last.as_ref(), &next).await? {
                    let certificate = Certificate::of(&next);
                    let json = certificate.checkpoint_json();
                    output::event(global, &json, |_| event_line(&certificate));
                    (last, was_old) = (Some(*next), false);
                    left -= 1;
                }
            }
            Event::Old(as_of_ms) if !was_old => {
                let age = age::sentence("the newest one is", as_of_ms);
                output::note(format_args!("note: no new certificate arrives; {age}"));
                was_old = true;
            }
            Event::Old(_) => {}
            Event::Idle => was_old = false,
        }
    }
    Ok(())
}

/// Whether a checkpoint is newer than the last one, which it must extend. A node that was switched to may be
/// behind.
async fn is_newer(
    session: &Session,
    last: Option<&CertifiedCheckpoint>,
    next: &CertifiedCheckpoint,
) -> Result<bool, Failure> {
    let Some(last) = last else {
        return Ok(true);
    };
    if next.header().height < last.header().height {
        return held::check_no_rollback(last, next).map(|()| false);
    }
    extends(session, last, next).await?;
    Ok(next.header().height > last.header().height)
}

fn event_line(certificate: &Certificate) -> String {
    let cosigners = certificate.cosigners.iter();
    let cosigners: Vec<_> = cosigners.map(|c| c.institution.as_str()).collect();
    format!(
        "{}  height {}  {}  cosigned by {}",
        certificate.certified_by,
        count(certificate.height),
        entries(certificate.tree_size),
        cosigners.join(", ")
    )
}

/// Fails if the log of `new` does not extend the log of `old`.
async fn extends(
    session: &Session,
    old: &CertifiedCheckpoint,
    new: &CertifiedCheckpoint,
) -> Result<(), Failure> {
    match history::relation(session, old, new).await? {
        Relation::Extends => Ok(()),
        Relation::Contradicts => Err(fork(old, new)),
    }
}

fn fork(a: &CertifiedCheckpoint, b: &CertifiedCheckpoint) -> Failure {
    let headers = [a, b].map(|checkpoint| {
        let signers: Vec<_> = checkpoint
            .signers()
            .map(|m| m.institution.as_str())
            .collect();
        let (height, hash) = (checkpoint.header().height, checkpoint.header_hash());
        format!(
            "height {height}, header {hash}, cosigned by {}",
            signers.join(", ")
        )
    });
    Failure::fork(format!(
        "two certified checkpoints contradict each other: {}; and {}. The members that cosigned \
         both misbehaved: keep both checkpoints (cairn checkpoint show --out FILE, once for each \
         node) and notify the members",
        headers[0], headers[1]
    ))
}

#[derive(Debug, Serialize)]
struct Comparison {
    same_chain: bool,
    /// The height up to which the nodes that answer agree.
    height: u64,
    nodes: Vec<NodeCheckpoint>,
    not_compared: Vec<NotCompared>,
}

/// A node that does not answer.
#[derive(Debug, Serialize)]
struct NotCompared {
    node: String,
    cause: String,
    message: String,
}

#[derive(Debug, Serialize)]
struct NodeCheckpoint {
    node: String,
    height: u64,
    tree_size: u64,
    header_hash: String,
    latest_as_of: String,
}

/// Compares the lowest checkpoint with the block that each other node has at that height.
async fn compare(global: &Global, evidence: Option<&Path>) -> Result<(), Failure> {
    if global.nodes.len() < 2 {
        let message = "compare needs at least two nodes: --node HOST:PORT --node HOST:PORT";
        return Err(Failure::usage(message.to_owned()));
    }
    let settings = global.settings()?;
    let answers = join_all(global.nodes.iter().map(|node| ask(&settings, node))).await;
    let (mut seen, mut not_compared) = (Vec::new(), Vec::new());
    for (node, answer) in global.nodes.iter().zip(answers) {
        match answer {
            Ok(answer) => seen.push(answer),
            Err(failure) if exit::code(&failure) == 1 => not_compared.push(NotCompared {
                node: node.clone(),
                cause: failure.cause_key().to_owned(),
                message: failure.to_string(),
            }),
            // A misspelt address, another ledger or an invalid certificate is a finding, not silence.
            Err(failure) => return Err(failure),
        }
    }
    seen.sort_by_key(|(_, checkpoint)| checkpoint.header().height);
    let Some(((_, lowest), others @ [_, ..])) = seen.split_first() else {
        return Err(too_few(global.nodes.len(), &not_compared));
    };
    for (session, checkpoint) in others {
        if let Some(theirs) = history::contradicting(session, lowest).await? {
            return Err(report_fork(session, evidence, lowest, &theirs));
        }
        extends(session, lowest, checkpoint).await?;
    }
    for (at, (_, one)) in seen.iter().enumerate() {
        for (_, other) in &seen[..at] {
            held::check_no_rollback(one, other)?;
        }
    }
    let comparison = Comparison {
        same_chain: true,
        height: lowest.header().height,
        nodes: seen.iter().map(NodeCheckpoint::of).collect(),
        not_compared,
    };
    output::print(global, &comparison, Comparison::table);
    match comparison.not_compared.len() {
        0 => Ok(()),
        silent => Err(Failure::unknown(format!(
            "the comparison is incomplete: no response from {silent} of {} nodes",
            global.nodes.len()
        ))),
    }
}

async fn ask(settings: &Settings, node: &str) -> Result<(Session, CertifiedCheckpoint), Failure> {
    let factor = settings.timeout.div_duration_f64(TIMEOUT).max(1.0);
    let alone = settings.alone(node, ANSWER_WITHIN.mul_f64(factor));
    let session = session::connect(&alone).await?;
    let checkpoint = session.checkpoint().await?;
    Ok((session, checkpoint))
}

fn too_few(named: usize, silent: &[NotCompared]) -> Failure {
    let line = |silent: &NotCompared| format!("\n  {}: {}", silent.node, silent.message);
    let lines: String = silent.iter().map(line).collect();
    let silent = silent.len();
    Failure::unknown(format!(
        "nothing was compared: two nodes are needed, but there is no response from {silent} of \
         {named}{lines}"
    ))
}

/// Describes a fork, and writes the proofs of equivocation that it contains.
fn report_fork(
    session: &Session,
    file: Option<&Path>,
    a: &CertifiedCheckpoint,
    b: &CertifiedCheckpoint,
) -> Failure {
    let proofs = equivocation::between(a, b);
    let both = b.signers().filter(|signer| {
        let mut others = a.signers();
        others.any(|other| other.cosign_key == signer.cosign_key)
    });
    let both: Vec<_> = both.map(|member| member.institution.clone()).collect();
    let evidence_note = match file {
        _ if proofs.is_empty() => "no member cosigned both".to_owned(),
        None => format!(
            "{} cosigned both; to save the evidence of equivocation, run the command again with \
             --evidence FILE",
            both.join(", ")
        ),
        Some(path) => match equivocations::write(session, path, proofs) {
            Ok(()) => format!(
                "{} cosigned both; the evidence of equivocation is in {}: verify it offline with \
                 cairn audit evidence verify",
                both.join(", "),
                path.display()
            ),
            Err(failure) => format!("{} cosigned both, but {failure}", both.join(", ")),
        },
    };
    fork(a, b).map(|message| format!("{message}. {evidence_note}"))
}

impl NodeCheckpoint {
    fn of((session, checkpoint): &(Session, CertifiedCheckpoint)) -> NodeCheckpoint {
        let certificate = Certificate::of(checkpoint);
        NodeCheckpoint {
            node: session.node().to_owned(),
            height: certificate.height,
            tree_size: certificate.tree_size,
            header_hash: certificate.header_hash,
            latest_as_of: certificate.latest_as_of,
        }
    }
}

impl Comparison {
    fn table(&self) -> Vec<(String, String)> {
        let height = count(self.height);
        let who = match (self.nodes.len(), self.not_compared.len()) {
            (_, 0) => "all".to_owned(),
            (answer, silent) => {
                format!("only {answer} of {} nodes responded; they", answer + silent)
            }
        };
        let same = format!("{who} agree up to height {height}, and every log extends the shortest");
        let mut lines = vec![line("result", same)];
        lines.extend(self.nodes.iter().map(|seen| {
            let (height, size) = (count(seen.height), entries(seen.tree_size));
            let (hash, as_of) = (&seen.header_hash, &seen.latest_as_of);
            let text = format!("height {height}, {size}, latest as of {as_of}\n{hash}");
            line(&seen.node, text)
        }));
        for silent in &self.not_compared {
            let text = format!("not compared: {}", silent.message);
            lines.push(line(&silent.node, text));
        }
        lines
    }
}
