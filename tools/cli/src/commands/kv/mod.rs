//! `cairn kv`: commands for a register, which is one author's key-value store.
//!
//! `put` writes values, `delete` deletes names, and `writing` has what those two share. `read` reads and verifies values, `list` lists the current values, and
//! `watch` follows changes.

mod delete;
mod link;
mod list;
mod outcomes;
mod put;
mod read;
mod watch;
pub mod whose;
mod writing;

use clap::Subcommand;

use crate::exit::Failure;
use crate::global::Global;

/// `cairn kv …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Write a value, or a list of values, to your own register
    #[command(after_help = "\
A register is a key-value store whose keys are called names. A name can have up to 200 bytes, and a
value up to 65,536 bytes. Keep personal data out of names, because anyone can test a guess against
the public hash of a name.

If the latest version already has the value, the command records nothing. For a compare-and-swap,
pass --if-version. The command then fails with VERSION_CONFLICT unless it writes the next version
itself, even if another writer has put the same value.

After a timeout, the outcome is unknown, and the exit code is 13. To repeat the command safely, pass
the same --idempotency-key each time.

With --from, each row of the list is one write. A row replaces an existing value only if you pass
--previous or --overwrite, or if the list has a column if_version or listed_version. In a terminal,
the command shows the first rows and asks for confirmation. With --atomic, the command writes
nothing if any row has a conflict.

If you are registered with an approver, the command sends a draft to the approver's inbox instead of
writing. The values are recorded when the approver signs the draft.

Examples:
  cairn kv put licence/17 valid --public --key office.key
  cairn kv put licence/17 suspended --if-version 1 --public --key office.key
  cairn kv put licence/18 valid --delete licence/17 --require holder/9=3 --public --key office.key
  cairn kv put batch/2041 --file result.json --restricted --key laboratory.key
  cairn kv put --from licences.csv --public --key office.key --dry-run
  cairn kv put --from transfer.csv --atomic --public --key office.key
  cairn kv put --from february.xlsx --previous january.xlsx --name-column \"Licence no.\" \\
    --value-column Status --value-column Expires --public --key office.key")]
    Put(Box<put::Args>),
    /// Delete a name in your own register
    #[command(after_help = "\
A deletion is a signed version of the name, and erases nothing: the earlier values stay in the
history. Everybody can see that a name was deleted, and when. The name and the reason are restricted
if the deleted value was.

If the name is deleted already, the command records nothing. If the name was never written, the
command fails with NAME_ABSENT. Timeouts and approvers work as for cairn kv put.

Examples:
  cairn kv delete licence/17 --reason \"surrendered by the holder\" --key office.key
  cairn kv delete licence/17 --if-version 2 --key office.key")]
    Delete(delete::Args),
    /// Read the latest or a past value of a name with a proof, or prove that the name has no value (exit code 3)
    #[command(after_help = "\
An author can read its own restricted values with --read-own. Auditors can read restricted values on
a node's auditor listener. Everyone else gets a proof that the value is withheld or erased.

Examples:
  cairn kv get licence/17 --author \"Licensing Office\" --out latest.proof
  cairn kv get licence/17 --author \"Licensing Office\" --at 2026-06-01T14:30+08:00 --out june.proof
  cairn kv get batch/2041 --read-own --key laboratory.key --value-out result.json")]
    Get(read::Get),
    /// Show all versions of a name, with a proof that no version is missing
    #[command(
        after_help = "Example:\n  cairn kv history licence/17 --author \"Licensing Office\" --out history.proof"
    )]
    History(read::Name),
    /// List the names in a register, with the current value and version of each
    #[command(after_help = "\
You can edit the CSV file and pass it to cairn kv put --from. That command writes only the rows that
you edited or added, and only if nobody has changed those names since the listing. When you edit the
file, keep the column listed_version and the apostrophes that mark a cell as text.

Examples:
  cairn kv list --author \"Licensing Office\" --prefix licence/
  cairn kv list --author \"Licensing Office\" --out licences.csv --page https://notary.example:7401
  cairn kv list --read-own --key laboratory.key --restricted-out results.csv")]
    List(list::Args),
    /// Watch a register, and print each change after verifying it
    #[command(after_help = "\
With -o json, the command prints one line per change, and a transaction counts as one change. Each
line has a cursor. Store the cursor together with the change, and pass it to --cursor to resume.

The event \"current\" means that all changes up to the time of the event have been printed. The
command fails if no node has a recent certificate.

Examples:
  cairn kv watch --author \"Licensing Office\" --prefix licence/
  cairn kv watch --author \"Licensing Office\" --cursor \"$cursor\" --once -o json")]
    Watch(watch::Args),
    /// Create a link or QR code that shows the current value of a name in the web UI
    #[command(after_help = "\
The link identifies the ledger and the author's id, so the link keeps working after the author's key
is rotated. To create links for all names, use cairn kv list --page.

Example:
  cairn kv link licence/17 --author \"Licensing Office\" --page https://notary.example:7401 --png licence-17.png")]
    Link(link::Args),
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    match command {
        Command::Put(args) => args.run(global).await,
        Command::Delete(args) => args.run(global).await,
        Command::Get(get) => get.run(global).await,
        Command::History(name) => name.history(global).await,
        Command::List(args) => args.run(global).await,
        Command::Watch(args) => args.run(global).await,
        Command::Link(args) => args.run(global).await,
    }
}
