//! Parses files that should have a JSON object.

use serde::de::DeserializeOwned;

/// The parser's error would quote any other value, which may be a PIN or a seed in a file that was named by mistake.
pub(crate) fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    match bytes.trim_ascii_start().starts_with(b"{") {
        true => serde_json::from_slice(bytes).map_err(|error| error.to_string()),
        false => Err("it is not a JSON object".to_owned()),
    }
}
