//! `cairn code`: issues health codes, orders changes of their status, and shows their status with
//! proof.
//!
//! A code is 32 random bytes and not derived from an identity. Everything that is shown about a
//! code, also that it does not exist, was proven against a certified map root.

mod appeal;
mod check_in;
mod issue;
mod mandate;
mod order;
mod people;
mod recognise;
mod renew;
mod status;
mod values;

use clap::Subcommand;

use crate::exit::Failure;
use crate::global::Global;

/// The `cairn code` commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Issue new health codes, with status green
    #[command(after_help = "\
Examples:
  cairn code issue --key authority.key --region suzhou --count 20000 --valid-days 30 \\
    --out codes.csv
  cairn code issue --key authority.key --region suzhou --holders people.csv --valid-days 30 \\
    --out codes.csv --page https://health.example --links links.csv --sheets sheets
  cairn code issue --key authority.key --region suzhou --holders updated.csv --valid-days 30 \\
    --issued codes.csv --out newcomers.csv

After an authority's first issue in a region, --holders needs --issued, so that nobody gets a second code.
If the command is interrupted, run it again with the same file: it continues with the same codes.
Run it again in the same way to write links or sheets for codes that are issued already.")]
    Issue(issue::Issue),
    /// Give health codes a later end; their holders keep their links and sheets
    #[command(after_help = "\
Example:
  cairn code renew --key authority.key --region suzhou --from codes.csv --valid-days 30 \\
    --not-renewed later.csv

A code that would be yellow or red in the added time is not renewed. The command renews the other codes,
reports it, and exits with 1. Renew such a code when that status has ended: expired codes can be renewed, too.
If the command is interrupted, run it again: it submits only what is missing. It needs edition 7 of the rules.")]
    Renew(renew::Renew),
    /// Change the status of many health codes with one order, all or none
    #[command(after_help = "\
Example:
  cairn code order --key authority.key --approver-key health.key --region suzhou \\
    --reason exposure --basis \"Order 12/2022, section 3\" --status yellow \\
    --from codes.csv --limit 500 --lapses-days 7 --on-lapse green --contact \"tel. 12345\" \\
    --operator \"desk 7\" --rule-version 2022-3 --receipt order.json

The order leaves out codes that would become milder now, or whose restriction would only end earlier. It
changes the other codes, lists those left out beside --from (codes.left-out.csv), and exits with 1. With
--issued codes.csv, --from can be a list of names and identity numbers; the exit code is 1 if a person is
not found.

Use --dry-run instead of --receipt to see what would be left out or rejected. If the command is interrupted,
run it again with the same --receipt file: it continues the same order. If the approver's key is on another
machine, use --draft instead of --approver-key.")]
    Order(Box<order::Order>),
    /// Show a health code's status with proof, or prove that the code was never issued
    #[command(after_help = "\
Example:
  cairn code status 9f…07 --genesis genesis.bin --out status.proof")]
    Status(status::Status),
    /// Show what an authority may order in a region, and the region's rules
    #[command(after_help = "Example:\n  cairn code mandate 3f07…c2 suzhou --genesis genesis.bin")]
    Mandate(mandate::Mandate),
    /// Record that a station saw the holders of codes; the region's rules may release them
    #[command(after_help = "\
Examples:
  cairn code check-in --key station.key --region suzhou 9f…07 51…c0
  cairn code check-in --key station.key --region suzhou --from seen.csv \\
    --observed-at 2026-06-01T08:30:00+08:00

If the command is interrupted, run it again: within five minutes, it is the same check-in.")]
    CheckIn(check_in::CheckIn),
    /// Record an appeal against an order, for the holder of a health code
    #[command(after_help = "\
Examples:
  cairn code appeal --key notary.key --code \"$SCANNED_PASS\" --statement letter.pdf
  cairn code appeal --key notary.key --order 77…e0 --code 9f…07 --statement letter.pdf

If the command is interrupted, run it again: within five minutes, the same statement about the same code is
the same appeal.")]
    Appeal(appeal::Appeal),
    /// Decide an appeal, as an institution that the region's rules name
    #[command(after_help = "\
Examples:
  cairn code decide --key court.key --appeal 20…5b --reject --reasons reasons.pdf
  cairn code decide --key court.key --appeal 20…5b --grant --reasons reasons.pdf \\
    --correcting-order 4c…11")]
    Decide(appeal::Decide),
    /// Recognise the statuses of another ledger in a region, or end the recognition
    #[command(after_help = "\
Examples:
  cairn code recognise --key authority.key --approver-key health.key --region suzhou \\
    --ledger 5c0f…e1 --regions nanjing --statuses green --until 2027-06-01
  cairn code recognise --revoke --key authority.key --approver-key health.key --region suzhou \\
    --ledger 5c0f…e1

From edition 7 of the rules on, the mandate must have the statuses, and its longest duration limits a
recognition of yellow or red.")]
    Recognise(recognise::Recognise),
    /// Record that a region does not recognise an order of another region or ledger, or end that
    #[command(after_help = "\
Examples:
  cairn code reject-order --key authority.key --approver-key health.key --region suzhou \\
    --order 77…e0 --reason \"no ground in public health\"
  cairn code reject-order --end --key authority.key --approver-key health.key --region suzhou \\
    --order 77…e0 --reason \"the evidence has arrived\"

From edition 7 of the rules on, a rejection needs green in the mandate, and can be ended. Gates learn of
the end with their next trust file.")]
    RejectOrder(recognise::RejectOrder),
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::Issue(args) => issue::run(global, args).await,
        Command::Renew(args) => renew::run(global, args).await,
        Command::Order(args) => order::run(global, *args).await,
        Command::Status(args) => status::run(global, args).await,
        Command::Mandate(args) => mandate::mandate(global, args).await,
        Command::CheckIn(args) => check_in::run(global, args).await,
        Command::Appeal(args) => appeal::appeal(global, args).await,
        Command::Decide(args) => appeal::decide(global, args).await,
        Command::Recognise(args) => recognise::recognise(global, args).await,
        Command::RejectOrder(args) => recognise::reject_order(global, args).await,
    }
}
