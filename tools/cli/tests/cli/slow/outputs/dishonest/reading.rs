//! The reading commands, as jobs.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use tempfile::TempDir;

use super::super::commands::RUNS;
use super::super::names::Names;
use super::super::{files, ledger};
use super::{Cluster, Job, is_full};
use crate::fake::Node;
use crate::fake::genesis::{SHOP, public};
use crate::scene::city::pass;

/// They report on each node, and choose none.
const ASK_EACH_NODE: [&str; 2] = ["checkpoint compare", "member status"];
/// Further runs, for RPCs that the first run of their command does not use.
const MORE: [&str; 4] = [
    "entry status {rejected}",
    "entry check again.draft",
    "entry list --kind appeal",
    "checkpoint watch --count 1",
];

pub struct Recorded {
    names: Names,
    node: Node,
    folder: TempDir,
}

impl Recorded {
    pub fn new() -> Recorded {
        let mut names = Names::default();
        let [mut ledger, _] = ledger::forked(ledger::record(&mut names));
        names.put("shop", hex::encode(public(SHOP)));
        names.put("pass", pass(&ledger, 6).to_text());
        let (node, folder) = (Node::for_auditors(&ledger), tempfile::tempdir().unwrap());
        files::write(folder.path(), &mut ledger, &names);
        // The drafts are years old: check each entry while it is valid.
        node.hook(|backend, request: v1::CheckEntryRequest| {
            let entry: v1::SignedEntry = canonical::decode(&request.entry).unwrap();
            let envelope: v1::Envelope = canonical::decode(&entry.envelope).unwrap();
            Ok(backend.ledger.dry_run(entry, envelope.not_after_ms - 1))
        });
        // The honest stream begins with earlier checkpoints, which a real node does not send.
        node.hook(|backend, _: v1::WatchCheckpointsRequest| {
            let checkpoint = Some(backend.ledger.checkpoint());
            Ok(crate::fake::stream(vec![v1::WatchCheckpointsResponse {
                checkpoint,
            }]))
        });
        Recorded {
            names,
            node,
            folder,
        }
    }

    pub fn jobs(&self) -> Vec<Job<'_>> {
        let mut seen = BTreeSet::from(["checkpoint watch"]);
        let runs = RUNS.iter().filter(|run| {
            let is_new = seen.insert(run.command);
            !ASK_EACH_NODE.contains(&run.command)
                && (is_new || is_full() && run.command != "checkpoint watch")
        });
        let lines = runs.map(|run| format!("{} {}", run.command, run.arguments));
        let lines = lines.chain(MORE.map(str::to_owned));
        lines
            .map(|line| self.job(line.replace("--node {auditors}", "").replace("  ", " ")))
            .collect()
    }

    fn job(&self, line: String) -> Job<'_> {
        let arguments = self.names.arguments(line.trim_end());
        Job {
            name: line,
            run: Box::new(move |lie| {
                let (cluster, folder) = (
                    Cluster::start(&self.node, lie),
                    tempfile::tempdir().unwrap(),
                );
                copy(self.folder.path(), folder.path());
                let arguments = Vec::from_iter(arguments.iter().map(String::as_str));
                (
                    cluster.run(folder.path(), &arguments),
                    cluster.first.asked(),
                )
            }),
        }
    }
}

fn copy(from: &Path, to: &Path) {
    for file in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let target = to.join(file.file_name());
        if file.path().is_dir() {
            fs::create_dir(&target).unwrap();
            copy(&file.path(), &target);
        } else {
            fs::copy(file.path(), target).unwrap();
        }
    }
}
