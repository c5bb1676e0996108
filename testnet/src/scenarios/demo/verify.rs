//! The outsider's part of the demo: processes that get a file or a node's address, and trust only
//! the chain id.
//!
//! Proofs are fetched by their owners and verified offline; edited files must be rejected. Then the
//! draw is computed again, and the whole chain is replayed.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use serde::Serialize;
use serde_json::Value;

use super::codes;
use super::lottery::Drawn;
use super::state::Demo;
use crate::harness::cairn::{Answer, Cairn, Field, args};
use crate::harness::cluster::Cluster;
use crate::harness::keys::write_private;
use crate::scene::edit_middle;
use crate::steps::thousands;

/// Applicants that are asked until one has won and one has not.
const ASKED: usize = 100;
/// What a command says of an invalid proof.
const INVALID: i32 = 10;

/// A proof that was verified offline.
#[derive(Debug, Serialize)]
pub struct Proof {
    pub what: String,
    pub file: PathBuf,
    pub bytes: u64,
}

/// What the outsider found.
#[derive(Debug)]
pub struct Verified {
    pub proofs: Vec<Proof>,
    /// The serial of an applicant who has won.
    pub winner: Option<u64>,
    pub recomputed: Value,
    pub replayed: Value,
}

/// Fetches proofs, verifies them offline, computes the draw again and replays the chain.
pub async fn run(demo: &mut Demo, cluster: &Cluster, drawn: &Drawn) -> anyhow::Result<Verified> {
    let what = "requesting proofs, verifying them offline, recomputing the draw";
    demo.scene.steps.start(what);
    let outsider = demo.scene.offline.in_folder(&demo.scene.layout.outsider());
    let (gathered, recomputed) = tokio::join!(
        gather(demo, &outsider, drawn),
        recompute(demo, &outsider, drawn)
    );
    let (gathered, recomputed) = (gathered?, recomputed?);
    let detail = "of results, health codes and documents";
    let steps = &mut demo.scene.steps;
    steps.done("proofs fetched", detail, gathered.asking);
    let detail = format!(
        "{} proofs are valid; an edited one is rejected",
        gathered.proofs.len()
    );
    steps.done("verified offline", detail, gathered.verifying);
    let detail = "an outsider gets the same seed and ranking";
    steps.done("draw recomputed", detail, recomputed.took);

    steps.start("replaying the chain");
    let auditor = cluster.plan.nodes.last().context("no node")?;
    // Bodies of restricted entries are shown to the operator and to auditors only.
    let urls = [demo.scene.layout.operators_url(auditor.raft_id)];
    let replay = outsider.online(&urls, &demo.scene.plan.chain_id);
    let replayed = replay.timed(args!["audit", "replay"]).await?;
    Field(&replayed.value, "ok").is_true()?;
    let detail = format!(
        "an auditor gets the same {} blocks",
        replayed.value["blocks"]
    );
    steps.done("chain replayed", detail, replayed.took);

    let public = outsider.online(&demo.scene.plan.urls(), &demo.scene.plan.chain_id);
    let mirror = demo.scene.layout.outsider().join("mirror");
    let mirrored = public.timed(args!["tlog", "mirror", mirror]).await?;
    // Every leaf was hashed again, up to the root that members signed.
    let leaves = mirrored.value["tree_size"].as_u64();
    let leaves = leaves
        .filter(|leaves| Some(*leaves) >= replayed.value["tree_size"].as_u64())
        .context("the mirror lacks entries that were replayed")?;
    let detail = format!(
        "{} entries in {} static files",
        thousands(leaves),
        mirrored.value["new_files"],
    );
    steps.done("log mirrored", detail, mirrored.took);
    Ok(Verified {
        proofs: gathered.proofs,
        winner: gathered.winner,
        recomputed: recomputed.value,
        replayed: replayed.value,
    })
}

/// How long the draw itself took, as `cairn lottery recompute` says.
pub fn draw_ms(recomputed: &Value) -> f64 {
    recomputed["draw_ms"].as_f64().unwrap_or(f64::NAN)
}

/// Proofs, verified.
struct Gathered {
    proofs: Vec<Proof>,
    winner: Option<u64>,
    asking: Duration,
    verifying: Duration,
}

async fn gather(demo: &Demo, outsider: &Cairn, drawn: &Drawn) -> anyhow::Result<Gathered> {
    let began = Instant::now();
    codes::ask(demo, &drawn.issued).await?;
    let kept = |name: &str| demo.scene.layout.proof(name);
    let mut files = vec![
        (
            "the opening of the lottery, with its rules",
            fetch_entry(demo, &drawn.id).await?,
        ),
        (
            "the lottery's state in the map",
            fetch_lottery(demo, &drawn.id).await?,
        ),
        ("the minutes' receipt", kept("evidence.proof")),
        ("a yellow code", kept("code-yellow.proof")),
        ("a red code", kept("code-red.proof")),
        ("a green code", kept("code-green.proof")),
        ("the absence of a code", kept("code-unknown.proof")),
    ];
    let applicants = applicant_proofs(demo, &drawn.id).await?;
    files.extend(applicants.iter().map(|s| (s.what, s.proof.clone())));
    let asking = began.elapsed();
    let began = Instant::now();
    let proofs = offline(demo, outsider, &files, &applicants).await?;
    Ok(Gathered {
        proofs,
        winner: applicants.iter().find(|it| it.won).map(|it| it.serial),
        asking,
        verifying: began.elapsed(),
    })
}

async fn recompute(demo: &Demo, outsider: &Cairn, drawn: &Drawn) -> anyhow::Result<Answer> {
    let outsider = outsider.online(&demo.scene.plan.urls(), &demo.scene.plan.chain_id);
    let command = args!["lottery", "recompute", drawn.id];
    let recomputed = outsider.timed(command).await?;
    Field(&recomputed.value, "ok").is_true()?;
    Field(&recomputed.value, "rows").is(demo.options.applicants)?;
    Field(&recomputed.value, "seed").is(drawn.seed.as_str())?;
    Ok(recomputed)
}

async fn fetch_entry(demo: &Demo, id: &str) -> anyhow::Result<PathBuf> {
    let out = demo.scene.layout.proof("opening.proof");
    let get = args!["proof", "get", "entry", id, "--with-body", "--out", out];
    demo.scene.cairn.run(get).await?;
    Ok(out)
}

async fn fetch_lottery(demo: &Demo, id: &str) -> anyhow::Result<PathBuf> {
    let out = demo.scene.layout.proof("lottery.proof");
    let get = args!["proof", "get", "map", "lottery", id, "--out", out];
    demo.scene.cairn.run(get).await?;
    Ok(out)
}

/// One applicant's proof, and the slip that only they have.
struct ApplicantProof {
    what: &'static str,
    lottery_id: String,
    serial: u64,
    won: bool,
    proof: PathBuf,
    slip: PathBuf,
}

impl ApplicantProof {
    /// Fails unless the answer of `cairn proof verify` states this row and its result.
    fn check_answer(&self, answer: &Value) -> anyhow::Result<()> {
        Field(answer, "lottery_id").is(self.lottery_id.as_str())?;
        Field(answer, "serial").is(self.serial)?;
        let verdict = Field(&answer["result"], "verdict").text()?;
        let expected: &[&str] = if self.won {
            &["won"]
        } else {
            &["waiting", "not-won"]
        };
        if !expected.contains(&verdict.as_str()) {
            let file = self.proof.display();
            bail!("{file} should prove {expected:?}, but proves {verdict}");
        }
        Ok(())
    }
}

/// The first applicants who won and who did not.
async fn applicant_proofs(demo: &Demo, id: &str) -> anyhow::Result<Vec<ApplicantProof>> {
    let mut found: Vec<ApplicantProof> = Vec::new();
    let receipts = demo.scene.layout.lottery("receipts.csv");
    let file = fs::File::open(&receipts).context("receipts.csv")?;
    let mut lines = BufReader::new(file).lines();
    let header = lines.next().transpose()?.unwrap_or_default();
    for (serial, line) in (0..).zip(lines.take(ASKED)) {
        let slip = demo.scene.layout.proof("slip.csv");
        write_slip(&slip, &header, &line?)?;
        let check = args![
            "lottery",
            "check",
            id,
            "--receipts",
            slip,
            "--serial",
            serial.to_string()
        ];
        let checked = demo.scene.cairn.run(check).await?;
        let verdict = Field(&checked["result"], "verdict").text()?;
        let won = verdict == "won";
        let (what, name) = match won {
            true => ("an applicant who won", "winner"),
            false => ("an applicant who did not win", "not-won"),
        };
        if found.iter().any(|applicant| applicant.won == won) {
            continue;
        }
        let kept = demo.scene.layout.proof(&format!("{name}-slip.csv"));
        fs::rename(&slip, &kept)?;
        let proof = demo.scene.layout.proof(&format!("{name}.proof"));
        let get = args![
            "proof",
            "get",
            "applicant",
            id,
            serial.to_string(),
            "--out",
            proof
        ];
        demo.scene.cairn.run(get).await?;
        found.push(ApplicantProof {
            what,
            lottery_id: id.to_owned(),
            serial,
            won,
            proof,
            slip: kept,
        });
        if found.len() == 2 {
            break;
        }
    }
    if found.is_empty() {
        bail!("{} lists no applicants", receipts.display());
    }
    Ok(found)
}

/// An applicant's own line of the receipts.
fn write_slip(path: &Path, header: &str, line: &str) -> anyhow::Result<()> {
    write_private(path, &format!("{header}\n{line}\n"))
}

async fn offline(
    demo: &Demo,
    outsider: &Cairn,
    files: &[(&str, PathBuf)],
    applicants: &[ApplicantProof],
) -> anyhow::Result<Vec<Proof>> {
    let chain_id = &demo.scene.plan.chain_id;
    let mut proofs = Vec::new();
    for (what, file) in files {
        let mut verify = args!["proof", "verify", file, "--chain-id", chain_id];
        if let Some(applicant) = applicants.iter().find(|applicant| applicant.proof == *file) {
            verify.extend(args!["--receipts", applicant.slip]);
            applicant.check_answer(&outsider.run(verify).await?)?;
        } else {
            outsider.run(verify).await?;
        }
        proofs.push(Proof {
            what: (*what).to_owned(),
            file: file.clone(),
            bytes: fs::metadata(file)?.len(),
        });
    }
    let (_, honest) = files.first().context("no proofs")?;
    let edited = demo.scene.layout.outsider().join("edited.proof");
    fs::write(&edited, edit_middle(&fs::read_to_string(honest)?))?;
    let verify = args!["proof", "verify", edited, "--chain-id", chain_id];
    outsider.rejected(verify, INVALID).await?;
    let other = hex::encode(blake3::hash(b"another ledger").as_bytes());
    let verify = args!["proof", "verify", honest, "--chain-id", other];
    outsider.rejected(verify, INVALID).await?;
    Ok(proofs)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_proof_must_state_the_row_and_its_result() {
        let applicant = |serial, won| ApplicantProof {
            what: "an applicant",
            lottery_id: "9de3".to_owned(),
            serial,
            won,
            proof: "winner.proof".into(),
            slip: "winner-slip.csv".into(),
        };
        let answer = json!({
            "lottery_id": "9de3",
            "serial": 14,
            "result": {"verdict": "won", "number": 15, "rank": 65},
        });
        assert!(applicant(14, true).check_answer(&answer).is_ok());
        assert!(applicant(14, false).check_answer(&answer).is_err());
        assert!(applicant(14, true).check_answer(&json!({})).is_err());
        // Digits that are somewhere in the answer name no row.
        for serial in [0, 4, 15, 65, 66] {
            let checked = applicant(serial, true).check_answer(&answer);
            assert!(checked.is_err(), "serial {serial}");
        }
    }
}
