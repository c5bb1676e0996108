//! Reads TOML files in which people write keys as hex digits.

use std::path::Path;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_client::json::peer_id;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer};

/// Reads a file.
pub(crate) fn read<T: DeserializeOwned>(path: &Path) -> Result<T, Failure> {
    let name = path.display();
    file::text_file::parse_toml(&file::read_toml(path)?).map_err(|mistake| {
        Failure::failed(format!("{name}: {mistake}"))
            .in_chinese("这个文件的格式不对，或不是所需要的名片。请向对方重新索取。")
    })
}

pub(crate) fn hex_bytes<'de, D: Deserializer<'de>>(from: D) -> Result<Bytes, D::Error> {
    let text = String::deserialize(from)?;
    bytes_of(&text).map_err(D::Error::custom)
}

fn bytes_of(text: &str) -> Result<Bytes, &'static str> {
    let bytes = hex::decode(text).map(Bytes::from);
    bytes.map_err(|_| "must be hex digits")
}

pub(crate) fn peer_id<'de, D: Deserializer<'de>>(from: D) -> Result<Bytes, D::Error> {
    let text = String::deserialize(from)?;
    let id = peer_id::parse(&text);
    let id = id.ok_or_else(|| D::Error::custom("must be a peer id, such as 12D3KooW…"))?;
    Ok(id.into())
}
