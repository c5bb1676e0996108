//! Measures every public read, over gRPC and over HTTP, against the status proof of a health code.
//!
//! The methods are those of the table of routes, so a new one is measured without a change here. A test of the node's
//! table of methods checks that no public read lacks a route. Streams have none: they send the responses of `GetBlock`
//! and `GetCheckpoint`.

mod http;
mod requests;

use std::fmt::Write as _;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use cairn_load::LoadGenerator;
use cairn_proto::http::{ROUTES, Route};

use super::load::Load;
use super::{cpu, public_names};
use crate::harness::cairn::args;
use crate::harness::cluster::Cluster;
use crate::scene::Scene;
use crate::scene::health_codes::Order;
use crate::steps::thousands;
use requests::Requests;
pub use requests::{narrow_prefix, now_ms};

/// What the others are compared with.
const STATUS: &str = "GetStatus";
/// The reads of `--auditors`.
pub const OF_AUDITORS: [&str; 3] = ["GetInclusionProof", "BatchGetInclusionProofs", "GetReceipt"];
/// The author of the register.
const AUTHOR: &str = "organiser";
const VALUE_BYTES: usize = 200;
const ORDERED_CODES: usize = 100;

fn name(route: &Route) -> &'static str {
    route.method.rsplit('/').next().unwrap_or_default()
}

/// All routes but those that take an entry, and those of the inbox.
fn reads() -> impl Iterator<Item = &'static Route> {
    let takes_entry = |route: &Route| route.request.fields.iter().any(|it| it.name == "entry");
    let is_inbox = |route: &Route| route.method.starts_with("/cairn.v1.InboxService/");
    ROUTES
        .iter()
        .filter(move |route| !takes_entry(route) && !is_inbox(route))
}

/// The read with this name.
pub fn parse(text: &str) -> Result<&'static Route, String> {
    reads().find(|route| name(route) == text).ok_or_else(|| {
        let names = Vec::from_iter(reads().map(name));
        format!("must be one of {}", names.join(", "))
    })
}

/// Fills the ledger, and measures the reads in `only`, or else all, for `time` in each way.
pub async fn run(
    mut scene: Scene,
    cluster: &mut Cluster,
    applicants: u32,
    only: &[&'static Route],
    time: Duration,
) -> anyhow::Result<()> {
    let tenth = applicants / 10;
    let rules = scene.rules("A lottery", applicants, tenth).await?;
    let lottery = scene.draw(&rules, applicants).await?;
    let codes = scene.issue("codes.csv", tenth as usize).await?;
    let order = Order {
        part: Some((0, ORDERED_CODES)),
        ..Order::of("yellow", codes.clone())
    };
    scene.ordered("an order", &order).await?;
    put_names(&mut scene, tenth).await?;
    // All nodes share a processor, so their compactions would count against the one that answers.
    for id in cluster.ids() {
        cpu::time_when_idle(cluster.pid(id).as_slice()).await;
    }
    let load = Load::for_codes(&scene, cluster, &codes).await?;
    let author = hex::decode(scene.public(AUTHOR).await?)?;
    public_names::wait_until_indexed(load.node.ports.grpc, author.into()).await?;
    let requests = Requests::new(&scene, &load, &codes, lottery, applicants).await?;
    let requests = Arc::new(requests);

    let mut routes = match only {
        [] => Vec::from_iter(reads()),
        only => only.to_vec(),
    };
    if routes.first().map(|route| name(route)) != Some(STATUS) {
        routes.insert(0, parse(STATUS).map_err(anyhow::Error::msg)?);
    }
    println!(
        "\n{:<26}{:>10}{:>9}{:>10}{:>9}{:>12}",
        "answers a second", "gRPC", "cost", "HTTP", "cost", "JSON bytes"
    );
    let mut status = [0.0; 2];
    for route in routes {
        let measured = measure(&load, &requests, route, time).await;
        let ([grpc, http], bytes) = measured.context(name(route))?;
        if name(route) == STATUS {
            status = [grpc, http];
        }
        println!(
            "{:<26}{:>10}{:>9.2}{:>10}{:>9.2}{:>12}",
            name(route),
            thousands(grpc as u64),
            status[0] / grpc,
            thousands(http as u64),
            status[1] / http,
            thousands(bytes as u64)
        );
    }
    println!("\nThe cost is the time of an answer, in status proofs.");
    Ok(())
}

async fn put_names(scene: &mut Scene, count: u32) -> anyhow::Result<()> {
    let mut list = "name,value\n".to_owned();
    for number in 0..count {
        let name = requests::name(number.into());
        writeln!(list, "{name},{number:x<VALUE_BYTES$}")?;
    }
    let (file, key) = (scene.layout.codes("names.csv"), scene.layout.key(AUTHOR));
    fs::write(&file, list)?;
    scene.steps.start("a register");
    let command = args!["kv", "put", "--public", "--from", file, "--key", key];
    let took = scene.cairn.timed(command).await?.took;
    let detail = format!("{} names", thousands(count.into()));
    scene.steps.done("a register", detail, took);
    Ok(())
}

/// The answers a second over gRPC and over HTTP, and the size of one in JSON.
async fn measure(
    load: &Load,
    requests: &Arc<Requests>,
    route: &'static Route,
    time: Duration,
) -> anyhow::Result<([f64; 2], usize)> {
    let node = load.node.ports.grpc;
    // An error must not pass for a slow answer.
    let bytes = http::size_of_answer(node, requests, route).await?;
    let messages = requests.clone();
    let generator = LoadGenerator {
        path: route.method,
        message: Arc::new(move |number| messages.grpc(route, number)),
        timeout: time,
        ..load.saturating(false)
    };
    let grpc = load.together(vec![generator], time).await?.rate();
    cpu::time_when_idle(&[load.pid()]).await;
    let http = http::rate(node, requests, route, time).await?;
    Ok(([grpc, http], bytes))
}
