//! The messages and services in Rust: what tonic generates, and short names for the values of enums.

use std::error::Error;
use std::fmt::Write as _;
use std::fs;

use prost_types::FileDescriptorSet;

use crate::constant;

/// tonic names the file after the package.
pub const FILE: &str = "cairn.v1.rs";

/// The content of [`FILE`].
pub fn source(descriptors: &FileDescriptorSet) -> Result<String, Box<dyn Error>> {
    let out = tempfile::tempdir()?;
    tonic_prost_build::configure()
        .out_dir(out.path())
        .bytes(".")
        // Released with these traits. prost leaves them out for a message with a list of messages.
        .type_attribute(".cairn.v1.PlaceState", "#[derive(Eq, Hash)]")
        .client_mod_attribute(".", "#[cfg(feature = \"grpc\")]")
        .server_mod_attribute(".", "#[cfg(feature = \"grpc\")]")
        .compile_fds(descriptors.clone())?;
    let mut text = fs::read_to_string(out.path().join(FILE))?;
    for found in descriptors.file.iter().flat_map(|file| &file.enum_type) {
        let (name, prefix) = (found.name(), constant(found.name()));
        writeln!(
            text,
            r#"impl {name} {{
    /// The value's name without the prefix of its enum.
    pub fn short_name(&self) -> &'static str {{
        let name = self.as_str_name();
        name.strip_prefix("{prefix}_").unwrap_or(name)
    }}
}}"#
        )?;
    }
    Ok(text)
}
