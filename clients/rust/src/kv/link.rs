//! The link that opens a name's present value on the page: `PAGE/#/value/LEDGER/NAME/AUTHOR`.

use cairn_ledger::hash::Hash;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// The link for the page at this address, which has no slash at its end. `author` is the author's id.
///
/// `LEDGER` is the beginning of the chain id. The id comes last, because a link that is cut within a name would show
/// the value of another one.
pub fn link(page: &str, chain_id: &Hash, author: &[u8], name: &str) -> String {
    let (ledger, name) = (
        hex::encode(&chain_id.0[..4]),
        utf8_percent_encode(name, ENCODED),
    );
    format!("{page}/#/value/{ledger}/{name}/{}", hex::encode(author))
}
