//! One job for each way in which entries and messages reach the nodes, and one for the monitor.
//!
//! Ids and times differ between runs, so the result is the exit codes, and what the ledger has afterwards.

use std::fmt::Write as _;
use std::path::Path;

use cairn_ledger::encoding::canonical;
use cairn_ledger::entry;
use cairn_proto::v1;
use rusqlite::{Connection, OpenFlags};

use super::{Cluster, Job, Outcome};
use crate::command::json;
use crate::fake::genesis::REGION;
use crate::fake::{Lie, Node};
use crate::inbox::grant;
use crate::scene::Scene;

/// The RPCs that only these jobs use.
pub const RPCS: [&str; 6] = [
    "BatchGetValues",
    "SubmitEntry",
    "SubmitEntries",
    "SendMessage",
    "ListMessages",
    "GetMessage",
];

/// Writes the files of a job, and returns its command lines.
type Script = fn(&mut Scene) -> Vec<String>;

const SCRIPTS: [(&str, Script); 9] = [
    ("a register", register),
    ("a document", document),
    ("one entry", |scene| submit(scene, &["a"])),
    ("a rejected entry", |scene| submit(scene, &["a document"])),
    ("a stream of entries", |scene| {
        submit(scene, &["a", "b", "c"])
    }),
    ("entries in order", issue),
    ("a journal", journal),
    ("a draft in the inbox", inbox),
    ("the monitor", monitor),
];

pub fn jobs() -> Vec<Job<'static>> {
    let job = |(name, script): (&str, Script)| Job {
        name: name.to_owned(),
        run: Box::new(move |lie| {
            let (outcome, cluster) = play(script, lie);
            (outcome, cluster.first.asked())
        }),
    };
    SCRIPTS.into_iter().map(job).collect()
}

pub fn play(script: Script, lie: Option<(&str, Lie)>) -> (Outcome, Cluster) {
    let mut scene = Scene::with_document();
    let honest = Node::for_auditors(&scene.ledger);
    honest.renews();
    let (cluster, mut all) = (Cluster::start(&honest, lie), Outcome::default());
    for line in script(&mut scene) {
        let mut outcome = cluster.run(Path::new(&scene.path("")), &Vec::from_iter(line.split(' ')));
        if let Ok(copy) =
            Connection::open_with_flags(scene.path("copy"), OpenFlags::SQLITE_OPEN_READ_ONLY)
        {
            let height = copy.query_row("SELECT max(height) FROM blocks", [], |row| {
                row.get::<_, i64>(0)
            });
            writeln!(all.result, "copied up to {height:?}").unwrap();
            // A monitor exists to report a false answer, so that is its true result, too.
            if outcome.stderr.contains("error: <dishonest> sent") {
                (outcome.result, outcome.has_failed) = ("exit code Some(0)".to_owned(), false);
            }
        }
        writeln!(all.result, "{}", outcome.result.lines().last().unwrap()).unwrap();
        all.stderr += &outcome.stderr;
        if outcome.has_failed {
            let is_rejected = outcome.stderr.contains("rejected by the rules");
            all.result += if outcome.stderr.contains("EVIDENCE_EXISTS") {
                "exists\n"
            } else {
                ""
            };
            (all.has_failed, all.claims_nothing) = (true, outcome.claims_nothing && !is_rejected);
            break;
        }
    }
    for envelope in honest.ledger().envelopes() {
        let envelope: v1::Envelope = canonical::decode(&envelope).unwrap();
        writeln!(all.result, "{:?}", envelope.kind()).unwrap();
    }
    (all, cluster)
}

fn document(scene: &mut Scene) -> Vec<String> {
    let (file, key) = (scene.write("permit.txt", "a permit"), scene.key("notary"));
    vec![format!("evidence record --file {file} --key {key}")]
}

pub fn submit(scene: &mut Scene, texts: &[&str]) -> Vec<String> {
    let mut line = "entry submit".to_owned();
    for (at, text) in texts.iter().enumerate() {
        let entry = canonical::encode(&scene.evidence(text));
        write!(line, " {}", scene.write(&format!("{at}.entry"), entry)).unwrap();
    }
    vec![line]
}

/// A value that is put again must not be recorded again, and the last one must not count as put before.
fn register(scene: &mut Scene) -> Vec<String> {
    let key = scene.key("health");
    let put = |value: &str| format!("kv put licence {value} --public --key {key}");
    ["valid", "valid", "void", "valid"].map(put).into()
}

fn issue(scene: &mut Scene) -> Vec<String> {
    let key = scene.key("authority");
    vec![format!(
        "code issue --key {key} --region {REGION} --count 3 --valid-days 30 --out codes.csv"
    )]
}

pub fn journal(scene: &mut Scene) -> Vec<String> {
    let (station, authority, id) = (scene.key("health"), scene.key("authority"), scene.id());
    let journal = format!("--journal {} --key {station}", scene.path("day.journal"));
    for line in [
        format!("intake begin {journal} --region {REGION} --chain-id {id}"),
        format!("intake register {journal} --valid-days 9 --count 1"),
        format!("intake register {journal} --valid-days 9 --count 1"),
    ] {
        json(&Vec::from_iter(line.split(' ')));
    }
    vec![format!("intake sync {journal} --authority-key {authority}")]
}

fn inbox(scene: &mut Scene) -> Vec<String> {
    let draft = grant(scene, cairn_client::system::now_ms() + 3_600_000);
    let (file, id) = (
        scene.write("a.draft", entry::write_draft(&draft)),
        cairn_client::submit::entry_id(&draft),
    );
    vec![
        format!("inbox send {file} --key {}", scene.key("notary")),
        format!("inbox sign {id} --key {} --yes", scene.key("government")),
    ]
}

fn monitor(_: &mut Scene) -> Vec<String> {
    vec!["audit follow --once --some-members --copy copy".to_owned()]
}
