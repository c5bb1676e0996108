//! Asks for passphrases of keys on the terminal, or reads one from a file.

use std::io::{self, IsTerminal as _};
use std::path::Path;

use cairn_client::file;
use zeroize::Zeroizing;

use crate::exit::Failure;

/// The passphrase of the key in the file `key`.
pub fn of(key: &Path, from: Option<&Path>) -> Result<Zeroizing<String>, Failure> {
    match from {
        Some(file) => first_line(file),
        None => ask(&format!("Passphrase of {}: ", key.display())),
    }
}

/// A passphrase for a new key, which is typed twice.
pub fn new(from: Option<&Path>) -> Result<Zeroizing<String>, Failure> {
    let passphrase = match from {
        Some(file) => first_line(file)?,
        None => {
            let first = ask("New passphrase: ")?;
            if ask("The same again: ")? != first {
                let message = "the two passphrases differ; no key was made";
                return Err(Failure::Failed(message.to_owned()));
            }
            first
        }
    };
    match passphrase.is_empty() {
        true => Err(Failure::Failed(
            "the passphrase is empty; no key was made".to_owned(),
        )),
        false => Ok(passphrase),
    }
}

fn first_line(path: &Path) -> Result<Zeroizing<String>, Failure> {
    let text = Zeroizing::new(file::read_text(path)?);
    let line = text.lines().next().unwrap_or_default();
    Ok(Zeroizing::new(line.to_owned()))
}

fn ask(question: &str) -> Result<Zeroizing<String>, Failure> {
    if !io::stdin().is_terminal() {
        let message = "there is no terminal to ask for the key's passphrase: name a file that contains \
                       it with --passphrase-file";
        return Err(Failure::Usage(message.to_owned()));
    }
    let typed = rpassword::prompt_password(question);
    let typed = typed.map_err(|error| Failure::Failed(format!("no passphrase: {error}")))?;
    Ok(Zeroizing::new(typed))
}
