//! `cairn kv link`: the link and the QR code that open a name's present value on the page.

use std::path::PathBuf;

use cairn_client::author_search::AuthorKey;
use cairn_client::cause::Intent;
use cairn_client::kv::{self, ReadOptions};
use cairn_client::session;
use cairn_ledger::verify::facts::AUTHOR_REVOKED;
use cairn_office::print::page_address;
use cairn_office::print::qr::Qr;
use serde_json::json;

use super::whose::{id_of, never_absent};
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, line};
use crate::{result_file, versions};

/// `cairn kv link`
#[derive(Debug, clap::Args)]
pub struct Args {
    /// The name in the register
    name: String,
    /// The author who owns the register. Pass an id, a public key or a registered name
    #[arg(long, value_name = "AUTHOR")]
    author: AuthorKey,
    /// URL of the web UI, such as https://notary.example:7401
    #[arg(long, value_name = "URL")]
    #[allow(rustdoc::bare_urls, reason = "the comment is the text of --help")]
    page: String,
    /// Write the QR code to this PNG file
    #[arg(long, value_name = "FILE")]
    png: Option<PathBuf>,
    /// Write the QR code to this SVG file
    #[arg(long, value_name = "FILE")]
    svg: Option<PathBuf>,
    /// Create the link even if the name has no value, for example to print a paper document in advance
    #[arg(long)]
    allow_absent: bool,
}

impl Args {
    /// Prints the link, and writes its QR code.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let page = page_address(&self.page)?;
        let session = session::connect(&global.settings()?).await?;
        let author = id_of(global, &session, &self.author).await;
        let author = author.map_err(never_absent)?;
        // The link contains no value, and the web UI reports the revocation.
        let mut options = ReadOptions::default();
        options.allow_revoked = true;
        let proven = kv::read(&session, &author, &self.name, options).await;
        let name = proven.map_err(never_absent)?.name;
        if name.latest().is_none() && !self.allow_absent {
            let absence = versions::absence(&name);
            return Err(Failure::needs(
                Intent::AbsentName,
                format!("{absence}, and the link would prove that"),
            ));
        }
        let deletion = name.latest().filter(|latest| latest.content.is_deleted());
        if let Some(deletion) = deletion.filter(|_| !self.allow_absent) {
            let deletion = versions::deletion(&name, deletion);
            return Err(Failure::needs(
                Intent::AbsentName,
                format!("{deletion}; the link would prove that"),
            ));
        }
        if name.author_revoked {
            output::note(format_args!("warning: {AUTHOR_REVOKED}"));
        }
        let link = kv::link(&page, &session.chain.id, &name.author, &name.name);
        let too_long = || Failure::usage("the link is too long for a QR code");
        let qr = Qr::of(&link).ok_or_else(too_long)?;
        if let Some(path) = &self.png {
            result_file::write(path, &qr.png(), false)?;
        }
        if let Some(path) = &self.svg {
            result_file::write(path, qr.svg().as_bytes(), false)?;
        }
        let view = json!({ "name": name.name, "author": hex::encode(&name.author), "link": link });
        output::print(global, &view, |_| {
            let author = versions::author(&name);
            vec![
                line("name", &name.name),
                line("author", author),
                line("link", &link),
            ]
        });
        Ok(())
    }
}
