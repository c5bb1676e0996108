//! `cairn rules`: shows the edition of the rules in force, and proposes the next one.
//!
//! A version that this program does not know cannot be proposed, because nodes would stop.

use cairn_admin::rules;
use cairn_client::session;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use clap::{Args, Subcommand};
use serde::Serialize;

use crate::commands::entry;
use crate::drafts;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, line};

const EXAMPLE: &str = "\
Example. First install a version of cairn-node that knows the new rules on every node; cairn-node status
shows a node's version. Then one institution drafts the change:
  cairn rules propose --from-height 1200000 --key notary-office.key --out rules.draft --genesis genesis.bin
The other institutions read and sign it, and one of them submits it, before that height:
  cairn entry sign rules.draft --key city-office.key --genesis genesis.bin
  cairn entry submit rules.draft --genesis genesis.bin";

/// `cairn rules …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show the edition of the rules in force, and the next one if it is agreed
    #[command(after_help = "Example:\n  cairn rules show --genesis genesis.bin")]
    Show,
    /// Draft the change to the next edition of the rules, and sign it
    #[command(after_help = EXAMPLE)]
    Propose(Propose),
}

/// `cairn rules propose`
#[derive(Debug, Args)]
pub struct Propose {
    /// First block with the new rules; allow time for the other institutions to sign
    #[arg(long, value_name = "HEIGHT")]
    from_height: u64,
    #[command(flatten)]
    draft: drafts::Proposal,
}

#[derive(Debug, Serialize)]
struct RulesView {
    height: u64,
    rules_version: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_version: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    from_height: Option<u64>,
    known_here: u32,
}

impl RulesView {
    fn table(&self) -> Vec<(String, String)> {
        let mut lines = vec![
            line("rules", self.rules_version),
            line("as of block", count(self.height)),
        ];
        if let (Some(next), Some(from)) = (self.next_version, self.from_height) {
            lines.push(line(
                "next",
                format!("{next}, from block {} on", count(from)),
            ));
        }
        lines.push(line("known here", format!("1 to {}", self.known_here)));
        lines
    }
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let in_force = rules::in_force(&session).await?;
    match command {
        Command::Show => {
            let view = RulesView {
                height: in_force.height,
                rules_version: in_force.version,
                next_version: in_force.next.map(|change| change.rules_version),
                from_height: in_force.next.map(|change| change.from_height),
                known_here: NEWEST_RULES,
            };
            output::print(global, &view, RulesView::table);
            Ok(())
        }
        Command::Propose(propose) => {
            let change = in_force.change(propose.from_height)?;
            let (kind, body) = (v1::EntryKind::RulesChange, canonical::encode(&change));
            entry::propose(global, &session, kind, body, &propose.draft).await
        }
    }
}
