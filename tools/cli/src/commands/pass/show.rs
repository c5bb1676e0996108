//! `cairn pass show`: fetches the proven status of a health code, and shows it as a pass.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use cairn_client::ids::parse_hash;
use cairn_client::json::pass::Shown;
use cairn_client::session::{self, Session};
use cairn_client::{clock, private_file};
use cairn_ledger::apps::health_codes::code::NAMESPACE;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::health_codes::pass::{PackError, Pass};
use cairn_lists::scanner::health_code;
use cairn_office::print::qr::Qr;
use cairn_proto::v1;
use clap::Args;

use super::page::{self, Page};
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, timestamp};

/// Arguments of `cairn pass show`.
#[derive(Debug, Args)]
pub struct Show {
    /// The health code, 64 hex digits, or the holder's pass
    #[arg(value_parser = health_code)]
    code: Hash,
    /// The salt that the holder received with the code; with it, a gate can match the ID card
    #[arg(long, value_name = "HEX", value_parser = parse_hash)]
    salt: Option<Hash>,
    /// Also write the QR code to this PNG file
    #[arg(long, value_name = "FILE")]
    png: Option<PathBuf>,
    /// Also write the QR code to this SVG file
    #[arg(long, value_name = "FILE")]
    svg: Option<PathBuf>,
    /// Also write a page to print to this HTML file; its pass is marked as printed
    #[arg(long, value_name = "HTML")]
    paper: Option<PathBuf>,
}

/// Shows a pass.
pub async fn run(global: &Global, args: Show) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let (receipt, value) = session.map_receipt(NAMESPACE, args.code.as_bytes()).await?;
    let pass = pass(&session, &args, &receipt)?;
    let now_ms = clock::now_after(value.checkpoint.latest_as_of_ms(), "the proof")?;
    let view = Shown::of(&pass, &value, now_ms)
        .map_err(|error| Failure::invalid_proof(format!("code {}: {error}", args.code)))?;
    let qr = code_of(Qr::of_long(&view.pass))?;
    write(args.png.as_deref(), || qr.png())?;
    write(args.svg.as_deref(), || qr.svg().into_bytes())?;
    if let Some(path) = &args.paper {
        let qr = code_of(Qr::of(&pass.on_paper().to_text()))?;
        let page = Page {
            code: &view.code,
            status: view.status,
            region: &view.region,
            latest_as_of_ms: view.latest_as_of_ms,
            valid_until_ms: view.valid_until_ms,
            qr: &qr,
        };
        write(Some(path), || page::html(&page).into_bytes())?;
    }
    output::qr(global, &qr, false);
    output::event(global, &view, text);
    Ok(())
}

fn pass(session: &Session, args: &Show, receipt: &v1::MapReceipt) -> Result<Pass, Failure> {
    let pass = Pass::of_receipt(&session.chain, receipt).map_err(|error| match error {
        PackError::NeverIssued => Failure::not_found(format!(
            "code {} was never issued, so it has no pass; the map proves it",
            args.code
        )),
        error => Failure::failed(error.to_string()),
    })?;
    Ok(match args.salt {
        Some(salt) => pass.with_salt(salt.0),
        None => pass,
    })
}

fn code_of(qr: Option<Qr>) -> Result<Qr, Failure> {
    qr.ok_or_else(|| Failure::failed("too long for a QR code"))
}

fn write(path: Option<&Path>, bytes: impl FnOnce() -> Vec<u8>) -> Result<(), Failure> {
    let Some(path) = path else { return Ok(()) };
    #[expect(
        clippy::disallowed_methods,
        reason = "a result, which does not depend on the old content"
    )]
    let written = private_file::write_lazily(path, |file| file.write_all(&bytes()));
    written.map_err(|error| Failure::failed(format!("{}: {error}", path.display())))
}

fn text(shown: &Shown) -> String {
    let (pass, status, region, bytes) = (&shown.pass, shown.status, &shown.region, shown.bytes);
    let as_of = timestamp(shown.latest_as_of_ms);
    let until = timestamp(shown.valid_until_ms);
    format!(
        "{pass}\n{status} in {region}, latest as of {as_of}, valid until {until}; {bytes} bytes"
    )
}
