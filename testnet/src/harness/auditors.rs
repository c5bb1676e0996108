//! Gives the nodes of a cluster a listener for auditors, and creates the certificate of one auditor.
//! The other listeners stay without TLS. The scenario `auditing` also has a script with that auditor's settings.

use std::fs;
use std::path::PathBuf;

use anyhow::Context as _;

use super::keys::write_private;
use super::layout::Layout;
use super::plan::{ClusterPlan, NodePlan, append_config};
use super::programs::Programs;
use super::variables::{quoted, refusal_after_a_move};
use super::{installation, shell};

/// A certificate in the folder of keys. Its key has the same name with the ending `key`.
fn certificate(layout: &Layout, name: &str) -> PathBuf {
    layout.key(name).with_extension("pem")
}

/// Adds the listeners to the settings of nodes that do not run yet.
pub fn enable(layout: &Layout, plan: &ClusterPlan) -> anyhow::Result<()> {
    for name in ["auditor", "node-tls"] {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()])?;
        fs::write(certificate(layout, name), made.cert.pem())?;
        write_private(&layout.key(name), &made.key_pair.serialize_pem())?;
    }
    for node in &plan.nodes {
        // Dotted keys open no table, so further settings can be appended.
        let settings = format!(
            "auditors.listen = \"{}\"\n\
             auditors.certificates.Auditor = \"../../keys/auditor.pem\"\n\
             auditors.tls.certificate = \"../../keys/node-tls.pem\"\n\
             auditors.tls.key = \"../../keys/node-tls.key\"",
            node.ports.auditors()
        );
        append_config(layout, node.raft_id, &settings)?;
    }
    Ok(())
}

/// The flags with which `cairn` asks `node` as the auditor. `None`: the cluster has none.
pub fn flags(layout: &Layout, node: &NodePlan) -> Option<String> {
    let own = certificate(layout, "auditor");
    own.exists().then(|| {
        format!(
            "--node https://{} --ca {} --client-certificate {} --client-key {}",
            node.ports.auditors(),
            shell::word(&certificate(layout, "node-tls")),
            shell::word(&own),
            shell::word(&layout.key("auditor"))
        )
    })
}

/// The script that sets an auditor's environment, and changes to the auditor's directory.
pub fn script(layout: &Layout) -> PathBuf {
    layout.outsider().join("auditor.sh")
}

/// Writes the [`script`]. The manual's examples use the health `code` and the `order`.
pub fn write_script(
    layout: &Layout,
    programs: &Programs,
    plan: &ClusterPlan,
    code: &str,
    order: &str,
) -> anyhow::Result<()> {
    let nodes = plan.nodes.iter();
    let listeners = nodes.map(|node| format!("https://{}", node.ports.auditors()));
    let public = plan.nodes.first().context("no members")?.ports.grpc;
    let settings = [
        ("CAIRN_CHAIN_ID", plan.chain_id.clone()),
        ("CAIRN_NODE", listeners.collect::<Vec<_>>().join(",")),
        ("CAIRN_CA", quoted(&certificate(layout, "node-tls"))?),
        (
            "CAIRN_CLIENT_CERTIFICATE",
            quoted(&certificate(layout, "auditor"))?,
        ),
        ("CAIRN_CLIENT_KEY", quoted(&layout.key("auditor"))?),
        ("NODE", public.to_string()),
        ("CODE", code.to_owned()),
        ("ORDER", order.to_owned()),
        ("SOURCES", quoted(&installation::sources())?),
        (
            "PATH",
            format!("{}:$PATH", quoted(&programs.cairn.with_file_name(""))?),
        ),
    ];
    let settings = settings.map(|(name, value)| format!("export {name}={value}\n"));
    let text = format!(
        "# An auditor's settings for this testnet. Read this file with the shell's command \".\".\n{}{}cd {}\n",
        refusal_after_a_move(layout, "..")?,
        settings.concat(),
        quoted(&layout.outsider())?
    );
    let path = script(layout);
    fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))
}

/// Gives the [`script`] the testnet's present paths and ports, if the testnet has one.
pub fn update_script(
    layout: &Layout,
    programs: &Programs,
    plan: &ClusterPlan,
) -> anyhow::Result<()> {
    let Ok(text) = fs::read_to_string(script(layout)) else {
        return Ok(());
    };
    let value = |name: &str| {
        let prefix = format!("export {name}=");
        let found = text.lines().find_map(|line| line.strip_prefix(&prefix));
        found.unwrap_or_default()
    };
    write_script(layout, programs, plan, value("CODE"), value("ORDER"))
}
