//! Asks for passphrases and PINs of keys on the terminal, or reads them from a file.
//!
//! The first line of the file is for all keys. A line `KEYFILE=PASSPHRASE` is for that key alone, because a
//! token counts each passphrase of another key as a wrong PIN.

use std::io::{self, IsTerminal as _};
use std::path::Path;

use cairn_client::cause::Cause;
use cairn_client::file;
use cairn_client::key_file::{self, KeyFile, Passphrases};
use zeroize::Zeroizing;

use crate::exit::Failure;
use crate::global::Global;

/// The passphrase or PIN of the key in the file `key`.
pub fn of(key: &Path, from: Option<&Path>) -> Result<Zeroizing<String>, Failure> {
    if let Some(file) = from {
        return read(file, key);
    }
    let what = match key_file::open(key)? {
        KeyFile::Token(_) => "PIN",
        KeyFile::Open(..) | KeyFile::Locked(_) => "Passphrase",
    };
    ask(&format!("{what} of {}: ", key.display()))
}

/// Adds what to do if a token refused a PIN from the file `from`.
pub fn advise(failure: Failure, from: Option<&Path>) -> Failure {
    match from.filter(|_| failure.cause() == Some(&Cause::WrongPin)) {
        None => failure,
        Some(file) => failure.map(|message| {
            let file = file.display();
            format!(
                "{message}; to give the token a PIN of its own, add a line KEYFILE=PIN to {file}"
            )
        }),
    }
}

/// The passphrases for new keys, if the user has specified a passphrase file.
///
/// The file is read at once, so that a command fails before it creates the first of several keys.
pub fn for_new_keys(global: &Global) -> Result<Option<Box<Passphrases<'static>>>, Failure> {
    let Some(path) = &global.passphrase_file else {
        return Ok(None);
    };
    let text = Zeroizing::new(file::read_text(path)?);
    not_empty(text.lines().next().unwrap_or_default())?;
    Ok(Some(Box::new(move |key| not_empty(line_for(&text, key)))))
}

/// Asks twice for the passphrase of a new key.
pub fn ask_for_new() -> Result<Zeroizing<String>, Failure> {
    let passphrase = ask("New passphrase: ")?;
    if ask("Repeat the passphrase: ")? != passphrase {
        let message = "the two passphrases differ; no key was created";
        return Err(Failure::failed(message));
    }
    not_empty(&passphrase)
}

fn not_empty(passphrase: &str) -> Result<Zeroizing<String>, Failure> {
    if passphrase.is_empty() {
        let message = "the passphrase is empty, so the key was not created";
        return Err(Failure::failed(message));
    }
    Ok(Zeroizing::new(passphrase.to_owned()))
}

fn read(path: &Path, key: &Path) -> Result<Zeroizing<String>, Failure> {
    let text = Zeroizing::new(file::read_text(path)?);
    Ok(Zeroizing::new(line_for(&text, key).to_owned()))
}

/// The passphrase of a key among the lines of a file. They name it by any path to its file, or by the end
/// of its path. `KEYFILE = PASSPHRASE` counts, too.
fn line_for<'a>(text: &'a str, key: &Path) -> &'a str {
    let file = key.canonicalize().ok();
    let is_same_file = |name: &str| file.is_some() && Path::new(name).canonicalize().ok() == file;
    let named = text.lines().filter_map(|line| {
        let (name, passphrase) = line.split_once('=')?;
        Some(match name.ends_with(' ') {
            true => (name.trim(), passphrase.trim_start()),
            false => (name.trim(), passphrase),
        })
    });
    let own =
        named.filter(|(name, _)| !name.is_empty() && (key.ends_with(name) || is_same_file(name)));
    match own.max_by_key(|(name, _)| (is_same_file(name), name.len())) {
        Some((_, passphrase)) => passphrase,
        None => text.lines().next().unwrap_or_default(),
    }
}

fn ask(question: &str) -> Result<Zeroizing<String>, Failure> {
    if !io::stdin().is_terminal() {
        let message = "there is no terminal to prompt for the key's passphrase: pass a file that \
                       contains the passphrase with --passphrase-file";
        return Err(Failure::usage(message.to_owned()));
    }
    let typed = rpassword::prompt_password(question);
    let typed = typed.map_err(|error| Failure::failed(format!("no passphrase: {error}")))?;
    Ok(Zeroizing::new(typed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_has_its_own_line_or_else_the_first() {
        let text = "a=b c\r\nold/token.key=1=1\r\ntoken.key=22\r\n=x\r\n";
        for (key, expected) in [
            ("tag.key", "a=b c"),
            ("my-token.key", "a=b c"),
            ("keys/token.key", "22"),
            ("/keys/old/token.key", "1=1"),
        ] {
            assert_eq!(line_for(text, Path::new(key)), expected, "{key}");
        }
        assert_eq!(line_for("", Path::new("tag.key")), "");
        // A file that exists in the tests' working directory.
        let absolute = concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml=33");
        for line in ["./Cargo.toml=33", " Cargo.toml = 33", absolute] {
            let text = format!("first\n{line}\n");
            assert_eq!(line_for(&text, Path::new("Cargo.toml")), "33", "{line}");
        }
    }
}
