//! `cairn trust changes`: shows changes of members as QR codes, for gates without a network.

use std::path::{Path, PathBuf};

use cairn_client::result_kind::expect_replaceable;
use cairn_client::{file, session};
use cairn_ledger::verify::health_codes::pass::change::{self, Shown};
use cairn_office::print::qr::Qr;
use clap::Args;
use serde::Serialize;

use crate::exit::Failure;
use crate::global::Global;
use crate::output;
use crate::overwrite;

/// Arguments of `cairn trust changes`.
#[derive(Debug, Args)]
pub struct Changes {
    /// Start with the change that begins this epoch. The gate reports which epoch it needs (default: all
    /// changes since the last disaster recovery)
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    from_epoch: u64,
    /// Write the QR codes to PNG files instead of printing them. With change.png, the files are named
    /// change-EPOCH-PART.png
    #[arg(long, value_name = "FILE")]
    png: Option<PathBuf>,
}

/// One QR code.
#[derive(Debug, Serialize)]
struct PartView<'a> {
    epoch: u64,
    part: usize,
    parts: usize,
    text: &'a str,
}

impl PartView<'_> {
    fn all_of(shown: &Shown) -> impl Iterator<Item = PartView<'_>> {
        shown.parts.iter().zip(1..).map(|(text, part)| PartView {
            epoch: shown.epoch,
            part,
            parts: shown.parts.len(),
            text,
        })
    }

    fn qr(&self) -> Result<Qr, Failure> {
        Qr::of_long(self.text).ok_or_else(|| Failure::failed("too long for a QR code"))
    }

    #[expect(
        clippy::disallowed_methods,
        reason = "a result, which does not depend on the old content"
    )]
    fn write(&self, png: &Path) -> Result<(), Failure> {
        let mut name = png.file_stem().unwrap_or_default().to_owned();
        name.push(format!("-{}-{}.png", self.epoch, self.part));
        let path = png.with_file_name(name);
        expect_replaceable(&path, &[overwrite::PNG])?;
        file::write(&path, &self.qr()?.png())?;
        output::note(format_args!("wrote {}", path.display()));
        Ok(())
    }
}

/// Prints the changes.
pub async fn run(global: &Global, args: Changes) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let newest = session.checkpoint().await?;
    let epoch = newest.header().epoch;
    let mut shown = change::shown(&session.chain.id, &session.epoch_changes());
    let restart = shown.first().map_or(epoch, |first| first.epoch - 1);
    if (1..=restart).contains(&args.from_epoch) {
        return Err(Failure::failed(format!(
            "epoch {restart} began with a disaster recovery, which a gate cannot learn by \
             scanning: give the gate a new trust file, with cairn trust export"
        )));
    }
    shown.retain(|change| change.epoch >= args.from_epoch);
    if shown.is_empty() {
        let message = format!("there is no change to scan: the ledger is in epoch {epoch}");
        return Err(Failure::not_found(message));
    }
    for part in shown.iter().flat_map(PartView::all_of) {
        match &args.png {
            Some(png) => part.write(png)?,
            None if output::stdout_is_terminal() => output::qr(global, &part.qr()?, false),
            // In a pipe, the texts stand alone, as a scanner would type them.
            None => {}
        }
        output::event(global, &part, |part| part.text.to_owned());
    }
    Ok(())
}
