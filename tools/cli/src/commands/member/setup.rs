//! `cairn member init` and `cairn member rekey`: a member's keys, card and settings.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use cairn_admin::author_card;
use cairn_admin::card::{self, Card};
use cairn_admin::members::setup::{self, AuthorKeys, CARD, NODE, NewMember};
use cairn_client::key_file::Purpose;
use cairn_client::session;
use cairn_files::shell::quoted_path;
use cairn_proto::v1::Role;
use clap::{Args, ValueEnum};
use serde::Serialize;

use crate::author::roles;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, fingerprint, line};
use crate::passphrase;

pub const INIT_EXAMPLE: &str = "\
Examples:
  cairn member init --institution \"Housing office\" --role government --address housing.example:7601 \\
      --author organiser,registrar --out housing
To join a ledger that is already running:
  cairn member init --institution Court --role government --address court.example:7601 --out court \\
      --newcomer --genesis genesis.bin

Send member.card from the new directory to the other institutions, and pass the subdirectory node/
to cairn-node install. Keep all other keys in the office. These are office.key, seed.key and the
authors' keys, such as registrar.key and registrar-tag.key.";

pub const REKEY_EXAMPLE: &str = "\
This command changes nothing on the ledger. Pass the new card to cairn member rotate. If you replace
a node's keys, also install the new keys with cairn-node install. An office key must be replaced in
a separate change.

Examples:
  cairn member rekey member.card --out new
  cairn member rekey member.card --replace office --out new-office";

/// `cairn member init`
#[derive(Debug, Args)]
pub struct Init {
    /// Name of the institution, which is public
    #[arg(long, value_name = "NAME")]
    institution: String,
    /// Role of the institution
    #[arg(long, value_parser = ["notary", "government", "institute"])]
    role: String,
    /// Address at which the other members can reach the institution's node. Pass "" if the node can only make
    /// outbound connections
    #[arg(long, value_name = "HOST:PORT")]
    address: String,
    /// Address on which the node listens for clients. With the default, the node also serves metrics at
    /// 127.0.0.1:7701
    #[arg(long, value_name = "IP:PORT", default_value_t = setup::DEFAULT_GRPC)]
    grpc: SocketAddr,
    /// The data directory on the node's machine. A relative path is relative to the node's settings file
    #[arg(long, value_name = "DIR", default_value = "/var/lib/cairn")]
    data: PathBuf,
    /// Comma-separated roles of additional authors of the institution. The command creates a key for each
    /// author, and lists the author on the card
    #[arg(long, value_name = "ROLES", value_delimiter = ',', value_parser = roles())]
    author: Vec<Role>,
    /// Join the existing ledger that --genesis or --chain-id specifies. The node starts after the members
    /// have signed the membership change
    #[arg(long)]
    newcomer: bool,
    /// The directory to create
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

/// `cairn member rekey`
#[derive(Debug, Args)]
pub struct Rekey {
    /// The member's current card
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
    /// The directory to create
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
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
    #[serde(flatten)]
    more: More,
}

/// What only some of these commands print.
#[derive(Debug, Default, Serialize)]
struct More {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    authors: Vec<AuthorKeys>,
    /// Digits to compare the card by telephone.
    #[serde(skip_serializing_if = "Option::is_none")]
    card_spoken: Option<String>,
    /// Those of a new office key.
    #[serde(skip_serializing_if = "Option::is_none")]
    key_spoken: Option<String>,
    /// Those of the chain id.
    #[serde(skip_serializing_if = "Option::is_none")]
    ledger_spoken: Option<String>,
}

/// The node's folder is also created if only keys of the office are new.
fn has_node_keys(out: &Path) -> bool {
    let keys = out.join(NODE).join("keys").read_dir();
    keys.is_ok_and(|mut keys| keys.next().is_some())
}

fn card_digits(out: &Path) -> Result<Option<String>, Failure> {
    Ok(Some(card::digits(&card::read(&out.join(CARD))?.member)))
}

fn print(global: &Global, member: Card, out: &Path, more: More, next: &str) {
    let view = SetupView {
        member,
        card: out.join(CARD).display().to_string(),
        node_folder: out.join(NODE).display().to_string(),
        more,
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
        let more = &view.more;
        for author in &more.authors {
            let mut keys = author.key.display().to_string();
            if let Some((file, commitment)) =
                author.tag_key.iter().zip(&author.tag_key_commitment).next()
            {
                keys += &format!(", and {} with the commitment\n{commitment}", file.display());
            }
            lines.push(line(&author.role, keys));
        }
        lines.push(line(
            "keys",
            "keep an offline copy of all keys: backups do not include them",
        ));
        lines.extend(
            more.card_spoken
                .iter()
                .map(|it| line("card fingerprint", it)),
        );
        lines.extend(
            more.key_spoken
                .iter()
                .map(|digits| line("key fingerprint", digits)),
        );
        lines.extend(
            more.ledger_spoken
                .iter()
                .map(|it| line("ledger fingerprint", it)),
        );
        lines.push(line(
            "next",
            next.replace("CARD", &quoted_path(&out.join(CARD))),
        ));
        lines
    });
}

pub async fn init(global: &Global, init: Init) -> Result<(), Failure> {
    if !init.newcomer && (global.is_typed("chain-id") || global.is_typed("genesis")) {
        return Err(Failure::usage(
            "a founder has no ledger yet; to join the ledger that you have specified, add --newcomer",
        ));
    }
    let mut more = More::default();
    let (ledger, next) = if init.newcomer {
        let chain = match (&global.genesis, &global.chain_id) {
            // A newcomer may not reach any node yet.
            (Some(genesis), None) => session::read_genesis(genesis)?.into(),
            _ => session::connect(&global.settings()?).await?.chain.clone(),
        };
        more.ledger_spoken = Some(fingerprint(&chain.id));
        let next = "a member's office runs: cairn member add CARD --key office.key\n\
                    before an office signs, it compares both fingerprints with you over another \
                    channel";
        (Some(chain), next)
    } else {
        let next = "one institution creates the genesis: cairn genesis new --card CARD --card …\n\
                    to join an existing ledger instead, repeat this command with --newcomer";
        (None, next)
    };
    let member = NewMember {
        institution: init.institution,
        role: init.role,
        address: init.address,
        grpc: init.grpc,
        data: init.data,
    };
    let passphrases = passphrase::for_new_keys(global)?;
    let (card, authors) = setup::init(
        member,
        &init.author,
        ledger.as_deref(),
        &init.out,
        passphrases.as_deref(),
    )?;
    more.authors = authors;
    if init.newcomer {
        more.card_spoken = card_digits(&init.out)?;
    }
    print(global, card, &init.out, more, next);
    let founders = ledger.as_ref().map(|ledger| &ledger.members.members);
    if founders.is_some_and(|founders| founders.iter().all(|member| member.address.is_empty())) {
        output::note(format_args!(
            "note: the genesis has no member's address, so the node cannot find the ledger yet. Copy the list \"peers\" \
             from a member's node.toml to {}",
            init.out.join(NODE).join("node.toml").display()
        ));
    }
    Ok(())
}

pub fn rekey(global: &Global, rekey: &Rekey) -> Result<(), Failure> {
    let purposes = rekey.replace.iter().map(|key| match key {
        Key::Network => Purpose::Network,
        Key::Cosign => Purpose::Cosign,
        Key::Seed => Purpose::Seed,
        Key::Office => Purpose::Author,
    });
    let purposes = Vec::from_iter(purposes);
    let passphrases = passphrase::for_new_keys(global)?;
    let card = setup::rekey(&rekey.card, &purposes, &rekey.out, passphrases.as_deref())?;
    let mut more = More::default();
    let next = if has_node_keys(&rekey.out) {
        more.card_spoken = card_digits(&rekey.out)?;
        "a member's office runs: cairn member rotate CARD --key office.key\n\
         or, if the node's data are lost: cairn member add CARD --replace N --key office.key\n\
         or, after the loss of the quorum: cairn member disaster-recovery --card CARD --card …\n\
         after a lost disk, cairn-node doctor reports whether the old keys can be kept"
    } else {
        "a member's office runs: cairn member rotate CARD --key office.key"
    };
    if rekey.replace.contains(&Key::Office) {
        let office_key = card::read(&rekey.out.join(CARD))?.member.office_key;
        more.key_spoken = Some(author_card::digits(&office_key));
    }
    print(global, card, &rekey.out, more, next);
    Ok(())
}
