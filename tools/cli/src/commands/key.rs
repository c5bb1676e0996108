//! `cairn key`: creates key files, shows their public parts, and writes an institution's card. Secrets
//! are never printed.

use std::path::{Path, PathBuf};

use cairn_admin::author_card;
use cairn_admin::card::{self, KeyFiles};
use cairn_client::ids::parse_hash;
use cairn_client::json::words::role_word;
use cairn_client::key_file::public_part::PublicPart;
use cairn_client::key_file::token::{self, Found};
use cairn_client::key_file::{self, KeyFile, Purpose, Secret, TokenKey};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use clap::Subcommand;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use serde::Serialize;
use serde_json::json;

use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, line};
use crate::passphrase;

/// `cairn key …`
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Generate a key, and write it to a new file that only you can read
    #[command(
        after_help = "Examples:\n  cairn key new --purpose author --out notary.key\n  \
                      cairn key new --purpose seed --out seed.key -o json\n  \
                      cairn key new --purpose author --out notary.key --with-passphrase"
    )]
    New {
        /// Purpose of the key. Use a separate key for each purpose
        #[arg(long, value_parser = purposes())]
        purpose: Purpose,
        /// The key file to create. An existing file is never overwritten
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
        /// Prompt for a passphrase, which is then required to use the key. A node's keys cannot have a
        /// passphrase
        #[arg(long)]
        with_passphrase: bool,
    },
    /// Write your institution's card, which contains the name, role, address and public keys
    #[command(after_help = "\
A card contains no secrets. Send the card to the institution that creates the genesis. That
institution passes each card to cairn genesis new --card FILE.

Example:
  cairn key card --institution \"Notary office\" --role notary --address notary.example:7601 \\
      --network network.key --cosign cosign.key --seed seed.key --office office.key --out notary.card")]
    Card {
        /// Name of the institution, which is public
        #[arg(long, value_name = "NAME")]
        institution: String,
        /// Role of the institution
        #[arg(long, value_parser = ["notary", "government", "institute"])]
        role: String,
        /// Address at which the other members can reach the institution's node
        #[arg(long, value_name = "HOST:PORT")]
        address: String,
        /// The node's network key
        #[arg(long, value_name = "FILE")]
        network: PathBuf,
        /// The node's cosigning key
        #[arg(long, value_name = "FILE")]
        cosign: PathBuf,
        /// The seed key, which the institution uses to contribute randomness to lotteries
        #[arg(long, value_name = "FILE")]
        seed: PathBuf,
        /// The office key (governance key), which is an author key that signs membership changes. Do not
        /// store this key on a node
        #[arg(long, value_name = "FILE")]
        office: PathBuf,
        /// The card file to create. An existing file is never overwritten
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Write a key file that refers to an Ed25519 key in a USB token, so that the token can sign entries
    #[command(after_help = "\
The private key stays in the token. A command that uses the key file prompts for the PIN, unless the
token has a keypad.

In a script, put the PIN on the first line of a file, and pass the file with --passphrase-file. If
the first line holds the passphrase of other keys, add a line such as notary.key=PIN instead.

Example:
  cairn key token --module /usr/lib/softhsm/libsofthsm2.so --out notary.key")]
    Token {
        /// The PKCS#11 module from the token's manufacturer
        #[arg(long, value_name = "FILE")]
        module: PathBuf,
        /// The public key to use, if the connected tokens hold several Ed25519 keys
        #[arg(long, value_name = "KEY", value_parser = parse_hash)]
        public_key: Option<Hash>,
        /// The key file to create. An existing file is never overwritten
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Show the public part of a key file, or the fingerprint of a card
    #[command(after_help = "Examples:\n  cairn key show notary.key\n  cairn key show member.card")]
    Show {
        /// The key file or card
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
}

/// Parses a purpose; the help lists each one with its explanation.
fn purposes() -> impl TypedValueParser<Value = Purpose> {
    let values = Purpose::ALL.map(|purpose| {
        PossibleValue::new(purpose.name()).help(match purpose {
            Purpose::Network => "Identifies a node to the other nodes",
            Purpose::Cosign => "Cosigns checkpoints",
            Purpose::Seed => "Signs an institution's contribution to a lottery's seed",
            Purpose::Author => "Signs entries",
            Purpose::Tag => "Converts identities to tags, which reveal duplicate applicants",
        })
    });
    PossibleValuesParser::new(values).try_map(|name| name.parse())
}

/// The public part of a key, as it is printed.
#[derive(Debug, Serialize)]
struct PublicPartView {
    purpose: String,
    file: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    public_key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    peer_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    proof_of_possession: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    commitment: Option<String>,
}

/// Runs a command.
pub async fn run(global: &Global, command: Command) -> Result<(), Failure> {
    let part = match command {
        Command::Card {
            institution,
            role,
            address,
            network,
            cosign,
            seed,
            office,
            out,
        } => {
            let keys = KeyFiles {
                network,
                cosign,
                seed,
                office,
            };
            let card = card::create(institution, role, address, &keys, &out)?;
            output::print(global, &card, |card| {
                vec![
                    line("card", out.display()),
                    line("of", &card.institution),
                    line(
                        "send it to",
                        "the institution that creates the genesis; the card contains no secrets",
                    ),
                ]
            });
            return Ok(());
        }
        Command::New {
            purpose,
            out,
            with_passphrase,
        } => {
            let is_demanded = with_passphrase || global.is_typed("passphrase-file");
            if is_demanded && !key_file::can_have_passphrase(purpose) {
                let message = "nobody can type a passphrase when a node starts: create a \
                               node's keys without a passphrase";
                return Err(Failure::usage(message));
            }
            let secret = match passphrase::for_new_keys(global)? {
                None if with_passphrase => {
                    key_file::create_locked(purpose, &out, &passphrase::ask_for_new()?)?
                }
                from_file => key_file::create_protected(purpose, &out, from_file.as_deref())?,
            };
            view(purpose, secret, &out)?
        }
        Command::Token {
            module,
            public_key,
            out,
        } => {
            let found = in_token(&module, public_key.as_ref())?;
            key_file::create_token(&out, &found.key)?;
            of_token(&found.key, &out)
        }
        Command::Show { file } if let Ok((member, authors)) = card::read_any(&file) => {
            show_card(global, member.as_ref(), &authors);
            return Ok(());
        }
        Command::Show { file } => match key_file::open(&file)? {
            KeyFile::Token(key) => of_token(&key, &file),
            KeyFile::Open(..) | KeyFile::Locked(_) => {
                let (purpose, secret) = key_file::read(&file)?;
                view(purpose, secret, &file)?
            }
        },
    };
    output::print(global, &part, table);
    Ok(())
}

/// Prints the digits of a member's card, and those of each author key on a card.
fn show_card(global: &Global, member: Option<&v1::Member>, authors: &[v1::Author]) {
    let mut view = json!({});
    let mut lines = Vec::new();
    if let Some(member) = member {
        let digits = card::digits(member);
        let office_digits = author_card::digits(&member.office_key);
        view = json!({"institution": member.institution, "card_spoken": digits, "key_spoken": office_digits});
        lines.push(line("card of", &member.institution));
        lines.push(line("card fingerprint", digits));
        lines.push(line("office key fingerprint", office_digits));
    }
    let mut listed = Vec::new();
    for author in authors {
        let role = role_word(author.role());
        let digits = author_card::digits(&author.public_key);
        listed.push(json!({"name": author.name, "role": role, "key_spoken": digits}));
        lines.push(line("author", format!("{} ({role})", author.name)));
        lines.push(line("key fingerprint", digits));
    }
    view["authors"] = listed.into();
    output::print(global, &view, |_| lines);
}

/// The only Ed25519 key in the module's tokens, or the one with this public key.
fn in_token(module: &Path, public: Option<&Hash>) -> Result<Found, Failure> {
    let mut found = token::keys(module)?;
    if let Some(public) = public {
        found.retain(|found| found.key.public == public.0);
    }
    if found.len() > 1 {
        let all = found.iter().map(|found| {
            let public = hex::encode(found.key.public);
            format!("\n  {public}  {} in the token {}", found.label, found.token)
        });
        let message = "there are several keys; select one with --public-key:";
        return Err(Failure::usage(format!(
            "{message}{}",
            all.collect::<String>()
        )));
    }
    found.pop().ok_or_else(|| {
        Failure::not_found(
            "no token with this Ed25519 key is plugged in; plug the token in, or generate a key \
             with the manufacturer's software",
        )
    })
}

fn of_token(key: &TokenKey, file: &Path) -> PublicPartView {
    PublicPartView {
        purpose: Purpose::Author.to_string(),
        file: file.display().to_string(),
        public_key: Some(hex::encode(key.public)),
        peer_id: None,
        proof_of_possession: None,
        commitment: None,
    }
}

fn view(purpose: Purpose, secret: Secret, file: &Path) -> Result<PublicPartView, Failure> {
    let part = PublicPart::of(purpose, secret, file)?;
    Ok(PublicPartView {
        purpose: purpose.to_string(),
        file: file.display().to_string(),
        public_key: part.public_key,
        peer_id: part.peer_id,
        proof_of_possession: part.proof_of_possession,
        commitment: part.commitment,
    })
}

fn table(part: &PublicPartView) -> Vec<(String, String)> {
    let mut lines = vec![line("purpose", &part.purpose), line("file", &part.file)];
    let optional = [
        ("public key", &part.public_key),
        ("peer id", &part.peer_id),
        ("proof of possession", &part.proof_of_possession),
        ("commitment", &part.commitment),
    ];
    let known = optional.into_iter();
    lines.extend(known.filter_map(|(name, value)| Some(line(name, value.as_ref()?))));
    lines
}
