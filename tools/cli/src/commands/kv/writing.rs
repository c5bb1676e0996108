//! The flags and the steps that `cairn kv put` and `cairn kv delete` share.

use std::path::PathBuf;

use cairn_client::kv::{self, Call, CallOptions, Goal, Report, Write};
use cairn_client::session::{self, Session};
use cairn_client::submit::entry_id;
use cairn_client::{authors, inbox};
use cairn_ledger::entry::Signer;
use cairn_office::kv::approval::Delivery;

use super::outcomes::{Run, Sent};
use crate::exit::Failure;
use crate::global::Global;
use crate::{output, progress};

/// Who writes, and under which conditions.
#[derive(Debug, clap::Args)]
pub struct Writing {
    /// Write only if this name has this latest version. Version 0 means that the name was never written. You
    /// can repeat the flag
    #[arg(long, value_name = "NAME=VERSION", value_parser = parse_condition)]
    require: Vec<(String, u64)>,
    /// Any text that identifies this request, such as an order number. If you repeat the command with the same
    /// text, it reports what the first command has recorded, and writes nothing twice. The text can be guessed,
    /// so keep personal data out of it
    #[arg(long, value_name = "TEXT")]
    idempotency_key: Option<String>,
    /// Your author key file
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    /// Show what would change, without writing anything. The exit code is the same as for a real run
    #[arg(long)]
    pub dry_run: bool,
    /// Create a restricted name, or require that a name was never written, even if the name contains an identity
    /// number, a mobile number or an email address. Anybody can test a guess of a name, even after an erasure
    #[arg(long)]
    allow_guessable: bool,
    /// Send the changes to your approver again, although the approver has refused them
    #[arg(long)]
    resend: bool,
}

/// A name can contain an equals sign, and a version cannot.
fn parse_condition(text: &str) -> Result<(String, u64), String> {
    let parsed = text
        .rsplit_once('=')
        .and_then(|(name, version)| Some((name.to_owned(), version.parse().ok()?)));
    parsed.ok_or_else(|| {
        "must be a name, an equals sign and a version, such as licence/17=3".to_owned()
    })
}

impl Writing {
    /// Whether the command has conditions, which only a transaction can check.
    pub fn has_conditions(&self) -> bool {
        !self.require.is_empty()
    }

    /// Adds the conditions to the rows of a transaction.
    pub fn add_conditions(&self, writes: &mut Vec<Write>) -> Result<(), Failure> {
        kv::add_conditions(writes, self.require.iter().cloned()).map_err(Failure::usage)
    }

    /// The options that these flags set.
    pub fn options(&self) -> CallOptions {
        let goal = if self.dry_run {
            Goal::Plan
        } else {
            Goal::RecordOrDraft
        };
        CallOptions {
            goal,
            idempotency_key: self.idempotency_key.clone(),
            allow_guessable: self.allow_guessable,
            ..CallOptions::default()
        }
    }

    /// With an idempotency key, a failure leaves unknown what an earlier command has recorded.
    pub async fn connect(&self, global: &Global) -> Result<Session, Failure> {
        let connected = session::connect(&global.settings()?).await;
        match self.idempotency_key {
            Some(_) => connected.map_err(Failure::in_repetition),
            None => connected,
        }
    }

    /// Records the rows, sends them to the approver, or predicts their outcomes.
    pub async fn run(
        &self,
        global: &Global,
        session: &Session,
        writes: &[Write],
        key: &dyn Signer,
        options: CallOptions,
        reads_own: bool,
    ) -> Result<Run, Failure> {
        let bar = progress::bar(global, writes.len() as u64, "values");
        let call = Call {
            session,
            key,
            reads_own,
            progress: &bar,
        };
        let decided = self.decide(&call, writes, options).await;
        bar.finish();
        decided
    }

    async fn decide(
        &self,
        call: &Call<'_>,
        writes: &[Write],
        options: CallOptions,
    ) -> Result<Run, Failure> {
        let report = call.run(writes, options.clone()).await?;
        let over_quota = if self.dry_run && !report.is_stopped {
            kv::over_quota(call.session, &report).await?
        } else {
            None
        };
        Ok(Run {
            sent: self.send_drafts(call, writes, options, &report).await?,
            report,
            over_quota,
        })
    }

    /// Sends the transactions for the planned rows to the author's approver, if the author has one. A dry run only
    /// checks that they could be sent.
    async fn send_drafts(
        &self,
        call: &Call<'_>,
        writes: &[Write],
        options: CallOptions,
        report: &Report,
    ) -> Result<Option<Sent>, Failure> {
        let Some(approver) = report.approver.filter(|_| !report.is_stopped) else {
            return Ok(None);
        };
        let session = call.session;
        let credential = inbox::sign_in(session, call.key)?;
        if self.dry_run {
            let options = CallOptions {
                goal: Goal::Draft,
                ..options
            };
            let drafted = call.run(writes, options).await?;
            let delivery =
                Delivery::plan(session, &credential, writes, &drafted, self.resend).await?;
            note_withdrawals(&delivery, "would be");
            return Ok(None);
        }
        let delivery = Delivery::plan(session, &credential, writes, report, self.resend).await?;
        delivery.send(session, &credential).await?;
        note_withdrawals(&delivery, "is");
        if delivery.waiting.is_empty() {
            return Ok(None);
        }
        Ok(Some(Sent {
            approver_name: authors::name(session, &approver.0).await?,
            drafts: delivery.waiting,
        }))
    }
}

fn note_withdrawals(delivery: &Delivery, verb: &str) {
    for id in delivery.replaced.iter().map(entry_id) {
        output::note(format_args!(
            "note: your earlier draft {id} for the same names {verb} withdrawn"
        ));
    }
}
