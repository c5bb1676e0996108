//! What the notary's comparison of a list with the ledger's roster has found.

use cairn_client::bad_lines::BadLines;
use cairn_client::failure::Failure;
use cairn_lists::problems::MAX_SHOWN;
use cairn_office::lottery::queries::compare_roster::Findings;
use cairn_proto::v1;

use super::basis::Basis;
use super::files::Files;
use super::list::List;
use crate::store::inputs::Inputs;

/// The number of differences.
pub const DIFFERENCES: &str = "differences";
/// The first differences, in Chinese and in English.
const FINDINGS: &str = "findings.json";
/// All differences: the line, and the description in Chinese and in English.
const ALL_FINDINGS: &str = "all-findings.json";

/// The result of the comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// The present roster was not compared with the list that the notary chose last.
    NotYet,
    /// The roster agrees with that list.
    Agrees,
    /// There are so many differences.
    Differs(u64),
}

impl Comparison {
    /// The result for the roster in this state.
    pub fn read(files: &Files, state: &v1::LotteryState) -> Comparison {
        let files = files.compared();
        let is_current = List::pending(&files)
            .is_some_and(|list| files.is_current(DIFFERENCES, &inputs(&list, state)));
        match files.read_json(DIFFERENCES).filter(|_| is_current) {
            None => Comparison::NotYet,
            Some(0) => Comparison::Agrees,
            Some(differences) => Comparison::Differs(differences),
        }
    }

    /// The first differences of the last result, one in each line, in Chinese and in English.
    pub fn findings(files: &Files) -> (String, String) {
        files.compared().read_json(FINDINGS).unwrap_or_default()
    }

    /// All differences of the last result.
    pub fn all_findings(files: &Files) -> BadLines {
        let stored = files.compared().read_json(ALL_FINDINGS);
        let stored: Vec<(Option<u64>, String, String)> = stored.unwrap_or_default();
        let mut all = BadLines::default();
        for (line, zh, en) in &stored {
            all.push(*line, zh, en);
        }
        all.showing(MAX_SHOWN)
    }

    /// Keeps the result for this list and this roster.
    pub fn keep(
        files: &Files,
        list: &List,
        state: &v1::LotteryState,
        findings: &Findings<'_>,
    ) -> Result<(), Failure> {
        let files = files.compared();
        files.withdraw(DIFFERENCES);
        files.write_json(FINDINGS, &(findings.in_chinese(), findings.describe()))?;
        let all = findings.all.sorted().into_iter();
        let all = Vec::from_iter(all.map(|bad| (bad.line, &bad.zh, &bad.en)));
        files.write_json(ALL_FINDINGS, &all)?;
        files.write_json(DIFFERENCES, &findings.count)?;
        files.stamp(DIFFERENCES, &inputs(list, state))
    }
}

fn inputs(list: &List, state: &v1::LotteryState) -> Inputs {
    Basis::Roster.inputs(state).and(list.content())
}
