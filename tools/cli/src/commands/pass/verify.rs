//! `cairn pass verify`: verifies passes offline, as a gate does.
//!
//! Each result is printed as soon as no further input is waiting, so the command works with a
//! scanner as well as with a file of a million passes. The rules are in `cairn_ledger::pass::gate`.

use std::io;
use std::path::PathBuf;

use cairn_client::json::pass::{Judged, check_id_card, scanned};
use cairn_client::system;
use cairn_ledger::duration;
use cairn_ledger::pass::PREFIX;
use cairn_ledger::pass::gate::{Gate, GatePolicy, Verdict};
use cairn_ledger::pass::rejection::{IdCardError, Rejection};
use cairn_office::gate_policy;
use cairn_office::scanner::{self, Scans, pass_in};
use clap::Args;

use crate::commands::trust;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, Lines, count, line, timestamp};

/// Separates a pass from the number of an ID card. It occurs in neither.
const FIELD_SEPARATOR: char = '\t';

/// Arguments of `cairn pass verify`.
#[derive(Debug, Args)]
pub struct Verify {
    /// The text of the QR code; without it, or with -, passes are read from --from or standard input
    #[arg(value_name = "PASS")]
    pass: Option<String>,
    /// File with passes, one per line
    #[arg(long, value_name = "FILE", conflicts_with = "pass")]
    from: Option<PathBuf>,
    /// The gate's trust file, written by cairn trust export
    #[arg(long, value_name = "FILE", env = "CAIRN_TRUST")]
    trust: PathBuf,
    /// The gate's policy (default: green passes of this ledger that are at most an hour old)
    #[arg(long, value_name = "TOML")]
    policy: Option<PathBuf>,
    /// The number of the ID card that is shown with the pass
    #[arg(long, value_name = "NUMBER", requires = "pass")]
    id_card: Option<String>,
    /// For tests: verify as if at this time, in milliseconds since 1970
    #[arg(long, value_name = "MS")]
    now_ms: Option<u64>,
}

/// Verifies one pass, or all from the input.
pub fn run(global: &Global, args: &Verify) -> Result<(), Failure> {
    let trust = trust::read(global, &args.trust)?;
    let policy = match &args.policy {
        Some(path) => gate_policy::read(path).map_err(|failure| {
            let help = "for an example see: cairn pass verify --help";
            failure.map(|message| format!("{message}\n{help}"))
        })?,
        None => GatePolicy::default(),
    };
    let mut gate = Gate::new(trust, policy);
    let now_ms = || args.now_ms.unwrap_or_else(system::now_ms);
    if let Some(text) = args.pass.as_ref().filter(|text| *text != "-") {
        return verify_one(global, &mut gate, text, now_ms(), args.id_card.as_deref());
    }
    let totals = match &args.from {
        None => verify_all(global, &mut gate, io::stdin().lock(), now_ms),
        Some(path) => {
            let name = path.display();
            let file = scanner::open(path)
                .map_err(|error| Failure::Failed(format!("cannot read {name}: {error}")))?;
            verify_all(global, &mut gate, file, now_ms)
        }
    };
    let (all, rejected) =
        totals.map_err(|error| Failure::Failed(format!("cannot read the passes: {error}")))?;
    if let Some(path) = args.from.as_ref().filter(|_| all == 0) {
        output::note(format_args!("note: {} contains no passes", path.display()));
    }
    match rejected {
        0 => Ok(()),
        _ => Err(Failure::Rejected(format!(
            "{} of {} passes were rejected",
            count(rejected),
            count(all)
        ))),
    }
}

fn verify_one(
    global: &Global,
    gate: &mut Gate,
    text: &str,
    now_ms: u64,
    id_card: Option<&str>,
) -> Result<(), Failure> {
    check_id_card(id_card).map_err(|error| Failure::Usage(error.to_string()))?;
    let verdict = gate.judge(&scanned(text), now_ms, id_card);
    output::print(global, &Judged::of(&verdict, now_ms), table);
    match verdict {
        Verdict::Accepted(_) => Ok(()),
        Verdict::Rejected { why, .. } => Err(Failure::Rejected(why.to_string())),
    }
}

/// Verifies all passes. Returns how many there were, and how many were rejected.
fn verify_all(
    global: &Global,
    gate: &mut Gate,
    passes: impl io::Read,
    now_ms: impl Fn() -> u64,
) -> io::Result<(u64, u64)> {
    let mut scans = Scans::new(passes);
    let mut lines = Lines::new(global);
    let (mut all, mut rejected) = (0, 0);
    // The last pass, if it needs an ID card: the next line may be its number.
    let mut needs_card: Option<String> = None;
    while let Some(typed) = scans.next_text()? {
        let mut fields = typed.split(FIELD_SEPARATOR);
        let typed = fields.next().unwrap_or_default();
        let pass = pass_in(typed);
        let id_card = fields.find(|number| !number.trim().is_empty());
        let (pass, id_card) = match needs_card.take() {
            Some(needs_card) if !pass.starts_with(PREFIX) => {
                all -= 1;
                rejected -= 1;
                (needs_card, Some(typed))
            }
            _ => (pass, id_card),
        };
        let now_ms = now_ms();
        let verdict = gate.judge(&pass, now_ms, id_card);
        all += 1;
        rejected += u64::from(matches!(verdict, Verdict::Rejected { .. }));
        if let Verdict::Rejected {
            why: Rejection::IdCard(IdCardError::NotGiven | IdCardError::Other),
            ..
        } = verdict
        {
            needs_card = Some(pass);
        }
        lines.event(&Judged::of(&verdict, now_ms), one_line);
        // Show the result now, because somebody may be waiting.
        if scans.is_awaited() {
            lines.flush();
        }
    }
    lines.flush();
    Ok((all, rejected))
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
