//! Runs an auditor's monitor, and checks that it reports what happened and nothing else.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, ensure};
use serde_json::Value;

use super::cairn::{Cairn, Field, args};
use super::layout::Layout;
use super::programs::Programs;

/// A monitor has no setting for its memory, and has to stay within this.
pub(crate) const MEMORY_BYTES: u64 = 300 << 20;
/// The one true warning: the monitor does not know the address of a member that has just joined.
const EXPECTED_WARNING: &str = "member-not-compared";

/// A running monitor, which is killed when this is dropped.
#[derive(Debug)]
pub struct Monitor {
    child: Child,
    cairn: Cairn,
    follow: Vec<OsString>,
    events: PathBuf,
    pub(crate) copy: PathBuf,
}

impl Monitor {
    /// Starts it on the operators' sockets of these `nodes`, which show restricted bodies, so that it replays the rules.
    pub(crate) fn start(
        programs: &Programs,
        layout: &Layout,
        chain_id: &str,
        nodes: &[u64],
    ) -> anyhow::Result<Monitor> {
        let [config, copy, events, log] =
            ["monitor.toml", "copy.sqlite", "events.jsonl", "monitor.log"]
                .map(|name| layout.root().join(name));
        fs::write(&config, "[[file]]\npath = \"events.jsonl\"\n")?;
        let mut follow = args!["audit", "follow", "--copy", copy, "--config", config];
        follow.extend(args!["--chain-id", chain_id]);
        for node in nodes {
            follow.extend(args!["--node", layout.operators_url(*node)]);
        }
        let child = Command::new(&programs.cairn)
            .args(&follow)
            .env_clear()
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(File::create(log)?)
            .spawn()?;
        let cairn = Cairn::offline(programs, layout);
        Ok(Monitor {
            child,
            cairn,
            follow,
            events,
            copy,
        })
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    pub(crate) fn events(&self) -> anyhow::Result<Vec<Value>> {
        let parse = |line| serde_json::from_str(line).context("an event is no JSON");
        let text = fs::read_to_string(&self.events)?;
        text.lines().map(parse).collect()
    }

    /// Completes the copy, and compares the numbers of events of these types. No other may be an alarm.
    pub async fn finish(mut self, expected: &[(&str, usize)]) -> anyhow::Result<()> {
        ensure!(
            self.child.try_wait()?.is_none(),
            "the monitor has ended: see monitor.log"
        );
        self.child.kill()?;
        self.child.wait()?;
        // The members may have changed since the monitor was given its nodes.
        let once = [self.follow.clone(), args!["--once", "--some-members"]].concat();
        self.cairn.run(once).await?;
        // By id, because an event may come twice.
        let mut kinds = BTreeMap::new();
        for event in self.events()? {
            let kind = Field(&event, "type").text()?;
            let is_true = event["severity"] == "notice" || kind == EXPECTED_WARNING;
            ensure!(is_true, "the monitor raised a false alarm: {event}");
            kinds.insert(Field(&event, "id").text()?, kind);
        }
        for &(kind, expected) in expected {
            let found = kinds.values().filter(|found| *found == kind).count();
            ensure!(
                found == expected,
                "{found} events {kind}, expected {expected}"
            );
        }
        Ok(())
    }
}

impl Drop for Monitor {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
