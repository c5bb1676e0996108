//! The steps of a lottery, as commands with the keys of the institutions involved.
//!
//! The demo and the scenarios share these steps and check the results themselves.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use crate::harness::cairn::args;
use crate::harness::institutions::Role;
use crate::harness::layout::Layout;
use crate::harness::plan::ClusterPlan;
use crate::scene::applicants::IDENTITY_COLUMN;

/// Builds the commands of a lottery, with the institutions' key files.
#[derive(Debug, Clone)]
pub struct Commands {
    layout: Layout,
    pub notary: PathBuf,
    pub registrar: PathBuf,
    pub institute: PathBuf,
    pub organiser: PathBuf,
}

impl Commands {
    pub fn of(layout: &Layout, plan: &ClusterPlan) -> anyhow::Result<Commands> {
        let author = |role| anyhow::Ok(layout.author_key(plan.first(role)?.raft_id));
        Ok(Commands {
            notary: author(Role::Notary)?,
            registrar: layout.key("registrar"),
            // A single node is the notary's.
            institute: author(Role::Institute).or_else(|_| author(Role::Notary))?,
            organiser: layout.key("organiser"),
            layout: layout.clone(),
        })
    }

    /// The folder of receipts for the applicants in `applicants.csv`.
    pub fn receipts(&self) -> PathBuf {
        self.layout.lottery("receipts.csv")
    }

    pub fn open(&self, rules: &Path) -> Vec<OsString> {
        args![
            "lottery",
            "open",
            "--rules",
            rules,
            "--organiser-key",
            self.organiser,
            "--notary-key",
            self.notary,
        ]
    }

    /// Drafts the opening of a lottery: the first of two steps, taken by the organiser. The periods of a
    /// scenario last only seconds.
    pub fn draft_opening(&self, rules: &Path, draft: &Path) -> Vec<OsString> {
        args![
            "lottery",
            "open",
            "--rules",
            rules,
            "--organiser-key",
            self.organiser,
            "--short-periods",
            "--out",
            draft
        ]
    }

    /// Signs the draft as notary, and submits it.
    pub fn approve_opening(&self, draft: &Path) -> Vec<OsString> {
        args![
            "lottery",
            "open",
            "--draft",
            draft,
            "--notary-key",
            self.notary
        ]
    }

    /// Registers everybody in `applicants.csv`, with both tag keys on one machine.
    pub fn register(&self, id: &str) -> Vec<OsString> {
        let mut command = self.register_rows(id);
        command.extend(self.tag_keys());
        command
    }

    /// Registers applicants whose tags were made by both institutions one after the other.
    pub fn register_with_tags(&self, id: &str, tags: &Path) -> Vec<OsString> {
        let mut command = self.register_rows(id);
        command.extend(args![
            "--registrar-tag-key",
            self.layout.key("registrar-tag"),
            "--tags",
            tags
        ]);
        command
    }

    fn register_rows(&self, id: &str) -> Vec<OsString> {
        let mut command = args!["lottery", "register", id, "--registrar-key", self.registrar];
        command.extend(self.applicants());
        command.extend(args!["--receipts", self.receipts()]);
        command
    }

    /// The registrar's part of the tags.
    pub fn blind(&self, id: &str, inner: &Path) -> Vec<OsString> {
        let key = self.layout.key("registrar-tag");
        let mut command = args!["lottery", "tag", "inner", id, "--out", inner];
        command.extend(self.applicants());
        command.extend(args!["--registrar-tag-key", key]);
        command
    }

    /// The notary's part, from the registrar's.
    pub fn blind_again(&self, id: &str, inner: &Path, tags: &Path) -> Vec<OsString> {
        let key = self.layout.key("notary-tag");
        args![
            "lottery",
            "tag",
            "outer",
            id,
            "--inner",
            inner,
            "--notary-tag-key",
            key,
            "--out",
            tags
        ]
    }

    /// Compares every row with the registrations, using both tag keys.
    pub fn audit_roster(&self, id: &str) -> Vec<OsString> {
        let mut command = args!["lottery", "audit-roster", id];
        command.extend(self.applicants());
        command.extend(self.tag_keys());
        command.extend(args!["--receipts", self.receipts()]);
        command
    }

    /// Compares every row as the notary alone, with what the registrar sent: inner tags, and receipts
    /// without secrets.
    pub fn audit_with_inner(&self, id: &str, inner: &Path, receipts: &Path) -> Vec<OsString> {
        let mut command = args!["lottery", "audit-roster", id, "--inner", inner];
        command.extend(self.applicants());
        let key = self.layout.key("notary-tag");
        command.extend(args!["--notary-tag-key", key, "--receipts", receipts]);
        command
    }

    /// The applicants' receipts for the notary who audits the roster.
    pub fn receipts_for_audit(&self, id: &str, out: &Path) -> Vec<OsString> {
        let receipts = self.receipts();
        args![
            "lottery",
            "receipt",
            id,
            "--receipts",
            receipts,
            "--for-audit",
            out
        ]
    }

    /// A receipt for each applicant, in a folder.
    pub fn all_receipts(&self, id: &str, folder: &Path) -> Vec<OsString> {
        let mut command = args!["lottery", "receipt", id, "--receipts", self.receipts()];
        command.extend(args!["--all", "--out-dir", folder]);
        command
    }

    /// The winners' rows of `applicants.csv`.
    pub fn winners(&self, id: &str, out: &Path) -> Vec<OsString> {
        let mut command = args!["lottery", "winners", id, "--out", out];
        command.extend(self.applicants());
        command.extend(args!["--receipts", self.receipts()]);
        command
    }

    /// The list for the public: `applicants.csv` by number, with masked names.
    pub fn public_list(&self, id: &str, out: &Path) -> Vec<OsString> {
        let mut command = args!["lottery", "roster", id, "--mask", "name"];
        command.extend(self.applicants());
        command.extend(args!["--receipts", self.receipts(), "--out", out]);
        command
    }

    fn applicants(&self) -> Vec<OsString> {
        let csv = self.layout.lottery("applicants.csv");
        args!["--csv", csv, "--identity-column", IDENTITY_COLUMN]
    }

    fn tag_keys(&self) -> Vec<OsString> {
        args![
            "--registrar-tag-key",
            self.layout.key("registrar-tag"),
            "--notary-tag-key",
            self.layout.key("notary-tag")
        ]
    }

    pub fn freeze(&self, id: &str) -> Vec<OsString> {
        args![
            "lottery",
            "freeze",
            id,
            "--registrar-key",
            self.registrar,
            "--notary-key",
            self.notary,
        ]
    }

    /// Drafts the freeze as the registrar, for the notary to sign.
    pub fn draft_freeze(&self, id: &str, draft: &Path) -> Vec<OsString> {
        args![
            "lottery",
            "freeze",
            id,
            "--registrar-key",
            self.registrar,
            "--out",
            draft
        ]
    }

    /// `digits`: from 1 to 6, with commas between them.
    pub fn dice(&self, id: &str, digits: &str) -> anyhow::Result<Vec<OsString>> {
        let recording = self.layout.lottery("dice.txt");
        let text = format!("No dice were thrown: a demo made them up.\n{digits}\n");
        std::fs::write(&recording, text)?;
        Ok(args![
            "lottery",
            "dice",
            id,
            "--notary-key",
            self.notary,
            "--digits",
            digits,
            "--evidence",
            recording,
        ])
    }

    /// `digits`: from 0 to 9; `callers`: the numbers of the applicants who called them.
    pub fn called(&self, id: &str, digits: &str, callers: &str) -> anyhow::Result<Vec<OsString>> {
        let mut command = self.dice(id, digits)?;
        command.extend(args!["--callers", callers]);
        Ok(command)
    }

    /// The contribution of the institution that runs node `raft_id`.
    pub fn contribute(&self, id: &str, raft_id: u64) -> Vec<OsString> {
        args![
            "lottery",
            "contribute",
            id,
            "--seed-key",
            self.layout.seed_key(raft_id),
            "--author-key",
            self.layout.author_key(raft_id),
        ]
    }

    /// The close, and the round of the testnet's own beacon.
    pub fn beacon(&self, id: &str) -> Vec<OsString> {
        args![
            "lottery",
            "beacon",
            id,
            "--author-key",
            self.organiser,
            "--beacon-key",
            self.layout.key("beacon"),
        ]
    }

    /// A document's hash, recorded by the notary.
    pub fn evidence(&self, document: &Path) -> Vec<OsString> {
        args![
            "evidence",
            "record",
            "--key",
            self.notary,
            "--file",
            document
        ]
    }

    pub fn publish(&self, id: &str) -> Vec<OsString> {
        args!["lottery", "publish", id, "--institute-key", self.institute]
    }

    /// The report on a lottery, as one file.
    pub fn report(&self, id: &str, out: &Path) -> Vec<OsString> {
        args!["lottery", "report", id, "--out", out]
    }

    pub fn certify(&self, id: &str) -> anyhow::Result<Vec<OsString>> {
        let deed = self.layout.lottery("deed.txt");
        let text = format!(
            "Notarial deed (a demo)\nI watched lottery {id}: roster, dice, draw and results.\n"
        );
        std::fs::write(&deed, text)?;
        Ok(args![
            "lottery",
            "certify",
            id,
            "--notary-key",
            self.notary,
            "--document",
            deed,
        ])
    }
}
