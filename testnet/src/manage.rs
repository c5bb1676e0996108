//! Clusters that keep running: the commands up, down and status.

use std::path::{Path, absolute};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use serde_json::json;

use crate::harness::auditors;
use crate::harness::cairn::{Cairn, args};
use crate::harness::cluster::Cluster;
use crate::harness::genesis::{Overrides, create_cluster};
use crate::harness::installation;
use crate::harness::layout::Layout;
use crate::harness::plan::ClusterPlan;
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;
use crate::harness::relocation;
use crate::harness::shell;
use crate::harness::signals::interrupted;
use crate::harness::variables;
use crate::scene::Scene;
use crate::steps::{Steps, count};

/// A demo that takes seconds, and leaves its nodes running.
pub const SMALL_DEMO: &str = "demo --applicants 2000 --winners 300 --keep";
/// Unless `--nodes` says otherwise.
const DEFAULT_NODES: usize = 4;
/// How long a replica may take for its copy.
const COPY_TIMEOUT: Duration = Duration::from_secs(120);

fn attach(layout: &Layout, plan: ClusterPlan) -> anyhow::Result<Cluster> {
    Cluster::new(layout, &Programs::find()?.node, plan, None)
}

fn load_plan(layout: &Layout) -> anyhow::Result<ClusterPlan> {
    ClusterPlan::load(layout)?.with_context(|| {
        let name = layout.name();
        format!(
            "there is no cluster \"{name}\" in {}; create it with: {}",
            layout.root().display(),
            layout.start_command()
        )
    })
}

/// Starts a cluster, and makes it first where there is none.
pub async fn up(
    layout: Layout,
    nodes: Option<usize>,
    replicas: u64,
    overrides: Overrides<'_>,
    as_json: bool,
) -> anyhow::Result<()> {
    let began = Instant::now();
    let programs = Programs::find()?;
    let mut lock = layout.is_testnet().then(|| layout.lock()).transpose()?;
    let existing = ClusterPlan::load(&layout)?;
    let is_new = existing.is_none();
    let mut cluster = match existing {
        Some(plan) => {
            if nodes.is_some_and(|nodes| nodes != plan.nodes.len()) {
                bail!(
                    "the cluster \"{name}\" has {}, which cannot change; create another cluster: {}, or delete \
                     this one: {} --delete",
                    count(plan.nodes.len() as u64, "node", "nodes"),
                    layout.command("up NAME --nodes N"),
                    layout.stop_command(),
                    name = layout.name(),
                );
            }
            if overrides.granters.is_some()
                || overrides.rules_version.is_some()
                || overrides.chinese
            {
                bail!(
                    "the cluster \"{name}\" already has a genesis, which cannot change; create another cluster, or \
                     delete this one: {} --delete",
                    layout.stop_command(),
                    name = layout.name(),
                );
            }
            attach(&layout, plan)?
        }
        None => {
            // What a failed first attempt left behind.
            layout.delete()?;
            let nodes = nodes.unwrap_or(DEFAULT_NODES);
            let institutions = count(nodes as u64, "institution", "institutions");
            eprintln!("creating keys and a genesis for {institutions}");
            layout.create_root()?;
            lock = Some(layout.lock()?);
            let ports = PortBlock::reserve(nodes)?;
            let cluster = create_cluster(&layout, &programs, ports, overrides).await?;
            auditors::enable(&layout, &cluster.plan)?;
            cluster
        }
    };
    add_replicas(&mut cluster, replicas)?;
    let reservation = if is_new {
        None
    } else {
        relocation::prepare(&mut cluster).await?
    };
    // Before the start, so that no failure leaves these files with another testnet's addresses.
    variables::write(&layout, &programs, &cluster.plan)?;
    auditors::update_script(&layout, &programs, &cluster.plan)?;
    let certified =
        Cairn::offline(&programs, &layout).online(&cluster.plan.urls(), &cluster.plan.chain_id);
    let formed = async {
        let started = cluster.start_all().await?;
        cluster.form().await?;
        // After a restart there is nothing to read until the newest block is certified again.
        let checkpoint = certified.run(args!["checkpoint", "show"]).await?;
        let offline = Cairn::offline(&programs, &layout);
        Scene::new(&layout, offline, &cluster.plan, Steps::new())?
            .register_late_offices()
            .await?;
        for id in cluster.replica_ids() {
            cluster.replica_caught_up(id, 0, COPY_TIMEOUT).await?;
        }
        anyhow::Ok((started, checkpoint["tree_size"] == 0))
    };
    let started = tokio::select! {
        formed = formed => formed,
        () = interrupted() => Err(anyhow::anyhow!("interrupted")),
    };
    let (started, is_empty) = match started {
        Ok(started) => started,
        Err(error) => {
            cluster.stop_all().await?;
            return Err(error);
        }
    };
    if as_json {
        println!("{}", description(&cluster)?);
    } else {
        print_started(&cluster, &programs, started, began.elapsed(), is_empty)?;
    }
    drop((lock, reservation, cluster));
    keep_running(layout).await
}

/// What an application's tests need to use a cluster.
fn description(cluster: &Cluster) -> anyhow::Result<serde_json::Value> {
    let layout = cluster.layout();
    let path = |path: &Path| absolute(path).map(|path| path.display().to_string());
    let nodes = cluster.plan.nodes.iter().map(|node| {
        json!({
            "node": node.raft_id,
            "institution": node.institution,
            "role": node.role,
            "grpc": format!("http://{}", node.ports.grpc),
            "offices": format!("http://{}", node.ports.offices),
        })
    });
    let replicas = cluster.replica_ids().into_iter();
    let replicas = replicas.map(|id| json!({"node": id, "grpc": cluster.replica_url(id)}));
    Ok(json!({
        "name": layout.name(),
        "chain_id": cluster.plan.chain_id,
        "genesis": path(&layout.genesis())?,
        "keys": path(&layout.root().join("keys"))?,
        "nodes": Vec::from_iter(nodes),
        "replicas": Vec::from_iter(replicas),
    }))
}

/// Says how many nodes were started, and how to use them.
fn print_started(
    cluster: &Cluster,
    programs: &Programs,
    started: usize,
    took: Duration,
    is_empty: bool,
) -> anyhow::Result<()> {
    let layout = cluster.layout();
    let seconds = took.as_secs_f64();
    match started {
        0 => println!("\"{}\" is already running\n", layout.name()),
        n => println!(
            "\"{}\" is up: {} started in {seconds:.1} s\n",
            layout.name(),
            count(n as u64, "node", "nodes")
        ),
    }
    print_endpoints(layout, &cluster.plan);
    for id in cluster.replica_ids() {
        let ports = cluster.replica_ports(id);
        println!(
            "  node {id}  gRPC http://{}   offices {}   metrics http://{}/metrics   read replica",
            ports.grpc, ports.offices, ports.metrics
        );
    }
    print_limits(cluster)?;
    print_commands(layout, programs, &cluster.plan, None);
    if is_empty {
        println!(
            "\nthis ledger is empty; for one with a lottery, passes and a desk, run:\n  {}",
            layout.command(SMALL_DEMO)
        );
    }
    Ok(())
}

/// Says what a ledger with few members cannot do.
fn print_limits(cluster: &Cluster) -> anyhow::Result<()> {
    let limits = if cluster.plan.nodes.len() == 1 {
        "a ledger of one node cannot hold a lottery, which needs a member besides the notary.\n\
         The ledger stops when the node stops, clients cannot compare two nodes, and proofs report detect_only."
    } else if cluster.needs_all()? {
        "this ledger needs the signatures of all members, so it certifies nothing while one node is down."
    } else {
        return Ok(());
    };
    let command = cluster.layout().command("up NAME");
    println!("\n{limits}\nFor four nodes, run this with a new name: {command}");
    Ok(())
}

/// Ends a command that leaves nodes running. A container ends with its first process, so that one has to wait.
pub async fn keep_running(layout: Layout) -> anyhow::Result<()> {
    if std::process::id() != 1 {
        return Ok(());
    }
    eprintln!(
        "\nThe nodes run as long as this container, and the commands above work inside it. Ctrl-C stops the container."
    );
    interrupted().await;
    down(layout, false).await
}

/// Adds replicas until there are `count`. Each begins with another member.
fn add_replicas(cluster: &mut Cluster, count: u64) -> anyhow::Result<()> {
    let mut sources = cluster.ids();
    if count > 0 && !cluster.serves_replicas() {
        if sources.iter().any(|id| cluster.pid(*id).is_some()) {
            let stop = cluster.layout().stop_command();
            bail!("the members need a restart to serve replicas; run this first: {stop}");
        }
        cluster.serve_replicas()?;
    }
    for number in 0..count {
        if number >= cluster.replica_ids().len() as u64 {
            cluster.add_replica(&sources)?;
        }
        sources.rotate_left(1);
    }
    Ok(())
}

/// How to use a cluster that runs, and how to stop it. `code`: one that was issued.
pub fn print_usage(layout: &Layout, programs: &Programs, plan: &ClusterPlan, code: Option<&str>) {
    print_endpoints(layout, plan);
    print_commands(layout, programs, plan, code);
}

/// Where the nodes listen, and which chain they keep.
fn print_endpoints(layout: &Layout, plan: &ClusterPlan) {
    println!("  chain id  {}", plan.chain_id);
    println!("  genesis   {}", layout.genesis().display());
    println!("  keys      {}", layout.root().join("keys").display());
    println!("            author-N.key is the office key of member N");
    if let (Some(first), true) = (plan.nodes.first(), installation::page().is_some()) {
        println!("  browser   http://{}/", first.ports.grpc);
    }
    for node in &plan.nodes {
        println!(
            "  node {}    gRPC http://{}   offices {}   metrics http://{}/metrics   {}",
            node.raft_id,
            node.ports.grpc,
            node.ports.offices,
            node.ports.metrics,
            node.title()
        );
    }
}

/// Three commands to try, and the one that stops the cluster.
fn print_commands(layout: &Layout, programs: &Programs, plan: &ClusterPlan, code: Option<&str>) {
    let Some(first) = plan.nodes.first() else {
        return;
    };
    let at = first.ports.grpc;
    let shared = format!("--node http://{at} --chain-id {}", plan.chain_id);
    let cairn = shell::word(&programs.cairn);
    let second = match code {
        Some(code) => format!("{cairn} code status {code} {shared}"),
        None => format!(
            "{cairn} evidence record --key {} --file {} --title \"A plan\" {shared}",
            shell::word(&layout.author_key(first.raft_id)),
            shell::word(&layout.plan()),
        ),
    };
    println!("\nthree commands to try:");
    variables::print_unset(layout, &plan.chain_id);
    println!("  {cairn} checkpoint show {shared}");
    println!("  {second}");
    println!("  {cairn} status {shared}");
    if let Some(flags) = auditors::flags(layout, first) {
        println!("\nas an auditor, who also reads restricted entries:");
        println!(
            "  {cairn} audit replay {flags} --chain-id {}",
            plan.chain_id
        );
    }
    let nodes: Vec<String> = plan
        .nodes
        .iter()
        .map(|n| n.ports.grpc.to_string())
        .collect();
    let (nodes, chain_id) = (nodes.join(","), &plan.chain_id);
    let guide = installation::manual("docs/develop/clients.md");
    println!("\nfor your own applications ({guide}):");
    println!("  export CAIRN_NODE={nodes} CAIRN_CHAIN_ID={chain_id}");
    match variables::write(layout, programs, plan) {
        Ok(file) => println!(
            "\nto use cairn without these flags:\n  . {}",
            shell::word(&file)
        ),
        Err(error) => eprintln!("warning: {error:#}"),
    }
    println!("\nstop it with: {}", layout.stop_command());
}

/// Stops a cluster.
pub async fn down(layout: Layout, delete: bool) -> anyhow::Result<()> {
    if let Some(plan) = ClusterPlan::load(&layout)? {
        let exits = attach(&layout, plan)?.stop_all().await?;
        let killed: Vec<_> = exits.iter().filter(|(_, code)| code.is_none()).collect();
        match exits.len() {
            0 => println!("\"{}\" is not running", layout.name()),
            n => println!(
                "\"{}\": {} stopped",
                layout.name(),
                count(n as u64, "node", "nodes")
            ),
        }
        if !killed.is_empty() {
            bail!(
                "these nodes did not exit after SIGTERM and were killed: {killed:?}; see their logs"
            );
        }
    } else if !delete {
        load_plan(&layout)?;
    }
    if delete {
        let outcome = if layout.is_testnet() {
            "is deleted"
        } else {
            "holds no cluster"
        };
        layout.delete()?;
        println!("{} {outcome}", layout.root().display());
    }
    Ok(())
}

/// Stops one node of a cluster.
pub async fn stop_node(layout: Layout, raft_id: u64) -> anyhow::Result<()> {
    let (name, mut cluster) = (layout.name(), attach(&layout, load_plan(&layout)?)?);
    let ids = [cluster.ids(), cluster.replica_ids()].concat();
    if !ids.contains(&raft_id) {
        bail!("\"{name}\" has no node {raft_id}; its nodes are {ids:?}");
    }
    if cluster.pid(raft_id).is_none() {
        println!("node {raft_id} of \"{name}\" is not running");
    } else if cluster.stop(raft_id).await?.is_some() {
        let start = layout.start_command();
        println!("node {raft_id} of \"{name}\" stopped; start it again with: {start}");
    } else {
        bail!("node {raft_id} did not exit after SIGTERM and was killed; see its log");
    }
    Ok(())
}

/// Shows a cluster's nodes.
pub async fn status(layout: Layout, as_json: bool) -> anyhow::Result<()> {
    let cluster = attach(&layout, load_plan(&layout)?)?;
    let mut rows = Vec::new();
    for node in &cluster.plan.nodes {
        let pid = cluster.pid(node.raft_id);
        let answer = match pid {
            Some(_) => cluster.admin(node.raft_id)?.status().await.ok(),
            None => None,
        };
        let state = match (pid, &answer) {
            (None, _) => "stopped".to_owned(),
            (Some(_), None) => "no answer".to_owned(),
            (Some(_), Some(answer)) => answer.raft_state.clone(),
        };
        let answer = answer.unwrap_or_default();
        rows.push(json!({
            "node": node.raft_id,
            "institution": node.institution,
            "role": node.role,
            "pid": pid,
            "state": state,
            "leader": answer.leader,
            "applied_height": answer.applied_height,
            "certified_height": answer.certified_height,
            "tree_size": answer.tree_size,
            "equivocations": answer.equivocations,
            "grpc": format!("http://{}", node.ports.grpc),
        }));
    }
    let mut replicas = Vec::new();
    for id in cluster.replica_ids() {
        let pid = cluster.pid(id);
        let answer = match pid {
            Some(_) => cluster.replica_status(id).await.ok(),
            None => None,
        };
        let state = match (pid, &answer) {
            (None, _) => "stopped",
            (Some(_), None) => "no answer",
            (Some(_), Some(answer)) if answer.not_ready.is_empty() => "ready",
            (Some(_), Some(_)) => "not ready",
        };
        let answer = answer.unwrap_or_default();
        replicas.push(json!({
            "node": id,
            "institution": "read replica",
            "pid": pid,
            "state": state,
            "certified_height": answer.certified_height,
            "tree_size": answer.tree_size,
            "age_ms": answer.age_ms,
            "grpc": cluster.replica_url(id),
        }));
    }
    if as_json {
        println!(
            "{}",
            json!({"chain_id": cluster.plan.chain_id, "nodes": rows, "replicas": replicas})
        );
        return Ok(());
    }
    println!("{} ({})", layout.name(), cluster.plan.chain_id);
    let header = [
        "node",
        "institution",
        "pid",
        "state",
        "applied",
        "certified",
        "tree size",
    ];
    let cells = |row: &serde_json::Value| {
        let cell = |key: &str| match &row[key] {
            serde_json::Value::String(text) => text.clone(),
            serde_json::Value::Null => "-".to_owned(),
            other => other.to_string(),
        };
        let keys = [
            "node",
            "institution",
            "pid",
            "state",
            "applied_height",
            "certified_height",
            "tree_size",
        ];
        keys.map(cell)
    };
    print_row(header.map(str::to_owned));
    for row in rows.iter().chain(&replicas) {
        print_row(cells(row));
    }
    Ok(())
}

fn print_row(cells: [String; 7]) {
    let [node, institution, pid, state, applied, certified, tree] = cells;
    println!(
        "  {node:>4}  {institution:<34} {pid:>8}  {state:<10} {applied:>9} {certified:>10} {tree:>10}"
    );
}
