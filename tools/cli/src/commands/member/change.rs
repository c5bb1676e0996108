//! The commands that draft a change of members: one for each routine change, and `propose` for all others.

use std::path::PathBuf;

use cairn_admin::members::{self, Change, Edits, Prepare, selection};
use cairn_admin::{author_card, card};
use cairn_client::json::words::role_word;
use cairn_client::session::Session;
use cairn_files::shell::quoted_path;
use clap::{ArgGroup, Args};

use crate::commands::entry;
use crate::drafts::{Decision, Proposal};
use crate::exit::Failure;
use crate::global::Global;
use crate::output;

pub const ADD_EXAMPLE: &str = "\
The new institution first creates keys and a card with cairn member init --newcomer.

Adding a member takes two steps. This command only prepares the change, which lets the new node copy
the ledger. When the new node has caught up, any member's office runs cairn member activate.

Examples:
  cairn member add court/member.card --key office.key --genesis genesis.bin
  cairn member add court/member.card --replace 3 --key office.key --genesis genesis.bin";

pub const REMOVE_EXAMPLE: &str = "\
Examples:
  cairn member remove Court --key office.key --genesis genesis.bin
  cairn member remove 4 --threshold 3 --key office.key --genesis genesis.bin";

pub const MOVE_EXAMPLE: &str = "\
Example:
  cairn member move Court court-2.example:7601 --key office.key --genesis genesis.bin";

pub const ROTATE_EXAMPLE: &str = "\
The member first creates new keys and a card with cairn member rekey. If the node's keys change,
install the new keys with cairn-node install before the other offices sign. The node then switches
to the new keys automatically.

Example: rotate a node's keys.
  cairn member rekey member.card --out new
  cairn member rotate new/member.card --key office.key --genesis genesis.bin

Example: rotate an office key. The old key stays valid until the change is recorded.
  cairn member rekey member.card --replace office --out new-office
  cairn member rotate new-office/member.card --key office.key --genesis genesis.bin";

pub const PROPOSE_EXAMPLE: &str = r#"For a single change, use cairn member add, remove, move or rotate.

Examples:
  cairn member propose --threshold 4 --key office.key --out change.draft
  cairn member propose --card court.card --card city.card --remove 3 --key office.key --out change.draft
  cairn member propose --plan next.toml --key office.key --out change.draft
Send the draft to the other offices:
  cairn inbox send change.draft --key office.key

A plan (all parts are optional):
  remove = [4]                    # by raft_id

  [[add]]                         # like [[member]] in a genesis plan, without raft_id
  institution = "Institute"
  role = "institute"
  cosign_key = "…"
  peer_id = "12D3Koo…"
  seed_key = "…"
  seed_key_proof = "…"
  office_key = "…"
  address = "10.0.0.9:7601"

  [[rotate]]                      # a member's new keys or address
  raft_id = 2
  cosign_key = "…"                # any of cosign_key, peer_id, seed_key with seed_key_proof, address
  office_key = "…"                # transfers the member's vote to another author; the old key stays valid
  [policy]                        # threshold, min_roles, detect_only; omitted settings do not change
  threshold = 4"#;

/// The flag for the threshold after a change.
#[derive(Debug, Args)]
struct Threshold {
    /// Number of members that must cosign a certificate after the change. By default, the threshold stays the
    /// same if it can, and otherwise follows the number of members. Required if the change results in three
    /// members
    #[arg(long, value_name = "N")]
    threshold: Option<u32>,
}

/// `cairn member add`
#[derive(Debug, Args)]
pub struct Add {
    /// The new member's card, from cairn member init
    #[arg(value_name = "CARD")]
    card: PathBuf,
    /// The number or name of a member to remove in the same change
    #[arg(long, value_name = "MEMBER")]
    replace: Option<String>,
    #[command(flatten)]
    threshold: Threshold,
    #[command(flatten)]
    decision: Decision,
}

/// `cairn member remove`
#[derive(Debug, Args)]
pub struct Remove {
    /// The member's number or name, as printed by cairn member list
    #[arg(value_name = "MEMBER")]
    member: String,
    #[command(flatten)]
    threshold: Threshold,
    /// Remove a member although the other nodes have not yet copied its early certificates
    #[arg(long)]
    leave_certificates: bool,
    #[command(flatten)]
    decision: Decision,
}

/// `cairn member move`
#[derive(Debug, Args)]
pub struct Move {
    /// The member's number or name, as printed by cairn member list
    #[arg(value_name = "MEMBER")]
    member: String,
    /// The new address at which the other members can reach the member's node
    #[arg(value_name = "HOST:PORT")]
    address: String,
    #[command(flatten)]
    decision: Decision,
}

/// `cairn member rotate`
#[derive(Debug, Args)]
pub struct Rotate {
    /// The card with the member's new keys, from cairn member rekey
    #[arg(value_name = "CARD")]
    card: PathBuf,
    #[command(flatten)]
    decision: Decision,
}

/// `cairn member propose`
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("change").required(true).multiple(true).arg("threshold"))]
pub struct Propose {
    /// The membership change, as TOML
    #[arg(long, value_name = "FILE", group = "change")]
    plan: Option<PathBuf>,
    /// The card of an institution to add, from cairn member init. Can be repeated
    #[arg(long, value_name = "FILE", group = "change")]
    card: Vec<PathBuf>,
    /// The number of a member to remove. Can be repeated
    #[arg(long, value_name = "N", group = "change")]
    remove: Vec<u64>,
    /// A card with a member's new keys, from cairn member rekey. Can be repeated. A new office key requires a
    /// separate change
    #[arg(long, value_name = "FILE", group = "change")]
    rotate: Vec<PathBuf>,
    /// The number and new address of a member whose node has moved. Can be repeated
    #[arg(long = "move", value_name = "N=HOST:PORT", value_parser = parse_move, group = "change")]
    moves: Vec<(u64, String)>,
    #[command(flatten)]
    threshold: Threshold,
    /// Only prepare the change, which takes effect with cairn member activate. From edition 5 on, this is the
    /// default for a change that adds a member
    #[arg(long)]
    prepare: bool,
    /// Count new members towards the quorum immediately, even though their nodes are not running yet
    #[arg(long, conflicts_with = "prepare")]
    no_prepare: bool,
    /// Remove a member although the other nodes have not yet copied its early certificates
    #[arg(long)]
    leave_certificates: bool,
    #[command(flatten)]
    draft: Proposal,
}

fn parse_move(text: &str) -> Result<(u64, String), &'static str> {
    let parts = text.split_once('=');
    let parts =
        parts.and_then(|(number, address)| Some((number.parse().ok()?, address.to_owned())));
    parts.ok_or("write the member's number and its address, such as 2=10.0.0.9:7601")
}

/// What any of these commands asks for.
#[derive(Debug, Default)]
struct Request {
    change: Change,
    edits: Edits,
    prepare: Prepare,
    leave_certificates: bool,
}

pub async fn add(global: &Global, session: &Session, args: Add) -> Result<(), Failure> {
    let mut request = Request::default();
    request.change.cards.push(args.card);
    // A newcomer copies the certificates while the change is prepared.
    request.leave_certificates = true;
    request.edits.threshold = args.threshold.threshold;
    if let Some(member) = &args.replace {
        request.edits.remove.push(number(session, member).await?);
    }
    draft(global, session, &request, &args.decision).await
}

pub async fn remove(global: &Global, session: &Session, args: Remove) -> Result<(), Failure> {
    let mut request = Request {
        leave_certificates: args.leave_certificates,
        ..Request::default()
    };
    request.edits.remove = vec![number(session, &args.member).await?];
    request.edits.threshold = args.threshold.threshold;
    draft(global, session, &request, &args.decision).await
}

pub async fn move_node(global: &Global, session: &Session, args: Move) -> Result<(), Failure> {
    let mut request = Request::default();
    request.edits.addresses = vec![(number(session, &args.member).await?, args.address)];
    draft(global, session, &request, &args.decision).await
}

pub async fn rotate(global: &Global, session: &Session, args: Rotate) -> Result<(), Failure> {
    let mut request = Request::default();
    request.edits.rotate.push(args.card);
    draft(global, session, &request, &args.decision).await
}

pub async fn propose(global: &Global, session: &Session, args: Propose) -> Result<(), Failure> {
    let request = Request {
        leave_certificates: args.leave_certificates,
        change: Change {
            plan: args.plan,
            cards: args.card,
        },
        edits: Edits {
            remove: args.remove,
            rotate: args.rotate,
            addresses: args.moves,
            threshold: args.threshold.threshold,
        },
        prepare: match (args.prepare, args.no_prepare) {
            (true, _) => Prepare::Always,
            (_, true) => Prepare::Never,
            _ => Prepare::ForNewMembers,
        },
    };
    draft(global, session, &request, &args.draft.into()).await
}

async fn number(session: &Session, member: &str) -> Result<u64, Failure> {
    selection::number(&members::in_force(session).await?, member)
}

async fn draft(
    global: &Global,
    session: &Session,
    request: &Request,
    decision: &Decision,
) -> Result<(), Failure> {
    let Request {
        change,
        edits,
        prepare,
        leave_certificates,
    } = request;
    let (kind, body) = members::proposal(session, change, edits, *prepare).await?;
    if !leave_certificates {
        members::expect_compared(session, kind, &body).await?;
    }
    let unregistered = unregistered_authors(session, &change.cards).await?;
    entry::decide(global, session, kind, body, decision).await?;
    unregistered.iter().for_each(output::note);
    Ok(())
}

/// Says how to register the authors of these cards, because a change of members has only their offices.
async fn unregistered_authors(
    session: &Session,
    cards: &[PathBuf],
) -> Result<Vec<String>, Failure> {
    let mut notes = Vec::new();
    for path in cards {
        for author in author_card::unknown(session, card::read(path)?.authors).await? {
            let role = role_word(author.role());
            notes.push(format!(
                "note: the change does not register the card's {role}. To register it, run: cairn author add {} \
                 --role {role} --key office.key",
                quoted_path(path)
            ));
        }
    }
    Ok(notes)
}
