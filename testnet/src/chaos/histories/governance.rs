//! What the founders' offices decide during a run: new keys for the author, and a guest who joins and leaves.
//!
//! The offices repeat each command until it succeeds, because the faults also delay them.

use std::ffi::OsString;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use cairn_ledger::data::policy::default_threshold;
use tokio::time::sleep;

use super::register::{Register, urls};
use crate::chaos::TIMEOUT;
use crate::harness::cairn::{Cairn, args};
use crate::harness::cluster::Cluster;
use crate::harness::keys::{self, Purpose};
use crate::harness::layout::Layout;
use crate::harness::plan::NodePlan;

const RETRY_DELAY: Duration = Duration::from_millis(300);

pub(super) struct Offices {
    cairn: Cairn,
    /// For commands that refuse the flags of a ledger.
    offline: Cairn,
    layout: Layout,
    founders: Vec<u64>,
}

impl Offices {
    pub(super) fn new(cluster: &Cluster, register: &Register) -> Offices {
        let layout = cluster.layout().clone();
        let founders = cluster.ids();
        let nodes = urls(&register.nodes[..founders.len()]);
        let offline = Cairn::offline(&register.programs, &layout);
        Offices {
            cairn: offline.online(&nodes, &cluster.plan.chain_id),
            offline,
            layout,
            founders,
        }
    }

    /// Creates the author's key with this number. Returns its file, and the complete draft that makes it current.
    pub(super) async fn draft_new_key(
        &self,
        register: &Register,
        number: u32,
    ) -> anyhow::Result<(PathBuf, PathBuf)> {
        let file = self.layout.key(&format!("register-{number}"));
        let key = keys::make(&self.cairn, None, Purpose::Author, &file).await?;
        let form = self.layout.root().join(format!("key-{number}.toml"));
        let fields = format!(
            "entry = \"author-rekey\"\nauthor = \"{}\"\npublic_key = \"{}\"\n",
            register.author, key.public_key
        );
        fs::write(&form, fields)?;
        let draft = form.with_extension("draft");
        self.draft(args!["entry", "draft", form, "--yes"], &draft)
            .await?;
        Ok((file, draft))
    }

    /// Creates the guest's keys, and makes the guest a member. The other members dial the guest at `address`.
    pub(super) async fn admit(&self, guest: &NodePlan, address: SocketAddr) -> anyhow::Result<()> {
        let id = guest.raft_id;
        let keys = self.layout.root().join(format!("guest-{id}"));
        let mut init = args!["member", "init", "--institution", guest.institution];
        init.extend(args!["--role", guest.role, "--out", keys]);
        init.extend(args!["--address", address.to_string()]);
        self.offline.run(init).await?;
        fs::create_dir_all(self.layout.node(id))?;
        let node_keys = keys.join("node/keys");
        fs::rename(node_keys.join("network.key"), self.layout.network_key(id))?;
        fs::rename(node_keys.join("cosign.key"), self.layout.cosign_key(id))?;
        let card = args!["--card", keys.join("member.card"), "--no-prepare"];
        self.change_members(card, self.founders.len() + 1, &keys.join("join.draft"))
            .await
    }

    pub(super) async fn remove(&self, guest: u64) -> anyhow::Result<()> {
        let draft = self
            .layout
            .root()
            .join(format!("guest-{guest}/leave.draft"));
        let remove = args!["--remove", guest.to_string()];
        self.change_members(remove, self.founders.len(), &draft)
            .await
    }

    async fn change_members(
        &self,
        change: Vec<OsString>,
        members: usize,
        draft: &Path,
    ) -> anyhow::Result<()> {
        let threshold = default_threshold(members).to_string();
        let propose = args!["member", "propose", "--threshold", threshold];
        self.draft([propose, change].concat(), draft).await?;
        self.submit(draft).await
    }

    /// Lets the first office run the command that creates the `draft`, and all others sign.
    async fn draft(&self, mut create: Vec<OsString>, draft: &Path) -> anyhow::Result<()> {
        let (first, others) = self.founders.split_first().context("no members")?;
        let key = self.layout.author_key(*first);
        create.extend(args!["--key", key, "--out", draft]);
        self.until_done(create).await?;
        for id in others {
            let key = self.layout.author_key(*id);
            self.until_done(args!["entry", "sign", draft, "--key", key, "--yes"])
                .await?;
        }
        Ok(())
    }

    /// Submits a draft once, whatever the outcome.
    pub(super) async fn try_submit(&self, draft: &Path) -> anyhow::Result<()> {
        let submit = args!["entry", "submit", draft, "--timeout", "2"];
        self.cairn.attempt(submit).await.map(drop)
    }

    /// Submits a draft until it is certified.
    pub(super) async fn submit(&self, draft: &Path) -> anyhow::Result<()> {
        self.until_done(args!["entry", "submit", draft]).await
    }

    async fn until_done(&self, command: Vec<OsString>) -> anyhow::Result<()> {
        let began = Instant::now();
        while let Err(error) = self.cairn.attempt(command.clone()).await? {
            ensure!(
                began.elapsed() < TIMEOUT,
                "cairn {command:?} still fails after {TIMEOUT:?}: {error}"
            );
            sleep(RETRY_DELAY).await;
        }
        Ok(())
    }
}
