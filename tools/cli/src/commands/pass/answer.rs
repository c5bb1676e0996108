//! A gate's answer to one scanned text, as JSON and for people.

use cairn_client::json::pass::Judged;
use cairn_ledger::encoding::duration;
use cairn_ledger::verify::health_codes::pass::gate::{Scan, Verdict};
use cairn_office::gate::running_gate::{RunningGate, Warning};
use serde::Serialize;

use crate::output::{count, line, timestamp};

/// What a text was to the gate.
#[derive(Debug)]
pub enum Outcome {
    /// A pass, or something unknown.
    Pass(Verdict),
    /// A part of a change of members.
    Change(Scan),
}

impl Outcome {
    /// Shows a text to the gate.
    pub fn of(gate: &mut RunningGate, text: &str, now_ms: u64, id_card: Option<&str>) -> Outcome {
        match gate.scan(text) {
            Some(scan) => Outcome::Change(scan),
            None => Outcome::Pass(gate.judge(text, now_ms, id_card)),
        }
    }

    /// The changes of members for which the gate asks.
    pub fn needed(&self) -> Option<Needed> {
        let Outcome::Pass(Verdict::Rejected { why, .. }) = self else {
            return None;
        };
        let (from, to) = why.changes_needed()?.into_inner();
        Some(Needed { from, to })
    }
}

/// Changes of members, by the epochs that they begin.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Needed {
    from: u64,
    to: u64,
}

impl Needed {
    fn request(self) -> String {
        let from = self.from;
        format!(
            "scan the changes of members from number {from} on, and then the pass again: the holder's phone shows \
             them below the pass, and so does: cairn trust changes --from-epoch {from}"
        )
    }
}

/// An outcome, as it is printed.
#[derive(Debug, Serialize)]
pub struct Answer<'a> {
    #[serde(flatten)]
    about: About<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    changes_needed: Option<Needed>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<Warning>,
}

#[derive(Debug, Serialize)]
#[serde(untagged)]
enum About<'a> {
    Pass(Box<Judged<'a>>),
    /// With the keys of a rejected pass, so that no program lets somebody through for it.
    Change {
        verdict: &'static str,
        reason: &'static str,
        message: String,
        change: &'static str,
        #[serde(skip_serializing_if = "Option::is_none")]
        epoch: Option<u64>,
    },
}

impl<'a> Answer<'a> {
    pub fn of(outcome: &'a Outcome, text: &str, now_ms: u64, warnings: Vec<Warning>) -> Answer<'a> {
        let about = match outcome {
            Outcome::Pass(verdict) => {
                About::Pass(Box::new(Judged::of(verdict, now_ms).about(text)))
            }
            Outcome::Change(scan) => About::Change {
                verdict: "rejected",
                reason: "CHANGE_OF_MEMBERS",
                message: scan.to_string(),
                change: scan.name(),
                epoch: scan.epoch(),
            },
        };
        Answer {
            about,
            changes_needed: outcome.needed(),
            warnings,
        }
    }

    pub fn table(&self) -> Vec<(String, String)> {
        let mut lines = match &self.about {
            About::Pass(judged) => table(judged),
            About::Change { message, .. } => vec![line("members", message)],
        };
        lines.extend(self.changes_needed.map(|it| line("or", it.request())));
        lines
    }

    pub fn one_line(&self) -> String {
        match (&self.about, self.changes_needed) {
            (About::Pass(judged), None) => one_line(judged),
            (About::Pass(judged), Some(needed)) => {
                format!("{}, or {}", one_line(judged), needed.request())
            }
            (About::Change { message, .. }, _) => format!("members    {message}"),
        }
    }
}

fn table(judged: &Judged<'_>) -> Vec<(String, String)> {
    let mut lines = vec![line("verdict", judged.verdict)];
    lines.extend(judged.message.iter().map(|message| line("why", message)));
    let Some(facts) = &judged.proven else {
        return lines;
    };
    let as_of = timestamp(facts.latest_as_of_ms);
    let height = count(facts.height);
    lines.extend([
        line("shows", facts.effective_status),
        line("region", facts.region),
        line("how old", duration::label(facts.age_ms)),
        line("latest as of", as_of),
        line("valid until", timestamp(facts.valid_until_ms)),
        line("shown on", if facts.paper { "paper" } else { "a screen" }),
        line("code", &facts.code),
        line(
            "proven",
            format!("under the certified map of block {height}"),
        ),
        line("ledger", &facts.chain_id),
    ]);
    lines.extend(facts.rejected_by.iter().map(|region| {
        line(
            "not recognised",
            format!("the order behind it, by the region {region}"),
        )
    }));
    if facts.detect_only {
        let risk = "this ledger's policy only detects forks, or an earlier one did: a single \
                    institution could have had another history certified";
        lines.push(line("detect only", risk));
    }
    lines
}

fn one_line(judged: &Judged<'_>) -> String {
    match (&judged.proven, judged.reason, &judged.message) {
        (Some(facts), None, _) => {
            let (status, age) = (facts.status, duration::label(facts.age_ms));
            format!("accepted  {status}, {age} old, code {}", facts.code)
        }
        (_, reason, message) => {
            let message = message.as_deref().unwrap_or_default();
            format!("rejected   {}: {message}", reason.unwrap_or_default())
        }
    }
}
