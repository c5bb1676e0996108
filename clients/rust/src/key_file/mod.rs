//! Creates and reads key files (`cairn_keys`).
//!
//! A new file has mode 0600 and never replaces an existing file. If a file is rejected because of the mode or the
//! owner, the error message contains the shell command that corrects it. If a key has a passphrase, this module calls
//! the application's prompt ([`ask_with`]).

pub mod public_part;
pub mod token;

use std::path::Path;
use std::sync::OnceLock;
use std::{fmt, io};

use cairn_keys::{Locked, ReadError};
use cairn_ledger::crypto::bls::SeedSecret;
use cairn_ledger::entry::Signer;
use ed25519_dalek::SigningKey;
use zeroize::Zeroizing;

use crate::cause::Cause;
use crate::failure::Failure;
use crate::key_file::public_part::PublicPart;
use crate::system;
use token::Token;

pub use cairn_keys::{KeyFile, Purpose, Secret, TokenKey};

/// Returns the passphrase of the key in a file.
pub type Passphrases<'a> = dyn Fn(&Path) -> Result<Zeroizing<String>, Failure> + Send + Sync + 'a;

static PROMPT: OnceLock<Box<Passphrases<'static>>> = OnceLock::new();

/// Sets the function with which this process prompts for passphrases. Only the first call has an effect.
pub fn ask_with(ask: impl Fn(&Path) -> Result<Zeroizing<String>, Failure> + Send + Sync + 'static) {
    let _ = PROMPT.set(Box::new(ask));
}

/// Creates a key in a new file.
pub fn create(purpose: Purpose, path: &Path) -> Result<Secret, Failure> {
    let secret = generate(purpose)?;
    let written = cairn_keys::create(path, purpose, &secret);
    written.map_err(|error| write_error(path, &error))?;
    Ok(secret)
}

/// Creates a key in a new file that can be used only with this passphrase.
pub fn create_locked(purpose: Purpose, path: &Path, passphrase: &str) -> Result<Secret, Failure> {
    let secret = generate(purpose)?;
    let part = PublicPart::of(purpose, secret.clone(), path)?;
    let public = part.public_key.or(part.commitment).unwrap_or_default();
    let public = hex::decode(public).unwrap_or_default();
    let locked = Locked::new(purpose, &secret, &public, passphrase, system::random());
    let locked = locked.ok_or_else(|| failed(path, "was not written: memory is short"))?;
    let written = cairn_keys::create_locked(path, &locked);
    written.map_err(|error| write_error(path, &error))?;
    Ok(secret)
}

/// Creates a key in a new file, with the passphrase from `passphrases` if there is such a source. A node's keys never get
/// a passphrase, because nobody can type one when the node starts.
pub fn create_protected(
    purpose: Purpose,
    path: &Path,
    passphrases: Option<&Passphrases<'_>>,
) -> Result<Secret, Failure> {
    match passphrases.filter(|_| can_have_passphrase(purpose)) {
        Some(passphrase_of) => create_locked(purpose, path, &passphrase_of(path)?),
        None => create(purpose, path),
    }
}

/// Whether a key with this purpose can be protected by a passphrase.
pub fn can_have_passphrase(purpose: Purpose) -> bool {
    !matches!(purpose, Purpose::Network | Purpose::Cosign)
}

fn write_error(path: &Path, error: &io::Error) -> Failure {
    match error.kind() {
        io::ErrorKind::AlreadyExists => failed(
            path,
            "exists already, and a key is never overwritten; choose another file",
        ),
        _ => failed(path, format!("cannot be written: {error}")),
    }
}

fn generate(purpose: Purpose) -> Result<Secret, Failure> {
    let material = Secret::new(Zeroizing::new(system::random()));
    if purpose != Purpose::Seed {
        return Ok(material);
    }
    // Not every 32 bytes are a valid BLS secret.
    let secret = SeedSecret::from_key_material(&material[..]);
    secret
        .map(|secret| Secret::new(secret.to_bytes()))
        .map_err(|error| Failure::failed(error.to_string()))
}

/// Opens the author key in `path`, which can refer to a token. Prompts for the passphrase or the PIN, unless the
/// token has a keypad.
pub fn author(path: &Path) -> Result<Box<dyn Signer>, Failure> {
    match open(path)? {
        KeyFile::Token(key) => {
            let pin = match token::needs_pin(&key)? {
                true => ask(path)?,
                false => Zeroizing::default(),
            };
            Ok(Box::new(Token::open(&key, &pin)?))
        }
        KeyFile::Open(..) | KeyFile::Locked(_) => Ok(Box::new(signing_key(path)?)),
    }
}

/// Reads the author key in `path`, for operations that a token cannot perform.
pub fn signing_key(path: &Path) -> Result<SigningKey, Failure> {
    Ok(SigningKey::from_bytes(&*of_purpose(Purpose::Author, path)?))
}

/// Reads the seed key in `path`.
pub fn seed(path: &Path) -> Result<SeedSecret, Failure> {
    let secret = of_purpose(Purpose::Seed, path)?;
    SeedSecret::from_bytes(&secret[..]).map_err(|error| failed(path, error))
}

/// Reads the tag key in `path`.
pub fn tag(path: &Path) -> Result<Secret, Failure> {
    of_purpose(Purpose::Tag, path)
}

/// Reads the key in `path`, which must have this purpose.
pub fn of_purpose(purpose: Purpose, path: &Path) -> Result<Secret, Failure> {
    let (found, secret) = read(path)?;
    if found == purpose {
        return Ok(secret);
    }
    let a = |purpose: Purpose| match purpose.name().starts_with(['a', 'e', 'i', 'o']) {
        true => format!("an {purpose}"),
        false => format!("a {purpose}"),
    };
    let (is, needed) = (a(found), a(purpose));
    let what = format!(
        "is {is} key, but {needed} key is needed; check whether two key files were swapped"
    );
    Err(failed(path, what).because(Cause::OtherPurpose(purpose.name())))
}

/// Reads the key in `path`, and the key's purpose. Prompts for the passphrase if the key has one.
pub fn read(path: &Path) -> Result<(Purpose, Secret), Failure> {
    let locked = match open(path)? {
        KeyFile::Open(purpose, secret) => return Ok((purpose, secret)),
        KeyFile::Locked(locked) => locked,
        KeyFile::Token(_) => return Err(failed(path, cairn_keys::Unfit::Token)),
    };
    Ok((locked.purpose, unlock(path, &locked, &ask(path)?)?))
}

/// Asks for the passphrase or PIN of a key.
fn ask(path: &Path) -> Result<Zeroizing<String>, Failure> {
    let ask = PROMPT.get();
    ask.ok_or_else(|| failed(path, cairn_keys::Unfit::Locked))?(path)
}

/// Writes a key file for a key in a token.
pub fn create_token(path: &Path, key: &TokenKey) -> Result<(), Failure> {
    cairn_keys::create_token(path, key).map_err(|error| write_error(path, &error))
}

/// Opens a key with its passphrase.
pub(crate) fn unlock(path: &Path, locked: &Locked, passphrase: &str) -> Result<Secret, Failure> {
    let secret = locked.unlock(passphrase);
    secret.ok_or_else(|| failed(path, "was not opened: the passphrase is wrong"))
}

/// Reads the key file `path`, without prompting for a passphrase.
pub fn open(path: &Path) -> Result<KeyFile, Failure> {
    cairn_keys::open(path).map_err(|error| match error {
        ReadError::Io(error) => failed(
            path,
            format!("cannot be read: {error}{}", cairn_keys::advice(&error)),
        ),
        ReadError::Unfit(unfit) => match unfit.cure(&path.display().to_string()) {
            Some(command) => failed(path, format!("{unfit}; run: {command}")),
            None => failed(path, unfit),
        },
    })
}

fn failed(path: &Path, what: impl fmt::Display) -> Failure {
    Failure::failed(format!("{} {what}", path.display()))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs::Permissions;
    use std::os::unix::fs::{PermissionsExt as _, symlink};

    use super::*;

    #[test]
    fn a_new_key_is_read_back_and_never_replaced() {
        let folder = tempfile::tempdir().unwrap();
        for purpose in Purpose::ALL {
            let path = folder.path().join(purpose.to_string());
            let secret = create(purpose, &path).unwrap();
            let mode = std::fs::metadata(&path).unwrap().permissions().mode();
            assert_eq!(mode & 0o7777, 0o600);
            assert_eq!(read(&path).unwrap(), (purpose, secret));
            let again = create(purpose, &path).unwrap_err().to_string();
            assert!(again.contains("never overwritten"), "{again}");
        }
        seed(&folder.path().join("seed")).unwrap();
        let error = signing_key(&folder.path().join("tag"))
            .unwrap_err()
            .to_string();
        assert!(error.contains("is a tag key"), "{error}");
    }

    #[test]
    fn files_that_others_can_use_are_rejected_with_the_cure() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("some.key");
        create(Purpose::Author, &path).unwrap();
        for mode in [0o644, 0o640, 0o604, 0o620] {
            std::fs::set_permissions(&path, Permissions::from_mode(mode)).unwrap();
            let error = signing_key(&path).unwrap_err().to_string();
            assert!(error.contains("chmod 0600"), "{mode:o}: {error}");
        }
        std::fs::set_permissions(&path, Permissions::from_mode(0o600)).unwrap();
    }

    #[test]
    fn a_key_is_read_as_containers_hand_it_out() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("some.key");
        let secret = create(Purpose::Author, &path).unwrap();
        let line = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, line.replace('\n', "\r\n")).unwrap();
        std::fs::set_permissions(&path, Permissions::from_mode(0o400)).unwrap();
        let link = folder.path().join("link.key");
        symlink(&path, &link).unwrap();
        assert_eq!(read(&link).unwrap(), (Purpose::Author, secret));
        // The checks apply to the target of the link.
        std::fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
        assert!(signing_key(&link).is_err());
        let error = signing_key(folder.path()).unwrap_err().to_string();
        assert!(error.contains("is not a regular file"), "{error}");
    }

    #[test]
    fn nobody_is_told_to_replace_a_key_that_cannot_be_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("some.key");
        create(Purpose::Author, &path).unwrap();
        std::fs::write(&path, "cairn-author-key-v1 12\n").unwrap();
        let error = signing_key(&path).unwrap_err().to_string();
        assert!(error.contains("restore it from a copy"), "{error}");
        assert!(!error.contains("key new"), "{error}");
    }
}
