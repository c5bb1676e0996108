//! `cairn code order --dry-run`: shows what would be left out or rejected, before anything is submitted.

use cairn_client::session;
use cairn_client::submit::rejection_label;
use cairn_lists::problems::Problems;
use cairn_office::code::check_complete;
use cairn_office::code::order::dry_run::dry_run;
use cairn_office::code::order::{Signers, left_out};
use cairn_proto::v1::RejectReason;
use serde::Serialize;

use super::view::lines_of;
use super::{Order, warn_before_signing};
use crate::commands::code::people::Found;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, line, timestamp};
use crate::progress::Notes;

/// Prints what would be left out or rejected.
pub async fn run(global: &Global, args: &Order, signers: &Signers) -> Result<(), Failure> {
    let mut problems = Problems::default();
    let Found {
        list: listed,
        not_found,
        remainder,
    } = args.codes(global, &mut problems).await?;
    if listed.codes.is_empty() {
        return Err(problems.into_failure(&args.from));
    }
    let what = args.to_order(listed)?;
    let session = session::connect(&global.settings()?).await?;
    let expected = dry_run(&session, signers, &what, &mut problems, &Notes).await?;
    warn_before_signing(&session, &what).await?;
    let rules = expected.rules.unwrap_or_default();
    let mut objections = Vec::new();
    if rules.reason() != RejectReason::Unspecified {
        objections.push(rejection_label(rules.reason(), &rules.detail));
    }
    let missing = RejectReason::ApprovalMissing;
    let awaited = rules.awaited.iter();
    objections.extend(awaited.map(|whose| rejection_label(missing, whose)));
    let is_rejected = !objections.is_empty() || !problems.is_empty();
    let report = DryRunReport {
        would_be_accepted: !is_rejected && expected.codes > 0,
        codes: expected.codes,
        eased: expected.eased,
        left_out: lines_of(&expected.left_out),
        statuses: expected.statuses.en,
        objections,
        not_found,
        bad_lines: problems.count() as u64,
        problems: problems.shown().iter().map(Problem::of).collect(),
        height: expected.checkpoint.header().height,
        as_of: timestamp(expected.checkpoint.latest_as_of_ms()),
    };
    output::print(global, &report, DryRunReport::table);
    if !is_rejected {
        let complete = check_complete([remainder, left_out::remainder(&expected.left_out)])
            .map_err(|failure| failure.with_remedy(left_out::remedy(&expected.left_out)));
        return complete.map_err(|failure| failure.map(|message| format!("dry run: {message}")));
    }
    let failure = Failure::failed(format!(
        "this order would be rejected; objections: {}, bad lines in {}: {}; nothing was submitted",
        report.objections.len(),
        args.from.display(),
        report.bad_lines
    ));
    let failure = failure.with_bad_lines(problems.bad_lines());
    let causes = problems.causes().iter().cloned();
    Err(causes.fold(failure, Failure::because))
}

/// The expected result of an order.
#[derive(Debug, Serialize)]
struct DryRunReport {
    would_be_accepted: bool,
    /// Number of codes that would change.
    codes: u64,
    /// Number of codes whose restriction it would ease or shorten.
    eased: usize,
    /// The lines of the codes that it would leave out.
    left_out: Vec<u64>,
    #[serde(skip)]
    statuses: String,
    objections: Vec<String>,
    /// With `--issued`: the lines of the people for whom no code was found.
    #[serde(skip_serializing_if = "Option::is_none")]
    not_found: Option<Vec<u64>>,
    bad_lines: u64,
    /// The first problems.
    problems: Vec<Problem>,
    height: u64,
    as_of: String,
}

#[derive(Debug, Serialize)]
struct Problem {
    line: u64,
    what: String,
}

impl Problem {
    fn of((line, what): &(u64, String)) -> Problem {
        let (line, what) = (*line, what.clone());
        Problem { line, what }
    }
}

impl DryRunReport {
    fn table(&self) -> Vec<(String, String)> {
        let verdict = if self.would_be_accepted {
            "accepted, in the current state"
        } else if self.objections.is_empty() && self.bad_lines == 0 {
            "not submitted, because all codes are omitted"
        } else {
            "rejected"
        };
        let mut lines = vec![
            line("this order would be", verdict),
            line("codes that would change", count(self.codes)),
            line("their status now", &self.statuses),
            line("eased or shortened", count(self.eased as u64)),
            line("omitted", count(self.left_out.len() as u64)),
        ];
        lines.extend(self.objections.iter().map(|what| line("objection", what)));
        let problems = self.problems.iter();
        lines.extend(problems.map(|problem| {
            let (number, what) = (problem.line, &problem.what);
            line("bad line", format!("line {number}: {what}"))
        }));
        let more = self.bad_lines - self.problems.len() as u64;
        if more > 0 {
            lines.push(line("bad line", format!("and {} more", count(more))));
        }
        let height = count(self.height);
        lines.push(line(
            "as of",
            format!("block {height}, {}, or later", self.as_of),
        ));
        lines
    }
}
