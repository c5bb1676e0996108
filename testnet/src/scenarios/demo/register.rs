//! A small register of licences, which the demo records while the lottery waits for its beacon.

use std::time::{Duration, Instant};

use super::state::Demo;
use crate::harness::cairn::{Field, args};
use crate::scene::Scene;

/// The key file of the office that keeps the register.
const OFFICE: &str = "registrar";
/// Number, business and address.
const LICENCES: [[&str; 3]; 5] = [
    ["JY13205070012345", "Harbour Noodles", "12 Harbour Street"],
    ["JY13205070012346", "Lotus Tea House", "3 Lake Road"],
    ["JY13205070012347", "Morning Bakery", "48 Market Lane"],
    ["JY13205070012348", "Bridge Dumplings", "7 Canal Street"],
    ["JY13205070012349", "Garden Grocery", "21 Garden Road"],
];
const REVOKED: [&str; 3] = LICENCES[0];

/// A licence's columns as a JSON object. The page shows them in this order.
fn value([_, business, address]: [&str; 3], status: &str) -> String {
    format!(
        r#"{{"Status":"{status}","Business":"{business}","Address":"{address}","Licence for":"serving and selling food"}}"#
    )
}

/// Publishes the licences, and revokes one. Returns how long that took.
pub async fn run(scene: &Scene) -> anyhow::Result<Duration> {
    let began = Instant::now();
    let row = |licence: [&str; 3]| {
        let quoted = value(licence, "valid").replace('"', "\"\"");
        format!("{},\"{quoted}\"\n", licence[0])
    };
    let list = scene.layout.root().join("licences.csv");
    std::fs::write(&list, format!("name,value\n{}", LICENCES.map(row).concat()))?;
    let key = scene.layout.key(OFFICE);
    let publish = args!["kv", "put", "--from", list, "--public", "--key", key];
    Field(&scene.cairn.run(publish).await?, "recorded").is(LICENCES.len())?;

    let mut revoke = args!["kv", "put", REVOKED[0], value(REVOKED, "revoked")];
    revoke.extend(args!["--if-version", "1", "--public", "--key", key]);
    Field(&scene.cairn.run(revoke).await?, "version").is(2)?;
    Ok(began.elapsed())
}

pub fn print_step(demo: &mut Demo, took: Duration) {
    let detail = format!("{} licences published, one revoked", LICENCES.len());
    demo.scene.steps.done("register", detail, took);
}

/// The link on the paper of the revoked licence.
pub async fn link(scene: &Scene, page: &str) -> anyhow::Result<String> {
    let show = args!["key", "show", scene.layout.key(OFFICE)];
    let office = Field(&scene.cairn.run(show).await?, "public_key").text()?;
    let link = args!["kv", "link", REVOKED[0], "--author", office, "--page", page];
    Field(&scene.cairn.run(link).await?, "link").text()
}
