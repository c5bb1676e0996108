//! The Rust client library of Cairn. It queries nodes, verifies the responses, and signs and submits entries.
//!
//! # Connect
//!
//! A [`Session`](session::Session) belongs to one ledger, whose chain id the caller pins. Every result of a session
//! is proven against a certified checkpoint, unless the method's documentation states otherwise. `testnet/up --nodes
//! 1` starts a local test ledger, and prints the two environment variables that this example reads.
//!
//! ```no_run
//! use cairn_client::{ids::parse_hash, session, settings::Settings};
//!
//! # async fn connect() -> Result<session::Session, Box<dyn std::error::Error>> {
//! let chain_id = parse_hash(&std::env::var("CAIRN_CHAIN_ID")?)?;
//! let nodes = std::env::var("CAIRN_NODE")?;
//! let session = session::connect(&Settings::new(chain_id, nodes.split(','))).await?;
//! # Ok(session) }
//! ```
//!
//! # Put a value, and prove it
//!
//! Each author has a register, which is a key-value store. Writing needs the signing key of a registered author.
//! [`key_file::author`] reads such a key from a file.
//!
//! ```no_run
//! use cairn_client::ledger::{entry::Signer, hash::Hash, verify};
//! use cairn_client::{kv, session::Session};
//!
//! async fn issue(session: &Session, key: &dyn Signer) -> Result<(), Box<dyn std::error::Error>> {
//!     let put = kv::Put {
//!         name: "licence/17".to_owned(),
//!         value: "valid".into(),
//!         is_public: true,
//!         // The name must be new.
//!         if_version: Some(0),
//!     };
//!     let written = kv::put(session, &put, key).await?;
//!     println!("certified as version {}", written.version);
//!
//!     // Reading needs no secret, only the author's id or public key.
//!     let proven = kv::get(session, &Hash(key.public_key()), "licence/17").await?;
//!     match proven.name.latest() {
//!         Some(latest) => println!("version {}: {:?}", latest.state.version, latest.content),
//!         None => println!("proven to have no value"),
//!     }
//!     std::fs::write("licence.proof", verify::write_file(&proven.file))?;
//!     Ok(())
//! }
//! ```
//!
//! # Verify a proof file
//!
//! Verification works offline. A proof file shows the state at the time of the file's certificate.
//!
//! ```
//! use cairn_client::{ids::parse_hash, proofs};
//!
//! # let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../ledger/vectors/receipt.proof");
//! let chain_id = parse_hash("0545b639a260949ad7ee575e76c138124efd4a451b2b1e9fafa161b665fb181d")?;
//! let file = std::fs::read(path)?;
//! let facts = proofs::verify_file(&chain_id, &file)?;
//! assert_eq!(facts["leaf_index"], 0);
//!
//! let other_ledger = parse_hash(&"00".repeat(32))?;
//! assert!(proofs::verify_file(&other_ledger, &file).is_err());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Handle an error
//!
//! A [`Failure`](failure::Failure) has a human-readable message, and a stable, machine-readable
//! [key](failure::Failure::cause_key). After a timeout, the value may have been recorded. An idempotency key makes the
//! call safe to repeat.
//!
//! ```no_run
//! use cairn_client::{failure::Failure, kv, ledger::entry::Signer, session::Session};
//!
//! async fn revoke(session: &Session, key: &dyn Signer) -> Result<(), Failure> {
//!     let put = kv::Put {
//!         name: "licence/17".to_owned(),
//!         value: "revoked".into(),
//!         is_public: true,
//!         if_version: Some(1),
//!     };
//!     let mut options = kv::PutOptions::default();
//!     options.idempotency_key = Some("decision 2041");
//!     match kv::put_with(session, &put, key, options).await {
//!         Ok(_) => println!("revoked"),
//!         Err(error) if error.cause_key() == "VERSION_CONFLICT" => println!("version 1 was replaced: {error}"),
//!         Err(error) if error.is_outcome_unknown() => println!("unknown, so repeat this call: {error}"),
//!         Err(error) => return Err(error),
//!     }
//!     Ok(())
//! }
//! ```
//!
//! # Other tasks
//!
//! | to | use |
//! |---|---|
//! | record the hash of a document | [`evidence`] |
//! | record another single entry | [`single`], or [`keyed`] with an idempotency key |
//! | record many entries in a fixed order | [`submit::in_order`] |
//! | collect the signatures of several parties | [`drafts`] and [`inbox`] |
//! | get the proof of an entry, or of an applicant's result | [`proofs`] |
//! | follow the ledger's blocks | [`streams`] |
//!
//! The steps of lotteries and health codes are in the crate `cairn-office`.

// The modules, by layer:
//
// | layer | module | content |
// |---|---|---|
// | writing | `single` | one entry, which is not recorded twice if the application is run again |
// | | `keyed` | one entry with an idempotency key, which is never recorded twice |
// | | `kv/` | registers (key-value stores): writing, proving and listing values |
// | | `evidence` | hashes of documents: recording and finding them |
// | | `erasure` | what an erasure would delete although it is in use |
// | | `drafts`, `form/` | entries that several parties sign; bodies as TOML |
// | | `inbox` | drafts and other messages that travel through the nodes |
// | | `sign` | preparing and signing an entry |
// | | `key_file/` | key files and USB tokens, as signers |
// | | `submit/` | dry runs; sending one entry or many; proving the outcome |
// | | `clock` | this machine's clock against the ledger's |
// | | `wait` | waiting for a time, or for a certificate |
// | reading | `proofs` | proofs as files |
// | | `entries`, `authors`, `author_search` | recorded entries; authors by key, id or name |
// | | `author_entries` | the proof that a list has all entries of an author |
// | | `index`, `inclusion` | searches in the members' indexes; proofs of many entries |
// | | `history` | whether checkpoints are of one history |
// | | `member_changes` | the differences between two sets of members |
// | | `trust` | the proofs for a gate's next trust file |
// | | `streams` | blocks and checkpoints in order, across nodes |
// | session | `session/` | the pinned ledger, and the verification of responses |
// | | `nodes/` | connections, the choice of a node, retries and failover |
// | | `settings` | what a session needs to know |
// | | `outbox` | storing each entry before it is sent |
// | | `close` | ending a session, a watch or a stream from another task |
// | | `failed_nodes` | the nodes whose responses were false |
// | | `age` | whether a response is recent enough |
// | base | `failure`, `cause` | errors, and causes to which an application adds its own advice |
// | | `bad_lines` | all bad lines of a list that was refused |
// | | `remedy` | steps that may help, which each front end words |
// | | `cause_key` | the stable names of causes |
// | | `file`, `irreplaceable` | replacing files without damage; files that no result may replace |
// | | `result_kind` | the files that a result may replace |
// | | `health_code` | the health code in a pass, a link or hex digits |
// | | `private_file` | writing files that only their owner can read |
// | | `ids`, `text` | what people type and read |
// | | `language`, `terms/` | a text in Chinese and in English; the names of stages, roles and reasons |
// | | `progress`, `system` | progress of long jobs; time and random numbers |

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

pub mod age;
pub mod author_entries;
pub mod author_search;
pub mod authors;
pub mod bad_lines;
pub mod cause;
pub mod cause_key;
pub mod clock;
pub mod close;
pub mod drafts;
pub mod entries;
pub mod erasure;
pub mod evidence;
pub mod failed_nodes;
pub mod failure;
pub mod file;
pub mod form;
pub mod health_code;
pub mod history;
pub mod ids;
pub mod inbox;
mod inclusion;
pub mod index;
pub mod irreplaceable;
pub mod key_file;
pub mod keyed;
pub mod kv;
pub mod language;
pub mod member_changes;
pub mod nodes;
pub mod outbox;
pub mod private_file;
pub mod progress;
pub mod proofs;
pub mod remedy;
pub mod result_kind;
pub mod session;
pub mod settings;
pub mod sign;
pub mod single;
pub mod streams;
pub mod submit;
pub mod system;
pub mod terms;
pub mod text;
pub mod trust;
pub mod wait;

pub use cairn_json as json;
pub use cairn_ledger as ledger;
