//! A report on a lottery as one HTML page, in Chinese and English, which can be attached to a notarial
//! certificate.
//!
//! All figures are from certified states and from entries that are proven to be in the log, never
//! from what the rules allow. The lottery is recomputed first ([`History`]). The report cannot contain
//! what the ledger does not know, such as the applicants' names.

mod attempt;
mod caveats;
mod choices;
mod cover;
mod html;
mod page;
mod roster;
mod subject;
#[doc(alias = "labels")]
pub mod words;

use cairn_client::failure::Failure;
use cairn_ledger::chain::Chain;

use crate::lottery::files::record::Record;
use crate::lottery::queries::history::History;

/// Writes the report. `node` is the URL of a node that serves the page for browsers; the first page
/// then gets a QR code that links there.
pub fn html(
    chain: &Chain,
    record: &Record,
    history: &History<'_>,
    node: Option<&str>,
) -> Result<String, Failure> {
    page::of(chain, record, history, node)
}
