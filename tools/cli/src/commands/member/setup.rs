//! `cairn member init` and `cairn member rekey`: a member's keys, card and settings.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use cairn_client::session;
use cairn_office::card::Card;
use cairn_office::key_file::Purpose;
use cairn_office::members::setup::{self, CARD, Joining, NODE, NewMember};
use clap::{Args, ValueEnum};
use serde::Serialize;

use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, line};

pub const INIT_EXAMPLE: &str = "\
Examples:
  cairn member init --institution \"Notary office\" --role notary --address notary.example:7601 --out notary
For a ledger that runs already:
  cairn member init --institution Court --role government --address court.example:7601 --out court \\
      --join --node notary.example:7401 --genesis genesis.bin

The folder has member.card for the other institutions, office.key and seed.key, which stay in the office, and
node/, which goes to the node.";

pub const REKEY_EXAMPLE: &str = "\
Example:
  cairn member rekey notary/member.card --out notary-new
  cairn member propose --rotate notary-new/member.card --key notary/office.key --out change.draft

Once the change is certified, move the files in node/keys to the node, and restart it. The node keeps its
node.toml and genesis.bin. Replace an office key by itself, with --replace office, and sign with the new
office.key from then on.";

/// `cairn member init`
#[derive(Debug, Args)]
pub struct Init {
    /// Name of the institution; public
    #[arg(long, value_name = "NAME")]
    institution: String,
    /// Role of the institution
    #[arg(long, value_parser = ["notary", "government", "institute"])]
    role: String,
    /// Address at which the other members reach its node; "" if the node can only dial out
    #[arg(long, value_name = "HOST:PORT")]
    address: String,
    /// Where the node listens for clients
    #[arg(long, value_name = "IP:PORT", default_value = "0.0.0.0:7401")]
    grpc: SocketAddr,
    /// The node's data folder, on its machine; a relative path starts at its settings
    #[arg(long, value_name = "DIR", default_value = "/var/lib/cairn")]
    data: PathBuf,
    /// Join a ledger that runs: take the genesis and the next member's number from --node
    #[arg(long)]
    join: bool,
    /// The new folder
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

/// `cairn member rekey`
#[derive(Debug, Args)]
pub struct Rekey {
    /// The member's card
    #[arg(value_name = "CARD")]
    card: PathBuf,
    /// The keys to replace
    #[arg(
        long,
        value_enum,
        value_delimiter = ',',
        default_value = "network,cosign"
    )]
    replace: Vec<Key>,
    /// The new folder
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Key {
    Network,
    Cosign,
    Seed,
    Office,
}

/// What was created.
#[derive(Debug, Serialize)]
struct SetupView {
    #[serde(flatten)]
    member: Card,
    card: String,
    node_folder: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    raft_id: Option<u64>,
}

/// The node's folder is also created if only keys of the office are new.
fn has_node_keys(out: &Path) -> bool {
    let keys = out.join(NODE).join("keys").read_dir();
    keys.is_ok_and(|mut keys| keys.next().is_some())
}

fn print(global: &Global, member: Card, out: &Path, raft_id: Option<u64>, next: &str) {
    let view = SetupView {
        member,
        card: out.join(CARD).display().to_string(),
        node_folder: out.join(NODE).display().to_string(),
        raft_id,
    };
    output::print(global, &view, |view| {
        let mut lines = vec![line(
            "card",
            format!("{}; it contains no secrets", view.card),
        )];
        if has_node_keys(out) {
            lines.push(line(
                "for the node",
                format!("{}; no other key belongs there", view.node_folder),
            ));
        }
        lines.push(line(
            "keys",
            "keep a copy of all of them offline: they are in no backup",
        ));
        lines.extend(view.raft_id.map(|id| {
            line(
                "raft_id",
                format!("{id}, if no other member is added first"),
            )
        }));
        lines.push(line("next", next.replace("CARD", &view.card)));
        lines
    });
}

pub async fn init(global: &Global, init: Init) -> Result<(), Failure> {
    let (joining, next) = match init.join {
        true => {
            let session = session::connect(&global.settings()?).await?;
            let next = "a member proposes the change: cairn member propose --card CARD";
            (Some(Joining::of(&session).await?), next)
        }
        false => (
            None,
            "one institution makes the genesis: cairn genesis new --card CARD --card …",
        ),
    };
    let member = NewMember {
        institution: init.institution,
        role: init.role,
        address: init.address,
        grpc: init.grpc,
        data: init.data,
    };
    let card = setup::init(member, joining.as_ref(), &init.out)?;
    print(
        global,
        card,
        &init.out,
        joining.map(|joining| joining.raft_id),
        next,
    );
    Ok(())
}

pub fn rekey(global: &Global, rekey: &Rekey) -> Result<(), Failure> {
    let purposes = rekey.replace.iter().map(|key| match key {
        Key::Network => Purpose::Network,
        Key::Cosign => Purpose::Cosign,
        Key::Seed => Purpose::Seed,
        Key::Office => Purpose::Author,
    });
    let card = setup::rekey(&rekey.card, &purposes.collect::<Vec<_>>(), &rekey.out)?;
    let next = if has_node_keys(&rekey.out) {
        "a member proposes the change: cairn member propose --rotate CARD\n\
             or, if the node's data are lost: cairn member propose --remove N --card CARD\n\
             or, for a restart from a backup: cairn member recover --card CARD --card …\n\
             the node keeps its node.toml and genesis.bin\n\
             if only its disk is lost, try cairn-node recover with the old keys first"
    } else {
        "a member proposes the change: cairn member propose --rotate CARD"
    };
    print(global, card, &rekey.out, None, next);
    Ok(())
}
