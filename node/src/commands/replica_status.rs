//! `cairn-node status` on a replica: what it has copied, and from where.

use cairn_proto::v1;
use serde_json::{Value, json};

use crate::monitoring::standing;
use crate::replica::codes_warning;

/// The status for programs, with the names of `GetReplicaStatusResponse`.
pub(super) fn to_json(status: &v1::GetReplicaStatusResponse) -> Value {
    let sources = status.sources.iter().map(|source| {
        json!({
            "address": source.address,
            "in_use": source.in_use,
            "trouble": source.trouble,
            "invalid_steps": source.invalid_steps,
        })
    });
    let faults = status.faults.iter();
    let faults = faults
        .map(|fault| json!({"text": fault.text, "text_zh": fault.text_zh, "cause": fault.cause}));
    json!({
        "ledger": status.ledger,
        "chain_id": hex::encode(&status.chain_id),
        "version": status.version,
        "standing": standing::REPLICA,
        "certified_height": status.certified_height,
        "tree_size": status.tree_size,
        "age_ms": status.age_ms,
        "rules_version": status.rules_version,
        "copied_pairs": status.copied_pairs,
        "copied_percent": status.copied_percent,
        "copies": status.copies,
        "not_ready": status.not_ready,
        "stopped": status.stopped,
        "sources": Value::from_iter(sources),
        "faults": Value::from_iter(faults),
        "answers": true,
        "healthy": status.faults.is_empty(),
    })
}

/// The status for people: this replica first, and a line for each source.
pub(super) fn lines(status: &v1::GetReplicaStatusResponse) -> Vec<String> {
    let mut lines = vec![
        super::output::ledger_line(&status.ledger, &status.chain_id),
        format!("this node  replica, version {}", status.version),
    ];
    match status.certified_height {
        None => lines.push("blocks     no verified copy".to_owned()),
        Some(height) => lines.extend([
            format!(
                "blocks     {height} certified; {} entries; the latest as of {:.1} s ago",
                status.tree_size,
                status.age_ms as f64 / 1e3
            ),
            format!("rules      {}", status.rules_version),
        ]),
    }
    if let Some(pairs) = status.copied_pairs {
        let percent = status.copied_percent;
        lines.push(format!("copying    {percent} %, {pairs} pairs"));
    }
    lines.extend(codes_warning(status.rules_version).map(|text| format!("warning    {text}")));
    let addresses = status.sources.iter().map(|source| source.address.len());
    let width = addresses.max().unwrap_or(0);
    lines.extend([String::new(), format!("{:width$}  state", "source")]);
    for source in &status.sources {
        lines.push(format!("{:width$}  {}", source.address, state(source)));
    }
    lines
}

fn state(source: &v1::SourceStatus) -> String {
    match (source.in_use, &source.trouble[..]) {
        (true, _) => "followed".to_owned(),
        (false, "") => "standby".to_owned(),
        (false, trouble) => format!("failed when last tried: {trouble}"),
    }
}
