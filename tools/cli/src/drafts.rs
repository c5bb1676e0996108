//! The flags with which commands create and sign drafts.

use std::path::PathBuf;

use clap::Args;

/// Arguments that every command needs to create a draft.
#[derive(Debug, Args)]
pub struct Proposal {
    /// The author key that signs the draft first
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    /// Write the draft to this file
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

/// Arguments to approve a draft of any kind.
#[derive(Debug, Args)]
pub struct Approve {
    /// The draft; the signature is added to this file
    #[arg(value_name = "DRAFT")]
    pub draft: PathBuf,
    /// The author key of the party that approves
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
}
