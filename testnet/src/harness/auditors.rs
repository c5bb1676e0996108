//! Gives the nodes of a cluster a listener for auditors, and creates the certificate of one auditor.
//! The other listeners stay without TLS.

use std::fs;
use std::path::PathBuf;

use super::layout::Layout;
use super::plan::{ClusterPlan, NodePlan, append_config};
use super::shell;

/// A certificate in the folder of keys. Its key has the same name with the ending `key`.
fn certificate(layout: &Layout, name: &str) -> PathBuf {
    layout.key(name).with_extension("pem")
}

/// Adds the listeners to the settings of nodes that do not run yet.
pub fn enable(layout: &Layout, plan: &ClusterPlan) -> anyhow::Result<()> {
    for name in ["auditor", "node-tls"] {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()])?;
        fs::write(certificate(layout, name), made.cert.pem())?;
        fs::write(layout.key(name), made.key_pair.serialize_pem())?;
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
