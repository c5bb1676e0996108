//! Prints the content of a trust file.

use std::collections::BTreeSet;
use std::path::Path;

use cairn_client::system;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::health_codes::trust::{Notice, ProvenRecognition, Trust, TrustedLedger};
use cairn_office::gate::running_gate::{RunningGate, Warning};
use serde::Serialize;

use crate::global::Global;
use crate::output::{self, count, line, timestamp};
use crate::remedies;

/// A trust file, as it is printed.
#[derive(Debug, Serialize)]
pub(super) struct TrustView {
    file: String,
    not_after_ms: u64,
    /// The ledgers. The gate's own ledger is the first.
    ledgers: Vec<Ledger>,
    rejections: Vec<RejectionView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<Warning>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    recognitions: Vec<RecognitionView>,
    /// Those that no export has named.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    other_recognitions: Vec<RecognitionView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notices: Vec<NoticeView>,
}

#[derive(Debug, Serialize)]
struct NoticeView {
    reason: &'static str,
    message: String,
}

#[derive(Debug, Serialize)]
struct RecognitionView {
    chain_id: String,
    region: String,
    not_after_ms: u64,
    /// Whether it was revoked, or the newest file did not prove it again.
    ended: bool,
}

impl RecognitionView {
    fn of(proven: &ProvenRecognition) -> RecognitionView {
        RecognitionView {
            chain_id: hex::encode(&proven.recognition.genesis_hash),
            region: proven.recognition.region.clone(),
            not_after_ms: proven.recognition.not_after_ms,
            ended: proven.ended_ms.is_some(),
        }
    }

    fn table(&self) -> String {
        let end = match self.ended {
            true => "ended, or not proven in the newest file".to_owned(),
            false => format!("until {}", timestamp(self.not_after_ms)),
        };
        format!("{}\nby {}: {end}", self.chain_id, self.region)
    }
}

#[derive(Debug, Serialize)]
struct RejectionView {
    chain_id: String,
    order_id: String,
    regions: Vec<String>,
}

#[derive(Debug, Serialize)]
struct Ledger {
    chain_id: String,
    name: String,
    epoch: u64,
    members: Vec<String>,
    height: u64,
    latest_as_of_ms: u64,
    /// The newest epoch that gates with this file have learnt by scanning.
    #[serde(skip_serializing_if = "Option::is_none")]
    scanned_epoch: Option<u64>,
}

impl RejectionView {
    fn of((chain_id, order_id, regions): (&Hash, &Hash, &BTreeSet<String>)) -> RejectionView {
        RejectionView {
            chain_id: chain_id.to_string(),
            order_id: order_id.to_string(),
            regions: regions.iter().cloned().collect(),
        }
    }
}

impl Ledger {
    fn of(ledger: &TrustedLedger) -> Ledger {
        let (newest, set) = (ledger.newest(), ledger.epochs().newest());
        let members = set.members.iter();
        Ledger {
            chain_id: ledger.chain().id.to_string(),
            name: ledger.chain().genesis.name.clone(),
            epoch: set.epoch,
            members: members.map(|member| member.institution.clone()).collect(),
            height: newest.header().height,
            latest_as_of_ms: newest.latest_as_of_ms(),
            scanned_epoch: None,
        }
    }

    fn table(&self) -> String {
        let members = self.members.join(", ");
        let (height, as_of) = (count(self.height), timestamp(self.latest_as_of_ms));
        let scanned = self.scanned_epoch.map_or(String::new(), |epoch| {
            format!("\nscanned: the changes of members up to epoch {epoch}")
        });
        format!(
            "{} ({})\nepoch {}: {members}\nblock {height}, latest as of {as_of}{scanned}",
            self.chain_id, self.name, self.epoch
        )
    }
}

impl TrustView {
    pub(super) fn of(path: &Path, trust: &Trust) -> TrustView {
        TrustView {
            file: path.display().to_string(),
            warnings: Warning::of_rollback(path).into_iter().collect(),
            notices: Vec::new(),
            other_recognitions: trust
                .other_recognitions()
                .iter()
                .map(RecognitionView::of)
                .collect(),
            not_after_ms: trust.not_after_ms(),
            ledgers: trust.ledgers().iter().map(Ledger::of).collect(),
            rejections: trust.rejections().iter().map(RejectionView::of).collect(),
            recognitions: trust
                .recognitions()
                .iter()
                .map(RecognitionView::of)
                .collect(),
        }
    }

    /// With what was scanned beside the file, and what its gates warn of.
    pub(super) fn of_gate(path: &Path, gate: &RunningGate) -> TrustView {
        let mut view = TrustView::of(path, gate.gate().trust());
        for (ledger, epoch) in view.ledgers.iter_mut().zip(gate.gate().scanned_epochs()) {
            ledger.scanned_epoch = epoch;
        }
        view.warnings = gate.warnings(system::now_ms());
        view
    }

    /// Notices also go to stderr, which is all that people see of a daily job.
    pub(super) fn print(mut self, global: &Global, notices: &[Notice]) {
        for notice in notices {
            output::note(format_args!("note: {notice}"));
            let (reason, message) = (notice.reason(), notice.to_string());
            self.notices.push(NoticeView { reason, message });
        }
        output::print(global, &self, TrustView::table);
    }

    fn table(&self) -> Vec<(String, String)> {
        let mut lines = vec![
            line("trust file", &self.file),
            line("expires", timestamp(self.not_after_ms)),
        ];
        let names = std::iter::once("own ledger").chain(std::iter::repeat("other ledger"));
        let ledgers = names.zip(&self.ledgers);
        lines.extend(ledgers.map(|(name, ledger)| line(name, ledger.table())));
        lines.extend(self.rejections.iter().map(|rejection| {
            let (order, regions) = (&rejection.order_id, rejection.regions.join(", "));
            line("rejected order", format!("{order}\nby {regions}"))
        }));
        let recognitions = self.recognitions.iter();
        lines.extend(recognitions.map(|it| line("recognition", it.table())));
        let others = self.other_recognitions.iter();
        lines.extend(others.map(|it| line("recognition, not named", it.table())));
        let warnings = self.warnings.iter();
        lines.extend(warnings.map(|it| line(it.level(), remedies::gate_warning(it))));
        lines
    }
}
