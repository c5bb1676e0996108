//! Finds a node's data folder and socket although its settings are unusable.
//!
//! A running node keeps its settings if the file gets a mistake, so a health check must still reach it.

use std::path::{Path, PathBuf};

use cairn_files::text_file;

use super::Flags;
use super::resolve::SOCKET;

impl Flags {
    /// The operator's socket, as far as the flags and the intact lines of the file name it.
    pub(crate) fn socket(&self) -> Option<PathBuf> {
        let in_file = |key| path_in(self.config.as_deref()?, key);
        let data = || self.data.clone().or_else(|| in_file("data"));
        (self.admin.clone().or_else(|| in_file("admin"))).or_else(|| Some(data()?.join(SOCKET)))
    }
}

/// The path that a file of settings has for `key`. Each line is read alone, because another may be no TOML.
pub fn path_in(settings: &Path, key: &str) -> Option<PathBuf> {
    let text = match text_file::read_toml(settings) {
        Ok(text) => text,
        Err(_) => {
            String::from_utf8_lossy(&cairn_files::own_file::read(settings).ok()?).into_owned()
        }
    };
    let mut lines = text
        .lines()
        .filter_map(|line| text_file::parse_toml::<toml::Table>(line).ok());
    let path = lines.find_map(|line| Some(PathBuf::from(line.get(key)?.as_str()?)))?;
    Some(settings.parent()?.join(path))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_socket_is_found_beside_any_mistake() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("node.toml");
        let mut flags = Flags {
            config: Some(path.clone()),
            ..Flags::default()
        };
        for mistake in ["", "metric = 1", "grpc = \"open", "[tls", "log = “info”"] {
            std::fs::write(&path, format!("{mistake}\ndata = 'data'\n")).unwrap();
            assert_eq!(flags.socket(), Some(folder.path().join("data/admin.sock")));
            std::fs::write(&path, format!("data = 'data'\n{mistake}\nadmin = '/run/a'")).unwrap();
            assert_eq!(flags.socket(), Some("/run/a".into()));
        }
        std::fs::remove_file(&path).unwrap();
        assert_eq!(flags.socket(), None);
        flags.data = Some("/data".into());
        assert_eq!(flags.socket(), Some("/data/admin.sock".into()));
    }
}
