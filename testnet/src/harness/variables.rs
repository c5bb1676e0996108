//! The file `env` of a testnet: the variables with which `cairn` reaches it, for a shell.

use std::fs;
use std::path::{Path, PathBuf, absolute};

use anyhow::Context as _;

use super::layout::Layout;
use super::plan::ClusterPlan;
use super::programs::Programs;

/// Writes the file, and returns its path.
pub fn write(layout: &Layout, programs: &Programs, plan: &ClusterPlan) -> anyhow::Result<PathBuf> {
    let nodes = plan.nodes.iter().map(|node| node.ports.grpc.to_string());
    let text = format!(
        // The settings of another ledger would contradict these.
        "unset CAIRN_CHAIN_ID CAIRN_TRUST CAIRN_REPLICA CAIRN_PROFILE \
         CAIRN_CA CAIRN_CLIENT_CERTIFICATE CAIRN_CLIENT_KEY\n\
         export PATH={}:\"$PATH\"\nexport CAIRN_NODE={}\nexport CAIRN_GENESIS={}\nKEYS={}\n",
        quoted(programs.cairn.parent().context("cairn is in no folder")?)?,
        nodes.collect::<Vec<_>>().join(","),
        quoted(&layout.genesis())?,
        quoted(&layout.root().join("keys"))?,
    );
    let path = layout.root().join("env");
    fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
    Ok(path)
}

/// An absolute path as one word of a shell.
fn quoted(path: &Path) -> anyhow::Result<String> {
    let path = absolute(path)?.display().to_string();
    Ok(format!("'{}'", path.replace('\'', r"'\''")))
}
