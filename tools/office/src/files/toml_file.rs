//! Reads TOML files in which people write keys as hex digits.

use std::path::Path;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::{file, peer_id};
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer};

/// Reads a file.
pub(crate) fn read<T: DeserializeOwned>(path: &Path) -> Result<T, Failure> {
    let name = path.display();
    toml::from_str(&file::read_toml(path)?).map_err(|error| {
        Failure::Failed(format!("{name}: {}", error.to_string().trim_end()))
            .in_chinese("这个文件的格式不对，或不是所需要的名片。请向对方重新索取。")
    })
}

pub(crate) fn hex_bytes<'de, D: Deserializer<'de>>(from: D) -> Result<Bytes, D::Error> {
    let text = String::deserialize(from)?;
    bytes_of(&text).map_err(D::Error::custom)
}

pub(crate) fn hex_list<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Bytes>, D::Error> {
    let texts = Vec::<String>::deserialize(from)?;
    let all = texts.iter().map(|text| bytes_of(text));
    all.collect::<Result<_, _>>().map_err(D::Error::custom)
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
