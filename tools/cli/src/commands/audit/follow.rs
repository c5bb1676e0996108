//! `cairn audit follow`: keeps a verified copy of the ledger, and prints events.
//!
//! Only events go to stdout, so that it is JSON lines with `-o json`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::mpsc::{SyncSender, sync_channel};

use cairn_client::failure::FailureKind;
use cairn_client::progress::Progress;
use cairn_monitor::{Config, Console, Event, Monitor, Options, Summary};
use clap::Args;

use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, entries, line, timestamp};
use crate::progress::{self, Bar};

/// So many notes wait for a reader of stderr. Further ones are dropped.
const MAX_WAITING_NOTES: usize = 1_000;

/// `cairn audit follow`
#[derive(Debug, Args)]
#[command(
    about = "Keep a verified copy of the ledger in SQLite, compare all nodes, and report events",
    after_help = "\
This command is the monitor. Pass the nodes of all members with --node. Without --once, the monitor
runs until you stop it.

On an auditor listener, the monitor replays every block under the ledger's rules. On the public
listener, the replay stops at the first restricted body. After that point, the monitor still
verifies the log, certificates, signers, approvals and mandates, and recomputes every lottery draw.

The tables and events are described in docs/reference/monitor.md.

Examples:
  cairn audit follow --copy ledger.sqlite --once
  cairn audit follow --copy ledger.sqlite --once --check -o json"
)]
pub struct Follow {
    /// SQLite file for the copy. The monitor creates the file, or resumes from an existing one
    #[arg(long, value_name = "FILE")]
    copy: PathBuf,
    /// TOML file that selects events and routes them to files, hooks and webhooks
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Exit when the copy is up to date. The exit code is 12 if the history was changed, 10 if a rule was
    /// broken or a node returned false data, and 1 if a member's node could not be compared or the copy is
    /// not up to date. The line "checked" reports which blocks were replayed
    #[arg(long)]
    once: bool,
    /// With --once, succeed even if the nodes of some members were not compared
    #[arg(long, requires = "once")]
    some_members: bool,
    /// Serve Prometheus metrics at this address, such as 127.0.0.1:7790
    #[arg(long, value_name = "IP:PORT", conflicts_with = "once")]
    metrics: Option<SocketAddr>,
    /// Directory with copies of bodies that the nodes no longer have. Each body is one file, whose name is
    /// the entry id, or ID.POSITION for a value in a transaction
    #[arg(long, value_name = "FOLDER")]
    bodies: Option<PathBuf>,
    /// Start a copy that is never replayed. The monitor then verifies only the log, certificates, signers,
    /// mandates and draws
    #[arg(long, conflicts_with = "bodies")]
    no_replay: bool,
    /// Verify the stored blocks and entries again before continuing, to detect damage. A small copy is always
    /// verified again
    #[arg(long)]
    check: bool,
}

impl Follow {
    /// Runs the command.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        // With exit code 2, a service manager knows that another start will not help.
        let settings = global.settings().map_err(|failure| match failure.kind() {
            FailureKind::Failed => failure.into_kind(FailureKind::Usage),
            _ => failure,
        })?;
        let mut options = Options::new(self.copy, Config::read(self.config.as_deref())?);
        options.bodies = self.bodies;
        options.replays = !self.no_replay;
        options.checks_all = self.check;
        options.needs_all_members = !self.some_members;
        let bar = progress::bar(global, 0, "copying entries");
        let notes = (!self.once).then(|| {
            let (notes, waiting) = sync_channel::<String>(MAX_WAITING_NOTES);
            std::thread::spawn(move || waiting.iter().for_each(output::note));
            notes
        });
        let terminal = Terminal { global, bar, notes };
        let monitor = Monitor::open(&settings, options, &terminal).await?;
        if self.once {
            let finding = monitor.once().await?;
            terminal.bar.finish();
            if !global.quiet {
                output::note_table(&table(&monitor.summary(), global));
            }
            return finding;
        }
        let summary = monitor.summary();
        if summary.replay_stopped.is_some() || !summary.gaps.is_empty() {
            terminal.note(&format!("note: {}", checked(&summary)));
        }
        // Closing the copy moves its write-ahead log into the file.
        tokio::select! {
            result = output::while_read(monitor.follow(self.metrics)) => result,
            () = stop_signal() => Ok(()),
        }
    }
}

/// Returns at Ctrl-C or SIGTERM.
async fn stop_signal() {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        if let Ok(mut terminate) = signal(SignalKind::terminate()) {
            return tokio::select! {
                _ = terminate.recv() => {}
                Ok(()) = tokio::signal::ctrl_c() => {}
            };
        }
    }
    if tokio::signal::ctrl_c().await.is_err() {
        std::future::pending().await
    }
}

struct Terminal<'a> {
    global: &'a Global,
    bar: Bar,
    /// Leads to a thread that prints, because stderr may be a pipe that nobody reads.
    notes: Option<SyncSender<String>>,
}

impl Progress for Terminal<'_> {
    fn at(&self, done: u64, total: u64) {
        self.bar.at(done, total);
        if done == total {
            self.bar.finish();
        }
    }

    fn note(&self, text: &str) {
        match &self.notes {
            Some(notes) => drop(notes.try_send(text.to_owned())),
            None => output::note(text),
        }
    }
}

impl Console for Terminal<'_> {
    fn printer(&self) -> Box<dyn Fn(&Event) + Send> {
        let format = self.global.output;
        Box::new(move |event| {
            output::event_in(format, event, |event| {
                let (severity, name) = (event.severity.name(), event.event_type.name());
                format!("{}  {severity}  {name}  {}", event.time, event.message)
            });
        })
    }
}

fn checked(summary: &Summary) -> String {
    if summary.replay_stopped.is_none() && summary.gaps.is_empty() {
        return "every block is replayed by the ledger's rules".to_owned();
    }
    let mut skipped: Vec<String> = summary.gaps.iter().map(ToString::to_string).collect();
    if let Some(why) = &summary.replay_stopped {
        let last = count(summary.replayed_height);
        skipped.push(format!("the blocks after {last}: {why}"));
    }
    let until = summary.public_check_stopped.as_ref();
    let until = until.map_or(String::new(), |why| format!(" up to a point: {why}"));
    format!(
        "{} of {} blocks are replayed by the ledger's rules.\nNot replayed: {}.\nIn those blocks, the log, certificates \
         and signatures are verified, and lotteries are drawn again.\nSigners, approvals and mandates are \
         checked{until}.\nIt is not checked that their entries obey the other rules",
        count(summary.replayed_blocks),
        count(summary.height),
        skipped.join(", and ")
    )
}

fn table(summary: &Summary, global: &Global) -> Vec<(String, String)> {
    let (height, size) = (count(summary.height), entries(summary.tree_size));
    let (agreeing, all) = (summary.agreeing_nodes.len(), global.nodes.len());
    let as_of = match summary.latest_as_of_ms {
        0 => "unknown".to_owned(),
        as_of_ms => timestamp(as_of_ms),
    };
    vec![
        line("copy", format!("up to block {height}, {size}")),
        line("checked", checked(summary)),
        line("nodes with this history", format!("{agreeing} of {all}")),
        line("members", summary.members),
        line("ledger as of", as_of),
    ]
}
